package io.heliograph.it.e2e.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.Stores;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.it.servers.ConsulServer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A new group takes over a store that holds the revisions of its predecessor. */
@Tag("raft")
class RebuiltGroupIT {

    @Test
    void when_a_group_is_rebuilt_and_keeps_its_store_then_its_first_write_is_newer() {
        try (ConsulServer consul = ConsulServer.start("rebuilt")) {
            rebuildOver(consul, "127.0.0.31:3306", 20);
            rebuildOver(consul, "127.0.0.32:3306", 0);
        }
    }

    /** Only a follower has the store, so the leader must get the old group's epoch from that follower. */
    private static void rebuildOver(ConsulServer consul, String master, int before) {
        try (HeliographGroup group = HeliographGroup.builder()
                .storeFor("dc2", Stores.consul("consul", consul))
                .start()) {
            if (group.awaitLeader() == group.node("dc2")) {
                group.node("dc2").post("/v1/leader", Map.of("to", "dc1")).orThrow();
            }
            HeliographNode node = group.node("dc1");
            for (int i = 0; i < before; i++) {
                node.put("/v1/kv/filler", Map.of("value", "raises the log index " + i))
                        .orThrow();
            }
            node.put("/v1/clusters/rebuilt", Map.of("master", master)).orThrow();
            await().atMost(DataCentres.SOON)
                    .untilAsserted(() -> assertThat(consul.list("mysql/master/rebuilt"))
                            .containsEntry("mysql/master/rebuilt", master));
        }
    }

    @Tag("standalone")
    @Test
    void when_the_old_group_left_only_a_deletion_then_the_first_write_of_the_next_group_is_newer() {
        String head = "mysql/master/gone";
        try (ConsulServer consul = ConsulServer.start("deleted")) {
            for (String master : List.of("127.0.0.33:3306", "127.0.0.34:3306")) {
                try (HeliographGroup group = HeliographGroup.builder()
                        .nodes("dc1")
                        .storeFor("dc1", Stores.consul("consul", consul))
                        .start()) {
                    HeliographNode node = group.awaitLeader();
                    node.put("/v1/clusters/gone", Map.of("master", master)).orThrow();
                    await().atMost(DataCentres.SOON)
                            .untilAsserted(() -> assertThat(consul.list(head)).containsEntry(head, master));
                    node.delete("/v1/clusters/gone?deleteKeys=true").orThrow();
                    await().atMost(DataCentres.SOON)
                            .untilAsserted(() -> assertThat(consul.list(head)).isEmpty());
                }
            }
        }
    }
}
