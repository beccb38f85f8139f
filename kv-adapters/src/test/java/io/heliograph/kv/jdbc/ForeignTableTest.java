package io.heliograph.kv.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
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
}
