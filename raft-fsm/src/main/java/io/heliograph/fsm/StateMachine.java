package io.heliograph.fsm;

import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.Command.AbortReparent;
import io.heliograph.command.Command.Acknowledge;
import io.heliograph.command.Command.AddCluster;
import io.heliograph.command.Command.Attributed;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.ConfigureCluster;
import io.heliograph.command.Command.CreateToken;
import io.heliograph.command.Command.DeclareCluster;
import io.heliograph.command.Command.DeleteCluster;
import io.heliograph.command.Command.DeleteEntry;
import io.heliograph.command.Command.KeepMaster;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.command.Command.RaiseLevel;
import io.heliograph.command.Command.RecordNotified;
import io.heliograph.command.Command.RemoveCluster;
import io.heliograph.command.Command.RevokeToken;
import io.heliograph.command.Command.SetAlias;
import io.heliograph.command.Command.SetDetectedMaster;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.Command.WithdrawMaster;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.RoleState;
import io.heliograph.fsm.CommandResult.Done;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed commands to the {@link ReplicatedState}. It decodes each command, and dispatches it to the class
 * for its subject.
 *
 * <h2>Determinism</h2>
 *
 * The new state depends only on the old state, the command and its index: no clock, no randomness, no I/O, no iteration
 * over unsorted maps.
 *
 * <p>It is also the same in every version. So applying a command composes no sentence, and each duration comes with
 * the command. The remaining rules are part of the format: ADR 13 lists them, and {@code RecordedLogsTest} fixes them.
 *
 * <h2>Threads</h2>
 *
 * Methods are synchronized. Any thread can read the state at the same time.
 *
 * <h2>Failures</h2>
 *
 * A command or snapshot that cannot be decoded throws an exception. The caller must then end the process, because a
 * node that skipped a command would differ from the others permanently.
 */
public final class StateMachine {

    /** See {@link StateListener#configurationChanged}. {@code SET_MASTER} can add a cluster. */
    private static final Set<Command.Type> CONFIGURING = Set.of(
            Command.Type.ADD_CLUSTER,
            Command.Type.DECLARE_CLUSTER,
            Command.Type.SET_MASTER,
            Command.Type.KEEP_MASTER,
            Command.Type.CONFIGURE_CLUSTER,
            Command.Type.SET_ALIAS,
            Command.Type.REMOVE_CLUSTER,
            Command.Type.DELETE_CLUSTER,
            Command.Type.PAUSE,
            Command.Type.BEGIN_MAINTENANCE,
            Command.Type.MAINTAIN_DATA_CENTRE,
            Command.Type.REJOIN,
            Command.Type.BEGIN_REBUILD,
            Command.Type.ABORT_REBUILD,
            Command.Type.DECLARE_STOPPED,
            Command.Type.ACKNOWLEDGE);

    private final String groupName;
    private final SnapshotCodec snapshots;
    private final StateListener listener;
    private final Publisher publisher;
    private final MasterCommands masters;
    private final ClusterCommands clusters;
    private final FailoverCommands failovers;
    private final ReplicaCommands replicas;
    private final KeyCommands keys;
    private final GroupCommands groups;
    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();

    /** Cached until the state changes; null if it has not been computed since. */
    private @Nullable String digest;

    private volatile ReplicatedState state = new ReplicatedState(ReplicatedState.FIRST_EPOCH, 0);

    /**
     * @param groupName name of the group; snapshots of another one are rejected
     * @param listener receives every change
     */
    public StateMachine(String groupName, StateListener listener) {
        this(groupName, listener, FormatLevel.SUPPORTED.highest());
    }

    /**
     * As {@link #StateMachine(String, StateListener)}.
     *
     * @param highestLevel the highest {@link FormatLevel} that it accepts in a log or snapshot
     */
    public StateMachine(String groupName, StateListener listener, int highestLevel) {
        this.groupName = groupName;
        this.snapshots = new SnapshotCodec(groupName, highestLevel);
        this.listener = listener;
        this.publisher = new Publisher(listener);
        this.masters = new MasterCommands(publisher);
        this.clusters = new ClusterCommands(publisher);
        this.failovers = new FailoverCommands(publisher);
        this.replicas = new ReplicaCommands(publisher);
        this.keys = new KeyCommands(publisher);
        this.groups = new GroupCommands(publisher, highestLevel);
    }

    /** Calls the listener after each command and each restored snapshot. It must not block. */
    public void onChange(Runnable changeListener) {
        changeListeners.add(changeListener);
    }

