package io.heliograph.it.e2e.delivery;

import static io.heliograph.it.daemon.HeliographNode.longestWait;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.DataCentres;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients that wait for delivery while a Consul hangs or a node is down. */
@Tag("stores")
class DeliveryWaitIT {

    private static final String ALL = "{\"internal\":true,\"consul\":true}";
    private static final String INTERNAL_ONLY = "{\"internal\":true,\"consul\":false}";

    /** Applies to a request without the parameter {@code timeout}. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

    private static DataCentres centres;

    private record Timed(JsonResponse response, Duration took) {
        String delivered(String id) {
            return response.body().path("delivered").path(id).toString();
        }
    }

    @BeforeAll
    static void start() {
        centres = DataCentres.start(builder -> builder);
    }

    @AfterAll
    static void stop() {
        if (centres != null) {
            centres.close();
        }
    }

    private static Timed publish(HeliographNode node, String alias, int host, String query) {
        long started = System.nanoTime();
        JsonResponse response =
                node.put("/v1/clusters/" + alias + "/master?" + query, Map.of("master", "127.0.0." + host + ":3306"));
        assertThat(response.body().path("outcome").asText())
                .as(response.toString())
                .isEqualTo("committed");
        return new Timed(response, Duration.ofNanos(System.nanoTime() - started));
    }

    private static void registerEverywhere(String alias) {
        JsonResponse response = centres.group
                .awaitLeader()
                .put("/v1/clusters/" + alias + "?wait=all&" + longestWait(), Map.of("master", "127.0.0.20:3306"));
        assertThat(response.status()).as(response.toString()).isEqualTo(200);
        DataCentres.IDS.forEach(id ->
                assertThat(centres.consul(id).get("mysql/master/" + alias)).contains("127.0.0.20:3306"));
    }

    @Test
    void when_a_consul_hangs_then_wait_quorum_returns_200_and_wait_all_202() {
        registerEverywhere("hangs");
        List<HeliographNode> followers = centres.group.others(centres.group.awaitLeader());
        HeliographNode hung = followers.get(0);
        HeliographNode healthy = followers.get(1);

        centres.consul(hung.id()).pause();
        try {
            Timed quorum = publish(healthy, "hangs", 21, "wait=quorum&" + longestWait());
            assertThat(quorum.response().status()).as(quorum.toString()).isEqualTo(200);
            assertThat(quorum.took()).isLessThan(Duration.ofSeconds(5));
            assertThat(quorum.delivered(healthy.id())).isEqualTo(ALL);
            // two nodes are a quorum, so the internal store of the third may not have the write yet
            assertThat(quorum.delivered(hung.id())).contains("\"consul\":false");

            Timed all = publish(healthy, "hangs", 22, "wait=all&timeout=3s");
            assertThat(all.response().status()).as(all.toString()).isEqualTo(202);
            assertThat(all.took()).isBetween(Duration.ofSeconds(3), Duration.ofSeconds(5));
            assertThat(all.delivered(hung.id())).isEqualTo(INTERNAL_ONLY);
            assertThat(all.response().body().path("unreachable")).isEmpty();

            assertThat(publish(healthy, "hangs", 23, "wait=local").response().status())
                    .isEqualTo(200);
            Timed local = publish(hung, "hangs", 24, "wait=local&timeout=1s");
            assertThat(local.response().status()).isEqualTo(202);
            assertThat(local.took()).isBetween(Duration.ofSeconds(1), DEFAULT_TIMEOUT);
        } finally {
            centres.consul(hung.id()).resume();
        }
        Timed back = publish(healthy, "hangs", 25, "wait=all&" + longestWait());
        assertThat(back.response().status()).as(back.toString()).isEqualTo(200);
        DataCentres.IDS.forEach(id -> {
            assertThat(back.delivered(id)).isEqualTo(ALL);
            assertThat(centres.consul(id).get("mysql/master/hangs")).contains("127.0.0.25:3306");
        });
    }

    @Test
    void when_a_node_is_down_then_it_is_listed_as_unreachable_until_it_restarts() {
        registerEverywhere("dead");
        List<HeliographNode> followers = centres.group.others(centres.group.awaitLeader());
        HeliographNode dead = followers.get(0);
        dead.kill9();
        try {
            Timed quorum = publish(followers.get(1), "dead", 21, "wait=quorum&" + longestWait());
            assertThat(quorum.response().status()).as(quorum.toString()).isEqualTo(200);
            Timed all = publish(followers.get(1), "dead", 22, "wait=all&timeout=1s");
            assertThat(all.response().status()).isEqualTo(202);
            assertThat(all.took()).isLessThan(DEFAULT_TIMEOUT);
            assertThat(all.response().body().path("unreachable").toString()).isEqualTo("[\"" + dead.id() + "\"]");
            assertThat(all.delivered(dead.id())).isEqualTo("{}");
            JsonNode listed = followers.get(1).get("/v1/history").orThrow().get(0);
            assertThat(listed.path("unreachable").toString()).isEqualTo("[\"" + dead.id() + "\"]");
            assertThat(listed.path("delivered").has(dead.id())).isFalse();
        } finally {
            dead.launch();
        }
        Timed back = publish(followers.get(1), "dead", 23, "wait=all&" + longestWait());
        assertThat(back.response().status()).as(back.toString()).isEqualTo(200);
    }

    @Test
    void when_a_node_is_stopped_while_a_client_waits_then_the_client_gets_202() throws Exception {
        registerEverywhere("stopped");
        HeliographNode stopped =
                centres.group.others(centres.group.awaitLeader()).get(0);
        centres.consul(stopped.id()).pause();
        try {
            CompletableFuture<Timed> response =
                    CompletableFuture.supplyAsync(() -> publish(stopped, "stopped", 21, "wait=local&" + longestWait()));
            await().atMost(DataCentres.SOON)
                    .until(() -> stopped.get("/v1/clusters/stopped")
                            .orThrow()
                            .path("master")
                            .asText()
                            .equals("127.0.0.21:3306"));
            assertThat(response).isNotDone();
            assertThat(stopped.terminate()).isIn(0, 143);
            assertThat(response.get(1, TimeUnit.SECONDS).response().status()).isEqualTo(202);
        } finally {
            centres.consul(stopped.id()).resume();
            stopped.start();
        }
    }

    @Test
    void when_failovers_are_listed_then_each_store_has_a_time_of_delivery() {
        registerEverywhere("times");
        Instant before = Instant.now().minusSeconds(1);
        publish(centres.node("dc1"), "times", 21, "wait=all&" + longestWait());
        JsonNode newest = centres.node("dc2").get("/v1/history").orThrow().get(0);
        assertThat(newest.path("to").asText()).isEqualTo("127.0.0.21:3306");
        for (String id : DataCentres.IDS) {
            for (String store : List.of("internal", "consul")) {
                String time = newest.path("delivered").path(id).path(store).asText();
                assertThat(Instant.parse(time))
                        .as(id + " " + store)
                        .isBetween(before, Instant.now().plusSeconds(1));
            }
        }
    }

    @Test
    void when_the_command_line_waits_then_it_prints_each_delivery_and_a_timeout_exits_with_6() {
        registerEverywhere("cli");
        String endpoint = centres.node("dc1").httpUri().toString();
        CliResult good = centres.group.cli(
                "publish", "cli", "127.0.0.21:3306", "--wait", "all", "--timeout", "15s", "-e", endpoint);
        assertThat(good.stderr()).isEmpty();
        assertThat(good.stdout()).contains("committed").containsPattern("dc3 +consul +yes");
        centres.consul("dc3").pause();
        try {
            CliResult late = centres.group.cli(
                    "publish", "cli", "127.0.0.22:3306", "--wait", "all", "--timeout", "3s", "-e", endpoint);
            assertThat(late.exitCode()).isEqualTo(6);
            assertThat(late.stderr()).contains("committed", "all", "3s");
            assertThat(late.stdout()).containsPattern("dc3 +internal +yes").containsPattern("dc3 +consul +no");
        } finally {
            centres.consul("dc3").resume();
        }
    }
}
