package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.topology.Condition;
import io.heliograph.daemon.topology.Condition.Severity;
import io.heliograph.daemon.topology.TopologyMonitor;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The condition of a watched cluster, as part of a response.
 *
 * @param command a complete command that helps; empty if all is well
 * @param proposal the new master that the nodes agree on, until it is published
 */
record ClusterCondition(
        Condition condition,
        Severity severity,
        Instant since,
        String message,
        String command,
        @Nullable HostPort proposal) {

    /**
     * @param isCritical overrides the severity of the condition
     * @return empty if the cluster is not watched
     */
    static Optional<ClusterCondition> of(TopologyMonitor monitor, String alias, boolean isCritical) {
        return monitor.status(alias)
                .map(status -> new ClusterCondition(
                        status.condition(),
                        isCritical ? Severity.CRITICAL : status.condition().severity(),
                        status.since(),
                        status.message(),
                        status.command(alias),
                        status.proposal()));
    }
}
