package io.heliograph.failover.control;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Reparent.Fact;
import io.heliograph.command.failover.ServerState;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.failover.control.decide.ClusterObserver;
import io.heliograph.failover.control.decide.FailureDetector;
import io.heliograph.failover.control.decide.Forecasts;
import io.heliograph.failover.control.execute.AdminLoop;
import io.heliograph.failover.control.execute.BlockedCommits;
import io.heliograph.failover.control.execute.Execution;
import io.heliograph.failover.control.execute.HookSlot;
import io.heliograph.failover.control.execute.LocalFence;
import io.heliograph.failover.control.execute.Reconciler;
import io.heliograph.failover.control.execute.SpentMeasures;
import io.heliograph.failover.control.probe.Inspections;
import io.heliograph.failover.control.probe.Probes;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Guard;
import io.heliograph.failover.control.step.Priority;
import io.heliograph.failover.control.step.Settings;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.NodeContact;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.SemiSyncOff;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.reparent.Assessment;
import io.heliograph.failover.reparent.LossMeasurement;
import io.heliograph.failover.reparent.Round;
import io.heliograph.failover.roles.Roles;
import io.heliograph.failover.status.ConnectionUsage;
import io.heliograph.failover.status.NeighbourAcks;
import io.heliograph.failover.topology.Evidence;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.failover.topology.Witnesses;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The failover side of one monitored MySQL cluster. On every node that has a login, it feeds the
 * {@link ClusterObserver}. On the leader, it also starts automatic failovers, executes reparents, and reconciles the
 * servers.
 */
