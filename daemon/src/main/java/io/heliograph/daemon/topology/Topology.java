package io.heliograph.daemon.topology;

import io.heliograph.command.Monitoring;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.db.RoleProbe;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The monitoring components of a node. The {@link Prober} probes the database servers. The {@link TopologyMonitor}
 * merges the results of all nodes and, on the leader, publishes detected promotions.
 */
public record Topology(Prober prober, GroupProbes probes, TopologyMonitor monitor, NamedServers named)
        implements AutoCloseable {

    /**
     * @param probes connections to database servers by type; clusters of other types are not probed by this node
     * @param hasPreFailoverHook whether {@code hooks.pre-failover} is configured on this node
     */
    public static Topology create(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            WriteService writes,
            Map<Monitoring.Kind, ? extends RoleProbe> probes,
            NamedServers named,
            Duration interval,
            Duration blankAfter,
            boolean hasPreFailoverHook) {
        Prober prober = new Prober(state, probes, interval);
        GroupProbes group = new GroupProbes(log, state, prober, hasPreFailoverHook);
        return new Topology(prober, group, new TopologyMonitor(group, state, log, writes, blankAfter), named);
    }

    public void start() {
        prober.start();
        monitor.start();
    }

    /** Call this after every change of the replicated state, because the tasks sleep while no cluster is monitored. */
    public void wake() {
        prober.wake();
        monitor.wake();
    }

    @Override
    public void close() {
        monitor.close();
        prober.close();
    }
}
