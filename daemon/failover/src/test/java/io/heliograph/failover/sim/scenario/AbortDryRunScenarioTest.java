package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.explain.DryRunText;
import io.heliograph.failover.model.Forecast;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.Simulation;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the dry run of an abort with what the leader does after the abort. */
@Tag("ha")
@Tag("simulation")
class AbortDryRunScenarioTest extends Scenario {

    private String dryRunThenAbort() {
        long now = sim.leader().wallMillis();
        Command abort = new Command.AbortReparent(
                Simulation.ALIAS, null, now, sim.cluster().policy().timing().cooldownAfterAbortMillis());
        Forecast forecast = sim.leader().ask(new Query.DryRunOf(Simulation.ALIAS, abort));
        assertThat(forecast.dryRun()
                        .before()
                        .clusters()
                        .get(Simulation.ALIAS)
                        .orElseThrow()
                        .isDemoting())
                .isTrue();
        heliograph("abort orders");
        return new DryRunText(now)
                .ofCluster(Simulation.ALIAS, abort, forecast).stream()
                        .map(DryRunText.Effect::text)
                        .collect(Collectors.joining("\n"));
    }

    private void startWithMasterThatDoesNotFlush() {
        start(Setup.semiSync(MYSQL, 3));
        db1.flushesCommits = false;
        sim.expect(
                "the log knows it", 3_000, () -> !sim.cluster().roles().master().isDurable());
    }

    private void demoteMaster() {
        heliograph("switchover orders --candidate db2:3306");

        sim.expect("db1 is demoted", 5_000, () -> !db1.isWritable());
    }

    @Test
    void when_the_replacement_of_a_restarted_master_is_aborted_then_it_waits_for_the_cooldown_as_the_dry_run_says() {
        startWithMasterThatDoesNotFlush();
        db1.powerOff();
        db1.restart(true);
        expectPhase(Reparent.Phase.DEMOTING);
        sim.run(10); // until the leader has applied the entry
        String effects = dryRunThenAbort();

        sim.expectAlways("the abort is to hold", 10_000, () -> !sim.cluster().isReparenting());
        assertThat(effects).contains("cooldown").doesNotContain("would begin at once", "is dead", "writable again");
        heliograph("acknowledge orders");
        expectFailover();
    }

    @Test
    void when_a_restarted_master_would_resume_during_the_cooldown_then_the_dry_run_says_so() {
        start(Setup.semiSync(MYSQL, 3));
        db1.restart(true);
        expectPhase(Reparent.Phase.DEMOTING);
        sim.run(10); // until the leader has applied the entry
        String effects = dryRunThenAbort();

        expectMaster(db1);
        assertThat(effects).contains("writable again at once").doesNotContain("would be blocked");
    }

    @Test
    void when_a_restarted_master_can_neither_resume_nor_be_replaced_then_the_dry_run_promises_neither() {
        startWithMasterThatDoesNotFlush();
        db1.powerOff();
        expectPhase(Reparent.Phase.DEMOTING);
        last.powerOff();
        db1.restart(true);
        sim.run(5_000);
        String effects = dryRunThenAbort();

        sim.expectAlways(
                "nothing happens",
                15_000,
                () -> sim.writable().isEmpty() && !sim.cluster().isReparenting());
        assertThat(effects).contains("the cooldown lasts").doesNotContain("at once");
    }

    @ParameterizedTest
    @CsvSource({"false, does not reach", "true, would stay read-only"})
    void when_the_master_of_a_switchover_has_crashed_then_the_dry_run_does_not_promise_writes(
            boolean hasRestarted, String expected) {
        startWithMasterThatDoesNotFlush();
        sim.operator.pause(null, HOUR);
        demoteMaster();
        db1.kill();
        if (hasRestarted) {
            db2.kill(); // otherwise, the switchover would complete

            db1.restart(true);
        }
        sim.run(1_200);
        String effects = dryRunThenAbort();

        sim.expectAlways("no server is writable", 10_000, () -> sim.writable().isEmpty());
        assertThat(effects).contains(expected).doesNotContain("made writable again");
    }
}
