package io.heliograph.failover.status;

import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.model.Streak;
import io.heliograph.failover.topology.AckSenders;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Notices that ACKs are to come from another data centre, but that the master's neighbours send them. A cluster with
 * too few distant servers has nothing to fall back from; its readiness warns. No decision depends on this class.
 */
public final class NeighbourAcks {

    /** After a switchover or the set-up, a neighbour needs less time to leave the semi-sync set. */
    private static final Duration GRACE = Duration.ofSeconds(3);

    private final Streak lasting = new Streak();
    private List<HostPort> neighbours = List.of();

    /** Call for each periodic probe; {@code probes} includes it. */
    public void observe(RegisteredCluster cluster, Sample<?> probe, Supplier<ClusterView> probes) {
        HostPort master = cluster.master().address();
        long distant = cluster.servers().stream()
                .filter(server -> !AckSenders.isExcludedNeighbour(cluster, master, server))
                .count();
        neighbours = cluster.roles().semiSyncSet().stream()
                .filter(server -> AckSenders.isExcludedNeighbour(cluster, master, server)
                        && distant >= cluster.policy().ackWait().requiredAcks()
                        && !cluster.isReparenting()
                        && probes.get().get(server).isConnected())
                .toList();
        lasting.observe(probe, !neighbours.isEmpty());
    }

    /** The neighbours on whose ACK alone a commit can succeed. */
    public List<HostPort> servers() {
        return lasting.heldFor(GRACE) ? neighbours : List.of();
    }
}
