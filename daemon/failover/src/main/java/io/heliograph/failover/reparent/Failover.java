package io.heliograph.failover.reparent;

import io.heliograph.command.failover.RelayLog;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.Choice;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Holds;
import io.heliograph.failover.plan.Ranking;
import io.heliograph.failover.plan.Situation;
import io.heliograph.failover.topology.Durability;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The first phase of a failover: cuts the replicas off from the old master, and publishes one that has everything that
 * must not be lost. If the old master returns in time with all its commits, it is published instead; see
 * {@link Durability}.
 */
final class Failover {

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
    private final FailoverPlan plan;
    private final Candidates replicas;

    Failover(Round round) {
        this.round = round;
        this.cluster = round.cluster();
        this.reparent = round.reparent();
        this.master = reparent.from();
        this.ranking = new Ranking(cluster, round.view());
        this.plan = round.plan();
        this.replicas = plan.replicas();
    }

    List<Action> next() {
        return nextPhase().stream().map(this::withCauseOfReplacement).toList();
    }

    /** An operator who sees the master running must learn why it does not simply resume. */
    private Action withCauseOfReplacement(Action action) {
        if (action instanceof Action.Wait wait
                && FailoverPlan.blockerOfResuming(cluster, round.view()).isPresent()) {
            Blocker blocker = wait.blocker();
            return new Action.Wait(new Blocker(
                    blocker.kind(),
                    blocker.server(),
                    TimelineText.notResumed(master, blocker.message()),
                    blocker.remedy().or(Advice.START_REPLICAS)));
        }
        return action;
    }

    private List<Action> nextPhase() {
        return Action.firstOf(
                this::blankKeysIfDue,
                () -> awaitBlockers(blocker -> blocker.kind() == Blocker.Kind.SPLIT_BRAIN),
                this::awaitMasterOfRepromotion,
                // a master that is back may stay, and then no hook runs
                () -> round.isReachable(master) && !plan.isMasterAbandoned()
                        ? markUnderWay()
                        : runHooks(!mayBeFencedByLeader()),
                this::fenceReachableMaster,
                this::stopReceivers,
                this::keepReturnedMaster,
                this::checkMayReplaceMaster,
                // by now, a reachable master has had its chance to stay, or to become read-only
                () -> runHooks(!(round.fence() instanceof Situation.ReadOnly)),
                this::awaitPlan,
                this::catchUpFromDonor,
                this::drainCandidate,
                this::fenceIsolatedMaster,
                () -> Stream.concat(runPrePromoteHook().stream(), repeatFenceThroughPeers().stream())
                        .toList(),
                this::publishCandidate);
    }

    // ---- phases

