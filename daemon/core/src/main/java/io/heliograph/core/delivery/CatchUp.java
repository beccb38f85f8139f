package io.heliograph.core.delivery;

import io.heliograph.kv.Revision;
import org.jspecify.annotations.Nullable;

/**
 * Decides which write sets a node must hold back after it was away. Such a node applies the entries that it has missed
 * one by one, so its state passes through masters that were replaced long ago.
 *
 * <p>A write set that was applied after a {@link Gap} is held back until a barrier that began after that gap has
 * succeeded. Older write sets can still be delivered and repaired. Nothing here is stored, because a start is a gap.
 *
 * <p>Threads: any.
 */
final class CatchUp {

    /** One absence of this node; see {@link io.heliograph.raft.ReplicatedLog#onGap}. */
    static final class Gap {
        /** Gaps are numbered in the order of their occurrence. */
        private final long number;

        /** The last revision that was applied before the next gap; null for the latest gap. */
        private @Nullable Revision lastBeforeNextGap;

        private Gap(long number) {
            this.number = number;
        }
    }

    private Gap latest = new Gap(0);
    /** The newest gap whose barrier has succeeded. */
    private Gap confirmed = latest;

    /** @param applied the revision of the last entry that this node has applied */
    synchronized Gap recordGap(Revision applied) {
        latest.lastBeforeNextGap = applied;
        latest = new Gap(latest.number + 1);
        return latest;
    }

    /**
     * Records the success of a barrier that began after this gap. That confirms the earlier gaps, too.
     *
     * <p>What was applied after a later gap stays held back. Any older write set that is still in the desired state was
     * current when the barrier was committed. Releasing it keeps repeated gaps from starving the delivery.
     */
    synchronized void confirm(Gap gap) {
        if (!isConfirmed(gap)) {
            confirmed = gap;
        }
    }

    synchronized Gap latestGap() {
        return latest;
    }

    synchronized boolean isConfirmed(Gap gap) {
        return gap.number <= confirmed.number;
    }

    synchronized boolean isCaughtUp() {
        return isConfirmed(latest);
    }

    /** Whether a write set with this revision was applied after a gap that no barrier has confirmed yet. */
    synchronized boolean holdsBack(Revision revision) {
        Revision limit = confirmed.lastBeforeNextGap;
        return limit != null && revision.isNewerThan(limit);
    }
}
