package io.heliograph.daemon.reparent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Reparent;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.reparent.ReparentPlanner.Plan;
import io.heliograph.daemon.reparent.ReparentPlanner.Request;
import io.heliograph.daemon.topology.Condition;
import io.heliograph.daemon.topology.NamedServers;
import io.heliograph.daemon.topology.Topology;
import io.heliograph.db.DatabaseLogin;
import io.heliograph.db.DatabaseProbe;
import io.heliograph.db.Logins;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One node reparents fake databases, which inject faults that real servers show only rarely. */
@Execution(ExecutionMode.CONCURRENT)
class ReparentExecutorTest {

    private static final Duration SOON = Patience.seconds(5);
    private static final Duration LATER = Patience.seconds(20);
    private static final Duration SEVERAL_ROUNDS = Duration.ofSeconds(5);

    private static final DatabaseLogin LOGIN = new DatabaseLogin("helio", "any", null, false);

    private final NamedServers named =
            new NamedServers(() -> this.node.state.machine().state());
    private final Logins logins = server ->
            named.clusterOf(Monitoring.Kind.MYSQL, server).map(alias -> LOGIN).orElse(null);
    private final DatabaseProbe probe = DatabaseProbe.mysql(logins, logins, Duration.ofSeconds(1));
    private final List<FakeDatabase> databases = new ArrayList<>();
    private FakeDatabase one;
    private FakeDatabase two;
    private FakeDatabase three;
    private TestNode node;
    private Topology topology;
    private ReparentExecutor executor;
    private @Nullable Path hook;
    private volatile List<String> undelivered = List.of();
    private boolean isInCooldown;

    private void start(boolean isMariaDb, int count) throws Exception {
        for (int i = 1; i <= count; i++) {
            databases.add(new FakeDatabase(i, isMariaDb));
        }
        one = databases.get(0);
        two = databases.get(1);
        three = databases.get(count - 1);
        databases.subList(1, count).forEach(each -> each.follow(one));
        one.write();
        node = TestNode.alone();
        node.log.becomeLeader();
        node.masters.add("orders", one.address(), true);
        node.monitor("orders", Monitoring.Kind.MYSQL, addresses());
        if (isInCooldown) {
            recordAutomaticFailover();
        }
        topology = Topology.create(
                node.log,
                node.state.machine()::state,
                node.masters,
                Map.of(Monitoring.Kind.MYSQL, probe),
                named,
                Duration.ofSeconds(1),
                Duration.ZERO,
                false);
        executor = new ReparentExecutor(
                node.log,
                node.state.machine()::state,
                node.masters,
                topology,
                probe,
                alias -> new ReparentExecutor.Login("repl", "secret"),
                hook,
                cluster -> undelivered,
                InstantSource.system());
        node.state.machine().onChange(topology::wake);
        node.state.machine().onChange(executor::wake);
        executor.start();
    }

    /** Writes a completed failover from the second server to the first one into the log, as of 20 minutes ago. */
    private void recordAutomaticFailover() {
        long time = System.currentTimeMillis() - 20 * 60_000;
        Reparent failover = new Reparent(
                0,
                Reparent.Kind.AUTOMATIC_FAILOVER,
                two.address(),
                two.address(),
                Reparent.Phase.DEMOTING,
                null,
                List.of(),
                SemiSync.NONE,
                List.of(),
                List.of(),
                "",
                "");
        commit(new Command.BeginReparent("orders", cluster().revision().value(), failover, time));
        long id = cluster().reparentOrNull().id();
        commit(new Command.PromoteMaster(
                id, new Command.SetMaster("orders", "mysql/master", cluster().master(), null, false, "", time, 0)));
        commit(new Command.EndReparent("orders", id, List.of()));
        assertThat(cluster().restrictions().cooldownUntil()).isGreaterThan(System.currentTimeMillis());
    }

    @AfterEach
    void stop() throws IOException {
        executor.close();
        topology.close();
        node.close();
        for (FakeDatabase each : databases) {
            each.close();
        }
    }

    private List<HostPort> addresses() {
        return databases.stream().map(FakeDatabase::address).toList();
    }

