package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.failover.db.client.BinlogClients;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the scripts of the page about fleets with a limited token, against MariaDB servers with certificates. Servers 1
 * to 3 are registered. On one machine, all have one address, so each range is one port.
 */
@Tag("ha")
class FleetIT {

    private static final String PAGE = "docs/how-to/fleet.md";
    private static final String CLUSTER = "/v1/clusters/orders";
    private static final Duration MINUTE = Patience.seconds(60);

    @TempDir
    private Path directory;

    private final TestCredentials credentials = new TestCredentials();
    private final Path certificate = credentials.certificates().issue("db", "127.0.0.1");
    private final String limitedToken =
            credentials.create("orders", "write", "--cluster", "orders").strip();
    private MariaDbReplicas databases;
    private HeliographGroup group;

    private static MariaDbReplicas startServers(int count, Path certificate, String option) throws SQLException {
        MariaDbReplicas started = MariaDbReplicas.start(
                count,
                option,
                "--userstat",
                "--read-only",
                "--max-connections=50",
                "--slave-net-timeout=4",
                "--ssl-ca=" + certificate.resolve("ca.pem"),
                "--ssl-cert=" + certificate.resolve("node.pem"),
                "--ssl-key=" + certificate.resolve("node.key"));
        for (int number = 1; number <= count; number++) {
            started.createAdmin(number);
        }
        return started;
    }

    /** The servers after the third do not replicate yet. */
    private void start(int count) throws SQLException {
        databases = startServers(count, certificate, "--gtid-strict-mode");
        for (int number = 4; number <= count; number++) {
            databases.run(number, "stop slave");
        }
        databases.run(1, "set global read_only = 0");
        databases.createApplication();
        Map<String, Object> monitor = new HashMap<>(MariaDbReplicas.login(MariaDbReplicas.MONITOR));
        monitor.put("ca", certificate.resolve("ca.pem").toString());
        group = HeliographGroup.builder()
                .withAuthenticationOnly(credentials)
                .topology(Map.of(
                        "mysql",
                        monitor,
                        "admin",
                        MariaDbReplicas.login(MariaDbReplicas.ADMIN),
                        "replication",
                        MariaDbReplicas.replicationLogin()))
                .start();
        group.awaitNewestFormats();
        asAdmin("heliograph cluster add orders %s@dc1 --server %s@dc2 --server %s@dc3"
                .formatted(address(1), address(2), address(3)));
        asAdmin("heliograph cluster configure orders --auto-failover");
        await().atMost(MINUTE).until(() -> isCandidate(2) && isCandidate(3));
    }

    @AfterEach
    void stop() {
        if (group != null) {
            group.close();
        }
        if (databases != null) {
            databases.close();
        }
        credentials.close();
    }

    @Test
    void when_a_limited_token_replaces_every_server_then_none_needs_registering_and_no_row_is_lost() throws Exception {
        start(6);
        admit(IntStream.rangeClosed(1, 6)
                .mapToObj(number -> address(number) + "@dc" + ((number - 1) % 3 + 1))
                .toList());

        try (WritingApplication application = application(6)) {
            for (int old : List.of(3, 2, 1)) {
                databases.repoint(old + 3, 1);
                await("the new replica")
                        .atMost(MINUTE)
                        .untilAsserted(() -> assertThat(isCandidate(old + 3))
                                .as(() -> cluster() + group.awaitLeader().lastLines())
                                .isTrue());
                String retire = "set -e; server=" + address(old) + "\n" + Documentation.block(PAGE, "Retire");
                succeed(retire, limitedToken);
                succeed(retire, limitedToken);
                databases.server(old).stop();
                application.awaitWrites(10);
            }
            application.stop();

            assertThat(cluster().at("/monitoring/servers").valueStream().map(JsonNode::asText))
                    .containsExactlyInAnyOrder(address(4), address(5), address(6));
            assertThat(application.missingOn(master(6) - 1)).isEmpty();
        }
        assertThat(switchovers()).isEqualTo(1);
    }

    @Test
    void when_the_cluster_is_paused_and_the_leader_dies_then_the_next_leader_admits_a_replica() throws Exception {
        start(4);
        admit(List.of(address(4) + "@dc1"));
        asAdmin("heliograph pause orders --for 1h");
        HeliographNode leader = group.awaitLeader();

        databases.repoint(4, 1);
        leader.kill9();

        HeliographNode next = group.awaitLeaderAmong(group.others(leader));
        await().atMost(MINUTE)
                .untilAsserted(() -> assertThat(next.get(CLUSTER)
                                .orThrow()
                                .at("/monitoring/servers")
                                .toString())
                        .contains(address(4)));
        leader.start();
        asAdmin("heliograph resume orders");
        await().atMost(MINUTE).until(() -> isCandidate(4));
    }

