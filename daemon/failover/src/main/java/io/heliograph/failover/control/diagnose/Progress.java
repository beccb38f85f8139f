package io.heliograph.failover.control.diagnose;

import io.heliograph.command.failover.ServerState;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.probe.ProbeScheduler;
import io.heliograph.failover.control.step.CommitBudget;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Priority;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.failover.roles.VanishedReplicas;
import io.heliograph.failover.status.Diagnosis;
import io.heliograph.failover.status.Transitions;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the monitoring rounds remember of one cluster, and when it needs the next. */
final class Progress {

    /** How long all rounds must agree before the publication. The new master must have been probed again meanwhile. */
    static final Duration AGREEMENT_PERIOD = Duration.ofMillis(300);

    /** After a publication, a cluster is not diagnosed for this long. */
    private static final Duration SETTLING = Duration.ofMillis(700);

    /** The same while the nodes have not probed all servers. */
    static final Duration MAX_SETTLING = Duration.ofSeconds(10);

    /** After this time without a change, a cluster with a condition is compared less often. */
    static final Duration STABLE_AFTER = Duration.ofSeconds(30);

    private static final Duration STABLE_INTERVAL = Duration.ofSeconds(2);

    /** The same for a condition that can last for months. */
    static final Duration WARNING_INTERVAL = Duration.ofMinutes(2);

    /** A cluster that has changed, or may need a failover, goes before the routine at most this often. */
    private static final Duration CHANGED_INTERVAL = Duration.ofSeconds(1);

    /**
     * For a failover that is about to leave the queue. Must stay below the time for which {@code FailureDetector}
     * trusts a round.
     */
    private static final Duration QUEUED_INTERVAL = Duration.ofSeconds(3);

    /** Longer than the default failover delay and stall timeout. A longer delay needs a second examination. */
    static final Duration EXAMINATION_TIME = Duration.ofSeconds(4);

    private final Context context;
    private final ProbeScheduler probes;

    RegisteredCluster cluster;
    Diagnosis diagnosis = Diagnosis.NONE;
    final Transitions transitions = new Transitions();

    /** Since when all rounds have agreed on the proposal. */
    Moment proposedAt;
    /** When this node first saw the revision: earlier probes belong to another master. */
    Moment revisedAt;
    /** When this node first saw that the current master is withdrawn. */
    Moment withdrawnAt;
    /** When this node first saw the running demotion. */
    Moment demotingSince;

    /** When a server, a failover tool or the operator last changed something. */
    Moment changedAt;

    Moment comparedAt;
    /** Since when each comparison has lacked a fresh probe of some server; null if the last one had them all. */
    @Nullable
    Moment incompleteSince;

    /** The rounds that had evidence about this {@link #isSuspect suspect}. */
    final Streak examination = new Streak();

    /** When an {@link #examination} last ended without a failover; null for never. */
    @Nullable
    Moment examinationEndedAt;

    Streak masterDead = new Streak();
    /** The start of the last {@link #masterDead}; outlasts the withdrawal of the master. */
    @Nullable
    Moment lostAt;
    /** See {@link Report#named}. */
    Set<HostPort> reported = Set.of();

    boolean hadQuorum = true;
    /** Whether each server has been probed at least once. */
    boolean hasProbedAll;
    /** Whether the Raft log has the known servers' GTID sets from when the master died. */
    boolean isRemembered;
    /** Whether a node sees a fault or an unpublished change, or no majority of the nodes has a login. */
    boolean isDifferent;

    /** See {@link KnownServers#hasLeavingServer} and {@link VanishedReplicas#needsRounds}. */
    boolean needsFrequentRounds;

    /**
     * Whether the diagnosis may be out of date: a node has seen an unpublished change since, a round without a
     * quorum has ended the proposal, or the probes for a waiting failover were too old.
     */
    boolean isOutdated;

    boolean isCommitting;

    /** Only for the known servers: no publication waits for it. */
    final CommitBudget commits = new CommitBudget();

    Progress(Context context, ProbeScheduler probes, RegisteredCluster cluster) {
        this.context = context;
        this.probes = probes;
        this.cluster = cluster;
        proposedAt = revisedAt = withdrawnAt = demotingSince = changedAt = incompleteSince = context.moment();
        comparedAt = context.moment().plus(WARNING_INTERVAL.negated());
    }

