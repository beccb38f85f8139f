package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.teststores.ConsulTestStore;
import io.heliograph.it.watch.KeyWatcher;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A Consul that several nodes write to, and a Consul that another program also copies keys into. */
@Tag("stores")
class SharedConsulIT {

    private static final int FAILOVERS = 100;

    private static String master(int number) {
        return "127.0.1." + number % 250 + ":" + (10_000 + number);
    }

    @Test
    void when_three_nodes_write_to_one_consul_then_it_stays_consistent_and_becomes_current() {
        try (ConsulServer consul = ConsulServer.start("shared");
                HeliographGroup group = shared(consul).start();
                KeyWatcher watcher = KeyWatcher.watch(consul, "shared")) {
            HeliographNode leader = group.awaitLeader();
            for (int i = 1; i <= FAILOVERS; i++) {
                leader.publish("shared", master(i)).orThrow();
                if (i % 25 == 0) {
                    HeliographNode other = group.others(leader).get(0);
                    other.kill9();
                    other.start();
                }
            }

            watcher.awaitMaster(master(FAILOVERS), DataCentres.SOON);
            for (HeliographNode node : group.nodes()) {
                await().atMost(DataCentres.SOON)
                        .until(() -> node.requireStatus()
                                .path("stores")
                                .findValuesAsText("pending")
                                .equals(List.of("0", "0")));
            }
            watcher.awaitMaster(master(FAILOVERS), DataCentres.SOON);
            watcher.assertConsistent();

            leader.delete("/v1/clusters/shared?deleteKeys=true").orThrow();
            await().atMost(DataCentres.SOON)
                    .until(() -> consul.list("mysql/master/shared").isEmpty());
        }
    }

    @Test
    void when_a_store_has_a_standby_writer_then_it_is_current_or_blank_whichever_writer_fails() {
        try (ConsulServer consul = ConsulServer.start("standby");
                HeliographGroup group = withStandby(consul).start()) {
            HeliographNode own = group.node("dc3");
            group.awaitLeader().publish("shared", master(1)).orThrow();
            awaitMaster(consul, master(1));

            group.cut("dc3");
            group.awaitLeaderAmong(group.others(own))
                    .publish("shared", master(2))
                    .orThrow();
            awaitMaster(consul, master(2));
            group.cut("dc1");
            awaitMaster(consul, "");
            assertThat(consul.lookUp("shared-master.service.consul")).isEmpty();

            own.kill9();
            group.healAll();
            awaitMaster(consul, master(2));
            group.awaitLeaderAmong(group.others(own))
                    .publish("shared", master(3))
                    .orThrow();
            awaitMaster(consul, master(3));
            assertThat(consul.lookUp("shared-master.service.consul")).containsExactly("127.0.1.3");
        }
    }

    private static GroupBuilder withStandby(ConsulServer consul) {
        Map<String, Object> own = new HashMap<>(Stores.consul("consul", consul));
        own.put("blank-without-quorum", "4s");
        Map<String, Object> standby = new HashMap<>(Stores.consul("consul-dc3", consul));
        standby.put("standby-for", "dc3/consul");
        return HeliographGroup.builder().withRaftRelays().storeFor("dc3", own).storeFor("dc1", standby);
    }

    private static void awaitMaster(ConsulServer consul, String master) {
        await().atMost(DataCentres.SOON)
                .untilAsserted(
                        () -> assertThat(consul.get("mysql/master/shared")).contains(master));
    }

    private static GroupBuilder shared(ConsulServer consul) {
        GroupBuilder builder = HeliographGroup.builder();
        DataCentres.IDS.forEach(id -> builder.storeFor(id, Stores.consul("consul", consul)));
        return builder;
    }

    @Test
    void when_a_slow_copy_writes_old_keys_into_a_consul_then_it_becomes_current() throws Exception {
        try (ConsulTestStore source = new ConsulTestStore("source");
                ConsulTestStore copy = new ConsulTestStore("copy");
                HeliographGroup group = HeliographGroup.builder()
                        .nodes("dc1")
                        .storeFor("dc1", withFrequentChecks(source))
                        .storeFor("dc1", withFrequentChecks(copy))
                        .start()) {
            HeliographNode node = group.awaitLeader();
            node.publish("copied", master(0)).orThrow();
            AtomicBoolean stopped = new AtomicBoolean();
            Thread copying = new Thread(() -> copyWithDelay(source, copy, stopped));
            copying.start();
            for (int i = 1; i <= 2 * FAILOVERS; i++) {
                node.publish("copied", master(i)).orThrow();
            }
            stopped.set(true);
            copying.join();

            String head = "mysql/master/copied";
            for (ConsulTestStore store : List.of(source, copy)) {
                // a delivery may come between two keys of the copy; the next drift check repairs that
                await(store.name()).atMost(DataCentres.SOON).untilAsserted(() -> {
                    assertThat(store.entries(head).get(head).value()).isEqualTo(master(2 * FAILOVERS));
                    assertThat(store.entries(head).get(head + "/port").value())
                            .isEqualTo("" + (10_000 + 2 * FAILOVERS));
                });
            }
        }
    }

    private static Map<String, Object> withFrequentChecks(ConsulTestStore store) {
        Map<String, Object> config = store.config(store.port());
        config.put("verify-interval", "1s");
        return config;
    }

    /** Copies the content of the round before, flags included. */
    private static void copyWithDelay(ConsulTestStore from, ConsulTestStore to, AtomicBoolean stopped) {
        try {
            List<ConsulTestStore.BackupEntry> previous = from.backup();
            while (!stopped.get()) {
                List<ConsulTestStore.BackupEntry> now = from.backup();
                to.overwrite(previous);
                previous = now;
            }
            to.overwrite(previous);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
