package io.heliograph.daemon.http.orchestrator;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.OrchestratorResponses;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.Candidates.Candidate;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.failover.topology.Divergence;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The database servers under {@code /api}, for monitoring tools and scripts written for orchestrator. Each node
 * responds from its own probes.
 */
public record OrchestratorInstancesApi(LocalNode node, LiveController controller) {

    /** How many clusters of a list share one question to the controller. */
    private static final int CLUSTERS_PER_QUERY = 100;

    /** orchestrator's analysis code for each condition of a master. */
    private static final Map<Condition, String> ANALYSES = Map.of(
            Condition.DEAD_MASTER, "DeadMaster",
            Condition.SPLIT_BRAIN, "DeadMaster",
            Condition.UNREACHABLE_MASTER, "UnreachableMaster",
            Condition.PROBE_FAILED, "UnreachableMaster",
            Condition.REPLICATION_STOPPED, "AllMasterReplicasNotReplicating",
            Condition.WRITES_BLOCKED, "LockedSemiSyncMaster");

    /** orchestrator's problem name for each condition of a replica. */
    private static final Map<Condition, String> PROBLEMS = Map.of(
            Condition.DEAD_REPLICA, "last_check_invalid",
            Condition.PROBE_FAILED, "last_check_invalid",
            Condition.REPLICATION_STOPPED, "not_replicating",
            Condition.REPLICA_LAGGING, "replication_lag",
            Condition.ERRANT_TRANSACTIONS, "errant_gtid");

    public void addTo(Router router) {
        router.add("GET", "/api/all-instances", request -> list((server, instance) -> true))
                .add("GET", "/api/search", request -> search(request.query("s").orElse("")))
                .add("GET", "/api/search/{hint}", request -> search(request.path("hint")))
                .add("GET", "/api/problems", request -> list((server, instance) -> hasProblem(instance)))
                .add(
                        "GET",
                        "/api/problems/{hint}",
                        request -> one(
                                request,
                                cluster ->
                                        ApiResponse.ok(instances(cluster, (server, instance) -> hasProblem(instance)))))
                .add("GET", "/api/downtimed", request -> list((server, instance) -> isDowntimed(instance)))
                .add(
                        "GET",
                        "/api/downtimed/{hint}",
                        request -> one(
                                request,
                                cluster -> ApiResponse.ok(
                                        instances(cluster, (server, instance) -> isDowntimed(instance)))))
                .add("GET", "/api/instance/{host}/{port}", this::instance)
                .add("GET", "/api/instance-replicas/{host}/{port}", this::replicas)
                .add("GET", "/api/cluster-osc-replicas/{hint}", request -> one(request, this::throttleReplicas))
                .add("GET", "/api/cluster-osc-slaves/{hint}", request -> one(request, this::throttleReplicas))
                .add("GET", "/api/replication-analysis", request -> analysis(""))
                .add("GET", "/api/replication-analysis/{hint}", request -> analysis(request.path("hint")))
                .add("GET", "/api/topology/{hint}", request -> one(request, this::draw));
    }

    private ApiResponse one(ApiRequest request, Function<RegisteredCluster, ApiResponse> response) {
        String hint = request.path("hint");
        return clusterOf(hint).map(response).orElseGet(() -> OrchestratorResponses.unknownCluster(hint));
    }

    private Optional<RegisteredCluster> clusterOf(String hint) {
        return node.state().clusters().findByServer(hint);
    }

    private ApiResponse list(BiPredicate<HostPort, ObjectNode> filter) {
        return ApiResponse.ok(Json.list(
                servers(node.state().clusters().all(), controller).flatMap(servers -> matching(servers, filter))));
    }

    private ApiResponse search(String text) {
        String wanted = text.toLowerCase(Locale.ROOT);
        return list((server, instance) -> (server + " "
                        + instance.path("SuggestedClusterAlias").asText())
                .toLowerCase(Locale.ROOT)
                .contains(wanted));
    }

    private static boolean isDowntimed(ObjectNode instance) {
        return instance.path("IsDowntimed").asBoolean();
    }

    private static boolean hasProblem(ObjectNode instance) {
        return !instance.path("Problems").isEmpty();
    }

    private ArrayNode instances(RegisteredCluster cluster, BiPredicate<HostPort, ObjectNode> filter) {
        return Json.array()
                .addAll(matching(servers(cluster, controller), filter).toList());
    }

    private static Stream<ObjectNode> matching(
            Map<HostPort, ObjectNode> servers, BiPredicate<HostPort, ObjectNode> filter) {
        return servers.entrySet().stream()
                .filter(each -> filter.test(each.getKey(), each.getValue()))
                .map(Map.Entry::getValue);
    }

    private ApiResponse instance(ApiRequest request) {
        String name = request.path("host") + ":" + request.path("port");
        return clusterOf(name)
                .flatMap(cluster -> servers(cluster, controller).entrySet().stream()
                        .filter(each -> each.getKey().toString().equals(name))
                        .map(each -> ApiResponse.ok(each.getValue()))
                        .findFirst())
                .orElseGet(() -> OrchestratorResponses.error("Cannot read instance: " + name));
    }

