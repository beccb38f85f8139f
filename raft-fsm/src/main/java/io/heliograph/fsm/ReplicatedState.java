package io.heliograph.fsm;

import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.FailoverRestrictions.Pause;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.util.Map;

/**
 * State that is identical on every node that applied the same commands.
 *
 * <p>Threads: written by the state machine's thread only, read by any.
 */
public final class ReplicatedState {

    /** The end of a pause that only {@code resume} ends: 9999-12-31, in milliseconds since 1970. */
    public static final long INDEFINITELY = 253_402_214_400_000L;

    /** Epoch of a group that was never restored. */
    static final long FIRST_EPOCH = 1;

    private final ClusterRegistry clusters = new ClusterRegistry();
    private final DesiredState desired = new DesiredState(clusters);
    private final MasterHistory history = new MasterHistory();
    private final LatestWrites latestWrites = new LatestWrites();
    private volatile AccessTokens tokens = AccessTokens.NONE;
    private volatile KnownStores stores = KnownStores.NONE;
    private volatile long notified;
    private volatile Pause pause = Pause.NONE;
    private volatile Map<String, Pause> dataCentreMaintenance = Map.of();
    private volatile RecentFailovers recentFailovers = RecentFailovers.NONE;
    private volatile int level = FormatLevel.FIRST;
    private volatile long epoch;
    private volatile long group;
    private volatile boolean restored;
    private volatile boolean isMigrating;
    private volatile long lastIndex;

    ReplicatedState(long epoch, long lastIndex) {
        this.epoch = epoch;
        this.lastIndex = lastIndex;
    }

    /**
     * Copies one cluster with its write set, if it is registered, the pause of all clusters, and the recent failovers.
     */
    ReplicatedState excerpt(String alias) {
        ReplicatedState copy = new ReplicatedState(epoch, lastIndex);
        copy.pause = pause;
        copy.recentFailovers = recentFailovers;
        clusters.get(alias).ifPresent(cluster -> {
            copy.clusters.put(cluster);
            desired.get(cluster.head()).ifPresent(copy.desired::put);
        });
        return copy;
    }

    /** Whether it stems from a snapshot in the draft format, and the {@link DraftMigration} has yet to be finished. */
    public boolean isMigrating() {
        return isMigrating;
    }

    void setMigrating(boolean next) {
        isMigrating = next;
    }

    public DesiredState desired() {
        return desired;
    }

    public ClusterRegistry clusters() {
        return clusters;
    }

    public MasterHistory history() {
        return history;
    }

    public LatestWrites latestWrites() {
        return latestWrites;
    }

    /** Revision of the newest change of master that all receivers of notifications have accepted; 0 for none. */
    public long notified() {
        return notified;
    }

    void setNotified(long revision) {
        notified = revision;
    }

    /** Before this time, in milliseconds since 1970, there is no automatic failover of any cluster; 0 for none. */
    public long pausedUntil() {
        return pause.until();
    }

    /** The pause of all clusters, which may have expired; {@link Pause#NONE} for none. */
    public Pause pause() {
        return pause;
    }

    /** Returns the later of the cluster's pause and that of all clusters, in milliseconds since 1970; 0 for none. */
    public long pausedUntil(RegisteredCluster cluster) {
        return Math.max(pausedUntil(), cluster.restrictions().pausedUntil(null));
    }

    /**
     * Whether automatic failover is still paused because of a restore. Only {@code resume} ends that pause; another
     * pause does not replace it.
     */
    public boolean isPausedByRestore() {
        return pausedUntil() >= INDEFINITELY;
    }

    /**
     * Whether the cluster's master is withdrawn, and may have been replaced after the snapshot that this group
     * was restored from. That holds until a master is published; for a master that this group has withdrawn itself,
     * only while it {@link #isPausedByRestore}.
     */
    public boolean isWithdrawnUntilConfirmed(RegisteredCluster cluster) {
        return cluster.isWithdrawn()
                && desired.inherited(cluster.head())
                        .filter(revision -> revision.equals(cluster.revision()) || isPausedByRestore())
                        .isPresent();
    }

    void setPause(Pause next) {
        pause = next;
    }

    /** By data centre. Includes one that has expired, until the leader has recorded its end. */
    public Map<String, Pause> dataCentreMaintenance() {
        return dataCentreMaintenance;
    }

    void setDataCentreMaintenance(Map<String, Pause> next) {
        dataCentreMaintenance = Map.copyOf(next);
    }

    public RecentFailovers recentFailovers() {
        return recentFailovers;
    }

    void setRecentFailovers(RecentFailovers next) {
        recentFailovers = next;
    }

    /** After a restore, it includes the stores of the nodes that have yet to rejoin. */
    public KnownStores stores() {
        return stores;
    }

    /** Returns whether they have changed. */
    boolean setStores(KnownStores next) {
        boolean isChange = !next.equals(stores);
        stores = next;
        return isChange;
    }

    public AccessTokens tokens() {
        return tokens;
    }

    void setTokens(AccessTokens next) {
        tokens = next;
    }

    /** Whether the keys of a cluster are empty. If so, its master is also withdrawn. */
    public boolean isBlank(RegisteredCluster cluster) {
        return desired.get(cluster.head()).filter(WriteSet::isBlank).isPresent();
    }

    /** See {@link FormatLevel}. */
    public int level() {
        return level;
    }

    /** High part of new revisions. Rises when the group is restored, so that stores accept its writes. */
    public long epoch() {
        return epoch;
    }

    /** Number of this group, as in its stores and in the identity files of its nodes; 0 before {@code BeginGroup}. */
    public long group() {
        return group;
    }

    /** Log index of the last applied command, 0 for none. */
    public long lastIndex() {
        return lastIndex;
    }

    /** The revision that corresponds to {@link #lastIndex}. */
    public Revision lastRevision() {
        return Revision.of(epoch, lastIndex);
    }

    /**
     * Whether the group was restored from a snapshot and does not have its own epoch yet. Another group may have been
     * restored from the same snapshot.
     */
    public boolean isRestored() {
        return restored;
    }

    void markRestored() {
        restored = true;
    }

    /** Raises the epoch if it is lower. */
    void raiseEpoch(long atLeast) {
        epoch = Math.max(epoch, atLeast);
        restored = false;
    }

    void raiseLevel(int atLeast) {
        level = Math.max(level, atLeast);
    }

    void setGroup(long number) {
        group = number;
    }

    void flushHistory() {
        history.flush(alias ->
                level >= FormatLevel.OLDER_CHANGES && clusters.get(alias).isPresent());
    }

    void applied(long index) {
        flushHistory();
        lastIndex = index;
    }
}
