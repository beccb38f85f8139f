package io.heliograph.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.traffic.Links.Part;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * Runs failovers with a small promotion script, and rejoins the old masters afterwards. How proxies learn of the new
 * master is up to the {@link Practice}.
 */
final class Operator {

    /** One kind of failure, including the recovery from it. */
    enum Scenario {
        SWITCHOVER,
        SWITCHOVER_WITHOUT_FENCING,
        MASTER_KILLED,
        MASTER_KILLED_IN_MID_TRANSACTION,
        MASTER_HANGS,
        DATABASES_CUT,
        NODE_CUT,
        DATA_CENTRE_CUT,
        PROMOTED_ON_THE_WRONG_SIDE,
        NODE_KILLED,
        CONSUL_KILLED,
        PROXIES_RELOADED;

        /** Whether the old master is dead or cut off when Heliograph promotes another. */
        boolean isFailover() {
            return this == MASTER_KILLED
                    || this == MASTER_KILLED_IN_MID_TRANSACTION
                    || this == MASTER_HANGS
                    || this == DATA_CENTRE_CUT;
        }

        String title() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /**
     * @param repointedMicros when the first replica was repointed, or Heliograph began the reparent; 0 for the first
     *     master
     * @param decidedMicros until when the master before may be published; a switchover can begin long after it was
     *     first requested
     */
    record Promotion(long atMicros, long repointedMicros, long decidedMicros, DataCentre master) {}

    /** Time until the script detects a dead master. */
    private static final Duration DETECTION_TIME = Duration.ofSeconds(1);
    /** How long an old master is writable beside the new one. */
    private static final Duration SPLIT_BRAIN_TIME = Duration.ofSeconds(3);

    /**
     * If Heliograph reparents, a data centre is cut off at least this long: well beyond the failover and the maximum
     * data loss.
     */
    private static final Duration CUT_TIME = Duration.ofSeconds(15);

    private final List<DataCentre> centres;
    private final Links links;
    private final Practice practice;
    private final Random random;
    private final List<Promotion> promotions = new ArrayList<>();
    private final List<Long> losses = new ArrayList<>();
    /** Rows that only former masters have. */
    private final Set<Long> errantRows = new HashSet<>();

    private DataCentre master;
    /** GTID position from which the old master replicates when it rejoins. */
    private String position = "";

    private OptionalLong thawedMicros = OptionalLong.empty();
    private int largeTransactions;

    Operator(List<DataCentre> centres, Links links, Practice practice, Random random) throws SQLException {
        this.centres = centres;
        this.links = links;
        this.practice = practice;
        this.random = random;
        master = startReplication(centres);
        promotions.add(new Promotion(Application.now(), 0, 0, master));
    }

    /** Makes a cluster of new servers, and returns its master. */
    static DataCentre startReplication(List<DataCentre> centres) throws SQLException {
        DataCentre master = centres.get(0);
        for (Database server : DataCentre.databasesOf(centres)) {
            if (server != master.database()) {
                server.repoint(master.database());
            }
        }
        master.database().setSemiSync(true);
        master.run("set global read_only = 0");
        return master;
    }

    /** The scenarios of one round. */
    List<Scenario> scenarios() {
        // the promotion script cannot handle a partial transaction
        return Arrays.stream(Scenario.values())
                .filter(scenario -> reparents() || scenario != Scenario.MASTER_KILLED_IN_MID_TRANSACTION)
                .toList();
    }

    /** When the old master resumed, if the last scenario froze it. */
    OptionalLong thawedMicros() {
        return thawedMicros;
    }

    DataCentre master() {
        return master;
    }

    List<Promotion> promotions() {
        return promotions;
    }

