package io.heliograph.daemon.http.server;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the memory of responses: few {@link ApiResponse#large} ones are built at a time, and all that clients have not
 * read yet share a part of the heap. Safe for use by several threads.
 */
final class LargeResponseLimiter {

    /** Responses that are built at the same time. */
    static final int MAX_BUILDING = 2;
    /** Shorter responses are not counted. */
    static final int LARGE_BYTES = 64 * 1024;

    private static final int SHARE_OF_HEAP = 8;
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ThreadPoolExecutor builders = new ThreadPoolExecutor(
            MAX_BUILDING,
            MAX_BUILDING,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("response", true));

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
        builders.allowCoreThreadTimeOut(true);
    }

    /**
     * Builds a response when fewer than {@value #MAX_BUILDING} others are being built. A waiting request holds no
     * thread.
     *
     * @return fails with {@link HttpProblem} 503 if its turn comes after the timeout
     */
    CompletableFuture<String> build(Supplier<String> builder) {
        long end = System.nanoTime() + timeout.toNanos();
        return CompletableFuture.supplyAsync(
                () -> {
                    if (System.nanoTime() - end > 0) {
                        throw busy();
                    }
                    return builder.get();
                },
                builders);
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
