package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.testing.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Switchovers and failovers with three MySQL 9 servers. */
@Tag("ha")
class MySqlReparentIT {

    private static final Duration SOON = Patience.seconds(30);

    @TempDir
    private Path directory;

    private static JsonNode topology(HeliographGroup group) {
        return group.awaitLeader().get("/v1/clusters/orders/topology").body();
    }

    private static JsonResponse switchover(HeliographGroup group, Map<String, Object> body) {
        return group.awaitLeader().post("/v1/clusters/orders/switchover", body);
    }

    private static JsonResponse failover(HeliographGroup group, Map<String, Object> body) {
        return group.awaitLeader().post("/v1/clusters/orders/failover", body);
    }

    private static void awaitReparentDone(HeliographGroup group) {
        await("the reparent to complete")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(topology(group)
                                .path("lastOperation")
                                .path("phase")
                                .asText())
                        .as(() -> topology(group).toString())
                        .isEqualTo("done"));
    }

    /** Runs one switchover for each of its statements, and kills the leader after that statement. */
    private static void killLeaders(HeliographGroup group, List<MySqlServer> all, WritingApplication application)
            throws SQLException {
        List<String> addresses = all.stream().map(MySqlServer::address).toList();
        for (String step : List.of(
                "FROM: set global super_read_only = 1",
                "TO: stop replica",
                "TO: reset replica all",
                "TO: set global read_only = 0",
                "OTHER: change replication source",
                "source_auto_position = 1: done")) {
            application.awaitWrites(20);
            HeliographNode leader = group.awaitLeader();
            int from = addresses.indexOf(topology(group).path("master").asText());
            String to = addresses.get((from + 1) % 3);
            String statement = step.replace("FROM", addresses.get(from))
                    .replace("TO", to)
                    .replace("OTHER", addresses.get((from + 2) % 3));
            int before = leader.log().length();
            CompletableFuture<JsonResponse> running = CompletableFuture.supplyAsync(
                    () -> leader.post("/v1/clusters/orders/switchover", Map.of("candidate", to)));
            await(statement)
                    .atMost(SOON)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(1))
                    .untilAsserted(() -> assertThat(leader.log().substring(before))
                            .as(() -> String.valueOf(running.getNow(null)))
                            .contains(statement));

            leader.kill9();

            group.awaitLeaderAmong(group.others(leader));
            running.handle((response, failure) -> response).join();
            awaitReparentDone(group);
            application.awaitWrites(20);
            String master = topology(group).path("master").asText();
            for (MySqlServer each : all) {
                assertThat(isReadOnly(each))
                        .as("%s after %s", each.address(), statement)
                        .isEqualTo(!each.address().equals(master));
            }
            leader.start();
            group.awaitSameState();
        }
    }

    private static boolean isReadOnly(MySqlServer server) throws SQLException {
        try (Connection connection = Jdbc.connect(server.jdbcUrl(), server.user(), server.password());
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("select @@global.read_only")) {
            return result.next() && result.getBoolean(1);
        }
    }

    @Test
    void when_switchovers_are_followed_by_a_failover_then_no_acknowledged_write_is_lost() throws Exception {
        try (MySqlServer one = MySqlServer.start("--server-id=1");
                MySqlServer two = MySqlServer.start("--server-id=2");
                MySqlServer three = MySqlServer.start("--server-id=3")) {
            List<MySqlServer> all = List.of(one, two, three);
            for (MySqlServer replica : all.subList(1, 3)) {
                replica.run(
                        "reset binary logs and gtids",
                        "change replication source to source_host='127.0.0.1', source_port=%s, source_user='%s', source_password='%s', source_auto_position=1, source_ssl=1, source_connect_retry=1"
                                .formatted(one.address().split(":")[1], one.user(), one.password()),
                        "start replica",
                        "set global super_read_only = 1");
            }
            one.run(
                    "create user helio@'%' identified by 'observe'",
                    "grant replication client on *.* to helio@'%'",
                    "create user " + MariaDbReplicas.APPLICATION + "@'%' identified by '" + MariaDbReplicas.PASSWORD
                            + "'",
                    "grant all on *.* to " + MariaDbReplicas.APPLICATION + "@'%'");
            Path password = Files.writeString(directory.resolve("password"), "observe\n");
            Path replication = Files.writeString(directory.resolve("replication"), one.password() + "\n");
            try (HeliographGroup group = HeliographGroup.builder()
                    .topology(Map.of(
                            "interval",
                            "1s",
                            "mysql",
                            Map.of("user", "helio", "password-file", password.toString(), "trust-server-keys", true),
                            "replication",
                            Map.of("user", one.user(), "password-file", replication.toString())))
                    .start()) {
                group.awaitNewestFormats();
                group.awaitLeader()
                        .put(
                                "/v1/clusters/orders",
                                Map.of(
                                        "master",
                                        one.address(),
                                        "servers",
                                        all.stream().map(MySqlServer::address).toList()))
                        .orThrow();
                assertThat(switchover(group, Map.of("candidate", two.address()))
                                .body()
                                .toString())
                        .contains(
                                "missing privileges on " + one.address()
                                        + "; see heliograph doctor orders, or on that server only, run: set sql_log_bin = 0; grant replication_slave_admin");
                one.run(
                        "create role reparent",
                        "grant replication_slave_admin, system_variables_admin, connection_admin, process, reload, system_user on *.* to reparent",
                        "grant reparent to helio@'%'",
                        "set default role reparent to helio@'%'");

                try (WritingApplication application = WritingApplication.start(
                        all.stream().map(MySqlServer::jdbcUrl).toList())) {
                    application.awaitWrites(50);
                    await("the new privileges on the replicas")
                            .atMost(SOON)
                            .untilAsserted(() -> assertThat(
                                            switchover(group, Map.of("candidate", two.address(), "dryRun", true))
                                                    .body()
                                                    .path("blockers"))
                                    .isEmpty());
                    switchover(group, Map.of("candidate", two.address())).orThrow();
                    awaitReparentDone(group);
                    killLeaders(group, all, application);
                    MySqlServer old = all.stream()
                            .filter(each -> each.address()
                                    .equals(topology(group).path("master").asText()))
                            .findFirst()
                            .orElseThrow();
                    assertThat(application.missingOn(all.indexOf(old))).isEmpty();

                    old.stop();
                    failover(group, Map.of()).orThrow();
                    application.awaitWrites(50);
                    application.stop();
                    System.out.printf("MySQL: no writes for %s ms%n", application.pauses());
                    String master = topology(group).path("master").asText();
                    assertThat(master).isNotEqualTo(old.address());
                    awaitReparentDone(group);
                    old.startWithoutWaiting(); // writable
                    await("the end of the rejoin")
                            .atMost(SOON)
                            .until(() ->
                                    topology(group).at("/monitoring/rejoining").isEmpty());
                    assertThat(isReadOnly(old)).isTrue();
                }
            }
        }
    }
}
