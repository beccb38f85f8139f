package io.heliograph.core.delivery;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Tells an isolated node, through the store that they share, that a standby writer still has a quorum and keeps the
 * store current. The standby changes the value of {@link Limits#HEARTBEAT}; the isolated node times the changes by its
 * own clock, so clocks need not agree.
 *
 * <p>Threads: the worker's, except {@link #problem}.
 */
final class Heartbeat {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** After a longer gap between two heartbeats, the other writer may have blanked the store. */
    private static final Duration MAX_GAP = Duration.ofSeconds(5);

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final StoreAdapter store;
    private final InstantSource clock;
    private long sentMillis = NEVER;
    private long changedMillis = NEVER;
    /** The last value read; empty if the store had none, null if it was not read since {@link #forget}. */
    private @Nullable String seen;

    private boolean exists;
    private volatile String problem = "";

    /** @param clock a monotonic clock */
    Heartbeat(StoreAdapter store, InstantSource clock) {
        this.store = store;
        this.clock = clock;
    }

    /**
     * Writes a heartbeat if one is due.
     *
     * @return whether it ended a gap
     */
    boolean send(Owner owner) {
        long gap = clock.millis() - sentMillis;
        if (gap < INTERVAL.toMillis() || owner.group() == 0) {
            return false;
        }
        store.writeAs(owner);
        // the lowest revision of the epoch: a higher one would count as a position in the log
        WriteSet set = new WriteSet(
                Revision.of(owner.epoch(), 1),
                List.of(new Entry(Limits.HEARTBEAT, UUID.randomUUID().toString())));
        StoreResult result = store.repair(List.of(set)).get(0);
        // a conflict is the heartbeat of another standby
        if (!(result instanceof StoreResult.Delivered || result instanceof StoreResult.Conflict)) {
            problem = "cannot write " + Limits.HEARTBEAT + ": " + result;
            return false;
        }
        problem = "";
        sentMillis = clock.millis();
        return gap > MAX_GAP.toMillis();
    }

    /** Reads the heartbeat. The first value proves nothing, and neither does a store that cannot be read. */
    void read() {
        try {
            String value = store.readKeys(List.of(Limits.HEARTBEAT)).stream()
                    .map(StoredEntry::value)
                    .findFirst()
                    .orElse("");
            if (seen != null && !seen.equals(value)) {
                changedMillis = clock.millis();
            }
            seen = value;
            exists = !value.isEmpty();
        } catch (StoreException e) {
            // the write that blanks the store reports the outage
        }
    }

    /** Forgets the last value read, which says nothing about the next loss of the quorum. */
    void forget() {
        seen = null;
        changedMillis = NEVER;
    }

    /** Whether the store had a heartbeat, however old, when it was last read. */
    boolean exists() {
        return exists;
    }

    boolean hasChangedWithin(Duration limit) {
        return clock.millis() - changedMillis <= limit.toMillis();
    }

    /** Why the last heartbeat was not written; empty if it was. */
    String problem() {
        return problem;
    }
}
