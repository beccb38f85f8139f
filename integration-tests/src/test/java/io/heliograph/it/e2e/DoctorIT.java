package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes real asynchronous clusters without any account of Heliograph to automatic failover, with only the SQL that {@code doctor} prints. */
@Tag("standalone")
@Tag("ha")
class DoctorIT {

    /** Runs statements in one session, as an administrator. */
    private interface Client {
        void run(int server, String... statements) throws SQLException;
    }

    @TempDir
    Path passwords;

    private HeliographGroup group;

    @Test
    void when_its_sql_has_run_on_mariadb_then_nothing_is_missing() throws Exception {
        try (MariaDbReplicas servers = MariaDbReplicas.start(3, "--sql-mode=NO_BACKSLASH_ESCAPES")) {
            setUp(
                    IntStream.rangeClosed(1, 3)
                            .mapToObj(i -> servers.server(i).address())
                            .toList(),
                    servers::run);
        }
    }

    @Test
    void when_its_sql_has_run_on_mysql_without_plugins_then_nothing_is_missing() throws Exception {
        List<MySqlServer> servers = Concurrently.start(IntStream.rangeClosed(1, 3)
                .<Supplier<MySqlServer>>mapToObj(
                        id -> () -> MySqlServer.start(MySqlServer.Release.V8_4, "--server-id=" + id))
                .toList());
        try {
            MySqlServer master = servers.get(0);
            for (MySqlServer replica : servers.subList(1, 3)) {
                replica.run(
                        MySqlServer.Release.V8_4.resetBinaryLogs(),
                        "change replication source to source_host = '127.0.0.1', source_port = %d, source_auto_position = 1"
                                .formatted(HostPort.parse(master.address()).port()),
                        "change replication source to source_user = '%s', source_password = '%s', source_ssl = 1"
                                .formatted(master.user(), master.password()),
                        "start replica",
                        "set global super_read_only = 1");
            }
            setUp(servers.stream().map(MySqlServer::address).toList(), (server, statements) -> servers.get(server - 1)
                    .run(statements));
            assertThat(servers.get(1).query("select @@super_read_only")).isEqualTo("1");
        } finally {
            servers.forEach(MySqlServer::close);
        }
    }

    private void setUp(List<String> servers, Client client) throws Exception {
        Map<String, Object> monitor = login("o'monitor", "monitor");
        monitor.put("trust-server-keys", true);
        Map<String, Object> topology = Map.of(
                "mysql", monitor,
                "replication", login("repl", "replication"),
                "clusters", Map.of("orders", Map.of("admin", login("orders_admin", "orders.admin"))));
        try (HeliographGroup started =
                HeliographGroup.builder().nodes("dc1").topology(topology).start()) {
            group = started;
            group.awaitNewestFormats();
            group.awaitLeader()
                    .put("/v1/clusters/orders", Map.of("master", servers.get(0), "servers", servers))
                    .orThrow();

            String[] accounts = sql(servers.get(0));
            assertThatThrownBy(() -> client.run(2, accounts)).hasMessageContaining("run this on the writable master");
            client.run(1, accounts);
            client.run(1, accounts);
            await("the accounts")
                    .atMost(Patience.seconds(30))
                    .until(() -> !checklist().findValuesAsText("state").contains("unknown"));
            for (int server = 1; server <= 3; server++) {
                String[] statements = sql(servers.get(server - 1));
                assertThat(statements).noneMatch(each -> each.startsWith("grant"));
                client.run(server, statements);
                client.run(server, statements);
            }
            awaitNothingMissing();

            client.run(
                    1,
                    "alter user repl@'127.0.0.1' identified by 'wrong'",
                    "revoke reload on *.* from orders_admin@'127.0.0.1'");
            await("the replicated password")
                    .atMost(Patience.seconds(30))
                    .until(() -> checklist().toString().contains("alter user 'repl'"));
            String[] repairs = sql(servers.get(0));
            assertThat(repairs)
                    .contains("grant reload on *.* to 'orders_admin'@'127.0.0.1';")
                    .noneMatch(each -> each.contains("monitor"));
            client.run(1, repairs);
            awaitNothingMissing();

            assertThat(group.awaitLeader()
                            .post("/v1/clusters/orders/switchover", Map.of("dryRun", true))
                            .orThrow()
                            .path("blockers"))
                    .isEmpty();
            group.awaitLeader()
                    .patch("/v1/clusters/orders", Map.of("autoFailover", true))
                    .orThrow();
        }
    }

    private Map<String, Object> login(String user, String file) throws IOException {
        Path password = Files.writeString(passwords.resolve(file + ".password"), file + "';\\");
        return new HashMap<>(Map.of("user", user, "password-file", password.toString()));
    }

    private String[] sql(String server) {
        CliResult result = Distribution.cli(
                List.of("doctor", "orders", "--sql", "--server", server, "--passwords", passwords.toString()),
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
        assertThat(result.exitCode()).as(result.stderr()).isZero();
        return result.stdout().lines().toArray(String[]::new);
    }

    private JsonNode checklist() {
        return group.awaitLeader().post("/v1/clusters/orders/doctor", Map.of()).orThrow();
    }

    /** The accounts reach the replicas asynchronously. */
    private void awaitNothingMissing() {
        await("the checklist").atMost(Patience.seconds(30)).untilAsserted(() -> {
            JsonNode checklist = checklist();
            assertThat(checklist.findValuesAsText("state")).as("%s", checklist).containsOnly("ok", "automatic");
            assertThat(checklist.findValues("statement")).isEmpty();
        });
    }
}
