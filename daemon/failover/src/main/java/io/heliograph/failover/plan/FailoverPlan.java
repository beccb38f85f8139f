package io.heliograph.failover.plan;

import static io.heliograph.failover.plan.Safeguard.AWAIT_UNREACHABLE_REPLICAS;
import static io.heliograph.failover.plan.Safeguard.COMPLETE_CANDIDATE;
import static io.heliograph.failover.plan.Safeguard.KEEP_MASTER;
import static io.heliograph.failover.plan.Safeguard.KEEP_WRITES_OF_ALL_REPLICAS;
import static io.heliograph.failover.plan.Safeguard.LOSS_LIMIT;
import static io.heliograph.failover.plan.Safeguard.NO_NEWER_SERVER;
import static io.heliograph.failover.plan.Safeguard.NO_REMAINING_ACKS;
import static io.heliograph.failover.plan.Safeguard.NO_RIVAL;
import static io.heliograph.failover.plan.Safeguard.SEMI_SYNC_PROOF;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.LossOutcome.Cause;
import io.heliograph.command.failover.MissingSchemas;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.PreflightText;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Durability;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which server a failover promotes, what blocks it, and what it loses. It is a pure function of its arguments. The
 * readiness, dry runs, a running failover, its timeline and automatic rebuild all use it. No other class says that
 * nothing is lost.
 *
 * <p>The rules do not depend on the kind of request. They ask only which {@link Safeguard safeguards} apply to it.
 *
 * <h2>Why a failover is lossless</h2>
 *
 * There are two proofs, and either is enough.
 *
 * <ul>
 *   <li><b>The semi-sync set.</b> The Raft log calls the cluster protected: each acknowledged write has reached as many
 *       replicas of the set as a commit needs ACKs. Fewer than that number are unreachable, or are unverified because
 *       they may have discarded their relay logs. So each such write is on a reachable, verified replica of the set.
 *       The failover stops their receivers, so that the old master gets no further ACK. The candidate has all that they
 *       have received, or gets it from a donor. A forced failover waits for none of this, and never has this proof.
 *       A replica that has left the set as vanished is only assumed to send no ACKs.
 *   <li><b>The old master.</b> It is reachable, and has not restarted, or is durable (see {@link Durability}). Either
 *       it resumes, or it is read-only and the candidate has all its transactions.
 * </ul>
 *
 * Without a proof, the loss is bounded if an intact old master can be compared, or if an asynchronous one is known to
 * have stopped. Otherwise it is unknown.
 */
public final class FailoverPlan {

    /** The nodes find the port of a crashed master closed within this time of its last response. */
    private static final long MAX_CRASH_NOTICE_MILLIS = 1_000;

    /** If the master's last status is this much older than its last sign of life, the node had lost its route. */
    private static final long MAX_UNSEEN_MILLIS = 3_000;

    private final Situation situation;
    private final Request request;
    private final RegisteredCluster cluster;
    private final ClusterView view;
    private final HostPort master;
    private final Candidates replicas;

    /** The ACKs of each commit, and the servers that can have sent them. */
    private final SemiSync semiSync;

    private final Set<Safeguard> safeguards = EnumSet.allOf(Safeguard.class);
    private final boolean isProtected;
    private final boolean mayResume;

    /** The reachable servers whose transactions the new master must have. */
    private final List<HostPort> holders;

    private final Choice choice;

    /** The server that can be published with what it has received; null for none. */
    private final @Nullable HostPort readyCandidate;

    private FailoverPlan(Situation situation, Request request) {
        this.situation = situation;
        this.request = request;
        this.cluster = situation.cluster();
        this.view = situation.view();
        this.master = situation.master();
        this.replicas = Candidates.forRequest(cluster, view, request, situation.observations(), situation.millis());
        this.semiSync = situation.semiSync();
        this.safeguards.removeIf(each -> !each.appliesTo(request, situation));
        this.isProtected = cluster.roles().isProtected() || situation.isHypothetical();
        this.mayResume = view.isReachable(master) && !isMasterAbandoned();
        this.holders =
                view.reachable().stream().filter(this::mustKeepTransactionsOf).toList();
        this.choice = new Choice(situation, replicas, mayLoseData(), this::hasEverything, this::isWithinLossLimit);
        this.readyCandidate = mayResume && hasEverything(master)
                ? master
                : choice.readyCandidate().orElse(null);
    }

