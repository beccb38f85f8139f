package io.heliograph.core.delivery;

import io.heliograph.core.delivery.DriftScan.Drift;
import io.heliograph.core.delivery.DriftSettings.Policy;
import io.heliograph.fsm.DesiredState;
import io.heliograph.kv.Fences;
import io.heliograph.kv.Limits;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks at intervals whether a store still holds the delivered write sets. Keys may have been changed or deleted
 * manually, or the store may have been wiped or restored from a backup.
 *
 * <p>A scan reads the store on another thread while deliveries continue. Its result does not count for heads that were
 * written meanwhile. If the store reports changed keys, their write sets are compared within a second or two.
 *
 * <p>Threads: the worker's, except {@link #changed}, {@link #problem} and {@link #sinceVerified}, which any thread may
 * call.
 */
final class DriftCheck {

    private static final Logger LOG = LoggerFactory.getLogger(DriftCheck.class);
    private static final int EXAMPLES = 3;
    private static final int MAX_REJECTED_READS = 1_000;
    private static final int MAX_ADDRESS_CHARS = 300;
    /** Limit for the set of changed keys; beyond it, all keys count as changed. */
    private static final int MAX_CHANGED_KEYS = 10_000;

    /** After a partial scan of more write sets than this, the next one is delayed. */
    private static final int LARGE_PARTIAL_SCAN = 100;

    private static final Duration RETRY = Duration.ofSeconds(10);
    /** Interval of the liveness check of an idle store. */
    private static final Duration LIVENESS_INTERVAL = Duration.ofSeconds(5);

    /**
     * Result of a scan for the worker.
     *
     * @param toRepair heads to write again
     * @param newer heads of which the store holds a newer revision
     * @param outage why the store does not respond, empty if it does
     */
    record ScanReport(Collection<HeadState> toRepair, Collection<HeadState> newer, Optional<String> outage) {}

    /**
     * What the scan thread found.
     *
     * @param drift by head, sorted
     * @param rejected see {@link #readRejected}
     * @param problem why the store could not be compared, empty if it could
     * @param isOutage whether the problem is that the store does not respond at all
     */
    private record ScanResult(
            Map<String, Drift> drift, Map<String, String> rejected, String problem, boolean isOutage) {}

    /**
     * A scan in progress, or finished and not evaluated yet.
     *
     * @param isPartial whether it compares only write sets with changed keys; without any, it is only a liveness check
     */
    private record RunningScan(boolean isPartial, List<WriteSet> delivered, CompletableFuture<ScanResult> result) {}

    private final StoreWithLayout store;
    private final DriftSettings settings;
    private final Map<String, HeadState> heads;
    private final UnsettledHeads unsettled;
    private final DeliveryMetrics metrics;
    private final InstantSource clock;
    private final RandomGenerator random;

    /** Keys in the store's layout, or paths above them, that any client has changed since the last scan. */
    private final Set<String> changedKeys = ConcurrentHashMap.newKeySet();

    private long dueMillis;
    private long partialDueMillis;
    /** When the next liveness check is due, unless another request reaches the store first. */
    private long livenessDueMillis;

    /** The paths that the last full scan has watched. */
    private volatile Set<String> watched = Set.of();

    /** Whether a key outside {@link #watched} was delivered since that was last compared with all write sets. */
    private boolean hasUnwatchedKey;

    /** Why the watch keeps failing; empty if it works. */
    private volatile String watchProblem = "";

    /** Why some services are not published; empty if all are. */
    private String serviceProblem = "";

    private @Nullable RunningScan running;
    /** Why the last scan could not compare the store, or why some services are not published; empty if neither. */
    private volatile String problem = "";
    /** Time of the last successful comparison, negative for never. */
    private volatile long verifiedMillis = -1;

    DriftCheck(
            StoreWithLayout store,
            DriftSettings settings,
            Map<String, HeadState> heads,
            UnsettledHeads unsettled,
            DeliveryMetrics metrics,
            InstantSource clock,
            RandomGenerator random) {
        this.store = store;
        this.settings = settings;
        this.heads = heads;
        this.unsettled = unsettled;
        this.metrics = metrics;
        this.clock = clock;
        this.random = random;
        this.dueMillis = clock.millis();
    }

