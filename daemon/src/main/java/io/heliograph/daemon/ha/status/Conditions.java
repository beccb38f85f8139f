package io.heliograph.daemon.ha.status;

import io.heliograph.command.Rebuild;
import io.heliograph.command.Reparent;
import io.heliograph.command.RoleState;
import io.heliograph.command.ServerState;
import io.heliograph.daemon.ha.explain.Advice;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.ha.explain.RebuildText;
import io.heliograph.daemon.ha.explain.SchemaText;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.rebuild.AutoRebuild;
import io.heliograph.daemon.ha.topology.Prerequisites;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists all that is wrong with a cluster, causes before their consequences: the faults of the replicas, the condition
 * of the master, the loss of redundancy, why there would be no automatic failover, and last a pause or cooldown. No
 * entry hides another. The intermediate states of the leader's own changes are not listed; see {@link Transitions}.
 *
 * @param diagnosis what the probes of all nodes show
 * @param readiness null if this node has none
 * @param handicaps what would keep an automatic failover from finishing its work, without keeping it from starting
 * @param fullServers see {@link ConnectionUsage#conditions}
 * @param unmetPrerequisites see {@link Prerequisites#conditions}
 * @param demotionAge time since the running switchover or failover began
 */
public record Conditions(
        RegisteredCluster cluster,
        Diagnosis diagnosis,
        @Nullable Readiness readiness,
        List<Blocker> handicaps,
        List<ActiveCondition> fullServers,
        List<ActiveCondition> unmetPrerequisites,
        Duration demotionAge) {

    /** A failover that has not chosen a master after this time is critical, even if it names no blocker. */
    private static final Duration MAX_FAILOVER = Duration.ofSeconds(15);

    /** With any other detection, the master itself is in doubt, and a command that forces a failover could do harm. */
    private static final Set<Condition> WORKING_MASTER = EnumSet.of(
            Condition.NONE, Condition.NO_REPLICA, Condition.REPLICA_PROBE_FAILED, Condition.WRITABLE_REPLICA);

    /** Blockers that are no fault. They end by themselves, or when the operator says so. */
    private static final Set<Blocker.Kind> RESTRICTIONS = EnumSet.of(Blocker.Kind.PAUSED, Blocker.Kind.COOLDOWN);

    /**
     * @param before the cluster's last status, which tells since when each condition has lasted
     * @param withAcceptedCommand see {@link FailoverOffer#withAcceptedCommand}; called only for a condition that has a
     *     command
     */
    public ClusterStatus status(ClusterStatus before, Instant now, UnaryOperator<ActiveCondition> withAcceptedCommand) {
        List<ActiveCondition> conditions = withoutIntermediateStates(list(), before).stream()
                .map(each -> each.command().isEmpty() ? each : withAcceptedCommand.apply(each))
                .map(each -> each.command().isEmpty() ? each.withCommand(Commands.show(cluster.alias())) : each)
                .map(each -> each.withSince(before.conditions().stream()
                        .filter(each::isSameAs)
                        .map(ActiveCondition::since)
                        .findFirst()
                        .orElse(now)))
                .toList();
        ActiveCondition ofMaster = diagnosis.ofMaster();
        String detection = ofMaster == null ? diagnosis.detection().description() : ofMaster.message();
        return new ClusterStatus(conditions, diagnosis.detection().masterOrNull(), readiness, detection);
    }

    private List<ActiveCondition> list() {
        if (diagnosis.detection().masterOrNull() != null) {
            return Stream.ofNullable(diagnosis.ofMaster()).toList();
        }
        List<ActiveCondition> all = new ArrayList<>();
        List<HostPort> postponed = cluster.roles().all(ServerState::needsPurged);
        cluster.servers().forEach(server -> ofRebuild(server).ifPresent(all::add));
        postponed.stream()
                .filter(server -> !cluster.roles().isOutOfService(server))
                .forEach(server -> all.add(needsPurged(server)));
        cluster.servers().forEach(server -> missingSchemas(server).ifPresent(all::add));
        if (isDiagnosisCurrent()) {
            diagnosis.ofReplicas().stream()
                    .filter(fault -> !isExplainedByRebuild(fault))
                    .map(fault -> withAutoRebuild(withoutHarmfulAdvice(fault, postponed)))
                    .forEach(all::add);
        }

        // a second writable server is no consequence of the replicas' faults, and harms more than they do
        ofReparent()
                .or(this::ofMaster)
                .ifPresent(each -> all.add(each.kind() == Condition.SPLIT_BRAIN ? 0 : all.size(), each));
        all.addAll(unmetPrerequisites.stream()
                .filter(each -> all.stream().noneMatch(each::isSameAs))
                .toList());
        if (isCommittingAlone()) {
            all.add(committingAlone());
        }
        if (hasWorkingMaster()) {
            unavailableFailover().map(each -> unsettledReparent().orElse(each)).ifPresent(all::add);
        }
        if ((hasWorkingMaster() || diagnosis.detection().condition() == Condition.WRITES_BLOCKED)
                && cluster.roles().master().isSemiSyncLeftOn()) {
            all.add(new ActiveCondition(
                    Condition.SEMI_SYNC_LEFT_ON, null, ConditionText.semiSyncLeftOn(cluster.alias(), master()), ""));
        }
        all.addAll(fullServers); // after the other faults, so that a summary shows those
        for (Blocker blocker : blockers()) {
            if (RESTRICTIONS.contains(blocker.kind())
                    && !cluster.isChangingMaster()
                    && !blockerOfMaster().equals(Optional.of(blocker))) {
                // do not offer resume, after which the leader would take the unconfirmed master for the real one
                boolean isUnconfirmed = diagnosis.detection().condition() == Condition.UNCONFIRMED_MASTER;
                all.add(new ActiveCondition(
                        Condition.FAILOVER_UNAVAILABLE,
                        null,
                        blocker.message(),
                        isUnconfirmed ? "" : blocker.command()));
            }
        }
        if (cluster.policy().isLossless()) {
            cluster.roles().all(ServerState::startsWithAcks).forEach(server -> all.add(acksAtStartup(server)));
        }
        return all;
    }

    /** Repairing the replication of such a replica by repointing it would discard its relay log. */
    private static ActiveCondition withoutHarmfulAdvice(ActiveCondition fault, List<HostPort> postponed) {
        return fault.kind() == Condition.REPLICATION_STOPPED
                        && postponed.stream().anyMatch(server -> server.equals(fault.server()))
                ? new ActiveCondition(fault.kind(), fault.server(), ConditionText.onlyTheApplier(fault.message()), "")
                : fault;
    }

    // ---- transitions

    /**
     * A reparent is shown in place of its intermediate states. A transition hides no server's fault that is shown
     * already.
     */
    private List<ActiveCondition> withoutIntermediateStates(List<ActiveCondition> all, ClusterStatus before) {
        return all.stream()
                .flatMap(each -> isIntermediateState(each)
                                && before.conditions().stream().noneMatch(each::isSameAs)
                        ? unsettledReparent().stream()
                        : Stream.of(each))
                .distinct()
                .toList();
    }

    private boolean isIntermediateState(ActiveCondition condition) {
        HostPort server = Objects.requireNonNullElse(condition.server(), master());
        boolean isInTransition = diagnosis.inTransition().contains(server);
        return switch (condition.kind()) {
            case MASTER_READ_ONLY -> isInTransition && unsettledReparent().isPresent();
            case REPLICATION_STOPPED, REPLICA_LAGGING -> isInTransition;
            case ERRANT_TRANSACTIONS -> isInTransition
                    && !cluster.roles().of(server).isDiverged();
            case NO_REPLICA -> diagnosis.inTransition().stream().anyMatch(each -> !each.equals(master()));
            default -> false;
        };
    }

    /** The condition of a reparent whose servers are in transition; empty if that reparent is blocked. */
    private Optional<ActiveCondition> unsettledReparent() {
        return cluster.reparentOrNull() != null
                        && diagnosis.inTransition().contains(master())
                        && ofReparent().isEmpty()
                ? Optional.ofNullable(Diagnosis.running(cluster).ofMaster())
                : Optional.empty();
    }

    // ---- rebuilds

    /** The operator who has started a rebuild learns of a failure that has erased nothing from the command. */
    private Optional<ActiveCondition> ofRebuild(HostPort server) {
        RoleState roles = cluster.roles();
        Rebuild rebuild = roles.of(server).rebuild();
        if (rebuild == null || rebuild.phase() == Rebuild.Phase.COMPLETED) {
            return Optional.empty();
        } else if (rebuild.isRunning()) {
            Reparent.Wait wait = rebuild.waitingFor();
            return Optional.of(
                    wait == null
                            ? new ActiveCondition(
                                    Condition.REBUILD_RUNNING, server, RebuildText.running(server, rebuild), "")
                            : new ActiveCondition(
                                    Condition.REBUILD_BLOCKED,
                                    server,
                                    RebuildText.blocked(server, wait.message()),
                                    wait.command()));
        }
        if (diagnosis.detection().condition() == Condition.UNCONFIRMED_PROMOTION
                && server.equals(diagnosis.detection().server())) {
            return Optional.empty(); // do not advise erasing what may be the master
        }
        boolean isIncomplete = roles.of(server).isIncomplete();
        String message = RebuildText.failed(
                server,
                isIncomplete,
                rebuild.lastStep().text(),
                rebuild.phase() == Rebuild.Phase.ABORTED
                        ? Advice.repeatRebuild(cluster.alias(), server)
                        : Advice.text(Condition.REBUILD_FAILED, cluster.alias(), server));
        return Optional.of(new ActiveCondition(Condition.REBUILD_FAILED, server, message, ""))
                .filter(failed -> isIncomplete
                        || (rebuild.plan().isAutomatic() && roles.of(server).isReplaced()));
    }

    private boolean isExplainedByRebuild(ActiveCondition fault) {
        return fault.server() != null
                && cluster.roles().isOutOfService(fault.server())
                && fault.kind() != Condition.SPLIT_BRAIN
                && fault.kind() != Condition.WRITABLE_REPLICA;
    }

    /** An operator who has turned automatic rebuild on needs to know whether to wait for it. */
    private ActiveCondition withAutoRebuild(ActiveCondition fault) {
        HostPort server = fault.server();
        if (!cluster.policy().isAutoRebuild() || fault.kind() != Condition.ERRANT_TRANSACTIONS || server == null) {
            return fault;
        } else if (!cluster.roles().of(server).hasNoAcknowledgedLoss()) {
            return fault.withMessage(fault.message() + RebuildText.NOT_AUTOMATIC);
        }
        return AutoRebuild.hasNoUnfinishedRebuild(cluster.roles(), server)
                ? fault.withMessage(fault.message() + RebuildText.AUTOMATIC_IS_PENDING)
                : fault;
    }

    // ---- the master

    /** For a reparent that is blocked, or slow, before its master is writable. */
    private Optional<ActiveCondition> ofReparent() {
        if (!cluster.isChangingMaster()) {
            return Optional.empty();
        }
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        Reparent.Wait wait = reparent.progress().waitingFor();
        if (wait != null) {
            Condition seen = diagnosis.detection().condition();
            return Optional.of(
                    reparent.isFailover()
                            ? blocked(Condition.DEAD_MASTER, ConditionText.FAILOVER_BLOCKED, Blocker.of(wait))
                            : blocked(
                                    seen.severity() == Severity.CRITICAL ? seen : Condition.SWITCHOVER_RUNNING,
                                    ConditionText.SWITCHOVER_BLOCKED,
                                    Blocker.of(wait)));
        }
        return reparent.isFailover() && cluster.isDemoting() && demotionAge.compareTo(MAX_FAILOVER) > 0
                ? Optional.of(new ActiveCondition(Condition.DEAD_MASTER, null, ConditionText.FAILOVER_SLOW, ""))
                : Optional.empty();
    }

    /** With automatic failover, the advice is what the leader does, or why it does nothing. */
    private Optional<ActiveCondition> ofMaster() {
        Condition seen = diagnosis.detection().condition();
        if (seen == Condition.MASTER_READ_ONLY && cluster.isChangingMaster() && !cluster.isDemoting()) {
            return Optional.of(new ActiveCondition(seen, null, ConditionText.BEING_PROMOTED, ""));
        }
        Optional<ActiveCondition> held = blockerOfMaster()
                .map(blocker -> blocked(
                        seen,
                        seen == Condition.DEAD_MASTER
                                ? ConditionText.DEAD_MASTER_BLOCKED
                                : ConditionText.STAYS_READ_ONLY,
                        blocker));
        if (held.isPresent()
                || seen != Condition.DEAD_MASTER
                || !cluster.policy().isAutomatic()) {
            return held.or(() -> Optional.ofNullable(diagnosis.ofMaster()));
        }
        String reaction = isDiagnosisCurrent() && readiness instanceof Readiness.Ready ready
                ? ConditionText.automaticFailoverTo(
                        ready.candidate(), cluster.policy().timing())
                : ConditionText.AUTOMATIC_FAILOVER_ON;
        return Optional.of(new ActiveCondition(seen, null, diagnosis.detection().description() + ": " + reaction, ""));
    }

    /** What keeps the leader from replacing a dead master, or from making a restarted one writable. */
    private Optional<Blocker> blockerOfMaster() {
        return switch (diagnosis.detection().condition()) {
            case DEAD_MASTER -> blockers().stream()
                    .filter(blocker -> isDiagnosisCurrent())
                    .findFirst();
                // name the pause: making the master writable by hand would leave semi-sync off
            case MASTER_READ_ONLY -> blockers().stream()
                    .filter(blocker -> blocker.kind() == Blocker.Kind.PAUSED)
                    .findFirst();
            default -> Optional.empty();
        };
    }

    // ---- protection

    private boolean isCommittingAlone() {
        return cluster.roles().protection() == RoleState.Protection.COMMITTING_ALONE && hasWorkingMaster();
    }

    private ActiveCondition committingAlone() {
        String message = ConditionText.committingAlone(
                master(), Advice.text(Condition.COMMITTING_ALONE, cluster.alias(), master()));
        List<ActiveCondition> faults = isDiagnosisCurrent() ? diagnosis.ofReplicas() : List.of();
        return new ActiveCondition(
                Condition.COMMITTING_ALONE, null, ConditionText.afterFaultsOfReplicas(faults, message), "");
    }

    private Optional<ActiveCondition> unavailableFailover() {

        List<Blocker> faults = blockers().stream()
                .filter(blocker -> !RESTRICTIONS.contains(blocker.kind()))
                .filter(blocker -> blocker.kind() != Blocker.Kind.UNPROTECTED || !isCommittingAlone())
                // just after a crash of the master, older probes still show its replicas as connected
                .filter(blocker ->
                        blocker.kind() != Blocker.Kind.MASTER_REACHABLE || diagnosis.isMasterCutOffFromNode())
                .toList();
        // show UNPROTECTED only if there is no other blocker, because it follows from the others
        return faults.stream()
                .filter(blocker -> blocker.kind() != Blocker.Kind.UNPROTECTED)
                .findFirst()
                .or(() -> faults.stream().findFirst())
                .map(blocker -> blocked(Condition.FAILOVER_UNAVAILABLE, ConditionText.FAILOVER_UNAVAILABLE, blocker))
                .or(() -> handicaps.stream()
                        .filter(handicap -> cluster.policy().isAutomatic())
                        .findFirst()
                        .map(handicap ->
                                blocked(Condition.FAILOVER_UNAVAILABLE, ConditionText.FAILOVER_HANDICAPPED, handicap)));
    }

    private Optional<ActiveCondition> missingSchemas(HostPort server) {
        return Optional.of(cluster.roles().of(server).missingSchemas())
                .filter(missing -> missing.excludesServer() && !cluster.roles().isOutOfService(server))
                .map(missing -> new ActiveCondition(
                        Condition.MISSING_SCHEMAS,
                        server,
                        server + " " + SchemaText.lacks(missing) + "; "
                                + Advice.text(Condition.MISSING_SCHEMAS, cluster.alias(), server),
                        ""));
    }

    private ActiveCondition needsPurged(HostPort server) {
        return new ActiveCondition(
                Condition.PURGED_TRANSACTIONS,
                server,
                ConditionText.needsPurged(
                        server, master(), Advice.text(Condition.PURGED_TRANSACTIONS, cluster.alias(), server)),
                "");
    }

    private ActiveCondition acksAtStartup(HostPort server) {
        return new ActiveCondition(
                Condition.ACKS_AT_STARTUP,
                server,
                ConditionText.acksAtStartup(server, Advice.text(Condition.ACKS_AT_STARTUP, cluster.alias(), server)),
                "");
    }

    private List<Blocker> blockers() {
        return cluster.policy().isAutomatic() && readiness instanceof Readiness.Blocked blocked
                ? blocked.blockers()
                : List.of();
    }

    private boolean hasWorkingMaster() {
        return WORKING_MASTER.contains(diagnosis.detection().condition()) && !cluster.isChangingMaster();
    }

    /** After a publication, the diagnosis is about the previous master until the next round. */
    private boolean isDiagnosisCurrent() {
        return master().equals(diagnosis.master());
    }

    private HostPort master() {
        return cluster.master().address();
    }

    private static ActiveCondition blocked(Condition condition, String symptom, Blocker blocker) {
        return new ActiveCondition(condition, null, symptom + ": " + blocker.message(), blocker.command());
    }
}
