package io.heliograph.it.e2e.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.SharedGroup;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Applications take all connections of every server of a semi-sync cluster, so that no new master has room for a
 * replica.
 */
@Tag("ha")
class FullServerIT {

    private static final Duration SOON = Patience.seconds(30);
    private static final String CLUSTER = "/v1/clusters/orders";
    private static final int LIMIT = 40;
    private static final String INIT_CONNECT = "set @operator = 'a;b'";

    @RegisterExtension
    static final SharedGroup NODES =
            new SharedGroup(() -> HeliographGroup.builder().topology(RelayedServers.topology()));

    private final List<ConnectionStorm> storms = new ArrayList<>();

    /** The test's own connections, opened before the storms. */
    private final Map<Integer, Connection> consoles = new HashMap<>();

    private RelayedServers servers;
    private HeliographGroup group;

    private void start(Product product, String... options) throws Exception {
        servers = new RelayedServers(product);
        servers.start(3, options);
        servers.run(1, "create table numbers (i int primary key)");
        group = NODES.get();
        HeliographNode leader = group.awaitLeader();
        leader.put(CLUSTER, Map.of("master", servers.address(1), "servers", servers.addresses()))
                .orThrow();
        CliResult result = cli("cluster", "configure", "orders", "--auto-failover", "--prefer", servers.address(2));
        assertThat(result.exitCode()).as("%s", result).isZero();
        for (int server = 1; server <= 3; server++) {
            consoles.put(server, servers.connect(server));
            run(server, "set global max_connections = " + LIMIT);
        }
        awaitProtection(1, 2);
        servers.directJdbcUrls().forEach(url -> storms.add(ConnectionStorm.start(url)));
        storms.forEach(ConnectionStorm::awaitRefusals);
    }

    @AfterEach
    void stop() throws Exception {
        servers.close();
        endStorms();
        for (Connection console : consoles.values()) {
            console.close();
        }
    }

