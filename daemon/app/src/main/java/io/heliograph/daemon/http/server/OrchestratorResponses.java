package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.json.OrchestratorErrors;

/**
 * Responses of the orchestrator-compatible API: either a bare JSON string, or an envelope with Code, Message, Details.
 */
public final class OrchestratorResponses {

    private OrchestratorResponses() {}

    public static ApiResponse bare(int status, String text) {
        return ApiResponse.json(status, TextNode.valueOf(text));
    }

    public static ApiResponse envelope(int status, String code, String message, JsonNode details) {
        return ApiResponse.json(
                status, Json.object().put("Code", code).put("Message", message).set("Details", details));
    }

    public static ApiResponse ok(String message, JsonNode details) {
        return envelope(200, "OK", message, details);
    }

    public static ApiResponse ok(String message, String details) {
        return ok(message, TextNode.valueOf(details));
    }

    public static ApiResponse error(String message) {
        return envelope(500, "ERROR", message, NullNode.getInstance());
    }

    public static ApiResponse unknownCluster(String hint) {
        return error("Unable to determine cluster name. clusterHint=" + hint);
    }

    /** For a write that was neither committed nor rejected by the state machine. */
    public static ApiResponse notWritten(WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Invalid invalid) {
            return error(invalid.message());
        }
        return error(
                outcome instanceof WriteOutcome.Unknown unknown
                        ? OrchestratorErrors.OUTCOME_UNKNOWN + unknown.message()
                        : OrchestratorErrors.NOT_LEADER);
    }

    /** Adds the envelope's fields to a problem response: without {@code Code}, clients take it for a success. */
    static ApiResponse withCode(ApiResponse response) {
        if (response.contentType().equals(ApiResponse.PROBLEM)
                && response.content() instanceof ApiResponse.Tree tree
                && tree.json() instanceof ObjectNode problem) {
            problem.put("Code", "ERROR")
                    .put("Message", problem.path("detail").asText())
                    .putNull("Details");
        }
        return response;
    }
}