final class ClusterController {

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);
    /** Between two rounds while the probes show work, and the locked reads show none. */
    private static final Duration RECHECK_INTERVAL = Duration.ofMillis(500);

    private final String alias;
    private final Context context;
    private final Probes probes;
    private final Settings settings;
    private final HookSlot hookSlot;
    private final ClusterObserver observer;
    private final Forecasts forecasts;
    private final AdminLoop loop;
    private final LocalFence localFence;
    private final Reconciler reconciler;
    private final BlockedCommits blockedCommits;
    private final SpentMeasures spentMeasures;
    private final ConnectionUsage connectionUsage = new ConnectionUsage();
    private final NeighbourAcks neighbourAcks = new NeighbourAcks();

    private @Nullable Execution execution;
    private @Nullable Guard guard;

    /** See {@link FailureDetector#timesOutAt}. */
    private @Nullable Moment timesOutAt;

    private boolean isCommitting;

    /** Whether the loop has already waited behind the failovers. If so, it does not yield to them again. */
    private boolean hasStartedAsRoutine;

    /** When locked reads last showed that this cluster {@link #canWait} for the failovers of others; null for never. */
    private @Nullable Moment yieldedAt;

    ClusterController(String alias, Context context, Probes probes, Settings settings) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.settings = settings;
        this.hookSlot = new HookSlot(alias, context);
        this.observer = new ClusterObserver(alias, context, probes, settings);
        this.forecasts = new Forecasts(alias, context, probes, observer);
        this.loop = new AdminLoop(alias, context, this::secondAddresses, this::priority, this::decide);
        this.reconciler = new Reconciler(alias, context, loop, settings.hooks(), observer::expireReplicaEvents);
        this.localFence = new LocalFence(alias, context, probes, loop::isRunning);
        this.blockedCommits = new BlockedCommits(alias, context);
        this.spentMeasures = new SpentMeasures(alias, context);
    }

    // ---- inputs

    /**
     * Call for each completed periodic probe of one of the cluster's servers, after {@link Probes#report} includes it.
     */
    void onProbe(HostPort server, Sample<Outcome<ServerStatus>> result) {
        observer.cluster().ifPresent(cluster -> {
            FailureDetector detector = observer.detector(cluster);
            Inspections inspections = observer.inspections(cluster);
            detector.onProbe(cluster, server, result, localFence.isFencing());
            connectionUsage.observe(server, result);
            Supplier<ClusterView> view = () -> Replicas.view(cluster, probes.report(alias));
            neighbourAcks.observe(cluster, result, view);
            result.value().result().ifPresent(status -> {
                reconciler.memory().observeProbe(cluster, server, result.with(status), view);
                blockedCommits.onProbe(cluster, server, result.with(status), view);
                spentMeasures.onProbe(cluster, server, status);
            });
            if (probes.isStalled(server)) {
                blockedCommits.onStall(cluster, server);
            }
            if (server.equals(cluster.master().address())) {
                reconciler.memory().silence().observeMaster(cluster, result, view);
            }
            context.work()
                    .submit(
                            List.of(inspections, server),
                            Priority.ROUTINE,
                            alias,
                            () -> inspect(server, result.value()));
            reconciler.drainFormerMasters(
                    cluster,
                    former -> probes.report(alias)
                            .getOrDefault(former, ProbeResult.NOT_PROBED)
                            .isReachable());
            if (cluster.needsReconciling()) {
                advance();
            }
        });
    }

    private void inspect(HostPort server, Outcome<ServerStatus> probe) {
        RegisteredCluster cluster = observer.cluster().orElse(null);
        if (cluster == null || !cluster.servers().contains(server)) {
            return;
        }
        Inspections inspections = observer.inspections(cluster);
        inspections.inspectServer(cluster, server, probe);
        ServerStatus status = probe.value();
        if (status != null && cluster.needsReconciling()) {
            if (server.equals(cluster.master().address())) {
                inspections.inspectMaster(
                        cluster, status, observer.detector(cluster).lastWritable());
            }
            inspections.inspectReplica(cluster, server, status, reconciler.memory());
        }
    }

    private static boolean canCommit(ServerStatus master) {
        return master.waitingCommits() == 0 && !(master.isSemiSyncMaster() && master.lacksSemiSyncClients());
    }

    /**
     * Call after each round that evaluated this cluster, on leader and followers.
     *
     * @param isMasterDead whether the diagnosis is {@code dead-master}, disregarding maintenance; false without a
     *     monitoring quorum
     * @param silence see {@link Witnesses#silence}; null for none
     */
    void onRound(Sample<List<Report>> reports, boolean isMasterDead, @Nullable Duration silence) {
        observer.cluster().ifPresent(cluster -> {
            observer.detector(cluster).onRound(cluster, reports, isMasterDead, silence);
            reconciler.memory().silence().observeRound(cluster, reports, context.voters());
            advance();
        });
    }

    /** Call when the cluster, the group's pause or the leadership has changed, and when {@link #wakeAt} has come. */
    void advance() {
        timesOutAt = null;
        observer.cluster()
                .ifPresent(each ->
                        observer.detector(each).localEvidence().onLog(each, context.isLeader(), context.moment()));
        RegisteredCluster cluster = ledCluster().orElse(null);
        Guard before = guard;
        guard = cluster == null ? null : Guard.of(context.leaderTerm(), cluster);
        if (cluster == null || (before != null && before.term() != context.leaderTerm())) {
            close();
        }
        if (cluster == null) {
            return;
        }
        timesOutAt = observer.detector(cluster).timesOutAt();
        hookSlot.killIfObsolete();
        reconciler.cancelObsoleteJobs();
        if (loop.isRunning() && !Objects.equals(before, guard)) {
            loop.hurry();
        }
        loop.tick();
        if (!mayQueueFailover(cluster)) {
            context.failovers().leave(alias);
        }
        if ((cluster.isDemoting() && loop.isRunning()) || context.failovers().isWaiting(alias)) {
            return;
        }
        endLostProtection(cluster);
        if (!startOrQueueFailover(cluster)) {
            submitReview(priority());
        }
    }

    private void submitReview(Priority submitted) {
        context.work().submit(this, submitted, alias, () -> {
            if (submitted != Priority.RECONCILING && priority() == Priority.RECONCILING) {
                submitReview(Priority.RECONCILING); // the outage has ended meanwhile
            } else {
                ledCluster().ifPresent(this::review);
            }
        });
    }

    /** Empty unless this node leads, and manages the cluster's servers. */
    private Optional<RegisteredCluster> ledCluster() {
        return observer.cluster().filter(each -> context.isLeader() && each.needsReconciling());
    }

    /** Returns whether it has started or queued the failover of a dead master. */
    private boolean startOrQueueFailover(RegisteredCluster cluster) {
        if (loop.isRunning() || !mayQueueFailover(cluster)) {
            return false;
        }
        ClusterView view = observer.view(cluster);
        if (view.isReachable(cluster.master().address())
                || dueFailover(cluster, view).isEmpty()) {
            return false;
        }
        if (context.failovers().size() == 0 && !context.work().isFull() && observer.refreshEvidence()) {
            start(view);
        } else {
            context.failovers().join(alias);
        }
        return true;
    }

    private boolean mayQueueFailover(RegisteredCluster cluster) {
        return observer.detector(cluster).isMasterDead()
                && !cluster.isReparenting()
                && !hasWritableReplacedMaster(cluster);
    }

    /** Call repeatedly while the cluster is among the {@link FailoverQueue#next}. */
    void prepareFailover() {
        BooleanSupplier mayStart =
                () -> context.failovers().isWaiting(alias) && !loop.isRunning() && observer.refreshEvidence();
        if (mayStart.getAsBoolean()) {
            context.work()
                    .submit(
                            this,
                            Priority.DUE,
                            alias,
                            () -> ledCluster()
                                    .filter(cluster -> mayStart.getAsBoolean())
                                    .ifPresent(cluster -> start(observer.view(cluster))));
        }
    }

    /** Starts the loop if the probes show work for it, other than the failover of a dead master. */
    private void review(RegisteredCluster cluster) {
        if (context.failovers().isWaiting(alias) || (!loop.isRunning() && checkIdle(cluster))) {
            return;
        }
        ClusterView view = observer.view(cluster);
        recordLoss(cluster, view, view);
        boolean bypassesQueue = view.isReachable(cluster.master().address()) || !mayQueueFailover(cluster);
        if (loop.isRunning()) {
            if (dueFailover(cluster, view).isPresent()) {
                loop.hurry();
            }
        } else if (cluster.isReparenting()
                || (bypassesQueue && dueFailover(cluster, view).isPresent())
                || expectsFailover(cluster)
                || reconciler.isDue(cluster, view)) {
            start(view);
        }
    }

    /**
     * Whether the loop is to log in to the replicas while the failover delay runs. A login takes about six round trips.
     * Many failovers at once go through the {@link FailoverQueue} instead.
     */
    private boolean expectsFailover(RegisteredCluster cluster) {
        return cluster.policy().isAutomatic()
                && context.state().pausedUntil(cluster) <= context.now().millis()
                && mayQueueFailover(cluster)
                && observer.detector(cluster).hasJustDied(cluster)
                && probes.areFewUnstable();
    }

    private void start(ClusterView view) {
        hasStartedAsRoutine = priority() == Priority.RECONCILING;
        loop.start(view.servers().keySet().stream()
                .filter(server -> view.isReachable(server) || view.get(server).state() == ProbeResult.State.NOT_PROBED)
                .toList());
    }

    /** The priority of the next round on this cluster's servers. */
    private Priority priority() {
        RegisteredCluster cluster = observer.cluster().orElse(null);
        if (cluster == null || hasWritableReplacedMaster(cluster)) {
            return Priority.RUNNING;
        }
        Reparent reparent = cluster.reparentOrNull();
        if (reparent != null
                && (cluster.isChangingMaster() || (cluster.isReparenting() && reparent.awaitsFirstCommit()))) {
            return reparent.progress().waitingFor() == null ? Priority.RUNNING : Priority.DUE;
        }
        ClusterView view = Replicas.view(cluster, probes.report(alias));
        boolean hasYieldedSinceProbe = yieldedAt != null
                && view.get(cluster.master().address()).ageMillis()
                        >= context.moment().since(yieldedAt).toMillis();
        return hasYieldedSinceProbe || canWait(cluster, view) ? Priority.RECONCILING : Priority.DUE;
    }

    /**
     * Whether applications lose nothing if other clusters go first: the master, and no other server, accepts writes,
     * and no hook or rebuild is due.
     */
    private boolean canWait(RegisteredCluster cluster, ClusterView view) {
        ProbeResult master = view.get(cluster.master().address());
        return master.writable()
                && canCommit(master.server())
                && view.results().filter(ProbeResult::writable).count() == 1
                && cluster.roles().all(ServerState::isReplaced).stream().noneMatch(view::isReachable)
                && !cluster.isChangingMaster()
                // otherwise the reported outage would include the wait
                && Optional.ofNullable(cluster.reparentOrNull())
                        .filter(Reparent::awaitsFirstCommit)
                        .isEmpty()
                && !(cluster.isReparenting() && settings.hooks().contains(Hook.POST_PROMOTE))
                && cluster.roles().rebuilding().isEmpty();
    }

    /** A steady cluster has no master to replace, and no loss to measure. So only the reconciler can have work. */
    private boolean checkIdle(RegisteredCluster cluster) {
        return probes.news(cluster)
                .filter(news ->
                        news.isSteady() && reconciler.checkIdle(cluster, news.number(), () -> observer.view(cluster)))
                .isPresent();
    }

    /** A writable old master must be fenced before any other work. */
    private boolean hasWritableReplacedMaster(RegisteredCluster cluster) {
        return cluster.roles().all(ServerState::isReplaced).stream().anyMatch(server -> {
            ProbeResult probe = probes.report(alias).getOrDefault(server, ProbeResult.NOT_PROBED);
            return probe.writable() || probe.bypassesReadOnly();
        });
    }

    /** Null while it waits for nothing but probes and calls. Can change in any step. */
    @Nullable
    Moment wakeAt() {
        return Moment.earlier(loop.wakeAt(), timesOutAt);
    }

    /** See {@link FailureDetector#mayOnlyLosePackets}. */
    Optional<Boolean> mayOnlyLosePackets() {
        return observer.cluster().map(cluster -> observer.detector(cluster).mayOnlyLosePackets(cluster));
    }

    /** See {@link Query.Fence}. */
    String fence(long reparentId) {
        return localFence.fence(reparentId);
    }

    /**
     * Stops all work on the servers: there is none left, it yields to other clusters, the cluster is no longer
     * monitored, or the term has ended.
     */
    void close() {
        context.failovers().leave(alias);
        loop.stop();
        hookSlot.killIfObsolete();
        reconciler.cancelObsoleteJobs();
        execution = null;
    }

    // ---- outputs

    Forecasts forecasts() {
        return forecasts;
    }

    /** Whether the master's commits wait only because a semi-sync replica is receiving a large transaction. */
    boolean isLargeTransactionInTransit() {
        return reconciler.memory().isLargeTransactionInTransit(context.moment());
    }

    /** For {@link Report#deadMasters}; empty while this node reaches the master. */
    Optional<MasterEvidence> evidence() {
        return observer.cluster()
                .flatMap(cluster -> Optional.ofNullable(
                                probes.report(alias).get(cluster.master().address()))
                        .filter(master -> !master.isReachable())
                        .map(master -> observer.detector(cluster).ownEvidence()));
    }

    /** The inputs of all that this class contributes to a status, for a {@link Memo}. */
    Optional<Object> statusInputs() {
        return observer.cluster()
                // the cost of the failover that is offered then depends on the age of the probes
                .filter(cluster -> !probes.hasBlockedCommits(cluster.master().address()))
                .flatMap(observer::assessmentInputs)
                .map(inputs -> List.of(inputs, context.hasLostMajority(), fullServers(), acknowledgingNeighbours()));
    }

    /** See {@link ConnectionUsage#conditions}. */
    List<ActiveCondition> fullServers() {
        return observer.cluster().map(connectionUsage::conditions).orElse(List.of());
    }

    /** See {@link NeighbourAcks#servers}. */
    List<HostPort> acknowledgingNeighbours() {
        return neighbourAcks.servers();
    }

    /** For {@link Report#semiSyncOff}. */
    Optional<SemiSyncOff> semiSyncOff() {
        return observer.semiSyncOff();
    }

    // ---- the leader

    /** One round of the {@link AdminLoop}. */
    private void decide(Sample<Map<HostPort, Outcome<ServerStatus>>> responses) {
        Sample<Map<HostPort, Outcome<ServerStatus>>> reads = responses.with(withoutStalled(responses.value()));
        RegisteredCluster cluster = observer.cluster().orElse(null);
        if (cluster == null) {
            close();
            return;
        }
        if (context.failovers().isWaiting(alias) && !observer.detector(cluster).hasRecentRound()) {
            loop.stop(); // the monitoring round expired during the reads; stay queued until the next one
            return;
        }
        context.failovers().leave(alias);
        if (observer.detector(cluster).localEvidence().lapse().holds()
                && cluster.roles().isProtected()) {
            // also in the middle of a failover, which must not rely on the protection any longer
            loop.await(new Call.Commit(endOfProtection(cluster)), done -> {}, Duration.ZERO);
            return;
        }
        ServerNames names = probes.names(cluster, Outcome.successes(reads.value()));
        ClusterView probed = observer.view(cluster);
        ClusterView view = Replicas.view(
                        cluster,
                        ClusterView.Basis.LOCKED_READS,
                        names,
                        reads.value(),
                        probed.get(cluster.master().address()))
                .withSecondAddresses(probed.secondAddresses());
        observer.detector(cluster)
                .localEvidence()
                .cancelledCommits()
                .observeFirstRead(
                        cluster, reads.with(view.get(cluster.master().address()).server()));
        recordLoss(cluster, view, probed);
        Optional<Reparent> failover = dueFailover(cluster, Replicas.withSilence(view, probed));
        if (failover.isPresent()) {
            begin(cluster, failover.get(), !view.isReachable(cluster.master().address()));
            return;
        }

        if (context.waitingFailovers() > 0 && !hasStartedAsRoutine && canWait(cluster, view)) {
            yieldedAt = context.moment();
            close();
            return;
        }
        Roles roles = reconciler.begin(cluster, reads.with(view), probed);
        recallDisabledEvents(cluster);
        if (cluster.isReparenting()) {
            Execution current = execution(cluster);
            Assessment assessment = observer.assess(context.state(), cluster, probed);
            current.attempt()
                    .setRefusingSince(observer.detector(cluster)
                            .refusingSince()
                            .filter(since -> assessment.isolation().isRefusing())
                            .orElse(null));
            current.attempt()
                    .setHasPrivilegedUsers(
                            !observer.inspections(cluster).privilegedUsers().isEmpty());
            current.attempt().setHasLocalReport(assessment.isolation().hasLocalReport());
            current.attempt()
                    .setObservations(
                            observer.observations(cluster, reconciler.memory().markers()));
            Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
            HostPort old = reparent.from();
            current.attempt().noteStall(probes.isStalled(old));
            current.attempt()
                    .setAddressesOfOldMaster(cluster.servers().stream()
                            .filter(server -> names.canonical(server).equals(old))
                            .toList());
            current.round(new Round(
                    cluster,
                    reads.with(view),
                    probed,
                    roles,
                    current.attempt(),
                    assessment.evidence(),
                    observer.detector(cluster).startOfBlockedWrites(),
                    context.state(),
                    observer.detector(cluster).isMasterDead(),
                    blanksKeys(cluster, reparent),
                    context.now()));
            return;
        }
        List<Action> actions = roles.next();
        if (!actions.isEmpty()) {
            reconciler.round(cluster, actions);
        } else if (dueFailover(cluster, probed).isPresent()) {
            loop.sleep(RETRY_INTERVAL);
        } else if (expectsFailover(cluster)) {
            loop.sleep(RECHECK_INTERVAL); // the next review ends the pause when the failover is due
        } else if (!context.wasDelayedWithin(RECHECK_INTERVAL) && reconciler.isDue(cluster, probed)) {
            // the periodic probes are behind, or a server has not responded to the admin login
            loop.sleep(RECHECK_INTERVAL);
        } else {
            close();
        }
    }

    /** See {@link Probes#isStalled}. Any statement that could fence such a server would hang. */
    private Map<HostPort, Outcome<ServerStatus>> withoutStalled(Map<HostPort, Outcome<ServerStatus>> reads) {
        Map<HostPort, Outcome<ServerStatus>> usable = new HashMap<>(reads);
        usable.replaceAll((server, read) -> probes.isStalled(server) && read.value() != null
                ? Outcome.failed(Outcome.State.UNREACHABLE, ServerClauses.DISK_STALLED)
                : read);
        return usable;
    }

    private Optional<Reparent> dueFailover(RegisteredCluster cluster, ClusterView view) {
        return observer.dueFailover(context.state(), cluster, view);
    }

    /** If any node has a pre-failover or fence hook, the failover of a dead master needs it under every leader. */
    private void begin(RegisteredCluster cluster, Reparent failover, boolean isMasterDead) {
        Reparent begun =
                isMasterDead && isOnAnyNode(Hook.PRE_FAILOVER) ? failover.with(Fact.NEEDS_PRE_FAILOVER) : failover;
        begun = isMasterDead && isOnAnyNode(Hook.FENCE) ? begun.with(Fact.NEEDS_FENCE) : begun;
        Command command = new Command.BeginReparent(
                alias,
                cluster.revision().value(),
                begun,
                context.now().millis(),
                isMasterDead ? settings.failoverLimit() : null,
                blanksKeys(cluster, begun));
        loop.beginPhase(
                command,
                running ->
                        isMasterDead && running.kind() == failover.kind() && running.phase() == Reparent.Phase.DEMOTING,
                done -> {});
    }

    /**
     * Whether a failover empties the keys at its start, as a partial fence. That helps only if the old master may be
     * writable, and can commit without ACKs.
     */
    private boolean blanksKeys(RegisteredCluster cluster, Reparent failover) {
        boolean needsAcks = cluster.policy().isLossless()
                ? cluster.roles().isProtected()
                : failover.semiSync().requiredAcks() > 0;
        return !settings.blankAfter().isZero() && !needsAcks && !failover.has(Fact.REPROMOTION);
    }

    private boolean isOnAnyNode(Hook hook) {
        NodeContact contact = context.contact();
        return settings.hooks().contains(hook)
                || (contact != null
                        && contact.round().value().stream()
                                .anyMatch(report -> report.hooks().contains(hook)));
    }

    private Execution execution(RegisteredCluster cluster) {
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        Execution current = execution;
        if (current == null || current.attempt().id() != reparent.id()) {
            current = new Execution(context, loop, reconciler, hookSlot, settings.hooks(), cluster);
            execution = current;
        }
        return current;
    }

    /** After a failover, the old master may never say which of its events were disabled. */
    private void recallDisabledEvents(RegisteredCluster cluster) {
        Reparent reparent = cluster.reparentOrNull();
        if (reparent != null && reparent.isFailover()) {
            observer.inspections(cluster)
                    .disabledEvents(cluster, reparent.from())
                    .ifPresent(reconciler.memory()::setDisabledEvents);
        }
    }

    /** {@link Roles} does the same, but needs the admin login, which a master without free connections refuses. */
    private void endLostProtection(RegisteredCluster cluster) {
        Evidence evidence = observer.detector(cluster).localEvidence();
        if (evidence.mustEndProtection()
                && cluster.roles().isProtected()
                && !cluster.isChangingMaster()
                && !isCommitting) {
            commit(endOfProtection(cluster));
        }
    }

    private Command endOfProtection(RegisteredCluster cluster) {
        return new Command.SetRoleState(
                alias, cluster.revision().value(), cluster.roles().unprotected());
    }

    private void recordLoss(RegisteredCluster cluster, ClusterView view, ClusterView probed) {
        if (!isCommitting) {
            LossMeasurement.due(
                            context.state(),
                            cluster,
                            view,
                            probed,
                            reconciler.memory().markers(),
                            context.now().millis())
                    .ifPresent(this::commit);
        }
    }

    private void commit(Command command) {
        isCommitting = true;
        context.call(new Call.Commit(command), done -> isCommitting = false);
    }

    /** The monitored addresses that lead to the same server as another one. */
    private Set<HostPort> secondAddresses() {
        return observer.cluster()
                .map(cluster -> Replicas.view(cluster, probes.report(alias))
                        .secondAddresses()
                        .keySet())
                .orElse(Set.of());
    }
}
