package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.e2e.WritingApplication;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.MySqlServer.Release;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * One node and three MySQL servers with the semi-sync plugins, and otherwise with their default replication settings.
 */
@Tag("standalone")
@Tag("ha")
class MySqlReleasesIT {

    private static final Duration SOON = Patience.seconds(30);
    private static final String CLUSTER = "/v1/clusters/orders";
    private static final String ADMIN = MariaDbReplicas.ADMIN + "@'%'";

    private List<MySqlServer> servers = List.of();

    @AfterEach
    void stop() {
        servers.forEach(MySqlServer::close);
    }

    @ParameterizedTest
    @EnumSource
    void when_a_switchover_is_followed_by_a_crash_in_mid_transaction_then_writes_resume_and_none_is_lost(
            Release release) throws Exception {
        startServers(release);
        MySqlServer second = servers.get(1);
        try (HeliographGroup group = startNode();
                WritingApplication application = WritingApplication.start(
                        servers.stream().map(MySqlServer::jdbcUrl).toList());
                TcpRelay one = relayTo(second);
                TcpRelay other = relayTo(second)) {
            HeliographNode node = group.awaitLeader();
            application.awaitWrites(20);
            assertThat(node.post(CLUSTER + "/switchover", Map.of("dryRun", true))
                            .orThrow()
                            .path("blockers")
                            .toString())
                    .contains("grant system_user on");
            servers.get(0).run("grant system_user on *.* to " + ADMIN);
            await("automatic failover")
                    .atMost(SOON)
                    .untilAsserted(() ->
                            node.patch(CLUSTER, Map.of("autoFailover", true)).orThrow());
            for (MySqlServer replica : servers.subList(1, 3)) {
                assertThat(replica.query("select concat(@@replica_net_timeout, ' ', heartbeat_interval)"
                                + " from performance_schema.replication_connection_configuration"))
                        .isEqualTo("4 0.250");
            }

            node.post(CLUSTER + "/switchover", Map.of("candidate", second.address()))
                    .orThrow();

            application.awaitWrites(20);
            await("the switchover")
                    .atMost(SOON)
                    .until(() ->
                            topology(node).at("/lastOperation/phase").asText().equals("done"));
            for (MySqlServer replica : List.of(servers.get(0), servers.get(2))) {
                assertThat(Long.parseLong(replica.query("select connection_retry_interval * connection_retry_count"
                                + " from performance_schema.replication_connection_configuration")))
                        .as("seconds until %s stops reconnecting", replica.address())
                        .isGreaterThanOrEqualTo(86_400);
                TcpRelay relay = replica == servers.get(0) ? one : other;
                replica.run(
                        "stop replica",
                        "change replication source to source_retry_count = 4, source_port = " + relay.port(),
                        "start replica");
            }
            application.awaitWrites(20);
            outlastRetries(node, servers.get(2), other);
            await("readiness")
                    .atMost(SOON)
                    .until(() -> topology(node).at("/readiness/ready").asBoolean());

            crashInMidTransaction(second, List.of(one, other));

            await("the failover")
                    .atMost(SOON)
                    .until(() -> !topology(node).path("master").asText().equals(second.address()));
            application.awaitWrites(20);
            application.stop();
            assertThat(application.outage())
                    .as("MySQL alone waits a minute for the rest, and Heliograph 30 s for a statement")
                    .isLessThan(Duration.ofSeconds(30));
            int master = servers.stream()
                    .map(MySqlServer::address)
                    .toList()
                    .indexOf(topology(node).path("master").asText());
            assertThat(application.missingOn(master)).isEmpty();
            assertThat(servers.get(master).query("select count(*) from documents"))
                    .isEqualTo("0");
            System.out.printf("MySQL %s: no writes for %s ms%n", release, application.pauses());
        }
    }

