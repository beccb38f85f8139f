package io.heliograph.daemon.ha.model;

import io.heliograph.net.HostPort;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The diagnosis of a monitored cluster, with advice for the operator. A cluster has one condition at a time. */
public enum Condition {
    NONE(Severity.OK, "the master is published", ""),
    SWITCHOVER_RUNNING(Severity.WARNING, "a switchover is in progress", "wait for it to complete"),
    FAILOVER_RUNNING(Severity.WARNING, "a failover is in progress", "wait for it to complete"),
    DEAD_MASTER(
            Severity.CRITICAL,
            "the master is unreachable, and no replica has been promoted",
            "make sure that the master is down or fenced, then promote a replica"),
    MASTER_IN_MAINTENANCE(
            Severity.WARNING,
            "the master is unreachable, and is in maintenance",
            "there is no automatic failover until the maintenance ends; end it with heliograph resume --server SERVER"),
    UNREACHABLE_MASTER(
            Severity.CRITICAL,
            "the master is unreachable for Heliograph, but a replica is still connected to it",
            "check the network between Heliograph and the master, and whether the master hangs"),
    MASTER_UNMONITORED(
            Severity.WARNING,
            "the published master is not one of the monitored servers",
            "if it belongs to the cluster, add it with heliograph cluster configure ALIAS --server SERVER"),
    MASTER_PROBE_FAILED(
            Severity.CRITICAL,
            "the master is reachable, but its probe fails",
            "check the error, the master's connection limit, and the privileges of Heliograph's user"),
    STANDBY_CLUSTER(
            Severity.OK,
            "the master is read-only, and replicates from another cluster",
            "to make it independent, stop its replication and make it writable"),
    WRITES_BLOCKED(
            Severity.CRITICAL,
            "the master is reachable, but its commits are blocked",
            "remove the cause, or fail over to a replica"),
    MASTER_READ_ONLY(
            Severity.CRITICAL,
            "the master is read-only, and no other server is writable",
            "make it writable, or promote a replica"),
    SPLIT_BRAIN(
            Severity.WARNING,
            "a second server is writable, and does not replicate from the master",
            "make it read-only; if it is the new master, run heliograph publish ALIAS SERVER instead"),
    WRITABLE_REPLICA(
            Severity.WARNING,
            "a replica is writable",
            "make it read-only, because writes on a replica become errant transactions"),
    UNCONFIRMED_PROMOTION(
            Severity.CRITICAL,
            "a server is writable, but nothing confirms that it is the new master",
            "if it is, repoint the other replicas to it, or publish it"),
    STALE_WRITABLE_SERVER(
            Severity.CRITICAL,
            "the master accepts no writes, and a server that lacks its transactions is writable",
            "make that server read-only, then promote an up-to-date replica"),
    REPLICA_PROBE_FAILED(
            Severity.WARNING,
            "a replica is reachable, but its probe fails",
            "fix the error; until then, the replica cannot be promoted"),
    DEAD_REPLICA(
            Severity.WARNING,
            "a replica is unreachable",
            "start it; if it is gone for good, run heliograph cluster configure ALIAS --remove-server SERVER"),
    REPLICATION_STOPPED(
            Severity.WARNING,
            "replication has stopped on a replica",
            "repair its replication; until then, the replica cannot be promoted"),
    REPLICA_LAGGING(Severity.WARNING, "a replica has high replication lag", "find out why its applier is slow"),
    ERRANT_TRANSACTIONS(
            Severity.WARNING,
            "a server has transactions that the master lacks",
            "save them with mysqlbinlog or mariadb-binlog, then rebuild the server; or remove it with"
                    + " heliograph cluster configure ALIAS --remove-server SERVER"),
    IDENTITY_CHANGED(
            Severity.CRITICAL,
            "a different server responds at a known address",
            "check its data; to accept it, run heliograph acknowledge ALIAS --server SERVER"),
    MISSING_TRANSACTIONS(
            Severity.CRITICAL,
            "a server lacks transactions that it had before, or that the master had",
            "check its data; to accept it, run heliograph acknowledge ALIAS --server SERVER for the current master,"
                    + " or heliograph publish ALIAS SERVER for a new one"),
    FAILOVER_UNAVAILABLE(
            Severity.WARNING,
            "automatic failover is configured, but is suspended, or would be slow or lose transactions",
            "correct the setting on the server, and in its configuration file"),
    NO_REPLICA(
            Severity.WARNING,
            "no replica is replicating from the master, so there is no candidate for a failover",
            "check replication, and whether all servers are monitored"),
    NO_MONITORING_QUORUM(
            Severity.WARNING,
            "no majority of the nodes is monitoring the servers",
            "check that the nodes are running, and have a login under topology in their configuration");

    /** How urgently an operator must act. */
    public enum Severity {
        /** No action is needed. */
        OK,
        /** The cluster is degraded, or its master is changing. */
        WARNING,
        /** Applications cannot write, or the master is unknown. */
        CRITICAL;

        /** Name in the API, in metrics and in the documentation. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final Pattern PLACEHOLDER = Pattern.compile("ALIAS|SERVER");

    private final Severity severity;
    private final String description;
    private final String advice;

    Condition(Severity severity, String description, String advice) {
        this.severity = severity;
        this.description = description;
        this.advice = advice;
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

    /** What the operator should do, with the placeholders {@code ALIAS} and {@code SERVER}; empty for {@link #NONE}. */
    public String advice() {
        return advice;
    }

    /** The advice with its placeholders filled in; {@code server} is the server that has this condition. */
    public String advice(String alias, HostPort server) {
        return PLACEHOLDER
                .matcher(advice)
                .replaceAll(
                        found -> Matcher.quoteReplacement(found.group().equals("ALIAS") ? alias : server.toString()));
    }

    /**
     * The command that usually fixes a MySQL or MariaDB cluster; empty if the operator must investigate first.
     *
     * @param server the server that has this condition
     */
    public String command(String alias, HostPort server) {
        return switch (this) {
            case DEAD_MASTER, STALE_WRITABLE_SERVER -> "heliograph failover " + alias;
            case MASTER_READ_ONLY -> mysql(server, "set global read_only = 0");
            case WRITABLE_REPLICA, SPLIT_BRAIN -> mysql(server, "set global read_only = 1");
            case UNCONFIRMED_PROMOTION -> "heliograph publish " + alias + " " + server;
            default -> "";
        };
    }

    public static String mysql(HostPort server, String statement) {
        return "mysql -h " + server.host() + " -P " + server.port() + " -e '" + statement + "'";
    }
}
