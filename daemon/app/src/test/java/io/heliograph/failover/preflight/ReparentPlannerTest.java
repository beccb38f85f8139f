package io.heliograph.failover.preflight;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.TimelineText;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.Blocker.Kind;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Readiness;
import io.heliograph.failover.plan.Request;
import io.heliograph.failover.preflight.ReparentPlanner.Plan;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The preflight checks against a fake master and two replicas, and whether the controller carries out what they allow.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("ha")
class ReparentPlannerTest {

    private static final Duration SOON = Patience.seconds(20);
    private static final Map<String, String> DELAYED = Map.of("SQL_Delay", "3600");

    private FakeDatabase one;
    private FakeDatabase two;
    private FakeDatabase three;
    private List<FakeDatabase> databases;
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        one = new FakeDatabase(1, true);
        two = new FakeDatabase(2, true);
        three = new FakeDatabase(3, true);
        databases = List.of(one, two, three);
        two.follow(one);
        three.follow(one);
        one.write();
        node = TestNode.monitoring();
        node.state.setMaster("orders", one.address().toString());
        node.monitor(
                "orders",
                Monitoring.Kind.MYSQL,
                databases.stream().map(FakeDatabase::address).toList());
        await().atMost(SOON).until(() -> two.has(one) && three.has(one));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        for (FakeDatabase each : databases) {
            each.close();
        }
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private Plan switchover(@Nullable FakeDatabase to) {
        return node.preflights.planner().plan(cluster(), Request.switchover(address(to), Set.of(), "test"));
    }

    private Plan failover(@Nullable FakeDatabase to, boolean isForced) {
        return node.preflights.planner().plan(cluster(), Request.failover(address(to), isForced, "test"));
    }

    private static @Nullable HostPort address(@Nullable FakeDatabase database) {
        return database == null ? null : database.address();
    }

    private static List<Kind> kinds(Plan plan) {
        return plan.blockers().stream().map(Blocker::kind).toList();
    }

    private void begin(Plan plan) {
        assertThat(plan.problems()).isEmpty();
        plan.begin(node.masters, "orders", "me");
    }

