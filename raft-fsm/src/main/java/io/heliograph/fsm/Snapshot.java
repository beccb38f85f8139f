package io.heliograph.fsm;

import com.google.common.hash.Hashing;
import io.heliograph.command.KnownStore;
import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.format.RecordCodec;
import io.heliograph.format.SnapshotProto;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/** A {@link ReplicatedState} as records, which {@code snapshot.proto} describes. It is stored, and it is hashed. */
record Snapshot(GroupState group, List<StoredWriteSet> writeSets, List<RegisteredCluster> clusters) {

    static final RecordCodec<Snapshot> CODEC =
            RecordCodec.exact(Snapshot.class, SnapshotProto.Snapshot.getDefaultInstance());

    private static final RecordCodec<GroupState> GROUP =
            RecordCodec.exact(GroupState.class, SnapshotProto.GroupState.getDefaultInstance());
    private static final RecordCodec<StoredWriteSet> WRITE_SET =
            RecordCodec.exact(StoredWriteSet.class, SnapshotProto.WriteSet.getDefaultInstance());
    private static final RecordCodec<RegisteredCluster> CLUSTER =
            RecordCodec.exact(RegisteredCluster.class, SnapshotProto.RegisteredCluster.getDefaultInstance());
    private static final RecordCodec<MasterChange> CHANGE =
            RecordCodec.exact(MasterChange.class, SnapshotProto.MasterChange.getDefaultInstance());

    record GroupState(
            String name,
            long number,
            long epoch,
            long lastIndex,
            boolean isRestored,
            boolean isMigrating,
            List<String> waitingAliases,
            List<MasterChange> history,
            AccessTokens tokens,
            long notified,
            long pausedUntil,
            String pauseReason,
            String pausedBy,
            RecentFailovers recentFailovers,
            long snapshotEpoch,
            Map<String, Revision> inherited,
            List<KnownStore> stores,
            List<String> replicaLists,
            List<LatestWrites.LatestWrite> latestWrites,
            long droppedStamp,
            List<String> unverifiedAliases,
            Map<String, String> formerHeads,
            Map<String, Pause> dataCentreMaintenance,
            List<MasterChange> olderChanges) {
        static GroupState of(
                String name,
                ReplicatedState state,
                List<MasterChange> history,
                List<MasterChange> olderChanges,
                List<LatestWrites.LatestWrite> latestWrites) {
            return new GroupState(
                    name,
                    state.group(),
                    state.epoch(),
                    state.lastIndex(),
                    state.isRestored(),
                    state.isMigrating(),
                    List.copyOf(state.clusters().waiting()),
                    history,
                    state.tokens(),
                    state.notified(),
                    state.pausedUntil(),
                    state.pause().reason(),
                    state.pause().by(),
                    state.recentFailovers(),
                    state.desired().snapshotEpoch,
                    state.desired().inherited,
                    state.stores().all(),
                    List.copyOf(state.desired().replicaLists),
                    latestWrites,
                    state.latestWrites().droppedStamp(),
                    state.clusters().unverified(),
                    state.clusters().formerAliases().byHead(),
                    state.dataCentreMaintenance(),
                    olderChanges);
        }
    }

    /** A {@link WriteSet} without its service, which each node derives from its own configuration. */
    record StoredWriteSet(Revision revision, long decidedAt, boolean isDeletion, List<Entry> entries) {

        static StoredWriteSet of(WriteSet set) {
            return new StoredWriteSet(set.revision(), set.decidedAt(), set.isDeletion(), set.entries());
        }

        WriteSet toWriteSet() {
            return new WriteSet(
                    revision, decidedAt, isDeletion ? WriteSet.Action.DELETE : WriteSet.Action.SET, entries);
        }
    }

    static Snapshot of(String groupName, ReplicatedState state) {
        return new Snapshot(
                GroupState.of(
                        groupName,
                        state,
                        state.history().all(),
                        state.history().older().all(),
                        state.latestWrites().all()),
                state.desired().all().stream().map(StoredWriteSet::of).toList(),
                List.copyOf(state.clusters().all()));
    }

    /** @throws IllegalArgumentException if a write set is invalid */
    ReplicatedState toState(int level) {
        ReplicatedState state = new ReplicatedState(group.epoch, group.lastIndex);
        if (group.isRestored) {
            state.markRestored();
        }
        state.setMigrating(group.isMigrating);
        state.setGroup(group.number);
        state.raiseLevel(level);
        state.desired().replicaLists.addAll(group.replicaLists);
        writeSets.forEach(set -> state.desired().put(set.toWriteSet()));
        clusters.forEach(state.clusters()::put);
        group.waitingAliases.forEach(state.clusters()::declare);
        group.unverifiedAliases.forEach(state.clusters()::markUnverified);
        group.formerHeads.forEach(state.clusters().formerAliases()::add);
        state.setDataCentreMaintenance(group.dataCentreMaintenance);
        group.history.forEach(state.history()::add);
        state.flushHistory();
        group.olderChanges.forEach(state.history().older()::add);
        state.setTokens(group.tokens);
        state.setStores(new KnownStores(group.stores));
        state.setNotified(group.notified);
        state.setPause(new Pause(null, group.pausedUntil, group.pauseReason, group.pausedBy));
        state.setRecentFailovers(group.recentFailovers);
        state.desired().snapshotEpoch = group.snapshotEpoch;
        state.desired().inherited.putAll(group.inherited);
        state.latestWrites().restore(group.latestWrites, group.droppedStamp);
        return state;
    }

    /**
     * Hashes all that a snapshot would contain. The write sets, clusters, changes of master and latest writes are many,
     * so each is hashed only when it has changed.
     */
    static long hash(String groupName, ReplicatedState state) {
        GroupState withoutLists = GroupState.of(groupName, state, List.of(), List.of(), List.of());
        return hash(ByteBuffer.allocate(4 * Long.BYTES)
                .putLong(state.level())
                .putLong(hash(GROUP.encode(withoutLists))
                        + state.history().hash()
                        + state.latestWrites().hash())
                .putLong(state.desired().hash())
                .putLong(state.clusters().hash())
                .array());
    }

    static long hash(WriteSet set) {
        return hash(WRITE_SET.encode(StoredWriteSet.of(set)));
    }

    static long hash(RegisteredCluster cluster) {
        return hash(CLUSTER.encode(cluster));
    }

    static long hash(MasterChange change) {
        return hash(CHANGE.encode(change));
    }

    private static long hash(byte[] bytes) {
        return ByteBuffer.wrap(Hashing.sha256().hashBytes(bytes).asBytes()).getLong();
    }
}
