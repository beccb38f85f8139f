package io.heliograph.failover.sim.scenario;

import static io.heliograph.failover.model.Hook.FENCE;
import static io.heliograph.failover.model.Hook.POST_PROMOTE;
import static io.heliograph.failover.model.Hook.PRE_FAILOVER;
import static io.heliograph.failover.model.Hook.PRE_PROMOTE;
import static io.heliograph.failover.sim.SimHooks.Behaviour.FAILS;
import static io.heliograph.failover.sim.SimHooks.Behaviour.HANGS;
import static io.heliograph.failover.sim.SimHooks.Behaviour.SLOW;
import static io.heliograph.failover.sim.SimHooks.Behaviour.SUCCEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Warning;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimOperator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The hooks in switchovers and failovers. {@link SimHooks} checks their order throughout. */
@Tag("ha")
@Tag("simulation")
class HookScenarioTest extends Scenario {

    private static final String SWITCHOVER = "switchover orders --candidate db2:3306";

    /** The other hooks succeed at once. */
    private void start(Hook hook, SimHooks.Behaviour behaviour) {
        start(withHooks(Setup.semiSync(MYSQL, 3)).hook(hook, behaviour));
    }

    private static Setup withHooks(Setup setup) {
        return setup.hook(PRE_FAILOVER, SUCCEEDS).hook(PRE_PROMOTE, SUCCEEDS).hook(POST_PROMOTE, SUCCEEDS);
    }

    private List<String> runs() {
        return sim.hooks.runs.stream().map(SimHooks.Run::toString).toList();
    }

    private void expectRunning(Hook hook) {
        sim.expect(hook + " runs", 15_000, () -> sim.hooks.running().stream().anyMatch(run -> run.call.hook() == hook));
    }

    private void expectCommand(String command) {
        sim.expect(
                "the status shows " + command,
                25_000,
                () -> SimOperator.commandsOf(sim.status().worst().remedy()).contains("heliograph " + command));
    }

    // ---- switchover

    @Test
    void when_a_switchover_runs_then_each_hook_runs_once_at_its_point() {
        start(PRE_FAILOVER, SUCCEEDS);
        heliograph(SWITCHOVER);

        expectRunning(PRE_FAILOVER);
        assertThat(sim.writable()).containsExactly(db1);
        expectRunning(PRE_PROMOTE);
        assertThat(sim.writable()).isEmpty();
        expectRunning(POST_PROMOTE);
        assertThat(sim.writable()).containsExactly(db2);
        expectCompletion();

        assertThat(runs()).containsExactly("pre-failover db2", "pre-promote db2", "post-promote db2");
        assertThat(steps(Step.Type.HOOK).lines())
                .containsExactly(
                        "pre-failover succeeded",
                        "pre-promote succeeded for db2:3306",
                        "post-promote succeeded for db2:3306");
    }

    @ParameterizedTest
    @EnumSource(names = {"PRE_FAILOVER", "PRE_PROMOTE", "POST_PROMOTE"})
    void when_a_hook_outlasts_the_time_limit_of_a_switchover_then_that_completes(Hook hook) {
        start(hook, SLOW);
        heliograph(SWITCHOVER);
        expectCompletion();
        assertThat(sim.master()).isEqualTo(db2);
        assertThat(steps(Step.Type.BLOCKED)).doesNotContain("abort");
        assertThat(steps(Step.Type.WRITES_STOPPED)).isEqualTo("db1:3306 is demoted");
    }

    @Test
    void when_the_candidate_dies_during_pre_promote_then_the_time_limit_applies_again() {
        start(PRE_PROMOTE, HANGS);
        heliograph(SWITCHOVER);
        expectRunning(PRE_PROMOTE);
        db2.kill();
        sim.expect("db1 is writable again", 12_000, db1::isWritable);
    }

