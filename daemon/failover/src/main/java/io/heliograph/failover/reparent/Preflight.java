package io.heliograph.failover.reparent;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.command.failover.Step;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.Prerequisite.Use;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.explain.PreflightText;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.Candidates.Candidate;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Ranking;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.plan.Situation;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.Prerequisites;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides, from the status of the servers, whether a switchover or manual failover may begin, and with which candidate.
 */
public final class Preflight {

    private final RegisteredCluster cluster;
    private final Request request;
    private final List<HostPort> monitored;
    private final Map<HostPort, Outcome<ServerStatus>> outcomes;
    private final Map<HostPort, ServerStatus> statuses;

    private final ClusterView view;

    private final @Nullable ProbeResult probedMaster;
    /** As if the request named no candidate. */
    private final Candidates candidates;
    /** The published master. */
    private final HostPort from;

    private final long millis;
    /** Null for a switchover. */
    private final @Nullable FailoverPlan plan;

    private final @Nullable HostPort candidate;
    private final List<Blocker> blockers = new ArrayList<>();

    /**
     * @param request its candidate must have the name that the cluster uses
     * @param outcomes the status that each server has just reported, in the cluster's order
     * @param probedMaster the last periodic probe of the master; null if there is none
     * @param millis the wall clock, for maintenance
     */
    public Preflight(
            RegisteredCluster cluster,
            Request request,
            Map<HostPort, Outcome<ServerStatus>> outcomes,
            Function<Map<HostPort, ServerStatus>, ServerNames> names,
            @Nullable ProbeResult probedMaster,
            long millis) {
        this.cluster = cluster;
        this.request = request;
        this.outcomes = outcomes;
        this.probedMaster = probedMaster;
        this.millis = millis;
        this.monitored = cluster.servers();
        this.from = cluster.master().address();
        this.statuses = Outcome.successes(outcomes);
        this.view = Replicas.view(cluster, ClusterView.Basis.PREFLIGHT, names.apply(statuses), outcomes, probedMaster);
        statuses.keySet().removeIf(server -> Replicas.isDisregarded(cluster, server));
        this.candidates = candidatesFor(request.withCandidate(null));
        this.plan = request.isFailover() ? planFailover() : null;
        this.candidate =
                request.candidate() != null ? request.candidate() : plan != null ? plan.candidate() : bestCandidate();
        check(candidate);
    }

    /** The replica that is expected to be promoted; null if there is none. */
    public @Nullable HostPort candidate() {
        return candidate;
    }

    /** Empty if the operation may begin. */
    public List<Blocker> blockers() {
        return blockers.stream().distinct().toList();
    }

    /** What a failover assumes without a proof, one line for each vanished replica; empty for a switchover. */
    public List<String> assumptions() {
        return plan == null
                ? List.of()
                : plan.assumedSilent().stream()
                        .map(ReadinessText::assumedSilent)
                        .toList();
    }

    /**
     * The {@link #assumptions}, what a forced failover overrides for its candidate, and the violations of both masters
     * that block nothing.
     */
    public List<String> warnings() {
        HostPort to = candidate;
        if (to == null) {
            return List.of();
        }
        List<String> warnings = new ArrayList<>(assumptions());
        if (request.isForced()) {
            candidatesFor(Request.failover(to, false, "")).get(to).stream()
                    .flatMap(replica -> replica.blockers().stream())
                    .forEach(each -> warnings.add(PreflightText.overridden(to, each.message())));
        }
        if (plan != null && !plan.isBounded()) {
            warnings.add(PreflightText.LOSS_UNKNOWN);
        }
        if (discardsRelayLog(to)) {
            warnings.add(PreflightText.discardsRelayLog(to));
        }
        Prerequisites prerequisites = new Prerequisites(cluster, view);
        Stream.concat(prerequisites.rulingOut(Use.NO_LOSS, from), prerequisites.of(to).stream())
                .filter(each -> !each.rulesOut(Use.CANDIDATE))
                .forEach(each -> warnings.add(each.message()));
        return warnings;
    }

    private boolean discardsRelayLog(HostPort to) {
        return request.isForced() && !Candidates.canDrain(at(to));
    }

