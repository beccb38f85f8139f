package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.daemon.delivery.Delivery;
import io.heliograph.daemon.delivery.PendingHead;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.util.ArrayList;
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

    private static final int MAX_HEADS = 1_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private record Pending(Map<String, List<PendingHead>> stores, List<String> truncated) {}

    private record OfMember(String id, boolean reachable, @JsonUnwrapped @Nullable Pending pending) {}

    private final Delivery delivery;
    private final GroupQuery<String, Pending> query;

    public PendingApi(LocalNode node) {
        this.delivery = node.delivery();
        this.query = new GroupQuery<>(
                node.log(),
                "pending",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                question -> CompletableFuture.completedFuture(ownPending()));
    }

    public void addTo(Router router) {
        router.addAsync(
                "GET", "/v1/pending", request -> query.askAll("", TIMEOUT).thenApply(PendingApi::list));
    }

    private Pending ownPending() {
        Map<String, List<PendingHead>> stores = delivery.pending(MAX_HEADS);
        return new Pending(
                stores,
                stores.entrySet().stream()
                        .filter(store -> store.getValue().size() >= MAX_HEADS)
                        .map(Map.Entry::getKey)
                        .toList());
    }

    private static ApiResponse list(Map<GroupMember, Optional<Pending>> answers) {
        List<OfMember> list = new ArrayList<>();
        answers.forEach(
                (member, answer) -> list.add(new OfMember(member.id(), answer.isPresent(), answer.orElse(null))));
        return ApiResponse.json(200, list);
    }
}
