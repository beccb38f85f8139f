package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.RealServer;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.watch.KeyWatcher;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A fault in one store, of any kind, does not delay the other stores or the API. */
@Tag("standalone")
@Tag("stores")
class IsolationIT {

    private enum Fault {
        /** The process is killed; connections are refused. */
        DOWN,
        HANGING,
        DROPPING_PACKETS,
        SLOW,
        RETURNING_500,
        DENIED,
        /** Only for databases. */
        READ_ONLY;

        boolean appliesTo(String store) {
            return this != READ_ONLY || store.equals("maria") || store.equals("pg");
        }

        void start(NodeWithAllStores stores, String store, String alias) {
            TcpRelay relay = stores.relay(store);
            RealServer server = stores.store(store).server();
            switch (this) {
                case DOWN -> server.stop();
                case HANGING -> server.pause();
                case DROPPING_PACKETS -> relay.cut();
                case SLOW -> relay.slow(Duration.ofSeconds(5));
                case RETURNING_500 ->
                    relay.respondWith("HTTP/1.1 500 Internal Server Error\r\nContent-Length: 2\r\n\r\nno");
                case DENIED -> StorePermissions.setDenied(stores, store, alias, true);
                case READ_ONLY -> StorePermissions.setReadOnly(stores, store, true);
            }
        }

        void end(NodeWithAllStores stores, String store, String alias) {
            RealServer server = stores.store(store).server();
            switch (this) {
                case DOWN -> server.restart();
                case HANGING -> server.resume();
                case DENIED -> StorePermissions.setDenied(stores, store, alias, false);
                case READ_ONLY -> StorePermissions.setReadOnly(stores, store, false);
                default -> stores.relay(store).heal();
            }
        }
    }

    private static NodeWithAllStores stores;

    @BeforeAll
    static void start() {
        stores = NodeWithAllStores.start(
                (name, config) -> {
                    config.put("timeout", "2s");
                    StorePermissions.useUnprivilegedAccount(name, config);
                },
                group -> group);
    }

    @AfterAll
    static void stop() {
        if (stores != null) {
            stores.close();
        }
    }

    static Stream<Arguments> faults() {
        return Stream.of("consul", "zk", "maria", "pg")
                .flatMap(store -> Stream.of(Fault.values())
                        .filter(fault -> fault.appliesTo(store))
                        .map(fault -> Arguments.of(store, fault)));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void when_a_store_has_a_fault_then_the_others_and_the_api_are_not_delayed(String store, Fault fault) {
        String alias = store + "-" + fault.ordinal();
        Map<String, KeyWatcher> watchers = stores.watch(alias);
        FailoverLatency latency = new FailoverLatency(stores.node(), alias);
        latency.measureBaseline(watchers.values());
        KeyWatcher faulty = Objects.requireNonNull(watchers.get(store));
        List<KeyWatcher> healthy =
                watchers.values().stream().filter(watcher -> watcher != faulty).toList();

        fault.start(stores, store, alias);
        try {
            latency.assertNotSlower(healthy);
            await().atMost(DataCentres.SOON)
                    .until(() -> List.of("down", "parked").contains(stores.status(store, "state")));
            assertThat(stores.status(store, "lastError")).isNotEmpty().doesNotContain("\n");
            assertThat(stores.node().get("/health/live").status()).isEqualTo(200);
        } finally {
            if (fault == Fault.DOWN) {
                // a Consul that restarts may return nothing before it has replayed its log
                faulty.checker().allowLoss();
            }
            fault.end(stores, store, alias);
        }
        faulty.awaitMaster(latency.master(), DataCentres.SOON);
        watchers.values().forEach(watcher -> {
            watcher.assertConsistent();
            watcher.close();
        });
    }
}
