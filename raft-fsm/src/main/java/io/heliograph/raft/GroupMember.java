package io.heliograph.raft;

import org.jspecify.annotations.Nullable;

/**
 * A member in the replicated member list. Its id is fixed, its addresses can change.
 *
 * @param id node id
 * @param raft {@code host:port} of its Raft server; empty if each node takes it from its own configuration, because
 *     nodes may reach each other by different addresses
 * @param http base URL of its HTTP server; empty together with {@code raft}
 * @param voting whether it counts towards the quorum; a new member becomes a voter once it has caught up
 * @param certificatesSince certificates of this id that were issued earlier are rejected, because they belong to a
 *     replaced machine; seconds since the Unix epoch
 */
public record GroupMember(String id, String raft, String http, boolean voting, long certificatesSince) {

    /** Creates a member that was never replaced. */
    public GroupMember(String id, String raft, String http, boolean voting) {
        this(id, raft, http, voting, 0);
    }

    /** Creates a member whose addresses come from the configuration of each node. */
    public static GroupMember asConfigured(String id, boolean voting) {
        return new GroupMember(id, "", "", voting);
    }

    /**
     * Adds the configured addresses if this member has none.
     *
     * @param configured the member in this node's configuration, null if missing there
     */
    public GroupMember resolved(@Nullable GroupMember configured) {
        return raft.isEmpty() && configured != null
                ? new GroupMember(id, configured.raft, configured.http, voting, certificatesSince)
                : this;
    }

    public GroupMember withVoting(boolean isVoter) {
        return new GroupMember(id, raft, http, isVoter, certificatesSince);
    }

    @Override
    public String toString() {
        return id + (raft.isEmpty() ? "" : " at " + raft) + (voting ? "" : " (without a vote)");
    }
}
