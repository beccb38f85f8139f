package io.heliograph.daemon.ha.runtime;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.MissingPrivileges;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.client.DatabaseProbe;
import io.heliograph.daemon.db.client.MySqlAdmin;
import io.heliograph.daemon.db.client.ReplicationLogin;
import io.heliograph.daemon.db.client.ServerError;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.Blocker.Kind;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.rules.Candidates;
import io.heliograph.daemon.ha.rules.Candidates.Candidate;
import io.heliograph.daemon.ha.rules.Preflight;
import io.heliograph.daemon.ha.rules.Preflight.Request;
import io.heliograph.daemon.ha.rules.Replicas;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Preflight checks for a switchover, a manual failover, and enabling automatic failover. They change no server's role or data, but can open
 * a temporary replication channel on the master, and write one no-op transaction there.
 *
 * <p><b>Threads:</b> any; every method blocks for up to several seconds while it queries the servers.
 */
public final class ReparentPlanner {

    /** A healthy replica applies the master's no-op transaction within this time. */
    private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(2);

    private static final String FORCE = "; to proceed anyway, add --force";
    /** For resolving a candidate that the operator gives under another host name. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(1);

    /** How long a plan waits for the previous reparent to repoint the servers. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(3);

    private final @Nullable DatabaseProbe probe;
    private final Topology topology;
    private final Supplier<ReplicatedState> state;
    private final Function<String, @Nullable ReplicationLogin> replication;
    private final Executor threads;

    ReparentPlanner(Topology topology, Topology.Settings settings, Supplier<ReplicatedState> state, Executor threads) {
        this.probe = topology.kinds().contains(Monitoring.Kind.MYSQL)
                ? settings.probes().get(Monitoring.Kind.MYSQL)
                : null;
        this.topology = topology;
        this.state = state;
        this.replication = settings.replication();
        this.threads = threads;
    }

    private PreflightServers connect(RegisteredCluster cluster) {
        return new PreflightServers(
                cluster.monitoring().orElseThrow().servers(),
                server -> new MySqlAdmin(
                        server, Objects.requireNonNull(probe), false, () -> replication.apply(cluster.alias())),
                threads);
    }

    /**
     * The result of the checks.
     *
     * @param reparent the operation to begin; null if there is no candidate
     * @param candidate the replica that it is expected to promote; a failover without a named one chooses again after the replicas have
     *     stopped receiving
     * @param revision the cluster's revision that was checked; the operation begins only if it is still current
     * @param blockers empty if the operation can begin
     * @param lostTransactions for a failover, how many transactions this node saw on the master or a replica that the candidate has not
     *     received. The failover may still fetch some of them from another replica
     */
    public record Plan(
            @Nullable Reparent reparent,
            @Nullable HostPort candidate,
            long revision,
            List<Blocker> blockers,
            long lostTransactions) {

        /** Commits the start of a plan that has no blockers. The leader's controller then executes it. */
        public WriteOutcome begin(WriteService writes, String alias, String by) {
            return writes.beginReparent(alias, revision, Objects.requireNonNull(reparent), by);
        }

        /** The blockers' messages, with their commands. */
        public List<String> problems() {
            return blockers.stream().map(Blocker::text).toList();
        }
    }

    /**
     * Checks a switchover or manual failover. A failed query is reported as a blocker, not thrown. Retries for a few seconds while the
     * previous reparent is still repointing servers.
     */
    public Plan plan(RegisteredCluster cluster, Request request) {
        RegisteredCluster now = cluster;
        Plan plan = check(now, request);
        long end = System.nanoTime() + GRACE_PERIOD.toNanos();
        while (!plan.blockers().isEmpty() && now.isReparenting() && !now.isDemoting() && System.nanoTime() < end) {
            pause(GRACE_PERIOD.dividedBy(10));
            now = state.get().clusters().get(cluster.alias()).orElse(cluster);
            plan = check(now, request);
        }
        return plan;
    }

    private static void pause(Duration time) {
        try {
            TimeUnit.MILLISECONDS.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CompletionException(e);
        }
    }

    private Plan check(RegisteredCluster cluster, Request request) {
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
        if (probe == null) {
            return blocked(
                    cluster,
                    Kind.MISSING_LOGIN,
                    "this node has no MySQL login; set topology.mysql in its configuration");
        }
        try (PreflightServers servers = connect(cluster)) {
            return check(cluster, request, servers);
        } catch (ServerError | IOException e) {
            return blocked(cluster, Kind.PROBE_FAILED, "a query failed during the checks: " + e.getMessage());
        }
    }

    private static Plan blocked(RegisteredCluster cluster, Kind kind, String message) {
        return new Plan(null, null, cluster.revision().value(), List.of(new Blocker(kind, message)), 0);
    }

