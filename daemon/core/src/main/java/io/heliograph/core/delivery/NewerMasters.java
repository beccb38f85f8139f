package io.heliograph.core.delivery;

import io.heliograph.command.Command.KeepMaster;
import io.heliograph.command.Master;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.fsm.DesiredState;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoredEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the masters in this node's stores that are newer than the snapshot that the group was restored from, and
 * proposes them to the group.
 *
 * <p>The fences keep these masters in their stores, whether or not this class runs. It has no durable state: after a
 * crash, a leader change or a failed proposal, it reads the store again. See ADR 5.
 *
 * <p>Threads: one at a time; any for {@link #warnings}.
 */
public final class NewerMasters {

    public static final Duration PAUSE = Duration.ofMillis(500);

    /** Between two reads of a store that stays fenced. */
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

    private static final int MAX_WARNINGS = 20;
    private static final Logger LOG = LoggerFactory.getLogger(NewerMasters.class);

    /**
     * What the stores hold before a restore.
     *
     * @param epoch highest epoch of their owners, 0 for none
     * @param masters oldest revision first
     * @param unreadable the error, by store
     */
    public record Survey(long epoch, List<NewerMaster> masters, Map<String, String> unreadable) {}

    private final Delivery delivery;
    private final Supplier<ReplicatedState> state;
    private final String prefix;
    /** The result of the last read of each store. */
    private final Map<DeliveryWorker, List<NewerMaster>> found = new ConcurrentHashMap<>();

    /** @param prefix key prefix of masters */
    public NewerMasters(Delivery delivery, Supplier<ReplicatedState> state, String prefix) {
        this.delivery = delivery;
        this.state = state;
        this.prefix = prefix;
    }

    /** Reads all stores of a delivery that has not started, and writes nothing. Blocks. */
    public Survey survey() {
        long epoch = 0;
        List<NewerMaster> masters = new ArrayList<>();
        Map<String, String> unreadable = new HashMap<>();
        for (DeliveryWorker worker : delivery.workers()) {
            StoreAdapter adapter = worker.store().adapter();
            try {
                Optional<Owner> owner = adapter.owner().flatMap(Owner::parse);
                if (!isForeign(owner)) {
                    epoch = Math.max(epoch, owner.map(Owner::epoch).orElse(0L));
                    // the tombstone of a single head cannot be read
                    Revision fence = adapter.highestFence();
                    masters.addAll(read(worker.store(), Math.max(state.get().epoch(), epoch + 1), head -> fence));
                }
            } catch (StoreException e) {
                unreadable.put(worker.store().name(), String.valueOf(e.getMessage()));
            }
        }
        masters.sort(Comparator.comparing(NewerMaster::revision).thenComparing(NewerMaster::alias));
        return new Survey(epoch, masters, unreadable);
    }

    /**
     * Reads each store once, and again while it is fenced or has newer masters. Blocks.
     *
     * @param propose appends a command to the log
     * @return the pause before the next call
     */
    public Duration round(Function<KeepMaster, CompletableFuture<?>> propose) {
        if (!delivery.isOpen() || !state.get().desired().keepsNewerMasters()) {
            found.clear();
            return PAUSE;
        }
        found.keySet().retainAll(delivery.workers());
        Duration pause = PAUSE;
        for (DeliveryWorker worker : delivery.workers()) {
            boolean isSettled =
                    List.of().equals(found.get(worker)) && worker.fencedBy().equals(Revision.NONE);
            if (isSettled || worker.isDown()) {
                continue;
            }
            pause = RETRY_PAUSE;
            try {
                List<NewerMaster> masters =
                        isForeign(worker.store().adapter().owner().flatMap(Owner::parse))
                                ? List.of()
                                : read(worker.store(), state.get().epoch(), worker::fencedBy);
                List<NewerMaster> before =
                        Optional.ofNullable(found.put(worker, masters)).orElse(List.of());
                masters.stream()
                        .filter(each -> !each.isSame() && !before.contains(each))
                        .forEach(each -> LOG.warn(
                                "Store {} is newer than the restored snapshot and keeps {} for {}",
                                each.store(),
                                each.text(),
                                each.alias()));
                propose(masters, propose);
            } catch (StoreException e) {
                // the worker reports the outage
                LOG.debug(
                        "Cannot compare store {} with the snapshot",
                        worker.store().name(),
                        e);
            }
        }
        return pause;
    }

    private void propose(List<NewerMaster> masters, Function<KeepMaster, CompletableFuture<?>> propose) {
        List<KeepMaster> commands = masters.stream()
                .sorted(Comparator.comparing(NewerMaster::isSame))
                .flatMap(each -> each.command(prefix, System.currentTimeMillis()).stream())
                .toList();
        for (int from = 0; from < commands.size(); from += DeliveryWorker.BATCH) {
            CompletableFuture.allOf(commands.stream()
                            .skip(from)
                            .limit(DeliveryWorker.BATCH)
                            .map(propose)
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }

    /** The first {@value #MAX_WARNINGS} clusters that need the operator. */
    public List<ActiveCondition> warnings() {
        DesiredState desired = state.get().desired();
        return found.values().stream()
                .flatMap(List::stream)
                .filter(each -> desired.isOutdatedBy(prefix + "/" + each.alias(), each.revision()))
                .sorted(Comparator.comparing(NewerMaster::alias).thenComparing(NewerMaster::store))
                .flatMap(each -> each.warning().stream())
                .limit(MAX_WARNINGS)
                .toList();
    }

    private boolean isForeign(Optional<Owner> owner) {
        return owner.isPresent() && !owner.get().name().equals(delivery.owner().name());
    }

    /**
     * @param epoch revisions from this epoch on are not those of an earlier group
     * @param tombstones returns the revision of the deletion for a head that the store lacks
     */
    private List<NewerMaster> read(StoreWithLayout store, long epoch, Function<String, Revision> tombstones)
            throws StoreException {
        ReplicatedState now = state.get();
        StoredMasters layout = new StoredMasters(store, prefix, epoch);
        Set<String> heads = new TreeSet<>();
        now.clusters().all().stream()
                .filter(cluster -> cluster.prefix().equals(prefix))
                .forEach(cluster -> heads.add(cluster.head()));
        Map<String, StoredEntry> stored = new HashMap<>();
        try {
            for (String root : store.layout().roots(prefix)) {
                store.adapter().read(root).forEach(entry -> stored.put(entry.key(), entry));
            }
        } catch (ReadLimitExceededException e) {
            store.adapter()
                    .readKeys(heads.stream()
                            .flatMap(head -> layout.keys(head).stream())
                            .toList())
                    .forEach(entry -> stored.put(entry.key(), entry));
        }
        heads.addAll(layout.heads(stored.values()));
        Function<String, String> values =
                key -> stored.containsKey(key) ? stored.get(key).value() : "";
        List<NewerMaster> newer = new ArrayList<>();
        for (String head : heads) {
            String alias = head.substring(prefix.length() + 1);
            Master known =
                    now.clusters().get(alias).map(RegisteredCluster::master).orElse(null);
            boolean isDeleted = known != null && layout.keys(head).stream().noneMatch(stored::containsKey);
            Revision revision = isDeleted ? tombstones.apply(head) : layout.revision(head, stored);
            if (revision.epoch() < epoch && now.desired().isOutdatedBy(head, revision)) {
                newer.add(new NewerMaster(
                        store.name(),
                        alias,
                        revision,
                        known,
                        isDeleted ? null : store.layout().read(prefix, alias, values)));
            }
        }
        return newer;
    }
}
