package io.heliograph.core.masters;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats a task on a thread of its own, also after a failure. */
public final class PeriodicTask implements AutoCloseable {

    /** A pause that only {@link #wake} ends: the task has nothing to do before the state changes. */
    public static final Duration UNTIL_WOKEN = Duration.ofSeconds(Long.MAX_VALUE);

    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private final String name;
    private final Duration first;
    private final Supplier<Duration> task;
    private final Semaphore changes = new Semaphore(0);
    private final Thread thread;
    private volatile boolean isClosed;

    /**
     * A task that begins with {@link #start()}.
     *
     * @param name of the thread
     * @param first pause before the first run, and after a failure
     * @param task returns the next pause
     */
    public PeriodicTask(String name, Duration first, Supplier<Duration> task) {
        this.name = name;
        this.first = first;
        this.task = task;
        this.thread = new Thread(this::run, name);
        thread.setDaemon(true);
    }

    /**
     * @param name of the thread
     * @param pause before the first run, and after each
     */
    public static PeriodicTask start(String name, Duration pause, Runnable task) {
        PeriodicTask started = new PeriodicTask(name, pause, () -> {
            task.run();
            return pause;
        });
        started.start();
        return started;
    }

    public void start() {
        thread.start();
    }

    private void run() {
        Duration pause = first;
        try {
            while (!isClosed) {
                if (pause.equals(UNTIL_WOKEN)) {
                    changes.acquire();
                } else {
                    Thread.sleep(pause.toMillis());
                }
                // a wake-up during the run must cause another run, because the task may have read the state before the
                // change
                changes.drainPermits();
                pause = runOnce();
            }
        } catch (InterruptedException e) {
            LOG.debug("The task {} ends", name);
        }
    }

    private Duration runOnce() {
        try {
            return task.get();
        } catch (RuntimeException | LinkageError | StackOverflowError e) {
            if (!isClosed) {
                LOG.warn("The task {} failed; retrying in {} s: {}", name, first.toMillis() / 1000.0, e.toString());
            }
            return first;
        }
    }

    /** Ends {@link #UNTIL_WOKEN}, but no other pause. */
    public void wake() {
        changes.release();
    }

    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
    }
}
