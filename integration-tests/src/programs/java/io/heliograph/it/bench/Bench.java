package io.heliograph.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.bench.RawConsul.Writes;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.KubernetesApiServer;
import io.heliograph.it.servers.ProcessLogs;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.DoubleConsumer;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Measures three daemons with a Consul each, and the raw limit: the time that a minimal client needs for the same
 * writes.
 */
public final class Bench implements AutoCloseable {
    static final List<String> IDS = List.of("dc1", "dc2", "dc3");
    static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("bench.timeout", 600));
    static final String JAVA_OPTIONS = "HELIOGRAPH_JAVA_OPTS";
    private static final int DARK_FLEET = 300;
    private static final int CLIENTS = 8;
    private static final int MASS = 1_000;
    /** Number of samples for the median of an operation that takes about a second. */
    static final int SAMPLES = 9;

    /** Number of rounds in which the nodes and the minimal client publish all clusters. */
    private static final int ROUNDS = 3;

    /** Each status request costs time on the measured node, because the node counts its pending write sets. */
    private static final Duration POLL = Duration.ofMillis(100);

    /** Pause before each publish: changes of master are rare, so the machine is usually idle before one. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    /** Time that a group idles before it is measured, and duration of the measurement. */
    static final Duration REST = Duration.ofSeconds(30);

    private static final int FSYNC_BYTES = 512;

    private final Map<String, ConsulServer> consuls = new LinkedHashMap<>();
    private final List<ConsulServer> frozen = new ArrayList<>();
    final HeliographGroup group;
    private final Report report;

    Bench(Report report, Map<String, Object> topology) {
        this.report = report;
        for (String id : IDS) {
            consuls.put(id, startConsul(id));
        }
        var builder = groupBuilder().topology(topology);
        consuls.forEach((id, consul) -> builder.storeFor(id, Stores.consul("consul", consul)));
        group = builder.start();
    }

    /** Short aliases would make transactions smaller than they are in practice. */
    static String alias(int cluster) {
        return String.format(Locale.ROOT, "cluster-%05d", cluster);
    }

    /** A Consul that accepts the connections of a {@link Burst}; its default limit is 200 from one address. */
    static ConsulServer startConsul(String id) {
        return ConsulServer.start(id, FreePorts.next(), "", List.of("limits { http_max_conns_per_client = 10000 }"));
    }

    /** Nodes that log their garbage collections, and get the JVM options of this process's environment. */
    static GroupBuilder groupBuilder() {
        String options = "-Xlog:gc:stdout:utctime " + System.getenv().getOrDefault(JAVA_OPTIONS, "");
        return HeliographGroup.builder().environment(Map.of(JAVA_OPTIONS, options));
    }

    /**
     * Prints the table, and exits with 1 if a part has failed. The other options of {@code bench.sh} are system
     * properties, such as {@code bench.timeout}.
     *
     * @param arguments the values of {@code --clusters}, {@code --publishes}, {@code --parts} and {@code --logs}
     */
    public static void main(String[] arguments) {
        int[] given = Arrays.stream(arguments[0].split(","))
                .mapToInt(Integer::parseInt)
                .toArray();
        int most = IntStream.of(given).max().orElseThrow();
        int[] counts = IntStream.of(given[0], most).distinct().toArray();
        IntUnaryOperator fleet = usual -> given.length == 1 ? most : Math.min(most, usual);
        int publishes = Integer.parseInt(arguments[1]);
        List<String> parts = List.of(arguments[2].split(","));
        Report report = new Report();
        Map<String, Report.Part> runs = new LinkedHashMap<>();
        for (String part : parts) {
            switch (part) {
                case "single" -> runs.put(part, () -> measureSingle(report, counts, publishes));
                case "mass" -> runs.put(part, () -> measureMass(report, most));
                case "hook" -> runs.put(part, () -> HookBench.measure(report));
                case "bulk" -> runs.put(part, () -> BulkBench.measure(report, Math.min(most, MASS)));
                case "growth" -> runs.put(part, () -> measureGrowth(report, most));
                case "detected", "monitoring" ->
                    runs.put("monitored", () -> measureMonitored(report, Math.min(most, MASS), parts));
                case "work" -> runs.put(part, () -> measureWork(report));
                case "failovers" ->
                    IntStream.of(MASS / 10, MASS)
                            .map(fleet)
                            .forEach(count -> runs.put(
                                    part + "-" + count,
                                    () -> FailoverBench.measure(report, count, FailoverBench.Fault.DEAD_MASTERS)));
                case "dark" ->
                    runs.put(
                            part,
                            () -> FailoverBench.measure(
                                    report, fleet.applyAsInt(DARK_FLEET), FailoverBench.Fault.DARK_DATA_CENTRE));
                case "evacuation" -> runs.put(part, () -> measureEvacuation(report, Math.min(most, 100)));
                case "discovery" -> runs.put(part, () -> DiscoveryBench.measure(report, Math.min(most, MASS)));
                case "interfaces" ->
                    runs.put(
                            part,
                            () -> InterfacesBench.measure(
                                    report,
                                    IntStream.concat(IntStream.of(10), IntStream.of(counts))
                                            .distinct()
                                            .toArray()));
                case "capacity" -> runs.put(part, () -> measureCapacity(report, most));
                case "etcd" -> runs.put(part, () -> measureEtcd(report, counts[0], publishes));
                case "kubernetes" -> runs.put(part, () -> measureKubernetes(report, counts[0], publishes));
                default -> throw new IllegalArgumentException("unknown part " + part);
            }
        }
        runs.forEach((name, run) -> {
            ProcessLogs.keepIn(Path.of(arguments[3], name));
            report.attempt(name, run);
        });
        report.print(System.out);
        System.exit(report.hasFailed() ? 1 : 0);
    }

    private static void measureMass(Report report, int count) throws Exception {
        try (Bench bench = new Bench(report, Map.of())) {
            bench.register(count);
            bench.measureMassPublish(Math.min(count, MASS));
            bench.measurePublishAfterRestart(count);
        }
    }

    private static void measureGrowth(Report report, int most) throws Exception {
        try (Bench bench = new Bench(report, Map.of())) {
            for (int count = 100; count <= most; count = count == 10_000 ? 50_000 : 10 * count) {
                bench.measureSize(count);
            }
        }
    }

    private static void measureWork(Report report) throws Exception {
        try (MonitoringBench bench = new MonitoringBench(report, 1)) {
            bench.measureWork();
        }
    }

    private static void measureEvacuation(Report report, int count) throws Exception {
        try (MonitoringBench fleet = new MonitoringBench(report, count)) {
            fleet.measureEvacuation();
        }
    }

    private static void measureCapacity(Report report, int count) throws Exception {
        try (MonitoringBench bench = new MonitoringBench(report, count)) {
            report.add("first `heliograph apply` of " + count + " monitored clusters", bench.apply(false));
            bench.measureCapacity();
        }
    }

    private static void measureEtcd(Report report, int count, int publishes) throws Exception {
        try (RawEtcd one = new RawEtcd();
                RawEtcd two = new RawEtcd();
                RawEtcd three = new RawEtcd()) {
            new StoreBench(List.of(one, two, three)).measure(report, "etcd", count, publishes);
        }
    }

    private static void measureKubernetes(Report report, int count, int publishes) throws Exception {
        try (KubernetesApiServer server = KubernetesApiServer.start()) {
            new StoreBench(List.of(
                            new RawKubernetes(server, "dc1"),
                            new RawKubernetes(server, "dc2"),
                            new RawKubernetes(server, "dc3")))
                    .measure(report, "Kubernetes", count, publishes);
        }
    }

    private static void measureSingle(Report report, int[] counts, int publishes) throws Exception {
        try (Bench bench = new Bench(report, Map.of())) {
            bench.measureNewGroup();
            bench.measureCommand(number -> List.of("status"));
            bench.measureCommand(number -> List.of("publish", alias(0), "127.0.0.2:" + (1 + number)));
            for (int count : counts) {
                bench.measurePublish(count);
            }
            bench.measurePublishes("one publish visible in all three", publishes, PAUSE);
            bench.measurePublishes("publishes without a pause, visible in all three", publishes, Duration.ZERO);
            for (int callers : new int[] {1, 8, 32}) {
                if (callers <= counts[counts.length - 1]) {
                    bench.measureCallers(callers, Math.max(1, 4 * publishes / callers));
                }
            }
            bench.measureCatchUp(counts[counts.length - 1]);
            bench.measureRestart(counts[counts.length - 1]);
        }
    }

    HeliographNode leader() {
        return group.awaitLeader();
    }

    static double seconds(long fromNanos) {
        return (System.nanoTime() - fromNanos) / 1e9;
    }

    static void progress(String text) {
        System.err.println("bench: " + text);
    }

    static void checkTimeout(long startedNanos, String what) {
        if (seconds(startedNanos) > TIMEOUT.toSeconds()) {
            throw new IllegalStateException(what + " after " + TIMEOUT.toSeconds() + " s");
        }
    }

    /** Freezes a node and its Consul, so that their connections stay open and silent. */
    void freeze(HeliographNode node) {
        node.pause();
        consuls.get(node.id()).pause();
        frozen.add(consuls.remove(node.id()));
    }

    private void register(int count) {
        long started = System.nanoTime();
        inParallel(IntStream.range(0, CLIENTS)
                .<Callable<Void>>mapToObj(client -> () -> {
                    HeliographNode leader = leader();
                    for (int i = client; i < count; i += CLIENTS) {
                        JsonResponse response =
                                leader.put("/v1/clusters/" + alias(i), Map.of("master", "127.0.0.1:3306"));
                        while (response.status() >= 500) {
                            checkTimeout(started, alias(i) + " is not registered");
                            leader = leader();
                            response = leader.put("/v1/clusters/" + alias(i), Map.of("master", "127.0.0.1:3306"));
                        }
                        response.orThrow();
                    }
                    return null;
                })
                .toList());
        awaitDelivered(group.nodes());
    }

    static void inParallel(List<Callable<Void>> tasks) {
        List<CompletableFuture<Void>> running = new ArrayList<>();
        for (Callable<Void> task : tasks) {
            CompletableFuture<Void> done = new CompletableFuture<>();
            new Thread(() -> {
                        try {
                            done.complete(task.call());
                        } catch (Exception | AssertionError e) {
                            done.completeExceptionally(e);
                        }
                    })
                    .start();
            running.add(done);
        }
        running.forEach(CompletableFuture::join);
    }

    static void awaitDelivered(Collection<HeliographNode> nodes) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInterval(POLL)
                .until(() -> nodes.stream().allMatch(Bench::isDelivered));
    }

    private static boolean isDelivered(HeliographNode node) {
        JsonNode status = node.get("/v1/node").orThrow();
        for (JsonNode store : status.path("stores")) {
            if (store.path("pending").asInt() > 0) {
                return false;
            }
        }
        return status.path("delivering").asBoolean();
    }

    private static void submitAll(HeliographNode leader) {
        leader.post("/v1/submit", Map.of()).orThrow();
    }

    /** Measures a group that has done almost nothing since its start. */
    private void measureNewGroup() throws Exception {
        register(1);
        progress("resting for " + REST.toSeconds() + " s");
        Thread.sleep(REST.toMillis());
        Duration before = cpuOf(leader());
        Thread.sleep(REST.toMillis());
        Duration used = cpuOf(leader()).minus(before);
        report.add("CPU of an idle leader", String.format("%.1f %%", 100.0 * used.toNanos() / REST.toNanos()));
        report.add("resident memory of an idle leader", residentMegabytes(leader()) + " MB");
        report.add("… without files, which the system can drop", megabytes(processOf(leader()), "RssAnon") + " MB");
        double ours = publishes(1, PAUSE, response -> {})[0];
        progress("resting for " + REST.toSeconds() + " s");
        report.add(
                "the first publish after the start, compared with that client",
                ours,
                rawInAll(1, REST, Writes.KEYS)[0]);
    }

    private void measureCommand(IntFunction<List<String>> words) {
        String endpoint = "--endpoint=" + leader().httpUri();
        double[] seconds = new double[SAMPLES];
        for (int i = 0; i < seconds.length; i++) {
            List<String> command = new ArrayList<>(words.apply(i));
            command.add(endpoint);
            long started = System.nanoTime();
            CliResult result = Distribution.cli(command);
            seconds[i] = seconds(started);
            if (result.exitCode() != 0) {
                throw new IllegalStateException(command + " failed: " + result.stderr());
            }
        }
        report.add("`heliograph " + words.apply(0).get(0) + "` without TLS, median", Report.format(median(seconds)));
    }

    /**
     * @param responses gets the seconds until each response, which comes after the commit
     */
    private double[] publishes(int count, Duration pause, DoubleConsumer responses) throws Exception {
        HeliographNode leader = leader();
        return secondsUntilVisible("mysql/master/" + alias(0), count, pause, master -> {
            long started = System.nanoTime();
            leader.put("/v1/clusters/" + alias(0) + "/master", Map.of("master", master))
                    .orThrow();
            responses.accept(seconds(started));
        });
    }

    /** Seconds that the minimal client needs for one fsync and a write to all three Consuls. */
    private double[] rawInAll(int count, Duration pause, Writes writes) throws Exception {
        List<RawConsul> all = rawClients(writes);
        Path file = Files.createTempFile("fsync", ".bin");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            return secondsUntilVisible(RawConsul.SINGLE_HEAD, count, pause, master -> {
                writeAndFsync(channel);
                inParallel(all.stream()
                        .<Callable<Void>>map(each -> () -> {
                            each.publishOne(RawConsul.SINGLE_HEAD, master);
                            return null;
                        })
                        .toList());
            });
        } finally {
            Files.delete(file);
        }
    }

    private void measurePublish(int count) throws Exception {
        progress("registering " + count + " clusters");
        register(count);
        progress("publishing " + count + " clusters");
        double[] responses = new double[ROUNDS];
        double[] ours = new double[ROUNDS];
        double[] keys = new double[ROUNDS];
        double[] services = new double[ROUNDS];
        Duration used = Duration.ZERO;
        for (int i = 0; i < ROUNDS; i++) {
            keys[i] = rawPublish(count, Writes.KEYS);
            services[i] = rawPublish(count, Writes.KEYS_AND_SERVICE);
            HeliographNode leader = leader();
            long former = lastRevision(consuls.get("dc1"));
            Duration before = cpuOfNodes();
            long started = System.nanoTime();
            submitAll(leader);
            responses[i] = seconds(started);
            ours[i] = secondsUntil(started, 5 * count, entry -> entry.flags() > former);
            used = used.plus(cpuOfNodes().minus(before));
            verifyServices(consuls.values(), count, former);
        }
        String title = "publish " + count + " clusters (five keys each) in three data centres, median of " + ROUNDS;
        report.add(title, median(ours), median(keys));
        report.add("… compared with a client that writes their services, too", median(ours), median(services));
        report.add("… until the caller has the response", Report.format(median(responses)));
        report.add("… CPU time of the three nodes, until 3 s later", Report.format(used.toNanos() / 1e9 / ROUNDS));
    }

    static long lastRevision(ConsulServer consul) {
        return consul.entries("mysql/master/").values().stream()
                .mapToLong(ConsulServer.Stored::flags)
                .max()
                .orElseThrow();
    }

    /**
     * Checks that each Consul has a newer service for each cluster: the nodes write keys without one if the catalog
     * fails.
     */
    static void verifyServices(Collection<ConsulServer> consuls, int count, long former) throws IOException {
        for (ConsulServer consul : consuls) {
            JsonNode node = new ObjectMapper().readTree(consul.call("GET", "/v1/catalog/node/heliograph-masters", ""));
            long current = node.findValues("revision").stream()
                    .filter(revision -> revision.asLong() > former)
                    .count();
            if (current != count) {
                throw new IllegalStateException(consul.url() + " has " + current + " of " + count + " services");
            }
        }
    }

    static double median(double[] values) {
        return Report.percentile(values, 0.5);
    }

    private List<RawConsul> rawClients(Writes writes) {
        return consuls.values().stream()
                .map(consul -> new RawConsul(consul, writes))
                .toList();
    }

    /** Seconds to write the same clusters to the three Consuls in parallel, without Heliograph. */
    double rawPublish(int count, Writes writes) {
        return RawConsul.publishInAll(consuls.values(), count, writes);
    }

    /**
     * @param pause pause before each publish
     */
    private void measurePublishes(String title, int count, Duration pause) throws Exception {
        progress("timing " + count + " publishes with pauses of " + pause.toMillis() + " ms");
        Duration before = cpuOfNodes();
        DoubleStream.Builder responses = DoubleStream.builder();
        double[] ours = publishes(count, pause, responses);
        Duration used = cpuOfNodes().minus(before);
        progress("timing the raw limit");
        Path file = Files.createTempFile("fsync", ".bin");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            RawConsul one = new RawConsul(consuls.get("dc1"), Writes.KEYS);
            double[] raw = new double[count];
            for (int i = 0; i < count; i++) {
                Thread.sleep(pause.toMillis());
                long started = System.nanoTime();
                writeAndFsync(channel);
                one.publishOne(RawConsul.SINGLE_HEAD, master(i));
                raw[i] = seconds(started);
            }
            report(title, ours, raw);
        } finally {
            Files.delete(file);
        }
        report("… compared with a client that writes to all three Consuls", ours, rawInAll(count, pause, Writes.KEYS));
        report.add(
                "… and the service, too, median",
                median(ours),
                median(rawInAll(count, pause, Writes.KEYS_AND_SERVICE)));
        report.add(
                "… until the caller has the response, median",
                Report.format(median(responses.build().toArray())));
        report.add("… CPU time of the three nodes for each", Report.format(used.toNanos() / 1e9 / count));
    }

    Duration cpuOfNodes() {
        return group.nodes().stream().map(Bench::cpuOf).reduce(Duration.ZERO, Duration::plus);
    }

    private interface Publish {
        void accept(String master) throws IOException;
    }

    /** Seconds from each write until blocking queries on all three Consuls return it. */
    private double[] secondsUntilVisible(String head, int count, Duration pause, Publish publish) throws Exception {
        double[] seconds = new double[count];
        List<HeadWatch> watches = watch(head);
        for (int i = 0; i < count; i++) {
            Thread.sleep(pause.toMillis());
            long started = System.nanoTime();
            publish.accept(master(i));
            seconds[i] = Math.max(0, seenByAll(watches, master(i)) - started) / 1e9;
        }
        watches.forEach(HeadWatch::close);
        return seconds;
    }

    List<HeadWatch> watch(String head) {
        return consuls.values().stream()
                .map(consul -> new HeadWatch(consul, head))
                .toList();
    }

    static long seenByAll(List<HeadWatch> watches, String master) throws Exception {
        long seen = Long.MIN_VALUE;
        for (HeadWatch watch : watches) {
            seen = Math.max(seen, watch.awaitNanos(master));
        }
        return seen;
    }

    private static String master(int number) {
        return "127.0.0.1:" + (10_000 + number);
    }

    private static void writeAndFsync(FileChannel channel) throws IOException {
        channel.write(ByteBuffer.allocate(FSYNC_BYTES));
        channel.force(false);
    }

    private void report(String title, double[] ours, double[] raw) {
        report.add(title + ", median", median(ours), median(raw));
        report.add(title + ", 99 %", Report.percentile(ours, 0.99), Report.percentile(raw, 0.99));
    }

    /**
     * Each caller changes the master of its own cluster, and waits until all three Consuls have it before the next
     * change.
     */
    private void measureCallers(int callers, int count) {
        progress(callers + " callers, " + count + " publishes each");
        HeliographNode leader = leader();
        double ours = secondsPerCall(
                callers,
                count,
                (caller, master) -> leader.put(
                                "/v1/clusters/" + alias(caller) + "/master?wait=all", Map.of("master", master))
                        .orThrow());
        List<RawConsul> all = rawClients(Writes.KEYS);
        double raw = secondsPerCall(
                callers,
                count,
                (caller, master) -> inParallel(all.stream()
                        .<Callable<Void>>map(each -> () -> {
                            each.publishOne(RawConsul.head(caller), master);
                            return null;
                        })
                        .toList()));
        report.add("time per publish with " + callers + " callers, compared with that client", ours, raw);
    }

    private static double secondsPerCall(int callers, int count, BiConsumer<Integer, String> call) {
        long started = System.nanoTime();
        inParallel(IntStream.range(0, callers)
                .<Callable<Void>>mapToObj(caller -> () -> {
                    for (int i = 0; i < count; i++) {
                        call.accept(caller, master(i));
                    }
                    return null;
                })
                .toList());
        return seconds(started) / (callers * count);
    }

    private void measureCatchUp(int count) {
        progress("catching up with " + count + " write sets");
        HeliographNode follower = group.others(leader()).get(0);
        follower.kill9();
        submitAll(leader());
        awaitDelivered(group.others(follower));
        long started = System.nanoTime();
        follower.launch();
        follower.awaitLive();
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(() ->
                        follower.get("/v1/node").orThrow().path("delivering").asBoolean());
        double untilDelivering = seconds(started);
        awaitDelivered(List.of(follower));
        double total = seconds(started);
        long rawStarted = System.nanoTime();
        new RawConsul(consuls.get(follower.id()), Writes.KEYS).publish(count);
        report.add(
                "catch up with " + count + " write sets, from the start of delivery",
                total - untilDelivering,
                seconds(rawStarted));
        report.add("… from the start of the process", String.format("%.2f s", total));
    }

    private void measureRestart(int count) {
        progress("restarting with " + 5 * count + " keys");
        HeliographNode node = group.others(leader()).get(0);
        node.post("/v1/snapshots", Map.of()).orThrow();
        node.kill9();
        long started = System.nanoTime();
        node.launch();
        node.awaitLive();
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> node.get("/health/ready").status() == 200);
        report.add("restart with " + 5 * count + " keys, until ready", String.format("%.2f s", seconds(started)));
        awaitDelivered(List.of(node));
        report.add("… until all stores are compared with the state", String.format("%.2f s", seconds(started)));
        report.add("resident memory of a node with " + 5 * count + " keys", residentMegabytes(leader()) + " MB");
    }

    /**
     * Hooks call all three nodes at the same moment, each on a connection of its own, and repeat a call that is
     * refused.
     */
    private void measureMassPublish(int count) throws Exception {
        progress(count + " publishes at once");
        List<URI> nodes = group.nodes().stream().map(HeliographNode::httpUri).toList();
        String master = "127.0.0.1:4444";
        Burst burst = new Burst(Burst.publishes(nodes, count, master));
        long started = System.nanoTime();
        double accepted = burst.send();
        double visible = secondsUntil(started, count, entry -> entry.value().equals(master));
        report.add(
                count + " publishes at once, until the last is accepted",
                String.format("%.2f s, %d calls refused", accepted, burst.refused()));
        report.add(
                "… until all are in all three Consuls, compared with separate transactions",
                visible,
                RawConsul.separateTransactions(consuls.values(), count, Writes.KEYS_AND_SERVICE)
                        .send());
    }

    /** Seconds from a time until {@code count} keys are new in each Consul. */
    double secondsUntil(long started, int count, Predicate<ConsulServer.Stored> isNew) throws Exception {
        return LastWrite.secondsUntil(consuls.values(), started, count, isNew);
    }

    /** What a group of this many clusters costs while nothing happens, and when a node restarts. */
    private void measureSize(int count) throws Exception {
        progress(count + " clusters");
        register(count);
        HeliographNode leader = leader();
        HeliographNode follower = group.others(leader).get(0);
        Thread.sleep(REST.toMillis());
        Duration leading = cpuOf(leader);
        Duration following = cpuOf(follower);
        Thread.sleep(REST.toMillis());
        report.add(
                count + " clusters: idle CPU of the leader, of a follower",
                String.format(
                        "%.1f %%, %.1f %%",
                        100.0 * cpuOf(leader).minus(leading).toNanos() / REST.toNanos(),
                        100.0 * cpuOf(follower).minus(following).toNanos() / REST.toNanos()));
        report.add("… resident memory of the leader", residentMegabytes(leader) + " MB");
        long listed = System.nanoTime();
        int length = leader.get("/v1/clusters").orThrow().toString().length();
        report.add("… list all clusters", String.format("%.0f ms, %d KB", 1000 * seconds(listed), length / 1000));
        follower.kill9();
        long restarted = System.nanoTime();
        follower.launch();
        follower.awaitLive();
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInterval(POLL)
                .until(() -> follower.get("/health/ready").status() == 200);
        double ready = seconds(restarted);
        awaitDelivered(List.of(follower));
        report.add(
                "… restart until ready, until compared with the stores",
                String.format("%.1f s, %.1f s", ready, seconds(restarted)));
    }

    private static Duration cpuOf(HeliographNode node) {
        return processOf(node).info().totalCpuDuration().orElseThrow();
    }

    private void measurePublishAfterRestart(int count) throws Exception {
        progress("a publish after a restart with " + count + " clusters");
        HeliographNode node = group.others(leader()).get(0);
        try (HeadWatch own = new HeadWatch(consuls.get(node.id()), "mysql/master/" + alias(0));
                HeadWatch other = new HeadWatch(consuls.get(leader().id()), "mysql/master/" + alias(0))) {
            node.kill9();
            long restarted = System.nanoTime();
            node.launch();
            node.awaitLive();
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() ->
                            node.get("/v1/node").orThrow().path("delivering").asBoolean());
            long started = System.nanoTime();
            leader().put("/v1/clusters/" + alias(0) + "/master", Map.of("master", "127.0.0.1:5555"))
                    .orThrow();
            report.add(
                    "a publish right after a restart with " + count + " clusters, in that data centre",
                    (own.awaitNanos("127.0.0.1:5555") - started) / 1e9,
                    (other.awaitNanos("127.0.0.1:5555") - started) / 1e9);
            awaitDelivered(List.of(node));
            report.add("… until all its stores are compared", String.format("%.2f s", seconds(restarted)));
        }
    }

    /** Monitored clusters whose masters all die at the same moment. No tool calls Heliograph. */
    private static void measureMonitored(Report report, int count, List<String> parts) throws Exception {
        try (MonitoringBench bench = new MonitoringBench(report, count)) {
            report.add("first `heliograph apply` of " + count + " monitored clusters", bench.apply(false));
            if (parts.contains("monitoring")) {
                bench.measureCpu();
            }
            if (parts.contains("detected")) {
                bench.measurePromotions();
            }
        }
    }

    static void measureRest(Report report, HeliographNode leader, String what) throws Exception {
        ProcessHandle process = processOf(leader);
        Duration before = process.info().totalCpuDuration().orElseThrow();
        Thread.sleep(REST.toMillis());
        Duration used = process.info().totalCpuDuration().orElseThrow().minus(before);
        report.add(
                what,
                String.format(
                        "%.1f %%, %d open files, %d threads",
                        100.0 * used.toNanos() / REST.toNanos(), count(process, "fd"), count(process, "task")));
    }

    private static int count(ProcessHandle process, String directory) {
        return Path.of("/proc", Long.toString(process.pid()), directory)
                .toFile()
                .list()
                .length;
    }

    static ProcessHandle processOf(HeliographNode node) {
        String config = node.configFile().toString();
        return ProcessHandle.allProcesses()
                .filter(process -> commandLine(process).contains(config))
                .max(Comparator.comparing(Bench::residentMegabytes))
                .orElseThrow();
    }

    private static long residentMegabytes(HeliographNode node) {
        return residentMegabytes(processOf(node));
    }

    private static String commandLine(ProcessHandle process) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(process.pid()), "cmdline"));
        } catch (IOException e) {
            return "";
        }
    }

    private static long residentMegabytes(ProcessHandle process) {
        return megabytes(process, "VmRSS");
    }

    private static long megabytes(ProcessHandle process, String field) {
        try (var lines = Files.lines(Path.of("/proc", Long.toString(process.pid()), "status"))) {
            return lines.filter(line -> line.startsWith(field + ":"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")) / 1024)
                    .findFirst()
                    .orElse(0);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    @Override
    public void close() {
        group.close();
        frozen.forEach(ConsulServer::close);
        consuls.values().forEach(ConsulServer::close);
    }
}
