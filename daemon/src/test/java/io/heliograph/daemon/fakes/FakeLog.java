package io.heliograph.daemon.fakes;

import io.heliograph.command.Command;
import io.heliograph.command.Command.Barrier;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.CommandCodec;
import io.heliograph.fsm.StateMachine;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.CommitOutcome.Reason;
import io.heliograph.raft.CommitOutcome.Rejected;
import io.heliograph.raft.CommitOutcome.ResultBytes;
import io.heliograph.raft.CommitOutcome.Unknown;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftRole;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import io.heliograph.raft.RequestFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A replicated log in memory. Tests set its role, members and failures. Commands go to a real state machine, and to
 * those of the connected nodes.
 */
public final class FakeLog implements ReplicatedLog {

    private static final Duration PAUSE = Duration.ofMillis(20);

    private final String self;
    private final StateMachine machine;
    private final List<String> transfers = new ArrayList<>();
    private final List<MemberChange> changes = new ArrayList<>();
    private volatile List<GroupMember> members = List.of();
    private volatile MembershipStatus membershipStatus = MembershipStatus.IS_MEMBER;
    private volatile RaftStatus status;
    private volatile List<String> differing = List.of();
    private volatile List<String> mismatched = List.of();
    private volatile long quorumNanos = System.nanoTime();
    private volatile CommitOutcome fixedOutcome;
    private volatile RuntimeException failure;
    private volatile long snapshotIndex;
    private final Map<String, Function<byte[], CompletableFuture<byte[]>>> handlers = new ConcurrentHashMap<>();
    /** The connected nodes by id, this one included. */
    private volatile Map<String, FakeLog> group;

    private volatile boolean isSilent;
    /** Runs at each barrier, which lets this node catch up. */
    public volatile Runnable whenCatchingUp = () -> {};
    /** Runs each time that a request finds no leader, and waits. */
    public volatile Runnable whenWaiting = () -> {};

    private volatile Runnable gapListener = () -> {};
    private volatile Consumer<CompletableFuture<Long>> barrierHolder;
    private volatile boolean isClosed;
    private long index;
    private int appended;

    /** Runs after each command that is applied; a test injects the command of another client here. */
    public volatile Consumer<Command> afterCommand = command -> {};

    public FakeLog(String self, StateMachine machine) {
        this.self = self;
        this.machine = machine;
        this.group = Map.of(self, this);
        becomeLeader();
    }

    /** Connects these nodes: they get each other's requests, and the commands of the one that leads. */
    public static void connect(FakeLog... logs) {
        Map<String, FakeLog> all = Arrays.stream(logs).collect(Collectors.toMap(log -> log.self, log -> log));
        all.values().forEach(log -> log.group = all);
    }

    /** Lets this node accept requests and never respond. */
    public void becomeSilent() {
        isSilent = true;
    }

    /** Makes this node the leader, with a quorum. */
    public FakeLog becomeLeader() {
        return setStatus(RaftRole.LEADER, self, true);
    }

    public FakeLog becomeFollower(String leader) {
        return setStatus(RaftRole.FOLLOWER, leader, true);
    }

    public FakeLog loseLeader() {
        return setStatus(RaftRole.CANDIDATE, null, false);
    }

    /** As {@link #loseLeader}, some time ago. */
    public FakeLog loseLeader(Duration ago) {
        loseLeader();
        quorumNanos -= ago.toNanos();
        return this;
    }

    public FakeLog setStatus(RaftRole role, String leader, boolean quorum) {
        boolean isElected = role == RaftRole.LEADER && status != null && status.role() != role;
        long term = status == null ? 3 : status.term() + (isElected ? 1 : 0);
        status = new RaftStatus(self, role, term, leader, quorum, Duration.ZERO, 0, 0, 0);
        quorumNanos = System.nanoTime();
        return this;
    }

    /** Makes all appends and member changes return this outcome without applying them. */
    public void respondWith(CommitOutcome outcome) {
        fixedOutcome = outcome;
    }

