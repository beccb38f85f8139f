package io.heliograph.failover.preflight;

import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.ServerError;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.Candidates.Candidate;
import io.heliograph.failover.roles.SemiSyncSet;
import io.heliograph.failover.roles.SetupCheck;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.topology.AckSenders;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Enables automatic failover: checks its requirements, commits the settings, and waits until the leader has set the
 * servers up. The checks include a switchover's test of replication.
 *
 * <p><b>Threads:</b> any; every method blocks for up to several seconds while it queries the servers.
 */
public record AutoFailoverSetup(ReparentPlanner planner, LiveController controller, Supplier<ReplicatedState> state) {

    private static final String FORCE = "; to proceed anyway, add --force";

    /** For the leader to set the servers up, and for the periodic probes to see that. */
    private static final Duration SETUP_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration SERVER_POLL_INTERVAL = Duration.ofMillis(200);

    /** For what this node knows without querying a server. */
    private static final Duration LOCAL_POLL_INTERVAL = Duration.ofMillis(50);

    /**
     * A wall-clock time at which no server is in maintenance. Settings are checked as of then, because they stay when a
     * maintenance ends.
     */
    private static final long AFTER_ALL_MAINTENANCE = Long.MAX_VALUE;

    /**
     * Checks the requirements of automatic failover, and commits the settings if they are met. Then waits, for at most
     * 20 s, until the leader has set the servers up. The outcome lists what has changed on them, and warns of what has
     * not.
     *
     * @param cluster as it is now; may be unmonitored
     * @param next the requested settings, for MySQL or MariaDB; the servers determine their
     *     {@link FailoverPolicy#ackWait}
     * @param isForced whether to override ignorable blockers
     * @param problems receives each unmet requirement, one line each
     * @return {@link WriteOutcome.Refused} if there are problems
     */
    public WriteOutcome enableAutoFailover(
            RegisteredCluster cluster,
            ClusterSettings next,
            boolean isForced,
            WriteService writes,
            List<String> problems) {
        String alias = cluster.alias();
        WriteOutcome unmet =
                new WriteOutcome.Refused("automatic failover of " + alias + " would not work with these settings");
        if (!planner.hasLogins(alias)) {
            problems.add("set topology.mysql and topology.replication on every node");
            return unmet;
        }
        RegisteredCluster planned = planned(cluster, next);
        try (PreflightServers servers = planner.connect(planned)) {
            List<Blocker> blockers = new ArrayList<>();
            SetupCheck setup = checkFailover(cluster, planned, next, isForced, servers, blockers);
            blockers.forEach(blocker -> problems.add(blocker.text()));
            return setup == null || !problems.isEmpty()
                    ? unmet
                    : setUp(cluster, planned, next, setup, isForced, servers, writes);
        } catch (ServerError | IOException e) {
            problems.add("a query failed during the checks: " + e.getMessage());
            return unmet;
        }
    }

    /**
     * Runs the checks of {@link #enableAutoFailover} with a monitored cluster's current settings, and nothing else.
     *
     * @return empty if the master cannot be checked
     */
    Optional<SetupCheck> checkAutoFailover(
            RegisteredCluster cluster, PreflightServers servers, List<Blocker> problems) {
        ClusterSettings settings = cluster.settings().orElseThrow();
        try {
            SetupCheck setup = checkFailover(cluster, planned(cluster, settings), settings, false, servers, problems);
            return Optional.ofNullable(setup);
        } catch (ServerError | IOException e) {
            problems.add(new Blocker(Kind.PROBE_FAILED, "a query failed during the checks: " + e.getMessage()));
            return Optional.empty();
        }
    }

    private static RegisteredCluster planned(RegisteredCluster cluster, ClusterSettings next) {
        return cluster.withMonitoring(new Monitoring(next.kind(), next.servers(), List.of()))
                .withPolicy(FailoverPolicy.manual(next.policy().noPromote()));
    }

