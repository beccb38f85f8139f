package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.CopyFacts.LastClone;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.Tables;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.Logins;
import io.heliograph.failover.db.client.MySqlClone;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.runtime.AdminConnections;
import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.servers.Concurrently;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Clones between two real servers with the documented privileges, and checks what another leader sees of that. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CloneContract {

    private static final String ALIAS = "orders";
    private static final Logins LOGINS = server -> new DatabaseLogin("admin", "secret", null, true);
    private static final String SETTINGS =
            "select concat_ws(' ', @@super_read_only, @@event_scheduler, nullif(@@clone_valid_donor_list, ''))";

    private final MySqlServer.Release release;
    private final DatabaseProbe probe = DatabaseProbe.mysql(LOGINS, LOGINS, Patience.seconds(2));
    private final AdminConnections leader =
            new AdminConnections(probe, alias -> new ReplicationLogin("repl", "it's\\secret"));

    private MySqlServer donor;
    private MySqlServer recipient;
    private TcpRelay toDonor;

    CloneContract(MySqlServer.Release release) {
        this.release = release;
    }

    @BeforeEach
    void start() throws SQLException {
        List<MySqlServer> servers = Concurrently.start(IntStream.of(1, 2)
                .<Supplier<MySqlServer>>mapToObj(id -> () -> MySqlServer.start(
                        release, MySqlServer.LOAD_PERSISTED, "--server-id=" + id, "--plugin-load-add=mysql_clone.so"))
                .toList());
        donor = servers.get(0);
        recipient = servers.get(1);
        toDonor = TcpRelay.start(0, address(donor).port());
        for (MySqlServer each : servers) {
            each.run(
                    release.resetBinaryLogs(),
                    "set sql_log_bin = 0",
                    "create user admin identified by 'secret'",
                    "create user repl identified by 'it''s\\\\secret' require ssl",
                    "grant replication client, replication_slave_admin, system_variables_admin, connection_admin, process, reload,"
                            + " system_user, show databases, clone_admin on *.* to admin",
                    "grant select (user, host, password_lifetime, repl_slave_priv, insert_priv, update_priv, delete_priv) on mysql.user to admin",
                    "grant select on mysql.db to admin",
                    "grant select on mysql.tables_priv to admin",
                    "grant select on performance_schema.* to admin",
                    "grant select on mysql.global_grants to admin",
                    "grant select on mysql.role_edges to admin",
                    "grant replication slave, backup_admin on *.* to repl");
        }
        donor.run("create table numbers (i int)");
        recipient.run("create table errant (i int)", "set global super_read_only = 1");
    }

    @AfterEach
    void stop() {
        leader.release(ALIAS);
        toDonor.close();
        donor.close();
        recipient.close();
    }

    @AfterAll
    void closeProbe() {
        probe.close();
    }

    @Test
    void when_a_clone_is_outdated_or_refused_then_the_server_is_as_before() throws Exception {
        onRecipient(
                "change replication source to source_host = '127.0.0.1', source_port = 1, source_auto_position = 1; start replica sql_thread");
        ServerStatus seen = read();
        assertUntouched(run("1", seen, () -> true), CopyResult.Kind.OUTDATED, "restarted");
        assertUntouched(run(seen.runId(), seen, () -> false), CopyResult.Kind.OUTDATED, "leader");

        CopyResult written = run(seen.runId(), seen, () -> {
            assertThat(facts(recipient).lastClone().state()).isEqualTo(LastClone.State.RUNNING);
            if (onRecipient(SETTINGS).startsWith("0 OFF")) {
                assertThat(run(seen.runId(), seen, () -> true).message()).contains("another clone");
                onRecipient("insert into heliograph.errant values (1)");
            }
            return true;
        });
        assertUntouched(written, CopyResult.Kind.OUTDATED, "new transactions");

        onRecipient("set global read_only = 0");
        assertThat(run(seen.runId(), read(), () -> true).message()).contains("writable");
        assertThat(read().isWritable()).isTrue();
        onRecipient("set global super_read_only = 1");

        assertThat(facts(donor).missingAsDonor().names()).isEmpty();
        donor.run("revoke backup_admin on *.* from repl");
        assertThat(facts(donor).missingAsDonor().grant()).isEqualTo("grant backup_admin on *.* to 'repl'@'%'");
        assertUntouched(run(seen.runId(), read(), () -> true), CopyResult.Kind.REFUSED, "BACKUP_ADMIN");

        donor.run("grant backup_admin on *.* to repl", "set global character_set_server = latin1");
        assertUntouched(run(seen.runId(), read(), () -> true), CopyResult.Kind.REFUSED, "configure both servers alike");
    }

    private void assertUntouched(CopyResult result, CopyResult.Kind kind, String cause) {
        assertThat(result.kind()).as(result.message()).isEqualTo(kind);
        assertThat(result.message()).contains(cause);
        assertThat(onRecipient(SETTINGS)).isEqualTo("1 ON");
        assertThat(onRecipient("show tables from heliograph")).isEqualTo("errant");
        assertThat(read().sources()).singleElement().matches(ServerStatus.Source::isApplying);
    }

    @Test
    void when_grants_hide_tables_or_schemas_then_no_list_counts_as_complete() {
        onRecipient(
                "set global read_only = 0; create table heliograph.rates (i int) engine = MyISAM; create table heliograph.cache (i int) engine = MEMORY;"
                        + " create view heliograph.one as select 1; revoke show databases on *.* from admin; create role lister; grant references on *.* to lister");
        for (String inactive : List.of(
                "set global mandatory_roles = 'lister'", "set global mandatory_roles = ''; grant lister to admin")) {
            onRecipient(inactive);
            assertHidden();
        }
        onRecipient("set default role lister to admin");
        assertListed();
        onRecipient("set global partial_revokes = 1; revoke references on mysql.* from lister");
        assertListed();
        onRecipient("revoke references on heliograph.* from lister");
        assertHidden();
        onRecipient("grant references on *.* to admin");
        assertListed();
        onRecipient("set default role none to admin; revoke references on heliograph.* from admin");
        assertHidden();
        onRecipient("grant references on *.* to admin");
        assertListed();
        onRecipient("revoke references on *.* from admin; grant select on *.* to admin");
        assertListed();
    }

    private void assertHidden() {
        CopyFacts facts = facts(recipient);
        assertThat(facts.tables().engines()).isEmpty();
        assertThat(facts.tables().whyUnknown()).contains("grant references on *.*");
        assertThat(facts.schemas().isComplete()).isFalse();
    }

    private void assertListed() {
        CopyFacts facts = facts(recipient);
        assertThat(Tables.names(facts.tables().persistent())).isEqualTo("heliograph.rates (MyISAM)");
        assertThat(Tables.names(facts.tables().inMemory())).isEqualTo("heliograph.cache (MEMORY)");
        assertThat(facts.tables().whyUnknown()).isEmpty();
        assertThat(facts.schemas().names()).containsExactly("heliograph");
        assertThat(facts.schemas().isComplete()).isTrue();
    }

    @Test
    void when_a_schema_is_being_created_then_the_listing_says_so() throws Exception {
        long before = facts(donor).schemas().ddlCount();
        FutureTask<Boolean> create = new FutureTask<>(() -> {
            donor.run("CREATE SCHEMA tenant");
            return true;
        });
        try (Connection connection = Jdbc.connect(donor.jdbcUrl(), donor.user(), donor.password());
                Statement statement = connection.createStatement()) {
            statement.execute("lock instance for backup");
            new Thread(create).start();
            await().atMost(Patience.seconds(10))
                    .until(() -> facts(donor).schemas().isDdlRunning());
        }
        create.get();
        assertThat(facts(donor).schemas().ddlCount()).isEqualTo(before + 1);
    }

    @Test
    void when_privileges_are_missing_then_they_are_named_and_no_server_counts_as_empty() {
        assertThat(facts(recipient).isEmpty()).isFalse();
        onRecipient("set global read_only = 0; drop database heliograph");
        assertThat(facts(recipient).isEmpty()).isTrue();
        onRecipient("create database test");
        assertThat(facts(recipient).isEmpty()).as("its tables are invisible").isFalse();
        onRecipient("grant select on test.* to admin");
        assertThat(facts(recipient).isEmpty()).isTrue();
        onRecipient("create table test.numbers (i int)");
        assertThat(facts(recipient).isEmpty()).isFalse();

        onRecipient(
                "drop database test; revoke show databases, clone_admin on *.* from admin; revoke select on performance_schema.* from admin");
        assertThat(facts(recipient).isEmpty()).isFalse();
        MissingPrivileges missing = facts(recipient).missingAsRecipient();
        assertThat(missing.names()).containsExactly("CLONE_ADMIN", "select on performance_schema.*");
        onRecipient(missing.grant());
        assertThat(facts(recipient).missingAsRecipient().names()).isEmpty();
    }

    @Test
    void when_clones_are_interrupted_then_the_server_tells_how_each_ended_and_the_next_one_repairs_it()
            throws Exception {
        donor.run("create event tick on schedule every 1 second do insert into numbers values (1)");
        assertThat(facts(recipient).lastClone()).isEqualTo(LastClone.NONE);
        assertThat(read().mayHaveWrittenSinceStart()).isTrue();
        List<String> ids = new ArrayList<>();

        try (MySqlClone clone = newClone()) {
            CompletableFuture<CopyResult> result = startSlowly(clone, ids);
            onRecipient("kill query " + onRecipient("select pid from performance_schema.clone_status"));
            assertThat(result.get().kind()).isEqualTo(CopyResult.Kind.FAILED);
        }
        assertLastClone(ids, LastClone.State.FAILED);

        CompletableFuture<CopyResult> orphaned;
        try (MySqlClone clone = newClone()) {
            orphaned = startSlowly(clone, ids);
        }
        assertThat(orphaned.get().kind()).isEqualTo(CopyResult.Kind.UNKNOWN);
        assertThat(read().executed().isEmpty()).isTrue();
        assertThat(facts(recipient).lastClone().state()).isEqualTo(LastClone.State.RUNNING);
        soon().until(
                        () -> leader.execute(ALIAS, address(recipient), new Operation.StopClone(), () -> true),
                        Outcome.ok(true)::equals);
        assertLastClone(ids, LastClone.State.FAILED);

        try (MySqlClone clone = newClone()) {
            CompletableFuture<CopyResult> result = startSlowly(clone, ids);
            recipient.stop();
            assertThat(result.get().kind()).isEqualTo(CopyResult.Kind.UNKNOWN);
        }
        startRecipient();
        assertLastClone(ids, LastClone.State.FAILED);
        assertThat(read().mayHaveWrittenSinceStart()).isFalse();

        try (MySqlClone clone = newClone()) {
            CompletableFuture<CopyResult> result = startSlowly(clone, ids);
            toDonor.heal();
            Set<LastClone.State> seen = new HashSet<>();
            soon().pollInterval(Duration.ofMillis(10)).until(() -> {
                leader.inspect(ALIAS, address(recipient), new Inspection.ReadCopyFacts())
                        .result()
                        .ifPresent(facts -> seen.add(facts.lastClone().state()));
                return !recipient.isAlive();
            });
            assertThat(seen).containsExactly(LastClone.State.RUNNING);
            assertThat(result.get()).isEqualTo(CopyResult.COMPLETED);
        }
        startRecipient();
        assertLastClone(ids, LastClone.State.COMPLETED);
        assertThat(onRecipient("do sleep(2); show tables from heliograph")).isEqualTo("numbers");
        assertThat(read().originated()).as("writes of the copied event").isEqualTo(GtidSet.NONE);
    }

    /** Returns once the data is dropped, and adds the clone's id. */
    private CompletableFuture<CopyResult> startSlowly(MySqlClone clone, List<String> ids) {
        // clone_max_data_bandwidth ignores the first 100 ms, and then sleeps a second at most: enough for all the data
        toDonor.slow(Duration.ofMillis(10));
        AtomicInteger checks = new AtomicInteger();
        ServerStatus seen = read();
        CompletableFuture<CopyResult> result = CompletableFuture.supplyAsync(
                () -> clone.run(seen.runId(), seen.allTransactions(), () -> checks.incrementAndGet() > 0),
                task -> new Thread(task, "clone").start());
        // between its two checks, a clone disconnects the clients, including any that is still logging in
        soon().until(() -> checks.get() == 2 || result.isDone());
        LastClone running = soon().until(
                        () -> facts(recipient).lastClone(),
                        last -> result.isDone() || (last.state() == LastClone.State.RUNNING && last.bytes() > 0));
        assertThat(result).isNotDone();
        assertThat(running.totalBytes()).isGreaterThan(running.bytes());
        assertThat(ids).doesNotContain(running.id());
        ids.add(running.id());
        return result.orTimeout(Patience.seconds(120).toSeconds(), TimeUnit.SECONDS);
    }

    private void assertLastClone(List<String> ids, LastClone.State state) {
        LastClone last = facts(recipient).lastClone();
        assertThat(last.state()).isEqualTo(state);
        assertThat(ids).endsWith(last.id());
        assertThat(onRecipient(SETTINGS)).isEqualTo("1 ON");
    }

    private void startRecipient() {
        leader.release(ALIAS);
        assertThat(leader.readLocked(ALIAS, address(recipient)).state()).isEqualTo(Outcome.State.REFUSED);
        recipient.startWithoutWaiting();
        soon().ignoreExceptions()
                .failFast(() ->
                        assertThat(recipient.isAlive()).as(recipient::lastLines).isTrue())
                .until(() -> onRecipient("select 1").equals("1"));
    }

    private CopyResult run(String run, ServerStatus seen, BooleanSupplier mayErase) {
        try (MySqlClone clone = newClone()) {
            return clone.run(run, seen.allTransactions(), mayErase);
        }
    }

    private MySqlClone newClone() {
        return value(leader.newClone(ALIAS, address(recipient), new HostPort("127.0.0.1", toDonor.port())));
    }

    private ServerStatus read() {
        leader.release(ALIAS);
        return value(leader.readLocked(ALIAS, address(recipient)));
    }

    private CopyFacts facts(MySqlServer server) {
        return value(leader.inspect(ALIAS, address(server), new Inspection.ReadCopyFacts()));
    }

    /** Needs no schema. Returns the first value of the last statement. */
    private String onRecipient(String statements) {
        try (Connection connection = Jdbc.connect(
                        "jdbc:mariadb://" + recipient.address() + "/?sslMode=trust",
                        recipient.user(),
                        recipient.password());
                Statement statement = connection.createStatement()) {
            for (String each : statements.split(";", -1)) {
                statement.execute(each);
            }
            try (ResultSet rows = statement.getResultSet()) {
                return rows != null && rows.next() ? rows.getString(1) : "";
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static <T> T value(Outcome<T> outcome) {
        return outcome.result().orElseThrow(() -> new AssertionError(outcome));
    }

    private static HostPort address(MySqlServer server) {
        return HostPort.parse(server.address());
    }

    private static ConditionFactory soon() {
        return await().atMost(Patience.seconds(60));
    }
}
