package io.heliograph.it.bench;

import static io.heliograph.it.bench.Bench.REST;
import static io.heliograph.it.bench.Bench.progress;
import static io.heliograph.it.bench.Bench.seconds;

import io.heliograph.it.bench.FakeServerHost.Order;
import io.heliograph.it.bench.RawConsul.Writes;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.NoResponseException;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.regex.MatchResult;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Measures three nodes that monitor clusters of {@link FakeDatabases}. */
final class MonitoringBench implements AutoCloseable {

    /** How long a failover tool needs to notice a dead master. */
    private static final Duration PROMOTION = Duration.ofSeconds(2);

    /** In this time, an old master rejoins, and every node probes every server. */
    private static final Duration SETTLING = Duration.ofSeconds(6);

    private static final int SOME_CLUSTERS_FAILED = 5;
    private static final int MAX_APPLY_RUNS = 5;

    private final Report report;
    private final int count;
    private final Path password = Files.writeString(Files.createTempFile("password", ""), "any");
    final FakeDatabases databases;
    final Bench bench;

    MonitoringBench(Report report, int count) throws IOException {
        this.report = report;
        this.count = count;
        this.databases = new FakeDatabases(count);
        Map<String, Object> login = Map.of("user", "any", "password-file", password.toString());
        this.bench = new Bench(report, Map.of("mysql", login, "replication", login));
        bench.group.awaitNewestFormats();
    }

    /**
     * Registers the clusters with {@code heliograph apply}. Repeats it for the clusters that have failed, as an
     * operator would.
     *
     * @return its duration and the number of runs, for the report
     */
    String apply(boolean isAutomatic) throws IOException {
        return apply(isAutomatic, FakeDatabases::address);
    }

    /** @param server returns {@code HOST:PORT[@DC]} for the numbers of a cluster and of its server */
    String apply(boolean isAutomatic, BiFunction<Integer, Integer, String> server) throws IOException {
        progress("applying " + count + " clusters");
        String clusters = IntStream.range(0, count)
                .mapToObj(i -> "  %s: { servers: ['%s', '%s', '%s'], auto-failover: %s }\n"
                        .formatted(
                                Bench.alias(i),
                                server.apply(i, 1),
                                server.apply(i, 2),
                                server.apply(i, 3),
                                isAutomatic))
                .collect(Collectors.joining());
        Path file = Files.writeString(Files.createTempFile("clusters", ".yaml"), "clusters:\n" + clusters);
        long started = System.nanoTime();
        List<String> command = List.of(
                "apply", "--file=" + file, "--endpoint=" + bench.leader().httpUri());
        int runs = 0;
        CliResult result;
        do {
            result = Distribution.cli(command, Bench.TIMEOUT);
            runs++;
        } while (result.exitCode() == SOME_CLUSTERS_FAILED && runs < MAX_APPLY_RUNS);
        double seconds = seconds(started);
        Files.delete(file);
        if (result.exitCode() != 0) {
            throw new IllegalStateException("apply has failed: " + result.stderr());
        }
        return Report.format(seconds) + (runs > 1 ? ", in " + runs + " runs" : "");
    }

    void measureCpu() throws Exception {
        progress("resting for " + 4 * REST.toSeconds() + " s");
        Thread.sleep(3 * REST.toMillis());
        long entries = work().logEntries();
        Bench.measureRest(
                report, bench.leader(), "CPU of a leader that monitors " + count + " clusters of three servers");
        report.add("… log entries meanwhile", Long.toString(work().logEntries() - entries));
        databases.order(Order.STOP_REPLICATION, 0, count);
        progress("resting for " + 6 * REST.toSeconds() + " s with a condition in each cluster");
        Thread.sleep(5 * REST.toMillis());
        Bench.measureRest(report, bench.leader(), "… while a replica of each has been stopped for minutes");
        databases.order(Order.START_REPLICATION, 0, count);
    }

    /** All servers are healthy, so that every condition is false. */
    void measureCapacity() throws Exception {
        progress("resting for " + 4 * REST.toSeconds() + " s");
        Thread.sleep(3 * REST.toMillis());
        Bench.measureRest(
                report, bench.leader(), "CPU of a leader that monitors " + count + " clusters of three servers");
        List<String> logs =
                bench.group.nodes().stream().map(HeliographNode::log).toList();
        List<MatchResult> conditions = logs.stream()
                .flatMap(log -> NodeLogs.CONDITION.matcher(log).results())
                .toList();
        long clusters =
                conditions.stream().map(found -> found.group(1)).distinct().count();
        report.add("… clusters for which any node has shown a condition", Long.toString(clusters));
        conditions.stream()
                .collect(Collectors.groupingBy(found -> found.group(2)))
                .values()
                .forEach(ofKind ->
                        progress(ofKind.size() + " like this: " + ofKind.get(0).group()));
        report.add(
                "… nodes that have reported an overload",
                Long.toString(logs.stream()
                        .filter(log -> log.contains("Probes are late"))
                        .count()));
    }

