package io.heliograph.failover.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServerHistoryTest {

    private static final ServerHistory OWN = history("", "0-1-40", ServerHistory.NEVER);

    private static ServerHistory history(String id, String position, long aliveMillis) {
        ServerStatus status = ServerStatus.of(id, "run", GtidSet.ofMariaDb(position));
        return new ServerHistory(status, status, aliveMillis, 0, 0, 0, null, 0, false, null, false, false, 0, null);
    }

    @Test
    void when_peers_have_seen_the_server_writable_then_the_latest_status_is_taken_without_its_age() {
        ServerHistory latest = history("1", "0-1-100", 1_000);

        ServerHistory merged = OWN.withLastWritableStatusFrom(List.of(history("1", "0-1-90", 2_000), latest));

        assertThat(merged.written()).isEqualTo(latest.written());
        assertThat(merged.aliveMillis()).isEqualTo(ServerHistory.NEVER);
    }

    @Test
    void when_peers_have_a_status_only_from_the_log_or_from_a_replica_then_it_is_not_taken() {
        List<ServerHistory> peers = List.of(history("", "0-1-30", 1_000), history("1", "0-1-20", ServerHistory.NEVER));

        assertThat(OWN.withLastWritableStatusFrom(peers).written()).isEqualTo(OWN.written());
    }
}
