/** The controller: a state machine that turns events into effects. No clock, threads or I/O. */
@NullMarked
package io.heliograph.failover.control;

import org.jspecify.annotations.NullMarked;
