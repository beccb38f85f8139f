package io.heliograph.failover.roles;

import com.google.common.collect.EvictingQueue;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.rebuild.RebuildMemory;
import io.heliograph.failover.topology.LargeTransaction;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one node remembers for {@link Roles} between two rounds: for how long things have been true, and what its own
 * operations have returned. Losing it only delays the next step; whatever safety needs is in the {@link RoleState}.
 */
public final class RoleMemory {

    /** Commits hang if some wait for an ACK, and the master's position has not changed for this long. */
    static final Duration HUNG_AFTER = Duration.ofMillis(900);

    /** An ACK for a transaction that a replica has received arrives within this time, or never. */
    private static final Duration ACK_LATENCY = Duration.ofMillis(400);

    /** A master notices within two heartbeats that a replica has disconnected. */
    private static final Duration UNKNOWN_CLIENT_GRACE = Duration.ofSeconds(5);

    /** A replica that lacks older transactions would delay every commit that waits for its ACK. */
    private static final Duration MAX_RECEIVER_LAG = Duration.ofMillis(1_200);

    /** Between two restarts of a receiver for the same reason. */
    private static final Duration RESTART_INTERVAL = Duration.ofSeconds(10);

    /**
     * After a marker has got no ACK, the master keeps committing alone for this long: each attempt blocks writes again.
     */
    private static final Duration MARKER_BACKOFF = Duration.ofSeconds(20);

    /** The usual gap between two rounds while commits wait. A longer gap may be the leader's own delay. */
    private static final Duration MAX_TIME_PER_ROUND = Duration.ofMillis(250);

    /** The last attempt to restart a replica's receiver; {@code run} identifies the server's process. */
    private record Restart(Operation<?> operation, String runId, Moment at) {}

    private record Try(HostPort server, String runId, Operation<?> operation) {}

    /** What the leader has done in one term, since one reparent. */
    private static final class Work {
        private final Set<HostPort> startedReceivers = new HashSet<>();
        private final Set<HostPort> startedAppliers = new HashSet<>();
        private final Set<HostPort> killsSinceDeclaration = new HashSet<>();
        private final Map<HostPort, Moment> rejoiningSince = new HashMap<>();
        private final Map<HostPort, Restart> restarts = new HashMap<>();
        private final Map<HostPort, ServerStatus> lastRead = new HashMap<>();
        private final Map<HostPort, ServerStatus> previousRead = new HashMap<>();
        /** The old masters to which no leader has sent a fence. */
        private final Set<HostPort> awaitingFirstFence = new HashSet<>();

        /** Operations that leave no trace on a server, and must not be repeated on the same process. */
        private final Set<Try> tries = new HashSet<>();

        private final Map<HostPort, Long> withoutAckAtFence = new HashMap<>();
        private final Deque<Sample<GtidSet>> positions = new ArrayDeque<>();
        private final Streak receivedCommitsHang = new Streak();
        private List<HostPort> diverged = List.of();
        private SemiSyncSet.@Nullable Claim claim;
        private @Nullable GtidSet marker;
        private @Nullable Moment markerHungAt;
        private boolean hasMarkerHung;
        private @Nullable Set<String> disabledEvents;
        private boolean hasUnknownEvents;
        private boolean hasEnabledEvents;
    }

    private final PurgedGtids purged = new PurgedGtids();

    private final RebuildMemory rebuilds = new RebuildMemory();
    private final ReplicaSilence silence = new ReplicaSilence();
    private Work work = new Work();

    /** Counts the changes that do not come from periodic probes. */
    private long version;

    /** The replicas that had enabled scheduled events when those were last read. */
    private final Set<HostPort> runningEvents = new HashSet<>();

    /** The master has too few semi-sync replicas, or commits wait while its {@link #position} stands still. */
    private Streak lacksAcks = new Streak();

    private final Queue<GtidSet> markers = EvictingQueue.create(16);
    private GtidSet position = GtidSet.NONE;
    private final LargeTransaction largeTransaction = new LargeTransaction();
    private final Streak unknownClients = new Streak();

