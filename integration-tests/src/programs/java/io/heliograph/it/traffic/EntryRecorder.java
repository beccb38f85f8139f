package io.heliograph.it.traffic;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.ConsulServer.Changed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Records each master that the Consul of a data centre holds. */
final class EntryRecorder implements AutoCloseable {

    static final String KEY = "mysql/master/orders";
    private static final Duration WAIT = Duration.ofSeconds(1);

    /**
     * @param master {@code host:port}; empty while the key names none
     */
    record Change(long atMicros, String master) {}

    private final ConsulServer consul;
    private final List<Change> changes = new ArrayList<>();
    private final Thread thread = new Thread(this::run, "entry");
    private volatile boolean closed;

    EntryRecorder(ConsulServer consul) {
        this.consul = consul;
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        long index = 0;
        while (!closed) {
            try {
                Changed changed = consul.awaitChange(KEY, index, WAIT);
                index = changed.index() < index ? 0 : changed.index();
                add(Optional.ofNullable(changed.entries().get(KEY))
                        .map(stored -> stored.value())
                        .orElse(""));
            } catch (RuntimeException e) {
                // Consul is down, or has just started
                index = 0;
                if (Thread.interrupted()) {
                    return;
                }
                java.util.concurrent.locks.LockSupport.parkNanos(
                        Duration.ofMillis(20).toNanos());
            }
        }
    }

    private void add(String master) {
        synchronized (changes) {
            if (changes.isEmpty() || !changes.get(changes.size() - 1).master().equals(master)) {
                changes.add(new Change(Application.now(), master));
            }
        }
    }

    /** Whether every change was recorded. */
    boolean isCurrent() {
        String master = consul.get(KEY).orElse("");
        List<Change> all = changes();
        return !all.isEmpty() && all.get(all.size() - 1).master().equals(master);
    }

    List<Change> changes() {
        synchronized (changes) {
            return List.copyOf(changes);
        }
    }

    /** Whether the key named this master at any time between these two. */
    static boolean named(List<Change> changes, String master, long fromMicros, long toMicros) {
        for (int i = 0; i < changes.size(); i++) {
            long end = i + 1 < changes.size() ? changes.get(i + 1).atMicros() : Long.MAX_VALUE;
            if (changes.get(i).master().equals(master) && changes.get(i).atMicros() <= toMicros && end >= fromMicros) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        closed = true;
        thread.interrupt();
    }
}
