package io.heliograph.it.traffic;

import io.heliograph.it.traffic.Application.Acknowledged;
import io.heliograph.it.traffic.DataCentre.Row;
import io.heliograph.it.traffic.Operator.Promotion;
import io.heliograph.it.traffic.Operator.Scenario;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Compares what applications wrote, what each Consul named and what the servers hold, and prints the result. */
final class Evidence {

    /** After its Consul has changed, a data centre may write to the old master this long. */
    private static final long TOLERATED_MICROS = 500_000;
    /** Maximum delay with which a change in a Consul is recorded. */
    private static final long LATE_MICROS = 200_000;
    /** {@code blank-without-quorum} takes a second longer than the stall timeout, and an election more. */
    private static final long LATE_BLANKING_MICROS = 2_000_000;

    /** Shorter gaps between two rows are not reported. */
    private static final long PAUSE_MICROS = 100_000;

    static final int MAX_SHOWN = 10;

    /** The old master is read-only before another one is promoted, so that no row can be lost. */
    private static final Set<Scenario> FENCED =
            EnumSet.of(Scenario.SWITCHOVER, Scenario.NODE_CUT, Scenario.NODE_KILLED, Scenario.CONSUL_KILLED);

    /**
     * @param affected data centres without a connection to the master, without a node or without a Consul
     * @param thawedMicros when the old master resumed, if it was frozen
     */
    private record Window(
            Scenario scenario,
            long fromMicros,
            long toMicros,
            List<DataCentre> affected,
            DataCentre oldMaster,
            DataCentre newMaster,
            OptionalLong thawedMicros) {

        boolean contains(long micros) {
            return micros >= fromMicros && micros <= toMicros;
        }
    }

    private final List<DataCentre> centres;
    private final Operator operator;
    /** One for each data centre, in their order, and then the direct one, if any. */
    private final List<Application> applications;

    private final List<EntryRecorder> entries;
    private final List<Window> windows = new ArrayList<>();
    /** Why the run failed, apart from misrouted rows and wrong masters. */
    private final List<String> problems = new ArrayList<>();
    /** Changes of the entry in each data centre. */
    private List<List<EntryRecorder.Change>> changes = List.of();
    /** Rows on each server. */
    private final List<Map<Long, Row>> servers = new ArrayList<>();

    Evidence(List<DataCentre> centres, Operator operator, List<Application> applications, List<EntryRecorder> entries) {
        this.centres = centres;
        this.operator = operator;
        this.applications = applications;
        this.entries = entries;
    }

    /** Records the scenario that has just ended. */
    void add(Scenario scenario, long fromMicros, DataCentre oldMaster, List<DataCentre> affected) {
        windows.add(new Window(
                scenario,
                fromMicros,
                Application.now(),
                affected,
                oldMaster,
                operator.master(),
                operator.thawedMicros()));
    }

    /**
     * Reads everything and prints all figures. Call it once.
     *
     * @param isFenced whether an isolated node blanks its keys
     * @param isControl whether misrouted rows and wrong masters are expected
     * @param maxDataLoss if Heliograph reparents, what a failover may lose; null otherwise
     * @return whether all checks passed
     */
    boolean report(boolean isFenced, boolean isControl, @Nullable Duration maxDataLoss) throws SQLException {
        changes = entries.stream().map(EntryRecorder::changes).toList();
        for (DataCentre centre : centres) {
            Map<Long, Row> own = new HashMap<>();
            centre.rows().forEach(row -> own.put(key(row.centre(), row.number()), row));
            servers.add(own);
        }
        entries.stream()
                .filter(entry -> !entry.isCurrent())
                .forEach(entry -> problems.add("the record of a Consul is not complete"));
        if (isFenced) {
            checkFence(Duration.ZERO.equals(maxDataLoss));
        }
        reportEvents();
        int acknowledged = applications.stream()
                .mapToInt(application -> application.acknowledged().size())
                .sum();
        int missing = reportMissing();
        if (!operator.losses().isEmpty()) {
            System.out.println("errant rows on former masters, as the nodes reported: " + operator.losses());
        }
        List<Row> late = late();
        // sent in time, but the server hung or was cut off meanwhile; no proxy can cancel such a write
        List<Row> misrouted =
                late.stream().filter(row -> !isNamed(row, row.sentMicros())).toList();
        misrouted.stream()
                .limit(MAX_SHOWN)
                .forEach(row -> System.out.printf(
                        "misrouted row: dc%d wrote to dc%d %s, named %s%n",
                        row.centre(), row.server(), during(row.atMicros()), entryAt(row)));
        int wrongMasters = wrongMasters();
        if (windows.size() < operator.scenarios().size()) {
            problems.add("not every scenario has run");
        }
        // only the promotion script records the exact time of a promotion
        String safety = maxDataLoss == null ? " non-master-rows=" + reportNonMasterRows() : checkSafety(maxDataLoss);
        problems.forEach(problem -> System.out.println("problem: " + problem));
        System.out.printf(
                "acknowledged=%d missing=%d held=%d misrouted=%d wrong-masters=%d scenarios=%d%s%n",
                acknowledged,
                missing,
                late.size() - misrouted.size(),
                misrouted.size(),
                wrongMasters,
                windows.size(),
                safety);
        return problems.isEmpty() && (isControl || (misrouted.isEmpty() && wrongMasters == 0));
    }

