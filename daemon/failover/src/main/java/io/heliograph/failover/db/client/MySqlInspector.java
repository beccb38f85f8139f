package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.ServerSession.quoted;

import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.ErrantPreview;
import io.heliograph.failover.db.Filters;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.Tables;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queries and tests of the preflight checks and of {@code heliograph doctor}, on one MySQL or MariaDB server. It
 * uses the admin login, takes no lock, and changes no role. The other methods rely on the last {@link #status}.
 *
 * <p><b>Threads:</b> methods are synchronized and block, except {@link #last} and {@link #close}.
 */
public final class MySqlInspector implements AutoCloseable {

    /**
     * {@code information_schema.user_privileges} omits roles. Bit 33 of {@code access} is {@code READ_ONLY ADMIN}
     * (MariaDB, {@code sql/privilege.h}).
     */
    private static final String PRIVILEGED_USERS = """
            with recursive holder (name) as (
                select user from mysql.global_priv where cast(json_value(priv, '$.access') as unsigned) >> 33 & 1
                union select m.user from mysql.roles_mapping m join holder h on m.role = h.name)
            select group_concat(distinct user) from mysql.global_priv
            where user <> '' and exists (select 1 from holder where name in (user, 'PUBLIC'))""";

    /** Spares short connections, such as an operator's single statement. */
    private static final String GRACE_SLEEP = "do sleep(0.5)";

    /**
     * The process list names no account, so all accounts of one user name count as one. A client on the Unix socket has
     * no port. MariaDB's installer lets everyone write to the schema {@code test}.
     */
    private static final String WRITERS = """
            with recursive writer (name) as (
                select cast(user as binary(512)) from (
                    select user from mysql.user where 'Y' in (insert_priv, update_priv, delete_priv)
                    union all select user from mysql.db where 'Y' in (insert_priv, update_priv, delete_priv)
                        and not (user in ('', 'PUBLIC') and db like 'test%%')
                    union all select user from mysql.tables_priv
                        where concat(table_priv, column_priv) regexp 'Insert|Update|Delete') direct
                union select cast(g.grantee as binary(512)) from (%s) g join writer w on cast(g.role as binary(512)) = w.name)
            select id as id from information_schema.processlist
            where @@global.read_only and host like '%%:%%' and user <> substring_index(user(), '@', 1)
                and command not in ('Binlog Dump', 'Binlog Dump GTID', 'clone', 'Connect', 'Daemon', 'Killed')
                and cast(user as binary(512)) in (select name from writer)
            limit %d""";

    private static final Pattern PRIVILEGED_CLIENT = Pattern.compile("(?s)(.*)@(.*) \\(connection (\\d{1,20})\\)");

    private final AdminSession admin;
    private final Supplier<@Nullable ReplicationLogin> replication;

    /** @param replication supplies the replication user, or null if this node has none */
    public MySqlInspector(HostPort address, DatabaseProbe probe, Supplier<@Nullable ReplicationLogin> replication) {
        this.admin = new AdminSession(address, probe, false);
        this.replication = replication;
    }

    /**
     * Needs no earlier {@link #status}.
     *
     * @throws ServerError if the server rejects a statement
     * @throws IOException if it does not respond in time
     */
    @SuppressWarnings("unchecked") // each branch returns the type that its inspection declares
    public synchronized <T> T inspect(Inspection<T> inspection) throws ServerError, IOException {
        return (T) dispatch(inspection);
    }

    private Object dispatch(Inspection<?> inspection) throws ServerError, IOException {
        if (inspection instanceof Inspection.ReadDisabledEvents) {
            return events("DISABLED");
        } else if (inspection instanceof Inspection.ReadEnabledEvents) {
            return events("ENABLED");
        } else if (inspection instanceof Inspection.ReadSchemas) {
            return CatalogQueries.schemas(admin);
        } else if (inspection instanceof Inspection.ReadCopyFacts) {
            return copyFacts();
        } else if (inspection instanceof Inspection.ReadMissingPrivileges) {
            statusWithBinlogFilters();
            return missingPrivileges(false);
        }
        admin.status(); // the other inspections depend on the flavor
        return switch (inspection) {
            case Inspection.ReadTables _ -> CatalogQueries.tables(admin, CatalogQueries.FULL_SCAN);
            case Inspection.ReadMissingAccounts read -> replicationAccounts().missing(replication.get(), read);
            case Inspection.ReadPurged _ -> purged();
            case Inspection.DisconnectWriters _ -> disconnectWriters();
            case Inspection.Lift lift -> {
                Measures.lift(admin, lift.measure());
                yield true;
            }
            case Inspection.IsSending _ -> new WaitingCommits(admin).isSending();
            case Inspection.DisconnectWaitingUsers _ -> new WaitingCommits(admin).disconnectUsers();
            case Inspection.DisconnectStalledCommits _ -> new WaitingCommits(admin).disconnectStalled();
            case Inspection.RequestAck _ -> new WaitingCommits(admin).requestAck();
            case Inspection.ReadPrivilegedUsers _ ->
                privilegedClients(Duration.ofMillis(50)).stream()
                        .map(Client::user)
                        .distinct()
                        .sorted()
                        .toList();
            default -> throw new IllegalArgumentException("unknown inspection " + inspection);
        };
    }

    /** Searches the binary logs for about 15 seconds at most. A failure is part of the result. */
    public synchronized ErrantPreview preview(GtidSet errant) {
        return new ErrantStatements(admin, errant, Duration.ofSeconds(15)).read();
    }

    /**
     * What this master's admin user lacks for {@code Operation.InjectEmptyTransactions}, beyond its usual privileges.
     */
    public synchronized MissingPrivileges missingToCover(GtidSet errant) throws ServerError, IOException {
        return new GtidRepair(admin)
                .missingPrivileges(errant.lastOfEachOrigin().singleGtids(admin.flavor(), Integer.MAX_VALUE));
    }

    /** Queries the server's status, after connecting if necessary. */
    public synchronized ServerStatus status() throws ServerError, IOException {
        return admin.status();
    }

    /**
     * As {@link #status}, and also reads the filters of the binary log. They stay
     * {@link Filters#isBinaryLogKnown unknown} if that fails. Not for a failover, because it can take three seconds
     * longer while commits hang.
     */
    public synchronized ServerStatus statusWithBinlogFilters() throws ServerError, IOException {
        ServerStatus status = admin.status();
        if (Filters.isBinaryLogKnown(status)) {
            return status; // only a restart changes them
        }
        try {
            admin.readBinlogFilters();
        } catch (ServerError | IOException e) {
            return status;
        }
        return admin.status();
    }

    /** As {@link #statusWithBinlogFilters}, and also lists the {@link Tables}, if that takes at most a second. */
    public synchronized ServerStatus statusWithPrerequisites() throws ServerError, IOException {
        ServerStatus status = statusWithBinlogFilters();
        try {
            CatalogQueries.tables(admin, CatalogQueries.QUICK_SCAN);
        } catch (ServerError | IOException e) {
            return status;
        }
        return admin.status();
    }

    /** The result of the last successful {@link #status}. */
    public ServerStatus last() {
        return admin.last();
    }

    /**
     * The privileges that this node's user lacks.
     *
     * @param isFailover true for a failover, which skips the preflight tests and does not need their privilege
     */
    public synchronized MissingPrivileges missingPrivileges(boolean isFailover) throws ServerError, IOException {
        return admin.missingPrivileges(isFailover);
    }

    /**
     * What a rebuild must know about this server. Needs no earlier {@link #status}. Without a replication user, it
     * lacks nothing as a donor.
     */
    public synchronized CopyFacts copyFacts() throws ServerError, IOException {
        return CopyQueries.read(admin, replication.get());
    }

    /**
     * By host, whether each account of a user may clone from this MySQL server; empty if it has none, or if this node's
     * user may not see them.
     */
    public synchronized Map<String, Boolean> donorAccounts(String user) throws ServerError, IOException {
        return CopyQueries.donorAccounts(admin, user);
    }

    /** See {@link Inspection.ReadPurged}. */
    public synchronized GtidSet purged() throws ServerError, IOException {
        return PurgedTransactions.read(admin);
    }

    /** Whether an event is scheduled. */
    public synchronized boolean runsEvents() throws ServerError, IOException {
        return Privileges.runsEvents(admin.session());
    }

    private Set<String> events(String status) throws ServerError, IOException {
        return admin
                .run("select concat(event_schema, '.', event_name) as name from information_schema.events"
                        + " where status = '" + status + "'")
                .stream()
                .map(row -> row.getOrDefault("name", ""))
                .collect(Collectors.toSet());
    }

    /** Whether the server has a port on which an administrator can log in while it is full. */
    public synchronized boolean hasAdminPort() throws ServerError, IOException {
        return admin.run("select @@global." + admin.flavor().adminPortOption().name() + " as setting").stream()
                .map(row -> row.getOrDefault("setting", ""))
                .anyMatch(value -> !value.isEmpty() && !value.equals("0"));
    }

    /** Whether failed probes could get a node blocked within days. See {@link OptionFile#MAX_CONNECT_ERRORS}. */
    public synchronized boolean blocksHostsSoon() throws ServerError, IOException {
        return !admin.run("select 1 as is_low from dual where @@global.max_connect_errors < 1000000"
                        + " and not @@global.skip_name_resolve")
                .isEmpty();
    }

    /** See {@link Flavor#missingLockPluginQuery}. */
    public synchronized boolean lacksLockPlugin() throws ServerError, IOException {
        Optional<String> query = admin.flavor().missingLockPluginQuery();
        return query.isPresent() && !admin.run(query.get()).isEmpty();
    }

    /** Valid until this inspector is closed, and for one thread. */
    public ReplicationAccounts replicationAccounts() {
        return new ReplicationAccounts(admin);
    }

    /** Whether a replica is connected as this user. */
    public synchronized boolean hasReplicaWithUser(String user) throws ServerError, IOException {
        return !admin.run("select id from information_schema.processlist where command like 'Binlog Dump%' and user = '"
                        + quoted(user) + "' limit 1")
                .isEmpty();
    }

    /**
     * Why the master's scheduled events would not run here; empty if they would. On MariaDB, enabling the scheduler
     * needs SUPER.
     */
    public synchronized String eventBlocker(MySqlInspector master) throws ServerError, IOException {
        return master.runsEvents()
                        && !"ON"
                                .equals(admin.run("select @@global.event_scheduler as scheduler")
                                        .get(0)
                                        .get("scheduler"))
                ? admin.address()
                        + " would not run scheduled events: set event_scheduler = on, in its configuration file, too"
                : "";
    }

    /** A connection in the process list. The names have passed {@link ServerText#name}. */
    public record Client(String user, String host, String connectionId) {

        @Override
        public String toString() {
            return user + "@" + host + " (connection " + connectionId + ")";
        }
    }

    /**
     * MariaDB clients with {@code READ ONLY ADMIN}, which can write despite {@code read_only}. A user counts if it has
     * the privilege through any role, or through {@code PUBLIC}. Replicas, and connections that have been idle for five
     * minutes, are ignored. Finds none unless this node's user may read the privilege tables.
     *
     * @param sampling for how long the server samples its process list; heartbeat tools connect only briefly, once a
     *     second
     */
    public synchronized List<Client> privilegedClients(Duration sampling) throws ServerError, IOException {
        if (!admin.flavor().canBypassReadOnly()) {
            return List.of();
        }
        admin.run("begin not atomic declare finish datetime(3) default sysdate(3) + interval "
                + sampling.toMillis() * 1000 + " microsecond;"
                + " declare continue handler for 1142 begin end;" // the privilege tables cannot be read
                + " set @found = '', @users = ''; set @users = (" + PRIVILEGED_USERS + ");"
                // at least once, because reading the privileges can use up the time on a busy server
                + " if @users <> '' then repeat"
                + " set @found = concat_ws('|', @found, (select group_concat(user, '@', host, ' (connection ', id, ')'"
                + " separator '|') from information_schema.processlist"
                + " where find_in_set(user, @users) and user <> substring_index(user(), '@', 1)"
                + " and not (command = 'Sleep' and time > 300) and command <> 'Binlog Dump'"
                + " and locate(concat('(connection ', id, ')'), @found) = 0));"
                + " do sleep(0.002); until sysdate(3) >= finish end repeat; end if; end");
        return Stream.of(admin.run("select @found as clients")
                        .get(0)
                        .getOrDefault("clients", "")
                        .split("\\|"))
                .map(PRIVILEGED_CLIENT::matcher)
                .filter(Matcher::matches)
                .map(client ->
                        new Client(ServerText.name(client.group(1)), ServerText.name(client.group(2)), client.group(3)))
                .toList();
    }

    /**
     * Disconnects the clients whose users may insert, update or delete anywhere, themselves or through a role. Leaves
     * alone a server that is writable, connections through the Unix socket, those that end within half a second,
     * replication, and this node's own user.
     *
     * @return the number of connections; at most 1,000
     * @throws ServerError if this node's user lacks {@link Flavor#accountsPrivileges}
     */
    private int disconnectWriters() throws ServerError, IOException {
        String query = writersQuery(admin.flavor(), 1_000);
        List<String> clients = new ArrayList<>(ServerSession.ids(admin.run(query)));
        if (!clients.isEmpty()) {
            admin.run(GRACE_SLEEP);
            clients.retainAll(Set.copyOf(ServerSession.ids(admin.run(query))));
            admin.session().kill(clients);
        }
        return clients.size();
    }

    static String writersQuery(Flavor flavor, int limit) {
        return WRITERS.formatted(flavor.roleGrantsQuery(), limit);
    }

    /**
     * Tests whether this server could replicate from another one: address, login, TLS and privileges. Uses a temporary
     * replication channel that applies nothing, and leaves the existing channel alone.
     *
     * @param tls the options that the other server has as a replica, which this one would copy
     */
    public synchronized ReplicationTest testReplicationFrom(HostPort source, SourceTls tls)
            throws ServerError, IOException {
        return new TestChannel(admin).test(source, tls, replication.get());
    }

    /**
     * Writes a no-op transaction to the binary log.
     *
     * @return the executed GTID set afterwards, which a healthy replica soon contains
     */
    public synchronized GtidSet writeNoOp() throws ServerError, IOException {
        return admin.writeNoOp();
    }

    /** Closes the connection for good. Does not block. */
    @Override
    public void close() {
        admin.close();
    }
}
