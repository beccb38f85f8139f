package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A master that hangs or is cut off: the replicas notice it from its heartbeats, and a stall below the stall timeout
 * changes nothing.
 */
@Tag("ha")
@Tag("simulation")
class StallScenarioTest extends Scenario {

    /** With the default intervals between two probes. */
    @Override
    void start(Setup setup) {
        setup.replicaInterval = Duration.ofSeconds(5);
        setup.isSmallFleet = true;
        super.start(setup);
        sim.run(45_000);
    }

    private void expectNoFailover(long millis) {
        sim.expectAlways("no failover starts", millis, () -> sim.cluster().reparentOrNull() == null);
    }

    private void stall(long millis) {
        db1.freeze();
        expectNoFailover(millis);
        db1.thaw();
    }

    @ParameterizedTest
    @CsvSource({
        "default, 600, 1000",
        "another delay, 1500, 2000",
        "asynchronous, 1400, 2000",
        "a replica has not tried again, 1400, 2000"
    })
    void when_the_master_crashes_then_only_a_proven_crash_gets_less_than_the_delay(
            String kind, int earliestMillis, int latestMillis) {
        Setup setup = kind.equals("asynchronous") ? Setup.asynchronous(MYSQL, 3) : Setup.semiSync(MYSQL, 3);
        start(kind.equals("another delay") ? setup.timing(1_500, HOUR) : setup);
        if (kind.contains("replica")) {
            last.stopReceiver();
            last.setConnectTime(10_000);
            last.startReceiver();
        }

        db1.kill();

        expectNoFailover(earliestMillis);
        sim.expect(
                "the failover starts",
                latestMillis - earliestMillis,
                () -> sim.cluster().isReparenting());
    }