    /** Returns the current state. {@link #restore} replaces the object. */
    public ReplicatedState state() {
        return state;
    }

    /**
     * Applies the command at {@code index}.
     *
     * @param index log index, higher than that of the previous command
     * @param bytes command in the format of {@link CommandCodec}
     * @return result in the format of {@link ResultCodec}; for a {@link Command.Batch}, see {@link ResultCodec#split}
     * @throws io.heliograph.command.UndecodableCommandException if the bytes are not a known command
     */
    public synchronized byte[] apply(long index, byte[] bytes) {
        ReplicatedState now = state;
        if (index <= now.lastIndex()) {
            throw new IllegalStateException(
                    "command " + index + " was applied already, the last one is " + now.lastIndex());
        }
        Command decoded = CommandCodec.decode(bytes);
        List<Command> commands = decoded instanceof Command.Batch batch ? batch.commands() : List.of(decoded);
        List<byte[]> results = new ArrayList<>();
        boolean isConfigured = false;
        for (Command command : commands) {
            CommandResult result = decide(now, index, command, "");
            isConfigured |= result instanceof Done done
                    && done.changed()
                    && CONFIGURING.contains(command.unwrapped().type());
            results.add(ResultCodec.encode(result));
        }
        now.applied(index);
        digest = null;
        publisher.announceNewMasters();
        publisher.announceVerified(now);
        if (isConfigured) {
            listener.configurationChanged(index);
        }
        changeListeners.forEach(Runnable::run);
        return decoded instanceof Command.Batch ? ResultCodec.join(results) : results.get(0);
    }

    /**
     * Applies a command to a copy of one cluster and of the pause of all clusters; {@code state} is not changed. Any
     * thread may call it.
     *
     * @param alias the cluster to copy; empty or unknown for none
     * @param command must read only that cluster and the pause of all clusters, like {@link Pause}, {@link Acknowledge}
     *     or {@link AbortReparent}
     */
    public static DryRun dryRun(ReplicatedState state, String alias, Command command) {
        ReplicatedState before = state.excerpt(alias);
        ReplicatedState after = before.excerpt(alias);
        StateMachine scratch = new StateMachine("", new StateListener() {});
        return new DryRun(scratch.decide(after, before.lastIndex() + 1, command, ""), before, after);
    }

    private CommandResult decide(ReplicatedState now, long index, Command command, String by) {
        return switch (command.type()) {
            case BARRIER -> withoutKeys(false);
            case SET_MASTER -> masters.setMaster(now, index, (SetMaster) command, by);
            case ADD_CLUSTER -> clusters.addCluster(now, index, (AddCluster) command);
            case DECLARE_CLUSTER -> ClusterCommands.declare(now, (DeclareCluster) command);
            case CONFIGURE_CLUSTER -> clusters.configure(now, index, (ConfigureCluster) command);
            case SET_REPLICAS -> replicas.setReplicas(now, index, (Command.SetReplicas) command);
            case SET_DETECTED_MASTER -> masters.setDetectedMaster(now, index, (SetDetectedMaster) command);
            case KEEP_MASTER -> masters.keepMaster(now, index, (KeepMaster) command);
            case WITHDRAW_MASTER -> masters.withdrawMaster(now, index, (WithdrawMaster) command);
            case SET_KNOWN,
                    BEGIN_REPARENT,
                    PROMOTE_MASTER,
                    ADVANCE_REPARENT,
                    ABORT_REPARENT,
                    SET_ROLE_STATE,
                    ACKNOWLEDGE,
                    BEGIN_REBUILD,
                    ABORT_REBUILD,
                    REJOIN,
                    DECLARE_STOPPED,
                    RELEASE_FAILOVERS,
                    RECORD_LOSS,
                    BEGIN_MAINTENANCE,
                    MAINTAIN_DATA_CENTRE,
                    PAUSE -> failovers.decide(now, index, command, by);
            case SUBMIT_MASTERS -> masters.submit(now, index, (SubmitMasters) command);
            case REMOVE_CLUSTER -> clusters.remove(now, index, (RemoveCluster) command);
            case PUT_ENTRY -> keys.putEntry(now, index, (PutEntry) command);
            case DELETE_ENTRY -> keys.deleteEntry(now, index, (DeleteEntry) command);
            case DELETE_CLUSTER -> clusters.delete(now, index, (DeleteCluster) command);
            case RAISE_EPOCH -> groups.raiseEpoch(now, index, (RaiseEpoch) command);
            case BEGIN_GROUP -> GroupCommands.beginGroup(now, index, (BeginGroup) command);
            case SET_ALIAS -> clusters.setAlias(now, index, (SetAlias) command);
            case CREATE_TOKEN -> TokenCommands.createToken(now, ((CreateToken) command).token());
            case REVOKE_TOKEN -> TokenCommands.revokeToken(now, (RevokeToken) command);
            case CONFIRM_TOKEN -> TokenCommands.confirmToken(now, (Command.ConfirmToken) command);
            case VERIFY_MASTER -> MasterCommands.verifyMaster(now, (Command.VerifyMaster) command);
            case RECORD_NOTIFIED -> {
                now.setNotified(Math.max(now.notified(), ((RecordNotified) command).revision()));
                yield withoutKeys(true);
            }
            case RECORD_STORES -> withoutKeys(now.setStores(now.stores().after((Command.RecordStores) command)));
            case FORGET_STORES -> withoutKeys(now.setStores(now.stores().after((Command.ForgetStores) command)));
            case RAISE_LEVEL -> groups.raiseLevel(now, (RaiseLevel) command);
            case FINISH_MIGRATION -> DraftMigration.finish(now);
            case ATTRIBUTED -> decide(now, index, ((Attributed) command).command(), ((Attributed) command).by());
            case STAMPED -> decideInOrder(now, index, (Command.Stamped) command);
            case BATCH -> throw new IllegalStateException("a batch is not nested");
        };
    }

