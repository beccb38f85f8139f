package io.heliograph.failover.explain;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.FailoverRestrictions.CooldownCause;
import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The blockers and warnings of an automatic failover, and why a candidate ranks first. Each is one line without a full
 * stop.
 */
public final class ReadinessText {

    public static final String RECEIVER_CANNOT_BE_STOPPED = "a receiver cannot be stopped: ";
    public static final String MAY_CATCH_UP =
            ". A failover starts if a candidate catches up from its intermediate master";
    public static final String REPARENT_RUNNING = "a switchover or failover is running";
    public static final String NO_CANDIDATE_PREFIX = "no replica can be promoted: ";
    public static final String LOSS_UNKNOWN =
            "no node has probed the master since it started, so that the data loss is unknown";
    public static final String ONLY_CANDIDATE = "the only candidate";
    public static final String OLDEST_VERSION = "the other servers can replicate from its version";
    public static final String OFFERS_TLS = "it offers the TLS that the replicas require";
    public static final String SAME_DATA_CENTRE = "in the data centre of the master";
    public static final String NOT_IN_MAINTENANCE = "the data centre of the next candidate is in maintenance";
    public static final String OTHERS_LAG = "the next candidate lags";
    public static final String MOST_UP_TO_DATE = "no other candidate is more up to date";

    public static final String FAILOVER_LIMIT =
            "the group has reached its limit of failovers that may lose data (topology.failover-limit)";
    public static final String WOULD_AWAIT_LIMIT =
            "the failover would wait for the group's limit (topology.failover-limit), and a master that is only cut off would accept writes meanwhile";

    /** Follows {@link #semiSyncReplicaUnknown}. */
    public static final String MAY_VANISH =
            ". If the master does not hear from it either, this blocker normally ends by itself within a minute."
                    + " If several replicas connect to the master from one address, the blocker can last 15 minutes";

    /** Follows the cause of a cooldown. */
    public static final String LONG_COOLDOWN =
            ". The cooldown lasts a full hour, because the shorter default is only for a lossless failover that is the first within an hour";

    /** A note, not a warning. It applies to every cluster with lossless automatic failover. */
    public static final String LOGINS_HELD =
            "while commits get no semi-sync ACK, new logins of the users whose commits wait are held or refused";

    private ReadinessText() {}

    public static String keepRunning(String warning) {
        return warning + "; keep it running until another one does";
    }

    public static String paused(Pause pause) {
        return "automatic failover is paused " + terms(pause);
    }

    /** Until when a pause or maintenance lasts. It adds who has set it and why, as far as those are known. */
    public static String terms(Pause pause) {
        return Blocker.until(pause.until())
                + (pause.by().isEmpty() ? "" : " (set by " + pause.by() + ")")
                + (pause.reason().isEmpty() ? "" : ", with the reason \"" + pause.reason() + "\"");
    }

    public static String masterInMaintenance(HostPort master, Pause maintenance) {
        return "the master, " + master + ", is in maintenance " + terms(maintenance);
    }

    public static String cooldown(FailoverRestrictions restrictions, FailoverPolicy.Timing timing) {
        CooldownCause cause = restrictions.cooldownCause();
        boolean isLongDefault = cause != null
                && cause.abortedBy() == null
                && timing.isLongDefaultCooldown(restrictions.cooldownUntil() - restrictions.lastFailoverAt());
        return "automatic failover is in cooldown " + Blocker.until(restrictions.cooldownUntil())
                + (cause == null ? "" : ", because " + describe(cause))
                + (isLongDefault ? LONG_COOLDOWN : "");
    }

    private static String describe(CooldownCause cause) {
        String by = cause.abortedBy();
        return by == null
                ? "Heliograph has already replaced the master " + cause.master()
                : "an operator" + (by.isEmpty() ? "" : " (" + by + ")") + " has aborted the replacement of the master "
                        + cause.master();
    }

    public static String committingAlone(HostPort master) {
        return master + " commits without semi-sync ACKs, and has the only copy of its newest writes";
    }

    public static String unprotected(HostPort master) {
        return "the semi-sync replicas are not known to have every write that " + master + " has acknowledged";
    }

    public static String noCandidate(String cause) {
        return "no replica can be promoted: " + cause;
    }

    /**
     * @param missing those that the master is known to have had
     * @param period null if it exceeds what the nodes remember
     */
    public static String lacksWrites(HostPort candidate, GtidSet missing, @Nullable String period) {
        return candidate + (missing.isEmpty() ? " may lack " : " lacks at least " + missing.sizeText() + ", ")
                + (period == null ? "more than the last minute" : "up to the last " + period) + " of writes";
    }

    public static String exceedsMaxDataLoss(String cause, String limit) {
        return cause + "; the maximum data loss is " + limit;
    }

    public static String asynchronous(HostPort master) {
        return "commits on " + master
                + " do not wait for a semi-sync ACK indefinitely, and no maximum data loss is set";
    }

    public static String semiSyncReplicaUnknown(HostPort server, ProbeResult probe) {
        return "the replica " + server
                + (probe.isDown() ? " is unreachable" : " has not been probed successfully")
                + ", and could hold the only copy of an acknowledged write";
    }