    /** Makes snapshots and leadership transfers fail with this exception. */
    public void failWith(RuntimeException e) {
        failure = e;
    }

    /** Sets the index of the snapshot, independent of the applied index. */
    public void snapshotAt(long at) {
        snapshotIndex = at;
    }

    /** Number of appended commands, without {@link BeginGroup} and {@link Barrier}. */
    public synchronized int appended() {
        return appended;
    }

    public synchronized List<String> transfers() {
        return List.copyOf(transfers);
    }

    @Override
    public CompletableFuture<CommitOutcome> append(byte[] command, Duration timeout) {
        return onLeader(leader -> leader.appendNow(command), timeout, timeout);
    }

    /** Waits for a leader as the real log does. */
    private CompletableFuture<CommitOutcome> onLeader(
            Function<FakeLog, CommitOutcome> action, Duration left, Duration timeout) {
        Optional<FakeLog> leader = reachableLeader();
        if (leader.isPresent() && leader.get().isSilent) {
            return CompletableFuture.completedFuture(new Unknown("no response from the leader"));
        }
        if (leader.isPresent()) {
            return CompletableFuture.completedFuture(action.apply(leader.get()));
        }
        if (left.isNegative() || left.isZero()) {
            return CompletableFuture.completedFuture(new Rejected(
                    Reason.UNAVAILABLE,
                    membershipStatus.state() == MembershipStatus.State.MEMBER
                            ? "no leader within " + timeout.toMillis() + " ms"
                            : membershipStatus.note()));
        }
        whenWaiting.run();
        Executor later = CompletableFuture.delayedExecutor(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
        return CompletableFuture.supplyAsync(() -> onLeader(action, left.minus(PAUSE), timeout), later)
                .thenCompose(outcome -> outcome);
    }

    private Optional<FakeLog> reachableLeader() {
        return status.leader()
                .map(group::get)
                .filter(log -> !log.isClosed && log.status.isLeader() && log.status.hasQuorum());
    }

    private synchronized CommitOutcome appendNow(byte[] command) {
        if (CommandCodec.decode(command) instanceof Barrier) {
            whenCatchingUp.run();
            return new Committed(machine.state().lastIndex(), new ResultBytes(new byte[0]));
        }
        appended += fixedOutcome == null && CommandCodec.decode(command) instanceof BeginGroup ? 0 : 1;
        if (fixedOutcome != null) {
            return fixedOutcome;
        }
        byte[] result;
        synchronized (machine) {
            index = Math.max(index, machine.state().lastIndex()) + 1;
            result = machine.apply(index, command);
        }
        group.values().stream()
                .filter(log -> log != this && !log.isClosed)
                .forEach(log -> log.machine.apply(index, command));
        Committed committed = new Committed(index, new ResultBytes(result));
        afterCommand.accept(CommandCodec.decode(command));
        return committed;
    }

    @Override
    public void serve(String subject, Function<byte[], CompletableFuture<byte[]>> handler) {
        handlers.put(subject, handler);
    }

    @Override
    public CompletableFuture<byte[]> send(String member, String subject, byte[] request, Duration timeout) {
        FakeLog other = group.get(member);
        if (other == null || other.isClosed) {
            return CompletableFuture.failedFuture(new RequestFailedException("connection refused", null));
        }
        Function<byte[], CompletableFuture<byte[]>> handler = other.handlers.get(subject);
        if (handler == null) {
            return CompletableFuture.failedFuture(new RequestFailedException("no handler for " + subject, null));
        }
        return other.isSilent ? new CompletableFuture<>() : handler.apply(request);
    }

    @Override
    public CompletableFuture<Long> barrier(Duration timeout) {
        if (barrierHolder != null) {
            CompletableFuture<Long> held = new CompletableFuture<>();
            barrierHolder.accept(held);
            return held;
        }
        return status.hasQuorum()
                ? CompletableFuture.completedFuture(machine.state().lastIndex())
                : CompletableFuture.failedFuture(new IllegalStateException(new Unknown("no leader").cause()));
    }

    @Override
    public CompletableFuture<Long> catchUp(Duration timeout) {
        return reachableLeader().isPresent()
                ? barrier(timeout)
                : CompletableFuture.failedFuture(new IOException("no leader"));
    }

    @Override
    public CompletableFuture<String> transferLeadership() {
        return CompletableFuture.failedFuture(new IllegalStateException("no other member"));
    }

    @Override
    public RaftStatus status() {
        RaftStatus at = status;
        long applied = machine.state().lastIndex();
        return new RaftStatus(
                self,
                at.role(),
                at.term(),
                at.leader().orElse(null),
                at.hasQuorum(),
                at.hasQuorum() ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - quorumNanos),
                applied,
                applied,
                snapshotIndex);
    }

