package io.heliograph.failover.explain;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.command.remedy.Remedy.Action;
import io.heliograph.command.remedy.Remedy.Action.Kind;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.OptionFile;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Every {@link Remedy} for a cluster. A failover is always a last resort here. The status makes it the safe step if its
 * plan proves that it loses nothing.
 */
public final class Advice {

    /** Part of the cost of every last resort whose loss has no bound. */
    public static final String UNKNOWN_LOSS = "An unknown number of acknowledged writes can be lost.";

    private static final String ONE_COPY =
            "Until a replica is back, a crash of the master can lose acknowledged writes.";

    public static final Remedy WAIT = Remedy.of("Wait for it to complete.");
    public static final Remedy REPAIR_ROUTES =
            Remedy.of("Repair the routes or logins of one node. The leadership then moves there by itself.");
    public static final Remedy ADD_CPU = Remedy.of("Give the node more CPU, or raise topology.interval.");
    public static final Remedy AWAIT_FAILOVER = Remedy.of("Wait for the automatic failover.");
    public static final Remedy AWAIT_APPLIER = Remedy.of("Wait, and end any backup or lock that holds its applier up.");
    public static final Remedy AWAIT_REJOIN =
            Remedy.of("Wait for its rejoin, which is pending. A pause or maintenance delays it.");
    public static final Remedy AWAIT_AUTO_REBUILD =
            Remedy.of("Wait for the automatic rebuild. It needs hooks.pre-rebuild. A pause or maintenance delays it.");
    public static final Remedy AWAIT_REPAIR =
            Remedy.of("Wait for the repair of the accepted transactions. The leader's log shows any error.");
    public static final Remedy REPAIR_HOOK = Remedy.of("Repair the hook. The leader runs it again.");
    public static final Remedy REPAIR_REPLICA = Remedy.of("Start or repair a replica.");
    public static final Remedy MASTER_FIRST = Remedy.of(
            "Leave this server as it is until the cluster has a working master. It may have the newest writes.");
    public static final Remedy START_REPLICAS =
            Remedy.of("Leave the master read-only. Start every replica that is down, or repair the network to it."
                    + " If all replicas respond, and writes do not resume, no safe step is left.");
    public static final Remedy ONLY_THE_APPLIER = Remedy.of("Repair only its applier, and leave its source as it is.");
    public static final Remedy SHRINK_POOLS =
            Remedy.of("Find the clients that hold the connections, and shrink their pools. Or raise max_connections.");
    public static final Remedy START_NODES =
            Remedy.of("Check that the nodes are running, and have a login under topology in their configuration.");
    public static final Remedy REVOKE_BYPASS =
            Remedy.of("Stop that client, or revoke READ ONLY ADMIN and SUPER from its user.");
    public static final Remedy REMOVE_ACKS_OPTION =
            Remedy.of("Remove the replica side of semi-sync from its option file, and restart it.");
    public static final Remedy END_SEMI_SYNC =
            Remedy.of("Turn automatic failover on again, or shorten the semi-sync timeout of the master.");

    /** The rules see one cluster, so only the dry run can tell whether ending this pause is safe for the others. */
    public static final Remedy RESUME_ALL = Remedy.of(
            "See what ending the pause of all clusters would start. If every asynchronous cluster has a working master, repeat the command without --dry-run.",
            Commands.RESUME_ALL_DRY_RUN,
            new Action(Kind.RESUME_ALL, null));

    public static final Remedy RESUME_AFTER_RESTORE = Remedy.of(
            "Check that the group names the real master of every cluster, and that each master works. Then end the pause by repeating this command without --dry-run.",
            Commands.RESUME_ALL_DRY_RUN,
            new Action(Kind.RESUME_ALL, null));
    public static final Remedy FAILOVER_LIMIT = Remedy.of(
                    "Look for a common cause, such as a firewall, and bring the masters back.")
            .or(Remedy.ofLastResort(
                    "If the masters are really dead, start all waiting failovers.",
                    Commands.RELEASE_FAILOVERS,
                    UNKNOWN_LOSS));

    private Advice() {}

    // ---- safe steps

    public static Remedy start(HostPort server) {
        return Remedy.of("Start " + server + ", or repair the network to it. If it hangs, restart it.");
    }

