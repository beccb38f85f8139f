package io.heliograph.failover.db.client;

import io.heliograph.failover.db.ReplicationError;
import io.heliograph.kv.ServerText;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the errors in a row of the replication status. {@code lc_messages} translates most of a message, so only the
 * phrases that are the same in every language are searched, and only for what the number does not tell.
 */
final class ReplicationErrors {

    static final String RECEIVER = "Last_IO_";
    static final String APPLIER = "Last_SQL_";

    /** Prefixes of the columns {@code Error} and {@code Errno}. The applier's include those of its workers. */
    private static final List<String> PREFIXES = List.of("Last_", RECEIVER, APPLIER);

    /** Suffixes of the columns that {@link #redact} adds. */
    private static final String WAS_AHEAD = "Was_Ahead";

    private static final String RETRY_SECONDS = "Retry_Seconds";

    /** Error 1236 has many causes, and only its text tells them apart. MariaDB's wording comes first, then MySQL's. */
    private static final Pattern REPLICA_IS_AHEAD = Pattern.compile("requested to start from GTID|has more GTIDs than");

    private static final Pattern CONNECTING = Pattern.compile("[Ee]rror (re)?connecting to ");
    /** MariaDB's interval and limit, or MySQL's attempt and limit. */
    private static final Pattern RETRIES =
            Pattern.compile("retry-time: (\\d{1,9}) {1,2}(maximum-)?retries: (\\d{1,9})|attempt (\\d{1,9})/(\\d{1,9})");

    private ReplicationErrors() {}

    /**
     * Replaces each message, which can quote a statement or a row, and keeps its facts for {@link #of}. During an
     * upgrade, a node of format level 1 searches the new text for those facts, so keep its wording.
     */
    static void redact(Map<String, String> row) {
        for (String prefix : PREFIXES) {
            String message = row.getOrDefault(prefix + "Error", "");
            if (message.isEmpty()) {
                continue;
            }
            String text = ServerText.error(row.getOrDefault(prefix + "Errno", ""));
            Matcher retries = RETRIES.matcher(message);
            if (ReplicationError.refusesPosition((int) number(row, prefix + "Errno", 0))
                    && REPLICA_IS_AHEAD.matcher(message).find()) {
                row.put(prefix + WAS_AHEAD, "");
                text += ": it had transactions that its source lacked";
            } else if (CONNECTING.matcher(message).lookingAt() && retries.find()) {
                if (retries.group(2) != null) {
                    long seconds = Long.parseLong(retries.group(1)) * (Long.parseLong(retries.group(3)) - 1);
                    row.put(prefix + RETRY_SECONDS, Long.toString(Math.max(0, seconds)));
                } else if (retries.group(4) != null && retries.group(4).equals(retries.group(5))) {
                    row.put(prefix + RETRY_SECONDS, "0");
                }
                text += " while connecting to the source; " + retries.group();
            }
            row.put(prefix + "Error", text);
        }
    }

    /** The error of the {@link #RECEIVER} or the {@link #APPLIER} in a redacted row; null if it has none. */
    static @Nullable ReplicationError of(Map<String, String> row, String prefix) {
        if (row.getOrDefault(prefix + "Error", "").isEmpty()) {
            return null;
        }
        long seconds = number(row, prefix + RETRY_SECONDS, -1);
        return new ReplicationError(
                (int) number(row, prefix + "Errno", 0),
                row.containsKey(prefix + WAS_AHEAD),
                seconds < 0 ? null : seconds);
    }

    private static long number(Map<String, String> row, String column, long fallback) {
        String text = row.getOrDefault(column, "");
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : fallback;
    }
}
