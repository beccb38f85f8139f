package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.check.Warnings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The status hides no fault, and offers only commands that would be accepted. */
@Tag("ha")
@Tag("simulation")
class StatusScenarioTest extends Scenario {

    private ActiveCondition conditionOf(SimServer server) {
        return sim.status().conditions().stream()
                .filter(each -> server.address().equals(each.server()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void when_a_manual_failover_needs_force_then_the_status_says_why_and_offers_that() {
        Setup setup = Setup.asynchronous(MYSQL, 3);
        setup.isAutomatic = false;
        start(setup);
        db1.kill();
        sim.run(3_000);
        assertThat(lastResort()).isEqualTo("heliograph failover orders");

        last.kill();
        sim.run(3_000);

        assertThat(sim.status().message()).contains(last.address() + " is unreachable");
        runShownCommand();
        expectMaster(db2);
    }

    @Test
    void when_only_the_leader_cannot_reach_the_master_and_a_replica_then_it_offers_no_failover() {
        start(Setup.semiSync(MYSQL, 3));
        sim.network.cut(Network.host(sim.leader()), Network.host(db1));
        sim.network.cut(Network.host(sim.leader()), Network.host(db2));
        // until the leadership has moved
        List<ActiveCondition> shown = new ArrayList<>();
        for (int step = 0; step < 48; step++) {
            sim.run(250);
            shown.addAll(sim.status().conditions());
        }

        assertThat(shown)
                .isNotEmpty()
                .noneMatch(each -> lastResortOf(each.remedy()).contains("failover"));
    }

    @Test
    void when_the_keys_of_a_silent_master_are_blanked_then_its_condition_stays() {
        Setup setup = Setup.asynchronous(MYSQL, 3);
        setup.isAutomatic = false;
        setup.blankAfter = Duration.ofSeconds(3);
        start(setup);
        db1.powerOff();
        sim.nodes.get(2).kill();
        sim.after(900, sim.nodes.get(1)::restart); // so that the probes of the two nodes time out at different moments
        sim.expect(
                "the master is dead",
                10_000,
                () -> sim.log.leader() != null && sim.status().has(Condition.DEAD_MASTER));

        sim.expectAlways("the master is dead", 15_000, () -> sim.status().has(Condition.DEAD_MASTER));

        assertThat(sim.log.state().isBlank(sim.cluster())).isTrue();
    }

    @Test
    void when_two_replicas_are_writable_then_each_has_a_condition() {
        start(Setup.asynchronous(MYSQL, 4));
        sim.operator.pause(null, HOUR);
        db2.setWritable();
        last.changeSource(null);
        last.setWritable();
        sim.run(10_000);

        assertThat(conditionOf(db2).kind()).isEqualTo(Condition.WRITABLE_REPLICA);
        assertThat(conditionOf(last).kind()).isEqualTo(Condition.SPLIT_BRAIN);
    }

    @Test
    void when_a_replica_starts_with_the_id_of_the_master_in_the_same_second_then_it_is_no_second_address() {
        start(Setup.semiSync(MARIADB, 3));
        db1.restart(true);
        last.restartWithIdOf(db1);
        sim.run(10_000);

        assertThat(conditionOf(last).message()).contains("the same server_id");
    }

    @Test
    void when_a_replica_is_reinstalled_then_the_status_asks_to_accept_it_before_it_offers_the_rejoin() {
        start(Setup.semiSync(MARIADB, 3));
        last.restore(db2.backUp().reinstalled(last.index()));
        sim.run(10_000);
        assertThat(conditionOf(last).remedy().command()).doesNotContain("rejoin");
        assertThat(lastResortOf(conditionOf(last).remedy())).endsWith("unsafe accept-data orders " + last.address());

        heliograph("unsafe accept-data orders " + last.address());
        sim.run(2_000);
        runShownCommand();

        expectProtectionBy(last);
    }

    @Test
    void when_the_only_candidate_cannot_connect_then_readiness_warns_that_it_would_be_promoted() {
        Setup setup = Setup.semiSync(MYSQL, 3).dataCentre(2, 0);
        setup.isSameDcOnly = true;
        start(setup);
        cutFromMaster(db2);
        sim.run(15_000);
        assertThat(ready().warningMessages()).anyMatch(warning -> warning.contains("for lack of a better candidate"));

        db1.kill();

        expectMaster(db2);
    }

    @Test
    void when_a_replication_account_is_dropped_in_the_cooldown_then_the_status_shows_both() {
        start(Setup.semiSync(MYSQL, 3));
        db1.kill();
        expectFailover();
        expectCompletion();

        db1.lacksReplicationAccount = true;
        sim.run(65_000);

        assertThat(sim.status().conditions())
                .extracting(ActiveCondition::message)
                .anyMatch(message -> message.contains("has no account"))
                .anyMatch(message -> message.contains("cooldown"));
    }

    @Test
    void when_a_maintenance_begins_during_a_pause_then_readiness_says_when_the_replica_may_be_stopped() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(null, HOUR);
        BooleanSupplier warns = () -> String.valueOf(sim.status().readiness()).contains("do not stop it");

        sim.operator.pause(last, HOUR);

        sim.expect("readiness warns", 1_000, warns);
        sim.expect("the warning has gone", 5_000, () -> !warns.getAsBoolean());
        assertThat(stateOf(last).isInSemiSyncSet()).isFalse();
    }

    @Test
    void
            when_a_read_only_master_has_lost_transactions_then_the_status_offers_a_failover_instead_of_reusing_their_gtids() {
        start(Setup.asynchronous(MARIADB, 3).manual());
        SimServer.Backup beforeTheCrash = db1.backUp();
        sim.run(1_000);
        db1.restore(beforeTheCrash);
        sim.run(3_000);
        sim.operator.run("heliograph unsafe accept-data orders " + db1.address());
        sim.run(3_000);

        assertThat(lastResort()).startsWith("heliograph failover orders");
        assertThat(sim.operator.follow(sim.status())).isTrue();
        expectFailover();
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void
            when_a_failover_waits_for_the_only_complete_replica_then_the_status_advises_to_wait_and_names_the_price_of_force() {
        start(Setup.semiSync(MARIADB, 3));
        db2.stopReplication();
        last.setApplierBlocked(true);
        sim.run(5_000);

        db1.kill();
        sim.run(8_000);

        assertThat(safeCommand()).doesNotContain("--force");
        assertThat(sim.status().worst().remedy().step()).startsWith("Wait");
        assertThat(sim.status().message()).containsPattern("\\d+ transactions that the other replicas lack");
        assertThat(lastResort()).endsWith("--force");
        last.setApplierBlocked(false);
        expectMaster(last);
    }

    @Test
    void when_strict_writes_block_beside_a_healthy_replica_in_maintenance_then_the_status_offers_to_end_that() {
        start(Setup.semiSync(MARIADB, 3).strict());
        sim.operator.pause(last, HOUR);
        sim.run(3_000);

        db2.kill();
        sim.run(8_000);

        assertThat(safeCommand()).isEqualTo("heliograph maintenance " + last.address() + " --end");
        runShownCommand();
        expectMaster(db1);
    }

    @Test
    void when_a_delayed_replica_gets_an_errant_transaction_then_it_has_a_condition() {
        start(Setup.asynchronous(MARIADB, 3).noPromote(3));
        last.setDelay(HOUR);

        last.writeAsAdmin(transaction -> {});
        sim.run(10_000);

        assertThat(conditionOf(last).kind()).isEqualTo(Condition.ERRANT_TRANSACTIONS);
    }

    @Test
    void when_the_applier_of_a_semi_sync_replica_is_blocked_then_readiness_warns_that_a_failover_can_wait_for_it() {
        start(Setup.semiSync(MYSQL, 3));

        last.setApplierBlocked(true);
        sim.run(15_000);

        assertThat(ready().warningMessages())
                .anyMatch(warning -> warning.startsWith(last.address() + " sends ACKs, but lags"));
    }

    @Test
    void when_writes_wait_for_a_replica_in_maintenance_then_its_fault_is_shown() {
        start(Setup.semiSync(MYSQL, 3).strict());
        db2.kill();
        sim.operator.pause(last, HOUR);
        sim.run(5_000);

        last.stopReplication();

        sim.expect("the condition", 15_000, () -> sim.status().has(Condition.WRITES_BLOCKED));
        sim.expect("its cause", 3_000, () -> Warnings.hasCondition(sim.status(), last));
    }
}
