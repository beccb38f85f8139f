package io.heliograph.it.e2e.failover;

import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** An application that takes every connection of a server that it can get, keeps it, and asks for more. */
final class ConnectionStorm implements AutoCloseable {

    private static final int TOO_MANY_CONNECTIONS = 1040;
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(10);

    private final String url;
    private final List<Connection> held = new ArrayList<>();
    private final AtomicInteger refusals = new AtomicInteger();
    private final Thread thread = new Thread(this::connect, "storm");
    private volatile boolean isStopped;

    private ConnectionStorm(String url) {
        this.url = url;
    }

    static ConnectionStorm start(String jdbcUrl) {
        ConnectionStorm storm = new ConnectionStorm(jdbcUrl);
        storm.thread.start();
        return storm;
    }

    private void connect() {
        while (!isStopped) {
            try {
                held.add(Jdbc.connect(url, MariaDbReplicas.APPLICATION, MariaDbReplicas.PASSWORD));
            } catch (SQLException e) {
                refusals.addAndGet(e.getErrorCode() == TOO_MANY_CONNECTIONS ? 1 : 0);
                LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
            }
        }
    }

    void awaitRefusals() {
        int before = refusals.get();
        await("error 1040").atMost(Patience.seconds(30)).until(() -> refusals.get() > before + 10);
    }

    @Override
    public void close() throws InterruptedException, SQLException {
        isStopped = true;
        thread.join();
        for (Connection connection : held) {
            connection.close();
        }
    }
}
