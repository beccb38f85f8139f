package io.heliograph.failover.preflight;

import io.heliograph.command.Command;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.ErrantPreview;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.MySqlInspector;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.db.client.ReplicationTest;
import io.heliograph.failover.db.client.ServerError;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.explain.PreflightText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.rebuild.RebuildCheck;
import io.heliograph.failover.reparent.Attempt;
import io.heliograph.failover.reparent.Preflight;
import io.heliograph.failover.roles.ErrantRepair;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Preflight checks for a switchover, a manual failover and a rebuild. They change no server's role or data, but can
 * open a temporary replication channel on the master, and write one no-op transaction there.
 *
 * <p><b>Threads:</b> any; every method blocks for up to several seconds while it queries the servers.
 */
public final class ReparentPlanner {

    /** For resolving a candidate that the operator gives under another host name. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    /** How long a plan waits for the previous reparent to repoint the servers. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(3);

    private final @Nullable DatabaseProbe probe;
    private final LiveController controller;
    private final Supplier<ReplicatedState> state;
    private final Function<String, @Nullable ReplicationLogin> replication;
    private final Set<Hook> hooks;
    private final Executor threads;
    private final boolean mayWrite;

    /**
     * @param mayWrite false skips the test that needs a no-op transaction
     */
    ReparentPlanner(
            LiveController controller,
            LiveController.Settings settings,
            Supplier<ReplicatedState> state,
            Executor threads,
            boolean mayWrite) {
        this.probe = controller.kinds().contains(Monitoring.Kind.MYSQL)
                ? settings.probes().get(Monitoring.Kind.MYSQL)
                : null;
        this.controller = controller;
        this.state = state;
        this.replication = settings.replication();
        this.hooks = settings.hooks().keySet();
        this.threads = threads;
        this.mayWrite = mayWrite;
    }

    PreflightServers connect(RegisteredCluster cluster) {
        return connect(cluster, true);
    }

    PreflightServers connect(RegisteredCluster cluster, boolean readsPrerequisites) {
        return new PreflightServers(cluster.servers(), server -> admin(cluster, server), readsPrerequisites, threads);
    }

    private MySqlInspector admin(RegisteredCluster cluster, HostPort server) {
        return new MySqlInspector(server, Objects.requireNonNull(probe), () -> replication.apply(cluster.alias()));
    }

    /**
     * The result of the checks.
     *
     * @param reparent the operation to begin; null if there is no candidate
     * @param candidate the replica that it is expected to promote; a failover without a named one chooses again after
     *     the replicas have stopped receiving
     * @param revision the cluster's revision that was checked; the operation begins only if it is still current
     * @param blockers empty if the operation can begin
     * @param lostTransactions for a failover, how many transactions this node saw on the master or a replica that the
     *     candidate has not received. The failover may still fetch some of them from another replica
     * @param outcome what a failover would do to acknowledged writes; null for a switchover, and if there are blockers
     * @param warnings the {@link Preflight#warnings}, and one for each replica that could not be checked
     */
    public record Plan(
            @Nullable Reparent reparent,
            @Nullable HostPort candidate,
            long revision,
            List<Blocker> blockers,
            long lostTransactions,
            @Nullable LossOutcome outcome,
            List<String> warnings) {

        /** Commits the start of a plan that has no blockers. The leader's controller then executes it. */
        public WriteOutcome begin(WriteService writes, String alias, String by) {
            return writes.beginReparent(alias, revision, Objects.requireNonNull(reparent), by);
        }

        private Plan with(Reparent.Fact fact) {
            return new Plan(
                    reparent == null ? null : reparent.with(fact),
                    candidate,
                    revision,
                    blockers,
                    lostTransactions,
                    outcome,
                    warnings);
        }

        /** The blockers' messages, with their commands. */
        public List<String> problems() {
            return blockers.stream().map(Blocker::text).toList();
        }
    }

    /**
     * Checks a switchover or manual failover. A failed query is reported as a blocker, not thrown. Retries for a few
     * seconds while the previous reparent is still repointing servers.
     */
    public Plan plan(RegisteredCluster cluster, Request request) {
        return plan(cluster, request, Set.of(), List.of());
    }

