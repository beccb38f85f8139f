package io.heliograph.daemon.metrics;

import com.google.common.collect.Maps;
import io.heliograph.command.failover.Step;
import io.heliograph.core.config.Version;
import io.heliograph.core.delivery.DeliveryMetrics;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.log.LogOutput;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.NamedMaster;
import io.heliograph.daemon.health.Problem;
import io.heliograph.daemon.health.Subject;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Readiness;
import io.heliograph.fsm.MasterChange;
import io.heliograph.kv.StoreResult;
import io.heliograph.net.HostPort;
import io.heliograph.raft.RaftStatus;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Metrics of this node. {@code docs/reference/metrics.md} describes each one.
 *
 * <p>Threads: any.
 */
public final class Metrics implements DeliveryMetrics {

    /** Upper bounds of the histogram buckets for calls to a store. */
    private static final Duration[] BUCKETS = {
        Duration.ofMillis(1),
        Duration.ofMillis(5),
        Duration.ofMillis(10),
        Duration.ofMillis(50),
        Duration.ofMillis(100),
        Duration.ofMillis(500),
        Duration.ofSeconds(1),
        Duration.ofSeconds(5)
    };

    private enum CounterKind {
        FENCED("heliograph.fenced.writes", "Write sets that the store rejected because it holds newer revisions"),
        DRIFTED("heliograph.drift.found", "Write sets that a drift check found changed"),
        REPAIRED("heliograph.drift.repairs", "Drifted write sets that were repaired");

        final String name;
        final String help;

        CounterKind(String name, String help) {
            this.name = name;
            this.help = help;
        }
    }

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Counter leaderChanges;
    private final MultiGauge clusterConditions = MultiGauge.builder("heliograph.cluster.condition")
            .description("1 for each condition of a cluster")
            .register(registry);
    private final MultiGauge problems = MultiGauge.builder("heliograph.problem")
            .description("1 for each problem that heliograph status shows on this node")
            .register(registry);
    private final MultiGauge namedMasters = MultiGauge.builder("heliograph.named.master")
            .description("The master that a data centre names; 1 if it is an old master, otherwise 0")
            .register(registry);
    private final MultiGauge readiness = MultiGauge.builder("heliograph.failover.ready")
            .description("1 if the cluster would fail over now, 0 if that is blocked")
            .register(registry);
    private final MultiGauge outage = MultiGauge.builder("heliograph.last.outage.seconds")
            .description("How long writes stopped in the cluster's last switchover or failover")
            .register(registry);
    private final MultiGauge lag = MultiGauge.builder("heliograph.replication.lag.seconds")
            .description("Replication lag of each monitored replica; NaN if unknown")
            .register(registry);
    private volatile Supplier<Map<String, Map<HostPort, Integer>>> lags = Map::of;
    private Supplier<Health> health = () -> Health.of(List.of(), List.of());
    private Supplier<Map<String, ClusterStatus>> topology = Map::of;
    private Predicate<String> isAutomatic = alias -> false;
    private final Map<MultiGauge, ToDoubleFunction<StoreStatus>> storeGauges = new LinkedHashMap<>();
    private Supplier<List<StoreStatus>> stores = List::of;
    private final long started = System.currentTimeMillis();
    private Supplier<List<MasterChange>> masterChanges = List::of;
    private Predicate<String> isRegistered = alias -> true;
    private LongSupplier rejectedLogins = () -> 0;
    private long countedRevision;
    private final List<Counter> uncounted = new ArrayList<>();

    public Metrics() {
        Gauge.builder("heliograph.build.info", () -> 1)
                .description("Always 1; the labels contain the versions")
                .tags("version", Version.TEXT, "java", String.valueOf(System.getProperty("java.version")))
                .register(registry);
        leaderChanges = Counter.builder("heliograph.leader.changes")
                .description("New leaders, and new terms of the same leader, that this node saw")
                .register(registry);
        FunctionCounter.builder("heliograph.rejected.logins", this, Metrics::rejectedLogins)
                .description("Requests whose token, password or client certificate was rejected")
                .register(registry);
        // an alert on the first rejection needs the 0 before it
        notifications("accepted");
        notifications("rejected");
        notifications("failed");
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
    }

    /** Adds {@code jvm_gc_pause_seconds}, and logs long pauses, until the caller closes the result. */
    public GcPauses watchGcPauses(Duration electionTimeout) {
        return new GcPauses(registry, electionTimeout);
    }

    /** Counts a new leader, or a new term of the same one. */
    public void leaderChanged() {
        leaderChanges.increment();
    }

