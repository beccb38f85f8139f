package io.heliograph.daemon.ha.rules;

import io.heliograph.command.KnownServer;
import io.heliograph.command.RoleState;
import io.heliograph.command.RoleState.Flag;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.Prerequisite;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;

/**
 * Decides whether a master that has restarted still has every write that it acknowledged. If so, it may resume whatever
 * the state of its replicas. Otherwise a failover treats it as if it were dead. See {@link Prerequisite#DURABLE_COMMITS}.
 */
public final class Durability {
    private Durability() {}

    /**
     * Whether the published master has restarted, and may have lost commits. The flush settings are those of the process
     * that ended, as the log has recorded them. Truncation is judged by the new process, which has done the recovery.
     *
     * @return false if the master is unreachable
     */
    public static boolean mayHaveLostCommits(RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        ServerStatus status = view.get(master).server();
        // only automatic failover keeps this record, and a restore of the group clears it
        String recorded =
                cluster.policy().isAutomatic() ? cluster.roles().of(master).runId() : "";
        String lastRunId = recorded.isEmpty()
                ? Replicas.known(cluster, master).map(KnownServer::runId).orElse("")
                : recorded;
        if (!view.isReachable(master) || status.runId().equals(lastRunId)) {
            return false;
        }
        return cluster.roles().has(master, Flag.NOT_DURABLE)
                || (recorded.isEmpty() && status.findings().containsKey(Prerequisite.DURABLE_COMMITS))
                || status.truncatesAfterCrash()
                || (!status.isWritable()
                        && view.reachable().stream().anyMatch(server -> hasWhatMasterLacks(server, cluster, view)));
    }

    /** Whether the master is reachable, and has every write that it acknowledged. */
    static boolean isMasterIntact(RegisteredCluster cluster, ClusterView view) {
        return view.isReachable(cluster.master().address()) && !mayHaveLostCommits(cluster, view);
    }

    /** Disks can lose flushed writes, too. Transactions that were errant before the restart do not count. */
    private static boolean hasWhatMasterLacks(HostPort server, RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        ServerStatus status = view.get(master).server();
        ProbeResult replica = view.get(server);
        RoleState.Server recorded = cluster.roles().of(server);
        GtidSet received = replica.server()
                .retrieved()
                .of(status.id())
                .subtract(replica.errant())
                .subtract(GtidSet.parse(recorded.ambiguousGtids()))
                .subtract(GtidSet.parse(recorded.errantGtids()));
        return Replicas.isDownstreamOf(server, master, view)
                && !cluster.roles().has(server, Flag.MAY_HAVE_DIVERGED)
                && !status.hasLogged(received);
    }

    /** Records the process that accepts writes as the master, or is about to, and whether it flushes its commits. */
    static RoleState withMasterProcess(
            RegisteredCluster cluster, RoleState state, HostPort master, ServerStatus status) {
        boolean isAutomatic = cluster.policy().isAutomatic();
        return state.withRunId(master, isAutomatic ? status.runId() : "")
                .set(master, isAutomatic && !status.flushesCommits(), Flag.NOT_DURABLE);
    }

    /** Records a possible loss, because its evidence can vanish: the master restarts again, or the replica fails. */
    static RoleState withPossibleLoss(RegisteredCluster cluster, RoleState state, ClusterView view) {
        return cluster.policy().isAutomatic() && mayHaveLostCommits(cluster, view)
                ? state.with(cluster.master().address(), Flag.NOT_DURABLE)
                : state;
    }
}
