package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.watch.StoreReaders;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** While a distant node is away, the masters of many clusters change and change back. */
@Tag("raft")
class ReturningNodeIT {

    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);
    private static final String CURRENT = "127.0.0.21:3306";
    private static final String SUPERSEDED = "127.0.0.22:3306";
    private static final int CONCURRENT_REQUESTS = 25;

    /** More than a node writes to a store in one batch. */
    private static final List<String> ALIASES =
            IntStream.range(0, 200).mapToObj(i -> "c" + i).toList();

    private enum Role {
        FOLLOWER,
        LEADER
    }

    private enum CatchUp {
        LOG,
        SNAPSHOT
    }

    private enum Outage {
        CUT_OFF,
        PAUSED,
        KILLED;

        void begin(HeliographNode node) {
            switch (this) {
                case CUT_OFF -> centres.group.cut(node.id());
                case PAUSED -> node.pause();
                case KILLED -> node.kill9();
            }
        }

        /** A cut or a pause lasts at least an election timeout, because a shorter one may show a superseded master. */
        void end(HeliographNode node, long beganNanos) {
            switch (this) {
                case CUT_OFF -> {
                    centres.awaitNoLeader(node.id());
                    centres.group.heal(node.id());
                }
                case PAUSED -> {
                    await().atMost(DataCentres.SOON)
                            .until(() -> System.nanoTime() - beganNanos > ELECTION_TIMEOUT.toNanos());
                    node.resume();
                }
                case KILLED -> node.start();
            }
        }
    }

    private static DataCentres centres;

    @BeforeAll
    static void start() {
        centres = DataCentres.start(builder -> builder.withRoundTrip(DataCentres.ROUND_TRIP)
                .electionTimeout(ELECTION_TIMEOUT)
                .snapshotAfterFailover(Duration.ofHours(1)));
        publishAll(centres.group.awaitLeader(), CURRENT);
    }

    @AfterAll
    static void stop() {
        if (centres != null) {
            centres.close();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "FOLLOWER, CUT_OFF, LOG",
        "FOLLOWER, CUT_OFF, SNAPSHOT",
        "FOLLOWER, PAUSED, LOG",
        "FOLLOWER, KILLED, SNAPSHOT",
        "LEADER, CUT_OFF, LOG",
        "LEADER, CUT_OFF, SNAPSHOT",
        "LEADER, PAUSED, LOG",
        "LEADER, KILLED, LOG"
    })
    void when_a_node_returns_after_a_failback_then_its_stores_show_only_the_current_master(
            Role role, Outage outage, CatchUp catchUp) {
        centres.group.awaitSameState();
        // otherwise the log of earlier cases would grow until a node compacts it during this case
        centres.group.nodes().forEach(ReturningNodeIT::takeSnapshot);
        HeliographNode leader = centres.group.awaitLeader();
        HeliographNode away =
                role == Role.LEADER ? leader : centres.group.others(leader).get(0);
        for (String store : List.of("consul", "internal")) {
            await(store + " without a write under way")
                    .atMost(DataCentres.SOON)
                    .until(() -> away.store(store).path("pending").asInt() == 0);
        }
        long installed = installedSnapshots(away);

        try (StoreReaders readers = centres.watchStores(List.of(away.id()))) {
            readers.awaitMasters(ALIASES, CURRENT);
            outage.begin(away);
            long began = System.nanoTime();
            try {
                changeAndChangeBack(centres.group.others(away), catchUp);
            } finally {
                outage.end(away, began);
            }

            readers.awaitMasters(ALIASES, CURRENT, CURRENT);
        }
        assertThat(installedSnapshots(away) > installed ? CatchUp.SNAPSHOT : CatchUp.LOG)
                .isEqualTo(catchUp);
    }

    private static void changeAndChangeBack(List<HeliographNode> majority, CatchUp catchUp) {
        HeliographNode leader = centres.group.awaitLeaderAmong(majority);
        publishAll(leader, SUPERSEDED);
        if (catchUp == CatchUp.SNAPSHOT) {
            // a node keeps as many bytes of its log as the snapshot has
            centres.fillLog(leader, 2);
            majority.forEach(ReturningNodeIT::takeSnapshot);
        }
        // a node that does not wait gets several round trips in which to write the superseded masters
        centres.fillLog(leader, 6);
        publishAll(leader, CURRENT);
    }

    private static void publishAll(HeliographNode leader, String master) {
        ExecutorService clients = Executors.newFixedThreadPool(CONCURRENT_REQUESTS);
        try {
            CompletableFuture.allOf(ALIASES.stream()
                            .map(alias -> CompletableFuture.runAsync(
                                    () -> leader.publish(alias, master).orThrow(), clients))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        } finally {
            clients.shutdown();
        }
    }

    private static void takeSnapshot(HeliographNode node) {
        node.post("/v1/snapshots", Map.of()).orThrow();
    }

    private static long installedSnapshots(HeliographNode node) {
        return node.log()
                .lines()
                .filter(line -> line.contains("Installed snapshot"))
                .count();
    }
}