    @Test
    void when_pre_failover_vetoes_a_switchover_then_writes_never_stop_and_the_shown_command_overrides_it() {
        start(PRE_FAILOVER, FAILS);
        heliograph(SWITCHOVER);
        sim.expectAlways("db1 is writable", 6_000, db1::isWritable);

        assertThat(runs()).containsExactly("pre-failover db2", "post-promote db1");
        String reason = sim.reparent().reason();
        assertThat(reason).contains(SimHooks.ERROR);
        heliograph(reason.substring(reason.indexOf("switchover orders")));
        expectMaster(db2);
    }

    @ParameterizedTest
    @EnumSource(names = {"FAILS", "HANGS"})
    void when_pre_promote_fails_then_even_a_forced_switchover_rolls_back_and_post_promote_names_the_old_master(
            SimHooks.Behaviour behaviour) {
        start(PRE_PROMOTE, behaviour);
        heliograph(SWITCHOVER + " --ignore hook-veto");
        expectCompletion();

        expectMaster(db1);
        assertThat(runs()).containsExactly("pre-failover db2", "pre-promote db2", "post-promote db1");
        assertThat(steps(Step.Type.ABORTED)).contains("pre-promote hook failed: " + behaviour.failure);
    }

    @ParameterizedTest
    @EnumSource(names = {"PRE_FAILOVER", "PRE_PROMOTE"})
    void when_the_operator_aborts_a_switchover_during_a_hook_then_it_is_killed_and_post_promote_follows(Hook hook) {
        start(hook, HANGS);
        heliograph(SWITCHOVER);
        expectRunning(hook);
        sim.expect(
                "the status names the hook", 5_000, () -> sim.status().message().contains("hook is running"));

        heliograph("abort orders");

        sim.expect("post-promote runs", 1_000, () -> runs().contains("post-promote db1"));
        expectMaster(db1);
    }

    @Test
    void when_the_next_switchover_begins_during_post_promote_then_its_hooks_wait_for_that() {
        start(POST_PROMOTE, SLOW);
        heliograph(SWITCHOVER);
        expectRunning(POST_PROMOTE);
        SimHooks.Run first = sim.hooks.running().get(0);
        sim.run(1_000);

        heliograph("switchover orders --candidate db1:3306");

        expectMaster(db1, 15_000);
        assertThat(first.failure).isEmpty();
    }

