package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Step;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.history.Faults;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Acknowledged writes that are only in relay logs. Each scenario begins after a failover, with {@code db1} still dead.
 */
@Tag("ci")
@Tag("simulation")
class RelayLogScenarioTest extends Scenario {
    private SimServer db3;

    private void startAfterFailover(String version) {
        startWithDb2AsMaster(Setup.semiSync(version, 4));
        db3 = sim.db(3);
    }

    private void onReplicas(Consumer<SimServer> action) {
        List.of(db3, last).forEach(action);
    }

    private void fillRelayLogs() {
        onReplicas(each -> each.setApplierBlocked(true));
        sim.run(3_000);
    }

    private void unblockAppliers() {
        onReplicas(each -> each.setApplierBlocked(false));
    }

    private static void restartBothThreads(SimServer replica) {
        replica.stopReplication();
        replica.startReplication();
    }

    private void expectNoFailover() {
        sim.expectAlways("no server is promoted", 15_000, () -> sim.master() == db2);
    }

    private void expectLosslessFailover() {
        sim.expect("a replica takes over", 20_000, () -> sim.master() != db2 && liveness.isServed());
        assertThat(sim.safety.lostWrites()).isZero();
        assertThat(steps(Step.Type.DATA_LOSS)).doesNotContain("unknown");
    }

