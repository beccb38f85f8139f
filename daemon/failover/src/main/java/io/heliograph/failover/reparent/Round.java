package io.heliograph.failover.reparent;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.plan.Situation;
import io.heliograph.failover.roles.Roles;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The input of the rules for one round of a running reparent. Every action is idempotent, and the phase is in the log,
 * so that a new leader resumes where the previous one stopped.
 *
 * @param sample the servers, each read on the connection that holds its lock
 * @param probes this node's periodic probes
 * @param roles the reconciler, for the same reads
 * @param evidence what the nodes know about the last writes of the old master
 * @param startOfBlockedWrites null unless the writes of the published master were blocked when it was last writable
 * @param isMasterDead whether the last monitoring round of the nodes has found the published master dead
 * @param blanksKeys whether this leader empties the keys when the failover withdraws the old master
 */
public record Round(
        RegisteredCluster cluster,
        Sample<ClusterView> sample,
        ClusterView probes,
        Roles roles,
        Attempt attempt,
        List<MasterEvidence> evidence,
        @Nullable Step startOfBlockedWrites,
        ReplicatedState state,
        boolean isMasterDead,
        boolean blanksKeys,
        Now now) {

    /** An applier that has applied nothing of its relay log for this long counts as blocked. */
    private static final Duration BLOCKED_APPLIER_DELAY = Duration.ofSeconds(2);

    /** Returns the actions that are due. */
    public List<Action> next() {
        attempt.resumeClock(now.monotonic());
        view().reachable().forEach(server -> attempt.recordProgress(server, sample.with(at(server))));
        List<Action> reconciling = roles.next();
        if (reconciling.stream().anyMatch(Action.CommitRoles.class::isInstance)) {
            return reconciling;
        }
        List<Action> actions = new ArrayList<>(reconciling);
        if (cluster.isDemoting()) {
            actions.addAll(reparent().isFailover() ? new Failover(this).next() : new Switchover(this).next());
        } else {
            actions.addAll(new Promotion(this).next(reconciling));
        }
        return actions.stream().distinct().toList();
    }

    Reparent reparent() {
        return Objects.requireNonNull(cluster.reparentOrNull());
    }

    DataLoss loss() {
        return DataLoss.of(evidence);
    }

    public ClusterView view() {
        return sample.value();
    }

    /** The plan of the running failover, by this round's reads. */
    FailoverPlan plan() {
        Request request = Request.of(reparent());
        Situation.Running stage = new Situation.Running(
                reparent(),
                attempt.elapsed(now.monotonic()),
                view().reachable().stream().filter(this::isApplierBlocked).collect(Collectors.toSet()));
        return FailoverPlan.of(
                new Situation(
                        cluster,
                        view(),
                        stage,
                        fence(),
                        // a master that only other nodes reach can have regained a vanished replica
                        isMasterDead || isReachable(reparent().from())
                                ? Situation.IgnoredReplicas.of(evidence, attempt.hasLocalReport)
                                : Situation.IgnoredReplicas.NONE,
                        loss(),
                        request.isAutomatic() ? attempt.observations : attempt.observations.onlyMarkers(),
                        now.millis()),
                request);
    }

    private boolean isApplierBlocked(HostPort server) {
        return attempt.stalledFor(server, sample.sent())
                .filter(stalled -> stalled.compareTo(BLOCKED_APPLIER_DELAY) >= 0 || hasTakenLongerThan(Attempt.TIMEOUT))
                .isPresent();
    }

    /** The earliest proof that the old master accepts no writes, unless a probe has contradicted it since. */
    Situation.Fence fence() {
        HostPort old = reparent().from();
        if (isReachable(old)) {
            boolean isReadOnly = !at(old).writable()
                    && !attempt.hasPrivilegedUsers
                    && attempt.errorOf(old).isEmpty()
                    && !probes.get(old).bypassesReadOnly();
            return isReadOnly ? new Situation.ReadOnly() : new Situation.Unfenced();
        }
        Moment moment = now.monotonic();
        Stream<Situation.Stopped> byHook = attempt.hooks().fencedAt(reparent(), moment).stream()
                .map(at -> new Situation.Stopped(moment.since(at).toMillis(), TimelineText.FENCED_BY_HOOK));
        Stream<Situation.Stopped> byPort = Stream.ofNullable(attempt.refusingSince)
                .map(at -> new Situation.Stopped(moment.since(at).toMillis(), TimelineText.portRefused(old)));
        return Stream.concat(byHook, byPort)
                .filter(stopped ->
                        loss().positions().stream().allMatch(seen -> seen.ageMillis() >= stopped.ageMillis()))
                .max(Comparator.comparingLong(Situation.Stopped::ageMillis))
                .map(Situation.Fence.class::cast)
                .orElse(new Situation.Unfenced());
    }

    List<HostPort> servers() {
        return cluster.servers();
    }

    boolean isReachable(HostPort server) {
        return view().isReachable(server);
    }

    ProbeResult at(HostPort server) {
        return view().get(server);
    }

    /**
     * Whether a failover has too few servers left for the semi-sync that its new master inherits. The count includes
     * that master, but no server that is diverged or out of service.
     *
     * @param roles under the new master
     */
    boolean lacksReplicasForAcks(RoleState roles) {
        int requiredAcks = reparent().baseline().semiSync().requiredAcks();
        return reparent().isFailover()
                && servers().stream()
                                .filter(server -> isReachable(server) || probes.isReachable(server))
                                .filter(server -> !roles.of(server).isDiverged() && !roles.isOutOfService(server))
                                .count()
                        <= requiredAcks;
    }

    /** The cooldown that begins if this automatic failover publishes a new master with these roles. */
    public long cooldownMillis(RoleState published) {
        return cluster.policy()
                .timing()
                .cooldownAfterFailoverMillis(
                        published.of(reparent().from()).hasUnrefutedNoLossProof(),
                        now.millis() - cluster.restrictions().lastFailoverAt());
    }

    boolean hasTakenLongerThan(Duration duration) {
        return attempt.elapsed(now.monotonic()).compareTo(duration) > 0;
    }

    Step step(Step.Type type, String text) {
        return new Step(now.millis(), type, text);
    }

    /**
     * The step that says whether and how the old master is fenced; valid once the pre-promote hook or the publication
     * is due.
     */
    public Step fencedStep() {
        return reparent().isFailover()
                ? new LossReport(this).fencedStep()
                : step(Step.Type.FENCED, TimelineText.readOnly(reparent().from()));
    }

    /**
     * When writes stopped, if neither a demotion nor an automatic failover has recorded that; empty if they continue.
     */
    public Optional<Step> startOfOutage() {
        HostPort old = reparent().from();
        if (reparent().isFailover() && startOfBlockedWrites != null) {
            return Optional.of(startOfBlockedWrites);
        } else if (reparent().isFailover() && !isReachable(old) && !probes.isReachable(old)) {
            return Optional.of(loss().startOfOutage(old, now.millis()));
        }
        return cluster.isWithdrawn() || (isReachable(old) && !at(old).writable())
                ? Optional.of(step(Step.Type.WRITES_ALREADY_STOPPED, TimelineText.outageFound(old)))
                : Optional.empty();
    }

    List<Action> rollBack(String cause) {
        return publish(reparent().from(), "aborted: " + cause, List.of(step(Step.Type.ABORTED, cause)));
    }

    List<Action> publish(HostPort master, String reason, List<Step> steps) {
        Publication publication = new Publication(this, master);
        boolean recordsOutcome =
                state.level() >= LossOutcome.LEVEL && !master.equals(reparent().from());
        return List.of(new Action.Publish(
                master,
                reason,
                steps,
                publication.roles(),
                hasOldMasterReturnedFor(master),
                recordsOutcome ? publication.outcome() : null));
    }

    /**
     * Whether the old master is back read-only, so that promoting this server loses nothing that keeping the old master
     * would not.
     */
    boolean hasOldMasterReturnedFor(HostPort candidate) {
        ProbeResult old = at(reparent().from());
        return old.isReachable() && !old.writable() && Replicas.contains(at(candidate), old);
    }
}
