package io.heliograph.failover.explain;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;

/**
 * The blockers, warnings, timeline and conditions of a rebuild. A text that begins with a verb continues a sentence
 * about a server.
 */
public final class RebuildText {

    public static final String BEING_REBUILT = "is being rebuilt";
    public static final String INCOMPLETE = "is incomplete, because its rebuild did not finish";
    public static final String IS_PUBLISHED = "is published as a master, or is another address of a server";
    public static final String UNRELATED =
            "has the data of another cluster; if that is of no use, drop its databases first";
    public static final String MUST_BE_STARTED =
            "is not running: start it. Unless it has crashed, no supervisor has restarted it after its clone";
    public static final String LEAVING =
            "is leaving the semi-sync set, for which the other semi-sync replicas must receive a marker transaction";
    public static final String STOPPING =
            "has not become read-only, or has not stopped its receiver; the leader's log says why";

    public static final String RESTARTING = "has not restarted with its copy yet";
    public static final String COMMITS_WAIT_ON_MASTER = "has transactions whose commits still wait on the master";
    public static final String STARTS_WITH_ACKS =
            "would send semi-sync ACKs as soon as it restarts; remove the replica side of semi-sync from its option file, and restart it";
    public static final String ERRANT_IS_DELAYED =
            "has errant transactions that are only in its relay log, and cannot be saved; let it apply them without its delay, or add --discard-errant";
    private static final String PROOF_OF_EMPTINESS =
            "the admin user needs SHOW DATABASES to prove that, which generate sql --rebuild --new-server grants";
    public static final String NOT_PROVEN_EMPTY =
            "is writable, and has no source; if it is new and empty, " + PROOF_OF_EMPTINESS;
    public static final String IS_FULL = "has reached max_connections";
    public static final String HOOK_INSTEAD_OF_CLONE =
            "has no clone plugin, so hooks.rebuild must be able to copy MySQL; otherwise, add plugin_load_add = mysql_clone.so";
    public static final String OWN_DONOR = "cannot be its own donor";
    public static final String LACKS_PLUGIN =
            "lacks the clone plugin: install it with the statements of generate sql --rebuild, or add plugin_load_add = mysql_clone.so to its option file";
    public static final String CANNOT_CLONE = "is a MariaDB server, which has no clone plugin; use the rebuild hook";
    public static final String NO_REBUILD_HOOK = "no hook makes the copy: set hooks.rebuild on every node";

    public static final String NO_AUTOMATIC_DONOR =
            "an automatic rebuild needs a donor of the same release series, and never erases the last other copy of the data";
    public static final String RESTORED = "the group was restored, and the operator has not confirmed its masters";
    public static final String STARTED_AUTOMATICALLY = "automatic rebuild started: the server cannot rejoin";
    public static final String NO_LONGER_AUTOMATIC =
            "the server has been written to, or automatic rebuild was turned off";
    public static final String KEEPS_CHANGING =
            "the server keeps changing although it is read-only; stop the privileged client or the event that writes to it";
    public static final String NO_FILE = "the pre-rebuild hook has printed no line that begins with 'file:'";
    public static final String COPY_IS_FOREIGN =
            "the copy has none of the master's transactions; the hook must set the GTID position";
    public static final String COPY_IS_ERRANT = "the copy has transactions that the master lacks";
    public static final String COPY_IS_TOO_OLD =
            "the copy needs transactions that the master has purged from its binary log";
    public static final String MASTER_HAS_LOST = "the master has lost transactions that the copy may have";
    public static final String LEADER_CHANGED = "the leader has changed";
    public static final String CLUSTER_CHANGED = "the cluster has changed since it was checked";
    public static final String NOT_AUTOMATIC =
            "it is not rebuilt automatically, because applications may have seen these writes succeed";

    private RebuildText() {}

    public static String outOfService(RoleState roles, HostPort server) {
        return roles.runningRebuild(server).isPresent() ? BEING_REBUILT : INCOMPLETE;
    }

    // ---- blockers

    public static String cannotRejoin(RegisteredCluster cluster, HostPort server) {
        return cluster.roles().runningRebuild(server).isPresent()
                ? BEING_REBUILT + ", and rejoins by itself"
                : INCOMPLETE + "; run " + Commands.rebuild(cluster.alias(), server)
                        + " or, if you have restored it yourself, " + Commands.acceptServer(cluster.alias(), server);
    }