    @Override
    public long group() {
        return 7;
    }

    @Override
    public CompletableFuture<Long> takeSnapshot() {
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        return CompletableFuture.completedFuture(
                snapshotIndex > 0 ? snapshotIndex : machine.state().lastIndex());
    }

    @Override
    public CompletableFuture<byte[]> saveSnapshot() {
        return failure != null
                ? CompletableFuture.failedFuture(failure)
                : CompletableFuture.completedFuture(machine.snapshot());
    }

    @Override
    public CompletableFuture<Void> transferLeadership(String to, Duration timeout) {
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        synchronized (this) {
            transfers.add(to);
        }
        return CompletableFuture.completedFuture(null);
    }

    /** Sets the members. */
    public FakeLog members(List<GroupMember> list) {
        members = List.copyOf(list);
        return this;
    }

    @Override
    public List<GroupMember> members() {
        return members;
    }

    @Override
    public CompletableFuture<CommitOutcome> changeMembers(MemberChange change, Duration timeout) {
        return onLeader(leader -> leader.changeNow(change), timeout, timeout);
    }

    private synchronized CommitOutcome changeNow(MemberChange change) {
        if (fixedOutcome != null) {
            return fixedOutcome;
        }
        changes.add(change);
        apply(change);
        return new Committed(7, new ResultBytes(new byte[0]));
    }

    private void apply(MemberChange change) {
        List<GroupMember> now = new ArrayList<>(members);
        now.removeIf(member -> member.id().equals(change.id()));
        if (change instanceof MemberChange.Add add) {
            now.add(new GroupMember(add.id(), add.raft(), add.http(), true));
        } else if (change instanceof MemberChange.Replace replace) {
            now.add(new GroupMember(replace.id(), replace.raft(), replace.http(), true));
        }
        members = List.copyOf(now);
    }

    /** The changes that {@link #changeMembers} applied. */
    public synchronized List<MemberChange> changes() {
        return List.copyOf(changes);
    }

    @Override
    public MembershipStatus membershipStatus() {
        return membershipStatus;
    }

    /** The next comparison finds that the states of these members differ. */
    public void differFrom(String... ids) {
        differing = List.of(ids);
    }

    @Override
    public CompletableFuture<Void> compareState() {
        mismatched = differing;
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public List<String> mismatchedMembers() {
        return mismatched;
    }

    public void setStatus(MembershipStatus other) {
        membershipStatus = other;
    }

    @Override
    public void onLeadershipChange(Runnable listener) {
        // the tests call no leadership listeners
    }

    @Override
    public void close() {
        isClosed = true;
        status = new RaftStatus(self, RaftRole.INACTIVE, 3, null, false, Duration.ZERO, 0, 0, 0);
    }

    @Override
    public void onGap(Runnable listener) {
        gapListener = listener;
    }

    public void reportGap() {
        gapListener.run();
    }

    /** Passes each later barrier to the test, which completes it. */
    public void holdBarriers(Consumer<CompletableFuture<Long>> holder) {
        barrierHolder = holder;
    }
}
