package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.it.servers.ZooKeeperServer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Masters are delivered to every kind of store in every data centre, whichever API they are written through. */
@Tag("stores")
class StoresIT {

    private static ZooKeeperServer zookeeper;
    private static MariaDbServer mariadb;
    private static PostgresServer postgres;
    private static DataCentres centres;

    @BeforeAll
    static void start() {
        zookeeper = ZooKeeperServer.start();
        mariadb = MariaDbServer.start();
        postgres = PostgresServer.start();
        centres = DataCentres.start(builder -> builder.storeFor("dc1", Stores.zookeeper("zk", zookeeper))
                .storeFor("dc2", Stores.jdbc("maria", mariadb))
                .storeFor("dc3", Stores.jdbc("pg", postgres)));
    }

    @AfterAll
    static void stop() {
        for (AutoCloseable each : new AutoCloseable[] {centres, zookeeper, mariadb, postgres}) {
            try {
                if (each != null) {
                    each.close();
                }
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private static Map<String, String> fiveKeys(String alias, String host, int port, String ipv4, String ipv6) {
        String head = "mysql/master/" + alias;
        return new TreeMap<>(Map.of(
                head,
                host + ":" + port,
                head + "/hostname",
                host,
                head + "/port",
                Integer.toString(port),
                head + "/ipv4",
                ipv4,
                head + "/ipv6",
                ipv6));
    }

    private static void awaitEverywhere(String alias, Map<String, String> keys) {
        String head = "mysql/master/" + alias;
        for (String id : DataCentres.IDS) {
            await(id)
                    .atMost(DataCentres.SOON)
                    .untilAsserted(
                            () -> assertThat(centres.consul(id).list(head)).isEqualTo(keys));
            await(id)
                    .atMost(DataCentres.SOON)
                    .untilAsserted(() -> assertThat(internal(id, head)).isEqualTo(keys));
        }
        await("zookeeper")
                .atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(inZooKeeper(keys)).isEqualTo(keys));
        await("mariadb")
                .atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(inTable(mariadb.jdbcUrl(), mariadb.user(), mariadb.password(), head))
                        .isEqualTo(keys));
        await("postgres")
                .atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(inTable(postgres.jdbcUrl(), postgres.user(), postgres.password(), head))
                        .isEqualTo(keys));
    }

    private static Map<String, String> internal(String id, String head) {
        Map<String, String> found = new TreeMap<>();
        centres.node(id)
                .get("/v1/kv?store=internal&prefix=" + head)
                .orThrow()
                .forEach(entry -> found.put(
                        entry.path("key").asText(), entry.path("value").asText()));
        return found;
    }

    private static Map<String, String> inZooKeeper(Map<String, String> keys) throws Exception {
        Map<String, String> found = new TreeMap<>();
        try (ZooKeeper client = new ZooKeeper(zookeeper.connectString(), 10_000, event -> {})) {
            await().atMost(DataCentres.SOON).until(() -> client.getState().isConnected());
            for (String key : keys.keySet()) {
                try {
                    found.put(key, new String(client.getData("/" + key, false, null), StandardCharsets.UTF_8));
                } catch (KeeperException.NoNodeException e) {
                    // not there yet
                }
            }
        }
        return found;
    }

    private static Map<String, String> inTable(String url, String user, String password, String head)
            throws SQLException {
        Map<String, String> found = new TreeMap<>();
        try (Connection connection = Jdbc.connect(url, user, password);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("select store_key, store_value from kv_store"
                        + " where store_key = '" + head + "' or store_key like '" + head + "/%'")) {
            while (rows.next()) {
                found.put(rows.getString(1), rows.getString(2));
            }
        }
        return found;
    }

    @Test
    void when_a_master_is_registered_and_fails_over_then_every_store_holds_its_five_keys() {
        centres.register("orders", "127.0.0.21:3306");
        awaitEverywhere("orders", fiveKeys("orders", "127.0.0.21", 3306, "127.0.0.21", ""));

        centres.publish("orders", "127.0.0.22:3307");
        awaitEverywhere("orders", fiveKeys("orders", "127.0.0.22", 3307, "127.0.0.22", ""));
    }

    @Test
    void when_a_host_does_not_resolve_then_its_addresses_are_empty() {
        centres.group
                .awaitLeader()
                .put("/v1/clusters/lost", Map.of("master", "no-such-host.invalid:3306", "unresolvedOk", true))
                .orThrow();

        awaitEverywhere("lost", fiveKeys("lost", "no-such-host.invalid", 3306, "", ""));
    }

