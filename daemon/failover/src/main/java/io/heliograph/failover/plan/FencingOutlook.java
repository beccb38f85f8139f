package io.heliograph.failover.plan;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Warning;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * What would stop a master that is cut off. It is the part of the readiness that blocks nothing.
 *
 * @param hooks those of this node
 * @param privilegedUsers the master's clients that can write despite {@code read_only}
 */
public record FencingOutlook(Set<Hook> hooks, Duration hookTimeout, List<String> privilegedUsers) {

    /** For the probes that notice the failure, and the commits before the fence hook starts. */
    private static final Duration REACTION_TIME = Duration.ofSeconds(5);

    public boolean hasHook() {
        return hooks.contains(Hook.FENCE);
    }

    /**
     * What would stop an asynchronous master. The bound holds if only the master fails, and each hook succeeds in its
     * first run.
     *
     * @param unseenMillis for how long the master has been unreachable already
     */
    public Situation.Fence fence(RegisteredCluster cluster, ClusterView view, long unseenMillis) {
        FailoverPolicy policy = cluster.policy();
        if (!hasHook()) {
            return new Situation.Unfenced();
        }
        int netTimeout = view.results()
                .filter(each -> each.source() != null)
                .mapToInt(each -> each.server().netTimeoutSeconds())
                .max()
                .orElse(0);
        long detectionMillis = Math.max(
                netTimeout * 1000L + policy.timing().delayMillis(),
                policy.timing().effectiveStallTimeoutMillis());
        return new Situation.ByHook(REACTION_TIME
                .plusSeconds((unseenMillis + 999) / 1000)
                .plusMillis(policy.maxDataLossMillis() + detectionMillis)
                .plus(hookTimeout.multipliedBy(hooks.contains(Hook.PRE_FAILOVER) ? 2 : 1))
                .toMillis());
    }

    public List<Warning> warnings(RegisteredCluster cluster) {
        HostPort master = cluster.master().address();
        FailoverPolicy policy = cluster.policy();
        List<Warning> warnings = new ArrayList<>();
        if (policy.maxDataLossMillis() > 0) {
            String limit = DataLoss.seconds(policy.maxDataLossMillis());
            warnings.add(
                    hasHook()
                            ? new Warning(ReadinessText.fencedByHook(limit))
                            : new Warning(Warning.Kind.NOT_FENCED, ReadinessText.notFenced(limit)));
        }
        if (!privilegedUsers.isEmpty()) {
            warnings.add(new Warning(ReadinessText.privilegedUsers(privilegedUsers, master)));
        }
        return warnings;
    }
}
