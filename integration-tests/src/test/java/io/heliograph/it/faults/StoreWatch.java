package io.heliograph.it.faults;

import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.it.watch.WriteSetChecker;
import io.heliograph.it.watch.WriteSetChecker.Anomaly;
import io.heliograph.it.watch.WriteSetChecker.Kind;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Reads all masters of a store every {@value #POLL_MILLIS} ms and checks the keys of each cluster with a
 * {@link WriteSetChecker}. Runs in its own thread.
 */
final class StoreWatch implements AutoCloseable {
    private static final String PREFIX = "mysql/master/";
    private static final long POLL_MILLIS = 50;
    private static final long STOP_TIMEOUT_MILLIS = 15_000;

    /** Reads all keys with a prefix in one consistent read. The flags of each key are its revision. */
    interface Reader {
        Map<String, Stored> read(String prefix) throws Exception;
    }

    private final String name;
    private final Reader reader;
    private final Findings findings;
    private final Thread thread;

    /** By alias. Guarded by this. */
    private final Map<String, WriteSetChecker> checkers = new TreeMap<>();

    private volatile boolean closed;
    private volatile int reads;
    private volatile int views;

    /**
     * @param name name of the store, for messages
     */
    StoreWatch(String name, Reader reader, Findings findings) {
        this.name = name;
        this.reader = reader;
        this.findings = findings;
        this.thread = new Thread(this::run, "store-watch-" + name);
        this.thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Wipes the store between two reads. Its keys may then be missing, but must not return with an older revision. */
    synchronized void wipe(Runnable deletion) {
        deletion.run();
        checkers.values().forEach(WriteSetChecker::allowLoss);
    }

    /** Deletes the keys between two reads, and forgets their revisions. */
    synchronized void forget(Runnable deletion) {
        deletion.run();
        checkers.clear();
    }

    /** Number of distinct cluster states that were checked. */
    int views() {
        return views;
    }

    @Override
    public String toString() {
        return "%s: %d different views of clusters in %d reads".formatted(name, views, reads);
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
        for (String key : all.keySet()) {
            String alias = key.substring(PREFIX.length()).split("/", 2)[0];
            checkers.computeIfAbsent(alias, unused -> new WriteSetChecker(name, PREFIX + alias));
        }
        checkers.values().forEach(checker -> checker.check(all).forEach(this::report));
        views = checkers.values().stream()
                .mapToInt(checker -> checker.masters().size())
                .sum();
    }

    private void report(Anomaly anomaly) {
        String text = anomaly.kind() + " " + anomaly.description();
        findings.add(anomaly.kind() == Kind.DIVERGENT ? Violation.divergent(text) : Violation.other(text));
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
