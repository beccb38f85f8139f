package io.heliograph.daemon.http.v1;

import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.daemon.debug.NodeReport;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code GET /v1/debug}: collects the {@link NodeReport} of every member. Needs no leader. */
public final class DebugApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * @param report a JSON document; null if the member has not responded
     */
    @ResponseSchema("getDebugReports")
    record MemberReport(String id, @Nullable String report) {}

    private static final QueryFormat<Empty, String> DEBUG_QUERY = new QueryFormat<>(
            "debug", QueriesProto.Empty.getDefaultInstance(), QueriesProto.DebugResponse.getDefaultInstance()) {};

    private final GroupQuery<Empty, String> query;
    private final ReplicatedLog log;

    public DebugApi(ReplicatedLog log, NodeReport own) {
        this.log = log;
        this.query = GroupQuery.of(log, DEBUG_QUERY, own::create);
    }

    public void addTo(Router router) {
        router.add(
                "GET",
                "/v1/debug",
                RouteAccess.SECRET,
                request -> ApiResponse.large(ApiResponse.JSON, () -> Json.text(collect())));
    }

    /** Includes this node even if it is not a member yet, or has been removed. */
    private List<MemberReport> collect() {
        List<CompletableFuture<MemberReport>> reports = Stream.concat(
                        Stream.of(log.status().self()), log.members().stream().map(GroupMember::id))
                .distinct()
                .sorted()
                .map(id ->
                        query.send(id, new Empty(), TIMEOUT).handle((report, failure) -> new MemberReport(id, report)))
                .toList();
        return reports.stream().map(CompletableFuture::join).toList();
    }
}
