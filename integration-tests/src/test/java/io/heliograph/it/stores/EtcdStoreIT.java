package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.cluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.EtcdServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.etcd.EtcdSettings;
import io.heliograph.kv.etcd.EtcdStoreAdapter;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ci")
@Tag("current-servers")
class EtcdStoreIT extends ServerStoreContract {
    private final EtcdServer etcd = EtcdServer.start();

    @Override
    RealServer server() {
        return etcd;
    }

    @Override
    StoreAdapter open(Owner owner, Duration timeout) {
        return EtcdStoreAdapter.open(
                new EtcdSettings("test", owner, List.of(etcd.url()), "/", null, null, null, timeout));
    }

    @Override
    void writeManually(String key, String value) {
        etcd.put("/" + key, value);
    }

    @Override
    boolean readsAtomically() {
        return true;
    }

    @Test
    void when_two_groups_have_their_own_prefixes_then_they_share_no_key() throws StoreException {
        deliver(cluster(tree() + "/a", 7));
        EtcdSettings settings = new EtcdSettings(
                "test", new Owner("billing"), List.of(etcd.url()), "billing/", null, null, null, LONG_TIMEOUT);

        try (StoreAdapter billing = EtcdStoreAdapter.open(settings)) {
            assertThat(billing.deliver(List.of(cluster(tree() + "/a", 3)))).containsExactly(DELIVERED);
            assertThat(billing.read("")).hasSize(5);
        }

        assertThat(etcd.get("billing/" + tree() + "/a")).contains("db3:3");
        assertThat(etcd.get("/" + tree() + "/a")).contains("db7:7");
    }

    @Test
    void when_a_fence_is_overwritten_with_text_then_only_its_write_set_is_rejected_and_the_key_is_named() {
        String fence = "/heliograph/fence/" + tree() + "/a";
        etcd.put(fence, "oops");

        List<StoreResult> results = store().deliver(List.of(cluster(tree() + "/a", 7), cluster(tree() + "/b", 7)));

        assertThat(results)
                .extracting(StoreResult::type)
                .containsExactly(StoreResult.Type.REJECTED, StoreResult.Type.DELIVERED);
        assertThat(results.get(0).toString()).contains(fence);
    }

    @Test
    void when_another_client_changes_a_key_then_it_is_reported_also_after_a_restart() {
        Set<String> changed = ConcurrentHashMap.newKeySet();
        store().watch(List.of(tree()), changed::add);

        awaitReport(changed, tree() + "/a/port");
        etcd.restart();
        awaitReport(changed, tree() + "/b/port");
    }

    private void awaitReport(Set<String> changed, String key) {
        await().atMost(RECOVERY)
                .ignoreExceptionsInstanceOf(StoreException.class)
                .until(() -> {
                    store().ping();
                    writeManually(key, "1");
                    return changed.contains(key);
                });
    }

    /** gRPC notices a closed connection on another thread. Until then, a write is sent, and is indeterminate. */
    @Override
    void awaitDisconnection(StoreAdapter adapter) {
        assertThatThrownBy(() -> adapter.read(tree())).isInstanceOf(StoreException.class);
    }
}
