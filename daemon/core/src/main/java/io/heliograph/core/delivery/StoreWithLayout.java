package io.heliograph.core.delivery;

import io.heliograph.core.layout.KeyLayout;
import io.heliograph.fsm.DesiredState;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.AlreadyCurrent;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A store and the layout of its keys. Converts write sets of the desired state to the store's layout and writes them.
 *
 * @param type the store's type in the configuration
 * @param quorum empties the keys of masters while this node is isolated
 * @param catchUp holds write sets back after this node was away
 */
record StoreWithLayout(
        String name,
        String type,
        StoreAdapter adapter,
        KeyLayout layout,
        Supplier<DesiredState> desired,
        QuorumLoss quorum,
        CatchUp catchUp) {

    /**
     * Whether the write set must wait until this node has caught up. {@code blank-without-quorum} empties the keys of
     * a master without waiting.
     */
    boolean awaitsCatchUp(WriteSet set) {
        return !isBlanked(set.head()) && catchUp.holdsBack(set.revision());
    }

    /** Whether {@code blank-without-quorum} empties the keys with this head now. */
    boolean isBlanked(String head) {
        return quorum.isBlank() && desired.get().isOfCluster(head);
    }

    /**
     * As {@link StoreAdapter#deliver} or {@link StoreAdapter#repair}, with these results for write sets that are not
     * written:
     *
     * <ul>
     *   <li>{@code AlreadyCurrent} if the layout omits the write set, or if its keys may now belong to another
     *       application, see {@link #isOfRemovedCluster};
     *   <li>{@code Rejected} if a plain entry has a key that the layout reserves for masters. Its deletion is still
     *       written, because the entry may be older than the layout, unless a master uses the key now: then {@code
     *       AlreadyCurrent}.
     * </ul>
     */
    List<StoreResult> write(List<WriteSet> batch, boolean isRepair) {
        List<WriteSet> arranged = new ArrayList<>();
        // One element per write set; empty for those that are sent to the store
        List<Optional<StoreResult>> omitted = new ArrayList<>();
        for (WriteSet set : batch) {
            try {
                Optional<WriteSet> converted = arrange(set);
                if (converted.isPresent() && isOfRemovedCluster(set) && !isBehind(set, converted.get())) {
                    converted = Optional.empty();
                } else if (converted.isPresent() && isOfRemovedCluster(set) && quorum.isEnabled()) {
                    // it may have been blanked before a restart, and the drift check skips removed clusters
                    omitted.add(
                            Optional.of(adapter.repair(List.of(converted.get())).get(0)));
                    continue;
                }
                converted.ifPresent(arranged::add);
                omitted.add(converted.isPresent() ? Optional.empty() : Optional.of(new AlreadyCurrent()));
            } catch (IllegalArgumentException e) {
                if (!set.isDeletion()) {
                    omitted.add(Optional.of(new StoreResult.Rejected(String.valueOf(e.getMessage()))));
                } else if (isInUse(set)) {
                    omitted.add(Optional.of(new AlreadyCurrent()));
                } else {
                    arranged.add(set);
                    omitted.add(Optional.empty());
                }
            } catch (StoreException e) {
                omitted.add(Optional.of(new StoreResult.Unavailable(String.valueOf(e.getMessage()))));
            }
        }
        List<StoreResult> results = List.of();
        if (!arranged.isEmpty()) {
            results = isRepair ? adapter.repair(arranged) : adapter.deliver(arranged);
        }
        if (results.size() != arranged.size()) {
            throw new IllegalStateException(results.size() + " results for " + arranged.size() + " write sets");
        }
        Iterator<StoreResult> next = results.iterator();
        return omitted.stream().map(result -> result.orElseGet(next::next)).toList();
    }

    /** The write set in the store's layout; empty if the layout omits or rejects it. */
    Optional<WriteSet> arranged(WriteSet set) {
        try {
            return arrange(set);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Whether {@code value} is what the master's head key holds when it is blanked, also by {@link StoredMasters}. */
    boolean isBlank(String head, String value) {
        return desired.get().get(head).filter(set -> !set.isBlank() && KeyLayout.publishesMaster(set)).stream()
                .flatMap(set -> Stream.of(set.blank(), KeyLayout.blank(head, set.revision())))
                .flatMap(set -> layout.arrange(set).stream())
                .anyMatch(set -> set.entries().get(0).value().equals(value));
    }

    private Optional<WriteSet> arrange(WriteSet set) {
        return layout.arrange(quorum.isBlank() && !isOfRemovedCluster(set) ? KeyLayout.withoutMaster(set) : set);
    }

    /**
     * Whether the write set has the keys of a removed cluster. Its last published master is still delivered; after
     * that, the keys are no longer managed.
     */
    boolean isOfRemovedCluster(WriteSet set) {
        return !desired.get().isOfCluster(set.head()) && KeyLayout.publishesMaster(set);
    }

    /** Whether the store holds an earlier write of this group that has been neither deleted nor changed manually. */
    private boolean isBehind(WriteSet set, WriteSet arranged) throws StoreException {
        return adapter.readKeys(List.of(arranged.head())).stream()
                .anyMatch(stored -> isBlank(set.head(), stored.value())
                        || (!stored.revision().equals(Revision.NONE)
                                && set.revision().isNewerThan(stored.revision())));
    }

    private boolean isInUse(WriteSet deletion) {
        return desired.get().all().stream()
                .filter(set -> !set.isDeletion())
                .flatMap(set -> arranged(set).stream())
                .anyMatch(set -> set.keys().stream().anyMatch(deletion.keys()::contains));
    }
}
