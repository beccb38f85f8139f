package io.heliograph.failover.model;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import org.jspecify.annotations.Nullable;

/**
 * Corrects the replication lag of one replica whose receiver is connected, but receives nothing: its disk is full, or
 * its packets are dropped. Such a replica reports no lag, because {@code Seconds_Behind_Source} compares the applier
 * with the receiver (MySQL manual, "Checking Replication Status").
 */
public final class ReceiverStall {

    private String received = "";
    /** The master's position when {@link #received} was first seen. */
    private GtidSet masterPosition = GtidSet.NONE;
    /** When the master was first seen to have advanced without the receiver; null while it has not. */
    private @Nullable Moment stalledSince;

    /**
     * Returns the replica's status, with a lag no less than the duration of the stall.
     *
     * @param master the last status of the master, or {@link ServerStatus#UNKNOWN} if its probe failed
     * @param masterAt when the master was probed
     */
    public ServerStatus observe(Sample<ServerStatus> probe, ServerStatus master, Moment masterAt) {
        ServerStatus replica = probe.value();
        if (!master.isWritable()
                || replica.lagSeconds() < 0
                || replica.received().isEmpty()
                || !replica.received().equals(received)) {
            received = master.isWritable() ? replica.received() : "";
            masterPosition = master.position();
            stalledSince = null;
        } else if (stalledSince == null
                && !masterPosition.contains(master.position())
                && !replica.retrieved().contains(master.position())) {
            stalledSince = masterAt;
        }
        long seconds =
                stalledSince == null ? -1 : probe.sent().since(stalledSince).toSeconds();
        return seconds > Math.max(0, replica.lagSeconds()) ? replica.withLag((int) seconds) : replica;
    }
}
