package io.heliograph.it.traffic;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.HaProxy;
import io.heliograph.it.servers.MariaDbServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The servers of one data centre, in a network namespace of their own. */
final class DataCentre implements AutoCloseable {

    static final int DATABASE_PORT = 3306;
    private static final int PROXY_PORT = 3307;

    /** Account of the applications; it cannot write to a read-only server. */
    static final String APPLICATION = "application";

    static final String PASSWORD = "only-for-tests";

    private static final String ADMIN_OPTIONS = "?connectTimeout=2000&socketTimeout=15000";

    private final int number;
    private final List<String> inside;
    private final MariaDbServer database;
    private final ConsulServer consul;
    private @Nullable HaProxy proxy;

    /**
     * @param namespaces prefix of the names of the namespaces
     * @param number from 1
     * @param options more options of MariaDB
     */
    DataCentre(String namespaces, int number, List<String> options) throws SQLException {
        this.number = number;
        inside = List.of("ip", "netns", "exec", namespaces + "-" + id(number));
        consul = ConsulServer.startAt(inside, host(number), id(number))
                .orElseThrow(() -> new IllegalStateException("needs consul"));
        List<String> all = new ArrayList<>(options);
        all.addAll(List.of("--server-id=" + number, "--log-bin", "--log-slave-updates", "--binlog-format=row"));
        database = MariaDbServer.startAt(inside, host(number), DATABASE_PORT, all.toArray(new String[0]));
        run(
                "reset master",
                "set sql_log_bin = 0",
                "create user helio@'%' identified by 'observe'",
                "grant slave monitor, replication slave, replication slave admin, replication master admin, read only admin, binlog monitor,"
                        + " connection admin, process, reload on *.* to helio@'%'",
                "create user " + APPLICATION + "@'%' identified by '" + PASSWORD + "'",
                "grant select, insert on heliograph.* to " + APPLICATION + "@'%'",
                "create table heliograph.traffic (centre int, number int, server int, sent bigint, at bigint, primary key (centre, number))");
    }

    static String id(int number) {
        return "dc" + number;
    }

    static String host(int number) {
        return "10.77." + number + ".2";
    }

    int number() {
        return number;
    }

    /** Command prefix that runs a command in the namespace. */
    List<String> inside() {
        return inside;
    }

    MariaDbServer database() {
        return database;
    }

    ConsulServer consul() {
        return consul;
    }

    /** Listens for applications in {@link #proxyAddress}. */
    void startProxy(String configuration) {
        proxy = HaProxy.start(inside, configuration, java.util.Map.of());
    }

    /** Null before {@link #startProxy}. */
    @Nullable
    HaProxy proxy() {
        return proxy;
    }

    String proxyAddress() {
        return host(number) + ":" + PROXY_PORT;
    }

    // ---- administration of the database

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(database.jdbcUrl() + ADMIN_OPTIONS, database.user(), database.password());
    }

    void run(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        }
    }

    /** The first column of the first row; empty without one. */
    String query(String sql, String column) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            String value = rows.next() ? rows.getString(column) : "";
            return value == null ? "" : value;
        }
    }

    /** Waits until the database has applied everything up to this GTID. */
    void awaitApplied(String position) throws SQLException {
        String result = query("select master_gtid_wait('" + position + "', 10) as result", "result");
        if (!result.equals("0")) {
            throw new IllegalStateException(this + " has not applied " + position + " after 10 s");
        }
    }

    /**
     * A row that an application wrote.
     *
     * @param sentMicros when the application sent it
     * @param atMicros when the server executed it
     */
    record Row(int centre, int number, int server, long sentMicros, long atMicros) {}

    List<Row> rows() throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("select centre, number, server, sent, at from traffic")) {
            List<Row> all = new ArrayList<>();
            while (rows.next()) {
                all.add(new Row(rows.getInt(1), rows.getInt(2), rows.getInt(3), rows.getLong(4), rows.getLong(5)));
            }
            return all;
        }
    }

    @Override
    public String toString() {
        return id(number);
    }

    @Override
    public void close() {
        HaProxy running = proxy;
        if (running != null) {
            running.close();
        }
        database.close();
        consul.close();
    }
}
