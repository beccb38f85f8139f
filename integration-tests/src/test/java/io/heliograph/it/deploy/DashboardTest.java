package io.heliograph.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.ScriptTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Prometheus evaluates the queries of the Grafana dashboard. */
@Tag("ci")
class DashboardTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path directory;

    private JsonNode panels;

    @BeforeEach
    void read() throws IOException {
        panels = JSON.readTree(Path.of("../deploy/grafana/heliograph.json").toFile())
                .path("panels");
    }

    private String query(String title) {
        return panels.valueStream()
                .filter(panel -> panel.path("title").asText().equals(title))
                .findFirst()
                .orElseThrow()
                .at("/targets/0/expr")
                .asText()
                .replace("$cluster", "orders|manual");
    }

    /** @param command {@code check} or {@code test} */
    private void promtool(String command, String yaml) throws IOException {
        Path file = Files.writeString(directory.resolve("input.yml"), yaml);
        Commands.run(List.of(ScriptTools.promtool().toString(), command, "rules", file.toString()));
    }

    @Test
    void when_prometheus_parses_the_queries_then_all_are_valid() throws IOException {
        List<Map<String, String>> rules = panels.findValuesAsText("expr").stream()
                .map(query -> Map.of("record", "panel", "expr", query))
                .toList();
        assertThat(rules).hasSizeGreaterThan(15);

        promtool("check", JSON.writeValueAsString(Map.of("groups", List.of(Map.of("name", "all", "rules", rules)))));
    }

    @Test
    void when_nodes_disagree_then_the_panels_show_the_readiness_of_the_leader_and_the_highest_lag() throws IOException {
        promtool("test", """
                tests:
                  - interval: 1m
                    input_series:
                      - { series: 'heliograph_raft_is_leader{instance="dc1"}', values: '1' }
                      - { series: 'heliograph_raft_is_leader{instance="dc2"}', values: '0' }
                      - { series: 'heliograph_failover_ready{instance="dc1",cluster="orders",auto="true"}', values: '1' }
                      - { series: 'heliograph_failover_ready{instance="dc2",cluster="orders",auto="true"}', values: '0' }
                      - { series: 'heliograph_failover_ready{instance="dc1",cluster="manual",auto="false"}', values: '0' }
                      - { series: 'heliograph_replication_lag_seconds{instance="dc1",cluster="orders",server="db2"}', values: '3' }
                      - { series: 'heliograph_replication_lag_seconds{instance="dc2",cluster="orders",server="db2"}', values: '5' }
                      - { series: 'heliograph_last_outage_seconds{instance="dc1",cluster="orders",kind="failover"}', values: '2.5' }
                      - { series: 'heliograph_last_outage_seconds{instance="dc2",cluster="orders",kind="failover"}', values: '2.5' }
                    promql_expr_test:
                      - { expr: '%s', exp_samples: [{ labels: '{cluster="orders"}', value: 1 }] }
                      - { expr: '%s', exp_samples: [{ labels: '{cluster="orders",server="db2"}', value: 5 }] }
                      - { expr: '%s', exp_samples: [{ labels: '{cluster="orders",kind="failover"}', value: 2.5 }] }
                """.formatted(
                        query("Failover readiness"),
                        query("Replication lag"),
                        query("Duration of the last failover and switchover")));
    }

    /** The node dc3 is cut off. In the second minute, no node has a quorum. */
    @Test
    void when_nodes_disagree_then_the_table_trusts_those_with_a_quorum_and_prefers_an_old_master() throws IOException {
        promtool("test", """
                tests:
                  - interval: 1m
                    input_series:
                      - { series: 'heliograph_raft_has_quorum{instance="dc1"}', values: '1 0' }
                      - { series: 'heliograph_raft_has_quorum{instance="dc3"}', values: '0 0' }
                      - { series: 'heliograph_named_master{instance="dc1",cluster="orders",data_centre="dc1",master="db2"}', values: '0 0' }
                      - { series: 'heliograph_named_master{instance="dc1",cluster="orders",data_centre="dc3",master="db1"}', values: '1 1' }
                      - { series: 'heliograph_named_master{instance="dc3",cluster="orders",data_centre="dc1",master="db0"}', values: '1 1' }
                      - { series: 'heliograph_named_master{instance="dc3",cluster="orders",data_centre="dc3",master="db1"}', values: '0 0' }
                      - { series: 'heliograph_named_master{instance="dc1",cluster="unselected",data_centre="dc1",master="db9"}', values: '0 0' }
                    promql_expr_test:
                      - expr: '%1$s'
                        exp_samples:
                          - { labels: '{cluster="orders",data_centre="dc1",master="db2"}', value: 0 }
                          - { labels: '{cluster="orders",data_centre="dc3",master="db1 (old master)"}', value: 1 }
                      - expr: '%1$s'
                        eval_time: 1m
                        exp_samples:
                          - { labels: '{cluster="orders",data_centre="dc1",master="db0 (old master)"}', value: 1 }
                          - { labels: '{cluster="orders",data_centre="dc3",master="db1 (old master)"}', value: 1 }
                """.formatted(query("The master in each data centre")));
    }
}
