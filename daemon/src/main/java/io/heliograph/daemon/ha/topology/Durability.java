package io.heliograph.daemon.ha.topology;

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
 * the state of its replicas. Otherwise a failover treats it as if it were dead. See
 * {@link Prerequisite#DURABLE_COMMITS}.
 */
public final class Durability {
    private Durability() {}

    /**
     * Whether the published master has restarted, and may have lost commits. The flush settings are those of the
     * process that ended, as the log has recorded them. Truncation is judged by the new process, which has done the
     * recovery.
     *
     * @return false if the master is unreachable
     */
    public static boolean mayHaveLostCommits(RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        ServerStatus status = view.get(master).server();
        if (!hasRestarted(cluster, view)) {
            return false;
        }
        return cluster.roles().has(master, Flag.NOT_DURABLE)
                || (!hasRecordedSettings(cluster)
                        && new Prerequisites(cluster, view).rulesOut(Prerequisite.Use.RESUMPTION, master))
                || status.truncatesAfterCrash()
                || (!status.isWritable()
                        && view.reachable().stream().anyMatch(server -> hasWhatMasterLacks(server, cluster, view)));
    }

    /** Whether the master is reachable, and proven to have every write that it acknowledged. */
    public static boolean isMasterIntact(RegisteredCluster cluster, ClusterView view) {
        return view.isReachable(cluster.master().address())
                && (!hasRestarted(cluster, view)
                        || (hasRecordedSettings(cluster) && !mayHaveLostCommits(cluster, view)));
    }

    /** Only automatic failover records the master's process with its flush settings. A restore clears that record. */
    private static boolean hasRecordedSettings(RegisteredCluster cluster) {
        return cluster.policy().isAutomatic()
                && !cluster.roles().of(cluster.master().address()).runId().isEmpty();
    }

    /** Whether the master is reachable, and has another process than the one that last accepted writes. */
    public static boolean hasRestarted(RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        String lastRunId = hasRecordedSettings(cluster)
                ? cluster.roles().of(master).runId()
                : Replicas.known(cluster, master).map(KnownServer::runId).orElse("");
        return view.isReachable(master) && !view.get(master).server().runId().equals(lastRunId);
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
    public static RoleState withMasterProcess(
            RegisteredCluster cluster, RoleState state, HostPort master, ServerStatus status) {
        boolean isAutomatic = cluster.policy().isAutomatic();
        return state.withRunId(master, isAutomatic ? status.runId() : "")
                .set(master, isAutomatic && !status.flushesCommits(), Flag.NOT_DURABLE);
    }

    /** Records a possible loss, because its evidence can vanish: the master restarts again, or the replica fails. */
    public static RoleState withPossibleLoss(RegisteredCluster cluster, RoleState state, ClusterView view) {
        return cluster.policy().isAutomatic() && mayHaveLostCommits(cluster, view)
                ? state.with(cluster.master().address(), Flag.NOT_DURABLE)
                : state;
    }
}
