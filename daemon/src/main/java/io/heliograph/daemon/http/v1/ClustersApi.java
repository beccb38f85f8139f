package io.heliograph.daemon.http.v1;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.Command;
import io.heliograph.command.Watch;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RequestBodies.Max;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.daemon.topology.Condition.Severity;
import io.heliograph.daemon.topology.Topology;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code /v1/clusters} and {@code /v1/submit}: the masters of the clusters. */
public final class ClustersApi {

    private record SetMaster(HostPort master, boolean unresolvedOk, @Nullable Long generation, boolean force) {}

    private record ChangeMaster(
            HostPort master,
            boolean register,
            @Nullable HostPort expected,
            @Nullable Long generation,
            @Max(Command.MAX_REASON) @Nullable String reason,
            boolean force) {}

    /**
     * @param condition null if the cluster is not watched
     * @param severity only for a cluster with empty keys and no condition
     * @param delivered this node's id to store to whether it holds the cluster's keys
     * @param watch null in a list, and if the cluster is not watched
     */
    private record Cluster(
            String alias,
            HostPort name,
            HostPort master,
            Revision revision,
            boolean blank,
            @JsonUnwrapped @Nullable ClusterCondition condition,
            @JsonInclude(NON_NULL) @Nullable Severity severity,
            @JsonUnwrapped LocalNode.Age age,
            List<Entry> entries,
            Map<String, Map<String, Boolean>> delivered,
            @JsonUnwrapped @Nullable Watched watch) {}

    private record Watched(Watch.Kind kind, List<HostPort> watched) {}

    private final LocalNode node;
    private final WriteService service;
    private final WriteHandler writes;
    private final Topology topology;

    public ClustersApi(LocalNode node, WriteService service, WriteHandler writes, Topology topology) {
        this.node = node;
        this.service = service;
        this.writes = writes;
        this.topology = topology;
    }

    public void addTo(Router router) {
        router.add(
                        "GET",
                        "/v1/clusters",
                        node.read(request -> ApiResponse.list(clusters(request), each -> describe(each, null))))
                .add("GET", "/v1/clusters/{alias}", node.read(this::cluster))
                .addAsync("PUT", "/v1/clusters/{alias}", this::putCluster)
                .addAsync("DELETE", "/v1/clusters/{alias}", this::forgetCluster)
                .addAsync("POST", "/v1/clusters/{alias}/failover", this::failover)
                .addAsync("POST", "/v1/clusters/{alias}/submit", request -> {
                    String alias = checkAlias(request);
                    return writes.write(request, () -> service.submitAlias(alias));
                })
                .addAsync("POST", "/v1/submit", request -> writes.write(request, service::submitAll));
    }

    private Collection<RegisteredCluster> clusters(ApiRequest request) {
        HostPort server = request.query("server")
                .map(text -> HttpProblem.valid("the field server: ", () -> HostPort.parse(text)))
                .orElse(null);
        return server == null
                ? node.machine().state().clusters().all()
                : node.machine().state().clusters().watched().stream()
                        .filter(cluster ->
                                cluster.watch().orElseThrow().servers().contains(server))
                        .toList();
    }

    private ApiResponse cluster(ApiRequest request) {
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        Watched watched = cluster.watch()
                .map(watch -> new Watched(watch.kind(), watch.servers()))
                .orElse(null);
        return ApiResponse.json(200, describe(cluster, watched));
    }

    private Cluster describe(RegisteredCluster cluster, @Nullable Watched watched) {
        boolean isBlank = node.machine().state().isBlank(cluster);
        ClusterCondition condition = ClusterCondition.of(topology.monitor(), cluster.alias(), isBlank)
                .orElse(null);
        return new Cluster(
                cluster.alias(),
                cluster.name(),
                cluster.master().address(),
                cluster.revision(),
                isBlank,
                condition,
                isBlank && condition == null ? Severity.CRITICAL : null,
                node.age(),
                node.machine()
                        .state()
                        .desired()
                        .get(cluster.head())
                        .map(WriteSet::entries)
                        .orElse(List.of()),
                Map.of(node.id(), node.delivery().delivered(Map.of(cluster.head(), cluster.revision()))),
                watched);
    }

    private static String checkAlias(ApiRequest request) {
        String alias = request.path("alias");
        return HttpProblem.valid("", () -> {
            Command.checkAlias(alias);
            return alias;
        });
    }

    private CompletableFuture<ApiResponse> putCluster(ApiRequest request) {
        String alias = checkAlias(request);
        SetMaster body = request.body(SetMaster.class);
        long generation = Objects.requireNonNullElse(body.generation(), 0L);
        checkWritable(alias, body.master(), generation > 0 || body.force());
        checkSpace(alias);
        return writes.write(
                request,
                () -> service.set(
                        alias,
                        body.master(),
                        body.unresolvedOk(),
                        generation,
                        request.caller().nameInHistory()));
    }

    /**
     * Asks an observed server whether it accepts writes: publishing a replica that nobody has promoted would lead all applications to a
     * read-only server. One that does not say so is published.
     *
     * @param isForced also for a tool that counts its promotions
     */
    private void checkWritable(String alias, HostPort master, boolean isForced) {
        node.machine()
                .state()
                .clusters()
                .get(alias)
                .filter(cluster -> !isForced && !cluster.master().address().equals(master))
                .flatMap(RegisteredCluster::watch)
                .filter(watch -> watch.servers().contains(master)
                        && topology.observer().kinds().contains(watch.kind()))
                .flatMap(watch -> Optional.ofNullable(topology.observer()
                        .find(watch.kind(), List.of(), List.of(master), List.of())
                        .join()
                        .servers()
                        .get(master)))
                .filter(seen -> seen.isSeen() && !seen.writable())
                .ifPresent(seen -> {
                    throw new HttpProblem(
                            ProblemKind.CONFLICT,
                            master + " is read-only: to make it the master, run heliograph cluster switch " + alias
                                    + " --to " + master + "; to publish it all the same, add --force");
                });
    }

    /** Changes of known clusters are never rejected. */
    private void checkSpace(String alias) {
        if (node.machine().state().clusters().find(alias).isEmpty()) {
            EntriesApi.checkSpace(node, alias.length());
        }
    }

    private CompletableFuture<ApiResponse> failover(ApiRequest request) {
        String alias = checkAlias(request);
        ChangeMaster body = request.body(ChangeMaster.class);
        long generation = Objects.requireNonNullElse(body.generation(), 0L);
        checkWritable(alias, body.master(), generation > 0 || body.force());
        if (body.register()) {
            checkSpace(alias);
        }
        return writes.write(
                request,
                () -> service.failover(
                        alias,
                        body.master(),
                        body.register(),
                        body.expected(),
                        generation,
                        Objects.requireNonNullElse(body.reason(), ""),
                        request.caller().nameInHistory()));
    }

    private CompletableFuture<ApiResponse> forgetCluster(ApiRequest request) {
        String alias = checkAlias(request);
        String deleteKeys = request.query("deleteKeys").orElse("false");
        return switch (deleteKeys) {
            case "true" -> writes.write(request, () -> service.delete(alias));
            case "false" -> writes.write(request, () -> service.forget(alias));
            default -> throw new HttpProblem(
                    ProblemKind.BAD_REQUEST,
                    "the parameter deleteKeys must be true or false, not '" + deleteKeys + "'");
        };
    }
}
