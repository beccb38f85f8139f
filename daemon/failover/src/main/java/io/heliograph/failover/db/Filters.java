package io.heliograph.failover.db;

import io.heliograph.kv.ServerText;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;

/**
 * The checks of {@link Prerequisite} for filters. In {@link ServerStatus#settings}, a filter has the name of its status
 * column in lower case. Sources: "How Servers Evaluate Replication Filtering Rules" in the MySQL manual; "Replication
 * Filters", "Selectively Skipping Replication of Binlog Events" and "CHANGE MASTER TO" in the MariaDB manual.
 */
public final class Filters {

    /** A probe cuts a value off at this length, so a list that reaches it may have further rules. */
    public static final int MAX_LENGTH = 300;

    private static final List<String> REPLICATION = List.of(
            "replicate_do_db",
            "replicate_ignore_db",
            "replicate_do_table",
            "replicate_ignore_table",
            "replicate_wild_do_table",
            "replicate_wild_ignore_table",
            "replicate_rewrite_db",
            "replicate_ignore_server_ids",
            "replicate_do_domain_ids",
            "replicate_ignore_domain_ids",
            "replicate_events_marked_for_skip");

    private static final List<String> BINARY_LOG = List.of("binlog_do_db", "binlog_ignore_db");

    private static final List<String> ALL =
            Stream.concat(REPLICATION.stream(), BINARY_LOG.stream()).toList();

    private static final Pattern COMMA = Pattern.compile(",");

    /** A wildcard pattern may escape the underscore. */
    private static final Pattern SYSTEM_SCHEMA = Pattern.compile("mysql|sys|(information|performance)\\\\?_schema");

    private static final String BINARY_LOG_KNOWN = "binlog_filters_known";

    private Filters() {}

    /**
     * As {@link #settings}, for the rows of {@link Flavor#showBinaryLogStatus}. A server without a binary log has no
     * row.
     */
    public static Map<String, String> binaryLogSettings(List<Map<String, String>> rows) {
        Map<String, String> filters = new HashMap<>(rows.isEmpty() ? Map.of() : settings(rows.get(0)));
        filters.put(BINARY_LOG_KNOWN, "1");
        return filters;
    }

    /** Whether the status includes the {@link #binaryLogSettings}. */
    public static boolean isBinaryLogKnown(ServerStatus status) {
        return status.settings().containsKey(BINARY_LOG_KNOWN);
    }

    /** Returns the filters among the columns of a row, as settings. Empty filters are left out. */
    public static Map<String, String> settings(Map<String, String> row) {
        Map<String, String> filters = new HashMap<>();
        row.forEach((column, value) -> {
            if (!value.isEmpty() && (column.startsWith("Replicate_") || column.startsWith("Binlog_"))) {
                filters.put(column.toLowerCase(Locale.ROOT), truncated(value));
            }
        });
        filters.keySet().retainAll(ALL);
        return filters;
    }

    static String ofReplication(ServerStatus status) {
        return finding("has replication filters (", REPLICATION, false, status);
    }

    static String ofBinaryLog(ServerStatus status) {
        return finding("filters its binary log (", BINARY_LOG, false, status);
    }

    /** Servers with the same rules have the same finding, whatever the order of the rules. */
    static String ofReplicatedSystemSchemas(ServerStatus status) {
        return finding("does not replicate system schemas (", REPLICATION, true, status);
    }

    static String ofLoggedSystemSchemas(ServerStatus status) {
        return finding("does not log system schemas (", BINARY_LOG, true, status);
    }

    private static String finding(String prefix, List<String> filters, boolean isOfSystemSchemas, ServerStatus status) {
        StringJoiner found = new StringJoiner(" and ", prefix, ")").setEmptyValue("");
        for (String filter : filters) {
            String rules = status.settings().get(filter);
            if (rules != null && ignoresOnlySystemSchemas(filter, rules) == isOfSystemSchemas) {
                found.add(assignment(filter, rules));
            }
        }
        return found.toString();
    }

    private static boolean ignoresOnlySystemSchemas(String filter, String rules) {
        boolean namesTables = filter.endsWith("_ignore_table");
        return (namesTables || filter.endsWith("_ignore_db"))
                && rules.length() < MAX_LENGTH
                && COMMA.splitAsStream(rules)
                        .map(rule -> namesTables ? rule.split("\\.", 2)[0] : rule)
                        .allMatch(SYSTEM_SCHEMA.asMatchPredicate());
    }

    /** A variable with its list of values, sorted, and safe to show. */
    static String assignment(String variable, String values) {
        return COMMA.splitAsStream(truncated(values))
                .map(value -> ServerText.name(value.strip().replace("->", ":")))
                .sorted()
                .collect(Collectors.joining(",", variable + " = ", ""));
    }

    private static String truncated(String value) {
        return StringUtils.left(value, MAX_LENGTH);
    }
}
