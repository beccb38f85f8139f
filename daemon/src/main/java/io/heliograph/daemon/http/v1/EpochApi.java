package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.delivery.StoreEpochs;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WaitOptions;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * {@code /v1/epoch}: shows the epoch of the group and those in this node's stores, and raises the group's. Raising it
 * above a store's epoch ends the fencing by revisions of an earlier group. {@code /v1/stores/{store}/adopt}: takes
 * ownership of a store of another group.
 */
public record EpochApi(LocalNode node, StoreEpochs epochs, WriteService service, WriteHandler writes) {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

    public void addTo(Router router) {
        router.add("GET", "/v1/epoch", this::show)
                .add("PUT", "/v1/epoch", RouteAccess.ADMIN, this::raise)
                .add("POST", "/v1/stores/{store}/adopt", RouteAccess.ADMIN, this::adopt);
    }

    /** Never forwarded: a store of the same name on another node is another store. */
    private ApiResponse adopt(ApiRequest request) {
        String store = request.path("store");
        try {
            if (!node.delivery().adopt(store)) {
                throw new HttpProblem(ProblemKind.UNKNOWN_STORE, "this node has no store '" + store + "'");
            }
            return ApiResponse.ok(Json.object()
                    .put("store", store)
                    .put("owner", node.configuration().group()));
        } catch (StoreException e) {
            throw new HttpProblem(ProblemKind.STORE_NOT_AVAILABLE, String.valueOf(e.getMessage()));
        }
    }

    /** With {@code everywhere=true}, adds the stores of the other members. */
    private ApiResponse show(ApiRequest request) {
        Duration timeout = request.query("timeout").map(WaitOptions::timeout).orElse(DEFAULT_TIMEOUT);
        ObjectNode body = Json.object()
                .put("group", node.configuration().group())
                .put("epoch", node.state().epoch());
        if (request.query("everywhere").filter("true"::equals).isEmpty()) {
            body.set("stores", json(epochs.read(timeout)));
            return ApiResponse.ok(body);
        }
        ObjectNode elsewhere = Json.object();
        epochs.readAll(timeout).join().forEach((member, stores) -> {
            ObjectNode json = member.id().equals(node.id()) ? body : elsewhere.putObject(member.id());
            stores.ifPresentOrElse(
                    known -> json.set("stores", json(known)), () -> json.put("problem", "no response in time"));
        });
        return ApiResponse.ok(body.set("elsewhere", elsewhere));
    }

    private ObjectNode json(Map<String, StoreEpochs.StoreEpoch> epochsByStore) {
        long epoch = node.state().epoch();
        ObjectNode stores = Json.object();
        epochsByStore.forEach((name, store) -> stores.putObject(name)
                .put("epoch", store.epoch())
                .put("fenced", store.fenced() || (store.otherGroup() && store.epoch() >= epoch))
                .put("owner", store.owner())
                .put("problem", store.problem()));
        return stores;
    }

    private ApiResponse raise(ApiRequest request) {
        ObjectNode body = Json.body(request.body(), List.of("atLeast"));
        JsonNode atLeast = body.path("atLeast");
        if (!atLeast.isIntegralNumber()
                || !atLeast.canConvertToLong()
                || atLeast.asLong() < 1
                || atLeast.asLong() > Revision.MAX_EPOCH) {
            throw HttpProblem.badRequest("the field atLeast must be a whole number from 1 to " + Revision.MAX_EPOCH);
        }
        return writes.render(writes.commit(request, () -> service.raiseEpoch(atLeast.asLong())));
    }
}
