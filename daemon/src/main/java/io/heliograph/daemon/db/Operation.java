package io.heliograph.daemon.db;

import io.heliograph.net.HostPort;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One idempotent action on a MySQL or MariaDB server. It can consist of several statements, and can be interrupted between any two.
 *
 * @param <T> its result; {@code true} for those that have none
 */
public sealed interface Operation<T> {

    /**
     * Disables scheduled events and makes the master read-only. Fails, naming the culprit, if a statement delays that for a second. Includes
     * the first {@link FindCommittingClient}.
     */
    record Demote() implements Operation<Boolean> {}

    /** Makes a former master read-only, and kills its clients, without acknowledging the commits that wait for a semi-sync ACK. */
    record Fence() implements Operation<Boolean> {}

    /**
     * Stops the receiver thread and disables semi-sync ACKs. The applier keeps running: MariaDB discards its relay log otherwise.
     *
     * @param keepsAcks whether to leave the replica side of semi-sync as it is, because nothing relies on it
     */
    record StopReceiver(boolean keepsAcks) implements Operation<Boolean> {
        public StopReceiver() {
            this(false);
        }
    }

    /** Starts the receiver thread only. Its semi-sync setting stays as it is. */
    record StartReceiver() implements Operation<Boolean> {}

    record StartApplier() implements Operation<Boolean> {}

    /**
     * Removes the replication source, enables semi-sync as a master, and makes the server writable.
     *
     * @param requiredAcks 0 for asynchronous replication
     */
    record Promote(int requiredAcks, long ackTimeoutMillis) implements Operation<Boolean> {}

    /**
     * Changes the replication source. Fails, with replication stopped, if the server has transactions that the source lacks.
     *
     * @param errant transactions that this comparison ignores
     * @param sendsAcks whether to enable semi-sync ACKs; false leaves the setting as it is
     * @param mustStart whether to start replication afterwards
     */
    record Repoint(HostPort source, GtidSet errant, boolean sendsAcks, boolean mustStart)
            implements Operation<Boolean> {}

    /**
     * Starts both replication threads.
     *
     * @param sendsAcks whether to enable semi-sync ACKs first, which reconnects the receiver; false leaves the setting as it is
     */
    record StartReplication(boolean sendsAcks) implements Operation<Boolean> {}

    /**
     * Shortens a long net timeout. On a replica, whose threads must both be running, it restarts the receiver, so that the settings take
     * effect. Once it has stopped the receiver, it starts replication again even if a statement fails.
     *
     * @param sendsAcks whether to enable semi-sync ACKs; false leaves the setting as it is
     * @param setsHeartbeat whether to set the heartbeat period to half the net timeout. MariaDB discards its relay log for that, so the
     *     operation fails unless the applier drains it within three seconds
     */
    record ConfigureReplica(boolean sendsAcks, boolean setsHeartbeat) implements Operation<Boolean> {}

    /** Makes the commits of a master wait for semi-sync ACKs, with the settings of {@link Promote}, in one statement. */
    record ConfigureMaster(int requiredAcks, long ackTimeoutMillis) implements Operation<Boolean> {}

    /** Sets whether the commits of a master wait for semi-sync ACKs. */
    record SetSemiSync(boolean isEnabled) implements Operation<Boolean> {}

    /** Commits a transaction that changes no data, and returns the server's GTID set after it. */
    record WriteMarker() implements Operation<GtidSet> {}

    /** Returns a client that commits despite {@code read_only}, as {@code user@host}; empty if none was seen. */
    record FindCommittingClient() implements Operation<String> {}

    /**
     * Enables the scheduled events of a new master. Returns false, and changes nothing, if it has replicated events and {@code disabled}
     * is unknown.
     *
     * @param disabled the events that the operator had disabled on the old master, as {@code schema.name}; null if unknown
     */
    record EnableEvents(@Nullable Set<String> disabled) implements Operation<Boolean> {}
}
