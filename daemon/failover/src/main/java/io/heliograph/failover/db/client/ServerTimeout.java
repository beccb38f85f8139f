package io.heliograph.failover.db.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A timeout that counts only the time in which this node listens to the server. It runs in steps on the connection's
 * event loop, which reads its sockets between two steps. A late step counts like a punctual one, so that a pause or an
 * overload of this node is not mistaken for a silent server.
 */
final class ServerTimeout {

    static final Duration STEP = Duration.ofMillis(100);

    private ServerTimeout() {}

    /** Fails the response with a {@link TimeoutException} unless it completes in time. Any thread may call this. */
    static void limit(CompletableFuture<?> response, Duration timeout, ScheduledExecutorService loop) {
        if (timeout.isZero() || timeout.isNegative()) {
            response.completeExceptionally(new TimeoutException());
        } else if (!response.isDone()) {
            Runnable next = () -> limit(response, timeout.minus(STEP), loop);
            var unused = loop.schedule(next, STEP.toMillis(), TimeUnit.MILLISECONDS);
        }
    }
}
