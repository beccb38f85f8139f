package io.heliograph.failover.roles;

import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.UnsafeText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;

/**
 * Repairs the errant transactions that a replica has committed itself, after {@code heliograph unsafe accept-data}. No
 * row changes on any server.
 *
 * <ol>
 *   <li>The command records the accepted GTIDs in the verdict, which stays diverged.
 *   <li>The master runs {@link Operation.InjectEmptyTransactions}. A MariaDB replica may also need
 *       {@link Operation.StartApplierPast}.
 *   <li>When the reads show that, the verdict becomes consistent. Any other difference cancels the repair instead.
 * </ol>
 *
 * <p>Each step follows from the log and the reads alone, so any leader continues, with any master.
 *
 * <p>A change of the GTIDs or a restore of the group cancels the acceptance. On MariaDB, one compound statement turns
 * {@code gtid_strict_mode} off and on, and the server finishes it even if the leader crashes. If the operator kills
 * that statement, the mode stays off until the server restarts.
 */
public final class ErrantRepair {

    /** Limits the empty transactions that a hostile replica can make its master commit. */
    private static final int MAX_COMMITS = 10_000;

    private static final int COMMITS_PER_ROUND = 10;

    private final RegisteredCluster cluster;
    private final ClusterView view;
    private final HostPort server;
    private final ServerState recorded;
    private final ServerStatus replica;
    private final ServerStatus master;
    private final Divergence divergence;
    private final Divergence.Difference difference;

    /** @param server one of the servers of a monitored MySQL or MariaDB cluster */
    public ErrantRepair(RegisteredCluster cluster, ClusterView view, HostPort server) {
        this.cluster = cluster;
        this.view = view;
        this.server = server;
        this.recorded = cluster.roles().of(server);
        this.replica = view.get(server).server();
        this.master = view.get(cluster.master().address()).server();
        this.divergence = Divergence.of(cluster, view);
        this.difference = divergence.differenceOf(server);
    }

    /** The transactions that the operator would accept. On MariaDB, not every number in the set need exist. */
    public GtidSet gtids() {
        return difference.extra().compacted();
    }

    /** Identifies the {@link #gtids} between a dry run and the command; on MariaDB, by the last GTID of each origin. */
    public String expectation() {
        return isMySql() ? gtids().toString() : String.join(",", gtids().singleGtids(flavor(), MAX_COMMITS));
    }

    /** Whether a repair has begun, or the next comparison would find the errant transactions again. */
    public boolean isNeeded() {
        return !difference.errant().isEmpty() || recorded.awaitsRepair();
    }

    /** Why the leader cannot repair the server now, as a clause about it; empty if it can. */
    public Optional<String> blocker() {
        if (recorded.isReplaced()) {
            return Optional.of(UnsafeText.IS_REPLACED);
        } else if (!canCompare()
                || !Replicas.isDownstreamOf(server, cluster.master().address(), view)) {
            return Optional.of(UnsafeText.HAS_NO_WORKING_MASTER);
        } else if (!differsOnlyByOwnWrites()) {
            return Optional.of(UnsafeText.DIFFERS_OTHERWISE);
        } else if (!replica.isReplicating() && !isOutOfOrder()) {
            return Optional.of(UnsafeText.DOES_NOT_REPLICATE);
        }
        int commits = gtids().singleGtids(flavor(), MAX_COMMITS + 1).size();
        return commits == 0 || commits > MAX_COMMITS || !gtids().abridged().contains(gtids())
                ? Optional.of(UnsafeText.hasTooMany(MAX_COMMITS))
                : Optional.empty();
    }

    /** The unreachable MariaDB replicas, which this server would send its errant transactions after a promotion. */
    public List<HostPort> exposedReplicas() {
        return view.servers().keySet().stream()
                .filter(other -> !isMySql() && !view.isReachable(other))
                .toList();
    }

    private boolean canCompare() {
        return divergence.isComparable(server) && !cluster.isChangingMaster();
    }

    /** An empty transaction with another server's GTID would make the cluster skip that server's real transaction. */
    private boolean differsOnlyByOwnWrites() {
        return replica.everOriginated().contains(gtids())
                && difference.skipped().isEmpty()
                && !divergence.verdictOf(server).hasUnknownData()
                && !cluster.roles().isOutOfService(server)
                && master.sources().stream()
                        .allMatch(source -> gtids().of(source.id()).isEmpty())
                && cluster.servers().stream()
                        .filter(other -> !other.equals(server) && !view.isSecondAddress(other))
                        .allMatch(other -> gtids().of(divergence.idOf(other)).isEmpty());
    }

    /** The state whose commit begins a repair that has no {@link #blocker}. */
    public RoleState begun() {
        GtidSet accepted = gtids();
        RoleState next = cluster.roles();
        for (HostPort absent : next.all(ServerState::isUnchecked)) {
            // it will receive these GTIDs from the master
            next = next.with(
                    absent,
                    its -> its.withSuspectGtids(GtidSet.parse(its.verdict().gtids())
                            .subtract(accepted)
                            .toString()));
        }
        Verdict verdict = new Verdict.Diverged(Verdict.Cause.ACCEPTED_TRANSACTIONS, accepted.toString());
        return next.with(server, its -> its.with(verdict));
    }

    /** Finishes or cancels a repair that has begun, if that is due. */
    RoleState withProgress(RoleState next) {
        if (!canCompare() || !next.of(server).awaitsRepair()) {
            return next;
        } else if (!gtids().toString().equals(recorded.verdict().gtids()) || !differsOnlyByOwnWrites()) {
            return next.with(
                    server, its -> its.with(divergence.verdictOf(server).withoutRepair()));
        }
        String accepted =
                divergence.acceptedGtids(server).union(gtids()).abridged().toString();
        return uncovered().isEmpty()
                ? next.with(server, its -> its.withId(replica.id(), accepted).with(Verdict.CONSISTENT))
                : next;
    }

    /** The next operation on the master. Call only if {@link #withProgress} has changed nothing. */
    List<Action> onMaster() {
        // on MariaDB, any transaction that is on its way to the replica serves as the marker
        GtidSet due = isMySql()
                ? uncovered()
                : uncovered().outsideDomainsOf(master.position().subtract(replica.executed()));
        return due.isEmpty() || blocker().isPresent()
                ? List.of()
                : Action.run(
                        cluster.master().address(),
                        new Operation.InjectEmptyTransactions(due.singleGtids(flavor(), COMMITS_PER_ROUND)));
    }

    /** As {@link #onMaster}, for the replica. */
    List<Action> onReplica() {
        return isOutOfOrder() && blocker().isEmpty()
                ? Action.run(server, new Operation.StartApplierPast(uncovered().singleGtids(flavor(), MAX_COMMITS)))
                : List.of();
    }

    private GtidSet uncovered() {
        return gtids().intersection(replica.position()).subtract(master.executed());
    }

    private boolean isOutOfOrder() {
        return replica.sources().stream().anyMatch(ServerStatus.Source::isOutOfOrder);
    }

    private boolean isMySql() {
        return flavor().hasUniqueId();
    }

    /** Derived from a server id, because the probes of other nodes have no version. */
    private Flavor flavor() {
        return Flavor.ofId(divergence.hasLiveMaster() ? master.id() : replica.id());
    }
}
