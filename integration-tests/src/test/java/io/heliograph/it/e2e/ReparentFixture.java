package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three MariaDB servers, and three nodes that monitor them and may reparent them. Servers are numbered from 1, the
 * initial master.
 */
public abstract class ReparentFixture {

    public static final Duration SOON = Patience.seconds(30);

    @RegisterExtension
    public static final SharedGroup NODES = new SharedGroup(ReparentFixture::nodes);

    @TempDir
    public Path directory;

    public MariaDbReplicas databases;
    public HeliographGroup group;

    public static GroupBuilder nodes() {
        return HeliographGroup.builder()
                .snapshotAfterFailover(Duration.ofMillis(500))
                .topology(Map.of(
                        "interval",
                        "1s",
                        "mysql",
                        MariaDbReplicas.login(MariaDbReplicas.MONITOR),
                        "clusters",
                        Map.of("orders", Map.of("admin", MariaDbReplicas.login(MariaDbReplicas.ADMIN))),
                        "replication",
                        MariaDbReplicas.replicationLogin()));
    }

    @BeforeEach
    void start() throws Exception {
        databases = MariaDbReplicas.start(3);
        for (int i = 1; i <= 3; i++) {
            databases.createAdmin(i);
        }
        databases.createApplication();
        group = NODES.get();
        group.awaitLeader()
                .put("/v1/clusters/orders", Map.of("master", address(1), "servers", addresses()))
                .orThrow();
    }

    @AfterEach
    void stop() {
        if (databases != null) {
            databases.close();
        }
    }

    public String address(int number) {
        return databases.server(number).address();
    }

    public List<String> addresses() {
        return IntStream.rangeClosed(1, 3).mapToObj(this::address).toList();
    }

    public Connection connect(int number) throws SQLException {
        return Jdbc.connect(
                databases.server(number).jdbcUrl(),
                databases.server(number).user(),
                databases.server(number).password());
    }

    public String query(int number, String sql) throws SQLException {
        return databases.query(number, sql);
    }

    public WritingApplication application() throws SQLException {
        return WritingApplication.start(IntStream.rangeClosed(1, 3)
                .mapToObj(number -> databases.server(number).jdbcUrl())
                .toList());
    }

    public JsonNode topology() {
        return topology(group.awaitLeader());
    }

    public static JsonNode topology(HeliographNode node) {
        return node.get("/v1/clusters/orders/topology").body();
    }

    public int master() {
        return addresses().indexOf(topology().path("master").asText()) + 1;
    }

    public JsonResponse switchover(Map<String, Object> body) {
        return group.awaitLeader().post("/v1/clusters/orders/switchover", body);
    }

    public JsonResponse failover(Map<String, Object> body) {
        return group.awaitLeader().post("/v1/clusters/orders/failover", body);
    }

    /** The blockers of a switchover to this server, as JSON text, from a dry run. */
    public String switchoverBlockers(int candidate) {
        return switchover(Map.of("candidate", address(candidate), "dryRun", true))
                .orThrow()
                .path("blockers")
                .toString();
    }

    /** The blockers of a failover, as JSON text, from a dry run. */
    public String failoverBlockers() {
        return failover(Map.of("dryRun", true)).orThrow().path("blockers").toString();
    }

    public void awaitReparentDone(HeliographNode node) {
        await("the reparent to complete")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(topology(node)
                                .path("lastOperation")
                                .path("phase")
                                .asText("done"))
                        .as(() -> topology(node) + node.lastLines())
                        .isEqualTo("done"));
    }

    public void replicateSemiSynchronously() throws SQLException {
        replicateSemiSynchronously(1);
    }

    public void replicateSemiSynchronously(int master) throws SQLException {
        databases.run(
                master,
                "set global rpl_semi_sync_master_timeout = 86400000",
                "set global rpl_semi_sync_master_wait_point = 'AFTER_SYNC'",
                "set global rpl_semi_sync_master_enabled = 1");
        for (int i : new int[] {master % 3 + 1, (master + 1) % 3 + 1}) {
            databases.run(
                    i,
                    "set global slave_net_timeout = 4",
                    "set global rpl_semi_sync_slave_enabled = 1",
                    "stop slave",
                    "change master to master_heartbeat_period = 0.25",
                    "start slave");
        }
    }

    /** As the leader assesses it now; the status can be a round older. */
    public JsonNode readiness() {
        return failover(Map.of("dryRun", true)).orThrow().path("readiness");
    }

    /**
     * Waits until the leader says that it would fail over to this server, and that servers in maintenance may be
     * stopped.
     */
    public void awaitReady(int candidate) {
        await("readiness").atMost(SOON).untilAsserted(() -> {
            JsonNode readiness = readiness();
            assertThat(readiness.path("automatic").asBoolean()).isTrue();
            assertThat(readiness.path("candidate").asText()).as("%s", readiness).isEqualTo(address(candidate));
            assertThat(readiness.path("warnings").toString()).doesNotContain("do not stop it");
        });
    }

    public CliResult cli(String... arguments) {
        return Distribution.cli(
                List.of(arguments),
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
    }

    public JsonNode headline() {
        return group.awaitLeader().get("/v1/status").body().path("headline");
    }

    /** Runs a command line as an operator would type it, and requires exit code 0. */
    public void runInShell(String command) {
        CliResult result = Distribution.run(
                List.of("sh", "-c", command),
                Map.of(
                        "HOME",
                        directory.toString(),
                        "PATH",
                        Distribution.script().getParent() + ":" + System.getenv("PATH"),
                        "HELIOGRAPH_ENDPOINTS",
                        group.awaitLeader().httpUri().toString()));
        assertThat(result.exitCode()).as(command + ": " + result).isZero();
    }

    /** As the documentation asks for. */
    public void configureReadOnlyStart(int server) throws SQLException, IOException {
        Files.writeString(
                Path.of(query(server, "select @@global.init_file")),
                "set global read_only = 1;\n",
                StandardOpenOption.APPEND);
    }
}