    public static String notVerifiedYet(HostPort server) {
        return "the semi-sync replica " + server
                + " is not verified yet, because the server or its replication has just started";
    }

    public static String mayHaveDiscardedWrites(HostPort server) {
        return "the semi-sync replica " + server + " " + ServerClauses.UNVERIFIED;
    }

    public static String possiblePartition(HostPort replica, boolean isMasterAlive) {
        return replica
                + (isMasterAlive ? " has only just become unreachable" : " became unreachable together with the master")
                + ", so that a failure cannot be told from a network partition";
    }

    public static String listsOldTransactionsOf(HostPort replica, HostPort candidate) {
        return replica + " lists old transactions of " + candidate + ", and the nodes cannot prove that " + candidate
                + " has restored them from its backup";
    }

    public static String stillConnected(HostPort replica) {
        return replica + " is still connected to the master, which may be alive";
    }

    public static String lacksReplicationAccount(String alias, HostPort server, String cause) {
        return server + " could not replicate after a change of master: " + cause + "; see heliograph doctor " + alias;
    }

    public static String dataCentreFailure(@Nullable String dataCentre) {
        return "if the master's whole data centre, " + dataCentre + ", fails, there is no automatic failover";
    }

    /** @param fault begins with the replica's address */
    public static String laggingCandidate(String fault) {
        return fault + ": for lack of a better candidate, a failover would promote it, once it has caught up";
    }

    public static String acksWithoutPassingOn(HostPort replica) {
        return replica
                + " sends ACKs, but cannot pass transactions on: the failover is blocked if only it has the last one";
    }

    public static String acksWhileLagging(HostPort replica) {
        return replica
                + " sends ACKs, but lags: if only it has the last transaction, the failover continues once it has caught up";
    }

    public static String stillSemiSyncReplica(HostPort replica) {
        return replica + " is still a semi-sync replica: do not stop it until this warning has gone";
    }

    public static String noReplicaAfterFailover(HostPort candidate) {
        return "after the failover, " + candidate + " would have no replica";
    }

    public static String tooFewAcksAfterFailover(HostPort candidate, boolean isStrict) {
        return "after the failover, too few replicas would send ACKs to " + candidate + ": "
                + (isStrict ? "writes would block" : "it would commit alone, without automatic failover,")
                + " until another one is back";
    }

    public static String notFenced(String limit) {
        return "if the master is only cut off, it is " + TimelineText.NOT_FENCED + ". " + meaningOfLimit(limit)
                + "; to bound the total, set hooks.fence";
    }

    public static String fencedByHook(String limit) {
        return "the worst-case data loss includes the time until the fence hook has stopped a master that is only cut off; a hook that fails, or a"
                + " new leader, adds to it. " + meaningOfLimit(limit);
    }

    private static String meaningOfLimit(String limit) {
        return "The maximum data loss of " + limit
                + " limits only what the candidate had not received when the master was last seen";
    }

    public static String privilegedUsers(List<String> users, HostPort master) {
        return "read_only would not fence " + master + ", because these connected users can write despite it: "
                + String.join(", ", users)
                + "; if they write, revoke READ ONLY ADMIN from them, and from their roles";
    }

    public static String maxDataLossTooShort(String needed) {
        return "the failover can be blocked: at the current probe interval, it needs a maximum data loss of " + needed;
    }

    public static String stoppingBlocksWrites(HostPort replica, boolean isStrict, long timeoutSeconds) {
        return "stopping " + replica + " will block writes"
                + (isStrict ? "" : " for " + timeoutSeconds + " s, and end the protection")
                + ": too few other replicas send semi-sync ACKs";
    }

    public static String unmonitoredAcks(HostPort master) {
        return master
                + " gets semi-sync ACKs from a replica that is not monitored; add it with --server, or turn its ACKs off";
    }

    public static String clientsCancelCommits(HostPort master) {
        return master
                + " has completed commits without a semi-sync ACK in the last day, because its clients cancel commits."
                + " In a partition, commits could then succeed without an ACK. The worst-case data loss does not count them."
                + " Replace KILL QUERY and setQueryTimeout with a server-side or socket timeout";
    }

    public static String assumedSilent(HostPort replica) {
        return replica
                + " has vanished, and is assumed to send no semi-sync ACKs; if it regains the master while the nodes cannot see that, a failover can lose writes";
    }

    public static String vanishedNeighbour(String alias, HostPort replica) {
        return "the vanished " + replica
                + " may be in the master's data centre, so it blocks the failover if that data centre goes silent; if it is stopped, run "
                + Commands.declareStopped(alias, replica);
    }

    public static String mayShareIsolation(HostPort replica) {
        return "the vanished " + replica + " may be cut off together with the master, and may acknowledge its commits";
    }

    public static String lacksTls(HostPort candidate) {
        return candidate
                + " offers no TLS, which another replica would require of it as the master; give it a certificate";
    }

    public static String neighbourSendsAcks(HostPort replica) {
        return replica
                + " is in the master's data centre, and sends semi-sync ACKs until enough replicas in other data centres do";
    }
}
