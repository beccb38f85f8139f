package io.heliograph.failover.roles;

import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Leader;
import io.heliograph.failover.rebuild.Rebuilding;
import io.heliograph.failover.topology.Durability;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The reconciler: decides the next operation that moves each server towards its role. The same rules set a cluster up,
 * repoint the replicas after a promotion, and repair a server after its restart. {@code docs/design/failover.md} has
 * the table of what the leader may change.
 *
 * <p>This class orders the parts: {@link Verdicts}, {@link ReplacedMasters}, {@link DisplacedMasters}, {@link
 * MasterRole}, {@link Rejoining}, {@link ReplicaRole}, {@link SemiSyncSet}, {@link VanishedReplicas}, {@link
 * ErrantRepair} and {@link Rebuilding}.
 *
 * <p>A round either commits a new {@link RoleState}, or runs operations that the committed one allows. So the log
 * always knows first, and any leader can finish what another one has begun. If a leader dies
 *
 * <ul>
 *   <li>after a replica has entered the semi-sync set, the next leader turns its ACKs on;
 *   <li>while it restarts a receiver or repoints a server, the next leader starts the threads that the log lists, even
 *       if the operator has also stopped them;
 *   <li>while it waits for a marker, the next leader writes another;
 *   <li>after it has recorded that the master commits alone, the next leader turns semi-sync off;
 *   <li>while it releases commits, the next leader makes the master writable.
 * </ul>
 *
 * <p>Threads: one object serves one round, on the controller's thread.
 */
public final class Roles {

    private final RegisteredCluster cluster;
    private final RoleState state;
    private final ClusterView view;
    private final RoleMemory memory;
    private final Leader leader;
    private final Now now;
    private final HostPort master;
    private final SemiSyncSet semiSync;
    private final Verdicts verdicts;
    private final RoleRound round;
    private final MasterRole masterRole;
    private final ReplacedMasters replacedMasters;
    private final DisplacedMasters displacedMasters;
    private final ReplicaRole replicaRole;
    private final Rejoining rejoining;
    private final VanishedReplicas vanishedReplicas;

    /**
     * @param cluster must be monitored
     * @param view locked reads; or the periodic probes, to find out whether it is worth taking the locks
     * @param probes this node's periodic probes, which tell since when a server is down, and whether its port refuses
     *     connections
     */
    public Roles(
            RegisteredCluster cluster,
            ClusterView view,
            ClusterView probes,
            RoleMemory memory,
            Leader leader,
            Now now) {
        this.cluster = cluster;
        this.state = cluster.roles();
        this.view = view;

        this.memory = memory;
        this.leader = leader;

        this.now = now;
        this.master = cluster.master().address();
        this.verdicts = new Verdicts(cluster, view, memory);
        this.round = new RoleRound(cluster, view, probes, memory, leader.state().pausedUntil(cluster), now);
        this.semiSync = round.semiSync();
        this.masterRole = new MasterRole(round);
        this.replacedMasters = new ReplacedMasters(round);
        this.displacedMasters = new DisplacedMasters(round);
        this.replicaRole = new ReplicaRole(round);
        this.rejoining = new Rejoining(round);
        this.vanishedReplicas = new VanishedReplicas(round);
    }

    /**
     * Returns one {@link Action.CommitRoles}, or the operations that are due; empty if there is nothing to do or to
     * wait for.
     */
    public List<Action> next() {
        if (leader.state().isPausedByRestore() && cluster.reparentOrNull() == null) {
            return List.of(); // the group was restored, and the operator has not confirmed its masters
        }
        RoleState next = nextState();
        if (!next.equals(state)) {
            return List.of(new Action.CommitRoles(next));
        }
        List<Action> rebuilds = cluster.servers().stream()
                .flatMap(server -> new Rebuilding(
                                cluster, view, memory.rebuilds(), memory.recentPosition(), leader, now, server)
                        .next(() -> round.isAttached(server)).stream())
                .toList();
        Optional<Action> commit =
                rebuilds.stream().filter(Action.CommitRoles.class::isInstance).findFirst();
        if (commit.isPresent()) {
            return List.of(commit.get());
        }
        List<Action> actions = new ArrayList<>(replacedMasters.fenceReplacedMasters());
        actions.addAll(displacedMasters.fenceOrRestore());
        actions.addAll(replacedMasters.persistFences());
        actions.addAll(replacedMasters.stopIgnoredReplicas());
        actions.addAll(rebuilds);
        actions.addAll(verdicts.awaitsConfirmation() ? Action.POLL : List.of());
        actions.addAll(replacedMasters.disconnectPrivilegedWriters());
        actions.addAll(
                cluster.isChangingMaster()
                        ? rejoining.prefetchPurgedGtids()
                        : Action.firstOf(
                                semiSync::releaseCommits,
                                vanishedReplicas::killDumpThread,
                                masterRole::maintainMaster,
                                this::injectEmptyTransactions));
        actions.addAll(vanishedReplicas.bar());
        if (round.hasWritableMaster()) {
            round.maintainedReplicas()
                    .forEach(server -> actions.addAll(Action.firstOf(
                            () -> state.of(server).awaitsRepair()
                                    ? repairOf(server).onReplica()
                                    : List.of(),
                            () -> state.of(server).mustRejoin()
                                    ? rejoining.rejoin(server)
                                    : replicaRole.maintainReplica(server))));
        }
        // each server gets only the first of its operations, so one that rejoins is not blocked first
        actions.addAll(replacedMasters.blockPrivilegedCommits());
        return actions.stream().distinct().toList();
    }

