package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Reparent;
import io.heliograph.command.Step;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.plan.Request;
import io.heliograph.daemon.ha.runtime.ReparentPlanner.Plan;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /v1/clusters/{alias}/switchover} and {@code …/failover}: promotes a replica on the operator's request.
 */
public record ReparentApi(LocalNode node, WriteService service, WriteHandler writes, ClusterJson clusters) {

    /** The blockers that {@code ignore} may name. A switchover never loses data. */
    private static final List<Blocker.Kind> IGNORABLE = Arrays.stream(Blocker.Kind.values())
            .filter(kind -> kind.isIgnorable() && kind != Blocker.Kind.POSSIBLE_DATA_LOSS)
            .toList();

    private static final Duration PROMOTION_TIMEOUT = Duration.ofSeconds(12);

    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/switchover", RouteAccess.WRITE, this::switchover);
        router.addSlow("POST", "/v1/clusters/{alias}/failover", RouteAccess.WRITE, this::failover);
    }

    private CompletableFuture<ApiResponse> switchover(ApiRequest request) {
        ObjectNode body =
                Json.body(request.body(), List.of("allowUsers", "candidate", "dryRun", "expected", "ignore", "reason"));
        Request wanted = Request.switchover(
                Fields.optionalAddress(body, "candidate").orElse(null), ignored(body), reason(body, "switchover"));
        return reparent(request, wanted, body);
    }

    private CompletableFuture<ApiResponse> failover(ApiRequest request) {
        if (hasMaster(request.body())) {
            throw HttpProblem.badRequest(
                    "a failover promotes a replica, and takes no master; to publish a master, run heliograph publish,"
                            + " or send this body to PUT /v1/clusters/" + request.path("alias") + "/master");
        }
        ObjectNode body = Json.body(
                request.body(),
                List.of("candidate", "dryRun", "expected", "force", "maxLostTransactions", "reason", "skipHooks"));
        if (Json.flag(body, "skipHooks") && !Json.flag(body, "force")) {
            throw HttpProblem.badRequest("--skip-hooks needs --force, because nothing then fences the old master");
        }
        Request wanted = Request.failover(
                        Fields.optionalAddress(body, "candidate").orElse(null),
                        Json.flag(body, "force"),
                        reason(body, Json.flag(body, "force") ? "forced failover" : "manual failover"))
                .withSkipsHooks(Json.flag(body, "skipHooks"));
        return reparent(request, wanted, body);
    }

    private static boolean hasMaster(String body) {
        try {
            return Json.parse(body).has("master");
        } catch (JsonProcessingException e) {
            return false; // Json.body reports the syntax error
        }
    }

    private static String reason(ObjectNode body, String fallback) {
        String reason = Fields.reason(body);
        return reason.isEmpty() ? fallback : reason;
    }

    private static Set<Blocker.Kind> ignored(ObjectNode body) {
        return body.path("ignore").equals(Json.array())
                ? Set.of()
                : Json.texts(body, "ignore").stream()
                        .map(ReparentApi::ignorable)
                        .collect(Collectors.toSet());
    }

    private static Blocker.Kind ignorable(String name) {
        return IGNORABLE.stream()
                .filter(kind -> kind.text().equals(name))
                .findFirst()
                .orElseThrow(() -> HttpProblem.badRequest(
                        "the field ignore names '" + name + "', which is not an ignorable blocker; valid names: "
                                + IGNORABLE.stream().map(Blocker.Kind::text).collect(Collectors.joining(", "))));
    }

    private CompletableFuture<ApiResponse> reparent(ApiRequest request, Request wanted, ObjectNode body) {
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        String alias = cluster.alias();
        HostPort master = cluster.master().address();
        HostPort expected = Fields.optionalAddress(body, "expected").orElse(master);
        if (!expected.equals(master)) {
            return CompletableFuture.completedFuture(ProblemKind.CONFLICT.response(
                    "nothing was changed, because the master of " + alias + " is now " + master + ", not " + expected,
                    Json.object().put("actual", master.toString())));
        }
        String operation = (wanted.isFailover() ? "the failover of " : "the switchover of ") + alias;
        long maxLost = Fields.number(body, "maxLostTransactions", 0).orElse(Long.MAX_VALUE);
        boolean isDryRun = DryRuns.isRequested(request, body);
        Plan plan = clusters.controller().planner().plan(cluster, wanted, Set.copyOf(Json.texts(body, "allowUsers")));
        ObjectNode json = describe(cluster, plan);
        if (isDryRun) {
            return CompletableFuture.completedFuture(
                    ApiResponse.ok(ClusterJson.addOperation(cluster, json).set("readiness", clusters.assess(cluster))));
        }
        if (!plan.blockers().isEmpty()) {
            return CompletableFuture.completedFuture(blocked(operation, plan.blockers(), json));
        }
        if (plan.lostTransactions() > maxLost) {
            throw HttpProblem.conflict(
                    operation + " was not started: it would lose more transactions than the dry run has shown, "
                            + plan.lostTransactions() + " instead of " + maxLost);
        }
        WriteOutcome begun = writes.commit(
                request, () -> plan.begin(service, alias, request.caller().nameInHistory()));
        long end = System.nanoTime() + PROMOTION_TIMEOUT.toNanos();
        return begun instanceof WriteOutcome.Committed committed
                ? awaitPromotion(node, alias, committed.revision().index())
                        .thenCompose(reparent -> awaitOutcome(alias, reparent, end))
                        .thenApply(reparent -> result(alias, operation, json, reparent))
                : CompletableFuture.completedFuture(writes.render(begun));
    }

    /** The 409 for an operation with at least one blocker; has the fields of {@code json}. */
    static ApiResponse blocked(String operation, List<Blocker> blockers, ObjectNode json) {
        List<String> problems = blockers.stream().map(Blocker::text).toList();
        if (problems.size() == 1) {
            return ProblemKind.CONFLICT.response(problems.get(0), json);
        }
        json.set("problems", Json.array(problems));
        return ProblemKind.CONFLICT.response(operation + " has " + problems.size() + " blockers", json);
    }

    /** Returns the newest state of the reparent, so that the response can report the outage, and a failed hook. */
    private CompletableFuture<@Nullable Reparent> awaitOutcome(String alias, @Nullable Reparent promoted, long end) {
        if (promoted == null || !isPromoted(promoted)) {
            return CompletableFuture.completedFuture(promoted);
        }
        return Polling.await(end, 20, () -> {
                    Reparent current = find(node, alias, promoted.id());
                    return current == null || (!isPostPromoteDue(current) && !current.awaitsFirstCommit());
                })
                .<@Nullable Reparent>thenApply(
                        inTime -> Objects.requireNonNullElse(find(node, alias, promoted.id()), promoted));
    }

    private boolean isPostPromoteDue(@Nullable Reparent reparent) {
        return reparent != null
                && reparent.phase() == Reparent.Phase.REPOINTING
                && clusters.controller().isConfigured(Hook.POST_PROMOTE)
                && !reparent.has(Reparent.Fact.SKIPS_HOOKS)
                && reparent.progress().postPromoteFailure() == null;
    }

    private static ObjectNode describe(RegisteredCluster cluster, Plan plan) {
        ObjectNode json = Json.object()
                .put("alias", cluster.alias())
                .put("from", cluster.master().address().toString())
                .put("to", Objects.toString(plan.candidate(), null))
                .put("lostTransactions", plan.lostTransactions());
        if (plan.blockers().isEmpty()) {
            plan.warnings().forEach(warning -> addWarning(json, warning));
        }
        return json.set("blockers", ClusterJson.blockers(plan.blockers()));
    }

    private static void addWarning(ObjectNode json, String warning) {
        json.withArrayProperty("warnings").add(warning);
    }

    private ApiResponse result(String alias, String operation, ObjectNode planned, @Nullable Reparent reparent) {
        if (reparent == null) {
            return ProblemKind.CONFLICT.response(
                    operation + " was superseded by another change; see heliograph cluster show " + alias);
        }
        ClusterJson.addTimeline(reparent.timeline(), planned);
        if (isPending(reparent)) {
            return ProblemKind.OUTCOME_UNKNOWN.response(
                    operation + " is still running; heliograph cluster show " + alias
                            + " says what it waits for, and heliograph abort " + alias + " ends it",
                    planned);
        }
        if (reparent.to().equals(reparent.from())) {
            return ProblemKind.CONFLICT.response(reparent.reason(), planned);
        }
        if (!isPromoted(reparent)) {
            return ProblemKind.CONFLICT.response(
                    operation + " was aborted after " + reparent.to() + " was published; see heliograph cluster show "
                            + alias,
                    planned);
        }
        if (isPostPromoteDue(reparent)) {
            addWarning(planned, "post-promote has not ended; see heliograph cluster show " + alias);
        }
        Optional.ofNullable(reparent.progress().postPromoteFailure())
                .filter(text -> !text.isEmpty())
                .ifPresent(text -> addWarning(planned, text));
        return ApiResponse.ok(planned.put("from", reparent.from().toString())
                .put("to", reparent.to().toString())
                .put("reason", reparent.reason())
                .put("revision", node.cluster(alias).revision().value()));
    }

    /** Whether the reparent has made a new master writable. */
    public static boolean isPromoted(Reparent reparent) {
        return !reparent.to().equals(reparent.from())
                && reparent.timeline().stream().anyMatch(step -> step.type() == Step.Type.PROMOTED);
    }

    /** Whether the reparent has yet to make a master writable. */
    static boolean isPending(@Nullable Reparent reparent) {
        return reparent != null
                && (reparent.phase() == Reparent.Phase.DEMOTING || reparent.phase() == Reparent.Phase.PROMOTING);
    }

    /**
     * Waits until a reparent has made a master writable or has ended, for at most 12 seconds.
     *
     * @return its state by then; null if another reparent or a published master has superseded it
     */
    public static CompletableFuture<@Nullable Reparent> awaitPromotion(LocalNode node, String alias, long id) {
        long end = System.nanoTime() + PROMOTION_TIMEOUT.toNanos();
        return Polling.await(end, 20, () -> node.state().lastIndex() >= id && !isPending(find(node, alias, id)))
                .<@Nullable Reparent>thenApply(inTime -> find(node, alias, id));
    }

    private static @Nullable Reparent find(LocalNode node, String alias, long id) {
        return node.state()
                .clusters()
                .get(alias)
                .map(RegisteredCluster::reparentOrNull)
                .filter(each -> each.id() == id)
                .orElse(null);
    }
}
