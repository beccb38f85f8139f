package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.ha.explain.ConditionText;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Pauses and resumes automatic failover, for all clusters or for one, and puts servers into maintenance. Each of these
 * expires. Also releases the failovers that wait for the group's limit.
 */
public record PausesApi(LocalNode node, WriteService service, WriteHandler writes, ClusterJson json, DryRuns dryRuns) {

    private static final Duration SHORTEST = Duration.ofMinutes(1);

    /** Every pause expires, also orchestrator's unlimited {@code disable-global-recoveries}. */
    public static final Duration LONGEST = Duration.ofDays(30);

    private static final Duration EXCLUSION_TIMEOUT = Duration.ofSeconds(5);

    public void addTo(Router router) {
        String pause = "/v1/clusters/{alias}/pause";
        String maintenance = "/v1/clusters/{alias}/maintenance/{server}";
        List<String> fields = List.of("for", "dryRun");
        router.addAsync("PUT", "/v1/pause", request -> pauseAll(request, Json.body(request.body(), fields)))
                .addWithDryRun("DELETE", "/v1/pause", request -> pauseAll(request, Json.object()))
                .addAsync("POST", "/v1/failover-limit/release", this::release)
                .addAsync("PUT", pause, request -> pause(request, Json.body(request.body(), fields), null))
                .addWithDryRun("DELETE", pause, request -> pause(request, Json.object(), null))
                .addAsync("PUT", maintenance, request -> {
                    ObjectNode body = Json.body(request.body(), List.of("for", "reason", "dryRun"));
                    return pause(request, body, server(request));
                })
                .addWithDryRun("DELETE", maintenance, request -> pause(request, Json.object(), server(request)));
    }

    private CompletableFuture<ApiResponse> pauseAll(ApiRequest request, ObjectNode body) {
        Command.Pause command = service.pauseCommand("", null, duration(request, body), "");
        if (DryRuns.isRequested(request, body)) {
            return CompletableFuture.completedFuture(dryRuns.ofGroup(command));
        }
        return writes.write(request, () -> append(command))
                .thenApply(response -> response.withField(
                        "pausedUntil",
                        Json.object().textNode(ClusterJson.deadline(node.state().pausedUntil()))));
    }

    private CompletableFuture<ApiResponse> pause(ApiRequest request, ObjectNode body, @Nullable HostPort server) {
        String alias = request.path("alias");
        Command.Pause command = service.pauseCommand(alias, server, duration(request, body), Fields.reason(body));
        ClustersApi.requireMonitored(node, alias, server);
        if (DryRuns.isRequested(request, body)) {
            return CompletableFuture.completedFuture(dryRuns.ofCluster(alias, command));
        }
        return writes.write(request, () -> append(command)).thenCompose(response -> awaitExclusion(node, alias, server)
                .thenApply(done -> json.withCluster(response, alias)));
    }

    /** Warns of each reparent that a pause has come too late for. */
    private WriteOutcome append(Command.Pause pause) {
        WriteOutcome outcome = service.append(pause);
        if (!(outcome instanceof WriteOutcome.Committed done)
                || pause.server() != null
                || pause.until() <= pause.decidedAt()) {
            return outcome;
        }
        return done.with(node.state().clusters().monitored().stream()
                .filter(cluster -> cluster.isChangingMaster()
                        && (pause.alias().isEmpty() || pause.alias().equals(cluster.alias())))
                .flatMap(cluster -> Stream.ofNullable(cluster.reparentOrNull())
                        .filter(reparent -> reparent.has(Reparent.Fact.UNDER_WAY))
                        .map(reparent -> ConditionText.reparentContinues(ClusterJson.kind(reparent), cluster.alias())))
                .toList());
    }

    private CompletableFuture<ApiResponse> release(ApiRequest request) {
        if (!request.body().isBlank()) {
            Json.body(request.body(), List.of());
        }
        List<String> held = json.controller().statuses().entrySet().stream()
                .filter(each -> each.getValue().awaitsFailoverLimit())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();

        return writes.write(
                        request, () -> service.append(new Command.ReleaseFailovers(held, System.currentTimeMillis())))
                .thenApply(response -> response.withField("released", Json.array(held)));
    }

    /**
     * Lets a script stop a semi-sync replica right after its maintenance begins. After the timeout, the readiness warns
     * instead.
     *
     * @param server null for the pause of a cluster, which does not wait
     * @return completes when the server has left the semi-sync set or has to stay in it, or after five seconds
     */
    public static CompletableFuture<Boolean> awaitExclusion(LocalNode node, String alias, @Nullable HostPort server) {
        long end = System.nanoTime() + EXCLUSION_TIMEOUT.toNanos();
        return Polling.await(
                end,
                50,
                () -> server == null
                        || node.state()
                                .clusters()
                                .get(alias)
                                .filter(cluster -> awaitsExclusion(cluster, server))
                                .isEmpty());
    }

    private static boolean awaitsExclusion(RegisteredCluster cluster, HostPort server) {
        long now = System.currentTimeMillis();
        SemiSync semiSync = cluster.semiSync();
        List<HostPort> replicas = semiSync.servers().stream()
                .filter(each -> !each.equals(cluster.master().address()))
                .toList();
        return cluster.policy().isAutomatic()
                && replicas.contains(server)
                && cluster.isInMaintenance(server, now)
                && replicas.stream()
                                .filter(each -> !cluster.isInMaintenance(each, now))
                                .count()
                        >= semiSync.requiredAcks();
    }

    private static HostPort server(ApiRequest request) {
        return Fields.address("server", request.path("server"));
    }

    /** Zero for DELETE, which ends the pause. */
    private static Duration duration(ApiRequest request, ObjectNode body) {
        if (request.isDelete()) {
            return Duration.ZERO;
        }
        String text = Json.requiredText(body, "for");
        return HttpProblem.valid("the field for ", () -> parseDuration(text));
    }

    /**
     * Parses the length of a pause or a maintenance.
     *
     * @throws IllegalArgumentException with a message that continues the name of the field
     */
    public static Duration parseDuration(String text) {
        return Durations.parse(text)
                .filter(time -> time.compareTo(SHORTEST) >= 0 && time.compareTo(LONGEST) <= 0)
                .orElseThrow(() -> new IllegalArgumentException(
                        "should be a time from 1m to 30d, such as 2h, not '" + text + "'"));
    }
}
