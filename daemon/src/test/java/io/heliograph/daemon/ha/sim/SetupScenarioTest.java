package io.heliograph.daemon.ha.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Enabling automatic failover on servers that have their default settings. */
class SetupScenarioTest extends Scenario {

    /** When the master last had no commit that waited for an ACK. */
    private long unblockedAt;

    private long longestBlockMillis;

    /** @param setup what {@link Safety} holds the cluster to, once automatic failover is on */
    private void startWithDefaults(Setup setup) {
        start(setup.manual());
        for (SimServer each : sim.servers.all()) {
            each.setWaitsForAcks(false);
            restartReceiver(each, false);
            each.setNetTimeout(60);
            each.setHeartbeat(30);
            each.setAckTimeout(10_000);
        }
        sim.run(1_500);
        unblockedAt = sim.now();
        watchCommits();
    }

    private static void restartReceiver(SimServer server, boolean sendsAcks) {
        server.stopReceiver();
        server.setSendsAcks(sendsAcks);
        server.startReceiver();
    }

    private void watchCommits() {
        unblockedAt = db1.waitingCommits() == 0 ? sim.now() : unblockedAt;
        longestBlockMillis = Math.max(longestBlockMillis, sim.now() - unblockedAt);
        sim.after(5, this::watchCommits);
    }

    private void expectReady() {
        sim.run(3_000);
        assertThat(sim.cluster().policy().isAutomatic()).isTrue();
        assertThat(ready().warnings()).isEmpty();
    }

    private void enable(long maxDataLossMillis) {
        SimSetup setup = new SimSetup(sim, maxDataLossMillis);
        sim.check(setup.run(), "refused: " + setup.rules.problems());
        expectReady();
    }

    static Stream<Arguments> crashes() {
        return Stream.concat(
                IntStream.range(0, 16).mapToObj(statements -> Arguments.of(MARIADB, statements)),
                IntStream.range(0, 12).mapToObj(statements -> Arguments.of(MYSQL, statements)));
    }

    @ParameterizedTest
    @MethodSource("crashes")
    void when_the_leader_crashes_between_two_statements_then_no_commit_blocks_and_a_repetition_succeeds(
            String version, int statements) {
        startWithDefaults(Setup.semiSync(version, 3));
        SimSetup setup = new SimSetup(sim, 0);

        assertThat(setup.run(next -> setup.statements.size() == statements)).isFalse();
        sim.log.elect(sim.nodes.get(1));

        sim.expect(
                "both replicas run, and the log lists none as restarting",
                20_000,
                () -> db2.replicatesFrom(db1)
                        && last.replicatesFrom(db1)
                        && sim.cluster().acks().restarting().isEmpty());
        enable(0);
        assertThat(longestBlockMillis).isLessThan(100);
        assertThat(List.of(db2, last))
                .allMatch(each ->
                        each.isAcknowledging() && each.netTimeoutSeconds() == 4 && each.heartbeatSeconds() == 2);
        db1.kill();
        expectFailover();
    }

    @Test
    void when_there_is_a_maximum_data_loss_then_semi_sync_stays_off() {
        startWithDefaults(Setup.asynchronous(MARIADB, 3));

        enable(5_000);

        assertThat(sim.servers.all())
                .allMatch(each -> !each.waitsForAcks() && !each.isAcknowledging() && each.netTimeoutSeconds() == 4);
    }

    @Test
    void when_the_replicas_receive_late_then_the_master_does_not_begin_to_wait_for_them() {
        startWithDefaults(Setup.semiSync(MYSQL, 3));
        List.of(db2, last).forEach(each -> each.setReceiveLag(2_000));
        sim.run(3_000);
        SimSetup setup = new SimSetup(sim, 0);

        assertThat(setup.run()).isFalse();

        assertThat(setup.rules.problems()).singleElement().asString().startsWith("too few semi-sync replicas keep up");
        assertThat(longestBlockMillis).isZero();
    }

