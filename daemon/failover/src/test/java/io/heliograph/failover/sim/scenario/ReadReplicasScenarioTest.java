package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimNode;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicaList;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The published list of replicas, and the health check for reads. */
@Tag("ha")
@Tag("simulation")
class ReadReplicasScenarioTest extends Scenario {

    private static final long MAX_LAG_MILLIS = 10_000;

    /** When a leader proposed a list. */
    private final List<Long> proposals = new ArrayList<>();

    private void startPublishing(Setup setup) {
        start(setup);
        sim.operator.configure(each ->
                new ClusterSettings(each.kind(), each.servers(), each.policy(), each.placement(), MAX_LAG_MILLIS));
        sim.expect(
                "all replicas are listed",
                2_000,
                () -> listed().size() == sim.cluster().servers().size() - 1);
        sim.run(60_000);
        sim.effectListener = (node, effect) -> {
            if (isCommitOf(Command.SetReplicas.class, effect)) {
                proposals.add(sim.now());
            }
        };
    }

    private List<HostPort> listed() {
        return sim.log
                .state()
                .desired()
                .replicaList(Simulation.ALIAS)
                .map(ReplicaList::replicas)
                .orElse(List.of());
    }

    private boolean isListed(SimServer server) {
        return listed().contains(server.address());
    }

    private boolean passesCheck(SimNode node, SimServer server) {
        RegisteredCluster cluster =
                node.state().clusters().get(Simulation.ALIAS).orElseThrow();
        return node.ask(new Query.ReadProblem(cluster, server.address(), MAX_LAG_MILLIS))
                .isEmpty();
    }

    private boolean passesAllChecks(SimServer server) {
        return sim.nodes.stream().allMatch(node -> passesCheck(node, server));
    }

