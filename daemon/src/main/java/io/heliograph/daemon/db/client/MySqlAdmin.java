package io.heliograph.daemon.db.client;

import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.MissingPrivileges;
import io.heliograph.daemon.db.Operation;
import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An admin connection to one MySQL or MariaDB server: queries its status, and runs {@link Operation}s.
 *
 * <p><b>Lock:</b> only the connection that holds the user-level lock {@value #LOCK} changes the server. A new leader kills the previous
 * leader's connection to take the lock.
 *
 * <p><b>Threads:</b> methods are synchronized and block, except {@link #last} and {@link #close}.
 */
public final class MySqlAdmin implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MySqlAdmin.class);
    private static final String LOCK = "heliograph";
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    /** For statements that can wait for locks or for replication threads. */
    private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(30);
    /**
     * The server's defaults must not apply: without autocommit, a query begins a transaction in which {@code read_only} cannot be set;
     * {@code sql_mode} changes the syntax; and a statement would wait for a lock for up to a year after this node has stopped waiting.
     */
    private static final String SESSION_SETTINGS = "set session autocommit = 1, sql_mode = '', lock_wait_timeout = 10";
    /** After this time, a pending {@code set global read_only} has taken its lock, so that new writes queue behind it. */
    private static final Duration READ_ONLY_LOCK_DELAY = Duration.ofMillis(200);
    /** How long the test channel may take to connect. */
    private static final Duration TEST_CONNECT_TIMEOUT = Duration.ofSeconds(3);
    /** Receiver errors after a successful login, such as requesting transactions that the source does not have yet. */
    private static final Set<String> SOURCE_BEHIND_ERRORS = Set.of("1236", "13114");

    /** Between two checks whether a stopping applier waits for the rest of a partial transaction. */
    private static final Duration APPLIER_POLL_INTERVAL = Duration.ofMillis(200);

    /** Maximum number of client connections per query of the process list. */
    private static final int MAX_CLIENTS = 1_000;
    /** Number of {@code kill} statements per round trip. */
    private static final int KILL_BATCH = 100;
    /** Matches a client that waits for a semi-sync ACK. With group commit, one client waits on behalf of its whole group. */
    private static final String WAITS_FOR_ACK = "state like 'Waiting for semi-sync%'";

    private static final String IS_COMMITTING = "user <> 'system user' and (" + WAITS_FOR_ACK
            + " or state in ('Commit', 'waiting for handler commit', 'Waiting for prior transaction to commit'))";

    /** The MySQL version that introduced {@code SET_ANY_DEFINER}, {@code DISABLE ON REPLICA} and {@code SHOW BINARY LOG STATUS}. */
    static final String MYSQL_NEW_SYNTAX = "8.2";

    private static final String LOCK_WAIT_TIMEOUT_ERROR = "1205";
    private static final String UNKNOWN_THREAD_ERROR = "1094";
    private static final String KILL_DENIED_ERROR = "1095";
    private static final String ACCESS_DENIED_ERROR = "1227";
    private static final String BACKUP_LOCK_ERROR = "3857";

    private static final Pattern PRIVILEGED_CLIENT = Pattern.compile("(?s)(.*)( \\(connection \\d{1,20}\\))");

    /** A request to a server, which can fail. */
    @FunctionalInterface
    public interface Request<T> {
        T send() throws ServerError, IOException;

        /** Sends the request, and returns a failure as a value. */
        static <T> Outcome<T> outcomeOf(Request<T> request) {
            try {
                return Outcome.ok(request.send());
            } catch (NotSent e) {
                return Outcome.failed(Outcome.State.NOT_SENT, String.valueOf(e.getMessage()));
            } catch (IOException e) {
                return Outcome.failed(Outcome.State.UNREACHABLE, String.valueOf(e.getMessage()));
            } catch (ServerError e) {
                return Outcome.failed(Outcome.State.ERROR, String.valueOf(e.getMessage()));
            } catch (RuntimeException e) {
                return Outcome.failed(Outcome.State.ERROR, ServerError.describeInvalid(e));
            }
        }
    }

    /** This node did not send a statement. */
    private static final class NotSent extends IOException {
        private static final long serialVersionUID = 1L;

        NotSent(String message) {
            super(message);
        }
    }

    private final HostPort address;
    private final DatabaseProbe probe;
    private final boolean isLocking;
    private final Supplier<@Nullable ReplicationLogin> replication;

    private volatile @Nullable ServerSession session;
    private volatile boolean isClosed;
    private volatile ServerStatus last = ServerStatus.UNKNOWN;

    /** The running or last operation. */
    private @Nullable Operation<?> operation;
    /** Whether that operation is still wanted. Checked before each statement, because the previous one can have taken long. */
    private BooleanSupplier guard = () -> true;
    /** The statements of that operation with their outcomes, so that its retries do not repeat them in the log. */
    private final Set<String> logged = new HashSet<>();
    /** Clients that were committing at the previous call of {@link #committingClient}. */
    private Set<String> committing = Set.of();

    /**
     * @param isLocking whether to take the lock; false for a connection that does not change the server's role
     * @param replication supplies the replication user, or null if this node has none
     */
    public MySqlAdmin(
            HostPort address,
            DatabaseProbe probe,
            boolean isLocking,
            Supplier<@Nullable ReplicationLogin> replication) {
        this.address = address;
        this.probe = probe;
        this.isLocking = isLocking;
        this.replication = replication;
    }

    // ---- connection

    private List<Map<String, String>> run(String sql) throws ServerError, IOException {
        return session().run(sql, TIMEOUT);
    }

    /** A locking connection is never replaced here: another leader may have changed the server since the last {@link #status}. */
    private ServerSession session() throws ServerError, IOException {
        ServerSession open = session;
        if (open != null && open.isOpen()) {
            return open;
        }
        if (isLocking) {
            throw new NotSent("the connection that held the lock is closed");
        }
        return reconnect();
    }

    private ServerSession reconnect() throws ServerError, IOException {
        ServerSession open = connect();
        session = open;
        if (isClosed) {
            open.close();
            throw new NotSent("the connection is closed");
        }
        if (isLocking) {
            lock(open);
        }
        return open;
    }

    private ServerSession connect() throws ServerError, IOException {
        ServerSession open = await(probe.openSession(address, true));
        open.post(SESSION_SETTINGS);
        return open;
    }

    static ServerSession await(CompletableFuture<ServerSession> login) throws ServerError, IOException {
        try {
            return login.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ServerError error) {
                throw error;
            }
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            String message = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
            throw cause instanceof CancellationException ? new NotSent(message) : new IOException(message, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new NotSent("this node is shutting down");
        }
    }

    private void lock(ServerSession open) throws ServerError, IOException {
        if (!tryLock(open, 0)) {
            String owner = open.run("select is_used_lock('" + LOCK + "') as owner", TIMEOUT)
                    .get(0)
                    .get("owner");
            if (owner != null) {
                kill(open, List.of(owner));
                LOG.info("{}: killed the previous leader's connection to take its lock", address);
            }
            if (!tryLock(open, 2)) {
                throw new ServerError("", "another node holds the reparent lock");
            }
        }
    }

    private static boolean tryLock(ServerSession open, int seconds) throws ServerError, IOException {
        return "1"
                .equals(open.run("select get_lock('" + LOCK + "', " + seconds + ") as done", TIMEOUT)
                        .get(0)
                        .get("done"));
    }

    /**
     * Kills connections in the given order, in one round trip.
     *
     * @throws ServerError if one cannot be killed, after the others have been
     */
    private static void kill(ServerSession via, List<String> ids) throws ServerError, IOException {
        ServerError failure = null;
        for (var response : ids.stream().map(id -> via.send("kill " + id)).toList()) {
            try {
                via.await(response, TIMEOUT);
            } catch (ServerError e) {
                failure = e.code().equals(UNKNOWN_THREAD_ERROR) ? failure : e;
            }
        }
        if (failure != null && failure.code().equals(KILL_DENIED_ERROR)) {
            throw new ServerError(
                    failure.code(),
                    "cannot kill a connection: the admin user needs connection_admin and, on MySQL, system_user");
        } else if (failure != null) {
            throw failure;
        }
    }

    private static List<String> ids(List<Map<String, String>> processes) {
        return processes.stream()
                .map(row -> row.getOrDefault("id", row.getOrDefault("ID", "0")))
                .toList();
    }

    private void disconnect() {
        ServerSession open = session;
        if (open != null) {
            open.close();
        }
    }

    /** Closes the connection for good, and so ends a running operation. Does not block. */
    @Override
    public void close() {
        isClosed = true;
        disconnect();
    }

    // ---- queries

    /**
     * Queries the server's status, after connecting and taking the lock if necessary. Disconnects after a failure.
     *
     * @throws IOException also once after the connection that held the lock was closed: the next leader may have taken the lock, and the
     *     caller must confirm its leadership before it takes the lock back
     */
    public synchronized ServerStatus status() throws ServerError, IOException {
        try {
            if (session == null) {
                reconnect();
            }
            return refresh();
        } catch (IOException | ServerError | RuntimeException e) {
            disconnect();
            session = null;
            throw e;
        }
    }

    private ServerStatus refresh() throws ServerError, IOException {
        last = session().status(TIMEOUT);
        return last;
    }

    /** The result of the last successful probe. */
    public ServerStatus last() {
        return last;
    }

    /**
     * The privileges that this node's user lacks. Relies on the last {@link #status}.
     *
     * @param isFailover true for a failover, which skips the preflight tests and does not need their privilege
     */
    public synchronized MissingPrivileges missingPrivileges(boolean isFailover) throws ServerError, IOException {
        List<String> needed =
                Privileges.forAdmin(last.settings().getOrDefault("version", ""), isFailover, runsEvents());
        List<String> missing = Privileges.missing(session(), last.isMariaDb(), needed);
        if (missing.isEmpty()) {
            return MissingPrivileges.NONE;
        }
        String user = ServerText.name(run("select current_user() as me").get(0).getOrDefault("me", ""));
        return new MissingPrivileges(missing, "'" + user.replace("@", "'@'") + "'");
    }

    /** Whether an event is scheduled. */
    public synchronized boolean runsEvents() throws ServerError, IOException {
        return Privileges.runsEvents(session());
    }

    /** Whether a power failure can remove commits from its binary log. */
    public synchronized boolean defersBinlogSync() throws ServerError, IOException {
        return !run("select 1 from dual where @@global.sync_binlog <> 1").isEmpty();
    }

    /** The IP addresses or host names from which its replicas are connected. */
    public synchronized List<String> replicaHosts() throws ServerError, IOException {
        return run(DatabaseProbe.MYSQL_REPLICA_HOSTS + " limit 100").stream()
                .map(row -> row.getOrDefault("client", ""))
                .toList();
    }

    /** Whether a replica is connected as this user. */
    public synchronized boolean hasReplicaWithUser(String user) throws ServerError, IOException {
        return !run("select id from information_schema.processlist where command like 'Binlog Dump%' and user = '"
                        + quoted(user) + "' limit 1")
                .isEmpty();
    }

    /**
     * Whether this user has an account with the {@code REPLICATION SLAVE} privilege for a client. Does not check its password.
     *
     * @param names the client's IP address and host name
     * @throws ServerError if this node's user may not list the accounts
     */
    public synchronized boolean hasReplicationAccount(String user, List<String> names) throws ServerError, IOException {
        // a host is a pattern, or a network with a netmask or a prefix length (MySQL manual, "Specifying Account
        // Names")
        String matches = names.stream()
                .map(name ->
                        ("? like host or host like '%/%' and inet_aton(substring_index(host, '/', 1)) = inet_aton(?)"
                                        + " & if(host like '%/%.%', inet_aton(substring_index(host, '/', -1)),"
                                        + " ~0 << (32 - substring_index(host, '/', -1)))")
                                .replace("?", "'" + quoted(name) + "'"))
                .collect(Collectors.joining(" or "));
        return run("select repl_slave_priv as granted from mysql.user where user = '" + quoted(user) + "' and ("
                        + matches + ")")
                .stream()
                .anyMatch(row -> "Y".equals(row.get("granted")));
    }

    /** Why the master's scheduled events would not run here; empty if they would. On MariaDB, enabling the scheduler needs SUPER. */
    public synchronized String eventBlocker(MySqlAdmin master) throws ServerError, IOException {
        return master.runsEvents()
                        && !"ON"
                                .equals(run("select @@global.event_scheduler as scheduler")
                                        .get(0)
                                        .get("scheduler"))
                ? address + " would not run scheduled events: set event_scheduler = on, in its configuration file, too"
                : "";
    }

    /** The values of {@code binlog_do_db} and {@code binlog_ignore_db}; empty if the binary log is not filtered. */
    public synchronized String binlogFilter() throws ServerError, IOException {
        boolean isNew = !last.isMariaDb() && !ServerStatus.isOlder(last.version(), MYSQL_NEW_SYNTAX);
        return run(isNew ? "show binary log status" : "show master status").stream()
                .flatMap(row ->
                        Stream.of("Binlog_Do_DB", "Binlog_Ignore_DB").map(column -> row.getOrDefault(column, "")))
                .flatMap(Pattern.compile(",")::splitAsStream)
                .filter(database -> !database.isEmpty())
                .map(ServerText::name)
                .collect(Collectors.joining(","));
    }

    /**
     * MariaDB clients with {@code READ ONLY ADMIN}, which can write despite {@code read_only}. The server samples its process list for 1.2
     * s, because heartbeat tools connect only briefly. Replicas, and connections that have been idle for five minutes, are ignored. Finds
     * none unless this node's user may read the privilege tables.
     */
    public synchronized List<String> privilegedClients() throws ServerError, IOException {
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
                + " and not (command = 'Sleep' and time > 300) and command <> 'Binlog Dump'"
                + " and locate(concat('(connection ', id, ')'), @found) = 0));"
                + " do sleep(0.002); end while; end");
        return Stream.of(run("select @found as clients")
                        .get(0)
                        .getOrDefault("clients", "")
                        .split("\\|"))
                .map(PRIVILEGED_CLIENT::matcher)
                .filter(Matcher::matches)
                .map(client -> ServerText.name(client.group(1)) + client.group(2))
                .toList();
    }

    // ---- preflight tests

    /**
     * Tests whether this server could replicate from another one: address, login, TLS and privileges. Uses a temporary replication channel
     * that applies nothing, and leaves the existing channel alone.
     *
     * @return the error; empty on success
     */
    public synchronized String testReplicationFrom(HostPort next) throws ServerError, IOException {
        run("select get_lock('" + LOCK + " rehearsal', 5) as done");
        try {
            dropTestChannel();
            boolean isMariaDb = last.isMariaDb();
            change(
                    isMariaDb
                            ? "change master '" + DatabaseProbe.TEST_CHANNEL + "' to " + sourceOptions(next) + ", "
                                    + last.retryOptions() + ", master_use_gtid = current_pos"
                            : "change replication source to " + sourceOptions(next) + ", " + last.retryOptions()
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
            throw new NotSent("this node is shutting down");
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

    /** A backup lock lets MySQL stop only the receiver. The applier runs only if the server has restarted during a test. */
    private List<String> testChannelRemoval() {
        return List.of(
                testChannelStatement("stop", "io_thread"),
                testChannelStatement("stop", ""),
                testChannelStatement("reset", "all"));
    }

    private void dropTestChannel() throws ServerError, IOException {
        for (String statement : testChannelRemoval()) {
            try {
                run(statement);
            } catch (ServerError e) {
                // the channel does not exist
            } catch (IOException e) {
                run(statement); // the preflight test reconnects: the channel must not be left behind
            }
        }
    }

    /**
     * Writes a no-op transaction to the binary log.
     *
     * @return the executed GTID set afterwards, which a healthy replica soon contains
     */
    public synchronized GtidSet writeNoOp() throws ServerError, IOException {
        ServerSession other = connect();
        try (other) {
            other.run("flush user_resources", TIMEOUT);
        } catch (IOException e) {
            throw new ServerError(
                    "",
                    "commits are blocked: the disk may be full, or a backup may hold a lock (" + e.getMessage() + ")");
        }
        return refresh().executed();
    }

    // ---- operations

    /**
     * Runs an operation on the connection of the last {@link #status}, and relies on that status. Never reconnects. If a statement is
     * denied, the error ends with the {@code grant} that is missing.
     *
     * @param isWanted checked before each statement
     * @param lastStatus the last status of another server, for {@link Operation.Repoint}; must not block
     */
    @SuppressWarnings("unchecked") // each branch returns the result type of its operation
    public synchronized <T> T execute(
            Operation<T> next, BooleanSupplier isWanted, Function<HostPort, ServerStatus> lastStatus)
            throws ServerError, IOException {
        if (!next.equals(operation)) {
            logged.clear();
        }
        operation = next;
        guard = isWanted;
        checkGuard();
        session();
        try {
            return (T) dispatch(next, lastStatus);
        } catch (ServerError e) {
            boolean isDenied = e.code().equals(ACCESS_DENIED_ERROR);
            MissingPrivileges missing =
                    isDenied || e.code().equals(KILL_DENIED_ERROR) ? missingPrivileges(false) : MissingPrivileges.NONE;
            if (isDenied && missing.isEmpty()) {
                disconnect(); // a connection keeps the global privileges that it had at its login
            }
            throw missing.isEmpty() ? e : new ServerError(e.code(), e.getMessage() + "; run " + missing.grant());
        }
    }

    private Object dispatch(Operation<?> next, Function<HostPort, ServerStatus> lastStatus)
            throws ServerError, IOException {
        if (next instanceof Operation.Demote) {
            demote();
        } else if (next instanceof Operation.Fence) {
            fence();
        } else if (next instanceof Operation.StopReceiver stop) {
            stopReceiver(stop.keepsAcks());
        } else if (next instanceof Operation.StartReceiver) {
            change("start " + replicaKeyword() + " io_thread");
        } else if (next instanceof Operation.StartApplier) {
            change("start " + replicaKeyword() + " sql_thread");
        } else if (next instanceof Operation.Promote promote) {
            promote(promote.requiredAcks(), promote.ackTimeoutMillis());
        } else if (next instanceof Operation.Repoint repoint) {
            repoint(repoint, lastStatus.apply(repoint.source()));
        } else if (next instanceof Operation.SetReadOnly) {
            change(readOnly());
        } else if (next instanceof Operation.ConfigureReplica replica) {
            configureReplica(replica);
        } else if (next instanceof Operation.ConfigureMaster master) {
            set(last.masterAssignments(master.requiredAcks(), master.ackTimeoutMillis()));
        } else if (next instanceof Operation.SetSemiSync semiSync) {
            set(last.semiSyncVariable(true, "enabled"), semiSync.isEnabled() ? "1" : "0");
        } else if (next instanceof Operation.WriteMarker) {
            return writeNoOp();
        } else if (next instanceof Operation.FindCommittingClient) {
            return committingClient(findCommits());
        } else {
            return enableEvents(((Operation.EnableEvents) next).disabled());
        }
        return true;
    }

    private void checkGuard() throws NotSent {
        if (!guard.getAsBoolean()) {
            throw new NotSent("the operation has been superseded");
        }
    }

    private void change(String sql) throws ServerError, IOException {
        change(sql, STATEMENT_TIMEOUT);
    }

    private void change(String sql, Duration timeout) throws ServerError, IOException {
        checkGuard();
        ServerSession open = session();
        long begin = System.nanoTime();
        finish(open, sql, open.send(sql), begin, timeout);
    }

    /** Waits for a statement that was sent at {@code begin}, and logs it. */
    private void finish(ServerSession open, String sql, CompletableFuture<?> response, long begin, Duration timeout)
            throws ServerError, IOException {
        String outcome = "done";
        try {
            open.await(response, timeout);
        } catch (ServerError | IOException e) {
            outcome = String.valueOf(e.getMessage());
            throw e;
        } finally {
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
        set(List.of(variable + " = " + value));
    }

    /** One statement, which assigns in the given order. */
    private void set(List<String> assignments) throws ServerError, IOException {
        if (!assignments.isEmpty()) {
            change("set global " + String.join(", global ", assignments));
        }
    }

    private String readOnly() {
        return "set global " + last.readOnlyVariable() + " = 1";
    }

    private String replicaKeyword() {
        return last.isMariaDb() ? "slave" : "replica";
    }

    /** The events that the operator has disabled, as {@code schema.name}. Only a master knows them: a replica disables every event. */
    public synchronized Set<String> disabledEvents() throws ServerError, IOException {
        return run("select concat(event_schema, '.', event_name) as name from information_schema.events"
                        + " where status = 'DISABLED'")
                .stream()
                .map(row -> row.getOrDefault("name", ""))
                .collect(Collectors.toSet());
    }

    private boolean enableEvents(@Nullable Set<String> disabled) throws ServerError, IOException {
        if (disabled != null) {
            setEvents(true, disabled);
            return true;
        }
        return run("select event_name from information_schema.events where status like '%SIDE_DISABLED' limit 1")
                .isEmpty();
    }

    /**
     * Enables scheduled events on a new master, or disables them on a demoted one. The statements replicate, but replicas keep their events
     * disabled. {@code ALTER EVENT} stores the session's settings, so the session first takes those of the event.
     *
     * @param disabled events that stay disabled on a master
     */
    private void setEvents(boolean isMaster, Set<String> disabled) throws IOException {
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
                try {
                    change("alter definer = " + name(definer.substring(0, at)) + "@" + name(definer.substring(at + 1))
                            + " event " + name(event.getOrDefault("s", "")) + "." + name(event.getOrDefault("n", ""))
                            + " "
                            + (!isMaster ? off : isOn ? "enable" : "disable"));
                } finally {
                    run("set names utf8mb4");
                    run("set session sql_mode = '', time_zone = default");
                }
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
    private void demote() throws ServerError, IOException {
        setEvents(false, Set.of());
        checkGuard();
        ServerSession locked = session();
        long begin = System.nanoTime();
        locked.post("set session lock_wait_timeout = 1");
        CompletableFuture<?> settingReadOnly = locked.send(readOnly());
        locked.post(SESSION_SETTINGS);
        var commits = findCommits();
        try {
            finish(locked, readOnly(), settingReadOnly, begin, TIMEOUT);
        } catch (ServerError e) {
            throw e.code().equals(LOCK_WAIT_TIMEOUT_ERROR) ? new ServerError(e.code(), demotionBlocker()) : e;
        }
        committingClient(commits);
    }

    /** Describes what blocks {@link #demote}: the connection with the longest-running statement, or a table that an idle one has locked. */
    private String demotionBlocker() {
        try {
            return Stream.concat(
                            run("select id as id, concat(user, '@', host) as client, time as seconds"
                                            + " from information_schema.processlist where command = 'Query' and time >= 1"
                                            + " and state not like 'Waiting for%' and user <> 'system user'"
                                            + " and id <> connection_id() order by time desc limit 1")
                                    .stream()
                                    .map(row -> "connection " + shown(row, "id") + " (" + shown(row, "client")
                                            + ") has run a statement for " + shown(row, "seconds") + " s"),
                            run("show open tables where in_use > 0").stream()
                                    .map(row -> "a connection has locked " + shown(row, "Database") + "."
                                            + shown(row, "Table")))
                    .findFirst()
                    .orElse("a long-running statement blocks it");
        } catch (ServerError | IOException e) {
            return "a long-running statement blocks it";
        }
    }

    /** A name or number, for a message. */
    private static String shown(Map<String, String> row, String column) {
        return ServerText.name(row.getOrDefault(column, ""));
    }

    private CompletableFuture<List<Map<String, String>>> findCommits() throws ServerError, IOException {
        return !last.isMariaDb()
                ? CompletableFuture.completedFuture(List.of())
                : session()
                        .send("select concat(user, '@', host) as client from information_schema.processlist"
                                + " where command = 'Query' and state like 'Commit%' and user <> 'system user'");
    }

    /** A client that commits despite {@code read_only}; empty if none was seen. A commit seen by two consecutive calls was not rejected. */
    private String committingClient(CompletableFuture<List<Map<String, String>>> commits)
            throws ServerError, IOException {
        Set<String> before = committing;
        committing = session().await(commits, TIMEOUT).stream()
                .map(row -> shown(row, "client"))
                .collect(Collectors.toSet());
        return committing.stream().filter(before::contains).findFirst().orElse("");
    }

    /**
     * Makes a former master read-only, and kills its client connections. Commits that wait for a semi-sync ACK block {@code read_only}, so
     * their clients are killed once no new write can start. Semi-sync stays on until then: turning it off would report these commits as
     * successful, although no replica has them.
     */
    private void fence() throws ServerError, IOException {
        ServerSession locked = session();
        checkGuard();
        long begin = System.nanoTime();
        CompletableFuture<?> settingReadOnly = locked.send(readOnly());
        String semiSync = "set global " + last.semiSyncVariable(true, "enabled");
        boolean hasDisabledSemiSync = false;
        try (ServerSession other = connect()) {
            completesWithin(settingReadOnly, READ_ONLY_LOCK_DELAY);
            // the clients of a server that stays writable would only reconnect
            if (!settingReadOnly.isCompletedExceptionally()) {
                killClients(other, TIMEOUT);
            }
            if (!settingReadOnly.isDone() && last.isSemiSyncMaster()) {
                killCommittingClients(other);
                // if the statement has ended, it may have failed, and the server may still be writable
                if (!settingReadOnly.isDone()) {
                    checkGuard();
                    hasDisabledSemiSync = true;
                    other.run(semiSync + " = 0", STATEMENT_TIMEOUT);
                }
            }
        } finally {
            try {
                finish(locked, readOnly(), settingReadOnly, begin, STATEMENT_TIMEOUT);
            } finally {
                boolean isReadOnly = settingReadOnly.isDone() && !settingReadOnly.isCompletedExceptionally();
                if (hasDisabledSemiSync && !isReadOnly) {
                    restoreSemiSync(semiSync + " = 1");
                }
            }
        }
    }

    /** After a failed fence, the server may still be writable, and only semi-sync keeps it from acknowledging commits. */
    private void restoreSemiSync(String sql) {
        try (ServerSession other = connect()) {
            other.run(sql, STATEMENT_TIMEOUT);
        } catch (ServerError | IOException e) {
            LOG.warn("{} may be writable without semi-sync: {} failed: {}", address, sql, e.getMessage());
        }
    }

    /** Kills clients until none is committing. MySQL disconnects them at once, but keeps their threads until semi-sync is off. */
    private void killCommittingClients(ServerSession via) throws ServerError, IOException {
        long end = System.nanoTime() + STATEMENT_TIMEOUT.toNanos();
        String waiting = "select id from information_schema.processlist where " + IS_COMMITTING
                + (last.isMariaDb() ? "" : " and command <> 'Killed'") + " limit 1";
        while (!via.run(waiting, TIMEOUT).isEmpty()) {
            if (System.nanoTime() > end) {
                throw new ServerError("", "clients are still waiting for their commits");
            }
            killClients(via, TIMEOUT);
        }
    }

    /** As {@link #killClients}, for a read-only server: a client that stays connected cannot write, and must not keep it from rejoining. */
    private boolean disconnectClients(Duration time) throws ServerError, IOException {
        try {
            return killClients(session(), time);
        } catch (ServerError e) {
            LOG.warn("{}: {}", address, e.getMessage());
            return true;
        }
    }

    /**
     * Kills all client connections. The leader of a group commit is killed last; otherwise MariaDB reports success to the rest of the
     * group.
     * @return false if the time ran out first
     * @throws ServerError if it may not kill a client, after it has killed the others
     */
    private boolean killClients(ServerSession via, Duration time) throws ServerError, IOException {
        int killed = 0;
        long end = System.nanoTime() + time.toNanos();
        List<String> clients;
        do {
            clients = ids(via.run(
                    "select id from information_schema.processlist where id <> connection_id()"
                            + " and command not in ('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Killed')"
                            + " and (user not in ('system user', 'event_scheduler', substring_index(user(), '@', 1))"
                            // includes a no-op transaction of this node that timed out
                            + " or " + IS_COMMITTING + ")"
                            + " order by " + WAITS_FOR_ACK + " limit " + MAX_CLIENTS,
                    TIMEOUT));
            ServerError denied = null;
            for (int first = 0; first < clients.size(); first += KILL_BATCH) {
                checkGuard();
                try {
                    kill(via, clients.subList(first, Math.min(first + KILL_BATCH, clients.size())));
                } catch (ServerError e) {
                    denied = e;
                }
            }
            if (denied != null) {
                throw denied;
            }
            killed += clients.size();
        } while (clients.size() == MAX_CLIENTS && System.nanoTime() < end);
        LOG.info("{}: ended {} client connections", address, killed);
        return clients.size() < MAX_CLIENTS;
    }

    /**
     * Stops both threads. MySQL's multi-threaded applier first waits a minute for the rest of a partial transaction (MySQL manual, "STOP
     * REPLICA Statement"). Once every complete transaction is applied, killing the applier rolls the partial one back at once.
     */
    private void stopReplication() throws ServerError, IOException {
        String sql = "stop " + replicaKeyword();
        checkGuard();
        ServerSession locked = session();
        long begin = System.nanoTime();
        CompletableFuture<?> stopping = locked.send(sql);
        try {
            while (!last.isMariaDb()
                    && !completesWithin(stopping, APPLIER_POLL_INTERVAL)
                    && System.nanoTime() - begin < STATEMENT_TIMEOUT.toNanos()) {
                killApplierIfDrained();
            }
        } catch (ServerError | IOException e) {
            LOG.warn("{}: {} may wait a minute for a partial transaction: {}", address, sql, e.getMessage());
        }
        try {
            finish(locked, sql, stopping, begin, STATEMENT_TIMEOUT);
        } catch (ServerError e) {
            if (!e.code().equals(BACKUP_LOCK_ERROR)) {
                throw e;
            }
            // for as long as a backup runs (LOCK INSTANCE FOR BACKUP), MySQL refuses to stop even an idle applier
            change(sql + " io_thread");
            long end = System.nanoTime() + TIMEOUT.toNanos();
            while (killApplierIfDrained()) {
                if (System.nanoTime() > end) {
                    throw e;
                }
                LockSupport.parkNanos(APPLIER_POLL_INTERVAL.toNanos() / 10);
            }
        }
    }

    /** Returns whether the applier was running. */
    private boolean killApplierIfDrained() throws ServerError, IOException {
        try (ServerSession other = connect()) {
            ServerStatus now = other.status(TIMEOUT);
            if (now.executed().contains(now.retrieved())) {
                checkGuard();
                // the receiver has stopped already
                String threads = "select id as id from information_schema.processlist where user = 'system user'";
                kill(other, ids(other.run(threads, TIMEOUT)));
            }
            return now.sources().stream().anyMatch(ServerStatus.Source::isApplying);
        }
    }

    private static boolean completesWithin(CompletableFuture<?> response, Duration time) {
        return response.handle((rows, failure) -> true)
                .completeOnTimeout(false, time.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Stops only the receiver thread: MariaDB discards its relay log when replication restarts after both threads were stopped. */
    private void stopReceiver(boolean keepsAcks) throws ServerError, IOException {
        change("stop " + replicaKeyword() + " io_thread");
        if (!keepsAcks && last.supportsSemiSync()) {
            set(last.semiSyncVariable(false, "enabled"), "0");
        }
    }

    /**
     * Removes the replication source, enables semi-sync as a master, and makes the server writable. {@code docs/how-to/switchover.md} lists
     * the variables that this sets.
     *
     * @param requiredAcks the number of ACKs that a commit needs; 0 for asynchronous replication
     */
    private void promote(int requiredAcks, long timeoutMillis) throws ServerError, IOException {
        ServerStatus now = last;
        if (!now.sources().isEmpty()) {
            stopReplication();
            change("reset " + replicaKeyword() + " all");
        }
        if (requiredAcks > 0) {
            set(now.masterAssignments(requiredAcks, timeoutMillis));
        }
        change("set global read_only = 0");
    }

    /**
     * The GTID sets are compared after replication has stopped, so that nothing can arrive in between.
     *
     * @param source the last status of the new source
     */
    private void repoint(Operation.Repoint repoint, ServerStatus source) throws ServerError, IOException {
        HostPort master = repoint.source();
        ServerStatus now = last;
        boolean isRepointed = now.sources().stream()
                .allMatch(each -> each.host().equals(master.host()) && each.port() == master.port());
        if (isRepointed
                && isRunning(now, repoint)
                && executedOn(master).contains(now.retrieved().subtract(repoint.errant()))) {
            return;
        }
        boolean wasMaster = now.sources().isEmpty();
        testChannelRemoval().forEach(session()::post);
        boolean hasClients = wasMaster && !disconnectClients(TIMEOUT);
        if (!wasMaster) {
            stopReplication();
        }
        GtidSet needed = refresh().retrieved().subtract(repoint.errant());
        if (!source.executed().contains(needed) && !executedOn(master).contains(needed)) {
            throw new ServerError("", "it has transactions that " + master + " lacks");
        }
        if (now.isMariaDb() && !last.ownMissingFrom(source).isEmpty()) {
            acceptOwnTransactions(repoint, last.ownMissingFrom(source));
        }
        List<String> assignments = new ArrayList<>();
        if (last.isSemiSyncMaster()) {
            killCommittingClients(session());
            // otherwise the applier would wait for ACKs from replicas that this server no longer has
            assignments.add(now.semiSyncVariable(true, "enabled") + " = 0");
        }
        boolean setsTimeout = repoint.acks() == Operation.Acks.ON && last.hasLongNetTimeout();
        assignments.addAll(last.replicaAssignments(repoint.acks(), setsTimeout));
        set(assignments);
        change(changeSource()
                + (replication.get() == null && !wasMaster ? address(master) : sourceOptions(master)) + ", "
                + (setsTimeout ? last.timeoutOptions() : last.retryOptions())
                + (!wasMaster
                        ? ""
                        : now.isMariaDb()
                                ? ", master_use_gtid = slave_pos, master_demote_to_slave = 1"
                                : ", source_auto_position = 1"));
        start(repoint.startsReceiver(), repoint.startsApplier());
        if (hasClients) {
            // the rest only now, because commits on the new master may be waiting for this server's ACK
            disconnectClients(STATEMENT_TIMEOUT);
        }
    }

    /**
     * Crash recovery with {@code init_rpl_role} can truncate acknowledged transactions. A MariaDB replica silently skips those with its own
     * {@code server_id}, unless it is a semi-sync replica with {@code gtid_strict_mode} (MDEV-27760; measured on 10.11).
     */
    private void acceptOwnTransactions(Operation.Repoint repoint, GtidSet missing) throws ServerError, IOException {
        if (repoint.acks() != Operation.Acks.ON) {
            throw new ServerError(
                    "",
                    "it has lost " + missing.size()
                            + " of its own transactions, which only a semi-sync replica fetches again; rebuild it");
        }
        set("gtid_strict_mode", "1");
    }

    /** Uses a connection of its own: the source's admin connection may be waiting for this server's semi-sync ACK. */
    private GtidSet executedOn(HostPort source) throws ServerError {
        try (MySqlAdmin other = new MySqlAdmin(source, probe, false, replication)) {
            return other.status().executed();
        } catch (ServerError | IOException e) {
            throw new ServerError("", "the probe of " + source + " failed: " + e.getMessage());
        }
    }

    /**
     * Whether replication runs as requested. Such a receiver must not be restarted: if it stops between receiving a transaction and sending
     * the ACK, MariaDB keeps that commit waiting even after the receiver has reconnected.
     */
    private static boolean isRunning(ServerStatus replica, Operation.Repoint repoint) {
        return replica.isReplicating()
                && repoint.startsReceiver()
                && repoint.startsApplier()
                && replica.replicaAssignments(repoint.acks(), false).isEmpty();
    }

    private void start(boolean receiver, boolean applier) throws ServerError, IOException {
        if (receiver || applier) {
            change("start " + replicaKeyword() + (receiver && applier ? "" : receiver ? " io_thread" : " sql_thread"));
        }
    }

    private String address(HostPort master) {
        String name = last.isMariaDb() ? "master_" : "source_";
        return name + "host = '" + master.host() + "', " + name + "port = " + master.port();
    }

    /** Address, credentials and TLS options of a source. A former master has no credentials, and a replica's may be outdated. */
    private String sourceOptions(HostPort master) throws ServerError, IOException {
        ReplicationLogin login = replication.get();
        if (login == null) {
            throw new ServerError("", "it needs a replication user: set topology.replication on every node");
        }
        boolean hasTls = session().hasTls();
        String name = last.isMariaDb() ? "master_" : "source_";
        return address(master) + ", " + name + "user = '" + quoted(login.user()) + "', " + name + "password = '"
                + quoted(login.password()) + "'"
                + (hasTls ? ", " + name + "ssl = 1" : last.isMariaDb() ? "" : ", get_source_public_key = 1")
                + (hasTls && last.isMariaDb() ? ", master_ssl_verify_server_cert = 0" : "");
    }

    static String quoted(String text) {
        return text.replace("\\", "\\\\").replace("'", "''");
    }

    private void configureReplica(Operation.ConfigureReplica replica) throws ServerError, IOException {
        List<String> assignments = last.replicaAssignments(replica.acks(), replica.setsTimeouts());
        if (last.sources().stream().noneMatch(ServerStatus.Source::isStarted)) {
            set(assignments);
            return;
        }
        boolean setsOptions = replica.setsTimeouts() && last.needsTimeoutOptions();
        boolean stopsApplier = replica.setsTimeouts() && last.mustDrainForTimeouts();
        stopReceiver(true);
        guard = () -> true; // a pause must not leave the receiver stopped; a reparent ends this connection
        try {
            try {
                if (stopsApplier) {
                    awaitDrained();
                    stopReplication();
                }
                set(assignments);
                if (setsOptions) {
                    change(changeSource() + last.timeoutOptions());
                }
            } finally {
                start(true, stopsApplier);
            }

        } catch (NotSent e) {
            throw new IOException(e.getMessage(), e); // earlier statements were sent
        }
    }

    private void awaitDrained() throws ServerError, IOException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!refresh().executed().contains(last.retrieved())) {
            if (System.nanoTime() > end) {
                throw new ServerError("", "it has not applied its relay log within " + TIMEOUT.toSeconds() + " s");
            }
            LockSupport.parkNanos(APPLIER_POLL_INTERVAL.toNanos() / 10);
        }
    }

    private String changeSource() {
        return last.isMariaDb() ? "change master to " : "change replication source to ";
    }
}