    /** When each receiver was last seen connected or stopped. */
    private final Map<HostPort, Moment> notConnectingAt = new HashMap<>();

    /** For each stopped receiver, the longest time for which it can have tried to connect. */
    private final Map<HostPort, Duration> triedFor = new HashMap<>();

    /** Outlasts the term, because leaders that keep changing must not block the master's writes for good. */
    private Duration activeTimeWithoutAcks = Duration.ZERO;

    /** The last round that read the master, with the cluster's revision at that time. */
    private @Nullable Sample<Revision> lastRound;

    private boolean isLeaderDelayed;

    /** Call before each round, with whether this node's own delay can have held up the last ones. */
    public void setLeaderDelayed(boolean isDelayed) {
        isLeaderDelayed = isDelayed;
    }

    boolean isLeaderDelayed() {
        return isLeaderDelayed;
    }

    public PurgedGtids purged() {
        return purged;
    }

    public ReplicaSilence silence() {
        return silence;
    }

    public RebuildMemory rebuilds() {
        return rebuilds;
    }

    // ---- inputs

    /** Call when the term, the master or the reparent has changed. */
    public void forgetWork() {
        version++;
        work = new Work();
    }

    /**
     * Call on every node, for each successful periodic probe.
     *
     * @param probes includes that probe
     */
    public void observeProbe(
            RegisteredCluster cluster, HostPort server, Sample<ServerStatus> probe, Supplier<ClusterView> probes) {
        largeTransaction.observe(cluster, server, probe);
        if (server.equals(cluster.master().address())) {
            observeMaster(probe);
            unknownClients.observe(
                    probe, cluster.roles().isProtected() && SemiSyncReplicas.hasUnknownClients(cluster, probes.get()));
            return;
        }
        boolean isStarted = probe.value().sources().stream().anyMatch(ServerStatus.Source::isStarted);
        Moment before =
                isStarted && probe.value().received().isEmpty() ? null : notConnectingAt.put(server, probe.sent());
        if (isStarted) {
            triedFor.remove(server);
        } else if (before != null) {
            triedFor.putIfAbsent(server, probe.received().since(before));
        }
    }

    private void observeMaster(Sample<ServerStatus> probe) {
        ServerStatus master = probe.value();
        if (!master.position().equals(position) && !master.lacksSemiSyncClients()) {
            lacksAcks = new Streak();
        }
        position = master.position();
        lacksAcks.observe(
                probe,
                master.isWritable()
                        && master.isSemiSyncMaster()
                        && (master.waitingCommits() > 0 || master.lacksSemiSyncClients()));
        if (master.isWritable() && !hasLackedAcksFor(HUNG_AFTER)) {
            activeTimeWithoutAcks = Duration.ZERO;
        }
    }

    /** Each publication of a master begins at zero. */
    private void addActiveTime(Sample<Revision> round) {
        if (lastRound == null || !lastRound.value().equals(round.value())) {
            activeTimeWithoutAcks = Duration.ZERO;
        } else {
            Duration gap = round.received().since(lastRound.received());
            activeTimeWithoutAcks =
                    activeTimeWithoutAcks.plus(gap.compareTo(MAX_TIME_PER_ROUND) < 0 ? gap : MAX_TIME_PER_ROUND);
        }
        lastRound = round;
    }

