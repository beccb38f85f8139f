package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Busy and distant servers, large transactions, and the reported outage. Each cluster has had a failover before. */
class ProductionScenarioTest extends Scenario {
    /** What else is true of the cluster while its master is replaced. */
    enum Circumstance {
        OLD_MASTER_DEAD,
        OLD_MASTER_DIVERGED,
        PAUSE,
        REPLICA_IN_MAINTENANCE,
        REPLICA_DOWN,
        NEW_LEADER_WHILE_DEMOTING,
        NEW_LEADER_WHILE_PROMOTING,
        NEW_LEADER_WHILE_REPOINTING
    }

    /** @param server null for a condition of the whole cluster */
    private record Shown(Condition kind, @Nullable HostPort server) {}

    /**
     * The conditions that any node has shown since {@link #startBusyAndDistant}, and not before, with their messages.
     */
    private final Map<Shown, String> newConditions = new HashMap<>();

    private long lastCommitOfDb2;
    private long firstCommitOfDb3 = Long.MAX_VALUE;

    /** Commits 1,500 transactions a second on {@code db2}, until it is demoted. */
    private void keepMasterBusy() {
        if (db2.isWritable()) {
            for (int i = 0; i < 15; i++) {
                db2.write(transaction -> lastCommitOfDb2 = sim.now());
            }
            sim.after(10, this::keepMasterBusy);
        }
    }

    private void writeToDb3UntilItCommits() {
        if (firstCommitOfDb3 == Long.MAX_VALUE) {
            sim.db(3).write(transaction -> firstCommitOfDb3 = Math.min(firstCommitOfDb3, sim.now()));
            sim.after(10, this::writeToDb3UntilItCommits);
        }
    }

    private Map<Shown, String> conditionsOfAllNodes() {
        Map<Shown, String> shown = new HashMap<>();
        sim.nodes.forEach(node -> node.status()
                .conditions()
                .forEach(each -> shown.put(new Shown(each.kind(), each.server()), each.message())));
        return shown;
    }

    /**
     * Starts five servers with round trips of 70 ms. {@code db2} is the master, and {@code db3} the preferred
     * candidate.
     */
    private void startBusyAndDistant(String version, Circumstance circumstance) {
        startWithDb2AsMaster(Setup.semiSync(version, 5));
        sim.operator.prefer(sim.db(3));
        Arrays.fill(sim.distanceMillis, 35);
        for (SimServer server : sim.servers.all()) {
            server.setReceiveLag(70);
            server.setConnectTime(700);
        }
        switch (circumstance) {
            case OLD_MASTER_DEAD -> {}
            case OLD_MASTER_DIVERGED -> {
                db1.restart(true);
                db1.writeAsAdmin(transaction -> {});
                sim.expect("db1 has diverged", 10_000, () -> stateOf(db1).isDiverged());
            }
            case PAUSE -> sim.operator.pause(null, HOUR);
            case REPLICA_IN_MAINTENANCE -> sim.operator.pause(last, HOUR);
            case REPLICA_DOWN -> last.kill();
            case NEW_LEADER_WHILE_DEMOTING -> changeLeaderIn(Reparent.Phase.DEMOTING);
            case NEW_LEADER_WHILE_PROMOTING -> changeLeaderIn(Reparent.Phase.PROMOTING);
            case NEW_LEADER_WHILE_REPOINTING -> changeLeaderIn(Reparent.Phase.REPOINTING);
        }
        sim.run(15_000);
        Set<Shown> before = conditionsOfAllNodes().keySet();
        sim.every(20, () -> {
            conditionsOfAllNodes().forEach(newConditions::putIfAbsent);
            newConditions.keySet().removeAll(before);
        });
        keepMasterBusy();
        writeToDb3UntilItCommits();
        sim.run(1_500);
    }

    /** Elects another leader in this phase, once writes have stopped. */
    private void changeLeaderIn(Reparent.Phase phase) {
        sim.await(
                1,
                () -> !db2.isWritable() && sim.reparent().phase() == phase,
                HOUR,
                () -> sim.log.elect(sim.nodes.get(1)),
                () -> {});
    }

    private void expectReportedOutageToBeMeasuredOne(Circumstance circumstance) {
        expectMaster(sim.db(3));
        expectCompletion();
        sim.run(5_000);
        long measured = firstCommitOfDb3 - lastCommitOfDb2;
        List<Step> timeline = sim.reparent().timeline();
        assertThat(sim.log.term()).isEqualTo(circumstance.name().startsWith("NEW_LEADER") ? 2 : 1);
        assertThat(reportedOutage()).as("%s", timeline).isCloseTo(measured, within(Math.max(300, measured / 5)));
        // the time of a demotion reaches the log only with the publication
        boolean isStartUnknown = circumstance == Circumstance.NEW_LEADER_WHILE_DEMOTING
                && !sim.reparent().isFailover();
        assertThat(Step.isOutageLowerBound(timeline)).as("%s", timeline).isEqualTo(isStartUnknown);
    }

