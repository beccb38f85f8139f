package io.heliograph.kv.consul;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Queues;
import io.heliograph.kv.ResumingWatch;
import io.heliograph.kv.consul.ConsulHttp.KeyIndexes;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects changes below a path with a Consul blocking query, which returns when the path's index differs from the one
 * in the query. Changes made by this adapter's own transactions are ignored.
 *
 * <p>The query can return before the transaction that caused the change does. A new index is therefore evaluated only
 * after the next, short query has returned.
 *
 * <p>Threads: any.
 */
final class ConsulWatch {

    private static final Duration IDLE_WAIT = Duration.ofMinutes(1);
    private static final Duration SHORT_WAIT = Duration.ofSeconds(1);
    private static final int MAX_OWN_INDEXES = 1_000;

    private final ConsulHttp http;
    /** Raft indexes of the adapter's latest transactions. */
    private final Queue<Long> ownIndexes = Queues.synchronizedQueue(EvictingQueue.create(MAX_OWN_INDEXES));

    ConsulWatch(ConsulHttp http) {
        this.http = http;
    }

    /** Records the Raft index of a transaction that this adapter committed. */
    void wrote(long index) {
        ownIndexes.add(index);
    }

    /** See {@link ResumingWatch.Opener#open}. The stream reports the path, not the changed key. */
    ResumingWatch.Stream open(Collection<String> paths, Consumer<String> changed) {
        Queries queries = new Queries(changed);
        // changes before the first response are not reported
        CompletableFuture.allOf(
                        paths.stream().map(path -> queries.poll(path, 0, 0)).toArray(CompletableFuture<?>[]::new))
                .join();
        return queries;
    }

    /** One query at a time for each path, until one of them fails. */
    private final class Queries implements ResumingWatch.Stream {
        private final Consumer<String> changed;
        private final Map<String, Runnable> cancellations = new HashMap<>();
        private volatile @Nullable String failure;

        Queries(Consumer<String> changed) {
            this.changed = changed;
        }

        /**
         * Sends the next query.
         *
         * @param index the path's last known index, 0 for none
         * @param unevaluated an index that has not been evaluated yet, 0 for none
         * @return whether Consul responded to this query
         */
        synchronized CompletableFuture<Boolean> poll(String path, long index, long unevaluated) {
            if (failure != null) {
                return CompletableFuture.completedFuture(false);
            }
            CompletableFuture<Boolean> responded = new CompletableFuture<>();
            long sentNanos = System.nanoTime();
            Duration wait = index != 0 && unevaluated == 0 ? IDLE_WAIT : SHORT_WAIT;
            Runnable cancel = http.awaitChange(path, index, wait, new KeyIndexes() {
                @Override
                public void received(long next) {
                    responded.complete(true);
                    // after a restore, Consul first repeats the old index early, then responds with a lower one, which
                    // can be one of this adapter's
                    boolean isRestored = next < index
                            || (index != 0 && next == index && System.nanoTime() - sentNanos < wait.toNanos());
                    if (isRestored || (unevaluated != 0 && !ownIndexes.contains(unevaluated))) {
                        changed.accept(path);
                    }
                    // after a snapshot restore, Consul's index can go backwards
                    long known = next < index ? 0 : Math.max(next, 1);
                    long unseen = index != 0 && next != index ? next : 0;
                    // rate limit: another application may write below the same path continuously
                    long pause = SHORT_WAIT.toNanos() - (System.nanoTime() - sentNanos);
                    if (index == 0 || pause <= 0) {
                        poll(path, known, unseen);
                    } else {
                        CompletableFuture.delayedExecutor(pause, TimeUnit.NANOSECONDS, Thread::startVirtualThread)
                                .execute(() -> poll(path, known, unseen));
                    }
                }

                @Override
                public void failed(String cause) {
                    if (failure == null) {
                        failure = cause;
                        if (index != 0) {
                            changed.accept(path); // triggers a drift check, which detects an outage
                        }
                    }
                    responded.complete(false);
                }
            });
            cancellations.put(path, cancel);
            return responded;
        }

        @Override
        public Optional<String> failure() {
            return Optional.ofNullable(failure);
        }

        @Override
        public synchronized void close() {
            failure = "closed";
            cancellations.values().forEach(Runnable::run);
        }
    }
}
