/** Runs the operator's programs: hooks, and the command that receives notifications. */
@NullMarked
package io.heliograph.daemon.process;

import org.jspecify.annotations.NullMarked;
