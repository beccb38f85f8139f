package io.heliograph.daemon.topology;

import io.heliograph.net.HostPort;
import java.util.Locale;

/** Problem of a watched cluster, with advice. */
public enum Condition {
    NONE(Severity.OK, "the master is published", ""),
    MOVING(Severity.WARNING, "the master moves to another server", "see heliograph cluster show"),
    MASTER_GONE(
            Severity.CRITICAL,
            "the master does not respond, and no replica was promoted",
            "promote a replica, or let heliograph cluster switch do it with --any --master-is-off"),
    MASTER_IN_MAINTENANCE(
            Severity.WARNING,
            "the master does not respond, and is in maintenance",
            "Heliograph does not replace it before that ends"),
    MASTER_OUT_OF_SIGHT(
            Severity.CRITICAL,
            "the master does not respond to Heliograph, but a replica receives from it",
            "check the network between Heliograph and the master, or whether it hangs"),
    MASTER_NOT_WATCHED(
            Severity.WARNING,
            "nobody observes the master, because no administrator has named it",
            "if it belongs to the cluster, run heliograph cluster watch with all servers"),
    MASTER_UNCLEAR(
            Severity.CRITICAL,
            "the master responds, but not with its role",
            "check its error, its connections and Heliograph's user"),
    STANDBY_CLUSTER(
            Severity.OK,
            "the master replicates from another cluster, and accepts no writes",
            "to make it independent, stop its replication and make it writable"),
    WRITES_WAIT(
            Severity.CRITICAL,
            "the master responds, but no write ends",
            "see heliograph cluster show for the reason; a replica can replace it"),
    MASTER_READ_ONLY(
            Severity.CRITICAL,
            "the master is read-only, and there is no other",
            "make it writable, or promote a replica"),
    SECOND_WRITABLE(
            Severity.WARNING,
            "another server is writable, too, and is no replica of the master",
            "make it read-only, unless it is the new master; then name it with heliograph failover"),
    WRITABLE_REPLICA(
            Severity.WARNING, "a replica is writable", "make it read-only: writes there are lost or break replication"),
    WRITABLE_WITHOUT_PROOF(
            Severity.CRITICAL,
            "a server is writable, but it is not clear that it is the new master",
            "let the other replicas replicate from it, or name it with heliograph failover"),
    WRITABLE_WITHOUT_DATA(
            Severity.CRITICAL,
            "the master does not work, and a server without its data is writable",
            "make that server read-only; promote a replica that has the data"),
    REPLICA_UNCLEAR(
            Severity.WARNING,
            "a replica responds, but not with its role",
            "see heliograph cluster show; until then, it cannot become the master"),
    REPLICA_GONE(
            Severity.WARNING,
            "a replica does not respond",
            "start it, or run heliograph cluster watch without it; until then, it cannot replace the master"),
    REPLICA_STOPPED(
            Severity.WARNING,
            "a replica does not replicate",
            "repair its replication; until then, it cannot replace the master"),
    REPLICA_LATE(Severity.WARNING, "a replica is far behind", "see why it applies writes slowly"),
    REPLICA_DIFFERS(
            Severity.WARNING,
            "a replica has other data than the master",
            "build it anew, or run heliograph cluster watch without it"),
    OTHER_SERVER(
            Severity.CRITICAL,
            "another server responds at a known address",
            "check its data; to accept it, run heliograph cluster watch again"),
    HISTORY_MISSING(
            Severity.CRITICAL,
            "a server does not have the data that it had, or that the master had",
            "check it; to accept its data, run heliograph cluster watch again, or heliograph failover for a new master"),
    FORMER_MASTER_DIFFERS(
            Severity.WARNING,
            "a server has writes that the new master lacks",
            "save them, for example with mariadb-binlog or mysqlbinlog; then build it anew"),
    FAILOVER_SUSPENDED(
            Severity.WARNING,
            "automatic failover is off, because the master did not wait for enough replicas",
            "switch semi-synchronous replication on, and run heliograph cluster watch with --failover"),
    FAILOVER_HINDERED(
            Severity.WARNING,
            "automatic failover is on, but would take long or lose writes",
            "change this setting, in the configuration file, too"),
    NO_REPLICA(
            Severity.WARNING,
            "no replica receives from the master, so that no other server can replace it",
            "check replication, and whether all servers are watched"),
    NO_QUORUM_OF_OBSERVERS(
            Severity.WARNING,
            "too few nodes observe the servers",
            "check the nodes, and topology in their configurations");

    /** How soon a person must look. */
    public enum Severity {
        /** Applications can write, and a dead master can be replaced. */
        OK,
        /** Applications can write, but the next failure can cost more. */
        WARNING,
        /** Applications cannot write, or nobody knows where. */
        CRITICAL;

        /** Name in the API, in metrics and in the documentation. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Severity severity;
    private final String seen;
    private final String advice;

    Condition(Severity severity, String seen, String advice) {
        this.severity = severity;
        this.seen = seen;
        this.advice = advice;
    }

    /** Name in the API, in metrics and in the documentation. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public Severity severity() {
        return severity;
    }

    public String seen() {
        return seen;
    }

    /** What to do. */
    public String advice() {
        return advice;
    }

    /**
     * The usual command for a cluster of MySQL or MariaDB; empty if a person must look first.
     *
     * @param server the server that has this condition
     */
    String command(String alias, HostPort server) {
        return switch (this) {
            case MASTER_GONE, WRITABLE_WITHOUT_DATA -> "heliograph cluster switch " + alias + " --any --master-is-off";
            case MASTER_READ_ONLY -> mysql(server, "set global read_only = 0");
            case WRITABLE_REPLICA, SECOND_WRITABLE -> mysql(server, "set global read_only = 1");
            case WRITABLE_WITHOUT_PROOF -> "heliograph failover " + alias + " " + server;
            default -> "";
        };
    }

    static String mysql(HostPort server, String statement) {
        return "mysql -h " + server.host() + " -P " + server.port() + " -e '" + statement + "'";
    }

    /** What is seen, and what to do. */
    public String message() {
        return advice.isEmpty() ? seen : seen + ": " + advice;
    }
}
