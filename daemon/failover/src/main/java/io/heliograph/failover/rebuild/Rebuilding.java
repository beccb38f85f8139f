package io.heliograph.failover.rebuild;

import io.heliograph.command.failover.MissingSchemas;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Rebuild.Phase;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Completeness;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.ServerState.Replacement;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.CopyFacts.LastClone;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.Tables;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.DivergenceText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.SaveResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Holds;
import io.heliograph.failover.plan.Leader;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The part of {@code Roles} that takes one server through the phases of its {@link Rebuild}. It decides nothing during
 * a reparent, while a running job continues.
 *
 * <p>The server is erased only by a job that has an {@link Rebuild.Erasure}. The log entry that grants one also marks
 * the server as incomplete. Whenever it is in doubt whether that job has run, the rebuild returns to
 * {@link Phase#SAVING}, and checks everything again.
 */
public final class Rebuilding {

    /** A shorter wait is not shown. */
    private static final Duration NORMAL_WAIT = Duration.ofSeconds(15);

    /**
     * An operator's rebuild that has erased nothing fails when it has been blocked this long, so that its server
     * returns to service.
     */
    private static final Duration BLOCKER_TIMEOUT = Duration.ofSeconds(15);

    /** Progress is logged for each per cent, but not more often than this. */
    private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofSeconds(2);

    private static final Duration MAX_PROGRESS_INTERVAL = Duration.ofSeconds(30);

    /** MySQL itself waits five minutes or more for a dead donor. */
    private static final Duration DONOR_TIMEOUT = Duration.ofSeconds(30);

    /** A rebuild needs two jobs, and more only if its server changes meanwhile. */
    private static final int MAX_JOBS = 8;

    /** These can end by themselves. Any other blocker ends the rebuild. */
    private static final Set<Kind> TRANSIENT_BLOCKERS = EnumSet.of(
            Kind.MASTER_READ_ONLY,
            Kind.UNREACHABLE_MASTER,
            Kind.DEAD_REPLICA,
            Kind.PROBE_FAILED,
            Kind.NO_DONOR,
            Kind.SPLIT_BRAIN,
            Kind.SERVER_IN_USE);

    private final RegisteredCluster cluster;
    private final RoleState state;
    private final ClusterView view;
    private final RebuildMemory memory;
    private final GtidSet recentPosition;
    private final Leader leader;
    private final Now now;
    private final HostPort master;
    private final HostPort server;
    private final ProbeResult recipient;
    private final ServerStatus status;

    /** The reads that this round starts, whatever it decides. */
    private final List<Action> reads = new ArrayList<>();

    /** @param recentPosition what the master had executed about a second ago */
    public Rebuilding(
            RegisteredCluster cluster,
            ClusterView view,
            RebuildMemory memory,
            GtidSet recentPosition,
            Leader leader,
            Now now,
            HostPort server) {
        this.cluster = cluster;
        this.state = cluster.roles();
        this.view = view;
        this.memory = memory;
        this.recentPosition = recentPosition;
        this.leader = leader;
        this.now = now;
        this.master = cluster.master().address();
        this.server = server;
        this.recipient = view.actual(server);
        this.status = recipient.server();
    }

    /**
     * Returns the actions that are due; empty unless a rebuild is running, is due, or has left something running on the
     * server.
     *
     * @param isAttached whether {@code Roles} accepts the server's source
     */
    public List<Action> next(BooleanSupplier isAttached) {
        if (sendsAcksUnseen()) {
            return Action.run(server, new Operation.StopReceiver(false));
        }
        boolean isRunning = state.runningRebuild(server).isPresent();
        boolean canStopClone = state.of(server).hasAbandonedClone() && (recipient.isReachable() || isStopped());
        if (!canStopClone && (cluster.isReparenting() || !(isRunning || isAutomaticDue()))) {
            return List.of();
        } else if (view.basis() != ClusterView.Basis.LOCKED_READS) {
            return Action.POLL;
        }
        List<Action> actions = canStopClone ? stopClone() : isRunning ? advance(isAttached) : beginAutomatic();
        return Stream.concat(reads.stream(), actions.stream()).toList();
    }

    private List<Action> advance(BooleanSupplier isAttached) {
        return switch (rebuild().phase()) {
            case PREPARING, SAVING -> prepare();
            case COPYING -> copy();
            case RESTARTING -> awaitRestart();
            case CATCHING_UP -> catchUp(isAttached);
            case COMPLETED, FAILED, ABORTED -> List.of();
        };
    }

    /** A copy can start with its receiver and its ACKs on, and no other rule sees the server. */
    private boolean sendsAcksUnseen() {
        return cluster.policy().isLossless()
                && view.get(server).state() == ProbeResult.State.OUT_OF_SERVICE
                && Replicas.isReceiverStarted(recipient)
                && status.maySendAcks();
    }

    private List<Action> stopClone() {
        return isStopped() || memory.hasStoppedClone(server)
                ? commit(state.with(server, its -> its.with(Completeness.INCOMPLETE)))
                : Action.run(server, new Operation.StopClone());
    }

    // ---- an automatic rebuild

    private boolean isAutomaticDue() {
        return AutoRebuild.dueAttempt(cluster, server, now.millis()) > 0
                && leader.hooks().contains(Hook.PRE_REBUILD)
                && hold().isEmpty()
                && view.get(master).writable()
                && (recipient.isReachable()
                        ? !recipient.writable()
                        : isStopped() && state.of(server).isIncomplete())
                && AutoRebuild.hasDonor(cluster, view, server, now.millis());
    }

    /** It begins despite a lasting blocker, such as a missing plugin, so that its failure names the cause. */
    private List<Action> beginAutomatic() {
        if (!inspectAll()) {
            return Action.POLL;
        }
        RebuildCheck check = check(new RebuildCheck.Options(
                null, null, false, List.of(), AutoRebuild.dueAttempt(cluster, server, now.millis())));
        return check.blockers().stream().map(Blocker::kind).anyMatch(TRANSIENT_BLOCKERS::contains)
                ? List.of()
                : commit(state.withNewRebuild(
                        server, check.plan(), step(Step.Type.STARTED, RebuildText.STARTED_AUTOMATICALLY)));
    }

    /** The pause or maintenance that leaves the server to the operator. */
    private Optional<Blocker> hold() {
        return cluster.isInMaintenance(server, now.millis())
                ? Optional.of(new Blocker(
                        Kind.MAINTENANCE,
                        server,
                        ConditionText.inMaintenance(
                                server, Blocker.until(cluster.restrictions().pausedUntil(server))),
                        Advice.endMaintenance(server)))
                : Holds.pauses(cluster, leader.state().pause(), now.millis()).stream()
                        .findFirst();
    }

    // ---- up to the erasure

    private List<Action> prepare() {
        if (!inspectAll()) {
            return Action.POLL;
        }
        RebuildCheck check = checkAgain();
        List<Action> pending = Action.firstOf(
                () -> checkBlockers(check),
                this::stopWrites,
                this::leaveService,
                () -> save(check.errant()),
                () -> awaitDonor(check.errant()));
        if (!pending.isEmpty()) {
            work().hasRenewedFacts = false;
            return pending;
        }
        if (work().hasRenewedFacts) {
            work().hasRenewedFacts = false;
            return permitErasure(check.errant(), check.uniqueSchemas());
        }
        // no GTID need show a schema or table that was created since the last inspection
        work().hasRenewedFacts = true;
        List.of(server, rebuild().plan().donor()).forEach(each -> {
            memory.expireFacts(each, now.monotonic());
            reads.add(new Action.ReadCopyFacts(each));
        });
        return Action.POLL;
    }

    /** An operator has confirmed the donor. An automatic rebuild takes another one if it must. */
    private RebuildCheck checkAgain() {
        Rebuild.Plan plan = rebuild().plan();
        return check(new RebuildCheck.Options(
                plan.isAutomatic() ? null : plan.donor(),
                plan.method(),
                plan.discardsErrant(),
                plan.discardedSchemas(),
                plan.automaticAttempt()));
    }

    private List<Action> checkBlockers(RebuildCheck check) {
        boolean isAutomatic = rebuild().plan().isAutomatic();
        if (isAutomatic && hold().isPresent()) {
            return await(hold().orElseThrow());
        }
        Blocker blocker = check.blockersOfErasure().stream().findFirst().orElse(null);
        Moment since = Objects.requireNonNullElse(work().blockedSince, now.monotonic());
        work().blockedSince = blocker == null ? null : since;
        if (blocker != null) {
            boolean mayWait = isAutomatic
                    || state.of(server).isIncomplete()
                    || !now.monotonic().isAfter(since.plus(BLOCKER_TIMEOUT));
            return TRANSIENT_BLOCKERS.contains(blocker.kind()) && mayWait ? await(blocker) : fail(blocker.text());
        } else if (isAutomatic
                && (recipient.writable()
                        || !AutoRebuild.covers(cluster, server, check.errant())
                        || !check.writtenSinceErasure().isEmpty())) {
            return commit(state.with(server, its -> its.with(NoLossProof.UNPROVEN))
                    .withEndedRebuild(server, step(Step.Type.ABORTED, RebuildText.NO_LONGER_AUTOMATIC)));
        }
        return check.plan().equals(rebuild().plan())
                ? List.of()
                : commit(rebuild().withDonor(check.plan().donor()));
    }

    /**
     * Afterwards, only a privileged client can add to the server's GTID set. If the rebuild ends before the erasure,
     * {@code Roles} restarts the receiver.
     */
    private List<Action> stopWrites() {
        boolean isLossless = cluster.policy().isLossless();
        if (recipient.writable()) {
            return insist(new Operation.Fence());
        } else if (recipient.source() == null
                || !(Replicas.isReceiverStarted(recipient) || (isLossless && status.maySendAcks()))) {
            return List.of();
        } else if (isLossless && SemiSyncReplicas.dependsOnAcksOf(server, cluster, view)) {
            return await(server, RebuildText.LEAVING);
        }
        RoleState next =
                Replicas.isReceiverStarted(recipient) ? state.with(server, its -> its.withStartsReceiver(true)) : state;

        return next.equals(state) ? insist(new Operation.StopReceiver(!isLossless)) : commit(next);
    }

    /** {@code SemiSyncSet} takes it out of the set. */
    private List<Action> leaveService() {
        if (state.of(server).isInSemiSyncSet()) {
            return await(server, RebuildText.LEAVING);
        }
        return rebuild().phase() == Phase.SAVING
                ? List.of()
                : advanceTo(
                        state.with(server, its -> its.withFormerSources(List.of())),
                        rebuild().in(Phase.SAVING));
    }

    /** Returns no action once a file has all these transactions. */
    private List<Action> save(GtidSet errant) {
        ServerStatus source = view.get(master).server();
        if (errant.isEmpty() || rebuild().plan().discardsErrant()) {
            return List.of();
        } else if (source.waitingCommits() > 0 && !errant.of(source.id()).isEmpty()) {
            return await(server, RebuildText.COMMITS_WAIT_ON_MASTER);
        } else if (Replicas.isApplierRunning(recipient) && !status.executed().contains(errant)) {
            return await(server, ServerClauses.APPLYING_RELAY_LOG);
        }
        RebuildJob job = work().job;
        SaveResult saved = work().saved;
        if (job != null && saved == null) {
            return pollWithoutWait();
        } else if (job == null
                || saved == null
                || !job.errant().contains(errant)
                || !work().savedRun.equals(status.runId())) {
            work().savedRun = status.runId();
            return start(errant);
        }
        return verify(saved, errant);
    }

    private List<Action> verify(SaveResult saved, GtidSet errant) {
        if (!saved.failure().isEmpty()) {
            return fail(RebuildText.saveFailed(saved.failure()));
        } else if (saved.file().isEmpty()) {
            return fail(RebuildText.NO_FILE);
        }
        Step step = step(Step.Type.SAVED, RebuildText.saved(saved.file(), DivergenceText.gtids(status, saved.gtids())));
        if (rebuild().timeline().stream().map(Step::text).noneMatch(step.text()::equals)) {
            return commit(rebuild().with(step));
        }
        GtidSet missing = status.certainPartOf(errant).subtract(saved.gtids());
        return missing.isEmpty() ? List.of() : fail(RebuildText.notSaved(missing));
    }

    /** If the master died during the copy, this server might have been the only replica with its last transactions. */
    private List<Action> awaitDonor(GtidSet errant) {
        HostPort donor = rebuild().plan().donor();
        return !view.get(donor).server().needsAnyOf(status.retrieved().subtract(errant))
                ? List.of()
                : await(donor, RebuildText.donorIsBehind(server));
    }

    private List<Action> permitErasure(GtidSet errant, List<String> uniqueSchemas) {
        if (work().jobCount >= MAX_JOBS) {
            return fail(RebuildText.KEEPS_CHANGING);
        }
        String previousClone = lastClone().map(LastClone::id).orElse("");
        Rebuild copying = rebuild()
                .copying(new Rebuild.Erasure(
                        leader.term(),
                        master,
                        status.runId(),
                        status.allTransactions().toString(),
                        previousClone,
                        state.of(server).isIncomplete()));
        work().unusedErasure = copying.erasure();
        if (copying.plan().discardsErrant()) {
            copying =
                    copying.with(step(Step.Type.DATA_LOSS, RebuildText.discards(DivergenceText.gtids(status, errant))));
        }
        if (!uniqueSchemas.isEmpty()) {
            copying = copying.with(step(Step.Type.DATA_LOSS, SchemaText.discards(uniqueSchemas)));
        }
        return advanceTo(
                Divergence.of(cluster, view)
                        .withSuspectOnUnreachable(state, errant)
                        .with(server, its -> its.withIncomplete(true)),
                copying.with(step(Step.Type.COPYING, RebuildText.copying(copying.plan()))));
    }

    // ---- the copy

    private List<Action> copy() {
        RebuildJob job = work().job;
        CopyResult result = work().copied;
        if (result != null && result.kind() != CopyResult.Kind.UNKNOWN) {
            return conclude(result);
        } else if (job == null && erasure().term() == leader.term() && erasure().equals(work().unusedErasure)) {
            return isUntouched()
                            && master.equals(erasure().master())
                            && view.get(master).writable()
                            && !(rebuild().plan().isAutomatic() && hold().isPresent())
                    ? start(GtidSet.NONE)
                    : startOverUnerased(RebuildText.CLUSTER_CHANGED);
        } else if (rebuild().plan().method() == Rebuild.Method.CLONE) {
            return followClone(job != null && result == null);
        } else if (job == null) {
            return startOver();
        }
        reads.add(new Action.ReadHookProgress(job));
        return report(work().hookProgress);
    }

    private List<Action> conclude(CopyResult result) {
        Step failed = step(Step.Type.FAILED, RebuildText.copyFailed(rebuild().plan(), result.message()));
        return switch (result.kind()) {
            case COMPLETED -> completeCopy();
            case OUTDATED -> startOverUnerased(result.message());
            case REFUSED ->
                commit(withNothingErased(withFailure(
                        state.withRebuild(
                                server, rebuild().withoutAnnouncedLoss().withoutErasure()),
                        failed.text())));
            // demoting a donor disconnects its clients, and a backup is one
            case FAILED, UNKNOWN ->
                master.equals(erasure().master())
                        ? fail(failed.text())
                        : startOver(state.withCloneToStop(server), failed.text());
        };
    }

    /**
     * For an {@link Rebuild.Erasure} that has certainly erased nothing. incomplete would waive checks that
     * the server still deserves.
     */
    private RoleState withNothingErased(RoleState next) {
        return next.with(server, its -> its.withIncomplete(erasure().wasIncomplete()));
    }

    /** Whether the server is as the {@link Rebuild.Erasure} describes it. */
    private boolean isUntouched() {
        return (recipient.isReachable() || isStopped())
                && !recipient.writable()
                && status.runId().equals(erasure().runId())
                && status.allTransactions().toString().equals(erasure().gtids());
    }

    /** The server knows how a clone is doing, whichever leader has started it. */
    private List<Action> followClone(boolean isConnected) {
        if (!recipient.isReachable()) {
            return awaitServer();
        }
        LastClone clone = lastClone().orElse(null);
        if (clone == null) {
            return await(server, ServerClauses.cannotBeProbed(facts(server).message()));
        }
        if (clone.state() == LastClone.State.RUNNING) {
            return recordDonorLoss(clone).compareTo(DONOR_TIMEOUT) < 0
                    ? report(new Rebuild.Progress(clone.bytes(), clone.totalBytes()))
                    : conclude(new CopyResult(
                            CopyResult.Kind.FAILED,
                            RebuildText.donorIsLost(rebuild().plan().donor(), DONOR_TIMEOUT)));
        } else if (isConnected && status.runId().equals(erasure().runId())) {
            return pollWithoutWait();
        } else if (clone.id().equals(erasure().previousClone()) || clone.state() == LastClone.State.NONE) {
            return startOver();
        }
        return clone.state() == LastClone.State.COMPLETED
                ? completeCopy()
                : fail(RebuildText.copyFailed(rebuild().plan(), clone.error()));
    }

    /**
     * Returns for how long the donor has been lost. That takes both signs: a healthy clone also has stages without
     * data, and the recipient can reach a donor that the leader does not.
     */
    private Duration recordDonorLoss(LastClone clone) {
        boolean isLost = !view.actual(rebuild().plan().donor()).isReachable() && clone.bytes() == work().clonedBytes;
        Moment since = Objects.requireNonNullElse(work().donorLostSince, now.monotonic());
        work().donorLostSince = isLost ? since : null;
        work().clonedBytes = clone.bytes();
        return isLost ? now.monotonic().since(since) : Duration.ZERO;
    }

    private List<Action> startOver() {
        return startOver(
                state.withCloneToStop(server),
                erasure().term() == leader.term() ? RebuildText.CLUSTER_CHANGED : RebuildText.LEADER_CHANGED);
    }

    private List<Action> startOverUnerased(String cause) {
        return startOver(withNothingErased(state).withRebuild(server, rebuild().withoutAnnouncedLoss()), cause);
    }

    private List<Action> startOver(RoleState next, String cause) {
        return advanceTo(
                next,
                next.runningRebuild(server)
                        .orElseThrow()
                        .withoutErasure()
                        .with(step(Step.Type.BLOCKED, RebuildText.startsOver(cause))));
    }

    private List<Action> report(Rebuild.Progress progress) {
        Rebuild.Progress logged = rebuild().progress();
        Moment loggedAt = work().progressLoggedAt;
        Duration interval = progress.percent() == logged.percent() ? MAX_PROGRESS_INTERVAL : MIN_PROGRESS_INTERVAL;
        if (progress.bytes() <= logged.bytes()
                || (loggedAt != null && !now.monotonic().isAfter(loggedAt.plus(interval)))) {
            return pollWithoutWait();
        }
        work().progressLoggedAt = now.monotonic();
        return commit(rebuild().with(progress));
    }

    private List<Action> completeCopy() {
        long bytes = Math.max(rebuild().progress().bytes(), rebuild().progress().totalBytes());
        return advanceTo(
                state,
                rebuild()
                        .in(Phase.RESTARTING)
                        .with(new Rebuild.Progress(bytes, bytes))
                        .with(step(
                                Step.Type.COPIED,
                                RebuildText.copied(rebuild().plan().donor()))));
    }

    // ---- after the copy

    private List<Action> awaitRestart() {
        GtidSet ofMaster = view.get(master).server().executed();
        if (!recipient.isReachable()) {
            return awaitServer();
        } else if (rebuild().plan().method() == Rebuild.Method.CLONE
                && status.runId().equals(erasure().runId())) {
            return await(server, RebuildText.RESTARTING);
        } else if (!view.get(master).writable()) {
            return await(master, ServerClauses.MASTER_NOT_WRITABLE);
        } else if (!ofMaster.isEmpty()
                && (status.executed().isEmpty()
                        || Replicas.isFromOtherCluster(
                                cluster.roles(), status, view.get(master).server()))) {
            return fail(RebuildText.COPY_IS_FOREIGN);
        } else if (recipient.writable()) {
            return insist(new Operation.Fence());
        }
        return Action.firstOf(this::checkClonedTables, this::beginCatchUp);
    }

    /** A clone does not block DDL, so the donor can have got a table outside InnoDB since it was checked. */
    private List<Action> checkClonedTables() {
        if (rebuild().plan().method() != Rebuild.Method.CLONE) {
            return List.of();
        }
        Outcome<CopyFacts> facts = facts(server);
        Tables tables = facts.result().map(CopyFacts::tables).orElse(null);
        if (tables == null) {
            return await(server, ServerClauses.cannotBeProbed(facts.message()));
        }
        return tables.persistent().isEmpty() ? List.of() : fail(SchemaText.emptiedByClone(tables));
    }

    private List<Action> beginCatchUp() {
        Verdict verdict =
                Divergence.of(cluster, view).verdictOfCopyFrom(rebuild().plan().donor());
        RoleState replaced = state.with(
                server,
                its -> its.with(verdict)
                        .with(NoLossProof.UNPROVEN)
                        .with(Completeness.COMPLETE)
                        .with(Replacement.NONE)
                        .withMissingSchemas(MissingSchemas.NOT_COMPARED)
                        .withNeedsPurged(false)
                        .rejoining());
        return advanceTo(replaced, rebuild().in(Phase.CATCHING_UP));
    }

    /** {@code Roles} attaches the server like any other that is to rejoin. */
    private List<Action> catchUp(BooleanSupplier isAttached) {
        if (state.of(server).isDiverged()) {
            return fail(RebuildText.COPY_IS_ERRANT
                    + new Prerequisites(cluster, view)
                            .memoryTablesAfterRebuildOf(server)
                            .map(cause -> ": " + cause)
                            .orElse(""));
        } else if (state.of(server).needsPurged()
                && recipient.isReachable()
                && !recipient.isConnected()
                && Replicas.isDrained(recipient)) {
            return fail(RebuildText.COPY_IS_TOO_OLD);
        } else if (!recipient.isReachable()) {
            return awaitServer();
        } else if (!view.get(master).writable()) {
            return await(master, ServerClauses.MASTER_NOT_WRITABLE);
        }
        boolean isPending = state.of(server).mustRejoin() || state.of(server).startsReceiver();
        String stopped = ServerClauses.replicationStopped(recipient.note().isEmpty(), recipient.note());
        if (!isPending && !recipient.writable() && !isAttached.getAsBoolean()) {
            return commit(state.with(server, ServerState::rejoining)); // another master was published meanwhile
        } else if (isPending || !recipient.receiving() || !status.isReplicating()) {
            return await(server, stopped);
        }
        boolean isConsistent = Divergence.of(cluster, view).verdictOf(server) instanceof Verdict.Consistent;
        return isConsistent && (status.isDelayed() || status.executed().contains(recentPosition))
                ? advanceTo(
                        state,
                        rebuild()
                                .in(Phase.COMPLETED)
                                .with(step(
                                        Step.Type.COMPLETED,
                                        RebuildText.caughtUp(server, Objects.requireNonNull(recipient.source())))))
                : pollWithoutWait();
    }

    // ---- actions

    private List<Action> start(GtidSet errant) {
        Flavor flavor = view.get(master).server().flavor();
        return work().jobCount >= MAX_JOBS
                ? fail(RebuildText.KEEPS_CHANGING)
                : List.of(new Action.StartRebuildJob(
                        new RebuildJob(cluster.alias(), server, rebuild(), leader.term(), flavor, errant)));
    }

    /** Runs an operation, and shows a wait if it keeps failing. */
    private List<Action> insist(Operation<?> operation) {
        return Stream.concat(await(server, RebuildText.STOPPING).stream(), Action.run(server, operation).stream())
                .toList();
    }

    private List<Action> awaitServer() {
        return await(Blocker.about(
                Kind.ofUnreadable(recipient),
                server,
                isStopped() ? RebuildText.MUST_BE_STARTED : ServerClauses.cannotBeProbed(recipient.note())));
    }

    private List<Action> await(HostPort subject, String text) {
        return await(Blocker.about(Kind.WAITING, subject, text));
    }

    /**
     * The message of a lasting wait can change in every round, so the log follows it only once in {@link #NORMAL_WAIT}.
     */
    private List<Action> await(Blocker blocker) {
        if (recordWait().compareTo(NORMAL_WAIT) < 0
                || blocker.toWait().equals(rebuild().waitingFor())) {
            return Action.POLL;
        }
        return advanceTo(state, rebuild().withWait(blocker.toWait()).with(step(Step.Type.BLOCKED, blocker.message())));
    }

    /** Starts the clock of a wait, if it is not running. */
    private Duration recordWait() {
        Moment since = Objects.requireNonNullElse(work().waitingSince, now.monotonic());
        work().waitingSince = since;
        return now.monotonic().since(since);
    }

    /** For a step that is making progress: clears the wait that the log shows. */
    private List<Action> pollWithoutWait() {
        work().waitingSince = null;
        return rebuild().waitingFor() == null ? Action.POLL : commit(rebuild().withWait(null));
    }

    private List<Action> fail(String cause) {
        return commit(withFailure(state, cause));
    }

    private RoleState withFailure(RoleState running, String cause) {
        RoleState failed = running.withEndedRebuild(server, step(Step.Type.FAILED, cause));
        return failed.withRebuild(
                server,
                Objects.requireNonNull(failed.of(server).rebuild())
                        .withUnacknowledged(leader.state().level() >= Rebuild.ACKNOWLEDGEMENT_LEVEL));
    }

    private List<Action> advanceTo(RoleState next, Rebuild rebuild) {
        work().waitingSince = null;
        return commit(next.withRebuild(server, rebuild));
    }

    private List<Action> commit(Rebuild rebuild) {
        return commit(state.withRebuild(server, rebuild));
    }

    private static List<Action> commit(RoleState next) {
        return List.of(new Action.CommitRoles(next));
    }

    private Step step(Step.Type type, String text) {
        return new Step(now.millis(), type, text);
    }

    // ---- facts

    private RebuildCheck check(RebuildCheck.Options options) {
        return new RebuildCheck(
                cluster,
                view,
                server,
                options,
                new RebuildCheck.Site(leader.state(), leader.hooks(), this::facts, now.millis()));
    }

    /** Returns whether every reachable server has been inspected recently. */
    private boolean inspectAll() {
        return view.servers().keySet().stream()
                .filter(each -> view.actual(each).isReachable() && inspect(each).isEmpty())
                .toList()
                .isEmpty();
    }

    /** Returns the last result, and asks for a newer one if that is due. */
    private Optional<Outcome<CopyFacts>> inspect(HostPort of) {
        ServerStatus current = view.actual(of).server();
        if (memory.isRefreshDue(of, current, now.monotonic())) {
            reads.add(new Action.ReadCopyFacts(of));
        }
        return memory.facts(of, current, now.monotonic());
    }

    private Outcome<CopyFacts> facts(HostPort of) {
        return inspect(of).orElse(Outcome.failed(Outcome.State.NOT_SENT, ConditionText.NO_RESPONSE));
    }

    private Optional<LastClone> lastClone() {
        return recipient.isReachable() ? facts(server).result().map(CopyFacts::lastClone) : Optional.empty();
    }

    private boolean isStopped() {
        return recipient.state() == ProbeResult.State.REFUSING;
    }

    private Rebuild rebuild() {
        return state.runningRebuild(server).orElseThrow();
    }

    private Rebuild.Erasure erasure() {
        return Objects.requireNonNull(rebuild().erasure());
    }

    private RebuildMemory.Work work() {
        return memory.of(server, rebuild());
    }
}
