package io.heliograph.failover.model;

import static io.heliograph.failover.db.OrdinaryProgress.NEGLIGIBLE_LAG_SECONDS;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures the lag of one replica against its master. The replica's own figure compares its applier with its receiver
 * (MySQL manual, "Checking Replication Status"). So it is 0 behind a slow link, and too high after a long transaction.
 * It counts only within the bounds that the master's earlier positions give.
 */
public final class ReplicaLag {

    private static final Duration RESOLUTION = Duration.ofSeconds(1);

    /** A long lag is measured to this fraction, which bounds the number of positions. */
    private static final int PRECISION = 20;

    private record Position(GtidSet gtids, Moment at) {}

    /** The master's first status. A replica need not ever get all of its transactions, as those of another source. */
    private ServerStatus first = ServerStatus.UNKNOWN;

    /** The positions of the master that the replica has not reached, oldest first. */
    private final Deque<Position> lacking = new ArrayDeque<>();

    /** When the master was last seen to take writes. The lag does not grow beyond that. */
    private @Nullable Moment workingAt;

    /** The last time at which the master had nothing that the replica has not applied since. */
    private @Nullable Moment appliedAt;

    /**
     * Returns the replica's status with the corrected lag. An unknown lag stays unknown.
     *
     * @param master the last status of the master, or {@link ServerStatus#UNKNOWN} if its probe failed
     * @param masterAt when the master was probed
     */
    public ServerStatus observe(Sample<ServerStatus> probe, ServerStatus master, Moment masterAt) {
        ServerStatus replica = probe.value();
        if (master.isWritable() && master.blockedWrites() == null) {
            add(master, masterAt);
        } else if (master.blockedWrites() != null && master.blockedWrites().cause() == BlockedWrites.Cause.COMMIT) {
            // MariaDB's position includes the commits that wait for its disk, and that no replica can get
            lacking.removeIf(each -> each.gtids().equals(master.position()));
        }
        GtidSet has = replica.executed();
        while (!lacking.isEmpty() && has.contains(lacking.element().gtids().subtract(first.position()))) {
            Position reached = lacking.remove();
            // PostgreSQL's position includes what has only been received
            appliedAt = has.contains(reached.gtids()) && replica.timeline() == 0 ? reached.at() : null;
        }
        long seconds = replica.lagSeconds();
        if (seconds < 0 || workingAt == null || first.position().isEmpty() || has.isUnrelatedTo(first.executed())) {
            return replica;
        }
        if (appliedAt != null) {
            seconds = Math.min(seconds, probe.received().since(appliedAt).toSeconds());
        }
        Moment end = Collections.min(List.of(probe.sent(), workingAt));
        seconds = Math.max(seconds, secondsBehind(has, end));
        ServerStatus measured = seconds == replica.lagSeconds() ? replica : replica.withLag((int) seconds);
        long receiverLag = seconds > NEGLIGIBLE_LAG_SECONDS ? secondsBehind(replica.retrieved(), end) : 0;
        return receiverLag > NEGLIGIBLE_LAG_SECONDS ? measured.withReceiverLag(receiverLag) : measured;
    }

    /** For how long before {@code end} the master has had a transaction that is not in this set. */
    private long secondsBehind(GtidSet has, Moment end) {
        return lacking.stream()
                .filter(each -> !has.contains(each.gtids().subtract(first.position())))
                .findFirst()
                .map(each -> end.since(each.at()).toSeconds())
                .orElse(0L);
    }

    private void add(ServerStatus master, Moment at) {
        if (!master.isSameRun(first) || first.position().isEmpty()) {
            first = master.withoutRole();
            lacking.clear();
            appliedAt = null;
        }
        workingAt = at;
        if (lacking.isEmpty() || at.since(lacking.getLast().at()).compareTo(spacing(at)) >= 0) {
            lacking.add(new Position(master.position(), at));
        }
    }

    private Duration spacing(Moment now) {
        return Collections.max(
                List.of(RESOLUTION, now.since(lacking.element().at()).dividedBy(PRECISION)));
    }
}