    private void expectMasterToResume() {
        db2.restart(true);
        expectMaster(db2, 20_000);
        expectProtectionBy(last);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", pause", MARIADB + ", maintenance", MARIADB + ", restart of the nodes", MYSQL + ", pause"})
    void when_semi_sync_replicas_discard_their_relay_logs_with_the_master_dead_then_only_its_return_resumes_writes(
            String version, String meanwhile) {
        startAfterFailover(version);
        fillRelayLogs();
        switch (meanwhile) {
            case "pause" -> sim.operator.pause(null, 4_000);
            case "maintenance" -> sim.operator.pause(db2, 4_000);
            default -> sim.nodes.forEach(SimNode::restart);
        }
        db2.kill();

        onReplicas(db2.isMariaDb() ? RelayLogScenarioTest::restartBothThreads : SimServer::changeSourceOption);
        unblockAppliers();

        expectNoFailover();
        assertThat(blocker().message()).contains("relay log");
        assertThat(blocker().remedy().withoutLastResort())
                .isEqualTo(Advice.start(sim.master().address()));
        expectMasterToResume();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_dies_while_semi_sync_replicas_refetch_what_they_discarded_then_only_force_fails_over(
            String version) {
        startAfterFailover(version);
        fillRelayLogs();
        onReplicas(SimServer::changeSourceOption);
        unblockAppliers();
        onReplicas(each -> each.replicateOnly(5));
        db2.kill();

        expectNoFailover();
        assertThat(sim.operator.dryRun("heliograph failover orders"))
                .extracting(Blocker::kind)
                .contains(Blocker.Kind.POSSIBLE_DATA_LOSS);
        assertThat(sim.operator
                        .preflight(List.of("heliograph", "failover", "orders", "--force"))
                        .warnings())
                .anyMatch(each -> each.contains("data loss is unknown"));
        heliograph("failover orders --force");

        sim.expect("a replica takes over", 20_000, () -> sim.master() != db2 && liveness.isServed());
        assertThat(sim.safety.lostWrites()).isPositive();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("unknown").doesNotContain("No application");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_semi_sync_replicas_discard_their_relay_logs_during_a_failover_then_it_waits(boolean isManual) {
        startAfterFailover(MARIADB);
        fillRelayLogs();
        db2.kill();
        if (isManual) {
            heliograph("failover orders");
        }
        sim.expect("the receivers are stopped", 10_000, () -> !db3.isReceiverStarted() && !last.isReceiverStarted());

        onReplicas(RelayLogScenarioTest::restartBothThreads);
        unblockAppliers();

        expectNoFailover();
        for (int i = 0; i < 5; i++) {
            onReplicas(SimServer::rotateRelayLog);
        }
        expectNoFailover();
        expectMasterToResume();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_semi_sync_replicas_reconnect_and_restart_one_thread_at_a_time_then_the_next_leader_fails_over(
            String version) {
        startAfterFailover(version);
        fillRelayLogs();
        onReplicas(SimServer::reconnect);
        sim.run(100);
        onReplicas(Faults::restartThreadsInTurn);
        sim.run(100);
        db2.kill();
        onReplicas(Faults::restartThreadsInTurn);
        sim.leader().kill();
        unblockAppliers();

        expectLosslessFailover();
    }

    @Test
    void
            when_the_binary_log_is_compressed_and_the_failover_starts_an_applier_then_the_semi_sync_replica_stays_verified() {
        startAfterFailover(MARIADB);
        onReplicas(each -> each.decompressesEvents = true);
        sim.expectAlways("it is verified", 10_000, () -> !stateOf(last).isUnverified());

        last.stopApplier();
        sim.run(500);
        db2.kill();

        expectLosslessFailover();
    }

    @Test
    void when_mysql_semi_sync_replicas_restart_both_threads_then_they_stay_verified() {
        startAfterFailover(MYSQL);
        fillRelayLogs();
        db2.kill();

        onReplicas(RelayLogScenarioTest::restartBothThreads);
        unblockAppliers();

        expectLosslessFailover();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_semi_sync_replica_discards_its_relay_log_beside_a_live_master_then_it_is_verified_again_in_a_pause(
            String version) {
        startAfterFailover(version);
        sim.operator.pause(null, HOUR);

        last.changeSourceOption();

        sim.expect("it is unverified", 10_000, () -> stateOf(last).isUnverified());
        expectProtectionBy(last);
        heliograph("resume orders");
        db2.kill();
        expectLosslessFailover();
    }

    @Test
    void
            when_the_leader_restarts_both_threads_for_its_timeouts_then_the_semi_sync_replica_stays_verified_under_the_next_leader() {
        startAfterFailover(MARIADB);

        last.setHeartbeat(30);
        sim.expect("the leader stops both threads", 20_000, () -> !last.isApplying());
        sim.leader().kill();

        sim.expectAlways("it is verified", 15_000, () -> !stateOf(last).isUnverified());
        assertThat(last.isReplicating()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_switchover_repoints_a_semi_sync_replica_then_it_stays_verified(String version) {
        startAfterFailover(version);

        heliograph("switchover orders --candidate db3:3306");

        sim.expectAlways("it is verified", 8_000, () -> !stateOf(last).isUnverified());
        assertThat(last.source()).isSameAs(db3);
    }

    @Test
    void when_a_stopped_semi_sync_replica_has_the_only_copy_then_the_failover_does_not_start_its_applier() {
        startAfterFailover(MARIADB);
        last.setReceiveLag(3_000);
        fillRelayLogs();
        db3.stopReplication();
        unblockAppliers();
        db2.kill();

        expectNoFailover();

        assertThat(db3.hasRelayLog()).isTrue();
        assertThat(sim.status().message()).contains("db3:3306 has the only copy");
        last.setReceiveLag(0);
        expectMasterToResume();
    }

    @Test
    void when_another_semi_sync_replica_has_the_relay_log_of_a_stopped_candidate_then_the_failover_may_discard_it() {
        startAfterFailover(MARIADB);
        fillRelayLogs();
        db2.kill();
        db3.stopReplication();
        unblockAppliers();

        heliograph("failover orders --candidate db3:3306");

        expectLosslessFailover();
        assertThat(sim.master()).isSameAs(db3);
    }

    @Test
    void when_a_failover_drains_a_replica_that_the_operator_has_stopped_then_its_receiver_stays_stopped() {
        startAfterFailover(MYSQL);
        db3.setReceiveLag(1_000);
        fillRelayLogs();
        db2.kill();
        sim.safety.onStoppedByOperator(last);
        last.stopReplication();
        unblockAppliers();
        db3.setReceiveLag(0);

        sim.operator.pause(last, HOUR);

        expectLosslessFailover();
        expectCompletion();
        assertThat(last.source()).isSameAs(db3);
        assertThat(last.isReceiverStarted()).isFalse();
    }

    @Test
    void when_the_operator_stops_a_receiver_that_is_reconnecting_then_the_failover_does_not_start_it() {
        startAfterFailover(MYSQL);
        sim.operator.prefer(db3);
        db2.kill();
        sim.run(500);
        sim.safety.onStoppedByOperator(last);
        last.stopReceiver();

        expectLosslessFailover();
        expectCompletion();
        assertThat(last.source()).isSameAs(db3);
        assertThat(last.isReceiverStarted()).isFalse();
    }

    @Test
    void when_the_leader_has_yet_to_record_discarded_relay_logs_then_a_dry_run_does_not_promise_their_writes() {
        startAfterFailover(MARIADB);
        fillRelayLogs();
        db2.kill();

        onReplicas(RelayLogScenarioTest::restartBothThreads);

        assertThat(sim.operator
                        .preflight(List.of("heliograph", "failover", "orders"))
                        .failoverPlan())
                .hasValueSatisfying(plan -> assertThat(plan.isLossless()).isFalse());
    }
}
