package io.heliograph.it.e2e.proxies;

import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Reads through a proxy on a new connection every 50 ms, and records which server has responded. */
final class ReadingApplication implements AutoCloseable {

    private static final int RECENT_READS = 20;

    private record Read(String server, long nanos) {}

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final List<Read> reads = new CopyOnWriteArrayList<>();
    private final AtomicInteger failures = new AtomicInteger();
    private final Future<?> reading;

    ReadingApplication(int port) {
        reading = thread.scheduleWithFixedDelay(() -> read(port), 0, 50, TimeUnit.MILLISECONDS);
    }

    private void read(int port) {
        try (Connection connection = Jdbc.connect(
                        "jdbc:mariadb://127.0.0.1:" + port + "/",
                        MariaDbReplicas.APPLICATION,
                        MariaDbReplicas.PASSWORD);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("select @@port")) {
            row.next();
            reads.add(new Read("127.0.0.1:" + row.getInt(1), System.nanoTime()));
        } catch (SQLException e) {
            // before the first read, the proxy is still starting
            failures.addAndGet(reads.isEmpty() ? 0 : 1);
        }
    }

    List<String> recentServers() {
        return reads.stream()
                .skip(Math.max(0, reads.size() - RECENT_READS))
                .map(Read::server)
                .toList();
    }

    /** The longest time between two successful reads. */
    Duration longestGap() {
        return Duration.ofNanos(IntStream.range(1, reads.size())
                .mapToLong(i -> reads.get(i).nanos() - reads.get(i - 1).nanos())
                .max()
                .orElseThrow());
    }

    @Override
    public String toString() {
        return reads.size() + " reads, " + failures + " failed, longest gap "
                + longestGap().toMillis() + " ms";
    }

    @Override
    public void close() {
        reading.cancel(true);
        thread.shutdown();
    }
}
