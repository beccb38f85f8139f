package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers in maintenance, and the set of semi-sync replicas. */
@Tag("ha")
@Tag("simulation")
class MaintenanceScenarioTest extends Scenario {

    private boolean isExcluded(SimServer server) {
        return !stateOf(server).isInSemiSyncSet();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_semi_sync_replica_is_stopped_under_maintenance_then_a_failover_is_still_possible(String version) {
        start(Setup.semiSync(version, 4));
        sim.operator.pause(db2, HOUR);
        sim.expect("db2 is excluded", 8_000, () -> isExcluded(db2));
        assertThat(db2.isAcknowledging()).isFalse();
        assertThat(db2.isReplicating()).isTrue();

        db2.kill();
        sim.run(2_000);
        assertThat(ready().candidate()).isNotEqualTo(db2.address());
        db1.kill();
        expectFailover();
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_only_the_replica_in_maintenance_has_some_writes_then_it_is_excluded_only_after_another_one_has_them() {
        start(Setup.semiSync(MYSQL, 3));
        last.setReceiveLag(HOUR);
        sim.run(1_000);
        sim.operator.pause(db2, HOUR);
        sim.expectAlways("db2 is not excluded", 10_000, () -> !isExcluded(db2));

        last.setReceiveLag(0);
        sim.expect("db2 is excluded", 5_000, () -> isExcluded(db2));
    }

    @Test
    void when_too_few_semi_sync_replicas_would_remain_then_the_set_stays_and_readiness_says_that_writes_will_block() {
        start(Setup.semiSync(MYSQL, 4).requiredAcks(2));
        sim.operator.pause(db2, HOUR);
        sim.expect("db2 is excluded", 8_000, () -> isExcluded(db2));
        sim.operator.pause(sim.db(3), HOUR);

        sim.expectAlways("applications can write", 10_000, liveness::isServed);
        assertThat(sim.db(3).isAcknowledging()).isTrue();
        assertThat(isExcluded(sim.db(3))).isFalse();
        assertThat(ready().warningMessages())
                .anyMatch(warning -> warning.startsWith("stopping db3:3306 will block writes"));
    }

    @Test
    void when_the_last_semi_sync_replica_is_in_maintenance_then_the_blocked_readiness_still_warns_of_stopping_it() {
        start(Setup.semiSync(MARIADB, 3));
        sim.operator.pause(db2, HOUR);
        sim.expect("db2 is excluded", 8_000, () -> isExcluded(db2));
        sim.operator.pause(sim.db(3), HOUR);

        sim.expectAlways("applications can write", 3_000, liveness::isServed);
        assertThat(isExcluded(db2))
                .as("the operator was told that it may be stopped")
                .isTrue();
        assertThat(((Readiness.Blocked) sim.status().readiness()).blockers())
                .anyMatch(blocker -> blocker.message().startsWith("stopping db3:3306 will block writes")
                        && blocker.remedy().command().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"set the variables", "start replica"})
    void when_maintenance_ends_and_the_leader_dies_while_the_receiver_is_stopped_then_it_is_started_again(
            String statement) {
        start(Setup.semiSync(MYSQL, 3));
        BooleanSupplier isStopped = interfereOnce(db2, statement, Simulation.Interference.late(HOUR));
        sim.operator.pause(db2, HOUR);
        sim.expect("the receiver is stopped", 5_000, isStopped);

        sim.operator.pause(db2, 0);
        sim.leader().kill();

        sim.expect("db2 sends ACKs", 10_000, () -> db2.replicatesFrom(db1) && db2.isAcknowledging());
    }

    /** The new leader's last probe shows the receiver running. */
    @Test
    void when_only_the_old_leaders_clock_says_that_maintenance_lasts_then_the_new_one_starts_the_receiver_again() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(db2, 1);
        sim.run(4_000);
        sim.leader().clockOffsetMillis = -HOUR;
        sim.expect("the receiver is stopped", 5_000, () -> !db2.isReplicating());

        sim.log.elect(sim.nodes.get(1));

        sim.expect("db2 sends ACKs", 10_000, () -> db2.replicatesFrom(db1) && db2.isAcknowledging());
    }

    @Test
    void when_the_operator_stops_replication_just_after_a_restart_then_starting_the_applier_starts_no_receiver() {
        start(Setup.semiSync(MYSQL, 3));
        db2.restart(true);
        sim.expect("db2 sends ACKs", 5_000, db2::isAcknowledging);
        db2.stopReplication();
        sim.run(3_000);

        db2.startApplier();

        sim.expectAlways("db2 is stopped", 5_000, () -> !db2.isReplicating());
    }

    @Test
    void when_the_operator_stops_a_receiver_after_maintenance_then_it_stays_stopped() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(db2, 5_000);
        sim.run(12_000);
        assertThat(db2.isAcknowledging()).isTrue();

        db2.stopReceiver();

        sim.expectAlways("db2 is stopped", 10_000, () -> !db2.isReplicating());
    }

    @Test
    void when_the_maintenance_expires_then_the_replica_is_in_the_set_before_it_sends_acks_again() {
        start(Setup.semiSync(MARIADB, 3));
        sim.operator.pause(db2, 15_000);
        sim.expect("db2 is excluded", 8_000, () -> isExcluded(db2));
        db2.restart(false);

        sim.expect("db2 sends ACKs", 18_000, db2::isAcknowledging);
        assertThat(isExcluded(db2)).isFalse();
        sim.expect("all is well", 5_000, () -> liveness.difference().isEmpty());
    }

    /** It could be restarted at any moment. */
    @Test
    void when_the_best_replica_is_in_maintenance_then_a_failover_promotes_another_one() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.prefer(db2);
        sim.operator.pause(db2, HOUR);
        db1.kill();

        expectMaster(last);
    }

    @Test
    void when_the_master_dies_in_maintenance_without_automatic_failover_then_the_shown_commands_replace_it() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        sim.operator.pause(db1, HOUR);
        db1.kill();

        liveness.checkRecovery(() -> {});
    }

    @Test
    void when_the_master_dies_in_maintenance_then_it_is_replaced_when_that_expires() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.pause(db1, 45_000);
        db1.kill();
        sim.expectAlways("nothing starts", 44_900, () -> sim.cluster().reparentOrNull() == null);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.MAINTENANCE);

        sim.expect("a failover begins", 1_000, () -> sim.cluster().isReparenting());
    }

    @Test
    void when_the_maintenance_of_the_master_overtakes_the_choice_of_a_candidate_then_the_state_machine_rejects_it() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        sim.effectListener = (node, effect) -> {
            if (isCommitOf(Command.PromoteMaster.class, effect)) {
                sim.operator.pause(db1, HOUR);
            }
        };

        expectNoPromotion(10_000);
        assertThat(sim.cluster().isDemoting()).isTrue();
    }

    @Test
    void when_the_maintenance_of_the_master_begins_during_its_failover_then_it_is_not_replaced() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        sim.operator.pause(db1, HOUR);
        expectNoPromotion(10_000);
        assertThat(lastResort()).isEqualTo("heliograph maintenance db1:3306 --end");

        db1.restart(true);
        expectMaster(db1);
    }
}
