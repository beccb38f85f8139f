package io.heliograph.failover.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.fakes.LogLines;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.Outcome.State;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.failover.db.client.Logins;
import io.heliograph.failover.db.client.MySqlAdmin;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Operations on fake databases, which inject faults that real servers show only rarely. */
@Tag("ci")
class AdminConnectionsTest {

    private static final Logins LOGINS = server -> new DatabaseLogin("helio", "any", null, false);
    private static final Operation<Boolean> PROMOTE = new Operation.Promote(0, 0);

    // parts of a fence's queries of the process list
    private static final String AWAITS_ACK = "where state like 'Waiting for semi-sync%'";
    private static final String QUEUES_WRITES = "where id = is_used_lock(";

    private final DatabaseProbe probe = DatabaseProbe.mysql(LOGINS, LOGINS, Patience.seconds(1));
    private final AdminConnections admin = connections();
    /** Ends every {@link #hold}. */
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    private final LogLines logLines = LogLines.of(MySqlAdmin.class.getPackageName());
    private FakeDatabase master;
    private FakeDatabase replica;

    private AdminConnections connections() {
        return new AdminConnections(probe, alias -> new ReplicationLogin("repl", "se'cret"));
    }

    private void start(boolean isMariaDb) throws IOException {
        master = new FakeDatabase(1, isMariaDb);
        replica = new FakeDatabase(2, isMariaDb);
        replica.follow(master);
        master.write();
        read(master);
        read(replica);
    }

    @AfterEach
    void stop() throws IOException {
        released.complete(null);
        logLines.close();
        admin.close();
        probe.close();
        master.close();
        replica.close();
    }

    /** The response is from Percona's manual, "Binary logs and replication improvements". */
    @Test
    void when_the_marker_is_not_logged_then_it_fails_and_names_the_variable() throws IOException {
        start(false);
        master.variables.put("binlog_skip_flush_commands", "ON");

        Outcome<GtidSet> marked = admin.execute("orders", master.address(), new Operation.WriteMarker(), () -> true);

        assertThat(marked.state()).isEqualTo(Outcome.State.ERROR);
        assertThat(marked.message()).contains("binlog_skip_flush_commands");
    }

    /** The file name is from MariaDB's {@code Docs/replication/binlog.md}. */
    @Test
    void when_the_binary_log_is_in_innodb_then_the_server_is_probed_but_not_reparented() throws IOException {
        start(true);
        master.binaryLog = "binlog-000001.ibb";

        ServerStatus status = probe.probeOnce(master.address()).join();

        assertThat(status.isWritable()).isTrue();
        assertThat(status.starts()).isZero();
        assertThat(status.replicationBlockers()).singleElement().asString().contains("binlog_storage_engine");
    }

    private void read(FakeDatabase server) {
        assertThat(admin.readLocked("orders", server.address()).message()).isEmpty();
    }

    private <T> Outcome<T> execute(FakeDatabase server, Operation<T> operation) {
        return admin.execute("orders", server.address(), operation, () -> true);
    }

    private void succeed(FakeDatabase server, Operation<Boolean> operation) {
        assertThat(execute(server, operation)).isEqualTo(Outcome.ok(true));
    }

    private static Operation<Boolean> repoint(FakeDatabase source) {
        return new Operation.Repoint(source.address(), GtidSet.NONE, Operation.Acks.UNCHANGED, true, true);
    }

    /** Starts a call, and returns once the server has received this statement, whose response it holds back. */
    private <T> CompletableFuture<T> hold(FakeDatabase server, String statement, Supplier<T> call) {
        CompletableFuture<Void> received = new CompletableFuture<>();
        server.fault = sql -> {
            if (sql.startsWith(statement)) {
                received.complete(null);
                released.join();
            }
            return null;
        };
        CompletableFuture<T> result = CompletableFuture.supplyAsync(call, task -> new Thread(task).start());
        assertThat(received).succeedsWithin(Patience.seconds(5));
        return result;
    }

    // ---- connections and locks

