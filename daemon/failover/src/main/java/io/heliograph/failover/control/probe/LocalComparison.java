package io.heliograph.failover.control.probe;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Memo;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.detect.PromotionDetector;
import io.heliograph.failover.detect.PromotionDetector.Detection;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Compares one cluster with its publication, by this node's probes alone. Only a difference needs a round. */
final class LocalComparison {

    /**
     * Whether a cluster is as published, as far as this node sees.
     *
     * @param isUrgent whether it may need another master; false for a problem that can last for months, such as a
     *     replica that is off
     */
    record Difference(boolean isDifferent, boolean isUrgent) {}

    private final Context context;
    private final Probes probes;
    private final long freshMillis;
    private final Memo<Difference> memo = new Memo<>();

    /** @param replicaInterval between two probes of a replica */
    LocalComparison(Context context, Probes probes, Duration replicaInterval) {
        this.context = context;
        this.probes = probes;
        this.freshMillis = Math.max(
                ClusterView.FRESH.toMillis(), replicaInterval.multipliedBy(3).toMillis());
    }

    /** @param known the known servers in the Raft log */
    Difference of(RegisteredCluster cluster, Map<HostPort, ServerStatus> known) {
        return memo.get(probes.news(cluster).filter(News.Version::isSteadyAndFresh), () -> compare(cluster, known));
    }

    private Difference compare(RegisteredCluster cluster, Map<HostPort, ServerStatus> known) {
        Map<HostPort, ProbeResult> report = probes.report(cluster.alias());
        boolean isWithdrawn = cluster.isWithdrawn();
        if (isWithdrawn || report.isEmpty()) {
            return new Difference(isWithdrawn, isWithdrawn);
        }
        ClusterView view = ClusterView.merge(cluster.servers(), List.of(report), freshMillis, 1)
                .map(merged -> Replicas.withoutRecipients(cluster, merged))
                .orElseThrow();
        HostPort master = cluster.master().address();
        Detection detection = PromotionDetector.decide(master, known, cluster.roles(), Set.of(), view);
        boolean isUrgent = detection.newMaster().isPresent()
                || detection.condition().impact().severity() == Condition.Severity.CRITICAL
                || (detection.condition() == Condition.SPLIT_BRAIN
                        && !view.get(master).writable())
                || PromotionDetector.returned(context.state(), cluster, view).isPresent();
        boolean isDifferent = isUrgent
                || detection.condition() != Condition.NONE
                || Candidates.forSwitchover(
                                cluster,
                                Divergence.withErrantTransactions(cluster, view),
                                context.now().millis())
                        .hasFaults()
                || KnownServers.mustRemember(KnownServers.nextKnown(master, known, view), known);
        return new Difference(isDifferent, isUrgent);
    }
}
