package io.heliograph.fsm;

import static io.heliograph.fsm.Results.rejectDuringSwitchover;
import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.Command.AbortReparent;
import io.heliograph.command.Command.AdvanceReparent;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.Command.ReleaseFailovers;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.FailoverRestrictions.CooldownCause;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Reparent.Fact;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Applies the commands that begin, advance and end a reparent, and those that hold automatic failovers back. */
final class ReparentCommands {

    private final Publisher publisher;

    ReparentCommands(Publisher publisher) {
        this.publisher = publisher;
    }

    CommandResult beginReparent(ReplicatedState now, long index, BeginReparent command, String by) {
        Optional<RegisteredCluster> known = now.clusters()
                .get(command.alias())
                .filter(cluster ->
                        cluster.monitoring().isPresent() && cluster.revision().value() == command.revision());
        if (known.isEmpty()) {
            return new Refused.ClusterChanged(command.alias());
        }
        // a blocked failover may be started again, but a switchover must end first
        Optional<Refused> switchover = rejectDuringSwitchover(known.get());
        if (switchover.isPresent()) {
            return switchover.get();
        }
        Reparent reparent = command.reparent();
        boolean isAllowed = switch (reparent.kind()) {
            case SWITCHOVER, FORCED_SWITCHOVER -> !known.get().isDemoting();
            case MANUAL_FAILOVER, FORCED_FAILOVER -> true;
            case AUTOMATIC_FAILOVER ->
                known.get().policy().isAutomatic()
                        && (!known.get().isDemoting()
                                || (command.limit() != null
                                        && reparentOf(known.get()).has(Fact.REPROMOTION)))
                        && now.pausedUntil(known.get()) <= command.decidedAt()
                        && !isRestricted(known.get(), reparent, false, command.decidedAt());
        };
        // a hook acts on the old master's address, which a caller who may only publish can have chosen
        boolean isOfMonitoredMaster = known.get().servers().contains(reparent.from());
        FailoverLimit limit = command.limit();
        if (!isAllowed
                || !isOfMonitoredMaster
                || (limit != null && now.recentFailovers().holds(known.get(), limit, command.decidedAt()))) {
            return new Refused.ClusterChanged(command.alias());
        }
        Reparent started = reparent.with(List.of(new Step(command.decidedAt(), Step.Type.STARTED, reparent.reason())));
        RegisteredCluster cluster = begin(
                known.get(),
                limit == null ? started : count(now, known.get(), started, limit, command.decidedAt()),
                index,
                by);
        now.clusters().put(cluster);
        return reparent.isFailover() && !reparentOf(cluster).needsHook()
                ? publisher.withdraw(now, index, cluster, command.decidedAt(), command.blanksKeys())
                : new Done(Revision.of(now.epoch(), index), true, List.of());
    }

    /**
     * Counts a failover towards the limit. Returns a lossless one without its fence hook, if that would exceed the
     * limit.
     */
    private static Reparent count(
            ReplicatedState now, RegisteredCluster cluster, Reparent failover, FailoverLimit limit, long time) {
        RecentFailovers recent = now.recentFailovers();
        if (cluster.policy().isAsynchronous()) {
            now.setRecentFailovers(recent.withLossy(cluster.alias(), limit, time));
        } else if (failover.has(Fact.NEEDS_FENCE) && recent.allowsOptionalFence(limit, time)) {
            now.setRecentFailovers(recent.withLossless(limit, time));
        } else if (failover.has(Fact.NEEDS_FENCE)) {
            return failover.with(Fact.SKIPS_FENCE).with(List.of(Step.of(time, Step.Event.FENCE_SKIPPED, "")));
        }
        return failover;
    }

    CommandResult release(ReplicatedState now, ReleaseFailovers command) {
        now.setRecentFailovers(now.recentFailovers().withReleased(command.aliases(), command.decidedAt()));
        return withoutKeys(!command.aliases().isEmpty());
    }

    /**
     * The new version of the roles voids every decision of the reconciler that is not committed yet, such as to let the
     * master commit alone.
     */
    private static RegisteredCluster begin(RegisteredCluster cluster, Reparent reparent, long index, String by) {
        // the semi-sync set can have changed since the proposer read it
        Reparent current = cluster.policy().isLossless() ? reparent.with(cluster.semiSync()) : reparent;
        Reparent begun = current.begun(index, by, cluster.reparentOrNull(), cluster.unfinishedMasters());
        boolean awaitsHook =
                begun.kind() == Reparent.Kind.AUTOMATIC_FAILOVER && begun.needsHook() && !cluster.isChangingMaster();
        return awaitsHook
                ? cluster.withRoles(cluster.roles()).withReparent(begun) // only increments the version
                : withThreadsToRestart(cluster, begun).withReparent(begun.with(Fact.UNDER_WAY));
    }