    @Test
    void when_the_connection_is_lost_then_only_a_read_reconnects() throws IOException {
        start(true);
        replica.down();
        replica.isDown = false;

        // the first one may be sent before this node notices the loss
        assertThat(execute(replica, PROMOTE).state()).isIn(State.NOT_SENT, State.UNREACHABLE);
        assertThat(execute(replica, PROMOTE).state()).isEqualTo(State.NOT_SENT);
        assertThat(replica.readOnly).isTrue();

        assertThat(admin.readLocked("orders", replica.address()).result()).isEmpty();
        read(replica);
        succeed(replica, PROMOTE);
        assertThat(replica.readOnly).isFalse();
    }

    @Test
    void when_the_next_leader_takes_the_lock_then_the_rest_of_an_operation_does_not_run() throws IOException {
        start(true);
        CompletableFuture<Outcome<Boolean>> late = hold(replica, "stop slave", () -> execute(replica, PROMOTE));

        try (AdminConnections next = connections()) {
            assertThat(next.readLocked("orders", replica.address()).state()).isEqualTo(State.OK);
            released.complete(null);

            assertThat(late.join().state()).isEqualTo(State.UNREACHABLE);
            assertThat(replica.readOnly).isTrue();
        }
    }

    @Test
    void when_the_next_leader_has_taken_the_lock_then_the_next_read_fails_and_does_not_take_it_back()
            throws IOException {
        start(true);
        try (AdminConnections next = connections()) {
            next.readLocked("orders", replica.address());
            await().until(() -> execute(replica, PROMOTE).state() == State.NOT_SENT);

            assertThat(admin.readLocked("orders", replica.address()).result()).isEmpty();

            assertThat(next.execute("orders", replica.address(), PROMOTE, () -> true))
                    .isEqualTo(Outcome.ok(true));
        }
    }

    @Test
    void when_a_fence_fails_after_it_has_disabled_semi_sync_then_semi_sync_is_enabled_again() throws IOException {
        start(true);
        master.semiSync(true);
        read(master);
        master.fault = sql -> {
            if (!sql.equals("set global read_only = 1")) {
                // a commit that outlives the kills still waits for its ACK
                master.clients = sql.contains(AWAITS_ACK) || sql.contains(QUEUES_WRITES) ? 1 : 0;
                return null;
            }
            await().until(() -> !master.isOn("rpl_semi_sync_master_enabled"));
            released.complete(null);
            return "error: lock wait timeout exceeded";
        };

        assertThat(execute(master, new Operation.Fence()).state()).isEqualTo(State.ERROR);

        assertThat(released).as("semi-sync was disabled").isDone();
        assertThat(master.isOn("rpl_semi_sync_master_enabled")).isTrue();
    }

    @Test
    void when_a_rollback_ends_during_a_fence_then_the_same_attempt_completes() throws IOException {
        start(true);
        master.semiSync(true);
        read(master);
        AtomicInteger polls = new AtomicInteger();
        master.fault = sql -> {
            if (sql.equals("set global read_only = 1")) {
                await().until(() -> !master.isOn("rpl_semi_sync_master_enabled"));
            } else {
                boolean rollsBack = sql.contains("ROLLING BACK") && polls.incrementAndGet() < 3;
                master.clients = rollsBack || sql.contains(AWAITS_ACK) || sql.contains(QUEUES_WRITES) ? 1 : 0;
            }
            return null;
        };

        assertThat(execute(master, new Operation.Fence()).state()).isEqualTo(State.OK);

        assertThat(polls).hasValue(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"no commit waits", "writes are not queued yet", "a statement rolls back"})
    void when_more_than_missing_acks_delays_a_fence_then_semi_sync_stays_on(String cause) throws IOException {
        List<String> threads = switch (cause) {
            case "no commit waits" -> List.of(QUEUES_WRITES);
            case "writes are not queued yet" -> List.of(AWAITS_ACK);
            default -> List.of(QUEUES_WRITES, AWAITS_ACK, "ROLLING BACK");
        };
        start(true);
        master.semiSync(true);
        read(master);
        List<String> statements = new CopyOnWriteArrayList<>();
        master.fault = sql -> {
            statements.add(sql);
            if (sql.equals("set global read_only = 1")) {
                await().during(Duration.ofSeconds(2)).until(() -> true);
                return "error: lock wait timeout exceeded";
            }
            master.clients = threads.stream().anyMatch(sql::contains) ? 1 : 0;
            return null;
        };

        assertThat(execute(master, new Operation.Fence()).state()).isEqualTo(State.ERROR);

        assertThat(statements).noneMatch(sql -> sql.contains("rpl_semi_sync_master_enabled = 0"));
    }

