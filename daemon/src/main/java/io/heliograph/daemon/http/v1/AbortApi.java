package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.heliograph.command.Command;
import io.heliograph.command.Command.AbortReparent.Expected;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.daemon.admin.Reparents;
import io.heliograph.daemon.ha.explain.Commands;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ProbeResult;
import io.heliograph.daemon.ha.plan.FailoverPlan;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.Range;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /v1/clusters/{alias}/abort}: ends a switchover, failover or rebuild, and reports the state in which that
 * leaves the servers.
 */
public record AbortApi(
        LocalNode node, LiveController controller, WriteService service, WriteHandler writes, DryRuns dryRuns) {

    @RequestSchema("abort")
    record Abort(
            boolean dryRun,
            @Range(min = 1) @Nullable Long expectedId,
            Reparent.@Nullable Phase expectedPhase,
            @Nullable HostPort server) {

        Abort {
            if ((expectedId == null) != (expectedPhase == null)) {
                throw new IllegalArgumentException("the fields expectedId and expectedPhase must be given together");
            } else if (server != null && expectedId != null) {
                throw new IllegalArgumentException("the field server cannot be combined with expectedId");
            }
        }

        @Nullable
        Expected expected() {
            return expectedId == null || expectedPhase == null ? null : new Expected(expectedId, expectedPhase);
        }
    }

    @ResponseSchema("Aborted")
    record Aborted(
            String alias,
            boolean aborted,
            HostPort master,
            boolean blank,
            boolean cooldownBegan,
            @Nullable Instant cooldownUntil,
            String nextStep,
            List<TopologyApi.DiscoveredServer> servers,
            @JsonInclude(Include.NON_NULL) @Nullable OperationJson lastOperation) {}

    @ResponseSchema("AbortedRebuild")
    record AbortedRebuild(
            String alias,
            boolean aborted,
            HostPort server,
            @JsonInclude(Include.NON_NULL) @Nullable RebuildJson rebuild) {}

    public void addTo(Router router) {
        router.addSlow(
                "POST",
                "/v1/clusters/{alias}/abort",
                RouteAccess.WRITE,
                request -> CompletableFuture.completedFuture(abort(request)));
    }

    private ApiResponse abort(ApiRequest request) {
        String alias = request.path("alias");
        Abort body = Fields.optionalBody(request, Abort.class);
        Expected expected = body.expected();
        HostPort named = body.server();
        node.catchUp();
        ClustersApi.requireMonitored(node, alias, named);
        HostPort recipient = named == null && expected == null
                ? HttpProblem.require(Reparents.rebuildToAbort(node.cluster(alias), System.currentTimeMillis()))
                        .orElse(null)
                : named;
        Command command = recipient == null
                ? service.abortCommand(alias, expected)
                : service.abortRebuildCommand(alias, recipient);
        if (DryRuns.isRequested(request, body.dryRun())) {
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
            return ApiResponse.ok(
                    new AbortedRebuild(alias, committed.changed(), recipient, RebuildJson.lastOf(after, recipient)));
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
        return ApiResponse.ok(new Aborted(
                alias,
                committed.changed(),
                cluster.master().address(),
                isBlank,
                cooldownUntil > before.restrictions().cooldownUntil(),
                ClusterJson.deadline(cooldownUntil),
                nextStep(cluster, isBlank, probes),
                TopologyApi.probed(probes),
                OperationJson.lastOf(cluster)));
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
        if (cluster.isChangingMaster()) {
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
