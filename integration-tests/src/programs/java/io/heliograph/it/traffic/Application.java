package io.heliograph.it.traffic;

import io.heliograph.it.servers.Jdbc;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** Writes numbered rows, and connects again after an error. */
final class Application implements AutoCloseable {

    /** Id of the application that uses no proxy; those behind a proxy have the number of their data centre. */
    static final int DIRECT = 0;

    private static final Duration BESIDE_PAUSE = Duration.ofMillis(40);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);
    private static final int READ_ONLY_ERROR = 1290;
    private static final String INSERT = "insert into traffic values (?, ?, @@server_id, ?,"
            + " cast(unix_timestamp(sysdate(6)) * 1000000 as unsigned))";

    /** A row that the database acknowledged. */
    record Acknowledged(int number, long atMicros) {}

    private final int id;
    private final long pauseMillis;
    private final long retryMillis;
    private final boolean waitsWhileReadOnly;
    private final Duration queryTimeout;
    private final List<Acknowledged> acknowledged = new ArrayList<>();
    private final Thread thread = new Thread(this::run, "application");
    private volatile String url;
    private volatile boolean closed;

    private Application(
            int id,
            String url,
            Duration pause,
            Duration retryPause,
            boolean waitsWhileReadOnly,
            Duration queryTimeout) {
        this.queryTimeout = queryTimeout;
        this.waitsWhileReadOnly = waitsWhileReadOnly;
        this.retryMillis = retryPause.toMillis();
        this.pauseMillis = pause.toMillis();
        this.id = id;
        this.url = url;
        thread.setDaemon(true);
        thread.start();
    }

    static Application behindProxy(DataCentre centre, Duration pause) {
        return new Application(
                centre.number(),
                Database.url(centre.proxyAddress(), CONNECT_TIMEOUT, Duration.ofSeconds(3)),
                pause,
                pause,
                false,
                Duration.ZERO);
    }

    /**
     * Starts an application that knows only the address of one server, until {@link #pinTo} gives it another. It
     * reaches that server during every cut, as if it were in the same data centre, and keeps its connection open while
     * the server is frozen.
     */
    static Application direct(DataCentre server, Duration retryPause) {
        return direct(DIRECT, server, retryPause);
    }

    static Application direct(int id, DataCentre server, Duration retryPause) {
        return new Application(id, directUrl(server), server.database().writePause(), retryPause, false, Duration.ZERO);
    }

    /**
     * Starts an application that keeps trying one server, and so sees when that server begins and ceases to commit. It
     * keeps its connection while the server is read-only.
     */
    static Application beside(DataCentre server) {
        return beside(server.number(), server, BESIDE_PAUSE);
    }

    /** @param retryPause after a refusal; half of it adds to each outage that this application measures */
    static Application beside(int id, DataCentre server, Duration retryPause) {
        return new Application(id, directUrl(server), BESIDE_PAUSE, retryPause, true, Duration.ZERO);
    }

    /** Starts an application with MySQL's own driver. A timeout of zero means none. */
    static Application withConnectorJ(int id, String address, Duration socketTimeout, Duration queryTimeout) {
        String url = "jdbc:mysql://%s/heliograph?connectTimeout=%d&socketTimeout=%d"
                .formatted(address, CONNECT_TIMEOUT.toMillis(), socketTimeout.toMillis());
        // the pauses differ, so that the timeouts of several applications do not all expire together
        Duration pause = Duration.ofMillis(50 + 60L * (id % 16));
        return new Application(id, url, pause, pause, true, queryTimeout);
    }

    void pinTo(DataCentre server) {
        url = directUrl(server);
    }

    private static String directUrl(DataCentre server) {
        return Database.url(server.database().address(), CONNECT_TIMEOUT, Duration.ofSeconds(90));
    }

    int id() {
        return id;
    }

    /** The clock of rows and events, in microseconds. The database servers have the same. */
    static long now() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    private void run() {
        int number = 0;
        while (!closed) {
            String connected = url;
            try (Connection connection = Jdbc.connect(connected, DataCentre.APPLICATION, DataCentre.PASSWORD);
                    PreparedStatement insert = connection.prepareStatement(INSERT)) {
                insert.setQueryTimeout((int) queryTimeout.toSeconds());
                while (!closed && connected.equals(url)) {
                    insert.setInt(1, id);
                    insert.setInt(2, ++number);
                    insert.setLong(3, now());
                    Thread.sleep(execute(insert, number) ? pauseMillis : retryMillis);
                }
            } catch (SQLException e) {
                pause();
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    /** Returns false if the server is read-only. */
    private boolean execute(PreparedStatement insert, int number) throws SQLException {
        try {
            insert.executeUpdate();
            synchronized (acknowledged) {
                acknowledged.add(new Acknowledged(number, now()));
            }
            return true;
        } catch (SQLException e) {
            if (!waitsWhileReadOnly || e.getErrorCode() != READ_ONLY_ERROR) {
                throw e;
            }
            return false;
        }
    }

    private void pause() {
        try {
            Thread.sleep(retryMillis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    List<Acknowledged> acknowledged() {
        synchronized (acknowledged) {
            return List.copyOf(acknowledged);
        }
    }

    boolean hasWrittenSince(long micros) {
        synchronized (acknowledged) {
            return !acknowledged.isEmpty()
                    && acknowledged.get(acknowledged.size() - 1).atMicros() > micros;
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            thread.join(Duration.ofSeconds(10).toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
