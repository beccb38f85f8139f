package io.heliograph.daemon.http.server;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the memory of responses: few {@link ApiResponse#large} ones are built at a time, and all that clients have not read yet share a
 * part of the heap. Safe for use by several threads.
 */
final class LargeResponseLimiter {

    /** Responses that are built at the same time. */
    static final int MAX_BUILDING = 2;
    /** Requests that may wait for their turn to build a response. Each holds a thread. */
    static final int MAX_WAITING = 16;
    /** Shorter responses are not counted. */
    static final int LARGE_BYTES = 64 * 1024;

    private static final int SHARE_OF_HEAP = 8;
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Semaphore building = new Semaphore(MAX_BUILDING, true);
    private final Semaphore buildingOrWaiting = new Semaphore(MAX_BUILDING + MAX_WAITING);
    private final AtomicLong unsentBytes = new AtomicLong();
    private volatile long rejectedNanos;
    private final Duration timeout;
    private final long maxUnsentBytes;

    /**
     * @param timeout longest wait until a response is built
     */
    LargeResponseLimiter(Duration timeout) {
        this(timeout, Runtime.getRuntime().maxMemory() / SHARE_OF_HEAP);
    }

    /**
     * @param maxUnsentBytes limit for all unsent responses together; a single response may be larger
     */
    LargeResponseLimiter(Duration timeout, long maxUnsentBytes) {
        this.timeout = timeout;
        this.maxUnsentBytes = maxUnsentBytes;
    }

    /**
     * Builds a response; blocks while {@value #MAX_BUILDING} others are being built.
     *
     * @throws HttpProblem 503 when too many requests wait, or after the timeout
     */
    <T> T build(Supplier<T> builder) {
        if (!buildingOrWaiting.tryAcquire()) {
            throw busy();
        }
        try {
            if (!building.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                throw busy();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw busy();
        } finally {
            buildingOrWaiting.release();
        }
        try {
            return builder.get();
        } finally {
            building.release();
        }
    }

    /**
     * Reserves memory for a response until it is sent.
     *
     * @param force reserves it even above the limit
     * @return releases the memory; empty when the limit is reached
     */
    Optional<Runnable> reserve(long bytes, boolean force) {
        if (bytes < LARGE_BYTES) {
            return Optional.of(() -> {});
        }
        long before = unsentBytes.getAndAdd(bytes);
        if (before > 0 && before + bytes > maxUnsentBytes && !force) {
            unsentBytes.addAndGet(-bytes);
            rejectedNanos = System.nanoTime();
            return Optional.empty();
        }
        return Optional.of(() -> unsentBytes.addAndGet(-bytes));
    }

    /** Whether unsent responses took all the memory within the last ten seconds, so that another one was rejected. */
    boolean hasRejectedRecently() {
        long at = rejectedNanos;
        return at != 0 && System.nanoTime() - at < RECENT_NANOS;
    }

    static HttpProblem busy() {
        return new HttpProblem(ProblemKind.BUSY, "too many requests for long lists at once; retry in a moment");
    }
}
