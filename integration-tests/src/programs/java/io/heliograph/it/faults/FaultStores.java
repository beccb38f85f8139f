package io.heliograph.it.faults;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.EtcdServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.it.watch.StoreWatch;
import io.heliograph.it.watch.StoreWatch.View;
import io.heliograph.it.watch.WriteSetChecker.Anomaly;
import io.heliograph.it.watch.WriteSetChecker.Kind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs a Consul and an etcd next to each node, and a {@link StoreWatch} for each of them and each internal store.
 * Threads: any.
 */
final class FaultStores implements AutoCloseable {

    /**
     * A store with a server.
     *
     * @param type also its name in the node's configuration
     * @param address the key of the configuration that locates it, and its value
     */
    record Store(
            String type, RealServer server, Map.Entry<String, Object> address, StoreWatch watch, Runnable deleteAll) {}

    private final Map<String, List<Store>> external = new LinkedHashMap<>();
    private final Map<String, StoreWatch> internal = new LinkedHashMap<>();

    private final List<StoreWatch> watches = new ArrayList<>();

    /**
     * Starts the servers of each node, unless they are not installed.
     *
     * @param data returns the data directory of a node id
     */
    FaultStores(Network network, List<String> nodes, Function<String, Path> data, Findings findings) {
        Consumer<Anomaly> report = anomaly -> findings.add(violation(anomaly));
        for (String node : nodes) {
            StoreWatch watch =
                    new StoreWatch("the internal store of " + node, StoreWatch.internalStore(data.apply(node)), report);
            internal.put(node, watch);
            watches.add(watch);
        }
        for (String node : nodes) {
            List<Store> stores = new ArrayList<>();
            ConsulServer.startAt(network.commandPrefix(node), network.host(node), node)
                    .ifPresent(consul -> stores.add(new Store(
                            "consul",
                            consul,
                            Map.entry("url", consul.url()),
                            new StoreWatch("the Consul of " + node, consul::entries, report),
                            consul::deleteAll)));
            if (EtcdServer.isInstalled()) {
                EtcdServer etcd = EtcdServer.startAt(network.commandPrefix(node), network.host(node));
                stores.add(new Store(
                        "etcd",
                        etcd,
                        Map.entry("endpoints", List.of(etcd.url())),
                        new StoreWatch("the etcd of " + node, etcd::entries, report),
                        etcd::deleteAll));
            }
            external.put(node, stores);
            stores.forEach(store -> watches.add(store.watch()));
        }
        for (String type : List.of("consul", "etcd")) {
            boolean isRunning =
                    of(nodes.get(0)).stream().anyMatch(store -> store.type().equals(type));
            System.out.println("stores: " + (isRunning ? type + " next to each node" : "skipped: needs " + type));
        }
    }

    private static Violation violation(Anomaly anomaly) {
        String text = anomaly.kind() + " " + anomaly.description();
        return anomaly.kind() == Kind.DIVERGENT ? Violation.divergent(text) : Violation.other(text);
    }

    /** The {@code stores} section in the configuration of a node. */
    List<Map<String, Object>> configuration(String node) {
        return of(node).stream()
                .map(store -> Map.of(
                        "name",
                        store.type(),
                        "type",
                        store.type(),
                        store.address().getKey(),
                        store.address().getValue(),
                        "timeout",
                        "2s",
                        "verify-interval",
                        "10s"))
                .toList();
    }

    /** The stores of a node, without the internal one. */
    List<Store> of(String node) {
        return external.getOrDefault(node, List.of());
    }

    /** Deletes the data of a node, including its internal store. */
    void wipe(String node, Runnable deletion) {
        Objects.requireNonNull(internal.get(node)).wipe(deletion);
    }

    /** Deletes all keys of a node. The watcher forgets their revisions. */
    void forget(String node) {
        Objects.requireNonNull(internal.get(node)).forget(() -> {});
        of(node).forEach(store -> store.watch().forget(store.deleteAll()));
    }

    /** Number of distinct cluster states that all watches have checked. */
    int views() {
        return watches.stream().mapToInt(watch -> watch.views().size()).sum();
    }

    /** The masters that were seen in all stores of a node. */
    List<View> viewsOf(String node) {
        List<View> views =
                new ArrayList<>(Objects.requireNonNull(internal.get(node)).views());
        of(node).forEach(store -> views.addAll(store.watch().views()));
        return views;
    }

    void startWatching() {
        watches.forEach(StoreWatch::start);
    }

    /** Stops the watches and prints their counts. */
    void stopWatching() {
        watches.forEach(StoreWatch::close);
        for (StoreWatch watch : watches) {
            System.out.println("stores: " + watch);
        }
    }

    @Override
    public void close() {
        watches.forEach(StoreWatch::close);
        external.values()
                .forEach(stores -> stores.forEach(store -> store.server().close()));
    }
}
