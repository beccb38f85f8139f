package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.delivery.DriftSettings;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.http.Trio;
import io.heliograph.kv.StoreResult;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeliveryCheckTest {

    private Trio trio;

    @BeforeEach
    void start() throws IOException {
        trio = new Trio().open();
        trio.setMaster("orders", "db1:3306");
    }

    @AfterEach
    void stop() {
        trio.close();
    }

    private static void put(TestNode node, String name, FakeStore store, String standbyFor) {
        node.delivery.put(name, "fake", store, KeyLayout.CLASSIC, DriftSettings.DEFAULT, Duration.ZERO, standbyFor);
        node.recorder.recordChanges();
    }

    private void expect(String... starts) {
        await().atMost(Patience.seconds(10))
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(trio.dc1.deliveryCheck.problems())
                        .map(problem -> problem.split(",", 2)[0])
                        .isEqualTo(List.of(starts)));
    }

    @Test
    void when_a_node_lags_or_is_down_then_each_of_its_stores_needs_a_standby() {
        put(trio.dc3, "consul", new FakeStore(), null);
        put(trio.dc3, "zookeeper", new FakeStore(), null);
        expect();
        trio.dc3.log.loseLeader();
        expect("the node dc3 lags behind the leader");
        trio.dc3.log.close();
        put(trio.dc2, "other", new FakeStore(), "dc3/consul");
        await().atMost(Patience.seconds(10))
                .until(() ->
                        trio.dc2.delivery.status().stream().allMatch(store -> store.state() == StoreStatus.State.UP));
        expect("the node dc3 does not respond");
        put(trio.dc1, "other", new FakeStore(), "dc3/zookeeper");
        expect();
    }

    @Test
    void when_a_store_is_missing_from_its_node_then_it_needs_a_standby() {
        put(trio.dc3, "consul", new FakeStore(), null);
        trio.dc3.delivery.remove("consul");
        expect("the store dc3/consul is missing from its node's configuration");

        put(trio.dc2, "other", new FakeStore(), "dc3/consul");
        expect();
    }

    @Test
    void when_a_standby_names_one_of_several_consul_datacenters_then_it_makes_up_for_that_one() {
        FakeStore broken = new FakeStore();
        broken.respondWith((store, set) -> new StoreResult.Rejected("denied"));
        put(trio.dc3, "consul@east", broken, null);
        expect("the store dc3/consul@east is parked");
        put(trio.dc2, "other", new FakeStore(), "dc3/consul@east");
        expect();
    }

    @Test
    void when_a_store_rejects_writes_then_only_a_writer_of_the_same_store_makes_up_for_it() {
        FakeStore broken = new FakeStore();
        broken.respondWith((store, set) -> new StoreResult.Rejected("denied"));
        put(trio.dc3, "consul", broken, null);
        put(trio.dc2, "consul", new FakeStore(), null);
        expect("the store dc3/consul is parked");
        put(trio.dc2, "other", new FakeStore(), "dc3/consul");
        expect();
    }
}
