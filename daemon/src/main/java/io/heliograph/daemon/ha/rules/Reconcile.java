package io.heliograph.daemon.ha.rules;

import io.heliograph.command.AckState;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps a cluster ready for an automatic failover while its master is healthy: maintains the set of semi-sync replicas, and repoints
 * the replicas of a dead intermediate master.
 *
 * <p>A replica in maintenance leaves the semi-sync set in three steps: its ACKs stop, the remaining replicas receive all that it has
 * acknowledged, and the log excludes it. It returns in the opposite order. So the log's set always includes every server that can hold the
 * only copy of an acknowledged write.
 */
public final class Reconcile {

    private Reconcile() {}

    /**
     * Returns the operations that are due.
     *
     * @param isDead whether the replicas of this intermediate master are to be repointed
     * @param millis the wall clock, for maintenance
     */
    public static List<Action.Run> repairs(
            RegisteredCluster cluster, ClusterView view, Predicate<HostPort> isDead, long millis) {
        HostPort master = cluster.master().address();
        boolean isHealthy = view.get(master).writable();
        List<Action.Run> repairs = new ArrayList<>();
        for (HostPort server : cluster.monitoring().orElseThrow().servers()) {
            ProbeResult at = view.get(server);
            if (at.source() == null || server.equals(master) || !isHealthy) {
                continue;
            }
            boolean isSemiSync = cluster.semiSync().servers().contains(server);
            boolean isLeaving = isLeaving(cluster, view, server, millis);
            boolean isStarted = Replicas.isReceiverStarted(at);
            boolean sendsAcks = at.server().isSemiSyncReplica();
            if (!master.equals(at.source())) {
                if (cluster.policy().isAutomatic() && isStarted && !at.isConnected() && isDead.test(at.source())) {
                    repairs.add(new Action.Run(
                            server, new Operation.Repoint(master, at.errant(), isSemiSync && !isLeaving, true)));
                }
            } else if (isSemiSync && isLeaving && Replicas.isApplierRunning(at) && !isStarted) {
                repairs.add(new Action.Run(
                        server, sendsAcks ? new Operation.StopReceiver() : new Operation.StartReplication(false)));
            } else if (isSemiSync
                    && (cluster.policy().isAutomatic()
                            ? cluster.acks().restarting().contains(server)
                            : isStarted)) {
                if (isLeaving && sendsAcks && Replicas.isApplierRunning(at)) {
                    repairs.add(new Action.Run(server, new Operation.StopReceiver()));
                } else if (!isLeaving && (isStarted ? !sendsAcks : Replicas.isApplierRunning(at))) {
                    repairs.add(new Action.Run(server, new Operation.StartReplication(true)));
                }
            }
        }
        return repairs;
    }

    /** Returns what the log should say about the semi-sync replicas of a cluster, and about restarted receivers. */
    public static AckState ackState(RegisteredCluster cluster, ClusterView view, Evidence evidence, long millis) {
        Map<HostPort, String> verified = new HashMap<>(cluster.acks().verifiedRuns());
        Set<HostPort> excluded = new HashSet<>(cluster.acks().excluded());
        Set<HostPort> restarting = new HashSet<>(cluster.acks().restarting());
        List<HostPort> servers = cluster.policy().semiSync().servers();
        verified.keySet().retainAll(servers);
        restartingForSetup(cluster).stream()
                .filter(server -> evidence.isReceiverRestartOver(server)
                        || !cluster.monitoring().orElseThrow().servers().contains(server))
                .forEach(restarting::remove);
        for (HostPort server : servers) {
            ProbeResult at = view.get(server);
            if (!at.isReachable()) {
                continue;
            }
            ServerStatus status = at.server();
            Optional<GtidSet> checkpoint = evidence.checkpoint(cluster, server, status);
            if (server.equals(cluster.master().address())
                    ? at.writable()
                    : !Replicas.isVerified(cluster, server, at)
                            && checkpoint.filter(status.retrieved()::contains).isPresent()) {
                verified.put(server, status.run());
            }
            boolean isLeaving = isLeaving(cluster, view, server, millis);
            boolean isStarted = Replicas.isReceiverStarted(at);
            // a restart of the server turns its ACKs off, because it can lose acknowledged transactions with the relay
            // log
            boolean hasWrongAckSetting = isStarted && status.isSemiSyncReplica() == isLeaving;
            boolean isStoppedByOperator = !isStarted && !Replicas.isApplierRunning(at);
            if (hasWrongAckSetting) {
                restarting.add(server);
            } else if (isStoppedByOperator || evidence.isReceiverRestartOver(server)) {
                restarting.remove(server);
            }
            boolean isHalfStopped = Replicas.isApplierRunning(at) && !isStarted;
            if (status.isSemiSyncReplica() || !isLeaving) {
                excluded.remove(server);
            } else if (!isHalfStopped
                    && checkpoint
                            .filter(gtids -> remaining(cluster, view, server, millis)
                                            .filter(other ->
                                                    other.server().retrieved().contains(gtids))
                                            .count()
                                    >= cluster.semiSync().requiredAcks())
                            .isPresent()) {
                excluded.add(server);
            }
        }
        return new AckState(verified, List.copyOf(excluded), List.copyOf(restarting));
    }

    /**
     * Returns the cluster as it will be when the replicas in maintenance have left the semi-sync set; for forecasts only.
     *
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static RegisteredCluster afterExclusions(RegisteredCluster cluster, ClusterView view, long millis) {
        AckState acks = cluster.acks();
        List<HostPort> excluded = cluster.policy().semiSync().servers().stream()
                .filter(server -> view.isReachable(server)
                        ? isLeaving(cluster, view, server, millis)
                        : acks.excluded().contains(server))
                .toList();
        return cluster.withMonitoring(cluster.monitoring()
                .orElseThrow()
                .withAcks(new AckState(acks.verifiedRuns(), excluded, acks.restarting())));
    }

    /** The replicas that the log lists as restarting, apart from those whose ACKs the leader maintains. */
    static List<HostPort> restartingForSetup(RegisteredCluster cluster) {
        return cluster.acks().restarting().stream()
                .filter(server -> !cluster.policy().semiSync().servers().contains(server))
                .toList();
    }

    /** Whether a semi-sync replica is in maintenance, and the master can commit without it. */
    static boolean isLeaving(RegisteredCluster cluster, ClusterView view, HostPort server, long millis) {
        return cluster.policy().isAutomatic()
                && !server.equals(cluster.master().address())
                && cluster.isInMaintenance(server, millis)
                && canSpare(cluster, view, server, millis);
    }

    static boolean canSpare(RegisteredCluster cluster, ClusterView view, HostPort server, long millis) {
        return remaining(cluster, view, server, millis).count()
                >= Math.max(1, cluster.semiSync().requiredAcks());
    }

    /** The other replicas that send ACKs. One in maintenance counts only for a server that has left the set before it. A lost connection does
     * not matter: the master may be dead. */
    private static Stream<ProbeResult> remaining(
            RegisteredCluster cluster, ClusterView view, HostPort server, long millis) {
        boolean hasLeft = cluster.acks().excluded().contains(server);
        return cluster.semiSync().servers().stream()
                .filter(other -> !other.equals(server) && (hasLeft || !cluster.isInMaintenance(other, millis)))
                .map(view::get)
                .filter(at -> cluster.master().address().equals(at.source())
                        && Replicas.isReceiverStarted(at)
                        && at.server().isSemiSyncReplica());
    }
}
