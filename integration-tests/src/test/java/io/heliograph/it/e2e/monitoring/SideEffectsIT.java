package io.heliograph.it.e2e.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.Logins;
import io.heliograph.failover.db.client.MySqlInspector;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.db.client.ReplicationTest;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.failover.runtime.AdminConnections;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.RelayedServers;
import io.heliograph.it.e2e.RelayedServers.Product;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import io.heliograph.net.HostPort;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What Heliograph leaves in the error logs and counters of healthy servers, and which connections it takes from a full
 * one.
 */
@Tag("standalone")
@Tag("ha")
class SideEffectsIT {

    private static final String CLUSTER = "/v1/clusters/orders";
    private static final Duration SOON = Patience.seconds(30);
    private static final String MONITOR = MariaDbReplicas.MONITOR;

    /** Every periodic read of a node happens within this time. */
    private static final Duration ALL_INSPECTIONS = Duration.ofSeconds(62);

    private final Map<Integer, Path> errorLogs = new HashMap<>();
    private final DatabaseProbe probe =
            DatabaseProbe.mysql(logins(MONITOR), logins(MariaDbReplicas.ADMIN), Patience.seconds(3));
    private final Deque<Connection> clients = new ArrayDeque<>();
    private RelayedServers servers = new RelayedServers(Product.MARIADB);

    private static Logins logins(String user) {
        return server -> new DatabaseLogin(user, MariaDbReplicas.PASSWORD, null, true);
    }

    private void start(Product product, int count, String... options) throws Exception {
        servers = new RelayedServers(product);
        servers.bypassesRelays = true;
        servers.start(
                count,
                Stream.concat(
                                Stream.of(options),
                                Stream.of(
                                        "--log-error=error.log",
                                        servers.either("--log-warnings=2", "--log-error-verbosity=3")))
                        .toArray(String[]::new));
        servers.run(
                1,
                "create user " + MONITOR + " identified by '" + MariaDbReplicas.PASSWORD + "'",
                "grant " + servers.either("slave monitor", "replication client") + " on *.* to " + MONITOR);
        for (String privilege : Flavor.of(servers.query(1, "select @@version")).accountsPrivileges()) {
            servers.run(1, "grant " + privilege + " to " + MariaDbReplicas.ADMIN);
        }
        servers.run(1, "create table ready (i int)");
        for (int server = 1; server <= count; server++) {
            int number = server;
            await().atMost(SOON)
                    .until(() ->
                            !servers.query(number, "show tables like 'ready'").isEmpty());
            errorLogs.put(server, Path.of(servers.query(server, "select @@datadir"), "error.log"));
        }
    }

    @AfterEach
    void stop() throws SQLException {
        probe.close();
        for (Connection client : clients) {
            client.close();
        }
        servers.close();
    }

    @ParameterizedTest
    @EnumSource
    void when_a_cluster_is_idle_while_its_old_master_is_drained_then_no_server_logs_anything(Product product)
            throws Exception {
        start(product, 3);
        try (HeliographGroup group = HeliographGroup.builder()
                .nodes("dc1")
                .topology(RelayedServers.topology())
                .start()) {
            HeliographNode node = group.awaitLeader();
            node.put(CLUSTER, Map.of("master", servers.address(1), "servers", servers.addresses()))
                    .orThrow();
            node.patch(CLUSTER, Map.of("autoFailover", true)).orThrow();
            node.post(CLUSTER + "/switchover", Map.of("candidate", servers.address(2)))
                    .orThrow();
            // a server notices only at its next event that a receiver has gone
            await("the end of its dump thread")
                    .atMost(SOON)
                    .during(Duration.ofSeconds(1))
                    .until(() -> {
                        servers.run(2, "insert into ready values (1)");
                        String dumps =
                                "select id from information_schema.processlist where command like 'Binlog Dump%'";
                        return servers.query(1, dumps).isEmpty()
                                && servers.query(3, dumps).isEmpty();
                    });
            List<String> before = traces();

            await().pollDelay(ALL_INSPECTIONS).forever().until(() -> true);

            assertThat(traces()).filteredOn(line -> !before.contains(line)).isEmpty();
        }
    }

