package io.heliograph.kv.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("stores")
class JdbcUnavailableTest {

    /** PostgreSQL's driver rounds up to seconds. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private static final int BOUND_MILLIS = 10_000;

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "postgresql"})
    void when_a_server_accepts_connections_but_never_responds_then_calls_time_out_and_connections_are_closed(
            String scheme) throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                JdbcStoreAdapter store = open(scheme, silent.getLocalPort())) {
            long start = System.nanoTime();
            assertThat(store.deliver(List.of(new WriteSet(new Revision(1), List.of(new Entry("a", "x"))))))
                    .satisfiesExactly(result -> assertThat(result).isInstanceOf(StoreResult.Unavailable.class));
            assertThatThrownBy(() -> store.read(""))
                    .isInstanceOf(StoreException.class)
                    .hasMessageContaining("store 'test'");
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT.multipliedBy(4));

            silent.setSoTimeout(BOUND_MILLIS);
            for (int i = 0; i < 2; i++) {
                try (Socket connection = silent.accept()) {
                    connection.setSoTimeout(BOUND_MILLIS);
                    // fails if the driver does not close the connection
                    connection.getInputStream().transferTo(OutputStream.nullOutputStream());
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "postgresql"})
    void when_the_connection_is_refused_then_the_result_contains_the_reason(String scheme) {
        try (JdbcStoreAdapter store = open(scheme, 1)) {
            assertThat(store.deliver(List.of(new WriteSet(new Revision(1), List.of(new Entry("a", "x"))))))
                    .satisfiesExactly(result -> assertThat(result)
                            .isInstanceOfSatisfying(
                                    StoreResult.Unavailable.class,
                                    unavailable ->
                                            assertThat(unavailable.cause()).containsPattern("(?i)refused")));
        }
    }

    private static JdbcStoreAdapter open(String scheme, int port) {
        return JdbcStoreAdapter.open(new JdbcSettings(
                "test",
                new Owner("orders"),
                "jdbc:" + scheme + "://127.0.0.1:" + port + "/x",
                "u",
                "p",
                TIMEOUT,
                JdbcSettings.DEFAULT_TABLE));
    }
}
