package io.heliograph.fsm;

import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.Command;
import io.heliograph.command.Command.AbortRebuild;
import io.heliograph.command.Command.AbortReparent;
import io.heliograph.command.Command.Acknowledge;
import io.heliograph.command.Command.AdvanceReparent;
import io.heliograph.command.Command.BeginRebuild;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.DeclareStopped;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.Command.RecordLoss;
import io.heliograph.command.Command.Rejoin;
import io.heliograph.command.Command.ReleaseFailovers;
import io.heliograph.command.Command.SetKnown;
import io.heliograph.command.Command.SetRoleState;
import io.heliograph.kv.Revision;

/** Dispatches the commands that only monitoring and failover send. */
final class FailoverCommands {

    private final ReparentCommands reparents;

    FailoverCommands(Publisher publisher) {
        this.reparents = new ReparentCommands(publisher);
    }

    CommandResult decide(ReplicatedState now, long index, Command command, String by) {
        return switch (command.type()) {
            case SET_KNOWN -> ServerCommands.setKnown(now, (SetKnown) command);
            case BEGIN_REPARENT -> reparents.beginReparent(now, index, (BeginReparent) command, by);
            case PROMOTE_MASTER -> reparents.promoteMaster(now, index, (PromoteMaster) command);
            case ADVANCE_REPARENT -> reparents.advanceReparent(now, (AdvanceReparent) command);
            case ABORT_REPARENT -> reparents.abortReparent(now, (AbortReparent) command, by);
            case SET_ROLE_STATE -> ServerCommands.setRoleState(now, (SetRoleState) command);
            case ACKNOWLEDGE -> ServerCommands.acknowledge(now, (Acknowledge) command);
            case BEGIN_REBUILD -> ServerCommands.beginRebuild(now, (BeginRebuild) command, by);
            case ABORT_REBUILD -> ServerCommands.abortRebuild(now, (AbortRebuild) command, by);
            case REJOIN -> ServerCommands.rejoin(now, (Rejoin) command);
            case DECLARE_STOPPED -> ServerCommands.declareStopped(now, (DeclareStopped) command);
            case RELEASE_FAILOVERS -> reparents.release(now, (ReleaseFailovers) command);
            case RECORD_LOSS ->
                withoutKeys(now.history().recordLoss((RecordLoss) command, Revision.of(now.epoch(), index)));
            case PAUSE -> reparents.pause(now, (Pause) command, by);
            case BEGIN_MAINTENANCE ->
                MaintenanceCommands.refusal(now, (Command.BeginMaintenance) command)
                        .orElseGet(() -> reparents.pause(now, ((Command.BeginMaintenance) command).pause(), by));
            case MAINTAIN_DATA_CENTRE ->
                MaintenanceCommands.maintainDataCentre(now, (Command.MaintainDataCentre) command, by);
            default -> throw new IllegalArgumentException(command.type() + " is no command of the failover");
        };
    }
}
