package io.heliograph.it.e2e.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.watch.KeyWatcher;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Changes the configuration file while the node runs. */
@Tag("standalone")
class ReloadIT {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static ObjectNode file(HeliographNode node) throws IOException {
        return (ObjectNode) JSON.readTree(Files.readString(node.configFile()));
    }

    private static void write(HeliographNode node, ObjectNode file) throws IOException {
        Files.writeString(node.configFile(), file.toString());
    }

    private static ArrayNode stores(ObjectNode file) {
        return file.withArray("/stores");
    }

    private static void publish(HeliographNode node, int number) {
        node.publish("reloaded", master(number)).orThrow();
    }

    private static String master(int number) {
        return "127.0.2." + number % 250 + ":" + (10_000 + number);
    }

    private static List<String> texts(JsonNode list) {
        return JSON.convertValue(list, JSON.getTypeFactory().constructCollectionType(List.class, String.class));
    }

    /** Reloads the configuration by API; the list of applied changes. */
    private static List<String> applied(HeliographNode node) {
        return texts(node.post("/v1/reload", Map.of()).orThrow().path("applied"));
    }

    /** Waits for a line of the audit log in text format. */
    private static void awaitAudit(HeliographNode node, String pattern) {
        await(pattern)
                .atMost(DataCentres.SOON)
                .until(() -> node.log().lines().anyMatch(line -> line.matches("20.* [A-Z]+ +audit " + pattern + ".*")));
    }

    @Test
    void when_stores_are_added_changed_and_removed_during_failovers_then_every_store_stays_consistent()
            throws Exception {
        try (ConsulServer stays = ConsulServer.start("stays");
                ConsulServer comes = ConsulServer.start("comes");
                HeliographGroup group = HeliographGroup.builder()
                        .nodes("dc1")
                        .storeFor("dc1", Stores.consul("stays", stays))
                        .start();
                KeyWatcher first = KeyWatcher.watch(stays, "reloaded");
                KeyWatcher second = KeyWatcher.watch(comes, "reloaded")) {
            HeliographNode node = group.awaitLeader();
            publish(node, 1);
            ObjectNode file = file(node);

            stores(file).add(JSON.valueToTree(Stores.consul("comes", comes)));
            write(node, file);
            assertThat(applied(node)).singleElement().asString().contains("comes", "added");
            second.awaitMaster(master(1), DataCentres.SOON);

            for (int round = 1; round <= 20; round++) {
                ((ObjectNode) stores(file).get(1)).put("timeout", 1_000 + round + "ms");
                write(node, file);
                publish(node, 2 * round);
                assertThat(applied(node)).singleElement().asString().contains("comes", "changed");
                publish(node, 2 * round + 1);
            }
            first.awaitMaster(master(41), DataCentres.SOON);
            second.awaitMaster(master(41), DataCentres.SOON);

            stores(file).remove(1);
            write(node, file);
            node.hangUp();
            awaitAudit(node, "SIGHUP.*done");
            assertThat(node.findStore("comes")).isEmpty();
            publish(node, 42);
            first.awaitMaster(master(42), DataCentres.SOON);
            assertThat(comes.entries("mysql/master/reloaded")
                            .get("mysql/master/reloaded")
                            .value())
                    .isEqualTo(master(41));
            for (KeyWatcher watcher : List.of(first, second)) {
                watcher.assertConsistent();
            }
            assertThat(node.log()).doesNotContain(" ERROR ");
        }
    }

