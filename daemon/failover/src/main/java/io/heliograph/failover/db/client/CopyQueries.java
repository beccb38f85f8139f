package io.heliograph.failover.db.client;

import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.CopyFacts.LastClone;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Schemas;
import io.heliograph.failover.db.Tables;
import io.heliograph.kv.ServerText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The queries for the {@link CopyFacts} of a server. */
final class CopyQueries {

    private static final String NO_SUCH_TABLE_ERROR = "1146";

    /**
     * {@code pid} is 0 after a restart. The state stays "In Progress" from the end of the copy until that restart, and
     * forever after a crash.
     */
    private static final String LAST_CLONE = """
            select unix_timestamp(begin_time) as id, pid as pid, state as state, error_no as error,
                (select sum(data) from performance_schema.clone_progress) as bytes,
                (select sum(estimate) from performance_schema.clone_progress) as total
            from performance_schema.clone_status where destination = 'LOCAL INSTANCE'""";

    /** An account with a role may have the privilege through it. */
    private static final String DONOR_ACCOUNTS = """
            select u.host as host, @@global.mandatory_roles <> ''
                or exists (select 1 from mysql.global_grants g where g.user = u.user and g.host = u.host and g.priv = 'BACKUP_ADMIN')
                or exists (select 1 from mysql.role_edges r where r.to_user = u.user and r.to_host = u.host) as granted
            from mysql.user u where u.user = '%s' limit 100""";

    private CopyQueries() {}

    static CopyFacts read(AdminSession admin, @Nullable ReplicationLogin replication) throws ServerError, IOException {
        Schemas schemas = CatalogQueries.schemas(admin);
        ServerSession session = admin.session();
        boolean hasPlugin = hasClonePlugin(session);
        MissingPrivileges missing = hasPlugin
                ? admin.ofOwnAccount(Privileges.missing(session, Privileges.CLONE_RECIPIENT))
                : MissingPrivileges.NONE;
        boolean seesClones = hasPlugin && !missing.names().contains(Privileges.CLONE_TABLES);
        LastClone lastClone = seesClones ? lastClone(admin) : LastClone.NONE;
        CopyFacts facts = new CopyFacts(
                schemas.before().runId(),
                isEmpty(admin, schemas),
                schemas,
                hasPlugin && lastClone.state() != LastClone.State.RUNNING
                        ? CatalogQueries.tables(admin, CatalogQueries.FULL_SCAN)
                        : Tables.unknown("it cannot be cloned now", Duration.ZERO),
                hasPlugin,
                missing,
                hasPlugin && replication != null ? missingAsDonor(admin, replication.user()) : MissingPrivileges.NONE,
                lastClone);
        if (!session.isOpen()) {
            throw new IOException("the server closed the connection"); // the facts could be those of two processes
        }
        return facts;
    }

    static boolean hasClonePlugin(ServerSession session) throws ServerError, IOException {
        return !session.run(
                        "select 1 from information_schema.plugins where plugin_name = 'clone' and plugin_status = 'ACTIVE'",
                        AdminSession.TIMEOUT)
                .isEmpty();
    }

    private static boolean isEmpty(AdminSession admin, Schemas schemas) throws ServerError, IOException {
        return schemas.isComplete()
                && (schemas.names().isEmpty() || (schemas.names().equals(Set.of("test")) && isTestSchemaEmpty(admin)));
    }

    /** Only a user that may read the whole schema is told that a table does not exist. */
    private static boolean isTestSchemaEmpty(AdminSession admin) throws ServerError, IOException {
        try {
            admin.run("select 1 from test.heliograph_no_such_table limit 0");
            return false;
        } catch (ServerError e) {
            return e.code().equals(NO_SUCH_TABLE_ERROR)
                    && admin.run("select 1 from information_schema.tables where table_schema = 'test'"
                                    + " union select 1 from information_schema.routines where routine_schema = 'test'"
                                    + " union select 1 from information_schema.events where event_schema = 'test'")
                            .isEmpty();
        }
    }

    /** Which account the recipient will get is not known here, so one with the privilege is enough. */
    private static MissingPrivileges missingAsDonor(AdminSession admin, String user) throws ServerError, IOException {
        Map<String, Boolean> accounts = donorAccounts(admin, user);
        return accounts.isEmpty() || accounts.containsValue(true)
                ? MissingPrivileges.NONE
                : new MissingPrivileges(
                        List.of(Privileges.CLONE_DONOR),
                        accounts.keySet().stream()
                                .map(host -> "'" + ServerSession.quoted(user) + "'@'" + host + "'")
                                .collect(Collectors.joining(", ")),
                        admin.last().isSuperReadOnly());
    }

    /**
     * By host, whether each account of a user may clone from this server; empty if this node's user may not see that.
     */
    static Map<String, Boolean> donorAccounts(AdminSession admin, String user) throws ServerError, IOException {
        Map<String, Boolean> accounts = new TreeMap<>();
        try {
            admin.run(DONOR_ACCOUNTS.formatted(ServerSession.quoted(user)))
                    .forEach(row -> accounts.put(
                            ServerText.name(row.getOrDefault("host", "")), "1".equals(row.get("granted"))));
        } catch (ServerError e) {
            if (!Privileges.SELECT_DENIED_ERRORS.contains(e.code())) {
                throw e;
            }
        }
        return accounts;
    }

    /** The lock covers the time before the server lists a clone. */
    private static LastClone lastClone(AdminSession admin) throws ServerError, IOException {
        String owner = MySqlClone.lockOwner(admin.session());
        Map<String, String> row = admin.run(LAST_CLONE).stream().findFirst().orElse(Map.of());
        String id = ServerText.name(row.getOrDefault("id", ""));
        if (!owner.isEmpty() && !owner.equals(row.get("pid"))) {
            return new LastClone(id, LastClone.State.RUNNING, 0, 0, "");
        } else if (row.isEmpty()) {
            return LastClone.NONE;
        }
        boolean hasRestarted = "0".equals(row.get("pid"));
        boolean hasFailed = hasRestarted ? !"Completed".equals(row.get("state")) : "Failed".equals(row.get("state"));
        return new LastClone(
                id,
                hasFailed ? LastClone.State.FAILED : hasRestarted ? LastClone.State.COMPLETED : LastClone.State.RUNNING,
                Long.parseLong(row.getOrDefault("bytes", "0")),
                Long.parseLong(row.getOrDefault("total", "0")),
                !hasFailed
                        ? ""
                        : "Failed".equals(row.get("state"))
                                ? ServerText.error(row.getOrDefault("error", ""))
                                : "the server stopped during the clone");
    }
}
