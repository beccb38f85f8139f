package io.heliograph.daemon.http.v1;

import io.heliograph.command.Command;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.admin.ClusterSetup;
import io.heliograph.daemon.ha.roles.UnsafeCheck;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The requests of {@code heliograph unsafe}, with which the operator overrules a safety check. */
public record UnsafeApi(
        LocalNode node, ClusterSetup setup, WriteService service, WriteHandler writes, ClusterJson json) {

    @RequestSchema("acceptData")
    record Target(HostPort server) {}

    @ResponseSchema(value = "Written", isPart = true)
    record Released(List<String> released) {}

    private record NoFields() {}

    /** Only an administrator decides which data the nodes trust. The other two lose no more than a forced failover. */
    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/unsafe/accept-data", RouteAccess.ADMIN, this::acceptData)
                .addSlow("POST", "/v1/clusters/{alias}/unsafe/declare-stopped", RouteAccess.WRITE, this::declareStopped)
                .addAsync("POST", "/v1/unsafe/release-failovers", this::releaseFailovers);
    }

    private CompletableFuture<ApiResponse> acceptData(ApiRequest request) {
        UnsafeCheck check = check(request);
        return commitIf(
                check.hasDataToAccept(),
                request,
                new Command.Acknowledge(check.cluster().alias(), check.server()));
    }

    private CompletableFuture<ApiResponse> declareStopped(ApiRequest request) {
        UnsafeCheck check = check(request);
        Optional<String> refusal = check.refusalOfDeclaration();
        if (refusal.isPresent()) {
            throw HttpProblem.conflict(refusal.get());
        }
        return commitIf(
                check.awaitsDeclaration(),
                request,
                new Command.DeclareStopped(check.cluster().alias(), check.server()));
    }

    private UnsafeCheck check(ApiRequest request) {
        HostPort server = Json.body(request.body(), Target.class).server();
        String alias = request.path("alias");
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, server);
        RegisteredCluster cluster = node.cluster(alias);
        Monitoring.Kind kind = cluster.monitoring().orElseThrow().kind();
        return new UnsafeCheck(cluster, server, each -> setup.probe(alias, kind, List.of(each)).stream()
                .findFirst());
    }

    private CompletableFuture<ApiResponse> commitIf(boolean isNeeded, ApiRequest request, Command command) {
        return writes.write(request, () -> isNeeded ? service.append(command) : WriteOutcome.Committed.UNCHANGED)
                .thenApply(response -> json.withCluster(response, request.path("alias")));
    }

    private CompletableFuture<ApiResponse> releaseFailovers(ApiRequest request) {
        if (!request.body().isBlank()) {
            Json.body(request.body(), NoFields.class);
        }
        List<String> held = json.controller().statuses().entrySet().stream()
                .filter(each -> each.getValue().awaitsFailoverLimit())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();

        return writes.write(
                        request, () -> service.append(new Command.ReleaseFailovers(held, System.currentTimeMillis())))
                .thenApply(response -> response.withFields(new Released(held)));
    }
}
