package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Switchovers, and the operator's abort. */
@Tag("ci")
class SwitchoverScenarioTest extends Scenario {

    private void switchToDb2() {
        heliograph("switchover orders --candidate db2:3306");
    }

    /** Returns for how long no server was writable. */
    private long awaitOutage() {
        sim.expect("db1 is demoted", 5_000, () -> !db1.isWritable());
        long start = sim.now();
        sim.expect("a server is writable", 15_000, () -> !sim.writable().isEmpty());
        return sim.now() - start;
    }

    private void expectRollback(String cause) {
        expectPhase(Reparent.Phase.REPOINTING);
        expectMaster(db1);
        assertThat(steps(Step.Type.ABORTED)).contains(cause);
        assertThat(sim.writable()).containsExactly(db1);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_switchover_completes_then_roles_and_events_have_moved_and_writes_stopped_briefly(String version) {
        start(Setup.semiSync(version, 3).events());
        switchToDb2();

        assertThat(awaitOutage()).isLessThan(200);
        sim.expect("all is well", 10_000, () -> liveness.difference().isEmpty());
        assertThat(sim.master()).isSameAs(db2);
        assertThat(db1.enabledEvents()).isEmpty();
        assertThat(db2.enabledEvents()).containsExactly("shop.purge");
        assertThat(Step.outageMillis(sim.reparent().timeline()).orElseThrow()).isBetween(1L, 300L);
    }

    @Test
    void when_the_candidate_is_a_little_behind_then_it_is_promoted_only_after_it_has_applied_everything() {
        start(Setup.asynchronous(MYSQL, 3));
        db2.setReceiveLag(800);
        switchToDb2();

        expectMaster(db2);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_a_distant_master_responds_late_once_then_the_switchover_completes() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.distanceMillis[db1.index()] = 40;
        switchToDb2();
        sim.expect("db1 is demoted", 5_000, () -> !db1.isWritable());
        db1.freeze();
        sim.after(1_300, db1::thaw);

        expectMaster(db2, 5_000);
        expectCompletion();
    }

    @Test
    void when_a_third_server_is_distant_then_applications_do_not_wait_for_it() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.distanceMillis[last.index()] = 300;
        switchToDb2();

        assertThat(awaitOutage()).isLessThan(550);
    }

    @Test
    void when_the_response_to_the_demotion_is_lost_then_writes_stop_for_seconds_only() {
        start(Setup.asynchronous(MARIADB, 3));
        interfereOnce(db1, "set read_only", Simulation.Interference.LOST_RESPONSE);
        switchToDb2();

        assertThat(awaitOutage()).isLessThan(5_000);
    }

    @Test
    void when_the_operator_publishes_another_master_then_a_late_statement_causes_no_split_brain() {
        start(Setup.asynchronous(MARIADB, 3));
        BooleanSupplier isLate = interfereOnce(db2, "stop replica", Simulation.Interference.late(3_000));
        switchToDb2();
        sim.expect("the promotion has begun", 5_000, isLate);
        sim.operator.promoteByHand(last, false);
        heliograph("publish orders db3:3306");

        sim.expectAlways("only db3 is writable", 10_000, () -> sim.writable().equals(List.of(last)));
    }

    /** The leader keeps its connections, so that only the guard stops the rest of the promotion. */
    @Test
    void when_a_forced_failover_supersedes_a_slow_promotion_then_its_remaining_statements_are_not_sent() {
        start(Setup.asynchronous(MARIADB, 3));
        BooleanSupplier isLate = interfereOnce(db2, "stop replica", Simulation.Interference.late(3_000));
        switchToDb2();
        sim.expect("the promotion has begun", 5_000, isLate);
        heliograph("failover orders --candidate db3:3306 --force");

        sim.expectAlways("db2 stays read-only", 15_000, () -> !db2.isWritable());
        expectMaster(last);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_failover_follows_an_unfinished_one_that_lost_writes_then_it_refers_to_that_loss(boolean isAborted) {
        start(Setup.asynchronous(MARIADB, 3));
        db2.setReceiveLag(800);
        last.setReceiveLag(800);
        sim.expectAlways("db1 takes writes", 1_000, db1::isWritable);
        db1.kill();
        BooleanSupplier isLate = interfereOnce(db2, "reset replica all", Simulation.Interference.late(3_000));
        heliograph("failover orders --candidate db2:3306 --force");
        sim.expect("the promotion has begun", 15_000, isLate);
        assertThat(steps(Step.Type.DATA_LOSS)).isNotEmpty().doesNotContain("previous failover");
        if (isAborted) {
            heliograph("abort orders");
        }

        heliograph("failover orders --candidate db3:3306 --force");

        expectMaster(last);
        assertThat(sim.safety.lostWrites()).isPositive();
        assertThat(steps(Step.Type.DATA_LOSS))
                .contains(
                        "the previous failover, from db1:3306 to db2:3306, did not complete",
                        "heliograph history orders");
    }

    @Test
    void when_the_old_master_of_an_unfinished_failover_has_rejoined_then_no_later_failover_refers_to_it() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.kill();
        BooleanSupplier isLate = interfereOnce(db2, "reset replica all", Simulation.Interference.late(3_000));
        heliograph("failover orders --candidate db2:3306 --force");
        sim.expect("the promotion has begun", 15_000, isLate);
        assertThat(steps(Step.Type.DATA_LOSS)).isNotEmpty();
        heliograph("abort orders");
        sim.operator.promoteByHand(db2, true);
        db1.restart(true);
        sim.expectAlways("db2 is the master", 10_000, db2::isWritable);
        heliograph("rejoin orders db1:3306");
        sim.expect("db1 has rejoined", 30_000, () -> !stateOf(db1).isReplaced());

        db2.kill();
        heliograph("failover orders --candidate db3:3306 --force");

        expectMaster(last);
        assertThat(steps(Step.Type.DATA_LOSS)).doesNotContain("previous failover");
    }

