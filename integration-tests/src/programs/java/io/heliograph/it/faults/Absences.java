package io.heliograph.it.faults;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Records when a node was certainly away: it received nothing from another node, and must have noticed that. An absence
 * begins after its fault has taken effect, and ends before the fault is lifted. So an overloaded machine only shortens
 * it. Times are nanoseconds since the start of the run. Threads: any.
 */
final class Absences {
    private static final long NEVER = Long.MAX_VALUE;
    private static final long MIN_GAP_NANOS = FaultRun.ELECTION_TIMEOUT.toNanos();

    /**
     * @param restored when the node was next restored as a group of its own, whose masters are those of its log;
     *     {@link Long#MAX_VALUE} for never
     */
    record Absence(String cause, long from, long to, long restored) {}

    private record Ended(String node, String cause, long from, long to) {}

    private record Restore(String node, long time) {}

    private final LongSupplier clock;
    private final List<String> nodes;
    private final Map<String, Long> stoppedSince = new HashMap<>();
    private final Map<String, Long> pausedSince = new HashMap<>();
    private final Map<String, Long> isolatedSince = new HashMap<>();
    private final Set<String> awareOfIsolation = new HashSet<>();
    private final Set<Cuts.Pair> cuts = new HashSet<>();
    private final List<Ended> ended = new ArrayList<>();
    private final List<Restore> restores = new ArrayList<>();

    /** @param nodes members and the spare node, none of which has started */
    Absences(LongSupplier clock, List<String> nodes) {
        this.clock = clock;
        this.nodes = List.copyOf(nodes);
        nodes.forEach(node -> stoppedSince.put(node, clock.getAsLong()));
    }

    long now() {
        return clock.getAsLong();
    }

    synchronized void stopped(String node) {
        stoppedSince.putIfAbsent(node, now());
        updateIsolation();
    }

    synchronized void starting(String node) {
        Long since = stoppedSince.remove(node);
        if (since != null) {
            ended.add(new Ended(node, "stopped", since, now()));
        }
        updateIsolation();
    }

    synchronized void paused(String node) {
        pausedSince.put(node, now());
    }

    synchronized void resuming(String node) {
        Long since = pausedSince.remove(node);
        if (since != null && now() - since >= MIN_GAP_NANOS) {
            ended.add(new Ended(node, "paused", since, now()));
        }
    }

    synchronized void restoring(String node) {
        restores.add(new Restore(node, now()));
    }

    /** Runs a change of the network, after which exactly these links are cut. */
    synchronized void changeCuts(Set<Cuts.Pair> next, Runnable change) {
        cuts.retainAll(next);
        updateIsolation();
        change.run();
        cuts.addAll(next);
        updateIsolation();
    }

    /**
     * Confirms the isolation of a node. Its duration alone proves nothing, because a slow node may still be handling
     * messages from before the cut.
     *
     * @param asked time before the node's status was requested
     */
    synchronized void reportedNoLeader(String node, long asked) {
        Long since = isolatedSince.get(node);
        if (since != null && asked - since >= MIN_GAP_NANOS) {
            awareOfIsolation.add(node);
        }
    }

    private void updateIsolation() {
        for (String node : nodes) {
            if (isIsolated(node)) {
                isolatedSince.putIfAbsent(node, now());
                continue;
            }
            Long since = isolatedSince.remove(node);
            if (since != null && awareOfIsolation.remove(node)) {
                ended.add(new Ended(node, "cut off", since, now()));
            }
        }
    }

    private boolean isIsolated(String node) {
        return nodes.stream()
                .filter(other -> !other.equals(node) && !stoppedSince.containsKey(other))
                .allMatch(other -> cuts.contains(new Cuts.Pair(other, node)));
    }

    /** The absences from which a node has returned. They may overlap. */
    synchronized List<Absence> of(String node) {
        return ended.stream()
                .filter(each -> each.node().equals(node))
                .map(each -> new Absence(each.cause(), each.from(), each.to(), nextRestore(node, each.from())))
                .toList();
    }

    private long nextRestore(String node, long after) {
        return restores.stream()
                .filter(restore -> restore.node().equals(node) && restore.time() >= after)
                .mapToLong(Restore::time)
                .min()
                .orElse(NEVER);
    }
}
