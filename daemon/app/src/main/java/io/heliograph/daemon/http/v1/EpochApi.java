package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.core.delivery.StoreEpochs;
import io.heliograph.core.masters.WriteService;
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
import io.heliograph.daemon.json.Range;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * {@code /v1/epoch}: shows the epoch of the group and those in this node's stores, and raises the group's. Raising it
 * above a store's epoch ends the fencing by revisions of an earlier group. {@code /v1/stores/{store}/adopt}: takes
 * ownership of a store of another group.
 */
public record EpochApi(LocalNode node, StoreEpochs epochs, WriteService service, WriteHandler writes) {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

    @RequestSchema("raiseEpoch")
    record Raise(@Range(min = 1, max = Revision.MAX_EPOCH) long atLeast) {}

    @ResponseSchema("Epoch")
    record Epoch(
            String group,
            long epoch,
            @JsonUnwrapped Stores own,
            @JsonInclude(Include.NON_NULL) @Nullable Map<String, Stores> elsewhere) {}

    /** The stores of one member, or why they are unknown. */
    record Stores(
            @JsonInclude(Include.NON_NULL) @Nullable Map<String, Store> stores,
            @JsonInclude(Include.NON_NULL) @Nullable String problem) {
        static final Stores NO_RESPONSE = new Stores(null, "no response in time");
    }

    record Store(long epoch, boolean fenced, String owner, String problem) {}

    @ResponseSchema("adoptStore")
    record Adopted(String store, String owner) {}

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
            return ApiResponse.ok(new Adopted(store, node.configuration().group()));
        } catch (StoreException e) {
            throw new HttpProblem(ProblemKind.STORE_NOT_AVAILABLE, String.valueOf(e.getMessage()));
        }
    }

    /** With {@code everywhere=true}, adds the stores of the other members. */
    private ApiResponse show(ApiRequest request) {
        Duration timeout = request.query("timeout").map(WaitOptions::timeout).orElse(DEFAULT_TIMEOUT);
        String group = node.configuration().group();
        long epoch = node.state().epoch();
        if (request.query("everywhere").filter("true"::equals).isEmpty()) {
            return ApiResponse.ok(new Epoch(group, epoch, stores(epochs.read(timeout)), null));
        }
        Map<String, Stores> byMember = new LinkedHashMap<>();
        epochs.readAll(timeout)
                .join()
                .forEach((member, answer) ->
                        byMember.put(member.id(), answer.map(this::stores).orElse(Stores.NO_RESPONSE)));
        Stores own = Objects.requireNonNullElse(byMember.remove(node.id()), Stores.NO_RESPONSE);
        return ApiResponse.ok(new Epoch(group, epoch, own, byMember));
    }

    private Stores stores(Map<String, StoreEpochs.StoreEpoch> epochsByStore) {
        long epoch = node.state().epoch();
        Map<String, Store> stores = new LinkedHashMap<>();
        epochsByStore.forEach((name, store) ->
                stores.put(name, new Store(store.epoch(), store.fences(epoch), store.owner(), store.problem())));
        return new Stores(stores, null);
    }

    private ApiResponse raise(ApiRequest request) {
        Raise body = Json.body(request.body(), Raise.class);
        return writes.render(writes.commit(request, () -> service.raiseEpoch(body.atLeast())));
    }
}
