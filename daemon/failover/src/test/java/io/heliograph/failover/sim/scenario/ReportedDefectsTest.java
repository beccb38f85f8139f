package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.fsm.ReplicatedState;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Combinations of features that went wrong on real servers before the controller replaced the executor. */
@Tag("ha")
@Tag("simulation")
class ReportedDefectsTest extends Scenario {

    // ---- a receiver that is connected, but receives nothing

    @Test
    void when_a_receiver_stalls_then_its_replica_lags_until_it_receives_again() {
        start(Setup.semiSync(MYSQL, 3));
        assertThat(ready().candidate()).isEqualTo(db2.address());

        db2.setDiskFull(true);
        sim.run(25_000);
        assertThat(ready().candidate()).isEqualTo(last.address());
        sim.expect("db2 lags", 50_000, () -> sim.status().condition() == Condition.REPLICA_LAGGING);

        db2.setDiskFull(false);
        sim.run(10_000);
        assertThat(sim.status().condition()).isEqualTo(Condition.NONE);
        assertThat(ready().candidate()).isEqualTo(db2.address());
    }

    // ---- the only candidate replicates through an intermediate master

    @Test
    void when_the_intermediate_master_must_not_be_promoted_then_its_replica_replaces_the_master() {
        start(Setup.asynchronous(MYSQL, 3).below(3, 2).noPromote(2));
        assertThat(ready().candidate()).isEqualTo(last.address());

        db1.kill();
        expectMaster(last);
    }

    // ---- one of two replicas is down or in maintenance

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_one_of_two_asynchronous_replicas_is_down_then_the_other_one_replaces_the_master(boolean isInMaintenance) {
        start(Setup.asynchronous(MYSQL, 3));
        if (isInMaintenance) {
            sim.operator.pause(last, HOUR);
        }
        last.kill();
        sim.run(isInMaintenance ? 500 : 5_000);
        assertThat(ready().candidate()).isEqualTo(db2.address());

        db1.kill();
        expectMaster(db2);
    }

    @Test
    void when_one_of_two_semi_sync_replicas_is_silent_then_readiness_is_blocked_beforehand_and_the_command_works() {
        start(Setup.semiSync(MYSQL, 3));
        last.powerOff();
        sim.run(1_000);
        sim.run(3_000);
        assertThat(sim.status().condition()).isNotEqualTo(Condition.NONE);
        assertThat(blocker().server()).isEqualTo(last.address());

        db1.kill();
        expectNoPromotion(20_000);
        assertThat(sim.status().message()).contains(last.address().toString());
        runShownCommand();
        expectMaster(db2);
    }

