package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.heliograph.command.Command;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.Pauses;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Pauses and resumes automatic failover, for all clusters or for one, and puts servers into maintenance. Each of these
 * expires. Also ends a cooldown.
 */
public record PausesApi(LocalNode node, WriteService service, WriteHandler writes, ClusterJson json, DryRuns dryRuns) {

    private static final Duration EXCLUSION_TIMEOUT = Duration.ofSeconds(5);

    @RequestSchema("pauseCluster")
    record Pause(@JsonProperty("for") String duration, @Nullable String reason, boolean dryRun) {}

    @ResponseSchema(value = "Written", isPart = true)
    record PausedAll(@Nullable Instant pausedUntil) {}

    @RequestSchema("acknowledge")
    record Acknowledge(boolean dryRun) {}

    public void addTo(Router router) {
        String pause = "/v1/clusters/{alias}/pause";
        String maintenance = "/v1/clusters/{alias}/maintenance/{server}";

        router.addAsync("PUT", "/v1/pause", request -> {
                    Pause body = Json.body(request.body(), Pause.class);
                    return pauseAll(request, duration(body.duration()), Fields.reason(body.reason()), body.dryRun());
                })
                .addWithDryRun("DELETE", "/v1/pause", request -> pauseAll(request, Duration.ZERO, "", false))
                .addAsync("POST", "/v1/clusters/{alias}/acknowledge", this::acknowledge)
                .addAsync("PUT", pause, request -> {
                    Pause body = Json.body(request.body(), Pause.class);
                    return pause(request, null, duration(body.duration()), Fields.reason(body.reason()), body.dryRun());
                })
                .addWithDryRun("DELETE", pause, request -> pause(request, null, Duration.ZERO, "", false))
                .addAsync("PUT", maintenance, request -> {
                    Pause body = Json.body(request.body(), Pause.class);
                    return pause(
                            request,
                            server(request),
                            duration(body.duration()),
                            Fields.reason(body.reason()),
                            body.dryRun());
                })
                .addWithDryRun(
                        "DELETE", maintenance, request -> pause(request, server(request), Duration.ZERO, "", false));
    }

    private CompletableFuture<ApiResponse> acknowledge(ApiRequest request) {
        Acknowledge body = Fields.optionalBody(request, Acknowledge.class);
        String alias = request.path("alias");

        if (DryRuns.isRequested(request, body.dryRun())) {
            return CompletableFuture.completedFuture(dryRuns.ofCluster(alias, new Command.Acknowledge(alias, null)));
        }
        return writes.write(request, () -> service.catchUp()
                        .orElseGet(() -> Pauses.endCooldown(service, node.cluster(alias))))
                .thenApply(response -> json.withCluster(response, alias));
    }

    private CompletableFuture<ApiResponse> pauseAll(
            ApiRequest request, Duration time, String reason, boolean dryRunField) {
        Command.Pause command = service.pauseCommand("", null, time, reason);
        if (DryRuns.isRequested(request, dryRunField)) {
            return CompletableFuture.completedFuture(dryRuns.ofGroup(command));
        }
        return writes.write(
                        request,
                        () -> Pauses.commit(
                                service, node::state, command, request.caller().nameInHistory()))
                .thenApply(response -> response.withFields(
                        new PausedAll(ClusterJson.deadline(node.state().pausedUntil()))));
    }

    private CompletableFuture<ApiResponse> pause(
            ApiRequest request, @Nullable HostPort server, Duration time, String reason, boolean dryRunField) {
        String alias = request.path("alias");
        Command.Pause command = service.pauseCommand(alias, server, time, reason);
        ClustersApi.requireMonitored(node, alias, server);
        if (DryRuns.isRequested(request, dryRunField)) {
            return CompletableFuture.completedFuture(dryRuns.ofCluster(alias, command));
        }
        return writes.write(
                        request,
                        () -> Pauses.commit(
                                service, node::state, command, request.caller().nameInHistory()))
                .thenCompose(response ->
                        awaitExclusion(node, alias, server).thenApply(done -> json.withCluster(response, alias)));
    }

    /**
     * Lets a script stop a semi-sync replica right after its maintenance begins. After the timeout, the readiness warns
     * instead.
     *
     * @param server null for the pause of a cluster, which does not wait
     * @return completes when the server has left the semi-sync set or has to stay in it, or after five seconds
     */
    public static CompletableFuture<Boolean> awaitExclusion(LocalNode node, String alias, @Nullable HostPort server) {
        long end = System.nanoTime() + EXCLUSION_TIMEOUT.toNanos();
        return Polling.await(
                end,
                50,
                () -> server == null
                        || node.state()
                                .clusters()
                                .get(alias)
                                .filter(cluster -> Pauses.awaitsExclusion(cluster, server))
                                .isEmpty());
    }

    private static HostPort server(ApiRequest request) {
        return Fields.address("server", request.path("server"));
    }

    private static Duration duration(String text) {
        return Fields.valid("for", " ", () -> Pauses.parseDuration(text));
    }
}
