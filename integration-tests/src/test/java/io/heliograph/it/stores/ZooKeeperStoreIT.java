package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.RealServer;
import io.heliograph.it.servers.ZooKeeperServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import io.heliograph.kv.zookeeper.ZooKeeperStoreAdapter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class ZooKeeperStoreIT extends ServerStoreContract {

    /** With {@link #TIMEOUT}, a session expires after four seconds. */
    private static final Duration LONGER_THAN_A_SESSION = Duration.ofSeconds(5);

    private final ZooKeeperServer zooKeeper = ZooKeeperServer.start();

    @Override
    RealServer server() {
        return zooKeeper;
    }

    @Override
    StoreAdapter open(Owner owner, Duration timeout) {
        return open("", owner, timeout);
    }

    private StoreAdapter open(String root, Owner owner, Duration timeout) {
        return ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                "test", owner, zooKeeper.connectString() + root, ZooKeeperAccessSettings.OPEN, timeout));
    }

    @Override
    void writeManually(String key, String value) throws Exception {
        try (CuratorFramework client = client()) {
            client.create().orSetData().creatingParentsIfNeeded().forPath("/" + key, bytes(value));
        }
    }

    @Override
    boolean readsAtomically() {
        return false;
    }

    /** The one test of this contract that the first tier runs. */
    @Tag("quick")
    @Test
    @Override
    void when_a_write_set_is_new_then_it_is_delivered() throws StoreException {
        super.when_a_write_set_is_new_then_it_is_delivered();
    }

    @Test
    void when_parents_are_created_then_they_are_not_entries() throws Exception {
        deliver(WriteSets.cluster(tree() + "/deep/er/a", 1));

        assertThat(store().read(tree())).hasSize(5);
        try (CuratorFramework client = client()) {
            assertThat(client.getData().forPath("/" + tree() + "/deep/er")).isNull();
            assertThat(client.getData().forPath("/heliograph/fence/" + tree() + "/deep/er/a"))
                    .isEqualTo(bytes("1"));
        }
    }

    @Test
    void when_the_connect_string_has_a_path_then_all_nodes_are_below_it() throws Exception {
        try (StoreAdapter below = open("/" + tree() + "/chroot", OWNER, LONG_TIMEOUT)) {
            assertThat(below.read("")).isEmpty();
            assertThat(below.deliver(List.of(WriteSets.cluster("a", 1)))).containsExactly(DELIVERED);

            assertThat(below.read("")).hasSize(5);
        }
        assertThat(store().read(tree())).extracting(StoredEntry::key).contains(tree() + "/chroot/a/port");
    }

    @Test
    void when_the_names_below_one_node_exceed_a_mebibyte_then_they_can_be_read() throws Exception {
        String name = "n".repeat(470);
        List<WriteSet> sets = new ArrayList<>();
        for (int i = 0; i < 2_500; i++) {
            sets.add(WriteSets.single(tree() + "/" + name + i, "1", 3));
        }
        for (int from = 0; from < sets.size(); from += 500) {
            assertThat(store().deliver(sets.subList(from, from + 500))).containsOnly(DELIVERED);
        }

        assertThat(store().read(tree())).hasSameSizeAs(sets);
        assertThat(store().highestFence().value()).isGreaterThanOrEqualTo(3);
    }

    @Test
    void when_a_child_belongs_to_another_write_set_then_it_has_its_own_fence() throws Exception {
        deliver(WriteSets.single(tree() + "/a/b/c", "1", 9));
        assertThat(deliver(WriteSets.single(tree() + "/a", "2", 7))).isEqualTo(DELIVERED);
        assertThat(deliver(WriteSets.single(tree() + "/a/b", "3", 8))).isEqualTo(DELIVERED);

        assertThat(store().read(tree()))
                .extracting(entry -> entry.revision().value())
                .containsExactly(7L, 8L, 9L);
    }

    @Test
    void when_the_server_hangs_until_the_session_expires_then_later_writes_succeed() {
        StoreAdapter impatient = another(TIMEOUT);
        assertDelivered(impatient, WriteSets.cluster(tree() + "/a", 1));
        WriteSet set = WriteSets.cluster(tree() + "/a", 2);
        zooKeeper.pause();
        try {
            Awaitility.await()
                    .atMost(RECOVERY)
                    .during(LONGER_THAN_A_SESSION)
                    .until(() -> UNCONFIRMED.contains(
                            impatient.deliver(List.of(set)).get(0).type()));
        } finally {
            zooKeeper.resume();
        }
        assertDelivered(impatient, set);
    }

    @Test
    void when_a_server_is_replaced_by_an_empty_one_then_everything_can_be_delivered_again() throws Exception {
        List<WriteSet> all = batch(20, 5);
        try (ZooKeeperServer first = ZooKeeperServer.start();
                StoreAdapter store = ZooKeeperStoreAdapter.open(new ZooKeeperSettings(
                        "test", OWNER, first.connectString(), ZooKeeperAccessSettings.OPEN, TIMEOUT))) {
            Awaitility.await()
                    .atMost(RECOVERY)
                    .until(() -> store.deliver(all).stream().allMatch(CURRENT::equals));
            first.stop();
            try (ZooKeeperServer empty = first.startEmptyInstead()) {
                // the new server rejects the client, which has seen a higher transaction id, until the session is
                // replaced
                Awaitility.await()
                        .atMost(RECOVERY)
                        .until(() -> store.deliver(all).stream().allMatch(CURRENT::equals));
                assertThat(store.read("")).hasSize(5 * all.size());
            }
        }
    }

    private CuratorFramework client() {
        CuratorFramework client =
                CuratorFrameworkFactory.newClient(zooKeeper.connectString(), 10_000, 5_000, new RetryOneTime(500));
        client.start();
        return client;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