    @Test
    void when_a_cluster_is_released_during_a_statement_then_the_operation_ends_at_once() throws IOException {
        start(true);
        CompletableFuture<Outcome<Boolean>> running = hold(replica, "stop slave", () -> execute(replica, PROMOTE));

        assertThat(CompletableFuture.runAsync(() -> admin.release("orders"))).succeedsWithin(Patience.seconds(2));

        assertThat(running).succeedsWithin(Patience.seconds(2));
        assertThat(running.join().state()).isEqualTo(State.UNREACHABLE);
        assertThat(execute(master, new Operation.Demote()).state()).isEqualTo(State.NOT_SENT);
    }

    @Test
    void when_a_read_fails_then_the_outcome_says_whether_the_server_is_up() throws IOException {
        start(true);
        master.fault = sql -> "error: too many connections";
        replica.down();

        assertThat(admin.readLocked("orders", master.address()))
                .isEqualTo(Outcome.failed(State.ERROR, "Too many connections (error 1040)"));
        assertThat(admin.readLocked("orders", replica.address()).result())
                .as("the loss of the lock")
                .isEmpty();
        assertThat(admin.readLocked("orders", replica.address()).state()).isEqualTo(State.UNREACHABLE);
    }

    @Test
    void when_this_node_has_no_login_for_a_server_then_nothing_is_sent() throws IOException {
        start(true);
        try (DatabaseProbe unnamed = DatabaseProbe.mysql(server -> null, server -> null, Patience.seconds(1))) {
            for (AdminConnections each :
                    List.of(new AdminConnections(null, alias -> null), new AdminConnections(unnamed, alias -> null))) {
                assertThat(each.readLocked("orders", master.address()).state()).isEqualTo(State.NOT_SENT);
                assertThat(each.inspect("orders", master.address(), new Inspection.ReadDisabledEvents())
                                .state())
                        .isEqualTo(State.NOT_SENT);
            }
        }
    }

    /** Applications cannot write meanwhile. */
    @Test
    void when_the_response_to_a_demotion_is_lost_then_the_operation_ends_within_seconds() throws IOException {
        start(true);
        assertThat(hold(master, "set global read_only = 1", () -> execute(master, new Operation.Demote())))
                .succeedsWithin(Patience.seconds(5))
                .extracting(Outcome::state)
                .isEqualTo(State.UNREACHABLE);
        assertThat(admin.readLocked("orders", master.address()).result())
                .as("the loss of the lock")
                .isEmpty();
        read(master);
    }

    @Test
    void when_a_connection_is_lost_with_several_statements_pending_then_the_operation_ends_at_once()
            throws IOException {
        start(true);
        CompletableFuture<Outcome<Duration>> demotion =
                hold(master, "set session lock_wait_timeout = 1", () -> execute(master, new Operation.Demote()));

        master.down();

        assertThat(demotion.join().message()).isNotEmpty().doesNotStartWith("no response");
    }

    // ---- guards

    @Test
    void when_the_guard_fails_during_a_promotion_then_the_server_stays_read_only() throws IOException {
        start(true);
        AtomicBoolean isWanted = new AtomicBoolean(true);
        CompletableFuture<Outcome<Boolean>> late =
                hold(replica, "reset slave", () -> admin.execute("orders", replica.address(), PROMOTE, isWanted::get));

        isWanted.set(false);
        released.complete(null);

        assertThat(late.join().state()).isEqualTo(State.NOT_SENT);
        assertThat(replica.readOnly).isTrue();
    }

