package io.heliograph.failover.reparent;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Reparent.Fact;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The hooks of one {@link Attempt}: which one is due, and what its result means. The phases order them under any
 * leader, because the publication waits for the first three, and the phase {@code DONE} for the last. The
 * {@link Reparent.Progress} saves the next leader a second run.
 */
public final class Hooks {

    /** A hook that blocks a failover runs again after this time. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

    private static final Duration SLOW_HOOK = Duration.ofSeconds(5);

    /**
     * @param failure empty if the hook succeeded
     */
    private record Result(Action.RunHook run, String failure, Moment started, Moment ended) {
        /** Whether a forced failover would wait noticeably for another run, only to ignore its failure. */
        boolean wasSlow() {
            return ended.isAfter(started.plus(SLOW_HOOK));
        }
    }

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
        Result previous = results.put(run.hook(), new Result(run, failure.value(), failure.sent(), failure.received()));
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
        Set<Fact> facts = new HashSet<>(reparent.progress().facts());
        success(Hook.PRE_FAILOVER).ifPresent(ended -> facts.add(Fact.PRE_FAILOVER_SUCCEEDED));
        success(Hook.FENCE).ifPresent(ended -> facts.add(Fact.FENCE_SUCCEEDED));
        return new Reparent.Progress(
                facts,
                postPromote == null
                        ? reparent.progress().postPromoteFailure()
                        : postPromote.failure.isEmpty() ? "" : describe(postPromote.run, postPromote.failure),
                null);
    }

    /** When a hook exited with 0 under this leader. A failure that force overrides does not count. */
    private Optional<Moment> success(Hook hook) {
        return Optional.ofNullable(results.get(hook))
                .filter(result -> result.failure.isEmpty())
                .map(Result::ended);
    }

    /** The time by which the fence hook had succeeded: {@code now} if an earlier leader ran it; empty if it has not. */
    Optional<Moment> fencedAt(Reparent reparent, Moment now) {
        return success(Hook.FENCE).or(() -> Optional.of(now).filter(unused -> reparent.has(Fact.FENCE_SUCCEEDED)));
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
        boolean isRequired = isConfigured(Hook.PRE_FAILOVER) || reparent.has(Fact.NEEDS_PRE_FAILOVER);
        return isRequired && !reparent.has(Fact.PRE_FAILOVER_SUCCEEDED)
                ? await(round, new Action.RunHook(Hook.PRE_FAILOVER, candidate))
                : List.of();
    }

    /** As {@link #preFailover}: empty once the failover may continue without the old master. */
    List<Action> fence(Round round, @Nullable HostPort candidate) {
        Reparent reparent = round.reparent();
        boolean isRequired =
                (isConfigured(Hook.FENCE) || reparent.has(Fact.NEEDS_FENCE)) && !reparent.has(Fact.SKIPS_FENCE);
        return isRequired && !reparent.has(Fact.FENCE_SUCCEEDED)
                ? await(round, new Action.RunHook(Hook.FENCE, candidate))
                : List.of();
    }

    /** Returns an empty list once this candidate may be published. */
    List<Action> prePromote(Round round, HostPort candidate) {
        Action.RunHook run = new Action.RunHook(Hook.PRE_PROMOTE, candidate);
        // discard a result for another candidate, so that the hook runs again for this one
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

        Result result = results.get(run.hook());
        if (result != null && (result.failure.isEmpty() || ignoresFailureOf(run.hook(), reparent))) {
            return List.of();
        }
        round.attempt().stopClock(round.now().monotonic());

        // the command names the candidate, unless it is provisional, or would be refused by now
        boolean isChosen = (run.hook() == Hook.PRE_PROMOTE || !reparent.to().equals(reparent.from()))
                && Candidates.forSwitchover(
                                round.cluster(), round.view(), round.now().millis())
                        .canBeForced(Objects.requireNonNull(run.newMaster()));
        HostPort candidate = isChosen ? run.newMaster() : null;
        if (result == null) {
            Remedy remedy = reparent.isFailover() ? Advice.WAIT.or(Advice.skipHooks(alias, candidate)) : Advice.WAIT;
            return List.of(
                    run,
                    new Action.Wait(
                            new Blocker(Blocker.Kind.WAITING, null, TimelineText.hookRunning(run.hook()), remedy)));
        }
        if (!reparent.isFailover()) {
            return round.rollBack(TimelineText.hookAbortsSwitchover(
                    run.hook(), result.failure, Commands.switchover(alias, candidate)));
        }
        List<Action> actions = new ArrayList<>();
        actions.add(new Action.Wait(new Blocker(
                Blocker.Kind.HOOK_VETO,
                null,
                TimelineText.hookFailed(run.hook(), result.failure)
                        + (result.wasSlow() ? TimelineText.FORCE_WAITS_FOR_HOOK : ""),
                Advice.REPAIR_HOOK.or(Advice.forceFailover(alias, candidate)))));
        if (round.now().monotonic().isAfter(result.ended.plus(RETRY_INTERVAL))) {
            actions.add(run);
        }
        return actions;
    }

    /**
     * A lossless failover does not need the fence hook, which is likely to fail when the old master's data centre has
     * died.
     */
    private static boolean ignoresFailureOf(Hook hook, Reparent reparent) {
        return switch (reparent.kind()) {
            case FORCED_FAILOVER -> true;
            case FORCED_SWITCHOVER -> hook == Hook.PRE_FAILOVER;
            case AUTOMATIC_FAILOVER -> hook == Hook.FENCE && reparent.semiSync().requiredAcks() > 0;
            case SWITCHOVER, MANUAL_FAILOVER -> false;
        };
    }
}
