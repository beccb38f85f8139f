package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.heliograph.command.Command;
import io.heliograph.command.Command.AbortReparent.Expected;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.Reparents;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.daemon.json.Range;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /v1/clusters/{alias}/abort}: ends a switchover, failover or rebuild, and reports the state in which that
 * leaves the servers.
 */
public record AbortApi(
        LocalNode node,
        LiveController controller,
        Preflights preflights,
        HealthCollector collector,
        WriteService service,
        WriteHandler writes,
        DryRuns dryRuns) {

    private static final Duration DIAGNOSIS_TIMEOUT = Duration.ofSeconds(4);

    @RequestSchema("abort")
    record Abort(
            boolean dryRun,
            @Range(min = 1) @Nullable Long expectedId,
            Reparent.@Nullable Phase expectedPhase,
            @Nullable HostPort server) {

        Abort {
            if ((expectedId == null) != (expectedPhase == null)) {
                throw new IllegalArgumentException("the fields expectedId and expectedPhase must be given together");
            } else if (server != null && expectedId != null) {
                throw new InvalidField("server", "cannot be combined with expectedId");
            }
        }

        @Nullable
        Expected expected() {
            return expectedId == null || expectedPhase == null ? null : new Expected(expectedId, expectedPhase);
        }
    }

    @ResponseSchema("Aborted")
    record Aborted(
            String alias,
            boolean aborted,
            HostPort master,
            boolean withdrawn,
            boolean blank,
            boolean cooldownBegan,
            @Nullable Instant cooldownUntil,
            List<ProblemJson> problems,
            List<TopologyApi.DiscoveredServer> servers,
            @JsonInclude(Include.NON_NULL) @Nullable OperationJson lastOperation) {}

    @ResponseSchema("AbortedRebuild")
    record AbortedRebuild(
            String alias,
            boolean aborted,
            HostPort server,
            @JsonInclude(Include.NON_NULL) @Nullable RebuildJson rebuild) {}

    public void addTo(Router router) {
        router.addSlow(
                "POST",
                "/v1/clusters/{alias}/abort",
                RouteAccess.WRITE,
                request -> CompletableFuture.completedFuture(abort(request)));
    }

    private ApiResponse abort(ApiRequest request) {
        String alias = request.path("alias");
        Abort body = Fields.optionalBody(request, Abort.class);
        Expected expected = body.expected();
        HostPort named = body.server();
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, named);
        HostPort recipient = named == null && expected == null
                ? HttpProblem.require(Reparents.rebuildToAbort(node.cluster(alias), System.currentTimeMillis()))
                        .orElse(null)
                : named;
        Command command = recipient == null
                ? service.abortCommand(alias, expected)
                : service.abortRebuildCommand(alias, recipient);
        if (DryRuns.isRequested(request, body.dryRun())) {
            return dryRuns.ofCluster(alias, command);
        }
        RegisteredCluster before = node.cluster(alias);
        WriteOutcome outcome = writes.commit(
                request, () -> service.append(command, request.caller().nameInHistory()));
        if (!(outcome instanceof WriteOutcome.Committed committed)) {
            return writes.render(outcome);
        }
        RegisteredCluster after = node.cluster(alias);
        if (recipient != null) {
            return ApiResponse.ok(
                    new AbortedRebuild(alias, committed.changed(), recipient, RebuildJson.lastOf(after, recipient)));
        }
        Reparent reparent = after.reparentOrNull();
        if (committed.changed() && reparent != null) {
            // a switchover rolls back
            ReparentApi.awaitPromotion(node, alias, reparent.id()).join();
            awaitDiagnosis(alias);
        }
        RegisteredCluster cluster = node.cluster(alias);
        Map<HostPort, ProbeResult> probes = probe(cluster);
        long cooldownUntil = after.restrictions().cooldownUntil();
        return ApiResponse.ok(new Aborted(
                alias,
                committed.changed(),
                cluster.master().address(),
                cluster.isWithdrawn(),
                node.state().isBlank(cluster),
                cooldownUntil > before.restrictions().cooldownUntil(),
                ClusterJson.deadline(cooldownUntil),
                ProblemJson.listOf(collector.report(cluster)),
                TopologyApi.probed(probes),
                OperationJson.lastOf(cluster, node.state().history())));
    }

    /** Empty if this node has no login. */
    private Map<HostPort, ProbeResult> probe(RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoringOrNull();
        return monitoring == null || !controller.kinds().contains(monitoring.kind())
                ? Map.of()
                : preflights
                        .find(monitoring.kind(), List.of(), monitoring.servers(), List.of())
                        .join()
                        .servers();
    }

    /**
     * Waits until the nodes have diagnosed the servers again, so that the advice is that of {@code heliograph status}.
     */
    private void awaitDiagnosis(String alias) {
        try {
            Polling.await(System.nanoTime() + DIAGNOSIS_TIMEOUT.toNanos(), 50, () -> isDiagnosed(alias))
                    .join();
        } catch (CompletionException e) {
            // the abort is committed, so a controller that does not reply must not turn it into an error
        }
    }

    /** Whether the status reflects the abort. It has {@link Condition#OPERATION_RUNNING} until the next diagnosis. */
    private boolean isDiagnosed(String alias) {
        return controller.refreshStatus(alias)
                && controller
                        .status(alias)
                        .filter(status -> status.has(Condition.OPERATION_RUNNING))
                        .isEmpty();
    }
}
