package io.heliograph.core.delivery;

import io.heliograph.fsm.DesiredState;
import io.heliograph.kv.Entry;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Compares a store with the delivered write sets, keys and services. Reads one range per tree, that is, per first
 * segment of the keys, or the whole store if there are more than {@value #MAX_TREES} trees.
 */
final class DriftScan {

    private static final int MAX_TREES = 64;

    /** Number of keys in one call, if keys are read one by one. */
    private static final int KEYS_PER_CALL = 2000;

    /** Number of keys in one call after a call has exceeded the read limit. */
    private static final int LARGE_VALUES_PER_CALL = 16;

    /**
     * How much longer than the delivered value a stored value may be before it is truncated. The value of a blanked
     * master must stay whole, so that it is recognized.
     */
    private static final int EXTRA_CHARACTERS = 256;

    /**
     * Difference between a delivered write set and the store.
     *
     * @param description a few words, without values
     * @param headValue value of the head key in the store, if it is the first difference
     * @param isNewer whether the store holds a newer revision. This is not drift: another node wrote it
     * @param isService whether only the service differs. Heliograph owns its services exclusively, so they are repaired
     *     under either drift policy
     */
    record Drift(String description, Optional<String> headValue, boolean isNewer, boolean isService) {
        Drift(String description) {
            this(description, Optional.empty(), false, false);
        }
    }

    /** The delivered keys that are in the store. */
    private final Map<String, StoredEntry> found = new HashMap<>();

    /** The delivered values, by key. The keys of a write set stay adjacent, so that they are read in one call. */
    private final Map<String, String> expected = new LinkedHashMap<>();

    private DriftScan() {}

    /**
     * Finds the write sets that differ from the store.
     *
     * @param delivered write sets that the store held before this call
     * @return differences by head, sorted
     * @throws StoreException if the store cannot be read
     */
    static Map<String, Drift> find(StoreAdapter adapter, Collection<WriteSet> delivered) throws StoreException {
        Map<String, Drift> drifted = findInKeys(adapter, delivered);
        adapter.findServiceDrift(delivered)
                .forEach((head, difference) ->
                        drifted.putIfAbsent(head, new Drift(difference, Optional.empty(), false, true)));
        return drifted;
    }

    /** As {@link #find}, without the services. */
    static Map<String, Drift> findInKeys(StoreAdapter adapter, Collection<WriteSet> delivered) throws StoreException {
        DriftScan scan = new DriftScan();
        delivered.forEach(set -> set.entries().forEach(entry -> scan.expected.put(entry.key(), entry.value())));
        for (String prefix : prefixes(delivered)) {
            scan.read(adapter, prefix);
        }
        Map<String, Drift> drifted = new TreeMap<>();

        delivered.forEach(set -> scan.compare(set).ifPresent(drift -> drifted.put(set.head(), drift)));
        return drifted;
    }

    /**
     * Reads the range below the prefix, or our keys one by one if that fails: with the data of other applications, the
     * range can be too large, or time out.
     */
    private void read(StoreAdapter adapter, String prefix) throws StoreException {
        try {
            keep(adapter.read(prefix));
        } catch (StoreException e) {
            List<String> ours = expected.keySet().stream()
                    .filter(key -> DesiredState.isBelow(key, prefix))
                    .toList();
            readKeys(adapter, ours);
        }
    }

    /** Reads fewer keys at a time if other clients have overwritten them with large values. */
    private void readKeys(StoreAdapter adapter, List<String> keys) throws StoreException {
        int perCall = KEYS_PER_CALL;
        int from = 0;
        while (from < keys.size()) {
            List<String> part = keys.subList(from, Math.min(keys.size(), from + perCall));
            try {
                keep(adapter.readKeys(part));
                from += part.size();
            } catch (ReadLimitExceededException e) {
                if (part.size() == 1) {
                    throw e;
                }
                perCall = Math.min(LARGE_VALUES_PER_CALL, part.size() / 2);
            }
        }
    }

    private void keep(List<StoredEntry> entries) {
        for (StoredEntry entry : entries) {
            String delivered = expected.get(entry.key());
            if (delivered != null) {
                int length = Math.min(entry.value().length(), delivered.length() + EXTRA_CHARACTERS);
                found.put(
                        entry.key(),
                        new StoredEntry(entry.key(), entry.value().substring(0, length), entry.revision()));
            }
        }
    }

    /** A deleted key with an older revision was restored from a backup; one without a revision is a manual entry. */
    private Optional<Drift> compareDeletion(WriteSet set) {
        return set.keys().stream()
                .filter(key -> {
                    StoredEntry stored = found.get(key);
                    return stored != null
                            && !stored.revision().equals(Revision.NONE)
                            && set.revision().isNewerThan(stored.revision());
                })
                .findFirst()
                .map(key -> new Drift(key + " was deleted, but exists again"));
    }

    private Optional<Drift> compare(WriteSet set) {
        if (set.isDeletion()) {
            return compareDeletion(set);
        }
        StoredEntry head = found.get(set.head());
        Revision revision = head == null ? Revision.NONE : head.revision();
        if (revision.isNewerThan(set.revision())) {
            return Optional.of(new Drift(set.head() + " has revision " + revision, Optional.empty(), true, false));
        }
        for (Entry entry : set.entries()) {
            StoredEntry stored = found.get(entry.key());
            if (stored == null) {
                return Optional.of(new Drift(entry.key() + " is missing"));
            }
            if (!stored.value().equals(entry.value())) {
                Optional<String> headValue =
                        entry.key().equals(set.head()) ? Optional.of(stored.value()) : Optional.empty();
                return Optional.of(new Drift(entry.key() + " has another value", headValue, false, false));
            }
        }
        return revision.equals(set.revision())
                ? Optional.empty()
                : Optional.of(new Drift(set.head() + " has revision " + revision));
    }

    /** The longest common path of the keys of each tree. */
    static Collection<String> prefixes(Collection<WriteSet> sets) {
        return commonPaths(sets, key -> key);
    }

    /**
     * The paths to watch: for each tree, the longest path above all its keys. A wider one could exceed the permissions.
     */
    static Set<String> parents(Collection<WriteSet> sets) {
        Collection<String> parents = commonPaths(sets, key -> key.substring(0, Math.max(0, key.lastIndexOf('/'))));
        return parents.contains("") ? Set.of("") : Set.copyOf(parents);
    }

    private static Collection<String> commonPaths(Collection<WriteSet> sets, UnaryOperator<String> pathOfKey) {
        Map<String, String> byTree = new TreeMap<>();
        for (WriteSet set : sets) {
            for (Entry entry : set.entries()) {
                byTree.merge(tree(entry.key()), pathOfKey.apply(entry.key()), DriftScan::commonPath);
            }
        }
        return byTree.size() > MAX_TREES ? List.of("") : byTree.values();
    }

    /** The first segment of a key. */
    private static String tree(String key) {
        int slash = key.indexOf('/');
        return slash < 0 ? key : key.substring(0, slash);
    }

    private static String commonPath(String a, String b) {
        int end = 0;
        int segmentEnd = 0;
        while (end < a.length() && end < b.length() && a.charAt(end) == b.charAt(end)) {
            if (a.charAt(end) == '/') {
                segmentEnd = end;
            }
            end++;
        }
        boolean aEnds = end == a.length() && (end == b.length() || b.charAt(end) == '/');
        boolean bEnds = end == b.length() && (end == a.length() || a.charAt(end) == '/');
        return a.substring(0, aEnds || bEnds ? end : segmentEnd);
    }
}