    static Stream<Arguments> circumstances() {
        return Stream.of(MARIADB, MYSQL)
                .flatMap(version -> Stream.of(Circumstance.values()).map(each -> Arguments.of(version, each)));
    }

    @Tag("ha")
    @ParameterizedTest
    @MethodSource("circumstances")
    void when_a_busy_and_distant_master_is_switched_over_then_the_outage_and_the_conditions_are_true(
            String version, Circumstance circumstance) {
        startBusyAndDistant(version, circumstance);

        heliograph("switchover orders --candidate db3:3306");

        expectReportedOutageToBeMeasuredOne(circumstance);
        assertThat(newConditions).containsOnlyKeys(new Shown(Condition.OPERATION_RUNNING, null));
    }

    @Tag("ha")
    @ParameterizedTest
    @MethodSource("circumstances")
    void when_a_busy_and_distant_master_crashes_then_the_outage_and_the_conditions_are_true(
            String version, Circumstance circumstance) {
        startBusyAndDistant(version, circumstance);

        db2.kill();
        if (circumstance == Circumstance.PAUSE) {
            sim.expectAlways("no failover begins", 10_000, () -> !sim.cluster().isReparenting());
            heliograph("failover orders");
        }

        expectReportedOutageToBeMeasuredOne(circumstance);
        assertThat(newConditions.remove(new Shown(Condition.DEAD_REPLICA, db2.address())))
                .isNotNull();
        newConditions.values().removeIf(message -> message.contains("cooldown"));
        assertThat(newConditions.keySet())
                .as("%s", newConditions)
                .extracting(Shown::kind)
                .isSubsetOf(Condition.UNREACHABLE_MASTER, Condition.DEAD_MASTER, Condition.OPERATION_RUNNING);
    }

    private void switchToDb3() {
        heliograph("switchover orders --candidate db3:3306");
    }

    private long reportedOutage() {
        return Step.outageMillis(sim.reparent().timeline()).orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    @Tag("ha")
    @Tag("simulation")
    void when_a_busy_master_is_far_from_its_candidate_then_the_switchover_completes(String version) {
        startWithDb2AsMaster(Setup.asynchronous(version, 3));
        sim.distanceMillis[db2.index()] = 35;
        last.setReceiveLag(40);
        keepMasterBusy();
        sim.run(300);
        switchToDb3();

        expectMaster(last, 2_000);
        assertThat(db2.missingOn(last)).isEmpty();
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_candidate_is_few_transactions_but_seconds_behind_then_the_master_is_never_demoted() {
        startWithDb2AsMaster(Setup.asynchronous(MYSQL, 3));
        switchToDb3();
        last.setReceiveLag(3_000);

        sim.expectAlways("db2 is writable", 12_000, db2::isWritable);
        assertThat(steps(Step.Type.ABORTED)).contains("db3:3306", "within 2 s");
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_candidate_catches_up_in_time_then_its_lag_is_measured_again() {
        startWithDb2AsMaster(Setup.asynchronous(MYSQL, 3));
        switchToDb3();
        last.setApplierBlocked(true);
        sim.after(4_000, () -> last.setApplierBlocked(false));

        expectMaster(last, 6_000);
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_candidate_catches_up_just_before_the_timeout_then_the_master_is_never_demoted() {
        startWithDb2AsMaster(Setup.asynchronous(MYSQL, 3));
        switchToDb3();
        last.setApplierBlocked(true);
        sim.after(9_500, () -> last.setApplierBlocked(false));

        sim.expectAlways("db2 is writable", 12_000, db2::isWritable);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ",2000", MYSQL + ",2000", MYSQL + ",8000"})
    @Tag("ha")
    @Tag("simulation")
    void when_the_new_master_waits_for_its_replica_then_the_reported_outage_includes_that(String version, long delay) {
        startWithDb2AsMaster(Setup.semiSync(version, 3));
        interfereOnce(db2, "change source", Simulation.Interference.late(delay));
        switchToDb3();
        sim.expect("db2 is demoted", 5_000, () -> !db2.isWritable());
        long stopped = sim.now();
        sim.expect("db3 commits", 10_000, () -> sim.applications.servedBy() == last);
        long measured = sim.now() - stopped;
        expectCompletion();

        assertThat(reportedOutage()).isGreaterThan(2_000).isCloseTo(measured, within(300L));
        assertThat(Step.isOutageLowerBound(sim.reparent().timeline())).isFalse();
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_a_spare_replica_is_repointed_slowly_then_the_reported_outage_does_not_include_that() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));
        interfereOnce(last, "stop replica", Simulation.Interference.late(3_000));
        switchToDb3();
        expectCompletion();

        assertThat(reportedOutage()).isLessThan(400);
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_a_strict_master_gets_no_replica_then_the_outage_is_a_lower_bound() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 3).strict());
        switchToDb3();
        expectPhase(Reparent.Phase.PROMOTING);
        db2.kill();
        expectCompletion();