    private RegisteredCluster cluster() {
        return node.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private Plan plan(@Nullable FakeDatabase to, boolean isFailover) {
        return executor.planner("orders").plan(cluster(), request(to, isFailover, false));
    }

    private static Request request(@Nullable FakeDatabase to, boolean isFailover, boolean isForced) {
        HostPort candidate = to == null ? null : to.address();
        return isFailover
                ? Request.failover(candidate, isForced, "test")
                : Request.switchover(candidate, Set.of(), "test");
    }

    private void reparent(@Nullable FakeDatabase to, boolean isFailover) {
        reparent(to, isFailover, false);
    }

    private void reparent(@Nullable FakeDatabase to, boolean isFailover, boolean isForced) {
        Plan plan = executor.planner("orders").plan(cluster(), request(to, isFailover, isForced));
        assertThat(plan.problems()).isEmpty();
        executor.begin("orders", plan, "me");
    }

    private void awaitWritable(FakeDatabase database, Duration limit) {
        await().atMost(limit).pollInterval(Duration.ofMillis(5)).untilAsserted(() -> assertThat(database.readOnly)
                .as(() -> executor.blocker("orders").join())
                .isFalse());
    }

    private void awaitCompletion() {
        await().atMost(LATER).until(() -> !cluster().isReparenting());
    }

    private static void pause(Duration time) {
        try {
            TimeUnit.MILLISECONDS.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- switchover

    @Test
    void when_a_distant_master_responds_late_once_then_the_switchover_completes() throws Exception {
        start(true, 3);
        one.latencyMillis = 40;
        AtomicBoolean wasLate = new AtomicBoolean();
        one.fault = sql -> {
            if (one.readOnly && sql.startsWith("select @@global.read_only") && wasLate.compareAndSet(false, true)) {
                pause(Duration.ofMillis(1_300));
            }
            return null;
        };
        reparent(two, false);
        awaitWritable(two, SOON);
        awaitCompletion();
    }

    @Test
    void when_a_third_server_is_distant_or_reports_nonsense_then_applications_do_not_wait_for_it() throws Exception {
        start(true, 3);
        three.latencyMillis = 300;
        one.fault = sql -> {
            if (sql.equals("set global read_only = 1")) {
                three.moreStatus = Map.of("Seconds_Behind_Master", "18446744073709551615");
            }
            return null;
        };
        reparent(two, false);
        await().atMost(SOON).pollInterval(Duration.ofMillis(1)).until(() -> one.readOnly);
        awaitWritable(two, Duration.ofMillis(550)); // a probe of the third server takes 600 ms
    }

    @Test
    void when_the_response_to_the_last_statement_is_lost_then_writes_stop_for_seconds_only() throws Exception {
        start(true, 3);
        one.fault = sql -> {
            one.readOnly |= sql.equals("set global read_only = 1");
            return sql.equals("set global read_only = 1") ? "hang" : null;
        };
        reparent(two, false);
        awaitWritable(two, SOON);
    }

    @Test
    void when_the_operator_publishes_another_master_then_a_late_statement_causes_no_split_brain() throws Exception {
        start(true, 3);
        AtomicBoolean isHanging = new AtomicBoolean();
        two.fault = sql -> {
            if (sql.equals("stop slave")) {
                isHanging.set(true);
                pause(Duration.ofSeconds(3));
            }
            return null;
        };
        reparent(two, false);
        await().atMost(SOON).untilTrue(isHanging);
        node.masters.publish("orders", three.address(), false, null, 0, "by hand", "me");
        three.follow(null);
        three.readOnly = false;
        pause(SEVERAL_ROUNDS);
        assertThat(two.readOnly).isTrue();
        assertThat(three.readOnly).isFalse();
    }

    /** Otherwise, a semi-sync master would silently wait for its ACK. */
    @Test
    void when_the_old_master_cannot_log_in_to_the_new_one_then_the_switchover_stays_incomplete_and_says_why()
            throws Exception {
        start(true, 3);
        one.fault = sql -> {
            one.lastIoError = sql.startsWith("change master") ? "Access denied for user 'repl'" : one.lastIoError;
            return null;
        };
        reparent(two, false);
        awaitWritable(two, SOON);
        await().atMost(SOON).until(() -> executor.blocker("orders").join().contains("Access denied for user 'repl'"));
        assertThat(cluster().isReparenting()).isTrue();
        node.monitor("orders", Monitoring.Kind.MYSQL, List.of(two.address(), three.address()));
        awaitCompletion();
    }

    @Test
    void when_the_old_master_has_thousands_of_clients_then_it_still_rejoins() throws Exception {
        start(true, 2);
        one.clients = 8_000;
        reparent(two, false);
        awaitCompletion();
        assertThat(one.clients).isZero();
    }

    /** Readers connect again at once. */
    @Test
    void when_the_operator_publishes_the_old_master_again_then_its_clients_are_no_longer_killed() throws Exception {
        start(true, 3);
        AtomicInteger killed = new AtomicInteger();
        one.clients = 1_200;
        one.latencyMillis = 2;
        one.fault = sql -> {
            if (sql.startsWith("kill 1")) {
                killed.incrementAndGet();
                one.clients++;
            }
            return null;
        };
        reparent(two, false);
        awaitWritable(two, SOON);
        await().atMost(SOON).until(() -> killed.get() > 0);
        node.masters.publish("orders", one.address(), false, null, 0, "by hand", "me");
        int before = killed.get();
        pause(Duration.ofMillis(2_500));
        assertThat(killed.get()).as("one statement can be on its way").isLessThanOrEqualTo(before + 1);
    }

    @Test
    void when_a_switchover_is_reversed_at_once_then_the_plan_waits_for_the_old_master_to_rejoin() throws Exception {
        start(true, 3);
        three.down(); // keeps the reparent from completing
        one.fault = sql -> {
            if (sql.startsWith("change master")) {
                pause(Duration.ofSeconds(1));
            }
            return null;
        };
        reparent(two, false);
        awaitWritable(two, SOON);
        Request back = request(one, false, false);
        assertThat(executor.plan(cluster(), back).problems()).isEmpty();
    }

    @Test
    void when_the_servers_are_distant_then_a_switchover_is_possible() throws Exception {
        start(true, 2);
        databases.forEach(each -> each.latencyMillis = 250);
        assertThat(plan(two, false).problems()).isEmpty();
    }

    @Test
    void when_mariadb_is_too_old_then_the_switchover_is_blocked() throws Exception {
        start(true, 2);
        two.version = "10.6.16-MariaDB";
        assertThat(plan(two, false).problems()).singleElement().asString().contains("10.6");
    }

    private void awaitAborted(String reason) {
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(cluster().reparentOrNull().reason())
                        .startsWith("aborted")
                        .contains(reason));
        awaitWritable(one, SOON);
        assertThat(two.readOnly).isTrue();
    }

    /** MariaDB lets privileged users do that. Probes that are only milliseconds apart would miss it. */
    @Test
    void when_a_privileged_client_writes_to_the_demoted_master_then_the_switchover_is_aborted() throws Exception {
        start(true, 3);
        AtomicLong written = new AtomicLong();
        one.fault = sql -> {
            long now = System.nanoTime();
            if (sql.equals("set global read_only = 1")) {
                written.set(now);
            } else if (one.readOnly
                    && sql.startsWith("select @@global.read_only")
                    && now - written.get() >= Duration.ofMillis(30).toNanos()) {
                one.writePrivileged();
            }
            return null;
        };
        reparent(two, false);
        awaitAborted("READ_ONLY ADMIN");
    }

    /** The quiet period is measured between the starts of two probes. */
    @Test
    void when_a_privileged_client_writes_during_a_slow_query_then_the_switchover_is_aborted() throws Exception {
        start(true, 3);
        one.fault = sql -> {
            if (one.readOnly && sql.contains("state like 'Commit%'")) {
                one.writePrivileged();
                pause(Duration.ofMillis(100));
            }
            return null;
        };
        reparent(two, false);
        awaitAborted("READ_ONLY ADMIN");
    }

    @Test
    void when_a_commit_is_in_progress_on_the_demoted_master_then_the_switchover_is_aborted() throws Exception {
        start(true, 3);
        one.committing = "cron@10.0.1.5:4711";
        reparent(two, false);
        awaitAborted("cron@10.0.1.5:4711");
    }

    // ---- preflight checks

    @Test
    void when_the_master_cannot_log_in_to_the_candidate_then_the_switchover_is_blocked() throws Exception {
        start(true, 3);
        one.loginError = "Access denied for user 'repl'";
        assertThat(plan(two, false).problems())
                .containsExactly(
                        one.address() + " cannot replicate from " + two.address() + ": Access denied for user 'repl'");
    }

    /** Under load, a replica is always a few milliseconds behind. */
    @Test
    void when_the_candidate_lacks_only_the_newest_transactions_then_the_switchover_is_not_blocked() throws Exception {
        start(true, 3);
        one.loginError = "start from GTID 0-1-9, which is not in the master's binlog";
        assertThat(plan(two, false).problems()).isEmpty();
    }

    @Test
    void when_a_backup_locks_the_candidate_then_the_switchover_is_blocked() throws Exception {
        start(true, 3);
        two.isLocked = true;
        assertThat(plan(two, false).problems()).singleElement().asString().contains("a backup may hold a lock");
    }

    /** A failover can wait for the backlog, but a switchover would block applications meanwhile. */
    @Test
    void when_the_replicas_lag_then_a_switchover_is_blocked_but_automatic_failover_can_be_enabled() throws Exception {
        start(true, 3);
        two.isSlow = true;
        three.isSlow = true;
        IntStream.range(0, 100_000).forEach(i -> one.writePrivileged());
        assertThat(plan(two, false).problems()).singleElement().asString().contains("transactions to apply");
        List<String> problems = new ArrayList<>();
        semiSyncPolicy(List.of(), problems);
        assertThat(problems).isEmpty();
    }

    @Test
    void when_the_binary_log_is_filtered_then_the_switchover_is_blocked() throws Exception {
        start(true, 3);
        one.variables.put("binlog_do_db", "shop");
        assertThat(plan(two, false).problems()).singleElement().asString().contains("binlog_do_db");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_a_switchover_completes_then_events_run_on_the_new_master_only(boolean isMariaDb) throws Exception {
        start(isMariaDb, 2);
        one.events.put("purge", "ENABLED");
        two.events.put("purge", "SLAVESIDE_DISABLED");
        one.events.put("off", "DISABLED");
        two.events.put("off", "SLAVESIDE_DISABLED");
        reparent(two, false);
        awaitCompletion();
        assertThat(one.events).containsEntry("purge", "SLAVESIDE_DISABLED");
        assertThat(two.events).containsEntry("purge", "ENABLED").containsEntry("off", "DISABLED");
    }

    @Test
    void when_the_candidate_would_not_run_events_then_the_switchover_is_blocked() throws Exception {
        start(true, 2);
        two.variables.put("event_scheduler", "OFF");
        assertThat(plan(two, false).problems()).isEmpty();
        one.events.put("purge", "ENABLED");
        assertThat(plan(two, false).problems()).singleElement().asString().contains("event_scheduler = on");
    }

    @Test
    void when_a_switchover_is_aborted_then_events_run_on_the_old_master_again() throws Exception {
        start(true, 2);
        one.events.put("purge", "ENABLED");
        one.fault = sql -> sql.equals("set global read_only = 1") ? "error: a statement runs for long" : null;
        reparent(two, false);
        awaitAborted("does not become read-only, because");
        await().atMost(SOON).until(() -> one.events.containsValue("ENABLED"));
    }

    /** Its disk is full, for example. */
    @Test
    void when_commits_on_the_master_are_blocked_then_a_manual_failover_promotes_a_replica() throws Exception {
        start(true, 3);
        topology.start();
        one.areCommitsBlocked = true;
        await().atMost(LATER)
                .until(() -> topology.monitor().status("orders").orElseThrow().condition() == Condition.WRITES_BLOCKED);
        assertThat(topology.monitor().status("orders").orElseThrow().command("orders"))
                .isEqualTo("heliograph failover orders");
        assertThat(plan(two, false).problems()).singleElement().asString().endsWith("run heliograph failover orders");
        reparent(null, true);
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        assertThat(one.readOnly).isTrue();
    }

    /** A dead master is never repaired, and its address belongs to another application now. */
    @Test
    void when_another_server_gets_the_address_of_a_former_master_then_it_is_left_unchanged() throws Exception {
        start(true, 3);
        IntStream.range(0, 100).forEach(i -> one.write());
        topology.start();
        await().atMost(LATER)
                .until(() -> !cluster().monitoring().orElseThrow().known().isEmpty());
        one.down();
        reparent(two, true);
        awaitWritable(two, SOON);
        one.executed.clear();
        one.lastOrigin = 1; // as many first masters
        one.executed.put(1, 3L);
        one.uptime = 5;
        one.isDown = false;
        await().atMost(SOON)
                .until(() ->
                        executor.blocker("orders").join().startsWith(one.address() + " has other data than before"));
        pause(SEVERAL_ROUNDS);
        assertThat(one.readOnly).isFalse();
        assertThat(one.source).isZero();
    }

    @Test
    void when_the_operator_has_stopped_a_replica_then_it_is_repointed_but_not_started() throws Exception {
        start(true, 4);
        FakeDatabase saved = databases.get(2);
        saved.io = "No";
        saved.sql = "No";
        reparent(two, false);
        awaitCompletion();
        assertThat(saved.source).isEqualTo(two.address().port());
        assertThat(saved.io + saved.sql).isEqualTo("NoNo");
    }

    @Test
    void when_a_replica_is_below_an_intermediate_master_then_it_stays_there() throws Exception {
        start(true, 4);
        three.follow(databases.get(2));
        reparent(two, false);
        awaitCompletion();
        assertThat(three.source).isEqualTo(databases.get(2).address().port());
    }

    /** The only other replica is down, so that every commit would wait forever. */
    @Tag("long")
    @Test
    void when_the_new_master_gets_no_acks_then_it_falls_back_to_async_and_automatic_failover_is_suspended()
            throws Exception {
        startWithSemiSyncFailover();
        three.down();
        pause(SEVERAL_ROUNDS);
        one.down();
        reparent(two, true, true);
        awaitWritable(two, SOON);
        await().atMost(LATER).until(() -> !two.isOn("rpl_semi_sync_master_enabled"));
        assertThat(cluster().policy().isSuspended()).isTrue();
        three.isDown = false;
        await().atMost(LATER).until(() -> two.isOn("rpl_semi_sync_master_enabled"));
    }

    // ---- dead masters

    @Test
    void when_a_distant_former_master_returns_writable_then_it_is_fenced() throws Exception {
        start(true, 3);
        one.latencyMillis = 40;
        one.down();
        reparent(two, true);
        awaitWritable(two, SOON);
        one.isDown = false;
        await().atMost(LATER).until(() -> one.readOnly);
        awaitCompletion();
    }

    /** MariaDB commits them as a group, whose leader waits for the ACK. */
    @Test
    void when_a_former_master_returns_with_pending_commits_then_no_client_is_told_that_they_succeeded()
            throws Exception {
        start(true, 3);
        databases.forEach(each -> each.semiSync(each == one));
        one.down();
        reparent(two, true);
        awaitWritable(two, SOON);
        one.clients = 900;
        one.unseen = 50;
        one.isCommitting = true;
        one.isDown = false;
        await().atMost(LATER).until(() -> one.readOnly);
        awaitCompletion();
        assertThat(one.falselyAcknowledged).isZero();
        assertThat(one.clients).isZero();
    }

    /** It was promoted by hand long ago, without resetting its replication. */
    @Test
    void when_a_former_master_with_a_stale_source_returns_writable_then_it_is_fenced() throws Exception {
        start(true, 3);
        one.down();
        reparent(two, true);
        awaitWritable(two, SOON);
        one.follow(three);
        one.io = "No";
        one.sql = "No";
        one.writePrivileged();
        one.readOnly = false;
        one.isDown = false;
        await().atMost(LATER).until(() -> one.readOnly);
    }

    @Test
    void when_the_only_mysql_replica_was_once_the_master_then_a_failover_promotes_it() throws Exception {
        start(false, 2);
        two.executed.put(2, 50L); // it was the master once
        one.executed.put(2, 50L);
        topology.start();
        await().atMost(LATER).until(() -> cluster().monitoring().orElseThrow().known().stream()
                .anyMatch(known -> known.position().contains(":1-50")));
        one.down();
        reparent(two, true);
        awaitWritable(two, SOON);
    }

    // ---- automatic failover

    private FailoverPolicy semiSyncPolicy(List<HostPort> noPromote, List<String> problems) {
        databases.forEach(each -> each.semiSync(each == one));
        return executor.planner("orders").failoverPolicy(cluster(), noPromote, 0, false, problems);
    }

    private void startWithSemiSyncFailover() throws Exception {
        start(true, 3);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.setPolicy(semiSyncPolicy(List.of(), problems));
        assertThat(problems).isEmpty();
    }

    @Test
    void when_the_master_dies_then_a_replica_with_all_acknowledged_writes_is_promoted() throws Exception {
        startWithSemiSyncFailover();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // until the node has sampled the master
        two.io = "Connecting"; // for a moment
        assertThat(one.acknowledgedWrite()).isTrue();
        one.down();
        two.io = "Yes";
        awaitWritable(three, LATER);
        assertThat(three.has(one)).isTrue();
        assertThat(two.readOnly).isTrue();
    }

    /** A node that reaches no server may itself be isolated. */
    @Test
    void when_too_few_replicas_confirm_that_the_master_is_dead_then_no_failover_begins() throws Exception {
        startWithSemiSyncFailover();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // until the node has sampled the master
        for (FakeDatabase each : databases) {
            each.down();
        }
        await().atMost(LATER).until(() -> executor.blocker("orders").join().startsWith("too few replicas confirm"));
        assertThat(cluster().isDemoting()).isFalse();
        two.isDown = false;
        three.isDown = false;
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
    }

    /** The new master could not get the last writes from there. */
    @Test
    void when_a_no_promote_semi_sync_replica_is_delayed_then_automatic_failover_is_refused() throws Exception {
        start(true, 3);
        three.moreStatus = Map.of("SQL_Delay", "3600");
        List<String> problems = new ArrayList<>();
        semiSyncPolicy(List.of(three.address()), problems);
        assertThat(problems).singleElement().asString().contains("SQL_Delay");
    }

    /** Its replicas do not know which events were disabled. */
    @Test
    void when_a_dead_master_does_not_return_then_its_events_still_run_on_the_new_one() throws Exception {
        start(true, 3);
        topology.start();
        one.events.put("purge", "ENABLED");
        one.events.put("off", "DISABLED");
        for (FakeDatabase replica : List.of(two, three)) {
            replica.events.put("purge", "SLAVESIDE_DISABLED");
            replica.events.put("off", "SLAVESIDE_DISABLED");
        }
        node.setPolicy(semiSyncPolicy(List.of(), new ArrayList<>()));
        pause(SEVERAL_ROUNDS.plusSeconds(2));
        one.down();
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        FakeDatabase next = two.readOnly ? three : two;
        await().atMost(LATER).untilAsserted(() -> assertThat(next.events)
                .containsEntry("purge", "ENABLED")
                .containsEntry("off", "DISABLED"));
    }

    private void startWithAsyncFailover() throws Exception {
        start(true, 3);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.setPolicy(executor.planner("orders").failoverPolicy(cluster(), List.of(), 5_000, false, problems));
        assertThat(problems).isEmpty();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // until the node has sampled the master
    }

    @Test
    void when_replication_is_asynchronous_then_a_replica_within_the_maximum_data_loss_is_promoted() throws Exception {
        startWithAsyncFailover();
        two.isLocked = true;
        three.isLocked = true;
        one.write(); // lost
        one.down();
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        assertThat(cluster().reparentOrNull().semiSync().requiredAcks()).isZero();
    }

    /** Their proxies would still lead applications to the old master. */
    @Test
    void when_a_store_still_names_a_dead_master_then_the_promotion_waits_for_it() throws Exception {
        startWithAsyncFailover();
        undelivered = List.of("consul");
        one.down();
        await().atMost(LATER).pollInterval(Duration.ofMillis(10)).until(() -> executor.blocker("orders")
                .join()
                .startsWith("the store consul of dc1 still names " + one.address()));
        pause(Duration.ofMillis(500));
        assertThat(two.readOnly && three.readOnly).isTrue();
        long delivered = System.nanoTime();
        undelivered = List.of();
        await().atMost(SOON).until(() -> !two.readOnly || !three.readOnly);
        assertThat(Duration.ofNanos(System.nanoTime() - delivered))
                .as("time for the proxies")
                .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"echo the power switch does not respond; exit 1", "exit 0"})
    void when_there_is_a_pre_failover_hook_then_it_must_succeed_before_a_failover(String text, @TempDir Path directory)
            throws Exception {
        hook = directory.resolve("fence");
        Path calls = directory.resolve("calls");
        Files.writeString(hook, "#!/bin/sh\necho $* >> " + calls + "\n" + text + "\n");
        assertThat(hook.toFile().setExecutable(true)).isTrue();
        startWithAsyncFailover();
        one.down();
        if (text.endsWith("0")) {
            await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        } else {
            await().atMost(LATER).until(() -> executor.blocker("orders")
                    .join()
                    .startsWith("fence blocks the failover: the power switch does not respond; to fail over"));
            assertThat(two.readOnly && three.readOnly).isTrue();
            assertThat(cluster().isDemoting()).isFalse();
        }
        assertThat(Files.readAllLines(calls))
                .containsExactly("orders 127.0.0.1 " + one.address().port());
    }

    @Test
    void when_failover_is_paused_or_the_master_is_in_maintenance_then_it_begins_only_afterwards() throws Exception {
        startWithAsyncFailover();
        long now = System.currentTimeMillis();
        commit(new Command.Pause("", null, now + 3_600_000, now, ""));
        commit(new Command.Pause("orders", one.address(), now + 3_600_000, now, ""));
        one.down();
        await().atMost(LATER).until(() -> condition() == Condition.MASTER_IN_MAINTENANCE);
        commit(new Command.Pause("orders", one.address(), 0, now, ""));
        await().atMost(LATER)
                .until(() -> executor.blocker("orders").join().startsWith("automatic failover is paused until"));
        assertThat(two.readOnly && three.readOnly).isTrue();
        commit(new Command.Pause("", null, 0, now, ""));
        await().atMost(SOON).until(() -> !two.readOnly || !three.readOnly);
    }

    /** Through the log, because the node writes at the same time. */
    private void commit(Command command) {
        node.log.append(CommandCodec.encode(command), SOON).join();
    }

    private Condition condition() {
        return topology.monitor().status("orders").orElseThrow().condition();
    }

    /** It could be restarted at any moment. */
    @Test
    void when_a_replica_is_in_maintenance_then_a_failover_promotes_another_one() throws Exception {
        startWithAsyncFailover();
        long now = System.currentTimeMillis();
        commit(new Command.Pause("orders", two.address(), now + 3_600_000, now, ""));
        one.down();
        awaitWritable(three, LATER);
        assertThat(two.readOnly).isTrue();
    }

    @Test
    void when_a_replica_below_an_intermediate_master_is_promoted_then_the_servers_above_it_are_repointed()
            throws Exception {
        start(true, 4);
        three.follow(two);
        databases.get(2).follow(two);
        reparent(three, false);
        awaitCompletion();
        assertThat(three.readOnly).isFalse();
        assertThat(List.of(one.source, two.source, databases.get(2).source))
                .containsExactly(
                        three.address().port(),
                        three.address().port(),
                        two.address().port());
    }

    @Test
    void when_an_intermediate_master_dies_then_its_replica_is_repointed_to_the_master() throws Exception {
        start(true, 4);
        three.follow(two);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.setPolicy(executor.planner("orders").failoverPolicy(cluster(), List.of(), 5_000, false, problems));
        assertThat(problems).isEmpty();
        two.down();
        three.io = "Connecting";
        await().atMost(LATER).until(() -> three.source == one.address().port());
        assertThat(databases.get(2).source).isEqualTo(one.address().port());
    }

    @Tag("long")
    @Test
    void when_the_maximum_data_loss_would_be_exceeded_then_no_automatic_failover_begins() throws Exception {
        startWithAsyncFailover();
        two.isLocked = true;
        three.isLocked = true;
        long locked = System.nanoTime();
        for (int i = 0; i < 8; i++) {
            one.write();
            pause(Duration.ofSeconds(1));
        }
        one.down();
        long seconds = Duration.ofNanos(System.nanoTime() - locked).toSeconds();
        Pattern loss = Pattern.compile(
                ".* lacks at least [78] transactions, the last (\\d+) s of writes, and the maximum data loss is 5 s; to"
                        + " fail over manually, run .*");
        Matcher reason = await().atMost(LATER)
                .until(() -> loss.matcher(executor.blocker("orders").join()), Matcher::matches);
        // from the sample before the first write, and rounded up
        assertThat(Long.parseLong(reason.group(1))).isBetween(6L, seconds + 3);
        assertThat(two.readOnly && three.readOnly).isTrue();
        assertThat(cluster().isDemoting()).isFalse();
    }

    @Test
    void when_no_replica_sends_acks_then_automatic_failover_is_refused() throws Exception {
        start(true, 3);
        List<String> problems = new ArrayList<>();
        databases.forEach(each -> each.semiSync(each == one));
        List.of(two, three).forEach(each -> each.variables.put("rpl_semi_sync_slave_enabled", "OFF"));
        executor.planner("orders").failoverPolicy(cluster(), List.of(), 0, false, problems);
        assertThat(problems).singleElement().asString().startsWith("0 replicas send semi-sync ACKs");
    }

    @Test
    void when_the_semi_sync_timeout_is_the_maximum_then_automatic_failover_can_be_enabled() throws Exception {
        start(true, 3);
        List<String> problems = new ArrayList<>();
        semiSyncPolicy(List.of(), problems);
        one.variables.put("rpl_semi_sync_master_timeout", "18446744073709551615");
        assertThat(executor.planner("orders")
                        .failoverPolicy(cluster(), List.of(), 0, false, problems)
                        .isAutomatic())
                .isTrue();
        assertThat(problems).isEmpty();
    }

    /** An operator might do that because commits hung while the replicas were down. */
    @Test
    void when_semi_sync_is_disabled_on_the_master_then_automatic_failover_is_suspended() throws Exception {
        startWithSemiSyncFailover();
        pause(SEVERAL_ROUNDS);
        assertThat(cluster().policy().isAutomatic()).isTrue();
        one.variables.put("rpl_semi_sync_master_enabled", "OFF");
        await().atMost(LATER).until(() -> !cluster().policy().isAutomatic());
        await().atMost(LATER)
                .until(() -> topology.monitor().status("orders").orElseThrow().condition()
                        == Condition.FAILOVER_UNAVAILABLE);
    }

    @Test
    void when_the_required_acks_are_lowered_during_a_reparent_then_automatic_failover_is_suspended() throws Exception {
        start(false, 4);
        databases.forEach(each -> each.variables.put("rpl_semi_sync_master_wait_for_slave_count", "2"));
        List<String> problems = new ArrayList<>();
        node.setPolicy(semiSyncPolicy(List.of(), problems));
        assertThat(problems).isEmpty();
        three.down(); // keeps the reparent from completing
        reparent(two, false);
        awaitWritable(two, SOON);
        pause(SEVERAL_ROUNDS);
        assertThat(cluster().policy().isAutomatic()).isTrue();
        two.variables.put("rpl_semi_sync_master_wait_for_slave_count", "1");
        await().atMost(Patience.seconds(40)).until(() -> !cluster().policy().isAutomatic());
        assertThat(cluster().isReparenting()).isTrue();
    }

    @Tag("long")
    @Test
    void when_the_master_restarts_and_dies_during_the_cooldown_then_only_a_manual_failover_proceeds() throws Exception {
        isInCooldown = true;
        startWithSemiSyncFailover();
        pause(SEVERAL_ROUNDS.plusSeconds(2));
        two.fault = sql -> {
            if (sql.equals("stop slave io_thread")) {
                one.down();
            }
            return null;
        };
        one.restart();
        await().atMost(LATER).until(() -> cluster().isDemoting());
        pause(SEVERAL_ROUNDS.multipliedBy(2));
        assertThat(two.readOnly && three.readOnly).isTrue();
        assertThat(executor.blocker("orders").join()).endsWith("run heliograph failover orders");
        reparent(null, true);
        await().atMost(SOON).until(() -> !two.readOnly || !three.readOnly);
    }

    @Test
    void when_the_master_restarts_during_the_cooldown_then_it_is_made_writable_again() throws Exception {
        isInCooldown = true;
        startWithSemiSyncFailover();
        pause(SEVERAL_ROUNDS.plusSeconds(2));
        one.restart();
        awaitWritable(one, LATER);
        awaitCompletion();
        assertThat(two.readOnly && three.readOnly).isTrue();
        assertThat(node.state.machine().state().lastIndex()).as("one reparent").isLessThan(50);
    }

    /** It makes the backups, for example. */
    @Test
    void when_only_a_no_promote_replica_has_an_acknowledged_write_then_the_candidate_fetches_it_first()
            throws Exception {
        start(true, 3);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.setPolicy(semiSyncPolicy(List.of(three.address()), problems));
        assertThat(problems).isEmpty();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // until the node has sampled the master
        two.io = "Connecting"; // for a moment
        assertThat(one.acknowledgedWrite()).isTrue();
        one.down();
        awaitWritable(two, LATER);
        assertThat(two.has(one)).isTrue();
        assertThat(three.readOnly).isTrue();
        await().atMost(SOON).until(() -> three.source == two.address().port());
    }
}
