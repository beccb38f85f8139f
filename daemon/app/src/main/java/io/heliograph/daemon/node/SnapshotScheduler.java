package io.heliograph.daemon.node;

import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a snapshot shortly after a master or the configuration of a cluster changes, and when the log is long: until a
 * restarted node has a quorum, its state is its last snapshot. Several changes share one snapshot. It is repeated until
 * its index covers the latest change.
 *
 * <p>Threads: any.
 */
public final class SnapshotScheduler implements AutoCloseable {

    /** Number of entries since the last snapshot that trigger a snapshot without a request. */
    static final long MAX_ENTRIES = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotScheduler.class);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LENGTH_CHECK = Duration.ofSeconds(10);

    private final ReplicatedLog log;
    private volatile Duration delay;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("snapshots", true));
    private final AtomicLong latestChange = new AtomicLong();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    public SnapshotScheduler(ReplicatedLog log, Duration delay) {
        this.log = log;
        this.delay = delay;
        timer.scheduleWithFixedDelay(
                this::compactLongLog, LENGTH_CHECK.toMillis(), LENGTH_CHECK.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Sets the delay for later changes. */
    public void delay(Duration next) {
        delay = next;
    }

    /** Requests a snapshot that covers this index of the log. Does not block. */
    public void request(long index) {
        latestChange.accumulateAndGet(index, Math::max);
        schedule(delay);
    }

    private void schedule(Duration in) {
        if (!timer.isShutdown() && scheduled.compareAndSet(false, true)) {
            timer.schedule(this::take, in.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void take() {
        scheduled.set(false);
        long target = latestChange.get();
        if (log.status().snapshotIndex() >= target) {
            return;
        }
        snapshot().whenComplete((index, error) -> {
            if (error != null) {
                LOG.warn("Snapshot after a change of master or configuration failed: {}; retrying", error.toString());
                schedule(RETRY);
            } else if (index < target) {
                LOG.warn("Snapshot at index {} does not cover the change at {}; retrying", index, target);
                schedule(RETRY);
            }
        });
    }

    private CompletableFuture<Long> snapshot() {
        return log.takeSnapshot().orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void compactLongLog() {
        RaftStatus status = log.status();
        if (status.lastApplied() - status.snapshotIndex() > MAX_ENTRIES) {
            snapshot().whenComplete((index, error) -> {
                if (error != null) {
                    LOG.warn("Snapshot to compact the log failed: {}", error.getMessage());
                }
            });
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
