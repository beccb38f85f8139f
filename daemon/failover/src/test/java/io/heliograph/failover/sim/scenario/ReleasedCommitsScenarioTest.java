package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.MasterChange;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commits that succeed without a semi-sync ACK, and the finding that an old master's extra transactions get. */
@Tag("simulation")
@Tag("ci")
class ReleasedCommitsScenarioTest extends Scenario {

    private static final String WARNING = "its clients cancel commits";

    /** Returns the action that ends the partition. */
    private Runnable failOver(String version) {
        start(Setup.semiSync(version, 3).autoRebuild());
        Runnable heal = isolateMasterWithApplication();
        expectFailover();
        expectCompletion();
        return heal;
    }

    private @Nullable MeasuredLoss lastLoss() {
        List<MasterChange> history = sim.log.state().history().all();
        return history.get(history.size() - 1).loss();
    }

    private void expectFinding(LossFinding finding) {
        sim.expect("a measurement", 20_000, () -> lastLoss() != null);
        sim.run(2_000);
        assertThat(lastLoss().count()).isPositive();
        assertThat(lastLoss().finding()).isEqualTo(finding);
        assertThat(sim.status().has(Condition.LOST_WRITES)).isEqualTo(finding == LossFinding.POSSIBLY_ACKNOWLEDGED);
    }

