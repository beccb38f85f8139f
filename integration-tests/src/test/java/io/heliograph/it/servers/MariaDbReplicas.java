package io.heliograph.it.servers;

import io.heliograph.it.servers.MariaDbServer.Series;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * MariaDB servers that replicate from the first one. The user {@value #MONITOR} may probe them. Servers are numbered
 * from 1.
 */
public final class MariaDbReplicas implements AutoCloseable {

    public static final String MONITOR = "helio";
    public static final String ADMIN = "reparent";
    public static final String APPLICATION = "shop";
    public static final String PASSWORD = "observe";

    private final List<MariaDbServer> servers = new ArrayList<>();

    private final Series series;
    private final List<String> moreOptions;

    private MariaDbReplicas(Series series, List<String> moreOptions) {
        this.series = series;
        this.moreOptions = moreOptions;
    }

    public static MariaDbReplicas start(int count, String... moreOptions) throws SQLException {
        return start(Series.INSTALLED, count, moreOptions);
    }

    public static MariaDbReplicas start(Series series, int count, String... moreOptions) throws SQLException {
        ServerBinaries.requireMariaDbForFailover(series);
        MariaDbReplicas replicas = new MariaDbReplicas(series, List.of(moreOptions));
        replicas.servers.addAll(Concurrently.start(IntStream.rangeClosed(1, count)
                .<Supplier<MariaDbServer>>mapToObj(
                        number -> () -> MariaDbServer.start(series, replicas.options(number)))
                .toList()));
        for (int number = 1; number <= count; number++) {
            replicas.configure(number);
        }
        return replicas;
    }

    /** A login in the configuration of a node, for one of the users of this class. */
    public static Map<String, String> login(String user) {
        return login(user, PASSWORD);
    }

    /** The login of a user with the privilege REPLICATION SLAVE. */
    public static Map<String, String> replicationLogin() {
        return login(Databases.USER, Databases.PASSWORD);
    }

    private static Map<String, String> login(String user, String password) {
        Path file = TestDirectory.create("login").path().resolve("password");
        try {
            return Map.of(
                    "user",
                    user,
                    "password-file",
                    Files.writeString(file, password + "\n").toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts one more replica of the first server. */
    public void add() throws SQLException {
        int number = servers.size() + 1;
        servers.add(MariaDbServer.start(series, options(number)));
        configure(number);
    }

    private void configure(int number) throws SQLException {
        createUser(number);
        if (number > 1) {
            repoint(number, 1);
        }
    }

    public MariaDbServer server(int number) {
        return servers.get(number - 1);
    }

    public void run(int number, String... statements) throws SQLException {
        MariaDbServer server = server(number);
        try (Connection connection = Jdbc.connect(server.jdbcUrl(), server.user(), server.password());
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** Returns the first column of the first row; empty if there is no row. */
    public String query(int number, String sql) throws SQLException {
        MariaDbServer server = server(number);
        try (Connection connection = Jdbc.connect(server.jdbcUrl(), server.user(), server.password());
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            return result.next() ? result.getString(1) : "";
        }
    }

    private String[] options(int number) {
        List<String> options = new ArrayList<>(List.of(
                "--server-id=" + number,
                "--log-bin",
                "--log-slave-updates",
                "--slave-net-timeout=12",
                "--max-connections=25"));
        options.addAll(moreOptions);
        return options.toArray(String[]::new);
    }

    private void createUser(int number) throws SQLException {
        run(number, "reset master");
        run(
                number,
                "set sql_log_bin = 0",
                "create user " + MONITOR + "@'%' identified by '" + PASSWORD + "'",
                "grant slave monitor on *.* to " + MONITOR + "@'%'");
    }

    /** Creates a user who cannot write to a read-only server, on all servers. */
    public void createApplication() throws SQLException {
        run(
                1,
                "create user " + APPLICATION + "@'%' identified by '" + PASSWORD + "'",
                "grant all on " + Databases.NAME + ".* to " + APPLICATION + "@'%'");
    }

    /** Grants the monitoring user the privileges for switchover and failover. */
    public void grantAdminPrivileges(int number) throws SQLException {
        run(
                number,
                "set sql_log_bin = 0",
                "grant replication slave admin, replication master admin, read only admin, connection admin, process, binlog monitor, event, set user, binlog admin,"
                        + " reload, references on *.* to " + MONITOR
                        + "@'%'");
    }

    /** Creates a separate user for switchover and failover, and lets the monitoring user see blocked commits. */
    public void createAdmin(int number) throws SQLException {
        run(
                number,
                "set sql_log_bin = 0",
                "grant process on *.* to " + MONITOR + "@'%'",
                "create user " + ADMIN + "@'%' identified by '" + PASSWORD + "'",
                "grant slave monitor, replication slave admin, replication master admin, read only admin, connection admin, process, binlog monitor,"
                        + " event, set user, binlog admin, reload, references on *.* to " + ADMIN
                        + "@'%'");
    }

    /** Starts an empty server at the address of another one, which is killed. */
    public void replace(int number) throws SQLException {
        int port = Integer.parseInt(server(number).address().split(":")[1]);
        server(number).close();
        servers.set(number - 1, MariaDbServer.startAt(series, List.of(), "127.0.0.1", port, options(number)));
        createUser(number);
    }

    public void repoint(int replica, int source) throws SQLException {
        run(
                replica,
                "stop slave",
                "change master to master_host='127.0.0.1', master_port=%s, master_user='%s', master_password='%s', master_use_gtid=slave_pos, master_connect_retry=1"
                        .formatted(
                                server(source).address().split(":")[1],
                                server(source).user(),
                                server(source).password()),
                "start slave",
                "set global read_only = 1");
    }

    public void promote(int number) throws SQLException {
        run(number, "stop slave", "reset slave all", "set global read_only = 0");
    }

    @Override
    public void close() {
        servers.forEach(MariaDbServer::close);
    }
}