    private void endStorms() throws Exception {
        for (ConnectionStorm storm : storms) {
            storm.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void when_all_servers_are_full_then_the_status_says_so_and_a_switchover_works(Product product) throws Exception {
        start(product, "--init-connect=" + INIT_CONNECT);
        Map<String, Object> dryRun = Map.of("candidate", servers.address(2), "dryRun", true);
        for (HeliographNode node : group.nodes()) {
            assertThat(node.post(CLUSTER + "/switchover", dryRun).orThrow().get("blockers"))
                    .isEmpty();
            eventually("the conditions", () -> {
                JsonNode conditions = node.get(CLUSTER + "/topology").orThrow().path("conditions");
                assertThat(conditions).allMatch(each -> each.toString().contains("too-many-connections"));
                assertThat(conditions.findValuesAsText("severity")).containsExactly("critical", "warning", "warning");
            });
        }
        assertThat(cli("status").toString())
                .contains("Applications cannot open new connections", "refuses clients with error 1040");

        group.awaitLeader()
                .post(CLUSTER + "/switchover", Map.of("candidate", servers.address(2)))
                .orThrow();

        awaitProtection(2, 2);
        assertNeverCommittedAlone(2);
        String clients = "select count(*) from information_schema.processlist where user = '"
                + MariaDbReplicas.APPLICATION + "'";
        assertThat(Integer.parseInt(query(2, clients))).isLessThan(LIMIT);
        awaitSettings(2, INIT_CONNECT);
        endStorms();
        await("the end of the conditions")
                .atMost(SOON.multipliedBy(2))
                .until(() -> topology().path("conditions").isEmpty());
    }

    @ParameterizedTest
    @EnumSource
    void when_a_full_master_dies_then_the_replica_and_the_old_master_connect_to_a_full_successor(Product product)
            throws Exception {
        start(product);

        servers.kill(1);

        awaitProtection(2, 1);
        assertNeverCommittedAlone(2);
        storms.get(0).close();
        servers.startAgain(1);
        awaitProtection(2, 2);

        storms.get(2).close();
        servers.kill(3);
        awaitProtection(2, 1);
        storms.get(1).awaitRefusals();
        servers.startAgain(3);
        awaitProtection(2, 2);
        awaitSettings(2, "");
    }

    @ParameterizedTest
    @EnumSource
    void when_a_full_master_returns_from_a_partition_with_a_waiting_commit_then_it_is_fenced(Product product)
            throws Exception {
        start(product);
        servers.network(1).freeze();
        CompletableFuture<Boolean> isAcknowledged = CompletableFuture.supplyAsync(() -> {
            try {
                run(1, "insert into numbers values (1)");
                return true;
            } catch (SQLException e) {
                return false;
            }
        });
        awaitProtection(2, 1);

        servers.network(1).heal();

        assertThat(isAcknowledged).succeedsWithin(SOON).isEqualTo(false);
        endStorms();
        eventually(
                "the fence",
                () -> assertThat(servers.query(1, "select @@global.read_only")).isEqualTo("1"));
    }

    @ParameterizedTest
    @EnumSource
    void when_the_leader_dies_while_the_limit_is_raised_then_the_settings_are_restored(Product product)
            throws Exception {
        start(product, "--init-connect=" + INIT_CONNECT);
        HeliographNode leader = group.awaitLeader();
        run(3, "stop replica io_thread");
        run(1, "set global max_connections = " + (LIMIT - 5));
        // without an applier, the leader leaves the retry interval alone, and waits in vain for the next attempt
        run(3, "stop replica");
        run(
                3,
                servers.either(
                        "change master to master_connect_retry = 600",
                        "change replication source to source_connect_retry = 600"));
        // the receiver can slip in while the leader has raised the limit for its own login
        await("a refused receiver").atMost(SOON).until(() -> {
            run(3, "stop replica io_thread");
            run(3, "start replica io_thread");
            run(3, "do sleep(0.3)");
            return query(3, "select count(*) from information_schema.processlist where state like 'Connecting to%'")
                    .equals("1");
        });
        String isRaised = "select @@global.max_connections > " + LIMIT;
        await("a raised limit")
                .atMost(SOON)
                .pollInterval(Duration.ofMillis(20))
                .during(Duration.ofMillis(400))
                .until(() -> query(1, isRaised).equals("1"));

        leader.kill9();

        run(3, "stop replica");
        assertThat(query(1, isRaised)).isEqualTo("1");
        endStorms();
        await("the operator's settings")
                .atMost(SOON.plusMinutes(1))
                .until(() -> settings(1).equals((LIMIT - 5) + INIT_CONNECT));
    }

    private void awaitProtection(int master, int replicas) {
        eventually("the protection", () -> {
            JsonNode topology = topology();
            assertThat(topology.path("master").asText()).as("%s", topology).isEqualTo(servers.address(master));
            assertThat(topology.at("/monitoring/protected").asBoolean())
                    .as("%s", topology)
                    .isTrue();
            assertThat(topology.at("/monitoring/semiSyncSet"))
                    .as("%s", topology)
                    .hasSize(replicas);
            assertThat(topology.at("/lastOperation/phase").asText("done")).isEqualTo("done");
            assertThat(query(master, "show global status like 'Rpl_semi_sync_%_clients'"))
                    .isEqualTo(Integer.toString(replicas));
        });
    }

    private void assertNeverCommittedAlone(int master) {
        for (HeliographNode node : group.nodes()) {
            assertThat(node.log()).doesNotContain(servers.address(master) + " gets no semi-sync ACKs");
        }
    }

    private void awaitSettings(int server, String initConnect) {
        eventually("the operator's settings", () -> assertThat(settings(server)).isEqualTo(LIMIT + initConnect));
    }

    private String settings(int server) throws SQLException {
        return query(server, "select concat(@@global.max_connections, @@global.init_connect)");
    }

    private CliResult cli(String... arguments) {
        return Distribution.cli(
                List.of(arguments),
                Map.of("HELIOGRAPH_ENDPOINTS", group.awaitLeader().httpUri().toString()));
    }

    private JsonNode topology() {
        return group.awaitLeader().get(CLUSTER + "/topology").orThrow();
    }

    private void run(int server, String sql) throws SQLException {
        try (Statement statement = consoles.get(server).createStatement()) {
            statement.execute(sql);
        }
    }

    /** Returns the last column of the first row. */
    private String query(int server, String sql) throws SQLException {
        try (Statement statement = consoles.get(server).createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            result.next();
            return result.getString(result.getMetaData().getColumnCount());
        }
    }

    private static void eventually(String what, ThrowingRunnable assertion) {
        await(what).atMost(SOON).pollInterval(Duration.ofMillis(250)).untilAsserted(assertion);
    }
}
