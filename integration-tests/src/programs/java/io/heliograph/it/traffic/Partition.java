package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Cuts the master's data centre off together with its clients, in the cluster of {@link Endurance}. The isolated master
 * would then report success for commits without an ACK, if nothing kept it from that. One such row fails the run.
 */
final class Partition implements AutoCloseable {

    /** What happens to the commits that wait on the isolated master. */
    enum Kind {
        /** The clients hang up after the socket timeout of the guide for applications. */
        PLAIN("none", Duration.ofSeconds(8), Duration.ZERO),
        /** Connector/J sends {@code KILL QUERY}, which releases commits on MariaDB. */
        QUERY_TIMEOUT("none", Duration.ZERO, Duration.ofSeconds(1)),
        /** A clean shutdown releases commits on MySQL. The restart erases the proof that it has not. */
        SHUTDOWN("unknown", Duration.ZERO, Duration.ZERO),
        /** A replica that has vanished returns to the old master, while no node can stop it. */
        VANISHED("unknown", Duration.ofSeconds(8), Duration.ZERO);

        private final String outcome;
        private final Duration socketTimeout;
        private final Duration queryTimeout;

        Kind(String outcome, Duration socketTimeout, Duration queryTimeout) {
            this.outcome = outcome;
            this.socketTimeout = socketTimeout;
            this.queryTimeout = queryTimeout;
        }

        static Kind parse(String option) {
            return valueOf(option.toUpperCase(Locale.ROOT).replace('-', '_'));
        }
    }

    private static final int CLIENTS = 16;
    private static final Duration WARM_UP = Duration.ofSeconds(2);
    private static final Duration CUT_TIME = Duration.ofSeconds(20);

    /** Several attempts of a receiver to connect. */
    private static final Duration RETURN_TIME = Duration.ofSeconds(6);

    private final Kind kind;
    private final List<DataCentre> centres;
    private final Endurance endurance;
    private final HeliographPractice heliograph;
    private final Links links;
    private final List<Application> clients = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private long acknowledged;
    private long missing;

    Partition(Kind kind, List<DataCentre> centres, Endurance endurance, HeliographPractice heliograph, Links links) {
        this.kind = kind;
        this.centres = centres;
        this.endurance = endurance;
        this.heliograph = heliograph;
        this.links = links;
    }

    /** Returns whether no acknowledged row is missing, each outcome is as expected, and the cluster has healed. */
    boolean run(int rounds) throws IOException, SQLException {
        boolean isComplete = endurance.complete(() -> {
            if (kind == Kind.VANISHED) {
                // the first replicas have an account with all privileges, which no bar applies to
                endurance.switchOver();
            }
            // a commit that its client never cancels would hold back all later commits
            endurance.stopApplications();
            for (int round = 1; round <= rounds; round++) {
                runRound(round);
            }
        });
        if (isComplete && !endurance.compareChecksums()) {
            problems.add("the checksums differ");
        }
        problems.forEach(problem -> System.out.println("problem: " + problem));
        System.out.printf(
                "rounds=%d acknowledged=%d missing=%d problems=%d%n", rounds, acknowledged, missing, problems.size());
        return isComplete && missing == 0 && problems.isEmpty();
    }

    private void runRound(int round) throws IOException, SQLException {
        DataCentre old = endurance.master();
        DataCentre replica = centres.get(old.number() % centres.size());
        awaitRedundancy();
        for (int id = 100 * round; clients.size() < CLIENTS; id++) {
            clients.add(
                    Application.withConnectorJ(id, old.database().address(), kind.socketTimeout, kind.queryTimeout));
        }
        endurance.awaitWrites(clients);
        endurance.await(WARM_UP, Application.now());
        if (kind == Kind.VANISHED) {
            freezeUntilVanished(replica);
        }
        long cutMicros = Application.now();
        endurance.cutOffMaster();
        if (kind == Kind.VANISHED) {
            thawWithoutQuorum(replica, old);
        } else {
            endurance.await(CUT_TIME, cutMicros);
            if (kind == Kind.SHUTDOWN) {
                old.run("shutdown"); // the supervisor starts it again
                endurance.await("the restart of the old master", () -> isReadOnly(old));
            }
            links.heal();
        }
        // the clients keep writing, because the fence must not release their commits either
        endurance.await("the old master's return", () -> lastChange().hasNonNull("measuredLoss"));
        endurance.await("the fence", () -> isReadOnly(old));
        clients.forEach(Application::close);
        judge(round, old);
        clients.clear();
        if (heliograph
                .cluster(endurance.master())
                .path("conditions")
                .findValuesAsText("name")
                .contains("lost-writes")) {
            throw new IllegalStateException("the cluster has the condition lost-writes");
        }
        awaitRedundancy();
    }

    private void awaitRedundancy() {
        endurance.await("full redundancy", () -> heliograph.isFullyRedundant(endurance.masterServer()));
    }

    private void freezeUntilVanished(DataCentre replica) throws IOException {
        replica.database().process().pause();
        endurance.await("the replica to leave the semi-sync set", () -> {
            JsonNode set = heliograph.topology(endurance.master()).at("/monitoring/semiSyncSet");
            return set.size() == 1
                    && !set.get(0).asText().equals(replica.database().address());
        });
        endurance.awaitWrites(clients);
    }

    /** With a leader, the replica's receiver would be stopped, and the old master fenced, within about a second. */
    private void thawWithoutQuorum(DataCentre replica, DataCentre old) throws IOException, SQLException {
        endurance.await("a writable master", () -> !isReadOnly(endurance.master()));
        List<DataCentre> majority =
                centres.stream().filter(centre -> centre != old).toList();
        majority.forEach(heliograph::kill);
        links.heal();
        replica.database().process().resume();
        endurance.await(RETURN_TIME, Application.now());
        String error = replica.query("show replica status", "Last_IO_Error");
        System.out.println("the thawed replica reports: " + error);
        majority.forEach(heliograph::restart);
    }

    private static boolean isReadOnly(DataCentre centre) {
        try {
            return centre.query("select @@global.read_only as value", "value").equals("1");
        } catch (SQLException e) {
            return false;
        }
    }

    private JsonNode lastChange() {
        return heliograph.history(endurance.master()).path(0);
    }

    private void judge(int round, DataCentre old) throws SQLException {
        Set<Long> kept = endurance.master().rows().stream()
                .map(row -> Evidence.key(row.centre(), row.number()))
                .collect(Collectors.toSet());
        List<Long> told = clients.stream()
                .flatMap(client -> client.acknowledged().stream().map(row -> Evidence.key(client.id(), row.number())))
                .toList();
        long absent = told.stream().filter(key -> !kept.contains(key)).count();
        acknowledged += told.size();
        missing += absent;
        JsonNode change = lastChange();
        long blocked = change.at("/measuredLoss/count").asLong();
        String outcome = change.at("/loss/outcome").asText();
        System.out.printf(
                "round %d: %s -> %s, %d acknowledged rows, %d missing, %d blocked commits, outcome %s%n",
                round, old, endurance.master(), told.size(), absent, blocked, outcome);
        if (blocked == 0) {
            problems.add("round " + round + ": no commit was blocked, so it proves nothing");
        }
        if (!outcome.equals(kind.outcome)) {
            problems.add("round " + round + ": the outcome is " + change.path("loss") + " instead of " + kind.outcome);
        }
    }

    @Override
    public void close() {
        clients.forEach(Application::close);
    }
}
