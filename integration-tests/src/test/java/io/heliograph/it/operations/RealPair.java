package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.Logins;
import io.heliograph.failover.db.client.MySqlAdmin;
import io.heliograph.failover.db.client.MySqlInspector;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.db.client.ServerError;
import io.heliograph.failover.runtime.AdminConnections;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.MariaDbServer.Series;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.MySqlServer.Release;
import io.heliograph.it.servers.RealServer;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Two MariaDB or two MySQL servers, changed through {@link AdminConnections} by a user with the documented privileges.
 */
final class RealPair implements ServerPair {

    private static final String ALIAS = "orders";
    private static final String INSERT = "insert into numbers values (1)";
    private static final Logins LOGINS =
            server -> new DatabaseLogin(MariaDbReplicas.ADMIN, MariaDbReplicas.PASSWORD, null, true);

    /** A server, and its account with all privileges. */
    private record Server(RealServer process, String address, String jdbcUrl, String user, String password) {}

    /** Null for MariaDB. */
    private final @Nullable Release release;

    private final boolean isMariaDb;
    private final List<Server> servers;
    private final Runnable stop;
    private final DatabaseProbe probe = DatabaseProbe.mysql(LOGINS, LOGINS, Patience.seconds(2));
    private final AdminConnections leader;
    private final AdminConnections otherLeader;
    private final List<CompletableFuture<Boolean>> clients = new ArrayList<>();

    private final List<Connection> held = new ArrayList<>();

    private RealPair(@Nullable Release release, List<Server> servers, Runnable stop) {
        this.release = release;
        this.isMariaDb = release == null;
        this.servers = servers;
        this.stop = stop;
        ReplicationLogin replication =
                new ReplicationLogin(server(1).user(), server(1).password());
        leader = new AdminConnections(probe, alias -> replication);
        otherLeader = new AdminConnections(probe, alias -> replication);
        for (int server = 1; server <= 2; server++) {
            run(
                    server,
                    "set sql_log_bin = 0",
                    "create table numbers (i int)",
                    createUser(MariaDbReplicas.APPLICATION),
                    "grant insert on numbers to " + MariaDbReplicas.APPLICATION + "@'%'");
        }
    }

    static RealPair mariaDb(String... options) throws SQLException {
        return mariaDb(Series.INSTALLED, options);
    }

    static RealPair mariaDb(Series series, String... options) throws SQLException {
        MariaDbReplicas started = MariaDbReplicas.start(series, 2, with(options, "--master-retry-count=2"));
        List<Server> servers = new ArrayList<>();
        for (int number = 1; number <= 2; number++) {
            started.createAdmin(number);
            MariaDbServer each = started.server(number);
            servers.add(new Server(each, each.address(), each.jdbcUrl(), each.user(), each.password()));
        }
        return new RealPair(null, servers, started::close);
    }

    static RealPair mySql(Release release, String... options) throws SQLException {
        String plugins = release.semiSyncPlugins();
        List<MySqlServer> started = Concurrently.start(List.<Supplier<MySqlServer>>of(
                () -> MySqlServer.start(release, with(options, "--server-id=1", plugins)),
                () -> MySqlServer.start(release, with(options, "--server-id=2", plugins))));
        List<Server> servers = new ArrayList<>();
        for (MySqlServer each : started) {
            each.run(
                    "set sql_log_bin = 0",
                    createUser(MariaDbReplicas.ADMIN),
                    "grant replication client, replication_slave_admin, system_variables_admin, connection_admin, process,"
                            + " reload, event, system_user, "
                            + (release == Release.V8_0 ? "set_user_id" : "set_any_definer") + " on *.* to "
                            + MariaDbReplicas.ADMIN
                            + "@'%'",
                    "grant select on performance_schema.user_variables_by_thread to " + MariaDbReplicas.ADMIN);
            servers.add(new Server(each, each.address(), each.jdbcUrl(), each.user(), each.password()));
        }
        return new RealPair(release, servers, () -> started.forEach(MySqlServer::close));
    }

    private static String[] with(String[] options, String... more) {
        return Stream.concat(Stream.of(more), Stream.of(options)).toArray(String[]::new);
    }

