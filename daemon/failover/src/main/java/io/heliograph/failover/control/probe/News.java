package io.heliograph.failover.control.probe;

import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.OrdinaryProgress;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.rebuild.AutoRebuild;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Notices when the rules may judge one cluster differently: its entry in the log or a probe has changed, or a pause has
 * ended. In a <em>steady</em> cluster, the {@link OrdinaryProgress} of the master and its replicas is no news. In any
 * other, a rule may be waiting for a position.
 */
public final class News {

    /** After this time, there is news in any case. That limits the harm of an input that this class overlooks. */
    private static final Duration MAX_VERSION_AGE = Duration.ofMinutes(1);

    /**
     * @param number changes with each news
     * @param isSteady false if the reconciler or the detector of promotions may be measuring a time, and so must run
     *     even without news
     * @param isFresh whether no probe is older than {@link ClusterView#FRESH}. If one is, the detector of promotions
     *     must run even without news, but the reconciler need not
     */
    public record Version(long number, boolean isSteady, boolean isFresh) {

        public boolean isSteadyAndFresh() {
            return isSteady && isFresh;
        }
    }

    /** What the replicated state says about the cluster. */
    private record Logged(RegisteredCluster cluster, long pausedUntil, long expiryMillis) {}

    private @Nullable Logged logged;
    private Map<HostPort, ProbeResult> probes = Map.of();
    private @Nullable Moment expiresAt;
    private boolean isSteady;
    private boolean isFresh;
    private long version;

    /**
     * Compares the cluster with the last call.
     *
     * @param report this node's last probe of each server
     */
    Version observe(ReplicatedState state, RegisteredCluster cluster, Map<HostPort, ProbeResult> report, Now now) {
        Logged current =
                new Logged(cluster, state.pausedUntil(), nextExpiry(cluster, state.pausedUntil(), now.millis()));
        if (expiresAt == null
                || now.monotonic().isAfter(expiresAt)
                || !current.equals(logged)
                || hasChanged(cluster, report)) {
            version++;
            expiresAt = now.monotonic().plus(MAX_VERSION_AGE);
            isSteady = isSteady(cluster, report);
            isFresh = cluster.servers().stream().allMatch(server -> isFresh(at(server, report)));
        }
        logged = current;
        probes = report;
        return new Version(version, isSteady, isFresh);
    }

    /**
     * When the next pause, maintenance or cooldown ends; {@link Long#MAX_VALUE} for never. All times are in
     * milliseconds since 1970.
     *
     * @param pausedUntil the end of the pause of all clusters
     */
    public static long nextExpiry(RegisteredCluster cluster, long pausedUntil, long millis) {
        long cooldownUntil = cluster.restrictions().cooldownUntil();
        long next = Math.min(unlessPast(pausedUntil, millis), unlessPast(cooldownUntil, millis));
        for (FailoverRestrictions.Pause pause : cluster.restrictions().pauses()) {
            next = Math.min(next, unlessPast(pause.until(), millis));
        }
        return next;
    }

    private static long unlessPast(long end, long millis) {
        return end > millis ? end : Long.MAX_VALUE;
    }

    private boolean hasChanged(RegisteredCluster cluster, Map<HostPort, ProbeResult> report) {
        ServerStatus master = isSteady ? at(cluster.master().address(), report).server() : ServerStatus.UNKNOWN;
        for (HostPort server : cluster.servers()) {
            ProbeResult before = at(server, probes);
            ProbeResult now = at(server, report);
            boolean isAlike = now.state() == before.state()
                    && Objects.equals(now.source(), before.source())
                    && isFresh(now) == isFresh(before)
                    && now.bypassesReadOnly() == before.bypassesReadOnly()
                    && (now.isReachable()
                            || now.history()
                                    .written()
                                    .position()
                                    .equals(before.history().written().position()))
                    && now.history().isReplaced() == before.history().isReplaced()
                    && now.history().isSourceSilent() == before.history().isSourceSilent()
                    && (now.isReachable()
                            ? OrdinaryProgress.isOnlyDifference(before.server(), now.server(), master)
                            : now.note().equals(before.note()));
            if (!isAlike) {
                return true;
            }
        }
        return false;
    }

    /** Whether the master works, and every other server is down, or is a replica for which no work is pending. */
    private static boolean isSteady(RegisteredCluster cluster, Map<HostPort, ProbeResult> report) {
        HostPort master = cluster.master().address();
        if (cluster.isReparenting() || !at(master, report).writable()) {
            return false;
        }
        Map<HostPort, ServerStatus> known = KnownServers.knownFromLog(cluster);
        return cluster.servers().stream().allMatch(server -> {
            ProbeResult probe = at(server, report);
            boolean hasRole = server.equals(master)
                    ? probe.source() == null
                    : isSettledReplica(cluster.roles().of(server), probe, report);
            ServerStatus recorded = known.getOrDefault(server, ServerStatus.UNKNOWN);
            boolean isAsRecorded = (recorded.runId().isEmpty() || probe.server().isSameRun(recorded))
                    && probe.server().executed().contains(recorded.position());
            // a failed rebuild is retried after a delay, even on a server that is down
            return AutoRebuild.hasNoUnfinishedRebuild(cluster.roles(), server)
                    && (probe.isDown() || (probe.isReachable() && hasRole && isAsRecorded));
        });
    }

    private static boolean isSettledReplica(
            ServerState recorded, ProbeResult probe, Map<HostPort, ProbeResult> report) {
        HostPort source = probe.source();
        return !probe.writable()
                && source != null
                && at(source, report).isReachable()
                && recorded.verdict() instanceof Verdict.Consistent
                && !recorded.isReplaced()
                && !recorded.mustRejoin();
    }

    private static boolean isFresh(ProbeResult probe) {
        return probe.ageMillis() <= ClusterView.FRESH.toMillis();
    }

    private static ProbeResult at(HostPort server, Map<HostPort, ProbeResult> report) {
        return report.getOrDefault(server, ProbeResult.NOT_PROBED);
    }
}
