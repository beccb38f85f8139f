package io.heliograph.daemon.ha.status;

import io.heliograph.command.Monitoring;
import io.heliograph.command.ServerState;
import io.heliograph.daemon.db.Prerequisite;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.ServerStatus.BlockedWrites.Cause;
import io.heliograph.daemon.ha.detect.ClusterHealth;
import io.heliograph.daemon.ha.detect.PromotionDetector.Detection;
import io.heliograph.daemon.ha.explain.Advice;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.ha.explain.SchemaText;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.plan.FailoverPlan;
import io.heliograph.daemon.ha.roles.RejoinCheck;
import io.heliograph.daemon.ha.topology.KnownServers;
import io.heliograph.daemon.ha.topology.Prerequisites;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the probes of all nodes show about a cluster. {@link Conditions} adds what the log and the readiness know.
 *
 * @param detection who the master is, and its condition
 * @param master the master that was published at the time; null if that does not matter
 * @param ofMaster the detection's condition, with advice; null if it has none, or only repeats one of the replicas
 * @param ofReplicas the faults of the other servers, in the cluster's order
 * @param inTransition see {@link Transitions}
 * @param isMasterCutOffFromNode whether a node has lost the master, and another node has reached it since
 */
public record Diagnosis(
        Detection detection,
        @Nullable HostPort master,
        @Nullable ActiveCondition ofMaster,
        List<ActiveCondition> ofReplicas,
        Set<HostPort> inTransition,
        boolean isMasterCutOffFromNode) {

    public static final Diagnosis NONE =
            new Diagnosis(Detection.keep(Condition.NONE), null, null, List.of(), Set.of(), false);

    /** Whether the master is as published, and no server has a fault or is in transition. */
    public boolean isHealthy() {
        return detection.equals(NONE.detection)
                && ofReplicas.isEmpty()
                && inTransition.isEmpty()
                && !isMasterCutOffFromNode;
    }

    /** The same diagnosis without a new master. */
    public Diagnosis withoutProposal() {
        return new Diagnosis(
                new Detection(null, detection.condition(), detection.detail(), detection.server()),
                master,
                ofMaster,
                ofReplicas,
                inTransition,
                isMasterCutOffFromNode);
    }

    // ---- without probes

    /** A condition that no probe has revealed. */
    public static Diagnosis of(RegisteredCluster cluster, Condition condition) {
        Detection detection = Detection.keep(condition);
        HostPort master = cluster.master().address();
        ActiveCondition shown = condition == Condition.NONE
                ? null
                : shown(detection, Advice.text(condition, cluster.alias(), master), "");
        return new Diagnosis(detection, master, shown, List.of(), Set.of(), false);
    }

    /** For a cluster with a running reparent. */
    public static Diagnosis running(RegisteredCluster cluster) {
        boolean isFailover = Objects.requireNonNull(cluster.reparentOrNull()).isFailover();
        return of(cluster, isFailover ? Condition.FAILOVER_RUNNING : Condition.SWITCHOVER_RUNNING);
    }

    private static ActiveCondition shown(Detection detection, String advice, String command) {
        return new ActiveCondition(
                detection.condition(), detection.server(), detection.description() + ": " + advice, command);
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
            RegisteredCluster cluster, Detection seen, ClusterView view, Diagnosis before, long millis) {
        HostPort master = cluster.master().address();
        Detection detection = seen.condition() == Condition.DEAD_MASTER && cluster.isInMaintenance(master, millis)
                ? new Detection(
                        seen.masterOrNull(),
                        Condition.MASTER_IN_MAINTENANCE,
                        ConditionText.masterInMaintenance(
                                Blocker.until(cluster.restrictions().pausedUntil(master))))
                : seen;
        // diagnose replicas only if the master is monitored and stays: their faults are relative to it
        boolean isComparable =
                detection.masterOrNull() == null && detection.condition() != Condition.MASTER_UNMONITORED;
        List<ActiveCondition> ofReplicas = new ArrayList<>();
        if (isComparable) {
            Candidates candidates = Candidates.forSwitchover(cluster, view, millis);
            // the usual advice could demote or erase the real master
            Function<Detection, ActiveCondition> withAdvice = detection.condition() == Condition.UNCONFIRMED_MASTER
                    ? fault -> shown(fault, Advice.PUBLISH_FIRST, "")
                    : fault -> explain(cluster, fault, view, millis);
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
        boolean isSilent = detection.condition() == Condition.NONE
                // each replica has this condition by itself, unless it is in maintenance
                || detection.condition() == Condition.REPLICA_PROBE_FAILED
                || (detection.server() == null
                        && ofReplicas.stream().anyMatch(each -> each.kind() == detection.condition()));
        ActiveCondition ofMaster = isSilent ? null : explain(cluster, detection, view, millis);
        if (ofMaster != null
                && ofMaster.kind() == Condition.WRITES_BLOCKED
                && awaitsAck(view.get(master).server())) {
            // a summary shows only this condition, which is the most severe
            ofMaster = ofMaster.withMessage(ConditionText.afterFaultsOfReplicas(ofReplicas, ofMaster.message()));
        }
        return new Diagnosis(detection, master, ofMaster, List.copyOf(ofReplicas), Set.of(), false);
    }

    private static boolean awaitsAck(ServerStatus master) {
        return Optional.ofNullable(master.blockedWrites())
                .filter(blocked -> blocked.cause() == Cause.SEMI_SYNC_ACK)
                .isPresent();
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
            return Optional.of(
                    new ActiveCondition(Condition.SPLIT_BRAIN, server, ConditionText.bypassesReadOnly(server), "")
                            .withSeverity(Severity.CRITICAL));
        }
        return ClusterHealth.ofOtherWritable(server, cluster.master().address(), view)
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

    private static ActiveCondition explain(
            RegisteredCluster cluster, Detection detection, ClusterView view, long millis) {
        String alias = cluster.alias();
        List<HostPort> servers = cluster.servers();
        HostPort server =
                Objects.requireNonNullElse(detection.server(), cluster.master().address());
        Condition condition = detection.condition();
        if (detection.server() != null && !servers.contains(server)) {
            // suggest the history: the operator should see who published this server before the nodes log in to it
            ActiveCondition unmonitored =
                    shown(detection, Advice.text(Condition.MASTER_UNMONITORED, alias, server), Commands.history(alias));
            boolean leadsAway =
                    condition == Condition.MASTER_UNMONITORED && view.results().anyMatch(ProbeResult::writable);
            return leadsAway ? unmonitored.withSeverity(Severity.CRITICAL) : unmonitored;
        }
        if (condition == Condition.UNCONFIRMED_PROMOTION
                && cluster.roles().of(server).isIncomplete()) {
            // a restored group may not know that its rebuild has finished
            return shown(detection, Advice.acceptBeforePublish(alias, server), "");
        }
        if (isUnfilled(cluster, server, view)) {
            return shown(detection, Advice.fill(alias, server), command(cluster, condition, server, view, millis));
        }
        if (mayNeedOnlyRejoin(cluster, condition, server, view)
                && !cluster.roles().of(server).needsPurged()
                && cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL
                && RejoinCheck.blocker(cluster, view, server).isEmpty()) {
            return explainRejoin(cluster, detection, server, view);
        }
        String skipsStart = view.get(server).server().findings().get(Prerequisite.REPLICATION_AT_STARTUP);
        if (condition == Condition.REPLICATION_STOPPED
                && skipsStart != null
                && !Replicas.isReceiverStarted(view.get(server))
                && !Replicas.isApplierRunning(view.get(server))) {
            boolean canRejoin = !cluster.roles().of(server).mustRejoin()
                    && RejoinCheck.blocker(cluster, view, server).isEmpty();
            return shown(
                    detection, Advice.startAfterRestart(skipsStart), canRejoin ? Commands.rejoin(alias, server) : "");
        }
        if (condition == Condition.UNREACHABLE_MASTER
                && KnownServers.isMasterDead(server, KnownServers.knownFromLog(cluster), view)) {
            return shown(
                    detection,
                    ConditionText.DEATH_UNCONFIRMED,
                    command(cluster, Condition.DEAD_MASTER, server, view, millis));
        }
        Blocker ofResuming = condition == Condition.MASTER_READ_ONLY
                ? FailoverPlan.blockerOfResuming(cluster, view).orElse(null)
                : null;
        if (ofResuming != null) {
            HostPort holder = Objects.requireNonNull(ofResuming.server());
            return shown(
                    detection,
                    holder.equals(server) ? Advice.promoteAfterPossibleLoss(server) : Advice.promoteInstead(holder),
                    ofResuming.command());
        }
        String advice = Advice.text(condition, alias, server);
        if (condition == Condition.ERRANT_TRANSACTIONS) {
            advice = new Prerequisites(cluster, view)
                            .memoryTablesAfterRebuildOf(server)
                            .map(SchemaText::andOnlyThen)
                            .orElse("")
                    + advice;
        }
        if ((condition == Condition.DEAD_REPLICA || condition == Condition.ERRANT_TRANSACTIONS)
                && servers.size() <= 2) {
            advice += ConditionText.NEEDS_REPLACEMENT;
        }
        return shown(detection, advice, command(cluster, condition, server, view, millis));
    }

    /** Whether a server has no source, or was left with an earlier master. */
    private static boolean mayNeedOnlyRejoin(
            RegisteredCluster cluster, Condition condition, HostPort server, ClusterView view) {
        return view.isReachable(server)
                && !Replicas.isDownstreamOf(server, cluster.master().address(), view)
                && (condition == Condition.REPLICATION_STOPPED || condition == Condition.ERRANT_TRANSACTIONS)
                // the view lacks the relay log, in which a diverged replica can have its errant transactions
                && (view.get(server).source() == null
                        || !cluster.roles().of(server).isDiverged());
    }

    /**
     * Whether a server is new beside a master that has data. It must not be published, and a rejoin would replay the
     * master's whole history.
     */
    private static boolean isUnfilled(RegisteredCluster cluster, HostPort server, ClusterView view) {
        ProbeResult master = view.get(cluster.master().address());
        return cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL
                && view.isReachable(server)
                && view.get(server).source() == null
                && view.get(server).server().executed().isEmpty()
                && !cluster.roles().of(server).mustRejoin()
                && master.writable()
                && !master.server().executed().isEmpty();
    }

    private static String command(
            RegisteredCluster cluster, Condition condition, HostPort server, ClusterView view, long millis) {
        String alias = cluster.alias();
        ServerStatus status = view.get(server).server();
        boolean isMySql = cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL;
        String usual = isMySql ? Advice.command(condition, alias, server) : "";
        return switch (condition) {
            case WRITES_BLOCKED -> restoreAcks(cluster, view, millis).orElseGet(() -> unblock(cluster, server, status));
            case DEAD_MASTER, STALE_WRITABLE_SERVER -> isMySql
                    ? usual
                    : Candidates.forSwitchover(cluster, view, millis).eligible().stream()
                            .findFirst()
                            .map(Commands::promoteStandby)
                            .orElse("");
            case UNCONFIRMED_PROMOTION -> Commands.publish(cluster, server);
            case MASTER_IN_MAINTENANCE -> Commands.endMaintenance(server);
                // after an abort or a restore, the published master can still be a replica
            case MASTER_READ_ONLY -> isMySql && !status.sources().isEmpty()
                    ? Commands.detachAndMakeWritable(server)
                    : usual;

            default -> usual;
        };
    }

    /** A command that gives the waiting commits a replica, and so keeps the cluster protected. */
    private static Optional<String> restoreAcks(RegisteredCluster cluster, ClusterView view, long millis) {
        HostPort master = cluster.master().address();
        return cluster.policy().semiSync().servers().stream()
                .filter(server -> awaitsAck(view.get(master).server()))
                .filter(server -> view.get(server).receiving()
                        && cluster.isInMaintenance(server, millis)
                        && !cluster.roles().of(server).isInSemiSyncSet())
                .findFirst()
                .map(Commands::endMaintenance);
    }

    private static String unblock(RegisteredCluster cluster, HostPort master, ServerStatus status) {
        if (!awaitsAck(status)) {
            return Commands.failover(cluster.alias());
        }
        return cluster.policy().isStrict() && cluster.policy().isLossless()
                ? Commands.configure(cluster.alias(), "--no-strict")
                : Commands.disableSemiSync(master, status);
    }

    /** For a server that does not replicate, and whose GTID set allows it to rejoin. */
    private static ActiveCondition explainRejoin(
            RegisteredCluster cluster, Detection detection, HostPort server, ClusterView view) {
        Map<HostPort, ServerStatus> statuses = view.reachable().stream()
                .collect(Collectors.toMap(each -> each, each -> view.get(each).server()));
        if (Replicas.hasChangedIdentity(cluster, server, statuses)) {
            return shown(detection, Advice.acceptBeforeRejoin(cluster.alias(), server), "");
        }
        return cluster.roles().of(server).mustRejoin()
                ? shown(detection, Advice.REJOIN_IS_PENDING, "")
                : shown(detection, Advice.rejoin(cluster.alias(), server), Commands.rejoin(cluster.alias(), server));
    }
}
