package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.control.Controller;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.plan.Candidates.Candidate;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.ha.runtime.NamedServers;
import io.heliograph.daemon.ha.topology.Divergence;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.v1.OverviewApi.Verdict;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers of monitored clusters: shows the nodes' probe results, discovers servers, and verifies promotions by
 * other tools.
 */
public record TopologyApi(LocalNode node, LiveController controller, WriteService service, WriteHandler writes) {

    /** A hook gets its response this long before its report expires, so that the condition still refers to it. */
    private static final Duration HOOK_MARGIN = Duration.ofMillis(500);

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/clusters/{alias}/topology", this::show)
                .addAsync("POST", "/v1/clusters/{alias}/promotion", this::reportPromotion)
                .addSlow("POST", "/v1/discover", RouteAccess.ADMIN, this::discover);
    }

    /** Needs the role admin, because the node logs in to the named servers. */
    private CompletableFuture<ApiResponse> discover(ApiRequest request) {
        ObjectNode body = Json.body(request.body(), List.of("alias", "kind", "servers", "monitored", "allowed"));
        Monitoring.Kind kind = Fields.kind(body).orElse(Monitoring.Kind.MYSQL);
        List<HostPort> from = Fields.addresses(body, "servers").orElse(List.of());
        List<HostPort> monitored = Fields.addresses(body, "monitored").orElse(List.of());
        List<HostPort> allowed = Fields.addresses(body, "allowed").orElse(List.of());
        if (!controller.kinds().contains(kind)) {
            throw HttpProblem.badRequest("node " + node.id() + " has no login for "
                    + kind.name().toLowerCase(Locale.ROOT) + ": see topology in its configuration");
        }
        List<HostPort> all =
                Stream.of(from, monitored, allowed).flatMap(List::stream).toList();
        NamedServers.Request named =
                controller.named().name(Json.text(body, "alias").orElse(""), kind, all);
        return controller
                .find(kind, from, monitored, allowed)
                .whenComplete((found, failure) -> named.close())
                .thenApply(found -> {
                    ObjectNode json = Json.object();
                    json.set("notProbed", ClusterJson.addresses(found.notProbed()));
                    json.set("warnings", Json.array(found.warnings()));
                    json.set("servers", probed(found.servers()));
                    return ApiResponse.ok(json);
                });
    }

    /** Renders fresh probes as a list of the schema {@code DiscoveredServer}. */
    static ArrayNode probed(Map<HostPort, ProbeResult> probes) {
        ArrayNode servers = Json.array();
        probes.forEach((server, probe) -> servers.add(json(probe)
                .remove(List.of("ageMillis", "sinceMillis"))
                .put("applying", probe.server().sources().stream().anyMatch(ServerStatus.Source::isApplying))
                .put("server", server.toString())));
        return servers;
    }

    private Monitoring monitored(String alias) {
        return node.cluster(alias)
                .monitoring()
                .orElseThrow(() -> new HttpProblem(ProblemKind.UNKNOWN_CLUSTER, ClustersApi.notMonitored(alias)));
    }

    /** For hooks: responds when the nodes have published the named master, or with the reason why not. */
    private CompletableFuture<ApiResponse> reportPromotion(ApiRequest request) {
        ObjectNode body = Json.body(request.body(), List.of("master", "register", "generation"));
        HostPort master = Fields.address("master", Json.requiredText(body, "master"));
        // a node that is cut off, or has just started, knows neither which clusters are monitored nor their masters
        if (!node.tryCatchUp()) {
            return CompletableFuture.completedFuture(notAvailable());
        }
        String alias = service.aliasOf(request.path("alias"), master);
        Monitoring monitoring = monitored(alias);
        ClustersApi.checkOwnership(request, service, alias, master);
        long generation = Fields.generation(body);
        if (!controller.kinds().contains(monitoring.kind())) {
            throw new HttpProblem(
                    ProblemKind.UNKNOWN_CLUSTER,
                    "node " + node.id() + " has no login to monitor '" + alias
                            + "': see topology in its configuration");
        }
        long end =
                System.nanoTime() + Controller.HOOK_VALIDITY.minus(HOOK_MARGIN).toNanos();
        controller.reportPromotion(alias, master);
        return Polling.await(end, 50, () -> isSettled(alias, master, generation))
                .thenApplyAsync(published -> published
                        // records the generation, and republishes changed IP addresses
                        ? writes.write(request, () -> confirm(request, alias, master, generation))
                                .join()
                        : node.log().status().hasQuorum()
                                ? ProblemKind.NOT_PUBLISHED.response(controller
                                        .status(alias)
                                        .map(ClusterStatus::verdict)
                                        .orElse("the cluster is no longer monitored"))
                                : notAvailable());
    }

    static ApiResponse notAvailable() {
        return ProblemKind.NOT_AVAILABLE.response(
                "this node cannot reach a leader", Json.object().put("outcome", "refused"));
    }

    /** Never changes the master: the write is rejected if another server was published in the meantime. */
    private WriteOutcome confirm(ApiRequest request, String alias, HostPort named, long generation) {
        HostPort master = controller.canonical(alias, named);
        return service.publish(
                alias, master, false, master, generation, "", request.caller().nameInHistory());
    }

    /** Whether the named master is published, or the generation is out of date. */
    private boolean isSettled(String alias, HostPort master, long generation) {
        RegisteredCluster cluster = node.cluster(alias);
        boolean isPublished = cluster.master().address().equals(controller.canonical(alias, master))
                && !node.state().isBlank(cluster)
                && controller
                        .status(alias)
                        .filter(status ->
                                status.has(Condition.IDENTITY_CHANGED) || status.has(Condition.MISSING_TRANSACTIONS))
                        .isEmpty();
        return isPublished || (generation > 0 && generation < cluster.generation());
    }

    private CompletableFuture<ApiResponse> show(ApiRequest request) {
        String alias = request.path("alias");
        Monitoring monitoring = monitored(alias);
        RegisteredCluster cluster = node.cluster(alias);
        // nodes exchange neither variables nor relay log positions, so the details come from this node's probes
        ClusterView own = Divergence.withErrantTransactions(cluster, controller.view(cluster));
        return controller.reportsOfAll(Set.of(alias)).thenApply(reports -> {
            ObjectNode json = Json.object();
            json.put("master", cluster.master().address().toString());
            Headline.Cluster shown = Headline.Cluster.of(cluster, node, controller);
            new ClusterJson(node, controller).addState(cluster, shown.status(), json);
            json.set("health", OverviewApi.health(shown).json());
            json.set("failover", OverviewApi.failover(shown).json());
            ClusterJson.addOperation(cluster, json);
            Map<String, Map<HostPort, ProbeResult>> byNode = new LinkedHashMap<>();
            reports.forEach((member, report) ->
                    byNode.put(member.id(), report.clusters().getOrDefault(alias, Map.of())));
            ArrayNode servers = json.putArray("servers");
            ClusterView merged = LiveController.merge(cluster, byNode.values());
            Candidates candidates = Candidates.forSwitchover(cluster, merged, System.currentTimeMillis());
            for (HostPort server : monitoring.servers()) {
                ProbeResult probe = merged.isSecondAddress(server)
                        ? ProbeResult.secondAddress(
                                Objects.requireNonNull(merged.secondAddresses().get(server)), false)
                        : merged.get(server);
                GtidSet errant = errant(server, cluster, own);
                ServerStatus status = own.get(server).server();
                servers.add(describe(server, cluster, candidates, byNode)
                        .put("dataCentre", monitoring.placement().dataCentres().get(server))
                        .put("source", Objects.toString(probe.source(), null))
                        .put("receiving", probe.receiving())
                        .put("version", status.settings().get("version"))
                        .put(
                                "position",
                                probe.isReachable() ? probe.server().position().toString() : null)
                        .put("semiSync", semiSync(status))
                        .put("errantTransactions", Objects.toString(errant, null))
                        .set(
                                "health",
                                health(server, cluster, probe, candidates, errant)
                                        .json()));
            }
            return ApiResponse.ok(json);
        });
    }

    /** Null if they cannot be determined, and for the master. */
    private static @Nullable GtidSet errant(HostPort server, RegisteredCluster cluster, ClusterView view) {
        ProbeResult probe = view.get(server);
        if (server.equals(cluster.master().address())
                || !probe.isReachable()
                || cluster.monitoring().orElseThrow().kind() != Monitoring.Kind.MYSQL) {
            return null;
        }
        Divergence divergence = Divergence.of(cluster, view);
        // during a reparent, the new master's last probe can predate the old master's last transactions
        boolean isKnown = probe.source() != null || (divergence.hasLiveMaster() && !cluster.isReparenting());
        return isKnown ? divergence.extraOn(server) : null;
    }

    /** Null if the variables are unknown. */
    private static @Nullable String semiSync(ServerStatus status) {
        if (!status.settings().containsKey("version")) {
            return null;
        } else if (status.isSemiSyncMaster()) {
            return "waits for " + status.requiredAcks() + (status.requiredAcks() == 1 ? " ACK" : " ACKs");
        }
        return status.isSemiSyncReplica() && !status.sources().isEmpty() ? "sends ACKs" : "off";
    }

    private static Verdict health(
            HostPort server,
            RegisteredCluster cluster,
            ProbeResult probe,
            Candidates candidates,
            @Nullable GtidSet errant) {
        boolean isMaster = server.equals(cluster.master().address());
        Condition condition = errant == null || errant.isEmpty()
                ? candidates.get(server).map(Candidate::condition).orElse(Condition.NONE)
                : Condition.ERRANT_TRANSACTIONS;
        if (cluster.roles().isOutOfService(server) && !probe.writable()) {
            return new Verdict(
                    Severity.WARNING, cluster.roles().runningRebuild(server).isPresent() ? "rebuilding" : "incomplete");
        } else if (!isMaster && cluster.isInMaintenance(server, System.currentTimeMillis()) && !probe.writable()) {
            return new Verdict(null, probe.isReachable() ? "in maintenance" : "in maintenance, unreachable");
        } else if (probe.isSecondAddress()) {
            return new Verdict(null, "second address");
        }
        Severity fault = isMaster ? Severity.CRITICAL : Severity.WARNING;
        return switch (probe.state()) {
            case NOT_PROBED -> new Verdict(null, "not probed");
            case UNREACHABLE, REFUSING -> new Verdict(fault, "unreachable");
            case OUT_OF_SERVICE -> new Verdict(Severity.WARNING, "out of service");
            case FAILED, OTHER_IDENTITY -> new Verdict(Severity.WARNING, "probe failed");
            case REACHABLE -> {
                if (isMaster) {
                    yield !probe.writable()
                            ? new Verdict(fault, "read-only")
                            : probe.server().blockedWrites() == null
                                    ? new Verdict(Severity.OK, "writable")
                                    : new Verdict(fault, "writes blocked");
                } else if (probe.writable()) {
                    yield new Verdict(probe.source() == null ? Severity.CRITICAL : Severity.WARNING, "writable");
                } else if (condition != Condition.NONE) {
                    yield new Verdict(condition.severity(), condition.text());
                }
                yield probe.receiving() ? new Verdict(Severity.OK, "replicating") : new Verdict(fault, "not receiving");
            }
        };
    }

    private static ObjectNode describe(
            HostPort server,
            RegisteredCluster cluster,
            Candidates candidates,
            Map<String, Map<HostPort, ProbeResult>> byNode) {
        ObjectNode json = Json.object().put("server", server.toString());
        json.put("eligible", candidates.eligible().contains(server));
        json.put("blocker", candidates.get(server).map(Candidate::blocker).orElse(""));
        json.put("known", cluster.monitoring().orElseThrow().lastReplicas().contains(server));
        Integer lag = byNode.values().stream()
                .flatMap(report -> Stream.ofNullable(report.get(server)))
                .filter(ProbeResult::isReachable)
                .min(Comparator.comparingLong(ProbeResult::ageMillis))
                .map(at -> at.server().lagSeconds())
                .filter(seconds -> seconds >= 0)
                .orElse(null);
        json.put("lagSeconds", lag);
        ObjectNode seen = json.putObject("probes");
        byNode.forEach((id, report) -> {
            ProbeResult probeResult = report.get(server);
            if (probeResult != null) {
                seen.set(id, json(probeResult));
            }
        });
        return json;
    }

    private static ObjectNode json(ProbeResult probeResult) {
        return Json.object()
                .put(
                        "state",
                        (probeResult.isDown() ? ProbeResult.State.UNREACHABLE : probeResult.state())
                                .name()
                                .toLowerCase(Locale.ROOT))
                .put("writable", probeResult.writable())
                .put("source", Objects.toString(probeResult.source(), null))
                .put("receiving", probeResult.receiving())
                .put("ageMillis", probeResult.ageMillis())
                .put("sinceMillis", probeResult.sinceMillis())
                .put("note", probeResult.note());
    }
}
