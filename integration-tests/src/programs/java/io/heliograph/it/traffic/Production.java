package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.traffic.Application.Acknowledged;
import io.heliograph.it.traffic.ConditionWatch.Expected;
import io.heliograph.it.traffic.DataCentre.Row;
import io.heliograph.it.traffic.Sysbench.Load;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Does a DBA's routine work on a loaded cluster in distant data centres, and finally kills its master. Compares what
 * the nodes report with what has really happened.
 *
 * <p>The nodes are polled ten times a second, and may show only the conditions that the current {@link Step} justifies.
 * The load is 50 transactions a second, or 1,500 in the busy switchover, and a connection between data centres carries
 * at most 15 MB a second. Each replica has four applier threads, or one on MariaDB without semi-sync.
 *
 * <p>All files are in memory, so the run needs about 8 GB, and its times include no disk. The busy switchover fails if
 * sysbench reaches less than 80 % of its rate, or if the replicas cannot keep up.
 */
final class Production implements AutoCloseable {

    /** In the order in which they run. The failover is the last, because the old master stays dead. */
    enum Step {
        LARGE_TRANSACTION,
        BACKUP,
        ROLLING_RESTART,
        SWITCHOVER,
        /** Needs an asynchronous cluster, in which a commit does not wait for a round trip. */
        BUSY_SWITCHOVER,
        FAILOVER;

        /** @param names separated by commas; empty for all steps that the cluster allows */
        static List<Step> parse(String names, boolean isSemiSync) {
            return Stream.of(values())
                    .filter(step -> step != BUSY_SWITCHOVER || !isSemiSync)
                    .filter(step ->
                            names.isEmpty() || List.of(names.split(",", -1)).contains(step.title()))
                    .toList();
        }

        String title() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    /** An activity ends when no node has shown a condition for this long. */
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(2);

    private static final Duration MAX_LAG = Duration.ofSeconds(1);
    private static final int WARM_UP_SECONDS = 4;
    private static final double MIN_SHARE_OF_RATE = 0.8;
    private static final double MIN_ROUND_TRIP_SECONDS = 0.065;
    private static final double OUTAGE_TOLERANCE_SHARE = 0.2;
    private static final long OUTAGE_TOLERANCE_MILLIS = 300;

    /** Those whose server has not been killed. */
    private final List<DataCentre> centres;

    private final HeliographPractice heliograph;
    private final Sysbench sysbench;
    private final boolean isSemiSync;
    private final Map<DataCentre, Application> clients;
    private final ConditionWatch conditions;
    private final List<Safety.Episode> reparents = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private DataCentre master;

    /** Sets the cluster up, and starts a client beside each server. */
    Production(List<DataCentre> centres, HeliographPractice heliograph, Sysbench sysbench, boolean isSemiSync)
            throws SQLException {
        this.centres = new ArrayList<>(centres);
        this.heliograph = heliograph;
        this.sysbench = sysbench;
        this.isSemiSync = isSemiSync;
        master = Operator.startReplication(centres);
        TrafficRun.awaitReplicas(centres, master);
        heliograph.startWithRecommendedPrivileges(master);
        heliograph.disableCooldown();
        clients = centres.stream().collect(Collectors.toMap(Function.identity(), Application::beside));
        conditions = new ConditionWatch(centres, heliograph);
    }

    /**
     * Returns whether all steps have succeeded, the rules of {@link Safety} hold, the servers have the same data, no
     * node has shown a false condition, and each reported outage is the clients'.
     */
    boolean run(List<Step> steps) throws SQLException {
        try {
            checkDistance();
            sysbench.start(master, Load.USUAL);
            awaitHealth();
            for (Step step : steps) {
                run(step);
            }
        } catch (ConditionTimeoutException | IllegalStateException | SQLException e) {
            close();
            System.out.println(heliograph.statusAndTimelines());
            System.out.println("problem: " + e.getMessage());
            return false;
        }
        close();
        return report();
    }

    private void run(Step step) throws SQLException {
        switch (step) {
            case LARGE_TRANSACTION -> commitLargeTransaction();
            case BACKUP -> backUp();
            case ROLLING_RESTART -> restartAll();
            case SWITCHOVER -> {
                switchOver("switchover, leader beside the master", master, Load.USUAL);
                switchOver("switchover, leader beside the candidate", candidate(), Load.USUAL);
                switchOver("switchover, leader in the third data centre", after(candidate()), Load.USUAL);
            }
            case BUSY_SWITCHOVER -> switchOver("busy switchover, leader beside the candidate", candidate(), Load.BUSY);
            case FAILOVER -> failOver();
        }
    }

