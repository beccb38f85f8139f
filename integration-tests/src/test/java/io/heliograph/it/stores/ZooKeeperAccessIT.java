package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.ZooKeeperServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import io.heliograph.kv.zookeeper.ZooKeeperStoreAdapter;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Logins, and the ACLs of new nodes. Each test has its own path. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class ZooKeeperAccessIT {

    private static final Owner OWNER = new Owner("orders");
    private static final Duration LONG_TIMEOUT = Patience.seconds(20);
    private static final String LOGIN = "helio:s3cret";
    private static final AtomicInteger TESTS = new AtomicInteger();

    private final ZooKeeperServer server = ZooKeeperServer.start();
    private String root = "";

    @BeforeEach
    void chooseRoot() {
        root = "/test" + TESTS.incrementAndGet();
    }

    @AfterAll
    void closeServer() {
        server.close();
    }

    private StoreAdapter open(@Nullable String login, boolean ours) {
        return ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                "test",
                OWNER,
                server.connectString() + root,
                new ZooKeeperAccessSettings(login, ours, null),
                LONG_TIMEOUT));
    }

    private CuratorFramework client(@Nullable String login) {
        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                .connectString(server.connectString())
                .retryPolicy(new RetryOneTime(500));
        if (login != null) {
            builder.authorization("digest", bytes(login));
        }
        CuratorFramework client = builder.build();
        client.start();
        return client;
    }

    @Test
    void when_the_acl_is_restricted_then_others_can_read_but_not_write() throws Exception {
        WriteSet set = cluster("mysql/master/a", 7);
        try (StoreAdapter store = open(LOGIN, true);
                CuratorFramework other = client(null)) {
            assertThat(store.deliver(List.of(set))).containsExactly(new StoreResult.Delivered());

            for (String node : List.of(
                    "/mysql",
                    "/mysql/master/a",
                    "/mysql/master/a/port",
                    "/heliograph",
                    "/heliograph/owner",
                    "/heliograph/fence",
                    "/heliograph/fence/mysql/master/a")) {
                other.getData().forPath(root + node);
                assertThatThrownBy(() -> other.setData().forPath(root + node, bytes("x")))
                        .as(node)
                        .isInstanceOf(KeeperException.NoAuthException.class);
                assertThatThrownBy(() -> other.create().forPath(root + node + "/x", bytes("x")))
                        .as(node)
                        .isInstanceOf(KeeperException.NoAuthException.class);
            }
            assertThatThrownBy(() -> other.delete().forPath(root + "/mysql/master/a/port"))
                    .isInstanceOf(KeeperException.NoAuthException.class);
            assertThat(other.getData().forPath(root + "/mysql/master/a/port")).isEqualTo(bytes("7"));
        }
    }

    @Test
    void when_the_acl_is_restricted_then_the_login_can_write_repair_delete_and_adopt() throws Exception {
        WriteSet set = cluster("mysql/master/a", 7);
        try (StoreAdapter first = open(LOGIN, true)) {
            first.deliver(List.of(set));
        }
        try (StoreAdapter store = open(LOGIN, true)) {
            assertThat(store.repair(List.of(set))).containsExactly(new StoreResult.Delivered());
            assertThat(byKey(store.read(""))).isEqualTo(stored(set));
            assertThat(store.owner()).contains("orders");
            assertThat(store.deliver(List.of(WriteSet.deletion(new Revision(8), set.keys()))))
                    .containsExactly(new StoreResult.Delivered());
            assertThat(store.read("")).isEmpty();
            assertThat(store.deliver(List.of(set))).containsExactly(new StoreResult.Fenced(new Revision(8)));
        }
        try (StoreAdapter other = ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                "test",
                new Owner("payments"),
                server.connectString() + root,
                ZooKeeperAccessSettings.OPEN,
                LONG_TIMEOUT))) {
            assertThatThrownBy(other::adopt).isInstanceOf(StoreException.class).hasMessageContaining("NOAUTH");
        }
    }

    @Test
    void when_the_password_is_wrong_then_writes_are_rejected_and_the_message_names_the_node() {
        try (StoreAdapter right = open(LOGIN, true);
                StoreAdapter wrong = open("helio:wr0ng", true);
                StoreAdapter none = open(null, false)) {
            right.deliver(List.of(cluster("mysql/master/a", 7)));

            for (StoreAdapter rejected : List.of(wrong, none)) {
                assertThat(rejected.deliver(List.of(cluster("mysql/master/a", 8), cluster("mysql/master/b", 8))))
                        .satisfiesExactly(
                                known -> assertThat(known)
                                        .asString()
                                        .contains("NOAUTH", root + "/heliograph/fence/mysql/master/a ", "auth-file")
                                        .doesNotContain("wr0ng"),
                                fresh -> assertThat(fresh)
                                        .asString()
                                        .contains("NOAUTH", root + "/heliograph/fence/mysql/master/b ", "auth-file")
                                        .doesNotContain("wr0ng"))
                        .hasOnlyElementsOfType(StoreResult.Rejected.class);
            }
            assertThat(right.deliver(List.of(cluster("mysql/master/a", 9))))
                    .containsExactly(new StoreResult.Delivered());
        }
    }

    @Test
    void when_the_parent_is_read_only_then_nodes_below_the_configured_path_can_be_written() throws Exception {
        List<ACL> readOnly = List.of(new ACL(ZooDefs.Perms.READ, ZooDefs.Ids.ANYONE_ID_UNSAFE));
        try (CuratorFramework administrator = client("root:root")) {
            administrator.create().forPath(root);
            administrator.create().forPath(root + "/mine", new byte[0]);
            administrator.setACL().withACL(readOnly).forPath(root);
        }
        try (StoreAdapter store = ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                "test",
                OWNER,
                server.connectString() + root + "/mine",
                new ZooKeeperAccessSettings(LOGIN, true, null),
                LONG_TIMEOUT))) {
            assertThat(store.deliver(List.of(cluster("a", 1)))).containsExactly(new StoreResult.Delivered());
        }
    }

    @Test
    void when_an_acl_names_the_login_then_it_can_also_create_open_nodes() throws Exception {
        Id named = new Id("digest", DigestAuthenticationProvider.generateDigest(LOGIN));
        try (CuratorFramework administrator = client(null)) {
            administrator
                    .create()
                    .withACL(List.of(new ACL(ZooDefs.Perms.ALL, named)))
                    .forPath(root);
        }
        try (StoreAdapter store = open(LOGIN, false);
                CuratorFramework other = client(null)) {
            assertThat(store.deliver(List.of(cluster("a", 1)))).containsExactly(new StoreResult.Delivered());
            other.setData().forPath(root + "/a/port", bytes("by hand"));
        }
        try (StoreAdapter anonymous = open(null, false)) {
            assertThat(anonymous.deliver(List.of(cluster("b", 1))).get(0)).isInstanceOf(StoreResult.Rejected.class);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void when_the_server_refuses_watches_then_that_is_a_problem_until_it_accepts_them() throws Exception {
        try (WatchRefusingProxy proxy = new WatchRefusingProxy(HostPort.parse(server.connectString()));
                StoreAdapter store = ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                        "test",
                        OWNER,
                        proxy.connectString() + root,
                        new ZooKeeperAccessSettings(null, false, null),
                        LONG_TIMEOUT))) {
            Callable<String> problem = () -> {
                store.ping();
                return store.watchProblem();
            };
            store.watch(List.of("a"), key -> {});

            await().atMost(Patience.seconds(40))
                    .ignoreException(StoreException.class)
                    .until(problem, text -> text.contains("watching"));
            proxy.permitWatches();

            await().atMost(Patience.seconds(40))
                    .ignoreException(StoreException.class)
                    .until(problem, String::isEmpty);
        }
    }
}
