package io.heliograph.failover.control.execute;

import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.rebuild.RebuildMemory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs the jobs and reads of one cluster's rebuilds beside its {@link AdminLoop}. A server's next job waits until the
 * previous one has ended.
 */
final class RebuildJobs {

    private final String alias;
    private final Context context;
    private final RebuildMemory memory;
    private final Runnable onResult;

    private final Map<HostPort, RebuildJob> running = new LinkedHashMap<>();
    private final Set<RebuildJob> cancelled = new HashSet<>();
    private final Set<Action> reading = new HashSet<>();

    /** @param onResult called when a job has ended */
    RebuildJobs(String alias, Context context, RebuildMemory memory, Runnable onResult) {
        this.alias = alias;
        this.context = context;
        this.memory = memory;
        this.onResult = onResult;
    }

    /** Ignores the actions that are not about a rebuild. */
    void perform(Action action) {
        if (action instanceof Action.StartRebuildJob start) {
            start(start.job());
        } else if (action instanceof Action.ReadCopyFacts read) {
            read(
                    action,
                    new Call.Inspect<>(alias, read.server(), new Inspection.ReadCopyFacts()),
                    result -> memory.inspected(read.server(), result));
        } else if (action instanceof Action.ReadHookProgress read) {
            read(
                    action,
                    new Call.ReadHookProgress(read.job()),
                    result -> memory.progressed(read.job(), result.value()));
        }
    }

    private <R> void read(Action action, Call<R> call, Consumer<Sample<R>> completed) {
        if (reading.add(action)) {
            context.call(call, completed.andThen(result -> reading.remove(action)));
        }
    }

    private void start(RebuildJob job) {
        if (running.putIfAbsent(job.server(), job) != null) {
            return;
        }
        memory.started(job);
        if (job.isCopy()) {
            context.call(new Call.Copy(job), result -> {
                memory.copied(job, result);
                end(job);
            });
        } else {
            context.call(new Call.SaveErrant(job), result -> {
                memory.saved(job, result.value());
                end(job);
            });
        }
    }

    private void end(RebuildJob job) {
        running.remove(job.server());
        cancelled.remove(job);
        onResult.run();
    }

    /** Call whenever the log or the leadership may have changed. */
    void cancelObsolete() {
        memory.retain(
                context.state()
                        .clusters()
                        .get(alias)
                        .map(RegisteredCluster::roles)
                        .orElse(RoleState.NONE),
                this::isWanted);
        for (RebuildJob job : running.values()) {
            if (!isWanted(job) && cancelled.add(job)) {
                context.emit(new Effect.CancelRebuildJob(job));
            }
        }
    }

    private boolean isWanted(RebuildJob job) {
        return job.isWanted(context.state(), context.leaderTerm());
    }
}
