package io.heliograph.failover.roles;

import io.heliograph.command.failover.RelayLog;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Operation.Acks;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;

/**
 * Maintains a replica that has the right source: its ACKs, timeouts, threads and {@code read_only}.
 *
 * <h2>A replica that has restarted</h2>
 *
 * It starts with semi-sync ACKs off, and may have lost its relay log. If it starts with its threads stopped, they stay
 * stopped; if it starts writable and replicates, {@link #makeReadOnly} corrects that. Every step needs a writable
 * master. A pause or maintenance postpones {@code read_only} and the timeouts, but not the ACKs. An asynchronous
 * cluster has neither ACKs, nor a set, nor markers. If the replica's option file turns ACKs on, the log notes that it
 * {@link ServerState#startsWithAcks}; unless it is in the set, the cluster is then unprotected until the last step.
 *
 * <ol>
 *   <li>{@link #noteProcess} records its new process. If it is still in the semi-sync set, it is now
 *       unverified, which blocks an automatic failover. If it had left the set while it was down,
 *       {@link SemiSyncSet#withAdmitted} admits it again.
 *   <li>{@link #withThreadsToRestart} finds that it needs a {@link #reconfiguration}, and sets
 *       {@link ServerState#startsReceiver}.
 *   <li>{@link #configure} restarts its receiver with ACKs on and, if it has lost them, with short timeouts. If that is
 *       interrupted, {@link #startThreads} starts the receiver. Then that record is cleared, and a receiver that stops
 *       later is the operator's business.
 *   <li>The master commits a marker transaction. When enough semi-sync replicas have received it, the replica is
 *       verified, and the cluster is protected.
 * </ol>
 */
public final class ReplicaRole {

    private final RoleRound round;
    private final RegisteredCluster cluster;
    private final RoleState state;
    private final ClusterView view;
    private final ClusterView probes;
    private final RoleMemory memory;
    private final Now now;
    private final HostPort master;
    private final SemiSyncSet semiSync;

    ReplicaRole(RoleRound round) {
        this.round = round;
        this.cluster = round.cluster();
        this.state = round.cluster().roles();
        this.view = round.view();
        this.probes = round.probes();
        this.memory = round.memory();
        this.now = round.now();
        this.master = round.master();
        this.semiSync = round.semiSync();
    }

    /**
     * Records the process of a reachable replica. A new one makes a semi-sync replica unverified. A replaced master is
     * recorded only while it is read-only, so that {@link ReplacedMasters#fenceReplacedMasters} can tell one that has
     * started writable.
     */
    public static RoleState noteProcess(
            RegisteredCluster cluster, RoleState state, HostPort server, ProbeResult replica) {
        boolean isReplaced = state.of(server).isReplaced();
        if (isReplaced ? replica.writable() : !cluster.policy().isLossless()) {
            return state;
        }
        String before = state.of(server).runId();
        RoleState next = state.with(
                server, its -> its.fenced().withRunId(replica.server().runId()));
        if (before.equals(replica.server().runId()) || !cluster.policy().isLossless()) {
            return next;
        }
        return next.with(
                server,
                its -> its.withVerified(false)
                        .withStartsWithAcks(
                                !before.isEmpty() && replica.server().isSemiSyncReplica()));
    }

