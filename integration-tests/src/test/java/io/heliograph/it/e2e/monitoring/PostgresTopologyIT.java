package io.heliograph.it.e2e.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rows of the decision table with three PostgreSQL servers. */
@Tag("ha")
class PostgresTopologyIT {

    private static final Duration SOON = Patience.seconds(20);

    @TempDir
    private Path directory;

    private static void run(PostgresServer server, String... statements) throws SQLException {
        String url = server.jdbcUrl().substring(0, server.jdbcUrl().lastIndexOf('/')) + "/postgres";
        try (Connection connection = Jdbc.connect(url, server.user(), server.password());
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** Connects through an address other than the monitored one, as with a virtual IP. */
    private static void repoint(PostgresServer replica, PostgresServer source) throws SQLException {
        run(
                replica,
                "alter system set primary_conninfo = '"
                        + source.connectionString().replace("127.0.0.1", "127.0.0.2") + "'",
                "select pg_reload_conf()");
    }

    /** Runs the command that the status suggests, which must promote the expected server. */
    private static void runSuggestedCommand(String command, PostgresServer expected) {
        assertThat(command).contains(expected.address().replace(":", " -p ")).contains("pg_promote");
        CliResult result = Distribution.run(
                List.of("sh", "-c", command), Map.of("PGUSER", expected.user(), "PGPASSWORD", expected.password()));
        assertThat(result.exitCode()).as(command + ": " + result).isZero();
    }

    private static JsonNode topology(HeliographGroup group) {
        return group.awaitLeader().get("/v1/clusters/pg/topology").body();
    }

    private static void awaitField(HeliographGroup group, String field, String value) {
        await(field + " " + value)
                .atMost(SOON)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> assertThat(topology(group).path(field).asText())
                        .as(() -> topology(group).toString())
                        .isEqualTo(value));
    }

    private static void awaitReplicaList(HeliographGroup group, PostgresServer... replicas) {
        String list = Stream.of(replicas).map(PostgresServer::address).sorted().collect(Collectors.joining(","));
        await("the replica list")
                .atMost(SOON)
                .untilAsserted(() -> assertThat(group.awaitLeader()
                                .get("/v1/kv/mysql/replicas/pg")
                                .body()
                                .path("value")
                                .asText())
                        .isEqualTo(list));
    }

    /** The result of dc1's last probe of a server. */
    private static JsonNode lastProbe(HeliographGroup group, PostgresServer server) {
        for (JsonNode each : topology(group).path("servers")) {
            if (each.path("server").asText().equals(server.address())) {
                return each.path("probes").path("dc1");
            }
        }
        throw new AssertionError(server.address() + " is not monitored");
    }

    /** Any replica that is left on an old primary keeps the nodes from publishing a promoted standby. */
    @Test
    void when_an_archiver_and_a_subscriber_are_connected_then_only_the_standby_counts_as_a_replica() throws Exception {
        try (PostgresServer primary = PostgresServer.start()) {
            run(primary, "alter system set wal_level = logical");
            primary.restart();
            run(primary, "select pg_create_logical_replication_slot('changes', 'test_decoding')");
            List<Process> clients = List.of(
                    primary.startClient(
                            "pg_receivewal", "--no-loop", "--status-interval=1", "--directory=" + directory),
                    primary.startClient(
                            "pg_recvlogical",
                            "--no-loop",
                            "--start",
                            "--status-interval=1",
                            "--slot=changes",
                            "--file=/dev/null"));
            DatabaseLogin login = new DatabaseLogin(primary.user(), primary.password(), null, false);
            try (PostgresServer standby = PostgresServer.replicaOf(primary);
                    DatabaseProbe probe = DatabaseProbe.postgresql(server -> login, SOON)) {
                await("three WAL senders")
                        .atMost(SOON)
                        .ignoreExceptions()
                        .untilAsserted(
                                () -> run(
                                        primary,
                                        "select 1 / (count(*) = 3)::int from pg_stat_replication where state = 'streaming' and write_lsn is not null"));

                HostPort address = HostPort.parse(primary.address());
                assertThat(probe.probeOnce(address).join().replicas()).isOne();
                assertThat(probe.replicas(address).join().count()).isOne();
            } finally {
                clients.forEach(Process::destroyForcibly);
            }
        }
    }

    /** Rows 1, 2, 3, 4, 5 and 9. */
    @Test
    void when_a_standby_is_promoted_then_it_is_published_after_another_one_is_repointed() throws Exception {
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
                        .put(
                                "/v1/clusters/pg",
                                Map.of(
                                        "master",
                                        one.address(),
                                        "kind",
                                        "postgresql",
                                        "servers",
                                        List.of(one.address(), first.address(), second.address())))
                        .orThrow();
                awaitField(group, "condition", "probe-failed");
                assertThat(topology(group).toString()).contains("pg_read_all_stats");
                run(one, "grant pg_read_all_stats to helio");
                awaitField(group, "condition", "none");
                await("eligible replicas")
                        .atMost(SOON)
                        .untilAsserted(() -> assertThat(topology(group).findValuesAsText("known"))
                                .as(() -> topology(group).toString())
                                .containsOnlyOnce("false")
                                .hasSize(3));

                group.awaitLeader()
                        .patch("/v1/clusters/pg", Map.of("publishReplicas", true))
                        .orThrow();
                awaitReplicaList(group, first, second);

                one.pause();
                awaitField(group, "condition", "unreachable-master");
                one.resume();
                awaitField(group, "condition", "none");

                one.stop();
                awaitField(group, "condition", "dead-master");
                await("reads without a master")
                        .during(Duration.ofSeconds(8))
                        .atMost(SOON)
                        .until(() -> group.awaitLeader()
                                        .get("/health/replica/pg/" + first.address())
                                        .status()
                                == 200);
                awaitReplicaList(group, first, second);
                String command = group.awaitLeader()
                        .get("/v1/status")
                        .orThrow()
                        .at("/problems/0/remedy/lastResort/command")
                        .asText();
                boolean isFirst = command.contains(first.address().replace(":", " -p "));
                PostgresServer two = isFirst ? first : second;
                PostgresServer three = isFirst ? second : first;
                runSuggestedCommand(command, two);
                awaitField(group, "condition", "unconfirmed-master");
                assertThat(topology(group).path("master").asText()).isEqualTo(one.address());
                long started = System.nanoTime();
                repoint(three, two);
                awaitField(group, "master", two.address());
                System.out.printf(
                        "PostgreSQL: published %d ms after the first replica was repointed%n",
                        (System.nanoTime() - started) / 1_000_000);

                awaitReplicaList(group, three);

                one.restart(); // writable, on the old timeline
                awaitField(group, "condition", "split-brain");
                assertThat(topology(group).path("master").asText()).isEqualTo(two.address());
                one.stop();

                awaitField(group, "condition", "dead-replica");
                run(three, "select pg_promote()"); // by mistake
                awaitField(group, "condition", "split-brain");
                // without a later probe of the master, the standby would seem to have been promoted after the master
                // died
                await("a later probe of the master").atMost(SOON).until(() -> {
                    JsonNode promoted = lastProbe(group, three);
                    long masterProbeAge =
                            lastProbe(group, two).path("ageMillis").asLong();
                    return promoted.path("writable").asBoolean()
                            && masterProbeAge + 500
                                    < promoted.path("sinceMillis").asLong();
                });
                two.stop();
                awaitField(group, "condition", "unconfirmed-master");
                two.restart();
                awaitField(group, "condition", "split-brain");
                assertThat(topology(group).path("master").asText()).isEqualTo(two.address());
            }
        }
    }
}