    private ApiResponse replicas(ApiRequest request) {
        String name = request.path("host") + ":" + request.path("port");
        return clusterOf(name)
                .map(cluster ->
                        ApiResponse.ok(instances(cluster, (server, instance) -> name.equals(sourceOf(instance)))))
                .orElseGet(() -> OrchestratorResponses.error("Cannot read instance: " + name));
    }

    /** The replicas whose lag an online schema change should watch. One that is stopped or delayed would halt it. */
    private ApiResponse throttleReplicas(RegisteredCluster cluster) {
        Map<HostPort, ProbeResult> probes =
                cluster.monitoring().isEmpty() ? Map.of() : controller.report(cluster.alias());
        return ApiResponse.ok(instances(
                cluster,
                (server, instance) -> !server.equals(cluster.master().address())
                        && instance.path("ReplicationIOThreadRuning").asBoolean()
                        && instance.path("ReplicationSQLThreadRuning").asBoolean()
                        && !isDowntimed(instance)
                        && !probes.getOrDefault(server, ProbeResult.NOT_PROBED)
                                .server()
                                .isDelayed()));
    }

    private static String sourceOf(ObjectNode instance) {
        return instance.at("/MasterKey/Hostname").asText() + ":"
                + instance.at("/MasterKey/Port").asText();
    }

    /** The servers of a cluster, the master first. An unmonitored cluster has only its master. */
    static SequencedMap<HostPort, ObjectNode> servers(RegisteredCluster cluster, LiveController controller) {
        return servers(List.of(cluster), controller).findFirst().orElseThrow();
    }

    /** The servers of each cluster. The stream is lazy, and may wait for the controller. */
    static Stream<SequencedMap<HostPort, ObjectNode>> servers(
            Collection<RegisteredCluster> clusters, LiveController controller) {
        return clusters.stream()
                .gather(Gatherers.windowFixed(CLUSTERS_PER_QUERY))
                .flatMap(some -> {
                    Map<String, Map<HostPort, ProbeResult>> probes = controller.reports(some.stream()
                            .filter(cluster -> cluster.monitoring().isPresent())
                            .map(RegisteredCluster::alias)
                            .toList());
                    return some.stream()
                            .map(cluster -> servers(cluster, probes.getOrDefault(cluster.alias(), Map.of())));
                });
    }

    private static SequencedMap<HostPort, ObjectNode> servers(
            RegisteredCluster cluster, Map<HostPort, ProbeResult> probes) {
        HostPort master = cluster.master().address();
        Optional<Candidates> candidates =
                cluster.monitoring().map(monitored -> LiveController.candidates(cluster, List.of(probes)));
        Optional<Divergence> divergence = cluster.monitoring()
                .map(monitored -> Divergence.of(cluster, LiveController.merge(cluster, List.of(probes))));
        SequencedMap<HostPort, ObjectNode> servers = new LinkedHashMap<>();
        List<HostPort> names = new ArrayList<>(probes.keySet());
        names.remove(master);
        names.add(0, master);
        for (HostPort server : names) {
            Condition condition = candidates
                    .flatMap(all -> all.get(server))
                    .map(Candidate::condition)
                    .orElse(Condition.NONE);
            ObjectNode instance = instance(cluster, server, probes.get(server), condition);
            divergence.ifPresent(
                    all -> instance.put("GtidErrant", all.extraOn(server).toString()));
            servers.put(server, instance);
        }
        return servers;
    }

    /**
     * @param probe the last probe; null if this node does not monitor the server
     */
    private static ObjectNode instance(
            RegisteredCluster cluster, HostPort server, @Nullable ProbeResult probe, Condition condition) {
        HostPort source = probe == null || ProbeResult.UNKNOWN.equals(probe.source()) ? null : probe.source();
        // a script that looks for the writable server must not find a dead replica
        boolean isReadOnly = (probe != null && probe.isReachable())
                ? !probe.writable()
                : !server.equals(cluster.master().address());
        ObjectNode instance = Json.object();
        instance.set("Key", key(server));
        instance.put("InstanceAlias", "");
        instance.set(
                "MasterKey", source == null ? Json.object().put("Hostname", "").put("Port", 0) : key(source));
        instance.put("ClusterName", cluster.master().address().toString())
                .put("SuggestedClusterAlias", cluster.alias())
                .put("ReadOnly", isReadOnly);
        if (probe == null) {
            return instance;
        }
        Source from = probe.server().sources().stream().findFirst().orElse(null);
        boolean isReceiving = from != null && from.isStarted() && probe.isConnected();
        boolean isApplying = from != null && from.isApplying();
        boolean hasIoError = from != null && !isReceiving;
        String error = from == null ? "" : from.error();
        instance.put("IsLastCheckValid", probe.isReachable())
                .put("Version", probe.server().version())
                .put("ReplicationIOThreadRuning", isReceiving)
                .put("ReplicationSQLThreadRuning", isApplying)
                .put("ReplicationIOThreadState", from == null ? -1 : isReceiving ? 1 : 0)
                .put("ReplicationSQLThreadState", from == null ? -1 : isApplying ? 1 : 0)
                .put("LastIOError", hasIoError ? error : "")
                .put("LastSQLError", hasIoError ? "" : error);
        int lag = probe.server().lagSeconds();
        for (String name : List.of("SecondsBehindMaster", "SlaveLagSeconds", "ReplicationLagSeconds")) {
            instance.set(name, number(Math.max(lag, 0), lag >= 0));
        }
        instance.set("SecondsSinceLastSeen", number(probe.ageMillis() / 1000, probe.isReachable()));
        Placement placement = cluster.monitoring().orElseThrow().placement();
        String rule = placement.preferred().contains(server) ? "prefer" : "neutral";
        instance.put("DataCenter", placement.dataCentres().getOrDefault(server, ""))
                .put("PromotionRule", cluster.policy().noPromote().contains(server) ? "must_not" : rule);
        long until = cluster.restrictions().pausedUntil(server);
        instance.put("IsDowntimed", until > System.currentTimeMillis());
        ArrayNode problems = instance.putArray("Problems");
        boolean isDeadMaster = server.equals(cluster.master().address()) && !probe.isReachable();
        Optional.ofNullable(isDeadMaster ? "last_check_invalid" : PROBLEMS.get(condition))
                .ifPresent(problems::add);
        return instance;
    }