    @Test
    void
            when_a_replica_vanishes_together_with_a_master_that_has_no_node_beside_it_then_only_a_hook_allows_the_failover() {
        start(Setup.asynchronous(MYSQL, 3).dataCentre(2, 0).undeclaredNodes());
        assertThat(ready().warningMessages()).anyMatch(warning -> warning.contains("whole data centre"));
        sim.network.isolateDataCentre(0);
        expectNoPromotion(20_000);
        assertThat(blocker().server()).isEqualTo(db2.address());

        start(Setup.asynchronous(MYSQL, 3)
                .dataCentre(2, 0)
                .undeclaredNodes()
                .hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS));
        assertThat(ready().warningMessages()).singleElement().asString().contains("until the fence hook");
        sim.network.isolateDataCentre(0);
        expectMaster(last, 20_000);
    }

    // ---- the master is restarted under maintenance

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void when_the_master_is_restarted_under_maintenance_then_it_stays_the_master(boolean isSemiSync, boolean areAll) {
        start(isSemiSync ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MYSQL, 3));
        (areAll ? sim.servers.all() : List.of(db1)).forEach(server -> sim.operator.pause(server, HOUR));
        db1.kill();
        expectNoPromotion(10_000);

        db1.restart(true);
        expectMaster(db1);
        expectCompletion();
        assertThat(sim.servers.all()).allMatch(server -> server.replicatesFrom(db1));
        assertThat(sim.cluster().restrictions().cooldownUntil()).isZero();
    }

    @Test
    void when_the_master_is_restarted_during_a_pause_then_it_stays_read_only_until_the_shown_command_is_run() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(null, HOUR);
        db1.restart(true);
        sim.expectAlways("nothing starts", 15_000, () -> sim.cluster().reparentOrNull() == null);
        assertThat(sim.trace()).noneMatch(line -> line.contains("AUTOMATIC_FAILOVER"));

        runShownCommand();
        expectMaster(db1);
        assertThat(db1.waitsForAcks()).isTrue();
        expectCompletion();
        assertThat(Step.outageMillis(sim.reparent().timeline()).orElseThrow()).isBetween(15_000L, 17_000L);
    }

    // ---- a delayed or errant replica is one transaction ahead

    private void letLastReplicaGetAhead() {
        cutFromMaster(db2);
        sim.run(200);
        db1.kill();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_replica_that_cannot_be_promoted_is_ahead_then_another_one_is_promoted_within_the_limit(
            boolean isDelayed) {
        start(isDelayed ? Setup.asynchronous(MYSQL, 3).delayed(3) : Setup.asynchronous(MYSQL, 3));
        if (!isDelayed) {
            last.writeAsAdmin(transaction -> {});
        }
        letLastReplicaGetAhead();

        expectMaster(db2);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("lacks at least 2 transactions");
    }

    @Test
    void when_an_errant_semi_sync_replica_is_ahead_then_the_failover_waits_and_its_command_works() {
        start(Setup.semiSync(MYSQL, 3));
        last.writeAsAdmin(transaction -> {});
        letLastReplicaGetAhead();
        expectNoPromotion(20_000);
        assertThat(sim.status().message()).contains(last.address().toString());

        runShownCommand();
        expectMaster(db2);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("lacks at least 2 transactions");
    }

    @Test
    void when_a_backup_blocks_the_replica_that_is_ahead_then_the_idle_one_is_promoted_within_the_limit() {
        start(Setup.asynchronous(MARIADB, 3));
        last.setApplierBlocked(true);
        letLastReplicaGetAhead();

        expectMaster(db2);
    }

    // ---- the master runs out of connections, then dies

    @Test
    void when_the_master_runs_out_of_connections_and_dies_then_the_writes_of_that_time_count_as_lost() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.setOutOfConnections(true);
        db2.reconnect();
        last.reconnect();
        sim.run(25_000);
        assertThat(sim.status().condition()).isEqualTo(Condition.PROBE_FAILED);
        db1.kill();

        expectNoPromotion(20_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.POSSIBLE_DATA_LOSS);
        runShownCommand();
        expectFailover();
        assertThat(steps(Step.Type.DATA_LOSS)).containsPattern("at most 2[5-7] s");
    }

    // ---- during a pause, an operator promotes a replica

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_operator_promotes_a_replica_during_a_pause_then_the_restarted_master_does_not_displace_it(
            boolean repointsOthers) {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.pause(null, 8_000);
        db1.kill();
        sim.run(1_000);
        sim.operator.promoteByHand(db2, repointsOthers);
        db1.restart(true);

        sim.expectAlways("only db2 is writable", 30_000, () -> sim.writable().equals(List.of(db2)));
        if (sim.master() != db2) {
            runShownCommand();
        }
        expectMaster(db2);
    }

    // ---- an unfinished failover is restored from a snapshot

    @ParameterizedTest
    @EnumSource(names = {"DEMOTING", "PROMOTING", "REPOINTING"})
    void when_an_unfinished_failover_is_restored_then_the_healthy_master_is_left_alone(Reparent.Phase phase) {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        expectPhase(phase);
        byte[] backup = sim.log.backup();
        expectMaster(db2);
        db1.restart(true);
        expectCompletion();
        heliograph("switchover orders --candidate db3:3306");
        expectMaster(last);
        expectCompletion();

        sim.operator.restore(backup);
        sim.expectAlways("only db3 is writable", 30_000, () -> sim.writable().equals(List.of(last)));
        assertThat(sim.cluster().reparentOrNull()).isNull();
        assertThat(sim.log.state().pausedUntil()).isEqualTo(ReplicatedState.INDEFINITELY);
    }

    // ---- the leader starts after the master died; the wall clock steps back

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_leader_starts_after_the_master_died_then_it_fails_over(boolean isSemiSync) {
        start(isSemiSync ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MARIADB, 3));
        SimNode leader = sim.leader();
        leader.kill();
        db1.kill();
        leader.start();
        sim.log.elect(leader);

        expectFailover();
        assertThat(sim.leader()).isSameAs(leader);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", false", MARIADB + ", true", MYSQL + ", false", MYSQL + ", true"})
    void when_the_leader_starts_after_the_master_died_then_the_transactions_of_a_former_master_are_not_errant(
            String version, boolean doAllNodesRestart) {
        startAndSwitchOverWithBlockedApplier(version);
        sim.run(8_000);

        killMasterAndRestartNodes(doAllNodesRestart);

        sim.expect("the failover begins", 10_000, () -> sim.cluster().isDemoting() || sim.master() == db1);
        db1.setApplierBlocked(false);
        expectMaster(db1);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", false", MARIADB + ", true", MYSQL + ", false"})
    void when_all_nodes_start_after_the_master_died_then_a_manual_failover_to_the_former_master_needs_no_force(
            String version, boolean isInMaintenance) {
        startAndSwitchOverWithBlockedApplier(version);
        sim.operator.pause(isInMaintenance ? db2 : null, HOUR); // null pauses the cluster
        sim.run(8_000);

        killMasterAndRestartNodes(true);
        sim.run(6_000);

        assertThat(sim.master()).isSameAs(db2);
        heliograph("failover orders");
        db1.setApplierBlocked(false);
        expectMaster(db1);
    }

    private void startAndSwitchOverWithBlockedApplier(String version) {
        start(Setup.semiSync(version, 2));
        db1.setApplierBlocked(version.equals(MARIADB)); // so that its position stays one of its own GTIDs
        heliograph("switchover orders");
        expectMaster(db2);
    }

    private void killMasterAndRestartNodes(boolean doAllNodesRestart) {
        SimNode leader = sim.leader();
        db2.kill();
        (doAllNodesRestart ? sim.nodes : List.of(leader)).forEach(SimNode::restart);
        sim.log.elect(leader);
    }

    @Test
    void when_all_nodes_start_after_an_asynchronous_master_died_then_the_unknown_loss_is_the_blocker() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        sim.nodes.forEach(SimNode::restart);

        expectNoPromotion(20_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.POSSIBLE_DATA_LOSS);
        runShownCommand();
        expectFailover();
    }

    @Test
    void when_the_wall_clocks_step_back_then_the_maximum_data_loss_still_holds() {
        start(Setup.asynchronous(MARIADB, 3));
        db2.setReceiveLag(HOUR);
        last.setReceiveLag(HOUR);
        sim.run(17_000);
        sim.nodes.forEach(node -> node.clockOffsetMillis = -20_000);
        sim.run(1_000);
        db1.kill();

        expectNoPromotion(30_000);
        assertThat(blocker().message()).containsPattern("the last (18|19|20) s");
    }

    @ParameterizedTest
    @CsvSource({
        MARIADB + ", nothing",
        MYSQL + ", nothing",
        MARIADB + ", the holder is down",
        MYSQL + ", the holder is down",
        MARIADB + ", a privileged client writes first"
    })
    void when_the_operator_makes_a_master_writable_that_has_lost_transactions_then_only_their_holder_is_errant(
            String version, String complication) {
        start(Setup.asynchronous(version, 3));
        sim.operator.pause(null, 600_000);
        last.stopReplication();
        SimServer.Backup beforeLoss = db1.backUp();
        sim.run(2_500);
        if (complication.equals("the holder is down")) {
            db2.kill();
        }
        db1.restore(beforeLoss);
        sim.run(10_000);
        assertThat(sim.status().has(Condition.ERRANT_TRANSACTIONS))
                .as("the replica with all transactions is still a candidate")
                .isFalse();

        while (complication.equals("a privileged client writes first")
                && db1.transactions().size() <= db2.transactions().size()) {
            assertThat(db1.writeAsAdmin(transaction -> {})).isTrue();
        }
        sim.run(2_000);
        sim.operator.run("mysql -h db1 -P 3306 -e 'set global read_only = 0'");
        sim.run(2_000);
        if (!db2.isRunning()) {
            db2.restart(true);
        }
        db2.startReplication();
        last.startReplication();
        sim.run(15_000);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.ERRANT_TRANSACTIONS)
                .extracting(ActiveCondition::server)
                .containsExactly(db2.address());
    }

    @ParameterizedTest
    @CsvSource({
        MARIADB + ", nothing",
        MYSQL + ", nothing",
        MARIADB + ", the holder is down",
        MYSQL + ", the holder is down",
        MARIADB + ", the holder is down and stays disconnected",
        MYSQL + ", the holder is down and stays disconnected",
        MARIADB + ", the holder is down while all nodes restart",
        MYSQL + ", the holder is down while all nodes restart",
        MARIADB + ", the holder is down during a promotion by hand",
        MYSQL + ", the holder is down during a promotion by hand"
    })
    void when_a_former_master_that_has_lost_transactions_is_promoted_again_then_their_holder_stays_errant(
            String version, String complication) {
        start(Setup.asynchronous(version, 3));
        sim.operator.pause(null, 600_000);
        last.stopReplication();
        db2.setApplierBlocked(true); // so that it cannot pass its relay log on
        SimServer.Backup beforeLoss = db1.backUp();
        sim.run(500);
        db1.restore(beforeLoss);
        last.startReplication();
        sim.run(3_000);
        heliograph("failover orders --candidate " + last.address() + " --force");
        expectMaster(last);
        expectCompletion();
        assertThat(stateOf(db2).isDiverged()).isTrue();

        if (complication.startsWith("the holder is down")) {
            letDb2ApplyItsRelayLog();
            db2.kill();
            sim.run(3_000);
        }
        if (complication.endsWith("all nodes restart")) {
            sim.nodes.forEach(SimNode::restart);
            sim.run(10_000);
        }

        if (complication.endsWith("by hand")) {
            last.kill();
            sim.operator.promoteByHand(db1, false);
        } else {
            heliograph("switchover orders --candidate " + db1.address());
        }
        expectMaster(db1);
        sim.run(5_000);
        db2.setApplierBlocked(false);
        if (!db2.isRunning()) {
            db2.restart(true);
        }
        if (complication.endsWith("stays disconnected")) {
            db2.stopReplication();
        } else {
            db2.startReplication();
        }
        sim.run(15_000);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.ERRANT_TRANSACTIONS)
                .extracting(ActiveCondition::server)
                .containsExactly(db2.address());
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", true", MYSQL + ", true", MARIADB + ", false", MYSQL + ", false"})
    void
            when_a_replaced_master_is_promoted_while_the_holder_of_its_last_transactions_is_down_then_the_holder_stays_diverged(
                    String version, boolean isRestored) {
        start(Setup.asynchronous(version, 3));
        sim.operator.pause(null, 600_000);
        last.stopReplication();
        db2.setApplierBlocked(true);
        SimServer.Backup beforeLoss = db1.backUp();
        failOverToStoppedReplica();
        db2.kill();
        db1.restart(true);
        sim.run(15_000);

        if (isRestored) {
            db1.restore(beforeLoss);
            sim.run(5_000);
            heliograph("resume orders");
            heliograph("rejoin orders " + db1.address());
            sim.run(10_000);
            heliograph("switchover orders --candidate " + db1.address());
        } else {
            last.kill();
            sim.run(5_000);
            heliograph("failover orders --candidate " + db1.address() + " --force");
        }
        expectMaster(db1);
        sim.run(5_000);
        db2.restart(true);
        db2.startReplication();
        sim.run(15_000);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.ERRANT_TRANSACTIONS)
                .extracting(ActiveCondition::server)
                .containsExactly(db2.address());
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_later_master_has_the_errant_transactions_of_a_replica_then_it_can_rejoin_once_acknowledged(
            String version) {
        start(Setup.asynchronous(version, 4));
        SimServer db3 = sim.servers.all().get(2);
        sim.operator.pause(null, 600_000);
        last.stopReplication();
        db2.setApplierBlocked(true);
        db3.setApplierBlocked(true);
        failOverToStoppedReplica();
        assertThat(conditionOf(db3).remedy().command()).isEqualTo("heliograph rebuild orders db3:3306");

        db3.setApplierBlocked(false);
        last.kill();
        sim.run(5_000);
        heliograph("failover orders --candidate " + db2.address() + " --force");
        expectMaster(db2);
        heliograph("resume orders");
        sim.run(30_000);
        assertThat(lastResortOf(conditionOf(db3).remedy())).isEqualTo("heliograph unsafe accept-data orders db3:3306");
        heliograph("unsafe accept-data orders db3:3306");
        sim.run(10_000);
        assertThat(conditionOf(db3).remedy().command()).isEqualTo("heliograph rejoin orders db3:3306");

        heliograph("rejoin orders db3:3306");
        sim.expect("db3 has rejoined", 5_000, () -> db3.replicatesFrom(db2));
    }

    /**
     * Promotes the last server, whose replication is stopped, while the master's final transactions wait in db2's relay
     * log.
     */
    private void failOverToStoppedReplica() {
        sim.run(500);
        db1.kill();
        last.startReplication();
        sim.run(3_000);
        heliograph("failover orders --candidate " + last.address() + " --force");
        expectMaster(last);
        letDb2ApplyItsRelayLog();
        expectCompletion();
        awaitText(Condition.ERRANT_TRANSACTIONS, 10_000);
    }

    private void letDb2ApplyItsRelayLog() {
        db2.setApplierBlocked(false);
        sim.expect("db2 has applied its relay log", 8_000, () -> !db2.hasRelayLog());
        sim.run(2_000); // until every node has probed it
    }

    private ActiveCondition conditionOf(SimServer server) {
        return sim.status().conditions().stream()
                .filter(each -> server.address().equals(each.server()))
                .findFirst()
                .orElseThrow();
    }
}
