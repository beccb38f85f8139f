package io.heliograph.raft.atomix.server;

import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.CommitOutcome.ResultBytes;
import io.heliograph.raft.CommitOutcome.Unknown;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.RaftStateMachine;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.MemberHistory;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries to the state machine, once and in order, and takes and restores its snapshots. Any
 * exception of the state machine terminates the process: a node that skipped an entry would diverge from the others.
 *
 * <p>Threads: the state machine is called on the state thread only. Other methods run on the Raft thread, unless they
 * say otherwise.
 */
final class StateMachineDriver {

    private static final Logger LOG = LoggerFactory.getLogger(StateMachineDriver.class);

    /** The log is held in memory; above this size, a snapshot is taken to compact it. */
    private static final long MAX_LOG_BYTES = 8L * 1024 * 1024;

    private final RaftSettings settings;
    private final GuardedRaftContext raft;
    private final MemberHistory members;
    private final RaftStateMachine stateMachine;
    private final FailStop failStop;
    private final AppliedIndex applied;
    private final ContactGaps gaps;
    private final Map<Long, CompletableFuture<CommitOutcome>> outcomes = new ConcurrentHashMap<>();
    private long handedOver;
    private boolean isShortening;
    /** Position of the last applied entry. Confined to the state thread. */
    private LogPosition last;

    private final RecentDigests digests;

    /** @param stateMachine has the state of the newest snapshot */
    StateMachineDriver(
            RaftSettings settings,
            GuardedRaftContext raft,
            MemberHistory members,
            RaftStateMachine stateMachine,
            FailStop failStop,
            AppliedIndex applied,
            ContactGaps gaps) {
        this.settings = settings;
        this.raft = raft;
        this.members = members;
        this.stateMachine = stateMachine;
        this.failStop = failStop;
        this.applied = applied;
        this.gaps = gaps;
        // the simulation replaces the clock in calls, but not in method references
        this.digests = new RecentDigests(stateMachine::digest, () -> System.nanoTime());
        this.last = raft.snapshot().position();
        this.handedOver = last.index();
        applied.advance(handedOver);
    }

    /** Applies all entries up to {@code commitIndex}. */
    void apply(long commitIndex) {
        while (handedOver < commitIndex) {
            long index = ++handedOver;
            LogEntry entry = raft.log().entry(index);
            onStateThread("apply entry " + index, () -> apply(index, entry));
        }
        if (raft.log().bytes() > MAX_LOG_BYTES && !isShortening) {
            isShortening = true;
            takeSnapshot()
                    .whenComplete((index, error) -> raft.getThreadContext().execute(() -> isShortening = false));
        }
    }

    private void onStateThread(String action, Runnable task) {
        raft.stateThread().execute(() -> {
            try {
                task.run();
            } catch (Throwable e) {
                failStop.stop(
                        FailStop.STATE_MACHINE,
                        "cannot " + action + ": " + (e.getMessage() == null ? e : e.getMessage())
                                + "; keep the data directory, because other nodes may stop for the same reason,"
                                + " and see 'The nodes stop at the same entry' in docs/how-to/restore.md",
                        e);
            }
        });
    }

    private void apply(long index, LogEntry entry) {
        gaps.beforeEntry();
        byte[] result =
                entry.type() == LogEntry.Type.COMMAND ? stateMachine.apply(index, entry.content()) : new byte[0];
        applied(new LogPosition(index, entry.term()));
        CompletableFuture<CommitOutcome> outcome = outcomes.remove(index);
        if (outcome != null) {
            outcome.complete(new Committed(index, new ResultBytes(result)));
        }
        digests.applied(index);
    }

    private void applied(LogPosition position) {
        last = position;
        applied.advance(position.index());
    }

    /**
     * Completes when this leader has applied the entry that it appended at {@code index}, or lost its leadership
     * before.
     */
    CompletableFuture<CommitOutcome> outcome(long index) {
        return outcomes.computeIfAbsent(index, appended -> new CompletableFuture<>());
    }

    /** Completes all pending appends as unknown: the next leader may or may not commit them. */
    void leadershipLost() {
        outcomes.forEach((index, outcome) -> {
            if (index > raft.getCommitIndex() && outcomes.remove(index, outcome)) {
                outcome.complete(new Unknown("leadership was lost before a majority responded"));
            }
        });
    }

    /** Installs a snapshot that is newer than what was applied. */
    void install(SnapshotEnvelope snapshot) {
        long index = snapshot.position().index();
        handedOver = index;
        onStateThread("restore snapshot " + index + " of the leader", () -> {
            gaps.beforeSnapshot();
            stateMachine.restore(snapshot.application().array());
            applied(snapshot.position());
            LOG.info("Installed snapshot {} of the leader", index);
        });
    }

    /**
     * Takes a snapshot of the applied entries and removes them from the log. Threads: any.
     *
     * @return completes with the index of the newest snapshot, after it is durable
     */
    CompletableFuture<Long> takeSnapshot() {
        CompletableFuture<Long> future = new CompletableFuture<>();
        onStateThread("take a snapshot", () -> {
            if (last.index() <= raft.snapshot().position().index()) {
                future.complete(raft.snapshot().position().index());
                return;
            }
            SnapshotEnvelope snapshot = new SnapshotEnvelope(
                    last, members.at(last.index()), new SnapshotEnvelope.Bytes(stateMachine.snapshot()));
            raft.snapshotThread().execute(() -> store(snapshot, future));
        });
        return future;
    }

    /** Runs on the snapshot thread. */
    private void store(SnapshotEnvelope snapshot, CompletableFuture<Long> future) {
        try {
            raft.snapshot().store(snapshot);
        } catch (IllegalStateException e) {
            future.completeExceptionally(e);
            return;
        }
        int size = snapshot.application().array().length;
        raft.getThreadContext().execute(() -> {
            // up to this size, a member catches up faster from the log than from a snapshot
            raft.log().compact(snapshot.position().index(), Math.min(size, 4 * settings.snapshotPartBytes()));
            LOG.info("Stored snapshot {} of {} bytes", snapshot.position().index(), size);
            future.complete(raft.snapshot().position().index());
        });
    }

    /** Returns digests of recent states and of the current one, {@code index:hash}. Threads: any. */
    CompletableFuture<NavigableMap<Long, String>> digests() {
        return CompletableFuture.supplyAsync(digests::all, raft.stateThread());
    }
}
