package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.check.Liveness;
import io.heliograph.failover.sim.check.Safety;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Life after a failover, and what the leader leaves to the operator. */
@Tag("ha")
@Tag("simulation")
class RolesScenarioTest extends Scenario {

    /** Ends with db2 as the master, and db1 dead. */
    private void failOver(Setup setup) {
        start(setup);
        sim.operator.prefer(db2);
        sim.run(1_000);
        db1.powerOff();
        expectMaster(db2);
        sim.expect("the failover has ended", 5_000, () -> !sim.cluster().isReparenting());
    }

    /** Ends with db2 as the master, and db1 back with a transaction that no other server has. */
    private void failOverAndDiverge(Setup setup) {
        start(setup);
        sim.operator.prefer(db2);
        Runnable heal = isolateMasterWithApplication();
        sim.expect("db2 is writable", 15_000, db2::isWritable);
        heal.run();
        sim.expect("db1 cannot rejoin", 5_000, () -> stateOf(db1).isDiverged());
    }

    // ---- the old master

    @ParameterizedTest
    @CsvSource({MARIADB + ",true", MARIADB + ",false", MYSQL + ",true", MYSQL + ",false"})
    void when_the_old_master_is_dead_or_has_diverged_then_the_next_failover_is_automatic_too(
            String version, boolean isDead) {
        Setup setup = Setup.semiSync(version, 3).timing(1_400, 0);
        if (isDead) {
            failOver(setup);
        } else {
            failOverAndDiverge(setup);
        }
        sim.expect("it is ready", 8_000, () -> sim.status().readiness() instanceof Readiness.Ready);

        db2.kill();

        expectMaster(last);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_the_first_master_has_diverged_and_the_second_dies_then_a_manual_failover_needs_no_force() {
        failOverAndDiverge(Setup.semiSync(MYSQL, 3));
        sim.run(3_000);
        db2.kill();
        sim.run(2_000);

        heliograph("failover orders");

        expectMaster(last);
    }

    @Test
    void when_the_second_master_dies_in_the_cooldown_then_a_manual_failover_needs_no_force() {
        failOver(Setup.semiSync(MYSQL, 3));
        db2.kill();
        sim.run(2_000);

        heliograph("failover orders");

        expectMaster(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "pause", "maintenance"})
    void when_the_old_master_returns_after_the_failover_then_it_rejoins_unless_it_is_the_operators(String restriction) {
        failOver(Setup.semiSync(MARIADB, 3));
        assertThat(steps(Step.Type.COMPLETED)).isEqualTo("unreachable, and not repointed yet: db1:3306");
        sim.log.elect(sim.nodes.get(1));
        if (!restriction.equals("nothing")) {
            sim.operator.pause(restriction.equals("pause") ? null : db1, 15_000);
        }

        db1.rebuildFrom(db2);

        sim.expectAlways("db1 has no source", restriction.equals("nothing") ? 0 : 14_000, () -> db1.source() == null);
        expectProtectionBy(db1);
        sim.expect("nothing is pending", 5_000, () -> !sim.cluster().roles().hasPendingWork());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_operator_aborts_or_publishes_a_third_server_then_the_replaced_master_is_still_fenced(boolean aborts) {
        start(Setup.asynchronous(MYSQL, 3));
        sim.operator.prefer(db2);
        db1.freeze();
        expectPhase(Reparent.Phase.REPOINTING);
        if (aborts) {
            heliograph("abort orders");
        } else {
            db2.kill();
            sim.operator.promoteByHand(last, false);
            heliograph("publish orders db3:3306");
        }
        sim.operator.pause(null, HOUR);
        sim.run(5_000);

        db1.thaw();

        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    @Test
    void when_an_asynchronous_master_is_replaced_just_after_its_restart_then_its_new_process_is_fenced() {
        start(Setup.asynchronous(MYSQL, 3));
        sim.operator.prefer(db2);
        db1.restart(true);
        sim.expect("db1 is writable again", 5_000, db1::isWritable);
        sim.expect("the replicas are back", 1_000, () -> db2.replicatesFrom(db1) && last.replicatesFrom(db1));
        db1.freeze();
        heliograph("failover orders --force");
        expectMaster(db2);
        db2.kill();

        db1.thaw();

        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    @Test
    void when_a_diverged_master_starts_writable_then_it_is_fenced_again() {
        failOverAndDiverge(Setup.semiSync(MYSQL, 3));

        db1.restart(true);
        db1.setWritable();

        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    @Test
    void when_a_diverged_master_is_rebuilt_then_it_is_attached_only_by_the_command() {
        failOverAndDiverge(Setup.semiSync(MYSQL, 3));
        assertThat(sim.operator.run("heliograph rejoin orders db1:3306")).isFalse();
        assertThat(sim.operator.refusal).extracting(Blocker::kind).containsExactly(Blocker.Kind.ERRANT_TRANSACTIONS);
        db1.rebuildFrom(db2);
        sim.expectAlways("db1 has no source", 10_000, () -> db1.source() == null);

        heliograph("rejoin orders db1:3306");

        expectProtectionBy(db1);
    }

    // ---- the new master

    @Test
    void when_a_mariadb_master_truncates_transactions_in_the_cooldown_then_a_replica_takes_over_without_loss() {
        failOver(Setup.semiSync(MARIADB, 3));
        db1.restart(true);
        expectProtectionBy(db1);
        db2.setTruncatesAtRecovery(true);
        sim.run(4_000);
        db2.write();
        last.replicate();

        db2.restart(true);

        List<SimServer.Transaction> truncated = last.missingOn(db2);
        sim.expect("a replica takes over", Liveness.FAILOVER_MILLIS, () -> sim.master() != db2 && liveness.isServed());
        assertThat(truncated).isNotEmpty().allMatch(sim.master()::has);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_has_transactions_that_a_failover_lost_then_it_is_errant_and_blocks_no_failover(String version) {
        start(Setup.semiSync(version, 4).timing(1_400, 0));
        Runnable heal = sim.network.isolateDataCentre(0);
        sim.run(8_000);
        db1.powerOff();
        heliograph("failover orders --force --candidate " + db2.address());
        expectMaster(db2);
        expectCompletion();
        last.changeSource(db2);
        last.startReplication();
        heal.run();
        sim.operator.prefer(last);
        sim.expect(
                "db4 is errant",
                15_000,
                () -> stateOf(last).isDiverged() && !stateOf(last).isInSemiSyncSet());
        sim.operator.pause(null, 3_000);
        last.setWritable();
        sim.expectAlways("db4 stays errant", 2_500, () -> stateOf(last).isDiverged());
        last.beginReadOnly();
        sim.run(3_000);
        assertThat(ready().candidates()).containsExactly(sim.db(3).address());

        db2.kill();

        expectMaster(sim.db(3));
    }

    @Test
    void when_a_demoted_mariadb_master_has_applied_nothing_and_its_successor_dies_then_it_is_not_errant() {
        start(Setup.asynchronous(MARIADB, 2));
        db1.setApplierBlocked(true);
        heliograph("switchover orders");
        expectMaster(db2);
        expectCompletion();

        db2.kill();

        expectPhase(Reparent.Phase.DEMOTING);
        db1.setApplierBlocked(false);
        expectMaster(db1);
    }

    // ---- purged binary logs

    /** Ends with transactions in the relay log of the last server that db2 has purged. */
    private void purgeAheadOfLast(Setup setup) {
        start(setup);
        sim.operator.prefer(db2);
        last.stopApplier();
        sim.run(3_000);
        db2.purgeBinaryLogs();
    }

    private void expectRepointingAfterItsApplierHasStarted() {
        sim.expect("the condition", 10_000, () -> sim.status().has(Condition.PURGED_TRANSACTIONS));
        sim.log.elect(sim.nodes.get(1));
        sim.expectAlways("the relay log is kept", 30_000, () -> last.source() == db1 && last.hasRelayLog());
        last.startApplier();
        sim.expect("it replicates from db2", 10_000, () -> last.replicatesFrom(db2));
        sim.expect("the condition has ended", 3_000, () -> !sim.status().has(Condition.PURGED_TRANSACTIONS));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void
            when_the_candidate_has_purged_what_a_replica_needs_then_a_switchover_says_so_and_leaves_it_below_the_old_master(
                    String version) {
        purgeAheadOfLast(Setup.semiSync(version, 3));
        assertThat(sim.operator.run("heliograph switchover orders")).isFalse();
        assertThat(sim.operator.refusal).extracting(Blocker::kind).containsExactly(Blocker.Kind.PURGED_TRANSACTIONS);

        heliograph("switchover orders --ignore purged-transactions");

        expectMaster(db2);
        expectCompletion();
        assertThat(steps(Step.Type.COMPLETED)).endsWith("has purged: db3:3306");
        expectRepointingAfterItsApplierHasStarted();
    }

    @Test
    void
            when_a_failover_promotes_a_server_that_has_purged_what_a_delayed_replica_needs_then_that_keeps_its_relay_log() {
        Setup setup = Setup.semiSync(MARIADB, 4).delayed(4);
        start(setup);
        sim.operator.prefer(db2);
        last.setDelay(40_000);
        db2.purgeBinaryLogs();
        sim.run(2_000);

        db1.kill();

        expectMaster(db2);
        sim.expectAlways("the relay log is kept", 20_000, () -> last.source() == db1 && last.hasRelayLog());
        assertThat(sim.status().has(Condition.PURGED_TRANSACTIONS)).isTrue();
        sim.expect("it replicates from db2", 30_000, () -> last.replicatesFrom(db2));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_only_donor_has_purged_what_the_candidate_needs_or_may_have_then_the_failover_is_blocked(
            boolean isListed) {
        start(Setup.semiSync(MARIADB, 3).noPromote(3));
        db2.setReceiveLag(3_000);
        sim.run(4_000);
        last.purgeBinaryLogs();
        last.setListsBinaryLogs(isListed);

        db1.kill();

        sim.expectAlways("db2 keeps its source", 20_000, () -> db2.source() == db1);
        assertThat(lastResort()).endsWith("--force");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_stopped_replica_stays_below_the_old_master_and_is_started_then_it_acknowledges_nothing(String version) {
        start(Setup.semiSync(version, 3));
        last.stopReplication();
        sim.run(2_000);
        db2.purgeBinaryLogs();
        Runnable heal = isolateMasterWithApplication();
        expectMaster(db2);
        expectCompletion();
        assertThat(last.source()).isSameAs(db1);

        sim.network.cut(List.of(0, 1, 2), List.of(Network.host(db1)));
        heal.run();
        last.startReplication();

        sim.expectAlways("db3 sends no ACKs", 10_000, () -> !last.isAcknowledging());
    }

    @Test
    void when_the_acks_of_a_stopped_replica_cannot_be_turned_off_then_the_failover_does_not_wait() {
        start(Setup.semiSync(MARIADB, 3));
        last.stopReplication();
        sim.run(2_000);
        sim.interference =
                (server, statement) -> server == last ? Simulation.Interference.ERROR : Simulation.Interference.NONE;

        db1.kill();

        sim.expect("db2 is published", 10_000, () -> sim.master() == db2);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_misses_a_switchover_and_the_way_back_then_the_status_says_that_its_master_has_purged_too_much(
            String version) {
        start(Setup.semiSync(version, 4).rebuild());
        last.kill();
        sim.run(4_000);
        for (SimServer next : List.of(db2, db1)) {
            heliograph("switchover orders --ignore dead-replica --candidate " + next.address());
            expectMaster(next);
            expectCompletion();
        }
        db1.purgeBinaryLogs();
        sim.run(11_000);

        last.restart(true);

        assertThat(awaitText(Condition.PURGED_TRANSACTIONS, 15_000))
                .contains("heliograph rebuild orders " + last.address());
        heliograph("rebuild orders " + last.address());
        sim.expect(
                "the cluster is healthy",
                30_000,
                () -> sim.status().conditions().isEmpty());
    }

    @Test
    void when_the_disk_of_a_new_master_is_full_then_its_scheduled_events_wait_and_the_old_master_rejoins() {
        start(Setup.semiSync(MARIADB, 3).events());
        db1.kill();
        expectPhase(Reparent.Phase.REPOINTING);
        sim.expect("the new master has a write", 5_000, liveness::isServed);
        sim.master().setDiskFull(true);
        sim.run(35_000); // a statement that was sent before the probes saw the full disk has timed out
        assertThat(sim.cluster().roles().master().mustEnableEvents()).isTrue();

        db1.restart(true);

        sim.expect("db1 has rejoined", 20_000, () -> db1.source() == sim.master());
        sim.master().setDiskFull(false);
        sim.expect(
                "the events are enabled",
                15_000,
                () -> !sim.cluster().roles().master().mustEnableEvents());
    }

    @Test
    void when_a_new_leader_cannot_read_the_purged_transactions_then_a_replica_that_needs_them_still_waits() {
        failOver(Setup.semiSync(MARIADB, 3));
        sim.run(15_000);
        db2.purgeBinaryLogs();
        db1.restart(true);
        sim.expect("the condition", 5_000, () -> sim.status().has(Condition.PURGED_TRANSACTIONS));

        db2.setListsBinaryLogs(false);
        sim.log.elect(sim.nodes.get(1));

        sim.expectAlways("db1 has no source", 30_000, () -> db1.source() == null);
    }

    @Test
    void when_only_the_demoted_master_has_its_last_writes_and_its_successor_dies_then_a_failover_needs_force() {
        start(Setup.asynchronous(MYSQL, 3).manual());
        last.setReceiveLag(HOUR);
        sim.run(2_000);
        sim.interference = (server, statement) -> server == db1 && statement.equals("kill clients")
                ? Simulation.Interference.ERROR
                : Simulation.Interference.NONE;
        heliograph("switchover orders --candidate db2:3306");
        expectCompletion();
        db2.kill();
        sim.run(2_000);

        assertThat(sim.operator.run("heliograph failover orders")).isFalse();
        assertThat(sim.operator.refusal).extracting(Blocker::server).contains(db1.address());
    }

    @Test
    void when_the_old_master_returns_after_the_binary_logs_have_expired_then_the_status_asks_for_a_rebuild() {
        failOver(Setup.semiSync(MYSQL, 3));
        sim.run(15_000);
        db2.purgeBinaryLogs();

        db1.restart(true);

        sim.expect("the condition", 5_000, () -> sim.status().has(Condition.PURGED_TRANSACTIONS));
        assertThat(stateOf(db1).isInSemiSyncSet()).isFalse();
        db1.rebuildFrom(db2);
        expectProtectionBy(db1);
    }

    // ---- what is the operator's

    @Test
    void when_a_detached_replica_is_down_during_a_failover_then_it_is_not_attached_on_its_return() {
        start(Setup.semiSync(MYSQL, 4));
        sim.operator.prefer(db2);
        last.changeSource(null);
        last.kill();
        sim.run(5_000);
        db1.kill();
        expectMaster(db2);
        expectCompletion();

        last.restart(true);

        sim.expectAlways("db4 has no source", 15_000, () -> last.source() == null);
        heliograph("rejoin orders db4:3306");
        expectProtectionBy(last);
    }

    @Test
    void when_a_master_that_was_replaced_by_hand_has_errant_transactions_then_the_next_failover_needs_no_force() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        db1.write();
        db1.kill();
        sim.operator.promoteByHand(db2, true);
        heliograph("publish orders db2:3306");
        db1.restart(true);
        sim.run(5_000);
        db2.kill();
        sim.run(2_000);

        heliograph("failover orders");

        expectMaster(last);
    }

    @Test
    void when_the_operator_turns_semi_sync_off_and_no_replica_is_left_then_the_status_is_critical() {
        start(Setup.semiSync(MYSQL, 3));
        db2.kill();
        last.kill();

        assertThat(sim.operator.run("mysql -h db1 -P 3306 -e 'set global rpl_semi_sync_source_enabled = 0'"))
                .isTrue();

        sim.expect("the condition", 5_000, () -> sim.status().has(Condition.COMMITTING_ALONE));
    }

    @Test
    void when_a_replica_that_was_declared_stopped_sends_acks_again_then_the_cluster_is_not_protected() {
        start(Setup.semiSync(MYSQL, 3));
        last.configureSemiSync(SimServers.DAY_MILLIS, true);
        sim.network.cut(
                List.of(Network.host(last)),
                sim.nodes.stream().map(Network::host).toList());
        heliograph("unsafe declare-stopped orders db3:3306");
        sim.expect("db3 has left the set", 8_000, () -> !stateOf(last).isInSemiSyncSet());
        sim.run(3_000);

        last.restart(true);

        sim.expect("it is not protected", 8_000, () -> !sim.cluster().roles().isProtected());
    }

    @Test
    void when_a_group_is_restored_then_a_pending_rejoin_waits_until_the_operator_resumes() {
        failOver(Setup.semiSync(MYSQL, 3));
        sim.operator.restore(sim.log.backup());
        db1.rebuildFrom(db2);

        sim.expectAlways("db1 has no source", 10_000, () -> db1.source() == null);

        heliograph("resume");
        expectProtectionBy(db1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "pause", "maintenance"})
    void when_the_operator_stops_replication_after_a_failover_then_it_stays_stopped(String restriction) {
        failOver(Setup.semiSync(MYSQL, 4));
        if (!restriction.equals("nothing")) {
            sim.operator.pause(restriction.equals("pause") ? null : last, HOUR);
            sim.run(3_000);
        }

        last.stopReplication();

        sim.expectAlways("db4 is stopped", 10_000, () -> !last.isReceiverStarted() && !last.isApplying());
        db1.rebuildFrom(db2);
        sim.log.elect(sim.nodes.get(1));
        sim.expectAlways("db4 is stopped", 10_000, () -> !last.isReceiverStarted() && !last.isApplying());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_operator_has_stopped_one_thread_then_a_switchover_starts_only_the_other_one(boolean isReceiver) {
        start(Setup.asynchronous(MYSQL, 3));
        if (isReceiver) {
            last.stopReceiver();
        } else {
            last.stopApplier();
        }

        heliograph("switchover orders --candidate db2:3306");

        expectCompletion();
        assertThat(last.source()).isSameAs(db2);
        assertThat(List.of(last.isReceiverStarted(), last.isApplying())).containsExactly(!isReceiver, isReceiver);
    }

    @Test
    void when_the_operator_has_detached_a_replica_then_a_failover_does_not_attach_it() {
        start(Setup.semiSync(MYSQL, 4));
        sim.operator.prefer(db2);
        last.changeSource(null);
        sim.run(3_000);

        db1.kill();

        expectMaster(db2);
        sim.expectAlways("db4 has no source", 15_000, () -> last.source() == null);
    }

    @Test
    void when_a_replica_is_made_writable_then_it_is_read_only_again_after_its_maintenance() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.pause(last, 10_000);

        last.setWritable();

        sim.expectAlways("db3 is writable", 9_000, last::isWritable);
        sim.expect("db3 is read-only", 3_000, () -> !last.isWritable());
    }

    @Test
    void when_a_group_is_restored_then_the_leader_changes_no_server_until_the_operator_resumes() {
        failOver(Setup.semiSync(MYSQL, 3));
        sim.operator.restore(sim.log.backup());
        last.restart(true);

        sim.expectAlways("db3 sends no ACKs", 10_000, () -> !last.isAcknowledging());
        assertThat(sim.cluster().roles().isProtected()).isFalse();
        heliograph("resume");
        expectProtectionBy(last);
    }

    @Test
    void when_a_mariadb_replica_runs_a_scheduled_event_then_it_is_disabled_after_the_maintenance() {
        Setup setup = Setup.semiSync(MARIADB, 4);
        setup.hasEvents = true;
        failOver(setup);
        sim.operator.pause(last, HOUR);
        last.alterEvent("shop.purge", true, true);
        sim.expectAlways(
                "the event stays enabled", 70_000, () -> !last.enabledEvents().isEmpty());

        sim.operator.pause(last, 0);

        sim.expect("the event is disabled", 5_000, () -> last.enabledEvents().isEmpty());
        assertThat(db2.enabledEvents()).containsExactly("shop.purge");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_receiver_would_wait_a_minute_to_reconnect_then_its_retry_interval_is_shortened(String version) {
        start(Setup.asynchronous(version, 3));
        Runnable heal = cutFromMaster(last);
        last.setConnectRetry(60_000);
        last.reconnect();
        sim.run(12_000);

        heal.run();

        sim.expect("it reconnects", 5_000, () -> last.replicatesFrom(db1));
    }

    @Test
    void when_a_failover_stops_a_replica_that_has_returned_meanwhile_then_the_log_lists_its_receiver_first() {
        start(Setup.asynchronous(MYSQL, 3).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.FAILS));
        last.kill();
        sim.run(12_000);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        last.restart(true);
        sim.run(2_000);
        interfereOnce(last, "stop replica io_thread", Simulation.Interference.late(8_000));

        db1.restart(true);

        sim.expect("the late statement arrives", 12_000, () -> !last.isReceiverStarted());
        sim.expect("the receiver runs again", 5_000, () -> last.replicatesFrom(db1));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void when_a_pause_is_committed_during_a_barrier_then_the_leader_changes_no_setting(int barrier) {
        start(Setup.asynchronous(MYSQL, 3));
        int[] barriers = {0};
        sim.effectListener = (node, effect) -> {
            if (effect instanceof Effect.Start start
                    && start.call() instanceof Call.Barrier
                    && ++barriers[0] == barrier) {
                sim.after(0, () -> sim.operator.pause(null, HOUR));
            }
        };

        last.setWritable();

        sim.expectAlways("the replica stays writable", 12_000, last::isWritable);
    }

    @Test
    void when_the_log_lacks_the_process_of_a_replaced_master_then_it_is_fenced_even_without_a_writable_master() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        db1.freeze();
        sim.run(8_000);
        heliograph("unsafe accept-data orders " + db1.address());
        heliograph("failover orders --candidate " + db2.address());
        expectMaster(db2);
        expectCompletion();
        assertThat(sim.cluster().roles().of(db1.address()).runId()).isEmpty();
        db2.kill();

        db1.thaw();

        sim.expect("db1 is fenced", Safety.FENCE_MILLIS, () -> !db1.isWritable());
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_returns_while_a_candidate_fetches_from_a_donor_then_the_candidate_returns_to_the_master(
            String version) {
        start(Setup.asynchronous(version, 3));
        sim.operator.pause(last, HOUR);
        db2.setReceiveLag(1_000);
        sim.run(3_000);
        db1.kill();
        sim.expect("db2 fetches from db3", Liveness.FAILOVER_MILLIS, () -> db2.source() == last);

        db1.restart(true);

        expectMaster(db1);
        expectCompletion();
        assertThat(db2.source()).isSameAs(db1);
    }

    @Test
    void when_a_restored_mysql_server_lacks_its_own_transactions_then_rejoin_refuses_it() {
        start(Setup.semiSync(MYSQL, 3));
        SimServer.Backup backup = db1.backUp();
        sim.run(1_000);
        heliograph("switchover orders --candidate db2:3306");
        expectCompletion();
        sim.run(5_000);

        db1.restore(backup);
        db1.changeSource(null);
        sim.run(3_000);
        sim.operator.run("heliograph unsafe accept-data orders db1:3306");
        sim.run(1_000);

        assertThat(sim.operator.run("heliograph rejoin orders db1:3306")).isFalse();
        assertThat(sim.operator.refusal).extracting(Blocker::kind).containsExactly(Blocker.Kind.ERRANT_TRANSACTIONS);
    }

    @Test
    void when_the_published_master_loses_transactions_before_it_is_made_writable_then_it_stays_read_only() {
        start(Setup.semiSync(MARIADB, 3));
        SimServer.Backup older = db1.backUp();
        sim.run(2_000);
        db1.kill();
        db1.restart(true);
        sim.expect(
                "db1 is to stay the master",
                15_000,
                () -> sim.cluster().isReparenting() && !sim.cluster().isDemoting());

        db1.restore(older);

        sim.expectAlways("db1 reuses no GTID", 20_000, () -> !db1.isWritable());
        assertThat(sim.operator.follow(sim.status())).isTrue();
        sim.expect("a replica takes over", 15_000, () -> sim.master() != db1 && liveness.isServed());
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_is_down_for_longer_than_the_binary_logs_last_then_the_status_offers_a_rebuild(String version) {
        start(Setup.semiSync(version, 4).rebuild());
        last.kill();
        sim.run(4_000);
        db1.purgeBinaryLogs();

        last.restart(true);

        assertThat(awaitText(Condition.REPLICATION_STOPPED, 15_000))
                .contains("heliograph rebuild orders " + last.address());
        heliograph("rebuild orders " + last.address());
        sim.expect(
                "the cluster is healthy",
                30_000,
                () -> sim.status().conditions().isEmpty());
    }
}
