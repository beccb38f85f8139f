package io.heliograph.daemon.ha.reparent;

import io.heliograph.command.RelayLog;
import io.heliograph.command.Reparent;
import io.heliograph.command.RoleState;
import io.heliograph.command.Step;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ServerClauses;
import io.heliograph.daemon.ha.explain.TimelineText;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.Action;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.plan.Holds;
import io.heliograph.daemon.ha.plan.Ranking;
import io.heliograph.daemon.ha.topology.Durability;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The first phase of a failover: cuts the replicas off from the old master, and publishes one that has everything that
 * must not be lost. If the old master returns in time with all its commits, it is published instead; see
 * {@link Durability}.
 */
final class Failover {

    /** For this long, the ranking decides even if another candidate has less relay log to apply. */
    private static final Duration RANKING_TIMEOUT = Duration.ofSeconds(1);
    /** Where some loss is allowed, the failover spends this long on losing less. */
    private static final Duration RESCUE_TIMEOUT = Duration.ofSeconds(3);
    /** An applier that has applied nothing of its relay log for this long counts as blocked. */
    private static final Duration BLOCKED_APPLIER_DELAY = Duration.ofSeconds(2);
    /**
     * Time for proxies to close their connections. Without semi-sync, nothing else keeps applications from an isolated
     * master.
     */
    private static final Duration PROXY_DRAIN_TIME = Duration.ofSeconds(1);
    /** Bounds the delay that an unavailable store adds. */
    private static final Duration FENCING_TIMEOUT = Duration.ofSeconds(3);

    private final Round round;
    private final RegisteredCluster cluster;
    private final Reparent reparent;
    private final HostPort master;
    private final Ranking ranking;
    private final Candidates replicas;

    /** See {@link Durability#mayHaveLostCommits}. */
    private final boolean mayMasterHaveLostCommits;

    /** The reachable servers that can have transactions of the old master, which may be among them. */
    private final List<HostPort> members;
    /** The replicas that may be promoted, if they have enough. */
    private final List<HostPort> candidates;
    /** Replicas that this failover does not promote, but that can pass transactions on to its candidate. */
    private final List<HostPort> donors;

    /** The candidate to promote; null while none has enough. */
    private final @Nullable HostPort chosen;

    Failover(Round round) {
        this.round = round;
        this.cluster = round.cluster();
        this.reparent = round.reparent();
        this.master = reparent.from();
        this.ranking = new Ranking(cluster, round.view());
        this.replicas = round.candidates();
        this.mayMasterHaveLostCommits = Durability.mayHaveLostCommits(cluster, round.view());
        this.members = Stream.concat(
                        Stream.of(master).filter(old -> round.isReachable(old) && !isMasterAbandoned()),
                        replicas.belowMaster().stream().filter(server -> !isErrantNonMember(server)))
                .toList();
        this.candidates = withoutDrawbacks(replicas.eligible());
        this.donors = Stream.concat(
                        replicas.donors().stream(),
                        replicas.eligible().stream().filter(server -> !candidates.contains(server)))
                .toList();
        this.chosen = choose().orElse(null);
    }

    List<Action> next() {
        return nextPhase().stream().map(this::withCauseOfReplacement).toList();
    }

    /** An operator who sees the master running must learn why it does not simply resume. */
    private Action withCauseOfReplacement(Action action) {
        if (mayMasterHaveLostCommits && action instanceof Action.Wait wait) {
            Blocker blocker = wait.blocker();
            return new Action.Wait(new Blocker(
                    blocker.kind(),
                    blocker.server(),
                    TimelineText.notResumed(master, blocker.message()),
                    blocker.command()));
        }
        return action;
    }