    static long key(int centre, int number) {
        return ((long) centre << 32) + number;
    }

    private static String address(DataCentre centre) {
        return centre.database().address();
    }

    /** Applies the rules of {@link Safety}, and returns its figures for the last line. */
    private String checkSafety(Duration maxDataLoss) {
        List<Safety.Episode> episodes = new ArrayList<>();
        for (Window window : windows) {
            episodes.add(new Safety.Episode(
                    "scenario " + (episodes.size() + 1) + ", "
                            + window.scenario().title(),
                    window.fromMicros(),
                    window.toMicros(),
                    window.oldMaster().number(),
                    window.newMaster().number(),
                    window.scenario().isFailover(),
                    window.thawedMicros()));
        }
        List<Safety.Write> writes = new ArrayList<>();
        for (Application application : applications) {
            for (Acknowledged acknowledged : application.acknowledged()) {
                List<Row> copies = copies(application, acknowledged);
                // a row that is on no server has failed the run already
                if (!copies.isEmpty()) {
                    Row row = copies.get(0);
                    writes.add(new Safety.Write(
                            row.server(), row.sentMicros(), acknowledged.atMicros(), copies.size() < servers.size()));
                }
            }
        }
        Safety.Verdict verdict = Safety.judge(episodes, writes, maxDataLoss);
        verdict.notes().forEach(System.out::println);
        problems.addAll(verdict.problems());
        return String.format(
                Locale.ROOT,
                " longest-loss=%.2fs split-brain=%d thawed=%d",
                verdict.longestLossMicros() / 1e6,
                verdict.splitBrainRows(),
                verdict.thawedRows());
    }

