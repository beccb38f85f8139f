package io.heliograph.it.stores;

import static io.heliograph.it.stores.ServerStoreContract.RECOVERY;
import static io.heliograph.it.stores.ServerStoreContract.TIMEOUT;
import static io.heliograph.it.stores.ServerStoreContract.UNCONFIRMED;
import static io.heliograph.it.stores.StoreAdapterContract.OWNER;
import static io.heliograph.it.stores.WriteSets.cluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.EtcdServer;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.etcd.EtcdSettings;
import io.heliograph.kv.etcd.EtcdStoreAdapter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An etcd cluster of three members. */
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class EtcdQuorumIT {
    private static final String HEAD = "mysql/master/orders";

    @Test
    void when_members_fail_then_writes_continue_exactly_while_there_is_a_quorum() {
        List<EtcdServer> members = EtcdServer.startCluster(3);
        List<String> endpoints = members.stream().map(EtcdServer::url).toList();
        try (StoreAdapter store =
                EtcdStoreAdapter.open(new EtcdSettings("test", OWNER, endpoints, "/", null, null, null, TIMEOUT))) {
            awaitDelivery(store, 1);

            members.get(0).pause();
            awaitDelivery(store, 2);

            members.get(1).stop();
            assertThat(deliver(store, 3)).isIn(UNCONFIRMED);
            assertThatThrownBy(() -> store.read(HEAD)).isInstanceOf(StoreException.class);

            members.get(0).resume();
            awaitDelivery(store, 4);
            assertThat(members.get(0).get("/" + HEAD)).contains("db4:4");
        } finally {
            members.forEach(EtcdServer::close);
        }
    }

    private static StoreResult.Type deliver(StoreAdapter store, long revision) {
        return store.deliver(List.of(cluster(HEAD, revision))).get(0).type();
    }

    private static void awaitDelivery(StoreAdapter store, long revision) {
        await().atMost(RECOVERY)
                .untilAsserted(() -> assertThat(deliver(store, revision))
                        .isIn(StoreResult.Type.DELIVERED, StoreResult.Type.ALREADY_CURRENT));
    }
}