    /** A connection to a closed port is refused after one round trip. */
    private void checkDistance() {
        List<String> command = new ArrayList<>(master.inside());
        command.addAll(List.of(
                "bash",
                "-c",
                "exec 2>&1; TIMEFORMAT=%R; time true 2>/dev/null </dev/tcp/$0/1",
                candidate().database().host));
        double seconds = Double.parseDouble(
                Distribution.run(command, Map.of("LC_ALL", "C")).stdout());
        System.out.printf("round trip between data centres: %.0f ms%n", seconds * 1000);
        if (seconds < MIN_ROUND_TRIP_SECONDS) {
            problems.add("the packets between the data centres are not delayed");
        }
    }

    // ---- the steps

    private void commitLargeTransaction() throws SQLException {
        // the replicas do lag while they receive and apply it
        List<Expected> expected = new ArrayList<>();
        replicas().forEach(replica -> expected.add(Expected.of("replica-lagging", replica)));
        if (!isSemiSync) {
            // until they have received it, a failover would exceed the maximum data loss
            expected.add(Expected.of("failover-unavailable"));
        }
        begin("large transaction", expected);
        long start = Application.now();
        try (Connection connection = Jdbc.connect(
                        Database.url(master.database().address(), TIMEOUT, TIMEOUT),
                        DataCentre.APPLICATION,
                        DataCentre.PASSWORD);
                Statement statement = connection.createStatement()) {
            int rows = statement.executeUpdate("update " + Sysbench.IDLE_TABLE + " set pad = reverse(pad)");
            System.out.printf("  %d rows committed after %d ms%n", rows, (Application.now() - start) / 1000);
        }
        awaitHealth();
    }

    private void backUp() {
        begin("backup of " + candidate(), List.of());
        candidate().database().backUp();
        awaitHealth();
    }

    private void restartAll() throws SQLException {
        DataCentre first = master;
        for (DataCentre replica : replicas()) {
            restart(replica);
        }
        switchOver("switchover to a restarted server", master, Load.USUAL);
        restart(first);
    }

    /** Maintenance covers the whole time in which the replica is down or behind, so no condition is true. */
    private void restart(DataCentre replica) throws SQLException {
        begin("restart of " + replica, List.of());
        heliograph.beginMaintenance(replica);
        Database database = replica.database();
        await(
                replica + " to leave the semi-sync set",
                () -> !heliograph
                        .cluster(master)
                        .at("/monitoring/semiSyncSet")
                        .toString()
                        .contains(database.address()));
        database.run("shutdown");
        await("the shutdown of " + replica, () -> !database.process().isAlive());
        database.restart();
        awaitCatchUp();
        heliograph.endMaintenance(replica);
        awaitHealth();
    }

    private void switchOver(String title, DataCentre leader, Load load) {
        prepare(title, leader, load);
        conditions.expect(title, List.of(Expected.of("operation-running")));
        long start = Application.now();
        JsonNode response = heliograph.switchOverTo(candidate());
        if (response.has("revision")) {
            followReparent(title, start, false);
        } else {
            throw new IllegalStateException(title + " failed: " + response);
        }
        awaitHealth();
    }

    private void failOver() {
        String title = "failover, leader beside the master";
        prepare(title, master, Load.USUAL);
        // the master is unreachable until its replicas confirm its death, and it is a dead replica after the failover
        conditions.expect(
                title,
                List.of(
                        Expected.of("unreachable-master"),
                        Expected.of("dead-master"),
                        Expected.of("operation-running"),
                        Expected.of("dead-replica", master)));
        long start = Application.now();
        master.database().process().stop();
        centres.remove(master);
        followReparent(title, start, true);
        await(
                "readiness for the next failover",
                () -> heliograph.cluster(master).at("/readiness/ready").asBoolean());
        awaitWarmUp();
    }

    private void begin(String title, List<Expected> expected) {
        System.out.println(Instant.now() + " " + title);
        conditions.expect(title, expected);
    }

    // ---- reparents

    private void prepare(String title, DataCentre leader, Load load) {
        begin(title, List.of());
        heliograph.transferLeadership(leader);
        sysbench.start(master, load);
        awaitWarmUp();
        double rate = sysbench.rates().getAverage();
        System.out.printf("  %.0f commits a second%n", rate);
        if (load.equals(Load.BUSY) && rate < MIN_SHARE_OF_RATE * load.rate()) {
            problems.add(
                    "%s: the machine managed only %.0f of %d commits a second".formatted(title, rate, load.rate()));
        }
    }

    /** Moves the load to the new master, and waits for the end of the reparent. */
    private void followReparent(String title, long startMicros, boolean isFailover) {
        DataCentre old = master;
        Predicate<DataCentre> commits = server -> clients.get(server).hasWrittenSince(startMicros);
        await("a commit on a new master", () -> replicas().stream().anyMatch(commits));
        master = replicas().stream().filter(commits).findFirst().orElseThrow();
        sysbench.start(master, Load.USUAL);
        JsonNode operation = Awaitility.await("the end of the reparent")
                .atMost(TIMEOUT)
                .until(
                        () -> heliograph.cluster(master).path("lastOperation"),
                        last -> last.path("phase").asText().equals("done")
                                && last.path("to")
                                        .asText()
                                        .equals(master.database().address()));
        reparents.add(new Safety.Episode(
                title,
                startMicros,
                Application.now(),
                old.number(),
                master.number(),
                isFailover,
                OptionalLong.empty()));
        checkOutage(
                title,
                commitTimes(old).max().orElseThrow(),
                commitTimes(master).filter(time -> time > startMicros).min().orElseThrow(),
                operation);
    }