    /** Counts a notification that was {@code accepted} or {@code rejected}, or an attempt that {@code failed}. */
    public void notified(String result) {
        notifications(result).increment();
    }

    private Counter notifications(String result) {
        return Counter.builder("heliograph.notifications")
                .description(
                        "Notifications that receivers have accepted or permanently rejected, and attempts that failed")
                .tags("result", result)
                .register(registry);
    }

    /** Counts a completed HTTP request. */
    public void requestCompleted(int status) {
        Counter.builder("heliograph.http.requests")
                .description("Completed HTTP requests")
                .tags("status", Integer.toString(status))
                .register(registry)
                .increment();
    }

    /** Adds the number of requests whose credentials were rejected. */
    public synchronized void watchRejectedLogins(LongSupplier count) {
        rejectedLogins = count;
    }

    private synchronized long rejectedLogins() {
        return rejectedLogins.getAsLong();
    }

    /** Adds the counts of dropped log lines. */
    public void watchLog(LogOutput output) {
        droppedLines("audit", output, LogOutput::droppedAuditLines);
        droppedLines("other", output, LogOutput::droppedOtherLines);
    }

    private void droppedLines(String kind, LogOutput output, ToDoubleFunction<LogOutput> count) {
        FunctionCounter.builder("heliograph.log.dropped.lines", output, count)
                .description("Log lines that were dropped, because the output was blocked or failed")
                .tag("kind", kind)
                .register(registry);
    }

    /** Adds the metrics of the Raft group. */
    public void watchRaft(Supplier<RaftStatus> status) {
        raftGauge("heliograph.raft.term", "Current Raft term", status, RaftStatus::term);
        raftGauge("heliograph.raft.commit.index", "Highest committed index", status, RaftStatus::commitIndex);
        raftGauge("heliograph.raft.applied.index", "Highest applied index", status, RaftStatus::lastApplied);
        raftGauge(
                "heliograph.raft.snapshot.index",
                "Index of the newest snapshot on disk",
                status,
                RaftStatus::snapshotIndex);
        raftGauge("heliograph.raft.is.leader", "1 on the leader", status, now -> now.isLeader() ? 1 : 0);
        raftGauge("heliograph.raft.has.quorum", "1 with a quorum", status, now -> now.hasQuorum() ? 1 : 0);
    }

    private void raftGauge(String name, String help, Supplier<RaftStatus> status, ToDoubleFunction<RaftStatus> value) {
        Gauge.builder(name, status, source -> value.applyAsDouble(source.get()))
                .description(help)
                .strongReference(true)
                .register(registry);
    }

    /** Adds the number of requests that wait for a delivery. */
    public void watchWaits(IntSupplier waits) {
        Gauge.builder("heliograph.delivery.waits", waits, IntSupplier::getAsInt)
                .description("Requests that wait for delivery to this node's stores")
                .strongReference(true)
                .register(registry);
    }

    /**
     * Adds the expiry time of a certificate.
     *
     * @param use value of the label {@code use}
     * @param expiry called for each scrape; empty if unknown
     */
    public void watchCertificate(String use, Supplier<Optional<Instant>> expiry) {
        Gauge.builder(
                        "heliograph.certificate.expiry.timestamp.seconds",
                        expiry,
                        source -> source.get()
                                .map(at -> (double) at.getEpochSecond())
                                .orElse(Double.NaN))
                .description("Expiry time of the certificate in seconds since 1970")
                .tags("use", use)
                .strongReference(true)
                .register(registry);
    }

    /** Adds the problems of the group, and the master that each data centre names. The source must query no node. */
    public synchronized void watchHealth(Supplier<Health> source) {
        health = source;
    }

    /**
     * Adds the readiness of monitored clusters.
     *
     * @param statuses by alias
     * @param hasAutoFailover whether the cluster with this alias has automatic failover on, even if paused
     */
    public synchronized void watchTopology(
            Supplier<Map<String, ClusterStatus>> statuses, Predicate<String> hasAutoFailover) {
        topology = statuses;
        isAutomatic = hasAutoFailover;
    }

    /**
     * Adds the replication lag.
     *
     * @param seconds by alias and replica; negative if unknown
     */
    public void watchLags(Supplier<Map<String, Map<HostPort, Integer>>> seconds) {
        lags = seconds;
    }

