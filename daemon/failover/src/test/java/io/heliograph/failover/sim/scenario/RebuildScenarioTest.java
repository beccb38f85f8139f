package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.Rebuild.Phase;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rebuilds with the clone plugin on MySQL, and with the hook on MariaDB. {@link Erasures} checks S7 throughout. */
@Tag("ha")
@Tag("simulation")
class RebuildScenarioTest extends Scenario {

    private Runnable reconnectStaleReplicas;

    private static Setup three(String version) {
        return Setup.semiSync(version, 3).timing(1_400, 0).rebuild();
    }

    /** Replaces the master while its last commits reach no replica. Returns what brings it back. */
    private Runnable failOverWithUnacknowledgedCommits() {
        SimServer old = sim.master();
        Runnable heal = sim.network.isolate(List.of(Network.host(old)));
        old.write();
        old.write();
        sim.expect("a failover", 15_000, () -> sim.master() != old && liveness.isServed());
        expectCompletion();
        return heal;
    }

    private void startWithErrantOldMaster(Setup setup) {
        start(setup);
        failOverWithUnacknowledgedCommits().run();
        sim.expect("db1 cannot rejoin", 8_000, () -> stateOf(db1).isDiverged());
    }

    private void rebuild(SimServer server) {
        heliograph("rebuild orders " + server.address());
    }

    private List<Kind> refusalOf(String arguments) {
        assertThat(sim.operator.run("heliograph " + arguments)).isFalse();
        return sim.operator.refusal.stream().map(Blocker::kind).toList();
    }

    private Rebuild rebuildOf(SimServer server) {
        return sim.cluster().roles().of(server.address()).rebuild();
    }

    private void expect(SimServer server, Phase phase) {
        sim.expect(
                server + " is " + phase,
                40_000,
                () -> rebuildOf(server) != null && rebuildOf(server).phase() == phase);
    }

    private void expectErasure(SimServer server) {
        sim.expect(server + " is erased", 20_000, () -> sim.rebuilds.isCopying(server));
    }

    private void expectHealth() {
        sim.expect(
                "all is well",
                40_000,
                () -> liveness.difference().isEmpty()
                        && sim.cluster().roles().semiSyncSet().size()
                                == sim.servers.all().size() - 1);
        assertThat(sim.servers.all()).noneMatch(server -> server.hasMoreThan(sim.master()));
    }

