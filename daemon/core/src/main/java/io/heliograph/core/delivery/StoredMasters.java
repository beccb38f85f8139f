package io.heliograph.core.delivery;

import com.google.common.collect.Lists;
import io.heliograph.command.Command;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.fsm.DesiredState;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Blanks the masters in a store for a node that has not caught up since its start, or that shares the store with a
 * standby writer: the store can hold newer revisions and further clusters.
 *
 * <p>Writes only empty values, and only with a revision from the snapshot or from the store. The fence therefore still
 * rejects older writes, and accepts the repair that follows the catch-up.
 *
 * @param prefix key prefix of masters
 * @param epoch epoch of the snapshot. Unknown keys of lower epochs are an earlier group's: this one could not restore
 *     them
 */
record StoredMasters(StoreWithLayout store, String prefix, long epoch) {

    private static final Logger LOG = LoggerFactory.getLogger(StoredMasters.class);

    /** @throws StoreException if the store cannot be read, or a write must be retried; retries are safe */
    void blank() throws StoreException {
        List<String> heads = List.copyOf(candidates());
        String problem = "";
        for (List<String> part : Lists.partition(heads, DeliveryWorker.BATCH)) {
            List<WriteSet> batch = blanks(part);
            for (StoreResult result :
                    batch.isEmpty() ? List.<StoreResult>of() : store.adapter().repair(batch)) {
                // fenced: the keys were deleted or reused since, or the store belongs to a later group
                if (!(result instanceof StoreResult.Delivered || result instanceof StoreResult.Fenced)) {
                    problem = "cannot blank the master keys: " + result;
                }
            }
        }
        if (!problem.isEmpty()) {
            throw new StoreException(problem);
        }
    }

    /** Heads, in the classic layout, that may have a master in the store. */
    private Set<String> candidates() throws StoreException {
        Set<String> heads = new TreeSet<>();
        store.desired().get().all().stream().filter(KeyLayout::publishesMaster).forEach(set -> heads.add(set.head()));
        try {
            heads.addAll(heads(store.adapter().read(root())));
        } catch (ReadLimitExceededException e) {
            LOG.warn("Store {}: blanking only the clusters of the last snapshot: {}", store.name(), e.getMessage());
        }
        return heads;
    }

    private String root() {
        return store.layout().roots(prefix).iterator().next();
    }

    /** Heads, in the classic layout, of the clusters that these keys of the store may belong to. */
    List<String> heads(Collection<StoredEntry> entries) {
        String root = root();
        int depth = root.isEmpty() ? 0 : root.split("/", -1).length;
        return entries.stream()
                .filter(entry -> !entry.revision().equals(Revision.NONE) && DesiredState.isBelow(entry.key(), root))
                .flatMap(entry ->
                        Stream.of(entry.key().split("/", depth + 2)).skip(depth).limit(1))
                .filter(StoredMasters::isAlias)
                .map(alias -> prefix + "/" + alias)
                .toList();
    }

    /** The revision of a master among these keys of the store; none if the head is missing or a plain entry. */
    Revision revision(String head, Map<String, StoredEntry> stored) {
        // a plain entry has one key, so that its revision differs from that of the next key
        List<Revision> revisions = keys(head).stream()
                .limit(store.layout().isClassic() ? 2 : 1)
                .map(key -> stored.containsKey(key) ? stored.get(key).revision() : Revision.NONE)
                .distinct()
                .toList();
        return revisions.size() == 1 ? revisions.get(0) : Revision.NONE;
    }

    private static boolean isAlias(String segment) {
        try {
            Command.checkAlias(segment);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** The write sets, in the store's layout, that blank those of these heads that have a master. */
    private List<WriteSet> blanks(List<String> heads) throws StoreException {
        Map<String, StoredEntry> stored = new HashMap<>();
        List<String> all = heads.stream().flatMap(head -> keys(head).stream()).toList();
        store.adapter().readKeys(all).forEach(entry -> stored.put(entry.key(), entry));
        List<WriteSet> blanks = new ArrayList<>();
        for (String head : heads) {
            Revision found = revision(head, stored);
            DesiredState desired = store.desired().get();
            Revision known = desired.inherited(head)
                    .or(() -> desired.get(head).map(WriteSet::revision))
                    .orElse(Revision.NONE);
            boolean isNewer = found.isNewerThan(known) && found.epoch() >= epoch;
            if (isNewer || desired.isOfCluster(head)) {
                store.arranged(KeyLayout.blank(head, isNewer ? found : known))
                        .filter(set -> set.entries().stream()
                                .anyMatch(entry -> stored.containsKey(entry.key())
                                        && !stored.get(entry.key()).value().equals(entry.value())))
                        .ifPresent(blanks::add);
            }
        }
        return blanks;
    }

    /** The keys of a master in the layout of the store. */
    List<String> keys(String head) {
        return store.arranged(KeyLayout.blank(head, Revision.of(0, 1)))
                .map(WriteSet::keys)
                .orElse(List.of());
    }
}
