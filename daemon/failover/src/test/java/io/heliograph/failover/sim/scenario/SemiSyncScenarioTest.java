package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.RoleState.Protection;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.SimServers;
import io.heliograph.failover.sim.Simulation;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The semi-sync set, and what happens to commits while replicas come and go. */
@Tag("ha")
@Tag("simulation")
class SemiSyncScenarioTest extends Scenario {

    private Protection protection() {
        return sim.cluster().roles().protection();
    }

    private void expectWrites(long millis) {
        long start = sim.now();
        sim.expect("a write succeeds", millis, () -> sim.applications.lastAckTime() > start);
    }

    private void expectNoWrites(long millis) {
        sim.run(100);
        long lastWrite = sim.applications.lastAckTime();
        sim.expectAlways("no write succeeds", millis, () -> sim.applications.lastAckTime() == lastWrite);
    }

    /** Leaves db2 as the only semi-sync replica. */
    private void startWithOneReplica(Setup setup) {
        start(setup);
        last.kill();
        sim.expect("db3 leaves the set", 5_000, () -> !stateOf(last).isInSemiSyncSet());
    }

    private List<Condition> conditions() {
        return sim.status().conditions().stream().map(ActiveCondition::kind).toList();
    }

    private void startCommittingAlone(Setup setup) {
        startWithOneReplica(setup);
        db2.kill();
        sim.expect("db1 commits alone", 10_000, () -> protection() == Protection.COMMITTING_ALONE);
        sim.run(3_000);
    }

    // ---- when lossless automatic failover is turned off

    private void turnLosslessFailoverOff(FailoverPolicy next) {
        sim.operator.configure(each -> each.withPolicy(next));
        awaitText(Condition.UNMET_PREREQUISITE, 10_000);
    }