    @Test
    void when_a_node_with_many_connections_shuts_down_then_none_is_aborted() throws Exception {
        start(Product.MARIADB, 1);
        List<String> before = traces();
        List<MySqlInspector> inspectors = new ArrayList<>();
        for (int i = 0; i < 140; i++) {
            inspectors.add(new MySqlInspector(address(1), probe, () -> null));
            inspectors.get(i).status();
        }
        probe.probe(address(1), SOON).join();
        probe.probeOnce(address(1)).join();
        probe.replicas(address(1)).join();

        inspectors.forEach(MySqlInspector::close);
        probe.close();

        await().atMost(SOON).until(() -> status(1, "Threads_connected").equals("1"));
        assertThat(traces()).filteredOn(line -> !before.contains(line)).isEmpty();
    }

    @Test
    void when_a_sql_store_is_closed_then_no_connection_is_aborted() throws Exception {
        start(Product.MARIADB, 1);
        List<String> before = traces();

        useStore(servers.jdbcUrls().get(0), MariaDbReplicas.APPLICATION, MariaDbReplicas.PASSWORD);

        await().atMost(SOON).until(() -> status(1, "Threads_connected").equals("1"));
        assertThat(traces()).filteredOn(line -> !before.contains(line)).isEmpty();
    }

    @Test
    void when_postgresql_is_probed_and_used_as_a_store_then_no_session_is_abandoned() throws Exception {
        try (PostgresServer server = PostgresServer.start();
                Connection console = Jdbc.connect(server.jdbcUrl(), server.user(), server.password())) {
            try (DatabaseProbe postgres = DatabaseProbe.postgresql(
                    address -> new DatabaseLogin(server.user(), server.password(), null, false), SOON)) {
                for (int i = 0; i < 3; i++) {
                    postgres.probe(HostPort.parse(server.address()), Duration.ZERO)
                            .join();
                }
            }
            useStore(server.jdbcUrl(), server.user(), server.password());

            await().atMost(SOON).until(() -> number(console, "select sum(numbackends) from pg_stat_database") == 1);
            assertThat(number(console, "select sum(sessions_abandoned) from pg_stat_database"))
                    .isZero();
        }
    }

    private static void useStore(String url, String user, String password) throws Exception {
        try (StoreAdapter store = JdbcStoreAdapter.open(
                new JdbcSettings("test", new Owner("orders"), url, user, password, SOON, JdbcSettings.DEFAULT_TABLE))) {
            assertThat(store.read("mysql")).isEmpty();
        }
    }

    /** Takes the lock of the login tests on server 1, as another node does. */
    private Connection beginOtherLoginTest() throws SQLException {
        Connection node = Jdbc.connect(
                "jdbc:mariadb://" + servers.address(1) + "/?allowPublicKeyRetrieval=true",
                MariaDbReplicas.ADMIN,
                MariaDbReplicas.PASSWORD);
        clients.add(node);
        assertThat(number(node, "select get_lock('heliograph rehearsal', 0)")).isOne();
        return node;
    }

    @ParameterizedTest
    @EnumSource
    void when_a_switchover_overtakes_the_login_tests_then_none_opens_a_channel_on_the_old_master(Product product)
            throws Exception {
        start(product, 2);
        ReplicationLogin login = new ReplicationLogin(RelayedServers.REPLICATION_USER, MariaDbReplicas.PASSWORD);
        try (AdminConnections admin = new AdminConnections(probe, alias -> login);
                MySqlInspector master = new MySqlInspector(address(1), probe, () -> login)) {
            Connection running = beginOtherLoginTest();
            master.status();
            CompletableFuture<Outcome<ReplicationTest>> waiting = CompletableFuture.supplyAsync(
                    () -> ServerRequest.outcomeOf(() -> master.testReplicationFrom(address(2), SourceTls.UNKNOWN)));
            await().atMost(SOON)
                    .until(() -> number(
                                    running,
                                    "select count(*) from information_schema.processlist where state = 'User lock'")
                            == 1);

            execute(admin, 1, new Operation.Demote());
            execute(admin, 2, new Operation.Promote(0, 0));
            execute(admin, 1, new Operation.Repoint(address(2), GtidSet.NONE, Operation.Acks.ON, true, true));

            assertThat(waiting.get().message()).contains("is no longer the master");
            assertThat(running.isValid(3)).isFalse();
        }
    }

