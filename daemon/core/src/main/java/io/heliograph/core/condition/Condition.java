package io.heliograph.core.condition;

import java.util.Locale;

/**
 * The kinds of things that can be wrong with a cluster, a node or a store. Causes that have the same remedy share a
 * kind. Each kind has a runbook.
 */
public enum Condition {
    NONE(Impact.NONE, "is healthy"),

    // the master
    DEAD_MASTER(Impact.NO_WRITES, "has no working master"),
    UNREACHABLE_MASTER(Impact.UNKNOWN, "has a master that the nodes cannot reach"),
    MASTER_READ_ONLY(Impact.NO_WRITES, "has a read-only master"),
    WRITES_BLOCKED(Impact.WRITES_HANG, "has a master that cannot commit"),
    UNCONFIRMED_MASTER(Impact.NO_WRITES, "needs you to confirm its master"),
    COMMITTING_ALONE(Impact.ONE_COPY, "can lose writes"),
    NEIGHBOUR_ACKS(Impact.ONE_DATA_CENTRE, "can lose writes with its data centre"),
    LOST_WRITES(Impact.MISSING_WRITES, "may have lost acknowledged writes"),
    MASTER_UNMONITORED(Impact.NO_FAILOVER, "has a master that is not monitored"),
    STANDBY_CLUSTER(Impact.NONE, "replicates from another cluster"),

    // the publication of the master
    OLD_MASTER(Impact.WRONG_MASTER, "names an old master"),
    PUBLISH_REJECTED(Impact.DOUBTFUL_MASTER, "has had a publish rejected"),

    // a replica
    DEAD_REPLICA(Impact.STALE_READS, "has a replica that does not respond"),
    REPLICATION_STOPPED(Impact.STALE_READS, "has broken replication"),
    REPLICA_LAGGING(Impact.STALE_READS, "has a lagging replica"),
    WRITABLE_REPLICA(Impact.STRAY_WRITES, "has a writable replica"),
    SPLIT_BRAIN(Impact.STRAY_WRITES, "has a writable server that is not its master"),
    ERRANT_TRANSACTIONS(Impact.STALE_READS, "has a diverged server"),
    MISSING_SCHEMAS(Impact.STALE_READS, "has a replica that lacks schemas"),
    PURGED_TRANSACTIONS(Impact.STALE_READS, "has a replica that needs purged transactions"),
    REBUILD_STALLED(Impact.STALE_READS, "has an unfinished rebuild"),
    UNMONITORED_REPLICA(Impact.NONE_YET, "has a replica that is not monitored"),

    // any server, or the whole cluster
    PROBE_FAILED(Impact.UNKNOWN, "has a server that fails its probe"),
    DATA_CHANGED(Impact.OTHER_DATA, "has a server whose data has changed"),
    TOO_MANY_CONNECTIONS(Impact.NONE_YET, "has a server that runs out of connections"),
    UNMET_PREREQUISITE(Impact.NONE_YET, "has a server with an unsafe setting"),
    OPERATION_RUNNING(Impact.BRIEF_OUTAGE, "has an operation in progress"),
    FAILOVER_UNAVAILABLE(Impact.NO_FAILOVER, "is not ready for a failover"),

    // the group and its nodes
    FAILOVER_LIMIT(Impact.NO_WRITES, "holds failovers back"),
    NO_QUORUM(Impact.NO_FAILOVER, "has no quorum"),
    SEVERAL_GROUPS(Impact.WRONG_MASTER, "is in another group"),
    STATE_MISMATCH(Impact.WRONG_MASTER, "has found nodes with different states"),
    DATA_CENTRE_UNREACHABLE(Impact.LATE_MASTERS, "is down or cut off, as a whole data centre"),
    NODE_DOWN(Impact.LATE_MASTERS, "is out of service"),
    DISK_STALLED(Impact.LATE_MASTERS, "has a disk that hangs"),
    LEADER_UNREACHABLE(Impact.LATE_MASTERS, "cannot connect to the leader"),
    DNS_FAILURE(Impact.UNRELIABLE_LOOKUP, "has a problem with a host name"),
    MISSING_ROUTES(Impact.NO_FAILOVER, "leads, but cannot reach a database server"),
    HOST_BLOCKED(Impact.NO_FAILOVER, "is blocked by a database server"),
    PROBES_LATE(Impact.NONE_YET, "is overloaded"),
    NOTIFICATIONS_FAILING(Impact.NONE_YET, "cannot deliver notifications"),
    AUDIT_LINES_LOST(Impact.NONE_YET, "has lost lines of its audit log"),
    CERTIFICATE_EXPIRY(Impact.NONE_YET, "needs a new certificate"),
    UNENCRYPTED_SECRET(Impact.NONE_YET, "has secrets that cross a network in clear"),
    CONFIGURATION_NOT_APPLIED(Impact.NONE_YET, "does not use its new configuration"),
    CONFIGURATION_DIFFERS(Impact.NONE_YET, "has nodes with different hooks or notifications"),

    // a store
    STORE_DOWN(Impact.LATE_MASTERS, "is down"),
    STORE_MISSING(Impact.LATE_MASTERS, "is missing from its node's configuration"),
    STORE_BEHIND(Impact.LATE_MASTERS, "is not up to date"),
    STORE_CONFLICT(Impact.NO_NEW_MASTERS, "conflicts with another writer");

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

    private final Impact impact;
    private final String title;

    Condition(Impact impact, String title) {
        this.impact = impact;
        this.title = title;
    }

    /** Name in the API, in metrics and in the documentation, such as {@code dead-master}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The usual one; see {@link ActiveCondition#impact}. */
    public Impact impact() {
        return impact;
    }

    /** Continues a sentence whose subject is the cluster, node or store; without a full stop. */
    public String title() {
        return title;
    }

    /** The path of its runbook on any node, with a leading slash. */
    public String runbook() {
        return "/docs/runbooks/" + text() + ".md";
    }
}
