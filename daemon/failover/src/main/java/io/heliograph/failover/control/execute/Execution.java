package io.heliograph.failover.control.execute;

import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Reparent.Fact;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Guard;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.reparent.Attempt;
import io.heliograph.failover.reparent.Round;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Carries out one switchover or failover in one term: turns the actions of the rules into calls, and keeps the
 * timeline.
 */
public final class Execution {

    /** Short, because applications cannot write meanwhile. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private static final Duration PEER_POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);
    /** While the master is writable, but cannot commit yet. */
    private static final Duration RESUMPTION_INTERVAL = Duration.ofMillis(50);

    /** Once the master can commit. */
    private static final Duration REPOINTING_INTERVAL = Duration.ofMillis(200);
    /** A shorter wait is ordinary progress, and is not recorded. */
    private static final Duration BLOCKED_AFTER = Duration.ofSeconds(2);

    private final Context context;
    private final AdminLoop loop;
    private final Reconciler reconciler;
    private final HookSlot hookSlot;
    private final Attempt attempt;
    private final String alias;
    private final String title;
    /** Steps that the log does not have yet. They travel with the next command, so that they delay no failover. */
    private final List<Step> steps = new ArrayList<>();
    /** The last operation on each server. Repeating it means that it did not help. */
    private final Map<HostPort, Operation<?>> lastOperations = new HashMap<>();

    /** The servers whose last operation got no response. It may still be running, and hold the lock. */
    private final Set<HostPort> timedOut = new HashSet<>();

    private Streak blocked = new Streak();
    /** The nodes show no blocker, although the master is not replaced yet. */
    private final Streak unexplained = new Streak();

    private String blocker = "";
    /** The type of the step about fencing that preceded the pre-promote hook; null for none. */
    private Step.@Nullable Type fencing;

    private boolean hasRecordedBlocker;
    /** Whether a commit of {@link #steps} is in flight. */
    private boolean isRecording;
    /** What the other nodes are to show; null while the reparent makes progress. */
    private @Nullable Blocker waitingFor;

    /** The servers that this leader has repointed, and has not seen connected yet. */
    private final Map<HostPort, HostPort> connecting = new LinkedHashMap<>();

    private @Nullable Moment promotedAt;

    public Execution(
            Context context,
            AdminLoop loop,
            Reconciler reconciler,
            HookSlot hookSlot,
            Set<Hook> hooks,
            RegisteredCluster cluster) {
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        this.context = context;
        this.loop = loop;
        this.reconciler = reconciler;
        this.hookSlot = hookSlot;
        this.attempt = new Attempt(reparent.id(), context.moment(), reparent.has(Fact.SKIPS_HOOKS) ? Set.of() : hooks);
        this.alias = cluster.alias();
        this.waitingFor = Optional.ofNullable(reparent.progress().waitingFor())
                .map(Blocker::of)
                .orElse(null);
        this.title = (reparent.isFailover() ? "Failover of " : "Switchover of ") + alias;
        context.log(
                Level.INFO,
                title + " is in the phase " + reparent.phase().name().toLowerCase(Locale.ROOT) + ", from "
                        + reparent.from() + "; reason: " + reparent.explanation());
    }

    public Attempt attempt() {
        return attempt;
    }

