package io.heliograph.failover.roles;

import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Absence;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets a silent replica leave the semi-sync set. mysync has a similar rule. If the replica changes or shares its
 * address, it is only assumed to send no more ACKs.
 *
 * <ol>
 *   <li>No node has reached the replica for ten seconds. The leader kills its dump thread, because the master would
 *       notice a dead peer only after minutes. A living replica reconnects. A new leader may repeat the kill.
 *   <li>For 30 seconds, no node has reached it, and the master has not counted it. The log records that it has
 *       vanished. It is still a member, and still blocks a failover.
 *   <li>The leader bars it from logging in to the master, unless another replica has its host.
 *   <li>{@link SemiSyncSet} takes it out of the set, after another member has received a marker.
 *   <li>When any node reaches it again, it is a member again, and the leader lifts the bar.
 * </ol>
 */
public final class VanishedReplicas {

    private final RoleRound round;
    private final RegisteredCluster cluster;
    private final ReplicaSilence silence;

    VanishedReplicas(RoleRound round) {
        this.round = round;
        this.cluster = round.cluster();
        this.silence = round.memory().silence();
    }

    /** Whether the rule needs frequent monitoring rounds: a member is down, or a vanished replica could return. */
    public static boolean needsRounds(RegisteredCluster cluster, ClusterView view) {
        return cluster.roles().all(ServerState::isInSetOrVanished).stream()
                .anyMatch(server -> !view.isReachable(server) && SemiSyncReplicas.mayVanish(cluster, server));
    }

    /** Whether the master works, and its semi-sync replicas are exactly the members that are seen to be connected. */
    static boolean countsOnlyReachableMembers(RegisteredCluster cluster, ClusterView view) {
        ProbeResult master = view.get(cluster.master().address());
        long members = connectedMembers(cluster, view);
        return master.writable()
                && !cluster.isChangingMaster()
                && members > 0
                && master.server().semiSyncClients() == members;
    }

    private static long connectedMembers(RegisteredCluster cluster, ClusterView view) {
        return SemiSyncReplicas.acknowledging(cluster, view)
                .filter(server -> cluster.roles().of(server).isInSemiSyncSet())
                .count();
    }

    /** Also for a replica that is declared stopped, whose stale thread would hide its return with ACKs on. */
    List<Action> killDumpThread() {
        long members = connectedMembers(cluster, round.view());
        return Stream.concat(
                        silentMembers()
                                .filter(server ->
                                        silence.isKillDue(server, round.now().monotonic())),
                        cluster.roles().all(ServerState::isDeclaredStopped).stream()
                                .filter(server -> !round.memory().hasTriedKillSinceDeclaration(server)))
                .filter(server -> round.hasWritableMaster()
                        && members > 0
                        && round.at(round.master()).server().semiSyncClients() > members)
                .findFirst()
                .map(server -> Action.run(
                        round.master(),
                        new Operation.KillDumpThread(
                                server,
                                cluster.roles().of(server).identity().id(),
                                cluster.servers().stream()
                                        .filter(other -> !other.equals(server) && !other.equals(round.master()))
                                        .toList())))
                .orElse(List.of());
    }

    /** Also after a restart of the master, or if the operator has replaced {@code init_connect}. */
    List<Action> bar() {
        return round.hasWritableMaster()
                        && !isBarSettled(cluster, round.at(round.master()).server(), round.memory())
                ? Action.run(round.master(), barOf(cluster))
                : List.of();
    }

    /** Whether each vanished replica is barred from this master, or cannot be. */
    static boolean isBarSettled(RegisteredCluster cluster, ServerStatus master, RoleMemory memory) {
        if (cluster.roles().all(ServerState::hasVanished).isEmpty()) {
            return true;
        }
        Operation.BarReplicas bar = barOf(cluster);
        return bar.fingerprint().equals(master.settings().get(Measure.REPLICA_BAR.key()))
                || memory.hasTried(cluster.master().address(), master, bar);
    }

    private static Operation.BarReplicas barOf(RegisteredCluster cluster) {
        List<HostPort> vanished = cluster.roles().all(ServerState::hasVanished);
        return new Operation.BarReplicas(
                vanished,
                cluster.servers().stream()
                        .filter(other -> !vanished.contains(other)
                                && !other.equals(cluster.master().address()))
                        .toList());
    }

    /** Records the replicas that have vanished, and those that have returned. */
    RoleState next(RoleState current) {
        RoleState next = current;
        for (HostPort server : silentMembers().toList()) {
            if (silence.hasVanished(server, round.now().monotonic())
                    && countsOnlyReachableMembers(cluster, round.view())) {
                next = next.with(server, its -> its.with(Absence.VANISHED));
            }
        }
        for (HostPort server : current.all(ServerState::hasVanished)) {
            if (isSeen(server) || cluster.policy().isStrict()) {
                // a working master verifies it with a marker; a failover compares its process instead
                next = next.with(server, its -> its.with(Absence.NONE).inSemiSyncSet(!its.isIncomplete()));
                next = round.hasWritableMaster() ? next.with(server, its -> its.withVerified(false)) : next;
            }
        }
        return next;
    }

    private Stream<HostPort> silentMembers() {
        return cluster
                .roles()
                .all(its -> its.isInSemiSyncSet() && !its.hasVanished() && !its.isDeclaredStopped())
                .stream()
                .filter(server -> SemiSyncReplicas.mayVanish(cluster, server) && !isSeen(server));
    }

    private boolean isSeen(HostPort server) {
        return round.view().isReachable(server) || round.probes().isReachable(server) || silence.isSeen(server);
    }
}
