package io.heliograph.daemon.delivery;

import io.heliograph.daemon.group.Empty;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.group.QueriesProto;
import io.heliograph.daemon.group.QueryFormat;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Finds the data centres that would not receive a new master now. A store receives it if at least one of its writers is
 * current, and finds the store up.
 *
 * <p>Threads: any.
 */
public final class DeliveryCheck {

    /**
     * Between two periodic calls of {@link #problems}, from which this node learns the stores of a node before that
     * node fails.
     */
    public static final Duration PAUSE = Duration.ofSeconds(5);

    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration QUERY_TIMEOUT = CATCH_UP_TIMEOUT.plusSeconds(1);
    private static final Duration MAX_LAG = Duration.ofSeconds(10);

    /**
     * @param isCurrent whether the node has applied the leader's commit index in time
     * @param stores for each store, why it would not receive a write; empty if it would. The key is the same on all
     *     writers of a store: {@code NODE/STORE}, or {@code @DATACENTER} for a Consul datacenter that nodes reach
     *     through their own agents
     * @param receipts what the node knows of each node, so that a restart of one node loses nothing
     */
    private record Report(boolean isCurrent, Map<String, String> stores, Map<String, LastReceipt> receipts) {}

    /**
     * What is known of a node.
     *
     * @param stores those of its last report
     * @param receivedUpTo the applied index of the observer when that data centre was last seen to receive
     */
    private record LastReceipt(Set<String> stores, long receivedUpTo) {
        LastReceipt newer(LastReceipt other) {
            return other.receivedUpTo > receivedUpTo ? other : this;
        }
    }

    private static final QueryFormat<Empty, Report> RECEIVING_QUERY = new QueryFormat<>(
            "receiving",
            QueriesProto.Empty.getDefaultInstance(),
            QueriesProto.ReceivingResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Delivery delivery;
    private final String internalStore;
    private final GroupQuery<Empty, Report> query;
    private final Map<String, LastReceipt> receipts = new ConcurrentHashMap<>();

    /**
     * The nodes that did not respond or lagged in the last call of {@link #problems}, and for which no other node
     * writes.
     */
    private volatile Set<String> cutOff = Set.of();

    /** @param internalStore name of the store that no proxy reads */
    public DeliveryCheck(ReplicatedLog log, Delivery delivery, String internalStore) {
        this.log = log;
        this.delivery = delivery;
        this.internalStore = internalStore;
        this.query = new GroupQuery<>(log, RECEIVING_QUERY, unused -> report());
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
        return log.catchUp(CATCH_UP_TIMEOUT)
                .handle((index, failure) -> new Report(failure == null, stores, Map.copyOf(receipts)));
    }

    /**
     * Queries all nodes, and returns one line for each node or store that would keep the old master. Blocks for up to
     * three seconds.
     */
    public List<String> problems() {
        long applied = log.status().lastApplied();
        Map<String, Optional<Report>> reports = new TreeMap<>();
        query.broadcast(new Empty(), QUERY_TIMEOUT).join().forEach((member, report) -> {
            reports.put(member.id(), report);
            report.ifPresent(each ->
                    each.receipts.forEach((node, receipt) -> receipts.merge(node, receipt, LastReceipt::newer)));
        });
        receipts.keySet().retainAll(reports.keySet());
        Set<String> receiving = reports.values().stream()
                .flatMap(Optional::stream)
                .filter(Report::isCurrent)
                .flatMap(report -> report.stores.entrySet().stream())
                .filter(store -> store.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        List<String> problems = new ArrayList<>();
        Set<String> missing = new HashSet<>();
        reports.forEach((node, report) -> {
            if (report.filter(Report::isCurrent).isPresent()) {
                Set<String> stores = report.get().stores.keySet();
                receipts.compute(
                        node,
                        (unused, last) -> new LastReceipt(
                                stores, last == null || receiving.containsAll(stores) ? applied : last.receivedUpTo));
                report.get().stores.forEach((id, problem) -> {
                    if (!receiving.contains(id)) {
                        problems.add(problem + ", and would keep the old master");
                    }
                });
            } else if (isCovered(node, receiving)) {
                receipts.computeIfPresent(node, (unused, last) -> new LastReceipt(last.stores, applied));
            } else {
                missing.add(node);
                problems.add("the node " + node + (report.isEmpty() ? " does not respond" : " lags behind the leader")
                        + ", so that its data centre would keep the old master");
            }
        });
        cutOff = missing;
        return problems;
    }

    /**
     * For a data centre that is cut off, the last index in the log that it is known to have received. Empty for any
     * other, for one that no running node has ever seen, and for one that has only its internal store.
     */
    public OptionalLong lastIndexIfCutOff(String node) {
        LastReceipt last = receipts.get(node);
        return last != null && !last.stores.isEmpty() && cutOff.contains(node)
                ? OptionalLong.of(last.receivedUpTo)
                : OptionalLong.empty();
    }

    /**
     * Whether other nodes deliver to all stores of this one. If its stores are unknown, one store with a second writer
     * is enough.
     */
    private boolean isCovered(String node, Set<String> receiving) {
        LastReceipt last = receipts.get(node);
        return last == null
                ? receiving.stream().anyMatch(id -> id.startsWith(node + "/") || id.equals("@" + node))
                : !last.stores.isEmpty() && receiving.containsAll(last.stores);
    }
}
