package io.heliograph.daemon.cli.terminal;

import io.heliograph.core.text.SafeText;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Shows the elapsed seconds of a slow operation on standard error, in a line that disappears at the end. Prints nothing
 * in the first second, or when standard error is not a terminal.
 *
 * <p>A thread of its own writes the line; close this before printing anything else.
 */
public final class Progress implements AutoCloseable {

    private static final String ERASE_LINE = "\r\u001b[K";

    private final PrintWriter err;
    private final String task;
    private final @Nullable ScheduledExecutorService timer;
    private final Set<String> reported = new HashSet<>();
    private int seconds;
    private boolean isClosed;

    /**
     * @param isTerminal whether standard error is a terminal
     * @param task description of the operation
     */
    public Progress(PrintWriter err, boolean isTerminal, String task) {
        this.err = err;
        this.task = SafeText.line(task);
        timer = isTerminal ? Executors.newSingleThreadScheduledExecutor(Progress::daemon) : null;
        if (timer != null) {
            timer.scheduleAtFixedRate(this::tick, 1, 1, TimeUnit.SECONDS);
        }
    }

    private static Thread daemon(Runnable runnable) {
        Thread thread = new Thread(runnable, "progress");
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Prints a line that stays, also without a terminal. Prints each line once, and nothing after {@link #close}. Any
     * thread.
     */
    public synchronized void report(String line) {
        if (!isClosed && reported.add(line)) {
            err.println((seconds > 0 ? ERASE_LINE : "") + SafeText.line(line));
            err.flush();
        }
    }

    /** Adds a second. */
    synchronized void tick() {
        if (isClosed) {
            return;
        }
        seconds++;
        err.print(ERASE_LINE + task + " … " + seconds + " s");
        err.flush();
    }

    @Override
    public void close() {
        if (timer != null) {
            timer.shutdownNow();
        }
        erase();
    }

    private synchronized void erase() {
        isClosed = true;
        if (seconds > 0) {
            err.print(ERASE_LINE);
            err.flush();
        }
    }
}
