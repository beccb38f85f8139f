package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code heliograph cluster switch} with three MariaDB servers, while an application writes. */
class MasterMoveIT extends MoveFixture {

    private CliResult move(String... arguments) {
        List<String> all = new ArrayList<>(List.of("cluster", "switch", "orders"));
        all.addAll(List.of(arguments));
        return Distribution.cli(
                all,
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
    }

    @Tag("quick")
    @Test
    void when_a_master_is_switched_then_no_write_is_lost_and_all_servers_follow() throws Exception {
        try (WritingApplication application = application()) {
            for (int to : new int[] {2, 3, 1}) {
                application.awaitWrites(20);
                CliResult check = move("--to", address(to), "--check");
                assertThat(check.exitCode()).as(check.toString()).isZero();
                // another name of the same server
                CliResult result = move("--to", address(to).replace("127.0.0.1", "localhost"));
                assertThat(result.exitCode())
                        .as(() -> result + group.awaitLeader().lastLines())
                        .isZero();
                awaitEnd(group.awaitLeader());
                assertThat(master()).isEqualTo(to);
                assertThat(watch().path("move").path("differing")).isEmpty();
                application.awaitWrites(20);
            }
            JsonResponse takeover = group.awaitLeader()
                    .get("/api/graceful-master-takeover-auto/orders/"
                            + address(2).replace(':', '/'));
            assertThat(takeover.body().path("Code").asText())
                    .as(takeover.toString())
                    .isEqualTo("OK");
            awaitEnd(group.awaitLeader());
            application.awaitWrites(20);
            System.out.printf("MariaDB: no writes for %s ms during switches%n", application.pauses());
            application.stop();
            for (int i = 1; i <= 3; i++) {
                int server = i;
                await("all rows on " + i).atMost(SOON).untilAsserted(() -> assertThat(application.missingOn(server - 1))
                        .isEmpty());
            }
        }
    }

    /** MariaDB lets some users write to a read-only server. */
    @Test
    void when_an_application_writes_to_a_read_only_server_then_the_master_stays() throws Exception {
        databases.run(1, "grant all on *.* to " + MariaDbReplicas.APPLICATION + "@'%'");
        try (WritingApplication application = application()) {
            application.awaitWrites(20);
            startHeartbeat();

            CliResult result = move("--to", address(2));

            assertThat(result.exitCode()).as(result.toString()).isEqualTo(1);
            assertThat(result.stderr()).contains("READ_ONLY ADMIN");
            awaitEnd(group.awaitLeader());
            assertThat(watch().path("master").asText()).isEqualTo(address(1));
            application.awaitWrites(20);
        }
    }

    /** Writes in a loop of the master until it stops. A pause of this process can be longer than a switch looks for writes. */
    private void startHeartbeat() throws SQLException {
        databases.run(1, "create table beats (i serial)");
        new Thread(() -> {
                    try {
                        databases.run(
                                1, "begin not atomic loop insert into beats values (); do sleep(0.005); end loop; end");
                    } catch (SQLException e) {
                        // the server has stopped
                    }
                })
                .start();
        await().atMost(SOON).until(() -> Integer.parseInt(ask(1, "select count(*) from beats")) > 1);
    }

    @Test
    void when_a_dead_master_is_replaced_then_no_acknowledged_write_is_lost_and_it_follows_later() throws Exception {
        databases.run(
                1, "set global rpl_semi_sync_master_timeout = 60000", "set global rpl_semi_sync_master_enabled = 1");
        for (int i = 2; i <= 3; i++) {
            databases.run(i, "set global rpl_semi_sync_slave_enabled = 1", "stop slave", "start slave");
        }
        try (WritingApplication application = application()) {
            application.awaitWrites(200);
            assertThat(move("--any", "--master-is-off").stderr()).contains("responds; switch it off first");

            databases.server(1).stop();
            assertThat(move("--any").stderr()).contains("add --master-is-off");
            CliResult result = move("--any", "--master-is-off");

            assertThat(result.exitCode())
                    .as(() -> result + group.awaitLeader().lastLines())
                    .isZero();
            application.awaitWrites(20);
            application.stop();
            System.out.printf("MariaDB: no writes for %s ms around a dead master%n", application.pauses());
            String master = watch().path("master").asText();
            int next = master.equals(address(2)) ? 2 : 3;
            assertThat(application.missingOn(next - 1)).isEmpty();
            databases.server(1).restart(); // writable
            awaitEnd(group.awaitLeader());
            // a write that was not acknowledged makes it differ
            if (watch().path("move").path("differing").isEmpty()) {
                await("the former master").atMost(SOON).untilAsserted(() -> assertThat(application.rowsOf(0))
                        .isEqualTo(application.rowsOf(next - 1)));
            }
        }
    }

    @Tag("quick")
    @Test
    void when_failover_is_automatic_then_a_dead_master_is_replaced_without_a_lost_write() throws Exception {
        Map<String, Object> automatic = Map.of("servers", addresses(), "failover", true, "never", List.of(address(3)));
        assertThat(group.awaitLeader()
                        .put("/v1/clusters/orders/watch", automatic)
                        .body()
                        .path("detail")
                        .asText())
                .contains("semi-synchronous replication is off");
        replicateSemiSynchronously();
        // a replica counts only if it was started before the nodes saw the master, with five seconds for clocks that
        // differ
        await("replicas that have run for a while")
                .atMost(SOON)
                .until(() -> Integer.parseInt(
                                ask(
                                        3,
                                        "select variable_value from information_schema.global_status where variable_name = 'UPTIME'"))
                        > 8);
        await("semi-synchronous replicas").atMost(SOON).untilAsserted(() -> {
            JsonResponse accepted = group.awaitLeader().put("/v1/clusters/orders/watch", automatic);
            assertThat(accepted.status()).as(accepted.toString()).isEqualTo(200);
        });
        assertThat(problems(Map.of("to", address(3), "check", true)))
                .contains(address(3) + " never becomes the master");
        try (WritingApplication application = application()) {
            application.awaitWrites(200);
            await("what the master has").atMost(SOON).until(() -> watch().path("automaticFailover")
                    .asBoolean());

            databases.server(1).stop();

            await("the new master").atMost(Patience.seconds(40)).untilAsserted(() -> assertThat(
                            watch().path("master").asText())
                    .as(() -> group.awaitLeader().lastLines())
                    .isEqualTo(address(2)));
            application.awaitWrites(50);
            application.stop();
            System.out.printf("MariaDB: no writes for %s ms around an automatic failover%n", application.pauses());
            assertThat(application.missingOn(1)).isEmpty();
        }
    }

    /** What the web page, {@code heliograph status} and alerts tell an operator to run. */
    @Test
    void when_an_operator_runs_each_printed_command_then_the_condition_ends() throws Exception {
        awaitAllIsWell();

        databases.run(1, "set global read_only = 1");
        carryOut("master-read-only", "set global read_only = 0");
        awaitAllIsWell();

        databases.run(2, "set global read_only = 0");
        carryOut("writable-replica", "set global read_only = 1");
        awaitAllIsWell();

        databases.server(1).stop();
        databases.promote(2);
        carryOut("writable-without-proof", "heliograph failover orders " + address(2));
        assertThat(master()).isEqualTo(2);
        databases.follow(3, 2);

        databases.server(1).restart();
        carryOut("second-writable", "set global read_only = 1");
        carryOut("replica-stopped", "heliograph cluster show orders");

        databases.server(2).stop();
        carryOut("master-gone", "heliograph cluster switch orders");
        assertThat(master()).isEqualTo(3);
    }

    /** Somebody has switched semi-synchronous replication off for a moment. */
    @Test
    void when_automatic_failover_was_suspended_then_the_printed_command_allows_it_again() throws Exception {
        replicateSemiSynchronously();
        await("automatic failover")
                .atMost(SOON)
                .until(() -> group.awaitLeader()
                                .put("/v1/clusters/orders/watch", Map.of("servers", addresses(), "failover", true))
                                .status()
                        == 200);
        databases.run(1, "set global rpl_semi_sync_master_enabled = 0");
        await("suspended")
                .atMost(SOON)
                .until(() -> watch().path("condition").asText().equals("failover-suspended"));
        databases.run(1, "set global rpl_semi_sync_master_enabled = 1");
        await("replicas that acknowledge")
                .atMost(SOON)
                .untilAsserted(() -> carryOut("failover-suspended", "--failover"));
        assertThat(watch().path("automaticFailover").asBoolean()).isTrue();
        awaitAllIsWell();
    }

    private JsonNode headline() {
        return group.awaitLeader().get("/v1/status").body().path("headline");
    }

    private void awaitAllIsWell() {
        await("no problem").atMost(SOON).untilAsserted(() -> assertThat(
                        headline().path("severity").asText())
                .as(() -> headline() + " " + watch())
                .isEqualTo("ok"));
    }

    /** Runs the command of a condition in a shell, as it is printed. */
    private void carryOut(String condition, String expected) throws IOException {
        await(condition).atMost(SOON).untilAsserted(() -> {
            assertThat(watch().path("condition").asText())
                    .as(() -> watch().toString())
                    .isEqualTo(condition);
            assertThat(headline().path("command").asText()).contains(expected);
        });
        Files.writeString(
                directory.resolve(".my.cnf"),
                "[client]%nuser=%s%npassword=%s%n"
                        .formatted(
                                databases.server(1).administrator(),
                                databases.server(1).password()));
        String command = headline().path("command").asText();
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
}
