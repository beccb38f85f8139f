package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.core.delivery.StoreTimes;
import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.MasterHistory;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** {@code GET /v1/history}: the latest changes of master, with the time of delivery to each store of each member. */
public final class HistoryApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    @ResponseSchema("MasterChange")
    record Change(
            String cluster,
            MasterChange.Kind kind,
            HostPort from,
            HostPort to,
            @JsonUnwrapped Cause cause,
            @JsonUnwrapped TimelineJson steps,
            @Nullable Loss measuredLoss,
            Map<String, Map<String, @Nullable String>> delivered,
            List<String> unreachable) {}

    record Cause(String reason, String by, long revision, Instant time) {

        static Cause of(MasterChange change) {
            return new Cause(
                    change.reason(), change.by(), change.revision().value(), Instant.ofEpochMilli(change.decidedAt()));
        }
    }

    record Loss(String gtids, long count, boolean exact, String finding, String saved) {}

    private static final QueryFormat<Empty, Map<String, StoreTimes>> DELIVERY_TIMES_QUERY = new QueryFormat<>(
            "delivery-times",
            QueriesProto.Empty.getDefaultInstance(),
            QueriesProto.DeliveryTimesResponse.getDefaultInstance()) {};

    private final LocalNode node;
    /** Collects each member's delivery times, by store and revision. */
    private final GroupQuery<Empty, Map<String, StoreTimes>> query;

    public HistoryApi(LocalNode node) {
        this.node = node;
        this.query = GroupQuery.of(node.log(), DELIVERY_TIMES_QUERY, this::ownTimes);
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/history", request -> {
            node.checkCaughtUp();
            int limit = Fields.limit(request, 1_000);
            String given = request.query("cluster").orElse("");
            String alias =
                    node.state().clusters().formerAliases().current(given).orElse(given);
            return query.broadcast(new Empty(), TIMEOUT).thenApply(times -> ApiResponse.ok(list(times, alias, limit)));
        });
    }

    private Map<String, StoreTimes> ownTimes() {
        Map<String, StoreTimes> stores = new HashMap<>();
        node.delivery().times().forEach((store, times) -> {
            Map<Long, String> byRevision = new HashMap<>();
            times.forEach((revision, time) ->
                    byRevision.put(revision.value(), time.equals(Instant.EPOCH) ? "unknown" : time.toString()));
            stores.put(store, new StoreTimes(byRevision, node.delivery().skipped(store)));
        });
        return stores;
    }

    /** @param alias empty for all clusters */
    private LazyList<Change> list(Map<GroupMember, Optional<Map<String, StoreTimes>>> times, String alias, int limit) {
        MasterHistory history = node.state().history();
        List<MasterChange> newestFirst = (alias.isEmpty() ? history.all() : history.of(alias)).reversed();
        return LazyList.of(newestFirst.stream().limit(limit).toList(), change -> {
            // no node keeps the times of the other changes
            Map<GroupMember, Optional<Map<String, StoreTimes>>> reports = history.isRecent(change) ? times : Map.of();
            Map<String, Map<String, @Nullable String>> delivered = new LinkedHashMap<>();
            List<String> unreachable = new ArrayList<>();
            reports.forEach((member, stores) -> stores.ifPresentOrElse(
                    known -> {
                        Map<String, @Nullable String> byStore = new LinkedHashMap<>();
                        delivered.put(member.id(), byStore);
                        known.forEach((store, own) -> byStore.put(store, own.of(change)));
                        node.state().stores().of(member.id()).stream()
                                .filter(store ->
                                        store.isMissing() && change.revision().isNewerThan(store.held(change.alias())))
                                .forEach(store -> byStore.put(store.name(), null));
                    },
                    () -> unreachable.add(member.id())));
            MeasuredLoss loss = change.loss();
            return new Change(
                    change.alias(),
                    change.kind(),
                    change.from(),
                    change.to(),
                    Cause.of(change),
                    TimelineJson.of(change),
                    loss == null
                            ? null
                            : new Loss(
                                    loss.gtids(),
                                    loss.count(),
                                    loss.isExact(),
                                    loss.finding().text(),
                                    loss.saved()),
                    delivered,
                    unreachable);
        });
    }
}
