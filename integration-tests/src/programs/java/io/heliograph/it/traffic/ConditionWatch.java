package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Polls the conditions of every node, and records those that the current activity does not explain. */
final class ConditionWatch implements AutoCloseable {

    /**
     * A condition that is true during an activity.
     *
     * @param server the address that the condition names; empty for the master, or the whole cluster
     */
    record Expected(String name, String server) {
        static Expected of(String name) {
            return new Expected(name, "");
        }

        static Expected of(String name, DataCentre server) {
            return new Expected(name, server.database().address());
        }
    }

    private record Activity(String title, List<Expected> expected) {}

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final ScheduledExecutorService timer;
    private final Set<String> falseConditions = ConcurrentHashMap.newKeySet();
    private final Map<DataCentre, Long> quietSince = new ConcurrentHashMap<>();
    private final List<DataCentre> nodes;
    private volatile @Nullable Activity activity;

    /** Records nothing before the first call of {@link #expect}. */
    @SuppressWarnings("FutureReturnValueIgnored") // poll throws nothing
    ConditionWatch(List<DataCentre> nodes, HeliographPractice heliograph) {
        this.nodes = nodes;
        timer = Executors.newScheduledThreadPool(nodes.size());
        for (DataCentre node : nodes) {
            timer.scheduleWithFixedDelay(
                    () -> poll(node, heliograph), 0, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** From now on, all other conditions are false. */
    void expect(String title, List<Expected> expected) {
        activity = new Activity(title, List.copyOf(expected));
    }

    private void poll(DataCentre node, HeliographPractice heliograph) {
        JsonNode conditions = heliograph.cluster(node).path("conditions");
        if (conditions.isArray() && conditions.isEmpty()) {
            quietSince.putIfAbsent(node, Application.now());
        } else {
            quietSince.remove(node);
        }
        Activity current = activity;
        for (JsonNode condition : conditions) {
            Expected seen = new Expected(
                    condition.path("name").asText(), condition.path("server").asText(""));
            if (current != null
                    && !current.expected().contains(seen)
                    && falseConditions.add(
                            (current.title() + ": false condition " + seen.name() + " " + seen.server()).strip())) {
                System.out.printf(
                        "  %s %s shows %s: %s%n",
                        Instant.now(),
                        node,
                        seen.name(),
                        condition.path("message").asText());
            }
        }
    }

    /** Whether every node has responded without any condition for this long. */
    boolean isQuietFor(Duration time) {
        long start = Application.now() - TimeUnit.MICROSECONDS.convert(time);
        return nodes.stream().allMatch(node -> quietSince.getOrDefault(node, Long.MAX_VALUE) <= start);
    }

    /** One line for each activity, condition and server. */
    List<String> falseConditions() {
        return falseConditions.stream().sorted().toList();
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
