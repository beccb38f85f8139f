package io.heliograph.raft;

/**
 * Whether this node is a member of its group.
 *
 * @param note one line for the operator: the situation and what to do; empty for a member
 */
public record MembershipStatus(State state, String note) {

    /** Only a {@link #MEMBER} votes and acknowledges log entries. */
    public enum State {
        /** An empty node that waits until the leader admits it. */
        JOINING,
        /** Member of the group. */
        MEMBER,
        /** Removed from the group; its state is stale. */
        REMOVED,
        /** An operator replaced the group by a new one, restored from another node. */
        SUPERSEDED
    }

    public static final MembershipStatus IS_MEMBER = new MembershipStatus(State.MEMBER, "");
}
