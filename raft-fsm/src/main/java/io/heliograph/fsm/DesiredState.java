package io.heliograph.fsm;

import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Desired contents of every store: the newest write set of each head. Includes deletions, for stores that were down
 * when a key was deleted, but only the newest {@value #MAX_DELETIONS}.
 *
 * <p>Threads: written by the state machine's thread only, read by any. Write sets are immutable, so a reader never sees
 * a partial one. Invariant: no key is in two write sets.
 */
public final class DesiredState {

    public static final int MAX_DELETIONS = 10_000;

    private final ClusterRegistry clusters;
    private final NavigableMap<String, WriteSet> sets = new ConcurrentSkipListMap<>();
    private final Map<String, String> headOfKey = new ConcurrentHashMap<>();
    /** Oldest first. Used by the state machine's thread only. */
    private final NavigableSet<WriteSet> deletions =
            new TreeSet<>(Comparator.comparing(WriteSet::revision).thenComparing(WriteSet::head));

    private final AtomicLong characters = new AtomicLong();
    private final AtomicInteger withoutDeletions = new AtomicInteger();
    private final RecentChanges changes = new RecentChanges();
    /** The sum of the hashes of all write sets. Guarded by the lock of the state machine. */
    private long hash;

    /** See {@link #inherited(String)}. The state machine changes an entry after its write set. */
    final NavigableMap<String, Revision> inherited = new ConcurrentSkipListMap<>();
    /**
     * Epoch of the snapshot that the group was restored from; 0 if it was not restored, or overwrites what is newer.
     */
    volatile long snapshotEpoch;

    /** See {@link #isReplicaList}. The state machine adds a head before its write set. */
    final NavigableSet<String> replicaLists = new ConcurrentSkipListSet<>();

    /** The head of each replica list that is not deleted, by alias. */
    private final Map<String, String> replicaListByAlias = new ConcurrentHashMap<>();

    DesiredState(ClusterRegistry clusters) {
        this.clusters = clusters;
    }

    /** Whether the keys with this head follow a registered cluster; false for plain entries, too. */
    public boolean isOfCluster(String head) {
        return clusters.publishedAt(head).isPresent();
    }

    /**
     * Whether the write set must not be delivered, because it is the master or the replica list of an
     * {@link ClusterRegistry#isUnverified unverified} cluster. A failover can still empty the keys, which is its fence.
     */
    public boolean isUnverified(String head) {
        return clusters.isUnverified(clusters.formerAliases().followedBy(head).orElseGet(() -> aliasIn(head)))
                && clusters.publishedAt(head)
                        .map(cluster -> !(cluster.isDemoting()
                                && get(head).filter(WriteSet::isBlank).isPresent()))
                        .orElseGet(() -> isReplicaList(head));
    }

    /** Whether the write set with this head sets or deletes a cluster's replica list. */
    public boolean isReplicaList(String head) {
        return replicaLists.contains(head);
    }

    /** Returns the heads for which {@link #isReplicaList} is true, sorted; a live view. */
    public Set<String> replicaListHeads() {
        return Collections.unmodifiableSet(replicaLists);
    }

    /** Returns the published list of a cluster's replicas; empty if it has none, or none yet. */
    public Optional<ReplicaList> replicaList(String alias) {
        return Optional.ofNullable(replicaListByAlias.get(alias))
                .flatMap(this::get)
                .filter(set -> isReplicaList(set.head()))
                .map(ReplicaList::of);
    }

    /** Returns the alias in the head of a master or of a replica list. */
    public static String aliasIn(String head) {
        return head.substring(head.lastIndexOf('/') + 1);
    }

    /** Call before a head is used for something else. */
    void unmarkReplicaList(String head) {
        if (replicaLists.remove(head)) {
            replicaListByAlias.remove(aliasIn(head), head);
        }
    }

    /**
     * For a master that a restored group knows only from its predecessor, returns the revision that it had there. A
     * store with a higher revision of an earlier epoch has a newer master, even if this group has given the write set a
     * new revision since. Call it before {@link #get}.
     */
    public Optional<Revision> inherited(String head) {
        return Optional.ofNullable(inherited.get(head))
                .or(() -> clusters.publishedAt(head).map(cluster -> inherited.get(cluster.head())));
    }

    /** Whether the group was restored from a snapshot, and keeps the masters that are newer in a store. */
    public boolean keepsNewerMasters() {
        return snapshotEpoch > 0;
    }

    /**
     * Whether a master that an earlier group wrote with this revision is newer than all that this group knows of the
     * head.
     */
    public boolean isOutdatedBy(String head, Revision stored) {
        Optional<Revision> own = inherited(head);
        // the operator has removed or renamed such a cluster since the restore
        boolean isRemoved = own.isPresent() && !isOfCluster(head);
        return keepsNewerMasters()
                && !isRemoved
                && stored.isNewerThan(
                        own.or(() -> get(head).map(WriteSet::revision)).orElse(Revision.of(snapshotEpoch, 0)));
    }

    /** Returns the total length of all keys and values, in characters. */
    public long characters() {
        return characters.get();
    }

    /** Returns the number of write sets that are no deletions. */
    public int sizeWithoutDeletions() {
        return withoutDeletions.get();
    }

    /** A head is listed after its write set has changed, and before {@link ReplicatedState#lastIndex} includes that. */
    public RecentChanges changes() {
        return changes;
    }

    /** Changes with any write set. */
    long hash() {
        return hash;
    }

    private static long charactersOf(WriteSet set) {
        return set.entries().stream()
                .mapToLong(entry -> entry.key().length() + entry.value().length())
                .sum();
    }

    private void entered(WriteSet set) {
        characters.addAndGet(charactersOf(set));
        hash += Snapshot.hash(set);
        withoutDeletions.addAndGet(set.isDeletion() ? 0 : 1);
        changes.add(set.head());
    }

    private void left(WriteSet set) {
        characters.addAndGet(-charactersOf(set));
        hash -= Snapshot.hash(set);
        withoutDeletions.addAndGet(set.isDeletion() ? 0 : -1);
    }

    /** Returns the write set of this alias or former alias of a registered cluster. */
    public Optional<WriteSet> ofCluster(String alias) {
        return clusters.get(alias)
                .map(RegisteredCluster::head)
                .or(() -> clusters.formerAliases().headOf(alias))
                .flatMap(this::get);
    }

    /** Returns the write set with this head, even if it is a deletion. */
    public Optional<WriteSet> get(String head) {
        return Optional.ofNullable(sets.get(head));
    }

    /** Returns the write set that sets {@code key}, as its head or as another key. */
    public Optional<WriteSet> owning(String key) {
        return containing(key).filter(set -> !set.isDeletion());
    }

    /** Returns the write set that deletes {@code key}. */
    public Optional<WriteSet> deletionOf(String key) {
        return containing(key).filter(WriteSet::isDeletion);
    }

    private Optional<WriteSet> containing(String key) {
        String head = headOfKey.get(key);
        return head == null ? Optional.empty() : get(head);
    }

    /** Returns all write sets including deletions, sorted by head; a live view. */
    public Collection<WriteSet> all() {
        return sets.values();
    }

    /** Returns the write sets whose heads are below this path, including deletions; a live view. */
    public Collection<WriteSet> withHeadsBelow(String path) {
        return sets.subMap(path + "/", path + "/" + Character.MAX_VALUE).values();
    }

    /** Returns the number of write sets, including deletions. */
    public int size() {
        return sets.size();
    }

    /**
     * Returns the write sets that set {@code prefix} itself or a key below it, sorted by head.
     *
     * @param prefix a path without a trailing slash; empty for all
     */
    public List<WriteSet> below(String prefix) {
        List<WriteSet> found = new ArrayList<>();
        for (WriteSet set : sets.values()) {
            if (!set.isDeletion() && set.entries().stream().anyMatch(entry -> isBelow(entry.key(), prefix))) {
                found.add(set);
            }
        }
        return found;
    }

    /** Whether {@code key} is {@code prefix} or a path below it. */
    public static boolean isBelow(String key, String prefix) {
        return prefix.isEmpty() || key.equals(prefix) || key.startsWith(prefix + "/");
    }

    /**
     * Adds a write set and removes all others that contain one of its keys. A deletion is reduced instead: its other
     * keys must still be deleted, now with the revision of the new write set.
     *
     * @return heads that changed: first those of reduced deletions, which must be delivered first to fence late writes
     *     of the old deletion; then that of this write set; then that of the oldest deletion if it exceeds the limit
     */
    List<String> put(WriteSet set) {
        Set<String> keys = new HashSet<>(set.keys());
        List<WriteSet> reduced = new ArrayList<>();
        for (String key : set.keys()) {
            String head = headOfKey.get(key);
            if (head != null && !head.equals(set.head())) {
                reduce(remove(head), set).ifPresent(reduced::add);
            }
        }
        List<String> changed = new ArrayList<>();
        List<String> own = new ArrayList<>();
        WriteSet replaced = add(set, own);
        if (replaced != null) {
            replaced.keys().stream().filter(key -> !keys.contains(key)).forEach(headOfKey::remove);
            reduce(replaced, set).ifPresent(reduced::add);
        }
        reduced.forEach(deletion -> add(deletion, changed));
        changed.addAll(own);
        return changed;
    }

    /** Returns a deletion of those keys of {@code old} that {@code set} does not contain; empty if there are none. */
    private static Optional<WriteSet> reduce(@Nullable WriteSet old, WriteSet set) {
        if (old == null || !old.isDeletion()) {
            return Optional.empty();
        }
        List<String> others = new ArrayList<>(old.keys());
        others.removeAll(set.keys());
        return others.isEmpty() ? Optional.empty() : Optional.of(WriteSet.deletion(set.revision(), others));
    }

    /** Replaces the write set with the same head atomically, and returns it. */
    private @Nullable WriteSet add(WriteSet set, List<String> changed) {
        set.keys().forEach(key -> headOfKey.put(key, set.head()));
        if (set.entries().size() > 1) {
            unmarkReplicaList(set.head());
        } else if (set.isDeletion()) {
            replicaListByAlias.remove(aliasIn(set.head()), set.head());
        }
        WriteSet replaced = sets.put(set.head(), set);
        if (!set.isDeletion() && isReplicaList(set.head())) {
            replicaListByAlias.put(aliasIn(set.head()), set.head());
        }
        changed.add(set.head());
        entered(set);
        if (replaced != null) {
            left(replaced);
            deletions.remove(replaced);
        }
        if (set.isDeletion()) {
            deletions.add(set);
            if (deletions.size() > MAX_DELETIONS) {
                String oldest = deletions.first().head();
                remove(oldest);
                changed.add(oldest);
            }
        }
        return replaced;
    }

    private @Nullable WriteSet remove(String head) {
        WriteSet removed = sets.remove(head);
        if (removed != null) {
            left(removed);
            unmarkReplicaList(head);
            removed.keys().forEach(headOfKey::remove);
            deletions.remove(removed);
        }
        return removed;
    }
}