    /**
     * @param allowedUsers database users that can write despite {@code read_only}, but, on the operator's word, do not
     * @param among the replicas to choose from if the request names no candidate; empty for all
     */
    public Plan plan(RegisteredCluster cluster, Request request, Set<String> allowedUsers, List<HostPort> among) {
        RegisteredCluster now = cluster;
        Plan plan = check(now, request, allowedUsers, among);
        long end = System.nanoTime() + GRACE_PERIOD.toNanos();
        while (!plan.blockers().isEmpty() && now.isReparenting() && !now.isDemoting() && System.nanoTime() < end) {
            pause(GRACE_PERIOD.dividedBy(10));
            now = state.get().clusters().get(cluster.alias()).orElse(cluster);
            plan = check(now, request, allowedUsers, among);
        }
        return plan;
    }

    static void pause(Duration time) {
        try {
            TimeUnit.MILLISECONDS.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CompletionException(e);
        }
    }

    private Plan check(RegisteredCluster cluster, Request request, Set<String> allowedUsers, List<HostPort> among) {
        Monitoring monitoring = cluster.monitoringOrNull();
        if (monitoring == null) {
            return blocked(
                    cluster,
                    Kind.UNMONITORED,
                    "the cluster is not monitored; name its master and its replicas with heliograph cluster configure "
                            + cluster.alias() + " --server SERVER");
        }
        if (monitoring.kind() != Monitoring.Kind.MYSQL) {
            return blocked(
                    cluster, Kind.UNSUPPORTED_DATABASE, "switchover and failover support only MySQL and MariaDB");
        }
        if (!monitoring.servers().contains(cluster.master().address())) {
            return blocked(cluster, Kind.MASTER_UNMONITORED, unmonitoredMaster(cluster));
        }
        if (probe == null) {
            return blocked(
                    cluster,
                    Kind.MISSING_LOGIN,
                    "this node has no MySQL login; set topology.mysql in its configuration");
        }
        try (PreflightServers servers = connect(cluster, !request.isFailover())) {
            // if none can be promoted, the blockers of the first one say why
            Request named = among.isEmpty() || request.candidate() != null
                    ? request
                    : request.withCandidate(preflight(cluster, request, servers)
                            .bestAmong(among)
                            .orElse(among.get(0)));
            Plan plan = check(cluster, named, allowedUsers, servers);
            return named.equals(request) || state.get().level() < Command.MaintainDataCentre.LEVEL
                    ? plan
                    : plan.with(Reparent.Fact.CHOSEN_IN_DATA_CENTRE);
        } catch (ServerError | IOException e) {
            return blocked(cluster, Kind.PROBE_FAILED, "a query failed during the checks: " + e.getMessage());
        }
    }

    /**
     * Reads the servers of a monitored cluster for {@code heliograph rejoin}. A failed query is part of the view, and
     * is not thrown.
     *
     * @return empty unless the cluster is MySQL or MariaDB, and this node has its admin and replication logins
     */
    public Optional<ClusterView> read(RegisteredCluster cluster) {
        return withServers(cluster, servers -> view(cluster, servers));
    }

    /** As {@link #read}, for {@code heliograph rebuild}. A failed query becomes a blocker. */
    public Optional<RebuildCheck> checkRebuild(
            RegisteredCluster cluster, HostPort server, RebuildCheck.Options options) {
        return withServers(cluster, servers -> {
            Map<HostPort, Outcome<CopyFacts>> facts = new LinkedHashMap<>();
            servers.statuses()
                    .keySet()
                    .forEach(each -> facts.put(each, ServerRequest.outcomeOf(servers.get(each)::copyFacts)));
            RebuildCheck.Site site = new RebuildCheck.Site(
                    state.get(),
                    hooks,
                    each -> facts.getOrDefault(each, Outcome.failed(Outcome.State.NOT_SENT, ConditionText.NO_RESPONSE)),
                    System.currentTimeMillis());
            return new RebuildCheck(cluster, view(cluster, servers), server, options, site);
        });
    }

    /**
     * What {@code heliograph unsafe accept-data} has found on a server.
     *
     * @param blocker why a repair is impossible; null if it is possible, or not needed
     */
    public record RepairPlan(
            ClusterView view, ErrantRepair repair, @Nullable String blocker, ErrantPreview preview) {}

