package io.heliograph.daemon.node;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.NewerMaster;
import io.heliograph.core.delivery.NewerMasters;
import io.heliograph.core.stores.StoreManager;
import io.heliograph.daemon.metrics.Metrics;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.SnapshotException;
import io.heliograph.fsm.StateListener;
import io.heliograph.fsm.StateMachine;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.RaftStateMachine;
import io.heliograph.raft.atomix.OfflineRaftDirectory;
import io.heliograph.raft.atomix.OfflineRaftDirectory.LogState;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Bootstraps a new group with the state of an old one that lost its majority permanently ({@code heliograph snapshot
 * restore}).
 *
 * <p>The new group has a higher epoch: its own writes are newer than all revisions of the old group. It starts with
 * those masters of this node's stores that are newer than the snapshot; the stores are only read. Nodes of the old
 * group that return detect that they are superseded.
 *
 * <p>Nothing is deleted. The new log is completely written and fsynced as {@code raft.new} before the directories are
 * renamed. After a crash in between, {@link DataDirectory#open} refuses the directory, and names the remaining step.
 */
public final class Recovery {

    /** @param decidedAt in milliseconds since 1970 */
    public record LastMasterChange(String alias, HostPort from, HostPort to, long decidedAt) {

        private static LastMasterChange of(MasterChange change) {
            return new LastMasterChange(change.alias(), change.from(), change.to(), change.decidedAt());
        }
    }

    /**
     * The new group.
     *
     * @param index index of its state in the old log
     * @param lastKept the last change up to that index; null if a snapshot contains it
     * @param lastMasterChange the last master change up to that index, from the log or a snapshot; null for none
     * @param dropped the changes after that index, in log order
     * @param epoch its epoch
     * @param clusters number of registered clusters
     * @param keys number of keys
     * @param before directory that keeps the old log, empty without one and in a dry run
     * @param isPaused whether automatic failover is paused until the operator resumes it
     * @param newer the clusters that differ in a store, and are newer there than in the snapshot
     * @param undecided those of them that the new group could not take over
     * @param unreadable the error, by store
     * @param unverified number of monitored clusters, whose keys stay as they are until a probe or a publish
     * @param adminToken the new admin token with its secret; null in a dry run
     * @param suspended the names of the tokens that await their confirmation
     */
    public record Report(
            long index,
            @Nullable LoggedChange lastKept,
            @Nullable LastMasterChange lastMasterChange,
            List<LoggedChange> dropped,
            long epoch,
            int clusters,
            int keys,
            String before,
            boolean isPaused,
            List<NewerMaster> newer,
            List<NewerMaster> undecided,
            Map<String, String> unreadable,
            int unverified,
            @Nullable String adminToken,
            List<String> suspended) {}

    /**
     * What the operator has allowed.
     *
     * @param allowSplit to restore even though a majority of the other nodes is running, which splits the group
     * @param overwrite to overwrite masters that are newer in a store
     * @param dryRun to report only, and leave the log as it is
     * @param confirmedTokens the names of the tokens that are not suspended
     */
    public record Options(boolean allowSplit, boolean overwrite, boolean dryRun, List<String> confirmedTokens) {}

    /**
     * Content of a saved snapshot.
     *
     * @param index its index in the log
     * @param term term of the entry at that index
     * @param members ids of the members at that index
     * @param epoch its epoch
     * @param digest the {@code stateDigest} of nodes at that index
     * @param clusters number of registered clusters
     * @param keys number of keys
     * @param failovers number of master changes in the history
     */
    public record Contents(
            long index,
            long term,
            List<String> members,
            long epoch,
            String digest,
            int clusters,
            int keys,
            int failovers) {}

    /** The command line's exit code for a command that has failed halfway. */
    private static final int PARTIAL_EXIT_CODE = 5;

    private final Configuration configuration;
    private final StateMachine machine;
    /** The changes in the survivor's log after its snapshot. */
    private final List<LoggedChange> changes = new ArrayList<>();

    private Recovery(Configuration configuration) {
        this.configuration = configuration;
        this.machine = new StateMachine(configuration.group(), new StateListener() {});
    }

    /**
     * Restores from this node's own data directory. The server must be stopped.
     *
     * @param stopBefore index of the first entry that cannot be applied, to drop it and all later entries; null to keep
     *     all entries. Any other index is refused
     * @throws StartupException if it fails; nothing has changed then, unless the message says so
     */
    public static Report fromSurvivor(Configuration configuration, @Nullable Long stopBefore, Options options)
            throws StartupException {
        Recovery recovery = new Recovery(configuration);
        return recovery.run(
                options,
                directory -> recovery.replay(DraftDirectory.readable(directory, configuration.group()), stopBefore));
    }

    private LogState replay(Path raft, @Nullable Long stopBefore) throws IOException, CorruptLogException {
        // a failed entry can leave half of its changes behind, so the state of the trial is discarded
        Failure failure = new Trial().run(raft);
        if (failure == null && stopBefore != null) {
            throw new IOException("all entries of this node's log can be applied; nothing was changed. If you have just"
                    + " restored this node, start it. Otherwise, omit --stop-before");
        }
        if (failure != null && (stopBefore == null || stopBefore != failure.index())) {
            throw new IOException("entry " + failure.index() + " cannot be applied: " + failure.cause()
                    + "; nothing was changed. A restore can keep the log up to entry " + (failure.index() - 1)
                    + ". To see what it would drop, use --stop-before " + failure.index() + " --dry-run");
        }
        return OfflineRaftDirectory.readBefore(
                raft, new StateMachineAdapter(machine), failure == null ? Long.MAX_VALUE : failure.index());
    }

    private record Failure(long index, String cause) {}

    /** Finds the first entry that cannot be applied, and collects the changes of all entries. */
    private final class Trial implements RaftStateMachine {
        private final StateMachine scratch = new StateMachine(configuration.group(), new StateListener() {});
        private @Nullable Failure failure;

        @Nullable
        Failure run(Path raft) throws IOException, CorruptLogException {
            OfflineRaftDirectory.read(raft, this);
            return failure;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            changes.addAll(LoggedChange.of(index, command));
            if (failure == null) {
                try {
                    return scratch.apply(index, command);
                } catch (RuntimeException | AssertionError | StackOverflowError e) {
                    failure = new Failure(index, Objects.requireNonNullElse(e.getMessage(), ErrorMessages.kindOf(e)));
                }
            }
            return new byte[0];
        }

        @Override
        public void restore(byte[] snapshot) {
            scratch.restore(snapshot);
        }

        @Override
        public byte[] snapshot() {
            return scratch.snapshot();
        }

        @Override
        public String digest() {
            return scratch.digest();
        }
    }

    /**
     * Restores from a saved snapshot. The node must be new, or never have been a member.
     *
     * @throws StartupException if it fails; nothing has changed then, unless the message says so
     */
    public static Report fromFile(Configuration configuration, Path file, Options options) throws StartupException {
        Recovery recovery = new Recovery(configuration);
        return recovery.run(options, directory -> {
            Path raft = directory.raft();
            if (OfflineRaftDirectory.wasMember(raft)) {
                throw new IOException(raft + " holds a log of its own; move "
                        + configuration.node().dataDir() + " away first, or restore from that log (--survivor)");
            }
            return OfflineRaftDirectory.inspect(
                    SnapshotEnvelope.readSaved(file), new StateMachineAdapter(recovery.machine));
        });
    }

    /**
     * Reads a saved snapshot.
     *
     * @param groupName name of the group that the snapshot must belong to
     * @throws IOException if it cannot be read; the message is one line
     */
    public static Contents inspect(String groupName, Path file) throws IOException {
        StateMachine machine = new StateMachine(groupName, new StateListener() {});
        try {
            LogState position =
                    OfflineRaftDirectory.inspect(SnapshotEnvelope.readSaved(file), new StateMachineAdapter(machine));
            ReplicatedState state = machine.state();
            return new Contents(
                    position.index(),
                    position.term(),
                    List.copyOf(position.members().keySet()),
                    state.epoch(),
                    machine.digest(),
                    state.clusters().all().size(),
                    keys(state),
                    state.history().all().size());
        } catch (SnapshotException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Reads the state to restore into the state machine. */
    private interface StateSource {
        LogState read(DataDirectory directory) throws IOException, CorruptLogException, StartupException;
    }

    private Report run(Options options, StateSource source) throws StartupException {
        String id = configuration.node().id();
        Path dataDir = configuration.node().dataDir();
        try (DataDirectory directory = DataDirectory.open(dataDir, configuration.group(), id)) {
            List<String> others = options.allowSplit()
                    ? List.of()
                    : OfflineRaftDirectory.workingMajority(Bootstrap.settings(configuration, directory));
            if (!others.isEmpty()) {
                throw new IOException(
                        others + " run, and can accept writes without this node; to let it join them, move " + dataDir
                                + " away and start it. To lose their writes, add --ignore-running-members");
            }
            LogState read = source.read(directory);
            LogState found = read.group() == 0 ? read.of(machine.state().group()) : read;
            // read now, because adopting the stores' masters adds entries to the history
            List<MasterChange> history = machine.state().history().all();
            long number = OfflineRaftDirectory.newNumber();
            RestoredTokens tokens =
                    new RestoredTokens(configuration, machine.state().tokens());
            List<Command> amendments = new ArrayList<>(tokens.confirmations(options.confirmedTokens()));
            NewerMasters.Survey survey = survey(number, tokens.admin());
            String prefix = configuration.kv().masterPrefix();
            // leaves room for the first write, which takes another epoch
            long storesEpoch = Math.min(survey.epoch(), Revision.MAX_EPOCH - 3);
            amendments.addAll(
                    options.overwrite()
                            ? List.of(new RaiseEpoch(Math.max(machine.state().epoch(), storesEpoch) + 2))
                            : survey.masters().stream()
                                    .flatMap(each -> each.command(prefix, System.currentTimeMillis()).stream())
                                    .toList());
            byte[] state = machine.snapshotOfNextEpoch(number, storesEpoch, tokens.admin(), amendments);
            // first, so that an unreadable state never replaces the old log
            machine.restore(state);
            // a full disk would leave half of raft.new behind
            DiskFailure.probe(dataDir, state.length + DiskFailure.START_BYTES);
            String before = options.dryRun() ? "" : install(directory, number, found, state);
            ReplicatedState now = machine.state();
            List<NewerMaster> newer =
                    survey.masters().stream().filter(each -> !each.isSame()).toList();
            return new Report(
                    found.index(),
                    changes.stream()
                            .filter(each -> each.index() <= found.index())
                            .reduce((earlier, later) -> later)
                            .orElse(null),
                    history.isEmpty() ? null : LastMasterChange.of(history.get(history.size() - 1)),
                    changes.stream()
                            .filter(each -> each.index() > found.index())
                            .toList(),
                    now.epoch(),
                    now.clusters().all().size(),
                    keys(now),
                    before,
                    now.isPausedByRestore(),
                    newer,
                    newer.stream()
                            .filter(each -> now.desired().isOutdatedBy(prefix + "/" + each.alias(), each.revision()))
                            .toList(),
                    survey.unreadable(),
                    now.clusters().monitored().size(),
                    options.dryRun() ? null : tokens.bearer(),
                    tokens.suspendedIn(now.tokens()));
        } catch (StartupException | IOException | CorruptLogException e) {
            throw StartupException.of(e, dataDir, "cannot create the new group: ");
        } catch (SnapshotException | IllegalStateException e) {
            throw new StartupException(1, "cannot create the new group: " + e.getMessage(), e);
        }
    }

    /**
     * Compares this node's stores with the state of the new group. The internal store is never newer than the node's
     * log.
     */
    private NewerMasters.Survey survey(long number, AccessToken admin) throws IOException {
        StateMachine next = new StateMachine(configuration.group(), new StateListener() {});
        next.restore(machine.snapshotOfNextEpoch(number, 0, admin, List.of()));
        Owner owner = new Owner(configuration.group());
        try (Delivery delivery = new Delivery(next.state()::desired, () -> owner, new Metrics());
                StoreManager stores = new StoreManager(delivery, owner)) {
            stores.apply(configuration.stores());
            stores.awaitDatacenters();
            return new NewerMasters(delivery, next::state, configuration.kv().masterPrefix()).survey();
        }
    }

    /** Returns the directory that keeps the old log, empty without one. */
    private String install(DataDirectory directory, long number, LogState found, byte[] state)
            throws StartupException, CorruptLogException {
        String id = configuration.node().id();
        Path created = directory.restoredRaft();
        try {
            OfflineRaftDirectory.bootstrap(created, id, List.of(id), number, found, state);
            return replace(configuration.node().dataDir(), directory.raft(), created);
        } catch (IOException e) {
            throw new StartupException(
                    PARTIAL_EXIT_CODE,
                    "the restore failed halfway: " + ErrorMessages.oneLine(e) + "; "
                            + (Files.exists(created)
                                    ? created + " was created; " + directory.remainingRestoreStep()
                                    : "no data was deleted, so check the disk and try again"),
                    e);
        }
    }

    static String replace(Path dataDir, Path raft, Path created) throws IOException {
        String kept = "";
        if (Files.exists(raft)) {
            Path before = unusedName(dataDir);
            Files.move(raft, before);
            force(dataDir);
            kept = before.toString();
        }
        Files.move(created, raft);
        force(dataDir);
        return kept;
    }

    private static void force(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private static Path unusedName(Path dataDir) {
        int number = 1;
        while (Files.exists(dataDir.resolve("raft.before-" + number))) {
            number++;
        }
        return dataDir.resolve("raft.before-" + number);
    }

    private static int keys(ReplicatedState state) {
        return state.desired().all().stream()
                .mapToInt(set -> set.entries().size())
                .sum();
    }
}