    @Test
    void when_post_promote_fails_then_the_new_master_stays_and_the_timeline_has_the_next_step() {
        start(POST_PROMOTE, FAILS);
        heliograph(SWITCHOVER);
        expectCompletion();

        expectMaster(db2);
        assertThat(runs()).containsOnlyOnce("post-promote db2");
        assertThat(steps(Step.Type.HOOK)).contains("post-promote failed for db2:3306: " + SimHooks.ERROR, "by hand");
        assertThat(steps(Step.Type.COMPLETED)).contains("post-promote failed");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_pre_promote_runs_then_the_timeline_has_the_fencing_once_and_before_it(boolean isFailover) {
        start(Setup.semiSync(MYSQL, 3).hook(PRE_PROMOTE, SUCCEEDS));
        if (isFailover) {
            db1.kill();
        } else {
            heliograph(SWITCHOVER);
        }
        expectMaster(db2);

        assertThat(sim.reparent().timeline())
                .extracting(Step::type)
                .containsOnlyOnce(Step.Type.FENCED)
                .containsSubsequence(Step.Type.FENCED, Step.Type.HOOK);
    }

    // ---- failover

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_pre_failover_vetoes_a_failover_then_the_replicas_are_untouched_until_the_shown_command_runs(
            boolean isAutomatic) {
        Setup setup = withHooks(Setup.semiSync(MYSQL, 3)).hook(PRE_FAILOVER, FAILS);
        start(isAutomatic ? setup : setup.manual());
        sim.effectListener = (node, effect) -> sim.check(
                !(effect instanceof Effect.Start start && start.call() instanceof Call.Execute), "a server is changed");
        db1.kill();
        if (!isAutomatic) {
            heliograph("failover orders");
        }
        expectCommand("failover orders --force");
        sim.expectAlways("the command stays", 25_000, () -> lastResort().endsWith("--force"));
        assertThat(sim.hooks.runs).hasSize(3);
        sim.effectListener = (node, effect) -> {};

        runShownCommand();

        expectFailover();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_operator_stops_a_replica_during_a_veto_then_it_stays_stopped_and_is_not_promoted(
            boolean changesLeader) {
        start(PRE_FAILOVER, FAILS);
        db1.kill();
        expectCommand("failover orders --force");
        sim.safety.onStoppedByOperator(db2);
        db2.stopReplication();
        if (changesLeader) {
            sim.log.elect(sim.nodes.get(1));
        }
        sim.run(5_000);

        sim.setup.hook(PRE_FAILOVER, SUCCEEDS);

        expectMaster(sim.servers.all().get(2), 30_000);
        sim.expectAlways("db2 stays stopped", 15_000, () -> !db2.isReceiverStarted());
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"FAILS", "HANGS"})
    void when_pre_promote_fails_then_the_failover_blocks_and_the_shown_command_loses_nothing(
            SimHooks.Behaviour behaviour) {
        start(PRE_PROMOTE, behaviour);
        db1.kill();
        expectCommand("failover orders --candidate db2:3306 --force");
        assertThat(sim.writable()).isEmpty();
        assertThat(sim.status().message().contains(TimelineText.FORCE_WAITS_FOR_HOOK))
                .isEqualTo(behaviour == HANGS);

        runShownCommand();

        expectMaster(db2, SimHooks.TIMEOUT_MILLIS + 3_000);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_a_failed_hook_is_repaired_then_the_failover_continues() {
        start(PRE_PROMOTE, FAILS);
        db1.kill();
        expectCommand("failover orders --candidate db2:3306 --force");

        sim.setup.hook(PRE_PROMOTE, SUCCEEDS);

        expectMaster(db2);
    }

    @Test
    void when_the_candidate_dies_during_pre_promote_then_the_hook_runs_again_for_the_next_one() {
        start(withHooks(Setup.asynchronous(MYSQL, 3)).hook(PRE_PROMOTE, SLOW));
        db1.kill();
        expectRunning(PRE_PROMOTE);

        db2.kill();

        expectMaster(last, 30_000);
        expectRunning(POST_PROMOTE);
        assertThat(runs()).containsSubsequence("pre-promote db2", "pre-promote db3", "post-promote db3");
    }

    @Test
    void when_the_master_returns_during_pre_failover_then_the_hook_is_killed_and_post_promote_names_that_master() {
        start(PRE_FAILOVER, SLOW);
        db1.freeze();
        expectRunning(PRE_FAILOVER);

        db1.thaw();

        expectCompletion();
        sim.expectAlways("db1 stays the master", SimHooks.SLOW_MILLIS, db1::isWritable);
        assertThat(runs()).containsExactly("pre-failover db2", "post-promote db1");
    }

    @Test
    void when_the_master_restarts_read_only_then_only_post_promote_runs() {
        start(PRE_FAILOVER, SUCCEEDS);
        db1.restart(true);
        expectRunning(POST_PROMOTE);
        assertThat(runs()).containsExactly("post-promote db1");
    }

    @Test
    void when_post_promote_hangs_then_readiness_still_warns_of_a_replica_with_a_long_timeout() {
        start(POST_PROMOTE, HANGS);
        db1.restart(true);
        expectRunning(POST_PROMOTE);

        sim.operator.pause(last, HOUR); // otherwise, the leader would correct the timeout
        sim.run(1_000);
        last.setNetTimeout(60);
        sim.run(10_000);

        assertThat(sim.cluster().isReparenting()).isTrue();
        assertThat(ready().has(Warning.Kind.SLOW_DETECTION)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_pause_or_maintenance_begins_after_a_veto_then_the_hook_waits_for_its_end(boolean isPause) {
        start(PRE_FAILOVER, FAILS);
        db1.kill();
        expectCommand("failover orders --force");

        sim.operator.pause(isPause ? null : db1, HOUR);
        sim.setup.hook(PRE_FAILOVER, SUCCEEDS);

        sim.expectAlways("no hook starts", 25_000, () -> runs().size() == 1);
        runShownCommand();
        expectFailover();
    }

    @Test
    void when_pre_failover_has_succeeded_then_the_keys_are_emptied_before_pre_promote() {
        start(PRE_FAILOVER, SLOW);
        db1.kill();
        expectRunning(PRE_FAILOVER);
        assertThat(sim.cluster().isWithdrawn()).isFalse();
        expectRunning(PRE_PROMOTE);
        assertThat(sim.cluster().isWithdrawn()).isTrue();
    }

    @Test
    void when_most_nodes_see_the_master_write_again_after_a_veto_then_the_hook_waits_and_the_loss_limit_follows() {
        start(Setup.asynchronous(MYSQL, 2).hook(PRE_FAILOVER, FAILS));
        sim.log.dropsTransfers = true;
        cutFromMaster(db2);
        sim.network.cut(Network.host(db1), Network.host(sim.leader()));
        Runnable reconnect = sim.network.cut(List.of(Network.host(db1)), List.of(1, 2));
        expectCommand("failover orders --force");

        reconnect.run();
        sim.setup.hook(PRE_FAILOVER, SUCCEEDS);

        sim.expectAlways("db1 serves the applications", 25_000, liveness::isServed);
        assertThat(safeCommand()).isEqualTo("heliograph abort orders");
        db1.kill();
        expectCommand("failover orders --candidate db2:3306 --force");
        assertThat(sim.status().message()).contains("the maximum data loss is 5 s");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1_000, 2_000, 10_000})
    void when_a_crashed_master_responds_briefly_during_a_failover_then_its_downtime_is_no_data_loss(long delay) {
        start(Setup.asynchronous(MARIADB, 2).hook(PRE_FAILOVER, FAILS));
        sim.network.cut(Network.host(db1), Network.host(sim.leader()));
        cutFromMaster(db2);
        sim.run(2_500);
        db1.kill();
        expectRunning(PRE_FAILOVER);
        sim.run(delay);

        restartMasterBriefly();
        sim.setup.hook(PRE_FAILOVER, SUCCEEDS);

        expectMaster(db2, 30_000);
    }

    @Test
    void when_a_crashed_master_responds_briefly_during_a_failover_then_its_latest_writes_still_count() {
        startVetoedFailoverOfLiveMaster();
        cutFromMaster(db2);
        sim.run(10_000);
        db1.kill();
        sim.run(10_000);

        restartMasterBriefly();
        sim.setup.hook(PRE_FAILOVER, SUCCEEDS);

        expectNoPromotion(30_000);
        assertThat(sim.status().message()).contains("the maximum data loss is 5 s");
    }

    @ParameterizedTest
    @ValueSource(longs = {3_500, 10_000})
    void when_a_master_responds_only_with_errors_during_a_failover_then_that_time_counts_as_data_loss(long millis) {
        startVetoedFailoverOfLiveMaster();
        cutFromMaster(db2);
        sim.run(3_000);
        db1.setOutOfConnections(true);
        sim.run(millis);

        db1.kill();
        sim.setup.hook(PRE_FAILOVER, SUCCEEDS);

        expectNoPromotion(30_000);
        assertThat(sim.status().message()).contains("the maximum data loss is 5 s");
    }

    /** Afterwards, the hook still vetoes, db2 has caught up, and only the leader cannot reach db1. */
    private void startVetoedFailoverOfLiveMaster() {
        start(Setup.asynchronous(MYSQL, 2).hook(PRE_FAILOVER, FAILS));
        Runnable reconnectReplica = cutFromMaster(db2);
        sim.network.cut(Network.host(db1), Network.host(sim.leader()));
        List<Integer> followers = List.of(Network.host(sim.nodes.get(1)), Network.host(sim.nodes.get(2)));
        Runnable reconnectFollowers = sim.network.cut(List.of(Network.host(db1)), followers);
        expectRunning(PRE_FAILOVER);
        sim.run(3_000);
        reconnectReplica.run();
        reconnectFollowers.run();
        sim.run(15_000);
    }

    /** db1 runs read-only for long enough that a follower probes it. */
    private void restartMasterBriefly() {
        db1.restart(true);
        sim.run(1_200);
        db1.kill();
    }

    @Test
    void when_the_master_returns_writable_without_its_last_transactions_then_it_is_fenced_before_pre_promote() {
        start(Setup.semiSync(MYSQL, 3).hook(PRE_PROMOTE, FAILS));
        cutFromMaster(last);
        sim.run(3_000); // more writes than the applications can repeat before the next probe
        db1.kill();
        expectCommand("failover orders --candidate db2:3306 --force");

        db1.rebuildFrom(last); // as if the crash had lost what db3 lacks
        sim.safety.onSemiSyncOffByHand(db1);
        db1.setWritable();

        sim.expect("db1 is fenced", 3_000, () -> !db1.isWritable());
        assertThat(sim.cluster().isDemoting()).isTrue();
    }

    @Test
    void when_the_master_returns_without_its_last_transactions_then_a_veto_still_holds() {
        start(PRE_FAILOVER, FAILS);
        cutFromMaster(last);
        sim.run(300);
        db1.kill();
        expectCommand("failover orders --force");

        db1.rebuildFrom(last);

        expectNoPromotion(5_000);
    }

    @Test
    void when_the_old_master_cannot_be_made_read_only_then_a_forced_failover_still_runs_pre_promote() {
        start(Setup.semiSync(MYSQL, 3).hook(PRE_PROMOTE, SUCCEEDS));
        db1.setDiskFull(true);
        sim.expect(
                "the failover is accepted",
                30_000,
                () -> sim.now() % 1_000 == 0 && sim.operator.run("heliograph failover orders --force"));
        sim.expect("a replica is published", 30_000, () -> sim.master() != db1);
    }

    @Test
    void when_the_operator_aborts_a_failover_during_a_hook_then_it_is_killed_and_no_other_starts() {
        start(PRE_PROMOTE, SLOW);
        db1.kill();
        expectRunning(PRE_PROMOTE);

        heliograph("abort orders");

        sim.expect("the hook is killed", 100, () -> sim.hooks.running().isEmpty());
        expectNoPromotion(15_000);
        assertThat(runs()).hasSize(2);
    }

    @Test
    void when_a_hook_hangs_then_the_leader_reads_the_servers_twice_a_second() {
        start(PRE_FAILOVER, HANGS);
        heliograph(SWITCHOVER);
        expectRunning(PRE_FAILOVER);
        int[] reads = {0};
        sim.effectListener = (node, effect) ->
                reads[0] += effect instanceof Effect.Start start && start.call() instanceof Call.ReadLocked ? 1 : 0;
        sim.run(10_000);
        assertThat(reads[0]).isBetween(3, 3 * 21);
    }

    // ---- leader changes

    @ParameterizedTest
    @EnumSource(names = {"PRE_FAILOVER", "PRE_PROMOTE", "POST_PROMOTE"})
    void when_the_leader_changes_during_a_hook_then_it_is_killed_and_only_that_hook_runs_again(Hook hook) {
        start(hook, SLOW);
        heliograph(SWITCHOVER);
        expectRunning(hook);
        SimHooks.Run first = sim.hooks.running().get(0);
        sim.run(1_000);

        sim.log.elect(sim.nodes.get(1));

        expectCompletion();
        expectMaster(db2);
        assertThat(first.failure).isEqualTo("killed");
        assertThat(runs()).hasSize(4).filteredOn(first.toString()::equals).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_leader_dies_right_after_a_promotion_or_rollback_then_the_next_one_runs_post_promote(boolean fails) {
        start(PRE_PROMOTE, fails ? FAILS : SUCCEEDS);
        heliograph(SWITCHOVER);
        expectPhase(Reparent.Phase.REPOINTING);

        sim.leader().kill();

        expectCompletion();
        assertThat(runs()).containsOnlyOnce(fails ? "post-promote db1" : "post-promote db2");
    }

    @Test
    void when_the_leader_changes_while_the_old_master_is_down_then_post_promote_is_not_repeated() {
        start(POST_PROMOTE, SUCCEEDS);
        db1.kill();
        expectFailover();
        sim.run(3_000);

        sim.log.elect(sim.nodes.get(1));

        sim.run(5_000);
        assertThat(runs()).containsOnlyOnce("post-promote db2");
    }

    @Test
    void when_a_leader_has_lost_its_quorum_then_it_starts_no_hook() {
        start(PRE_FAILOVER, FAILS);
        db1.kill();
        expectRunning(PRE_FAILOVER);
        sim.run(9_800);
        SimNode.Process deposed = sim.leader().process();

        sim.network.cut(List.of(0), List.of(1, 2));

        sim.run(5_000);
        assertThat(sim.hooks.runs).filteredOn(run -> run.process == deposed).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void when_a_leader_lacks_the_pre_failover_hook_of_another_node_then_it_does_not_fail_over(int nodeWithHook) {
        Setup setup = Setup.asynchronous(MYSQL, 3).hook(PRE_FAILOVER, HANGS);
        setup.hasHooks = node -> node == nodeWithHook;
        start(setup);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);
        if (nodeWithHook == 0) {
            sim.leader().kill();
        }

        expectNoPromotion(10_000);
        assertThat(steps(Step.Type.BLOCKED)).contains("not set on the leader");
    }

    // ---- the fence hook

    @Test
    void when_a_switchover_runs_then_the_fence_hook_does_not() {
        start(FENCE, SUCCEEDS);

        heliograph(SWITCHOVER);
        expectCompletion();

        assertThat(runs()).containsExactly("pre-failover db2", "pre-promote db2", "post-promote db2");
    }

    @Test
    void when_the_fence_hook_fails_then_a_lossless_failover_continues() {
        start(FENCE, FAILS);

        db1.powerOff();

        expectFailover();
        assertThat(steps(Step.Type.HOOK)).contains("fence failed");
    }

    @Test
    void when_the_fence_hook_fails_then_an_asynchronous_failover_waits_and_a_forced_one_is_not_fenced() {
        start(Setup.asynchronous(MYSQL, 3).hook(FENCE, FAILS));

        isolateMasterWithApplication();

        expectNoPromotion(20_000);
        runShownCommand();
        expectFailover();
        assertThat(stepTypes()).contains(Step.Type.NOT_FENCED).doesNotContain(Step.Type.FENCED);
    }

    @ParameterizedTest
    @EnumSource(names = {"PRE_FAILOVER", "FENCE", "PRE_PROMOTE"})
    void when_a_hook_hangs_then_the_status_names_a_failover_that_kills_it_and_runs_no_other(Hook hook) {
        start(hook, HANGS);
        db1.kill();
        expectRunning(hook);
        sim.run(3_000);
        List<String> before = runs();
        assertThat(lastResort()).endsWith("--skip-hooks");

        runShownCommand();

        expectMaster(db2, 2_000);
        expectCompletion();
        assertThat(sim.hooks.running()).isEmpty();
        assertThat(runs()).isEqualTo(before);
    }

    @Test
    void when_a_pause_begins_during_pre_failover_then_the_failover_ends_and_nothing_has_changed() {
        start(withHooks(Setup.semiSync(MYSQL, 3)).hook(PRE_FAILOVER, SLOW).hook(FENCE, SUCCEEDS));
        db1.kill();
        expectRunning(PRE_FAILOVER);

        sim.operator.pause(null, HOUR);

        sim.expectAlways(
                "nothing changes",
                20_000,
                () -> !sim.cluster().isReparenting()
                        && db2.isReplicating()
                        && !sim.cluster().isWithdrawn());
        assertThat(sim.hooks.runs).extracting(run -> run.failure).containsExactly("killed");
        runShownCommand();
        expectMaster(db2, 20_000);
    }

    @Test
    void when_the_fence_hook_stops_a_master_that_has_just_returned_then_the_maximum_data_loss_still_holds() {
        start(Setup.asynchronous(MARIADB, 3).hook(FENCE, SLOW));
        List<Runnable> cuts = List.of(cutFromMaster(db2), cutFromMaster(last));
        Runnable isolation = isolateMasterWithApplication();
        expectRunning(FENCE);
        sim.run(SimHooks.SLOW_MILLIS - 3_000);
        isolation.run();
        sim.expect("the hook is killed", 3_000, () -> sim.hooks.running().isEmpty());

        db1.powerOff(); // the hook had requested that already

        expectNoPromotion(30_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.POSSIBLE_DATA_LOSS);
        cuts.forEach(Runnable::run);
        db1.restart(true);
        expectMaster(db1, 20_000);
    }

    @Test
    void when_a_failover_is_aborted_with_stopped_receivers_then_the_next_one_promotes_and_starts_the_replicas() {
        start(PRE_PROMOTE, SLOW);
        db1.kill();
        expectRunning(PRE_PROMOTE);
        heliograph("abort orders");
        sim.log.elect(sim.nodes.get(1));
        expectNoPromotion(5_000);

        heliograph("acknowledge orders");

        expectMaster(db2, 30_000);
        expectProtectionBy(last);
    }

    @Test
    void when_a_pause_and_a_new_leader_come_during_the_fence_hook_then_the_failover_completes() {
        start(FENCE, SLOW);
        db1.kill();
        expectRunning(FENCE);

        sim.operator.pause(null, HOUR);
        sim.log.elect(sim.nodes.get(1));

        expectMaster(db2, 20_000);
    }

    @Test
    void when_a_failover_begins_with_a_hook_then_it_is_not_called_slow_at_once() {
        start(FENCE, SLOW);
        sim.run(30_000);

        db1.kill();
        expectRunning(FENCE);

        assertThat(sim.status().condition()).isEqualTo(Condition.OPERATION_RUNNING);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300, 700, 1_100})
    void when_a_hook_fails_while_fencing_fails_as_well_then_the_status_names_the_hook(int offsetMillis) {
        start(Setup.asynchronous(MARIADB, 3).hook(PRE_PROMOTE, FAILS));
        db1.setDiskFull(true);
        sim.run(20_000 + offsetMillis);

        heliograph("failover orders");
        expectRunning(PRE_PROMOTE);
        sim.run(15_000);

        sim.expectAlways(
                "the status names the hook",
                60_000,
                () -> sim.status().message().contains("pre-promote hook failed"));
    }

    @Test
    void when_a_hook_times_out_then_the_status_always_offers_a_command() {
        start(PRE_FAILOVER, HANGS);
        db1.kill();
        sim.expect("the hook is shown", 10_000, () -> lastResort().endsWith("--skip-hooks"));

        sim.expectAlways(
                "a command is offered",
                SimHooks.TIMEOUT_MILLIS + 3_000,
                () -> lastResort().contains("--force"));

        assertThat(lastResort()).endsWith("--force");
    }
}
