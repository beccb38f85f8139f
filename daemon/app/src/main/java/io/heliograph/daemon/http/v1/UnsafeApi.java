package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.ServerState;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.ClusterSetup;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.db.ErrantPreview;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.preflight.ReparentPlanner.RepairPlan;
import io.heliograph.failover.roles.ErrantRepair;
import io.heliograph.failover.roles.UnsafeCheck;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The requests of {@code heliograph unsafe}, with which the operator overrules a safety check. */
public record UnsafeApi(
        LocalNode node,
        ClusterSetup setup,
        WriteService service,
        WriteHandler writes,
        ClusterJson json,
        Preflights preflights) {

    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final String NOT_REPAIRED = "the errant transactions are not repaired: ";
    private static final String NOT_READ = "it does not respond, or this node has no admin login";

    /** The leader can change the roles between this node's check and its commit. */
    private static final int MAX_ATTEMPTS = 5;

    @RequestSchema("acceptData")
    record Accept(HostPort server, @Nullable String expectedErrant, boolean dryRun) {}

    @ResponseSchema("ErrantPreview")
    record Preview(
            String errantTransactions,
            @Nullable String blocker,
            @JsonUnwrapped ErrantPreview found) {}

    @RequestSchema("declareStopped")
    record Target(HostPort server) {}

    @ResponseSchema(value = "Written", isPart = true)
    record Released(List<String> released) {}

    private record NoFields() {}

    /** Only an administrator decides which data the nodes trust. The other two lose no more than a forced failover. */
    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/unsafe/accept-data", RouteAccess.ADMIN, this::acceptData)
                .addSlow("POST", "/v1/clusters/{alias}/unsafe/declare-stopped", RouteAccess.WRITE, this::declareStopped)
                .addAsync("POST", "/v1/unsafe/release-failovers", this::releaseFailovers);
    }

    private CompletableFuture<ApiResponse> acceptData(ApiRequest request) {
        Accept body = Json.body(request.body(), Accept.class);
        HostPort server = body.server();
        boolean isDryRun = DryRuns.isRequested(request, body.dryRun());
        UnsafeCheck check = check(request, server);
        String alias = check.cluster().alias();
        Optional<RepairPlan> read = preflights.planner().checkRepair(check.cluster(), server, isDryRun);
        RepairPlan plan = read.filter(each -> each.view().isReachable(server)).orElse(null);
        // what the log says about errant transactions concerns the server that this one has replaced
        boolean hasOtherIdentity = read.filter(
                        each -> each.view().get(server).state() == ProbeResult.State.OTHER_IDENTITY)
                .isPresent();
        String errant = plan == null ? "" : plan.repair().expectation();
        if (isDryRun) {
            return CompletableFuture.completedFuture(ApiResponse.ok(
                    plan == null
                            ? new Preview(
                                    "",
                                    hasOtherIdentity ? null : NOT_READ,
                                    new ErrantPreview(List.of(), List.of(uncompared(server, hasOtherIdentity))))
                            : new Preview(errant, plan.blocker(), plan.preview())));
        } else if (body.expectedErrant() != null && !body.expectedErrant().equals(errant)) {
            return CompletableFuture.completedFuture(changed(server));
        } else if (plan == null
                && !hasOtherIdentity
                && check.cluster().roles().of(server).isDiverged()) {
            return commitIf(true, request, new Command.Acknowledge(alias, server), NOT_REPAIRED + NOT_READ);
        } else if (plan == null || !plan.repair().isNeeded()) {
            return commitIf(check.hasDataToAccept(), request, new Command.Acknowledge(alias, server));
        } else if (plan.blocker() != null && check.cluster().roles().of(server).awaitsRepair()) {
            throw HttpProblem.conflict("the repair of " + server + " cannot continue: " + plan.blocker());
        } else if (plan.blocker() != null) {
            return commitIf(
                    check.hasDataToAccept(),
                    request,
                    new Command.Acknowledge(alias, server),
                    NOT_REPAIRED + plan.blocker());
        }
        return writes.write(request, () -> beginRepair(alias, server, plan))
                .thenCompose(response -> response.status() >= 300
                        ? CompletableFuture.completedFuture(response)
                        : awaitRepair(alias, server, response));
    }

    private static String uncompared(HostPort server, boolean hasOtherIdentity) {
        return hasOtherIdentity
                ? "the data of " + server + " has been replaced, and is compared once you have accepted it"
                : "this node cannot compare " + server + " with the master";
    }

    private WriteOutcome beginRepair(String alias, HostPort server, RepairPlan plan) {
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            RegisteredCluster cluster = node.cluster(alias);
            ErrantRepair repair = new ErrantRepair(cluster, plan.view(), server);
            if (repair.blocker().isPresent()
                    || !repair.gtids().equals(plan.repair().gtids())) {
                break;
            }
            WriteOutcome outcome = service.append(
                    new Command.SetRoleState(alias, cluster.revision().value(), repair.begun()));
            if (!(outcome instanceof WriteOutcome.Committed done)) {
                return outcome;
            }
            if (done.changed()) {
                return done.withServerChanges(
                                List.of(server + ": repaired the errant transactions up to " + repair.expectation()))
                        .with(repair.exposedReplicas().stream()
                                .map(other -> other + " is unreachable; if " + server
                                        + " is promoted before it has caught up, it receives the errant transactions")
                                .toList());
            }
            node.catchUp();
        }
        return new WriteOutcome.Refused("the cluster " + alias + " has changed during the checks; try again");
    }

    private CompletableFuture<ApiResponse> awaitRepair(String alias, HostPort server, ApiResponse committed) {
        Supplier<ServerState> state = () -> node.cluster(alias).roles().of(server);
        return Polling.await(
                        System.nanoTime() + REPAIR_TIMEOUT.toNanos(),
                        50,
                        () -> !state.get().awaitsRepair())
                .thenCompose(unused -> awaitProbes(alias))
                .thenApply(unused -> {
                    if (state.get().awaitsRepair()) {
                        return ProblemKind.OUTCOME_UNKNOWN.response(
                                "the leader is still repairing " + server + "; see heliograph cluster show " + alias);
                    }
                    return state.get().isDiverged() ? changed(server) : json.withCluster(committed, alias);
                });
    }

    /** Older probes would still show the errant transactions in the readiness of the response. */
    private CompletableFuture<?> awaitProbes(String alias) {
        long start = System.nanoTime();
        json.controller().probeSoon(alias);
        return Polling.await(
                start + PROBE_TIMEOUT.toNanos(),
                50,
                () -> json.controller().report(alias).values().stream()
                        .allMatch(probe -> probe.isDown()
                                || probe.ageMillis()
                                        < Duration.ofNanos(System.nanoTime() - start)
                                                .toMillis()));
    }

    private static ApiResponse changed(HostPort server) {
        return ProblemKind.CONFLICT.response(
                "the data of " + server + " is not accepted: its errant transactions have changed; repeat the dry run");
    }

    private CompletableFuture<ApiResponse> declareStopped(ApiRequest request) {
        UnsafeCheck check =
                check(request, Json.body(request.body(), Target.class).server());
        Optional<String> refusal = check.refusalOfDeclaration();
        if (refusal.isPresent()) {
            throw HttpProblem.conflict(refusal.get());
        }
        return commitIf(
                check.awaitsDeclaration(),
                request,
                new Command.DeclareStopped(check.cluster().alias(), check.server()));
    }

    private UnsafeCheck check(ApiRequest request, HostPort server) {
        String alias = request.path("alias");
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, server);
        RegisteredCluster cluster = node.cluster(alias);
        Monitoring.Kind kind = cluster.monitoring().orElseThrow().kind();
        return new UnsafeCheck(
                cluster,
                server,
                each -> setup.probe(alias, kind, List.of(each)).stream().findFirst());
    }

    private CompletableFuture<ApiResponse> commitIf(
            boolean isNeeded, ApiRequest request, Command command, String... warnings) {
        return writes.write(request, () -> {
                    WriteOutcome outcome = isNeeded ? service.append(command) : WriteOutcome.Committed.UNCHANGED;
                    return outcome instanceof WriteOutcome.Committed done ? done.with(List.of(warnings)) : outcome;
                })
                .thenApply(response -> json.withCluster(response, request.path("alias")));
    }

    private CompletableFuture<ApiResponse> releaseFailovers(ApiRequest request) {
        if (!request.body().isBlank()) {
            Json.body(request.body(), NoFields.class);
        }
        List<String> held = json.controller().statuses().entrySet().stream()
                .filter(each -> each.getValue().awaitsFailoverLimit())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();

        return writes.write(
                        request, () -> service.append(new Command.ReleaseFailovers(held, System.currentTimeMillis())))
                .thenApply(response -> response.withFields(new Released(held)));
    }
}
