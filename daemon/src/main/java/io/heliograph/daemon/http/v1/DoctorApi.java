package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Monitoring;
import io.heliograph.daemon.db.ServerNeeds;
import io.heliograph.daemon.ha.model.Checklist;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.fsm.RegisteredCluster;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** {@code POST /v1/clusters/{alias}/doctor}. Like a dry run, it needs the role {@code write}, because it uses the admin login. */
public record DoctorApi(LocalNode node, LiveController controller) {

    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/doctor", RouteAccess.WRITE, this::check);
    }

    private CompletableFuture<ApiResponse> check(ApiRequest request) {
        boolean includesRebuild = Json.flag(Fields.optionalBody(request, List.of("rebuild")), "rebuild");
        node.catchUp(); // account statements are for the current master only
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        Monitoring monitoring =
                cluster.monitoring().orElseThrow(() -> HttpProblem.conflict(ClustersApi.notMonitored(cluster.alias())));
        if (monitoring.kind() != Monitoring.Kind.MYSQL) {
            throw HttpProblem.conflict("doctor supports only MySQL and MariaDB; heliograph cluster show "
                    + cluster.alias() + " shows whether the nodes can log in");
        }
        Checklist checklist = controller.doctor().check(cluster, includesRebuild);
        ObjectNode json = Json.object()
                .put("alias", cluster.alias())
                .put("master", cluster.master().address().toString())
                .put("ok", checklist.isOk());
        json.set("checks", Json.list(checklist.checks(), DoctorApi::json));
        json.set("servers", Json.list(checklist.remedies(), DoctorApi::json));
        json.set("newServer", json(checklist.newServer()).put("hasSuperReadOnly", checklist.hasSuperReadOnly()));
        return CompletableFuture.completedFuture(ApiResponse.ok(json));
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
        json.put("syncBinlog", needs.syncBinlog()).put("writableReplicaId", needs.writableReplicaId());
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
