/** The steps of a switchover or failover, and the checks before one begins. */
@NullMarked
package io.heliograph.daemon.ha.reparent;

import org.jspecify.annotations.NullMarked;
