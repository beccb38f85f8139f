/** Runs the operator's programs: hooks, and the command that receives notifications. */
@NullMarked
package io.heliograph.core.process;

import org.jspecify.annotations.NullMarked;
