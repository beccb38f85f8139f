package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.detect.ReportedMaster;
import io.heliograph.failover.detect.Survey;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.ReportText;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An old master takes no writes, however it was replaced, and no fence outlives its cause. */
@Tag("simulation")
@Tag("ci")
class OldMasterScenarioTest extends Scenario {

    private void publishByHand(boolean repointsOthers) {
        sim.operator.promoteByHand(db2, repointsOthers);
        heliograph("publish orders db2:3306");
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", nothing", MYSQL + ", nothing", MYSQL + ", pause", MARIADB + ", new leader"})
    void when_a_publish_replaces_the_master_then_that_is_fenced_and_stays_detached(String version, String besides) {
        start(Setup.semiSync(version, 3).autoRebuild());
        if (besides.equals("pause")) {
            sim.operator.pause(null, HOUR);
        }

        publishByHand(true);
        if (besides.equals("new leader")) {
            sim.leader().kill();
        }

        sim.expect("the fence", 10_000, () -> !db1.isWritable());
        sim.expectAlways(
                "db1 is left alone",
                60_000,
                () -> db1.source() == null && stateOf(db1).rebuild() == null);
    }

    private boolean isCritical(Condition kind) {
        return sim.status().conditions().stream()
                .anyMatch(each -> each.kind() == kind
                        && db1.address().equals(each.server())
                        && each.severity() == Condition.Severity.CRITICAL);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", PROBE_FAILED", MYSQL + ", PROBE_FAILED", MYSQL + ", SPLIT_BRAIN"})
    void when_an_old_master_answers_but_cannot_be_fenced_then_that_is_critical_until_it_is(
            String version, Condition kind) {
        start(Setup.semiSync(version, 3));
        db1.freeze();
        expectFailover();
        expectCompletion();
        sim.expectAlways(
                "silence is not critical",
                10_000,
                () -> sim.status().worst().severity() != Condition.Severity.CRITICAL);

        db1.setOutOfConnections(kind == Condition.PROBE_FAILED);
        sim.interference =
                (server, statement) -> server == db1 ? Simulation.Interference.ERROR : Simulation.Interference.NONE;
        db1.thaw();

        sim.expect("the condition", 20_000, () -> sim.status().has(kind));
        sim.expectAlways("the leader has time to fence", 3_000, () -> !isCritical(kind));
        sim.expect("it is critical", 12_000, () -> isCritical(kind));

        db1.setOutOfConnections(false);
        sim.interference = (server, statement) -> Simulation.Interference.NONE;
        sim.expect("the fence", 40_000, () -> !db1.isWritable() && !isCritical(kind));
    }

    @Test
    void when_an_unfenced_old_master_commits_nothing_then_the_status_says_so_and_still_warns_of_committing_alone() {
        start(Setup.semiSync(MYSQL, 3));
        db1.freeze();
        expectFailover();
        expectCompletion();
        sim.interference =
                (server, statement) -> server == db1 ? Simulation.Interference.ERROR : Simulation.Interference.NONE;
        db1.thaw();
        sim.expect("it is critical", 30_000, () -> isCritical(Condition.SPLIT_BRAIN));
        assertThat(sim.status().worst().remedy()).isEqualTo(Advice.makeReadOnly(db1.address()));
        db1.setGlobalLock(true);
        sim.every(500, db1::write);
        sim.run(20_000);
        sim.servers.all().stream()
                .filter(each -> each != db1 && each != sim.master())
                .forEach(SimServer::kill);

        sim.expect("the warning", 30_000, () -> sim.status().has(Condition.COMMITTING_ALONE));

        assertThat(sim.status().conditions())
                .filteredOn(each -> each.kind() == Condition.SPLIT_BRAIN)
                .singleElement()
                .satisfies(found -> {
                    assertThat(found.facts()).contains("the writes on db1:3306 hang");
                    assertThat(found.remedy()).isEqualTo(Advice.awaitFence(db1.address()));
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"a replica follows it", "its successor is read-only", "manual failover", "level 1"})
    void when_the_published_server_may_be_a_copy_then_the_old_master_stays_writable(String cause) {
        Setup setup = Setup.asynchronous(MYSQL, 3);
        setup.staysAtFirstLevel = cause.equals("level 1");
        start(cause.equals("manual failover") ? setup.manual() : setup);

        publishByHand(!cause.equals("a replica follows it"));
        if (cause.equals("its successor is read-only")) {
            db2.beginReadOnly();
        }

        sim.expectAlways("db1 is writable", 30_000, db1::isWritable);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", false", MARIADB + ", true", MYSQL + ", false", MYSQL + ", true"})
    void when_the_old_master_is_published_again_then_it_serves_and_the_other_is_fenced(
            String version, boolean isAsync) {
        start(isAsync ? Setup.asynchronous(version, 2) : Setup.semiSync(version, 2));
        publishByHand(false);
        sim.expect("the fence", 10_000, () -> !db1.isWritable());
        sim.run(5_000);
        Survey readOnly = new Survey(Map.of("dc1", new Survey.Answer(Survey.Finding.READ_ONLY, Map.of())), 1);
        assertThat(new ReportedMaster(sim.cluster(), db1.address()).after(Map.of(db1.address(), readOnly)))
                .isEqualTo(new ReportedMaster.Rejected(ReportText.fenced(db1.address(), db2.address()), false));

        heliograph("publish orders db1:3306");

        expectMaster(db1, 15_000);
        sim.expect("the fence of db2", 10_000, () -> !db2.isWritable());
        assertThat(Measure.of(db1.status())).doesNotContain(Measure.PERSISTED_FENCE, Measure.COMMIT_BLOCK);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_operator_has_made_the_old_master_read_only_then_its_fence_is_completed(String version) {
        start(Setup.asynchronous(version, 3));
        db1.beginReadOnly();
        sim.run(2_000);

        publishByHand(true);

        Measure expected = version.equals(MARIADB) ? Measure.COMMIT_BLOCK : Measure.PERSISTED_FENCE;
        sim.expect("the measure", 10_000, () -> expected.isOn(db1.status()));
        heliograph("publish orders db1:3306");
        sim.expectAlways("the operator's read_only stays", 2_000, () -> !db1.isWritable());
    }

    @Test
    void when_a_later_failover_finds_the_old_master_down_then_it_still_does_not_rejoin() {
        start(Setup.semiSync(MARIADB, 4));
        sim.applications.isIdle = true;
        sim.run(1_000);
        db1.kill();
        publishByHand(true);
        sim.applications.isIdle = false;
        expectProtection(20_000);
        sim.run(12_000);
        db2.kill();
        sim.expect("a failover", 20_000, () -> sim.master() != db2 && liveness.isServed());

        db1.startsReadOnly = false;
        db1.restart(true);

        sim.expect("the fence", 10_000, () -> !db1.isWritable());
        sim.expectAlways("db1 is left alone", 30_000, () -> db1.source() == null);
    }

    /** Returns when {@code db1} is back with a transaction that keeps it from rejoining. */
    private void failOverFromDivergedMaster(Setup setup) {
        start(setup);
        List<Runnable> cuts = List.of(cutFromMaster(db2), cutFromMaster(last));
        sim.run(300);
        db1.kill();
        cuts.forEach(Runnable::run);
        expectFailover();
        db1.startsReadOnly = false;
        db1.restart(true);
        sim.expect("the fence", 10_000, () -> !db1.isWritable());
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void when_a_privileged_user_writes_to_a_fenced_mariadb_master_then_no_commit_succeeds(
            boolean isAsync, boolean restartsReadOnly) {
        failOverFromDivergedMaster(isAsync ? Setup.asynchronous(MARIADB, 3) : Setup.semiSync(MARIADB, 3));
        if (restartsReadOnly) {
            db1.startsReadOnly = true;
            db1.restart(true);
            sim.run(10_000);
        }
        List<SimServer.Transaction> acknowledged = new ArrayList<>();

        sim.every(100, () -> db1.writeAsAdmin(acknowledged::add));
        sim.run(30_000);

        assertThat(acknowledged).isEmpty();
    }

    @Test
    void when_a_fenced_mysql_master_restarts_then_it_is_read_only_until_automatic_failover_is_turned_off() {
        failOverFromDivergedMaster(Setup.semiSync(MYSQL, 3));
        sim.run(2_000);

        db1.restart(true);

        assertThat(db1.isWritable()).isFalse();
        sim.operator.disableAutomaticFailover();
        sim.expect("no measure", 15_000, () -> Measure.of(db1.status()).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_former_mysql_master_is_promoted_again_then_it_has_no_persisted_fence(boolean isByHand) {
        start(Setup.semiSync(MYSQL, 3));
        sim.applications.isIdle = true;
        sim.run(1_000);
        db1.kill();
        sim.applications.isIdle = false;
        expectFailover();
        db1.restart(true);
        sim.expect("db1 rejoins", 20_000, () -> db1.replicatesFrom(sim.master()));
        sim.run(5_000);
        assertThat(db1.hasPersistedFence).isTrue();

        if (isByHand) {
            sim.master().beginReadOnly();
            sim.run(1_000);
            sim.operator.promoteByHand(db1, true);
            heliograph("publish orders db1:3306");
        } else {
            heliograph("switchover orders --candidate db1:3306");
        }

        sim.expect("db1 is writable", 10_000, db1::isWritable);
        sim.expect("no persisted fence", isByHand ? 3_000 : 0, () -> !db1.hasPersistedFence);
    }
}
