package io.heliograph.core.delivery;

import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoredEntry;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the epochs and owners of the stores. A store that an earlier group wrote to may have a higher epoch than this
 * group's. A store can be reached only by the node of its data centre, so each member reads its own.
 *
 * <p>Threads: any; reads each store on a thread of its own.
 */
public final class StoreEpochs {

    /**
     * Epoch and owner of one store.
     *
     * @param epoch epoch of the latest writes, or a higher one that fences this group; 0 for none
     * @param owner name of the group that owns the store, empty for none
     * @param otherGroup whether another group with the same name wrote to the store last
     * @param fenced whether the store rejects this group's revisions now
     * @param problem why the store could not be read, empty if it could
     */
    public record StoreEpoch(long epoch, String owner, boolean otherGroup, boolean fenced, String problem) {

        /** Whether the store rejects the writes of this group, which has that epoch. */
        public boolean fences(long groupEpoch) {
            return fenced || (otherGroup && epoch >= groupEpoch);
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(StoreEpochs.class);

    /** Limits how many stores are read completely at the same time in this process, because each read needs memory. */
    private static final Semaphore FULL_READS = new Semaphore(4);

    private static final long FULL_READ_WAIT_SECONDS = 10;

    /** Allowance for the network round trip to a member, in addition to the store timeout. */
    private static final Duration ROUND_TRIP = Duration.ofMillis(500);

    private static final QueryFormat<Long, Map<String, StoreEpoch>> STORE_EPOCHS_QUERY = new QueryFormat<>(
            "store-epochs",
            QueriesProto.StoreEpochsRequest.getDefaultInstance(),
            QueriesProto.StoreEpochsResponse.getDefaultInstance()) {};

    private final Delivery delivery;
    private final String prefix;
    /** Queries a member's epochs by store; the request is the timeout in milliseconds. */
    private final GroupQuery<Long, Map<String, StoreEpoch>> query;

    /**
     * @param prefix key prefix of masters; other keys are not read
     */
    public StoreEpochs(ReplicatedLog log, Delivery delivery, String prefix) {
        this.delivery = delivery;
        this.prefix = prefix;
        this.query = new GroupQuery<>(
                log, STORE_EPOCHS_QUERY, millis -> CompletableFuture.completedFuture(read(Duration.ofMillis(millis))));
    }

    /** Reads the stores of all members. A member that does not respond in time maps to an empty value. */
    public CompletableFuture<Map<GroupMember, Optional<Map<String, StoreEpoch>>>> readAll(Duration timeout) {
        return query.broadcast(timeout.toMillis(), timeout.plus(ROUND_TRIP));
    }

    /**
     * Reads this node's stores in parallel. Stores that take longer than the timeout get a {@link StoreEpoch#problem}.
     */
    public Map<String, StoreEpoch> read(Duration timeout) {
        Map<String, CompletableFuture<StoreEpoch>> requests = new LinkedHashMap<>();
        delivery.adapters().forEach((name, adapter) -> {
            CompletableFuture<StoreEpoch> request = new CompletableFuture<>();
            Thread thread = new Thread(() -> request.complete(read(name, adapter)), "epoch-" + name);
            thread.setDaemon(true);
            thread.start();
            requests.put(name, request);
        });
        long deadline = System.nanoTime() + timeout.toNanos();
        Map<String, StoreEpoch> epochs = new LinkedHashMap<>();
        requests.forEach((name, request) -> epochs.put(
                name,
                request.completeOnTimeout(
                                new StoreEpoch(0, "", false, false, "no response within " + timeout.toMillis() + " ms"),
                                Math.max(0, deadline - System.nanoTime()),
                                TimeUnit.NANOSECONDS)
                        .join()));
        return epochs;
    }

    /** The highest epoch in any store of any member, 0 for none. Logs the stores that cannot be read. */
    public long highest(Duration timeout) {
        long highest = 0;
        for (Map.Entry<GroupMember, Optional<Map<String, StoreEpoch>>> member :
                readAll(timeout).join().entrySet()) {
            String id = member.getKey().id();
            if (member.getValue().isEmpty()) {
                warnUnreadable("of " + id, "no response");
            }
            for (Map.Entry<String, StoreEpoch> store :
                    member.getValue().orElse(Map.of()).entrySet()) {
                StoreEpoch epoch = store.getValue();
                highest = Math.max(highest, epoch.epoch());
                if (!epoch.problem().isEmpty()) {
                    warnUnreadable(store.getKey() + " of " + id, epoch.problem());
                }
            }
        }
        return highest;
    }

    private static void warnUnreadable(String store, String problem) {
        LOG.warn(
                "Cannot read the epoch of store {} before the first write: {}; if the store contains keys of an earlier"
                        + " group, it can become fenced: then run heliograph adopt",
                store,
                problem);
    }

    /**
     * The highest log index found in the stores, by number of the group that wrote it. Stores that respond late are
     * left out. Reads all masters.
     */
    public static Map<Long, Long> newestEntries(Delivery delivery, String prefix, Duration timeout) {
        Map<Long, Long> newest = new ConcurrentHashMap<>();
        CompletableFuture<?>[] reads = delivery.adapters().entrySet().stream()
                .map(store -> CompletableFuture.runAsync(
                        () -> {
                            try {
                                Owner owner = store.getValue()
                                        .owner()
                                        .flatMap(Owner::parse)
                                        .filter(found -> found.group() != 0)
                                        .orElse(null);
                                Revision last = owner == null
                                        ? Revision.NONE
                                        : highestRevision(delivery, prefix, store.getKey(), store.getValue());
                                // a revision with a higher epoch than the owner's is a manual change
                                if (owner != null && last.epoch() == owner.epoch()) {
                                    newest.merge(owner.group(), last.index(), Math::max);
                                }
                            } catch (StoreException | RuntimeException e) {
                                LOG.debug("Cannot read the newest write of store {}", store.getKey(), e);
                            }
                        },
                        task -> {
                            Thread thread = new Thread(task, "newest-" + store.getKey());
                            thread.setDaemon(true);
                            thread.start();
                        }))
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(reads)
                .completeOnTimeout(null, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        return Map.copyOf(newest);
    }

    private StoreEpoch read(String name, StoreAdapter adapter) {
        boolean isFenced = delivery.status().stream()
                .anyMatch(store -> store.name().equals(name) && store.state() == StoreStatus.State.FENCED);
        long fence = delivery.fencedBy().getOrDefault(name, Revision.NONE).epoch();
        try {
            Optional<Owner> owner = adapter.owner().flatMap(Owner::parse);
            long epoch = owner.isPresent() && owner.get().group() != 0
                    ? owner.get().epoch()
                    : highestRevision(delivery, prefix, name, adapter).epoch();
            return new StoreEpoch(
                    Math.max(epoch, fence),
                    owner.map(Owner::name).orElse(""),
                    owner.filter(delivery.owner()::isOtherGroup).isPresent(),
                    isFenced,
                    "");
        } catch (StoreException | RuntimeException e) {
            return new StoreEpoch(fence, "", false, isFenced, String.valueOf(e.getMessage()));
        }
    }

    /** Fallback when the owner key has no group number, for example in a copy of only the master keys. */
    private static Revision highestRevision(Delivery delivery, String prefix, String name, StoreAdapter adapter)
            throws StoreException {
        try {
            if (!FULL_READS.tryAcquire(FULL_READ_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw new StoreException("too many stores are being read; retry in a moment");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException("interrupted while waiting for other reads", e);
        }
        try {
            Revision highest = adapter.highestFence();
            for (String root : delivery.roots(prefix).getOrDefault(name, Set.of())) {
                for (StoredEntry entry : adapter.read(root)) {
                    highest = entry.revision().isNewerThan(highest) ? entry.revision() : highest;
                }
            }
            return highest;
        } finally {
            FULL_READS.release();
        }
    }
}
