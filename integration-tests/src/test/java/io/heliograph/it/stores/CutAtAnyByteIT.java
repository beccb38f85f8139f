package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.PostgresServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.consul.ConsulStoreAdapter;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import io.heliograph.testing.Patience;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Breaks connections after a certain number of bytes: while connecting, during the login, and during a write. The
 * result must not be {@code Rejected}, because the daemon would park a valid write set.
 */
@Tag("standalone")
@Tag("stores")
class CutAtAnyByteIT {

    /**
     * Bytes between two cuts. A prime, so that cuts do not always hit the same position of packets with equal lengths.
     */
    private static final int STEP = Integer.getInteger("heliograph.cut-step", 41);

    private static final Owner OWNER = new Owner("orders");
    private static final Duration TIMEOUT = Duration.ofMillis(300);
    private static final int MIN_CUTS = 5;

    /** After a failure, a connection pool may wait a moment, and reject calls in the meantime. */
    private static final int MAX_ATTEMPTS = 100;

    @Test
    void when_a_connection_to_mariadb_breaks_then_nothing_is_rejected() throws Exception {
        try (MariaDbServer server = MariaDbServer.start()) {
            assertNothingIsRejected(
                    portOf(server.jdbcUrl()),
                    (port, timeout) ->
                            jdbc(server.jdbcUrl(), port, server.administrator(), server.password(), timeout));
        }
    }

    @Test
    void when_a_connection_to_postgresql_breaks_then_nothing_is_rejected() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            assertNothingIsRejected(
                    portOf(server.jdbcUrl()),
                    (port, timeout) -> jdbc(server.jdbcUrl(), port, server.user(), server.password(), timeout));
        }
    }

    @Test
    void when_a_connection_to_consul_breaks_then_nothing_is_rejected() throws Exception {
        try (ConsulServer server = ConsulServer.start("dc1")) {
            assertNothingIsRejected(
                    URI.create(server.url()).getPort(),
                    (port, timeout) -> ConsulStoreAdapter.open(
                            new ConsulSettings("test", OWNER, "http://127.0.0.1:" + port, null, timeout)));
        }
    }

    private static int portOf(String jdbcUrl) {
        return URI.create(jdbcUrl.substring("jdbc:".length())).getPort();
    }

    private static StoreAdapter jdbc(String url, int port, String user, String password, Duration timeout) {
        String through = url.replace(":" + portOf(url) + "/", ":" + port + "/");
        return JdbcStoreAdapter.open(
                new JdbcSettings("test", OWNER, through, user, password, timeout, JdbcSettings.DEFAULT_TABLE));
    }

    private static void assertNothingIsRejected(int serverPort, BiFunction<Integer, Duration, StoreAdapter> open)
            throws Exception {
        IntFunction<StoreAdapter> impatient = port -> open.apply(port, TIMEOUT);
        try (TcpRelay relay = TcpRelay.start(0, serverPort)) {
            try (StoreAdapter first = open.apply(relay.port(), Patience.seconds(20))) {
                assertThat(deliver(first, 1)).isInstanceOf(StoreResult.Delivered.class);
            }
            long revision = cutWhileConnecting(relay, impatient, 2);
            long last = cutWhileWriting(relay, impatient, revision);
            try (StoreAdapter witness = open.apply(serverPort, Patience.seconds(20))) {
                assertThat(byKey(witness.read("a"))).isEqualTo(stored(cluster("a", last)));
            }
        }
    }

    /** Cuts all connections at the same position, because a connection pool retries. */
    private static long cutWhileConnecting(TcpRelay relay, IntFunction<StoreAdapter> open, long firstRevision) {
        long revision = firstRevision;
        for (int bytes = 1; ; bytes += STEP, revision++) {
            try (StoreAdapter store = open.apply(relay.port())) {
                relay.cutEachAfter(bytes);
                StoreResult result = deliver(store, revision);
                relay.heal();
                if (delivered(store, revision, bytes, result)) {
                    assertThat(revision).as("cuts").isGreaterThan(firstRevision + MIN_CUTS);
                    return revision + 1;
                }
            }
        }
    }

    /** Cuts a connection that is already in use, once. */
    private static long cutWhileWriting(TcpRelay relay, IntFunction<StoreAdapter> open, long firstRevision) {
        long revision = firstRevision;
        try (StoreAdapter store = open.apply(relay.port())) {
            for (int bytes = 1; ; bytes += STEP, revision++) {
                // if the last cut came right after the response, this write is the first to use the closed connection
                delivered(store, ++revision, bytes - STEP, deliver(store, revision));
                revision++;
                relay.cutAfter(bytes);
                StoreResult result = deliver(store, revision);
                boolean wasCut = relay.hasCut();
                relay.heal();
                delivered(store, revision, bytes, result);
                if (!wasCut) {
                    break;
                }
            }
        }
        assertThat(revision).as("cuts").isGreaterThan(firstRevision + MIN_CUTS);
        return revision;
    }

    /** Returns whether the first attempt was delivered. Otherwise one of the next attempts must be. */
    private static boolean delivered(StoreAdapter store, long revision, int bytes, StoreResult first) {
        StoreResult result = first;
        for (int attempt = 1; !SteadyWrites.CONFIRMED.contains(result.type()); attempt++) {
            assertThat(result.type())
                    .as("cut after %d bytes: %s", bytes, result)
                    .isIn(SteadyWrites.UNCONFIRMED);
            assertThat(attempt).as("attempts, the last: %s", result).isLessThan(MAX_ATTEMPTS);
            result = deliver(store, revision);
        }
        return first instanceof StoreResult.Delivered;
    }

    private static StoreResult deliver(StoreAdapter store, long revision) {
        return store.deliver(List.of(cluster("a", revision))).get(0);
    }
}
