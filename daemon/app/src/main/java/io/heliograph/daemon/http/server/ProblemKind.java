package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.daemon.json.ResponseSchema;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Kinds of problem details (RFC 9457). {@code next} tells the client what to do and is the same for every response of a
 * kind; {@code detail} describes the single case. Each constant's Javadoc appears in
 * {@code docs/reference/api.md}.
 */
public enum ProblemKind {
    /** A path, parameter, field or value is invalid, and {@code detail} says which. */
    BAD_REQUEST(400, "Bad request", "Fix the request. GET /v1/openapi.yaml describes the API."),
    /** A reload found errors in the configuration file, and {@code problems} lists them. */
    BAD_CONFIGURATION(400, "Bad configuration", "Nothing was changed. Fix the file, then reload again."),
    /** The token is missing, wrong or revoked. */
    NOT_AUTHENTICATED(401, "Unauthorized", "Send a valid token: Authorization: Bearer NAME.SECRET, or HTTP basic."),
    /** The token's role is too low. {@code detail} names the required role. */
    NOT_ALLOWED(403, "Forbidden", "Use a token with the required role. heliograph token create makes one."),
    /** A GET would change state, but {@code http.state-changing-gets} is {@code false}. */
    SWITCHED_OFF(403, "Switched off", "Use PUT and POST under /v1, or set http.state-changing-gets to true."),
    /** The key is not below any prefix in {@code kv.entry-prefixes}. */
    KEY_NOT_ALLOWED(
            403,
            "Key not allowed",
            "Nothing was changed. Add its prefix to kv.entry-prefixes on every node, and restart the nodes."),
    /** A browser tried to change something from a page other than the node's own. */
    OTHER_SITE(403, "Cross-site request", "Use this node's own page, or send the request without a browser."),
    /** The path does not exist. */
    NOT_FOUND(404, "Not found", "GET /v1/openapi.yaml lists the paths."),
    /** No cluster has this alias. */
    UNKNOWN_CLUSTER(
            404, "Unknown cluster", "GET /v1/clusters lists the clusters. PUT /v1/clusters/{alias} registers one."),
    /** The key does not exist. */
    UNKNOWN_KEY(
            404,
            "Unknown key",
            "GET /v1/kv lists the keys. DELETE /v1/clusters/{alias}?deleteKeys=true deletes those of a cluster."),
    /** This node has no store with this name. */
    UNKNOWN_STORE(
            404, "Unknown store", "GET /v1/nodes lists the stores of each node. Send the request to the store's node."),
    /** The group has no member with this id. */
    UNKNOWN_MEMBER(404, "Unknown member", "GET /v1/members lists the members."),
    /** Neither the group nor the tokens file has a token with this name. */
    UNKNOWN_TOKEN(404, "Unknown token", "GET /v1/tokens lists the tokens."),
    /** The path does not support this HTTP method. */
    METHOD_NOT_ALLOWED(405, "Method not allowed", "Use a method from the Allow header."),
    /** The node had not received the whole body after 20 seconds. */
    REQUEST_TIMEOUT(408, "Request timeout", "Nothing was changed. Retry, and send the body within 20 s."),
    /**
     * The current state does not allow the change. For example, the master is not the {@code expected} one, or the
     * operation has blockers.
     */
    CONFLICT(409, "Conflict", "Nothing was changed. Check the current state before you retry."),
    /**
     * A request with several steps failed halfway. For example, a switchover was aborted after its new master was
     * published.
     */
    PARTLY_APPLIED(409, "Partly applied", "Read in detail what was changed. Check the current state before you retry."),
    /** The request names a cluster by a server's address, which several clusters have. */
    AMBIGUOUS_ADDRESS(409, "Ambiguous address", "Nothing was changed. Name the cluster by its alias."),
    /** The server that was reported to {@code …/promotion} has failed the check. */
    NOT_PUBLISHED(
            409,
            "Not published",
            "If the server really is the master, run heliograph publish ALIAS HOST:PORT --force."),
    /** The request's content type is not JSON. */
    NOT_JSON(415, "Unsupported media type", "Nothing was changed. Send JSON with Content-Type: application/json."),
    /** The body is larger than 1 MiB. */
    TOO_LARGE(413, "Too large", "Nothing was changed. Send less data, or several requests."),
    /** The node cannot parse the request as HTTP. Other statuses, such as 414 and 431, are possible. */
    NOT_HTTP(400, "Bad request", "Send HTTP/1.1 with a shorter path or fewer headers."),
    /** Ten wrong tokens have come from the client's address. */
    TOO_MANY_FAILURES(429, "Too many failed logins", "Wait as long as Retry-After says, then send a valid token."),
    /** Heliograph has a bug. The node's log shows the cause. */
    FAULT(500, "Internal error", "Check the log of this node, and report the error."),
    /** The node cannot read a file that its configuration names. */
    RELOAD_FAILED(500, "Reload failed", "Nothing was changed. Fix the cause in detail, then reload again."),
    /** The node could not write a snapshot. */
    SNAPSHOT_FAILED(500, "Snapshot failed", "Check the log and the free disk space of this node."),
    /**
     * The node cannot reach a leader, or too many writes are waiting. During an upgrade, the request may also need a
     * higher format level.
     */
    NOT_AVAILABLE(503, "Not available", "Nothing was changed. Check GET /v1/nodes, then retry."),
    /** The node has just started, and does not have the group's current state yet. */
    CATCHING_UP(503, "Catching up", "Retry in a moment, or use another node."),
    /** The node is still opening its Raft log. */
    STARTING(503, "Starting", "Retry in a moment, or use another node."),
    /** The node is shutting down. */
    STOPPING(503, "Stopping", "Nothing was changed. Use another node."),
    /** The node is handling too many event streams, long lists or large bodies at once. */
    BUSY(503, "Busy", "Nothing was changed. Retry in a moment, or use another node."),
    /** The store to read or adopt does not respond. */
    STORE_NOT_AVAILABLE(503, "Store not available", "Check the store. GET /v1/node shows its state."),
    /**
     * The node's heap has no room for another cluster, monitored server or key. A change of master is never refused for
     * this reason.
     */
    FULL(
            507,
            "Full",
            "Nothing was written. Delete clusters or keys, or give every node more memory, as with HELIOGRAPH_JAVA_OPTS=-Xmx2g."),
    /** The node did not learn the result in time. */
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

    /**
     * @param field the field of the request that is invalid; null if the problem is about no single field
     * @param fieldProblem see {@link InvalidField#problemIn}
     */
    @ResponseSchema(value = "Problem", isPart = true)
    public record Location(
            @JsonInclude(Include.NON_NULL) @Nullable String field,
            @JsonInclude(Include.NON_NULL) @Nullable String fieldProblem) {

        public static Location of(@Nullable String field, String detail) {
            return new Location(field, field == null ? null : InvalidField.problemIn(detail, field));
        }
    }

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
