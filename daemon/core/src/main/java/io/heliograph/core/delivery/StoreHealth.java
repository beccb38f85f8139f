package io.heliograph.core.delivery;

import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * State of one store for status and log: up, fenced, parked or down. Logs each change once.
 *
 * <p>Threads: only the worker's thread changes it; any thread may read it.
 */
final class StoreHealth {

    private static final Logger LOG = LoggerFactory.getLogger(StoreHealth.class);
    private static final int MAX_REASONS = 100;

    private final String store;
    private final Collection<HeadState> heads;
    /** Number of heads with {@link HeadState#fencedBy}. */
    private final AtomicInteger fenced = new AtomicInteger();
    /** Number of heads with {@link HeadState#rejection}. */
    private final AtomicInteger rejected = new AtomicInteger();
    /** Reasons for rejections that have been logged. The worker's thread only. */
    private final Set<String> logged = new HashSet<>();

    private volatile boolean isDown;
    private volatile boolean isRetired;
    private volatile String lastError = "";

    /**
     * @param heads live view of all heads of the store
     */
    StoreHealth(String store, Collection<HeadState> heads) {
        this.store = store;
        this.heads = heads;
    }

    /** Stops logging: the store was removed, so its failures are expected. */
    void retire() {
        isRetired = true;
    }

    boolean isRetired() {
        return isRetired;
    }

    boolean isDown() {
        return isDown;
    }

    /**
     * The store responded.
     *
     * @param pending number of write sets to compare with the store
     * @return whether it was down
     */
    boolean responded(int pending) {
        boolean wasDown = isDown;
        if (wasDown) {
            isDown = false;
            LOG.info("Store {} is up again; {} write sets to compare", store, pending);
        }
        if (rejected.get() == 0) {
            lastError = "";
            logged.clear();
        }
        return wasDown;
    }

    /** The store did not respond. */
    void failed(String cause) {
        lastError = cause; // set first, so that a reader of the state also sees its reason
        if (!isDown && !isRetired) {
            isDown = true;
            LOG.warn("Store {} is down: {}; retrying", store, cause);
        }
    }

    /** Another client changed the head at the same time. The worker retries soon. */
    void conflicted(HeadState head, String detail) {
        lastError = head.name + ": " + detail;
    }

    /** The store rejected a write set. Logs each reason once, until no head is rejected any more. */
    void rejected(HeadState head, WriteSet set, String reason) {
        lastError = head.name + ": " + reason;
        mark(head, null, reason);
        if (logged.size() < MAX_REASONS && logged.add(reason)) {
            LOG.warn(
                    "Store {} rejects {} at revision {}: {}; retrying. Further rejections for this reason are not"
                            + " logged",
                    store,
                    head.name,
                    set.revision(),
                    reason);
        }
    }

    /** Records why the store cannot publish a master, or null if it can. Logs each new reason. */
    void setUnpublishable(HeadState head, StoreResult.@Nullable Unpublishable problem) {
        if (problem != null && !problem.equals(head.unpublishable)) {
            LOG.warn("Store {} cannot publish {}: {}", store, head.name, problem.reason());
        }
        head.unpublishable = problem;
    }

    /** The store holds a newer revision. Logs the first fenced head only. */
    void fenced(HeadState head, Revision by) {
        boolean isFirst = fenced.get() == 0;
        mark(head, by, null);
        if (isFirst) {
            LOG.warn(
                    "Store {} is fenced: {}; newer revisions in the store are kept",
                    store,
                    fenceMessage(head.name, by));
        }
    }

    /** The store holds the newest write set of the head, or the head is not in the desired state any more. */
    void settled(HeadState head) {
        mark(head, null, null);
    }

    private void mark(HeadState head, @Nullable Revision fencedBy, @Nullable String rejection) {
        fenced.addAndGet((fencedBy == null ? 0 : 1) - (head.fencedBy == null ? 0 : 1));
        rejected.addAndGet((rejection == null ? 0 : 1) - (head.rejection == null ? 0 : 1));
        head.fencedBy = fencedBy;
        head.rejection = rejection;
    }

    /** The newest revision that fences a write of this group; none if the store is not fenced. */
    Revision fencedBy() {
        if (fenced.get() == 0) {
            return Revision.NONE;
        }
        return heads.stream()
                .map(head -> head.fencedBy)
                .filter(Objects::nonNull)
                .max(Revision::compareTo)
                .orElse(Revision.NONE);
    }

    /** The latest error, or a fenced head; empty if there is none. */
    String lastError() {
        if (!lastError.isEmpty() || fenced.get() == 0) {
            return lastError;
        }
        for (HeadState head : heads) {
            Revision by = head.fencedBy;
            if (by != null) {
                return fenceMessage(head.name, by);
            }
        }
        return "";
    }

    StoreStatus.State state() {
        if (isDown) {
            return StoreStatus.State.DOWN;
        }
        if (rejected.get() > 0) {
            return StoreStatus.State.PARKED;
        }
        return fenced.get() > 0 ? StoreStatus.State.FENCED : StoreStatus.State.UP;
    }

    private static String fenceMessage(String head, Revision by) {
        return "the store's revision " + by + " of " + head + " is newer than ours";
    }
}
