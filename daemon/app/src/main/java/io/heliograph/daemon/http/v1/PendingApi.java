package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /v1/pending}: the write sets that are not delivered yet, for each store of each member. At most
 * {@value #MAX_HEADS} for each store; {@code truncated} names the stores with more.
 */
public final class PendingApi {

    private static final int MAX_HEADS = Json.MAX_ELEMENTS;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** @param backlog null for a member that has not responded */
    @ResponseSchema("listPending")
    record OfMember(
            String id,
            boolean reachable,
            @JsonUnwrapped @Nullable Backlog backlog) {}

    record Backlog(Map<String, List<Head>> stores, List<String> truncated) {}

    record Head(String head, long desired, long delivered) {}

    private static final QueryFormat<Empty, Backlog> PENDING_QUERY = new QueryFormat<>(
            "pending", QueriesProto.Empty.getDefaultInstance(), QueriesProto.PendingResponse.getDefaultInstance()) {};

    private final Delivery delivery;
    private final GroupQuery<Empty, Backlog> query;

    public PendingApi(LocalNode node) {
        this.delivery = node.delivery();
        this.query = GroupQuery.of(node.log(), PENDING_QUERY, this::ownPending);
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/pending", request -> all().thenApply(ApiResponse::list));
    }

    /** The response's body. */
    private CompletableFuture<List<OfMember>> all() {
        return query.broadcast(new Empty(), TIMEOUT).thenApply(PendingApi::list);
    }

    private Backlog ownPending() {
        Map<String, List<Head>> stores = new LinkedHashMap<>();
        List<String> truncated = new ArrayList<>();
        delivery.pending(MAX_HEADS).forEach((store, heads) -> {
            if (heads.size() >= MAX_HEADS) {
                truncated.add(store);
            }
            stores.put(
                    store,
                    heads.stream()
                            .map(head -> new Head(
                                    head.head(),
                                    head.desired().value(),
                                    head.delivered().value()))
                            .toList());
        });
        return new Backlog(stores, truncated);
    }

    private static List<OfMember> list(Map<GroupMember, Optional<Backlog>> pending) {
        return pending.entrySet().stream()
                .map(each -> new OfMember(
                        each.getKey().id(),
                        each.getValue().isPresent(),
                        each.getValue().orElse(null)))
                .toList();
    }
}
