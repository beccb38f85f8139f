package io.heliograph.daemon.delivery;

import io.heliograph.fsm.Failover;
import io.heliograph.fsm.FailoverHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Revision;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Records when one store first held each of the last {@value FailoverHistory#CAPACITY} failovers, or a newer one of the same
 * cluster.
 *
 * <p>Kept in memory only: after a restart, the times of earlier failovers are {@link #UNKNOWN}.
 *
 * <p>Threads: any.
 */
final class DeliveryTimes {

    private record Pending(String head, long decidedAt) {}

    static final Instant UNKNOWN = Instant.EPOCH;

    private final Supplier<ReplicatedState> state;
    private final String prefix;
    private final InstantSource clock;
    private final Consumer<Duration> arrived;
    /** Delivery time by revision of the failover. */
    private final NavigableMap<Revision, Instant> times = new TreeMap<>();
    /** Failovers that the store is not known to hold, by revision. */
    private final Map<Revision, Pending> pending = new HashMap<>();

    private List<Failover> seen = List.of();
    /** Newest failover when delivery began: nobody knows when the store got it, or an older one. */
    private Revision before = Revision.NONE;

    private boolean isStarted;

    /**
     * @param prefix key prefix of masters, for clusters that have been forgotten
     * @param arrived gets the time from the decision to the delivery of each failover
     */
    DeliveryTimes(Supplier<ReplicatedState> state, String prefix, InstantSource clock, Consumer<Duration> arrived) {
        this.state = state;
        this.prefix = prefix;
        this.clock = clock;
        this.arrived = arrived;
    }

    /**
     * Records the failovers that were delivered since the last call.
     *
     * @param isHeld whether the store is known to hold this revision of a head, or a newer one
     */
    synchronized void update(BiPredicate<String, Revision> isHeld) {
        readHistory();
        if (pending.isEmpty()) {
            return;
        }
        Instant now = clock.instant();
        pending.entrySet().removeIf(failover -> {
            boolean isDelivered = isHeld.test(failover.getValue().head(), failover.getKey());
            boolean isNew = failover.getKey().isNewerThan(before);
            if (isDelivered) {
                times.put(failover.getKey(), isNew ? now : UNKNOWN);
            }
            if (isDelivered && isNew) {
                // by the clock of the leader, which can be ahead
                long millis = now.toEpochMilli() - failover.getValue().decidedAt();
                arrived.accept(Duration.ofMillis(Math.max(0, millis)));
            }
            return isDelivered;
        });
    }

    /** Adds new failovers, and removes those that are not in the history any more. Call it when delivery begins. */
    synchronized void readHistory() {
        ReplicatedState now = state.get();
        List<Failover> all = now.failovers().all();
        if (!isStarted) {
            isStarted = true;
            before = all.isEmpty() ? Revision.NONE : all.get(all.size() - 1).revision();
        }
        if (all == seen) {
            return;
        }
        Revision newest =
                seen.isEmpty() ? Revision.NONE : seen.get(seen.size() - 1).revision();
        for (int i = all.size() - 1; i >= 0 && all.get(i).revision().isNewerThan(newest); i--) {
            Failover failover = all.get(i);
            pending.put(
                    failover.revision(),
                    new Pending(
                            now.clusters()
                                    .get(failover.alias())
                                    .map(RegisteredCluster::head)
                                    .orElse(prefix + "/" + failover.alias()),
                            failover.decidedAt()));
        }
        if (!all.isEmpty()) {
            Revision oldest = all.get(0).revision();
            times.headMap(oldest).clear();
            pending.keySet().removeIf(oldest::isNewerThan);
        }
        seen = all;
    }

    /** Delivery times by revision of the failover. */
    synchronized Map<Revision, Instant> times() {
        return new TreeMap<>(times);
    }
}
