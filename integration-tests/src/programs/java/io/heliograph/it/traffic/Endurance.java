package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.servers.RebuildHooks;
import io.heliograph.it.traffic.Application.Acknowledged;
import io.heliograph.it.traffic.DataCentre.Row;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Kills, freezes or cuts off the master again and again, and waits each time until the cluster has healed itself. After
 * the set-up, only the applications write to a server, and the nodes get no request that changes anything.
 * {@link RollingUpgrade} runs the same rounds and checks, between its own steps. {@link Partition} uses the
 * same cluster, with its own checks. {@link DataCentreLoss}, {@link Healing} and {@link Hiccups} have their own faults,
 * and the same checks.
 *
 * <p>The cluster has semi-sync, no cooldown, automatic rebuilds with the shipped hooks, and the accounts that
 * {@code heliograph generate sql} prints. A round that is stuck for four minutes fails the run. The table holds only
 * megabytes, so the run says nothing about the duration of a real rebuild.
 */
final class Endurance {

    private enum Fault {
        KILL,
        FREEZE,
        /** Of the master's whole data centre, with its node. */
        CUT,
        /** No fault, so it is never drawn. */
        SWITCHOVER;

        String title() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * @param episode from the fault to full redundancy
     * @param outageMicros the longest time without an acknowledged row in any data centre that was not cut off
     */
    private record Round(Fault fault, Safety.Episode episode, long outageMicros, boolean isRebuilt) {

        long redundancyMicros() {
            return episode.toMicros() - episode.fromMicros();
        }
    }

    /** What happens between the set-up and the final checks. Fails the run with an {@link IllegalStateException}. */
    interface Steps {
        void run() throws IOException, SQLException;
    }

    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    /**
     * Only the direct application writes at the usual rate, up to the fault. Otherwise, a replica of a busy machine
     * would hardly catch up.
     */
    private static final Duration WRITE_PAUSE = Duration.ofMillis(100);

    private final List<DataCentre> centres;
    private final Links links;
    private final HeliographPractice heliograph;
    private final Supervisor supervisor;
    private final List<Application> proxied;
    private final Application direct;
    private final List<Round> rounds = new ArrayList<>();
    private final Set<String> rebuilds = new HashSet<>();
    private final List<String> problems = new ArrayList<>();
    private final List<Application> writers = new ArrayList<>();
    private final List<Safety.Episode> episodes = new ArrayList<>();
    private Database master;

    /** Sets the cluster up, and starts the applications. */
    Endurance(
            List<DataCentre> centres,
            Links links,
            HeliographPractice heliograph,
            Supervisor supervisor,
            RebuildHooks hooks)
            throws IOException, SQLException {
        this.centres = centres;
        this.links = links;
        this.heliograph = heliograph;
        this.supervisor = supervisor;
        hooks.configure(hooks.helper(), supervisor.hookSettings());
        master = Operator.startReplication(centres).database();
        heliograph.startWithAutoRebuild(master());
        proxied = centres.stream()
                .map(centre -> Application.behindProxy(centre, WRITE_PAUSE))
                .toList();
        direct = Application.direct(master(), WRITE_PAUSE);
        writers.addAll(proxied);
        writers.add(direct);
    }

    /** Includes an application in the final checks, and stops it before them. */
    void add(Application application) {
        writers.add(application);
    }

    /** Tells the final checks of a change of master that was no round of this class. */
    void add(Safety.Episode episode) {
        episodes.add(episode);
    }

    /** The application behind the proxy of a data centre. */
    Application applicationOf(DataCentre centre) {
        return proxied.get(centres.indexOf(centre));
    }

    /** Runs rounds with random faults; see {@link #run(Steps)}. */
    boolean run(int count, Random random) throws IOException, SQLException {
        return run(() -> {
            for (Fault fault : draw(count, random)) {
                rounds.add(runRound(fault));
            }
        });
    }

    /**
     * Returns whether every round has healed, no node has stopped, no acknowledged row is lost, no two masters have
     * acknowledged rows, and all checksums are equal.
     */
    boolean run(Steps steps) throws IOException, SQLException {
        boolean isComplete = complete(() -> {
            awaitRedundancy();
            steps.run();
        });
        return isComplete && report();
    }

    /** Runs the steps, and stops the applications. After a failure, prints the logs and returns false. */
    boolean complete(Steps steps) throws IOException {
        try {
            steps.run();
            stopApplications();
            awaitReplicas();
        } catch (ConditionTimeoutException | IllegalStateException | SQLException e) {
            System.out.println(heliograph.describe());
            System.out.println(heliograph.statusAndTimelines());
            System.out.printf("problem after %d complete rounds: %s%n", episodes.size(), e.getMessage());
            return false;
        }
        return true;
    }

