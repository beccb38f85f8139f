package io.heliograph.failover.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets many callers share one Raft barrier, so that a thousand failovers do not append thousands of empty entries. A
 * caller never joins a barrier that has begun before its call: those that arrive while one is running share the next.
 * Thread-safe.
 */
final class SharedBarrier {

    private final Supplier<CompletableFuture<?>> barrier;

    private boolean isRunning;

    /** For the callers that wait for the next barrier; null for none. */
    private @Nullable CompletableFuture<@Nullable Void> next;

    /** @param barrier starts one; must neither block nor throw */
    SharedBarrier(Supplier<CompletableFuture<?>> barrier) {
        this.barrier = barrier;
    }

    /** Completes, or fails, with a barrier that begins after this call. */
    CompletableFuture<@Nullable Void> pass() {
        CompletableFuture<@Nullable Void> passed;
        synchronized (this) {
            passed = next == null ? new CompletableFuture<>() : next;
            if (isRunning) {
                next = passed;
                return passed;
            }
            isRunning = true;
        }
        run(passed);
        return passed;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the callers get the outcome
    private void run(CompletableFuture<@Nullable Void> passed) {
        barrier.get().whenComplete((unused, failure) -> {
            CompletableFuture<@Nullable Void> waiting;
            synchronized (this) {
                waiting = next;
                next = null;
                isRunning = waiting != null;
            }
            if (waiting != null) {
                run(waiting);
            }
            if (failure == null) {
                passed.complete(null);
            } else {
                passed.completeExceptionally(failure);
            }
        });
    }
}
