/** The steps of a switchover or failover, and the checks before one begins. */
@NullMarked
package io.heliograph.failover.reparent;

import org.jspecify.annotations.NullMarked;
