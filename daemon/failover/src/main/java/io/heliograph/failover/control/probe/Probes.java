package io.heliograph.failover.control.probe;

import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Faltering;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** This node's monitoring. */
public interface Probes {
    /** The last result of each server, with ages as of the current step. */
    Map<HostPort, ProbeResult> report(String alias);

    ServerNames names(RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses);

    /** The longest time between two probes of a cluster's master, unless this node is overloaded. */
    Duration masterInterval(String alias);

    /** Whether so few clusters are unstable that the leader can work on all of them at once. */
    boolean areFewUnstable();

    /** See {@link News#observe}; empty for a cluster that this node does not probe. */
    Optional<News.Version> news(RegisteredCluster cluster);

    /** See {@link Query.ProbeSoon}. */
    boolean probeSoon(String alias);

    /**
     * Probes the cluster in the next tick, unless a probe of its master has ended after this moment.
     *
     * @return true if no new probe is needed, as is always the case while masters are probed at least every second
     */
    boolean refreshProbeOfMaster(String alias, Moment after);

    /**
     * Whether a server that needs ACKs was last seen with a stalled disk. It then counts as unreachable, like a server
     * that hangs, although it answers queries and sends heartbeats.
     */
    boolean isStalled(HostPort server);

    /** Whether the last probe of a server has found commits that cannot complete. */
    boolean hasBlockedCommits(HostPort server);

    /** Whether a server has closed this node's connection, and has not responded since. */
    boolean hasClosedConnection(HostPort server);

    /** See {@link Faltering}. */
    boolean isFaltering(HostPort server);

    /** When the probe that is in flight to a server was sent; null for none. */
    @Nullable
    Moment pendingSince(HostPort server);
}
