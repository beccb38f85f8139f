package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Flavor;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The privileges that Heliograph's users need on MySQL and MariaDB. A global one is named as {@code show grants} prints
 * it; any other includes its object, as in {@code select on mysql.*}.
 */
final class Privileges {

    /** Lets the monitoring user see blocked commits and replicas. */
    static final String PROCESS = "PROCESS";

    /**
     * Lets the admin user see all schemas and tables in {@code information_schema}, but read or change no row. A global
     * {@code SELECT} is accepted instead.
     */
    static final String LIST_TABLES = "REFERENCES";

    /** Lets the admin user see which schemas a rebuild would erase. */
    static final String SHOW_DATABASES = "SHOW DATABASES";

    /** Lets the admin user read binary logs, to save errant transactions. */
    static final String READ_BINARY_LOGS = "REPLICATION SLAVE";

    /**
     * Lets the admin user follow a clone. A grant on the two tables that it reads is accepted, but not proposed: that
     * statement stops the applier of a replica without the plugin.
     */
    static final String CLONE_TABLES = "select on performance_schema.*";

    static final List<String> CLONE_RECIPIENT = List.of("CLONE_ADMIN", "SYSTEM_VARIABLES_ADMIN", CLONE_TABLES);

    /** Of the replication user. */
    static final String CLONE_DONOR = "BACKUP_ADMIN";

    /** Let the admin user see whether the replication user has {@link #CLONE_DONOR}. */
    static final List<String> DONOR_CHECK = List.of("select on mysql.global_grants", "select on mysql.role_edges");

    /** For a table, and for a column. */
    static final Set<String> SELECT_DENIED_ERRORS = Set.of("1142", "1143");

    private static final String SELECT_ON = "select on ";

    private static final Pattern GRANT = Pattern.compile("GRANT (.*) ON \\*\\.\\* TO .*");

    /** MySQL manual, "Privilege Restriction Using Partial Revokes". */
    private static final Pattern PARTIAL_REVOKE =
            Pattern.compile("(?s)REVOKE (.*?) ON [`\"]?(.*?)[`\"]?\\.\\* FROM .*");

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private Privileges() {}

    /** What a probe needs to query the replication status. */
    static String forProbe(Flavor flavor, boolean isGroupReplication) {
        return isGroupReplication ? "select on performance_schema.replication_group_members" : flavor.probePrivilege();
    }

    /**
     * Those of the global privileges, and of those to select from one table, that the session's user lacks, with its
     * active roles.
     */
    static List<String> missing(ServerSession session, List<String> needed) throws ServerError, IOException {
        // most users have no role, and then one round trip is enough
        var ownGrants = session.send("show grants");
        String roles = session.flavor().showsGrantsOfRoles()
                ? "NONE"
                : session.run("select current_role() as roles", TIMEOUT).get(0).getOrDefault("roles", "NONE");
        Set<String> granted = new HashSet<>();
        Set<String> revoked = new HashSet<>();
        for (Map<String, String> row : roles.equals("NONE")
                ? session.await(ownGrants, TIMEOUT)
                : session.run("show grants for current_user() using " + roles, TIMEOUT)) {
            for (String text : row.values()) {
                Matcher grant = GRANT.matcher(text);
                if (grant.matches()) {
                    granted.addAll(List.of(grant.group(1).split(", *")));
                }
                Matcher revoke = PARTIAL_REVOKE.matcher(text);
                if (revoke.matches() && !CatalogQueries.SYSTEM_SCHEMAS.contains(revoke.group(2))) {
                    revoked.addAll(List.of(revoke.group(1).split(", *")));
                }
            }
        }
        if (Stream.of(LIST_TABLES, "SELECT")
                .anyMatch(each ->
                        granted.contains(each) && !revoked.contains(each) && !revoked.contains("ALL PRIVILEGES"))) {
            granted.add(LIST_TABLES);
        } else {
            granted.remove(LIST_TABLES);
        }
        for (String each : needed) {
            if (each.startsWith(SELECT_ON) && maySelect(session, each)) {
                granted.add(each);
            }
        }
        return needed.stream()
                .filter(each -> !granted.contains(each) && !granted.contains("ALL PRIVILEGES"))
                .toList();
    }

    private static boolean maySelect(ServerSession session, String privilege) throws IOException {
        String tables = privilege.equals(CLONE_TABLES)
                ? "performance_schema.clone_status, performance_schema.clone_progress"
                : privilege.substring(SELECT_ON.length());
        try {
            session.run("select * from " + tables + " limit 0", TIMEOUT);
            return true;
        } catch (ServerError e) {
            return !SELECT_DENIED_ERRORS.contains(e.code());
        }
    }

    /**
     * Whether an event is scheduled. The process list reveals this even to a user without the {@code EVENT} privilege.
     */
    static boolean runsEvents(ServerSession session) throws ServerError, IOException {
        return !session.run(
                        "select id from information_schema.processlist"
                                + " where user = 'event_scheduler' and state = 'Waiting for next activation' limit 1",
                        TIMEOUT)
                .isEmpty();
    }
}
