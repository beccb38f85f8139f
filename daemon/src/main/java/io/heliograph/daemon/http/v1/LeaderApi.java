package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.ProblemKind.Outcome;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.concurrent.CompletionException;

/** {@code POST /v1/leader}: transfers leadership. */
public final class LeaderApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private record Transfer(String to) {}

    private record Transferred(String leader) {}

    private final ReplicatedLog log;

    public LeaderApi(ReplicatedLog log) {
        this.log = log;
    }

    public void addTo(Router router) {
        router.add("POST", "/v1/leader", this::transferLeadership);
    }

    private ApiResponse transferLeadership(ApiRequest request) {
        String to = request.body(Transfer.class).to();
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
            return ApiResponse.json(200, new Transferred(to));
        } catch (CompletionException e) {
            String detail = "transfer of leadership to " + to + " not confirmed: " + HttpProblem.messageOf(e, TIMEOUT);
            return HttpProblem.causeOf(e) instanceof IllegalArgumentException
                    ? ProblemKind.CONFLICT.response(detail, Outcome.REFUSED)
                    : ProblemKind.OUTCOME_UNKNOWN.response(detail, Outcome.UNKNOWN);
        }
    }
}
