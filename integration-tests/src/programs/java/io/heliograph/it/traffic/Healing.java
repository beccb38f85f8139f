package io.heliograph.it.traffic;

import io.heliograph.it.traffic.Application.Acknowledged;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/**
 * Times the recovery from a fault that lasts until writes have resumed, in the cluster of {@link Endurance}. Each
 * server has a client that keeps trying it, so the direct time includes no proxy and no store.
 */
final class Healing implements Endurance.Steps {

    enum Fault {
        KILLED(1_000, 1_500),
        HUNG(4_300, 3_300),
        /** Every fsync of the master hangs. */
        DISK(40_000, 40_000),
        /** In a pair, the data centre with the replica and the leader loses its route to the master. */
        ROUTE(15_000, 15_000);

        private final long mariaDbTargetMillis;
        private final long mySqlTargetMillis;

        Fault(long mariaDbTargetMillis, long mySqlTargetMillis) {
            this.mariaDbTargetMillis = mariaDbTargetMillis;
            this.mySqlTargetMillis = mySqlTargetMillis;
        }

        static Fault parse(String option) {
            return valueOf(option.toUpperCase(Locale.ROOT));
        }
    }

    private static final int FIRST_CLIENT_ID = 10;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(10);

    /** After a change, the nodes probe more often for a while, which would flatter the next round. */
    private static final Duration IDLE_TIME = Duration.ofSeconds(10);

    private final Fault fault;
    private final int rounds;
    private final List<DataCentre> centres;
    private final Links links;
    private final HeliographPractice heliograph;
    private final Supervisor supervisor;
    private final Endurance endurance;
    private final List<Application> clients = new ArrayList<>();
    private final List<Long> direct = new ArrayList<>();
    private final List<Long> proxied = new ArrayList<>();

    Healing(
            Fault fault,
            int rounds,
            List<DataCentre> centres,
            Links links,
            HeliographPractice heliograph,
            Supervisor supervisor,
            Endurance endurance) {
        this.fault = fault;
        this.rounds = rounds;
        this.centres = centres;
        this.links = links;
        this.heliograph = heliograph;
        this.supervisor = supervisor;
        this.endurance = endurance;
    }

    @Override
    public void run() throws IOException, SQLException {
        centres.stream()
                .filter(centre -> !centre.databases().isEmpty())
                .forEach(centre ->
                        clients.add(Application.beside(FIRST_CLIENT_ID + centre.number(), centre, RETRY_PAUSE)));
        clients.forEach(endurance::add);
        if (fault == Fault.DISK) {
            // MariaDB releases the whole group of a commit that a driver has cancelled
            centres.forEach(centre -> endurance.add(Application.withConnectorJ(
                    2 * FIRST_CLIENT_ID + centre.number(),
                    centre.database().address(),
                    Duration.ofSeconds(90),
                    Duration.ofSeconds(2))));
        }
        for (int round = 1; round <= rounds; round++) {
            if (fault == Fault.ROUTE) {
                heliograph.transferLeadership(centres.get(1));
            }
            // each round begins at another point between two probes
            endurance.await(IDLE_TIME.plusMillis(1_000L * round / rounds), Application.now());
            if (fault == Fault.ROUTE) {
                loseRoute();
            } else {
                loseMaster();
            }
            System.out.printf(
                    "round %d: direct %s, through HAProxy %s%n",
                    round, Endurance.seconds(direct.get(round - 1)), Endurance.seconds(proxied.get(round - 1)));
            endurance.awaitRedundancy();
        }
        long target =
                1_000 * (endurance.masterServer().canClone() ? fault.mySqlTargetMillis : fault.mariaDbTargetMillis);
        System.out.printf(
                "medians: direct %s, through HAProxy %s; target for direct, without delay: %s%n",
                Endurance.seconds(median(direct)), Endurance.seconds(median(proxied)), Endurance.seconds(target));
    }

    private void loseMaster() throws IOException, SQLException {
        DataCentre old = endurance.master();
        long from = breakDatabaseOf(old);
        endurance.awaitNewMasterIn(old);
        Application client = clients.get(endurance.master().number() - 1);
        measure(from, client, centres);
        direct.add(client.acknowledged().stream()
                        .mapToLong(Acknowledged::atMicros)
                        .filter(at -> at > from)
                        .min()
                        .orElseThrow()
                - from);
        switch (fault) {
            case KILLED -> supervisor.release(old.database());
            case HUNG -> old.database().process().resume();
            default -> old.disk().end();
        }
        endurance.awaitRedundancy();
        endurance.countIfNew(heliograph.lastRebuild(old));
        endurance.add(new Safety.Episode(
                "failover",
                from,
                Application.now(),
                old.number(),
                endurance.master().number(),
                true,
                OptionalLong.empty()));
    }

    /** Returns when the fault began. */
    private long breakDatabaseOf(DataCentre centre) throws IOException {
        long from = Application.now();
        switch (fault) {
            case KILLED -> supervisor.kill(centre.database());
            case HUNG ->
                from = ChronoUnit.MICROS.between(
                        Instant.EPOCH, centre.database().process().pause());
            default -> centre.disk().slowDisk(Duration.ofDays(1));
        }
        return from;
    }

    private void loseRoute() {
        DataCentre master = endurance.master();
        Application client = clients.get(0);
        links.impair("ip saddr %s ip daddr %s tcp dport %d drop"
                .formatted(DataCentre.host(2), DataCentre.host(master.number()), DataCentre.DATABASE_PORT));
        long from = Application.now();
        endurance.await(Duration.ofSeconds(1), from);
        measure(from, client, List.of(master, centres.get(2)));
        direct.add(Evidence.longestPause(client.acknowledged(), from, Application.now()));
        links.repair();
    }

    /** Waits for the client and for the applications behind these proxies, and records the longest pause of those. */
    private void measure(long from, Application client, List<DataCentre> proxies) {
        List<Application> applications =
                proxies.stream().map(endurance::applicationOf).toList();
        endurance.awaitWrites(List.of(client));
        endurance.awaitWrites(applications);
        long to = Application.now();
        proxied.add(applications.stream()
                .mapToLong(application -> Evidence.longestPause(application.acknowledged(), from, to))
                .max()
                .orElseThrow());
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}
