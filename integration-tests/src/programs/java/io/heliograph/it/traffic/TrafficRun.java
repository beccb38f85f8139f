package io.heliograph.it.traffic;

import io.heliograph.it.servers.RebuildHooks;
import io.heliograph.it.traffic.Operator.Scenario;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs three data centres through random failovers, and reports what the applications saw.
 *
 * <p>If the master is killed in mid-transaction, the outage includes the time for which that transaction blocked other
 * commits.
 */
public final class TrafficRun {

    private static final int CENTRES = 3;
    private static final Duration SOON = Duration.ofSeconds(130);

    private TrafficRun() {}

    /**
     * Exit codes: 0 if no proxy misrouted a row, no wrong master was published, and everything recovered;
     * if Heliograph reparents, the rules of {@link Safety} must hold, too. With {@code --endurance}, {@code --heal} or
     * {@code --upgrade-to}, see {@link Endurance#run}; with {@code --pools}, {@link Pools#run}; with
     * {@code --production}, {@link Production#run}; with {@code --partition}, {@link Partition#run}; with
     * {@code --dark}, {@link DataCentreLoss}; with {@code --promotions}, {@link Promotions#run}.
     *
     * @param arguments pairs of option and value, which {@code traffic.sh} has checked
     */
    public static void main(String[] arguments) throws Exception {
        Map<String, String> options = new HashMap<>();
        for (int i = 0; i + 1 < arguments.length; i += 2) {
            options.put(arguments[i], arguments[i + 1]);
        }
        boolean isSemiSync = options.get("--semi-sync").equals("yes");
        boolean isReparenting = options.get("--practice").equals("reparent");
        boolean isPromoting = options.containsKey("--promotions");
        Database.Settings database = new Database.Settings(
                options.get("--server"),
                isSemiSync,
                isReparenting,
                options.containsKey("--endurance")
                        || options.containsKey("--upgrade-to")
                        || options.containsKey("--partition")
                        || options.containsKey("--heal")
                        || options.containsKey("--dark"),
                options.containsKey("--production"));
        List<AutoCloseable> parts = new ArrayList<>();
        int status = 1;
        try {
            String[] layout = options.getOrDefault(
                            "--dark",
                            isPromoting ? Promotions.LAYOUT : "route".equals(options.get("--heal")) ? "1+1" : "1+1+1")
                    .split("\\+", -1);
            List<DataCentre> centres = new ArrayList<>();
            for (int number = 1; number <= CENTRES; number++) {
                int servers = number <= layout.length ? Integer.parseInt(layout[number - 1]) : 0;
                DataCentre centre = new DataCentre(options.get("--namespaces"), number, servers, database);
                parts.add(centre);
                centres.add(centre);
            }
            boolean hasPassed;
            if (database.isRebuilding()) {
                hasPassed = runEndurance(options, centres, parts);
            } else if (database.isProduction()) {
                hasPassed = runProduction(options, isSemiSync, centres, parts);
            } else if (options.containsKey("--pools")) {
                hasPassed = runPools(options, centres, parts);
            } else if (isPromoting) {
                hasPassed = runPromotions(options, centres, parts);
            } else {
                hasPassed = runScenarios(options, database, centres, parts);
            }
            status = hasPassed ? 0 : 1;
        } finally {
            Collections.reverse(parts);
            for (AutoCloseable part : parts) {
                part.close();
            }
        }
        System.exit(status);
    }

