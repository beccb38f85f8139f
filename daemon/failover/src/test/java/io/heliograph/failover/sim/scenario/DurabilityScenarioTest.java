package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.topology.KnownServers;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a restarted master may resume. Each scenario begins after a failover, with {@code db1} still dead. */
@Tag("ci")
@Tag("simulation")
class DurabilityScenarioTest extends Scenario {
    private List<SimServer> survivors;

    private void startAfterFailover(Setup setup) {
        startWithDb2AsMaster(setup);
        survivors = List.of(db2, sim.db(3), last);
    }

    private void stopFlushing(SimServer master) {
        master.flushesCommits = false;
        sim.expect(
                "the log knows it", 3_000, () -> !sim.cluster().roles().master().isDurable());
    }

    private void loseCommitsEverywhere() {
        stopFlushing(db2);
        survivors.forEach(SimServer::kill);
        sim.run(3_000);
        survivors.forEach(each -> each.truncate(30));
        survivors.forEach(each -> each.restart(false));
        sim.run(5_000);
    }

    private void expectNoWrites() {
        sim.expectAlways("no server is writable", 20_000, () -> sim.writable().isEmpty());
    }

    private void expectForcedFailoverWithUnknownLoss() {
        heliograph("failover orders --force");
        sim.expect("a replica takes over", 20_000, () -> sim.master() != db2 && liveness.isServed());
        assertThat(sim.safety.lostWrites()).isPositive();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("unknown");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_durable_servers_lose_power_with_the_nodes_then_the_master_resumes_although_a_semi_sync_replica_stays_down(
            String version) {
        startAfterFailover(Setup.semiSync(version, 4));
        survivors.forEach(each -> each.setApplierBlocked(true));
        sim.run(1_000);

        survivors.forEach(SimServer::powerOff);
        sim.nodes.forEach(SimNode::restart);
        last.restart(true);
        expectNoWrites();
        db2.restart(true);

        expectMaster(db2);
        assertThat(sim.safety.lostWrites()).isZero();
        assertThat(stepTypes()).doesNotContain(Step.Type.DATA_LOSS);
    }

    @Test
    void when_all_servers_truncate_at_recovery_then_the_master_does_not_resume_even_after_the_option_is_removed() {
        startAfterFailover(Setup.semiSync(MARIADB, 4));
        sim.expect("every commit is acknowledged", 1_000, () -> db2.waitingCommits() == 0);

        survivors.forEach(each -> each.setTruncatesAtRecovery(true));
        survivors.forEach(each -> each.restart(true));
        expectNoWrites();
        survivors.forEach(each -> each.setTruncatesAtRecovery(false));
        survivors.forEach(each -> each.restart(true));
        expectNoWrites();

        expectForcedFailoverWithUnknownLoss();
    }

    @Test
    void when_a_replaced_master_has_truncated_its_own_transaction_then_it_is_rebuilt_automatically() {
        startAfterFailover(Setup.semiSync(MARIADB, 4).autoRebuild());
        sim.expect("every commit is acknowledged", 1_000, () -> db2.waitingCommits() == 0);
        db2.setTruncatesAtRecovery(true);

        db2.restart(true);

        sim.expect(
                "it is a complete replica",
                60_000,
                () -> sim.master() != db2
                        && db2.replicatesFrom(sim.master())
                        && sim.master().missingOn(db2).isEmpty());
        assertThat(sim.cluster().roles().of(db2.address()).rebuild()).isNotNull();
    }

    @Test
    void when_no_replica_is_left_for_a_master_that_may_have_lost_commits_then_the_status_says_how_to_accept_that() {
        startAfterFailover(Setup.asynchronous(MYSQL, 4));
        stopFlushing(db2);
        survivors.forEach(SimServer::powerOff);
        expectNoWrites();

        db2.restart(true);

        expectNoWrites();
        heliograph("unsafe accept-data orders db2:3306");
        expectNoWrites();
        assertThat(safeCommand()).doesNotContain("read_only");
        assertThat(sim.operator.follow(sim.status())).isTrue();
        expectMaster(db2);
    }

    @Test
    void when_nothing_has_recorded_the_settings_of_a_restarted_master_then_a_manual_failover_reports_an_unknown_loss() {
        start(Setup.asynchronous(MYSQL, 3).manual());
        db1.restart(true);
        sim.run(2_000);

        heliograph("failover orders");

        sim.expect("a replica takes over", 20_000, () -> sim.master() != db1 && liveness.isServed());
        assertThat(steps(Step.Type.DATA_LOSS)).contains("unknown");
    }

    @Test
    void when_a_master_stops_flushing_and_crashes_unseen_then_it_resumes_and_the_loss_is_reported_as_unknown() {
        startAfterFailover(Setup.semiSync(MYSQL, 4));
        sim.nodes.forEach(SimNode::kill);
        survivors.forEach(each -> each.flushesCommits = false);
        sim.run(3_000);

        survivors.forEach(SimServer::powerOff);
        survivors.forEach(each -> each.restart(true));
        sim.nodes.forEach(SimNode::start);

        expectMaster(db2);
        assertThat(sim.safety.lostWrites()).isPositive();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("unknown");
    }

    @Test
    void when_the_master_is_restarted_to_remove_the_truncating_option_then_it_resumes() {
        startAfterFailover(Setup.semiSync(MARIADB, 4));
        db2.setTruncatesAtRecovery(true);
        sim.run(3_000);

        db2.setTruncatesAtRecovery(false);
        db2.restart(true);

        expectMaster(db2);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_crashed_process_did_not_flush_then_new_nodes_do_not_trust_the_settings_of_the_next_one(
            String version) {
        startAfterFailover(Setup.semiSync(version, 4));
        survivors.forEach(each -> each.setApplierBlocked(true));
        stopFlushing(db2);
        sim.run(2_000);
        sim.operator.pause(null, 25_000);

        survivors.forEach(SimServer::powerOff);
        sim.nodes.forEach(SimNode::restart);
        db2.flushesCommits = true;
        survivors.forEach(each -> each.restart(true));

        expectNoWrites();
        assertThat(safeCommand()).isEqualTo("heliograph resume orders");
        expectNoWrites();
        assertThat(sim.status().message())
                .contains("db2:3306 has restarted, and may have lost acknowledged commits", "relay log");
        expectForcedFailoverWithUnknownLoss();
    }

    @Test
    void when_a_master_that_commits_alone_without_flushing_restarts_then_no_replica_replaces_it() {
        startAfterFailover(Setup.semiSync(MYSQL, 4));
        stopFlushing(db2);
        survivors.forEach(SimServer::stopReceiver);
        sim.expect("it commits alone", 15_000, () -> !db2.waitsForAcks());
        sim.run(2_000);

        db2.powerOff();
        db2.restart(true);
        survivors.forEach(SimServer::startReceiver);

        expectNoWrites();
        assertThat(sim.operator.dryRun("heliograph failover orders"))
                .extracting(Blocker::kind)
                .contains(Blocker.Kind.COMMITTING_ALONE);
        expectForcedFailoverWithUnknownLoss();
    }

    @Test
    void when_a_published_master_loses_power_before_its_promotion_without_flushing_then_it_is_not_promoted() {
        startAfterFailover(Setup.semiSync(MYSQL, 4));
        last.flushesCommits = false;
        heliograph("switchover orders --candidate db4:3306");
        expectPhase(Reparent.Phase.PROMOTING);

        last.powerOff();
        last.restart(true);

        expectNoWrites();
        assertThat(sim.status().message()).contains("may have lost acknowledged commits");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_only_the_master_loses_commits_then_a_replica_takes_over_and_the_old_master_needs_a_rebuild(
            String version) {
        startAfterFailover(Setup.semiSync(version, 4).rebuild());
        stopFlushing(db2);

        db2.powerOff();
        db2.flushesCommits = true;
        db2.restart(true);

        sim.expect("a replica takes over", 20_000, () -> sim.master() != db2 && liveness.isServed());
        assertThat(sim.safety.lostWrites()).isZero();
        sim.expectAlways("the old master does not rejoin", 15_000, () -> db2.source() == null);
        assertThat(sim.status().conditions())
                .anyMatch(each -> each.message().matches("db2:3306, the former master, lacks .* of its own.*")
                        && each.remedy().command().equals("heliograph rebuild orders db2:3306"));
        assertThat(sim.operator.run("heliograph rejoin orders db2:3306")).isFalse();

        heliograph("rebuild orders db2:3306");
        sim.expect(
                "it has all data",
                60_000,
                () -> db2.replicatesFrom(sim.master())
                        && sim.master().missingOn(db2).isEmpty());
    }

    /** The servers are back before the switchover takes its master for dead. */
    private void losePowerDuringSwitchover(List<SimServer> servers) {
        heliograph("switchover orders --candidate " + last.address());
        sim.run(3_000);
        servers.forEach(SimServer::powerOff);
        servers.forEach(each -> each.restart(true));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_loses_commits_during_a_switchover_then_no_server_is_promoted(String version) {
        startAfterFailover(Setup.semiSync(version, 4).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SUCCEEDS));
        sim.setup.hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SLOW);
        survivors.forEach(each -> each.flushesCommits = false);
        stopFlushing(db2);
        sim.operator.pause(null, HOUR);

        losePowerDuringSwitchover(survivors);
        sim.nodes.forEach(SimNode::restart);

        expectNoWrites();
        assertThat(steps(Step.Type.ABORTED)).contains("may have lost acknowledged commits");
        expectForcedFailoverWithUnknownLoss();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 8_000})
    void when_a_master_without_automatic_failover_loses_commits_during_a_switchover_then_it_stays_read_only(
            int downMillis) {
        start(Setup.asynchronous(MYSQL, 2).manual().hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SLOW));
        db1.flushesCommits = false;
        db2.flushesCommits = false;

        heliograph("switchover orders");
        sim.run(3_000);
        db1.kill();
        db2.kill();
        sim.run(downMillis);
        for (SimServer each : List.of(db1, db2)) {
            each.truncate(25);
            each.restart(false);
        }

        sim.expectAlways(
                "no server is writable",
                2 * KnownServers.GRACE_MILLIS,
                () -> sim.writable().isEmpty());
        assertThat(sim.status().message()).contains("may have lost acknowledged commits");
    }

