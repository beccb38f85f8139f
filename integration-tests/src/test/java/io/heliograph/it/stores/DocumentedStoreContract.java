package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.testing.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A node with a small heap, whose login to a real store has exactly the permissions on that store's page. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class DocumentedStoreContract {
    static final String MASTER = "192.0.2.1:3306";
    static final Duration SOON = Patience.seconds(40);

    /** Their keys, each with {@link #LARGE}, need more memory than the node has. */
    private static final int CLUSTERS = 60;

    private static final String LARGE = "x".repeat(500_000);

    @AutoClose
    private HeliographGroup group;

    private Path secret;

    /**
     * Creates the documented login.
     *
     * @param secretFile gets the password or token
     * @return the store's configuration, without its name
     */
    abstract Map<String, Object> prepare(Path secretFile) throws Exception;

    /** Sets a key as an administrator. */
    abstract void put(String key, String value) throws Exception;

    abstract String get(String key) throws Exception;

    @BeforeAll
    void startNode(@TempDir Path directory) throws Exception {
        secret = directory.resolve("token");
        // with this interval, only a watch finds drift
        Map<String, Object> store =
                new HashMap<>(Map.of("name", "store", "verify-interval", "3600s", "timeout", "20s"));
        store.putAll(prepare(secret));
        group = HeliographGroup.builder()
                .nodes("dc1")
                .storeFor("dc1", store)
                .environment(Map.of("HELIOGRAPH_JAVA_OPTS", "-Xmx128m"))
                .start();
    }

    final HeliographNode node() {
        return group.node("dc1");
    }

    final String lastError() {
        return node().store("store").path("lastError").asText();
    }

    final void awaitMaster(String alias, String master) {
        await(alias)
                .atMost(SOON)
                .failFast("the node has ended", () -> !node().isRunning())
                .pollDelay(Duration.ZERO)
                .ignoreExceptions()
                .until(() -> get("mysql/master/" + alias), master::equals);
    }

    final void publish(String alias, String master) {
        node().publish(alias, master).orThrow();
        awaitMaster(alias, master);
    }

    /** The first repairs could come from the scan that opens the watch. */
    final void assertRepairs(String alias) throws Exception {
        for (int round = 0; round < 3; round++) {
            put("mysql/master/" + alias, "192.0.2.66:3306");
            awaitMaster(alias, MASTER);
        }
    }

    /** Call this when the store has begun to refuse the watch. */
    final void assertWatchIsReported(String cause) {
        await().atMost(SOON).until(this::lastError, error -> error.contains("the watch keeps failing"));
        assertThat(Distribution.cli(List.of("status", "--endpoint=" + node().httpUri()))
                        .stdout())
                .contains("WARNING: dc1/store", "reports an error", cause);
        assertThat(lastError()).contains(cause);
    }

    @Test
    void when_the_login_has_the_documented_permissions_then_masters_are_published_and_drift_is_repaired()
            throws Exception {
        publish("orders", "192.0.2.2:3306");
        publish("orders", MASTER);
        assertRepairs("orders");
        assertThat(lastError()).isEmpty();
    }

    @Test
    void when_the_secret_file_changes_then_the_store_uses_it_without_a_reload() throws Exception {
        publish("billing", "192.0.2.2:3306");
        String valid = Files.readString(secret);
        Files.writeString(secret, "helio:wrong");
        try {
            AtomicInteger port = new AtomicInteger(4000);
            await("a refused login")
                    .atMost(SOON)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> {
                        node().publish("billing", "192.0.2.2:" + port.incrementAndGet())
                                .orThrow();
                        return !lastError().isEmpty();
                    });
        } finally {
            Files.writeString(secret, valid);
        }
        publish("billing", MASTER);
        assertRepairs("billing");
        await().atMost(SOON).until(this::lastError, String::isEmpty);
    }

    @Test
    void when_the_store_holds_more_than_the_heap_then_the_node_still_repairs_and_publishes() throws Exception {
        List<String> aliases = IntStream.range(0, CLUSTERS)
                .mapToObj(number -> "shard" + number)
                .toList();
        aliases.forEach(alias -> publish(alias, MASTER));
        String foreign = "mysql/master/shard0/foreign";
        node().pause();
        try {
            put(foreign, LARGE);
            for (String alias : aliases) {
                for (String key : WriteSets.cluster("mysql/master/" + alias, 1).keys()) {
                    put(key, LARGE);
                }
            }
        } finally {
            node().resume();
        }

        aliases.forEach(alias -> awaitMaster(alias, MASTER));
        publish("shard0", "192.0.2.2:3306");
        assertThat(get(foreign)).hasSameSizeAs(LARGE);
        await().atMost(SOON).until(this::lastError, String::isEmpty);
    }
}
