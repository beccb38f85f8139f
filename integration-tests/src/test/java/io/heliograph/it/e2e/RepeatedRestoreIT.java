package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.teststores.TestStore;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two groups, one after the other, start from the same snapshot and write to the same stores. */
@Tag("standalone")
class RepeatedRestoreIT {

    private static final String OLD = "127.0.0.21:3306";
    private static final String FIRST = "127.0.0.22:3306";
    private static final String SECOND = "127.0.0.23:3306";

    @TempDir
    private Path directory;

    @Test
    void when_a_snapshot_is_restored_twice_then_acknowledged_failovers_stay_and_no_store_goes_back() throws Exception {
        try (NodeWithAllStores stores =
                NodeWithAllStores.start((name, config) -> config.put("verify-interval", "1s"), c -> c)) {
            stores.publish("busy", OLD);
            stores.publish("quiet", OLD);
            Path saved = directory.resolve("saved");
            assertSucceeded(stores.group().cli("snapshot", "save", saved.toString(), "-e", endpoint(stores)));

            restore(saved, stores);
            stores.publish("quiet", FIRST);
            publishEverywhere(stores, "busy", FIRST);
            awaitEverywhere(stores, "quiet", FIRST);

            restore(saved, stores);
            assertThat(states(stores)).isNotEmpty();
            publishEverywhere(stores, "busy", SECOND);
            awaitEverywhere(stores, "busy", SECOND);
            assertThat(states(stores)).containsOnly("fenced");
            awaitEverywhere(stores, "quiet", FIRST);

            assertSucceeded(stores.group().cli("adopt", "-e", endpoint(stores)));
            awaitEverywhere(stores, "quiet", OLD);
            awaitEverywhere(stores, "busy", SECOND);
            await().atMost(DataCentres.SOON).until(() -> states(stores).stream().allMatch("up"::equals));
        }
    }

    private static String endpoint(NodeWithAllStores stores) {
        return stores.node().httpUri().toString();
    }

    private static void assertSucceeded(CliResult result) {
        assertThat(result.exitCode()).as(result.toString()).isZero();
    }

    private static void restore(Path saved, NodeWithAllStores stores) throws IOException {
        HeliographNode node = stores.node();
        node.kill9();
        node.wipeData();
        String config = node.configFile().toString();
        assertSucceeded(stores.group()
                .cli("snapshot", "restore", "-f", config, "--file", saved.toString(), "--abandon-group", "orders"));
        node.start();
        await().atMost(DataCentres.SOON)
                .until(() -> node.get("/v1/clusters/quiet").status() == 200);
    }

    /** Waits for the delivery to all stores, which status 200 confirms. */
    private static void publishEverywhere(NodeWithAllStores stores, String alias, String master) {
        assertThat(stores.node()
                        .put(
                                "/v1/clusters/" + alias + "/master?wait=all&timeout=20s",
                                Map.of("master", master, "register", true))
                        .status())
                .isEqualTo(200);
    }

    private static void awaitEverywhere(NodeWithAllStores stores, String alias, String master) {
        String head = "mysql/master/" + alias;
        for (TestStore store : stores.stores().values()) {
            await(store.name() + " " + alias)
                    .atMost(Patience.seconds(20))
                    .ignoreExceptions()
                    .until(() -> store.entries(head).get(head).value(), master::equals);
        }
    }

    /** States of all stores except the internal one, which was wiped with the node. */
    private static List<String> states(NodeWithAllStores stores) {
        return stores.stores().keySet().stream()
                .map(name -> stores.status(name, "state"))
                .toList();
    }
}
