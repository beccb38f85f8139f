package io.heliograph.failover.runtime;

import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.db.Outcome;
import io.heliograph.net.HostPort;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The threads of blocking requests to database servers. Requests that will probably time out delay no others.
 * Thread-safe.
 */
final class AdminThreads implements AutoCloseable {

    private static final int MAX_FOR_UNREACHABLE = 64;

    private final Set<HostPort> unreachable = ConcurrentHashMap.newKeySet();
    private final ElasticPool forReachable = new ElasticPool("admin", Context.ADMIN_THREADS);
    /** Has no queue: an old master that returns must be fenced at once, not after the timeouts of all others. */
    private final ExecutorService forUnreachable = new ThreadPoolExecutor(
            0,
            MAX_FOR_UNREACHABLE,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            new DefaultThreadFactory("admin-unreachable", true));

    /** Records whether a server has failed to respond to its last probe. */
    void setUnreachable(HostPort server, boolean isUnreachable) {
        if (isUnreachable) {
            unreachable.add(server);
        } else {
            unreachable.remove(server);
        }
    }

    /**
     * Starts a request. Its outcome is {@code NOT_SENT} if the server is unreachable, and too many such requests are
     * running.
     */
    CompletableFuture<Outcome<?>> submit(HostPort server, Supplier<Outcome<?>> request) {
        try {
            return CompletableFuture.supplyAsync(request, unreachable.contains(server) ? forUnreachable : forReachable);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(
                    Outcome.failed(Outcome.State.NOT_SENT, "no thread is free for an unreachable server"));
        }
    }

    @Override
    public void close() {
        forReachable.close();
        forUnreachable.shutdownNow();
    }
}
