package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code import-config --orchestrator}, against responses in orchestrator's format, and against a node's
 * orchestrator-compatible API.
 */
class OrchestratorClustersTest {

    @TempDir
    private Path directory;

    private static String info(String name, String alias, boolean recovers) {
        return """
                {"ClusterName":"%s","ClusterAlias":"%s","ClusterDomain":"","CountInstances":3,"HeuristicLag":0,
                 "HasAutomatedMasterRecovery":%s,"HasAutomatedIntermediateMasterRecovery":false}""".formatted(name, alias, recovers);
    }

    private static String instance(String host, String dataCentre, String rule, boolean isValid) {
        return """
                {"Key":{"Hostname":"%s","Port":3306},"InstanceAlias":"","MasterKey":{"Hostname":"","Port":0},"ReadOnly":true,
                 "DataCenter":"%s","Region":"","IsLastCheckValid":%s,"IsCandidate":false,"PromotionRule":"%s","IsDowntimed":false}""".formatted(host, dataCentre, isValid, rule);
    }

    private static FakeServer orchestrator() throws IOException {
        return new FakeServer()
                .respond(500, "{\"Code\":\"ERROR\",\"Message\":\"No cluster found for alias\",\"Details\":null}")
                .respondAt(
                        "/api/clusters-info",
                        List.of(
                                        info("db1:3306", "orders", true),
                                        info("old:3306", "old:3306", false),
                                        info("db7:3306", "solo", false))
                                .toString())
                .respondAt(
                        "/api/cluster/old:3306",
                        List.of(instance("old", "", "neutral", true), instance("old2", "", "neutral", true))
                                .toString()
                                .replace("\"Region\"", "\"Version\":\"5.7.44-log\",\"Region\""))
                .respondAt(
                        "/api/cluster/alias/orders",
                        List.of(
                                        instance("db1", "dc1", "neutral", true),
                                        instance("db2", "dc1", "prefer", true),
                                        instance("db3", "dc2", "must_not", false),
                                        instance("backup4", "dc 3", "prefer", true),
                                        instance("db5", "", "prefer_not", true))
                                .toString());
    }

    @Test
    void when_clusters_are_imported_then_the_file_has_servers_data_centres_and_rules_but_no_automatic_failover()
            throws Exception {
        Path configuration = Files.writeString(directory.resolve("orchestrator.conf.json"), """
                {"PromotionIgnoreHostnameFilters":["^backup"],"RecoveryPeriodBlockSeconds":600,"PreventCrossDataCenterMasterFailover":true,
                "PreFailoverProcesses":["stonith"],"PostFailoverProcesses":[],"PreventCrossRegionMasterFailover":true}""");
        Path file = directory.resolve("clusters.yaml");
        try (FakeServer server = orchestrator()
                .respondAt("/api/cluster/alias/solo", "[" + instance("db7", "dc1", "neutral", true) + "]")) {
            Run run = Run.with(
                    Map.of(
                            "ORCHESTRATOR_AUTH_USER",
                            "u",
                            "ORCHESTRATOR_AUTH_PASSWORD",
                            "p",
                            "HELIOGRAPH_TOKEN",
                            "boss.secret"),
                    "import-config",
                    configuration.toString(),
                    "--orchestrator",
                    server.url() + "/api",
                    "--to",
                    file.toString());

            assertThat(run.out())
                    .contains(
                            "doctor -f " + file,
                            "orders: has a server that orchestrator cannot reach",
                            "orders: the data centre of backup4:3306 should be",
                            "orders: the rule prefer_not of db5:3306",
                            "orders: same-dc-only needs the data centre of every server",
                            "orders: add auto-failover: true after",
                            "before the first switchover: PreFailoverProcesses\n",
                            "no longer restrict a failover: PreventCrossRegionMasterFailover\n",
                            "old:3306: has no alias",
                            "old:3306: has a version that Heliograph cannot monitor",
                            "solo: has no replica");
            assertThat(server.authorizations).containsOnly("Basic dTpw");
        }
        assertThat(Files.readString(file)).endsWith("""
                clusters:
                  old:3306:
                    initial-master: old:3306
                  orders:
                    servers:
                      - backup4:3306
                      - db1:3306@dc1
                      - db2:3306@dc1
                      - db3:3306@dc2
                      - db5:3306
                    cooldown: 10m
                    no-promote:
                      - backup4:3306
                      - db3:3306
                    prefer:
                      - db2:3306
                    initial-master: db1:3306
                  solo:
                    initial-master: db7:3306
                """);
        assertThat(ClustersFile.read(file, false).clusters).containsOnlyKeys("old:3306", "orders", "solo");
    }

