package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the log records only about the published master. It is part of the {@link RoleState}.
 *
 * @param mustEnableEvents whether its scheduled events have yet to be enabled
 * @param mustEnableSemiSync whether it inherits semi-sync without lossless automatic failover, and has not had enough
 *     ACKs yet
 * @param isSemiSyncLeftOn whether it may still wait indefinitely for ACKs, although lossless automatic failover has
 *     been turned off
 * @param isDurable whether a restart keeps its acknowledged commits, as far as any leader has seen
 * @param lostCommits null unless it has restarted with a possible loss, and has accepted no write since
 */
public record MasterState(
        boolean mustEnableEvents,
        boolean mustEnableSemiSync,
        boolean isSemiSyncLeftOn,
        boolean isDurable,
        @Nullable LostCommits lostCommits) {

    public static final MasterState INITIAL = new MasterState(false, false, false, true, null);

    /**
     * The commits that a restart may have removed. A replica that has them can still replace the master. It diverges
     * only if the master accepts writes again.
     *
     * @param reusableGtids all GTIDs that the master would issue from now on
     * @param possibleHolders the servers that have not been seen without those GTIDs; sorted. The master is
     *     among them if it has restarted writable during its failover
     */
    public record LostCommits(String reusableGtids, List<HostPort> possibleHolders) {

        public LostCommits {
            possibleHolders = Monitoring.sorted(possibleHolders);
        }
    }

    boolean hasPendingWork() {
        return mustEnableEvents || mustEnableSemiSync || isSemiSyncLeftOn || lostCommits != null;
    }

    public MasterState withEventsToEnable(boolean isPending) {
        return new MasterState(isPending, mustEnableSemiSync, isSemiSyncLeftOn, isDurable, lostCommits);
    }

    public MasterState withSemiSyncToEnable(boolean isPending) {
        return new MasterState(mustEnableEvents, isPending, isSemiSyncLeftOn, isDurable, lostCommits);
    }

    public MasterState withSemiSyncLeftOn(boolean isLeftOn) {
        return new MasterState(mustEnableEvents, mustEnableSemiSync, isLeftOn, isDurable, lostCommits);
    }

    public MasterState withDurable(boolean keepsCommits) {
        return new MasterState(mustEnableEvents, mustEnableSemiSync, isSemiSyncLeftOn, keepsCommits, lostCommits);
    }

    public MasterState withLostCommits(@Nullable LostCommits lost) {
        return new MasterState(mustEnableEvents, mustEnableSemiSync, isSemiSyncLeftOn, isDurable, lost);
    }
}
