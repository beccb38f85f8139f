package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;

/** Checks what every change of a master must leave behind: a history entry, and a snapshot on each node. */
public final class MasterChanges {

    /** The low 40 bits of a revision are the index of its log entry. */
    private static final long INDEX_MASK = (1L << 40) - 1;

    private MasterChanges() {}

    /**
     * Checks the newest history entry, and waits until each node has a snapshot that includes it.
     *
     * @param kind published, detected, switchover or failover
     * @param to the new master, as {@code host:port}
     */
    public static void assertRecorded(HeliographGroup group, String kind, String to) {
        JsonNode entry = group.awaitLeader().get("/v1/history").orThrow().path(0);
        assertThat(entry.path("to").asText()).as(entry.toString()).isEqualTo(to);
        assertThat(entry.path("kind").asText()).as(entry.toString()).isEqualTo(kind);
        long index = entry.path("revision").asLong() & INDEX_MASK;
        assertThat(index).isPositive();
        for (HeliographNode node : group.nodes()) {
            await("a snapshot on " + node)
                    .atMost(DataCentres.SOON)
                    .untilAsserted(() -> assertThat(
                                    node.requireStatus().path("snapshotIndex").asLong())
                            .isGreaterThanOrEqualTo(index));
        }
    }
}
