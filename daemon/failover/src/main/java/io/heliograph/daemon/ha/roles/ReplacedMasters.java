package io.heliograph.daemon.ha.roles;

import io.heliograph.command.RoleState;
import io.heliograph.command.ServerState;
import io.heliograph.command.ServerState.NoLossProof;
import io.heliograph.command.ServerState.Replacement;
import io.heliograph.command.Verdict;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.Action;
import io.heliograph.net.HostPort;
import java.util.List;

/** Keeps clients from writing to an old master until it has rejoined, even during a pause or maintenance. */
final class ReplacedMasters {

    private final RoleRound round;
    private final RoleState state;
    private final ClusterView view;
    private final ClusterView probes;
    private final HostPort master;

    ReplacedMasters(RoleRound round) {
        this.round = round;
        this.state = round.cluster().roles();
        this.view = round.view();
        this.probes = round.probes();
        this.master = round.master();
    }

    /**
     * The process that was replaced is fenced in every phase, even while an operator may be promoting a server by hand.
     * A later process is fenced if it has started writable beside a working master. One that was seen read-only has
     * been made writable by the operator.
     */
    List<Action> fenceReplacedMasters() {
        return round.replicas().stream()
                .filter(server ->
                        state.of(server).isReplaced() && round.at(server).writable())
                .filter(server ->
                        mayBeRecordedProcess(server) ? state.of(server).isUnfenced() : round.hasWritableMaster())
                .flatMap(server -> Action.run(server, new Operation.Fence()).stream())
                .toList();
    }

    /** A replica that the failover has ignored would let the old master commit again. */
    List<Action> stopIgnoredReplicas() {
        return round.replicas().stream()
                .filter(server -> state.of(server).wasIgnoredByFailover())
                .filter(server -> {
                    ProbeResult replica = round.at(server);
                    return replica.source() != null
                            && state.of(replica.source()).isReplaced()
                            && replica.server().maySendAcks();
                })
                .flatMap(server -> Action.run(server, new Operation.StopReceiver(false)).stream())
                .toList();
    }

    /** MariaDB has no {@code super_read_only}. Only its GTID position shows whether a fence works. */
    List<Action> disconnectPrivilegedWriters() {
        return round.replicas().stream()
                .filter(server -> state.of(server).isReplaced()
                        && !round.at(server).writable()
                        && probes.get(server).bypassesReadOnly())
                .flatMap(server -> Action.run(server, new Operation.DisconnectClients()).stream())
                .toList();
    }

    /** The log has no process for a master that failed in the first moments of its monitoring. */
    private boolean mayBeRecordedProcess(HostPort server) {
        String recorded = state.of(server).runId();
        return recorded.isEmpty()
                ? state.of(server).isUnfenced()
                : recorded.equals(round.at(server).server().runId());
    }

    /**
     * For a replaced master's address that has become a second address of another server. If that is the old master's
     * process, it takes over the pending fence. If it is the new master, or a replica, nothing is pending any more.
     */
    RoleState withResolvedAddresses(RoleState current) {
        RoleState next = current;
        for (HostPort address : current.all(ServerState::isReplaced)) {
            HostPort server = view.secondAddresses().get(address);
            if (server == null || current.of(server).isReplaced() || !view.isReachable(server)) {
                continue;
            }

            String runId = current.of(address).runId();
            if (server.equals(master) || round.at(server).source() != null) {
                next = next.with(address, ReplacedMasters::withoutReplacement);
            } else if (current.of(address).isUnfenced()
                    && round.at(server).server().runId().equals(runId)) {
                next = next.with(address, ReplacedMasters::withoutReplacement)
                        .with(server, its -> its.with(Replacement.UNFENCED)
                                .with(current.of(address).verdict())
                                .rejoining()
                                .withRunId(runId));
            }
        }
        return next;
    }

    private static ServerState withoutReplacement(ServerState address) {
        return address.with(Replacement.NONE)
                .with(Verdict.CONSISTENT)
                .withId("", "")
                .with(NoLossProof.UNPROVEN)
                .withoutRepointing();
    }
}