    /** A write also counts if its subject does not exist: the request that creates it may still be on its way. */
    private CommandResult decideInOrder(ReplicatedState now, long index, Command.Stamped write) {
        if (now.latestWrites().supersede(write)) {
            return new Refused.Superseded();
        }
        CommandResult result = decide(now, index, write.command(), "");
        if (result instanceof Done || isAbsent((Refused) result)) {
            now.latestWrites().record(write);
        }
        return result;
    }

    private static boolean isAbsent(Refused refused) {
        return refused instanceof Refused.UnknownCluster
                || refused instanceof Refused.UnknownKey
                || refused instanceof Refused.UnknownToken;
    }

    /** Encodes the state: the same bytes on every node that applied the same commands. */
    public synchronized byte[] snapshot() {
        return snapshots.encode(state);
    }

    /**
     * Encodes the state for a new group, in a higher epoch. The write sets keep their revisions, so that they overwrite
     * nothing that the old group wrote after the snapshot. See also {@link ReplicatedState#isRestored} and
     * {@link DesiredState#inherited(String)}.
     *
     * <p>The servers may have changed roles since the snapshot, so that the new group resumes no reparent, trusts no
     * {@link RoleState}, and starts with automatic failover paused. It delivers no
     * {@link ClusterRegistry#isUnverified unverified} master. Tokens may have been revoked since, so all are suspended.
     *
     * @param group random number of the new group; not 0
     * @param storesEpoch the new epoch is also higher than this one
     * @param admin the only token that is not suspended; its creation is the time of the restore
     * @param amendments {@link KeepMaster}, {@link RaiseEpoch} or {@link Command.ConfirmToken}, for the new state
     */
    public synchronized byte[] snapshotOfNextEpoch(
            long group, long storesEpoch, AccessToken admin, List<? extends Command> amendments) {
        ReplicatedState old = state;
        ReplicatedState next = GroupCommands.nextEpoch(old, group, storesEpoch, admin);
        amendments.forEach(command -> decide(next, old.lastIndex(), command, ""));
        next.flushHistory();
        publisher.forgetNewMasters();
        next.markRestored(); // again, because RaiseEpoch resets it
        return snapshots.encode(next);
    }

    /**
     * Replaces the state by that of a snapshot.
     *
     * @throws SnapshotException if the snapshot is damaged, of an unknown version or of another group; the state is
     *     unchanged
     */
    public synchronized void restore(byte[] bytes) {
        state = snapshots.decode(bytes);
        digest = null;
        listener.restored();
        changeListeners.forEach(Runnable::run);
    }

    /** Returns the last index and a hash of the state as {@code index:hash}, to compare nodes. */
    public synchronized String digest() {
        if (digest == null) {
            digest = state.lastIndex() + ":" + HexFormat.of().toHexDigits(Snapshot.hash(groupName, state));
        }
        return digest;
    }

    /** As {@link #digest}. A state that {@link ReplicatedState#isMigrating} may differ, so it counts as empty. */
    public synchronized String comparableDigest() {
        return state.isMigrating() ? new StateMachine(groupName, listener).digest() : digest();
    }
}
