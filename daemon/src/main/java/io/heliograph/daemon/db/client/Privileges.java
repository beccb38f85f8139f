package io.heliograph.daemon.db.client;

import io.heliograph.daemon.db.ServerStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The privileges that Heliograph's users need on MySQL and MariaDB. A global one is named as {@code show grants} prints it; any other
 * includes its object, as in {@code select on mysql.*}.
 */
final class Privileges {

    /** Lets the monitoring user see blocked commits and replicas. */
    static final String PROCESS = "PROCESS";

    static final String REPLICATION = "REPLICATION SLAVE";

    private static final List<String> MARIADB_ADMIN = List.of(
            "SLAVE MONITOR",
            "REPLICATION SLAVE ADMIN",
            "REPLICATION MASTER ADMIN",
            "READ_ONLY ADMIN",
            "CONNECTION ADMIN",
            PROCESS,
            "RELOAD");
    private static final List<String> MYSQL_ADMIN = List.of(
            "REPLICATION CLIENT",
            "REPLICATION_SLAVE_ADMIN",
            "SYSTEM_VARIABLES_ADMIN",
            "CONNECTION_ADMIN",
            PROCESS,
            "RELOAD");

    private static final Pattern GRANT = Pattern.compile("GRANT (.*) ON \\*\\.\\* TO .*");
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private Privileges() {}

    /** What a probe needs to query the replication status. */
    static String forProbe(boolean isMariaDb, boolean isGroupReplication) {
        return isGroupReplication
                ? "select on performance_schema.replication_group_members"
                : isMariaDb ? "slave monitor" : "replication client";
    }

    /** Lets the admin user see the replication accounts and, on MariaDB, which clients can write despite {@code read_only}. */
    static String forListingAccounts(boolean isMariaDb) {
        return isMariaDb ? "select on mysql.*" : "select (user, host, repl_slave_priv) on mysql.user";
    }

    /**
     * @param version as in {@code @@version}
     * @param isFailover true for a failover, which skips the preflight tests and does not need their privilege
     */
    static List<String> forAdmin(String version, boolean isFailover, boolean runsEvents) {
        boolean isMariaDb = version.contains("MariaDB");
        List<String> needed = new ArrayList<>(isMariaDb ? MARIADB_ADMIN : MYSQL_ADMIN);
        if (!isFailover) {
            // SYSTEM_USER kills an applier, and clients that have it. Without it, a failover is slower at worst, and so
            // is not refused
            needed.add(isMariaDb ? "BINLOG MONITOR" : "SYSTEM_USER");
        }
        if (runsEvents) {
            String definer =
                    ServerStatus.isOlder(version, MySqlAdmin.MYSQL_NEW_SYNTAX) ? "SET_USER_ID" : "SET_ANY_DEFINER";
            needed.addAll(isMariaDb ? List.of("EVENT", "SET USER") : List.of("EVENT", definer, "SYSTEM_USER"));
        }
        return needed.stream().distinct().toList();
    }

    /** Those of the global privileges that the session's user lacks, with its active roles. */
    static List<String> missing(ServerSession session, boolean isMariaDb, List<String> needed)
            throws ServerError, IOException {
        String roles = isMariaDb
                ? "NONE"
                : session.run("select current_role() as roles", TIMEOUT).get(0).getOrDefault("roles", "NONE");
        Set<String> granted = new HashSet<>();
        for (Map<String, String> row : session.run(
                "show grants" + (roles.equals("NONE") ? "" : " for current_user() using " + roles), TIMEOUT)) {
            for (String text : row.values()) {
                Matcher grant = GRANT.matcher(text);
                if (grant.matches()) {
                    granted.addAll(List.of(grant.group(1).split(", *")));
                }
            }
        }
        return needed.stream()
                .filter(each -> !granted.contains(each) && !granted.contains("ALL PRIVILEGES"))
                .toList();
    }

    /** Whether an event is scheduled. The process list reveals this even to a user without the {@code EVENT} privilege. */
    static boolean runsEvents(ServerSession session) throws ServerError, IOException {
        return !session.run(
                        "select id from information_schema.processlist"
                                + " where user = 'event_scheduler' and state = 'Waiting for next activation' limit 1",
                        TIMEOUT)
                .isEmpty();
    }
}
