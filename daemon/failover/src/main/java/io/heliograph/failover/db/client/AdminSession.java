package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Filters;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Operation;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.Tables;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin user's connection to one MySQL or MariaDB server, and its lock. Logs each statement that changes the
 * server.
 *
 * <p><b>Lock:</b> only the connection that holds the user-level lock {@value #LOCK} changes the server. A new leader
 * kills the previous leader's connection to take the lock.
 *
 * <p><b>Threads:</b> one at a time; any thread may call {@link #last} and {@link #close}.
 */
final class AdminSession implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AdminSession.class);
    static final String LOCK = "heliograph";

    static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** For statements that can wait for locks or for replication threads. */
    static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(30);

    /**
     * The server's defaults must not apply: without autocommit, a query begins a transaction in which {@code read_only}
     * cannot be set; {@code sql_mode} changes the syntax; and a statement would wait for a lock for up to a year after
     * this node has stopped waiting.
     */
    static final String SESSION_SETTINGS = "set session autocommit = 1, sql_mode = '', lock_wait_timeout = 10";

    /** Changes no data, but is written to the binary log. */
    static final String NO_OP = "flush user_resources";

    private final HostPort address;

    private final DatabaseProbe probe;

    private final boolean isLocking;

    private volatile @Nullable ServerSession session;

    private volatile boolean isClosed;

    private volatile ServerStatus last = ServerStatus.UNKNOWN;

    /** The running or last operation. */
    private @Nullable Operation<?> operation;

    /**
     * Whether that operation is still wanted. Checked before each statement, because the previous one can have taken
     * long.
     */
    private BooleanSupplier guard = () -> true;

    /** The statements of that operation with their outcomes, so that its retries do not repeat them in the log. */
    private final Set<String> logged = new HashSet<>();

    /** @param isLocking whether to take the lock; false for a connection that does not change the server's role */
    AdminSession(HostPort address, DatabaseProbe probe, boolean isLocking) {
        this.address = address;
        this.probe = probe;
        this.isLocking = isLocking;
    }

    HostPort address() {
        return address;
    }

    /** A condition on the process list that holds for the nodes' probes, which select no database. */
    String probeSqlFilter() {
        return "(user = '" + ServerSession.quoted(probe.monitoringUser(address)) + "' and db is null)";
    }

    /** See {@link LastLogins#hasTls}. */
    boolean hasTlsTo(HostPort server) {
        return probe.lastLogins().hasTls(server);
    }

    /** Of the {@link #last} status. */
    Flavor flavor() {
        return last.flavor();
    }

    // ---- connection

    List<Map<String, String>> run(String sql) throws ServerError, IOException {
        return session().run(sql, TIMEOUT);
    }

    /**
     * A locking connection is never replaced here: another leader may have changed the server since the last
     * {@link #status}.
     */
    ServerSession session() throws ServerError, IOException {
        ServerSession open = session;
        if (open != null && open.isOpen()) {
            return open;
        }
        if (isLocking) {
            throw new NotSent("the connection that held the lock is closed");
        }
        return open();
    }

    /**
     * Connects without taking {@value #LOCK}. A caller with a lock of its own uses this and {@link #refresh} instead of
     * {@link #status}.
     */
    ServerSession open() throws ServerError, IOException {
        ServerSession open = connect();
        session = open;
        if (isClosed) {
            open.close();
            throw new NotSent("the connection is closed");
        }
        return open;
    }

    /** Opens another connection, which the caller must close. */
    ServerSession connect() throws ServerError, IOException {
        Headroom headroom = probe.headroom(address);
        ServerSession open =
                headroom == null ? ServerSession.awaitLogin(probe.openSession(address, true)) : headroom.connect();
        open.post(SESSION_SETTINGS);
        return open;
    }

    /** Runs a request while a full source has room for this user. A source that is not monitored gets no room. */
    <T> T admitTo(HostPort source, String user, ServerRequest<T> login) throws ServerError, IOException {
        Headroom headroom = probe.headroom(source);
        return headroom == null ? login.send() : headroom.admit(user, login);
    }

    /**
     * If the lock is free, this takes one round trip. The server runs the queries in order, so the lock comes first.
     */
    private ServerStatus lockAndRead(ServerSession open) throws ServerError, IOException {
        var locking = requestLock(open, 0);
        ServerStatus status = refresh();
        if (isGranted(open.await(locking, TIMEOUT))) {
            return status;
        }
        String owner = open.run("select is_used_lock('" + LOCK + "') as owner", TIMEOUT)
                .get(0)
                .get("owner");
        if (owner != null) {
            open.kill(List.of(owner));
            LOG.info("{}: killed an earlier connection that still held the lock", address);
        }
        if (!isGranted(open.await(requestLock(open, 2), TIMEOUT))) {
            throw new ServerError("", "another node holds the reparent lock");
        }
        return refresh();
    }

    private static CompletableFuture<List<Map<String, String>>> requestLock(ServerSession open, int seconds) {
        return open.send("select get_lock('" + LOCK + "', " + seconds + ") as done");
    }

    private static boolean isGranted(List<Map<String, String>> rows) {
        return "1".equals(rows.get(0).get("done"));
    }

    void disconnect() {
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
     * @throws IOException also once after the connection that held the lock was closed: the next leader may have taken
     *     the lock, and the caller must confirm its leadership before it takes the lock back
     */
    ServerStatus status() throws ServerError, IOException {
        try {
            return session == null && isLocking ? lockAndRead(open()) : refresh();
        } catch (IOException | ServerError | RuntimeException e) {
            disconnect();
            session = null;
            throw e;
        }
    }

    ServerStatus refresh() throws ServerError, IOException {
        last = session().status(TIMEOUT, runId -> probe.inspected(address, runId));
        return last;
    }

    /** See {@link DatabaseProbe#rememberTables}. */
    void remember(Tables tables, boolean hasTimedOut) {
        probe.rememberTables(address, tables, hasTimedOut);
    }

    /** Reads the filters of the binary log, which every later status of this server process includes. */
    void readBinlogFilters() throws ServerError, IOException {
        probe.rememberBinlogFilters(
                address, last.runId(), Filters.binaryLogSettings(run(flavor().showBinaryLogStatus())));
    }

    /** The result of the last successful probe. */
    ServerStatus last() {
        return last;
    }

    /**
     * The privileges that this node's user lacks. Relies on the last {@link #status}.
     *
     * @param isFailover true for a failover, which skips the preflight tests and does not need their privilege
     */
    MissingPrivileges missingPrivileges(boolean isFailover) throws ServerError, IOException {
        List<String> needed = flavor().adminPrivileges(isFailover, Privileges.runsEvents(session()));
        return ofOwnAccount(Privileges.missing(session(), needed));
    }

    MissingPrivileges ofOwnAccount(List<String> missing) throws ServerError, IOException {
        if (missing.isEmpty()) {
            return MissingPrivileges.NONE;
        }
        // only the host comes from this server; see MissingPrivileges.advice
        String account = run("select current_user() as me").get(0).getOrDefault("me", "");
        String host = ServerText.name(account.substring(account.lastIndexOf('@') + 1));
        return new MissingPrivileges(
                missing, "'" + ServerSession.quoted(session().user()) + "'@'" + host + "'", last().isSuperReadOnly());
    }

    // ---- changes

    /** Begins an operation, whose statements are sent only while it is wanted. */
    void begin(Operation<?> next, BooleanSupplier isWanted) throws ServerError, IOException {
        if (!next.equals(operation)) {
            logged.clear();
        }
        operation = next;
        guard = isWanted;
        checkGuard();
        session();
    }

    /** Lets the running operation finish, even if it is no longer wanted. */
    void ignoreGuard() {
        guard = () -> true;
    }

    void checkGuard() throws NotSent {
        if (!guard.getAsBoolean()) {
            throw new NotSent("the operation has been superseded");
        }
    }

    void change(String sql) throws ServerError, IOException {
        checkGuard();
        ServerSession open = session();
        long begin = System.nanoTime();
        finish(open, sql, open.send(sql), begin, STATEMENT_TIMEOUT);
    }

    /** Waits for a statement that was sent at {@code begin}, and logs it. */
    void finish(ServerSession open, String sql, CompletableFuture<?> response, long begin, Duration timeout)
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

    void set(String variable, String value) throws ServerError, IOException {
        set(List.of(variable + " = " + value));
    }

    /** One statement, which assigns in the given order. */
    void set(List<String> assignments) throws ServerError, IOException {
        if (!assignments.isEmpty()) {
            change("set global " + String.join(", global ", assignments));
        }
    }

    /**
     * Writes a no-op transaction to the binary log.
     *
     * @return the executed GTID set afterwards, which a healthy replica soon contains
     * @throws ServerError also if that set has not grown, because containing it would prove nothing
     */
    GtidSet writeNoOp() throws ServerError, IOException {
        GtidSet before = refresh().executed();
        ServerSession other = connect();
        try (other) {
            other.run(NO_OP, TIMEOUT);
        } catch (IOException e) {
            throw new ServerError(
                    "",
                    "commits are blocked: they may wait for a semi-sync ACK, the disk may be full, or a backup may hold a lock ("
                            + e.getMessage() + ")");
        }
        GtidSet after = refresh().executed();
        if (before.contains(after)) {
            throw new ServerError("it has not written " + NO_OP
                    + " to its binary log; on Percona Server, turn binlog_skip_flush_commands off");
        }
        return after;
    }
}
