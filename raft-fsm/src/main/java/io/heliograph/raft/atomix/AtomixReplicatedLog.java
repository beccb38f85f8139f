package io.heliograph.raft.atomix;

import com.google.common.primitives.Longs;
import io.atomix.utils.concurrent.SingleThreadContext;
import io.atomix.utils.concurrent.ThreadContext;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.CommitOutcome.Reason;
import io.heliograph.raft.CommitOutcome.Rejected;
import io.heliograph.raft.CommitOutcome.Unknown;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.NotBootstrappedException;
import io.heliograph.raft.RaftRole;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.RaftStateMachine;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import io.heliograph.raft.RequestFailedException;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.RaftDirectory;
import io.heliograph.raft.atomix.membership.FoundingProcedure;
import io.heliograph.raft.atomix.membership.JoinProcedure;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.membership.MemberListUpdate;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.raft.atomix.server.AppliedIndex;
import io.heliograph.raft.atomix.server.GroupChecks;
import io.heliograph.raft.atomix.server.RaftNode;
import io.heliograph.raft.atomix.server.StateComparison;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import io.heliograph.raft.net.MemberMessaging;
import io.heliograph.raft.net.MemberNetwork;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replicated log on atomix-raft. An empty node runs the {@link JoinProcedure} first, then a {@link RaftNode}. */
public final class AtomixReplicatedLog implements ReplicatedLog, FoundingProcedure.Node {

    private static final Logger LOG = LoggerFactory.getLogger(AtomixReplicatedLog.class);