    /**
     * Starts a scan if one is due, and evaluates a finished one.
     *
     * @param isIdle whether there is nothing to deliver; if there is, the scan waits for up to one more interval
     * @return empty if no scan has finished
     */
    Optional<ScanReport> run(boolean isIdle) {
        long interval = settings.verifyInterval().toMillis();
        if (running == null && clock.millis() >= dueMillis + (isIdle ? 0 : interval)) {
            start(isIdle);
        } else if (running == null && isIdle && !changedKeys.isEmpty() && clock.millis() >= partialDueMillis) {
            startPartial();
        } else if (running == null && isIdle && clock.millis() >= livenessDueMillis) {
            if (needsOtherWatch()) {
                start(true);
            } else {
                start(true, List.of());
            }
        }
        RunningScan finished = running;
        if (finished == null || !finished.result.isDone()) {
            return Optional.empty();
        }
        running = null;
        livenessDueMillis = clock.millis() + LIVENESS_INTERVAL.toMillis();
        if (!finished.isPartial) {
            dueMillis = clock.millis() + interval - interval / 10 + random.nextLong(interval / 5 + 1);
        }
        checkWatch();
        return Optional.of(evaluate(finished, finished.result.join()));
    }

    /** Reports a watch that keeps failing, and replaces it by frequent scans. */
    private void checkWatch() {
        String cause = store.adapter().watchProblem();
        if (cause.isEmpty()) {
            watchProblem = "";
            return;
        }
        if (watchProblem.isEmpty()) {
            LOG.warn("Watch of store {} keeps failing: {}", store.name(), cause);
        }
        String keys = watched.contains("")
                ? "all keys"
                : "the keys below '" + String.join("', '", new TreeSet<>(watched)) + "'";
        watchProblem = "the watch keeps failing, so drift is found late: " + cause + "; check that the login may watch "
                + keys + ", and that no proxy refuses long requests";
        runWithin(RETRY);
    }

    /** Records that the store has accepted this write set. */
    void delivered(WriteSet set) {
        hasUnwatchedKey = hasUnwatchedKey
                || store.arranged(set).stream()
                        .flatMap(arranged -> arranged.keys().stream())
                        .anyMatch(key ->
                                watched.stream().noneMatch(path -> path.isEmpty() || key.startsWith(path + "/")));
    }

    /** Whether write sets were delivered outside the watched paths. A full scan then replaces the watch. */
    private boolean needsOtherWatch() {
        if (!hasUnwatchedKey) {
            return false;
        }
        hasUnwatchedKey = false;
        return !watched.containsAll(pathsToWatch(delivered(store.desired().get().all())
                .flatMap(set -> store.arranged(set).stream())
                .toList()));
    }

    private void start(boolean isIdle) {
        List<WriteSet> delivered = delivered(store.desired().get().all()).toList();
        if (delivered.isEmpty() && !isIdle) {
            // The next delivery shows whether the store responds
            return;
        }
        changedKeys.clear();
        hasUnwatchedKey = false;
        start(false, delivered);
    }

    /** Those write sets that the store is known to hold, without those of removed clusters. */
    private Stream<WriteSet> delivered(Collection<WriteSet> sets) {
        return sets.stream().filter(set -> {
            HeadState head = heads.get(set.head());
            return head != null && !head.isSuspended && head.holds(set.revision()) && !store.isOfRemovedCluster(set);
        });
    }

    private void startPartial() {
        Set<String> keys = Set.copyOf(changedKeys);
        changedKeys.removeAll(keys);
        List<WriteSet> delivered = delivered(possiblyAffectedBy(keys))
                .filter(set -> store.arranged(set).stream()
                        .flatMap(arranged -> arranged.keys().stream())
                        .anyMatch(key -> keys.contains("") || !Collections.disjoint(keys, Fences.possibleHeads(key))))
                .toList();
        // rate limit: other applications may write to the same tree continuously
        partialDueMillis = clock.millis() + (delivered.size() > LARGE_PARTIAL_SCAN ? RETRY.toMillis() : 0);
        if (!delivered.isEmpty()) {
            start(true, delivered);
        }
    }

    /**
     * The write sets to search for changed keys. Each publish causes watch events, so the keys of a master must not
     * need a search through all of them.
     */
    private Collection<WriteSet> possiblyAffectedBy(Set<String> keys) {
        DesiredState desired = store.desired().get();
        Map<String, WriteSet> found = new TreeMap<>();
        for (String key : keys) {
            List<WriteSet> masters = Stream.of(key.split("/", -1))
                    .flatMap(segment -> desired.ofCluster(segment).stream())
                    .filter(set -> store.arranged(set)
                            .filter(arranged -> arranged.keys().contains(key))
                            .isPresent())
                    .toList();
            if (masters.isEmpty()) {
                return desired.all();
            }
            Stream.concat(masters.stream(), desired.withHeadsBelow(key).stream())
                    .forEach(set -> found.put(set.head(), set));
        }
        return found.values();
    }

    private void start(boolean isPartial, List<WriteSet> delivered) {
        delivered.stream()
                .map(set -> heads.get(set.head()))
                .filter(Objects::nonNull)
                .forEach(head -> head.isSettledSinceScan = false);
        running = new RunningScan(
                isPartial,
                delivered,
                CompletableFuture.supplyAsync(() -> scan(isPartial, delivered), settings.scanner()));
    }

