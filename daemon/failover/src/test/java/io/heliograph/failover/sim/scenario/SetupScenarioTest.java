package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.RoleState.Protection;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Enabling automatic failover on servers that have their default settings. The operator commits the policy, and the
 * leader does the rest.
 */
@Tag("ha")
@Tag("simulation")
class SetupScenarioTest extends Scenario {

    private static final String ENABLE = "cluster configure orders --auto-failover";

    /** When the master last had no commit that waited for an ACK. */
    private long unblockedAt;

    private long longestBlockMillis;

    private void startWithDefaults(Setup setup) {
        start(setup.defaults().manual());
        unblockedAt = sim.now();
        watchCommits();
    }

    private void watchCommits() {
        unblockedAt = db1.waitingCommits() == 0 ? sim.now() : unblockedAt;
        longestBlockMillis = Math.max(longestBlockMillis, sim.now() - unblockedAt);
        sim.after(5, this::watchCommits);
    }

    private static boolean hasShortTimeouts(SimServer replica) {
        return replica.isReplicating() && !replica.status().hasSlowTimeouts() && replica.heartbeatSeconds() == 0.25;
    }

    private void expectReady(long millis) {
        sim.expect(
                "readiness warns of no setting",
                millis,
                () -> sim.status().readiness() instanceof Readiness.Ready ready
                        && ready.warningMessages().stream()
                                .allMatch(warning -> sim.setup.requiredAcks == 0 && warning.contains("not fenced"))
                        && hasShortTimeouts(db2)
                        && hasShortTimeouts(last));
    }

    static Stream<Arguments> crashes() {
        return Stream.concat(
                IntStream.range(0, 15).mapToObj(statements -> Arguments.of(MARIADB, statements)),
                IntStream.range(0, 11).mapToObj(statements -> Arguments.of(MYSQL, statements)));
    }

    @ParameterizedTest
    @MethodSource("crashes")
    void when_the_leader_crashes_between_two_statements_then_no_commit_blocks_and_the_next_leader_finishes(
            String version, int statements) {
        startWithDefaults(Setup.semiSync(version, 3));
        SimNode first = sim.leader();
        int[] sent = {0};
        sim.interference = (server, statement) -> {
            if (sent[0]++ == statements) {
                first.kill();
            }
            return Simulation.Interference.NONE;
        };

        heliograph(ENABLE);

        sim.expect("another node leads", 8_000, () -> sim.log.leader() != null && sim.leader() != first);
        expectReady(8_000);
        assertThat(longestBlockMillis).isLessThan(100);
        assertThat(List.of(db2, last)).allMatch(SimServer::isAcknowledging);
        db1.kill();
        expectFailover();
    }

    @Test
    void when_there_is_a_maximum_data_loss_then_semi_sync_stays_off() {
        startWithDefaults(Setup.asynchronous(MARIADB, 3));

        heliograph(ENABLE);

        expectReady(5_000);
        assertThat(sim.servers.all()).noneMatch(each -> each.waitsForAcks() || each.isAcknowledging());
    }

