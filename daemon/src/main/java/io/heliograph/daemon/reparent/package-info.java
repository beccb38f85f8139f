/** Switchover and failover of MySQL and MariaDB clusters. Reparenting, as in Vitess, is the operation common to both. */
@NullMarked
package io.heliograph.daemon.reparent;

import org.jspecify.annotations.NullMarked;
