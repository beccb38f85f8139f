package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.daemon.admin.ClusterOptions;
import io.heliograph.daemon.admin.NameCheck;
import io.heliograph.daemon.health.Badge;
import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.NotCommitted;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.LossSummary;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.Candidates.Candidate;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.runtime.NamedServers;
import io.heliograph.failover.status.ReadTraffic;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.failover.topology.FormerMasters;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicaList;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The servers of monitored clusters: shows the nodes' probe results, and discovers servers. */
public record TopologyApi(LocalNode node, LiveController controller, Preflights preflights, HealthCollector collector) {

    @RequestSchema("discoverServers")
    record Discover(
            @Nullable String alias,
            @Nullable String kind,
            @Nullable List<HostPort> servers,
            @Nullable List<HostPort> monitored,
            @Nullable List<HostPort> allowed) {}

    @ResponseSchema("discoverServers")
    record Discovered(List<HostPort> notProbed, List<String> warnings, List<DiscoveredServer> servers) {}

    record DiscoveredServer(@JsonUnwrapped Finding finding, boolean applying, HostPort server) {}

    @ResponseSchema("Topology")
    record Topology(
            HostPort master,
            @Nullable LossSummary loss,
            boolean withdrawn,
            boolean blank,
            Severity severity,
            List<ProblemJson> problems,
            @JsonUnwrapped ClusterJson.Monitored monitored,
            Badge health,
            @Nullable String failover,
            @JsonInclude(Include.NON_NULL) @Nullable OperationJson lastOperation,
            List<Server> servers) {}

    record Server(
            HostPort server,
            boolean eligible,
            String blocker,
            boolean known,
            @Nullable Integer lagSeconds,
            Map<String, Probe> probes,
            @Nullable String dataCentre,
            @Nullable HostPort source,
            boolean receiving,
            @Nullable String version,
            @Nullable String position,
            @Nullable String semiSync,
            @Nullable String errantTransactions,
            String state,
            @Nullable Badge problem,
            boolean servesReads,
            String readBlocker) {}

    record Probe(@JsonUnwrapped Finding finding, long ageMillis, long sinceMillis) {}

    record Finding(String state, boolean writable, @Nullable HostPort source, boolean receiving, String note) {

        static Finding of(ProbeResult probe) {
            ProbeResult.State state = probe.isDown() ? ProbeResult.State.UNREACHABLE : probe.state();
            return new Finding(
                    state.name().toLowerCase(Locale.ROOT),
                    probe.writable(),
                    probe.source(),
                    probe.receiving(),
                    probe.note());
        }
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/clusters/{alias}/topology", this::show)
                .addSlow("POST", "/v1/discover", RouteAccess.ADMIN, this::discover);
    }

    /** Needs the role admin, because the node logs in to the named servers. */
    private CompletableFuture<ApiResponse> discover(ApiRequest request) {
        Discover body = Json.body(request.body(), Discover.class);
        Monitoring.Kind kind = HttpProblem.valid("", () -> ClusterOptions.parseKind(body.kind()));
        List<HostPort> from = Fields.orEmpty(body.servers());
        List<HostPort> monitored = Fields.orEmpty(body.monitored());
        for (HostPort server : from) {
            NameCheck.problemOf(server)
                    .filter(problem -> !monitored.contains(server))
                    .ifPresent(problem -> {
                        throw HttpProblem.badRequest(problem);
                    });
        }
        List<HostPort> allowed = Fields.orEmpty(body.allowed());
        if (!controller.kinds().contains(kind)) {
            throw HttpProblem.badRequest("node " + node.id() + " has no login for "
                    + kind.name().toLowerCase(Locale.ROOT) + ": see topology in its configuration");
        }
        List<HostPort> all =
                Stream.of(from, monitored, allowed).flatMap(List::stream).toList();
        NamedServers.Request named = controller.named().name(Objects.requireNonNullElse(body.alias(), ""), kind, all);
        return preflights
                .find(kind, from, monitored, allowed)
                .whenComplete((found, failure) -> named.close())
                .thenApply(found ->
                        ApiResponse.ok(new Discovered(found.notProbed(), found.warnings(), probed(found.servers()))));
    }

    static List<DiscoveredServer> probed(Map<HostPort, ProbeResult> probes) {
        List<DiscoveredServer> servers = new ArrayList<>();
        probes.forEach((server, probe) -> servers.add(new DiscoveredServer(
                Finding.of(probe),
                probe.server().sources().stream().anyMatch(ServerStatus.Source::isApplying),
                server)));
        return servers;
    }

    /** @throws HttpProblem 404 if the cluster is unknown, or not monitored */
    static Monitoring monitoring(LocalNode node, String alias) {
        return node.cluster(alias)
                .monitoring()
                .orElseThrow(() -> new HttpProblem(ProblemKind.UNKNOWN_CLUSTER, ClustersApi.notMonitored(alias)));
    }

    static ApiResponse notAvailable() {
        return ProblemKind.NOT_AVAILABLE.response("this node cannot reach a leader", NotCommitted.REFUSED);
    }