    private void expectWarningOfSemiSync(boolean isShown) {
        BooleanSupplier isAsExpected = () -> sim.status().has(Condition.UNMET_PREREQUISITE) == isShown;
        sim.expect(isShown ? "the warning" : "the end of the warning", 10_000, isAsExpected);
        sim.expectAlways("it stays so", 15_000, isAsExpected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_semi_sync_is_left_on_after_a_failover_then_a_warning_lasts_until_commits_cannot_block(
            boolean staysAutomatic) {
        start(Setup.semiSync(MARIADB, 4));
        db1.kill();
        expectFailover();
        expectCompletion();
        expectProtection(20_000);
        turnLosslessFailoverOff(staysAutomatic ? FailoverPolicy.asynchronous(5_000, List.of()) : FailoverPolicy.NONE);
        expectWarningOfSemiSync(true);

        sim.operator.pause(null, 3_600_000);
        sim.operator.pause(last, 3_600_000);
        sim.log.elect(sim.nodes.get(1));
        expectWarningOfSemiSync(true);

        if (staysAutomatic) {
            sim.master().setAckTimeout(10_000);
        } else {
            sim.master().setWaitsForAcks(false);
        }
        expectWarningOfSemiSync(false);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_switchover_passes_semi_sync_on_then_the_warning_is_about_the_new_master(String version) {
        start(Setup.semiSync(version, 3));
        turnLosslessFailoverOff(FailoverPolicy.NONE);

        sim.operator.prefer(db2);
        heliograph("switchover orders");
        sim.expect("db2 is published", 10_000, () -> sim.master() == db2);
        Runnable heal = sim.network.cut(List.of(Network.host(db2)), List.of(Network.host(db1), Network.host(last)));
        sim.run(15_000);
        assertThat(db2.waitsForAcks()).as("without replicas").isFalse();
        heal.run();
        sim.expect("db2 waits for ACKs", 30_000, db2::waitsForAcks);

        expectWarningOfSemiSync(true);
        assertThat(sim.cluster().roles().master().isSemiSyncLeftOn()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_semi_sync_is_left_on_then_the_leader_leaves_the_servers_to_another_tool(String version) {
        start(Setup.semiSync(version, 3));
        turnLosslessFailoverOff(FailoverPolicy.NONE);
        expectWarningOfSemiSync(true);

        db2.setWritable();
        last.setSendsAcks(false);
        last.changeSource(db2);
        last.startReplication();
        BooleanSupplier isUntouched = () -> db2.isWritable() && last.source() == db2 && !last.isAcknowledging();
        sim.expectAlways("the changes stay", 20_000, isUntouched);

        db2.freeze();
        sim.expectAlways("no orphan is repointed", 25_000, () -> last.source() == db2 && db1.waitsForAcks());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_semi_sync_is_left_on_and_the_group_is_restored_then_the_warning_lasts_until_commits_cannot_block(
            boolean staysAutomatic) {
        start(Setup.semiSync(MARIADB, 3));
        db1.kill();
        expectFailover();
        expectCompletion();
        expectProtection(20_000);
        turnLosslessFailoverOff(staysAutomatic ? FailoverPolicy.asynchronous(5_000, List.of()) : FailoverPolicy.NONE);
        expectWarningOfSemiSync(true);

        sim.operator.restore(sim.log.backup());
        sim.run(10_000);

        expectWarningOfSemiSync(true);
        if (staysAutomatic) {
            heliograph("resume"); // the restore has paused automatic failover
            expectWarningOfSemiSync(true);
        }
        sim.master().setWaitsForAcks(false);
        expectWarningOfSemiSync(false);
    }

    @Test
    void when_semi_sync_is_left_on_and_blocks_commits_then_the_warning_explains_the_outage() {
        start(Setup.semiSync(MARIADB, 3));
        turnLosslessFailoverOff(FailoverPolicy.NONE);

        for (SimServer replica : List.of(db2, last)) {
            replica.setSendsAcks(false);
            replica.stopReceiver();
            replica.startReceiver();
        }
        db1.write();
        sim.expect("commits are blocked", 30_000, () -> sim.status().has(Condition.WRITES_BLOCKED));

        assertThat(conditions()).containsExactly(Condition.WRITES_BLOCKED, Condition.UNMET_PREREQUISITE);
    }

    @Test
    void when_lossless_automatic_failover_is_turned_on_again_then_the_warning_ends() {
        start(Setup.semiSync(MYSQL, 3));
        FailoverPolicy lossless = sim.cluster().policy();
        turnLosslessFailoverOff(FailoverPolicy.NONE);

        sim.operator.configure(each -> each.withPolicy(lossless));

        expectWarningOfSemiSync(false);
        expectProtection(10_000);
    }

    // ---- what the operator sees

    @Test
    void
            when_a_semi_sync_replica_is_down_with_the_master_then_the_status_names_the_lossless_remedy_before_it_offers_force() {
        start(Setup.semiSync(MARIADB, 3));
        last.freeze();
        sim.run(12_000);
        assertThat(blocker().remedy().step()).doesNotContain("db1");

        db1.kill();
        expectNoPromotion(10_000);

        assertThat(sim.status().worst().remedy().step()).contains("start the master first");
        assertThat(lastResort()).endsWith("--force");
    }

    @Test
    void when_a_failover_has_ended_then_the_cooldown_does_not_hide_the_dead_server() {
        start(Setup.semiSync(MYSQL, 3));
        db1.kill();
        expectMaster(db2);
        sim.run(5_000);

        assertThat(conditions()).containsExactly(Condition.DEAD_REPLICA, Condition.FAILOVER_UNAVAILABLE);
        assertThat(sim.status().message()).startsWith("db1:3306, the former master, does not respond");
        assertThat(sim.status().conditions().get(1).remedy().command()).isEqualTo("heliograph acknowledge orders");
    }

    @Test
    void when_the_master_commits_alone_then_that_is_critical_and_follows_its_causes() {
        startCommittingAlone(Setup.semiSync(MARIADB, 3));

        assertThat(conditions())
                .startsWith(Condition.DEAD_REPLICA, Condition.DEAD_REPLICA)
                .contains(Condition.COMMITTING_ALONE);
        assertThat(sim.status().worst().severity()).isEqualTo(Condition.Severity.CRITICAL);
        assertThat(sim.status().worst().message()).contains("db2:3306 does not respond", "db3:3306 does not respond");
    }

    @Test
    void when_one_replica_is_stopped_and_one_errant_then_the_condition_of_the_master_names_both() {
        start(Setup.semiSync(MARIADB, 3));

        db2.stopReplication();
        last.stopReplication();
        last.writeAsAdmin(transaction -> {});
        sim.run(20_000);

        assertThat(sim.status().worst().message())
                .contains("db2:3306 does not replicate", "db3:3306 has errant transactions");
    }

    @Test
    void when_a_strict_master_waits_for_acks_then_its_condition_names_the_faults_of_the_replicas() {
        start(Setup.semiSync(MARIADB, 3).strict());

        db2.kill();
        last.kill();
        sim.run(20_000);

        assertThat(sim.status().worst().kind()).isEqualTo(Condition.WRITES_BLOCKED);
        assertThat(sim.status().worst().message()).contains("db2:3306 does not respond", "db3:3306 does not respond");
    }

    @Test
    void when_a_master_that_commits_alone_dies_then_a_manual_failover_needs_force() {
        startCommittingAlone(Setup.semiSync(MYSQL, 3));
        db1.kill();
        db2.restart(true);
        last.restart(true);
        sim.run(3_000);

        assertThat(sim.operator.run("heliograph failover orders")).isFalse();
        assertThat(sim.operator.refusal)
                .anyMatch(blocker -> lastResortOf(blocker.remedy()).endsWith("--force"));
    }

    @Test
    void when_strict_is_set_while_the_only_replica_cannot_connect_then_writes_block() {
        startWithOneReplica(Setup.semiSync(MYSQL, 3));
        sim.network.cut(List.of(Network.host(db1)), List.of(Network.host(db2)));
        sim.expect("db1 commits alone", 15_000, () -> protection() == Protection.COMMITTING_ALONE);
        sim.run(3_000);

        sim.operator.configure(each -> each.withPolicy(each.policy().withStrict(true)));
        sim.run(3_000);

        expectNoWrites(10_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_replicas_lag_then_readiness_warns_of_committing_alone_only_if_one_receives_late(boolean isLinkSlow) {
        start(Setup.semiSync(MYSQL, 3));
        List.of(db2, last).forEach(replica -> replica.setApplierBlocked(true));
        last.setReceiveLag(isLinkSlow ? 600_000 : 0);

        sim.run(90_000);

        List<String> warnings = ready().warningMessages();
        assertThat(warnings).anyMatch(warning -> warning.contains("behind"));
        assertThat(warnings.stream().anyMatch(warning -> warning.contains("it would commit alone")))
                .isEqualTo(isLinkSlow);
    }

    // ---- leaving

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_one_of_two_replicas_is_dead_then_the_other_one_is_promoted_and_commits_alone_at_once(String version) {
        startWithOneReplica(Setup.semiSync(version, 3));
        sim.run(1_500);
        assertThat(ready().candidate()).isEqualTo(db2.address());
        assertThat(ready().warningMessages()).anyMatch(warning -> warning.contains("it would commit alone"));

        db1.kill();

        expectMaster(db2, 3_500);
        assertThat(protection()).isEqualTo(Protection.COMMITTING_ALONE);
        last.restart(true);
        expectProtectionBy(last);
    }

    @Test
    void when_the_dead_replica_had_the_only_copy_of_a_write_then_it_leaves_only_after_another_one_has_it() {
        start(Setup.semiSync(MYSQL, 3).strict());
        db2.setReceiveLag(HOUR);
        sim.run(1_000);

        last.kill();

        sim.expectAlways("db3 is in the set", 10_000, () -> stateOf(last).isInSemiSyncSet());
        db2.setReceiveLag(0);
        sim.expect("db3 leaves the set", 5_000, () -> !stateOf(last).isInSemiSyncSet());
    }

    @Test
    void when_a_replica_is_silent_then_it_stays_in_the_set_until_the_shown_command_declares_it_stopped() {
        start(Setup.semiSync(MARIADB, 3));
        last.powerOff();
        sim.expectAlways("db3 is in the set", 15_000, () -> stateOf(last).isInSemiSyncSet());
        assertThat(lastResortOf(blocker().remedy())).isEqualTo("heliograph unsafe declare-stopped orders db3:3306");

        sim.operator.takeLastResort(blocker().remedy());

        sim.expect("it is ready", 3_000, () -> sim.status().readiness() instanceof Readiness.Ready);
        db1.kill();
        expectMaster(db2);
    }

    @Test
    void when_only_a_replica_that_was_wrongly_declared_stopped_gets_the_marker_then_it_stays_in_the_set() {
        start(Setup.semiSync(MYSQL, 3));
        sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
        sim.run(5_000);
        sim.interference = (server, statement) -> {
            if (server == db1) {
                db2.setReceiveLag(HOUR);
            }
            return Simulation.Interference.NONE;
        };

        sim.operator.commit(new Command.DeclareStopped(Simulation.ALIAS, last.address()));
        sim.run(8_000);
        assertThat(last.hasMoreThan(db2)).isTrue();
        db1.kill();

        expectNoPromotion(20_000);
    }

    @Test
    void when_a_replica_has_started_with_acks_on_then_its_refusing_port_proves_nothing() {
        start(Setup.semiSync(MARIADB, 3));
        last.configureSemiSync(SimServers.DAY_MILLIS, true);
        last.restart(true);
        sim.expect("a condition says so", 5_000, () -> sim.status().has(Condition.UNMET_PREREQUISITE));

        last.kill();

        sim.expectAlways("db3 is in the set", 10_000, () -> stateOf(last).isInSemiSyncSet());
        assertThat(lastResortOf(blocker().remedy())).endsWith("declare-stopped orders db3:3306");
        last.configureSemiSync(SimServers.DAY_MILLIS, false);
        last.restart(true);
        sim.expect("the log knows", 5_000, () -> !stateOf(last).startsWithAcks());
    }

    @Test
    void when_a_server_that_no_node_reaches_sends_acks_from_outside_the_set_then_the_cluster_is_not_protected() {
        startWithOneReplica(Setup.semiSync(MYSQL, 3));
        Runnable heal = sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
        last.configureSemiSync(SimServers.DAY_MILLIS, true);

        last.restart(true);

        sim.expect("the protection ends", 5_000, () -> !sim.cluster().roles().isProtected());
        sim.expectAlways("it stays so", 10_000, () -> !sim.cluster().roles().isProtected());
        heal.run();
        expectProtectionBy(last);
    }

    /** The master counts no more clients than the set has members. */
    @Test
    void when_an_unseen_server_sends_acks_in_place_of_a_stopped_replica_then_that_replica_is_not_promoted() {
        startWithOneReplica(Setup.semiSync(MYSQL, 3));
        sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
        db2.stopReceiver();
        last.configureSemiSync(SimServers.DAY_MILLIS, true);
        last.restart(true);
        sim.run(12_000);
        assertThat(last.hasMoreThan(db2)).isTrue();
        assertThat(protection()).isEqualTo(Protection.UNPROTECTED);

        db1.kill();
        db2.startReceiver();

        expectNoPromotion(20_000);
    }

    @Test
    void when_a_replica_could_not_be_repointed_then_it_is_in_the_set_again_once_its_source_is_promoted() {
        start(Setup.semiSync(MYSQL, 5).requiredAcks(2).timing(1_400, 0));
        sim.operator.prefer(db2);
        sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
        sim.run(3_000);
        db1.kill();
        expectMaster(db2);
        assertThat(stateOf(last).isInSemiSyncSet()).isFalse();
        db1.rebuildFrom(db2);
        expectProtectionBy(db1);
        sim.run(4_000);

        heliograph("switchover orders --candidate db1:3306");

        expectMaster(db1);
        assertThat(stateOf(last).isInSemiSyncSet()).isTrue();
    }

    // ---- too few ACKs

    @ParameterizedTest
    @CsvSource({MARIADB + ",true", MARIADB + ",false", MYSQL + ",true", MYSQL + ",false"})
    void when_the_last_replica_is_down_then_the_master_commits_alone_and_protection_returns_with_it(
            String version, boolean isPaused) {
        startWithOneReplica(Setup.semiSync(version, 3));
        sim.operator.pause(null, isPaused ? HOUR : 0);

        db2.kill();

        expectNoWrites(4_800);
        expectWrites(2_500);
        assertThat(protection()).isEqualTo(Protection.COMMITTING_ALONE);
        sim.run(1_000);
        assertThat(((Readiness.Blocked) sim.status().readiness()).blockers())
                .extracting(Blocker::kind)
                .contains(Blocker.Kind.COMMITTING_ALONE);
        db2.restart(false);
        expectProtectionBy(db2);
        assertThat(db1.waitsForAcks()).isTrue();
    }

    static Stream<Arguments> restarts() {
        return Stream.of(MARIADB, MYSQL)
                .flatMap(version -> Stream.of(true, false)
                        .flatMap(isStrict -> Stream.of(300, 3_000, 20_000)
                                .map(downMillis -> Arguments.of(version, isStrict, downMillis))));
    }

    @ParameterizedTest
    @MethodSource("restarts")
    void when_the_last_replica_restarts_then_writes_resume_within_five_seconds_of_its_return(
            String version, boolean isStrict, int downMillis) {
        startWithOneReplica(isStrict ? Setup.semiSync(version, 3).strict() : Setup.semiSync(version, 3));
        db2.kill();
        if (isStrict) {
            expectNoWrites(downMillis);
        } else {
            sim.run(downMillis);
        }

        db2.restart(false);

        expectWrites(5_000);
        expectProtectionBy(db2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"kill clients", "enable semi-sync", "set writable"})
    void when_the_leader_dies_while_it_releases_the_commits_of_a_strict_master_then_the_next_one_finishes(
            String statement) {
        startWithOneReplica(Setup.semiSync(MARIADB, 3).strict());
        BooleanSupplier isReached = interfereOnce(db1, statement, Simulation.Interference.late(HOUR));
        db2.kill();
        sim.run(1_000);
        db2.restart(false);
        sim.expect("the release has begun", 6_000, isReached);

        sim.leader().kill();

        expectWrites(8_000);
        expectProtectionBy(db2);
    }

    @Test
    void when_a_strict_master_has_no_replica_then_the_shown_command_lets_it_commit() {
        startWithOneReplica(Setup.semiSync(MYSQL, 3).strict());
        db2.kill();
        expectNoWrites(15_000);

        runShownCommand();

        expectWrites(2_000);
    }

    @Test
    void when_a_master_that_commits_alone_dies_then_no_replica_is_promoted_automatically() {
        start(Setup.semiSync(MYSQL, 3));
        List.of(db2, last).forEach(this::cutFromMaster);
        sim.expect("db1 commits alone", 8_000, () -> !db1.waitsForAcks());
        sim.run(1_000);

        db1.kill();

        expectNoPromotion(20_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.COMMITTING_ALONE);
        runShownCommand();
        expectFailover();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("lacks at least");
    }

    @Test
    void when_the_operator_fences_the_master_by_detaching_its_replicas_then_it_does_not_commit_alone() {
        start(Setup.semiSync(MYSQL, 3));

        db2.changeSource(null);
        last.stopReceiver();

        expectNoWrites(20_000);
        assertThat(protection()).isEqualTo(Protection.PROTECTED);
    }

    @Test
    void when_the_leader_cannot_reach_a_master_without_acks_then_its_commits_stay_blocked() {
        start(Setup.semiSync(MYSQL, 3));
        sim.operator.pause(null, HOUR);

        isolateMasterWithApplication();

        expectNoWrites(30_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_network_fails_for_ten_seconds_within_the_failover_delay_then_writes_resume_with_it(String version) {
        start(Setup.semiSync(version, 3).defaults().strict().timing(30_000, HOUR));
        Runnable heal = sim.network.isolate(List.of(Network.host(db1)));
        sim.run(10_000);

        heal.run();

        expectWrites(2_000);
    }

    @Test
    void when_the_other_semi_sync_replica_cannot_reach_the_master_then_readiness_does_not_count_on_its_acks() {
        start(Setup.semiSync(MARIADB, 3));

        sim.network.cut(Network.host(last), Network.host(db1));

        sim.expect(
                "a warning",
                15_000,
                () -> sim.status().readiness() instanceof Readiness.Ready ready
                        && ready.warningMessages().stream()
                                .anyMatch(text -> text.contains("too few replicas would send ACKs")));
    }
}
