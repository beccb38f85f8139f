package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.Command;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.fsm.DesiredState;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Limits;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** {@code /v1/kv}: the published keys, and plain entries. */
public final class EntriesApi {

    private static final int MAX_STORE_READS = 3;

    @RequestSchema("putEntry")
    record PutEntry(String value) {}

    /** @param age null for an entry that was read from a store */
    @ResponseSchema("RevisedEntry")
    record RevisedEntry(
            String key,
            String value,
            long revision,
            @JsonUnwrapped LocalNode.@Nullable Age age) {}

    private final LocalNode node;
    private final WriteService service;
    private final WriteHandler writes;
    private final Semaphore storeReads = new Semaphore(MAX_STORE_READS);

    /** Of the entries that are being written. A few large ones could otherwise exceed the {@link Capacity} together. */
    private final AtomicLong uncommittedGrowth = new AtomicLong();

    public EntriesApi(LocalNode node, WriteService service, WriteHandler writes) {
        this.node = node;
        this.service = service;
        this.writes = writes;
    }

    public void addTo(Router router) {
        router.add("GET", "/v1/kv", this::listEntries)
                .add("GET", "/v1/kv/{key*}", node.read(this::getEntry))
                .addAsync("PUT", "/v1/kv/{key*}", this::putEntry)
                .addAsync("DELETE", "/v1/kv/{key*}", this::deleteEntry);
    }

    /** Lists the desired state, or with {@code store} the content of that store of this node. */
    private ApiResponse listEntries(ApiRequest request) {
        String given = request.query("prefix").orElse("");
        String prefix = given.endsWith("/") ? given.substring(0, given.length() - 1) : given;
        Optional<String> store = request.query("store");
        return store.isPresent()
                ? storedEntries(store.get(), prefix, request.isByAdmin())
                : node.read(each -> desiredEntries(prefix)).handle(request);
    }

    private ApiResponse desiredEntries(String prefix) {
        LocalNode.Age age = node.age();
        return ApiResponse.list(node.state().desired().below(prefix).stream()
                .flatMap(set -> set.entries().stream()
                        .filter(entry -> DesiredState.isBelow(entry.key(), prefix))
                        .map(entry -> desired(entry, set, age))));
    }

    private static RevisedEntry desired(Entry entry, WriteSet set, LocalNode.Age age) {
        return new RevisedEntry(entry.key(), entry.value(), set.revision().value(), age);
    }

    /** Other applications use the same store. Only an administrator sees their keys. */
    private ApiResponse storedEntries(String store, String prefix, boolean all) {
        StoreAdapter adapter = node.delivery()
                .adapter(store)
                .orElseThrow(
                        () -> new HttpProblem(ProblemKind.UNKNOWN_STORE, "this node has no store '" + store + "'"));
        // apart from the limit for other lists, so that a hung store does not delay them
        if (!storeReads.tryAcquire()) {
            throw new HttpProblem(ProblemKind.BUSY, "too many requests read stores; try again in a moment");
        }
        try {
            List<StoredEntry> visible = adapter.read(prefix).stream()
                    .filter(entry -> all || isOwn(store, entry.key()))
                    .toList();
            return ApiResponse.ok(LazyList.of(
                    visible,
                    entry -> new RevisedEntry(
                            entry.key(), entry.value(), entry.revision().value(), null)));
        } catch (StoreException e) {
            throw new HttpProblem(ProblemKind.STORE_NOT_AVAILABLE, String.valueOf(e.getMessage()));
        } finally {
            storeReads.release();
        }
    }

    private boolean isOwn(String store, String key) {
        String prefix = node.configuration().kv().masterPrefix();
        return node.state().desired().owning(key).isPresent() || node.delivery().isForMasters(store, key, prefix);
    }

    private ApiResponse getEntry(ApiRequest request) {
        String key = request.path("key");
        return node.state()
                .desired()
                .owning(key)
                .flatMap(set -> set.entries().stream()
                        .filter(entry -> entry.key().equals(key))
                        .findFirst()
                        .map(entry -> desired(entry, set, node.age())))
                .map(body -> ApiResponse.ok(body))
                .orElseThrow(() -> new HttpProblem(ProblemKind.UNKNOWN_KEY, "there is no key '" + key + "'"));
    }

    private CompletableFuture<ApiResponse> putEntry(ApiRequest request) {
        String key = request.path("key");
        String value = Json.body(request.body(), PutEntry.class).value();
        Entry entry = HttpProblem.valid("", () -> new Entry(key, value));
        if (node.configuration().kv().entryPrefixes().stream().noneMatch(prefix -> DesiredState.isBelow(key, prefix))) {
            throw new HttpProblem(
                    ProblemKind.KEY_NOT_ALLOWED,
                    "kv.entry-prefixes of node " + node.id() + " does not allow the key '" + key + "'");
        }
        long growth = Math.max(0, Capacity.growthBy(node.state(), entry));
        try {
            long withOthers = uncommittedGrowth.addAndGet(growth);
            Capacity.OF_THIS_NODE.check(node.state(), growth == 0 ? 0 : withOthers);
            return writes.write(request, () -> service.append(new Command.PutEntry(entry)));
        } finally {
            uncommittedGrowth.addAndGet(-growth);
        }
    }

    private CompletableFuture<ApiResponse> deleteEntry(ApiRequest request) {
        String key = HttpProblem.checked("", request.path("key"), Limits::checkKey);
        return writes.write(request, () -> service.append(new Command.DeleteEntry(key)));
    }
}
