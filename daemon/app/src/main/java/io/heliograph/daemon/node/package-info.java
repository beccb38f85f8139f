/** Data directory, snapshots, reload and shutdown of one node. */
@NullMarked
package io.heliograph.daemon.node;

import org.jspecify.annotations.NullMarked;