    private List<Action> nextPhase() {
        return Action.firstOf(
                this::checkForRival,
                this::awaitMasterOfRepromotion,
                // a master that is back may stay, and then no hook runs
                () -> members.contains(master) ? markUnderWay() : runHooks(!mayBeFencedByLeader()),
                this::fenceReachableMaster,
                this::stopReceivers,
                this::keepReturnedMaster,
                this::checkMayReplaceMaster,
                // by now, a reachable master has had its chance to stay, or to become read-only
                () -> runHooks(!new LossReport(round).isSeenReadOnly()),
                this::confirmNoWriteIsElsewhere,
                this::catchUpFromDonor,
                this::drainCandidate,
                this::fenceIsolatedMaster,
                () -> Stream.concat(runPrePromoteHook().stream(), repeatFenceThroughPeers().stream())
                        .toList(),
                this::publishCandidate);
    }

    // ---- phases

    private List<Action> checkForRival() {
        return isForced()
                ? List.of()
                : Replicas.rival(cluster, round.view(), server -> false).<Action>map(Action.Wait::new).stream()
                        .toList();
    }

    private List<Action> awaitMasterOfRepromotion() {
        return reparent.has(Reparent.Fact.REPROMOTION) && !round.isReachable(master)
                ? Action.await(master, ServerClauses.LOST_DURING_REPROMOTION, forceAnyReplica())
                : List.of();
    }

    /** The replicas of such a master receive its last transactions first. */
    private boolean mayBeFencedByLeader() {
        return (round.isReachable(master) || reparent.baseline().witnesses().contains(master))
                && round.attempt().errorOf(master).isEmpty();
    }

    /** The hooks that precede the replacement of the master. If one fails, the keys stay. */
    private List<Action> runHooks(boolean needsFence) {
        Hooks hooks = round.attempt().hooks();
        HostPort provisional = !reparent.to().equals(master)
                ? reparent.to()
                : chosen != null ? chosen : ranking.best(candidates).orElse(null);
        List<Action> preFailover = ifStillDue(hooks.preFailover(round, provisional));
        if (!preFailover.isEmpty()) {
            return preFailover;
        }
        List<Action> fence = needsFence ? hooks.fence(round, provisional) : List.of();
        return Action.firstOf(
                () -> fence.isEmpty() || !isAutomatic() ? List.of() : ifStillDue(checkPromotionIsPossible()),
                () -> ifStillDue(markUnderWay()),
                () -> ifStillDue(fence),
                () -> round.state().isBlank(cluster) ? List.of() : List.of(new Action.BlankKeys()));
    }

    /** The fence hook must not stop a master that nothing can replace. */
    private List<Action> checkPromotionIsPossible() {
        List<HostPort> missing = semiSyncReplicas().stream()
                .filter(server -> !round.isReachable(server))
                .toList();
        if (missing.size() >= Math.max(1, reparent.semiSync().requiredAcks())) {
            return await(missing.get(0), ServerClauses.MAY_HAVE_MORE);
        }
        boolean isPossible = !candidates.isEmpty()
                && (chosen != null || completeDonors().findAny().isPresent());
        return isPossible ? List.of() : catchUpFromDonor();
    }

    private List<Action> markUnderWay() {
        return reparent.has(Reparent.Fact.UNDER_WAY) ? List.of() : List.of(new Action.MarkUnderWay());
    }

    /** A hook can outlast the reasons for an automatic failover. */
    private List<Action> ifStillDue(List<Action> step) {
        if (step.isEmpty() || !isAutomatic()) {
            return step;
        }
        return round.isMasterDead() || round.isReachable(master)
                ? Action.firstOf(this::checkMayReplaceMaster, () -> step)
                : Action.await(master, ServerClauses.NO_LONGER_DEAD, Commands.abort(cluster.alias()));
    }

