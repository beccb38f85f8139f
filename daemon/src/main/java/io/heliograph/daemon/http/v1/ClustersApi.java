package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.daemon.topology.Condition;
import io.heliograph.daemon.topology.Topology;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** {@code /v1/clusters} and {@code /v1/submit}: the masters of the clusters. */
public final class ClustersApi {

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
        router.add("GET", "/v1/clusters", node.read(request -> ApiResponse.list(clusters(request), this::describe)))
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
        HostPort server =
                request.query("server").map(text -> parseMaster("server", text)).orElse(null);
        return server == null
                ? node.machine().state().clusters().all()
                : node.machine().state().clusters().watched().stream()
                        .filter(cluster ->
                                cluster.watch().orElseThrow().servers().contains(server))
                        .toList();
    }

    private ApiResponse cluster(ApiRequest request) {
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        ObjectNode json = describe(cluster);
        cluster.watch().ifPresent(watch -> {
            json.put("kind", watch.kind().name().toLowerCase(Locale.ROOT));
            json.set(
                    "watched",
                    Json.array(watch.servers().stream().map(HostPort::toString).toList()));
        });
        return ApiResponse.json(200, json);
    }

    private ObjectNode describe(RegisteredCluster cluster) {
        ObjectNode json = Json.object();
        json.put("alias", cluster.alias());
        json.put("name", cluster.name().toString());
        json.put("master", cluster.master().address().toString());
        json.put("revision", cluster.revision().value());
        boolean isBlank = node.machine().state().isBlank(cluster);
        json.put("blank", isBlank);
        TopologyApi.describe(topology.monitor(), cluster.alias(), json);
        if (isBlank) {
            json.put("severity", Condition.Severity.CRITICAL.text());
        }
        node.addAge(json);
        ArrayNode entries = json.putArray("entries");
        node.machine().state().desired().get(cluster.head()).ifPresent(set -> set.entries()
                .forEach(entry -> entries.add(WriteHandler.entry(entry))));
        ObjectNode stores = json.putObject("delivered").putObject(node.id());
        node.delivery().delivered(Map.of(cluster.head(), cluster.revision())).forEach(stores::put);
        return json;
    }

    private static String checkAlias(ApiRequest request) {
        String alias = request.path("alias");
        return HttpProblem.valid("", () -> {
            Command.checkAlias(alias);
            return alias;
        });
    }

    static HostPort parseMaster(String field, String text) {
        return HttpProblem.valid("the field " + field + ": ", () -> HostPort.parse(text));
    }

    private CompletableFuture<ApiResponse> putCluster(ApiRequest request) {
        String alias = checkAlias(request);
        ObjectNode body = Json.body(request.body(), List.of("master", "unresolvedOk", "generation", "force"));
        boolean unresolvedOk = Json.flag(body, "unresolvedOk");
        long generation = generation(body);
        HostPort master = parseMaster("master", Json.requiredText(body, "master"));
        checkWritable(alias, master, generation > 0 || Json.flag(body, "force"));
        checkSpace(alias);
        return writes.write(
                request,
                () -> service.set(
                        alias,
                        master,
                        unresolvedOk,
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

    /** The optional field {@code generation}; 0 if it is absent. */
    static long generation(ObjectNode body) {
        JsonNode value = body.path("generation");
        if (value.isMissingNode() || value.isNull()) {
            return 0;
        }
        if (!value.canConvertToExactIntegral() || !value.canConvertToLong() || value.longValue() < 1) {
            throw new HttpProblem(
                    ProblemKind.BAD_REQUEST, "the field generation should be a number from 1 to " + Long.MAX_VALUE);
        }
        return value.longValue();
    }

    private CompletableFuture<ApiResponse> failover(ApiRequest request) {
        String alias = checkAlias(request);
        ObjectNode body =
                Json.body(request.body(), List.of("master", "register", "expected", "generation", "reason", "force"));
        long generation = generation(body);
        HostPort master = parseMaster("master", Json.requiredText(body, "master"));
        checkWritable(alias, master, generation > 0 || Json.flag(body, "force"));
        boolean register = Json.flag(body, "register");
        Optional<HostPort> expected = Json.text(body, "expected").map(text -> parseMaster("expected", text));
        String reason = Json.text(body, "reason").orElse("");
        if (register) {
            checkSpace(alias);
        }
        if (reason.length() > Command.MAX_REASON) {
            throw new HttpProblem(
                    ProblemKind.BAD_REQUEST, "the field reason has more than " + Command.MAX_REASON + " characters");
        }
        return writes.write(
                request,
                () -> service.failover(
                        alias,
                        master,
                        register,
                        expected.orElse(null),
                        generation,
                        reason,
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
