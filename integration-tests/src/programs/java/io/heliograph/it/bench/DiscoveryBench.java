package io.heliograph.it.bench;

import io.heliograph.it.bench.FakeServerHost.Order;
import io.heliograph.it.daemon.HeliographNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;

/**
 * Measures what discovery costs in healthy clusters. Two runs differ by more than that cost,
 * so one run attributes the CPU time. Discovery has a thread of its own, and its queries share the thread of the
 * probes. Each counts like a probe's round trip, although that has several queries.
 */
final class DiscoveryBench {

    private static final double MAX_PERCENT = 5;
    private static final Duration REST = Duration.ofSeconds(30);
    private static final Duration PERIOD = Duration.ofSeconds(90);

    /** Totals since the start, of all nodes. Times are in nanoseconds. */
    private record Totals(
            long cpu, long discoveryCpu, long probeCpu, long roundTrips, long listings, long logEntries) {}

    private DiscoveryBench() {}

    static void measure(Report report, int count) throws Exception {
        try (MonitoringBench fleet = new MonitoringBench(report, count)) {
            fleet.apply(false);
            awaitRest(fleet.bench.leader());
            Bench.progress("measuring for " + PERIOD.toSeconds() + " s");
            Totals before = totals(fleet);
            Thread.sleep(PERIOD);
            Totals after = totals(fleet);
            report(report, count, before, after);
            int problems = problems(fleet.bench.leader());
            if (problems > 0) {
                throw new IllegalStateException("the status has " + problems + " problems");
            }
        }
    }

    /** The leader records each new server once, which can take minutes while the nodes are overloaded. */
    static void awaitRest(HeliographNode leader) {
        AtomicLong last = new AtomicLong();
        Awaitility.await("a healthy fleet and an idle log")
                .atMost(Bench.TIMEOUT)
                .pollInterval(Duration.ofSeconds(5))
                .during(REST)
                .until(() -> {
                    long index = leader.requireStatus().path("commitIndex").asLong();
                    return last.getAndSet(index) == index && problems(leader) == 0;
                });
    }

    private static int problems(HeliographNode leader) {
        return leader.get("/v1/status").orThrow().path("problemCount").asInt();
    }

    private static void report(Report report, int count, Totals before, Totals after) {
        double cpu = (double) (after.cpu - before.cpu);
        long listings = after.listings - before.listings;
        long roundTrips = after.roundTrips - before.roundTrips;
        long entries = after.logEntries - before.logEntries;
        double ofThread = 100 * (after.discoveryCpu - before.discoveryCpu) / cpu;
        double ofQueries = 100 * (after.probeCpu - before.probeCpu) / cpu * listings / roundTrips;
        report.add(
                "CPU of three nodes that monitor " + count + " clusters, of one core",
                percent(100 * cpu / PERIOD.toNanos()));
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