    /** For a master that is replaced although it responds, for example because its commits hang. */
    private List<Action> fenceReachableMaster() {
        boolean hasTimedOut = round.hasTakenLongerThan(Attempt.TIMEOUT);
        if (!isMasterAbandoned()) {
            return List.of();
        }
        if (!round.isReachable(master)) {
            return hasTimedOut
                            || isFencedByHook()
                            || !reparent.baseline().witnesses().contains(master)
                    ? List.of()
                    : await(master, ServerClauses.MAY_STILL_BE_WRITABLE);
        }
        if (round.at(master).writable()) {
            return Action.run(master, new Operation.Fence());
        }
        // a hung master may never send its last transactions
        return reachableReplicas()
                .filter(server -> !hasTimedOut
                        && master.equals(round.at(server).source())
                        && Replicas.isReceiverStarted(round.at(server))
                        && !Replicas.contains(round.at(server), round.at(master)))
                .findFirst()
                .map(server -> await(server, ServerClauses.RECEIVING_LAST_TRANSACTIONS))
                .orElse(List.of());
    }

    /** With semi-sync, this is what fences the old master: no commit gets its ACK any more. */
    private List<Action> stopReceivers() {
        List<Action> stops = reachableReplicas()
                .filter(server -> Replicas.isReceiverStarted(round.at(server)) && !mayStayBelow(server))
                .flatMap(server -> stopReceiver(server).stream())
                .toList();
        return Stream.concat(stops.stream(), disableAcksOfStoppedReplicas().stream())
                .toList();
    }

    /**
     * Such a replica can keep the old master as its source for long, and would acknowledge its commits if someone
     * started it. A failure does not hold the failover back. Only lossless automatic failover turns the ACKs on again.
     */
    private List<Action> disableAcksOfStoppedReplicas() {
        return reachableReplicas()
                .filter(server -> cluster.policy().isLossless()
                        && master.equals(round.at(server).source())
                        && !Replicas.isReceiverStarted(round.at(server))
                        && round.at(server).server().isSemiSyncReplica()
                        && round.attempt().errorOf(server).isEmpty())
                .flatMap(server -> Action.run(server, new Operation.StopReceiver(false)).stream())
                .toList();
    }

    /** A candidate replicates from a donor only for a moment. */
    private boolean mayStayBelow(HostPort server) {
        HostPort source = round.at(server).source();
        return source != null
                && !donors.contains(source)
                && Replicas.mayBeIntermediateMaster(cluster, source, server)
                && Replicas.isReplica(round.at(source));
    }

    private List<Action> stopReceiver(HostPort server) {
        ProbeResult replica = round.at(server);
        HostPort source = replica.source();
        if (chosen == null
                && source != null
                && donors.contains(source)
                && round.isReachable(source)
                && !Replicas.contains(replica, round.at(source))) {
            return await(server, ServerClauses.receivingFrom(source));
        }
        boolean isRelayLogExpendable = !replicas.canUseRelayLogOf(server)
                && candidates.stream().anyMatch(other -> Replicas.contains(round.at(other), replica));
        if (Replicas.isApplierRunning(replica) || isRelayLogExpendable) {
            return Action.run(
                    server, new Operation.StopReceiver(reparent.baseline().isAsynchronous()));
        }
        // with both threads stopped, MariaDB would discard the relay log
        boolean isNeeded = replicas.canUseRelayLogOf(server)
                && (!mayLoseData() || round.attempt().errorOf(server).isEmpty())
                && !(mayLoseData() && round.hasTakenLongerThan(RESCUE_TIMEOUT));
        return isNeeded ? startApplier(server) : List.of();
    }

    private List<Action> keepReturnedMaster() {
        if (!master.equals(chosen)) {
            return List.of();
        }
        GtidSet lost = round.loss().transactions(round.at(master).server());
        String loss = "";
        if (!lost.isEmpty()) {
            loss = TimelineText.lostInRestart(master, lost.sizeText(), lost);
        } else if (Durability.hasRestarted(cluster, round.view())
                && !round.at(master).server().flushesCommits()) {
            loss = TimelineText.restartedWithoutFlushing(master);
        }
        if (!isAutomatic()) {
            return round.rollBack(TimelineText.returnedAndStays(master, loss.isEmpty(), loss));
        }
        List<Step> steps = new ArrayList<>();
        steps.add(round.step(Step.Type.CANDIDATE_CHOSEN, TimelineText.backAndStays(master)));
        if (!loss.isEmpty()) {
            steps.add(round.step(Step.Type.DATA_LOSS, loss));
        }
        return round.publish(master, reparent.reason() + (loss.isEmpty() ? "" : "; " + loss), steps);
    }