    /** Records the replication threads that a reparent is about to stop. */
    private static RegisteredCluster withThreadsToRestart(RegisteredCluster cluster, Reparent reparent) {
        RoleState roles = cluster.roles();
        for (HostPort server : reparent.baseline().runningReceivers()) {
            roles = roles.with(server, its -> its.withStartsReceiver(true));
        }
        for (HostPort server : reparent.baseline().runningAppliers()) {
            roles = roles.with(server, its -> its.withStartsApplier(true));
        }
        return cluster.withRoles(roles.retaining(cluster.servers()));
    }

    CommandResult promoteMaster(ReplicatedState now, long index, PromoteMaster command) {
        SetMaster set = command.command();
        RegisteredCluster cluster = running(now, set.alias())
                .filter(each -> each.isDemoting() && reparentOf(each).id() == command.reparent())
                .filter(each -> each.roles().version() == command.roles().version())
                .orElse(null);
        if (cluster == null) {
            return withoutKeys(false);
        }
        Reparent next = reparentOf(cluster)
                .promoting(set.master().address(), set.reason())
                .with(command.steps());
        if (next.to().equals(cluster.master().address()) && !cluster.isWithdrawn()) {
            now.clusters().put(cluster.withReparent(next).withRoles(command.roles()));
            return new Done(cluster.revision(), true, List.of());
        }
        if (next.kind() == Reparent.Kind.AUTOMATIC_FAILOVER && !next.to().equals(next.from())) {
            if (isRestricted(cluster, next, command.hasOldMasterReturned(), set.decidedAt())) {
                return new Refused.ClusterChanged(set.alias());
            }
            cluster = startCooldown(
                    cluster.withRestrictions(cluster.restrictions().withFailoverAt(set.decidedAt())),
                    set.decidedAt(),
                    command.cooldownMillis(),
                    new CooldownCause(next.from(), null));
        }
        Step published =
                Step.of(set.decidedAt(), Step.Event.MASTER_PUBLISHED, next.to().toString());
        Done done = publisher.publishNewMaster(
                now,
                index,
                set,
                Optional.of(cluster),
                next.with(List.of(published)),
                next.isFailover() ? MasterChange.Kind.FAILOVER : MasterChange.Kind.SWITCHOVER,
                next.by());
        LossOutcome outcome = command.outcome();
        if (outcome != null) {
            now.history().update(set.alias(), next, change -> change.with(outcome));
        }
        // keep the identities: the old master can return after weeks, or another server at its address
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        List<HostPort> replaced = Stream.concat(
                        Stream.of(next.from()), command.roles().all(ServerState::isReplaced).stream())
                .toList();
        List<KnownServer> kept = monitoring.known().stream()
                .filter(each ->
                        replaced.contains(each.server()) || each.server().equals(next.to()))
                .map(each ->
                        each.server().equals(next.to()) ? Objects.requireNonNullElse(command.process(), each) : each)
                .toList();
        now.clusters()
                .put(now.clusters()
                        .get(set.alias())
                        .orElseThrow()
                        .withMonitoring(
                                next.to().equals(next.from())
                                        ? monitoring
                                        : monitoring.withKnown(List.of(next.from()), kept))
                        .withRoles(command.roles()));
        return done;
    }

    /**
     * Whether the cluster's state forbids an automatic failover. Nothing forbids making the same master writable again.
     *
     * @param hasOldMasterReturned see {@link PromoteMaster}
     */
    private static boolean isRestricted(
            RegisteredCluster cluster, Reparent reparent, boolean hasOldMasterReturned, long time) {
        boolean isUnprotected =
                (cluster.policy().isLossless() || reparent.semiSync().requiredAcks() > 0)
                        && !cluster.roles().isProtected();
        return !reparent.to().equals(reparent.from())
                && (cluster.isInMaintenance(reparent.from(), time)
                        || cluster.isInMaintenance(reparent.to(), time)
                        || (!hasOldMasterReturned
                                && (isUnprotected || cluster.restrictions().cooldownUntil() > time)));
    }

    private static RegisteredCluster startCooldown(
            RegisteredCluster cluster, long time, long millis, CooldownCause cause) {
        // a cooldown that ends at once would still block a leader whose clock is behind
        return cluster.withRestrictions(
                millis == 0
                        ? cluster.restrictions().withoutCooldown()
                        : cluster.restrictions().withCooldown(time + millis, cause));
    }

    CommandResult advanceReparent(ReplicatedState now, AdvanceReparent command) {
        Optional<RegisteredCluster> known = running(now, command.alias())
                .filter(cluster -> reparentOf(cluster).id() == command.reparent());
        known.ifPresent(cluster -> {
            boolean getsUnderWay = command.progress().facts().contains(Fact.UNDER_WAY)
                    && !reparentOf(cluster).has(Fact.UNDER_WAY);
            Reparent current = reparentOf(cluster)
                    .with(command.progress())
                    .withoutRunningThreadsOf(getsUnderWay ? command.stoppedReplicas() : List.of());
            boolean isNext = current.phase() == Reparent.Phase.PROMOTING
                    ? command.phase() == Reparent.Phase.REPOINTING
                    : current.phase() == Reparent.Phase.REPOINTING && command.phase() == Reparent.Phase.DONE;
            record(
                    now,
                    getsUnderWay ? withThreadsToRestart(cluster, current) : cluster,
                    (isNext ? current.in(command.phase()) : current).with(command.steps()));
        });
        return withoutKeys(known.isPresent());
    }