    /**
     * Records the relay log of each semi-sync replica. A semi-sync replica that has discarded the recorded one is
     * unverified. Before the leader itself discards a relay log, it records that no write depends on it.
     */
    RoleState withRelayLogs(RoleState current) {
        RoleState next = current;
        boolean commitsAnyway = !current.equals(state);
        for (HostPort server : round.replicas()) {
            RelayLog recorded = state.of(server).relayLog();
            RelayLog actual = Replicas.relayLogFromMaster(cluster, round.at(server));
            boolean isInSet = current.of(server).isInSemiSyncSet();
            boolean isDiscarded = isInSet && state.of(server).isInSemiSyncSet() && !actual.continues(recorded);
            next = isDiscarded ? next.with(server, its -> its.withVerified(false)) : next;
            if (cluster.isChangingMaster()) {
                continue; // a failover records its own changes, and must not wait for further commits
            }
            boolean hasThreadStarted = actual.threadStarts() != recorded.threadStarts();
            if (!isInSet || willDrainAndRestart(current, server) || isDrainedForRestart(current, server)) {
                next = next.with(server, its -> its.withRelayLog(RelayLog.EMPTY));
            } else if (isDiscarded || commitsAnyway || hasThreadStarted || actual.hasOutgrown(recorded)) {
                next = next.with(server, its -> its.withRelayLog(actual));
            }
        }
        return next;
    }

    /**
     * Whether a leader was interrupted while it restarted both threads, after the replica had applied its relay log.
     */
    private boolean isDrainedForRestart(RoleState current, HostPort server) {
        return current.of(server).startsApplier()
                && !Replicas.isReceiverStarted(round.at(server))
                && Replicas.isDrained(round.at(server));
    }

    /** Whether the leader is about to restart both threads of a replica, after that has applied its relay log. */
    private boolean willDrainAndRestart(RoleState current, HostPort server) {
        return round.hasWritableMaster()
                && round.at(server).server().mustDrainForTimeouts()
                && reconfiguration(current, server)
                        .filter(Operation.ConfigureReplica::setsTimeouts)
                        .isPresent();
    }

    /**
     * Records the replication threads that a {@link #reconfiguration} is about to restart, and forgets those that run
     * again.
     */
    RoleState withThreadsToRestart(RoleState next, HostPort server) {
        ProbeResult replica = round.at(server);
        if (next.of(server).mustRejoin() && !round.isAttached(server)) {
            return next;
        }
        Optional<Operation.ConfigureReplica> change = reconfiguration(next, server);
        if (change.isPresent()) {
            RoleState restarting =
                    Replicas.isReceiverStarted(replica) ? next.with(server, its -> its.withStartsReceiver(true)) : next;
            return willDrainAndRestart(next, server)
                    ? restarting.with(server, its -> its.withStartsApplier(true))
                    : restarting;
        }
        boolean isDetached =
                replica.source() == null || next.of(replica.source()).isReplaced();
        RoleState rest = isDetached || Replicas.isReceiverStarted(replica) || memory.hasStartedReceiver(server)
                ? next.with(server, its -> its.withStartsReceiver(false))
                : next;
        return isDetached || Replicas.isApplierRunning(replica) || memory.hasStartedApplier(server)
                ? rest.with(server, its -> its.withStartsApplier(false))
                : rest;
    }

    List<Action> maintainReplica(HostPort server) {

        return Action.firstOf(
                () -> configure(server),
                () -> startThreads(server),
                () -> restartEndedReceiver(server),
                () -> admitReceiver(server),
                () -> makeReadOnly(server),
                () -> disableEvents(server));
    }

    List<Action> configure(HostPort server) {
        return reconfiguration(state, server)
                .map(change -> Action.run(server, change))
                .orElse(List.of());
    }

    /**
     * The change that a replica's ACKs, timeouts and password need; empty if they are correct, or cannot be changed
     * now.
     */
    private Optional<Operation.ConfigureReplica> reconfiguration(RoleState current, HostPort server) {
        ProbeResult replica = round.at(server);
        ServerStatus status = replica.server();
        boolean isStarted = Replicas.isReceiverStarted(replica);
        if (replica.source() == null || (isStarted && !status.canRestartReceiver())) {
            return Optional.empty();
        }
        Acks wanted = master.equals(replica.source())
                        && (cluster.policy().isLossless() || current.of(server).mustRejoin())
                ? acks(current, server)
                : Acks.UNCHANGED;
        boolean changesAcks = switch (wanted) {
            case ON ->
                !status.isAcknowledging() && (isStarted || current.of(server).startsReceiver());
            case OFF -> status.maySendAcks();
            case UNCHANGED -> false;
        };
        boolean setsTimeouts = round.ownsSettings(server)
                && (replica.receiving() || view.isReachable(replica.source()))
                && status.canSetTimeouts()
                && (status.hasSlowTimeouts() || hasSlowHeartbeatInProbe(server) || status.isLoginDenied())
                && semiSync.canSpare(current, server);
        return Optional.of(new Operation.ConfigureReplica(changesAcks ? wanted : Acks.UNCHANGED, setsTimeouts))
                .filter(change ->
                        (changesAcks || setsTimeouts) && !memory.hasJustTried(server, status, change, now.monotonic()));
    }

