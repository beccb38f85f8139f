package io.heliograph.failover.roles;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.ServerState.Replacement;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Action;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;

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
                .flatMap(server -> Action.run(server, new Operation.Fence(isAutomatic())).stream())
                .toList();
    }

    /** Keeps a fenced MySQL master read-only across a restart. A failure must not hold its rejoin back. */
    List<Action> persistFences() {
        return fencedMasters()
                .filter(server -> {
                    ServerStatus status = round.at(server).server();
                    return !status.flavor().canBypassReadOnly()
                            && !Measure.PERSISTED_FENCE.isOn(status)
                            && !round.memory().hasTried(server, status, new Operation.PersistFence());
                })
                .flatMap(server -> Action.run(server, new Operation.PersistFence()).stream())
                .toList();
    }

    /** On MariaDB, only the wait for an ACK stops a user with {@code READ ONLY ADMIN}. A restart ends that wait. */
    List<Action> blockPrivilegedCommits() {
        return fencedMasters()
                .filter(server -> round.at(server).server().flavor().canBypassReadOnly()
                        && round.at(server).server().fencingAcks() == 0)
                .flatMap(server -> Action.run(server, new Operation.BlockCommits()).stream())
                .toList();
    }

    /** Without the old master of a switchover, which rejoins at once. */
    private Stream<HostPort> fencedMasters() {
        Reparent last = round.cluster().reparentOrNull();
        return round.replicas().stream()
                .filter(server -> isAutomatic() && isFenced(server) && !state.isOutOfService(server))
                .filter(server -> round.at(server).source() == null)
                .filter(server ->
                        last == null || last.isFailover() || !last.from().equals(server));
    }

    /** Includes a displaced master that the operator has made read-only. */
    private boolean isFenced(HostPort server) {
        ServerState old = state.of(server);
        return (old.isReplaced()
                        || old.displacement() == ServerState.Displacement.FENCED
                        || (old.isDisplaced() && new DisplacedMasters(round).isAbandoned(server)))
                && !round.at(server).writable();
    }

    private boolean isAutomatic() {
        return round.cluster().policy().isAutomatic();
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
                .filter(server -> isFenced(server) && probes.get(server).bypassesReadOnly())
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
                        .with(
                                server,
                                its -> its.with(Replacement.UNFENCED)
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
