package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Rebuild;
import io.heliograph.daemon.db.Schemas;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.rebuild.RebuildCheck;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * {@code POST /v1/clusters/{alias}/rebuild}: begins to replace the data of a server. That can take hours, so the
 * response does not wait: the client follows {@code rebuilds} in the cluster.
 */
public record RebuildApi(LocalNode node, LiveController controller, WriteService service, WriteHandler writes) {

    private static final List<String> FIELDS =
            List.of("server", "donor", "method", "discardErrant", "discardSchemas", "expectedErrant", "dryRun");

    public void addTo(Router router) {
        router.addSlow(
                "POST",
                "/v1/clusters/{alias}/rebuild",
                RouteAccess.ADMIN,
                request -> CompletableFuture.completedFuture(rebuild(request)));
    }

    private ApiResponse rebuild(ApiRequest request) {
        String alias = request.path("alias");
        ObjectNode body = Json.body(request.body(), FIELDS);
        HostPort server = Fields.address("server", Json.requiredText(body, "server"));
        RebuildCheck.Options options = new RebuildCheck.Options(
                Fields.optionalAddress(body, "donor").orElse(null),
                Json.text(body, "method").map(RebuildApi::method).orElse(null),
                Json.flag(body, "discardErrant"),
                discardedSchemas(body),
                0);
        boolean isDryRun = DryRuns.isRequested(request, body);
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, server);
        ClustersApi.requireMonitored(node, alias, options.donor());
        RegisteredCluster cluster = node.cluster(alias);
        RebuildCheck check = controller
                .planner()
                .checkRebuild(cluster, server, options)
                .orElseThrow(
                        () -> HttpProblem.conflict(
                                "rebuild supports only MySQL and MariaDB, and needs topology.mysql and topology.replication on every node"));
        List<Blocker> blockers = check.blockers();
        ObjectNode json = Json.object()
                .put("alias", alias)
                .put("server", server.toString())
                .set("blockers", ClusterJson.blockers(blockers));
        if (!blockers.isEmpty()) {
            return isDryRun ? ApiResponse.ok(json) : ReparentApi.blocked("the rebuild of " + server, blockers, json);
        }
        Rebuild.Plan plan = check.plan();
        String errant = check.errant().toString();
        json.put("donor", plan.donor().toString())
                .put("method", plan.method().text())
                .put("errantTransactions", errant)
                .set("warnings", Json.array(check.warnings()));
        if (isDryRun) {
            return ApiResponse.ok(json);
        } else if (!Json.text(body, "expectedErrant").orElse(errant).equals(errant)) {
            throw HttpProblem.conflict("the rebuild of " + server
                    + " was not started: its errant transactions have changed since the dry run");
        }
        WriteOutcome outcome = writes.commit(
                request,
                () -> service.beginRebuild(
                        cluster, server, plan, request.caller().nameInHistory()));
        if (!(outcome instanceof WriteOutcome.Committed)) {
            return writes.render(outcome);
        }
        ClusterJson.rebuild(node.cluster(alias), server).ifPresent(rebuild -> json.set("rebuild", rebuild));
        return ApiResponse.ok(json);
    }

    private static Rebuild.Method method(String text) {
        return Arrays.stream(Rebuild.Method.values())
                .filter(method -> method.text().equals(text))
                .findFirst()
                .orElseThrow(() -> Fields.invalid("method", "should be clone or hook, not '" + text + "'"));
    }

    private static List<String> discardedSchemas(ObjectNode body) {
        List<String> names = Json.texts(body, "discardSchemas");
        if (names.size() > Rebuild.Plan.MAX_DISCARDED_SCHEMAS
                || names.stream().anyMatch(name -> name.length() > Schemas.MAX_NAME_LENGTH)) {
            throw Fields.invalid(
                    "discardSchemas",
                    "should have at most " + Rebuild.Plan.MAX_DISCARDED_SCHEMAS + " names of up to "
                            + Schemas.MAX_NAME_LENGTH + " characters");
        }
        return names;
    }
}
