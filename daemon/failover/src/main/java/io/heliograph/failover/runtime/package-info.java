/** Runs the controller against real servers: the event loop, its environment, preflight checks and discovery. */
@NullMarked
package io.heliograph.failover.runtime;

import org.jspecify.annotations.NullMarked;
