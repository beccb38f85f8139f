package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.db.ServerNeeds;
import io.heliograph.daemon.ha.model.Checklist;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.runtime.Doctor.Origin;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.ha.runtime.NamedServers;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * {@code POST /v1/clusters/{alias}/doctor}. Like a dry run, it needs the role {@code write}, because it uses the admin
 * login; with a declaration, the role {@code admin}.
 */
public record DoctorApi(LocalNode node, LiveController controller) {

    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/doctor", RouteAccess.WRITE, this::check);
    }

    private CompletableFuture<ApiResponse> check(ApiRequest request) {
        ObjectNode body = Fields.optionalBody(request, List.of("rebuild", "allowUsers", "declaration", "master"));
        if (body.has("declaration")) {
            return CompletableFuture.completedFuture(checkDeclared(request, body));
        } else if (body.has("master")) {
            throw Fields.invalid("master", "needs a declaration");
        }
        node.catchUp(); // account statements are for the current master only
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        Monitoring monitoring =
                cluster.monitoring().orElseThrow(() -> HttpProblem.conflict(ClustersApi.notMonitored(cluster.alias())));
        requireMySql(cluster.alias(), monitoring.kind());
        return CompletableFuture.completedFuture(examine(cluster, Origin.REGISTERED, body));
    }

    private static void requireMySql(String alias, Monitoring.Kind kind) {
        if (kind != Monitoring.Kind.MYSQL) {
            throw HttpProblem.conflict("doctor supports only MySQL and MariaDB; heliograph cluster show " + alias
                    + " shows whether the nodes can log in");
        }
    }

    /** Checks the servers of a {@link Declaration}, which need not be registered. Commits nothing. */
    private ApiResponse checkDeclared(ApiRequest request, ObjectNode body) {
        SettingsApi.requireAdmin(request, "naming servers");
        String alias = Fields.alias(request);
        ClusterSettings declared =
                Declaration.parse(Json.body(body.path("declaration").toString(), Declaration.FIELDS));
        if (declared == null) {
            throw Fields.invalid("declaration", "has no servers");
        }
        requireMySql(alias, declared.kind());
        List<HostPort> servers = declared.servers();
        Optional<HostPort> named = Fields.optionalAddress(body, "master");
        if (named.filter(server -> !servers.contains(server)).isPresent()) {
            throw Fields.invalid("master", "is not one of the servers");
        }
        node.catchUp();
        // an unmonitored cluster's master is only the word of a caller with the role write
        Optional<RegisteredCluster> monitored = node.state()
                .clusters()
                .get(alias)
                .filter(cluster -> cluster.monitoring().isPresent());
        if (monitored.filter(RegisteredCluster::isChangingMaster).isPresent()) {
            throw HttpProblem.conflict("a switchover or failover is running; try again when it has ended");
        }
        Optional<HostPort> published = monitored.map(cluster -> cluster.master().address());
        if (published.isPresent() && named.isPresent() && !published.equals(named)) {
            throw HttpProblem.conflict("the master of " + alias + " is " + published.get() + ", not " + named.get());
        }
        try (NamedServers.Request unused = controller.named().name(alias, declared.kind(), servers)) {
            Optional<HostPort> master = published.or(() -> named).or(() -> onlyWritable(declared));
            return examine(
                    Declaration.cluster(alias, master.orElse(servers.get(0)), declared),
                    master.isPresent() ? Origin.DECLARED : Origin.DECLARED_WITHOUT_MASTER,
                    declared.policy().isAutoRebuild() ? body.put("rebuild", true) : body);
        }
    }

    /** Empty unless all other servers are seen to be read-only: one that denies the login may be writable, too. */
    private Optional<HostPort> onlyWritable(ClusterSettings declared) {
        if (!controller.kinds().contains(declared.kind())) {
            return Optional.empty();
        }
        Map<HostPort, ProbeResult> probes = controller
                .find(declared.kind(), List.of(), declared.servers(), List.of())
                .join()
                .servers();
        List<HostPort> possible = probes.entrySet().stream()
                .filter(probe ->
                        probe.getValue().writable() || !probe.getValue().isReachable())
                .map(Map.Entry::getKey)
                .toList();
        // a server is missing from the probes if another one claims its identity
        return possible.size() == 1 && probes.size() == declared.servers().size()
                ? Optional.of(possible.get(0))
                : Optional.empty();
    }

    private ApiResponse examine(RegisteredCluster cluster, Origin origin, ObjectNode body) {
        Checklist checklist = controller
                .doctor()
                .check(cluster, origin, Json.flag(body, "rebuild"), Set.copyOf(Json.texts(body, "allowUsers")));
        ObjectNode json = Json.object()
                .put("alias", cluster.alias())
                .put("master", cluster.master().address().toString())
                .put("masterUnknown", origin == Origin.DECLARED_WITHOUT_MASTER)
                .put("ok", checklist.isOk());
        json.set("checks", Json.list(checklist.checks(), DoctorApi::json));
        json.set("servers", Json.list(checklist.remedies(), DoctorApi::json));
        json.set("newServer", json(checklist.newServer()).put("hasSuperReadOnly", checklist.hasSuperReadOnly()));
        return ApiResponse.ok(json);
    }

    private static JsonNode json(Checklist.Check check) {
        return Json.object()
                .put("server", Objects.toString(check.server(), null))
                .put("neededFor", word(check.need()))
                .put("state", word(check.state()))
                .put("message", check.message());
    }

    private static ObjectNode json(ServerNeeds needs) {
        ObjectNode json = Json.object();
        ArrayNode accounts = json.putArray("accounts");
        needs.accounts().forEach(each -> accounts.addObject()
                .put("user", each.user())
                .put("host", each.host())
                .put("login", each.login())
                .put("ofCluster", each.isOfCluster())
                .put("forNode", each.isForNode())
                .put("denied", each.isDenied())
                .set("privileges", Json.array(each.privileges())));
        json.set("semiSyncPlugins", Json.array(needs.semiSyncPlugins()));
        json.put("clonePlugin", needs.clonePlugin());
        json.put("flushCommits", needs.flushCommits()).put("writableReplicaId", needs.writableReplicaId());
        return json.set("gaps", Json.array(needs.gaps()));
    }

    private static JsonNode json(Checklist.Remedy remedy) {
        ObjectNode json =
                Json.object().put("server", remedy.server().toString()).setAll(json(remedy.needs()));
        ArrayNode options = json.putArray("options");
        remedy.optionFile()
                .options()
                .forEach(each -> options.addObject().put("name", each.name()).put("value", each.value()));
        json.set("restartFor", Json.array(remedy.optionFile().restartFor()));
        return json;
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
