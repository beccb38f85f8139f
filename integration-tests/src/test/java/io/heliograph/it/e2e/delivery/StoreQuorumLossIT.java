package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ConsulCluster;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.it.servers.ZooKeeperServer;
import io.heliograph.it.teststores.ZooKeeperReader;
import io.heliograph.it.teststores.ZooKeeperTree;
import io.heliograph.it.watch.KeyWatcher;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** A Consul or ZooKeeper that loses two of three servers does not delay the other store or the API. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("standalone")
@Tag("stores")
class StoreQuorumLossIT {

    private final ConsulCluster consul = ConsulCluster.start("quorum", 3);
    private final ConsulServer agent = consul.followers().get(0);
    private final List<ZooKeeperServer> zookeeper = ZooKeeperServer.ensemble(3);
    private final String connect =
            zookeeper.stream().map(ZooKeeperServer::connectString).collect(Collectors.joining(","));
    private final ZooKeeperTree tree = new ZooKeeperTree(connect);
    private final HeliographGroup group = start();

    private HeliographGroup start() {
        Map<String, Object> consulStore = Stores.consul("consul", agent);
        Map<String, Object> zookeeperStore = Stores.zookeeper("zk", zookeeper.get(0));
        zookeeperStore.put("connect", connect);
        consulStore.put("timeout", "2s");
        zookeeperStore.put("timeout", "2s");
        return HeliographGroup.builder()
                .nodes("dc1")
                .storeFor("dc1", consulStore)
                .storeFor("dc1", zookeeperStore)
                .start();
    }

    @AfterAll
    void close() {
        group.close();
        tree.close();
        zookeeper.forEach(RealServer::close);
        consul.close();
    }

    @Test
    void when_consul_has_no_quorum_then_zookeeper_and_the_api_are_not_delayed() {
        try (KeyWatcher faulty = KeyWatcher.watch(agent, "a");
                KeyWatcher healthy = watchZooKeeper("a")) {
            loseQuorum("consul", "a", consul.except(agent), faulty, healthy);
        }
    }

    @Test
    void when_zookeeper_has_no_quorum_then_consul_and_the_api_are_not_delayed() {
        try (KeyWatcher faulty = watchZooKeeper("b");
                KeyWatcher healthy = KeyWatcher.watch(agent, "b")) {
            loseQuorum("zk", "b", zookeeper.subList(1, 3), faulty, healthy);
        }
    }

    private void loseQuorum(
            String store, String alias, List<? extends RealServer> two, KeyWatcher faulty, KeyWatcher healthy) {
        FailoverLatency latency = new FailoverLatency(group.node("dc1"), alias);
        latency.measureBaseline(List.of(faulty, healthy));
        two.forEach(RealServer::stop);
        try {
            latency.assertNotSlower(List.of(healthy));
            await().atMost(DataCentres.SOON)
                    .until(() -> group.node("dc1").store(store).path("state").asText(), "down"::equals);
            latency.assertNotSlower(List.of(healthy));
            assertThat(group.node("dc1").get("/health/live").status()).isEqualTo(200);
        } finally {
            // a Consul server that restarts may return nothing before it has replayed its log
            faulty.checker().allowLoss();
            two.forEach(RealServer::startWithoutWaiting);
        }
        faulty.awaitMaster(latency.master(), DataCentres.SOON.multipliedBy(2));
        for (KeyWatcher watcher : List.of(faulty, healthy)) {
            watcher.assertConsistent();
        }
    }

    private KeyWatcher watchZooKeeper(String alias) {
        String head = "mysql/master/" + alias;
        return KeyWatcher.watch("zk", head, new ZooKeeperReader(tree, head));
    }
}