    /** Call on the leader, before {@link Roles} gets these locked reads. */
    public void observeRound(RegisteredCluster cluster, Sample<ClusterView> reads, ClusterView probes, Now now) {
        version++;
        ClusterView view = reads.value();
        RoleState state = cluster.roles();
        work.startedReceivers.retainAll(state.all(ServerState::startsReceiver));
        work.startedAppliers.retainAll(state.all(ServerState::startsApplier));
        work.rejoiningSince.keySet().retainAll(state.all(ServerState::mustRejoin));
        work.killsSinceDeclaration.retainAll(state.all(ServerState::isDeclaredStopped));
        work.previousRead.putAll(work.lastRead);
        // this round's reads can predate the repair that the operator has just acknowledged
        work.previousRead
                .keySet()
                .removeIf(server ->
                        work.diverged.contains(server) && !state.of(server).isDiverged());
        work.diverged = state.all(ServerState::isDiverged);
        work.awaitingFirstFence.addAll(
                state.all(its -> its.noLossProof() instanceof ServerState.NoLossProof.UntilFenced proof
                        && !proof.mayHaveKilledClients()));
        for (HostPort server : view.reachable()) {
            work.lastRead.put(server, view.get(server).server());
            largeTransaction.observe(
                    cluster, server, reads.with(view.get(server).server()));
            if (state.of(server).mustRejoin()) {
                work.rejoiningSince.putIfAbsent(server, reads.received());
            }
        }
        ProbeResult master = view.get(cluster.master().address());
        if (!master.isReachable()) {
            return;
        }
        addActiveTime(reads.with(cluster.revision()));
        observeMaster(reads.with(master.server()));
        work.positions.removeIf(each -> reads.sent().isAfter(each.sent().plus(MAX_RECEIVER_LAG)));
        work.positions.add(reads.with(master.server().executed()));
        SemiSyncSet semiSync = new SemiSyncSet(cluster, view, probes, this, now);
        work.receivedCommitsHang.observe(reads, semiSync.hasReceivedHungCommits());
        if (!semiSync.claim().equals(work.claim)) {
            work.claim = semiSync.claim();
            work.marker = null;
        }
    }

    /** Call with the result of every operation of the leader. There is at most one in flight on each server. */
    public void completed(Action.Run run, Sample<? extends Outcome<?>> result) {
        version++;
        Operation<?> operation = run.operation();
        HostPort server = run.server();
        Outcome.State outcome = result.value().state();
        Object value = result.value().value();
        ServerStatus before = work.lastRead.getOrDefault(server, ServerStatus.UNKNOWN);
        if (operation instanceof Operation.ConfigureReplica
                || operation instanceof Operation.Repoint
                || operation instanceof Operation.StopReceiver) {
            work.startedReceivers.remove(server);
            work.startedAppliers.remove(server);
        }
        boolean isRestart = operation instanceof Operation.ConfigureReplica
                || operation instanceof Operation.StartReceiver
                || operation instanceof Operation.AdmitReceiver;
        if (isRestart && (outcome == Outcome.State.OK || outcome == Outcome.State.ERROR)) {
            work.restarts.put(server, new Restart(operation, before.runId(), result.received()));
        }
        if (operation instanceof Operation.Fence || operation instanceof Operation.SetSemiSync) {
            // MySQL's earlier positions lack the commits that have hung, so a stalled replica would seem to keep up
            work.positions.clear();
        }
        if ((operation instanceof Operation.PersistFence && outcome != Outcome.State.NOT_SENT)
                || (operation instanceof Operation.BarReplicas && Boolean.FALSE.equals(value))) {
            work.tries.add(new Try(server, before.runId(), operation));
        } else if (operation instanceof Operation.WriteMarker) {
            // the claim cannot have changed: no round reads a server while an operation runs on it
            work.marker = (GtidSet) value;
            if (work.marker != null) {
                markers.add(work.marker.of(before.id()).lastOfEachOrigin());
            }
            boolean hasHung = outcome == Outcome.State.ERROR;
            // back off after a hung marker, except the first time that it queued behind commits which already waited
            work.markerHungAt =
                    hasHung && (before.waitingCommits() == 0 || work.hasMarkerHung) ? result.received() : null;
            work.hasMarkerHung = hasHung;
        } else if (operation instanceof Operation.DisableEvents) {
            runningEvents.remove(server); // after a failure, the next read finds them again
        } else if (operation instanceof Operation.Fence) {
            if (work.awaitingFirstFence.remove(server) && value != null) {
                work.withoutAckAtFence.put(server, (Long) value);
            }
        } else if (operation instanceof Operation.KillDumpThread kill) {
            if (outcome != Outcome.State.NOT_SENT) {
                work.killsSinceDeclaration.add(kill.replica());
                silence.onKillAttempt(kill.replica(), Boolean.TRUE.equals(value));
            }
        } else if (value == null) {
            return;

        } else if (operation instanceof Operation.StopClone) {
            rebuilds.stoppedClone(server, result.received());
        } else if (operation instanceof Operation.Repoint repoint) {
            work.rejoiningSince.put(server, result.received());
            started(server, repoint.startsReceiver(), repoint.startsApplier());
        } else if (operation instanceof Operation.ConfigureReplica) {
            before.sources().forEach(source -> started(server, source.isStarted(), source.isApplying()));
        } else if (operation instanceof Operation.EnableEvents) {
            work.hasEnabledEvents = (Boolean) value;
            work.hasUnknownEvents = !work.hasEnabledEvents;
        } else if (operation instanceof Operation.Promote
                || operation instanceof Operation.SetSemiSync
                || operation instanceof Operation.ConfigureMaster) {
            lacksAcks = new Streak();
        } else {
            started(server, operation instanceof Operation.StartReceiver, operation instanceof Operation.StartApplier);
        }
    }

