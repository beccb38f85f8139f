package io.heliograph.daemon.http.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Writes that wait for their delivery to three nodes. */
@Tag("interfaces")
class WriteHandlerTest {

    private static final Duration SOON = Patience.seconds(10);
    /** Less than the timeouts of the requests. */
    private static final Duration EARLY = Duration.ofSeconds(10);

    private Trio trio;

    @BeforeEach
    void start() throws Exception {
        trio = new Trio();
    }

    @AfterEach
    void stop() {
        trio.close();
    }

    private static Reply put(TestNode node, String query) {
        return node.client.call("PUT", "/v1/kv/k?" + query, "{\"value\":\"1\"}");
    }

    private static CompletableFuture<Reply> putLater(TestNode node, String query) {
        return CompletableFuture.supplyAsync(() -> put(node, query), Executors.newSingleThreadExecutor());
    }

    private static void expect(Reply reply, int status, String delivered, String unreachable) {
        assertThat(reply.status()).as(reply.body()).isEqualTo(status);
        assertThat(reply.json().path("outcome").asText()).isEqualTo("committed");
        assertThat(reply.json().path("entries")).isNotEmpty();
        assertThat(reply.json().path("delivered").toString()).isEqualTo(delivered.replace('\'', '"'));
        assertThat(reply.json().path("unreachable").toString()).isEqualTo(unreachable.replace('\'', '"'));
    }

    private static String delivered(boolean dc1, boolean dc2, boolean dc3) {
        return "{'dc1':{'internal':" + dc1 + "},'dc2':{'internal':" + dc2 + "},'dc3':{'internal':" + dc3 + "}}";
    }

    @Test
    void when_a_write_does_not_wait_then_the_response_shows_the_stores_of_the_called_node() {
        expect(put(trio.dc1, ""), 200, "{'dc1':{'internal':false},'dc2':{},'dc3':{}}", "");
        expect(put(trio.dc2, "wait=committed"), 200, "{'dc1':{},'dc2':{'internal':false},'dc3':{}}", "");
    }

    @Test
    void when_every_store_holds_the_write_then_wait_all_is_200_on_every_node() {
        trio.open();
        expect(put(trio.dc1, "wait=all&timeout=20s"), 200, delivered(true, true, true), "[]");
        expect(put(trio.dc3, "wait=all&timeout=20s"), 200, delivered(true, true, true), "[]");
    }

    @Test
    void when_one_store_is_down_then_quorum_is_200_and_all_is_202_until_it_is_up() {
        Trio.takeDown(trio.dc3);
        trio.open();
        long before = System.nanoTime();
        expect(put(trio.dc1, "wait=quorum&timeout=20s"), 200, delivered(true, true, false), "[]");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(EARLY);
        before = System.nanoTime();
        expect(put(trio.dc2, "wait=all&timeout=300ms"), 202, delivered(true, true, false), "[]");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isBetween(Duration.ofMillis(300), EARLY);
        trio.dc3.store.heal();
        expect(put(trio.dc2, "wait=all&timeout=20s"), 200, delivered(true, true, true), "[]");
    }

    @Test
    void when_the_last_store_gets_the_write_then_the_response_comes_at_once() throws Exception {
        trio.dc1.delivery.open();
        trio.dc2.delivery.open();
        CompletableFuture<Reply> reply = putLater(trio.dc1, "wait=all&timeout=50s");
        await().atMost(SOON).until(() -> trio.dc2.store.sets().containsKey("k"));
        assertThat(reply).isNotDone();
        trio.dc3.delivery.open();
        assertThat(reply).succeedsWithin(SOON);
        expect(reply.get(), 200, delivered(true, true, true), "[]");
    }

    @Test
    void when_wait_is_local_then_the_stores_of_the_called_node_count_and_not_the_leaders() {
        Trio.takeDown(trio.dc1);
        trio.open();
        expect(put(trio.dc2, "wait=local&timeout=20s"), 200, "{'dc1':{},'dc2':{'internal':true},'dc3':{}}", "[]");
        expect(put(trio.dc1, "wait=local&timeout=100ms"), 202, "{'dc1':{'internal':false},'dc2':{},'dc3':{}}", "[]");
    }

    @Test
    void when_a_member_is_down_then_it_is_listed_as_unreachable_and_the_write_is_committed() {
        trio.open();
        trio.dc3.close();
        expect(
                put(trio.dc2, "wait=quorum&timeout=20s"),
                200,
                "{'dc1':{'internal':true},'dc2':{'internal':true},'dc3':{}}",
                "['dc3']");
        expect(
                put(trio.dc2, "wait=all&timeout=200ms"),
                202,
                "{'dc1':{'internal':true},'dc2':{'internal':true},'dc3':{}}",
                "['dc3']");
    }