    /** @param request an automatic, manual or forced failover */
    public static FailoverPlan of(Situation situation, Request request) {
        return new FailoverPlan(situation, request);
    }

    // ---- the results

    /**
     * The server to promote, which is the old master if that resumes; null if no replica may be promoted. Until the
     * receivers have stopped, it is only the likely candidate.
     */
    public @Nullable HostPort candidate() {
        return readyCandidate != null ? readyCandidate : choice.bestToCatchUp().orElse(null);
    }

    public boolean resumesMaster() {
        return master.equals(readyCandidate);
    }

    /**
     * The replicas from any of which the candidate must first fetch transactions; empty if it has enough, or none can
     * help.
     */
    public List<HostPort> donors() {
        return readyCandidate != null ? List.of() : choice.completeDonors();
    }

    /**
     * Why the failover must not proceed, the most important first. Pauses, maintenance and the cooldown are
     * {@link Holds}.
     */
    public List<Blocker> blockers() {
        List<Blocker> blockers = new ArrayList<>();
        if (requires(NO_RIVAL)) {
            Replicas.rival(cluster, view, server -> false).ifPresent(blockers::add);
        }
        if (resumesMaster()) {
            return blockers;
        }
        boolean needsSemiSyncSet = requires(SEMI_SYNC_PROOF) && !isMasterIntactAndReadOnly();
        if (needsSemiSyncSet && !isProtected) {
            blockers.add(Holds.unprotected(cluster, force(request.candidate())));
        }
        blockers.addAll(shortfall());
        blockers.addAll(staleReplicaBlockers());
        blockers.addAll(needsSemiSyncSet ? doubtsThatBreakProof(this::doubtAbout) : List.of());
        unseenReplicas()
                .filter(server -> blockers.stream().noneMatch(each -> server.equals(each.server())))
                .toList()
                .forEach(server -> blockers.add(new Blocker(
                        at(server).isDown() ? Kind.UNSEEN_REPLICA : Kind.POSSIBLE_DATA_LOSS,
                        server,
                        server + " " + ServerClauses.MAY_HAVE_MORE,
                        bringBack(server).or(force(null)))));
        return blockers;
    }

    /**
     * Why the old master could still get enough ACKs. An automatic failover asks this after it has stopped the
     * receivers.
     */
    public List<Blocker> remainingAcks() {
        return !requires(NO_REMAINING_ACKS)
                ? List.of()
                : doubtsThatBreakProof(server -> Replicas.isReceiverStarted(at(server))
                        ? Optional.of(new Blocker(
                                Kind.WAITING, server, server + " " + ServerClauses.CAN_STILL_ACKNOWLEDGE, force(null)))
                        : doubtAbout(server));
    }

    /**
     * What promoting the {@link #candidate} does to the writes that applications saw succeed. It does not know of
     * commits that the old master has released without an ACK.
     */
    public LossOutcome outcome() {
        long missing = missingTransactions().size();
        HostPort candidate = candidate();
        if (!isLossless() && missingCompletedCommits() > 0 && !mayLackOnlyUnacknowledged()) {
            return new LossOutcome.Lost(missingCompletedCommits());
        } else if (!caveats().isEmpty() || (candidate != null && !resumesMaster() && hasMisleadingGtids(candidate))) {
            return new LossOutcome.Unknown(Cause.MISLEADING_GTIDS);
        } else if (!isLossless()) {
            return new LossOutcome.Unknown(mayLackOnlyUnacknowledged() ? Cause.FORCED : Cause.UNPROTECTED);
        } else if (isMasterIntactAndReadOnly() && missing == 0) {
            return new LossOutcome.Kept(true);
        }
        return assumedSilent().isEmpty()
                ? new LossOutcome.Kept(hasCrashedAtOnce())
                : new LossOutcome.Unknown(Cause.VANISHED_REPLICA);
    }

