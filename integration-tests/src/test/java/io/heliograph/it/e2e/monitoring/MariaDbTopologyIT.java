package io.heliograph.it.e2e.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.e2e.MasterChanges;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.testing.Patience;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Rows of the decision table with three MariaDB servers: the nodes detect the master without a hook. */
@Tag("ha")
class MariaDbTopologyIT {

    private static final Duration SOON = Patience.seconds(20);

    @RegisterExtension
    static final SharedGroup NODES = new SharedGroup(() -> HeliographGroup.builder()
            .snapshotAfterFailover(Duration.ofMillis(500))
            .topology(Map.of(
                    "interval", "1s", "blank-after", "5s", "mysql", MariaDbReplicas.login(MariaDbReplicas.MONITOR))));

    @TempDir
    private Path directory;

    private MariaDbReplicas databases;
    private HeliographGroup group;

    @BeforeEach
    void start() throws Exception {
        databases = MariaDbReplicas.start(3);
        group = NODES.get();
        group.awaitLeader()
                .put(
                        "/v1/clusters/orders",
                        Map.of("master", address(1), "servers", List.of(address(1), address(2), address(3))))
                .orThrow();
        awaitEligible(2, 3);
    }

    @AfterEach
    void stop() {
        databases.close();
    }

    private MariaDbServer server(int number) {
        return databases.server(number);
    }

    private String address(int number) {
        return databases.server(number).address();
    }

    private void run(int number, String... statements) throws SQLException {
        databases.run(number, statements);
    }

    private JsonNode topology() {
        return group.awaitLeader().get("/v1/clusters/orders/topology").body();
    }

    private void awaitEligible(int... numbers) {
        await("eligible replicas").atMost(SOON).untilAsserted(() -> {
            List<String> eligible = new ArrayList<>();
            topology().path("servers").forEach(server -> {
                if (server.path("known").asBoolean()) {
                    eligible.add(server.path("server").asText());
                }
            });
            assertThat(eligible).hasSize(numbers.length);
            for (int number : numbers) {
                assertThat(eligible).contains(address(number));
            }
        });
    }

    private void awaitCondition(String condition) {
        await(condition)
                .atMost(SOON)
                .untilAsserted(() -> assertThat(topology().path("condition").asText())
                        .as(() -> topology().toString())
                        .isEqualTo(condition));
    }

