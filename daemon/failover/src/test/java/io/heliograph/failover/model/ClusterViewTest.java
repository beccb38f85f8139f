package io.heliograph.failover.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.failover.model.ProbeResult.State;
import io.heliograph.net.HostPort;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Merging the probe results of three nodes. */
class ClusterViewTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");

    private static State merged(State... states) {
        List<Map<HostPort, ProbeResult>> reports = Arrays.stream(states)
                .map(state -> Map.of(DB1, ProbeResult.without(state, "")))
                .toList();
        return ClusterView.merge(List.of(DB1), reports, 5_000, 3)
                .orElseThrow()
                .get(DB1)
                .state();
    }

    @Test
    void when_a_node_cannot_resolve_a_server_then_the_others_decide() {
        assertThat(merged(State.UNREACHABLE, State.UNREACHABLE, State.NOT_PROBED))
                .isEqualTo(State.UNREACHABLE);
        assertThat(merged(State.UNREACHABLE, State.NOT_PROBED, State.NOT_PROBED))
                .isEqualTo(State.NOT_PROBED);
        assertThat(merged(State.UNREACHABLE, State.UNREACHABLE, State.FAILED)).isEqualTo(State.FAILED);
    }

    /** A firewall between two data centres can reject connections, too. */
    @Test
    void when_only_some_nodes_are_refused_then_the_server_is_unreachable_rather_than_refusing() {
        assertThat(merged(State.REFUSING, State.REFUSING, State.REFUSING)).isEqualTo(State.REFUSING);
        assertThat(merged(State.REFUSING, State.REFUSING, State.UNREACHABLE)).isEqualTo(State.UNREACHABLE);
    }

    @Test
    void when_a_node_has_seen_a_stall_then_its_older_probe_of_a_replica_counts_until_the_master_responds() {
        HostPort db2 = HostPort.parse("db2:3306");
        ProbeResult replica = ProbeResult.reachable(false, DB1, true);
        ProbeResult silent = ProbeResult.without(State.UNREACHABLE, "");
        ProbeResult stalled =
                silent.withStatus(ServerStatus.UNKNOWN.with(new BlockedWrites(BlockedWrites.Cause.COMMIT, 1, 30, 0)));
        Function<ProbeResult, ClusterView> withOtherNodeSeeing = master -> ClusterView.merge(
                        List.of(DB1, db2),
                        List.of(
                                Map.of(DB1, master, db2, replica.withAge(100)),
                                Map.of(DB1, stalled, db2, replica.withAge(900))),
                        5_000,
                        3)
                .orElseThrow();

        ClusterView withoutRoute = withOtherNodeSeeing.apply(silent);
        ClusterView recovered = withOtherNodeSeeing.apply(ProbeResult.reachable(true, null, false));

        assertThat(withoutRoute.get(DB1).isDownWithStalledDisk()).isTrue();
        assertThat(withoutRoute.get(db2).ageMillis()).isEqualTo(900);
        assertThat(recovered.get(db2).ageMillis()).isEqualTo(100);
    }

    @Test
    void when_a_node_has_no_result_or_a_second_address_then_its_view_says_which() {
        HostPort unprobed = HostPort.parse("db2:3306");
        HostPort virtual = HostPort.parse("vip:3306");

        ClusterView view = ClusterView.of(
                ClusterView.Basis.OWN_PROBES,
                List.of(DB1, unprobed, virtual),
                Map.of(DB1, ProbeResult.reachable(true, null, false), virtual, ProbeResult.secondAddress(DB1, true)));

        assertThat(view.servers().keySet()).containsExactly(DB1, unprobed);
        assertThat(view.reachable()).containsExactly(DB1);
        assertThat(view.isDown(unprobed)).isFalse();
        assertThat(view.secondAddresses()).containsExactly(Map.entry(virtual, DB1));
    }

    @Test
    void when_a_server_responds_with_an_error_then_it_is_down_only_for_a_locked_read() {
        Map<HostPort, ProbeResult> results = Map.of(DB1, ProbeResult.without(State.FAILED, "Too many connections"));

        assertThat(ClusterView.of(ClusterView.Basis.OWN_PROBES, List.of(DB1), results)
                        .isDown(DB1))
                .isFalse();
        assertThat(ClusterView.of(ClusterView.Basis.LOCKED_READS, List.of(DB1), results)
                        .isDown(DB1))
                .isTrue();
    }

    @Test
    void when_an_event_was_never_seen_then_it_does_not_get_older() {
        assertThat(ServerHistory.NONE.olderBy(50)).isEqualTo(ServerHistory.NONE);
    }

    /** The node did not reach the server, and has stalled since. */
    @Test
    void when_a_probe_result_is_stale_then_it_is_ignored() {
        ProbeResult unreachable = ProbeResult.without(State.UNREACHABLE, "");
        assertThat(ClusterView.merge(
                                List.of(DB1),
                                List.of(Map.of(DB1, unreachable), Map.of(DB1, unreachable.withAge(6_000))),
                                5_000,
                                3)
                        .orElseThrow()
                        .get(DB1)
                        .state())
                .isEqualTo(State.NOT_PROBED);
    }
}