    private List<Action> checkMayReplaceMaster() {
        // An old master that is back read-only lifts the cooldown, if the candidate has all its transactions.
        // It makes up for a lack of protection only if it has lost nothing.
        boolean hasReturned = round.hasOldMasterReturnedFor(Objects.requireNonNullElse(chosen, master));
        return isAutomatic()
                ? Holds.blockersOfReplacingMaster(cluster, round.now().millis()).stream()
                        .filter(blocker -> !hasReturned
                                || blocker.kind() == Blocker.Kind.MAINTENANCE
                                || (mayMasterHaveLostCommits && blocker.kind() == Blocker.Kind.UNPROTECTED))
                        .<Action>map(Action.Wait::new)
                        .toList()
                : List.of();
    }

    /**
     * Every server that may hold the only copy of an acknowledged write must be reachable, stopped, and still have it.
     * A forced failover waits briefly, so that one slow response hides no loss.
     */
    private List<Action> confirmNoWriteIsElsewhere() {
        List<Action> doubts = new ArrayList<>();
        List<HostPort> needed = isAutomatic()
                ? semiSyncReplicas()
                : isForced() && round.hasTakenLongerThan(RESCUE_TIMEOUT)
                        ? List.of()
                        : reparent.baseline().witnesses();
        for (HostPort server : needed) {
            if (server.equals(master) || (round.view().isSecondAddress(server) && !isAutomatic())) {
                continue;
            }
            if (!round.isReachable(server)) {
                doubts.addAll(await(server, ServerClauses.MAY_HAVE_MORE));
            } else if (isAutomatic() && Replicas.isReceiverStarted(round.at(server))) {
                doubts.addAll(await(server, ServerClauses.CAN_STILL_ACKNOWLEDGE));
            } else if (needsVerification(server) && !Replicas.isVerified(cluster, server, round.view())) {
                doubts.addAll(await(server, ServerClauses.UNVERIFIED));
            }
        }
        return doubts.size() >= (isAutomatic() ? Math.max(1, reparent.semiSync().requiredAcks()) : 1)
                ? doubts
                : List.of();
    }

    private boolean needsVerification(HostPort server) {
        return isAutomatic()
                || (!isForced()
                        && cluster.roles().has(server, RoleState.Flag.MEMBER)
                        && !Durability.isMasterIntact(cluster, round.view())
                        && !Replicas.haveEveryAcknowledgedWrite(cluster, round.view()));
    }

    /** If only a donor has the last transactions, a candidate replicates from it until it has caught up. */
    private List<Action> catchUpFromDonor() {
        if (chosen != null) {
            return List.of();
        }
        HostPort receiver = ranking.best(candidates.stream()
                        .filter(server -> round.at(server).source() != null)
                        .toList())
                .orElse(null);
        if (receiver == null) {
            boolean isNamed = !reparent.to().equals(master);
            return List.of(new Action.Wait(new Blocker(
                    Blocker.Kind.NO_CANDIDATE,
                    null,
                    isNamed
                            ? TimelineText.namedCandidateUnavailable(reparent.to())
                            : TimelineText.NO_REACHABLE_CANDIDATE,
                    forceAnyReplica())));
        }
        HostPort donor = completeDonors()
                .min(Comparator.comparing(each -> !round.roles().canResume(receiver, each)))
                .orElse(null);
        if (donor == null) {
            String cause = members.stream()
                    .filter(server -> !Replicas.contains(round.at(receiver), round.at(server)))
                    .findFirst()
                    .map(server -> TimelineText.cannotPassOn(server, receiver))
                    .orElse(TimelineText.exceedsMaxDataLoss(receiver));
            return List.of(
                    new Action.Wait(new Blocker(Blocker.Kind.POSSIBLE_DATA_LOSS, receiver, cause, force(receiver))));
        }
        // repointing discards the receiver's relay log, and the donor sends only what it has applied
        return Action.firstOf(
                () -> drain(receiver),
                () -> drain(donor),
                () -> checkDonorCanSend(receiver, donor),
                () -> recordDonor(receiver, donor),
                () -> recordRelayLog(receiver, RelayLog.EMPTY),
                () -> Action.run(
                        receiver,
                        new Operation.Repoint(
                                donor, round.at(receiver).errant(), Operation.Acks.UNCHANGED, true, true)));
    }

