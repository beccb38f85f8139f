package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.plan.Candidates;
import io.heliograph.failover.plan.FailoverPlan;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.plan.Situation;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.failover.topology.DataLoss;
import io.heliograph.failover.topology.KnownServers;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@link FailoverPlan} for the second failover of a cluster whose first master is still dead. */
@Tag("ha")
@Tag("simulation")
class PlanScenarioTest extends Scenario {

    @BeforeEach
    void startPaused() {
        startWithDb2AsMaster(Setup.semiSync(MYSQL, 4));
        sim.operator.pause(null, HOUR);
    }

    private FailoverPlan plan(ClusterView view, Request request) {
        return plan(view, request, new Situation.Proposed());
    }

    private FailoverPlan plan(ClusterView view, Request request, Situation.Stage stage) {
        Situation.Fence fence = view.isReachable(db2.address()) ? new Situation.ReadOnly() : new Situation.Unfenced();
        return FailoverPlan.of(
                new Situation(
                        sim.cluster(),
                        view,
                        stage,
                        fence,
                        Situation.IgnoredReplicas.NONE,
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
        assertThat(automaticPlan().isLossless()).isTrue();
        assertThat(plan(sim.operator.read(), Request.failover(null, true, "")).isBounded())
                .isFalse();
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
        assertThat(plan.isBounded()).isFalse();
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
        assertThat(plan.isLossless()).isTrue();
        assertThat(plan.missingTransactions().isEmpty()).isTrue();
    }

    @Test
    void when_a_durable_master_restarts_while_a_semi_sync_replica_is_down_then_it_resumes_without_loss() {
        last.powerOff();
        db2.restart(true);

        assertThat(automaticPlan().resumesMaster()).isTrue();
        assertThat(automaticPlan().blockers()).isEmpty();
        assertThat(automaticPlan().isLossless()).isTrue();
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

    // ---- writes that only one server has

    private void leaveLastWritesOn(SimServer holder) {
        sim.servers.all().stream().filter(each -> each != holder).forEach(each -> each.setReceiveLag(HOUR));
        sim.run(1_000);
    }

    private FailoverPlan manualPlan(boolean isForced) {
        return plan(sim.operator.read(), Request.failover(sim.db(3).address(), isForced, ""));
    }

    private void expectBlockerOn(SimServer server, FailoverPlan plan) {
        assertThat(plan.blockers()).extracting(Blocker::server).contains(server.address());
    }

    @ParameterizedTest
    @ValueSource(strings = {"detached", "promoted", "dead", "restarted", "delayed"})
    void when_the_replica_with_the_last_writes_cannot_pass_them_on_then_no_other_one_is_promoted(String state) {
        last.setDelay(state.equals("delayed") ? HOUR : 0);
        leaveLastWritesOn(last);
        db2.kill();

        switch (state) {
            case "detached" -> last.changeSource(null);
            case "promoted" -> sim.operator.promoteByHand(last, false);
            case "dead" -> last.kill();
            case "restarted" -> last.restart(false);
            default -> {}
        }

        expectBlockerOn(last, automaticPlan());
        expectBlockerOn(last, manualPlan(false));
        assertThat(automaticPlan().isBounded()).isFalse();
    }

    @Test
    void when_a_promoted_replica_has_no_writes_of_its_own_yet_then_it_still_blocks_the_failover() {
        db2.kill();
        sim.operator.promoteByHand(last, false);

        for (FailoverPlan plan : List.of(automaticPlan(), manualPlan(false))) {
            assertThat(plan.blockers()).extracting(Blocker::kind).contains(Blocker.Kind.SPLIT_BRAIN);
        }
    }

    @Test
    void when_a_receiver_still_runs_then_the_old_master_is_not_fenced_yet() {
        db2.freeze();
        sim.db(3).stopReceiver();

        assertThat(automaticPlan().remainingAcks()).extracting(Blocker::server).containsExactly(last.address());
    }

    @Test
    void when_only_the_read_only_master_has_the_last_writes_then_a_failover_needs_force_and_reports_them() {
        sim.servers.all().forEach(SimServer::stopReceiver);
        sim.run(8_000);
        db2.beginReadOnly();

        expectBlockerOn(db2, manualPlan(false));
        assertThat(manualPlan(true).isLossless()).isFalse();
        assertThat(manualPlan(true).isBounded()).isTrue();
        assertThat(manualPlan(true).missingTransactions().size())
                .isEqualTo(db2.missingOn(sim.db(3)).size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_the_master_has_committed_alone_then_a_manual_failover_keeps_the_writes_of_a_replica_outside_the_set(
            boolean isDetached) {
        sim.operator.pause(last, HOUR);
        sim.expect("db4 leaves the set", 8_000, () -> !stateOf(last).isInSemiSyncSet());
        last.setDelay(isDetached ? 0 : HOUR);
        leaveLastWritesOn(last);
        sim.run(8_000);
        db2.kill();
        if (isDetached) {
            last.changeSource(null);
        }

        expectBlockerOn(last, manualPlan(false));
        last.kill();
        expectBlockerOn(last, manualPlan(false));
    }

    @Test
    void when_the_master_has_committed_alone_then_a_manual_failover_waits_for_a_diverged_replica() {
        last.writeAsAdmin(transaction -> {});
        sim.expect("db4 leaves the set", 10_000, () -> !stateOf(last).isInSemiSyncSet());
        leaveLastWritesOn(last);
        sim.run(8_000);

        db2.kill();
        last.kill();

        expectBlockerOn(last, manualPlan(false));
    }

    @Test
    void when_a_replica_is_to_be_rebuilt_but_is_still_in_the_set_then_its_writes_are_kept() {
        start(Setup.semiSync(MYSQL, 3).rebuild());
        leaveLastWritesOn(last);

        heliograph("rebuild orders db3:3306 --donor db1:3306");
        db1.kill();

        sim.expectAlways("no master lacks the writes of db3", 10_000, () -> !last.hasMoreThan(sim.master()));
    }

    @ParameterizedTest
    @CsvSource({"a:1-1000, 6, false", "a:1-990, 6, false", "a:1-400, 6, true", "a:1-1000, 5, true", "a:1-20000, 6, true"
    })
    void when_a_restarted_server_has_quite_other_data_than_the_log_knows_then_it_counts_as_another_server(
            String position, int starts, boolean isOther) {
        KnownServer known = KnownServers.entryOf(
                last.address(), ServerStatus.of("a", "1", 5, 0, GtidSet.parse("a:1-1000"), GtidSet.NONE));
        RegisteredCluster cluster = sim.cluster()
                .withMonitoring(sim.cluster().monitoring().orElseThrow().withKnown(List.of(), List.of(known)));
        ServerStatus restarted = ServerStatus.of("a", "2", starts, 0, GtidSet.parse(position), GtidSet.NONE);

        assertThat(Replicas.hasChangedIdentity(cluster, last.address(), Map.of(last.address(), restarted)))
                .isEqualTo(isOther);
    }

    @ParameterizedTest
    @ValueSource(strings = {"restart", "recorded restart", "new relay log"})
    void when_a_replica_may_have_discarded_writes_then_no_other_one_is_promoted(String cause) {
        leaveLastWritesOn(last);
        if (cause.equals("new relay log")) {
            last.changeSourceOption();
        } else {
            last.restart(true);
        }
        if (cause.equals("recorded restart")) {
            sim.expect("db4 is unverified", 5_000, () -> stateOf(last).isUnverified());
        }

        db2.kill();

        assertThat(automaticPlan().blockers()).extracting(Blocker::kind).contains(Blocker.Kind.RESTARTED);
    }

    @Test
    void when_the_replica_with_the_last_writes_responds_late_then_a_forced_failover_still_reports_them() {
        leaveLastWritesOn(last);
        db2.kill();
        heliograph("failover orders --force --candidate db3:3306");

        last.freeze();

        sim.expectAlways("the failover waits", 1_800, () -> sim.master() == db2);
        last.thaw();
        sim.expect("a new master", 10_000, () -> sim.master() != db2);
        assertThat(steps(Step.Type.DATA_LOSS))
                .contains("at least " + last.missingOn(sim.master()).size() + " ");
    }

    @Test
    void when_a_master_without_automatic_failover_returns_behind_a_replica_then_it_is_not_promoted() {
        start(Setup.semiSync(MYSQL, 3).manual());

        db1.truncate(3);
        db1.restart(true);

        assertThat(FailoverPlan.blockerOfPromoting(sim.cluster(), sim.operator.read()))
                .isPresent();
    }

    @Test
    void when_a_clone_is_replacing_the_data_of_a_server_then_no_rule_relies_on_its_responses() {
        start(Setup.semiSync(MYSQL, 3).rebuild());
        heliograph("rebuild orders db3:3306");

        sim.expect("the erasure", 15_000, () -> sim.erasures.count() == 1);

        assertThat(sim.operator.read().get(last.address()).state()).isEqualTo(ProbeResult.State.OUT_OF_SERVICE);
    }

    @Test
    void when_a_restarted_replica_has_reached_a_later_relay_log_then_its_new_process_still_shows_the_discard() {
        start(Setup.semiSync(MARIADB, 3));
        last.setApplierBlocked(true);
        leaveLastWritesOn(last);
        db1.kill();

        last.restart(false);
        for (int i = 0; i < 10; i++) {
            last.rotateRelayLog();
        }
        last.replicate();

        expectBlockerOn(last, automaticPlan());
    }

    // ---- advice to choose a master by hand

    private boolean isLosslessAsMaster(SimServer server) {
        return FailoverPlan.isLosslessAsMaster(sim.cluster(), sim.operator.read(), server.address());
    }

    @Test
    void when_another_server_is_writable_newer_or_down_then_no_master_is_called_lossless() {
        leaveLastWritesOn(last);
        sim.applications.isIdle = true;
        sim.run(100);
        assertThat(isLosslessAsMaster(last)).isFalse();

        db2.beginReadOnly();
        assertThat(isLosslessAsMaster(last)).isTrue();
        assertThat(isLosslessAsMaster(sim.db(3))).isFalse();

        sim.db(3).kill();
        assertThat(isLosslessAsMaster(last)).isFalse();
    }

    @Test
    void when_the_master_has_not_flushed_its_commits_then_equal_servers_do_not_prove_that_nothing_is_lost() {
        db2.flushesCommits = false;
        sim.applications.isIdle = true;
        sim.run(3_000);

        db2.restart(true);

        assertThat(isLosslessAsMaster(db2)).isFalse();
    }

    @Test
    void when_a_durable_master_returns_without_commits_that_a_probe_has_seen_then_the_loss_is_reported() {
        sim.servers.all().forEach(SimServer::stopReceiver);
        sim.run(10_000);
        heliograph("resume orders");

        db2.truncate(20);
        db2.restart(true);
        sim.safety.onWritableByHand(db2); // its disk has lost flushed writes, which no failover could keep

        sim.expect("db2 resumes", 20_000, db2::isWritable);
        assertThat(steps(Step.Type.DATA_LOSS)).contains("has lost at least");
    }

    // ---- a read-only master whose last writes the candidate lacks

    private void beginFailoverToLaggingReplica() {
        leaveLastWritesOn(last);
        db2.beginReadOnly();
        sim.run(1_000);
        heliograph("failover orders --candidate db3:3306");
    }

    private void expectNoMasterWithoutWritesOfLast() {
        sim.expectAlways("no master lacks the writes of db4", 40_000, () -> !last.hasMoreThan(sim.master()));
    }

    @Test
    void when_the_replica_with_the_last_writes_is_detached_during_the_failover_then_its_writes_are_kept() {
        beginFailoverToLaggingReplica();
        last.changeSource(null);

        expectNoMasterWithoutWritesOfLast();
    }

    @Test
    void when_the_receiver_of_the_candidate_cannot_be_stopped_then_it_does_not_count_as_complete() {
        beginFailoverToLaggingReplica();
        sim.interference = (target, text) -> target == sim.db(3) && text.startsWith("stop") && sim.master() == db2
                ? Simulation.Interference.ERROR
                : Simulation.Interference.NONE;

        FailoverPlan running = plan(
                sim.operator.read(),
                Request.failover(sim.db(3).address(), false, ""),
                new Situation.Running(sim.reparent(), Duration.ZERO, Set.of()));
        assertThat(running.donors()).containsExactly(last.address());

        expectNoMasterWithoutWritesOfLast();
    }

    // ---- servers that the policy or the log does not list

    @Test
    void when_a_delayed_replica_has_acknowledged_the_last_writes_against_the_policy_then_its_writes_are_kept() {
        start(Setup.semiSync(MYSQL, 4).delayed(4));
        last.stopReceiver();
        last.setSendsAcks(true);
        last.startReceiver();
        sim.interference = (target, text) ->
                target == last && db1.isRunning() ? Simulation.Interference.ERROR : Simulation.Interference.NONE;
        expectProtectionBy(last);
        leaveLastWritesOn(last);
        db1.kill();

        expectNoMasterWithoutWritesOfLast();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void when_a_server_has_the_data_of_another_cluster_then_either_the_log_or_the_master_shows_it(boolean isKnown) {
        ServerStatus foreign = ServerStatus.of("b", "2", GtidSet.parse("b:1-1000"));
        ServerStatus own = ServerStatus.of("a", "1", GtidSet.parse("a:1-1000"));
        List<KnownServer> known = isKnown ? List.of(KnownServers.entryOf(last.address(), own)) : List.of();
        RegisteredCluster cluster = sim.cluster()
                .withMonitoring(sim.cluster().monitoring().orElseThrow().withKnown(List.of(), known));

        assertThat(Replicas.hasChangedIdentity(
                        cluster,
                        last.address(),
                        Map.of(last.address(), foreign, db2.address(), isKnown ? ServerStatus.UNKNOWN : own)))
                .isTrue();
    }
}