    public static String isDonorFor(HostPort recipient) {
        return "is the donor for " + recipient + "; wait until that copy is complete";
    }

    public static String isSourceOf(HostPort replica) {
        return "is the source of " + replica + "; repoint that replica first";
    }

    public static String acksAreNeeded(HostPort server) {
        return "writes would block without the semi-sync ACKs of " + server + "";
    }

    public static String versionMismatch(String donor, String recipient) {
        return "runs " + donor + ", whose copy a server with " + recipient
                + " cannot use; choose a donor of the same release series, or upgrade that server";
    }

    public static String unfitDonor(String clause) {
        return "cannot be the donor: it " + clause;
    }

    public static String needsSaving(String errant) {
        return "has errant transactions: " + errant + "; set hooks.pre-rebuild to save them, or add --discard-errant";
    }

    public static String errantUnknown(boolean isStopped) {
        return (isStopped ? "is not running" : "may have data that its GTID set does not show")
                + ", so that its errant transactions cannot be found; to erase it anyway, add --discard-errant"
                + (isStopped ? "" : ". If it is empty, " + PROOF_OF_EMPTINESS);
    }

    public static String donorIsBehind(HostPort recipient) {
        return "has not applied all transactions of " + recipient + " yet";
    }

    // ---- warnings

    public static String addedWritable(String alias, HostPort server) {
        return server + " is writable, which blocks automatic failover; fill it now with "
                + Commands.rebuild(alias, server);
    }

    public static String masterIsDonor(HostPort master) {
        return "the donor is the master, " + master + ", whose commits can be slower during the copy";
    }

    public static String commitsAlone(HostPort master) {
        return master + " commits without semi-sync ACKs until the rebuild has completed";
    }

    public static String settingsAreLost(HostPort server) {
        return server
                + " restarts, and loses the settings that are not in its option file, including its own replication delay and TLS options";
    }

    public static String discards(String errant) {
        return "errant transactions will be discarded without a copy"
                + (errant.isEmpty() ? ", if there are any" : ": " + errant);
    }

    // ---- the timeline

    public static String saved(String file, String gtids) {
        return "errant transactions saved in " + file + ": " + gtids;
    }

    public static String saveFailed(String failure) {
        return "the pre-rebuild hook has failed: " + failure;
    }

    public static String notSaved(GtidSet missing) {
        return "the pre-rebuild hook has not saved " + missing
                + "; to erase these transactions anyway, add --discard-errant";
    }

    public static String copying(Rebuild.Plan plan) {
        return "copying " + plan.donor() + " with " + tool(plan);
    }

    public static String donorIsLost(HostPort donor, Duration time) {
        return "the donor " + donor + " does not respond, and has sent no data for " + time.toSeconds() + " s";
    }

    public static String copyFailed(Rebuild.Plan plan, String cause) {
        return tool(plan) + " has failed: " + cause;
    }

    private static String tool(Rebuild.Plan plan) {
        return plan.method() == Rebuild.Method.CLONE ? "the clone plugin" : "the rebuild hook";
    }

    public static String startsOver(String cause) {
        return "the copy starts again: " + cause;
    }

    public static String copied(HostPort donor) {
        return "the copy of " + donor + " is complete";
    }

    public static String caughtUp(HostPort server, HostPort master) {
        return server + " replicates from " + master + ", and has caught up";
    }

    // ---- conditions

    /** For example {@code 12 MiB of 300 MiB, 4 %}. */
    public static String progress(Rebuild.Progress progress) {
        String done = (progress.bytes() >> 20) + " MiB";
        return progress.totalBytes() == 0
                ? done
                : done + " of " + (progress.totalBytes() >> 20) + " MiB, " + progress.percent() + " %";
    }

    public static String running(HostPort server, Rebuild rebuild) {
        return server + " " + BEING_REBUILT + " from " + rebuild.plan().donor() + ": "
                + rebuild.phase().text().replace('-', ' ')
                + (rebuild.phase() == Rebuild.Phase.COPYING ? ", " + progress(rebuild.progress()) : "");
    }

    public static String blocked(HostPort server, String cause) {
        return "the rebuild of " + server + " is waiting: " + cause;
    }

    public static String failed(HostPort server, boolean isIncomplete) {
        return server + " " + (isIncomplete ? INCOMPLETE : "was not rebuilt, and nothing was erased");
    }

    public static String incompleteActsAsMaster(HostPort server) {
        return server
                + " acts as the master, but is not published, because no rebuild is known to have completed its data";
    }
}
