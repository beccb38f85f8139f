package io.heliograph.failover.status;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.failover.detect.PromotionDetector.Detection;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.roles.ErrantRepair;
import io.heliograph.failover.roles.RejoinCheck;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.Durability;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Chooses the {@link Advice} and the impact for what the probes show.
 *
 * @param millis the wall clock, in milliseconds since 1970
 */
record Remedies(RegisteredCluster cluster, ClusterView view, long millis) {

    /** The faults that keep a replica from receiving, in the order in which they are easiest to repair. */
    private static final List<Condition> NOT_RECEIVING =
            List.of(Condition.REPLICATION_STOPPED, Condition.DEAD_REPLICA, Condition.ERRANT_TRANSACTIONS);

    /** For a condition that ends when any replica works again. It takes over the safe step of one such replica. */
    static ActiveCondition causedByReplicas(ActiveCondition effect, List<ActiveCondition> ofReplicas) {
        List<ActiveCondition> causes = NOT_RECEIVING.stream()
                .flatMap(kind -> ofReplicas.stream().filter(each -> each.kind() == kind))
                .toList();
        if (causes.isEmpty()) {
            return effect.withRemedy(effect.remedy().or(Advice.REPAIR_REPLICA));
        }
        ActiveCondition easiest = causes.get(0);
        ActiveCondition advised = effect.withCause(easiest.server())
                .withRemedy(effect.remedy().or(easiest.remedy().withoutLastResort()));
        // a critical condition is shown above its causes, so it must name them
        return effect.severity() == Condition.Severity.CRITICAL
                ? advised.withFacts(
                        causes.stream().map(each -> each.facts().get(0)).toList())
                : advised;
    }

    /** For the detector's conclusion, which stands for the state of the master. */
    ActiveCondition explainConclusion(Detection detection, List<ActiveCondition> ofReplicas) {
        ActiveCondition found = explain(detection);
        if (found.kind() == Condition.SPLIT_BRAIN && !at(master()).writable()) {
            return found.withImpact(Impact.NO_WRITES);
        }
        boolean needsReplica = found.kind() == Condition.REPLICATION_STOPPED
                || (found.kind() == Condition.WRITES_BLOCKED && awaitsAck());
        return needsReplica ? causedByReplicas(found, ofReplicas) : found;
    }

    ActiveCondition explain(Detection detection) {
        HostPort server = Objects.requireNonNullElse(detection.server(), master());
        ActiveCondition found =
                new ActiveCondition(detection.condition(), detection.server(), detection.description(), Remedy.NONE);
        if (detection.server() != null && !cluster.servers().contains(server)) {
            // the operator should see who has published this server before the nodes log in to it
            ActiveCondition unmonitored = found.withRemedy(Advice.checkPublication(alias()));
            return found.kind() == Condition.MASTER_UNMONITORED
                            && view.results().anyMatch(ProbeResult::writable)
                    ? unmonitored.withImpact(Impact.WRONG_MASTER)
                    : unmonitored;
        } else if (isNewAndEmpty(server)) {
            return found.withFact(ConditionText.NO_TRANSACTIONS).withRemedy(Advice.rebuild(alias(), server));
        }
        return switch (found.kind()) {
            case DEAD_MASTER ->
                found.withFact(maintenanceOfMaster())
                        .withRemedy(
                                ifStalled(master()).or(Advice.start(master())).or(promoteReplica()));
            case UNREACHABLE_MASTER -> ofUnreachableMaster(found);
            case MASTER_READ_ONLY -> ofReadOnlyMaster(found);
            case WRITES_BLOCKED ->
                found.withRemedy(
                        awaitsAck()
                                ? restoreAcks()
                                : Advice.unblockWrites(master(), at(master()).server())
                                        .or(promoteReplica()));
            case UNCONFIRMED_MASTER -> ofUnconfirmedMaster(found, server);
            case DATA_CHANGED -> ofChangedServer(found, server);
            case SPLIT_BRAIN, WRITABLE_REPLICA -> ofWritable(found, server);
            case DEAD_REPLICA -> found.withRemedy(ifStalled(server).or(Advice.bringBack(server, master(), view)));
            case REPLICATION_STOPPED, ERRANT_TRANSACTIONS ->
                server.equals(master()) ? found.withImpact(Impact.NO_FAILOVER) : ofBrokenReplica(found, server);
            case REPLICA_LAGGING -> found.withRemedy(ifMySql(Advice.findSlowApplier(server), server));
            case PROBE_FAILED ->
                found.withImpact(server.equals(master()) ? Impact.UNKNOWN : Impact.NONE_YET)
                        .withRemedy(ifMySql(Advice.doctor(alias()), server));
            case STANDBY_CLUSTER -> found;
            default -> found.withRemedy(Advice.doctor(alias()));
        };
    }

