package io.heliograph.daemon.http.orchestrator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.NameCheck;
import io.heliograph.daemon.admin.Pauses;
import io.heliograph.daemon.admin.Reparents;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.OrchestratorResponses;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.v1.ClusterRename;
import io.heliograph.daemon.http.v1.PausesApi;
import io.heliograph.daemon.http.v1.ReparentApi;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.orchestrator.OrchestratorReplacements;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.preflight.ReparentPlanner;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.AmbiguousAddressException;
import io.heliograph.fsm.CommandResult;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Paths of the orchestrator-compatible API about clusters, masters and recoveries. The replicas of a cluster are known
 * only if this node monitors its servers.
 */
public record OrchestratorClustersApi(
        LocalNode node,
        WriteService writes,
        WriteHandler handler,
        LiveController controller,
        Preflights preflights,
        NameCheck names) {

    private static final int PAGE_SIZE = 20;
    private static final int MAX_PAGE = 1_000_000;

    public void addTo(Router router) {
        router.add("GET", "/api/clusters", all(cluster -> TextNode.valueOf(name(cluster))))
                .add("GET", "/api/clusters-info", all(this::info))
                .add("GET", "/api/cluster-info/{hint}", one(this::info))
                .add("GET", "/api/cluster-info/alias/{hint}", one(this::info))
                .add("GET", "/api/cluster/{hint}", one(this::instances))
                .add("GET", "/api/cluster/alias/{hint}", one(this::instances))
                .add("GET", "/api/masters", request -> masters())
                .add("GET", "/api/master/{hint}", one(this::instance))
                .add("GET", "/api/audit-recovery", this::recoveries)
                .add("GET", "/api/audit-recovery/{page}", this::recoveries)
                .add("GET", "/api/audit-recovery/alias/{alias}", this::recoveries)
                .add("GET", "/api/audit-recovery/alias/{alias}/{page}", this::recoveries)
                .add("GET", "/api/submit-masters-to-kv-stores", RouteAccess.WRITE, this::submitAll)
                .add("GET", "/api/submit-masters-to-kv-stores/{hint}", RouteAccess.WRITE, this::submit)
                .add("GET", "/api/set-cluster-alias/{hint}", RouteAccess.WRITE, this::setAlias)
                .add("GET", "/api/forget-cluster/{hint}", RouteAccess.WRITE, this::forget)
                .add("GET", "/api/forget/{host}/{port}", this::forgetServer)
                .add("GET", "/api/check-global-recoveries", request -> {
                    boolean isPaused = node.state().pausedUntil() > System.currentTimeMillis();
                    String word = isPaused ? "disabled" : "enabled";
                    return OrchestratorResponses.ok("Global recoveries " + word, TextNode.valueOf(word));
                })
                .add(
                        "GET",
                        "/api/disable-global-recoveries",
                        RouteAccess.WRITE,
                        request -> pauseAll(request, Pauses.LONGEST, "Globally disabled recoveries"))
                .add(
                        "GET",
                        "/api/enable-global-recoveries",
                        RouteAccess.WRITE,
                        request -> pauseAll(request, Duration.ZERO, "Globally enabled recoveries"))
                .addAsync("GET", "/api/end-downtime/{host}/{port}", RouteAccess.WRITE, this::endDowntime);
        for (String length : List.of("", "/{duration}")) {
            router.addAsync(
                    "GET",
                    "/api/begin-downtime/{host}/{port}/{owner}/{reason}" + length,
                    RouteAccess.WRITE,
                    this::beginDowntime);
        }
        for (String path : List.of("/api/graceful-master-takeover", "/api/graceful-master-takeover-auto")) {
            for (String server : List.of("/{hint}", "/{host}/{port}")) {
                for (String next : List.of("", "/{newhost}/{newport}")) {
                    router.addSlow(
                            "GET",
                            path + server + next,
                            RouteAccess.WRITE,
                            request -> CompletableFuture.completedFuture(takeOver(request)));
                }
            }
        }
    }

    private Router.Handler all(Function<RegisteredCluster, JsonNode> format) {
        return request ->
                ApiResponse.ok(Json.list(node.state().clusters().all().stream().map(format)));
    }

    private Router.Handler one(Function<RegisteredCluster, JsonNode> format) {
        return request -> clusterOf(request.path("hint"))
                .map(cluster -> ApiResponse.ok(format.apply(cluster)))
                .orElseGet(() -> OrchestratorResponses.unknownCluster(request.path("hint")));
    }

    /** If a server belongs to several clusters, the hint means the cluster whose master it is. */
    private Optional<RegisteredCluster> clusterOf(String hint) {
        return node.state()
                .clusters()
                .find(hint)
                .or(() -> node.state().clusters().findByServer(hint));
    }

    /** As in orchestrator, the name of a cluster follows its master: scripts take it for the master's address. */
    private static String name(RegisteredCluster cluster) {
        return cluster.master().address().toString();
    }

    private ObjectNode info(RegisteredCluster cluster) {
        boolean isMasterListed = cluster.servers().contains(cluster.master().address());
        return Json.object()
                .put("ClusterName", name(cluster))
                .put("ClusterAlias", cluster.alias())
                .put("ClusterDomain", "")
                .put("CountInstances", cluster.servers().size() + (isMasterListed ? 0 : 1))
                .put("HeuristicLag", 0)
                .put("HasAutomatedMasterRecovery", cluster.policy().isAutomatic())
                .put("HasAutomatedIntermediateMasterRecovery", cluster.policy().isAutomatic());
    }

    private ArrayNode instances(RegisteredCluster cluster) {
        return Json.array()
                .addAll(OrchestratorInstancesApi.servers(cluster, controller).values());
    }

    private ObjectNode instance(RegisteredCluster cluster) {
        return OrchestratorInstancesApi.servers(cluster, controller)
                .firstEntry()
                .getValue();
    }

    private ApiResponse masters() {
        return ApiResponse.ok(Json.list(
                OrchestratorInstancesApi.servers(node.state().clusters().all(), controller)
                        .map(servers -> servers.firstEntry().getValue())));
    }

    /** One page of the history as recoveries, newest first. Without an alias in the path, those of all clusters. */
    private ApiResponse recoveries(ApiRequest request) {
        String alias = request.path("alias");
        long skip = (long) PAGE_SIZE * page(request.path("page"));
        List<MasterChange> all = node.state().history().all();
        ArrayNode list = Json.array();
        long id = Long.MAX_VALUE;
        for (int i = all.size() - 1; i >= 0 && list.size() < PAGE_SIZE; i--) {
            MasterChange change = all.get(i);
            // the changes of one log entry share a revision, but need different ids
            boolean isInBatch = i + 1 < all.size() && all.get(i + 1).revision().equals(change.revision());
            id = isInBatch ? id - 1 : change.revision().index() * Command.Batch.MAX_COMMANDS;
            if ((alias.isEmpty() || change.alias().equals(alias)) && --skip < 0) {
                list.add(recovery(id, change));
            }
        }
        return ApiResponse.ok(list);
    }

    /** The page number, from 0. Text that is not a number means the first page, as in orchestrator. */
    private static int page(String text) {
        try {
            return Math.min(MAX_PAGE, Math.max(0, Integer.parseInt(text)));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    private ObjectNode recovery(long id, MasterChange change) {
        String name = node.state()
                .clusters()
                .get(change.alias())
                .map(OrchestratorClustersApi::name)
                .orElse("");
        String time = Instant.ofEpochMilli(change.decidedAt()).toString();
        ObjectNode recovery =
                Json.object().put("Id", id).put("UID", change.revision().value() + "-" + change.alias());
        ObjectNode analysis = recovery.putObject("AnalysisEntry");
        analysis.set("AnalyzedInstanceKey", OrchestratorInstancesApi.key(change.from()));
        analysis.set("ClusterDetails", Json.object().put("ClusterName", name).put("ClusterAlias", change.alias()));
        analysis.put("Analysis", "DeadMaster");
        analysis.put("CommandHint", change.reason());
        recovery.set("SuccessorKey", OrchestratorInstancesApi.key(change.to()));
        return recovery.put("SuccessorAlias", "")
                .put("IsActive", false)
                .put("IsSuccessful", true)
                .put("Acknowledged", true)
                .put("AcknowledgedBy", change.by())
                .put("AcknowledgedComment", change.reason())
                .put("RecoveryStartTimestamp", time)
                .put("RecoveryEndTimestamp", time);
    }

    private ApiResponse submitAll(ApiRequest request) {
        return submitted(handler.commit(request, writes::submitAll));
    }

    private ApiResponse submit(ApiRequest request) {
        String hint = request.path("hint");
        WriteOutcome outcome = handler.commit(request, () -> writes.submit(hint));
        return isUnknown(hint, outcome) ? OrchestratorResponses.unknownCluster(hint) : submitted(outcome);
    }

    /** Without a leader, an unknown hint is still reported as such, not as "not leader". */
    private boolean isUnknown(String hint, WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Refused
                || (outcome instanceof WriteOutcome.Unavailable
                        && node.caughtUp().getAsBoolean()
                        && node.state().clusters().find(hint).isEmpty());
    }

    private static ApiResponse submitted(WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Committed committed) {
            return OrchestratorResponses.ok(
                    "Submitted " + committed.entries().size() + " masters",
                    Json.list(
                            committed.entries(),
                            entry -> Json.object().put("Key", entry.key()).put("Value", entry.value())));
        }
        return OrchestratorResponses.notWritten(outcome);
    }

    private ApiResponse setAlias(ApiRequest request) {
        String hint = request.path("hint");
        String alias = request.query("alias").orElse("");
        if (alias.isEmpty()) {
            return OrchestratorResponses.error("set-cluster-alias: no alias given");
        }
        try {
            WriteOutcome outcome = handler.commit(
                    request,
                    () -> new ClusterRename(node, writes, controller, names)
                            .run(request, () -> writes.aliasOfHint(hint), alias));
            String warnings = outcome instanceof WriteOutcome.Committed done
                            && !done.warnings().isEmpty()
                    ? "; " + String.join("; ", done.warnings())
                    : "";
            return written(outcome, hint, "Cluster " + hint + " now has alias '" + alias + "'" + warnings);
        } catch (IllegalArgumentException e) {
            return OrchestratorResponses.error("set-cluster-alias: " + e.getMessage());
        }
    }

    private ApiResponse forget(ApiRequest request) {
        String hint = request.path("hint");
        List<String> lines = new ArrayList<>(List.of("Cluster forgotten: " + hint));
        WriteOutcome outcome = handler.commit(request, () -> {
            String alias = writes.aliasOfHint(hint);
            node.state().clusters().get(alias).ifPresent(cluster -> lines.addAll(SetupText.leftovers(cluster, null)));
            return writes.append(new Command.RemoveCluster(alias));
        });
        if (outcome instanceof WriteOutcome.Refused refused
                && refused.reason() == CommandResult.Reason.UNKNOWN_CLUSTER
                && clusterOf(hint).isPresent()) {
            return OrchestratorResponses.error(
                    hint + " is not a master; name the cluster by its alias, or, to forget only this server, "
                            + OrchestratorReplacements.adviceFor("forget"));
        }
        return written(outcome, hint, String.join("; ", lines));
    }

    /**
     * Runs a switchover. Without {@code -auto}, orchestrator does not start replication on the old master; here, it
     * always replicates.
     */
    private ApiResponse takeOver(ApiRequest request) {
        String hint = request.path("hint").isEmpty()
                ? request.path("host") + ":" + request.path("port")
                : request.path("hint");
        Optional<RegisteredCluster> found = clusterOf(hint);
        if (found.isEmpty()) {
            return OrchestratorResponses.unknownCluster(hint);
        }
        String alias = found.get().alias();
        String designated = request.path("newhost") + ":" + request.path("newport");
        ReparentPlanner.Plan plan;
        try {
            HostPort to = designated.equals(":") ? null : HostPort.parse(designated);
            plan = preflights.planner().plan(found.get(), Request.switchover(to, Set.of(), "graceful-master-takeover"));
        } catch (IllegalArgumentException e) {
            return OrchestratorResponses.error(String.valueOf(e.getMessage()));
        }
        if (!plan.problems().isEmpty()) {
            return OrchestratorResponses.error(String.join("; ", plan.problems()));
        }
        WriteOutcome begun = handler.commit(
                request, () -> plan.begin(writes, alias, request.caller().nameInHistory()));
        if (!(begun instanceof WriteOutcome.Committed committed)) {
            return written(begun, hint, "");
        }
        Reparent reparent = ReparentApi.awaitPromotion(
                        node, alias, committed.revision().index())
                .join();
        return reparent == null || !Reparents.isPromoted(reparent)
                ? OrchestratorResponses.error(
                        reparent != null && reparent.to().equals(reparent.from())
                                ? reparent.explanation()
                                : "the switchover has not completed; see heliograph cluster show " + alias)
                : OrchestratorResponses.ok(
                        "graceful-master-takeover: successor promoted",
                        Json.object().set("SuccessorKey", OrchestratorInstancesApi.key(reparent.to())));
    }

    private ApiResponse pauseAll(ApiRequest request, Duration time, String message) {
        return written(
                handler.commit(
                        request,
                        () -> writes.append(
                                writes.pauseCommand("", null, time, ""),
                                request.caller().nameInHistory())),
                TextNode.valueOf(time.isZero() ? "enabled" : "disabled"),
                message);
    }

    private CompletableFuture<ApiResponse> beginDowntime(ApiRequest request) {
        // the default is that of orchestrator (go/inst/downtime_dao.go)
        String text = request.path("duration").isEmpty() ? "10m" : request.path("duration");
        Duration time;
        try {
            time = Pauses.parseDuration(weeksAsDays(text));
        } catch (IllegalArgumentException e) {
            return failed("the duration " + e.getMessage());
        }
        String reason = shortened(request.path("owner") + ": " + request.path("reason"));
        return setDowntime(request, time, reason, " is in downtime for " + text);
    }

    private CompletableFuture<ApiResponse> endDowntime(ApiRequest request) {
        return setDowntime(request, Duration.ZERO, "", " is not in downtime any more");
    }

    /** Begins the maintenance of a server, or ends it if the time is zero. */
    private CompletableFuture<ApiResponse> setDowntime(
            ApiRequest request, Duration time, String reason, String result) {
        String name = request.path("host") + ":" + request.path("port");
        HostPort server;
        try {
            server = HostPort.parse(name);
        } catch (IllegalArgumentException e) {
            return failed(String.valueOf(e.getMessage()));
        }
        String alias = AmbiguousAddressException.only(
                        name, node.state().clusters().monitoring(server).map(RegisteredCluster::alias))
                .orElse(null);
        if (alias == null) {
            return failed("no monitored cluster has the server " + name);
        }
        ApiResponse response = written(
                handler.commit(
                        request,
                        () -> writes.append(
                                writes.pauseCommand(alias, server, time, reason),
                                request.caller().nameInHistory())),
                OrchestratorInstancesApi.key(server),
                name + result);
        return PausesApi.awaitExclusion(node, alias, server).thenApply(done -> response);
    }

    private static CompletableFuture<ApiResponse> failed(String message) {
        return CompletableFuture.completedFuture(OrchestratorResponses.error(message));
    }

    /** A long reason must not prevent a downtime. */
    private static String shortened(String reason) {
        int end = Math.min(reason.length(), Step.MAX_REASON);
        return reason.substring(0, Character.isHighSurrogate(reason.charAt(end - 1)) ? end - 1 : end);
    }

    private static String weeksAsDays(String duration) {
        return duration.matches("[1-4]w") ? 7 * Integer.parseInt(duration.substring(0, 1)) + "d" : duration;
    }

    /** Always an error: hooks forget the dead master after a failover, possibly before the new one is published. */
    private ApiResponse forgetServer(ApiRequest request) {
        String server = request.path("host") + ":" + request.path("port");
        return OrchestratorResponses.error(node.state()
                .clusters()
                .find(server)
                .map(cluster -> server + " is the master of " + cluster.alias()
                        + "; if the cluster does not exist any more, call forget-cluster/" + cluster.alias())
                .orElse("no cluster has the master " + server + "; for a replica, "
                        + OrchestratorReplacements.adviceFor("forget")));
    }

    private static ApiResponse written(WriteOutcome outcome, String hint, String message) {
        return written(outcome, TextNode.valueOf(hint), message);
    }

    private static ApiResponse written(WriteOutcome outcome, JsonNode details, String message) {
        if (outcome instanceof WriteOutcome.Committed) {
            return OrchestratorResponses.ok(message, details);
        }
        if (outcome instanceof WriteOutcome.Refused refused) {
            return refused.reason() == CommandResult.Reason.UNKNOWN_CLUSTER
                    ? OrchestratorResponses.unknownCluster(details.asText())
                    : OrchestratorResponses.error(refused.message());
        }
        return OrchestratorResponses.notWritten(outcome);
    }
}