    /** The operator has published the old master again. */
    @Test
    void when_the_guard_fails_while_clients_are_killed_then_the_others_stay_connected() throws IOException {
        start(true);
        succeed(replica, PROMOTE);
        master.clients = 1_200;

        assertThat(admin.execute("orders", master.address(), repoint(replica), () -> master.clients > 1_190)
                        .state())
                .isEqualTo(State.NOT_SENT);
        assertThat(master.clients)
                .as("the guard is checked before each round trip of 1,000")
                .isEqualTo(200);
    }

    // ---- former masters

    @Test
    void when_a_former_master_has_thousands_of_clients_then_it_is_still_repointed() throws IOException {
        start(true);
        succeed(replica, PROMOTE);
        master.clients = 8_000;

        succeed(master, repoint(replica));

        assertThat(master.clients).isZero();
        assertThat(master.source).isEqualTo(replica.address().port());
    }

    /** MariaDB commits them as a group, whose leader waits for the ACK. */
    @Test
    void when_a_master_with_pending_commits_is_fenced_then_no_client_is_told_that_they_succeeded() throws IOException {
        start(true);
        master.semiSync(true);
        master.clients = 900;
        master.unseen = 50;
        master.isCommitting = true;
        read(master);

        assertThat(execute(master, new Operation.Fence()).state()).isEqualTo(State.OK);

        assertThat(master.readOnly).isTrue();
        assertThat(master.falselyAcknowledged).isZero();
        assertThat(master.clients).isZero();
    }

    @Test
    void when_a_client_cannot_be_killed_then_fencing_names_the_privilege_and_the_server_still_rejoins()
            throws IOException {
        start(false);
        master.clients = 3;
        master.fault = sql -> sql.equals("kill 100000") ? "error: you are not owner of thread" : null;

        assertThat(execute(master, new Operation.Fence()).message()).contains("system_user");
        assertThat(master.clients).as("the others are killed").isOne();

        succeed(replica, PROMOTE);
        read(replica);
        succeed(master, repoint(replica));
    }

    @Test
    void when_a_master_refuses_read_only_then_fencing_fails_and_semi_sync_stays_on() throws IOException {
        start(true);
        master.semiSync(true);
        read(master);
        master.fault = sql -> sql.equals("set global read_only = 1") ? "error: access denied" : null;

        assertThat(execute(master, new Operation.Fence()).state()).isEqualTo(State.ERROR);
        assertThat(master.isOn("rpl_semi_sync_master_enabled")).isTrue();
    }

    /** A commit that read_only rejects can be seen once. */
    @Test
    void when_two_consecutive_searches_see_a_commit_then_the_second_names_its_client() throws IOException {
        start(true);
        master.committing = "cron@10.0.1.5:4711";

        assertThat(execute(master, new Operation.FindCommittingClient())).isEqualTo(Outcome.ok(""));
        assertThat(execute(master, new Operation.FindCommittingClient())).isEqualTo(Outcome.ok("cron@10.0.1.5:4711"));
    }

    // ---- repointing

    @Test
    void when_the_admin_connection_of_the_source_hangs_then_a_replica_is_still_repointed() throws IOException {
        start(true);
        master.write(); // unknown to the last read of the source
        CompletableFuture<?> hanging =
                hold(master, "set global rpl_semi", () -> execute(master, new Operation.SetSemiSync(true)));

        succeed(replica, repoint(master));

        assertThat(hanging).isNotDone();
    }

    @Test
    void when_a_server_would_skip_its_own_lost_transactions_then_it_is_not_repointed() throws IOException {
        start(true);
        replica.follow(null);
        master.executed.put(2, 1L);
        read(master);
        read(replica);

        assertThat(execute(replica, repoint(master)).message()).startsWith("it has lost 1 of its own transactions");
        assertThat(replica.source).isZero();
    }

    /** A backup has the position, but does not list earlier masters. */
    @Test
    void when_a_former_master_was_rebuilt_from_a_backup_then_it_is_repointed() throws IOException {
        start(true);
        master.executed.put(2, 1L);
        master.write();
        replica.follow(null);
        replica.executed.put(1, master.executed.get(1));
        read(master);
        read(replica);

        succeed(replica, repoint(master));

        assertThat(replica.source).isNotZero();
    }

