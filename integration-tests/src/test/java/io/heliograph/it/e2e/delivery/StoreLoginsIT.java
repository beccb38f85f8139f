package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SQL stores on what looks like another machine, whose URLs say nothing about TLS. */
@Tag("standalone")
@Tag("stores")
class StoreLoginsIT {

    @TempDir
    private Path directory;

    @Test
    void when_a_url_is_silent_about_tls_then_the_login_is_encrypted_or_reported() throws IOException {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost far.test\n");
        try (Certificates ca = new Certificates()) {
            Path files = ca.issue("db", "127.0.0.1");
            try (MariaDbServer withTls = MariaDbServer.start(
                            "--ssl-cert=" + files.resolve("node.pem"), "--ssl-key=" + files.resolve("node.key"));
                    MariaDbServer maria = MariaDbServer.start();
                    PostgresServer postgres = PostgresServer.start()) {
                List<Map<String, Object>> stores = List.of(
                        far(Stores.jdbc("encrypted", withTls), ""),
                        far(Stores.jdbc("maria_plain", maria), ""),
                        far(Stores.jdbc("maria_permitted", maria), "sslmode=disable"),
                        Stores.jdbc("loopback", maria),
                        far(Stores.jdbc("pg_plain", postgres), ""),
                        far(Stores.jdbc("pg_permitted", postgres), "sslmode=disable"));
                GroupBuilder builder = HeliographGroup.builder()
                        .nodes("dc1")
                        .environment(Map.of("HELIOGRAPH_JAVA_OPTS", "-Djdk.net.hosts.file=" + hosts));
                for (Map<String, Object> store : stores) {
                    store.put("table", store.get("name"));
                    builder.storeFor("dc1", store);
                }
                try (HeliographGroup group = builder.start()) {
                    assertReported(group.node("dc1"));
                }
            }
        }
    }

    private static void assertReported(HeliographNode node) {
        node.publish("shop", "127.0.0.31:3306").orThrow();
        await().atMost(Patience.seconds(30)).untilAsserted(() -> {
            for (JsonNode store : node.requireStatus().path("stores")) {
                assertThat(store.path("state").asText()).as(store.toString()).isEqualTo("up");
                assertThat(store.path("pending").asInt()).isZero();
            }
            JsonNode problems = node.get("/v1/status").orThrow().path("problems");
            assertThat(problems.findValuesAsText("name")).contains("unencrypted-secret");
            assertThat(problems.toString())
                    .contains("store maria_plain ", "store pg_plain ")
                    .doesNotContain("store encrypted", "store loopback", "_permitted");
        });
    }

    private static Map<String, Object> far(Map<String, Object> store, String option) {
        String url = store.get("url").toString().replace("127.0.0.1", "far.test");
        store.put("url", url.replaceFirst("\\?.*", "") + (option.isEmpty() ? "" : "?" + option));
        return store;
    }
}