    @Test
    void when_the_master_is_dead_then_the_leader_logs_in_to_the_replicas_once_and_before_the_delay_ends() {
        start(Setup.semiSync(MYSQL, 3));
        long before = db2.locksTaken();

        db1.kill();
        expectNoFailover(550);

        assertThat(db2.locksTaken()).isEqualTo(before + 1);
        assertThat(db2.isReceiverStarted()).isTrue();
        expectFailover();
        assertThat(db2.locksTaken()).isEqualTo(before + 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_master_dies_then_purged_gtids_are_read_only_if_a_replica_may_lack_them(boolean isReplicaBehind) {
        start(Setup.semiSync(MYSQL, 3));
        if (isReplicaBehind) {
            last.stopReceiver();
            sim.run(300);
        }
        int before = db2.purgedReads;

        db1.kill();
        sim.expect(
                "a promotion", 10_000, () -> sim.master() != db1 && sim.master().isWritable());

        assertThat(db2.purgedReads > before).isEqualTo(isReplicaBehind);
    }

    @Test
    void when_the_master_dies_during_a_pause_then_the_leader_takes_no_lock() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(null, HOUR);
        sim.run(2_000);
        long before = db2.locksTaken();

        db1.kill();
        expectNoFailover(5_000);

        assertThat(db2.locksTaken()).isEqualTo(before);
    }

    private Runnable cutNodesFromMaster() {
        return sim.network.cut(sim.nodes.stream().map(Network::host).toList(), List.of(Network.host(db1)));
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", 0", MYSQL + ", 0", MYSQL + ", 250", MARIADB + ", 500", MYSQL + ", 750"})
    void when_the_master_hangs_then_it_is_replaced_before_its_replicas_time_out(String version, int phaseMillis) {
        start(Setup.semiSync(version, 3));
        sim.run(phaseMillis);
        db2.setNetTimeout(10);
        last.setNetTimeout(10);

        db1.freeze();

        expectNoFailover(3_000);
        sim.expect(
                "a failover", 1_000, () -> sim.master() != db1 && sim.master().isWritable());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 130, 250, 380, 500, 750})
    void when_mysql_replicas_report_the_start_of_their_silence_then_only_the_nodes_first_probe_adds_to_the_timeout(
            int phaseMillis) {
        start(Setup.semiSync(MYSQL, 3));
        sim.run(phaseMillis);

        db1.freeze();

        expectNoFailover(3_000);
        sim.expect("the failover starts", 200, () -> sim.cluster().reparentOrNull() != null);
    }

    /**
     * On MariaDB, the replicas decide, and a tick would delay both their first and their last probe. On MySQL, the
     * nodes decide.
     */
    @ParameterizedTest
    @CsvSource({MARIADB + ", 3160", MYSQL + ", 3075"})
    void when_the_stall_timeout_ends_between_two_ticks_then_the_failover_does_not_wait_for_the_next(
            String version, long maxMeanMillis) {
        LongSummaryStatistics untilFailover = new LongSummaryStatistics();
        for (int phaseMillis = 0; phaseMillis < 1_000; phaseMillis += 110) {
            start(Setup.semiSync(version, 3));
            for (SimNode node : sim.nodes) { // shifts their ticks against each other
                node.freeze();
                sim.run(130);
                node.thaw();
            }
            sim.run(5_000 + phaseMillis);
            long frozenAt = sim.now();

            db1.freeze();

            expectNoFailover(3_000);
            while (sim.cluster().reparentOrNull() == null && sim.now() < frozenAt + 4_000) {
                sim.run(1);
            }
            untilFailover.accept(sim.now() - frozenAt);
        }
        assertThat(untilFailover.getAverage()).isLessThan(maxMeanMillis);
    }

    @ParameterizedTest
    @CsvSource({
        MARIADB + ", 3000, true",
        MARIADB + ", 3000, false",
        MYSQL + ", 3000, true",
        MYSQL + ", 3000, false",
        MARIADB + ", 12000, true",
        MYSQL + ", 12000, false"
    })
    void when_each_stall_is_just_below_the_timeout_then_no_failover_starts(
            String version, long timeout, boolean isIdle) {
        start(Setup.semiSync(version, 3).stallTimeout(timeout));
        sim.applications.isIdle = isIdle;

        for (int pause = 300; pause < 5_000; pause += 430) {
            stall(timeout - 50);
            expectNoFailover(pause + (timeout > 4_000 ? 1_000 : 0));
        }

        db1.freeze();
        sim.expect("a failover", timeout + 1_500, () -> sim.master() != db1);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_only_the_nodes_have_lost_an_idle_master_then_a_short_stall_starts_no_failover(String version) {
        start(Setup.semiSync(version, 3));
        sim.applications.isIdle = true;

        cutNodesFromMaster();

        expectNoFailover(4_000);
        stall(2_700);
        expectNoFailover(20_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_an_event_takes_seconds_to_arrive_then_the_silence_of_the_replicas_alone_starts_no_failover(
            String version) {
        start(Setup.asynchronous(version, 3));

        db2.setReceiveLag(8_000);
        last.setReceiveLag(8_000);

        expectNoFailover(4_000);
        stall(2_900);
        expectNoFailover(20_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_disks_of_the_replicas_are_full_then_their_silence_does_not_count(String version) {
        start(Setup.asynchronous(version, 3));

        cutNodesFromMaster();
        db2.setDiskFull(true);
        last.setDiskFull(true);

        expectNoFailover(20_000);
    }

    @Test
    void when_the_heartbeats_cannot_be_read_then_the_net_timeout_decides() {
        Setup setup = Setup.semiSync(MYSQL, 3);
        setup.showsHeartbeats = false;
        start(setup);
        db2.setNetTimeout(10);
        last.setNetTimeout(10);

        db1.freeze();

        expectNoFailover(9_900);
        sim.expect("a failover", 2_000, () -> sim.master() != db1);
    }

    @Test
    void when_a_delayed_replica_keeps_a_slow_heartbeat_then_its_net_timeout_decides() {
        start(Setup.asynchronous(MARIADB, 3).delayed(3));
        sim.applications.isIdle = true;
        last.setHeartbeat(5);
        last.setNetTimeout(10);
        sim.run(6_000);

        db1.freeze();

        expectNoFailover(9_900);
        sim.expect("a failover", 5_000, () -> sim.master() == db2);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_gets_a_slow_heartbeat_then_the_leader_shortens_it_after_a_pause(String version) {
        start(Setup.semiSync(version, 3));
        sim.operator.pause(null, 10_000);
        sim.run(500);

        last.setHeartbeat(2);

        sim.expectAlways("it stays", 9_000, () -> last.heartbeatSeconds() == 2);
        sim.expect("it is short", 8_000, () -> last.heartbeatSeconds() == 0.25 && last.isAcknowledging());
    }

    @Test
    void when_the_master_crashes_then_a_long_stall_timeout_does_not_delay_the_failover() {
        start(Setup.semiSync(MYSQL, 3).stallTimeout(60_000));

        db1.kill();

        sim.expect("a failover", 2_500, () -> sim.master() != db1 && liveness.isServed());
    }

    @Test
    void when_a_stall_is_still_below_the_default_timeout_then_the_status_says_when_the_failover_would_start() {
        start(Setup.semiSync(MARIADB, 3));
        db1.freeze();

        sim.expect("a dead master", 2_950, () -> sim.status().has(Condition.DEAD_MASTER));

        assertThat(sim.status().message()).doesNotContain("blocked");
        sim.expect(
                "the status names the timeouts",
                600,
                () -> sim.status()
                        .message()
                        .endsWith("starts when the master has been dead for 1.4 s, or silent for 3 s"));
        assertThat(sim.cluster().reparentOrNull()).isNull();
    }

    @Test
    void when_the_leader_dies_during_a_long_stall_then_the_next_one_keeps_the_timeout_and_names_it() {
        start(Setup.semiSync(MARIADB, 3).stallTimeout(20_000));
        db1.freeze();
        sim.run(6_000);
        assertThat(sim.status().message()).contains("silent for 20 s");

        sim.leader().kill();

        expectNoFailover(13_900);
        sim.expect("a failover", 2_000, () -> sim.master() != db1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_nodes_have_lost_the_master_long_before_then_a_stall_below_the_timeout_starts_no_failover(
            boolean showsHeartbeats) {
        Setup setup = Setup.semiSync(MYSQL, 3).stallTimeout(30_000);
        setup.showsHeartbeats = showsHeartbeats;
        start(setup);
        cutNodesFromMaster();
        expectNoFailover(70_000);

        stall(25_000);

        expectNoFailover(20_000);
    }

    @Test
    void when_a_node_is_down_and_the_leader_is_slow_to_see_a_crash_then_the_stall_timeout_does_not_apply() {
        start(Setup.semiSync(MYSQL, 3).undeclaredNodes().stallTimeout(60_000));
        sim.nodes.get(2).kill();
        sim.run(3_000);
        Runnable heal = sim.network.cut(Network.host(sim.nodes.get(0)), Network.host(sim.nodes.get(1)));

        db1.kill();
        sim.run(4_000);
        heal.run();

        sim.expect("a failover", 8_000, () -> sim.master() != db1);
    }
}
