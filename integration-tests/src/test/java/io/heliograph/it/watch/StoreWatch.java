package io.heliograph.it.watch;

import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.watch.WriteSetChecker.Anomaly;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Reads all masters of a store every {@value #POLL_MILLIS} ms, records them, and checks the keys of each cluster with a
 * {@link WriteSetChecker}. Runs in its own thread.
 */
public final class StoreWatch implements AutoCloseable {
    static final String PREFIX = "mysql/master/";
    private static final long POLL_MILLIS = 50;
    private static final long STOP_TIMEOUT_MILLIS = 15_000;

    /** Reads all keys with a prefix in one consistent read. The flags of each key are its revision. */
    public interface Reader {
        Map<String, Stored> read(String prefix) throws Exception;
    }

    /**
     * A value of a head key.
     *
     * @param nanoTime {@link System#nanoTime} after the read that first returned the value
     */
    public record View(String store, String head, String master, long revision, long nanoTime) {}

    private final String name;
    private final Reader reader;
    private final Consumer<Anomaly> anomalies;
    private final Queue<View> views = new ConcurrentLinkedQueue<>();
    private final Thread thread;

    /** By head key. Guarded by this. */
    private final Map<String, WriteSetChecker> checkers = new TreeMap<>();

    /** The previous read. Guarded by this. */
    private Map<String, Stored> last = Map.of();

    private volatile boolean closed;
    private volatile int reads;

    /**
     * @param name name of the store, for messages
     * @param anomalies is called on the thread of the watch
     */
    public StoreWatch(String name, Reader reader, Consumer<Anomaly> anomalies) {
        this.name = name;
        this.reader = reader;
        this.anomalies = anomalies;
        this.thread = new Thread(this::run, "store-watch-" + name);
        this.thread.setDaemon(true);
    }

    /** Reads the internal store in a node's data directory. */
    public static Reader internalStore(Path dataDirectory) {
        return prefix -> readRows(dataDirectory.resolve("heliograph.db"), prefix);
    }

    /** Opens the file for each read, because a wipe replaces it. */
    private static Map<String, Stored> readRows(Path file, String prefix) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("open_mode", "1");
        try (Connection connection = Jdbc.connect("jdbc:sqlite:" + file, properties);
                PreparedStatement select = connection.prepareStatement(
                        "select store_key, store_value, revision from kv_store where store_key like ?")) {
            select.setString(1, prefix + "%");
            Map<String, Stored> found = new TreeMap<>();
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    found.put(rows.getString(1), new Stored(rows.getString(2), rows.getLong(3), 0));
                }
            }
            return found;
        }
    }

    public void start() {
        thread.start();
    }

    /** Wipes the store between two reads. Its keys may then be missing, but must not return with an older revision. */
    public synchronized void wipe(Runnable deletion) {
        deletion.run();
        checkers.values().forEach(WriteSetChecker::allowLoss);
    }

    /** Deletes the keys between two reads, and forgets their revisions. */
    public synchronized void forget(Runnable deletion) {
        deletion.run();
        checkers.clear();
    }

    /** Every change of a head key that was seen, oldest first. */
    public List<View> views() {
        return List.copyOf(views);
    }

    @Override
    public String toString() {
        return "%s: %d different views of clusters in %d reads".formatted(name, views.size(), reads);
    }

    private void run() {
        try {
            while (!closed) {
                readAndCheck();
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void readAndCheck() throws InterruptedException {
        Map<String, Stored> all;
        try {
            all = reader.read(PREFIX);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            // the store is unreachable, paused, not created yet, or has no leader
            return;
        }
        reads = reads + 1;
        Map<String, Map<String, Stored>> byHead = new TreeMap<>();
        all.forEach((key, stored) -> {
            String head = PREFIX + key.substring(PREFIX.length()).split("/", 2)[0];
            byHead.computeIfAbsent(head, unused -> new TreeMap<>()).put(key, stored);
            checkers.computeIfAbsent(head, unused -> new WriteSetChecker(name, head));
        });
        checkers.forEach((head, checker) -> {
            checker.check(byHead.getOrDefault(head, Map.of())).forEach(anomalies);
            Stored now = all.get(head);
            Stored before = last.get(head);
            if (now != null
                    && (before == null
                            || before.flags() != now.flags()
                            || !before.value().equals(now.value()))) {
                views.add(new View(name, head, now.value(), now.flags(), System.nanoTime()));
            }
        });
        last = all;
    }

    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        try {
            thread.join(STOP_TIMEOUT_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
