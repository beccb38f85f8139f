package io.heliograph.failover.control.execute;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.CommitBudget;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Memo;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Leader;
import io.heliograph.failover.roles.RoleMemory;
import io.heliograph.failover.roles.Roles;
import io.heliograph.failover.topology.FormerMasters;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Carries out the actions of {@link Roles} for one cluster, during a reparent and outside one, and logs what they
 * change.
 */
public final class Reconciler {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** After an operation that did not help. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private static final Duration DRAIN_INTERVAL = Duration.ofSeconds(1);

    /** When any of these changes, the leader forgets the results of its own operations. */
    private record Scope(long term, HostPort master, long reparentId, boolean isDemoting) {}

    private final String alias;
    private final Context context;
    private final AdminLoop loop;
    private final Set<Hook> hooks;
    private final Runnable onForget;
    private final RoleMemory memory = new RoleMemory();
    private final RebuildJobs rebuildJobs;
    private final Memo<Boolean> hasWork = new Memo<>();

    /** The operations of the last round. */
    private List<Action.Run> lastRuns = List.of();

    /** The last error on each server, so that retries do not repeat it in the log. */
    private final Map<HostPort, String> errors = new HashMap<>();

    private @Nullable Moment nextDrain;
    private boolean isDraining;

    /** The former masters whose failed drain has been logged. */
    private final Set<HostPort> undrained = new HashSet<>();

    private @Nullable Scope scope;

    /** Each scope has its own, so that earlier commits do not slow a failover down. */
    private CommitBudget commits = new CommitBudget();

    /** @param onForget called whenever the leader forgets the results of its operations */
    public Reconciler(String alias, Context context, AdminLoop loop, Set<Hook> hooks, Runnable onForget) {
        this.alias = alias;
        this.context = context;
        this.loop = loop;
        this.hooks = hooks;
        this.onForget = onForget;
        this.rebuildJobs = new RebuildJobs(alias, context, memory.rebuilds(), loop::hurry);
    }

    /** See {@link RebuildJobs#cancelObsolete}. */
    public void cancelObsoleteJobs() {
        rebuildJobs.cancelObsolete();
    }

    public RoleMemory memory() {
        return memory;
    }

    /**
     * Call for each periodic probe of any server. Keeps the writers away from each of the {@link FormerMasters}, also
     * during a pause or maintenance. It needs no lock, so that it delays no round: it does nothing on a writable
     * server.
     */
    public void drainFormerMasters(RegisteredCluster cluster, Predicate<HostPort> isReachable) {
        if (!context.isLeader() || isDraining || cluster.isChangingMaster() || !context.hasCome(nextDrain)) {
            return;
        }
        Set<HostPort> draining =
                FormerMasters.draining(context.state(), cluster, context.now().millis());
        undrained.retainAll(draining);
        for (HostPort server : draining) {
            if (isReachable.test(server) && !cluster.roles().isOutOfService(server)) {
                isDraining = true;
                nextDrain = context.moment().plus(DRAIN_INTERVAL);
                context.call(
                        new Call.Inspect<>(alias, server, new Inspection.DisconnectWriters()),
                        result -> drained(server, result.value()));
            }
        }
    }

    private void drained(HostPort server, Outcome<Integer> outcome) {
        isDraining = false;
        outcome.result()
                .filter(count -> count > 0)
                .ifPresent(count -> context.log(
                        Level.INFO,
                        "Drained the former master " + server + " in " + alias + "; connections closed: " + count));
        if (outcome.state() == Outcome.State.ERROR && undrained.add(server)) {
            context.log(
                    Level.WARN,
                    "Cannot disconnect the writers from the former master " + server + " in " + alias + ": "
                            + outcome.message() + "; run " + Commands.doctor(alias));
        }
    }

    /** Whether the periodic probes suggest that a round would have something to do. */
    public boolean isDue(RegisteredCluster cluster, ClusterView probes) {
        enter(cluster);
        return !roles(cluster, probes, probes).next().isEmpty();
    }

    /**
     * Whether a steady cluster needs no round. The rules run only after news.
     *
     * @param news see {@link News.Version#number}
     */
    public boolean checkIdle(RegisteredCluster cluster, long news, Supplier<ClusterView> probes) {
        enter(cluster);
        return !hasWork.get(
                memory.fingerprint(context.moment()).map(remembered -> List.of(news, remembered)),
                () -> isDue(cluster, probes.get()));
    }