    /** Records a watch event: this key, or a key below this path, has changed. */
    void changed(String key) {
        // a longer key belongs to another application
        if (key.length() <= Limits.MAX_KEY_BYTES) {
            changedKeys.add(changedKeys.size() < MAX_CHANGED_KEYS ? key : "");
        }
    }

    /** Runs on the scanner's thread. */
    private ScanResult scan(boolean isPartial, List<WriteSet> delivered) {
        boolean isUp = false;
        try {
            store.adapter().ping();
            isUp = true;
            return new ScanResult(findDrift(isPartial, delivered), readRejected(), "", false);
        } catch (StoreException | RuntimeException | LinkageError | StackOverflowError e) {
            return new ScanResult(Map.of(), Map.of(), String.valueOf(e.getMessage()), !isUp);
        }
    }

    /** Reads what the store holds in place of the masters that it rejects. Returns the head keys' values, by head. */
    private Map<String, String> readRejected() {
        DesiredState desired = store.desired().get();
        Map<String, String> headsByKey = new HashMap<>();
        unsettled.states().stream()
                .filter(head -> head.rejection != null && desired.isOfCluster(head.name))
                .limit(MAX_REJECTED_READS)
                .forEach(head -> desired.get(head.name)
                        .flatMap(store::arranged)
                        .ifPresent(set -> headsByKey.put(set.head(), head.name)));
        Map<String, String> values = new HashMap<>();
        try {
            if (!headsByKey.isEmpty()) {
                store.adapter().readKeys(List.copyOf(headsByKey.keySet())).stream()
                        .filter(entry -> entry.value().length() <= MAX_ADDRESS_CHARS)
                        .forEach(entry -> values.put(headsByKey.getOrDefault(entry.key(), entry.key()), entry.value()));
            }
        } catch (StoreException e) {
            LOG.debug("Cannot read the masters that store {} rejects: {}", store.name(), e.getMessage());
        }
        return values;
    }

    /** Compares in the store's layout. The result has the heads of the desired state. */
    private Map<String, Drift> findDrift(boolean isPartial, List<WriteSet> delivered) throws StoreException {
        Map<String, WriteSet> arranged = new LinkedHashMap<>();
        Map<String, String> names = new HashMap<>();
        for (WriteSet set : delivered) {
            store.arranged(set).ifPresent(converted -> {
                names.put(converted.head(), set.head());
                arranged.put(converted.head(), converted);
            });
        }
        if (!isPartial) {
            // before the comparison, so that no change is missed
            watched = pathsToWatch(arranged.values());
            store.adapter().watch(watched, this::changed);
        }
        Map<String, Drift> drift = new TreeMap<>();
        DriftScan.find(store.adapter(), withoutReplicaLists(arranged.values()))
                .forEach((head, each) -> drift.put(names.getOrDefault(head, head), each));
        drift.putAll(findDriftOfLists(replicaLists(arranged.values())));
        return drift;
    }

    /** A list that cannot be read is no problem of the store. It is delivered again, which reports the cause. */
    private Map<String, Drift> findDriftOfLists(List<WriteSet> lists) {
        try {
            return DriftScan.findInKeys(store.adapter(), lists);
        } catch (StoreException e) {
            // marked as newer, so that the worker delivers the list again without forcing a repair
            Drift unknown = new Drift(String.valueOf(e.getMessage()), Optional.empty(), true, false);
            return lists.stream().collect(Collectors.toMap(WriteSet::head, list -> unknown));
        }
    }

    /** Masters and replica lists have separate paths, because the path above both can exceed the permissions. */
    private Set<String> pathsToWatch(Collection<WriteSet> sets) {
        Set<String> paths = new TreeSet<>(DriftScan.parents(withoutReplicaLists(sets)));
        paths.addAll(DriftScan.parents(
                replicaLists(sets).stream().filter(list -> !list.isDeletion()).toList()));
        return paths.contains("") ? Set.of("") : paths;
    }

    private List<WriteSet> replicaLists(Collection<WriteSet> sets) {
        return sets.stream()
                .filter(set -> store.desired().get().isReplicaList(set.head()))
                .toList();
    }

    private List<WriteSet> withoutReplicaLists(Collection<WriteSet> sets) {
        return sets.stream()
                .filter(set -> !store.desired().get().isReplicaList(set.head()))
                .toList();
    }

