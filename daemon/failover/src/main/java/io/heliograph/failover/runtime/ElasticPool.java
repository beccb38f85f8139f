package io.heliograph.failover.runtime;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a limited number of blocking tasks at a time, queues the others in order, and shrinks again after a burst.
 * Thread-safe.
 *
 * <p>A {@link ThreadPoolExecutor} with a queue does not shrink: its idle threads take turns, so that a trickle of tasks
 * keeps all of them alive. A {@link SynchronousQueue} gives each task to the thread that became idle last, and lets the
 * others expire.
 */
public final class ElasticPool implements Executor, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ElasticPool.class);

    private final String name;
    private final int maxRunning;
    private final ThreadPoolExecutor threads;
    private final Queue<Runnable> queued = new ArrayDeque<>();
    private int running;

    public ElasticPool(String name, int maxRunning) {
        this(name, maxRunning, Duration.ofSeconds(10));
    }

    public ElasticPool(String name, int maxRunning, Duration keepAlive) {
        this.name = name;
        this.maxRunning = maxRunning;
        this.threads = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                keepAlive.toNanos(),
                TimeUnit.NANOSECONDS,
                new SynchronousQueue<>(),
                new DefaultThreadFactory(name, true));
    }

    /** @throws RejectedExecutionException after {@link #close} */
    @Override
    public synchronized void execute(Runnable task) {
        if (threads.isShutdown()) {
            throw new RejectedExecutionException("this node is shutting down");
        } else if (running == maxRunning) {
            queued.add(task);
        } else {
            threads.execute(() -> runUntilQueueIsEmpty(task));
            running++;
        }
    }

    private void runUntilQueueIsEmpty(Runnable first) {
        for (Runnable task = first; task != null; task = next()) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("A task of the {} pool has failed", name, e);
            }
        }
    }

    private synchronized @Nullable Runnable next() {
        Thread.interrupted(); // an interrupt of one task must not fail the next
        Runnable task = queued.poll();
        if (task == null) {
            running--;
        }
        return task;
    }

    /** Discards the queued tasks, and interrupts the running ones. */
    @Override
    public synchronized void close() {
        queued.clear();
        threads.shutdownNow();
    }
}
