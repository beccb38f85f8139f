package io.heliograph.it.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.watch.StoreWatch.View;
import io.heliograph.it.watch.WriteSetChecker.Anomaly;
import io.heliograph.testing.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/** Watches several stores, whose readers must all see the same sequence of masters. Threads: the test's only. */
public final class StoreReaders implements AutoCloseable {
    private final List<StoreWatch> watches = new ArrayList<>();
    private final Queue<Anomaly> anomalies = new ConcurrentLinkedQueue<>();

    /** Starts to watch one more store. */
    public void watch(String name, StoreWatch.Reader reader) {
        StoreWatch watch = new StoreWatch(name, reader, anomalies::add);
        watches.add(watch);
        watch.start();
    }

    /**
     * Waits until each cluster has reached the last of these masters in every store.
     *
     * @param masters one for each revision that a reader may see, starting with its first read
     * @throws AssertionError if a reader saw any other sequence, or an anomaly
     */
    public void awaitMasters(List<String> aliases, String... masters) {
        List<String> expected = List.of(masters);
        for (StoreWatch watch : watches) {
            Map<List<String>, Long> seen = await(watch + ", to show " + expected)
                    .atMost(Patience.seconds(60))
                    .until(
                            () -> countSequences(watch, aliases),
                            counts -> counts.keySet().stream()
                                    .allMatch(sequence ->
                                            sequence.lastIndexOf(masters[masters.length - 1]) >= masters.length - 1));
            assertThat(seen)
                    .as("number of clusters by the masters seen in %s", watch)
                    .containsOnlyKeys(List.of(expected));
        }
        assertThat(anomalies).isEmpty();
    }

    private static Map<List<String>, Long> countSequences(StoreWatch watch, List<String> aliases) {
        Map<String, List<String>> byHead = watch.views().stream()
                .collect(Collectors.groupingBy(View::head, Collectors.mapping(View::master, Collectors.toList())));
        return aliases.stream()
                .collect(Collectors.groupingBy(
                        alias -> byHead.getOrDefault(StoreWatch.PREFIX + alias, List.of()), Collectors.counting()));
    }

    @Override
    public void close() {
        watches.forEach(StoreWatch::close);
    }
}
