package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.MasterChange;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The outcome that each change of master gets, at once and when its old master returns. */
@Tag("simulation")
@Tag("ci")
class LossOutcomeScenarioTest extends Scenario {

    private MasterChange change() {
        return sim.log
                .state()
                .history()
                .lastReplacing(Simulation.ALIAS, db1.address())
                .orElseThrow();
    }

    private void expectMeasurement() {
        sim.expect("a measurement", 20_000, () -> change().loss() != null);
        sim.run(3_000);
    }

    private void expectNoLoss() {
        assertThat(change().outcome()).isInstanceOf(LossOutcome.Kept.class);
        assertThat(Step.first(Step.Type.DATA_LOSS, change().timeline())).isEmpty();
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    private void expectAlarmUntilAcknowledged() {
        sim.expect("the alarm", 5_000, () -> sim.status().has(Condition.LOST_WRITES));
        sim.expectAlways("the alarm", 30_000, () -> sim.status().has(Condition.LOST_WRITES));
        heliograph("acknowledge orders");
        sim.run(1_000);
        sim.expectAlways("no alarm", 30_000, () -> !sim.status().has(Condition.LOST_WRITES));
    }

    @Test
    void when_the_new_master_came_from_a_backup_with_a_new_id_then_its_writes_under_the_old_id_are_not_called_lost() {
        start(Setup.semiSync(MARIADB, 3));
        for (SimServer next : List.of(db2, db1)) {
            heliograph("switchover orders --candidate " + next.address());
            expectMaster(next);
            expectCompletion();
            sim.run(4_000);
        }
        db2.restartWithCopyOf(db1, false, false);
        db2.restartWithId(4);
        sim.run(4_000);
        heliograph("unsafe accept-data orders db2:3306");
        sim.run(4_000);
        heliograph("rejoin orders db2:3306");
        expectProtectionBy(db2);
        sim.operator.prefer(db2);
        sim.run(4_000);
        db1.kill();
        expectMaster(db2);

        db1.restart(true);

        expectMeasurement();
        assertThat(change().loss().gtids()).doesNotContain("0-2:");
        expectNoLoss();
    }

    /** While the leader waits for the distant replica, the probes see newer commits than its own read of the master. */
    @Test
    void when_a_hung_master_returns_during_its_failover_and_keeps_writing_then_nothing_is_called_lost() {
        start(Setup.semiSync(MARIADB, 3));
        sim.distanceMillis[last.index()] = 100;
        db1.freeze();
        expectPhase(Reparent.Phase.DEMOTING);

        db1.thaw();

        expectCompletion();
        expectMaster(db1);
        assertThat(stepTypes()).contains(Step.Type.PUBLISHED).doesNotContain(Step.Type.DATA_LOSS);
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_crashes_with_a_commit_that_waits_then_nothing_is_called_lost(String version) {
        start(Setup.semiSync(version, 3));
        db1.write();
        db1.kill();
        expectFailover();
        expectNoLoss();

        db1.restart(true);
        expectMeasurement();

        assertThat(change().loss().count()).isPositive();
        expectNoLoss();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_frozen_master_thaws_with_a_commit_that_waits_then_nothing_is_called_lost(String version) {
        start(Setup.semiSync(version, 3));
        db1.write();
        db1.freeze();
        expectFailover();

        db1.thaw();
        expectMeasurement();

        assertThat(change().loss().count()).isPositive();
        expectNoLoss();
    }

    @Test
    void when_a_silent_master_restarts_with_further_commits_then_the_outcome_is_unknown() {
        start(Setup.semiSync(MYSQL, 3));
        Runnable heal = isolateMasterWithApplication();
        expectFailover();

        db1.restart(true);
        heal.run();
        expectMeasurement();

        assertThat(change().outcome()).isEqualTo(new LossOutcome.Unknown(LossOutcome.Cause.UNCHECKED_COMMITS));
    }

    @Test
    void when_the_nodes_watch_a_mysql_master_shut_down_with_hung_commits_then_the_outcome_is_unknown() {
        start(Setup.semiSync(MYSQL, 3).strict());
        cutFromMaster(db2);
        cutFromMaster(last);
        sim.run(8_000);

        db1.shutDown();
        expectFailover();

        assertThat(sim.safety.findings.hasLostCommits(db1)).isTrue();
        assertThat(change().outcome()).isEqualTo(new LossOutcome.Unknown(LossOutcome.Cause.UNCHECKED_COMMITS));
    }

    @Test
    void when_an_asynchronous_failover_lacks_writes_that_the_nodes_saw_then_they_are_lost_at_once() {
        start(Setup.asynchronous(MARIADB, 3));
        cutFromMaster(db2);
        cutFromMaster(last);
        sim.run(2_500);

        db1.kill();
        expectFailover();

        assertThat(change().outcome())
                .isInstanceOfSatisfying(
                        LossOutcome.Lost.class,
                        lost -> assertThat(lost.atLeast()).isBetween(1L, (long) sim.safety.lostWrites()));
        expectAlarmUntilAcknowledged();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_master_that_committed_alone_returns_after_a_forced_failover_then_its_writes_are_lost(String version) {
        start(Setup.semiSync(version, 3));
        db2.kill();
        last.kill();
        sim.expect("db1 commits alone", 15_000, () -> !db1.waitsForAcks());
        sim.run(5_000);
        db1.kill();
        sim.nodes.forEach(SimNode::restart); // they forget what they have seen
        db2.restart(true);
        sim.run(15_000);
        heliograph("failover orders --force");
        expectMaster(db2, 30_000);

        db1.restart(true);
        expectMeasurement();

        assertThat(change().outcome())
                .isEqualTo(new LossOutcome.Lost(db1.missingOn(db2).size()));
        expectAlarmUntilAcknowledged();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_forced_failover_lacks_only_commits_that_waited_then_they_are_not_called_lost(String version) {
        start(Setup.semiSync(version, 3).strict());
        sim.applications.isIdle = true;
        sim.run(2_000);
        cutFromMaster(db2);
        last.kill();
        sim.applications.isIdle = false;
        sim.run(3_000);
        db1.freeze();
        sim.run(15_000);

        heliograph("failover orders --force");
        sim.expect("db2 is promoted", 30_000, db2::isWritable);
        assertThat(change().outcome()).isInstanceOf(LossOutcome.Unknown.class);
        db1.thaw();
        expectMeasurement();

        assertThat(change().loss().count()).isPositive();
        assertThat(change().outcome()).isInstanceOf(LossOutcome.Unknown.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_acknowledged_and_waiting_commits_are_lost_then_only_the_first_count(String version) {
        start(Setup.semiSync(version, 3).strict());
        cutFromMaster(db2);
        sim.run(3_000);
        last.kill();
        sim.run(3_000);
        db1.freeze();
        sim.run(15_000);

        heliograph("failover orders --force");
        sim.expect("db2 is promoted", 30_000, db2::isWritable);
        db1.thaw();
        expectMeasurement();

        assertThat(change().loss().count()).isGreaterThan(sim.safety.lostWrites());
        assertThat(change().outcome()).isEqualTo(new LossOutcome.Lost(sim.safety.lostWrites()));
        assertThat(sim.status().has(Condition.LOST_WRITES)).isTrue();
    }

    @Test
    void when_a_publish_leaves_only_commits_that_waited_then_they_are_not_called_lost() {
        start(Setup.semiSync(MARIADB, 3).strict());
        sim.applications.isIdle = true;
        sim.run(2_000);
        last.kill();
        sim.operator.promoteByHand(db2, false);
        sim.applications.isIdle = false;
        sim.run(2_000);

        heliograph("publish orders db2:3306");
        expectMeasurement();

        assertThat(change().loss().count()).isPositive();
        assertThat(change().outcome()).isNotInstanceOf(LossOutcome.Lost.class);
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    @Test
    void when_a_publish_leaves_only_a_marker_then_it_is_not_called_lost() {
        start(Setup.semiSync(MYSQL, 3));
        sim.applications.isIdle = true;
        sim.run(2_000);
        sim.operator.promoteByHand(db2, false);
        sim.run(4_000);

        heliograph("publish orders db2:3306");
        last.stopReceiver();
        expectMeasurement();

        assertThat(change().loss().count()).isPositive();
        assertThat(change().outcome()).isNotInstanceOf(LossOutcome.Lost.class);
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    @Test
    void when_the_new_master_has_nothing_of_the_old_one_then_earlier_sequence_numbers_do_not_count() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.applications.isIdle = true;
        sim.run(2_000);
        heliograph("switchover orders --candidate db2:3306");
        expectCompletion();
        db1.kill();
        last.stopReceiver();
        sim.applications.isIdle = false;
        sim.run(2_000);
        db2.kill();
        sim.run(3_000);

        heliograph("failover orders --force");
        sim.expect("db3 is promoted", 30_000, last::isWritable);

        MasterChange change = sim.log
                .state()
                .history()
                .lastReplacing(Simulation.ALIAS, db2.address())
                .orElseThrow();
        assertThat(change.outcome())
                .isInstanceOfSatisfying(
                        LossOutcome.Lost.class,
                        lost -> assertThat(lost.atLeast()).isBetween(1L, (long) sim.safety.lostWrites()));
    }

    @Test
    void when_a_replica_with_errant_writes_is_forced_then_the_loss_has_no_size() {
        start(Setup.asynchronous(MYSQL, 2));
        sim.applications.isIdle = true;
        db2.writeAsAdmin(transaction -> {});
        sim.run(10_000);
        db1.kill();
        sim.run(3_000);

        heliograph("failover orders --candidate db2:3306 --force");
        sim.expect("db2 accepts writes", 12_000, db2::isWritable);

        assertThat(change().outcome()).isEqualTo(new LossOutcome.Unknown(LossOutcome.Cause.MISLEADING_GTIDS));
    }

    @Test
    void when_an_idle_asynchronous_master_thaws_without_further_commits_then_the_outcome_becomes_known() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.applications.isIdle = true;
        sim.run(2_000);
        db1.freeze();
        sim.expect("a failover", 20_000, () -> sim.master() != db1);
        assertThat(change().outcome()).isEqualTo(new LossOutcome.Unknown(LossOutcome.Cause.UNPROTECTED));

        db1.thaw();
        expectMeasurement();

        assertThat(change().outcome()).isInstanceOf(LossOutcome.Kept.class);
    }

    @Test
    void when_a_publish_leaves_writes_on_an_asynchronous_master_then_they_are_lost() {
        start(Setup.asynchronous(MYSQL, 2));
        sim.operator.promoteByHand(db2, true);
        sim.run(500);
        heliograph("publish orders db2:3306");
        assertThat(change().outcome()).isEqualTo(new LossOutcome.Unknown(LossOutcome.Cause.OTHER_TOOL));

        expectMeasurement();

        assertThat(change().outcome()).isInstanceOf(LossOutcome.Lost.class);
        expectAlarmUntilAcknowledged();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_acknowledges_writes_that_the_published_master_lacks_then_they_are_lost(String version) {
        start(Setup.semiSync(version, 3));
        sim.operator.promoteByHand(db2, false);
        sim.run(2_000);
        heliograph("publish orders db2:3306");
        sim.run(2_000);

        last.stopReceiver();
        expectMeasurement();

        assertThat(change().outcome()).isInstanceOf(LossOutcome.Lost.class);
        assertThat(sim.runUntil(() -> sim.status().has(Condition.LOST_WRITES), 5_000))
                .isTrue();
    }

    @Test
    void when_a_published_change_leaves_nothing_behind_then_no_other_cause_is_made_up() {
        start(Setup.semiSync(MARIADB, 3));
        db1.beginReadOnly();
        sim.run(2_000);
        sim.operator.promoteByHand(db2, true);
        heliograph("publish orders db2:3306");

        expectMeasurement();

        assertThat(change().outcome())
                .isIn(new LossOutcome.Kept(false), new LossOutcome.Unknown(LossOutcome.Cause.OTHER_TOOL));
    }

    @Test
    void when_the_group_is_at_the_first_format_level_then_the_timeline_gives_the_outcome() {
        Setup setup = Setup.semiSync(MARIADB, 3);
        setup.staysAtFirstLevel = true;
        start(setup);

        db1.kill();
        expectFailover();

        assertThat(change().outcomeAtPromotionOrNull()).isNull();
        expectNoLoss();
    }
}