    /** Returns the rules for one round of locked reads. */
    public Roles begin(RegisteredCluster cluster, Sample<ClusterView> reads, ClusterView probes) {
        enter(cluster);
        cancelObsoleteJobs();

        memory.observeRound(cluster, reads, probes, context.now());
        return roles(cluster, reads.value(), probes);
    }

    private Roles roles(RegisteredCluster cluster, ClusterView view, ClusterView probes) {
        return new Roles(
                cluster, view, probes, memory, new Leader(context.state(), context.leaderTerm(), hooks), context.now());
    }

    private void enter(RegisteredCluster cluster) {
        memory.setLeaderDelayed(context.wasDelayedWithin(SemiSyncReplicas.ACK_TIMEOUT));
        Reparent reparent = cluster.reparentOrNull();
        Scope current = new Scope(
                context.leaderTerm(),
                cluster.master().address(),
                reparent == null ? 0 : reparent.id(),
                cluster.isDemoting());
        if (!current.equals(scope)) {
            if (scope == null || scope.reparentId() != current.reparentId()) {
                memory.purged().forget();
            }
            scope = current;
            commits = new CommitBudget();
            memory.forgetWork();
            onForget.run();
        }
    }

    /** Ends a round outside a reparent. */
    public void round(RegisteredCluster cluster, List<Action> actions) {
        if (perform(cluster, actions)) {
            return;
        }
        List<Action.Run> runs = Action.runsAmong(actions);
        boolean isTimeCritical = runs.stream().anyMatch(run -> run.operation() instanceof Operation.DisconnectClients);
        Duration pause = runs.isEmpty() || isTimeCritical
                ? POLL_INTERVAL
                : lastRuns.containsAll(runs) ? RETRY_INTERVAL : Duration.ZERO;
        lastRuns = runs;
        BiConsumer<Action.Run, Sample<? extends Outcome<?>>> remember = completion();
        loop.act(
                cluster,
                runs,
                (run, result) -> {
                    remember.accept(run, result);
                    log(run, result.value());
                },
                () -> pause);
    }

    /**
     * Commits a new {@link RoleState}, or starts the reads that need no lock. Returns true for a commit, which ends the
     * round.
     */
    boolean perform(RegisteredCluster cluster, List<Action> actions) {
        for (Action action : actions) {
            switch (action) {
                case Action.CommitRoles record -> {
                    lastRuns = List.of();
                    if (!commits.tryTake(context.moment())) {
                        loop.sleep(CommitBudget.INTERVAL);
                        return true;
                    }
                    loop.await(
                            new Call.Commit(new Command.SetRoleState(
                                    alias, cluster.revision().value(), record.state())),
                            done -> {
                                if (done.value()) {
                                    logChanges(cluster, record.state());
                                }
                            },
                            Duration.ZERO);
                    return true;
                }
                case Action.ReadDisabledEvents read -> {
                    Scope asked = scope;
                    context.call(
                            new Call.Inspect<>(alias, read.server(), new Inspection.ReadDisabledEvents()),
                            events -> events.value()
                                    .result()
                                    .filter(unused -> Objects.equals(asked, scope))
                                    .ifPresent(memory::setDisabledEvents));
                }
                case Action.ReadPurged read
                when memory.purged().begin(read) ->
                    context.call(new Call.Inspect<>(alias, read.server(), new Inspection.ReadPurged()), result -> {
                        memory.purged().completed(read, result);
                        loop.hurry();
                    });
                default -> rebuildJobs.perform(action);
            }
        }
        return false;
    }

    /**
     * Receives the results of the operations that this round starts. One that outlasts its reparent or term says
     * nothing about the next.
     */
    BiConsumer<Action.Run, Sample<? extends Outcome<?>>> completion() {
        Scope started = scope;
        return (run, result) -> {
            if (Objects.equals(started, scope)) {
                memory.completed(run, result);
            }
        };
    }

    // ---- the log