    /**
     * The log learns first that this source is not the operator's choice, so that the server does not keep it if
     * another one is published.
     */
    private List<Action> recordDonor(HostPort receiver, HostPort donor) {
        RoleState roles = cluster.roles();
        return donor.equals(round.at(receiver).source()) || roles.has(receiver, RoleState.Flag.BELOW_DONOR)
                ? List.of()
                : List.of(new Action.CommitRoles(roles.with(receiver, RoleState.Flag.BELOW_DONOR)));
    }

    /** MariaDB would skip what the donor has purged, and the candidate would seem to have everything. */
    private List<Action> checkDonorCanSend(HostPort receiver, HostPort donor) {
        if (round.roles().canResume(receiver, donor)) {
            return List.of();
        }
        String cause = round.roles().needsPurged(receiver, donor)
                ? TimelineText.donorHasPurged(receiver, donor)
                : TimelineText.donorsLogUnknown(receiver, donor);
        return List.of(new Action.Wait(new Blocker(Blocker.Kind.POSSIBLE_DATA_LOSS, receiver, cause, force(receiver))));
    }

    private List<Action> drainCandidate() {
        return drain(Objects.requireNonNull(chosen));
    }

    /** With asynchronous replication, applications may still reach a master that the leader cannot. */
    private List<Action> fenceIsolatedMaster() {
        Attempt attempt = round.attempt();
        boolean isOver =
                attempt.fencedByPeers.heldFor(PROXY_DRAIN_TIME) || attempt.fencingThroughPeers.heldFor(FENCING_TIMEOUT);
        return needsPeersToFence() && !isOver ? List.of(new Action.FenceThroughPeers()) : List.of();
    }

    /** A node can reach the master again while a hook runs. */
    private List<Action> repeatFenceThroughPeers() {
        Moment asked = round.attempt().peersRespondedAt;
        boolean isRecent = asked != null
                && asked.plus(PROXY_DRAIN_TIME).isAfter(round.sample().sent());
        return needsPeersToFence() && !isRecent ? List.of(new Action.FenceThroughPeers()) : List.of();
    }

    private boolean needsPeersToFence() {
        return isAutomatic() ? mayLoseData() : cluster.policy().isAsynchronous() && !round.isReachable(master);
    }

    /**
     * Without the hook, a master that has returned writable, but lacks transactions, is fenced only after the
     * publication.
     */
    private List<Action> runPrePromoteHook() {
        Attempt attempt = round.attempt();
        if (attempt.hooks().isConfigured(Hook.PRE_PROMOTE)
                && attempt.errorOf(master).isEmpty()) {
            if (master.equals(attempt.beingFenced) && !round.hasTakenLongerThan(Attempt.TIMEOUT)) {
                return await(master, ServerClauses.BEING_FENCED);
            } else if (round.isReachable(master) && round.at(master).writable()) {
                return Action.run(master, new Operation.Fence());
            }
        }
        return attempt.hooks().prePromote(round, Objects.requireNonNull(chosen));
    }

