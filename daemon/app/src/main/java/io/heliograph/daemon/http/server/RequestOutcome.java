package io.heliograph.daemon.http.server;

import io.heliograph.core.masters.WriteOutcome;
import org.jspecify.annotations.Nullable;

/**
 * Outcome of a request to change state, for the audit log and the header {@value #HEADER}.
 *
 * @param word {@code committed}, {@code unchanged}, {@code refused}, {@code partial}, {@code unknown},
 *     {@code dry-run}, or {@code done} when the request was not a write to the log
 * @param revision of the write, 0 for none
 */
public record RequestOutcome(String word, long revision) {

    public static final String HEADER = "X-Heliograph-Outcome";

    private static final int FIRST_ERROR = 300;
    private static final int OUTCOME_UNKNOWN = 504;

    /**
     * @param request null if it was rejected before it reached a handler
     */
    static RequestOutcome of(ApiResponse response, @Nullable ApiRequest request) {
        if (request != null && request.isDryRun()) {
            return new RequestOutcome("dry-run", 0);
        }
        WriteOutcome outcome = request == null ? null : request.outcome();
        return outcome == null ? of(response.status()) : of(outcome);
    }

    static RequestOutcome of(WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Committed committed) {
            return new RequestOutcome(
                    committed.changed() ? "committed" : "unchanged",
                    committed.revision().value());
        }
        if (outcome instanceof WriteOutcome.MembersChanged members) {
            return new RequestOutcome(members.changed() ? "committed" : "unchanged", 0);
        }
        if (outcome instanceof WriteOutcome.Partial) {
            return new RequestOutcome("partial", 0);
        }
        return new RequestOutcome(outcome instanceof WriteOutcome.Unknown ? "unknown" : "refused", 0);
    }

    private static RequestOutcome of(int status) {
        if (status == OUTCOME_UNKNOWN) {
            return new RequestOutcome("unknown", 0);
        }
        return new RequestOutcome(status < FIRST_ERROR ? "done" : "refused", 0);
    }

    /** The format of the header and of the end of an audit line. */
    @Override
    public String toString() {
        return revision == 0 ? word : word + " revision " + revision;
    }
}