    /** Follows {@code docs/how-to/switchover.md#upgrade-the-database-servers}. */
    @Test
    void when_the_servers_are_upgraded_one_by_one_then_only_the_older_version_is_ignored_and_no_write_is_lost()
            throws Exception {
        // from generate option-file: a restart loses what enabling automatic failover has set
        startServers(Release.V8_0, "--replica-net-timeout=4");
        servers.get(0).run("grant system_user on *.* to " + ADMIN);
        try (HeliographGroup group = startNode();
                WritingApplication application = WritingApplication.start(
                        servers.stream().map(MySqlServer::jdbcUrl).toList())) {
            HeliographNode node = group.awaitLeader();
            await("automatic failover")
                    .atMost(SOON)
                    .untilAsserted(() ->
                            node.patch(CLUSTER, Map.of("autoFailover", true)).orThrow());
            upgrade(group, application, servers.get(1));
            assertThat(topology(node).at("/readiness/candidate").asText())
                    .isEqualTo(servers.get(2).address());
            upgrade(group, application, servers.get(2));

            assertThat(node.post(CLUSTER + "/switchover", Map.of("dryRun", true))
                            .orThrow()
                            .path("blockers")
                            .findValuesAsText("name"))
                    .containsOnly("older-version");
            heliograph(
                    group,
                    "switchover orders --ignore older-version --candidate "
                            + servers.get(1).address());
            await("the switchover")
                    .atMost(SOON)
                    .until(() ->
                            topology(node).at("/lastOperation/phase").asText().equals("done"));
            upgrade(group, application, servers.get(0));

            heliograph(group, "switchover orders --candidate " + servers.get(0).address());
            application.awaitWrites(20);
            application.stop();
            assertThat(application.missingOn(0)).isEmpty();
            assertThat(servers.get(0).query("select @@rpl_semi_sync_source_enabled"))
                    .isEqualTo("1");
            System.out.printf("MySQL 8.0 to 8.4: no writes for %s ms%n", application.pauses());
        }
    }

    private static void upgrade(HeliographGroup group, WritingApplication application, MySqlServer replica)
            throws SQLException {
        // an applier is hardly faster than the client, and would need longer for its backlog than the upgrade takes
        application.setThrottled(true);
        HeliographNode node = group.awaitLeader();
        heliograph(group, "maintenance " + replica.address() + " --for 1h");
        await("the end of its ACKs").atMost(SOON).until(() -> isReadyWithout(node, "do not stop it"));
        replica.upgrade(
                Release.V8_0,
                Release.V8_4,
                Map.of(
                        Release.V8_0.semiSyncPlugins(),
                        Release.V8_4.semiSyncPlugins(),
                        "--read-only=0",
                        "--read-only=1"));
        await("the upgraded server")
                .atMost(Patience.seconds(120))
                .ignoreExceptions()
                .until(() -> replica.query("select @@version").startsWith("8.4"));
        replica.run("set global super_read_only = 1");
        heliograph(group, "maintenance " + replica.address() + " --end");
        await("its backlog").atMost(SOON).untilAsserted(() -> {
            JsonResponse health = node.get("/health/replica/orders/" + replica.address() + "?max-lag=1s");

            assertThat(health.status()).as("%s", health).isEqualTo(200);
        });
        await("its ACKs").atMost(SOON).untilAsserted(() -> {
            assertThat(replica.query("select @@rpl_semi_sync_replica_enabled")).isEqualTo("1");
            assertThat(topology(node).path("condition").asText())
                    .as("%s", topology(node))
                    .isEqualTo("none");
        });
        application.setThrottled(false);
    }

    private static boolean isReadyWithout(HeliographNode node, String warning) {
        JsonNode readiness = topology(node).path("readiness");
        return readiness.path("ready").asBoolean() && !readiness.toString().contains(warning);
    }

    private static void heliograph(HeliographGroup group, String command) {
        CliResult result = group.cli((command + " -e " + group.awaitLeader().httpUri()).split(" "));
        assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
    }

