package io.heliograph.daemon.reparent;

import io.heliograph.command.Reparent;
import io.heliograph.command.Reparent.Sample;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.topology.Condition;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.daemon.topology.ServerHistory;
import io.heliograph.daemon.topology.Topology;
import io.heliograph.daemon.topology.TopologyMonitor.Report;
import io.heliograph.db.GtidSet;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether to begin an automatic failover. The master must be unreachable for a majority of the nodes and for its replicas, and a
 * replica must have the transactions that the policy requires. Every node samples the masters' GTID sets, because any node can become the
 * leader.
 */
final class FailoverDecision {

    /** A master must be dead for this long before a failover begins. */
    private static final Duration DEAD_MASTER_DELAY = Duration.ofMillis(1_500);

    private static final Duration SAMPLE_RETENTION = Duration.ofMinutes(1);

    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);
    /** With asynchronous replication, the samples measure the data loss, and must be more frequent. */
    private static final Duration ASYNC_SAMPLE_INTERVAL = Duration.ofSeconds(1);
    /** Allowance for clock skew between the nodes. */
    private static final Duration CLOCK_SKEW = Duration.ofSeconds(5);

    /**
     * Whether a master needs an automatic failover.
     *
     * @param needsFailover whether the master is dead, or has restarted read-only and must be promoted again
     * @param blocker why only a manual failover is possible; empty if nothing blocks an automatic one
     */
    record Verdict(boolean needsFailover, String blocker) {
        private static final Verdict NO_FAILOVER = new Verdict(false, "");

        boolean isDue() {
            return needsFailover && blocker.isEmpty();
        }
    }

    private final Supplier<ReplicatedState> state;
    private final Topology topology;
    private final InstantSource clock;
    private final PreFailoverHook hook;
    /** Recent GTID samples of each master with automatic failover, oldest first. */
    private final Map<String, Deque<Sample>> samples = new ConcurrentHashMap<>();

    FailoverDecision(Supplier<ReplicatedState> state, Topology topology, PreFailoverHook hook, InstantSource clock) {
        this.state = state;
        this.topology = topology;
        this.hook = hook;
        this.clock = clock;
    }

    private static String key(RegisteredCluster cluster) {
        return cluster.alias() + " " + cluster.master().address();
    }

    /** Drops the samples of all other clusters, and of former masters. */
    void retain(Collection<RegisteredCluster> clusters) {
        if (!samples.isEmpty()) {
            samples.keySet()
                    .retainAll(clusters.stream().map(FailoverDecision::key).collect(Collectors.toSet()));
        }
    }

    /** Samples the master's GTID set, if a sample is due. */
    void sample(RegisteredCluster cluster) {
        HostPort master = cluster.master().address();
        Deque<Sample> known = samples.computeIfAbsent(key(cluster), unused -> new ConcurrentLinkedDeque<>());
        long now = clock.millis();
        Sample last = known.peekLast();
        // data loss is measured by this node's clock alone, so that skew does not matter
        boolean isAsync = cluster.policy().maxDataLossMillis() > 0;
        Duration skew = isAsync ? Duration.ZERO : CLOCK_SKEW;
        if (last != null
                && now - last.time()
                        < (isAsync ? ASYNC_SAMPLE_INTERVAL : SAMPLE_INTERVAL)
                                .plus(skew)
                                .toMillis()) {
            return;
        }
        ProbeResult seen = topology.prober().report(cluster.alias()).get(master);
        if (seen != null && seen.isReachable() && seen.writable() && seen.ageMillis() < SAMPLE_INTERVAL.toMillis()) {
            known.add(new Sample(
                    now - seen.ageMillis() - skew.toMillis(),
                    seen.server().position().toString()));
            known.removeIf(each -> now - each.time() > SAMPLE_RETENTION.toMillis());
        }
    }

    private List<Sample> samplesOf(RegisteredCluster cluster) {
        return List.copyOf(samples.getOrDefault(key(cluster), new ArrayDeque<>()));
    }

    /**
     * @param view the reachable servers
     */
    Verdict evaluate(RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
        HostPort master = cluster.master().address();
        List<Sample> known = samplesOf(cluster);
        boolean isPromoting = cluster.isReparenting() && view.containsKey(master);
        if (known.isEmpty()
                || isPromoting
                || !needsFailover(cluster.alias(), view.get(master), known.get(known.size() - 1))) {
            return Verdict.NO_FAILOVER;
        }
        if (view.containsKey(master)) {
            return new Verdict(true, ""); // it was only restarted
        }
        long now = clock.millis();
        long paused = Math.max(state.get().pausedUntil(), cluster.restrictions().pausedUntil(null));
        long cooldown = cluster.restrictions().cooldownUntil();
        return new Verdict(
                true,
                paused > now
                        ? "automatic failover is paused until " + Preference.text(paused)
                        : !isConfirmedByReplicas(cluster, view)
                                ? "too few replicas confirm that the master is dead: they are unreachable, or still connected to it"
                                : cooldown > now
                                        ? "automatic failover is in cooldown until " + Preference.text(cooldown)
                                                + "; end it with heliograph acknowledge " + cluster.alias()
                                        : "");
    }

    /** Whether the master has only just died, so that the caller should poll quickly for the decision. */
    boolean isImminent(String alias) {
        return isDeadFor(alias, 0) && !isDeadFor(alias, 2 * DEAD_MASTER_DELAY.toMillis());
    }

    private boolean isDeadFor(String alias, long millis) {
        return topology.monitor()
                .status(alias)
                .filter(status -> status.condition() == Condition.DEAD_MASTER)
                .filter(status -> clock.millis() - status.since().toEpochMilli() > millis)
                .isPresent();
    }

    /** Whether the master is dead according to the monitor, or has come back read-only from a restart. */
    private boolean needsFailover(String alias, @Nullable ProbeResult seen, Sample last) {
        if (seen != null) {
            return !seen.writable() && seen.source() == null && seen.server().started() > last.time();
        }
        return isDeadFor(alias, DEAD_MASTER_DELAY.toMillis());
    }

    /**
     * Whether enough reachable replicas have lost their connection to the master; only then may its keys be blanked. With semi-sync, the
     * remaining replicas must be too few to acknowledge a commit. Otherwise, more than half must be disconnected, and none still connected.
     */
    private static boolean isConfirmedByReplicas(RegisteredCluster cluster, Map<HostPort, ProbeResult> view) {
        HostPort master = cluster.master().address();
        SemiSync semiSync = cluster.policy().semiSync();
        boolean isAsync = semiSync.requiredAcks() == 0;
        List<HostPort> replicas = (isAsync ? cluster.monitoring().orElseThrow().servers() : semiSync.servers())
                .stream()
                        .filter(server -> !server.equals(master) && !hasIntermediateMaster(server, master, view))
                        .toList();
        List<ProbeResult> seen = replicas.stream()
                .flatMap(server -> Stream.ofNullable(view.get(server)))
                .toList();
        long connected = seen.stream()
                .filter(at -> at.isConnected() && master.equals(at.source()))
                .count();
        long disconnected = seen.size() - connected;
        return isAsync
                ? connected == 0 && disconnected > replicas.size() / 2
                : disconnected > replicas.size() - semiSync.requiredAcks();
    }

    /** Whether a server replicates from an intermediate master, and so cannot confirm that the master is dead. */
    private static boolean hasIntermediateMaster(HostPort server, HostPort master, Map<HostPort, ProbeResult> view) {
        ProbeResult at = view.get(server);
        return at != null && at.isConnected() && at.source() != null && !master.equals(at.source());
    }

    /**
     * Builds the failover that {@link #evaluate} found due, after checking the candidates, the data loss and the hook.
     *
     * @param explain receives the blocker if the result is null
     */
    @Nullable
    Reparent begin(RegisteredCluster cluster, Map<HostPort, ProbeResult> view, Consumer<String> explain) {
        HostPort master = cluster.master().address();
        List<Report> reports = topology.probes().reports(Set.of(cluster.alias()));
        boolean isRestarted = view.containsKey(master);
        Preference preference = Preference.of(cluster);
        List<HostPort> candidates = view.entrySet().stream()
                .filter(each -> each.getValue().server().isPromotable()
                        && !each.getKey().equals(master)
                        && !cluster.policy().noPromote().contains(each.getKey()))
                .map(Map.Entry::getKey)
                .toList();
        if (!isRestarted
                && !candidates.isEmpty()
                && preference.excluded().keySet().containsAll(candidates)) {
            explain.accept(candidates.get(0) + " " + preference.excluded().get(candidates.get(0)));
            return null;
        }
        List<Sample> known = samplesOf(cluster);
        if (cluster.policy().maxDataLossMillis() > 0 && !isRestarted) {
            Loss loss = loss(cluster, view, candidates, reports);
            if (loss == null || loss.millis() > cluster.policy().maxDataLossMillis()) {
                explain.accept((loss == null
                                ? "the data loss is unknown"
                                : loss.server() + " lacks at least " + loss.transactions()
                                        + " transactions, the last " + (loss.millis() + 999) / 1000
                                        + " s of writes")
                        + ", and the maximum data loss is " + cluster.policy().maxDataLossMillis() / 1000 + " s");
                return null;
            }
            known = List.of(loss.required());
        }
        String hookBlocker = isRestarted ? "" : hook.run(cluster.alias(), master, reports);
        if (!hookBlocker.isEmpty()) {
            explain.accept(hookBlocker);
            return null;
        }
        return new Reparent(
                0,
                Reparent.Kind.AUTOMATIC_FAILOVER,
                master,
                master,
                Reparent.Phase.DEMOTING,
                null,
                List.of(),
                cluster.policy().semiSync(),
                ReparentRules.stopped(cluster, view),
                known,
                "automatic failover: the master did not respond",
                "");
    }

    /**
     * The data loss if the most advanced replica were promoted.
     *
     * @param required minimum GTID set that a candidate must have: the oldest sample within the maximum data loss
     * @param millis time from the newest sample that this replica contains to the master's death
     */
    private record Loss(HostPort server, Sample required, long millis, long transactions) {}

    /** Returns null if no candidate contains any sample, so that the loss cannot be estimated. */
    private @Nullable Loss loss(
            RegisteredCluster cluster,
            Map<HostPort, ProbeResult> view,
            List<HostPort> candidates,
            Collection<Report> reports) {
        HostPort master = cluster.master().address();
        long now = clock.millis();
        // use the probes of all nodes: this one may have lost contact with the master before the others
        List<ServerHistory> histories = reports.stream()
                .flatMap(report -> Stream.ofNullable(report.clusters()
                        .getOrDefault(cluster.alias(), Map.of())
                        .get(master)))
                .map(ProbeResult::history)
                .toList();
        long death = now
                - histories.stream()
                        .mapToLong(history -> Math.min(history.aliveMillis(), history.sentMillis()))
                        .min()
                        .orElse(0);
        List<Sample> newestFirst = Stream.concat(
                        samplesOf(cluster).stream(),
                        histories.stream()
                                .map(history -> new Sample(
                                        now - history.aliveMillis(),
                                        history.written().position().toString())))
                .sorted(Comparator.comparingLong(Sample::time).reversed())
                .toList();
        GtidSet last = GtidSet.parse(newestFirst.get(0).position());
        Sample oldest = newestFirst.get(0);
        for (Sample each : newestFirst) {
            oldest = each.time() >= death - cluster.policy().maxDataLossMillis() ? each : oldest;
        }
        Sample required = oldest;
        return candidates.stream()
                .flatMap(server -> {
                    ProbeResult at = Objects.requireNonNull(view.get(server));
                    return newestFirst.stream()
                            .filter(sample -> ReparentRules.hasReceivedSamples(at, List.of(sample)))
                            .limit(1)
                            .map(sample -> new Loss(
                                    server,
                                    required,
                                    Math.max(0, death - sample.time()),
                                    last.subtract(at.server().retrieved()).size()));
                })
                .min(Comparator.comparingLong(Loss::millis))
                .orElse(null);
    }
}
