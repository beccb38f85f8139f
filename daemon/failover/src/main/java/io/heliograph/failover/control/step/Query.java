package io.heliograph.failover.control.step;

import io.heliograph.command.Command;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Forecast;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Report;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A question to the controller.
 *
 * @param <R> the reply
 */
public sealed interface Query<R> {

    /**
     * This node's part of {@link Call.AskPeers}.
     *
     * @param aliases the clusters whose probe results are wanted
     * @param urgent the clusters on which the leader will decide next; this node probes them first
     * @param waitingFailovers how many failovers wait on the leader; 0 if a follower asks
     */
    record OwnReport(Set<String> aliases, Set<String> urgent, int waitingFailovers) implements Query<Report> {

        public OwnReport(Set<String> aliases) {
            this(aliases, Set.of(), 0);
        }
    }

    /**
     * Probes the servers of a cluster at once, to check a reported master. False if this node does not probe that
     * server.
     *
     * @param server the one whose probe is awaited; the others get little time
     * @param whenProbed gets the {@link Probes} in a later step, and must not block. Not called if the reply is false
     */
    record ProbeNow(String alias, HostPort server, Consumer<Map<HostPort, ProbeResult>> whenProbed)
            implements Query<Boolean> {}

    /**
     * Makes the old master of a failover read-only, if this node reaches it. Returns what is pending; empty if nothing
     * is. The environment adds the stores that still name that master.
     */
    record Fence(String alias, long reparentId) implements Query<String> {}

    /** By alias, this node's last probe result for each server; none for a cluster that it does not probe. */
    record Probes(Collection<String> aliases) implements Query<Map<String, Map<HostPort, ProbeResult>>> {}

    /**
     * The replication lag of each replica in seconds, for those of these clusters that are probed; -1 if it is unknown,
     * or its probe is not fresh.
     */
    record Lags(Collection<String> aliases) implements Query<Map<String, Map<HostPort, Integer>>> {}

    /**
     * Why a server must not get reads, by this node's probes; empty if it may.
     *
     * @param server one of the cluster's monitored servers
     */
    record ReadProblem(RegisteredCluster cluster, HostPort server, long maxLagMillis) implements Query<String> {}

    /** The monitored server that an address refers to; the address itself if there is none. */
    record Canonical(String alias, HostPort address) implements Query<HostPort> {}

    /**
     * The names of a cluster's servers, preferring statuses that the caller has just read. Any thread may use the
     * reply.
     */
    record Names(RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses) implements Query<ServerNames> {}

    /** The readiness of a cluster, assessed now. */
    record Assess(String alias) implements Query<Optional<Readiness>> {}

    /** Whether this node has seen the clients of a cluster's master cancel commits in the last day. */
    record HaveClientsCancelled(String alias) implements Query<Boolean> {}

    /**
     * What a command would do to a cluster. Changes nothing. See {@link io.heliograph.fsm.StateMachine#dryRun} for the
     * parameters.
     */
    record DryRunOf(String alias, Command command) implements Query<Forecast> {}

    /** Has the servers of a cluster probed in the next tick. False if this node does not probe it. */
    record ProbeSoon(String alias) implements Query<Boolean> {}

    /**
     * Updates the status of a cluster with all commands that this node has applied. False if the controller has
     * postponed that to a later tick, as it may with many clusters. True for a cluster that is not monitored.
     */
    record RefreshStatus(String alias) implements Query<Boolean> {}
}