    /** Delay before a request to the leader is retried. */
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);
    /** Below the frame size limit: the error for an oversized response would imply that nothing was appended. */
    private static final int MAX_OUTCOME_BYTES = 4 * 1024 * 1024;

    /** Allowance for the network round trip to the leader. */
    private static final Duration ROUND_TRIP = Duration.ofSeconds(1);

    /** Request types that only the leader can execute. Each is the suffix of a message subject. */
    private static final String APPEND = "-append";

    private static final String CHANGE = "-members";
    private static final String BARRIER = "-barrier";
    private static final String COMMITTED = "-committed";
    private static final String TRANSFER = "-transfer";

    private final RaftSettings settings;
    private final DurableFiles files;
    private final MemberMessaging network;
    private final RaftStateMachine stateMachine;
    private final FailStop failStop;
    private final byte[] barrierCommand;
    private final Map<Long, Long> written;
    private final AppliedIndex applied = new AppliedIndex();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> gapListeners = new CopyOnWriteArrayList<>();
    private final ThreadContext membershipThread = new SingleThreadContext("raft-membership");
    private final JoinProcedure joining;
    private final FoundingProcedure founding;
    private volatile NodeIdentity identity;
    private volatile @Nullable RaftNode node;
    private volatile @Nullable GroupChecks checks;
    private volatile @Nullable StateComparison comparison;

    private volatile boolean isClosed;

    private AtomixReplicatedLog(
            RaftSettings settings,
            DurableFiles files,
            NodeIdentity identity,
            MemberMessaging network,
            RaftStateMachine stateMachine,
            FailStop failStop,
            byte[] barrierCommand,
            Map<Long, Long> written) {
        this.written = written;
        this.settings = settings;
        this.files = files;
        this.identity = identity;
        this.network = network;
        this.stateMachine = stateMachine;
        this.failStop = (exitCode, message, cause) -> {
            // close() interrupts writes in progress
            if (!isClosed) {
                failStop.stop(exitCode, message, cause);
            }
        };
        this.barrierCommand = barrierCommand;
        this.joining = new JoinProcedure(settings, files, network, membershipThread, this.failStop, this::joined);
        this.founding = new FoundingProcedure(settings, files, network, membershipThread, joining, this);
    }

    /**
     * Restores the state on disk and starts to participate in the group. An empty node starts to join the group of the
     * configured members. Returns before there is a leader.
     *
     * @param barrierCommand a no-op command
     * @param written by group number, the highest log index found in this node's stores. The node may have acknowledged
     *     that entry and lost it, if its directory was restored from an older copy
     * @throws IOException if the node cannot listen on its address, or cannot use its directory
     * @throws CorruptLogException if a file is damaged
     * @throws NotBootstrappedException if the node is empty and the only configured member
     */
    public static AtomixReplicatedLog open(
            RaftSettings settings,
            RaftStateMachine stateMachine,
            FailStop failStop,
            byte[] barrierCommand,
            Map<Long, Long> written)
            throws IOException, CorruptLogException, NotBootstrappedException {
        DurableFiles files = RaftDirectory.open(settings.directory());
        NodeIdentity identity = identity(settings, files);
        Map<String, String> addresses = new TreeMap<>();
        settings.members().forEach((id, member) -> addresses.put(id, member.raft()));
        MemberNetwork network;
        try {
            network = MemberNetwork.open(
                    settings.groupName(), settings.self(), settings.listen(), addresses, settings.tls());
        } catch (IOException e) {
            throw new IOException("cannot listen on raft.listen " + settings.listen() + ": " + e.getMessage(), e);
        }
        return open(settings, files, identity, network, stateMachine, failStop, barrierCommand, written);
    }

    static AtomixReplicatedLog open(
            RaftSettings settings,
            DurableFiles files,
            NodeIdentity identity,
            MemberMessaging network,
            RaftStateMachine stateMachine,
            FailStop failStop,
            byte[] barrierCommand,
            Map<Long, Long> written)
            throws IOException, CorruptLogException {
        AtomixReplicatedLog log = new AtomixReplicatedLog(
                settings, files, identity, network, stateMachine, failStop, barrierCommand, written);
        try {
            log.start();
            return log;
        } catch (IOException | CorruptLogException | RuntimeException e) {
            log.membershipThread.close();
            network.close();
            throw e;
        }
    }

    /** Returns the identity on disk, {@link NodeIdentity#NONE} for an empty node. */
    static NodeIdentity identity(RaftSettings settings, DurableFiles files)
            throws IOException, CorruptLogException, NotBootstrappedException {
        NodeIdentity found = NodeIdentity.read(files);
        if (found != null) {
            return found;
        }
        if (!DurableLog.isEmpty(files) || SnapshotEnvelope.exists(files)) {
            throw new CorruptLogException(
                    settings.directory() + " has data, but no identity file that says to which group it belongs"
                            + DurableFiles.REJOIN,
                    new IOException("no identity"));
        }
        if (settings.members().size() == 1) {
            throw new NotBootstrappedException(
                    "node " + settings.self() + " is empty, and raft.members has no other member"
                            + " that could send it the data; to create a new group, run 'heliograph bootstrap' once; to restore a"
                            + " saved snapshot, run 'heliograph snapshot restore'; to join a group, add its members to raft.members");
        }
        return NodeIdentity.NONE;
    }

    private void start() throws IOException, CorruptLogException {
        Optional<String> mismatch = StateComparison.earlierStop(files);
        if (mismatch.isPresent()) {
            failStop.stop(FailStop.STATE_MACHINE, mismatch.get(), new IllegalStateException(StateComparison.MARKER));
            return;
        }
        network.serveAnyone(
                JoinProcedure.IDENTITY,
                request -> CompletableFuture.completedFuture(currentIdentity().encode()));
        founding.serve();
        switch (identity.state()) {
            case MEMBER -> {
                if (isFounder()) {
                    founding.start();
                } else {
                    participate(identity);
                }
            }
            case JOINING -> joining.start();
            default -> LOG.warn("{}", membershipStatus().note());
        }
    }

    /** Whether this node was bootstrapped, and its new group has not started yet. */
    private boolean isFounder() throws IOException, CorruptLogException {
        return !identity.hasBegun()
                && identity.members().members().size() > 1
                && DurableLog.isEmpty(files)
                && !SnapshotEnvelope.exists(files);
    }

    @Override
    public NodeIdentity identity() {
        return identity;
    }

    @Override
    public void assume(NodeIdentity written) {
        identity = written;
    }

    @Override
    public boolean isClosed() {
        return isClosed;
    }

    @Override
    public synchronized void joined(NodeIdentity member) {
        if (isClosed) {
            return;
        }
        LOG.info("This node is now a member of its group");
        try {
            participate(member);
        } catch (IOException | CorruptLogException | RuntimeException e) {
            failStop.stop(FailStop.CORRUPTED_DATA, String.valueOf(e.getMessage()), e);
        }
    }

    private void participate(NodeIdentity member) throws IOException, CorruptLogException {
        RaftNode opened = new RaftNode(
                settings,
                member,
                files,
                network,
                stateMachine,
                failStop,
                applied,
                this::membersCommitted,
                () -> gapListeners.forEach(Runnable::run));
        identity = member;
        node = opened;
        listeners.forEach(opened::onLeadershipChange);
        String group = member.group().subject();
        network.serve(group + APPEND, request -> execute(opened, APPEND, request));
        network.serve(group + CHANGE, request -> execute(opened, CHANGE, request));
        network.serve(
                group + BARRIER,
                request -> commitBarrier(Longs.fromByteArray(request)).thenApply(Longs::toByteArray));
        network.serve(group + COMMITTED, request -> leaderCommit(opened).thenApply(Longs::toByteArray));
        network.serve(
                group + TRANSFER,
                request -> opened.transferLeadership(new String(request, StandardCharsets.UTF_8))
                        .thenApply(done -> new byte[0]));
        network.serve(JoinProcedure.ADMIT, request -> opened.admit(request, this::commitBarrier));
        opened.expect(written.getOrDefault(member.group().number(), 0L));
        opened.begin();
        StateComparison states =
                new StateComparison(settings.self(), network, membershipThread, opened, files, failStop);
        comparison = states;
        GroupChecks started = new GroupChecks(
                settings, network, membershipThread, opened, member, states, barrierCommand, this::leave);
        checks = started;
        started.start();
    }

    /** Saves the committed member list, so that a restarted node accepts requests from these members only. */
    private synchronized void membersCommitted(MemberList list) {
        if (list.index() > identity.members().index()) {
            save(new NodeIdentity(identity.state(), identity.group(), identity.committed(), list));
        }
    }

    @Override
    public void save(NodeIdentity changed) {
        identity = changed;
        try {
            identity.write(files);
        } catch (IOException e) {
            LOG.error("Cannot save the state of this node's membership: {}", e.getMessage());
        }
    }

    /** Leaves the group permanently; the new state survives a restart. */
    private synchronized void leave(State why) {
        RaftNode opened = node;
        if (opened == null || identity.state() != State.MEMBER) {
            return;
        }
        save(identity.withState(why));
        opened.leave();
        LOG.warn("{}", membershipStatus().note());
    }

    private NodeIdentity currentIdentity() {
        NodeIdentity known = identity;
        RaftNode opened = node;
        return opened == null || known.state() != State.MEMBER ? known : opened.identity();
    }

    /** Returns null until this node is a member. */
    @Nullable
    RaftNode node() {
        return node;
    }

    @Override
    public CompletableFuture<CommitOutcome> append(byte[] command, Duration timeout) {
        if (command.length > DurableLog.MAX_COMMAND_BYTES) {
            return CompletableFuture.completedFuture(new Rejected(
                    Reason.TOO_LARGE,
                    "a command of " + command.length + " bytes is too large, the limit is "
                            + DurableLog.MAX_COMMAND_BYTES));
        }
        return onLeader(APPEND, command, timeout);
    }

    @Override
    public CompletableFuture<CommitOutcome> changeMembers(MemberChange change, Duration timeout) {
        return onLeader(CHANGE, change.encode(), timeout);
    }

    /**
     * Forwards a request to the leader. Completes after this node has applied the entry (read-your-writes), but a
     * lagging node delays the outcome by at most one second.
     */
    private CompletableFuture<CommitOutcome> onLeader(String kind, byte[] request, Duration timeout) {
        return send(kind, request, timeout, System.nanoTime() + timeout.toNanos())
                .thenCompose(outcome -> outcome instanceof Committed committed
                        ? applied.await(committed.index(), ROUND_TRIP).handle((index, late) -> outcome)
                        : CompletableFuture.completedFuture(outcome));
    }

    /** Sends the request to the leader, and retries while it is rejected with {@code RETRY}. */
    private CompletableFuture<CommitOutcome> send(String kind, byte[] request, Duration timeout, long deadlineNanos) {
        // even if the leader is found just before the deadline, allow some time for the commit
        Duration left = Duration.ofNanos(Math.max(deadlineNanos - System.nanoTime(), ROUND_TRIP.toNanos()));
        RaftNode opened = node;
        String leader = status().leaderOrNull();
        CompletableFuture<CommitOutcome> attempt;
        if (opened == null || leader == null) {
            attempt = rejected(Reason.RETRY, noLeader(timeout));
        } else if (leader.equals(settings.self())) {
            attempt = execute(opened, kind, request, left);
        } else {
            attempt = forward(leader, kind, request, left);
        }
        return attempt.thenCompose(outcome -> {
            if (!(outcome instanceof Rejected rejected) || rejected.reason() != Reason.RETRY) {
                return CompletableFuture.completedFuture(outcome);
            }
            if (System.nanoTime() - deadlineNanos >= 0 || isClosed) {
                return rejected(Reason.UNAVAILABLE, rejected.message());
            }
            // a timeout, so that the delay also ends if this node is closed meanwhile
            return new CompletableFuture<@Nullable Void>()
                    .completeOnTimeout(null, RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                    .thenCompose(paused -> send(kind, request, timeout, deadlineNanos))
                    .exceptionally(failure -> new Unknown("internal error: " + ErrorMessages.oneLine(failure)));
        });
    }

    private static CompletableFuture<CommitOutcome> rejected(Reason reason, String message) {
        return CompletableFuture.completedFuture(new Rejected(reason, message));
    }

    private String noLeader(Duration timeout) {
        MembershipStatus status = membershipStatus();
        return status.state() == State.MEMBER
                ? "this node reached no leader within " + timeout.toMillis()
                        + " ms: a majority of the nodes must be up and reach each other; see heliograph status"
                : status.note();
    }

    private CompletableFuture<CommitOutcome> forward(String leader, String kind, byte[] request, Duration timeout) {
        byte[] message = ByteBuffer.allocate(Long.BYTES + request.length)
                .putLong(timeout.toMillis())
                .put(request)
                .array();
        Duration limit = timeout.plus(ROUND_TRIP);
        return network.send(leader, identity.group().subject() + kind, message, limit)
                // the timeout includes connecting; the request may still be sent afterwards
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .handle((response, failure) -> {
                    if (failure == null) {
                        return CommitOutcome.decode(response);
                    }
                    RequestFailedException rejection = RequestFailedException.in(failure);
                    if (rejection == null) {
                        return new Unknown(
                                "no response from the leader, " + leader + ": " + ErrorMessages.oneLine(failure));
                    }

                    return new Rejected(
                            Reason.RETRY, "the leader, " + leader + ", rejects it: " + rejection.getMessage());
                });
    }

    /** Executes a forwarded request. Always completes normally: an error would imply that nothing was appended. */
    private CompletableFuture<byte[]> execute(RaftNode leader, String kind, byte[] message) {
        ByteBuffer in = ByteBuffer.wrap(message);
        Duration timeout = Duration.ofMillis(in.getLong());
        byte[] request = Arrays.copyOfRange(message, in.position(), message.length);
        return execute(leader, kind, request, timeout).thenApply(outcome -> {
            byte[] response = outcome.encode();
            return response.length <= MAX_OUTCOME_BYTES
                    ? response
                    : new Unknown("the result of " + response.length + " bytes is too large for a response").encode();
        });
    }

    /** Executes the request on this node; rejects it with {@code RETRY} if this node is not the leader. */
    private CompletableFuture<CommitOutcome> execute(RaftNode leader, String kind, byte[] request, Duration timeout) {
        CompletableFuture<CommitOutcome> outcome =
                kind.equals(APPEND) ? leader.append(request) : change(leader, MemberChange.decode(request));
        return outcome.completeOnTimeout(
                new Unknown("no majority responded within " + timeout.toMillis() + " ms"),
                timeout.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** A leader that is to be removed or replaced transfers leadership first; the next leader applies the change. */
    private CompletableFuture<CommitOutcome> change(RaftNode leader, MemberChange change) {
        boolean mustLeave = !(change instanceof MemberChange.Add) && change.id().equals(settings.self());
        if (!mustLeave || !status().isLeader()) {
            return leader.changeMembers(members -> MemberListUpdate.apply(change, members, settings));
        }
        return transferLeadership()
                .handle((next, failure) -> failure != null && status().isLeader()
                        ? new Rejected(
                                Reason.REFUSED, "this node is the leader, and leadership could not be transferred")
                        : new Rejected(Reason.RETRY, "this node is not the leader"));
    }

    @Override
    public void serve(String subject, Function<byte[], CompletableFuture<byte[]>> handler) {
        network.serve(subject, handler);
    }

    @Override
    public CompletableFuture<byte[]> send(String member, String subject, byte[] request, Duration timeout) {
        return network.send(member, subject, request, timeout);
    }

    @Override
    public List<GroupMember> members() {
        RaftNode opened = node;
        return opened == null
                // only a member knows which members are voters
                ? settings.members().values().stream()
                        .map(member -> member.withVoting(false))
                        .toList()
                : opened.latestMembers().members().values().stream()
                        .map(settings::resolved)
                        .toList();
    }

    @Override
    public MembershipStatus membershipStatus() {
        GroupChecks started = checks;
        return switch (identity.state()) {
            case MEMBER ->
                started == null
                        ? new MembershipStatus(State.JOINING, founding.note())
                        : new MembershipStatus(State.MEMBER, started.problem());
            case JOINING -> joining.status();
            case REMOVED ->
                new MembershipStatus(
                        State.REMOVED,
                        "this node was removed from its group; to add it again, run 'heliograph member add "
                                + settings.self() + "', move its data directory away and start it");
            case SUPERSEDED ->
                new MembershipStatus(
                        State.SUPERSEDED,
                        "this node's group was replaced by one that was restored from a snapshot; to add the node there, run"
                                + " 'heliograph member add " + settings.self()
                                + "', move its data directory away and start it");
        };
    }

    @Override
    public CompletableFuture<Void> compareState() {
        StateComparison states = comparison;
        return states == null || identity.state() != State.MEMBER
                ? CompletableFuture.completedFuture(null)
                : states.compare();
    }

    @Override
    public List<String> mismatchedMembers() {
        StateComparison states = comparison;
        return states == null ? List.of() : states.mismatchedMembers();
    }

    @Override
    public List<String> agreeingMembers() {
        StateComparison states = comparison;
        return states == null ? List.of() : states.agreeingMembers();
    }

    @Override
    public Duration diskWait() {
        return files.longestWait();
    }

    @Override
    public long group() {
        return identity.group().number();
    }

    @Override
    public CompletableFuture<Long> barrier(Duration timeout) {
        return awaitIndex(BARRIER, timeout, leader -> commitBarrier(timeout.toMillis()));
    }

    @Override
    public CompletableFuture<Long> catchUp(Duration timeout) {
        return awaitIndex(COMMITTED, timeout, this::leaderCommit);
    }

    /** Requests an index from the leader, and waits until this node has applied it. */
    private CompletableFuture<Long> awaitIndex(
            String kind, Duration timeout, Function<RaftNode, CompletableFuture<Long>> onLeader) {
        RaftNode opened = node;
        String leader = status().leaderOrNull();
        if (opened == null || leader == null || identity.state() != State.MEMBER) {
            return CompletableFuture.failedFuture(new IllegalStateException("this node cannot reach a leader"));
        }
        CompletableFuture<Long> index = leader.equals(settings.self())
                ? onLeader.apply(opened)
                : network.send(
                                leader,
                                identity.group().subject() + kind,
                                Longs.toByteArray(timeout.toMillis()),
                                timeout)
                        .thenApply(Longs::fromByteArray);
        return index.thenCompose(committed -> applied.await(committed, timeout));
    }

    private CompletableFuture<Long> commitBarrier(long timeoutMillis) {
        RaftNode opened = node;
        return opened == null
                ? CompletableFuture.failedFuture(new IllegalStateException("this node is not a member yet"))
                : execute(opened, APPEND, barrierCommand, Duration.ofMillis(timeoutMillis))
                        .thenApply(outcome -> {
                            if (outcome instanceof Committed committed) {
                                return committed.index();
                            }
                            throw new IllegalStateException("barrier not committed: " + outcome);
                        });
    }

    /** A new leader knows what is committed only after the first entry of its term (Raft paper, section 8). */
    private CompletableFuture<Long> leaderCommit(RaftNode leader) {
        RaftStatus status = leader.status();
        if (!status.isLeader()) {
            return CompletableFuture.failedFuture(new IllegalStateException("this node is not the leader"));
        }
        return leader.identity().committed().term() == status.term()
                ? CompletableFuture.completedFuture(status.commitIndex())
                : commitBarrier(settings.electionTimeout().toMillis());
    }

    @Override
    public RaftStatus status() {
        RaftNode opened = node;
        return opened == null
                ? new RaftStatus(settings.self(), RaftRole.INACTIVE, 0, null, false, Duration.ZERO, 0, 0, 0)
                : opened.status();
    }

    @Override
    public CompletableFuture<Long> takeSnapshot() {
        RaftNode opened = node;
        return opened == null
                ? CompletableFuture.failedFuture(new IllegalStateException(
                        "this node is not a member yet: " + membershipStatus().note()))
                : opened.takeSnapshot();
    }

    @Override
    public CompletableFuture<byte[]> saveSnapshot() {
        return takeSnapshot().thenApply(index -> {
            RaftNode opened = node;
            if (opened == null || index == 0) {
                throw new IllegalStateException("there is nothing to save yet");
            }
            return opened.readSnapshot();
        });
    }

    @Override
    public CompletableFuture<Void> transferLeadership(String to, Duration timeout) {
        RaftNode opened = node;
        boolean isVoter = members().stream().anyMatch(member -> member.id().equals(to) && member.voting());
        if (opened == null || !isVoter) {
            return CompletableFuture.failedFuture(new IllegalArgumentException("no voter has the id '" + to + "'"));
        }
        String leader = status().leaderOrNull();
        return leader == null || leader.equals(settings.self())
                ? opened.transferLeadership(to).orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                : network.send(
                                leader,
                                identity.group().subject() + TRANSFER,
                                to.getBytes(StandardCharsets.UTF_8),
                                timeout)
                        .thenApply(done -> null);
    }

    @Override
    public CompletableFuture<String> transferLeadership() {
        CompletableFuture<String> next =
                CompletableFuture.failedFuture(new IllegalStateException("there is no other voter"));
        for (GroupMember member : members()) {
            if (member.voting() && !member.id().equals(settings.self())) {
                next = next.exceptionallyCompose(
                        failure -> transferLeadership(member.id(), ROUND_TRIP).thenApply(done -> member.id()));
            }
        }
        return next;
    }

    @Override
    public void onLeadershipChange(Runnable listener) {
        listeners.add(listener);
        RaftNode opened = node;
        if (opened != null) {
            opened.onLeadershipChange(listener);
        }
    }

    @Override
    public void onGap(Runnable listener) {
        gapListeners.add(listener);
    }

    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        membershipThread.close();
        RaftNode opened = node;
        if (opened != null) {
            opened.close();
        }
        network.close();
    }
}
