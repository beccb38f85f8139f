package io.heliograph.core.delivery;

import static com.google.common.collect.Comparators.max;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.DesiredState;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreResult.AlreadyCurrent;
import io.heliograph.kv.StoreResult.Conflict;
import io.heliograph.kv.StoreResult.Delivered;
import io.heliograph.kv.StoreResult.Fenced;
import io.heliograph.kv.StoreResult.Indeterminate;
import io.heliograph.kv.StoreResult.Rejected;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.kv.StoreResult.Unpublishable;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the desired state to one store, at that store's pace.
 *
 * <p>Level-triggered: a change only marks a head as due. The worker then writes the newest write set of that head.
 * After an outage, the store gets each head once, however often it changed.
 *
 * <p>Threads: the {@code step} methods and {@link #awaitWork} belong to the worker's own thread; any thread may call
 * the rest.
 */
final class DeliveryWorker {

    static final int BATCH = 128;
    static final Duration PARKED_PAUSE = Duration.ofSeconds(60);

    /** Between two attempts with one of the write sets that the store has refused; see {@link #retryRefused}. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private static final Duration POISON_PAUSE = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryWorker.class);
    /** A store that has accepted no write set for this long is not working through its backlog. */
    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration IDLE = Duration.ofSeconds(1);

    /** A catch-up has stalled when it has held a change back for longer than this. */
    private static final Duration CATCH_UP_STALL_TIME = Duration.ofSeconds(5);

    /** Between two steps of a worker that leaves the store to its other writer. */
    private static final Duration YIELDING_PAUSE = Duration.ofMillis(500);

    /**
     * A write set and the state of its head.
     *
     * @param inherited see {@link DesiredState#inherited(String)}; null for none
     */
    record Write(HeadState head, WriteSet set, @Nullable Revision inherited) {}

    private final StoreWithLayout store;
    private final Supplier<Owner> owner;
    private final DeliveryMetrics metrics;
    /** Everything known about each head in this store. */
    private final Map<String, HeadState> heads = new ConcurrentHashMap<>();

    private final UnsettledHeads unsettled;
    private final Backlog backlog;
    private final Backoff backoff;
    private final PoisonWriteDetector poison = new PoisonWriteDetector(BATCH);
    private final StoreHealth health;
    private final DriftCheck drift;
    private final Heartbeat heartbeat;
    private final ReplicaListWriter lists;
    private final InstantSource clock;

    /**
     * Whether the store responded to a write since the last successful read: then it is up, though it cannot be read.
     */
    private boolean respondedSinceRead;

    /** When {@link #blankStored} looks for masters in the store again, by {@link #clock}. */
    private long blankDueMillis = Long.MIN_VALUE;

    /** When {@link #retryRefused} is due, by {@link #clock}. */
    private long retryDueMillis;

    /** Whether this node has no quorum, and a standby writer keeps the store current. */
    private volatile boolean isStandbyActive;

    /** When the store last accepted a write set, by {@link #clock}. */
    private volatile long acceptedMillis = Long.MIN_VALUE;

    /** The heads that must not be written; see {@link DisputedMasters}. */
    private volatile Set<String> disputed = Set.of();

    /**
     * @param owner this group as the owner of the store
     * @param clock a monotonic clock
     */
    DeliveryWorker(
            StoreWithLayout store,
            DriftSettings drift,
            Supplier<Owner> owner,
            DeliveryMetrics metrics,
            InstantSource clock,
            RandomGenerator random) {
        this.store = store;
        this.owner = owner;
        this.metrics = metrics;
        this.backlog = new Backlog(heads, head -> store.desired().get().isReplicaList(head), clock);
        this.backoff = new Backoff(random);
        this.health = new StoreHealth(store.name(), heads.values());
        this.unsettled = new UnsettledHeads(store.desired(), heads);
        this.drift = new DriftCheck(store, drift, heads, unsettled, metrics, clock, random);
        this.heartbeat = new Heartbeat(store.adapter(), clock);
        this.clock = clock;
        this.lists = new ReplicaListWriter(this, backlog, health, metrics, clock);
    }

    StoreWithLayout store() {
        return store;
    }

    /** Signals that these heads have new write sets. */
    void changed(Collection<String> names) {
        backlog.addFresh(names);
    }

    /** Compares all heads again, for example after a start or a snapshot. */
    void changedAll() {
        backlog.add(desiredState().all().stream().map(WriteSet::head).toList());
        sortBacklog();
    }

    /** Stops writing these heads, and resumes all others. One thread at a time may call it. */
    void setDisputed(Set<String> names) {
        Set<String> before = disputed;
        disputed = names;
        if (!before.equals(names)) {
            backlog.add(Stream.concat(before.stream(), names.stream()).toList());
        }
    }

    /** Sorts the backlog so that the newest changes are delivered first. */
    private void sortBacklog() {
        // sort by a copy: commits continue meanwhile, and a comparator must be consistent
        Map<String, Long> revisions = new HashMap<>();
        desiredState()
                .all()
                .forEach(set -> revisions.put(set.head(), set.revision().value()));
        backlog.sort(Comparator.comparingLong(head -> -revisions.getOrDefault(head.name, 0L)));
    }

    /** The store was removed: stops logging its failures. */
    void retire() {
        health.retire();
    }

    /**
     * Waits up to a second for a head to become due.
     *
     * @return whether a head is due now and none was before
     */
    boolean awaitWork() throws InterruptedException {
        return backlog.await(IDLE);
    }

    /** Waits before the next step; a new change shortens the pause. */
    void pause(Duration pause) throws InterruptedException {
        if (!pause.isZero()) {
            backlog.pause(Backoff.FIRST, pause);
        }
    }

    /**
     * Replaces {@link #step} for the standby writer of a store. Without a quorum it writes nothing, because a repair
     * would bring back masters that the other writer has blanked.
     */
    Duration stepAsStandby() {
        if (store.quorum().isStale()) {
            return YIELDING_PAUSE;
        }
        if (isMasterRejected() || isCatchUpStalled()) {
            // no heartbeat, so that an isolated writer blanks the store; and no drift check, which would undo that
            return writeNextBatch();
        }
        if (heartbeat.send(owner.get())) {
            drift.restart();
        }
        return step();
    }

    private boolean isCatchUpStalled() {
        return !store.catchUp().isCaughtUp()
                && backlog.lagMillis() > CATCH_UP_STALL_TIME.toMillis()
                && desiredState().all().stream().anyMatch(store::awaitsCatchUp);
    }

    private boolean isMasterRejected() {
        return health.state() == StoreStatus.State.PARKED
                && heads.values().stream()
                        .anyMatch(
                                head -> head.rejection != null && desiredState().isOfCluster(head.name));
    }

    /**
     * As {@link #step}, but takes account of a standby writer while this node has no quorum.
     *
     * @param prefix key prefix of masters
     */
    Duration stepAsPrimary(String prefix) {
        if (checkStandby()) {
            return YIELDING_PAUSE;
        }
        checkQuorum();
        if (!heartbeat.exists() || !store.quorum().isBlank()) {
            return step();
        }
        // the standby may have delivered newer revisions, which would fence the write sets of this node
        if (store.quorum().isLost()) {
            blankStored(prefix);
        }
        return YIELDING_PAUSE;
    }

    /**
     * Returns whether this node would blank the store, now or soon, but a standby writer with a quorum makes that
     * unnecessary.
     */
    private boolean checkStandby() {
        QuorumLoss quorum = store.quorum();
        if (quorum.isEnabled() && quorum.isStale()) {
            heartbeat.read();
        } else {
            heartbeat.forget();
        }
        isStandbyActive = heartbeat.hasChangedWithin(quorum.limit());
        if (isStandbyActive || !quorum.isStale()) {
            blankDueMillis = Long.MIN_VALUE;
        }
        return isStandbyActive;
    }

    /**
     * Evaluates a finished drift check, then tries to write the next batch once.
     *
     * @return how long to wait before the next step
     */
    Duration step() {
        checkQuorum();
        // no drift check while isolated: this node and another one that shares the store would keep undoing each
        // other's repairs
        if (!store.quorum().isBlank() && (!health.isDown() || backlog.isIdle())) {
            drift.run(backlog.isIdle()).ifPresent(this::apply);
        }
        return writeNextBatch();
    }

    /**
     * No event tells that a permission has been granted, or a login repaired. So the refused write sets take turns, one
     * a second, and as soon as the store accepts one, all are retried.
     */
    private void retryRefused() {
        if (clock.millis() < retryDueMillis) {
            return;
        }
        // separate turns, so that lasting refusals do not delay a master that was rejected once
        boolean hasRejected = backlog.unpark(1, head -> head.isRefused() && head.rejection != null);
        boolean hasOthers = backlog.unpark(1, head -> head.isRefused() && head.rejection == null);
        if (hasRejected || hasOthers) {
            retryDueMillis = clock.millis() + RETRY_INTERVAL.toMillis();
        }
    }

    private Duration writeNextBatch() {
        retryRefused();
        List<Write> batch = nextBatch();
        if (batch.isEmpty()) {
            return Duration.ZERO;
        }
        if (batch.stream().allMatch(write -> write.head.isReplicaList)) {
            lists.write(batch);
            return Duration.ZERO;
        }
        long started = System.nanoTime();
        List<StoreResult> results = write(batch);
        metrics.took(store.name(), Duration.ofNanos(System.nanoTime() - started));
        return settle(batch, results);
    }

    /**
     * Replaces {@link #step} until this node has caught up after its start: blanks the masters without a quorum, and
     * writes nothing else.
     *
     * @param prefix key prefix of masters
     */
    void stepBeforeCatchUp(String prefix) {
        // without a snapshot, this node cannot tell the keys of its group from those of a namesake
        if (owner.get().group() == 0 || checkStandby()) {
            return;
        }
        checkQuorum();
        if (store.quorum().isBlank() && store.quorum().isLost()) {
            blankStored(prefix);
        }
    }

    /**
     * Repeats itself in a store with a standby writer, which may have restored the masters just before it lost the
     * store again.
     */
    private void blankStored(String prefix) {
        if (clock.millis() < blankDueMillis) {
            return;
        }
        Owner group = owner.get();
        try {
            store.adapter().writeAs(group);
            new StoredMasters(store, prefix, group.epoch()).blank();
            blankDueMillis =
                    heartbeat.exists() ? clock.millis() + store.quorum().limit().toMillis() : Long.MAX_VALUE;
            responded();
        } catch (StoreException e) {
            health.failed(String.valueOf(e.getMessage()));
        }
    }

    /** Queues all masters for a repair when they must be blanked or restored. */
    private void checkQuorum() {
        if (store.quorum().hasChanged()) {
            List<String> masters = desiredState().all().stream()
                    .filter(KeyLayout::publishesMaster)
                    .map(WriteSet::head)
                    .toList();
            backlog.add(masters);
            masters.stream().map(heads::get).filter(Objects::nonNull).forEach(head -> {
                head.delivered = null;
                head.needsRepair = true;
            });
            unsettled.invalidate();
        }
    }

    private void apply(DriftCheck.ScanReport report) {
        if (report.outage().isEmpty()) {
            respondedSinceRead = false;
            if (health.isDown()) {
                responded();
            }
        } else if (respondedSinceRead) {
            respondedSinceRead = false; // the store responded to a write a moment ago; wait for the next check
        } else {
            health.failed(report.outage().get());
        }
        report.toRepair().forEach(head -> head.needsRepair = true);
        deliverAgain(report.toRepair());
        deliverAgain(report.newer());
    }

    private void deliverAgain(Collection<HeadState> again) {
        if (again.isEmpty()) {
            return;
        }
        again.forEach(head -> head.delivered = null);
        unsettled.invalidate();
        backlog.add(again.stream().map(head -> head.name).toList());
    }

    /** After an outage, retries poison writes and checks for drift: the store may have been wiped meanwhile. */
    private void responded() {
        if (health.responded(backlog.size())) {
            backlog.add(poison.reset(heads.values()));
            backlog.unpark(Integer.MAX_VALUE, head -> head.isReplicaList);
            sortBacklog();
            drift.restart();
        }
    }

    private List<Write> nextBatch() {
        List<Write> batch = new ArrayList<>();
        DesiredState now = desiredState();
        for (HeadState head : poison.choose(backlog.next(BATCH))) {
            if (suspendIfDisputed(head) || skipIfUnverified(head)) {
                continue;
            }
            Revision inherited = now.inherited(head.name).orElse(null);
            Optional<WriteSet> set = now.get(head.name);
            if (set.isPresent() && !head.holds(set.get().revision())) {
                Write write = new Write(head, set.get(), inherited);
                if (store.awaitsCatchUp(write.set)) {
                    parkUntilCaughtUp(write);
                } else if (desiredState().get(head.name).equals(set) && !skipIfUnverified(head)) {
                    // The node may have caught up since the first read. If that superseded the set, the head stays due
                    batch.add(write);
                }
                continue;
            }
            if (set.isPresent()) {
                backlog.remove(head);
            } else {
                health.settled(head);
                backlog.forget(head);
            }
            // A change after `now` was read did not add the head, because it was still due
            addIfPending(head.name);
        }
        // do not mix repairs and deliveries: a repair would also revert manual changes that must be kept
        return batch.stream()
                .filter(write -> write.head.needsRepair == batch.get(0).head.needsRepair)
                .toList();
    }

    /**
     * A suspended head leaves the backlog, so that the store does not count as lagging. It resumes with a repair,
     * because the store may have another master with the same revision. {@code blank-without-quorum} still applies.
     */
    private boolean suspendIfDisputed(HeadState head) {
        if (disputed.contains(head.name) && !store.isBlanked(head.name)) {
            head.isSuspended = true;
            backlog.remove(head);
            if (!disputed.contains(head.name)) {
                backlog.add(List.of(head.name));
            }
            return true;
        } else if (head.isSuspended) {
            head.delivered = null;
            head.needsRepair = true;
            head.isSuspended = false;
            unsettled.invalidate();
        }
        return false;
    }

    /**
     * Leaves the keys of a restored cluster as they are, until the state machine announces them again. As for a
     * disputed head, the store does not count as lagging, and {@code blank-without-quorum} still applies.
     */
    private boolean skipIfUnverified(HeadState head) {
        if (!desiredState().isUnverified(head.name) || store.isBlanked(head.name)) {
            return false;
        }
        backlog.remove(head);
        if (!desiredState().isUnverified(head.name)) {
            backlog.add(List.of(head.name));
        }
        return true;
    }

    /** A parked head does not delay the drift check. {@link Delivery#open} makes it due again. */
    private void parkUntilCaughtUp(Write write) {
        backlog.park(write.head, PARKED_PAUSE);
        if (!store.awaitsCatchUp(write.set)) {
            backlog.add(List.of(write.head.name));
        }
    }

    private void addIfPending(String name) {
        Optional<WriteSet> set = desiredState().get(name);
        if (set.isPresent() && !isHeld(name, set.get().revision())) {
            backlog.addFresh(List.of(name));
        }
    }

    /** Returns one result per write set, even if the adapter fails with an exception. */
    List<StoreResult> write(List<Write> batch) {
        List<WriteSet> sets = batch.stream().map(Write::set).toList();
        try {
            // Read after the batch was chosen, so that no write set has a later epoch than the owner
            store.adapter().writeAs(owner.get());
            Map<String, StoreResult> held = protectNewerMasters(batch);
            Iterator<StoreResult> others = store.write(
                            sets.stream()
                                    .filter(set -> !held.containsKey(set.head()))
                                    .toList(),
                            batch.get(0).head.needsRepair)
                    .iterator();
            return sets.stream()
                    .map(set -> held.containsKey(set.head()) ? held.get(set.head()) : others.next())
                    .toList();
        } catch (RuntimeException | LinkageError | StackOverflowError e) {
            if (!health.isRetired()) {
                LOG.error("Unexpected error in the adapter of store {}; retrying", store.name(), e);
            }
            StoreResult result = new Indeterminate("unexpected: " + ErrorMessages.oneLine(e));
            return sets.stream().map(set -> result).toList();
        }
    }

    /**
     * Protects masters that are newer than a restored snapshot. A submit or a blank gives an inherited master a
     * revision that would pass every fence, so it is first written with its inherited revision. A crash after that
     * write leaves a store that is merely behind.
     *
     * @return by head, the results of the write sets that must not be written with their own revision
     */
    private Map<String, StoreResult> protectNewerMasters(List<Write> batch) {
        List<Write> renewed = batch.stream()
                .filter(write -> write.inherited != null && write.set.revision().isNewerThan(write.inherited))
                .toList();
        Iterator<StoreResult> results = store.write(
                        renewed.stream()
                                .map(write -> write.set.withRevision(Objects.requireNonNull(write.inherited)))
                                .toList(),
                        false)
                .iterator();
        Map<String, StoreResult> held = new HashMap<>();
        for (Write write : renewed) {
            StoreResult result = results.next();
            boolean passes = result instanceof Fenced fenced
                    ? fenced.by().epoch() >= write.set.revision().epoch()
                    : result instanceof Delivered || result instanceof AlreadyCurrent;
            if (!passes) {
                held.put(write.head.name, result);
            }
        }
        return held;
    }

    /** Evaluates the results; returns how long to wait before the next step. */
    private Duration settle(List<Write> batch, List<StoreResult> results) {
        boolean isRetryNeeded = false;
        int responses = 0;
        Duration requested = Duration.ZERO;
        for (int i = 0; i < batch.size(); i++) {
            Write write = batch.get(i);
            StoreResult result = results.get(i);
            metrics.attempted(store.name(), result.type());
            write.head.hasFailed = !(result instanceof Delivered || result instanceof AlreadyCurrent);
            boolean isSettled;
            if (result instanceof Unavailable unavailable) {
                isSettled = settleTimeout(write, unavailable.cause(), batch.size() == 1);
                requested = max(requested, unavailable.retryAfter());
            } else if (result instanceof Indeterminate indeterminate) {
                isSettled = settleTimeout(write, indeterminate.cause(), batch.size() == 1);
            } else {
                isSettled = settleResponse(write, result);
                responses++;
            }
            if (!isSettled) {
                isRetryNeeded = true;
                backlog.postpone(write.head);
            }
        }
        respondedSinceRead |= responses > 0;
        if (responses > 0 || !isRetryNeeded) {
            backoff.reset();
        }
        poison.resize(batch.size(), responses == batch.size());
        if (!isRetryNeeded) {
            return Duration.ZERO;
        }
        return max(backoff.next(), requested.compareTo(PARKED_PAUSE) > 0 ? PARKED_PAUSE : requested);
    }

    /**
     * Evaluates a response of the store.
     *
     * @return false if the write set must be retried soon
     */
    private boolean settleResponse(Write write, StoreResult result) {
        HeadState head = write.head;
        poison.responded(head);
        boolean wasRefused = head.isRefused();
        health.setUnpublishable(head, result instanceof Unpublishable unpublishable ? unpublishable : null);
        if (result instanceof Delivered || result instanceof AlreadyCurrent) {
            settleAccepted(write, result, wasRefused);
        }
        responded();
        if (result instanceof Fenced fenced) {
            health.fenced(head, fenced.by());
            head.storedValue = null; // the store has a newer master, not an old one

            head.settle();
            park(write, PARKED_PAUSE);
        } else if (result instanceof Rejected rejected) {
            health.rejected(head, write.set, rejected.reason());
            park(write, PARKED_PAUSE);
        } else if (result instanceof Unpublishable) {
            health.settled(head);
            head.settle();
            park(write, PARKED_PAUSE);
        } else if (result instanceof Conflict conflict) {
            health.conflicted(head, conflict.detail());
            return false;
        }
        return true;
    }

    void settleAccepted(Write write, StoreResult result, boolean wasRefused) {
        HeadState head = write.head;
        if (wasRefused) {
            backlog.unpark(Integer.MAX_VALUE, HeadState::isRefused);
        }
        if (result instanceof Delivered && head.needsRepair) {
            metrics.repaired(store.name());
        }
        health.settled(head);
        acceptedMillis = clock.millis();
        head.storedValue = null;
        head.delivered = write.set.revision();
        head.listProblem = null;
        head.settle();
        drift.delivered(write.set);
        backlog.remove(head);
        addIfPending(head.name);
    }

    /**
     * Evaluates a write set without a response: the store is down, or the write set is poison.
     *
     * @return false if the write set must be retried soon
     */
    private boolean settleTimeout(Write write, String cause, boolean isAlone) {
        if (!poison.timedOut(write.head, isAlone)) {
            health.failed(cause);
            return false;
        }
        health.rejected(write.head, write.set, "this write set times out while others succeed: " + cause);
        park(write, pause(POISON_PAUSE, write.head.timesPoison));
        return true;
    }

    /** Exponential backoff, capped at {@link #PARKED_PAUSE}. */
    static Duration pause(Duration first, int times) {
        Duration pause = first.multipliedBy(1L << Math.min(times - 1, 16));
        return pause.compareTo(PARKED_PAUSE) < 0 ? pause : PARKED_PAUSE;
    }

    /** Retries the head after the pause, or at once if it has a newer write set. */
    void park(Write write, Duration pause) {
        backlog.park(write.head, pause);
        if (retryDueMillis <= clock.millis()) {
            retryDueMillis = clock.millis() + RETRY_INTERVAL.toMillis();
        }
        Optional<WriteSet> now = desiredState().get(write.head.name);
        if (now.filter(set -> set.revision().isNewerThan(write.set.revision())).isPresent()
                || !desiredState().inherited(write.head.name).equals(Optional.ofNullable(write.inherited))) {
            backlog.add(List.of(write.head.name));
        }
    }

    private Stream<WriteSet> pendingOf(UnsettledHeads.Summary summary) {
        return summary.heads().stream()
                .flatMap(name -> desiredState().get(name).stream())
                .filter(set -> !isHeld(set.head(), set.revision()));
    }

    private DesiredState desiredState() {
        return store.desired().get();
    }

    /** Whether the store is known to hold this revision of the head, or a newer one. */
    boolean isHeld(String name, Revision revision) {
        HeadState head = heads.get(name);
        return head != null && head.holds(revision);
    }

    /** As {@link #isHeld}, and the last drift check found no difference. */
    boolean isDelivered(String name, Revision revision) {
        HeadState head = heads.get(name);
        return head != null && !head.isSuspended && head.holds(revision) && head.drift == null;
    }

    /** The newest revision that fences a write of this group; none if the store is not fenced. */
    Revision fencedBy() {
        return health.fencedBy();
    }

    /** The revision that fences a write of this head; none if it is not fenced. */
    Revision fencedBy(String name) {
        return Optional.ofNullable(heads.get(name)).map(head -> head.fencedBy).orElse(Revision.NONE);
    }

    Optional<ActiveCondition> replicaListWarning() {
        return lists.warning(desiredState().replicaListHeads().stream()
                .map(heads::get)
                .filter(Objects::nonNull)
                .toList());
    }

    boolean isDown() {
        return health.isDown();
    }

    /** Heads whose newest write set the store is not known to hold, up to {@code limit}. */
    List<PendingHead> pending(int limit) {
        return pendingOf(unsettled.summary())
                .limit(limit)
                .map(set -> new PendingHead(set.head(), set.revision(), delivered(heads.get(set.head()))))
                .toList();
    }

    /** By head, why the store cannot publish some masters; up to {@code limit}. */
    Map<String, Unpublishable> unpublishable(int limit) {
        Map<String, Unpublishable> found = new TreeMap<>();
        for (HeadState head : unsettled.states()) {
            Unpublishable problem = head.unpublishable;
            if (problem != null && found.size() < limit) {
                found.put(head.name, problem);
            }
        }
        return found;
    }

    /** The clusters whose newest write set the store is not known to hold. */
    List<UnconfirmedMaster> unconfirmed(ClusterRegistry clusters) {
        return unsettled.summary().heads().stream()
                .flatMap(name -> clusters.ofHead(name).flatMap(this::unconfirmed).stream())
                .toList();
    }

    private Optional<UnconfirmedMaster> unconfirmed(RegisteredCluster cluster) {
        String name = cluster.head();
        HeadState head = Objects.requireNonNullElseGet(heads.get(name), () -> new HeadState(name));
        // drift is not reported while its first repair is under way
        HostPort read = head.hasFailed || head.delivered != null ? addressIn(head.storedValue) : null;
        if (read == null && head.holds(cluster.revision())) {
            return Optional.empty();
        }
        boolean isWorking = !health.isDown() && acceptedMillis > clock.millis() - PROGRESS_TIMEOUT.toMillis();
        UnconfirmedMaster.Progress progress = UnconfirmedMaster.Progress.STALLED;
        if (head.unpublishable != null) {
            progress = UnconfirmedMaster.Progress.UNPUBLISHABLE;
        } else if (isWorking
                && read == null
                && !head.hasFailed
                && !store.catchUp().holdsBack(cluster.revision())) {
            progress = UnconfirmedMaster.Progress.QUEUED;
        }
        return Optional.of(new UnconfirmedMaster(cluster.alias(), delivered(head), read, progress));
    }

    boolean isRejected(String name) {
        HeadState head = heads.get(name);
        return head != null && head.rejection != null;
    }

    private static @Nullable HostPort addressIn(@Nullable String value) {
        try {
            return value == null ? null : HostPort.parse(value);
        } catch (IllegalArgumentException e) {
            return null; // the key is empty, or the store's layout has another kind of value
        }
    }

    private static Revision delivered(@Nullable HeadState head) {
        Revision delivered = head == null ? null : head.delivered;
        return delivered == null ? Revision.NONE : delivered;
    }

    StoreStatus status() {
        UnsettledHeads.Summary summary = unsettled.summary();
        int pending = (int) pendingOf(summary).count();
        int drifted = (int) summary.heads().stream()
                .map(heads::get)
                .filter(head -> head != null && head.drift != null)
                .count();
        String error = Stream.of(
                        health.lastError(),
                        isStandbyActive ? "" : store.quorum().problem(),
                        isCatchUpStalled() ? "this node was away, and cannot confirm that it has caught up" : "",
                        heartbeat.problem(),
                        drift.problem())
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
        return new StoreStatus(
                store.name(),
                store.type(),
                health.state(),
                summary.newest(),
                summary.delivered(),
                pending,
                pending == 0 ? 0 : backlog.lagMillis(),
                drifted,
                drift.sinceVerified(),
                error,
                !isStandbyActive && store.quorum().isBlank());
    }
}
