package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.ZooKeeperServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import io.heliograph.kv.zookeeper.ZooKeeperStoreAdapter;
import io.heliograph.kv.zookeeper.ZooKeeperTlsSettings;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** TLS to a server that requires client certificates. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class ZooKeeperTlsIT {

    private static final Duration TIMEOUT = Patience.seconds(5);

    /** Timeout for connections that must fail. */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    private final Certificates ours = new Certificates();
    private final Certificates foreign = new Certificates();
    private final ZooKeeperServer server = ZooKeeperServer.startWithTls(joined(ours.issue("zk", "localhost")));
    private final Path client = ours.issue("client", "10.9.8.7");

    @AfterAll
    void close() {
        server.close();
        ours.close();
        foreign.close();
    }

    private static Path joined(Path directory) {
        try {
            return Files.writeString(
                    directory.resolve("identity.pem"),
                    Files.readString(directory.resolve("node.key")) + Files.readString(directory.resolve("node.pem")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static StoreAdapter open(String connect, @Nullable ZooKeeperTlsSettings tls) {
        return open(connect, tls, TIMEOUT);
    }

    private static StoreAdapter open(String connect, @Nullable ZooKeeperTlsSettings tls, Duration timeout) {
        return ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                "test", new Owner("orders"), connect, new ZooKeeperAccessSettings("helio:s3cret", true, tls), timeout));
    }

    private static ZooKeeperTlsSettings tls(Path ca, Path identity) {
        return new ZooKeeperTlsSettings(
                ca.resolve("ca.pem"), identity.resolve("node.pem"), identity.resolve("node.key"));
    }

    @Test
    void when_both_certificates_are_valid_then_writes_are_delivered() throws Exception {
        WriteSet set = cluster("good/a", 1);
        ZooKeeperTlsSettings tls = tls(client, client);
        try (StoreAdapter store = open(server.secureConnectString(), tls);
                StoreAdapter plain = open(server.connectString(), null)) {
            assertThat(store.deliver(List.of(set))).containsExactly(new StoreResult.Delivered());
            assertThat(byKey(store.read("good"))).isEqualTo(stored(set));
            // TLS settings of one client do not affect others
            assertThat(plain.deliver(List.of(cluster("good/b", 1)))).containsExactly(new StoreResult.Delivered());

            server.restart();
            Awaitility.await()
                    .atMost(Patience.seconds(40))
                    .untilAsserted(() -> assertThat(store.deliver(List.of(cluster("good/a", 2)))
                                    .get(0)
                                    .type())
                            .isIn(StoreResult.Type.DELIVERED, StoreResult.Type.ALREADY_CURRENT));
        }
    }

    @Test
    void when_a_certificate_is_missing_or_from_another_ca_then_nothing_is_written() throws Exception {
        Path other = foreign.issue("client", "localhost");
        expectNoConnection(server.secureConnectString(), tls(other, client));
        expectNoConnection(server.secureConnectString(), tls(client, other));
        expectNoConnection(
                server.secureConnectString(), new ZooKeeperTlsSettings(client.resolve("ca.pem"), null, null));
        expectNoConnection(server.secureConnectString(), null);
        try (StoreAdapter plain = open(server.connectString(), null)) {
            assertThat(plain.read("bad")).isEmpty();
        }
    }

    @Test
    void when_the_certificate_is_for_another_host_then_there_is_no_connection() {
        try (ZooKeeperServer misnamed =
                ZooKeeperServer.startWithTls(joined(ours.issue("misnamed", "other.example.org")))) {
            expectNoConnection(misnamed.secureConnectString(), tls(client, client));
            try (StoreAdapter store = openWithSasl(misnamed, Duration.ofSeconds(1))) {
                assertThat(store.deliver(List.of(cluster("bad/a", 1))))
                        .asString()
                        .contains("not connected");
            }
        }
    }

    @Test
    void when_the_login_uses_sasl_then_it_works_over_tls() {
        try (StoreAdapter store = openWithSasl(server, TIMEOUT)) {
            assertThat(store.deliver(List.of(cluster("a", 1)))).containsExactly(new StoreResult.Delivered());
        }
    }

    private StoreAdapter openWithSasl(ZooKeeperServer to, Duration timeout) {
        ZooKeeperAccessSettings access = new ZooKeeperAccessSettings("helio:s3cret", true, true, tls(client, client));
        return ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                "test", new Owner("orders"), to.secureConnectString() + "/sasl", access, timeout));
    }

    private static void expectNoConnection(String connect, @Nullable ZooKeeperTlsSettings tls) {
        try (StoreAdapter store = open(connect, tls, SHORT_TIMEOUT)) {
            long start = System.nanoTime();
            assertThat(store.deliver(List.of(cluster("bad/a", 1))).get(0))
                    .isInstanceOfSatisfying(
                            StoreResult.Unavailable.class,
                            unavailable -> assertThat(unavailable.cause()).startsWith("not connected to " + connect));
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(SHORT_TIMEOUT.multipliedBy(2));
        }
    }
}
