package io.heliograph.core.delivery;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.DesiredState;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one worker per store of this node. Each has its own thread and state, so that no store delays another.
 *
 * <p>Nothing is delivered before {@link #open}: after a start, the node's state is stale until it has caught up with
 * the leader. Until then, a worker can only blank masters, see {@link StoredMasters}. After a later absence,
 * {@link CatchUp} holds back what the node applies until it has caught up again.
 *
 * <p>Threads: any.
 */
public final class Delivery implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Delivery.class);
    private static final long CLOSING_MILLIS = 500;

    /** How long the store of {@link #writeLast} defers a change, so that the other stores get disk and CPU first. */
    static final Duration LAST_STORE_DELAY = Duration.ofMillis(10);

    private final Supplier<DesiredState> desired;
    private final Supplier<Owner> owner;
    private final DeliveryMetrics metrics;
    /** By store name, in the order of {@link #put}; replaced by a copy on each change. */
    private volatile Map<String, DeliveryWorker> workers = Map.of();

    private volatile String lastStore = "";
    private volatile String masterPrefix = "";
    private volatile Supplier<Duration> lastContact = () -> Duration.ZERO;
    private final CatchUp catchUp = new CatchUp();
    private volatile List<Hold> holds = List.of();

    /** The heads of the {@link #holds}; guarded by this. */
    private Set<String> disputed = Set.of();

    private final Map<String, DeliveryTimes> times = new ConcurrentHashMap<>();
    /** {@code NODE/STORE} by the name of each store of which this node is the standby writer. */
    private final Map<String, String> standbys = new ConcurrentHashMap<>();

    private final DeliveryNotifier notifier = new DeliveryNotifier(this::delivered);
    /** Running threads by store name; guarded by this. */
    private final Map<String, Thread> threads = new LinkedHashMap<>();

    private @Nullable Function<String, DeliveryTimes> timesOf;
    private boolean started;
    private final CountDownLatch opened = new CountDownLatch(1);
    private volatile boolean closed;

    /**
     * @param owner this group as the owner of stores; its epoch is never lower than that of a desired state read before
     */
    public Delivery(Supplier<DesiredState> desired, Supplier<Owner> owner, DeliveryMetrics metrics) {
        this.desired = desired;
        this.owner = owner;
        this.metrics = metrics;
    }

    /**
     * Adds a store, or replaces the one with the same name. A late write of the old worker is harmless: the store's
     * fence rejects it if it is outdated. Requests that wait for a delivery now wait for the new store.
     */
    public void put(String name, String type, StoreAdapter adapter, KeyLayout layout, DriftSettings drift) {
        put(name, type, adapter, layout, drift, Duration.ZERO, null);
    }

    /**
     * As {@link #put(String, String, StoreAdapter, KeyLayout, DriftSettings)}.
     *
     * @param blankWithoutQuorum after this time without a quorum, the keys of masters in this store are empty; zero for
     *     never
     * @param standbyFor {@code NODE/STORE} if this is a store of another node, and this node its standby writer; null
     *     otherwise
     */
    public synchronized void put(
            String name,
            String type,
            StoreAdapter adapter,
            KeyLayout layout,
            DriftSettings drift,
            Duration blankWithoutQuorum,
            @Nullable String standbyFor) {
        QuorumLoss quorum = new QuorumLoss(name, blankWithoutQuorum, () -> lastContact.get(), catchUp);
        DeliveryWorker worker = new DeliveryWorker(
                new StoreWithLayout(name, type, adapter, layout, desired, quorum, catchUp),
                drift,
                owner,
                metrics,
                new MonotonicClock(),
                RandomGenerator.getDefault());
        if (closed) {
            adapter.close();
            return;
        }
        worker.setDisputed(disputed);
        standbys.compute(name, (unused, before) -> standbyFor);
        if (timesOf != null) {
            times.put(name, timesOf.apply(name));
        }
        Map<String, DeliveryWorker> now = new LinkedHashMap<>(workers);
        DeliveryWorker old = now.put(name, worker);
        Thread oldThread = threads.remove(name);
        workers = Collections.unmodifiableMap(now);
        if (isOpen()) {
            worker.changedAll();
            times.values().forEach(DeliveryTimes::readHistory);
        }
        if (started) {
            run(name, worker);
        }
        if (old != null) {
            stop(old, oldThread);
        }
    }

    /**
     * Sets how this node detects the loss and the return of its quorum.
     *
     * @param since time since this node was last known to be up to date
     * @param prefix key prefix of masters
     */
    public void setQuorumCheck(Supplier<Duration> since, String prefix) {
        masterPrefix = prefix;
        lastContact = since;
    }

    /** Makes a store wait {@link #LAST_STORE_DELAY} before it writes a change, if there are others. */
    public void writeLast(String name) {
        lastStore = name;
    }

    /** Stops delivery to a store and closes it. Its keys stay. Does nothing if there is no such store. */
    public synchronized void remove(String name) {
        Map<String, DeliveryWorker> fewer = new LinkedHashMap<>(workers);
        DeliveryWorker worker = fewer.remove(name);
        if (worker != null) {
            workers = Collections.unmodifiableMap(fewer);
            times.remove(name);
            standbys.remove(name);
            stop(worker, threads.remove(name));
            notifier.signal();
        }
    }

    private static void stop(DeliveryWorker worker, @Nullable Thread thread) {
        worker.retire();
        if (thread != null) {
            thread.interrupt();
        }
        Thread closing =
                new Thread(() -> close(worker), "closing-" + worker.store().name());
        closing.setDaemon(true);
        closing.start();
        try {
            // Continue after the timeout: a client library may take long to close hanging connections
            closing.join(CLOSING_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void close(DeliveryWorker worker) {
        try {
            worker.store().adapter().close();
        } catch (RuntimeException e) {
            LOG.warn("Cannot close store {}: {}", worker.store().name(), e.toString());
        }
    }

    /**
     * Records when each change of master was delivered to each store. Call it before {@link #start}.
     *
     * @param state supplies the history of master changes
     * @param prefix key prefix of masters
     */
    public synchronized void recordTimes(Supplier<ReplicatedState> state, String prefix) {
        Function<String, DeliveryTimes> make = name ->
                new DeliveryTimes(state, prefix, InstantSource.system(), duration -> metrics.arrived(name, duration));
        timesOf = make;
        workers.keySet().forEach(name -> times.put(name, make.apply(name)));
    }

    /** Starts the threads; they wait for {@link #open}. */
    public synchronized void start() {
        notifier.start();
        started = true;
        workers.forEach(this::run);
    }

    private void run(String name, DeliveryWorker worker) {
        // Read here, not on the thread: the entry changes when the store is replaced
        DeliveryTimes ownTimes = times.get(name);
        Thread thread = new Thread(() -> run(worker, ownTimes), "delivery-" + name);
        thread.setDaemon(true);
        thread.start();
        threads.put(name, thread);
    }

    /** Starts or resumes delivery with a comparison of all heads. Call it each time the node has caught up. */
    public synchronized void open() {
        workers.values().forEach(DeliveryWorker::changedAll);
        if (!isOpen()) {
            times.values().forEach(DeliveryTimes::readHistory);
            opened.countDown();
        }
        LOG.info("Caught up with the leader; delivering to {}", workers.keySet());
    }

    public boolean isOpen() {
        return opened.getCount() == 0;
    }

    /** Signals that these heads have new write sets. Does not block. */
    public void changed(Collection<String> heads) {
        workers.values().forEach(worker -> worker.changed(heads));
    }

    /** Leaves the keys with these heads as they are in every store, and writes those of earlier holds again. */
    synchronized void hold(List<Hold> clusters, Set<String> heads) {
        holds = clusters;
        disputed = heads;
        workers.values().forEach(worker -> worker.setDisputed(heads));
    }

    /** The clusters that this node does not deliver, sorted by alias. */
    public List<Hold> holds() {
        return holds;
    }

    /** Signals that any head may have changed. Does not block. */
    public void changedAll() {
        workers.values().forEach(DeliveryWorker::changedAll);
    }

    private void run(DeliveryWorker worker, @Nullable DeliveryTimes ownTimes) {
        try {
            while (isCurrent(worker) && worker.store().quorum().isEnabled() && !opened.await(1, TimeUnit.SECONDS)) {
                step(worker, () -> {
                    worker.stepBeforeCatchUp(masterPrefix);
                    return Duration.ZERO;
                });
            }
            opened.await();
            while (isCurrent(worker)) {
                if (worker.awaitWork() && writesLast(worker)) {
                    Thread.sleep(LAST_STORE_DELAY.toMillis());
                }
                Duration pause = step(
                        worker,
                        () -> standbyFor(worker.store().name()).isPresent()
                                ? worker.stepAsStandby()
                                : worker.stepAsPrimary(masterPrefix));
                notifier.signal();
                if (ownTimes != null) {
                    ownTimes.update(worker::isHeld);
                }
                worker.pause(pause);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isCurrent(DeliveryWorker worker) {
        return !closed && workers.get(worker.store().name()) == worker;
    }

    /** Runs one step. An unexpected exception must not stop delivery to the store. */
    private static Duration step(DeliveryWorker worker, Supplier<Duration> step) {
        try {
            return step.get();
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "Unexpected error while delivering to {}; continuing",
                    worker.store().name(),
                    e);
            return Backoff.CAP;
        }
    }

    private boolean writesLast(DeliveryWorker worker) {
        return worker.store().name().equals(lastStore) && workers.size() > 1;
    }

    /** {@code NODE/STORE} if this node is the standby writer of the store. */
    public Optional<String> standbyFor(String store) {
        return Optional.ofNullable(standbys.get(store));
    }

    /** One warning for each store that does not accept a replica list. */
    public List<ActiveCondition> replicaListWarnings() {
        return workers.values().stream()
                .flatMap(worker -> worker.replicaListWarning().stream())
                .toList();
    }

    public List<StoreStatus> status() {
        return workers.values().stream().map(DeliveryWorker::status).toList();
    }

    /** For each store, heads whose newest write set it is not known to hold, up to {@code limit}. */
    public Map<String, List<PendingHead>> pending(int limit) {
        Map<String, List<PendingHead>> pending = new LinkedHashMap<>();
        workers.forEach((name, worker) -> pending.put(name, worker.pending(limit)));
        return pending;
    }

    /** By head, why a store cannot publish some masters; up to {@code limit}. Empty if there is no such store. */
    public Map<String, StoreResult.Unpublishable> unpublishable(String store, int limit) {
        DeliveryWorker worker = workers.get(store);
        return worker == null ? Map.of() : worker.unpublishable(limit);
    }

    /** By store, the clusters whose newest write set it is not known to hold. */
    public Map<String, List<UnconfirmedMaster>> unconfirmed(ClusterRegistry clusters) {
        Map<String, List<UnconfirmedMaster>> found = new LinkedHashMap<>();
        workers.forEach((name, worker) -> found.put(name, worker.unconfirmed(clusters)));
        return found;
    }

    /** For each store, whether it is known to hold all these heads, at these revisions or newer ones, without drift. */
    public Map<String, Boolean> delivered(Map<String, Revision> wanted) {
        Map<String, Boolean> delivered = new LinkedHashMap<>();
        workers.forEach((name, worker) -> delivered.put(
                name, wanted.entrySet().stream().allMatch(each -> worker.isDelivered(each.getKey(), each.getValue()))));
        return delivered;
    }

    /**
     * Waits until every store of this node holds these revisions, until the timeout, or until {@link #endWaits}. Blocks
     * no thread.
     *
     * @param wanted head to revision
     * @param timeout zero for an immediate result
     * @return result of {@link #delivered} at that time, completed on a thread that must not block; empty if too many
     *     requests wait already
     */
    public Optional<CompletableFuture<Map<String, Boolean>>> await(Map<String, Revision> wanted, Duration timeout) {
        return notifier.await(wanted, timeout);
    }

    /** Number of requests that wait for a delivery. */
    public int waits() {
        return notifier.waiting();
    }

    /** Completes all waiting requests now, and later ones at once. */
    public void endWaits() {
        notifier.end();
    }

    /** For each store, the delivery times of the latest changes of master, by revision. */
    public Map<String, Map<Revision, Instant>> times() {
        Map<String, Map<Revision, Instant>> all = new LinkedHashMap<>();
        workers.forEach((name, worker) -> {
            DeliveryTimes own = times.get(name);
            if (own != null && isOpen()) {
                // a caller can learn of a delivery before the worker has recorded it
                own.update(worker::isHeld);
            }
            all.put(name, own == null ? Map.of() : own.times());
        });
        return all;
    }

    /** The changes among the {@link #times} that this store has skipped. Call that method first. */
    public List<SkippedMaster> skipped(String store) {
        DeliveryTimes own = times.get(store);
        return own == null ? List.of() : own.skipped();
    }

    /** Adapters by store name, for reading. */
    public Map<String, StoreAdapter> adapters() {
        Map<String, StoreAdapter> adapters = new LinkedHashMap<>();
        workers.forEach((name, worker) -> adapters.put(name, worker.store().adapter()));
        return adapters;
    }

    /** Whether a store can have this key for a master, according to its layout. */
    public boolean isForMasters(String store, String key, String masterPrefix) {
        DeliveryWorker worker = workers.get(store);
        return worker != null && worker.store().layout().isForMasters(key, masterPrefix);
    }

    /** For each store, the paths that contain its masters' keys. */
    public Map<String, Set<String>> roots(String masterPrefix) {
        Map<String, Set<String>> roots = new LinkedHashMap<>();
        workers.forEach(
                (name, worker) -> roots.put(name, worker.store().layout().roots(masterPrefix)));
        return roots;
    }

    Collection<DeliveryWorker> workers() {
        return workers.values();
    }

    CatchUp catchUp() {
        return catchUp;
    }

    Owner owner() {
        return owner.get();
    }

    /** For each store, the newest revision that fences a write of this group; none if the store is not fenced. */
    public Map<String, Revision> fencedBy() {
        Map<String, Revision> fences = new LinkedHashMap<>();
        workers.forEach((name, worker) -> fences.put(name, worker.fencedBy()));
        return fences;
    }

    /**
     * Makes this group the owner of a store and delivers everything to it.
     *
     * @return false if there is no such store
     * @throws StoreException if the store cannot be written
     */
    public boolean adopt(String store) throws StoreException {
        DeliveryWorker worker = workers.get(store);
        if (worker == null) {
            return false;
        }
        worker.store().adapter().adopt();
        LOG.info("Adopted store {}", store);
        worker.changedAll();
        return true;
    }

    /** The adapter of a store, for reading. */
    public Optional<StoreAdapter> adapter(String store) {
        return Optional.ofNullable(workers.get(store))
                .map(worker -> worker.store().adapter());
    }

    @Override
    public synchronized void close() {
        closed = true;
        notifier.close();
        threads.values().forEach(Thread::interrupt);
        workers.values().forEach(Delivery::close);
    }
}
