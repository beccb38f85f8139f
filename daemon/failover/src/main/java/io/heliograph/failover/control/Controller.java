package io.heliograph.failover.control;

import static io.heliograph.failover.model.Moment.earlier;

import com.google.common.collect.Maps;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.failover.control.diagnose.Monitor;
import io.heliograph.failover.control.diagnose.ReadReplicas;
import io.heliograph.failover.control.probe.News;
import io.heliograph.failover.control.probe.ProbeScheduler;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.control.step.Event;
import io.heliograph.failover.control.step.Memo;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.control.step.Settings;
import io.heliograph.failover.control.step.WorkQueue;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Forecast;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.SemiSyncOff;
import io.heliograph.failover.status.Conditions;
import io.heliograph.failover.status.Diagnosis;
import io.heliograph.fsm.DryRun;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Monitors all clusters and performs their switchovers and failovers: events in, effects out. It reads no clock, starts
 * no thread and does no I/O, so that the simulation runs this very class.
 *
 * <p>Threads: one at a time.
 */
public final class Controller {

    /** Two scans of the state are at least one millisecond apart for every this many clusters. */
    private static final int CLUSTERS_PER_MILLI = 50;

    /** From this many clusters on, {@link #STATUSES_PER_TICK} applies. */
    private static final int MANY_CLUSTERS = 50;
    /** Composing a status costs more than a probe, and no decision waits for it. */
    private static final int STATUSES_PER_TICK = 6;
    /** Checking every skipped composition would take a fifth of a simulation's time. See {@link Memo}. */
    private static final int STATUS_CHECK_INTERVAL = 7;