    /** As {@link #read}, for {@code heliograph unsafe accept-data}. Only a dry run reads the binary logs. */
    public Optional<RepairPlan> checkRepair(RegisteredCluster cluster, HostPort server, boolean isDryRun) {
        return withServers(cluster, servers -> {
            ClusterView view = view(cluster, servers);
            ErrantRepair repair = new ErrantRepair(cluster, view, server);
            HostPort master = cluster.master().address();
            String blocker = !repair.isNeeded()
                    ? null
                    : repair.blocker()
                            .map(clause -> server + " " + clause)
                            .or(() -> ServerRequest.outcomeOf(
                                            () -> servers.get(master).missingToCover(repair.gtids()))
                                    .result()
                                    .filter(missing -> !missing.isEmpty())
                                    .map(missing -> "missing privileges on " + master + "; " + missing.advice()))
                            .orElse(null);
            return new RepairPlan(
                    view,
                    repair,
                    blocker,
                    isDryRun && !repair.gtids().isEmpty()
                            ? servers.get(server).preview(repair.gtids())
                            : ErrantPreview.NONE);
        });
    }

    /** Whether this node has the admin and replication logins for a MySQL cluster. */
    boolean hasLogins(String alias) {
        return probe != null && replication.apply(alias) != null;
    }

    public AutoFailoverSetup setup() {
        return new AutoFailoverSetup(this, controller, state);
    }

    private <T> Optional<T> withServers(RegisteredCluster cluster, Function<PreflightServers, T> reader) {
        if (!hasLogins(cluster.alias()) || cluster.monitoring().orElseThrow().kind() != Monitoring.Kind.MYSQL) {
            return Optional.empty();
        }
        try (PreflightServers servers = connect(cluster)) {
            return Optional.of(reader.apply(servers));
        }
    }

    ClusterView view(RegisteredCluster cluster, PreflightServers servers) {
        return Replicas.view(
                cluster,
                ClusterView.Basis.PREFLIGHT,
                controller.names(cluster, servers.statuses()),
                servers.outcomes(),
                null);
    }

    /**
     * No option overrides this: the role {@code write} can publish any address, and a hook would get it as the server
     * to power off.
     */
    static String unmonitoredMaster(RegisteredCluster cluster) {
        HostPort master = cluster.master().address();
        return "the published master " + master
                + " is not a monitored server; publish the real master with heliograph publish "
                + cluster.alias() + " SERVER (with --force if it is dead), or, if " + master
                + " belongs to the cluster, run heliograph cluster configure " + cluster.alias() + " --server "
                + master;
    }

    private static Plan blocked(RegisteredCluster cluster, Kind kind, String message) {
        return new Plan(
                null, null, cluster.revision().value(), List.of(new Blocker(kind, message)), 0, null, List.of());
    }

    /**
     * Tests, while the master is still writable, that the candidate applies its transactions, and that the master could
     * replicate from the candidate afterwards.
     *
     * @param mustCatchUp true for a switchover, where applications would wait for the candidate's backlog; otherwise
     *     progress is enough
     * @return the first test that fails
     */
    Optional<Blocker> testReplication(PreflightServers servers, HostPort from, HostPort to, boolean mustCatchUp)
            throws ServerError, IOException {

        String events = servers.get(to).eventBlocker(servers.get(from));
        if (!events.isEmpty()) {
            return Optional.of(new Blocker(Kind.EVENT_SCHEDULER_OFF, to, events));
        }
        ReplicationTest test = servers.get(from)
                .testReplicationFrom(to, SourceTls.of(servers.get(to).last()));
        if (!test.isOk()) {
            return Optional.of(new Blocker(Kind.REPLICATION_TEST_FAILED, from, test.message()));
        }
        if (!mayWrite) {
            return Optional.empty();
        }
        GtidSet before = servers.get(to).last().executed();
        GtidSet written;
        try {
            written = servers.get(from).writeNoOp();
        } catch (ServerError e) {
            return Optional.of(new Blocker(Kind.WRITES_BLOCKED, from + ": " + e.getMessage()));
        }
        long end = System.nanoTime() + Attempt.MAX_CATCH_UP.toNanos();
        GtidSet now = servers.get(to).status().executed();
        while (!now.contains(written) && (mustCatchUp || before.contains(now))) {
            if (System.nanoTime() > end) {
                return Optional.of(new Blocker(
                        Kind.REPLICA_LAGGING,
                        before.contains(now)
                                ? "the applier thread of " + to + " makes no progress: a backup may hold a lock there,"
                                        + " or it is applying a large transaction"
                                : to + " has " + written.subtract(now).size()
                                        + " transactions to apply: wait until it has caught up"));
            }
            pause(Attempt.MAX_CATCH_UP.dividedBy(100));
            now = servers.get(to).status().executed();
        }
        return Optional.empty();
    }

