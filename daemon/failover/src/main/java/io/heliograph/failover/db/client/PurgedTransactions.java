package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.ServerSession.quoted;

import io.heliograph.failover.db.GtidSet;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the transactions that a server has executed, but cannot send to a replica: its binary logs have expired, or it
 * was restored from a backup. MySQL refuses a replica that needs them with error 1236. MariaDB does the same, or
 * silently skips them.
 *
 * <p>On MariaDB, these queries wait for the lock of the binary log, which commits hold while they wait for a semi-sync
 * ACK. So they must not run on the connection that holds the server's lock.
 */
final class PurgedTransactions {

    /** The first transaction of a binary log follows at most this many other events. */
    private static final int HEADER_EVENTS = 5;

    /** Limits the search through binary logs without a transaction. */
    private static final int MAX_FILES = 100;

    private static final Pattern GTID = Pattern.compile("(\\d{1,10}-\\d{1,10})-(\\d{1,18})");

    private PurgedTransactions() {}

    /** Relies on the session's last status. */
    static GtidSet read(AdminSession admin) throws ServerError, IOException {
        Optional<String> variable = admin.flavor().purgedVariable();
        if (variable.isPresent()) {
            return gtids(
                    admin,
                    admin.run("select @@global." + variable.get() + " as purged")
                            .get(0)
                            .getOrDefault("purged", ""));
        }
        List<Map<String, String>> files = admin.run("show binary logs");
        for (Map<String, String> file : files.subList(0, Math.min(files.size(), MAX_FILES))) {
            Optional<GtidSet> before = before(file.getOrDefault("Log_name", ""), admin);
            if (before.isPresent()) {
                return before.get();
            }
        }
        if (files.size() > MAX_FILES) {
            throw new ServerError("its first " + MAX_FILES + " binary logs contain no transaction");
        }
        return admin.last().position();
    }

    /**
     * The transactions that precede a MariaDB binary log; empty if it does not tell. Its {@code Gtid_list} event names
     * those of the earlier files. After a restore there were none, and the first transaction shows where the log
     * begins.
     */
    private static Optional<GtidSet> before(String file, AdminSession admin) throws ServerError, IOException {
        for (Map<String, String> event :
                admin.run("show binlog events in '" + quoted(file) + "' limit " + (HEADER_EVENTS + 1))) {
            String type = event.getOrDefault("Event_type", "");
            String info = event.getOrDefault("Info", "");
            Matcher gtid = GTID.matcher(info);
            if (type.equals("Gtid_list") && gtid.find()) {
                return Optional.of(gtids(admin, info.substring(1, info.length() - 1)));
            } else if (type.equals("Gtid") && gtid.find()) {
                return Optional.of(GtidSet.upTo(Map.of(gtid.group(1), Long.parseLong(gtid.group(2)) - 1)));
            }
        }
        return Optional.empty();
    }

    private static GtidSet gtids(AdminSession admin, String text) throws ServerError {
        if (!StatusQueries.isIdentifier(text)) {
            throw new ServerError("its purged GTIDs have invalid characters");
        }
        return admin.flavor().gtids(text);
    }
}
