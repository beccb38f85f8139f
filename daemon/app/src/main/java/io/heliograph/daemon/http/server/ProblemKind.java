package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.json.ResponseSchema;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Kinds of problem details (RFC 9457). {@code next} tells the client what to do and is the same for every response of a
 * kind; {@code detail} describes the single case. {@code docs/reference/errors.md} lists the same kinds.
 */
public enum ProblemKind {
    BAD_REQUEST(400, "Bad request", "Fix the request. GET /v1/openapi.yaml describes the API."),
    BAD_CONFIGURATION(400, "Bad configuration", "Nothing was changed. Fix the file, then reload again."),
    NOT_AUTHENTICATED(401, "Unauthorized", "Send a valid token: Authorization: Bearer NAME.SECRET, or HTTP basic."),
    NOT_ALLOWED(403, "Forbidden", "Use a token with the required role. heliograph token create makes one."),
    SWITCHED_OFF(403, "Switched off", "Use PUT and POST under /v1, or set http.state-changing-gets to true."),
    KEY_NOT_ALLOWED(
            403,
            "Key not allowed",
            "Nothing was changed. Add its prefix to kv.entry-prefixes on every node, and restart the nodes."),
    OTHER_SITE(403, "Cross-site request", "Use this node's own page, or send the request without a browser."),
    NOT_FOUND(404, "Not found", "GET /v1/openapi.yaml lists the paths."),
    UNKNOWN_CLUSTER(
            404, "Unknown cluster", "GET /v1/clusters lists the clusters. PUT /v1/clusters/{alias} registers one."),
    UNKNOWN_KEY(
            404,
            "Unknown key",
            "GET /v1/kv lists the keys. DELETE /v1/clusters/{alias}?deleteKeys=true deletes those of a cluster."),
    UNKNOWN_STORE(
            404, "Unknown store", "GET /v1/nodes lists the stores of each node. Send the request to the store's node."),
    UNKNOWN_MEMBER(404, "Unknown member", "GET /v1/members lists the members."),
    UNKNOWN_TOKEN(404, "Unknown token", "GET /v1/tokens lists the tokens."),
    METHOD_NOT_ALLOWED(405, "Method not allowed", "Use a method from the Allow header."),
    REQUEST_TIMEOUT(408, "Request timeout", "Nothing was changed. Retry, and send the body within 20 s."),
    CONFLICT(409, "Conflict", "Nothing was changed. Check the current state before you retry."),
    PARTLY_APPLIED(409, "Partly applied", "Read in detail what was changed. Check the current state before you retry."),
    AMBIGUOUS_ADDRESS(409, "Ambiguous address", "Nothing was changed. Name the cluster by its alias."),
    NOT_PUBLISHED(
            409,
            "Not published",
            "If the server really is the master, run heliograph publish ALIAS HOST:PORT --force."),
    NOT_JSON(415, "Unsupported media type", "Nothing was changed. Send JSON with Content-Type: application/json."),
    TOO_LARGE(413, "Too large", "Nothing was changed. Send less data, or several requests."),
    NOT_HTTP(400, "Bad request", "Send HTTP/1.1 with a shorter path or fewer headers."),
    TOO_MANY_FAILURES(429, "Too many failed logins", "Wait as long as Retry-After says, then send a valid token."),
    FAULT(500, "Internal error", "Check the log of this node, and report the error."),
    RELOAD_FAILED(500, "Reload failed", "Nothing was changed. Fix the cause in detail, then reload again."),
    SNAPSHOT_FAILED(500, "Snapshot failed", "Check the log and the free disk space of this node."),
    NOT_AVAILABLE(503, "Not available", "Nothing was changed. Check GET /v1/nodes, then retry."),
    // the command line compares the titles "Catching up", "Starting" and "Stopping"
    CATCHING_UP(503, "Catching up", "Retry in a moment, or use another node."),
    STARTING(503, "Starting", "Retry in a moment, or use another node."),
    STOPPING(503, "Stopping", "Nothing was changed. Use another node."),
    BUSY(503, "Busy", "Nothing was changed. Retry in a moment, or use another node."),
    STORE_NOT_AVAILABLE(503, "Store not available", "Check the store. GET /v1/node shows its state."),
    FULL(
            507,
            "Full",
            "Nothing was written. Delete plain entries, or give every node more memory: HELIOGRAPH_JAVA_OPTS=-Xmx1g."),
    OUTCOME_UNKNOWN(504, "Outcome unknown", "The request may have been applied. Check the state before you repeat it.");

    private static final String TYPE = "urn:heliograph:problem:";

    private final int status;
    private final String title;
    private final String next;

    ProblemKind(int status, String title, String next) {
        this.status = status;
        this.title = title;
        this.next = next;
    }

    @ResponseSchema("Problem")
    record Details(String type, String title, int status, String detail, String next) {}

    /** @param field the field of the request that is invalid; null if the problem is about no single field */
    @ResponseSchema(value = "Problem", isPart = true)
    public record Location(@JsonInclude(Include.NON_NULL) @Nullable String field) {}

    /** @param problems one line for each cause of a problem */
    @ResponseSchema(value = "Problem", isPart = true)
    public record Causes(@JsonInclude(Include.NON_EMPTY) List<String> problems) {}

    /**
     * @param detail what happened, one line
     * @param extras further fields
     */
    public ApiResponse response(String detail, Record... extras) {
        return response(status, detail, extras);
    }

    /** For {@link #NOT_HTTP}, Jetty chooses the status, for example 414 or 431. */
    ApiResponse response(int responseStatus, String detail, Record... extras) {
        String type = TYPE + name().toLowerCase(Locale.ROOT).replace('_', '-');
        ObjectNode body = (ObjectNode) Json.tree(new Details(type, title, responseStatus, detail, next));
        for (Record extra : extras) {
            body.setAll((ObjectNode) Json.tree(extra));
        }
        return new ApiResponse(responseStatus, ApiResponse.PROBLEM, new ApiResponse.Tree(body), Map.of());
    }
}