    @Test
    void when_the_leader_fails_during_the_wait_then_the_write_is_still_committed() throws Exception {
        trio.dc2.delivery.open();
        trio.dc3.delivery.open();
        CompletableFuture<Reply> reply = putLater(trio.dc2, "wait=all&timeout=4s");
        await().atMost(SOON).until(() -> trio.dc1.delivery.waits() == 1);
        trio.dc1.close();
        expect(
                reply.get(),
                202,
                "{'dc1':{'internal':false},'dc2':{'internal':true},'dc3':{'internal':true}}",
                "['dc1']");
    }

    @Test
    void when_a_write_changes_no_store_then_it_does_not_wait() {
        trio.setMaster("orders", "db1:1");
        trio.dc3.close();
        Reply reply = trio.dc1.client.call("DELETE", "/v1/clusters/orders?wait=all&timeout=1m", "");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.json().path("delivered").toString())
                .isEqualTo("{\"dc1\":{\"internal\":true},\"dc2\":{},\"dc3\":{}}");
    }

    @Test
    void when_a_member_accepts_the_query_and_never_responds_then_the_wait_ends_in_time() {
        trio.open();
        assertThat(put(trio.dc1, "wait=all&timeout=20s").status()).isEqualTo(200); // the same value follows
        trio.dc3.log.becomeSilent();
        long before = System.nanoTime();
        expect(
                put(trio.dc1, "wait=all&timeout=300ms"),
                202,
                "{'dc1':{'internal':true},'dc2':{'internal':true},'dc3':{}}",
                "['dc3']");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(EARLY);
    }

    @Test
    void when_a_write_is_rejected_then_it_does_not_wait() {
        Reply reply = trio.dc2.client.call("POST", "/v1/clusters/nosuch/submit?wait=all&timeout=50s", "");
        assertThat(reply.status()).isEqualTo(404);
    }

    @Test
    void when_a_submit_has_several_log_entries_then_each_write_set_counts_at_its_own_revision() {
        for (int i = 0; i < 501; i++) {
            trio.setMaster("c" + i, "db" + i + ":1");
        }
        trio.dc1.delivery.open();
        Reply reply = trio.dc1.client.call("POST", "/v1/submit?wait=local&timeout=20s", "");
        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.json().path("entries")).hasSize(501 * 5);
        assertThat(reply.json().at("/delivered/dc1/internal").asBoolean()).isTrue();
    }

    @Test
    void when_the_limit_of_waits_is_reached_then_more_are_rejected_unwritten_and_a_stop_ends_all_waits()
            throws Exception {
        List<CompletableFuture<Reply>> replies = new ArrayList<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        for (int i = 1; i <= WriteHandler.MAX_WAITS; i++) {
            String path = "/v1/kv/k/" + i + "?wait=local&timeout=1m";
            int written = i;
            replies.add(CompletableFuture.supplyAsync(
                    () -> trio.dc1.client.call("PUT", path, "{\"value\":\"1\"}"), threads));
            // one by one, because the number of concurrent writes is limited too
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(SOON)
                    .until(() -> trio.dc1.log.appended() == written);
        }
        Reply rejected = put(trio.dc1, "wait=local");
        assertThat(rejected.status()).isEqualTo(503);
        assertThat(rejected.json().path("outcome").asText()).isEqualTo("refused");
        assertThat(rejected.detail()).contains("500 writes are waiting");
        assertThat(trio.dc1.log.appended()).isEqualTo(WriteHandler.MAX_WAITS);
        assertThat(put(trio.dc1, "wait=committed").status()).isEqualTo(200);
        trio.dc1.drain();
        for (CompletableFuture<Reply> reply : replies) {
            assertThat(reply).succeedsWithin(SOON);
            assertThat(reply.get().status()).isEqualTo(202);
        }
        threads.shutdown();
    }

    @Test
    void when_the_history_is_listed_then_each_store_of_each_member_has_its_delivery_time() {
        Trio.takeDown(trio.dc2);
        trio.open();
        trio.dc1.client.call("PUT", "/v1/clusters/a", "{\"master\":\"db1:1\"}");
        trio.dc1.client.call("PUT", "/v1/clusters/a/master", "{\"master\":\"db2:1\"}");
        String path = "/v1/history";
        await().atMost(SOON).untilAsserted(() -> {
            for (String id : List.of("dc1", "dc3")) {
                String time = trio.dc1
                        .client
                        .get(path)
                        .json()
                        .at("/0/delivered/" + id + "/internal")
                        .asText();
                assertThat(time).as("time at %s", id).isNotIn("", "null");
                assertThat(Instant.parse(time)).isBetween(Instant.now().minusSeconds(60), Instant.now());
            }
        });
        assertThat(trio.dc1.client.get(path).json().at("/0/delivered/dc2").toString())
                .isEqualTo("{\"internal\":null}");
        assertThat(trio.dc1.client.get(path).json().at("/0/unreachable").toString())
                .isEqualTo("[]");
        trio.dc2.close();
        assertThat(trio.dc1.client.get(path).json().at("/0/delivered").has("dc2"))
                .isFalse();
        assertThat(trio.dc1.client.get(path).json().at("/0/unreachable").toString())
                .isEqualTo("[\"dc2\"]");
    }
}