    /** Whether the new master is proven to have each GTID that got its ACK, or that an intact old master has. */
    public boolean isLossless() {
        if (resumesMaster()) {
            return missingTransactions().isEmpty()
                    && !Durability.hasRestartedWritable(cluster, view)
                    && (!Durability.hasRestarted(cluster, view)
                            || at(master).server().flushesCommits());
        }
        return canCompareGtids()
                && (isProvenBySemiSyncSet()
                        || (isMasterIntactAndReadOnly() && missingTransactions().isEmpty()));
    }

    /** Whether at most the writes of the {@link #periodMillis} are lost, or else exactly the missing transactions. */
    public boolean isBounded() {
        return isLossless()
                || (canCompareGtids()
                        && (isMasterIntactAndReadOnly() || (periodMillis() != null && semiSync.requiredAcks() == 0)));
    }

    /** The longest period of writes that can be missing; null if nothing bounds it in time. */
    public @Nullable Long periodMillis() {
        HostPort candidate = candidate();
        if (isLossless()) {
            return 0L;
        } else if (candidate == null || !canCompareGtids()) {
            return null;
        } else if (situation.fence() instanceof Situation.Stopped stopped) {
            return situation
                    .lastWrites()
                    .millisUntil(stopped.ageMillis(), expectedStatus(candidate))
                    .orElse(null);
        }
        return situation.fence() instanceof Situation.ByHook hook ? Long.valueOf(hook.worstCaseMillis()) : null;
    }

    /** Those that some node has seen, and that the new master lacks. In a lossless failover, they got no ACK. */
    public GtidSet missingTransactions() {
        HostPort candidate = candidate();
        if (resumesMaster()) {
            // a process that still writes has lost nothing, although a probe can be newer than its status
            return at(master).writable() && !Durability.hasRestarted(cluster, view)
                    ? GtidSet.NONE
                    : situation.lastWrites().transactions(at(master).server());
        }
        return candidate == null || situation.isMasterStillWriting()
                ? GtidSet.NONE
                : seenTransactions(candidate).subtract(expectedStatus(candidate).retrieved());
    }

    /** The {@link #missingTransactions} without the numbers that earlier masters have used in a MariaDB domain. */
    public GtidSet countableMissing() {
        HostPort candidate = candidate();
        if (candidate == null) {
            return GtidSet.NONE;
        }
        GtidSet missing = expectedStatus(candidate).countable(missingTransactions());
        // a candidate that has diverged does not show where the master's own numbers begin
        return missing.intersection(at(master).history().written().certainPartOf(missingTransactions()));
    }

    /** The least number of {@link #missingTransactions} that the master had completed for applications. */
    public long missingCompletedCommits() {
        GtidSet missing = countableMissing().subtract(situation.observations().markers());
        ServerHistory seen = at(master).history();
        if (seen.aliveMillis() - situation.lastWrites().possiblyWritableMillis() > MAX_UNSEEN_MILLIS) {
            return missing.size(); // semi-sync can have been off since
        }
        return view.reachable().stream()
                .filter(this::maySendAcks)
                .mapToLong(server ->
                        missing.intersection(at(server).server().retrieved()).size())
                .reduce(seen.countCompleted(missing), Math::max);
    }

    private boolean canCompareGtids() {
        HostPort candidate = candidate();
        return candidate != null
                && !resumesMaster()
                && !Durability.wasWritableAfterLoss(cluster)
                && !hasMisleadingGtids(candidate);
    }

    /** Whether the semi-sync set would prove that nothing is lost, if the request had waited for that. */
    private boolean mayLackOnlyUnacknowledged() {
        HostPort candidate = candidate();
        return candidate != null
                && canCompareGtids()
                && isProtected
                && doubtsThatBreakProof(this::doubtAbout).isEmpty()
                && view.reachable().stream()
                        .filter(this::maySendAcks)
                        .allMatch(member -> expectedStatus(candidate)
                                .retrieved()
                                .contains(at(member).server().retrieved()));
    }

