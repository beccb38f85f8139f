package io.heliograph.daemon.ha.control;

import io.heliograph.command.Command;
import io.heliograph.command.Reparent;
import io.heliograph.command.Reparent.Fact;
import io.heliograph.command.RoleState;
import io.heliograph.command.Step;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.MissingPrivileges;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.explain.ServerClauses;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Forecast;
import io.heliograph.daemon.ha.model.Forecast.Reaction;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.MasterEvidence;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.model.NodeContact;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.model.Report;
import io.heliograph.daemon.ha.model.Sample;
import io.heliograph.daemon.ha.model.ServerHistory;
import io.heliograph.daemon.ha.model.Streak;
import io.heliograph.daemon.ha.plan.Action;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.plan.FencingOutlook;
import io.heliograph.daemon.ha.plan.Holds;
import io.heliograph.daemon.ha.plan.Ranking;
import io.heliograph.daemon.ha.plan.Request;
import io.heliograph.daemon.ha.reparent.Assessment;
import io.heliograph.daemon.ha.reparent.LossMeasurement;
import io.heliograph.daemon.ha.reparent.Preflight;
import io.heliograph.daemon.ha.reparent.Round;
import io.heliograph.daemon.ha.roles.Roles;
import io.heliograph.daemon.ha.status.ConnectionUsage;
import io.heliograph.daemon.ha.status.FailoverOffer;
import io.heliograph.daemon.ha.topology.DataLoss;
import io.heliograph.daemon.ha.topology.Durability;
import io.heliograph.daemon.ha.topology.ErrantTransactions;
import io.heliograph.daemon.ha.topology.Evidence;
import io.heliograph.daemon.ha.topology.Isolation;
import io.heliograph.daemon.ha.topology.Prerequisites;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.daemon.ha.topology.SemiSyncReplicas;
import io.heliograph.daemon.ha.topology.ServerNames;
import io.heliograph.daemon.ha.topology.Witnesses;
import io.heliograph.fsm.DryRun;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The failover side of one monitored MySQL cluster. On every node that has a login, it collects evidence and assesses
 * the readiness. On the leader, it also starts automatic failovers, executes reparents, and reconciles the servers.
 */
final class ClusterController {

    /** The nodes and the replicas must agree for this long that the master is dead, however long it has been silent. */
    private static final Duration DEAD_CONFIRMATION = Duration.ofMillis(200);
    /** Silence proves nothing until a probe has timed out. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    /** An older round says nothing about the master. */
    private static final Duration ROUND_TTL = Duration.ofSeconds(5);

    /** A failover that has waited for others begins only with a probe of its master that is this recent. */
    private static final Duration PROBE_TTL = Duration.ofSeconds(3);
    /** See {@link #isUneventful}. Replicas are not probed more often. */
    private static final Duration ROUTINE_INTERVAL = Duration.ofSeconds(8);

    private static final Duration EVENTS_INTERVAL = Duration.ofMinutes(1);
    /** An older list of disabled events is not trusted; the stall timeout is added. */
    private static final Duration EVENTS_TTL = Duration.ofMinutes(5);

    private static final Duration PRIVILEGES_INTERVAL = Duration.ofMinutes(1);
    /**
     * While privileges are missing, or the replication login fails, so that the operator sees the effect of a repair.
     */
    private static final Duration AWAIT_REPAIR_INTERVAL = Duration.ofSeconds(5);