    /**
     * Checks the requirements of automatic failover.
     *
     * @param cluster the cluster as it will be after the requested change
     * @param noPromote servers that must not be promoted
     * @param maxDataLossMillis maximum data loss with asynchronous replication; 0 if semi-sync must prove that nothing is lost
     * @param isForced whether to override ignorable blockers
     * @param problems receives each unmet requirement, one line each
     * @return the policy to commit; {@link FailoverPolicy#NONE} if there are problems
     */
    public FailoverPolicy failoverPolicy(
            RegisteredCluster cluster,
            List<HostPort> noPromote,
            long maxDataLossMillis,
            boolean isForced,
            List<String> problems) {
        List<HostPort> monitored = cluster.monitoring().orElseThrow().servers();
        if (probe == null || replication.apply(cluster.alias()) == null) {
            problems.add("set topology.mysql and topology.replication on every node");
            return FailoverPolicy.NONE;
        }
        // their ACKs are off on purpose, and they may be stopped
        List<HostPort> excluded = state.get().clusters().get(cluster.alias()).orElse(cluster).acks().excluded().stream()
                .filter(monitored::contains)
                .toList();
        try (PreflightServers servers = connect(cluster)) {
            Map<HostPort, ServerStatus> statuses = servers.statuses();
            HostPort master = cluster.master().address();
            boolean isAsync = maxDataLossMillis > 0;
            boolean isSemiSync = !isAsync || servers.get(master).last().isSemiSyncMaster();
            RegisteredCluster planned = cluster.withPolicy(FailoverPolicy.manual(noPromote));
            Map<HostPort, ProbeResult> view = Replicas.view(planned, topology.names(planned, statuses), statuses);
            // the policy outlasts every maintenance
            Candidates candidates = Candidates.of(planned, view, Long.MAX_VALUE);
            List<HostPort> semiSyncServers = new ArrayList<>(excluded);
            for (HostPort address : monitored) {
                ServerStatus status = statuses.get(address);
                if (excluded.contains(address)) {
                    continue;
                }
                if (status == null) {
                    problems.add("the probe of " + address + " failed: "
                            + servers.outcome(address).message());
                    continue;
                }
                Consumer<String> report = reason -> problems.add(address + " " + reason);
                Candidate candidate = candidates.get(address).orElse(null);
                if (candidate == null || noPromote.contains(address)) {
                    status.replicationBlockers().forEach(report);
                    if (candidate == null || status.isSemiSyncReplica()) {
                        status.promotionBlockers().forEach(report);
                    }
                } else if (!candidate.isEligible() && !(isForced && candidate.isIgnorable())) {
                    problems.add(candidate.message() + (candidate.isIgnorable() ? FORCE : ""));
                }
                if (isSemiSync && !status.supportsSemiSync() && !noPromote.contains(address)) {
                    problems.add(address + " lacks the plugins for semi-synchronous replication");
                }
                MissingPrivileges missing = servers.get(address).missingPrivileges(false);
                if (!missing.isEmpty()) {
                    problems.add(missing.message(address));
                }
                if (!address.equals(master) && status.isSemiSyncReplica()) {
                    semiSyncServers.add(address);
                }
                if (!isAsync || !address.equals(master)) {
                    status.failoverWarnings().forEach(report);
                }
            }
            ServerStatus source = servers.get(master).last();
            if (isAsync && source.fencingAcks() > 0) {
                problems.add(master
                        + " waits a day or more for semi-sync ACKs, which loses no data: use --max-data-loss none");
            } else if (isAsync
                    && candidates.all().stream().noneMatch(each -> each.isEligible() || each.isIgnorable())) {
                problems.add("no replica can be promoted");
            } else if (!isAsync && statuses.containsKey(master)) {
                checkSemiSync(servers, master, semiSyncServers.size(), problems);
            }
            if (problems.isEmpty()) {
                for (HostPort next : candidates.eligible()) {
                    if (!excluded.contains(next)) {
                        testReplication(servers, master, next, false)
                                .ifPresent(blocker -> problems.add(blocker.message()));
                    }
                }
            }
            if (!problems.isEmpty()) {
                return FailoverPolicy.NONE;
            }
            if (isAsync) {
                return FailoverPolicy.asynchronous(maxDataLossMillis, noPromote);
            }
            semiSyncServers.add(master);
            return FailoverPolicy.lossless(
                    new SemiSync(semiSyncServers, source.requiredAcks(), source.semiSyncTimeoutMillis()), noPromote);
        } catch (ServerError | IOException e) {
            problems.add("a query failed during the checks: " + e.getMessage());
            return FailoverPolicy.NONE;
        }
    }

    /** Checks that semi-sync can prove that a failover loses nothing, with this many replicas that send ACKs. */
    private static void checkSemiSync(PreflightServers servers, HostPort master, int replicas, List<String> problems)
            throws ServerError, IOException {
        MySqlAdmin source = servers.get(master);
        if (source.last().fencingAcks() == 0) {
            problems.add("to accept data loss with asynchronous replication, add --max-data-loss 5s");
            return;
        }
        int connected = source.semiSyncReplicas();
        int needed = source.last().requiredAcks() + 1;
        long known = servers.statuses().entrySet().stream()
                .filter(each -> !each.getKey().equals(master) && each.getValue().isSemiSyncReplica())
                .count();
        if (connected != known) {
            problems.add(master + " has " + connected + " semi-synchronous replicas, but " + known
                    + " of them are monitored: an unknown one could have the only copy of a transaction");
        }
        if (replicas < needed) {
            problems.add(replicas + " replicas send semi-sync ACKs, but " + needed
                    + " must: after one is promoted, its commits need ACKs from the others");
        }
    }