    @Test
    void when_the_replicas_receive_late_then_the_master_waits_for_them_only_after_they_have_caught_up() {
        startWithDefaults(Setup.semiSync(MYSQL, 3));
        List.of(db2, last).forEach(each -> each.setReceiveLag(2_000));
        sim.run(3_000);

        heliograph(ENABLE);

        sim.expectAlways("semi-sync is off", 10_000, () -> !db1.waitsForAcks());
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.COMMITTING_ALONE);
        List.of(db2, last).forEach(each -> each.setReceiveLag(0));
        expectReady(5_000);
    }

    @Test
    void when_the_replicas_fail_just_as_the_master_begins_to_wait_then_it_commits_alone() {
        startWithDefaults(Setup.semiSync(MARIADB, 3));
        heliograph(ENABLE);
        sim.expect("semi-sync is on", 5_000, db1::waitsForAcks);

        List.of(db2, last).forEach(SimServer::kill);

        sim.expect("semi-sync is off", 8_000, () -> !db1.waitsForAcks());
        assertThat(sim.cluster().roles().protection()).isEqualTo(Protection.COMMITTING_ALONE);
    }

    @Test
    void when_the_master_waits_for_the_acks_of_one_replica_then_that_one_is_restarted_last() {
        startWithDefaults(Setup.semiSync(MARIADB, 3));
        db2.stopReceiver();
        db2.setSendsAcks(true);
        db2.startReceiver();
        sim.run(500);
        db1.setWaitsForAcks(true);

        heliograph(ENABLE);

        sim.expect("db2 is restarted", 5_000, () -> !db2.isReplicating());
        assertThat(last.isAcknowledging()).isTrue();
        expectReady(5_000);
        assertThat(longestBlockMillis).isLessThan(100);
        assertThat(db1.ackTimeoutMillis()).isEqualTo(SimServers.DAY_MILLIS);
    }

    @Test
    void when_the_master_still_has_the_timeout_of_a_commit_block_then_the_cluster_does_not_inherit_it() {
        startWithDefaults(Setup.semiSync(MARIADB, 3));
        db1.configureSemiSync(Measure.blockTimeoutMillis(db1.status()), false);

        heliograph(ENABLE);

        assertThat(sim.cluster().policy().ackWait().timeoutMillis()).isEqualTo(SimServers.DAY_MILLIS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"stopped", "lagging", "maintenance", "paused"})
    void when_a_replica_must_not_be_changed_then_it_gets_its_timeouts_afterwards(String cause) {
        startWithDefaults(Setup.semiSync(MARIADB, 4).noPromote(4));
        switch (cause) {
            case "stopped" -> last.stopReplication();
            case "lagging" -> {
                last.setApplierBlocked(true);
                sim.run(3_000);
            }
            default -> sim.operator.pause(cause.equals("paused") ? null : last, 10_000);
        }

        heliograph(ENABLE);

        sim.expectAlways("db4 is unchanged", 9_000, () -> last.netTimeoutSeconds() == 60);
        assertThat(sim.cluster().roles().isProtected()).isTrue();
        last.setApplierBlocked(false);
        last.startReplication();
        expectReady(6_000);
        assertThat(last.isAcknowledging()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {900, 1_050})
    void when_the_other_replica_barely_keeps_up_then_a_restart_that_the_log_has_announced_takes_place(long lagMillis) {
        start(Setup.semiSync(MARIADB, 3).defaults());
        db2.setReceiveLag(lagMillis);
        sim.distanceMillis[db1.index()] = 40;
        sim.distanceMillis[last.index()] = 40;
        sim.run(2_000);

        last.setNetTimeout(60);

        sim.expect("the restart is announced", 15_000, () -> stateOf(last).startsReceiver());
        sim.expect("the announcement ends", 2_000, () -> !stateOf(last).startsReceiver());
        assertThat(last.netTimeoutSeconds()).isLessThan(60);
    }

    @Test
    void when_a_delayed_mariadb_replica_has_long_timeouts_then_the_command_is_refused() {
        startWithDefaults(Setup.semiSync(MARIADB, 4).noPromote(4));
        last.setDelay(HOUR);

        assertThat(sim.operator.run("heliograph " + ENABLE)).isFalse();

        assertThat(sim.operator.refusal)
                .extracting(Blocker::message)
                .singleElement()
                .asString()
                .contains("would discard its relay log");
    }

    @Test
    void when_the_operator_stops_a_replica_afterwards_then_it_stays_stopped() {
        startWithDefaults(Setup.asynchronous(MARIADB, 3));
        heliograph(ENABLE);
        expectReady(5_000);

        last.stopReceiver();

        sim.expectAlways("it is stopped", 20_000, () -> !last.isReplicating());
    }

    @Test
    void when_a_switchover_begins_while_a_receiver_is_stopped_for_the_setup_then_both_complete() {
        startWithDefaults(Setup.semiSync(MARIADB, 3));
        BooleanSupplier isStopped = interfereOnce(last, "start replica", Simulation.Interference.late(2_000));
        heliograph(ENABLE);
        sim.expect("db3 is stopped", 5_000, isStopped);
        sim.run(200);

        heliograph("switchover orders --candidate db2:3306");

        expectMaster(db2);
        sim.expect("all is well", 20_000, () -> liveness.difference().isEmpty());
    }

    @Test
    void when_a_replica_restarts_with_its_default_net_timeout_then_it_gets_the_short_one_again() {
        start(Setup.semiSync(MYSQL, 3).defaults());

        last.restart(true);

        expectProtectionBy(last);
        assertThat(last.netTimeoutSeconds()).isEqualTo(4);
    }
}