    private static final int PROBES_PER_USERS_READ = 20;
    private static final Duration REPLICATION_LOGIN_INTERVAL = Duration.ofSeconds(30);

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);
    /** Between two rounds while the probes show work, and the locked reads show none. */
    private static final Duration RECHECK_INTERVAL = Duration.ofMillis(500);

    /** This node's monitoring. */
    interface Probes {
        /** The last result of each server, with ages as of the current step. */
        Map<HostPort, ProbeResult> report(String alias);

        ServerNames names(RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses);

        /** The longest time between two probes of a cluster's master, unless this node is overloaded. */
        Duration masterInterval(String alias);

        /** Whether this cluster and hundreds of others have just changed. */
        boolean isInMassOutage(String alias);

        /**
         * Whether nothing has changed in this cluster for a while, and so many are monitored that the probe intervals
         * have grown.
         */
        boolean isStableAmongMany(String alias);

        /** See {@link Query.ProbeSoon}. */
        boolean probeSoon(String alias);

        /**
         * Probes the cluster in the next tick, unless a probe of its master has ended after this moment.
         *
         * @return true if no new probe is needed, as is always the case while masters are probed at least every second
         */
        boolean refreshProbeOfMaster(String alias, Moment after);

        /** When the probe that is in flight to a server was sent; null for none. */
        @Nullable
        Moment pendingSince(HostPort server);
    }

    /** What this node knows about one master. A new master gets a new object. */
    private static final class Tenure {
        private final HostPort master;
        private final Evidence evidence;
        private final Streak deadStreak = new Streak();

        /** Whether this node's last probe has found the master writable. */
        private boolean isWritable;
        /** See {@link Isolation#isRefusing}. */
        private final Streak refusing = new Streak();

        /** See {@link Isolation#isPortClosed}. */
        private final Streak portClosed = new Streak();

        /** See {@link FencingOutlook#privilegedUsers}. */
        private List<String> privilegedUsers = List.of();

        private @Nullable Moment nextUsersRead;

        private @Nullable Sample<List<Report>> lastRound;

        /** The {@link Witnesses#silence} in that round; null for none. */
        private @Nullable Duration replicaSilence;
        /**
         * The scheduled events that are disabled on the master. Its replicas cannot tell, and any node can lead its
         * failover.
         */
        private @Nullable Sample<Set<String>> disabledEvents;

        private @Nullable Moment eventsQueried;
        /** The master's status when it was last writable. A restart turns semi-sync off. */
        private @Nullable ServerStatus lastWritable;

        /**
         * The process of a restarted master whose repromotion is blocked, because only a replica that cannot be
         * promoted has its last transactions; otherwise empty. The leader begins no second repromotion of that process.
         */
        private String blockedRunId = "";

        /** See {@link Candidates.Observations#excluded}. */
        private Set<HostPort> excluded = Set.of();

        /** The replicas that were not replicating in their last probe. */
        private final Set<HostPort> stopped = new HashSet<>();

        /** See {@link Candidates.Observations#replicationLoginProblem}. */
        private String replicationLoginProblem = "";

        /** When that is tested next; null while a test runs. */
        private @Nullable Moment nextLoginTest;

        Tenure(HostPort master, Moment since) {
            this.nextLoginTest = since.plus(REPLICATION_LOGIN_INTERVAL);
            this.master = master;
            this.evidence = new Evidence(master);
        }
    }

    private final String alias;
    private final Context context;
    private final Probes probes;
    private final Controller.Settings settings;
    private final HookSlot hookSlot;
    private final AdminLoop loop;
    private final LocalFence localFence;
    private final Reconciler reconciler;
    private final SchemaComparisons schemas;
    private final TableScans tables;
    private final ConnectionUsage connectionUsage = new ConnectionUsage();
    /** The servers on which the last check found privileges missing. */
    private final Map<HostPort, MissingPrivileges> missingPrivileges = new HashMap<>();

    private final Map<HostPort, Moment> nextPrivilegeCheck = new HashMap<>();
    /** The run id of each server at its last check. */
    private final Map<HostPort, String> checkedRuns = new HashMap<>();

    private @Nullable Tenure tenure;
    private @Nullable Tenure previousTenure;
    private @Nullable Execution execution;
    private @Nullable Guard guard;
    private boolean isCommitting;

    /** When locked reads last showed that this cluster {@link #canWait} for the failovers of others; null for never. */
    private @Nullable Moment yieldedAt;

    /** See {@link #isUneventful}. */
    private @Nullable Moment nextRoutine;

    ClusterController(String alias, Context context, Probes probes, Controller.Settings settings) {
        this.alias = alias;
        this.context = context;
        this.probes = probes;
        this.settings = settings;
        this.hookSlot = new HookSlot(alias, context);
        this.tables = new TableScans(context, () -> probes.masterInterval(alias));
        this.schemas = new SchemaComparisons(alias, context, () -> probes.masterInterval(alias));
        this.loop = new AdminLoop(alias, context, this::aliases, this::decide);
        this.reconciler = new Reconciler(alias, context, loop, settings.hooks());
        this.localFence = new LocalFence(alias, context, probes, loop::isRunning);
    }

    // ---- inputs

    /**
     * Call for each completed periodic probe of one of the cluster's servers, after {@link Probes#report} includes it.
     */
    void onProbe(HostPort server, Sample<Outcome<ServerStatus>> result) {
        cluster().ifPresent(cluster -> {
            tenure(cluster).evidence.observe(cluster, server, result);
            connectionUsage.observe(server, result);
            // do not record the status during a fence: the master can still be writable, with semi-sync already off
            if (server.equals(cluster.master().address()) && !localFence.isFencing()) {
                result.value()
                        .result()
                        .filter(status -> status.isWritable() && status.blockedWrites() == null)
                        .ifPresent(status -> tenure(cluster).lastWritable = status);
            }
            if (server.equals(cluster.master().address())
                    && result.value().state() == Outcome.State.OK
                    && !cluster.isDemoting()) {
                // the master can return, and die again, before the next monitoring round
                tenure(cluster).deadStreak.observe(result, false);
            }
            if (server.equals(cluster.master().address())
                    && (result.value().state() == Outcome.State.OK
                            || result.value().state() == Outcome.State.ERROR)) {
                tenure(cluster).refusing.observe(result, false);
                tenure(cluster).portClosed.observe(result, false);
                noteLocalNodes(cluster);
            }
            if (server.equals(cluster.master().address())) {
                result.value().result().ifPresent(status -> noteBlockedRepromotion(cluster, status));
            }
            result.value().result().ifPresent(status -> reconciler
                    .memory()
                    .observeProbe(
                            cluster, server, result.with(status), () -> Replicas.view(cluster, probes.report(alias))));
            boolean mayInspect = !probes.isInMassOutage(alias);
            if (mayInspect) {
                refreshPrivileges(cluster, server, result.value());
                inspectCatalog(cluster, server, result.value());
            }
            reconciler.drainFormerMasters(cluster, former -> probes.report(alias)
                    .getOrDefault(former, ProbeResult.NOT_PROBED)
                    .isReachable());
            if (cluster.needsReconciling()) {
                boolean isMaster = server.equals(cluster.master().address());
                if (isUneventful(cluster, result.value()) && !(isMaster && context.hasCome(nextRoutine))) {
                    result.value().result().ifPresent(status -> reconciler.refreshEvents(cluster, server, status));
                    return;
                }
                nextRoutine = isMaster ? context.moment().plus(ROUTINE_INTERVAL) : nextRoutine;
                if (mayInspect && isMaster && result.value().state() == Outcome.State.OK) {
                    refreshEvents(cluster);
                    testReplicationLogin(cluster);
                    refreshPrivilegedUsers(cluster);
                }
                result.value().result().ifPresent(status -> {
                    observeForExclusion(cluster, server, status);
                    if (mayInspect) {
                        reconciler.refreshEvents(cluster, server, status);
                    }
                });
                advance();
            }
        });
    }

    /**
     * Whether a probe shows nothing that the rules must see at once. Among hundreds of clusters, they then run only
     * every {@link #ROUTINE_INTERVAL}.
     */
    private boolean isUneventful(RegisteredCluster cluster, Outcome<ServerStatus> probe) {
        ServerStatus status = probe.value();
        return status != null
                && probes.isStableAmongMany(alias)
                && (status.isWritable() ? canCommit(status) : status.isReplicating())
                && !cluster.isReparenting()
                && !tenure(cluster).evidence.hasLostSemiSync();
    }

    private static boolean canCommit(ServerStatus master) {
        return master.waitingCommits() == 0 && !(master.isSemiSyncMaster() && master.lacksSemiSyncClients());
    }

    /**
     * Call after each round that evaluated this cluster, on leader and followers.
     *
     * @param isMasterDead whether the diagnosis is {@code dead-master}, disregarding maintenance; false without a
     *     monitoring quorum
     * @param silence see {@link Witnesses#silence}; null for none
     */
    void onRound(Sample<List<Report>> reports, boolean isMasterDead, @Nullable Duration silence) {
        cluster().ifPresent(cluster -> {
            Tenure current = tenure(cluster);
            current.lastRound = reports;
            current.replicaSilence = silence;
            current.deadStreak.observe(reports, isMasterDead);
            NodeContact contact = context.contactOf(reports);
            current.refusing.observe(reports, Isolation.isRefusing(cluster, contact));
            current.portClosed.observe(reports, Isolation.isPortClosed(cluster, contact));
            advance();
        });
    }

    /** Call when the cluster, the group's pause or the leadership has changed, and when {@link #wakeAt} has come. */
    void advance() {
        cluster()
                .filter(each -> !each.roles().isProtected())
                .ifPresent(each -> tenure(each).evidence.forgetLostSemiSync());
        RegisteredCluster cluster = cluster()
                .filter(each -> context.isLeader() && each.needsReconciling())
                .orElse(null);
        Guard before = guard;
        guard = cluster == null ? null : Guard.of(context.leaderTerm(), cluster);
        if (cluster == null || (before != null && before.term() != context.leaderTerm())) {
            close();
        }
        if (cluster == null) {
            return;
        }
        hookSlot.killIfObsolete();
        reconciler.cancelObsoleteJobs();
        if (loop.isRunning() && !Objects.equals(before, guard)) {
            loop.hurry();
        }
        loop.tick();
        if (!tenure(cluster).deadStreak.holds() || cluster.isReparenting() || isReplacedMasterBack(cluster)) {
            context.failovers().leave(alias);
        }
        if ((cluster.isDemoting() && loop.isRunning()) || context.failovers().isWaiting(alias)) {
            return;
        }
        ClusterView view = ownView(cluster);
        endLostProtection(cluster);
        recordLoss(cluster, view, view);
        if (loop.isRunning()) {
            if (dueFailover(cluster, view).isPresent()) {
                loop.hurry();
            }
        } else if (requestStart(cluster, view)) {
            loop.start(view.servers().keySet().stream()
                    .filter(server ->
                            view.isReachable(server) || view.get(server).state() == ProbeResult.State.NOT_PROBED)
                    .toList());
        }
    }

    /**
     * Whether the loop is needed, and may start now. A failover that is due, but may not, joins the
     * {@link FailoverQueue}.
     */
    private boolean requestStart(RegisteredCluster cluster, ClusterView view) {
        ProbeResult master = view.get(cluster.master().address());
        boolean hasYieldedSinceProbe = yieldedAt != null
                && master.ageMillis() >= context.moment().since(yieldedAt).toMillis()
                && !cluster.isChangingMaster()
                && !isReplacedMasterBack(cluster);
        if (!context.failovers().hasRoom() && (hasYieldedSinceProbe || canWait(cluster, view))) {
            return false; // the next probe asks again
        } else if (cluster.isReparenting()) {
            return true;
        } else if (dueFailover(cluster, view).isEmpty()) {
            return reconciler.isDue(cluster, view);
        }
        return master.isReachable()
                || isReplacedMasterBack(cluster)
                || context.failovers().request(alias, this::refreshEvidence);
    }

    /**
     * Repeats the probe of the dead master if it is too old. Returns true if both it and the last round are recent
     * enough to begin the failover.
     */
    boolean refreshEvidence() {
        Tenure current = tenure;
        Moment deadSince = current == null ? null : current.deadStreak.since().orElse(null);
        if (current == null || deadSince == null) {
            return true; // no failover is due
        }
        Moment oldest = Collections.max(List.of(deadSince, context.moment().plus(PROBE_TTL.negated())));
        return probes.refreshProbeOfMaster(alias, oldest) && isFresh(current.lastRound, ROUND_TTL);
    }

    /**
     * Whether applications lose nothing if other clusters go first: the master, and no other server, accepts writes,
     * and no hook or rebuild is due.
     */
    private boolean canWait(RegisteredCluster cluster, ClusterView view) {
        ProbeResult master = view.get(cluster.master().address());
        return master.writable()
                && canCommit(master.server())
                && view.results().filter(ProbeResult::writable).count() == 1
                && cluster.roles().all(RoleState.Flag.REPLACED).stream().noneMatch(view::isReachable)
                && !cluster.isChangingMaster()
                && !(cluster.isReparenting() && settings.hooks().contains(Hook.POST_PROMOTE))
                && cluster.roles().rebuilding().isEmpty();
    }

    /** Its fence waits for no other cluster. */
    private boolean isReplacedMasterBack(RegisteredCluster cluster) {
        return cluster.roles().all(RoleState.Flag.REPLACED).stream().anyMatch(server -> {
            ProbeResult probe = probes.report(alias).getOrDefault(server, ProbeResult.NOT_PROBED);
            return probe.writable() || probe.bypassesReadOnly();
        });
    }

    /** Whether a switchover or failover of this cluster has a call in flight. */
    boolean isWorking() {
        return loop.isWorking()
                && cluster()
                        .filter(cluster -> cluster.isReparenting()
                                || tenure(cluster).deadStreak.holds())
                        .isPresent();
    }

    /** Null while it waits for nothing but probes and calls. Can change in any step. */
    @Nullable
    Moment wakeAt() {
        return loop.wakeAt();
    }

    /** See {@link Query.Fence}. */
    String fence(long reparentId) {
        return localFence.fence(reparentId);
    }

    /**
     * Stops all work on the servers: there is none left, it yields to other clusters, the cluster is no longer
     * monitored, or the term has ended.
     */
    void close() {
        context.failovers().leave(alias);
        loop.stop();
        hookSlot.killIfObsolete();
        reconciler.cancelObsoleteJobs();
        execution = null;
    }

    // ---- outputs

    /** For {@link Report#deadMasters}; empty while this node reaches the master. */
    Optional<MasterEvidence> evidence() {
        return cluster().flatMap(cluster -> Optional.ofNullable(
                        probes.report(alias).get(cluster.master().address()))
                .filter(master -> !master.isReachable())
                .map(master -> ownEvidence(cluster)));
    }

    /** Assesses the cluster now, from this node's probes; empty until every server has been probed. */
    Optional<Readiness> readiness() {
        return cluster().flatMap(cluster -> readiness(context.state(), cluster));
    }

    private Optional<Readiness> readiness(ReplicatedState state, RegisteredCluster cluster) {
        if (context.hasLostMajority()) {
            return Optional.of(new Readiness.Blocked(
                    List.of(new Blocker(Blocker.Kind.NO_QUORUM, "this node reaches no majority of the nodes"))));
        }
        return probes.report(alias).keySet().containsAll(cluster.servers())
                ? Optional.of(assess(state, cluster, ownView(cluster)).readiness())
                : Optional.empty();
    }

    /**
     * Decides as if the dry run's command had been applied. The command must not change the master: that would end its
     * {@link Tenure}.
     */
    Optional<Forecast> forecast(DryRun dryRun) {
        ReplicatedState state = dryRun.after();
        return clusterIn(state).map(cluster -> {
            ClusterView view = ownView(cluster);
            RegisteredCluster settled =
                    SemiSyncReplicas.settled(cluster, view, context.now().millis());
            Readiness readiness = readiness(state, settled).orElse(null);
            boolean isReachable = view.isReachable(cluster.master().address());
            List<Blocker> holds = holds(state);
            Reaction reaction = Reaction.NONE;
            if (dueFailover(state, cluster, view).isPresent()) {
                reaction = isReachable && !Durability.mayHaveLostCommits(cluster, view)
                        ? Reaction.REPROMOTION
                        : Reaction.FAILOVER;
            } else if (cluster.policy().isAutomatic() && !isReachable && readiness instanceof Readiness.Ready) {
                reaction = Reaction.FAILOVER_AFTER_DELAY;
            } else if (cluster.isDemoting()
                    && holds.isEmpty()
                    && !holds(dryRun.before()).isEmpty()) {
                reaction = Reaction.CONTINUE_FAILOVER;
            }
            return new Forecast(dryRun, readiness, reaction, holds);
        });
    }

    /** See {@link Forecast#holds}.  */
    private List<Blocker> holds(ReplicatedState state) {
        RegisteredCluster cluster =
                clusterIn(state).filter(RegisteredCluster::isDemoting).orElse(null);
        if (cluster == null
                || Objects.requireNonNull(cluster.reparentOrNull()).kind() != Reparent.Kind.AUTOMATIC_FAILOVER) {
            return List.of();
        }
        return Holds.blockersOfReplacingMaster(cluster, context.now().millis());
    }

    /** See {@link FailoverOffer#withAcceptedCommand}. */
    Optional<ActiveCondition> withAcceptedCommand(ActiveCondition condition) {
        return cluster().map(cluster -> new FailoverOffer(cluster, request -> preflight(cluster, request))
                .withAcceptedCommand(condition));
    }

    /** The blockers of a request, by this node's probes; empty unless every server has been probed. */
    private List<Blocker> preflight(RegisteredCluster cluster, Request request) {
        ClusterView view = ownView(cluster);
        Map<HostPort, Outcome<ServerStatus>> outcomes = new LinkedHashMap<>();
        for (HostPort server : cluster.servers()) {
            outcomes.put(
                    server,
                    view.get(view.secondAddresses().getOrDefault(server, server))
                            .toOutcome());
        }
        HostPort master = cluster.master().address();
        if (!outcomes.containsKey(master)
                || outcomes.values().stream().anyMatch(each -> each.state() == Outcome.State.NOT_SENT)) {
            return List.of();
        }
        return new Preflight(
                        cluster,
                        request,
                        outcomes,
                        statuses -> probes.names(cluster, statuses),
                        view.get(master),
                        context.now().millis())
                .blockers();
    }

    /** See {@link ConnectionUsage#conditions}. */
    List<ActiveCondition> fullServers() {
        return cluster().map(connectionUsage::conditions).orElse(List.of());
    }

    /** See {@link Prerequisites#conditions}; empty without automatic failover. */
    List<ActiveCondition> unmetPrerequisites() {
        return cluster()
                .filter(cluster -> cluster.policy().isAutomatic())
                .map(cluster -> new Prerequisites(cluster, Replicas.view(cluster, probes.report(alias))).conditions())
                .orElse(List.of());
    }

    /** See {@link Conditions#handicaps}. */
    List<Blocker> handicaps() {
        return cluster()
                .filter(cluster -> !missingPrivileges.isEmpty()
                        || !tenure(cluster).replicationLoginProblem.isEmpty())
                .map(cluster ->
                        assess(context.state(), cluster, ownView(cluster)).handicaps())
                .orElse(List.of());
    }

    // ---- the leader

    /** One round of the {@link AdminLoop}. */
    private void decide(Sample<Map<HostPort, Outcome<ServerStatus>>> reads) {
        RegisteredCluster cluster = cluster().orElse(null);
        if (cluster == null) {
            close();
            return;
        }
        ServerNames names = probes.names(cluster, Outcome.successes(reads.value()));
        ClusterView probed = ownView(cluster);
        ClusterView view = Replicas.view(
                        cluster,
                        ClusterView.Basis.LOCKED_READS,
                        names,
                        reads.value(),
                        probed.get(cluster.master().address()))
                .withSecondAddresses(probed.secondAddresses());
        recordLoss(cluster, view, probed);
        Optional<Reparent> failover = dueFailover(cluster, Replicas.withSilence(view, probed));
        if (failover.isPresent()) {
            begin(cluster, failover.get(), !view.isReachable(cluster.master().address()));
            return;
        }

        if (context.failovers().isAnyWaiting() && canWait(cluster, view)) {
            yieldedAt = context.moment();
            close();
            return;
        }
        Roles roles = reconciler.begin(cluster, reads.with(view), probed);
        recallDisabledEvents(cluster);
        if (cluster.isReparenting()) {
            Execution current = execution(cluster);
            Assessment assessment = assess(context.state(), cluster, probed);
            current.attempt()
                    .setRefusingSince(tenure(cluster)
                            .refusing
                            .since()
                            .filter(since -> assessment.isolation().isRefusing())
                            .orElse(null));
            current.attempt()
                    .setHasPrivilegedUsers(!tenure(cluster).privilegedUsers.isEmpty());
            current.attempt().setObservations(observations(cluster));
            HostPort old = Objects.requireNonNull(cluster.reparentOrNull()).from();
            current.attempt()
                    .setAddressesOfOldMaster(cluster.servers().stream()
                            .filter(server -> names.canonical(server).equals(old))
                            .toList());
            current.round(new Round(
                    cluster,
                    reads.with(view),
                    probed,
                    roles,
                    current.attempt(),
                    assessment.loss(),
                    context.state(),
                    tenure(cluster).deadStreak.holds(),
                    context.now()));
            return;
        }
        List<Action> actions = roles.next();
        if (!actions.isEmpty()) {
            reconciler.round(cluster, actions);
        } else if (dueFailover(cluster, probed).isPresent()) {
            loop.sleep(RETRY_INTERVAL);
        } else if (reconciler.isDue(cluster, probed)) {
            // the periodic probes are behind, or a server has not responded to the admin login
            loop.sleep(RECHECK_INTERVAL);
        } else {
            close();
        }
    }

    private Optional<Reparent> dueFailover(RegisteredCluster cluster, ClusterView view) {
        return dueFailover(context.state(), cluster, view);
    }

    /**
     * Returns the automatic failover that is due: of a dead master, if the cluster is ready, or of a restarted one to
     * itself.
     */
    private Optional<Reparent> dueFailover(ReplicatedState state, RegisteredCluster cluster, ClusterView view) {
        HostPort master = cluster.master().address();
        Tenure current = tenure(cluster);
        ProbeResult probe = view.get(master);
        boolean isReachable = probe.isReachable();
        boolean isDead = isFresh(current.lastRound, ROUND_TTL) && hasBeenDeadLongEnough(cluster, view);
        // until its first round, a node that has just started cannot tell what a restarted master has lost
        boolean isReadOnly =
                !probe.writable() && phase(cluster) != Reparent.Phase.PROMOTING && current.lastRound != null;
        if (!cluster.policy().isAutomatic() || !(isReachable ? isReadOnly : isDead)) {
            return Optional.empty();
        } else if (cluster.isDemoting()) {
            return isReachable ? Optional.empty() : insteadOfRepromotion(state, cluster);
        }
        Assessment assessment = assess(state, cluster, view);
        if (isReachable) {
            // the samples of a master are those in which it was writable
            List<Step> outage = assessment.loss().positions().stream()
                    .limit(1)
                    .map(last -> new Step(
                            context.now().millis() - last.ageMillis(),
                            Step.Type.WRITES_STOPPED,
                            master + " was last seen writable"))
                    .toList();
            boolean mayHaveLostCommits = Durability.mayHaveLostCommits(cluster, view);
            // a replica replaces such a master, and must be proven to be within the maximum data loss
            Optional<GtidSet> minimum = mayHaveLostCommits && cluster.policy().isAsynchronous()
                    ? assessment.loss().minimum(cluster.policy().maxDataLossMillis())
                    : Optional.of(probe.server().position());
            String cause =
                    "the master " + (mayHaveLostCommits ? ServerClauses.MAY_HAVE_LOST_COMMITS : "restarted read-only");
            return assessment.mayRepromoteMaster()
                            && minimum.isPresent()
                            && !probe.server().runId().equals(current.blockedRunId)
                    ? Optional.of(automatic(cluster, view, minimum.get(), cause)
                            .with(outage)
                            .with(Fact.REPROMOTION))
                    : Optional.empty();
        }
        if (!(assessment.readiness() instanceof Readiness.Ready)) {
            return Optional.empty();
        }
        DataLoss loss = assessment.loss();
        GtidSet minimum = loss.minimum(cluster.policy().maxDataLossMillis()).orElse(GtidSet.NONE);
        return Optional.of(automatic(cluster, view, minimum, "the master did not respond")
                .with(
                        loss.positions().isEmpty()
                                ? List.of()
                                : List.of(Execution.writesStopped(context.now(), master, loss))));
    }

    /** Without this, {@code abort} would be followed by the same failover, with the same blocker. */
    private void noteBlockedRepromotion(RegisteredCluster cluster, ServerStatus master) {
        Reparent reparent = cluster.reparentOrNull();
        Reparent.Wait wait = reparent == null ? null : reparent.progress().waitingFor();
        if (master.isWritable()) {
            tenure(cluster).blockedRunId = "";
        } else if (reparent != null && cluster.isDemoting() && reparent.has(Fact.REPROMOTION)) {
            boolean hasNoCandidate = wait != null && Blocker.of(wait).kind() == Blocker.Kind.NO_CANDIDATE;
            tenure(cluster).blockedRunId = hasNoCandidate ? master.runId() : "";
        }
    }

    /**
     * For a master that has died while it was being made writable. The baseline stays, because the receivers may be
     * stopped by now.
     */
    private Optional<Reparent> insteadOfRepromotion(ReplicatedState state, RegisteredCluster cluster) {
        return Optional.ofNullable(cluster.reparentOrNull())
                .filter(running -> running.has(Fact.REPROMOTION)
                        && !context.isHeldByLimit(cluster)
                        && state.pausedUntil(cluster) <= context.now().millis())
                .map(running -> Reparent.of(
                        running.kind(),
                        running.from(),
                        running.from(),
                        running.baseline(),
                        "automatic failover: the master failed again"));
    }

    /**
     * A master that has crashed gets the failover delay. A silent one gets the stall timeout, from the start of its
     * silence.
     */
    private boolean hasBeenDeadLongEnough(RegisteredCluster cluster, ClusterView view) {
        Tenure current = tenure(cluster);
        Streak dead = current.deadStreak;
        if (!dead.heldFor(DEAD_CONFIRMATION)) {
            return false;
        }
        Duration deadFor = context.moment().since(dead.since().orElseThrow());
        Duration lostByNodes =
                Duration.ofMillis(DataLoss.of(evidence(cluster, view)).deathMillis());
        Duration lostByReplicas =
                Objects.requireNonNullElse(current.replicaSilence, deadFor.plus(shortestNetTimeout(view)));
        Duration untilReplicasNoticed = lostByNodes.minus(deadFor);
        // silence cannot be noticed before a probe has timed out; behind a proxy, that is the only sign of a crash
        boolean wasNoticedAtOnce = current.replicaSilence == null && untilReplicasNoticed.compareTo(PROBE_TIMEOUT) < 0;
        boolean hasCrashed = wasNoticedAtOnce || current.portClosed.heldFor(failoverDelay(cluster));
        boolean hasStalled =
                Collections.min(List.of(lostByNodes, lostByReplicas)).compareTo(stallTimeout(cluster)) >= 0;
        // replicas that lose the master much later than the nodes may only be reconnecting
        boolean isOneFailure = untilReplicasNoticed.toSeconds() <= ServerStatus.MAX_NET_TIMEOUT_SECONDS;
        return dead.heldFor(failoverDelay(cluster)) ? hasCrashed || hasStalled : isOneFailure && hasStalled;
    }

    private static Duration shortestNetTimeout(ClusterView view) {
        return Duration.ofSeconds(view.results()
                .filter(each -> each.source() != null)
                .mapToInt(each -> each.server().netTimeoutSeconds())
                .min()
                .orElse(0));
    }

    private Reparent automatic(RegisteredCluster cluster, ClusterView view, GtidSet minimum, String cause) {
        HostPort master = cluster.master().address();
        boolean isAsynchronous = cluster.policy().maxDataLossMillis() > 0;
        String minimumGtids = isAsynchronous ? minimum.toString() : "";

        return Reparent.of(
                Reparent.Kind.AUTOMATIC_FAILOVER,
                master,
                master,
                new Reparent.Baseline(
                        isAsynchronous
                                ? Replicas.semiSync(cluster, view, semiSyncSource(cluster, view))
                                : cluster.semiSync(),
                        isAsynchronous,
                        List.of(),
                        Replicas.runningReceivers(cluster, view),
                        Replicas.runningAppliers(view),
                        minimumGtids),
                "automatic failover: " + cause);
    }

    /**
     * The status with the master's semi-sync settings, or a replica's if this node has never seen it writable; null
     * without semi-sync.
     */
    private @Nullable ServerStatus semiSyncSource(RegisteredCluster cluster, ClusterView view) {
        ServerStatus master = tenure(cluster).lastWritable;
        if (master != null) {
            return master.isSemiSyncMaster() ? master : null;
        }
        return view.results()
                .map(ProbeResult::server)
                .filter(ServerStatus::isSemiSyncReplica)
                .findFirst()
                .orElse(null);
    }

    /** If any node has a pre-failover or fence hook, the failover of a dead master needs it under every leader. */
    private void begin(RegisteredCluster cluster, Reparent failover, boolean isMasterDead) {
        Reparent begun =
                isMasterDead && isOnAnyNode(Hook.PRE_FAILOVER) ? failover.with(Fact.NEEDS_PRE_FAILOVER) : failover;
        begun = isMasterDead && isOnAnyNode(Hook.FENCE) ? begun.with(Fact.NEEDS_FENCE) : begun;
        Command command = new Command.BeginReparent(
                alias,
                cluster.revision().value(),
                begun,
                context.now().millis(),
                isMasterDead ? settings.failoverLimit() : null);
        loop.await(new Call.Commit(command), done -> {}, Duration.ZERO);
    }

    private boolean isOnAnyNode(Hook hook) {
        NodeContact contact = context.contact();
        return settings.hooks().contains(hook)
                || (contact != null
                        && contact.round().value().stream()
                                .anyMatch(report -> report.hooks().contains(hook)));
    }

    private Execution execution(RegisteredCluster cluster) {
        Reparent reparent = Objects.requireNonNull(cluster.reparentOrNull());
        Execution current = execution;
        if (current == null || current.attempt().id() != reparent.id()) {
            current = new Execution(context, loop, reconciler, hookSlot, settings.hooks(), cluster);
            execution = current;
        }
        return current;
    }

    /** After a failover, the old master may never say which of its events were disabled. */
    private void recallDisabledEvents(RegisteredCluster cluster) {
        Reparent reparent = cluster.reparentOrNull();
        if (reparent == null || !reparent.isFailover()) {
            return;
        }
        Tenure old = tenure(cluster).master.equals(reparent.from()) ? tenure : previousTenure;
        Sample<Set<String>> events = old != null && old.master.equals(reparent.from()) ? old.disabledEvents : null;
        if (events != null && isFresh(events, EVENTS_TTL.plus(stallTimeout(cluster)))) {
            reconciler.memory().setDisabledEvents(events.value());
        }
    }

    /** {@link Roles} does the same, but needs the admin login, which a master without free connections refuses. */
    private void endLostProtection(RegisteredCluster cluster) {
        Evidence evidence = tenure(cluster).evidence;
        if (evidence.mustEndProtection()
                && cluster.roles().isProtected()
                && !cluster.isChangingMaster()
                && !isCommitting) {
            commit(new Command.SetRoleState(
                    alias, cluster.revision().value(), cluster.roles().unprotected()));
        }
    }

    private void recordLoss(RegisteredCluster cluster, ClusterView view, ClusterView probed) {
        if (!isCommitting) {
            LossMeasurement.due(context.state().history(), cluster, view, probed)
                    .ifPresent(this::commit);
        }
    }

    private void commit(Command command) {
        isCommitting = true;
        context.call(new Call.Commit(command), done -> isCommitting = false);
    }

    // ---- evidence

    private void noteLocalNodes(RegisteredCluster cluster) {
        NodeContact contact = context.contact();
        if (contact != null && cluster.policy().maxDataLossMillis() > 0) {
            tenure(cluster).evidence.setLocalNodes(contact.nodesIn(Isolation.dataCentreOfMaster(cluster)));
        }
    }

    private Assessment assess(ReplicatedState state, RegisteredCluster cluster, ClusterView view) {
        boolean hasLostSemiSync = tenure(cluster).evidence.hasLostSemiSync();
        List<MasterEvidence> evidence = evidence(cluster, view);
        Sample<List<Report>> round = tenure(cluster).lastRound;
        boolean isReachable = view.isReachable(cluster.master().address());
        NodeContact contact =
                round != null && !isReachable && isFresh(round, ROUND_TTL) ? context.contactOf(round) : null;
        return new Assessment(
                cluster,
                view,
                observations(cluster),
                evidence,
                Isolation.of(cluster, evidence, contact),
                probes.masterInterval(alias).toMillis(),
                state.pausedUntil(cluster),
                context.now().millis(),
                new FencingOutlook(settings.hooks(), settings.hookTimeout(), tenure(cluster).privilegedUsers),
                context.isHeldByLimit(cluster),
                hasLostSemiSync,
                tenure(cluster).deadStreak.holds());
    }

    private Candidates.Observations observations(RegisteredCluster cluster) {
        Tenure current = tenure(cluster);
        Set<HostPort> excluded = new HashSet<>(current.excluded);
        Sample<List<Report>> round = current.lastRound;
        if (current.lastWritable == null && round != null) {
            // this node has started since the master died
            round.value().stream()
                    .flatMap(report -> Stream.ofNullable(report.deadMasters().get(alias)))
                    .forEach(peer -> excluded.addAll(peer.excluded()));
        }
        return new Candidates.Observations(missingPrivileges, excluded, current.replicationLoginProblem);
    }

    private void observeForExclusion(RegisteredCluster cluster, HostPort server, ServerStatus status) {
        Tenure current = tenure(cluster);
        if (server.equals(current.master)) {
            rememberExcluded(cluster, server);
        } else if (!status.isReplicating()) {
            current.stopped.add(server);
            rememberExcluded(cluster, server);
        } else if (current.stopped.remove(server) && !cluster.isDemoting()) {
            // the operator has started it, perhaps so that it replaces the dead master
            current.excluded = current.excluded.stream()
                    .filter(other -> !other.equals(server))
                    .collect(Collectors.toSet());
        }
    }

    /**
     * Call when the master, or a replica with a stopped thread, has just responded. Any other fault of a replica can be
     * a consequence of the master's death, until the master responds again.
     */
    private void rememberExcluded(RegisteredCluster cluster, HostPort server) {
        ClusterView view = ownView(cluster);
        HostPort master = cluster.master().address();
        if (!view.get(master).writable() || cluster.isDemoting()) {
            return;
        }
        Set<HostPort> before = tenure(cluster).excluded;
        tenure(cluster).excluded =
                Candidates.forReadiness(
                                cluster,
                                view,
                                observations(cluster),
                                context.now().millis())
                        .excluded()
                        .stream()
                        .filter(each -> server.equals(master) || each.equals(server) || before.contains(each))
                        .collect(Collectors.toSet());
    }

    /** The evidence of all nodes about a dead master; otherwise this node's. */
    private List<MasterEvidence> evidence(RegisteredCluster cluster, ClusterView view) {
        Sample<List<Report>> round = tenure(cluster).lastRound;
        ProbeResult master = view.get(cluster.master().address());
        MasterEvidence own = ownEvidence(cluster);
        if (round == null || master.isReachable() || (!cluster.isDemoting() && !isFresh(round, ROUND_TTL))) {
            return List.of(own);
        }
        long age = context.moment().since(round.received()).toMillis();
        List<MasterEvidence> all = round.value().stream()
                .flatMap(report -> Stream.ofNullable(report.deadMasters().get(alias)))
                .map(each -> each.olderBy(age))
                .toList();
        return all.isEmpty() ? List.of(own) : all;
    }

    private MasterEvidence ownEvidence(RegisteredCluster cluster) {
        Tenure current = tenure(cluster);
        ProbeResult master = probes.report(alias).get(current.master);
        return current.evidence.asOf(
                context.moment(),
                master == null ? ServerHistory.NEVER : master.history().sentMillis(),
                current.excluded);
    }

    private void refreshEvents(RegisteredCluster cluster) {
        Tenure current = tenure(cluster);
        Moment last = current.eventsQueried;
        if (cluster.policy().isAutomatic()
                && !cluster.isReparenting()
                && !cluster.roles().has(current.master, RoleState.Flag.ENABLE_EVENTS)
                && (last == null || context.moment().isAfter(last.plus(EVENTS_INTERVAL)))) {
            current.eventsQueried = context.moment();
            context.call(new Call.ReadDisabledEvents(current.master), result -> result.value()
                    .result()
                    .ifPresent(events -> current.disabledEvents = result.with(events)));
        }
    }

    /** A read that fails leaves the last result. */
    private void refreshPrivilegedUsers(RegisteredCluster cluster) {
        Tenure current = tenure(cluster);
        ServerStatus master = current.lastWritable;
        if (master != null
                && !cluster.isChangingMaster()
                && context.hasCome(current.nextUsersRead)
                && master.flavor().canBypassReadOnly()) {
            current.nextUsersRead =
                    context.moment().plus(probes.masterInterval(alias).multipliedBy(PROBES_PER_USERS_READ));
            context.call(
                    new Call.ReadPrivilegedUsers(current.master),
                    read -> read.value().result().ifPresent(users -> current.privilegedUsers = users));
        }
    }

    /** Reads no schemas or tables while a failover may be due. */
    private void inspectCatalog(RegisteredCluster cluster, HostPort server, Outcome<ServerStatus> probe) {
        Tenure current = tenure(cluster);
        ServerStatus status = probe.value();
        if (server.equals(current.master)) {
            current.isWritable = status != null && status.isWritable();
        }
        if (status != null && current.isWritable) {
            schemas.onProbe(cluster, server, status);
            tables.onProbe(cluster, server, status);
        }
    }

    /** A check that fails counts as nothing missing: it must not block a failover. */
    private void refreshPrivileges(RegisteredCluster cluster, HostPort server, Outcome<ServerStatus> probe) {
        ServerStatus status = probe.value();
        if (!cluster.policy().isAutomatic()) {
            missingPrivileges.clear();
            checkedRuns.clear();
            nextPrivilegeCheck.clear();
        } else if (status != null
                && (context.hasCome(nextPrivilegeCheck.get(server))
                        || !status.runId().equals(checkedRuns.get(server)))) {
            checkedRuns.put(server, status.runId());
            nextPrivilegeCheck.put(server, context.moment().plus(PRIVILEGES_INTERVAL));
            context.call(new Call.ReadMissingPrivileges(server), result -> {
                boolean wasMissing = missingPrivileges.remove(server) != null;
                result.value()
                        .result()
                        .filter(missing -> !missing.isEmpty())
                        .ifPresent(missing -> missingPrivileges.put(server, missing));
                if (wasMissing || missingPrivileges.containsKey(server)) {
                    nextPrivilegeCheck.put(server, result.sent().plus(AWAIT_REPAIR_INTERVAL));
                }
            });
        }
    }

    /**
     * The test can open a channel on the master, so it waits while that is the operator's. One that gets no answer
     * leaves the last result.
     */
    private void testReplicationLogin(RegisteredCluster cluster) {
        Tenure current = tenure(cluster);
        long millis = context.now().millis();
        if (!cluster.policy().isAutomatic()) {
            current.replicationLoginProblem = "";
            return;
        }
        if (current.nextLoginTest == null
                || !context.hasCome(current.nextLoginTest)
                || cluster.isReparenting()
                || context.state().pausedUntil(cluster) > millis
                || cluster.isInMaintenance(current.master, millis)) {
            return;
        }
        ClusterView view = ownView(cluster);
        new Ranking(cluster, view)
                .best(Candidates.forReadiness(cluster, view, observations(cluster), millis)
                        .eligible())
                .ifPresent(candidate -> {
                    current.nextLoginTest = null;
                    context.call(new Call.TestReplicationLogin(alias, current.master, candidate), result -> {
                        result.value().result().ifPresent(problem -> current.replicationLoginProblem = problem);
                        current.nextLoginTest = result.received()
                                .plus(
                                        current.replicationLoginProblem.isEmpty()
                                                ? REPLICATION_LOGIN_INTERVAL
                                                : AWAIT_REPAIR_INTERVAL);
                    });
                });
    }

    private boolean isFresh(@Nullable Sample<?> sample, Duration limit) {
        return sample != null && !context.moment().isAfter(sample.received().plus(limit));
    }

    /** The monitored addresses that lead to the same server as another one. */
    private Set<HostPort> aliases() {
        return cluster()
                .map(cluster -> Replicas.view(cluster, probes.report(alias))
                        .secondAddresses()
                        .keySet())
                .orElse(Set.of());
    }

    /**
     * This node's probes. If it has never seen the master writable, the master's last status comes from its peers: the
     * Raft log has no server id, and its position can be hours old.
     */
    private ClusterView ownView(RegisteredCluster cluster) {
        ClusterView view = Replicas.view(cluster, probes.report(alias));
        HostPort master = cluster.master().address();
        Sample<List<Report>> round = tenure(cluster).lastRound;
        if (round != null && view.get(master).history().aliveMillis() >= ServerHistory.NEVER) {
            List<ServerHistory> ofPeers = round.value().stream()
                    .flatMap(report -> Stream.ofNullable(
                            report.clusters().getOrDefault(alias, Map.of()).get(master)))
                    .map(ProbeResult::history)
                    .toList();
            view = view.map((server, probe) -> server.equals(master)
                    ? probe.withHistory(probe.history().withLastWritableStatusFrom(ofPeers))
                    : probe);
        }
        return ErrantTransactions.mark(cluster, view);
    }

    private Tenure tenure(RegisteredCluster cluster) {
        Tenure current = tenure;
        if (current == null || !current.master.equals(cluster.master().address())) {
            previousTenure = current;
            current = new Tenure(cluster.master().address(), context.moment());
            tenure = current;
        }
        return current;
    }

    private static Duration failoverDelay(RegisteredCluster cluster) {
        return Duration.ofMillis(cluster.policy().timing().delayMillis());
    }

    private static Duration stallTimeout(RegisteredCluster cluster) {
        return Duration.ofMillis(cluster.policy().timing().effectiveStallTimeoutMillis());
    }

    private static Reparent.Phase phase(RegisteredCluster cluster) {
        Reparent reparent = cluster.reparentOrNull();
        return reparent == null ? Reparent.Phase.DONE : reparent.phase();
    }

    private Optional<RegisteredCluster> cluster() {
        return clusterIn(context.state());
    }

    private Optional<RegisteredCluster> clusterIn(ReplicatedState state) {
        return state.clusters().get(alias).filter(cluster -> cluster.monitoring()
                .isPresent());
    }
}
