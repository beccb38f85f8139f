package io.heliograph.daemon.delivery;

import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Finds the data centres that would not receive a new master now. A store receives it if at least one of its writers is current, and finds
 * the store up.
 *
 * <p>Threads: any.
 */
public final class DeliveryCheck {

    /** Between two periodic calls of {@link #problems}, from which this node learns the stores of a node before that node fails. */
    public static final Duration PAUSE = Duration.ofSeconds(10);

    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration QUERY_TIMEOUT = CATCH_UP_TIMEOUT.plusSeconds(1);
    private static final Duration MAX_LAG = Duration.ofSeconds(10);

    /**
     * @param isCurrent whether the node has applied the leader's commit index in time
     * @param stores for each store, why it would not receive a write; empty if it would. The key is the same on all writers of a store:
     *     {@code NODE/STORE}, or {@code @DATACENTER} for a Consul datacenter that nodes reach through their own agents
     */
    private record Report(boolean isCurrent, Map<String, String> stores) {}

    private final ReplicatedLog log;
    private final Delivery delivery;
    private final String internalStore;
    private final GroupQuery<String, Report> query;
    /** The stores in the last report of each node. */
    private final Map<String, Set<String>> storesByNode = new ConcurrentHashMap<>();

    /** For each node, this node's applied index when that data centre was last known to receive. */
    private final Map<String, Long> receivedUpTo = new ConcurrentHashMap<>();

    /** @param internalStore name of the store that no proxy reads */
    public DeliveryCheck(ReplicatedLog log, Delivery delivery, String internalStore) {
        this.log = log;
        this.delivery = delivery;
        this.internalStore = internalStore;
        this.query = new GroupQuery<>(
                log, "receiving", new GroupQuery.Type<>() {}, new GroupQuery.Type<>() {}, unused -> report());
    }

    private CompletableFuture<Report> report() {
        Map<String, String> stores = new TreeMap<>();
        for (StoreStatus store : delivery.status()) {
            String name = log.status().self() + "/" + store.name();
            String target = delivery.standbyFor(store.name()).orElse(name);
            boolean isUp = store.state() == StoreStatus.State.UP;
            String problem = isUp ? "lags behind" : "is " + store.state().text();
            if (!store.name().equals(internalStore)) {
                stores.put(
                        target.contains("@") ? target.substring(target.indexOf('@')) : target,
                        isUp && store.lagMillis() <= MAX_LAG.toMillis() ? "" : "the store " + name + " " + problem);
            }
        }
        return log.catchUp(CATCH_UP_TIMEOUT).handle((index, failure) -> new Report(failure == null, stores));
    }

    /** Queries all nodes, and returns one line for each node or store that would keep the old master. Blocks for up to three seconds. */
    public List<String> problems() {
        long applied = log.status().lastApplied();
        Map<String, Optional<Report>> reports = new TreeMap<>();
        query.broadcast("", QUERY_TIMEOUT).join().forEach((member, report) -> {
            reports.put(member.id(), report);
            report.ifPresent(each -> storesByNode.put(member.id(), each.stores.keySet()));
        });
        Set<String> receiving = reports.values().stream()
                .flatMap(Optional::stream)
                .filter(Report::isCurrent)
                .flatMap(report -> report.stores.entrySet().stream())
                .filter(store -> store.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        List<String> problems = new ArrayList<>();
        reports.forEach((node, report) -> {
            if (report.filter(Report::isCurrent).isPresent() || isCovered(node, receiving)) {
                receivedUpTo.put(node, applied);
            }
            if (report.filter(Report::isCurrent).isPresent()) {
                report.get().stores.forEach((id, problem) -> {
                    if (!receiving.contains(id)) {
                        problems.add(problem + ", and would keep the old master");
                    }
                });
            } else if (!isCovered(node, receiving)) {
                problems.add("the node " + node + (report.isEmpty() ? " does not respond" : " lags behind the leader")
                        + ", so that its data centre would keep the old master");
            }
        });
        return problems;
    }

    /**
     * Whether a data centre may have missed this log entry: no call of {@link #problems} since has found its node, or another writer of its
     * stores, at work. False if no earlier call has either, or the node has only its internal store.
     */
    public boolean mayHaveMissed(String node, long index) {
        return !storesByNode.getOrDefault(node, Set.of()).isEmpty()
                && receivedUpTo.getOrDefault(node, Long.MAX_VALUE) < index;
    }

    /** Whether other nodes deliver to all stores of this one. If its stores are unknown, one store with a second writer is enough. */
    private boolean isCovered(String node, Set<String> receiving) {
        Set<String> stores = storesByNode.get(node);
        return stores == null
                ? receiving.stream().anyMatch(id -> id.startsWith(node + "/") || id.equals("@" + node))
                : !stores.isEmpty() && receiving.containsAll(stores);
    }
}
