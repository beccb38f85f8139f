package io.heliograph.kv.consul;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.kv.Entry;
import io.heliograph.kv.MasterService;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An agent that hangs, is down or responds too slowly. */
@Tag("stores")
class ConsulFailureTest {

    private static final Duration TIMEOUT = Duration.ofMillis(1500);
    private static final Duration MAX_DURATION = Duration.ofSeconds(8);

    private final FakeConsul consul = new FakeConsul();
    private final ConsulStoreAdapter store = open(consul.url());

    @AfterEach
    void close() {
        store.close();
        consul.close();
    }

    @Test
    void when_the_agent_hangs_during_a_read_then_nothing_is_written() {
        consul.onRead.add(consul.hang());

        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Unavailable.class);
        assertThat(consul.writes()).isZero();
    }

    @Test
    void when_the_agent_hangs_during_a_write_then_the_result_is_indeterminate() {
        consul.onWrite.add(consul.hang());

        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Indeterminate.class);
    }

    @Test
    void when_only_the_catalog_fails_then_the_keys_are_written() {
        for (int i = 0; i < 50; i++) {
            consul.onRead.add((exchange, proceed) -> {
                if (exchange.getRequestURI().getPath().contains("/catalog/")) {
                    FakeConsul.respond(500, "rpc error").apply(exchange, proceed);
                } else {
                    proceed.run();
                }
            });
        }
        WriteSet set = set("a").withService(new MasterService("a-master", List.of(), "a", "10.0.0.2", 3306));
        assertThat(deliverInTime(set)).isInstanceOf(StoreResult.Delivered.class);
    }

    @Test
    void when_a_transaction_is_sent_then_consul_need_not_compress_its_response() {
        List<String> encodings = new CopyOnWriteArrayList<>();
        consul.onWrite.add((exchange, proceed) -> {
            encodings.addAll(exchange.getRequestHeaders().get("Accept-Encoding"));
            proceed.run();
        });

        assertThat(deliverInTime(set("a"))).isEqualTo(new StoreResult.Delivered());
        assertThat(encodings).containsExactly("identity");
    }

    @Test
    void when_the_response_to_a_transaction_ends_early_then_the_result_is_indeterminate() {
        consul.onWrite.add(FakeConsul.respond(200, "{\"Results\":[{\"KV\":{\"Key\":\"a\",\"ModifyIndex\":1}}"));

        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Indeterminate.class);
    }

    @Test
    void when_the_response_is_lost_then_the_next_delivery_finds_the_write() {
        consul.onWrite.add(consul.loseResponse());

        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Indeterminate.class);
        assertThat(consul.writes()).isEqualTo(1);
        assertThat(deliverInTime(set("a"))).isEqualTo(new StoreResult.AlreadyCurrent());
    }

    @Test
    void when_the_connection_breaks_during_a_write_then_the_request_is_not_sent_again() {
        consul.onWrite.add(FakeConsul.dropConnection());

        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Indeterminate.class);
        assertThat(consul.writes()).isEqualTo(1);
        assertThat(deliverInTime(set("a"))).isEqualTo(new StoreResult.Delivered());
    }

    @Test
    void when_the_response_trickles_then_the_whole_call_times_out() {
        consul.onRead.add(consul.trickle());
        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Unavailable.class);

        consul.onWrite.add(consul.trickle());
        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Indeterminate.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{}", "null", "{\"Results\":[],\"Errors\":null}", "{\"status\":\"maintenance\"}"})
    void when_a_proxy_responds_with_200_to_everything_then_the_result_is_indeterminate(String respond) {
        consul.onWrite.add(FakeConsul.respond(200, respond));

        assertThat(deliverInTime(set("a"))).isInstanceOf(StoreResult.Indeterminate.class);
        assertThat(deliverInTime(set("a"))).isEqualTo(new StoreResult.Delivered());
    }

    @Test
    void when_a_proxy_responds_with_404_then_the_store_is_unavailable_and_nothing_is_rejected() {
        consul.onWrite.add(FakeConsul.respond(404, "no such route"));

        assertThat(deliverInTime(set("a")))
                .isInstanceOfSatisfying(
                        StoreResult.Unavailable.class,
                        unavailable -> assertThat(unavailable.cause()).contains("404"));
        assertThat(deliverInTime(set("a"))).isEqualTo(new StoreResult.Delivered());
    }

    @Test
    void when_one_response_is_missing_then_the_rest_of_the_batch_is_not_sent() {
        List<WriteSet> batch = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            batch.add(set("m/c" + i));
        }
        consul.onWrite.add(consul.hang());

        List<StoreResult> results = store.deliver(batch);

        // two operations each, and one that checks the owner
        assertThat(results.subList(0, 31)).allMatch(StoreResult.Indeterminate.class::isInstance);
        assertThat(results.subList(31, 200)).allMatch(StoreResult.Unavailable.class::isInstance);
        assertThat(consul.writes()).isEqualTo(1);
    }

    @Test
    void when_the_connection_is_refused_then_the_store_is_unavailable() {
        String url = consul.url();
        consul.close();
        try (ConsulStoreAdapter unreachable = open(url)) {
            assertThat(unreachable.deliver(List.of(set("a"))).get(0)).isInstanceOf(StoreResult.Unavailable.class);
            assertThatThrownBy(() -> unreachable.read(""))
                    .isInstanceOf(StoreException.class)
                    .hasMessageStartingWith("store 'test': ");
        }
    }

    @Test
    void when_the_adapter_is_closed_then_the_store_is_unavailable() {
        store.close();

        assertThat(store.deliver(List.of(set("a"))).get(0)).isInstanceOf(StoreResult.Unavailable.class);
        assertThat(consul.requests).isEmpty();
    }

    @Test
    void when_settings_are_invalid_or_printed_then_secrets_are_left_out() {
        assertThatThrownBy(() -> open("http://me:s3cret@h:1")).hasMessageNotContaining("s3cret");
        assertThatThrownBy(() -> open("consul:8500")).hasMessageContaining("store 'test'");
        assertThat(new ConsulSettings("test", new Owner("orders"), "http://h:1", "s3cret", TIMEOUT).toString())
                .doesNotContain("s3cret");
    }

    private StoreResult deliverInTime(WriteSet set) {
        long start = System.nanoTime();
        StoreResult result = store.deliver(List.of(set)).get(0);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(MAX_DURATION);
        return result;
    }

    private static WriteSet set(String key) {
        return new WriteSet(new Revision(7), List.of(new Entry(key, "v")));
    }

    private static ConsulStoreAdapter open(String url) {
        return ConsulStoreAdapter.open(new ConsulSettings("test", new Owner("orders"), url, null, TIMEOUT));
    }
}
