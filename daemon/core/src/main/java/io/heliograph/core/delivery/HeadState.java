package io.heliograph.core.delivery;

import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a worker knows about one head key in its store.
 *
 * <p>Threads: any thread may read the volatile fields, only the worker's thread writes them. The lock of the
 * {@link Backlog} guards {@link #waitingSince} and {@link #retryAt}. Only the worker's thread uses the other fields.
 */
final class HeadState {

    /** The head key. */
    final String name;

    /** Newest revision that the store is known to hold; null if unknown. */
    volatile @Nullable Revision delivered;

    /** How the store differs from the delivered write set, in a few words; null if no difference is known. */
    volatile @Nullable String drift;

    /** Newer revision in the store that fences the desired one; null if none. */
    volatile @Nullable Revision fencedBy;

    /** Why the store rejects the write set; null if it does not. */
    volatile @Nullable String rejection;

    /** Why the store cannot publish this master; null if it can. That is no fault of the store. */
    volatile StoreResult.@Nullable Unpublishable unpublishable;

    /** The value of the head key, as a drift check has read it after a rejection or a drift; otherwise null. */
    volatile @Nullable String storedValue;

    /** Whether it was a replica list when it last became due. The {@link Backlog} sets it. */
    volatile boolean isReplicaList;

    /** Why the store has not taken this replica list; null if it has. That does not affect the store's state. */
    volatile @Nullable String listProblem;

    /** Whether the worker has skipped it for a {@link Hold}, and has not resumed it yet. */
    volatile boolean isSuspended;

    /** Whether the last attempt to write this head has failed. */
    volatile boolean hasFailed;

    /** When the head became due, in milliseconds of the clock. Parking does not change it. */
    long waitingSince;

    /** When a parked head becomes due again, in milliseconds of the clock. */
    long retryAt;

    /** Whether to write the head even if the store holds the desired revision. */
    boolean needsRepair;

    /** Whether the head was settled after the latest drift scan began: the scan may have read its keys before that. */
    boolean isSettledSinceScan;

    /** The store's response count when this head last timed out; negative if the head has had a response since. */
    long responsesAtTimeout = -1;

    /** Whether it timed out in a batch with others, any of which may be the cause; if so, it is tried alone next. */
    boolean isSuspect;

    /** How many times in a row the {@link PoisonWriteDetector} found this head to be poison. */
    int timesPoison;

    /** For a replica list, how many of its writes in a row got no response. */
    int listTimeouts;

    HeadState(String name) {
        this.name = name;
    }

    /** Whether the store is known to hold this revision, or a newer one. */
    boolean holds(Revision revision) {
        Revision known = delivered;
        return known != null && !revision.isNewerThan(known);
    }

    /** Records that the store holds the newest write set, or a newer one that this node must not repair. */
    void settle() {
        drift = null;
        needsRepair = false;
        isSettledSinceScan = true;
    }

    /**
     * Whether the store has responded to the write set, and has not taken it. Unlike a poison write, it is cheap to
     * retry.
     */
    boolean isRefused() {
        return !isWrittenAlone()
                && (rejection != null || fencedBy != null || unpublishable != null || listProblem != null);
    }

    /** Whether its writes time out, so that it must not share a batch. */
    boolean isWrittenAlone() {
        return timesPoison > 0 || listTimeouts > 0;
    }
}
