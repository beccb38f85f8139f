package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.MasterChange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A new leader resumes a reparent, and the deposed one does no harm. */
@Tag("ci")
@Tag("simulation")
class LeaderChangeScenarioTest extends Scenario {

    /** What happens to the leader. */
    enum Fate {
        KILLED,
        /** It continues later, as if it still led. */
        FROZEN,
        /** It still reaches the servers. */
        CUT_FROM_GROUP
    }

    private static boolean isReparentCall(Effect effect) {
        return effect instanceof Effect.Start start
                && !(start.call() instanceof Call.Probe || start.call() instanceof Call.AskPeers);
    }

    private void depose(SimNode leader, Fate fate) {
        sim.trace(leader + " is " + fate);
        switch (fate) {
            case KILLED -> leader.kill();
            case FROZEN -> {
                leader.freeze();
                sim.after(3_000, leader::thaw);
            }
            case CUT_FROM_GROUP -> sim.network.cut(List.of(0), List.of(1, 2));
        }
        sim.log.elect(sim.nodes.get(1));
    }

    /** Returns false if the reparent has repointed every server with fewer effects. */
    private boolean deposeAfterEffect(int count, Fate fate, boolean isFailover) {
        start(Setup.semiSync(MYSQL, 3));
        int[] effects = {0};
        sim.effectListener = (node, effect) -> {
            if (node.index() == 0 && isReparentCall(effect) && ++effects[0] == count) {
                sim.after(0, () -> depose(node, fate));
            }
        };
        if (isFailover) {
            db1.kill();
        } else {
            heliograph("switchover orders --candidate db2:3306");
        }
        sim.expect(
                "db2 serves the applications after a leader change at effect " + count,
                10_000,
                () -> sim.master() == db2 && liveness.isServed() && last.replicatesFrom(db2));
        if (effects[0] < count) {
            return false;
        }
        sim.expectAlways("only db2 is writable", 3_500, () -> sim.writable().equals(List.of(db2)));
        assertThat(sim.safety.lostWrites()).isZero();
        assertThat(stepTypes()).containsOnlyOnce(Step.Type.STARTED, Step.Type.PUBLISHED, Step.Type.PROMOTED);
        return true;
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void when_the_leader_changes_after_any_effect_of_a_switchover_then_it_completes(Fate fate) {
        int count = 1;
        while (deposeAfterEffect(count, fate, false)) {
            count++;
        }
        assertThat(count).isGreaterThan(20);
    }

    @ParameterizedTest
    @EnumSource
    void when_the_leader_changes_after_any_effect_of_a_failover_then_it_completes(Fate fate) {
        int count = 1;
        while (deposeAfterEffect(count, fate, true)) {
            count++;
        }
        assertThat(count).isGreaterThan(15);
    }

    @Test
    void when_the_leader_changes_in_each_phase_then_the_timeline_is_complete_and_in_the_history() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        for (Reparent.Phase phase :
                List.of(Reparent.Phase.DEMOTING, Reparent.Phase.PROMOTING, Reparent.Phase.REPOINTING)) {
            expectPhase(phase);
            sim.log.elect(sim.nodes.get((sim.leader().index() + 1) % 3));
        }
        db1.restart(true);
        expectCompletion();

        assertThat(stepTypes())
                .containsSubsequence(
                        Step.Type.WRITES_STOPPED,
                        Step.Type.STARTED,
                        Step.Type.FENCED,
                        Step.Type.CANDIDATE_CHOSEN,
                        Step.Type.DATA_LOSS,
                        Step.Type.PUBLISHED,
                        Step.Type.PROMOTED,
                        Step.Type.REPOINTED,
                        Step.Type.COMPLETED);
        assertThat(Step.outageMillis(sim.reparent().timeline()).orElseThrow()).isBetween(2_000L, 4_000L);
        assertThat(sim.log.state().history().all())
                .singleElement()
                .extracting(MasterChange::timeline)
                .isEqualTo(sim.reparent().timeline());
    }

