package io.heliograph.failover.control.diagnose;

import io.heliograph.command.Command;
import io.heliograph.failover.control.probe.Probes;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.WorkQueue;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.status.ReadHistory;
import io.heliograph.failover.status.ReadTraffic;
import io.heliograph.failover.topology.FormerMasters;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicaList;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Tracks which replicas serve reads. Every node answers health checks from its own probes. The leader also keeps the
 * published lists current.
 *
 * <p>Each node advances its {@link ReadHistory histories} by its own probes, so a new leader continues the hysteresis.
 * The leader commits nothing on these probes. They select the clusters to review, so a healthy cluster costs no
 * message. A review merges the fresh probes of a majority of the nodes, and commits the list if it differs. After a
 * lost commit or a change of leader, the next probe selects the cluster again.
 */
public final class ReadReplicas {

    private static final Duration ROUND_INTERVAL = Duration.ofMillis(500);
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    /** Clusters that one round reviews. */
    private static final int ROUND_SIZE = 100;

    private static final class Tracked {
        private final Map<HostPort, ReadHistory> histories = new HashMap<>();

        /** While set, the more frequent probes of the master can also select the cluster for a review. */
        private boolean listsReplicaThatIsNotCurrent;

        private boolean isCommitting;

        ReadHistory historyOf(HostPort server) {
            return histories.computeIfAbsent(server, unused -> new ReadHistory());
        }
    }

    private final Context context;
    private final Probes probes;
    private final String prefix;
    private final Map<String, Tracked> clusters = new HashMap<>();

    /** The clusters whose list would change by this node's probes. They are reviewed first. */
    private final Set<String> changing = new LinkedHashSet<>();

    /** The clusters that this node cannot judge alone, because it lacks the probes or the time. */
    private final Set<String> uncertain = new LinkedHashSet<>();

    private boolean isRoundRunning;
    private @Nullable Moment roundAt;

    public ReadReplicas(Context context, Probes probes, String prefix) {
        this.context = context;
        this.probes = probes;
        this.prefix = prefix;
    }

    /** Call for a monitored cluster that is new or has changed, and for each one when the leadership has changed. */
    public void update(RegisteredCluster cluster) {
        tracked(cluster).histories.keySet().retainAll(cluster.servers());
        judgeOwnProbes(cluster);
    }

    public void remove(String alias) {
        clusters.remove(alias);
    }

    public void onProbe(RegisteredCluster cluster, HostPort server) {
        boolean isReplica = !server.equals(cluster.master().address());
        if (isReplica) {
            ClusterView view = ownView(cluster);
            tracked(cluster)
                    .historyOf(server)
                    .observe(
                            rule(cluster, view).judgeReplication(server),
                            view.isReachable(cluster.master().address()));
        }
        if (isReplica || tracked(cluster).listsReplicaThatIsNotCurrent) {
            judgeOwnProbes(cluster);
        }
    }

    /** See {@link Query.ReadProblem}. */
    public String problem(Query.ReadProblem query) {
        RegisteredCluster cluster = query.cluster();
        HostPort server = query.server();
        ReadTraffic.Finding finding = Objects.requireNonNull(
                judge(cluster, ownView(cluster), query.maxLagMillis()).get(server));
        ReadHistory history =
                clusters.getOrDefault(cluster.alias(), new Tracked()).historyOf(server);
        return history.passesCheck(
                        finding, query.maxLagMillis(), listed(cluster).contains(server))
                ? ""
                : finding.problem();
    }

    private void judgeOwnProbes(RegisteredCluster cluster) {
        if (!cluster.publishesReplicas()) {
            return;
        }
        if (context.waitingFailovers() > 0) {
            uncertain.add(cluster.alias()); // leave the CPU to the failovers
            return;
        }
        ClusterView view = withoutUnreachableSources(cluster, ownView(cluster));
        if (!matchesPublishedList(cluster, advanceHistories(cluster, view))) {
            changing.add(cluster.alias());
        } else if (!view.results().allMatch(ProbeResult::isReachable)) {
            uncertain.add(cluster.alias());
        }
    }

    /** If only this node cannot reach an intermediate master, that must not count against its replicas. */
    private static ClusterView withoutUnreachableSources(RegisteredCluster cluster, ClusterView view) {
        return view.map((server, probe) ->
                !probe.isReachable() && !server.equals(cluster.master().address()) && view.isHeardByReplica(server)
                        ? ProbeResult.NOT_PROBED
                        : probe);
    }