    @Test
    void when_the_link_of_a_replica_is_slow_then_it_leaves_although_its_applier_keeps_up() {
        startPublishing(Setup.semiSync(MARIADB, 3));

        // it continues receiving, at a quarter of the master's rate
        sim.every(100, () -> last.setReceiveLag(last.receiveLagMillis() + 75));

        sim.expect("it has left the list", 30_000, () -> !isListed(last));
        assertThat(last.status().lagSeconds()).isZero();
        assertThat(sim.nodes).noneMatch(node -> passesCheck(node, last));
        assertThat(isListed(db2)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_replica_dies_or_hangs_then_it_leaves_within_fifteen_seconds(boolean hangs) {
        startPublishing(Setup.semiSync(MYSQL, 4));
        if (hangs) {
            last.freeze();
        } else {
            last.kill();
        }

        sim.expect("it leaves", 14_000, () -> !isListed(last));
        sim.run(120_000);
        assertThat(listed()).hasSize(2);
        assertThat(proposals).hasSize(1);
    }

    @Test
    void when_a_replica_is_in_maintenance_during_a_pause_then_it_leaves_and_returns_at_once() {
        startPublishing(Setup.semiSync(MARIADB, 4));
        sim.operator.pause(null, HOUR);
        sim.operator.pause(db2, 20_000);

        sim.expect("it leaves", 1_000, () -> !isListed(db2));
        sim.expectAlways("it stays out", 18_000, () -> !isListed(db2));
        sim.expect("it returns", 4_000, () -> isListed(db2));
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_replica_diverges_then_it_leaves_with_its_next_probe(String version) {
        startPublishing(Setup.semiSync(version, 4));
        last.flushPrivileges();

        sim.expect("it leaves", 7_000, () -> !isListed(last));
    }

    /** Without a recorded verdict, MariaDB's errant transaction is only suspected once the master has passed it. */
    @Test
    void when_a_replica_of_a_busy_manual_cluster_diverges_then_it_stays_off_the_list() {
        startPublishing(Setup.semiSync(MARIADB, 4).manual());
        last.flushPrivileges();

        sim.expect("it leaves", 7_000, () -> !isListed(last));
        sim.expectAlways("it stays out", 90_000, () -> !isListed(last));
        assertThat(sim.nodes).noneMatch(node -> passesCheck(node, last));
    }

    @Test
    void when_only_the_leader_cannot_reach_a_replica_then_the_other_nodes_decide() {
        startPublishing(Setup.semiSync(MYSQL, 4).manual());
        sim.network.cut(Network.host(sim.leader()), Network.host(last));
        sim.expectAlways("it stays", 60_000, () -> isListed(last));

        last.stopApplier();
        sim.expect("it leaves", 20_000, () -> !isListed(last));
        last.startApplier();
        sim.expect("it returns", 75_000, () -> isListed(last));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 7, 12, 31, 62, 70})
    void when_the_lag_hovers_at_the_limit_then_no_minute_has_more_than_two_entries(int healthySeconds) {
        startPublishing(Setup.semiSync(MYSQL, 4).manual());
        for (int cycle = 0; cycle < 6; cycle++) {
            last.setApplierBlocked(true);
            sim.run(MAX_LAG_MILLIS + 12_000);
            last.setApplierBlocked(false);
            sim.run(healthySeconds * 1_000L);
        }
        sim.expect("it returns", 75_000, () -> isListed(last));

        assertThat(proposals).hasSizeGreaterThanOrEqualTo(2);
        for (int i = 2; i < proposals.size(); i++) {
            assertThat(proposals.get(i) - proposals.get(i - 2)).isGreaterThan(60_000);
        }
    }

    @ParameterizedTest
    @CsvSource({
        MARIADB + ",kill",
        MYSQL + ",kill",
        MARIADB + ",freeze",
        MYSQL + ",freeze",
        MARIADB + ",switchover",
        MYSQL + ",switchover"
    })
    void when_the_master_changes_then_the_other_replicas_serve_reads_throughout(String version, String cause) {
        startPublishing(Setup.semiSync(version, 4).noPromote(4));
        switch (cause) {
            case "kill" -> db1.kill();
            case "freeze" -> db1.freeze();
            default -> heliograph("switchover orders");
        }

        sim.expectAlways(
                "reads continue", 90_000, () -> isListed(last) && passesAllChecks(last) && !isListed(sim.master()));
        assertThat(sim.master()).isNotSameAs(db1);
        assertThat(listed()).hasSize(cause.equals("switchover") ? 3 : 2);
    }

    @Test
    void when_the_master_stays_dead_and_all_nodes_restart_then_only_a_death_changes_the_list() {
        startPublishing(Setup.semiSync(MARIADB, 4).manual());
        db2.stopApplier();
        sim.expect("the stopped replica leaves", 15_000, () -> !isListed(db2));
        db1.kill();
        sim.run(120_000);
        sim.nodes.forEach(SimNode::restart);
        sim.run(120_000);

        assertThat(proposals).hasSize(1);
        assertThat(passesAllChecks(last)).isTrue();
        assertThat(sim.nodes).noneMatch(node -> passesCheck(node, db2));
        last.kill();
        sim.expect("the dead replica leaves", 14_000, () -> !isListed(last));
    }

    @Test
    void when_no_list_is_published_then_the_check_still_passes_the_replicas_that_qualified_before_the_master_died() {
        start(Setup.semiSync(MYSQL, 3).manual());
        db2.setApplierBlocked(true);
        sim.run(60_000);
        db1.kill();

        sim.expectAlways("reads continue", 120_000, () -> passesAllChecks(last) && !passesCheck(sim.leader(), db2));
    }

    @Test
    void when_a_replica_does_not_follow_the_new_master_then_it_leaves_after_a_minute() {
        startPublishing(Setup.semiSync(MYSQL, 4).noPromote(4));
        db1.kill();
        sim.network.cut(List.of(Network.host(last)), List.of(Network.host(db2), Network.host(sim.db(3))));
        sim.expect("the publication", 30_000, () -> !sim.master().equals(db1));

        sim.expectAlways("it has time to follow", 59_000, () -> isListed(last));
        sim.expect("it leaves", 3_000, () -> !isListed(last) && !passesCheck(sim.leader(), last));
    }

    @Test
    void when_a_dead_master_returns_then_the_replicas_have_time_to_reconnect() {
        startPublishing(Setup.semiSync(MARIADB, 3).manual());
        db1.kill();
        sim.run(20_000);
        db1.restart(true);
        db1.setWritable();
        sim.run(2_000);
        for (SimServer replica : List.of(db2, last)) {
            replica.stopReceiver();
            replica.startReceiver();
        }
        sim.run(30_000);

        assertThat(proposals).isEmpty();
    }

    @Test
    void when_the_leader_changes_then_a_replica_that_has_lagged_still_waits_for_its_minute() {
        startPublishing(Setup.semiSync(MYSQL, 3).manual());
        last.setApplierBlocked(true);
        sim.expect("it leaves", 30_000, () -> !isListed(last));
        last.setApplierBlocked(false);
        sim.leader().kill();

        sim.expectAlways("it stays out", 50_000, () -> !isListed(last));
        sim.expect("it returns", 25_000, () -> isListed(last));
    }

    @Test
    void when_a_node_and_a_replica_lose_a_master_that_serves_others_then_that_node_refuses_the_replica() {
        start(Setup.semiSync(MYSQL, 3));
        sim.network.cut(List.of(Network.host(db1)), List.of(Network.host(sim.leader()), Network.host(last)));
        sim.run(30_000);

        sim.expectAlways("it is refused", 120_000, () -> !passesCheck(sim.leader(), last));
    }

    @Test
    void when_an_intermediate_master_hangs_then_its_replica_leaves() {
        startPublishing(Setup.asynchronous(MYSQL, 4).manual().below(4, 2));
        db2.freeze();

        sim.expect("both leave", 25_000, () -> listed().equals(List.of(sim.db(3).address())));
    }

    @Test
    void when_only_the_leader_cannot_reach_an_intermediate_master_then_its_replica_returns_from_maintenance() {
        startPublishing(Setup.asynchronous(MYSQL, 4).manual().below(4, 2));
        sim.operator.pause(last, 20_000);
        sim.expect("it leaves", 1_000, () -> !isListed(last));
        sim.network.cut(Network.host(sim.leader()), Network.host(db2));

        sim.expect("it returns", 30_000, () -> isListed(last) && isListed(db2));
    }

    @Test
    void when_a_replica_stays_below_a_demoted_master_then_it_has_a_minute_to_follow() {
        startPublishing(Setup.asynchronous(MYSQL, 3).manual());
        sim.operator.pause(null, HOUR);
        db1.beginReadOnly();
        sim.run(1_000);
        sim.operator.promoteByHand(db2, false);
        heliograph("publish orders db2:3306 --force");
        sim.expect("the publication", 5_000, () -> sim.master() == db2);

        sim.expectAlways("it has time to follow", 55_000, () -> isListed(last) && passesAllChecks(last));
        sim.expect("it leaves", 12_000, () -> listed().isEmpty() && !passesCheck(sim.leader(), last));
    }

    @Test
    void when_a_replica_stalls_while_the_master_is_dead_then_it_returns_after_a_minute() {
        startPublishing(Setup.semiSync(MYSQL, 3).manual());
        db1.kill();
        sim.run(10_000);
        last.freeze();
        sim.expect("it leaves", 14_000, () -> !isListed(last));
        last.thaw();

        sim.expect("it returns", 70_000, () -> isListed(last) && passesAllChecks(last));
    }
}