    public static Remedy repairDisk(HostPort server) {
        return Remedy.of("Repair the disk of " + server + ", which is still running.");
    }

    /** For an unreachable replica. Its start can discard its relay log, so the master must be started first. */
    public static Remedy bringBack(HostPort replica, HostPort master, ClusterView view) {
        if (!view.isDown(master)) {
            return start(replica);
        }
        return view.get(replica).state() == ProbeResult.State.REFUSING
                ? startMasterFirst(replica, master)
                : reconnectReplica(replica, master);
    }

    public static Remedy startMasterFirst(HostPort replica, HostPort master) {
        return Remedy.of("Start " + master + ", the master, first. Start " + replica + " afterwards.");
    }

    public static Remedy reconnectReplica(HostPort replica, HostPort master) {
        return Remedy.of("Repair the network to " + replica + ", or start the master " + master
                + ". If both servers are down, start the master first.");
    }

    public static Remedy catchUp(HostPort replica) {
        return Remedy.of("Let " + replica + " catch up. If it cannot, rebuild it.");
    }

    public static Remedy checkMaster(HostPort master) {
        return Remedy.of(
                "Connect to " + master
                        + " from the host of an application. If that works, repair the network between the nodes and the master. Otherwise, restart the master.");
    }

    public static Remedy doctor(String alias) {
        return Remedy.of(
                "Correct the setting or the account. This command lists what each server needs.",
                Commands.doctor(alias));
    }

    public static Remedy show(String alias) {
        return Remedy.of("Look at the servers and the timeline, and remove the cause.", Commands.show(alias));
    }

    public static Remedy correct(List<Prerequisite> unmet) {
        return Remedy.of(unmet.stream()
                .map(row -> ActiveCondition.sentence(row.remedy()))
                .distinct()
                .collect(Collectors.joining(" ")));
    }

    public static Remedy checkPublication(String alias) {
        return Remedy.of(
                "See who has published it. If it is mistyped, publish the right server. Otherwise, add it with cluster configure --server.",
                Commands.history(alias));
    }

    public static Remedy makeReadOnly(HostPort server) {
        return Remedy.of(
                "Make " + server + " read-only. If that hangs, kill -9 the server.", Commands.makeReadOnly(server));
    }

    /** For an old master whose writes hang. */
    public static Remedy awaitFence(HostPort server) {
        return Remedy.of("The leader keeps trying to fence " + server
                + "; a statement that rolls back delays that. If you cannot wait, kill -9 the server.");
    }

    /** For an old master that answers with an error. */
    public static Remedy fenceByHand(HostPort server) {
        return Remedy.of(
                "Make " + server + " read-only, or stop it. Then remove the cause of the error.",
                Commands.makeReadOnly(server));
    }

    /** Unlike the statements that flush the host cache, this one works on every server, and lasts. */
    public static Remedy raiseConnectErrors(HostPort server) {
        return Remedy.of(
                "Raise max_connect_errors on each of these servers, and in its option file. That lifts the block.",
                Commands.mysql(server, OptionFile.MAX_CONNECT_ERRORS.statement()));
    }

    public static Remedy endPause(String alias) {
        return Remedy.of("End the pause.", Commands.resume(alias), new Action(Kind.RESUME, null));
    }

    public static Remedy endMaintenance(HostPort server) {
        return Remedy.of(
                "End the maintenance of " + server + ".",
                Commands.endMaintenance(server),
                new Action(Kind.END_MAINTENANCE, server));
    }

    public static Remedy endCooldown(String alias) {
        return Remedy.of(
                "When you know why the last master failed, end the cooldown.",
                Commands.endCooldown(alias),
                new Action(Kind.ACKNOWLEDGE, null));
    }

    public static Remedy reviewLoss(String alias) {
        return Remedy.of(
                "A rebuild saves those transactions in a file, which the history names. Review them with the owners of the applications, as the runbook describes. Then end this problem with "
                        + Commands.endCooldown(alias) + ".",
                Commands.history(alias));
    }

    public static Remedy allowOtherDataCentres(String alias) {
        return Remedy.of("Allow a failover to another data centre.", Commands.configure(alias, "--no-same-dc-only"));
    }

