package io.heliograph.daemon.delivery;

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
    private Gap closed = latest;

    /** @param applied the revision of the last entry that this node has applied */
    synchronized Gap recordGap(Revision applied) {
        latest.lastBeforeNextGap = applied;
        latest = new Gap(latest.number + 1);
        return latest;
    }

    /**
     * Records the success of a barrier that began after this gap. That closes the earlier gaps, too. Whatever was
     * applied after a later gap stays held back.
     */
    synchronized void close(Gap gap) {
        if (!isClosed(gap)) {
            closed = gap;
        }
    }

    synchronized Gap latestGap() {
        return latest;
    }

    synchronized boolean isClosed(Gap gap) {
        return gap.number <= closed.number;
    }

    synchronized boolean isCaughtUp() {
        return isClosed(latest);
    }

    /** Whether a write set with this revision was applied after a gap that is still open. */
    synchronized boolean holdsBack(Revision revision) {
        Revision limit = closed.lastBeforeNextGap;
        return limit != null && revision.isNewerThan(limit);
    }
}