    private void check(@Nullable HostPort to) {
        if (cluster.isDemoting()
                && !Objects.requireNonNull(cluster.reparentOrNull()).isFailover()) {
            block(Kind.OPERATION_RUNNING, PreflightText.switchoverRunning(Commands.show(cluster.alias())));
        }
        if (request.isFailover()) {
            checkMasterForFailover();
        } else {
            checkMasterForSwitchover();
        }
        if (to == null) {
            // --force does not override a changed identity, so that accepting the server is the way to a candidate
            statuses.keySet().forEach(this::checkIdentity);
            blockers.add(new Blocker(
                    Kind.NO_CANDIDATE,
                    null,
                    PreflightText.NO_CANDIDATE,
                    plan == null ? Remedy.NONE : lastResort(plan)));
            candidates.all().forEach(this::checkReplica);
        } else {
            checkCandidate(to);
        }
        for (HostPort server : statuses.keySet()) {
            if (!request.isForced() || server.equals(to)) {
                checkServer(server, to);
            }
        }

        if (plan != null) {
            checkPlan(plan);
        }
    }

    private Candidates candidatesFor(Request asked) {
        return Candidates.forRequest(cluster, view, asked, Candidates.Observations.NONE, millis);
    }

    private @Nullable HostPort bestCandidate() {
        return bestAmong(monitored).orElse(null);
    }

    /** The best of these servers that can be promoted. */
    public Optional<HostPort> bestAmong(List<HostPort> servers) {
        return candidates
                .withFewestDrawbacks(
                        candidates.eligible().stream().filter(servers::contains).toList())
                .stream()
                .min(new Ranking(cluster, view).mostCompleteFirst());
    }

    /**
     * The forced failover that would have a candidate; empty if there is none. It overrides more for a server that it
     * names.
     */
    private Remedy lastResort(FailoverPlan failover) {
        return candidatesFor(Request.failover(null, true, "")).eligible().isEmpty()
                ? failover.forceAnyReplica()
                : failover.force(null);
    }

    /** Records a blocker of the whole cluster, unless the request ignores it. */
    public void block(Kind kind, String message) {
        block(kind, null, message);
    }

    /** As {@link #block(Kind, String)}, about one server. */
    public void block(Kind kind, @Nullable HostPort server, String message) {
        if (!kind.isIgnorable()) {
            blockers.add(new Blocker(kind, server, message));
        } else if (!request.ignores(kind)) {

            blockers.add(
                    request.isFailover()
                            ? new Blocker(
                                    kind, server, message, Advice.forceFailover(cluster.alias(), request.candidate()))
                            : new Blocker(kind, server, PreflightText.ignorable(message, kind)));
        }
    }

    // ---- the master

    private ServerStatus.@Nullable BlockedWrites blockedWrites() {
        return probedMaster == null ? null : probedMaster.server().blockedWrites();
    }

    private void checkMasterForSwitchover() {
        ServerStatus.BlockedWrites blocked = blockedWrites();
        if (outcome(from).state() == Outcome.State.ERROR) {
            blockWithoutStatus(from);
        } else if (!statuses.containsKey(from)) {
            block(
                    Kind.UNREACHABLE_MASTER,
                    PreflightText.masterUnreachable(from, outcome(from).message(), cluster.alias()));
        } else if (blocked != null) {
            block(Kind.WRITES_BLOCKED, PreflightText.writesBlocked(from, blocked, cluster.alias()));
        } else if (!isMasterWritable() && view.isReachable(from)) {
            block(Kind.MASTER_READ_ONLY, PreflightText.masterReadOnly(from, cluster.alias()));
        }
    }

    /** While a failover runs, the stores name no master, so that applications cannot use even a writable one. */
    private void checkMasterForFailover() {
        boolean hasError = outcome(from).state() == Outcome.State.ERROR;
        String error = hasError ? outcome(from).message() : "";
        boolean isWritable = isMasterWritable() || (hasError && probedMaster != null && probedMaster.writable());
        if (isWritable && blockedWrites() == null && !cluster.isDemoting()) {
            block(Kind.MASTER_REACHABLE, PreflightText.masterReachable(from, error, cluster.alias()));
        } else if (hasError) {
            block(Kind.POSSIBLE_DATA_LOSS, PreflightText.cannotBeFenced(from, error));
        }
    }