    public static Remedy abort(String alias) {
        return Remedy.of(
                "Remove that cause, or abort the operation.", Commands.abort(alias), new Action(Kind.ABORT, null));
    }

    /** For a running failover that can promote no replica, while its old master responds again. */
    public static Remedy abortToKeepMaster(String alias) {
        return Remedy.ofLastResort(
                "Abort the operation. The status then says how to keep the master.",
                Commands.abort(alias),
                "No replica is promoted, and the master may stay read-only until you act.",
                new Action(Kind.ABORT, null));
    }

    public static Remedy rejoin(String alias, HostPort server) {
        return Remedy.of(
                "Let " + server
                        + " replicate from the master. A MySQL server from a backup first needs a new server_id.",
                Commands.rejoin(alias, server),
                new Action(Kind.REJOIN, server));
    }

    public static Remedy startReplication(String alias, HostPort server) {
        return Remedy.of(
                "Start the replication of " + server + ", unless it was stopped on purpose.",
                Commands.rejoin(alias, server),
                new Action(Kind.REJOIN, server));
    }

    public static Remedy startApplier(HostPort server) {
        return Remedy.of(
                "Unless it was stopped on purpose, start its applier.",
                Commands.mysql(server, "start replica sql_thread"));
    }

    public static Remedy repairReceiver(HostPort server) {
        return Remedy.of("Read the error of its receiver, and remove the cause.", Commands.showReplication(server));
    }

    public static Remedy findSlowApplier(HostPort server) {
        return Remedy.of(
                "Look for a long transaction, a backup lock or a full disk on it.",
                Commands.mysql(server, "show processlist"));
    }

    /** A rebuild is safe, because it saves errant transactions first, or else is refused. */
    public static Remedy rebuild(String alias, HostPort server) {
        return Remedy.of(
                "Replace the data of " + server
                        + " with a copy. Any errant transactions are saved first."
                        + " If the rebuild hooks are not set up, restore it by hand, as the runbook errant-transactions describes.",
                Commands.rebuild(alias, server),
                new Action(Kind.REBUILD, server));
    }

    public static Remedy repeatRebuild(String alias, HostPort server) {
        return Remedy.of(
                "Remove that cause, and repeat the rebuild.",
                Commands.rebuild(alias, server),
                new Action(Kind.REBUILD, server));
    }

    /** It has no command: the server may be healthy, and acknowledging also ends a cooldown. */
    public static Remedy repeatOrAcknowledgeRebuild(String alias, HostPort server) {
        return Remedy.of("If " + server + " still needs it, remove that cause, and run "
                + Commands.rebuild(alias, server) + ". Otherwise, end this warning with heliograph acknowledge " + alias
                + ", which also ends a cooldown.");
    }

    public static Remedy convertMemoryTables() {
        return Remedy.of("First convert those tables to InnoDB on the master. A rebuild alone does not help.");
    }

    /** For any cause other than missing ACKs. */
    public static Remedy unblockWrites(HostPort master, ServerStatus status) {
        BlockedWrites blocked = Objects.requireNonNull(status.blockedWrites());
        if (blocked.cause() == BlockedWrites.Cause.FULL_DISK) {
            return Remedy.of("Free some space on the disk of " + master + ". Do not delete its binary logs by hand.");
        } else if (blocked.cause() != BlockedWrites.Cause.LOCK) {
            return Remedy.of("Check the disk and the error log of " + master + ".");
        }
        return blocked.holder() > 0
                ? Remedy.of(
                        "End the session that holds the lock. If it belongs to a backup, that backup fails.",
                        Commands.mysql(master, "kill " + blocked.holder()))
                : Remedy.of(
                        "Find the session that holds the lock, and end it with KILL. Its last statement began before the writes stopped.",
                        Commands.mysql(master, Flavor.ofId(status.id()).findLockHolder()));
    }

    public static Remedy readServerLog(HostPort server) {
        return Remedy.of("Read the log of " + server + ", and remove the cause.");
    }

    // ---- steps that are safe only with a proof

    /** @param isProven whether the master is known to have the writes of every other server */
    public static Remedy makeWritable(HostPort master, boolean hasSource, boolean isProven) {
        String command = hasSource ? Commands.detachAndMakeWritable(master) : Commands.makeWritable(master);
        return isProven
                ? Remedy.of("Make the master writable. No other server has newer writes.", command)
                : Remedy.ofLastResort("Make the master writable.", command, UNKNOWN_LOSS);
    }

