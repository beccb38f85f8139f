package io.heliograph.daemon.ha.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Reparent;
import io.heliograph.command.Step;
import io.heliograph.daemon.db.Sign;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.rules.Isolation;
import io.heliograph.daemon.ha.rules.SelfFence;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Asynchronous clusters whose master is on the wrong side of a partition. {@code node0} is in the data centre of {@code db1}. */
class SelfFencingScenarioTest extends Scenario {

    private static final long TIMEOUT = SelfFence.TIMEOUT.toMillis();

    private SimNode local;

    private static Setup cluster() {
        return Setup.asynchronous(MYSQL, 3).selfFencing();
    }

    /** With the default interval between two probes of a replica. */
    private void start(Setup setup, int leader) {
        setup.replicaInterval = Duration.ofSeconds(5);
        start(setup.selfFencing());
        local = sim.nodes.get(0);
        sim.log.elect(sim.nodes.get(leader));
        sim.run(45_000); // until the cluster is stable, and is probed least often
    }

    private void expectDemotion() {
        sim.expect("db1 is demoted", TIMEOUT, () -> !db1.isWritable());
    }

    private void expectWritable(long millis) {
        sim.expectAlways("db1 is writable", millis, db1::isWritable);
    }

    private void expectFailoverWithoutSplitBrain() {
        sim.expect("a replica serves the applications", 15_000, () -> {
            sim.check(sim.writable().size() <= 1, "two servers are writable");
            return sim.master() != db1 && liveness.isServed();
        });
    }

    private void killOtherNodes() {
        sim.nodes.get(1).kill();
        sim.nodes.get(2).kill();
    }

    private Runnable separateLocalNode() {
        return sim.network.cut(List.of(0), List.of(1, 2));
    }

    /** A firewall on the local node leaves it only the master. */
    private Runnable confineLocalNode() {
        return sim.network.cut(List.of(0), List.of(1, 2, Network.host(db2), Network.host(last)));
    }

    /** The other nodes and the replicas lose the master, but the local node still reaches every server. */
    private void cutMasterFromMajority() {
        sim.network.cut(List.of(Network.host(db1)), List.of(1, 2, Network.host(db2), Network.host(last)));
    }

    // ---- a data centre is cut off

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 370", "0, 810", "1, 0", "1, 230", "1, 490", "1, 940"})
    void when_the_masters_data_centre_is_cut_off_then_it_is_demoted_before_the_majority_promotes(
            int leader, long phaseMillis) {
        start(cluster(), leader);
        sim.run(phaseMillis);
        assertThat(ready().warnings())
                .satisfiesExactly(loss -> assertThat(loss).contains("not fenced"), price -> assertThat(price)
                        .contains("this master becomes read-only"));

        Runnable heal = sim.network.isolateDataCentre(0);

        expectDemotion();
        expectFailoverWithoutSplitBrain();
        assertThat(sim.safety.lostWrites() * Applications.WRITE_MILLIS).isBetween(1L, sim.setup.maxDataLossMillis);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("not fenced", "self-fencing may end them");
        assertThat(local.status().condition()).isEqualTo(Condition.MASTER_READ_ONLY);
        heal.run();
        sim.expectAlways("db1 stays read-only", 20_000, () -> !db1.isWritable());
    }

    @Test
    void when_a_node_confirms_the_replicas_until_they_disconnect_then_the_majority_waits_from_then_on() {
        start(cluster(), 1);
        sim.applications.isIdle = true;
        sim.run(500);
        separateLocalNode();
        cutMasterFromMajority();
        // they report a connection until their net timeout
        sim.run(3_900);
        sim.network.cut(List.of(0), List.of(Network.host(db2), Network.host(last)));

        expectFailoverWithMargin();
    }

    @Test
    void when_a_node_loses_its_quorum_after_the_replicas_have_disconnected_then_the_majority_waits_from_then_on() {
        start(cluster(), 1);
        sim.applications.isIdle = true;
        cutMasterFromMajority();
        expectNoPromotion(20_000);

        separateLocalNode();

        // the leader misses the node when a round times out, after a second
        expectNoPromotion(1_000 + Isolation.PROMOTION_DELAY.toMillis());
        expectFailoverWithMargin();
    }

