package io.heliograph.failover.db;

import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the successive probes of one MySQL or MariaDB server whether its writes are blocked. They are blocked if
 * no commit completes, while the process list keeps showing writes that wait. These need not be the same writes,
 * because clients time out and try again.
 *
 * <p>For each probe, call {@link #observe}, and then {@link #addWaiters} if it asks for that and the query succeeds.
 * All times are nanoseconds of one monotonic clock.
 *
 * <p><b>Threads:</b> not thread-safe.
 */
public final class CommitStall {

    /** A shorter time without a commit is not worth a query. */
    private static final Duration MIN_STANDSTILL = Duration.ofMillis(500);

    /**
     * Writes must be seen waiting over this time, which a backup's brief lock does not reach. It lies between two
     * probes, so that the nodes agree despite jitter.
     */
    private static final Duration BLOCKED_AFTER = Duration.ofMillis(4_500);

    /**
     * A server is idle after this time without a commit or a waiting write. Clients may pause for less between their
     * attempts.
     */
    private static final Duration IDLE_AFTER = Duration.ofSeconds(10);

    /**
     * An idle server must also have been checked this often in vain, because rare probes can all fall into such pauses.
     */
    private static final int IDLE_AFTER_CHECKS = 6;

    /** Between two checks of an idle server. */
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);

    private static final Duration WARM_UP_INTERVAL = Duration.ofSeconds(30);

    /** A cloud volume can hang for several seconds, and recover. */
    public static final Duration DISK_STALLED_AFTER = Duration.ofSeconds(30);

    /**
     * @param beganAt when writes began to wait, at the latest
     * @param foundAt when they were first seen waiting
     * @param waiters the last ones that were seen
     * @param causedAt since when they have had their present cause
     */
    private record Stall(long beganAt, long foundAt, BlockedWrites waiters, long causedAt) {}

    private List<Object> progress = List.of();
    private long progressAt;
    private long checkedAt;

    /** When a commit or a waiting write was last seen. */
    private long activeAt;

    private int emptyChecks;
    private String fsyncs = "";
    private String warmRun = "";
    private long warmAt;
    private @Nullable Stall stall;

    /**
     * Records a probe, and returns whether the process list is to be checked. That is never so while commits complete.
     */
    public boolean observe(ServerStatus status, long now) {
        List<Object> current = progressOf(status);
        if (!status.isWritable() || !current.equals(progress)) {
            progress = current;
            progressAt = now;
            activeAt = now;
            emptyChecks = 0;
            stall = null;
        }
        return isIdle() ? now - checkedAt >= IDLE_INTERVAL.toNanos() : now - progressAt >= MIN_STANDSTILL.toNanos();
    }

    /**
     * A value that changes when a commit completes. MariaDB's position moves already when a commit begins to wait for
     * its semi-sync ACK, so there the ACKs count instead.
     */
    private static List<Object> progressOf(ServerStatus status) {
        String acks = status.settings().get(ServerStatus.RECEIVED_ACKS);
        boolean needsAcks = status.isSemiSyncMaster()
                && !status.hasFallenBack()
                && (status.waitsWithoutReplicas() || !status.lacksSemiSyncClients());
        return List.of(status.runId(), acks != null && needsAcks ? acks : status.position());
    }

    /**
     * Whether the caller is to open the tables of its checks now, which keeps them in the server's cache. MySQL hangs
     * if it must open a table while its disk stalls.
     */
    public boolean isWarmUpDue(ServerStatus status, long now) {
        if (status.runId().equals(warmRun) && now - warmAt < WARM_UP_INTERVAL.toNanos()) {
            return false;
        }
        warmRun = status.runId();
        warmAt = now;
        return true;
    }

    private boolean isIdle() {
        return emptyChecks >= IDLE_AFTER_CHECKS && checkedAt - activeAt >= IDLE_AFTER.toNanos();
    }

    /**
     * Records a check of the process list.
     *
     * @param waiters the writes that wait now, with the age of the oldest statement; null for none
     * @return the blocked writes, without a holder; null unless writes have waited for long enough
     */
    public @Nullable BlockedWrites addWaiters(@Nullable BlockedWrites waiters, long now) {
        checkedAt = now;
        if (waiters == null) {
            emptyChecks++;
            stall = isIdle() ? null : stall;
        } else {
            emptyChecks = 0;
            activeAt = now;
            // A statement can be much older than its wait. Its age is rounded either way.
            long waited = Math.min(
                    now - progressAt,
                    Duration.ofSeconds(Math.max(1, waiters.seconds()) - 1L).toNanos());
            stall = stall == null
                    ? new Stall(now - waited, now, waiters, now - waited)
                    : new Stall(
                            stall.beganAt(),
                            stall.foundAt(),
                            waiters,
                            waiters.cause() == stall.waiters().cause() ? stall.causedAt() : now);
        }
        return blockedWrites(now);
    }

    /** Records InnoDB's count of fsyncs, and returns whether it stands still. A disk that is only slow has no stall. */
    public boolean addFsyncs(String count, long now) {
        if (count.equals(fsyncs)) {
            return true;
        }
        fsyncs = count;
        progressAt = now;
        if (stall != null && stall.waiters().cause() == BlockedWrites.Cause.COMMIT) {
            stall = null;
        }
        return false;
    }

    /** What the last {@link #addWaiters} has found. It stays in force while the process list cannot be read. */
    public @Nullable BlockedWrites blockedWrites(long now) {
        if (stall == null || activeAt - stall.foundAt() < BLOCKED_AFTER.toNanos()) {
            return null;
        }
        int seconds = (int) Duration.ofNanos(now - stall.beganAt()).toSeconds();
        return new BlockedWrites(stall.waiters().cause(), stall.waiters().clients(), seconds, 0);
    }

    /**
     * Whether the last check has found commits that wait for the disk, and none has completed for {@link
     * #DISK_STALLED_AFTER}.
     *
     * @param extra what a large transaction among them may need to be copied into the binary log. No server shows the
     *     progress of that
     */
    public boolean isDiskStalled(Duration extra) {
        return stall != null
                && emptyChecks == 0
                && stall.waiters().cause() == BlockedWrites.Cause.COMMIT
                && checkedAt - stall.causedAt()
                        >= DISK_STALLED_AFTER.plus(extra).toNanos();
    }
}
