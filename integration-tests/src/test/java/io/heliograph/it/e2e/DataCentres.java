package io.heliograph.it.e2e;

import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.watch.ConsulReader;
import io.heliograph.it.watch.KeyWatcher;
import io.heliograph.it.watch.StoreReaders;
import io.heliograph.it.watch.StoreWatch;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;

/** A group of three daemons, each with its own Consul. */
public final class DataCentres implements AutoCloseable {

    public static final List<String> IDS = List.of("dc1", "dc2", "dc3");
    public static final Duration SOON = Patience.seconds(30);

    /** Between data centres on opposite coasts of a continent. */
    public static final Duration ROUND_TRIP = Duration.ofMillis(70);

    public final HeliographGroup group;
    private final Map<String, ConsulServer> consuls;
    private final List<KeyWatcher> watchers = new ArrayList<>();

    private DataCentres(HeliographGroup group, Map<String, ConsulServer> consuls) {
        this.group = group;
        this.consuls = consuls;
    }

    public static DataCentres start(UnaryOperator<GroupBuilder> settings) {
        Map<String, ConsulServer> consuls = new LinkedHashMap<>();
        try {
            GroupBuilder builder = HeliographGroup.builder().snapshotAfterFailover(Duration.ofMillis(500));
            List<ConsulServer> started = Concurrently.start(IDS.stream()
                    .<Supplier<ConsulServer>>map(id -> () -> ConsulServer.start(id))
                    .toList());
            for (String id : IDS) {
                ConsulServer consul = started.get(IDS.indexOf(id));
                consuls.put(id, consul);
                Map<String, Object> store = Stores.consul("consul", consul);
                store.put("timeout", "2s");
                builder.storeFor(id, store);
            }
            return new DataCentres(settings.apply(builder).start(), consuls);
        } catch (RuntimeException e) {
            consuls.values().forEach(ConsulServer::close);
            throw e;
        }
    }

    public ConsulServer consul(String id) {
        ConsulServer consul = consuls.get(id);
        if (consul == null) {
            throw new IllegalArgumentException("no data centre " + id);
        }
        return consul;
    }

    public HeliographNode node(String id) {
        return group.node(id);
    }

    /** Watches a cluster in the Consul of one data centre until this is closed. */
    public KeyWatcher watch(String id, String alias) {
        KeyWatcher watcher = KeyWatcher.watch(consul(id), alias);
        watchers.add(watcher);
        return watcher;
    }

    /**
     * Watches all clusters in the Consul and the internal store of these data centres. The caller closes the result.
     */
    public StoreReaders watchStores(List<String> ids) {
        StoreReaders readers = new StoreReaders();
        for (String id : ids) {
            ConsulReader reader = ConsulReader.ofAllClusters(consul(id));
            readers.watch("the Consul of " + id, prefix -> reader.read());
            readers.watch("the internal store of " + id, StoreWatch.internalStore(node(id).dataDir()));
        }
        return readers;
    }

    /** Waits until a node that is cut off has heard no leader, or no majority, for at least an election timeout. */
    public void awaitNoLeader(String id) {
        Awaitility.await(id + " without a leader")
                .atMost(SOON)
                .until(
                        node(id)::requireStatus,
                        status -> !status.path("role").asText().equals("leader")
                                && !status.path("hasQuorum").asBoolean());
    }

    /** Waits until the Consul of each of these data centres holds the master. */
    public void awaitMaster(String alias, String master, List<String> ids) {
        for (String id : ids) {
            try (KeyWatcher watcher = KeyWatcher.watch(consul(id), alias)) {
                watcher.awaitMaster(master, SOON);
            }
        }
    }

    public void register(String alias, String master) {
        group.awaitLeader()
                .put("/v1/clusters/" + alias, Map.of("master", master))
                .orThrow();
    }

    public void publish(String alias, String master) {
        group.awaitLeader()
                .put("/v1/clusters/" + alias + "/master", Map.of("master", master))
                .orThrow();
    }

    /**
     * Commits entries of 400 KiB, and leaves the state small. A node that catches up receives the entries before and
     * after them in separate messages.
     */
    public void fillLog(HeliographNode leader, int entries) {
        for (int i = 0; i < entries; i++) {
            leader.put("/v1/kv/filler", Map.of("value", "x".repeat(400 * 1024) + i))
                    .orThrow();
        }
        leader.put("/v1/kv/filler", Map.of("value", "x")).orThrow();
    }

    @Override
    public void close() {
        watchers.forEach(KeyWatcher::close);
        group.close();
        consuls.values().forEach(ConsulServer::close);
    }
}
