package io.heliograph.failover.roles;

import io.heliograph.command.failover.MasterState.LostCommits;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Durability;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Records the verdicts of {@link Divergence} in the {@link RoleState}, and the GTIDs that are suspect on servers which
 * cannot be compared.
 *
 * <p>A diverged verdict is permanent, so the master must have been read last. The reads of one round run in parallel.
 * Therefore the difference must also show between the server's previous locked read and this round's read of the
 * master.
 */
public final class Verdicts {

    private final RegisteredCluster cluster;
    private final ClusterView view;
    private final RoleMemory memory;
    private final HostPort master;
    private final Divergence divergence;

    Verdicts(RegisteredCluster cluster, ClusterView view, RoleMemory memory) {
        this.cluster = cluster;
        this.view = view;
        this.memory = memory;
        this.master = cluster.master().address();
        this.divergence = Divergence.of(cluster, view);
    }

    /** The cluster's state, with what this round has to record. */
    RoleState next(long millis) {
        RoleState next = withLostCommits(cluster.roles());
        if (!mayRecord()) {
            return next;
        }
        boolean hasMasterReusedId = false;
        for (HostPort server : view.reachable()) {
            Verdict verdict = divergence.verdictOf(server);
            if (isNewDivergence(server, verdict)) {
                if (!isConfirmed(server)) {
                    continue;
                }
                // a diverged old master has accepted GTIDs, too, which a later master may not list
                next = divergence.withSuspectOnUnreachable(
                        withId(next, server, divergence).with(server, its -> its.with(verdict)),
                        divergence.differenceOf(server).errant());
                hasMasterReusedId |= isPredecessorWithSameId(server);
            } else if (verdict instanceof Verdict.Consistent && next.of(server).isUnchecked()) {
                next = withId(next, server, divergence).with(server, its -> its.with(verdict));
            }
            next = divergence.hasRecordedId(server) ? next : withId(next, server, divergence);
        }
        next = withIdsOfUncompared(next);
        return withResumedMaster(hasMasterReusedId ? withDuplicateIdOnReplicas(next) : next, master, millis);
    }

    /**
     * Updates the accepted GTIDs of the servers that no comparison will make consistent now. After a promotion by
     * another tool, those of the old master, and of any server with its id, are out of date. A server with the master's
     * id is left out, because its accepted GTIDs would change with every write.
     */
    private RoleState withIdsOfUncompared(RoleState state) {
        RoleState next = state;
        for (HostPort server : view.servers().keySet()) {
            ServerState recorded = cluster.roles().of(server);
            String id = recorded.identity().id();
            boolean isUncompared =
                    recorded.verdict().hasUnknownData() || (recorded.isUnchecked() && !view.isReachable(server));
            if (isUncompared && !id.isEmpty() && !id.equals(divergence.idOf(master))) {
                next = withId(next, server, divergence);
            }
        }
        return next;
    }

    /** Whether a difference has shown that the log does not have yet, so that another round must confirm it. */
    boolean awaitsConfirmation() {
        return view.basis() == ClusterView.Basis.LOCKED_READS
                && mayRecord()
                && view.reachable().stream().anyMatch(server -> isNewDivergence(server, divergence.verdictOf(server)));
    }

    private boolean mayRecord() {
        return divergence.hasLiveMaster() && !cluster.isChangingMaster();
    }

    /** Further errant transactions are no news: a client that keeps writing would cause a commit in every round. */
    private boolean isNewDivergence(HostPort server, Verdict verdict) {
        ServerState recorded = cluster.roles().of(server);
        return verdict instanceof Verdict.Diverged
                && (!recorded.isDiverged()
                        || verdict.hasUnknownData() != recorded.verdict().hasUnknownData())
                && !mayBeBelowUnpublishedMaster(server);
    }

    /** Whether this is the old master, and its successor was published with its id before the log could record that. */
    private boolean isPredecessorWithSameId(HostPort server) {
        Tenure.FormerMaster former = cluster.formerMaster();
        ServerState recorded = cluster.roles().of(server);
        return former != null
                && former.address().equals(server)
                && recorded.isUnchecked()
                && recorded.identity().id().equals(divergence.idOf(master));
    }

