package io.heliograph.it.e2e;

import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.MariaDbServer.Series;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.MySqlServer.Release;
import io.heliograph.it.servers.RealServer;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A master and its asynchronous replicas, with the default timeouts. Each server starts read-only after a crash, as the
 * documentation asks for. Nodes, replicas and applications reach a server through a relay, which is its network; the
 * test's own statements bypass that. Servers are numbered from 1, the initial master.
 */
public final class RelayedServers implements AutoCloseable {

    /** The user with which Heliograph repoints replicas. */
    public static final String REPLICATION_USER = "replicator";

    public enum Product {
        MARIADB,
        MYSQL_8_4
    }

    private record Server(RealServer process, String address, String url, String user, String password) {}

    private final Product product;
    private final List<Server> servers = new ArrayList<>();
    private final List<TcpRelay> relays = new ArrayList<>();
    private List<String> options = List.of();

    /** Precedes the command line of each MariaDB server. */
    public List<String> commandPrefix = List.of();

    /**
     * Whether {@link #address} is the server's own, so that its {@link #network} has no effect. Set it before
     * {@link #start}.
     */
    public boolean bypassesRelays;

    /** Of each MariaDB server. Set it before {@link #start}. */
    public Series series = Series.INSTALLED;

    public RelayedServers(Product product) {
        this.product = product;
    }

    /** @param extraOptions for the command line of each server */
    public void start(int count, String... extraOptions) throws SQLException, IOException {
        options = List.of(extraOptions);
        List<RealServer> processes = Concurrently.start(IntStream.rangeClosed(1, count)
                .<Supplier<RealServer>>mapToObj(number -> () -> launch(number))
                .toList());
        processes.forEach(process -> servers.add(describe(process)));
        for (int number = 1; number <= count; number++) {
            prepare(number);
            relays.add(relayTo(number, FreePorts.next()));
        }
        String change = either(
                "change master to master_host = '127.0.0.1', master_port = %d, master_user = '%s', master_password = '%s',"
                        + " master_use_gtid = slave_pos",
                "change replication source to source_host = '127.0.0.1', source_port = %d, source_user = '%s',"
                        + " source_password = '%s', source_auto_position = 1, source_ssl = 1");
        for (int number = 2; number <= count; number++) {
            run(
                    number,
                    change.formatted(
                            Integer.parseInt(address(1).split(":")[1]),
                            server(1).user(),
                            server(1).password()),
                    "start replica");
        }
        run(1, "set global read_only = 0");
    }

    private RealServer launch(int number) {
        String id = "--server-id=" + number;
        String[] ofMariaDb = withOptions(id, "--log-bin", "--log-slave-updates");
        if (!commandPrefix.isEmpty()) {
            return MariaDbServer.startAt(series, commandPrefix, "127.0.0.1", FreePorts.next(), ofMariaDb);
        }
        return product == Product.MARIADB
                ? MariaDbServer.start(series, ofMariaDb)
                : MySqlServer.start(Release.V8_4, withOptions(id, Release.V8_4.semiSyncPlugins()));
    }

    private String[] withOptions(String... own) {
        return Stream.concat(Stream.of(own), options.stream()).toArray(String[]::new);
    }

    private static Server describe(RealServer process) {
        if (process instanceof MariaDbServer server) {
            return new Server(server, server.address(), server.jdbcUrl(), server.user(), server.password());
        }
        MySqlServer server = (MySqlServer) process;
        return new Server(server, server.address(), server.jdbcUrl(), server.user(), server.password());
    }

    /** Leaves a server read-only, with the accounts, and without any transaction. */
    private void prepare(int number) throws SQLException, IOException {
        String password = "@'%' identified by '" + MariaDbReplicas.PASSWORD + "'";
        String privileges = either(
                "slave monitor, replication slave admin, replication master admin, read only admin, connection admin,"
                        + " binlog monitor, set user, binlog admin",
                "replication client, replication_slave_admin, system_variables_admin, connection_admin, system_user");
        String readOnly = "set global " + either("read_only", "super_read_only") + " = 1";
        run(
                number,
                "create user " + MariaDbReplicas.ADMIN + password,
                "grant " + privileges + ", event, process, reload, references on *.* to " + MariaDbReplicas.ADMIN
                        + "@'%'",
                "create user " + MariaDbReplicas.APPLICATION + password,
                "grant all on " + query(number, "select database()") + ".* to " + MariaDbReplicas.APPLICATION + "@'%'",
                "create user " + REPLICATION_USER + password,
                "grant replication slave on *.* to " + REPLICATION_USER + "@'%'",
                either("reset master", Release.V8_4.resetBinaryLogs()),
                readOnly);
        Files.writeString(
                Path.of(query(number, "select @@global.init_file")), readOnly + ";\n", StandardOpenOption.APPEND);
    }