    /** Adds the metrics of all stores. Stores may be added and removed later. */
    public synchronized void watchStores(Supplier<List<StoreStatus>> statuses) {
        stores = statuses;
        storeGauge(
                "heliograph.store.lag.seconds",
                "Age of the oldest write set that is not delivered",
                status -> status.lagMillis() / 1000.0);
        storeGauge("heliograph.store.pending", "Write sets that are not delivered", StoreStatus::pending);
        storeGauge(
                "heliograph.store.drifted", "Write sets that differed at the last drift check", StoreStatus::drifted);
        storeGauge(
                "heliograph.store.problem",
                "1 while the store has an error, which heliograph status shows",
                status -> status.lastError().isEmpty() ? 0 : 1);
        storeGauge(
                "heliograph.store.unverified.seconds",
                "Time since the last successful drift check",
                status -> status.sinceVerified()
                        .map(since -> since.toMillis() / 1000.0)
                        .orElse(Double.NaN));
        storeGauge(
                "heliograph.store.up",
                "0 while the store does not respond",
                status -> status.state() == StoreStatus.State.DOWN ? 0 : 1);
        storeGauge(
                "heliograph.store.parked",
                "1 while the store rejects some write sets",
                status -> status.state() == StoreStatus.State.PARKED ? 1 : 0);
        storeGauge(
                "heliograph.store.fenced",
                "1 while the store holds newer revisions and rejects ours",
                status -> status.state() == StoreStatus.State.FENCED ? 1 : 0);
    }

    private void storeGauge(String name, String help, ToDoubleFunction<StoreStatus> value) {
        storeGauges.put(MultiGauge.builder(name).description(help).register(registry), value);
    }

    /**
     * Adds the number of master changes since this node started.
     *
     * @param history oldest first
     * @param isRegistered whether a cluster has this alias now; the series of other aliases are removed
     */
    public synchronized void watchHistory(Supplier<List<MasterChange>> history, Predicate<String> isRegistered) {
        this.isRegistered = isRegistered;
        masterChanges = history;
    }

    /**
     * A change is counted one scrape after its series is created: Prometheus does not see the increase of a counter
     * that first appears with 1.
     */
    private void updateMasterChanges() {
        uncounted.forEach(Counter::increment);
        uncounted.clear();
        long counted = countedRevision; // the changes of one log entry share a revision
        for (MasterChange change : masterChanges.get()) {
            if (change.revision().value() > counted && change.decidedAt() >= started) {
                countedRevision = Math.max(countedRevision, change.revision().value());
                uncounted.add(Counter.builder("heliograph.master.changes")
                        .description("Master changes, by kind and by the name of the caller")
                        .tags("cluster", change.alias(), "kind", change.kind().text())
                        .tags("by", change.by().isEmpty() ? "heliograph" : SafeText.line(change.by()))
                        .register(registry));
            }
        }
    }

    private void updateOutages() {
        Map<Tags, MultiGauge.Row<?>> newest = new HashMap<>();
        for (MasterChange change : masterChanges.get()) {
            Tags tags = Tags.of("cluster", change.alias(), "kind", change.kind().text());
            Step.outageMillis(change.timeline())
                    .filter(millis -> isRegistered.test(change.alias()))
                    .ifPresent(millis -> newest.put(tags, MultiGauge.Row.of(tags, millis / 1000.0)));
        }
        outage.register(newest.values(), true);
    }

    private void updateProblems(Health now) {
        problems.register(
                rowsOf(now.problems().stream()
                        .map(problem -> tagsOf(problem)
                                .and(
                                        "node",
                                        nameOf(problem, Subject.Type.NODE),
                                        "store",
                                        problem.subject().store(),
                                        // Prometheus renames a label that its target has, too, so the alert rules rely
                                        // on this one
                                        "subject",
                                        problem.subject().type().name().toLowerCase(Locale.ROOT) + "/"
                                                + (problem.subject().type() == Subject.Type.GROUP
                                                        ? ""
                                                        : problem.subject().name())))),
                true);
        clusterConditions.register(
                rowsOf(now.problems().stream()
                        .flatMap(Problem::flatten)
                        .filter(problem -> problem.subject().type() == Subject.Type.CLUSTER)
                        .map(Metrics::tagsOf)),
                true);
    }

    private static Tags tagsOf(Problem problem) {
        return Tags.of(
                "condition",
                problem.condition().kind().text(),
                "severity",
                problem.severity().text(),
                "cluster",
                nameOf(problem, Subject.Type.CLUSTER));
    }

    /** Empty for a subject of another type. Prometheus treats an empty label as absent. */
    private static String nameOf(Problem problem, Subject.Type type) {
        return problem.subject().type() == type ? problem.subject().name() : "";
    }

    private static List<MultiGauge.Row<?>> rowsOf(Stream<Tags> series) {
        return series.distinct()
                .<MultiGauge.Row<?>>map(tags -> MultiGauge.Row.of(tags, 1))
                .toList();
    }

