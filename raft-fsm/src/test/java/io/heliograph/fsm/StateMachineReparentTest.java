package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.Command.AbortReparent.Expected;
import io.heliograph.command.Command.AdvanceReparent;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Reparent.Kind;
import io.heliograph.command.failover.Reparent.Phase;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.RoleState.Protection;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Displacement;
import io.heliograph.command.failover.Step;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Switchovers and failovers in the replicated state. */
class StateMachineReparentTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");

    private static final HostPort DB3 = HostPort.parse("db3:3306");

    private final Machine m = new Machine();

    @BeforeEach
    void monitoring() {
        m.register("orders", "db1:3306");
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2))));
    }

    private RegisteredCluster cluster() {
        return m.machine.state().clusters().get("orders").orElseThrow();
    }

    private Reparent reparent() {
        return cluster().reparentOrNull();
    }

    private static Reparent reparent(Kind kind) {
        return Reparent.of(kind, DB1, DB2, Reparent.Baseline.NONE, "");
    }

    private CommandResult begin(boolean isFailover) {
        Reparent reparent = reparent(isFailover ? Kind.MANUAL_FAILOVER : Kind.SWITCHOVER);
        return m.apply(new Command.Attributed(
                "alice", new BeginReparent("orders", cluster().revision().value(), reparent, 5)));
    }

    @Test
    void when_the_candidate_was_chosen_in_a_data_centre_then_the_next_leader_knows_that() {
        m.done(new Command.RaiseLevel(Command.MaintainDataCentre.LEVEL));
        Reparent failover = reparent(Kind.MANUAL_FAILOVER).with(Reparent.Fact.CHOSEN_IN_DATA_CENTRE);
        m.done(new BeginReparent("orders", cluster().revision().value(), failover, 5));

        m.machine.restore(m.machine.snapshot());

        assertThat(reparent().has(Reparent.Fact.CHOSEN_IN_DATA_CENTRE)).isTrue();
    }

    private boolean promote(long reparent, String master) {
        return m.done(promotion(reparent, master, false)).changed();
    }

    private PromoteMaster promotion(long reparent, String master, boolean hasOldMasterReturned) {
        RoleState roles = cluster().roles().with(cluster().master().address(), its -> its.withRejoin(true));
        return new PromoteMaster(
                reparent,
                Machine.publish("orders", master),
                roles,
                hasOldMasterReturned,
                List.of(),
                cluster().policy().timing().cooldownAfterFailoverMillis(false, 0),
                null,
                null);
    }

    private void advance(Phase phase, Step... steps) {
        m.done(new AdvanceReparent("orders", reparent().id(), phase, Reparent.Progress.NONE, List.of(steps)));
    }

    private CommandResult begin(Kind kind, HostPort to) {
        return m.apply(new BeginReparent(
                "orders",
                cluster().revision().value(),
                Reparent.of(kind, cluster().master().address(), to, Reparent.Baseline.NONE, "why"),
                5));
    }

    private void runUntil(Kind kind, Phase phase) {
        begin(kind, DB2);
        if (phase != Phase.DEMOTING) {
            promote(reparent().id(), "db2:3306");
            advance(phase);
        }
        assertThat(reparent().phase()).isEqualTo(phase);
    }

    private void enableAutomaticFailover() {
        FailoverPolicy policy = FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 9), List.of());
        m.done(m.configure("orders", cluster().settings().orElseThrow().withPolicy(policy)));
        setRoles(cluster().roles().with(Protection.PROTECTED));
    }

    private boolean abort() {
        return m.done(new Command.Attributed(
                        "bob",
                        new Command.AbortReparent(
                                "orders",
                                null,
                                2000,
                                cluster().policy().timing().cooldownAfterAbortMillis())))
                .changed();
    }

    private List<MasterChange> history() {
        return m.machine.state().history().all();
    }

    private boolean setRoles(RoleState state) {
        return m.done(new Command.SetRoleState("orders", cluster().revision().value(), state))
                .changed();
    }

    @Test
    void when_a_reparent_is_not_the_expected_one_or_has_advanced_then_it_is_not_aborted() {
        runUntil(Kind.SWITCHOVER, Phase.PROMOTING);
        Reparent running = reparent();

        for (Expected outdated :
                List.of(new Expected(running.id(), Phase.DEMOTING), new Expected(running.id() - 1, Phase.PROMOTING))) {
            assertThat(m.refused(new Command.AbortReparent(
                                    "orders",
                                    outdated,
                                    1,
                                    cluster().policy().timing().cooldownAfterAbortMillis()))
                            .reason())
                    .isEqualTo(Reason.CONCURRENT_CHANGE);
        }
        assertThat(reparent()).isEqualTo(running);

        m.done(new Command.AbortReparent(
                "orders",
                new Expected(running.id(), Phase.PROMOTING),
                1,
                cluster().policy().timing().cooldownAfterAbortMillis()));
        assertThat(reparent().phase()).isEqualTo(Phase.DONE);
    }

    @ParameterizedTest
    @EnumSource(names = {"DEMOTING", "PROMOTING", "REPOINTING"})
    void when_commands_have_a_dry_run_then_it_changes_nothing_and_predicts_their_result(Phase phase) {
        enableAutomaticFailover();
        runUntil(Kind.MANUAL_FAILOVER, phase);
        ReplicatedState state = m.machine.state();

        for (Command command : List.of(
                new Command.Pause("", null, 9000, 1000, ""),
                new Command.Pause("orders", DB2, 8000, 1000, "why"),
                new Command.AbortReparent(
                        "orders", null, 2000, cluster().policy().timing().cooldownAfterAbortMillis()),
                new Command.Acknowledge("orders", null),
                new Command.Pause("", null, 0, 3000, ""))) {
            byte[] before = m.machine.snapshot();
            DryRun dryRun = StateMachine.dryRun(state, "orders", command);
            assertThat(m.machine.snapshot()).isEqualTo(before);
            assertThat(dryRun.before().clusters().all()).containsExactly(cluster());

            assertThat(dryRun.result()).isEqualTo(m.apply(command));
            assertThat(dryRun.after().clusters().all()).containsExactly(cluster());
            assertThat(dryRun.after().pausedUntil()).isEqualTo(state.pausedUntil());
            assertThat(dryRun.after().isBlank(cluster())).isEqualTo(state.isBlank(cluster()));
        }
    }

    @Test
    void when_a_phase_does_not_follow_the_current_one_then_it_is_not_entered() {
        begin(false);
        Stream.of(Phase.values()).forEach(this::advance);
        assertThat(reparent().phase()).isEqualTo(Phase.DEMOTING);

        promote(reparent().id(), "db2:3306");
        Stream.of(Phase.DEMOTING, Phase.DONE).forEach(this::advance);
        assertThat(reparent().phase()).isEqualTo(Phase.PROMOTING);

        Stream.of(Phase.REPOINTING, Phase.PROMOTING, Phase.DEMOTING).forEach(this::advance);
        assertThat(promote(reparent().id(), "db1:3306")).isFalse();
        assertThat(reparent().phase()).isEqualTo(Phase.REPOINTING);

        advance(Phase.DONE);
        Reparent done = reparent();
        advance(Phase.REPOINTING, new Step(9, Step.Type.BLOCKED, "late"));
        assertThat(reparent()).isEqualTo(done);
    }

    @Test
    void when_a_command_belongs_to_a_replaced_failover_then_it_changes_nothing() {
        begin(true);
        long replaced = reparent().id();
        runUntil(Kind.FORCED_FAILOVER, Phase.PROMOTING);

        assertThat(m.done(new AdvanceReparent("orders", replaced, Phase.REPOINTING, Reparent.Progress.NONE, List.of()))
                        .changed())
                .isFalse();
        assertThat(reparent().phase()).isEqualTo(Phase.PROMOTING);
    }

    @ParameterizedTest
    @EnumSource(names = {"SWITCHOVER", "AUTOMATIC_FAILOVER"})
    void when_a_failover_is_demoting_then_only_a_manual_failover_replaces_it(Kind kind) {
        enableAutomaticFailover();
        begin(true);

        assertThat(begin(kind, DB2)).isInstanceOf(Refused.class);
        assertThat(begin(Kind.FORCED_FAILOVER, DB2)).isInstanceOf(CommandResult.Done.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "orders"})
    void when_failover_is_paused_then_nothing_begins_automatically_until_the_pause_expires(String alias) {
        enableAutomaticFailover();
        m.done(new Pause(alias, null, 6, 1, ""));
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(Refused.class);
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB1)).isInstanceOf(Refused.class);
        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");

        m.done(new Pause(alias, null, 5, 1, ""));
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(CommandResult.Done.class);

        m.done(new Pause(alias, null, 9999, 6, ""));
        assertThat(promote(reparent().id(), "db2:3306"))
                .as("a running failover completes")
                .isTrue();
        assertThat(begin(Kind.MANUAL_FAILOVER, DB1)).isInstanceOf(CommandResult.Done.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"db1:3306", "db2:3306"})
    void when_a_server_is_in_maintenance_then_it_is_neither_replaced_nor_promoted_automatically(String server) {
        enableAutomaticFailover();
        m.done(new Pause("orders", HostPort.parse(server), 9999, 1, ""));
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(Refused.class);

        begin(Kind.AUTOMATIC_FAILOVER, DB1);
        assertThat(m.apply(promotion(reparent().id(), "db2:3306", true))).isInstanceOf(Refused.class);
        assertThat(promote(reparent().id(), "db1:3306"))
                .as("the same master again")
                .isTrue();

        begin(Kind.MANUAL_FAILOVER, DB2);
        assertThat(promote(reparent().id(), "db2:3306")).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "SWITCHOVER,         DEMOTING,   PROMOTING, db1:3306, false, false",
        "SWITCHOVER,         PROMOTING,  DONE,      db2:3306, false, true",
        "SWITCHOVER,         REPOINTING, DONE,      db2:3306, false, false",
        "MANUAL_FAILOVER,    DEMOTING,   DONE,      db1:3306, true,  true",
        "MANUAL_FAILOVER,    PROMOTING,  DONE,      db2:3306, false, true",
        "MANUAL_FAILOVER,    REPOINTING, DONE,      db2:3306, false, false",
        "FORCED_FAILOVER,    DEMOTING,   DONE,      db1:3306, true,  true",
        "FORCED_FAILOVER,    PROMOTING,  DONE,      db2:3306, false, true",
        "FORCED_FAILOVER,    REPOINTING, DONE,      db2:3306, false, false",
        "AUTOMATIC_FAILOVER, DEMOTING,   DONE,      db1:3306, true,  true",
        "AUTOMATIC_FAILOVER, PROMOTING,  DONE,      db2:3306, false, true",
        "AUTOMATIC_FAILOVER, REPOINTING, DONE,      db2:3306, false, false"
    })
    void when_the_operator_aborts_then_only_a_demoting_switchover_rolls_back(
            Kind kind, Phase phase, Phase after, String master, boolean isWithdrawn, boolean startsCooldown) {
        enableAutomaticFailover();
        runUntil(kind, phase);

        assertThat(abort()).isTrue();

        assertThat(reparent().phase()).isEqualTo(after);
        assertThat(reparent().to()).isEqualTo(cluster().master().address()).hasToString(master);
        assertThat(m.value("mysql/master/orders")).isEqualTo(master);
        assertThat(cluster().isWithdrawn()).isEqualTo(isWithdrawn);
        assertThat(cluster().restrictions().cooldownUntil() == 2000 + 3_600_000).isEqualTo(startsCooldown);
        assertThat(reparent().timeline()).endsWith(Step.of(2000, Step.Event.ABORTED_BY_CALLER, "bob"));
        assertThat(promote(reparent().id(), "db2:3306")).isFalse();
    }

    @Test
    void when_a_rollback_is_aborted_then_it_ends_and_a_third_abort_changes_nothing() {
        begin(false);
        abort();

        assertThat(abort()).isTrue();
        assertThat(cluster().isReparenting()).isFalse();
        assertThat(cluster().restrictions().cooldownUntil())
                .as("automatic failover is off")
                .isZero();
        assertThat(abort()).isFalse();
        assertThat(m.refused(new Command.AbortReparent(
                                "other", null, 1, cluster().policy().timing().cooldownAfterAbortMillis()))
                        .reason())
                .isEqualTo(Reason.UNKNOWN_CLUSTER);
    }

    @Test
    void when_a_failover_was_aborted_then_it_does_not_begin_again_until_the_operator_acknowledges() {
        enableAutomaticFailover();
        begin(Kind.AUTOMATIC_FAILOVER, DB2);
        abort();

        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(Refused.class);
        m.done(new Command.Acknowledge("orders", null));
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(CommandResult.Done.class);
    }

    @Test
    void when_a_reparent_advances_then_its_own_history_entry_has_the_timeline_without_repetitions() {
        runUntil(Kind.SWITCHOVER, Phase.REPOINTING);
        begin(Kind.SWITCHOVER, DB1);
        promote(reparent().id(), "db1:3306");
        List<MasterChange> earlier = history();
        begin(Kind.SWITCHOVER, DB2);
        advance(Phase.DEMOTING, new Step(1000, Step.Type.WRITES_STOPPED, ""));
        m.done(new PromoteMaster(
                reparent().id(),
                Machine.publish("orders", "db2:3306"),
                cluster().roles(),
                false,
                List.of(new Step(1100, Step.Type.CANDIDATE_CHOSEN, "")),
                cluster().policy().timing().cooldownAfterFailoverMillis(false, 0),
                null,
                null));
        advance(Phase.REPOINTING, new Step(1400, Step.Type.PROMOTED, ""));
        advance(Phase.REPOINTING, new Step(1400, Step.Type.PROMOTED, ""));
        advance(Phase.DONE, new Step(1500, Step.Type.COMPLETED, ""));

        assertThat(reparent().timeline())
                .extracting(step -> step.type().text())
                .containsExactly("started", "writes-stopped", "candidate-chosen", "published", "promoted", "completed");
        assertThat(history()).startsWith(earlier.get(0), earlier.get(1));
        assertThat(history().get(2).timeline()).isEqualTo(reparent().timeline());
        assertThat(Step.outageMillis(reparent().timeline())).contains(400L);
    }

    @Test
    void when_a_forced_failover_replaces_a_blocked_one_then_the_outage_counts_from_the_first() {
        begin(true);
        advance(Phase.DEMOTING, new Step(1000, Step.Type.WRITES_STOPPED, ""), new Step(1001, Step.Type.HOOK, ""));
        runUntil(Kind.FORCED_FAILOVER, Phase.PROMOTING);
        advance(Phase.REPOINTING, new Step(61_000, Step.Type.PROMOTED, ""));

        assertThat(Step.outageMillis(reparent().timeline())).contains(60_000L);
        assertThat(reparent().timeline()).extracting(Step::type).doesNotContain(Step.Type.HOOK);
    }

    @ParameterizedTest
    @EnumSource(names = {"BLOCKED", "REPOINTED"})
    void when_the_timeline_is_full_then_it_keeps_its_beginning_and_its_end(Step.Type frequent) {
        runUntil(Kind.MANUAL_FAILOVER, Phase.REPOINTING);
        IntStream.range(0, 150).forEach(i -> advance(Phase.REPOINTING, new Step(i, frequent, "step " + i)));
        abort();

        assertThat(reparent().timeline())
                .hasSize(Reparent.MAX_STEPS)
                .extracting(Step::text)
                .startsWith("why", "db2:3306 is published as the master")
                .endsWith("step 149", "aborted by bob");
    }

    @Test
    void when_the_timelines_are_long_then_the_oldest_entries_lose_theirs_and_the_snapshot_stays_small() {
        Step[] steps = IntStream.range(0, 90)
                .mapToObj(i -> new Step(i, Step.Type.BLOCKED, "x".repeat(5000)))
                .toArray(Step[]::new);
        for (int i = 0; i < 30; i++) {
            HostPort next = i % 2 == 0 ? DB2 : DB1;
            begin(Kind.SWITCHOVER, next);
            promote(reparent().id(), next.toString());
            advance(Phase.REPOINTING, steps);
            m.machine.digest(); // caches the hashes of entries that will lose their timelines
        }

        assertThat(history()).hasSize(30);
        assertThat(history().get(0).timeline()).isEmpty();
        assertThat(history().get(29).timeline()).hasSize(92);
        assertThat(m.machine.snapshot().length).isLessThan(MasterHistory.MAX_TIMELINE_CHARS + 150_000);
        Machine other = new Machine();
        other.machine.restore(m.machine.snapshot());
        assertThat(other.machine.state().history().all()).isEqualTo(history());
        assertThat(other.machine.digest()).isEqualTo(m.machine.digest());
    }

    @Test
    void when_only_the_history_differs_then_so_does_the_digest() {
        runUntil(Kind.MANUAL_FAILOVER, Phase.REPOINTING);
        ReplicatedState state = m.machine.state();
        long before = Snapshot.hash("group", state);

        state.history().add(history().get(0).with(List.of()));
        state.history().flush(_ -> false);

        assertThat(Snapshot.hash("group", state)).isNotEqualTo(before);
    }

    @Test
    void when_a_reparent_has_begun_since_a_decision_of_the_reconciler_then_that_decision_changes_nothing() {
        enableAutomaticFailover();
        RoleState alone = cluster().roles().with(Protection.COMMITTING_ALONE);

        begin(true);

        assertThat(setRoles(alone)).isFalse();
        assertThat(cluster().roles().isProtected()).isTrue();
    }

    @Test
    void when_the_role_state_has_changed_since_a_promotion_was_decided_then_nothing_is_published() {
        begin(true);
        PromoteMaster outdated = promotion(reparent().id(), "db2:3306", false);
        setRoles(cluster().roles().with(DB2, its -> its.withRunId("run")));

        assertThat(m.done(outdated).changed()).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = "PROTECTED", mode = EnumSource.Mode.EXCLUDE)
    void when_a_cluster_is_not_protected_then_a_replica_is_promoted_automatically_only_beside_the_returned_master(
            Protection protection) {
        enableAutomaticFailover();
        setRoles(cluster().roles().with(protection));
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(Refused.class);
        begin(Kind.AUTOMATIC_FAILOVER, DB1);

        assertThat(m.apply(promotion(reparent().id(), "db2:3306", false))).isInstanceOf(Refused.class);
        assertThat(m.done(promotion(reparent().id(), "db2:3306", true)).changed())
                .isTrue();
    }

    @Test
    void when_the_level_rises_then_a_publication_displaces_the_master_and_a_promotion_records_its_outcome() {
        enableAutomaticFailover();
        m.done(Machine.publish("orders", "db2:3306"));
        assertThat(cluster().roles().all(ServerState::isDisplaced)).isEmpty();
        m.done(new Command.RaiseLevel(Displacement.LEVEL));

        m.done(Machine.publish("orders", "db1:3306"));
        assertThat(cluster().roles().of(DB2).displacement()).isEqualTo(Displacement.DUE);
        setRoles(cluster().roles().with(DB2, its -> its.withDisplacement(Displacement.FENCED)));
        m.done(Machine.publish("orders", "db2:3306"));
        assertThat(cluster().roles().of(DB2).displacement()).isEqualTo(Displacement.FENCED);
        m.done(Machine.publish("orders", "db1:3306"));
        assertThat(cluster().roles().all(ServerState::isDisplaced)).containsExactly(DB2);

        begin(true);
        LossOutcome lost = new LossOutcome.Lost(7);
        m.done(new PromoteMaster(
                reparent().id(),
                Machine.publish("orders", "db2:3306"),
                cluster().roles(),
                false,
                List.of(),
                0,
                null,
                lost));
        advance(Phase.REPOINTING, new Step(1400, Step.Type.PROMOTED, ""));
        assertThat(history().get(history().size() - 1).outcome()).isEqualTo(lost);
    }

    @Test
    void when_a_member_is_removed_or_another_master_is_published_then_the_cluster_is_not_protected() {
        enableAutomaticFailover();
        FailoverPolicy policy = cluster().policy();
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB3)).withPolicy(policy)));
        assertThat(cluster().roles().isProtected()).isFalse();
        assertThat(cluster().roles().semiSyncSet()).isEmpty();

        setRoles(cluster().roles().with(Protection.PROTECTED));
        m.done(Machine.publish("orders", "db3:3306"));
        assertThat(cluster().roles().isProtected()).isFalse();
    }

    @Test
    void when_a_rejoin_names_another_master_or_no_replica_then_it_is_refused() {
        Stream.of(
                        new Command.Rejoin("orders", DB2, DB3),
                        new Command.Rejoin("orders", DB1, DB1),
                        new Command.Rejoin("orders", DB3, DB1))
                .forEach(command -> assertThat(m.refused(command).reason()).isEqualTo(Reason.CONCURRENT_CHANGE));

        m.done(new Command.Rejoin("orders", DB2, DB1));

        assertThat(cluster().roles().all(ServerState::mustRejoin)).containsExactly(DB2);
    }

    @Test
    void when_the_timeline_drops_steps_then_the_failover_still_needs_its_hook() {
        Reparent failover = reparent(Kind.MANUAL_FAILOVER).with(Reparent.Fact.NEEDS_PRE_FAILOVER);
        m.done(new BeginReparent("orders", cluster().revision().value(), failover, 5));

        IntStream.range(0, 150).forEach(i -> advance(Phase.DEMOTING, new Step(i, Step.Type.HOOK, "failure " + i)));

        assertThat(reparent().has(Reparent.Fact.NEEDS_PRE_FAILOVER)).isTrue();
    }

    @Test
    void when_a_group_is_restored_then_no_reparent_runs_and_automatic_failover_is_paused_until_resume() {
        enableAutomaticFailover();
        runUntil(Kind.MANUAL_FAILOVER, Phase.PROMOTING);

        m.machine.restore(m.machine.snapshotOfNextEpoch(7, 0, Machine.RESTORE_ADMIN, List.of()));

        assertThat(reparent()).isNull();
        assertThat(cluster().roles())
                .isEqualTo(
                        RoleState.NONE.with(DB1, its -> its.inSemiSyncSet(true).withVerified(false)));
        m.done(new Pause("", null, 60_000, 1, ""));
        assertThat(m.machine.state().pausedUntil())
                .as("another pause does not replace it")
                .isEqualTo(ReplicatedState.INDEFINITELY);
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(Refused.class);
        m.done(new Pause("", null, 0, 1, ""));
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB2)).isInstanceOf(CommandResult.Done.class);
    }

    @Test
    void when_a_restored_group_has_no_automatic_failover_then_it_is_not_paused() {
        m.machine.restore(m.machine.snapshotOfNextEpoch(7, 0, Machine.RESTORE_ADMIN, List.of()));

        assertThat(m.machine.state().pausedUntil()).isZero();
    }

    @Test
    void when_a_switchover_runs_then_the_new_master_is_published_at_its_promotion() {
        begin(false);
        assertThat(cluster().master().address()).isEqualTo(DB1);
        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");
        long id = reparent().id();

        assertThat(promote(id + 1, "db2:3306")).as("another reparent").isFalse();
        assertThat(promote(id, "db2:3306")).isTrue();

        assertThat(m.value("mysql/master/orders")).isEqualTo("db2:3306");
        assertThat(reparent().phase()).isEqualTo(Phase.PROMOTING);
        assertThat(m.machine.state().history().all())
                .singleElement()
                .extracting(MasterChange::by)
                .isEqualTo("alice");
        assertThat(promote(id, "db1:3306")).as("named already").isFalse();
        advance(Phase.REPOINTING);
        advance(Phase.DONE);
        assertThat(reparent().phase()).isEqualTo(Phase.DONE);
        assertThat(cluster().roles().all(ServerState::mustRejoin)).containsExactly(DB1);
        assertThat(cluster().needsReconciling()).isTrue();
    }

    @Test
    void when_a_switchover_is_aborted_then_the_old_master_may_be_made_writable_and_nothing_is_published() {
        begin(false);
        long revision = cluster().revision().value();

        assertThat(promote(reparent().id(), "db1:3306")).isTrue();

        assertThat(cluster().revision().value()).isEqualTo(revision);
        assertThat(reparent().to()).isEqualTo(DB1);
        assertThat(reparent().reason()).isEqualTo("because");
    }

    @Test
    void when_a_failover_begins_then_the_master_is_withdrawn_with_a_new_revision_and_the_same_keys() {
        WriteSet before = m.machine.state().desired().get(cluster().head()).orElseThrow();

        begin(true);

        assertThat(cluster().isWithdrawn()).isTrue();
        assertThat(cluster().revision()).isGreaterThan(before.revision());
        assertThat(m.machine.state().desired().get(cluster().head()))
                .contains(before.withRevision(cluster().revision()));
        assertThat(promote(reparent().id(), "db1:3306")).as("it is back").isTrue();
        assertThat(cluster().isWithdrawn()).isFalse();
    }

    @Test
    void when_a_master_is_withdrawn_then_that_outlasts_a_submit_and_a_snapshot_but_not_a_publication() {
        begin(true);

        m.done(new Command.SubmitMasters(
                Machine.PREFIX,
                List.of(new Command.AliasedMaster("orders", cluster().master())),
                6));
        m.machine.restore(m.machine.snapshot());
        assertThat(cluster().isWithdrawn()).isTrue();

        m.done(Machine.publish("orders", "db1:3306"));
        assertThat(cluster().isWithdrawn()).isFalse();
    }

    @Test
    void when_a_cluster_is_no_longer_monitored_then_its_withdrawn_master_is_published_again() {
        begin(true);

        m.done(m.configure("orders", null));

        assertThat(cluster().isWithdrawn()).isFalse();
    }

    @Test
    void when_a_failover_blanks_the_keys_then_a_second_failover_leaves_them_blank_until_the_promotion() {
        m.done(new BeginReparent(
                "orders", cluster().revision().value(), reparent(Kind.MANUAL_FAILOVER), 5, null, true));
        begin(true);
        assertThat(m.value("mysql/master/orders")).isEmpty();

        assertThat(promote(reparent().id(), "db1:3306")).as("it is back").isTrue();

        assertThat(m.value("mysql/master/orders")).isEqualTo("db1:3306");
    }

    @Test
    void when_a_switchover_is_demoting_then_no_command_can_leave_the_old_master_read_only() {
        begin(false);
        long revision = cluster().revision().value();
        Stream.of(
                        Machine.publish("orders", "db3:3306"),
                        m.configure("orders", null),
                        new Command.SetAlias("orders", "shop", Machine.PREFIX, 1),
                        Machine.remove("orders"),
                        new Command.DeleteCluster("orders"))
                .forEach(command -> assertThat(m.refused(command).reason()).isEqualTo(Reason.UNEXPECTED_MASTER));
        assertThat(((Refused) begin(false)).reason()).isEqualTo(Reason.UNEXPECTED_MASTER);
        assertThat(m.done(new Command.SetDetectedMaster(Machine.publish("orders", "db2:3306"), revision))
                        .changed())
                .isFalse();
        assertThat(m.done(new Command.WithdrawMaster("orders", revision, 1, true))
                        .changed())
                .isFalse();
    }

    @Test
    void when_an_operator_publishes_a_master_during_a_failover_then_the_failover_ends() {
        begin(true);
        long id = reparent().id();

        m.done(Machine.publish("orders", "db3:3306"));

        assertThat(reparent()).isNull();
        assertThat(promote(id, "db2:3306")).isFalse();
        assertThat(m.value("mysql/master/orders")).isEqualTo("db3:3306");
    }

    @Test
    void when_the_cluster_has_changed_since_the_decision_then_no_reparent_begins() {
        Reparent reparent = reparent(Kind.SWITCHOVER);
        long before = cluster().revision().value();
        m.done(Machine.publish("orders", "db2:3306"));

        assertThat(m.refused(new BeginReparent("orders", before, reparent, 5)).reason())
                .isEqualTo(Reason.CONCURRENT_CHANGE);
    }

    private void setCooldown(long millis) {
        FailoverPolicy policy = FailoverPolicy.asynchronous(5_000, List.of())
                .withTiming(new FailoverPolicy.Timing(1_400, 3_000, millis));
        m.done(m.configure("orders", cluster().settings().orElseThrow().withPolicy(policy)));
    }

    /** The second failover is decided at 5, by a clock that is behind that of the first. */
    @ParameterizedTest
    @CsvSource({"0, 0", "60000, 61234"})
    void when_a_cooldown_is_configured_then_it_restricts_the_next_automatic_failover(long millis, long until) {
        setCooldown(millis);
        runUntil(Kind.AUTOMATIC_FAILOVER, Phase.REPOINTING);
        setCooldown(1);

        assertThat(cluster().restrictions().cooldownUntil()).isEqualTo(until);
        assertThat(begin(Kind.AUTOMATIC_FAILOVER, DB1) instanceof CommandResult.Done)
                .isEqualTo(millis == 0);
    }

    @ParameterizedTest
    @CsvSource({"0, 3602000", "7200000, 7202000"})
    void when_a_failover_is_aborted_then_the_cooldown_is_at_least_an_hour(long millis, long until) {
        setCooldown(millis);
        runUntil(Kind.AUTOMATIC_FAILOVER, Phase.DEMOTING);
        abort();
        assertThat(cluster().restrictions().cooldownUntil()).isEqualTo(until);
    }

    @Test
    void when_a_failover_is_automatic_then_only_an_acknowledgement_ends_its_cooldown() {
        ClusterSettings manual = cluster().settings().orElseThrow();
        ClusterSettings automatic =
                manual.withPolicy(FailoverPolicy.lossless(new FailoverPolicy.AckWait(1, 9), List.of()));
        enableAutomaticFailover();
        m.done(new BeginReparent("orders", cluster().revision().value(), reparent(Kind.AUTOMATIC_FAILOVER), 5));
        promote(reparent().id(), "db1:3306");
        assertThat(cluster().restrictions().cooldownUntil())
                .as("the same master again")
                .isZero();
        advance(Phase.REPOINTING);
        advance(Phase.DONE);

        m.done(new BeginReparent("orders", cluster().revision().value(), reparent(Kind.AUTOMATIC_FAILOVER), 5));
        promote(reparent().id(), "db2:3306");

        m.done(m.configure("orders", manual));
        m.done(m.configure("orders", null));
        m.done(m.configure("orders", automatic));
        m.done(new Command.Acknowledge("orders", DB1));
        assertThat(cluster().restrictions().cooldownUntil()).isEqualTo(1234 + 3_600_000);

        m.done(new Command.Acknowledge("orders", null));
        assertThat(cluster().restrictions().cooldownUntil()).isZero();
        assertThat(cluster().policy()).isEqualTo(automatic.policy());
    }

    @Test
    void when_the_master_changes_in_any_way_then_the_history_records_it_and_a_snapshot_is_requested() {
        m.done(Machine.publish("orders", "db2:3306"));
        m.done(new Command.SetDetectedMaster(
                Machine.publish("orders", "db1:3306"), cluster().revision().value()));
        begin(false);
        promote(reparent().id(), "db2:3306");
        begin(true);
        promote(reparent().id(), "db1:3306");

        List<MasterChange> history = m.machine.state().history().all();
        assertThat(history)
                .extracting(change -> change.kind().text())
                .containsExactly("published", "detected", "switchover", "failover");
        assertThat(m.masterChanges.stream().map(Machine::revision))
                .containsExactlyElementsOf(
                        history.stream().map(MasterChange::revision).toList());
    }

    @Test
    void when_a_new_master_dies_before_the_replicas_are_repointed_then_the_next_reparent_knows_the_old_one() {
        begin(false);
        promote(reparent().id(), "db2:3306");

        m.done(new BeginReparent("orders", cluster().revision().value(), reparent(Kind.MANUAL_FAILOVER), 5));

        assertThat(reparent().earlierMasters()).containsExactly(DB1);
        long id = reparent().id();
        assertThat(((CommandResult.Done) begin(true)).changed())
                .as("an operator starts it again")
                .isTrue();
        assertThat(reparent().id()).isGreaterThan(id);
    }

    @Test
    void when_a_server_is_in_maintenance_then_only_its_own_pause_changes_and_expired_ones_are_dropped() {
        m.done(new Pause("orders", DB1, 100, 10, ""));
        m.done(new Pause("orders", DB2, 300, 10, ""));
        m.done(new Pause("orders", null, 200, 10, ""));
        assertThat(cluster().restrictions().pausedUntil(DB1)).isEqualTo(100);
        assertThat(cluster().restrictions().pausedUntil(DB2)).isEqualTo(300);
        assertThat(cluster().restrictions().pausedUntil(null)).isEqualTo(200);
        m.done(new Pause("orders", DB2, 0, 150, ""));
        assertThat(cluster().restrictions().pauses())
                .containsExactly(new FailoverRestrictions.Pause(null, 200, "", ""));
        assertThat(m.refused(new Pause("other", null, 200, 10, "")).reason()).isEqualTo(Reason.UNKNOWN_CLUSTER);
    }

    @Test
    void when_all_failovers_are_paused_then_that_ends_with_a_time_in_the_past() {
        m.done(new Pause("", null, 100, 10, ""));
        assertThat(m.machine.state().pausedUntil()).isEqualTo(100);
        m.done(new Pause("", null, 0, 20, ""));
        assertThat(m.machine.state().pausedUntil()).isZero();
    }

    @Test
    void when_servers_are_preferred_then_that_stays_after_a_failover() {
        Placement placement = new Placement(Map.of(DB1, "dc1", DB2, "dc1"), List.of(DB2, DB1), true);
        m.done(m.configure(
                "orders",
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2), FailoverPolicy.NONE, placement)));
        m.done(new Pause("orders", DB1, 100, 10, ""));
        m.done(Machine.publish("orders", "db2:3306"));
        assertThat(cluster().monitoring().orElseThrow().placement()).isEqualTo(placement);
        assertThat(cluster().restrictions().pausedUntil(DB1)).isEqualTo(100);
        m.done(m.configure("orders", null));
        assertThat(cluster().restrictions()).isEqualTo(FailoverRestrictions.NONE);
    }

    @Test
    void when_a_hook_may_veto_a_failover_then_the_master_is_withdrawn_only_by_a_later_command() {
        Reparent failover = reparent(Kind.MANUAL_FAILOVER).with(Reparent.Fact.NEEDS_PRE_FAILOVER);
        m.done(new BeginReparent("orders", cluster().revision().value(), failover, 5));
        assertThat(cluster().isWithdrawn()).isFalse();

        m.done(new Command.WithdrawMaster("orders", cluster().revision().value(), 6, false));

        assertThat(cluster().isWithdrawn()).isTrue();
        assertThat(cluster().isDemoting()).isTrue();
    }

    @Test
    void when_the_published_master_is_not_monitored_then_not_even_a_forced_failover_begins() {
        m.done(Machine.publish("orders", "db3:3306"));

        assertThat(begin(Kind.FORCED_FAILOVER, DB2)).isInstanceOf(Refused.class);
    }

    // ---- the failover limit

    /**
     * Adds an asynchronous cluster if necessary. Returns whether its failover has begun, with a limit of two in 100 ms.
     */
    private boolean beginLossy(String alias, long time) {
        if (m.machine.state().clusters().get(alias).isEmpty()) {
            m.register(alias, "db1:3306");
            m.done(m.configure(
                    alias,
                    new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2))
                            .withPolicy(FailoverPolicy.asynchronous(5_000, List.of()))));
        }
        long revision =
                m.machine.state().clusters().get(alias).orElseThrow().revision().value();
        Reparent failover = reparent(Kind.AUTOMATIC_FAILOVER).with(Reparent.Fact.NEEDS_PRE_FAILOVER);
        return m.apply(new BeginReparent(alias, revision, failover, time, new FailoverLimit(2, 100), false))
                instanceof CommandResult.Done;
    }

    @Test
    void when_the_limit_is_reached_then_a_failover_waits_until_the_oldest_leaves_the_period_also_after_a_snapshot() {
        assertThat(List.of(beginLossy("a", 0), beginLossy("b", 50))).containsOnly(true);
        m.machine.restore(m.machine.snapshot());

        assertThat(List.of(beginLossy("c", 99), beginLossy("c", 100), beginLossy("d", 149)))
                .containsExactly(false, true, false);
    }

    @Test
    void when_failovers_are_released_then_all_of_them_begin_and_no_other() {
        beginLossy("a", 0);
        beginLossy("b", 0);

        m.done(new Command.ReleaseFailovers(List.of("c", "d", "e"), 1));
        m.machine.restore(m.machine.snapshot());

        assertThat(List.of("c", "d", "f", "e"))
                .filteredOn(alias -> beginLossy(alias, 2))
                .containsExactly("c", "d", "e");
    }

    @Test
    void when_all_clusters_are_paused_then_only_the_failovers_that_are_under_way_continue() {
        beginLossy("a", 0);
        beginLossy("b", 0);
        long id = m.machine.state().lastIndex();
        m.done(new AdvanceReparent("b", id, Phase.DEMOTING, Reparent.Progress.of(Reparent.Fact.UNDER_WAY), List.of()));

        m.done(new Command.Pause("", null, 1_000, 1, ""));

        assertThat(m.machine.state().clusters().all())
                .filteredOn(RegisteredCluster::isReparenting)
                .extracting(RegisteredCluster::alias)
                .containsExactly("b");
    }

    @Test
    void when_a_loss_is_recorded_then_its_history_entry_keeps_it_through_later_steps_and_a_snapshot() {
        runUntil(Kind.MANUAL_FAILOVER, Phase.REPOINTING);
        MeasuredLoss loss = new MeasuredLoss("0-1:8-9", 2, true, LossFinding.UNKNOWN, "", 0, 0);

        m.done(new Command.RecordLoss("orders", cluster().revision().value(), loss));
        advance(Phase.DONE);
        m.machine.restore(m.machine.snapshot());

        assertThat(m.machine.state().history().all())
                .extracting(MasterChange::loss)
                .containsExactly(loss);
    }

    @Test
    void when_a_proof_is_refuted_then_only_an_acknowledgement_of_the_cluster_ends_the_unreviewed_loss() {
        runUntil(Kind.MANUAL_FAILOVER, Phase.REPOINTING);
        HostPort old = cluster().reparentOrNull().from();
        m.done(new Command.SetRoleState(
                "orders",
                cluster().revision().value(),
                cluster().roles().with(old, its -> its.rejoining().with(new ServerState.NoLossProof.Refuted(false)))));

        m.done(new Command.AbortReparent("orders", null, 1, 0));
        m.done(new Command.Acknowledge("orders", old));
        assertThat(cluster().roles().restored().of(old).hasUnreviewedLoss()).isTrue();

        m.done(new Command.Acknowledge("orders", null));
        assertThat(cluster().roles().of(old).noLossProof()).isEqualTo(new ServerState.NoLossProof.Refuted(true));
    }
}
