package io.heliograph.fsm;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Each cluster's last changes of master among those that have left the {@link MasterHistory}, without their timelines.
 *
 * <p>Threads: written by the state machine's thread only, read by any.
 */
final class OlderChanges {

    static final int PER_CLUSTER = 3;

    /** In characters. Every cluster has room for its older changes from the start, so they must be small. */
    static final int MAX_REASON = 160;

    private final Map<String, List<MasterChange>> byAlias = new ConcurrentHashMap<>();

    /** The sum of the hashes of all changes. Their revisions imply their order. */
    private long hash;

    /** Oldest first; immutable. */
    List<MasterChange> of(String alias) {
        return byAlias.getOrDefault(alias, List.of());
    }

    /** Sorted by alias, and then oldest first. */
    List<MasterChange> all() {
        return new TreeMap<>(byAlias).values().stream().flatMap(List::stream).toList();
    }

    long hash() {
        return hash;
    }

    void add(MasterChange change) {
        List<MasterChange> before = of(change.alias());
        Stream<MasterChange> kept = before.stream().skip(before.size() < PER_CLUSTER ? 0 : 1);
        set(
                change.alias(),
                Stream.concat(kept, Stream.of(change.abridged(MAX_REASON))).toList());
    }

    /** Returns whether that has changed an entry. */
    boolean update(String alias, UnaryOperator<MasterChange> change) {
        List<MasterChange> before = of(alias);
        set(alias, before.stream().map(change).toList());
        return !before.equals(of(alias));
    }

    void rename(String from, String to) {
        List<MasterChange> moved = of(from);
        remove(from);
        set(to, moved.stream().map(change -> change.withAlias(to)).toList());
    }

    void remove(String alias) {
        set(alias, List.of());
    }

    private void set(String alias, List<MasterChange> changes) {
        hash += hashOf(changes) - hashOf(of(alias));
        byAlias.compute(alias, (_, _) -> changes.isEmpty() ? null : changes);
    }

    private static long hashOf(List<MasterChange> changes) {
        return changes.stream().mapToLong(Snapshot::hash).sum();
    }
}
