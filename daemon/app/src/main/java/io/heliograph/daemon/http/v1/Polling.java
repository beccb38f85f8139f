package io.heliograph.daemon.http.v1;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Waits for a condition without holding a thread. */
final class Polling {

    private Polling() {}

    /**
     * Completes with true as soon as the condition holds, or with false after the deadline. The caller's thread runs
     * the first check.
     *
     * @param endNanos the deadline, by {@link System#nanoTime}
     */
    static CompletableFuture<Boolean> await(long endNanos, long intervalMillis, BooleanSupplier condition) {
        boolean holds = condition.getAsBoolean();
        return holds || System.nanoTime() - endNanos > 0
                ? CompletableFuture.completedFuture(holds)
                : CompletableFuture.supplyAsync(
                                () -> await(endNanos, intervalMillis, condition),
                                CompletableFuture.delayedExecutor(intervalMillis, TimeUnit.MILLISECONDS))
                        .thenCompose(later -> later);
    }
}