    private void awaitMaster(int number) {
        await("master " + number)
                .atMost(SOON)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> assertThat(topology().path("master").asText())
                        .as(() -> topology().toString())
                        .isEqualTo(address(number)));
    }

    /** Rows 1, 2, 4, 5 and 9. */
    @Test
    void when_the_master_dies_and_a_replica_is_promoted_then_it_is_published_and_the_old_one_never_again()
            throws Exception {
        server(1).stop();
        awaitCondition("dead-master");
        databases.promote(2);
        awaitCondition("unconfirmed-master");
        assertThat(topology().path("master").asText()).isEqualTo(address(1));

        long started = System.nanoTime();
        databases.repoint(3, 2);
        awaitMaster(2);
        System.out.printf(
                "MariaDB: published %d ms after the first replica was repointed%n",
                (System.nanoTime() - started) / 1_000_000);
        MasterChanges.assertRecorded(group, "detected", address(2));
        awaitEligible(3);

        server(1).restart(); // writable
        awaitCondition("split-brain");
        assertThat(topology().path("master").asText()).isEqualTo(address(2));
        run(1, "reset master"); // the write test after its start has left errant transactions
        databases.repoint(1, 2);
        awaitCondition("none");
        awaitEligible(1, 3);
    }

    /** Rows 3, 10 and 12. */
    @Test
    void when_nothing_was_promoted_then_the_master_stays_and_the_condition_says_why() throws Exception {
        run(1, "set global read_only = 1");
        awaitCondition("master-read-only");
        run(1, "set global read_only = 0");
        awaitCondition("none");

        server(1).pause();
        awaitCondition("unreachable-master");
        server(1).resume();
        awaitCondition("none");

        databases.promote(3); // detached, as for a test copy
        awaitCondition("split-brain");
        server(1).stop();
        awaitCondition("unconfirmed-master");
        assertThat(topology().path("master").asText()).isEqualTo(address(1));
        databases.promote(2);
        databases.repoint(3, 2);
        awaitMaster(2);
    }

    /** Rows 7 and 16. */
    @Test
    void when_the_master_changes_as_planned_or_rejects_logins_then_only_the_change_is_published() throws Exception {
        // a revoked global privilege stays in effect on open connections, which the nodes keep for a minute
        run(1, "set sql_log_bin = 0", "revoke slave monitor on *.* from helio@'%'", "kill user helio");
        awaitCondition("probe-failed");
        assertThat(topology().path("servers").toString()).contains("slave monitor");
        run(1, "set sql_log_bin = 0", "grant slave monitor on *.* to helio@'%'");
        awaitCondition("none");

        run(1, "set global read_only = 1");
        databases.promote(2);
        databases.repoint(1, 2);
        awaitMaster(2);
        databases.repoint(3, 2);
        awaitCondition("none");
        awaitEligible(1, 3);
    }

    @Test
    void when_servers_return_without_data_or_settings_then_they_are_not_published() throws Exception {
        run(1, "create table heliograph.t (a int)", "insert into heliograph.t values (1)");
        // a reported master is refused only for transactions that the nodes have seen
        await("probes of the transactions")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(topology().path("servers").findValuesAsText("position"))
                        .filteredOn(position -> position.endsWith(":1-2"))
                        .hasSize(3));
        server(1).stop();
        server(3).stop();
        databases.replace(2);
        awaitCondition("split-brain");
        // server 2 is writable, so only its missing transactions speak against it
        assertThat(runHook("orders", address(2))).isEqualTo(1);
        server(3).restart();
        // it is the first replica that is seen to have lost the master
        await("empty keys").atMost(SOON).until(this::isBlank);
        run(3, "stop slave", "reset slave all");
        server(3).restart();
        await("no publication").during(Duration.ofSeconds(3)).atMost(SOON).until(this::isBlank);
        assertThat(topology().path("master").asText()).isEqualTo(address(1));

        databases.replace(1);
        awaitCondition("data-changed");
        assertThat(isBlank()).isTrue();
    }

    @Test
    void when_a_read_only_or_dead_server_is_published_then_it_is_refused_unless_forced() throws Exception {
        CliResult readOnly = cli("publish", "orders", address(2));
        assertThat(readOnly.exitCode()).as(readOnly.toString()).isEqualTo(1);
        assertThat(readOnly.stderr()).contains(address(2) + " is read-only", "--force");

        server(3).stop();
        CliResult dead = cli("publish", "orders", address(3));
        assertThat(dead.exitCode()).as(dead.toString()).isEqualTo(1);
        assertThat(dead.stderr()).contains(address(3), "reach", "--force");
        assertThat(topology().path("master").asText()).isEqualTo(address(1));

        for (int number : new int[] {2, 3}) {
            CliResult forced = cli("publish", "orders", address(number), "--force");
            assertThat(forced.exitCode()).as(forced.toString()).isZero();
            assertThat(forced.stdout())
                    .startsWith("It is unknown whether writes were lost")
                    .contains("mysql/master/orders = " + address(number));
        }
    }

    private JsonResponse reportPromotion(String master) {
        return group.awaitLeader().post("/v1/clusters/orders/promotion", Map.of("master", master));
    }

    /** Returns the exit code. */
    private int runHook(String alias, String master) throws Exception {
        Files.writeString(
                directory.resolve("cli.yaml"),
                "endpoints: [" + group.awaitLeader().httpUri() + "]\n");
        ProcessBuilder hook = new ProcessBuilder(
                Documentation.file("deploy/hooks/heliograph-publish").toString(), alias, master);
        hook.environment().put("HELIOGRAPH_CLI", directory.toString());
        return hook.inheritIO().start().waitFor();
    }

    @Test
    void when_a_hook_reports_a_promotion_then_the_server_is_published_only_if_the_check_passes() throws Exception {
        run(1, "set global read_only = 1");
        run(2, "stop slave", "reset slave all", "set global read_only = 0"); // detached
        run(1, "set global read_only = 0");
        awaitCondition("split-brain");
        JsonResponse refused = reportPromotion(address(3));
        assertThat(refused.status()).isEqualTo(409);
        assertThat(refused.body().path("detail").asText()).contains("is read-only");
        assertThat(runHook(address(1), address(3))).isEqualTo(1);

        server(1).stop();
        run(3, "stop slave", "set global read_only = 0"); // its source is still configured
        assertThat(reportPromotion(address(3).replace("127.0.0.1", "localhost")).status())
                .isEqualTo(200);
        assertThat(topology().path("master").asText()).isEqualTo(address(3));
    }

    @Test
    void when_an_unmonitored_server_is_promoted_then_it_is_published_once_it_is_monitored() throws Exception {
        databases.add();
        run(1, "set global read_only = 1");
        databases.promote(4);
        databases.repoint(2, 4);
        databases.repoint(3, 4);
        databases.repoint(1, 4);
        awaitCondition("master-read-only");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(topology().path("message").asText())
                        .contains(address(4) + " seems to be the new master"));
        group.awaitLeader()
                .patch("/v1/clusters/orders", Map.of("addServers", List.of(address(4))))
                .orThrow();
        awaitMaster(4);
        awaitCondition("none");
        awaitEligible(1, 2, 3);
    }

    @Test
    void when_a_hook_reports_a_replica_that_was_attached_later_then_it_is_published_unless_the_master_is_writable()
            throws Exception {
        databases.add();
        assertThat(runHook("orders", address(4))).isEqualTo(1);
        assertThat(topology().path("master").asText()).isEqualTo(address(1));

        server(1).stop();
        databases.promote(4);
        databases.repoint(2, 4);
        databases.repoint(3, 4);

        assertThat(runHook("orders", address(4))).isZero();
        assertThat(topology().path("master").asText()).isEqualTo(address(4));
    }

    /** A rogue server that received the monitoring login could use it on the real database servers. */
    @Test
    void when_a_request_names_a_server_that_no_administrator_added_then_no_node_connects_to_it() throws Exception {
        try (ServerSocket trap = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.9"))) {
            String address = "127.0.0.9:" + trap.getLocalPort();
            HeliographNode node = group.awaitLeader();
            run(2, "stop slave", "change master to master_host='127.0.0.9', master_port=" + trap.getLocalPort());
            JsonNode check = node.post("/v1/clusters/orders/switchover", Map.of("candidate", address, "dryRun", true))
                    .orThrow();
            assertThat(check.path("blockers").toString()).contains(address + " is not one of the monitored servers");
            assertThat(reportPromotion(address).body().path("detail").asText())
                    .contains(address + " is not a monitored server of orders");
            node.put("/v1/clusters/orders/master", Map.of("master", address, "force", true))
                    .orThrow();
            node.put("/v1/clusters/new/master", Map.of("master", address, "register", true))
                    .orThrow();
            awaitCondition("master-unmonitored");
            trap.setSoTimeout(5_000);
            assertThatThrownBy(trap::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    private boolean isBlank() {
        return group.awaitLeader()
                .get("/v1/kv/mysql/master/orders")
                .body()
                .path("value")
                .asText()
                .isEmpty();
    }

    /** Opens connections until the server rejects one. */
    private void exhaustConnections(List<Connection> all) {
        try {
            while (all.size() < 100) {
                all.add(Jdbc.connect(
                        server(1).jdbcUrl(), server(1).user(), server(1).password()));
            }
        } catch (SQLException e) {
            assertThat(e.getMessage()).contains("Too many connections");
        }
    }

    /** Row 2, with blank-after, and row 16. */
    @Test
    void when_the_master_is_dead_for_long_then_its_keys_are_empty_until_it_returns() throws Exception {
        server(1).stop();
        await("empty keys").atMost(SOON).until(this::isBlank);
        assertThat(topology().path("master").asText()).isEqualTo(address(1));
        await("empty keys in the store")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(group.awaitLeader()
                                .get("/v1/kv?store=internal&prefix=mysql/master/orders/hostname")
                                .body()
                                .findValuesAsText("value"))
                        .containsExactly(""));
        assertThat(group.awaitLeader()
                        .get("/health/master/orders/" + address(1))
                        .status())
                .isEqualTo(409);

        server(1).restart();
        await("keys of the old master").atMost(SOON).until(() -> !isBlank());
        awaitCondition("none");

        List<Connection> all = new ArrayList<>();
        exhaustConnections(all);
        try (Statement statement = all.get(0).createStatement()) {
            // otherwise, a node can take one of the connections that become free
            statement.execute("set global max_connections = 10");
            statement.execute("kill user helio");
        }
        awaitCondition("probe-failed");
        assertThat(topology().toString()).contains("Too many connections");
        assertThat(isBlank()).isFalse();
        for (Connection each : all) {
            each.close();
        }
        awaitCondition("none");
    }

    /** Rows 13, 14 and 15. */
    @Test
    void when_servers_form_a_chain_or_a_ring_then_the_master_stays() throws Exception {
        databases.repoint(3, 2);
        awaitCondition("none");
        databases.repoint(1, 2);
        run(1, "set global read_only = 0");
        awaitCondition("none");
        run(2, "set global read_only = 0");
        awaitCondition("writable-replica");
        assertThat(topology().path("master").asText()).isEqualTo(address(1));
    }

    private void stopMonitoring() {
        group.awaitLeader()
                .patch("/v1/clusters/orders", Map.of("monitor", false))
                .orThrow();
    }

    private CliResult cli(String... arguments) {
        return Distribution.cli(
                List.of(arguments),
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
    }

    /** Runs {@code cluster add --discover}, and gives the same answer to each prompt. */
    private CliResult discover(String answer, int first, int... others) {
        return Distribution.run(
                List.of(
                        "sh",
                        "-c",
                        "yes " + answer + " | " + Distribution.script() + " cluster add orders " + address(first)
                                + " --discover -e " + group.awaitLeader().httpUri()
                                + Arrays.stream(others)
                                        .mapToObj(number -> " --server " + address(number))
                                        .collect(Collectors.joining())),
                Map.of());
    }

    @Test
    void when_the_servers_are_not_known_then_they_are_discovered_and_each_is_monitored_once() {
        stopMonitoring();
        CliResult asked = discover("n", 2, 3);
        assertThat(asked.exitCode()).isEqualTo(1);
        assertThat(asked.stdout()).contains("Log in to probe them?", address(1), "Monitor these 2 servers");
        assertThat(asked.stderr()).contains(address(1) + " was not probed", "nothing changed");
        assertThat(group.awaitLeader().get("/v1/clusters/orders/topology").status())
                .isEqualTo(404);

        assertThat(discover("y", 2, 3).exitCode()).isZero();
        awaitEligible(2, 3);
        awaitCondition("none");

        String other = address(2).replace("127.0.0.1", "localhost");
        group.awaitLeader()
                .patch("/v1/clusters/orders", Map.of("addServers", List.of(other)))
                .orThrow();
        await("one server with two names")
                .atMost(SOON)
                .until(() -> topology().toString().contains("is the same server as " + address(2)));
        awaitCondition("none");
    }

    @Test
    void when_only_the_master_is_named_then_all_replicas_are_discovered_and_none_is_dropped_silently()
            throws Exception {
        stopMonitoring();
        assertThat(discover("y", 1).stderr()).contains(address(1) + " has 2 replicas, but only 0 were found");
        databases.grantAdminPrivileges(1);
        CliResult all = discover("y", 1);
        assertThat(all.stderr()).contains("helio@% can log in from any host").doesNotContain("were found");
        assertThat(topology().path("servers")).hasSize(3);

        databases.repoint(3, 2);
        databases.grantAdminPrivileges(2);
        stopMonitoring();
        assertThat(discover("y", 1).exitCode()).isZero();
        assertThat(topology().path("servers")).hasSize(3);
        server(3).stop();
        assertThat(discover("y", 1).stdout()).contains("did not respond; it stays monitored");
        assertThat(topology().path("servers")).hasSize(3);
        CliResult removed = cli("cluster", "configure", "orders", "--remove-server", address(3));
        assertThat(removed.exitCode()).as(removed.toString()).isZero();
        assertThat(topology().path("servers").findValuesAsText("server"))
                .containsExactlyInAnyOrder(address(1), address(2));
    }
}
