package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Reparent;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.MasterMove;
import io.heliograph.daemon.admin.Reparents;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.NotCommitted;
import io.heliograph.daemon.http.write.WaitOptions;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.Range;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.explain.LossSummary;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.preflight.ReparentPlanner.Plan;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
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
public record ReparentApi(
        LocalNode node, WriteService service, WriteHandler writes, ClusterJson clusters, Preflights preflights) {

    /** The blockers that {@code ignore} may name. A switchover never loses data. */
    private static final List<Blocker.Kind> IGNORABLE = Arrays.stream(Blocker.Kind.values())
            .filter(kind -> kind.isIgnorable() && !kind.isAboutLoss())
            .toList();

    private static final Duration PROMOTION_TIMEOUT = Duration.ofSeconds(12);

    /** The fields that both requests have. */
    interface Guarded {
        @Nullable
        HostPort expected();

        boolean dryRun();
    }

    @RequestSchema("switchover")
    record Switchover(
            @Nullable List<String> allowUsers,
            @Nullable HostPort candidate,
            @Nullable String candidateDataCentre,
            boolean dryRun,
            @Nullable HostPort expected,
            @Nullable HostPort from,
            @Nullable String fromDataCentre,
            @Nullable List<String> ignore,
            @Nullable String reason)
            implements Guarded {}

    @RequestSchema("failover")
    record Failover(
            @Nullable HostPort candidate,
            @Nullable String candidateDataCentre,
            boolean dryRun,
            @Nullable HostPort expected,
            boolean force,
            @Range(min = 0) @Nullable Long maxLostTransactions,
            @Nullable String reason,
            boolean skipHooks)
            implements Guarded {}

    @ResponseSchema(value = "Problem", isPart = true)
    record Summary(
            String alias,
            HostPort from,
            @Nullable HostPort to,
            long lostTransactions,
            @JsonInclude(Include.NON_EMPTY) List<String> warnings,
            List<BlockerJson> blockers) {}

    @ResponseSchema("ReparentResult")
    record Preview(
            @JsonUnwrapped Summary summary,
            LossSummary.@Nullable Outcome expectedLoss,
            @JsonUnwrapped DryRuns.Outlook outlook) {}

    @ResponseSchema("ReparentResult")
    record Completed(
            @JsonUnwrapped Summary summary, @JsonUnwrapped TimelineJson steps, String reason, long revision) {}

    @ResponseSchema("ReparentResult")
    record Unchanged(@JsonUnwrapped Summary summary, String unchanged) {}

    @ResponseSchema(value = "Problem", isPart = true)
    record OtherMaster(HostPort actual) {}

    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/switchover", RouteAccess.WRITE, this::switchover);
        router.addSlow("POST", "/v1/clusters/{alias}/failover", RouteAccess.WRITE, this::failover);
    }

    private CompletableFuture<ApiResponse> switchover(ApiRequest request) {
        Switchover body = Json.body(request.body(), Switchover.class);
        Set<Blocker.Kind> ignored = Fields.orEmpty(body.ignore()).stream()
                .map(ReparentApi::ignorable)
                .collect(Collectors.toSet());
        Request wanted = Request.switchover(body.candidate(), ignored, reason(body.reason(), "switchover"));
        MasterMove move =
                new MasterMove(body.from(), body.fromDataCentre(), body.candidate(), body.candidateDataCentre());
        if (!move.equals(MasterMove.ANY)) {
            node.catchUp();
            RegisteredCluster cluster = node.cluster(request.path("alias"));
            HostPort master = cluster.master().address();
            Optional<String> done = HttpProblem.require(move.whyUnneeded(
                    cluster,
                    server -> service.findServer(server, List.of(master)).isPresent()));
            if (done.isPresent() && (body.expected() == null || master.equals(body.expected()))) {
                DryRuns.isRequested(request, body.dryRun());
                Unchanged unchanged = new Unchanged(
                        new Summary(cluster.alias(), master, master, 0, List.of(), List.of()), done.get());
                return body.dryRun()
                        ? CompletableFuture.completedFuture(ApiResponse.ok(unchanged))
                        : writes.awaitDelivery(service.unchanged(cluster), WaitOptions.of(request), unchanged);
            }
        }
        return reparent(request, wanted, move, body, Set.copyOf(Fields.orEmpty(body.allowUsers())), Long.MAX_VALUE);
    }

    private CompletableFuture<ApiResponse> failover(ApiRequest request) {
        if (Json.hasField(request.body(), "master")) {
            throw HttpProblem.badRequest(
                    "a failover promotes a replica, and takes no master; to publish a master, run heliograph publish,"
                            + " or send this body to PUT /v1/clusters/" + request.path("alias") + "/master");
        }
        Failover body = Json.body(request.body(), Failover.class);
        if (body.skipHooks() && !body.force()) {
            throw HttpProblem.badRequest("--skip-hooks needs --force, because nothing then fences the old master");
        }
        Request wanted = Request.failover(
                        body.candidate(),
                        body.force(),
                        reason(body.reason(), body.force() ? "forced failover" : "manual failover"))
                .withSkipsHooks(body.skipHooks());
        return reparent(
                request,
                wanted,
                new MasterMove(null, null, body.candidate(), body.candidateDataCentre()),
                body,
                Set.of(),
                Objects.requireNonNullElse(body.maxLostTransactions(), Long.MAX_VALUE));
    }

    private static String reason(@Nullable String given, String fallback) {
        String reason = Fields.reason(given);
        return reason.isEmpty() ? fallback : reason;
    }

    private static Blocker.Kind ignorable(String name) {
        return IGNORABLE.stream()
                .filter(kind -> kind.text().equals(name))
                .findFirst()
                .orElseThrow(() -> Fields.invalid(
                        "ignore",
                        "names '" + name + "', which is not an ignorable blocker; valid names: "
                                + IGNORABLE.stream().map(Blocker.Kind::text).collect(Collectors.joining(", "))));
    }

    private CompletableFuture<ApiResponse> reparent(
            ApiRequest request, Request wanted, MasterMove move, Guarded body, Set<String> allowedUsers, long maxLost) {
        WaitOptions wait = WaitOptions.of(request);
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        String alias = cluster.alias();
        HostPort master = cluster.master().address();
        HostPort expected = Objects.requireNonNullElse(body.expected(), master);
        if (!expected.equals(master)) {
            return CompletableFuture.completedFuture(ProblemKind.CONFLICT.response(
                    "nothing was changed, because the master of " + alias + " is now " + master + ", not " + expected,
                    new OtherMaster(master)));
        }
        String operation = (wanted.isFailover() ? "the failover of " : "the switchover of ") + alias;

        boolean isDryRun = DryRuns.isRequested(request, body.dryRun());
        Plan plan =
                preflights.planner().plan(cluster, wanted, allowedUsers, HttpProblem.require(move.candidates(cluster)));
        Summary planned = new Summary(
                alias,
                master,
                plan.candidate(),
                plan.lostTransactions(),
                plan.blockers().isEmpty() ? plan.warnings() : List.of(),
                BlockerJson.of(plan.blockers()));
        if (isDryRun) {
            LossOutcome outcome = plan.outcome();
            return CompletableFuture.completedFuture(ApiResponse.ok(new Preview(
                    planned,
                    outcome == null ? null : LossSummary.Outcome.of(outcome),
                    new DryRuns.Outlook(
                            OperationJson.lastOf(cluster, node.state().history()), clusters.assess(cluster)))));
        }
        if (!plan.blockers().isEmpty()) {
            return CompletableFuture.completedFuture(blocked(operation, plan.blockers(), planned));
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
                        .thenCompose(reparent -> result(alias, operation, planned, reparent, wait))
                : CompletableFuture.completedFuture(writes.render(begun));
    }

    /** The 409 for an operation with at least one blocker; has the fields of {@code details}. */
    static ApiResponse blocked(String operation, List<Blocker> blockers, Record details) {
        List<String> problems = blockers.stream().map(Blocker::text).toList();
        if (problems.size() == 1) {
            return ProblemKind.CONFLICT.response(problems.get(0), details);
        }

        return ProblemKind.CONFLICT.response(
                operation + " has " + problems.size() + " blockers", details, new ProblemKind.Causes(problems));
    }

    /** Returns the newest state of the reparent, so that the response can report the outage, and a failed hook. */
    private CompletableFuture<@Nullable Reparent> awaitOutcome(String alias, @Nullable Reparent promoted, long end) {
        if (promoted == null || !Reparents.isPromoted(promoted)) {
            return CompletableFuture.completedFuture(promoted);
        }
        return Polling.await(end, 20, () -> {
                    Reparent current = find(node, alias, promoted.id());
                    return current == null
                            || (!Reparents.isPostPromoteDue(current, hasPostPromoteHook())
                                    && !current.awaitsFirstCommit());
                })
                .<@Nullable Reparent>thenApply(
                        inTime -> Objects.requireNonNullElse(find(node, alias, promoted.id()), promoted));
    }

    private CompletableFuture<ApiResponse> result(
            String alias, String operation, Summary planned, @Nullable Reparent reparent, WaitOptions wait) {
        if (reparent == null) {
            return CompletableFuture.completedFuture(ProblemKind.PARTLY_APPLIED.response(
                    operation + " had begun, but was superseded by another change; see heliograph cluster show "
                            + alias,
                    NotCommitted.PARTIAL));
        }
        TimelineJson steps = TimelineJson.of(reparent, node.state().history().of(alias));
        if (Reparents.isPending(reparent)) {
            return CompletableFuture.completedFuture(ProblemKind.OUTCOME_UNKNOWN.response(
                    operation + " is still running; heliograph cluster show " + alias
                            + " says what it waits for, and heliograph abort " + alias + " ends it",
                    planned,
                    steps));
        }
        Optional<String> failure = Reparents.failure(operation, alias, reparent);
        if (failure.isPresent()) {
            boolean hasSameMaster = reparent.to().equals(reparent.from());
            return CompletableFuture.completedFuture(
                    hasSameMaster
                            ? ProblemKind.CONFLICT.response(failure.get(), planned, steps)
                            : ProblemKind.PARTLY_APPLIED.response(failure.get(), NotCommitted.PARTIAL, planned, steps));
        }
        List<String> warnings = new ArrayList<>(planned.warnings());
        Reparents.postPromoteWarning(alias, reparent, hasPostPromoteHook()).ifPresent(warnings::add);
        RegisteredCluster cluster = node.cluster(alias);
        Completed completed = new Completed(
                new Summary(alias, reparent.from(), reparent.to(), planned.lostTransactions(), warnings, List.of()),
                steps,
                reparent.reason(),
                cluster.revision().value());
        return writes.awaitDelivery(service.unchanged(cluster), wait, completed);
    }

    private boolean hasPostPromoteHook() {
        return clusters.controller().isConfigured(Hook.POST_PROMOTE);
    }

    /**
     * Waits until a reparent has made a master writable or has ended, for at most 12 seconds.
     *
     * @return its state by then; null if another reparent or a published master has superseded it
     */
    public static CompletableFuture<@Nullable Reparent> awaitPromotion(LocalNode node, String alias, long id) {
        long end = System.nanoTime() + PROMOTION_TIMEOUT.toNanos();
        return Polling.await(
                        end, 20, () -> node.state().lastIndex() >= id && !Reparents.isPending(find(node, alias, id)))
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
