package io.heliograph.failover.explain;

import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.model.Hook;
import io.heliograph.fsm.MasterChange;
import io.heliograph.net.HostPort;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The steps of a switchover or failover, and what it waits for. Each is one line without a full stop. */
public final class TimelineText {

    public static final String TIMED_OUT = "timed out";
    public static final String NAMED_BY_OPERATOR = "named or confirmed by the operator";
    public static final String BEST_IN_DATA_CENTRE =
            "the best candidate in the data centre that the operator has named";
    public static final String RECEIVED_MOST = "it has received the most transactions";
    public static final String LOSS_UNKNOWN = "the number of lost acknowledged writes is unknown";
    public static final String LOST_UNKNOWN_PERIOD = "an unknown period of writes before the failure may be lost";
    public static final String NOT_REPOINTED_ERRANT = "not repointed, because of errant transactions";
    public static final String NOT_REPOINTED_YET = "unreachable, and not repointed yet";
    public static final String OUT_OF_SERVICE = "out of service until rebuilt";
    public static final String NOT_REPOINTED = "not repointed";
    public static final String REPLICATION_STOPPED = "replication is stopped";
    public static final String NOT_CONNECTED = "not connected";
    public static final String ANY_CLIENT = "a client";

    public static final String FENCED_BY_HOOK = "the fence hook succeeded";
    public static final String HOOKS_SKIPPED = "all hooks skipped, as the operator has asked; do their work by hand";

    public static final String NOT_FENCED = "not fenced: writes that the old master still accepts are lost";

    /** Continues {@link #hookFailed}. */
    public static final String FORCE_WAITS_FOR_HOOK =
            ". A forced failover first waits for it once more, unless it skips all hooks";

    private TimelineText() {}

    public static String demotionFailed(HostPort master, String cause) {
        return master + " does not become read-only, because " + cause;
    }

    public static String privilegedWriter(String client, HostPort server) {
        return client + " writes to " + server
                + " although it is read-only; revoke READ_ONLY ADMIN and SUPER from this user";
    }

    public static String lostInRestart(HostPort master, String count, GtidSet lost) {
        return master + " has lost at least " + count + " in its restart: " + lost;
    }

    public static String restartedWritable(HostPort master) {
        return master + " has restarted writable, so new writes can hide commits that it has lost; " + LOSS_UNKNOWN;
    }

    public static String restartedWithoutFlushing(HostPort master) {
        return master + " no longer flushes its commits. If that changed before its restart, " + LOSS_UNKNOWN;
    }

    /** @param blocker why no replica replaces it */
    public static String notResumed(HostPort master, String blocker) {
        return "the master " + master + " " + ServerClauses.MAY_HAVE_LOST_COMMITS + ", so it stays read-only; "
                + blocker;
    }

    public static String returnedAndStays(HostPort master, boolean hasNoLoss, String loss) {
        return master + " has returned with all transactions of the replicas, and stays the master"
                + (hasNoLoss ? "" : "; " + loss);
    }

    public static String backAndStays(HostPort master) {
        return master + " is back with all transactions of the replicas, and stays the master";
    }

    public static String namedCandidateUnavailable(HostPort candidate) {
        return candidate + " is unreachable, or cannot be promoted";
    }

    public static String donorsLogUnknown(HostPort candidate, HostPort donor) {
        return candidate + " needs transactions of " + donor
                + ", whose binary logs have not been listed; that needs the privilege BINLOG MONITOR on MariaDB";
    }

    public static String donorHasPurged(HostPort candidate, HostPort donor) {
        return candidate + " needs transactions that " + donor + " has purged from its binary log";
    }

    public static String lostUnseen(HostPort server, String finding) {
        return "an unknown number of older writes may be missing, because " + server + " " + finding;
    }

    public static String lostTransactions(HostPort candidate, String count, HostPort master, GtidSet lost) {
        return candidate + " lacks at least " + count + " of " + master + ": " + lost
                + ". If a server still has them, save them before it is rebuilt";
    }

    /** @param proof {@link #FENCED_BY_HOOK} or {@link #portRefused} */
    public static String lostAtMost(String period, String proof) {
        return "at most " + period + " of writes are lost, up to when " + proof;
    }

    public static String portRefused(HostPort master) {
        return "the port of " + master + " refused connections (unless a firewall did)";
    }

    /** @param notReceived the period that the candidate may lack; null if it is unknown */
    public static String lostWithoutFence(@Nullable String notReceived) {
        return NOT_FENCED + "; the new master may also lack "
                + (notReceived == null ? "an unknown period" : notReceived) + " of writes from before it was last seen";
    }

    public static String lostInUnfinishedFailover(MasterChange failover) {
        return "the previous failover, from " + failover.from() + " to " + failover.to()
                + ", did not complete and reported data loss; see " + Commands.history(failover.alias());
    }

    public static String mayStillAcceptWrites(HostPort master, String receivers) {
        return master + " may still accept writes; " + receivers;
    }

    /** What the old master of a failover had when it returned. */
    public static String measurement(MasterChange failover, MeasuredLoss loss) {
        return Objects.requireNonNullElseGet(unconfirmedCommits(failover), () -> measuredLoss(failover.from(), loss));
    }

