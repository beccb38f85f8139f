package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.auth.Caller;
import io.heliograph.daemon.auth.Role;
import io.heliograph.daemon.delivery.StoreStatus;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Condition.Severity;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /v1/overview}: one row for each cluster, problems first, with every verdict that the web page shows. The
 * node searches, sorts and limits the rows, so that the response stays small however many clusters there are.
 */
public record OverviewApi(LocalNode node, NodesApi nodes, PendingApi pending, LiveController controller) {

    private static final int DEFAULT_ROWS = 100;

    private static final Comparator<Row> PROBLEMS_FIRST = Comparator.comparing(Row::severity)
            .thenComparing(Row::delivery)
            .reversed()
            .thenComparing(row -> row.cluster().alias());

    /** @param delivery the worst verdict of any store */
    private record Row(RegisteredCluster cluster, Headline.Cluster shown, Severity severity, Severity delivery) {}

    /** The schema {@code Verdict}. The severity is null for a state that is neither good nor bad. */
    record Verdict(@Nullable Severity severity, String state) {

        static final Verdict CURRENT = new Verdict(Severity.OK, "current");
        static final Verdict UNKNOWN = new Verdict(Severity.WARNING, "unknown");

        ObjectNode json() {
            return Json.object()
                    .put("severity", severity == null ? null : severity.text())
                    .put("state", state);
        }

        Severity rank() {
            return severity == null ? Severity.OK : severity;
        }
    }

    /**
     * One store of a member.
     *
     * @param status the schema {@code Store}
     * @param pending the revision that the store holds, by head key, for the write sets that it lacks
     * @param isComplete whether {@code pending} has all of them
     */
    private record Store(JsonNode status, Severity severity, Map<String, Long> pending, boolean isComplete) {

        Verdict verdict(RegisteredCluster cluster) {
            if (status.path("lastError").asText().equals(StoreStatus.BLANKED)) {
                return new Verdict(severity, "blanked");
            }
            if (!pending.containsKey(cluster.head())) {
                if (status.path("drifted").asInt() > 0) {
                    return new Verdict(Severity.WARNING, "store has drift"); // of any cluster
                }
                return isComplete ? Verdict.CURRENT : Verdict.UNKNOWN;
            }
            for (JsonNode each : status.path("unpublished")) {
                if (each.path("cluster").asText().equals(cluster.alias())) {
                    return new Verdict(Headline.severityOfUnpublished(each), "not published");
                }
            }
            String state = status.path("state").asText();
            return new Verdict(
                    severity == Severity.OK ? Severity.WARNING : severity, state.equals("up") ? "pending" : state);
        }
    }

    /**
     * @param status an item of {@code GET /v1/nodes}
     * @param isComparable whether the responding node has a quorum; otherwise, the revision that it compares with can
     *     be obsolete
     */
    private record Member(JsonNode status, List<Store> stores, boolean isComparable) {

        static Member of(JsonNode status, List<PendingApi.OfMember> pendingOfAll, boolean isComparable) {
            PendingApi.Backlog own = pendingOfAll.stream()
                    .filter(each -> each.id().equals(status.path("id").asText()))
                    .findFirst()
                    .map(PendingApi.OfMember::backlog)
                    .orElse(PendingApi.Backlog.UNKNOWN);
            return new Member(
                    status,
                    status.path("stores")
                            .valueStream()
                            .map(store -> {
                                String name = store.path("name").asText();
                                Map<String, Long> pending = new HashMap<>();
                                own.stores()
                                        .getOrDefault(name, List.of())
                                        .forEach(head -> pending.put(head.head(), head.delivered()));
                                boolean isComplete = own.isComplete(name);
                                return new Store(store, Headline.severityOfStore(store), pending, isComplete);
                            })
                            .toList(),
                    isComparable);
        }

        /** The verdict of the member's worst store. */
        Verdict verdict(RegisteredCluster cluster) {
            return stores.stream()
                    .map(store -> verdict(cluster, store))
                    .max(Comparator.comparing(Verdict::rank))
                    .orElse(Verdict.UNKNOWN);
        }

