package io.heliograph.raft;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * This node's local view of the Raft state at one moment.
 *
 * @param self id of this node
 * @param role current role; a leader that has lost contact with the majority is reported as a follower without a leader
 * @param term current term
 * @param leaderOrNull id of the leader, null for none
 * @param hasQuorum on the leader: it has committed an entry of its term, and within the last two election timeouts a
 *     majority responded and pending entries made progress; on other nodes: a message from the leader arrived within
 *     that time
 * @param lastContact upper bound on the staleness of this node's state: the time since a majority responded to this
 *     leader or, on a follower, since the last leader message whose commit index has been applied. Only leaders that
 *     have committed an entry of their term count. Before the first contact, the time since the node started
 * @param commitIndex highest index known to be committed
 * @param lastApplied highest index applied to the state machine
 * @param snapshotIndex index of the newest local snapshot, 0 for none
 */
public record RaftStatus(
        String self,
        RaftRole role,
        long term,
        @Nullable String leaderOrNull,
        boolean hasQuorum,
        Duration lastContact,
        long commitIndex,
        long lastApplied,
        long snapshotIndex) {

    public Optional<String> leader() {
        return Optional.ofNullable(leaderOrNull);
    }

    public boolean isLeader() {
        return role == RaftRole.LEADER;
    }
}
