package io.heliograph.daemon.ha.reparent;

import io.heliograph.command.Reparent;
import io.heliograph.command.Step;
import io.heliograph.daemon.ha.explain.TimelineText;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Now;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.plan.Action;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.plan.Request;
import io.heliograph.daemon.ha.roles.Roles;
import io.heliograph.daemon.ha.topology.DataLoss;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The input of the rules for one round of a running reparent. Every action is idempotent, and the phase is in the log,
 * so that a new leader resumes where the previous one stopped.
 *
 * @param sample the servers, each read on the connection that holds its lock
 * @param probes this node's periodic probes
 * @param roles the reconciler, for the same reads
 * @param loss what is known about the last writes of the old master
 * @param isMasterDead whether the last monitoring round of the nodes has found the published master dead
 */
public record Round(
        RegisteredCluster cluster,
        Sample<ClusterView> sample,
        ClusterView probes,
        Roles roles,
        Attempt attempt,
        DataLoss loss,
        ReplicatedState state,
        boolean isMasterDead,
        Now now) {

    /** Returns the actions that are due. */
    public List<Action> next() {
        attempt.resumeClock(now.monotonic());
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

    ClusterView view() {
        return sample.value();
    }

    /** The replicas as the request that began the reparent sees them. */
    Candidates candidates() {
        Request request = Request.of(reparent());
        return Candidates.forRequest(
                cluster,
                view(),
                request,
                request.isAutomatic() ? attempt.observations : Candidates.Observations.NONE,
                now.millis());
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

    List<Action> rollBack(String cause) {
        return publish(reparent().from(), "aborted: " + cause, List.of(step(Step.Type.ABORTED, cause)));
    }

    List<Action> publish(HostPort master, String reason, List<Step> steps) {
        return List.of(new Action.Publish(
                master, reason, steps, Publication.of(this, master), hasOldMasterReturnedFor(master)));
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
