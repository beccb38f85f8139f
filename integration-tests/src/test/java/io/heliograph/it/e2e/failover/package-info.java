/** Switchover, failover and semi-sync. */
@NullMarked
package io.heliograph.it.e2e.failover;

import org.jspecify.annotations.NullMarked;
