package io.heliograph.core.delivery;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the master keys in one store are blanked. They are when this node has had no quorum for too long,
 * because the other data centres may have changed the masters meanwhile.
 *
 * <p>Threads: {@link #hasChanged} belongs to the worker's thread; any thread may call the rest.
 */
final class QuorumLoss {

    private static final Logger LOG = LoggerFactory.getLogger(QuorumLoss.class);

    /** A node that has had no contact with a quorum for this long may have missed a change of master. */
    private static final Duration STALE = Duration.ofSeconds(2);

    private final String store;
    private final Duration limit;
    private final Supplier<Duration> lastContact;
    private final CatchUp catchUp;
    private volatile boolean isBlank;
    /** The gap that ended when the quorum returned; null until then. */
    private CatchUp.@Nullable Gap gap;

    /**
     * @param limit time without a quorum after which the keys are empty; zero for never
     * @param lastContact time since this node was last known to be up to date
     */
    QuorumLoss(String store, Duration limit, Supplier<Duration> lastContact, CatchUp catchUp) {
        this.store = store;
        this.limit = limit;
        this.lastContact = lastContact;
        this.catchUp = catchUp;
    }

    /** Re-evaluates the quorum. Returns whether the masters must be written again. */
    boolean hasChanged() {
        if (!isEnabled()) {
            return false;
        }
        boolean isLost = isLost();
        if (isLost) {
            gap = null;
        }
        if (isLost && !isBlank) {
            LOG.warn(
                    "Store {}: no quorum for {} s; master keys are blanked until the quorum returns",
                    store,
                    limit.toSeconds());
            isBlank = true;
            return true;
        }
        if (isLost || !isBlank || !hasCaughtUp()) {
            return false;
        }
        LOG.info("Store {}: quorum restored; publishing the masters again", store);
        isBlank = false;
        return true;
    }

    /** Whether this node has applied all changes that were committed while it had no quorum. */
    private boolean hasCaughtUp() {
        if (gap == null) {
            gap = catchUp.latestGap();
        }
        return catchUp.isConfirmed(gap);
    }

    /** Whether this node has had no quorum for longer than the limit. */
    boolean isLost() {
        return lastContact.get().compareTo(limit) > 0;
    }

    /** Whether this node has had no quorum for a moment; true before {@link #isLost} is. */
    boolean isStale() {
        return lastContact.get().compareTo(STALE) > 0 || (isEnabled() && isLost());
    }

    Duration limit() {
        return limit;
    }

    boolean isEnabled() {
        return !limit.isZero();
    }

    boolean isBlank() {
        return isBlank;
    }

    /** For the status of the store; empty if nothing is wrong. */
    String problem() {
        return isBlank ? "master keys are blanked: this node has no quorum" : "";
    }
}
