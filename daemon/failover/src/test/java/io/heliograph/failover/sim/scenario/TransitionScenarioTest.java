package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.Simulation;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the nodes show while the leader changes distant servers. */
@Tag("ha")
@Tag("simulation")
class TransitionScenarioTest extends Scenario {

    private final Set<Condition> shown = EnumSet.noneOf(Condition.class);

    private void startDistant(Setup setup) {
        start(setup);
        Arrays.fill(sim.distanceMillis, 70);
        sim.servers.all().forEach(server -> server.setConnectTime(900));
        sim.every(
                10,
                () -> sim.nodes.forEach(node -> node.status().conditions().forEach(each -> shown.add(each.kind()))));
    }

    private void switchToDb2() {
        heliograph("switchover orders --candidate db2:3306");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_switchover_is_healthy_then_no_node_shows_a_fault(String version) {
        startDistant(Setup.semiSync(version, 3));
        switchToDb2();
        expectMaster(db2);
        expectCompletion();
        sim.run(1_500);

        assertThat(shown).containsExactly(Condition.OPERATION_RUNNING);
        assertThat(sim.nodes).allMatch(node -> node.status().conditions().isEmpty());
    }

    @Test
    void when_the_promotion_takes_a_second_then_no_node_shows_a_fault() {
        startDistant(Setup.asynchronous(MARIADB, 3));
        switchToDb2();
        expectPhase(Reparent.Phase.PROMOTING);
        BooleanSupplier wasDelayed = interfereOnce(db2, "set writable", Simulation.Interference.late(1_200));
        expectCompletion();

        assertThat(wasDelayed.getAsBoolean()).isTrue();
        assertThat(shown).containsExactly(Condition.OPERATION_RUNNING);
    }

    @Test
    void when_the_leader_restarts_a_receiver_after_maintenance_then_no_node_shows_it_as_stopped() {
        startDistant(Setup.semiSync(MARIADB, 3));
        sim.operator.pause(last, 8_000);
        sim.expect("db3 has left the semi-sync set", 7_000, () -> !stateOf(last).isInSemiSyncSet());
        sim.run(8_000);
        expectProtectionBy(last);

        assertThat(shown).isEmpty();
    }

    @Test
    void when_the_new_master_refuses_its_replicas_then_that_is_shown_before_the_switchover_ends() {
        startDistant(Setup.asynchronous(MARIADB, 3));
        switchToDb2();
        expectPhase(Reparent.Phase.PROMOTING);
        db2.setAcceptsReplicationLogin(false);

        sim.expect("the fault is shown", 4_000, () -> sim.status().has(Condition.REPLICATION_STOPPED));
        assertThat(sim.cluster().isReparenting()).isTrue();
    }

    @Test
    void when_a_receiver_neither_connects_nor_fails_then_that_is_shown_after_ten_seconds() {
        startDistant(Setup.asynchronous(MARIADB, 3));
        last.setConnectTime(HOUR);
        switchToDb2();
        expectPhase(Reparent.Phase.PROMOTING);

        sim.expect("the fault is shown", 10_500, () -> sim.status().has(Condition.REPLICATION_STOPPED));
    }

    @Test
    void when_a_replica_stops_just_after_a_switchover_then_the_next_probes_show_that() {
        startDistant(Setup.asynchronous(MARIADB, 3));
        switchToDb2();
        expectMaster(db2);
        expectCompletion();
        last.stopReceiver();

        sim.expect("the fault is shown", 1_000, () -> sim.status().has(Condition.REPLICATION_STOPPED));
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "true, 300", "true, 600", "false, 0", "false, 300", "false, 600"})
    void when_the_master_crashes_then_no_node_blames_its_replicas(boolean isSemiSync, int afterMillis) {
        startDistant(isSemiSync ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MARIADB, 3));
        sim.run(afterMillis);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        assertThat(shown).isSubsetOf(Condition.UNREACHABLE_MASTER, Condition.DEAD_MASTER, Condition.OPERATION_RUNNING);

        expectFailover();
        expectCompletion();
        sim.run(1_500);

        assertThat(shown)
                .contains(Condition.DEAD_REPLICA)
                .doesNotContain(Condition.REPLICATION_STOPPED, Condition.MASTER_READ_ONLY);
    }

    @Test
    void when_only_the_leader_cannot_reach_the_master_then_it_shows_that() {
        startDistant(Setup.semiSync(MARIADB, 3));
        sim.network.cut(Network.host(sim.leader()), Network.host(db1));

        sim.expect("the fault is shown", 5_000, () -> sim.status().has(Condition.FAILOVER_UNAVAILABLE));
    }
}