    /** Otherwise, a semi-sync master would silently wait for its ACK. */
    @Test
    void when_the_old_master_cannot_connect_to_the_new_one_then_the_timeline_does_not_say_that_it_replicates() {
        start(Setup.asynchronous(MARIADB, 3));
        switchToDb2();
        expectPhase(Reparent.Phase.PROMOTING);
        cutFromMaster(db2);
        expectCompletion();
        assertThat(steps(Step.Type.BLOCKED)).contains("db1:3306 is not connected to db2:3306 yet: Can't connect");

        assertThat(steps(Step.Type.REPOINTED)).isEqualTo("db3:3306 replicates from db2:3306");
        assertThat(steps(Step.Type.COMPLETED)).isEqualTo("not connected: db1:3306");
    }

    @Test
    void when_a_privileged_client_writes_to_the_demoted_master_then_the_switchover_rolls_back() {
        start(Setup.asynchronous(MARIADB, 3));
        switchToDb2();
        sim.expect("db1 is demoted", 5_000, () -> !db1.isWritable());
        sim.after(45, () -> db1.writeAsAdmin(transaction -> {}));

        expectRollback("READ_ONLY ADMIN");
    }

    @Test
    void when_a_commit_is_in_progress_on_the_demoted_master_then_the_switchover_rolls_back() {
        start(Setup.asynchronous(MARIADB, 3));
        db1.setCommittingClient("cron@10.0.1.5:4711");
        switchToDb2();

        expectRollback("cron@10.0.1.5:4711");
    }

    @Test
    void when_a_long_statement_blocks_the_demotion_then_the_switchover_rolls_back_and_events_run_again() {
        start(Setup.asynchronous(MARIADB, 2).events());
        db1.setLongStatement(true);
        switchToDb2();

        expectRollback("does not become read-only");
        expectCompletion();
        assertThat(db1.enabledEvents()).containsExactly("shop.purge");
    }

    @Test
    void when_a_backup_locks_the_candidate_then_the_switchover_rolls_back_without_stopping_writes() {
        start(Setup.asynchronous(MYSQL, 3));
        switchToDb2();
        db2.setApplierBlocked(true);

        sim.expectAlways("applications can write", 12_000, liveness::isServed);
        assertThat(steps(Step.Type.ABORTED)).contains("db2:3306");
    }

    @Test
    void when_the_master_dies_during_a_switchover_then_a_failover_follows() {
        start(Setup.semiSync(MYSQL, 3));
        switchToDb2();
        db1.kill();

        expectFailover();
    }

    @Test
    void when_the_operator_has_stopped_a_replica_then_it_is_repointed_but_not_started() {
        start(Setup.asynchronous(MARIADB, 3));
        last.stopReplication();
        switchToDb2();
        expectCompletion();

        assertThat(last.source()).isSameAs(db2);
        assertThat(last.isReplicating()).isFalse();
        assertThat(steps(Step.Type.COMPLETED)).isEqualTo("replication is stopped: db3:3306");
    }

    @Test
    void when_a_replica_is_below_an_intermediate_master_then_it_stays_there() {
        start(Setup.asynchronous(MARIADB, 4).below(4, 3));
        switchToDb2();
        expectCompletion();

        assertThat(last.source()).isSameAs(sim.db(3));
    }

