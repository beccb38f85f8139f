package io.heliograph.failover.explain;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Forecast;
import io.heliograph.failover.model.Readiness;
import io.heliograph.fsm.DryRun;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The dry runs of pause, resume, maintenance, acknowledge and abort. The state machine
 * applies the real command to a copy of the cluster, and the controller assesses that copy. This class only describes
 * the difference.
 *
 * @param now in milliseconds since 1970
 */
public record DryRunText(long now) {

    /** Limits the work of the controller for a pause of all clusters. */
    private static final int MAX_ASSESSED = 20;

    private static final Set<Blocker.Kind> DESCRIBED_ELSEWHERE = Set.of(Blocker.Kind.PAUSED, Blocker.Kind.COOLDOWN);

    private static final String BLOCKED = "Automatic failover would be blocked: ";
    private static final String CANNOT_ASSESS = "this node has no login, or has not probed every server yet";

    /**
     * @param severity null for an effect that is neither good nor bad
     * @param key identifies a critical effect whose text can contain a time; null if the text identifies it
     */
    public record Effect(
            @Nullable Severity severity,
            String text,
            @Nullable String key) {
        Effect(@Nullable Severity severity, String text) {
            this(severity, text, null);
        }
    }

    /** Describes a command for one cluster. The state machine must have accepted it. */
    public List<Effect> ofCluster(String alias, Command command, Forecast forecast) {
        DryRun run = forecast.dryRun();
        RegisteredCluster before = run.before().clusters().get(alias).orElseThrow();
        RegisteredCluster after = run.after().clusters().get(alias).orElseThrow();
        List<Effect> effects = new ArrayList<>();
        if (!before.tenure().equals(after.tenure())) {
            effects.add(new Effect(null, "The warning of a rejected publish would end"));
        }
        if (!before.roles()
                .all(ServerState::hasUnreviewedLoss)
                .equals(after.roles().all(ServerState::hasUnreviewedLoss))) {
            effects.add(new Effect(Severity.WARNING, "The problem lost-writes would end. Review those writes first"));
        }
        before.roles().all(ServerState::hasUnacknowledgedRebuild).stream()
                .filter(server -> !after.roles().of(server).hasUnacknowledgedRebuild())
                .forEach(server ->
                        effects.add(new Effect(null, "The failed rebuild of " + server + " would be acknowledged")));
        if (command instanceof Command.AbortRebuild abort) {
            effects.add(describeAbortOfRebuild(before.roles(), after.roles(), abort.server()));
        } else if (command instanceof Command.AbortReparent) {
            effects.add(describeAbort(before, after, forecast));
            describeReaction(forecast, "").ifPresent(effects::add);
            effects.addAll(describeRemainingBlockers(forecast, before, after));
        } else if (before.monitoring().isPresent()) {
            effects.addAll(describeRestrictions(before, after));
            describeReactionOrReparent(forecast, before, "").ifPresent(effects::add);
            effects.addAll(describeRemainingBlockers(forecast, before, after));
            effects.addAll(describeReadiness(after, forecast.readiness()));
        }
        return effects;
    }

    /**
     * As {@link #ofCluster}, for the pause of all clusters. Assesses only clusters in which a failover runs or may be
     * due.
     */
    public List<Effect> ofGroup(
            ReplicatedState state,
            Command command,
            Function<String, Optional<ClusterStatus>> statusOf,
            Function<String, Forecast> forecastOf) {
        DryRun run = StateMachine.dryRun(state, "", command);
        List<RegisteredCluster> automatic = state.clusters().monitored().stream()
                .filter(each -> each.policy().isAutomatic())
                .toList();
        List<Effect> effects = new ArrayList<>();
        effects.add(
                run.after().isPausedByRestore()
                        ? new Effect(null, "The pause of all clusters would stay as it is: only resume ends it")
                        : describeDeadline(
                                "The pause of all clusters",
                                run.before().pausedUntil(),
                                run.after().pausedUntil()));
        if (run.before().isPausedByRestore()) {
            effects.add(
                    new Effect(
                            Severity.WARNING,
                            "The group was restored from a snapshot: check that each published master is the real one before the pause ends"));
        }
        effects.add(new Effect(null, "This concerns " + count(automatic.size()) + " with automatic failover"));
        if (!isInEffect(run.after().pausedUntil())) {
            warnIfAny(
                    effects,
                    automatic,
                    each -> isInEffect(each.restrictions().pausedUntil(null)),
                    " would stay paused individually");
            warnIfAny(
                    effects,
                    automatic,
                    each -> statusOf.apply(each.alias())
                            .map(ClusterStatus::readiness)
                            .isEmpty(),
                    " may fail over at once: " + CANNOT_ASSESS);
        }
        List<RegisteredCluster> critical = automatic.stream()
                .filter(each -> each.isChangingMaster()
                        || each.isWithdrawn()
                        || statusOf.apply(each.alias())
                                .filter(status -> status.worst().severity() == Severity.CRITICAL)
                                .isPresent())
                .toList();
        critical.stream()
                .limit(MAX_ASSESSED)
                .forEach(each -> describeReactionOrReparent(forecastOf.apply(each.alias()), each, each.alias() + ": ")
                        .ifPresent(effects::add));
        if (critical.size() > MAX_ASSESSED) {
            effects.add(new Effect(
                    Severity.CRITICAL,
                    "Only " + MAX_ASSESSED + " of the " + count(critical.size())
                            + " without a working master were assessed"));
        }
        return effects;
    }

