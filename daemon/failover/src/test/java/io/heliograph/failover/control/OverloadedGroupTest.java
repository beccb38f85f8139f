package io.heliograph.failover.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.fsm.RegisteredCluster;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes that are too slow even to probe each server once in {@link ClusterView#FRESH}. */
@Tag("simulation")
@Tag("ha")
class OverloadedGroupTest {

    private static final int CLUSTERS = 240;
    private static final int SLOW_CALLS_PER_TICK = 6;
    private static final int TICKS_PER_SECOND = 10;

    private static final int MAX_GAP_SECONDS = 45;

    private VirtualGroup group;

    private void setUp(int clusters, String version, int callsPerTick) {
        group = new VirtualGroup(clusters, version);
        group.callsPerTick = callsPerTick;
        FailoverPolicy policy =
                FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, ServerStatus.DAY_MILLIS), List.of());
        group.clusters.keySet().forEach(alias -> group.nodes.forEach(node -> node.setPolicy(alias, policy)));
        expectSteadyProgress(this::isProtected, clusters, second -> {});
        run(10);
        group.callsPerTick = SLOW_CALLS_PER_TICK;
    }

    private void run(int seconds) {
        IntStream.range(0, seconds * TICKS_PER_SECOND).forEach(tick -> group.tick());
    }

    private void killMasters(int count) {
        group.clusters.values().stream()
                .limit(count)
                .forEach(servers -> servers.all().get(0).kill());
        group.served.clear();
    }

    private boolean isProtected(RegisteredCluster cluster) {
        return cluster.roles().isProtected() && !cluster.isReparenting();
    }

    private boolean isReplaced(RegisteredCluster cluster) {
        return cluster.reparentOrNull() != null
                && group.server(cluster.master().address()).isWritable();
    }

    private long count(Predicate<RegisteredCluster> filter) {
        return group.leader().state().clusters().all().stream().filter(filter).count();
    }

    private void expectSteadyProgress(Predicate<RegisteredCluster> isDone, int expected, IntConsumer eachSecond) {
        long done = 0;
        for (int second = 1, gap = 0; done < expected; second++) {
            run(1);
            eachSecond.accept(second);
            gap = count(isDone) > done ? 0 : gap + 1;
            done = count(isDone);
            assertThat(gap)
                    .as("seconds without progress after %d of %d", done, expected)
                    .isLessThan(MAX_GAP_SECONDS);
        }
    }

    private void assertThatNoHealthyServerWasBlamed() {
        List<Effect> effects =
                group.nodes.stream().flatMap(node -> node.effects.stream()).toList();
        assertThat(effects.stream()
                        .flatMap(effect -> effect instanceof Effect.Show show
                                ? show.status().conditions().stream()
                                : Stream.empty())
                        .map(ActiveCondition::kind)
                        .distinct())
                .doesNotContain(Condition.PROBE_FAILED, Condition.NO_QUORUM, Condition.COMMITTING_ALONE);
        assertThat(group.leader().state().clusters().all().stream()
                        .flatMap(cluster -> Stream.ofNullable(cluster.reparentOrNull()))
                        .flatMap(reparent -> reparent.timeline().stream())
                        .filter(step -> step.type() == Step.Type.BLOCKED))
                .isEmpty();
        assertThat(group.served.stream()
                        .filter(call -> call instanceof Call.Commit commit
                                && commit.command() instanceof Command.SetRoleState set
                                && set.state().protection() == RoleState.Protection.COMMITTING_ALONE)
                        .count())
                .isZero();
    }

    @Test
    void when_all_masters_die_and_the_leader_keeps_changing_then_failovers_keep_finishing() {
        setUp(CLUSTERS, SimServer.NEWER_MYSQL, Integer.MAX_VALUE);

        killMasters(CLUSTERS);

        expectSteadyProgress(this::isReplaced, CLUSTERS, second -> {
            if (count(this::isReplaced) < CLUSTERS * 3 / 4) {
                assertThat(count(cluster -> isReplaced(cluster) && isProtected(cluster)))
                        .as("clusters whose routine work has gone before an outage")
                        .isLessThan(CLUSTERS / 4);
            }
            if (second % 70 == 0) {
                group.changeLeader();
            }
        });
        assertThatNoHealthyServerWasBlamed();
        assertThat(group.nodes.get(0).effects.stream().filter(Effect.ShowOverload.class::isInstance))
                .anyMatch(effect -> ((Effect.ShowOverload) effect).waitingFailovers() > CLUSTERS / 2);
    }

    @Test
    void when_the_first_failovers_stay_blocked_then_the_others_finish_and_routine_work_goes_on() {
        setUp(CLUSTERS, SimServer.MARIADB, Integer.MAX_VALUE);
        int blocked = 70;
        group.clusters.values().stream()
                .limit(blocked)
                .forEach(servers -> servers.all().get(2).kill());

        killMasters(CLUSTERS);

        expectSteadyProgress(this::isReplaced, CLUSTERS - blocked, second -> {});
        assertThatNoHealthyServerWasBlamed();
        Predicate<RegisteredCluster> isHealed = cluster -> isReplaced(cluster) && isProtected(cluster);
        expectSteadyProgress(isHealed, (int) count(isHealed) + 5, second -> {});
    }

    @Test
    void when_slow_nodes_set_all_clusters_up_then_no_server_is_blamed() {
        setUp(40, SimServer.MARIADB, SLOW_CALLS_PER_TICK);

        assertThatNoHealthyServerWasBlamed();
    }

    @Test
    void when_blocked_failovers_fill_the_rounds_then_a_promotion_by_another_tool_is_still_published() {
        setUp(81, SimServer.MARIADB, Integer.MAX_VALUE);
        group.nodes.forEach(node -> node.setPolicy("c80", FailoverPolicy.manual(List.of())));
        group.callsPerTick = Integer.MAX_VALUE;
        group.ticksPerRound = 9;
        group.clusters.values().stream()
                .limit(80)
                .forEach(servers -> servers.all().get(2).kill());
        killMasters(81);
        run(20);

        List<SimServer> servers = group.clusters.get("c80").all();
        SimServer promoted = servers.get(1);
        promoted.changeSource(null);
        promoted.setWritable();
        servers.get(2).changeSource(promoted);
        servers.get(2).startReplication();

        expectSteadyProgress(cluster -> cluster.master().address().equals(promoted.address()), 1, second -> {});
    }
}
