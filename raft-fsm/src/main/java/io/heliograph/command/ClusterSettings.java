package io.heliograph.command;

import io.heliograph.net.HostPort;
import java.util.List;

/**
 * Everything that an operator configures for a monitored cluster.
 *
 * @param servers as {@link Monitoring#servers}
 */
public record ClusterSettings(
        Monitoring.Kind kind, List<HostPort> servers, FailoverPolicy policy, Placement placement) {

    /**
     * @throws IllegalArgumentException if there are too few or too many servers
     */
    public ClusterSettings {
        servers = new Monitoring(kind, servers, List.of()).servers();
    }

    /** Monitoring only: no automatic failover, no preferences. */
    public ClusterSettings(Monitoring.Kind kind, List<HostPort> servers) {
        this(kind, servers, FailoverPolicy.NONE, Placement.NONE);
    }

    public ClusterSettings withPolicy(FailoverPolicy next) {
        return new ClusterSettings(kind, servers, next, placement);
    }
}
