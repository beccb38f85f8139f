package io.heliograph.it.teststores;

import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.watch.KeyWatcher;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A group of one node with a real store of each kind: consul, zk, maria and pg, each behind a relay. */
public final class NodeWithAllStores implements AutoCloseable {

    private final Map<String, TestStore> stores = new LinkedHashMap<>();
    private final Map<String, TcpRelay> relays = new LinkedHashMap<>();
    private final List<KeyWatcher> watchers = new ArrayList<>();
    private @Nullable HeliographGroup group;

    private NodeWithAllStores() {}

    /**
     * Starts the stores and the node.
     *
     * @param storeSettings changes an entry of the {@code stores} list, given the store's name
     * @param groupSettings changes the settings of the group
     */
    public static NodeWithAllStores start(
            BiConsumer<String, Map<String, Object>> storeSettings, UnaryOperator<GroupBuilder> groupSettings) {
        NodeWithAllStores all = new NodeWithAllStores();
        try {
            List<Supplier<TestStore>> kinds = List.of(
                    () -> new ConsulTestStore("consul"),
                    () -> new ZooKeeperTestStore("zk"),
                    () -> SqlTestStore.mariaDb("maria"),
                    () -> SqlTestStore.postgres("pg"));
            Concurrently.start(kinds).forEach(all::add);
            GroupBuilder builder = HeliographGroup.builder().nodes("dc1");
            all.stores.forEach((name, store) -> {
                Map<String, Object> config = store.config(all.relay(name).port());
                storeSettings.accept(name, config);
                builder.storeFor("dc1", config);
            });
            all.group = groupSettings.apply(builder).start();
            return all;
        } catch (RuntimeException e) {
            all.close();
            throw e;
        }
    }

    private void add(TestStore store) {
        stores.put(store.name(), store);
        relays.put(store.name(), TcpRelay.start(0, store.port()));
    }

    public Map<String, TestStore> stores() {
        return stores;
    }

    public TestStore store(String name) {
        return find(stores, name);
    }

    public TcpRelay relay(String store) {
        return find(relays, store);
    }

    private static <T> T find(Map<String, T> all, String name) {
        T found = all.get(name);
        if (found == null) {
            throw new IllegalArgumentException("no store " + name + " among " + all.keySet());
        }
        return found;
    }

    public HeliographGroup group() {
        if (group == null) {
            throw new IllegalStateException("not started");
        }
        return group;
    }

    public HeliographNode node() {
        return group().node("dc1");
    }

    /** Watches a cluster in every store but the internal one, bypassing the relays, until this is closed. */
    public Map<String, KeyWatcher> watch(String alias) {
        Map<String, KeyWatcher> started = new LinkedHashMap<>();
        stores.forEach((name, store) -> started.put(name, store.watch(alias)));
        watchers.addAll(started.values());
        return started;
    }

    /** Watches a cluster in the node's internal store until this is closed. */
    public KeyWatcher watchInternalStore(String alias) {
        String head = "mysql/master/" + alias;
        KeyWatcher watcher = KeyWatcher.watch(
                "internal", head, SqlReader.file(node().dataDir().resolve("heliograph.db"), head));
        watchers.add(watcher);
        return watcher;
    }

    /** Publishes a master, and registers the cluster if it is new. */
    public void publish(String alias, String master) {
        node().publish(alias, master).orThrow();
    }

    /** A field of a store's status as text. */
    public String status(String store, String field) {
        return node().store(store).path(field).asText();
    }

    @Override
    public void close() {
        watchers.forEach(KeyWatcher::close);
        if (group != null) {
            group.close();
        }
        relays.values().forEach(TcpRelay::close);
        stores.values().forEach(TestStore::close);
    }
}
