package io.heliograph.daemon.ha.explain;

import io.heliograph.daemon.db.Prerequisite;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.net.HostPort;

/** The next step for each {@link Condition}. {@link Runbooks} leads to the longer advice. */
public final class Advice {

    public static final String PUBLISH_FIRST = "do not repoint or rebuild it before you have published a master";

    public static final String REJOIN_IS_PENDING = "its rejoin is pending; a pause or maintenance delays it";

    private Advice() {}

    public static String promoteAfterPossibleLoss(HostPort master) {
        return "promote a replica. The master " + ServerClauses.MAY_HAVE_LOST_COMMITS
                + ". If no replica can be brought back, accept an unknown loss with " + Commands.makeWritable(master);
    }

    /** For a server that does not replicate, and can rejoin. */
    public static String rejoin(String alias, HostPort server) {
        return "rejoin it, after giving it a new server_id if it is a MySQL server from a backup; or remove it with "
                + Commands.configure(alias, "--remove-server " + server);
    }

    /** @param finding of {@link Prerequisite#REPLICATION_AT_STARTUP} */
    public static String startAfterRestart(String finding) {
        return "it " + Prerequisite.REPLICATION_AT_STARTUP.explain(finding);
    }

    /** For a server that has neither a source nor a transaction. */
    public static String fill(String alias, HostPort server) {
        return "it has no transactions; fill it with " + Commands.rebuild(alias, server);
    }

    /** After the operator has aborted a rebuild. */
    public static String repeatRebuild(String alias, HostPort server) {
        return "run " + Commands.rebuild(alias, server);
    }

    /** For a read-only master that has lost transactions which this server has. */
    public static String promoteInstead(HostPort ahead) {
        return "promote a replica. The master has lost transactions that " + ahead
                + " has, and would reuse their GTIDs if you made it writable";
    }

    /** For a server that could rejoin, but whose identity has changed. */
    public static String acceptBeforeRejoin(String alias, HostPort server) {
        return "it " + ServerClauses.IDENTITY_CHANGED + ", so " + text(Condition.IDENTITY_CHANGED, alias, server);
    }

    /** For a server that seems to have been promoted, but cannot be published because it is recorded as incomplete. */
    public static String acceptBeforePublish(String alias, HostPort server) {
        return "it is recorded as incomplete; if its data is complete, run " + Commands.acceptServer(alias, server)
                + " before you publish it";
    }

    /**
     * Returns one clause in lower case, without a full stop; empty for {@link Condition#NONE}.
     *
     * @param server the server that has the condition
     */
    public static String text(Condition condition, String alias, HostPort server) {
        String remove = Commands.configure(alias, "--remove-server " + server);
        String accept = "check its data; to accept it, run " + Commands.acceptServer(alias, server);
        return switch (condition) {
            case NONE -> "";
            case SWITCHOVER_RUNNING, FAILOVER_RUNNING, REBUILD_RUNNING -> "wait for it to complete";
            case DEAD_MASTER -> "make sure that the master is down or fenced, then promote a replica";
            case MASTER_IN_MAINTENANCE -> "there is no automatic failover until the maintenance ends; end it with "
                    + Commands.endMaintenance(server);
            case UNREACHABLE_MASTER -> "check the network between Heliograph and the master, and whether the master hangs";
            case MASTER_UNMONITORED -> "if it is mistyped, publish the right one; if it belongs to the cluster, add it with "
                    + Commands.configure(alias, "--server " + server);
            case MASTER_PROBE_FAILED -> "check the error, the master's connection limit, and the privileges of Heliograph's user";
            case STANDBY_CLUSTER -> "to make it independent, stop its replication and make it writable";
            case WRITES_BLOCKED -> "remove the cause, or fail over to a replica";
            case MASTER_READ_ONLY -> "make it writable, or promote a replica";
            case COMMITTING_ALONE -> "start or repair a replica, and the protection returns by itself";
            case TOO_MANY_CONNECTIONS -> "find the clients that hold the connections, and shrink their pools; or raise max_connections";
            case SPLIT_BRAIN -> "make it read-only, or stop it if that hangs; if it is the new master, run "
                    + Commands.publish(alias, server) + " instead";
            case WRITABLE_REPLICA -> "make it read-only, because writes on a replica become errant transactions";
            case UNCONFIRMED_PROMOTION -> "if it is, repoint the other replicas to it, or publish it";
            case UNCONFIRMED_MASTER -> "find the server with the newest writes, make it the only writable one, and publish it; if that is "
                    + server + ", run " + Commands.publish(alias, server);
            case STALE_WRITABLE_SERVER -> "make that server read-only, or stop it if that hangs, then promote an up-to-date replica";
            case REPLICA_PROBE_FAILED -> "fix the error; until then, the replica cannot be promoted";
            case DEAD_REPLICA -> "start it, or restart it if it hangs; if it is gone for good, run " + remove;
            case REPLICATION_STOPPED -> "start or repair its replication; until then, the replica cannot be promoted";
            case REPLICA_LAGGING -> "find out why its applier is slow";
            case ERRANT_TRANSACTIONS -> "replace its data with " + Commands.rebuild(alias, server)
                    + "; or remove it with " + remove;
            case MISSING_SCHEMAS -> "it is neither promoted nor copied. Replace its data with "
                    + Commands.rebuild(alias, server) + "; if it does not need them, run "
                    + Commands.acceptServer(alias, server);
            case REBUILD_BLOCKED -> "remove the cause, or end the rebuild with " + Commands.abortRebuild(alias, server);
            case REBUILD_FAILED -> "remove the cause, and run " + Commands.rebuild(alias, server);
            case PURGED_TRANSACTIONS -> "do not repoint it; the leader does that when its applier has got that far. If neither its relay log nor its"
                    + " source has them, run " + Commands.rebuild(alias, server);
            case UNMET_PREREQUISITE -> "afterwards, check it with heliograph doctor " + alias;
            case ACKS_AT_STARTUP -> "remove the replica side of semi-sync from its option file; until its next restart, you must declare it"
                    + " stopped if it dies";
            case SEMI_SYNC_LEFT_ON -> "shorten its semi-sync timeout or turn semi-sync off";
            case IDENTITY_CHANGED -> accept;
            case MISSING_TRANSACTIONS -> accept + " for the current master, or " + Commands.publish(alias, server)
                    + " for a new one";
            case FAILOVER_UNAVAILABLE -> "remove the cause that the message names; correct a setting in the server's option file, too";
            case NO_REPLICA -> "check replication, and whether all servers are monitored";
            case NO_MONITORING_QUORUM -> "check that the nodes are running, and have a login under topology in their configuration";
        };
    }

    /**
     * The command that usually fixes a MySQL or MariaDB cluster; empty if the operator must investigate first.
     *
     * @param server the server that has the condition
     */
    public static String command(Condition condition, String alias, HostPort server) {
        return switch (condition) {
            case DEAD_MASTER -> Commands.failover(alias);
            case MASTER_READ_ONLY -> Commands.makeWritable(server);
            case WRITABLE_REPLICA, SPLIT_BRAIN, STALE_WRITABLE_SERVER -> Commands.makeReadOnly(server);
            case UNCONFIRMED_PROMOTION -> Commands.publish(alias, server);
            default -> "";
        };
    }
}
