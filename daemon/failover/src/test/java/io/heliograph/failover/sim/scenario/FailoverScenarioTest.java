package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.reparent.Attempt;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Automatic, manual and forced failovers. */
@Tag("ci")
@Tag("simulation")
class FailoverScenarioTest extends Scenario {

    // ---- timing

    @ParameterizedTest
    @CsvSource({"true,true,2600", "false,true,3800", "true,false,8000", "false,false,9000"})
    void when_the_master_fails_then_a_replica_is_writable_in_the_documented_time(
            boolean isSemiSync, boolean isKilled, long millis) {
        start(isSemiSync ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MARIADB, 3));
        SimServer candidate = sim.servers.get(ready().candidate());
        if (isKilled) {
            db1.kill();
        } else {
            db1.freeze();
        }

        sim.expect("the candidate is writable", millis, candidate::isWritable);
    }

    @Test
    void when_the_master_hangs_for_a_moment_then_it_stays() {
        start(Setup.semiSync(MARIADB, 3));
        db1.freeze();
        sim.after(2_900, db1::thaw);
        sim.expectAlways("nothing starts", 15_000, () -> sim.cluster().reparentOrNull() == null);
    }

    @Test
    void when_no_node_reaches_the_master_but_the_replicas_do_then_it_stays() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.network.cut(List.of(Network.host(db1)), List.of(0, 1, 2));

        sim.expectAlways("nothing starts", 30_000, () -> sim.cluster().reparentOrNull() == null);
        assertThat(sim.status().condition()).isEqualTo(Condition.UNREACHABLE_MASTER);
    }

    // ---- the choice

    @Test
    void when_one_replica_has_received_more_then_it_is_promoted_although_another_one_is_preferred() {
        start(Setup.semiSync(MARIADB, 3));
        sim.operator.prefer(db2);
        db2.setReceiveLag(1_000);
        last.setApplierBlocked(true);
        sim.run(500);
        db1.kill();
        sim.after(4_000, () -> last.setApplierBlocked(false));

        expectMaster(last);
        assertThat(steps(Step.Type.CANDIDATE_CHOSEN)).contains("received the most");
    }

    @Test
    void when_two_replicas_have_received_everything_then_the_one_that_has_applied_it_is_promoted() {
        start(Setup.semiSync(MARIADB, 3));
        db2.setApplierBlocked(true);
        sim.run(500);
        db1.kill();

        expectMaster(last);
    }

    @Test
    void when_only_a_no_promote_replica_has_an_acknowledged_write_then_the_candidate_fetches_it_first() {
        start(Setup.semiSync(MARIADB, 3).noPromote(3));
        cutFromMaster(db2);
        sim.run(500);
        db1.kill();

        expectMaster(db2);
        assertThat(sim.safety.lostWrites()).isZero();
        assertThat(last.source()).isSameAs(db2);
    }

    @Test
    void when_a_candidate_has_everything_then_the_failover_does_not_wait_for_a_replica_of_the_backup_server() {
        start(Setup.asynchronous(MYSQL, 4).noPromote(2).below(3, 2).manual());
        sim.network.cut(Network.host(sim.db(3)), Network.host(db2));
        sim.run(500);
        db1.kill();
        sim.run(500);
        heliograph("failover orders");

        expectMaster(last, 2_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_replica_has_a_newer_version_then_the_other_one_is_promoted_even_if_it_has_less(boolean isSemiSync) {
        start((isSemiSync ? Setup.semiSync(MYSQL, 3) : Setup.asynchronous(MYSQL, 3)).version(2, SimServer.NEWER_MYSQL));
        sim.operator.prefer(db2);
        sim.run(1_000);
        assertThat(ready().candidate()).isEqualTo(last.address());
        last.setReceiveLag(400);
        sim.run(1_000);
        db1.kill();

        expectMaster(last);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_replica_with_the_older_version_cannot_catch_up_then_the_newer_one_is_promoted(boolean isSemiSync) {
        start((isSemiSync ? Setup.semiSync(MYSQL, 3) : Setup.asynchronous(MYSQL, 3)).version(2, SimServer.NEWER_MYSQL));
        last.setDiskFull(true);
        sim.run(10_000);
        db1.kill();

        expectMaster(db2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_applier_of_the_older_version_is_blocked_then_the_newer_one_is_promoted_as_announced(
            boolean isSemiSync) {
        start((isSemiSync ? Setup.semiSync(MYSQL, 3) : Setup.asynchronous(MYSQL, 3)).version(2, SimServer.NEWER_MYSQL));
        last.setApplierBlocked(true);
        sim.run(14_000);
        assertThat(ready().candidate()).isEqualTo(db2.address());

        db1.kill();
        expectMaster(db2);
    }

    @Test
    void when_all_replicas_have_a_newer_version_then_one_of_them_is_promoted() {
        start(Setup.semiSync(MYSQL, 3).version(2, SimServer.NEWER_MYSQL).version(3, SimServer.NEWER_MYSQL));
        db1.kill();

        expectFailover();
    }

    @Test
    void when_the_only_mysql_replica_was_once_the_master_then_it_is_promoted() {
        start(Setup.asynchronous(MYSQL, 2));
        heliograph("switchover orders");
        expectMaster(db2);
        expectCompletion();
        db2.kill();

        expectMaster(db1);
    }

    // ---- semi-sync

    @Test
    void when_the_replica_with_the_only_copy_of_a_write_restarts_then_no_automatic_failover_loses_it() {
        start(Setup.semiSync(MARIADB, 3));
        db2.setReceiveLag(HOUR);
        last.setApplierBlocked(true);
        sim.run(1_000);
        db1.kill();
        last.restart(false);

        expectNoPromotion(20_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.RESTARTED);
        db1.restart(true);
        db2.setReceiveLag(0);
        expectMaster(db1);
    }

    @Test
    void when_that_replica_restarts_during_the_failover_then_the_failover_waits() {
        start(Setup.semiSync(MARIADB, 3));
        db2.setReceiveLag(HOUR);
        last.setApplierBlocked(true);
        sim.run(1_000);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        last.restart(false);

        expectNoPromotion(20_000);
        assertThat(steps(Step.Type.BLOCKED)).contains("was restarted");
    }

    @Test
    void when_that_replica_vanishes_during_the_failover_then_the_failover_waits() {
        start(Setup.semiSync(MYSQL, 3));
        db2.setReceiveLag(HOUR);
        sim.run(1_000);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        last.freeze();

        expectNoPromotion(20_000);
        last.thaw();
        db2.setReceiveLag(0);
        expectMaster(last);
    }

    @Test
    void when_that_replica_restarts_and_receives_nothing_from_the_live_master_then_it_does_not_count() {
        start(Setup.semiSync(MARIADB, 3));
        db2.setReceiveLag(HOUR);
        last.setApplierBlocked(true);
        sim.run(1_000);
        last.setReceiveLag(HOUR);
        last.restart(false);
        sim.run(4_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.RESTARTED);

        db1.kill();
        expectNoPromotion(10_000);
    }

    @Test
    void when_a_replica_has_restarted_and_caught_up_then_it_sends_acks_and_counts_again() {
        start(Setup.semiSync(MARIADB, 3));
        last.restart(false);
        sim.run(4_000);
        assertThat(last.isAcknowledging()).isTrue();
        db1.kill();

        expectFailover();
    }

    /**
     * The partition ends just after the failover has begun, so that only the stopped receivers keep the old master from
     * committing.
     */
    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_replicas_reach_the_old_master_again_during_the_failover_then_it_acknowledges_nothing(String version) {
        start(Setup.semiSync(version, 3));
        sim.servers.all().forEach(server -> server.setConnectRetry(20));
        sim.network.cut(List.of(Network.host(db1)), List.of(0, 1, 2));
        List<Runnable> cuts = List.of(cutFromMaster(db2), cutFromMaster(last));
        sim.interference = (server, statement) ->
                server == last ? Simulation.Interference.late(300) : Simulation.Interference.NONE;
        expectPhase(Reparent.Phase.PROMOTING);
        cuts.forEach(Runnable::run);

        sim.expect("a replica is promoted", 5_000, () -> sim.master().isWritable());
        sim.run(5_000);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_too_few_replicas_confirm_that_the_master_is_dead_then_no_failover_begins() {
        start(Setup.semiSync(MARIADB, 3));
        sim.servers.all().forEach(SimServer::freeze);
        sim.expectAlways("nothing starts", 20_000, () -> sim.cluster().reparentOrNull() == null);

        db2.thaw();
        last.thaw();
        expectFailover();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_only_other_replica_is_connected_but_has_a_full_disk_then_the_new_master_falls_back(String version) {
        start(Setup.semiSync(version, 3));
        last.setDiskFull(true);
        sim.run(1_000);
        db1.kill();

        expectMaster(db2);

        assertThat(sim.cluster().roles().protection()).isEqualTo(RoleState.Protection.COMMITTING_ALONE);
    }

    @Test
    void when_the_applier_of_a_semi_sync_replica_is_broken_then_readiness_warns_and_the_other_one_is_promoted() {
        start(Setup.semiSync(MARIADB, 3));
        last.setApplierBroken(true);
        sim.run(3_000);
        assertThat(ready().warningMessages())
                .anyMatch(warning -> warning.startsWith("db3:3306 sends ACKs, but cannot"));
        db1.kill();

        expectMaster(db2);
    }

    @Test
    void when_semi_sync_is_disabled_on_the_master_then_the_protection_ends_until_the_leader_has_enabled_it() {
        start(Setup.semiSync(MARIADB, 3));
        sim.operator.run("mysql -h db1 -P 3306 -e 'set global rpl_semi_sync_master_enabled = 0'");
        sim.expect("the protection ends", 3_000, () -> !sim.cluster().roles().isProtected());
        expectProtection(3_000);
        assertThat(db1.waitsForAcks()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_commits_would_not_wait_without_a_connected_replica_then_an_isolated_master_is_not_replaced(
            String version) {
        start(Setup.semiSync(version, 3));
        db1.setWaitsWithoutReplicas(false);
        sim.expect("the protection ends", 3_000, () -> !sim.cluster().roles().isProtected());

        isolateMasterWithApplication();
        sim.expectAlways("db1 stays the master", 20_000, () -> sim.master() == db1);
    }

    @Test
    void when_a_setting_would_slow_the_failover_down_then_readiness_warns_of_it() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(last, HOUR);
        last.setNetTimeout(60);
        sim.run(4_000);

        assertThat(ready().warningMessages()).anyMatch(warning -> warning.startsWith("db3:3306 needs 60 s"));
        assertThat(sim.status().condition()).isNotEqualTo(Condition.NONE);
    }

    @Test
    void when_a_restarted_replica_may_have_lost_a_write_then_only_a_forced_failover_proceeds() {
        start(Setup.semiSync(MARIADB, 3));
        db1.kill();
        last.restart(false);
        sim.run(3_000);

        assertThat(sim.operator.run("heliograph failover orders")).isFalse();
        heliograph("failover orders --force");

        expectFailover();
        assertThat(steps(Step.Type.DATA_LOSS)).containsPattern("at most \\d s of writes are lost");
    }

    @Test
    void when_a_master_has_restarted_since_automatic_failover_was_disabled_then_it_is_still_fenced_later() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.configure(settings -> settings.withPolicy(FailoverPolicy.manual(List.of())));
        db1.restart(true);
        sim.operator.run("mysql -h db1 -P 3306 -e 'set global read_only = 0'");
        sim.run(4_000);
        db1.freeze();
        sim.run(6_000);
        heliograph("failover orders");
        expectMaster(db2);
        db2.kill();

        db1.thaw();
        sim.expect("db1 is fenced", 5_000, () -> !db1.isWritable());
    }

    @Test
    void when_the_required_acks_are_lowered_then_the_protection_ends_until_the_leader_has_raised_them() {
        start(Setup.semiSync(MYSQL, 4).requiredAcks(2));

        db1.setRequiredAcks(1);

        sim.expect("the protection ends", 3_000, () -> !sim.cluster().roles().isProtected());
        expectProtection(3_000);
        assertThat(db1.status().requiredAcks()).isEqualTo(2);
    }

    // ---- asynchronous replication

    @Test
    void when_the_maximum_data_loss_would_be_exceeded_then_readiness_says_so_beforehand_and_no_failover_begins() {
        start(Setup.asynchronous(MARIADB, 3));
        db2.setDiskFull(true);
        last.setReceiveLag(HOUR);
        sim.run(8_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.POSSIBLE_DATA_LOSS);

        db1.kill();
        sim.expectAlways("nothing starts", 20_000, () -> sim.cluster().reparentOrNull() == null);
        assertThat(blocker().message())
                .containsPattern("lacks at least [78]\\d transactions, up to the last (8|9|10) s");
    }

    @Test
    void when_the_only_replica_within_the_limit_dies_during_the_failover_then_the_other_one_is_not_promoted() {
        start(Setup.asynchronous(MYSQL, 3));
        db2.setReceiveLag(HOUR);
        sim.run(10_000);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        last.kill();

        expectNoPromotion(20_000);
        assertThat(steps(Step.Type.BLOCKED)).contains("the maximum data loss is 5 s");
    }

    /** Its proxies would still lead applications to the old master. */
    @Test
    void when_a_store_still_names_a_dead_master_then_the_promotion_waits_for_it_and_for_the_proxies() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.nodes.get(1).isStoreDown = true;
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        expectNoPromotion(1_500);

        sim.nodes.get(1).isStoreDown = false;
        expectNoPromotion(1_000);
        expectFailover();
    }

    @Test
    void when_only_a_follower_reaches_the_old_master_again_then_it_fences_it_before_the_promotion() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.network.cut(List.of(Network.host(db1)), List.of(0, 2, Network.host(db2), Network.host(last)));
        Runnable heal = sim.network.cut(Network.host(db1), 1);
        expectPhase(Reparent.Phase.DEMOTING);
        heal.run();

        expectPhase(Reparent.Phase.PROMOTING);
        assertThat(db1.isWritable()).isFalse();
    }

    @Test
    void when_a_semi_sync_master_freezes_then_its_silence_counts_towards_the_failover_delay() {
        start(Setup.semiSync(MYSQL, 3));
        sim.run(45_000);

        db1.freeze();

        sim.expect("a replica is promoted", 5_300, () -> db2.isWritable() || last.isWritable());
    }

    @Test
    void when_the_replicas_reconnect_to_a_master_that_the_nodes_lost_long_ago_then_there_is_no_failover() {
        start(Setup.semiSync(MYSQL, 3));
        sim.applications.isIdle = true;
        sim.network.cut(List.of(Network.host(db1)), List.of(0, 1, 2));
        sim.run(20_000);

        List.of(db2, last).forEach(SimServer::stopReplication);
        sim.run(1_300);
        List.of(db2, last).forEach(SimServer::startReplication);

        sim.expectAlways("no failover begins", 10_000, () -> !sim.cluster().isReparenting());
    }

    @Test
    void when_an_isolated_master_keeps_writing_then_readiness_has_warned_and_the_loss_is_reported() {
        start(Setup.asynchronous(MYSQL, 3).undeclaredNodes());
        assertThat(ready().warningMessages()).anyMatch(warning -> warning.contains("not fenced"));
        Runnable heal = isolateMasterWithApplication();
        sim.expect("a replica is promoted", 15_000, () -> sim.writable().size() == 2);
        assertThat(stepTypes()).contains(Step.Type.DATA_LOSS);

        heal.run();
        sim.expect("db1 cannot rejoin", 5_000, () -> stateOf(db1).isDiverged());
        assertThat(db1.isWritable()).isFalse();
    }

    @Test
    void when_a_rebuilt_master_stops_replicating_then_it_is_not_said_to_have_errant_transactions() {
        start(Setup.asynchronous(MYSQL, 3));
        Runnable heal = isolateMasterWithApplication();
        sim.expect("a replica is promoted", 15_000, () -> sim.writable().size() == 2);
        heal.run();
        sim.expect("db1 cannot rejoin", 5_000, () -> sim.status().has(Condition.ERRANT_TRANSACTIONS));
        sim.operator.repairServers();
        heliograph("acknowledge orders");
        sim.expect("all is well", 20_000, () -> sim.status().condition() == Condition.NONE);

        db1.stopReplication();

        sim.expect("a condition", 10_000, () -> sim.status().condition() != Condition.NONE);
        assertThat(sim.status().condition()).isEqualTo(Condition.REPLICATION_STOPPED);
    }

    @Test
    void when_the_old_master_returns_between_the_publication_and_the_promotion_then_it_is_fenced_first() {
        start(Setup.asynchronous(MYSQL, 3));
        db1.freeze();
        expectPhase(Reparent.Phase.PROMOTING);
        sim.leader().kill();
        db1.thaw();
        interfereOnce(db1, "set read_only", Simulation.Interference.late(500));

        sim.expect("a replica is promoted", 10_000, () -> sim.master().isWritable());
        assertThat(db1.isWritable()).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"DEMOTING", "PROMOTING"})
    void when_the_operator_promotes_a_replica_by_hand_during_a_failover_then_no_other_one_becomes_writable(
            Reparent.Phase phase) {
        start(Setup.asynchronous(MYSQL, 3));
        db1.kill();
        expectPhase(phase);
        sim.leader().kill();
        sim.operator.promoteByHand(last, false);

        sim.expectAlways("only db3 is writable", 15_000, () -> sim.writable().equals(List.of(last)));
        assertThat(sim.master()).isIn(last, phase == Reparent.Phase.DEMOTING ? db1 : db2);
        liveness.checkRecovery(() -> {});
        assertThat(sim.writable()).containsExactly(last);
    }

    // ---- the hook

    @Test
    void when_the_hook_fails_then_it_blocks_the_failover_and_the_shown_command_does_not_wait_for_it() {
        start(Setup.asynchronous(MARIADB, 3).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.FAILS));
        db1.kill();
        sim.expectAlways("the keys name db1", 20_000, () -> db1.address().equals(sim.applications.published(1)));
        assertThat(sim.status().message()).contains(SimHooks.ERROR);

        runShownCommand();
        expectFailover();
    }

    @Test
    void when_fencing_the_returned_master_takes_several_rounds_then_the_promotion_waits_for_it() {
        start(Setup.asynchronous(MYSQL, 3));
        db1.freeze();
        expectPhase(Reparent.Phase.PROMOTING);
        sim.leader().kill();
        db1.thaw();
        interfereOnce(db1, "set read_only", Simulation.Interference.late(2_500));

        sim.expect("a replica is promoted", 15_000, () -> sim.master().isWritable());
        assertThat(db1.isWritable()).isFalse();
    }

    @Test
    void when_the_candidate_drains_its_relay_log_for_long_then_the_stores_still_get_their_time_to_blank_the_keys() {
        start(Setup.asynchronous(MYSQL, 2));
        db2.setApplierBlocked(true);
        db1.write();
        sim.run(500);
        sim.nodes.forEach(node -> node.isStoreDown = true);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        sim.expectAlways("the candidate drains", 5_000, () -> sim.cluster().isDemoting());

        db2.setApplierBlocked(false);

        sim.expectAlways(
                "the failover waits for the stores", 2_500, () -> sim.cluster().isDemoting());
        sim.expect("db2 is promoted", 3_000, db2::isWritable);
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 10_300, 10_600, 10_900, 45_000})
    void when_the_master_returns_from_a_reboot_in_maintenance_then_the_hook_does_not_power_it_off(int downMillis) {
        start(Setup.asynchronous(MARIADB, 3).hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS));
        sim.operator.pause(db1, HOUR);
        db1.kill();
        sim.run(downMillis);

        db1.restart(true);

        sim.expect("it accepts writes again", 10_000, db1::isWritable);
    }

    @Test
    void when_the_hook_is_slow_then_a_replica_is_published_only_after_it() {
        start(Setup.asynchronous(MARIADB, 3).hook(Hook.FENCE, SimHooks.Behaviour.SLOW));
        isolateMasterWithApplication();
        sim.expect("a replica is published", 25_000, () -> sim.master() != db1);

        assertThat(db1.state()).isEqualTo(SimServer.State.POWERED_OFF);
        assertThat(steps(Step.Type.HOOK)).contains("fence succeeded");
    }

    // ---- pause and cooldown

    @Test
    void when_a_pause_expires_then_the_failover_begins_at_once() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.pause(null, 70_000); // longer than the nodes keep the positions of a live master
        db1.kill();
        sim.expectAlways("nothing starts", 69_900, () -> sim.cluster().reparentOrNull() == null);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.PAUSED);

        sim.expect("a failover begins", 1_000, () -> sim.cluster().isReparenting());
    }

    /** The leader has not applied the pause yet. */
    @Test
    void when_a_pause_overtakes_the_leaders_decision_then_the_state_machine_rejects_the_failover() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        sim.effectListener = (node, effect) -> {
            if (isCommitOf(Command.BeginReparent.class, effect)) {
                sim.operator.pause(null, HOUR);
            }
        };

        sim.expectAlways("nothing starts", 10_000, () -> sim.cluster().reparentOrNull() == null);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.PAUSED);
    }

    @Test
    void when_a_pause_begins_during_a_failover_then_it_completes_and_the_old_master_is_fenced_when_it_returns() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.freeze();
        expectPhase(Reparent.Phase.DEMOTING);
        sim.operator.pause(null, HOUR);
        expectFailover();

        db1.thaw();
        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    private void startInCooldown() {
        start(Setup.semiSync(MARIADB, 3));
        db1.kill();
        expectMaster(db2);
        db1.rebuildFrom(db2);
        expectCompletion();
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.COOLDOWN);
    }

    @Test
    void when_the_master_restarts_during_the_cooldown_then_it_is_made_writable_again() {
        startInCooldown();
        db2.restart(true);
        expectPhase(Reparent.Phase.REPOINTING);

        expectMaster(db2);
        expectCompletion();
    }

    @Test
    void when_the_master_restarts_and_dies_during_the_cooldown_then_it_is_replaced_only_after_the_shown_command() {
        startInCooldown();
        db2.restart(true);
        expectPhase(Reparent.Phase.DEMOTING);
        db2.kill();
        sim.expectAlways("no replica is promoted", 20_000, () -> sim.master() == db2);

        runShownCommand();
        sim.expect("a replica is promoted", 5_000, () -> sim.master() != db2 && liveness.isServed());
    }

    // ---- the operator's failover

    @Test
    void when_nothing_has_checked_that_the_master_waits_for_acks_then_a_manual_failover_reports_a_possible_loss() {
        Setup setup = Setup.semiSync(MARIADB, 3);
        setup.isAutomatic = false;
        start(setup);
        sim.operator.run("mysql -h db1 -P 3306 -e 'set global rpl_semi_sync_master_enabled = 0'");
        db1.write();
        db1.kill();
        sim.run(1_000);

        heliograph("failover orders");

        expectFailover();
        assertThat(steps(Step.Type.DATA_LOSS)).containsPattern("at most \\d s of writes are lost");
    }

    @Test
    void when_the_operator_forces_a_candidate_then_it_is_promoted_and_the_loss_is_reported() {
        start(Setup.semiSync(MYSQL, 4));
        db2.setReceiveLag(HOUR);
        last.setReceiveLag(HOUR);
        sim.db(3).setApplierBlocked(true);
        sim.operator.pause(null, HOUR);
        sim.run(3_000);
        db1.kill();
        db2.setReceiveLag(0);
        last.setReceiveLag(0);
        sim.run(500);
        heliograph("failover orders --candidate db2:3306 --force");

        expectMaster(db2);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("db2:3306 lacks at least 30 transactions");
    }

    @Test
    void when_the_operator_forces_a_candidate_that_is_behind_then_it_catches_up_from_another_replica_first() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        cutFromMaster(db2);
        sim.run(2_000);
        db1.kill();
        sim.run(500);
        assertThat(sim.operator.run("heliograph failover orders --candidate db2:3306"))
                .isFalse();
        sim.operator.followRefusal();

        expectMaster(db2);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_only_the_old_master_is_left_in_a_forced_failover_then_the_shown_commands_make_it_writable() {
        start(Setup.asynchronous(MYSQL, 2));
        db1.kill();
        heliograph("failover orders --force");
        db2.kill();
        db1.restart(true);

        liveness.checkRecovery(() -> {});
    }

    @Test
    void when_no_replica_had_the_dead_master_as_its_source_then_the_refusal_offers_to_force_the_failover() {
        start(Setup.asynchronous(MYSQL, 3).manual());
        db2.changeSource(null);
        last.changeSource(null);
        db1.kill();

        liveness.checkRecovery(() -> {});
        assertThat(sim.reparent().kind()).isEqualTo(Reparent.Kind.FORCED_FAILOVER);
    }

    @Test
    void when_the_only_replica_is_errant_then_the_refusal_offers_to_force_it() {
        start(Setup.asynchronous(MYSQL, 2).manual());
        db2.writeAsAdmin(transaction -> {});
        db1.kill();

        liveness.checkRecovery(() -> {});
        assertThat(sim.master()).isSameAs(db2);
    }

    @Test
    void when_commits_on_the_master_hang_then_the_shown_command_fences_it_and_promotes_a_replica() {
        start(Setup.semiSync(MARIADB, 3));
        db1.setDiskFull(true);
        sim.expect("that is shown", 10_000, () -> sim.status().condition() == Condition.WRITES_BLOCKED);
        runShownCommand();

        sim.expect(
                "a replica is promoted",
                30_000,
                () -> sim.master() != db1 && sim.master().isWritable());
    }

    @Test
    void when_commits_on_the_master_hang_and_another_server_is_writable_then_the_shown_commands_restore_writes() {
        start(Setup.asynchronous(MYSQL, 3));
        db1.setDiskFull(true);
        sim.operator.promoteByHand(last, false);
        sim.run(8_000);

        assertThat(sim.operator.follow(sim.status())).isTrue();

        sim.expect("one replica serves the applications", 20_000, () -> sim.master() != db1 && liveness.isServed());
    }

    @Test
    void when_a_hung_master_stops_responding_during_its_failover_then_no_replica_is_published_before_the_timeout() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        db1.setDiskFull(true);
        sim.expect("that is shown", 10_000, () -> sim.status().condition() == Condition.WRITES_BLOCKED);
        runShownCommand();
        db1.freeze();

        expectNoPromotion(Attempt.TIMEOUT.toMillis() - 100);
        expectPhase(Reparent.Phase.PROMOTING);
    }

    // ---- the old master, and other servers

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_old_master_returns_with_waiting_commits_then_no_client_is_told_that_they_succeeded(String version) {
        start(Setup.semiSync(version, 3));
        sim.distanceMillis[db1.index()] = 40;
        Runnable heal = isolateMasterWithApplication();
        sim.expect("a replica is promoted", 15_000, () -> sim.writable().size() == 2);
        assertThat(db1.waitingCommits()).isPositive();

        heal.run();
        sim.expect("db1 is fenced", 5_000, () -> !db1.isWritable());
        assertThat(sim.safety.lostWrites()).isZero();
    }

    /** The disk of db1 loses flushed commits. The stores still name db1, so new writes reuse their GTIDs. */
    private void restartWritableDuringFailover(Setup setup, int lostCommits) {
        start(setup);
        sim.run(10_000);
        List.of(db2, last).forEach(replica -> replica.setApplierBlocked(true));
        sim.run(300);
        db1.kill();
        if (!sim.cluster().policy().isAutomatic()) {
            sim.run(3_000);
            heliograph("failover orders");
        }
        sim.expect("the receivers are stopped", 15_000, () -> !db2.isReceiverStarted() && !last.isReceiverStarted());

        db1.truncate(lostCommits);
        db1.restart(true);
        sim.safety.onSemiSyncOffByHand(db1);
        db1.setWritable();
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", true", MYSQL + ", true", MARIADB + ", false", MYSQL + ", false"})
    void when_the_master_restarts_writable_and_lacks_commits_then_new_writes_do_not_let_it_resume(
            String version, boolean isAutomatic) {
        Setup setup = Setup.semiSync(version, 3);
        restartWritableDuringFailover(isAutomatic ? setup : setup.manual(), 100);

        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
        sim.expectAlways("db1 stays read-only", 20_000, () -> !db1.isWritable());

        List.of(db2, last).forEach(replica -> replica.setApplierBlocked(false));
        sim.expect("a replica is published", 15_000, () -> sim.master() != db1);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("lost acknowledged writes is unknown");
        sim.expect("db1 has diverged", 15_000, () -> stateOf(db1).isDiverged());
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_restarts_writable_and_seems_complete_then_its_loss_is_unknown(String version) {
        restartWritableDuringFailover(Setup.semiSync(version, 3), 1);
        db1.write();

        sim.expect("db1 is published again", 5_000, () -> !sim.cluster().isWithdrawn());

        assertThat(sim.master()).isSameAs(db1);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("has restarted writable", "is unknown");
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", true", MYSQL + ", true", MARIADB + ", false", MYSQL + ", false"})
    void when_a_restarted_master_reuses_exactly_the_lost_gtids_then_a_new_leader_still_knows_that_it_has_diverged(
            String version, boolean isAutomatic) {
        Setup setup = Setup.semiSync(version, 3);
        restartWritableDuringFailover(isAutomatic ? setup : setup.manual(), 100);
        sim.expect(
                "the log has the loss",
                3_000,
                () -> sim.cluster().roles().master().lostCommits() != null);

        sim.nodes.forEach(SimNode::restart);
        while (!db1.status()
                .executed()
                .contains(last.status().retrieved().union(db2.status().retrieved()))) {
            assertThat(db1.write()).isTrue();
        }
        db1.beginReadOnly();
        sim.run(5_000);
        sim.operator.pause(null, HOUR);
        List.of(db2, last).forEach(replica -> replica.setApplierBlocked(false));

        sim.expect("a replica is published", 20_000, () -> sim.master() != db1);
        sim.expect("db1 has diverged", 15_000, () -> stateOf(db1).isDiverged());
    }

    /** It was promoted by hand long ago, without resetting its replication. */
    @Test
    void when_the_old_master_returns_writable_with_a_stale_source_then_it_is_fenced() {
        start(Setup.asynchronous(MARIADB, 3).stallTimeout(60_000));
        db1.changeSource(last);
        db1.freeze();
        sim.run(5_000);
        heliograph("failover orders --candidate db2:3306 --force");
        expectMaster(db2);

        db1.thaw();
        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    @Test
    void when_the_old_master_returns_while_the_promotion_has_not_responded_then_it_is_fenced() {
        start(Setup.asynchronous(MARIADB, 3));
        interfereOnce(db2, "set writable", Simulation.Interference.LOST_RESPONSE);
        db1.freeze();
        sim.expect("db2 is writable", 12_000, db2::isWritable);

        db1.thaw();
        sim.expect("db1 is fenced", 5_000, () -> !db1.isWritable());
    }

    @Test
    void when_a_master_returns_after_two_further_switchovers_then_it_is_still_fenced() {
        start(Setup.asynchronous(MYSQL, 4));
        db1.freeze();
        expectMaster(last);
        for (SimServer next : List.of(db2, sim.db(3))) {
            sim.run(2_000);
            heliograph("switchover orders --candidate " + next.address());
            expectMaster(next);
        }

        db1.thaw();
        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_replaced_master_returns_while_its_restarted_successor_is_down_then_it_is_fenced(boolean isSemiSync) {
        start(isSemiSync ? Setup.semiSync(MYSQL, 3) : Setup.asynchronous(MYSQL, 3));
        db1.freeze();
        expectMaster(db2);
        db2.restart(true);
        sim.expect("db2 is writable again", 5_000, db2::isWritable);
        db2.kill();

        db1.thaw();
        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    @Test
    void when_the_operator_promotes_a_fenced_master_by_hand_then_the_next_leader_does_not_fence_it_again() {
        start(Setup.asynchronous(MYSQL, 4));
        last.kill();
        sim.run(4_000);
        db1.freeze();
        expectMaster(db2);
        db1.thaw();
        sim.expect("the log says that db1 is fenced", 3_000, () -> !stateOf(db1).isUnfenced());

        db2.kill();
        sim.operator.promoteByHand(db1, false);
        sim.log.elect(sim.nodes.get(1));

        sim.expectAlways("db1 is writable", 10_000, db1::isWritable);
    }

    @Test
    void when_the_keys_of_the_new_master_were_blank_for_a_while_then_the_old_master_is_still_fenced() {
        Setup setup = Setup.semiSync(MYSQL, 3);
        setup.blankAfter = Duration.ofSeconds(3);
        start(setup);
        db1.freeze();
        expectMaster(db2);
        db2.freeze();
        sim.expect("the keys are blank", 15_000, () -> sim.log.state().isBlank(sim.cluster()));
        db2.thaw();
        sim.expect("the keys are refilled", 5_000, () -> !sim.log.state().isBlank(sim.cluster()));

        db1.thaw();
        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
    }

    /** A dead master is never repaired, and its address belongs to another application now. */
    @Test
    void when_another_server_gets_the_address_of_the_old_master_then_it_is_left_unchanged() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        expectFailover();

        db1.rebuildFrom(new SimServers().add(db1.address(), MARIADB));
        db1.setWritable();
        sim.safety.onOtherServerAt(db1);
        sim.expectAlways("db1 is unchanged", 20_000, () -> db1.isWritable() && db1.source() == null);
    }

    @Test
    void when_the_old_master_is_rebuilt_then_its_errant_transactions_are_no_longer_shown() {
        start(Setup.asynchronous(MYSQL, 3));
        List<Runnable> cuts = List.of(cutFromMaster(db2), cutFromMaster(last));
        sim.run(500);
        db1.kill();
        cuts.forEach(Runnable::run);
        expectFailover();
        db1.restart(true);
        sim.expect("that is shown", 10_000, () -> sim.status().has(Condition.ERRANT_TRANSACTIONS));

        sim.operator.repairServers();
        sim.run(3_000);
        sim.expectAlways("it is not shown", 60_000, () -> !sim.status().has(Condition.ERRANT_TRANSACTIONS));
    }

    @Test
    void when_a_dead_master_does_not_return_then_its_events_still_run_on_the_new_one() {
        start(Setup.semiSync(MARIADB, 3).events());
        db1.kill();
        expectFailover();
        sim.run(3_000);

        assertThat(sim.master().enabledEvents()).containsExactly("shop.purge");
        assertThat(sim.master().disabledEvents()).containsExactly("shop.off");
    }

    @Test
    void when_an_intermediate_master_dies_then_its_replica_is_repointed_to_the_master_but_not_during_a_pause() {
        start(Setup.asynchronous(MARIADB, 4).below(4, 2));
        sim.operator.pause(null, 20_000);
        db2.kill();
        sim.expectAlways("db4 keeps its source", 19_900, () -> last.source() == db2);

        sim.expect("db4 is repointed", 3_000, () -> last.replicatesFrom(db1));
    }

    @Test
    void when_the_master_restarts_and_only_an_errant_semi_sync_replica_has_more_then_it_stays_the_master() {
        start(Setup.semiSync(MYSQL, 3));
        cutFromMaster(db2);
        sim.run(1_000);
        sim.operator.pause(null, 10_000);
        db1.kill();
        sim.operator.promoteByHand(db2, true);
        sim.run(15_000);
        assertThat(stateOf(last).isDiverged() && stateOf(last).isInSemiSyncSet())
                .isTrue();

        db2.restart(true);

        sim.expect("db2 is writable again", 5_000, db2::isWritable);
    }

    @Test
    void when_a_restored_log_knows_only_an_earlier_process_of_the_old_master_then_that_is_still_fenced() {
        start(Setup.asynchronous(MYSQL, 3));
        byte[] backup = sim.log.backup();
        db1.restart(true);
        sim.run(5_000);
        db1.freeze();
        sim.operator.restore(backup);
        sim.run(10_000);
        heliograph("failover orders --force");
        expectFailover();

        sim.master().kill();
        db1.thaw();

        sim.expect("db1 is fenced", 5_000, () -> !db1.isWritable());
    }
}
