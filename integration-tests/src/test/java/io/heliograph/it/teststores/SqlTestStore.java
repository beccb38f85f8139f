package io.heliograph.it.teststores;

import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.it.watch.KeyReader;
import java.net.URI;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A MariaDB or PostgreSQL, with its administrator's account. */
public final class SqlTestStore implements TestStore {

    private final String name;
    private final RealServer server;
    private final String url;
    private final Map<String, Object> config;

    private SqlTestStore(String name, RealServer server, String url, Map<String, Object> config) {
        this.name = name;
        this.server = server;
        this.url = url;
        this.config = config;
    }

    public static SqlTestStore mariaDb(String name) {
        MariaDbServer server = MariaDbServer.start();
        return new SqlTestStore(name, server, server.jdbcUrl(), Stores.jdbc(name, server));
    }

    public static SqlTestStore postgres(String name) {
        PostgresServer server = PostgresServer.start();
        return new SqlTestStore(name, server, server.jdbcUrl(), Stores.jdbc(name, server));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public RealServer server() {
        return server;
    }

    @Override
    public int port() {
        return URI.create(url.substring("jdbc:".length())).getPort();
    }

    @Override
    public Map<String, Object> config(int throughPort) {
        Map<String, Object> through = new TreeMap<>(config);
        through.put("url", url.replace(":" + port() + "/", ":" + throughPort + "/"));
        return through;
    }

    private Connection connect() throws SQLException {
        return Jdbc.connect(url, String.valueOf(config.get("user")), String.valueOf(config.get("password")));
    }

    @Override
    public KeyReader reader(String head) {
        return SqlReader.server(url, String.valueOf(config.get("user")), String.valueOf(config.get("password")), head);
    }

    @Override
    public List<BackupEntry> backup() throws SQLException {
        List<BackupEntry> rows = new ArrayList<>();
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("select store_key, store_value, revision from kv_store")) {
            while (result.next()) {
                rows.add(new BackupEntry(result.getString(1), result.getString(2), result.getLong(3)));
            }
        }
        return rows;
    }

    @Override
    public void restore(List<BackupEntry> backup) throws SQLException {
        try (Connection connection = connect()) {
            connection.setAutoCommit(false);
            delete(connection, "delete from kv_store");
            insert(connection, backup);
            connection.commit();
        }
    }

    @Override
    public void overwrite(List<BackupEntry> backup) throws SQLException {
        try (Connection connection = connect()) {
            connection.setAutoCommit(false);
            for (BackupEntry entry : backup) {
                delete(connection, "delete from kv_store where store_key = '" + entry.path() + "'");
            }
            insert(connection, backup);
            connection.commit();
        }
    }

    private static void insert(Connection connection, List<BackupEntry> backup) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(
                "insert into kv_store (store_key, store_value, last_updated, revision) values (?, ?,"
                        + " current_timestamp, ?)")) {
            for (BackupEntry entry : backup) {
                insert.setString(1, entry.path());
                insert.setString(2, entry.value());
                insert.setLong(3, entry.revision());
                insert.executeUpdate();
            }
        }
    }

    @Override
    public void wipe() throws SQLException {
        try (Connection connection = connect()) {
            delete(connection, "delete from kv_store");
        }
    }

    private static void delete(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate(sql);
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
