package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults of the nodes and of their network do not harm a healthy cluster, and a common cause harms only a few. */
@Tag("ha")
@Tag("simulation")
class NoHarmScenarioTest extends Scenario {

    private static final List<Integer> NODES = List.of(0, 1, 2);

    private void startWithBlanking(Setup setup) {
        setup.blankAfter = Duration.ofSeconds(3);
        start(setup);
    }

    private void expectUnharmed(SimServer master) {
        sim.expectAlways(
                master + " serves the applications",
                30_000,
                () -> sim.master() == master
                        && liveness.isServed()
                        && !sim.cluster().isWithdrawn());
    }

    @Test
    void when_every_node_is_alone_in_its_data_centre_then_no_master_is_fenced_by_default() {
        start(Setup.asynchronous(MARIADB, 3));

        NODES.forEach(node -> sim.network.cut(
                List.of(node),
                NODES.stream()
                        .filter(other -> !other.equals(node))
                        .flatMap(other -> Stream.of(other, Network.host(sim.db(other + 1))))
                        .toList()));

        expectUnharmed(db1);
    }

    // ---- blindness

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_nodes_reach_no_replica_or_only_a_stopped_one_then_the_master_is_not_dead(boolean reachesStopped) {
        startWithBlanking(Setup.semiSync(MARIADB, 3));

        last.stopReplication();
        sim.network.cut(
                NODES,
                Stream.of(db1, db2, last)
                        .limit(reachesStopped ? 2 : 3)
                        .map(Network::host)
                        .toList());

        expectUnharmed(db1);
        assertThat(sim.status().condition()).isEqualTo(Condition.UNREACHABLE_MASTER);
    }

    @Test
    void when_the_nodes_reach_only_a_replica_that_has_been_broken_for_long_then_the_master_is_not_dead() {
        startWithBlanking(Setup.asynchronous(MYSQL, 3));
        cutFromMaster(last);
        sim.run(30_000);

        sim.network.cut(NODES, List.of(Network.host(db1), Network.host(db2)));

        expectUnharmed(db1);
        assertThat(sim.status().condition()).isEqualTo(Condition.UNREACHABLE_MASTER);
    }

    @Test
    void when_a_hidden_replica_can_still_acknowledge_then_the_keys_stay() {
        startWithBlanking(Setup.semiSync(MYSQL, 3));

        cutFromMaster(last);
        sim.network.cut(NODES, List.of(Network.host(db1), Network.host(db2)));

        expectUnharmed(db1);
    }

    @Test
    void when_a_node_keeps_stalling_then_it_reports_that_once() {
        start(Setup.semiSync(MYSQL, 3));
        List<Boolean> reports = new ArrayList<>();
        sim.effectListener = (node, effect) -> {
            if (effect instanceof Effect.ShowOverload shown) {
                reports.add(shown.isOverloaded());
            }
        };

        stall(sim.nodes.get(1), 1);
        sim.run(35_000); // until the node has forgotten that stall
        assertThat(reports).isEmpty();
        stall(sim.nodes.get(1), 10);
        assertThat(reports).containsExactly(true);
        sim.run(40_000);
        assertThat(reports).containsExactly(true, false);
    }

    private void stall(SimNode node, int times) {
        for (int i = 0; i < times; i++) {
            node.freeze();
            sim.run(7_000);
            node.thaw();
            sim.run(300);
        }
    }

    // ---- the limit

    /** Returns the second master. */
    private SimServer useUpTheLimit(Setup setup) {
        setup.limit = new FailoverLimit(1, 90_000);
        startWithBlanking(setup.timing(1_400, 0).hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS));
        db1.kill();
        expectFailover();
        sim.run(15_000);
        sim.log.elect(sim.nodes.get(1));
        return sim.master();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_limit_is_reached_then_a_lossy_failover_changes_nothing_until_it_is_released_or_the_period_ends(
            boolean isReleased) {
        SimServer second = useUpTheLimit(Setup.asynchronous(MYSQL, 4));

        sim.network.isolate(
                List.of(Network.host(second), Network.application(0), Network.application(1), Network.application(2)));

        expectUnharmed(second);
        assertThat(sim.hooks.runs).hasSize(1);
        assertThat(lastResort()).isEqualTo("heliograph unsafe release-failovers");
        if (isReleased) {
            runShownCommand();
        }
        sim.expect("it is replaced", isReleased ? 5_000 : 60_000, () -> sim.master() != second);
    }

