package io.heliograph.failover.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Master;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ReplicationError;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.detect.PromotionDetector.Detection;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.model.Sample;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How a condition, the readiness and a running reparent make a list of conditions. */
class ConditionsTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");
    private static final FailoverPolicy AUTOMATIC = FailoverPolicy.asynchronous(5_000, List.of());
    private static final Blocker FIRST =
            new Blocker(Blocker.Kind.PAUSED, null, "first cause", Advice.endPause("orders"));
    private static final Readiness BLOCKED =
            new Readiness.Blocked(List.of(FIRST, new Blocker(Blocker.Kind.COOLDOWN, "second cause")));
    private static final Readiness READY = new Readiness.Ready(DB2, "", List.of(DB2), 0L, List.of());
    private static final ClusterView VIEW = ClusterView.of(ClusterView.Basis.MAJORITY, List.of(), Map.of());

    private static RegisteredCluster cluster(HostPort master, FailoverPolicy policy, @Nullable Reparent running) {
        return new RegisteredCluster(
                "orders",
                DB1,
                "mysql/master",
                new Master(master, "", ""),
                Revision.NONE,
                0,
                new Monitoring(Monitoring.Kind.MYSQL, List.of(DB1, DB2), List.of()),
                policy,
                running,
                FailoverRestrictions.NONE,
                false,
                Tenure.NONE);
    }

    private static ClusterStatus status(Condition condition, FailoverPolicy policy, Readiness readiness) {
        RegisteredCluster cluster = cluster(DB1, policy, null);
        return status(cluster, Diagnosis.of(cluster, Detection.keep(condition), VIEW, Diagnosis.NONE, 0), readiness, 0);
    }

    private static ClusterStatus status(
            RegisteredCluster cluster, Diagnosis diagnosis, Readiness readiness, int seconds) {
        return new Conditions(
                        cluster,
                        diagnosis,
                        readiness,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        server -> true,
                        Duration.ofSeconds(seconds),
                        false,
                        false)
                .status(ClusterStatus.INITIAL, Instant.EPOCH, condition -> condition);
    }

    private static ClusterStatus running(Reparent.Kind kind, @Nullable Blocker waitingFor, int seconds) {
        Reparent reparent = Reparent.of(kind, DB1, DB2, Reparent.Baseline.NONE, "");
        RegisteredCluster cluster = cluster(
                DB1,
                AUTOMATIC,
                waitingFor == null
                        ? reparent
                        : reparent.with(new Reparent.Progress(Set.of(), null, waitingFor.toWait())));
        return status(cluster, Diagnosis.running(cluster), BLOCKED, seconds);
    }

    private static void assertShowsFirstBlocker(ClusterStatus status, Condition condition) {
        assertThat(status.condition()).isEqualTo(condition);
        assertThat(status.message()).endsWith(FIRST.message());
        // the failover of this asynchronous cluster can lose writes
        Remedy remedy = status.worst().remedy();
        assertThat(condition == Condition.DEAD_MASTER ? remedy.lastResort().command() : remedy.command())
                .isEqualTo(FIRST.remedy().command());
    }

    @ParameterizedTest
    @EnumSource(names = {"DEAD_REPLICA", "REPLICATION_STOPPED"})
    void when_a_cluster_is_paused_and_in_cooldown_then_both_follow_their_cause(Condition condition) {
        ClusterStatus status = status(condition, AUTOMATIC, BLOCKED);

        assertThat(status.conditions())
                .extracting(ActiveCondition::kind)
                .containsExactly(condition, Condition.FAILOVER_UNAVAILABLE, Condition.FAILOVER_UNAVAILABLE);
        assertThat(status.conditions().get(1).remedy().command())
                .isEqualTo(FIRST.remedy().command());
        assertThat(status(condition, AUTOMATIC, READY).conditions()).hasSize(1);
        assertThat(status(condition, FailoverPolicy.NONE, BLOCKED).conditions()).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"SPLIT_BRAIN", "ERRANT_TRANSACTIONS", "MASTER_READ_ONLY", "DEAD_MASTER", "NO_QUORUM"})
    void when_data_or_writes_are_at_risk_then_a_blocker_does_not_hide_that(Condition condition) {
        assertThat(status(condition, AUTOMATIC, BLOCKED).condition()).isEqualTo(condition);
    }

    @Test
    void when_the_master_is_dead_then_the_readiness_says_what_happens() {
        assertThat(status(Condition.DEAD_MASTER, AUTOMATIC, BLOCKED).conditions())
                .singleElement()
                .satisfies(held -> {
                    assertThat(held.facts()).endsWith("first cause", "second cause");
                    assertThat(held.remedy()).isEqualTo(Advice.start(DB1).or(Advice.failover("orders")));
                });
        assertThat(status(Condition.DEAD_MASTER, AUTOMATIC, READY).message()).contains("failover to db2:3306");
        assertThat(status(Condition.DEAD_MASTER, FailoverPolicy.NONE, BLOCKED)
                        .worst()
                        .remedy()
                        .lastResort()
                        .command())
                .isEqualTo("heliograph failover orders");
    }

    @Test
    void when_a_fault_also_blocks_a_paused_failover_then_the_advice_is_about_that_fault() {
        Blocker fault = new Blocker(Blocker.Kind.DEAD_REPLICA, DB2, "fault", Advice.start(DB2));

        ClusterStatus status = status(Condition.DEAD_MASTER, AUTOMATIC, new Readiness.Blocked(List.of(FIRST, fault)));

        assertThat(status.conditions()).hasSize(1);
        assertThat(status.worst().facts()).endsWith(fault.message(), FIRST.message());
        assertThat(status.worst().remedy()).isEqualTo(fault.remedy());
    }

    @Test
    void when_the_pause_of_a_restore_holds_a_failover_then_none_is_offered_and_resuming_is_the_last_resort() {
        RegisteredCluster cluster = cluster(DB1, AUTOMATIC, null);
        Diagnosis dead = Diagnosis.of(cluster, Detection.keep(Condition.DEAD_MASTER), VIEW, Diagnosis.NONE, 0);
        Readiness paused = new Readiness.Blocked(
                List.of(new Blocker(Blocker.Kind.PAUSED, null, "restored", Advice.RESUME_AFTER_RESTORE)));

        Remedy remedy = new Conditions(
                        cluster,
                        dead,
                        paused,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        server -> true,
                        Duration.ZERO,
                        true,
                        false)
                .status(ClusterStatus.INITIAL, Instant.EPOCH, condition -> condition)
                .worst()
                .remedy();

        assertThat(remedy.withoutLastResort()).isEqualTo(Advice.start(DB1));
        assertThat(remedy.lastResort().command()).isEqualTo("heliograph resume");
    }

    @Test
    void when_a_dead_master_has_just_been_replaced_then_no_failover_of_its_successor_is_announced() {
        Diagnosis old = Diagnosis.of(cluster(DB1, AUTOMATIC, null), Condition.DEAD_MASTER);
        assertThat(status(cluster(DB2, AUTOMATIC, null), old, READY, 0).message())
                .doesNotContain("starting");
    }

    @Test
    void when_a_reparent_waits_then_its_blocker_is_shown_and_a_failover_is_critical() {
        assertShowsFirstBlocker(running(Reparent.Kind.MANUAL_FAILOVER, FIRST, 0), Condition.DEAD_MASTER);
        assertShowsFirstBlocker(running(Reparent.Kind.SWITCHOVER, FIRST, 0), Condition.OPERATION_RUNNING);
    }

    @Test
    void when_a_failover_names_no_blocker_then_it_is_critical_only_after_fifteen_seconds() {
        assertThat(running(Reparent.Kind.AUTOMATIC_FAILOVER, null, 15).condition())
                .isEqualTo(Condition.OPERATION_RUNNING);
        assertThat(running(Reparent.Kind.AUTOMATIC_FAILOVER, null, 16).condition())
                .isEqualTo(Condition.DEAD_MASTER);
    }

    @Test
    void when_the_blocker_names_automatic_failover_then_the_message_does_not_repeat_that() {
        Blocker cooldown = new Blocker(Blocker.Kind.COOLDOWN, "automatic failover is in cooldown");
        assertThat(status(Condition.NONE, AUTOMATIC, new Readiness.Blocked(List.of(cooldown)))
                        .message())
                .isEqualTo(cooldown.message());
    }

    @Test
    void when_a_server_is_in_transition_then_its_errant_transactions_are_shown_only_with_a_recorded_verdict() {
        RegisteredCluster cluster = cluster(
                DB1,
                AUTOMATIC,
                Reparent.of(Reparent.Kind.SWITCHOVER, DB2, DB1, Reparent.Baseline.NONE, "")
                        .in(Reparent.Phase.REPOINTING));
        ActiveCondition errant = new ActiveCondition(Condition.ERRANT_TRANSACTIONS, DB2, "", Remedy.NONE);
        Diagnosis diagnosis = new Diagnosis(
                Detection.keep(Condition.NONE), DB1, null, List.of(errant), Set.of(DB1, DB2), false, false);
        RegisteredCluster diverged = cluster.withRoles(cluster.roles()
                .with(DB2, its -> its.with(new Verdict.Diverged(Verdict.Cause.ERRANT_TRANSACTIONS, "a:1"))));

        assertThat(status(cluster, diagnosis, READY, 0).conditions())
                .extracting(ActiveCondition::kind)
                .containsExactly(Condition.OPERATION_RUNNING);
        assertThat(status(diverged, diagnosis, READY, 0).condition()).isEqualTo(Condition.ERRANT_TRANSACTIONS);
    }

    @Test
    void when_a_restarted_mariadb_receiver_is_still_preparing_then_its_transition_lasts() {
        RegisteredCluster idle = cluster(DB1, AUTOMATIC, null);
        RegisteredCluster restarting = idle.withRoles(idle.roles().with(DB2, its -> its.withStartsReceiver(true)));
        Moment now = new Moment(0);
        Transitions transitions = new Transitions();
        transitions.update(idle, restarting, now);
        transitions.update(restarting, idle, now);
        // it reports a position in the binary log, but does not receive yet
        ServerStatus preparing = new ServerStatus(
                "0-2",
                "",
                0,
                0,
                GtidSet.NONE,
                GtidSet.NONE,
                "bin.0000014",
                -1,
                false,
                List.of(ServerStatus.Source.of("", "db1", 3306, false)),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                null,
                Map.of());
        Map<HostPort, ProbeResult> report =
                Map.of(DB2, ProbeResult.reachable(false, DB1, false).withStatus(preparing));
        ClusterView view = ClusterView.of(ClusterView.Basis.MAJORITY, idle.servers(), report);

        Diagnosis diagnosis =
                transitions.addTo(Diagnosis.of(idle, Condition.NONE), new Sample<>(view, now, now), List.of(report));

        assertThat(diagnosis.inTransition()).containsExactly(DB2);
    }

    @ParameterizedTest
    @CsvSource({"2003, false, true", "2003, true, false", "13114, false, false"})
    void when_a_repointed_receiver_shows_an_error_then_only_one_from_before_its_start_is_no_fault(
            int error, boolean isStarted, boolean isInTransition) {
        Reparent failover = Reparent.of(Reparent.Kind.AUTOMATIC_FAILOVER, DB2, DB1, Reparent.Baseline.NONE, "");
        RegisteredCluster promoting = cluster(DB1, AUTOMATIC, failover.in(Reparent.Phase.PROMOTING));
        Moment now = new Moment(0);
        Transitions transitions = new Transitions();
        transitions.update(cluster(DB2, AUTOMATIC, failover), promoting, now);
        ReplicationError cause = new ReplicationError(error, false, null);
        ServerStatus.Source source = new ServerStatus.Source(
                "", "db1", 3306, false, isStarted, false, -1, GtidSet.NONE, "failed", cause, false);
        Map<HostPort, ProbeResult> report = Map.of(
                DB2,
                ProbeResult.reachable(false, DB1, false).withStatus(ServerStatus.UNKNOWN.with(false, List.of(source))));
        ClusterView view = ClusterView.of(ClusterView.Basis.MAJORITY, promoting.servers(), report);

        Diagnosis diagnosis = transitions.addTo(
                Diagnosis.of(promoting, Condition.NONE), new Sample<>(view, now, now), List.of(report));

        assertThat(diagnosis.inTransition().contains(DB2)).isEqualTo(isInTransition);
    }

    @ParameterizedTest
    @CsvSource({"9000, OPERATION_RUNNING", "1000, MASTER_READ_ONLY"})
    void when_an_overloaded_node_sees_a_read_only_master_then_only_a_probe_from_after_the_promotion_blames_it(
            long ageMillis, Condition expected) {
        Reparent failover = Reparent.of(Reparent.Kind.AUTOMATIC_FAILOVER, DB2, DB1, Reparent.Baseline.NONE, "");
        RegisteredCluster promoting = cluster(DB1, AUTOMATIC, failover.in(Reparent.Phase.PROMOTING));
        RegisteredCluster done = cluster(DB1, AUTOMATIC, failover.in(Reparent.Phase.DONE));
        Transitions transitions = new Transitions();
        transitions.update(cluster(DB2, AUTOMATIC, failover), promoting, new Moment(0));
        transitions.update(promoting, done, new Moment(0).plus(Duration.ofSeconds(3)));
        Moment now = new Moment(0).plus(Duration.ofSeconds(11));
        Map<HostPort, ProbeResult> report =
                Map.of(DB1, ProbeResult.reachable(false, null, false).withAge(ageMillis));
        ClusterView view = ClusterView.of(ClusterView.Basis.MAJORITY, done.servers(), report);

        Diagnosis diagnosis = transitions.addTo(
                Diagnosis.of(done, Condition.MASTER_READ_ONLY), new Sample<>(view, now, now), List.of(report));

        assertThat(status(done, diagnosis, READY, 0).condition()).isEqualTo(expected);
    }

    @Test
    void when_a_switchover_is_blocked_after_the_demotion_then_that_is_critical() {
        RegisteredCluster cluster = cluster(
                DB1,
                AUTOMATIC,
                Reparent.of(Reparent.Kind.SWITCHOVER, DB1, DB2, Reparent.Baseline.NONE, "")
                        .with(List.of(new Step(1, Step.Type.WRITES_STOPPED, "")))
                        .with(new Reparent.Progress(Set.of(), null, FIRST.toWait())));

        assertThat(status(cluster, Diagnosis.running(cluster), BLOCKED, 0)
                        .worst()
                        .severity())
                .isEqualTo(Condition.Severity.CRITICAL);
    }

    @Test
    void when_only_the_readiness_knows_of_a_new_switchover_then_no_fault_is_shown() {
        Readiness newer = new Readiness.Blocked(List.of(new Blocker(Blocker.Kind.OPERATION_RUNNING, "running")));

        assertThat(status(Condition.NONE, AUTOMATIC, newer).conditions()).isEmpty();
    }
}