    @Test
    void when_an_intermediate_master_is_unreachable_then_its_replica_is_repointed() {
        start(Setup.asynchronous(MARIADB, 4).below(4, 3).manual());
        switchToDb2();
        expectPhase(Reparent.Phase.PROMOTING);
        sim.network.cut(List.of(Network.host(sim.db(3))), List.of(0, 1, 2));
        sim.expectAlways("db4 stays while it is connected", 8_000, () -> last.source() == sim.db(3));

        sim.expect("db4 is repointed", 5_000, () -> last.source() == db2);
    }

    @Test
    void when_a_replica_below_an_intermediate_master_is_promoted_then_the_servers_above_it_are_repointed() {
        start(Setup.asynchronous(MARIADB, 4).below(3, 2).below(4, 2));
        heliograph("switchover orders --candidate db4:3306");
        expectCompletion();

        assertThat(Stream.of(db1, db2, sim.db(3)).map(SimServer::source)).containsExactly(last, last, db2);
    }

    /** MariaDB lets some users write to a read-only server. */
    @Test
    void when_the_old_master_gets_errant_transactions_after_rejoining_then_the_switchover_completes_and_lists_it() {
        start(Setup.asynchronous(MARIADB, 3));
        switchToDb2();
        sim.expect("db1 has rejoined", 5_000, () -> db1.replicatesFrom(db2));
        sim.run(1_000);
        db1.writeAsAdmin(transaction -> {});

        expectCompletion();
        assertThat(steps(Step.Type.COMPLETED)).isEqualTo("not repointed, because of errant transactions: db1:3306");
    }

    @Test
    void when_the_new_master_is_made_read_only_while_a_replica_is_down_then_the_promotion_is_not_repeated() {
        start(Setup.asynchronous(MARIADB, 3));
        last.kill();
        switchToDb2();
        expectMaster(db2);
        db2.beginReadOnly();

        sim.expectAlways("db2 stays read-only", 20_000, () -> !db2.isWritable());
        assertThat(sim.reparent().phase()).isEqualTo(Reparent.Phase.DONE);
    }

    // ---- abort

    @Test
    void when_a_switchover_is_aborted_after_the_demotion_then_the_old_master_is_writable_again() {
        start(Setup.semiSync(MARIADB, 3));
        switchToDb2();
        sim.expect("db1 is demoted", 5_000, () -> !db1.isWritable());
        heliograph("abort orders");

        expectRollback("aborted by");
        sim.expect("all is well", 10_000, () -> liveness.difference().isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"false,PROMOTING", "false,REPOINTING", "true,DEMOTING", "true,PROMOTING", "true,REPOINTING"})
    void when_a_reparent_is_aborted_then_no_further_statement_runs_and_the_shown_commands_give_a_master(
            boolean isFailover, Reparent.Phase phase) {
        start(Setup.asynchronous(MARIADB, 3));
        if (isFailover) {
            db1.kill();
        } else {
            switchToDb2();
        }
        expectPhase(phase);
        heliograph("abort orders");
        sim.run(20);
        sim.interference = (server, statement) -> {
            sim.check(false, "after the abort, a statement is sent to " + server + ": " + statement);
            return Simulation.Interference.NONE;
        };
        sim.expectAlways("nothing starts", 15_000, () -> !sim.cluster().isReparenting());
        assertThat(stepTypes()).endsWith(Step.Type.ABORTED);

        sim.interference = (server, statement) -> Simulation.Interference.NONE;
        liveness.checkRecovery(() -> {});
        assertThat(sim.master().source()).isNull();
    }

    @Test
    void when_a_replica_is_repointed_just_after_the_promotion_then_the_timeline_is_in_order() {
        start(Setup.asynchronous(MYSQL, 3));
        interfereOnce(last, "stop replica", Simulation.Interference.late(300));

        heliograph("switchover orders --candidate db2:3306");

        expectCompletion();
        assertThat(sim.reparent().timeline()).extracting(Step::time).isSorted();
    }

    @Test
    void when_the_master_has_changed_then_any_leader_keeps_the_writers_off_the_old_one_for_a_minute() {
        start(Setup.semiSync(MYSQL, 3));
        heliograph("switchover orders --candidate db2:3306");
        expectMaster(db2);
        sim.operator.pause(null, HOUR);
        sim.operator.pause(db1, HOUR);
        last.kill();
        sim.run(2_000);
        sim.log.elect(sim.nodes.get(1));

        sim.expectAlways("db1 is drained", 55_000, () -> sim.now() - db1.writersDisconnectedAt < 3_000);
        sim.run(5_000);
        long end = sim.now();
        sim.run(10_000);

        assertThat(db1.writersDisconnectedAt).isLessThan(end);
        assertThat(db2.writersDisconnectedAt).isZero();
    }
}
