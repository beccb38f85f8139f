package io.heliograph.failover.db.client;

import io.heliograph.failover.db.ErrantPreview;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Outcome;
import io.heliograph.kv.ServerText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads an {@link ErrantPreview} with {@code SHOW BINLOG EVENTS}. Unlike {@link ErrantTransactions}, it stays within
 * the memory limits of an ordinary query, so it may run in a node. The server may be hostile.
 *
 * <p>Threads: one; an object serves one {@link #read}, which blocks.
 */
final class ErrantStatements {

    static final int MAX_TRANSACTIONS = 100;

    /** Of the statements, and of the tables, of one transaction. */
    private static final int MAX_ITEMS = 20;

    private static final int MAX_STATEMENT_LENGTH = 200;
    private static final int EVENTS_PER_QUERY = 1_000;

    private static final Pattern GTID =
            Pattern.compile("GTID (\\d{1,10}-\\d{1,10})-(\\d{1,18})|GTID_NEXT= '([\\w:-]{36,69}):(\\d{1,18})'");
    private static final Pattern TABLE = Pattern.compile("(?s)table_id: \\d++ \\((.*)\\)");

    /** The default schema, which the server adds, and the comments before the first word. */
    private static final Pattern PREAMBLE = Pattern.compile(
            "(?s)(?:use [`\"]?([^;]{1,64}?)[`\"]?; )?(?:\\s*+/\\*(?!M?!).*?\\*/){0,5}+\\s*+(?:/\\*M?!\\d*+)?");

    /** Keywords and names. Nothing after them is shown: where a string ends depends on the session that wrote it. */
    private static final Pattern WORDS =
            Pattern.compile("(?:(?!(?i:true|false|null)\\b)[\\p{L}_][\\p{L}\\d_$]*+|`[\\p{L}\\d_$ -]++`|[\\s.,*])*+");

    private static final Pattern CUT_BEFORE_TABLE =
            Pattern.compile("(?i)(^|; |\\b(table|into|from|update|set statement \\w+) )…$");

    private static final Map<String, String> ROW_EVENTS =
            Map.of("Write", "INSERT …", "Update", "UPDATE …", "Delete", "DELETE …");

    private final AdminSession admin;
    private final GtidSet errant;
    private final Duration timeLimit;
    private final long startNanos = System.nanoTime();
    private final List<ErrantPreview.Transaction> transactions = new ArrayList<>();
    private final Set<String> omissions = new LinkedHashSet<>();

    /** The errant transactions that the current log has yet to show. */
    private GtidSet expected = GtidSet.NONE;

    /** Null outside an errant transaction. */
    private ErrantPreview.@Nullable Transaction current;

    /** @param admin without the lock, so that it connects again after a failure */
    ErrantStatements(AdminSession admin, GtidSet errant, Duration timeLimit) {
        this.admin = admin;
        this.errant = errant;
        this.timeLimit = timeLimit;
    }

    /** A failure becomes an omission. */
    ErrantPreview read() {
        Outcome<Boolean> outcome = ServerRequest.outcomeOf(() -> {
            try {
                readLogs();
                return true;
            } catch (ServerError e) {
                throw e.code().equals("1227") ? missingPrivilege() : e;
            }
        });
        if (outcome.state() != Outcome.State.OK) {
            omissions.add(outcome.message());
        }
        return new ErrantPreview(transactions, List.copyOf(omissions));
    }

    private ServerError missingPrivilege() throws ServerError, IOException {
        String privilege = admin.flavor().hasUniqueId()
                ? Privileges.READ_BINARY_LOGS
                : admin.flavor().binaryLogPrivilege();
        return new ServerError(
                "",
                "the admin user may not read the binary logs; "
                        + admin.ofOwnAccount(List.of(privilege)).advice());
    }

    private void readLogs() throws ServerError, IOException {
        List<Map<String, String>> logs = admin.run("show binary logs");
        GtidSet rest = errant;
        for (int i = logs.size() - 1; i >= 0 && !rest.isEmpty(); i--) {
            String log = logs.get(i).getOrDefault("Log_name", "");
            requireTime(log);
            expected = rest.subtract(ErrantTransactions.gtidsBefore(admin.session(), log, AdminSession.TIMEOUT));
            rest = rest.subtract(expected);
            int ofNewerLogs = transactions.size();
            try {
                readLog(log);
            } finally {
                Collections.rotate(transactions, -ofNewerLogs);
            }
        }
        if (!rest.isEmpty()) {
            omissions.add("the server has purged binary logs with some of these transactions");
        }
    }

    /** The events of a compressed transaction share one position, so a query continues at a position and an offset. */
    private void readLog(String log) throws ServerError, IOException {
        long position = BinlogEvent.FIRST_POSITION;
        int offset = 0;
        int count = EVENTS_PER_QUERY;
        current = null;
        while (current != null || !expected.isEmpty()) {
            requireTime(log);
            List<Map<String, String>> events;
            ServerSession session = admin.session();
            try {
                events = session.run(
                        "show binlog events in '" + ServerSession.quoted(log) + "' from " + position + " limit "
                                + offset + ", " + count,
                        AdminSession.TIMEOUT);
            } catch (ServerError e) {
                if (!e.code().isEmpty()) {
                    throw e;
                }
                // this client has refused the response, which is too large
                admin.disconnect();
                if (count == 1) {
                    offset++;
                    if (current != null) {
                        omissions.add("a statement of " + current.gtid() + " is too long");
                    }
                }
                count = 1;
                continue;
            }
            if (events.isEmpty()) {
                break;
            }
            for (Map<String, String> event : events) {
                long start = Long.parseLong(event.getOrDefault("Pos", ""));
                offset = start == position ? offset + 1 : 1;
                position = start;
                accept(event.getOrDefault("Event_type", ""), event.getOrDefault("Info", ""));
            }
            count = Math.min(2 * count, EVENTS_PER_QUERY);
        }
        if (!expected.isEmpty()) {
            omissions.add("some of these transactions are not in the binary logs");
        }
    }

    private void accept(String type, String info) throws ServerError {
        ErrantPreview.Transaction open = current;
        if (type.equals("Gtid") || type.startsWith("Gtid_tagged")) {
            begin(GTID.matcher(info));
        } else if (open == null) {
            return;
        } else if (type.equals("Table_map")) {
            Matcher table = TABLE.matcher(info);
            add(open.tables(), table.matches() ? ServerText.name(table.group(1)) : "?");
        } else if (type.startsWith("Query") || type.equals("Execute_load_query")) {
            if (!info.equals("BEGIN") && !info.equals("COMMIT")) {
                String shown = withoutValues(info);
                add(open.statements(), shown);
                if (mayHideTables(shown)) {
                    omissions.add("a statement is cut before it has named all its tables");
                }
            }
        } else {
            ROW_EVENTS.forEach((prefix, statement) -> {
                if (type.startsWith(prefix + "_rows")) {
                    add(open.statements(), statement);
                }
            });
        }
    }

    private void begin(Matcher text) throws ServerError {
        if (!text.find()) {
            throw new ServerError("", "a GTID in the binary logs has an unknown format");
        }
        boolean hasDomain = text.group(1) != null;
        BinlogEvent.Gtid gtid = new BinlogEvent.Gtid(
                text.group(hasDomain ? 1 : 3), Long.parseLong(text.group(hasDomain ? 2 : 4)), hasDomain);
        current = null;
        if (!gtid.isIn(errant)) {
            return;
        }
        if (transactions.size() == MAX_TRANSACTIONS) {
            throw new ServerError("", "there are more than " + MAX_TRANSACTIONS + " transactions");
        }
        current = new ErrantPreview.Transaction(
                gtid.origin() + (hasDomain ? "-" : ":") + gtid.number(), new ArrayList<>(), new ArrayList<>());
        transactions.add(current);
        expected = expected.subtract(gtid.usedNumbers());
    }

    private void add(List<String> items, String item) {
        if (items.contains(item)) {
            return;
        }
        if (items.size() < MAX_ITEMS) {
            items.add(item);
        } else {
            omissions.add("a transaction has more than " + MAX_ITEMS + " different statements or tables");
        }
    }

    /** Whether a result of {@link #withoutValues} has ended at the limit of its length, or before any table. */
    static boolean mayHideTables(String shown) {
        return shown.length() >= MAX_STATEMENT_LENGTH
                || CUT_BEFORE_TABLE.matcher(shown).find();
    }

    /** The beginning of a statement, up to the first thing that could be a value. */
    static String withoutValues(String sql) {
        Matcher preamble = PREAMBLE.matcher(sql);
        int start = preamble.lookingAt() ? preamble.end() : 0;
        Matcher words = WORDS.matcher(sql).region(start, Math.min(sql.length(), start + MAX_STATEMENT_LENGTH));
        int end = words.lookingAt() ? words.end() : start;
        String schema = preamble.group(1) == null ? "" : "use " + ServerText.name(preamble.group(1)) + "; ";
        return (schema + sql.substring(start, end) + (end < sql.length() ? " …" : ""))
                .replaceAll("\\s+", " ")
                .strip();
    }

    private void requireTime(String log) throws IOException {
        if (System.nanoTime() - startNanos > timeLimit.toNanos()) {
            throw new IOException("the search ended after " + timeLimit.toSeconds() + " s, in " + ServerText.name(log));
        }
    }
}
