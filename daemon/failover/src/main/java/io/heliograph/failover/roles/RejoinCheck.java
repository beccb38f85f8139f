package io.heliograph.failover.roles;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.DivergenceText;
import io.heliograph.failover.explain.PreflightText;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Optional;

/**
 * Decides whether {@code heliograph rejoin} may attach a server. {@link Roles} attaches it, and compares the GTID sets
 * again.
 */
public final class RejoinCheck {

    private RejoinCheck() {}

    /**
     * Returns why the server cannot rejoin; empty if it can.
     *
     * @param view the servers as just read
     * @param server one of the monitored servers
     */
    public static Optional<Blocker> blocker(RegisteredCluster cluster, ClusterView view, HostPort server) {
        HostPort master = cluster.master().address();
        ProbeResult probe = view.get(server);
        ServerStatus status = probe.server();
        if (server.equals(master)) {
            return blocker(Kind.INVALID_CANDIDATE, server, ServerClauses.IS_MASTER);
        } else if (cluster.roles().isOutOfService(server)) {
            return blocker(Kind.OUT_OF_SERVICE, server, RebuildText.cannotRejoin(cluster, server));
        } else if (cluster.isChangingMaster()) {
            return Optional.of(new Blocker(Kind.OPERATION_RUNNING, ReadinessText.REPARENT_RUNNING));
        } else if (!view.get(master).writable()) {
            return blocker(
                    view.isReachable(master) ? Kind.MASTER_READ_ONLY : Kind.UNREACHABLE_MASTER,
                    master,
                    ServerClauses.MASTER_NOT_WRITABLE);
        } else if (probe.state() == ProbeResult.State.OTHER_IDENTITY) {
            return Optional.of(new Blocker(
                    Kind.DATA_CHANGED,
                    server,
                    PreflightText.mustAcceptFirst(server),
                    Advice.acceptData(cluster.alias(), server)));
        } else if (!probe.isReachable()) {
            return blocker(Kind.ofUnreadable(probe), server, ServerClauses.cannotBeProbed(probe.note()));
        } else if (probe.writable()) {
            return Optional.of(
                    new Blocker(Kind.SPLIT_BRAIN, server, PreflightText.writable(server), Advice.makeReadOnly(server)));
        } else if (probe.isConnected()) {
            return blocker(Kind.WRONG_SOURCE, server, ServerClauses.alreadyReplicates(probe.source()));
        } else if (!status.replicationBlockers().isEmpty()) {
            return blocker(
                    Kind.REPLICATION_SETTINGS,
                    server,
                    status.replicationBlockers().get(0));
        }
        Divergence.Difference difference = Divergence.of(cluster, view).differenceOf(server);
        GtidSet errant = difference.errant();
        if (!errant.isEmpty()) {
            return blocker(
                    Kind.ERRANT_TRANSACTIONS,
                    server,
                    ServerClauses.cannotRejoin(master, DivergenceText.gtids(status, errant)));
        }
        Remedy accept = Advice.rebuild(cluster.alias(), server).or(Advice.acceptData(cluster.alias(), server));
        if (!difference.suspect().isEmpty()
                || cluster.roles().of(server).verdict().hasUnknownData()) {
            return Optional.of(new Blocker(
                    Kind.ERRANT_TRANSACTIONS, server, server + " " + DivergenceText.MUST_BE_ACCEPTED, accept));
        }
        GtidSet own = difference.skipped();
        return own.isEmpty()
                ? Optional.empty()
                : Optional.of(new Blocker(
                        Kind.ERRANT_TRANSACTIONS,
                        server,
                        server + " " + ServerClauses.wouldSkipOwnTransactions(own),
                        Advice.rebuild(cluster.alias(), server)));
    }

    /** Whether the server replicates from the master already, so that a rejoin would change nothing. */
    public static boolean isUnnecessary(RegisteredCluster cluster, ClusterView view, HostPort server) {
        ProbeResult probe = view.get(server);
        return cluster.master().address().equals(probe.source())
                && !cluster.roles().isOutOfService(server)
                && probe.receiving()
                && probe.server().isReplicating();
    }

    /**
     * Whether the rejoin waits for the end of a pause or maintenance. They postpone the repointing, but not the start
     * of threads that the operator has asked for. Both times are in milliseconds since 1970.
     */
    public static boolean isPostponed(
            RegisteredCluster cluster, ClusterView view, HostPort server, long pausedUntil, long now) {
        return !cluster.master().address().equals(view.get(server).source())
                && (pausedUntil > now || cluster.isInMaintenance(server, now));
    }

    private static Optional<Blocker> blocker(Kind kind, HostPort server, String text) {
        return Optional.of(Blocker.about(kind, server, text));
    }
}
