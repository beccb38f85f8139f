package io.heliograph.kv.jdbc;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.DriverDataSource;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * One connection for writing and two for reading, so that reads and writes do not wait for each other. Connections are
 * opened on demand; while the database is down, nothing reconnects in the background.
 */
final class ConnectionPools implements AutoCloseable {

    private static final int READERS = 2;

    /** Hikari's minimum for timeouts. */
    private static final long MIN_MILLIS = 250;

    private static final long IDLE_MILLIS = Duration.ofMinutes(1).toMillis();

    private final JdbcSettings settings;
    private @Nullable HikariDataSource writer;
    private @Nullable HikariDataSource reader;
    private boolean closed;
    private volatile boolean isLoginUnencrypted;

    ConnectionPools(JdbcSettings settings) {
        this.settings = settings;
    }

    /** Waits for the connection, at most for the configured timeout. */
    Connection writer() throws SQLException {
        return writerPool().getConnection();
    }

    /** Waits for a connection, at most for the configured timeout. */
    Connection reader() throws SQLException {
        return readerPool().getConnection();
    }

    /** As {@link io.heliograph.kv.StoreAdapter#isLoginUnencrypted}. */
    boolean isLoginUnencrypted() {
        return isLoginUnencrypted;
    }

    /** Closes a connection of {@link #writer} that was returned, because it may be the cause of a failure. */
    synchronized void discard(Connection connection) {
        if (writer != null) {
            writer.evictConnection(connection);
        }
    }

    /** Closes the idle connections now, and the others when they are returned. */
    synchronized void discardAll() {
        Stream.of(writer, reader)
                .filter(Objects::nonNull)
                .forEach(pool -> pool.getHikariPoolMXBean().softEvictConnections());
    }

    private synchronized HikariDataSource writerPool() throws SQLException {
        if (writer == null) {
            writer = open("write", 1);
        }
        return writer;
    }

    private synchronized HikariDataSource readerPool() throws SQLException {
        if (reader == null) {
            reader = open("read", READERS);
        }
        return reader;
    }

    private HikariDataSource open(String purpose, int size) throws SQLException {
        if (closed) {
            throw new SQLException("the store is closed");
        }
        try {
            return new HikariDataSource(config(purpose, size));
        } catch (RuntimeException e) {
            throw new SQLException("the driver rejects the URL", e);
        }
    }

    private HikariConfig config(String purpose, int size) {
        long millis = Math.max(MIN_MILLIS, settings.timeout().toMillis());
        HikariConfig config = new HikariConfig();
        config.setPoolName("store-" + settings.name() + "-" + purpose);
        Properties properties = new Properties();
        properties.putAll(settings.dialect().driverProperties(settings.timeout()));
        if (settings.dialect() == Dialect.POSTGRESQL
                && !settings.option("sslmode").equals(Optional.of("verify-full"))) {
            // otherwise, an impostor at that address can request the password in plain text
            properties.put("requireAuth", "!password");
        }
        if (settings.dialect() == Dialect.MARIADB) {
            // the driver's own default requires a verified certificate; the URL takes precedence
            properties.put("sslMode", "disable");
        }
        String url = settings.dialect().driverUrl(settings.url());
        DataSource driver = new DriverDataSource(url, null, properties, settings.user(), settings.password());
        Callable<Connection> connect = settings.prefersTls()
                ? new PreferredTls(settings, properties, driver, isEncrypted -> isLoginUnencrypted = !isEncrypted)
                        ::connect
                : driver::getConnection;
        config.setDataSource(proxy(DataSource.class, driver, "getConnection", () -> withoutIsolation(connect.call())));
        config.setMinimumIdle(0);
        config.setMaximumPoolSize(size);
        config.setInitializationFailTimeout(-1);
        config.setConnectionTimeout(millis);
        config.setValidationTimeout(Math.max(MIN_MILLIS, millis / 2));
        config.setIdleTimeout(IDLE_MILLIS);
        return config;
    }

    /**
     * Hides the isolation level from Hikari, which would otherwise set it for the session: the configured level, or the
     * invalid level -1 forever if its first connection breaks while it reads the default. {@link Transaction} sets the
     * level.
     */
    private static Connection withoutIsolation(Connection connection) {
        return proxy(Connection.class, connection, "getTransactionIsolation", () -> Connection.TRANSACTION_NONE);
    }

    /** The target, with one method replaced. */
    private static <T> T proxy(Class<T> type, T target, String replaced, Callable<?> replacement) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            try {
                return method.getName().equals(replaced) ? replacement.call() : method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        };
        return type.cast(
                Proxy.newProxyInstance(ConnectionPools.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (writer != null) {
            writer.close();
        }
        if (reader != null) {
            reader.close();
        }
    }
}
