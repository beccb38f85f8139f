package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.v1.Headline.Statement;
import io.heliograph.daemon.http.v1.NodesApi.Node;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.notify.Problems.Subject;
import io.heliograph.daemon.topology.Preference;
import io.heliograph.daemon.topology.TopologyMonitor;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** {@code GET /v1/status}: the {@link Headline}, all problems, and the nodes that they were found in. */
public final class StatusApi {

    private record Status(
            Statement headline, String others, List<Statement> problems, List<String> pauses, List<Node> nodes) {}

    private final LocalNode node;
    private final NodesApi nodes;
    private final TopologyMonitor topology;

    public StatusApi(LocalNode node, NodesApi nodes, TopologyMonitor topology) {
        this.node = node;
        this.nodes = nodes;
        this.topology = topology;
    }

    public void addTo(Router router) {
        router.addAsync(
                "GET", "/v1/status", request -> nodes.all().thenApply(all -> ApiResponse.json(200, status(all))));
    }

    /** Asks all nodes, and waits up to two seconds for silent ones. */
    public Map<Subject, Problem> problemsOfNodes() {
        return Headline.ofNodes(nodes.all().join());
    }

    private Status status(List<Node> all) {
        Headline headline = Headline.of(all, clusters());
        return new Status(headline.worst(), headline.others(), headline.problems(), pauses(), all);
    }

    /** Whoever forgets a pause sees it here. */
    private List<String> pauses() {
        long now = System.currentTimeMillis();
        long all = node.machine().state().pausedUntil();
        return Stream.concat(
                        all > now
                                ? Stream.of("automatic failovers are paused until " + Preference.text(all))
                                : Stream.of(),
                        node.machine().state().clusters().watched().stream()
                                .flatMap(cluster -> cluster.wishes().pauses().stream()
                                        .filter(pause -> pause.until() > now)
                                        .map(pause -> (pause.server() == null
                                                        ? "automatic failover of " + cluster.alias() + " is paused"
                                                        : pause.server() + " is in maintenance")
                                                + " until " + Preference.text(pause.until()))))
                .toList();
    }

    /** None before this node has caught up: its state can be old, and the headline says that it is starting. */
    private List<Headline.Cluster> clusters() {
        return node.caughtUp().getAsBoolean()
                ? node.machine().state().clusters().all().stream()
                        .map(cluster -> new Headline.Cluster(
                                cluster.alias(),
                                node.machine().state().isBlank(cluster),
                                topology.status(cluster.alias())))
                        .toList()
                : List.of();
    }
}