    private void started(HostPort server, boolean receiver, boolean applier) {
        if (receiver) {
            work.startedReceivers.add(server);
        }
        if (applier) {
            work.startedAppliers.add(server);
        }
    }

    /** @param events those that the operator had disabled on the old master, as {@code schema.name} */
    public void setDisabledEvents(Set<String> events) {
        version++;
        work.disabledEvents = events;
    }

    public void setRunsEvents(HostPort replica, boolean runsEvents) {
        if (runsEvents) {
            runningEvents.add(replica);
        } else {
            runningEvents.remove(replica);
        }
    }

    /**
     * A value that changes whenever this memory may make {@link Roles} judge the same probes of a steady cluster
     * differently. It is empty while commits stall, or a marker is awaited.
     */
    public Optional<Object> fingerprint(Moment now) {
        if (hasLackedAcksFor(HUNG_AFTER) || work.marker != null) {
            return Optional.empty();
        }
        List<Object> parts = new ArrayList<>(List.of(
                version,
                Set.copyOf(runningEvents),
                Map.copyOf(triedFor),
                hasHadUnknownClients(),
                silence.fingerprint(now),
                hasMarkerJustHung(now)));
        work.restarts.forEach((server, last) ->
                parts.add(List.of(hasJustRestarted(server, now), now.isAfter(last.at.plus(RESTART_INTERVAL)))));
        return Optional.of(parts);
    }

    // ---- the master

    boolean hasLackedAcksFor(Duration duration) {
        return lacksAcks.heldFor(duration);
    }

    /**
     * For how long this node has run rounds while the master could not commit. Each round counts for at most
     * {@link #MAX_TIME_PER_ROUND}.
     */
    Duration activeTimeWithoutAcks() {
        return activeTimeWithoutAcks;
    }

    /** See {@link LargeTransaction#isInTransit}. */
    public boolean isLargeTransactionInTransit(Moment now) {
        return largeTransaction.isInTransit(now);
    }

    boolean haveReceivedCommitsHung() {
        return work.receivedCommitsHang.heldFor(ACK_LATENCY);
    }

    /** Whether {@link SemiSyncReplicas#hasUnknownClients} has held for {@link #UNKNOWN_CLIENT_GRACE}. */
    boolean hasHadUnknownClients() {
        return unknownClients.heldFor(UNKNOWN_CLIENT_GRACE);
    }

    /** What the master had executed at most {@link #MAX_RECEIVER_LAG} ago. */
    GtidSet recentPosition() {
        return work.positions.isEmpty()
                ? GtidSet.NONE
                : work.positions.getFirst().value();
    }

    /** Whether {@link #recentPosition} is so old that a replica which lacks it is behind, and not just read earlier. */
    boolean hasOldPosition() {
        return !work.positions.isEmpty()
                && work.positions
                        .getLast()
                        .sent()
                        .isAfter(work.positions.getFirst().sent().plus(ACK_LATENCY));
    }