    private List<Action> injectEmptyTransactions() {
        return state.all(ServerState::awaitsRepair).stream()
                .filter(server -> canMasterCommit())
                .flatMap(server -> repairOf(server).onMaster().stream())
                .limit(1)
                .toList();
    }

    private ErrantRepair repairOf(HostPort server) {
        return new ErrantRepair(cluster, view, server);
    }

    /**
     * The operations that repoint the replicas while their master is being promoted, whose first commit needs their
     * ACKs.
     */
    public List<Action> repointing() {
        return round.maintainedReplicas().stream()
                .filter(server -> state.of(server).mustRejoin())
                .flatMap(server -> rejoining.rejoin(server).stream())
                .filter(Action.Run.class::isInstance)
                .toList();
    }

    /** Whether the policy lets the leader turn semi-sync off on the master, and the missing ACKs are no fence. */
    public boolean mayCommitAlone() {
        return cluster.policy().isLossless() && !cluster.policy().isStrict() && semiSync.mayReleaseCommits();
    }

    /** Whether the master's commits had stopped getting ACKs when this node last saw it. */
    public boolean hadHungCommits() {
        return memory.hasLackedAcksFor(RoleMemory.HUNG_AFTER);
    }

    /** How long the master may wait for ACKs before it commits alone. */
    public Duration ackTimeout() {
        return semiSync.ackTimeout();
    }

    /** Whether a commit on the published master would return without a delay. */
    public boolean canMasterCommit() {
        ServerStatus status = round.at(master).server();
        return round.at(master).writable()
                && (!status.isSemiSyncMaster() || status.hasFallenBack() || semiSync.hasEnoughAcks());
    }

    /** Whether a recent read proves that this source can send all that the replica has yet to apply. */
    public boolean canResume(HostPort replica, HostPort source) {
        return round.canResume(replica, source);
    }

    /** Whether a replica is known to need transactions that this source has purged. */
    public boolean needsPurged(HostPort replica, HostPort source) {
        return round.needsPurged(replica, source);
    }

    /** What the log must know before any operation runs. */
    private RoleState nextState() {
        RoleState next = displacedMasters.next(vanishedReplicas.next(verdicts.next(now.millis())));
        for (HostPort server : state.all(ServerState::awaitsRepair)) {
            next = repairOf(server).withProgress(next);
        }
        for (HostPort server : round.replicas()) {
            NoLossProof proof = NoLossProofs.next(round, next, server);
            next = next.with(server, its -> its.with(proof));
            next = round.hasWritableMaster() || state.of(server).isReplaced()
                    ? ReplicaRole.noteProcess(cluster, next, server, round.at(server))
                    : next;
        }
        next = NoLossProofs.withFindingsOfReplicas(round, next);
        next = NoLossProofs.withMeasuredLosses(leader.state().history(), cluster, next);
        if (!round.hasWritableMaster()) {
            next = rejoining.withReplicasBackDuringPromotion(next);
            next = rejoining.withReceiversToRestartAfterFailover(Durability.withPossibleLoss(cluster, next, view));
            return replicaRole.withRelayLogs(next);
        }
        next = masterRole.withFinishedPromotion(
                cluster.policy().isAutomatic()
                        ? Durability.withMasterProcess(
                                cluster, next, master, round.at(master).server())
                        : next);
        for (HostPort server : round.maintainedReplicas()) {
            next = rejoining.withNeedsPurged(rejoining.beginOrEndRejoin(next, server), server);
            next = next.of(server).mustRejoin() ? next : next.with(server, its -> its.withBelowDonor(false));
        }

        next = semiSync.withAdmitted(
                replacedMasters.withResolvedAddresses(next),
                server -> round.mayChange(server)
                        && rejoining.mayFollowMaster(server)
                        && (round.isAttached(server) || rejoining.mayDiscardRelayLog(server)));
        for (HostPort server : round.maintainedReplicas()) {
            next = replicaRole.withThreadsToRestart(next, server);
        }
        return replicaRole.withRelayLogs(semiSync.withProtection(next));
    }
}
