package io.heliograph.failover.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.explain.ReadinessText;
import io.heliograph.failover.explain.RebuildText;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Hook;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Warning;
import io.heliograph.failover.plan.Holds;
import io.heliograph.failover.sim.Network;
import io.heliograph.failover.sim.Setup;
import io.heliograph.failover.sim.SimHooks;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Data centres and replicas that do not come back, or only much later. */
@Tag("simulation")
@Tag("ha")
class LastingFaultsScenarioTest extends Scenario {

    private List<String> members() {
        return sim.cluster().roles().semiSyncSet().stream().map(HostPort::host).toList();
    }

    private void expectMembers(long millis, String... hosts) {
        sim.expect(
                "the set is " + List.of(hosts),
                millis,
                () -> members().equals(List.of(hosts))
                        && sim.cluster().roles().isProtected()
                        && !sim.cluster().isReparenting());
    }

    private void expectVanished(SimServer replica) {
        sim.expect(
                replica + " has left the set",
                60_000,
                () -> stateOf(replica).hasVanished() && !stateOf(replica).isInSemiSyncSet());
        sim.run(1_000);
    }

    private void expectReplacement() {
        sim.expect(
                "a replica is writable",
                10_000,
                () -> sim.master() != db1 && sim.master().isWritable());
        expectFailover();
        expectCompletion();
    }

    private void expectRejoin(SimServer server) {
        sim.expect(
                server + " replicates",
                90_000,
                () -> server.replicatesFrom(sim.master())
                        && !server.hasMoreThan(sim.master())
                        && sim.cluster().roles().rebuilding().isEmpty());
    }

    private long cooldownMinutes() {
        return Math.round(
                (sim.cluster().restrictions().cooldownUntil() - sim.leader().wallMillis()) / 60_000.0);
    }

    private @Nullable LossFinding finding() {
        MeasuredLoss loss = sim.log.state().history().all().get(0).loss();
        return loss == null ? null : loss.finding();
    }

    // ---- who sends ACKs

