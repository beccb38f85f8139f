package io.heliograph.failover.roles;

import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * For how long the nodes and the master have not heard from each replica. Every node keeps this, for {@link
 * VanishedReplicas}.
 */
public final class ReplicaSilence {

    private static final Duration KILL_AFTER = Duration.ofSeconds(10);
    private static final int MAX_KILL_ATTEMPTS = 3;
    private static final Duration VANISH_AFTER = Duration.ofSeconds(30);

    /** An older observation neither counts, nor is continued by the next one. */
    private static final Duration MAX_GAP = Duration.ofSeconds(10);

    private final Map<HostPort, Streak> unreachable = new HashMap<>();
    private final Set<HostPort> seen = new HashSet<>();
    private final Map<HostPort, Integer> killAttempts = new HashMap<>();
    private final Streak masterCountsOnlyOthers = new Streak();
    private @Nullable Moment lastRound;

    /** Call for each monitoring round that has evaluated the cluster. */
    public void observeRound(RegisteredCluster cluster, Sample<List<Report>> round, int voters) {
        List<HostPort> watched = cluster.roles().all(ServerState::isInSetOrVanished);
        unreachable.keySet().retainAll(isCurrent(round.sent()) ? watched : List.of());
        lastRound = round.sent();
        seen.clear();
        for (HostPort server : watched) {
            List<ProbeResult> results = round.value().stream()
                    .map(report -> report.clusters()
                            .getOrDefault(cluster.alias(), Map.of())
                            .getOrDefault(server, ProbeResult.NOT_PROBED))
                    .filter(result -> result.state() != ProbeResult.State.NOT_PROBED
                            && result.ageMillis() <= ClusterView.FRESH.toMillis())
                    .toList();
            if (!results.stream().allMatch(ProbeResult::isDown)) {
                seen.add(server);
                unreachable.remove(server);
            } else if (2 * results.size() > voters) {
                unreachable.computeIfAbsent(server, unused -> new Streak()).observe(round, true);
            } else {
                unreachable.remove(server);
            }
        }
        killAttempts.keySet().retainAll(unreachable.keySet());
    }

    /**
     * Call for each periodic probe of the master, also a failed one.
     *
     * @param probes includes that probe
     */
    public void observeMaster(RegisteredCluster cluster, Sample<?> probe, Supplier<ClusterView> probes) {
        masterCountsOnlyOthers.observe(
                probe, !unreachable.isEmpty() && VanishedReplicas.countsOnlyReachableMembers(cluster, probes.get()));
    }

    void onKillAttempt(HostPort server, boolean hasKilled) {
        killAttempts.merge(server, hasKilled ? MAX_KILL_ATTEMPTS : 1, Integer::sum);
    }

    /** Whether the server has responded to any node in the last round. */
    boolean isSeen(HostPort server) {
        return seen.contains(server);
    }

    boolean isKillDue(HostPort server, Moment now) {
        int attempts = killAttempts.getOrDefault(server, 0);
        return attempts < MAX_KILL_ATTEMPTS && isUnreachableFor(KILL_AFTER.multipliedBy(attempts + 1L), server, now);
    }

    boolean hasVanished(HostPort server, Moment now) {
        return isUnreachableFor(VANISH_AFTER, server, now) && masterCountsOnlyOthers.heldFor(VANISH_AFTER);
    }

    /** See {@link RoleMemory#fingerprint}. */
    Object fingerprint(Moment now) {
        Map<HostPort, List<Boolean>> stages = new HashMap<>();
        unreachable
                .keySet()
                .forEach(server -> stages.put(server, List.of(isKillDue(server, now), hasVanished(server, now))));
        return List.of(stages, Set.copyOf(seen));
    }

    private boolean isUnreachableFor(Duration time, HostPort server, Moment now) {
        Streak streak = unreachable.get(server);
        return streak != null && streak.heldFor(time) && isCurrent(now);
    }

    private boolean isCurrent(Moment now) {
        return lastRound != null && !now.isAfter(lastRound.plus(MAX_GAP));
    }
}
