/** Group membership: the replicated member list, and the procedure for joining. */
@NullMarked
package io.heliograph.raft.atomix.membership;

import org.jspecify.annotations.NullMarked;
