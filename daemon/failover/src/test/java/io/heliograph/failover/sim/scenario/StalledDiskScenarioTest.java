package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A master that answers queries and sends heartbeats, but whose commits wait for its disk. */
@Tag("ha")
@Tag("simulation")
class StalledDiskScenarioTest extends Scenario {

    private void expectReplacement(long millis) {
        sim.expect("a replica serves the applications", millis, () -> sim.master() != db1 && liveness.isServed());
    }

    private void expectNoFailover(long millis) {
        sim.expectAlways("no failover starts", millis, () -> sim.cluster().reparentOrNull() == null);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_disk_stalls_then_the_master_is_replaced_and_acknowledges_nothing_after_its_return(String version) {
        start(Setup.semiSync(version, 3).autoRebuild());
        sim.applications.queryTimeoutMillis = 1_000;

        db1.setDiskStalled(true);

        expectNoFailover(30_000);
        expectReplacement(7_000);
        sim.expect(
                "advice for the old master",
                10_000,
                () -> sim.status().conditions().stream()
                        .anyMatch(each -> each.remedy().equals(Advice.repairDisk(db1.address()))));
        db1.setDiskStalled(false);
        sim.expect("the old master is a replica", 60_000, () -> {
            assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
            return db1.replicatesFrom(sim.master());
        });
        assertThat(db1.hasAcknowledgedAlone).isFalse();
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {20_000, 31_000, 33_500})
    void when_the_leader_changes_during_a_stall_then_the_next_one_replaces_the_master_as_soon(int afterMillis) {
        start(Setup.semiSync(MYSQL, 3));
        db1.setDiskStalled(true);
        sim.run(afterMillis);

        sim.leader().kill();

        expectReplacement(44_000 - afterMillis);
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 29_000, 31_500})
    void when_the_disk_returns_in_time_then_the_master_stays(int afterMillis) {
        start(Setup.semiSync(MARIADB, 3));
        db1.setDiskStalled(true);
        sim.run(afterMillis);

        db1.setDiskStalled(false);

        expectNoFailover(10_000);
        assertThat(liveness.isServed()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"full disk", "lock", "missing ACK", "large transaction", "asynchronous"})
    void when_commits_wait_for_another_reason_or_nothing_would_fence_the_master_then_it_stays(String cause) {
        start(
                cause.equals("asynchronous")
                        ? Setup.asynchronous(MYSQL, 3)
                        : Setup.semiSync(MYSQL, 3).strict());

        switch (cause) {
            case "full disk" -> db1.setDiskFull(true);
            case "lock" -> db1.setGlobalLock(true);
            case "missing ACK" -> db2.dropsAcks = last.dropsAcks = true;
            default -> db1.setDiskStalled(true);
        }
        db1.largeTransactionMillis = cause.equals("large transaction") ? 60_000 : 0;

        expectNoFailover(60_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 40_000})
    void when_failover_is_paused_during_a_stall_then_the_alarm_lasts_and_a_manual_failover_works(int afterMillis) {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(null, HOUR);
        db1.setDiskStalled(true);
        sim.run(9_000);
        sim.expectAlways(
                "the status is critical, and nothing is changed",
                afterMillis - 9_000,
                () -> sim.status().worst().severity() == Condition.Severity.CRITICAL
                        && sim.cluster().reparentOrNull() == null);

        heliograph("failover orders");

        expectReplacement(25_000);
        db1.setDiskStalled(false);
        sim.expect("the old master is fenced", 35_000, () -> !db1.isWritable());
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_a_replica_is_still_receiving_its_backlog_then_the_stalled_master_is_replaced() {
        start(Setup.semiSync(MARIADB, 3));
        last.setReceiveLag(60_000);
        sim.run(60_000);

        db1.setDiskStalled(true);

        sim.expect("the other replica is promoted", 37_000, () -> sim.master() == db2 && db2.isWritable());
    }

    /** Those nodes cannot know that the heartbeats and old events come from a stalled master. */
    @ParameterizedTest
    @CsvSource({"1, 0", "2, 0", "1, 60000"})
    void when_nodes_have_no_route_to_the_stalled_master_then_it_is_still_replaced(int nodes, int lagMillis) {
        // the verdict must last: a short one could begin a failover by chance
        start(Setup.semiSync(MYSQL, 3).timing(6_000, 0));
        last.setReceiveLag(lagMillis);
        sim.nodes.stream().limit(nodes).forEach(node -> sim.network.cut(Network.host(db1), Network.host(node)));
        sim.distanceMillis[db2.index()] = 40; // so that the nodes' probes of it take turns
        sim.run(10_000 + lagMillis);

        db1.setDiskStalled(true);

        expectNoFailover(30_000);
        expectReplacement(12_000 + lagMillis / 2); // the rest of the backlog arrives first;
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_the_disk_of_the_only_replica_stalls_then_the_master_goes_on() {
        start(Setup.semiSync(MARIADB, 2));

        db2.setDiskStalled(true);
        sim.run(1_500);

        expectMaster(db1);
        expectNoFailover(45_000);
    }
}
