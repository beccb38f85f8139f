package io.heliograph.daemon.node;

import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task once this node has applied every entry that was committed before it started. Until then its state may
 * date from its last shutdown. Waits on a thread of its own.
 */
public final class StartupCatchUp implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StartupCatchUp.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final int MAX_TIMEOUT_FACTOR = 8;
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final Thread thread;

    public StartupCatchUp(ReplicatedLog log, Runnable task) {
        this.thread = new Thread(() -> run(log, task), "catch-up");
        this.thread.setDaemon(true);
    }

    public void start() {
        thread.start();
    }

    private static void run(ReplicatedLog log, Runnable task) {
        try {
            int factor = 1;
            long began = System.nanoTime();
            while (!isCaughtUp(log, TIMEOUT.multipliedBy(factor))) {
                // a barrier that timed out may be waiting for a slow disk
                boolean hasTimedOut = System.nanoTime() - began >= TIMEOUT.toNanos();
                factor = hasTimedOut ? Math.min(2 * factor, MAX_TIMEOUT_FACTOR) : factor;
                Thread.sleep(PAUSE.toMillis());
                began = System.nanoTime();
            }
            task.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean isCaughtUp(ReplicatedLog log, Duration timeout) throws InterruptedException {
        try {
            log.barrier(timeout).get();
            return true;
        } catch (ExecutionException e) {
            LOG.debug("Not caught up yet: {}", e.getMessage());
            return false;
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
