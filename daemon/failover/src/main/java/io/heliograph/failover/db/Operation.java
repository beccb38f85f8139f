package io.heliograph.failover.db;

import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One idempotent action on a MySQL or MariaDB server. It can consist of several statements, and can be interrupted
 * between any two.
 *
 * @param <T> its result; {@code true} for those that have none
 */
public sealed interface Operation<T> {

    /**
     * Disables scheduled events and makes the master read-only. Fails, naming the culprit, if a statement delays that
     * for a second. Includes the first {@link FindCommittingClient}. Returns how long ago it began to block writes.
     */
    record Demote() implements Operation<Duration> {}

    /**
     * Makes a former master read-only, and kills its clients, without acknowledging the commits that wait for a
     * semi-sync ACK. Fails if it still commits. Returns {@link ServerStatus#commitsWithoutAck} from just before
     * its first kill, or -1.
     *
     * @param blocksAllUsers whether MariaDB first gets the {@link Measure#COMMIT_BLOCK}, unless its commits wait anyway
     */
    record Fence(boolean blocksAllUsers) implements Operation<Long> {
        /** For a server that may be the master again. */
        public Fence() {
            this(false);
        }
    }

    /** Sets the {@link Measure#COMMIT_BLOCK}. */
    record BlockCommits() implements Operation<Boolean> {}

    /** Sets the {@link Measure#PERSISTED_FENCE}, unless the operator has persisted the same. */
    record PersistFence() implements Operation<Boolean> {}

    /**
     * Replaces the {@link Measure#REPLICA_BAR} of a master. It leaves out each replica whose host is also that of
     * another replica, or of a dump thread. Returns false if that leaves none.
     */
    record BarReplicas(List<HostPort> replicas, List<HostPort> otherReplicas) implements Operation<Boolean> {
        /** Eight characters, by which the master's status shows that this operation is in effect. */
        public String fingerprint() {
            return HexFormat.of().toHexDigits((replicas + " " + otherReplicas).hashCode());
        }
    }

    /** Kills the clients of a read-only server, again and again for up to a second, while its GTID position moves. */
    record DisconnectClients() implements Operation<Boolean> {}

    /**
     * Stops the receiver thread and disables semi-sync ACKs. The applier keeps running: MariaDB discards its relay log
     * otherwise.
     *
     * @param keepsAcks whether to leave the replica side of semi-sync as it is, because nothing relies on it
     */
    record StopReceiver(boolean keepsAcks) implements Operation<Boolean> {}

    /** Starts the receiver thread only. Its semi-sync setting stays as it is. */
    record StartReceiver() implements Operation<Boolean> {}

    /**
     * Makes room on a full source for the receiver's next attempt to connect. Fails unless that succeeds within 1.5
     * seconds. Changes nothing on the replica.
     */
    record AdmitReceiver(HostPort source) implements Operation<Boolean> {}

    record StartApplier() implements Operation<Boolean> {}

    /**
     * Kills the connection that any leader has opened for a clone into this server, and succeeds once that connection
     * has ended.
     */
    record StopClone() implements Operation<Boolean> {}

    /**
     * Removes the replication source, enables semi-sync as a master, lifts a fence, and makes the server writable.
     *
     * @param requiredAcks 0 for asynchronous replication
     * @param replicaWait how long to wait for that many semi-sync replicas before the last step. If they do not come,
     *     the server stays read-only, and the result is false. Zero makes it writable without them
     */
    record Promote(int requiredAcks, long ackTimeoutMillis, Duration replicaWait) implements Operation<Boolean> {
        /** Waits for no replica. */
        public Promote(int requiredAcks, long ackTimeoutMillis) {
            this(requiredAcks, ackTimeoutMillis, Duration.ZERO);
        }
    }

    /** The replica side of semi-sync. A change takes effect when the receiver starts. */
    enum Acks {
        ON,
        OFF,
        UNCHANGED
    }

    /**
     * Changes the replication source. Fails, with replication stopped, if the server has transactions that the source
     * lacks, or lacks some of its own.
     *
     * @param errant transactions that this comparison ignores
     */
    record Repoint(HostPort source, GtidSet errant, Acks acks, boolean startsReceiver, boolean startsApplier)
            implements Operation<Boolean> {}

    /**
     * Changes the settings of a replica. If its receiver runs, restarts it, so that they take effect, and starts it
     * again even if a statement fails. Starts no thread that was stopped before.
     *
     * @param setsTimeouts whether to shorten a long net timeout, and to set the heartbeat period and the retry interval
     *     and count; also the password, if the replication user is denied. MariaDB discards its relay log for that, so
     *     the operation fails unless the applier drains it within three seconds
     */
    record ConfigureReplica(Acks acks, boolean setsTimeouts) implements Operation<Boolean> {}

    /** Makes a replica read-only; on MySQL, also for privileged users. Kills no client. */
    record SetReadOnly() implements Operation<Boolean> {}

    /**
     * Disables the enabled scheduled events of a replica, without writing to its binary log. A promotion enables them
     * again.
     */
    record DisableEvents() implements Operation<Boolean> {}

    /**
     * Makes the commits of a master wait for semi-sync ACKs, with the settings of {@link Promote}, in one statement.
     */
    record ConfigureMaster(int requiredAcks, long ackTimeoutMillis) implements Operation<Boolean> {}

    /** Sets whether the commits of a master wait for semi-sync ACKs. */
    record SetSemiSync(boolean isEnabled) implements Operation<Boolean> {}

    /**
     * Kills the thread with which a master sends its binary log to a replica, and returns whether it has found one.
     * MySQL knows the replica by its id, if the admin user may see that. Otherwise exactly one such thread must have
     * the host of that replica, and none of the other replicas may have that host.
     *
     * @param id the replica's {@link ServerStatus#id}; empty if unknown
     */
    record KillDumpThread(HostPort replica, String id, List<HostPort> otherReplicas) implements Operation<Boolean> {}

    /** Commits a transaction that changes no data, and returns the server's GTID set after it. */
    record WriteMarker() implements Operation<GtidSet> {}

    /**
     * Makes a master commit transactions that change no data, so that a replica's errant GTIDs no longer set it apart.
     * MySQL commits an empty transaction with each GTID. MariaDB commits a marker in the domain of each GTID, which
     * then replaces that GTID in the replica's position. After a second, the remaining GTIDs are left out.
     *
     * @param gtids from {@link GtidSet#singleGtids}
     */
    record InjectEmptyTransactions(List<String> gtids) implements Operation<Boolean> {}

    /**
     * Starts a MariaDB applier that {@code gtid_strict_mode} has stopped. That mode is off until these GTIDs have left
     * the server's position, or the applier has stopped again. The server itself turns it on again.
     *
     * @param gtids from {@link GtidSet#singleGtids}
     */
    record StartApplierPast(List<String> gtids) implements Operation<Boolean> {}

    /** Returns a client that commits despite {@code read_only}, as {@code user@host}; empty if none was seen. */
    record FindCommittingClient() implements Operation<String> {}

    /**
     * Enables the scheduled events of a new master. Returns false, and changes nothing, if it has replicated events and
     * {@code disabled} is unknown.
     *
     * @param disabled the events that the operator had disabled on the old master, as {@code schema.name}; null if
     *     unknown
     */
    record EnableEvents(@Nullable Set<String> disabled) implements Operation<Boolean> {}
}