    /** A status is checked after each probe, call and round of its cluster, and at least this often. */
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);
    /** For the {@link WorkQueue}, a node counts as delayed for this long after its last delay. */
    private static final Duration RECENT_DELAY = Duration.ofSeconds(2);

    /** A monitored cluster. */
    private static final class Entry {
        private RegisteredCluster cluster;
        /** Null for PostgreSQL, and on a node without a login. */
        private @Nullable ClusterController controller;

        private @Nullable ClusterStatus status;
        private final Memo<ClusterStatus> composition = new Memo<>(STATUS_CHECK_INTERVAL);
        /** The diagnosis that {@link #status} was composed of. */
        private Diagnosis shown = Diagnosis.NONE;
        /** When the status is checked again; null for the next tick. */
        private @Nullable Moment refreshAt;
        /** When the next pause, maintenance or cooldown ends, in milliseconds since 1970. */
        private long expiryMillis = Long.MAX_VALUE;

        Entry(RegisteredCluster cluster) {
            this.cluster = cluster;
        }
    }

    private final Settings settings;
    private final Context context;
    private final ProbeScheduler probes;
    private final Monitor monitor;
    private final ReadReplicas readReplicas;
    private final Map<String, Entry> clusters = new LinkedHashMap<>();
    /** The {@link ClusterController#wakeAt} of the few clusters that have one. */
    private final Map<String, Moment> deadlines = new LinkedHashMap<>();

    /** No later than the earliest of the {@link #deadlines}; null for none. */
    private @Nullable Moment nextDeadline;

    /** The clusters whose status waits to be composed, oldest first. */
    private final Set<Entry> outdated = new LinkedHashSet<>();

    /** Those among them whose diagnosis has changed, which go first. */
    private final Set<Entry> rediagnosed = new LinkedHashSet<>();

    /** How many more statuses may be composed before the next tick. */
    private int statusBudget = STATUSES_PER_TICK;

    /** The end of the pause of all clusters, as last seen. */
    private long pausedUntil;

    private boolean hasStateChanged;
    // the earliest moment for each action; null for at once
    private @Nullable Moment scanAt;
    private @Nullable Moment tickAt;
    /** The last {@link Effect.WakeAt} that has not been answered. */
    private @Nullable Moment wakeAt;

    /**
     * @param state the replicated state, which the controller only reads. It may change at any time; the controller
     *     first reads it at {@link Event.Applied} or {@link Event.LeadershipChanged}
     */
    public Controller(Supplier<ReplicatedState> state, Settings settings) {
        this.settings = settings;
        this.context = new Context(state, settings.failoverLimit());
        context.setKinds(settings.kinds());
        this.probes = new ProbeScheduler(context, settings, this::onProbe, this::isLargeTransactionInTransit);
        this.monitor = new Monitor(context, settings.blankAfter(), probes, this::onRound);
        this.readReplicas = new ReadReplicas(context, probes, settings.replicaPrefix());
    }

    /**
     * Handles one event. An exception while handling one cluster becomes an {@link Effect.Log} of the level
     * {@code ERROR}, and does not affect the others.
     *
     * @return the effects, in the order in which to perform them
     */
    public List<Effect> step(Event event, Now now) {
        List<Effect> effects = context.begin(now);
        // calls that have started must reach the environment, even if the rest of the step fails
        context.runFor("", () -> handle(event));
        context.runFor("", this::runTimers);
        return effects;
    }

    private void handle(Event event) {
        context.noteIfDelayed(wakeAt);
        hasStateChanged |= event instanceof Event.Applied;
        if (event instanceof Event.LeadershipChanged change) {
            onLeadershipChanged(change);
        }
        if (hasStateChanged && context.hasCome(scanAt)) {
            scanState();
        }
        if (event instanceof Event.Tick) {
            wakeAt = null;
        } else if (event instanceof Event.LoginsChanged logins) {
            context.setKinds(logins.kinds());
            clusters.values().forEach(entry -> update(entry, entry.cluster));
        } else if (event instanceof Event.ConnectionLost lost) {
            probes.onConnectionLost(lost.server());
        } else if (event instanceof Event.Greeted greeted) {
            probes.onGreeted(greeted.server());
        } else if (event instanceof Event.Request request) {
            context.emit(new Effect.Reply(request.id(), answer(request.query())));
        } else if (event instanceof Event.Completed completed) {
            onCompleted(completed);
        }
    }

    private void runTimers() {
        if (!clusters.isEmpty() && context.hasCome(tickAt)) {
            tickAt = context.moment().plus(WorkQueue.TICK);
            context.runFor("", this::tick);
        }
        if (nextDeadline != null && context.hasCome(nextDeadline)) {
            runDeadlines();
        }
        Moment probeAt = probes.probeBetweenTicks();
        context.work().run(context.waitingFailovers() > 0, context.wasDelayedWithin(RECENT_DELAY), this::runTask);
        Moment next = earlier(earlier(monitor.advance(), probeAt), clusters.isEmpty() ? null : tickAt);
        next = earlier(earlier(next, nextDeadline), hasStateChanged ? scanAt : null);
        if (next != null && !next.equals(wakeAt)) {
            wakeAt = next;
            context.emit(new Effect.WakeAt(next));
        }
    }

    private void runTask(WorkQueue.Task task) {
        context.runFor(task.alias(), task.action());
        control(task.alias(), controller -> {}); // its deadline may have changed
    }

    private void runDeadlines() {
        for (String alias : List.copyOf(deadlines.keySet())) {
            if (context.hasCome(deadlines.get(alias))) {
                control(alias, ClusterController::advance);
                // a deadline that stays in the past must not make the loop spin
                deadlines.computeIfPresent(alias, (unused, at) -> context.hasCome(at) ? tickAt : at);
            }
        }
        nextDeadline = null;
        deadlines.values().forEach(deadline -> nextDeadline = earlier(nextDeadline, deadline));
    }

    private void tick() {
        context.work().tick(context.moment());
        context.failovers().next().forEach(alias -> control(alias, ClusterController::prepareFailover));
        probes.tick();
        readReplicas.tick();
        long millis = context.now().millis();
        statusBudget = WorkQueue.routineBatchSize(STATUSES_PER_TICK, context.waitingFailovers() > 0);
        Stream.concat(rediagnosed.stream(), outdated.stream())
                .distinct()
                .limit(statusBudget)
                .toList()
                .forEach(this::show);
        for (Entry entry : clusters.values()) {
            if (entry.expiryMillis <= millis) {
                update(entry, entry.cluster);
            } else if (context.hasCome(entry.refreshAt) && !outdated.contains(entry)) {
                show(entry);
            }
        }
    }

    private void onLeadershipChanged(Event.LeadershipChanged change) {
        boolean isNewTerm = change.leaderTerm() != context.leaderTerm();
        context.setLeadership(change);
        if (isNewTerm) {
            monitor.onLeadershipChanged();
        }
        scanState();
        clusters.forEach((alias, entry) -> {
            control(alias, ClusterController::advance);
            context.runFor(alias, () -> readReplicas.update(entry.cluster));
            entry.refreshAt = null;
        });
    }

    /** Finds the clusters that are new, changed or gone. */
    @SuppressWarnings("ReferenceEquality") // each change makes a new object
    private void scanState() {
        ReplicatedState state = context.state();
        boolean hasPauseChanged = pausedUntil != state.pausedUntil();
        pausedUntil = state.pausedUntil();
        int monitored = 0;
        for (RegisteredCluster cluster : state.clusters().monitored()) {
            monitored++;
            Entry entry = clusters.get(cluster.alias());
            if (entry == null) {
                entry = new Entry(cluster);
                clusters.put(cluster.alias(), entry);
                update(entry, cluster);
            } else if (entry.cluster != cluster || hasPauseChanged) {
                update(entry, cluster);
            }
        }
        // after the additions, so that the servers of a renamed cluster keep their connections
        if (monitored < clusters.size()) {
            List.copyOf(clusters.keySet()).forEach(this::catchUp);
        }
        hasStateChanged = false;
        scanAt = context.moment().plus(Duration.ofMillis(clusters.size() / CLUSTERS_PER_MILLI));
    }

    /** Applies a change of one known cluster without waiting for the next scan. */
    @SuppressWarnings("ReferenceEquality") // each change makes a new object
    private void catchUp(String alias) {
        Entry entry = clusters.get(alias);
        if (entry == null) {
            return;
        }
        RegisteredCluster cluster = context.state().clusters().get(alias).orElse(null);
        if (cluster == null || cluster.monitoring().isEmpty()) {
            closeController(entry);
            clusters.remove(alias);
            outdated.remove(entry);
            rediagnosed.remove(entry);
            probes.remove(alias);
            monitor.remove(alias);
            readReplicas.remove(alias);
            context.emit(new Effect.Show(alias, null));
        } else if (cluster != entry.cluster) {
            update(entry, cluster);
        }
    }

    private void update(Entry entry, RegisteredCluster cluster) {
        String alias = cluster.alias();
        entry.cluster = cluster;
        entry.expiryMillis = News.nextExpiry(cluster, pausedUntil, context.now().millis());
        Monitoring.Kind kind = cluster.monitoring().orElseThrow().kind();
        if (kind != Monitoring.Kind.MYSQL || !context.kinds().contains(kind)) {
            closeController(entry);
        } else if (entry.controller == null) {
            entry.controller = new ClusterController(alias, context, probes, settings);
        }
        monitor.update(cluster);
        context.runFor(alias, () -> probes.update(cluster));
        control(alias, ClusterController::advance);
        context.runFor(alias, () -> readReplicas.update(cluster));
        if (cluster.isChangingMaster() && entry.status != null) {
            refreshSoon(alias); // the next calls of the reparent start only when this step has ended
        } else {
            show(entry);
        }
    }

    private void closeController(Entry entry) {
        if (entry.controller == null) {
            return;
        }
        control(entry.cluster.alias(), ClusterController::close);
        context.work().cancel(entry.cluster.alias());
        entry.controller = null;
        deadlines.remove(entry.cluster.alias());
    }

    /** Calls the cluster's controller, if it has one, and notes its deadline. */
    private void control(String alias, Consumer<ClusterController> action) {
        Entry entry = clusters.get(alias);
        ClusterController controller = entry == null ? null : entry.controller;
        if (controller != null) {
            context.runFor(alias, () -> action.accept(controller));
            nextDeadline = earlier(nextDeadline, deadlines.compute(alias, (unused, before) -> controller.wakeAt()));
        }
    }

    /** As {@link #control}, for a result; empty without a controller, or after an exception. */
    private <T> Optional<T> ask(String alias, Function<ClusterController, Optional<T>> question) {
        List<T> answer = new ArrayList<>(1);
        control(alias, controller -> question.apply(controller).ifPresent(answer::add));
        return answer.stream().findFirst();
    }

    private void onCompleted(Event.Completed completed) {
        context.noteIfDelayed(completed.result().received());
        String alias = context.clusterOf(completed);
        catchUp(alias);
        context.runFor(alias, () -> context.complete(completed));
        control(alias, controller -> {}); // its deadline may have changed
        refreshSoon(alias);
    }

    private void onProbe(String alias, HostPort server, Sample<Outcome<ServerStatus>> result) {
        catchUp(alias);
        control(alias, controller -> controller.onProbe(server, result));
        Entry entry = clusters.get(alias);
        if (entry != null) {
            readReplicas.onProbe(entry.cluster, server);
        }
        if (context.waitingFailovers() == 0) {
            refreshSoon(alias);
        }
    }

    private boolean isLargeTransactionInTransit(String alias) {
        Entry entry = clusters.get(alias);
        return entry != null && entry.controller != null && entry.controller.isLargeTransactionInTransit();
    }

    private void onRound(String alias, Sample<List<Report>> reports, boolean isMasterDead, @Nullable Duration silence) {
        control(alias, controller -> controller.onRound(reports, isMasterDead, silence));
        Entry entry = Objects.requireNonNull(clusters.get(alias));
        if (monitor.diagnosis(alias).equals(entry.shown)) {
            refreshSoon(alias);
        } else {
            show(entry);
        }
    }

    /** The next tick checks whether the status is still current. */
    private void refreshSoon(String alias) {
        Entry entry = clusters.get(alias);
        if (entry != null) {
            entry.refreshAt = null;
        }
    }

    /**
     * Composes the cluster's status if its inputs have changed; in a later tick, if this one has had its share. The
     * first status is cheap, because it precedes the probes.
     */
    private void show(Entry entry) {
        String alias = entry.cluster.alias();
        entry.refreshAt = context.moment().plus(REFRESH_INTERVAL);
        Optional<?> inputs = (entry.controller == null
                        ? Optional.of(List.of())
                        : ask(alias, ClusterController::statusInputs))
                .filter(unused -> !entry.cluster.isDemoting())
                .map(ofController -> List.of(
                        ofController,
                        entry.cluster,
                        monitor.diagnosis(alias),
                        Conditions.expiredTimers(
                                Objects.requireNonNullElse(entry.status, ClusterStatus.INITIAL),
                                context.now().wall())));
        if (entry.composition.isCurrent(inputs)
                || entry.status == null
                || clusters.size() < MANY_CLUSTERS
                || statusBudget-- > 0) {
            outdated.remove(entry);
            rediagnosed.remove(entry);
            entry.shown = monitor.diagnosis(alias);
            emitIfChanged(entry, entry.composition.get(inputs, () -> compose(entry)));
        } else {
            outdated.add(entry);
            if (!monitor.diagnosis(alias).equals(entry.shown)) {
                rediagnosed.add(entry);
            }
        }
    }

    private ClusterStatus compose(Entry entry) {
        String alias = entry.cluster.alias();
        Readiness readiness =
                ask(alias, controller -> controller.forecasts().readiness()).orElse(null);
        ClusterStatus last = Objects.requireNonNullElse(entry.status, ClusterStatus.INITIAL);
        return new Conditions(
                        entry.cluster,
                        entry.shown,
                        readiness,
                        ask(
                                        alias,
                                        controller -> Optional.of(
                                                controller.forecasts().handicaps()))
                                .orElse(List.of()),
                        ask(alias, controller -> Optional.of(controller.fullServers()))
                                .orElse(List.of()),
                        ask(alias, controller -> Optional.of(controller.acknowledgingNeighbours()))
                                .orElse(List.of()),
                        ask(
                                        alias,
                                        controller -> Optional.of(
                                                controller.forecasts().unmetPrerequisites()))
                                .orElse(List.of()),
                        server -> ask(
                                        alias,
                                        controller -> controller.forecasts().hasDonor(server))
                                .orElse(true),
                        monitor.demotionAge(alias),
                        context.state().isPausedByRestore(),
                        ask(alias, ClusterController::mayOnlyLosePackets).orElse(false))
                .status(
                        last,
                        context.now().wall(),
                        condition -> ask(
                                        alias,
                                        controller -> controller.forecasts().checkOffer(condition))
                                .orElse(condition));
    }

    private void emitIfChanged(Entry entry, ClusterStatus status) {
        if (status.equals(entry.status)) {
            return;
        }
        String alias = entry.cluster.alias();
        ClusterStatus last = Objects.requireNonNullElse(entry.status, ClusterStatus.INITIAL);
        for (ActiveCondition condition : status.conditions()) {
            if (last.conditions().stream().noneMatch(condition::isSameAs)) {
                context.log(
                        Level.WARN,
                        "Condition of " + alias + " is " + condition.kind().text() + ": " + condition.message());
            }
        }
        if (status.conditions().isEmpty() && !last.conditions().isEmpty()) {
            context.log(Level.WARN, "Condition of " + alias + " is none: " + status.message());
        }

        entry.status = status;
        context.emit(new Effect.Show(alias, status));
    }

    private Object answer(Query<?> query) {
        if (query instanceof Query.OwnReport own) {
            own.urgent().forEach(probes::prioritize);
            if (own.waitingFailovers() > 0) {
                context.setFailoversWaitingOnLeader(own.waitingFailovers());
            }
            Map<String, MasterEvidence> deadMasters = new HashMap<>();
            for (String alias : new TreeSet<>(own.aliases())) {
                catchUp(alias);
                ask(alias, ClusterController::evidence).ifPresent(evidence -> deadMasters.put(alias, evidence));
            }
            Map<String, SemiSyncOff> semiSyncOff = new HashMap<>();
            clusters.forEach((alias, entry) -> {
                if (entry.controller != null) {
                    entry.controller.semiSyncOff().ifPresent(seen -> semiSyncOff.put(alias, seen));
                }
            });
            return probes.report(own.aliases(), deadMasters, semiSyncOff);
        } else if (query instanceof Query.ProbeNow now) {
            if (!clusters.containsKey(now.alias())) {
                scanState();
            }
            catchUp(now.alias());
            return probes.probeNow(now);
        } else if (query instanceof Query.Fence fence) {
            return fence(fence.alias(), fence.reparentId());
        } else if (query instanceof Query.Assess assess) {
            catchUp(assess.alias());
            return ask(assess.alias(), controller -> controller.forecasts().readiness());
        } else if (query instanceof Query.HaveClientsCancelled of) {
            return ask(of.alias(), controller -> controller.forecasts().haveClientsCancelled())
                    .orElse(false);
        } else if (query instanceof Query.DryRunOf of) {
            catchUp(of.alias());
            DryRun dryRun = StateMachine.dryRun(context.state(), of.alias(), of.command());
            return ask(of.alias(), controller -> controller.forecasts().forecast(dryRun))
                    .orElseGet(() -> new Forecast(dryRun, null, Forecast.Reaction.NONE, List.of(), false, null));
        } else if (query instanceof Query.Probes last) {
            last.aliases().forEach(this::catchUp);
            return Maps.toMap(last.aliases(), probes::report);
        } else if (query instanceof Query.ProbeSoon soon) {
            catchUp(soon.alias());
            return probes.probeSoon(soon.alias());
        } else if (query instanceof Query.RefreshStatus of) {
            catchUp(of.alias());
            return !outdated.contains(clusters.get(of.alias()));
        } else if (query instanceof Query.ReadProblem read) {
            return readReplicas.problem(read);
        } else if (query instanceof Query.Lags lags) {
            return probes.lags(lags.aliases());
        } else if (query instanceof Query.Canonical name) {
            catchUp(name.alias());
            return probes.canonical(name.alias(), name.address());
        }
        Query.Names names = (Query.Names) query;
        return probes.copyOfNames(names.cluster(), names.statuses());
    }

    private String fence(String alias, long reparentId) {
        catchUp(alias);
        Entry entry = clusters.get(alias);
        Reparent reparent = entry == null ? null : entry.cluster.reparentOrNull();
        if (entry == null || reparent == null || reparent.id() != reparentId) {
            return "a node does not know of the failover yet";
        }
        return entry.controller == null
                ? ""
                : ask(alias, controller -> Optional.of(controller.fence(reparentId)))
                        .orElse("a node has failed to fence the master; see its log");
    }
}
