package io.heliograph.raft.atomix.server;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Index of the last applied entry, and the callers that wait for an index.
 *
 * <p>Threads: any.
 */
public final class AppliedIndex {

    private record Waiter(long index, CompletableFuture<Long> future) {}

    private final PriorityQueue<Waiter> waiters = new PriorityQueue<>(Comparator.comparingLong(Waiter::index));
    private long index;

    public synchronized long get() {
        return index;
    }

    /** Completes when the entry is applied; exceptionally on timeout. */
    public synchronized CompletableFuture<Long> await(long target, Duration timeout) {
        if (index >= target) {
            return CompletableFuture.completedFuture(target);
        }
        Waiter waiter =
                new Waiter(target, new CompletableFuture<Long>().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS));
        waiters.add(waiter);
        waiter.future.whenComplete((done, error) -> {
            if (error != null) {
                remove(waiter);
            }
        });
        return waiter.future;
    }

    private synchronized void remove(Waiter waiter) {
        waiters.remove(waiter);
    }

    /** Records that all entries up to {@code applied} are applied, and completes their waiters. */
    void advance(long applied) {
        while (true) {
            Waiter due;
            synchronized (this) {
                index = Math.max(index, applied);
                if (waiters.isEmpty() || waiters.peek().index > index) {
                    return;
                }
                due = waiters.poll();
            }
            due.future.complete(due.index);
        }
    }
}
