package io.heliograph.daemon.ha.status;

import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.ha.explain.RebuildText;
import io.heliograph.daemon.ha.explain.ServerClauses;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.topology.Divergence;
import io.heliograph.daemon.ha.topology.FormerMasters;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/** Decides whether a load balancer may send reads to a server. */
public final class ReadTraffic {

    private ReadTraffic() {}

    /**
     * Returns why a server must not get reads; empty if it may. Its intermediate masters must replicate within the
     * limit, too, because it reports no lag for the transactions that they have not applied.
     *
     * @param probes this node's view, without errant transactions
     * @param draining see {@link FormerMasters#draining}
     * @param millis the wall clock, for maintenance
     */
    public static String problem(
            RegisteredCluster cluster,
            HostPort server,
            ClusterView probes,
            Set<HostPort> draining,
            long maxLagMillis,
            long millis) {
        HostPort master = cluster.master().address();
        if (server.equals(master)) {
            return ConditionText.isMaster(server);
        }
        if (cluster.isInMaintenance(server, millis)) {
            return ConditionText.inMaintenance(
                    server, Blocker.until(cluster.restrictions().pausedUntil(server)));
        }
        if (cluster.roles().isOutOfService(server)) {
            return ConditionText.unfitForReads(true, server, RebuildText.outOfService(cluster.roles(), server));
        }
        if (draining.contains(server)) {
            return ConditionText.unfitForReads(true, server, ServerClauses.DRAINING);
        }
        ClusterView view = Divergence.withErrantTransactions(cluster, probes);
        Candidates replicas = Candidates.forSwitchover(cluster, view, millis);
        Set<HostPort> path = new HashSet<>();
        HostPort current = server;
        while (path.add(current)) {
            ProbeResult probe = view.get(current);
            String problem = problem(probe, replicas.has(current, Blocker.Kind.ERRANT_TRANSACTIONS), maxLagMillis);
            if (!problem.isEmpty()) {
                return ConditionText.unfitForReads(current.equals(server), current, problem);
            }
            current = Objects.requireNonNull(probe.source());
            if (current.equals(master)) {
                return "";
            }
        }
        return ConditionText.notBelowMaster(server, master);
    }

    private static String problem(ProbeResult probe, boolean hasDiverged, long maxLagMillis) {
        if (probe.state() == ProbeResult.State.NOT_PROBED || probe.ageMillis() > ClusterView.FRESH.toMillis()) {
            return ServerClauses.NOT_PROBED_RECENTLY;
        }
        if (!probe.isReachable()) {
            return ServerClauses.failsProbe(probe.note());
        }
        if (probe.source() == null || !probe.receiving() || !probe.server().isReplicating()) {
            return ServerClauses.NOT_REPLICATING;
        }
        if (hasDiverged) {
            return ServerClauses.ERRANT_OR_SKIPPED;
        }
        int lag = probe.server().lagSeconds();
        if (lag < 0) {
            return ServerClauses.LAG_UNKNOWN;
        }
        return lag * 1000L > maxLagMillis ? ServerClauses.behind(lag) : "";
    }
}
