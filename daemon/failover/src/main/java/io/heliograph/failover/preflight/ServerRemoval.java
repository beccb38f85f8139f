package io.heliograph.failover.preflight;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Commits new settings for a cluster with automatic failover, after the servers that they omit have left the semi-sync
 * set. Otherwise, the master would count ACKs that the log does not know, and the cluster would not be protected.
 *
 * <p>This class changes no server. It begins a short maintenance, and the leader does the rest. If this node dies
 * meanwhile, the maintenance expires, and the server enters the set again. Repeating the request finishes the
 * removal.
 *
 * <p>New semi-sync replicas are committed first, and stay monitored after a crash or a refusal. The request is refused
 * if the master or the settings change before the last commit. A refusal ends the maintenance.
 *
 * <p><b>Threads:</b> one object serves one request, and blocks its thread.
 */
final class ServerRemoval {

    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Outlasts the request. */
    private static final Duration MAINTENANCE = Duration.ofMinutes(1);

    private final RegisteredCluster cluster;
    private final ClusterSettings next;
    private final Supplier<ReplicatedState> state;
    private final WriteService writes;

    /**
     * @param cluster the state that the new settings were checked against
     */
    ServerRemoval(
            RegisteredCluster cluster, ClusterSettings next, Supplier<ReplicatedState> state, WriteService writes) {
        this.cluster = cluster;
        this.next = next;
        this.state = state;
        this.writes = writes;
    }

    /**
     * A server that does not respond, or whose ACKs no other replica can replace, is removed at once, with a warning.
     *
     * @param reader reads the servers of a cluster; called only if a server is removed
     * @param isForced whether to remove a server that has not left the set in time, instead of refusing
     */
    WriteOutcome commit(Function<RegisteredCluster, ClusterView> reader, boolean isForced) {
        List<HostPort> removed = cluster.servers().stream()
                .filter(server -> !next.servers().contains(server))
                .toList();
        if (removed.isEmpty()
                || !cluster.policy().isLossless()
                || !next.policy().isLossless()) {
            return writes.configure(cluster, next);
        }
        ClusterView before = reader.apply(cluster);
        List<HostPort> leaving = hasReplacements(before)
                ? removed.stream().filter(before::isReachable).toList()
                : List.of();
        ClusterSettings expected = cluster.settings().orElseThrow();
        UnaryOperator<WriteOutcome> failed = UnaryOperator.identity();
        if (!leaving.isEmpty() && !cluster.servers().containsAll(next.servers())) {
            expected = withOldAndNewServers(expected);
            WriteOutcome added = writes.configure(cluster, expected);
            if (!(added instanceof WriteOutcome.Committed committed)) {
                return added;
            }
            if (committed.changed()) {
                failed = outcome -> outcome.after("the new semi-sync replicas were added to " + cluster.alias());
            }
        }
        long until = System.currentTimeMillis() + MAINTENANCE.toMillis();
        try {
            List<HostPort> remaining = leave(leaving, until);
            if (!remaining.isEmpty() && !isForced) {
                return failed.apply(new WriteOutcome.Refused(SetupText.hasNotLeft(cluster.alias(), remaining)));
            }
            ClusterView after = leaving.isEmpty() ? before : reader.apply(cluster);
            WriteOutcome outcome = writes.append(new Command.ConfigureCluster(
                    cluster.alias(), cluster.master().address(), expected, next));
            return outcome instanceof WriteOutcome.Committed done
                    ? report(done, removed, before, after)
                    : failed.apply(outcome);
        } finally {
            leaving.forEach(server -> endMaintenance(server, until));
        }
    }

    /** A new server counts, because it has just passed the checks of automatic failover. */
    private boolean hasReplacements(ClusterView view) {
        return next.servers().stream()
                        .filter(server -> !cluster.servers().contains(server)
                                || (view.get(server).receiving()
                                        && cluster.master()
                                                .address()
                                                .equals(view.get(server).source())
                                        && Candidates.hasUsableRelayLog(view.get(server))
                                        && !cluster.isInMaintenance(server, System.currentTimeMillis())
                                        && !cluster.roles().of(server).isDiverged()))
                        .count()
                >= next.policy().ackWait().requiredAcks();
    }

    /** Lets the new replicas enter the set before the old ones leave it. */
    private ClusterSettings withOldAndNewServers(ClusterSettings current) {
        List<HostPort> servers = union(current.servers(), next.servers());
        if (servers.size() > Monitoring.MAX_SERVERS) {
            return current;
        }
        FailoverPolicy policy = current.policy();

        Map<HostPort, String> dataCentres = new HashMap<>(next.placement().dataCentres());
        dataCentres.putAll(current.placement().dataCentres());
        return new ClusterSettings(
                current.kind(),
                servers,
                new FailoverPolicy(
                        policy.mode(),
                        policy.ackWait(),
                        policy.acksFrom(),
                        policy.isStrict(),
                        policy.maxDataLossMillis(),
                        union(policy.noPromote(), next.policy().noPromote()),
                        policy.timing(),
                        policy.isAutoRebuild()),
                current.placement().withDataCentres(dataCentres),
                current.maxReplicaLagMillis());
    }

    private static List<HostPort> union(List<HostPort> some, List<HostPort> others) {
        return Stream.concat(some.stream(), others.stream()).distinct().toList();
    }

    /** Returns the servers that are still in the set when the time is up. */
    private List<HostPort> leave(List<HostPort> servers, long until) {
        long end = System.nanoTime() + LEAVE_TIMEOUT.toNanos();
        while (true) {
            // a change of leader can drop the command
            servers.stream()
                    .filter(server -> current().restrictions().pausedUntil(server) < until)
                    .forEach(server ->
                            setMaintenance(new FailoverRestrictions.Pause(server, until, "is being removed", "")));
            List<HostPort> remaining = current().roles().semiSyncSet().stream()
                    .filter(servers::contains)
                    .toList();
            if (remaining.isEmpty() || System.nanoTime() - end > 0) {
                return remaining;
            }
            ReparentPlanner.pause(POLL_INTERVAL);
        }
    }

    /** Keeps a maintenance that the operator has begun. */
    private void endMaintenance(HostPort server, long until) {
        if (current().restrictions().pausedUntil(server) == until) {
            setMaintenance(cluster.restrictions().pauses().stream()
                    .filter(pause -> server.equals(pause.server()))
                    .findFirst()
                    .orElse(new FailoverRestrictions.Pause(server, 0, "", "")));
        }
    }

    private void setMaintenance(FailoverRestrictions.Pause pause) {
        writes.append(
                new Command.Pause(
                        cluster.alias(), pause.server(), pause.until(), System.currentTimeMillis(), pause.reason()),
                pause.by());
    }

    private RegisteredCluster current() {
        return state.get().clusters().get(cluster.alias()).orElse(cluster);
    }

    private WriteOutcome report(
            WriteOutcome.Committed done, List<HostPort> removed, ClusterView before, ClusterView after) {
        List<String> changes = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        for (HostPort server : removed) {
            ServerStatus status = after.get(server).server();
            if (after.isReachable(server)
                    ? status.maySendAcks()
                    : cluster.roles().of(server).isInSemiSyncSet()) {
                warnings.add(SetupText.acksLeftOn(server, status));
            } else if (after.isReachable(server) && before.get(server).server().maySendAcks()) {
                changes.add(server + ": set " + status.semiSyncVariable(false, "enabled") + " = 0");
            }
        }
        return done.withServerChanges(changes).with(warnings);
    }
}
