package io.heliograph.failover.status;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.rebuild.AutoRebuild;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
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
 * @param acknowledgingNeighbours see {@link NeighbourAcks#servers}
 * @param unmetPrerequisites see {@link Prerequisites#conditions}
 * @param hasDonor see {@link AutoRebuild#hasDonor}
 * @param demotionAge time since the running switchover or failover began
 * @param isPausedByRestore whether the log may be too old to prove that a failover loses nothing
 * @param mayOnlyLosePackets whether the failover of the dead master waits for that reason
 */
public record Conditions(
        RegisteredCluster cluster,
        Diagnosis diagnosis,
        @Nullable Readiness readiness,
        List<Blocker> handicaps,
        List<ActiveCondition> fullServers,
        List<HostPort> acknowledgingNeighbours,
        List<ActiveCondition> unmetPrerequisites,
        Predicate<HostPort> hasDonor,
        Duration demotionAge,
        boolean isPausedByRestore,
        boolean mayOnlyLosePackets) {

    /** A failover that has not chosen a master after this time is critical, even if it names no blocker. */
    private static final Duration MAX_FAILOVER = Duration.ofSeconds(15);

    /** The leader fences an old master within this time of its first answer, unless something prevents that. */
    private static final Duration MAX_FENCE = Duration.ofSeconds(5);

    /** With any other detection, the master itself is in doubt, and a command that forces a failover could do harm. */
    private static final Set<Condition> WORKING_MASTER =
            EnumSet.of(Condition.NONE, Condition.REPLICATION_STOPPED, Condition.WRITABLE_REPLICA);

    /** Blockers that are no fault. They end by themselves, or when the operator says so. */
    private static final Set<Blocker.Kind> RESTRICTIONS = EnumSet.of(Blocker.Kind.PAUSED, Blocker.Kind.COOLDOWN);

    /** The blockers that a command lifts at once. */
    private static final Set<Blocker.Kind> LIFTED_BY_COMMAND = EnumSet.of(
            Blocker.Kind.PAUSED, Blocker.Kind.COOLDOWN, Blocker.Kind.MAINTENANCE, Blocker.Kind.OTHER_DATA_CENTRE);

    /**
     * @param before the cluster's last status, which tells since when each condition has lasted
     * @param checkOffer see {@link FailoverOffer#check}; called only for a condition that has a last resort
     */
    public ClusterStatus status(ClusterStatus before, Instant now, UnaryOperator<ActiveCondition> checkOffer) {
        List<ActiveCondition> conditions = withoutIntermediateStates(list(), before).stream()
                .map(each -> each.remedy().lastResort() == null ? each : checkOffer.apply(each))
                .map(each -> each.withSince(before.conditions().stream()
                        .filter(each::isSameAs)
                        .map(ActiveCondition::since)
                        .findFirst()
                        .orElse(now)))
                .map(each -> isFenceOverdue(each, now) ? unfenced(each) : each)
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
                    .map(this::withAutoRebuild)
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
        } else if (!acknowledgingNeighbours.isEmpty() && hasWritableMaster()) {
            all.add(neighbourAcks());
        }
        if (hasWorkingMaster()) {
            unavailableFailover().map(each -> unsettledReparent().orElse(each)).ifPresent(all::add);
        }
        if ((hasWritableMaster() || diagnosis.detection().condition() == Condition.WRITES_BLOCKED)
                && cluster.roles().master().isSemiSyncLeftOn()) {
            all.add(new ActiveCondition(
                    Condition.UNMET_PREREQUISITE, null, ConditionText.semiSyncLeftOn(master()), Advice.END_SEMI_SYNC));
        }
        lostWrites().ifPresent(all::add);
        all.addAll(fullServers); // after the other faults, so that a summary shows those
        for (Blocker blocker : blockers()) {
            if (isRestriction(blocker)
                    && !cluster.isChangingMaster()
                    && !blockersOfMaster().contains(blocker)) {
                // without a working master, ending a restriction can make the leader trust the wrong server
                all.add(ActiveCondition.of(
                        Condition.FAILOVER_UNAVAILABLE,
                        blocker.message(),
                        diagnosis.detection().awaitsConfirmation()
                                ? Advice.findNewestServer(cluster.alias())
                                : remedyOf(blocker)));
            }
        }
        if (cluster.policy().isLossless()) {
            cluster.roles().all(ServerState::startsWithAcks).forEach(server -> all.add(acksAtStartup(server)));
        }
        return all;
    }

    // ---- old masters

    /** A value that changes when time alone may change this status. */
    public static List<Instant> expiredTimers(ClusterStatus status, Instant now) {
        return status.conditions().stream()
                .filter(each -> hasOutlastedFence(each, now))
                .map(ActiveCondition::since)
                .toList();
    }

    private static boolean hasOutlastedFence(ActiveCondition condition, Instant now) {
        return (condition.kind() == Condition.SPLIT_BRAIN || condition.kind() == Condition.PROBE_FAILED)
                && now.isAfter(condition.since().plus(MAX_FENCE));
    }

    private boolean isFenceOverdue(ActiveCondition condition, Instant now) {
        if (condition.server() == null
                || condition.severity() == Condition.Severity.CRITICAL
                || !hasOutlastedFence(condition, now)) {
            return false;
        }
        ServerState state = cluster.roles().of(condition.server());
        if (condition.kind() == Condition.SPLIT_BRAIN) {
            return state.isReplaced() || state.displacement() == ServerState.Displacement.FENCED;
        }
        return state.isUnfenced()
                || (state.displacement() == ServerState.Displacement.DUE
                        && cluster.policy().isAutomatic());
    }

    private static ActiveCondition unfenced(ActiveCondition condition) {
        HostPort server = Objects.requireNonNull(condition.server());
        return condition
                .withFact(ConditionText.unfenced(server))
                .withImpact(Impact.WRONG_MASTER)
                .withRemedy(
                        condition.kind() == Condition.PROBE_FAILED ? Advice.fenceByHand(server) : condition.remedy());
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
            case REPLICATION_STOPPED ->
                condition.server() == null
                        ? diagnosis.inTransition().stream().anyMatch(each -> !each.equals(master()))
                        : isInTransition;
            case REPLICA_LAGGING -> isInTransition;
            case ERRANT_TRANSACTIONS ->
                isInTransition && !cluster.roles().of(server).isDiverged();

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
                                            Condition.OPERATION_RUNNING,
                                            server,
                                            RebuildText.running(server, rebuild),
                                            Advice.WAIT)
                                    .withImpact(Impact.STALE_READS)
                            : new ActiveCondition(
                                    Condition.REBUILD_STALLED,
                                    server,
                                    RebuildText.blocked(server, wait.message()),
                                    wait.remedy().or(Advice.unblockRebuild(cluster.alias(), server))));
        }
        Condition detected = diagnosis.detection().condition();
        if ((detected == Condition.UNCONFIRMED_MASTER || detected == Condition.DATA_CHANGED)
                && server.equals(diagnosis.detection().server())) {
            return Optional.empty(); // do not advise erasing what may be the master
        }
        boolean isIncomplete = roles.of(server).isIncomplete();
        Remedy remedy = remedyOfFailedRebuild(rebuild, server);
        ActiveCondition failed = new ActiveCondition(
                        Condition.REBUILD_STALLED, server, RebuildText.failed(server, isIncomplete), remedy)
                .withFact(rebuild.lastStep().text());
        if (isIncomplete || (rebuild.plan().isAutomatic() && roles.of(server).isReplaced())) {
            return Optional.of(failed);
        }
        return rebuild.isUnacknowledged() && !server.equals(master())
                ? Optional.of(failed.withRemedy(Advice.repeatOrAcknowledgeRebuild(cluster.alias(), server))
                        .withImpact(Impact.NONE_YET))
                : Optional.empty();
    }

    private Remedy remedyOfFailedRebuild(Rebuild rebuild, HostPort server) {
        if (diagnosis.detection().awaitsConfirmation() || (isPausedByRestore && !hasWorkingMaster())) {
            // the restored group may have missed both the end of the rebuild and a promotion of this server
            boolean actsAsMaster = diagnosis.ofReplicas().stream()
                    .anyMatch(each -> each.kind() == Condition.SPLIT_BRAIN && server.equals(each.server()));
            return Advice.MASTER_FIRST.or(actsAsMaster ? Advice.acceptData(cluster.alias(), server) : Remedy.NONE);
        }
        return rebuild.phase() == Rebuild.Phase.ABORTED
                ? Advice.rebuild(cluster.alias(), server)
                : Advice.repeatRebuild(cluster.alias(), server);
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
        } else if (!AutoRebuild.isExpected(cluster, server)) {
            return fault.withFact(RebuildText.NOT_AUTOMATIC);
        } else if (!hasDonor.test(server)) {
            return fault.withFact(RebuildText.NO_AUTOMATIC_DONOR);
        }
        return AutoRebuild.hasNoUnfinishedRebuild(cluster.roles(), server)
                ? fault.withRemedy(Advice.AWAIT_AUTO_REBUILD)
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
            return Optional.of(
                    reparent.isFailover()
                            ? blocked(Condition.DEAD_MASTER, ConditionText.FAILOVER_BLOCKED, Blocker.of(wait))
                            : blockedSwitchover(reparent, Blocker.of(wait)));
        }
        return reparent.isFailover() && cluster.isDemoting() && demotionAge.compareTo(MAX_FAILOVER) > 0
                ? Optional.of(new ActiveCondition(
                        Condition.DEAD_MASTER, null, ConditionText.FAILOVER_SLOW, Advice.show(cluster.alias())))
                : Optional.empty();
    }

    /** Critical once the master is demoted. */
    private ActiveCondition blockedSwitchover(Reparent switchover, Blocker blocker) {
        ActiveCondition blocked = blocked(
                diagnosis.isCritical() ? diagnosis.detection().condition() : Condition.OPERATION_RUNNING,
                ConditionText.SWITCHOVER_BLOCKED,
                blocker);
        return switchover.timeline().stream().anyMatch(step -> step.type() == Step.Type.WRITES_STOPPED)
                ? blocked.withImpact(Impact.NO_WRITES)
                : blocked;
    }

    /** With automatic failover, the advice is what the leader does, or why it does nothing. */
    private Optional<ActiveCondition> ofMaster() {
        Condition seen = diagnosis.detection().condition();
        if (seen == Condition.MASTER_READ_ONLY && cluster.isChangingMaster() && !cluster.isDemoting()) {
            return Optional.of(new ActiveCondition(seen, null, ConditionText.BEING_PROMOTED, Advice.WAIT));
        }
        List<Blocker> holding = blockersOfMaster();
        if (!holding.isEmpty()) {
            return Optional.of(held(seen, holding));
        } else if (seen != Condition.DEAD_MASTER || !cluster.policy().isAutomatic()) {
            return Optional.ofNullable(diagnosis.ofMaster());
        }
        String reaction = isDiagnosisCurrent() && readiness instanceof Readiness.Ready ready
                ? ConditionText.automaticFailoverTo(
                        ready.candidate(), cluster.policy().timing(), mayOnlyLosePackets)
                : ConditionText.AUTOMATIC_FAILOVER_ON;
        return Optional.of(new ActiveCondition(seen, null, diagnosis.detection().description(), Advice.AWAIT_FAILOVER)
                .withFact(reaction));
    }

    /** States each blocker, and advises on the first. */
    private ActiveCondition held(Condition seen, List<Blocker> holding) {
        boolean isDead = seen == Condition.DEAD_MASTER;
        ActiveCondition held = blocked(
                        seen,
                        isDead ? ConditionText.DEAD_MASTER_BLOCKED : ConditionText.STAYS_READ_ONLY,
                        holding.get(0))
                .withFacts(holding.stream().skip(1).map(Blocker::message).toList());
        // no restriction applies to a manual failover, which FailoverOffer makes the safe step if it loses nothing
        return isDead && !isPausedByRestore && holding.stream().allMatch(Conditions::isRestriction)
                ? held.withRemedy(Advice.start(master()).or(Advice.failover(cluster.alias())))
                : held;
    }

    /** What keeps the leader from replacing a dead master, or from making a restarted one writable. */
    private List<Blocker> blockersOfMaster() {
        return switch (diagnosis.detection().condition()) {
            case DEAD_MASTER -> isDiagnosisCurrent() ? blockersOfFailover() : List.of();
            // name the pause: making the master writable by hand would leave semi-sync off
            case MASTER_READ_ONLY ->
                blockers().stream()
                        .filter(blocker -> blocker.kind() == Blocker.Kind.PAUSED)
                        .toList();
            default -> List.of();
        };
    }

    /**
     * The first fault, and then all restrictions: ending those would not end the outage while the fault lasts. The
     * pause after a restore keeps its place, because the faults may be those of a master that was replaced long ago.
     */
    private List<Blocker> blockersOfFailover() {
        return Stream.concat(
                        blockers().stream()
                                .filter(each -> isPausedByRestore || !isRestriction(each))
                                // another node can see a replica lose the master a moment before this one does
                                .filter(each -> each.kind() != Blocker.Kind.MASTER_REACHABLE || each.server() == null)
                                .limit(1),
                        blockers().stream().filter(Conditions::isRestriction))
                .distinct()
                .toList();
    }

    private static boolean isRestriction(Blocker blocker) {
        return RESTRICTIONS.contains(blocker.kind());
    }

    // ---- protection

    private Optional<ActiveCondition> lostWrites() {
        return Optional.of(cluster.roles().all(ServerState::hasUnreviewedLoss))
                .filter(servers -> !servers.isEmpty())
                .map(servers -> ActiveCondition.of(
                        Condition.LOST_WRITES, ConditionText.lostWrites(servers), Advice.reviewLoss(cluster.alias())));
    }

    private boolean isCommittingAlone() {
        return cluster.roles().protection() == RoleState.Protection.COMMITTING_ALONE && hasWritableMaster();
    }

    private ActiveCondition committingAlone() {
        return Remedies.causedByReplicas(
                ActiveCondition.of(Condition.COMMITTING_ALONE, ReadinessText.committingAlone(master()), Remedy.NONE),
                isDiagnosisCurrent() ? diagnosis.ofReplicas() : List.of());
    }

    private ActiveCondition neighbourAcks() {
        return Remedies.causedByReplicas(
                ActiveCondition.of(
                        Condition.NEIGHBOUR_ACKS,
                        ConditionText.neighbourAcks(master(), acknowledgingNeighbours),
                        Remedy.NONE),
                isDiagnosisCurrent() ? diagnosis.ofReplicas() : List.of());
    }

    private Optional<ActiveCondition> unavailableFailover() {

        List<Blocker> faults = blockers().stream()
                .filter(blocker -> !isRestriction(blocker))
                // the readiness can know of a reparent that has begun since the cluster was read from the log
                .filter(blocker -> blocker.kind() != Blocker.Kind.OPERATION_RUNNING)
                .filter(blocker -> !blocker.kind().isUnprotected() || !isCommittingAlone())
                // just after a crash of the master, older probes still show its replicas as connected
                .filter(blocker ->
                        blocker.kind() != Blocker.Kind.MASTER_REACHABLE || diagnosis.isMasterCutOffFromNode())
                .toList();
        // show UNPROTECTED only if there is no other blocker, because it follows from the others
        return faults.stream()
                .filter(blocker -> !blocker.kind().isUnprotected())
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
                        server + " " + SchemaText.lacks(missing),
                        Advice.rebuild(cluster.alias(), server).or(Advice.acceptData(cluster.alias(), server))));
    }

    private ActiveCondition needsPurged(HostPort server) {
        return new ActiveCondition(
                Condition.PURGED_TRANSACTIONS,
                server,
                ConditionText.needsPurged(server, master()),
                Advice.awaitPurged(cluster.alias(), server));
    }

    private ActiveCondition acksAtStartup(HostPort server) {
        return new ActiveCondition(
                Condition.UNMET_PREREQUISITE, server, ConditionText.acksAtStartup(server), Advice.REMOVE_ACKS_OPTION);
    }

    private List<Blocker> blockers() {
        return cluster.policy().isAutomatic() && readiness instanceof Readiness.Blocked blocked
                ? blocked.blockers()
                : List.of();
    }

    private boolean hasWorkingMaster() {
        return WORKING_MASTER.contains(diagnosis.detection().condition()) && !cluster.isChangingMaster();
    }

    /** Also beside a second writable server, which must not hide that the master's own writes are at risk. */
    private boolean hasWritableMaster() {
        ActiveCondition found = diagnosis.ofMaster();
        boolean hasRival = found != null
                && (found.kind() == Condition.SPLIT_BRAIN || found.kind() == Condition.ERRANT_TRANSACTIONS)
                && found.impact() != Impact.NO_WRITES;
        return hasWorkingMaster() || (hasRival && !cluster.isChangingMaster());
    }

    /** After a publication, the diagnosis is about the previous master until the next round. */
    private boolean isDiagnosisCurrent() {
        return master().equals(diagnosis.master());
    }

    private HostPort master() {
        return cluster.master().address();
    }

    private ActiveCondition blocked(Condition condition, String symptom, Blocker blocker) {
        return ActiveCondition.of(condition, symptom, remedyOf(blocker))
                .withFact(blocker.message())
                .withCause(blocker.server());
    }

    /** Completes the remedy of a blocker, so that it has a safe step. */
    private Remedy remedyOf(Blocker blocker) {
        Remedy own = mayLoseWritesIfLifted(blocker) ? Advice.releasingFailover(blocker.remedy()) : blocker.remedy();
        ActiveCondition ofMaster = diagnosis.ofMaster();
        Remedy fallback = Advice.show(cluster.alias());
        if (isReplacingDeadMaster()) {
            fallback = Advice.start(master());
        } else if (ofMaster != null && diagnosis.isCritical() && !cluster.isChangingMaster()) {
            fallback = ofMaster.remedy().withoutLastResort();
        }
        return own.or(Advice.forBlocker(cluster.alias(), blocker)).or(fallback);
    }

    /** Whether the command that lifts a blocker can make the leader promote a server that lacks writes. */
    private boolean mayLoseWritesIfLifted(Blocker blocker) {
        if (!LIFTED_BY_COMMAND.contains(blocker.kind())
                || blocker.remedy().command().isEmpty()
                || !(diagnosis.isCritical() || isFailingOver())) {
            return false;
        }
        return isPausedByRestore || !(cluster.policy().isLossless() || diagnosis.isReadOnlyMasterLossless());
    }

    /** A master that was reachable when its failover began is among the witnesses. */
    private boolean isReplacingDeadMaster() {
        return isFailingOver()
                && cluster.isDemoting()
                && !Objects.requireNonNull(cluster.reparentOrNull())
                        .baseline()
                        .witnesses()
                        .contains(master());
    }

    private boolean isFailingOver() {
        return cluster.isChangingMaster()
                && Objects.requireNonNull(cluster.reparentOrNull()).isFailover();
    }

    /** @param waitingFailovers 0 unless the node leads */
    public static ActiveCondition ofOverloadedNode(int waitingFailovers) {
        ActiveCondition late = ActiveCondition.of(Condition.PROBES_LATE, ConditionText.PROBES_LATE, Advice.ADD_CPU);
        return waitingFailovers == 0
                ? late
                : late.withFact(ConditionText.failoversWait(waitingFailovers)).withImpact(Impact.BRIEF_OUTAGE);
    }

    /** @param missing by node, the servers that only other nodes reach */
    public static Optional<ActiveCondition> ofMissingRoutes(Map<String, List<HostPort>> missing) {
        List<String> routes = missing.entrySet().stream()
                .map(each -> ConditionText.lacksRoutes(each.getKey(), each.getValue()))
                .toList();
        return routes.isEmpty()
                ? Optional.empty()
                : Optional.of(ActiveCondition.of(
                                Condition.MISSING_ROUTES, ConditionText.NO_BETTER_LEADER, Advice.REPAIR_ROUTES)
                        .withFacts(routes));
    }
}
