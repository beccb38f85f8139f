package io.heliograph.daemon.ha.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterView;
import io.heliograph.daemon.ha.plan.Candidates;
import io.heliograph.daemon.ha.plan.FailoverPlan;
import io.heliograph.daemon.ha.plan.Loss;
import io.heliograph.daemon.ha.plan.Request;
import io.heliograph.daemon.ha.plan.Situation;
import io.heliograph.daemon.ha.topology.DataLoss;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The {@link FailoverPlan} for the second failover of a cluster whose first master is still dead. */
@Tag("ci")
@Tag("simulation")
class PlanScenarioTest extends Scenario {

    @BeforeEach
    void startPaused() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));
        sim.operator.pause(null, HOUR);
    }

    private FailoverPlan plan(ClusterView view, Request request) {
        Situation.Fence fence = view.isReachable(db2.address()) ? new Situation.ReadOnly() : new Situation.Unfenced();
        return FailoverPlan.of(
                new Situation(
                        sim.cluster(),
                        view,
                        new Situation.Proposed(),
                        fence,
                        DataLoss.of(List.of()),
                        Candidates.Observations.NONE,
                        sim.leader().wallMillis()),
                request);
    }

    private FailoverPlan automaticPlan() {
        return plan(sim.operator.read(), Request.AUTOMATIC);
    }

    @Test
    void when_the_semi_sync_set_is_verified_then_only_a_forced_failover_has_an_unknown_loss() {
        db2.kill();

        assertThat(automaticPlan().blockers()).isEmpty();
        assertThat(automaticPlan().loss().kind()).isEqualTo(Loss.Kind.NONE);
        assertThat(plan(sim.operator.read(), Request.failover(null, true, ""))
                        .loss()
                        .kind())
                .isEqualTo(Loss.Kind.UNKNOWN);
    }

    @Test
    void when_the_address_of_a_semi_sync_replica_now_leads_to_another_server_then_nothing_is_proven() {
        db2.kill();

        FailoverPlan plan = plan(
                sim.operator
                        .read()
                        .withSecondAddresses(Map.of(last.address(), sim.db(3).address())),
                Request.AUTOMATIC);

        assertThat(plan.blockers()).extracting(Blocker::server).contains(last.address());
        assertThat(plan.loss().kind()).isEqualTo(Loss.Kind.UNKNOWN);
    }

    @Test
    void when_only_a_stopped_replica_has_the_last_writes_then_it_is_the_donor() {
        sim.db(3).setReceiveLag(2_000);
        sim.run(1_000);
        db2.kill();
        last.stopApplier();

        FailoverPlan plan = automaticPlan();

        assertThat(plan.candidate()).isEqualTo(sim.db(3).address());
        assertThat(plan.donors()).containsExactly(last.address());
        assertThat(plan.loss().kind()).isEqualTo(Loss.Kind.NONE);
        assertThat(plan.loss().transactions().isEmpty()).isTrue();
    }

    @Test
    void when_a_durable_master_restarts_while_a_semi_sync_replica_is_down_then_it_resumes_without_loss() {
        last.powerOff();
        db2.restart(true);

        assertThat(automaticPlan().resumesMaster()).isTrue();
        assertThat(automaticPlan().blockers()).isEmpty();
        assertThat(automaticPlan().loss().kind()).isEqualTo(Loss.Kind.NONE);
    }

    @Test
    void when_the_master_returns_behind_a_replica_while_another_is_down_then_it_is_neither_resumed_nor_replaced() {
        SimServer.Backup older = db2.backUp();
        sim.run(1_000);
        last.powerOff();
        db2.restore(older);

        assertThat(FailoverPlan.blockerOfResuming(sim.cluster(), sim.operator.read()))
                .map(Blocker::server)
                .contains(sim.db(3).address());
        assertThat(automaticPlan().resumesMaster()).isFalse();
        assertThat(automaticPlan().blockers()).extracting(Blocker::server).containsExactly(last.address());
        heliograph("resume orders");
        sim.expectAlways("no failover begins", 10_000, () -> !sim.cluster().isReparenting());
    }

    @Test
    void when_the_last_replica_has_other_data_than_before_then_a_forced_failover_first_says_how_to_accept_it() {
        db2.kill();
        sim.db(3).kill();
        SimServer.Backup own = last.backUp();
        last.restore(new SimServer.Backup(
                own.binlog().subList(0, 1), own.id(), own.starts(), own.timeline(), own.systemId()));

        Blocker first =
                sim.operator.dryRun("heliograph failover orders --force").get(0);

        assertThat(first.kind()).isEqualTo(Blocker.Kind.DATA_CHANGED);
        assertThat(lastResortOf(first.remedy())).isEqualTo("heliograph unsafe accept-data orders db4:3306");
    }
}
