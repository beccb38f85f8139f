package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.it.servers.ZooKeeperServer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Manual changes in stores are repaired or reported, as configured. */
@Tag("standalone")
@Tag("stores")
class DriftIT {

    private static final String HEAD = "mysql/master/drift";
    private static final String PORT = HEAD + "/port";

    private static ConsulServer consul;
    private static ConsulServer alerting;
    private static ZooKeeperServer zookeeper;
    private static MariaDbServer mariadb;
    private static PostgresServer postgres;
    private static HeliographGroup group;
    private static HeliographNode node;

    @BeforeAll
    static void start() {
        consul = ConsulServer.start("dc1");
        alerting = ConsulServer.start("alerting");
        zookeeper = ZooKeeperServer.start();
        mariadb = MariaDbServer.start();
        postgres = PostgresServer.start();
        group = HeliographGroup.builder()
                .nodes("dc1")
                .storeFor("dc1", withDrift(Stores.consul("alerting", alerting), "alert"))
                // these stores notify the node of changes, so they need no periodic drift check in this test
                .storeFor("dc1", Stores.consul("consul", consul))
                .storeFor("dc1", Stores.zookeeper("zk", zookeeper))
                .storeFor("dc1", withDrift(Stores.jdbc("maria", mariadb), "repair"))
                .storeFor("dc1", withDrift(Stores.jdbc("pg", postgres), "repair"))
                .start();
        node = group.awaitLeader();
        node.put("/v1/clusters/drift", Map.of("master", "127.0.0.21:3306")).orThrow();
        await().atMost(DataCentres.SOON).until(() -> sum("pending") == 0);
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable each : new AutoCloseable[] {group, consul, alerting, zookeeper, mariadb, postgres}) {
            if (each != null) {
                each.close();
            }
        }
    }

    private static Map<String, Object> withDrift(Map<String, Object> store, String policy) {
        store.put("verify-interval", "1s");
        store.put("drift", policy);
        return store;
    }

    /** Sum of a numeric field over all stores. */
    private static int sum(String field) {
        int sum = 0;
        for (var store : node.get("/v1/node").orThrow().path("stores")) {
            sum += store.path(field).asInt();
        }
        return sum;
    }

    private static void execute(String url, String user, String password, String sql) throws SQLException {
        try (Connection connection = Jdbc.connect(url, user, password);
                Statement statement = connection.createStatement()) {
            assertThat(statement.executeUpdate(sql)).as(sql).isPositive();
        }
    }

    private static String stored(String store) {
        String found = "";
        for (var entry : node.get("/v1/kv?store=" + store + "&prefix=" + PORT).orThrow()) {
            found += entry.path("value").asText();
        }
        return found;
    }

    private static void awaitPort(String store) {
        await(store).atMost(DataCentres.SOON).until(() -> stored(store).equals("3306"));
    }

    private static String metric(String line) {
        return node.get("/metrics")
                .body()
                .asText()
                .lines()
                .filter(each -> each.startsWith(line))
                .findFirst()
                .orElse("none");
    }

    @Test
    void when_keys_are_deleted_manually_then_they_are_restored_in_every_store() throws Exception {
        consul.delete(PORT);
        try (ZooKeeper client = new ZooKeeper(zookeeper.connectString(), 10_000, event -> {})) {
            await().atMost(DataCentres.SOON).until(() -> client.getState().isConnected());
            client.delete("/" + PORT, -1);
        }
        String delete = "delete from kv_store where store_key = '" + PORT + "'";
        execute(mariadb.jdbcUrl(), mariadb.user(), mariadb.password(), delete);
        execute(postgres.jdbcUrl(), postgres.user(), postgres.password(), delete);

        for (String store : new String[] {"consul", "zk", "maria", "pg"}) {
            awaitPort(store);
        }
        await().atMost(DataCentres.SOON)
                .until(() -> metric("heliograph_drift_repairs_total{store=\"consul\"}")
                        .matches(".* [1-9][0-9.]*"));
    }

    @Test
    void when_values_are_changed_manually_then_they_are_repaired_in_every_store() throws Exception {
        consul.put(PORT, "1");
        try (ZooKeeper client = new ZooKeeper(zookeeper.connectString(), 10_000, event -> {})) {
            await().atMost(DataCentres.SOON).until(() -> client.getState().isConnected());
            client.setData("/" + PORT, "1".getBytes(StandardCharsets.UTF_8), -1);
        }
        String update = "update kv_store set store_value = '1' where store_key = '" + PORT + "'";
        execute(mariadb.jdbcUrl(), mariadb.user(), mariadb.password(), update);
        execute(postgres.jdbcUrl(), postgres.user(), postgres.password(), update);

        for (String store : new String[] {"consul", "zk", "maria", "pg"}) {
            awaitPort(store);
        }
    }

    @Test
    void when_drift_is_alert_then_a_manual_change_stays_and_is_reported_until_the_next_write() {
        alerting.put(PORT, "1");

        await().atMost(DataCentres.SOON)
                .until(() -> node.store("alerting").path("drifted").asInt() == 1 && sum("drifted") == 1);
        assertThat(stored("alerting")).isEqualTo("1");
        assertThat(metric("heliograph_store_drifted{store=\"alerting\"}"))
                .isEqualTo("heliograph_store_drifted{store=\"alerting\"} 1.0");

        node.post("/v1/clusters/drift/submit", Map.of()).orThrow();
        awaitPort("alerting");
        await().atMost(DataCentres.SOON).until(() -> sum("drifted") == 0);
    }
}
