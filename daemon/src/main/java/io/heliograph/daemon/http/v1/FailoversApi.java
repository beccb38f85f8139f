package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.fsm.Failover;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code GET /v1/failovers}: the latest failovers, with the time of delivery to each store of each member. */
public final class FailoversApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /**
     * @param delivered member to store to the time of delivery, which is null until then, or {@code unknown}
     * @param unreachable members that did not respond
     */
    private record Listed(
            String cluster,
            HostPort from,
            HostPort to,
            String reason,
            String by,
            Revision revision,
            Instant time,
            Map<String, Map<String, @Nullable String>> delivered,
            List<String> unreachable) {}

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

    private List<Listed> list(Map<GroupMember, Optional<Map<String, Map<Long, String>>>> times) {
        List<Listed> list = new ArrayList<>();
        for (Failover failover : node.machine().state().failovers().all()) {
            Map<String, Map<String, @Nullable String>> delivered = new LinkedHashMap<>();
            List<String> unreachable = new ArrayList<>();
            times.forEach((member, stores) -> stores.ifPresentOrElse(
                    known -> {
                        Map<String, @Nullable String> byStore = new LinkedHashMap<>();
                        known.forEach((store, at) ->
                                byStore.put(store, at.get(failover.revision().value())));
                        delivered.put(member.id(), byStore);
                    },
                    () -> unreachable.add(member.id())));
            list.add(new Listed(
                    failover.alias(),
                    failover.from(),
                    failover.to(),
                    failover.reason(),
                    failover.by(),
                    failover.revision(),
                    Instant.ofEpochMilli(failover.decidedAt()),
                    delivered,
                    unreachable));
        }
        Collections.reverse(list);
        return list;
    }
}