    private static String createUser(String name) {
        return "create user " + name + "@'%' identified by '" + MariaDbReplicas.PASSWORD + "'";
    }

    private Server server(int number) {
        return servers.get(number - 1);
    }

    /** The statement that makes a server forget its binary logs and their GTIDs. */
    String resetBinaryLogs() {
        return release == null ? "reset master" : release.resetBinaryLogs();
    }

    private String disableSemiSync(boolean isMaster) {
        // MariaDB's variables have the names of MySQL's older plugins
        return "set global " + Objects.requireNonNullElse(release, Release.V8_0).semiSync(isMaster) + "enabled = 0";
    }

    /**
     * The result of the preflight test whether server 1 could replicate from server 2, with the TLS options of the
     * latter.
     */
    String testReplication(ReplicationLogin login) throws ServerError, IOException {
        try (MySqlInspector master = new MySqlInspector(address(1), probe, () -> login)) {
            master.status();
            return master.testReplicationFrom(address(2), SourceTls.of(read(2))).message();
        }
    }

    /** The users of server 1 that readiness would name while the application is connected. */
    List<String> privilegedUsers() throws SQLException {
        try (Connection idle =
                Jdbc.connect(server(1).jdbcUrl(), MariaDbReplicas.APPLICATION, MariaDbReplicas.PASSWORD)) {
            return leader.inspect(ALIAS, address(1), new Inspection.ReadPrivilegedUsers())
                    .result()
                    .orElseThrow();
        }
    }

    /** Connects to server 1. The user's password is {@link MariaDbReplicas#PASSWORD}. */
    Connection connect(String user) throws SQLException {
        Connection connection = Jdbc.connect(server(1).jdbcUrl(), user, MariaDbReplicas.PASSWORD);
        held.add(connection);
        return connection;
    }

    Outcome<Integer> disconnectWriters() {
        return leader.inspect(ALIAS, address(1), new Inspection.DisconnectWriters());
    }

    <T> T inspect(int server, Inspection<T> inspection) {
        return valueOf(leader.inspect(ALIAS, address(server), inspection));
    }

    /** Runs an operation on server 1, as a leader with this replication login. */
    <T> T executeAs(ReplicationLogin login, Operation<T> operation) {
        leader.release(ALIAS);
        try (AdminConnections other = new AdminConnections(probe, alias -> login)) {
            valueOf(other.readLocked(ALIAS, address(1)));
            return valueOf(other.execute(ALIAS, address(1), operation, () -> true));
        }
    }

    /** Another node's connections, which the caller must close. */
    static DatabaseProbe newNode() {
        return DatabaseProbe.mysql(LOGINS, LOGINS, Patience.seconds(2));
    }

    /** Fences server 1 as a node that probes with this user. */
    void fenceAsNodeWithMonitor(String user) throws ServerError, IOException {
        Logins monitor = _ -> new DatabaseLogin(user, MariaDbReplicas.PASSWORD, null, true);
        try (DatabaseProbe node = DatabaseProbe.mysql(monitor, LOGINS, Patience.seconds(2));
                MySqlAdmin admin = new MySqlAdmin(address(1), node, () -> null)) {
            ServerStatus status = admin.status();
            admin.execute(new Operation.Fence(), () -> true, _ -> status, _ -> SourceTls.unverified(false));
        }
    }

    /** Connects to server 1 until the next {@link #reset}. */
    Connection connectAs(String user, boolean selectsDatabase) throws SQLException {
        String url = server(1).jdbcUrl();
        Connection connection = Jdbc.connect(
                selectsDatabase ? url : url.replaceFirst("(:[0-9]+/)\\w+", "$1"), user, MariaDbReplicas.PASSWORD);
        held.add(connection);
        return connection;
    }

    /** Runs one statement as this user, whose password is {@link MariaDbReplicas#PASSWORD}. */
    List<String> runAs(String user, String sql) throws SQLException {
        return run(1, user, MariaDbReplicas.PASSWORD, List.of(sql));
    }

    String either(String mariaDb, String mySql) {
        return isMariaDb ? mariaDb : mySql;
    }

