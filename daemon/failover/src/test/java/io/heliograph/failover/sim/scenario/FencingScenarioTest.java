package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.sim.check.Safety;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Asynchronous clusters whose master is on the wrong side of a partition. The local node, {@code node0}, is in the data
 * centre of {@code db1}, and does not lead.
 */
@Tag("ci")
@Tag("simulation")
class FencingScenarioTest extends Scenario {

    private static Setup cluster() {
        return Setup.asynchronous(MYSQL, 3);
    }

    private void startWithRemoteLeader(Setup setup) {
        setup.replicaInterval = Duration.ofSeconds(5); // the default
        start(setup);
        sim.log.elect(sim.nodes.get(1));
        sim.run(45_000); // until the cluster is stable, and is probed least often
    }

    private void expectFailoverWithoutSplitBrain() {
        sim.expect("a replica serves the applications", 15_000, () -> {
            sim.check(sim.writable().size() <= 1, "two servers are writable");
            return sim.master() != db1 && liveness.isServed();
        });
    }

    /** The other nodes and the replicas lose the master, but the local node still reaches every server. */
    private void cutMasterFromMajority() {
        sim.log.dropsTransfers = true;
        sim.network.cut(List.of(Network.host(db1)), List.of(1, 2, Network.host(db2), Network.host(last)));
    }

    private void forceFailoverOfCutOffMaster() {
        cutMasterFromMajority();
        sim.run(8_000);
        heliograph("failover orders --force");
    }

    // ---- fencing through another node

    @Test
    void when_the_operator_forces_a_failover_then_the_local_node_fences_the_master() {
        startWithRemoteLeader(cluster());

        forceFailoverOfCutOffMaster();

        expectFailoverWithoutSplitBrain();
    }

    @Test
    void when_the_fence_of_the_local_node_fails_then_it_is_repeated() {
        startWithRemoteLeader(cluster());
        int[] fences = {0};
        sim.interference = (server, statement) -> server == db1 && statement.equals("set read_only") && ++fences[0] == 1
                ? Simulation.Interference.ERROR
                : Simulation.Interference.NONE;

        forceFailoverOfCutOffMaster();

        expectFailoverWithoutSplitBrain();
        assertThat(fences[0]).isEqualTo(2);
    }

    @Test
    void when_a_node_reaches_the_master_again_during_a_slow_hook_then_it_fences_the_master() {
        startWithRemoteLeader(cluster().hook(Hook.PRE_PROMOTE, SimHooks.Behaviour.SLOW));
        cutMasterFromMajority();
        Runnable reconnect = sim.network.cut(0, Network.host(db1));
        sim.run(8_500);
        assertThat(sim.cluster().isDemoting()).isTrue();

        reconnect.run();

        expectFailoverWithoutSplitBrain();
    }

    // ---- a data centre is cut off

    @Test
    void when_the_masters_data_centre_is_cut_off_then_the_hook_fences_it_before_the_promotion() {
        startWithRemoteLeader(cluster().hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS));

        sim.network.isolateDataCentre(0);

        expectFailoverWithoutSplitBrain();
    }

    @Test
    void when_the_master_is_cut_off_together_with_a_replica_then_it_is_replaced_and_fenced_on_its_return() {
        startWithRemoteLeader(cluster().dataCentre(2, 0));
        assertThat(ready().warningMessages()).singleElement().asString().contains("not fenced");

        Runnable heal = sim.network.isolateDataCentre(0);

        sim.expect("the remote replica is promoted", 15_000, last::isWritable);
        assertThat(db1.isWritable()).isTrue();
        assertThat(steps(Step.Type.DATA_LOSS)).contains("not fenced");
        heal.run();
        sim.expect("db1 is fenced", Safety.FENCE_MILLIS, () -> !db1.isWritable());
    }

    @Test
    void when_master_and_replica_refuse_the_connections_of_all_nodes_then_the_master_is_replaced() {
        startWithRemoteLeader(cluster().undeclaredNodes());

        db1.kill();
        db2.kill();

        expectMaster(last);
    }

    @Test
    void when_a_node_has_no_quorum_then_it_leaves_the_master_writable_and_does_not_show_ready() {
        startWithRemoteLeader(cluster());

        sim.nodes.get(1).kill();
        sim.nodes.get(2).kill();
        db2.powerOff();

        sim.expectAlways("db1 is writable", 30_000, db1::isWritable);
        assertThat(sim.nodes.get(0).status().readiness())
                .isInstanceOfSatisfying(
                        Readiness.Blocked.class,
                        blocked -> assertThat(blocked.blockers())
                                .extracting(Blocker::kind)
                                .containsExactly(Blocker.Kind.NO_QUORUM));
    }

    @Test
    void when_only_the_leader_loses_a_restarted_master_while_it_resumes_it_then_the_master_is_not_replaced() {
        startWithRemoteLeader(cluster());
        db1.restart(true);
        expectPhase(Reparent.Phase.DEMOTING);

        Runnable heal = sim.network.cut(Network.host(sim.leader()), Network.host(db1));

        expectNoPromotion(20_000);
        heal.run();
        expectMaster(db1);
    }
}
