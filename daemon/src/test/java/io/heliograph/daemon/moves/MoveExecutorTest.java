package io.heliograph.daemon.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.Watch;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.daemon.moves.MovePlanner.Plan;
import io.heliograph.daemon.moves.MovePlanner.Wish;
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

/** One node moves the master of imitated databases, which fail in ways that real ones do only sometimes. */
@Execution(ExecutionMode.CONCURRENT)
class MoveExecutorTest {

    private static final Duration SOON = Patience.seconds(5);
    private static final Duration LATER = Patience.seconds(20);
    private static final Duration SEVERAL_ROUNDS = Duration.ofSeconds(5);

    private static final DatabaseLogin LOGIN = new DatabaseLogin("helio", "any", null, false);

    private final NamedServers named =
            new NamedServers(() -> this.node.state.machine().state());
    private final Logins logins = server ->
            named.clusterOf(Watch.Kind.MYSQL, server).map(alias -> LOGIN).orElse(null);
    private final DatabaseProbe probe = DatabaseProbe.mysql(logins, logins, Duration.ofSeconds(1));
    private final List<FakeDatabase> databases = new ArrayList<>();
    private FakeDatabase one;
    private FakeDatabase two;
    private FakeDatabase three;
    private TestNode node;
    private Topology topology;
    private MoveExecutor moves;
    private @Nullable Path program;
    private volatile List<String> undelivered = List.of();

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
        node.masters.set("orders", one.address(), true, 0, "");
        node.masters.watch("orders", Watch.Kind.MYSQL, addresses());
        topology = Topology.create(
                node.log,
                node.state.machine()::state,
                node.masters,
                Map.of(Watch.Kind.MYSQL, probe),
                named,
                Duration.ofSeconds(1),
                Duration.ZERO,
                false);
        moves = new MoveExecutor(
                node.log,
                node.state.machine()::state,
                node.masters,
                topology,
                probe,
                alias -> new MoveExecutor.Login("repl", "secret"),
                program,
                cluster -> undelivered,
                InstantSource.system());
        node.state.machine().onChange(topology::wake);
        node.state.machine().onChange(moves::wake);
        moves.start();
    }

    @AfterEach
    void stop() throws IOException {
        moves.close();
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

    private Plan plan(@Nullable FakeDatabase to, boolean isMasterOff) {
        return moves.planner("orders")
                .plan(cluster(), new Wish(to == null ? null : to.address(), isMasterOff, false, "test"));
    }

    private void move(@Nullable FakeDatabase to, boolean isMasterOff) {
        move(to, isMasterOff, false);
    }

    private void move(@Nullable FakeDatabase to, boolean isMasterOff, boolean isForced) {
        Plan plan = moves.planner("orders")
                .plan(cluster(), new Wish(to == null ? null : to.address(), isMasterOff, isForced, "test"));
        assertThat(plan.problems()).isEmpty();
        moves.begin("orders", plan, "me");
    }

    private void awaitOpen(FakeDatabase database, Duration limit) {
        await().atMost(limit).pollInterval(Duration.ofMillis(5)).untilAsserted(() -> assertThat(database.readOnly)
                .as(() -> moves.waitsFor("orders").join())
                .isFalse());
    }

    private void awaitEnd() {
        await().atMost(LATER).until(() -> !cluster().isMoving());
    }

    private static void pause(Duration time) {
        try {
            TimeUnit.MILLISECONDS.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- planned switches

    @Test
    void when_a_far_master_answers_late_once_then_the_switch_goes_on() throws Exception {
        start(true, 3);
        one.latencyMillis = 40;
        AtomicBoolean wasLate = new AtomicBoolean();
        one.disturbance = sql -> {
            if (one.readOnly && sql.startsWith("select @@global.read_only") && wasLate.compareAndSet(false, true)) {
                pause(Duration.ofMillis(1_300));
            }
            return null;
        };
        move(two, false);
        awaitOpen(two, SOON);
        awaitEnd();
    }

    @Test
    void when_a_third_server_is_far_away_or_answers_with_nonsense_then_applications_do_not_wait_for_it()
            throws Exception {
        start(true, 3);
        three.latencyMillis = 300;
        one.disturbance = sql -> {
            if (sql.equals("set global read_only = 1")) {
                three.moreStatus = Map.of("Seconds_Behind_Master", "18446744073709551615");
            }
            return null;
        };
        move(two, false);
        await().atMost(SOON).pollInterval(Duration.ofMillis(1)).until(() -> one.readOnly);
        awaitOpen(two, Duration.ofMillis(550)); // a question to the third server takes 600 ms
    }

    @Test
    void when_the_response_to_the_last_statement_is_lost_then_writes_stop_for_seconds_only() throws Exception {
        start(true, 3);
        one.disturbance = sql -> {
            one.readOnly |= sql.equals("set global read_only = 1");
            return sql.equals("set global read_only = 1") ? "hang" : null;
        };
        move(two, false);
        awaitOpen(two, SOON);
    }

    @Test
    void when_a_person_names_another_master_then_a_late_statement_opens_no_second_one() throws Exception {
        start(true, 3);
        AtomicBoolean isHanging = new AtomicBoolean();
        two.disturbance = sql -> {
            if (sql.equals("stop slave")) {
                isHanging.set(true);
                pause(Duration.ofSeconds(3));
            }
            return null;
        };
        move(two, false);
        await().atMost(SOON).untilTrue(isHanging);
        node.masters.failover("orders", three.address(), false, null, 0, "by hand", "me");
        three.follow(null);
        three.readOnly = false;
        pause(SEVERAL_ROUNDS);
        assertThat(two.readOnly).isTrue();
        assertThat(three.readOnly).isFalse();
    }

    /** Otherwise, a master with semi-synchronous replication would wait for it without a word. */
    @Test
    void when_the_old_master_cannot_log_in_at_the_new_one_then_the_move_does_not_end_and_says_why() throws Exception {
        start(true, 3);
        one.disturbance = sql -> {
            one.lastIoError = sql.startsWith("change master") ? "Access denied for user 'repl'" : one.lastIoError;
            return null;
        };
        move(two, false);
        awaitOpen(two, SOON);
        await().atMost(SOON).until(() -> moves.waitsFor("orders").join().contains("Access denied for user 'repl'"));
        assertThat(cluster().isMoving()).isTrue();
        node.masters.watch("orders", Watch.Kind.MYSQL, List.of(two.address(), three.address()));
        awaitEnd();
    }

    @Test
    void when_the_old_master_has_thousands_of_clients_then_it_follows_all_the_same() throws Exception {
        start(true, 2);
        one.clients = 8_000;
        move(two, false);
        awaitEnd();
        assertThat(one.clients).isZero();
    }

    /** Readers connect again at once. */
    @Test
    void when_a_person_returns_to_the_old_master_then_its_clients_stay() throws Exception {
        start(true, 3);
        AtomicInteger ended = new AtomicInteger();
        one.clients = 1_200;
        one.latencyMillis = 2;
        one.disturbance = sql -> {
            if (sql.startsWith("kill 1")) {
                ended.incrementAndGet();
                one.clients++;
            }
            return null;
        };
        move(two, false);
        awaitOpen(two, SOON);
        await().atMost(SOON).until(() -> ended.get() > 0);
        node.masters.failover("orders", one.address(), false, null, 0, "by hand", "me");
        int before = ended.get();
        pause(Duration.ofMillis(2_500));
        assertThat(ended.get()).as("one statement can be on its way").isLessThanOrEqualTo(before + 1);
    }

    @Test
    void when_the_master_is_switched_back_at_once_then_the_plan_waits_until_it_follows() throws Exception {
        start(true, 3);
        three.down(); // so long, the move does not end
        one.disturbance = sql -> {
            if (sql.startsWith("change master")) {
                pause(Duration.ofSeconds(1));
            }
            return null;
        };
        move(two, false);
        awaitOpen(two, SOON);
        Wish back = new Wish(one.address(), false, false, "test");
        assertThat(moves.plan(cluster(), back).problems()).isEmpty();
    }

    @Test
    void when_the_servers_are_far_away_then_a_switch_is_possible() throws Exception {
        start(true, 2);
        databases.forEach(each -> each.latencyMillis = 250);
        assertThat(plan(two, false).problems()).isEmpty();
    }

    @Test
    void when_mariadb_is_too_old_then_the_check_says_so() throws Exception {
        start(true, 2);
        two.version = "10.6.16-MariaDB";
        assertThat(plan(two, false).problems()).singleElement().asString().contains("10.6");
    }

    private void awaitGivenUp(String reason) {
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(cluster().moveOrNull().reason())
                        .startsWith("given up")
                        .contains(reason));
        awaitOpen(one, SOON);
        assertThat(two.readOnly).isTrue();
    }

    /** MariaDB lets some users do that. Looks that follow each other within milliseconds miss it. */
    @Test
    void when_somebody_writes_to_the_old_master_now_and_then_then_the_switch_is_given_up() throws Exception {
        start(true, 3);
        AtomicLong written = new AtomicLong();
        one.disturbance = sql -> {
            long now = System.nanoTime();
            if (sql.equals("set global read_only = 1")) {
                written.set(now);
            } else if (one.readOnly
                    && sql.startsWith("select @@global.read_only")
                    && now - written.get() >= Duration.ofMillis(30).toNanos()) {
                one.force();
            }
            return null;
        };
        move(two, false);
        awaitGivenUp("READ_ONLY ADMIN");
    }

    /** Only the time between two looks counts. */
    @Test
    void when_somebody_writes_to_the_old_master_during_a_late_response_then_the_switch_is_given_up() throws Exception {
        start(true, 3);
        one.disturbance = sql -> {
            if (one.readOnly && sql.contains("state like 'Commit%'")) {
                one.force();
                pause(Duration.ofMillis(100));
            }
            return null;
        };
        move(two, false);
        awaitGivenUp("READ_ONLY ADMIN");
    }

    @Test
    void when_a_commit_goes_on_although_the_old_master_is_read_only_then_the_switch_is_given_up() throws Exception {
        start(true, 3);
        one.committing = "cron@10.0.1.5:4711";
        move(two, false);
        awaitGivenUp("cron@10.0.1.5:4711");
    }

    // ---- conditions that are tried out

    @Test
    void when_the_old_master_could_not_log_in_at_the_new_one_then_the_check_says_so() throws Exception {
        start(true, 3);
        one.loginError = "Access denied for user 'repl'";
        assertThat(plan(two, false).problems())
                .containsExactly(
                        one.address() + " cannot replicate from " + two.address() + ": Access denied for user 'repl'");
    }

    /** Applications write so much that it is always some milliseconds behind. */
    @Test
    void when_the_new_master_lacks_the_very_last_writes_then_the_check_does_not_mind() throws Exception {
        start(true, 3);
        one.loginError = "start from GTID 0-1-9, which is not in the master's binlog";
        assertThat(plan(two, false).problems()).isEmpty();
    }

    @Test
    void when_a_backup_locks_the_new_master_then_the_check_says_so() throws Exception {
        start(true, 3);
        two.isLocked = true;
        assertThat(plan(two, false).problems()).singleElement().asString().contains("a backup may hold a lock");
    }

    /** A failover has the time for that, but applications would wait for a switch. */
    @Test
    void when_the_replicas_are_far_behind_then_a_switch_must_wait_but_automatic_failover_is_possible()
            throws Exception {
        start(true, 3);
        two.isSlow = true;
        three.isSlow = true;
        IntStream.range(0, 100_000).forEach(i -> one.force());
        assertThat(plan(two, false).problems()).singleElement().asString().contains("transactions to apply");
        List<String> problems = new ArrayList<>();
        watchAutomatically(List.of(), problems);
        assertThat(problems).isEmpty();
    }

    @Test
    void when_some_databases_are_not_in_the_binary_log_then_the_check_says_so() throws Exception {
        start(true, 3);
        one.variables.put("binlog_do_db", "shop");
        assertThat(plan(two, false).problems()).singleElement().asString().contains("binlog_do_db");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_master_moves_then_its_events_run_on_the_new_one_only(boolean isMariaDb) throws Exception {
        start(isMariaDb, 2);
        one.events.put("purge", "ENABLED");
        two.events.put("purge", "SLAVESIDE_DISABLED");
        one.events.put("off", "DISABLED");
        two.events.put("off", "SLAVESIDE_DISABLED");
        move(two, false);
        awaitEnd();
        assertThat(one.events).containsEntry("purge", "SLAVESIDE_DISABLED");
        assertThat(two.events).containsEntry("purge", "ENABLED").containsEntry("off", "DISABLED");
    }

    @Test
    void when_the_new_master_would_not_run_events_then_the_check_says_so() throws Exception {
        start(true, 2);
        two.variables.put("event_scheduler", "OFF");
        assertThat(plan(two, false).problems()).isEmpty();
        one.events.put("purge", "ENABLED");
        assertThat(plan(two, false).problems()).singleElement().asString().contains("event_scheduler = on");
    }

    @Test
    void when_a_switch_is_given_up_then_events_run_on_the_old_master_again() throws Exception {
        start(true, 2);
        one.events.put("purge", "ENABLED");
        one.disturbance = sql -> sql.equals("set global read_only = 1") ? "error: a statement runs for long" : null;
        move(two, false);
        awaitGivenUp("does not become read-only, because");
        await().atMost(SOON).until(() -> one.events.containsValue("ENABLED"));
    }

    /** Its disk is full, for example. */
    @Test
    void when_no_write_ends_on_the_master_then_a_replica_can_replace_it() throws Exception {
        start(true, 3);
        topology.start();
        one.isStuck = true;
        await().atMost(LATER)
                .until(() -> topology.monitor().status("orders").orElseThrow().condition() == Condition.WRITES_WAIT);
        assertThat(topology.monitor().status("orders").orElseThrow().command("orders"))
                .isEqualTo("heliograph cluster switch orders --any --master-is-off");
        assertThat(plan(two, false).problems()).singleElement().asString().endsWith("add --master-is-off");
        move(null, true);
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        assertThat(one.readOnly).isTrue();
    }

    /** A dead master is never repaired, and its address belongs to another application now. */
    @Test
    void when_another_server_gets_the_address_of_a_former_master_then_nobody_changes_it() throws Exception {
        start(true, 3);
        IntStream.range(0, 100).forEach(i -> one.write());
        topology.start();
        await().atMost(LATER)
                .until(() -> !cluster().watch().orElseThrow().known().isEmpty());
        one.down();
        move(two, true);
        awaitOpen(two, SOON);
        one.executed.clear();
        one.lastOrigin = 1; // as many first masters
        one.executed.put(1, 3L);
        one.uptime = 5;
        one.isDown = false;
        await().atMost(SOON)
                .until(() -> moves.waitsFor("orders").join().startsWith(one.address() + " has other data than before"));
        pause(SEVERAL_ROUNDS);
        assertThat(one.readOnly).isFalse();
        assertThat(one.source).isZero();
    }

    @Test
    void when_a_person_has_stopped_a_replica_then_it_follows_the_new_master_without_being_started() throws Exception {
        start(true, 4);
        FakeDatabase saved = databases.get(2);
        saved.io = "No";
        saved.sql = "No";
        move(two, false);
        awaitEnd();
        assertThat(saved.source).isEqualTo(two.address().port());
        assertThat(saved.io + saved.sql).isEqualTo("NoNo");
    }

    @Test
    void when_a_replica_has_a_replica_of_its_own_then_that_stays_there() throws Exception {
        start(true, 4);
        three.follow(databases.get(2));
        move(two, false);
        awaitEnd();
        assertThat(three.source).isEqualTo(databases.get(2).address().port());
    }

    /** The only other replica is off, so that each write would wait for ever. */
    @Tag("long")
    @Test
    void when_nobody_acknowledges_the_writes_of_the_new_master_then_it_goes_on_alone_and_a_person_decides()
            throws Exception {
        startAutomatically();
        three.down();
        pause(SEVERAL_ROUNDS);
        one.down();
        move(two, true, true);
        awaitOpen(two, SOON);
        await().atMost(LATER).until(() -> !two.isOn("rpl_semi_sync_master_enabled"));
        assertThat(cluster().policy().isSuspended()).isTrue();
        three.isDown = false;
        await().atMost(LATER).until(() -> two.isOn("rpl_semi_sync_master_enabled"));
    }

    // ---- dead masters

    @Test
    void when_a_far_former_master_returns_open_then_it_is_closed() throws Exception {
        start(true, 3);
        one.latencyMillis = 40;
        one.down();
        move(two, true);
        awaitOpen(two, SOON);
        one.isDown = false;
        await().atMost(LATER).until(() -> one.readOnly);
        awaitEnd();
    }

    /** MariaDB commits them together, and one of them waits for the acknowledgement. */
    @Test
    void when_a_former_master_returns_with_waiting_writes_then_no_client_hears_that_they_have_succeeded()
            throws Exception {
        start(true, 3);
        databases.forEach(each -> each.semiSync(each == one));
        one.down();
        move(two, true);
        awaitOpen(two, SOON);
        one.clients = 900;
        one.unseen = 50;
        one.isCommitting = true;
        one.isDown = false;
        await().atMost(LATER).until(() -> one.readOnly);
        awaitEnd();
        assertThat(one.falselyAcknowledged).isZero();
        assertThat(one.clients).isZero();
    }

    /** Somebody had promoted it long ago, and left its replication configured. */
    @Test
    void when_a_former_master_with_an_old_source_returns_open_then_it_is_closed() throws Exception {
        start(true, 3);
        one.down();
        move(two, true);
        awaitOpen(two, SOON);
        one.follow(three);
        one.io = "No";
        one.sql = "No";
        one.force();
        one.readOnly = false;
        one.isDown = false;
        await().atMost(LATER).until(() -> one.readOnly);
    }

    @Test
    void when_two_mysql_servers_were_switched_before_then_the_one_that_is_left_replaces_the_other() throws Exception {
        start(false, 2);
        two.executed.put(2, 50L); // it was the master once
        one.executed.put(2, 50L);
        topology.start();
        await().atMost(LATER).until(() -> cluster().watch().orElseThrow().known().stream()
                .anyMatch(known -> known.position().contains(":1-50")));
        one.down();
        move(two, true);
        awaitOpen(two, SOON);
    }

    // ---- automatic failover

    private FailoverPolicy watchAutomatically(List<HostPort> never, List<String> problems) {
        databases.forEach(each -> each.semiSync(each == one));
        return moves.planner("orders").failoverPolicy(cluster(), never, 0, false, problems);
    }

    private void startAutomatically() throws Exception {
        start(true, 3);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.masters.setPolicy("orders", watchAutomatically(List.of(), problems));
        assertThat(problems).isEmpty();
    }

    @Test
    void when_the_master_dies_then_a_replica_with_all_acknowledged_writes_replaces_it() throws Exception {
        startAutomatically();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // the nodes remember what the master had
        two.io = "Connecting"; // for a moment
        assertThat(one.acknowledgedWrite()).isTrue();
        one.down();
        two.io = "Yes";
        awaitOpen(three, LATER);
        assertThat(three.has(one)).isTrue();
        assertThat(two.readOnly).isTrue();
    }

    /** A node that hears nobody may be the one that is cut off. */
    @Test
    void when_too_few_replicas_say_that_they_have_lost_the_master_then_its_keys_stay() throws Exception {
        startAutomatically();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // the nodes remember what the master had
        for (FakeDatabase each : databases) {
            each.down();
        }
        await().atMost(LATER)
                .until(() -> moves.waitsFor("orders").join().startsWith("too few replicas say that they have lost"));
        assertThat(cluster().isClosing()).isFalse();
        two.isDown = false;
        three.isDown = false;
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
    }

    /** The new master could not get the last writes from there. */
    @Test
    void when_a_server_that_never_leads_acknowledges_writes_and_applies_them_late_then_the_check_says_so()
            throws Exception {
        start(true, 3);
        three.moreStatus = Map.of("SQL_Delay", "3600");
        List<String> problems = new ArrayList<>();
        watchAutomatically(List.of(three.address()), problems);
        assertThat(problems).singleElement().asString().contains("SQL_Delay");
    }

    /** Its writes would hang, and nobody could prove later that none is lost. */
    /** Its replicas do not know which events were disabled. */
    @Test
    void when_a_dead_master_does_not_return_then_its_events_run_on_the_new_one_all_the_same() throws Exception {
        start(true, 3);
        topology.start();
        one.events.put("purge", "ENABLED");
        one.events.put("off", "DISABLED");
        for (FakeDatabase replica : List.of(two, three)) {
            replica.events.put("purge", "SLAVESIDE_DISABLED");
            replica.events.put("off", "SLAVESIDE_DISABLED");
        }
        node.masters.setPolicy("orders", watchAutomatically(List.of(), new ArrayList<>()));
        pause(SEVERAL_ROUNDS.plusSeconds(2));
        one.down();
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        FakeDatabase next = two.readOnly ? three : two;
        await().atMost(LATER).untilAsserted(() -> assertThat(next.events)
                .containsEntry("purge", "ENABLED")
                .containsEntry("off", "DISABLED"));
    }

    private void startLosing() throws Exception {
        start(true, 3);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.masters.setPolicy(
                "orders", moves.planner("orders").failoverPolicy(cluster(), List.of(), 5_000, false, problems));
        assertThat(problems).isEmpty();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // the nodes remember what the master had
    }

    @Test
    void when_replication_is_asynchronous_then_a_replica_with_all_but_the_last_writes_replaces_a_dead_master()
            throws Exception {
        startLosing();
        two.isLocked = true;
        three.isLocked = true;
        one.write(); // lost
        one.down();
        await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        assertThat(cluster().moveOrNull().semiSync().needed()).isZero();
    }

    /** Their proxies would still lead applications to the old master. */
    @Test
    void when_a_store_still_names_a_dead_master_then_the_new_one_waits_for_it() throws Exception {
        startLosing();
        undelivered = List.of("consul");
        one.down();
        await().atMost(LATER).pollInterval(Duration.ofMillis(10)).until(() -> moves.waitsFor("orders")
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
    void when_the_operator_has_a_program_then_it_must_succeed_before_a_failover(String text, @TempDir Path directory)
            throws Exception {
        program = directory.resolve("fence");
        Path calls = directory.resolve("calls");
        Files.writeString(program, "#!/bin/sh\necho $* >> " + calls + "\n" + text + "\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        startLosing();
        one.down();
        if (text.endsWith("0")) {
            await().atMost(LATER).until(() -> !two.readOnly || !three.readOnly);
        } else {
            await().atMost(LATER).until(() -> moves.waitsFor("orders")
                    .join()
                    .startsWith("fence allows no failover: the power switch does not respond; to replace"));
            assertThat(two.readOnly && three.readOnly).isTrue();
            assertThat(cluster().isClosing()).isFalse();
        }
        assertThat(Files.readAllLines(calls))
                .containsExactly("orders 127.0.0.1 " + one.address().port());
    }

    @Test
    void when_failovers_are_paused_or_the_master_is_in_maintenance_then_it_is_replaced_after_the_end()
            throws Exception {
        startLosing();
        long now = System.currentTimeMillis();
        commit(new Command.Pause("", null, now + 3_600_000, now));
        commit(new Command.Pause("orders", one.address(), now + 3_600_000, now));
        one.down();
        await().atMost(LATER).until(() -> condition() == Condition.MASTER_IN_MAINTENANCE);
        commit(new Command.Pause("orders", one.address(), 0, now));
        await().atMost(LATER)
                .until(() -> moves.waitsFor("orders").join().startsWith("automatic failover is paused until"));
        assertThat(two.readOnly && three.readOnly).isTrue();
        commit(new Command.Pause("", null, 0, now));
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
    void when_a_replica_is_in_maintenance_then_another_one_replaces_a_dead_master() throws Exception {
        startLosing();
        long now = System.currentTimeMillis();
        commit(new Command.Pause("orders", two.address(), now + 3_600_000, now));
        one.down();
        awaitOpen(three, LATER);
        assertThat(two.readOnly).isTrue();
    }

    @Test
    void when_a_replica_of_a_replica_becomes_the_master_then_the_others_follow_it() throws Exception {
        start(true, 4);
        three.follow(two);
        databases.get(2).follow(two);
        move(three, false);
        awaitEnd();
        assertThat(three.readOnly).isFalse();
        assertThat(List.of(one.source, two.source, databases.get(2).source))
                .containsExactly(
                        three.address().port(),
                        three.address().port(),
                        two.address().port());
    }

    @Test
    void when_the_source_of_a_replica_dies_then_it_follows_the_master() throws Exception {
        start(true, 4);
        three.follow(two);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.masters.setPolicy(
                "orders", moves.planner("orders").failoverPolicy(cluster(), List.of(), 5_000, false, problems));
        assertThat(problems).isEmpty();
        two.down();
        three.io = "Connecting";
        await().atMost(LATER).until(() -> three.source == one.address().port());
        assertThat(databases.get(2).source).isEqualTo(one.address().port());
    }

    @Tag("long")
    @Test
    void when_more_writes_would_be_lost_than_allowed_then_a_person_decides() throws Exception {
        startLosing();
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
                ".* lacks at least [78] transactions, the last (\\d+) s of writes, and at most 5 s may be lost; to"
                        + " replace the master, run .*");
        Matcher reason = await().atMost(LATER)
                .until(() -> loss.matcher(moves.waitsFor("orders").join()), Matcher::matches);
        // from the sample before the first write, and rounded up
        assertThat(Long.parseLong(reason.group(1))).isBetween(6L, seconds + 3);
        assertThat(two.readOnly && three.readOnly).isTrue();
        assertThat(cluster().isClosing()).isFalse();
    }

    @Test
    void when_no_replica_acknowledges_writes_then_no_automatic_failover_is_possible() throws Exception {
        start(true, 3);
        List<String> problems = new ArrayList<>();
        databases.forEach(each -> each.semiSync(each == one));
        List.of(two, three).forEach(each -> each.variables.put("rpl_semi_sync_slave_enabled", "OFF"));
        moves.planner("orders").failoverPolicy(cluster(), List.of(), 0, false, problems);
        assertThat(problems).singleElement().asString().startsWith("0 replicas acknowledge writes");
    }

    @Test
    void when_the_master_waits_for_replicas_for_ever_then_automatic_failover_is_possible() throws Exception {
        start(true, 3);
        List<String> problems = new ArrayList<>();
        watchAutomatically(List.of(), problems);
        one.variables.put("rpl_semi_sync_master_timeout", "18446744073709551615");
        assertThat(moves.planner("orders")
                        .failoverPolicy(cluster(), List.of(), 0, false, problems)
                        .isAutomatic())
                .isTrue();
        assertThat(problems).isEmpty();
    }

    /** Because writes waited, for example, when the replicas were down. */
    @Test
    void when_somebody_switches_the_fence_off_then_automatic_failover_ends_with_a_condition() throws Exception {
        startAutomatically();
        pause(SEVERAL_ROUNDS);
        assertThat(cluster().policy().isAutomatic()).isTrue();
        one.variables.put("rpl_semi_sync_master_enabled", "OFF");
        await().atMost(LATER).until(() -> !cluster().policy().isAutomatic());
        await().atMost(LATER)
                .until(() ->
                        topology.monitor().status("orders").orElseThrow().condition() == Condition.FAILOVER_SUSPENDED);
    }

    @Test
    void when_fewer_acknowledgements_are_enough_during_a_move_then_automatic_failover_ends() throws Exception {
        start(false, 4);
        databases.forEach(each -> each.variables.put("rpl_semi_sync_master_wait_for_slave_count", "2"));
        List<String> problems = new ArrayList<>();
        node.masters.setPolicy("orders", watchAutomatically(List.of(), problems));
        assertThat(problems).isEmpty();
        three.down(); // for weeks: so long, the move does not end
        move(two, false);
        awaitOpen(two, SOON);
        pause(SEVERAL_ROUNDS);
        assertThat(cluster().policy().isAutomatic()).isTrue();
        two.variables.put("rpl_semi_sync_master_wait_for_slave_count", "1");
        await().atMost(Patience.seconds(40)).until(() -> !cluster().policy().isAutomatic());
        assertThat(cluster().isMoving()).isTrue();
    }

    @Tag("long")
    @Test
    void when_the_master_returns_and_dies_again_within_an_hour_then_a_person_must_replace_it() throws Exception {
        startAutomatically();
        pause(SEVERAL_ROUNDS.plusSeconds(2));
        node.masters.setPolicy("orders", cluster().policy().failedOver(System.currentTimeMillis() - 20 * 60_000));
        two.disturbance = sql -> {
            if (sql.equals("stop slave io_thread")) {
                one.down();
            }
            return null;
        };
        one.restart();
        await().atMost(LATER).until(() -> cluster().isClosing());
        pause(SEVERAL_ROUNDS.multipliedBy(2));
        assertThat(two.readOnly && three.readOnly).isTrue();
        assertThat(moves.waitsFor("orders").join()).contains("--master-is-off");
        move(null, true);
        await().atMost(SOON).until(() -> !two.readOnly || !three.readOnly);
    }

    @Test
    void when_the_new_master_restarts_within_an_hour_then_it_accepts_writes_again() throws Exception {
        startAutomatically();
        pause(SEVERAL_ROUNDS.plusSeconds(2));
        node.masters.setPolicy("orders", cluster().policy().failedOver(System.currentTimeMillis() - 20 * 60_000));
        one.restart();
        awaitOpen(one, LATER);
        awaitEnd();
        assertThat(two.readOnly && three.readOnly).isTrue();
        assertThat(node.state.machine().state().lastIndex()).as("one move").isLessThan(50);
    }

    /** It makes the backups, for example. */
    @Test
    void
            when_only_a_server_that_never_leads_has_an_acknowledged_write_then_another_one_gets_it_and_replaces_the_master()
                    throws Exception {
        start(true, 3);
        topology.start();
        List<String> problems = new ArrayList<>();
        node.masters.setPolicy("orders", watchAutomatically(List.of(three.address()), problems));
        assertThat(problems).isEmpty();
        pause(SEVERAL_ROUNDS.plusSeconds(2)); // the nodes remember what the master had
        two.io = "Connecting"; // for a moment
        assertThat(one.acknowledgedWrite()).isTrue();
        one.down();
        awaitOpen(two, LATER);
        assertThat(two.has(one)).isTrue();
        assertThat(three.readOnly).isTrue();
        await().atMost(SOON).until(() -> three.source == two.address().port());
    }
}