    /**
     * On MySQL, only the periodic probes have the heartbeat period. The last one may be older than a repointing or a
     * restart, which has corrected it.
     */
    private boolean hasSlowHeartbeatInProbe(HostPort server) {
        ServerStatus probed = probes.get(server).server();
        return round.at(server).server().heartbeatPeriod().isEmpty()
                && probed.hasSlowHeartbeat()
                && probed.hasSourcesOf(round.at(server).server())
                && !memory.hasJustRestarted(server, now.monotonic());
    }

    /** Without lossless automatic failover, the replicas that sent ACKs to the old master send them to the new one. */
    Acks acks(RoleState current, HostPort server) {
        if (cluster.policy().isLossless()) {
            return semiSync.acks(current, server);
        }
        Reparent reparent = cluster.reparentOrNull();
        return reparent != null
                        && reparent.baseline().semiSync().servers().contains(server)
                        && round.at(server).server().supportsSemiSync()
                ? Acks.ON
                : Acks.UNCHANGED;
    }

    /** Starts the threads that a leader has stopped, also during a pause or maintenance. */
    List<Action> startThreads(HostPort server) {
        if (state.of(server).startsApplier() && !Replicas.isApplierRunning(round.at(server))) {
            return Action.run(server, new Operation.StartApplier());
        }
        return state.of(server).startsReceiver() && !Replicas.isReceiverStarted(round.at(server))
                ? Action.run(server, new Operation.StartReceiver())
                : List.of();
    }

    private List<Action> restartEndedReceiver(HostPort server) {
        return round.ownsSettings(server)
                        && master.equals(round.at(server).source())
                        && memory.hasReceiverGivenUp(server, round.at(server).server(), now.monotonic())
                ? Action.run(server, new Operation.StartReceiver())
                : List.of();
    }

    /**
     * For a receiver that a full master refuses. Commits may wait for a replica of the semi-sync set, so a pause does
     * not stop that.
     */
    List<Action> admitReceiver(HostPort server) {
        ServerStatus status = round.at(server).server();
        Operation<?> admit = new Operation.AdmitReceiver(master);
        return status.sources().stream().anyMatch(ServerStatus.Source::awaitsFreeConnection)
                        && master.equals(round.at(server).source())
                        && (round.ownsSettings(server)
                                || state.of(server).isInSemiSyncSet()
                                || (state.of(server).mustRejoin() && round.mayChange(server)))
                        && !memory.hasJustTried(server, status, admit, now.monotonic())
                ? Action.run(server, admit)
                : List.of();
    }

    /** A server that does not replicate may have been promoted by hand. */
    private List<Action> makeReadOnly(HostPort server) {
        ProbeResult replica = round.at(server);
        return round.ownsSettings(server)
                        && replica.receiving()
                        && replica.server().isReplicating()
                        && !replica.server().isReadOnlyForAll()
                ? Action.run(server, new Operation.SetReadOnly())
                : List.of();
    }

    /** An event with a privileged definer writes despite {@code read_only}, and so creates errant transactions. */
    private List<Action> disableEvents(HostPort server) {
        return memory.runsEvents(server)
                        && round.ownsSettings(server)
                        && round.at(server).receiving()
                ? Action.run(server, new Operation.DisableEvents())
                : List.of();
    }
}