    @Test
    void when_replicas_lie_outside_the_range_or_lack_a_valid_certificate_then_they_are_reported_without_a_login()
            throws Exception {
        start(4);
        try (Certificates otherCa = new Certificates();
                MariaDbReplicas forged = startServers(1, otherCa.issue("db", "127.0.0.1"), "--server-id=99")) {
            String inRange = forged.server(1).address();
            admit(List.of(inRange + "@dc1"));
            databases.repoint(4, 1);
            forged.run(
                    1,
                    "change master to master_host='127.0.0.1', master_port=%s, master_user='%s', master_password='%s', master_use_gtid=slave_pos"
                            .formatted(
                                    address(1).split(":")[1],
                                    databases.server(1).user(),
                                    databases.server(1).password()),
                    "start slave");

            await().atMost(MINUTE)
                    .untilAsserted(() -> assertThat(run("heliograph status --check orders", limitedToken)
                                    .stdout())
                            .contains(
                                    "WARNING",
                                    "not monitored",
                                    databases.server(1).user() + "@127.0.0.1"));
            assertThat(group.awaitLeader().log()).contains("Cannot admit " + inRange);
            assertThat(run("heliograph switchover orders --dry-run", limitedToken)
                            .toString())
                    .contains(databases.server(1).user() + "@127.0.0.1");
            assertThat(run("heliograph cluster configure orders --server " + inRange, limitedToken)
                            .stderr())
                    .contains("TLS");
            for (String option : List.of(
                    "--server " + address(4), "--admit " + address(4) + "@dc1", "--remove-server " + address(3))) {
                assertThat(run("heliograph cluster configure orders " + option, limitedToken)
                                .stderr())
                        .contains("admin");
            }

            String logins = "select count(*) from information_schema.user_statistics where user in ('%s', '%s')"
                    .formatted(MariaDbReplicas.MONITOR, MariaDbReplicas.ADMIN);
            assertThat(List.of(databases.query(3, logins), databases.query(4, logins), forged.query(1, logins)))
                    .containsExactly("2", "0", "0");

            asAdmin("heliograph cluster configure orders --binlog-client "
                    + databases.server(1).user() + "@%");
            await().atMost(MINUTE)
                    .until(() -> run("heliograph status --check orders", limitedToken)
                                    .exitCode()
                            == 0);
        }
    }

    @Test
    void when_a_replica_on_the_same_host_follows_another_replica_then_it_is_reported_and_can_be_admitted()
            throws Exception {
        start(4);
        databases.repoint(4, 2);

        await().atMost(MINUTE)
                .untilAsserted(() -> assertThat(run("heliograph status --check orders", limitedToken)
                                .stdout())
                        .contains("not monitored", address(2)));
        admit(List.of(address(4) + "@dc1"));
        await().atMost(MINUTE)
                .untilAsserted(
                        () -> assertThat(cluster().at("/monitoring/servers")).hasSize(4));
    }

    @Test
    void when_an_idle_master_still_lists_a_dead_replica_then_that_is_not_called_unmonitored() throws Exception {
        start(3);
        asAdmin("heliograph cluster configure orders --no-auto-failover");
        for (String sql : List.of(
                "stop slave",
                "set global slave_net_timeout = 60",
                "change master to master_heartbeat_period = 30",
                "start slave")) {
            databases.run(3, sql);
        }
        expectNoUnmonitoredReplica(Duration.ofSeconds(BinlogClients.SETTLED_SECONDS + 5));

        databases.server(3).stop();

        expectNoUnmonitoredReplica(Duration.ofMinutes(1));
        assertThat(cluster().toString()).contains("dead-replica");
    }

    private void expectNoUnmonitoredReplica(Duration time) {
        await().during(time)
                .atMost(time.plusSeconds(5))
                .untilAsserted(() -> assertThat(cluster().toString()).doesNotContain("unmonitored-replica"));
    }

