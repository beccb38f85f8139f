package io.heliograph.failover.roles;

import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.ServerState;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.explain.UnsafeText;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Optional;
import java.util.function.Function;

/**
 * Decides whether {@code heliograph unsafe} may overrule a check of one server, and whether that would change anything.
 *
 * @param cluster a monitored cluster
 * @param server one of its servers
 * @param probe probes a server now; returns empty if this node cannot
 */
public record UnsafeCheck(RegisteredCluster cluster, HostPort server, Function<HostPort, Optional<ProbeResult>> probe) {

    /** Whether a declaration would change anything. */
    public boolean awaitsDeclaration() {
        return cluster.roles().of(server).awaitsDeclaration();
    }

    /** Returns why the server may not be declared stopped; empty if it may, or if there is nothing to declare. */
    public Optional<String> refusalOfDeclaration() {
        HostPort master = cluster.master().address();
        if (server.equals(master)) {
            return Optional.of(UnsafeText.isMaster(cluster.alias(), server));
        } else if (!awaitsDeclaration()) {
            return Optional.empty();
        }
        Optional<ProbeResult> replica = probe.apply(server);
        if (replica.isEmpty()) {
            return Optional.of(UnsafeText.notProbed(server));
        } else if (!replica.get().isDown()) {
            return Optional.of(UnsafeText.responds(server));
        }
        // a replica leaves the set only after the master has written a marker transaction
        return cluster.isChangingMaster()
                        || probe.apply(master).filter(ProbeResult::writable).isEmpty()
                ? Optional.of(UnsafeText.needsWorkingMaster(cluster.alias(), server))
                : Optional.empty();
    }

    /**
     * Whether the Raft log holds anything against the server's data. That includes a recorded identity which the server
     * does not confirm now, because it has restarted, has lost transactions, or does not respond.
     */
    public boolean hasDataToAccept() {
        ServerState state = cluster.roles().of(server);
        return cluster.roles().isOutOfService(server)
                || !state.acceptedByOperator().equals(state)
                || Replicas.known(cluster, server)
                        .filter(known -> !isConfirmed(known))
                        .isPresent();
    }

    private boolean isConfirmed(KnownServer known) {
        return probe.apply(server)
                .filter(ProbeResult::isReachable)
                .map(ProbeResult::server)
                .filter(now ->
                        now.runId().equals(known.runId()) && now.executed().contains(GtidSet.parse(known.position())))
                .isPresent();
    }
}
