package io.heliograph.daemon.ha.roles;

import io.heliograph.command.RoleState;
import io.heliograph.command.ServerState;
import io.heliograph.command.ServerState.Absence;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.Action;
import io.heliograph.daemon.ha.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets a silent replica leave the semi-sync set, on the assumption that it sends no more ACKs. mysync has a similar
 * rule. {@code docs/risks.md} says when the assumption fails.
 *
 * <ol>
 *   <li>No node has reached the replica for ten seconds. The leader kills its dump thread, because the master would
 *       notice a dead peer only after minutes. A living replica reconnects. A new leader may repeat the kill.
 *   <li>For 30 seconds, no node has reached it, and the master has not counted it. The log records that it has
 *       vanished. It is still a member, and still blocks a failover.
 *   <li>{@link SemiSyncSet} takes it out of the set, after another member has received a marker.
 *   <li>When any node reaches it again, it is a member again.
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
                                cluster.servers().stream()
                                        .filter(other -> !other.equals(server) && !other.equals(round.master()))
                                        .toList())))
                .orElse(List.of());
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