        assertThat(Step.isOutageLowerBound(sim.reparent().timeline())).isTrue();
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_a_master_with_hanging_commits_is_replaced_then_the_outage_is_a_lower_bound() {
        startWithDb2AsMaster(Setup.asynchronous(MYSQL, 3));
        db2.setDiskFull(true);
        sim.run(20_000);
        heliograph("failover orders --force");
        expectMaster(last, 30_000);
        expectCompletion();

        assertThat(Step.isOutageLowerBound(sim.reparent().timeline())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    @Tag("ha")
    @Tag("simulation")
    void when_a_large_transaction_is_in_transit_then_any_leader_keeps_the_protection_and_raises_no_alarm(
            String version) {
        startWithDb2AsMaster(Setup.semiSync(version, 3));
        sim.operator.pause(null, HOUR);
        last.transferEndsAt = sim.now() + 20_000;
        sim.after(8_000, () -> sim.log.elect(sim.nodes.get(1)));

        sim.expectAlways(
                "all is as before",
                22_000,
                () -> sim.cluster().roles().isProtected()
                        && sim.status().conditions().stream()
                                .noneMatch(each -> each.kind() == Condition.WRITES_BLOCKED));
        expectMaster(db2, 1_000);
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_replica_hangs_during_a_large_transaction_then_the_master_commits_alone() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 3));
        last.transferEndsAt = sim.now() + HOUR;
        sim.run(8_000);
        last.setDiskFull(true);

        expectMaster(db2, 6_500);
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_a_transfer_never_ends_then_the_master_commits_alone() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 3));
        last.transferEndsAt = sim.now() + HOUR;
        sim.run(25_000);

        expectMaster(db2, 9_000);
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_fence_of_a_manual_failover_hangs_then_the_status_offers_to_force_it() {
        startWithDb2AsMaster(Setup.asynchronous(MARIADB, 3));
        db2.setDiskFull(true);
        sim.run(20_000);
        heliograph("failover orders");
        sim.run(6_000);

        assertThat(sim.status().conditions())
                .anyMatch(each -> each.message().contains("is still waiting")
                        && lastResortOf(each.remedy()).endsWith("--force"));
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_new_master_needs_no_ack_then_the_outage_ends_with_its_promotion() {
        startWithDb2AsMaster(Setup.asynchronous(MYSQL, 3));
        interfereOnce(db2, "change source", Simulation.Interference.late(3_000));
        switchToDb3();
        expectCompletion();

        assertThat(reportedOutage()).isLessThan(150);
    }

    /** MySQL responds with an error while it shuts down. */
    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_a_probe_of_a_replica_gets_an_error_then_that_is_a_condition_only_outside_its_maintenance() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));
        sim.operator.pause(last, 20_000);
        sim.run(3_000);
        last.restart(true);
        last.setOutOfConnections(true);

        sim.expectAlways("no alarm", 15_000, () -> !sim.status().has(Condition.PROBE_FAILED));
        sim.expect("an alarm", 8_000, () -> sim.status().has(Condition.PROBE_FAILED));
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_old_master_refuses_only_the_admin_login_then_the_timeline_does_not_say_that_it_stopped_responding() {
        startWithDb2AsMaster(Setup.asynchronous(MYSQL, 3));
        sim.operator.pause(null, HOUR);
        sim.run(45_000);
        db2.beginReadOnly();

        heliograph("failover orders --force");
        db2.setOutOfConnections(true);

        expectMaster(last, 30_000);
        assertThat(steps(Step.Type.WRITES_STOPPED)).isEmpty();
        assertThat(Step.isOutageLowerBound(sim.reparent().timeline())).isTrue();
    }

    @Test
    @Tag("ha")
    @Tag("simulation")
    void when_the_disk_fills_up_during_a_large_transaction_then_the_blocked_writes_are_shown() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 3));
        last.transferEndsAt = sim.now() + HOUR;
        sim.run(3_000);

        db2.setDiskFull(true);

        sim.expect("the condition", 9_000, () -> sim.status().has(Condition.WRITES_BLOCKED));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    @Tag("ha")
    @Tag("simulation")
    void when_replicas_are_probed_rarely_then_no_node_takes_a_large_transaction_for_blocked_writes(String version) {
        Setup setup = Setup.semiSync(version, 3);
        setup.replicaInterval = Duration.ofSeconds(8);
        startWithDb2AsMaster(setup);
        sim.run(44_000); // until the cluster is stable

        last.transferEndsAt = sim.now() + 20_000;

        sim.expectAlways(
                "no alarm",
                22_000,
                () -> sim.nodes.stream().noneMatch(node -> node.status().has(Condition.WRITES_BLOCKED)));
    }
}
