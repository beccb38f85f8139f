package io.heliograph.kv.kubernetes;

import com.google.common.collect.Lists;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.Fences;
import io.heliograph.kv.Owner;
import io.heliograph.kv.ReadLimitExceededException;
import io.heliograph.kv.ResumingWatch;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.kubernetes.KubernetesApi.Failure;
import io.heliograph.kv.kubernetes.MasterObjects.Slice;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes each master as the Service {@code ALIAS-master}, which has no selector, and an EndpointSlice of the same
 * name. It accepts only the write sets of masters, with the five classic keys.
 *
 * <p>The revision, the owner and the keys are annotations of the EndpointSlice, so that they change together with the
 * address, under one {@code resourceVersion}. A deletion empties the EndpointSlice, which is then the tombstone, and
 * keeps the Service with its cluster IP. Reads return the keys of the annotation; {@link #findServiceDrift} compares
 * the endpoints and the Service. An object that Heliograph has not created is never changed: its cluster is
 * {@code Unpublishable}.
 *
 * <h2>Owner</h2>
 *
 * Kubernetes has no transactions. The owner of an existing EndpointSlice is checked atomically; before creating one,
 * the adapter checks the owners of the others.
 *
 * <h2>Threads</h2>
 *
 * See {@link StoreAdapter}. A batch has up to {@value #PARALLEL_WRITES} threads, which end when they are idle.
 *
 * <h2>Time and failures</h2>
 *
 * The configured timeout applies to each request. A status from 400 to 499 is {@code Rejected}, except for a conflict
 * and for 429.
 */
public final class KubernetesStoreAdapter implements StoreAdapter {

    /** A batch starts no write set after this multiple of the timeout. */
    private static final int BATCH_TIMEOUTS = 3;

    private static final int PARALLEL_WRITES = 16;

    /** Keeps the URL of a request below 8 KiB. */
    private static final int NAMES_PER_SELECTOR = 100;

    private final KubernetesSettings settings;
    private final KubernetesApi api;
    private final MasterObjects objects;
    private final Map<String, Slice> knownSlices = new ConcurrentHashMap<>();
    private final Set<String> knownServices = ConcurrentHashMap.newKeySet();

    /** These heads are retried one by one, every second. That must not list the whole namespace each time. */
    private final Set<String> unpublishable = ConcurrentHashMap.newKeySet();

    private final ResumingWatch watch = new ResumingWatch(this::openWatch);
    private final ThreadPoolExecutor writers = new ThreadPoolExecutor(
            PARALLEL_WRITES,
            PARALLEL_WRITES,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(), // holds one batch at most
            new DefaultThreadFactory("kubernetes-writer", true));
    private volatile Owner owner;
    private volatile String serviceProblem = "";

    private KubernetesStoreAdapter(KubernetesSettings settings) throws IOException {
        this.settings = settings;
        this.api = new KubernetesApi(settings);
        this.objects = new MasterObjects(settings);
        this.owner = settings.owner();
        writers.allowCoreThreadTimeOut(true);
    }

    /**
     * Creates an adapter without contacting the API server.
     *
     * @throws IOException if the kubeconfig or the token cannot be read; the message is one line
     */
    public static StoreAdapter open(KubernetesSettings settings) throws IOException {
        return new KubernetesStoreAdapter(settings);
    }

    // ---- writing

    @Override
    public void writeAs(Owner next) {
        owner = next;
    }

    @Override
    public List<StoreResult> write(List<WriteSet> batch, WriteCondition condition) {
        Deadline deadline = Deadline.in(settings.timeout().multipliedBy(BATCH_TIMEOUTS));
        StoreResult creationRefusal;
        try {
            creationRefusal = creationRefusal(batch).orElse(null);
        } catch (Failure e) {
            return Collections.nCopies(batch.size(), e.result());
        }
        KubernetesDelivery delivery =
                new KubernetesDelivery(api, objects, knownSlices, knownServices, owner, condition);
        if (batch.size() == 1) {
            StoreResult result = delivery.write(batch.get(0), creationRefusal);
            if (result instanceof StoreResult.Unpublishable) {
                unpublishable.add(batch.get(0).head());
            } else {
                unpublishable.remove(batch.get(0).head());
            }
            return List.of(result);
        }
        AtomicReference<String> outage = new AtomicReference<>("");
        List<CompletableFuture<StoreResult>> results = batch.stream()
                .map(set -> CompletableFuture.supplyAsync(
                        () -> writeUnlessDown(delivery, set, creationRefusal, deadline, outage), writers))
                .toList();
        return results.stream().map(CompletableFuture::join).toList();
    }

    /** Why this group may not create EndpointSlices; empty if it may, or if the batch needs no new one. */
    private Optional<StoreResult> creationRefusal(List<WriteSet> batch) throws Failure {
        if (batch.stream().allMatch(set -> knownSlices.containsKey(MasterObjects.nameOf(set.head())))) {
            return Optional.empty();
        }
        boolean isRetry = batch.stream().allMatch(set -> unpublishable.contains(set.head()));
        try {
            return owner.rejection(
                    ownerOf(isRetry ? knownSlices.values() : slices()).orElse(""));
        } catch (Failure e) {
            if (!e.isTooLarge()) {
                throw e;
            }
            // existing EndpointSlices name their own owner, and still follow their masters
            return Optional.of(e.result());
        }
    }

    /** @param outage the cause of the first one in this batch; empty for none */
    private static StoreResult writeUnlessDown(
            KubernetesDelivery delivery,
            WriteSet set,
            @Nullable StoreResult creationRefusal,
            Deadline deadline,
            AtomicReference<String> outage) {
        String cause = deadline.hasPassed() ? "not sent: the API server is too slow" : outage.get();
        if (cause != null && !cause.isEmpty()) {
            return new StoreResult.Unavailable(cause);
        }
        StoreResult result = delivery.write(set, creationRefusal);
        if (result instanceof StoreResult.Unavailable unavailable) {
            outage.set(unavailable.cause());
        } else if (result instanceof StoreResult.Indeterminate indeterminate) {
            outage.set(indeterminate.cause());
        }
        return result;
    }

    /** Changes the owner of one EndpointSlice after the other. */
    @Override
    public void adopt() throws StoreException {
        request("writing the owner", () -> {
            String next = owner.text();
            for (Slice slice : slices()) {
                EndpointSlice stored = slice.owner().isEmpty() || slice.owner().equals(next)
                        ? null
                        : api.get(EndpointSlice.class, slice.name()).orElse(null);
                if (stored != null) {
                    MasterObjects.setOwner(stored, next);
                    api.save(EndpointSlice.class, stored);
                }
            }
            return slices();
        });
    }

    // ---- reading

    /** Atomic. */
    @Override
    public List<StoredEntry> read(String prefix) throws StoreException {
        return entries(
                request("reading", this::slices),
                key -> prefix.isEmpty() || key.equals(prefix) || key.startsWith(prefix + "/"));
    }

    @Override
    public List<StoredEntry> readKeys(Collection<String> keys) throws StoreException {
        // a key is a head, or lies directly below one
        Set<String> names = namesOf(
                keys.stream().flatMap(key -> Fences.possibleHeads(key).stream().limit(2)));
        return entries(slicesWith(names), Set.copyOf(keys)::contains);
    }

    private static Set<String> namesOf(Stream<String> heads) {
        return heads.map(MasterObjects::aliasOf)
                .distinct()
                .map(MasterObjects::nameOf)
                .collect(Collectors.toSet());
    }

    private List<Slice> slicesWith(Set<String> names) throws StoreException {
        return request("reading", () -> api.listOrGetEach(EndpointSlice.class, names, MasterObjects::read));
    }

    private static List<StoredEntry> entries(List<Slice> slices, Predicate<String> isWanted) {
        return slices.stream()
                .flatMap(slice -> slice.keys().entrySet().stream()
                        .filter(each -> isWanted.test(each.getKey()))
                        .map(each -> new StoredEntry(each.getKey(), each.getValue(), slice.revision())))
                .sorted(Comparator.comparing(StoredEntry::key))
                .toList();
    }

    @Override
    public Map<String, String> findServiceDrift(Collection<WriteSet> delivered) throws StoreException {
        if (delivered.isEmpty()) {
            return Map.of();
        }
        Set<String> names = namesOf(delivered.stream().map(WriteSet::head));
        Set<String> correct = Set.copyOf(request(
                "reading the Services",
                () -> api.listOrGetEach(
                        Service.class,
                        names,
                        service -> objects.isCorrect(service)
                                ? service.getMetadata().getName()
                                : "")));
        knownServices.retainAll(correct);
        Map<String, Slice> slices = new HashMap<>();
        slicesWith(names).forEach(slice -> slices.put(slice.name(), slice));

        Map<String, String> drift = new HashMap<>();
        for (WriteSet set : delivered) {
            String name = MasterObjects.nameOf(set.head());
            Slice slice = slices.get(name);
            if (slice != null && !isConsistent(slice)) {
                drift.put(set.head(), "the EndpointSlice " + name + " has other endpoints");
            } else if (MasterObjects.namesMaster(KubernetesDelivery.keysOf(set)) && !correct.contains(name)) {
                drift.put(
                        set.head(),
                        "the Service " + name + " is missing, or has a selector, another port or another label");
            }
        }
        List<String> published = names.stream().filter(slices::containsKey).toList();
        serviceProblem = request("reading other EndpointSlices", () -> findForeignSlice(published));
        return drift;
    }

    /**
     * kube-proxy uses all EndpointSlices of a Service. Kubernetes keeps those that a selector has created, even after
     * the selector is removed (its issue 118376).
     *
     * @return the problem; empty if there is none
     */
    private String findForeignSlice(List<String> services) throws Failure {
        for (List<String> some : Lists.partition(services, NAMES_PER_SELECTOR)) {
            for (EndpointSlice slice : api.firstMatching(EndpointSlice.class, MasterObjects.foreignSlicesOf(some))) {
                if (MasterObjects.divertsConnections(slice)) {
                    return "the EndpointSlice "
                            + ErrorMessages.oneLine(slice.getMetadata().getName())
                            + ", which Heliograph has not created, takes some connections of a master's Service:"
                            + " delete it, and any Endpoints object of that Service";
                }
            }
        }
        return "";
    }

    @Override
    public String serviceProblem() {
        return serviceProblem;
    }

    /** Whether the endpoints are those of the keys. */
    private boolean isConsistent(Slice slice) {
        return slice.routes().equals(objects.routes(slice.name(), slice.keys()));
    }

    @Override
    public Revision highestFence() throws StoreException {
        return request("reading the revisions", this::slices).stream()
                .map(Slice::revision)
                .max(Revision::compareTo)
                .orElse(Revision.NONE);
    }

    @Override
    public Optional<String> owner() throws StoreException {
        return ownerOf(request("reading the owner", this::slices));
    }

    /**
     * The owners can differ after a new epoch, or an interrupted {@link #adopt}. A group with another name counts
     * first, then the highest epoch.
     */
    private Optional<String> ownerOf(Collection<Slice> slices) {
        String ownName = owner.name();
        return slices.stream()
                .flatMap(slice -> Owner.parse(slice.owner()).stream())
                .max(Comparator.comparing((Owner each) -> !each.name().equals(ownName))
                        .thenComparing(Owner::epoch))
                .map(Owner::text);
    }

    private List<Slice> slices() throws Failure {
        List<Slice> slices = api.list(EndpointSlice.class, MasterObjects::read);
        knownSlices.keySet().retainAll(slices.stream().map(Slice::name).collect(Collectors.toSet()));
        // a write may have overtaken this list
        slices.forEach(slice -> knownSlices.merge(
                slice.name(),
                slice,
                (known, listed) -> known.revision().isNewerThan(listed.revision()) ? known : listed));
        return slices;
    }

    // ---- watching

    @Override
    public void ping() throws StoreException {
        request("reading", () -> api.version(EndpointSlice.class));
        watch.resume();
    }

    @Override
    public void watch(Collection<String> prefixes, Consumer<String> changed) {
        watch.watch(prefixes, changed);
    }

    @Override
    public String watchProblem() {
        return watch.problem();
    }

    /** Reports only what no Heliograph node would write, because each report makes the caller list all objects. */
    private ResumingWatch.Stream openWatch(Collection<String> prefixes, Consumer<String> changed) {
        Consumer<String> report = name -> {
            Slice known = knownSlices.get(name);
            (known == null || known.keys().isEmpty() ? prefixes : known.keys().keySet()).forEach(changed);
        };
        KubernetesWatch stream = new KubernetesWatch();
        try {
            stream.add(api, EndpointSlice.class, (object, isGone) -> {
                Slice slice = MasterObjects.read(object);
                if (isGone || !isConsistent(slice) || contradictsKnown(slice)) {
                    report.accept(slice.name());
                }
            });
            stream.add(api, Service.class, (service, isGone) -> {
                if (isGone || !objects.isCorrect(service)) {
                    knownServices.remove(service.getMetadata().getName());
                    report.accept(service.getMetadata().getName());
                }
            });
            return stream;
        } catch (Failure e) {
            stream.close();
            return ResumingWatch.failed(e);
        }
    }

    private boolean contradictsKnown(Slice slice) {
        Slice known = knownSlices.get(slice.name());
        return known != null
                && !slice.revision().isNewerThan(known.revision())
                && !(slice.revision().equals(known.revision()) && slice.keys().equals(known.keys()));
    }

    private interface Request<T> {
        T run() throws Failure;
    }

    /** @param what describes the request, for the exception */
    private <T> T request(String what, Request<T> request) throws StoreException {
        try {
            return request.run();
        } catch (Failure e) {
            if (e.isTooLarge()) {
                throw new ReadLimitExceededException(
                        settings.name(), "the objects with Heliograph's labels", MAX_READ_BYTES);
            }
            throw new StoreException("store '" + settings.name() + "': " + what + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        watch.close();
        api.close();
    }
}