    @ParameterizedTest
    @CsvSource({MARIADB + ", 4", MARIADB + ", 5", MYSQL + ", 4", MYSQL + ", 5"})
    void when_the_masters_data_centre_is_cut_off_and_returns_then_no_command_is_needed(String version, int servers) {
        start(Setup.semiSync(version, servers).acksFromOtherDataCentre().autoRebuild());
        assertThat(ready().has(Warning.Kind.DATA_CENTRE_LOSS)).isFalse();

        Runnable heal = sim.network.isolateDataCentre(0);
        expectReplacement();
        assertThat(members())
                .isNotEmpty()
                .noneMatch(host -> sim.setup.areNeighbours(sim.master(), sim.servers.get(new HostPort(host, 3306))));
        List<SimServer.Transaction> extra = sim.db(4).missingOn(sim.master());
        assertThat(extra).isNotEmpty();
        heal.run();

        expectRejoin(sim.db(4));
        expectRejoin(db1);
        assertThat(sim.erasures.areSaved(extra)).isTrue();
        assertThat(finding()).isEqualTo(LossFinding.NOT_ACKNOWLEDGED);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_any_replica_sends_acks_then_readiness_says_that_the_data_centre_is_not_survived() {
        start(Setup.semiSync(MARIADB, 4));
        assertThat(ready().has(Warning.Kind.DATA_CENTRE_LOSS)).isTrue();

        sim.network.isolateDataCentre(0);

        expectNoPromotion(60_000);
    }

    @Test
    void when_the_master_or_the_settings_change_then_the_senders_follow() {
        start(Setup.semiSync(MARIADB, 5));
        expectMembers(0, "db2", "db3", "db4", "db5");
        sim.operator.configure(each -> each.withPolicy(each.policy().withAcksFrom(AcksFrom.OTHER_DATA_CENTRE)));
        expectMembers(3_000, "db2", "db3", "db5");

        heliograph("switchover orders --candidate db4:3306");
        expectMaster(sim.db(4));
        expectMembers(8_000, "db2", "db3", "db5");
        heliograph("switchover orders --candidate db2:3306");
        expectMembers(8_000, "db1", "db3", "db4");
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash", "power cut", "full disk", "maintenance"})
    void when_the_only_distant_replica_fails_then_the_neighbour_sends_acks_until_it_is_back(String fault) {
        start(Setup.semiSync(MYSQL, 3).dataCentre(2, 0).acksFromOtherDataCentre());
        expectMembers(0, "db3");
        switch (fault) {
            case "crash" -> last.kill();
            case "power cut" -> last.powerOff();
            case "full disk" -> last.setDiskFull(true);
            default -> sim.operator.pause(last, HOUR);
        }

        sim.run(50_000);
        expectProtectionBy(db2);
        assertThat(liveness.isServed()).isTrue();
        assertThat(ready().warningMessages()).contains(ReadinessText.neighbourSendsAcks(db2.address()));

        last.setDiskFull(false);
        last.restart(true);
        sim.operator.pause(last, 0);
        expectMembers(15_000, "db3");
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_the_only_distant_replica_of_a_strict_cluster_stalls_then_the_neighbour_keeps_its_acks(String version) {
        start(Setup.semiSync(version, 3)
                .dataCentre(2, 0)
                .acksFromOtherDataCentre()
                .strict());
        last.setDiskFull(true);
        sim.expect("the neighbour sends ACKs", 8_000, db2::isAcknowledging);

        sim.expectAlways("it keeps sending them", 30_000, db2::isAcknowledging);
        assertThat(liveness.isServed()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"3, false", "4, true"})
    void when_two_of_the_servers_share_a_data_centre_then_the_setup_requires_a_choice(int servers, boolean isRequired) {
        Setup setup = Setup.semiSync(MARIADB, servers).manual();
        setup.acksFrom = null;
        start(setup);

        sim.operator.run("heliograph cluster configure orders --auto-failover");

        assertThat(sim.operator.refusal)
                .extracting(Blocker::message)
                .isEqualTo(isRequired ? List.of(SetupText.CHOOSE_ACKS) : List.of());
    }

    @Test
    void when_the_lag_of_the_distant_replica_is_near_the_limit_then_the_neighbour_still_leaves() {
        start(Setup.semiSync(MYSQL, 3).dataCentre(2, 0));
        last.setReceiveLag(1_000);
        sim.distanceMillis[db2.index()] = 40;
        sim.run(2_000);

        sim.operator.configure(each -> each.withPolicy(each.policy().withAcksFrom(AcksFrom.OTHER_DATA_CENTRE)));

        sim.expect("the neighbour sends no ACKs", 15_000, () -> !db2.isAcknowledging());
    }

    // ---- the data centre returns

    private Runnable loseDataCentreWithNeighbour() {
        start(Setup.semiSync(MARIADB, 4).acksFromOtherDataCentre().autoRebuild());
        Runnable heal = sim.network.isolateDataCentre(0);
        expectReplacement();
        assertThat(last.hasMoreThan(sim.master())).isTrue();
        return heal;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_old_master_and_its_neighbour_return_separately_then_each_is_rebuilt(boolean isMasterFirst) {
        Runnable heal = loseDataCentreWithNeighbour();
        db1.powerOff();
        last.powerOff();
        heal.run();

        for (SimServer each : isMasterFirst ? List.of(db1, last) : List.of(last, db1)) {
            each.restart(true);
            expectRejoin(each);
            assertThat(finding()).isEqualTo(LossFinding.UNKNOWN);
        }
        assertThat(sim.erasures.count()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_neighbour_has_released_commits_or_writes_of_its_own_then_it_is_not_erased(boolean hasOwnWrite) {
        Runnable heal = loseDataCentreWithNeighbour();
        if (hasOwnWrite) {
            last.writeAsAdmin(transaction -> {});
        } else {
            db1.cancelCommits();
        }

        heal.run();

        sim.expectAlways(
                "no rebuild of the neighbour", 30_000, () -> stateOf(last).rebuild() == null);
        assertThat(sim.status().conditions())
                .anyMatch(each ->
                        last.address().equals(each.server()) && each.facts().contains(RebuildText.NOT_AUTOMATIC));
    }

    // ---- a vanished replica

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "pause", "maintenance", "new leader"})
    void when_a_replica_loses_power_after_a_failover_then_it_vanishes_and_the_next_failover_works(String besides) {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 4));
        last.powerOff();
        switch (besides) {
            case "pause" -> sim.operator.pause(null, HOUR);
            case "maintenance" -> sim.operator.pause(last, HOUR);
            case "new leader" -> sim.after(20_000, () -> sim.leader().kill());
            default -> {}
        }
        long start = sim.now();
        expectVanished(last);
        assertThat(sim.now() - start).isGreaterThan(40_000);
        sim.operator.pause(null, 0);

        db2.kill();

        expectMaster(sim.db(3), 5_000);
        assertThat(steps(Step.Type.FENCED)).contains(TimelineText.ignoresVanished(last.address()));
    }

    @Test
    void when_a_data_centre_with_two_replicas_goes_dark_then_both_vanish() {
        start(Setup.semiSync(MYSQL, 5).acksFromOtherDataCentre());

        sim.network.isolateDataCentre(1);

        expectMembers(60_000, "db3");
        sim.run(1_000);
        assertThat(ready().has(Warning.Kind.VANISHED_REPLICA)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"strict", "two ACKs", "shared host", "reaches the master", "reaches a follower"})
    void when_one_condition_is_unmet_then_a_silent_replica_stays_a_member(String cause) {
        Setup setup = Setup.semiSync(cause.equals("shared host") ? MARIADB : MYSQL, 4)
                .requiredAcks(cause.equals("two ACKs") ? 2 : 1);
        start(cause.equals("strict") ? setup.strict() : setup);
        last.sharesHost = cause.equals("shared host");
        switch (cause) {
            case "reaches the master" -> sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
            case "reaches a follower" -> {
                sim.network.cut(List.of(Network.host(last)), List.of(0, 1, Network.host(db1)));
                db1.killDumpThread(last);
            }
            default -> last.powerOff();
        }

        sim.expectAlways(
                "it has not vanished",
                70_000,
                () -> stateOf(last).isInSemiSyncSet() && !stateOf(last).hasVanished());
        assertThat(sim.trace().stream().filter(line -> line.contains("Killed the dump thread")))
                .hasSize(cause.equals("reaches the master") ? 1 : 0);
    }

    /** Returns when {@code db3} has vanished. It is frozen, retries its connection often, and has a new address. */
    @Test
    void when_a_silent_mysql_replica_shares_its_address_then_it_still_vanishes() {
        start(Setup.semiSync(MYSQL, 4));
        last.sharesHost = true;

        last.powerOff();

        expectVanished(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {MARIADB, MYSQL})
    void when_a_vanished_replica_restarts_and_catches_an_unsent_commit_then_both_are_rebuilt_without_an_alarm(
            String version) {
        start(Setup.semiSync(version, 3).autoRebuild());
        last.powerOff();
        expectVanished(last);
        Runnable heal = cutFromMaster(db2);
        db1.write();
        db1.powerOff();
        heal.run();
        expectReplacement();
        db1.restart(true);
        sim.run(1_000);

        last.restart(true);
        last.replicate();

        assertThat(last.hasMoreThan(db2)).isTrue();
        sim.expect("both servers are replicas again", 90_000, () -> {
            assertThat(sim.status().has(Condition.LOST_WRITES)).isFalse();
            return db1.replicatesFrom(db2)
                    && last.replicatesFrom(db2)
                    && sim.cluster().roles().isProtected();
        });
        assertThat(sim.erasures.count()).isEqualTo(2);
    }

    private void startWithVanishedReplica(Setup setup) {
        start(setup);
        last.evadesBar = true;
        last.setConnectRetry(100);
        last.freeze();
        expectVanished(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "the member is cut off", "the leader is cut off"})
    void when_the_master_counts_a_vanished_replica_that_no_node_sees_then_there_is_no_failover(String besides) {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));
        sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
        db2.setReceiveLag(60_000);
        if (besides.contains("member")) {
            cutFromMaster(db2);
            db1.killDumpThread(db2);
            db2.reconnect();
        } else if (besides.contains("leader")) {
            sim.network.cut(Network.host(db1), Network.host(sim.leader()));
        }
        last.thaw();
        sim.run(4_000);

        db1.kill();

        expectNoPromotion(15_000);
    }

    /** The failover takes fewer calls than this, so that the replica returns at each of its steps. */
    static IntStream calls() {
        return IntStream.range(0, 32);
    }

    @ParameterizedTest
    @MethodSource("calls")
    void when_a_vanished_replica_regains_the_old_master_during_a_failover_then_no_loss_is_hidden(int call) {
        startWithVanishedReplica(Setup.semiSync(call % 2 == 0 ? MARIADB : MYSQL, 3));
        int[] left = {call};
        sim.effectListener = (node, effect) -> {
            if (effect instanceof Effect.Start start
                    && !(start.call() instanceof Call.Probe || start.call() instanceof Call.AskPeers)
                    && left[0]-- == 0) {
                last.thaw();
            }
        };

        Runnable heal = sim.network.cut(List.of(Network.host(db1)), List.of(0, 1, 2, Network.host(db2)));
        sim.run(20_000);
        assertThat(last.isRunning()).isTrue();
        assertThat(sim.master() != db1 && last.isConnectedTo(db1)).isFalse();
        heal.run();
        sim.run(10_000);

        assertThat(sim.writable()).containsExactly(sim.master());
        assertThat(sim.status().has(Condition.LOST_WRITES)).isEqualTo(last.hasMoreThan(sim.master()));
        if (sim.safety.findings.hasLostCommits(db1)) {
            assertThat(finding()).isEqualTo(LossFinding.POSSIBLY_ACKNOWLEDGED);
        }
    }

    @Test
    void when_a_vanished_replica_returns_before_the_failover_then_its_writes_are_kept() {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));
        db2.setReceiveLag(60_000);
        last.setApplierBlocked(true);
        sim.operator.pause(null, HOUR);
        sim.network.cut(List.of(Network.host(db1)), List.of(0, 1, 2));
        last.thaw();
        sim.run(4_000);
        db1.kill();
        last.freeze();