    /** As in {@link RoleState#withMaster}: both masters have issued the same GTIDs. */
    private RoleState withDuplicateIdOnReplicas(RoleState state) {
        RoleState next = state;
        for (HostPort server : view.servers().keySet()) {
            next = server.equals(master) ? next : next.with(server, ServerState::withDuplicateId);
        }
        return next;
    }

    /** An operator may have promoted the top of this server's chain, and be about to publish it. */
    private boolean mayBeBelowUnpublishedMaster(HostPort server) {
        HostPort top = Replicas.topOf(server, view);
        return !top.equals(master) && (!view.isReachable(top) || Replicas.isPromoted(view.get(top)));
    }

    /** True for probes: their result only starts a round of locked reads, and is never committed. */
    private boolean isConfirmed(HostPort server) {
        if (view.basis() != ClusterView.Basis.LOCKED_READS) {
            return true;
        }
        ServerStatus earlier = memory.previousRead(server);
        ClusterView masterLast = view.map((each, read) -> each.equals(server) ? read.withStatus(earlier) : read);
        return earlier.isSameRun(view.get(server).server())
                && !Divergence.of(cluster, masterLast).differenceOf(server).isEmpty();
    }

    private static RoleState withId(RoleState state, HostPort server, Divergence divergence) {
        return state.with(
                server,
                its -> its.withId(
                        divergence.idOf(server),
                        divergence.acceptedGtids(server).toString()));
    }

    // ---- a master that may have lost commits

    /** Notes which servers may have commits that the master lost in a restart, before it reuses their GTIDs. */
    private RoleState withLostCommits(RoleState state) {
        if (!Durability.mayReuseGtids(cluster, view)) {
            return state;
        }
        ServerStatus status = view.get(master).server();
        LostCommits before = Objects.requireNonNullElse(state.master().lostCommits(), new LostCommits("", List.of()));
        GtidSet gtids = status.allTransactions()
                .unusedBy(status.id())
                .union(GtidSet.parse(before.reusableGtids()))
                .abridged();
        boolean isNewLoss = !GtidSet.parse(before.reusableGtids()).contains(gtids);
        List<HostPort> holders = new ArrayList<>();
        for (HostPort server : view.servers().keySet()) {
            boolean wasHolder = before.possibleHolders().contains(server);
            boolean hasAny =
                    !view.get(server).server().retrieved().intersection(gtids).isEmpty();
            // a master refuses a replica that is ahead of it, so a connected replica has only newer commits
            boolean isConnected = Replicas.topOf(server, view).equals(master);
            if (server.equals(master)) {
                if (wasHolder || Durability.hasRestartedWritable(cluster, view)) {
                    holders.add(server);
                }
            } else if (view.isReachable(server) ? hasAny && (wasHolder || !isConnected) : wasHolder || isNewLoss) {
                holders.add(server);
            }
        }
        return state.withMasterState(its -> its.withLostCommits(new LostCommits(gtids.toString(), holders)));
    }

    /**
     * The master accepts writes again, or is about to. Its lost commits become suspect on their possible holders.
     *
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static RoleState withResumedMaster(RoleState state, HostPort master, long millis) {
        LostCommits lost = state.master().lostCommits();
        if (lost == null) {
            return state;
        }
        RoleState next = state.withMasterState(its -> its.withLostCommits(null));
        for (HostPort server : lost.possibleHolders()) {
            if (server.equals(master)) {
                continue;
            }
            next = next.with(server, its -> Divergence.withSuspect(its, GtidSet.parse(lost.reusableGtids())))
                    .withEndedRebuild(server, new Step(millis, Step.Type.FAILED, RebuildText.MASTER_HAS_LOST));
        }
        return next;
    }

    // ---- a new master

    /**
     * Marks the candidate of a failover as diverged if it has the master's id. Otherwise, marks each unreachable server
     * that has the candidate's id. Once the operator has corrected a duplicate id, no comparison finds the writes that
     * it has hidden. Call this before {@link RoleState#withMaster}.
     */
    public static RoleState withDuplicateIdOf(
            RoleState state, RegisteredCluster cluster, ClusterView view, HostPort candidate) {
        Divergence divergence = Divergence.of(cluster, view);
        if (divergence.differenceOf(candidate).hasIdOfMaster()) {
            return state.with(candidate, ServerState::withDuplicateId);
        }
        RoleState next = state;
        for (HostPort twin : new Prerequisites(cluster, view).twinsOf(candidate)) {
            next = view.isReachable(twin) ? next : next.with(twin, ServerState::withDuplicateId);
        }
        return next;
    }

