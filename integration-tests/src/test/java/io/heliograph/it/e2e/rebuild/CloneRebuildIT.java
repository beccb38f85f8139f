package io.heliograph.it.e2e.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rebuilds a MySQL server while leaders and masters change, with only the plugins and privileges that {@code doctor}
 * prints.
 */
@Tag("ha")
class CloneRebuildIT {

    private static final String CLUSTER = "/v1/clusters/orders";

    @TempDir
    Path directory;

    private List<MySqlServer> servers = List.of();
    private HeliographGroup group;

    @AfterEach
    void stop() {
        servers.forEach(MySqlServer::close);
    }

    @Test
    void when_leaders_and_masters_change_during_clones_then_each_rebuild_completes() throws Exception {
        startServers();
        MySqlServer first = servers.get(0);
        MySqlServer second = servers.get(1);
        MySqlServer recipient = servers.get(2);
        Map<String, Object> monitor = login("heliograph_monitor", "monitor");
        monitor.put("trust-server-keys", true);
        try (HeliographGroup started = HeliographGroup.builder()
                .topology(Map.of(
                        "interval",
                        "1s",
                        "mysql",
                        monitor,
                        "admin",
                        login("heliograph_admin", "admin"),
                        "replication",
                        login("heliograph_repl", "replication")))
                // as for a MariaDB cluster of the same group
                .hooks(Map.of("rebuild", "/bin/false"))
                .start()) {
            group = started;
            setUpWithDoctor();

            startSlowClone(recipient, second);
            HeliographNode leader = group.awaitLeader();
            leader.kill9();
            group.awaitLeaderAmong(group.others(leader));
            reparent("switchover", second);
            reparent("switchover", first);
            finish(recipient, first);

            startSlowClone(recipient, second);
            first.stop();
            reparent("failover", second);
            finish(recipient, second);

            assertThat(group.nodes()).noneMatch(node -> node.log().contains("password-of-"));
        }
    }

    private void startServers() throws SQLException {
        servers = Concurrently.start(IntStream.rangeClosed(1, 3)
                .<Supplier<MySqlServer>>mapToObj(
                        id -> () -> MySqlServer.start(MySqlServer.Release.V8_4, "--server-id=" + id))
                .toList());
        MySqlServer master = servers.get(0);
        for (MySqlServer replica : servers.subList(1, 3)) {
            replica.run(
                    MySqlServer.Release.V8_4.resetBinaryLogs(),
                    "change replication source to source_host = '127.0.0.1', source_port = %d, source_user = '%s', source_password = '%s', source_auto_position = 1, source_ssl = 1"
                            .formatted(HostPort.parse(master.address()).port(), master.user(), master.password()),
                    "start replica",
                    "set global super_read_only = 1");
        }
        // the size makes a throttled clone last for minutes
        master.run("create table numbers (i int) autoextend_size = 192M");
    }

    private Map<String, Object> login(String user, String role) throws IOException {
        Path password = Files.writeString(directory.resolve(role + ".password"), "password-of-" + role);
        return new HashMap<>(Map.of("user", user, "password-file", password.toString()));
    }

    private void setUpWithDoctor() throws SQLException {
        MySqlServer master = servers.get(0);
        group.awaitNewestFormats();
        group.awaitLeader()
                .put(
                        CLUSTER,
                        Map.of(
                                "master",
                                master.address(),
                                "servers",
                                servers.stream().map(MySqlServer::address).toList()))
                .orThrow();
        master.run(generate(master, "sql", "--passwords=" + directory));
        awaitEqual(servers.get(1), master);
        awaitEqual(servers.get(2), master);
        assertThat(post("doctor", Map.of()).toString())
                .doesNotContain("rebuild", "mysql_clone", "backup_admin", "\"clonePlugin\":true");
        assertThat(group.cli(
                                "generate",
                                "option-file",
                                "orders",
                                "--rebuild",
                                "--endpoint=" + group.awaitLeader().httpUri())
                        .stderr())
                .contains("plugin_load_add = mysql_clone.so");
        for (MySqlServer each : servers) {
            each.run(generate(each, "sql", "--passwords=" + directory));
        }
        soon().untilAsserted(() -> assertThat(
                        post("doctor", Map.of("rebuild", true)).path("checks"))
                .filteredOn(check -> check.path("neededFor").asText().equals("rebuild")
                        && !check.path("state").asText().equals("ok"))
                .singleElement()
                .asString()
                .contains("warning", "hooks.pre-rebuild is not set on dc1, dc2, dc3"));
    }

