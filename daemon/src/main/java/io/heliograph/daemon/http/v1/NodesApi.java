package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.FormatLevel;
import io.heliograph.daemon.config.Version;
import io.heliograph.daemon.delivery.StoreStatus;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftStatus;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** {@code /v1/node} and {@code /v1/nodes}: the state of this node, and of all members. */
public final class NodesApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_ALIASES = 10;

    private final LocalNode node;
    private final GroupQuery<String, ObjectNode> query;

    public NodesApi(LocalNode node) {
        this.node = node;
        this.query = GroupQuery.of(node.log(), "node", new GroupQuery.Type<>() {}, this::json);
    }

    public void addTo(Router router) {
        router.add("GET", "/v1/node", request -> ApiResponse.ok(json()))
                .addAsync("GET", "/v1/nodes", request -> all().thenApply(nodes -> ApiResponse.ok(nodes)));
    }

    /** The state of all members. */
    CompletableFuture<ArrayNode> all() {
        return query.broadcast("", TIMEOUT).thenApply(this::list);
    }

    private ArrayNode list(Map<GroupMember, Optional<ObjectNode>> answers) {
        ArrayNode nodes = Json.array();
        answers.forEach((member, answer) ->
                nodes.add(answer.map(json -> json.put("reachable", true)).orElseGet(() -> Json.object()
                        .put("id", member.id())
                        .put("reachable", false)
                        .put("missedMasters", hasMissedMasters(member.id())))));
        return nodes;
    }

    /** Waits as long as for a store that is down, so that the next {@link DeliveryCheck} can find a standby writer. */
    private boolean hasMissedMasters(String member) {
        long overdue = System.currentTimeMillis() - TimeUnit.SECONDS.toMillis(Headline.OUTDATED_SECONDS);
        return node.state().history().all().stream()
                .anyMatch(change -> change.decidedAt() < overdue
                        && node.deliveryCheck()
                                .mayHaveMissed(member, change.revision().index()));
    }

    /** This node's own state. */
    ObjectNode json() {
        RaftStatus status = node.log().status();
        ObjectNode json = Json.object();
        json.put("id", node.id());
        json.put("group", node.configuration().group());
        json.put("version", Version.TEXT);
        json.put("role", status.role().name().toLowerCase(Locale.ROOT));
        MembershipStatus membership = node.log().membershipStatus();
        json.put("standing", membership.state().name().toLowerCase(Locale.ROOT));
        json.put("standingNote", membership.note());
        json.put("term", status.term());
        json.set("leader", leader(status));
        json.put("hasQuorum", status.hasQuorum());
        json.put("asOf", LocalNode.asOf(status));
        json.put("commitIndex", status.commitIndex());
        json.put("lastApplied", status.lastApplied());
        json.put("snapshotIndex", status.snapshotIndex());
        json.put("formatLevel", node.state().level());
        json.put("supportedFormatLevel", FormatLevel.SUPPORTED.highest());
        json.put("epoch", node.state().epoch());
        json.put("stateDigest", node.machine().digest());
        json.put("delivering", node.delivery().isOpen());
        ArrayNode unresolved = json.putArray("mastersWithoutAddress");
        node.state().clusters().all().stream()
                .filter(cluster -> (cluster.master().ipv4() + cluster.master().ipv6()).isEmpty())
                .limit(MAX_ALIASES)
                .forEach(cluster -> unresolved.add(cluster.alias()));
        ArrayNode warnings = json.putArray("warnings");
        node.warnings().get().forEach(warning -> warnings.addObject()
                .put("condition", warning.kind().text())
                .put("reason", warning.reason())
                .put("command", warning.command()));
        ArrayNode members = json.putArray("members");
        node.log().members().forEach(member -> members.add(MembersApi.json(member)));
        ArrayNode stores = json.putArray("stores");
        node.delivery().status().forEach(store -> stores.add(store(store)));
        return json;
    }

    private JsonNode leader(RaftStatus status) {
        return status.leader()
                .map(id -> (JsonNode) Json.object()
                        .put("id", id)
                        .put(
                                "http",
                                node.log().member(id).map(GroupMember::http).orElse("")))
                .orElse(NullNode.getInstance());
    }

    static ObjectNode store(StoreStatus status) {
        return Json.object()
                .put("name", status.name())
                .put("type", status.type())
                .put("state", status.state().text())
                .put("headRevision", status.headRevision().value())
                .put("deliveredRevision", status.deliveredRevision().value())
                .put("pending", status.pending())
                .put("lagSeconds", status.lagMillis() / 1000.0)
                .put("drifted", status.drifted())
                .put(
                        "verifiedSecondsAgo",
                        status.sinceVerified()
                                .map(since -> since.toMillis() / 1000.0)
                                .orElse(null))
                .put("lastError", status.lastError());
    }
}
