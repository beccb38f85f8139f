package io.heliograph.it.stores;

import io.heliograph.it.servers.Documentation;
import java.util.Arrays;
import java.util.List;

/** The SQL statements for operators in {@code docs/how-to/stores/sql.md}. */
final class DocumentedSql {

    /** The documented user. */
    static final String USER = "helio";

    static final String PASSWORD = "change-me";

    private static final String BLOCK_START = "```sql\n";

    private DocumentedSql() {}

    /** The statements of the first SQL block below a second-level heading. */
    static List<String> below(String heading) {
        String text = Documentation.read("docs/how-to/stores/sql.md");
        String title = "\n## " + heading + "\n";
        int at = text.indexOf(title);
        int begin = text.indexOf(BLOCK_START, at);
        if (at < 0 || begin < 0) {
            throw new IllegalStateException("docs/how-to/stores/sql.md has no SQL below '" + heading + "'");
        }
        String block = text.substring(begin + BLOCK_START.length(), text.indexOf("```", begin + BLOCK_START.length()));
        return Arrays.stream(block.split(";"))
                .map(String::strip)
                .filter(statement -> !statement.isEmpty())
                .toList();
    }
}
