package io.heliograph.kv;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keys that change in one transaction. The key of the first entry, the <em>head</em>, identifies the write set. A store
 * keeps the revision with the head, even after a deletion.
 *
 * @param revision position of the write; never {@link Revision#NONE}
 * @param decidedAt time of the write in milliseconds since the Unix epoch, by the leader's clock, 0 if it was not
 *     recorded. For display only: the revision determines the order
 * @param action whether the keys are set or deleted
 * @param entries one to {@link #MAX_ENTRIES} entries with distinct keys; a deletion ignores their values
 * @param service the service that Consul registers in the same transaction; empty for none
 */
public record WriteSet(
        Revision revision, long decidedAt, Action action, List<Entry> entries, Optional<MasterService> service) {

    /** Operation on the keys of a write set. */
    public enum Action {
        SET,
        DELETE
    }

    /**
     * Maximum number of entries. A Consul transaction has at most 64 operations; one checks the owner, and one checks
     * or writes the tombstone.
     */
    public static final int MAX_ENTRIES = 62;

    /** @throws IllegalArgumentException without a revision, for a duplicate key, or for 0 or too many entries */
    public WriteSet {
        entries = List.copyOf(entries);
        if (revision.equals(Revision.NONE)) {
            throw new IllegalArgumentException("write set without a revision");
        }
        if (entries.isEmpty() || entries.size() > MAX_ENTRIES) {
            throw new IllegalArgumentException(
                    "a write set must have 1 to " + MAX_ENTRIES + " entries, not " + entries.size());
        }
        Set<String> keys = new HashSet<>();
        for (Entry entry : entries) {
            if (!keys.add(entry.key())) {
                throw new IllegalArgumentException("duplicate key in write set: " + entry.key());
            }
        }
    }

    /** Without a service. */
    public WriteSet(Revision revision, long decidedAt, Action action, List<Entry> entries) {
        this(revision, decidedAt, action, entries, Optional.empty());
    }

    /** Sets keys, without a time. */
    public WriteSet(Revision revision, List<Entry> entries) {
        this(revision, 0, Action.SET, entries);
    }

    /** Deletes {@code keys}, of which the first is the head. */
    public static WriteSet deletion(Revision revision, List<String> keys) {
        return new WriteSet(
                revision,
                0,
                Action.DELETE,
                keys.stream().map(key -> new Entry(key, "")).toList());
    }

    /** A copy with another revision. */
    public WriteSet withRevision(Revision other) {
        return new WriteSet(other, decidedAt, action, entries, service);
    }

    /** A copy with this service. */
    public WriteSet withService(MasterService other) {
        return new WriteSet(revision, decidedAt, action, entries, Optional.of(other));
    }

    /** A copy that sets the same keys to empty values. */
    public WriteSet blank() {
        List<Entry> empty =
                entries.stream().map(entry -> new Entry(entry.key(), "")).toList();
        return new WriteSet(revision, decidedAt, action, empty, service);
    }

    /** Whether it sets only empty values. */
    public boolean isBlank() {
        return !isDeletion() && entries.stream().allMatch(entry -> entry.value().isEmpty());
    }

    public boolean isDeletion() {
        return action == Action.DELETE;
    }

    /** The first key, which identifies the write set. */
    public String head() {
        return entries.get(0).key();
    }

    /** All keys, the head first. */
    public List<String> keys() {
        String[] keys = new String[entries.size()];
        Arrays.setAll(keys, i -> entries.get(i).key());
        return List.of(keys);
    }
}
