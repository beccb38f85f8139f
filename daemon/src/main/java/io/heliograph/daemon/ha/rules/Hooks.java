package io.heliograph.daemon.ha.rules;

import io.heliograph.command.Reparent;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.TimelineText;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The hooks of one {@link Attempt}: which one is due, and what its result means. The phases order them under any leader, because the
 * publication waits for the first two, and the phase {@code DONE} for the third. The {@link Reparent.Progress} saves the next leader a second run.
 */
public final class Hooks {

    /** A hook that blocks a failover runs again after this time. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

    /**
     * @param failure empty if the hook succeeded
     */
    private record Result(Action.RunHook run, String failure, Moment ended) {}

    private final Set<Hook> configured;
    private final Map<Hook, Result> results = new EnumMap<>(Hook.class);

    Hooks(Set<Hook> configured) {
        this.configured = configured;
    }

    /**
     * Records the end of a hook.
     *
     * @param failure empty if it succeeded
     * @return the text for the timeline; empty if the previous run ended in the same way
     */
    public Optional<String> completed(Action.RunHook run, Sample<String> failure) {
        Result previous = results.put(run.hook(), new Result(run, failure.value(), failure.received()));
        if (previous != null && previous.failure.equals(failure.value())) {
            return Optional.empty();
        }
        return Optional.of(describe(run, failure.value()));
    }

    private static String describe(Action.RunHook run, String failure) {
        return TimelineText.hookEnded(run.hook(), run.newMaster(), failure);
    }

    /** What the log and this leader know about the hooks of a reparent; it waits for nothing. */
    public Reparent.Progress progress(Reparent reparent) {
        Result postPromote = results.get(Hook.POST_PROMOTE);
        return new Reparent.Progress(
                reparent.progress().needsPreFailover(),
                hasPreFailoverSucceeded(reparent),
                postPromote == null
                        ? reparent.progress().postPromoteFailure()
                        : postPromote.failure.isEmpty() ? "" : describe(postPromote.run, postPromote.failure),
                null);
    }

    /** Whether the pre-failover hook has exited with 0 in this reparent, under any leader. A failure that force overrides does not count. */
    boolean hasPreFailoverSucceeded(Reparent reparent) {
        Result result = results.get(Hook.PRE_FAILOVER);
        return (result != null && result.failure.isEmpty())
                || reparent.progress().hasPreFailoverSucceeded();
    }

    boolean isConfigured(Hook hook) {
        return configured.contains(hook);
    }

    /**
     * Returns an empty list once the old master may be demoted.
     *
     * @param candidate provisional; null if there is none yet
     */
    List<Action> preFailover(Round round, @Nullable HostPort candidate) {
        Reparent reparent = round.reparent();
        boolean isRequired =
                isConfigured(Hook.PRE_FAILOVER) || reparent.progress().needsPreFailover();
        return isRequired && !hasPreFailoverSucceeded(reparent)
                ? await(round, new Action.RunHook(Hook.PRE_FAILOVER, candidate))
                : List.of();
    }

    /** Returns an empty list once this candidate may be published. */
    List<Action> prePromote(Round round, HostPort candidate) {
        Action.RunHook run = new Action.RunHook(Hook.PRE_PROMOTE, candidate);
        // a run for another candidate undoes the earlier ones
        results.computeIfPresent(Hook.PRE_PROMOTE, (hook, result) -> result.run.equals(run) ? result : null);
        return isConfigured(Hook.PRE_PROMOTE) ? await(round, run) : List.of();
    }

    /** Returns an empty list once the hook has ended, however it did. */
    List<Action> postPromote(Reparent reparent) {
        Hook hook = Hook.POST_PROMOTE;
        return isConfigured(hook) && progress(reparent).postPromoteFailure() == null
                ? List.of(new Action.RunHook(hook, reparent.to()))
                : List.of();
    }

    private List<Action> await(Round round, Action.RunHook run) {
        Reparent reparent = round.reparent();
        String alias = round.cluster().alias();

        boolean isVeto = run.hook() == Hook.PRE_FAILOVER;
        boolean isOverridden = reparent.kind() == Reparent.Kind.FORCED_FAILOVER
                || (reparent.kind() == Reparent.Kind.FORCED_SWITCHOVER && isVeto);
        Result result = results.get(run.hook());
        if (result != null && (result.failure.isEmpty() || isOverridden)) {
            return List.of();
        }
        round.attempt().stopClock(round.now().monotonic());
        if (result == null) {
            return List.of(
                    run, new Action.Wait(new Blocker(Blocker.Kind.WAITING, TimelineText.hookRunning(run.hook()))));
        }
        String problem = TimelineText.hookFailed(run.hook(), result.failure);
        // the command names the candidate, unless it is provisional, or would be refused by now
        boolean isChosen = (!isVeto || !reparent.to().equals(reparent.from()))
                && round.candidates().canBeForced(Objects.requireNonNull(run.newMaster()));
        HostPort candidate = isChosen ? run.newMaster() : null;
        if (!reparent.isFailover()) {
            return round.rollBack(TimelineText.hookAbortsSwitchover(
                    run.hook(), result.failure, Commands.switchover(alias, candidate)));
        }
        List<Action> actions = new ArrayList<>();
        actions.add(new Action.Wait(
                new Blocker(Blocker.Kind.HOOK_VETO, null, problem, Commands.forceFailover(alias, candidate))));
        if (round.now().monotonic().isAfter(result.ended.plus(RETRY_INTERVAL))) {
            actions.add(run);
        }
        return actions;
    }
}
