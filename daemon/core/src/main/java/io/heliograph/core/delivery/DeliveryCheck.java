package io.heliograph.core.delivery;

import io.heliograph.command.Command;
import io.heliograph.command.KnownStore;
import io.heliograph.core.group.Empty;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.fsm.KnownStores;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds the data centres that would not receive a new master now. A store receives it if at least one of its writers is
 * current, and finds the store up.
 *
 * <p>Threads: any.
 */
public final class DeliveryCheck {

    /** Between two periodic calls of {@link #problems}, for the warnings of the readiness. */
    public static final Duration PAUSE = Duration.ofSeconds(5);

    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration QUERY_TIMEOUT = CATCH_UP_TIMEOUT.plusSeconds(1);
    private static final Duration MAX_LAG = Duration.ofSeconds(10);

    /**
     * @param isCurrent whether the node has applied the leader's commit index in time
     * @param faults by the name of each store that would not receive a write, the reason
     * @param stores the external stores in the node's configuration, which the log may not have yet
     */
    private record Report(boolean isCurrent, Map<String, String> faults, List<KnownStore> stores) {}

    private static final QueryFormat<Empty, Report> RECEIVING_QUERY = new QueryFormat<>(
            "receiving",
            QueriesProto.Empty.getDefaultInstance(),
            QueriesProto.ReceivingResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Delivery delivery;
    private final StoreRecorder recorder;
    private final GroupQuery<Empty, Report> query;

    public DeliveryCheck(
            ReplicatedLog log, Supplier<ReplicatedState> state, Delivery delivery, StoreRecorder recorder) {
        this.log = log;
        this.state = state;
        this.delivery = delivery;
        this.recorder = recorder;
        this.query = new GroupQuery<>(log, RECEIVING_QUERY, unused -> report());
    }

    private CompletableFuture<Report> report() {
        Map<String, String> faults = new TreeMap<>();
        for (StoreStatus store : delivery.status()) {
            if (store.state() != StoreStatus.State.UP) {
                faults.put(store.name(), "is " + store.state().text());
            } else if (store.lagMillis() > MAX_LAG.toMillis()) {
                faults.put(store.name(), "lags behind");
            }
        }
        List<KnownStore> stores = recorder.configured();
        return log.catchUp(CATCH_UP_TIMEOUT).handle((index, failure) -> new Report(failure == null, faults, stores));
    }

    /**
     * Queries all nodes, and returns one line for each node or store that would keep the old master, unless its data
     * centre is in maintenance. Blocks for up to three seconds.
     */
    public List<String> problems() {
        Map<String, Optional<Report>> reports = new TreeMap<>();
        query.broadcast(new Empty(), QUERY_TIMEOUT)
                .join()
                .forEach((member, report) -> reports.put(member.id(), report));
        Set<KnownStore.Target> receiving = reports.values().stream()
                .flatMap(Optional::stream)
                .filter(Report::isCurrent)
                .flatMap(report -> report.stores.stream().filter(store -> !report.faults.containsKey(store.name())))
                .map(KnownStore::target)
                .collect(Collectors.toSet());

        KnownStores known = state.get().stores();
        List<String> problems = new ArrayList<>();
        reports.forEach((node, response) -> {
            Report report = response.filter(Report::isCurrent).orElse(null);
            if (report != null) {
                known.after(new Command.RecordStores(node, report.stores)).of(node).stream()
                        .filter(store -> !receiving.contains(store.target())
                                && !isInMaintenance(store.target().location(), known))
                        .forEach(store -> problems.add("the store " + store.path() + " "
                                + (store.isMissing()
                                        ? "is missing from its node's configuration"
                                        : report.faults.get(store.name()))
                                + ", and would keep the old master"));
            } else if (!isCovered(node, known.of(node), receiving) && !isInMaintenance(node, known)) {
                problems.add("the node " + node + (response.isEmpty() ? " does not respond" : " lags behind the leader")
                        + ", so that its data centre would keep the old master");
            }
        });
        return problems;
    }

    /** @param location see {@link KnownStore.Target#location} */
    private boolean isInMaintenance(String location, KnownStores known) {
        String dataCentre = known.of(location).stream()
                .map(KnownStore::dataCentre)
                .findFirst()
                .orElse(location);
        return state.get().dataCentreMaintenance().containsKey(dataCentre);
    }

    /**
     * Whether other nodes deliver to all stores of this one. If its stores are unknown, one store with a second writer
     * is enough.
     */
    private static boolean isCovered(String node, List<KnownStore> stores, Set<KnownStore.Target> receiving) {
        return stores.isEmpty()
                ? receiving.stream().anyMatch(target -> target.location().equals(node))
                : stores.stream().map(KnownStore::target).allMatch(receiving::contains);
    }
}
