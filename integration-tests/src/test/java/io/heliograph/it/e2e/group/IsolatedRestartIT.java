package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.node.StateMachineAdapter;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.teststores.TestStore;
import io.heliograph.net.HostPort;
import io.heliograph.raft.atomix.OfflineRaftDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node with a store of each kind restarts without a quorum, and so has only its last snapshot. */
@Tag("stores")
class IsolatedRestartIT {

    private static final String CLUSTER = "/v1/clusters/orders";
    private static final String HEAD = "mysql/master/orders";
    private static final String MASTER = "127.0.0.41:1";
    private static final String REPLICA = "127.0.0.42:1";

    @Test
    void when_a_node_restarts_without_a_quorum_then_it_knows_the_configuration_and_blanks_every_store()
            throws IOException {
        try (NodeWithAllStores stores = NodeWithAllStores.start(
                (name, config) -> config.put("blank-without-quorum", "3s"),
                group -> group.nodes("dc1", "dc2").snapshotAfterFailover(Duration.ofMillis(100)))) {
            HeliographNode node = stores.node();
            HeliographNode other = stores.group().node("dc2");
            node.put(CLUSTER, Map.of("master", MASTER, "servers", List.of(REPLICA)))
                    .orThrow();
            node.patch(CLUSTER, Map.of("prefer", List.of(REPLICA), "maxDataLoss", "5s"))
                    .orThrow();
            awaitEverywhere(stores, MASTER, cluster(node).path("revision").asLong());
            long applied = node.requireStatus().path("lastApplied").asLong();
            node.put(CLUSTER + "/pause", Map.of("for", "1h")).orThrow();
            await().atMost(DataCentres.SOON)
                    .until(() -> node.requireStatus().path("snapshotIndex").asLong() > applied);
            // gives the stores a newer revision than that of the snapshot
            node.post(CLUSTER + "/submit", Map.of()).orThrow();
            long revision = cluster(node).path("revision").asLong();
            awaitEverywhere(stores, MASTER, revision);

            node.kill9();
            other.kill9();
            node.start();

            RegisteredCluster known = stateOf(node).clusters().get("orders").orElseThrow();
            assertThat(known.settings().orElseThrow().placement().preferred()).containsExactly(HostPort.parse(REPLICA));
            assertThat(known.policy().maxDataLossMillis()).isEqualTo(5_000);
            assertThat(known.restrictions().pausedUntil(null)).isPositive();
            assertThat(known.revision().value())
                    .as("the revision of the snapshot")
                    .isLessThan(revision);
            awaitEverywhere(stores, "", revision);
            other.start();
            awaitEverywhere(stores, MASTER, revision);
        }
    }

    /** Reads a snapshot of the current state, because a node that has not caught up refuses to show a cluster. */
    private static ReplicatedState stateOf(HeliographNode node) throws IOException {
        StateMachine machine = new StateMachine("orders", new StateListener() {});
        byte[] saved = node.get("/v1/snapshots/newest").orThrow().path("bytes").binaryValue();
        OfflineRaftDirectory.inspect(saved, new StateMachineAdapter(machine));
        return machine.state();
    }

    private static JsonNode cluster(HeliographNode node) {
        return node.get(CLUSTER + "?consistent=true").orThrow();
    }

    private static void awaitEverywhere(NodeWithAllStores stores, String master, long revision) {
        for (TestStore store : stores.stores().values()) {
            await(store.name())
                    .atMost(DataCentres.SOON)
                    .untilAsserted(() -> assertThat(store.entries(HEAD).get(HEAD))
                            .isNotNull()
                            .extracting(Stored::value, Stored::flags)
                            .containsExactly(master, revision));
        }
    }
}
