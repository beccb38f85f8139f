package io.heliograph.failover.topology;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Which replicas send semi-sync ACKs, and whether the master waits for them. */
public final class SemiSyncReplicas {

    /** After this time without an ACK, the master commits alone, unless the policy is strict. */
    public static final Duration ACK_TIMEOUT = Duration.ofSeconds(5);

    /**
     * With at most this semi-sync timeout, the default of the servers, a master without ACKs is left to fall back by
     * itself.
     */
    public static final long ORDINARY_TIMEOUT_MILLIS = 10_000;

    private SemiSyncReplicas() {}

    /** Whether the commits of a master wait for as many ACKs, and for as long, as a lossless failover assumes. */
    public static boolean waitsForAcks(ServerStatus master, FailoverPolicy policy) {
        return master.fencingAcks() >= policy.ackWait().requiredAcks() && !master.hasFallenBack();
    }

    /** The replicas that are connected to the master, with ACKs on. */
    public static Stream<HostPort> acknowledging(RegisteredCluster cluster, ClusterView view) {
        return view.reachable().stream()
                .filter(server ->
                        cluster.master().address().equals(view.get(server).source())
                                && view.get(server).isConnected()
                                && view.get(server).server().isAcknowledging());
    }

    /**
     * Whether enough other semi-sync replicas, none of them in maintenance, send ACKs. A lost connection does not
     * matter: the master may be dead.
     */
    public static boolean hasReplacement(RegisteredCluster cluster, ClusterView view, HostPort server, long millis) {
        return AckSenders.of(cluster, view, millis).wanted().stream()
                        .filter(other -> !other.equals(server)
                                && cluster.roles().of(other).isInSemiSyncSet())
                        .map(view::get)
                        .filter(other -> cluster.master().address().equals(other.source())
                                && Replicas.isReceiverStarted(other)
                                && other.server().isAcknowledging())
                        .count()
                >= cluster.policy().ackWait().requiredAcks();
    }

    /**
     * Whether the master's commits need the ACKs of this server, because too few replicas that no rebuild is about to
     * stop send any.
     */
    public static boolean dependsOnAcksOf(HostPort server, RegisteredCluster cluster, ClusterView view) {
        ServerStatus source = view.get(cluster.master().address()).server();
        List<HostPort> acknowledging = acknowledging(cluster, view).toList();
        return source.isSemiSyncMaster()
                && acknowledging.contains(server)
                && acknowledging.stream()
                                .filter(other -> !other.equals(server)
                                        && !cluster.roles().isHeldByRebuild(other))
                                .count()
                        < source.requiredAcks();
    }

    /**
     * Whether the master counts more semi-sync replicas than the set explains. It notices late that a silent one has
     * gone.
     */
    public static boolean hasUnknownClients(RegisteredCluster cluster, ClusterView view) {
        RoleState state = cluster.roles();
        // otherwise a member that is only trying to connect would explain the return of a vanished replica
        boolean mustBeConnected = !state.all(ServerState::hasVanished).isEmpty();
        long explained = state.servers().keySet().stream()
                .filter(server -> view.isReachable(server)
                        ? state.of(server).isInSemiSyncSet()
                                && Replicas.isReceiverStarted(view.get(server))
                                && (!mustBeConnected || view.get(server).isConnected())
                                && view.get(server).server().maySendAcks()
                        : mayBeClient(state.of(server)))
                .count();
        return view.get(cluster.master().address()).server().semiSyncClients() > explained;
    }

    /** Whether the log expects the master to count this server as a semi-sync replica. */
    static boolean mayBeClient(ServerState server) {
        return (server.isInSemiSyncSet() && !server.hasVanished()) || server.isDeclaredStopped();
    }

    /**
     * Returns the cluster as it will be when the reachable replicas in maintenance have left the set; for forecasts
     * only.
     */
    public static RegisteredCluster settled(RegisteredCluster cluster, ClusterView view, long millis) {
        RoleState next = cluster.roles();
        for (HostPort server : cluster.roles().semiSyncSet()) {
            boolean isLeaving = view.isReachable(server)
                    && cluster.isInMaintenance(server, millis)
                    && hasReplacement(cluster, view, server, millis);
            next = isLeaving ? next.with(server, its -> its.inSemiSyncSet(false)) : next;
        }
        return cluster.withRoles(next);
    }

    /** Whether the settings let this replica leave the semi-sync set by itself if it goes silent. */
    public static boolean mayVanish(RegisteredCluster cluster, HostPort server) {
        return !cluster.policy().isStrict()
                && cluster.policy().ackWait().requiredAcks() == 1
                && !cluster.roles().of(server).startsWithAcks();
    }
}
