package io.heliograph.failover.roles;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.RoleState.Protection;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Absence;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Operation.Acks;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.topology.AckSenders;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The part of {@link Roles} that keeps the invariant of {@link RoleState}, and keeps commits flowing. Patroni's
 * synchronous mode orders its changes in the same way.
 *
 * <ul>
 *   <li><b>Enter:</b> the log first, the ACKs second.
 *   <li><b>Leave:</b> first a proof that the server sends no more ACKs; then enough other semi-sync replicas receive a
 *       marker transaction that was written after that proof; the log last. So no server leaves while the master is
 *       unreachable.
 *   <li><b>Commit alone:</b> the log first, then semi-sync goes off. The master's own timeout stays a day, so that a
 *       master which the leader cannot reach always blocks.
 *   <li><b>Protect:</b> semi-sync is enabled, enough semi-sync replicas receive a marker, and with it every earlier
 *       commit; the log last.
 * </ul>
 */
public final class SemiSyncSet {

    /** After this much {@link RoleMemory#activeTimeWithoutAcks}, even a delayed leader lets the master commit alone. */
    private static final Duration REPLICA_START_TIMEOUT = Duration.ofSeconds(10);

    /**
     * What was true before a marker was written, and what its arrival therefore proves.
     *
     * @param version of the {@link RoleState}
     * @param protects whether every later commit waits for the ACKs of semi-sync replicas
     * @param leaving semi-sync replicas that send no ACKs
     */
    record Claim(long version, boolean protects, List<HostPort> leaving) {}

    private final RegisteredCluster cluster;
    private final FailoverPolicy policy;
    private final RoleState state;
    private final ClusterView view;
    private final ClusterView probes;
    private final RoleMemory memory;
    private final Now now;
    private final HostPort master;
    /** The master's status. */
    private final ServerStatus source;

    private final AckSenders senders;

    public SemiSyncSet(RegisteredCluster cluster, ClusterView view, ClusterView probes, RoleMemory memory, Now now) {
        this.cluster = cluster;
        this.policy = cluster.policy();
        this.state = cluster.roles();
        this.view = view;
        this.probes = probes;
        this.memory = memory;
        this.now = now;
        this.master = cluster.master().address();
        this.source = view.get(master).server();
        // a replica that is busy with an operation misses a round, and needs no substitute
        this.senders = AckSenders.of(
                cluster,
                view.map((server, read) -> read.state() == ProbeResult.State.UNREACHABLE ? probes.get(server) : read),
                now.millis());
    }

    // ---- entering

    /**
     * Admits the replicas that are to send ACKs, and those that do so already.
     *
     * @param mayRejoin whether a server that is to be repointed can be repointed now
     */
    RoleState withAdmitted(RoleState current, Predicate<HostPort> mayRejoin) {
        RoleState next = current;
        for (HostPort server : policy.isLossless() ? replicas().toList() : List.<HostPort>of()) {
            ProbeResult replica = view.get(server);
            next = next.with(server, its -> its.isDeclaredStopped() ? its.with(Absence.NONE) : its);
            next = isDirect(server) ? next.with(server, its -> its.withFormerSources(List.of())) : next;
            boolean willReceive = next.of(server).mustRejoin()
                    ? next.of(server).startsReceiver() && mayRejoin.test(server)
                    : isDirect(server) && replica.server().isReplicating();
            if (next.of(server).isInSemiSyncSet()) {
                continue;
            }
            if (isDirect(server) && replica.server().maySendAcks()) {
                // a replica outside the set that sends ACKs can have the only copy of a write: add it, and end the
                // protection
                next = next.with(server, its -> its.inSemiSyncSet(true).withVerified(false))
                        .unprotected();
            } else if (willReceive
                    && shouldSendAcks(server)
                    && isAdmissible(next.of(server), replica)
                    && (!AckSenders.isExcludedNeighbour(cluster, master, server) || !hasRival())) {
                next = next.with(server, its -> its.inSemiSyncSet(true));
            }
        }
        return withoutSpentDeclarations(withoutIrreplaceableRecipients(next));
    }