    private List<Action> publishCandidate() {
        HostPort candidate = Objects.requireNonNull(chosen);
        String loss = new LossReport(round).describe(candidate);
        List<Step> steps = new ArrayList<>();
        steps.add(round.fencedStep());
        steps.add(round.step(Step.Type.CANDIDATE_CHOSEN, candidate + ": " + whyChosen(candidate)));
        if (!loss.isEmpty()) {
            steps.add(round.step(Step.Type.DATA_LOSS, loss));
        }
        return round.publish(candidate, reparent.reason() + (loss.isEmpty() ? "" : "; " + loss), steps);
    }

    // ---- the choice

    private Optional<HostPort> choose() {
        if (members.contains(master) && hasEverything(master)) {
            return Optional.of(master);
        }
        List<HostPort> sufficient =
                candidates.stream().filter(this::isWithinLossLimit).toList();
        List<HostPort> complete =
                sufficient.stream().filter(this::hasEverything).toList();
        boolean hasWaited = round.hasTakenLongerThan(RESCUE_TIMEOUT);
        Comparator<HostPort> byRelayLog = Comparator.comparing(
                server -> round.hasTakenLongerThan(RANKING_TIMEOUT) && !Replicas.isDrained(round.at(server)));
        Optional<HostPort> lossless = complete.stream().min(byRelayLog.thenComparing(ranking));
        if (!mayLoseData()
                || (lossless.isPresent() && !hasWaited)
                || (!hasWaited && completeDonors().findAny().isPresent())) {
            return lossless;
        }
        // some loss is allowed: neither a replica that cannot be promoted nor a blocked applier holds the failover up
        Comparator<HostPort> byBlockedApplier =
                Comparator.comparing(server -> hasWaited && !Replicas.isDrained(round.at(server)));
        return sufficient.stream()
                .min(byBlockedApplier
                        .thenComparing(ranking::missingTransactions)
                        .thenComparing(ranking));
    }

    /** Whether a server has received every transaction that another member may have acknowledged. */
    private boolean hasEverything(HostPort server) {
        List<HostPort> semiSyncReplicas = isAutomatic() ? semiSyncReplicas() : List.of();
        return members.stream()
                .filter(other -> semiSyncReplicas.isEmpty()
                        || semiSyncReplicas.contains(other)
                        || replicas.canUseRelayLogOf(other))
                .allMatch(other -> Replicas.contains(round.at(server), round.at(other))
                        || (server.equals(master) && isAheadOnlyByErrant(other)));
    }

    /** Whether the returned master still has all of its own transactions that this errant replica has received. */
    private boolean isAheadOnlyByErrant(HostPort replica) {
        ServerStatus returned = round.at(master).server();
        return cluster.roles().has(replica, RoleState.Flag.ERRANT)
                && returned.executed()
                        .contains(round.at(replica).server().retrieved().of(returned.id()));
    }

    private boolean isWithinLossLimit(HostPort server) {
        GtidSet received = round.at(server).server().retrieved();
        // also check the latest samples: the master may have kept writing while a hook delayed the failover
        Optional<GtidSet> newer = isAutomatic() && mayLoseData()
                ? round.loss().minimum(cluster.policy().maxDataLossMillis())
                : Optional.empty();
        return received.contains(GtidSet.parse(reparent.baseline().minimumGtids()))
                && received.contains(newer.orElse(GtidSet.NONE));
    }

    private Stream<HostPort> completeDonors() {
        return donors.stream().filter(server -> hasEverything(server) && isWithinLossLimit(server));
    }

    /**
     * A candidate with a drawback, or a newer version than other servers, is only a donor while a better one can be
     * promoted.
     */
    private List<HostPort> withoutDrawbacks(List<HostPort> eligible) {
        List<HostPort> best = eligible;
        for (Candidates.Drawback drawback : Candidates.Drawback.values()) {
            // the readiness has not listed such a candidate, so a listed one gets longer to catch up
            best = passOverIfPossible(best, server -> replicas.has(server, drawback), Attempt.TIMEOUT);
        }
        // as the readiness does, prefer replicas within the maximum data loss
        best = passOverIfPossible(best, server -> !isWithinLossLimit(server), RESCUE_TIMEOUT);
        return passOverIfPossible(best, ranking::isTooNew, RESCUE_TIMEOUT);
    }