    /** Adds to the {@link Preflight} the checks that need further queries. */
    private Plan check(RegisteredCluster cluster, Request request, Set<String> allowedUsers, PreflightServers servers)
            throws ServerError, IOException {
        HostPort from = cluster.master().address();
        HostPort named = request.candidate();
        Preflight preflight =
                preflight(cluster, named == null ? request : request.withCandidate(resolve(cluster, named)), servers);
        HostPort to = preflight.candidate();
        for (HostPort server : servers.statuses().keySet()) {
            MissingPrivileges missing =
                    (request.isForced() || cluster.roles().isOutOfService(server)) && !server.equals(to)
                            ? MissingPrivileges.NONE
                            : servers.get(server).missingPrivileges(request.isFailover());
            if (!missing.isEmpty()) {
                preflight.block(Kind.MISSING_PRIVILEGES, server, missing.message(cluster.alias(), server));
            }
        }
        if (!request.isForced() && replication.apply(cluster.alias()) == null) {
            preflight.block(
                    Kind.MISSING_LOGIN,
                    "the old master needs a replication user to rejoin: set topology.replication on every node");
        }
        if (!request.isFailover() && servers.statuses().containsKey(from)) {
            Set<String> skipped = new HashSet<>(allowedUsers);
            // a pool has many connections of one user
            servers.get(from).privilegedClients(Duration.ofMillis(1_200)).stream()
                    .filter(client -> skipped.add(client.user()))
                    .forEach(client -> preflight.block(
                            Kind.PRIVILEGED_CLIENT,
                            client
                                    + " can write despite read_only. If it never writes, like orchestrator with its recoveries off, add --allow-user "
                                    + client.user()
                                    + "; otherwise, revoke READ ONLY ADMIN from this user, or stop the client"));
        }
        if (!request.isFailover() && !request.ignored().contains(Kind.UNDELIVERABLE)) {
            controller.undeliverable().forEach(problem -> preflight.block(Kind.UNDELIVERABLE, problem));
        }
        if (!request.isFailover()
                && to != null
                && !request.ignored().contains(Kind.PURGED_TRANSACTIONS)
                && preflight.blockers().isEmpty()) {
            preflight.checkPurged(servers.get(to).purged());
        }
        List<Blocker> blockers = preflight.blockers();
        if (!request.isFailover() && blockers.isEmpty() && to != null) {
            blockers = testReplication(servers, from, to, true).stream().toList();
        }
        List<String> warnings = new ArrayList<>(preflight.warnings());
        servers.outcomes().keySet().stream()
                .filter(server -> !server.equals(from) && !servers.statuses().containsKey(server))
                .filter(server -> !cluster.roles().isOutOfService(server))
                .map(server -> PreflightText.cannotBeRepointed(
                        server, servers.outcome(server).message()))
                .forEach(warnings::add);
        warnings.addAll(controller.unmonitoredReplicas().warnings(cluster));
        return new Plan(
                preflight.reparent(),
                to,
                cluster.revision().value(),
                blockers,
                preflight.lostTransactions(),
                blockers.isEmpty()
                        ? preflight.failoverPlan().map(FailoverPlan::outcome).orElse(null)
                        : null,
                warnings);
    }

    private Preflight preflight(RegisteredCluster cluster, Request request, PreflightServers servers) {
        return new Preflight(
                cluster,
                request,
                servers.outcomes(),
                statuses -> controller.names(cluster, statuses),
                controller.report(cluster.alias()).get(cluster.master().address()),
                System.currentTimeMillis());
    }

    /** Maps a host name to the monitored server with the same address. Waits for the DNS lookup, if one is needed. */
    private HostPort resolve(RegisteredCluster cluster, HostPort named) {
        long end = System.nanoTime() + LOOKUP_TIMEOUT.toNanos();
        HostPort known = controller.canonical(cluster.alias(), named);
        while (!cluster.servers().contains(known) && System.nanoTime() < end) {
            pause(LOOKUP_TIMEOUT.dividedBy(20));
            known = controller.canonical(cluster.alias(), named);
        }
        return known;
    }
}