    /** Starts a round of reviews if one is due. */
    public void tick() {
        if (!context.isLeader()) {
            changing.clear();
            uncertain.clear();
        }
        if (isRoundRunning || !context.hasCome(roundAt) || (changing.isEmpty() && uncertain.isEmpty())) {
            return;
        }
        int size = WorkQueue.routineBatchSize(ROUND_SIZE, context.waitingFailovers() > 0);
        // a quarter is kept for the uncertain clusters, so that none starves
        Set<String> aliases = Stream.concat(changing.stream().limit(size - size / 4), uncertain.stream())
                .limit(size)
                .collect(Collectors.toCollection(LinkedHashSet::new));
        changing.removeAll(aliases);
        uncertain.removeAll(aliases);
        isRoundRunning = true;
        context.call(new Call.AskPeers(new Query.OwnReport(aliases), REPORT_TIMEOUT), round -> {
            isRoundRunning = false;
            roundAt = context.moment().plus(ROUND_INTERVAL);
            aliases.stream()
                    .flatMap(alias -> context.state().clusters().get(alias).stream())
                    .filter(cluster -> context.isLeader() && cluster.publishesReplicas())
                    .forEach(cluster -> context.runFor(cluster.alias(), () -> review(cluster, round)));
        });
    }

    private void review(RegisteredCluster cluster, Sample<List<Report>> round) {
        String alias = cluster.alias();
        if (!context.kinds().contains(cluster.monitoring().orElseThrow().kind())) {
            uncertain.add(alias); // without a login, no probe would select it again
        }
        List<Map<HostPort, ProbeResult>> reports = round.value().stream()
                .map(report -> report.clusters().getOrDefault(alias, Map.of()))
                .filter(report -> !report.isEmpty())
                .toList();
        Duration waited = context.moment().since(round.received());
        Tracked tracked = tracked(cluster);
        ClusterView view = ClusterView.merge(
                        cluster.servers(),
                        reports,
                        ClusterView.FRESH.minus(waited).toMillis(),
                        context.voters())
                .orElse(null);
        if (view == null || tracked.isCommitting) {
            return;
        }
        List<HostPort> replicas = advanceHistories(cluster, Replicas.withoutRecipients(cluster, view));
        // a restored list may be older than that in the stores, and only a live master can confirm it
        boolean isRestoredWithoutMaster = !view.isReachable(cluster.master().address())
                && context.state()
                        .desired()
                        .replicaList(alias)
                        .filter(list ->
                                list.revision().epoch() < context.state().epoch())
                        .isPresent();
        if (isRestoredWithoutMaster || matchesPublishedList(cluster, replicas)) {
            return;
        }
        tracked.isCommitting = true;
        context.call(
                new Call.Commit(
                        new Command.SetReplicas(alias, cluster.revision().value(), prefix, replicas)),
                isApplied -> {
                    tracked.isCommitting = false;
                    if (isApplied.value()) {
                        context.log(Level.INFO, "Replica list of " + alias + " changed: " + replicas);
                    }
                });
    }

    /** Records the view in the histories, and returns the list that follows from it. */
    private List<HostPort> advanceHistories(RegisteredCluster cluster, ClusterView view) {
        Tracked tracked = tracked(cluster);
        List<HostPort> listed = listed(cluster);
        List<HostPort> next = new ArrayList<>();
        tracked.listsReplicaThatIsNotCurrent = false;
        long maxLagMillis = cluster.monitoring().orElseThrow().maxReplicaLagMillis();
        judge(cluster, view, maxLagMillis).forEach((server, finding) -> {
            ReadHistory history = tracked.historyOf(server);
            boolean isListed = listed.contains(server);
            if (history.advance(finding, maxLagMillis, isListed, context.moment())) {
                next.add(server);
            }
            tracked.listsReplicaThatIsNotCurrent |= isListed && finding.state() != ReadTraffic.State.CURRENT;
        });
        return next;
    }

    private Map<HostPort, ReadTraffic.Finding> judge(RegisteredCluster cluster, ClusterView view, long maxLagMillis) {
        return rule(cluster, view)
                .judge(
                        FormerMasters.draining(
                                context.state(), cluster, context.now().millis()),
                        maxLagMillis);
    }

    private ReadTraffic rule(RegisteredCluster cluster, ClusterView view) {
        return new ReadTraffic(cluster, view, context.now().millis());
    }

    private ClusterView ownView(RegisteredCluster cluster) {
        return Replicas.view(cluster, probes.report(cluster.alias()));
    }

    private Tracked tracked(RegisteredCluster cluster) {
        return clusters.computeIfAbsent(cluster.alias(), unused -> new Tracked());
    }

    private List<HostPort> listed(RegisteredCluster cluster) {
        return context.state()
                .desired()
                .replicaList(cluster.alias())
                .map(ReplicaList::replicas)
                .orElse(List.of());
    }

    private boolean matchesPublishedList(RegisteredCluster cluster, List<HostPort> replicas) {
        return context.state()
                .desired()
                .replicaList(cluster.alias())
                .filter(list -> list.isSameAs(
                        prefix + "/" + cluster.alias(),
                        replicas,
                        context.state().epoch()))
                .isPresent();
    }
}
