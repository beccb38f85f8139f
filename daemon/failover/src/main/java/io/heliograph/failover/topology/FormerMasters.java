package io.heliograph.failover.topology;

import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the servers that are being <em>drained</em> after a switchover or failover. A client that has cached the
 * master's address reconnects to the old master, and a connection pool would keep that connection, although every write
 * fails with error 1290. So the leader keeps disconnecting the users that may write, and no load balancer is told to
 * send reads there, which such a user could be making.
 */
public final class FormerMasters {

    /** Twice as long as a JVM caches an address by default. */
    public static final Duration DRAIN_TIME = Duration.ofMinutes(1);

    private FormerMasters() {}

    /**
     * The monitored servers that Heliograph has replaced as the master within {@link #DRAIN_TIME}, unless they are the
     * master again.
     *
     * @param millis the wall clock, in milliseconds since 1970. It may be behind that of the leader which made the
     *     change
     */
    public static Set<HostPort> draining(ReplicatedState state, RegisteredCluster cluster, long millis) {
        return state.history().of(cluster.alias()).stream()
                .filter(change ->
                        (change.kind() == MasterChange.Kind.SWITCHOVER || change.kind() == MasterChange.Kind.FAILOVER)
                                && change.decidedAt() > millis - DRAIN_TIME.toMillis()
                                && change.decidedAt() < millis + DRAIN_TIME.toMillis())
                .map(MasterChange::from)
                .filter(server -> !server.equals(cluster.master().address())
                        && cluster.monitoring().stream()
                                .anyMatch(each -> each.servers().contains(server)))
                .collect(Collectors.toSet());
    }
}
