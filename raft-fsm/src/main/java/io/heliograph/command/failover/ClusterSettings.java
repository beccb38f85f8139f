package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.List;

/**
 * Everything that an operator configures for a monitored cluster.
 *
 * @param servers as {@link Monitoring#servers}
 * @param maxReplicaLagMillis as {@link Monitoring#maxReplicaLagMillis}
 */
public record ClusterSettings(
        Monitoring.Kind kind,
        List<HostPort> servers,
        FailoverPolicy policy,
        Placement placement,
        long maxReplicaLagMillis) {

    /**
     * @throws IllegalArgumentException if there are too few or too many servers
     */
    public ClusterSettings {
        servers = new Monitoring(kind, servers, List.of()).servers();
    }

    /** Without a replica list. */
    public ClusterSettings(Monitoring.Kind kind, List<HostPort> servers, FailoverPolicy policy, Placement placement) {
        this(kind, servers, policy, placement, 0);
    }

    /** Monitoring only: no automatic failover, no preferences. */
    public ClusterSettings(Monitoring.Kind kind, List<HostPort> servers) {
        this(kind, servers, FailoverPolicy.NONE, Placement.NONE);
    }

    public ClusterSettings withPolicy(FailoverPolicy next) {
        return new ClusterSettings(kind, servers, next, placement, maxReplicaLagMillis);
    }

    public boolean publishesReplicas() {
        return maxReplicaLagMillis > 0;
    }
}
