package io.heliograph.failover.preflight;

import io.heliograph.failover.db.client.LoginCheck;
import io.heliograph.failover.model.Checklist;
import io.heliograph.failover.model.Checklist.Need;
import io.heliograph.failover.model.Checklist.State;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.raft.ReplicatedLog;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Builds the {@link Checklist} of a MySQL or MariaDB cluster. Every node tests its own logins; everything else comes
 * from the {@link ReparentPlanner}. It writes nothing to the servers, but the master opens a temporary replication
 * channel, as in a dry run.
 *
 * <p><b>Threads:</b> any; {@link #check} blocks for up to several seconds.
 */
public final class Doctor {

    /** Where the servers and the master of a cluster come from. */
    public enum Origin {
        REGISTERED,
        /**
         * An administrator's request names the servers. The master is the published one, the only writable one, or
         * named, too.
         */
        DECLARED,
        /**
         * As {@link #DECLARED}, but the nodes cannot tell the master. Any server stands in for it, and so is not
         * trusted.
         */
        DECLARED_WITHOUT_MASTER
    }

    private final ReplicatedLog log;
    private final LiveController controller;
    private final LiveController.Settings settings;
    private final Supplier<ReparentPlanner> planners;
    private final String self;
    private final NodeLogins logins;

    Doctor(ReplicatedLog log, LiveController controller, Supplier<ReparentPlanner> planners, Executor threads) {
        this.log = log;
        this.self = log.status().self();
        this.controller = controller;
        this.settings = controller.settings();
        this.planners = planners;
        this.logins = new NodeLogins(log, controller, settings, threads);
    }

    /**
     * Checks a cluster. A failed query is part of the result, and is not thrown.
     *
     * @param cluster must be monitored as MySQL or MariaDB
     * @param origin unless the cluster is registered, the caller must be an administrator, and have added the servers
     *     to the {@link NamedServers}
     * @param includesRebuild whether to check what a rebuild needs even if automatic rebuild is off
     * @param allowedUsers see {@link ReparentPlanner#plan}
     */
    public Checklist check(
            RegisteredCluster cluster, Origin origin, boolean includesRebuild, Set<String> allowedUsers) {
        // one hook serves all clusters, and may be able to copy only MariaDB
        LoginCheck.Rebuilds rebuilds = controller.isConfigured(Hook.REBUILD) && !includesRebuild
                ? LoginCheck.Rebuilds.CLONE_IF_LOADED
                : LoginCheck.Rebuilds.CLONE_IF_SUPPORTED;
        boolean checksRebuild = includesRebuild || cluster.policy().isAutoRebuild();
        Examination exam = new Examination(cluster, origin, checksRebuild ? rebuilds : LoginCheck.Rebuilds.NEVER, self);
        ReparentPlanner planner = planners.get();
        DoctorAccounts accounts = new DoctorAccounts(exam, log);
        accounts.check(logins.ofAllNodes(cluster, origin, exam.rebuilds));
        if (logins.hasLogin() && exam.servers.contains(exam.master)) {
            try (PreflightServers connections = planner.connect(cluster)) {
                new DoctorReplication(exam, connections)
                        .check(settings.replication().apply(cluster.alias()));
                new DoctorSettings(exam, connections).check(Divergence.of(cluster, planner.view(cluster, connections)));
                new DoctorOperations(exam, connections, controller, planner).check(allowedUsers);
                accounts.describeNewServer(connections);
                if (checksRebuild) {
                    new DoctorRebuilds(exam, connections).check();
                }
            }
        } else {
            String cause = logins.hasLogin()
                    ? "the master " + exam.master + " is not monitored"
                    : "the node that responded has no login";
            exam.add(null, Need.SWITCHOVER, State.UNKNOWN, "the servers were not checked: " + cause);
            exam.servers.forEach(server -> exam.needs(server).gaps.add(cause));
            exam.newServer.gaps.add(cause);
        }
        return exam.result();
    }
}