    @Test
    void when_orchestrator_has_state_that_the_file_cannot_hold_then_each_has_a_note() throws IOException {
        try (FakeServer server = orchestrator()
                .respondAt("/api/check-global-recoveries", "{\"Code\":\"OK\",\"Details\":\"disabled\"}")
                .respondAt("/api/cluster/alias/solo", """
                        [{"Key":{"Hostname":"db7","Port":1},"MasterKey":{"Hostname":"db8"},"PromotionRule":"must","IsCoMaster":true,
                          "UsingOracleGTID":false,"UsingMariaDBGTID":false,
                          "IsDowntimed":true,"DowntimeEndTimestamp":"2030-01-01 00:00:00","DowntimeReason":"disk"}]""")) {
            assertThat(Run.of("import-config", "--orchestrator", server.url()).out())
                    .contains(
                            "solo: the downtime of db7:1 until 2030-01-01 00:00:00, because of disk, is not carried over",
                            "solo: the rule must of db7:1",
                            "solo: db7:1 is a co-master",
                            "solo: db7:1 replicates without GTIDs",
                            "all clusters: recoveries are disabled");
        }
    }

    @Test
    void when_several_clusters_have_the_same_note_then_it_is_printed_once() throws IOException {
        try (FakeServer server = orchestrator()
                .respondAt("/api/cluster/alias/orders", "[" + instance("db1", "dc1", "neutral", true) + "]")
                .respondAt("/api/cluster/alias/solo", "[" + instance("db7", "dc1", "neutral", true) + "]")) {
            assertThat(Run.of("import-config", "--orchestrator", server.url()).out())
                    .contains("orders, solo: has no replica")
                    .containsOnlyOnce("has no replica");
        }
    }

    @Test
    void when_one_cluster_cannot_be_read_then_no_file_is_printed() throws IOException {
        try (FakeServer server = orchestrator()) {
            Run run = Run.of("import-config", "--orchestrator", server.url());
            run.expectFailure(1, "cannot read /api/cluster/alias/solo: No cluster found");
            assertThat(run.out()).isEmpty();
        }
    }

    @Test
    void when_a_node_is_imported_as_if_it_were_orchestrator_then_the_file_is_its_export() throws IOException {
        try (TestNode node = TestNode.monitoring();
                FakeDatabase one = new FakeDatabase(1, true);
                FakeDatabase two = new FakeDatabase(2, true)) {
            two.follow(one);
            String url = "http://127.0.0.1:" + node.port();
            Run.atUrl(url, "cluster", "add", "orders", one.address() + "@dc1", "--server", two.address() + "@dc2");
            Run.atUrl(
                    url,
                    "cluster",
                    "configure",
                    "orders",
                    "--prefer",
                    one.address().toString(),
                    "--no-promote",
                    two.address().toString());
            String exported = Run.atUrl(url, "cluster", "export").out();
            assertThat(exported).contains("@dc2", "prefer", "no-promote");

            await().atMost(Patience.seconds(20))
                    .untilAsserted(() -> assertThat(Run.of("import-config", "--orchestrator", url)
                                    .out())
                            .endsWith(exported + "    initial-master: " + one.address() + "\n"));
        }
    }
}
