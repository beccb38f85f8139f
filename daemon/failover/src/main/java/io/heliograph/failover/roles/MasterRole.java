package io.heliograph.failover.roles;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.topology.SemiSyncReplicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Finishes a promotion, and keeps the writable master committing. */
final class MasterRole {

    private final RoleRound round;
    private final RegisteredCluster cluster;
    private final RoleState state;
    private final ClusterView view;
    private final RoleMemory memory;
    private final HostPort master;
    private final SemiSyncSet semiSync;

    MasterRole(RoleRound round) {
        this.round = round;
        this.cluster = round.cluster();
        this.state = round.cluster().roles();
        this.view = round.view();
        this.memory = round.memory();
        this.master = round.master();
        this.semiSync = round.semiSync();
    }

    /** Ends the pending work of a new master whose semi-sync or scheduled events have been enabled. */
    RoleState withFinishedPromotion(RoleState next) {
        // from then on, a failover takes the settings from the last probe, so that must have them, too
        boolean isOn = round.at(master).server().isSemiSyncMaster()
                && round.probes().get(master).server().isSemiSyncMaster();
        boolean hasSemiSync = !inheritsSemiSync() || (isOn && semiSync.hasEnoughAcks());
        RoleState rest = hasSemiSync ? next.withMasterState(its -> its.withSemiSyncToEnable(false)) : next;
        return memory.hasEnabledEvents() ? rest.withMasterState(its -> its.withEventsToEnable(false)) : rest;
    }

    List<Action> maintainMaster() {
        return round.at(master).writable()
                ? Action.firstOf(semiSync::maintainMaster, this::inheritSemiSync, this::enableEvents, this::pollIfFull)
                : List.of();
    }

    /** The next periodic probe of a refused replica can come only after the master has begun to commit alone. */
    private List<Action> pollIfFull() {
        ServerStatus status = round.at(master).server();
        return state.isProtected() && status.usesConnections(100) && status.lacksSemiSyncClients()
                ? Action.POLL
                : List.of();
    }

    private boolean inheritsSemiSync() {
        return state.master().mustEnableSemiSync() && !cluster.policy().isLossless();
    }

    /**
     * Without lossless automatic failover, semi-sync is the operator's. But a promotion must not leave commits waiting
     * without a replica.
     */
    private List<Action> inheritSemiSync() {
        boolean isOn = round.at(master).server().isSemiSyncMaster();
        if (!inheritsSemiSync() || !(isOn ? semiSync.mustCommitAlone() : semiSync.hasEnoughAcks())) {
            return List.of();
        }
        Reparent last = cluster.reparentOrNull();
        SemiSync inherited = last == null ? SemiSync.NONE : last.baseline().semiSync();
        return Action.run(
                master,
                isOn || inherited.requiredAcks() == 0
                        ? new Operation.SetSemiSync(!isOn)
                        : new Operation.ConfigureMaster(inherited.requiredAcks(), inherited.timeoutMillis()));
    }

    /** Only while commits can complete, because {@code ALTER EVENT} would block, too. */
    private List<Action> enableEvents() {
        Reparent reparent = cluster.reparentOrNull();
        ServerStatus status = round.at(master).server();
        boolean mayBlock = status.isSemiSyncMaster()
                && status.semiSyncTimeoutMillis() > SemiSyncReplicas.ORDINARY_TIMEOUT_MILLIS
                && !semiSync.hasEnoughAcks();
        boolean isBlocked = round.probes().get(master).server().blockedWrites() != null;
        if (reparent == null
                || !state.master().mustEnableEvents()
                || mayBlock
                || isBlocked
                || !round.mayChange(master)) {
            return List.of();
        }
        Set<String> disabled = memory.disabledEvents();
        if (disabled != null || !cluster.servers().contains(reparent.from())) {
            return Action.run(master, new Operation.EnableEvents(Objects.requireNonNullElse(disabled, Set.of())));
        }
        if (view.isReachable(reparent.from())) {
            return List.of(new Action.ReadDisabledEvents(reparent.from()));
        }
        return memory.hasUnknownEvents() ? List.of() : Action.run(master, new Operation.EnableEvents(null));
    }
}
