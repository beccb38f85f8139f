package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What keeps a master from releasing commits that get no ACK, and that each such measure ends with its cause. */
@Tag("simulation")
@Tag("ci")
class BlockedCommitsScenarioTest extends Scenario {

    /** Returns the action that ends the partition. */
    private Runnable cutNodesFromEachOther() {
        List<Runnable> cuts = List.of(sim.network.cut(0, 1), sim.network.cut(0, 2), sim.network.cut(1, 2));
        return () -> cuts.forEach(Runnable::run);
    }

    private void expectWrites(long millis) {
        long since = sim.now();
        sim.expect("db1 serves the applications", millis, () -> sim.applications.lastAckTime() > since);
    }

    @Test
    void when_drivers_time_out_on_a_mariadb_master_that_no_node_reaches_then_no_commit_is_released() {
        start(Setup.semiSync(MARIADB, 3));
        sim.applications.queryTimeoutMillis = 1_000;

        Runnable heal = isolateMasterWithApplication();
        expectFailover();
        sim.run(120_000);
        heal.run();
        sim.run(10_000);

        assertThat(db1.hasAcknowledgedAlone).isFalse();
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_acks_flow_then_the_master_has_no_gate(String version) {
        start(Setup.semiSync(version, 3));
        List.of(db2, last).forEach(each -> each.setReceiveLag(200));

        cutNodesFromEachOther();

        long clients = db1.clientGeneration();
        sim.expectAlways("no gate", 30_000, () -> !Measure.LOGIN_GATE.isOn(db1.status()));
        assertThat(db1.clientGeneration()).isEqualTo(clients);
    }

    @Test
    void when_an_isolated_mysql_master_is_shut_down_after_twenty_seconds_then_no_commit_is_released() {
        start(Setup.semiSync(MYSQL, 3));
        long clients = db1.clientGeneration();

        sim.network.isolateDataCentre(0);
        sim.expectAlways("no client is disconnected", 10_000, () -> db1.clientGeneration() == clients);
        sim.run(10_000);
        assertThat(db1.waitingCommits()).isPositive();
        db1.shutDown();

        assertThat(db1.hasAcknowledgedAlone).isFalse();
    }

    @Test
    void when_the_master_changes_then_the_ten_seconds_begin_again() {
        start(Setup.semiSync(MYSQL, 2).strict());
        db2.setReceiveLag(60_000);
        sim.run(9_000);
        Runnable heal = sim.network.cut(List.of(Network.host(db2)), List.of(2));
        db1.kill();
        sim.expect("commits wait on db2", 30_000, () -> db2.waitingCommits() > 0);
        long clients = db2.clientGeneration();

        heal.run();
        cutNodesFromEachOther();

        sim.expectAlways("no client is disconnected", 9_000, () -> db2.clientGeneration() == clients);
        sim.expect("they are disconnected", 5_000, () -> db2.clientGeneration() > clients);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_large_transaction_is_in_transit_then_no_client_is_disconnected(boolean doNodesReachReplicas) {
        start(Setup.semiSync(MYSQL, 3));
        cutNodesFromEachOther();
        if (!doNodesReachReplicas) {
            sim.network.cut(List.of(Network.host(db2), Network.host(last)), List.of(0, 1, 2));
        }
        long clients = db1.clientGeneration();

        List.of(db2, last).forEach(each -> each.transferEndsAt = sim.now() + 90_000);
        sim.run(89_000);

        expectWrites(3_000);
        assertThat(db1.clientGeneration()).isEqualTo(clients);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_nodes_die_with_the_gate_up_then_the_master_serves_when_acks_return(String version) {
        start(Setup.semiSync(version, 3));
        cutNodesFromEachOther();
        List<Runnable> cuts = List.of(cutFromMaster(db2), cutFromMaster(last));
        sim.expect("the gate", 20_000, db1::refusesApplications);

        sim.nodes.forEach(SimNode::kill);
        cuts.forEach(Runnable::run);

        expectWrites(5_000);
        sim.nodes.forEach(SimNode::start);
        sim.expect("no gate", 10_000, () -> !Measure.LOGIN_GATE.isOn(db1.status()));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_acks_of_received_commits_are_lost_without_a_quorum_then_writes_resume(String version) {
        start(Setup.semiSync(version, 3));
        cutNodesFromEachOther();
        sim.run(3_000);
        List.of(db2, last).forEach(each -> each.dropsAcks = true);
        sim.run(1_000);
        for (SimServer replica : List.of(db2, last)) {
            replica.reconnect();
            replica.dropsAcks = false;
        }
        long stuckSince = sim.applications.lastAckTime();
        sim.expectAlways("the commits are stuck", 1_000, () -> sim.applications.lastAckTime() == stuckSince);

        expectWrites(25_000);
        assertThat(db1.hasAcknowledgedAlone).isFalse();
    }

    @Test
    void when_automatic_failover_is_turned_off_then_the_watch_ends() {
        start(Setup.semiSync(MARIADB, 3));
        assertThat(Measure.of(db1.status())).containsExactly(Measure.COMMIT_WATCH);

        sim.operator.disableAutomaticFailover();

        sim.expect("no measure", 5_000, () -> Measure.of(db1.status()).isEmpty());
    }

    // ---- vanished replicas

    private void startWithBarredReplica(String version) {
        start(Setup.semiSync(version, 3));
        last.setConnectRetry(100);
        last.freeze();
        sim.expect("db3 has left the set", 60_000, () -> !stateOf(last).isInSemiSyncSet());
        assertThat(db1.bars(last)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_vanished_replica_thaws_beside_the_isolated_master_then_it_acknowledges_nothing(String version) {
        startWithBarredReplica(version);

        Runnable heal = sim.network.isolate(List.of(Network.host(db1), Network.host(last), Network.application(0)));
        last.thaw();
        expectMaster(db2);
        sim.run(10_000);
        heal.run();

        sim.expect("db3 follows db2", 30_000, () -> last.replicatesFrom(db2));
        assertThat(sim.safety.lostWrites()).isZero();
        assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "pause", "new leader", "manual failover"})
    void when_a_barred_replica_returns_then_it_replicates_again(String besides) {
        startWithBarredReplica(MARIADB);
        switch (besides) {
            case "pause" -> sim.operator.pause(null, HOUR);
            case "new leader" -> sim.leader().kill();
            case "manual failover" -> sim.operator.disableAutomaticFailover();
            default -> {}
        }

        last.thaw();

        sim.expect("db3 replicates", 20_000, () -> last.replicatesFrom(db1));
        assertThat(Measure.REPLICA_BAR.isOn(db1.status())).isFalse();
    }

    @Test
    void when_a_leader_does_not_yet_know_of_a_vanished_replica_then_it_leaves_the_bar() {
        start(Setup.semiSync(MARIADB, 3));
        SimNode old = sim.leader();
        old.freeze();
        last.powerOff();
        db1.killDumpThread(last);
        sim.expect("the bar", 90_000, () -> db1.bars(last));
        sim.network.cut(List.of(0), List.of(1, 2));

        old.thaw();

        sim.expectAlways("the bar", 5_000, () -> db1.bars(last));
    }

    @Test
    void when_the_operator_replaces_init_connect_then_the_bar_returns() {
        startWithBarredReplica(MYSQL);

        db1.lift(Measure.REPLICA_BAR);

        sim.expect("the bar", 5_000, () -> db1.bars(last));
    }

    @Test
    void when_a_vanished_replica_shares_its_host_then_it_leaves_the_set_without_a_bar() {
        start(Setup.semiSync(MYSQL, 3));
        last.sharesHost = true;

        last.powerOff();
        db1.killDumpThread(last);

        sim.expect("db3 has left the set", 60_000, () -> !stateOf(last).isInSemiSyncSet());
        assertThat(db1.bars(last)).isFalse();
    }
}