    /** Breaks a replica's connections until its receiver has ended, and the leader has restarted it. */
    private static void outlastRetries(HeliographNode node, MySqlServer replica, TcpRelay relay) {
        Callable<Boolean> isConnected =
                () -> replica.query("select service_state from performance_schema.replication_connection_status")
                        .equals("ON");
        await("the receiver").atMost(SOON).until(isConnected);
        int before = node.log().length();
        relay.cutEachAfter(1);
        relay.cutAfter(1);
        await("the restart")
                .atMost(SOON)
                .until(() -> node.log().substring(before).contains("Started the receiver of " + replica.address()));
        relay.heal();
        await("the restarted receiver").atMost(SOON).until(isConnected);
    }

    private static TcpRelay relayTo(MySqlServer server) {
        return TcpRelay.start(0, HostPort.parse(server.address()).port());
    }

    /**
     * Each replica receives part of a transaction of many events, and begins to apply it. Its reconnection is refused.
     */
    private void crashInMidTransaction(MySqlServer master, List<TcpRelay> relays) {
        relays.forEach(relay -> relay.freezeAfter(2_000_000));
        new Thread(() -> {
                    try {
                        master.run(
                                "insert into documents with recursive n (i) as (select 1 union all select i + 1 from n where i < 999)"
                                        + " select i, repeat('x', 8000) from n");
                    } catch (SQLException e) {
                        // the server is killed while the commit waits for an ACK
                    }
                })
                .start();
        await("the partial transaction")
                .atMost(SOON)
                .until(() -> relays.stream().allMatch(TcpRelay::hasCut));
        for (MySqlServer replica : List.of(servers.get(0), servers.get(2))) {
            await("the applier")
                    .atMost(SOON)
                    .until(() -> !replica.query(
                                    "select trx_id from information_schema.innodb_trx where trx_rows_modified > 10")
                            .isEmpty());
        }
        master.stop();
        relays.forEach(TcpRelay::close);
    }

    private void startServers(Release release, String... options) throws SQLException {
        servers = Concurrently.start(IntStream.rangeClosed(1, 3)
                .<Supplier<MySqlServer>>mapToObj(id -> () -> MySqlServer.start(
                        release,
                        Stream.concat(
                                        Stream.of("--server-id=" + id, "--read-only=0", release.semiSyncPlugins()),
                                        Stream.of(options))
                                .toArray(String[]::new)))
                .toList());
        MySqlServer master = servers.get(0);
        for (MySqlServer replica : servers.subList(1, 3)) {
            replica.run(
                    release.resetBinaryLogs(),
                    "change replication source to source_host = '127.0.0.1', source_port = %d, source_user = '%s', source_password = '%s', source_auto_position = 1, source_ssl = 1"
                            .formatted(HostPort.parse(master.address()).port(), master.user(), master.password()),
                    "start replica",
                    "set global super_read_only = 1");
        }
        String application = MariaDbReplicas.APPLICATION + "@'%'";
        String password = " identified by '" + MariaDbReplicas.PASSWORD + "'";
        master.run(
                "create table documents (id int primary key, body text)",
                "create user " + application + password,
                "grant all on *.* to " + application,
                "create user " + ADMIN + password,
                "grant replication client, replication_slave_admin, system_variables_admin, connection_admin, process, reload on *.* to "
                        + ADMIN);
        for (MySqlServer each : servers) {
            await("the users")
                    .atMost(SOON)
                    .until(() -> each.query(
                                    "select process_priv from mysql.user where user = '" + MariaDbReplicas.ADMIN + "'")
                            .equals("Y"));
        }
    }

    private HeliographGroup startNode() {
        Map<String, Object> login = new HashMap<>(MariaDbReplicas.login(MariaDbReplicas.ADMIN));
        login.put("trust-server-keys", true);
        HeliographGroup group = HeliographGroup.builder()
                .nodes("dc1")
                .topology(Map.of("interval", "1s", "mysql", login, "replication", MariaDbReplicas.replicationLogin()))
                .start();
        group.awaitNewestFormats();
        List<String> addresses = servers.stream().map(MySqlServer::address).toList();
        group.awaitLeader()
                .put(CLUSTER, Map.of("master", addresses.get(0), "servers", addresses))
                .orThrow();
        return group;
    }

    private static JsonNode topology(HeliographNode node) {
        return node.get(CLUSTER + "/topology").body();
    }
}
