package io.heliograph.it.bench;

import io.heliograph.it.bench.FakeServerHost.Order;
import io.heliograph.it.daemon.HeliographNode;
import java.time.Duration;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Sets up automatic failover for a fleet, and measures the failovers after a fault that hits all its clusters. */
final class FailoverBench {

    enum Fault {
        /** All masters close their connections and ports. */
        DEAD_MASTERS,
        /** The leader's data centre falls silent, with its node, its Consul and one server of each cluster. */
        DARK_DATA_CENTRE
    }

    private static final boolean IS_ON_ONE_CORE = Boolean.getBoolean("bench.one-core");
    private static final int MAX_GAP_SECONDS = Integer.getInteger("bench.max-gap", Integer.MAX_VALUE);
    private static final int PROGRESS_SECONDS = 15;
    private static final Duration POLL = Duration.ofMillis(500);

    private final Report report;
    private final int count;
    private final boolean isDark;
    private final MonitoringBench fleet;
    private final NodeLogs logs;

    private FailoverBench(Report report, int count, Fault fault, MonitoringBench fleet) {
        this.report = report;
        this.count = count;
        this.isDark = fault == Fault.DARK_DATA_CENTRE;
        this.fleet = fleet;
        this.logs = new NodeLogs(() ->
                fleet.bench.group.nodes().stream().map(HeliographNode::log).toList());
    }

    static void measure(Report report, int count, Fault fault) throws Exception {
        try (MonitoringBench fleet = new MonitoringBench(report, count)) {
            FailoverBench run = new FailoverBench(report, count, fault, fleet);
            run.setUp();
            if (IS_ON_ONE_CORE) {
                Cores.useOne();
            }
            run.failOver();
        } finally {
            if (IS_ON_ONE_CORE) {
                Cores.useAll();
            }
        }
    }

    private void setUp() throws Exception {
        String duration = "unfinished";
        try {
            duration = fleet.apply(
                    true,
                    (cluster, number) -> FakeDatabases.address(cluster, number)
                            + (isDark ? "@" + FakeDatabases.dataCentre(cluster, number) : ""));
            fleet.awaitProtected();
            Bench.progress("resting for " + 2 * Bench.REST.toSeconds() + " s");
            Thread.sleep(2 * Bench.REST.toMillis());
        } finally {
            report.add(
                    "first `heliograph apply` of " + count + " clusters with automatic failover"
                            + (isDark ? ", in three data centres" : ""),
                    duration);
            report.add(
                    "… masters that wait for ACKs",
                    fleet.databases.numbers(Order.COUNT_SEMI_SYNC_MASTERS).sum() + " of " + count);
            logs.endPhase(report, "the set-up");
        }
    }

    private void failOver() throws Exception {
        Duration nodes = fleet.bench.cpuOfNodes();
        Duration fakes = fleet.databases.cpuTime();
        Outage outage = isDark ? darkenDataCentre() : stopMasters();
        try {
            FailoverTimes times = awaitFailovers(outage);
            String title = count + (isDark ? " clusters lose a data centre" : " automatic failovers at once");
            times.addTo(report, title + (IS_ON_ONE_CORE ? " on one core" : ""), MAX_GAP_SECONDS);
            double used = fleet.bench.cpuOfNodes().minus(nodes).toNanos() / 1e9;
            int finished = times.finished().size();
            report.add("… CPU time of the three nodes until then", Report.format(used));
            report.add("… for each finished failover", finished == 0 ? "" : Report.format(used / finished));
            report.add(
                    "… CPU time of the fake servers",
                    Report.format(fleet.databases.cpuTime().minus(fakes).toNanos() / 1e9));
            if (times.unfinished().isEmpty()) {
                report.add(
                        "… until " + (isDark ? "the other two" : "all three") + " Consuls name all new masters",
                        Report.format(fleet.secondsUntilPublished(outage.startedNanos, finished)));
            }
        } finally {
            logs.endPhase(report, "the failovers");
        }
    }

    private record Outage(long startedNanos, IntPredicate losesMaster) {}

    private Outage stopMasters() {
        Bench.progress("all masters die");
        long started = System.nanoTime();
        fleet.databases.order(Order.STOP_MASTER, 0, count);
        return new Outage(started, cluster -> true);
    }

    private Outage darkenDataCentre() {
        HeliographNode leader = fleet.bench.leader();
        Bench.progress(leader.id() + " goes dark");
        long started = System.nanoTime();
        fleet.databases.darken(leader.id());
        fleet.bench.freeze(leader);
        return new Outage(
                started, cluster -> FakeDatabases.dataCentre(cluster, 1).equals(leader.id()));
    }

    /** Waits until all failovers have finished, or until the timeout. */
    private FailoverTimes awaitFailovers(Outage outage) throws InterruptedException {
        List<Integer> clusters =
                IntStream.range(0, count).filter(outage.losesMaster).boxed().toList();
        if (clusters.isEmpty()) {
            throw new IllegalArgumentException("the fault has hit no master; give --clusters 3 or more");
        }
        double shown = 0;
        while (true) {
            Thread.sleep(POLL.toMillis());
            long[] accepting = fleet.databases.acceptingNanos();
            FailoverTimes times = new FailoverTimes(
                    clusters.stream()
                            .filter(cluster -> accepting[cluster] != 0)
                            .map(cluster -> (accepting[cluster] - outage.startedNanos) / 1e9)
                            .sorted()
                            .toList(),
                    clusters.stream()
                            .filter(cluster -> accepting[cluster] == 0)
                            .map(Bench::alias)
                            .toList(),
                    Bench.seconds(outage.startedNanos));
            if (times.unfinished().isEmpty() || times.end() > Bench.TIMEOUT.toSeconds()) {
                return times;
            }
            if (times.end() - shown >= PROGRESS_SECONDS) {
                shown = times.end();
                Bench.progress(times.finished().size() + " failovers have finished after " + Report.format(shown));
            }
        }
    }
}