    private static void warnIfAny(
            List<Effect> effects, List<RegisteredCluster> clusters, Predicate<RegisteredCluster> filter, String text) {
        long matching = clusters.stream().filter(filter).count();
        if (matching > 0) {
            effects.add(new Effect(Severity.WARNING, count(matching) + text));
        }
    }

    private static Effect describeAbort(RegisteredCluster before, RegisteredCluster after, Forecast forecast) {
        Reparent reparent = before.reparentOrNull();
        if (reparent == null || !before.isReparenting()) {
            return new Effect(null, "No switchover or failover is running; nothing would change");
        }
        HostPort master = after.master().address();
        String operation = "The " + TimelineText.operation(reparent);
        if (after.isReparenting()) {
            return describeRollback(master, forecast);
        } else if (before.isChangingMaster()) {
            return new Effect(
                    Severity.CRITICAL,
                    operation
                            + " would end before it has made a master writable. The servers would stay as they are. "
                            + (forecast.dryRun().after().isBlank(after)
                                    ? "The keys would stay empty"
                                    : "The keys would still name " + master));
        }
        return new Effect(
                Severity.WARNING,
                operation + " would end; " + master
                        + " would remain the master. Servers that do not replicate from it yet would not be repointed");
    }

    private static Effect describeRollback(HostPort master, Forecast forecast) {
        String rollback = "The switchover would be rolled back";
        Blocker blocker = forecast.blockerOfPromoting();
        if (blocker != null) {
            return new Effect(
                    Severity.CRITICAL, rollback + ", but the master would stay read-only: " + blocker.message());
        }
        return forecast.isMasterReachable()
                ? new Effect(null, rollback + ", and " + master + " made writable again")
                : new Effect(
                        Severity.CRITICAL,
                        rollback + ", but writes may not resume: this node does not reach " + master);
    }

    private static Effect describeAbortOfRebuild(RoleState before, RoleState after, HostPort server) {
        if (before.runningRebuild(server).isEmpty()) {
            return new Effect(null, "No rebuild of " + server + " is running; nothing would change");
        }
        String end = "The rebuild of " + server + " would end. ";
        return after.of(server).isIncomplete()
                ? new Effect(Severity.CRITICAL, end + "The server would stay incomplete until it is rebuilt again")
                : new Effect(null, end + "Nothing has been erased yet");
    }

    private List<Effect> describeRestrictions(RegisteredCluster cluster, RegisteredCluster changed) {
        FailoverRestrictions before = cluster.restrictions();
        FailoverRestrictions after = changed.restrictions();
        List<Effect> effects = new ArrayList<>();
        addIfChanged(effects, "The pause of " + cluster.alias(), before.pausedUntil(null), after.pausedUntil(null));
        addIfChanged(effects, "The cooldown", before.cooldownUntil(), after.cooldownUntil());
        for (HostPort server : cluster.servers()) {
            addIfChanged(
                    effects, "The maintenance of " + server, before.pausedUntil(server), after.pausedUntil(server));
        }
        return effects.isEmpty() ? List.of(new Effect(null, "Nothing would change")) : effects;
    }

    private void addIfChanged(List<Effect> effects, String subject, long before, long after) {
        if (before != after && (isInEffect(before) || isInEffect(after))) {
            effects.add(describeDeadline(subject, before, after));
        }
    }

    /** The times are in milliseconds since 1970. */
    private Effect describeDeadline(String subject, long before, long after) {
        if (!isInEffect(after)) {
            return new Effect(
                    null, subject + (isInEffect(before) ? " would end" : " is not in effect; nothing would change"));
        }
        return new Effect(
                null,
                subject + " would last " + Blocker.until(after)
                        + (isInEffect(before) ? ", instead of " + Blocker.until(before) : ""));
    }