    private static boolean runEndurance(
            Map<String, String> options, List<DataCentre> centres, List<AutoCloseable> parts) throws Exception {
        List<Database> databases = DataCentre.databasesOf(centres);
        RebuildHooks hooks = Database.installHooks(databases);
        parts.add(hooks);
        Supervisor supervisor = new Supervisor(databases);
        parts.add(supervisor);
        HeliographPractice heliograph = new HeliographPractice(centres, false, true, true, false, hooks, Map.of());
        parts.add(heliograph);
        parts.add(() -> saveLogs(options, heliograph));
        Links links = new Links(centres);
        Endurance endurance = new Endurance(centres, links, heliograph, supervisor, hooks);
        if (options.containsKey("--partition")) {
            Partition partition = new Partition(
                    Partition.Kind.parse(options.get("--partition")), centres, endurance, heliograph, links);
            parts.add(partition);
            return partition.run(Integer.parseInt(options.get("--repeat")));
        }
        if (options.containsKey("--dark")) {
            return endurance.run(new DataCentreLoss(centres, links, heliograph, supervisor, endurance));
        }
        if ("hiccups".equals(options.get("--heal"))) {
            Duration length = Duration.ofSeconds((long) (Double.parseDouble(options.get("--minutes")) * 60));
            Random random = new Random(Long.parseLong(options.get("--seed")));
            return endurance.run(new Hiccups(length, random, centres, links, heliograph, endurance));
        }
        if (options.containsKey("--heal")) {
            Healing.Fault fault = Healing.Fault.parse(options.get("--heal"));
            int rounds = Integer.parseInt(options.get("--repeat"));
            return endurance.run(new Healing(fault, rounds, centres, links, heliograph, supervisor, endurance));
        }
        if (options.containsKey("--upgrade-to")) {
            return endurance.run(
                    new RollingUpgrade(centres, heliograph, endurance, Path.of(options.get("--upgrade-to"))));
        }
        return endurance.run(
                Integer.parseInt(options.get("--endurance")), new Random(Long.parseLong(options.get("--seed"))));
    }

    private static boolean runProduction(
            Map<String, String> options, boolean isSemiSync, List<DataCentre> centres, List<AutoCloseable> parts)
            throws Exception {
        // before replication starts, so that no commit waits for an ACK
        Sysbench sysbench = new Sysbench(centres.get(0).database(), Integer.parseInt(options.get("--rows")));
        parts.add(sysbench);
        HeliographPractice heliograph =
                new HeliographPractice(centres, false, !isSemiSync, true, !isSemiSync, null, Map.of());
        parts.add(heliograph);
        parts.add(() -> saveLogs(options, heliograph));
        Production production = new Production(centres, heliograph, sysbench, isSemiSync);
        parts.add(production);
        return production.run(Production.Step.parse(options.get("--steps"), isSemiSync));
    }

    private static boolean runPools(Map<String, String> options, List<DataCentre> centres, List<AutoCloseable> parts)
            throws Exception {
        DataCentre home = centres.get(1);
        Recipes recipes = new Recipes(home, parts);
        HeliographPractice heliograph =
                new HeliographPractice(centres, false, false, true, false, null, Map.of(home, recipes.stores()));
        parts.add(heliograph);
        parts.add(() -> saveLogs(options, heliograph));
        Operator operator = new Operator(
                centres, new Links(centres), heliograph, new Random(Long.parseLong(options.get("--seed"))));
        heliograph.startWithRecommendedPrivileges(operator.master());
        recipes.startProxy(heliograph.cliDirectory());
        Pools pools = new Pools(home, recipes.serviceAddress(), operator, heliograph);
        parts.add(pools);
        return pools.run(centres);
    }

    private static boolean runPromotions(
            Map<String, String> options, List<DataCentre> centres, List<AutoCloseable> parts) throws Exception {
        HeliographPractice heliograph = new HeliographPractice(centres, true, false, false, false, null, Map.of());
        parts.add(heliograph);
        parts.add(() -> saveLogs(options, heliograph));
        Promotions promotions = new Promotions(centres, heliograph);
        parts.add(promotions);
        return promotions.run();
    }

    private static boolean runScenarios(
            Map<String, String> options,
            Database.Settings database,
            List<DataCentre> centres,
            List<AutoCloseable> parts)
            throws Exception {
        List<EntryRecorder> entries = centres.stream()
                .map(centre -> new EntryRecorder(centre.consul()))
                .toList();
        parts.addAll(entries);
        boolean isCommon = options.get("--practice").equals("common");
        Links links = new Links(centres);
        Practice practice = isCommon
                ? new CommonPractice(centres)
                : new HeliographPractice(
                        centres,
                        options.get("--practice").equals("hook"),
                        options.get("--fence").equals("yes"),
                        database.isReparenting(),
                        !database.isSemiSync(),
                        null,
                        Map.of());
        parts.add(practice);
        parts.add(() -> saveLogs(options, practice));
        return run(options, centres, entries, links, practice);
    }

    private static void saveLogs(Map<String, String> options, Practice practice) throws IOException {
        if (options.containsKey("--logs") && practice instanceof HeliographPractice heliograph) {
            heliograph.saveLogs(Path.of(options.get("--logs")));
        }
    }