    /** @param isProven whether this server is known to have the writes of every other server */
    public static Remedy publish(RegisteredCluster cluster, HostPort server, boolean isProven) {
        String command = Commands.publish(cluster, server);
        return isProven && !cluster.roles().of(server).isReplaced()
                ? Remedy.of("Publish " + server + ". No other server has newer writes.", command)
                : Remedy.ofLastResort(
                        "Make sure that no other server is writable, and publish " + server + ".",
                        command,
                        UNKNOWN_LOSS);
    }

    /** For a server that the check of {@code publish} may reject. */
    public static Remedy forcePublish(String alias, HostPort server) {
        return Remedy.ofLastResort(
                "Make sure that no other server is writable, and publish " + server + ".",
                Commands.publish(alias, server) + " --force",
                UNKNOWN_LOSS);
    }

    public static Remedy findNewestServer(String alias) {
        return Remedy.of(
                "Start the servers that are down, read-only. Compare their GTID positions to find the newest writes.",
                Commands.show(alias));
    }

    public static Remedy losslessFailover(String alias) {
        return Remedy.of(
                "Promote a replica. That loses no acknowledged write.",
                Commands.failover(alias),
                new Action(Kind.FAILOVER, null));
    }

    /** Turns a safe command into a last resort, for a cluster in which it would release a lossy failover. */
    public static Remedy releasingFailover(Remedy release) {
        Action action = release.action();
        String cost = "The leader can then promote a server at once. " + UNKNOWN_LOSS;
        return action != null && action.kind() == Kind.RESUME_ALL
                ? Remedy.ofLastResort(
                        "Check that the group names the real master of every cluster. Then end the pause of all clusters.",
                        Commands.RESUME_ALL,
                        cost,
                        action)
                : Remedy.ofLastResort(release.step(), release.command(), cost, action);
    }

    // ---- last resorts

    public static Remedy failover(String alias) {
        return Remedy.ofLastResort(
                "Promote a replica. If the master is unreachable, first make sure that it is stopped.",
                Commands.failover(alias),
                UNKNOWN_LOSS,
                new Action(Kind.FAILOVER, null));
    }

    /** @param candidate null lets the leader choose */
    public static Remedy forceFailover(String alias, @Nullable HostPort candidate) {
        return Remedy.ofLastResort(
                "Force a failover. If the master is unreachable, first make sure that it is stopped.",
                Commands.forceFailover(alias, candidate),
                UNKNOWN_LOSS,
                new Action(Kind.FORCE_FAILOVER, candidate));
    }

    public static Remedy skipHooks(String alias, @Nullable HostPort candidate) {
        return Remedy.ofLastResort(
                "If the hook hangs, do its work by hand, and fail over without any hook.",
                Commands.failoverWithoutHooks(alias, candidate),
                "No hook fences the old master. " + UNKNOWN_LOSS);
    }

    /**
     * The cost of a failover.
     *
     * @param lost the transactions that the new master is known to lack
     * @param isComplete whether the plan proves that no others are lost
     */
    public static String costOfFailover(GtidSet lost, boolean isComplete) {
        if (!isComplete) {
            return UNKNOWN_LOSS
                    + (lost.isEmpty() ? "" : " The new master would lack at least " + lost.sizeText() + ".");
        }
        return lost.isEmpty()
                ? "The clients of the master are disconnected. No acknowledged write is lost."
                : "It loses at most " + lost.sizeText() + ".";
    }

    public static Remedy promoteStandby(HostPort standby) {
        return Remedy.ofLastResort(
                "Make sure that the master is stopped, and promote " + standby + ".",
                Commands.promoteStandby(standby),
                UNKNOWN_LOSS);
    }

    public static Remedy declareStopped(String alias, HostPort server) {
        return Remedy.ofLastResort(
                "Make sure that " + server + " is stopped, and declare that.",
                Commands.declareStopped(alias, server),
                "If it is only cut off, the next failover can lose acknowledged writes.");
    }

    public static Remedy acceptData(String alias, HostPort server) {
        return Remedy.ofLastResort(
                "Check the data of " + server + ", and accept it as it is.",
                Commands.acceptServer(alias, server),
                "It can then be the master, whatever it lacks. " + UNKNOWN_LOSS);
    }

