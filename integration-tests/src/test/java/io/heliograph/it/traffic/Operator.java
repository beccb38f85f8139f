package io.heliograph.it.traffic;

import io.heliograph.it.traffic.Links.Part;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs failovers with a small promotion script, and rejoins the old masters afterwards. How proxies learn of the new master is up to the
 * {@link Practice}.
 */
final class Operator {

    /** One kind of failure, including the recovery from it. */
    enum Scenario {
        SWITCHOVER,
        SWITCHOVER_WITHOUT_FENCING,
        MASTER_KILLED,
        MASTER_HANGS,
        DATABASES_CUT,
        NODE_CUT,
        DATA_CENTRE_CUT,
        PROMOTED_ON_THE_WRONG_SIDE,
        NODE_KILLED,
        CONSUL_KILLED,
        PROXIES_RELOADED
    }

    /**
     * @param repointedMicros when the first replica was repointed, or Heliograph began the reparent; 0 for the first master
     */
    record Promotion(long atMicros, long repointedMicros, DataCentre master) {}

    /** Time until the script detects a dead master. */
    private static final Duration DETECTION_TIME = Duration.ofSeconds(1);
    /** How long an old master is writable beside the new one. */
    private static final Duration SPLIT_BRAIN_TIME = Duration.ofSeconds(3);

    /** Transactions that the test runs on a restarted server to check that it accepts writes. */
    private static final int RESTART_TRANSACTIONS = 2;

    private final List<DataCentre> centres;
    private final Links links;
    private final Practice practice;
    private final Random random;
    private final boolean isSemiSync;
    private final List<Promotion> promotions = new ArrayList<>();
    private final List<Long> losses = new ArrayList<>();
    /** Rows that only former masters have. */
    private final Set<Long> errantRows = new HashSet<>();

    private DataCentre master;
    /** GTID position from which the old master replicates when it rejoins. */
    private String position = "";

    /**
     * @param isSemiSync whether a master waits for a replica before it acknowledges a row
     */
    Operator(List<DataCentre> centres, Links links, Practice practice, Random random, boolean isSemiSync)
            throws SQLException {
        this.isSemiSync = isSemiSync;
        this.centres = centres;
        this.links = links;
        this.practice = practice;
        this.random = random;
        master = centres.get(0);
        promotions.add(new Promotion(Application.now(), 0, master));
        for (DataCentre centre : centres) {
            if (centre != master) {
                repoint(centre, "");
            }
        }
        setSemiSync(master, true);
    }

    private void setSemiSync(DataCentre centre, boolean isOn) throws SQLException {
        if (isSemiSync) {
            centre.run("set global rpl_semi_sync_master_enabled = " + isOn);
        }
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
                old.database().stop();
                sleep(DETECTION_TIME);
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                old.database().restart();
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
            }
            case MASTER_HANGS -> {
                old.database().pause();
                sleep(DETECTION_TIME);
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                old.database().resume();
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
                // longer than an isolated node keeps its entry
                sleep(HeliographPractice.BLANK_WITHOUT_QUORUM.plus(SPLIT_BRAIN_TIME));
                promote(false, false);
                sleep(SPLIT_BRAIN_TIME);
                links.heal();
                sleep(SPLIT_BRAIN_TIME);
                rejoin(old);
                return List.of(old);
            }
            case PROMOTED_ON_THE_WRONG_SIDE -> {
                links.cut(Part.DATABASES, other);
                sleep(DETECTION_TIME);
                String known = other.query("select @@gtid_slave_pos as position", "position");
                other.run("stop slave", "reset slave all", "set global read_only = 0");
                practice.promoted(other, other);
                sleep(SPLIT_BRAIN_TIME);
                links.heal();
                sleep(SPLIT_BRAIN_TIME);
                repoint(other, known);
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
            // the automatic failover may have happened already
            long promoted = isReachable ? begun : Math.min(begun, heliograph.published());
            promotions.add(new Promotion(promoted, promoted, master));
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
            String last = old.query("select @@gtid_binlog_pos as position", "position");
            next.awaitApplied(last);
            next.run("stop slave io_thread");
        }
        // the old master has acknowledged what the new one has received
        next.awaitApplied(next.query("show slave status", "Gtid_IO_Pos"));
        position = next.query("select @@gtid_slave_pos as position", "position");
        long promoted = Application.now();
        next.run("stop slave", "reset slave all");
        setSemiSync(next, true);
        next.run("set global read_only = 0");
        master = next;
        for (DataCentre replica : others()) {
            if (replica != old) {
                repoint(replica, "");
            }
        }
        promotions.add(new Promotion(promoted, Application.now(), next));
        practice.promoted(next, next);
    }

    /** Number of the last transaction that a replica has received. */
    private static long received(DataCentre replica) throws SQLException {
        String last = replica.query("show slave status", "Gtid_IO_Pos");
        return last.isEmpty() ? 0 : Long.parseLong(last.substring(last.lastIndexOf('-') + 1));
    }

    /** Makes the old master a replica. */
    private void rejoin(DataCentre old) throws SQLException {
        if (practice instanceof HeliographPractice heliograph && heliograph.reparents()) {
            if (heliograph.awaitRejoin(old)) {
                heliograph.enableAutoFailover();
                return;
            }
            checkLoss(old, heliograph.errantTransactionsMessage());
            // it has errant transactions: rebuild it
            old.run("stop slave", "reset slave all", "reset master");
            position = master.query("select @@gtid_slave_pos as position", "position");
        }
        repoint(old, position);
        if (practice instanceof HeliographPractice heliograph && heliograph.reparents()) {
            heliograph.enableAutoFailover();
        }
    }

    /** The nodes must count every errant transaction of a former master. */
    private void checkLoss(DataCentre old, String message) throws SQLException {
        Set<Long> kept = new HashSet<>();
        master.rows().forEach(row -> kept.add(key(row)));
        long lost = old.rows().stream()
                .filter(row -> !kept.contains(key(row)) && errantRows.add(key(row)))
                .count();
        Matcher reported = Pattern.compile("has (\\d+) transactions").matcher(message);
        long known = reported.find() ? Long.parseLong(reported.group(1)) : 0;
        losses.add(lost);
        if (known < lost || known > lost + RESTART_TRANSACTIONS) {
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
     * @param from GTID after which it replicates; empty for the last one that it has
     */
    private void repoint(DataCentre replica, String from) throws SQLException {
        // otherwise its commits would wait for a semi-sync ACK that no replica sends
        setSemiSync(replica, false);
        replica.run("set global read_only = 1", "stop slave");
        if (!from.isEmpty()) {
            replica.run("set global gtid_slave_pos = '" + from + "'");
        }
        replica.run(
                "change master to master_host='%s', master_port=%d, master_user='%s', master_password='%s', master_use_gtid=slave_pos, master_connect_retry=1, master_heartbeat_period=2"
                        .formatted(
                                DataCentre.host(master.number()),
                                DataCentre.DATABASE_PORT,
                                master.database().user(),
                                master.database().password()),
                "start slave");
    }

    private static void sleep(Duration time) {
        LockSupport.parkNanos(time.toNanos());
    }
}
