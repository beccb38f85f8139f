package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.json.Json;
import io.heliograph.daemon.masters.WriteOutcome;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Responses of the orchestrator-compatible API: either a bare JSON string, or an envelope with Code, Message, Details.
 */
public final class OrchestratorResponses {

    /** Marks a record whose JSON fields begin with a capital letter, as orchestrator's do. */
    @JsonNaming(PropertyNamingStrategies.UpperCamelCaseStrategy.class)
    public interface UpperCamelCase {}

    private record Envelope(String code, String message, @Nullable Object details) implements UpperCamelCase {}

    private OrchestratorResponses() {}

    public static ApiResponse bare(int status, String text) {
        return ApiResponse.json(status, text);
    }

    public static ApiResponse envelope(int status, String code, String message, @Nullable Object details) {
        return ApiResponse.json(status, new Envelope(code, message, details));
    }

    public static ApiResponse error(String message) {
        return envelope(500, "ERROR", message, null);
    }

    public static ApiResponse unknownCluster(String hint) {
        return error("Unable to determine cluster name. clusterHint=" + hint);
    }

    /** For a write that was neither committed nor rejected by the state machine. */
    public static ApiResponse notWritten(WriteOutcome outcome) {
        return error(
                outcome instanceof WriteOutcome.Unknown unknown
                        ? "outcome unknown: " + unknown.message()
                        : "not leader");
    }

    /** Adds the envelope's fields to a problem response: without {@code Code}, clients take it for a success. */
    static ApiResponse withCode(ApiResponse response) {
        if (!response.contentType().equals(ApiResponse.PROBLEM)) {
            return response;
        }
        ObjectNode problem = Json.read(response.body().getBytes(StandardCharsets.UTF_8), new TypeReference<>() {});
        ObjectNode envelope = Json.MAPPER.valueToTree(
                new Envelope("ERROR", problem.path("detail").asText(), null));
        String body = Json.write(problem.setAll(envelope));
        return new ApiResponse(response.status(), response.contentType(), body, response.headers());
    }
}