    private void expectRebuild() {
        sim.expect(
                "db1 is rebuilt",
                60_000,
                () -> db1.replicatesFrom(sim.master())
                        && sim.cluster().roles().rebuilding().isEmpty());
        assertThat(lastLoss().saved()).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_commits_wait_until_the_fence_then_they_were_not_acknowledged(String version) {
        failOver(version).run();

        expectFinding(LossFinding.NOT_ACKNOWLEDGED);
        expectRebuild();
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "pause", "maintenance", "new leader", "dead replica"})
    void when_clients_cancel_commits_in_the_second_failover_then_the_loss_is_critical_and_nothing_is_erased(
            String besides) {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 5).autoRebuild());
        Runnable heal = sim.network.isolate(List.of(Network.host(db2), Network.application(1)));
        sim.expect(
                "a failover",
                15_000,
                () -> sim.master() != db2 && !sim.cluster().isReparenting());
        db2.cancelCommits();
        switch (besides) {
            case "pause" -> sim.operator.pause(null, HOUR);
            case "maintenance" -> sim.operator.pause(db2, HOUR);
            case "new leader" -> sim.leader().kill();
            case "dead replica" -> (sim.master() == last ? sim.db(4) : last).kill();
            default -> {}
        }

        heal.run();

        expectFinding(LossFinding.POSSIBLY_ACKNOWLEDGED);
        assertThat(db2.isWritable()).isFalse();
        heliograph("acknowledge orders");
        sim.expectAlways("no rebuild", 15_000, () -> stateOf(db2).rebuild() == null);
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    @Test
    void when_the_old_master_is_rebuilt_and_promoted_again_then_the_loss_stays_critical() {
        Runnable heal = failOver(MARIADB);
        db1.cancelCommits();
        heal.run();
        expectFinding(LossFinding.POSSIBLY_ACKNOWLEDGED);

        heliograph("rebuild orders db1:3306");
        expectRebuild();
        sim.run(5_000);
        heliograph("switchover orders --candidate db1:3306");
        expectMaster(db1);
        expectCompletion();

        assertThat(sim.status().worst().kind()).isEqualTo(Condition.LOST_WRITES);
    }

    @Test
    void when_a_probe_has_seen_the_release_then_the_failover_reports_it_although_the_master_stays_dead() {
        start(Setup.semiSync(MARIADB, 3));
        cutFromMaster(db2);
        cutFromMaster(last);
        sim.run(300);
        db1.cancelCommits();
        sim.run(1_200);

        db1.powerOff();
        expectFailover();

        assertThat(steps(Step.Type.DATA_LOSS))
                .contains("lacks at least", "possibly acknowledged")
                .doesNotContain("no application saw");
        awaitText(Condition.LOST_WRITES, 5_000);
    }

    @Test
    void when_semi_sync_was_turned_off_on_the_old_master_then_its_commits_were_possibly_acknowledged() {
        Runnable heal = failOver(MYSQL);
        sim.applications.isIdle = true;
        db1.killClients();
        sim.operator.run("mysql -h db1 -P 3306 -e 'set global rpl_semi_sync_source_enabled = 0'");
        db1.flushStatus();

        heal.run();

        expectFinding(LossFinding.POSSIBLY_ACKNOWLEDGED);
    }

    @Test
    void when_an_isolated_mysql_master_is_shut_down_then_the_finding_is_unknown_and_names_the_saved_file() {
        Runnable heal = failOver(MYSQL);
        db1.shutDown();
        assertThat(sim.safety.findings.hasLostCommits(db1)).isTrue();

        db1.restart(true);
        heal.run();

        expectFinding(LossFinding.UNKNOWN);
        expectRebuild();
    }

    @Test
    void when_the_count_was_reset_to_its_baseline_then_the_finding_is_unknown() {
        Runnable heal = failOver(MARIADB);
        db1.cancelCommits();
        db1.flushStatus();

        heal.run();

        expectFinding(LossFinding.UNKNOWN);
    }

    @Test
    void when_commits_are_cancelled_while_the_fence_is_on_its_way_then_the_fence_finds_that() {
        Runnable heal = failOver(MARIADB);
        BooleanSupplier isSent = interfereOnce(db1, "set read_only", Simulation.Interference.late(500));
        heal.run();
        sim.expect("the fence", 10_000, isSent);

        db1.cancelCommits();

        expectFinding(LossFinding.POSSIBLY_ACKNOWLEDGED);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_leader_dies_after_the_kills_of_its_fence_then_those_raise_no_alarm(String version) {
        Runnable heal = failOver(version);
        long clients = db1.clientGeneration();
        heal.run();
        sim.expect("the kills", 10_000, () -> db1.clientGeneration() != clients && !db1.isWritable());

        sim.leader().kill();

        expectFinding(LossFinding.UNKNOWN);
    }

    @Test
    void when_a_master_has_released_commits_before_then_its_crash_proves_nothing_about_the_last_ones() {
        start(Setup.semiSync(MARIADB, 3));
        db1.write();
        db1.cancelCommits();
        sim.run(3_000);
        db1.write();
        db1.kill();
        expectFailover();
        expectCompletion();

        db1.restart(true);

        expectFinding(LossFinding.UNKNOWN);
    }

    @Test
    void when_clients_cancel_commits_that_arrive_later_then_readiness_warns_and_a_partition_raises_no_alarm() {
        start(Setup.semiSync(MARIADB, 3));
        db1.write();
        db1.cancelCommits();
        sim.run(3_000);
        assertThat(ready().warningMessages()).anyMatch(each -> each.contains(WARNING));

        Runnable heal = isolateMasterWithApplication();
        expectFailover();
        expectCompletion();
        heal.run();

        expectFinding(LossFinding.NOT_ACKNOWLEDGED);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_leader_has_let_the_master_commit_alone_then_readiness_does_not_blame_the_clients(String version) {
        start(Setup.semiSync(version, 3));
        List<Runnable> cuts = List.of(cutFromMaster(db2), cutFromMaster(last));
        sim.expect("db1 commits alone", 15_000, () -> !db1.waitsForAcks());

        cuts.forEach(Runnable::run);
        expectProtection(30_000);
        sim.run(3_000);

        assertThat(db1.status().commitsWithoutAck()).isPositive();
        assertThat(ready().warningMessages()).noneMatch(each -> each.contains(WARNING));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_semi_sync_was_off_only_while_no_commit_waited_then_the_commits_were_possibly_acknowledged(
            String version) {
        start(Setup.semiSync(version, 3));
        sim.applications.isIdle = true;
        sim.run(2_000);
        Runnable heal = isolateMasterWithApplication();
        sim.expect("a failover", 15_000, () -> sim.master() != db1);
        expectCompletion();

        db1.setWaitsForAcks(false);
        db1.write();
        db1.setWaitsForAcks(true);
        heal.run();

        expectFinding(LossFinding.POSSIBLY_ACKNOWLEDGED);
    }

    @Test
    void when_a_fence_leaves_mariadb_without_semi_sync_then_a_privileged_write_is_not_called_unacknowledged() {
        Runnable heal = failOver(MARIADB);
        BooleanSupplier isSent = interfereOnce(db1, "watch the position", Simulation.Interference.late(100));
        heal.run();
        sim.expect("the fence", 10_000, isSent);

        db1.setWaitsForAcks(false);
        db1.writeAsAdmin(transaction -> {});

        expectFinding(LossFinding.UNKNOWN);
    }
}
