/** Runs the controller against real servers: the event loop and its environment. */
@NullMarked
package io.heliograph.failover.runtime;

import org.jspecify.annotations.NullMarked;