    /** Whether this leader has run this operation on this process, so that repeating it would change nothing. */
    boolean hasTried(HostPort server, ServerStatus status, Operation<?> operation) {
        return work.tries.contains(new Try(server, status.runId(), operation));
    }

    /**
     * The master's GTID set after a marker, if every round that has read the master since before that marker found this
     * claim true.
     */
    Optional<GtidSet> marker(SemiSyncSet.Claim claim) {
        return Optional.ofNullable(work.marker).filter(unused -> claim.equals(work.claim));
    }

    /** The GTIDs of this node's last markers. On a busy master, the next commit can stand in for one. */
    public GtidSet markers() {
        return markers.stream().reduce(GtidSet.NONE, GtidSet::union);
    }

    boolean hasMarkerJustHung(Moment now) {
        return work.markerHungAt != null && !now.isAfter(work.markerHungAt.plus(MARKER_BACKOFF));
    }

    @Nullable
    Set<String> disabledEvents() {
        return work.disabledEvents;
    }

    /** Whether the master has replicated events, and only the old master knows which of them to enable. */
    boolean hasUnknownEvents() {
        return work.hasUnknownEvents;
    }

    boolean hasEnabledEvents() {
        return work.hasEnabledEvents;
    }

    // ---- the replicas

    /**
     * Whether this leader has started the receiver. It may have ended again, with an error or by the operator's hand.
     */
    boolean hasStartedReceiver(HostPort server) {
        return work.startedReceivers.contains(server);
    }

    /** The last locked read before this round; {@link ServerStatus#UNKNOWN} for none. */
    ServerStatus previousRead(HostPort server) {
        return work.previousRead.getOrDefault(server, ServerStatus.UNKNOWN);
    }

    /** The result of the first {@link Operation.Fence} on an old master; -1 unless this leader has got it. */
    long commitsWithoutAckAtFirstFence(HostPort server) {
        return work.withoutAckAtFence.getOrDefault(server, -1L);
    }

    /** Whether this leader has tried to kill the dump thread of a replica that is declared stopped. */
    boolean hasTriedKillSinceDeclaration(HostPort server) {
        return work.killsSinceDeclaration.contains(server);
    }

    boolean runsEvents(HostPort server) {
        return runningEvents.contains(server);
    }

    boolean hasStartedApplier(HostPort server) {
        return work.startedAppliers.contains(server);
    }

    /** The time since a server was repointed or, before that, first seen to need it. */
    Duration rejoinTime(HostPort server, Moment now) {
        return now.since(work.rejoiningSince.getOrDefault(server, now));
    }

    /** Whether a periodic probe can be older than the last restart of the server's receiver. */
    boolean hasJustRestarted(HostPort server, Moment now) {
        Restart last = work.restarts.get(server);
        return last != null && !now.isAfter(last.at.plus(ClusterView.FRESH));
    }

    /**
     * Whether this restart has just been tried on the same process, so that repeating it would only interrupt
     * replication.
     */
    boolean hasJustTried(HostPort server, ServerStatus status, Operation<?> restart, Moment now) {
        Restart last = work.restarts.get(server);
        return last != null
                && last.operation.equals(restart)
                && last.runId.equals(status.runId())
                && !now.isAfter(last.at.plus(RESTART_INTERVAL));
    }

    /**
     * Whether a receiver has used up its attempts to connect, and is due for a restart. One that an operator has
     * stopped between two attempts reports the same error: see {@link ServerStatus.Source#hasUsedUpRetries}.
     */
    boolean hasReceiverGivenUp(HostPort server, ServerStatus status, Moment now) {
        List<ServerStatus.Source> sources = status.sources();
        return sources.size() == 1
                // otherwise an operator has stopped replication, and MariaDB would discard the relay log
                && sources.get(0).isApplying()
                && sources.get(0).hasUsedUpRetries(triedFor.getOrDefault(server, Duration.ZERO))
                && !hasJustTried(server, status, new Operation.StartReceiver(), now);
    }
}
