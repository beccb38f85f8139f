package io.heliograph.it.bench;

import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Compares three nodes with a minimal client, for a kind of store that has watches. Both are timed until each store's
 * watch has reported every change.
 */
final class StoreBench {
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final int ROUNDS = 3;

    /** The store of one data centre. */
    interface Store {
        /** An entry of the {@code stores} list. */
        Map<String, Object> configuration();

        /** Calls back once for each write of a cluster, by a node or by {@link #write}. */
        void watch(Runnable changed);

        /**
         * Writes the first clusters of the minimal client as fast as the store allows, and compares nothing. Each call
         * must have another port.
         */
        void write(int clusters, int port);
    }

    private final List<Store> stores;
    private final List<Semaphore> changes;
    private int port = 10_000;

    /** @param stores one for each of three data centres */
    StoreBench(List<Store> stores) {
        this.stores = stores;
        changes = stores.stream().map(unused -> new Semaphore(0)).toList();
    }

    void measure(Report report, String kind, int clusters, int publishes) throws InterruptedException {
        GroupBuilder builder = Bench.groupBuilder();
        for (int i = 0; i < stores.size(); i++) {
            builder.storeFor(Bench.IDS.get(i), stores.get(i).configuration());
            stores.get(i).watch(changes.get(i)::release);
        }
        try (HeliographGroup group = builder.start()) {
            HeliographNode leader = group.awaitLeader();
            IntConsumer publish = number ->
                    leader.publish(Bench.alias(number), "192.0.2.1:" + ++port).orThrow();
            seconds(clusters, () -> IntStream.range(0, clusters).forEach(publish));
            seconds(clusters, () -> writeToAll(clusters));
            compare(
                    report,
                    kind + ": publish " + clusters + " clusters in three data centres, median of " + ROUNDS,
                    ROUNDS,
                    clusters,
                    () -> leader.post("/v1/submit", Map.of()).orThrow());
            compare(report, kind + ": one publish visible in all three, median", publishes, 1, () -> publish.accept(0));
        }
    }

    /** The nodes and the client take turns, so that the machine's load affects both alike. */
    private void compare(Report report, String title, int samples, int clusters, Runnable publish)
            throws InterruptedException {
        double[] ours = new double[samples];
        double[] raw = new double[samples];
        for (int i = 0; i < samples; i++) {
            ours[i] = seconds(clusters, publish);
            raw[i] = seconds(clusters, () -> writeToAll(clusters));
        }
        report.add(title, Report.percentile(ours, 0.5), Report.percentile(raw, 0.5));
    }

    private void writeToAll(int clusters) {
        int next = ++port;
        Bench.inParallel(stores.stream()
                .<Callable<Void>>map(store -> () -> {
                    store.write(clusters, next);
                    return null;
                })
                .toList());
    }

    private double seconds(int clusters, Runnable write) throws InterruptedException {
        Thread.sleep(PAUSE.toMillis());
        if (changes.stream().anyMatch(seen -> seen.availablePermits() > 0)) {
            throw new IllegalStateException(
                    "a store has had more writes than were asked for, which would shorten the next time");
        }
        long started = System.nanoTime();
        write.run();
        for (Semaphore seen : changes) {
            if (!seen.tryAcquire(clusters, TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException(
                        "a store has only " + seen.availablePermits() + " of " + clusters + " clusters");
            }
        }
        return (System.nanoTime() - started) / 1e9;
    }
}