    /** A server whose disk has stalled counts as dead, although it runs. */
    private Remedy ifStalled(HostPort server) {
        return at(server).isDownWithStalledDisk() ? Advice.repairDisk(server) : Remedy.NONE;
    }

    // ---- the master

    private String maintenanceOfMaster() {
        return cluster.isInMaintenance(master(), millis)
                ? ConditionText.inMaintenance(
                        master(), Blocker.until(cluster.restrictions().pausedUntil(master())))
                : "";
    }

    private Remedy promoteReplica() {
        return isMySql()
                ? Advice.failover(alias())
                : Candidates.forSwitchover(cluster, view, millis).eligible().stream()
                        .findFirst()
                        .map(Advice::promoteStandby)
                        .orElse(Remedy.NONE);
    }

    private ActiveCondition ofUnreachableMaster(ActiveCondition found) {
        Remedy check = Advice.checkMaster(master());
        return KnownServers.isMasterDead(master(), KnownServers.knownFromLog(cluster), view)
                ? found.withFact(ConditionText.DEATH_UNCONFIRMED).withRemedy(check.or(promoteReplica()))
                : found.withRemedy(check);
    }

    private ActiveCondition ofReadOnlyMaster(ActiveCondition found) {
        if (!isMySql()) {
            return found.withRemedy(Advice.readServerLog(master()));
        }
        Blocker blocker = FailoverPlan.blockerOfResuming(cluster, view).orElse(null);
        if (blocker != null) {
            return found.withFact(blocker.message()).withRemedy(blocker.remedy());
        }
        if (view.reachable().stream().anyMatch(server -> !server.equals(master()) && hasNewerRelayLog(server))) {
            // a failover reads the relay logs
            return found.withFact(ConditionText.MAY_LACK_WRITES)
                    .withRemedy(Advice.findNewestServer(alias()).or(Advice.failover(alias())));
        }
        // after an abort or a restore, the published master can still be a replica
        boolean hasSource = !at(master()).server().sources().isEmpty();
        return FailoverPlan.isLosslessAsMaster(cluster, view, master())
                ? found.withRemedy(Advice.makeWritable(master(), hasSource, true))
                : found.withFact(ConditionText.MAY_LACK_WRITES)
                        .withRemedy(
                                Advice.findNewestServer(alias()).or(Advice.makeWritable(master(), hasSource, false)));
    }

    private ActiveCondition ofChangedServer(ActiveCondition found, HostPort server) {
        boolean isReadOnlyMaster = server.equals(master()) && !at(server).writable();
        if (isReadOnlyMaster
                && cluster.policy().isAutomatic()
                && Durability.mayHaveLostCommits(cluster, view)
                && !hasChangedIdentity(server)) {
            // A crash explains the loss. If the operator stopped this master, the next advice would be to start it.
            return ofReadOnlyMaster(ActiveCondition.of(Condition.MASTER_READ_ONLY, found.message(), Remedy.NONE));
        }
        return found.withImpact(isReadOnlyMaster ? Impact.NO_WRITES : found.impact())
                .withRemedy(Advice.stopChangedServer(server)
                        .or(
                                server.equals(master()) || stateOf(server).isIncomplete()
                                        ? Advice.acceptData(alias(), server)
                                        : Advice.forcePublish(alias(), server)));
    }

