package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.auth.Caller;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.ClusterSetup;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code /v1/clusters} and {@code /v1/submit}: lists, renames and removes clusters, and publishes them again. */
public record ClustersApi(
        LocalNode node,
        WriteService service,
        WriteHandler writes,
        ClusterJson json,
        ClusterRename renames,
        ClusterSetup setup) {

    @RequestSchema("renameCluster")
    record Rename(String alias) {}

    @ResponseSchema("WaitingCluster")
    record WaitingCluster(
            String alias, boolean waiting, @JsonUnwrapped LocalNode.Age age) {}

    public void addTo(Router router) {
        router.add("GET", "/v1/clusters", node.read(this::list))
                .add("GET", "/v1/clusters/{alias}", node.read(this::get))
                .addAsync("DELETE", "/v1/clusters/{alias}", this::remove)
                .addAsync("POST", "/v1/clusters/{alias}/rename", this::rename)
                .addAsync("POST", "/v1/clusters/{alias}/submit", request -> {
                    String alias = Fields.alias(request);
                    return writes.write(request, () -> service.submitAlias(alias));
                })
                .addAsync("POST", "/v1/submit", request -> writes.write(request, service::submitAll));
    }

    private ApiResponse list(ApiRequest request) {
        LocalNode.Age age = node.age();
        Stream<WaitingCluster> waiting =
                request.query("waiting").orElse("false").equals("true")
                        ? node.state().clusters().waiting().stream().map(alias -> new WaitingCluster(alias, true, age))
                        : Stream.of();
        return ApiResponse.list(Stream.concat(clusters(request).map(cluster -> json.listed(cluster, age)), waiting));
    }

    private ApiResponse get(ApiRequest request) {
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        return ApiResponse.ok(
                json.of(cluster, OperationJson.lastOf(cluster, node.state().history())));
    }

    private Stream<RegisteredCluster> clusters(ApiRequest request) {
        ClusterRegistry clusters = node.state().clusters();
        return request.query("server")
                .map(text -> clusters.monitoring(Fields.address("server", text)))
                .orElseGet(() -> clusters.all().stream());
    }

    /**
     * @param server must be one of the cluster's servers; null for no such check
     * @throws HttpProblem 404 for an unknown cluster, 409 if the cluster or the server is not monitored
     */
    static void requireMonitored(LocalNode node, String alias, @Nullable HostPort server) {
        Monitoring monitoring =
                node.cluster(alias).monitoring().orElseThrow(() -> HttpProblem.conflict(notMonitored(alias)));
        if (server != null && !monitoring.servers().contains(server)) {
            throw HttpProblem.conflict(server + " is not a monitored server of " + alias);
        }
    }

    /**
     * Keeps a limited token from naming a server of another cluster as the master of its own. Blocks while host names
     * are resolved.
     *
     * @throws HttpProblem 403 if the server belongs to a cluster that the caller may not change, and not to this one
     */
    static void checkOwnership(ApiRequest request, WriteService service, String alias, HostPort server) {
        Caller caller = request.caller();
        if (!caller.clusters().isEmpty()) {
            service.findOtherOwner(alias, server, other -> !caller.mayChange(other))
                    .ifPresent(other -> {
                        throw HttpProblem.outsideClusters(caller, ", and " + server + " is a server of " + other);
                    });
        }
    }

    static String notMonitored(String alias) {
        return "the cluster '" + alias
                + "' is not monitored; name its master and its replicas with heliograph cluster configure " + alias
                + " --server";
    }

    private CompletableFuture<ApiResponse> rename(ApiRequest request) {
        String alias = Fields.alias(request);
        String to = Json.body(request.body(), Rename.class).alias();
        Fields.valid("alias", ": ", () -> {
            Command.checkAlias(to);
            return to;
        });
        // the router has checked only the current alias against the clusters of the token
        if (!request.caller().mayChange(to)) {
            throw HttpProblem.outsideClusters(request.caller(), ", not " + to);
        }
        return writes.write(request, () -> {
            WriteOutcome outcome = renames.run(request, () -> alias, to);
            return outcome instanceof WriteOutcome.Committed done
                            && node.state().level() < FormatLevel.FORMER_ALIASES
                    ? done.with(List.of("the keys of " + alias
                            + " no longer follow the master, because the group has format level 1"))
                    : outcome;
        });
    }

    private CompletableFuture<ApiResponse> remove(ApiRequest request) {
        String alias = Fields.alias(request);
        boolean deletesKeys = Fields.queryFlag(request, "deleteKeys");
        return writes.write(request, () -> setup.remove(alias, deletesKeys));
    }
}
