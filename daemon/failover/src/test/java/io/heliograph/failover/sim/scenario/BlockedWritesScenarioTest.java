package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A master responds, but commits nothing. Its cluster has been steady, so that it is probed only once a second. */
@Tag("ha")
@Tag("simulation")
class BlockedWritesScenarioTest extends Scenario {

    private void startSteady(Setup setup) {
        setup.replicaInterval = Duration.ofSeconds(5);
        start(setup);
        sim.run(45_000);
    }

    private static boolean showsCondition(SimNode node) {
        return node.status().has(Condition.WRITES_BLOCKED);
    }

    private boolean isShownNowhere() {
        return sim.nodes.stream().noneMatch(BlockedWritesScenarioTest::showsCondition);
    }

    /** Every node shows the condition soon, and none ever withdraws it. */
    private void expectSteadyCondition() {
        Set<SimNode> showing = new HashSet<>();
        BooleanSupplier isSteady = () -> {
            sim.nodes.stream().filter(BlockedWritesScenarioTest::showsCondition).forEach(showing::add);
            return showing.stream().allMatch(BlockedWritesScenarioTest::showsCondition);
        };
        sim.expectAlways("the condition stays", 10_000, isSteady);
        assertThat(showing).hasSameElementsAs(sim.nodes);
        sim.expectAlways("the condition stays", 60_000, isSteady);
        assertThat(sim.cluster().reparentOrNull()).isNull();
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ",2000,0", MYSQL + ",1000,700", MARIADB + ",8000,2000"})
    void when_clients_give_up_behind_a_global_lock_then_the_condition_lasts_until_commits_resume(
            String version, long timeout, long pause) {
        startSteady(Setup.semiSync(version, 3));
        db1.clientTimeoutMillis = timeout;
        db1.clientPauseMillis = pause;

        db1.setGlobalLock(true);
        expectSteadyCondition();

        db1.setGlobalLock(false);
        sim.expect("the condition ends", 2_500, this::isShownNowhere);
    }

    /** On MariaDB, each of these commits moves the GTID position. */
    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_clients_give_up_waiting_for_acks_then_the_condition_lasts(String version) {
        startSteady(Setup.semiSync(version, 3).strict());

        db2.freeze();
        last.freeze();
        sim.every(2_000, db1::killClients);

        expectSteadyCondition();
    }

    @Test
    void when_backups_take_brief_locks_then_there_is_no_condition() {
        startSteady(Setup.semiSync(MARIADB, 3));

        sim.every(4_300, () -> {
            db1.setGlobalLock(true);
            sim.after(4_000, () -> db1.setGlobalLock(false));
        });

        sim.expectAlways("no condition", 30_000, this::isShownNowhere);
    }

    @Test
    void when_a_node_restarts_then_the_others_keep_the_condition() {
        startSteady(Setup.asynchronous(MYSQL, 3));
        db1.setGlobalLock(true);
        sim.run(60_000);

        for (SimNode restarted : sim.nodes) {
            restarted.restart();

            sim.expectAlways(
                    "the condition stays",
                    10_000,
                    () -> sim.nodes.stream().allMatch(node -> node == restarted || showsCondition(node)));
        }
    }

    enum Remedy {
        FAILOVER,
        FAILOVER_BY_RESTARTED_NODE,
        KILL,
        RESTART
    }

    @ParameterizedTest
    @EnumSource
    void when_a_blocked_master_is_replaced_or_restarted_then_the_outage_counts_from_its_last_commit(Remedy remedy) {
        startSteady(Setup.semiSync(MARIADB, 3));
        long stopped = sim.now();
        db1.setGlobalLock(true);
        sim.run(30_000);

        switch (remedy) {
            case FAILOVER -> heliograph("failover orders");
            case FAILOVER_BY_RESTARTED_NODE -> {
                sim.nodes.get(1).restart();
                sim.log.elect(sim.nodes.get(1));
                sim.run(10_000);
                heliograph("failover orders");
            }
            case KILL -> db1.kill();
            case RESTART -> db1.restart(true);
        }

        sim.expect("writes resume", 20_000, liveness::isServed);
        long measured = sim.now() - stopped;
        expectCompletion();
        assertThat(Step.outageMillis(sim.reparent().timeline()).orElseThrow()).isBetween(measured - 2_500, measured);
    }

    @Test
    void when_the_master_crashes_after_its_commits_have_resumed_then_the_outage_counts_from_the_crash() {
        startSteady(Setup.semiSync(MYSQL, 3));
        db1.setGlobalLock(true);
        sim.run(20_000);
        db1.setGlobalLock(false);
        sim.run(2_000);

        db1.kill();

        expectFailover();
        expectCompletion();
        assertThat(Step.outageMillis(sim.reparent().timeline()).orElseThrow()).isLessThan(5_000);
    }
}