    // ---- by command

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_an_errant_old_master_is_rebuilt_then_its_transactions_are_saved_and_it_protects_the_cluster(
            String version) {
        startWithErrantOldMaster(three(version));
        List<SimServer.Transaction> errant = db1.missingOn(sim.master());

        rebuild(db1);
        sim.expect(
                "progress",
                8_000,
                () -> rebuildOf(db1).phase() == Phase.COPYING
                        && rebuildOf(db1).progress().percent() > 0);
        expectHealth();

        assertThat(errant).hasSize(2).matches(unused -> sim.erasures.areSaved(errant));
        assertThat(rebuildOf(db1).plan().donor()).isEqualTo(last.address());
        assertThat(rebuildOf(db1).timeline())
                .extracting(Step::type)
                .containsExactly(
                        Step.Type.STARTED, Step.Type.SAVED, Step.Type.COPYING, Step.Type.COPIED, Step.Type.COMPLETED);
        assertThat(rebuildOf(db1).timeline().get(1).text()).contains("node0:/errant/1");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_semi_sync_replica_is_rebuilt_during_a_pause_and_its_maintenance_then_the_cluster_stays_protected(
            String version) {
        start(three(version));
        sim.operator.pause(null, HOUR);
        sim.operator.pause(last, HOUR);

        rebuild(last);
        sim.expectAlways("protected", 12_000, () -> sim.cluster().roles().isProtected() && liveness.isServed());

        assertThat(rebuildOf(last).phase()).isEqualTo(Phase.COMPLETED);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_only_live_replica_is_rebuilt_then_a_strict_cluster_refuses_and_another_commits_alone(String version) {
        start(three(version).strict());
        db2.kill();
        last.setApplierBroken(true);
        sim.run(5_000);
        last.setApplierBroken(false);
        assertThat(refusalOf("rebuild orders db3:3306")).containsExactly(Kind.SERVER_IN_USE);
        assertThat(sim.operator.followRefusal()).isTrue();

        rebuild(last);
        sim.expectAlways("writes continue", 10_000, liveness::isServed);

        assertThat(rebuildOf(last).plan().donor()).isEqualTo(db1.address());
        expectProtectionBy(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_semi_sync_replica_is_replaced_by_an_empty_writable_server_then_a_rebuild_fills_it(String version) {
        start(three(version));
        last.restore(new SimServer.Backup(List.of(), sim.servers.nextId(), 0, 1, 0));
        last.setWritable();
        sim.run(3_000);

        rebuild(last);

        expectHealth();
    }

    @Test
    void when_a_rebuild_could_do_harm_or_cannot_work_then_a_blocker_names_the_cause() {
        start(Setup.semiSync(MYSQL, 4).version(4, SimServer.NEWER_MYSQL).rebuild());
        sim.operator.pause(null, HOUR);
        assertThat(refusalOf("rebuild orders db1:3306")).containsExactly(Kind.SERVER_IN_USE);
        assertThat(refusalOf("rebuild orders db4:3306")).containsExactly(Kind.VERSION_MISMATCH);
        assertThat(refusalOf("rebuild orders db2:3306 --donor db2:3306")).containsExactly(Kind.NO_DONOR);
        sim.rebuilds.withoutPlugin.add(sim.db(3));
        assertThat(refusalOf("rebuild orders db2:3306")).containsExactly(Kind.MISSING_PLUGIN);
        db2.setWritable();
        assertThat(refusalOf("rebuild orders db2:3306")).containsExactly(Kind.SPLIT_BRAIN);
        db1.beginReadOnly();
        sim.run(500);
        assertThat(refusalOf("rebuild orders db3:3306")).containsExactly(Kind.MASTER_READ_ONLY);
    }

    @Test
    void when_a_copy_is_running_then_neither_its_recipient_nor_its_donor_serves_another_purpose() {
        start(Setup.semiSync(MYSQL, 4).rebuild());
        sim.rebuilds.copyMillis = HOUR;
        heliograph("rebuild orders db4:3306 --donor db2:3306");
        expectErasure(last);

        assertThat(refusalOf("rebuild orders db4:3306")).containsExactly(Kind.OUT_OF_SERVICE);
        assertThat(refusalOf("rebuild orders db2:3306")).containsExactly(Kind.SERVER_IN_USE);
        assertThat(refusalOf("rebuild orders db3:3306 --donor db2:3306")).containsExactly(Kind.NO_DONOR);
        assertThat(refusalOf("rebuild orders db3:3306 --donor db4:3306")).containsExactly(Kind.NO_DONOR);
        assertThat(refusalOf("switchover orders --candidate db4:3306")).containsExactly(Kind.OUT_OF_SERVICE);
        assertThat(sim.operator.run("heliograph publish orders db4:3306")).isFalse();
        assertThat(sim.operator.run("heliograph unsafe accept-data orders db4:3306"))
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_changes_twice_during_a_copy_then_neither_waits_for_the_other(String version) {
        start(Setup.semiSync(version, 4).rebuild());
        sim.rebuilds.copyMillis = 30_000;
        heliograph("rebuild orders db4:3306 --donor db3:3306");
        expectErasure(last);

        heliograph("switchover orders --candidate db2:3306");
        expectMaster(db2, 2_000);
        sim.run(6_000);
        db2.kill();
        sim.expect("a failover", 4_000, () -> sim.master() != db2 && liveness.isServed());

        expect(last, Phase.COMPLETED);
        assertThat(sim.erasures.count()).isOne();
    }

    @Test
    void when_a_copy_takes_an_errant_transaction_from_its_donor_then_its_rebuild_fails_and_both_servers_are_diverged() {
        start(three(MARIADB));
        sim.rebuilds.copyMillis = 8_000;
        heliograph("rebuild orders db3:3306 --donor db2:3306");
        expectErasure(last);
        db2.writeAsAdmin(transaction -> {});
        expect(last, Phase.FAILED);
        sim.run(5_000);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.ERRANT_TRANSACTIONS)
                .extracting(each -> each.server())
                .containsExactly(db2.address());
        assertThat(stateOf(last).isDiverged()).isTrue();

        List<SimServer.Transaction> errant = db2.missingOn(db1);
        rebuild(db2);
        expect(db2, Phase.COMPLETED);
        sim.run(3_000);
        assertThat(errant).hasSize(1).matches(unused -> sim.erasures.areSaved(errant));
        assertThat(awaitText(Condition.REBUILD_STALLED, 20_000)).contains("db3:3306");

        heliograph("rebuild orders db3:3306 --discard-errant");
        expectErasure(last);
        expectHealth();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_restored_group_has_forgotten_the_rebuild_that_copied_an_errant_transaction_then_both_servers_show_it(
            boolean hasMasterReplicated) {
        start(three(MARIADB));
        if (hasMasterReplicated) {
            for (SimServer next : List.of(last, db1)) {
                heliograph("switchover orders --candidate " + next.address());
                expectMaster(next);
                expectHealth();
            }
        }
        byte[] backup = sim.log.backup();
        sim.rebuilds.copyMillis = 8_000;
        heliograph("rebuild orders db3:3306 --donor db2:3306");
        expectErasure(last);
        db2.writeAsAdmin(transaction -> {});
        expect(last, Phase.FAILED);

        sim.operator.restore(backup);
        sim.run(20_000);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.ERRANT_TRANSACTIONS)
                .extracting(each -> each.server())
                .containsExactlyInAnyOrder(db2.address(), last.address());
    }

    @Test
    void when_a_restored_group_takes_the_master_for_incomplete_then_it_says_so_and_an_acknowledgement_publishes_it() {
        start(three(MYSQL));
        rebuild(last);
        expectErasure(last);
        byte[] backup = sim.log.backup();
        expect(last, Phase.COMPLETED);
        expectHealth();
        heliograph("switchover orders --candidate db3:3306");
        expectMaster(last);
        expectCompletion();

        sim.operator.restore(backup);
        sim.run(3_000);

        assertThat(awaitText(Condition.DATA_CHANGED, 20_000)).contains("unsafe accept-data orders db3:3306");
        assertThat(sim.status().conditions())
                .noneMatch(each -> each.remedy().command().contains("rebuild"));
        heliograph("unsafe accept-data orders db3:3306");
        expectMaster(last);
    }

    @Test
    void when_a_stopped_recipient_is_the_most_distant_server_then_the_hook_starts_at_the_first_attempt() {
        start(three(MARIADB));
        sim.distanceMillis[last.index()] = 30;
        last.kill();
        sim.run(3_000);

        heliograph("rebuild orders db3:3306 --discard-errant");

        expect(last, Phase.COMPLETED);
        assertThat(rebuildOf(last).timeline()).extracting(Step::type).containsOnlyOnce(Step.Type.COPYING);
    }

    @ParameterizedTest
    @CsvSource({MYSQL + ", 1", MARIADB + ", 2"})
    void when_the_leader_dies_during_a_copy_then_a_clone_continues_and_a_hook_runs_again(String version, int erasures) {
        startWithErrantOldMaster(three(version));
        sim.rebuilds.copyMillis = 8_000;
        rebuild(db1);
        expectErasure(db1);

        sim.log.favour(sim.nodes.get(1));
        sim.leader().restart();

        expect(db1, Phase.COMPLETED);
        assertThat(sim.erasures.count()).isEqualTo(erasures);
    }

    @ParameterizedTest
    @CsvSource({MYSQL + ", true", MYSQL + ", false", MARIADB + ", true", MARIADB + ", false"})
    void when_a_copy_is_aborted_or_crashes_then_the_server_is_incomplete_until_the_same_command_repairs_it(
            String version, boolean isAborted) {
        startWithErrantOldMaster(three(version));
        rebuild(db1);
        expectErasure(db1);

        if (isAborted) {
            heliograph("abort orders db1:3306");
        } else {
            db1.powerOff();
        }
        sim.expect("the copy ends", 1_000, () -> !sim.rebuilds.isCopying(db1));
        db1.restart(false);

        assertThat(awaitText(Condition.REBUILD_STALLED, 20_000))
                .contains("incomplete", "heliograph rebuild orders db1:3306");
        assertThat(refusalOf("rejoin orders db1:3306")).containsExactly(Kind.OUT_OF_SERVICE);
        rebuild(db1);
        expectHealth();
        assertThat(rebuildOf(db1).timeline()).extracting(Step::type).containsOnlyOnce(Step.Type.SAVED);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_copy_is_refused_before_the_erasure_then_the_replica_returns_to_service(String version) {
        start(three(version));
        sim.rebuilds.outcome = CopyResult.Kind.REFUSED;

        heliograph("rebuild orders db3:3306 --discard-errant");

        expect(last, Phase.FAILED);
        sim.run(10_000);
        assertThat(rebuildOf(last).timeline()).extracting(Step::type).doesNotContain(Step.Type.DATA_LOSS);
        assertThat(awaitText(Condition.REBUILD_STALLED, 5_000))
                .contains("cannot log in to the donor", "nothing was erased");
        heliograph("acknowledge orders");
        expectHealth();
    }

    @Test
    void when_a_failed_rebuild_is_repeated_with_success_then_its_problem_ends() {
        start(three(MARIADB));
        CopyResult.Kind success = sim.rebuilds.outcome;
        sim.rebuilds.outcome = CopyResult.Kind.REFUSED;
        rebuild(last);
        awaitText(Condition.REBUILD_STALLED, 20_000);
        sim.run(10_000);
        sim.rebuilds.outcome = success;

        rebuild(last);

        expect(last, Phase.COMPLETED);
        sim.expect("the problem ends", 5_000, () -> !sim.status().has(Condition.REBUILD_STALLED));
    }

    @Test
    void when_no_supervisor_restarts_the_clone_then_a_condition_says_to_start_it() {
        start(three(MYSQL));
        sim.rebuilds.hasSupervisor = false;
        rebuild(last);
        expect(last, Phase.RESTARTING);

        assertThat(awaitText(Condition.REBUILD_STALLED, 20_000)).contains("db3:3306 is not running: start it");
        last.restart(false);
        expectHealth();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_dies_before_the_erasure_then_nothing_is_erased(String version) {
        startWithErrantOldMaster(three(version));
        sim.operator.pause(null, HOUR);
        rebuild(db1);
        expect(db1, Phase.SAVING);

        sim.master().kill();

        expect(db1, Phase.FAILED);
        assertThat(sim.erasures.count()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_server_becomes_writable_at_the_last_moment_then_it_is_neither_erased_nor_incomplete(String version) {
        startWithErrantOldMaster(three(version));
        rebuild(db1);
        expect(db1, Phase.COPYING);

        db1.setWritable();
        sim.safety.onOtherServerAt(db1);

        expect(db1, Phase.FAILED);
        assertThat(sim.erasures.count()).isZero();
        assertThat(stateOf(db1).isIncomplete()).isFalse();
    }

    @Test
    void when_a_clone_would_send_acks_from_its_start_then_it_is_refused() {
        start(three(MYSQL));
        last.configureSemiSync(SimServers.DAY_MILLIS, true);
        last.restart(true);
        sim.run(4_000);

        assertThat(refusalOf("rebuild orders db3:3306")).containsExactly(Kind.REPLICATION_SETTINGS);
    }

    @Test
    void when_an_old_snapshot_marks_the_master_as_incomplete_then_it_can_be_published_but_not_erased() {
        start(three(MYSQL));
        rebuild(last);
        expectErasure(last);
        byte[] snapshot = sim.log.backup();
        expectHealth();
        heliograph("switchover orders --candidate db3:3306");
        expectCompletion();

        sim.operator.restore(snapshot);
        sim.run(5_000);

        assertThat(refusalOf("rebuild orders db3:3306")).isNotEmpty();
        sim.log.commit(null, new Command.Acknowledge(Simulation.ALIAS, last.address()));
        heliograph("publish orders db3:3306");
    }

    @Test
    void when_an_old_snapshot_marks_the_master_as_incomplete_then_the_status_leads_to_its_publication() {
        start(three(MYSQL));
        rebuild(last);
        expectErasure(last);
        heliograph("abort orders db3:3306");
        sim.run(5_000);
        byte[] snapshot = sim.log.backup();
        rebuild(last);
        expectHealth();
        sim.operator.prefer(last);
        sim.run(5_000);
        db1.kill();
        expectMaster(last);
        expectCompletion();

        sim.operator.restore(snapshot);
        db1.restart(true);
        sim.run(10_000);

        assertThat(sim.status().conditions())
                .noneMatch(each -> each.remedy().afterMessage().contains("rebuild orders db3:3306"));
        assertThat(lastResort()).isEqualTo("heliograph unsafe accept-data orders db3:3306");
        heliograph("unsafe accept-data orders db3:3306");
        sim.run(2_000);
        runShownCommand();
        assertThat(sim.master()).isSameAs(last);
    }

    @Test
    void when_a_switchover_disconnects_the_backup_of_the_master_then_the_copy_starts_again() {
        start(three(MARIADB));
        sim.rebuilds.copyMillis = 8_000;
        heliograph("rebuild orders db3:3306 --donor db1:3306");
        expectErasure(last);

        heliograph("switchover orders");

        expect(last, Phase.COMPLETED);
        assertThat(sim.erasures.count()).isEqualTo(2);
    }

    // ---- errant transactions

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_stray_write_breaks_the_applier_then_the_status_names_the_cause_and_the_rebuild(String version) {
        start(three(version));
        last.writeAsAdmin(transaction -> {});
        last.setApplierBroken(true);
        sim.run(3_000);

        assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 20_000)).contains("heliograph rebuild orders db3:3306");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_file_lacks_errant_transactions_then_the_operator_must_discard_them(String version) {
        startWithErrantOldMaster(three(version));
        db1.purgeBinaryLogs();
        db1.writeAsAdmin(transaction -> {});
        db1.setWaitsForAcks(false);

        rebuild(db1);
        expect(db1, Phase.FAILED);
        assertThat(sim.erasures.count()).isZero();

        heliograph("rebuild orders db1:3306 --discard-errant");
        expectHealth();
    }

    @ParameterizedTest
    @CsvSource({MYSQL + ", SAVING", MYSQL + ", COPYING", MARIADB + ", SAVING", MARIADB + ", COPYING"})
    void when_a_privileged_client_writes_after_the_save_then_that_is_saved_too(String version, Phase phase) {
        startWithErrantOldMaster(three(version));
        db1.setWaitsForAcks(false);
        rebuild(db1);
        sim.expect("a save", 5_000, () -> sim.erasures.areSaved(db1.missingOn(sim.master())));
        expect(db1, phase);

        db1.writeAsAdmin(transaction -> {});
        List<SimServer.Transaction> errant = db1.missingOn(sim.master());

        expectHealth();
        assertThat(errant).hasSize(3).matches(unused -> sim.erasures.areSaved(errant));
    }

    @ParameterizedTest
    @CsvSource({MYSQL + ", true", MYSQL + ", false", MARIADB + ", true", MARIADB + ", false"})
    void when_a_rebuilt_server_reuses_gtids_then_another_holder_stays_errant_and_is_saved_again(
            String version, boolean isHolderDown) {
        start(Setup.asynchronous(version, 4).timing(1_400, 0).rebuild());
        Runnable heal = sim.network.isolate(List.of(Network.host(db1), Network.host(last)));
        db1.write();
        expectFailover();
        if (isHolderDown) {
            last.kill();
        }
        heal.run();
        sim.expect("db1 cannot rejoin", 20_000, () -> stateOf(db1).isDiverged());
        heliograph("rebuild orders db1:3306 --discard-errant");
        expect(db1, Phase.COMPLETED);
        heliograph("switchover orders --candidate db1:3306");
        expectMaster(db1);
        expectCompletion();

        sim.run(2_000);
        last.restart(true);
        sim.run(12_000);

        assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 20_000)).contains("db4:3306");
        assertThat(ready().candidates()).doesNotContain(last.address());
        List<SimServer.Transaction> errant = last.missingOn(db1);
        rebuild(last);
        expect(last, Phase.COMPLETED);
        assertThat(errant).hasSize(1).matches(unused -> sim.erasures.areSaved(errant));
    }

    @Test
    void when_a_client_writes_to_a_half_cloned_server_then_that_is_saved_despite_its_old_gtid() {
        startWithErrantOldMaster(three(MYSQL));
        rebuild(db1);
        expectErasure(db1);
        db1.restart(false);
        expect(db1, Phase.FAILED);
        db1.writeAsAdmin(transaction -> {});
        List<SimServer.Transaction> written = db1.transactions();

        rebuild(db1);

        expectHealth();
        assertThat(written).hasSize(1).matches(unused -> sim.erasures.areSaved(written));
    }

    // ---- automatically

    @ParameterizedTest
    @CsvSource({MYSQL + ", true", MARIADB + ", true", MARIADB + ", false"})
    void when_the_master_fails_again_and_again_then_the_cluster_heals_itself_each_time(
            String version, boolean listsHistory) {
        start(three(version).autoRebuild());
        sim.rebuilds.listsHistory = listsHistory;

        for (int round = 1; round <= 7; round++) {
            SimServer old = sim.master();
            sim.operator.prefer(sim.db(1 + round % 3));
            failOverWithUnacknowledgedCommits().run();
            if (round % 2 == 0) {
                old.restart(false);
            }
            expectHealth();
            assertThat(sim.erasures.count()).isEqualTo(round);
        }
        sim.safety.checkFinalMaster();
    }

    @ParameterizedTest
    @ValueSource(strings = {"without semi-sync", "after its restart", "after its fence"})
    void when_the_old_master_has_been_written_to_then_it_is_left_to_the_operator(String when) {
        start(three(MARIADB).autoRebuild());
        Runnable heal = failOverWithUnacknowledgedCommits();
        sim.operator.pause(null, 8_000);
        if (when.equals("after its restart")) {
            db1.restart(false);
        } else if (when.equals("after its fence")) {
            heal.run();
            heal = () -> {};
            sim.expect("db1 cannot rejoin", 6_000, () -> stateOf(db1).isDiverged());
        }

        db1.setWaitsForAcks(false);
        db1.writeAsAdmin(transaction -> {});
        heal.run();

        sim.expectAlways("no rebuild", 20_000, () -> rebuildOf(db1) == null);
        assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 20_000)).contains("not rebuilt automatically");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pause", "maintenance", "no donor"})
    void when_something_holds_an_automatic_rebuild_then_it_starts_afterwards(String hold) {
        start(three(MYSQL).autoRebuild());
        Runnable heal = failOverWithUnacknowledgedCommits();
        if (hold.equals("no donor")) {
            last.kill();
            sim.after(13_000, () -> last.restart(true));
        } else {
            sim.operator.pause(hold.equals("pause") ? null : db1, 13_000);
        }

        heal.run();

        sim.expectAlways("no rebuild", 12_000, () -> rebuildOf(db1) == null);
        expectHealth();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_an_automatic_rebuild_has_failed_twice_then_no_leader_tries_again(String version) {
        start(three(version).autoRebuild());
        sim.rebuilds.outcome = CopyResult.Kind.FAILED;
        failOverWithUnacknowledgedCommits().run();

        sim.run(30_000);
        sim.log.elect(sim.nodes.get(1));
        sim.run(15_000);

        assertThat(sim.erasures.count()).isEqualTo(2);
        assertThat(awaitText(Condition.REBUILD_STALLED, 20_000)).contains("the donor is lost");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_next_failover_leaves_a_fresh_copy_ahead_then_both_servers_are_rebuilt(String version) {
        start(Setup.semiSync(version, 4).timing(1_400, 0).autoRebuild());
        failOverWithUnacknowledgedCommits().run();
        expect(db1, Phase.CATCHING_UP);
        db1.setApplierBlocked(true);
        db1.freeze();
        sim.run(3_000);
        db1.thaw();
        sim.run(2_000);
        SimServer second = sim.master();

        Runnable heal = sim.network.cut(
                List.of(Network.host(second)),
                sim.servers.all().stream()
                        .filter(each -> each != db1 && each != second)
                        .map(Network::host)
                        .toList());
        sim.run(300);
        second.kill();
        sim.expect("a failover", 12_000, () -> sim.master() != second && liveness.isServed());
        heal.run();
        db1.setApplierBlocked(false);
        second.restart(false);

        expectHealth();
        assertThat(sim.erasures.count()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_first_master_had_a_twin_and_a_copy_is_promoted_later_then_the_strict_cluster_accepts_writes(
            boolean isTwinDead) {
        start(Setup.semiSync(MARIADB, 5).strict().rebuild());
        sim.rebuilds.listsHistory = false;
        last.restartWithIdOf(db1);
        sim.run(3_000);
        sim.operator.pause(null, 8_000);
        db1.kill();
        sim.run(500);
        sim.operator.promoteByHand(sim.db(4), true);
        if (isTwinDead) {
            last.kill();
        }
        expectMaster(sim.db(4));
        sim.run(10_000);
        rebuild(db2);
        expect(db2, Phase.COMPLETED);
        db1.restart(true);
        sim.operator.prefer(db2);
        sim.run(10_000);
        assertThat(ready().candidate()).isEqualTo(db2.address());

        sim.db(4).powerOff();

        expectMaster(db2);
        assertThat(List.of(db1, sim.db(3))).noneMatch(each -> stateOf(each).isDiverged());
        sim.run(5_000);
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    /** A MariaDB copy does not list the transactions of earlier masters, so the Raft log must. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_copy_is_promoted_after_a_promotion_by_hand_then_the_first_masters_writes_are_not_errant(
            boolean isFirstMasterDead) {
        start(Setup.asynchronous(MARIADB, 4).rebuild());
        sim.rebuilds.listsHistory = false;
        sim.operator.pause(null, 10_000);
        sim.operator.promoteByHand(db2, true);
        sim.run(500);
        db1.kill();
        if (!isFirstMasterDead) {
            db1.restart(true);
        }
        expectMaster(db2);
        sim.run(12_000);
        rebuild(sim.db(3));
        expect(sim.db(3), Phase.COMPLETED);
        sim.operator.prefer(sim.db(3));
        sim.run(5_000);

        db2.kill();
        expectMaster(sim.db(3));
        expectCompletion();

        assertThat(stateOf(last).isDiverged()).isFalse();
        assertThat(last.replicatesFrom(sim.db(3))).isTrue();
    }

    @Test
    void when_the_group_is_restored_during_a_rebuild_then_nothing_more_is_erased() {
        startWithErrantOldMaster(three(MYSQL).autoRebuild());
        expect(db1, Phase.SAVING);

        sim.operator.restore(sim.log.backup());
        sim.run(5_000);

        assertThat(refusalOf("rebuild orders db1:3306")).containsExactly(Kind.PAUSED);
        heliograph("resume");
        sim.expectAlways("nothing is erased", 20_000, () -> sim.erasures.count() == 0);
    }

    @Test
    void when_an_abort_has_dropped_the_rejoin_of_an_errant_old_master_then_no_automatic_rebuild_is_promised() {
        start(three(MYSQL).autoRebuild());
        Runnable heal = sim.network.isolate(List.of(Network.host(db1)));
        db1.write();
        sim.expect("a promotion", 15_000, () -> sim.master() != db1);
        heliograph("abort orders");
        assertThat(stateOf(db1).mustRejoin()).isFalse();
        awaitText(Condition.MASTER_READ_ONLY, 20_000);
        sim.operator.follow(sim.status());

        heal.run();

        assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 20_000))
                .contains("heliograph rebuild")
                .doesNotContain(Advice.AWAIT_AUTO_REBUILD.step());
        sim.expectAlways("no rebuild", 20_000, () -> rebuildOf(db1) == null);
    }

    @Test
    void when_no_server_has_the_release_of_an_errant_old_master_then_the_advice_is_a_manual_rebuild() {
        startWithErrantOldMaster(three(MARIADB)
                .version(2, SimServer.NEWER_MARIADB)
                .version(3, SimServer.NEWER_MARIADB)
                .autoRebuild());
        sim.run(5_000);

        assertThat(awaitText(Condition.ERRANT_TRANSACTIONS, 20_000))
                .containsIgnoringCase(RebuildText.NO_AUTOMATIC_DONOR)
                .contains("heliograph rebuild");
    }

    @Test
    void when_a_save_fails_then_the_timeline_has_its_cause_and_nothing_is_erased() {
        startWithErrantOldMaster(three(MARIADB));
        sim.rebuilds.saveFailure = "too little disk space";

        rebuild(db1);
        expect(db1, Phase.FAILED);

        assertThat(rebuildOf(db1).lastStep().text()).contains("too little disk space");
        assertThat(stateOf(db1).isIncomplete()).isFalse();
        assertThat(db1.missingOn(sim.master())).hasSize(2);
    }

    // ---- a dead donor

    private void startLongClone() {
        start(Setup.semiSync(MYSQL, 4).rebuild());
        sim.rebuilds.copyMillis = HOUR;
        sim.rebuilds.waitsForDonor = true;
        heliograph("rebuild orders db4:3306 --donor db2:3306");
        expectErasure(last);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_donor_of_a_clone_dies_then_even_a_new_leader_ends_it_within_a_minute(boolean isFrozen) {
        startLongClone();
        Objects.requireNonNull(sim.log.leader()).kill();
        if (isFrozen) {
            db2.freeze();
        } else {
            db2.kill();
        }

        sim.expect("the clone has ended", 60_000, () -> !sim.rebuilds.isCopying(last));

        assertThat(rebuildOf(last).phase()).isEqualTo(Phase.FAILED);
        assertThat(rebuildOf(last).lastStep().text()).contains("db2:3306");
        assertThat(stateOf(last).isIncomplete()).isTrue();
    }

    @Test
    void when_the_donor_of_a_clone_only_pauses_or_is_cut_off_from_the_nodes_then_the_clone_continues() {
        startLongClone();
        for (int i = 0; i < 2; i++) {
            db2.freeze();
            sim.run(20_000);
            db2.thaw();
            sim.run(5_000);
        }
        sim.nodes.forEach(node -> sim.network.cut(Network.host(node), Network.host(db2)));

        sim.expectAlways("it copies", 45_000, () -> rebuildOf(last).phase() == Phase.COPYING);
    }

    @Test
    void when_a_diverged_server_has_reset_its_gtids_and_written_again_then_its_rebuild_needs_the_operators_consent() {
        startWithErrantOldMaster(three(MYSQL));
        db1.resetGtids();
        db1.writeAsAdmin(transaction -> {});
        sim.run(3_000);

        assertThat(refusalOf("rebuild orders db1:3306")).containsExactly(Kind.ERRANT_TRANSACTIONS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_hook_leaves_no_gtids_or_those_of_a_stranger_then_the_rebuild_fails(boolean hasOtherGtids) {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4).rebuild());
        rebuild(last);
        expectErasure(last);
        sim.expect("the copy ends", 20_000, () -> !sim.rebuilds.isCopying(last));

        last.erase(true);
        if (hasOtherGtids) {
            last.writeAsAdmin(unused -> {});
        }

        expect(last, Phase.FAILED);
        assertThat(rebuildOf(last).timeline())
                .extracting(Step::text)
                .anyMatch(text -> text.contains(RebuildText.COPY_IS_FOREIGN));
    }

    private void promoteCopyThatListsNoEarlierMaster() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4).autoRebuild());
        sim.rebuilds.listsHistory = false;
        heliograph("rebuild orders " + last.address());
        sim.expect(
                "the rebuild ends",
                20_000,
                () -> sim.cluster().roles().rebuilding().isEmpty());
        sim.run(2_000);
        expectProtectionBy(last);
        heliograph("switchover orders --candidate " + last.address());
        expectMaster(last);
    }

    @Test
    void when_the_master_is_a_copy_that_lists_no_earlier_master_then_the_first_master_is_no_stranger() {
        promoteCopyThatListsNoEarlierMaster();

        db1.restart(true);

        sim.expect("db1 is a replica", 30_000, () -> db1.replicatesFrom(last));
    }

    @Test
    void when_the_master_is_a_copy_without_history_and_an_old_backup_accepts_writes_then_that_is_a_split_brain() {
        promoteCopyThatListsNoEarlierMaster();

        expectCompletion();
        sim.run(10_000);
        SimServer restored = sim.servers.all().get(2);

        restored.restartWithCopyOf(db1, false, true);
        restored.changeSource(null);
        restored.setWritable();

        assertThat(awaitText(Condition.SPLIT_BRAIN, 15_000)).startsWith("db3:3306");
    }

    @Test
    void when_a_copy_does_not_list_its_own_old_transactions_then_a_stopped_replica_does_not_block_its_promotion() {
        start(Setup.semiSync(MARIADB, 4).rebuild());
        sim.rebuilds.listsHistory = false;
        last.stopReplication();
        last.changeSource(null);
        sim.run(8_000);
        heliograph("switchover orders --candidate " + db2.address());
        expectMaster(db2);
        expectCompletion();
        heliograph("rebuild orders " + db1.address());
        sim.expect(
                "the rebuild ends",
                20_000,
                () -> sim.cluster().roles().rebuilding().isEmpty());
        sim.operator.prefer(db1);
        sim.run(4_000);

        db2.kill();

        expectMaster(db1);
    }

    @Test
    void when_a_replica_of_the_set_is_older_than_the_backup_of_the_candidate_then_the_failover_proceeds() {
        SimServer copy = rebuildBesideStaleReplicas(Setup.semiSync(MARIADB, 4), 3);
        sim.expect("the cluster is ready", 20_000, liveness::isReady);

        db2.kill();

        expectMaster(copy, 20_000);
    }

    @Test
    void when_two_replicas_are_older_than_the_backup_of_a_third_then_the_last_resort_names_the_third() {
        SimServer copy = rebuildBesideStaleReplicas(Setup.asynchronous(MARIADB, 5), 3);
        sim.network.cut(Network.host(copy), Network.host(db2));
        sim.run(10_000);

        db2.kill();
        sim.run(10_000);

        assertThat(lastResort()).isEqualTo("heliograph failover orders --candidate db3:3306 --force");
    }

    @Test
    void when_only_a_stale_replica_lists_the_transactions_that_the_candidate_wrote_then_the_failover_waits() {
        rebuildBesideStaleReplicas(Setup.semiSync(MARIADB, 3), 1);

        db2.kill();

        sim.expectAlways("db2 stays the master", 20_000, () -> sim.master() == db2);
        assertThat(sim.status().message()).contains("db3:3306 has transactions that db1:3306 lacks");
    }

    @Test
    void when_a_stale_replica_would_block_the_failover_then_the_cluster_is_not_ready_until_it_has_caught_up() {
        rebuildBesideStaleReplicas(Setup.semiSync(MARIADB, 3), 1);
        assertThat(awaitText(Condition.FAILOVER_UNAVAILABLE, 90_000))
                .contains("db3:3306 lists old transactions of db1:3306", "Let db3:3306 catch up");
        sim.expectAlways("the cluster is not ready", 10_000, () -> !liveness.isReady());

        reconnectStaleReplicas.run();
        sim.expect("the cluster is ready", 90_000, liveness::isReady);
        sim.operator.prefer(db1);
        db2.kill();

        expectMaster(db1, 20_000);
    }

    /** Afterwards, db2 is the master. The servers after db2 and the rebuilt one have received nothing from it. */
    private SimServer rebuildBesideStaleReplicas(Setup setup, int rebuilt) {
        start(setup.rebuild());
        sim.rebuilds.listsHistory = false;
        sim.run(120_000); // the first master writes more than the second
        List<Integer> stale = sim.servers.all().stream()
                .skip(Math.max(2, rebuilt))
                .map(Network::host)
                .toList();
        reconnectStaleReplicas = sim.network.cut(stale, List.of(Network.host(db2)));
        sim.operator.prefer(db2);
        db1.kill();
        sim.expect("db2 is published", 20_000, () -> sim.master() == db2);
        SimServer copy = sim.db(rebuilt);
        if (copy == db1) {
            db1.restart(true);
        }
        sim.run(30_000);
        heliograph("acknowledge orders");
        heliograph("rebuild orders " + copy.address());
        sim.expect(
                "the rebuild ends",
                20_000,
                () -> sim.cluster().roles().rebuilding().isEmpty());
        sim.run(10_000);
        return copy;
    }

    @Test
    void when_a_stopped_replica_is_older_than_the_backup_of_the_candidate_then_no_loss_is_reported() {
        start(Setup.asynchronous(MARIADB, 4).rebuild());
        sim.rebuilds.listsHistory = false;
        SimServer copy = sim.db(3);
        last.stopReplication();
        last.changeSource(null);
        sim.run(8_000);
        heliograph("switchover orders --candidate " + db2.address());
        expectMaster(db2);
        expectCompletion();
        sim.run(2_000);
        heliograph("rebuild orders " + copy.address());
        expect(copy, Phase.COMPLETED);
        sim.operator.prefer(copy);
        sim.applications.isIdle = true;
        sim.run(4_000);

        db2.kill();
        sim.applications.isIdle = false;
        expectMaster(copy);

        assertThat(stateOf(db2).verdict().gtids()).isEmpty();
        db2.restart(true);
        sim.expect("db2 is a replica", 30_000, () -> db2.replicatesFrom(copy));
    }

    @Test
    void when_an_old_master_is_forced_back_without_its_last_commit_then_a_rebuild_saves_that_commit() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 3).rebuild());
        sim.operator.pause(null, HOUR);
        db2.kill();
        db1.truncate(3);
        db1.restart(true);
        List<SimServer.Transaction> lost = last.missingOn(db1);
        sim.run(3_000);
        heliograph("failover orders --force --candidate db1:3306");
        expectMaster(db1, 30_000);
        expectCompletion();
        sim.run(2_000);

        rebuild(sim.db(3));
        sim.expect("db3 is erased", 20_000, () -> sim.erasures.count() == 1);

        assertThat(sim.erasures.areSaved(lost)).isTrue();
    }

    @Test
    void when_a_half_cloned_server_is_written_to_and_then_replicates_then_the_next_rebuild_saves_that_write() {
        start(Setup.asynchronous(MYSQL, 3).rebuild());
        heliograph("switchover orders --candidate db2:3306");
        expectMaster(db2);
        expectCompletion();
        heliograph("rebuild orders db1:3306");
        sim.expect("db1 is erased", 20_000, () -> sim.erasures.count() == 1);
        db1.writeAsAdmin(transaction -> {});
        db1.restart(true);
        sim.run(5_000);
        List<SimServer.Transaction> unique = db1.missingOn(db2);
        assertThat(unique).hasSize(1);

        heliograph("rebuild orders db1:3306");
        sim.expect("db1 is erased again", 20_000, () -> sim.erasures.count() == 2);

        assertThat(sim.erasures.areSaved(unique)).isTrue();
    }

    @Test
    void when_a_restored_group_awaits_a_confirmation_then_it_does_not_advise_erasing_an_incomplete_server() {
        start(three(MYSQL));
        rebuild(last);
        expectErasure(last);
        byte[] backup = sim.log.backup();
        expect(last, Phase.COMPLETED);
        expectHealth();
        heliograph("switchover orders --candidate db3:3306");
        expectMaster(last);
        expectCompletion();
        db1.changeSource(null);
        db2.changeSource(null);
        sim.operator.restore(backup);
        sim.run(3_000);
        sim.log.commit(
                null,
                new Command.WithdrawMaster(
                        "orders", sim.cluster().revision().value(), sim.leader().wallMillis(), false));
        sim.run(20_000);

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.REBUILD_STALLED)
                .extracting(each -> each.remedy())
                .containsExactly(Advice.MASTER_FIRST.or(Advice.acceptData("orders", last.address())));
    }

    @Test
    void when_the_only_replica_in_service_lags_too_much_then_readiness_also_names_the_rebuild() {
        start(Setup.asynchronous(MYSQL, 3).rebuild());
        rebuild(db2);
        cutFromMaster(last);
        last.restart(true);

        sim.run(12_000);

        assertThat(((Readiness.Blocked) sim.status().readiness()).blockers())
                .extracting(Blocker::kind)
                .contains(Kind.POSSIBLE_DATA_LOSS, Kind.OUT_OF_SERVICE);
    }

    @Test
    void when_only_a_copy_that_a_restored_group_does_not_know_remains_then_the_last_resort_accepts_it() {
        start(Setup.asynchronous(MARIADB, 3).rebuild());
        byte[] backup = sim.log.backup();
        rebuild(last);
        expectErasure(last);
        sim.operator.restore(backup);
        sim.run(500);
        db1.powerOff();
        sim.run(20_000);

        db2.powerOff();

        sim.run(40_000);
        assertThat(awaitText(Condition.UNREACHABLE_MASTER, 0)).contains("unsafe accept-data orders db3:3306");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_has_reused_the_gtids_of_a_replica_that_it_refused_then_a_rebuild_needs_discard_errant(
            String version) {
        start(Setup.asynchronous(version, 2).manual().rebuild());
        db1.truncate(10);
        db2.stopReceiver();
        db2.startReceiver();
        sim.run(5_000);
        assertThat(db1.status().executed().contains(db2.status().executed())).isTrue();
        assertThat(db2.missingOn(db1)).isNotEmpty();

        assertThat(sim.operator.run("heliograph rebuild orders db2:3306")).isFalse();

        heliograph("rebuild orders db2:3306 --discard-errant");
        expect(db2, Phase.COMPLETED);
    }
}