    /**
     * A semi-sync replica that is to be rebuilt cannot wait for a marker that no other semi-sync replica would receive.
     * The protection ends instead.
     */
    private RoleState withoutIrreplaceableRecipients(RoleState current) {
        RoleState next = current;
        for (HostPort server : state.semiSyncSet()) {
            if (state.isHeldByRebuild(server) && hasStoppedAcks(server) && !isEnough(acknowledging())) {
                next = next.with(server, its -> its.inSemiSyncSet(false)).unprotected();
            }
        }
        return next;
    }

    /**
     * Once the master no longer counts a server that has left the set, its declaration must not explain another client.
     */
    private RoleState withoutSpentDeclarations(RoleState current) {
        RoleState next = current;
        if (source.semiSyncClients() == acknowledging().count()) {
            for (HostPort server : current.all(ServerState::isDeclaredStopped)) {
                next = next.with(server, its -> its.isInSemiSyncSet() ? its : its.with(Absence.NONE));
            }
        }
        return next;
    }

    /** Whether a reachable server could pass on what it acknowledges. */
    public static boolean isAdmissible(ServerState recorded, ProbeResult replica) {
        return !recorded.isDiverged()
                && replica.errant().isEmpty()
                && !recorded.isUnchecked()
                && !Replicas.isPromoted(replica)
                && Candidates.hasUsableRelayLog(replica);
    }

    private boolean shouldSendAcks(HostPort server) {
        // the preferred senders can seem to work, and yet send no ACK, as with a full disk
        boolean lacksAcks = state.protection() == Protection.COMMITTING_ALONE
                || (memory.hasLackedAcksFor(ackTimeout()) && !memory.isLargeTransactionInTransit(now.monotonic()));
        return (lacksAcks ? senders.eligible() : senders.wanted()).contains(server);
    }

    /**
     * What the replica side of semi-sync should be on a server. A semi-sync replica that is to leave keeps its ACKs
     * while the master needs them.
     */
    Acks acks(RoleState current, HostPort server) {
        ServerStatus status = view.get(server).server();
        if (!current.of(server).isInSemiSyncSet()) {
            return Acks.OFF;
        } else if (!status.runId().equals(current.of(server).runId())) {
            return Acks.UNCHANGED; // the log must first learn how the server has started
        } else if (shouldSendAcks(server)) {
            return Acks.ON;
        }
        boolean isAnnounced = state.of(server).startsReceiver(); // see canSpare
        boolean isSpare = status.maySendAcks()
                ? SemiSyncReplicas.hasReplacement(cluster, view, server, now.millis())
                        && isEnough(acknowledging()
                                .filter(this::shouldSendAcks)
                                .filter(other -> isAnnounced || keepsUp(other)))
                : senders.areEnough() || !status.isFitForAcks();
        return isSpare ? Acks.OFF : Acks.ON;
    }

    /**
     * Whether this replica's receiver may restart, because no commit has to wait for it. The lag of the other replicas
     * counts only until the log has announced the restart. Otherwise, a lag near the limit would withdraw each
     * announcement in the next round.
     */
    boolean canSpare(RoleState current, HostPort server) {
        boolean isAnnounced = state.of(server).startsReceiver();
        return !source.isSemiSyncMaster()
                || acknowledging().noneMatch(server::equals)
                // no other replica is meant to send ACKs, as in a pair, so the commits must wait for a moment
                || (senders.wanted().contains(server)
                        && senders.wanted().size() == policy.ackWait().requiredAcks())
                || isEnough(acknowledging()
                        .filter(other -> !other.equals(server)
                                && !current.of(other).startsReceiver()
                                && (isAnnounced || keepsUp(other))));
    }

    // ---- leaving

