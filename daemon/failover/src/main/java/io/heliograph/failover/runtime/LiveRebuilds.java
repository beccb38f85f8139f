package io.heliograph.failover.runtime;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.client.MySqlClone;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.SaveResult;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/**
 * Carries out the jobs of rebuilds for the {@link LiveEnvironment}.
 *
 * <p>Threads: any; only {@link #close} blocks. Each clone has a thread of its own, so that it delays nothing else.
 */
final class LiveRebuilds implements AutoCloseable {

    private final AdminConnections admins;
    private final RebuildHooks hooks;
    private final Function<String, Map<String, String>> saveVariables;
    private final Function<RebuildJob, CompletableFuture<Boolean>> mayErase;
    private final ExecutorService threads = Executors.newCachedThreadPool(new DefaultThreadFactory("rebuild", true));

    /** For each running job; completed to cancel it. */
    private final Map<RebuildJob, CompletableFuture<Void>> cancellations = new ConcurrentHashMap<>();

    /** @param mayErase passes a Raft barrier, and then asks {@link RebuildJob#mayErase}; never fails */
    LiveRebuilds(
            AdminConnections admins,
            Map<Hook, Path> programs,
            Function<String, Map<String, String>> saveVariables,
            Function<RebuildJob, CompletableFuture<Boolean>> mayErase) {
        this.admins = admins;
        this.saveVariables = saveVariables;
        this.hooks = new RebuildHooks(programs, LiveRebuilds::hostName);
        this.mayErase = mayErase;
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return String.valueOf(e.getMessage())
                    .split(":", 2)[0]; // the JDK has no other way to a name that does not resolve
        }
    }

    /** Carries out {@code Call.SaveErrant}. */
    CompletableFuture<SaveResult> save(RebuildJob job) {
        return cancellable(
                job, cancelled -> killedOn(cancelled, job, hooks.save(job, saveVariables.apply(job.alias()))));
    }

    /** Carries out {@code Call.Copy}. */
    CompletableFuture<CopyResult> copy(RebuildJob job) {
        return cancellable(
                job,
                cancelled -> job.isClone()
                        ? CompletableFuture.supplyAsync(() -> runClone(job, cancelled), threads)
                        : runHook(job, cancelled));
    }

    /** Carries out {@code Call.ReadHookProgress}. */
    CompletableFuture<Rebuild.Progress> progress(RebuildJob job) {
        return CompletableFuture.supplyAsync(() -> hooks.progress(job), threads);
    }

    /** Carries out {@code Effect.CancelRebuildJob}. */
    void cancel(RebuildJob job) {
        CompletableFuture<Void> cancelled = cancellations.get(job);
        if (cancelled != null) {
            cancelled.complete(null);
        }
    }

    private <R> CompletableFuture<R> cancellable(
            RebuildJob job, Function<CompletableFuture<Void>, CompletableFuture<R>> start) {
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        cancellations.put(job, cancelled);
        return start.apply(cancelled).whenComplete((result, failure) -> cancellations.remove(job, cancelled));
    }

    private <R> CompletableFuture<R> killedOn(
            CompletableFuture<Void> cancelled, RebuildJob job, CompletableFuture<R> hook) {
        cancelled.thenRun(() -> hooks.kill(job));
        return hook;
    }

    private CompletableFuture<CopyResult> runHook(RebuildJob job, CompletableFuture<Void> cancelled) {
        return mayErase.apply(job)
                .thenCompose(isAllowed -> isAllowed && !cancelled.isDone()
                        ? killedOn(cancelled, job, hooks.copy(job))
                        : CompletableFuture.completedFuture(
                                new CopyResult(CopyResult.Kind.OUTDATED, "the leader or the master has changed")));
    }

    private CopyResult runClone(RebuildJob job, CompletableFuture<Void> cancelled) {
        Rebuild.Erasure erasure = Objects.requireNonNull(job.rebuild().erasure());
        Outcome<MySqlClone> created =
                admins.newClone(job.alias(), job.server(), job.rebuild().plan().donor());
        MySqlClone clone = created.value();
        if (clone == null) {
            return new CopyResult(CopyResult.Kind.REFUSED, created.message());
        }
        try (clone) {
            cancelled.thenRun(clone::close);
            return clone.run(
                    erasure.runId(),
                    GtidSet.parse(erasure.gtids()),
                    () -> mayErase.apply(job).join());
        }
    }

    /** Kills the hooks. The servers continue their clones. */
    @Override
    public void close() {
        cancellations.keySet().forEach(this::cancel);
        hooks.close();
        threads.shutdownNow();
    }
}
