package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.failover.db.ServerStatus.BlockedWrites.Cause;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.Logins;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What the monitoring user's probes, one a second, find on a real master whose clients time out after a second. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class BlockedWritesContract {

    static final String INSERT = "insert into numbers values (1)";
    static final String GLOBAL_LOCK = "flush tables with read lock";
    static final String MONITOR = "watcher";

    private static final Logins LOGINS = server -> new DatabaseLogin(MONITOR, MariaDbReplicas.PASSWORD, null, true);
    private static final Duration LONGER_THAN_DETECTION = Duration.ofSeconds(9);

    RealPair servers;
    private DatabaseProbe probe;
    private ScheduledExecutorService clients;
    private final List<Future<?>> loops = new ArrayList<>();
    private final List<Long> sessions = new ArrayList<>();

    abstract RealPair start() throws SQLException;

    /** Allows or forbids what {@link Flavor#lockHolderQuery} needs. */
    abstract void setShowsLocks(boolean isShown);

    @BeforeAll
    void startServers() throws SQLException {
        servers = start();
        servers.administer(
                1,
                "create user " + MONITOR + " identified by '" + MariaDbReplicas.PASSWORD + "'",
                "grant process, " + flavor().probePrivilege() + " on *.* to " + MONITOR);
        for (int server = 1; server <= 2; server++) {
            servers.administer(server, "create table counter (i int primary key)", "insert into counter values (0)");
        }
    }

    @AfterAll
    void stopServers() {
        if (servers != null) {
            servers.close();
        }
    }

    @BeforeEach
    void reset() {
        servers.reset();
        setShowsLocks(false);
        probe = DatabaseProbe.mysql(LOGINS, LOGINS, Patience.seconds(2));
        clients = Executors.newScheduledThreadPool(4);
    }

    @AfterEach
    void stopClients() throws InterruptedException {
        probe.close();
        loops.forEach(loop -> loop.cancel(false));
        clients.shutdown();
        servers.run(1, "set global " + semiSync() + "enabled = 0");
        List.copyOf(sessions).forEach(this::kill);
        assertThat(clients.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }

    private Flavor flavor() {
        return Flavor.of(servers.either("MariaDB", "MySQL"));
    }

    private String semiSync() {
        return "rpl_semi_sync_" + flavor().sourceKeyword() + "_";
    }

    private long idOf(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("select connection_id()")) {
            row.next();
            sessions.add(row.getLong(1));
            return row.getLong(1);
        }
    }

    private void kill(long session) {
        servers.run(1, "kill " + session);
        sessions.remove(session);
    }

    /** Runs statements in a session that stays open, and returns its id. */
    long hold(String... statements) throws SQLException {
        return idOf(servers.hold(1, List.of(statements)));
    }

    /** Begins a statement, waits until it is in this state, and returns the id of its session. */
    long begin(String sql, String state) throws SQLException {
        Connection connection = servers.hold(1, List.of());
        long id = idOf(connection);
        clients.execute(() -> attempt(connection, sql));
        servers.eventually(
                () -> assertThat(servers.run(1, "select state from information_schema.processlist where id = " + id)
                                .get(0))
                        .startsWith(state));
        return id;
    }

    /** Starts a client that repeats a statement, with this pause in between. */
    void repeat(String sql, long pauseMillis) throws SQLException {
        Connection connection =
                servers.hold(1, List.of(servers.either("set max_statement_time = 1", "set lock_wait_timeout = 1")));
        idOf(connection);
        loops.add(
                clients.scheduleWithFixedDelay(() -> attempt(connection, sql), 0, pauseMillis, TimeUnit.MILLISECONDS));
    }

    private static void attempt(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        } catch (SQLException e) {
            // the client has timed out, or was killed
        }
    }

    private @Nullable BlockedWrites probe() {
        return probe.probe(servers.address(1), Duration.ofMinutes(1)).join().blockedWrites();
    }

    private static ConditionFactory everySecond() {
        return await().pollInterval(Duration.ofSeconds(1)).atMost(Patience.seconds(20));
    }

    private List<@Nullable BlockedWrites> probeFor(Duration time) {
        List<@Nullable BlockedWrites> found = new ArrayList<>();
        everySecond().during(time).until(() -> found.add(probe()));
        return found;
    }

    void expectSteadily(Cause cause) {
        everySecond().until(() -> probe() != null);
        assertThat(probeFor(Duration.ofSeconds(4)))
                .doesNotContainNull()
                .extracting(BlockedWrites::cause)
                .containsOnly(cause);
    }

    void expectEnd() {
        everySecond().atMost(Patience.seconds(4)).until(() -> probe() == null);
    }

    /** The administrator's statement lists this session first, and killing it helps. */
    void expectWritesBlockedBy(long session) throws SQLException {
        repeat(INSERT, 400);
        expectSteadily(Cause.LOCK);
        assertThat(probe().holder()).isZero();

        assertThat(flavor().findLockHolder()).doesNotContain("'");
        assertThat(servers.run(1, flavor().findLockHolder())).startsWith(Long.toString(session));
        kill(session);
        expectEnd();
    }

    @Test
    void when_a_global_read_lock_is_forgotten_then_writes_are_blocked() throws SQLException {
        expectWritesBlockedBy(hold(GLOBAL_LOCK));
    }

    @Test
    void when_the_server_shows_its_locks_then_the_only_holder_is_named() throws SQLException {
        setShowsLocks(true);
        List<Long> holders = List.of(hold(GLOBAL_LOCK), hold(GLOBAL_LOCK));
        repeat(INSERT, 400);
        expectSteadily(Cause.LOCK);
        assertThat(probe().holder()).isZero();

        kill(holders.get(0));

        expectHolder(holders.get(1));
    }

    void expectHolder(long session) {
        everySecond().until(this::probe, blocked -> blocked != null && blocked.holder() == session);
    }

    @Test
    void when_a_global_read_lock_waits_for_a_long_statement_then_writes_are_blocked() throws SQLException {
        long statement = begin(
                servers.either("update counter set i = sleep(600)", "select sleep(600) from counter"), "User sleep");
        long flush = begin(GLOBAL_LOCK, "Waiting for");
        repeat(INSERT, 400);

        expectSteadily(Cause.LOCK);

        assertThat(servers.run(1, flavor().findLockHolder())).startsWith(Long.toString(statement));
        kill(flush);
        expectEnd();
    }

    @Test
    void when_the_only_written_table_is_locked_then_writes_are_blocked() throws SQLException {
        expectWritesBlockedBy(hold("lock tables numbers read"));
    }

    @Test
    void when_acks_are_missing_then_writes_are_blocked() throws SQLException {
        enableSemiSync();
        servers.run(2, "stop replica");
        repeat(INSERT, 400);

        expectSteadily(Cause.SEMI_SYNC_ACK);

        servers.run(2, "start replica");
        expectEnd();
    }

    private void enableSemiSync() {
        servers.run(
                1,
                "set global " + semiSync() + "timeout = 86400000",
                "set global " + semiSync() + "wait_point = AFTER_SYNC",
                "set global " + semiSync() + "enabled = 1");
        servers.run(
                2,
                "stop replica",
                "set global rpl_semi_sync_" + flavor().replicaKeyword() + "_enabled = 1",
                "start replica");
    }

    @Test
    void when_some_clients_wait_for_rows_and_tables_while_others_commit_then_writes_are_not_blocked()
            throws SQLException {
        enableSemiSync();
        hold("begin", "update counter set i = 1");
        begin("delete from counter", servers.either("Updating", "updating"));
        begin("lock tables counter write", "Waiting for table");
        repeat("update counter set i = 3", 1);
        repeat(INSERT, 20);

        assertThat(probeFor(LONGER_THAN_DETECTION)).containsOnlyNulls();
    }

    @Test
    void when_only_ddl_waits_for_a_backup_then_writes_are_not_blocked() throws SQLException {
        hold(
                servers.either("backup stage start", "lock instance for backup"),
                servers.either("backup stage block_ddl", "do 0"));
        begin("alter table counter comment 'changed'", "Waiting for backup lock");

        assertThat(probeFor(LONGER_THAN_DETECTION)).containsOnlyNulls();
    }
}