    /** The last resort for a server with changed data; empty unless exactly one such server has any transactions. */
    public Remedy acceptChangedData() {
        List<Blocker> changed = blockers().stream()
                .filter(each -> each.kind() == Kind.DATA_CHANGED
                        && each.server() != null
                        && !status(each.server()).executed().isEmpty())
                .toList();
        return changed.size() == 1 ? changed.get(0).remedy() : Remedy.NONE;
    }

    /** Whether the published master has responded. */
    public boolean isMasterReachable() {
        return view.isReachable(from);
    }

    private boolean isMasterWritable() {
        return at(from).writable();
    }

    // ---- the replicas

    private void checkCandidate(HostPort to) {
        if (to.equals(from)) {
            block(Kind.INVALID_CANDIDATE, PreflightText.alreadyMaster(to));
        } else if (!monitored.contains(to)) {
            block(Kind.INVALID_CANDIDATE, PreflightText.unmonitored(to));
        } else if (!statuses.containsKey(to)) {
            blockWithoutStatus(to);
        } else {
            candidatesFor(request.withCandidate(to)).get(to).ifPresent(this::checkReplica);
            statuses.forEach((other, its) -> {
                if (Flavor.isOlder(its.version(), status(to).version())) {
                    block(Kind.OLDER_VERSION, other, PreflightText.olderVersion(other, to));
                }
            });
        }
    }

    private void checkReplica(Candidate replica) {
        HostPort server = replica.server();
        if (!statuses.containsKey(server)) {
            blockWithoutStatus(server);
        } else if (view.isReachable(server)) {
            replica.blockers().forEach(each -> block(each.kind(), server, server + " " + each.message()));
        }
    }

    private void checkIdentity(HostPort server) {
        if (at(server).state() == ProbeResult.State.OTHER_IDENTITY && !(request.isFailover() && server.equals(from))) {
            blockers.add(new Blocker(
                    Kind.DATA_CHANGED,
                    server,
                    PreflightText.mustAcceptFirst(server),
                    Advice.acceptData(cluster.alias(), server)));
        }
    }

    /** Checks what every server that responds needs, whatever its role. */
    private void checkServer(HostPort server, @Nullable HostPort to) {
        ServerStatus status = status(server);
        checkIdentity(server);
        if (!server.equals(to)) {
            status.replicationBlockers()
                    .forEach(reason -> block(Candidates.kindOfSettings(status), server, server + " " + reason));
        }
        if (isSemiSync() && !status.supportsSemiSync()) {
            block(Kind.MISSING_PLUGIN, server, PreflightText.missingPlugins(server));
        }
    }

    /**
     * Blocks a switchover that would leave a replica behind.
     *
     * @param purged what the {@link #candidate} no longer has in its binary log
     */
    public void checkPurged(GtidSet purged) {
        statuses.forEach((server, status) -> {
            if (!server.equals(candidate)
                    && !status.sources().isEmpty()
                    && !cluster.roles().of(server).isDiverged()
                    && status.needsAnyOf(purged)) {
                block(Kind.PURGED_TRANSACTIONS, server, PreflightText.needsPurged(server, candidate));
            }
        });
    }

    // ---- data loss

    /** For a failover, how many transactions were seen on the master or a replica that the new master would lack. */
    public long lostTransactions() {
        return plan == null ? 0 : plan.countableMissing().size();
    }

    /** Empty for a switchover. */
    public Optional<FailoverPlan> failoverPlan() {
        return Optional.ofNullable(plan);
    }

    private FailoverPlan planFailover() {
        DataLoss lastWrites = new DataLoss(
                Stream.ofNullable(probedMaster)
                        .map(ProbeResult::history)
                        .map(seen -> new MasterEvidence.Position(
                                seen.aliveMillis(), seen.written().position()))
                        .toList(),
                0,
                0);
        Situation.Fence fence = view.isReachable(from) ? new Situation.ReadOnly() : new Situation.Unfenced();
        return FailoverPlan.of(
                new Situation(
                        cluster,
                        view,
                        new Situation.Proposed(),
                        fence,
                        Situation.IgnoredReplicas.of(
                                List.of(), view.get(cluster.master().address()).state() == ProbeResult.State.REFUSING),
                        lastWrites,
                        Candidates.Observations.NONE,
                        millis),
                request);
    }