    /** @param catchUpTimeout for how long a lossless failover lets a better server fetch transactions from a donor */
    private List<HostPort> passOverIfPossible(
            List<HostPort> servers, Predicate<HostPort> isUndesirable, Duration catchUpTimeout) {
        List<HostPort> better = servers.stream().filter(isUndesirable.negate()).toList();
        boolean mayCatchUp = !mayLoseData() && !round.hasTakenLongerThan(catchUpTimeout);
        boolean isPossible = better.stream()
                .filter(server -> round.at(server).source() != null)
                .anyMatch(server -> (isDrainedOrProgressing(server) && (mayCatchUp || hasReceivedEnough(server)))
                        || !round.hasTakenLongerThan(RESCUE_TIMEOUT));
        return isPossible ? better : servers;
    }

    private boolean isDrainedOrProgressing(HostPort server) {
        Duration stalled = round.attempt().recordProgress(server, round.sample().with(round.at(server)));
        return Replicas.isDrained(round.at(server))
                || (stalled.compareTo(BLOCKED_APPLIER_DELAY) < 0 && !round.hasTakenLongerThan(Attempt.TIMEOUT));
    }

    private boolean hasReceivedEnough(HostPort server) {
        return mayLoseData()
                ? isWithinLossLimit(server)
                : reachableReplicas()
                        .filter(other -> !isErrantNonMember(other) && !Replicas.isOutOfServiceNonMember(cluster, other))
                        .allMatch(other -> Replicas.contains(round.at(server), round.at(other)));
    }

    // ---- helpers

    private List<Action> drain(HostPort server) {
        if (Replicas.isDrained(round.at(server))) {
            return List.of();
        }
        if (!Candidates.canDrain(round.at(server))) {
            return reparent.has(Reparent.Fact.DISCARDS_RELAY_LOG)
                    ? List.of()
                    : Action.await(server, ServerClauses.CANNOT_APPLY_RELAY_LOG, forceAnyReplica());
        }
        if (!Replicas.isApplierRunning(round.at(server))) {
            return startApplier(server);
        }
        List<HostPort> idle = reachableReplicas()
                .filter(other -> replicas.canUseRelayLogOf(other) && Replicas.isDrained(round.at(other)))
                .toList();
        HostPort instead = ranking.best(
                        idle.stream().filter(replicas::canPassOn).toList())
                .or(() -> ranking.best(idle))
                .filter(other -> !isForced() || !other.equals(reparent.to()))
                .orElse(null);
        if (instead != null && !Replicas.contains(round.at(instead), round.at(server))) {
            // a command that loses data is not the next step while waiting would lose none
            GtidSet lost = round.at(server)
                    .server()
                    .retrieved()
                    .subtract(round.at(instead).server().retrieved());
            return Action.await(server, ServerClauses.applyingWhatOthersLack(lost, force(instead)), "");
        }
        return Action.await(
                server, ServerClauses.APPLYING_RELAY_LOG, instead == null ? abortIfMasterIsBack() : force(instead));
    }

    /** Only a forced failover discards the only copy of a write. */
    private List<Action> startApplier(HostPort server) {
        ServerStatus replica = round.at(server).server();
        if (replica.losesRelayLogOnStart() && !hasCopyOfRelayLog(server)) {
            return isForced() ? recordAndStartApplier(server) : await(server, ServerClauses.WOULD_DISCARD_ONLY_COPY);
        }
        RelayLog afterwards = replica.losesRelayLogOnStart()
                ? RelayLog.EMPTY
                : Replicas.relayLogFromMaster(cluster, round.at(server)).afterThreadStart();
        return Action.firstOf(() -> recordRelayLog(server, afterwards), () -> recordAndStartApplier(server));
    }

