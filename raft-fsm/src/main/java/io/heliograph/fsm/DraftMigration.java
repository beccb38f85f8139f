package io.heliograph.fsm;

import io.heliograph.command.Command;
import io.heliograph.command.Command.ConfigureCluster;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.command.failover.RoleState;
import io.heliograph.format.DraftFormat;
import io.heliograph.kv.Revision;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Migrates the snapshot and the log of a node from the {@link DraftFormat}.
 *
 * <ol>
 *   <li>Before it starts, each node converts its own files. Every entry keeps its index and term, and is converted in
 *       the same way on all nodes. So Raft still decides which of the last entries are committed.
 *   <li>Level 1 records more than the draft did: tenures, callers, and the causes of cooldowns. A node knows these
 *       only for the entries after its snapshot, so the nodes can differ in them. A state from a draft snapshot is
 *       therefore marked as {@link ReplicatedState#isMigrating migrating}, and is not compared with the others.
 *   <li>A node with that mark appends {@link Command.FinishMigration}. With this entry, all nodes derive those fields
 *       from what the draft has recorded, and have the same state.
 * </ol>
 *
 * <p>Threads: one.
 */
public final class DraftMigration {

    private final SnapshotCodec snapshots;

    /** Follows the log with the policies of {@link DraftFormat#FOR_REPLAY}. */
    private final StateMachine replay;

    public DraftMigration(String groupName) {
        this.snapshots = new SnapshotCodec(groupName, FormatLevel.FIRST);
        this.replay = new StateMachine(groupName, new StateListener() {});
    }

    /**
     * Whether a node's files are in the draft format. A snapshot with a cluster always shows that. Files that show
     * nothing are read as level 1.
     *
     * @param snapshot of the state machine; null for none
     * @param commands those after the snapshot
     */
    public static boolean isNeeded(byte @Nullable [] snapshot, Collection<byte[]> commands) {
        if (snapshot != null && SnapshotCodec.isAboveFirstLevel(snapshot)) {
            return false;
        }
        return (snapshot != null && DraftFormat.isDraftSnapshot(SnapshotCodec.messageOf(snapshot)))
                || commands.stream().anyMatch(DraftFormat::isDraftCommand);
    }

    /**
     * Converts the snapshot. Call it before the first {@link #convertCommand}.
     *
     * @throws SnapshotException if it cannot be read
     */
    public byte[] convertSnapshot(byte[] draft) {
        replay.restore(snapshots.encode(snapshots.decode(draft, DraftFormat.FOR_REPLAY)));
        return snapshots.encode(snapshots.decode(draft));
    }

    /** Converts the next command of the log. Returns it unchanged if it cannot be applied. */
    public byte[] convertCommand(long index, byte[] draft) {
        try {
            byte[] replayed = DraftFormat.FOR_REPLAY.convertCommand(draft);
            Command converted = withEffectOfDraft(
                    CommandCodec.decode(DraftFormat.TO_LEVEL_1.convertCommand(draft)), CommandCodec.decode(replayed));
            replay.apply(index, replayed);
            return CommandCodec.encode(converted);
        } catch (RuntimeException e) {
            // If it is committed, the node stops there and names the cause, and a restore can drop it.
            return draft;
        }
    }

    private Command withEffectOfDraft(Command command, Command replayed) {
        if (command instanceof Command.Batch batch) {
            List<Command> others = ((Command.Batch) replayed).commands();
            return new Command.Batch(IntStream.range(0, others.size())
                    .mapToObj(i -> withEffectOfDraft(batch.commands().get(i), others.get(i)))
                    .toList());
        }
        return command.unwrapped() instanceof ConfigureCluster configure ? withEffect(configure, replayed) : command;
    }

    /**
     * The draft also compared the lists of semi-sync servers. Each change of settings increments the version of the
     * roles, and with another version than in the draft, all later failovers of the cluster would be ignored.
     */
    private Command withEffect(ConfigureCluster command, Command replayed) {
        String alias = command.alias();
        DryRun outcome = StateMachine.dryRun(replay.state(), alias, replayed);
        if (!(outcome.result() instanceof CommandResult.Done done && done.changed())) {
            // changes nothing, because no cluster has this revision; unlike a barrier, it may be part of a batch
            return new Command.SetRoleState(alias, Revision.NONE.value(), RoleState.NONE);
        }
        RegisteredCluster cluster = replay.state().clusters().get(alias).orElseThrow();
        return Objects.equals(command.expected(), command.next())
                ? new Command.SetRoleState(alias, cluster.revision().value(), cluster.roles())
                : command;
    }

    /** Completes the state of a converted snapshot, and returns it. */
    static ReplicatedState begin(ReplicatedState state) {
        for (RegisteredCluster cluster : List.copyOf(state.clusters().all())) {
            state.clusters().put(cluster.withWithdrawn(state.isBlank(cluster)));
        }
        finish(state);
        state.setMigrating(true);
        return state;
    }

    /** Applies {@link Command.FinishMigration}. */
    static CommandResult finish(ReplicatedState state) {
        for (RegisteredCluster cluster : List.copyOf(state.clusters().all())) {
            FailoverRestrictions restrictions = cluster.restrictions();
            List<Pause> pauses = restrictions.pauses().stream()
                    .map(pause -> new Pause(pause.server(), pause.until(), pause.reason(), ""))
                    .toList();
            state.clusters()
                    .put(cluster.withTenure(tenureOf(cluster, state.history().of(cluster.alias())))
                            .withRestrictions(new FailoverRestrictions(pauses, restrictions.cooldownUntil(), null, 0)));
        }
        state.setPause(new Pause(null, state.pausedUntil(), "", ""));
        state.history()
                .updateAll(change -> change.loss() != null && change.loss().measuredAt() == 0
                        ? change.with(change.loss(), Revision.NONE)
                        : change);
        state.setMigrating(false);
        return Results.withoutKeys(true);
    }

    private static Tenure tenureOf(RegisteredCluster cluster, List<MasterChange> changes) {
        MasterChange last = changes.isEmpty() ? null : changes.get(changes.size() - 1);
        if (last == null || !last.to().equals(cluster.master().address())) {
            return new Tenure(cluster.revision(), null, null);
        }
        Revision before = changes.size() > 1 ? changes.get(changes.size() - 2).revision() : Revision.NONE;
        return new Tenure(last.revision(), new Tenure.FormerMaster(last.from(), before, last.decidedAt()), null);
    }
}
