package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.heliograph.command.Command;
import io.heliograph.core.config.Suggestion;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.Pauses;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.Refused;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.fsm.StateMachine;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Pauses and resumes automatic failover, for all clusters or for one, and puts servers into maintenance. Each of these
 * expires. Also ends a cooldown.
 */
public record PausesApi(LocalNode node, WriteService service, WriteHandler writes, ClusterJson json, DryRuns dryRuns) {

    private static final Duration EXCLUSION_TIMEOUT = Duration.ofSeconds(5);

    @RequestSchema("pauseCluster")
    record Pause(
            @JsonProperty("for") String duration, @Nullable String reason, boolean dryRun) {}

    @RequestSchema("beginMaintenance")
    record Maintenance(
            @JsonProperty("for") String duration, @Nullable String reason, boolean force, boolean dryRun) {}

    @RequestSchema("beginDataCentreMaintenance")
    record DataCentreMaintenance(
            @JsonProperty("for") String duration, @Nullable String reason) {}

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
                .addAsync("PUT", maintenance, this::beginMaintenance)
                .addWithDryRun(
                        "DELETE", maintenance, request -> pause(request, server(request), Duration.ZERO, "", false))
                .addAsync("PUT", "/v1/maintenance/{dc}", request -> {
                    DataCentreMaintenance body = Json.body(request.body(), DataCentreMaintenance.class);
                    return maintainDataCentre(request, duration(body.duration()), Fields.reason(body.reason()));
                })
                .addAsync("DELETE", "/v1/maintenance/{dc}", request -> maintainDataCentre(request, Duration.ZERO, ""));
    }

    private CompletableFuture<ApiResponse> maintainDataCentre(ApiRequest request, Duration time, String reason) {
        String name = request.path("dc");
        node.catchUp();
        ReplicatedState state = node.state();
        Set<String> known = new TreeSet<>(state.dataCentreMaintenance().keySet());
        state.stores().all().forEach(store -> known.add(store.dataCentre()));
        state.clusters()
                .monitored()
                .forEach(cluster -> known.addAll(cluster.monitoring()
                        .orElseThrow()
                        .placement()
                        .dataCentres()
                        .values()));
        node.log().members().forEach(member -> known.add(dryRuns.controller().dataCentreOf(member.id())));
        if (!known.contains(name)) {
            throw HttpProblem.conflict("no node and no monitored server is in the data centre '" + name + "'"
                    + Suggestion.among(known, name));
        }
        Command.Pause terms = service.pauseCommand("", null, time, reason);
        return writes.write(
                request,
                () -> service.append(
                        new Command.MaintainDataCentre(name, terms.until(), terms.decidedAt(), reason),
                        request.caller().nameInHistory()));
    }

    private CompletableFuture<ApiResponse> beginMaintenance(ApiRequest request) {
        Maintenance body = Json.body(request.body(), Maintenance.class);
        HostPort server = server(request);
        Duration time = duration(body.duration());
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        String alias = cluster.alias();
        Command.Pause pause = service.pauseCommand(alias, server, time, Fields.reason(body.reason()));
        ClustersApi.requireMonitored(node, alias, server);
        if (DryRuns.isRequested(request, body.dryRun())) {
            return CompletableFuture.completedFuture(dryRuns.ofCluster(alias, pause));
        }
        if (body.force()) {
            return appendMaintenance(request, cluster, pause, pause);
        }
        LiveController controller = dryRuns.controller();
        return controller
                .probeNow(alias, server)
                .completeOnTimeout(controller.report(alias), 1, TimeUnit.SECONDS)
                .thenComposeAsync(
                        probes -> appendMaintenance(request, cluster, pause, Pauses.guarded(pause, cluster, probes)),
                        Thread::startVirtualThread);
    }

    private CompletableFuture<ApiResponse> appendMaintenance(
            ApiRequest request, RegisteredCluster cluster, Command.Pause pause, Command guarded) {
        String alias = cluster.alias();
        // at format level 1, this node decides alone
        boolean isDecidedHere = node.state().level() < Command.BeginMaintenance.LEVEL;
        if (isDecidedHere && StateMachine.dryRun(node.state(), alias, guarded).result() instanceof Refused refused) {
            throw HttpProblem.conflict(refused.message());
        }
        return writes.write(request, () -> {
                    WriteOutcome outcome = service.append(
                            isDecidedHere ? pause : guarded, request.caller().nameInHistory());
                    return outcome instanceof WriteOutcome.Committed done
                            ? done.with(Pauses.warnings(cluster, pause))
                            : outcome;
                })
                .thenCompose(response -> awaitExclusion(node, alias, pause.server())
                        .thenApply(done -> json.withCluster(response, alias)));
    }

    private CompletableFuture<ApiResponse> acknowledge(ApiRequest request) {
        Acknowledge body = Fields.optionalBody(request, Acknowledge.class);
        String alias = request.path("alias");

        if (DryRuns.isRequested(request, body.dryRun())) {
            return CompletableFuture.completedFuture(dryRuns.ofCluster(alias, new Command.Acknowledge(alias, null)));
        }
        return writes.write(
                        request,
                        () -> service.catchUp().orElseGet(() -> Pauses.endCooldown(service, node.cluster(alias))))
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
        String alias = node.cluster(request.path("alias")).alias();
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
