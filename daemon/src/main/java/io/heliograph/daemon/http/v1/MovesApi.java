package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.command.Move;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.moves.MoveExecutor;
import io.heliograph.daemon.moves.MovePlanner.Plan;
import io.heliograph.daemon.moves.MovePlanner.Wish;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code /v1/clusters/{alias}/switch}: moves a master to another server. */
public final class MovesApi {

    private final LocalNode node;
    private final MoveExecutor moves;
    private final WriteHandler writes;

    public MovesApi(LocalNode node, MoveExecutor moves, WriteHandler writes) {
        this.node = node;
        this.moves = moves;
        this.writes = writes;
    }

    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/switch", RouteAccess.WRITE, this::move);
    }

    private CompletableFuture<ApiResponse> move(ApiRequest request) {
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        ObjectNode body = Json.body(request.body(), List.of("to", "masterIsOff", "force", "check", "reason"));
        HostPort to = Json.text(body, "to")
                .map(text -> ClustersApi.parseMaster("to", text))
                .orElse(null);
        boolean isMasterOff = Json.flag(body, "masterIsOff");
        String reason = Json.text(body, "reason").orElse(isMasterOff ? "the master is off" : "planned switch");
        if (reason.length() > Command.MAX_REASON) {
            throw new HttpProblem(
                    ProblemKind.BAD_REQUEST, "the field reason has more than " + Command.MAX_REASON + " characters");
        }
        Plan plan = moves.plan(cluster, new Wish(to, isMasterOff, Json.flag(body, "force"), reason));
        if (Json.flag(body, "check")) {
            return CompletableFuture.completedFuture(ApiResponse.json(200, describe(cluster, plan)));
        }
        if (!plan.problems().isEmpty()) {
            return CompletableFuture.completedFuture(
                    ProblemKind.CONFLICT.response(String.join("; ", plan.problems()), describe(cluster, plan)));
        }
        WriteOutcome begun = writes.commit(
                request,
                () -> moves.begin(cluster.alias(), plan, request.caller().nameInHistory()));
        return begun instanceof WriteOutcome.Committed committed
                ? moves.awaitOpening(cluster.alias(), committed).thenApply(move -> result(cluster, move))
                : CompletableFuture.completedFuture(writes.render(begun));
    }

    private static ObjectNode describe(RegisteredCluster cluster, Plan plan) {
        ObjectNode json = Json.object().put("alias", cluster.alias());
        json.put("from", cluster.master().address().toString());
        Move move = plan.move();
        json.put("to", move == null ? null : move.to().toString());
        json.set("problems", Json.array(plan.problems()));
        json.put("lost", plan.lost());
        return json;
    }

    private ApiResponse result(RegisteredCluster before, @Nullable Move move) {
        if (move == null || move.phase() == Move.Phase.CLOSING) {
            return ProblemKind.OUTCOME_UNKNOWN.response(
                    "the move goes on, and waits; see heliograph cluster show " + before.alias());
        }
        if (move.to().equals(move.from())) {
            return ProblemKind.CONFLICT.response(move.reason());
        }
        return ApiResponse.json(
                200,
                Json.object()
                        .put("alias", before.alias())
                        .put("from", move.from().toString())
                        .put("to", move.to().toString())
                        .put("reason", move.reason())
                        .put("revision", node.cluster(before.alias()).revision().value()));
    }
}