    private ActiveCondition ofUnconfirmedMaster(ActiveCondition found, HostPort server) {
        Remedy compare = Advice.findNewestServer(alias());
        // a restored group may not know that the rebuild has finished
        return stateOf(server).isIncomplete()
                ? found.withFact(ConditionText.RECORDED_INCOMPLETE)
                        .withRemedy(compare.or(Advice.acceptData(alias(), server)))
                : found.withRemedy(
                        at(server).writable()
                                ? Advice.publish(
                                                cluster, server, FailoverPlan.isLosslessAsMaster(cluster, view, server))
                                        .or(compare)
                                : compare);
    }

    /** Whether a replica has received writes that neither it nor the master has applied. */
    private boolean hasNewerRelayLog(HostPort server) {
        ServerStatus replica = at(server).server();
        return !at(master()).server().executed().contains(replica.retrieved().subtract(replica.executed()));
    }

    /** Whether the commits of the master wait for a semi-sync ACK. */
    private boolean awaitsAck() {
        BlockedWrites blocked = at(master()).server().blockedWrites();
        return blocked != null && blocked.cause() == BlockedWrites.Cause.SEMI_SYNC_ACK;
    }

    private Remedy restoreAcks() {
        Remedy withoutAcks = cluster.policy().isStrict() && cluster.policy().isLossless()
                ? Advice.commitAlone(alias())
                : Advice.disableSemiSync(master(), at(master()).server());
        return cluster.servers().stream()
                .filter(server -> cluster.policy().isLossless()
                        && master().equals(at(server).source())
                        && Candidates.hasUsableRelayLog(at(server))
                        && at(server).receiving()
                        && cluster.isInMaintenance(server, millis)
                        && !stateOf(server).isInSemiSyncSet())
                .findFirst()
                .map(Advice::endMaintenance)
                .orElse(withoutAcks);
    }

    // ---- the other servers

    private ActiveCondition ofWritable(ActiveCondition found, HostPort server) {
        if (stateOf(server).isUnfenced()
                && at(server).server().blockedWrites() != null
                && at(master()).writable()) {
            // the operator's read_only would hang as well, until the fence kills that session
            return found.withFact(ConditionText.commitsNothing(server)).withRemedy(Advice.awaitFence(server));
        }
        boolean hasNoMaster =
                found.kind() == Condition.SPLIT_BRAIN && !at(master()).writable();
        Remedy remedy = isMySql()
                ? Advice.makeReadOnly(server)
                : Advice.stopChangedServer(server).or(hasNoMaster ? promoteReplica() : Remedy.NONE);
        return found.withRemedy(remedy);
    }

    private ActiveCondition ofBrokenReplica(ActiveCondition found, HostPort server) {
        if (!view.isReachable(server)) {
            return found.withRemedy(Advice.start(server));
        } else if (!at(master()).writable() || hasChangedIdentity(master())) {
            return found.withRemedy(Advice.MASTER_FIRST); // restarting its replication can discard its relay log
        } else if (!isMySql()) {
            return found.withRemedy(Advice.readServerLog(server));
        } else if (isDetached(server) && canRejoin(server)) {
            return ofDetached(found, server);
        }
        return found.kind() == Condition.ERRANT_TRANSACTIONS ? ofDiverged(found, server) : ofStopped(found, server);
    }

    /** Whether a server has no source, or was left with an earlier master. */
    private boolean isDetached(HostPort server) {
        return !Replicas.isDownstreamOf(server, master(), view)
                // a diverged replica can have its errant transactions only in its relay log
                && (at(server).source() == null || !stateOf(server).isDiverged());
    }

    private boolean canRejoin(HostPort server) {
        return !stateOf(server).needsPurged()
                && RejoinCheck.blocker(cluster, view, server).isEmpty();
    }

    private ActiveCondition ofDetached(ActiveCondition found, HostPort server) {
        if (hasChangedIdentity(server)) {
            return found.withFact(server + " " + ServerClauses.IDENTITY_CHANGED)
                    .withRemedy(Advice.stopChangedServer(server).or(Advice.acceptData(alias(), server)));
        }
        return found.withRemedy(stateOf(server).mustRejoin() ? Advice.AWAIT_REJOIN : Advice.rejoin(alias(), server));
    }