    private List<Action> awaitBlockers(Predicate<Blocker> filter) {
        return plan.blockers().stream()
                .filter(filter)
                .<Action>map(blocker -> new Action.Wait(
                        blocker.kind() == Blocker.Kind.NO_CANDIDATE
                                ? new Blocker(blocker.kind(), null, blocker.message(), forceAnyReplica())
                                : blocker))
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

    /** The hooks that precede the replacement of the master. If one fails, the master is not withdrawn. */
    private List<Action> runHooks(boolean needsFence) {
        Hooks hooks = round.attempt().hooks();
        HostPort provisional = !reparent.to().equals(master) ? reparent.to() : plan.candidate();
        List<Action> preFailover = ifStillDue(hooks.preFailover(round, provisional));
        if (!preFailover.isEmpty()) {
            return preFailover;
        }
        List<Action> fence = needsFence ? hooks.fence(round, provisional) : List.of();
        return Action.firstOf(
                // the fence hook must not stop a master that nothing can replace
                () -> fence.isEmpty() || !isAutomatic()
                        ? List.of()
                        : ifStillDue(awaitBlockers(this::blocksEvenIfFenced)),
                () -> ifStillDue(markUnderWay()),
                () -> ifStillDue(fence),
                this::withdrawMaster);
    }

    /** A vanished replica blocks only while the master may still accept writes. */
    private boolean blocksEvenIfFenced(Blocker blocker) {
        return blocker.server() == null
                || !cluster.roles().of(blocker.server()).hasVanished()
                || cluster.roles().of(blocker.server()).isInSemiSyncSet();
    }

    /** Any node can begin a manual failover, but only the leader decides whether the keys are emptied. */
    private List<Action> blankKeysIfDue() {
        boolean isDue =
                cluster.isWithdrawn() && round.blanksKeys() && !round.state().isBlank(cluster);
        return isDue ? List.of(new Action.WithdrawMaster(true)) : List.of();
    }

    private List<Action> withdrawMaster() {
        return cluster.isWithdrawn() ? List.of() : List.of(new Action.WithdrawMaster(round.blanksKeys()));
    }

    private List<Action> markUnderWay() {
        if (reparent.has(Reparent.Fact.UNDER_WAY)) {
            return List.of();
        }
        // the failover has not stopped any thread yet, so only the operator can have stopped an applier
        List<HostPort> applying = Replicas.runningAppliers(cluster, round.view());
        return List.of(new Action.MarkUnderWay(reparent.baseline().runningAppliers().stream()
                .filter(server -> round.isReachable(server) && !applying.contains(server))
                .toList()));
    }

    /** A hook can outlast the reasons for an automatic failover. */
    private List<Action> ifStillDue(List<Action> step) {
        if (step.isEmpty() || !isAutomatic()) {
            return step;
        }
        return round.isMasterDead() || round.isReachable(master)
                ? Action.firstOf(this::checkMayReplaceMaster, () -> step)
                : Action.await(master, ServerClauses.NO_LONGER_DEAD, Advice.abort(cluster.alias()));
    }

    /** For a master that is replaced although it responds, for example because its commits hang. */
    private List<Action> fenceReachableMaster() {
        boolean hasTimedOut = round.hasTakenLongerThan(Attempt.TIMEOUT);
        if (!plan.isMasterAbandoned()) {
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
                && !plan.isPossibleDonor(source)
                && Replicas.mayBeIntermediateMaster(cluster, source, server)
                && Replicas.isReplica(round.at(source));
    }

    private List<Action> stopReceiver(HostPort server) {
        ProbeResult replica = round.at(server);
        HostPort source = replica.source();
        if (!plan.donors().isEmpty()
                && source != null
                && plan.isPossibleDonor(source)
                && round.isReachable(source)
                && !Replicas.contains(replica, round.at(source))) {
            return await(server, ServerClauses.receivingFrom(source));
        }
        boolean isRelayLogExpendable = !replicas.canUseRelayLogOf(server)
                && replicas.eligible().stream().anyMatch(other -> Replicas.contains(round.at(other), replica));
        if (Replicas.isApplierRunning(replica) || isRelayLogExpendable) {
            return Action.run(
                    server, new Operation.StopReceiver(reparent.baseline().isAsynchronous()));
        }
        // with both threads stopped, MariaDB would discard the relay log
        boolean isNeeded = replicas.canUseRelayLogOf(server)
                && (!plan.mayLoseData() || round.attempt().errorOf(server).isEmpty())
                && !(plan.mayLoseData() && round.hasTakenLongerThan(Choice.RESCUE_TIMEOUT));
        return isNeeded ? startApplier(server) : List.of();
    }

    private List<Action> keepReturnedMaster() {
        if (!plan.resumesMaster()) {
            return List.of();
        }
        if (isAutomatic()) {
            return publish(master, round.step(Step.Type.CANDIDATE_CHOSEN, TimelineText.backAndStays(master)));
        }
        Optional<Step> loss = new LossReport(round).lossStep();
        return round.rollBack(TimelineText.returnedAndStays(
                master, loss.isEmpty(), loss.map(Step::text).orElse("")));
    }

    private List<Action> checkMayReplaceMaster() {
        if (!isAutomatic()) {
            return List.of();
        }
        // an old master that is back read-only lifts the cooldown, if the candidate gets all its transactions
        boolean hasReturned = round.hasOldMasterReturnedFor(
                plan.donors().isEmpty() ? Objects.requireNonNullElse(plan.candidate(), master) : master);
        return Action.firstOf(
                () -> awaitBlockers(blocker -> blocker.kind().isUnprotected()),
                () -> Holds.blockersOfReplacingMaster(cluster, round.now().millis()).stream()
                        .filter(blocker -> !hasReturned || blocker.kind() == Blocker.Kind.MAINTENANCE)
                        .<Action>map(Action.Wait::new)
                        .toList());
    }

    /** With the receivers stopped, the plan is final unless a server fails or returns. */
    private List<Action> awaitPlan() {
        return Action.firstOf(
                () -> awaitBlockers(any -> true),
                () -> plan.remainingAcks().stream()
                        .<Action>map(Action.Wait::new)
                        .toList());
    }

    /** If only a donor has the last transactions, a candidate replicates from it until it has caught up. */
    private List<Action> catchUpFromDonor() {
        if (plan.donors().isEmpty()) {
            return List.of();
        }
        HostPort receiver = Objects.requireNonNull(plan.candidate());
        HostPort donor = Collections.min(
                plan.donors(), Comparator.comparing(each -> !round.roles().canResume(receiver, each)));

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
        return donor.equals(round.at(receiver).source()) || roles.of(receiver).isBelowDonor()
                ? List.of()
                : List.of(new Action.CommitRoles(roles.with(receiver, its -> its.withBelowDonor(true))));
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
        return drain(Objects.requireNonNull(plan.candidate()));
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
        return isAutomatic() ? plan.mayLoseData() : cluster.policy().isAsynchronous() && !round.isReachable(master);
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
        return attempt.hooks().prePromote(round, Objects.requireNonNull(plan.candidate()));
    }

    private List<Action> publishCandidate() {
        HostPort candidate = Objects.requireNonNull(plan.candidate());
        return publish(
                candidate,
                round.fencedStep(),
                round.step(Step.Type.CANDIDATE_CHOSEN, candidate + ": " + whyChosen(candidate)));
    }

    /** Adds the report of the loss to these steps. */
    private List<Action> publish(HostPort server, Step... first) {
        Optional<Step> loss = new LossReport(round).lossStep();
        List<Step> steps = new ArrayList<>(List.of(first));
        loss.ifPresent(steps::add);
        return round.publish(
                server, reparent.reason() + loss.map(step -> "; " + step.text()).orElse(""), steps);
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

            GtidSet lost = round.at(server)
                    .server()
                    .retrieved()
                    .subtract(round.at(instead).server().retrieved());
            return Action.await(
                    server, ServerClauses.applyingWhatOthersLack(lost), Advice.AWAIT_APPLIER.or(force(instead)));
        }
        return Action.await(
                server,
                ServerClauses.APPLYING_RELAY_LOG,
                Advice.AWAIT_APPLIER.or(
                        instead == null ? ifMasterIsBack(Advice.abortToKeepMaster(cluster.alias())) : force(instead)));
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
        RoleState next = cluster.roles().with(server, its -> its.withStartsApplier(true));
        return next.equals(cluster.roles())
                ? Action.run(server, new Operation.StartApplier())
                : List.of(new Action.CommitRoles(next));
    }

    /**
     * With semi-sync, only a verified semi-sync replica counts: the failover would not wait for another server that
     * fails later.
     */
    private boolean hasCopyOfRelayLog(HostPort server) {
        return reachableReplicas()
                .filter(replicas::canPassOn)
                .filter(other -> !cluster.policy().isLossless()
                        || (cluster.roles().of(other).isInSemiSyncSet()
                                && Replicas.isVerified(cluster, other, round.view())))
                .map(round::at)
                .anyMatch(
                        other -> !other.server().losesRelayLogOnStart() && Replicas.contains(other, round.at(server)));
    }

    /**
     * Records what the next operation leaves of a semi-sync replica's relay log, so that the semi-sync replica stays
     * verified.
     */
    private List<Action> recordRelayLog(HostPort server, RelayLog afterwards) {
        RoleState next = cluster.roles().with(server, its -> its.withRelayLog(afterwards));
        return !next.of(server).isInSemiSyncSet()
                        || next.equals(cluster.roles())
                        || !Replicas.isVerified(cluster, server, round.view())
                ? List.of()
                : List.of(new Action.CommitRoles(next));
    }

    private String whyChosen(HostPort candidate) {
        if (candidate.equals(reparent.to())) {
            return reparent.has(Reparent.Fact.CHOSEN_IN_DATA_CENTRE)
                    ? TimelineText.BEST_IN_DATA_CENTRE
                    : TimelineText.NAMED_BY_OPERATOR;
        }
        List<HostPort> candidates = plan.possibleCandidates();
        List<HostPort> equals = candidates.stream()
                .filter(other -> Replicas.contains(round.at(other), round.at(candidate)))
                .toList();
        return equals.size() == 1 && candidates.size() > 1
                ? TimelineText.RECEIVED_MOST
                : ranking.reason(candidate, equals);
    }

    private Stream<HostPort> reachableReplicas() {
        return round.view().reachable().stream().filter(server -> !server.equals(master));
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

    private List<Action> await(HostPort server, String text) {
        return Action.await(server, text, isForced() ? Remedy.NONE : Advice.forceFailover(cluster.alias(), null));
    }

    private Remedy force(HostPort candidate) {
        return Advice.forceFailover(cluster.alias(), candidate);
    }

    private Remedy forceAnyReplica() {
        return plan.forceAnyReplica().hasCommand()
                ? plan.forceAnyReplica()
                : ifMasterIsBack(Advice.abort(cluster.alias()));
    }

    private Remedy ifMasterIsBack(Remedy remedy) {
        return round.isReachable(master) ? remedy : Remedy.NONE;
    }
}
