package io.heliograph.daemon.http.server;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Bounds how long a request may have waited on this machine before the server read it. The kernel accepts connections
 * and requests while the process is frozen, or all its threads are blocked, and does not say when they came. So a
 * tick takes the same way through the server's threads.
 *
 * <p>Times are those of {@link System#nanoTime}. Threads: any.
 */
final class ArrivalTimes {
    /** Between two calls of {@link #tick}. */
    static final Duration TICK = Duration.ofMillis(100);

    /** After a delay, the server is taken to have read all waiting requests within this many ticks. */
    private static final int TICKS_TO_DRAIN = 5;

    /** Ticks are late by less than this on a machine that is merely busy. */
    private static final Duration JITTER = Duration.ofMillis(250);

    /** After a longer freeze, the order of the requests that have waited is unknown, too. */
    private static final Duration MAX_FREEZE = Duration.ofSeconds(1);

    private final LongSupplier nanoTime;
    private final Executor threads;

    /** The last ticks that a thread has picked up, oldest first. */
    private final Deque<Long> served = new ArrayDeque<>();

    private long lastTick;
    private int ticksSinceFreeze = TICKS_TO_DRAIN;

    /** @param threads those that read the requests */
    ArrivalTimes(LongSupplier nanoTime, Executor threads) {
        this.nanoTime = nanoTime;
        this.threads = threads;
        this.lastTick = nanoTime.getAsLong();
        served.add(lastTick);
    }

    void tick() {
        long now = nanoTime.getAsLong();
        synchronized (this) {
            ticksSinceFreeze = isFrozen(now) ? 0 : Math.min(TICKS_TO_DRAIN, ticksSinceFreeze + 1);
            lastTick = now;
        }
        threads.execute(() -> onServed(now));
    }

    private synchronized void onServed(long tick) {
        served.add(tick);
        if (served.size() > TICKS_TO_DRAIN) {
            served.remove();
        }
    }

    private boolean isFrozen(long now) {
        return now - lastTick > MAX_FREEZE.toNanos();
    }

    /** Whether a request that is read now may have waited through a freeze of the process. */
    synchronized boolean isAfterFreeze() {
        return isFrozen(nanoTime.getAsLong()) || ticksSinceFreeze < TICKS_TO_DRAIN;
    }

    /** The earliest time at which a request may have arrived, if the server has begun to read it at {@code read}. */
    synchronized long earliest(long read) {
        long bound = served.element();
        return read - bound > TICK.multipliedBy(TICKS_TO_DRAIN).plus(JITTER).toNanos() ? bound : read;
    }
}