    private void log(Action.Run run, Outcome<?> outcome) {
        HostPort server = run.server();
        if (outcome.state() != Outcome.State.OK) {
            if (outcome.state() != Outcome.State.NOT_SENT
                    && !outcome.message().equals(errors.put(server, outcome.message()))) {
                context.log(
                        Level.WARN, "Cannot reconcile " + server + " in " + alias + "; retrying: " + outcome.message());
            }
            return;
        }
        errors.remove(server);
        if (run.operation() instanceof Operation.StartReceiver) {
            context.log(Level.INFO, "Started the receiver of " + server + " in " + alias);
        } else if (run.operation() instanceof Operation.Repoint repoint) {
            context.log(Level.INFO, "Repointed " + server + " in " + alias + " to " + repoint.source());
        } else if (run.operation() instanceof Operation.StartApplierPast) {
            context.log(
                    Level.INFO,
                    "Started the applier of " + server + " in " + alias
                            + ", with gtid_strict_mode off until its first commit");
        } else if (run.operation() instanceof Operation.KillDumpThread kill) {
            context.log(
                    Level.INFO,
                    Boolean.TRUE.equals(outcome.value())
                            ? "Killed the dump thread of the silent replica " + kill.replica() + " in " + alias
                            : "Cannot identify the dump thread of the silent replica " + kill.replica() + " in " + alias
                                    + "; waiting until the master drops it");
        } else if (run.operation() instanceof Operation.BarReplicas bar) {
            context.log(
                    Level.INFO,
                    Boolean.TRUE.equals(outcome.value())
                            ? "Barred the vanished replicas " + bar.replicas() + " from " + server + " in " + alias
                            : "Cannot bar the vanished replicas " + bar.replicas() + " in " + alias
                                    + ": other replicas have their hosts");
        } else if (run.operation() instanceof Operation.DisableEvents) {
            context.log(Level.WARN, "Disabled the scheduled events of the replica " + server + " in " + alias);
        } else if (run.operation() instanceof Operation.Fence) {
            context.log(
                    Level.WARN,
                    "Fenced " + server + " in " + alias + ": it is read-only, and its clients are disconnected");
        }
    }

    private static Stream<HostPort> newlyMatching(RoleState before, RoleState next, Predicate<ServerState> filter) {
        return next.all(filter).stream().filter(server -> !filter.test(before.of(server)));
    }

    private void logChanges(RegisteredCluster cluster, RoleState next) {
        RoleState before = cluster.roles();
        HostPort master = cluster.master().address();
        cluster.servers()
                .forEach(server -> logRebuild(
                        server, before.of(server).rebuild(), next.of(server).rebuild()));
        if (!before.semiSyncSet().equals(next.semiSyncSet())) {
            context.log(
                    Level.INFO,
                    "Semi-sync set of " + alias + " changed: " + before.semiSyncSet() + " -> " + next.semiSyncSet());
        }
        newlyMatching(before, next, ServerState::hasVanished)
                .forEach(server -> context.log(
                        Level.WARN,
                        "Replica of " + alias + " vanished: " + server + " is assumed to send no semi-sync ACKs"));
        newlyMatching(before, next, ServerState::isDiverged)
                .forEach(server -> context.log(
                        Level.WARN,
                        "Errant transactions found in " + alias + ": " + server + " has diverged from " + master));
        newlyMatching(next, before, ServerState::awaitsRepair)
                .forEach(server -> context.log(
                        Level.INFO,
                        "Repair of " + server + " in " + alias
                                + (next.of(server).isDiverged()
                                        ? " cancelled: its errant transactions have changed"
                                        : " completed")));
        newlyMatching(before, next, ServerState::needsPurged)
                .forEach(server -> context.log(
                        Level.WARN,
                        "Repointing of " + server + " in " + alias + " postponed: it needs transactions that " + master
                                + " has purged"));

        if (before.protection() != next.protection()) {
            context.log(
                    next.isProtected() ? Level.INFO : Level.WARN,
                    "Protection of " + alias + " changed: "
                            + switch (next.protection()) {
                                case PROTECTED -> "the semi-sync replicas have every write of " + master;
                                case UNPROTECTED ->
                                    "no automatic failover until the semi-sync replicas have every write of " + master;
                                case COMMITTING_ALONE -> master + " gets no semi-sync ACKs, and commits alone";
                                case RELEASING_COMMITS ->
                                    "commits on " + master
                                            + " hang although the replicas have them; disconnecting its clients";
                            });
        }
    }

    private void logRebuild(HostPort server, @Nullable Rebuild before, @Nullable Rebuild next) {
        for (Step step : next == null ? List.<Step>of() : next.timeline()) {
            if (before == null || !before.timeline().contains(step)) {
                context.log(
                        step.type() == Step.Type.FAILED ? Level.WARN : Level.INFO,
                        "Rebuild of " + server + " in " + alias + ", "
                                + step.type().text() + ": " + step.text());
            }
        }
    }
}
