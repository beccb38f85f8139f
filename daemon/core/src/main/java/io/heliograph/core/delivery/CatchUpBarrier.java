package io.heliograph.core.delivery;

import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Revision;
import io.heliograph.raft.ReplicatedLog;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link ReplicatedLog#barrier} after the node's start and after each later gap, and then releases the write
 * sets that {@link CatchUp} has held back. Only the barrier of the latest gap is retried.
 *
 * <p>Threads: any. The barriers start on a thread of their own.
 */
public final class CatchUpBarrier implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CatchUpBarrier.class);
    private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(16);
    private static final long RETRY_MILLIS = 100;

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Delivery delivery;
    private final CatchUp catchUp;
    private final Runnable beforeFirstDelivery;

    /** Discards tasks after {@link #close}, because the log can still report a gap then. */
    private final ScheduledExecutorService executor = new ScheduledThreadPoolExecutor(
            1, new DefaultThreadFactory("catch-up", true), new ThreadPoolExecutor.DiscardPolicy());

    /**
     * @param state the state that {@code log} applies its entries to
     * @param beforeFirstDelivery runs when the first barrier has succeeded; may block
     */
    public CatchUpBarrier(
            ReplicatedLog log, Supplier<ReplicatedState> state, Delivery delivery, Runnable beforeFirstDelivery) {
        this.beforeFirstDelivery = beforeFirstDelivery;
        this.log = log;
        this.state = state;
        this.delivery = delivery;
        this.catchUp = delivery.catchUp();
    }

    /** Returns at once. The delivery opens when the first barrier succeeds. */
    public void start() {
        log.onGap(this::onGap);
        onGap();
    }

    private synchronized void onGap() {
        ReplicatedState now = state.get();
        CatchUp.Gap gap = catchUp.recordGap(Revision.of(now.epoch(), now.lastIndex()));
        executor.execute(() -> attempt(gap, FIRST_TIMEOUT));
    }

    private void attempt(CatchUp.Gap gap, Duration timeout) {
        if (!gap.equals(catchUp.latestGap())) {
            return;
        }
        long began = System.nanoTime();
        log.barrier(timeout)
                .whenCompleteAsync(
                        (index, error) -> {
                            if (error == null) {
                                if (!delivery.isOpen()) {
                                    beforeFirstDelivery.run();
                                }
                                catchUp.confirm(gap);
                                delivery.open();
                                return;
                            }
                            LOG.debug("Not caught up yet: {}", error.getMessage());
                            // a barrier that timed out may be waiting for a slow disk
                            boolean hasTimedOut = System.nanoTime() - began >= FIRST_TIMEOUT.toNanos();
                            Duration next = hasTimedOut && timeout.compareTo(MAX_TIMEOUT) < 0
                                    ? timeout.multipliedBy(2)
                                    : timeout;
                            executor.schedule(() -> attempt(gap, next), RETRY_MILLIS, TimeUnit.MILLISECONDS);
                        },
                        executor);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
