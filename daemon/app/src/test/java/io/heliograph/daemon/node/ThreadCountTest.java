package io.heliograph.daemon.node;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("ha")
@Isolated
class ThreadCountTest {

    private static final int CLUSTERS = 220;

    private final List<FakeDatabase> servers = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        for (FakeDatabase server : servers) {
            server.close();
        }
    }

    @Test
    void when_hundreds_of_clusters_have_automatic_failover_then_an_idle_node_has_no_thread_for_any()
            throws IOException {
        try (TestNode node = TestNode.monitoring()) {
            addClusters(node, 0, 1);
            long withOne = threadsOfNode();

            addClusters(node, 1, CLUSTERS);

            await().atMost(Patience.seconds(30))
                    .untilAsserted(() -> assertThat(threadsOfNode())
                            .as(() -> "threads by pool: " + threadsByPool())
                            .isLessThan(withOne + 10));
            System.out.println("threads: " + withOne + " with one cluster, " + threadsOfNode() + " with " + CLUSTERS);
        }
    }

    /** Returns when the node would fail over each cluster. */
    private void addClusters(TestNode node, int from, int to) throws IOException {
        for (int i = from; i < to; i++) {
            String alias = "c" + i;
            FakeDatabase master = new FakeDatabase(1, true);
            FakeDatabase replica = new FakeDatabase(2, true);
            servers.addAll(List.of(master, replica));
            replica.follow(master);
            master.write();
            node.masters.add(alias, master.address(), true, null);
            node.monitor(alias, Monitoring.Kind.MYSQL, List.of(master.address(), replica.address()));
            RegisteredCluster cluster =
                    node.state.machine().state().clusters().get(alias).orElseThrow();
            node.masters.configure(
                    cluster,
                    cluster.settings().orElseThrow().withPolicy(FailoverPolicy.asynchronous(5_000, List.of())));
        }
        await().atMost(Patience.seconds(30))
                .untilAsserted(
                        () -> assertThat(node.client.get("/v1/clusters").json().findValuesAsText("candidate"))
                                .filteredOn(candidate -> candidate.startsWith("127."))
                                .hasSize(to));
    }

    private static long threadsOfNode() {
        return threadsByPool().values().stream().mapToLong(Long::longValue).sum();
    }

    /** Without the threads of the fake databases, which have no names of their own. */
    private static Map<String, Long> threadsByPool() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> !name.startsWith("Thread-"))
                .collect(groupingBy(name -> name.replaceAll("[-\\d]+$", ""), TreeMap::new, counting()));
    }
}
