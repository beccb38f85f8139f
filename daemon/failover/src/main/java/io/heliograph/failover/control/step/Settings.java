package io.heliograph.failover.control.step;

import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.model.Hook;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * What the controller takes from its node.
 *
 * @param kinds the types of database that this node has a login for, until an {@link Event.LoginsChanged}
 * @param replicaInterval between two probes of a replica
 * @param maxWatchedClusters with at most this many clusters, a master with automatic failover is probed by one of the
 *     nodes in every tick
 * @param blankAfter the keys of a dead master are blanked after this time; zero for never
 * @param replicaPrefix of the keys of the replica lists
 * @param hooks those that are configured on this node
 * @param node the id of this node
 * @param dataCentre of this node
 * @param isSameHost whether a host name refers to a server; must not block
 */
public record Settings(
        Set<Monitoring.Kind> kinds,
        Duration replicaInterval,
        int maxWatchedClusters,
        Duration blankAfter,
        String replicaPrefix,
        Set<Hook> hooks,
        Duration hookTimeout,
        FailoverLimit failoverLimit,
        String node,
        String dataCentre,
        BiPredicate<HostPort, String> isSameHost) {

    public static final int MAX_WATCHED_CLUSTERS = 10;
}