    /** Whether the master went from answering the probes to having stopped, with no time to release commits. */
    private boolean hasCrashedAtOnce() {
        return situation.fence() instanceof Situation.Stopped stopped
                && situation.lastWrites().deathMillis() - stopped.ageMillis() <= MAX_CRASH_NOTICE_MILLIS;
    }

    /** The vanished replicas that this plan assumes to have sent no ACKs. */
    public List<HostPort> assumedSilent() {
        return cluster.roles().all(ServerState::hasVanished).stream()
                .filter(server -> !maySendAcks(server))
                .toList();
    }

    /** Every replica, with the blockers that this request leaves. */
    public Candidates replicas() {
        return replicas;
    }

    /** The replicas that may be promoted within the maximum data loss, in the cluster's order. */
    public List<HostPort> possibleCandidates() {
        return replicas.eligible().stream().filter(this::isWithinLossLimit).toList();
    }

    /** Whether a replica is passed over for now, but can pass its transactions on. */
    public boolean isPossibleDonor(HostPort server) {
        return choice.donors.contains(server);
    }

    /** Whether the request accepts a candidate that lacks transactions of another server. */
    public boolean mayLoseData() {
        return !requires(COMPLETE_CANDIDATE);
    }

    // ---- the proof by the semi-sync set

    private boolean isProvenBySemiSyncSet() {
        return requires(SEMI_SYNC_PROOF)
                && isProtected
                && doubtsThatBreakProof(this::doubtAbout).isEmpty()
                && shortfall().isEmpty();
    }

    /** The doubts about the replicas of the set, if those replicas alone can have acknowledged a commit. */
    private List<Blocker> doubtsThatBreakProof(Function<HostPort, Optional<Blocker>> doubt) {
        List<Blocker> doubts = cluster.servers().stream()
                .filter(this::maySendAcks)
                .flatMap(server -> doubt.apply(server).stream())
                .toList();
        return doubts.size() >= semiSync.requiredAcks() ? doubts : List.of();
    }

    private boolean maySendAcks(HostPort server) {
        return !server.equals(master)
                && (semiSync.servers().contains(server)
                        || cluster.roles().of(server).isInSemiSyncSet()
                        || (cluster.roles().of(server).hasVanished() && !mayIgnoreVanished(server)));
    }

    /** A vanished replica counts as a member if it responds, or if it can share the master's side of a partition. */
    private boolean mayIgnoreVanished(HostPort server) {
        boolean mayMasterBeIsolated = view.isDown(master)
                && situation.ignoredReplicas() != Situation.IgnoredReplicas.ALL
                && !(situation.fence() instanceof Situation.Stopped);
        return at(server).isDown()
                && situation.ignoredReplicas() != Situation.IgnoredReplicas.NONE
                && !cluster.policy().isStrict()
                && !(mayMasterBeIsolated
                        && cluster.monitoring().orElseThrow().placement().mayShareDataCentre(master, server));
    }

    /** Why a replica of the set may have, or have had, an acknowledged write that the view does not show. */
    private Optional<Blocker> doubtAbout(HostPort server) {
        ProbeResult probe = at(server);
        if (!probe.isReachable()) {
            boolean needsDeclaration =
                    situation.isMasterStillWriting() && !situation.isHypothetical() && needsDeclaration(server);
            return Optional.of(new Blocker(
                    probe.isDown() ? Kind.UNSEEN_REPLICA : Kind.PROBE_FAILED,
                    server,
                    cluster.roles().of(server).hasVanished() && probe.isDown() && view.isDown(master)
                            ? ReadinessText.mayShareIsolation(server)
                            : ReadinessText.semiSyncReplicaUnknown(server, probe)
                                    + (needsDeclaration && isExpectedToVanish(server) ? ReadinessText.MAY_VANISH : ""),
                    bringBack(server)
                            .or(needsDeclaration ? Advice.declareStopped(cluster.alias(), server) : force(null))));
        } else if (!situation.isHypothetical() && !Replicas.isVerified(cluster, server, view)) {
            Remedy safe = view.isReachable(master) ? Remedy.NONE : Advice.start(master);
            return Optional.of(new Blocker(
                    Kind.RESTARTED,
                    server,
                    situation.isMasterStillWriting()
                            ? ReadinessText.notVerifiedYet(server)
                            : ReadinessText.mayHaveDiscardedWrites(server),
                    safe.or(force(null))));
        }
        boolean hearsLostMaster =
                situation.isOutlook() && view.isDown(master) && probe.hearsSource() && master.equals(probe.source());
        return hearsLostMaster
                ? Optional.of(new Blocker(Kind.MASTER_REACHABLE, server, ReadinessText.stillConnected(server)))
                : Optional.empty();
    }

