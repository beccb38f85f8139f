package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.MeasuredLoss;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.ha.explain.TimelineText;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.fsm.MasterChange;
import io.heliograph.raft.GroupMember;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** {@code GET /v1/history}: the latest changes of master, with the time of delivery to each store of each member. */
public final class HistoryApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final LocalNode node;
    /** Collects each member's delivery times, by store and revision. */
    private final GroupQuery<String, Map<String, Map<Long, String>>> query;

    public HistoryApi(LocalNode node) {
        this.node = node;
        this.query = GroupQuery.of(node.log(), "delivery-times", new GroupQuery.Type<>() {}, this::ownTimes);
    }

    public void addTo(Router router) {
        router.addAsync("GET", "/v1/history", request -> {
            node.checkCaughtUp();
            int limit = Fields.limit(request, 1_000);
            String alias = request.query("cluster").orElse("");
            return query.broadcast("", TIMEOUT).thenApply(times -> ApiResponse.ok(list(times, alias, limit)));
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

    /** @param alias empty for all clusters */
    private JsonNode list(Map<GroupMember, Optional<Map<String, Map<Long, String>>>> times, String alias, int limit) {
        List<MasterChange> newestFirst = new ArrayList<>(node.state().history().all());
        Collections.reverse(newestFirst);
        newestFirst.removeIf(change -> !alias.isEmpty() && !change.alias().equals(alias));
        return Json.list(newestFirst.stream().limit(limit).toList(), change -> {
            long revision = change.revision().value();
            ObjectNode entry = Json.object()
                    .put("cluster", change.alias())
                    .put("kind", change.kind().text())
                    .put("from", change.from().toString())
                    .put("to", change.to().toString())
                    .put("reason", change.reason())
                    .put("by", change.by())
                    .put("revision", revision)
                    .put("time", Instant.ofEpochMilli(change.decidedAt()).toString());
            ClusterJson.addTimeline(change.timeline(), entry);
            addMeasuredLoss(change, entry);
            ObjectNode delivered = entry.putObject("delivered");
            ArrayNode unreachable = entry.putArray("unreachable");
            times.forEach((member, stores) -> stores.ifPresentOrElse(
                    known -> {
                        ObjectNode json = delivered.putObject(member.id());
                        known.forEach((store, byRevision) -> json.put(store, byRevision.get(revision)));
                    },
                    () -> unreachable.add(member.id())));
            return entry;
        });
    }

    /** The measurement comes first in {@code dataLoss}, because it corrects what was known during the failover. */
    private static void addMeasuredLoss(MasterChange change, ObjectNode entry) {
        MeasuredLoss loss = change.loss();
        if (loss == null) {
            entry.putNull("measuredLoss");
            return;
        }
        entry.putObject("measuredLoss")
                .put("gtids", loss.gtids())
                .put("count", loss.count())
                .put("exact", loss.isExact());
        if (loss.count() > 0 || entry.hasNonNull("dataLoss")) {
            entry.put(
                    "dataLoss",
                    TimelineText.measuredLoss(change.from(), loss) + ". During the failover: "
                            + entry.path("dataLoss").asText("no acknowledged write was lost"));
        }
    }
}