        /** The backlog omits revisions that the member has not applied. */
        Verdict verdict(RegisteredCluster cluster, Store store) {
            long epoch = status.path("epoch").asLong();
            boolean isBehind = cluster.revision().epoch() == epoch
                    ? cluster.revision().index() > status.path("lastApplied").asLong()
                    : cluster.revision().epoch() > epoch;
            Verdict verdict = isBehind ? new Verdict(Severity.WARNING, "not applied") : store.verdict(cluster);
            return isComparable || !verdict.equals(Verdict.CURRENT) ? verdict : Verdict.UNKNOWN;
        }
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/overview", request -> {
            request.checkQueryNames(Set.of("search", "cluster", "limit"));
            int limit = Fields.limit(request, DEFAULT_ROWS);
            if (limit > 0) {
                node.checkCaughtUp(); // without rows, a starting node can still report on the members
            }
            // in this order: a write set that a node had applied, and then no longer had pending, was delivered
            return nodes.all().thenCompose(statuses -> pending.all().thenApplyAsync(backlogs -> {
                List<Member> members = statuses.valueStream()
                        .map(status ->
                                Member.of(status, backlogs, node.log().status().hasQuorum()))
                        .toList();
                return ApiResponse.ok(overview(request, statuses, members, limit));
            }));
        });
    }

    private ObjectNode overview(ApiRequest request, ArrayNode statuses, List<Member> members, int limit) {
        Collection<RegisteredCluster> all = node.state().clusters().all();
        // the headline and the rows rest on the same status of each cluster
        Map<String, Headline.Cluster> states = new HashMap<>();
        Function<RegisteredCluster, Headline.Cluster> stateOf = cluster ->
                states.computeIfAbsent(cluster.alias(), alias -> Headline.Cluster.of(cluster, node, controller));
        List<Headline.Cluster> current =
                node.caughtUp().getAsBoolean() ? all.stream().map(stateOf).toList() : List.of();
        String search = request.query("search").orElse("").strip().toLowerCase(Locale.ROOT);
        List<Row> rows = request.query("cluster")
                .map(alias -> Stream.of(node.cluster(alias)))
                .orElseGet(all::stream)
                .filter(cluster -> search.isEmpty() || matches(cluster, search))
                .map(cluster -> new Row(
                        cluster,
                        stateOf.apply(cluster),
                        Headline.severityOf(stateOf.apply(cluster)),
                        members.stream()
                                .map(member -> member.verdict(cluster).rank())
                                .max(Comparator.naturalOrder())
                                .orElse(Severity.OK)))
                .sorted(PROBLEMS_FIRST)
                .toList();
        Caller caller = request.caller();
        ObjectNode json = Json.object()
                .put("total", all.size())
                .put("matching", rows.size())
                .put("caller", caller.nameInHistory().isEmpty() ? null : caller.name())
                .put("denied", denial(caller, null))
                .put(
                        "pausedUntil",
                        Objects.toString(ClusterJson.deadline(node.state().pausedUntil()), null));
        json.setAll((ObjectNode) Json.tree(node.age()));
        json.set("status", new StatusApi(node, nodes, controller).status(statuses, current, 0));
        ArrayNode severities = json.putArray("nodes");
        for (Member member : members) {
            ObjectNode stores = severities
                    .addObject()
                    .put("id", member.status().path("id").asText())
                    .put("severity", Headline.severityOfNode(member.status()).text())
                    .putObject("stores");
            member.stores()
                    .forEach(store -> stores.put(
                            store.status().path("name").asText(),
                            store.severity().text()));
        }
        List<Row> shown = rows.stream().limit(limit).toList();
        Map<String, Map<HostPort, Integer>> lags = shown.isEmpty()
                ? Map.of()
                : controller.lags(
                        shown.stream().map(row -> row.cluster().alias()).toList());
        List<String> waiting = node.state().clusters().waiting().stream()
                .filter(alias -> alias.toLowerCase(Locale.ROOT).contains(search))
                .toList();
        json.put("waitingCount", waiting.size())
                .set("waiting", Json.array(waiting.stream().limit(limit).toList()));
        return json.set("clusters", Json.list(shown, row -> json(row, members, lags, caller)));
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

    private ObjectNode json(Row row, List<Member> members, Map<String, Map<HostPort, Integer>> lags, Caller caller) {
        RegisteredCluster cluster = row.cluster();
        HostPort master = cluster.master().address();
        Monitoring monitoring = cluster.monitoringOrNull();
        Headline.Cluster shown = row.shown();
        ClusterStatus status = shown.status().orElse(null);
        List<Integer> knownLags = lags.getOrDefault(cluster.alias(), Map.of()).values().stream()
                .filter(seconds -> seconds >= 0)
                .toList();
        // only MySQL and MariaDB have a readiness, and only after every server has been probed
        boolean isProbed = status != null && status.readiness() != null && lags.containsKey(cluster.alias());
        ObjectNode json = Json.object()
                .put("alias", cluster.alias())
                .put("master", master.toString())
                .put("denied", denial(caller, cluster.alias()))
                .put(
                        "replicas",
                        monitoring == null
                                ? null
                                : Long.valueOf(monitoring.servers().stream()
                                        .filter(server -> !server.equals(master))
                                        .count()))
                .put("replicating", isProbed ? Integer.valueOf(knownLags.size()) : null)
                .put(
                        "lagSeconds",
                        knownLags.stream().max(Comparator.naturalOrder()).orElse(null));
        json.set("health", health(shown).json());
        json.set("failover", failover(shown).json());
        ArrayNode delivery = json.putArray("delivery");
        for (Member member : members) {
            ArrayNode stores = Json.array();
            member.stores()
                    .forEach(store -> stores.add(member.verdict(cluster, store)
                            .json()
                            .put("name", store.status().path("name").asText())
                            .put(
                                    "staleMaster",
                                    staleMaster(cluster, store.pending().getOrDefault(cluster.head(), 0L)))
                            .put("error", store.status().path("lastError").asText())));
            delivery.add(member.verdict(cluster)
                    .json()
                    .put("node", member.status().path("id").asText())
                    .set("stores", stores));
        }
        return json;
    }

    static Verdict health(Headline.Cluster cluster) {
        ClusterStatus status = cluster.status().orElse(null);
        Severity severity = Headline.severityOf(cluster);
        if (status != null && status.condition() != Condition.NONE) {
            return new Verdict(severity, status.condition().text());
        } else if (severity != Severity.OK) {
            return new Verdict(severity, cluster.isBlank() ? "keys are empty" : "unknown");
        }
        if (status == null) {

            return new Verdict(null, "not monitored");
        }
        return status.equals(ClusterStatus.INITIAL)
                ? new Verdict(null, "not probed")
                : new Verdict(Severity.OK, "healthy");
    }

    static Verdict failover(Headline.Cluster cluster) {
        Readiness readiness = cluster.status().map(ClusterStatus::readiness).orElse(null);
        if (!cluster.isAutomatic()) {
            return new Verdict(null, "off");
        } else if (readiness instanceof Readiness.Blocked blocked) {
            return new Verdict(
                    Severity.WARNING,
                    "blocked: " + blocked.blockers().get(0).kind().text());
        }
        return readiness == null ? Verdict.UNKNOWN : new Verdict(Severity.OK, "ready");
    }

    /** The master that a store names while it holds this older revision; null if the history does not tell. */
    private @Nullable String staleMaster(RegisteredCluster cluster, long revision) {
        return revision == 0
                ? null
                : OldMaster.find(
                                node.state(),
                                each -> each.alias().equals(cluster.alias()) ? new Revision(revision) : Revision.NONE)
                        .stream()
                        .map(old -> old.named().toString())
                        .findFirst()
                        .orElse(null);
    }
}
