package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes that reach each other, but not every server. */
@Tag("ha")
@Tag("simulation")
class MissingRouteScenarioTest extends Scenario {

    private void cut(SimNode node, SimServer server) {
        sim.network.cut(Network.host(node), Network.host(server));
    }

    private void expectSameLeader(long millis) {
        long term = sim.log.term();
        sim.expectAlways("the leadership stays", millis, () -> sim.log.term() == term);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_leader_and_the_replica_of_a_pair_lose_the_master_then_writes_resume(boolean isPaused) {
        start(Setup.semiSync(MYSQL, 2));
        if (isPaused) {
            sim.operator.pause(null, HOUR);
        }
        SimNode blind = sim.leader();

        cut(blind, db1);
        cutFromMaster(db2);

        sim.expect("another node leads", 10_000, () -> sim.log.leader() != blind);
        expectMaster(db1, 5_000);
        expectSameLeader(30_000);
    }

    @Test
    void when_the_leader_lacks_a_replica_and_the_master_dies_then_the_next_leader_fails_over() {
        start(Setup.semiSync(MARIADB, 3));
        cut(sim.leader(), last);

        db1.kill();

        expectFailover();
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_each_node_lacks_another_server_then_the_leader_stays_and_names_the_routes() {
        start(Setup.semiSync(MARIADB, 3));

        sim.nodes.forEach(node -> cut(node, sim.db(node.index() + 1)));

        expectSameLeader(30_000);
        assertThat(sim.leader().missingRoutes())
                .hasSize(3)
                .containsEntry("node0", List.of(db1.address()))
                .containsEntry("node2", List.of(last.address()));
    }

    @Test
    void when_the_only_node_with_all_routes_lacks_a_member_then_the_leader_stays() {
        start(Setup.semiSync(MARIADB, 3));
        SimNode leader = sim.leader();
        List<SimNode> others = sim.nodes.stream().filter(node -> node != leader).toList();

        sim.network.cut(Network.host(others.get(0)), Network.host(others.get(1)));
        cut(leader, last);

        expectSameLeader(30_000);
    }

    @Test
    void when_servers_fail_and_return_for_all_nodes_then_the_leader_stays_and_names_no_route() {
        start(Setup.semiSync(MYSQL, 4));

        for (int millis = 500; millis < 16_000; millis *= 2) {
            last.freeze();
            expectSameLeader(millis);
            last.thaw();
            expectSameLeader(millis);
        }
        last.powerOff();

        expectSameLeader(20_000);
        assertThat(sim.leader().missingRoutes()).isEmpty();
    }
}
