package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.testing.Patience;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node with a small heap gets clusters until it refuses one. */
@Tag("standalone")
@Tag("raft")
class FullHeapIT {

    @Test
    void when_clusters_fill_the_heap_then_the_node_refuses_more_and_still_restarts() {
        try (HeliographGroup group = HeliographGroup.builder()
                .nodes("dc1")
                .environment(Map.of("HELIOGRAPH_JAVA_OPTS", "-Xmx64m"))
                .start()) {
            HeliographNode node = group.awaitLeader();
            int added = 0;
            while (add(node, "cluster-" + added) == 200) {
                added++;
            }

            assertThat(add(node, "another")).isEqualTo(507);
            assertThat(added).isGreaterThan(2_000);
            replaceEveryMaster(node, added);
            node.post("/v1/snapshots", Map.of()).orThrow();
            node.kill9();
            node.start();
            await().atMost(Patience.seconds(30))
                    .until(() -> node.get("/health/ready").status() == 200);
            assertThat(node.get("/v1/clusters").orThrow()).hasSize(added);
            node.put("/v1/clusters/cluster-0/master?wait=all&timeout=20s", Map.of("master", "127.0.0.22:3306"))
                    .orThrow();
            assertThat(add(node, "another")).isEqualTo(507);
        }
    }

    /** Leaves each cluster with as many older changes as it keeps, with the longest reasons. */
    private static void replaceEveryMaster(HeliographNode node, int clusters) {
        for (int port = 3307; port <= 3310; port++) {
            Map<String, String> change = Map.of("master", "127.0.0.23:" + port, "reason", "x".repeat(1_000));
            try (ExecutorService callers = Executors.newFixedThreadPool(16)) {
                IntStream.range(0, clusters)
                        .mapToObj(i -> CompletableFuture.runAsync(
                                () -> node.put("/v1/clusters/cluster-" + i + "/master", change)
                                        .orThrow(),
                                callers))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
        }
    }

    private static int add(HeliographNode node, String alias) {
        return node.put("/v1/clusters/" + alias, Map.of("master", "127.0.0.21:3306"))
                .status();
    }
}