    @Test
    void when_the_file_is_invalid_or_needs_a_restart_then_the_old_configuration_stays() throws Exception {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = group.awaitLeader();
            ObjectNode good = file(node);
            ObjectNode bad = good.deepCopy();
            bad.put("grup", "x").remove("group");
            write(node, bad);
            JsonResponse rejected = node.post("/v1/reload", Map.of());
            assertThat(rejected.status()).isEqualTo(400);
            assertThat(rejected.body().path("problems")).hasSize(2);
            node.hangUp();
            awaitAudit(node, "SIGHUP.*refused");
            assertThat(node.isRunning()).isTrue();

            ObjectNode other = good.deepCopy();
            other.put("group", "others").withObject("/snapshot").put("after-failover", "3s");
            write(node, other);
            JsonNode done = node.post("/v1/reload", Map.of()).orThrow();
            assertThat(texts(done.path("applied")))
                    .singleElement()
                    .asString()
                    .contains("snapshot.after-failover", "3000");
            assertThat(texts(done.path("needsRestart"))).containsExactly("group");
            assertThat(node.requireStatus().path("group").asText()).isEqualTo("orders");
        }
    }

    @Test
    void when_a_database_login_is_added_changed_or_removed_then_a_reload_applies_it() throws Exception {
        try (MariaDbReplicas databases = MariaDbReplicas.start(2);
                HeliographGroup group = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = group.awaitLeader();
            group.awaitNewestFormats();
            String master = databases.server(1).address();
            node.put(
                            "/v1/clusters/orders",
                            Map.of(
                                    "master",
                                    master,
                                    "servers",
                                    List.of(master, databases.server(2).address())))
                    .orThrow();
            ObjectNode without = file(node);
            ObjectNode with = without.deepCopy();
            ObjectNode login = JSON.valueToTree(MariaDbReplicas.login(MariaDbReplicas.MONITOR));
            with.withObject("/topology").set("mysql", login.deepCopy().put("user", "unknown"));

            write(node, with);
            assertThat(applied(node)).containsExactly("database logins changed");
            awaitCondition(node, "probe-failed");

            with.withObject("/topology").set("mysql", login);
            write(node, with);
            assertThat(node.post("/v1/reload", Map.of()).orThrow().path("needsRestart"))
                    .isEmpty();
            awaitCondition(node, "none");
            assertThat(applied(node)).isEmpty();

            write(node, without);
            applied(node);
            awaitCondition(node, "no-quorum");
            assertThat(node.log()).doesNotContain(" ERROR ");
        }
    }

    private static void awaitCondition(HeliographNode node, String condition) {
        await().atMost(DataCentres.SOON).untilAsserted(() -> {
            JsonNode topology = node.get("/v1/clusters/orders/topology").body();
            assertThat(topology.path("condition").asText())
                    .as(topology.toString())
                    .isEqualTo(condition);
        });
    }

    @Test
    void when_the_log_settings_change_then_the_next_line_uses_them() throws Exception {
        try (HeliographGroup group = HeliographGroup.builder().nodes("dc1").start()) {
            HeliographNode node = group.awaitLeader();
            ObjectNode file = file(node);
            file.withObject("/log").put("level", "error").put("format", "json");
            file.withObject("/log/levels").put("io.heliograph.audit", "info");
            write(node, file);
            assertThat(applied(node))
                    .satisfiesExactly(
                            level -> assertThat(level).contains("log.level ", "error"),
                            levels -> assertThat(levels).contains("log.levels"),
                            format -> assertThat(format).contains("log.format", "json"));
            publish(node, 1);
            await().atMost(DataCentres.SOON).until(() -> node.log().contains("\"outcome\":\"committed\""));
            String line = node.log()
                    .lines()
                    .filter(each -> each.contains("\"outcome\":\"committed\""))
                    .findFirst()
                    .orElseThrow();
            JsonNode event = JSON.readTree(line);
            assertThat(event.path("logger").asText()).isEqualTo("io.heliograph.audit");
            assertThat(event.path("level").asText()).isEqualTo("INFO");
            assertThat(event.path("fields").path("path").asText()).isEqualTo("/v1/clusters/reloaded/master");
            assertThat(event.path("fields").path("status").asInt()).isEqualTo(200);

            write(node, file.without("log"));
            assertThat(applied(node))
                    .satisfiesExactly(
                            level -> assertThat(level).contains("log.level ", "info"),
                            levels -> assertThat(levels).contains("log.levels"),
                            format -> assertThat(format).contains("log.format", "text"));
            publish(node, 2);
            awaitAudit(node, "PUT /v1/clusters/reloaded/master ");
        }
    }
}