    /** A replica vanishes only while another replica sends ACKs. */
    private boolean isExpectedToVanish(HostPort server) {
        return SemiSyncReplicas.mayVanish(cluster, server)
                && SemiSyncReplicas.acknowledging(cluster, view).findAny().isPresent();
    }

    /**
     * Whether an unreachable replica may stay in the semi-sync set until the operator declares it stopped. The only
     * replica of a pair stays even then.
     */
    private boolean needsDeclaration(HostPort server) {
        ServerState recorded = cluster.roles().of(server);
        return at(server).isDown()
                && cluster.servers().size() > 2
                && !recorded.isDeclaredStopped()
                && (at(server).state() != ProbeResult.State.REFUSING || recorded.startsWithAcks());
    }

    // ---- the proof by the old master

    /** Whether the old master has every write that it acknowledged, and accepts no more. */
    private boolean isMasterIntactAndReadOnly() {
        return situation.fence() instanceof Situation.ReadOnly && Durability.isMasterIntact(cluster, view);
    }

    /** Whether the old master is replaced even if it responds: the operator wants that, or it may have lost commits. */
    public boolean isMasterAbandoned() {
        return !requires(KEEP_MASTER) || blockerOfResuming(cluster, view).isPresent();
    }

    /**
     * Why the published master must not be made writable, by the leader or by the operator.
     *
     * @return empty if that loses no acknowledged write, or if the master is unreachable. The blocker's server is a
     *     replica that has lost commits of the master, or else the master
     */
    public static Optional<Blocker> blockerOfResuming(RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        Remedy failover = Advice.START_REPLICAS.or(Advice.failover(cluster.alias()));
        return Durability.holderOfLostCommits(cluster, view)
                .map(holder -> new Blocker(
                        Kind.POSSIBLE_DATA_LOSS,
                        holder,
                        master + " " + ServerClauses.hasLostWhatItSent(holder),
                        failover))
                .or(() -> Durability.mayHaveLostCommits(cluster, view)
                        ? Optional.of(new Blocker(
                                Kind.POSSIBLE_DATA_LOSS,
                                master,
                                master + " " + ServerClauses.MAY_HAVE_LOST_COMMITS,
                                failover))
                        : Optional.empty());
    }

    /**
     * Why a reparent must not make the published master writable. It may have accepted writes between two probes, and
     * then crashed and lost them. Without automatic failover, the log does not show its restart, so the evidence is a
     * replica that has those writes, or a restart that the probes have seen during a switchover.
     */
    public static Optional<Blocker> blockerOfPromoting(RegisteredCluster cluster, ClusterView view) {
        return blockerOfResuming(cluster, view)
                .filter(blocker -> cluster.policy().isAutomatic()
                        || Durability.hasRestartedDuringSwitchover(cluster, view)
                        || !cluster.master().address().equals(blocker.server()));
    }

    /**
     * Whether an operator loses no acknowledged write by making this server the master, without a failover. It must
     * have applied its own relay log and the writes of all other servers. Each of those must respond, and be read-only.
     * An old master does not count if its failover was lossless.
     *
     * @return false if the published master may have lost commits, which no comparison can find
     */
    public static boolean isLosslessAsMaster(RegisteredCluster cluster, ClusterView view, HostPort server) {
        ServerStatus status = view.get(server).server();
        Predicate<HostPort> isCovered = other -> cluster.roles().of(other).hasUnrefutedNoLossProof()
                || (view.isReachable(other)
                        && status.executed().contains(view.get(other).server().retrieved()));
        return status.isDrained()
                && blockerOfResuming(cluster, view).isEmpty()
                && view.servers().keySet().stream()
                        .allMatch(other ->
                                other.equals(server) || (!view.get(other).writable() && isCovered.test(other)));
    }

