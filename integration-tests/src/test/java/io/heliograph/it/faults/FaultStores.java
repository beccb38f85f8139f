package io.heliograph.it.faults;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.ConsulServer.Stored;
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
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Function;

/** Runs a Consul next to each node, and a {@link StoreWatch} for each Consul and internal store. Threads: any. */
final class FaultStores implements AutoCloseable {
    private static final String NAME = "consul";

    private final Map<String, ConsulServer> consuls = new LinkedHashMap<>();
    private final Map<String, StoreWatch> internal = new LinkedHashMap<>();
    private final Map<String, StoreWatch> external = new LinkedHashMap<>();
    private final List<StoreWatch> watches = new ArrayList<>();

    /**
     * Starts a Consul for each node, or none if Consul is not installed.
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
            Optional<ConsulServer> consul = ConsulServer.startAt(network.commandPrefix(node), network.host(node), node);
            if (consul.isEmpty()) {
                System.out.println("stores: internal stores only; skipped: needs consul");
                return;
            }
            consuls.put(node, consul.get());
            StoreWatch watch = new StoreWatch("the Consul of " + node, consul.get()::entries, findings);
            external.put(node, watch);
            watches.add(watch);
        }
        System.out.println("stores: internal stores, and a Consul next to each node");
    }

    /** The {@code stores} section in the configuration of a node. */
    List<Map<String, Object>> configuration(String node) {
        return consul(node)
                .map(consul -> List.<Map<String, Object>>of(Map.of(
                        "name",
                        NAME,
                        "type",
                        "consul",
                        "url",
                        consul.url(),
                        "timeout",
                        "2s",
                        "verify-interval",
                        "10s")))
                .orElse(List.of());
    }

    Optional<ConsulServer> consul(String node) {
        return Optional.ofNullable(consuls.get(node));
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
        consul(node)
                .ifPresent(consul -> Objects.requireNonNull(external.get(node)).forget(consul::deleteAll));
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
        consuls.values().forEach(ConsulServer::close);
    }
}
