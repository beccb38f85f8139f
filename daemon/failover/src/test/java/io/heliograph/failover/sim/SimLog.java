package io.heliograph.failover.sim;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.ResultCodec;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.testing.LogRecorder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A model of the Raft log, with what the controller can observe of it: elections, followers that apply late, appends
 * that any node forwards to the leader, outcomes that stay unknown, and a deposed leader that does not know it yet. The
 * Raft simulation of {@code raft-fsm} tests the protocol itself.
 */
public final class SimLog {

    /** Whether no node takes over a leadership that is handed to it. */
    public boolean dropsTransfers;

    static final String GROUP = "simulation";

    private static final long ELECTION_TIMEOUT_MILLIS = 1_000;
    private static final long BARRIER_TIMEOUT_MILLIS = 2_000;
    private static final long APPEND_TIMEOUT_MILLIS = 5_000;

    private final Simulation sim;

    /** Applies each entry as it is committed. */
    private final StateMachine machine = new StateMachine(GROUP, new StateListener() {});

    private final LogRecorder recorder = new LogRecorder(GROUP, machine::digest, machine::snapshot);
    private final List<byte[]> entries = new ArrayList<>();

    /** Entries of a leader without a quorum, which the next leader may or may not have. */
    private final List<Runnable> uncommitted = new ArrayList<>();

    private byte[] snapshot = machine.snapshot();
    private long snapshotIndex;
    private long term;
    private @Nullable SimNode leader;
    private @Nullable SimNode favourite;
    private long electionAt;

    /** The probability that the response to an append is lost, so that its outcome is unknown. */
    public double responseLoss;

    SimLog(Simulation sim) {
        this.sim = sim;
    }

    /** The committed state. */
    public ReplicatedState state() {
        return machine.state();
    }

    public long term() {
        return term;
    }

    public long lastIndex() {
        return snapshotIndex + entries.size();
    }

    byte[] entry(long index) {
        return entries.get(Math.toIntExact(index - snapshotIndex - 1));
    }

    byte[] snapshot() {
        return snapshot;
    }

    /** The leader of the current term, if it can commit. */
    public @Nullable SimNode leader() {
        return leader != null && hasQuorum(leader) ? leader : null;
    }

    private boolean hasQuorum(SimNode node) {
        for (SimNode other : sim.nodes) {
            if (other != node && node.reaches(other)) {
                return true;
            }
        }
        return false;
    }

    /** Whether the node exchanges packets with a leader that can commit. */
    public boolean isInQuorum(SimNode node) {
        SimNode current = leader();
        return current != null && node.reaches(current);
    }

    /** Holds elections, and lets the nodes learn of terms and entries. */
    void tick() {
        if (leader() != null) {
            electionAt = sim.now() + ELECTION_TIMEOUT_MILLIS + sim.random.nextLong(ELECTION_TIMEOUT_MILLIS);
            commitUncommitted(uncommitted.size());
        } else if (sim.now() >= electionAt) {
            List<SimNode> able = sim.nodes.stream().filter(this::hasQuorum).toList();
            if (!able.isEmpty()) {
                elect(able.contains(favourite) ? favourite : able.get(sim.random.nextInt(able.size())));
            }
        }
        for (SimNode node : sim.nodes) {
            if (isInQuorum(node)) {
                node.hearFromLeader(node == leader ? term : 0);
            } else if (node.isRunning() && node.stepsDownIfDue() && node == leader) {
                leader = null;
            }
        }
    }

    /** Makes this node win the next election, if it can. */
    public void favour(SimNode node) {
        favourite = node;
    }

    /** Starts a new term at once. The old leader learns of it with a later heartbeat. */
    public void elect(SimNode next) {
        if (!hasQuorum(next)) {
            return;
        }
        leader = next;
        favourite = null;
        term++;
        sim.trace(next + " leads in term " + term);
        commitUncommitted(sim.random.nextInt(uncommitted.size() + 1));
        next.hearFromLeader(term);
    }

    /** The node's process has ended. */
    void forget(SimNode node) {
        leader = node == leader ? null : leader;
    }

    private void commitUncommitted(int count) {
        if (!uncommitted.isEmpty()) {
            List<Runnable> kept = List.copyOf(uncommitted.subList(0, count));
            uncommitted.clear();
            kept.forEach(Runnable::run);
        }
    }

    /**
     * Appends through any node, as {@code ReplicatedLog.append} does.
     *
     * @param outcome receives the result once that node has applied the entry; null if the outcome is unknown
     */
    void append(SimNode node, Command command, Consumer<@Nullable CommandResult> outcome) {
        long deadline =
                sim.now() + (command instanceof Command.Barrier ? BARRIER_TIMEOUT_MILLIS : APPEND_TIMEOUT_MILLIS);
        SimNode.Process process = node.process();
        Runnable giveUp = () -> sim.at(deadline, () -> outcome.accept(null));
        sim.await(
                sim.latency(),
                () -> process.isRunning() && (node == leader || isInQuorum(node)),
                deadline,
                () -> {
                    if (leader() == null) {
                        uncommitted.add(() -> commit(node, command));
                        giveUp.run();
                        return;
                    }
                    CommandResult result = commit(node, command);
                    long index = lastIndex();
                    if (sim.happens(responseLoss)) {
                        sim.after(sim.random.nextLong(BARRIER_TIMEOUT_MILLIS), () -> outcome.accept(null));
                    } else {
                        process.afterApplying(index, deadline, () -> outcome.accept(result), giveUp);
                    }
                },
                giveUp);
    }

    /**
     * Commits at once.
     *
     * @param proposer null for the operator
     */
    public CommandResult commit(@Nullable SimNode proposer, Command command) {
        byte[] bytes = CommandCodec.encode(command);
        entries.add(bytes);
        RegisteredCluster before = state().clusters().get(Simulation.ALIAS).orElse(null);
        CommandResult result = ResultCodec.decode(machine.apply(lastIndex(), bytes));
        recorder.applied(bytes);
        sim.onCommit(proposer, command, result, before);
        for (SimNode node : sim.nodes) {
            if (isInQuorum(node)) {
                node.process().replicate();
            }
        }
        return result;
    }

    /** What {@code snapshot restore} would make of the current state. */
    public byte[] backup() {
        return machine.snapshotOfNextEpoch(2, 0, StateMachineFixture.RESTORE_ADMIN, List.of());
    }

    /** Replaces the group by one that is restored from a {@link #backup}. */
    void restore(byte[] backup) {
        sim.nodes.forEach(SimNode::kill);
        sim.rebuilds.tick(); // a restore takes longer than a confirmed copy needs to begin
        machine.restore(backup);
        recorder.restored();
        snapshot = backup;
        snapshotIndex = state().lastIndex();
        entries.clear();
        uncommitted.clear();
        sim.onRestore();
        sim.nodes.forEach(SimNode::start);
    }
}
