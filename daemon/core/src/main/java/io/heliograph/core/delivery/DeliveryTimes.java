package io.heliograph.core.delivery;

import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Records when one store first held each of the last {@value MasterHistory#CAPACITY} changes of master, or a newer one
 * of the same cluster.
 *
 * <p>Kept in memory only: after a restart, the times of earlier changes are {@link #UNKNOWN}.
 *
 * <p>Threads: any.
 */
final class DeliveryTimes {

    private record Pending(MasterChange change, String head) {
        Revision revision() {
            return change.revision();
        }
    }

    static final Instant UNKNOWN = Instant.EPOCH;

    private final Supplier<ReplicatedState> state;
    private final String prefix;
    private final InstantSource clock;
    private final Consumer<Duration> arrived;
    /** Delivery time by revision of the change. The changes of one log entry share it, and the time of the last one. */
    private final NavigableMap<Revision, Instant> times = new TreeMap<>();
    /** Changes that the store is not known to hold. */
    private final List<Pending> pending = new ArrayList<>();

    private final Set<SkippedMaster> skipped = new HashSet<>();

    private List<MasterChange> seen = List.of();
    /** Newest change of master when delivery began. Its delivery time and those of older changes are unknown. */
    private Revision before = Revision.NONE;

    private boolean isStarted;

    /**
     * @param prefix key prefix of masters, for clusters that have been removed
     * @param arrived receives the time from decision to delivery of each change
     */
    DeliveryTimes(Supplier<ReplicatedState> state, String prefix, InstantSource clock, Consumer<Duration> arrived) {
        this.state = state;
        this.prefix = prefix;
        this.clock = clock;
        this.arrived = arrived;
    }

    /**
     * Records the changes that were delivered since the last call.
     *
     * @param isHeld whether the store is known to hold this revision of a head, or a newer one
     */
    synchronized void update(BiPredicate<String, Revision> isHeld) {
        readHistory();
        if (pending.isEmpty()) {
            return;
        }
        Instant now = clock.instant();
        pending.removeIf(change -> {
            Optional<WriteSet> held =
                    state.get().desired().get(change.head()).filter(set -> isHeld.test(set.head(), set.revision()));
            // a store that went straight to empty keys can still get this master
            boolean isDelivered = isHeld.test(change.head(), change.revision())
                    && held.filter(set -> set.isBlank() && !set.isDeletion()).isEmpty();
            boolean isNew = change.revision().isNewerThan(before);
            if (isDelivered) {
                times.put(change.revision(), isNew ? now : UNKNOWN);
            }
            if (isDelivered && isNew) {
                if (held.filter(WriteSet::isDeletion).isPresent() || isSuperseded(change, isHeld)) {
                    skipped.add(SkippedMaster.of(change.change()));
                }
                // decidedAt is from the leader's clock, which may be ahead
                long millis = now.toEpochMilli() - change.change().decidedAt();
                arrived.accept(Duration.ofMillis(Math.max(0, millis)));
            }
            return isDelivered;
        });
        pending.forEach(change -> times.remove(change.revision()));
    }

    private boolean isSuperseded(Pending first, BiPredicate<String, Revision> isHeld) {
        ReplicatedState now = state.get();
        String alias = first.change().alias();
        return now.history().of(now.clusters().formerAliases().current(alias).orElse(alias)).stream()
                .anyMatch(later ->
                        later.revision().isNewerThan(first.revision()) && isHeld.test(first.head(), later.revision()));
    }

    /** Adds new changes of master, and removes those that left the history. Call it when delivery begins. */
    synchronized void readHistory() {
        ReplicatedState now = state.get();
        List<MasterChange> all = now.history().all();
        if (!isStarted) {
            isStarted = true;
            before = all.isEmpty() ? Revision.NONE : all.get(all.size() - 1).revision();
        }
        @SuppressWarnings("ReferenceEquality") // the history replaces its list at each change
        boolean isUnchanged = all == seen;
        if (isUnchanged) {
            return;
        }
        Revision newest =
                seen.isEmpty() ? Revision.NONE : seen.get(seen.size() - 1).revision();
        for (int i = all.size() - 1; i >= 0 && all.get(i).revision().isNewerThan(newest); i--) {
            MasterChange change = all.get(i);
            pending.add(new Pending(
                    change,
                    now.clusters()
                            .get(change.alias())
                            .map(RegisteredCluster::head)
                            .orElse(prefix + "/" + change.alias())));
        }
        if (!all.isEmpty()) {
            Revision oldest = all.get(0).revision();
            times.headMap(oldest).clear();
            skipped.removeIf(change -> change.revision() < oldest.value());
            pending.removeIf(change -> oldest.isNewerThan(change.revision()));
        }
        seen = all;
    }

    /** Delivery times by revision of the change. */
    synchronized Map<Revision, Instant> times() {
        return new TreeMap<>(times);
    }

    /** The changes whose {@link #times} are those of a later change. */
    synchronized List<SkippedMaster> skipped() {
        return List.copyOf(skipped);
    }
}
