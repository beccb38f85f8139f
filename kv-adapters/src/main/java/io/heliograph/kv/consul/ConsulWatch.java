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
 * Notices changes below a path with a blocking query: Consul responds when the path's index is no longer the one that the
 * query names. The index of a transaction of this adapter does not count.
 *
 * <p>The response to that transaction may arrive after the one to the query. So each new index is looked at only when the next,
 * short query has ended.
 *
 * <p>After a failure, a path is watched again from the next {@link #watch}.
 *
 * <p>Threads: any.
 */
final class ConsulWatch {

    private static final Duration QUIET_WAIT = Duration.ofMinutes(1);
    private static final Duration SHORT_WAIT = Duration.ofSeconds(1);
    private static final Duration FIRST_RESPONSE = Duration.ofSeconds(2);
    private static final int MAX_OWN = 1_000;
    private static final int RETRY_SECONDS = 10;

    private final ConsulHttp http;
    /** Raft indexes of the adapter's latest transactions. */
    private final Set<Long> own = Collections.synchronizedSet(Collections.newSetFromMap(new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Boolean> eldest) {
            return size() > MAX_OWN;
        }
    }));

    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    private volatile Collection<String> wanted = Set.of();

    ConsulWatch(ConsulHttp http) {
        this.http = http;
    }

    /** The adapter changed keys in a transaction with this index. */
    void wrote(long index) {
        own.add(index);
    }

    /**
     * As {@link io.heliograph.kv.StoreAdapter#watch}; reports the path, not the changed key. Waits a moment for the first response for each new
     * path, because earlier changes are not reported.
     */
    void watch(Collection<String> paths, Consumer<String> changed) {
        wanted = Set.copyOf(paths);
        CompletableFuture.allOf(wanted.stream()
                        .filter(watched::add)
                        .map(path -> ask(path, 0, 0, changed))
                        .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, FIRST_RESPONSE.toMillis(), TimeUnit.MILLISECONDS)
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
     * @param open an index that was not looked at yet, 0 for none
     * @return whether Consul responded to this query
     */
    private CompletableFuture<Boolean> ask(String path, long index, long open, Consumer<String> changed) {
        if (!wanted.contains(path)) {
            watched.remove(path);
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> responded = new CompletableFuture<>();
        long sentNanos = System.nanoTime();
        Duration wait = open == 0 ? QUIET_WAIT : SHORT_WAIT;
        http.awaitChange(path, index, wait, new KeyIndexes() {
            @Override
            public void received(long next) {
                responded.complete(true);
                // after a restore, Consul first repeats the old index early, then responds with a lower one, which can
                // be ours
                boolean isRestored =
                        next < index || (index != 0 && next == index && System.nanoTime() - sentNanos < wait.toNanos());
                if (isRestored || (open != 0 && !own.contains(open))) {
                    changed.accept(path);
                }
                // after a restore, Consul's indexes start again
                long known = next < index ? 0 : Math.max(next, 1);
                long unseen = index != 0 && next != index ? next : 0;
                // another application may write below the same path all the time
                long pause = SHORT_WAIT.toNanos() - (System.nanoTime() - sentNanos);
                if (index == 0 || pause <= 0) {
                    ask(path, known, unseen, changed);
                } else {
                    CompletableFuture.delayedExecutor(pause, TimeUnit.NANOSECONDS)
                            .execute(() -> ask(path, known, unseen, changed));
                }
            }

            @Override
            public void failed() {
                responded.complete(false);
                changed.accept(path); // a check finds out whether Consul is down
                CompletableFuture.delayedExecutor(RETRY_SECONDS, TimeUnit.SECONDS)
                        .execute(() -> ask(path, index, 0, changed));
            }
        });
        return responded;
    }
}
