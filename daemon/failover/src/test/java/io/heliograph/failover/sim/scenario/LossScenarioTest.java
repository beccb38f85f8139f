package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.explain.Commands;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.fsm.MasterChange;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What readiness, timeline and history say about a loss. {@link Losses} compares that with the real one throughout. */
@Tag("ci")
@Tag("simulation")
class LossScenarioTest extends Scenario {

    private MeasuredLoss awaitMeasurement(int failover) {
        sim.expect(
                "the loss is measured",
                15_000,
                () -> sim.log.state().history().all().get(failover).loss() != null);
        return sim.log.state().history().all().get(failover).loss();
    }

    @Test
    void when_nothing_fences_a_cut_off_master_then_it_is_replaced_and_no_total_is_given() {
        start(Setup.asynchronous(MYSQL, 3).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SUCCEEDS));
        assertThat(ready().worstCaseLossMillis()).isNull();

        sim.network.isolateDataCentre(0);

        expectFailover();
        assertThat(db1.isWritable()).isTrue();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("not fenced").doesNotContain("at most");
        assertThat(stepTypes()).doesNotContain(Step.Type.FENCED);
    }

    @Test
    void when_a_hook_fences_after_a_long_delay_then_both_totals_include_that_time() {
        start(Setup.asynchronous(MYSQL, 3).timing(30_000, HOUR).hook(Hook.FENCE, SimHooks.Behaviour.SLOW));
        long promised = ready().worstCaseLossMillis();

        isolateMasterWithApplication();
        expectMaster(db2, 60_000);

        assertThat(sim.safety.losses.lostMillis(db1)).isBetween(30_000 + SimHooks.SLOW_MILLIS, promised);
        assertThat(steps(Step.Type.DATA_LOSS)).containsPattern("at most 4\\d s");
    }

    @Test
    void when_the_master_has_crashed_then_the_delay_adds_nothing_to_the_total() {
        start(Setup.asynchronous(MYSQL, 3).timing(30_000, HOUR));

        db1.kill();
        expectMaster(db2, 40_000);

        assertThat(steps(Step.Type.DATA_LOSS)).containsPattern("at most [12] s").contains("refused connections");
    }

    @Test
    void when_a_cut_off_master_crashes_later_then_the_total_runs_until_its_port_refuses() {
        start(Setup.asynchronous(MYSQL, 3).timing(30_000, HOUR));
        Runnable heal = isolateMasterWithApplication();
        sim.run(20_000);

        db1.kill();
        heal.run();
        expectMaster(db2, 20_000);

        assertThat(steps(Step.Type.DATA_LOSS)).containsPattern("at most 2\\d s");
    }

    @ParameterizedTest
    @ValueSource(strings = {MYSQL, MARIADB})
    void when_the_old_master_returns_after_a_second_failover_and_during_a_pause_then_its_entry_gets_the_real_loss(
            String version) {
        start(Setup.asynchronous(version, 4).timing(1_400, 0));
        Runnable heal = isolateMasterWithApplication();
        expectFailover();
        sim.run(10_000);
        SimServer second = sim.master();
        second.kill();
        sim.expect(
                "there is a third master",
                12_000,
                () -> sim.master() != second && sim.master().isWritable());
        sim.operator.pause(null, HOUR);
        sim.log.elect(sim.nodes.get(2));

        heal.run();

        MeasuredLoss loss = awaitMeasurement(0);
        assertThat(loss.count()).isEqualTo(db1.missingOn(sim.master()).size()).isGreaterThan(100);
        assertThat(loss.isExact()).isTrue();
        db1.rebuildFrom(sim.master());
        sim.run(10_000);
        assertThat(awaitMeasurement(0)).isEqualTo(loss);
    }

    @Test
    void when_no_write_of_a_mariadb_master_was_replicated_then_those_of_its_predecessor_are_not_counted() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.applications.isIdle = true;
        heliograph("switchover orders --candidate db2:3306");
        expectCompletion();
        sim.run(5_000);
        db2.write();
        db2.write();
        db2.kill();
        sim.expect(
                "db2 is replaced",
                12_000,
                () -> sim.master() != db2 && sim.master().isWritable());

        db2.restart(true);

        assertThat(awaitMeasurement(1)).returns(2L, MeasuredLoss::count).returns(false, MeasuredLoss::isExact);
    }

    @Test
    void when_a_client_writes_despite_read_only_then_it_is_warned_of_disconnected_and_counted() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.setCommittingClient("shop");
        sim.every(700, () -> {
            if (!db1.committingClient().isEmpty()) {
                db1.writeAsAdmin(transaction -> {});
            }
        });
        sim.run(25_000);
        assertThat(ready().warningMessages())
                .anyMatch(warning -> warning.contains("shop; if they write, revoke READ ONLY ADMIN"));
        Runnable heal = isolateMasterWithApplication();
        expectFailover();

        heal.run();
        sim.run(60_000);

        long disconnections = db1.clientGeneration();
        sim.expectAlways(
                "the status is critical", 5_000, () -> sim.status().worst().severity() == Condition.Severity.CRITICAL);
        assertThat(db1.clientGeneration()).isGreaterThan(disconnections + 5);
        db1.setCommittingClient("");
        sim.run(10_000);
        assertThat(sim.status().has(Condition.SPLIT_BRAIN)).isFalse();
        assertThat(awaitMeasurement(0).count())
                .isEqualTo(db1.missingOn(sim.master()).size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_master_reuses_gtids_that_a_replica_has_while_that_is_down_then_the_replica_is_suspect(
            boolean doesLeaderRestart) {
        start(Setup.asynchronous(MARIADB, 3));
        Runnable reconnect = cutFromMaster(db2);
        sim.applications.isIdle = true;
        SimServer.Backup survivingData = db1.backUp();
        db1.write();
        sim.run(2_000);
        last.kill();
        db1.restore(survivingData);
        if (doesLeaderRestart) {
            SimNode leader = sim.leader();
            leader.restart();
            sim.log.elect(leader);
        }
        reconnect.run();
        sim.applications.isIdle = false;
        expectMaster(db1);
        sim.run(2_000);

        last.restart(true);
        sim.run(5_000);

        assertThat(last.replicatesFrom(db1)).isTrue();
        assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 0))
                .contains(last.address() + " has transactions that the cluster lacked");
        assertThat(ready().candidates()).containsExactly(db2.address());
    }

    @Test
    void when_the_master_has_logged_statements_then_its_failover_does_not_claim_that_nothing_is_lost() {
        start(Setup.semiSync(MYSQL, 3));
        db1.reportedSettings.put("binlog_format", "STATEMENT");
        sim.run(3_000);

        db1.kill();

        expectFailover();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("unknown", "binlog_format = STATEMENT");
    }

    /** Leaves {@code last} with one transaction that {@code master} has lost in a restart. */
    private void restartBehindLastReplica(SimServer master) {
        sim.applications.isIdle = true;
        sim.run(2_000);
        SimServer.Backup survivingData = master.backUp();
        master.write();
        last.replicate();
        last.stopReceiver(); // no probe sees it connected with that transaction
        master.restore(survivingData);
        assertThat(last.missingOn(master)).hasSize(1);
    }

    /** The leader does not resume a master that has lost a transaction. The operator does it by hand. */
    private void resumeByHand(SimServer master) {
        sim.expectAlways("no server is writable", 15_000, () -> sim.writable().isEmpty());
        sim.operator.pause(null, 5_000);
        heliograph("abort orders");
        sim.operator.run(Commands.makeWritable(master.address()));
        heliograph("publish orders " + master.address());
        heliograph("acknowledge orders");
        sim.servers.all().stream().filter(SimServer::isRunning).forEach(SimServer::startReplication);
        sim.run(5_000);
    }

    private void expectLastToBeSuspectOnItsReturn() {
        last.restart(true);
        sim.applications.isIdle = false;
        sim.run(10_000);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.ERRANT_TRANSACTIONS)
                .extracting(ActiveCondition::server)
                .containsExactly(last.address());
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", false", MARIADB + ", true", MYSQL + ", false", MYSQL + ", true"})
    void when_the_holder_of_lost_transactions_dies_in_a_failover_and_the_master_stays_then_it_is_suspect(
            String version, boolean doesLeaderChange) {
        start(Setup.semiSync(version, 3));
        restartBehindLastReplica(db1);
        assertThat(db2.missingOn(db1)).isEmpty();
        sim.expect("the failover stops the receivers", 10_000, () -> !db2.isReceiverStarted());

        last.kill();
        if (doesLeaderChange) {
            sim.log.elect(sim.nodes.get(1));
        }
        resumeByHand(db1);

        expectLastToBeSuspectOnItsReturn();
        assertThat(ready().candidates()).containsExactly(db2.address());
    }

    @ParameterizedTest
    @ValueSource(strings = {"pause", "maintenance", "abort"})
    void
            when_the_holder_of_lost_transactions_dies_after_an_earlier_failover_and_the_operator_steps_in_then_it_is_suspect(
                    String action) {
        start(Setup.semiSync(MARIADB, 4));
        sim.operator.prefer(db2);
        db1.kill();
        expectMaster(db2);
        expectCompletion();
        expectProtection(20_000);
        restartBehindLastReplica(db2);
        sim.expect("the failover stops the receivers", 10_000, () -> !sim.db(3).isReceiverStarted());

        last.kill();
        switch (action) {
            case "pause" -> sim.operator.pause(null, 20_000);
            case "maintenance" -> sim.operator.pause(last, 20_000);
            default -> heliograph("abort orders");
        }
        resumeByHand(db2); // outlasts the maintenance, which would hide conditions

        expectLastToBeSuspectOnItsReturn();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_group_is_restored_then_the_holder_of_lost_transactions_is_still_suspect(
            boolean isSnapshotBeforeGtidReuse) {
        start(Setup.semiSync(MARIADB, 3));
        restartBehindLastReplica(db1);
        sim.expect("the failover stops the receivers", 10_000, () -> !db2.isReceiverStarted());
        last.kill();
        sim.expect(
                "the log knows the holder",
                10_000,
                () -> Stream.ofNullable(sim.cluster().roles().master().lostCommits())
                        .anyMatch(lost -> lost.possibleHolders().contains(last.address())));
        byte[] early = sim.log.backup();
        resumeByHand(db1);
        sim.expect("db1 reuses the GTID", 30_000, () -> stateOf(last).isUnchecked());
        db1.write();

        sim.operator.restore(isSnapshotBeforeGtidReuse ? early : sim.log.backup());
        assertThat(stateOf(last).isUnchecked())
                .as("whichever master the group adopts")
                .isTrue();
        sim.run(5_000);
        heliograph("resume");

        expectLastToBeSuspectOnItsReturn();
    }

    /** Its ACK would cover a write that it has skipped, because it has a lost transaction with the same GTID. */
    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_an_unchecked_replica_returns_with_a_reused_gtid_then_it_never_enters_the_semi_sync_set(String version) {
        start(Setup.semiSync(version, 3));
        restartBehindLastReplica(db1);
        sim.expect("the failover stops the receivers", 10_000, () -> !db2.isReceiverStarted());
        last.kill();
        resumeByHand(db1);
        sim.expect(
                "db3 is unchecked, and outside the set",
                30_000,
                () -> stateOf(last).isUnchecked() && !stateOf(last).isInSemiSyncSet());
        db1.write();
        sim.run(3_000);

        last.restart(true);

        sim.expectAlways(
                "db3 stays outside",
                8_000,
                () -> !last.isAcknowledging() && !stateOf(last).isInSemiSyncSet());
        assertThat(stateOf(last).isDiverged()).isTrue();
    }

    @Test
    void when_the_old_master_has_written_with_the_id_of_its_successor_then_no_loss_is_measured() {
        start(Setup.asynchronous(MARIADB, 2));
        sim.operator.pause(null, HOUR);
        db2.restartWithIdOf(db1);
        db1.beginReadOnly();
        sim.run(3_000);
        heliograph("failover orders --candidate db2:3306 --force");
        expectMaster(db2);
        sim.run(5_000);
        db2.restartWithId(db2.index());
        sim.run(5_000);
        heliograph("failover orders --candidate db1:3306 --force");
        expectMaster(db1);
        sim.run(5_000);

        assertThat(sim.log.state().history().all())
                .last()
                .extracting(MasterChange::loss)
                .isNull();
    }

    @Test
    void when_a_former_leader_thaws_with_probes_from_before_the_failover_then_it_measures_no_loss() {
        start(Setup.asynchronous(MYSQL, 2));
        SimNode frozen = sim.leader();
        frozen.freeze();
        sim.run(5_000);
        heliograph("switchover orders");
        expectMaster(db2);
        expectCompletion();
        sim.run(2_000);
        db2.powerOff();
        expectMaster(db1, 20_000);
        expectCompletion();

        frozen.thaw();
        frozen.process().replicate();
        sim.run(3_000);

        assertThat(sim.log.state().history().all()).allMatch(change -> change.loss() == null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_forced_candidate_has_the_gtids_of_the_master_for_other_writes_then_the_loss_has_no_bound(
            boolean refusesConnections) {
        start(Setup.asynchronous(MYSQL, 2));
        db2.restartWithIdOf(db1);
        sim.run(15_000);
        db1.kill();
        heliograph("failover orders --candidate db2:3306 --force");
        expectMaster(db2);
        sim.run(8_000);
        if (refusesConnections) {
            db2.kill();
        } else {
            db2.powerOff();
        }
        db1.restart(true);
        sim.run(5_000);

        heliograph("failover orders --candidate db1:3306 --force");
        expectMaster(db1);

        assertThat(steps(Step.Type.DATA_LOSS))
                .contains(refusesConnections ? TimelineText.LOST_UNKNOWN_PERIOD : TimelineText.lostWithoutFence(null));
    }

    @Test
    void when_a_forced_candidate_has_lost_its_own_writes_then_their_gtids_are_suspect_on_absent_servers() {
        startWithDb2AsMaster(Setup.asynchronous(MARIADB, 3));
        GtidSet lastWrite = db2.status().allTransactions().of(db1.id()).lastOfEachOrigin();
        db1.truncate(3);
        db1.restart(true);
        sim.expect("db1 has diverged", 15_000, () -> stateOf(db1).isDiverged());
        last.kill();
        db2.kill();
        sim.run(5_000);

        heliograph("failover orders --candidate db1:3306 --force");
        expectMaster(db1);

        assertThat(lastWrite.size()).isOne();
        assertThat(GtidSet.parse(stateOf(last).verdict().gtids()).contains(lastWrite))
                .isTrue();
    }

    @Test
    void when_a_restored_group_forces_a_replica_with_the_id_of_its_dead_master_then_that_master_is_diverged() {
        start(Setup.asynchronous(MARIADB, 2));
        byte[] backup = sim.log.backup();
        db2.restartWithIdOf(db1);
        sim.run(3_000);
        db1.kill();
        sim.operator.restore(backup);
        sim.run(8_000);

        heliograph("failover orders --candidate db2:3306 --force");
        expectMaster(db2);

        assertThat(stateOf(db1).verdict().hasUnknownData()).isTrue();
    }
}