    boolean hasProposal() {
        return diagnosis.detection().masterOrNull() != null;
    }

    /** The silence of such a replica is no fault, but the rounds must still measure it. */
    private boolean hasSemiSyncReplicaInMaintenance() {
        return cluster.restrictions().pauses().stream()
                .filter(pause -> pause.until() > context.now().millis())
                .flatMap(pause -> Stream.ofNullable(pause.server()))
                .map(cluster.roles()::of)
                .anyMatch(ServerState::isInSetOrVanished);
    }

    /** Whether the keys of a restored cluster wait for a probe of its master. */
    boolean awaitsVerification() {
        return context.state().clusters().isUnverified(cluster.alias());
    }

    boolean isDue() {
        boolean isSettled = !isDifferent
                && !awaitsVerification()
                && !hasSemiSyncReplicaInMaintenance()
                && diagnosis.isHealthy()
                && cluster.roles().all(ServerState::isDiverged).isEmpty();
        if (isSettled || isCommitting || context.isWithin(SETTLING, revisedAt)) {
            return false;
        } else if (isOutdated) {
            return true;
        }
        Condition condition = diagnosis.detection().condition();
        // a replica can be off for months, but a master can be waiting for the nodes
        boolean isUrgent = hasProposal()
                || cluster.isDemoting()
                || needsFrequentRounds
                || (context.isLeader() && isSuspect())
                || condition == Condition.NO_QUORUM
                || diagnosis.isCritical();
        if (context.isWithin(STABLE_AFTER, changedAt)) {
            // without a new probe, the diagnosis would stay the same
            return isUrgent
                    || !comparedAt.isAfter(changedAt)
                    || !context.isWithin(probes.resultInterval(cluster.alias()), comparedAt);
        }
        return !context.isWithin(isUrgent ? STABLE_INTERVAL : WARNING_INTERVAL, comparedAt);
    }

    /** Whether its reparent is blocked, or its master is down and its automatic failover is not queued yet. */
    boolean isSuspect() {
        if (cluster.isDemoting()) {
            return Objects.requireNonNull(cluster.reparentOrNull()).progress().waitingFor() != null;
        }
        return cluster.policy().isAutomatic()
                && probes.isMasterDown(cluster)
                && !context.failovers().isWaiting(cluster.alias());
    }

    /** Sends a suspect to the back of the line when the rounds have had the time to make its failover due. */
    void noteExamination(Sample<?> round) {
        examination.observe(round, isSuspect());
        if (!examination.holds()) {
            examinationEndedAt = null;
        } else if (examination.heldFor(EXAMINATION_TIME)) {
            examinationEndedAt = context.moment();
            examination.observe(round, false);
        }
    }

    /** @param isNext whether it is among the clusters that all nodes probe first */
    Priority priority(boolean isNext) {
        if (!reported.isEmpty()) {
            return Priority.RUNNING;
        } else if (hasProposal()) {
            return context.isWithin(AGREEMENT_PERIOD, proposedAt) ? Priority.ROUTINE : Priority.DUE;
        } else if (context.failovers().isWaiting(cluster.alias())) {
            Duration interval = isOutdated ? CHANGED_INTERVAL : QUEUED_INTERVAL;
            return isNext && !context.isWithin(interval, comparedAt) ? Priority.DUE : Priority.ROUTINE;
        }
        boolean mayFailOver = (cluster.isDemoting() && context.isLeader())
                || (cluster.policy().isAutomatic() && diagnosis.isCritical() && context.waitingFailovers() == 0);
        if (context.isWithin(CHANGED_INTERVAL, comparedAt)) {
            return Priority.ROUTINE;
        }
        return isNext ? Priority.DUE : mayFailOver || isOutdated ? Priority.MASTER_PROBE : Priority.ROUTINE;
    }

    /** Discards what earlier rounds have counted. */
    void restart() {
        diagnosis = diagnosis.withoutProposal();
        masterDead = new Streak();
        isRemembered = false;
    }

    void set(Diagnosis next) {
        if (next.detection().condition() != diagnosis.detection().condition()
                || next.ofReplicas().size() != diagnosis.ofReplicas().size()) {
            changedAt = context.moment();
        }
        if (!next.detection().newMaster().equals(diagnosis.detection().newMaster())) {
            proposedAt = context.moment();
        }
        diagnosis = next;
    }
}