    /**
     * Adds each problem that the setup cannot resolve. Returns null unless the master is writable, and is not being
     * demoted.
     */
    private @Nullable SetupCheck checkFailover(
            RegisteredCluster cluster,
            RegisteredCluster planned,
            ClusterSettings next,
            boolean isForced,
            PreflightServers servers,
            List<Blocker> problems)
            throws ServerError, IOException {
        Map<HostPort, ServerStatus> statuses = servers.statuses();
        HostPort master = cluster.master().address();
        if (!next.servers().contains(master)) {
            problems.add(new Blocker(Kind.MASTER_UNMONITORED, ReparentPlanner.unmonitoredMaster(cluster)));
            return null;
        }
        List<HostPort> noPromote = next.policy().noPromote();
        List<HostPort> accepted = next.servers().stream()
                .filter(server -> !server.equals(master) && SetupCheck.isAccepted(cluster, next, server))
                .toList();
        boolean isAsync = next.policy().maxDataLossMillis() > 0;
        boolean isSemiSync = !isAsync || servers.get(master).last().isSemiSyncMaster();
        ClusterView view = planner.view(planned, servers);
        Candidates candidates = Candidates.forSwitchover(planned, view, AFTER_ALL_MAINTENANCE);
        for (HostPort address : next.servers()) {
            ServerStatus status = statuses.get(address);
            if (accepted.contains(address) || view.isSecondAddress(address)) {
                continue;
            }
            if (status == null) {
                problems.add(new Blocker(
                        Kind.PROBE_FAILED,
                        "the probe of " + address + " failed: "
                                + servers.outcome(address).message()));
                continue;
            }
            Consumer<String> report =
                    reason -> problems.add(Blocker.about(Candidates.kindOfSettings(status), address, reason));
            // SetupCheck judges the prerequisites
            Candidate candidate =
                    candidates.get(address).map(Candidate::withoutPrerequisites).orElse(null);
            if (candidate == null || noPromote.contains(address)) {
                status.replicationBlockers().forEach(report);
                if (candidate == null || status.isSemiSyncReplica()) {
                    status.promotionBlockers().forEach(report);
                }
            } else if (!candidate.isEligible()
                    && !(isForced && candidate.isIgnorable())
                    && !(SetupCheck.awaitsRejoin(cluster, next, view.get(address))
                            && (!status.isWritable()
                                    || servers.get(address).copyFacts().isEmpty()))) {
                problems.add(Blocker.about(
                        candidate.blockers().get(0).kind(),
                        address,
                        status.isWritable()
                                        && status.sources().isEmpty()
                                        && status.executed().isEmpty()
                                ? RebuildText.NOT_PROVEN_EMPTY
                                : candidate.blocker() + (candidate.isIgnorable() ? FORCE : "")));
            }
            if (isSemiSync && !status.supportsSemiSync() && !noPromote.contains(address)) {
                problems.add(Blocker.about(
                        Kind.MISSING_PLUGIN, address, "lacks the plugins for semi-synchronous replication"));
            }
            MissingPrivileges missing = servers.get(address).missingPrivileges(false);
            if (!missing.isEmpty()) {
                problems.add(new Blocker(Kind.MISSING_PRIVILEGES, address, missing.message(cluster.alias(), address)));
            }
        }
        if (isAsync
                && accepted.isEmpty()
                && candidates.all().stream()
                        .map(Candidate::withoutPrerequisites)
                        .noneMatch(each -> each.isEligible() || each.isIgnorable())) {
            problems.add(new Blocker(Kind.NO_CANDIDATE, "no replica can be promoted"));
        }
        if (!view.isReachable(master)) {
            return null;
        }
        // read_only does not stop the no-op transaction of the tests, which would become errant
        if (cluster.isDemoting() || !servers.get(master).last().isWritable()) {
            problems.add(
                    cluster.isDemoting()
                            ? new Blocker(Kind.OPERATION_RUNNING, "a switchover or failover is running")
                            : Blocker.about(Kind.MASTER_READ_ONLY, master, "is read-only"));
            return null;
        }
        SetupCheck setup = new SetupCheck(cluster, next, view);
        problems.addAll(setup.problems());
        for (HostPort candidate : problems.isEmpty() ? candidates.eligible() : List.<HostPort>of()) {
            if (!accepted.contains(candidate)) {
                planner.testReplication(servers, master, candidate, false).ifPresent(problems::add);
            }
        }
        return setup;
    }

    private WriteOutcome setUp(
            RegisteredCluster cluster,
            RegisteredCluster planned,
            ClusterSettings next,
            SetupCheck check,
            boolean isForced,
            PreflightServers servers,
            WriteService writes) {
        WriteOutcome outcome = new ServerRemoval(cluster, next.withPolicy(check.policy()), state, writes)
                .commit(this::readWithoutPrerequisites, isForced);
        if (!(outcome instanceof WriteOutcome.Committed done)) {
            return outcome;
        }
        Map<HostPort, String> before = check.missingSettings();
        // during a pause, or on a server in maintenance, the leader changes little
        boolean isPaused = state.get().pausedUntil(cluster) > System.currentTimeMillis();
        Predicate<HostPort> isAwaited = server -> !isPaused
                && !cluster.isInMaintenance(server, System.currentTimeMillis())
                && !check.needsManualSetup(server);
        boolean isFirst = !SetupCheck.isAccepted(cluster, next, cluster.master().address());
        long end = System.nanoTime() + SETUP_TIMEOUT.toNanos();
        Predicate<HostPort> isPending =
                server -> isAwaited.test(server) && (isFirst || !SetupCheck.isAccepted(cluster, next, server));
        if (isFirst) {
            awaitProtection(cluster.alias(), end);
        }
        Map<HostPort, String> missing = before;
        while (missing.keySet().stream().anyMatch(isPending)) {
            missing = stillMissing(planned, next.withPolicy(check.policy()), before, servers);
            if (System.nanoTime() >= end || missing.keySet().stream().noneMatch(isPending)) {
                break;
            }
            ReparentPlanner.pause(SERVER_POLL_INTERVAL);
        }
        if (isFirst) {
            awaitReadiness(cluster.alias(), end);
        } else if (!isPaused) {
            awaitNewAckSenders(cluster, planner.view(planned, servers), end);
        }
        List<String> changes = new ArrayList<>(done.serverChanges());
        List<String> warnings = new ArrayList<>(check.warnings());
        missing.forEach((server, settings) -> warnings.add(
                check.needsManualSetup(server)
                        ? server + " " + ServerClauses.delayedNeedsSettings(settings)
                        : server + " still needs " + settings + "; the leader sets that "
                                + (cluster.isInMaintenance(server, System.currentTimeMillis())
                                        ? "when its maintenance ends"
                                        : "as soon as it safely can")));
        for (HostPort server : before.keySet()) {
            if (!missing.containsKey(server)) {
                changes.add(server + ": set " + before.get(server));
            }
        }
        check.commitCost().ifPresent(changes::add);
        return done.withServerChanges(changes).with(warnings);
    }

