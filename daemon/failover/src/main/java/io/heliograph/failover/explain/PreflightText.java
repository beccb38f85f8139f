package io.heliograph.failover.explain;

import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Blocker;
import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * Why a switchover, a manual failover, a rejoin or a change of settings is refused. Each is one line without a full
 * stop.
 */
public final class PreflightText {

    public static final String NO_CANDIDATE = "no replica can be promoted";
    public static final String ACCEPT_DATA_LOSS =
            "to accept data loss with asynchronous replication, add --max-data-loss 5s, and without a fence hook also --accept-unbounded-loss";

    public static final String LOSS_UNKNOWN =
            "the data loss is unknown: nothing proves that the replicas have every acknowledged write";

    private PreflightText() {}

    public static String cannotBeRepointed(HostPort replica, String error) {
        return "the check of " + replica + " failed (" + error + "); while that lasts, it cannot be repointed";
    }

    public static String switchoverRunning(String command) {
        return "a switchover is already running; see " + command;
    }

    /** Adds the option with which the operator can override a blocker. */
    public static String ignorable(String message, Blocker.Kind kind) {
        return message + "; to proceed anyway, add --ignore " + kind.text();
    }

    public static String masterUnreachable(HostPort master, String cause, String alias) {
        return "the master " + master + " is unreachable (" + cause + "); if it is dead, run "
                + Commands.failover(alias);
    }

    public static String writesBlocked(HostPort master, ServerStatus.BlockedWrites blocked, String alias) {
        return "the master " + master + " is reachable, but " + blocked + "; to promote a replica anyway, run "
                + Commands.failover(alias);
    }

    public static String masterReadOnly(HostPort master, String alias) {
        return "the master " + master + " is read-only; to promote a replica, run " + Commands.failover(alias);
    }

    /** @param error with which it has responded; empty for none */
    public static String masterReachable(HostPort master, String error, String alias) {
        return (error.isEmpty() ? "the master " + master + " is reachable" : respondsWithError(master, error))
                + "; run " + Commands.switchover(alias, null) + ", or shut the master down first";
    }

    public static String cannotBeFenced(HostPort master, String error) {
        return respondsWithError(master, error) + ", so that it cannot be fenced: shut it down first";
    }

    private static String respondsWithError(HostPort master, String error) {
        return "the master " + master + " responds with an error (" + error + ")";
    }

    public static String overridden(HostPort candidate, String blocker) {
        return "--force promotes " + candidate + " although it " + blocker;
    }

    public static String discardsRelayLog(HostPort candidate) {
        return "the transactions that " + candidate
                + " has not applied are lost, and replicas that have them need a rebuild; to keep them, first remove its delay or repair its applier";
    }

    public static String alreadyMaster(HostPort server) {
        return server + " is already the master";
    }

    public static String unmonitored(HostPort server) {
        return server + " is not one of the monitored servers";
    }

    public static String olderVersion(HostPort replica, HostPort candidate) {
        return replica + " runs an older version than " + candidate + ", and may fail to replicate from it";
    }

    public static String missingPlugins(HostPort server) {
        return server + " lacks the plugins for semi-synchronous replication";
    }

    public static String needsPurged(HostPort replica, @Nullable HostPort candidate) {
        return replica + " needs transactions that " + candidate
                + " has purged from its binary log, and would keep its source until it has applied them";
    }

    public static String hasMoreThanCandidate(HostPort replica, HostPort candidate, boolean isBest) {
        return replica + " has transactions that " + candidate + " lacks" + (isBest ? ", and cannot pass them on" : "");
    }

    public static String probeFailed(HostPort server, String cause) {
        return "the probe of " + server + " failed: " + cause;
    }

    public static String mustAcceptFirst(HostPort server) {
        return server + " has other data than before, which you must accept first";
    }

    public static String writable(HostPort server) {
        return server + " is writable";
    }

    private static String ackShortage(int available, int needed) {
        return available + " of the replicas can send semi-sync ACKs, but " + needed;
    }

    public static String noSpareReplica(int available, boolean isStrict) {
        return "no replica is spare, because only " + available
                + " can send semi-sync ACKs; while one is down, and after a failover, "
                + (isStrict ? "writes block" : "the master commits alone")
                + "; to avoid that, add a replica with --server";
    }

    public static String startOrRepair(HostPort replica) {
        return "first start or repair " + replica;
    }

    public static String tooFewAcks(int available, int needed, String advice) {
        return ackShortage(available, needed) + " must; " + advice;
    }
}
