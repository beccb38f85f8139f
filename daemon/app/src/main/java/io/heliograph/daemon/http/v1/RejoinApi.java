package io.heliograph.daemon.http.v1;

import io.heliograph.command.Command;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.roles.RejoinCheck;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * {@code POST /v1/clusters/{alias}/rejoin}: asks the leader to attach a server to the master, and waits for the result.
 */
public record RejoinApi(LocalNode node, Preflights preflights, WriteService service, WriteHandler writes) {

    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    @RequestSchema("rejoin")
    record Rejoin(HostPort server) {}

    @ResponseSchema("rejoin")
    record Result(String alias, HostPort server, HostPort master, Progress outcome) {}

    enum Progress {
        REJOINED,
        UNCHANGED,
        PENDING
    }

    @ResponseSchema(value = "Problem", isPart = true)
    record Blocked(List<BlockerJson> blockers) {}

    public void addTo(Router router) {
        router.addSlow(
                "POST",
                "/v1/clusters/{alias}/rejoin",
                RouteAccess.WRITE,
                request -> CompletableFuture.completedFuture(rejoin(request)));
    }

    private ApiResponse rejoin(ApiRequest request) {
        String alias = request.path("alias");
        HostPort server = Json.body(request.body(), Rejoin.class).server();
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, server);
        RegisteredCluster cluster = node.cluster(alias);
        HostPort master = cluster.master().address();
        ClusterView view = read(cluster);
        if (RejoinCheck.isUnnecessary(cluster, view, server)) {
            return ApiResponse.ok(new Result(alias, server, master, Progress.UNCHANGED));
        }
        Optional<Blocker> blocker = RejoinCheck.blocker(cluster, view, server);
        if (blocker.isPresent()) {
            return ProblemKind.CONFLICT.response(
                    blocker.get().text(), new Blocked(BlockerJson.of(List.of(blocker.get()))));
        }
        WriteOutcome outcome = writes.commit(
                request,
                () -> service.append(
                        new Command.Rejoin(alias, server, master),
                        request.caller().nameInHistory()));
        if (!(outcome instanceof WriteOutcome.Committed)) {
            return writes.render(outcome);
        }
        if (RejoinCheck.isPostponed(
                cluster, view, server, node.state().pausedUntil(cluster), System.currentTimeMillis())) {
            return ApiResponse.ok(new Result(alias, server, master, Progress.PENDING));
        }
        Polling.await(
                        System.nanoTime() + TIMEOUT.toNanos(),
                        50,
                        () -> !node.cluster(alias).roles().of(server).mustRejoin())
                .join();
        return result(node.cluster(alias), server, master);
    }

    private ApiResponse result(RegisteredCluster cluster, HostPort server, HostPort master) {
        ProbeResult probe = read(cluster).get(server);
        if (probe.receiving() && probe.server().isReplicating()) {
            return ApiResponse.ok(new Result(cluster.alias(), server, master, Progress.REJOINED));
        } else if (cluster.roles().of(server).mustRejoin()) {
            return ProblemKind.OUTCOME_UNKNOWN.response(
                    "the leader is still trying to attach " + server + "; its log says why");
        }
        String cause = cluster.roles().of(server).isDiverged() ? "it has errant transactions" : probe.note();
        return ProblemKind.CONFLICT.response(server + " does not replicate from "
                + cluster.master().address() + (cause.isEmpty() ? "" : ": " + cause));
    }

    private ClusterView read(RegisteredCluster cluster) {
        return preflights
                .planner()
                .read(cluster)
                .orElseThrow(
                        () -> HttpProblem.conflict(
                                "rejoin supports only MySQL and MariaDB, and needs topology.mysql and topology.replication on every node"));
    }
}
