package io.heliograph.daemon.http.v1;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.ClusterSetup;
import io.heliograph.daemon.admin.SettingsPatch;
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
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sets clusters up: {@code cluster add} and {@code cluster configure}. {@link ClusterSetup} has
 * the rules.
 */
public record SettingsApi(
        LocalNode node, ClusterSetup setup, WriteService service, WriteHandler writes, ClusterJson json) {

    @RequestSchema("addCluster")
    record AddCluster(
            HostPort master,
            boolean unresolvedOk,
            @Nullable String kind,
            @Nullable List<HostPort> servers,
            @Nullable Map<HostPort, @Nullable String> dataCentres,
            boolean force) {}

    public void addTo(Router router) {
        router.addSlow("PUT", "/v1/clusters/{alias}", RouteAccess.WRITE, this::add)
                .addSlow("PATCH", "/v1/clusters/{alias}", RouteAccess.WRITE, this::configure);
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
        Capacity.OF_THIS_NODE.checkCluster(
                node.state(),
                alias,
                servers.isEmpty()
                        ? servers
                        : Stream.concat(Stream.of(master), servers.stream()).toList());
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
        Capacity.OF_THIS_NODE.checkCluster(node.state(), cluster.alias(), patch.added());
        if (request.isByAdmin()) {
            return write(request, cluster.alias(), () -> setup.apply(cluster, patch));
        }
        Placement ranges = cluster.monitoring().map(Monitoring::placement).orElse(Placement.NONE);
        if (ranges.admitted().isEmpty() || !patch.staysWithin(ranges)) {
            requireAdmin(request, "any change but adding and removing servers within an admitted range");
        }
        return write(request, cluster.alias(), () -> setup.applyWithinRanges(cluster, patch));
    }

    private CompletableFuture<ApiResponse> write(ApiRequest request, String alias, Supplier<WriteOutcome> write) {
        return writes.write(request, write).thenApply(response -> json.withCluster(response, alias));
    }

    /** Only an administrator decides where the nodes log in. */
    static void requireAdmin(ApiRequest request, String action) {
        if (!request.isByAdmin()) {
            throw new HttpProblem(
                    ProblemKind.NOT_ALLOWED,
                    request.caller().name() + " has the role "
                            + request.caller().role().word() + "; " + action + " needs admin");
        }
    }
}
