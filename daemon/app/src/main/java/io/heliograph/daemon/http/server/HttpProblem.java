package io.heliograph.daemon.http.server;

import io.heliograph.core.auth.Caller;
import io.heliograph.core.config.Durations;
import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.kv.ErrorMessages;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Ends a request with a problem response. */
public final class HttpProblem extends RuntimeException {

    private final ProblemKind kind;
    private final transient List<String> problems;
    private final transient Map<String, String> headers;
    private @Nullable String field;

    /**
     * @param detail what happened, one line
     */
    public HttpProblem(ProblemKind kind, String detail) {
        this(kind, detail, Map.of(), List.of());
    }

    /**
     * @param problems the causes, one line each, for the member {@code problems}
     */
    public HttpProblem(ProblemKind kind, String detail, List<String> problems) {
        this(kind, detail, Map.of(), problems);
    }

    HttpProblem(ProblemKind kind, String detail, Map<String, String> headers) {
        this(kind, detail, headers, List.of());
    }

    private HttpProblem(ProblemKind kind, String detail, Map<String, String> headers, List<String> problems) {
        super(detail, null, false, false);
        this.problems = problems;
        this.kind = kind;
        this.headers = headers;
    }

    /** A {@link ProblemKind#BAD_REQUEST}. */
    public static HttpProblem badRequest(String detail) {
        return new HttpProblem(ProblemKind.BAD_REQUEST, detail);
    }

    /** Names the invalid field of the request, unless a nested field is named already. Returns this problem. */
    public HttpProblem about(@Nullable String name) {
        field = field == null ? name : field;
        return this;
    }

    /** A {@link ProblemKind#CONFLICT}. */
    public static HttpProblem conflict(String detail) {
        return new HttpProblem(ProblemKind.CONFLICT, detail);
    }

    /**
     * A {@link ProblemKind#NOT_ALLOWED} for a caller that is limited to some clusters.
     *
     * @param suffix follows the list of these clusters
     */
    public static HttpProblem outsideClusters(Caller caller, String suffix) {
        return new HttpProblem(
                ProblemKind.NOT_ALLOWED,
                caller.name() + " may change only " + String.join(", ", caller.clusters()) + suffix);
    }

    /**
     * Returns what a rule has decided.
     *
     * @throws HttpProblem 400 or 409 if the rule has refused
     */
    public static <T> T require(Decision<T> decision) {
        return decision.orElseThrow(refusal -> refusal instanceof WriteOutcome.Refused refused
                ? new HttpProblem(ProblemKind.CONFLICT, refused.message(), refused.problems())
                : badRequest(refusal.message())
                        .about(refusal instanceof WriteOutcome.Invalid invalid ? invalid.field() : null));
    }

    /** Unwraps the exception that a future adds. */
    public static Throwable causeOf(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** What a future failed with, as one line. */
    public static String messageOf(Throwable failure, Duration timeout) {
        Throwable cause = causeOf(failure);
        return cause instanceof TimeoutException
                ? "no response within " + Durations.text(timeout)
                : ErrorMessages.oneLine(cause);
    }

    /**
     * Returns the supplied value.
     *
     * @param prefix prefix of the error message
     * @throws HttpProblem 400 if the supplier throws an {@link IllegalArgumentException}
     */
    public static <T> T valid(String prefix, Supplier<T> value) {
        try {
            return value.get();
        } catch (IllegalArgumentException e) {
            throw badRequest(prefix + e.getMessage()).about(InvalidField.nameIn(e));
        }
    }

    /** As {@link #valid}, for a check that returns nothing. Returns the value. */
    public static <T> T checked(String prefix, T value, Consumer<T> check) {
        return valid(prefix, () -> {
            check.accept(value);
            return value;
        });
    }

    public ProblemKind.Location location() {
        return ProblemKind.Location.of(field, String.valueOf(getMessage()));
    }

    ApiResponse response() {
        ApiResponse problem = kind.response(String.valueOf(getMessage()), new ProblemKind.Causes(problems), location());
        return new ApiResponse(problem.status(), problem.contentType(), problem.content(), headers);
    }
}
