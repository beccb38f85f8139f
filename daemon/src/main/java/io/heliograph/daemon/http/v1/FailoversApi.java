package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.fsm.Failover;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/failovers}: the latest failovers, with the time of delivery to each store of each member. */
public final class FailoversApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final LocalNode node;
    /** Asks for the times of delivery: store to revision to time. */
    private final GroupQuery<String, Map<String, Map<Long, String>>> query;

    public FailoversApi(LocalNode node) {
        this.node = node;
        this.query = new GroupQuery<>(
                node.log(),
                "delivery-times",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                question -> CompletableFuture.completedFuture(ownTimes()));
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/failovers", request -> {
            node.checkCaughtUp();
            return query.askAll("", TIMEOUT).thenApply(times -> ApiResponse.json(200, list(times)));
        });
    }

    private Map<String, Map<Long, String>> ownTimes() {
        Map<String, Map<Long, String>> stores = new HashMap<>();
        node.delivery().times().forEach((store, times) -> {
            Map<Long, String> byRevision = new HashMap<>();
            times.forEach((revision, time) ->
                    byRevision.put(revision.value(), time.equals(Instant.EPOCH) ? "unknown" : time.toString()));
            stores.put(store, byRevision);
        });
        return stores;
    }

    private ArrayNode list(Map<GroupMember, Optional<Map<String, Map<Long, String>>>> times) {
        ArrayNode list = Json.array();
        List<Failover> all = node.machine().state().failovers().all();
        for (int i = all.size() - 1; i >= 0; i--) {
            Failover failover = all.get(i);
            long revision = failover.revision().value();
            ObjectNode entry = list.addObject()
                    .put("cluster", failover.alias())
                    .put("from", failover.from().toString())
                    .put("to", failover.to().toString())
                    .put("reason", failover.reason())
                    .put("by", failover.by())
                    .put("revision", revision)
                    .put("time", Instant.ofEpochMilli(failover.decidedAt()).toString());
            ObjectNode delivered = entry.putObject("delivered");
            ArrayNode unreachable = entry.putArray("unreachable");
            times.forEach((member, stores) -> stores.ifPresentOrElse(
                    known -> {
                        ObjectNode json = delivered.putObject(member.id());
                        known.forEach((store, byRevision) -> json.put(store, byRevision.get(revision)));
                    },
                    () -> unreachable.add(member.id())));
        }
        return list;
    }
}