    /** Runs statements with all privileges, and returns the first column of their results. */
    List<String> run(int number, String... statements) {
        try {
            return run(number, server(number).user(), server(number).password(), List.of(statements));
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private List<String> run(int number, String user, String password, List<String> statements) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Connection connection = Jdbc.connect(server(number).jdbcUrl(), user, password);
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                if (statement.execute(each)) {
                    try (ResultSet rows = statement.getResultSet()) {
                        while (rows.next()) {
                            values.add(rows.getString(1));
                        }
                    }
                }
            }
        }
        return values;
    }

    /** Runs a statement in the background; the result says whether it succeeded. */
    private CompletableFuture<Boolean> client(int server, String user, String password, String sql) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        run(server, user, password, List.of(sql));
                        return true;
                    } catch (SQLException e) {
                        return false;
                    }
                },
                task -> new Thread(task, "client").start());
    }

    private boolean hasProcess(int server, String state) {
        return !run(server, "select id from information_schema.processlist where state like '" + state + "'")
                .isEmpty();
    }

    @Override
    public void reset() {
        leader.release(ALIAS);
        otherLeader.release(ALIAS);
        for (Connection each : held) {
            try {
                each.close();
            } catch (SQLException e) {
                // it has been killed
            }
        }
        held.clear();
        for (int server = 1; server <= 2; server++) {
            if (!server(server).process().isAlive()) {
                start(server);
            }
        }
        String replica = either("slave", "replica");
        for (int server = 1; server <= 2; server++) {
            run(server, disableSemiSync(true));
            if (isMariaDb) {
                run(server, INSERT, "set global binlog_commit_wait_count = 0");
            }
        }
        eventually(() -> assertThat(clients).allMatch(CompletableFuture::isDone));
        for (int server = 1; server <= 2; server++) {
            int number = server;
            // the server releases a backup lock a moment after its connection is closed
            await().ignoreExceptions().pollDelay(Duration.ZERO).untilAsserted(() -> run(number, "stop " + replica));
            run(
                    server,
                    "reset " + replica + " all",
                    disableSemiSync(false),
                    "set global read_only = 0",
                    "set sql_log_bin = 0",
                    "drop event if exists purge_rows",
                    "drop event if exists unused");
        }
        for (int server = 1; server <= 2; server++) {
            run(server, resetBinaryLogs(), either("set global gtid_slave_pos = ''", "do 0"));
        }
        replicateByHand(2, 1);
    }

    @Override
    public void replicateByHand(int server, int source) {
        run(
                server,
                "set global " + either("read_only", "super_read_only") + " = 1",
                either(
                                "change master to master_use_gtid = slave_pos",
                                "change replication source to source_auto_position = 1, source_ssl = 1")
                        + ", %1$s_host = '127.0.0.1', %1$s_port = %2$d, %1$s_user = '%3$s', %1$s_password = '%4$s'"
                                .formatted(
                                        either("master", "source"),
                                        address(source).port(),
                                        server(source).user(),
                                        server(source).password()),
                "start replica");
    }

    @Override
    public HostPort address(int server) {
        return HostPort.parse(server(server).address());
    }

    @Override
    public void eventually(Runnable assertion) {
        await().atMost(Patience.seconds(10))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(assertion::run);
    }

    private static <T> T valueOf(Outcome<T> outcome) {
        return outcome.result().orElseThrow(() -> new AssertionError(outcome));
    }

    @Override
    public ServerStatus read(int server) {
        return valueOf(leader.readLocked(ALIAS, address(server)));
    }

    @Override
    public boolean readReportsLostLock(int server) {
        return leader.readLocked(ALIAS, address(server)).result().isEmpty();
    }

    @Override
    public <T> Outcome<T> execute(int server, Operation<T> operation) {
        return leader.execute(ALIAS, address(server), operation, () -> true);
    }

    @Override
    public void takeLock(int server) {
        valueOf(otherLeader.readLocked(ALIAS, address(server)));
    }

    @Override
    public Set<String> disabledEvents(int server) {
        return valueOf(leader.inspect(ALIAS, address(server), new Inspection.ReadDisabledEvents()));
    }

    @Override
    public CompletableFuture<Boolean> write(int server) {
        CompletableFuture<Boolean> commit =
                client(server, MariaDbReplicas.APPLICATION, MariaDbReplicas.PASSWORD, INSERT);
        clients.add(commit);
        return commit;
    }

    @Override
    public void writeErrantTransaction(int server) {
        run(
                server,
                "set global read_only = 0",
                INSERT,
                "set global " + either("read_only", "super_read_only") + " = 1");
    }

    @Override
    public boolean hasWaitingCommit(int server) {
        return hasProcess(server, "Waiting for semi-sync%");
    }

    @Override
    public void beginLongStatement(int server) {
        clients.add(client(
                server,
                MariaDbReplicas.APPLICATION,
                MariaDbReplicas.PASSWORD,
                "insert into numbers select sleep(600)"));
        eventually(() -> assertThat(hasProcess(server, "User sleep")).isTrue());
    }

    @Override
    public void beginPrivilegedCommit(int server) {
        if (isMariaDb) {
            // the commit waits for a second one, which reset() makes
            run(server, "set global binlog_commit_wait_count = 2, global binlog_commit_wait_usec = 60000000");
        }
        clients.add(client(server, server(server).user(), server(server).password(), INSERT));
    }

    @Override
    public void beginBackup(int server) {
        hold(server, List.of(either("backup stage start", "lock instance for backup")));
    }

    /** Runs statements with all privileges, on a connection that stays open until {@link #reset}. */
    Connection hold(int number, List<String> statements) {
        Server server = server(number);
        try {
            Connection connection = Jdbc.connect(server.jdbcUrl(), server.user(), server.password());
            held.add(connection);
            try (Statement statement = connection.createStatement()) {
                for (String each : statements) {
                    statement.execute(each);
                }
            }
            return connection;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Changes the privileges of a user on one server, even a read-only one. */
    void administer(int server, String... statements) {
        for (String statement : statements) {
            administer(server, statement);
        }
    }

    void administer(int server, String statement) {
        String readOnly = either("read_only", "super_read_only");
        String was = run(server, "select @@global." + readOnly + " + 0").get(0);
        run(
                server,
                "set sql_log_bin = 0",
                "set global " + readOnly + " = 0",
                statement,
                "set global " + readOnly + " = " + was);
    }

    MissingPrivileges missingPrivileges(int server) {
        return valueOf(otherLeader.inspect(ALIAS, address(server), new Inspection.ReadMissingPrivileges()));
    }

    /**
     * Makes the leader log in again. Waits for the end of its old sessions, which a user without privileges could not
     * kill to take the lock.
     */
    void disconnectLeader() {
        leader.release(ALIAS);
        for (int server : List.of(1, 2)) {
            eventually(() ->
                    assertThat(run(server, "select is_free_lock('heliograph')")).containsExactly("1"));
        }
    }

    @Override
    public void stopApplier(int server) {
        run(server, "stop " + either("slave", "replica") + " sql_thread");
    }

    @Override
    public void changeSourceOption(int server) {
        run(
                server,
                "stop replica",
                either("change master to master", "change replication source to source") + "_connect_retry = 1",
                "start replica");
    }

    @Override
    public int rows(int server) {
        return Integer.parseInt(run(server, "select count(*) from numbers").get(0));
    }

    @Override
    public void freeze(int server) {
        server(server).process().pause();
    }

    @Override
    public void thaw(int server) {
        server(server).process().resume();
    }

    @Override
    public void kill(int server) {
        server(server).process().stop();
        leader.release(ALIAS);
    }

    @Override
    public void start(int server) {
        server(server).process().startWithoutWaiting();
        await().atMost(Patience.seconds(90)).ignoreExceptions().untilAsserted(() -> run(server, "do 0"));
    }

    @Override
    public String createEvent(String name, boolean isEnabled) {
        return run(
                        1,
                        "create event " + name + " on schedule every 1 day " + (isEnabled ? "enable" : "disable")
                                + " do do 0",
                        "select concat(database(), '." + name + "')")
                .get(0);
    }

    @Override
    public Set<String> enabledEvents(int server) {
        return Set.copyOf(
                run(
                        server,
                        "select concat(event_schema, '.', event_name) from information_schema.events where status = 'ENABLED'"));
    }

    @Override
    public void close() {
        leader.close();
        otherLeader.close();
        probe.close();
        stop.run();
    }
}