    @Test
    void when_the_limit_is_reached_then_a_lossless_failover_runs_without_the_fence_hook() {
        SimServer second = useUpTheLimit(Setup.semiSync(MYSQL, 4));

        second.kill();

        sim.expect("it is replaced", 5_000, () -> sim.master() != second);
        assertThat(sim.hooks.runs).hasSize(1);
        assertThat(steps(Step.Type.HOOK)).contains("fence skipped");
    }

    @Test
    void when_the_limit_is_reached_and_a_master_dies_while_it_is_made_writable_then_its_failover_waits_too() {
        SimServer second = useUpTheLimit(Setup.asynchronous(MYSQL, 4));
        second.restart(true);
        expectPhase(Reparent.Phase.DEMOTING);

        second.kill();

        sim.expectAlways("it is not replaced", 60_000, () -> sim.master() == second);
        sim.expect("it is replaced", 30_000, () -> sim.master() != second);
    }

    @Test
    void when_a_lossy_failover_has_not_started_then_the_keys_of_a_silent_master_stay() {
        startWithBlanking(Setup.asynchronous(MYSQL, 3).timing(60_000, 0));

        isolateMasterWithApplication();

        expectUnharmed(db1);
    }

    @Test
    void when_the_replicas_vanish_during_pre_failover_then_the_master_is_not_powered_off() {
        start(Setup.asynchronous(MYSQL, 3)
                .hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.SLOW)
                .hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS));
        isolateMasterWithApplication();
        expectPhase(Reparent.Phase.DEMOTING);
        sim.run(1_000);

        sim.network.cut(NODES, List.of(Network.host(db2), Network.host(last)));

        expectUnharmed(db1);
    }

    @Test
    void when_a_pause_comes_before_the_next_leader_starts_the_fence_hook_then_that_never_runs() {
        start(Setup.asynchronous(MYSQL, 3).hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS));
        isolateMasterWithApplication();
        expectPhase(Reparent.Phase.DEMOTING);

        sim.log.elect(sim.nodes.get(1));
        sim.operator.pause(null, HOUR);

        expectUnharmed(db1);
    }

    // ---- a slow step

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_receivers_do_not_stop_then_the_timeline_says_so_and_advises_no_force(boolean isSemiSync) {
        start(isSemiSync ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MARIADB, 3));
        sim.interference = (server, statement) -> statement.equals("stop replica io_thread")
                ? Simulation.Interference.late(25_000)
                : Simulation.Interference.NONE;

        db1.kill();
        sim.run(24_000);

        assertThat(steps(Step.Type.BLOCKED))
                .contains("still stopping its receiver", "doctor")
                .doesNotContain("--force", "unreachable");
        expectFailover();
    }

    /** All clusters share the log. Barriers are entries, too. */
    @ParameterizedTest
    @CsvSource({MARIADB + ", 3", MYSQL + ", 3", MYSQL + ", 1"})
    void when_a_server_changes_its_identity_in_every_read_then_the_log_grows_slowly_and_the_state_does_not(
            String version, int server) {
        start(Setup.semiSync(version, 3));
        sim.db(server).forgesIdentity = true;
        sim.run(40_000);
        long entries = sim.log.lastIndex();
        int bytes = sim.log.backup().length;

        sim.run(20_000);

        assertThat((sim.log.lastIndex() - entries) / 20)
                .as("entries per second")
                .isLessThanOrEqualTo(4);
        assertThat(sim.log.backup().length - bytes).as("growth of a snapshot").isLessThan(100);
    }
}