    /**
     * Runs a scenario to its end.
     *
     * @return data centres that had no connection to the master, or whose Consul was down
     */
    List<DataCentre> run(Scenario scenario) throws SQLException {
        DataCentre old = master;
        DataCentre other = others().get(random.nextInt(centres.size() - 1));
        thawedMicros = OptionalLong.empty();
        switch (scenario) {
            case SWITCHOVER -> {
                promote(true, true);
                rejoin(old);
            }
            case SWITCHOVER_WITHOUT_FENCING -> {
                promote(true, false);
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
            }
            case MASTER_KILLED -> {
                old.database().process().stop();
                sleep(DETECTION_TIME);
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                old.database().restart();
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
            }
            case MASTER_KILLED_IN_MID_TRANSACTION -> {
                killInMidTransaction(old);
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                old.database().restart();
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old, 1);
                if (!master.query("select count(*) as n from documents where batch = " + largeTransactions, "n")
                        .equals("0")) {
                    throw new IllegalStateException(
                            master + " has rows of the transaction that it should have received only in part");
                }
            }
            case MASTER_HANGS -> {
                old.database().process().pause();
                sleep(DETECTION_TIME);
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                thawedMicros = OptionalLong.of(Application.now());
                old.database().process().resume();
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
            }
            case DATABASES_CUT -> {
                links.cut(Part.DATABASES, old);
                sleep(DETECTION_TIME);
                if (reparents()) {
                    // the nodes reach the master: it stays, and commits wait for a semi-sync ACK
                    sleep(SPLIT_BRAIN_TIME);
                    links.heal();
                    return List.of(old);
                }
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                links.heal();
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
                return List.of(old);
            }
            case NODE_CUT -> {
                links.cut(Part.NODES, other);
                promote(true, true);
                rejoin(old);
                sleep(HeliographPractice.BLANK_WITHOUT_QUORUM.plus(SPLIT_BRAIN_TIME));
                links.heal();
                return List.of(other);
            }
            case DATA_CENTRE_CUT -> {
                links.cut(Part.DATABASES, old);
                links.cut(Part.NODES, old);
                long cutNanos = System.nanoTime();
                // longer than an isolated node keeps its entry
                sleep(HeliographPractice.BLANK_WITHOUT_QUORUM.plus(SPLIT_BRAIN_TIME));
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                if (reparents()) {
                    sleep(CUT_TIME.minusNanos(System.nanoTime() - cutNanos));
                }
                links.heal();
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
                return List.of(old);
            }
            case PROMOTED_ON_THE_WRONG_SIDE -> {
                links.cut(Part.DATABASES, other);
                sleep(DETECTION_TIME);
                other.database().detach();
                String detachedAt = reparents() ? "" : binlogState(other);
                practice.promoted(other, other);
                sleep(SPLIT_BRAIN_TIME);
                links.heal();
                sleep(SPLIT_BRAIN_TIME);
                if (!reparents() && !binlogState(other).equals(detachedAt)) {
                    // the replica was published, and has errant GTIDs; their rows stay, as evidence
                    other.run(
                            "set global read_only = 1",
                            "reset master",
                            "set global gtid_binlog_state = '" + detachedAt + "'");
                }
                repoint(other, "");
                practice.promoted(master, master);
                return List.of(other);
            }
            case NODE_KILLED -> {
                practice.kill(other);
                promote(true, true);
                rejoin(old);
                sleep(SPLIT_BRAIN_TIME);
                practice.restart(other);
                return List.of(other);
            }
            case CONSUL_KILLED -> {
                other.consul().stop();
                promote(true, true);
                rejoin(old);
                sleep(SPLIT_BRAIN_TIME);
                other.consul().restart();
                return List.of(other);
            }
            case PROXIES_RELOADED -> {
                centres.forEach(centre -> {
                    if (centre.proxy() != null) {
                        centre.proxy().reload();
                    }
                });
                sleep(DETECTION_TIME);
                // connections through the old processes could stay on the old master
                promote(true, false);
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
            }
        }
        return List.of();
    }

