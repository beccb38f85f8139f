package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.daemon.config.ConfigurationException;
import io.heliograph.daemon.config.Problem;
import io.heliograph.daemon.config.Reload;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.OrchestratorResponses;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import java.io.IOException;
import java.util.List;

/** {@code POST /v1/reload} and {@code GET /api/reload-configuration}: this node reads its configuration file again. */
public record ReloadApi(Reload reload) {

    public void addTo(Router router) {
        router.add("POST", "/v1/reload", RouteAccess.ADMIN, request -> reloadForV1())
                .add("GET", "/api/reload-configuration", RouteAccess.ADMIN, request -> reloadForOrchestrator());
    }

    private ApiResponse reloadForV1() {
        try {
            Reload.Done done = reload.run();
            ObjectNode body = Json.object();
            body.set("applied", Json.array(done.applied()));
            body.set("needsRestart", Json.array(done.needsRestart()));
            return ApiResponse.ok(body);
        } catch (ConfigurationException e) {
            ObjectNode extra = Json.object();
            extra.set("problems", Json.list(lines(e), TextNode::valueOf));
            return ProblemKind.BAD_CONFIGURATION.response("nothing was changed: " + String.join("; ", lines(e)), extra);
        } catch (IOException e) {
            throw new HttpProblem(ProblemKind.RELOAD_FAILED, "nothing was changed: " + e.getMessage());
        }
    }

    private ApiResponse reloadForOrchestrator() {
        try {
            reload.run();
            return OrchestratorResponses.ok("Config reloaded", TextNode.valueOf(""));
        } catch (ConfigurationException e) {
            return OrchestratorResponses.error("Config not reloaded: " + String.join("; ", lines(e)));
        } catch (IOException e) {
            return OrchestratorResponses.error("Config not reloaded: " + e.getMessage());
        }
    }

    private static List<String> lines(ConfigurationException e) {
        return e.problems().stream().map(Problem::toString).toList();
    }
}