    /** The local node's statements take half a second longer. */
    private void expectFailoverWithMargin() {
        sim.interference =
                (server, statement) -> server == db1 ? Simulation.Interference.late(500) : Simulation.Interference.NONE;
        sim.expect("a replica is promoted", 15_000, () -> db2.isWritable() || last.isWritable());
        assertThat(db1.isWritable()).isFalse();
    }

    @Test
    void when_the_operator_forces_a_failover_then_it_waits_for_self_fencing_too() {
        start(cluster(), 1);
        sim.network.isolateDataCentre(0);
        sim.run(300);

        heliograph("failover orders --force");

        expectFailoverWithoutSplitBrain();
    }

    @Test
    void when_the_leader_cannot_query_the_local_node_then_that_node_has_no_quorum() {
        start(cluster(), 1);
        local.dropsInboundQueries = true;

        cutMasterFromMajority();

        expectFailoverWithoutSplitBrain();
    }

    @Test
    void when_the_operator_forces_a_failover_then_a_node_with_a_quorum_fences_the_master() {
        start(cluster(), 1);
        cutMasterFromMajority();
        sim.run(8_000);

        heliograph("failover orders --force");

        expectFailoverWithoutSplitBrain();
    }

    @Test
    void when_a_node_reaches_the_master_again_during_a_slow_hook_then_it_fences_the_master() {
        start(cluster().hook(Hook.PRE_PROMOTE, SimHooks.Behaviour.SLOW), 1);
        cutMasterFromMajority();
        Runnable reconnect = sim.network.cut(0, Network.host(db1));
        sim.run(12_000);
        assertThat(sim.cluster().isDemoting()).isTrue();

        reconnect.run();

        expectFailoverWithoutSplitBrain();
    }

    @Test
    void when_the_local_node_has_no_login_then_readiness_warns() {
        Setup setup = cluster();
        setup.nodeWithoutLogin = 0;
        start(setup);
        sim.log.elect(sim.nodes.get(1));
        sim.run(10_000);

        assertThat(ready().warnings()).last().asString().contains("needs a node beside the master");
    }

    @Test
    void when_two_nodes_are_without_a_quorum_then_both_accept_the_operators_override() {
        start(cluster(), 1);
        sim.nodes.get(2).kill();
        sim.network.cut(0, 1);
        sim.network.cut(0, Network.host(db2));
        sim.expect("db1 is demoted", 5_000, () -> !db1.isWritable());
        db2.powerOff();
        sim.run(5_000);

        db1.setWritable();

        expectWritable(30_000);
    }

    @Test
    void when_the_master_is_cut_off_together_with_a_replica_then_it_is_replaced() {
        start(cluster().dataCentre(2, 0), 1);
        assertThat(ready().warnings())
                .satisfiesExactly(loss -> assertThat(loss).contains("not fenced"), price -> assertThat(price)
                        .contains("this master becomes read-only"));

        sim.network.isolateDataCentre(0);

        expectDemotion();
        expectFailoverWithoutSplitBrain();
        assertThat(sim.master()).isSameAs(last);
    }

    @Test
    void when_master_and_replica_refuse_the_connections_of_all_nodes_then_the_master_is_replaced() {
        start(cluster().undeclaredNodes(), 1);

        db1.kill();
        db2.kill();

        expectMaster(last);
    }

    @Test
    void when_only_lag_and_the_time_to_demote_together_exceed_the_maximum_data_loss_then_nothing_is_blocked() {
        start(cluster(), 1);
        db2.setReceiveLag(2_500);
        last.setReceiveLag(2_500);
        sim.run(5_000);

        sim.network.isolateDataCentre(0);

        expectFailover();
    }

    @Test
    void when_a_node_restarts_in_the_cut_off_data_centre_then_it_demotes_the_master() {
        start(cluster(), 1);
        local.kill();
        sim.network.isolateDataCentre(0);

        local.start();

        sim.expect("db1 is demoted", 12_000, () -> !db1.isWritable());
    }

