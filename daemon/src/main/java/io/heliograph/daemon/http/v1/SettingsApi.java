package io.heliograph.daemon.http.v1;

import io.heliograph.command.Command;
import io.heliograph.daemon.admin.ClusterSetup;
import io.heliograph.daemon.admin.SettingsPatch;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sets clusters up: {@code cluster add}, {@code cluster configure} and {@code acknowledge}. {@link ClusterSetup} has
 * the rules.
 */
public record SettingsApi(
        LocalNode node,
        ClusterSetup setup,
        WriteService service,
        WriteHandler writes,
        ClusterJson json,
        DryRuns dryRuns) {

    @RequestSchema("addCluster")
    record AddCluster(
            HostPort master,
            boolean unresolvedOk,
            @Nullable String kind,
            @Nullable List<HostPort> servers,
            @Nullable Map<HostPort, @Nullable String> dataCentres,
            boolean force) {}

    @RequestSchema("acknowledge")
    record Acknowledge(@Nullable HostPort server, @Nullable HostPort stopped, boolean dryRun) {}

    public void addTo(Router router) {
        router.addSlow("PUT", "/v1/clusters/{alias}", RouteAccess.WRITE, this::add)
                .addSlow("PATCH", "/v1/clusters/{alias}", RouteAccess.ADMIN, this::configure)
                .addAsync("POST", "/v1/clusters/{alias}/acknowledge", this::acknowledge);
    }

    private CompletableFuture<ApiResponse> add(ApiRequest request) {
        String given = Fields.alias(request);
        AddCluster body = Json.body(request.body(), AddCluster.class);
        HostPort master = body.master();
        List<HostPort> servers = Fields.orEmpty(body.servers());
        if (servers.isEmpty()
                && (body.kind() != null
                        || (body.dataCentres() != null && !body.dataCentres().isEmpty()))) {
            throw HttpProblem.badRequest(
                    "a kind or a data centre applies only to a monitored cluster; name the replicas with --server");
        }
        if (!servers.isEmpty()) {
            requireAdmin(request, "naming servers");
        }
        if (!servers.isEmpty() || given.contains(":")) {
            node.catchUp();
        }
        String alias = service.aliasOf(given, master);
        ClustersApi.checkSpace(node, alias);
        SettingsPatch patch = servers.isEmpty()
                ? null
                : SettingsPatch.adding(
                        Stream.concat(Stream.of(master), servers.stream()).toList(),
                        body.kind(),
                        body.dataCentres(),
                        body.force());
        return write(request, alias, () -> {
            ClustersApi.checkOwnership(request, service, alias, master);
            return setup.add(alias, master, body.unresolvedOk(), patch);
        });
    }

    private CompletableFuture<ApiResponse> configure(ApiRequest request) {
        SettingsPatch patch = Json.body(request.body(), SettingsPatch.class);
        node.catchUp();
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        return write(request, cluster.alias(), () -> setup.apply(cluster, patch));
    }

    private CompletableFuture<ApiResponse> acknowledge(ApiRequest request) {
        Acknowledge body = Fields.optionalBody(request, Acknowledge.class);
        Optional<HostPort> stopped = Optional.ofNullable(body.stopped());
        if (stopped.isPresent()) {
            return declareStopped(request, body, stopped.get());
        }
        HostPort server = body.server();
        if (server != null) {
            requireAdmin(request, "accepting the data of a server");
        }
        String alias = request.path("alias");
        ClustersApi.requireMonitored(node, alias, server);
        Command command = new Command.Acknowledge(alias, server);
        if (!DryRuns.isRequested(request, body.dryRun())) {
            return write(request, alias, () -> service.append(command));
        } else if (server != null) {
            throw Fields.invalid("dryRun", "cannot be combined with server");
        }
        return CompletableFuture.completedFuture(dryRuns.ofCluster(alias, command));
    }

    /** Needs the role write, like a forced failover: a wrong declaration can lose no more. */
    private CompletableFuture<ApiResponse> declareStopped(ApiRequest request, Acknowledge body, HostPort server) {
        if (body.server() != null || body.dryRun()) {
            throw Fields.invalid("stopped", "cannot be combined with server or dryRun");
        }
        String alias = request.path("alias");
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, server);
        RegisteredCluster cluster = node.cluster(alias);
        if (server.equals(cluster.master().address())) {
            throw HttpProblem.conflict(server + " is the master; if it is dead, run heliograph failover " + alias);
        }
        if (setup.probe(alias, cluster.monitoring().orElseThrow().kind(), List.of(server)).stream()
                .anyMatch(result -> !result.isDown())) {
            throw HttpProblem.conflict(
                    server + " responds; to take it out of the semi-sync set, run heliograph maintenance " + server
                            + " --for 1h");
        }
        if (setup
                .probe(
                        alias,
                        cluster.monitoring().orElseThrow().kind(),
                        List.of(cluster.master().address()))
                .stream()
                .allMatch(ProbeResult::isDown)) {
            throw HttpProblem.conflict("the master does not respond, so " + server
                    + " cannot leave the semi-sync set: it may have the only copy of a write; start one of the two, or see heliograph cluster show "
                    + alias);
        }
        return write(request, alias, () -> service.append(new Command.DeclareStopped(alias, server)));
    }

    private CompletableFuture<ApiResponse> write(ApiRequest request, String alias, Supplier<WriteOutcome> write) {
        return writes.write(request, write).thenApply(response -> json.withCluster(response, alias));
    }

    /** Only an administrator decides where the nodes log in, and which server they trust. */
    static void requireAdmin(ApiRequest request, String action) {
        if (!request.isByAdmin()) {
            throw new HttpProblem(
                    ProblemKind.NOT_ALLOWED,
                    request.caller().name() + " has the role "
                            + request.caller().role().word() + "; " + action + " needs admin");
        }
    }
}
