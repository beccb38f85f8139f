package io.heliograph.failover.roles;

import io.heliograph.command.failover.FailoverPolicy.AckWait;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Displacement;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;

/**
 * Fences an old master that a publication has replaced, even during a pause or maintenance. The publication may have
 * named a mere copy. So the old master is fenced only while its successor is writable, and no replica follows it.
 * Publishing it again makes it writable again. See {@link Displacement}.
 */
final class DisplacedMasters {

    private final RoleRound round;
    private final RegisteredCluster cluster;
    private final RoleState state;
    private final HostPort master;

    DisplacedMasters(RoleRound round) {
        this.round = round;
        this.cluster = round.cluster();
        this.state = cluster.roles();
        this.master = round.master();
    }

    /** Records a fence before it begins, and ends the marks that have served their purpose. */
    RoleState next(RoleState current) {
        RoleState next = current;
        for (HostPort server : current.all(ServerState::isDisplaced)) {
            if (isSettled(server)) {
                next = next.with(server, its -> its.withDisplacement(null));
            } else if (isFenceDue(server)) {
                next = next.with(server, its -> its.withDisplacement(Displacement.FENCED));
            }
        }
        return next;
    }

    private boolean isSettled(HostPort server) {
        ProbeResult read = round.at(server);
        return server.equals(master)
                ? read.writable() || read.source() != null
                : !cluster.policy().isAutomatic()
                        || state.of(server).isReplaced()
                        || state.isOutOfService(server)
                        || (read.source() != null && !read.writable());
    }

    private boolean isFenceDue(HostPort server) {
        return isAbandoned(server) && round.at(server).writable();
    }

    /** Whether the cluster has evidently moved on without this server. */
    boolean isAbandoned(HostPort server) {
        return !server.equals(master) && round.hasWritableMaster() && !isFollowed(server);
    }

    /** The server's own count includes the replicas that the nodes do not monitor, or do not reach. */
    private boolean isFollowed(HostPort server) {
        ServerStatus status = round.at(server).server();
        return status.replicas() > 0
                || status.semiSyncClients() > 0
                || Stream.of(round.view(), round.probes())
                        .flatMap(ClusterView::results)
                        .anyMatch(replica -> server.equals(replica.source()) && Replicas.isReceiverStarted(replica));
    }

    List<Action> fenceOrRestore() {
        return state.all(its -> its.displacement() == Displacement.FENCED).stream()
                .flatMap(server ->
                        (isFenceDue(server) ? Action.run(server, new Operation.Fence(true)) : restore(server)).stream())
                .toList();
    }

    private List<Action> restore(HostPort server) {
        AckWait wait = cluster.policy().ackWait();
        return server.equals(master) && round.view().isReachable(master) && !cluster.isChangingMaster()
                ? Action.run(master, new Operation.Promote(wait.requiredAcks(), wait.timeoutMillis()))
                : List.of();
    }
}
