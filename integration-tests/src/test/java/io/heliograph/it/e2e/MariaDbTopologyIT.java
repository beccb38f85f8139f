package io.heliograph.it.e2e;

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
import io.heliograph.it.servers.Browser;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.testing.Patience;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Rows of the decision table with three MariaDB servers: the nodes find out who the master is, without any hook. */
class MariaDbTopologyIT {

    private static final Duration SOON = Patience.seconds(20);

    @RegisterExtension
    static final SharedGroup NODES = new SharedGroup(() -> HeliographGroup.builder()
            .topology(Map.of(
                    "interval", "1s", "blank-after", "5s", "mysql", MariaDbReplicas.login(MariaDbReplicas.OBSERVER))));

    @TempDir
    private Path directory;

    private MariaDbReplicas databases;
    private HeliographGroup group;

    @BeforeEach
    void start() throws Exception {
        databases = MariaDbReplicas.start(3);
        group = NODES.get();
        group.awaitLeader()
                .put("/v1/clusters/orders", Map.of("master", address(1)))
                .orThrow();
        group.awaitLeader()
                .put("/v1/clusters/orders/watch", Map.of("servers", List.of(address(1), address(2), address(3))))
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

    private JsonNode watch() {
        return group.awaitLeader().get("/v1/clusters/orders/watch").body();
    }

    private void awaitEligible(int... numbers) {
        await("eligible replicas").atMost(SOON).untilAsserted(() -> {
            List<String> eligible = new ArrayList<>();
            watch().path("servers").forEach(server -> {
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
        await(condition).atMost(SOON).untilAsserted(() -> assertThat(
                        watch().path("condition").asText())
                .as(() -> watch().toString())
                .isEqualTo(condition));
    }

    private void awaitMaster(int number) {
        await("master " + number)
                .atMost(SOON)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> assertThat(watch().path("master").asText())
                        .as(() -> watch().toString())
                        .isEqualTo(address(number)));
    }

    /** Rows 1, 2, 4, 5 and 9. */
    @Test
    void when_the_master_dies_and_a_replica_is_promoted_then_it_is_published_and_the_old_one_never_again()
            throws Exception {
        server(1).stop();
        awaitCondition("master-gone");
        databases.promote(2);
        awaitCondition("writable-without-proof");
        assertThat(watch().path("master").asText()).isEqualTo(address(1));

        long started = System.nanoTime();
        databases.follow(3, 2);
        awaitMaster(2);
        System.out.printf(
                "MariaDB: published %d ms after the first replica follows%n",
                (System.nanoTime() - started) / 1_000_000);
        awaitEligible(3);

        server(1).restart(); // writable
        awaitCondition("second-writable");
        assertThat(watch().path("master").asText()).isEqualTo(address(2));
        databases.follow(1, 2);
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
        awaitCondition("master-out-of-sight");
        server(1).resume();
        awaitCondition("none");

        databases.promote(3); // a copy for tests
        awaitCondition("second-writable");
        server(1).stop();
        awaitCondition("writable-without-proof");
        assertThat(watch().path("master").asText()).isEqualTo(address(1));
        databases.promote(2);
        databases.follow(3, 2);
        awaitMaster(2);
    }

    /** Rows 7 and 16. */
    @Test
    void when_the_master_changes_as_planned_or_rejects_logins_then_only_the_change_is_published() throws Exception {
        // a right ends with the connection, which the nodes keep for a minute
        run(1, "set sql_log_bin = 0", "revoke slave monitor on *.* from helio@'%'", "kill user helio");
        awaitCondition("master-unclear");
        assertThat(watch().path("servers").toString()).contains("slave monitor");
        run(1, "set sql_log_bin = 0", "grant slave monitor on *.* to helio@'%'");
        awaitCondition("none");

        run(1, "set global read_only = 1");
        databases.promote(2);
        databases.follow(1, 2);
        awaitMaster(2);
        databases.follow(3, 2);
        awaitCondition("none");
        awaitEligible(1, 3);
    }

    @Test
    void when_servers_return_without_data_or_settings_then_they_are_not_published() throws Exception {
        run(1, "create table heliograph.t (a int)", "insert into heliograph.t values (1)");
        server(1).stop();
        server(3).stop();
        databases.replace(2);
        awaitCondition("writable-without-data");
        server(3).restart();
        run(3, "stop slave", "reset slave all");
        server(3).restart();
        await("empty keys").atMost(SOON).until(this::isBlank);
        assertThat(watch().path("master").asText()).isEqualTo(address(1));

        databases.replace(1);
        awaitCondition("other-server");
        assertThat(isBlank()).isTrue();
    }

    private JsonResponse name(String master) {
        return group.awaitLeader().post("/v1/clusters/orders/observe", Map.of("master", master));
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
    void when_a_hook_names_a_server_then_it_hears_whether_that_is_published() throws Exception {
        run(1, "set global read_only = 1");
        run(2, "stop slave", "reset slave all", "set global read_only = 0"); // a copy
        run(1, "set global read_only = 0");
        awaitCondition("second-writable");
        assertThat(name(address(3)).status()).isEqualTo(409);
        assertThat(name(address(3)).body().path("detail").asText()).contains("is read-only");
        assertThat(runHook(address(1), address(3))).isEqualTo(4);

        server(1).stop();
        run(3, "stop slave", "set global read_only = 0"); // it still names its source
        assertThat(name(address(3).replace("127.0.0.1", "localhost")).status()).isEqualTo(200);
        assertThat(watch().path("master").asText()).isEqualTo(address(3));
    }

    @Test
    void when_everything_moves_to_a_server_that_is_not_watched_then_it_is_published_after_that() throws Exception {
        databases.add();
        run(1, "set global read_only = 1");
        databases.promote(4);
        databases.follow(2, 4);
        databases.follow(3, 4);
        databases.follow(1, 4);
        awaitCondition("master-read-only");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(watch().path("message").asText())
                        .contains(address(4) + " seems to be the new master"));
        group.awaitLeader()
                .put(
                        "/v1/clusters/orders/watch",
                        Map.of("servers", List.of(address(1), address(2), address(3), address(4))))
                .orThrow();
        awaitMaster(4);
        awaitCondition("none");
        awaitEligible(1, 2, 3);
    }

    /** Whoever gets the login of a node could use it at another database server. */
    @Test
    void when_somebody_names_a_server_that_no_administrator_has_named_then_no_node_connects_to_it() throws Exception {
        try (ServerSocket trap = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.9"))) {
            String address = "127.0.0.9:" + trap.getLocalPort();
            HeliographNode node = group.awaitLeader();
            run(2, "stop slave", "change master to master_host='127.0.0.9', master_port=" + trap.getLocalPort());
            JsonNode check = node.post("/v1/clusters/orders/switch", Map.of("to", address, "check", true))
                    .orThrow();
            assertThat(check.path("problems").toString()).contains(address + " is not one of the watched servers");
            assertThat(name(address).body().path("detail").asText())
                    .contains(address + " was named, but is not watched");
            node.post("/v1/clusters/orders/failover", Map.of("master", address)).orThrow();
            node.post("/v1/clusters/new/failover", Map.of("master", address, "register", true))
                    .orThrow();
            awaitCondition("master-not-watched");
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

    /** Until the server rejects more connections. */
    private void connectOften(List<Connection> all) {
        try {
            while (all.size() < 100) {
                all.add(DriverManager.getConnection(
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
        assertThat(watch().path("master").asText()).isEqualTo(address(1));
        await("empty keys in the store").atMost(SOON).untilAsserted(() -> assertThat(group.awaitLeader()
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
        connectOften(all);
        try (Statement statement = all.get(0).createStatement()) {
            // otherwise, a node can take one of the connections that become free
            statement.execute("set global max_connections = 10");
            statement.execute("kill user helio");
        }
        awaitCondition("master-unclear");
        assertThat(watch().toString()).contains("Too many connections");
        assertThat(isBlank()).isFalse();
        for (Connection each : all) {
            each.close();
        }
        awaitCondition("none");
    }

    /** Rows 13, 14 and 15. */
    @Test
    void when_servers_form_a_chain_or_a_ring_then_the_master_stays() throws Exception {
        databases.follow(3, 2);
        awaitCondition("none");
        databases.follow(1, 2);
        run(1, "set global read_only = 0");
        awaitCondition("none");
        run(2, "set global read_only = 0");
        awaitCondition("writable-replica");
        assertThat(watch().path("master").asText()).isEqualTo(address(1));
    }

    /** Finds the servers, with the same answer to each question. */
    private CliResult watchFrom(String answer, String... servers) {
        return Distribution.run(
                List.of(
                        "sh",
                        "-c",
                        "yes " + answer + " | " + Distribution.script() + " cluster watch orders -e "
                                + group.awaitLeader().httpUri() + " --from " + String.join(" --from ", servers)),
                Map.of());
    }

    @Test
    void when_the_servers_are_not_known_then_they_are_found_and_each_is_watched_once() {
        group.awaitLeader().delete("/v1/clusters/orders/watch").orThrow();
        CliResult asked = watchFrom("n", address(2), address(3));
        assertThat(asked.exitCode()).isEqualTo(1);
        assertThat(asked.stdout()).contains("Log in there to find out?", address(1), "Watch these 2 servers");
        assertThat(asked.stderr()).contains("nobody has asked " + address(1), "nothing changed");
        assertThat(group.awaitLeader().get("/v1/clusters/orders/watch").status())
                .isEqualTo(404);

        assertThat(watchFrom("y", address(2), address(3)).exitCode()).isZero();
        awaitEligible(2, 3);
        awaitCondition("none");

        String other = address(2).replace("127.0.0.1", "localhost");
        group.awaitLeader()
                .put("/v1/clusters/orders/watch", Map.of("servers", List.of(address(1), address(2), address(3), other)))
                .orThrow();
        await("one server with two names").atMost(SOON).until(() -> watch().toString()
                .contains("is the same server as " + address(2)));
        awaitCondition("none");
    }

    @Test
    void when_only_the_master_is_named_then_all_replicas_are_found_and_none_is_dropped_silently() throws Exception {
        String url = group.awaitLeader().httpUri().toString();
        group.awaitLeader().delete("/v1/clusters/orders/watch").orThrow();
        assertThat(watchFrom("y", address(1)).stderr()).contains(address(1) + " has 2 replicas, but only 0 were found");
        databases.grantMoves(1);
        CliResult all = watchFrom("y", address(1));
        assertThat(all.stderr()).contains("helio@% log in from everywhere").doesNotContain("were found");
        assertThat(watch().path("servers")).hasSize(3);

        databases.follow(3, 2);
        databases.grantMoves(2);
        group.awaitLeader().delete("/v1/clusters/orders/watch").orThrow();
        assertThat(watchFrom("y", address(1)).exitCode()).isZero();
        assertThat(watch().path("servers")).hasSize(3);
        server(3).stop();
        assertThat(watchFrom("y", address(1)).stdout()).contains("did not respond; it stays watched");
        assertThat(watch().path("servers")).hasSize(3);
        assertThat(group.cli("cluster", "watch", "orders", "-e", url, address(1), address(2))
                        .stderr())
                .contains("no longer watched: ");
    }

    @Test
    void when_the_page_is_opened_then_it_shows_the_servers_and_the_condition() throws Exception {
        try (Browser browser = new Browser()) {
            browser.open(group.awaitLeader().httpUri() + "/");
            String open = "document.querySelector('[data-cluster=orders] button')";
            await("the cluster").atMost(SOON).until(() -> browser.run("return " + open + " !== null")
                    .asBoolean());
            browser.run(open + ".click()");
            await("the servers")
                    .atMost(SOON)
                    .until(() -> browser.text().contains("receives from " + address(1))
                            && browser.text().contains("dc1, dc2, dc3"));
            assertThat(browser.text())
                    .contains(address(1) + " (master)", "writable", "read-only", "the master is published");
            Path directory = Files.createDirectories(Path.of("target", "page"));
            Files.write(directory.resolve("servers.png"), browser.screenshot());
            browser.run("document.getElementById('dialog-yes').click()");

            server(1).stop();
            await("the condition").atMost(SOON).until(() -> browser.text().contains("master-gone"));
            await("empty keys").atMost(SOON).until(() -> browser.text().contains("keys are empty"));
            Files.write(directory.resolve("condition.png"), browser.screenshot());
            assertThat(browser.consoleMessages()).isEmpty();
        }
    }
}
