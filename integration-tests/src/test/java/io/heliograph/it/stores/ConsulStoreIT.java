package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.cluster;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.consul.ConsulStoreAdapter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("quick")
class ConsulStoreIT extends ServerStoreContract {

    /** Upper bound of the time until a change is reported. */
    private static final Duration QUIET = Duration.ofSeconds(3);

    private final ConsulServer consul = ConsulServer.start("dc1");

    @Override
    RealServer server() {
        return consul;
    }

    @Override
    StoreAdapter open(Owner owner, Duration timeout) {
        return ConsulStoreAdapter.open(new ConsulSettings("test", owner, consul.url(), null, timeout));
    }

    @Override
    void writeManually(String key, String value) {
        consul.put(key, value);
    }

    @Override
    boolean readsAtomically() {
        return true;
    }

    @Test
    void when_another_client_changes_a_key_then_its_tree_is_reported_but_not_for_our_own_writes() {
        BlockingQueue<String> changed = new LinkedBlockingQueue<>();
        deliver(cluster(tree() + "/a", 1));
        store().watch(List.of(tree()), changed::add);
        for (int i = 2; i < 30; i++) {
            deliver(cluster(tree() + "/a", i));
        }
        await().during(QUIET).atMost(RECOVERY).until(changed::isEmpty);

        writeManually(tree() + "/a/port", "1");
        await().atMost(RECOVERY).until(() -> tree().equals(changed.poll()));
        deliver(cluster(tree() + "/a", 30));
        await().during(QUIET).atMost(RECOVERY).until(changed::isEmpty);

        consul.delete(tree() + "/a/port");
        await().atMost(RECOVERY).until(() -> tree().equals(changed.poll()));
    }
}