        sim.operator.pause(null, 0);
        expectNoPromotion(15_000);
        db2.setReceiveLag(0);
        last.setApplierBlocked(false);
        last.thaw();

        expectMaster(last);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_the_master_resumes_after_a_restart_then_a_vanished_replica_can_still_return_to_it() {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));

        db1.kill();
        db1.restart(true);
        expectMaster(db1);
        expectCompletion();
        assertThat(stateOf(last).wasIgnoredByFailover()).isFalse();
        last.thaw();

        expectMembers(10_000, "db2", "db3");
    }

    @Test
    void when_only_followers_see_the_master_regain_a_vanished_replica_then_a_running_failover_waits() {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));
        interfereOnce(db2, "", Simulation.Interference.late(8_000));
        sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
        sim.network.cut(List.of(Network.host(db1)), List.of(Network.host(sim.leader()), Network.host(db2)));
        Runnable reachFollowers = sim.network.cut(List.of(Network.host(db1)), List.of(1, 2));
        expectPhase(Reparent.Phase.DEMOTING);

        last.thaw();
        reachFollowers.run();

        expectNoPromotion(20_000);
    }

    @Test
    void when_a_vanished_replica_returns_briefly_during_a_failover_then_the_failover_waits_for_its_writes() {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));
        interfereOnce(db2, "", Simulation.Interference.late(8_000));
        Runnable reachReplica = sim.network.cut(List.of(Network.host(last)), List.of(0, 1, 2));
        sim.network.cut(List.of(Network.host(db1)), List.of(0, 1, 2, Network.host(db2)));
        expectPhase(Reparent.Phase.DEMOTING);
        assertThat(sim.reparent().baseline().semiSync().servers()).doesNotContain(last.address());

        last.thaw();
        sim.run(1_000);
        assertThat(last.hasMoreThan(db2)).isTrue();
        db1.powerOff();
        reachReplica.run();
        sim.expect("db3 is a member again", 10_000, () -> stateOf(last).isInSemiSyncSet());
        last.freeze();

        expectNoPromotion(30_000);
        last.thaw();
        expectReplacement();
        assertThat(sim.safety.lostWrites()).isZero();
    }

    @Test
    void when_a_manual_failover_would_ignore_a_replica_then_the_advice_and_the_dry_run_name_the_assumption() {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));
        sim.operator.pause(null, HOUR);

        db1.kill();
        sim.run(6_000);

        String assumption = ReadinessText.assumedSilent(last.address());
        assertThat(safeCommand()).isEqualTo("heliograph failover orders");
        assertThat(sim.status().worst().facts()).containsOnlyOnce(assumption);
        assertThat(sim.operator
                        .preflight(List.of("heliograph", "failover", "orders"))
                        .warnings())
                .contains(assumption);
    }

    @ParameterizedTest
    @CsvSource({"nothing, true, true", "strict, false, true", "pair, false, false", "dead master, false, false"})
    void when_a_replica_goes_silent_then_the_advice_names_only_what_can_end_the_block(
            String besides, boolean endsByItself, boolean offersDeclaration) {
        Setup setup = Setup.semiSync(MARIADB, besides.equals("pair") ? 2 : 3);
        start(besides.equals("strict") ? setup.strict() : setup);

        last.powerOff();
        if (besides.equals("dead master")) {
            db1.kill();
        }
        sim.run(15_000);

        assertThat(((Readiness.Blocked) sim.status().readiness()).blockers())
                .filteredOn(each -> each.kind() == Blocker.Kind.UNSEEN_REPLICA)
                .singleElement()
                .satisfies(each -> {
                    assertThat(each.message().contains(ReadinessText.MAY_VANISH))
                            .isEqualTo(endsByItself);
                    assertThat(lastResortOf(each.remedy()).contains("declare-stopped"))
                            .isEqualTo(offersDeclaration);
                });
    }

    @Test
    void when_a_failover_has_ignored_a_replica_then_the_finding_is_at_best_unknown() {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));
        Runnable heal = isolateMasterWithApplication();
        expectReplacement();

        heal.run();
        sim.run(10_000);

        assertThat(finding()).isEqualTo(LossFinding.UNKNOWN);
    }

    @Test
    void when_the_ignored_replica_returns_with_more_then_the_history_says_so_without_the_old_master() {
        startWithVanishedReplica(Setup.semiSync(MYSQL, 3).autoRebuild());
        Runnable heal = sim.network.isolate(List.of(Network.host(db1), Network.host(last), Network.application(0)));
        last.thaw();
        sim.run(1_000);
        db1.powerOff();
        expectReplacement();

        heal.run();
        awaitText(Condition.LOST_WRITES, 10_000);
        sim.run(2_000);

        assertThat(finding()).isEqualTo(LossFinding.POSSIBLY_ACKNOWLEDGED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"local node", "refusal", "fence hook", "declaration", "nothing"})
    void when_the_masters_neighbour_has_vanished_then_a_failover_needs_more_evidence(String evidence) {
        Setup setup = Setup.semiSync(MARIADB, 4);
        setup.hasDeclaredNodes = !evidence.equals("refusal");
        startWithVanishedReplica(
                evidence.equals("fence hook") ? setup.hook(Hook.FENCE, SimHooks.Behaviour.SUCCEEDS) : setup);
        if (evidence.equals("declaration")) {
            heliograph("unsafe declare-stopped orders db4:3306");
        }

        switch (evidence) {
            case "local node" -> db1.powerOff();
            case "refusal" -> db1.kill();
            default -> sim.network.isolateDataCentre(0);
        }

        if (evidence.equals("nothing")) {
            expectNoPromotion(20_000);
            assertThat(blocker().server()).isEqualTo(last.address());
        } else {
            expectReplacement();
        }
    }

    @Test
    void when_a_vanished_replica_has_missed_two_reparents_then_it_does_not_stay_below_its_old_master() {
        startWithVanishedReplica(Setup.semiSync(MARIADB, 3));
        heliograph("switchover orders --candidate db2:3306");
        expectMaster(db2);
        expectCompletion();
        db2.kill();
        db2.restart(true);
        expectMaster(db2);
        expectCompletion();

        last.thaw();

        expectMembers(15_000, "db1", "db3");
    }

    // ---- a pair

    @ParameterizedTest
    @CsvSource({"2, 1", "3, 0"})
    void when_automatic_rebuild_is_on_then_the_advice_warns_only_a_pair(int servers, int warnings) {
        start(Setup.semiSync(MARIADB, servers).autoRebuild());

        assertThat(SetupText.autoRebuildWarnings(sim.cluster())).hasSize(warnings);
    }

    @ParameterizedTest
    @CsvSource({MARIADB + ", true", MARIADB + ", false", MYSQL + ", true", MYSQL + ", false"})
    void when_the_master_of_a_pair_dies_then_its_successor_waits_for_no_replica(String version, boolean isLossless) {
        start(
                isLossless
                        ? Setup.semiSync(version, 2).manual()
                        : Setup.asynchronous(version, 2).ackTimeout(8_000));
        heliograph("cluster configure orders --auto-failover");
        sim.run(3_000);
        sim.applications.isIdle = true;
        sim.run(200);

        db1.kill();
        sim.applications.isIdle = false;
        expectMaster(db2, 5_000);
        assertThat(cooldownMinutes()).isEqualTo(isLossless ? 5 : 60);
        assertThat(cooldownMessage().endsWith(ReadinessText.LONG_COOLDOWN)).isEqualTo(!isLossless);

        db1.restart(true);
        sim.expect("semi-sync is back", 15_000, () -> db2.waitsForAcks() && db1.isAcknowledging());
    }

    /** The bits choose the links that are cut: between the servers, and from the nodes to each server. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7})
    void when_a_pair_is_partitioned_then_only_an_isolated_master_is_replaced_and_no_write_is_lost(int links) {
        start(Setup.semiSync(MARIADB, 2));
        if ((links & 1) > 0) {
            cutFromMaster(db2);
        }
        for (SimServer each : List.of(db1, db2)) {
            if ((links & (2 << each.index())) > 0) {
                sim.network.cut(List.of(Network.host(each), Network.application(each.index())), List.of(0, 1, 2));
            }
        }

        sim.run(60_000);

        assertThat(sim.master()).isEqualTo(links == 3 ? db2 : db1);
        assertThat(db1.waitingCommits() > 1).isEqualTo((links & 3) == 3);
        assertThat(sim.safety.lostWrites()).isZero();
    }

    // ---- the cooldown

    @Test
    void when_a_second_lossless_failover_follows_within_an_hour_then_its_cooldown_is_an_hour() {
        startWithDb2AsMaster(Setup.semiSync(MARIADB, 3));

        db2.kill();
        expectMaster(last);

        assertThat(cooldownMinutes()).isEqualTo(60);
        assertThat(cooldownMessage()).endsWith(ReadinessText.LONG_COOLDOWN);
    }

    private String cooldownMessage() {
        return Holds.blockersOfReplacingMaster(sim.cluster(), sim.leader().wallMillis())
                .get(0)
                .message();
    }
}
