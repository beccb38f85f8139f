package io.heliograph.failover.sim.scenario;

import static io.heliograph.failover.sim.check.Liveness.FAILOVER_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The failover delay, the cooldown, and semi-sync with an ordinary timeout. */
@Tag("ha")
@Tag("simulation")
class SettingsScenarioTest extends Scenario {

    private static final long MINUTE = 60_000;

    private static Setup setup(boolean isLossless) {
        return isLossless ? Setup.semiSync(MYSQL, 3) : Setup.asynchronous(MYSQL, 3);
    }

    // ---- the failover delay

    /** The delay is as long as the nodes trust their list of disabled events. */
    @Test
    void when_the_master_stays_dead_for_the_delay_then_it_is_replaced_and_the_delay_is_not_counted_as_loss() {
        long delay = 10 * MINUTE;
        start(Setup.asynchronous(MYSQL, 3).timing(delay, HOUR).events());
        db1.kill();

        expectNoPromotion(delay);
        assertThat(sim.status().message()).contains("when the master has been dead for " + delay / 1000 + " s");

        expectFailover();
        assertThat(steps(Step.Type.DATA_LOSS)).containsPattern("at most [12] s");
        sim.expect("the events run", 5_000, () -> sim.master().enabledEvents().contains("shop.purge"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_master_restarts_within_the_delay_then_it_is_writable_at_once_and_the_next_delay_is_whole(
            boolean isLossless) {
        start(setup(isLossless).timing(MINUTE, HOUR));
        // together, the two outages exceed the delay
        for (long downMillis : new long[] {45_000, 20_000}) {
            db1.kill();
            expectNoPromotion(downMillis);

            db1.restart(true);

            expectMaster(db1, 4_000);
            assertThat(sim.cluster().restrictions().cooldownUntil()).isZero();
            expectCompletion();
        }
    }

    @Test
    void when_the_leader_changes_during_the_delay_then_the_next_one_does_not_count_it_again() {
        start(Setup.semiSync(MARIADB, 3).timing(30_000, HOUR));
        db1.kill();
        expectNoPromotion(20_000);
        sim.leader().kill();
        expectNoPromotion(10_000);
        expectFailover();
    }

    @Test
    void when_the_operator_pauses_during_the_delay_then_the_failover_waits_for_the_pause() {
        start(Setup.asynchronous(MARIADB, 3).timing(20_000, HOUR));
        db1.kill();
        expectNoPromotion(10_000);
        sim.operator.pause(null, 30_000);
        expectNoPromotion(29_000);
        expectFailover();
    }

    @Test
    void when_the_operator_shortens_the_delay_of_a_dead_master_then_the_time_so_far_counts() {
        start(Setup.asynchronous(MARIADB, 3).timing(10 * MINUTE, HOUR));
        db1.kill();
        expectNoPromotion(35_000);
        sim.operator.configure(
                each -> each.withPolicy(each.policy().withTiming(new FailoverPolicy.Timing(30_000, 3_000, HOUR))));
        expectFailover();
    }

    // ---- the cooldown

    @ParameterizedTest
    @ValueSource(longs = {0, MINUTE})
    void when_the_cooldown_has_passed_then_the_next_master_is_replaced_too(long cooldown) {
        start(Setup.asynchronous(MYSQL, 4).timing(1_400, cooldown));
        db1.kill();
        expectFailover();
        SimServer second = sim.master();
        sim.run(5_000);

        second.kill();

        if (cooldown > 0) {
            sim.expectAlways("the master stays", cooldown - 10_000, () -> sim.master() == second);
            assertThat(blocker().kind()).isEqualTo(Blocker.Kind.COOLDOWN);
        }
        sim.expect("another failover", FAILOVER_MILLIS, () -> sim.master() != second && liveness.isServed());
    }

    // ---- semi-sync with an ordinary timeout

    private void expectSemiSyncByRole(long timeoutMillis) {
        sim.expect(
                "the servers have the settings of their roles",
                30_000,
                () -> liveness.difference().isEmpty());
        assertThat(sim.master().ackTimeoutMillis()).isEqualTo(timeoutMillis);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_master_changes_or_restarts_then_its_current_semi_sync_settings_follow_the_role(String version) {
        start(Setup.asynchronous(version, 3).ackTimeout(10_000).timing(6_000, 0));
        assertThat(ready().worstCaseLossMillis()).isNull();

        db1.setAckTimeout(3_000);
        heliograph("switchover orders --candidate db2:3306");
        expectMaster(db2);
        expectSemiSyncByRole(3_000);

        db2.restart(true);
        expectMaster(db2);
        expectSemiSyncByRole(3_000);

        db2.setAckTimeout(2_000);
        sim.run(2_000);
        db2.kill();
        sim.expect("the failover", 20_000, () -> sim.master() != db2 && liveness.isServed());
        db2.rebuildFrom(sim.master());
        db2.changeSource(sim.master());
        db2.startReplication();
        expectSemiSyncByRole(2_000);
    }

    /** A failover that relied on the ACKs would report no loss. */
    @Test
    void when_the_master_has_fallen_back_before_it_dies_then_the_failover_reports_the_loss() {
        start(Setup.asynchronous(MYSQL, 3).ackTimeout(1_000));
        List.of(db2, last).forEach(this::cutFromMaster);
        sim.run(2_500);
        db1.powerOff();

        expectFailover();

        assertThat(sim.safety.lostWrites()).isPositive();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("lacks at least", "before it was last seen");
    }

    /** With lossless semi-sync, the replica that is down could have the only copy of a write. */
    @Test
    void when_a_replica_is_down_then_the_last_server_is_promoted_without_semi_sync_until_it_is_back() {
        start(Setup.asynchronous(MYSQL, 3).ackTimeout(10_000));
        last.kill();
        sim.run(10_000);
        db1.kill();

        expectMaster(db2, 5_000);
        assertThat(db2.waitsForAcks()).isFalse();

        last.restart(true);
        sim.expect("semi-sync is back", 10_000, db2::waitsForAcks);
        sim.expectAlways(
                "semi-sync and automatic failover stay on",
                10_000,
                () -> db2.waitsForAcks() && sim.cluster().policy().isAutomatic());
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_failover_leaves_its_only_replica_diverged_then_the_new_master_waits_for_no_ack(String version) {
        start(Setup.asynchronous(version, 3).ackTimeout(10_000).delayed(3));
        last.setApplierBlocked(true);
        db2.setReceiveLag(500);
        sim.run(1_500);
        db1.kill();

        sim.expect("db2 is published", FAILOVER_MILLIS, () -> sim.master() == db2);
        assertThat(stateOf(last).isDiverged()).isTrue();
        expectMaster(db2, 1_000);
        assertThat(db2.waitsForAcks()).isFalse();
    }

    @Test
    void when_the_timeout_is_long_and_no_replica_is_left_then_semi_sync_is_turned_off() {
        start(Setup.asynchronous(MYSQL, 2).ackTimeout(HOUR));
        db1.kill();
        expectMaster(db2, FAILOVER_MILLIS + 5_000);
        assertThat(sim.cluster().policy().isAutomatic()).isTrue();
    }

    @Test
    void when_the_operator_lowers_the_timeout_of_a_lossless_cluster_then_it_lasts_only_with_a_loss_limit() {
        start(Setup.semiSync(MYSQL, 3));
        db1.setAckTimeout(10_000);
        sim.expect("the protection ends", 3_000, () -> !sim.cluster().roles().isProtected());
        expectProtection(3_000);
        assertThat(db1.ackTimeoutMillis()).isEqualTo(SimServers.DAY_MILLIS);

        sim.operator.configure(each -> each.withPolicy(FailoverPolicy.asynchronous(5_000, List.of())));
        db1.setAckTimeout(10_000);
        sim.run(3_000);
        assertThat(ready().worstCaseLossMillis()).isNull();
        db1.kill();

        expectFailover();
        assertThat(sim.master().waitsForAcks()).isTrue();
        assertThat(sim.master().ackTimeoutMillis()).isEqualTo(10_000);
    }

    @Test
    void when_a_replica_returns_during_the_failover_then_it_still_sends_acks() {
        start(Setup.asynchronous(MYSQL, 3).ackTimeout(10_000));
        last.kill();
        sim.run(10_000);
        db1.kill();
        expectPhase(Reparent.Phase.DEMOTING);

        last.restart(true);

        expectMaster(db2);
        sim.expect("its ACKs", 5_000, () -> last.source() == db2 && last.isAcknowledging());
    }

    @Test
    void when_there_is_no_loss_limit_then_the_forecast_promises_nothing_even_for_a_dead_master() {
        start(Setup.asynchronous(MYSQL, 3).ackTimeout(10_000).manual());
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.ASYNCHRONOUS);
        db1.kill();
        sim.run(5_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.ASYNCHRONOUS);
    }

    @Test
    void when_an_interrupted_fence_has_turned_semi_sync_off_and_the_master_stays_then_it_is_turned_on_again() {
        start(Setup.asynchronous(MARIADB, 3).ackTimeout(10_000));
        db1.freeze();
        expectPhase(Reparent.Phase.DEMOTING);

        db1.thaw();
        db1.setWaitsForAcks(false);

        expectCompletion();
        sim.expect("db1 waits for ACKs", 5_000, () -> sim.master() == db1 && db1.waitsForAcks());
    }
}
