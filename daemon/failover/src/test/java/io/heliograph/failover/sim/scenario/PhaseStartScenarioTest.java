package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.sim.OtherTools;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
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

    private static void assertFirstExecutes(List<Call<?>> calls, Class<?> operation) {
        assertThat(calls.getFirst())
                .isInstanceOfSatisfying(
                        Call.Execute.class,
                        first -> assertThat(first.operation()).isInstanceOf(operation));
    }

    private void expectFirstReads(List<Call<?>> calls) {
        sim.expect("the leader continues", 5_000, () -> !calls.isEmpty());
        assertThat(calls.getFirst()).isInstanceOf(Call.ReadLocked.class);
    }

    @Test
    void when_a_failover_has_begun_then_the_receivers_are_stopped_at_once() {
        start(Setup.semiSync(MARIADB, 3));
        List<Call<?>> calls = callsAfter(Command.BeginReparent.class, _ -> {});

        db1.kill();
        expectFailover();

        assertFirstExecutes(calls, Operation.StopReceiver.class);
    }

    @Test
    void when_a_candidate_is_published_then_it_is_promoted_at_once() {
        start(Setup.semiSync(MARIADB, 3));
        List<Call<?>> calls = callsAfter(Command.PromoteMaster.class, _ -> {});

        db1.kill();
        expectFailover();

        assertFirstExecutes(calls, Operation.Promote.class);
    }

    @Test
    void when_the_publication_takes_long_then_the_leader_sees_a_replica_that_was_promoted_meanwhile() {
        start(Setup.semiSync(MARIADB, 3));
        sim.operator.prefer(db2);
        sim.distanceMillis[db2.index()] = 150; // with the reads, a second passes, but no election begins
        List<Call<?>> calls = callsAfter(Command.PromoteMaster.class, leader -> {
            leader.freeze();
            sim.after(500, () -> new OtherTools(sim).promote(last));
            sim.after(900, leader::thaw);
        });

        db1.kill();

        expectFirstReads(calls);
        assertThat(sim.master()).isSameAs(db2);
        sim.expectAlways("db2 is not promoted", 2_000, () -> !db2.isWritable());
    }

    @Test
    void when_a_switchover_has_not_waited_for_a_distant_server_then_the_promotion_does() {
        start(Setup.semiSync(MARIADB, 3));
        sim.distanceMillis[last.index()] = 150;
        List<Call<?>> calls = callsAfter(Command.PromoteMaster.class, _ -> {});

        heliograph("switchover orders --candidate db2:3306");

        expectFirstReads(calls);
        expectMaster(db2);
    }

    @Test
    void when_an_operator_forces_a_failover_during_the_commit_then_the_leader_reads_again() {
        start(Setup.semiSync(MARIADB, 3));
        List<Call<?>> calls = callsAfter(Command.BeginReparent.class, _ -> {});
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);

        heliograph("failover orders --force --candidate db3:3306");

        expectFirstReads(calls);
        expectMaster(last);
    }

    @Test
    void when_the_master_has_only_restarted_then_the_leader_reads_it_again() {
        start(Setup.semiSync(MYSQL, 3));
        List<Call<?>> calls = callsAfter(Command.BeginReparent.class, _ -> {});

        db1.restart(true);

        expectFirstReads(calls);
        expectMaster(db1);
    }

    @ParameterizedTest
    @ValueSource(classes = {Command.BeginReparent.class, Command.PromoteMaster.class})
    void when_the_leader_pauses_during_the_commit_then_it_leaves_the_failover_to_its_successor(
            Class<? extends Command> type) {
        start(Setup.semiSync(MARIADB, 3));
        List<SimNode> paused = new ArrayList<>();
        callsAfter(type, leader -> {
            leader.freeze();
            paused.add(leader);
        });
        db1.kill();
        expectFailover();
        SimServer promoted = sim.master();
        List<Effect> executed = new ArrayList<>();
        sim.effectListener = (node, effect) -> {
            if (paused.contains(node) && effect instanceof Effect.Start start && start.call() instanceof Call.Execute) {
                executed.add(effect);
            }
        };

        paused.getFirst().thaw();

        sim.expectAlways("the new master stays", 5_000, () -> sim.writable().equals(List.of(promoted)));
        assertThat(executed).isEmpty();
    }

    @Test
    void when_a_returned_master_is_fenced_while_it_is_published_again_then_it_is_promoted() {
        start(Setup.semiSync(MARIADB, 3));
        sim.applications.isIdle = true;
        sim.distanceMillis[last.index()] = 100;
        List<Call<?>> calls = callsAfter(Command.PromoteMaster.class, _ -> {
            assertThat(sim.writable()).containsExactly(db1);
            db1.beginReadOnly();
        });
        db1.freeze();
        expectPhase(Reparent.Phase.DEMOTING);

        db1.thaw();

        expectFirstReads(calls);
        expectCompletion();
        assertThat(sim.writable()).containsExactly(db1);
    }
}
