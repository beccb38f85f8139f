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
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftStatus;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** {@code /v1/node} and {@code /v1/nodes}: the state of this node, and of all members. */
public final class NodesApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    /** A store may name the old master this long after a change, before that is reported. */
    private static final Duration OLD_MASTER_GRACE = Duration.ofSeconds(5);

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
                        .set("oldMasters", oldMastersOfSilent(member.id())))));
        return nodes;
    }

    private ArrayNode oldMastersOfSilent(String member) {
        OptionalLong index = node.deliveryCheck().lastIndexIfCutOff(member);
        return oldMasters(cluster ->
                index.isEmpty() ? Revision.NONE : Revision.of(node.state().epoch(), index.getAsLong()));
    }

    /** @param held see {@link OldMaster#find} */
    private ArrayNode oldMasters(Function<RegisteredCluster, Revision> held) {
        long overdue = System.currentTimeMillis() - OLD_MASTER_GRACE.toMillis();
        ArrayNode found = Json.array();
        OldMaster.find(node.state(), held).stream()
                .filter(old -> old.sinceMillis() < overdue)
                .limit(MAX_ALIASES)
                .forEach(old -> found.add(old.json()));
        return found;
    }

    /** Adds the clusters whose master the store does not name. */
    private ObjectNode storeWithClusters(StoreStatus status) {
        ObjectNode json = store(status);
        json.set("oldMasters", oldMasters(cluster -> node.delivery().held(status.name(), cluster.head())));
        ArrayNode unpublished = json.putArray("unpublished");
        node.delivery().unpublishable(status.name(), MAX_ALIASES).forEach((head, problem) -> unpublished
                .addObject()
                .put("cluster", head.substring(head.lastIndexOf('/') + 1))
                .put("reason", problem.reason())
                .put("wasPublished", problem.wasPublished()));
        return json;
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
        json.put("asOf", LocalNode.asOf(status).toString());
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
        node.log().members().forEach(member -> members.add(Json.tree(MembersApi.Member.of(member))));
        ArrayNode stores = json.putArray("stores");
        node.delivery().status().forEach(store -> stores.add(storeWithClusters(store)));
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
