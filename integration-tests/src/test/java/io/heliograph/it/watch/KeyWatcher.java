package io.heliograph.it.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Reads one database cluster's keys in a store until it is closed, and checks every view. */
public final class KeyWatcher implements AutoCloseable {
    private static final long RETRY_MILLIS = 20;
    private static final long CLOSE_MILLIS = 20_000;

    private final String store;
    private final WriteSetChecker checker;
    private final KeyReader reader;
    private final Thread thread;
    private volatile boolean closed;
    private volatile int failures;
    private volatile String lastFailure = "";

    private KeyWatcher(String store, String head, KeyReader reader) {
        this.store = store;
        this.checker = new WriteSetChecker(store, head);
        this.reader = reader;
        this.thread = new Thread(this::run, "watch-" + store);
        this.thread.setDaemon(true);
    }

    /**
     * Starts to watch.
     *
     * @param store name for messages
     * @param head key of the cluster
     * @param reader is closed with the watcher
     */
    public static KeyWatcher watch(String store, String head, KeyReader reader) {
        KeyWatcher watcher = new KeyWatcher(store, head, reader);
        watcher.thread.start();
        return watcher;
    }

    /** Watches {@code mysql/master/<alias>} in a Consul; returns after the first read. */
    public static KeyWatcher watch(ConsulServer consul, String alias) {
        String head = "mysql/master/" + alias;
        KeyWatcher watcher = watch(consul.url(), head, new ConsulReader(consul, head));
        Awaitility.await("first read of " + head).atMost(Patience.seconds(20)).until(() -> watcher.checker.reads() > 0);
        return watcher;
    }

    private void run() {
        try (reader) {
            while (!closed) {
                read();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            recordFailure(e);
        }
    }

    private void read() throws InterruptedException {
        try {
            checker.check(reader.read());
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            if (!closed) {
                recordFailure(e);
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            }
        }
    }

    private void recordFailure(Exception e) {
        failures = failures + 1;
        lastFailure = e.toString();
    }

    public WriteSetChecker checker() {
        return checker;
    }

    /** Waits until the keys name this master. */
    public void awaitMaster(String hostPort, Duration timeout) {
        Awaitility.await(store + " to name " + hostPort)
                .atMost(timeout)
                .pollInterval(Duration.ofMillis(20))
                .until(checker::master, hostPort::equals);
    }

    /** Fails if any view so far was an anomaly. */
    public void assertConsistent() {
        assertThat(checker.anomalies()).as(toString()).isEmpty();
    }

    @Override
    public String toString() {
        return "%s: %d views in %d reads, %d failed %s"
                .formatted(store, checker.masters().size(), checker.reads(), failures, lastFailure)
                .strip();
    }

    /** Stops reading. Every view that was read has been checked. */
    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        try {
            thread.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
