/**
 * A member of the group: the library's Raft server, and the code around it that enforces what the library does not.
 * {@code docs/design/guard.md} lists the rules.
 */
@NullMarked
package io.heliograph.raft.atomix.server;

import org.jspecify.annotations.NullMarked;
