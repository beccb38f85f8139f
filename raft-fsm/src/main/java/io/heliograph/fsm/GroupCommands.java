package io.heliograph.fsm;

import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.command.Command.RaiseLevel;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.UndecodableCommandException;
import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.RoleState;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.util.List;

/** Applies the commands for the group's number, epoch and format level, and derives the state of a restored group. */
final class GroupCommands {

    private final Publisher publisher;
    private final int highestLevel;

    GroupCommands(Publisher publisher, int highestLevel) {
        this.publisher = publisher;
        this.highestLevel = highestLevel;
    }

    CommandResult raiseEpoch(ReplicatedState now, long index, RaiseEpoch command) {
        boolean isHigher = command.atLeast() > now.epoch();
        now.raiseEpoch(command.atLeast());
        if (!isHigher) {
            return withoutKeys(false);
        }
        Revision revision = Revision.of(now.epoch(), index);
        List<WriteSet> sets = List.copyOf(now.desired().all());
        sets.forEach(set -> now.desired().put(set.withRevision(revision)));
        List.copyOf(now.clusters().all()).forEach(each -> now.clusters().put(each.withRevision(revision)));
        now.desired().snapshotEpoch = 0;
        now.desired().inherited.clear();
        if (!sets.isEmpty()) {
            publisher.announce(sets.stream().map(WriteSet::head).toList());
        }
        return new Done(revision, true, List.of());
    }

    /** Keeps an existing number: two leaders may each send one, and a restored group has one from its snapshot. */
    static CommandResult beginGroup(ReplicatedState now, long index, BeginGroup command) {
        if (now.group() == 0) {
            now.setGroup(command.group());
        }
        boolean isNew = now.isRestored() || command.atLeast() > now.epoch();
        now.raiseEpoch(command.atLeast());
        return new Done(isNew ? Revision.of(now.epoch(), index) : Revision.NONE, isNew, List.of());
    }

    Done raiseLevel(ReplicatedState now, RaiseLevel command) {
        if (command.atLeast() > highestLevel) {
            throw new UndecodableCommandException("the group uses format level " + command.atLeast()
                    + ", this version knows up to " + highestLevel + "; run a newer version of heliograph");
        }
        boolean isHigher = command.atLeast() > now.level();
        now.raiseLevel(command.atLeast());
        return withoutKeys(isHigher);
    }

    /** See {@link StateMachine#snapshotOfNextEpoch}. */
    static ReplicatedState nextEpoch(ReplicatedState old, long group, long storesEpoch, AccessToken admin) {
        ReplicatedState next = new ReplicatedState(Math.max(old.epoch(), storesEpoch) + 1, old.lastIndex());
        next.markRestored();
        next.setGroup(group);
        // its only member is this node
        next.raiseLevel(Math.max(old.level(), FormatLevel.RESTORED));
        next.desired().replicaLists.addAll(old.desired().replicaLists);
        old.desired().all().forEach(next.desired()::put);
        next.desired().snapshotEpoch = old.desired().keepsNewerMasters() ? old.desired().snapshotEpoch : old.epoch();
        boolean hasAutomatic =
                old.clusters().all().stream().anyMatch(each -> each.policy().isAutomatic());
        for (RegisteredCluster each : old.clusters().all()) {
            // without the pause, nothing would hold pending work back until the operator has confirmed the master
            RoleState kept =
                    hasAutomatic ? each.roles().restored() : each.roles().restoredFacts();
            Monitoring unverified = each.monitoring()
                    .map(monitoring -> monitoring.withRoles(kept.withUnverifiedSet(
                            ClusterCommands.possibleAckSenders(each.settings().orElseThrow(), each))))
                    .orElse(null);
            next.clusters().put(each.withReparent(null).withMonitoring(unverified));
            next.desired().inherited.put(each.head(), each.revision());
            if (unverified != null) {
                next.clusters().markUnverified(each.alias());
            }
        }
        old.clusters().waiting().forEach(next.clusters()::declare);
        old.clusters().formerAliases().byHead().forEach(next.clusters().formerAliases()::add);
        next.setDataCentreMaintenance(old.dataCentreMaintenance());
        old.history().all().forEach(next.history()::add);
        old.history().older().all().forEach(next.history().older()::add);
        next.setTokens(TokenCommands.restored(old.tokens(), admin));
        next.setStores(old.stores());
        next.setNotified(old.notified());

        next.setPause(hasAutomatic ? new Pause(null, ReplicatedState.INDEFINITELY, "", "") : old.pause());
        return next;
    }
}
