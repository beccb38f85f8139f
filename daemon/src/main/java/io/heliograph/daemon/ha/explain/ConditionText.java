package io.heliograph.daemon.ha.explain;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.net.HostPort;
import java.math.BigDecimal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages of conditions and of health checks, and their parts. {@link Advice} has the next steps. */
public final class ConditionText {

    public static final String FAILOVER_BLOCKED = "the failover is blocked";
    public static final String SWITCHOVER_BLOCKED = "the switchover is blocked";
    public static final String FAILOVER_SLOW =
            "the master is unreachable, and its failover is slow: check its timeline, and that the group has a leader";
    public static final String DEAD_MASTER_BLOCKED = "the master is unreachable, and automatic failover is blocked";
    public static final String STAYS_READ_ONLY = "the master is read-only, and stays so";
    public static final String BEING_PROMOTED = "the master is read-only: the leader is making it writable";
    public static final String AUTOMATIC_FAILOVER_ON = "automatic failover is on";
    public static final String FAILOVER_HANDICAPPED = "an automatic failover could not fence or repoint every server";
    public static final String FAILOVER_UNAVAILABLE = "automatic failover is unavailable";
    public static final String NEEDS_REPLACEMENT =
            " --server REPLACEMENT, because a monitored cluster needs two servers";
    public static final String NO_RESPONSE = "no response in time";

    public static final String PROBES_LATE =
            "the node cannot keep up with its probes, so that conditions and failovers can be late; give it more CPU, or raise topology.interval";
    public static final String DEATH_UNCONFIRMED =
            "no replica is seen to have lost it, so it may be healthy. Check the network, and promote a replica only if the master is down or fenced";

    private ConditionText() {}

    public static String bypassesReadOnly(HostPort server) {
        return server
                + " commits writes although it is read-only: stop that client, or revoke READ ONLY ADMIN and SUPER from its user";
    }

    public static String automaticFailoverTo(HostPort candidate, FailoverPolicy.Timing timing) {
        return "an automatic failover to " + candidate + " starts when the master has been dead for "
                + seconds(timing.delayMillis()) + ", or silent for " + seconds(timing.effectiveStallTimeoutMillis());
    }

    private static String seconds(long millis) {
        return BigDecimal.valueOf(millis, 3).stripTrailingZeros().toPlainString() + " s";
    }

    /**
     * Begins a message with the faults that can keep replicas from sending ACKs:
     * {@code no response from db2:3306, db3:3306; MESSAGE}.
     */
    public static String afterFaultsOfReplicas(List<ActiveCondition> faults, String message) {
        return listOf(Condition.DEAD_REPLICA, "no response from ", faults)
                + listOf(Condition.REPLICATION_STOPPED, "replication has stopped on ", faults)
                + listOf(Condition.ERRANT_TRANSACTIONS, "errant transactions on ", faults)
                + message;
    }

    private static String listOf(Condition kind, String prefix, List<ActiveCondition> faults) {
        List<String> servers = faults.stream()
                .filter(fault -> fault.kind() == kind)
                .map(fault -> String.valueOf(fault.server()))
                .toList();
        return servers.isEmpty() ? "" : prefix + String.join(", ", servers) + "; ";
    }

    public static String committingAlone(HostPort master, String advice) {
        return master
                + " commits without semi-sync ACKs, and has the only copy of its newest writes (MariaDB with init_rpl_role"
                + " can truncate them after a crash): " + advice;
    }

    public static String full(HostPort server, int limit, String advice) {
        return server + " has used all of its " + limit + " connections, and refuses clients with error 1040: "
                + advice;
    }

    public static String nearlyFull(HostPort server, int percent, int limit, String advice) {
        return server + " has used at least " + percent + " % of its " + limit + " connections: " + advice;
    }

    public static String onlyTheApplier(String fault) {
        return fault + ". Repair only its applier, and leave its source as it is";
    }

    public static String needsPurged(HostPort replica, HostPort master, String advice) {
        return replica + " needs transactions that " + master + " has purged from its binary log: " + advice;
    }

    public static String acksAtStartup(HostPort replica, String advice) {
        return replica + " has started with semi-sync ACKs on: " + advice;
    }

    /** Includes the advice: this is also the warning in the response that turns lossless automatic failover off. */
    public static String semiSyncLeftOn(String alias, HostPort master) {
        return master + " still waits for semi-sync ACKs, so its commits can block after the replicas restart: "
                + Advice.text(Condition.SEMI_SYNC_LEFT_ON, alias, master);
    }

    public static String masterInMaintenance(String until) {
        return "the master is unreachable, and is in maintenance " + until;
    }

    public static String faultOf(HostPort server, boolean isFormerMaster, String fault) {
        return server + (isFormerMaster ? ", the former master, " : " ") + fault;
    }

    public static String notRejoined(HostPort server) {
        return server + " had errant transactions, and has not rejoined";
    }

    public static String promotionRejected(@Nullable HostPort server, String cause) {
        return server + " was reported as promoted, but " + cause;
    }

    public static String isMaster(HostPort server) {
        return server + " is the master";
    }

    public static String inMaintenance(HostPort server, String until) {
        return server + " is in maintenance " + until;
    }

    public static String unfitForReads(boolean isItself, HostPort server, String problem) {
        return (isItself ? "" : "its source ") + server + " " + problem;
    }

    public static String notBelowMaster(HostPort server, HostPort master) {
        return server + " does not replicate from the master, " + master;
    }

    public static String rival(HostPort server) {
        return server + " is writable, but is not the published master";
    }

    public static String failoverRefused(String condition, boolean canBeForced, String blocker) {
        return condition
                + (canBeForced
                        ? ". A manual failover must be forced, which can lose writes: "
                        : ". A manual failover is blocked: ")
                + blocker;
    }

    public static String heldByLimit(List<String> aliases) {
        return "these clusters have a dead master, and wait: " + String.join(", ", aliases) + "; "
                + ReadinessText.FAILOVER_LIMIT;
    }

    /** For the response to a pause that came too late. */
    public static String reparentContinues(String operation, String alias) {
        return "the " + operation + " of " + alias + " is running, and a pause does not stop it; to end it, run "
                + Commands.abort(alias);
    }
}
