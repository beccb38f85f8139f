package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.watch.KeyWatcher;
import io.heliograph.it.watch.StoreReaders;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stores and nodes fail and recover without manual steps. Readers see no empty or superseded master meanwhile. */
@Tag("raft")
class OutagesIT {

    private static DataCentres centres;

    @BeforeAll
    static void start() {
        centres = DataCentres.start(builder -> builder.withRoundTrip(DataCentres.ROUND_TRIP)
                .electionTimeout(Duration.ofSeconds(2))
                // a snapshot would hide the superseded masters from a node that catches up
                .snapshotAfterFailover(Duration.ofHours(1)));
    }

    @AfterAll
    static void stop() {
        if (centres != null) {
            centres.close();
        }
    }

    @Test
    void when_a_consul_is_down_during_a_failover_then_it_is_updated_after_its_restart() {
        centres.register("down", "127.0.0.21:3306");
        centres.awaitMaster("down", "127.0.0.21:3306", DataCentres.IDS);
        KeyWatcher watcher = centres.watch("dc2", "down");

        centres.consul("dc2").stop();
        centres.publish("down", "127.0.0.22:3306");
        centres.awaitMaster("down", "127.0.0.22:3306", List.of("dc1", "dc3"));
        await().atMost(DataCentres.SOON)
                .until(() -> centres.node("dc2")
                        .store("consul")
                        .path("state")
                        .asText()
                        .equals("down"));
        await().atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(centres.node("dc2")
                                .store("internal")
                                .path("pending")
                                .asInt())
                        .isZero());

        // a Consul that restarts may return nothing before it has replayed its log
        watcher.checker().allowLoss();
        centres.consul("dc2").restart();
        watcher.awaitMaster("127.0.0.22:3306", DataCentres.SOON);
        watcher.assertConsistent();
        await().atMost(DataCentres.SOON)
                .until(() -> centres.node("dc2")
                        .store("consul")
                        .path("state")
                        .asText()
                        .equals("up"));
    }

    @Test
    void when_the_leaders_consul_hangs_then_the_others_and_the_api_continue_and_it_catches_up_later() {
        centres.register("hung", "127.0.0.21:3306");
        centres.awaitMaster("hung", "127.0.0.21:3306", DataCentres.IDS);
        HeliographNode leader = centres.group.awaitLeader();
        List<String> others =
                centres.group.others(leader).stream().map(HeliographNode::id).toList();
        KeyWatcher watcher = centres.watch(leader.id(), "hung");

        centres.consul(leader.id()).pause();
        try {
            for (int i = 22; i < 27; i++) {
                long started = System.nanoTime();
                leader.put("/v1/clusters/hung/master", Map.of("master", "127.0.0." + i + ":3306"))
                        .orThrow();
                assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(Duration.ofSeconds(2));
                centres.awaitMaster("hung", "127.0.0." + i + ":3306", others);
            }
            assertThat(centres.group.awaitLeader().id()).isEqualTo(leader.id());
            await().atMost(DataCentres.SOON)
                    .until(() -> leader.store("consul").path("state").asText().equals("down"));
        } finally {
            centres.consul(leader.id()).resume();
        }
        watcher.awaitMaster("127.0.0.26:3306", DataCentres.SOON);
        // a write that was under way may arrive late, so a superseded master is no error here
        watcher.assertConsistent();
    }

    @Tag("quick")
    @Test
    void when_a_node_is_disconnected_during_failovers_then_it_writes_only_the_last_master() {
        centres.register("cut", "127.0.0.20:3306");
        centres.awaitMaster("cut", "127.0.0.20:3306", DataCentres.IDS);
        String disconnected =
                centres.group.others(centres.group.awaitLeader()).get(0).id();
        List<String> others =
                DataCentres.IDS.stream().filter(id -> !id.equals(disconnected)).toList();

        try (StoreReaders readers = centres.watchStores(List.of(disconnected))) {
            readers.awaitMasters(List.of("cut"), "127.0.0.20:3306");
            centres.group.cut(disconnected);
            for (int i = 21; i <= 40; i++) {
                centres.publish("cut", "127.0.0." + i + ":3306");
                if (i % 5 == 0) {
                    centres.fillLog(centres.group.awaitLeader(), 1);
                }
            }
            centres.awaitMaster("cut", "127.0.0.40:3306", others);
            centres.awaitNoLeader(disconnected);
            centres.group.heal(disconnected);

            readers.awaitMasters(List.of("cut"), "127.0.0.20:3306", "127.0.0.40:3306");
        }
    }

    @Test
    void when_two_of_three_nodes_are_down_then_writes_fail_in_time_and_work_again_after_one_restarts() {
        centres.register("quorum", "127.0.0.21:3306");
        List<KeyWatcher> watchers =
                DataCentres.IDS.stream().map(id -> centres.watch(id, "quorum")).toList();
        HeliographNode last = centres.group.awaitLeader();
        List<HeliographNode> killed = centres.group.others(last);
        killed.forEach(HeliographNode::kill9);

        long started = System.nanoTime();
        JsonResponse first = last.put("/v1/clusters/quorum/master", Map.of("master", "127.0.0.22:3306"));
        assertThat(first.status()).isIn(503, 504);
        assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(Duration.ofSeconds(10));
        await().atMost(DataCentres.SOON)
                .until(() -> last.get("/api/raft-health").status() == 500);
        JsonResponse second = last.put("/v1/clusters/quorum/master", Map.of("master", "127.0.0.22:3306"));
        assertThat(second.status()).isEqualTo(503);
        assertThat(second.body().path("detail").asText()).contains("majority");
        JsonResponse compatible = last.get("/api/submit-masters-to-kv-stores");
        assertThat(compatible.status()).isEqualTo(500);
        assertThat(compatible.body().path("Message").asText()).isEqualTo("not leader");
        assertThat(last.get("/api/leader-check").status()).isEqualTo(404);
        assertThat(centres.group.cli("leader", "-e", last.httpUri().toString()).exitCode())
                .isEqualTo(3);

        killed.get(0).start();
        centres.group.awaitLeader();
        centres.publish("quorum", "127.0.0.23:3306");
        killed.get(1).start();
        for (KeyWatcher watcher : watchers) {
            watcher.awaitMaster("127.0.0.23:3306", DataCentres.SOON);
            watcher.assertConsistent();
        }
    }
}