    public void round(Round round) {
        RegisteredCluster cluster = round.cluster();
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        attempt.setBeingFenced(cluster.servers().stream()
                .filter(server -> lastOperations.get(server) instanceof Operation.Fence && loop.isExecuting(server))
                .findFirst()
                .orElse(null));
        List<Action> actions = round.next();
        noteOutage(round, reparent);
        noteConnected(round.sample().value());
        if (reconciler.perform(cluster, actions)) {
            return;
        }
        List<Action.Run> runs = Action.runsAmong(actions);
        noteBlocker(round, actions, runs);

        for (Action action : actions) {
            if (action instanceof Action.Publish publish) {
                publish(round, reparent, publish);
                return;
            } else if (action instanceof Action.FenceThroughPeers) {
                loop.await(new Call.FencePeers(alias, reparent.id()), attempt::peersResponded, PEER_POLL_INTERVAL);
                return;
            } else if (action instanceof Action.Enter enter) {
                enter(round, reparent, enter);
                return;
            } else if (action instanceof Action.MarkUnderWay mark) {
                Reparent.Progress underWay = progress(reparent).with(Reparent.Progress.of(Fact.UNDER_WAY));
                loop.await(
                        new Call.Commit(new Command.AdvanceReparent(
                                alias, reparent.id(), reparent.phase(), underWay, steps, mark.stoppedReplicas())),
                        done -> {},
                        Duration.ZERO);
                return;
            } else if (action instanceof Action.WithdrawMaster withdraw) {
                Command command = new Command.WithdrawMaster(
                        alias, cluster.revision().value(), context.now().millis(), withdraw.blanksKeys());
                loop.await(new Call.Commit(command), done -> {}, Duration.ZERO);
                return;
            } else if (action instanceof Action.RunHook run) {
                if (run.hook() == Hook.PRE_PROMOTE && fencing == null) {
                    fencing = round.fencedStep().type();
                    note(round.fencedStep());
                }
                runHook(cluster, reparent, run);
            }
        }
        if (!progress(reparent).equals(reparent.progress())
                || (!steps.isEmpty()
                        && (hasRecordedBlocker || hasUrgentStep() || reparent.phase() == Reparent.Phase.REPOINTING))) {
            recordSteps(reparent);
        }

        boolean isProgress = runs.stream().anyMatch(run -> !run.operation().equals(lastOperations.get(run.server())));
        runs.forEach(run -> lastOperations.put(run.server(), run.operation()));
        loop.act(
                cluster,
                runs,
                reconciler.completion().andThen(this::completed),
                () -> isProgress ? Duration.ZERO : pause(reparent, runs));
    }

    private void runHook(RegisteredCluster cluster, Reparent reparent, Action.RunHook run) {
        hookSlot.offer(
                new Call.RunHook(alias, run.hook(), reparent.id(), reparent.kind(), reparent.from(), run.newMaster()),
                Guard.of(context.leaderTerm(), cluster),
                failure -> {
                    attempt.hooks().completed(run, failure).ifPresent(text -> {
                        steps.add(new Step(context.now().millis(), Step.Type.HOOK, text));
                        waitingFor = null;
                        context.log(failure.value().isEmpty() ? Level.INFO : Level.WARN, title + ", hook: " + text);
                        blocker = ""; // the wait for the hook is over
                    });
                    loop.hurry();
                });
    }

    private boolean hasUrgentStep() {
        return steps.stream().anyMatch(step -> step.type() == Step.Type.HOOK || step.type() == Step.Type.BLOCKED);
    }

    private Duration pause(Reparent reparent, List<Action.Run> repeated) {
        Duration elapsed = attempt.elapsed(context.moment());
        if (reparent.phase() == Reparent.Phase.REPOINTING) {
            Duration interval = reparent.with(steps).awaitsFirstCommit() ? RESUMPTION_INTERVAL : REPOINTING_INTERVAL;
            return repeated.isEmpty() ? interval : RETRY_INTERVAL;
        }
        if (attempt.isWaitingForHook()
                || repeated.stream().anyMatch(run -> !(run.operation() instanceof Operation.FindCommittingClient))) {
            return RETRY_INTERVAL;
        }
        Duration backoff = Collections.min(List.of(elapsed.dividedBy(100), RETRY_INTERVAL));
        return Collections.max(List.of(POLL_INTERVAL, backoff));
    }

    private void completed(Action.Run run, Sample<? extends Outcome<?>> result) {
        attempt.completed(run, result);
        if (result.value().isDown()) {
            timedOut.add(run.server());
        } else {
            timedOut.remove(run.server());
        }
        if (result.value().state() != Outcome.State.OK) {
            return;
        }
        if (run.operation() instanceof Operation.Demote) {
            Moment stopped =
                    result.received().plus(((Duration) result.value().result().orElseThrow()).negated());
            note(new Step(context.now().millisAt(stopped), Step.Type.WRITES_STOPPED, run.server() + " is demoted"));
        } else if (run.operation() instanceof Operation.Fence) {
            note(Step.Type.FENCED, run.server() + " is read-only, and its clients are disconnected");
        } else if (run.operation() instanceof Operation.Promote
                && Boolean.FALSE.equals(result.value().value())) {
            lastOperations.remove(run.server()); // it has waited already, so the next attempt needs no pause
        } else if (run.operation() instanceof Operation.Promote) {
            promotedAt = result.received();
            loop.limitWait(REPOINTING_INTERVAL); // a slow replica must not hide the end of the outage
        } else if (run.operation() instanceof Operation.Repoint repoint) {
            connecting.put(run.server(), repoint.source());
        }
    }

