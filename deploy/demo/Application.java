import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The quickstart's application. It never talks to Heliograph: it reads the master from a key in the SQLite store of one
 * data centre.
 *
 * <pre>
 * Application STORE write DIRECTORY    inserts rows until it is killed, and prints each interruption
 * Application STORE verify DIRECTORY   exits with 1 if the master lacks an acknowledged row
 * Application STORE query SQL...       runs statements in the store, and prints the first column
 * </pre>
 *
 * The directory has the files {@code password} and {@code acknowledged}, with the id of one row on each line.
 */
public final class Application {

    private static final long WRITE_INTERVAL_MILLIS = 20;

    public static void main(String[] arguments) throws IOException, InterruptedException {
        try (Connection store = DriverManager.getConnection("jdbc:sqlite:" + arguments[0])) {
            switch (arguments[1]) {
                case "write" -> write(store, Path.of(arguments[2]));
                case "verify" -> verify(store, Path.of(arguments[2]));
                default -> {
                    for (String sql : List.of(arguments).subList(2, arguments.length)) {
                        query(store, sql).forEach(System.out::println);
                    }
                }
            }
        } catch (SQLException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }

    private static void write(Connection store, Path directory) throws IOException, InterruptedException {
        Path file = directory.resolve("acknowledged");
        try (PrintWriter acknowledged = new PrintWriter(Files.newBufferedWriter(file), true)) {
            Connection connection = null;
            String connected = "";
            String lastMaster = null;
            long lastNanos = 0;
            boolean hasFailed = false;
            // Every attempt has a new id, because a failed insert may have been committed.
            for (long id = System.currentTimeMillis(); ; id++) {
                Thread.sleep(WRITE_INTERVAL_MILLIS);
                try {
                    String master = master(store);
                    if (connection == null || connection.isClosed() || !master.equals(connected)) {
                        if (connection != null) {
                            connection.close();
                        }
                        connection = connect(master, directory, 2000);
                        connected = master;
                    }
                    query(connection, "insert into orders (id) values (" + id + ")");
                } catch (SQLException e) {
                    if (!hasFailed) {
                        System.out.println("cannot write: " + e.getMessage());
                    }
                    hasFailed = true;
                    continue;
                }
                long now = System.nanoTime();
                acknowledged.println(id);
                if (lastMaster == null) {
                    System.out.println("writes go to " + connected);
                } else if (hasFailed || !connected.equals(lastMaster)) {
                    double seconds = (now - lastNanos) / 1e9;
                    System.out.printf(Locale.ROOT, "writes stopped for %.2f s, and now go to %s%n", seconds, connected);
                }
                lastMaster = connected;
                lastNanos = now;
                hasFailed = false;
            }
        }
    }

    private static void verify(Connection store, Path directory) throws IOException, SQLException {
        // Read before the table, because the writer continues.
        List<String> acknowledged = Files.readAllLines(directory.resolve("acknowledged"));
        String master = master(store);
        try (Connection connection = connect(master, directory, 30_000)) {
            Set<String> rows = new HashSet<>(query(connection, "select id from orders"));
            long missing =
                    acknowledged.stream().filter(id -> !rows.contains(id)).count();
            System.out.println(acknowledged.size() + " rows acknowledged, " + missing + " missing on " + master);
            if (missing > 0) {
                System.exit(1);
            }
        }
    }

    private static String master(Connection store) throws SQLException {
        return query(store, "select store_value from kv_store where store_key = 'mysql/master/orders'").stream()
                .filter(value -> !value.isEmpty())
                .findAny()
                .orElseThrow(() -> new SQLException("no master is published"));
    }

    private static Connection connect(String server, Path directory, int timeoutMillis)
            throws IOException, SQLException {
        return DriverManager.getConnection(
                "jdbc:mariadb://" + server + "/shop?sslMode=disable&connectTimeout=" + timeoutMillis + "&socketTimeout="
                        + timeoutMillis,
                "application",
                Files.readString(directory.resolve("password")).strip());
    }

    /** Runs a statement, and returns the first column of its result, if it has one. */
    private static List<String> query(Connection connection, String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement()) {
            if (statement.execute(sql)) {
                ResultSet rows = statement.getResultSet();
                while (rows.next()) {
                    values.add(rows.getString(1));
                }
            }
        }
        return values;
    }
}
