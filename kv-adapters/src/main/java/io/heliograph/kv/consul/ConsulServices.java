package io.heliograph.kv.consul;

import static io.heliograph.kv.consul.ConsulTransaction.quoted;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.MasterService;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Publishes masters as Consul services, in the transactions that write their keys. All services belong to one node of
 * the catalog, {@value #NODE}. The ID of a service equals its name, because Consul 2.0 rejects a transaction that
 * gives an ID another name (hashicorp/consul#23560). A renamed service is therefore deleted and registered again, in
 * one transaction.
 *
 * <p>Keys matter more than services: if a service cannot be published, its keys are written without it. Before the
 * first write, each service is checked for name conflicts and ACL permissions. A refused service is checked again after
 * ten seconds and at each drift check. While its new name is refused, a service follows the master under its old name.
 *
 * <p>Threads: any.
 */
final class ConsulServices {

    /** Not the name of a real node: that node's agent would remove the services. */
    static final String NODE = "heliograph-masters";

    private static final String MARK_KEY = "managed-by";
    private static final String MARK_VALUE = "heliograph";
    private static final long REFUSED_NANOS = Duration.ofSeconds(10).toNanos();

    /**
     * Whether a service may be published.
     *
     * @param refusal why not; empty if it may
     * @param name the name under which it is written; empty if it is not written
     * @param oldName another service of the cluster, which each write deletes; empty if there is none
     */
    private record Decision(String refusal, String name, String oldName, long nanos) {

        boolean isAllowed() {
            return refusal.isEmpty();
        }

        boolean isValid() {
            return isAllowed() || System.nanoTime() - nanos < REFUSED_NANOS;
        }
    }

    private final ConsulHttp http;
    /** By the alias of the cluster. */
    private final Map<String, Decision> decisions = new ConcurrentHashMap<>();

    /** The cluster that each service name belongs to. Two aliases can have the same hash. */
    private final Map<String, String> holders = new ConcurrentHashMap<>();

    /** Clusters whose services were in transactions that Consul rejected. */
    private final Set<String> rejected = ConcurrentHashMap.newKeySet();

    private volatile @Nullable Catalog catalog;

    ConsulServices(ConsulHttp http) {
        this.http = http;
    }

    /**
     * Checks every service whose decision is missing or expired.
     *
     * @throws ReadFailure when the agent does not respond
     */
    void decide(Collection<WriteSet> sets) throws ReadFailure {
        List<MasterService> open = sets.stream()
                .flatMap(set -> set.service().stream())
                .filter(service -> !isDecided(service.cluster()))
                .toList();
        if (open.isEmpty()) {
            return;
        }
        try {
            decideAll(open);
        } catch (ReadFailure e) {
            // the keys are written regardless; if Consul is down, the read of the keys detects that
            open.forEach(service -> refuse(service, "no response from Consul's catalog: " + e.getMessage(), ""));
        }
    }

    private void allow(MasterService service, String oldName) {
        decisions.put(service.cluster(), new Decision("", service.name(), oldName, System.nanoTime()));
    }

    /** @param fallbackName the name under which the service keeps following the master; empty for none */
    private void refuse(MasterService service, String refusal, String fallbackName) {
        String name = rejected.contains(service.cluster()) ? "" : fallbackName;
        decisions.put(service.cluster(), new Decision(refusal, name, "", System.nanoTime()));
    }

    private boolean isDecided(String cluster) {
        Decision decision = decisions.get(cluster);
        return decision != null && decision.isValid();
    }

    private boolean isAllowed(String cluster) {
        Decision decision = decisions.get(cluster);
        return decision != null && decision.isAllowed();
    }

    /**
     * The services in the catalog.
     *
     * @param isTaken whether another application has registered a node named {@value #NODE}
     * @param ours the services on that node
     * @param others services that exist only on other catalog nodes
     */
    private record Catalog(boolean isTaken, Registrations ours, Set<String> others, long nanos) {}

    /** The services on the node {@value #NODE}. */
    private record Registrations(JsonNode byName, Map<String, List<String>> namesByCluster) {

        static Registrations of(JsonNode node) {
            Map<String, List<String>> names = new HashMap<>();
            for (JsonNode each : node.path("Services")) {
                names.computeIfAbsent(each.path("Meta").path("cluster").asText(), unused -> new ArrayList<>())
                        .add(each.path("ID").asText());
            }
            return new Registrations(node.path("Services"), names);
        }

        /** The cluster for which the service's name is registered; the service's own cluster if there is none. */
        String holder(MasterService service) {
            return byName.path(service.name()).path("Meta").path("cluster").asText(service.cluster());
        }

        /** Another name that is registered for the service's cluster; empty if there is none. */
        String oldName(MasterService service) {
            return namesByCluster.getOrDefault(service.cluster(), List.of()).stream()
                    .filter(name -> !name.equals(service.name()))
                    .findFirst()
                    .orElse("");
        }
    }

    /** Reads the whole catalog, which can be large: at most once in ten seconds. */
    private Catalog catalog() throws ReadFailure {
        Catalog known = catalog;
        if (known == null || System.nanoTime() - known.nanos >= REFUSED_NANOS) {
            // read in this order: another member of the group may register a service meanwhile
            Set<String> services = new HashSet<>();
            http.catalog("services").fieldNames().forEachRemaining(services::add);
            JsonNode node = http.catalog("node/" + NODE);
            node.path("Services")
                    .forEach(each -> services.remove(each.path("Service").asText()));
            known = new Catalog(!node.isNull() && !isOurs(node), Registrations.of(node), services, System.nanoTime());
            catalog = known;
        }
        return known;
    }

    private void decideAll(List<MasterService> open) throws ReadFailure {
        Catalog now = catalog();
        List<MasterService> free = new ArrayList<>();
        for (MasterService service : open) {
            String name = service.name();
            String oldName = now.ours.oldName(service);
            String holder = holders.computeIfAbsent(name, unused -> now.ours.holder(service));
            if (!holder.equals(service.cluster())) {
                refuse(
                        service,
                        "the service '" + name + "' belongs to the cluster " + ErrorMessages.oneLine(holder)
                                + ": rename " + service.cluster(),
                        oldName);
            } else if (now.isTaken) {
                refuse(service, "the catalog has a node '" + NODE + "' that another application registered", "");
            } else if (now.ours.byName.has(name) && !rejected.contains(service.cluster())) {
                allow(service, oldName); // already registered, with this token or another member's
            } else if (now.others.contains(name)) {
                refuse(service, "another application has registered a service '" + name + "'", oldName);
            } else {
                free.add(service);
            }
        }
        boolean isRenaming =
                free.stream().anyMatch(service -> !now.ours.oldName(service).isEmpty());
        int chunk = ConsulTransaction.MAX_OPERATIONS / (isRenaming ? 2 : 1);
        for (List<MasterService> part : Lists.partition(free, chunk)) {
            checkPermission(part, now.ours);
        }
    }

    private static boolean isOurs(JsonNode node) {
        return node.path("Node").path("Meta").path(MARK_KEY).asText().equals(MARK_VALUE);
    }

    /** Tests the ACL with a dry run: a transaction that registers the services, but whose last operation fails. */
    private void checkPermission(List<MasterService> services, Registrations registered) throws ReadFailure {
        List<String> operations = new ArrayList<>(List.of(nodeOperation()));
        List<String> names = new ArrayList<>();
        for (MasterService each : services) {
            operations.add(set(new MasterService(each.name(), each.tags(), "", "127.0.0.1", 1), Revision.NONE));
            names.add(each.name());
            String oldName = registered.oldName(each);
            if (!oldName.isEmpty()) {
                operations.add(delete(each.named(oldName)));
                names.add(oldName);
            }
        }
        operations.add(ConsulTransaction.checkIndex(Owner.KEY, 1));
        Map<Integer, String> errors = http.tryTransaction("[" + String.join(",", operations) + "]");
        errors.remove(operations.size() - 1);
        String nodeError = errors.get(0);
        Map<String, String> refusals = new HashMap<>();
        for (int i = 0; i < names.size(); i++) {
            String error = nodeError == null ? errors.get(i + 1) : nodeError;
            String what = nodeError == null ? "the service '" + names.get(i) + "'" : "the node '" + NODE + "'";
            if (error != null) {
                refusals.put(names.get(i), "Consul rejects " + what + ": " + ErrorMessages.oneLine(error));
            }
        }
        for (MasterService service : services) {
            String oldName = registered.oldName(service);
            if (refusals.containsKey(service.name())) {
                refuse(service, refusals.get(service.name()), oldName);
            } else if (refusals.containsKey(oldName)) {
                // the old name cannot be deleted, but the new name must follow the master
                decisions.put(
                        service.cluster(), new Decision(refusals.get(oldName), service.name(), "", System.nanoTime()));
            } else {
                allow(service, oldName);
            }
        }
    }

    /** Whether the write set's service has a valid decision; true if the write set has no service. */
    boolean isDecided(WriteSet set) {
        return set.service().isEmpty() || isDecided(set.service().get().cluster());
    }

    /**
     * Forgets a decision after Consul rejected a transaction: the token may have lost a permission.
     *
     * @return whether the transaction contained the service
     */
    boolean forget(WriteSet set) {
        return written(set)
                .flatMap(unused -> set.service())
                .map(MasterService::cluster)
                .map(cluster -> {
                    rejected.add(cluster);
                    return decisions.remove(cluster);
                })
                .isPresent();
    }

    /** The operations that publish or remove the write set's service; none if it has no service or that was refused. */
    List<String> operations(WriteSet set) {
        MasterService service = written(set).orElse(null);
        if (service == null) {
            return List.of();
        }
        String write = service.isRemoved() ? delete(service) : set(service, set.revision());
        Decision decision = decisions.get(service.cluster());
        return decision == null || decision.oldName().isEmpty()
                ? List.of(write)
                : List.of(delete(service.named(decision.oldName())), write);
    }

    /** The write set's service under the name that may be written. */
    private Optional<MasterService> written(WriteSet set) {
        return set.service()
                .flatMap(service -> Optional.ofNullable(decisions.get(service.cluster()))
                        .map(Decision::name)
                        .filter(name -> !name.isEmpty())
                        .map(service::named));
    }

    /** The operation that creates the node of the services. It must precede theirs. */
    static String nodeOperation() {
        return "{\"Node\":{\"Verb\":\"set\",\"Node\":{\"Node\":\"" + NODE + "\",\"Address\":\"127.0.0.1\",\"Meta\":{\""
                + MARK_KEY + "\":\"" + MARK_VALUE + "\"}}}}";
    }

    private static String set(MasterService service, Revision revision) {
        String meta = "{\"cluster\":" + quoted(service.cluster()) + ",\"revision\":\"" + revision.value() + "\"}";
        String fields =
                ",\"Address\":" + quoted(service.address()) + ",\"Port\":" + service.port() + ",\"Meta\":" + meta
                        + service.tags().stream()
                                .map(ConsulTransaction::quoted)
                                .collect(Collectors.joining(",", ",\"Tags\":[", "]"));
        return operation("set", service, fields);
    }

    private static String delete(MasterService service) {
        return operation("delete", service, "");
    }

    private static String operation(String verb, MasterService service, String fields) {
        return "{\"Service\":{\"Verb\":\"" + verb + "\",\"Node\":\"" + NODE + "\",\"Service\":{\"ID\":"
                + quoted(service.name()) + ",\"Service\":" + quoted(service.name()) + fields + "}}}";
    }

    /** As {@link io.heliograph.kv.StoreAdapter#findServiceDrift}. */
    Map<String, String> findDrift(Collection<WriteSet> delivered) throws ReadFailure {
        delivered.stream()
                .flatMap(set -> set.service().stream())
                .map(MasterService::cluster)
                .filter(cluster -> !isAllowed(cluster))
                .forEach(decisions::remove);
        // otherwise, the refusal of a removed or renamed cluster would be reported until the node restarts
        decisions.values().removeIf(decision -> decision.name().isEmpty());
        decide(delivered);
        catalog = null;
        Map<String, String> drift = new HashMap<>();
        if (delivered.stream().noneMatch(set -> written(set).isPresent())) {
            return drift;
        }
        Registrations registered = Registrations.of(http.catalog("node/" + NODE));
        for (WriteSet set : delivered) {
            // a member that still has the old configuration can register the old name again
            set.service().filter(service -> isAllowed(service.cluster())).ifPresent(service -> {
                String oldName = registered.oldName(service);
                allow(service, oldName);
                if (!oldName.isEmpty()) {
                    drift.put(set.head(), "service " + oldName + " exists, but should not");
                }
            });
            written(set)
                    .flatMap(service -> compare(set, service, registered.byName.path(service.name())))
                    .ifPresent(difference -> drift.put(set.head(), difference));
        }
        return drift;
    }

    private static Optional<String> compare(WriteSet set, MasterService service, JsonNode registered) {
        String name = "service " + service.name();
        long revision = registered.path("Meta").path("revision").asLong();
        if (revision > set.revision().value()) {
            return Optional.empty(); // another member has written a newer revision since
        }
        if (service.isRemoved()) {
            return registered.isMissingNode() ? Optional.empty() : Optional.of(name + " exists, but should not");
        }
        if (registered.isMissingNode()) {
            return Optional.of(name + " is missing");
        }
        List<String> tags = new ArrayList<>();
        registered.path("Tags").forEach(tag -> tags.add(tag.asText()));
        if (!registered.path("Service").asText().equals(service.name()) || !tags.equals(service.tags())) {
            return Optional.of(name + " has another name or other tags");
        }
        boolean isSame = registered.path("Address").asText().equals(service.address())
                && registered.path("Port").asInt() == service.port()
                && revision == set.revision().value();
        return isSame ? Optional.empty() : Optional.of(name + " has another address or revision");
    }

    /** As {@link io.heliograph.kv.StoreAdapter#serviceProblem}. */
    String problem() {
        Map<String, Decision> refused = new TreeMap<>(decisions);
        refused.values().removeIf(Decision::isAllowed);
        return refused.values().stream()
                .findFirst()
                .map(first -> refused.size() + " of " + decisions.size() + " services not written: " + first.refusal()
                        + "; their keys are, but existing services may name an old master")
                .orElse("");
    }
}
