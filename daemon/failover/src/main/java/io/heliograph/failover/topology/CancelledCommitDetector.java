package io.heliograph.failover.topology;

import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.MasterEvidence.ReleasedCommits;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Sample;
import io.heliograph.fsm.RegisteredCluster;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Follows a master's count of commits without a semi-sync ACK through one node's probes. On MariaDB, a client that
 * cancels a waiting commit raises that count, and is told that the commit has succeeded.
 */
public final class CancelledCommitDetector {

    /** Clients cancel commits only when those are slow, which can be as rare as a nightly job. */
    private static final Duration WARNING_PERIOD = Duration.ofDays(1);

    private @Nullable ReleasedCommits last;
    /** Whether a reparent has run since {@link #last} was read. Its fence raises the count, too. */
    private boolean hasReparentIntervened;
    /** When a client last raised the count; null after the {@link #WARNING_PERIOD}. */
    private @Nullable Moment grownAt;

    /** Call for each change of the cluster's entry in the log. */
    public void onClusterChanged(RegisteredCluster cluster) {
        hasReparentIntervened |= cluster.isChangingMaster();
        last = mayLeaderRelease(cluster) ? null : last;
    }

    /** Call for each probe that finds the master writable. */
    void observe(RegisteredCluster cluster, Sample<ServerStatus> probe) {
        ServerStatus status = probe.value();
        long count = status.commitsWithoutAck();
        grownAt = grownAt == null || probe.sent().isAfter(grownAt.plus(WARNING_PERIOD)) ? null : grownAt;
        if (cluster.isChangingMaster()) {
            return;
        }
        ReleasedCommits before =
                last != null && !hasReparentIntervened && last.runId().equals(status.runId()) ? last : null;
        hasReparentIntervened = false;
        if (count < 0 || mayLeaderRelease(cluster) || status.fencingAcks() == 0 || status.hasFallenBack()) {
            last = null;
        } else if (before == null || before.count() != count) {
            boolean hasGrown = before != null && count > before.count();
            last = new ReleasedCommits(status.runId(), count, status.position(), hasGrown);
            grownAt = hasGrown ? probe.sent() : grownAt;
        }
    }

    /**
     * Call for each locked read of the master. The read that precedes the protection then gives a baseline, even if the
     * master fails before its next probe. Later reads are ignored, because they can overtake a probe.
     */
    public void observeFirstRead(RegisteredCluster cluster, Sample<ServerStatus> read) {
        if (last == null && read.value().isWritable()) {
            observe(cluster, read);
        }
    }

    /** Whether the log allows the leader to turn semi-sync off, or to kill the clients whose commits wait. */
    private static boolean mayLeaderRelease(RegisteredCluster cluster) {
        return cluster.roles().protection() == RoleState.Protection.COMMITTING_ALONE
                || cluster.roles().protection() == RoleState.Protection.RELEASING_COMMITS
                || cluster.roles().master().mustEnableSemiSync();
    }

    @Nullable
    ReleasedCommits last() {
        return last;
    }

    /** Whether the master's clients have cancelled a waiting commit in the last day. */
    public boolean haveClientsCancelled() {
        return grownAt != null;
    }
}