    private static ObjectNode number(long value, boolean isValid) {
        return Json.object().put("Int64", value).put("Valid", isValid);
    }

    static ObjectNode key(HostPort address) {
        return Json.object().put("Hostname", address.host()).put("Port", address.port());
    }

    /**
     * @param hint a cluster; empty for all
     */
    private ApiResponse analysis(String hint) {
        Stream<RegisteredCluster> clusters =
                hint.isEmpty() ? node.state().clusters().monitored().stream() : clusterOf(hint).stream();
        return OrchestratorResponses.ok(
                "Analysis",
                Json.list(clusters.flatMap(cluster -> controller.status(cluster.alias()).stream()
                        .flatMap(status -> status.conditions().stream())
                        .filter(condition -> ANALYSES.containsKey(condition.kind())
                                && (condition.server() == null || condition.severity() == Condition.Severity.CRITICAL)
                                && condition.impact() != Impact.WRITES_LOST
                                && condition.impact() != Impact.WRONG_MASTER)
                        .map(condition -> analysis(cluster, condition)))));
    }

    private static ObjectNode analysis(RegisteredCluster cluster, ActiveCondition condition) {
        HostPort master = cluster.master().address();
        ObjectNode entry = Json.object();
        entry.set("AnalyzedInstanceKey", key(master));
        entry.putObject("ClusterDetails")
                .put("ClusterName", master.toString())
                .put("ClusterAlias", cluster.alias())
                .put("HasAutomatedMasterRecovery", cluster.policy().isAutomatic());
        entry.put("IsMaster", true)
                .put("Analysis", ANALYSES.get(condition.kind()))
                .put("Description", condition.message())
                .put(
                        "CountReplicas",
                        cluster.monitoring()
                                .map(each -> each.servers().size() - 1)
                                .orElse(0))
                .putArray("StructureAnalysis");
        return entry;
    }

    /** Lag, problem, version and read-only state. */
    private static String summary(ObjectNode instance) {
        if (!instance.path("IsLastCheckValid").asBoolean(true)) {
            return "unknown,last_check_invalid,unknown,unknown";
        }
        return instance.at("/SecondsBehindMaster/Int64").asInt() + "s,"
                + instance.path("Problems").path(0).asText("ok") + ","
                + instance.path("Version").asText("unknown")
                + (instance.path("ReadOnly").asBoolean() ? ",ro" : ",rw");
    }

    /** One line for each server, below its source. Dead and detached servers come last, marked with a minus sign. */
    private ApiResponse draw(RegisteredCluster cluster) {
        StringBuilder text = new StringBuilder();
        Map<HostPort, ObjectNode> servers = servers(cluster, controller);
        List<HostPort> drawn = new ArrayList<>();
        draw(cluster.master().address(), "", servers, drawn, text);
        servers.keySet().forEach(server -> draw(server, "- ", servers, drawn, text));
        return OrchestratorResponses.ok(
                "Topology for cluster " + cluster.master().address(),
                TextNode.valueOf(text.toString().stripTrailing()));
    }

    private static void draw(
            HostPort server,
            String indent,
            Map<HostPort, ObjectNode> servers,
            List<HostPort> drawn,
            StringBuilder text) {
        ObjectNode instance = servers.get(server);
        if (instance == null || drawn.contains(server)) {
            return;
        }
        drawn.add(server);
        text.append(indent + server + " [" + summary(instance) + "]\n");
        servers.forEach((other, each) -> {
            if (each.path("MasterKey").equals(key(server))) {
                draw(other, indent.isEmpty() ? "+ " : "  " + indent, servers, drawn, text);
            }
        });
    }
}
