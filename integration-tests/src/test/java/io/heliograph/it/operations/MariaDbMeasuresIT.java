package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.testing.Patience;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("standalone")
@Tag("ha")
class MariaDbMeasuresIT extends MeasuresContract {

    @Override
    RealPair start() throws SQLException {
        return RealPair.mariaDb();
    }

    /** The node dies before the ACKs return. */
    @Override
    void raiseGate() {
        try (DatabaseProbe node = RealPair.newNode()) {
            node.watchCommits(servers.address(1), servers.read(1));
            servers.eventually(
                    () -> assertThat(Measure.LOGIN_GATE.isOn(servers.read(1))).isTrue());
        }
    }

    @Override
    void endStuckCommits() {
        servers.inspect(1, new Inspection.DisconnectWaitingUsers());
    }

    private void startWatchOfDeadNode() {
        try (DatabaseProbe node = RealPair.newNode()) {
            node.watchCommits(servers.address(1), servers.read(1));
            servers.eventually(
                    () -> assertThat(Measure.COMMIT_WATCH.isOn(servers.read(1))).isTrue());
        }
    }

    @Test
    void when_no_node_is_left_then_the_watch_raises_and_lowers_the_gate_and_ends_with_semi_sync() {
        startWatchOfDeadNode();
        expectWrite();
        expectOnlyOperatorsInitConnect();

        List<CompletableFuture<Boolean>> commits = blockCommits(3);
        servers.eventually(
                () -> assertThat(Measure.LOGIN_GATE.isOn(servers.read(1))).isTrue());
        servers.thaw(2);

        commits.forEach(commit ->
                assertThat(commit).succeedsWithin(Patience.seconds(10)).isEqualTo(true));
        expectOnlyOperatorsInitConnect();
        execute(1, new Operation.SetSemiSync(false));
        servers.eventually(() -> assertThat(Measure.of(servers.read(1))).isEmpty());
    }

    @Test
    void when_the_watch_is_killed_with_the_gate_up_then_the_gate_opens_with_the_next_ack() {
        blockCommits(1);
        raiseGate();
        servers.inspect(1, new Inspection.Lift(Measure.COMMIT_WATCH));
        servers.eventually(() -> assertThat(Measure.of(servers.read(1))).containsExactly(Measure.LOGIN_GATE));

        servers.thaw(2);

        expectWrite();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sql_mode = 'ORACLE'",
                "sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'",
                "max_join_size = 1",
                "tmp_memory_table_size = 0",
                "max_prepared_stmt_count = 0"
            })
    void when_the_server_has_an_unusual_setting_then_the_gate_admits_other_users(String setting) throws SQLException {
        blockCommits(1);
        raiseGate();
        servers.run(1, "set global " + setting);
        try {
            assertThat(servers.runAs(READER, "select 1")).containsExactly("1");
        } finally {
            servers.run(1, "set global " + setting.split(" ")[0] + " = default");
        }
    }

    @Test
    void when_a_master_is_no_longer_monitored_then_the_watch_ends() {
        startWatchOfDeadNode();

        removeFromMonitoring();
    }

    @Test
    void when_a_fenced_master_is_no_longer_monitored_then_its_semi_sync_ends_with_the_watch() {
        startWatchOfDeadNode();
        servers.run(1, "set global read_only = 1");

        servers.inspect(1, new Inspection.Lift(Measure.COMMIT_WATCH));

        assertThat(servers.read(1).isSemiSyncMaster()).isFalse();
    }

    @Test
    void when_privileged_clients_keep_reconnecting_to_a_fenced_master_then_none_sees_a_success() throws Exception {
        servers.administer(1, createUser("boss"), "grant all on *.* to boss");
        servers.run(2, "stop replica");
        execute(1, new Operation.SetSemiSync(false));
        execute(1, new Operation.Fence(true));
        AtomicInteger successes = new AtomicInteger();
        AtomicInteger failures = new AtomicInteger();
        ScheduledExecutorService clients = Executors.newScheduledThreadPool(8);
        try {
            for (int client = 0; client < 8; client++) {
                clients.scheduleWithFixedDelay(
                        () -> insertAs("boss", successes, failures), 0, 1, TimeUnit.MILLISECONDS);
            }
            while (failures.get() < 200) {
                execute(1, new Operation.DisconnectClients());
            }
            clients.shutdown();
            while (!clients.awaitTermination(50, TimeUnit.MILLISECONDS)) {
                execute(1, new Operation.DisconnectClients());
            }
        } finally {
            clients.shutdownNow();
        }
        assertThat(successes).hasValue(0);

        execute(1, new Operation.Promote(0, 0));

        expectWrite();
        assertThat(Measure.of(servers.read(1))).isEmpty();
    }

    private void insertAs(String user, AtomicInteger successes, AtomicInteger failures) {
        try {
            servers.runAs(user, "insert into numbers values (1)");
            successes.incrementAndGet();
        } catch (SQLException e) {
            failures.incrementAndGet();
        }
    }
}
