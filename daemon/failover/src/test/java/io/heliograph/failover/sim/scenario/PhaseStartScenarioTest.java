package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.sim.OtherTools;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commit that begins a phase replaces the reads and the barrier of its first round, unless those are outdated. */
@Tag("ci")
@Tag("simulation")
class PhaseStartScenarioTest extends Scenario {

    /** Collects the calls of the admin loop that follow the first such command. */
    private List<Call<?>> callsAfter(Class<? extends Command> type, Consumer<SimNode> duringCommit) {
        List<Call<?>> calls = new ArrayList<>();
        boolean[] isProposed = {false};
        sim.effectListener = (node, effect) -> {
            Call<?> call = effect instanceof Effect.Start start ? start.call() : null;
            if (!isProposed[0] && call instanceof Call.Commit commit && type.isInstance(commit.command())) {
                isProposed[0] = true;
                sim.after(0, () -> duringCommit.accept(node));
            } else if (isProposed[0]
                    && (call instanceof Call.ReadLocked
                            || call instanceof Call.Barrier
                            || call instanceof Call.Execute)) {
                calls.add(call);
            }
        };
        return calls;
    }

    @ParameterizedTest
    @ValueSource(classes = {Command.BeginReparent.class, Command.PromoteMaster.class})
    void when_a_phase_of_a_failover_is_committed_then_its_operations_follow_at_once(Class<? extends Command> type) {
        start(Setup.semiSync(MARIADB, 3));
        List<Call<?>> calls = callsAfter(type, _ -> {});

        db1.kill();
        expectFailover();

        assertThat(calls.getFirst()).isInstanceOf(Call.Execute.class);
    }

    @Test
    void when_the_publication_takes_long_then_the_leader_sees_a_replica_that_was_promoted_meanwhile() {
        start(Setup.semiSync(MARIADB, 3));
        List<Call<?>> calls = callsAfter(Command.PromoteMaster.class, leader -> {
            leader.freeze();
            sim.after(500, () -> new OtherTools(sim).promote(last));
            sim.after(1_100, leader::thaw);
        });

        db1.kill();
        sim.expect("the leader continues", 5_000, () -> !calls.isEmpty());

        assertThat(calls.getFirst()).isInstanceOf(Call.ReadLocked.class);
        sim.expectAlways("db2 is not promoted", 2_000, () -> !db2.isWritable());
    }
}
