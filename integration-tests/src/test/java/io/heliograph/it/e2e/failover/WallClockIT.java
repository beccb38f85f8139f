package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.faults.Impairment;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.ScriptTools;
import io.heliograph.testing.Patience;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node, whose wall clock steps back, and two MariaDB servers. */
@Tag("standalone")
@Tag("ha")
class WallClockIT {

    private static final Duration SOON = Patience.seconds(30);
    private static final Duration STEP = Duration.ofMinutes(1);
    private static final String CLUSTER = "/v1/clusters/orders";

    @Test
    void when_the_wall_clock_steps_back_then_the_maximum_data_loss_still_blocks_the_failover(@TempDir Path directory)
            throws Exception {
        Impairment clock = new Impairment(directory);
        try (MariaDbReplicas databases = MariaDbReplicas.start(2);
                HeliographGroup group = HeliographGroup.builder()
                        .nodes("dc1")
                        .environment(Impairment.environment(directory, ScriptTools.faultsLibrary(directory)))
                        .topology(Map.of(
                                "interval", "1s",
                                "mysql", MariaDbReplicas.login(MariaDbReplicas.MONITOR),
                                "replication", MariaDbReplicas.replicationLogin()))
                        .start()) {
            databases.grantAdminPrivileges(1);
            databases.grantAdminPrivileges(2);
            databases.run(1, "create table notes (i serial)");
            databases.run(2, "set global slave_net_timeout = 4");
            group.awaitNewestFormats();
            HeliographNode node = group.awaitLeader();
            List<String> servers =
                    List.of(databases.server(1).address(), databases.server(2).address());
            node.put(CLUSTER, Map.of("master", servers.get(0), "servers", servers))
                    .orThrow();
            await("automatic failover")
                    .atMost(SOON)
                    .untilAsserted(() -> assertThat(node.patch(
                                            CLUSTER,
                                            Map.of(
                                                    "autoFailover",
                                                    true,
                                                    "maxDataLoss",
                                                    "3s",
                                                    "acceptUnboundedLoss",
                                                    true))
                                    .status())
                            .isEqualTo(200));
            await("readiness")
                    .atMost(SOON)
                    .until(() ->
                            topology(node).at("/readiness/candidate").asText().equals(servers.get(1)));

            databases.run(2, "stop slave io_thread");
            databases.run(1, "insert into notes values ()", "do sleep(6)");
            clock.shiftClock(STEP.negated());
            databases.server(1).stop();
            databases.run(2, "start slave io_thread"); // a stopped replica would be no candidate anyway

            await("the blocker").atMost(SOON).during(Duration.ofSeconds(4)).untilAsserted(() -> {
                JsonNode topology = topology(node);
                assertThat(topology.path("condition").asText()).isEqualTo("dead-master");
                assertThat(topology.at("/readiness/blockers").findValuesAsText("name"))
                        .containsExactly("possible-data-loss");
            });
            assertThat(databases.query(2, "select @@global.read_only")).isEqualTo("1");
            assertThat(Instant.parse(topology(node).path("since").asText()))
                    .as("the node's clock has stepped back")
                    .isBefore(Instant.now().minus(STEP));
        }
    }

    private static JsonNode topology(HeliographNode node) {
        return node.get(CLUSTER + "/topology").body();
    }
}
