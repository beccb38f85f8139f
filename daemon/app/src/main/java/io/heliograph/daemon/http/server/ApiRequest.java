package io.heliograph.daemon.http.server;

import io.heliograph.core.auth.AuthenticatedCaller;
import io.heliograph.core.auth.Caller;
import io.heliograph.core.auth.Role;
import io.heliograph.core.masters.Origin;
import io.heliograph.core.masters.WriteOutcome;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Fields;
import org.jspecify.annotations.Nullable;

/** An authorized request with its body, as a handler gets it. Used by one thread at a time. */
public final class ApiRequest {

    private final Request request;
    private final Map<String, String> pathValues;
    private final Fields query;
    private final byte[] body;
    private final AuthenticatedCaller sender;
    private final long arrivalNanos;
    private final boolean isAfterFreeze;
    private volatile @Nullable WriteOutcome outcome;
    private volatile boolean isDryRun;

    /** @param arrivalNanos see {@link Origin#arrivalNanos} */
    ApiRequest(
            Request request,
            Map<String, String> pathValues,
            byte[] body,
            AuthenticatedCaller sender,
            long arrivalNanos,
            boolean isAfterFreeze) {
        this.isAfterFreeze = isAfterFreeze;
        this.arrivalNanos = arrivalNanos;
        this.request = request;
        this.pathValues = pathValues;
        this.body = body;
        this.sender = sender;
        try {
            this.query = Request.extractQueryParameters(request);
        } catch (RuntimeException e) {
            throw HttpProblem.badRequest("cannot decode the query: " + e.getMessage());
        }
    }

    /** See {@link ArrivalTimes#isAfterFreeze}. The node then refuses writes without a stamp. */
    public boolean isAfterFreeze() {
        return isAfterFreeze;
    }

    /** The decoded value of {@code {name}} in the route's pattern; empty when the pattern has no such name. */
    public String path(String name) {
        return pathValues.getOrDefault(name, "");
    }

    /** The decoded value of a query parameter; empty if it is absent. */
    public Optional<String> query(String name) {
        return Optional.ofNullable(query.getValue(name))
                .map(value -> OrchestratorRequests.withoutLineFeed(request, value));
    }

    /**
     * @throws HttpProblem 400 when the query has a parameter that is not in {@code known}, for example a mistyped one
     */
    public void checkQueryNames(Set<String> known) {
        for (String name : query.getNames()) {
            if (!known.contains(name)) {
                throw HttpProblem.badRequest("unknown parameter '" + name + "'; known are " + new TreeSet<>(known));
            }
        }
    }

    /** Sets the outcome of the requested write, for the audit log. */
    public void setOutcome(WriteOutcome result) {
        outcome = result;
    }

    /** Null when the request attempted no write. */
    @Nullable
    WriteOutcome outcome() {
        return outcome;
    }

    /** Notes for the audit log that the request changes nothing. */
    public void markAsDryRun() {
        isDryRun = true;
    }

    boolean isDryRun() {
        return isDryRun;
    }

    /** Whether the header {@code Accept} names HTML, as that of a browser does. */
    public boolean acceptsHtml() {
        return request.getHeaders().contains(HttpHeader.ACCEPT, "text/html");
    }

    /** Browsers send the first header only to a secure origin. */
    boolean isFromBrowser() {
        return request.getHeaders().contains("Sec-Fetch-Site")
                || request.getHeaders().contains(HttpHeader.ACCEPT_LANGUAGE);
    }

    /** When the caller has made the request. */
    public Origin origin() {
        return new Origin(StampCookie.of(request), arrivalNanos);
    }

    public boolean isDelete() {
        return request.getMethod().equals("DELETE");
    }

    public Caller caller() {
        return sender.caller();
    }

    /** Whether the caller's credential is still valid, as far as this node knows now. */
    public boolean isCallerValid() {
        return sender.isValid().getAsBoolean();
    }

    public boolean isByAdmin() {
        return caller().role().includes(Role.ADMIN);
    }

    int length() {
        return body.length;
    }

    /**
     * The body as text.
     *
     * @throws HttpProblem 400 when it is not UTF-8
     */
    public String body() {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(body))
                    .toString();
        } catch (CharacterCodingException e) {
            throw HttpProblem.badRequest("the body is not UTF-8");
        }
    }
}
