package io.heliograph.failover.status;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ConditionText;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the servers of one cluster that have {@link Condition#TOO_MANY_CONNECTIONS}, from this node's probes. No
 * decision depends on it. Threads: the controller's.
 */
public final class ConnectionUsage {

    private static final int WARNING_PERCENT = 90;

    /** A shorter peak is not reported. */
    private static final Duration MIN_DURATION = Duration.ofSeconds(2);

    /**
     * The usage of a full server dips whenever a client disconnects. Longer than two intervals between a replica's
     * probes.
     */
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(20);

    /**
     * The probes that have reached a threshold, without a gap of {@link #QUIET_PERIOD}.
     *
     * @param limit {@code max_connections} in the last one
     */
    private record Episode(Moment first, Moment last, int limit) {}

    private final Map<HostPort, Episode> nearlyFull = new HashMap<>();
    private final Map<HostPort, Episode> full = new HashMap<>();

    /** Call for each periodic probe. */
    public void observe(HostPort server, Sample<Outcome<ServerStatus>> probe) {
        nearlyFull.compute(server, (unused, before) -> next(before, probe, WARNING_PERCENT));
        full.compute(server, (unused, before) -> next(before, probe, 100));
    }

    private static @Nullable Episode next(@Nullable Episode before, Sample<Outcome<ServerStatus>> probe, int percent) {
        Moment now = probe.received();
        Outcome.State state = probe.value().state();
        // a refusal or an error ends the episode. A timeout does not: a busy server can miss a probe
        boolean hasFailed = state == Outcome.State.REFUSED || state == Outcome.State.ERROR;
        Episode current =
                before == null || hasFailed || now.isAfter(before.last().plus(QUIET_PERIOD)) ? null : before;
        ServerStatus status = probe.value().value();
        return status != null && status.usesConnections(percent)
                ? new Episode(current == null ? now : current.first(), now, status.maxConnections())
                : current;
    }

    /** At most one for each server, in the cluster's order. Critical for a master that refuses clients. */
    public List<ActiveCondition> conditions(RegisteredCluster cluster) {
        List<ActiveCondition> all = new ArrayList<>();
        for (HostPort server : cluster.servers()) {
            Episode episode = nearlyFull.get(server);
            if (episode != null && hasLasted(episode)) {
                boolean isFull = hasLasted(full.get(server));

                String message = isFull
                        ? ConditionText.full(server, episode.limit())
                        : ConditionText.nearlyFull(server, WARNING_PERCENT, episode.limit());
                boolean isCritical = isFull && server.equals(cluster.master().address());
                all.add(new ActiveCondition(Condition.TOO_MANY_CONNECTIONS, server, message, Advice.SHRINK_POOLS)
                        .withImpact(isCritical ? Impact.NO_CONNECTIONS : Impact.NONE_YET));
            }
        }
        return all;
    }

    private static boolean hasLasted(@Nullable Episode episode) {
        return episode != null && episode.last().since(episode.first()).compareTo(MIN_DURATION) >= 0;
    }
}