    @Test
    void when_the_source_is_unreachable_then_the_repointed_server_does_not_count_as_unreachable() throws IOException {
        start(true);
        replica.writePrivileged();
        master.down();

        assertThat(execute(replica, repoint(master)).state()).isEqualTo(State.ERROR);
    }

    // ---- scheduled events

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void when_the_master_changes_then_events_run_on_the_new_one_only(boolean isMariaDb) throws IOException {
        start(isMariaDb);
        master.events.putAll(Map.of("purge", "ENABLED", "off", "DISABLED"));
        replica.events.putAll(Map.of("purge", "SLAVESIDE_DISABLED", "off", "SLAVESIDE_DISABLED"));

        assertThat(execute(master, new Operation.Demote()).state()).isEqualTo(State.OK);
        succeed(
                replica,
                new Operation.EnableEvents(
                        admin.inspect("orders", master.address(), new Inspection.ReadDisabledEvents())
                                .value()));

        assertThat(master.events).isEqualTo(Map.of("purge", "SLAVESIDE_DISABLED", "off", "DISABLED"));
        assertThat(replica.events).isEqualTo(Map.of("purge", "ENABLED", "off", "DISABLED"));
    }

    @Test
    void when_the_disabled_events_are_unknown_then_no_replicated_event_is_enabled() throws IOException {
        start(true);
        succeed(replica, new Operation.EnableEvents(null));

        replica.events.put("purge", "SLAVESIDE_DISABLED");

        assertThat(execute(replica, new Operation.EnableEvents(null))).isEqualTo(Outcome.ok(false));
        assertThat(replica.events).containsEntry("purge", "SLAVESIDE_DISABLED");
    }

    @Test
    void when_a_demotion_fails_then_the_events_of_the_master_can_be_enabled_again() throws IOException {
        start(true);
        master.events.put("purge", "ENABLED");
        master.fault = sql -> sql.equals("set global read_only = 1") ? "error: access denied" : null;

        assertThat(execute(master, new Operation.Demote()).message()).contains("Access denied");
        succeed(master, new Operation.EnableEvents(Set.of()));

        assertThat(master.events).containsEntry("purge", "ENABLED");
    }

    // ---- log

    @Test
    void when_a_server_is_promoted_again_later_then_its_statements_are_logged_again() throws IOException {
        start(true);
        List<String> log = logLines.messages();

        succeed(replica, PROMOTE);
        assertThat(execute(replica, new Operation.Demote()).state()).isEqualTo(State.OK);
        read(replica);
        succeed(replica, repoint(master));
        succeed(replica, PROMOTE);

        assertThat(log)
                .filteredOn(line -> line.startsWith(replica.address() + ": set global read_only = 0: done after "))
                .hasSize(2);
        assertThat(log).anyMatch(line -> line.contains("master_password='…'")).noneMatch(line -> line.contains("cret"));
    }

    @Test
    void when_a_replica_already_runs_as_requested_then_its_receiver_is_not_restarted() throws IOException {
        start(true);
        replica.semiSync(false);
        read(replica);
        replica.fault = sql -> sql.startsWith("stop slave") ? "error: must not stop" : null;

        succeed(replica, new Operation.Repoint(master.address(), GtidSet.NONE, Operation.Acks.ON, true, true));
    }

    @Test
    void when_an_operation_is_retried_then_each_outcome_of_a_statement_is_logged_once() throws IOException {
        start(true);
        List<String> log = logLines.messages();
        replica.fault = sql -> sql.startsWith("change master") ? "error: access denied" : null;

        Operation<Boolean> withAcks =
                new Operation.Repoint(master.address(), GtidSet.NONE, Operation.Acks.ON, true, true);
        execute(replica, withAcks);
        execute(replica, withAcks);
        replica.fault = sql -> null;
        succeed(replica, withAcks);

        assertThat(log)
                .filteredOn(line -> line.startsWith(replica.address() + ": stop slave"))
                .hasSize(1);
        assertThat(log)
                .filteredOn(line -> line.startsWith(replica.address() + ": change master"))
                .hasSize(2);
    }
}
