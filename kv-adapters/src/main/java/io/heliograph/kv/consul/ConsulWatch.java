package io.heliograph.kv.consul;

import io.heliograph.kv.consul.ConsulHttp.KeyIndexes;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Detects changes below a path with a Consul blocking query, which returns when the path's index differs from the one
 * in the query. Changes made by this adapter's own transactions are ignored.
 *
 * <p>The query can return before the transaction that caused the change does. A new index is therefore evaluated only
 * after the next, short query has returned.
 *
 * <p>After a failure, the query is retried in {@value #RETRY_SECONDS} seconds.
 *
 * <p>Threads: any.
 */
final class ConsulWatch {

    private static final Duration IDLE_WAIT = Duration.ofMinutes(1);
    private static final Duration SHORT_WAIT = Duration.ofSeconds(1);
    private static final Duration FIRST_RESPONSE_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_OWN_INDEXES = 1_000;
    private static final int RETRY_SECONDS = 10;

    private final ConsulHttp http;
    /** Raft indexes of the adapter's latest transactions. */
    private final Set<Long> ownIndexes = Collections.synchronizedSet(Collections.newSetFromMap(new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Boolean> eldest) {
            return size() > MAX_OWN_INDEXES;
        }
    }));

    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    private volatile Collection<String> wanted = Set.of();

    ConsulWatch(ConsulHttp http) {
        this.http = http;
    }

    /** Records the Raft index of a transaction that this adapter committed. */
    void wrote(long index) {
        ownIndexes.add(index);
    }

    /**
     * As {@link io.heliograph.kv.StoreAdapter#watch}; reports the path, not the changed key. Waits a moment for the
     * first response for each new path, because earlier changes are not reported.
     */
    void watch(Collection<String> paths, Consumer<String> changed) {
        wanted = Set.copyOf(paths);
        CompletableFuture.allOf(wanted.stream()
                        .filter(watched::add)
                        .map(path -> poll(path, 0, 0, changed))
                        .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, FIRST_RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Ends all queries. */
    void stop() {
        wanted = Set.of();
    }

    /**
     * Sends the next query.
     *
     * @param index the path's last known index, 0 for none
     * @param unevaluated an index that has not been evaluated yet, 0 for none
     * @return whether Consul responded to this query
     */
    private CompletableFuture<Boolean> poll(String path, long index, long unevaluated, Consumer<String> changed) {
        if (!wanted.contains(path)) {
            watched.remove(path);
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> responded = new CompletableFuture<>();
        long sentNanos = System.nanoTime();
        Duration wait = unevaluated == 0 ? IDLE_WAIT : SHORT_WAIT;
        http.awaitChange(path, index, wait, new KeyIndexes() {
            @Override
            public void received(long next) {
                responded.complete(true);
                // after a restore, Consul first repeats the old index early, then responds with a lower one, which can
                // be one of this adapter's
                boolean isRestored =
                        next < index || (index != 0 && next == index && System.nanoTime() - sentNanos < wait.toNanos());
                if (isRestored || (unevaluated != 0 && !ownIndexes.contains(unevaluated))) {
                    changed.accept(path);
                }
                // after a snapshot restore, Consul's index can go backwards
                long known = next < index ? 0 : Math.max(next, 1);
                long unseen = index != 0 && next != index ? next : 0;
                // rate limit: another application may write below the same path continuously
                long pause = SHORT_WAIT.toNanos() - (System.nanoTime() - sentNanos);
                if (index == 0 || pause <= 0) {
                    poll(path, known, unseen, changed);
                } else {
                    CompletableFuture.delayedExecutor(pause, TimeUnit.NANOSECONDS)
                            .execute(() -> poll(path, known, unseen, changed));
                }
            }

            @Override
            public void failed() {
                responded.complete(false);
                changed.accept(path); // triggers a drift check, which detects an outage
                CompletableFuture.delayedExecutor(RETRY_SECONDS, TimeUnit.SECONDS)
                        .execute(() -> poll(path, index, 0, changed));
            }
        });
        return responded;
    }
}
