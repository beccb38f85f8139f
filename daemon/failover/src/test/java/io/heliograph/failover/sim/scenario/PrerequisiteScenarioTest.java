package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a violated prerequisite rules out, and what it leaves alone. */
@Tag("ha")
@Tag("simulation")
class PrerequisiteScenarioTest extends Scenario {

    private static final String ENABLE = "cluster configure orders --auto-failover";
    private static final String WILD_IGNORE = "replicate_wild_ignore_table";

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "2, true", "2, false"})
    void when_the_master_or_a_candidate_is_not_durable_then_only_automatic_failover_is_refused(
            int number, boolean truncates) {
        start((truncates ? Setup.semiSync(MARIADB, 3) : Setup.asynchronous(MYSQL, 3)).manual());
        sim.db(number).truncatesAtRecovery = truncates;
        sim.db(number).flushesCommits = truncates;
        sim.expectAlways("no condition", 10_000, () -> sim.status().conditions().isEmpty());

        assertThat(refusalOf(ENABLE))
                .extracting(Blocker::server)
                .containsExactly(sim.db(number).address());

        heliograph("switchover orders --candidate db2:3306");
        expectMaster(db2);
    }

    @Test
    void when_a_replica_is_never_promoted_then_it_may_have_any_settings() {
        start(Setup.semiSync(MYSQL, 4).noPromote(4).manual().defaults());
        last.flushesCommits = false;
        last.reportedSettings.put(WILD_IGNORE, "shop.%");

        heliograph(ENABLE);

        expectProtection(15_000);
        sim.expect("no condition", 10_000, () -> sim.status().conditions().isEmpty());
        assertThat(last.isAcknowledging()).isFalse();
    }

    @Test
    void when_replicas_have_filters_then_set_up_needs_one_candidate_without() {
        start(Setup.asynchronous(MYSQL, 3).manual());
        List.of(db2, last).forEach(each -> each.reportedSettings.put(WILD_IGNORE, "shop.%"));
        assertThat(refusalOf(ENABLE)).extracting(Blocker::kind).containsOnly(Blocker.Kind.UNMET_PREREQUISITE);

        last.reportedSettings.clear();
        heliograph(ENABLE);

        expectViolationOn(db2);
        db1.kill();
        expectMaster(last);
    }

    @Test
    void when_a_server_has_two_addresses_then_automatic_failover_is_refused() {
        start(Setup.asynchronous(MYSQL, 3).manual().virtualAddress());

        assertThat(refusalOf(ENABLE)).extracting(Blocker::kind).containsOnly(Blocker.Kind.DUPLICATE_SERVER_ID);
    }

    @Test
    void when_durability_is_lost_later_then_it_is_a_condition_that_blocks_no_failover() {
        start(Setup.semiSync(MYSQL, 3));
        sim.servers.all().forEach(each -> each.flushesCommits = false);
        sim.servers.all().forEach(this::expectViolationOn);
        assertThat(ready().warningMessages()).anyMatch(each -> each.contains("sync_binlog = 0"));

        db1.kill();

        expectFailover();
    }

    @ParameterizedTest
    @CsvSource({
        "replicate_ignore_domain_ids, 7",
        "replicate_wild_ignore_table, mysql.%",
        "binlog_do_db, shop",
        "slave_skip_errors, ALL"
    })
    void
            when_a_semi_sync_replica_drops_changes_after_a_failover_then_it_leaves_the_set_and_is_neither_donor_nor_candidate(
                    String setting, String value) {
        start(Setup.semiSync(MARIADB, 4).rebuild());
        sim.operator.prefer(db2);
        db1.kill();
        expectMaster(db2);
        SimServer violator = sim.db(3);
        expectProtectionBy(violator);
        sim.operator.prefer(violator);
        sim.operator.pause(null, HOUR);

        violator.reportedSettings.put(setting, value);

        expectViolationOn(violator);
        sim.expect("it leaves the set", 10_000, () -> !stateOf(violator).isInSemiSyncSet());
        assertThat(violator.isAcknowledging()).isFalse();
        assertThat(refusalOf("rebuild orders db4:3306 --donor db3:3306"))
                .extracting(Blocker::kind)
                .contains(Blocker.Kind.NO_DONOR);
        heliograph("resume orders");
        heliograph("acknowledge orders");
        db2.kill();
        expectMaster(last);
        sim.expectAlways(
                "it is not in the set", 10_000, () -> !stateOf(violator).isInSemiSyncSet());
    }

    @Test
    void when_the_last_semi_sync_replica_gets_a_filter_then_it_sends_acks_until_another_replica_is_back() {
        start(Setup.semiSync(MYSQL, 3).strict());
        last.kill();
        sim.expect("db3 leaves the set", 10_000, () -> !stateOf(last).isInSemiSyncSet());

        db2.reportedSettings.put(WILD_IGNORE, "shop.%");
        sim.leader().kill();

        sim.expectAlways("db2 sends ACKs", 20_000, () -> db2.isAcknowledging() && db1.isWritable());
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.UNMET_PREREQUISITE);
        last.restart(true);
        sim.expect("db2 leaves the set", 15_000, () -> !stateOf(db2).isInSemiSyncSet());
        expectProtectionBy(last);
    }

    @Test
    void when_the_other_semi_sync_replica_has_a_filter_then_a_semi_sync_replica_in_maintenance_keeps_its_acks() {
        start(Setup.semiSync(MYSQL, 3).strict());
        db2.reportedSettings.put(WILD_IGNORE, "shop.%");

        sim.operator.pause(last, HOUR);

        sim.expectAlways("db3 sends ACKs", 15_000, last::isAcknowledging);
    }

    @Test
    void when_an_intermediate_master_has_a_filter_then_its_replica_is_no_candidate() {
        start(Setup.asynchronous(MYSQL, 4).below(4, 2));
        assertThat(ready().candidates()).contains(last.address());

        db2.reportedSettings.put(WILD_IGNORE, "shop.%");

        expectViolationOn(db2);
        assertThat(ready().candidates()).containsExactly(sim.db(3).address());
    }

    @Test
    void when_a_filter_appears_after_the_last_probe_then_the_failover_obeys_its_locked_reads() {
        start(Setup.semiSync(MYSQL, 3));
        assertThat(ready().candidate()).isEqualTo(db2.address());
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);

        db2.reportedSettings.put(WILD_IGNORE, "shop.%");

        expectMaster(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_all_servers_filter_the_same_system_schemas_then_that_only_warns(String version) {
        start(Setup.semiSync(version, 3).manual());
        db1.reportedSettings.putAll(db1.isMariaDb() ? Map.of(WILD_IGNORE, "mysql.%,sys.%") : Map.of());
        db2.reportedSettings.put(WILD_IGNORE, "mysql.%,sys.%");
        last.reportedSettings.put(WILD_IGNORE, "sys.%,mysql.%");

        heliograph(ENABLE);
        sim.run(10_000);

        assertThat(sim.status().conditions()).isEmpty();
        assertThat(ready().warningMessages()).anyMatch(each -> each.contains("mysql.%"));
        db1.kill();
        expectFailover();
    }

    @ParameterizedTest
    @CsvSource({"true, binlog_do_db, shop", "false, replicate_do_db, shop", "false, replicate_ignore_db, mysql"})
    void when_filters_leave_no_candidate_then_the_shown_command_forces_a_failover_with_an_unknown_loss(
            boolean isOnMaster, String setting, String value) {
        start(Setup.semiSync(MARIADB, 3));
        List<SimServer> violators = isOnMaster ? List.of(db1) : List.of(db2, last);
        violators.forEach(each -> each.reportedSettings.put(setting, value));
        violators.forEach(this::expectViolationOn);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.UNMET_PREREQUISITE);
        db1.kill();
        expectNoPromotion(15_000);

        runShownCommand();

        expectFailover();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("unknown", setting);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_only_replica_cannot_apply_its_relay_log_then_a_forced_failover_discards_and_reports_it(
            boolean isDelayed) {
        start(Setup.asynchronous(MYSQL, 2));
        db2.setDelay(isDelayed ? HOUR : 0);
        db2.setApplierBroken(!isDelayed);
        sim.run(10_000);
        db1.kill();
        expectNoPromotion(15_000);
        int lost = db1.missingOn(db2).size();

        heliograph("failover orders --candidate db2:3306 --force");

        expectMaster(db2);
        assertThat(steps(Step.Type.DATA_LOSS)).contains(lost + " transactions");
    }

    @Test
    void when_the_applier_fails_only_during_a_forced_failover_then_the_operator_must_force_it_again() {
        start(Setup.asynchronous(MYSQL, 2).manual());
        db2.setApplierBlocked(true);
        sim.run(3_000);
        db1.kill();
        sim.run(10_000);
        heliograph("failover orders --candidate db2:3306 --force");

        db2.setApplierBroken(true);
        db2.setApplierBlocked(false);

        expectNoPromotion(20_000);
        runShownCommand();
        expectMaster(db2);
    }

    @Test
    void when_a_replica_starts_without_replication_then_its_condition_has_the_cause_and_the_command() {
        start(Setup.semiSync(MYSQL, 3));
        last.reportedSettings.put("skip_replica_start", "ON");
        sim.expectAlways("no condition", 10_000, () -> sim.status().conditions().isEmpty());

        last.restart(true);
        last.stopReplication();

        sim.expect("a condition", 10_000, () -> sim.status().has(Condition.REPLICATION_STOPPED));
        assertThat(sim.status().conditions().get(0).message()).contains("skip_replica_start");
        runShownCommand();
        expectProtectionBy(last);
    }

    private List<Blocker> refusalOf(String command) {
        assertThat(sim.operator.run("heliograph " + command)).isFalse();
        return sim.operator.refusal;
    }

    private void expectViolationOn(SimServer server) {
        sim.expect(
                "a condition names " + server,
                10_000,
                () -> sim.status().conditions().stream()
                        .anyMatch(each -> each.kind() == Condition.UNMET_PREREQUISITE
                                && server.address().equals(each.server())));
    }
}