    private static boolean run(
            Map<String, String> options,
            List<DataCentre> centres,
            List<EntryRecorder> entries,
            Links links,
            Practice practice)
            throws Exception {
        Random random = new Random(Long.parseLong(options.get("--seed")));
        long end = System.nanoTime() + (long) (Double.parseDouble(options.get("--minutes")) * 60e9);
        boolean isSemiSync = options.get("--semi-sync").equals("yes");
        boolean isReparenting = options.get("--practice").equals("reparent");
        Operator operator = new Operator(centres, links, practice, random);
        practice.start(operator.master());
        Duration pause = operator.master().database().writePause();
        List<Application> applications = centres.stream()
                .map(centre -> Application.behindProxy(centre, pause))
                .toList();
        Application direct = isReparenting ? Application.direct(operator.master(), pause) : null;
        List<Application> writers = new ArrayList<>(applications);
        if (direct != null) {
            writers.add(direct);
        }
        Evidence evidence = new Evidence(centres, operator, writers, entries);
        boolean hasRecovered = awaitRecovery("start", operator, practice, applications);
        int count = 0;
        int minRounds = Integer.parseInt(options.get("--repeat"));
        // each round has every scenario, in another order each time
        for (int round = 0; hasRecovered && (round < minRounds || System.nanoTime() < end); round++) {
            List<Scenario> all = new ArrayList<>(operator.scenarios());
            Collections.shuffle(all, random);
            for (Scenario scenario : all) {
                if (!hasRecovered || (round >= minRounds && System.nanoTime() >= end)) {
                    break;
                }
                pin(direct, operator.master());
                if (direct != null && !isSemiSync && scenario == Scenario.DATA_CENTRE_CUT) {
                    // without semi-sync or a fence hook, nothing stops a client that bypasses the proxies
                    direct.pinTo(centres.get(operator.master().number() % centres.size()));
                }
                if (!isSemiSync || isReparenting) {
                    // replicas lag after a partition, and a failover would then exceed the maximum data loss, or take
                    // longer
                    awaitReplicas(centres, operator.master());
                }
                DataCentre old = operator.master();
                System.out.printf(
                        "%s scenario %d, %s; the master is %s%n", Instant.now(), ++count, scenario.title(), old);
                long started = Application.now();
                List<DataCentre> cut = operator.run(scenario);
                hasRecovered = awaitRecovery(scenario.name(), operator, practice, applications);
                evidence.add(scenario, started, old, cut);
            }
        }
        writers.forEach(Application::close);
        awaitReplicas(centres, operator.master());
        boolean isControl = practice instanceof CommonPractice;
        Duration maxDataLoss = isSemiSync ? Duration.ZERO : HeliographPractice.MAX_DATA_LOSS;
        boolean isRight = evidence.report(
                !isControl && options.get("--fence").equals("yes"), isControl, isReparenting ? maxDataLoss : null);
        if (hasRecovered && options.containsKey("--picture")) {
            evidence.draw(Path.of(options.get("--picture")));
        }
        return hasRecovered && isRight;
    }

    /** Gives the direct application an open connection to the master. */
    private static void pin(@Nullable Application direct, DataCentre master) {
        if (direct != null) {
            direct.pinTo(master);
            long since = Application.now();
            Awaitility.await("a direct write to " + master).atMost(SOON).until(() -> direct.hasWrittenSince(since));
        }
    }

    private static boolean awaitRecovery(
            String after, Operator operator, Practice practice, List<Application> applications) {
        long since = Application.now();
        try {
            Awaitility.await()
                    .atMost(SOON)
                    .until(() -> applications.stream().allMatch(application -> application.hasWrittenSince(since))
                            && practice.isSettled(operator.master()));
            return true;
        } catch (ConditionTimeoutException e) {
            System.out.printf(
                    "not recovered after %s: master %s, writing %s%n",
                    after,
                    operator.master(),
                    applications.stream()
                            .map(application -> application.hasWrittenSince(since))
                            .toList());
            if (practice instanceof HeliographPractice heliograph) {
                System.out.println(heliograph.describe());
            }
            return false;
        }
    }

    /** Waits until all replicas have what the master has. */
    static void awaitReplicas(List<DataCentre> centres, DataCentre master) throws SQLException {
        awaitReplicas(centres, master.database());
    }

    static void awaitReplicas(List<DataCentre> centres, Database master) throws SQLException {
        String last = master.executed();
        for (Database server : DataCentre.databasesOf(centres)) {
            if (server != master) {
                server.awaitApplied(last);
            }
        }
    }
}
