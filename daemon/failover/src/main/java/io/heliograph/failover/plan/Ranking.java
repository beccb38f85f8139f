package io.heliograph.failover.plan;

import io.heliograph.command.failover.Placement;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.OrdinaryProgress;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The one order of candidates, for the readiness, for preflight checks and for a running failover. It orders servers
 * that may be promoted; {@link Candidates} decides which ones may.
 *
 * @param view probe results of the cluster's servers
 */
public record Ranking(RegisteredCluster cluster, ClusterView view) implements Comparator<HostPort> {

    @Override
    public int compare(HostPort one, HostPort other) {
        return Comparator.comparing(this::isTooNew)
                .thenComparing(cluster::isAvoided)
                .thenComparing(this::lacksTls)
                .thenComparing(this::isLagging)
                .thenComparing(this::preference)
                .thenComparing(this::missingTransactions)
                .thenComparing(server ->
                        !cluster.master().address().equals(view.get(server).source()))
                .thenComparing(HostPort::toString)
                .compare(one, other);
    }

    /** Returns the best of these servers, which must be in the view. */
    public Optional<HostPort> best(Collection<HostPort> candidates) {
        return candidates.stream().min(this);
    }

    /**
     * The order in which a failover chooses: once the master has stopped, having more transactions outweighs lag and
     * preference.
     */
    public Comparator<HostPort> mostCompleteFirst() {
        return Comparator.comparing(this::isTooNew)
                .thenComparing(this::missingTransactions)
                .thenComparing(this);
    }

    /** Why {@code best} ranks before the other candidates. */
    public String reason(HostPort best, Collection<HostPort> candidates) {
        List<HostPort> others =
                candidates.stream().filter(server -> !server.equals(best)).toList();
        if (others.isEmpty()) {
            return ReadinessText.ONLY_CANDIDATE;
        }
        // the first difference from the runner-up, in the order of compare
        HostPort second = Collections.min(others, this);
        if (isTooNew(second) && !isTooNew(best)) {
            return ReadinessText.OLDEST_VERSION;
        } else if (cluster.isAvoided(second) && !cluster.isAvoided(best)) {
            return ReadinessText.NOT_IN_MAINTENANCE;
        } else if (lacksTls(second) && !lacksTls(best)) {
            return ReadinessText.OFFERS_TLS;
        } else if (isLagging(second) && !isLagging(best)) {
            return ReadinessText.OTHERS_LAG;
        } else if (preference(best) < preference(second)) {
            return placement().preferred().contains(best) ? "preferred" : ReadinessText.SAME_DATA_CENTRE;
        }
        return ReadinessText.MOST_UP_TO_DATE;
    }

    private boolean isLagging(HostPort server) {
        return status(server).lagSeconds() > OrdinaryProgress.NEGLIGIBLE_LAG_SECONDS;
    }

    /**
     * Whether another server runs an older version. MySQL supports replication only to the same or a newer release
     * series (MySQL manual, "Replication Compatibility Between MySQL Versions").
     */
    public boolean isTooNew(HostPort server) {
        Flavor flavor = status(server).flavor();
        return view.results()
                .anyMatch(
                        other -> other.isReachable() && other.server().flavor().isOlderThan(flavor));
    }

    /** Whether it offers no TLS, although another replica requires that of its source. */
    public boolean lacksTls(HostPort server) {
        return status(server).settings().containsKey(SourceTls.NOT_OFFERED)
                && view.reachable().stream()
                        .anyMatch(other -> !other.equals(server)
                                && SourceTls.of(status(other)).isEnabled());
    }

    /** The lower, the better. */
    private int preference(HostPort server) {
        List<HostPort> preferred = placement().preferred();
        boolean isNear = placement().isSameDataCentre(cluster.master().address(), server);
        return preferred.contains(server) ? preferred.indexOf(server) : preferred.size() + (isNear ? 0 : 1);
    }

    /** Counts only while the master is not writable: otherwise the differences stem from the times of the probes. */
    public long missingTransactions(HostPort server) {
        ProbeResult master = view.get(cluster.master().address());
        return master.writable()
                ? 0
                : view.servers().keySet().stream()
                        .mapToLong(other -> missingOn(server, other).size())
                        .sum();
    }

    /**
     * Leaves out the transactions that a backup has probably restored, including the server's own. Otherwise a stale
     * replica, which certainly lacks all newer ones, could rank first.
     */
    private GtidSet missingOn(HostPort server, HostPort other) {
        GtidSet missing = status(other).retrieved().subtract(status(server).retrieved());
        return missing.isEmpty() ? missing : missing.subtract(Divergence.unlistedOn(server, other, cluster, view));
    }

    private Placement placement() {
        return cluster.monitoring().orElseThrow().placement();
    }

    private ServerStatus status(HostPort server) {
        return view.get(server).server();
    }
}
