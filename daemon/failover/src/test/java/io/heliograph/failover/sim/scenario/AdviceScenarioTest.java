package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An operator who takes only safe steps gets the cluster back, and loses no write. {@link Promises} checks each step.
 */
@Tag("ha")
@Tag("simulation")
class AdviceScenarioTest extends Scenario {

    private static final int MAX_STEPS = 5;
    private static final long REACTION_MILLIS = 10_000;

    private Runnable reconnect = () -> {};

    private void expectRecoveryBySafeSteps(BooleanSupplier isRecovered) {
        for (int steps = 0; !sim.runUntil(isRecovered, REACTION_MILLIS); steps++) {
            sim.check(steps < MAX_STEPS, "the safe steps do not help: " + sim.status());
            sim.operator.followSafely(sim.status(), server -> {
                reconnect.run();
                reconnect = () -> {};
                if (!server.isRunning()) {
                    server.restart(true);
                }
            });
        }
        assertThat(sim.safety.lostWrites()).isZero();
    }

    private void loseLastReplicaAndMaster() {
        reconnect = sim.network.isolate(List.of(Network.host(last)));
        sim.run(5_000);
        sim.expect("every commit is acknowledged", 1_000, () -> sim.master().waitingCommits() == 0);
        sim.master().kill();
        sim.run(REACTION_MILLIS);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_dies_while_a_replica_is_cut_off_then_the_safe_step_brings_that_replica_back(String version) {
        startWithDb2AsMaster(Setup.semiSync(version, 4));

        loseLastReplicaAndMaster();

        assertThat(blocker().kind().text()).isEqualTo(Condition.DEAD_REPLICA.text());
        assertThat(sim.status().worst().remedy().step()).startsWith("Repair the network to " + last.address());
        assertThat(lastResort()).endsWith("--force");
        expectRecoveryBySafeSteps(liveness::isServed);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_failover_of_a_truncated_master_is_aborted_then_no_safe_step_makes_it_writable(boolean isPaused) {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4));
        sim.servers.all().forEach(each -> each.setApplierBlocked(true));
        sim.run(1_000);
        sim.expect("every commit is acknowledged", 1_000, () -> db2.waitingCommits() == 0);
        db2.setTruncatesAtRecovery(true);
        db2.restart(true);
        expectPhase(Reparent.Phase.DEMOTING);
        reconnect = sim.network.isolate(List.of(Network.host(last)));
        sim.run(5_000);
        sim.operator.pause(null, isPaused ? HOUR : 0);

        heliograph("abort orders");
        sim.servers.all().forEach(each -> each.setApplierBlocked(false));

        sim.expectAlways(
                "the master is to stay read-only",
                REACTION_MILLIS,
                () -> !safeCommand().contains("read_only"));
        assertThat(sim.cluster().isReparenting())
                .as("the aborted failover has started again")
                .isFalse();
        assertThat(sim.status().conditions())
                .anyMatch(each -> each.message().endsWith("has aborted the replacement of the master db2:3306"));
        expectRecoveryBySafeSteps(liveness::isServed);
        assertThat(sim.master()).isNotSameAs(db2);
    }

    @Test
    void when_a_restarted_master_has_lost_writes_that_only_relay_logs_have_then_no_safe_step_makes_it_writable() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        sim.servers.all().forEach(each -> each.setApplierBlocked(true));
        sim.run(1_000);

        db1.setTruncatesAtRecovery(true);
        db1.restart(true);
        db1.setTruncatesAtRecovery(false); // as if its disk had lost them: no setting reveals that