    private CompletableFuture<ApiResponse> show(ApiRequest request) {
        String alias = request.path("alias");
        Monitoring monitoring = monitoring(node, alias);
        RegisteredCluster cluster = node.cluster(alias);
        // nodes exchange neither variables nor relay log file positions, so the details come from this node's probes
        ClusterView own = Divergence.withErrantTransactions(cluster, controller.view(cluster));
        return controller.reportsOfAll(Set.of(alias)).thenApply(reports -> {
            Map<String, Map<HostPort, ProbeResult>> byNode = new LinkedHashMap<>();
            reports.forEach((member, report) ->
                    byNode.put(member.id(), report.clusters().getOrDefault(alias, Map.of())));
            ClusterReport shown = collector.report(cluster);
            List<Server> servers = new ArrayList<>();
            ClusterView merged = LiveController.merge(cluster, byNode.values());
            Candidates candidates = Candidates.forSwitchover(cluster, merged, System.currentTimeMillis());
            List<HostPort> listed = node.state()
                    .desired()
                    .replicaList(alias)
                    .map(ReplicaList::replicas)
                    .orElse(List.of());
            Map<HostPort, String> readBlockers = readBlockers(cluster, merged, listed);
            for (HostPort server : monitoring.servers()) {
                ProbeResult probe = merged.isSecondAddress(server)
                        ? ProbeResult.secondAddress(
                                Objects.requireNonNull(merged.secondAddresses().get(server)), false)
                        : merged.get(server);
                GtidSet errant = Divergence.knownErrant(server, cluster, own);
                ServerStatus status = own.get(server).server();
                servers.add(new Server(
                        server,
                        candidates.eligible().contains(server),
                        candidates.get(server).map(Candidate::blocker).orElse(""),
                        monitoring.lastReplicas().contains(server),
                        lagSeconds(server, byNode),
                        probesOf(server, byNode),
                        monitoring.placement().dataCentres().get(server),
                        probe.source(),
                        probe.receiving(),
                        status.settings().get("version"),
                        probe.isReachable() ? probe.server().position().toString() : null,
                        semiSync(status),
                        Objects.toString(errant, null),
                        stateOf(server, cluster, probe),
                        shown.problemOf(server).map(Badge::of).orElse(null),
                        listed.contains(server),
                        readBlockers.getOrDefault(server, "")));
            }
            return ApiResponse.ok(topology(cluster, shown, servers));
        });
    }

    /** Why each replica is missing from the published list; empty if the cluster publishes none. */
    private Map<HostPort, String> readBlockers(RegisteredCluster cluster, ClusterView view, List<HostPort> listed) {
        if (!cluster.publishesReplicas()) {
            return Map.of();
        }
        long now = System.currentTimeMillis();
        Map<HostPort, String> blockers = new HashMap<>();
        new ReadTraffic(cluster, view, now)
                .judge(
                        FormerMasters.draining(node.state(), cluster, now),
                        cluster.monitoring().orElseThrow().maxReplicaLagMillis())
                .forEach((server, finding) -> blockers.put(
                        server,
                        finding.problem().isEmpty() ? server + " " + ServerClauses.AWAITS_LISTING : finding.problem()));
        listed.forEach(blockers::remove);
        blockers.remove(cluster.master().address());
        return blockers;
    }

    private Topology topology(RegisteredCluster cluster, ClusterReport shown, List<Server> servers) {
        ClusterStatus status = Objects.requireNonNullElse(shown.status(), ClusterStatus.INITIAL);
        return new Topology(
                cluster.master().address(),
                LossSummary.ofLast(cluster, node.state().history()),
                cluster.isWithdrawn(),
                node.state().isBlank(cluster),
                shown.severity(),
                ProblemJson.listOf(shown),
                new ClusterJson(node, controller, collector)
                        .monitored(cluster, status, ReadinessJson.of(cluster, status.readiness())),
                shown.health(),
                shown.failover(),
                OperationJson.lastOf(cluster, node.state().history()),
                servers);
    }

    /** What a server does, in a few words. Only the cluster's problems say whether that is a fault. */
    private static String stateOf(HostPort server, RegisteredCluster cluster, ProbeResult probe) {
        boolean isMaster = server.equals(cluster.master().address());
        if (cluster.roles().isOutOfService(server) && !probe.writable()) {
            return cluster.roles().runningRebuild(server).isPresent() ? "rebuilding" : "incomplete";
        } else if (!isMaster && cluster.isInMaintenance(server, System.currentTimeMillis()) && !probe.writable()) {
            return probe.isReachable() ? "in maintenance" : "in maintenance, unreachable";
        } else if (probe.isSecondAddress()) {
            return "second address";
        }
        return switch (probe.state()) {
            case NOT_PROBED -> "not probed";
            case UNREACHABLE, REFUSING -> "unreachable";
            case OUT_OF_SERVICE -> "out of service";
            case FAILED, OTHER_IDENTITY -> "probe failed";
            case REACHABLE -> {
                if (probe.writable()) {
                    yield probe.server().blockedWrites() == null ? "writable" : "writes blocked";
                } else if (isMaster) {
                    yield "read-only";
                } else if (!probe.receiving()) {
                    yield "not receiving";
                }
                yield probe.server().sources().stream().allMatch(ServerStatus.Source::isApplying)
                        ? "replicating"
                        : "not applying";
            }
        };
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

    private static @Nullable Integer lagSeconds(HostPort server, Map<String, Map<HostPort, ProbeResult>> byNode) {
        return byNode.values().stream()
                .flatMap(report -> Stream.ofNullable(report.get(server)))
                .filter(ProbeResult::isReachable)
                .min(Comparator.comparingLong(ProbeResult::ageMillis))
                .map(at -> at.server().lagSeconds())
                .filter(seconds -> seconds >= 0)
                .orElse(null);
    }

    private static Map<String, Probe> probesOf(HostPort server, Map<String, Map<HostPort, ProbeResult>> byNode) {
        Map<String, Probe> seen = new LinkedHashMap<>();
        byNode.forEach((id, report) -> {
            ProbeResult probeResult = report.get(server);
            if (probeResult != null) {
                seen.put(id, new Probe(Finding.of(probeResult), probeResult.ageMillis(), probeResult.sinceMillis()));
            }
        });
        return seen;
    }
}
