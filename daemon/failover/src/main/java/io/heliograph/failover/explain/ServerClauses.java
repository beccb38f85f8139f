package io.heliograph.failover.explain;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What can be said about one server. Each continues a sentence whose subject is that server's address. */
public final class ServerClauses {

    public static final String NO_PROMOTE = "is excluded from promotion (--no-promote)";
    public static final String NOT_THE_NAMED_CANDIDATE = "is not the candidate that the operator has named";
    public static final String LACKS_PRIVILEGES = "denies Heliograph's user the privileges for a promotion";
    public static final String IN_OTHER_DATA_CENTRE = "is not in the data centre of the master";
    public static final String UNRELATED_DATA = "has the data of another cluster";
    public static final String IDENTITY_CHANGED = "has other data than before";
    public static final String NOT_PROBED_YET = "has not been probed yet";
    public static final String WRITABLE_WITH_UNRELATED_DATA = "accepts writes, and has the data of another cluster";
    public static final String WRITABLE_REPLICA = "is a replica, and accepts writes";
    public static final String PUBLISHED_BUT_UNMONITORED = "is published, but not monitored";
    public static final String UNCONFIRMED_PROMOTION = "is writable, but nothing confirms that it is the new master";
    public static final String UNMONITORED_NEW_MASTER =
            "seems to be the new master: all servers replicate from it. It is not monitored";
    public static final String NO_LONGER_DEAD = "no longer counts as dead, but the leader cannot query it";
    public static final String MAY_STILL_BE_WRITABLE = "is unreachable, and may still be writable";
    public static final String RECEIVING_LAST_TRANSACTIONS = "is receiving the last transactions";
    public static final String MAY_HAVE_MORE = "is unreachable, and may have transactions that the others lack";
    public static final String CAN_STILL_ACKNOWLEDGE =
            "can still acknowledge commits: its applier is stopped, and stopping its receiver would discard its relay log";
    public static final String UNVERIFIED =
            "may have discarded acknowledged writes with its relay log, because the server or its replication was restarted";
    public static final String WOULD_DISCARD_ONLY_COPY =
            "has the only copy of some transactions in its relay log. Both of its replication threads are stopped, and MariaDB"
                    + " discards the relay log when either starts. Leave them stopped, and bring the master back";
    public static final String MAY_HAVE_LOST_COMMITS = "has restarted, and may have lost acknowledged commits";
    public static final String BEING_FENCED = "is being fenced";
    public static final String CANNOT_APPLY_RELAY_LOG =
            "cannot apply its relay log, because of a delay or an applier error";
    public static final String APPLYING_RELAY_LOG = "is applying its relay log";
    public static final String PUBLISHED_BUT_UNREACHABLE = "is published, but unreachable";
    public static final String READ_ONLY = "is read-only";
    public static final String DISK_STALLED = "its disk has stalled: commits hang, and none completes";
    public static final String UNMONITORED = "is not monitored";
    public static final String HAS_RIVAL = "was not seen to be promoted, and another server accepts writes";
    public static final String SUPERSEDED = "was superseded by a later promotion";
    public static final String NOT_PROBED_RECENTLY = "has not been probed recently";
    public static final String DRAINING =
            "was the master less than a minute ago, and users that may write are still being disconnected";
    public static final String IS_SECOND_ADDRESS = "is a second address of another server";
    public static final String AWAITS_LISTING = "qualifies, but is not listed yet; after a fault, that takes a minute";
    public static final String NOT_REPLICATING = "does not replicate";
    public static final String ERRANT_OR_SKIPPED = "has errant or skipped transactions";
    public static final String LAG_UNKNOWN = "has an unknown replication lag";
    public static final String IS_MASTER = "is the master";
    public static final String MASTER_NOT_WRITABLE = "is the master, and accepts no writes";
    public static final String SEMI_SYNC_WITH_MAX_DATA_LOSS =
            "waits a day or more for semi-sync ACKs, which loses no data: use --max-data-loss none";
    public static final String UNREACHABLE = "is unreachable";
    public static final String APPLYING_LAST_TRANSACTIONS = "is applying the last transactions";

    public static final String LOST_DURING_REPROMOTION =
            "has stopped responding while it was being made writable. If it is dead, a failover follows, unless a pause or the group's limit holds that";

    private ServerClauses() {}

    /** Joins several clauses about the same server. */
    public static String all(List<String> clauses) {
        return String.join("; it ", clauses);
    }

    public static String hasTooLittle(GtidSet executed, GtidSet required) {
        return "has " + (executed.isEmpty() ? "no transactions with a GTID" : executed)
                + (required.isEmpty() ? "" : "; it needs " + required);
    }

