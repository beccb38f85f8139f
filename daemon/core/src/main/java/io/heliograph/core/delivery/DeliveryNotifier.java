package io.heliograph.core.delivery;

import io.heliograph.kv.Revision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Notifies requests that wait for a delivery.
 *
 * <p>Workers only call {@link #signal}. The notifier's own thread checks the waiting requests, so that their number
 * does not delay any worker. Number and size of the waiting requests are limited.
 *
 * <p>Threads: any. Futures complete on the notifier's thread, or on the caller's if there is nothing to wait for.
 * Callbacks must not block.
 */
final class DeliveryNotifier implements AutoCloseable {

    /** Maximum number of waiting requests. */
    static final int MAX_WAITS = 1_000;

    /** Maximum number of heads in all waiting requests together. */
    static final int MAX_HEADS = 500_000;

    private static final Duration MAX_PAUSE = Duration.ofHours(1);

    private static final class Waiter {
        private final Map<String, Revision> wanted;
        private final long deadline;
        private final CompletableFuture<Map<String, Boolean>> result = new CompletableFuture<>();
        private Iterator<Map.Entry<String, Revision>> rest;
        private Map.Entry<String, Revision> next;

        Waiter(Map<String, Revision> wanted, long deadline) {
            this.wanted = wanted;
            this.deadline = deadline;
            this.rest = wanted.entrySet().iterator();
            this.next = rest.next();
        }

        /** Resumes at the first head that was missing last time, so that only new deliveries are checked. */
        boolean isDelivered(Function<Map<String, Revision>, Map<String, Boolean>> delivered) {
            while (isTrue(delivered.apply(Map.of(next.getKey(), next.getValue())))) {
                if (rest.hasNext()) {
                    next = rest.next();
                } else if (isTrue(delivered.apply(wanted))) {
                    return true;
                } else {
                    // A head that was delivered has drifted since: start again
                    rest = wanted.entrySet().iterator();
                    next = rest.next();
                    return false;
                }
            }
            return false;
        }
    }

    private final Function<Map<String, Revision>, Map<String, Boolean>> delivered;
    private final Set<Waiter> waiters = new LinkedHashSet<>();
    private final Thread thread = new Thread(this::run, "delivery-notifier");
    /** Number of heads in all waiters together. */
    private int heads;

    private boolean isSignalled;
    private boolean isEnded;
    private boolean isClosed;

    /**
     * @param delivered for each store, whether it is known to hold all these revisions or newer ones; called by any
     *     thread
     */
    DeliveryNotifier(Function<Map<String, Revision>, Map<String, Boolean>> delivered) {
        this.delivered = delivered;
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /**
     * Waits until every store holds these revisions, until the timeout, or until {@link #end}.
     *
     * @param wanted head to revision
     * @param timeout zero for an immediate result
     * @return for each store, whether it holds them all at that time; empty if too many requests wait already
     */
    Optional<CompletableFuture<Map<String, Boolean>>> await(Map<String, Revision> wanted, Duration timeout) {
        Map<String, Boolean> now = delivered.apply(wanted);
        if (timeout.isZero() || isTrue(now)) {
            return Optional.of(CompletableFuture.completedFuture(now));
        }
        Waiter waiter = new Waiter(Map.copyOf(wanted), System.nanoTime() + timeout.toNanos());
        synchronized (this) {
            if (isEnded) {
                return Optional.of(CompletableFuture.completedFuture(now));
            }
            if (waiters.size() >= MAX_WAITS || heads + wanted.size() > MAX_HEADS) {
                return Optional.empty();
            }
            waiters.add(waiter);
            heads += wanted.size();
            // Check again: it may have been delivered since the call above
            isSignalled = true;
            notifyAll();
        }
        return Optional.of(waiter.result);
    }

    /** Signals that a store may have received more write sets. Does not block. */
    synchronized void signal() {
        if (!waiters.isEmpty()) {
            isSignalled = true;
            notifyAll();
        }
    }

    /** Number of waiting requests. */
    synchronized int waiting() {
        return waiters.size();
    }

    /** Completes all waiting requests now, and later ones at once. */
    synchronized void end() {
        isEnded = true;
        notifyAll();
    }

    private void run() {
        try {
            while (!isFinished()) {
                List<Waiter> all = awaitSignal();
                boolean isEndedNow = isEnded();
                long now = System.nanoTime();
                for (Waiter waiter : all) {
                    if (isEndedNow || waiter.deadline - now <= 0 || waiter.isDelivered(delivered)) {
                        remove(waiter);
                        waiter.result.complete(delivered.apply(waiter.wanted));
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized List<Waiter> awaitSignal() throws InterruptedException {
        long millis = untilNextDeadline();
        while (!isSignalled && !isClosed && millis > 0 && !(isEnded && !waiters.isEmpty())) {
            wait(millis);
            millis = untilNextDeadline();
        }
        isSignalled = false;
        return new ArrayList<>(waiters);
    }

    private long untilNextDeadline() {
        long now = System.nanoTime();
        long nanos = MAX_PAUSE.toNanos();
        for (Waiter waiter : waiters) {
            nanos = Math.min(nanos, waiter.deadline - now);
        }
        return nanos <= 0 ? 0 : Math.max(1, Duration.ofNanos(nanos).toMillis());
    }

    private synchronized boolean isEnded() {
        return isEnded;
    }

    private synchronized boolean isFinished() {
        return isClosed && waiters.isEmpty();
    }

    private synchronized void remove(Waiter waiter) {
        if (waiters.remove(waiter)) {
            heads -= waiter.wanted.size();
        }
    }

    private static boolean isTrue(Map<String, Boolean> stores) {
        return stores.values().stream().allMatch(held -> held);
    }

    /** Completes all waiting requests and stops the thread. */
    @Override
    public synchronized void close() {
        isClosed = true;
        end();
    }
}
