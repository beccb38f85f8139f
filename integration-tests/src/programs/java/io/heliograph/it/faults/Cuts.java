package io.heliograph.it.faults;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Tracks the links that are cut, per direction. A link stays cut until the last fault that cuts it ends. Threads: any.
 */
final class Cuts {
    /** Represents the clients, which have their own link to each node. */
    static final String CLIENTS = "clients";

    /** One direction of a link. */
    record Pair(String from, String to) implements Comparable<Pair> {
        @Override
        public int compareTo(Pair other) {
            int first = from.compareTo(other.from);
            return first != 0 ? first : to.compareTo(other.to);
        }

        @Override
        public String toString() {
            return from + ">" + to;
        }
    }

    private final Map<Pair, Integer> counts = new HashMap<>();
    private final Network network;
    private final Timeline timeline;
    private final Absences absences;

    Cuts(Network network, Timeline timeline, Absences absences) {
        this.network = network;
        this.timeline = timeline;
        this.absences = absences;
    }

    synchronized void add(Collection<Pair> pairs) {
        pairs.forEach(pair -> counts.merge(pair, 1, Integer::sum));
        apply();
    }

    synchronized void remove(Collection<Pair> pairs) {
        pairs.forEach(pair -> counts.computeIfPresent(pair, (key, count) -> count == 1 ? null : count - 1));
        apply();
    }

    synchronized void heal() {
        counts.clear();
        apply();
    }

    private void apply() {
        Set<Pair> now = new TreeSet<>(counts.keySet());
        absences.changeCuts(now, () -> network.apply(now));
        timeline.cuts(now);
    }
}