    /** Adds the blockers of the plan. The operator can force a failover past each of them. */
    private void checkPlan(FailoverPlan failover) {
        boolean mayReplaceMaster = blockers.stream().noneMatch(each -> each.kind() == Kind.MASTER_REACHABLE);
        for (Blocker each : failover.blockers()) {
            // a missing candidate has its blockers already, one for each replica
            if (each.kind() != Kind.NO_CANDIDATE) {
                blockers.add(new Blocker(
                        each.kind() == Kind.SPLIT_BRAIN || each.kind().isAboutLoss()
                                ? each.kind()
                                : Kind.POSSIBLE_DATA_LOSS,
                        each.server(),
                        each.message(),
                        mayReplaceMaster ? each.remedy().or(failover.force(null)) : each.remedy()));
            }
        }
    }

    private ProbeResult at(HostPort server) {
        return view.get(server);
    }

    // ---- the reparent

    /** A master that is not writable may have restarted, which turns semi-sync off. */
    private boolean isSemiSync() {
        return status(from).isSemiSyncMaster()
                || (!isMasterWritable() && statuses.values().stream().anyMatch(ServerStatus::isSemiSyncReplica));
    }

    /** The operation to begin; null if there is no candidate. */
    public @Nullable Reparent reparent() {
        HostPort to = candidate;
        if (to == null) {
            return null;
        }
        SemiSync semiSync = semiSync(to);
        Reparent reparent = Reparent.of(
                request.kind(),
                from,
                request.isFailover() && request.candidate() == null ? from : to,
                new Reparent.Baseline(
                        semiSync,
                        cluster.policy().maxDataLossMillis() > 0 || semiSync.timeoutMillis() < ServerStatus.DAY_MILLIS,
                        request.isFailover()
                                ? view.reachable().stream()
                                        .filter(statuses::containsKey)
                                        .toList()
                                : List.of(),
                        Replicas.runningReceivers(cluster, view),
                        Replicas.runningAppliers(cluster, view),
                        ""),
                request.reason());
        reparent = discardsRelayLog(to) ? reparent.with(Reparent.Fact.DISCARDS_RELAY_LOG) : reparent;
        return request.skipsHooks()
                ? reparent.with(Reparent.Fact.SKIPS_HOOKS)
                        .with(List.of(new Step(millis, Step.Type.HOOK, TimelineText.HOOKS_SKIPPED)))
                : reparent;
    }

    private SemiSync semiSync(HostPort to) {
        Reparent last = cluster.reparentOrNull();
        if (last != null && cluster.isChangingMaster()) {
            return last.baseline().semiSync(); // it has turned semi-sync off on the replicas
        }
        if (cluster.policy().isLossless()) {
            return cluster.semiSync();
        }
        ServerStatus master = status(from);
        ServerStatus settings = master.isSemiSyncMaster() ? master : statuses.getOrDefault(to, master);
        return Replicas.semiSync(cluster, view, isSemiSync() ? settings : null);
    }

    private Outcome<ServerStatus> outcome(HostPort server) {
        return Objects.requireNonNull(outcomes.get(server));
    }

    private ServerStatus status(HostPort server) {
        return statuses.getOrDefault(server, ServerStatus.UNKNOWN);
    }

    private void blockWithoutStatus(HostPort server) {
        if (Replicas.isDisregarded(cluster, server)) {
            block(Kind.OUT_OF_SERVICE, server, server + " " + RebuildText.outOfService(cluster.roles(), server));
            return;
        }
        block(
                outcome(server).cause() == Outcome.Cause.UNSUPPORTED_VERSION
                        ? Kind.UNSUPPORTED_VERSION
                        : Kind.ofUnreadable(at(server)),
                server,
                PreflightText.probeFailed(server, outcome(server).message()));
    }
}