    @Test
    void when_the_leader_changes_after_the_demotion_then_the_timeline_still_says_how_long_writes_stopped() {
        start(Setup.asynchronous(MARIADB, 3));
        heliograph("switchover orders --candidate db2:3306");
        sim.expect("db1 is demoted", 5_000, () -> !db1.isWritable());
        depose(sim.leader(), Fate.KILLED);
        expectCompletion();

        assertThat(Step.outageMillis(sim.reparent().timeline())).isPresent();
        assertThat(Step.isOutageLowerBound(sim.reparent().timeline())).isTrue();
        assertThat(sim.trace()).anyMatch(line -> line.contains("Switchover of orders completed: db1:3306 -> db2:3306"));
    }

    /** The deposed leader's log still says that db2 is to be promoted, and it gets the locks, but not the barrier. */
    @Test
    void when_a_deposed_leader_resumes_after_another_switchover_then_it_promotes_nothing() {
        start(Setup.asynchronous(MYSQL, 3));
        SimNode old = sim.leader();
        heliograph("switchover orders --candidate db2:3306");
        sim.expect(
                "it knows the candidate",
                5_000,
                () -> old.state()
                        .clusters()
                        .get(Simulation.ALIAS)
                        .orElseThrow()
                        .master()
                        .address()
                        .equals(db2.address()));
        old.freeze();
        sim.network.cut(List.of(0), List.of(1, 2));
        sim.expect(
                "the new leader has completed it", 15_000, () -> !sim.cluster().isReparenting());
        heliograph("switchover orders --candidate db3:3306");
        expectMaster(last);
        expectCompletion();

        old.thaw();
        sim.expectAlways("only db3 is writable", 10_000, () -> sim.writable().equals(List.of(last)));
    }

    /** It had confirmed its leadership, and was deposed while its first reads were on their way. */
    @Test
    void when_a_deposed_leader_gets_its_locks_after_another_master_was_published_then_the_barrier_stops_it() {
        start(Setup.asynchronous(MYSQL, 3));
        SimNode old = sim.leader();
        heliograph("switchover orders --candidate db2:3306");
        sim.runUntil(() -> sim.reparent().phase() == Reparent.Phase.PROMOTING, 5_000);
        SimNode second = sim.nodes.get(1);
        old.kill();
        List<Runnable> cuts = new ArrayList<>();
        sim.effectListener = (node, effect) -> {
            if (node == second
                    && cuts.isEmpty()
                    && effect instanceof Effect.Start start
                    && start.call() instanceof Call.ReadLocked) {
                cuts.add(sim.network.cut(
                        List.of(1),
                        sim.servers.all().stream().map(Network::host).toList()));
                sim.network.cut(List.of(1), List.of(0, 2));
                old.start();
                sim.network.cut(0, Network.host(db2));
                sim.log.elect(old);
            }
        };
        sim.log.elect(second);
        sim.expect("node1 is cut off", 1_000, () -> !cuts.isEmpty());
        sim.run(100);
        heliograph("publish orders db1:3306");

        cuts.get(0).run();
        sim.expectAlways("db2 is not promoted", 5_000, () -> !db2.isWritable());
    }

    @Test
    void when_a_deposed_leader_loses_a_lock_during_a_statement_then_it_does_not_take_the_lock_back() {
        start(Setup.asynchronous(MYSQL, 3));
        BooleanSupplier isLate = interfereOnce(db2, "stop replica", Simulation.Interference.late(300));
        heliograph("switchover orders --candidate db2:3306");
        sim.expect("the promotion is on its way", 5_000, isLate);
        long locks = db2.locksTaken();

        depose(sim.leader(), Fate.CUT_FROM_GROUP);

        expectCompletion();
        assertThat(db2.locksTaken()).as("only by the new leader").isEqualTo(locks + 1);
    }

    @Test
    void when_the_promotion_of_a_deposed_leader_arrives_after_another_switchover_then_the_lock_rejects_it() {
        start(Setup.asynchronous(MYSQL, 3));
        BooleanSupplier isLate = interfereOnce(db2, "set writable", Simulation.Interference.late(15_000));
        heliograph("switchover orders --candidate db2:3306");
        sim.expect("the promotion is on its way", 5_000, isLate);
        depose(sim.leader(), Fate.KILLED);
        expectCompletion();
        heliograph("switchover orders --candidate db3:3306");
        expectMaster(last);

        sim.expectAlways("only db3 is writable", 15_000, () -> sim.writable().equals(List.of(last)));
    }
}