    /**
     * Whether there is proof that a semi-sync replica sends no ACK until it is admitted again. Silence is none: it may
     * still reach the master. {@link VanishedReplicas} makes the one exception.
     */
    private boolean hasStoppedAcks(HostPort server) {
        ProbeResult actual = view.actual(server);
        if (state.isHeldByRebuild(server) && actual.isReachable()) {
            return actual.source() == null || !actual.server().maySendAcks();
        }
        ProbeResult replica = view.get(server);
        if (replica.isReachable()) {
            return !state.of(server).mustRejoin()
                    && !state.of(server).startsReceiver()
                    && (!isDirect(server) || (!replica.server().maySendAcks() && !shouldSendAcks(server)));
        }
        boolean hasEnded = probes.get(server).state() == ProbeResult.State.REFUSING
                && !state.of(server).startsWithAcks()
                && source.semiSyncClients() == acknowledging().count();
        return hasEnded
                || state.of(server).isDeclaredStopped()
                || (state.of(server).hasVanished()
                        && VanishedReplicas.isBarSettled(cluster, source, memory)
                        && source.semiSyncClients() == acknowledging().count())
                || view.isSecondAddress(server);
    }

    // ---- protection

    /** Adds the change of the protection that is due, or else what the last marker has proven. */
    RoleState withProtection(RoleState next) {
        if (state.protection() == Protection.RELEASING_COMMITS) {
            return hasHungCommits() ? next : next.with(Protection.UNPROTECTED);
        } else if (!policy.isLossless()) {
            boolean canBlock = source.fencingAcks() > 0 || state.master().mustEnableSemiSync();
            return canBlock ? next : next.withMasterState(its -> its.withSemiSyncLeftOn(false));
        } else if (state.protection() == Protection.COMMITTING_ALONE) {
            boolean mayWaitAgain = hasEnoughAcks() && !hasHungCommits() && !memory.hasMarkerJustHung(now.monotonic());
            return mayWaitAgain || policy.isStrict() ? next.with(Protection.UNPROTECTED) : next;
        } else if (!policy.isStrict()
                && (mustCommitAlone()
                        || isSemiSyncOffWithoutReplicas()
                        || isSemiSyncOffForLag()
                        || dependsOnRecipient())) {
            return next.with(Protection.COMMITTING_ALONE);
        } else if (policy.isStrict() && areReceivedCommitsStuck() && mayReleaseCommits()) {
            return next.with(Protection.RELEASING_COMMITS);
        } else if (state.isProtected()
                && (!SemiSyncReplicas.waitsForAcks(source, policy)
                        || (SemiSyncReplicas.hasUnknownClients(cluster, view) && memory.hasHadUnknownClients()))) {
            return next.unprotected();
        }
        return next.equals(state) ? withMarker() : next;
    }

    /** Applies the {@link Claim} once enough of the semi-sync replicas that stay have received its marker. */
    private RoleState withMarker() {
        Claim claim = claim();
        GtidSet marker = memory.marker(claim).orElse(null);
        if (marker == null
                || !isEnough(replicas()
                        .filter(server -> state.of(server).isInSemiSyncSet()
                                && !claim.leaving().contains(server)
                                && view.get(server).server().retrieved().contains(marker)))) {
            return state;
        }
        RoleState next = claim.protects() ? state.with(Protection.PROTECTED) : state;
        for (HostPort server : state.semiSyncSet()) {
            // verify the whole set: those that received the marker have every earlier write
            next = next.with(
                    server,
                    its -> its.withVerified(true).inSemiSyncSet(!claim.leaving().contains(server)));
        }
        return next;
    }

    Claim claim() {
        return new Claim(
                state.version(),
                state.protection() == Protection.UNPROTECTED
                        && SemiSyncReplicas.waitsForAcks(source, policy)
                        && !SemiSyncReplicas.hasUnknownClients(cluster, view),
                state.semiSyncSet().stream().filter(this::hasStoppedAcks).toList());
    }

    // ---- operations on the master

    List<Action> maintainMaster() {
        if (!policy.isLossless()) {
            return List.of();
        }
        boolean hasReplicas = isEnough(acknowledging());
        if (state.protection() == Protection.COMMITTING_ALONE) {
            return source.isSemiSyncMaster() && mayReleaseCommits()
                    ? Action.run(master, new Operation.SetSemiSync(false))
                    : poll(hasReplicas);
        }
        if (!SemiSyncReplicas.waitsForAcks(source, policy)
                || !source.failoverWarnings().isEmpty()) {
            // a strict master waits for replicas that are down, cut off or behind, but first lets them enable their
            // ACKs
            boolean enablesWithoutAcks = policy.isStrict() && replicas().noneMatch(this::isAboutToSendAcks);

            return hasEnoughAcks() || enablesWithoutAcks
                    ? Action.run(
                            master,
                            new Operation.ConfigureMaster(
                                    policy.ackWait().requiredAcks(),
                                    policy.ackWait().timeoutMillis()))
                    : poll(hasReplicas);
        }
        if (hasHungCommits()) {
            return poll(hasReplicas);
        }
        Claim claim = claim();
        boolean needsMarker = claim.protects()
                || !claim.leaving().isEmpty()
                || !state.all(ServerState::isUnverified).isEmpty();
        return needsMarker && hasEnoughAcks() && memory.marker(claim).isEmpty()
                ? Action.run(master, new Operation.WriteMarker())
                : poll(needsMarker && hasReplicas);
    }

