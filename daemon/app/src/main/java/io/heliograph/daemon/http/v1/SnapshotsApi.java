package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.ResponseSchema;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** {@code /v1/snapshots}: takes a snapshot of this node, and returns the newest one for a backup. */
public record SnapshotsApi(LocalNode node) {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @ResponseSchema("takeSnapshot")
    record Taken(long snapshotIndex) {}

    @ResponseSchema("getNewestSnapshot")
    record Saved(String node, String bytes) {}

    public void addTo(Router router) {
        router.add("POST", "/v1/snapshots", request -> takeSnapshot())
                .add(
                        "GET",
                        "/v1/snapshots/newest",
                        RouteAccess.SECRET,
                        request -> ApiResponse.large(ApiResponse.JSON, this::saveSnapshot));
    }

    private ApiResponse takeSnapshot() {
        long index = await(node.log().takeSnapshot(), "cannot take a snapshot: ");
        return ApiResponse.ok(new Taken(index));
    }

    private String saveSnapshot() {
        byte[] bytes = await(node.log().saveSnapshot(), "cannot save a snapshot: ");
        return Json.text(new Saved(node.id(), Base64.getEncoder().encodeToString(bytes)));
    }

    private static <T> T await(CompletableFuture<T> snapshot, String failure) {
        try {
            return snapshot.orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
        } catch (CompletionException e) {
            throw new HttpProblem(ProblemKind.SNAPSHOT_FAILED, failure + HttpProblem.messageOf(e, TIMEOUT));
        }
    }
}
