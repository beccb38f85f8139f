package io.heliograph.daemon.http.v1;

import io.heliograph.core.masters.Intent;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.NotCommitted;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/** {@code POST /v1/leader}: transfers leadership. */
public record LeaderApi(ReplicatedLog log, WriteHandler writes) {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @RequestSchema("transferLeadership")
    record Transfer(String to) {}

    @ResponseSchema("transferLeadership")
    record Transferred(String leader, boolean changed) {}

    public void addTo(Router router) {
        router.add("POST", "/v1/leader", this::transferLeadership);
    }

    private ApiResponse transferLeadership(ApiRequest request) {
        String to = Json.body(request.body(), Transfer.class).to();
        if (log.member(to).isEmpty()) {
            throw new HttpProblem(
                    ProblemKind.UNKNOWN_MEMBER,
                    "no member has the id '" + to + "'; members are "
                            + log.members().stream().map(GroupMember::id).toList());
        }
        if (!log.status().hasQuorum()) {
            throw new HttpProblem(
                    ProblemKind.NOT_AVAILABLE,
                    "cannot transfer leadership to " + to + ": this node cannot reach a leader");
        }
        Optional<WriteOutcome> refusal = writes.claim(request, Intent.ofLeader(to));
        if (refusal.isPresent()) {
            return WriteHandler.problem(refusal.get());
        }
        boolean changes = !log.status().leader().equals(Optional.of(to));
        try {
            log.transferLeadership(to, TIMEOUT).join();
            return ApiResponse.ok(new Transferred(to, changes));
        } catch (CompletionException e) {
            String detail = "transfer of leadership to " + to + " not confirmed: " + HttpProblem.messageOf(e, TIMEOUT);
            return HttpProblem.causeOf(e) instanceof IllegalArgumentException
                    ? ProblemKind.CONFLICT.response(detail, NotCommitted.REFUSED)
                    : ProblemKind.OUTCOME_UNKNOWN.response(
                            detail + "; " + to + " may still become the leader", NotCommitted.UNKNOWN);
        }
    }
}
