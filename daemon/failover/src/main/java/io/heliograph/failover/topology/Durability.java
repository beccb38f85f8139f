package io.heliograph.failover.topology;

import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.MasterState.LostCommits;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Objects;
import java.util.Optional;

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
     * recovery. During a switchover, the new process must also flush its commits.
     *
     * @return false if the master is unreachable
     */
    public static boolean mayHaveLostCommits(RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        ServerStatus status = view.get(master).server();
        if (!hasRestarted(cluster, view)) {
            return false;
        }
        // the log can have missed a late change of the settings, and only a failover can report that doubt
        boolean judgesByNewProcess = !hasRecordedSettings(cluster) || hasRestartedDuringSwitchover(cluster, view);
        return !cluster.roles().master().isDurable()
                || (judgesByNewProcess
                        && new Prerequisites(cluster, view).rulesOut(Prerequisite.Use.RESUMPTION, master))
                || status.truncatesAfterCrash()
                || wasWritableAfterLoss(cluster)
                || holderOfLostCommits(cluster, view).isPresent();
    }

    /** Whether the master has restarted, and may lack transactions that it had sent, even unacknowledged ones. */
    public static boolean mayReuseGtids(RegisteredCluster cluster, ClusterView view) {
        ProbeResult master = view.get(cluster.master().address());
        if (!hasRecordedSettings(cluster)) {
            return hasRestartedWritable(cluster, view) && mayHaveLostCommits(cluster, view);
        }
        return hasRestarted(cluster, view)
                && (mayHaveLostCommits(cluster, view)
                        || !master.server().hasLogged(master.history().written().originated()));
    }

    /**
     * Whether the log shows that the master {@link #hasRestartedWritable} after a possible loss. It can then have
     * acknowledged writes that a comparison of GTIDs does not find.
     */
    public static boolean wasWritableAfterLoss(RegisteredCluster cluster) {
        LostCommits lost = cluster.roles().master().lostCommits();
        return lost != null && lost.possibleHolders().contains(cluster.master().address());
    }

    /** Whether a restart of the master keeps its commits, by the log and by its last known settings. */
    public static boolean isDurable(RegisteredCluster cluster, ClusterView view) {
        return cluster.roles().master().isDurable()
                && !new Prerequisites(cluster, view)
                        .rulesOut(Prerequisite.Use.RESUMPTION, cluster.master().address());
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

    /** Whether the old master of a running switchover is still published, and the probes show that it has restarted. */
    public static boolean hasRestartedDuringSwitchover(RegisteredCluster cluster, ClusterView view) {
        Reparent running = cluster.reparentOrNull();
        if (running == null
                || running.isFailover()
                || !running.from().equals(cluster.master().address())) {
            return false;
        }
        ProbeResult master = view.get(running.from());
        String lastWritable = master.history().written().runId();
        return master.isReachable()
                && !lastWritable.isEmpty()
                && !lastWritable.equals(master.server().runId());
    }

    /**
     * Whether the master has restarted writable during its failover. The stores still name it, so new writes soon
     * reuse the GTIDs of any commits that it has lost.
     */
    public static boolean hasRestartedWritable(RegisteredCluster cluster, ClusterView view) {
        return cluster.isDemoting()
                && Objects.requireNonNull(cluster.reparentOrNull()).isFailover()
                && hasRestarted(cluster, view)
                && view.get(cluster.master().address()).writable();
    }

    /**
     * A reachable server that has received transactions from the master which that master now lacks. Disks can lose
     * flushed writes, too. Transactions that the server's verdict lists are an earlier loss, and do not count.
     *
     * @return empty for a writable master, unless it {@link #hasRestartedWritable}
     */
    public static Optional<HostPort> holderOfLostCommits(RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        ServerStatus status = view.get(master).server();
        if (!view.isReachable(master) || (status.isWritable() && !hasRestartedWritable(cluster, view))) {
            return Optional.empty();
        }
        boolean hasRestartedReadOnly = hasRestarted(cluster, view) && !status.isWritable();
        return view.reachable().stream()
                // a connected replica can seem ahead of a master that has just written, because that status is older
                .filter(server -> hasRestartedReadOnly || !master.equals(Replicas.topOf(server, view)))
                .filter(server -> {
                    ServerStatus replica = view.get(server).server();
                    Verdict verdict = cluster.roles().of(server).verdict();
                    return !replica.id().equals(status.id())
                            && !verdict.hasUnknownData()
                            && !status.hasLogged(status.ownMissingFrom(
                                    replica.retrieved().subtract(GtidSet.parse(verdict.gtids()))));
                })
                .findFirst();
    }

    /** Records the process that accepts writes as the master, or is about to, and whether it flushes its commits. */
    public static RoleState withMasterProcess(
            RegisteredCluster cluster, RoleState state, HostPort master, ServerStatus status) {
        boolean isAutomatic = cluster.policy().isAutomatic();
        return state.with(master, its -> its.withRunId(isAutomatic ? status.runId() : ""))
                .withMasterState(its -> its.withDurable(!isAutomatic || status.flushesCommits()));
    }

    /**
     * Records a possible loss, because its evidence can vanish: the master restarts again, or the replica fails. Also
     * records that a master which awaits its demotion does not flush its commits.
     */
    public static RoleState withPossibleLoss(RegisteredCluster cluster, RoleState state, ClusterView view) {
        ProbeResult master = view.get(cluster.master().address());
        boolean commitsWithoutFlushing =
                master.writable() && !master.server().flushesCommits() && !hasRestarted(cluster, view);
        return cluster.policy().isAutomatic() && (commitsWithoutFlushing || mayHaveLostCommits(cluster, view))
                ? state.withMasterState(its -> its.withDurable(false))
                : state;
    }
}