    /** Each three rounds have every fault once, so a longer run begins like a shorter one with the same seed. */
    private static List<Fault> draw(int count, Random random) {
        List<Fault> faults = new ArrayList<>();
        while (faults.size() < count) {
            List<Fault> next = new ArrayList<>(List.of(Fault.KILL, Fault.FREEZE, Fault.CUT));
            Collections.shuffle(next, random);
            faults.addAll(next);
        }
        return faults.subList(0, count);
    }

    // ---- one round

    void failOver() throws IOException, SQLException {
        rounds.add(runRound(Fault.KILL));
    }

    void switchOver() throws IOException, SQLException {
        rounds.add(runRound(Fault.SWITCHOVER));
    }

    /** Cuts the master's data centre off, and waits for the failover. The caller ends the cut. */
    void cutOffMaster() throws IOException {
        begin(Fault.CUT, master());
        awaitSuccessorOf(master());
    }

    DataCentre master() {
        return centres.stream()
                .filter(centre -> centre.databases().contains(master))
                .findFirst()
                .orElseThrow();
    }

    Database masterServer() {
        return master;
    }

    /** Waits until the store of this data centre names another master. */
    void awaitNewMasterIn(DataCentre centre) {
        Database old = master;
        await("a new master in the store of " + centre, () -> {
            String named = centre.consul().get(EntryRecorder.KEY).orElse("");
            master = DataCentre.databasesOf(centres).stream()
                    .filter(server -> server.address().equals(named))
                    .findFirst()
                    .orElse(old);
            return master != old;
        });
    }

    private void awaitSuccessorOf(DataCentre old) {
        await("a new master", () -> {
            master = heliograph.master().orElse(old).database();
            return master() != old;
        });
    }

    private Round runRound(Fault fault) throws IOException, SQLException {
        DataCentre old = master();
        String name = "round %2d: %-6s %s".formatted(rounds.size() + 1, fault.title(), old);
        List<Application> connected = proxied.stream()
                .filter(application -> fault != Fault.CUT || application.id() != old.number())
                .toList();

        direct.pinTo(old);
        awaitWrites(writers);

        long from = Application.now();
        try {
            begin(fault, old);
            awaitSuccessorOf(old);
            awaitWrites(connected);
            end(fault, old);
            awaitRedundancy();
        } catch (ConditionTimeoutException e) {
            System.out.println(name + " FAILED");
            throw e;
        }
        long to = Application.now();

        JsonNode rebuild = heliograph.lastRebuild(old);
        Round round = new Round(
                fault,
                new Safety.Episode(
                        name,
                        from,
                        to,
                        old.number(),
                        master().number(),
                        fault != Fault.SWITCHOVER,
                        OptionalLong.empty()),
                connected.stream()
                        .mapToLong(application -> Evidence.longestPause(application.acknowledged(), from, to))
                        .max()
                        .orElseThrow(),
                countIfNew(rebuild));
        System.out.printf(
                "%s -> %s, outage %s, %-9s full redundancy after %s%n",
                name,
                master(),
                seconds(round.outageMicros()),
                round.isRebuilt() ? "rebuilt," : "rejoined,",
                seconds(round.redundancyMicros()));
        for (JsonNode step : rebuild.path("timeline")) {
            if (round.isRebuilt() && step.path("type").asText().equals("failed")) {
                System.out.println("  an attempt failed: " + step.path("text").asText());
            }
        }
        episodes.add(round.episode());
        return round;
    }

    /** Counts a result of {@link HeliographPractice#lastRebuild}. Returns false if it is missing or not new. */
    boolean countIfNew(JsonNode rebuild) {
        return !rebuild.isMissingNode() && rebuilds.add(rebuild.path("server") + " " + rebuild.path("id"));
    }

    private void begin(Fault fault, DataCentre centre) throws IOException {
        switch (fault) {
            case KILL -> supervisor.kill(centre.database());
            case FREEZE -> centre.database().process().pause();
            case CUT -> links.cutOff(centre);
            case SWITCHOVER -> requestSwitchoverTo(centres.get(centre.number() % centres.size()));
        }
    }

    void requestSwitchoverTo(DataCentre candidate) {
        JsonNode response = heliograph.switchOverTo(candidate);
        // 504: the switchover is still running, and the caller waits for it
        if (!response.has("revision") && response.path("status").asInt() != 504) {
            throw new IllegalStateException("the switchover has failed: " + response);
        }
    }

    private void end(Fault fault, DataCentre centre) throws IOException {
        switch (fault) {
            case KILL -> supervisor.release(centre.database());
            case FREEZE -> centre.database().process().resume();
            case CUT -> links.heal();
            case SWITCHOVER -> {}
        }
    }

    /** The nodes' word is not enough: each replica must also apply a row that was written afterwards. */
    void awaitRedundancy() throws SQLException {
        await("healthy servers and a protected cluster", () -> heliograph.isFullyRedundant(master));
        awaitWrites(proxied);
        awaitReplicas();
    }

