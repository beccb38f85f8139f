package io.heliograph.daemon.reparent;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.reparent.MySqlAdmins.Failure;
import io.heliograph.daemon.reparent.ReparentExecutor.Login;
import io.heliograph.daemon.topology.Blocker;
import io.heliograph.daemon.topology.Blocker.Kind;
import io.heliograph.daemon.topology.Candidates;
import io.heliograph.daemon.topology.Candidates.Candidate;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.daemon.topology.Prober;
import io.heliograph.daemon.topology.Topology;
import io.heliograph.db.DatabaseProbe;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerError;
import io.heliograph.db.ServerStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import java.util.stream.Collectors;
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

    private final @Nullable DatabaseProbe probe;
    private final Prober prober;
    private final ExecutorService threads;
    private final Supplier<@Nullable Login> replication;

    ReparentPlanner(
            @Nullable DatabaseProbe probe,
            Topology topology,
            ExecutorService threads,
            Supplier<@Nullable Login> replication) {
        this.probe = probe;
        this.prober = topology.prober();
        this.threads = threads;
        this.replication = replication;
    }

    private MySqlAdmins servers(DatabaseProbe open, List<HostPort> addresses) {
        return new MySqlAdmins(open, prober, threads, false, replication).add(addresses, Set.of());
    }

    /**
     * The operator's request.
     *
     * @param candidate the replica to promote; null selects the best one
     * @param isFailover true if the operator asserts that the master is dead and stays down until a replica is promoted
     * @param ignored blockers to override; a kind that is not ignorable has no effect
     * @param reason recorded in the history
     */
    public record Request(@Nullable HostPort candidate, boolean isFailover, Set<Kind> ignored, String reason) {

        public static Request switchover(@Nullable HostPort candidate, Set<Kind> ignored, String reason) {
            return new Request(candidate, false, ignored, reason);
        }

        /** A forced failover overrides every ignorable blocker. */
        public static Request failover(@Nullable HostPort candidate, boolean isForced, String reason) {
            return new Request(candidate, true, isForced ? EnumSet.allOf(Kind.class) : Set.of(), reason);
        }

        boolean ignores(Kind kind) {
            return kind.isIgnorable() && ignored.contains(kind);
        }
    }

    /**
     * The result of the checks.
     *
     * @param reparent the operation to begin; null if there is no candidate
     * @param revision the cluster's revision that was checked; the operation begins only if it is still current
     * @param blockers empty if the operation can begin
     * @param lostTransactions for a failover, how many transactions this node saw on the master that the candidate has not received
     */
    public record Plan(@Nullable Reparent reparent, long revision, List<Blocker> blockers, long lostTransactions) {

        /** The blockers' messages. */
        public List<String> problems() {
            return blockers.stream().map(Blocker::message).toList();
        }
    }

    /** Checks a switchover or manual failover. A failed query is reported as a blocker, not thrown. */
    public Plan plan(RegisteredCluster cluster, Request request) {
        DatabaseProbe open = probe;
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
        if (open == null) {
            return blocked(
                    cluster,
                    Kind.MISSING_LOGIN,
                    "this node has no MySQL login; set topology.mysql in its configuration");
        }
        try (MySqlAdmins servers = servers(open, monitoring.servers())) {
            Map<HostPort, Failure> failures = new HashMap<>();
            Map<HostPort, ServerStatus> statuses = servers.probeAll(servers.addresses(), failures);
            return new Check(cluster, request, servers, statuses, servers.view(cluster, statuses), failures).plan();
        } catch (ServerError | IOException e) {
            return blocked(cluster, Kind.PROBE_FAILED, "a query failed during the checks: " + e.getMessage());
        }
    }

    private static Plan blocked(RegisteredCluster cluster, Kind kind, String message) {
        return new Plan(null, cluster.revision().value(), List.of(new Blocker(kind, message)), 0);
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
        HostPort master = cluster.master().address();
        List<HostPort> monitored = cluster.monitoring().orElseThrow().servers();
        DatabaseProbe open = probe;
        if (open == null || replication.get() == null) {
            problems.add("set topology.mysql and topology.replication on every node");
            return FailoverPolicy.NONE;
        }
        try (MySqlAdmins servers = servers(open, monitored)) {
            Map<HostPort, Failure> failures = new HashMap<>();
            Map<HostPort, ServerStatus> statuses = servers.probeAll(servers.addresses(), failures);
            boolean isAsync = maxDataLossMillis > 0;
            RegisteredCluster planned = cluster.withPolicy(FailoverPolicy.manual(noPromote));
            Candidates candidates = Candidates.of(planned, servers.view(planned, statuses));
            List<HostPort> semiSyncServers = new ArrayList<>();
            for (HostPort address : monitored) {
                ServerStatus status = statuses.get(address);
                MySqlAdmin server = servers.get(address);
                if (status == null) {
                    problems.add("the probe of " + address + " failed: " + failures.get(address));
                    continue;
                }
                Candidate candidate = candidates.get(address).orElse(null);
                if (candidate == null || noPromote.contains(address)) {
                    status.replicationBlockers().forEach(reason -> problems.add(address + " " + reason));
                    status.promotionBlockers().stream()
                            .filter(reason -> candidate == null || status.isSemiSyncReplica())
                            .forEach(reason -> problems.add(address + " " + reason));
                } else if (!candidate.isEligible() && !(isForced && candidate.isIgnorable())) {
                    problems.add(candidate.message() + (candidate.isIgnorable() ? FORCE : ""));
                }
                if (!isAsync && !status.supportsSemiSync() && !noPromote.contains(address)) {
                    problems.add(address + " lacks the plugins for semi-synchronous replication");
                }
                String missing = server.missingPrivileges(false);
                if (!missing.isEmpty()) {
                    problems.add("missing privileges on " + address + ": " + missing);
                }
                if (!address.equals(master) && status.isSemiSyncReplica()) {
                    semiSyncServers.add(address);
                }
                if (!isAsync || !address.equals(master)) {
                    status.failoverWarnings().forEach(problem -> problems.add(address + " " + problem));
                }
            }
            MySqlAdmin source = servers.get(master);
            if (isAsync && source.last().isSemiSyncMaster()) {
                problems.add(master + " uses semi-sync, which loses no data: use --max-data-loss none");
            } else if (isAsync
                    && candidates.all().stream().noneMatch(each -> each.isEligible() || each.isIgnorable())) {
                problems.add("no replica can be promoted");
            } else if (!isAsync
                    && statuses.containsKey(master)
                    && !source.last().isSemiSyncMaster()) {
                problems.add("to accept data loss with asynchronous replication, add --max-data-loss 5s");
            } else if (statuses.containsKey(master) && source.last().isSemiSyncMaster()) {
                int connected = source.semiSyncReplicas();
                int needed = source.last().requiredAcks() + 1;
                if (connected != semiSyncServers.size()) {
                    problems.add(
                            master + " has " + connected + " semi-synchronous replicas, but " + semiSyncServers.size()
                                    + " of them are monitored: an unknown one could have the only copy of a transaction");
                }
                if (semiSyncServers.size() < needed) {
                    problems.add(semiSyncServers.size() + " replicas send semi-sync ACKs, but " + needed
                            + " must: after one is promoted, its commits need ACKs from the others");
                }
            }
            if (problems.isEmpty()) {
                for (HostPort next : candidates.eligible()) {
                    testReplication(servers, master, next, false).ifPresent(blocker -> problems.add(blocker.message()));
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
                    new SemiSync(
                            semiSyncServers,
                            source.last().requiredAcks(),
                            source.last().semiSyncTimeoutMillis()),
                    noPromote);
        } catch (ServerError | IOException e) {
            problems.add("a query failed during the checks: " + e.getMessage());
            return FailoverPolicy.NONE;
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
            MySqlAdmins servers, HostPort from, HostPort to, boolean mustCatchUp) throws ServerError, IOException {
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
        } catch (IOException e) {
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
            ReparentExecutor.pause(APPLY_TIMEOUT.dividedBy(100));
            now = servers.get(to).status().executed();
        }
        return Optional.empty();
    }

    /** Checks one request against the current status of the servers. */
    private final class Check {

        private final RegisteredCluster cluster;
        private final Request request;
        private final MySqlAdmins servers;
        private final Map<HostPort, ServerStatus> statuses;
        private final Map<HostPort, ProbeResult> view;
        private final Candidates candidates;
        private final Map<HostPort, Failure> failures;
        private final HostPort from;
        private final List<Blocker> blockers = new ArrayList<>();

        Check(
                RegisteredCluster cluster,
                Request request,
                MySqlAdmins servers,
                Map<HostPort, ServerStatus> statuses,
                Map<HostPort, ProbeResult> view,
                Map<HostPort, Failure> failures) {
            this.cluster = cluster;
            this.request = request;
            this.servers = servers;
            this.statuses = statuses;
            this.view = view;
            this.candidates = Candidates.of(cluster, view);
            this.failures = failures;
            this.from = cluster.master().address();
        }

        Plan plan() throws ServerError, IOException {
            HostPort named = request.candidate();
            HostPort to = named == null ? bestCandidate() : resolve(named);
            if (cluster.isDemoting()
                    && !Objects.requireNonNull(cluster.reparentOrNull()).isFailover()) {
                block(
                        Kind.SWITCHOVER_RUNNING,
                        "a switchover is already running; see heliograph cluster show " + cluster.alias());
            }
            servers.changedIdentities().forEach((server, reason) -> {
                if (!request.isFailover() || !server.equals(from)) {
                    block(Kind.IDENTITY_CHANGED, server + " " + reason);
                }
            });
            checkMaster();
            if (to == null) {
                block(Kind.NO_CANDIDATE, "no replica can be promoted");
                candidates.all().forEach(this::checkReplica);
            } else {
                checkCandidate(to);
            }
            for (Map.Entry<HostPort, ServerStatus> each : statuses.entrySet()) {
                HostPort server = each.getKey();
                if (!server.equals(to)) {
                    each.getValue()
                            .replicationBlockers()
                            .forEach(reason -> block(Kind.REPLICATION_SETTINGS, server + " " + reason));
                }
                if (isSemiSync() && !each.getValue().supportsSemiSync()) {
                    block(Kind.MISSING_PLUGIN, server + " lacks the plugins for semi-synchronous replication");
                }
                String missing = servers.get(server).missingPrivileges(request.isFailover());
                if (!missing.isEmpty()) {
                    block(Kind.MISSING_PRIVILEGES, "missing privileges on " + server + ": " + missing);
                }
            }
            if (replication.get() == null) {
                block(
                        Kind.MISSING_LOGIN,
                        "the old master needs a replication user to rejoin: set topology.replication on every node");
            }
            if (statuses.containsKey(from) && !request.isFailover()) {
                for (String client : servers.get(from).privilegedClients()) {
                    block(
                            Kind.PRIVILEGED_CLIENT,
                            client
                                    + " can write despite read_only: revoke READ ONLY ADMIN from this user, or stop the client");
                }
            }
            if (blockers.isEmpty() && !request.isFailover() && to != null) {
                testReplication(servers, from, to, true).ifPresent(blockers::add);
            }
            return new Plan(
                    to == null ? null : reparent(to),
                    cluster.revision().value(),
                    blockers.stream().distinct().toList(),
                    lostTransactions(to));
        }

        private long lostTransactions(@Nullable HostPort to) {
            ProbeResult dead = prober.report(cluster.alias()).get(from);
            return to == null || dead == null || !request.isFailover() || !view.containsKey(to)
                    ? 0
                    : dead.history()
                            .written()
                            .executed()
                            .subtract(at(to).retrieved())
                            .size();
        }

        /** Maps a host name to the monitored server with the same address. Waits for the DNS lookup, if one is needed. */
        private HostPort resolve(HostPort named) {
            long end = System.nanoTime() + LOOKUP_TIMEOUT.toNanos();
            HostPort known = prober.canonical(cluster.alias(), named);
            while (!servers.addresses().contains(known) && System.nanoTime() < end) {
                ReparentExecutor.pause(LOOKUP_TIMEOUT.dividedBy(20));
                known = prober.canonical(cluster.alias(), named);
            }
            return known;
        }

        /** Records a blocker, unless the request ignores it. */
        private void block(Kind kind, String message) {
            if (!kind.isIgnorable()) {
                blockers.add(new Blocker(kind, message));
            } else if (!request.ignores(kind)) {
                String hint = request.isFailover() ? FORCE : "; to proceed anyway, add --ignore " + kind.text();
                blockers.add(new Blocker(kind, message + hint));
            }
        }

        private void checkMaster() {
            ProbeResult old = view.get(from);
            ProbeResult seen = prober.report(cluster.alias()).get(from);
            ServerStatus.BlockedWrites blockedWrites =
                    old == null || seen == null ? null : seen.server().blockedWrites();
            Failure failure = failures.get(from);
            String master = "the master " + from;
            String failover = "run heliograph failover " + cluster.alias();
            if (request.isFailover()) {
                boolean hasError = failure != null && failure.isUp();
                if ((old != null || hasError) && blockedWrites == null) {
                    block(
                            Kind.MASTER_REACHABLE,
                            master + (hasError ? " responds with an error (" + failure + ")" : " is reachable")
                                    + "; run heliograph switchover " + cluster.alias()
                                    + ", or shut the master down first");
                }
                servers.addresses().stream()
                        .filter(server -> !server.equals(from) && !statuses.containsKey(server))
                        .forEach(server -> block(
                                Kind.POSSIBLE_DATA_LOSS,
                                server + " is unreachable, and may have transactions that the other replicas lack"));
            } else if (old == null && failure != null && failure.isUp()) {
                block(Kind.PROBE_FAILED, "the probe of " + from + " failed: " + failure);
            } else if (old == null) {
                block(
                        Kind.MASTER_UNREACHABLE,
                        master + " is unreachable (" + failure + "); if it is dead, " + failover);
            } else if (blockedWrites != null) {
                block(
                        Kind.WRITES_BLOCKED,
                        master + " is reachable, but " + blockedWrites + "; to promote a replica anyway, " + failover);
            } else if (!old.writable()) {
                block(Kind.MASTER_READ_ONLY, master + " is read-only");
            }
        }

        private void checkCandidate(HostPort to) {
            Candidate candidate = candidates.get(to).orElse(null);
            ServerStatus status = statuses.get(to);
            if (to.equals(from)) {
                block(Kind.INVALID_CANDIDATE, to + " is already the master");
            } else if (!servers.addresses().contains(to)) {
                block(Kind.INVALID_CANDIDATE, to + " is not one of the monitored servers");
            } else if (candidate == null || status == null) {
                blockUnreachable(to);
            } else {
                checkReplica(candidate);
                statuses.forEach((other, its) -> {
                    if (ServerStatus.isOlder(its.version(), status.version())) {
                        block(
                                Kind.OLDER_VERSION,
                                other + " runs an older version than " + to + ", and may fail to replicate from it");
                    }
                });
            }
        }

        private void checkReplica(Candidate replica) {
            HostPort server = replica.server();
            if (!statuses.containsKey(server)) {
                blockUnreachable(server);
            } else if (view.containsKey(server)) { // otherwise its identity has changed, which is a blocker already
                replica.blockers().forEach(each -> block(each.kind(), server + " " + each.message()));
            }
        }

        private void blockUnreachable(HostPort server) {
            block(Kind.PROBE_FAILED, "the probe of " + server + " failed: " + failures.get(server));
        }

        /** Of the replicas without blockers, the preferred one among those without lag; ties go to the one that has received most. */
        private @Nullable HostPort bestCandidate() {
            Preference preference = Preference.of(cluster);
            return candidates.all().stream()
                    .filter(each -> each.blockers().stream().map(Blocker::kind).allMatch(request::ignores))
                    .map(Candidate::server)
                    .min(Comparator.comparing(
                                    (HostPort each) -> preference.excluded().containsKey(each))
                            .thenComparing(each -> at(each).lagSeconds() > 1)
                            .thenComparing(preference::rank)
                            .thenComparing(each -> view.values().stream()
                                    .mapToLong(other -> other.server()
                                            .retrieved()
                                            .subtract(at(each).retrieved())
                                            .size())
                                    .sum()))
                    .orElse(null);
        }

        private ServerStatus at(HostPort server) {
            return Objects.requireNonNull(view.get(server)).server();
        }

        private boolean isSemiSync() {
            return statuses.containsKey(from)
                    ? servers.get(from).last().isSemiSyncMaster()
                    : statuses.values().stream().anyMatch(ServerStatus::isSemiSyncReplica);
        }

        private Reparent reparent(HostPort to) {
            ServerStatus settings = servers.get(
                            view.containsKey(from) || !servers.addresses().contains(to) ? from : to)
                    .last();
            List<HostPort> semiSyncServers = statuses.entrySet().stream()
                    .filter(each ->
                            !each.getKey().equals(from) && each.getValue().isSemiSyncReplica())
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toCollection(ArrayList::new));
            semiSyncServers.add(from);
            Reparent last = cluster.isDemoting() ? cluster.reparentOrNull() : null;
            return new Reparent(
                    0,
                    request.isFailover() ? Reparent.Kind.MANUAL_FAILOVER : Reparent.Kind.SWITCHOVER,
                    from,
                    to,
                    Reparent.Phase.DEMOTING,
                    null,
                    request.isFailover() ? List.copyOf(view.keySet()) : List.of(),
                    last != null
                            ? last.semiSync() // the running failover has turned semi-sync off on the replicas
                            : cluster.policy().isAutomatic()
                                    ? cluster.policy().semiSync()
                                    : isSemiSync()
                                            ? new SemiSync(
                                                    semiSyncServers,
                                                    settings.requiredAcks(),
                                                    settings.semiSyncTimeoutMillis())
                                            : SemiSync.NONE,
                    ReparentRules.stopped(cluster, view),
                    List.of(),
                    request.reason(),
                    "");
        }
    }
}
