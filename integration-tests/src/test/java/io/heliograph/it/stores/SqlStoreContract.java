package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.cluster;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.Jdbc;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests for adapters of all database servers. */
abstract class SqlStoreContract extends ServerStoreContract {

    private static final String OLD_TABLE = "old_kv_store";

    /** Access to the database without the adapter. */
    abstract SqlTable admin();

    /** The column definitions of orchestrator's table. */
    abstract String oldColumns();

    @Override
    StoreAdapter open(Owner owner, Duration timeout) {
        return open(owner, admin().password(), JdbcSettings.DEFAULT_TABLE, timeout);
    }

    private StoreAdapter open(Owner owner, String password, String table, Duration timeout) {
        return JdbcStoreAdapter.open(
                new JdbcSettings("test", owner, admin().url(), admin().user(), password, timeout, table));
    }

    @Override
    void writeManually(String key, String value) throws SQLException {
        assertThat(store().deliver(List.of(WriteSets.single(tree() + "/makes-the-table", "", 1))))
                .hasSize(1);
        admin().put(JdbcSettings.DEFAULT_TABLE, key, value);
    }

    @Override
    boolean readsAtomically() {
        return true;
    }

    @Test
    void when_the_table_was_created_by_orchestrator_then_it_is_upgraded() throws Exception {
        admin().run("create table " + OLD_TABLE + " " + oldColumns());
        admin().put(OLD_TABLE, "old/a", "old:1");
        try (StoreAdapter old = open(OWNER, admin().password(), OLD_TABLE, LONG_TIMEOUT)) {
            assertThat(old.read("")).containsExactly(new StoredEntry("old/a", "old:1", Revision.NONE));
            List<StoreResult> results = old.deliver(List.of(
                    cluster("old/a", 3),
                    WriteSets.single("old/A", "other", 3),
                    WriteSets.single("old/" + "k".repeat(500), "\u4e2d\ud83d\ude80".repeat(20_000), 3)));
            assertThat(results).containsOnly(DELIVERED);
            assertThat(old.read("")).hasSize(7);
        }
        admin().put(OLD_TABLE, "old/b", "orchestrator still writes");
    }

    @Test
    void when_the_table_is_dropped_then_it_is_created_again() throws Exception {
        deliver(cluster(tree() + "/a", 1));
        admin().run("drop table " + JdbcSettings.DEFAULT_TABLE);

        assertThat(deliver(cluster(tree() + "/a", 1)).type()).isEqualTo(StoreResult.Type.UNAVAILABLE);
        assertThat(deliver(cluster(tree() + "/a", 1))).isEqualTo(DELIVERED);
    }

    @Test
    void when_the_password_is_wrong_then_writes_are_rejected_and_the_message_leaves_it_out() {
        try (StoreAdapter rejected = open(OWNER, "wrong-s3cret", JdbcSettings.DEFAULT_TABLE, TIMEOUT)) {
            StoreResult result =
                    rejected.deliver(List.of(cluster(tree() + "/a", 1))).get(0);

            assertThat(result.type()).isEqualTo(StoreResult.Type.REJECTED);
            assertThat(result.toString()).doesNotContain("s3cret");
        }
    }

    @Test
    void when_another_transaction_holds_a_lock_then_the_call_times_out() throws Exception {
        WriteSet held = cluster(tree() + "/a", 1);
        deliver(held);
        StoreAdapter impatient = another(TIMEOUT);
        impatient.deliver(List.of(held));
        try (Connection connection = Jdbc.connect(admin().url(), admin().user(), admin().password());
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.executeUpdate("update " + JdbcSettings.DEFAULT_TABLE
                    + " set store_value = 'x' where store_key = '" + held.head() + "'");
            long start = System.nanoTime();
            assertThat(impatient
                            .deliver(List.of(cluster(held.head(), 2)))
                            .get(0)
                            .type())
                    .isEqualTo(StoreResult.Type.UNAVAILABLE);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT.multipliedBy(4));
            connection.rollback();
        }
        assertThat(deliver(cluster(held.head(), 2))).isEqualTo(DELIVERED);
    }
}
