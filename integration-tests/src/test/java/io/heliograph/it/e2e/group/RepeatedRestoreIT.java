package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.teststores.TestStore;
import io.heliograph.it.watch.KeyWatcher;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several groups, one after the other, start from the same snapshot and write to the same stores. */
@Tag("standalone")
@Tag("raft")
class RepeatedRestoreIT {

    private static final String OLD = "127.0.0.21:3306";
    private static final String FIRST = "127.0.0.22:3306";
    private static final String SECOND = "127.0.0.23:3306";
    private static final String REMOVE = "heliograph cluster remove gone --delete-keys";

    @TempDir
    private Path directory;

    @Test
    void when_a_snapshot_is_restored_again_and_again_then_stores_go_back_only_on_request() throws Exception {
        try (NodeWithAllStores stores =
                NodeWithAllStores.start((name, config) -> config.put("verify-interval", "1s"), c -> c)) {
            List.of("busy", "quiet", "gone").forEach(alias -> stores.publish(alias, OLD));
            Path saved = directory.resolve("saved");
            assertSucceeded(stores.group().cli("snapshot", "save", saved.toString(), "-e", endpoint(stores)));
            stores.node()
                    .delete("/v1/clusters/gone?deleteKeys=true&wait=all&timeout=20s")
                    .orThrow();
            publishEverywhere(stores, "quiet", FIRST);
            publishEverywhere(stores, "added", FIRST);
            Map<String, KeyWatcher> watchers = stores.watch("quiet");

            // the stores are down until the group has given the old masters new revisions
            stores.stores().keySet().forEach(name -> stores.relay(name).cut());
            assertThat(restore(saved, stores).stderr()).contains("cannot read store consul", "cannot read store zk");
            assertSucceeded(stores.group().cli("submit", "-e", endpoint(stores)));
            stores.stores().keySet().forEach(name -> stores.relay(name).heal());
            awaitMaster(stores, "quiet", FIRST);
            awaitMaster(stores, "added", FIRST);
            await().atMost(DataCentres.SOON)
                    .until(
                            () -> stores.group()
                                    .cli("status", "-e", endpoint(stores))
                                    .stdout(),
                            text -> text.contains(REMOVE) && !text.contains("heliograph adopt"));
            publishEverywhere(stores, "busy", SECOND);

            String list = restore(saved, stores).stdout();
            for (String store : stores.stores().keySet()) {
                assertThat(list.replaceAll(" +", " "))
                        .contains(
                                String.join(" ", "busy", OLD, store, SECOND, "kept"),
                                String.join(" ", "quiet", OLD, store, FIRST, "kept"),
                                String.join(" ", "added -", store, FIRST, "kept"),
                                String.join(" ", "gone", OLD, store, "no keys undecided"));
            }
            assertThat(master(stores, "busy")).isEqualTo(SECOND);
            assertSucceeded(stores.group()
                    .cli((REMOVE.substring("heliograph ".length()) + " -e " + endpoint(stores)).split(" ")));
            await().atMost(DataCentres.SOON).until(() -> states(stores).stream().allMatch("up"::equals));
            watchers.values()
                    .forEach(watcher -> assertThat(watcher.checker().masters()).containsOnly(FIRST));

            assertThat(restore(saved, stores, "--overwrite-newer-masters").stdout())
                    .contains("overwritten");
            awaitEverywhere(stores, "quiet", OLD);
            awaitEverywhere(stores, "busy", OLD);
        }
    }

    private static String master(NodeWithAllStores stores, String alias) {
        return stores.node().get("/v1/clusters/" + alias).body().path("master").asText();
    }

    private static void awaitMaster(NodeWithAllStores stores, String alias, String master) {
        await(alias).atMost(DataCentres.SOON).until(() -> master(stores, alias), master::equals);
    }

    private static String endpoint(NodeWithAllStores stores) {
        return stores.node().httpUri().toString();
    }

    private static void assertSucceeded(CliResult result) {
        assertThat(result.exitCode()).as(result.toString()).isZero();
    }

    private static CliResult restore(Path saved, NodeWithAllStores stores, String... options) throws IOException {
        HeliographNode node = stores.node();
        node.kill9();
        node.wipeData();
        String config = node.configFile().toString();
        CliResult result = stores.group()
                .cli(Stream.concat(
                                Stream.of(
                                        "snapshot",
                                        "restore",
                                        "--config",
                                        config,
                                        "--snapshot",
                                        saved.toString(),
                                        "--abandon-group",
                                        "orders"),
                                Stream.of(options))
                        .toArray(String[]::new));
        assertSucceeded(result);
        node.start();
        await().atMost(DataCentres.SOON)
                .until(() -> node.get("/v1/clusters/quiet").status() == 200);
        return result;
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
