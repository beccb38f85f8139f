package io.heliograph.daemon.ha.model;

import java.util.Locale;

/**
 * The kinds of things that can be wrong with a monitored cluster. It can have several at once; see
 * {@link ActiveCondition}.
 */
public enum Condition {
    NONE(Severity.OK, "the master is published"),
    SWITCHOVER_RUNNING(Severity.WARNING, "a switchover is in progress"),
    FAILOVER_RUNNING(Severity.WARNING, "a failover is in progress"),
    DEAD_MASTER(Severity.CRITICAL, "the master is unreachable, and no replica has been promoted"),
    MASTER_IN_MAINTENANCE(Severity.CRITICAL, "the master is unreachable, and is in maintenance"),
    UNREACHABLE_MASTER(
            Severity.CRITICAL, "the master is unreachable for Heliograph, but no replica confirms that it is dead"),
    MASTER_UNMONITORED(Severity.WARNING, "the published master is not one of the monitored servers"),
    MASTER_PROBE_FAILED(Severity.CRITICAL, "the master is reachable, but its probe fails"),
    STANDBY_CLUSTER(Severity.OK, "the master is read-only, and replicates from another cluster"),
    WRITES_BLOCKED(Severity.CRITICAL, "the master is reachable, but its commits are blocked"),
    MASTER_READ_ONLY(Severity.CRITICAL, "the master is read-only, and no other server is writable"),
    COMMITTING_ALONE(
            Severity.CRITICAL, "the master commits without semi-sync ACKs, and has the only copy of its newest writes"),
    TOO_MANY_CONNECTIONS(
            Severity.WARNING, "a server is at or near max_connections; critical if the master refuses clients"),
    SPLIT_BRAIN(Severity.WARNING, "a second server is writable, and does not replicate from the master"),
    WRITABLE_REPLICA(Severity.WARNING, "a replica is writable"),
    UNCONFIRMED_PROMOTION(Severity.CRITICAL, "a server is writable, but nothing confirms that it is the new master"),
    UNCONFIRMED_MASTER(
            Severity.CRITICAL,
            "the last published master is back, but the keys stay empty, because the restored group may have missed a failover"),
    STALE_WRITABLE_SERVER(
            Severity.CRITICAL, "the master accepts no writes, and a server that lacks its transactions is writable"),
    REPLICA_PROBE_FAILED(Severity.WARNING, "a replica is reachable, but its probe fails"),
    DEAD_REPLICA(Severity.WARNING, "a replica is unreachable"),
    REPLICATION_STOPPED(Severity.WARNING, "replication has stopped on a replica"),
    REPLICA_LAGGING(Severity.WARNING, "a replica has high replication lag"),
    ERRANT_TRANSACTIONS(Severity.WARNING, "a server has transactions that the master lacks"),
    MISSING_SCHEMAS(Severity.WARNING, "a replica lacks schemas that the master has"),
    PURGED_TRANSACTIONS(
            Severity.WARNING, "a replica needs transactions that the master has purged from its binary log"),
    REBUILD_RUNNING(Severity.WARNING, "a server is being rebuilt"),
    REBUILD_BLOCKED(Severity.WARNING, "the rebuild of a server cannot continue"),
    REBUILD_FAILED(Severity.WARNING, "the rebuild of a server has failed, or was aborted"),
    UNMET_PREREQUISITE(Severity.WARNING, "a server violates a prerequisite of failover"),
    ACKS_AT_STARTUP(
            Severity.WARNING, "a replica sends semi-sync ACKs from its start, before the leader has admitted it"),
    SEMI_SYNC_LEFT_ON(
            Severity.WARNING,
            "the master waits for semi-sync ACKs, which Heliograph no longer enables on a replica that restarts"),
    IDENTITY_CHANGED(Severity.CRITICAL, "a different server responds at a known address"),
    MISSING_TRANSACTIONS(Severity.CRITICAL, "a server lacks transactions that it had before, or that the master had"),
    FAILOVER_UNAVAILABLE(
            Severity.WARNING,
            "automatic failover is on, but is paused or blocked, or would be slow or lose transactions"),
    NO_REPLICA(Severity.WARNING, "no replica is replicating from the master, so there is no candidate for a failover"),
    NO_MONITORING_QUORUM(Severity.WARNING, "no majority of the nodes is monitoring the servers");

    /** How urgently an operator must act. */
    public enum Severity {
        /** No action is needed. */
        OK,
        /** The cluster is degraded, or its master is changing. */
        WARNING,
        /** Applications cannot write, their writes have one copy, or the master is unknown. */
        CRITICAL;

        /** Name in the API, in metrics and in the documentation. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Severity severity;
    private final String description;

    Condition(Severity severity, String description) {
        this.severity = severity;
        this.description = description;
    }

    /** Name in the API, in metrics and in the documentation, such as {@code dead-master}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public Severity severity() {
        return severity;
    }

    /** One clause in lower case, without a full stop. */
    public String description() {
        return description;
    }
}
