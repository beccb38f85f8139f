package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.daemon.auth.Caller;
import io.heliograph.daemon.auth.Role;
import io.heliograph.daemon.condition.Condition.Severity;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.health.Badge;
import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.MemberStatus;
import io.heliograph.daemon.health.NodeHealth;
import io.heliograph.daemon.health.StoreDelivery;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /v1/overview}: one row for each cluster, problems first, with every badge that the web page shows. The
 * node searches, sorts and limits the rows, so that the response stays small however many clusters there are.
 */
public record OverviewApi(LocalNode node, StatusApi status, PendingApi pending, LiveController controller) {

    private static final int DEFAULT_ROWS = 100;
    private static final int MAX_PROBLEMS = 5;
    private static final Comparator<Ranked> PROBLEMS_FIRST = Comparator.comparing(Ranked::severity)
            .thenComparing(Ranked::delivery)
            .reversed()
            .thenComparing(each -> each.cluster().alias());

    @ResponseSchema("Overview")
    record Overview(
            int total,
            int matching,
            @Nullable String caller,
            @Nullable String denied,
            @Nullable Instant pausedUntil,
            @JsonUnwrapped LocalNode.Age age,
            StatusApi.GroupStatus status,
            List<NodeSeverity> nodes,
            int waitingCount,
            List<String> waiting,
            LazyList<Row> clusters) {}

    record NodeSeverity(String id, Severity severity, Map<String, Severity> stores) {
        static NodeSeverity of(NodeHealth node) {
            return new NodeSeverity(
                    node.id(),
                    node.severity(),
                    node.status().stores().stream()
                            .collect(Collectors.toMap(MemberStatus.Store::name, node::severityOf)));
        }
    }

    record Row(
            String alias,
            HostPort master,
            @Nullable String denied,
            @Nullable Long replicas,
            @Nullable Integer replicating,
            @Nullable Integer lagSeconds,
            Badge health,
            Badge failover,
            List<OnNode> delivery) {}

    record OnNode(String node, @JsonUnwrapped Badge badge, List<InStore> stores) {}

    record InStore(String name, @JsonUnwrapped Badge badge, @Nullable HostPort staleMaster, String error) {}