    /** A switchover loses nothing, so that every server keeps its verdict. The old master's writes are accepted. */
    public static RoleState afterSwitchover(
            RoleState state, RegisteredCluster cluster, ClusterView view, HostPort candidate) {
        return withIds(state, view, Divergence.against(candidate, cluster, view));
    }

    /**
     * Compares each server with the candidate of a failover. A server that cannot be compared becomes unchecked.
     *
     * @param cluster still has the old master
     * @param lost the transactions that the failover is known to leave behind
     */
    public static RoleState afterFailover(
            RoleState state, RegisteredCluster cluster, ClusterView view, HostPort candidate, GtidSet lost) {
        Divergence divergence = Divergence.against(candidate, cluster, view);
        HostPort old = cluster.master().address();
        // A durable master shows what it had sent when it returns. Another one may forget that, and reuse the GTIDs.
        GtidSet suspect =
                Durability.isDurable(cluster, view) || divergence.idOf(old).isEmpty()
                        ? lost
                        : lost.union(view.get(candidate)
                                .server()
                                .withoutRelayLog()
                                .allTransactions()
                                .unusedBy(divergence.idOf(old)));
        // Only a forced failover promotes a diverged server. Elsewhere, its errant GTIDs stand for other transactions.
        // Whatever its verdict, a candidate will reuse the GTIDs of any transactions of its own that it has lost.
        ServerState promoted = cluster.roles().of(candidate);
        ServerStatus status = view.get(candidate).server();
        GtidSet ambiguous = status.ownMissingFrom(
                        GtidSet.parse(promoted.identity().acceptedGtids()))
                .union(promoted.isDiverged() ? Divergence.suspectOn(promoted, status) : GtidSet.NONE);
        RoleState next = withIds(state, view, divergence);
        for (HostPort server : view.servers().keySet()) {
            if (!server.equals(candidate)) {
                // see RoleState.withMaster; no comparison may undo that verdict
                boolean isDivergedByPromotion = state.of(server).verdict().hasUnknownData()
                        && !cluster.roles().of(server).verdict().hasUnknownData();
                next = next.with(
                        server,
                        its -> divergence.isComparable(server) && !isDivergedByPromotion
                                ? its.with(divergence.verdictOf(server))
                                : Divergence.withSuspect(its, suspect));
                GtidSet held = view.isReachable(server)
                        ? ambiguous.intersection(view.get(server).server().allTransactions())
                        : ambiguous;
                next = held.isEmpty() ? next : next.with(server, its -> Divergence.withSuspect(its, held));
                // a divergence that the log has already was made suspect when it was found
                next = state.of(server).isDiverged()
                        ? next
                        : divergence.withSuspectOnUnreachable(
                                next, divergence.differenceOf(server).errant());
            }
        }
        // The old master does not say at which GTID its new writes began.
        GtidSet reused = view.get(candidate).server().allTransactions().of(divergence.idOf(old));
        return Durability.wasWritableAfterLoss(cluster)
                ? next.with(old, its -> Divergence.withSuspect(its, reused))
                : next;
    }

    private static RoleState withIds(RoleState state, ClusterView view, Divergence divergence) {
        RoleState next = state;
        for (HostPort server : view.servers().keySet()) {
            next = divergence.idOf(server).isEmpty() ? next : withId(next, server, divergence);
        }
        return next;
    }
}