    public static String inMaintenance(String until) {
        return "is in maintenance " + until;
    }

    public static String hasLostWhatItSent(HostPort replica) {
        return "has lost transactions that it had sent to " + replica;
    }

    public static String duplicateId(HostPort twin) {
        return "has the same server_id or server_uuid as " + twin;
    }

    public static String secondAddress(HostPort other) {
        return "is the same server as " + other;
    }

    public static String unlike(String finding, HostPort other) {
        return finding + ", unlike " + other;
    }

    public static String incompleteSource(String violationOfSource) {
        return "may lack writes, because " + violationOfSource;
    }

    public static String unresponsive(String cause) {
        return "does not respond: " + cause;
    }

    public static String respondsWithError(String error) {
        return "responds with an error: " + error;
    }

    public static String wrongSource(HostPort master, boolean isSourceUnknown, @Nullable HostPort source) {
        return "does not replicate from " + master + (isSourceUnknown ? "" : ", but from " + source);
    }

    public static String replicationStopped(boolean hasNoError, String error) {
        return "does not replicate" + (hasNoError ? ": replication has stopped" : ": " + error);
    }

    public static String wouldSkipOwnTransactions(GtidSet own) {
        return "lacks " + own.sizeText() + " of its own, which it would skip as a replica";
    }

    public static String skippedOwnTransactions(long count, GtidSet skipped) {
        return "has skipped " + count + " of its own transactions, which a crash or a restore had removed: " + skipped
                + "; give it a new server_id if you restore an older backup";
    }

    public static String applierWaitsForAcks(String variable) {
        return "; as a semi-sync master, its applier waits for ACKs (on that server, run set global " + variable
                + " = 0)";
    }

    public static String lagging(int seconds, String cause) {
        return "is " + seconds + " s behind" + cause;
    }

    public static String suspectedErrant(String suspected) {
        return "may have errant transactions, which the master does not list: " + suspected
                + " (or they are older than a backup that the master was restored from)";
    }

    public static String writesBlocked(ServerStatus.@Nullable BlockedWrites blocked) {
        return "responds, but " + blocked;
    }

    public static String splitBrain(HostPort master) {
        return "is writable too, and does not replicate from " + master;
    }

    public static String staleWritable(String cause) {
        return "accepts writes, but cannot be the new master: it " + cause;
    }

    public static String receivingFrom(HostPort source) {
        return "is receiving the last transactions from " + source;
    }

    public static String cannotBeProbed(String cause) {
        return "cannot be probed: " + cause;
    }

    public static String stillReplicates(@Nullable HostPort source) {
        return "still replicates from " + source;
    }

    public static String promotedEarlier(HostPort master) {
        return "was promoted before the current master " + master + ", so the report is out of date";
    }

    public static String failsProbe(String cause) {
        return "fails its probe: " + cause;
    }

    public static String behind(int seconds) {
        return "is " + seconds + " s behind";
    }

    public static String alreadyReplicates(@Nullable HostPort source) {
        return "already replicates from " + source;
    }

    public static String cannotRejoin(HostPort master, String errant) {
        return "has transactions that " + master + " lacks: " + errant + "; save them, then rebuild the server";
    }

    public static String notConnectedYet(@Nullable HostPort source, boolean hasNoError, String error) {
        return "is not connected to " + source + " yet" + (hasNoError ? "" : ": " + error);
    }

    public static String delayedNeedsSettings(String settings) {
        return "needs " + settings
                + ", which you must set yourself: it is delayed, and MariaDB would discard its relay log";
    }

    public static String unknownSemiSyncReplicas(int clients, int monitored) {
        return "has " + clients + " semi-synchronous replicas, but " + monitored
                + " of them are monitored: an unknown one could have the only copy of a transaction";
    }

    public static String errant(String errant) {
        return "has errant transactions: " + errant;
    }

    public static String diverged(HostPort master, GtidSet errant) {
        return "has " + errant.sizeText() + " that " + master + " lacks: " + errant;
    }

    /** For transactions whose number is not known. */
    public static String diverged(HostPort master, String gtids) {
        return "has transactions that " + master + " lacks: " + gtids;
    }

    public static String applyingWhatOthersLack(GtidSet transactions) {
        return APPLYING_RELAY_LOG + ", which has " + transactions.sizeText() + " that the other replicas lack";
    }

    public static String slowCatchUp(Duration limit) {
        return "has not applied the master's transactions within " + limit.toSeconds() + " s";
    }
}
