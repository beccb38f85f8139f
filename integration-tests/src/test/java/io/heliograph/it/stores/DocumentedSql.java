package io.heliograph.it.stores;

import io.heliograph.it.servers.Documentation;
import java.util.Arrays;
import java.util.List;

/** The SQL statements for operators in {@code docs/how-to/stores/sql.md}. */
final class DocumentedSql {

    /** The documented user. */
    static final String USER = "helio";

    static final String PASSWORD = "change-me";

    private DocumentedSql() {}

    /** The statements of the code block with this name. */
    static List<String> statements(String script) {
        return Arrays.stream(
                        Documentation.block("docs/how-to/stores/sql.md", script).split(";"))
                .map(String::strip)
                .filter(statement -> !statement.isEmpty())
                .toList();
    }
}
