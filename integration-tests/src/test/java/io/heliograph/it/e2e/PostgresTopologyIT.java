package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.testing.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rows of the decision table with three PostgreSQL servers. */
class PostgresTopologyIT {

    private static final Duration SOON = Patience.seconds(20);

    @TempDir
    private Path directory;

    private static void run(PostgresServer server, String... statements) throws SQLException {
        String url = server.jdbcUrl().substring(0, server.jdbcUrl().lastIndexOf('/')) + "/postgres";
        try (Connection connection = DriverManager.getConnection(url, server.user(), server.password());
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** By another address than the one that is watched, as a virtual one. */
    private static void follow(PostgresServer replica, PostgresServer source) throws SQLException {
        run(
                replica,
                "alter system set primary_conninfo = '"
                        + source.connectionString().replace("127.0.0.1", "127.0.0.2") + "'",
                "select pg_reload_conf()");
    }

    /** Runs the command that an operator sees, which names a server. */
    private static void carryOut(String command, PostgresServer expected) {
        assertThat(command).contains(expected.address().replace(":", " -p ")).contains("pg_promote");
        CliResult result = Distribution.run(
                List.of("sh", "-c", command), Map.of("PGUSER", expected.user(), "PGPASSWORD", expected.password()));
        assertThat(result.exitCode()).as(command + ": " + result).isZero();
    }

    private static JsonNode watch(HeliographGroup group) {
        return group.awaitLeader().get("/v1/clusters/pg/watch").body();
    }

    private static void awaitField(HeliographGroup group, String field, String value) {
        await(field + " " + value)
                .atMost(SOON)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> assertThat(watch(group).path(field).asText())
                        .as(() -> watch(group).toString())
                        .isEqualTo(value));
    }

    /** What one node has observed of a server. */
    private static JsonNode seen(HeliographGroup group, PostgresServer server) {
        for (JsonNode each : watch(group).path("servers")) {
            if (each.path("server").asText().equals(server.address())) {
                return each.path("observations").path("dc1");
            }
        }
        throw new AssertionError(server.address() + " is not watched");
    }

    /** Rows 1, 2, 3, 4, 5 and 9. */
    @Test
    void when_a_standby_is_promoted_then_it_is_published_after_another_one_follows_it() throws Exception {
        Path password = Files.writeString(directory.resolve("password"), "observe\n");
        Map<String, Object> login = Map.of("user", "helio", "password-file", password.toString());
        try (PostgresServer one = PostgresServer.start()) {
            run(one, "create role helio login password 'observe'");
            try (PostgresServer first = PostgresServer.replicaOf(one);
                    PostgresServer second = PostgresServer.replicaOf(one);
                    HeliographGroup group = HeliographGroup.builder()
                            .topology(Map.of("interval", "1s", "postgresql", login))
                            .start()) {
                group.awaitNewestFormats();
                group.awaitLeader()
                        .put("/v1/clusters/pg", Map.of("master", one.address()))
                        .orThrow();
                group.awaitLeader()
                        .put(
                                "/v1/clusters/pg/watch",
                                Map.of(
                                        "kind",
                                        "postgresql",
                                        "servers",
                                        List.of(one.address(), first.address(), second.address())))
                        .orThrow();
                awaitField(group, "condition", "master-unclear");
                assertThat(watch(group).toString()).contains("pg_read_all_stats");
                run(one, "grant pg_read_all_stats to helio");
                awaitField(group, "condition", "none");
                await("eligible replicas").atMost(SOON).untilAsserted(() -> assertThat(
                                watch(group).findValuesAsText("known"))
                        .as(() -> watch(group).toString())
                        .containsOnlyOnce("false")
                        .hasSize(3));

                one.pause();
                awaitField(group, "condition", "master-out-of-sight");
                one.resume();
                awaitField(group, "condition", "none");

                one.stop();
                awaitField(group, "condition", "master-gone");
                String command = group.awaitLeader()
                        .get("/v1/status")
                        .orThrow()
                        .path("headline")
                        .path("command")
                        .asText();
                boolean isFirst = command.contains(first.address().replace(":", " -p "));
                PostgresServer two = isFirst ? first : second;
                PostgresServer three = isFirst ? second : first;
                carryOut(command, two);
                awaitField(group, "condition", "writable-without-proof");
                assertThat(watch(group).path("master").asText()).isEqualTo(one.address());
                long started = System.nanoTime();
                follow(three, two);
                awaitField(group, "master", two.address());
                System.out.printf(
                        "PostgreSQL: published %d ms after the first replica follows%n",
                        (System.nanoTime() - started) / 1_000_000);

                one.restart(); // writable, on the old timeline
                awaitField(group, "condition", "second-writable");
                assertThat(watch(group).path("master").asText()).isEqualTo(two.address());
                one.stop();

                awaitField(group, "condition", "replica-gone");
                run(three, "select pg_promote()"); // by mistake
                awaitField(group, "condition", "second-writable");
                // without a later answer of the master, the standby seems to have been promoted after its death
                await("a later answer of the master").atMost(SOON).until(() -> {
                    JsonNode promoted = seen(group, three);
                    long answered = seen(group, two).path("ageMillis").asLong();
                    return promoted.path("writable").asBoolean()
                            && answered + 500 < promoted.path("sinceMillis").asLong();
                });
                two.stop();
                awaitField(group, "condition", "writable-without-proof");
                two.restart();
                awaitField(group, "condition", "second-writable");
                assertThat(watch(group).path("master").asText()).isEqualTo(two.address());
            }
        }
    }
}
