/** Writes: commands, address resolution, and the outcome of a write. */
@NullMarked
package io.heliograph.core.masters;

import org.jspecify.annotations.NullMarked;
