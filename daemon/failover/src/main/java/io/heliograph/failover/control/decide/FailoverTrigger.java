package io.heliograph.failover.control.decide;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Reparent.Fact;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.reparent.Assessment;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decides whether an automatic failover is due, and with which baseline. It has no side effects. */
final class FailoverTrigger {

    /**
     * What the {@link FailureDetector} knows about the master.
     *
     * @param hasFailed whether a recent round shows that the master has been dead for long enough
     * @param isStalled whether it has failed because its disk has stalled
     * @param hasRound whether any monitoring round has evaluated this master
     * @param lastWritable see {@link FailureDetector#lastWritable()}
     * @param startOfBlockedWrites see {@link FailureDetector#startOfBlockedWrites}
     */
    record Findings(
            boolean hasFailed,
            boolean isStalled,
            boolean hasRound,
            @Nullable ServerStatus lastWritable,
            @Nullable Step startOfBlockedWrites) {}

    private final RegisteredCluster cluster;
    private final ClusterView view;
    private final Findings findings;
    private final Supplier<Assessment> assessor;
    private final Now now;

    /** @param assessor called only for a failed or read-only master, because an assessment is expensive */
    FailoverTrigger(
            RegisteredCluster cluster, ClusterView view, Findings findings, Supplier<Assessment> assessor, Now now) {
        this.cluster = cluster;
        this.view = view;
        this.findings = findings;
        this.assessor = assessor;
        this.now = now;
    }

    /**
     * Returns the automatic failover that is due: of a dead master, if the cluster is ready, or of a restarted one to
     * itself.
     */
    Optional<Reparent> due() {
        ProbeResult probe = view.get(cluster.master().address());
        boolean isReachable = probe.isReachable();
        // until its first round, a node that has just started cannot tell what a restarted master has lost
        boolean isReadOnly = !probe.writable() && phase() != Reparent.Phase.PROMOTING && findings.hasRound();
        if (!cluster.policy().isAutomatic() || !(isReachable ? isReadOnly : findings.hasFailed())) {
            return Optional.empty();
        } else if (cluster.isDemoting()) {
            return isReachable ? Optional.empty() : insteadOfRepromotion();
        }
        return isReachable ? ofRestartedMaster(probe) : ofDeadMaster();
    }

    private Optional<Reparent> ofRestartedMaster(ProbeResult probe) {
        HostPort master = cluster.master().address();
        Assessment assessment = assessor.get();
        // the samples of a master are those in which it was writable
        List<Step> outage = assessment.loss().positions().stream()
                .limit(1)
                .map(last -> new Step(
                        now.millis() - last.ageMillis(), Step.Type.WRITES_STOPPED, master + " was last seen writable"))
                .map(this::orStartOfBlockedWrites)
                .toList();
        FailoverPlan plan = assessment.planOfRestart();
        boolean mayHaveLostCommits = plan.isMasterAbandoned();
        // a replica replaces such a master, and must be proven to be within the maximum data loss
        Optional<GtidSet> minimum = mayHaveLostCommits && cluster.policy().isAsynchronous()
                ? assessment.loss().minimum(cluster.policy().maxDataLossMillis())
                : Optional.of(probe.server().position());
        String cause =
                "the master " + (mayHaveLostCommits ? ServerClauses.MAY_HAVE_LOST_COMMITS : "restarted read-only");
        return assessment.mayRepromoteMaster()
                        && !(mayHaveLostCommits && isHeldByAbort())
                        && minimum.isPresent()
                        && plan.blockers().isEmpty()
                ? Optional.of(automatic(minimum.get(), cause).with(outage).with(Fact.REPROMOTION))
                : Optional.empty();
    }

    /** Whether the operator has aborted the replacement of this master, and the cooldown of that abort lasts. */
    private boolean isHeldByAbort() {
        Reparent last = cluster.reparentOrNull();
        return last != null
                && last.isFailover()
                && last.to().equals(last.from())
                && cluster.restrictions().cooldownUntil() > now.millis()
                && last.timeline().stream().anyMatch(step -> step.event() == Step.Event.ABORTED_BY_CALLER);
    }

    private Optional<Reparent> ofDeadMaster() {
        HostPort master = cluster.master().address();
        Assessment assessment = assessor.get();
        if (!(assessment.readiness() instanceof Readiness.Ready)) {
            return Optional.empty();
        }
        DataLoss loss = assessment.loss();
        GtidSet minimum = loss.minimum(cluster.policy().maxDataLossMillis()).orElse(GtidSet.NONE);
        return Optional.of(
                automatic(minimum, findings.isStalled() ? "the master's disk stalled" : "the master did not respond")
                        .with(List.of(orStartOfBlockedWrites(loss.startOfOutage(master, now.millis())))));
    }

    private Step orStartOfBlockedWrites(Step death) {
        return Objects.requireNonNullElse(findings.startOfBlockedWrites(), death);
    }

    /**
     * For a master that has died while it was being made writable. The baseline stays, because the receivers may be
     * stopped by now.
     */
    private Optional<Reparent> insteadOfRepromotion() {
        Assessment assessment = assessor.get();
        return Optional.ofNullable(cluster.reparentOrNull())
                .filter(running -> running.has(Fact.REPROMOTION)
                        && !assessment.isHeldByLimit()
                        && assessment.pausedUntil() <= now.millis())
                .map(running -> Reparent.of(
                        running.kind(),
                        running.from(),
                        running.from(),
                        running.baseline(),
                        "automatic failover: the master failed again"));
    }

    private Reparent automatic(GtidSet minimum, String cause) {
        HostPort master = cluster.master().address();
        boolean isAsynchronous = cluster.policy().maxDataLossMillis() > 0;
        String minimumGtids = isAsynchronous ? minimum.toString() : "";

        return Reparent.of(
                Reparent.Kind.AUTOMATIC_FAILOVER,
                master,
                master,
                new Reparent.Baseline(
                        isAsynchronous ? Replicas.semiSync(cluster, view, semiSyncSource()) : cluster.semiSync(),
                        isAsynchronous,
                        List.of(),
                        Replicas.runningReceivers(cluster, view),
                        Replicas.runningAppliers(cluster, view),
                        minimumGtids),
                "automatic failover: " + cause);
    }

    /**
     * The status with the master's semi-sync settings, or a replica's if this node has never seen it writable; null
     * without semi-sync.
     */
    private @Nullable ServerStatus semiSyncSource() {
        ServerStatus master = findings.lastWritable();
        if (master != null) {
            return master.isSemiSyncMaster() ? master : null;
        }
        return view.results()
                .map(ProbeResult::server)
                .filter(ServerStatus::isSemiSyncReplica)
                .findFirst()
                .orElse(null);
    }

    private Reparent.Phase phase() {
        Reparent reparent = cluster.reparentOrNull();
        return reparent == null ? Reparent.Phase.DONE : reparent.phase();
    }
}
