package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Makes a data centre go dark until the cluster works without it, and then brings it back. Each event starts with the
 * master in dc1. From the fault to full redundancy, the nodes get no request that changes anything, except for a
 * pair's rebuild. {@link Endurance} checks the rows at the end. A missed target is only printed, because the times
 * depend on the machine's load.
 *
 * <p>The power cut loses no data that a server has written without flushing it. Two servers of one data centre listen
 * on different addresses, but connect from the same.
 */
final class DataCentreLoss implements Endurance.Steps {
    private enum Outage {
        PARTITION("is cut off"),
        POWER_CUT("loses power");

        final String text;

        Outage(String text) {
            this.text = text;
        }
    }

    private static final Duration WRITES_TARGET = Duration.ofSeconds(10);
    private static final Duration READY_TARGET = Duration.ofSeconds(60);
    private static final Duration COMMIT_ALONE_TARGET = Duration.ofSeconds(5);
    private static final Duration STORE_TARGET = Duration.ofSeconds(5);

    /** Long enough for the connections into the data centre to time out, and for the retries to slow down. */
    private static final Duration MIN_DARK_TIME = Duration.ofSeconds(20);

    private static final int CLIENTS = 8;
    private static final int FIRST_CLIENT_ID = 10;

    private final List<DataCentre> centres;
    private final Links links;
    private final HeliographPractice heliograph;
    private final Supervisor supervisor;
    private final Endurance endurance;
    private final DataCentre home;

    /** These write directly to the first master, also while it is cut off. */
    private final List<Application> clients = new ArrayList<>();

    DataCentreLoss(
            List<DataCentre> centres,
            Links links,
            HeliographPractice heliograph,
            Supervisor supervisor,
            Endurance endurance) {
        this.centres = centres;
        this.links = links;
        this.heliograph = heliograph;
        this.supervisor = supervisor;
        this.endurance = endurance;
        this.home = endurance.master();
    }

