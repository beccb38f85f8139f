package io.heliograph.failover.detect;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The comparison of a reported server, with probes that are older than the Raft log. */
class ReportComparisonTest {
    private static final HostPort MASTER = HostPort.parse("db1:3306");
    private static final HostPort REPORTED = HostPort.parse("db2:3306");
    private static final HostPort REPLICA = HostPort.parse("db3:3306");

    private static ServerStatus status(String id, String run, String position) {
        return ServerStatus.of(id, run, GtidSet.ofMariaDb(position));
    }

    private static ServerHistory seenAs(ServerStatus status) {
        return new ServerHistory(status, status, 5_000, 5_000, 5_000, 0, MASTER, 0, false, null, false, false, 0, null);
    }

    @Test
    void when_only_the_log_has_the_last_transactions_then_a_restored_server_without_them_is_refused() {
        ServerStatus logged = status("", "first", "0-1-900");
        ProbeResult down = ProbeResult.without(ProbeResult.State.REFUSING, "");
        ServerStatus restored = status("2", "second", "0-1-5");
        Map<HostPort, ProbeResult> probes = Map.of(
                MASTER, down.withHistory(seenAs(status("1", "first", "0-1-5"))),
                REPLICA, down.withHistory(seenAs(status("3", "first", "0-1-5"))),
                REPORTED,
                        ProbeResult.reachable(true, null, false)
                                .withStatus(restored.with(true, List.of()))
                                .withHistory(seenAs(status("2", "first", "0-1-5"))));
        KnownServers servers = new KnownServers(
                MASTER,
                Map.of(MASTER, logged, REPORTED, logged, REPLICA, logged),
                ClusterView.of(ClusterView.Basis.MAJORITY, probes.keySet(), probes));

        assertThat(PromotionDetector.objection(servers, REPORTED)).hasValueSatisfying(objection -> {
            assertThat(objection.isEvidence()).isTrue();
            assertThat(objection.clause()).contains("900");
        });
    }
}
