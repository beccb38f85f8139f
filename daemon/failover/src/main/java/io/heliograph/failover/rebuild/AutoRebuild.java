package io.heliograph.failover.rebuild;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Objects;

/**
 * Decides which servers the leader may rebuild without an operator: a master that a lossless failover has
 * replaced, and that no client has written to since. Its errant transactions are commits that never got their semi-sync
 * ACK. Evidence that it has released such commits rules the rebuild out; see {@link NoLossProof}.
 *
 * <p>The same applies to a replica whose extra transactions all came from such a master.
 */
public final class AutoRebuild {

    private static final int MAX_ATTEMPTS = 2;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private AutoRebuild() {}

    /** Whether the policy allows the leader to erase these errant transactions, after it has saved them. */
    static boolean covers(RegisteredCluster cluster, HostPort server, GtidSet errant) {
        NoLossProof proof = cluster.roles().of(server).noLossProof();
        String covered = proof instanceof NoLossProof.Fenced fenced
                ? fenced.fencedGtids()
                : proof instanceof NoLossProof.Shared shared ? shared.coveredGtids() : "";
        return cluster.policy().isAutoRebuild() && GtidSet.parse(covered).contains(errant);
    }

    /** Whether an automatic rebuild is allowed, or only waits for the finding of the old master. */
    public static boolean isExpected(RegisteredCluster cluster, HostPort server) {
        ServerState recorded = cluster.roles().of(server);
        return recorded.noLossProof() instanceof NoLossProof.Shared shared
                ? !recorded.isDiverged()
                        || shared.coveredGtids().isEmpty()
                        || hasOnlyCoveredTransactions(cluster, server)
                : recorded.hasUnrefutedNoLossProof();
    }

    private static boolean hasOnlyCoveredTransactions(RegisteredCluster cluster, HostPort server) {
        ServerState recorded = cluster.roles().of(server);
        GtidSet extra = GtidSet.parse(recorded.verdict().gtids());
        return recorded.isDiverged() && !extra.isEmpty() && covers(cluster, server, extra);
    }

    /**
     * Returns the number of the attempt that is due, counted from 1; 0 for none.
     *
     * @param millis the wall clock, in milliseconds since 1970
     */
    static int dueAttempt(RegisteredCluster cluster, HostPort server, long millis) {
        RoleState roles = cluster.roles();
        boolean cannotRejoin = (roles.of(server).noLossProof() instanceof NoLossProof.Fenced
                        || hasOnlyCoveredTransactions(cluster, server))
                && (roles.of(server).isDiverged() || roles.of(server).needsPurged());
        if (!cluster.policy().isAutoRebuild()) {
            return 0;
        } else if (hasNoUnfinishedRebuild(roles, server)) {
            return cannotRejoin ? 1 : 0;
        }
        Rebuild last = Objects.requireNonNull(roles.of(server).rebuild());
        boolean mayRetry = last.phase() == Rebuild.Phase.FAILED
                && last.plan().isAutomatic()
                && last.plan().automaticAttempt() < MAX_ATTEMPTS
                // the previous leader's clock may have been ahead
                && Math.abs(millis - last.lastStep().time()) >= RETRY_DELAY.toMillis();
        return mayRetry && (cannotRejoin || roles.of(server).isIncomplete())
                ? last.plan().automaticAttempt() + 1
                : 0;
    }

    /**
     * Whether a healthy replica, or else a master that {@link #mayCopyMaster may be copied}, has the release series of
     * this server. Any release counts while the server is down.
     *
     * @param view this node's own reads or probes, because only those have the release
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static boolean hasDonor(RegisteredCluster cluster, ClusterView view, HostPort server, long millis) {
        ProbeResult recipient = view.actual(server);
        Candidates replicas = Candidates.forSwitchover(cluster, view, millis);
        return view.reachable().stream()
                .filter(donor -> donor.equals(cluster.master().address())
                        ? mayCopyMaster(cluster, view, server)
                        : replicas.canBeCopied(donor))
                .map(donor -> view.get(donor).server().flavor())
                .anyMatch(donor ->
                        !recipient.isReachable() || recipient.server().flavor().acceptsCopyOf(donor, false));
    }

    /** Whether a third server keeps a copy of the data, if only a diverged one, while this one is erased. */
    static boolean mayCopyMaster(RegisteredCluster cluster, ClusterView view, HostPort server) {
        HostPort master = cluster.master().address();
        RoleState roles = cluster.roles();
        return view.reachable().stream()
                .filter(other -> !other.equals(master) && !other.equals(server))
                .filter(other -> !roles.isOutOfService(other)
                        && roles.runningRebuild(other).isEmpty())
                .map(other -> view.get(other).server())
                .anyMatch(copy -> !copy.executed().isEmpty()
                        && !Replicas.isFromOtherCluster(
                                roles, copy, view.get(master).server()));
    }

    /** Whether the server's last rebuild, if it has had one, has completed. */
    public static boolean hasNoUnfinishedRebuild(RoleState roles, HostPort server) {
        Rebuild last = roles.of(server).rebuild();
        return last == null || last.phase() == Rebuild.Phase.COMPLETED;
    }
}
