package io.heliograph.daemon.http.v1;

import io.heliograph.command.Command;
import io.heliograph.command.Move;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RequestBodies.Max;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.moves.MoveExecutor;
import io.heliograph.daemon.moves.MovePlanner.Plan;
import io.heliograph.daemon.moves.MovePlanner.Wish;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code /v1/clusters/{alias}/switch}: moves a master to another server. */
public final class MovesApi {

    private record Switch(
            @Nullable HostPort to,
            boolean masterIsOff,
            boolean force,
            boolean check,
            @Max(Command.MAX_REASON) @Nullable String reason) {}

    /**
     * @param to null if there is no candidate
     * @param lost transactions of a dead master that the candidate lacks
     */
    private record Checked(String alias, HostPort from, @Nullable HostPort to, List<String> problems, long lost) {}

    private record Switched(String alias, HostPort from, HostPort to, String reason, Revision revision) {}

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
        Switch body = request.body(Switch.class);
        String reason =
                Objects.requireNonNullElse(body.reason(), body.masterIsOff() ? "the master is off" : "planned switch");
        Plan plan = moves.plan(cluster, new Wish(body.to(), body.masterIsOff(), body.force(), reason));
        if (body.check()) {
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

    private static Checked describe(RegisteredCluster cluster, Plan plan) {
        Move move = plan.move();
        return new Checked(
                cluster.alias(),
                cluster.master().address(),
                move == null ? null : move.to(),
                plan.problems(),
                plan.lost());
    }

    private ApiResponse result(RegisteredCluster before, @Nullable Move move) {
        if (move == null || move.phase() == Move.Phase.CLOSING) {
            return ProblemKind.OUTCOME_UNKNOWN.response(
                    "the move goes on, and waits; see heliograph cluster show " + before.alias());
        }
        if (move.to().equals(move.from())) {
            return ProblemKind.CONFLICT.response(move.reason());
        }
        Revision revision = node.cluster(before.alias()).revision();
        return ApiResponse.json(200, new Switched(before.alias(), move.from(), move.to(), move.reason(), revision));
    }
}
