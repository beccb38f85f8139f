package io.heliograph.daemon.ha.rules;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.ha.explain.ReadinessText;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.NodeContact;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What would stop a master that is cut off, and at what price. It is the part of the readiness that blocks nothing.
 *
 * @param hooks those of this node
 * @param privilegedUsers the master's clients that can write despite {@code read_only}
 * @param contact the last monitoring round; null before the first
 */
public record FencingOutlook(
        Set<Hook> hooks, Duration hookTimeout, List<String> privilegedUsers, @Nullable NodeContact contact) {

    /** For the probes that notice the failure, and the commits before the fence hook starts. */
    private static final Duration REACTION_TIME = Duration.ofSeconds(5);

    boolean hasHook() {
        return hooks.contains(Hook.FENCE);
    }

    /**
     * See {@link Readiness.Ready#worstCaseLossMillis}. It holds if only the master fails, and each hook succeeds in its first run.
     *
     * @param unseenMillis for how long the master has been unreachable already
     */
    @Nullable
    Long worstCaseLossMillis(RegisteredCluster cluster, ClusterView view, long unseenMillis) {
        FailoverPolicy policy = cluster.policy();
        if (policy.maxDataLossMillis() == 0) {
            return 0L;
        } else if (!hasHook()) {
            return null;
        }
        int netTimeout = view.results()
                .filter(each -> each.source() != null)
                .mapToInt(each -> each.server().netTimeoutSeconds())
                .max()
                .orElse(0);
        long detectionMillis = Math.max(
                netTimeout * 1000L + policy.timing().delayMillis(),
                policy.timing().effectiveStallTimeoutMillis());
        return REACTION_TIME
                .plusSeconds((unseenMillis + 999) / 1000)
                .plusMillis(policy.maxDataLossMillis() + detectionMillis)
                .plus(hookTimeout.multipliedBy(hooks.contains(Hook.PRE_FAILOVER) ? 2 : 1))
                .toMillis();
    }

    /** @param hasLocalNode whether a node with a login runs in the master's declared data centre */
    List<String> warnings(RegisteredCluster cluster, boolean hasLocalNode) {
        HostPort master = cluster.master().address();
        FailoverPolicy policy = cluster.policy();
        List<String> warnings = new ArrayList<>();
        if (policy.maxDataLossMillis() > 0) {
            String limit = DataLoss.seconds(policy.maxDataLossMillis());
            warnings.add(
                    hasHook()
                            ? ReadinessText.fencedByHook(limit)
                            : ReadinessText.notFenced(limit, policy.isSelfFencing()));
        }
        if (!privilegedUsers.isEmpty()) {
            warnings.add(ReadinessText.privilegedUsers(privilegedUsers, master));
        }
        if (policy.isSelfFencing()) {
            String dataCentre = Isolation.dataCentreOfMaster(cluster);
            warnings.add(ReadinessText.priceOfSelfFencing(SelfFence.TIMEOUT.toSeconds()));
            Stream.ofNullable(contact)
                    .flatMap(nodes -> nodes.indispensableDataCentres().stream())
                    .filter(other -> !other.equals(dataCentre) && mayHaveReplicaIn(other, cluster))
                    .forEach(other -> warnings.add(ReadinessText.selfFencesWithout(other)));
            if (!hasLocalNode) {
                warnings.add(ReadinessText.noNodeToSelfFence(master, dataCentre));
            }
        }
        return warnings;
    }

    private static boolean mayHaveReplicaIn(String dataCentre, RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoring().orElseThrow();
        return monitoring.servers().stream().anyMatch(server -> monitoring
                .placement()
                .dataCentres()
                .getOrDefault(server, dataCentre)
                .equals(dataCentre));
    }
}
