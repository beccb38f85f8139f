package io.heliograph.daemon.http.v1;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.daemon.delivery.StoreEpochs;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RequestBodies.Max;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WaitOptions;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteService;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code /v1/epoch}: shows the epoch of the group and those in this node's stores, and raises the group's. Raising it above a
 * store's epoch ends the fencing by revisions of an earlier group. {@code /v1/stores/{store}/adopt}: takes ownership of a
 * store of another cluster.
 */
public final class EpochApi {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

    private record Raise(@Max(Revision.MAX_EPOCH) long atLeast) {}

    private record Adopted(String store, String owner) {}

    /**
     * @param own this node's stores
     * @param elsewhere those of the other members, by id; null unless requested
     */
    @JsonInclude(NON_NULL)
    private record Epochs(
            String cluster, long epoch, @JsonUnwrapped @Nullable Stores own, @Nullable Map<String, Stores> elsewhere) {}

    /** The stores of one member by name, or the problem that prevented reading them. */
    @JsonInclude(NON_NULL)
    private record Stores(@Nullable Map<String, Store> stores, @Nullable String problem) {}

    private record Store(long epoch, boolean fenced, String owner, String problem) {}

    private final LocalNode node;
    private final StoreEpochs epochs;
    private final WriteService service;
    private final WriteHandler writes;

    public EpochApi(LocalNode node, StoreEpochs epochs, WriteService service, WriteHandler writes) {
        this.node = node;
        this.epochs = epochs;
        this.service = service;
        this.writes = writes;
    }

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
            return ApiResponse.json(200, new Adopted(store, node.configuration().cluster()));
        } catch (StoreException e) {
            throw new HttpProblem(ProblemKind.STORE_NOT_AVAILABLE, String.valueOf(e.getMessage()));
        }
    }

    /** With {@code everywhere=true}, adds the stores of the other members. */
    private ApiResponse show(ApiRequest request) {
        Duration timeout = request.query("timeout").map(WaitOptions::timeout).orElse(DEFAULT_TIMEOUT);
        String cluster = node.configuration().cluster();
        long epoch = node.machine().state().epoch();
        if (request.query("everywhere").filter("true"::equals).isEmpty()) {
            return ApiResponse.json(200, new Epochs(cluster, epoch, describe(epochs.read(timeout)), null));
        }
        Map<String, Stores> byMember = new LinkedHashMap<>();
        epochs.readAll(timeout)
                .join()
                .forEach((member, stores) -> byMember.put(
                        member.id(), stores.map(this::describe).orElse(new Stores(null, "no response in time"))));
        Stores own = byMember.remove(node.id());
        return ApiResponse.json(200, new Epochs(cluster, epoch, own, byMember));
    }

    private Stores describe(Map<String, StoreEpochs.StoreEpoch> epochsByStore) {
        long epoch = node.machine().state().epoch();
        Map<String, Store> stores = new LinkedHashMap<>();
        epochsByStore.forEach((name, store) -> {
            boolean isFenced = store.fenced() || (store.otherGroup() && store.epoch() >= epoch);
            stores.put(name, new Store(store.epoch(), isFenced, store.owner(), store.problem()));
        });
        return new Stores(stores, null);
    }

    private ApiResponse raise(ApiRequest request) {
        long atLeast = request.body(Raise.class).atLeast();
        return writes.render(writes.commit(request, () -> service.raiseEpoch(atLeast)));
    }
}