    CommandResult abortReparent(ReplicatedState now, AbortReparent command, String by) {
        RegisteredCluster cluster = running(now, command.alias()).orElse(null);
        if (cluster == null) {
            return now.clusters().get(command.alias()).isEmpty()
                    ? new Refused.UnknownCluster(command.alias())
                    : withoutKeys(false);
        }
        Reparent current = reparentOf(cluster);
        if (command.expected() != null
                && !command.expected().equals(new AbortReparent.Expected(current.id(), current.phase()))) {
            return new Refused.ReparentAdvanced(command.alias());
        }
        Reparent aborted = current.with(List.of(Step.of(command.decidedAt(), Step.Event.ABORTED_BY_CALLER, by)));
        if (cluster.isDemoting()) {
            aborted = aborted.promoting(aborted.from(), "");
        }
        boolean rollsBack = cluster.isDemoting() && !aborted.isFailover();
        boolean wouldRestart =
                cluster.policy().isAutomatic() && !rollsBack && aborted.phase() == Reparent.Phase.PROMOTING;
        RegisteredCluster next = cluster.withRoles(
                rollsBack
                        ? cluster.roles().withMasterState(its -> its.withEventsToEnable(true))
                        : cluster.roles().withoutRepointing());
        record(
                now,
                wouldRestart
                        ? startCooldown(
                                next,
                                command.decidedAt(),
                                command.cooldownMillis(),
                                new CooldownCause(current.from(), by))
                        : next,
                rollsBack ? aborted : aborted.in(Reparent.Phase.DONE));
        return withoutKeys(true);
    }

    private static void record(ReplicatedState now, RegisteredCluster cluster, Reparent reparent) {
        now.clusters().put(cluster.withReparent(reparent));
        now.history().update(cluster.alias(), reparent);
    }

    private static Optional<RegisteredCluster> running(ReplicatedState now, String alias) {
        return now.clusters().get(alias).filter(RegisteredCluster::isReparenting);
    }

    private static Reparent reparentOf(RegisteredCluster cluster) {
        return Objects.requireNonNull(cluster.reparentOrNull());
    }

    CommandResult pause(ReplicatedState now, Pause command, String by) {
        FailoverRestrictions.Pause pause =
                new FailoverRestrictions.Pause(command.server(), command.until(), command.reason(), by);
        if (command.alias().isEmpty()) {
            long before = now.pausedUntil();
            if (command.until() <= command.decidedAt()) {
                now.setPause(FailoverRestrictions.Pause.NONE);
            } else if (!now.isPausedByRestore()) { // a pause confirms no master
                now.setPause(pause);
            }
            List<RegisteredCluster> toStop = now.clusters().monitored().stream()
                    .filter(cluster -> isStoppedBy(command, cluster))
                    .toList();
            toStop.forEach(cluster -> now.clusters().put(stopped(cluster, command)));
            return withoutKeys(!toStop.isEmpty() || (before != now.pausedUntil() && !endsNothing(command, before)));
        }
        long until = now.clusters()
                .get(command.alias())
                .map(cluster -> cluster.restrictions().pausedUntil(command.server()))
                .orElse(0L);
        CommandResult result = ClusterCommands.updateMonitored(
                now,
                command.alias(),
                cluster -> (isStoppedBy(command, cluster) ? stopped(cluster, command) : cluster)
                        .withRestrictions(cluster.restrictions().with(pause, command.decidedAt())));
        return result instanceof CommandResult.Done done && endsNothing(command, until)
                ? new CommandResult.Done(done.revision(), false, List.of())
                : result;
    }

    /** Whether the command ends a pause that has expired, or has never begun. Dropping its record is no change. */
    private static boolean endsNothing(Pause command, long pausedUntil) {
        return Math.max(command.until(), pausedUntil) <= command.decidedAt();
    }

    private static boolean isStoppedBy(Pause pause, RegisteredCluster cluster) {
        return pause.server() == null
                && pause.until() > pause.decidedAt()
                && cluster.isDemoting()
                && !reparentOf(cluster).has(Fact.UNDER_WAY);
    }

    /** Starts no cooldown: if the master is still dead after the pause, a new failover begins. */
    private static RegisteredCluster stopped(RegisteredCluster cluster, Pause pause) {
        Reparent failover =
                reparentOf(cluster).with(List.of(Step.of(pause.decidedAt(), Step.Event.ABORTED_BY_PAUSE, "")));
        return cluster.withReparent(failover.promoting(failover.from(), "").in(Reparent.Phase.DONE));
    }
}