    // ---- what the candidate must have

    private boolean mustKeepTransactionsOf(HostPort server) {
        if (server.equals(master)) {
            return mayResume || requires(NO_NEWER_SERVER);
        } else if (Replicas.isDisregarded(cluster, server)
                || (cluster.roles().of(server).isDiverged() && cannotHoldOnlyCopy(server))) {
            return false;
        } else if (replicas.has(server, Kind.WRONG_SOURCE)) {
            return requires(NO_NEWER_SERVER) || maySendAcks(server);
        }
        return requires(KEEP_WRITES_OF_ALL_REPLICAS) || maySendAcks(server) || replicas.canPassOn(server);
    }

    /** Whether the log shows that no acknowledged write of the master is on this server alone. */
    private boolean cannotHoldOnlyCopy(HostPort server) {
        ServerState recorded = cluster.roles().of(server);
        return !recorded.isInSemiSyncSet()
                && (cluster.roles().isProtected() || (recorded.isReplaced() && !cluster.isReparenting()));
    }

    private boolean hasEverything(HostPort server) {
        return situation.isMasterStillWriting()
                || isStillReceiving(server)
                || holders.stream().allMatch(holder -> containsTransactionsOf(server, holder));
    }

    /** A failover lets the replicas of a reachable master receive its last transactions. */
    private boolean isStillReceiving(HostPort server) {
        return situation.stage() instanceof Situation.Proposed
                && !requires(KEEP_MASTER)
                && view.isReachable(master)
                && at(server).receiving()
                && master.equals(at(server).source());
    }

    private boolean containsTransactionsOf(HostPort server, HostPort holder) {
        ServerState recorded = cluster.roles().of(holder);
        ServerStatus status = at(holder).server();
        GtidSet needed = status.retrieved().subtract(at(holder).errant());
        if (server.equals(master)) {
            needed = needed.subtract(Divergence.suspectOn(recorded, status));
        }
        // a detached server keeps its own writes, which the master never had
        boolean isDetached = replicas.has(holder, Kind.WRONG_SOURCE) && !recorded.isReplaced();
        if (isDetached) {
            needed = needed.subtract(status.everOriginated());
        }
        ServerStatus candidate = at(server).server();
        if (server.equals(master) || candidate.retrieved().contains(needed)) {
            return candidate.retrieved().contains(needed);
        }
        GtidSet fromBackup =
                Divergence.unlistedOn(server, holder, cluster, view).subtract(unprovenOwnWrites(server, holder));
        return candidate.retrieved().contains(needed.subtract(fromBackup));
    }

    /**
     * The transactions of a holder that the candidate itself wrote, and no longer lists. A replica skips transactions
     * with its own id. So it can lack those although it has passed them.
     */
    private GtidSet unprovenOwnWrites(HostPort candidate, HostPort holder) {
        return Divergence.unlistedOn(candidate, holder, cluster, view)
                .of(at(candidate).server().id());
    }

    /**
     * While the master writes, a candidate is expected to receive all that it lacks. It never receives its own writes,
     * so a stale replica that lists those would block the failover.
     *
     * @return empty if the failover could promote another candidate
     */
    private List<Blocker> staleReplicaBlockers() {
        if (!situation.isMasterStillWriting() || mayLoseData()) {
            return List.of();
        }
        List<Blocker> blockers = new ArrayList<>();
        Set<HostPort> affected = new HashSet<>();
        List<HostPort> candidates = possibleCandidates();
        for (HostPort candidate : candidates) {
            for (HostPort holder : holders) {
                if (!unprovenOwnWrites(candidate, holder).isEmpty()) {
                    affected.addAll(List.of(candidate, holder));
                    // the failover would begin, and wait for this applier
                    boolean isApplying =
                            at(holder).server().sources().stream().anyMatch(ServerStatus.Source::isApplying);
                    blockers.add(new Blocker(
                            isApplying ? Kind.MAY_CATCH_UP : Kind.POSSIBLE_DATA_LOSS,
                            holder,
                            ReadinessText.listsOldTransactionsOf(holder, candidate),
                            Advice.catchUp(holder)));
                }
            }
        }
        boolean hasOtherCandidate = candidates.stream()
                .anyMatch(server -> !affected.contains(server) && at(server).receiving());
        return hasOtherCandidate ? List.of() : blockers;
    }