    private boolean isAboutToSendAcks(HostPort server) {
        ProbeResult replica = view.get(server);
        return state.of(server).isInSemiSyncSet()
                && replica.isReachable()
                && !state.of(server).needsPurged()
                && (state.of(server).startsReceiver()
                        || (replica.isConnected() && !replica.server().maySendAcks()));
    }

    /**
     * Ends commits that wait although the replicas have them, without letting any other commit return with one copy.
     * Replicas never acknowledge what they received before their ACKs were enabled.
     */
    List<Action> releaseCommits() {
        ProbeResult current = view.get(master);
        if (state.protection() != Protection.RELEASING_COMMITS || !current.isReachable() || !mayReleaseCommits()) {
            return List.of();
        }
        if (current.writable()) {
            return Action.run(master, new Operation.Fence());
        }
        // a master that has restarted meanwhile may have lost transactions, and needs a failover
        return current.source() == null
                        && source.runId().equals(state.of(master).runId())
                ? Action.run(
                        master,
                        new Operation.Promote(
                                policy.ackWait().requiredAcks(),
                                policy.ackWait().timeoutMillis()))
                : List.of();
    }

    private static List<Action> poll(boolean isWorthIt) {
        return isWorthIt ? List.of(new Action.Poll()) : List.of();
    }

    // ---- commits that wait

    /**
     * How long the master may wait for ACKs. While a delayed leader is still starting the replicas, only the master's
     * own timeout applies. On periodic probes, the result is always the usual timeout. Otherwise, no round would start,
     * and the active time would not grow.
     */
    Duration ackTimeout() {
        boolean awaitsLeader = memory.isLeaderDelayed()
                && view.basis() == ClusterView.Basis.LOCKED_READS
                && memory.activeTimeWithoutAcks().compareTo(REPLICA_START_TIMEOUT) < 0
                && isEnough(state.semiSyncSet().stream()
                        .filter(server -> isBusy(server)
                                || isAboutToSendAcks(server)
                                || isConnecting(server)
                                || (cluster.isReparenting() && view.isReachable(server))));
        return awaitsLeader ? Duration.ofMillis(ServerStatus.DAY_MILLIS) : SemiSyncReplicas.ACK_TIMEOUT;
    }

    /** Whether a receiver is making its first attempt to connect to the master. */
    private boolean isConnecting(HostPort server) {
        ProbeResult replica = view.get(server);
        return isDirect(server)
                && !replica.isConnected()
                && replica.server().sources().stream()
                        .anyMatch(each -> each.isStarted() && each.error().isEmpty());
    }

    /** Whether a replica has missed this round although it is alive, most likely because of a running operation. */
    private boolean isBusy(HostPort server) {
        return state.of(server).startsReceiver()
                && view.get(server).state() == ProbeResult.State.UNREACHABLE
                && probes.isReachable(server);
    }

    /**
     * Whether the master has gone without ACKs for too long, and nothing suggests that this is how it is being fenced.
     */
    boolean mustCommitAlone() {
        boolean lacksAcks = memory.hasLackedAcksFor(ackTimeout())
                && !memory.isLargeTransactionInTransit(now.monotonic())
                && (source.waitingCommits() > 0 || source.lacksSemiSyncClients());
        return source.isSemiSyncMaster() && (lacksAcks || areReceivedCommitsStuck()) && mayReleaseCommits();
    }

