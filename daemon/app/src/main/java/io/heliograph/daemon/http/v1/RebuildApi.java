package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.db.Schemas;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.rebuild.RebuildCheck;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /v1/clusters/{alias}/rebuild}: begins to replace the data of a server. That can take hours, so the
 * response does not wait: the client follows {@code rebuilds} in the cluster.
 */
public record RebuildApi(LocalNode node, Preflights preflights, WriteService service, WriteHandler writes) {

    @RequestSchema("rebuild")
    record Begin(
            HostPort server,
            @Nullable HostPort donor,
            Rebuild.@Nullable Method method,
            boolean discardErrant,
            @Nullable List<String> discardSchemas,
            @Nullable String expectedErrant,
            boolean dryRun) {}

    @ResponseSchema(value = "Problem", isPart = true)
    record Checked(String alias, HostPort server, List<BlockerJson> blockers) {}

    record Planned(HostPort donor, Rebuild.Method method, String errantTransactions, List<String> warnings) {}

    @ResponseSchema("rebuild")
    record Result(
            @JsonUnwrapped Checked checked,
            @JsonUnwrapped @Nullable Planned planned,
            @JsonInclude(Include.NON_NULL) @Nullable RebuildJson rebuild) {}

    public void addTo(Router router) {
        router.addSlow(
                "POST",
                "/v1/clusters/{alias}/rebuild",
                RouteAccess.ADMIN,
                request -> CompletableFuture.completedFuture(rebuild(request)));
    }

    private ApiResponse rebuild(ApiRequest request) {
        String alias = request.path("alias");
        Begin body = Json.body(request.body(), Begin.class);
        HostPort server = body.server();
        RebuildCheck.Options options =
                new RebuildCheck.Options(body.donor(), body.method(), body.discardErrant(), discardedSchemas(body), 0);
        boolean isDryRun = DryRuns.isRequested(request, body.dryRun());
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, server);
        ClustersApi.requireMonitored(node, alias, options.donor());
        RegisteredCluster cluster = node.cluster(alias);
        RebuildCheck check = preflights
                .planner()
                .checkRebuild(cluster, server, options)
                .orElseThrow(
                        () -> HttpProblem.conflict(
                                "rebuild supports only MySQL and MariaDB, and needs topology.mysql and topology.replication on every node"));
        List<Blocker> blockers = check.blockers();
        Checked checked = new Checked(alias, server, BlockerJson.of(blockers));
        if (!blockers.isEmpty()) {
            return isDryRun
                    ? ApiResponse.ok(new Result(checked, null, null))
                    : ReparentApi.blocked("the rebuild of " + server, blockers, checked);
        }
        Rebuild.Plan plan = check.plan();
        String errant = check.errantText();
        Planned planned = new Planned(plan.donor(), plan.method(), errant, check.warnings());
        if (isDryRun) {
            return ApiResponse.ok(new Result(checked, planned, null));
        } else if (body.expectedErrant() != null && !errant.equals(body.expectedErrant())) {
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
        return ApiResponse.ok(new Result(checked, planned, RebuildJson.lastOf(node.cluster(alias), server)));
    }

    private static List<String> discardedSchemas(Begin body) {
        List<String> names = Fields.orEmpty(body.discardSchemas());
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