    private boolean hasChangedIdentity(HostPort server) {
        return Replicas.hasChangedIdentity(
                cluster,
                server,
                view.reachable().stream().collect(Collectors.toMap(each -> each, each -> at(each).server())));
    }

    private ActiveCondition ofDiverged(ActiveCondition found, HostPort server) {
        Optional<String> memoryTables = new Prerequisites(cluster, view).memoryTablesAfterRebuildOf(server);
        if (memoryTables.isPresent()) {
            return found.withFact(memoryTables.get()).withRemedy(Advice.convertMemoryTables());
        } else if (at(server).writable()) {
            return found.withRemedy(Advice.stopChangedServer(server)); // it has the data of another cluster
        }
        ErrantRepair repair = new ErrantRepair(cluster, view, server);
        if (repair.isNeeded() && repair.blocker().isEmpty()) {
            return found.withRemedy(
                    stateOf(server).awaitsRepair()
                            ? Advice.AWAIT_REPAIR
                            : Advice.rebuild(alias(), server).or(Advice.repairErrant(alias(), server)));
        }
        Divergence.Difference difference = Divergence.of(cluster, view).differenceOf(server);
        boolean isOnlyRecorded = (stateOf(server).isReplaced() ? difference.extra() : difference.errant()).isEmpty()
                && difference.skipped().isEmpty();
        return found.withRemedy(
                Advice.rebuild(alias(), server).or(isOnlyRecorded ? Advice.acceptData(alias(), server) : Remedy.NONE));
    }

    private ActiveCondition ofStopped(ActiveCondition found, HostPort server) {
        ProbeResult replica = at(server);
        if (stateOf(server).needsPurged()) {
            return found.withRemedy(Advice.ONLY_THE_APPLIER); // repointing would discard its relay log
        } else if (replica.server().sources().stream().anyMatch(ServerStatus.Source::isOutOfOrder)) {
            return found.withRemedy(Advice.applyOutOfOrder(alias(), server));
        } else if (replica.server().hasApplierError()) {
            return found.withRemedy(Advice.repairApplier(alias(), server));
        } else if (Replicas.isReceiverStarted(replica)) {
            return found.withRemedy(
                    Replicas.isApplierRunning(replica) ? Advice.repairReceiver(server) : Advice.startApplier(server));
        }
        String skipsStart = replica.server().findings().get(Prerequisite.REPLICATION_AT_STARTUP);
        ActiveCondition stopped = skipsStart == null
                ? found
                : found.withFact(server + " " + Prerequisite.REPLICATION_AT_STARTUP.withReason(skipsStart));
        if (stateOf(server).mustRejoin()) {
            return stopped.withRemedy(Advice.AWAIT_REJOIN);
        } else if (replica.server().sources().stream().anyMatch(ServerStatus.Source::isPositionRefused)) {
            return found.withRemedy(Advice.repairPosition(alias(), server));
        }
        boolean canStart = replica.note().isEmpty() && canRejoin(server) && !hasChangedIdentity(server);
        return stopped.withRemedy(canStart ? Advice.startReplication(alias(), server) : Advice.repairReceiver(server));
    }

    /**
     * Whether a server is new beside a master that has data. It must not be published, and a rejoin would replay the
     * master's whole history.
     */
    private boolean isNewAndEmpty(HostPort server) {
        return isMySql()
                && view.isReachable(server)
                && at(server).source() == null
                && at(server).server().executed().isEmpty()
                && !stateOf(server).mustRejoin()
                && at(master()).writable()
                && !at(master()).server().executed().isEmpty();
    }

    private Remedy ifMySql(Remedy remedy, HostPort server) {
        return isMySql() ? remedy : Advice.readServerLog(server);
    }

    private boolean isMySql() {
        return cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL;
    }

    private ServerState stateOf(HostPort server) {
        return cluster.roles().of(server);
    }

    private ProbeResult at(HostPort server) {
        return view.get(server);
    }

    private HostPort master() {
        return cluster.master().address();
    }

    private String alias() {
        return cluster.alias();
    }
}
