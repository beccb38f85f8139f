package io.heliograph.daemon.http.v1;

import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.daemon.health.Health;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.health.MemberStatus;
import io.heliograph.daemon.health.NodeHealth;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.json.ResponseSchema;
import java.util.List;
import java.util.Set;

/** {@code GET /v1/status}, {@code /v1/nodes} and {@code /v1/node}: the {@link Health} of the group, and its members. */
public record StatusApi(HealthCollector collector) {

    @ResponseSchema("GroupStatus")
    record GroupStatus(
            Headline headline,
            int problemCount,
            LazyList<ProblemJson> problems,
            LazyList<String> pauses,
            List<MemberStatus> nodes) {}

    record Headline(Severity severity, String text) {}

    public void addTo(Router router) {
        router.add("GET", "/v1/node", request -> ApiResponse.ok(collector.ownStatus()))
                .addAsync(
                        "GET",
                        "/v1/nodes",
                        request -> collector
                                .nodes()
                                .thenApply(nodes -> ApiResponse.list(statusesOf(nodes).stream()
                                        .map(Record.class::cast)
                                        .toList())))
                .addAsync("GET", "/v1/status", request -> {
                    request.checkQueryNames(Set.of("limit"));
                    int limit = request.query("limit").isPresent() ? Fields.limit(request, 0) : Integer.MAX_VALUE;
                    return collector.health().thenApply(health -> ApiResponse.ok(render(health, limit)));
                });
    }

    GroupStatus render(Health health, int limit) {
        return new GroupStatus(
                new Headline(health.severity(), health.headline()),
                health.problems().size(),
                LazyList.of(health.problems().stream().limit(limit).toList(), ProblemJson::of),
                LazyList.of(collector.pauses()),
                statusesOf(health.nodes()));
    }

    private static List<MemberStatus> statusesOf(List<NodeHealth> nodes) {
        return nodes.stream().map(NodeHealth::status).toList();
    }
}
