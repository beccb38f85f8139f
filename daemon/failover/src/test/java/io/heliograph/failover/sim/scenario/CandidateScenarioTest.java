package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Readiness, preflight checks and the running failover agree on who may be promoted. */
@Tag("ci")
@Tag("simulation")
class CandidateScenarioTest extends Scenario {

    private void startWithTwins(Setup setup) {
        start(setup);
        last.restartWithIdOf(db2);
        sim.operator.prefer(last);
        sim.run(25_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_two_replicas_share_a_server_id_then_the_failover_promotes_neither(String version) {
        startWithTwins(Setup.semiSync(version, 4));
        assertThat(ready().candidates()).containsExactly(sim.db(3).address());

        db1.kill();

        expectMaster(sim.db(3));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_only_replicas_with_the_same_server_id_have_the_last_writes_then_they_are_no_donors(String version) {
        startWithTwins(Setup.semiSync(version, 4));
        sim.db(3).setReceiveLag(1_000);
        sim.run(2_000);
        assertThat(ready().warningMessages()).anyMatch(each -> each.contains("cannot pass transactions on"));

        db1.kill();

        expectNoPromotion(15_000);
        heliograph("failover orders --force");
        expectFailover();
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"failover orders", "failover orders --force"})
    void when_two_replicas_share_a_server_id_then_a_manual_failover_promotes_neither(String command) {
        startWithTwins(Setup.semiSync(MARIADB, 4).manual());
        db1.kill();

        heliograph(command);

        expectMaster(sim.db(3));
    }

    @Test
    void when_the_old_master_has_a_twin_and_the_new_one_is_slow_then_its_transactions_are_not_errant() {
        start(Setup.asynchronous(MYSQL, 3));
        last.restartWithIdOf(db1);
        sim.run(2_000);
        sim.interference = (server, statement) -> server == db2 && statement.equals("stop replica")
                ? Simulation.Interference.LOST_RESPONSE
                : Simulation.Interference.NONE;

        heliograph("switchover orders --candidate db2:3306");
        sim.run(3_000);
        sim.interference = (server, statement) -> Simulation.Interference.NONE;
        expectMaster(db2, 40_000);
        sim.run(5_000);

        assertThat(stateOf(db1).isDiverged()).isFalse();
        assertThat(db1.replicatesFrom(db2)).isTrue();
    }

    /** Without writes, the stopped replica lacks nothing. */
    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_preferred_replica_is_stopped_then_the_one_that_readiness_has_listed_is_promoted(String version) {
        start(Setup.asynchronous(version, 3));
        sim.operator.prefer(last);
        sim.applications.isIdle = true;
        sim.run(1_000);
        last.stopReplication();
        sim.run(5_000);
        assertThat(ready().candidates()).containsExactly(db2.address());

        db1.kill();
        sim.applications.isIdle = false;

        expectMaster(db2);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_preferred_replica_is_below_an_intermediate_master_then_it_is_promoted_as_readiness_says(
            String version) {
        start(Setup.asynchronous(version, 3).below(3, 2));
        sim.operator.prefer(last);
        sim.run(2_000);
        assertThat(ready().candidate()).isEqualTo(last.address());

        db1.kill();

        expectMaster(last);
        sim.expect("the intermediate master follows", 5_000, () -> db2.replicatesFrom(last));
    }

    /** The delays vary which of the two servers is probed first. */
    @ParameterizedTest
    @ValueSource(ints = {0, 200, 400, 600, 800})
    void when_the_master_dies_just_after_readiness_has_excluded_a_replica_then_that_one_is_not_promoted(int delay) {
        start(Setup.semiSync(MARIADB, 3));
        sim.operator.prefer(last);
        sim.run(1_000 + delay);
        last.stopApplier();
        sim.expect("db3 is excluded", 3_000, () -> !ready().candidates().contains(last.address()));

        db1.kill();

        expectMaster(db2);
    }

    @Test
    void
            when_the_only_listed_replica_dies_with_the_master_then_the_stopped_one_is_no_witness_and_the_operator_decides() {
        start(Setup.asynchronous(MYSQL, 3));
        sim.applications.isIdle = true;
        sim.run(1_000);
        last.stopReplication();
        sim.run(5_000);

        db1.kill();
        db2.kill();
        sim.applications.isIdle = false;

        expectNoPromotion(15_000);
        runShownCommand();

        expectMaster(last);
    }

    @Test
    void when_every_replica_is_stopped_then_readiness_is_blocked_and_no_failover_starts_until_one_runs() {
        start(Setup.semiSync(MYSQL, 3));
        db2.stopApplier();
        last.stopApplier();
        sim.run(3_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.REPLICATION_STOPPED);

        db1.kill();

        sim.expectAlways("no failover starts", 20_000, () -> !sim.cluster().isReparenting());
        last.startApplier();
        expectMaster(last);
    }

    @Test
    void when_every_replica_lags_then_readiness_warns_and_the_failover_waits_for_an_applier() {
        start(Setup.semiSync(MYSQL, 3));
        db2.setApplierBlocked(true);
        last.setApplierBlocked(true);
        sim.run(15_000);
        assertThat(ready().warningMessages()).anyMatch(warning -> warning.contains("once it has caught up"));

        db1.kill();

        expectNoPromotion(10_000);
        last.setApplierBlocked(false);
        expectMaster(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_of_a_stable_cluster_gets_an_errant_transaction_then_it_has_a_condition(String version) {
        start(Setup.semiSync(version, 3));
        sim.applications.isIdle = true;
        sim.run(65_000);

        last.writeAsAdmin(transaction -> {});

        sim.expect("the condition", 20_000, () -> sim.status().has(Condition.ERRANT_TRANSACTIONS));
        assertThat(sim.status().message()).startsWith("db3:3306 has errant transactions");
    }

    @Test
    void when_a_failover_has_ended_then_the_next_one_promotes_no_twin_either() {
        start(Setup.asynchronous(MARIADB, 5).timing(1_400, 0));
        sim.operator.prefer(db2);
        sim.run(2_000);
        db1.kill();
        expectMaster(db2);
        last.restartWithIdOf(sim.db(3));
        sim.run(25_000);
        assertThat(ready().candidates()).containsExactly(sim.db(4).address());

        db2.kill();
        sim.log.elect(sim.nodes.get(1));

        expectMaster(sim.db(4));
    }

    @Test
    void when_a_replica_restarts_with_the_id_of_the_master_as_that_dies_then_it_is_not_promoted() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.prefer(db2);

        db2.restartWithIdOf(db1);
        db1.kill();

        expectMaster(last);
    }

    @Test
    void when_an_intermediate_mariadb_master_has_an_errant_transaction_then_its_replica_is_no_candidate() {
        start(Setup.asynchronous(MARIADB, 4).below(4, 2));
        db2.writeAsAdmin(transaction -> {});
        sim.run(12_000);

        assertThat(ready().candidates()).containsExactly(sim.db(3).address());
    }

    @Test
    void when_the_only_good_replica_exceeds_the_maximum_data_loss_then_readiness_names_the_last_resort() {
        start(Setup.asynchronous(MYSQL, 3));
        db2.setApplierBlocked(true);
        last.setReceiveLag(8_000);
        sim.run(20_000);

        assertThat(ready().candidates()).containsExactly(db2.address());
    }

    /**
     * Excludes db2 by a write that may be errant. The only candidate is then the last server, which lags by this much.
     */
    private void leaveOnlyALaggingCandidate(long lagMillis) {
        assertThat(db2.writeAsAdmin(transaction -> {})).isTrue();
        last.setReceiveLag(lagMillis);
        sim.run(15_000);
        assertThat(ready().candidates()).containsExactly(last.address());
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "a pause", "a leader change", "a replica that is down"})
    void when_only_a_diverged_replica_has_the_last_writes_then_it_is_neither_promoted_nor_a_donor(String complication) {
        boolean hasDeadReplica = complication.equals("a replica that is down");
        start(Setup.semiSync(MARIADB, hasDeadReplica ? 4 : 3));
        if (hasDeadReplica) {
            sim.db(3).kill();
            sim.expect(
                    "db3 has left the semi-sync set",
                    20_000,
                    () -> !stateOf(sim.db(3)).isInSemiSyncSet());
        }
        leaveOnlyALaggingCandidate(5_000);

        assertThat(ready().warningMessages()).anyMatch(warning -> warning.contains("cannot pass transactions on"));
        db1.kill();
        sim.run(3_000);
        if (complication.equals("a pause")) {
            sim.operator.pause(null, HOUR);
        } else if (complication.equals("a leader change")) {
            sim.log.elect(sim.nodes.get((sim.leader().index() + 1) % 3));
        }

        expectNoPromotion(12_000);
        assertThat(last.hasMoreThan(db1)).isFalse();
    }

    @Test
    void when_a_suspect_donor_applies_slowly_then_the_failover_still_waits_for_the_listed_candidate() {
        start(Setup.semiSync(MARIADB, 3));
        leaveOnlyALaggingCandidate(1_000);
        db2.setApplierBlocked(true);
        sim.run(300);

        db1.kill();
        sim.after(6_000, () -> db2.setApplierBlocked(false));

        expectMaster(last, 15_000);
    }

    @Test
    void when_the_only_replica_within_the_loss_limit_has_a_newer_version_then_it_is_promoted() {
        start(Setup.asynchronous(MYSQL, 3).version(2, SimServer.NEWER_MYSQL));
        last.setReceiveLag(8_000);
        sim.run(12_000);
        assertThat(ready().candidates()).containsExactly(db2.address());

        db1.freeze();

        expectMaster(db2);
    }

    @Test
    void when_a_replica_is_written_to_under_a_duplicate_id_then_it_stays_errant_with_its_own_id() {
        start(Setup.semiSync(MARIADB, 4));
        last.restartWithIdOf(db2);
        sim.run(3_000);
        assertThat(last.writeAsAdmin(transaction -> {})).isTrue();
        sim.run(6_000);

        last.restartWithId(4);
        sim.run(15_000);

        assertThat(sim.status().has(Condition.ERRANT_TRANSACTIONS)).isTrue();
        assertThat(ready().candidates()).doesNotContain(last.address());
    }

    @Test
    void when_only_a_replica_that_is_excluded_from_promotion_is_left_then_the_preflight_offers_to_force_it() {
        start(Setup.semiSync(MYSQL, 3).noPromote(3));
        db2.kill();
        db1.kill();
        sim.run(8_000);

        assertThat(sim.operator.run("heliograph failover orders --force")).isFalse();

        assertThat(sim.operator.refusal)
                .extracting(each -> lastResortOf(each.remedy()))
                .contains("heliograph failover orders --candidate db3:3306 --force");
    }
}
