/** Writes on the leader: commands, address resolution, and the outcome of a write. */
@NullMarked
package io.heliograph.daemon.masters;

import org.jspecify.annotations.NullMarked;