    /** Whether the operator is rebuilding a replica without which every commit would wait. */
    private boolean dependsOnRecipient() {
        return state.rebuilding().stream()
                        .anyMatch(server -> state.isHeldByRebuild(server)
                                && SemiSyncReplicas.dependsOnAcksOf(server, cluster, view))
                && mayReleaseCommits();
    }

    /**
     * Whether semi-sync is off on the master, by the operator's hand or a restart, and too few replicas are there to
     * turn it on.
     */
    private boolean isSemiSyncOffWithoutReplicas() {
        return !source.isSemiSyncMaster()
                && state.semiSyncSet().stream().noneMatch(this::isBusy)
                && !isEnough(replicas()
                        .filter(server -> state.of(server).isInSemiSyncSet()
                                && (isAboutToSendAcks(server)
                                        || (isDirect(server) && view.get(server).isConnected()))));
    }

    /** Whether semi-sync is off, and stays off because the replicas have fallen behind. */
    private boolean isSemiSyncOffForLag() {
        return !source.isSemiSyncMaster()
                && memory.hasOldPosition()
                && isEnough(acknowledging())
                && !isEnough(acknowledging().filter(this::keepsUp));
    }

    /**
     * False if the missing ACKs may be a fence: an operator or another tool has made a server writable, or has detached
     * a semi-sync replica.
     */
    boolean mayReleaseCommits() {
        return !hasRival()
                && replicas()
                        .filter(server -> state.of(server).isInSemiSyncSet())
                        .noneMatch(server -> view.get(server).writable()
                                || !(isDirect(server)
                                        || isChainedSinceSetup(server)
                                        || state.of(server).mustRejoin()
                                        || state.of(server).isDiverged()));
    }

    /** The set begins with every replica, even those below an intermediate master. */
    private boolean isChainedSinceSetup(HostPort server) {
        return state.of(server).isUnverified()
                && !view.get(server).server().maySendAcks()
                && Replicas.isReplica(view.get(view.get(server).source()));
    }

    private boolean hasRival() {
        return Replicas.rival(cluster, view, server -> state.of(server).isReplaced())
                .isPresent();
    }

    /** Whether commits wait for an ACK, and the master's position stands still. */
    private boolean hasHungCommits() {
        return source.isSemiSyncMaster()
                && source.waitingCommits() > 0
                && memory.hasLackedAcksFor(RoleMemory.HUNG_AFTER);
    }

    /** Whether {@link #hasReceivedHungCommits} has held for so long that no ACK can still be on its way. */
    private boolean areReceivedCommitsStuck() {
        return hasReceivedHungCommits() && memory.haveReceivedCommitsHung();
    }

    /** Whether enough replicas that send ACKs have received the commits that hang. */
    boolean hasReceivedHungCommits() {
        // one ACK covers a group of commits, whose last one may still be on its way
        return hasHungCommits()
                && !memory.isLargeTransactionInTransit(now.monotonic())
                && isEnough(acknowledging()
                        .filter(server -> source.areWaitingCommitsIn(
                                view.get(server).server().retrieved())));
    }

    // ---- facts

    /** Whether a commit would get its ACKs at once. */
    boolean hasEnoughAcks() {
        return !source.lacksSemiSyncClients()
                && isEnough(acknowledging().filter(server -> keepsUp(server) && !state.isHeldByRebuild(server)));
    }

    private boolean isEnough(Stream<HostPort> servers) {
        return servers.count() >= Math.max(policy.ackWait().requiredAcks(), source.requiredAcks());
    }

    /** The replicas that are connected to the master, with ACKs on. */
    private Stream<HostPort> acknowledging() {
        return SemiSyncReplicas.acknowledging(cluster, view);
    }

    /**
     * Whether a replica has received the master's recent transactions; one with a full disk is connected, but has not.
     * Always true for periodic probes, which differ too much in age to tell.
     */
    private boolean keepsUp(HostPort server) {
        return view.basis() != ClusterView.Basis.LOCKED_READS
                || view.get(server).server().retrieved().contains(memory.recentPosition());
    }

    private boolean isDirect(HostPort server) {
        return master.equals(view.get(server).source());
    }

    private Stream<HostPort> replicas() {
        return view.reachable().stream().filter(server -> !server.equals(master));
    }
}