    @Test
    void when_the_replicas_fail_just_as_the_master_begins_to_wait_then_semi_sync_is_turned_off_again() {
        startWithDefaults(Setup.semiSync(MARIADB, 3));
        SimSetup setup = new SimSetup(sim, 0);

        boolean isOn = setup.run(next -> {
            if (next.equals("db1: enable semi-sync")) {
                List.of(db2, last).forEach(SimServer::kill);
            }
            return false;
        });

        assertThat(isOn).isFalse();
        assertThat(db1.waitsForAcks()).isFalse();
        assertThat(setup.rules.changes()).last().isEqualTo("db1:3306: set rpl_semi_sync_master_enabled = 0");
    }

    @Test
    void when_the_master_waits_for_the_acks_of_one_replica_then_that_one_is_restarted_last() {
        startWithDefaults(Setup.semiSync(MARIADB, 3));
        restartReceiver(db2, true);
        sim.run(500);
        db1.setWaitsForAcks(true);
        assertThat(new SimSetup(sim, 5_000).rules.problems())
                .singleElement()
                .asString()
                .endsWith("the commits of db1:3306 rely on its ACKs");
        SimSetup setup = new SimSetup(sim, 0);

        assertThat(setup.run()).isTrue();

        assertThat(setup.statements).first().asString().startsWith("db3");
        assertThat(longestBlockMillis).isLessThan(100);
        assertThat(db1.ackTimeoutMillis()).isEqualTo(SimServers.DAY_MILLIS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"stopped", "delayed", "maintenance", "paused", "switchover"})
    void when_one_server_must_not_be_changed_then_none_is(String cause) {
        startWithDefaults(Setup.semiSync(MARIADB, 4).noPromote(4));
        switch (cause) {
            case "stopped" -> last.stopReplication();
            case "delayed" -> last.setDelay(HOUR);
            case "maintenance" -> sim.operator.pause(last, HOUR);
            case "paused" -> sim.operator.pause(null, HOUR);
            default -> heliograph("switchover orders");
        }
        SimSetup setup = new SimSetup(sim, 0);

        assertThat(setup.run()).isFalse();

        assertThat(setup.statements).isEmpty();
        assertThat(setup.rules.problems()).isNotEmpty().allMatch(problem -> problem.contains(cause));
    }

    @Test
    void when_another_request_has_begun_to_restart_a_replica_then_no_second_one_is_stopped() {
        startWithDefaults(Setup.semiSync(MYSQL, 3));
        SimSetup setup = new SimSetup(sim, 0);
        sim.log.commit(null, setup.rules.markRestarting(sim.log.state(), last.address(), true));

        assertThat(setup.run()).isFalse();

        assertThat(setup.statements).isEmpty();
    }

    @Test
    void when_the_operator_stops_a_replica_afterwards_then_it_stays_stopped() {
        startWithDefaults(Setup.asynchronous(MARIADB, 3));
        assertThat(new SimSetup(sim, 5_000).run()).isTrue();

        last.stopReceiver();

        sim.expectAlways("it is stopped", 20_000, () -> !last.isReplicating());
    }

    @Test
    void when_a_switchover_begins_while_a_replica_is_stopped_then_the_setup_ends_and_the_replica_runs_again() {
        startWithDefaults(Setup.semiSync(MARIADB, 3));
        SimSetup setup = new SimSetup(sim, 0);

        boolean isOn = setup.run(next -> {
            if (next.equals("db3: start replica")) {
                heliograph("switchover orders --candidate db2:3306");
                expectMaster(db2);
            }
            return false;
        });

        assertThat(isOn).isFalse();
        sim.expect("all replicate", 20_000, () -> last.replicatesFrom(db2) && db1.replicatesFrom(db2));
        assertThat(sim.servers.all()).noneMatch(SimServer::waitsForAcks);
    }

    @Test
    void when_automatic_failover_is_on_then_a_replica_sends_acks_only_after_the_log_lists_it() {
        startWithDefaults(Setup.semiSync(MARIADB, 4).noPromote(4));
        enable(0);
        assertThat(last.isAcknowledging()).isFalse();
        sim.db(3).kill();
        SimSetup setup = new SimSetup(sim, 0, sim.db(3));

        assertThat(setup.run()).isTrue();

        assertThat(setup.statements).isEmpty();
        sim.expect("the leader enables its ACKs", 5_000, last::isAcknowledging);
    }
}