    private void awaitReplicas() throws SQLException {
        TrafficRun.awaitReplicas(centres, master);
    }

    void awaitWrites(List<Application> applications) {
        long since = Application.now();
        await("a write of each application", () -> applications.stream().allMatch(each -> each.hasWrittenSince(since)));
    }

    /** Fails at once if a node stops. */
    void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(TIMEOUT)
                .pollInterval(POLL_INTERVAL)
                .pollInSameThread()
                .until(() -> {
                    heliograph.checkRunning();
                    return condition.call();
                });
    }

    void await(Duration time, long sinceMicros) {
        await(
                time.toSeconds() + " s",
                () -> Duration.of(Application.now() - sinceMicros, ChronoUnit.MICROS)
                                .compareTo(time)
                        >= 0);
    }

    void stopApplications() {
        writers.forEach(Application::close);
    }

    // ---- the result

    private boolean report() throws IOException, SQLException {
        if (!rounds.isEmpty()) {
            printDistribution("outage", Round::outageMicros);
            printDistribution("time to full redundancy", Round::redundancyMicros);
        }
        boolean areEqual = compareChecksums();
        String rows = checkRows();
        problems.forEach(problem -> System.out.println("problem: " + problem));
        System.out.printf(
                "rounds=%d %s checksums=%s rebuilds=%d saved-files=%d%n",
                episodes.size(),
                rows,
                areEqual ? "equal" : "different",
                rebuilds.size(),
                heliograph.savedFiles().size());
        return areEqual && problems.isEmpty();
    }

    boolean compareChecksums() throws SQLException {
        Set<Long> checksums = new HashSet<>();
        for (Database server : DataCentre.databasesOf(centres)) {
            long checksum = Long.parseLong(server.query("checksum table traffic extended", "Checksum"));
            System.out.printf(
                    "%s: %s rows, checksum %d%n",
                    server.address(), server.query("select count(*) as n from traffic", "n"), checksum);
            checksums.add(checksum);
        }
        return checksums.size() == 1;
    }

    /** A row is lost if any server lacks it. Returns the figures for the last line. */
    private String checkRows() throws SQLException {
        Map<Long, Row> kept = new HashMap<>();
        master.rows().forEach(row -> kept.put(Evidence.key(row.centre(), row.number()), row));
        for (Database server : DataCentre.databasesOf(centres)) {
            kept.keySet()
                    .retainAll(server.rows().stream()
                            .map(row -> Evidence.key(row.centre(), row.number()))
                            .collect(Collectors.toSet()));
        }
        List<Safety.Write> writes = new ArrayList<>();
        int lost = 0;
        for (Application application : writers) {
            for (Acknowledged acknowledged : application.acknowledged()) {
                Row row = kept.get(Evidence.key(application.id(), acknowledged.number()));
                if (row != null) {
                    writes.add(new Safety.Write(row.server(), row.sentMicros(), acknowledged.atMicros(), false));
                } else if (++lost <= Evidence.MAX_SHOWN) {
                    long faults = episodes.stream()
                            .filter(episode -> episode.fromMicros() <= acknowledged.atMicros())
                            .count();
                    problems.add("row %d of application %d is lost; it was acknowledged after %d faults"
                            .formatted(acknowledged.number(), application.id(), faults));
                }
            }
        }
        Safety.Verdict verdict = Safety.judge(episodes, writes, Duration.ZERO);
        problems.addAll(verdict.problems());
        return "acknowledged=%d lost=%d split-brain=%d".formatted(writes.size() + lost, lost, verdict.splitBrainRows());
    }

    private void printDistribution(String title, ToLongFunction<Round> micros) {
        System.out.printf("%-24s %6s %8s %8s %8s %8s%n", title, "rounds", "shortest", "median", "90 %", "longest");
        printQuantiles("all", round -> true, micros);
        for (Fault fault : Fault.values()) {
            printQuantiles(fault.title(), round -> round.fault() == fault, micros);
        }
        printQuantiles("rejoined", round -> !round.isRebuilt(), micros);
        printQuantiles("rebuilt", Round::isRebuilt, micros);
    }

    private void printQuantiles(String title, Predicate<Round> isWanted, ToLongFunction<Round> micros) {
        long[] sorted =
                rounds.stream().filter(isWanted).mapToLong(micros).sorted().toArray();
        int count = sorted.length;
        if (count > 0) {
            System.out.printf(
                    "  %-22s %6d %8s %8s %8s %8s%n",
                    title,
                    count,
                    seconds(sorted[0]),
                    seconds((sorted[(count - 1) / 2] + sorted[count / 2]) / 2),
                    seconds(sorted[(count * 9 - 1) / 10]),
                    seconds(sorted[count - 1]));
        }
    }

    static String seconds(long micros) {
        return String.format(Locale.ROOT, "%5.2f s", micros / 1e6);
    }
}