        sim.expectAlways(
                "the master is to stay read-only",
                REACTION_MILLIS,
                () -> !safeCommand().contains("read_only"));
        assertThat(lastResort()).isEqualTo("heliograph failover orders");
    }

    @Test
    void when_the_nodes_have_seen_the_commit_that_a_restart_truncates_then_the_advice_is_not_to_stop_the_master() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4));
        sim.applications.isIdle = true;
        sim.run(1_000);
        last.restart(true); // makes the leader record the positions of all servers
        sim.run(REACTION_MILLIS);
        reconnect = sim.network.isolate(List.of(Network.host(last)));
        sim.run(5_000);

        db2.kill();
        db2.truncate(3);
        db2.setTruncatesAtRecovery(true);
        db2.restart(true);
        sim.applications.isIdle = false;
        sim.run(REACTION_MILLIS);

        assertThat(sim.status().worst().impact()).isEqualTo(Impact.NO_WRITES);
        assertThat(sim.status().message()).contains("lacks transactions that it had before");
        assertThat(lastResort()).endsWith("--force");
        expectRecoveryBySafeSteps(liveness::isServed);
    }

    @Test
    void when_the_master_returns_truncated_while_a_replica_is_cut_off_then_the_status_names_the_loss() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4));
        loseLastReplicaAndMaster();

        db2.setTruncatesAtRecovery(true);
        db2.restart(true);
        sim.run(REACTION_MILLIS);

        assertThat(sim.status().message()).contains("has lost transactions that it had sent");
        expectRecoveryBySafeSteps(liveness::isServed);
    }

    @Test
    void when_a_switchover_is_aborted_before_its_candidate_is_writable_then_the_safe_step_promotes_it() {
        start(Setup.semiSync(MYSQL, 3));
        heliograph("switchover orders --candidate db2:3306");
        expectPhase(Reparent.Phase.PROMOTING);

        heliograph("abort orders");

        expectRecoveryBySafeSteps(liveness::isServed);
        assertThat(sim.master()).isSameAs(db2);
    }

    @Test
    void when_a_pause_holds_a_lossless_failover_then_a_manual_failover_is_the_safe_step() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));
        sim.operator.pause(null, HOUR);

        db2.kill();
        sim.leader().restart();
        sim.run(REACTION_MILLIS);

        assertThat(safeCommand()).isEqualTo("heliograph failover orders");
        expectRecoveryBySafeSteps(liveness::isServed);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_two_pauses_and_a_cooldown_hold_a_failover_then_one_problem_names_them_and_one_step_ends_it(
            String version) {
        start(Setup.semiSync(version, 4));
        sim.operator.prefer(db2);
        db1.kill();
        expectMaster(db2);
        expectCompletion();
        sim.run(4_000);
        pauseAs("alice", Simulation.ALIAS, "upgrade");
        pauseAs("bob", "", "rewiring");
        db2.kill();
        sim.run(REACTION_MILLIS);

        assertThat(sim.status().has(Condition.FAILOVER_UNAVAILABLE)).isFalse();
        assertThat(sim.status().worst().message())
                .containsSubsequence("alice", "upgrade", "bob", "rewiring", "cooldown", "replaced the master db1:3306");
        assertThat(sim.status().worst().remedy().action())
                .isEqualTo(new Remedy.Action(Remedy.Action.Kind.FAILOVER, null));

        runShownCommand();
        sim.expect("applications write again", REACTION_MILLIS, liveness::isServed);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    private void pauseAs(String by, String alias, String reason) {
        long now = sim.leader().wallMillis();
        sim.operator.commit(new Command.Attributed(by, new Command.Pause(alias, null, now + HOUR, now, reason)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_pause_or_maintenance_holds_a_lossy_failover_then_the_safe_step_starts_the_master(
            boolean isMaintenance) {
        start(Setup.asynchronous(MYSQL, 3));
        sim.operator.pause(isMaintenance ? db1 : null, HOUR);
        List.of(db2, last).forEach(each -> each.setReceiveLag(1_000));
        sim.run(2_000);

        db1.kill();
        sim.run(REACTION_MILLIS);

        expectRecoveryBySafeSteps(liveness::isServed);
        assertThat(sim.master()).isSameAs(db1);
    }

    @Test
    void when_a_replica_is_down_and_may_have_newer_writes_then_making_the_master_writable_is_only_the_last_resort() {
        start(Setup.asynchronous(MYSQL, 3).manual());
        db1.restart(true);
        last.kill();

        sim.run(REACTION_MILLIS);

        assertThat(lastResort()).contains("read_only = 0");
        expectRecoveryBySafeSteps(liveness::isServed);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_replication_was_stopped_then_the_safe_step_starts_it(boolean isOnlyApplier) {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4));
        if (isOnlyApplier) {
            last.stopApplier();
        } else {
            last.stopReplication();
        }

        expectRecoveryBySafeSteps(last::isReplicating);
    }

    @Test
    void when_a_replica_has_diverged_then_the_safe_step_rebuilds_it() {
        start(Setup.semiSync(MYSQL, 3).rebuild());

        last.writeAsAdmin(transaction -> {});

        expectRecoveryBySafeSteps(() -> last.isReplicating() && !last.hasMoreThan(db1));
    }

    @Test
    void when_the_master_and_its_replicas_have_crashed_then_the_master_is_started_first() {
        start(Setup.semiSync(MARIADB, 3));
        List.of(db2, last).forEach(each -> each.setApplierBlocked(true));
        sim.run(1_000);

        sim.servers.all().forEach(SimServer::kill);
        sim.run(REACTION_MILLIS);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.DEAD_REPLICA)
                .hasSize(2)
                .allMatch(each -> each.remedy().step().startsWith("Start " + db1.address()));
    }

    @Test
    void when_a_replica_has_taken_writes_as_a_master_then_making_the_old_master_writable_is_no_safe_step() {
        start(Setup.asynchronous(MYSQL, 3).manual());
        db1.restart(true);

        db2.writeAsAdmin(transaction -> {});
        sim.run(REACTION_MILLIS);

        assertThat(lastResort()).contains("read_only = 0");
    }

    private void lockMaster() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));
        db2.lockHolder = 77;
        db2.setGlobalLock(true);
        sim.run(REACTION_MILLIS);
    }

    @Test
    void when_a_session_holds_a_global_lock_then_the_safe_step_ends_it() {
        lockMaster();

        expectRecoveryBySafeSteps(liveness::isServed);

        assertThat(sim.master()).isSameAs(db2);
    }

    @Test
    void when_the_checker_lets_a_last_resort_lose_any_writes_then_its_cost_says_so() {
        start(Setup.semiSync(MARIADB, 3));

        assertThat(Stream.concat(sim.promises.withUnknownLoss(), Stream.of(Advice.releasingFailover(Advice.WAIT))))
                .allSatisfy(remedy -> assertThat(remedy.lastResort().cost()).contains(Advice.UNKNOWN_LOSS));
    }

    @Test
    void when_the_last_resort_for_a_locked_master_announces_no_loss_then_it_loses_nothing() {
        lockMaster();
        Remedy remedy = sim.status().worst().remedy();
        assertThat(remedy.lastResort().cost()).endsWith("No acknowledged write is lost.");

        sim.operator.takeLastResort(remedy);

        sim.expect("a replica takes over", 20_000, () -> sim.master() != db2 && liveness.isServed());
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_the_published_master_is_still_a_replica_then_no_safe_step_discards_its_relay_log() {
        start(Setup.asynchronous(MARIADB, 2).manual());
        db2.setApplierBlocked(true);
        sim.run(1_000);
        db1.setTruncatesAtRecovery(true);
        db1.restart(true);
        sim.run(REACTION_MILLIS);

        heliograph("publish orders " + db2.address() + " --force");

        sim.expectAlways(
                "the relay log is to stay",
                REACTION_MILLIS,
                () -> !safeCommand().contains("reset replica all"));
        assertThat(lastResort()).contains("reset replica all");
    }

    @Test
    void when_only_a_relay_log_has_a_write_of_another_server_then_making_the_master_writable_is_no_safe_step() {
        start(Setup.asynchronous(MARIADB, 3).manual().below(3, 2));
        sim.applications.isIdle = true;
        sim.run(1_000);
        last.setApplierBlocked(true);
        db2.writeAsAdmin(transaction -> {});
        sim.expect("the write is in a relay log", 1_000, last::hasRelayLog);
        db2.kill();
        db2.truncate(1);
        db2.restart(true);
        sim.run(REACTION_MILLIS);

        db1.beginReadOnly();

        sim.expectAlways(
                "the master is to stay read-only",
                REACTION_MILLIS,
                () -> !safeCommand().contains("read_only"));
        assertThat(safeCommand()).isEqualTo("heliograph failover orders");
        runShownCommand();
        last.setApplierBlocked(false);
        sim.applications.isIdle = false;
        expectRecoveryBySafeSteps(liveness::isServed);
        assertThat(sim.master()).isSameAs(last);
    }

    @Test
    void when_an_applier_has_failed_then_the_advice_is_the_same_whichever_node_has_probed_it_last() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4));
        last.setApplierBroken(true);
        sim.run(REACTION_MILLIS);

        Remedy expected = Advice.repairApplier(Simulation.ALIAS, last.address());
        sim.expectAlways(
                "the advice is to correct the row",
                REACTION_MILLIS,
                () -> sim.status().conditions().stream()
                        .anyMatch(each -> each.remedy().equals(expected)));
    }

    @Test
    void when_a_hook_holds_a_failover_that_has_no_candidate_then_the_last_resort_is_to_abort_it() {
        start(Setup.asynchronous(MARIADB, 2).hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.HANGS));
        db1.kill();
        sim.expect("the hook runs", REACTION_MILLIS, () -> !sim.hooks.running().isEmpty());
        db2.powerOff();
        db1.setTruncatesAtRecovery(true);
        db1.restart(true);

        sim.run(SimHooks.TIMEOUT_MILLIS + 5_000);

        assertThat(lastResort()).isEqualTo("heliograph abort orders");
        liveness.checkRecovery(() -> {});
    }
}