    private ClusterView readWithoutPrerequisites(RegisteredCluster cluster) {
        try (PreflightServers servers = planner.connect(cluster, false)) {
            return planner.view(cluster, servers);
        }
    }

    /** Those of these settings that a server still lacks, or that it cannot be asked about. */
    private Map<HostPort, String> stillMissing(
            RegisteredCluster planned,
            ClusterSettings settings,
            Map<HostPort, String> before,
            PreflightServers servers) {
        servers.readAgain();
        ClusterView view = planner.view(planned, servers);
        Map<HostPort, String> missing = new LinkedHashMap<>(
                new SetupCheck(planned.withPolicy(settings.policy()), settings, view).missingSettings());
        before.keySet().stream()
                .filter(server -> !view.isReachable(server)
                        || (!server.equals(planned.master().address())
                                && !view.get(server).receiving()))
                .forEach(server -> missing.putIfAbsent(server, before.get(server)));
        missing.keySet().retainAll(before.keySet());
        return missing;
    }

    /** Waits while the leader is enabling semi-sync. */
    private void awaitProtection(String alias, long end) {
        waitWhile(
                alias,
                end,
                cluster -> cluster.policy().isLossless() && !cluster.roles().isProtected());
    }

    /**
     * Waits for the replicas that the committed settings move into or out of the semi-sync set. Otherwise, the response
     * would show the readiness of the former settings. A replica that does not work is not awaited.
     *
     * @param before the cluster with its former settings
     */
    private void awaitNewAckSenders(RegisteredCluster before, ClusterView view, long end) {
        String alias = before.alias();
        RegisteredCluster after = state.get().clusters().get(alias).orElse(null);
        if (after == null || !after.policy().isLossless()) {
            return;
        }
        long millis = System.currentTimeMillis();
        List<HostPort> wantedBefore = AckSenders.of(before, view, millis).wanted();
        List<HostPort> wanted = AckSenders.of(after, view, millis).wanted();
        List<HostPort> moving = after.servers().stream()
                .filter(server -> wanted.contains(server) != wantedBefore.contains(server))
                .filter(server -> view.get(server).server().isReplicating()
                        && SemiSyncSet.isAdmissible(after.roles().of(server), view.get(server)))
                .toList();
        if (!moving.isEmpty()) {
            waitWhile(
                    alias,
                    end,
                    cluster -> moving.stream()
                            .anyMatch(
                                    server -> cluster.roles().of(server).isInSemiSyncSet() != wanted.contains(server)));
            awaitReadiness(alias, end);
        }
    }

    /** Polls the replicated state, and queries no server. Also returns if the cluster is removed. */
    private void waitWhile(String alias, long end, Predicate<RegisteredCluster> condition) {
        while (System.nanoTime() < end
                && state.get().clusters().get(alias).filter(condition).isPresent()) {
            ReparentPlanner.pause(LOCAL_POLL_INTERVAL);
        }
    }

    /** Waits until a semi-sync cluster is protected, and this node has probed every server since the call. */
    private void awaitReadiness(String alias, long end) {
        while (System.nanoTime() < end) {
            awaitProbes(alias, end);
            Readiness readiness = controller.assess(alias).orElse(null);
            boolean isSettingUp = readiness instanceof Readiness.Blocked blocked
                    && blocked.blockers().stream()
                            .anyMatch(each ->
                                    each.kind() == Kind.RESTARTED || each.kind().isUnprotected());
            if (readiness != null && !isSettingUp) {
                return;
            }
            ReparentPlanner.pause(SERVER_POLL_INTERVAL);
        }
    }

    /** Makes this node probe every server once, and waits for the results. */
    private void awaitProbes(String alias, long end) {
        long start = System.nanoTime();
        controller.probeSoon(alias);
        boolean isFresh = false;
        while (!isFresh && System.nanoTime() < end) {
            ReparentPlanner.pause(LOCAL_POLL_INTERVAL);
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            isFresh = controller.report(alias).values().stream().allMatch(each -> each.ageMillis() <= millis);
        }
    }
}
