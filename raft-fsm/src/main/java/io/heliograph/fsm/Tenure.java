package io.heliograph.fsm;

import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * What is recorded about the time for which a server has been the master of its cluster. Unlike the
 * {@link MasterHistory}, it exists for any number of clusters.
 *
 * @param since the revision that first published this master
 * @param former null for the cluster's first master
 * @param rejected the latest rejection since the last accepted publish or acknowledgement; null for none
 */
public record Tenure(
        Revision since,
        @Nullable FormerMaster former,
        @Nullable RejectedPublish rejected) {

    /** Of a cluster that is not in the log. */
    public static final Tenure NONE = new Tenure(Revision.NONE, null, null);

    /**
     * The previous master.
     *
     * @param address equals the current master if the cluster was removed and registered again. Its keys then had this
     *     same master, or none. A store that has missed those keys can name any earlier master
     * @param since the revision that first published it; after a removal, the last revision of the keys
     * @param replacedAt time on the proposing node, in milliseconds since 1970
     */
    public record FormerMaster(HostPort address, Revision since, long replacedAt) {}

    /**
     * A publish that named another master, and was rejected for its generation.
     *
     * @param decidedAt time on the proposing node, in milliseconds since 1970
     * @param by the caller; empty if unknown
     */
    public record RejectedPublish(HostPort master, long generation, long decidedAt, String by) {}

    /** Whether the previous master is known to be another server than this one. */
    public boolean followsOtherThan(HostPort master) {
        return former != null && !former.address().equals(master);
    }
}
