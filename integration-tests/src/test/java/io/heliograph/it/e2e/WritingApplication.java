package io.heliograph.it.e2e;

import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Inserts numbered rows, one after the other, into the server that accepts them. */
public final class WritingApplication implements AutoCloseable {

    /** Gaps between two writes are recorded if they are longer than this. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    private final List<String> servers;
    private final Set<Integer> acknowledged = new HashSet<>();
    private final List<Long> pauses = new ArrayList<>();
    private final List<Thread> clients = new ArrayList<>();
    private final AtomicInteger lastNumber = new AtomicInteger();
    private volatile boolean isStopped;
    private volatile boolean isThrottled;
    private Duration outage = Duration.ZERO;

    /**
     * @param servers JDBC URLs
     */
    private WritingApplication(List<String> servers) {
        this.servers = servers;
    }

    public static WritingApplication start(List<String> servers) throws SQLException {
        return start(servers, 1);
    }

    /** @param clients the number of connections that write concurrently */
    public static WritingApplication start(List<String> servers, int clients) throws SQLException {
        WritingApplication application = new WritingApplication(servers);
        try (Connection connection = application.connect(0);
                Statement statement = connection.createStatement()) {
            statement.execute("create table numbers (i int primary key)");
        }
        for (int client = 0; client < clients; client++) {
            application.clients.add(new Thread(application::write, "application-" + client));
        }
        application.clients.forEach(Thread::start);
        return application;
    }

    private Connection connect(int server) throws SQLException {
        return connect(server, Patience.seconds(20), Patience.seconds(20));
    }

    private Connection connect(int server, Duration connecting, Duration responding) throws SQLException {
        String url = servers.get(server);
        return Jdbc.connect(
                url + (url.contains("?") ? "&" : "?") + "connectTimeout=" + connecting.toMillis() + "&socketTimeout="
                        + responding.toMillis(),
                MariaDbReplicas.APPLICATION,
                MariaDbReplicas.PASSWORD);
    }

    private void write() {
        long last = System.nanoTime();
        int master = 0;
        for (int server = 0; !isStopped; server = (server + 1) % servers.size()) {
            try (Connection connection = connect(server, Duration.ofSeconds(1), Duration.ofSeconds(3));
                    Statement statement = connection.createStatement()) {
                while (!isStopped) {
                    int number = lastNumber.incrementAndGet();
                    statement.execute("insert into numbers values (" + number + ")");
                    Duration pause = Duration.ofNanos(System.nanoTime() - last);
                    last = System.nanoTime();
                    synchronized (this) {
                        acknowledged.add(number);
                        if (server != master) {
                            master = server;
                            outage = pause;
                        }
                        if (!isThrottled && pause.compareTo(PAUSE) > 0) {
                            pauses.add(pause.toMillis());
                        }
                    }
                    // replicas on a slow disk or a busy machine must be able to keep up
                    LockSupport.parkNanos(Patience.of(Duration.ofMillis(isThrottled ? 100 : 1))
                            .toNanos());
                }
            } catch (SQLException e) {
                // read-only or down: pause before trying the next server, to leave CPU time for the reparent
                LockSupport.parkNanos(5_000_000);
            }
        }
    }

    /** While it is throttled, each client writes at most ten rows a second, and no pauses are recorded. */
    public void setThrottled(boolean throttled) {
        isThrottled = throttled;
    }

    public synchronized Set<Integer> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    public synchronized List<Long> pauses() {
        return List.copyOf(pauses);
    }

    /** The time from the last write on the previous master to the first on the current one. */
    public synchronized Duration outage() {
        return outage;
    }

    public void awaitWrites(int count) {
        int before = acknowledged().size();
        await(count + " writes")
                .atMost(Patience.seconds(20))
                .until(() -> acknowledged().size() >= before + count);
    }

    public Set<Integer> rowsOf(int server) throws SQLException {
        Set<Integer> rows = new HashSet<>();
        try (Connection connection = connect(server);
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("select i from numbers")) {
            while (result.next()) {
                rows.add(result.getInt(1));
            }
        }
        return rows;
    }

    /** Acknowledged rows that a server lacks. AssertJ would compare each row with all others. */
    public Set<Integer> missingOn(int server) throws SQLException {
        Set<Integer> missing = new HashSet<>(acknowledged());
        missing.removeAll(rowsOf(server));
        return missing;
    }

    public void stop() throws InterruptedException {
        isStopped = true;
        for (Thread client : clients) {
            client.join();
        }
    }

    @Override
    public void close() throws InterruptedException {
        stop();
    }
}
