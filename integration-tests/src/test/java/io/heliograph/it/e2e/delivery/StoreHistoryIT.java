package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.teststores.TestStore;
import io.heliograph.it.teststores.TestStore.BackupEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stores that are wiped, restored from an old backup, or owned by another group. */
@Tag("standalone")
@Tag("stores")
class StoreHistoryIT {

    private static final String OLD = "127.0.0.21:3306";
    private static final String NEW = "127.0.0.22:3306";

    private static NodeWithAllStores stores;

    @BeforeAll
    static void start() {
        stores = NodeWithAllStores.start((name, config) -> config.put("verify-interval", "1s"), group -> group);
    }

    @AfterAll
    static void stop() {
        if (stores != null) {
            stores.close();
        }
    }

    private static String stored(TestStore store, String alias) throws Exception {
        String head = "mysql/master/" + alias;
        var entry = store.entries(head).get(head);
        return entry == null ? "" : entry.value();
    }

    private static void awaitEverywhere(String alias, String master) {
        for (TestStore store : stores.stores().values()) {
            await(store.name() + " " + alias)
                    .atMost(DataCentres.SOON)
                    .ignoreExceptions()
                    .until(() -> stored(store, alias), master::equals);
        }
    }

    @Test
    void when_a_store_is_restored_from_an_old_backup_then_it_becomes_current_again() throws Exception {
        stores.publish("restored", OLD);
        stores.publish("gone", OLD);
        stores.node().put("/v1/kv/gone/flag", Map.of("value", "on")).orThrow();
        awaitEverywhere("restored", OLD);
        awaitEverywhere("gone", OLD);
        Map<TestStore, List<BackupEntry>> backups = new HashMap<>();
        for (TestStore store : stores.stores().values()) {
            backups.put(store, store.backup());
        }
        stores.publish("restored", NEW);
        stores.publish("newer", NEW);
        stores.node().delete("/v1/clusters/gone?deleteKeys=true").orThrow();
        awaitEverywhere("restored", NEW);
        awaitEverywhere("newer", NEW);
        awaitEverywhere("gone", "");

        for (TestStore store : stores.stores().values()) {
            store.restore(backups.get(store));
        }

        awaitEverywhere("restored", NEW);
        awaitEverywhere("newer", NEW);
        awaitEverywhere("gone", "");
    }

    @Test
    void when_a_store_is_wiped_then_everything_is_written_again() throws Exception {
        stores.publish("wiped", OLD);
        awaitEverywhere("wiped", OLD);

        for (TestStore store : stores.stores().values()) {
            store.wipe();
        }

        awaitEverywhere("wiped", OLD);
        stores.publish("wiped", NEW);
        awaitEverywhere("wiped", NEW);
    }

    @Test
    void when_a_store_was_down_during_a_deletion_then_the_keys_are_deleted_later() throws Exception {
        stores.publish("absent", OLD);
        awaitEverywhere("absent", OLD);
        stores.stores().keySet().forEach(store -> stores.relay(store).cut());

        stores.node().delete("/v1/clusters/absent?deleteKeys=true").orThrow();
        for (TestStore store : stores.stores().values()) {
            assertThat(stored(store, "absent")).isEqualTo(OLD);
        }

        stores.stores().keySet().forEach(store -> stores.relay(store).heal());
        awaitEverywhere("absent", "");
        for (TestStore store : stores.stores().values()) {
            assertThat(store.entries("mysql/master/absent")).isEmpty();
        }
    }

    @Test
    void when_stores_belong_to_another_group_then_nothing_is_written_until_they_are_adopted() throws Exception {
        stores.publish("owned", OLD);
        awaitEverywhere("owned", OLD);
        try (HeliographGroup others = group("others")) {
            HeliographNode node = others.awaitLeader();
            node.put("/v1/clusters/owned", Map.of("master", NEW)).orThrow();
            await().atMost(DataCentres.SOON)
                    .until(() -> node.requireStatus().path("stores").findValuesAsText("state").stream()
                                    .filter("parked"::equals)
                                    .count()
                            == stores.stores().size());
            assertThat(node.requireStatus().path("stores").findValuesAsText("lastError"))
                    .anyMatch(line -> line.contains("orders") && line.contains("heliograph adopt"));
            awaitEverywhere("owned", OLD);
            String endpoint = node.httpUri().toString();

            CliResult dry = others.cli("adopt", "--dry-run", "-e", endpoint);
            assertThat(dry.exitCode()).as(dry.toString()).isZero();
            assertThat(dry.stdout()).contains("consul", "orders");
            assertThat(stored(stores.store("consul"), "owned")).isEqualTo(OLD);

            CliResult done = others.cli("adopt", "-e", endpoint);
            assertThat(done.exitCode()).as(done.toString()).isZero();
            awaitEverywhere("owned", NEW);
        }
        // adopt is repeated if a store did not respond in time
        await().atMost(DataCentres.SOON).untilAsserted(() -> {
            stores.group().cli("adopt", "-e", stores.node().httpUri().toString());
            assertThat(stores.node().get("/v1/epoch").orThrow().findValuesAsText("owner"))
                    .hasSizeGreaterThanOrEqualTo(stores.stores().size())
                    .containsOnly("orders");
        });
        stores.node().post("/v1/submit", Map.of()).orThrow();
        awaitEverywhere("owned", OLD);
    }

    @Test
    void when_a_newer_group_of_the_same_name_wrote_then_the_suggested_commands_restore_ownership() throws Exception {
        stores.publish("rebuilt", OLD);
        awaitEverywhere("rebuilt", OLD);
        try (HeliographGroup newer = group("orders")) {
            newer.awaitLeader()
                    .put("/v1/clusters/rebuilt", Map.of("master", NEW))
                    .orThrow();
            awaitEverywhere("rebuilt", NEW);
        }
        stores.publish("rebuilt", OLD);
        await("command")
                .atMost(DataCentres.SOON)
                .untilAsserted(() -> assertThat(stores.node()
                                .get("/v1/status")
                                .orThrow()
                                .at("/problems/0/remedy/command")
                                .asText())
                        .isEqualTo("heliograph adopt --dry-run"));

        String endpoint = stores.node().httpUri().toString();
        CliResult dry = stores.group().cli("adopt", "--dry-run", "-e", endpoint);
        assertThat(dry.exitCode()).as(dry.toString()).isZero();
        assertThat(dry.stdout()).contains("would be raised");
        CliResult done = stores.group().cli("adopt", "-e", endpoint);
        assertThat(done.exitCode()).as(done.toString()).isZero();
        awaitEverywhere("rebuilt", OLD);
    }

    private static HeliographGroup group(String name) {
        var builder = HeliographGroup.builder().name(name).nodes("dc1");
        stores.stores().values().forEach(store -> builder.storeFor("dc1", store.config(store.port())));
        return builder.start();
    }
}
