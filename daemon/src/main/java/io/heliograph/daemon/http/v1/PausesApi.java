package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Pauses automatic failovers: of all clusters, of one, or of one server, which is in maintenance. Each pause ends by itself. */
public final class PausesApi {

    private static final Duration SHORTEST = Duration.ofMinutes(1);
    private static final Duration LONGEST = Duration.ofDays(30);

    private final LocalNode node;
    private final WriteService service;
    private final WriteHandler writes;

    public PausesApi(LocalNode node, WriteService service, WriteHandler writes) {
        this.node = node;
        this.service = service;
        this.writes = writes;
    }

    public void addTo(Router router) {
        router.addAsync("PUT", "/v1/pause", request -> {
                    Duration time = time(Json.body(request.body(), List.of("for")));
                    return writes.write(request, () -> service.pause("", null, time));
                })
                .addAsync("PUT", "/v1/clusters/{alias}/pause", this::pause);
    }

    private CompletableFuture<ApiResponse> pause(ApiRequest request) {
        String alias = request.path("alias");
        List<HostPort> servers = node.cluster(alias)
                .watch()
                .orElseThrow(() -> new HttpProblem(
                        ProblemKind.CONFLICT,
                        "the cluster '" + alias + "' is not watched, so that there are no automatic failovers"))
                .servers();
        ObjectNode body = Json.body(request.body(), List.of("for", "server"));
        HostPort server = Json.text(body, "server")
                .map(text -> ClustersApi.parseMaster("server", text))
                .orElse(null);
        if (server != null && !servers.contains(server)) {
            throw new HttpProblem(ProblemKind.CONFLICT, server + " is not one of the watched servers of " + alias);
        }
        Duration time = time(body);
        return writes.write(request, () -> service.pause(alias, server, time));
    }

    /** The length of a pause; zero if it ends now. */
    private static Duration time(ObjectNode body) {
        String text = Json.requiredText(body, "for");
        return Durations.parse(text)
                .filter(time -> time.isZero() || (time.compareTo(SHORTEST) >= 0 && time.compareTo(LONGEST) <= 0))
                .orElseThrow(() -> new HttpProblem(
                        ProblemKind.BAD_REQUEST,
                        "the field for should be a time from 1m to 30d, such as 2h, or 0s, not '" + text + "'"));
    }
}
