package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;

/** {@code POST /v1/leader}: transfers leadership. */
public record LeaderApi(ReplicatedLog log) {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    public void addTo(Router router) {
        router.add("POST", "/v1/leader", this::transferLeadership);
    }

    private ApiResponse transferLeadership(ApiRequest request) {
        ObjectNode body = Json.body(request.body(), List.of("to"));
        String to = Json.requiredText(body, "to");
        if (log.member(to).isEmpty()) {
            throw new HttpProblem(
                    ProblemKind.UNKNOWN_MEMBER,
                    "no member has the id '" + to + "'; members are "
                            + log.members().stream().map(GroupMember::id).toList());
        }
        if (!log.status().hasQuorum()) {
            throw new HttpProblem(
                    ProblemKind.NOT_AVAILABLE,
                    "cannot transfer leadership to " + to + ": there is no leader with a quorum");
        }
        try {
            log.transferLeadership(to, TIMEOUT).join();
            return ApiResponse.ok(Json.object().put("leader", to));
        } catch (CompletionException e) {
            String detail = "transfer of leadership to " + to + " not confirmed: " + HttpProblem.messageOf(e, TIMEOUT);
            return HttpProblem.causeOf(e) instanceof IllegalArgumentException
                    ? ProblemKind.CONFLICT.response(detail, Json.object().put("outcome", "refused"))
                    : ProblemKind.OUTCOME_UNKNOWN.response(detail, Json.object().put("outcome", "unknown"));
        }
    }
}