    @Test
    void when_the_loops_run_as_printed_then_each_master_moves_once_and_no_row_is_lost() throws Exception {
        start(3);
        try (WritingApplication application = application(3)) {
            for (String loop : List.of("Evacuate", "Evacuate", "Return", "Return")) {
                asAdmin("set -e\n" + Documentation.block(PAGE, loop));
                assertThat(master(3) == 1).isEqualTo(loop.equals("Return"));
                await().atMost(MINUTE)
                        .until(() -> cluster().at("/monitoring/semiSyncSet").size() == 2);
            }
            assertThat(switchovers()).isEqualTo(2);

            patch(List.of(3, 2, 1));
            assertThat(switchovers()).isEqualTo(3);

            await().atMost(MINUTE)
                    .until(() -> cluster().at("/monitoring/semiSyncSet").size() == 2);
            List<CompletableFuture<Integer>> racing = cluster()
                    .at("/monitoring/semiSyncSet")
                    .valueStream()
                    .map(server -> CompletableFuture.supplyAsync(
                            () -> group.awaitLeader()
                                    .put(CLUSTER + "/maintenance/" + server.asText(), Map.of("for", "1h"))
                                    .status(),
                            task -> new Thread(task).start()))
                    .toList();
            assertThat(racing.stream().map(CompletableFuture::join)).containsExactlyInAnyOrder(200, 409);

            application.awaitWrites(10);
            application.stop();
            assertThat(application.missingOn(master(3) - 1)).isEmpty();
        }
    }

    /** {@code patch-server} creates a file, and waits until this method has restarted the server. */
    private void patch(List<Integer> order) throws IOException, InterruptedException {
        String script = "patch-server() { touch \"$1\"; while [ -e \"$1\" ]; do sleep 0.2; done; }\n"
                + Documentation.block(PAGE, "Patch");
        Path output = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", script, "patch")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        order.forEach(number -> builder.command().add(address(number)));
        builder.environment().putAll(environment(limitedToken));
        Process loop = builder.start();
        try {
            for (int number : order) {
                Path request = directory.resolve(address(number));
                await().atMost(MINUTE)
                        .untilAsserted(() ->
                                assertThat(request).as(Files.readString(output)).exists());
                databases.server(number).stop();
                databases.server(number).startWithoutWaiting(); // waiting would write to it
                Files.delete(request);
            }
            await().atMost(MINUTE)
                    .untilAsserted(() -> assertThat(loop.isAlive())
                            .as(Files.readString(output))
                            .isFalse());
            assertThat(loop.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            loop.destroy();
        }
    }

    private void admit(List<String> ranges) {
        String command = "heliograph cluster configure orders --admit " + String.join(" --admit ", ranges);
        assertThat(run(command, credentials.bearer()).stderr()).contains("--acks-from");
        asAdmin(command + " --acks-from any");
    }

    private WritingApplication application(int servers) throws SQLException {
        WritingApplication application = WritingApplication.start(
                IntStream.rangeClosed(1, servers)
                        .mapToObj(number -> databases.server(number).jdbcUrl())
                        .toList(),
                3);
        application.setThrottled(true);
        return application;
    }

    private boolean isCandidate(int number) {
        JsonNode cluster = cluster();
        return cluster.at("/readiness/ready").asBoolean()
                && List.of("/readiness/candidates", "/monitoring/semiSyncSet").stream()
                        .allMatch(list -> cluster.at(list)
                                .valueStream()
                                .anyMatch(server -> server.asText().equals(address(number))));
    }

    private JsonNode cluster() {
        return group.awaitLeader().get(CLUSTER).orThrow();
    }

    private int master(int servers) {
        return IntStream.rangeClosed(1, servers)
                        .mapToObj(this::address)
                        .toList()
                        .indexOf(cluster().path("master").asText())
                + 1;
    }

    private long switchovers() {
        return group.awaitLeader()
                .get("/v1/history")
                .orThrow()
                .valueStream()
                .filter(change -> change.path("kind").asText().equals("switchover"))
                .count();
    }

    private String address(int number) {
        return databases.server(number).address();
    }

    private void asAdmin(String script) {
        succeed(script, credentials.bearer());
    }

    private void succeed(String script, String token) {
        CliResult result = run(script, token);
        assertThat(result.exitCode()).as(script + result).isZero();
    }

    private CliResult run(String script, String token) {
        return Distribution.run(List.of("sh", "-c", "cd\n" + script), environment(token));
    }

    private Map<String, String> environment(String token) {
        return Map.of(
                "HOME",
                directory.toString(),
                "PATH",
                Distribution.script().getParent() + ":" + System.getenv("PATH"),
                "HELIOGRAPH_TOKEN",
                token,
                "HELIOGRAPH_ENDPOINTS",
                group.awaitLeader().httpUri().toString());
    }
}
