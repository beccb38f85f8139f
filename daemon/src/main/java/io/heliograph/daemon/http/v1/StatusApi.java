package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.notify.Problems.Subject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** {@code GET /v1/status}: the {@link Headline}, all problems, and the nodes that they were found in. */
public record StatusApi(LocalNode node, NodesApi nodes, LiveController controller) {

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/status", request -> {
            request.checkQueryNames(Set.of("limit"));
            int limit = request.query("limit").isPresent() ? Fields.limit(request, 0) : Integer.MAX_VALUE;
            // not on the thread of the Raft transport: it takes a while for thousands of clusters
            return nodes.all().thenApplyAsync(all -> ApiResponse.ok(status(all, clusters(), limit)));
        });
    }

    /** Queries all nodes; blocks for up to two seconds if one does not respond. */
    public Map<Subject, Problem> problemsOfNodes() {
        return Headline.ofNodes(nodes.all().join().valueStream().toList());
    }

    ObjectNode status(ArrayNode all, List<Headline.Cluster> clusters, int limit) {
        Headline headline = Headline.of(all.valueStream().toList(), clusters);
        ObjectNode json = Json.object();
        json.set("headline", headline.worst().json());
        json.put("others", headline.others());
        json.set("problems", Json.list(headline.problems().stream().limit(limit).toList(), Headline.Statement::json));
        json.set("pauses", Json.list(pauses(), TextNode::valueOf));
        json.set("nodes", all);
        return json;
    }

    /** Lists the pauses and maintenance in effect, so that none is overlooked. */
    private List<String> pauses() {
        long now = System.currentTimeMillis();
        long all = node.state().pausedUntil();
        return Stream.concat(
                        all > now
                                ? Stream.of("automatic failover is paused " + Blocker.until(all)
                                        + "; end the pause with heliograph resume")
                                : Stream.of(),
                        node.state().clusters().monitored().stream()
                                .flatMap(cluster -> cluster.restrictions().pauses().stream()
                                        .filter(pause -> pause.until() > now)
                                        .map(pause -> (pause.server() == null
                                                        ? "automatic failover of " + cluster.alias() + " is paused"
                                                        : pause.server() + " is in maintenance")
                                                + " " + Blocker.until(pause.until()))))
                .toList();
    }

    /** Empty until this node has caught up: its state may be stale, and the headline says that it is starting. */
    private List<Headline.Cluster> clusters() {
        return node.caughtUp().getAsBoolean()
                ? node.state().clusters().all().stream()
                        .map(cluster -> Headline.Cluster.of(cluster, node, controller))
                        .toList()
                : List.of();
    }
}