    @Test
    void when_a_follower_receives_a_write_then_it_returns_the_response_of_the_leader() {
        HeliographNode leader = centres.group.awaitLeader();
        HeliographNode follower = centres.group.others(leader).get(0);

        JsonResponse response = follower.put("/v1/clusters/viafollower", Map.of("master", "127.0.0.23:3306"));

        assertThat(response.orThrow().path("outcome").asText()).isEqualTo("committed");
        assertThat(response.body().path("entries")).hasSize(5);
        awaitEverywhere("viafollower", fiveKeys("viafollower", "127.0.0.23", 3306, "127.0.0.23", ""));
    }

    @Test
    void when_masters_are_submitted_by_the_orchestrator_api_then_stores_get_a_new_revision() {
        centres.register("again", "127.0.0.24:3306");
        Map<String, String> keys = fiveKeys("again", "127.0.0.24", 3306, "127.0.0.24", "");
        awaitEverywhere("again", keys);
        String head = "mysql/master/again";
        long before = flags("dc2", head);
        HeliographNode follower =
                centres.group.others(centres.group.awaitLeader()).get(0);

        JsonResponse one = follower.get("/api/submit-masters-to-kv-stores/again");
        assertThat(one.orThrow().path("Message").asText()).isEqualTo("Submitted 5 masters");
        await().atMost(DataCentres.SOON).until(() -> flags("dc2", head) > before);

        JsonResponse all = follower.get("/api/submit-masters-to-kv-stores");
        assertThat(all.orThrow().path("Details").findValuesAsText("Key")).contains(head, head + "/ipv6");
        assertThat(centres.group
                        .cli(
                                "-c",
                                "submit-masters-to-kv-stores",
                                "-alias",
                                "again",
                                "-e",
                                follower.httpUri().toString())
                        .stdout())
                .contains(head + ":127.0.0.24:3306");
        awaitEverywhere("again", keys);
    }

    private static long flags(String id, String head) {
        return centres.consul(id).entries(head).get(head).flags();
    }

    @Test
    void when_failover_expects_another_master_then_409_names_the_actual_one_and_nothing_changes() {
        centres.register("guarded", "127.0.0.25:3306");
        HeliographNode leader = centres.group.awaitLeader();

        JsonResponse response = leader.put(
                "/v1/clusters/guarded/master", Map.of("master", "127.0.0.26:3306", "expected", "127.0.0.99:3306"));

        assertThat(response.status()).isEqualTo(409);
        assertThat(response.body().path("actual").asText()).isEqualTo("127.0.0.25:3306");
        assertThat(leader.get("/v1/clusters/guarded").orThrow().path("master").asText())
                .isEqualTo("127.0.0.25:3306");
    }

    @Test
    void when_input_is_invalid_then_the_response_names_the_error_and_nothing_is_written() {
        centres.group.awaitNewestFormats();
        HeliographNode leader = centres.group.awaitLeader();
        // the first write also chooses the epoch, which needs more log entries
        leader.put("/v1/kv/first", Map.of("value", "1")).orThrow();
        centres.group.awaitIdleLog();
        long before = leader.requireStatus().path("commitIndex").asLong();

        for (Map.Entry<String, JsonResponse> each : List.of(
                Map.entry("port 0", leader.put("/v1/clusters/bad", Map.of("master", "db1:0"))),
                Map.entry("host:port", leader.put("/v1/clusters/bad", Map.of("master", "db1"))),
                Map.entry("U+003F", leader.put("/v1/clusters/b%3Fd", Map.of("master", "db1:3306"))),
                Map.entry("JSON object", leader.put("/v1/clusters/bad", List.of("db1:3306"))),
                Map.entry("large", leader.put("/v1/kv/big", Map.of("value", "x".repeat(600 * 1024)))),
                Map.entry("long", leader.put("/v1/kv/" + "k".repeat(600), Map.of("value", "x"))),
                Map.entry("'nosuch'", leader.put("/v1/clusters/nosuch/master", Map.of("master", "db1:3306"))))) {
            assertThat(each.getValue().status()).as(each.getKey()).isBetween(400, 499);
            assertThat(each.getValue().body().path("detail").asText()).contains(each.getKey());
        }
        long after = leader.requireStatus().path("commitIndex").asLong();
        // the state machine detects the unknown alias, so that command is in the log; it writes nothing
        assertThat(after - before).isLessThanOrEqualTo(1);
        assertThat(leader.get("/v1/clusters/bad").status()).isEqualTo(404);
    }
}
