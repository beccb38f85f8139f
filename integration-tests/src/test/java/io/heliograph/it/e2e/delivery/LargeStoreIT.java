package io.heliograph.it.e2e.delivery;

import static io.heliograph.it.daemon.HeliographNode.longestWait;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.teststores.TestStore;
import io.heliograph.it.teststores.TestStore.BackupEntry;
import io.heliograph.testing.Patience;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stores that hold more data of other applications than the daemon has memory for. */
@Tag("standalone")
@Tag("stores")
class LargeStoreIT {

    private static final int FOREIGN = 100_000;
    private static final int PER_REQUEST = 64;
    private static final String VALUE =
            Base64.getEncoder().encodeToString("x".repeat(1000).getBytes(StandardCharsets.UTF_8));

    @Test
    void when_other_applications_fill_the_path_of_our_keys_then_drift_is_still_repaired() throws Exception {
        try (ConsulServer consul = ConsulServer.start("dc1");
                HeliographGroup group = HeliographGroup.builder()
                        .nodes("dc1")
                        .storeFor("dc1", withFrequentChecks(Stores.consul("consul", consul)))
                        .start()) {
            HeliographNode node = group.awaitLeader();
            fill(consul);
            node.put("/v1/kv/shared/a?wait=all&" + longestWait(), Map.of("value", "1"))
                    .orThrow();
            node.put("/v1/kv/shared/z?wait=all&" + longestWait(), Map.of("value", "1"))
                    .orThrow();

            for (int round = 0; round < 3; round++) {
                consul.put("shared/a", "manual");
                await().atMost(Patience.seconds(30))
                        .until(() -> consul.get("shared/a").orElse(""), "1"::equals);
            }
            node.put("/v1/clusters/orders?wait=all&" + longestWait(), Map.of("master", "127.0.0.21:3306"))
                    .orThrow();

            assertThat(consul.get("mysql/master/orders")).contains("127.0.0.21:3306");
            assertThat(node.isRunning()).isTrue();
            assertThat(node.requireStatus().path("stores").findValuesAsText("lastError"))
                    .containsOnly("");
        }
    }

    @Test
    void when_other_applications_store_large_values_beside_our_masters_then_drift_is_still_repaired() throws Exception {
        try (NodeWithAllStores stores =
                NodeWithAllStores.start((name, config) -> withFrequentChecks(config), group -> group)) {
            stores.publish("a", "127.0.0.21:3306");
            publishEverywhere(stores, "127.0.0.22:3306");
            for (String store : List.of("zk", "maria", "pg")) {
                fill(Objects.requireNonNull(stores.stores().get(store)));
            }

            for (int round = 0; round < 3; round++) {
                for (TestStore store : stores.stores().values()) {
                    store.overwrite(List.of(new BackupEntry(place(store, "mysql/master/a"), "manual", 0)));
                    await(store.name())
                            .atMost(Patience.seconds(30))
                            .until(
                                    () -> store.entries("mysql/master/a")
                                            .get("mysql/master/a")
                                            .value(),
                                    "127.0.0.21:3306"::equals);
                }
            }
            publishEverywhere(stores, "127.0.0.23:3306");

            for (TestStore store : stores.stores().values()) {
                assertThat(store.entries("mysql/master/z").get("mysql/master/z").value())
                        .as(store.name())
                        .isEqualTo("127.0.0.23:3306");
                assertThat(stores.status(store.name(), "lastError"))
                        .as(store.name())
                        .isEmpty();
            }
            assertThat(stores.node().isRunning()).isTrue();
        }
    }

    private static void fill(TestStore store) throws Exception {
        boolean isZooKeeper = store.name().equals("zk");
        String value = "x".repeat(isZooKeeper ? 1_000_000 : 4_000_000);
        for (int i = 0; i < (isZooKeeper ? 200 : 60); i++) {
            store.overwrite(List.of(new BackupEntry(place(store, "mysql/master/m/" + i), value, 0)));
        }
    }

    private static String place(TestStore store, String key) {
        return store.name().equals("zk") ? "/" + key : key;
    }

    private static Map<String, Object> withFrequentChecks(Map<String, Object> store) {
        store.put("verify-interval", "1s");
        return store;
    }

    private static void fill(ConsulServer consul) {
        for (int from = 0; from < FOREIGN; from += PER_REQUEST) {
            String operations = IntStream.range(from, from + PER_REQUEST)
                    .mapToObj(number -> "{\"KV\":{\"Verb\":\"set\",\"Key\":\"shared/m/" + number + "\",\"Value\":\""
                            + VALUE + "\"}}")
                    .collect(Collectors.joining(",", "[", "]"));
            consul.call("PUT", "/v1/txn", operations);
        }
    }

    private static void publishEverywhere(NodeWithAllStores stores, String master) {
        stores.node()
                .put("/v1/clusters/z/master?wait=all&" + longestWait(), Map.of("master", master, "register", true))
                .orThrow();
    }
}
