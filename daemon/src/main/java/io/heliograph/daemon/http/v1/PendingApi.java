package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.delivery.Delivery;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * {@code GET /v1/pending}: the write sets that are not delivered yet, for each store of each member. At most
 * {@value #MAX_HEADS} for each store; {@code truncated} names the stores with more.
 */
public final class PendingApi {

    private static final int MAX_HEADS = Json.MAX_ELEMENTS;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final Delivery delivery;
    private final GroupQuery<String, ObjectNode> query;

    public PendingApi(LocalNode node) {
        this.delivery = node.delivery();
        this.query = GroupQuery.of(node.log(), "pending", new GroupQuery.Type<>() {}, this::ownPending);
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/pending", request -> all().thenApply(list -> ApiResponse.ok(list)));
    }

    /** The response's body. */
    CompletableFuture<ArrayNode> all() {
        return query.broadcast("", TIMEOUT).thenApply(PendingApi::list);
    }

    private ObjectNode ownPending() {
        ObjectNode body = Json.object();
        ObjectNode stores = body.putObject("stores");
        ArrayNode truncated = body.putArray("truncated");
        delivery.pending(MAX_HEADS).forEach((store, heads) -> {
            if (heads.size() >= MAX_HEADS) {
                truncated.add(store);
            }
            ArrayNode list = stores.putArray(store);
            heads.forEach(head -> list.addObject()
                    .put("head", head.head())
                    .put("desired", head.desired().value())
                    .put("delivered", head.delivered().value()));
        });
        return body;
    }

    private static ArrayNode list(Map<GroupMember, Optional<ObjectNode>> pending) {
        ArrayNode list = Json.array();
        pending.forEach((member, answer) -> {
            ObjectNode node = list.addObject().put("id", member.id()).put("reachable", answer.isPresent());
            answer.ifPresent(node::setAll);
        });
        return list;
    }
}
