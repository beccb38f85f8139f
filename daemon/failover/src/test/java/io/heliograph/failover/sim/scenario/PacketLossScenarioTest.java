package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.sim.Setup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A master whose data centre loses so many packets that little more than its greetings gets through. */
@Tag("ha")
@Tag("simulation")
class PacketLossScenarioTest extends Scenario {

    private Runnable losePackets() {
        db1.greetsThroughCuts = true;
        return sim.network.isolateDataCentre(0);
    }

    private void expectNoFailover(long millis) {
        sim.expectAlways("no failover starts", millis, () -> sim.cluster().reparentOrNull() == null);
    }

    private void expectStartOfFailover(long millis) {
        sim.expect("the failover starts", millis, () -> sim.cluster().reparentOrNull() != null);
    }

    @Test
    void when_a_master_greets_but_completes_no_probe_for_25_seconds_then_it_stays() {
        start(Setup.semiSync(MYSQL, 3));
        Runnable heal = losePackets();

        expectNoFailover(25_000);
        assertThat(sim.status().message()).contains("losing packets", "answered no probe for 30 s");
        heal.run();

        expectNoFailover(15_000);
        expectProtection(10_000);
        assertThat(liveness.isServed()).isTrue();
    }

    @Test
    void when_that_lasts_then_the_master_is_replaced_after_30_seconds_even_by_a_new_leader() {
        start(Setup.semiSync(MYSQL, 3));
        losePackets();
        expectNoFailover(15_000);

        sim.leader().kill();
        sim.run(1_000);
        sim.nodes.forEach(node -> node.start());

        expectNoFailover(13_900);
        expectStartOfFailover(3_000);
    }

    @Test
    void when_a_replica_is_down_meanwhile_then_the_master_stays_too() {
        start(Setup.semiSync(MYSQL, 3));
        last.kill();
        sim.run(60_000);
        Runnable heal = losePackets();

        expectNoFailover(25_000);
        heal.run();

        expectNoFailover(15_000);
        assertThat(liveness.isServed()).isTrue();
    }

    @Test
    void when_the_greetings_get_lost_too_then_the_earlier_ones_still_count() {
        start(Setup.semiSync(MARIADB, 3));
        losePackets();
        expectNoFailover(6_000);

        db1.greetsThroughCuts = false;

        expectNoFailover(23_900);
        expectStartOfFailover(2_000);
    }

    @Test
    void when_such_a_master_crashes_then_its_refusals_end_the_wait() {
        start(Setup.semiSync(MYSQL, 3));
        Runnable heal = losePackets();
        expectNoFailover(8_000);

        db1.kill();
        heal.run();

        expectStartOfFailover(4_000);
    }

    @Test
    void when_a_master_has_only_paused_then_its_next_hang_gets_the_stall_timeout() {
        start(Setup.semiSync(MYSQL, 3));
        Runnable heal = sim.network.isolateDataCentre(0);
        sim.run(2_700);
        db1.greetsThroughCuts = true;
        heal.run();
        expectNoFailover(8_000);

        db1.freeze();

        expectStartOfFailover(4_000);
    }

    @Test
    void when_the_master_is_asynchronous_then_greetings_do_not_prolong_its_lost_writes() {
        start(Setup.asynchronous(MYSQL, 3));

        losePackets();

        expectStartOfFailover(8_000);
    }
}
