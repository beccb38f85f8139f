package io.heliograph.daemon.http.v1;

import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Problem;
import io.heliograph.core.config.Reload;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.OrchestratorResponses;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.json.ResponseSchema;
import java.io.IOException;
import java.util.List;

/** {@code POST /v1/reload} and {@code GET /api/reload-configuration}: this node reads its configuration file again. */
public record ReloadApi(Reload reload) {

    @ResponseSchema("reload")
    record Reloaded(List<String> applied, List<String> needsRestart) {}

    @ResponseSchema(value = "Problem", isPart = true)
    record Errors(LazyList<String> problems) {}

    public void addTo(Router router) {
        router.add("POST", "/v1/reload", RouteAccess.ADMIN, request -> reloadForV1())
                .add("GET", "/api/reload-configuration", RouteAccess.ADMIN, request -> reloadForOrchestrator());
    }

    private ApiResponse reloadForV1() {
        try {
            Reload.Done done = reload.run();
            return ApiResponse.ok(new Reloaded(done.applied(), done.needsRestart()));
        } catch (ConfigurationException e) {

            return ProblemKind.BAD_CONFIGURATION.response(
                    "nothing was changed: " + String.join("; ", lines(e)), new Errors(LazyList.of(lines(e))));
        } catch (IOException e) {
            throw new HttpProblem(ProblemKind.RELOAD_FAILED, "nothing was changed: " + e.getMessage());
        }
    }

    private ApiResponse reloadForOrchestrator() {
        try {
            reload.run();
            return OrchestratorResponses.ok("Config reloaded", "");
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
