package io.heliograph.daemon.reparent;

import io.heliograph.db.DatabaseProbe;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerError;
import io.heliograph.db.ServerSession;
import io.heliograph.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An admin connection to one MySQL or MariaDB server: queries its status, and runs the statements of a reparent.
 *
 * <p><b>Lock:</b> only the connection that holds the user-level lock {@value #LOCK} changes the server. A new leader kills the previous
 * leader's connection to take the lock.
 *
 * <p><b>Threads:</b> methods are synchronized and block.
 */
final class MySqlAdmin implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MySqlAdmin.class);
    private static final String LOCK = "heliograph";
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    /** For statements that can wait for locks or for replication threads. */
    private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(30);
    /** After this time, a pending {@code set global read_only} has taken its lock, so that new writes queue behind it. */
    private static final Duration READ_ONLY_LOCK_DELAY = Duration.ofMillis(200);
    /** How long the test channel may take to connect. */
    private static final Duration TEST_CONNECT_TIMEOUT = Duration.ofSeconds(3);
    /** Receiver errors after a successful login, such as requesting transactions that the source does not have yet. */
    private static final Set<String> SOURCE_BEHIND_ERRORS = Set.of("1236", "13114");
    /** The {@code replica_net_timeout} for repointed semi-sync replicas, so that they detect a dead master quickly. */
    private static final String NET_TIMEOUT_SECONDS = "4";

    /** Maximum number of client connections per query of the process list. */
    private static final int MAX_CLIENTS = 1_000;
    /** Matches a client that waits for a semi-sync ACK. With group commit, one client waits on behalf of its whole group. */
    private static final String WAITS_FOR_ACK = "state like 'Waiting for semi-sync%'";

    private static final String IS_COMMITTING = "user <> 'system user' and (" + WAITS_FOR_ACK
            + " or state in ('Commit', 'waiting for handler commit', 'Waiting for prior transaction to commit'))";

    private static final List<String> MARIADB_PRIVILEGES = List.of(
            "SLAVE MONITOR",
            "REPLICATION SLAVE ADMIN",
            "REPLICATION MASTER ADMIN",
            "READ_ONLY ADMIN",
            "CONNECTION ADMIN",
            "PROCESS",
            "RELOAD");
    /** Only the preflight checks need this privilege. */
    private static final String MARIADB_PREFLIGHT_PRIVILEGE = "BINLOG MONITOR";

    private static final List<String> MYSQL_PRIVILEGES = List.of(
            "REPLICATION CLIENT",
            "REPLICATION_SLAVE_ADMIN",
            "SYSTEM_VARIABLES_ADMIN",
            "CONNECTION_ADMIN",
            "PROCESS",
            "RELOAD");
    /** Required only on a server that runs scheduled events. */
    private static final List<String> MARIADB_EVENT_PRIVILEGES = List.of("EVENT", "SET USER");

    private static final List<String> MYSQL_EVENT_PRIVILEGES = List.of("EVENT", "SET_ANY_DEFINER", "SYSTEM_USER");
    /** The MySQL version that introduced {@code SET_ANY_DEFINER}, {@code DISABLE ON REPLICA} and {@code SHOW BINARY LOG STATUS}. */
    private static final String MYSQL_NEW_SYNTAX = "8.2";

    private static final Pattern GRANT = Pattern.compile("GRANT (.*) ON \\*\\.\\* TO .*");

    private final HostPort address;
    private final DatabaseProbe probe;
    private final boolean isLocking;
    private final Supplier<ReparentExecutor.@Nullable Login> replication;
    private final AtomicBoolean isProbing = new AtomicBoolean();
    /** Whether the last probe succeeded, even if too late for its round. A round waits only for responsive servers. */
    private volatile boolean isResponsive;
    /** Whether the operation is still current. Checked before each statement, because the previous one can have taken long. */
    private volatile BooleanSupplier isCurrent = () -> true;

    private @Nullable ServerSession session;
    private volatile ServerStatus last = ServerStatus.UNKNOWN;

    private final Set<String> logged = new HashSet<>();
    /** Clients that were committing at the previous call of {@link #committingClient}. */
    private Set<String> committing = Set.of();

    /**
     * @param isLocking whether to take the lock; false for a connection that does not change the server's role
     * @param replication supplies the replication user, or null if this node has none
     * @param isResponsive whether the server is expected to respond
     */
    MySqlAdmin(
            HostPort address,
            DatabaseProbe probe,
            boolean isLocking,
            Supplier<ReparentExecutor.@Nullable Login> replication,
            boolean isResponsive) {
        this.address = address;
        this.probe = probe;
        this.isLocking = isLocking;
        this.replication = replication;
        this.isResponsive = isResponsive;
    }

    // ---- connection

    private List<Map<String, String>> run(String sql) throws ServerError, IOException {
        return session().run(sql, TIMEOUT);
    }

    private ServerSession session() throws ServerError, IOException {
        ServerSession open = session;
        if (open == null) {
            open = connect();
            session = open;
            if (isLocking) {
                lock(open);
            }
        }
        return open;
    }

    private ServerSession connect() throws ServerError, IOException {
        try {
            return probe.openSession(address.host(), address.port()).get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ServerError error) {
                throw error;
            }
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(Objects.requireNonNullElse(cause.getMessage(), cause.toString()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("this node is shutting down", e);
        }
    }

    private static void lock(ServerSession open) throws ServerError, IOException {
        if (!tryLock(open, 0)) {
            String owner = open.run("select is_used_lock('" + LOCK + "') as owner", TIMEOUT)
                    .get(0)
                    .get("owner");
            if (owner != null) {
                open.run("kill " + owner, TIMEOUT);
                LOG.info("Killed the previous leader's connection to take its lock");
            }
            if (!tryLock(open, 2)) {
                throw new IOException("another node holds the reparent lock");
            }
        }
    }

    private static boolean tryLock(ServerSession open, int seconds) throws ServerError, IOException {
        return "1"
                .equals(open.run("select get_lock('" + LOCK + "', " + seconds + ") as done", TIMEOUT)
                        .get(0)
                        .get("done"));
    }

    @Override
    public synchronized void close() {
        ServerSession open = session;
        session = null;
        if (open != null) {
            open.close();
        }
    }

    // ---- queries

    /** Returns false while another probe is in flight, so that probes do not pile up on a hung server. Pair with {@link #endProbe}. */
    boolean tryBeginProbe() {
        return isProbing.compareAndSet(false, true);
    }

    void endProbe() {
        isProbing.set(false);
    }

    boolean isResponsive() {
        return isResponsive;
    }

    /** Queries the server's status. Closes the connection after a failure. */
    synchronized ServerStatus status() throws ServerError, IOException {
        isResponsive = false;
        try {
            last = session().status(TIMEOUT);
            isResponsive = true;
            return last;
        } catch (IOException | ServerError | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** The result of the last successful probe. */
    ServerStatus last() {
        return last;
    }

    /**
     * The {@code grant} statement for the privileges that this node's user lacks; empty if it has all.
     *
     * @param isFailover true for a failover, which skips the preflight tests and does not need their privilege
     */
    synchronized String missingPrivileges(boolean isFailover) throws ServerError, IOException {
        boolean isMariaDb = last.isMariaDb();
        String roles = isMariaDb
                ? "NONE"
                : run("select current_role() as roles").get(0).getOrDefault("roles", "NONE");
        Set<String> privileges = new TreeSet<>();
        for (Map<String, String> row :
                run("show grants" + (roles.equals("NONE") ? "" : " for current_user() using " + roles))) {
            for (String text : row.values()) {
                Matcher grant = GRANT.matcher(text);
                if (grant.matches()) {
                    privileges.addAll(List.of(grant.group(1).split(", *")));
                }
            }
        }
        List<String> needed = new ArrayList<>(isMariaDb ? MARIADB_PRIVILEGES : MYSQL_PRIVILEGES);
        if (isMariaDb && !isFailover) {
            needed.add(MARIADB_PREFLIGHT_PRIVILEGE);
        }
        if (runsEvents()) {
            needed.addAll(isMariaDb ? MARIADB_EVENT_PRIVILEGES : MYSQL_EVENT_PRIVILEGES);
            if (!isMariaDb && ServerStatus.isOlder(last.version(), MYSQL_NEW_SYNTAX)) {
                needed.replaceAll(privilege -> privilege.equals("SET_ANY_DEFINER") ? "SET_USER_ID" : privilege);
            }
        }
        needed.removeAll(privileges);
        if (needed.isEmpty() || privileges.contains("ALL PRIVILEGES")) {
            return "";
        }
        String user = run("select current_user() as me").get(0).getOrDefault("me", "");
        return "grant " + String.join(", ", needed).toLowerCase(Locale.ROOT) + " on *.* to '" + user.replace("@", "'@'")
                + "'";
    }

    /** Whether an event is scheduled. The process list reveals this even to a user without the {@code EVENT} privilege. */
    private synchronized boolean runsEvents() throws ServerError, IOException {
        return !run("select id from information_schema.processlist"
                        + " where user = 'event_scheduler' and state = 'Waiting for next activation' limit 1")
                .isEmpty();
    }

    /** Why the master's scheduled events would not run here; empty if they would. On MariaDB, enabling the scheduler needs SUPER. */
    synchronized String eventBlocker(MySqlAdmin master) throws ServerError, IOException {
        return master.runsEvents()
                        && !"ON"
                                .equals(run("select @@global.event_scheduler as scheduler")
                                        .get(0)
                                        .get("scheduler"))
                ? address + " would not run scheduled events: set event_scheduler = on, in its configuration file, too"
                : "";
    }

    /** The number of connected semi-sync replicas. */
    synchronized int semiSyncReplicas() throws ServerError, IOException {
        return run("show global status like 'Rpl_semi_sync%_clients'").stream()
                .mapToInt(row -> Integer.parseInt(row.getOrDefault("Value", "0")))
                .sum();
    }

    /** The values of {@code binlog_do_db} and {@code binlog_ignore_db}; empty if the binary log is not filtered. */
    synchronized String binlogFilter() throws ServerError, IOException {
        boolean isNew = !last.isMariaDb() && !ServerStatus.isOlder(last.version(), MYSQL_NEW_SYNTAX);
        return run(isNew ? "show binary log status" : "show master status").stream()
                .map(row -> row.getOrDefault("Binlog_Do_DB", "") + row.getOrDefault("Binlog_Ignore_DB", ""))
                .collect(Collectors.joining());
    }

    /**
     * MariaDB clients with {@code READ ONLY ADMIN}, which can write despite {@code read_only}. The server samples its process list for 1.2
     * s, because heartbeat tools connect only briefly. Connections that have been idle for five minutes are ignored. Finds none unless this
     * node's user may read the privilege tables.
     */
    synchronized List<String> privilegedClients() throws ServerError, IOException {
        if (!last.isMariaDb()) {
            return List.of();
        }
        run("begin not atomic declare finish datetime(3) default sysdate(3) + interval 1200000 microsecond;"
                + " set @found = '', @users = (select group_concat(distinct substring_index(substr(grantee, 2), '''@', 1))"
                + " from information_schema.user_privileges where replace(privilege_type, '_', ' ') = 'READ ONLY ADMIN');"
                + " while @users <> '' and sysdate(3) < finish do"
                + " set @found = concat_ws('|', @found, (select group_concat(user, '@', host, ' (connection ', id, ')'"
                + " separator '|') from information_schema.processlist"
                + " where find_in_set(user, @users) and user <> substring_index(user(), '@', 1)"
                + " and not (command = 'Sleep' and time > 300)"
                + " and locate(concat('(connection ', id, ')'), @found) = 0));"
                + " do sleep(0.002); end while; end");
        return Stream.of(run("select @found as clients")
                        .get(0)
                        .getOrDefault("clients", "")
                        .split("\\|"))
                .filter(client -> !client.isEmpty())
                .toList();
    }

    // ---- preflight tests

    /**
     * Tests whether this server could replicate from another one: address, login, TLS and privileges. Uses a temporary replication channel
     * that applies nothing, and leaves the existing channel alone.
     *
     * @return the error; empty on success
     */
    synchronized String testReplicationFrom(HostPort next) throws ServerError, IOException {
        run("select get_lock('" + LOCK + " rehearsal', 5) as done");
        try {
            dropTestChannel();
            boolean isMariaDb = last.isMariaDb();
            change(
                    isMariaDb
                            ? "change master '" + DatabaseProbe.TEST_CHANNEL + "' to " + sourceOptions(next)
                                    + ", master_use_gtid = current_pos"
                            : "change replication source to " + sourceOptions(next)
                                    + ", source_auto_position = 1 for channel '" + DatabaseProbe.TEST_CHANNEL + "'");
            change(testChannelStatement("start", "io_thread"));
            long end = System.nanoTime() + TEST_CONNECT_TIMEOUT.toNanos();
            Map<String, String> status = Map.of();
            while (System.nanoTime() < end && !isConclusive(status)) {
                TimeUnit.MILLISECONDS.sleep(20);
                status = run(isMariaDb ? "show all slaves status" : "show replica status").stream()
                        .filter(row -> DatabaseProbe.TEST_CHANNEL.equals(
                                row.getOrDefault("Connection_name", row.get("Channel_Name"))))
                        .findFirst()
                        .orElse(Map.of());
            }
            return isReceiving(status)
                    ? ""
                    : address + " cannot replicate from " + next + ": "
                            + status.getOrDefault("Last_IO_Error", "no connection in time");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("this node is shutting down", e);
        } finally {
            dropTestChannel();
            run("select release_lock('" + LOCK + " rehearsal') as done");
        }
    }

    /** Whether the source sends its binary log, or refuses only because it lacks the newest transactions. */
    private static boolean isReceiving(Map<String, String> status) {
        return "Yes".equals(status.getOrDefault("Slave_IO_Running", status.get("Replica_IO_Running")))
                || SOURCE_BEHIND_ERRORS.contains(status.getOrDefault("Last_IO_Errno", ""));
    }

    /** Whether the test has a result. Access denied (1045) is final, but a network error can be transient. */
    private static boolean isConclusive(Map<String, String> status) {
        return isReceiving(status) || "1045".equals(status.get("Last_IO_Errno"));
    }

    private String testChannelStatement(String verb, String rest) {
        return last.isMariaDb()
                ? verb + " slave '" + DatabaseProbe.TEST_CHANNEL + "' " + rest
                : verb + " replica " + rest + " for channel '" + DatabaseProbe.TEST_CHANNEL + "'";
    }

    private void dropTestChannel() throws ServerError, IOException {
        for (String statement : List.of(testChannelStatement("stop", ""), testChannelStatement("reset", "all"))) {
            try {
                run(statement);
            } catch (ServerError e) {
                // the channel does not exist
            } catch (IOException e) {
                close(); // retry on a new connection: the channel must not be left behind
                run(statement);
            }
        }
    }

    /**
     * Writes a no-op transaction to the binary log.
     *
     * @return the executed GTID set afterwards, which a healthy replica soon contains
     */
    synchronized GtidSet writeNoOp() throws ServerError, IOException {
        try (ServerSession other = connect()) {
            other.run("flush user_resources", TIMEOUT);
        } catch (IOException e) {
            throw new IOException(
                    "commits are blocked: the disk may be full, or a backup may hold a lock (" + e.getMessage() + ")",
                    e);
        }
        return status().executed();
    }

    // ---- statements

    /** Sets the condition that is checked before each statement: this node still leads, and the operation has not been superseded. */
    void changeWhile(BooleanSupplier current) {
        isCurrent = current;
    }

    private void checkCurrent() throws IOException {
        if (!isCurrent.getAsBoolean()) {
            throw new IOException("the operation has been superseded");
        }
    }

    private void change(String sql) throws ServerError, IOException {
        change(sql, STATEMENT_TIMEOUT);
    }

    private void change(String sql, Duration timeout) throws ServerError, IOException {
        checkCurrent();
        long begin = System.nanoTime();
        String outcome = "done";
        try {
            session().run(sql, timeout);
        } catch (ServerError | IOException e) {
            outcome = String.valueOf(e.getMessage());
            throw e;
        } finally {
            // a failed statement is retried; log each outcome once
            if (logged.add(sql + outcome)) {
                LOG.info(
                        "{}: {}: {} after {} ms",
                        address,
                        sql.replaceAll("_password *= *'(?:[^']|'')*'", "_password='…'"),
                        outcome,
                        (System.nanoTime() - begin) / 1_000_000);
            }
        }
    }

    private void set(String variable, String value) throws ServerError, IOException {
        change("set global " + variable + " = " + value);
    }

    private String readOnly() {
        return last.isMariaDb() ? "set global read_only = 1" : "set global super_read_only = 1";
    }

    private String replicaKeyword() {
        return last.isMariaDb() ? "slave" : "replica";
    }

    /** The events that the operator has disabled, as {@code schema.name}. Only a master knows them: a replica disables every event. */
    synchronized Set<String> disabledEvents() throws ServerError, IOException {
        return run("select concat(event_schema, '.', event_name) as name from information_schema.events"
                        + " where status = 'DISABLED'")
                .stream()
                .map(row -> row.getOrDefault("name", ""))
                .collect(Collectors.toSet());
    }

    /** Whether it has events that were disabled because they were replicated from another server. */
    synchronized boolean hasReplicatedEvents() throws ServerError, IOException {
        return !run("select event_name from information_schema.events where status like '%SIDE_DISABLED' limit 1")
                .isEmpty();
    }

    /**
     * Enables scheduled events on a new master, or disables them on a demoted one. The statements replicate, but replicas keep their events
     * disabled. {@code ALTER EVENT} stores the session's settings, so the session first takes those of the event.
     *
     * @param disabled events that stay disabled on a master
     */
    synchronized void setEvents(boolean isMaster, Set<String> disabled) throws IOException {
        String off = last.isMariaDb() || ServerStatus.isOlder(last.version(), MYSQL_NEW_SYNTAX)
                ? "disable on slave"
                : "disable on replica";
        try {
            for (Map<String, String> event :
                    run("select event_schema as s, event_name as n, definer as d, sql_mode as m,"
                            + " time_zone as z, character_set_client as c, collation_connection as l"
                            + " from information_schema.events where status "
                            + (isMaster ? "like '%SIDE_DISABLED'" : "= 'ENABLED'"))) {
                boolean isOn = !disabled.contains(event.getOrDefault("s", "") + "." + event.getOrDefault("n", ""));
                String definer = event.getOrDefault("d", "");
                int at = definer.lastIndexOf('@');
                run("set session sql_mode = '" + event.getOrDefault("m", "") + "', time_zone = '"
                        + event.getOrDefault("z", "SYSTEM") + "', character_set_client = "
                        + event.getOrDefault("c", "utf8mb4") + ", collation_connection = "
                        + event.getOrDefault("l", "utf8mb4_general_ci"));
                change("alter definer = " + name(definer.substring(0, at)) + "@" + name(definer.substring(at + 1))
                        + " event " + name(event.getOrDefault("s", "")) + "." + name(event.getOrDefault("n", "")) + " "
                        + (!isMaster ? off : isOn ? "enable" : "disable"));
                run("set names utf8mb4");
                run("set session sql_mode = default, time_zone = default");
            }
        } catch (ServerError e) {
            // events must not block the reparent
            LOG.warn("{}: cannot {} scheduled events: {}", address, isMaster ? "enable" : "disable", e.getMessage());
        }
    }

    private static String name(String text) {
        return "`" + text.replace("`", "``") + "`";
    }

    /** Makes the master read-only. Fails if a running statement delays that for a second, because other writes queue meanwhile. */
    synchronized void demote() throws ServerError, IOException {
        setEvents(false, Set.of());
        run("set session lock_wait_timeout = 1");
        change(readOnly(), TIMEOUT);
        run("set session lock_wait_timeout = default");
    }

    /** Describes what blocks {@link #demote}: the longest-running statement, or a table that an idle connection has locked. */
    synchronized String demotionBlocker() {
        try {
            return Stream.concat(
                            run(
                                            "select concat('connection ', id, ' (', user, '@', host, ') runs ', left(info, 80)) as text"
                                                    + " from information_schema.processlist where command = 'Query' and time >= 1"
                                                    + " and state not like 'Waiting for%' and user <> 'system user'"
                                                    + " and id <> connection_id() order by time desc limit 1")
                                    .stream()
                                    .map(row -> row.getOrDefault("text", "")),
                            run("show open tables where in_use > 0").stream()
                                    .map(row ->
                                            "a connection has locked " + row.get("Database") + "." + row.get("Table")))
                    .findFirst()
                    .orElse("a long-running statement blocks it");
        } catch (ServerError | IOException e) {
            return "a long-running statement blocks it";
        }
    }

    /** A client that commits despite {@code read_only}; empty if none was seen. A commit seen by two consecutive calls was not rejected. */
    synchronized String committingClient() {
        Set<String> before = committing;
        try {
            committing = !last.isMariaDb()
                    ? Set.of()
                    : run("select concat(user, '@', host) as client from information_schema.processlist"
                                    + " where command = 'Query' and state like 'Commit%' and user <> 'system user'")
                            .stream()
                            .map(row -> row.getOrDefault("client", ""))
                            .collect(Collectors.toSet());
        } catch (ServerError | IOException e) {
            return ""; // the next probe fails, too
        }
        return committing.stream().filter(before::contains).findFirst().orElse("");
    }

    /**
     * Makes a former master read-only, and kills its client connections. Commits that wait for a semi-sync ACK block {@code read_only}, so
     * their clients are killed once no new write can start. Semi-sync stays on until then: turning it off would report these commits as
     * successful, although no replica has them.
     */
    synchronized void fence() throws ServerError, IOException {
        checkCurrent();
        ServerSession locked = session();
        run("set session lock_wait_timeout = 10");
        CompletableFuture<String> settingReadOnly = CompletableFuture.supplyAsync(() -> {
            try {
                locked.run(readOnly(), STATEMENT_TIMEOUT);
                return "done";
            } catch (ServerError | IOException e) {
                return String.valueOf(e.getMessage());
            }
        });
        try (ServerSession other = connect()) {
            settingReadOnly
                    .copy()
                    .completeOnTimeout("", READ_ONLY_LOCK_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            killClients(other, TIMEOUT);
            if (!settingReadOnly.isDone() && last.isSemiSyncMaster()) {
                killCommittingClients(other);
                // if the statement has ended, it may have failed, and the server may still be writable
                if (!settingReadOnly.isDone()) {
                    other.run("set global " + last.semiSyncVariable(true, "enabled") + " = 0", STATEMENT_TIMEOUT);
                }
            }
        }
        LOG.info("{}: {}: {}", address, readOnly(), settingReadOnly.join());
        run("set session lock_wait_timeout = default");
    }

    /** Kills clients until none is committing. MySQL disconnects them at once, but keeps their threads until semi-sync is off. */
    private void killCommittingClients(ServerSession via) throws ServerError, IOException {
        long end = System.nanoTime() + STATEMENT_TIMEOUT.toNanos();
        String waiting = "select id from information_schema.processlist where " + IS_COMMITTING
                + (last.isMariaDb() ? "" : " and command <> 'Killed'") + " limit 1";
        while (!via.run(waiting, TIMEOUT).isEmpty()) {
            if (System.nanoTime() > end) {
                throw new IOException("clients are still waiting for their commits");
            }
            killClients(via, TIMEOUT);
        }
    }

    /**
     * Kills all client connections. The leader of a group commit is killed last; otherwise MariaDB reports success to the rest of the
     * group.
     *
     * @return false if the time ran out first
     */
    private boolean killClients(ServerSession via, Duration time) throws ServerError, IOException {
        int killed = 0;
        long end = System.nanoTime() + time.toNanos();
        List<Map<String, String>> clients;
        do {
            clients = via.run(
                    "select id from information_schema.processlist where id <> connection_id()"
                            + " and command not in ('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Killed')"
                            + " and (user not in ('system user', 'event_scheduler', substring_index(user(), '@', 1))"
                            // includes a no-op transaction of this node that timed out
                            + " or " + IS_COMMITTING + ")"
                            + " order by " + WAITS_FOR_ACK + " limit " + MAX_CLIENTS,
                    TIMEOUT);
            for (Map<String, String> client : clients) {
                checkCurrent();
                try {
                    via.run("kill " + client.getOrDefault("id", client.getOrDefault("ID", "0")), TIMEOUT);
                } catch (ServerError e) {
                    // already disconnected
                }
            }
            killed += clients.size();
        } while (clients.size() == MAX_CLIENTS && System.nanoTime() < end);
        LOG.info("{}: ended {} client connections", address, killed);
        return clients.size() < MAX_CLIENTS;
    }

    /** Stops only the receiver thread: MariaDB discards its relay log when replication restarts after both threads were stopped. */
    synchronized void stopReceiver() throws ServerError, IOException {
        change("stop " + replicaKeyword() + " io_thread");
        if (last.supportsSemiSync()) {
            set(last.semiSyncVariable(false, "enabled"), "0");
        }
    }

    synchronized void startApplier() throws ServerError, IOException {
        change("start " + replicaKeyword() + " sql_thread");
    }

    /**
     * Removes the replication source, enables semi-sync as a master, and makes the server writable. {@code docs/how-to/switchover.md} lists
     * the variables that this sets.
     *
     * @param requiredAcks the number of ACKs that a commit needs; 0 for asynchronous replication
     */
    synchronized void promote(int requiredAcks, long timeoutMillis) throws ServerError, IOException {
        ServerStatus now = status();
        if (!now.sources().isEmpty()) {
            change("stop " + replicaKeyword());
            change("reset " + replicaKeyword() + " all");
        }
        if (requiredAcks > 0) {
            set(now.semiSyncVariable(false, "enabled"), "0");
            set(now.semiSyncVariable(true, "timeout"), Long.toString(timeoutMillis));
            if (requiredAcks != now.requiredAcks()) {
                set(now.ackCountVariable(), Integer.toString(requiredAcks));
            }
            setUnless(now, now.semiSyncVariable(true, "wait_point"), "AFTER_SYNC");
            setUnless(now, now.waitNoReplicaVariable(), "ON");
            set(now.semiSyncVariable(true, "enabled"), "1");
        }
        change("set global read_only = 0");
    }

    private void setUnless(ServerStatus now, String variable, String value) throws ServerError, IOException {
        if (!value.equals(now.settings().getOrDefault(variable, value))) {
            set(variable, value);
        }
    }

    /** Sets whether commits wait for semi-sync ACKs. */
    synchronized void setSemiSyncMaster(boolean isEnabled) throws ServerError, IOException {
        set(last.semiSyncVariable(true, "enabled"), isEnabled ? "1" : "0");
    }

    /**
     * Makes this server replicate from {@code master}. Fails if it has transactions that the new source lacks; the GTID sets are compared
     * after replication has stopped, so that nothing can arrive in between.
     *
     * @param errant errant transactions, which the comparison ignores
     * @param mustStart false if the operator had stopped replication
     */
    synchronized void repoint(HostPort master, GtidSet errant, MySqlAdmin other, boolean isSemiSync, boolean mustStart)
            throws ServerError, IOException {
        ServerStatus now = status();
        boolean wasMaster = now.sources().isEmpty();
        dropTestChannel();
        boolean hasClients = wasMaster && !killClients(session(), TIMEOUT);
        if (!wasMaster) {
            change("stop " + replicaKeyword());
        }
        if (!other.status().executed().contains(status().retrieved().subtract(errant))) {
            throw new IOException("it has transactions that " + master + " lacks");
        }
        if (now.isSemiSyncMaster()) {
            killCommittingClients(session());
            // otherwise the applier would wait for ACKs from replicas that this server no longer has
            set(now.semiSyncVariable(true, "enabled"), "0");
        }
        if (isSemiSync) {
            set(now.semiSyncVariable(false, "enabled"), "1");
            if (now.hasLongNetTimeout()) {
                set(now.netTimeoutVariable(), NET_TIMEOUT_SECONDS);
            }
        }
        change((now.isMariaDb() ? "change master to " : "change replication source to ")
                + (replication.get() == null && !wasMaster ? address(master) : sourceOptions(master))
                + (!wasMaster
                        ? ""
                        : now.isMariaDb()
                                ? ", master_use_gtid = slave_pos, master_demote_to_slave = 1"
                                : ", source_auto_position = 1"));
        if (mustStart) {
            change("start " + replicaKeyword());
        }
        if (hasClients) {
            // the rest only now, because commits on the new master may be waiting for this server's ACK
            killClients(session(), STATEMENT_TIMEOUT);
        }
    }

    private String address(HostPort master) {
        String name = last.isMariaDb() ? "master_" : "source_";
        return name + "host = '" + master.host() + "', " + name + "port = " + master.port();
    }

    /** Address, credentials and TLS options of a source. A former master has no credentials, and a replica's may be outdated. */
    private String sourceOptions(HostPort master) throws ServerError, IOException {
        ReparentExecutor.Login login = replication.get();
        if (login == null) {
            throw new IOException("it needs a replication user: set topology.replication on every node");
        }
        boolean hasTls = session().hasTls();
        String name = last.isMariaDb() ? "master_" : "source_";
        return address(master) + ", " + name + "user = '" + quoted(login.user()) + "', " + name + "password = '"
                + quoted(login.password()) + "', " + name + "connect_retry = 1"
                + (hasTls ? ", " + name + "ssl = 1" : last.isMariaDb() ? "" : ", get_source_public_key = 1")
                + (hasTls && last.isMariaDb() ? ", master_ssl_verify_server_cert = 0" : "");
    }

    private static String quoted(String text) {
        return text.replace("\\", "\\\\").replace("'", "''");
    }

    /** Starts both replication threads, optionally as a semi-sync replica. */
    synchronized void startReplication(boolean isSemiSync) throws ServerError, IOException {
        if (isSemiSync) {
            // the setting takes effect only when the receiver reconnects
            change("stop " + replicaKeyword() + " io_thread");
            set(last.semiSyncVariable(false, "enabled"), "1");
        }
        change("start " + replicaKeyword());
    }
}