    private void execute(AdminConnections admin, int server, Operation<?> operation) {
        assertThat(admin.readLocked("orders", address(server)).message()).isEmpty();
        assertThat(admin.execute("orders", address(server), operation, () -> true)
                        .message())
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void when_a_node_meets_a_full_server_then_it_holds_the_reserved_connection_only_for_a_probe(Product product)
            throws Exception {
        int port = FreePorts.next();
        start(
                product,
                1,
                "--max-connections=12",
                "--loose-extra-port=" + port,
                "--loose-admin-address=127.0.0.1",
                "--loose-admin-port=" + port);
        try (MySqlInspector inspector = new MySqlInspector(address(1), probe, () -> null)) {
            inspector.status();
            assertThat(inspector.hasAdminPort()).isTrue();
        }
        Connection console = servers.connect(1);
        clients.add(console);
        Callable<Long> connections =
                () -> number(console, "select count(*) from information_schema.processlist where host like '%:%'");
        await().atMost(SOON).until(connections, count -> count == 1);
        String url = servers.jdbcUrls().get(0);
        while (clients.size() < 12) {
            clients.add(Jdbc.connect(url, MariaDbReplicas.APPLICATION, MariaDbReplicas.PASSWORD));
        }
        AtomicBoolean isManaged = new AtomicBoolean();
        Queue<ServerRequest<Boolean>> due = new ConcurrentLinkedQueue<>();
        probe.onMaintenanceDue(server -> isManaged.get(), (server, request) -> due.add(request));
        Callable<Boolean> isProbed = () -> {
            boolean hasSucceeded = probe.probe(address(1), Duration.ofHours(1))
                    .handle((status, failure) -> failure == null)
                    .join();
            while (!due.isEmpty()) {
                due.remove().send();
            }
            return hasSucceeded;
        };

        assertThat(isProbed.call()).isFalse();
        await("the reserved connection of a server that is only monitored")
                .atMost(SOON)
                .until(connections, count -> count == 12);

        isManaged.set(true);
        await("the probe, and the connection for a fence")
                .atMost(SOON)
                .during(Duration.ofSeconds(3))
                .until(() -> isProbed.call() && connections.call() == 14);
        servers.connect(1, port).close();

        clients.removeLast().close();
        await("the return of the reserved connection")
                .atMost(SOON)
                .during(Duration.ofSeconds(3))
                .until(() -> isProbed.call() && connections.call() == 12);
        try (AdminConnections admin = new AdminConnections(probe, alias -> null)) {
            assertThat(admin.readLocked("orders", address(1)).message()).isEmpty();
            assertThat(admin.execute("orders", address(1), new Operation.Fence(), () -> true)
                            .state())
                    .isEqualTo(Outcome.State.OK);
        }
    }

    private HostPort address(int server) {
        return HostPort.parse(servers.address(server));
    }

    private String log(int server) throws IOException {
        return Files.readString(errorLogs.get(server), StandardCharsets.ISO_8859_1);
    }

    /** The lines of all error logs, and the counters of aborted connections. */
    private List<String> traces() throws IOException, SQLException {
        List<String> lines = new ArrayList<>();
        for (int server : errorLogs.keySet()) {
            log(server).lines().forEach(line -> lines.add(server + ": " + line));
            for (String counter : List.of("Aborted_clients", "Aborted_connects")) {
                lines.add(server + ": " + counter + " = " + status(server, counter));
            }
        }
        return lines;
    }

    private String status(int server, String variable) throws SQLException {
        return servers.query(
                server,
                "select variable_value from %s_schema.global_status where variable_name = '%s'"
                        .formatted(servers.either("information", "performance"), variable));
    }

    private static long number(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            rows.next();
            return rows.getLong(1);
        }
    }
}
