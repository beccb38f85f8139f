package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.RealServer;
import io.heliograph.it.servers.ZooKeeperServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import io.heliograph.kv.zookeeper.ZooKeeperStoreAdapter;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** An ensemble of three servers, some of which are down. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class ZooKeeperEnsembleIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Includes connecting, and the rounds of one batch. */
    private static final Duration MAX_DURATION = TIMEOUT.multipliedBy(4).plusSeconds(1);

    private static final Duration RECOVERY = Patience.seconds(60);

    private static final Set<StoreResult.Type> CONFIRMED =
            EnumSet.of(StoreResult.Type.DELIVERED, StoreResult.Type.ALREADY_CURRENT);

    private static final Set<StoreResult.Type> UNCONFIRMED =
            EnumSet.of(StoreResult.Type.UNAVAILABLE, StoreResult.Type.INDETERMINATE);

    private final List<ZooKeeperServer> servers = ZooKeeperServer.ensemble(3);

    @AfterAll
    void closeServers() {
        servers.forEach(RealServer::close);
    }

    private String connectString() {
        return servers.stream().map(ZooKeeperServer::connectString).collect(Collectors.joining(","));
    }

    private static StoreAdapter open(String connect) {
        return ZooKeeperStoreAdapter.open(
                new ZooKeeperSettings("test", new Owner("orders"), connect, ZooKeeperAccessSettings.OPEN, TIMEOUT));
    }

    private static void assertDelivered(StoreAdapter store, WriteSet set) {
        Awaitility.await().atMost(RECOVERY).untilAsserted(() -> {
            assertThat(deliver(store, set)).isIn(CONFIRMED);
            assertThat(byKey(store.read(set.head()))).isEqualTo(stored(set));
        });
    }

    /** Returns the type of the result. Fails if the call takes too long. */
    private static StoreResult.Type deliver(StoreAdapter store, WriteSet set) {
        long start = System.nanoTime();
        StoreResult.Type type = store.deliver(List.of(set)).get(0).type();
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(MAX_DURATION);
        return type;
    }

    @Test
    void when_servers_are_killed_one_after_the_other_then_writes_continue() {
        try (StoreAdapter store = open(connectString())) {
            assertDelivered(store, cluster("killed/a", 1));
            long revision = 2;
            for (ZooKeeperServer server : servers) {
                server.stop();
                assertDelivered(store, cluster("killed/a", revision++));
                server.restart();
                assertDelivered(store, cluster("killed/a", revision++));
            }
        }
    }

    @Test
    void when_servers_hang_one_after_the_other_then_writes_continue() {
        try (StoreAdapter store = open(connectString())) {
            assertDelivered(store, cluster("hanging/a", 1));
            long revision = 2;
            for (ZooKeeperServer server : servers) {
                server.pause();
                try {
                    assertDelivered(store, cluster("hanging/a", revision++));
                    try (StoreAdapter fresh = open(connectString())) {
                        assertDelivered(fresh, cluster("hanging/a", revision++));
                    }
                } finally {
                    server.resume();
                }
                assertDelivered(store, cluster("hanging/a", revision++));
            }
        }
    }

    @Test
    void when_the_quorum_is_lost_then_calls_time_out_until_it_is_restored() {
        try (StoreAdapter store = open(connectString())) {
            assertDelivered(store, cluster("quorum/a", 1));
            servers.get(0).stop();
            servers.get(1).stop();
            try {
                assertThat(deliver(store, cluster("quorum/a", 2))).isIn(UNCONFIRMED);
                // until the last server notices the lost quorum, it accepts requests that it cannot process
                Awaitility.await().atMost(RECOVERY).until(() -> {
                    StoreResult.Type type = deliver(store, cluster("quorum/a", 2));
                    assertThat(type).isIn(UNCONFIRMED);
                    return type == StoreResult.Type.UNAVAILABLE;
                });
            } finally {
                servers.get(0).startWithoutWaiting();
                servers.get(1).startWithoutWaiting();
            }
            assertDelivered(store, cluster("quorum/a", 2));
        }
    }

    @Test
    void when_the_session_expired_then_the_next_delivery_creates_a_new_one() {
        try (StoreAdapter store = open(connectString())) {
            assertDelivered(store, cluster("session/a", 1));
            servers.forEach(RealServer::stop);
            // longer than the session timeout
            Awaitility.await()
                    .atMost(RECOVERY)
                    .during(Duration.ofSeconds(6))
                    .until(() -> UNCONFIRMED.contains(deliver(store, cluster("session/a", 2))));
            servers.forEach(ZooKeeperServer::startWithoutWaiting);

            assertDelivered(store, cluster("session/a", 2));
        }
    }

    @Test
    void when_two_servers_do_not_respond_then_the_third_is_used() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                StoreAdapter store = open("127.0.0.1:1,127.0.0.1:" + silent.getLocalPort() + ","
                        + servers.get(2).connectString())) {
            assertDelivered(store, cluster("addresses/a", 1));
        }
    }
}
