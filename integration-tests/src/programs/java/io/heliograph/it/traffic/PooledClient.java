package io.heliograph.it.traffic;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.heliograph.it.servers.Documentation;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * An application with HikariCP and Connector/J, set up as in the guide. It is a process of its own, because a JVM has
 * one DNS cache. Prints {@code ok POOL MICROS SERVER_ID ROW} for each statement that succeeds, and
 * {@code failed POOL MICROS ERROR_CODE} for the others.
 */
public final class PooledClient {
    static final String GUIDE = "docs/how-to/connect/application.md";

    /** This account can only read. */
    static final String READER = "reader";

    private static final Duration PAUSE = Duration.ofMillis(150);

    /**
     * A pool prefers the connection that a thread has used last, so one thread would not show a second one that is
     * stuck.
     */
    private static final int THREADS = 2;

    private final int id;
    private final boolean writes;
    private final HikariDataSource pool;
    private final AtomicInteger rows = new AtomicInteger();

    private PooledClient(int id, String user, String address) throws IOException {
        this.id = id;
        writes = !user.equals(READER);
        Properties settings = new Properties();
        settings.load(new StringReader(Documentation.block(GUIDE, "pool.properties")
                .replace("orders.db.example:3306/shop", address + "/heliograph")));
        HikariConfig config = new HikariConfig(settings);
        config.setUsername(user);
        config.setPassword(DataCentre.PASSWORD);
        config.setInitializationFailTimeout(-1);
        pool = new HikariDataSource(config);
    }

    /** @param arguments the number, the user and the address of each pool */
    public static void main(String[] arguments) throws IOException {
        for (int i = 0; i < arguments.length; i += 3) {
            PooledClient client = new PooledClient(Integer.parseInt(arguments[i]), arguments[i + 1], arguments[i + 2]);
            for (int thread = 0; thread < THREADS; thread++) {
                new Thread(client::run).start();
            }
        }
    }

    private void run() {
        while (true) {
            try (Connection connection = pool.getConnection();
                    Statement statement = connection.createStatement()) {
                System.out.println(use(statement));
                LockSupport.parkNanos(PAUSE.toNanos()); // keeps the connection, so that the other thread takes another
            } catch (SQLException e) {
                System.out.println("failed " + id + " " + Application.now() + " " + e.getErrorCode());
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    private String use(Statement statement) throws SQLException {
        int row = rows.incrementAndGet();
        if (writes) {
            statement.executeUpdate("insert into traffic values (" + id + ", " + row + ", @@server_id, 0, 0)");
        }
        try (ResultSet server = statement.executeQuery("select @@server_id")) {
            server.next();
            return "ok " + id + " " + Application.now() + " " + server.getInt(1) + " " + row;
        }
    }
}