    private ScanReport evaluate(RunningScan scan, ScanResult result) {
        result.rejected.keySet().stream()
                .map(heads::get)
                .filter(Objects::nonNull)
                .forEach(head -> head.storedValue = result.rejected.get(head.name));
        if (!result.problem.isEmpty()) {
            if (problem.isEmpty()) {
                LOG.warn("Drift check of store {} failed: {}", store.name(), result.problem);
            }
            problem = "not verified: " + result.problem;
            if (result.isOutage) {
                livenessDueMillis = clock.millis() + Backoff.CAP.toMillis();
            }
            // the watch will not repeat the events that this scan has used up, so a full scan must follow
            runWithin(RETRY);
            Optional<String> outage = result.isOutage ? Optional.of(result.problem) : Optional.empty();
            return new ScanReport(List.of(), List.of(), outage);
        }
        if (scan.isPartial && scan.delivered.isEmpty()) {
            return new ScanReport(List.of(), List.of(), Optional.empty());
        }
        String services = store.adapter().serviceProblem();
        if (!services.isEmpty() && problem.isEmpty()) {
            LOG.warn("Store {}: {}", store.name(), services);
        }
        // a partial scan may have left out the services that are refused
        if (!scan.isPartial || !services.isEmpty()) {
            serviceProblem = services;
        }
        problem = serviceProblem;
        if (scan.delivered.isEmpty()) {
            // The store responds, but holds nothing to compare yet
            runWithin(RETRY);
            return new ScanReport(List.of(), List.of(), Optional.empty());
        }
        if (!scan.isPartial) {
            verifiedMillis = clock.millis();
        }
        Map<HeadState, Drift> drift = new LinkedHashMap<>();
        List<HeadState> newer = new ArrayList<>();
        result.drift.forEach((name, each) -> {
            HeadState head = heads.get(name);
            if (head == null || head.isSettledSinceScan) {
                return;
            }
            if (each.isNewer()) {
                newer.add(head);
            } else {
                drift.put(head, each);
            }
        });
        List<HeadState> toRepair = drift.entrySet().stream()
                .filter(each -> isToBeRepaired(each.getKey(), each.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        report(drift, toRepair.size(), scan);
        return new ScanReport(toRepair, newer, Optional.empty());
    }

    /**
     * Even {@code drift: alert} repairs services, and keys that this node blanked before it was restarted or
     * reconfigured.
     */
    private boolean isToBeRepaired(HeadState head, Drift drift) {
        return settings.policy() == Policy.REPAIR
                || drift.isService()
                || drift.headValue()
                        .filter(value -> store.isBlank(head.name, value))
                        .isPresent();
    }

    /**
     * Checks again at once after an outage, in which the store may have been wiped. Ignores a scan that began before.
     */
    void restart() {
        if (running != null) {
            running.result.cancel(false);
            running = null;
        }
        runWithin(Duration.ZERO);
    }

    private void runWithin(Duration pause) {
        long millis = Math.min(settings.verifyInterval().toMillis(), pause.toMillis());
        dueMillis = Math.min(dueMillis, clock.millis() + millis);
    }

    /** Updates status and metrics, and logs if any drift is new. */
    private void report(Map<HeadState, Drift> drift, int toRepair, RunningScan scan) {
        List<HeadState> added =
                drift.keySet().stream().filter(head -> head.drift == null).toList();
        Collection<HeadState> compared = scan.isPartial
                ? scan.delivered.stream()
                        .map(set -> heads.get(set.head()))
                        .filter(Objects::nonNull)
                        .toList()
                : heads.values();
        compared.forEach(head -> {
            Drift now = drift.get(head);
            head.drift = now == null ? null : now.description();
            if (!head.hasFailed) {
                head.storedValue = now == null ? null : now.headValue().orElse(null);
            }
        });
        if (!drift.isEmpty()) {
            unsettled.invalidate();
        }
        if (added.isEmpty()) {
            return;
        }
        added.forEach(head -> metrics.drifted(store.name()));
        List<String> examples =
                drift.values().stream().limit(EXAMPLES).map(Drift::description).toList();
        LOG.warn(
                "Drift in store {}: {} of {} write sets differ ({}{}); {}",
                store.name(),
                drift.size(),
                scan.delivered.size(),
                String.join(", ", examples),
                drift.size() > EXAMPLES ? ", …" : "",
                toRepair == drift.size() ? "repairing them" : "keys are not repaired, because drift is set to alert");
    }

    /** How long ago the store was last compared with the delivered write sets; empty for never. */
    Optional<Duration> sinceVerified() {
        long at = verifiedMillis;
        return at < 0 ? Optional.empty() : Optional.of(Duration.ofMillis(clock.millis() - at));
    }

    /**
     * Why the last check failed, why some services are not published, and why the watch fails; empty if all is well.
     */
    String problem() {
        return Stream.of(problem, watchProblem).filter(text -> !text.isEmpty()).collect(Collectors.joining("; "));
    }
}
