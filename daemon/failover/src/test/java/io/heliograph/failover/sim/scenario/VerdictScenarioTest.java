package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.Now;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.plan.Action;
import io.heliograph.failover.plan.Leader;
import io.heliograph.failover.roles.RoleMemory;
import io.heliograph.failover.roles.Roles;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The recorded verdict of each server. Most tests begin after a failover, with the old master dead. */
@Tag("ha")
@Tag("simulation")
class VerdictScenarioTest extends Scenario {

    private void expectDiverged(SimServer server) {
        sim.expect(server + " is diverged", 12_000, () -> stateOf(server).isDiverged());
    }

    private void expectConsistentReplica(SimServer server) {
        sim.expect(
                server + " is a consistent replica",
                15_000,
                () -> stateOf(server).verdict().equals(Verdict.CONSISTENT) && server.replicatesFrom(sim.master()));
    }

    /** The master dies with commits that no replica has received. */
    private void killMasterWithUnsentCommits() {
        SimServer master = sim.master();
        List<Runnable> heals = sim.servers.all().stream()
                .filter(each -> each != master)
                .map(each -> sim.network.cut(Network.host(each), Network.host(master)))
                .toList();
        sim.run(500);
        master.kill();
        heals.forEach(Runnable::run);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", pause", MARIADB + ", maintenance", MYSQL + ", pause"})
    void when_a_replica_commits_a_write_then_no_later_leader_promotes_it(String version, String meanwhile) {
        startWithDb2AsMaster(Setup.semiSync(version, 4));
        sim.operator.prefer(last);
        sim.operator.pause(meanwhile.equals("pause") ? null : last, 15_000);

        last.writeAsAdmin(transaction -> {});

        expectDiverged(last);
        sim.nodes.forEach(SimNode::restart);
        sim.run(16_000);
        db2.kill();
        expectMaster(sim.db(3));
        assertThat(stateOf(last).isDiverged()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_commits_a_write_just_before_the_master_dies_then_it_is_not_promoted(String version) {
        startWithDb2AsMaster(Setup.semiSync(version, 4));
        sim.operator.prefer(last);

        last.writeAsAdmin(transaction -> {});
        sim.run(150); // on MariaDB, the master's next write hides it from the position
        db2.kill();
        assertThat(stateOf(last).isDiverged()).isFalse();

        expectMaster(sim.db(3));
        expectDiverged(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_misses_a_failover_and_a_rebuild_then_it_is_unchecked_until_it_returns(String version) {
        Setup setup = Setup.semiSync(version, 4);
        setup.canRebuild = true;
        setup.isAutoRebuild = true;
        start(setup);
        last.kill();
        sim.expect("db4 leaves the set", 12_000, () -> !stateOf(last).isInSemiSyncSet());
        killMasterWithUnsentCommits();
        expectFailover();
        db1.restart(true);
        expectDiverged(db1);
        expectConsistentReplica(db1);
        assertThat(stateOf(last).isUnchecked()).isTrue();
        assertThat(stateOf(last).verdict().gtids()).isNotEmpty();

        last.restart(true);

        expectConsistentReplica(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_an_unchecked_server_returns_without_a_master_then_only_force_promotes_it(String version) {
        startWithDb2AsMaster(Setup.asynchronous(version, 2));
        db2.kill();
        db1.restart(true);
        sim.run(8_000);

        assertThat(sim.operator.dryRun("heliograph failover orders --candidate db1:3306"))
                .extracting(Blocker::kind)
                .contains(Blocker.Kind.UNCHECKED);
        assertThat(sim.writable()).isEmpty();
        heliograph("failover orders --candidate db1:3306 --force");
        expectMaster(db1);
        assertThat(stateOf(db1).verdict()).isEqualTo(Verdict.CONSISTENT);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_has_had_the_id_of_the_master_then_it_is_diverged_until_the_operator_accepts_it(String version) {
        startWithDb2AsMaster(Setup.semiSync(version, 4));
        int ownId = last.backUp().id();
        last.restartWithIdOf(db2);
        expectDiverged(last);

        last.restartWithId(ownId);

        sim.expectAlways("the verdict stays", 10_000, () -> stateOf(last).isDiverged());
        assertThat(ready().candidates()).doesNotContain(last.address());
        heliograph("unsafe accept-data orders db4:3306");
        expectProtectionBy(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_gets_the_id_of_a_dead_old_master_then_restarted_nodes_do_not_promote_it(String version) {
        startWithDb2AsMaster(Setup.semiSync(version, 4));
        sim.nodes.forEach(SimNode::restart);

        last.restartWithIdOf(db1);

        sim.run(12_000);
        assertThat(ready().candidates()).containsExactly(sim.db(3).address());
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_operator_accepts_an_old_master_that_still_differs_then_it_is_diverged_again(String version) {
        start(Setup.semiSync(version, 3));
        killMasterWithUnsentCommits();
        expectFailover();
        db1.restart(true);
        expectDiverged(db1);

        sim.log.commit(null, new Command.Acknowledge(Simulation.ALIAS, db1.address()));

        assertThat(stateOf(db1).isDiverged()).isFalse();
        expectDiverged(db1);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_second_failover_follows_then_it_does_not_report_the_loss_of_the_first(String version) {
        start(Setup.semiSync(version, 4));
        sim.operator.prefer(db2);
        killMasterWithUnsentCommits();
        expectMaster(db2);
        db1.restart(true);
        expectDiverged(db1);
        heliograph("acknowledge orders");
        sim.applications.isIdle = true;
        sim.run(4_000);

        db2.kill();

        assertThat(sim.operator.preflight(List.of("heliograph", "failover")).lostTransactions())
                .isZero();
        sim.expect("db2 is replaced", 12_000, () -> sim.master() != db2);
        assertThat(stepTypes()).doesNotContain(Step.Type.DATA_LOSS);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_master_that_was_promoted_by_hand_keeps_its_stopped_source_then_its_replicas_are_compared(
            String version) {
        start(Setup.asynchronous(version, 3));
        sim.operator.pause(null, HOUR);
        db1.kill();
        sim.run(1_000);
        sim.operator.promoteByHand(db2, true);
        db2.changeSource(db1);

        heliograph("publish orders db2:3306");

        assertThat(stateOf(last).isUnchecked()).isTrue();
        expectConsistentReplica(last);
    }

    /** The master can commit a GTID of another server, as in an import, between its own read and a replica's. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_replica_is_ahead_in_one_round_then_only_the_next_read_of_the_master_decides(boolean hasMasterCaughtUp) {
        startWithDb2AsMaster(Setup.asynchronous(MYSQL, 3));
        last.writeAsAdmin(transaction -> {});
        ClusterView ahead = sim.operator.read();
        ServerStatus master = db2.status();
        ServerStatus later = ServerStatus.of(
                        master.id(),
                        master.runId(),
                        master.position().union(last.status().position()))
                .with(true, List.of());
        ClusterView next = ahead.map(
                (server, read) -> hasMasterCaughtUp && server.equals(db2.address()) ? read.withStatus(later) : read);
        RoleMemory memory = new RoleMemory();

        assertThat(recordsDivergence(ahead, memory)).isFalse();
        assertThat(recordsDivergence(next, memory)).isEqualTo(!hasMasterCaughtUp);
    }

    private boolean recordsDivergence(ClusterView reads, RoleMemory memory) {
        ClusterView view =
                ClusterView.of(ClusterView.Basis.LOCKED_READS, sim.cluster().servers(), reads.servers());
        Now now = new Now(new Moment(0), Instant.EPOCH);
        memory.observeRound(sim.cluster(), new Sample<>(view, now.monotonic(), now.monotonic()), view, now);
        return new Roles(sim.cluster(), view, view, memory, new Leader(sim.log.state(), 1, Set.of()), now)
                .next().stream()
                        .anyMatch(action -> action instanceof Action.CommitRoles commit
                                && commit.state().of(last.address()).isDiverged());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_replica_with_the_id_of_the_master_replaces_it_then_the_data_of_the_old_master_is_unknown(
            boolean isByHand) {
        start(Setup.asynchronous(MARIADB, 2));
        int ownId = db2.backUp().id();
        db2.restartWithIdOf(db1);
        expectDiverged(db2);
        db1.kill();
        sim.run(3_000);
        if (isByHand) {
            sim.operator.promoteByHand(db2, true);
        } else {
            heliograph("failover orders --candidate db2:3306 --force");
        }
        expectMaster(db2);
        sim.run(20_000);

        db2.restartWithId(ownId);
        db1.restart(true);
        sim.run(20_000);

        assertThat(stateOf(db1).verdict().hasUnknownData()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_replica_with_the_id_of_the_master_replaces_it_then_the_other_replicas_are_diverged(boolean isByHand) {
        start(Setup.semiSync(MARIADB, 3));
        int ownId = db2.backUp().id();
        db2.restartWithIdOf(db1);
        expectDiverged(db2);
        sim.run(3_000);
        db1.kill();
        sim.run(500);
        if (isByHand) {
            sim.operator.promoteByHand(db2, true);
        } else {
            heliograph("failover orders --candidate db2:3306 --force");
        }
        expectMaster(db2);
        sim.run(20_000);

        db2.restartWithId(ownId);
        sim.run(20_000);

        assertThat(stateOf(last).verdict().hasUnknownData()).isTrue();
        assertThat(sim.status().readiness()).isNotInstanceOf(Readiness.Ready.class);
    }

    private void publishDb2WithIdOfDeadMaster() {
        start(Setup.asynchronous(MARIADB, 3));
        sim.operator.pause(null, HOUR);
        db1.kill();
        db2.restartWithIdOf(db1);
        sim.operator.promoteByHand(db2, true);
        heliograph("publish orders db2:3306");
    }

    @Test
    void when_the_operator_publishes_a_replica_that_has_just_got_the_id_of_the_master_then_all_others_are_diverged() {
        publishDb2WithIdOfDeadMaster();
        sim.run(3_000);
        db1.restart(true);

        expectDiverged(db1);

        assertThat(stateOf(last).verdict().hasUnknownData()).isTrue();
    }

    @Test
    void when_a_dead_old_master_has_the_id_of_its_successor_then_the_writes_cause_no_log_entries() {
        publishDb2WithIdOfDeadMaster();
        sim.run(5_000);
        long version = sim.cluster().roles().version();

        sim.run(20_000);

        assertThat(sim.cluster().roles().version()).isEqualTo(version);
    }

    @Test
    void when_an_old_master_returns_with_the_id_of_its_successor_then_only_the_old_master_is_diverged() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 3));
        db1.restartWithIdOf(db2);

        expectDiverged(db1);

        sim.expectAlways("the replica is trusted", 20_000, () -> !stateOf(last).isDiverged());
    }

    @Test
    void when_a_restored_group_promotes_a_replica_with_the_id_of_the_master_then_the_old_master_is_diverged() {
        start(Setup.asynchronous(MARIADB, 2));
        sim.operator.restore(sim.log.backup());
        sim.run(6_000);
        db2.restartWithIdOf(db1);
        sim.run(3_000);
        assertThat(stateOf(db2).isDiverged())
                .as("a restored group records no verdict")
                .isFalse();

        forceFailoverToDb2();

        assertThat(stateOf(db1).verdict().hasUnknownData()).isTrue();
    }

    @Test
    void when_a_replica_with_the_id_of_a_dead_replica_is_promoted_then_the_dead_replica_is_diverged() {
        start(Setup.asynchronous(MARIADB, 3));
        last.kill();
        db2.restartWithIdOf(last);
        sim.run(3_000);

        forceFailoverToDb2();

        assertThat(stateOf(last).verdict().hasUnknownData()).isTrue();
        assertThat(stateOf(db1).isDiverged()).isFalse();
    }

    private void forceFailoverToDb2() {
        db1.kill();
        sim.run(3_000);
        heliograph("failover orders --candidate db2:3306 --force");
        expectMaster(db2);
    }
}