    /**
     * Tests, while the master is still writable, that the candidate applies its transactions, and that the master could replicate from
     * the candidate afterwards.
     *
     * @param mustCatchUp true for a switchover, where applications would wait for the candidate's backlog; otherwise progress is enough
     * @return the first test that fails
     */
    private static Optional<Blocker> testReplication(
            PreflightServers servers, HostPort from, HostPort to, boolean mustCatchUp) throws ServerError, IOException {
        String filter = servers.get(from).binlogFilter();
        if (!filter.isEmpty()) {
            return Optional.of(new Blocker(
                    Kind.BINLOG_FILTER, from + " filters its binary log (binlog_do_db, binlog_ignore_db): " + filter));
        }
        String events = servers.get(to).eventBlocker(servers.get(from));
        if (!events.isEmpty()) {
            return Optional.of(new Blocker(Kind.EVENT_SCHEDULER_OFF, events));
        }
        String problem = servers.get(from).testReplicationFrom(to);
        if (!problem.isEmpty()) {
            return Optional.of(new Blocker(Kind.REPLICATION_TEST_FAILED, problem));
        }
        GtidSet before = servers.get(to).last().executed();
        GtidSet written;
        try {
            written = servers.get(from).writeNoOp();
        } catch (ServerError e) {
            return Optional.of(new Blocker(Kind.WRITES_BLOCKED, from + ": " + e.getMessage()));
        }
        long end = System.nanoTime() + APPLY_TIMEOUT.toNanos();
        GtidSet now = servers.get(to).status().executed();
        while (!now.contains(written) && (mustCatchUp || before.contains(now))) {
            if (System.nanoTime() > end) {
                return Optional.of(new Blocker(
                        Kind.REPLICA_LAGGING,
                        before.contains(now)
                                ? "the applier thread of " + to + " makes no progress: a backup may hold a lock there"
                                : to + " has " + written.subtract(now).size()
                                        + " transactions to apply: wait until it has caught up"));
            }
            pause(APPLY_TIMEOUT.dividedBy(100));
            now = servers.get(to).status().executed();
        }
        return Optional.empty();
    }

    /** Adds to the {@link Preflight} the checks that need further queries. */
    private Plan check(RegisteredCluster cluster, Request request, PreflightServers servers)
            throws ServerError, IOException {
        HostPort from = cluster.master().address();
        HostPort named = request.candidate();
        Preflight preflight = new Preflight(
                cluster,
                named == null
                        ? request
                        : new Request(resolve(cluster, named), request.kind(), request.ignored(), request.reason()),
                servers::outcome,
                statuses -> topology.names(cluster, statuses),
                topology.report(cluster.alias()).get(from),
                System.currentTimeMillis());
        HostPort to = preflight.candidate();
        for (HostPort server : servers.statuses().keySet()) {
            MissingPrivileges missing = request.isForced() && !server.equals(to)
                    ? MissingPrivileges.NONE
                    : servers.get(server).missingPrivileges(request.isFailover());
            if (!missing.isEmpty()) {
                preflight.block(Kind.MISSING_PRIVILEGES, missing.message(server));
            }
        }
        if (!request.isForced() && replication.apply(cluster.alias()) == null) {
            preflight.block(
                    Kind.MISSING_LOGIN,
                    "the old master needs a replication user to rejoin: set topology.replication on every node");
        }
        if (!request.isFailover() && servers.statuses().containsKey(from)) {
            for (String client : servers.get(from).privilegedClients()) {
                preflight.block(
                        Kind.PRIVILEGED_CLIENT,
                        client
                                + " can write despite read_only: revoke READ ONLY ADMIN from this user, or stop the client");
            }
        }
        if (!request.isFailover() && !request.ignored().contains(Kind.UNDELIVERABLE)) {
            topology.undeliverable().forEach(problem -> preflight.block(Kind.UNDELIVERABLE, problem));
        }
        List<Blocker> blockers = preflight.blockers();
        if (!request.isFailover() && blockers.isEmpty() && to != null) {
            blockers = testReplication(servers, from, to, true).stream().toList();
        }
        return new Plan(preflight.reparent(), to, cluster.revision().value(), blockers, preflight.lostTransactions());
    }

    /** Maps a host name to the monitored server with the same address. Waits for the DNS lookup, if one is needed. */
    private HostPort resolve(RegisteredCluster cluster, HostPort named) {
        long end = System.nanoTime() + LOOKUP_TIMEOUT.toNanos();
        HostPort known = topology.canonical(cluster.alias(), named);
        while (!cluster.monitoring().orElseThrow().servers().contains(known) && System.nanoTime() < end) {
            pause(LOOKUP_TIMEOUT.dividedBy(20));
            known = topology.canonical(cluster.alias(), named);
        }
        return known;
    }
}