    /** Kills the master when its replicas have received two megabytes, together, of a transaction of eight. */
    private void killInMidTransaction(DataCentre old) {
        String insert =
                "insert into documents with recursive n (i) as (select 1 union all select i + 1 from n where i < 999)"
                        + " select " + ++largeTransactions + ", i, repeat('x', 8000) from n";
        links.limit(old);
        CompletableFuture<String> outcome = CompletableFuture.supplyAsync(() -> {
            try {
                old.run(insert);
                return "committed";
            } catch (SQLException e) {
                // expected with semi-sync: the server is killed while the commit waits for an ACK
                return e.toString();
            }
        });
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(links.hasReachedLimit())
                        .as("the replicas have a part of the transaction, which is: %s", outcome.getNow("running"))
                        .isTrue());
        old.database().process().stop();
        links.repair();
    }

    private boolean reparents() {
        return practice instanceof HeliographPractice heliograph && heliograph.reparents();
    }

    private List<DataCentre> others() {
        return centres.stream().filter(centre -> centre != master).toList();
    }

    /** The promotion script. */
    private void promote(boolean isReachable, boolean isFenced) throws SQLException {
        DataCentre old = master;
        if (practice instanceof HeliographPractice heliograph && heliograph.reparents()) {
            long begun = Application.now();
            master = heliograph.reparent(old, isReachable);
            long published = heliograph.published();
            // the automatic failover may have happened already
            long promoted = isReachable ? begun : Math.min(begun, published);
            promotions.add(new Promotion(promoted, promoted, published, master));
            return;
        }
        if (isFenced) {
            old.run("set global read_only = 1");
        }
        for (DataCentre replica : others()) {
            replica.run("stop slave io_thread");
        }
        DataCentre next = others().get(0);
        for (DataCentre replica : others()) {
            next = received(replica) > received(next) ? replica : next;
        }
        if (isReachable) {
            next.run("start slave io_thread");
            next.database().awaitApplied(old.database().executed());
            next.run("stop slave io_thread");
        }
        // the old master has acknowledged what the new one has received
        next.database().awaitApplied(next.query("show slave status", "Gtid_IO_Pos"));
        position = next.query("select @@gtid_slave_pos as position", "position");
        long promoted = Application.now();
        next.run("stop slave", "reset slave all");
        next.database().setSemiSync(true);
        next.run("set global read_only = 0");
        master = next;
        for (DataCentre replica : others()) {
            if (replica != old) {
                repoint(replica, "");
            }
        }
        promotions.add(new Promotion(promoted, Application.now(), promoted, next));
        practice.promoted(next, next);
    }

    private static String binlogState(DataCentre mariaDb) throws SQLException {
        return mariaDb.query("select @@gtid_binlog_state as gtids", "gtids");
    }

    /** Number of the last transaction that a replica has received. */
    private static long received(DataCentre replica) throws SQLException {
        String last = replica.query("show slave status", "Gtid_IO_Pos");
        return last.isEmpty() ? 0 : Long.parseLong(last.substring(last.lastIndexOf('-') + 1));
    }

    private void rejoin(DataCentre old) throws SQLException {
        rejoin(old, 0);
    }

    /**
     * Makes the old master a replica.
     *
     * @param otherTransactions how many errant transactions it has besides the rows of the applications
     */
    private void rejoin(DataCentre old, int otherTransactions) throws SQLException {
        if (!(practice instanceof HeliographPractice heliograph && heliograph.reparents())) {
            repoint(old, position);
            return;
        }
        if (!heliograph.awaitRejoin(old, master)) {
            checkLoss(old, otherTransactions, heliograph.errantTransactionsMessage());
            old.database().discardErrantGtids(master.database());
            repoint(old, "");
            heliograph.acceptServer(old);
        }
        heliograph.enableAutoFailover();
    }

    /** The nodes must count every errant transaction of a former master. */
    private void checkLoss(DataCentre old, int otherTransactions, String message) throws SQLException {
        Set<Long> kept = new HashSet<>();
        master.rows().forEach(row -> kept.add(key(row)));
        long lost = old.rows().stream()
                .filter(row -> !kept.contains(key(row)) && errantRows.add(key(row)))
                .count();
        Matcher reported = Pattern.compile("has (\\d+) transaction").matcher(message);
        long known = reported.find() ? Long.parseLong(reported.group(1)) : 0;
        losses.add(lost);
        if (known != lost + otherTransactions) {
            throw new IllegalStateException(
                    old + " has " + lost + " rows that " + master + " lacks, but the nodes say: " + message);
        }
    }

    private static long key(DataCentre.Row row) {
        return ((long) row.centre() << 32) + row.number();
    }

    /** Rows that only former masters had, for each time when there were any. */
    List<Long> losses() {
        return losses;
    }

    /**
     * Makes a server a replica of the master.
     *
     * @param from MariaDB GTID after which it replicates; empty for the last one that it has
     */
    private void repoint(DataCentre replica, String from) throws SQLException {
        if (!from.isEmpty()) {
            replica.database().setSemiSync(false);
            replica.run("set global read_only = 1", "stop slave", "set global gtid_slave_pos = '" + from + "'");
            if (!replica.database().executed().equals(from)) {
                replica.database().discardErrantGtids(master.database());
            }
        }
        replica.database().repoint(master.database());
    }

    private static void sleep(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        // parking can end early
        while (end - System.nanoTime() > 0) {
            LockSupport.parkNanos(end - System.nanoTime());
        }
    }
}
