package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.Operation;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class MySql84MeasuresIT extends MeasuresContract {

    private static final String PERSISTED = "select variable_name from performance_schema.persisted_variables";

    @Override
    RealPair start() throws SQLException {
        return RealPair.mySql(MySqlServer.Release.V8_4, MySqlServer.LOAD_PERSISTED);
    }

    @Override
    void raiseGate() {
        assertThat(servers.inspect(1, new Inspection.IsSending())).isFalse();
        assertThat(servers.inspect(1, new Inspection.DisconnectWaitingUsers())).isPositive();
    }

    @Override
    void endStuckCommits() {
        servers.inspect(1, new Inspection.RequestAck());
    }

    @AfterEach
    void forgetPersistedVariables() {
        servers.run(1, "reset persist", "set global init_replica = ''");
    }

    @Test
    void when_the_waiting_users_are_disconnected_then_their_idle_sessions_end_too() throws SQLException {
        Connection idle = servers.connect(APPLICATION);
        Connection reader = servers.connect(READER);
        List<CompletableFuture<Boolean>> commits = blockCommits(4);

        raiseGate();

        commits.forEach(
                commit -> assertThat(commit).succeedsWithin(Patience.seconds(5)).isEqualTo(false));
        assertThat(idle.isValid(5)).isFalse();
        assertThat(reader.isValid(5)).isTrue();
    }

    @Test
    void when_a_large_transaction_is_on_its_way_then_the_master_is_seen_sending() {
        servers.run(1, "create table if not exists blobs (b longblob)");
        servers.freeze(2);

        CompletableFuture.runAsync(() -> servers.run(1, "insert into blobs values (repeat('x', 30000000))"));

        servers.eventually(
                () -> assertThat(servers.inspect(1, new Inspection.IsSending())).isTrue());
    }

    @Test
    void when_a_replica_has_only_half_a_transaction_left_then_its_applier_outlasts_the_repointing() {
        String applier = "select thread_id from performance_schema.replication_applier_status_by_worker";
        execute(1, new Operation.SetSemiSync(false));
        servers.run(1, "create table halves (b longblob)");
        servers.eventually(() ->
                assertThat(servers.read(2).executed()).isEqualTo(servers.read(1).executed()));
        var workers = servers.run(2, applier);
        servers.freeze(2);
        servers.run(
                1,
                "insert into halves with recursive n(i) as (select 1 union all select i + 1 from n where i < 500)"
                        + " select repeat('x', 100000) from n");
        servers.freeze(1);
        try {
            servers.thaw(2);
            servers.eventually(() -> assertThat(
                            servers.run(2, "select 1 from information_schema.innodb_trx where trx_rows_modified > 0"))
                    .isNotEmpty());
            execute(2, new Operation.StopReceiver(false));
        } finally {
            servers.thaw(1);
        }
        assertThat(servers.read(2).isDrained()).isTrue();
        assertThat(servers.read(2).executed()).isNotEqualTo(servers.read(1).executed());

        execute(2, new Operation.Repoint(servers.address(1), GtidSet.NONE, Operation.Acks.ON, true, true));

        servers.eventually(
                () -> assertThat(servers.run(2, "select 1 from halves")).hasSize(500));
        assertThat(servers.run(2, applier)).isEqualTo(workers);
        assertThat(servers.read(2).isReplicating()).isTrue();
    }

    @Test
    void when_a_lock_blocks_the_applier_then_the_repointed_replica_still_sends_acks() throws SQLException {
        servers.run(1, "create table locked (n int)");
        servers.eventually(() ->
                assertThat(servers.read(2).executed()).isEqualTo(servers.read(1).executed()));
        try (Connection _ = servers.hold(2, List.of("lock table locked read"))) {
            servers.run(1, "insert into locked values (1)");
            execute(2, new Operation.StopReceiver(false));
            servers.read(1);

            execute(2, new Operation.Repoint(servers.address(1), GtidSet.NONE, Operation.Acks.ON, true, true));

            expectWrite();
            assertThat(servers.read(2).isDrained()).isFalse();
        }
        servers.eventually(() ->
                assertThat(servers.read(2).executed()).isEqualTo(servers.read(1).executed()));
        assertThat(servers.run(2, "select n from locked")).containsExactly("1");
    }

    private void fenceForGood() {
        execute(1, new Operation.Fence(true));
        execute(1, new Operation.PersistFence());
    }

    @Test
    void when_a_fence_is_persisted_then_it_outlasts_a_restart_but_not_a_promotion() {
        fenceForGood();

        servers.kill(1);
        servers.start(1);

        assertThat(servers.read(1).isWritable()).isFalse();
        execute(1, new Operation.Promote(0, 0));
        assertThat(servers.run(1, PERSISTED)).isEmpty();
        assertThat(Measure.of(servers.read(1))).isEmpty();
    }

    @Test
    void when_a_fenced_master_is_no_longer_monitored_then_nothing_stays_persisted() {
        fenceForGood();
        assertThat(Measure.of(servers.read(1))).containsExactly(Measure.PERSISTED_FENCE);

        removeFromMonitoring();

        servers.eventually(() -> assertThat(servers.run(1, PERSISTED)).isEmpty());
    }

    @Test
    void when_the_operator_has_persisted_the_same_variables_then_a_promotion_keeps_them() {
        servers.run(1, "set persist init_replica = 'set @mine = 1'");
        fenceForGood();
        execute(1, new Operation.Promote(0, 0));
        servers.run(1, "set persist super_read_only = 1");
        fenceForGood();

        execute(1, new Operation.Promote(0, 0));

        assertThat(servers.run(1, PERSISTED)).contains("init_replica", "super_read_only");
        assertThat(servers.run(1, "select @@global.init_replica")).containsExactly("set @mine = 1");
    }
}