    private void assertPromotes(Plan plan, FakeDatabase expected) {
        assertThat(plan.candidate()).as("%s", plan).isEqualTo(expected.address());
        begin(plan);
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(expected.readOnly)
                        .as("%s", cluster().reparentOrNull())
                        .isFalse());
    }

    private void startMaintenance(FakeDatabase server) {
        long now = System.currentTimeMillis();
        Command pause = new Command.Pause("orders", server.address(), now + 3_600_000, now, "");
        node.log.append(CommandCodec.encode(pause), SOON).join();
    }

    /** The master dies after a write that only the third server has received. */
    private void killMasterWithThirdServerAhead() {
        two.isLocked = true;
        one.write();
        await().atMost(SOON).until(() -> three.has(one));
        one.down();
        two.isLocked = false;
    }

    // ---- switchover

    @Test
    void when_the_servers_are_distant_then_a_switchover_is_possible() {
        one.latencyMillis = 250;
        two.latencyMillis = 250;
        assertThat(switchover(two).problems()).isEmpty();
    }

    @Test
    void when_the_operator_names_only_a_data_centre_then_the_timeline_does_not_say_that_they_chose_the_server() {
        node.log
                .append(CommandCodec.encode(new Command.RaiseLevel(Command.MaintainDataCentre.LEVEL)), SOON)
                .join();
        one.down();
        Request request = Request.failover(null, false, "test");

        assertPromotes(node.preflights.planner().plan(cluster(), request, Set.of(), List.of(three.address())), three);

        assertThat(Objects.requireNonNull(cluster().reparentOrNull()).timeline())
                .filteredOn(step -> step.type() == Step.Type.CANDIDATE_CHOSEN)
                .extracting(Step::text)
                .containsExactly(three.address() + ": " + TimelineText.BEST_IN_DATA_CENTRE);
    }

    @Test
    void when_mariadb_is_too_old_then_the_switchover_is_blocked() {
        two.version = "10.6.16-MariaDB";
        assertThat(switchover(two).problems()).singleElement().asString().contains("10.6", "upgrade it to 10.10");
        assertThat(kinds(switchover(two))).containsExactly(Kind.UNSUPPORTED_VERSION);
    }

    /** Before 8.0.22, the probe fails: there is no {@code show replica status}. */
    @ParameterizedTest
    @CsvSource({"5.7.44-log, true, true", "8.0.4, true, true", "8.0.25-15, false, true", "8.0.26, false, false"})
    void when_mysql_is_too_old_then_the_blocker_names_the_version_to_upgrade_to(
            String version, boolean hasOldSyntax, boolean isBlocked) throws IOException {
        try (FakeDatabase master = new FakeDatabase(4, false);
                FakeDatabase replica = new FakeDatabase(5, false)) {
            replica.follow(master);
            replica.version = version;
            replica.fault = sql -> hasOldSyntax && sql.equals("show replica status") ? "error in the syntax" : null;
            node.state.setMaster("users", master.address().toString());
            node.monitor("users", Monitoring.Kind.MYSQL, List.of(master.address(), replica.address()));
            RegisteredCluster users =
                    node.state.machine().state().clusters().get("users").orElseThrow();

            Plan plan = node.preflights.planner().plan(users, Request.switchover(replica.address(), Set.of(), ""));

            assertThat(plan.blockers())
                    .filteredOn(blocker -> blocker.kind() == Kind.UNSUPPORTED_VERSION)
                    .hasSize(isBlocked ? 1 : 0)
                    .allMatch(blocker -> blocker.message().endsWith("upgrade it to 8.0.26 or newer"));
        }
    }

    @Test
    void when_one_replica_is_newer_than_the_other_servers_then_the_other_one_is_the_candidate() {
        for (FakeDatabase newer : List.of(two, three)) {
            FakeDatabase other = newer == two ? three : two;
            newer.version = "11.4.2-MariaDB";
            other.version = one.version;
            assertThat(switchover(null)).satisfies(plan -> {
                assertThat(plan.problems()).isEmpty();
                assertThat(plan.reparent().to()).isEqualTo(other.address());
            });
        }
    }

    @Test
    void when_the_master_cannot_log_in_to_the_candidate_then_the_switchover_is_blocked() {
        one.loginError = "Access denied for user 'repl'";
        assertThat(switchover(two).problems())
                .containsExactly(
                        one.address() + " cannot replicate from " + two.address() + ": Access denied (error 1045)");
    }

    /** Under load, a replica is always a few milliseconds behind. */
    @Test
    void when_the_candidate_lacks_only_the_newest_transactions_then_the_switchover_is_not_blocked() {
        one.loginError = "start from GTID 0-1-9, which is not in the master's binlog";
        assertThat(switchover(two).problems()).isEmpty();
    }

    @Test
    void when_a_backup_locks_the_candidate_then_the_switchover_is_blocked() {
        two.isLocked = true;
        assertThat(switchover(two).problems()).singleElement().asString().contains("a backup may hold a lock");
    }

    /** A failover can wait for the backlog, but a switchover would block applications meanwhile. */
    @Test
    void when_the_replicas_lag_then_a_switchover_is_blocked_but_automatic_failover_can_be_enabled() {
        two.isSlow = true;
        three.isSlow = true;
        IntStream.range(0, 100_000).forEach(i -> one.write());
        assertThat(switchover(two).problems()).singleElement().asString().contains("transactions to apply");
        enableSemiSync();
        assertThat(policy(List.of()).isAutomatic()).isTrue();
    }

    @Test
    void when_the_binary_log_is_filtered_then_the_switchover_is_blocked() {
        one.variables.put("binlog_do_db", "shop");
        assertThat(kinds(switchover(two))).containsExactly(Kind.UNMET_PREREQUISITE);
    }

    @Test
    void when_the_candidate_would_not_run_events_then_the_switchover_is_blocked() {
        two.variables.put("event_scheduler", "OFF");
        assertThat(switchover(two).problems()).isEmpty();
        one.events.put("purge", "ENABLED");
        assertThat(kinds(switchover(two))).containsExactly(Kind.EVENT_SCHEDULER_OFF);
    }

    @Test
    void when_the_operator_has_stopped_a_replica_then_it_is_repointed_but_not_started() {
        three.io = "No";
        three.sql = "No";
        assertPromotes(switchover(two), two);
        await().atMost(SOON).until(() -> !cluster().isReparenting());
        assertThat(three.source).isEqualTo(two.address().port());
        assertThat(three.io + three.sql).isEqualTo("NoNo");
    }

    @Test
    void when_a_switchover_is_reversed_at_once_then_the_plan_waits_for_the_old_master_to_rejoin() {
        CompletableFuture<Void> checked = new CompletableFuture<>();
        Plan plan = switchover(two);
        one.fault = sql -> {
            if (sql.startsWith("change master to")) {
                checked.join();
            } else if (sql.startsWith("show grants")) {
                checked.complete(null); // the first check has found it without a source
            }
            return null;
        };
        assertPromotes(plan, two);
        assertThat(switchover(one).problems()).isEmpty();
    }

    // ---- failover

    @Test
    void when_a_failover_has_no_candidate_then_the_plan_names_the_likely_one_and_leaves_the_choice_open() {
        killMasterWithThirdServerAhead();
        Plan plan = failover(null, false);
        assertThat(plan.reparent().to()).isEqualTo(one.address());
        assertThat(plan.lostTransactions()).isZero();
        assertPromotes(plan, three);
    }

    @Test
    void when_the_named_candidate_lacks_transactions_of_another_replica_then_it_needs_force() {
        killMasterWithThirdServerAhead();
        assertThat(failover(two, false).blockers())
                .containsExactly(new Blocker(
                        Kind.POSSIBLE_DATA_LOSS,
                        three.address(),
                        three.address() + " has transactions that " + two.address() + " lacks",
                        Advice.forceFailover("orders", two.address())));
    }

    @Test
    void when_a_no_promote_replica_is_ahead_then_the_candidate_fetches_its_transactions() {
        node.setPolicy(FailoverPolicy.manual(List.of(three.address())));
        killMasterWithThirdServerAhead();
        assertThat(failover(null, false).candidate()).isEqualTo(two.address());
        assertPromotes(failover(two, false), two);
        assertThat(two.has(one)).isTrue();
    }

    @Test
    void when_a_delayed_replica_is_ahead_then_only_a_forced_failover_proceeds_and_reports_the_loss() {
        three.moreStatus = DELAYED;
        killMasterWithThirdServerAhead();
        assertThat(failover(null, false).blockers()).singleElement().satisfies(blocker -> {
            assertThat(blocker.kind()).isEqualTo(Kind.POSSIBLE_DATA_LOSS);
            assertThat(blocker.server()).isEqualTo(three.address());
            assertThat(blocker.remedy().lastResort().command()).endsWith("--candidate " + two.address() + " --force");
        });
        assertThat(kinds(failover(three, true))).isEmpty();

        Plan plan = failover(two, true);

        assertThat(plan.reparent().kind()).isEqualTo(Reparent.Kind.FORCED_FAILOVER);
        assertThat(plan.lostTransactions()).isOne();
        assertThat(plan.outcome()).isEqualTo(new LossOutcome.Lost(1));
        assertPromotes(plan, two);
        assertThat(cluster().reparentOrNull().reason()).contains("lacks at least 1 transaction");
    }

    @Test
    void when_a_forced_failover_would_lose_more_than_the_operator_has_accepted_then_it_does_not_start() {
        three.moreStatus = DELAYED;
        killMasterWithThirdServerAhead();
        String path = "/v1/clusters/orders/failover";
        String body = "{\"force\":true,\"maxLostTransactions\":%d}";

        assertThat(node.client.call("POST", path, body.formatted(0)).detail()).contains("1 instead of 0");
        assertThat(cluster().reparentOrNull()).isNull();
        assertThat(node.client.call("POST", path, body.formatted(1)).status()).isEqualTo(200);
    }

    @Test
    void when_a_failover_is_forced_then_no_promote_maintenance_and_errant_transactions_do_not_block_it() {
        node.setPolicy(FailoverPolicy.manual(List.of(two.address())));
        startMaintenance(two);
        one.down();
        two.writePrivileged();
        three.down();
        assertThat(kinds(failover(two, false))).contains(Kind.NO_PROMOTE);
        assertThat(kinds(failover(null, true))).contains(Kind.NO_CANDIDATE);
        assertThat(kinds(failover(three, true))).containsExactly(Kind.DEAD_REPLICA);

        assertPromotes(failover(two, true), two);
    }

    @Test
    void when_the_master_is_read_only_then_a_failover_promotes_a_replica() {
        one.readOnly = true;
        assertThat(switchover(two).problems()).singleElement().asString().endsWith("run heliograph failover orders");
        assertPromotes(failover(two, false), two);
        await().atMost(SOON).until(() -> one.source == two.address().port());
    }

    @Test
    void when_a_failover_is_blocked_then_a_forced_one_replaces_it() {
        one.down();
        Plan plan = failover(null, false);
        three.down();
        begin(plan);
        await().atMost(SOON)
                .until(() -> cluster().reparentOrNull().timeline().toString().contains("is unreachable"));
        assertThat(two.readOnly).isTrue();

        assertPromotes(failover(two, true), two);
    }

    /** Its disk is full, for example. */
    @Test
    void when_commits_on_the_master_are_blocked_then_a_manual_failover_promotes_a_replica() {
        one.areCommitsBlocked = true;
        await().atMost(SOON)
                .until(() -> node.controller.status("orders").orElseThrow().condition() == Condition.WRITES_BLOCKED);
        assertThat(switchover(two).problems()).singleElement().asString().endsWith("run heliograph failover orders");
        assertPromotes(failover(two, false), two);
        assertThat(one.readOnly).isTrue();
    }

    @Test
    void when_the_master_responds_with_errors_then_a_failover_needs_force() {
        one.fault = sql -> "error: too many connections";
        await().atMost(SOON)
                .until(() -> node.controller
                                .report("orders")
                                .getOrDefault(one.address(), ProbeResult.NOT_PROBED)
                                .state()
                        == ProbeResult.State.FAILED);
        assertThat(kinds(failover(two, false))).containsExactly(Kind.POSSIBLE_DATA_LOSS);
        assertThat(failover(two, true).problems()).isEmpty();
    }

    @Test
    void when_another_tool_has_promoted_a_replica_then_a_failover_needs_force() {
        three.follow(null);
        three.readOnly = false;
        one.readOnly = true;
        two.io = "No"; // keeps the promotion from being published
        assertThat(kinds(failover(two, false))).contains(Kind.SPLIT_BRAIN);
    }

    // ---- automatic failover

    private void enableSemiSync() {
        databases.forEach(each -> each.semiSync(each == one));
    }

    private WriteOutcome enable(List<HostPort> noPromote, long maxDataLossMillis, List<String> problems) {
        ClusterSettings next = new ClusterSettings(
                        Monitoring.Kind.MYSQL,
                        databases.stream().map(FakeDatabase::address).toList())
                .withPolicy(FailoverPolicy.asynchronous(maxDataLossMillis, noPromote));
        return node.preflights.planner().setup().enableAutoFailover(cluster(), next, false, node.masters, problems);
    }

    private List<String> problems(List<HostPort> noPromote, long maxDataLossMillis) {
        List<String> problems = new ArrayList<>();
        enable(noPromote, maxDataLossMillis, problems);
        return problems;
    }

    private FailoverPolicy policy(List<HostPort> noPromote) {
        assertThat(problems(noPromote, 0)).isEmpty();
        return cluster().policy();
    }

    /**
     * Leaves the servers with both plugins and their default settings. Returns the statements that change them from now
     * on.
     */
    private List<String> replicateAsynchronously() {
        List<String> statements = new CopyOnWriteArrayList<>();
        Pattern change = Pattern.compile("(set global|stop|start|change) (?!.*'heliograph').*");
        for (FakeDatabase each : databases) {
            each.semiSync(false);
            each.heartbeat = "30.000";
            each.variables.putAll(Map.of(
                    "rpl_semi_sync_slave_enabled", "OFF",
                    "rpl_semi_sync_master_timeout", "10000",
                    "slave_net_timeout", "60"));
            each.fault = sql -> {
                if (change.matcher(sql).matches()) {
                    statements.add(sql);
                }
                return null;
            };
        }
        return statements;
    }

    @Test
    void when_an_unmonitored_asynchronous_cluster_is_set_up_then_it_is_ready_and_a_repetition_changes_no_server() {
        List<String> statements = replicateAsynchronously();
        node.masters.configure(cluster(), null);

        WriteOutcome outcome = enable(List.of(), 0, new ArrayList<>());

        assertThat(outcome)
                .isInstanceOfSatisfying(
                        WriteOutcome.Committed.class,
                        done -> assertThat(done.serverChanges())
                                .hasSize(4)
                                .anyMatch(line -> line.startsWith("semi-sync adds a round trip to each commit"))
                                .contains(
                                        two.address()
                                                + ": set rpl_semi_sync_slave_enabled = 1, slave_net_timeout = 4, master_heartbeat_period = 0.25, master_connect_retry = 1"));
        assertThat(statements).anyMatch(sql -> sql.endsWith("= 86400000, global rpl_semi_sync_master_enabled = 1"));
        assertThat(cluster().semiSync().servers()).hasSize(3);
        assertThat(cluster().roles().isProtected()).isTrue();
        assertThat(node.controller.assess("orders")).containsInstanceOf(Readiness.Ready.class);
        statements.clear();
        assertThat(problems(List.of(), 0)).isEmpty();
        assertThat(statements).isEmpty();
    }

    @Test
    void when_a_requirement_is_unmet_then_neither_a_server_nor_the_policy_is_changed() {
        List<String> statements = replicateAsynchronously();
        one.loginError = "Access denied";
        assertThat(problems(List.of(), 0)).isNotEmpty().allMatch(problem -> problem.contains("cannot replicate"));
        assertThat(statements).isEmpty();
        assertThat(cluster().policy().isAutomatic()).isFalse();
    }

    @Test
    void when_the_cluster_is_paused_then_the_policy_is_committed_and_the_response_warns_of_what_is_missing() {
        List<String> statements = replicateAsynchronously();
        node.masters.append(node.masters.pauseCommand("orders", null, Duration.ofHours(1), ""));

        WriteOutcome outcome = enable(List.of(), 5_000, new ArrayList<>());

        assertThat(outcome)
                .isInstanceOfSatisfying(
                        WriteOutcome.Committed.class,
                        done -> assertThat(done.warnings())
                                .hasSize(2)
                                .allMatch(warning -> warning.contains("still needs slave_net_timeout = 4")));
        assertThat(statements).isEmpty();
    }

    @Test
    void when_a_statement_fails_then_replication_is_started_again_and_the_leader_retries() {
        replicateAsynchronously();
        AtomicBoolean hasFailed = new AtomicBoolean();
        two.fault = sql -> sql.contains("heartbeat") && !hasFailed.getAndSet(true) ? "error: no space" : null;

        node.setPolicy(FailoverPolicy.asynchronous(5_000, List.of()));

        await().atMost(SOON).until(() -> hasFailed.get() && two.io.equals("Yes") && two.sql.equals("Yes"));
        assertThat(two.heartbeat).isEqualTo("30.000");
        await().atMost(SOON.multipliedBy(2)).until(() -> two.heartbeat.equals("0.25"));
    }

    /** The new master could not get the last writes from there. */
    @Test
    void when_a_no_promote_semi_sync_replica_is_delayed_then_automatic_failover_is_refused() {
        enableSemiSync();
        three.moreStatus = DELAYED;
        assertThat(problems(List.of(three.address()), 0))
                .singleElement()
                .asString()
                .contains("SQL_Delay");
    }

    @Test
    void when_the_master_is_read_only_or_being_demoted_then_enabling_automatic_failover_writes_nothing_there() {
        enableSemiSync();
        Plan switchover = switchover(two);
        List<String> statements = new CopyOnWriteArrayList<>();
        one.fault = sql -> {
            statements.add(sql);
            return sql.startsWith("set global read_only") ? "hang" : null;
        };

        one.readOnly = true;
        List<String> ofReadOnly = problems(List.of(), 0);
        assertThat(statements).doesNotContain("flush user_resources");
        assertThat(ofReadOnly).singleElement().asString().endsWith("is read-only");

        one.readOnly = false;
        begin(switchover);
        assertThat(problems(List.of(), 0)).containsExactly("a switchover or failover is running");
    }

    @Test
    void when_no_replica_can_send_acks_then_automatic_failover_is_refused() {
        List<String> statements = replicateAsynchronously();
        three.moreStatus = DELAYED;
        three.variables.put("slave_net_timeout", "4");
        two.moreStatus = DELAYED;
        two.variables.put("slave_net_timeout", "4");

        assertThat(problems(List.of(two.address(), three.address()), 0))
                .singleElement()
                .asString()
                .startsWith("0 of the replicas can send semi-sync ACKs")
                .contains("add --max-data-loss 5s", "--accept-unbounded-loss");
        assertThat(statements).isEmpty();
    }

    @Test
    void when_the_semi_sync_timeout_is_ordinary_then_a_loss_limit_keeps_it_and_relies_on_no_ack() {
        enableSemiSync();
        assertThat(problems(List.of(), 5_000)).singleElement().asString().endsWith("use --max-data-loss none");

        one.variables.put("rpl_semi_sync_master_timeout", "10000");
        assertThat(problems(List.of(), 5_000)).isEmpty();
        assertThat(cluster().policy()).isEqualTo(FailoverPolicy.asynchronous(5_000, List.of()));
        assertThat(switchover(two).reparent()).satisfies(reparent -> {
            assertThat(reparent.baseline().semiSync().timeoutMillis()).isEqualTo(10_000);
            assertThat(reparent.semiSync().requiredAcks()).isZero();
        });
    }

    @Test
    void when_the_new_master_of_an_asynchronous_cluster_lacks_a_semi_sync_plugin_then_it_is_promoted_without() {
        enableSemiSync();
        databases.forEach(each -> each.variables.put("rpl_semi_sync_master_timeout", "10000"));
        two.variables.keySet().removeIf(name -> name.startsWith("rpl_semi_sync_master"));
        two.fault = sql -> sql.startsWith("set global rpl_semi_sync_master") ? "error: unknown variable" : null;
        assertThat(problems(List.of(), 5_000)).singleElement().asString().contains("lacks the plugins");

        one.down();
        Plan plan = failover(two, true);
        assertThat(plan.problems()).singleElement().asString().contains("lacks the plugins");
        plan.begin(node.masters, "orders", "me");

        await().atMost(SOON).until(() -> !two.readOnly);
    }

    @Test
    void when_the_semi_sync_timeout_is_the_maximum_then_automatic_failover_can_be_enabled() {
        enableSemiSync();
        one.variables.put("rpl_semi_sync_master_timeout", "18446744073709551615");
        assertThat(policy(List.of()).ackWait().timeoutMillis()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void when_the_acks_of_a_replica_are_off_for_its_maintenance_then_the_policy_still_includes_it() {
        enableSemiSync();
        FailoverPolicy before = policy(List.of());
        startMaintenance(three);
        await().atMost(SOON).until(() -> !cluster().roles().semiSyncSet().contains(three.address()));
        assertThat(three.isOn("rpl_semi_sync_slave_enabled")).isFalse();

        assertThat(policy(List.of())).isEqualTo(before);
        three.down();
        assertThat(policy(List.of())).isEqualTo(before);
    }

    @Test
    void when_automatic_failover_is_on_then_a_dead_replica_can_be_removed() {
        enableSemiSync();
        FailoverPolicy before = policy(List.of());
        three.down();
        ClusterSettings next =
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(one.address(), two.address())).withPolicy(before);

        WriteOutcome outcome = node.preflights
                .planner()
                .setup()
                .enableAutoFailover(cluster(), next, false, node.masters, new ArrayList<>());

        assertThat(outcome)
                .isInstanceOfSatisfying(
                        WriteOutcome.Committed.class,
                        done -> assertThat(done.warnings())
                                .filteredOn(warning -> !warning.startsWith(
                                        three.address() + " may still send")) // unless it has left the set
                                .singleElement()
                                .asString()
                                .contains("the master commits alone"));
        await().atMost(SOON).until(() -> cluster().roles().isProtected());
        assertThat(cluster().roles().semiSyncSet()).containsExactly(two.address());
    }
}