    /** A receiver that has been started can still fail to log in. */
    private void noteConnected(ClusterView view) {
        for (HostPort server : List.copyOf(connecting.keySet())) {
            ProbeResult replica = view.get(server);
            if (replica.receiving() && Objects.equals(replica.source(), connecting.get(server))) {
                note(Step.Type.REPOINTED, server + " replicates from " + connecting.remove(server));
            }
        }
    }

    private Reparent.Progress progress(Reparent reparent) {
        Reparent.Progress hooks = attempt.hooks().progress(reparent);
        return new Reparent.Progress(
                hooks.facts(), hooks.postPromoteFailure(), waitingFor == null ? null : waitingFor.toWait());
    }

    /**
     * Records what the reparent has been waiting for, so that every node can show it. A repeated operation is a wait,
     * too.
     */
    private void noteBlocker(Round round, List<Action> actions, List<Action.Run> runs) {
        Remedy abort = round.cluster().isDemoting() ? Advice.abort(alias) : Remedy.NONE;
        Optional<Blocker> current = runs.stream()
                .flatMap(run -> attempt.errorOf(run.server()).stream()
                        .map(error ->
                                new Blocker(Blocker.Kind.WAITING, run.server(), run.server() + ": " + error, abort)))
                .findFirst()
                .or(() -> actions.stream()
                        .filter(Action.Wait.class::isInstance)
                        .map(wait -> ((Action.Wait) wait).blocker())
                        .findFirst())
                .map(each -> slowOperation(round, each).orElse(each));
        current.ifPresent(attempt::waitsFor);
        String text = current.map(Blocker::text).orElse("");
        if (!text.equals(blocker)) {
            blocker = text;
            blocked = new Streak();
            hasRecordedBlocker = false;
        }
        blocked.observe(round.sample(), current.isPresent());
        unexplained.observe(round.sample(), round.cluster().isDemoting() && waitingFor == null);
        // After the timeout, record any blocker with a command: blockers can alternate, so that none lasts.
        // The error of a fence must last, because a failover continues between two attempts to fence a hung master.
        boolean isOverdue = unexplained.heldFor(Attempt.TIMEOUT)
                && runs.stream().noneMatch(run -> run.operation() instanceof Operation.Fence)
                && current.filter(each -> each.remedy().hasCommand()).isPresent();
        // show a veto at once, because the status would otherwise offer no command
        boolean isNewVeto =
                waitingFor == null && current.isPresent() && current.get().kind() == Blocker.Kind.HOOK_VETO;
        if (!hasRecordedBlocker && (blocked.heldFor(BLOCKED_AFTER) || isOverdue || isNewVeto)) {
            hasRecordedBlocker = true;
            note(Step.Type.BLOCKED, current.orElseThrow().message());
            waitingFor = current.orElseThrow();
        }
    }

    /**
     * A server that is busy misses the rounds, so that the rules take it for unreachable, and advise to do without it.
     */
    private Optional<Blocker> slowOperation(Round round, Blocker symptom) {
        return round.cluster().servers().stream()
                .filter(server -> server.equals(symptom.server()) || symptom.kind() == Blocker.Kind.NO_CANDIDATE)
                .filter(server -> loop.isExecuting(server)
                        || (timedOut.contains(server)
                                && !round.sample().value().isReachable(server)
                                && round.probes().isReachable(server)))
                .flatMap(server -> Stream.ofNullable(lastOperations.get(server))
                        .map(operation -> new Blocker(
                                Blocker.Kind.WAITING,
                                server,
                                TimelineText.stillExecuting(server, operation, alias),
                                // a fence can hang for good, and a failover can do without it
                                operation instanceof Operation.Fence
                                        ? symptom.remedy().or(Advice.WAIT)
                                        : Advice.WAIT)))
                .findFirst();
    }

    private void publish(Round round, Reparent reparent, Action.Publish publish) {
        List<Step> all = new ArrayList<>(steps);
        List<Step> added =
                publish.steps().stream().filter(step -> step.type() != fencing).toList();
        all.addAll(added);
        String reason = StringUtils.left(publish.reason(), Step.MAX_REASON);
        Command.SetMaster master = new Command.SetMaster(
                alias,
                round.cluster().prefix(),
                new Master(publish.server(), "", ""),
                null,
                false,
                reason,
                context.now().millis(),
                0);
        // a master that stays writable can still be fenced by a peer during the commit
        boolean needsPromotion = !round.view().get(publish.server()).writable();
        loop.beginPhase(
                new Command.PromoteMaster(
                        reparent.id(),
                        master,
                        publish.roles(),
                        publish.hasOldMasterReturned(),
                        all,
                        round.cooldownMillis(publish.roles()),
                        KnownServers.entryOf(
                                publish.server(),
                                round.view().get(publish.server()).server()),
                        publish.outcome()),
                running ->
                        needsPromotion && running.id() == reparent.id() && running.phase() == Reparent.Phase.PROMOTING,
                done -> {
                    if (done.value()) {
                        steps.clear();
                        waitingFor = null;
                        lastOperations.clear();
                        added.forEach(this::log);
                    }
                });
    }

