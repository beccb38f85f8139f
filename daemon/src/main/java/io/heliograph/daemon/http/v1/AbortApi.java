package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.command.Command.AbortReparent.Expected;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.FailoverPlan;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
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
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /v1/clusters/{alias}/abort}: ends a switchover, failover or rebuild, and reports the state in which that
 * leaves the servers.
 */
public record AbortApi(
        LocalNode node, LiveController controller, WriteService service, WriteHandler writes, DryRuns dryRuns) {

    /**
     * For this long after a reparent, an abort that names no server may be meant for that reparent, and have come too
     * late.
     */
    private static final Duration AMBIGUOUS_PERIOD = Duration.ofMinutes(5);

    public void addTo(Router router) {
        router.addSlow(
                "POST",
                "/v1/clusters/{alias}/abort",
                RouteAccess.WRITE,
                request -> CompletableFuture.completedFuture(abort(request)));
    }

    private ApiResponse abort(ApiRequest request) {
        String alias = request.path("alias");
        ObjectNode body = Fields.optionalBody(request, List.of("dryRun", "expectedId", "expectedPhase", "server"));
        Expected expected = expected(body);
        HostPort named = Fields.optionalAddress(body, "server").orElse(null);
        if (named != null && expected != null) {
            throw Fields.invalid("server", "cannot be combined with expectedId");
        }
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, named);
        HostPort recipient = named == null && expected == null ? impliedRecipient(node.cluster(alias)) : named;
        Command command = recipient == null
                ? service.abortCommand(alias, expected)
                : service.abortRebuildCommand(alias, recipient);
        if (DryRuns.isRequested(request, body)) {
            return dryRuns.ofCluster(alias, command);
        }
        RegisteredCluster before = node.cluster(alias);
        WriteOutcome outcome = writes.commit(
                request, () -> service.append(command, request.caller().nameInHistory()));
        if (!(outcome instanceof WriteOutcome.Committed committed)) {
            return writes.render(outcome);
        }
        RegisteredCluster after = node.cluster(alias);
        if (recipient != null) {
            ObjectNode json = Json.object()
                    .put("alias", alias)
                    .put("aborted", committed.changed())
                    .put("server", recipient.toString());
            ClusterJson.rebuild(after, recipient).ifPresent(rebuild -> json.set("rebuild", rebuild));
            return ApiResponse.ok(json);
        }
        Reparent reparent = after.reparentOrNull();
        if (committed.changed() && reparent != null) {
            // a switchover rolls back
            ReparentApi.awaitPromotion(node, alias, reparent.id()).join();
        }
        RegisteredCluster cluster = node.cluster(alias);
        Map<HostPort, ProbeResult> probes = probe(cluster);
        boolean isBlank = node.state().isBlank(cluster);
        long cooldownUntil = after.restrictions().cooldownUntil();
        ObjectNode json = Json.object()
                .put("alias", alias)
                .put("aborted", committed.changed())
                .put("master", cluster.master().address().toString())
                .put("blank", isBlank)
                .put("cooldownBegan", cooldownUntil > before.restrictions().cooldownUntil())
                .put("cooldownUntil", ClusterJson.deadline(cooldownUntil))
                .put("nextStep", nextStep(cluster, isBlank, probes))
                .set("servers", TopologyApi.probed(probes));
        return ApiResponse.ok(ClusterJson.addOperation(cluster, json));
    }

    /**
     * Returns the server whose rebuild an abort without a server ends; null if a reparent is running, or no rebuild is.
     *
     * @throws HttpProblem 409 if the operator may mean something else, because an abort can waste hours of copying
     */
    private static @Nullable HostPort impliedRecipient(RegisteredCluster cluster) {
        List<HostPort> rebuilding = cluster.roles().rebuilding();
        if (cluster.isReparenting() || rebuilding.isEmpty()) {
            return null;
        }
        Reparent last = cluster.reparentOrNull();
        long recently = System.currentTimeMillis() - AMBIGUOUS_PERIOD.toMillis();
        boolean hasJustEnded = last != null && last.timeline().stream().anyMatch(step -> step.time() > recently);
        if (rebuilding.size() == 1 && !hasJustEnded) {
            return rebuilding.get(0);
        }
        throw HttpProblem.conflict("nothing was aborted: "
                + (hasJustEnded ? "the switchover or failover has already ended" : "several rebuilds are running")
                + "; to end a rebuild, run "
                + rebuilding.stream()
                        .map(server -> Commands.abortRebuild(cluster.alias(), server))
                        .collect(Collectors.joining(" or ")));
    }

    private static @Nullable Expected expected(ObjectNode body) {
        Optional<Long> id = Fields.number(body, "expectedId", 1);
        Optional<Reparent.Phase> phase = Json.text(body, "expectedPhase").map(text -> Arrays.stream(
                        Reparent.Phase.values())
                .filter(each -> each.name().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> Fields.invalid(
                        "expectedPhase", "should be demoting, promoting, repointing or done, not '" + text + "'")));
        if (id.isPresent() != phase.isPresent()) {
            throw HttpProblem.badRequest("the fields expectedId and expectedPhase must be given together");
        }
        return id.isPresent() ? new Expected(id.get(), phase.get()) : null;
    }

    /** Empty if this node has no login. */
    private Map<HostPort, ProbeResult> probe(RegisteredCluster cluster) {
        Monitoring monitoring = cluster.monitoringOrNull();
        return monitoring == null || !controller.kinds().contains(monitoring.kind())
                ? Map.of()
                : controller
                        .find(monitoring.kind(), List.of(), monitoring.servers(), List.of())
                        .join()
                        .servers();
    }

    private static String nextStep(RegisteredCluster cluster, boolean isBlank, Map<HostPort, ProbeResult> probes) {
        String alias = cluster.alias();
        HostPort master = cluster.master().address();
        ProbeResult probe = probes.get(master);
        List<HostPort> writable = probes.entrySet().stream()
                .filter(each -> each.getValue().writable())
                .map(Map.Entry::getKey)
                .toList();
        if (ReparentApi.isPending(cluster.reparentOrNull())) {
            return "the leader is still making " + master + " writable; to stop that too, run heliograph abort " + alias
                    + " again";
        } else if (probe == null) {
            return "this node has not probed the master; run heliograph cluster show " + alias;
        } else if (writable.size() > 1) {
            return "several servers are writable; make all but one read-only, then run heliograph cluster show "
                    + alias;
        } else if (writable.size() == 1 && (isBlank || !probe.writable())) {
            return "if " + writable.get(0) + " is to be the master, run heliograph publish " + alias + " "
                    + writable.get(0);
        } else if (probe.writable()) {
            return master + " accepts writes; repoint and start any replica that does not replicate from it";
        }
        Blocker ofResuming = FailoverPlan.blockerOfResuming(cluster, Replicas.view(cluster, probes))
                .orElse(null);
        if (ofResuming != null) {
            return ofResuming.message() + "; leave it read-only, and run " + ofResuming.command();
        } else if (probe.source() != null) {
            return master + " is published, but is still a replica; when it has applied its relay log, run "
                    + Commands.detachAndMakeWritable(master);
        }
        return probe.isReachable()
                ? "no server accepts writes; to keep the master, run " + Commands.makeWritable(master)
                : "no reachable server accepts writes; start " + master
                        + ", or make sure that it is down and run heliograph failover " + alias;
    }
}