    private List<Row> copies(Application application, Acknowledged row) {
        long key = key(application.id(), row.number());
        return servers.stream()
                .map(server -> server.get(key))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Prints a Markdown table with one row for each kind of event. A median over unlike events would mean nothing. */
    private void reportEvents() {
        System.out.println("seconds in the slowest data centre, as the median (longest) of the events:");
        System.out.println("| event | count | outage where master, node and Consul were up and connected"
                + " | outage elsewhere | from repointing a replica until Consul has the master |");
        System.out.println("|---|---|---|---|---|");
        for (Scenario scenario : operator.scenarios()) {
            List<Window> events = windows.stream()
                    .filter(window -> window.scenario() == scenario)
                    .toList();
            System.out.printf(
                    "| %s | %d | %s | %s | %s |%n",
                    scenario.title(),
                    events.size(),
                    summary(events, window -> outage(window, connected(window))),
                    summary(events, window -> outage(window, window.affected())),
                    summary(events, this::publicationDelay));
        }
    }

    private List<DataCentre> connected(Window window) {
        return centres.stream()
                .filter(centre -> !window.affected().contains(centre))
                .toList();
    }

    /** The longest time without an acknowledged row in any of these data centres; empty if there are none. */
    private OptionalDouble outage(Window window, List<DataCentre> where) {
        return where.stream()
                .mapToDouble(centre ->
                        longestPause(applications.get(centre.number() - 1).acknowledged(), window))
                .max();
    }

    /**
     * The time from repointing the first replica until the Consuls of the connected data centres have the new master.
     * Infinite if one of them never had it; empty if the master stayed.
     */
    private OptionalDouble publicationDelay(Window window) {
        return operator.promotions().stream()
                .filter(promotion -> window.contains(promotion.atMicros()))
                .flatMapToDouble(promotion -> connected(window).stream()
                        .mapToDouble(centre -> publishedAt(centre, promotion)
                                .filter(window::contains)
                                .map(at -> Math.max(0.0, (double) (at - promotion.repointedMicros())))
                                .orElse(Double.POSITIVE_INFINITY)))
                .max();
    }

    /**
     * An isolated data centre must name no master when another one is promoted.
     *
     * @param isLossless whether the missing ACKs fence the old master. Such a failover does not wait for the keys,
     *     which may be blanked a little later
     */
    private void checkFence(boolean isLossless) {
        for (Window window : windows) {
            if (window.scenario() != Scenario.DATA_CENTRE_CUT) {
                continue;
            }
            long promoted = operator.promotions().stream()
                    .mapToLong(Promotion::atMicros)
                    .filter(window::contains)
                    .findFirst()
                    .orElse(0);
            int isolated = window.affected().get(0).number();
            if (!EntryRecorder.named(
                    changes.get(isolated - 1), "", promoted, promoted + (isLossless ? LATE_BLANKING_MICROS : 0))) {
                problems.add("dc" + isolated + " was isolated, but still named a master");
            }
        }
    }

    private static long longestPause(List<Acknowledged> rows, Window window) {
        return longestPause(rows, window.fromMicros(), window.toMicros());
    }

    static long longestPause(List<Acknowledged> rows, long fromMicros, long toMicros) {
        long longest = 0;
        long last = fromMicros;
        for (Acknowledged row : rows) {
            if (row.atMicros() >= fromMicros && row.atMicros() <= toMicros) {
                longest = Math.max(longest, row.atMicros() - last);
                last = row.atMicros();
            }
        }
        longest = Math.max(longest, toMicros - last);
        return longest < PAUSE_MICROS ? 0 : longest;
    }

    private static String summary(List<Window> events, Function<Window, OptionalDouble> micros) {
        double[] sorted = events.stream()
                .flatMapToDouble(event -> micros.apply(event).stream())
                .sorted()
                .toArray();
        int count = sorted.length;
        if (count == 0) {
            return "";
        }
        double median = (sorted[(count - 1) / 2] + sorted[count / 2]) / 2;
        return String.format(Locale.ROOT, "%.2f (%.2f)", median / 1e6, sorted[count - 1] / 1e6);
    }

    private Optional<Long> publishedAt(DataCentre centre, Promotion promotion) {
        return changes.get(centre.number() - 1).stream()
                .filter(change -> change.atMicros() >= promotion.atMicros()
                        && change.master().equals(address(promotion.master())))
                .map(EntryRecorder.Change::atMicros)
                .findFirst();
    }

    /** Acknowledged rows that not every server has. */
    private int reportMissing() {
        Map<String, Integer> byScenario = new TreeMap<>();
        int missing = 0;
        for (Application application : applications) {
            for (Acknowledged row : application.acknowledged()) {
                int holders = copies(application, row).size();
                if (holders == 0) {
                    problems.add("row " + row.number() + " of application " + application.id() + " is on no server");
                } else if (holders < servers.size()) {
                    missing++;
                    Optional<Window> window = windows.stream()
                            .filter(each -> each.contains(row.atMicros()))
                            .findFirst();
                    byScenario.merge(window.map(each -> each.scenario().title()).orElse("start"), 1, Integer::sum);
                    window.filter(each -> FENCED.contains(each.scenario()))
                            .ifPresent(each -> problems.add(
                                    "a row was lost in " + each.scenario().title()));
                }
            }
        }
        System.out.println("acknowledged, but not replicated before the failover: "
                + (byScenario.isEmpty() ? "none" : byScenario.toString()));
        return missing;
    }

    /** Acknowledged rows that a server executed while another server was the master. */
    private int reportNonMasterRows() {
        TrueMasters masters = new TrueMasters();
        operator.promotions().forEach(each -> masters.promoted(each.master().number(), each.atMicros()));
        List<Row> rows = masters.writtenElsewhere(applications.stream()
                .flatMap(application -> application.acknowledged().stream()
                        .flatMap(row -> copies(application, row).stream().limit(1)))
                .toList());
        Map<String, Integer> byScenario = new TreeMap<>();
        for (Row row : rows) {
            String scenario = windows.stream()
                    .filter(window -> window.contains(row.atMicros()))
                    .map(window -> window.scenario().title())
                    .findFirst()
                    .orElse("between two scenarios");
            byScenario.merge(scenario, 1, Integer::sum);
        }
        System.out.println(
                "acknowledged by a server that was not the master: " + (rows.isEmpty() ? "none" : byScenario));
        return rows.size();
    }

    /** Rows that a server accepted although the data centre of the application no longer named it. */
    private List<Row> late() {
        Map<Long, Row> all = new HashMap<>();
        servers.forEach(all::putAll);
        List<Row> late = all.values().stream()
                .filter(row -> row.centre() != Application.DIRECT)
                .filter(row -> !isNamed(row, row.atMicros()) && !isEarly(row))
                .toList();
        return late;
    }

    /** Whether the server was the master, and the record of a Consul that has just started is late. */
    private boolean isEarly(Row row) {
        return isMaster(new EntryRecorder.Change(row.atMicros(), address(centres.get(row.server() - 1))))
                && !EntryRecorder.named(changes.get(row.centre() - 1), "", row.atMicros(), row.atMicros());
    }

    /** What the data centre of the application was told before it sent the row, and how long before. */
    private String entryAt(Row row) {
        return changes.get(row.centre() - 1).stream()
                .filter(change -> change.atMicros() <= row.sentMicros())
                .reduce((one, next) -> next)
                .map(change -> String.format(
                        Locale.ROOT,
                        "'%s' since %.2f s",
                        change.master(),
                        (row.sentMicros() - change.atMicros()) / 1e6))
                .orElse("nothing");
    }

    private boolean isNamed(Row row, long micros) {
        return EntryRecorder.named(
                changes.get(row.centre() - 1),
                address(centres.get(row.server() - 1)),
                micros - TOLERATED_MICROS,
                micros + LATE_MICROS);
    }

    private String during(long micros) {
        return windows.stream()
                .filter(window -> window.contains(micros))
                .map(window -> String.format(
                        Locale.ROOT,
                        "%.2f s after the start of %s",
                        (micros - window.fromMicros()) / 1e6,
                        window.scenario()))
                .findFirst()
                .orElse("between two scenarios");
    }

    /** Each data centre may only start to name the server that was promoted last. */
    private int wrongMasters() {
        int wrong = 0;
        for (DataCentre centre : centres) {
            for (EntryRecorder.Change change : changes.get(centre.number() - 1)) {
                if (!change.master().isEmpty() && !isMaster(change)) {
                    wrong++;
                    System.out.printf(
                            "wrong master: %s named %s %s%n", centre, change.master(), during(change.atMicros()));
                }
            }
        }
        return wrong;
    }

    private boolean isMaster(EntryRecorder.Change change) {
        List<Promotion> promotions = operator.promotions();
        for (int i = 0; i < promotions.size(); i++) {
            long end = i + 1 < promotions.size() ? promotions.get(i + 1).decidedMicros() + LATE_MICROS : Long.MAX_VALUE;
            if (promotions.get(i).atMicros() <= change.atMicros()
                    && change.atMicros() <= end
                    && address(promotions.get(i).master()).equals(change.master())) {
                return true;
            }
        }
        return false;
    }

    /** Draws the rows that were acknowledged while the first master was killed. Call it after {@link #report}. */
    void draw(Path picture) {
        Window window = windows.stream()
                .filter(each -> each.scenario() == Scenario.MASTER_KILLED)
                .findFirst()
                .orElseThrow();
        long from = window.fromMicros() - 500_000;
        long to = from + 5_000_000;
        Map<Long, Row> all = new HashMap<>();
        servers.forEach(all::putAll);
        List<Row> shown = new ArrayList<>();
        for (int i = 0; i < centres.size(); i++) {
            int centre = centres.get(i).number();
            applications.get(i).acknowledged().stream()
                    .map(row -> all.get(key(centre, row.number())))
                    .filter(row -> row != null && row.atMicros() >= from && row.atMicros() <= to)
                    .forEach(shown::add);
        }
        List<Picture.Event> events = new ArrayList<>();
        events.add(new Picture.Event(window.fromMicros() - from, "the master is killed"));
        operator.promotions().stream()
                .filter(each -> each.atMicros() >= from && each.atMicros() <= to)
                .findFirst()
                .ifPresent(promotion -> {
                    events.add(new Picture.Event(promotion.atMicros() - from, "a replica is promoted"));
                    long published = centres.stream()
                            .mapToLong(centre -> publishedAt(centre, promotion).orElse(Long.MAX_VALUE))
                            .max()
                            .orElseThrow();
                    if (published <= to) {
                        events.add(new Picture.Event(published - from, "every data centre names it"));
                    }
                });
        Picture.write(picture, "Rows that applications could write", from, to, centres.size(), shown, events);
    }
}