    private boolean isWithinLossLimit(HostPort server) {
        long limit = cluster.policy().maxDataLossMillis();
        ServerStatus status = at(server).server();
        DataLoss lastWrites = situation.lastWrites();
        Reparent running = situation.running();
        if (!requires(LOSS_LIMIT)) {
            return true;
        } else if (running != null) {
            // also check the latest samples: the master may have kept writing while a hook delayed the failover
            return status.retrieved()
                    .contains(GtidSet.parse(running.baseline().minimumGtids())
                            .union(lastWrites.minimumWhenPossiblyWritable(limit)));
        }
        // while the master responds, a replica must be proven too far behind, because its probe can be seconds old
        return (situation.isOutlook() && view.isReachable(master))
                ? !lastWrites.lacksOlderThan(at(server).ageMillis() + limit, status)
                : lastWrites.millis(status).filter(millis -> millis <= limit).isPresent();
    }

    /** Why no candidate can get what it must have. */
    private List<Blocker> shortfall() {
        HostPort candidate = candidate();
        if (readyCandidate != null) {
            return List.of();
        } else if (candidate == null) {
            String message = request.candidate() == null
                    ? PreflightText.NO_CANDIDATE
                    : TimelineText.namedCandidateUnavailable(request.candidate());
            return List.of(new Blocker(Kind.NO_CANDIDATE, null, message, forceAnyReplica()));
        } else if (!isWithinLossLimit(candidate) && (situation.running() == null || donors().isEmpty())) {
            return List.of(tooMuchLoss());
        }
        // an operator who names a candidate is told of a better one
        boolean hasBetter = requires(NO_NEWER_SERVER) && donors().stream().anyMatch(replicas::isOnlyPassedOverByName);
        return holders.stream()
                .filter(holder -> (donors().isEmpty() || hasBetter) && !containsTransactionsOf(candidate, holder))
                .map(holder -> new Blocker(
                        Kind.POSSIBLE_DATA_LOSS,
                        holder,
                        PreflightText.hasMoreThanCandidate(holder, candidate, !hasBetter),
                        force(candidate)))
                .toList();
    }

    private Blocker tooMuchLoss() {
        Ranking ranking = new Ranking(cluster, view);
        HostPort best = replicas.eligible().stream()
                .min(Comparator.comparingLong(ranking::missingTransactions).thenComparing(ranking))
                .orElseThrow();
        DataLoss lastWrites = situation.lastWrites();
        ServerStatus status = at(best).server();
        String cause = lastWrites.positions().isEmpty()
                ? ReadinessText.LOSS_UNKNOWN
                : ReadinessText.lacksWrites(
                        best,
                        lastWrites.transactions(status),
                        lastWrites.millis(status).map(DataLoss::seconds).orElse(null));
        boolean mayCatchUp = replicas.eligible().stream()
                .map(this::at)
                .anyMatch(each -> each.isConnected() && !master.equals(each.source()));
        return new Blocker(
                mayCatchUp ? Kind.MAY_CATCH_UP : Kind.POSSIBLE_DATA_LOSS,
                best,
                ReadinessText.exceedsMaxDataLoss(
                                cause, DataLoss.seconds(cluster.policy().maxDataLossMillis()))
                        + (mayCatchUp ? ReadinessText.MAY_CATCH_UP : ""),
                force(best));
    }

