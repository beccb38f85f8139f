package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node and two MariaDB servers, whose roles have changed since the node's snapshot. */
@Tag("standalone")
@Tag("ha")
class RestoredFailoverIT {

    private static final Duration SOON = Patience.seconds(30);
    private static final String CLUSTER = "/v1/clusters/orders";

    @Test
    void when_a_snapshot_has_a_pending_rejoin_then_the_restored_group_changes_no_server(@TempDir Path directory)
            throws Exception {
        try (MariaDbReplicas databases = MariaDbReplicas.start(2);
                HeliographGroup group = HeliographGroup.builder()
                        .nodes("dc1")
                        .topology(Map.of(
                                "interval", "1s",
                                "mysql", MariaDbReplicas.login(MariaDbReplicas.MONITOR),
                                "replication", MariaDbReplicas.replicationLogin()))
                        .start()) {
            databases.grantAdminPrivileges(1);
            databases.grantAdminPrivileges(2);
            group.awaitNewestFormats();
            HeliographNode node = group.awaitLeader();
            String first = databases.server(1).address();
            node.put(
                            CLUSTER,
                            Map.of(
                                    "master",
                                    first,
                                    "servers",
                                    List.of(first, databases.server(2).address())))
                    .orThrow();
            databases.server(1).stop();
            node.post(CLUSTER + "/failover", Map.of()).orThrow();
            assertThat(topology(node).at("/monitoring/rejoining/0").asText()).isEqualTo(first);
            String saved = directory.resolve("saved").toString();
            assertSucceeded(
                    group.cli("snapshot", "save", saved, "-e", node.httpUri().toString()));

            // the old master returns, and gets its role back
            node.kill9();
            databases.server(1).restart();
            databases.repoint(2, 1);
            node.wipeData();
            String config = node.configFile().toString();
            assertSucceeded(group.cli(
                    "snapshot", "restore", "--config", config, "--snapshot", saved, "--abandon-group", "orders"));
            node.start();

            await("the probes")
                    .atMost(SOON)
                    .until(() -> topology(node).toString().contains("\"writable\":true"));
            await().during(Duration.ofSeconds(3))
                    .atMost(SOON)
                    .until(() -> isWritable(databases, 1) && !isWritable(databases, 2));
            assertThat(topology(node).has("lastOperation")).isFalse();

            // the restored master is read-only; the nodes may find the real one, but never write the restored one
            assertThat(stored(node)).doesNotContain(databases.server(2).address());
            node.put(CLUSTER + "/master?wait=all", Map.of("master", first)).orThrow();
            assertThat(stored(node)).contains(first);
        }
    }

    @Test
    void when_a_snapshot_has_empty_keys_and_the_old_master_returns_then_it_is_not_published(@TempDir Path directory)
            throws Exception {
        try (MariaDbReplicas databases = MariaDbReplicas.start(2);
                HeliographGroup group = HeliographGroup.builder()
                        .nodes("dc1")
                        .topology(Map.of(
                                "interval",
                                "1s",
                                "blank-after",
                                "3s",
                                "mysql",
                                MariaDbReplicas.login(MariaDbReplicas.MONITOR),
                                "replication",
                                MariaDbReplicas.replicationLogin()))
                        .start()) {
            databases.grantAdminPrivileges(1);
            databases.grantAdminPrivileges(2);
            group.awaitNewestFormats();
            HeliographNode node = group.awaitLeader();
            String endpoint = node.httpUri().toString();
            String first = databases.server(1).address();
            String second = databases.server(2).address();
            node.put(CLUSTER, Map.of("master", first, "servers", List.of(first, second)))
                    .orThrow();
            assertSucceeded(group.cli(
                    "cluster",
                    "configure",
                    "orders",
                    "--auto-failover",
                    "--max-data-loss",
                    "5s",
                    "--accept-unbounded-loss",
                    "-e",
                    endpoint));
            assertSucceeded(group.cli("pause", "orders", "--for", "1h", "-e", endpoint));
            databases.server(1).stop();
            await("empty keys").atMost(SOON).until(() -> isBlank(node));
            String saved = directory.resolve("saved").toString();
            assertSucceeded(group.cli("snapshot", "save", saved, "-e", endpoint));

            node.kill9();
            databases.server(1).restart();
            databases.repoint(2, 1);
            node.wipeData();
            String config = node.configFile().toString();
            assertSucceeded(group.cli(
                    "snapshot", "restore", "--config", config, "--snapshot", saved, "--abandon-group", "orders"));
            node.start();

            await("the condition")
                    .during(Duration.ofSeconds(3))
                    .atMost(SOON)
                    .until(() -> topology(node).toString().contains("\"unconfirmed-master\"") && isBlank(node));
            assertThat(isWritable(databases, 1)).isTrue();
            assertSucceeded(group.cli("publish", "orders", first, "-e", endpoint));
            await("the end of the condition")
                    .atMost(SOON)
                    .until(() -> !topology(node).toString().contains("\"unconfirmed-master\"") && !isBlank(node));
        }
    }

    /** The values in the node's own store, which was wiped with it. */
    private static List<String> stored(HeliographNode node) {
        return node.get("/v1/kv?store=internal").orThrow().findValuesAsText("value");
    }

    private static boolean isBlank(HeliographNode node) {
        return node.get(CLUSTER).body().path("blank").asBoolean();
    }

    private static JsonNode topology(HeliographNode node) {
        return node.get(CLUSTER + "/topology").body();
    }

    private static void assertSucceeded(CliResult result) {
        assertThat(result.exitCode()).as(result.toString()).isZero();
    }

    private static boolean isWritable(MariaDbReplicas databases, int number) throws SQLException {
        return databases.query(number, "select @@global.read_only").equals("0");
    }
}