    // ---- the wait

    private long millisToReplace(Runnable failMaster) {
        long start = sim.now();
        failMaster.run();
        expectFailover();
        return sim.now() - start;
    }

    @Test
    void when_the_port_refuses_the_local_node_then_the_majority_does_not_wait() {
        start(cluster(), 1);
        sim.nodes.get(2).kill();

        assertThat(millisToReplace(db1::kill)).isLessThan(TIMEOUT + 300);
    }

    @Test
    void when_the_port_refuses_only_remote_nodes_then_the_majority_waits() {
        start(cluster(), 1);
        local.kill();

        assertThat(millisToReplace(db1::kill)).isGreaterThan(TIMEOUT + 500);
    }

    @Test
    void when_a_hook_has_fenced_the_master_then_the_majority_does_not_wait() {
        start(cluster().hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS), 1);
        local.kill();
        sim.run(5_000);

        assertThat(millisToReplace(db1::kill)).isLessThan(TIMEOUT + 500);
    }

    // ---- healthy clusters

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void when_the_majority_of_the_nodes_fails_then_a_healthy_master_stays_writable(int leader) {
        start(cluster().below(3, 2), leader);

        killOtherNodes();
        expectWritable(30_000);
        local.freeze();
        expectWritable(8_000);
        local.thaw();
        expectWritable(15_000);
        local.restart();
        expectWritable(30_000);
    }

    @Test
    void when_a_receiver_lags_or_the_master_is_idle_then_the_replica_is_confirmed() {
        start(cluster(), 1);
        db2.setReceiveLag(1_000);
        killOtherNodes();
        expectWritable(10_000);

        sim.applications.isIdle = true;

        expectWritable(10_000);
    }

    @Test
    void when_a_replica_was_down_or_stopped_before_the_quorum_was_lost_then_it_does_not_count() {
        start(Setup.asynchronous(MYSQL, 4), 1);
        db2.powerOff();
        sim.db(3).stopReplication();
        sim.run(15_000);

        killOtherNodes();

        expectWritable(30_000);
    }

    @Test
    void when_only_the_local_node_could_not_reach_a_replica_then_it_counts() {
        start(Setup.asynchronous(MYSQL, 2), 1);
        sim.network.cut(0, Network.host(db2));
        sim.run(15_000);

        sim.network.isolateDataCentre(0);

        expectDemotion();
    }

    @Test
    void when_replicas_that_may_not_be_promoted_fail_then_the_master_stays_writable() {
        start(Setup.asynchronous(MYSQL, 4).noPromote(3), 1);
        sim.operator.pause(db2, HOUR);
        sim.run(1_000);

        killOtherNodes();
        db2.powerOff();
        sim.db(3).powerOff();

        expectWritable(30_000);
    }

    @Test
    void when_the_leaders_data_centre_is_cut_off_then_the_election_does_not_demote_the_master() {
        start(cluster(), 1);

        sim.network.isolateDataCentre(1);

        expectWritable(30_000);
    }

    @Test
    void when_a_partition_heals_then_a_remote_node_waits_for_its_peers_to_reconnect() {
        start(cluster(), 0);
        Runnable reconnectNode = sim.network.cut(List.of(1), List.of(0, 2));
        Runnable reconnectReplica = cutFromMaster(db2);
        Runnable heal = sim.network.isolateDataCentre(1);
        sim.run(20_000);

        heal.run();
        expectWritable(6_000);
        reconnectNode.run();
        reconnectReplica.run();

        expectWritable(20_000);
    }

    @Test
    void when_the_cluster_is_semi_synchronous_then_no_node_demotes_its_master() {
        start(Setup.semiSync(MYSQL, 3), 1);

        killOtherNodes();
        db2.powerOff();

        expectWritable(30_000);
    }

    // ---- afterwards

    private void demoteWithoutMajority() {
        killOtherNodes();
        sim.run(3_000);
        db2.powerOff();
        expectDemotion();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void when_the_master_was_demoted_then_only_a_leader_makes_it_writable_again(int nextLeader) {
        start(cluster(), 1);
        demoteWithoutMajority();
        db2.restart(true);
        sim.expectAlways("db1 is read-only", 20_000, () -> !db1.isWritable());

        sim.log.favour(sim.nodes.get(nextLeader));
        sim.nodes.forEach(SimNode::start);

        expectMaster(db1, 5_000);
        expectCompletion();
        assertThat(sim.reparent().reason()).contains("without a quorum");
        assertThat(sim.cluster().restrictions().cooldownUntil()).isZero();
        liveness.checkConvergence();
        // the self-fence is over: it must not undo what an operator does later
        db1.beginReadOnly();
        sim.expectAlways("db1 is read-only", 10_000, () -> !db1.isWritable());
    }

    @Test
    void when_the_partition_ends_before_the_failover_then_the_same_master_becomes_writable() {
        start(cluster(), 1);
        Runnable heal = sim.network.isolateDataCentre(0);
        expectDemotion();

        heal.run();

        sim.run(1_500);
        expectMaster(db1, 3_000);
    }

    @Test
    void when_the_operator_makes_the_master_writable_then_it_is_not_demoted_again() {
        start(cluster(), 1);
        demoteWithoutMajority();
        sim.run(2_000);
        assertThat(local.status().message()).contains("db2:3306", "set global read_only = 0");

        db1.setWritable();

        expectWritable(30_000);
    }

    @Test
    void when_the_demotion_fails_then_the_node_says_so_and_retries_every_second() {
        start(cluster(), 1);
        int[] statements = {0};
        sim.interference = (server, statement) -> {
            statements[0] += statement.equals("set read_only") ? 1 : 0;
            return Simulation.Interference.ERROR;
        };
        killOtherNodes();
        db2.powerOff();

        sim.run(10_000);

        assertThat(statements[0]).isBetween(3, 10);
        assertThat(local.status().condition()).isEqualTo(Condition.STALE_WRITABLE_SERVER);
        assertThat(local.status().message()).contains("an injected error");
        sim.interference = (server, statement) -> Simulation.Interference.NONE;
        expectDemotion();
    }

    @Test
    void when_a_node_has_no_quorum_then_it_does_not_show_ready() {
        start(cluster(), 1);

        killOtherNodes();
        sim.run(4_000);

        assertThat(local.status().readiness())
                .isInstanceOfSatisfying(Readiness.Blocked.class, blocked -> assertThat(blocked.blockers())
                        .extracting(Blocker::kind)
                        .containsExactly(Blocker.Kind.NO_QUORUM));
    }

    // ---- other features

    @Test
    void when_a_node_is_cut_off_during_a_pause_then_it_demotes_nothing_and_resuming_promotes_nothing() {
        start(cluster(), 1);
        sim.operator.pause(null, HOUR);
        sim.run(2_000);
        sim.applications.isIdle = true;
        sim.network.isolateDataCentre(0);
        expectWritable(20_000);

        heliograph("resume orders");

        expectNoPromotion(20_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.UNFENCED);
        db1.powerOff();
        runShownCommand();
        sim.applications.isIdle = false;
        expectFailover();
    }

    @Test
    void when_a_replica_returns_during_the_partition_then_it_is_not_promoted() {
        start(Setup.asynchronous(MYSQL, 2), 1);
        sim.applications.isIdle = true;
        sim.run(1_000);
        db2.powerOff();
        sim.run(15_000);
        sim.network.isolateDataCentre(0);
        sim.run(10_000);

        db2.restart(true);

        expectNoPromotion(30_000);
        assertThat(blocker().kind()).isEqualTo(Blocker.Kind.UNFENCED);
    }

    @Test
    void when_no_node_responds_in_the_masters_data_centre_then_readiness_warns() {
        start(cluster(), 1);

        local.kill();
        sim.run(4_000);

        assertThat(ready().warnings()).last().asString().contains("needs a node beside the master", "dc0");
    }

    // ---- signs on the master

    @ParameterizedTest
    @ValueSource(ints = {0, 230, 490, 810})
    void when_the_leader_reaches_the_master_then_a_node_that_is_cut_off_leaves_it_writable(int phaseMillis) {
        start(cluster(), 1);
        sim.run(phaseMillis);

        Runnable heal = confineLocalNode();

        expectWritable(10_000);
        sim.operator.pause(null, HOUR); // of which the local node does not learn
        last.powerOff();
        expectWritable(20_000);
        heal.run();
        sim.expect("the sign is removed", 5_000, () -> db1.sign().equals(Sign.NONE));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20, 100})
    void when_the_replicas_go_silent_while_the_leader_repairs_one_then_the_first_lease_does_not_wait_for_them(
            int phaseMillis) {
        start(cluster(), 1);
        db2.setWritable();
        sim.expect("db2 is read-only again", 8_000, () -> !db2.isWritable());
        sim.run(phaseMillis);

        sim.network.cut(List.of(1, 2), List.of(Network.host(db2), Network.host(last)));
        confineLocalNode();

        // the leader's monitoring round waits a second for the local node
        sim.expect("the first lease", 1_300, () -> db1.sign() instanceof Sign.Lease);
        expectWritable(10_000);
    }

    @Test
    void when_a_node_responds_to_the_leader_but_reaches_only_the_master_then_it_leaves_it_writable() {
        start(cluster(), 1);

        local.dropsOutboundQueries = true;
        sim.network.cut(List.of(0), List.of(Network.host(db2), Network.host(last)));

        expectWritable(30_000);
    }

    @Test
    void when_the_leaders_statements_arrive_but_get_no_response_then_the_lease_ends_before_the_failover() {
        start(cluster(), 1);
        confineLocalNode();
        expectWritable(10_000);

        List.of(1, 2, Network.host(db2), Network.host(last))
                .forEach(host -> sim.network.cutOneWay(Network.host(db1), host));

        expectDemotion();
        expectFailoverWithoutSplitBrain();
    }

    @Test
    void when_a_lease_arrives_late_then_it_does_not_postpone_the_self_fence() {
        start(cluster(), 1);
        confineLocalNode();
        expectWritable(10_000);
        Sign inFlight = new Sign.Lease(db1.status().clockMillis());

        cutMasterFromMajority();
        sim.after(1_800, () -> db1.setSign(inFlight));

        expectDemotion();
    }

    @Test
    void when_a_leader_has_undone_a_self_fence_then_the_same_node_can_fence_again() {
        start(cluster(), 1);
        confineLocalNode();
        Runnable reconnect = sim.network.cut(List.of(Network.host(db1)), List.of(1, 2));
        sim.expect("db1 is demoted", TIMEOUT + 1_000, () -> !db1.isWritable());
        sim.run(2_000);
        reconnect.run();
        sim.expect("db1 is writable", 5_000, db1::isWritable);

        cutMasterFromMajority();

        expectDemotion();
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "leader change", "replica down", "pause", "maintenance"})
    void when_the_master_is_fenced_again_while_post_promote_hangs_then_the_leader_undoes_that_unless_it_must_wait(
            String complication) {
        start(cluster().hook(Hook.POST_PROMOTE, SimHooks.Behaviour.HANGS), 1);
        fenceAsCutOffNode();
        sim.expect("db1 is writable", 5_000, db1::isWritable);
        sim.run(1_000);
        assertThat(sim.cluster().isReparenting()).isTrue();

        boolean mustWait = Set.of("pause", "maintenance").contains(complication);
        switch (complication) {
            case "leader change" -> sim.log.elect(sim.nodes.get(2));
            case "replica down" -> last.kill();
            case "pause" -> sim.operator.pause(null, 10_000);
            case "maintenance" -> sim.operator.pause(db1, 10_000);
            default -> {}
        }
        fenceAsCutOffNode();
        if (mustWait) {
            sim.run(9_000);
            assertThat(db1.isWritable()).isFalse();
            sim.run(1_000);
        }

        sim.expect("db1 is writable again", 5_000, db1::isWritable);
    }

    /** As a node without a quorum does, while the leader still reaches the master. */
    private void fenceAsCutOffNode() {
        db1.setSign(Sign.SELF_FENCED);
        db1.beginReadOnly();
        sim.run(100);
        assertThat(db1.isWritable()).isFalse();
    }

    private void selfFenceAndLoseThatNode() {
        start(cluster(), 1);
        demoteWithoutMajority();
        local.kill();
    }

    private void startOtherNodes() {
        sim.nodes.get(1).start();
        sim.nodes.get(2).start();
        sim.expect("there is a leader", 3_000, () -> sim.log.leader() != null);
    }

    @Test
    void when_the_node_that_has_fenced_is_gone_then_any_leader_undoes_the_fence() {
        selfFenceAndLoseThatNode();

        startOtherNodes();

        expectMaster(db1, 5_000);
        assertThat(sim.reparent().reason()).contains("without a quorum");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pause", "maintenance", "writable replica", "no sign"})
    void when_the_operator_has_a_hand_in_it_then_no_leader_undoes_the_fence(String reason) {
        selfFenceAndLoseThatNode();
        startOtherNodes();

        switch (reason) {
            case "pause" -> sim.operator.pause(null, HOUR);
            case "maintenance" -> sim.operator.pause(db1, HOUR);
            case "writable replica" -> last.setWritable();
            default -> db1.setSign(Sign.NONE);
        }

        sim.expectAlways("db1 is read-only", 20_000, () -> !db1.isWritable());
    }

    @Test
    void when_the_quorum_depends_on_another_data_centre_then_readiness_names_it() {
        start(cluster(), 1);

        sim.nodes.get(2).kill();
        sim.run(3_000);

        assertThat(ready().warnings())
                .filteredOn(warning -> warning.startsWith("if dc"))
                .containsExactly("if dc1 fails, this master becomes read-only");
    }

    @Test
    void when_a_client_writes_despite_the_self_fence_then_the_node_keeps_disconnecting_it_and_reports_no_success() {
        start(Setup.asynchronous(MARIADB, 3), 1);
        sim.every(100, () -> db1.writeAsAdmin(transaction -> {}));
        demoteWithoutMajority();
        long disconnections = db1.clientGeneration();

        sim.expectAlways("no success is reported", 10_000, () -> !local.status()
                .message()
                .contains("was demoted"));

        assertThat(local.status().message()).contains("READ ONLY ADMIN");
        assertThat(db1.clientGeneration()).isGreaterThan(disconnections + 10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_self_fencing_or_automatic_failover_is_turned_off_then_the_lease_lasts_until_the_node_knows(
            boolean staysAutomatic) {
        start(cluster(), 1);
        Runnable heal = confineLocalNode();
        expectWritable(5_000);

        sim.operator.configure(
                each -> each.withPolicy(staysAutomatic ? each.policy().withSelfFencing(false) : FailoverPolicy.NONE));

        expectWritable(20_000);
        heal.run();
        sim.expect("the sign is removed", 5_000, () -> db1.sign().equals(Sign.NONE));
    }

    @Test
    void when_a_switchover_waits_for_its_hook_then_the_lease_is_renewed() {
        start(cluster().hook(Hook.PRE_FAILOVER, SimHooks.Behaviour.HANGS), 1);
        confineLocalNode();
        expectWritable(5_000);

        heliograph("switchover orders");

        expectWritable(25_000);
    }

    @Test
    void when_a_leader_has_made_a_restarted_master_writable_then_a_node_that_is_cut_off_still_fences_it() {
        start(cluster(), 1);
        confineLocalNode();
        sim.run(3_000);
        sim.operator.pause(null, 3_000);
        db1.restart(true);
        sim.expect("db1 is writable", 8_000, db1::isWritable);

        cutMasterFromMajority();

        expectDemotion();
    }

    @Test
    void when_only_the_leader_loses_the_master_while_it_undoes_a_fence_then_the_master_is_not_replaced() {
        selfFenceAndLoseThatNode();
        startOtherNodes();
        expectPhase(Reparent.Phase.DEMOTING);

        Runnable heal = sim.network.cut(Network.host(sim.leader()), Network.host(db1));

        expectNoPromotion(20_000);
        heal.run();
        expectMaster(db1);
    }
}