    /** Another tool promotes a replica, and the nodes detect that. */
    void measurePromotions() throws Exception {
        Thread.sleep(REST.toMillis());
        progress("monitored masters die, one at a time, then all");
        double[] single = new double[Math.min(Bench.SAMPLES, count)];
        for (int i = 0; i < single.length; i++) {
            List<HeadWatch> watches = bench.watch("mysql/master/" + Bench.alias(i));
            databases.order(Order.STOP_MASTER, i, i + 1);
            // at different moments between two probes
            Thread.sleep(PROMOTION.toMillis() + 23L * i);
            long started = System.nanoTime();
            databases.order(Order.PROMOTE, i, i + 1);
            single[i] = (Bench.seenByAll(watches, FakeDatabases.address(i, 2)) - started) / 1e9;
            watches.forEach(HeadWatch::close);
        }
        report.add(
                "a promotion without a hook, until it is in all three Consuls, median",
                Report.format(Report.percentile(single, 0.5)));
        progress("all other masters die");
        databases.order(Order.STOP_MASTER, single.length, count);
        Thread.sleep(PROMOTION.toMillis());
        long started = System.nanoTime();
        databases.order(Order.PROMOTE, single.length, count);
        double all = secondsUntilPublished(started, count);
        report.add("… " + (count - single.length) + " at once", all, bench.rawPublish(count, Writes.KEYS));
    }

    /** Runs the manual's loop twice for a data centre that has all masters, and fails unless each moves once. */
    void measureEvacuation() throws Exception {
        apply(true, (cluster, number) -> FakeDatabases.address(cluster, number) + "@dc" + number);
        awaitProtected();
        try (TestDirectory directory = TestDirectory.create("evacuation")) {
            for (String title : List.of("evacuating " + count + " clusters", "… and again")) {
                long started = System.nanoTime();
                ProcessBuilder loop = new ProcessBuilder(
                                "sh", "-ec", Documentation.block("docs/how-to/fleet.md", "Evacuate"))
                        .directory(directory.path().toFile())
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
                loop.environment().put("PATH", Distribution.script().getParent() + ":" + System.getenv("PATH"));
                loop.environment()
                        .put("HELIOGRAPH_ENDPOINTS", bench.leader().httpUri().toString());
                int exitCode = loop.start().waitFor();
                report.add(title, Report.format(seconds(started)));

                List<String> moved = bench.leader()
                        .get("/v1/history?limit=1000")
                        .orThrow()
                        .valueStream()
                        .filter(change -> change.path("kind").asText().equals("switchover"))
                        .map(change -> change.path("cluster").asText())
                        .toList();
                if (exitCode != 0 || moved.size() != count || Set.copyOf(moved).size() != count) {
                    throw new IllegalStateException("exit code " + exitCode + ", and " + moved.size() + " switchovers");
                }
            }
        }
    }

    /** What the nodes have asked of the servers and of the Raft log, without their probes. */
    private record Work(long roundTrips, long logins, long logEntries) {
        String since(Work before) {
            return "%d round trips, %d logins, %d log entries"
                    .formatted(roundTrips - before.roundTrips, logins - before.logins, logEntries - before.logEntries);
        }
    }

    private Work work() {
        return new Work(
                databases.numbers(Order.COUNT_ROUND_TRIPS).sum(),
                databases.numbers(Order.COUNT_LOGINS).sum(),
                bench.leader().get("/v1/node").orThrow().findPath("commitIndex").asLong());
    }

    /** Counts the work of all nodes for one cluster, including the inspections that follow each operation. */
    void measureWork() throws Exception {
        countWork("one set-up of automatic failover", () -> apply(true));
        for (int candidate : new int[] {2, 1}) {
            countWork(
                    candidate == 2 ? "one switchover, with its preflight checks" : "… and back",
                    () -> bench.leader()
                            .post(
                                    "/v1/clusters/" + Bench.alias(0) + "/switchover",
                                    Map.of("candidate", FakeDatabases.address(0, candidate)))
                            .orThrow());
        }
        countWork("one automatic failover", () -> {
            databases.order(Order.STOP_MASTER, 0, 1);
            return secondsUntilPublished(System.nanoTime(), count);
        });
    }

    private void countWork(String title, Callable<?> operation) throws Exception {
        progress(title);
        Work before = work();
        operation.call();
        Thread.sleep(SETTLING.toMillis());
        awaitProtected();
        report.add(title, work().since(before));
    }

    void awaitProtected() {
        HeliographNode node = bench.leader();
        AtomicInteger next = new AtomicInteger();
        Awaitility.await("all clusters are protected")
                .atMost(Bench.TIMEOUT)
                .ignoreException(NoResponseException.class)
                .until(() -> {
                    while (next.get() < count
                            && node.get("/v1/clusters/" + Bench.alias(next.get()))
                                    .body()
                                    .findPath("protected")
                                    .asBoolean()) {
                        next.incrementAndGet();
                    }
                    return next.get() == count;
                });
    }

    /** Seconds from a {@link System#nanoTime} until each running Consul names this many new masters. */
    double secondsUntilPublished(long started, int masters) throws Exception {
        return bench.secondsUntil(started, masters, entry -> entry.value().matches("127\\.1[23]\\..*:.*"));
    }

    @Override
    public void close() throws IOException {
        try (databases) {
            bench.close();
        } finally {
            Files.delete(password);
        }
    }
}