    /** The extra commits of the old master, if no acknowledged write was lost; otherwise null. */
    public static @Nullable String unconfirmedCommits(MasterChange change) {
        MeasuredLoss extra = change.loss();
        if (extra == null || extra.count() == 0 || !(change.outcome() instanceof LossOutcome.Kept)) {
            return null;
        }
        return change.from() + " has returned with " + extra.count()
                + (extra.count() == 1 ? " unconfirmed commit" : " unconfirmed commits")
                + ", which no application saw succeed: " + extra.gtids()
                + (extra.saved().isEmpty() ? "" : "; " + extra.saved());
    }

    private static String measuredLoss(HostPort old, MeasuredLoss loss) {
        String found = loss.count() == 0
                ? "no transaction that the cluster lacks"
                : GtidSet.parse(loss.gtids()).sizeText() + " that the cluster lacks: " + loss.gtids();
        return old + " has returned with " + found
                + (loss.isExact() ? "" : "; a restart or a rebuild can have removed others from it")
                + (loss.count() == 0 ? "" : ". Finding: " + finding(loss.finding()))
                + (loss.saved().isEmpty() ? "" : "; " + loss.saved());
    }

    /** The name of a finding, and its reason. */
    public static String finding(LossFinding finding) {
        return switch (finding) {
            case NOT_ACKNOWLEDGED ->
                "not acknowledged to any application, because the old master has completed no commit without an ACK";
            case UNKNOWN -> "unknown, because nothing proves that no application saw such a commit succeed";
            case POSSIBLY_ACKNOWLEDGED ->
                "possibly acknowledged, because the old master may have completed commits without an ACK from the semi-sync set";
        };
    }

    /** For an operation that has not returned. A forced failover would need the same one. */
    public static String stillExecuting(HostPort server, Operation<?> operation, String alias) {
        if (operation instanceof Operation.StopReceiver) {
            return server
                    + " is still stopping its receiver thread, which first ends a login to its source or a DNS lookup. If that lasts, run "
                    + Commands.doctor(alias) + ". A forced failover would wait for it, too";
        } else if (operation instanceof Operation.Promote promote
                && !promote.replicaWait().isZero()) {
            return server + " is still stopping its replication, or waiting for its semi-sync replicas to connect";
        }
        return server + " is still "
                + (operation instanceof Operation.Promote || operation instanceof Operation.Repoint
                        ? "stopping or changing its replication"
                        : operation instanceof Operation.Fence || operation instanceof Operation.Demote
                                ? "waiting for its running statements to become read-only"
                                : "executing a statement");
    }

    /**
     * @param newMaster null if a failover has no candidate yet
     * @param failure empty if the hook has succeeded
     */
    public static String hookEnded(Hook hook, @Nullable HostPort newMaster, String failure) {
        String subject = hook == Hook.PRE_FAILOVER || hook == Hook.FENCE ? "" : " for " + newMaster;
        String nextStep = hook == Hook.POST_PROMOTE ? "; it is not repeated, so do its work by hand" : "";
        return hook.text()
                + (failure.isEmpty() ? " succeeded" + subject : " failed" + subject + ": " + failure + nextStep);
    }

    public static String hookRunning(Hook hook) {
        return "the " + hook.text() + " hook is running";
    }

    public static String hookFailed(Hook hook, String failure) {
        return "the " + hook.text() + " hook failed: " + failure;
    }

    /** @param command repeats the switchover */
    public static String hookAbortsSwitchover(Hook hook, String failure, String command) {
        return hookFailed(hook, failure) + "; fix the hook, "
                + (hook == Hook.PRE_FAILOVER ? "or run " + command + " --ignore hook-veto" : "and run " + command);
    }

    public static String acceptsWrites(HostPort master) {
        return master + " accepts writes";
    }

    public static String allReplicate(HostPort master) {
        return "the monitored servers replicate from " + master;
    }

    public static String repointedAfterPurged(HostPort master) {
        return "not repointed yet, and must first apply transactions that " + master + " has purged";
    }

    /** @param pending what the nodes had not fenced when the time was up; empty for nothing */
    public static String receiversStopped(HostPort master, String pending) {
        return "the replicas no longer receive from " + master
                + (pending.isEmpty() ? "" : "; fencing timed out: " + pending);
    }

    public static String readOnly(HostPort master) {
        return master + " is read-only";
    }

    public static String caughtUp(HostPort candidate, HostPort master) {
        return candidate + " has applied every transaction of " + master;
    }

    public static String stoppedResponding(HostPort master) {
        return master + " stopped responding";
    }

    public static String outageFound(HostPort master) {
        return "applications could no longer write to " + master;
    }

    /** Returns "switchover" or "failover". */
    public static String operation(Reparent reparent) {
        return reparent.isFailover() ? "failover" : "switchover";
    }

    /**
     * Returns what a change of master has lost; null if no acknowledged write was lost. The measurement comes first,
     * because it corrects what was known during the failover.
     *
     * @param reported what the timeline says was lost; null for nothing
     */
    public static @Nullable String dataLoss(MasterChange change, @Nullable String reported) {
        if (change.outcome() instanceof LossOutcome.Kept) {
            return null;
        }
        MeasuredLoss loss = change.loss();
        return loss == null || (loss.count() == 0 && reported == null)
                ? reported
                : measuredLoss(change.from(), loss) + (reported == null ? "" : ". During the failover: " + reported);
    }

    public static String stoppedWithHungCommits(HostPort master) {
        return master + " stopped while commits waited for an ACK, and a clean shutdown reports those as successful";
    }

    public static String ignoresVanished(HostPort replica) {
        return "the vanished " + replica + " is assumed to send no semi-sync ACKs";
    }
}
