package io.heliograph.daemon.http.v1;

import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.NameCheck;
import io.heliograph.daemon.admin.PublishCheck;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.Range;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Publishes a master that a hook, an operator or a program reports. Both routes run the same check. */
public record PublishApi(
        LocalNode node, WriteService service, WriteHandler writes, PublishCheck publishCheck, NameCheck names) {
    @RequestSchema("publish")
    record Publish(
            HostPort master,
            boolean register,
            @Nullable HostPort expected,
            @Range(min = 1) @Nullable Long generation,
            @Nullable String reason,
            boolean force) {}

    /** @param register ignored, so that a hook can send the same body to both routes */
    @RequestSchema("reportPromotion")
    record Promotion(
            HostPort master,
            boolean register,
            @Range(min = 1) @Nullable Long generation) {}

    public void addTo(Router router) {
        router.addAsync("PUT", "/v1/clusters/{alias}/master", this::publish)
                .addAsync("POST", "/v1/clusters/{alias}/promotion", this::reportPromotion);
    }

    /** Speeds up the first publish, which may be part of an outage. */
    public static void prepare() {
        Json.prepare(Publish.class, WriteHandler.Written.class);
    }

    private CompletableFuture<ApiResponse> publish(ApiRequest request) {
        String given = Fields.alias(request);
        Publish body = Json.body(request.body(), Publish.class);
        Fields.reason(body.reason());
        boolean isUrgent = request.origin().stamp().isPresent();
        Optional<WriteOutcome> failure =
                body.force() ? Optional.empty() : publishCheck.catchUpFor(given, body.master(), isUrgent);
        return failure.isPresent()
                ? writes.write(request, failure::get)
                : checkAndCommit(request, given, body, HttpProblem::require);
    }

    /** For a monitored cluster only, and with a problem type of its own for a server that fails the check. */
    private CompletableFuture<ApiResponse> reportPromotion(ApiRequest request) {
        Promotion body = Json.body(request.body(), Promotion.class);
        // a node that is cut off, or has just started, knows neither which clusters are monitored nor their masters
        if (!node.tryCatchUp()) {
            return CompletableFuture.completedFuture(TopologyApi.notAvailable());
        }
        String alias = service.aliasOf(request.path("alias"), body.master());
        TopologyApi.monitoring(node, alias);
        return checkAndCommit(
                request,
                alias,
                new Publish(body.master(), false, null, body.generation(), null, false),
                decision ->
                        decision.orElseThrow(refusal -> new HttpProblem(ProblemKind.NOT_PUBLISHED, refusal.message())));
    }

    /**
     * @param given the cluster's alias, or its master's address
     * @param require throws the problem for a server that fails the check
     */
    private CompletableFuture<ApiResponse> checkAndCommit(
            ApiRequest request,
            String given,
            Publish body,
            Function<Decision<PublishCheck.Approval>, PublishCheck.Approval> require) {
        String alias = service.aliasOf(given, body.master());
        HttpProblem.require(names.check(alias, List.of(body.master())));
        if (body.register()) {
            Capacity.OF_THIS_NODE.checkCluster(node.state(), alias, List.of());
        }
        long generation = Objects.requireNonNullElse(body.generation(), 0L);
        CompletableFuture<PublishCheck.Approval> approved = body.force()
                ? CompletableFuture.completedFuture(new PublishCheck.Approval(body.master(), List.of()))
                : publishCheck.check(alias, body.master(), generation).thenApply(require);
        return approved.thenCompose(approval -> writes.write(
                request,
                () -> names.registering(alias, () -> {
                    ClustersApi.checkOwnership(request, service, alias, approval.master());
                    WriteOutcome outcome = service.publish(
                            given,
                            approval.master(),
                            body.register(),
                            body.expected(),
                            generation,
                            Fields.reason(body.reason()),
                            request.caller().nameInHistory());
                    return names.warnOfOtherCluster(
                            alias,
                            approval.master(),
                            outcome instanceof WriteOutcome.Committed done ? done.with(approval.warnings()) : outcome);
                })));
    }
}