    /** The pauses and the cooldown that {@link #describeRestrictions} has not mentioned. */
    private List<Effect> describeRemainingBlockers(
            Forecast forecast, RegisteredCluster before, RegisteredCluster after) {
        DryRun run = forecast.dryRun();
        List<Effect> effects = new ArrayList<>();
        long ownPause = after.restrictions().pausedUntil(null);
        if (isInEffect(run.after().pausedUntil())) {
            effects.add(blocked(
                    "all clusters are paused " + Blocker.until(run.after().pausedUntil())));
        }
        if (isInEffect(ownPause) && ownPause == before.restrictions().pausedUntil(null)) {
            effects.add(blocked(after.alias() + " is paused " + Blocker.until(ownPause)));
        }
        if (isInEffect(after.restrictions().cooldownUntil())) {
            String until = Blocker.until(after.restrictions().cooldownUntil());
            boolean hasRestarted = forecast.reaction() == Forecast.Reaction.REPROMOTION
                    || forecast.reaction() == Forecast.Reaction.REPLACEMENT;
            effects.add(
                    hasRestarted
                            ? new Effect(
                                    Severity.WARNING,
                                    "The cooldown would last " + until
                                            + ", but only a pause keeps the leader from acting on a restarted master")
                            : blocked("the cooldown lasts " + until));
        }
        return effects;
    }

    /** @param prefix names the cluster if there are several */
    private static Optional<Effect> describeReaction(Forecast forecast, String prefix) {
        String text = switch (forecast.reaction()) {
            case FAILOVER -> "The master is dead, so this would trigger an automatic failover at once";
            case FAILOVER_AFTER_DELAY -> "The master is unreachable, so an automatic failover can follow at any moment";
            case REPROMOTION -> "The master is read-only after a restart, and would be made writable again at once";
            case REPLACEMENT -> "The master has restarted and may have lost commits, so a failover would begin at once";
            case CONTINUE_FAILOVER -> "The running failover would no longer wait, and would replace the master";
            case NONE ->
                forecast.holds().isEmpty()
                        ? ""
                        : "The running failover would wait, without a writable master: "
                                + forecast.holds().get(0).message();
        };
        String key = forecast.holds().stream()
                .findFirst()
                .map(hold -> prefix + forecast.reaction() + "/" + hold.kind() + "/" + hold.server())
                .orElse(null);
        return text.isEmpty() ? Optional.empty() : Optional.of(new Effect(Severity.CRITICAL, prefix + text, key));
    }

    private static Optional<Effect> describeReactionOrReparent(
            Forecast forecast, RegisteredCluster cluster, String prefix) {
        return describeReaction(forecast, prefix)
                .or(() -> Optional.ofNullable(cluster.reparentOrNull())
                        .filter(running -> cluster.isChangingMaster())
                        .map(running -> new Effect(
                                Severity.WARNING,
                                prefix
                                        + (forecast.dryRun()
                                                        .after()
                                                        .clusters()
                                                        .get(cluster.alias())
                                                        .orElse(cluster)
                                                        .isReparenting()
                                                ? "This would not abort the running " + TimelineText.operation(running)
                                                : "This would stop the failover, which has changed nothing yet"))));
    }

    private static List<Effect> describeReadiness(RegisteredCluster cluster, @Nullable Readiness readiness) {
        List<Effect> effects = new ArrayList<>();
        if (!cluster.policy().isAutomatic()) {
            effects.add(new Effect(null, "Automatic failover is off for " + cluster.alias()));
        } else if (readiness instanceof Readiness.Ready ready) {
            effects.add(new Effect(
                    ready.warningMessages().isEmpty() ? Severity.OK : null,
                    "Automatic failover would be ready, with the candidate " + ready.candidate()));
            ready.warningMessages()
                    .forEach(warning -> effects.add(new Effect(Severity.WARNING, "Warning: " + warning)));
        } else if (readiness instanceof Readiness.Blocked blocked) {
            String prefix = BLOCKED;
            for (Blocker blocker : blocked.blockers()) {
                if (blocker.kind() == Blocker.Kind.WRITES_BLOCKED) {
                    effects.add(new Effect(Severity.CRITICAL, "Warning: " + blocker.message()));
                } else if (!DESCRIBED_ELSEWHERE.contains(blocker.kind())) {
                    effects.add(new Effect(Severity.WARNING, prefix + blocker.message()));
                    prefix = "Also: ";
                }
            }
        } else {
            effects.add(new Effect(Severity.WARNING, "The effect on automatic failover is unknown: " + CANNOT_ASSESS));
        }
        return effects;
    }

    private static Effect blocked(String cause) {
        return new Effect(Severity.WARNING, BLOCKED + cause);
    }

    private boolean isInEffect(long until) {
        return until > now;
    }

    private static String count(long clusters) {
        return clusters + (clusters == 1 ? " cluster" : " clusters");
    }
}
