package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consul with ACLs, with TLS, and with several datacenters. */
@Tag("standalone")
@Tag("stores")
class ConsulAccessIT {

    private static final String MASTER = "127.0.0.21:3306";
    private static final String MANAGEMENT_TOKEN = "8f2b1c60-4d2f-4f0e-9a55-0d6c7f1b3a01";
    private static final String UNKNOWN_TOKEN = "8f2b1c60-4d2f-4f0e-9a55-0d6c7f1b3a02";

    private static final String RULES = ConsulServer.documentedRules();

    @TempDir
    private Path directory;

    private static HeliographGroup oneNode(List<Map<String, Object>> stores) {
        var builder = HeliographGroup.builder().nodes("dc1");
        stores.forEach(store -> builder.storeFor("dc1", store));
        return builder.start();
    }

    private static void awaitDelivered(HeliographNode node, String store) {
        await(store)
                .atMost(DataCentres.SOON)
                .until(() -> node.store(store).path("pending").asInt() == 0);
    }

    private static void awaitState(HeliographNode node, String store, String state) {
        await(store + " " + state)
                .atMost(DataCentres.SOON)
                .until(
                        () -> node.findStore(store)
                                .map(found -> found.path("state").asText())
                                .orElse(""),
                        state::equals);
    }

    private static void awaitMaster(ConsulServer consul, String alias, String master) {
        String head = "mysql/master/" + alias;
        await(head).atMost(DataCentres.SOON).until(() -> consul.get(head).orElse(""), master::equals);
    }