    public static Remedy repairErrant(String alias, HostPort server) {
        return Remedy.ofLastResort(
                "If the errant statements are harmless, keep the data of " + server
                        + " without a copy. First run this command with --dry-run, which shows them.",
                Commands.acceptServer(alias, server),
                "Any rows that they have changed stay different, even if it becomes the master.");
    }

    public static Remedy commitAlone(String alias) {
        return Remedy.ofLastResort(
                "Let the master commit without ACKs.", Commands.configure(alias, "--no-strict"), ONE_COPY);
    }

    public static Remedy disableSemiSync(HostPort master, ServerStatus status) {
        return Remedy.ofLastResort(
                "Turn semi-sync off on the master.", Commands.disableSemiSync(master, status), ONE_COPY);
    }

    // ---- both

    public static Remedy enableSemiSync(String alias) {
        return Remedy.of(
                        "Turn automatic failover on, which sets semi-sync up.",
                        Commands.configure(alias, "--auto-failover"))
                .or(Remedy.ofLastResort(
                        "Stay asynchronous, and set a maximum data loss.",
                        Commands.configure(alias, "--max-data-loss 5s --accept-unbounded-loss"),
                        "Every failover can lose acknowledged writes. Without a fence hook, that loss has no bound."));
    }

    public static Remedy repairApplier(String alias, HostPort server) {
        return Remedy.of(
                        "Read the error of its applier. Correct the row on this replica, with sql_log_bin = 0. Then run START REPLICA.",
                        Commands.showReplication(server))
                .or(eraseReplica(alias, server));
    }

    public static Remedy applyOutOfOrder(String alias, HostPort server) {
        return Remedy.of(
                        "Read the error of its applier. If it names an errant transaction that you have accepted, turn gtid_strict_mode off on this replica, and run START REPLICA. Turn the mode on again when the replica has caught up.",
                        Commands.showReplication(server))
                .or(eraseReplica(alias, server));
    }

    public static Remedy awaitPurged(String alias, HostPort server) {
        return Remedy.of(
                        "Keep its applier running, and do not repoint it. The leader does that once the replica has those transactions.")
                .or(eraseReplica(alias, server));
    }

    /** For a receiver that has ended with error 1236, usually because its source has purged what it needs. */
    public static Remedy repairPosition(String alias, HostPort server) {
        return repairReceiver(server).or(eraseReplica(alias, server));
    }

    private static Remedy eraseReplica(String alias, HostPort server) {
        return Remedy.ofLastResort(
                "Replace its data with a copy.",
                Commands.rebuild(alias, server),
                "The replica is erased, and is out of service until the copy is complete.",
                new Action(Kind.REBUILD, server));
    }

    public static Remedy unblockRebuild(String alias, HostPort server) {
        return Remedy.of("Remove that cause. The rebuild then continues.")
                .or(Remedy.ofLastResort(
                        "Abort the rebuild.",
                        Commands.abortRebuild(alias, server),
                        "If its copy has begun, the server stays incomplete.",
                        new Action(Kind.ABORT, server)));
    }

    /** For a server that is not the one that the nodes knew, or that has lost transactions. */
    public static Remedy stopChangedServer(HostPort server) {
        return Remedy.of("Unless you have replaced the data of " + server
                + " on purpose, stop that server. The other servers may have newer writes.");
    }

    /** The safe step for a blocker that has none of its own; {@link Remedy#NONE} if its kind suggests none. */
    public static Remedy forBlocker(String alias, Blocker blocker) {

        return switch (blocker.kind()) {
            case MISSING_PRIVILEGES, REPLICATION_TEST_FAILED, REPLICATION_SETTINGS, PROBE_FAILED -> doctor(alias);
            case SPLIT_BRAIN -> findNewestServer(alias);
            case NO_QUORUM -> START_NODES;
            default -> Remedy.NONE;
        };
    }

    public static Remedy monitorReplica(String alias) {
        return Remedy.of(
                "Add it with heliograph cluster configure " + alias + " --server HOST:PORT. If it is a backup tool or a"
                        + " change-data-capture client, declare it with --binlog-client USER@HOST instead.");
    }
}
