package io.heliograph.kv.kubernetes;

import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.kubernetes.KubernetesApi.Failure;
import io.heliograph.kv.kubernetes.MasterObjects.Slice;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes one write set: compares it with the cluster's EndpointSlice, and replaces exactly the version that it has
 * compared. A change of master takes one request, because the last version is remembered. If that is out of date, the
 * API server reports a conflict, and the object is read.
 *
 * @param knownSlices the last version of each EndpointSlice that this adapter has seen, by name
 * @param knownServices the names of the Services that were correct when this adapter last saw them
 */
record KubernetesDelivery(
        KubernetesApi api,
        MasterObjects objects,
        Map<String, Slice> knownSlices,
        Set<String> knownServices,
        Owner owner,
        WriteCondition condition) {

    private static final int MAX_ATTEMPTS = 5;

    /** @param creationRefusal why this group may not create an EndpointSlice; null if it may */
    StoreResult write(WriteSet set, @Nullable StoreResult creationRefusal) {
        String name = MasterObjects.nameOf(set.head());

        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            try {
                Slice known = knownSlices.get(name);
                // only a write can show that the remembered version is out of date
                boolean mayUseKnownSlice = attempt == 0
                        && condition == WriteCondition.OLDER
                        && known != null
                        && !known.hasForeignMetadata()
                        && !known.collidesWith(set.head())
                        && set.revision().isNewerThan(known.revision())
                        && owner.rejection(known.owner()).isEmpty();
                if (mayUseKnownSlice) {
                    return write(set, name, known, null, creationRefusal);
                }
                EndpointSlice stored = api.get(EndpointSlice.class, name).orElse(null);
                Slice found = stored == null ? null : MasterObjects.read(stored);
                knownSlices.compute(name, (unused, before) -> found != null && found.isManaged() ? found : null);
                return write(set, name, found, stored, creationRefusal);
            } catch (Failure e) {
                if (!e.isConflict()) {
                    return e.result();
                }
            }
        }
        return new StoreResult.Conflict(MAX_ATTEMPTS + " attempts failed because of concurrent changes");
    }

    private StoreResult write(
            WriteSet set,
            String name,
            @Nullable Slice found,
            @Nullable EndpointSlice stored,
            @Nullable StoreResult creationRefusal)
            throws Failure {
        if (found != null && !found.isManaged()) {
            return resultWithoutSlice(set, foreign("EndpointSlice", name));
        } else if (found != null && found.collidesWith(set.head())) {
            return resultWithoutSlice(
                    set,
                    "the Service " + name + " belongs to the cluster " + ErrorMessages.oneLine(found.cluster())
                            + ", whose alias gives the same name: rename this cluster");
        }
        Optional<StoreResult> refusal = (found == null
                        ? Optional.ofNullable(creationRefusal)
                        : owner.rejection(found.owner()))
                .or(() -> condition.refusal(set.revision(), found == null ? Revision.NONE : found.revision()));
        if (refusal.isPresent() && !(refusal.get() instanceof StoreResult.AlreadyCurrent)) {
            return refusal.get();
        }

        // The same revision keeps its keys, which another node may have blanked. But whether they can be published may
        // have changed.
        Map<String, String> keys = refusal.isPresent() && found != null ? found.keys() : keysOf(set);
        String addressType = found == null ? objects.addressType() : found.addressType();
        Optional<String> problem =
                MasterObjects.namesMaster(keys) ? problemOf(name, keys, addressType) : Optional.empty();
        Failure ofService = null;
        try {
            problem = problem.isEmpty() && MasterObjects.namesMaster(keys) ? ensureService(name) : problem;
        } catch (Failure e) {
            if (found == null || e.isConflict()) {
                throw e;
            }
            ofService = e; // the Service may still route, so the EndpointSlice must not keep the old master
        }
        if (problem.isPresent() && found == null) {
            return resultWithoutSlice(set, problem.get());
        }
        Slice next = new Slice(
                name,
                found == null ? "" : found.version(),
                true,
                found != null && found.hasForeignMetadata(),
                MasterObjects.aliasOf(set.head()),
                found == null || owner.mustUpdate(found.owner()) ? owner.text() : found.owner(),
                set.revision(),
                keys,
                addressType,
                problem.isEmpty() ? objects.routes(name, keys) : List.of());
        if (refusal.isEmpty() || !next.equals(found)) {
            knownSlices.put(name, MasterObjects.read(api.save(EndpointSlice.class, objects.build(next, stored))));
        }
        if (ofService != null) {
            throw ofService;
        }
        return problem.<StoreResult>map(reason -> new StoreResult.Unpublishable(reason, true))
                .or(() -> refusal)
                .orElse(new StoreResult.Delivered());
    }

    /** Why the EndpointSlice cannot have this master; empty if it can. */
    private Optional<String> problemOf(String name, Map<String, String> keys, String addressType) {
        if (!addressType.equals(objects.addressType())) {
            return Optional.of("the EndpointSlice " + name + " is for " + addressType
                    + ", which cannot be changed: delete it and its Service");
        }
        return objects.problemOf(keys);
    }

    /** Creates or corrects the Service. Returns why it cannot be used; empty if it can. */
    private Optional<String> ensureService(String name) throws Failure {
        if (condition == WriteCondition.OLDER && knownServices.contains(name)) {
            return Optional.empty();
        }
        knownServices.remove(name);
        Service service = api.get(Service.class, name).orElse(null);
        if (service == null) {
            api.save(Service.class, objects.newService(name));
        } else if (!MasterObjects.isManaged(service)) {
            // an EndpointSlice with this name would take some of that Service's connections
            return Optional.of(foreign("Service", name));
        } else if (!objects.isCorrect(service)) {
            objects.correct(service);
            api.save(Service.class, service);
        }
        knownServices.add(name);
        return Optional.empty();
    }

    /** For a cluster that cannot have an EndpointSlice. A deletion, or a blank master, needs none. */
    private static StoreResult resultWithoutSlice(WriteSet set, String reason) {
        return MasterObjects.namesMaster(keysOf(set))
                ? new StoreResult.Unpublishable(reason, false)
                : new StoreResult.AlreadyCurrent();
    }

    private static String foreign(String kind, String name) {
        return "Heliograph has not created the " + kind + " " + name
                + ", and leaves it alone: delete it, or rename the cluster";
    }

    static Map<String, String> keysOf(WriteSet set) {
        Map<String, String> keys = new LinkedHashMap<>();
        if (!set.isDeletion()) {
            set.entries().forEach(entry -> keys.put(entry.key(), entry.value()));
        }
        return keys;
    }
}
