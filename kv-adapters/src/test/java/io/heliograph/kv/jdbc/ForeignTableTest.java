package io.heliograph.kv.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.WriteSet;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store whose {@code table} names that of another application. */
class ForeignTableTest {
    @Test
    void when_the_table_has_other_columns_then_it_is_not_altered(@TempDir Path directory) throws SQLException {
        String url = "jdbc:sqlite:" + directory.resolve("shop.db");
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                StoreAdapter store = JdbcStoreAdapter.open(new JdbcSettings(
                        "test", new Owner("orders"), url, null, null, Duration.ofSeconds(5), "customers"))) {
            statement.execute("create table customers (id int)");

            assertThatThrownBy(() -> store.read("")).hasMessageContaining("table customers cannot be used");
            try (ResultSet table = statement.executeQuery("select sql from sqlite_master")) {
                assertThat(table.getString(1)).endsWith("(id int)");
            }
        }
    }

    /** The drivers of the SQL servers would hold all those rows in memory. */
    @Test
    void when_a_key_has_many_rows_then_they_are_not_read(@TempDir Path directory) throws SQLException {
        String url = "jdbc:sqlite:" + directory.resolve("shop.db");
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                StoreAdapter store = JdbcStoreAdapter.open(
                        new JdbcSettings("test", new Owner("orders"), url, null, null, Duration.ofSeconds(5), "kv"))) {
            statement.execute("create table kv (store_key, store_value, last_updated, revision)");
            statement.execute("insert into kv values ('a', '', 0, 9)" + ", ('a', '', 0, 9)".repeat(9));

            assertThatThrownBy(() -> store.readKeys(List.of("a"))).hasMessageContaining("primary key");
            assertThat(store.deliver(List.of(new WriteSet(new Revision(1), List.of(new Entry("a", "b")))))
                            .toString())
                    .contains("Rejected", "primary key");
        }
    }
}