    /** Notes the start of the outage, unless the timeline has it, and its end after the promotion. */
    private void noteOutage(Round round, Reparent reparent) {
        if (round.cluster().isDemoting()
                && Step.startOfOutage(reparent.with(steps).timeline()).isEmpty()) {
            round.startOfOutage().ifPresent(step -> steps.add(0, step));
        } else if (reparent.with(steps).awaitsFirstCommit() && round.roles().canMasterCommit()) {
            steps.add(writesResumed(
                    reparent, context.now().millisAt(round.sample().sent())));
            logOutage(reparent.with(steps));
        }
    }

    private static Step writesResumed(Reparent reparent, long millis) {
        return new Step(millis, Step.Type.WRITES_RESUMED, reparent.to() + " can commit");
    }

    private void logOutage(Reparent reparent) {
        if (Step.first(Step.Type.WRITES_RESUMED, reparent.timeline()).isPresent()
                && !reparent.to().equals(reparent.from())) {
            String bound = Step.isOutageLowerBound(reparent.timeline()) ? "at least " : "";
            String outage = Step.outageMillis(reparent.timeline())
                    .map(millis -> String.format(Locale.ROOT, " in %s%.1f s", bound, millis / 1000.0))
                    .orElse("");
            context.log(Level.INFO, title + " completed: " + reparent.from() + " -> " + reparent.to() + outage);
        }
    }

    private void enter(Round round, Reparent reparent, Action.Enter enter) {
        List<Step> all = new ArrayList<>(steps);
        if (enter.phase() == Reparent.Phase.REPOINTING) {
            all.add(new Step(
                    context.now().millisAt(Objects.requireNonNullElse(promotedAt, context.moment())),
                    Step.Type.PROMOTED,
                    enter.text()));
        } else {
            all.add(new Step(context.now().millis(), Step.Type.COMPLETED, enter.text()));
        }
        Step entered = all.get(all.size() - 1);
        if (entered.type() == Step.Type.PROMOTED && round.roles().canMasterCommit()) {
            boolean needsAcks =
                    round.sample().value().get(reparent.to()).server().isSemiSyncMaster();
            long seen = Math.max(
                    entered.time(), context.now().millisAt(round.sample().sent()));
            all.add(writesResumed(reparent, needsAcks ? seen : entered.time()));
        }
        all.sort(Comparator.comparingLong(Step::time)); // replicas are repointed during the promotion

        loop.await(
                new Call.Commit(
                        new Command.AdvanceReparent(alias, reparent.id(), enter.phase(), progress(reparent), all)),
                done -> {
                    if (!done.value()) {
                        return;
                    }
                    steps.removeAll(all);
                    waitingFor = null;
                    log(entered);
                    if (entered.type() == Step.Type.PROMOTED) {
                        logOutage(reparent.with(all));
                    }
                },
                Duration.ZERO);
    }

    private void recordSteps(Reparent reparent) {
        if (isRecording) {
            return;
        }
        isRecording = true;
        List<Step> taken = List.copyOf(steps);
        context.call(
                new Call.Commit(
                        new Command.AdvanceReparent(alias, reparent.id(), reparent.phase(), progress(reparent), taken)),
                done -> {
                    isRecording = false;
                    // otherwise they are sent again: the state machine drops a step that it has already
                    if (done.value()) {
                        steps.removeAll(taken);
                    }
                });
    }

    private void note(Step.Type type, String text) {
        note(new Step(context.now().millis(), type, text));
    }

    private void note(Step step) {
        waitingFor = null;
        steps.add(step);
        log(step);
    }

    private void log(Step step) {
        boolean isProblem = step.type() == Step.Type.BLOCKED
                || step.type() == Step.Type.ABORTED
                || step.type() == Step.Type.NOT_FENCED
                || step.type() == Step.Type.DATA_LOSS;
        context.log(
                isProblem ? Level.WARN : Level.INFO,
                title + ", " + step.type().text().replace('-', ' ') + ": " + step.text());
    }
}
