package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.cluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.it.servers.ZooKeeperServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import io.heliograph.kv.zookeeper.ZooKeeperStoreAdapter;
import io.heliograph.testing.Patience;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server that requires SASL. */
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class ZooKeeperSaslIT {

    private static StoreAdapter open(ZooKeeperServer server, ZooKeeperAccessSettings access) {
        return ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                "test", new Owner("orders"), server.connectString(), access, Patience.seconds(10)));
    }

    private static ZooKeeperAccessSettings sasl(String password) {
        return new ZooKeeperAccessSettings("helio:" + password, true, true, null);
    }

    private static String deliver(StoreAdapter store, long revision) {
        return store.deliver(List.of(cluster("a", revision))).get(0).toString();
    }

    @Test
    void when_the_server_requires_sasl_then_each_store_has_its_login_and_reports_a_wrong_or_missing_one(
            @TempDir Path directory) {
        Path users = ZooKeeperServer.writeUser(directory.resolve("jaas.conf"), "s3cret");
        try (ZooKeeperServer server = ZooKeeperServer.startWithSasl(users);
                StoreAdapter current = open(server, sasl("s3cret"));
                StoreAdapter future = open(server, sasl("n3xt:one"));
                StoreAdapter anonymous = open(server, ZooKeeperAccessSettings.OPEN)) {
            assertThat(current.deliver(List.of(cluster("a", 1)))).containsExactly(new StoreResult.Delivered());
            assertThat(deliver(future, 2))
                    .contains("Unavailable", "rejected the login")
                    .doesNotContain("n3xt");
            assertThat(deliver(anonymous, 2)).contains("Unavailable", "requires a login", "auth-scheme: sasl");
            assertThatThrownBy(() -> anonymous.read("")).hasMessageContaining("requires a login");
            current.watch(List.of("a"), key -> {});

            ZooKeeperServer.writeUser(users, "n3xt:one");
            server.restart();

            assertThat(future.deliver(List.of(cluster("a", 2)))).containsExactly(new StoreResult.Delivered());
            Awaitility.await()
                    .atMost(Patience.seconds(30))
                    .until(() -> deliver(current, 3).contains("rejected the login"));
        }
    }
}