    private LongStream commitTimes(DataCentre server) {
        return clients.get(server).acknowledged().stream().mapToLong(Acknowledged::atMicros);
    }

    /** Also prints the timeline, with times relative to the old master's last commit. */
    private void checkOutage(String title, long lastCommitMicros, long firstCommitMicros, JsonNode operation) {
        for (JsonNode step : operation.path("timeline")) {
            System.out.printf(
                    "    %+6d ms %s: %s%n",
                    Instant.parse(step.path("time").asText()).toEpochMilli() - lastCommitMicros / 1000,
                    step.path("type").asText(),
                    step.path("text").asText());
        }
        long measured = (firstCommitMicros - lastCommitMicros) / 1000;
        JsonNode reported = operation.path("outageMillis");
        String outage = "outage: measured %d ms, reported %s ms".formatted(measured, reported);
        System.out.println("  " + outage);
        double tolerance = Math.max(OUTAGE_TOLERANCE_SHARE * measured, OUTAGE_TOLERANCE_MILLIS);
        if (!reported.isNumber() || Math.abs(reported.asLong() - measured) > tolerance) {
            problems.add(title + ": " + outage);
        }
    }

    // ---- the state of the cluster

    private List<DataCentre> replicas() {
        return centres.stream().filter(centre -> centre != master).toList();
    }

    private DataCentre candidate() {
        return after(master);
    }

    private DataCentre after(DataCentre centre) {
        return centres.get(centre.number() % centres.size());
    }

    private void awaitWarmUp() {
        await("the load", () -> sysbench.rates().getCount() >= WARM_UP_SECONDS);
    }

    /** One wait is not enough, because the load continues during it. */
    private void awaitCatchUp() {
        await("the replicas to catch up", () -> {
            Instant deadline = Instant.now().plus(MAX_LAG);
            TrafficRun.awaitReplicas(centres, master);
            return Instant.now().isBefore(deadline);
        });
    }

    private void awaitHealth() {
        awaitCatchUp();
        awaitWarmUp();
        Awaitility.await("a healthy cluster")
                .pollDelay(QUIET_PERIOD)
                .atMost(TIMEOUT)
                .until(() -> conditions.isQuietFor(QUIET_PERIOD)
                        && (isSemiSync
                                ? heliograph.isFullyRedundant(master.database())
                                : heliograph.isSettled(master)));
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).atMost(TIMEOUT).until(condition);
    }

    // ---- the result

    private boolean report() throws SQLException {
        TrafficRun.awaitReplicas(centres, master);
        for (String table : Sysbench.TABLES) {
            compareChecksums(table);
        }
        compareChecksums("traffic");
        List<Safety.Write> writes = writes();
        Safety.Verdict verdict =
                Safety.judge(reparents, writes, isSemiSync ? Duration.ZERO : HeliographPractice.MAX_DATA_LOSS);
        verdict.notes().forEach(System.out::println);
        problems.addAll(verdict.problems());
        problems.addAll(conditions.falseConditions());
        problems.forEach(problem -> System.out.println("problem: " + problem));
        System.out.printf(
                "acknowledged=%d lost=%d false-conditions=%d problems=%d%n",
                writes.size(),
                writes.stream().filter(Safety.Write::isLost).count(),
                conditions.falseConditions().size(),
                problems.size());
        return problems.isEmpty();
    }

    private void compareChecksums(String table) throws SQLException {
        String sql = "checksum table " + table;
        String expected = master.query(sql, "Checksum");
        for (DataCentre replica : replicas()) {
            if (!replica.query(sql, "Checksum").equals(expected)) {
                problems.add("the table %s differs between %s and %s".formatted(table, master, replica));
            }
        }
    }

    private List<Safety.Write> writes() throws SQLException {
        Map<Long, Long> sentMicros = master.rows().stream()
                .collect(Collectors.toMap(row -> Evidence.key(row.centre(), row.number()), Row::sentMicros));
        List<Safety.Write> writes = new ArrayList<>();
        for (Application client : clients.values()) {
            for (Acknowledged row : client.acknowledged()) {
                long key = Evidence.key(client.id(), row.number());
                writes.add(new Safety.Write(
                        client.id(),
                        sentMicros.getOrDefault(key, row.atMicros()),
                        row.atMicros(),
                        !sentMicros.containsKey(key)));
            }
        }
        return writes;
    }

    /** Ends all writes, and the polling of the nodes. */
    @Override
    public void close() {
        conditions.close();
        sysbench.close();
        clients.values().forEach(Application::close);
    }
}
