package io.heliograph.raft.atomix;

import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.RaftStateMachine;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.log.RaftDirectory;
import io.heliograph.raft.atomix.log.VoteRecord;
import io.heliograph.raft.atomix.membership.JoinProcedure;
import io.heliograph.raft.atomix.membership.MemberHistory;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.raft.atomix.server.StateComparison;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import io.heliograph.raft.net.MemberNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Operates on a stopped node's Raft directory: creates a group, or reads the state of one that lost its quorum. */
public final class OfflineRaftDirectory {

    /**
     * State read from a log or snapshot.
     *
     * @param index last log entry that it contains
     * @param term term of that entry
     * @param newestTerm term of the newest vote, or of that entry
     * @param group number of its group, 0 if unknown
     * @param incarnation incarnation of its group, 0 if unknown
     * @param members members at that entry, by id
     */
    public record LogState(
            long index,
            long term,
            long newestTerm,
            long group,
            long incarnation,
            SortedMap<String, GroupMember> members) {

        /** Returns a copy with this group number. */
        public LogState of(long number) {
            return new LogState(index, term, newestTerm, number, incarnation, members);
        }
    }

    private static final FailStop THROW = (exitCode, message, cause) -> {
        throw new IllegalStateException(message, cause);
    };

    private OfflineRaftDirectory() {}

    /**
     * Restores the newest snapshot and every entry after it, including entries that are not known to be committed: a
     * client may have seen one of them acknowledged, and without a quorum that cannot be determined.
     *
     * @throws CorruptLogException if a file is damaged
     * @throws IOException if the directory does not contain a member's state
     */
    public static LogState read(Path directory, RaftStateMachine stateMachine) throws IOException, CorruptLogException {
        return readBefore(directory, stateMachine, Long.MAX_VALUE);
    }

    /**
     * As {@link #read(Path, RaftStateMachine)}, but ignores the end of the log.
     *
     * @param end index of the first entry to ignore; higher than the index of the snapshot
     */
    public static LogState readBefore(Path directory, RaftStateMachine stateMachine, long end)
            throws IOException, CorruptLogException {
        return read(directory, RaftDirectory.open(directory), stateMachine, end);
    }

    static LogState read(Path directory, DurableFiles files, RaftStateMachine stateMachine, long end)
            throws IOException, CorruptLogException {
        NodeIdentity identity = NodeIdentity.read(files);
        if (identity == null) {
            throw new IOException(directory + " has no log");
        }
        if (identity.state() != State.MEMBER) {
            throw new IOException(directory + " belongs to a node that is no longer part of its group ("
                    + identity.state() + "): its state is old");
        }
        if (StateComparison.earlierStop(files).isPresent()) {
            throw new IOException(
                    "the state of this node differed from that of a majority; restore another node, or delete "
                            + files.path(StateComparison.MARKER) + " to keep this state");
        }
        MemberHistory members = new MemberHistory(identity.members());
        SnapshotEnvelope snapshot = SnapshotEnvelope.read(files);
        LogPosition last = LogPosition.START;
        if (snapshot != null) {
            stateMachine.restore(snapshot.application().array());
            members.restored(snapshot.members(), snapshot.position().index());
            last = snapshot.position();
        }
        for (LogEntry entry : DurableLog.entriesAfter(files, last)) {
            if (last.index() + 1 == end) {
                break;
            }
            last = new LogPosition(last.index() + 1, entry.term());
            members.appended(last.index(), entry);
            if (entry.type() == LogEntry.Type.COMMAND) {
                stateMachine.apply(last.index(), entry.content());
            }
        }
        if (last.index() == 0) {
            throw new IOException(directory + " has an empty log");
        }
        return new LogState(
                last.index(),
                last.term(),
                Math.max(last.term(), VoteRecord.open(files, THROW).term()),
                identity.group().number(),
                identity.group().incarnation(),
                members.latest().members());
    }

    /**
     * Creates a new group with this node. The group starts when a majority of the configured nodes responds; they are
     * admitted when they start.
     *
     * @return ids of the members that did not respond, and may belong to a group already
     * @throws IOException if this node or another member belongs to a group already, or the directory cannot be written
     */
    public static List<String> bootstrap(RaftSettings settings) throws IOException, CorruptLogException {
        checkUnused(settings.directory());
        Map<String, NodeIdentity> others = others(settings);
        for (Map.Entry<String, NodeIdentity> other : others.entrySet()) {
            if (other.getValue().state() == State.MEMBER) {
                throw new IOException(other.getKey() + " belongs to a group already; start " + settings.self()
                        + " without bootstrap: it joins that group");
            }
        }
        bootstrap(settings.directory(), settings.self(), settings.members().keySet(), newNumber(), null, new byte[0]);
        return settings.members().keySet().stream()
                .filter(id -> !id.equals(settings.self()) && !others.containsKey(id))
                .toList();
    }