    @Test
    void when_a_durable_master_crashes_during_a_switchover_then_the_switchover_completes() {
        start(Setup.semiSync(MYSQL, 3).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SLOW));

        losePowerDuringSwitchover(List.of(db1));

        expectMaster(last, 20_000);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_the_master_restarts_while_an_intermediate_master_is_down_then_it_resumes() {
        start(Setup.asynchronous(MYSQL, 4).below(4, 2));
        db2.kill();
        sim.run(5_500);

        db1.restart(true);

        sim.expect("db1 accepts writes", 8_000, db1::isWritable);
        sim.expect("the orphan is repointed", 20_000, () -> last.source() == db1);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_forced_failover_promotes_a_server_that_lost_transactions_then_its_keys_stay(String version) {
        Setup setup = Setup.semiSync(version, 4);
        setup.blankAfter = Duration.ofSeconds(3);
        startAfterFailover(setup);
        loseCommitsEverywhere();

        expectForcedFailoverWithUnknownLoss();

        sim.expectAlways(
                "the new master is trusted",
                10_000,
                () -> liveness.isServed() && !sim.cluster().isWithdrawn());
        assertThat(sim.status().has(Condition.DATA_CHANGED)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_leader_dies_as_it_publishes_a_server_that_lost_transactions_then_the_next_one_trusts_it(
            String version) {
        startAfterFailover(Setup.semiSync(version, 4));
        loseCommitsEverywhere();
        heliograph("failover orders --force");
        for (int millis = 0; millis < 20_000 && sim.master() == db2; millis++) {
            sim.run(1);
        }

        sim.leader().kill();

        expectMaster(sim.master(), 20_000);
        sim.expectAlways(
                "the new master is trusted",
                10_000,
                () -> liveness.isServed() && !sim.status().has(Condition.DATA_CHANGED));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_replicas_have_long_followed_a_master_that_lost_commits_then_its_measured_loss_is_not_exact(
            String version) {
        startAfterFailover(Setup.semiSync(version, 4));
        stopFlushing(db2);
        survivors.forEach(SimServer::kill);
        sim.run(3_000);
        // db4 keeps commits that db2 has lost, so db2 does not rejoin
        survivors.forEach(each -> each.truncate(each == last ? 10 : 30));
        survivors.forEach(each -> each.restart(false));
        sim.run(2 * KnownServers.GRACE_MILLIS);

        expectForcedFailoverWithUnknownLoss();
        sim.run(5_000);

        assertThat(sim.log.state().history().all())
                .last()
                .satisfies(failover -> assertThat(failover.loss().isExact()).isFalse());
    }

    @Test
    void when_forced_failovers_go_back_and_forth_then_writes_with_reused_gtids_count_as_lost_and_errant() {
        start(Setup.asynchronous(MYSQL, 2));
        stopFlushing(db1);
        db1.kill();
        expectMaster(db2);
        db1.truncate(10);
        GtidSet kept = db1.status().executed();
        db1.restart(false);
        sim.run(5_000);
        GtidSet reused = db2.status().executed().of(db1.id()).subtract(kept);

        for (SimServer next : List.of(db1, db2)) {
            stopFlushing(sim.master());
            sim.master().restart(false);
            sim.run(3_000);
            heliograph("failover orders --force --candidate " + next.address());
            expectMaster(next);
            sim.run(3_000);
        }

        assertThat(reused.size()).isPositive();
        assertThat(GtidSet.parse(stateOf(db1).verdict().gtids()).contains(reused))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_an_unchecked_server_that_lost_commits_is_forced_then_their_holder_returns_diverged_and_they_count(
            String version) {
        start(Setup.semiSync(version, 2));
        stopFlushing(db1);
        db1.kill();
        sim.expect("db2 accepts writes", 12_000, db2::isWritable);
        db2.kill(); // before any probe has seen it writable
        db1.truncate(10);
        db1.restart(false);
        sim.run(8_000);
        assertThat(stateOf(db1).isUnchecked()).isTrue();
        heliograph("failover orders --candidate db1:3306 --force");
        expectMaster(db1, 20_000);
        sim.expect(
                "db1 has reused the GTIDs",
                10_000,
                () -> db2.transactions().stream()
                        .allMatch(each -> each.number() <= db1.transactions().size()));

        db2.restart(true);
        sim.run(10_000);

        assertThat(stateOf(db2).isDiverged()).isTrue();
        assertThat(sim.log.state().history().all())
                .last()
                .satisfies(failover -> assertThat(failover.outcome())
                        .isEqualTo(new LossOutcome.Lost(db2.missingOn(db1).size())));
    }

    @Test
    void when_the_master_may_not_resume_and_the_only_applier_is_blocked_then_the_safe_step_is_to_unblock_it() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 3));
        stopFlushing(db2);
        last.setApplierBlocked(true);
        sim.run(1_000);
        db2.restart(true);
        sim.run(20_000);
        heliograph("failover orders --candidate db3:3306 --force");
        sim.run(20_000);

        assertThat(sim.status().worst().remedy().withoutLastResort()).isEqualTo(Advice.AWAIT_APPLIER);

        last.setApplierBlocked(false);
        expectMaster(last);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_master_stops_flushing_during_a_switchover_and_crashes_then_it_stays_read_only(boolean isPersistent) {
        startAfterFailover(Setup.semiSync(MARIADB, 4).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SUCCEEDS));
        sim.setup.hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.HANGS);
        heliograph("switchover orders");
        sim.run(2_000);

        // only the new process shows a persistent change, and only the old process shows one by SET GLOBAL
        db2.flushesCommits = false;
        sim.run(isPersistent ? 0 : 3_000);
        survivors.forEach(SimServer::kill);
        survivors.forEach(each -> each.truncate(10));
        db2.flushesCommits = !isPersistent;
        survivors.forEach(each -> each.restart(true));

        expectNoWrites();
        expectForcedFailoverWithUnknownLoss();
    }
}
