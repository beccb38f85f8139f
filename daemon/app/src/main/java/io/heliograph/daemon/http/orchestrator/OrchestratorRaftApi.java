package io.heliograph.daemon.http.orchestrator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Version;
import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.core.masters.Intent;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.OrchestratorResponses;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.v1.MembersApi;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.OrchestratorErrors;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.RaftStatus;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Paths of the orchestrator-compatible API about the Raft group: leader and health checks, state, members, leadership
 * and snapshots. A peer is named by its Raft address or its node id.
 */
public final class OrchestratorRaftApi {

    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LEADER_CHECK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PEER_CHECK_TIMEOUT = Duration.ofMillis(500);
    /** Load balancers check often; the other members are pinged at most once in this time. */
    private static final long REACHABLE_MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

    private record ReachableMembers(List<GroupMember> members, long atNanos) {}

    private static final QueryFormat<Empty, Empty> PING_QUERY = new QueryFormat<>(
            "ping", QueriesProto.Empty.getDefaultInstance(), QueriesProto.Empty.getDefaultInstance()) {};

    private final Configuration configuration;
    private final String self;
    private final ReplicatedLog log;
    private final MembersApi members;
    private final WriteHandler writes;
    /** An empty query: a response from any version shows that the member is reachable. */
    private final GroupQuery<Empty, Empty> ping;

    private volatile @Nullable ReachableMembers reachable;

    public OrchestratorRaftApi(LocalNode node, MembersApi members, WriteHandler writes) {
        this.writes = writes;
        this.configuration = node.configuration();
        this.self = node.id();
        this.log = node.log();
        this.members = members;
        this.ping = new GroupQuery<>(log, PING_QUERY, CompletableFuture::completedFuture);
    }

    public void addTo(Router router) {
        router.add("GET", "/api/lb-check", RouteAccess.OPEN, request -> OrchestratorResponses.bare(200, "OK"))
                .add("GET", "/api/_ping", RouteAccess.OPEN, request -> OrchestratorResponses.bare(200, "OK"))
                .add("GET", "/api/leader-check", RouteAccess.OPEN, request -> leaderCheck("404"))
                .add("GET", "/api/leader-check/{code}", RouteAccess.OPEN, request -> leaderCheck(request.path("code")))
                .add("GET", "/api/routed-leader-check", RouteAccess.OPEN, request -> routedLeaderCheck())
                .addAsync("GET", "/api/health", RouteAccess.OPEN, request -> nodeHealth(true))
                .addAsync(
                        "GET",
                        "/api/status",
                        RouteAccess.OPEN,
                        request -> nodeHealth(log.status().hasQuorum()))
                .add("GET", "/api/raft-health", RouteAccess.OPEN, request -> raftHealth())
                .add("GET", "/api/raft-leader", request -> OrchestratorResponses.bare(200, leaderAddress()))
                .add("GET", "/api/raft-state", request -> OrchestratorResponses.bare(200, state()))
                .add("GET", "/api/raft-status", request -> raftStatus())
                .add("GET", "/api/raft-peers", request -> ApiResponse.ok(raftAddresses(log.members())))
                .add("GET", "/api/raft-snapshot", RouteAccess.WRITE, request -> takeSnapshot())
                .add("GET", "/api/raft-yield/{node}", RouteAccess.WRITE, this::transferLeadership)
                .add("GET", "/api/raft-yield-hint/{hint}", RouteAccess.WRITE, this::transferLeadershipByHint)
                .add("GET", "/api/raft-add-peer/{addr}", RouteAccess.ADMIN, this::addPeer)
                .add("GET", "/api/raft-remove-peer/{addr}", RouteAccess.ADMIN, this::removePeer);
    }

    private boolean isLeader() {
        RaftStatus status = log.status();
        return status.isLeader() && status.hasQuorum();
    }

    private ApiResponse leaderCheck(String code) {
        return isLeader()
                ? OrchestratorResponses.bare(200, "OK")
                : OrchestratorResponses.bare(statusFor(code), "Not leader");
    }

    /** The requested status for "not leader"; 404 when it is not an HTTP status, or one that means success. */
    private static int statusFor(String code) {
        try {
            int status = Integer.parseInt(code);
            return status >= 300 && status <= 599 ? status : 404;
        } catch (NumberFormatException e) {
            return 404;
        }
    }

