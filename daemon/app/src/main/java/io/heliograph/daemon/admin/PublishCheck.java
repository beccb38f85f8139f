package io.heliograph.daemon.admin;

import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.failover.detect.ReportedMaster;
import io.heliograph.failover.detect.Survey;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs the check of a {@link ReportedMaster} with the probes of all nodes, and repeats it while a promotion may still
 * be finishing. It holds no thread meanwhile.
 *
 * <p>Threads: any.
 */
public final class PublishCheck {
    /**
     * @param master the address to publish; for a monitored server, the listed one, since any other name would count as
     *     unmonitored
     */
    public record Approval(HostPort master, List<String> warnings) {}

    private final Supplier<ReplicatedState> state;
    private final BooleanSupplier caughtUp;
    private final LiveController controller;
    private final WriteService service;
    private final ServerSurveys surveys;
    private final Executor executor;

    /**
     * @param caughtUp whether this node has caught up with a leader since it started
     * @param executor judges the probes, and runs what the caller does with the result, which may block
     */
    public PublishCheck(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            BooleanSupplier caughtUp,
            LiveController controller,
            WriteService service,
            Executor executor) {
        this.executor = executor;
        this.state = state;
        this.caughtUp = caughtUp;
        this.controller = controller;
        this.service = service;
        this.surveys = new ServerSurveys(log, controller);
    }

    /**
     * Catches up with the leader where an outdated state would let a wrong server pass {@link #check}: the node would
     * not find the cluster, or would compare with a former master. Blocks.
     *
     * @param given the cluster's alias, or its master's address
     * @param isUrgent whether to spend a round trip in any case. A write that is sent to a leader which has just failed
     *     ends only after its timeout, whereas this round trip moves on to the next leader
     * @return the failure if no leader responds
     */
    public Optional<WriteOutcome> catchUpFor(String given, HostPort master, boolean isUrgent) {
        Optional<RegisteredCluster> monitored = monitored(given);
        boolean isUnlisted =
                monitored.filter(each -> !each.servers().contains(master)).isPresent();
        boolean needsBarrier = isUnlisted || given.contains(":") || !caughtUp.getAsBoolean();
        Optional<WriteOutcome> failure = isUrgent || monitored.isPresent() ? service.followLeader() : Optional.empty();
        return failure.isEmpty() && needsBarrier ? service.catchUp() : failure;
    }

    /**
     * Blocks only to resolve host names. The result is complete at once if the cluster is not monitored.
     *
     * @param generation the failover tool's number of the promotion; 0 for none
     */
    public CompletableFuture<Decision<Approval>> check(String alias, HostPort master, long generation) {
        HostPort server = monitored(alias)
                .map(cluster -> service.findServer(master, cluster.servers())
                        .orElseGet(() -> controller.canonical(alias, master)))
                .orElse(master);
        return round(alias, server, generation, System.nanoTime() + ReportedMaster.PATIENCE.toNanos());
    }

    private CompletableFuture<Decision<Approval>> round(String alias, HostPort server, long generation, long endNanos) {
        RegisteredCluster cluster = monitored(alias).orElse(null);
        // the state machine rejects an old generation, and records that
        if (cluster == null || (generation > 0 && generation < cluster.generation())) {
            return CompletableFuture.completedFuture(Decision.of(new Approval(server, List.of())));
        }
        ReportedMaster reported = new ReportedMaster(cluster, server);
        return complete(reported, reported.begin(), new ConcurrentHashMap<>()).thenCompose(result -> {
            if (result instanceof ReportedMaster.Accepted accepted) {
                return CompletableFuture.completedFuture(Decision.of(new Approval(server, accepted.warnings())));
            }
            ReportedMaster.Rejected rejected = (ReportedMaster.Rejected) result;
            return rejected.isFinal() || System.nanoTime() - endNanos >= 0
                    ? CompletableFuture.completedFuture(Decision.conflict(rejected.message()))
                    : new CompletableFuture<Boolean>()
                            .completeOnTimeout(true, ReportedMaster.PAUSE.toMillis(), TimeUnit.MILLISECONDS)
                            .thenComposeAsync(paused -> round(alias, server, generation, endNanos), executor);
        });
    }

    /** Gets the probes that the check asks for, until it has a result. */
    private CompletableFuture<ReportedMaster.Result> complete(
            ReportedMaster reported, ReportedMaster.Result result, Map<HostPort, Survey> found) {
        if (!(result instanceof ReportedMaster.NeedsProbes needed)) {
            return CompletableFuture.completedFuture(result);
        }
        return CompletableFuture.allOf(needed.servers().stream()
                        .map(server -> surveys.of(reported.cluster().alias(), server)
                                .thenAccept(survey -> found.put(server, survey)))
                        .toArray(CompletableFuture<?>[]::new))
                .thenComposeAsync(
                        done -> complete(reported, reported.after(Collections.unmodifiableMap(found)), found),
                        executor);
    }

    private Optional<RegisteredCluster> monitored(String alias) {
        return state.get()
                .clusters()
                .named(alias)
                .filter(cluster -> cluster.monitoring().isPresent());
    }
}
