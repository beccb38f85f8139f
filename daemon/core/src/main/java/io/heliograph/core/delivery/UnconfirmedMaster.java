package io.heliograph.core.delivery;

import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * A cluster whose newest write set a store has not confirmed, or has lost since.
 *
 * @param held the newest revision of the cluster that the store has confirmed since its node started, if any
 * @param read the address that the last drift check has read from the head key; null if it has read none
 */
public record UnconfirmedMaster(
        String alias, Revision held, @Nullable HostPort read, Progress progress) {

    /** Why the store does not have the write set. */
    public enum Progress {
        /** The store is accepting other write sets, and this one awaits its turn. */
        QUEUED,
        /** The store has not accepted this write set, or accepts none. */
        STALLED,
        /** This kind of store cannot publish the master, and so names none. */
        UNPUBLISHABLE
    }
}
