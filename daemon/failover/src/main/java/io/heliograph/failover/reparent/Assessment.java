package io.heliograph.failover.reparent;

import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.PreflightText;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Warning;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.FencingOutlook;
import io.heliograph.failover.plan.Holds;
import io.heliograph.failover.plan.Ranking;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.plan.Situation;
import io.heliograph.failover.topology.AckSenders;
import io.heliograph.failover.topology.CancelledCommitDetector;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.Isolation;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a cluster can fail over automatically. For a live master, the result is the forecast that operators
 * see; for a dead one, the leader starts the failover if and only if it is {@link Readiness.Ready}.
 *
 * @param view the latest result of each server, with errant transactions
 * @param evidence of each node that cannot reach the master; otherwise this node's
 * @param isolation whether the master may be isolated
 * @param probeIntervalMillis between two probes of the master
 * @param groupPause the pause of all clusters, which may have expired
 * @param millis the wall clock, for pauses, maintenance and the cooldown
 * @param isHeldByLimit see {@link io.heliograph.fsm.RecentFailovers#holds}
 * @param hasLostSemiSync whether the master's commits did not wait for enough ACKs when it was last seen writable
 * @param haveClientsCancelled see {@link CancelledCommitDetector#haveClientsCancelled}
 * @param isMasterDead whether the nodes and the replicas agree on that. This node's own probes do not justify offering
 *     a forced failover
 */
public record Assessment(
        RegisteredCluster cluster,
        ClusterView view,
        Candidates.Observations observations,
        List<MasterEvidence> evidence,
        Isolation isolation,
        long probeIntervalMillis,
        Pause groupPause,
        long millis,
        FencingOutlook fencing,
        boolean isHeldByLimit,
        boolean hasLostSemiSync,
        boolean haveClientsCancelled,
        boolean isMasterDead) {

    public Readiness readiness() {
        Situation.Fence fence = isHeldByLimit
                ? new Situation.Unfenced()
                : fencing.fence(cluster, view, isMasterAlive() ? 0 : loss().deathMillis());
        FailoverPlan plan = plan(new Situation.Outlook(isMasterDead), fence);
        Candidates candidates = plan.replicas();
        List<HostPort> safe = plan.possibleCandidates();

        List<Blocker> blockers = withRestrictions(plan);
        if (!safe.isEmpty()) {
            // the failover stops the receiver of every replica of the master, not only the candidate's
            replicas()
                    .filter(server -> missingOn(server).preventsStoppingReplication()
                            && master().equals(at(server).source())
                            && Replicas.isReceiverStarted(at(server)))
                    .forEach(
                            server -> blockers.add(privilegeBlocker(server, ReadinessText.RECEIVER_CANNOT_BE_STOPPED)));
        }
        (isAsynchronous() ? confirmAsynchronous() : checkSemiSync()).ifPresent(blockers::add);
        if (blockers.isEmpty() && isHeldByLimit && isMasterDead) {
            blockers.add(new Blocker(
                    Blocker.Kind.FAILOVER_LIMIT, null, ReadinessText.FAILOVER_LIMIT, Advice.FAILOVER_LIMIT));
        }
        if (!blockers.isEmpty()) {
            // whatever else blocks, also list each semi-sync replica in maintenance: the operator is about to stop it
            replicas()
                    .filter(this::isIndispensable)
                    .forEach(server -> blockers.add(new Blocker(
                            Blocker.Kind.WRITES_BLOCKED,
                            server,
                            ReadinessText.keepRunning(stoppingBlocksWrites(server)))));
            replicas()
                    .filter(server -> isInSetAndMaintenance(server) && !isIndispensable(server))
                    .forEach(server -> blockers.add(
                            new Blocker(Blocker.Kind.MAINTENANCE, server, ReadinessText.stillSemiSyncReplica(server))));
            return new Readiness.Blocked(blockers);
        }
        HostPort best = Objects.requireNonNull(plan.candidate());
        List<Warning> warnings = warnings(candidates, safe);
        forecast(best).ifPresent(warnings::add);
        int lag = at(best).server().lagSeconds();
        if (lag > Candidates.MAX_LAG_SECONDS) {
            warnings.add(new Warning(
                    Warning.Kind.LAGGING_REPLICA,
                    ReadinessText.laggingCandidate(best + " " + ServerClauses.behind(lag))));
        } else if (at(master()).writable() && !at(best).receiving()) {
            warnings.add(new Warning(
                    Warning.Kind.LAGGING_REPLICA,
                    ReadinessText.laggingCandidate(best + " " + ServerClauses.NOT_REPLICATING)));
        }
        new Prerequisites(cluster, view)
                .relevant()
                .forEach(violation -> warnings.add(new Warning(violation.message())));
        for (Candidates.Candidate each : candidates.misconfigured()) {
            boolean isSlow = !each.server().equals(master())
                    && at(each.server()).server().hasLongNetTimeout();
            warnings.add(new Warning(isSlow ? Warning.Kind.SLOW_DETECTION : Warning.Kind.OTHER, each.message()));
        }
        return new Readiness.Ready(
                best, new Ranking(cluster, view).reason(best, safe), safe, plan.periodMillis(), warnings);
    }

    /** The end of the cluster's or the group's pause, in milliseconds since 1970. */
    public long pausedUntil() {
        return Math.max(groupPause.until(), cluster.restrictions().pausedUntil(null));
    }

    /** The plan for a master that has restarted read-only: it resumes, or a replica replaces it. */
    public FailoverPlan planOfRestart() {
        return plan(new Situation.Proposed(), new Situation.ReadOnly());
    }

    private FailoverPlan plan(Situation.Stage stage, Situation.Fence fence) {
        return FailoverPlan.of(
                new Situation(
                        cluster,
                        view,
                        stage,
                        fence,
                        Situation.IgnoredReplicas.of(
                                evidence, isolation.hasLocalReport() || isolation.isRefusing() || fencing.hasHook()),
                        loss(),
                        observations,
                        millis),
                Request.AUTOMATIC);
    }

    /** The plan's blockers with the restrictions, in the order in which the operator should deal with them. */
    private List<Blocker> withRestrictions(FailoverPlan plan) {
        List<Blocker> ofPlan = plan.blockers();
        List<Blocker> all = new ArrayList<>();
        ofPlan.stream().filter(each -> each.kind() == Blocker.Kind.SPLIT_BRAIN).forEach(all::add);
        all.addAll(restrictions());
        ofPlan.stream().filter(each -> each.kind().isUnprotected()).forEach(all::add);
        all.addAll(Holds.blockersOfReplacingMaster(cluster, millis));
        ofPlan.stream()
                .filter(each -> !all.contains(each))
                .toList()
                .forEach(each -> all.addAll(
                        each.kind() == Blocker.Kind.NO_CANDIDATE ? noCandidate(plan.replicas()) : List.of(each)));
        if (ofPlan.stream().anyMatch(each -> each.kind() == Blocker.Kind.POSSIBLE_DATA_LOSS)
                && plan.possibleCandidates().isEmpty()) {
            // a server that is being rebuilt can soon be a better candidate
            noCandidate(plan.replicas()).stream()
                    .filter(each -> each.server() != null && cluster.roles().isOutOfService(each.server()))
                    .forEach(all::add);
        }
        return all;
    }

    /**
     * Whether the master is read-only because it has restarted, and may be made writable again. That replaces no
     * server, so the cooldown does not prevent it; a pause does. Maintenance does not, because a restart is what it is
     * for.
     */
    public boolean mayRepromoteMaster() {
        ProbeResult master = at(master());
        boolean hasRestarted = Replicas.known(cluster, master())
                .filter(known -> !known.runId().isEmpty()
                        && !known.runId().equals(master.server().runId()))
                .isPresent();
        return hasRestarted
                && master.isReachable()
                && !master.writable()
                && master.source() == null
                && pausedUntil() <= millis
                && Replicas.rival(cluster, view, server -> false).isEmpty()
                && view.results().noneMatch(this::mayFollowAnotherMaster);
    }

    /** An operator may have promoted the unreachable source of this replica. */
    private boolean mayFollowAnotherMaster(ProbeResult replica) {
        return replica.source() != null
                && !view.isReachable(replica.source())
                && (replica.hearsSource() || !Replicas.contains(at(master()), replica));
    }

    /** A running reparent, a lost protection that the log does not show yet, and a pause. */
    private List<Blocker> restrictions() {
        List<Blocker> blockers = new ArrayList<>();
        if (cluster.isDemoting()) {
            blockers.add(new Blocker(Blocker.Kind.OPERATION_RUNNING, ReadinessText.REPARENT_RUNNING));
        }
        if (cluster.policy().isLossless()
                && !cluster.roles().isProtected()
                && at(master()).server().semiSyncClients() > replicas().count()) {
            blockers.add(new Blocker(Blocker.Kind.UNPROTECTED, master(), ReadinessText.unmonitoredAcks(master())));
        }
        if (hasLostSemiSync && cluster.roles().isProtected()) {
            blockers.add(Holds.unprotected(cluster, forceFailover(null)));
        }

        blockers.addAll(Holds.pauses(cluster, groupPause, millis));

        return blockers;
    }

    private List<Blocker> noCandidate(Candidates candidates) {
        if (candidates.all().stream().allMatch(Candidates.Candidate::isEligible)) {
            return List.of(new Blocker(Blocker.Kind.NO_CANDIDATE, PreflightText.NO_CANDIDATE));
        }
        return candidates.all().stream()
                .filter(each -> !each.isEligible())
                .sorted(Comparator.comparing(each -> !candidates.canUseRelayLogOf(each.server())))
                .map(each -> {
                    HostPort server = each.server();
                    Blocker.Kind kind = each.blockers().get(0).kind();
                    if (kind == Blocker.Kind.MISSING_PRIVILEGES) {
                        return privilegeBlocker(server, ReadinessText.NO_CANDIDATE_PREFIX);
                    } else if (kind == Blocker.Kind.OTHER_DATA_CENTRE) {
                        return new Blocker(
                                Blocker.Kind.OTHER_DATA_CENTRE,
                                server,
                                ReadinessText.noCandidate(each.message()),
                                Advice.allowOtherDataCentres(cluster.alias()));
                    }
                    Remedy remedy =
                            kind == Blocker.Kind.MAINTENANCE && each.blockers().size() == 1
                                    ? Advice.endMaintenance(server)
                                    : candidates.canBeForced(server) ? forceFailover(server) : Remedy.NONE;
                    return new Blocker(kind, server, ReadinessText.noCandidate(each.message()), remedy);
                })
                .sorted(Comparator.comparing(blocker -> !blocker.remedy().hasCommand()))
                .toList();
    }

    private MissingPrivileges missingOn(HostPort server) {
        return at(server).isReachable() ? observations.missingOn(server) : MissingPrivileges.NONE;
    }

    private Blocker privilegeBlocker(HostPort server, String effect) {
        return new Blocker(
                Blocker.Kind.MISSING_PRIVILEGES,
                server,
                effect + missingOn(server).message(cluster.alias(), server));
    }

    // ---- data loss

    public DataLoss loss() {
        return DataLoss.of(evidence);
    }

    private boolean isAsynchronous() {
        return cluster.policy().maxDataLossMillis() > 0;
    }

    // ---- whether the replicas confirm that the master is dead, or could

    /** Without automatic failover, nothing keeps the master waiting for ACKs. */
    private Optional<Blocker> checkSemiSync() {
        if (cluster.policy().isAutomatic()) {
            return Optional.empty();
        }
        List<ProbeResult> replicas = replicas()
                .map(this::at)
                .filter(each -> !each.isReachable() || each.server().isSemiSyncReplica())
                .toList();
        // a master that is not writable no longer shows its settings, but a replica usually has the same timeout
        boolean mayFallBack = at(master()).writable()
                ? at(master()).server().fencingAcks() == 0
                : replicas.stream()
                        .filter(ProbeResult::isReachable)
                        .anyMatch(each -> each.server().semiSyncTimeoutMillis() < ServerStatus.DAY_MILLIS);
        return replicas.isEmpty() || mayFallBack
                ? Optional.of(new Blocker(
                        Blocker.Kind.ASYNCHRONOUS,
                        master(),
                        ReadinessText.asynchronous(master()),
                        Advice.enableSemiSync(cluster.alias())))
                : Optional.empty();
    }

    /**
     * With asynchronous replication, no replica may be connected, and a majority must be reachable. A replica does not
     * count if it is in maintenance or was down before the master; one that vanished with the master may be on its side
     * of a partition, which matters unless something fences the master.
     */
    private Optional<Blocker> confirmAsynchronous() {
        List<HostPort> counted = replicas()
                .filter(server -> at(server).isReachable()
                        ? isDirectOrDetached(server)
                        : !cluster.isInMaintenance(server, millis)
                                && !cluster.roles().isOutOfService(server)
                                && !wasDownBefore(server))
                .toList();
        List<HostPort> vanished =
                counted.stream().filter(server -> !at(server).isReachable()).toList();
        if (!canDoWithoutSilentReplicas() && !vanished.isEmpty() && 2 * vanished.size() >= counted.size()) {
            return Optional.of(new Blocker(
                    Blocker.Kind.ofUnreadable(at(vanished.get(0))),
                    vanished.get(0),
                    ReadinessText.possiblePartition(vanished.get(0), isMasterAlive()),
                    forceFailover(null)));
        }
        return counted.stream()
                .flatMap(server -> stillConnected(server).stream())
                .findFirst();
    }

    /**
     * Whether the master is known to stop, or a node beside it has lost it or has vanished, too. The failure of a data
     * centre must not block.
     */
    private boolean canDoWithoutSilentReplicas() {
        // without declared data centres, a node that has vanished together with the master is taken to be beside it
        return fencing.hasHook() || isolation.isRefusing() || isolation.hasLocalNode() || isolation.hasNodeVanished();
    }

    private boolean isDirectOrDetached(HostPort server) {
        return !at(server).isConnected() || master().equals(at(server).source());
    }

    private boolean wasDownBefore(HostPort server) {
        List<MasterEvidence> witnesses =
                evidence.stream().filter(each -> !each.positions().isEmpty()).toList();
        return 2
                        * witnesses.stream()
                                .filter(each -> each.downBefore().contains(server))
                                .count()
                > witnesses.size();
    }

    private Optional<Blocker> stillConnected(HostPort server) {
        return !isMasterAlive()
                        && at(server).hearsSource()
                        && master().equals(at(server).source())
                ? Optional.of(new Blocker(Blocker.Kind.MASTER_REACHABLE, server, ReadinessText.stillConnected(server)))
                : Optional.empty();
    }

    // ---- warnings

    /** What would keep a failover from fencing or repointing a server. */
    public List<Blocker> handicaps() {
        List<Blocker> handicaps = new ArrayList<>();
        observations.missingAccounts().forEach((server, cause) -> {
            if (cluster.servers().contains(server)) {
                handicaps.add(new Blocker(
                        Blocker.Kind.REPLICATION_TEST_FAILED,
                        server,
                        ReadinessText.lacksReplicationAccount(cluster.alias(), server, cause)));
            }
        });
        Stream.concat(Stream.of(master()), replicas())
                .filter(server -> !missingOn(server).isEmpty())
                .forEach(server -> handicaps.add(privilegeBlocker(server, "")));
        return handicaps;
    }

    private List<Warning> warnings(Candidates candidates, List<HostPort> safe) {
        List<Warning> warnings = new ArrayList<>();
        handicaps().forEach(handicap -> warnings.add(new Warning(handicap.message())));
        safe.stream()
                .filter(new Ranking(cluster, view)::lacksTls)
                .forEach(server -> warnings.add(new Warning(ReadinessText.lacksTls(server))));
        Placement placement = cluster.monitoring().orElseThrow().placement();
        List<HostPort> live = replicas()
                .filter(server -> isAsynchronous()
                        ? at(server).isReachable()
                        : cluster.semiSync().servers().contains(server))
                .toList();
        long near = live.stream()
                .filter(server -> placement.isSameDataCentre(master(), server))
                .count();
        boolean isUnconfirmed = near > 0
                && (isAsynchronous()
                        ? (!canDoWithoutSilentReplicas() && 2 * near >= live.size())
                        : near >= cluster.semiSync().requiredAcks());
        List<HostPort> vanished = cluster.roles().all(ServerState::hasVanished);
        vanished.forEach(server ->
                warnings.add(new Warning(Warning.Kind.VANISHED_REPLICA, ReadinessText.assumedSilent(server))));
        vanished.stream()
                .filter(server -> placement.mayShareDataCentre(master(), server) && !fencing.hasHook())
                .forEach(server -> warnings.add(new Warning(
                        Warning.Kind.VANISHED_NEIGHBOUR, ReadinessText.vanishedNeighbour(cluster.alias(), server))));
        live.stream()
                .filter(server -> !isAsynchronous() && AckSenders.isExcludedNeighbour(cluster, master(), server))
                .forEach(server -> warnings.add(new Warning(ReadinessText.neighbourSendsAcks(server))));
        if (isUnconfirmed || safe.stream().allMatch(server -> placement.isSameDataCentre(master(), server))) {
            warnings.add(new Warning(
                    Warning.Kind.DATA_CENTRE_LOSS,
                    ReadinessText.dataCentreFailure(placement.dataCentres().get(master()))));
        }
        warnings.addAll(fencing.warnings(cluster));
        if (haveClientsCancelled) {
            warnings.add(new Warning(ReadinessText.clientsCancelCommits(master())));
        }
        // warn of a limit below two probe intervals: the replicas can lack the master's last sampled position
        if (isAsynchronous() && cluster.policy().maxDataLossMillis() < 2 * probeIntervalMillis) {
            warnings.add(new Warning(ReadinessText.maxDataLossTooShort(DataLoss.seconds(2 * probeIntervalMillis))));
        }
        if (isHeldByLimit) {
            warnings.add(new Warning(Warning.Kind.FAILOVER_LIMIT, ReadinessText.WOULD_AWAIT_LIMIT));
        }
        for (HostPort server : isAsynchronous() ? List.<HostPort>of() : live) {
            if (at(server).isReachable()
                    && (!candidates.canUseRelayLogOf(server)
                            || candidates.has(server, Blocker.Kind.DUPLICATE_SERVER_ID)
                            || candidates.has(server, Blocker.Kind.ERRANT_TRANSACTIONS))) {
                warnings.add(new Warning(Warning.Kind.NO_DONOR, ReadinessText.acksWithoutPassingOn(server)));
            } else if (at(server).server().lagSeconds() > Candidates.MAX_LAG_SECONDS) {
                warnings.add(new Warning(Warning.Kind.LAGGING_REPLICA, ReadinessText.acksWhileLagging(server)));
            }
            if (cluster.isInMaintenance(server, millis)) {
                warnings.add(new Warning(
                        isIndispensable(server)
                                ? stoppingBlocksWrites(server)
                                : ReadinessText.stillSemiSyncReplica(server)));
            }
        }
        return warnings;
    }

    /** What would be wrong after this candidate had been promoted; empty if the cluster would still be protected. */
    private Optional<Warning> forecast(HostPort candidate) {
        List<HostPort> remaining = replicas()
                .filter(server -> !server.equals(candidate)
                        && at(server).server().isReplicating()
                        && !observations.missingAccounts().containsKey(server))
                .toList();
        if (isAsynchronous()) {
            return remaining.stream().allMatch(server -> at(server).server().lagSeconds() > Candidates.MAX_LAG_SECONDS)
                    ? Optional.of(new Warning(ReadinessText.noReplicaAfterFailover(candidate)))
                    : Optional.empty();
        }
        long acks = remaining.stream()
                // a replica sends its ACKs before it applies
                .filter(server -> at(server).server().receiverLagSeconds() <= Candidates.MAX_LAG_SECONDS)
                // expect no ACK from a replica that has lost a reachable master: it may not reach the next either
                .filter(server -> at(server).isConnected() || !at(master()).isReachable())
                .filter(server -> cluster.policy().isAutomatic()
                        ? cluster.roles().of(server).isInSemiSyncSet()
                        : at(server).server().isSemiSyncReplica())
                .count();
        if (acks >= Math.max(1, cluster.semiSync().requiredAcks())) {
            return Optional.empty();
        }
        boolean isStrict = cluster.policy().isStrict();
        return Optional.of(new Warning(
                isStrict ? Warning.Kind.WRITES_BLOCKED : Warning.Kind.OTHER,
                ReadinessText.tooFewAcksAfterFailover(candidate, isStrict)));
    }

    /** Whether a server is in maintenance, but the master cannot commit without its ACKs. */
    private boolean isIndispensable(HostPort server) {
        return isInSetAndMaintenance(server) && !SemiSyncReplicas.hasReplacement(cluster, view, server, millis);
    }

    private boolean isInSetAndMaintenance(HostPort server) {
        return at(master()).writable()
                && at(server).isReachable()
                && cluster.isInMaintenance(server, millis)
                && cluster.semiSync().servers().contains(server);
    }

    private String stoppingBlocksWrites(HostPort server) {
        return ReadinessText.stoppingBlocksWrites(
                server, cluster.policy().isStrict(), SemiSyncReplicas.ACK_TIMEOUT.toSeconds());
    }

    /** The last resort that overrides a blocker; empty unless the master is dead. */
    private Remedy forceFailover(@Nullable HostPort candidate) {
        return isMasterDead ? Advice.forceFailover(cluster.alias(), candidate) : Remedy.NONE;
    }

    private HostPort master() {
        return cluster.master().address();
    }

    private boolean isMasterAlive() {
        return !view.isDown(master());
    }

    private Stream<HostPort> replicas() {
        return cluster.servers().stream().filter(server -> !server.equals(master()) && !view.isSecondAddress(server));
    }

    private ProbeResult at(HostPort server) {
        return view.get(server);
    }
}
