package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the readers of a store see while a failover has withdrawn the old master. */
@Tag("ha")
@Tag("simulation")
class WithdrawalScenarioTest extends Scenario {

    private static final String EMPTY = "";

    private static Setup withBlankAfter(int seconds, Setup setup) {
        setup.blankAfter = Duration.ofSeconds(seconds);
        return setup;
    }

    private void assertReadersSaw(String... hosts) {
        sim.run(1_000);
        for (int dataCentre = 0; dataCentre < Network.DATA_CENTRES; dataCentre++) {
            assertThat(sim.applications.seenHosts(dataCentre)).containsExactly(hosts);
        }
    }

    /** Kills {@code db1}, and returns when its failover waits for the appliers. */
    private void stallFailover() {
        sim.operator.prefer(db2);
        db2.setApplierBlocked(true);
        last.setApplierBlocked(true);
        sim.run(500);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_two_masters_die_in_turn_then_each_is_overwritten_by_the_next(boolean isSemiSync) {
        startWithDb2AsMaster(isSemiSync ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MYSQL, 3));

        db2.kill();

        expectMaster(last, 30_000);
        assertReadersSaw("db1", "db2", "db3");
    }

    @Test
    void when_a_failover_is_aborted_then_the_keys_name_the_withdrawn_master_until_it_returns() {
        start(Setup.semiSync(MYSQL, 3));
        stallFailover();

        heliograph("abort orders");

        sim.expectAlways("db1 is withdrawn", 20_000, () -> sim.cluster().isWithdrawn());
        db1.restart(true);
        sim.expect("db1 is published again", 20_000, () -> !sim.cluster().isWithdrawn());
        assertReadersSaw("db1");
    }

    @Test
    void when_blank_after_is_set_then_a_prompt_semi_sync_failover_empties_no_key() {
        startWithDb2AsMaster(withBlankAfter(10, Setup.semiSync(MARIADB, 3)));

        assertReadersSaw("db1", "db2");
    }

    @Test
    void when_blank_after_is_set_then_the_first_entry_of_an_asynchronous_failover_empties_the_keys() {
        start(withBlankAfter(600, Setup.asynchronous(MARIADB, 2)));
        sim.commitListener = () -> assertThat(sim.log.state().isBlank(sim.cluster()))
                .isEqualTo(sim.cluster().isDemoting());

        db1.kill();

        expectMaster(db2);
        assertReadersSaw("db1", EMPTY, "db2");
    }

    @Test
    void when_blank_after_is_set_then_an_asynchronous_failover_with_a_hook_empties_the_keys() {
        startWithDb2AsMaster(withBlankAfter(
                600, Setup.asynchronous(MARIADB, 3).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SUCCEEDS)));

        assertReadersSaw("db1", EMPTY, "db2");
    }

    @Test
    void when_blank_after_is_set_then_a_manual_asynchronous_failover_during_a_pause_empties_the_keys() {
        start(withBlankAfter(600, Setup.asynchronous(MYSQL, 2)));
        sim.operator.pause(null, HOUR);
        db1.kill();
        sim.run(5_000);

        heliograph("failover orders --force");

        expectMaster(db2);
        assertReadersSaw("db1", EMPTY, "db2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "abort", "leader change", "second failover"})
    void when_a_semi_sync_failover_outlasts_blank_after_then_the_keys_are_emptied(String complication) {
        start(withBlankAfter(10, Setup.semiSync(MYSQL, 3)));
        stallFailover();
        sim.run(5_000);
        if (complication.equals("abort")) {
            heliograph("abort orders");
        } else if (complication.equals("leader change")) {
            sim.log.elect(sim.nodes.get(1));
        } else if (complication.equals("second failover")) {
            heliograph("failover orders");
        }

        sim.run(3_000);
        assertReadersSaw("db1");
        sim.run(3_000);
        assertReadersSaw("db1", EMPTY);
    }
}