    @Override
    public void run() throws IOException, SQLException {
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(Application.direct(FIRST_CLIENT_ID + i, home, Duration.ofSeconds(1)));
        }
        clients.forEach(endurance::add);
        if (DataCentre.databasesOf(centres).size() == 2) {
            loseMasterOfPair();
            return;
        }
        for (Outage outage : Outage.values()) {
            if (home.databases().size() > 1) {
                loseDataCentreOfMaster(outage);
            } else {
                loseDataCentreOfReplica(outage);
            }
        }
    }

    // ---- the events

    private void loseDataCentreOfMaster(Outage outage) throws IOException, SQLException {
        prepare(home);
        long from = goDark(home, outage);
        print(
                "writes resume in both other data centres",
                awaitFailover(from, allBut(home)).getMax(),
                WRITES_TARGET);
        endurance.await("the end of the outage", () -> Application.now() - from > micros(MIN_DARK_TIME));
        bringBack(home, outage);
        awaitRedundancy(home.databases());
    }

    private void loseDataCentreOfReplica(Outage outage) throws IOException, SQLException {
        DataCentre dark = centres.get(2);
        prepare(dark);
        long from = goDark(dark, outage);
        endurance.await(
                "the master to count one semi-sync replica",
                () -> home.query("show global status like 'Rpl_semi_sync_%_clients'", "Value")
                        .equals("1"));
        print("the master stops counting the replica", Application.now() - from);
        endurance.await("readiness without " + dark, () -> {
            JsonNode topology = heliograph.topology(home);
            return topology.at("/readiness/ready").asBoolean()
                    && topology.at("/monitoring/semiSyncSet").size() == 1;
        });
        print("ready for a failover", Application.now() - from, READY_TARGET);
        killMaster(allBut(dark));
        bringBack(dark, outage);
        supervisor.release(home.database());
        awaitRedundancy(List.of(home.database(), dark.database()));
    }

    /** A pair has no other replica as a donor, so an operator must start the rebuild of a diverged old master. */
    private void loseMasterOfPair() throws IOException, SQLException {
        prepare(home);
        killMaster(centres);
        supervisor.release(home.database());
        endurance.await(
                "the old master to rejoin, or to be reported as diverged",
                () -> heliograph.isFullyRedundant(endurance.masterServer()) || hasErrantTransactions());
        if (hasErrantTransactions()) {
            announce("the operator rebuilds the old master");
            heliograph.command("rebuild", "orders", home.database().address(), "--yes");
        }
        awaitRedundancy(home.databases());
    }

    private boolean hasErrantTransactions() {
        return centres.stream()
                .anyMatch(centre -> heliograph
                        .topology(centre)
                        .path("problems")
                        .findValuesAsText("name")
                        .contains("errant-transactions"));
    }

    // ---- their steps

    /** Undoes the last failover, and chooses the leader. */
    private void prepare(DataCentre leader) throws SQLException {
        if (endurance.master() != home) {
            int old = endurance.masterServer().serverId();
            long from = announce("switchover back to " + home);
            endurance.requestSwitchoverTo(home);
            endurance.awaitNewMasterIn(home);
            endurance.add(new Safety.Episode(
                    "switchover", from, Application.now(), old, home.number(), false, OptionalLong.empty()));
        }
        heliograph.transferLeadership(leader);
        endurance.awaitRedundancy();
        endurance.awaitWrites(clients);
    }

    /** Cuts the links first, so that no reset of a connection leaves the data centre. Returns the time of the cut. */
    private long goDark(DataCentre centre, Outage outage) throws IOException {
        links.cutOff(centre);
        long from = announce("%s %s, with the leader and %s"
                .formatted(centre, outage.text, centre == home ? "the master" : "a replica"));
        if (outage == Outage.POWER_CUT) {
            heliograph.kill(centre);
            for (Database server : centre.databases()) {
                supervisor.kill(server);
            }
            Objects.requireNonNull(centre.proxy()).kill();
            centre.consul().stop();
        }
        return from;
    }

    private void killMaster(List<DataCentre> survivors) throws IOException, SQLException {
        long from = announce("the master is killed");
        supervisor.kill(home.database());
        print("the new master commits alone", awaitFailover(from, survivors).getMin(), COMMIT_ALONE_TARGET);
    }

    /** Returns the microseconds from the fault until the new master acknowledged a row, for each of these proxies. */
    private LongSummaryStatistics awaitFailover(long from, List<DataCentre> survivors) throws SQLException {
        endurance.awaitNewMasterIn(survivors.get(0));
        print("a store names " + endurance.masterServer().address(), Application.now() - from);
        List<Application> applications =
                survivors.stream().map(endurance::applicationOf).toList();
        endurance.awaitWrites(applications);
        int master = endurance.masterServer().serverId();
        endurance.add(new Safety.Episode(
                "failover", from, Application.now(), home.number(), master, true, OptionalLong.empty()));
        Set<Long> rows = endurance.masterServer().rows().stream()
                .filter(row -> row.server() == master && row.atMicros() > from)
                .map(row -> Evidence.key(row.centre(), row.number()))
                .collect(Collectors.toSet());
        return applications.stream()
                .mapToLong(application -> application.acknowledged().stream()
                        .filter(row -> rows.contains(Evidence.key(application.id(), row.number())))
                        .mapToLong(row -> row.atMicros() - from)
                        .findFirst()
                        .orElseThrow(() -> new IllegalStateException(
                                "application " + application.id() + " writes, but not to the new master")))
                .summaryStatistics();
    }

    private void bringBack(DataCentre centre, Outage outage) throws IOException {
        announce(centre + " returns");
        links.heal();
        if (outage == Outage.POWER_CUT) {
            for (Database server : centre.databases()) {
                supervisor.release(server);
            }
            Objects.requireNonNull(centre.proxy()).restart();
            centre.consul().restart();
            heliograph.restart(centre);
            // a node that is still starting responds with an error instead of its report
            endurance.await(
                    "the node of " + centre, () -> heliograph.node(centre).has("delivering"));
        }
        long from = Application.now();
        endurance.await(
                "the new master in the store of " + centre,
                () -> centre.consul()
                        .get(EntryRecorder.KEY)
                        .orElse("")
                        .equals(endurance.masterServer().address()));
        print("its store is current, after its node is up", Application.now() - from, STORE_TARGET);
    }

    private void awaitRedundancy(List<Database> returning) throws SQLException {
        long from = Application.now();
        endurance.awaitRedundancy();
        print("full redundancy, after that", Application.now() - from);
        for (Database server : returning) {
            boolean isRebuilt = endurance.countIfNew(heliograph.lastRebuild(home, server));
            System.out.println("  " + server.address() + (isRebuilt ? " was rebuilt" : " has rejoined"));
        }
    }

    private List<DataCentre> allBut(DataCentre dark) {
        return centres.stream().filter(centre -> centre != dark).toList();
    }

    /** Returns {@link Application#now}. */
    private static long announce(String event) {
        System.out.println(Instant.now() + " " + event);
        return Application.now();
    }

    private static void print(String what, long micros) {
        System.out.printf("  %-44s %s%n", what, Endurance.seconds(micros));
    }

    private static void print(String what, long micros, Duration target) {
        System.out.printf(
                "  %-44s %s, target %d s%s%n",
                what, Endurance.seconds(micros), target.toSeconds(), micros > micros(target) ? ", MISSED" : "");
    }

    private static long micros(Duration time) {
        return time.toNanos() / 1000;
    }
}
