package io.heliograph.it.stores;

import static io.heliograph.it.stores.StoreAdapterContract.DELIVERED;
import static io.heliograph.it.stores.StoreAdapterContract.LONG_TIMEOUT;
import static io.heliograph.it.stores.StoreAdapterContract.OWNER;
import static io.heliograph.it.stores.WriteSets.cluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.config.Configuration;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.EtcdServer;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.etcd.EtcdSettings;
import io.heliograph.kv.etcd.EtcdStoreAdapter;
import io.heliograph.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An etcd with mutual TLS, users and roles. */
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class EtcdAccessIT {
    private static final int PORT = FreePorts.next();

    @AutoClose
    private static Certificates certificates;

    @AutoClose
    private static EtcdServer etcd;

    private static Path client;

    @BeforeAll
    static void start() {
        certificates = new Certificates();
        etcd = EtcdServer.startWithTls(PORT, certificates.issue("etcd", "127.0.0.1"));
        client = certificates.issue("client", "127.0.0.1");
        DocumentedEtcdIT.addDocumentedUser(etcd, "secret");
    }

    private static StoreAdapter open(String host, String prefix, Path tls) throws Exception {
        Configuration.ClientTlsFiles files = new Configuration.ClientTlsFiles(
                tls.resolve("ca.pem"), tls.resolve("node.pem"), tls.resolve("node.key"));
        return EtcdStoreAdapter.open(new EtcdSettings(
                "test",
                OWNER,
                List.of("https://" + host + ":" + PORT),
                prefix,
                "helio",
                "secret",
                files.read(Instant.now()),
                LONG_TIMEOUT));
    }

    private static StoreResult deliver(StoreAdapter store, String head, long revision) {
        return store.deliver(List.of(cluster(head, revision))).get(0);
    }

    private static StoreAdapter openWithoutTls(@Nullable String user, @Nullable String password) {
        return EtcdStoreAdapter.open(
                new EtcdSettings("test", OWNER, List.of(etcd.url()), "/", user, password, null, LONG_TIMEOUT));
    }

    @Test
    void when_a_permission_is_missing_then_writes_are_rejected_until_it_is_granted() throws Exception {
        try (StoreAdapter store = open("127.0.0.1", "/team/", client)) {
            assertThat(deliver(store, "mysql/master/a", 1))
                    .isInstanceOf(StoreResult.Rejected.class)
                    .asString()
                    .contains("permission denied");

            etcd.permit("helio", "/team/");

            assertThat(deliver(store, "mysql/master/a", 1)).isEqualTo(DELIVERED);
            assertThat(store.read("mysql/master/a")).hasSize(5);
        }
    }

    @Test
    void when_a_restart_has_ended_the_token_then_the_adapter_logs_in_again() {
        try (StoreAdapter store = openWithoutTls("helio", "secret")) {
            assertThat(deliver(store, "mysql/master/b", 1)).isEqualTo(DELIVERED);

            etcd.restart();

            assertThat(deliver(store, "mysql/master/b", 2)).isEqualTo(DELIVERED);
        }
    }

    @Test
    void when_the_login_is_wrong_or_missing_then_the_rejection_says_so_without_the_password() {
        try (StoreAdapter wrong = openWithoutTls("helio", "Tr0ub4dor");
                StoreAdapter missing = openWithoutTls(null, null)) {
            assertThat(deliver(wrong, "mysql/master/c", 1))
                    .isInstanceOf(StoreResult.Rejected.class)
                    .asString()
                    .contains("authentication failed")
                    .doesNotContain("Tr0ub4dor");
            assertThat(deliver(missing, "mysql/master/c", 1))
                    .isInstanceOf(StoreResult.Rejected.class)
                    .asString()
                    .contains("set user and password-file");
        }
    }

    @Test
    void when_the_certificate_has_another_issuer_or_host_then_nothing_is_written() throws Exception {
        try (Certificates other = new Certificates();
                StoreAdapter untrusting = open("127.0.0.1", "/", other.issue("client", "127.0.0.1"));
                StoreAdapter misnamed = open("localhost", "/", client)) {
            assertThat(deliver(untrusting, "mysql/master/d", 1)).isInstanceOf(StoreResult.Unavailable.class);
            assertThat(deliver(misnamed, "mysql/master/d", 1)).isInstanceOf(StoreResult.Unavailable.class);
        }
        assertThat(etcd.list("/mysql/master/d")).isEmpty();
    }

    @Test
    void when_the_certificates_are_replaced_then_a_node_uses_them_without_a_reload() throws Exception {
        try (Certificates other = new Certificates()) {
            Path tls = other.issue("client", "127.0.0.1");
            Map<String, Object> store = Map.of(
                    "name",
                    "etcd",
                    "type",
                    "etcd",
                    "endpoints",
                    List.of("https://127.0.0.1:" + PORT),
                    "prefix",
                    "/mysql/renewed/",
                    "user",
                    "helio",
                    "password",
                    "secret",
                    "tls",
                    Map.of("ca", tls + "/ca.pem", "certificate", tls + "/node.pem", "key", tls + "/node.key"));
            try (HeliographGroup group = HeliographGroup.builder()
                    .nodes("dc1")
                    .storeFor("dc1", store)
                    .start()) {
                HeliographNode node = group.node("dc1");
                node.publish("orders", "192.0.2.1:3306").orThrow();
                await().atMost(LONG_TIMEOUT)
                        .until(() -> node.store("etcd").path("state").asText(), "down"::equals);

                for (String file : List.of("ca.pem", "node.pem", "node.key")) {
                    Files.write(tls.resolve(file), Files.readAllBytes(client.resolve(file)));
                }

                await().atMost(LONG_TIMEOUT)
                        .until(() ->
                                etcd.get("/mysql/renewed/mysql/master/orders").isPresent());
            }
        }
    }
}