    /**
     * Without the record, the running applier would suggest that a failover, not the operator, has stopped the
     * receiver.
     */
    private List<Action> recordAndStartApplier(HostPort server) {
        RoleState next = cluster.roles().with(server, RoleState.Flag.START_APPLIER);
        return next.equals(cluster.roles())
                ? Action.run(server, new Operation.StartApplier())
                : List.of(new Action.CommitRoles(next));
    }

    /**
     * With semi-sync, only a verified member counts: the failover would not wait for another server that fails later.
     */
    private boolean hasCopyOfRelayLog(HostPort server) {
        return members.stream()
                .filter(replicas::canPassOn)
                .filter(other -> !cluster.policy().isLossless()
                        || (cluster.roles().has(other, RoleState.Flag.MEMBER)
                                && Replicas.isVerified(cluster, other, round.view())))
                .map(round::at)
                .anyMatch(
                        other -> !other.server().losesRelayLogOnStart() && Replicas.contains(other, round.at(server)));
    }

    /** Records what the next operation leaves of a member's relay log, so that the member stays verified. */
    private List<Action> recordRelayLog(HostPort server, RelayLog afterwards) {
        RoleState next = cluster.roles().withRelayLog(server, afterwards);
        return !next.has(server, RoleState.Flag.MEMBER)
                        || next.equals(cluster.roles())
                        || !Replicas.isVerified(cluster, server, round.view())
                ? List.of()
                : List.of(new Action.CommitRoles(next));
    }

    private String whyChosen(HostPort candidate) {
        if (candidate.equals(reparent.to())) {
            return TimelineText.NAMED_BY_OPERATOR;
        }
        List<HostPort> equals = candidates.stream()
                .filter(other -> Replicas.contains(round.at(other), round.at(candidate)))
                .toList();
        return equals.size() == 1 && candidates.size() > 1
                ? TimelineText.RECEIVED_MOST
                : ranking.reason(candidate, equals);
    }

    /** No candidate can catch up with such a replica, and none has to: it is not in the semi-sync set. */
    private boolean isErrantNonMember(HostPort server) {
        return cluster.roles().has(server, RoleState.Flag.ERRANT)
                && !cluster.roles().has(server, RoleState.Flag.MEMBER);
    }

    private Stream<HostPort> reachableReplicas() {
        return round.view().reachable().stream().filter(server -> !server.equals(master));
    }

    private List<HostPort> semiSyncReplicas() {
        return reparent.semiSync().servers().stream()
                .filter(server -> !server.equals(master))
                .toList();
    }

    private boolean isFencedByHook() {
        return round.attempt()
                .hooks()
                .fencedAt(reparent, round.now().monotonic())
                .isPresent();
    }

    private boolean isAutomatic() {
        return reparent.kind() == Reparent.Kind.AUTOMATIC_FAILOVER;
    }

    private boolean isForced() {
        return reparent.kind() == Reparent.Kind.FORCED_FAILOVER;
    }

    private boolean mayLoseData() {
        return isForced() || (isAutomatic() && reparent.semiSync().requiredAcks() == 0);
    }

    /** Whether the old master is replaced even if it responds: the operator wants that, or it may have lost commits. */
    private boolean isMasterAbandoned() {
        return isForced() || reparent.baseline().witnesses().contains(master) || mayMasterHaveLostCommits;
    }

    private List<Action> await(HostPort server, String text) {
        return Action.await(server, text, isForced() ? "" : Commands.forceFailover(cluster.alias(), null));
    }

    private String force(HostPort candidate) {
        return Commands.forceFailover(cluster.alias(), candidate);
    }

    private String forceAnyReplica() {
        return ranking.best(
                        reachableReplicas().filter(replicas::canUseRelayLogOf).toList())
                .or(() -> ranking.best(
                        reachableReplicas().filter(replicas::canBeForced).toList()))
                .map(this::force)
                .orElse(abortIfMasterIsBack());
    }

    private String abortIfMasterIsBack() {
        return round.isReachable(master) ? Commands.abort(cluster.alias()) : "";
    }
}
