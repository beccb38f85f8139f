package io.heliograph.failover.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KnownServersTest {

    private static final HostPort MASTER = HostPort.parse("db2:3306");
    private static final HostPort FORMER = HostPort.parse("db1:3306");
    private static final String FORMER_ID = new UUID(0, 1).toString();
    private static final String MASTER_ID = new UUID(0, 2).toString();

    private static boolean mustRemember(String logged, String position) {
        ServerStatus master = ServerStatus.of(MASTER_ID, "run", GtidSet.parse(position));
        ServerStatus former = ServerStatus.of(FORMER_ID, "run", GtidSet.parse(position));
        ServerStatus before = ServerStatus.of("", "run", GtidSet.parse(logged));
        return KnownServers.mustRemember(
                Map.of(MASTER, master.with(true, List.of()), FORMER, former), Map.of(MASTER, before, FORMER, before));
    }

    @Test
    void when_the_log_lacks_gtids_of_a_former_master_then_the_known_servers_are_recorded() {
        assertThat(mustRemember(FORMER_ID + ":1-7", FORMER_ID + ":1-42")).isTrue();
    }

    @Test
    void when_the_log_lacks_only_the_own_gtids_of_the_master_then_nothing_is_recorded() {
        assertThat(mustRemember(FORMER_ID + ":1-42", FORMER_ID + ":1-42," + MASTER_ID + ":1-9"))
                .isFalse();
    }

    @Test
    void when_only_the_history_of_a_mariadb_master_names_a_former_master_then_it_is_recorded_once() {
        GtidSet position = GtidSet.ofMariaDb("0-2-50");
        GtidSet history = GtidSet.ofMariaDb("0-1-42,0-2-50");
        ServerStatus former = ServerStatus.of("1", "run", position);
        Map<HostPort, ServerStatus> now = Map.of(
                MASTER, ServerStatus.of("2", "run", 0, 0, position, history).with(true, List.of()), FORMER, former);
        ServerStatus withoutHistory = ServerStatus.of("", "run", position);
        ServerStatus withHistory = ServerStatus.of("", "run", 0, 0, position, history);

        assertThat(KnownServers.mustRemember(now, Map.of(MASTER, withoutHistory, FORMER, former)))
                .isTrue();
        assertThat(KnownServers.mustRemember(now, Map.of(MASTER, withHistory, FORMER, former)))
                .isFalse();
    }

    @Test
    void when_the_nodes_remember_an_older_status_than_the_log_then_the_log_keeps_its_own() {
        ServerStatus logged = ServerStatus.of("", "run", GtidSet.ofMariaDb("0-1-100"));
        ServerStatus older = ServerStatus.of("2", "run", GtidSet.ofMariaDb("0-1-90"));
        ServerStatus newer = ServerStatus.of("2", "run", GtidSet.ofMariaDb("0-1-110"));

        assertThat(remembered(logged, older)).isEqualTo(logged);
        assertThat(remembered(logged, newer)).isEqualTo(newer);
    }

    /** What is recorded for the dead master, if the nodes have last seen it with this status. */
    private static ServerStatus remembered(ServerStatus logged, ServerStatus seen) {
        ServerHistory history = new ServerHistory(seen, seen, 0, 0, 0, 0, null, 0, false, null, false, false, 0, null);
        ClusterView view = ClusterView.of(ClusterView.Basis.MAJORITY, List.of(MASTER), Map.of())
                .map((server, probe) -> probe.withHistory(history));
        return KnownServers.remembered(Map.of(MASTER, logged), view).get(MASTER);
    }

    @Test
    void when_the_position_is_too_long_for_the_log_then_it_is_not_recorded_again_and_again() {
        String position = IntStream.rangeClosed(1, 100)
                .mapToObj(each -> new UUID(0, each) + ":1-42")
                .collect(Collectors.joining(","));

        assertThat(mustRemember("", position)).isFalse();
    }
}