    /** Succeeds on every node that can reach the leader. */
    private ApiResponse routedLeaderCheck() {
        boolean reachesLeader = isLeader()
                || log.catchUp(LEADER_CHECK_TIMEOUT)
                        .handle((index, failure) -> failure == null)
                        .join();
        return reachesLeader ? OrchestratorResponses.bare(200, "OK") : OrchestratorResponses.bare(404, "Not leader");
    }

    private CompletableFuture<ApiResponse> nodeHealth(boolean healthy) {
        return reachableMembers()
                .thenApply(responding -> healthy
                        ? OrchestratorResponses.ok("Application node is healthy", healthDetails(responding))
                        : OrchestratorResponses.envelope(
                                500,
                                "ERROR",
                                "Application node is unhealthy: it is not part of a quorum",
                                healthDetails(responding)));
    }

    private CompletableFuture<List<GroupMember>> reachableMembers() {
        ReachableMembers last = reachable;
        if (last != null && System.nanoTime() - last.atNanos < REACHABLE_MAX_AGE_NANOS) {
            return CompletableFuture.completedFuture(last.members);
        }
        return ping.broadcast(new Empty(), PEER_CHECK_TIMEOUT).thenApply(results -> {
            List<GroupMember> responding = results.entrySet().stream()
                    .filter(result -> result.getValue().isPresent())
                    .map(Map.Entry::getKey)
                    .toList();
            reachable = new ReachableMembers(responding, System.nanoTime());
            return responding;
        });
    }

    private ObjectNode healthDetails(List<GroupMember> responding) {
        RaftStatus status = log.status();
        Optional<GroupMember> leader = status.hasQuorum() ? log.leader() : Optional.empty();
        Optional<GroupMember> own = log.member(self);
        ObjectNode details = Json.object()
                .put("Healthy", status.hasQuorum())
                .put("Hostname", own.map(OrchestratorRaftApi::host).orElse(self))
                .put("Token", "")
                .put("IsActiveNode", status.isLeader() && status.hasQuorum());
        details.putObject("ActiveNode")
                .put("Hostname", leader.map(OrchestratorRaftApi::host).orElse(""))
                .put("AppVersion", status.isLeader() ? Version.TEXT : "");
        details.putNull("Error");
        ArrayNode available = details.putArray("AvailableNodes");
        responding.forEach(member -> available
                .addObject()
                .put("Hostname", host(member))
                .put("AppVersion", member.id().equals(self) ? Version.TEXT : ""));
        details.put("RaftLeader", leader.map(GroupMember::raft).orElse(""))
                .put("IsRaftLeader", status.isLeader() && status.hasQuorum())
                .put("RaftLeaderURI", leader.map(GroupMember::http).orElse(""))
                .put("RaftAdvertise", own.map(GroupMember::raft).orElse(""));
        details.set("RaftHealthyMembers", raftAddresses(responding));
        return details;
    }

    private static String host(GroupMember member) {
        return HostPort.parse(member.raft()).host();
    }

    private ApiResponse raftHealth() {
        return log.status().hasQuorum()
                ? OrchestratorResponses.bare(200, "healthy")
                : OrchestratorResponses.error(OrchestratorErrors.UNHEALTHY);
    }

    private String leaderAddress() {
        return log.status().hasQuorum() ? log.leader().map(GroupMember::raft).orElse("") : "";
    }

    private String state() {
        return switch (log.status().role()) {
            case LEADER -> "Leader";
            case FOLLOWER -> "Follower";
            case CANDIDATE -> "Candidate";
            case INACTIVE -> "Shutdown";
        };
    }

    private static ArrayNode raftAddresses(List<GroupMember> members) {
        return Json.array(members.stream().map(GroupMember::raft).toList());
    }

    private ApiResponse raftStatus() {
        boolean healthy = log.status().hasQuorum();
        String leader = leaderAddress();
        return ApiResponse.ok(Json.object()
                .put("RaftBind", configuration.raft().listen())
                .put("RaftAdvertise", log.member(self).map(GroupMember::raft).orElse(""))
                .put("State", state())
                .put("Healthy", healthy)
                .put("IsPartOfQuorum", healthy)
                .put("Leader", leader)
                .put("LeaderURI", member(leader).map(GroupMember::http).orElse(""))
                .set("Peers", raftAddresses(log.members())));
    }