    /** @param delivery the worst badge of any store */
    private record Ranked(RegisteredCluster cluster, ClusterReport report, Severity severity, Severity delivery) {}

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/overview", request -> {
            request.checkQueryNames(Set.of("search", "cluster", "limit"));
            int limit = Fields.limit(request, DEFAULT_ROWS);
            if (limit > 0) {
                node.checkCaughtUp(); // without rows, a starting node can still report on the members
            }
            // in this order: a write set that a node had applied, and then no longer had pending, was delivered
            return status.collector().health().thenCompose(health -> pending.all()
                    .thenApplyAsync(backlogs -> {
                        Map<String, List<StoreDelivery>> stores = new LinkedHashMap<>();
                        health.nodes().forEach(each -> stores.put(each.id(), storesOf(each, backlogs)));
                        return ApiResponse.ok(overview(request, health, stores, limit));
                    }));
        });
    }

    private List<StoreDelivery> storesOf(NodeHealth member, List<PendingApi.OfMember> backlogs) {
        if (!(member.status() instanceof MemberStatus.Node reachable)) {
            return List.of();
        }
        PendingApi.Backlog backlog = backlogs.stream()
                .filter(each -> each.id().equals(member.id()))
                .findFirst()
                .map(PendingApi.OfMember::backlog)
                .orElse(PendingApi.Backlog.UNKNOWN);
        return reachable.stores().stream()
                .map(store -> new StoreDelivery(
                        reachable,
                        store,
                        member.severityOf(store),
                        backlog.heldBy(store.name()),
                        backlog.isComplete(store.name()) && node.log().status().hasQuorum()))
                .toList();
    }

    /** @param stores by member */
    private Overview overview(ApiRequest request, Health health, Map<String, List<StoreDelivery>> stores, int limit) {
        Collection<RegisteredCluster> all = node.state().clusters().all();
        // the problems and the rows rest on the same status of each cluster
        Map<String, ClusterReport> reports = health.clusters().stream()
                .collect(Collectors.toMap(ClusterReport::alias, each -> each, (first, unused) -> first, HashMap::new));
        String search = request.query("search").orElse("").strip().toLowerCase(Locale.ROOT);
        List<Ranked> matching = request.query("cluster")
                .map(alias -> Stream.of(node.cluster(alias)))
                .orElseGet(all::stream)
                .filter(cluster -> search.isEmpty() || matches(cluster, search))
                .map(cluster -> rank(
                        cluster,
                        reports.computeIfAbsent(
                                cluster.alias(), alias -> status.collector().report(cluster)),
                        stores.values()))
                .sorted(PROBLEMS_FIRST)
                .toList();
        List<Ranked> shown = matching.stream().limit(limit).toList();
        Map<String, Map<HostPort, Integer>> lags = shown.isEmpty()
                ? Map.of()
                : controller.lags(
                        shown.stream().map(each -> each.cluster().alias()).toList());
        List<String> waiting = node.state().clusters().waiting().stream()
                .filter(alias -> alias.toLowerCase(Locale.ROOT).contains(search))
                .toList();
        Caller caller = request.caller();
        return new Overview(
                all.size(),
                matching.size(),
                caller.nameInHistory().isEmpty() ? null : caller.name(),
                denial(caller, null),
                ClusterJson.deadline(node.state().pausedUntil()),
                node.age(),
                status.render(health, MAX_PROBLEMS),
                health.nodes().stream().map(NodeSeverity::of).toList(),
                waiting.size(),
                waiting.stream().limit(limit).toList(),
                LazyList.of(
                        shown, each -> row(each, stores, lags.get(each.cluster().alias()), caller)));
    }

    private static Ranked rank(
            RegisteredCluster cluster, ClusterReport report, Collection<List<StoreDelivery>> members) {
        return new Ranked(
                cluster,
                report,
                report.severity(),
                members.stream()
                        .map(stores -> StoreDelivery.worstOf(stores, cluster).rank())
                        .max(Comparator.naturalOrder())
                        .orElse(Severity.OK));
    }

    private static boolean matches(RegisteredCluster cluster, String search) {
        Stream<HostPort> servers = Stream.concat(
                Stream.of(cluster.master().address()),
                cluster.monitoring().stream().flatMap(monitoring -> monitoring.servers().stream()));
        return Stream.concat(Stream.of(cluster.alias()), servers.map(HostPort::toString))
                .anyMatch(name -> name.toLowerCase(Locale.ROOT).contains(search));
    }

    /**
     * Why the caller may not change a cluster; null if it may.
     *
     * @param alias null for a change of the whole group
     */
    private static @Nullable String denial(Caller caller, @Nullable String alias) {
        if (!caller.role().includes(Role.WRITE)) {
            return caller.name() + " has the role " + caller.role().word() + "; changes need the role write";
        }
        return (alias == null ? caller.clusters().isEmpty() : caller.mayChange(alias))
                ? null
                : caller.name() + " may change only " + String.join(", ", caller.clusters());
    }

    /** @param lags null if this node does not probe the cluster */
    private Row row(
            Ranked ranked,
            Map<String, List<StoreDelivery>> stores,
            @Nullable Map<HostPort, Integer> lags,
            Caller caller) {
        RegisteredCluster cluster = ranked.cluster();
        ClusterReport report = ranked.report();
        HostPort master = cluster.master().address();
        List<Integer> knownLags = lags == null
                ? List.of()
                : lags.values().stream().filter(seconds -> seconds >= 0).toList();
        // only MySQL and MariaDB have a readiness, and only after every server has been probed
        boolean isProbed =
                lags != null && report.status() != null && report.status().readiness() != null;
        return new Row(
                cluster.alias(),
                master,
                denial(caller, cluster.alias()),
                cluster.monitoring()
                        .map(each -> each.servers().stream()
                                .filter(server -> !server.equals(master))
                                .count())
                        .orElse(null),
                isProbed ? knownLags.size() : null,
                knownLags.stream().max(Comparator.naturalOrder()).orElse(null),
                report.health(),
                report.failover(),
                stores.entrySet().stream()
                        .map(each -> onNode(each.getKey(), each.getValue(), cluster))
                        .toList());
    }

    private OnNode onNode(String id, List<StoreDelivery> stores, RegisteredCluster cluster) {
        return new OnNode(
                id,
                StoreDelivery.worstOf(stores, cluster),
                stores.stream()
                        .map(each -> new InStore(
                                each.store().name(),
                                each.badge(cluster),
                                each.staleMaster(node.state(), cluster),
                                each.store().lastError()))
                        .toList());
    }
}