    /**
     * The unreachable replicas that an operator's failover waits for. Once it runs, those are the replicas that were
     * reachable when it began.
     */
    private Stream<HostPort> unseenReplicas() {
        return view.servers().keySet().stream()
                .filter(server ->
                        requires(AWAIT_UNREACHABLE_REPLICAS) && !server.equals(master) && !view.isReachable(server))
                .filter(server -> situation.running() != null
                        ? situation.wasReachableAtStart(server)
                        : !Replicas.isDisregarded(cluster, server) && !cannotHoldOnlyCopy(server));
    }

    // ---- the size of the loss

    /** Whether a candidate can lack writes although its position includes their GTIDs. Only force promotes one. */
    public boolean hasMisleadingGtids(HostPort candidate) {
        return Divergence.of(cluster, view).verdictOf(candidate) instanceof Verdict.Diverged;
    }

    /** The status of the server whose transactions the candidate will have when it is promoted. */
    private ServerStatus expectedStatus(HostPort candidate) {
        if (!mayLoseData() && !donors().isEmpty() && shortfall().isEmpty()) {
            return at(donors().get(0)).server();
        }
        return Candidates.canDrain(at(candidate))
                ? at(candidate).server()
                : at(candidate).server().withoutRelayLog();
    }

    /** What the old master is known to have had. The losses of earlier failovers are not part of that. */
    private GtidSet seenTransactions(HostPort candidate) {
        String masterId = Divergence.of(cluster, view).idOf(master);
        GtidSet seen = situation.lastWrites().transactions(ServerStatus.UNKNOWN);
        for (HostPort server : view.reachable()) {
            GtidSet held = at(server).server().retrieved().subtract(at(server).errant());
            seen = seen.union(held.of(masterId));
            if (isConsistent(server)) {
                seen = seen.union(held.subtract(Divergence.unlistedOn(candidate, server, cluster, view)));
            }
        }
        return seen;
    }

    private boolean isConsistent(HostPort server) {
        return cluster.roles().of(server).verdict() instanceof Verdict.Consistent;
    }

    /** Why older writes may be missing although their GTIDs are not, such as a table outside InnoDB; one line each. */
    public List<String> caveats() {
        HostPort candidate = candidate();
        if (candidate == null || resumesMaster()) {
            return List.of();
        }
        List<String> caveats = new ArrayList<>();
        new Prerequisites(cluster, view)
                .hidingLossOn(candidate)
                .forEach(each -> caveats.add(TimelineText.lostUnseen(each.server(), each.finding())));
        MissingSchemas missing = cluster.roles().of(candidate).missingSchemas();
        if (missing.excludesServer()) {
            caveats.add(TimelineText.lostUnseen(candidate, SchemaText.lacks(missing)));
        }
        return caveats;
    }

    // ---- advice

    private Remedy bringBack(HostPort replica) {
        return at(replica).isDown() ? Advice.bringBack(replica, master, view) : Remedy.NONE;
    }

    /** The forced failover that would have a candidate; empty if there is none. */
    public Remedy forceAnyReplica() {
        return view.reachable().stream()
                .filter(server -> !server.equals(master) && replicas.canBeForced(server))
                .min(Comparator.comparing((HostPort server) -> !replicas.canUseRelayLogOf(server))
                        .thenComparing(server -> replicas.has(server, Kind.NO_PROMOTE))
                        .thenComparing(new Ranking(cluster, view).mostCompleteFirst()))
                .map(this::force)
                .orElse(Remedy.NONE);
    }

    /**
     * The last resort that overrides a blocker; empty while the master may be alive, or if it would repeat the request.
     */
    public Remedy force(@Nullable HostPort candidate) {
        boolean isPointless = (situation.stage() instanceof Situation.Outlook outlook && !outlook.isMasterDead())
                || (request.isForced() && candidate == null);
        return isPointless ? Remedy.NONE : Advice.forceFailover(cluster.alias(), candidate);
    }

    private boolean requires(Safeguard safeguard) {
        return safeguards.contains(safeguard);
    }

    private ProbeResult at(HostPort server) {
        return view.get(server);
    }
}
