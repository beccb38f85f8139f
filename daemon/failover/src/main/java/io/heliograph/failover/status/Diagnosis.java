package io.heliograph.failover.status;

import io.heliograph.command.failover.ServerState;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.core.condition.Impact;
import io.heliograph.failover.detect.ClusterHealth;
import io.heliograph.failover.detect.PromotionDetector.Detection;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the probes of all nodes show about a cluster. {@link Conditions} adds what the log and the readiness know.
 *
 * @param detection who the master is, and its condition
 * @param master the master that was published at the time; null if that does not matter
 * @param ofMaster the detection's condition, with advice; null if it has none
 * @param ofReplicas the faults of the other servers, in the cluster's order
 * @param inTransition see {@link Transitions}
 * @param isMasterCutOffFromNode whether a node has lost the master, and another node has reached it since
 * @param isReadOnlyMasterLossless whether the master is read-only, and {@link FailoverPlan#isLosslessAsMaster}
 */
public record Diagnosis(
        Detection detection,
        @Nullable HostPort master,
        @Nullable ActiveCondition ofMaster,
        List<ActiveCondition> ofReplicas,
        Set<HostPort> inTransition,
        boolean isMasterCutOffFromNode,
        boolean isReadOnlyMasterLossless) {

    public static final Diagnosis NONE =
            new Diagnosis(Detection.keep(Condition.NONE), null, null, List.of(), Set.of(), false, false);

    /** Whether the master is as published, and no server has a fault or is in transition. */
    public boolean isHealthy() {
        return detection.equals(NONE.detection)
                && ofReplicas.isEmpty()
                && inTransition.isEmpty()
                && !isMasterCutOffFromNode;
    }

    /** Whether the condition of the master is critical. */
    public boolean isCritical() {
        return ofMaster != null && ofMaster.severity() == Severity.CRITICAL;
    }

    /** The same diagnosis without a new master. */
    public Diagnosis withoutProposal() {
        return new Diagnosis(
                new Detection(null, detection.condition(), detection.detail(), detection.server()),
                master,
                ofMaster,
                ofReplicas,
                inTransition,
                isMasterCutOffFromNode,
                isReadOnlyMasterLossless);
    }

    // ---- without probes

    /** For {@link Condition#NONE} and {@link Condition#NO_QUORUM}, which no probe reveals. */
    public static Diagnosis of(RegisteredCluster cluster, Condition condition) {
        return withoutProbes(cluster, Detection.keep(condition), Advice.START_NODES);
    }

    private static Diagnosis withoutProbes(RegisteredCluster cluster, Detection detection, Remedy remedy) {
        ActiveCondition shown = detection.condition() == Condition.NONE
                ? null
                : ActiveCondition.of(detection.condition(), detection.description(), remedy);
        return new Diagnosis(detection, cluster.master().address(), shown, List.of(), Set.of(), false, false);
    }

    /** For a cluster with a running reparent. */
    public static Diagnosis running(RegisteredCluster cluster) {
        boolean isFailover = Objects.requireNonNull(cluster.reparentOrNull()).isFailover();
        return withoutProbes(
                cluster,
                new Detection(null, Condition.OPERATION_RUNNING, ConditionText.reparentRunning(isFailover)),
                Advice.WAIT);
    }

    // ---- from the probes

    /**
     * Adds the faults of the replicas, advice and commands to a detection.
     *
     * @param before the last diagnosis. A replica's fault ends only when a newer probe contradicts it, which in a
     *     stable cluster can be late
     * @param millis the wall clock, in milliseconds since 1970
     */
    public static Diagnosis of(
            RegisteredCluster cluster, Detection detection, ClusterView view, Diagnosis before, long millis) {
        HostPort master = cluster.master().address();
        Remedies remedies = new Remedies(cluster, view, millis);
        // diagnose replicas only if the master is monitored and stays: their faults are relative to it
        boolean isComparable =
                detection.masterOrNull() == null && detection.condition() != Condition.MASTER_UNMONITORED;
        List<ActiveCondition> ofReplicas = new ArrayList<>();
        if (isComparable) {
            Candidates candidates = Candidates.forSwitchover(cluster, view, millis);
            // the usual advice could demote or erase the real master
            Function<Detection, ActiveCondition> withAdvice = fault -> detection.awaitsConfirmation()
                    ? remedies.explain(fault).withRemedy(Advice.MASTER_FIRST)
                    : remedies.explain(fault);
            for (HostPort server : cluster.servers()) {
                boolean isLate = view.get(server).state() == ProbeResult.State.NOT_PROBED
                        && !view.isSecondAddress(server)
                        && master.equals(before.master)
                        && !cluster.isInMaintenance(server, millis);
                (isLate ? before.faultOf(server) : faultOf(server, cluster, view, candidates, withAdvice))
                        .filter(fault -> !server.equals(detection.server()))
                        .ifPresent(ofReplicas::add);
            }
        }
        ActiveCondition ofMaster =
                detection.condition() == Condition.NONE ? null : remedies.explainConclusion(detection, ofReplicas);
        boolean isLossless = ofMaster != null
                && ofMaster.kind() == Condition.MASTER_READ_ONLY
                && FailoverPlan.isLosslessAsMaster(cluster, view, master);
        return new Diagnosis(detection, master, ofMaster, List.copyOf(ofReplicas), Set.of(), false, isLossless);
    }

    private Optional<ActiveCondition> faultOf(HostPort server) {
        return ofReplicas.stream().filter(each -> server.equals(each.server())).findFirst();
    }

    private static Optional<ActiveCondition> faultOf(
            HostPort server,
            RegisteredCluster cluster,
            ClusterView view,
            Candidates candidates,
            Function<Detection, ActiveCondition> withAdvice) {
        boolean isFormerMaster = cluster.roles().of(server).isReplaced();
        if (isFormerMaster && view.get(server).bypassesReadOnly()) {
            return Optional.of(new ActiveCondition(
                            Condition.SPLIT_BRAIN, server, ConditionText.bypassesReadOnly(server), Advice.REVOKE_BYPASS)
                    .withImpact(Impact.WRITES_LOST));
        }
        return ClusterHealth.ofOtherWritable(server, cluster.master().address(), cluster.roles(), view)
                .or(() -> divergedAndUnreachable(server, cluster, view))
                .or(() -> candidates
                        .faultOf(server)
                        .map(fault -> new Detection(
                                null,
                                fault.condition(),
                                ConditionText.faultOf(server, isFormerMaster, fault.blocker()),
                                server)))
                .map(withAdvice);
    }

    /** Starting a diverged old master does not help, so its verdict is shown even while it is down. */
    private static Optional<Detection> divergedAndUnreachable(
            HostPort server, RegisteredCluster cluster, ClusterView view) {
        ServerState recorded = cluster.roles().of(server);
        return recorded.isDiverged() && recorded.isReplaced() && !view.isReachable(server)
                ? Optional.of(
                        new Detection(null, Condition.ERRANT_TRANSACTIONS, ConditionText.notRejoined(server), server))
                : Optional.empty();
    }
}