    private String[] generate(MySqlServer server, String what, String... options) {
        List<String> arguments = new ArrayList<>(List.of("generate", what, "orders", "--rebuild", server.address()));
        arguments.addAll(List.of(options));
        CliResult result = Distribution.cli(
                arguments,
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
        assertThat(result.exitCode()).as(result.stderr()).isZero();
        return result.stdout().lines().toArray(String[]::new);
    }

    private void startSlowClone(MySqlServer recipient, MySqlServer donor) throws SQLException {
        throttle(recipient, 1);
        post("rebuild", Map.of("server", recipient.address(), "donor", donor.address()));
        soon().until(
                        this::rebuild,
                        rebuild -> rebuild.path("bytes").asLong() > 0
                                || !rebuild.path("running").asBoolean());
        assertPhase("copying");
    }

    private void reparent(String kind, MySqlServer candidate) throws SQLException {
        post(
                kind,
                kind.equals("switchover")
                        ? Map.of("candidate", candidate.address(), "ignore", List.of("undeliverable"))
                        : Map.of());
        soon().until(
                        () -> topology().path("lastOperation"),
                        last -> last.path("phase").asText().equals("done"));
        candidate.run("insert into numbers values (1)");
        assertPhase("copying");
    }

    /** The copy has the replication channel that the donor had, if any. */
    private void finish(MySqlServer recipient, MySqlServer master) throws SQLException {
        throttle(recipient, 0);
        soon().until(
                        this::rebuild,
                        rebuild ->
                                !recipient.isAlive() || !rebuild.path("running").asBoolean());
        assertThat(recipient.isAlive()).as("%s", rebuild()).isFalse();
        recipient.startWithoutWaiting();
        soon().until(this::rebuild, rebuild -> !rebuild.path("running").asBoolean());
        assertPhase("completed");
        master.run("insert into numbers values (2)");
        awaitEqual(recipient, master);
        assertThat(recipient.query("select @@super_read_only")).isEqualTo("1");
    }

    private static void awaitEqual(MySqlServer replica, MySqlServer master) {
        String state = "select concat(@@gtid_executed, ' ', count(*)) from numbers";
        soon().untilAsserted(() -> assertThat(replica.query(state)).isEqualTo(master.query(state)));
    }

    /** Connects without the schema, which a clone drops. */
    private static void throttle(MySqlServer server, int mibPerSecond) throws SQLException {
        try (Connection connection = Jdbc.connect(
                        "jdbc:mariadb://" + server.address() + "/?sslMode=trust", server.user(), server.password());
                Statement statement = connection.createStatement()) {
            statement.execute("set global clone_max_data_bandwidth = " + mibPerSecond);
        }
    }

    private void assertPhase(String phase) {
        JsonNode rebuild = rebuild();
        assertThat(rebuild.path("phase").asText()).as("%s", rebuild).isEqualTo(phase);
    }

    private JsonNode rebuild() {
        return topology().findPath("rebuilds").path(0);
    }

    private JsonNode topology() {
        return group.awaitLeader().get(CLUSTER + "/topology").orThrow();
    }

    private JsonNode post(String action, Map<String, Object> body) {
        return group.awaitLeader().post(CLUSTER + "/" + action, body).orThrow();
    }

    private static ConditionFactory soon() {
        return await().atMost(Patience.seconds(60)).pollInterval(Duration.ofMillis(500));
    }
}
