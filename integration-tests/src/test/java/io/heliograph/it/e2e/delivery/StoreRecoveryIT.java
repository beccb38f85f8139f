package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.EtcdServer;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What operators see while a data centre lacks the new master, and how soon it has it once the cause is gone. dc3 has
 * an etcd.
 */
@Tag("stores")
class StoreRecoveryIT {
    private static final String OLD = "192.0.2.1:3306";
    private static final String NEW = "192.0.2.2:3306";
    private static final Duration SOON = Patience.seconds(40);

    @AutoClose
    private static EtcdServer etcd;

    @AutoClose
    private static HeliographGroup group;

    @BeforeAll
    static void start() {
        etcd = EtcdServer.start();
        group = HeliographGroup.builder()
                .storeFor("dc3", Stores.etcd("etcd", etcd))
                .start();
    }

    private static void publish(String alias, String master) {
        group.awaitLeader().publish(alias, master).orThrow();
    }

    private static void awaitInEtcd(String alias, String master, Duration timeout) {
        await().atMost(timeout).until(() -> etcd.get("/mysql/master/" + alias), Optional.of(master)::equals);
    }

    private static void awaitStatus(String... parts) {
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(Distribution.cli(List.of(
                                        "status",
                                        "--endpoint=" + group.node("dc1").httpUri()))
                                .stdout())
                        .contains(parts));
    }

    @Test
    void when_a_store_misses_a_master_then_the_status_names_the_old_one_until_the_store_returns() {
        publish("orders", OLD);
        awaitInEtcd("orders", OLD, SOON);
        etcd.stop();
        try {
            publish("orders", NEW);
            awaitStatus(
                    "CRITICAL: dc3 names an old master",
                    "dc3/etcd (store-down)",
                    OLD + " for orders",
                    "The master is " + NEW);
        } finally {
            etcd.restart();
        }

        awaitInEtcd("orders", NEW, Patience.seconds(3));
    }

    @Test
    void when_a_node_misses_a_master_then_the_status_names_the_old_one() {
        publish("billing", OLD);
        awaitInEtcd("billing", OLD, SOON);
        awaitStatus("All is well");
        group.node("dc3").terminate(); // a kill could precede the record of the delivery

        try {
            publish("billing", NEW);
            awaitStatus("CRITICAL: dc3 names an old master", OLD + " for billing", "The master is " + NEW);
        } finally {
            group.node("dc3").start();
        }

        awaitInEtcd("billing", NEW, SOON);
    }

    @Test
    void when_a_key_in_etcd_is_changed_or_deleted_then_it_is_repaired_before_the_next_drift_check() {
        publish("shop", OLD);
        awaitInEtcd("shop", OLD, SOON);

        etcd.put("/mysql/master/shop", NEW);
        awaitInEtcd("shop", OLD, Patience.seconds(10));
        etcd.deleteAll();
        awaitInEtcd("shop", OLD, Patience.seconds(10));
    }

    @Test
    void when_the_internal_store_is_damaged_then_it_is_moved_aside_and_refilled() throws IOException {
        publish("stock", OLD);
        HeliographNode node = group.node("dc2");
        Path file = node.dataDir().resolve("heliograph.db");
        node.terminate();
        Files.deleteIfExists(node.dataDir().resolve("heliograph.db-wal"));
        Files.write(file, new byte[4096], StandardOpenOption.WRITE);

        node.start();

        await().atMost(SOON)
                .untilAsserted(() -> assertThat(node.get("/v1/kv?prefix=mysql/master/stock&store=internal")
                                .body()
                                .toString())
                        .contains(OLD));
        assertThat(node.dataDir().resolve("heliograph.db.damaged")).exists();
        assertThat(node.log()).contains("heliograph.db.damaged");
        awaitStatus("All is well");
    }
}
