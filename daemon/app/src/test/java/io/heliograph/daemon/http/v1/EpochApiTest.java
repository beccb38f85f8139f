package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.core.delivery.StoreEpochs;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EpochApiTest {

    private static final String KEY = "mysql/master/a";

    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        node = TestNode.alone();
        node.delivery.open();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void when_a_store_was_written_by_an_earlier_group_then_raising_the_epoch_ends_the_fencing() {
        node.client.call("PUT", "/v1/clusters/a", "{\"master\":\"db1:3306\"}");
        node.store.write(new WriteSet(Revision.of(6, 99), List.of(new Entry(KEY, "old:1"))));
        node.client.call("PUT", "/v1/clusters/a/master", "{\"master\":\"db2:3306\"}");
        await().atMost(Patience.seconds(10))
                .until(() -> node.client
                        .get("/v1/epoch")
                        .json()
                        .path("stores")
                        .path("internal")
                        .path("fenced")
                        .asBoolean());
        Reply shown = node.client.get("/v1/epoch");
        assertThat(shown.json().toString())
                .isEqualTo("{\"group\":\"test\",\"epoch\":1,\"stores\":{\"internal\":"
                        + "{\"epoch\":6,\"fenced\":true,\"owner\":\"test\",\"problem\":\"\"}}}");

        Reply raised = node.client.call("PUT", "/v1/epoch", "{\"atLeast\":7}");

        assertThat(raised.status()).isEqualTo(200);
        assertThat(raised.json().path("changed").asBoolean()).isTrue();
        await().atMost(Patience.seconds(10))
                .until(() -> node.store.sets().get(KEY).entries().get(0).value().equals("db2:3306"));
        assertThat(node.client.get("/v1/node").json().path("epoch").asLong()).isEqualTo(7);
    }

    @Test
    void when_another_nodes_store_was_written_by_an_earlier_group_then_the_first_write_is_newer() throws Exception {
        try (Trio trio = new Trio()) {
            trio.dc3.store.write(new WriteSet(Revision.of(6, 99), List.of(new Entry(KEY, "old:1"))));

            Reply reply = trio.dc1.client.call("PUT", "/v1/clusters/a", "{\"master\":\"db1:3306\"}");

            assertThat(new Revision(reply.json().path("revision").asLong()).epoch())
                    .isEqualTo(7);
        }
    }

    /** A group has one epoch in all its stores: one of them is enough to be newer. */
    @Test
    void when_a_store_was_down_during_the_first_write_then_it_is_adopted_as_soon_as_it_responds() throws Exception {
        try (Trio trio = new Trio().open()) {
            for (TestNode each : List.of(trio.dc2, trio.dc3)) {
                each.store.write(new WriteSet(Revision.of(6, 99), List.of(new Entry(KEY, "old:1"))));
                each.store.setOwner("test 6 00000000000000ff");
            }
            trio.dc3.store.failReads(true);
            Trio.takeDown(trio.dc3);
            trio.dc1.client.call("PUT", "/v1/clusters/a", "{\"master\":\"db1:3306\"}");
            trio.dc3.store.failReads(false);
            trio.dc3.store.respondWith(FakeStore::write);
            await().atMost(Patience.seconds(10))
                    .until(() -> trio.dc3
                            .store
                            .sets()
                            .get(KEY)
                            .entries()
                            .get(0)
                            .value()
                            .equals("db1:3306"));
        }
    }

    /** They prove at the start whether the log of this node is an old copy. */
    @Test
    void when_a_store_is_read_before_the_log_then_its_newest_entry_counts_for_the_group_that_wrote_it() {
        node.store.write(new WriteSet(Revision.of(6, 99), List.of(new Entry(KEY, "db1:3306"))));
        node.store.setOwner("test 6 00000000000000ff");
        assertThat(StoreEpochs.newestEntries(node.delivery, "mysql/master", Duration.ofSeconds(5)))
                .containsExactly(Map.entry(255L, 99L));
        node.store.setOwner("test 5 00000000000000ff");
        assertThat(StoreEpochs.newestEntries(node.delivery, "mysql/master", Duration.ofSeconds(5)))
                .as("a manual change")
                .isEmpty();
    }

    @Test
    void when_a_store_belongs_to_another_group_then_it_is_parked_until_it_is_adopted() {
        node.store.setOwner("billing");
        node.client.call("PUT", "/v1/clusters/a", "{\"master\":\"db1:3306\"}");
        await().atMost(Patience.seconds(10))
                .until(() -> internal().path("state").asText().equals("parked"));
        assertThat(internal().path("lastError").asText()).contains("'billing'").contains("heliograph adopt");
        assertThat(node.client
                        .get("/v1/epoch")
                        .json()
                        .at("/stores/internal/owner")
                        .asText())
                .isEqualTo("billing");

        assertThat(node.client.call("POST", "/v1/stores/nosuch/adopt", "").status())
                .isEqualTo(404);
        assertThat(node.client.call("POST", "/v1/stores/internal/adopt", "").status())
                .isEqualTo(200);

        await().atMost(Patience.seconds(10))
                .until(() -> internal().path("state").asText().equals("up"));
        assertThat(node.store.sets()).containsKey(KEY);
    }

    private JsonNode internal() {
        return node.client.get("/v1/node").json().path("stores").path(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{\"atLeast\":0}", "{\"atLeast\":8192}", "{\"atLeast\":\"7\"}", "{\"atLeast\":1.5}"})
    void when_the_epoch_is_invalid_then_it_is_a_bad_request(String body) {
        Reply reply = node.client.call("PUT", "/v1/epoch", body);

        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.json().path("detail").asText()).contains("whole number from 1 to 8190");
    }
}