    @Test
    void when_the_token_is_rejected_then_the_store_is_parked_until_the_token_file_changes() throws IOException {
        String acl =
                "acl { enabled = true default_policy = \"deny\" tokens { master = \"" + MANAGEMENT_TOKEN + "\" } }";
        Path file = Files.writeString(directory.resolve("consul.token"), UNKNOWN_TOKEN);
        try (ConsulServer consul = ConsulServer.start("acl", FreePorts.next(), MANAGEMENT_TOKEN, List.of(acl))) {
            Map<String, Object> store = Stores.consul("consul", consul);
            store.put("token-file", file.toString());
            store.put("verify-interval", "1s");
            try (HeliographGroup group = oneNode(List.of(store))) {
                HeliographNode node = group.awaitLeader();
                node.put("/v1/clusters/denied", Map.of("master", MASTER)).orThrow();
                awaitState(node, "consul", "parked");
                assertThat(node.store("consul").path("lastError").asText())
                        .contains("403")
                        .doesNotContain(UNKNOWN_TOKEN);
                awaitDelivered(node, "internal");

                Files.writeString(file, token(consul));
                await().atMost(DataCentres.SOON)
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> {
                            node.post("/v1/submit", Map.of()).orThrow();
                            return consul.get("mysql/master/denied").orElse("").equals(MASTER);
                        });
                awaitState(node, "consul", "up");

                consul.put("mysql/master/denied/port", "1");
                await("repair with these rules")
                        .atMost(DataCentres.SOON)
                        .until(() -> consul.get("mysql/master/denied/port").orElse(""), "3306"::equals);
                node.delete("/v1/clusters/denied?deleteKeys=true").orThrow();
                await().atMost(DataCentres.SOON)
                        .until(() -> consul.list("mysql/master/denied").isEmpty());
            }
        }
    }

    /** Creates a token with only {@link #RULES}. */
    private static String token(ConsulServer consul) throws IOException {
        ObjectMapper json = new ObjectMapper();
        consul.call("PUT", "/v1/acl/policy", json.writeValueAsString(Map.of("Name", "heliograph", "Rules", RULES)));
        String created = consul.call(
                "PUT",
                "/v1/acl/token",
                json.writeValueAsString(Map.of("Policies", List.of(Map.of("Name", "heliograph")))));
        return json.readTree(created).path("SecretID").asText();
    }

    @Test
    void when_consul_uses_tls_then_both_sides_check_certificates() {
        int https = FreePorts.next();
        String agent = "https://localhost:" + https;
        try (Certificates ca = new Certificates();
                Certificates otherCa = new Certificates()) {
            Path server = ca.issue("consul", "127.0.0.1,server.dc1.consul");
            Path client = ca.issue("dc1", "127.0.0.1");
            Path foreign = otherCa.issue("dc1", "127.0.0.1");
            List<String> settings = List.of(
                    "ports { https = " + https + " }",
                    "ca_file = \"" + server.resolve("ca.pem") + "\"",
                    "cert_file = \"" + server.resolve("node.pem") + "\"",
                    "key_file = \"" + server.resolve("node.key") + "\"",
                    "verify_incoming_https = true");
            try (ConsulServer consul = ConsulServer.start("tls", FreePorts.next(), "", settings);
                    HeliographGroup group = HeliographGroup.builder()
                            .nodes("dc1")
                            .storeFor("dc1", tls("right", consul, "127.0.0.1", https, client, client))
                            .storeFor("dc1", tls("unknown-ca", consul, "127.0.0.1", https, foreign, client))
                            .storeFor("dc1", tls("unknown-client", consul, "127.0.0.1", https, client, foreign))
                            .storeFor("dc1", tls("other-name", consul, "localhost", https, client, client))
                            .storeFor(
                                    "dc1",
                                    serverName(
                                            tls("server-name", consul, "localhost", https, client, client),
                                            "server.dc1.consul"))
                            .storeFor(
                                    "dc1",
                                    serverName(
                                            tls("other-server-name", consul, "127.0.0.1", https, client, client),
                                            "server.dc2.consul"))
                            .storeFor("dc1", Map.of("name", "variables", "type", "consul", "url", agent))
                            .environment(Map.of(
                                    "CONSUL_HTTP_ADDR",
                                    agent,
                                    "CONSUL_HTTP_SSL_VERIFY",
                                    "false",
                                    "CONSUL_CLIENT_CERT",
                                    client.resolve("node.pem").toString(),
                                    "CONSUL_CLIENT_KEY",
                                    client.resolve("node.key").toString()))
                            .start()) {
                HeliographNode node = group.awaitLeader();
                node.put("/v1/clusters/tls", Map.of("master", MASTER)).orThrow();

                awaitMaster(consul, "tls", MASTER);
                awaitState(node, "right", "up");
                for (String wrong : List.of("unknown-ca", "unknown-client", "other-name", "other-server-name")) {
                    awaitState(node, wrong, "down");
                }
                assertThat(node.store("other-name").path("lastError").asText()).contains("localhost");
                assertThat(node.store("unknown-ca").path("lastError").asText()).contains("trust anchors");
                assertThat(node.log()).contains("Store variables uses CONSUL_", "STORE NOT VERIFIED");
                for (String working : List.of("right", "server-name", "variables")) {
                    awaitDelivered(node, working);
                }
            }
        }
    }

    private static Map<String, Object> serverName(Map<String, Object> store, String name) {
        Map<Object, Object> tls = new HashMap<>((Map<?, ?>) store.get("tls"));
        tls.put("server-name", name);
        store.put("tls", tls);
        return store;
    }

    private static Map<String, Object> tls(
            String name, ConsulServer consul, String host, int port, Path trusted, Path own) {
        Map<String, Object> store = Stores.consul(name, consul);
        store.put("url", "https://" + host + ":" + port);
        Map<String, Object> tls = new HashMap<>();
        tls.put("ca", trusted.resolve("ca.pem").toString());
        tls.put("certificate", own.resolve("node.pem").toString());
        tls.put("key", own.resolve("node.key").toString());
        store.put("tls", tls);
        return store;
    }

    @Test
    void when_consul_has_several_datacenters_then_each_has_its_own_state() {
        int wan = FreePorts.next();
        try (ConsulServer here = ConsulServer.start("here", wan, "", List.of());
                ConsulServer there = ConsulServer.start(
                        "there", FreePorts.next(), "", List.of("retry_join_wan = [\"127.0.0.1:" + wan + "\"]"))) {
            Map<String, Object> all = Stores.consul("all", here);
            all.put("datacenters", "all");
            all.put("timeout", "5s");
            Map<String, Object> listed = Stores.consul("listed", here);
            listed.put("datacenters", List.of("there"));
            listed.put("timeout", "5s");
            await("the datacenters to know each other")
                    .atMost(DataCentres.SOON)
                    .until(() -> here.call("GET", "/v1/catalog/datacenters", "").contains("there"));
            try (HeliographGroup group = oneNode(List.of(all, listed))) {
                HeliographNode node = group.awaitLeader();
                node.put("/v1/clusters/spread", Map.of("master", MASTER)).orThrow();
                awaitMaster(here, "spread", MASTER);
                awaitMaster(there, "spread", MASTER);
                for (String store : List.of("all@here", "all@there", "listed@there")) {
                    awaitState(node, store, "up");
                }
                assertThat(node.findStore("all")).isEmpty();

                there.pause();
                try {
                    for (int port = 4001; port < 4004; port++) {
                        long started = System.nanoTime();
                        node.publish("spread", "127.0.0.22:" + port).orThrow();
                        awaitMaster(here, "spread", "127.0.0.22:" + port);
                        assertThat(Duration.ofNanos(System.nanoTime() - started))
                                .isLessThan(Duration.ofSeconds(5));
                    }
                    awaitState(node, "all@there", "down");
                } finally {
                    there.resume();
                }
                awaitMaster(there, "spread", "127.0.0.22:4003");
            }
        }
    }

    @Test
    void when_the_agent_is_down_at_the_start_then_its_datacenters_are_found_later() {
        try (ConsulServer consul = ConsulServer.start("late")) {
            Map<String, Object> all = Stores.consul("all", consul);
            all.put("datacenters", "all");
            consul.stop();
            try (HeliographGroup group = oneNode(List.of(all))) {
                HeliographNode node = group.awaitLeader();
                node.put("/v1/clusters/late", Map.of("master", MASTER)).orThrow();
                awaitState(node, "all", "down");
                group.awaitIdleLog();
                consul.restart();

                awaitMaster(consul, "late", MASTER);
                awaitState(node, "all@late", "up");
                await().atMost(DataCentres.SOON)
                        .until(() -> node.findStore("all").isEmpty());
                assertThat(node.get("/v1/status").orThrow().toString()).doesNotContain("store-missing");
            }
        }
    }
}