    private void updateNamedMasters(Health now) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        for (ClusterReport cluster : now.clusters()) {
            for (NamedMaster named : cluster.named()) {
                String master =
                        Objects.toString(named.master(), named.state() == NamedMaster.State.NONE ? "none" : "unknown");
                rows.add(MultiGauge.Row.of(
                        Tags.of("cluster", cluster.alias(), "data_centre", named.dataCentre(), "master", master),
                        named.state() == NamedMaster.State.OLD ? 1 : 0));
            }
        }
        namedMasters.register(rows, true);
    }

    private void updateReadiness() {
        List<MultiGauge.Row<?>> ready = new ArrayList<>();
        topology.get().forEach((alias, status) -> {
            if (status.readiness() != null && isRegistered.test(alias)) {
                Tags tags = Tags.of("cluster", alias, "auto", String.valueOf(isAutomatic.test(alias)));
                ready.add(MultiGauge.Row.of(tags, status.readiness() instanceof Readiness.Ready ? 1 : 0));
            }
        });
        readiness.register(ready, true);
    }

    private void updateLags() {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        Maps.filterKeys(lags.get(), isRegistered::test)
                .forEach((alias, replicas) -> replicas.forEach((server, seconds) -> rows.add(MultiGauge.Row.of(
                        Tags.of("cluster", alias, "server", server.toString()), seconds < 0 ? Double.NaN : seconds))));
        lag.register(rows, true);
    }

    private void updateStores() {
        List<StoreStatus> now = stores.get();
        // Start each counter at 0: Prometheus does not see the increase of a counter that first appears with 1
        now.forEach(status -> List.of(CounterKind.values()).forEach(kind -> counter(kind, status.name())));
        storeGauges.forEach((gauge, value) -> gauge.register(
                now.stream()
                        .map(status -> MultiGauge.Row.of(Tags.of("store", status.name()), value.applyAsDouble(status)))
                        .toList(),
                true));
    }

    @Override
    public void attempted(String store, StoreResult.Type result) {
        Counter.builder("heliograph.store.writes")
                .description("Attempts to write a write set, by result")
                .tags("store", store, "result", result.name().toLowerCase(Locale.ROOT))
                .register(registry)
                .increment();
        if (result == StoreResult.Type.FENCED) {
            counter(CounterKind.FENCED, store).increment();
        }
    }

    @Override
    public void drifted(String store) {
        counter(CounterKind.DRIFTED, store).increment();
    }

    @Override
    public void repaired(String store) {
        counter(CounterKind.REPAIRED, store).increment();
    }

    private Counter counter(CounterKind kind, String store) {
        return Counter.builder(kind.name)
                .description(kind.help)
                .tags("store", store)
                .register(registry);
    }

    @Override
    public void arrived(String store, Duration duration) {
        Timer.builder("heliograph.master.delivery")
                .description("Time from a master change until its delivery to the store")
                .tags("store", store)
                .serviceLevelObjectives(BUCKETS)
                .register(registry)
                .record(duration);
    }

    @Override
    public void took(String store, Duration duration) {
        Timer.builder("heliograph.store.write.duration")
                .description("Duration of one call to the store, which writes a batch of write sets")
                .tags("store", store)
                .serviceLevelObjectives(BUCKETS)
                .register(registry)
                .record(duration);
    }

    /**
     * All metrics in the Prometheus text format. One at a time: a scrape replaces gauges, which another would miss or
     * see twice.
     */
    public synchronized String scrape() {
        updateStores();
        Health now = health.get();
        updateProblems(now);
        updateNamedMasters(now);
        updateReadiness();
        updateLags();
        updateMasterChanges();
        updateOutages();
        removeObsolete();
        return registry.scrape();
    }

    /** Compares the labels with the state, so that it does not matter how a cluster or a store went away. */
    private void removeObsolete() {
        List<Meter> meters = registry.getMeters();
        List<String> storeNames = stores.get().stream().map(StoreStatus::name).toList();
        for (Meter meter : meters) {
            if (meter.getId().getType() == Meter.Type.GAUGE) {
                continue; // each scrape replaces their rows, and would not notice that one has been removed here
            }
            String cluster = meter.getId().getTag("cluster");
            String store = meter.getId().getTag("store");

            boolean isOfRemovedStore = store != null && !storeNames.contains(store);
            if ((cluster != null && !isRegistered.test(cluster)) || isOfRemovedStore) {
                registry.remove(meter);
            }
        }
    }
}
