package io.heliograph.raft;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A log replicated with Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", extended
 * version).
 *
 * <p>Threads: any; no method blocks. Futures complete on threads of the implementation: do not block in callbacks.
 */
public interface ReplicatedLog extends AutoCloseable {

    /**
     * Appends a command. Works on every node: a follower forwards the command to the leader, and waits until it has
     * applied the entry itself. A command is retried only if it is certain that it was not appended.
     *
     * @param timeout time to find a leader, and then to wait for a majority; after that, the outcome is {@link
     *     CommitOutcome.Unknown}
     * @return the outcome; the future never completes exceptionally
     */
    CompletableFuture<CommitOutcome> append(byte[] command, Duration timeout);

    /**
     * Waits until this node has applied everything that the group committed before the call. Works on every node: the
     * leader commits an empty entry, and this node waits until it has applied it.
     *
     * @return completes with the index of that entry; exceptionally without a leader or on timeout
     */
    CompletableFuture<Long> barrier(Duration timeout);

    /**
     * Waits until this node has applied everything that the leader knows to be committed. Appends nothing, unlike
     * {@link #barrier}; the read is therefore not linearizable: a leader that lost its quorum less than two election
     * timeouts ago still responds.
     *
     * @return completes with the leader's commit index; exceptionally without a leader or on timeout
     */
    CompletableFuture<Long> catchUp(Duration timeout);

    /** Returns the Raft state of this node; may be slightly stale. */
    RaftStatus status();

    /**
     * Takes a snapshot of the applied state, unless the newest snapshot is up to date.
     *
     * @return completes with the index of the newest snapshot once it is durable
     */
    CompletableFuture<Long> takeSnapshot();

    /**
     * Takes a snapshot as {@link #takeSnapshot} does, and returns it for a backup.
     *
     * @return completes with the snapshot file, which includes log position and members
     */
    CompletableFuture<byte[]> saveSnapshot();

    /**
     * Transfers leadership to another member. Works on every node. Meanwhile, the leader rejects appends with
     * {@code RETRY}, so that no write has an unknown outcome because of the transfer.
     *
     * @param to id of the new leader
     * @return completes when that node is the leader; exceptionally on timeout
     */
    CompletableFuture<Void> transferLeadership(String to, Duration timeout);

    /**
     * Transfers leadership from this node to the first other voter that accepts it.
     *
     * @return completes with the id of the new leader; exceptionally if no voter accepts
     */
    CompletableFuture<String> transferLeadership();

    /** Returns the members in this node's log, sorted by id. */
    List<GroupMember> members();

    default Optional<GroupMember> member(String id) {
        return members().stream().filter(member -> member.id().equals(id)).findFirst();
    }

    /** Returns the leader as last known to this node; empty if there is none. */
    default Optional<GroupMember> leader() {
        return status().leader().flatMap(this::member);
    }

    /**
     * Adds, removes or replaces one member. Works on every node, as {@link #append} does. Takes effect when appended,
     * and is final when committed. A leader that is to be removed or replaced transfers leadership first.
     *
     * @return {@code REFUSED} for an invalid change, {@code UNAVAILABLE} during another one
     */
    CompletableFuture<CommitOutcome> changeMembers(MemberChange change, Duration timeout);

    /**
     * Registers the handler for requests from members with this subject.
     *
     * @param handler runs on a network thread, and must not block
     */
    void serve(String subject, Function<byte[], CompletableFuture<byte[]>> handler);

    /**
     * Sends a request to a member, which may be this node.
     *
     * @param member id of the member
     * @param subject selects the handler, see {@link #serve}
     * @return the response. Completes exceptionally on timeout, or with {@link RequestFailedException} if there is no
     *     connection or the member responds with an error
     */
    CompletableFuture<byte[]> send(String member, String subject, byte[] request, Duration timeout);

    /** Returns whether this node is a member of its group. */
    MembershipStatus membershipStatus();

    /**
     * Compares this node's state with that of the other members now, which also happens once a second. Ends the process
     * with {@link FailStop#STATE_MACHINE} if the state differs from that of a majority.
     *
     * @return completes within two seconds, when {@link #mismatchedMembers} covers all members that have responded
     */
    CompletableFuture<Void> compareState();

    /**
     * Returns the sorted ids of the members that had another state than this node at the same log index. A member stays
     * listed, even while it is down, until the states are equal again or it is removed. The list is not persistent.
     */
    List<String> mismatchedMembers();

    /**
     * Returns the ids of the members that have had the same state as this node since each of the
     * {@link #mismatchedMembers} began to differ. A member that is too far behind to tell is in neither list.
     */
    List<String> agreeingMembers();

    /** Returns how long the oldest unfinished write or fsync of this node's Raft files has taken; zero for none. */
    Duration diskWait();

    /** Returns the random number of this node's group, 0 while the node is joining. */
    long group();

    /** Calls the listener after each change of role or leader, on a thread that it must not block. */
    void onLeadershipChange(Runnable listener);

    /**
     * Calls the listener after each gap, before this node applies its next entry. The entries that follow a gap may be
     * long out of date, until a {@link #barrier} that began after the call has succeeded.
     *
     * <p>A gap is the installation of a snapshot, or an election timeout without contact, on the monotonic clock. A
     * follower has contact with its leader, and a leader with a majority. One gap may be reported several times.
     *
     * @param listener runs on a thread of the log; it must not block, throw, or call the log
     */
    void onGap(Runnable listener);

    @Override
    void close();
}
