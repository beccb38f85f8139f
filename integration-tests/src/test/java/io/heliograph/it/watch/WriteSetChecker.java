package io.heliograph.it.watch;

import io.heliograph.it.servers.ConsulServer.Stored;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks what a reader sees of one database cluster's keys: revisions only rise, a revision has one value, and every
 * view is one whole write set with a master. The views must be passed in the order in which they were read.
 *
 * <p>Threads: any.
 */
public final class WriteSetChecker {
    private static final int MAX_ANOMALIES = 20;
    private static final Set<String> PARTS = Set.of("", "/hostname", "/port", "/ipv4", "/ipv6");

    /** A view that a reader must never see. */
    public record Anomaly(Kind kind, String description) {}

    public enum Kind {
        /** All keys are gone. */
        LOST,
        /** The head key is empty, which only the settings that blank a master may cause. */
        EMPTY,
        /** A key is missing or unknown, or the keys belong to different write sets. */
        PARTIAL,
        /** The revision is lower than one that was seen earlier. */
        OLDER,
        /** The values differ from those seen earlier with the same revision. */
        DIVERGENT
    }

    private final String store;
    private final String head;
    private final List<Anomaly> anomalies = new ArrayList<>();
    private final List<String> masters = new ArrayList<>();
    private final Map<Long, Map<String, String>> valuesByRevision = new HashMap<>();
    private Map<String, Stored> last = Map.of();
    private boolean lossAllowed;
    private long highestRevision;
    private long reads;

    /**
     * @param store name for messages
     * @param head key of the cluster, which holds {@code host:port}
     */
    public WriteSetChecker(String store, String head) {
        this.store = store;
        this.head = head;
    }

    /**
     * Checks one view.
     *
     * @param entries the keys at one moment, with their revisions as flags; keys of other clusters are ignored
     * @return what is wrong with this view; empty when it equals the one before
     */
    public synchronized List<Anomaly> check(Map<String, Stored> entries) {
        reads++;
        Map<String, Stored> view = new TreeMap<>();
        entries.forEach((key, stored) -> {
            if (key.equals(head) || key.startsWith(head + "/")) {
                view.put(key.substring(head.length()), new Stored(stored.value(), stored.flags(), 0));
            }
        });
        lossAllowed &= view.isEmpty();
        if (view.equals(last)) {
            return List.of();
        }
        List<Anomaly> found = new ArrayList<>();
        if (!view.isEmpty()) {
            masters.add(value(view, ""));
            checkKeys(view, found);
        } else if (!lossAllowed) {
            found.add(anomaly(Kind.LOST, "all keys are gone", view));
        }
        last = view;
        found.stream().limit(MAX_ANOMALIES - anomalies.size()).forEach(anomalies::add);
        return found;
    }

    private void checkKeys(Map<String, Stored> view, List<Anomaly> found) {
        Stored own = view.get("");
        boolean whole = own != null
                && view.keySet().equals(PARTS)
                && view.values().stream().allMatch(part -> part.flags() == own.flags())
                && own.value().equals(value(view, "/hostname") + ":" + value(view, "/port"));
        if (own != null && own.value().isEmpty()) {
            found.add(anomaly(Kind.EMPTY, "no master", view));
        } else if (!whole) {
            found.add(anomaly(Kind.PARTIAL, "not one whole write set", view));
        }
        if (own == null) {
            return;
        }
        if (own.flags() < highestRevision) {
            found.add(anomaly(Kind.OLDER, "older than revision " + highestRevision, view));
        }
        highestRevision = Math.max(highestRevision, own.flags());
        Map<String, String> values = new TreeMap<>();
        view.forEach((part, stored) -> values.put(part, stored.value()));
        Map<String, String> earlier = valuesByRevision.putIfAbsent(own.flags(), values);
        if (earlier != null && !earlier.equals(values)) {
            found.add(anomaly(Kind.DIVERGENT, "the same revision had the values " + earlier, view));
        }
    }

    private static String value(Map<String, Stored> view, String part) {
        Stored stored = view.get(part);
        return stored == null ? "" : stored.value();
    }

    private Anomaly anomaly(Kind kind, String reason, Map<String, Stored> view) {
        return new Anomaly(kind, "%s: %s: %s: %s, after %s".formatted(store, head, reason, view, last));
    }

    /** Accepts that the keys are gone until they are seen again: the store is being wiped or restarted. */
    public synchronized void allowLoss() {
        lossAllowed = true;
    }

    /** The first {@value #MAX_ANOMALIES} anomalies. */
    public synchronized List<Anomaly> anomalies() {
        return List.copyOf(anomalies);
    }

    /** The master of each distinct view that had keys, oldest first. */
    public synchronized List<String> masters() {
        return List.copyOf(masters);
    }

    /** The master of the last view, empty without keys. */
    public synchronized String master() {
        return value(last, "");
    }

    /** The highest revision so far, 0 before the first. */
    public synchronized long highestRevision() {
        return highestRevision;
    }

    /** Number of views, equal ones included. */
    public synchronized long reads() {
        return reads;
    }
}
