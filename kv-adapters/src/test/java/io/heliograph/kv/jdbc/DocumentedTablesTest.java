package io.heliograph.kv.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The documented tables must equal those that the adapter creates. */
class DocumentedTablesTest {

    @ParameterizedTest
    @CsvSource({"MARIADB, mysql.sql", "POSTGRESQL, postgresql.sql", "SQLITE, sqlite.sql"})
    void when_a_table_is_documented_then_it_equals_the_one_that_the_adapter_creates(Dialect dialect, String script)
            throws Exception {
        String document = Files.readString(Path.of("..", "docs", "how-to", "stores", "sql.md"));
        String fence = "```sql title=\"" + script + "\"\n";
        assertThat(document).contains(fence);
        String block = document.substring(document.indexOf(fence) + fence.length());

        assertThat(squeezed(block.substring(0, block.indexOf(';'))))
                .isEqualTo(squeezed(dialect.createTable(JdbcSettings.DEFAULT_TABLE)));
    }

    private static String squeezed(String sql) {
        return sql.replaceAll("\\s+", " ").replace("( ", "(").strip();
    }
}