    /** Requests the identity of the other configured nodes. */
    private static Map<String, NodeIdentity> others(RaftSettings settings) throws IOException {
        Map<String, String> addresses = new TreeMap<>();
        settings.members().forEach((id, member) -> addresses.put(id, member.raft()));
        try (MemberNetwork network = MemberNetwork.open(
                settings.groupName(), settings.self(), settings.listen(), addresses, settings.tls())) {
            return JoinProcedure.identities(network, addresses.keySet(), settings.self())
                    .join();
        } catch (IOException e) {
            throw new IOException("cannot listen on raft.listen " + settings.listen() + ": " + e.getMessage(), e);
        }
    }

    /** Returns the other running nodes of one group if they are a majority of the configured nodes, else none. */
    public static List<String> workingMajority(RaftSettings settings) throws IOException {
        Map<NodeIdentity.Group, List<String>> groups = new HashMap<>();
        others(settings).forEach((id, other) -> {
            if (other.state() == State.MEMBER) {
                groups.computeIfAbsent(other.group(), unused -> new ArrayList<>())
                        .add(id);
            }
        });
        return groups.values().stream()
                .filter(ids -> 2 * ids.size() > settings.members().size())
                .findFirst()
                .orElse(List.of());
    }

    private static DurableFiles checkUnused(Path directory) throws IOException, CorruptLogException {
        DurableFiles files = RaftDirectory.open(directory);
        // the identity is written last: without it, an earlier attempt was interrupted
        NodeIdentity identity = NodeIdentity.read(files);
        boolean isUsed = identity == null ? !DurableLog.isEmpty(files) : identity.state() != State.JOINING;
        if (identity != null
                && identity.state() == State.JOINING
                && !identity.members().members().isEmpty()) {
            throw new IOException("this node waits for the new group of "
                    + identity.members().members().firstKey() + "; to create another one, move " + directory + " away");
        }
        if (isUsed) {
            throw new IOException(
                    directory + " has data: this node belongs to a group already, or was removed from one; to"
                            + " join a group, move its data directory away and start it");
        }
        return files;
    }

    /** Returns the random number of a new group; not 0. */
    public static long newNumber() {
        return new SecureRandom().nextLong() | 1;
    }

    /**
     * Creates the first node of a new group. The other members are admitted when they start.
     *
     * @param self id of the node; the others do not vote until they have joined
     * @param members ids of all members
     * @param number see {@link #newNumber}
     * @param state initial state, null for none
     * @param application the state machine's snapshot, if there is a state
     * @throws IOException if the directory is in use, or cannot be written
     */
    public static void bootstrap(
            Path directory,
            String self,
            Collection<String> members,
            long number,
            @Nullable LogState state,
            byte[] application)
            throws IOException, CorruptLogException {
        bootstrap(checkUnused(directory), self, members, number, state, application);
    }

    static void bootstrap(
            DurableFiles files,
            String self,
            Collection<String> members,
            long number,
            @Nullable LogState state,
            byte[] application)
            throws IOException {
        // the time makes the incarnation unique even if the same snapshot is restored twice
        long incarnation = state == null
                ? 1
                : Math.max(state.incarnation() + 1, Instant.now().getEpochSecond());
        LogPosition start = state == null ? LogPosition.START : new LogPosition(state.index(), state.newestTerm() + 1);
        NodeIdentity.Group group = state == null
                ? new NodeIdentity.Group(incarnation, number)
                : new NodeIdentity.Group(
                        incarnation,
                        number,
                        new NodeIdentity.Origin(state.group(), new LogPosition(state.index(), state.term())));
        NodeIdentity identity = NodeIdentity.first(self, members, group);
        VoteRecord.create(files, start.term());
        if (state != null) {
            new SnapshotEnvelope(
                            start,
                            new MemberList(start.index(), identity.members().members()),
                            new SnapshotEnvelope.Bytes(application))
                    .write(files);
        }
        DurableLog.create(files, start);
        identity.write(files);
    }

    /**
     * Whether the node has ever been a member of a group.
     *
     * @throws CorruptLogException if its identity is damaged
     */
    public static boolean wasMember(Path directory) throws IOException, CorruptLogException {
        return stateOf(directory) != State.JOINING;
    }

    /**
     * Whether the node is a member of a group, as far as it knows. Changes nothing, so the node may be running.
     *
     * @throws CorruptLogException if its identity is damaged
     */
    public static boolean isMember(Path directory) throws IOException, CorruptLogException {
        return stateOf(directory) == State.MEMBER;
    }

    private static State stateOf(Path directory) throws IOException, CorruptLogException {
        NodeIdentity identity = Files.isDirectory(directory) ? NodeIdentity.read(RaftDirectory.open(directory)) : null;
        return identity == null ? State.JOINING : identity.state();
    }

    /**
     * Restores a snapshot that {@code ReplicatedLog.saveSnapshot} returned.
     *
     * @throws IOException if it is damaged
     */
    public static LogState inspect(byte[] saved, RaftStateMachine stateMachine) throws IOException {
        SnapshotEnvelope snapshot = SnapshotEnvelope.decode(saved);
        stateMachine.restore(snapshot.application().array());
        return new LogState(
                snapshot.position().index(),
                snapshot.position().term(),
                snapshot.position().term(),
                0,
                0,
                snapshot.members().members());
    }
}