    private TcpRelay relayTo(int number, int port) {
        return TcpRelay.start(port, Integer.parseInt(server(number).address().split(":")[1]));
    }

    private Server server(int number) {
        return servers.get(number - 1);
    }

    public String either(String mariaDb, String mySql) {
        return product == Product.MARIADB ? mariaDb : mySql;
    }

    public RealServer process(int number) {
        return server(number).process();
    }

    public TcpRelay network(int number) {
        return relays.get(number - 1);
    }

    public String address(int number) {
        return bypassesRelays
                ? server(number).address()
                : "127.0.0.1:" + network(number).port();
    }

    public List<String> addresses() {
        return IntStream.rangeClosed(1, servers.size()).mapToObj(this::address).toList();
    }

    /** For applications. */
    public List<String> jdbcUrls() {
        return IntStream.rangeClosed(1, servers.size())
                .mapToObj(number -> server(number).url().replace(server(number).address(), address(number)))
                .toList();
    }

    /** For an application that a firewall admits while the {@link #network} is frozen. */
    public List<String> directJdbcUrls() {
        return servers.stream().map(Server::url).toList();
    }

    /** The section {@code topology} of a node's configuration. */
    public static Map<String, Object> topology() {
        Map<String, Object> login = new HashMap<>(MariaDbReplicas.login(MariaDbReplicas.ADMIN));
        login.put("trust-server-keys", true);

        return Map.of("interval", "1s", "mysql", login, "replication", MariaDbReplicas.login(REPLICATION_USER));
    }

    /** Sends SIGKILL. Afterwards, its address refuses connections. */
    public void kill(int number) {
        server(number).process().stop();
        network(number).close();
    }

    /** Sends SIGSTOP, and silences its address, as if its host had lost power. */
    public void silence(int number) {
        server(number).process().pause();
        network(number).freeze();
    }

    /** Starts a killed server, and returns when its address accepts connections. */
    public void startAgain(int number) {
        server(number).process().startWithoutWaiting();
        await("server " + number)
                .atMost(Patience.seconds(90))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions()
                .until(() -> query(number, "select @@global.read_only").equals("1"));
        relays.set(number - 1, relayTo(number, network(number).port()));
    }

    /** Replaces a server with one that has no source, as if restored from a backup that predates every transaction. */
    public void restore(int number) throws SQLException, IOException {
        kill(number);
        server(number).process().close();
        // it would skip the transactions that have its own server_id
        servers.set(number - 1, describe(launch(number + servers.size())));
        prepare(number);
        relays.set(number - 1, relayTo(number, network(number).port()));
    }

    /** Leaves a replica with its data and position, but without its binary logs, as after a clone or a restore. */
    public void eraseBinaryLogs(int number) throws SQLException {
        if (product == Product.MARIADB) {
            run(number, "stop replica sql_thread", "reset master", "start replica sql_thread");
        } else {
            run(number, "flush binary logs");
            run(number, "purge binary logs to '" + query(number, "show binary log status") + "'");
        }
    }

    public Connection connect(int number) throws SQLException {
        return Jdbc.connect(
                server(number).url(), server(number).user(), server(number).password());
    }

    /** Connects to another port of the server. */
    public Connection connect(int number, int port) throws SQLException {
        Server server = server(number);
        return Jdbc.connect(
                server.url().replace(server.address(), "127.0.0.1:" + port), server.user(), server.password());
    }

    public void run(int number, String... statements) throws SQLException {
        try (Connection connection = connect(number);
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** For a server whose databases a clone has dropped. */
    public void runWithoutDatabase(int number, String sql) throws SQLException {
        Server server = server(number);
        try (Connection connection = Jdbc.connect(
                        server.url().replaceFirst("/\\w+(?=\\?|$)", "/"), server.user(), server.password());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Returns the first column of the first row; empty if there is no row. */
    public String query(int number, String sql) throws SQLException {
        try (Connection connection = connect(number);
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            return result.next() ? result.getString(1) : "";
        }
    }

    /** Returns a column of {@code SHOW REPLICA STATUS}, by MySQL's name; empty for a server without a source. */
    public String replicaStatus(int number, String column) throws SQLException {
        try (Connection connection = connect(number);
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("show replica status")) {
            return result.next()
                    ? result.getString(either(column.replace("Replica", "Slave").replace("Source", "Master"), column))
                    : "";
        }
    }

    @Override
    public void close() {
        relays.forEach(TcpRelay::close);
        servers.forEach(server -> server.process().close());
    }
}
