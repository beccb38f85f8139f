package io.heliograph.it.bench;

import io.heliograph.it.bench.FakeServerHost.Order;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.Certificates;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Measures what discovery costs in healthy clusters that have admitted ranges. Two runs differ by more than that cost,
 * so one run attributes the CPU time. Discovery has a thread of its own, and its queries share the thread of the
 * probes. Each counts like a probe's round trip, although that has several queries.
 */
final class DiscoveryBench {

    private static final double MAX_PERCENT = 5;
    private static final Duration WARM_UP = Duration.ofMinutes(1);
    private static final Duration PERIOD = Duration.ofMinutes(2);

    /** Totals since the start, of all nodes. Times are in nanoseconds. */
    private record Totals(
            long cpu, long discoveryCpu, long probeCpu, long roundTrips, long listings, long logEntries) {}

    private DiscoveryBench() {}

    static void measure(Report report, int count) throws Exception {
        try (Certificates ca = new Certificates();
                MonitoringBench fleet = new MonitoringBench(report, count, issue(ca, count))) {
            fleet.apply(false, (cluster, number) -> FakeDatabases.address(cluster, number) + "@dc" + number);
            Bench.progress("admitting ranges");
            for (int cluster = 0; cluster < count; cluster++) {
                fleet.bench
                        .leader()
                        .patch("/v1/clusters/" + Bench.alias(cluster), Map.of("admit", ranges(cluster)))
                        .orThrow();
            }
            Bench.progress("resting for " + WARM_UP.plus(PERIOD).toSeconds() + " s");
            Thread.sleep(WARM_UP);
            Totals before = totals(fleet);
            Thread.sleep(PERIOD);
            Totals after = totals(fleet);
            report(report, count, before, after);
            int problems = fleet.bench
                    .leader()
                    .get("/v1/status")
                    .orThrow()
                    .path("problemCount")
                    .asInt();
            if (problems > 0) {
                throw new IllegalStateException("the status has " + problems + " problems");
            }
        }
    }

    private static void report(Report report, int count, Totals before, Totals after) {
        double cpu = (double) (after.cpu - before.cpu);
        long listings = after.listings - before.listings;
        long roundTrips = after.roundTrips - before.roundTrips;
        long entries = after.logEntries - before.logEntries;
        double ofThread = 100 * (after.discoveryCpu - before.discoveryCpu) / cpu;
        double ofQueries = 100 * (after.probeCpu - before.probeCpu) / cpu * listings / roundTrips;
        report.add(
                "CPU of three nodes that monitor " + count + " clusters with ranges, in cores",
                Report.format(cpu / PERIOD.toNanos()));
        report.add("… share of discovery's thread", percent(ofThread));
        report.add("… share of its queries, " + listings + " of " + roundTrips + " round trips", percent(ofQueries));
        report.add("… log entries meanwhile", Long.toString(entries));
        if (ofThread == 0 || ofQueries == 0) {
            throw new IllegalStateException("discovery has not been seen at work");
        } else if (entries > 0 || ofThread + ofQueries > MAX_PERCENT) {
            throw new IllegalStateException("discovery may cost no log entry, and at most " + percent(MAX_PERCENT));
        }
    }

    private static String percent(double value) {
        return String.format(Locale.ROOT, "%.1f %%", value);
    }

    private static List<String> ranges(int cluster) {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(number -> FakeDatabases.address(cluster, number) + "@dc" + number)
                .toList();
    }

    private static List<Path> issue(Certificates ca, int count) {
        Map<String, List<String>> hosts = new TreeMap<>();
        for (int cluster = 0; cluster < count; cluster++) {
            for (int number = 1; number <= 3; number++) {
                hosts.computeIfAbsent(FakeDatabases.subnet(cluster, number), _ -> new ArrayList<>())
                        .add(FakeDatabases.host(cluster, number));
            }
        }
        return hosts.entrySet().stream()
                .map(subnet -> ca.issue(subnet.getKey(), String.join(",", subnet.getValue())))
                .toList();
    }

    private static Totals totals(MonitoringBench fleet) throws IOException {
        long cpu = 0;
        long discovery = 0;
        long probes = 0;
        for (HeliographNode node : fleet.bench.group.nodes()) {
            ProcessHandle process = Bench.processOf(node);
            cpu += process.info().totalCpuDuration().orElseThrow().toNanos();
            discovery += cpuOfThreads(process, "replica-disc");
            probes += cpuOfThreads(process, "database-probe");
        }
        return new Totals(
                cpu,
                discovery,
                probes,
                fleet.databases.numbers(Order.COUNT_PROBE_ROUND_TRIPS).sum(),
                fleet.databases.numbers(Order.COUNT_LISTINGS).sum(),
                fleet.bench.leader().requireStatus().path("commitIndex").asLong());
    }

    /** @param prefix of their names, which Linux limits to 15 characters */
    private static long cpuOfThreads(ProcessHandle process, String prefix) throws IOException {
        long nanos = 0;
        for (File thread : new File("/proc/" + process.pid() + "/task").listFiles()) {
            try {
                if (Files.readString(thread.toPath().resolve("comm")).startsWith(prefix)) {
                    nanos += Long.parseLong(Files.readString(thread.toPath().resolve("schedstat"))
                            .split(" ", -1)[0]);
                }
            } catch (NoSuchFileException _) {
                // a thread of a pool has ended
            }
        }
        return nanos;
    }
}