    /**
     * Succeeds only when this node's disk holds a snapshot of all entries that were applied at the time of the request.
     */
    private ApiResponse takeSnapshot() {
        long applied = log.status().lastApplied();
        try {
            long index = log.takeSnapshot()
                    .orTimeout(SNAPSHOT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            return index >= applied
                    ? OrchestratorResponses.bare(200, "snapshot created")
                    : OrchestratorResponses.error("snapshot is at " + index + ", behind");
        } catch (RuntimeException e) {
            return OrchestratorResponses.error("no snapshot was taken: " + e.getMessage());
        }
    }

    private Optional<GroupMember> member(String addressOrId) {
        return log.members().stream()
                .filter(member ->
                        member.raft().equals(addressOrId) || member.id().equals(addressOrId))
                .findFirst();
    }

    private ApiResponse transferLeadership(ApiRequest request) {
        String name = request.path("node");
        return transferLeadership(request, member(name), "Asynchronously yielded", NullNode.getInstance(), name);
    }

    /** Transfers leadership to the first voter whose id or address contains the hint. */
    private ApiResponse transferLeadershipByHint(ApiRequest request) {
        String hint = request.path("hint");
        Optional<GroupMember> member = log.members().stream()
                .filter(GroupMember::voting)
                .filter(each -> (each.id() + ' ' + each.raft() + ' ' + each.http()).contains(hint))
                .findFirst();
        return transferLeadership(
                request, member, "Asynchronously yielded by hint " + hint, TextNode.valueOf(hint), hint);
    }

    private ApiResponse transferLeadership(
            ApiRequest request, Optional<GroupMember> member, String message, JsonNode details, String name) {
        if (member.isEmpty() || !member.get().voting()) {
            return OrchestratorResponses.error("Cannot yield: no member with a vote is known as " + name);
        }
        RaftStatus status = log.status();
        if (!status.hasQuorum() || status.leader().isEmpty()) {
            return OrchestratorResponses.error("Cannot yield: there is no leader");
        }
        Optional<WriteOutcome> refusal =
                writes.claim(request, Intent.ofLeader(member.get().id()));
        if (refusal.isPresent()) {
            return OrchestratorResponses.notWritten(refusal.get());
        }
        try {
            log.transferLeadership(member.get().id(), TRANSFER_TIMEOUT)
                    .orTimeout(TRANSFER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            return OrchestratorResponses.ok(message, details);
        } catch (RuntimeException e) {
            return OrchestratorResponses.error("Cannot yield to " + name + ": " + e.getMessage());
        }
    }

    /**
     * Orchestrator's request has only a Raft address. Node id and HTTP URL come from the query ({@code ?id=&http=}),
     * or from the member with this address in the configuration.
     */
    private ApiResponse addPeer(ApiRequest request) {
        String address = request.path("addr");
        if (member(address).isPresent()) {
            return OrchestratorResponses.error("Cannot add raft peer: peer already known");
        }
        Optional<Map.Entry<String, Configuration.Member>> configured =
                configuration.raft().members().entrySet().stream()
                        .filter(entry -> entry.getValue().raft().equals(address))
                        .findFirst();
        Optional<String> id = request.query("id").or(() -> configured.map(Map.Entry::getKey));
        Optional<String> http = request.query("http")
                .or(() -> configured.map(entry -> entry.getValue().http()));
        if (id.isEmpty() || http.isEmpty()) {
            return OrchestratorResponses.error("Cannot add raft peer: no member of the configuration has the address "
                    + address + "; name it with ?id=ID&http=URL");
        }
        try {
            return change(request, MembersApi.checked(id.get(), address, http.get()), address, "add");
        } catch (HttpProblem e) {
            return OrchestratorResponses.error("Cannot add raft peer: " + e.getMessage());
        }
    }

    private ApiResponse removePeer(ApiRequest request) {
        String name = request.path("addr");
        Optional<GroupMember> member = member(name);
        return member.isEmpty()
                ? OrchestratorResponses.error("Cannot remove raft peer: peer is unknown")
                : change(request, new MemberChange.Remove(member.get().id()), name, "remove");
    }

    private ApiResponse change(ApiRequest request, MemberChange change, String name, String verb) {
        WriteOutcome outcome = members.change(request, change);
        if (outcome instanceof WriteOutcome.MembersChanged) {
            return OrchestratorResponses.bare(200, name);
        }
        String cause = outcome instanceof WriteOutcome.Refused refused
                ? refused.message()
                : outcome instanceof WriteOutcome.Unknown unknown
                        ? OrchestratorErrors.OUTCOME_UNKNOWN + unknown.message()
                        : OrchestratorErrors.NOT_LEADER;
        return OrchestratorResponses.error("Cannot " + verb + " raft peer: " + cause);
    }
}
