package io.heliograph.it.faults;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.it.servers.EtcdServer;
import io.heliograph.it.servers.RealServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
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
        for (String node : nodes) {
            Path file = data.apply(node).resolve("heliograph.db");
            StoreWatch watch =
                    new StoreWatch("the internal store of " + node, prefix -> readRows(file, prefix), findings);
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
                            new StoreWatch("the Consul of " + node, consul::entries, findings),
                            consul::deleteAll)));
            if (EtcdServer.isInstalled()) {
                EtcdServer etcd = EtcdServer.startAt(network.commandPrefix(node), network.host(node));
                stores.add(new Store(
                        "etcd",
                        etcd,
                        Map.entry("endpoints", List.of(etcd.url())),
                        new StoreWatch("the etcd of " + node, etcd::entries, findings),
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

    /** Opens the file for each read, because a wipe replaces it. */
    private static Map<String, Stored> readRows(Path file, String prefix) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("open_mode", "1");
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file, properties);
                PreparedStatement select = connection.prepareStatement(
                        "select store_key, store_value, revision from kv_store where store_key like ?")) {
            select.setString(1, prefix + "%");
            Map<String, Stored> found = new TreeMap<>();
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    found.put(rows.getString(1), new Stored(rows.getString(2), rows.getLong(3), 0));
                }
            }
            return found;
        }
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
        return watches.stream().mapToInt(StoreWatch::views).sum();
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
