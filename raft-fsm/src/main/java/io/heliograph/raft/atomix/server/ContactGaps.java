package io.heliograph.raft.atomix.server;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Reports the gaps in this node's contact with its group; see {@link io.heliograph.raft.ReplicatedLog#onGap}. It needs
 * no timer, so it also notices that the whole process was frozen.
 *
 * <p>Threads: any. The listener runs under this object's lock, so that no entry overtakes the report of a gap.
 */
final class ContactGaps {

    private final long timeoutNanos;
    private final BooleanSupplier isOnlyVoter;
    private final Runnable listener;

    private long contactNanos = System.nanoTime();
    /** Whether the listener knows of the gap that has followed {@link #contactNanos}. */
    private boolean isReported;

    /** @param isOnlyVoter whether this node is a majority by itself, and so cannot miss an entry */
    ContactGaps(Duration electionTimeout, BooleanSupplier isOnlyVoter, Runnable listener) {
        this.timeoutNanos = electionTimeout.toNanos();
        this.isOnlyVoter = isOnlyVoter;
        this.listener = listener;
    }

    /**
     * Records a message from the leader or, on the leader, the responses of a majority. The end of a gap is always
     * reported, because a barrier that began during the gap proves nothing about the rest of it.
     *
     * @param nanos the time of the contact, as {@link System#nanoTime}
     */
    synchronized void recordContact(long nanos) {
        if (nanos - contactNanos > 0) {
            if (isInGap()) {
                listener.run();
            }
            contactNanos = nanos;
            isReported = false;
        }
    }

    /** Reports a gap that has not ended. A process that was frozen can still have old entries to apply. */
    synchronized void beforeEntry() {
        if (!isReported && isInGap()) {
            isReported = true;
            listener.run();
        }
    }

    /** Reports a gap, because the leader's snapshot can be much older than its log. */
    synchronized void beforeSnapshot() {
        listener.run();
    }

    private boolean isInGap() {
        return System.nanoTime() - contactNanos >= timeoutNanos && !isOnlyVoter.getAsBoolean();
    }
}
