/** The Raft group: starts, members, restores, and the connections between nodes. */
@NullMarked
package io.heliograph.it.e2e.group;

import org.jspecify.annotations.NullMarked;
