package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.AdminSession.TIMEOUT;

import io.heliograph.failover.db.Measure;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets this node or a replica log in to a MySQL or MariaDB server that has reached {@code max_connections}.
 *
 * <p>The server reserves one connection for {@code CONNECTION_ADMIN}, but every client occupies it during its
 * handshake, operations need several, and replicas cannot use it. So each node keeps one idle admin connection. After a
 * login has been refused, that connection raises {@code max_connections} until the login has been repeated. Meanwhile,
 * a <em>gate</em> in {@code init_connect} holds the other users to the old limit. The kept connection runs no
 * operation, and never takes the lock of {@link AdminSession}.
 *
 * <p><b>The reserved connection</b> is the operator's way in. A node without a kept connection borrows it only for a
 * login, and closes it once no other connection exceeds the limit.
 *
 * <p><b>Failures:</b> if the node dies meanwhile, the gate expires. It records the old limit, which any node's
 * {@link #maintain} restores.
 *
 * <p><b>Threads:</b> any. Only {@link #observe} and the methods that close it do not block.
 */
final class Headroom {

    private static final Logger LOG = LoggerFactory.getLogger(Headroom.class);

    /** Most are for the clients that are on their way to the gate. */
    private static final int EXTRA_CONNECTIONS = 64;

    /** After this time, the gate and the lock of a silent node expire. */
    private static final int EXPIRY_SECONDS = 10;

    private static final String LOCK = "'" + AdminSession.LOCK + " headroom'";

    private static final String KEEP_OPEN = "set session wait_timeout = 3600";

    /** Fails with error 1242, which ends the connection. */
    private static final String GATE =
            "set @heliograph_max_connections = (select %1$d union all select 0 from %2$s where variable_name = 'Threads_connected'"
                    + " and variable_value + 0 > %1$d and unix_timestamp() < %3$d and hex(user()) not like '%4$s%%');";

    /** A client that has logged in under the raised limit reaches the gate within this time. */
    private static final Duration GATE_DELAY = Duration.ofMillis(20);

    private static final Duration MAINTENANCE_INTERVAL = Duration.ofMinutes(1);

    /** The same while the probes are refused, or the reserved connection is borrowed. */
    private static final Duration FULL_INTERVAL = Duration.ofSeconds(2);

    private static final Duration RETRY_TIME = Duration.ofMillis(800);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(20);

    private final HostPort server;
    private final Supplier<CompletableFuture<ServerSession>> adminLogin;

    private volatile @Nullable ServerSession kept;

    /** Whether the kept connection was opened on a full server, and may still be above its limit. */
    private volatile boolean isBorrowed;

    private volatile boolean isFull;
    private volatile boolean isClosed;
    private volatile ServerStatus last = ServerStatus.UNKNOWN;
    private volatile long maintainedNanos = System.nanoTime() - MAINTENANCE_INTERVAL.toNanos();

    Headroom(HostPort server, Supplier<CompletableFuture<ServerSession>> adminLogin) {
        this.server = server;
        this.adminLogin = adminLogin;
    }

    // ---- the kept connection

    /**
     * Call for one periodic probe at a time.
     *
     * @param status null if the server has refused the probe with error 1040
     * @return whether {@link #maintain} is due
     */
    boolean observe(@Nullable ServerStatus status) {
        boolean wasFull = isFull;
        isFull = status == null || status.usesConnections(100);
        ServerSession open = kept;
        boolean hasRestarted = status != null && !status.isSameRun(last);
        last = status == null ? last : status;
        boolean isMissing = open == null ? wasFull && !isFull : !open.isOpen();
        Duration interval = status == null || isBorrowed ? FULL_INTERVAL : MAINTENANCE_INTERVAL;
        if (!hasRestarted && !isMissing && System.nanoTime() - maintainedNanos < interval.toNanos()) {
            return false;
        }
        maintainedNanos = System.nanoTime();
        return true;
    }

    /**
     * Opens the kept connection or keeps it alive, and undoes what a dead node has left. Returns whether one is kept;
     * never throws.
     */
    synchronized boolean maintain() {
        ServerSession before = kept;
        if (isFull && (before == null || !before.isOpen())) {
            drop();
            return false;
        }
        try {
            ServerSession open = keep();
            if (gateOf(settings(open)).find() && tryLock(open, 0)) {
                restore(open);
            }
            if (isBorrowed) {
                returnReservedConnection(open);
            }
            return kept != null;
        } catch (ServerError | IOException | RuntimeException e) {
            LOG.debug("{}: cannot keep a connection for operations: {}", server, e.getMessage());
            return false;
        }
    }

    /**
     * While further connections are above the limit, closing this one would free nothing, and would lock this node out.
     */
    private void returnReservedConnection(ServerSession open) throws ServerError, IOException {
        String query = "select cast(variable_value - @@global.max_connections as signed) as excess from "
                + open.flavor().globalStatusTable() + " where variable_name = 'Threads_connected'";
        long excess = Long.parseLong(open.run(query, TIMEOUT).get(0).getOrDefault("excess", ""));
        isBorrowed = excess > 0;
        if (excess == 1) {
            drop();
        }
    }

    private ServerSession keep() throws ServerError, IOException {
        ServerSession open = kept;
        if (open != null && open.isOpen()) {
            return open;
        }
        kept = null;
        open = loginWithRetries();
        kept = open;
        isBorrowed = isFull;
        try {
            open.post(AdminSession.SESSION_SETTINGS);
            open.post(KEEP_OPEN);
            List<String> missing = Privileges.missing(open, open.flavor().connectionLimitPrivileges());
            if (!missing.isEmpty()) {
                throw new ServerError("the admin user lacks " + String.join(", ", missing));
            } else if (isClosed) {
                throw new NotSent("the server is no longer monitored");
            }
            return open;
        } catch (ServerError | IOException | RuntimeException e) {
            drop();
            throw e;
        }
    }

    private void drop() {
        isBorrowed = false;
        ServerSession open = kept;
        kept = null;
        if (open != null) {
            open.close();
        }
    }

    void close() {
        isClosed = true;
        drop();
    }

    /** For a server that is no longer monitored. This connection is the last that may lift each {@link Measure}. */
    void liftMeasuresAndClose() {
        isClosed = true;
        ServerSession open = kept;
        kept = null;
        if (open != null) {
            CompletableFuture.allOf(Measure.of(last).stream()
                            .flatMap(measure -> Measures.statementsToLift(measure, last).stream())
                            .map(open::send)
                            .toArray(CompletableFuture<?>[]::new))
                    .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete((done, failure) -> open.close());
        }
    }

    // ---- logins

    /** Opens an admin connection, which the caller must close. */
    ServerSession connect() throws ServerError, IOException {
        // without a kept connection, this one must not take the server's last
        if (!isFull || kept != null) {
            try {
                return ServerSession.awaitLogin(adminLogin.get());
            } catch (ServerError e) {
                if (!e.isTooManyConnections()) {
                    throw e;
                }
            }
        }
        return admit("", this::loginWithRetries);
    }

    private ServerSession loginWithRetries() throws ServerError, IOException {
        long end = System.nanoTime() + RETRY_TIME.toNanos();
        while (true) {
            try {
                return ServerSession.awaitLogin(adminLogin.get());
            } catch (ServerError e) {
                if (!e.isTooManyConnections() || System.nanoTime() - end > 0) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
            }
        }
    }

    /**
     * Runs a request while the server has room for this user, and for the admin user.
     *
     * @param login must end well within {@value #EXPIRY_SECONDS} seconds
     */
    synchronized <T> T admit(String user, ServerRequest<T> login) throws ServerError, IOException {
        ServerSession open = keep();
        if (!tryLock(open, 2)) {
            throw new ServerError(server + " is full, and another node is raising its connection limit");
        }
        try {
            raise(open, user);
            return login.send();
        } finally {
            restore(open);
        }
    }

    // ---- the limit

    private static boolean tryLock(ServerSession open, int seconds) throws ServerError, IOException {
        open.post("set session wait_timeout = " + EXPIRY_SECONDS);
        String lock = "select get_lock(" + LOCK + ", " + seconds + ") as done";
        boolean isLocked = "1".equals(open.run(lock, TIMEOUT).get(0).get("done"));
        if (!isLocked) {
            open.post(KEEP_OPEN);
        }
        return isLocked;
    }

    private void raise(ServerSession open, String user) throws ServerError, IOException {
        Map<String, String> settings = settings(open);
        long limit = operatorsLimit(settings);
        String gate = GATE.formatted(
                limit,
                open.flavor().globalStatusTable(),
                Long.parseLong(settings.getOrDefault("clock", "")) + EXPIRY_SECONDS,
                HexFormat.of().withUpperCase().formatHex(SqlConnection.utf8(user + "@")));
        open.run(
                InitConnect.CONNECTION_LIMIT.replace(gate) + ", global max_connections = "
                        + (limit + EXTRA_CONNECTIONS),
                TIMEOUT);
        LOG.info(
                "{}: raised max_connections above {} for a login of {}",
                server,
                limit,
                user.isEmpty() ? "the admin user" : ServerText.name(user));
    }

    /** Also releases the lock. */
    private void restore(ServerSession open) {
        try {
            open.run("set global max_connections = " + operatorsLimit(settings(open)), TIMEOUT);
            LockSupport.parkNanos(GATE_DELAY.toNanos());
            open.run(InitConnect.CONNECTION_LIMIT.remove(), TIMEOUT);
        } catch (ServerError | IOException | RuntimeException e) {
            LOG.warn("{}: cannot restore max_connections and init_connect; retrying: {}", server, e.getMessage());
        } finally {
            open.post("do release_lock(" + LOCK + ")");
            open.post(KEEP_OPEN);
        }
    }

    /** The limit that the gate records, unless the operator has set another one since. */
    private static long operatorsLimit(Map<String, String> settings) {
        long current = Long.parseLong(settings.getOrDefault("max", ""));
        Matcher gate = gateOf(settings);
        return gate.find() && Long.parseLong(gate.group(1)) + EXTRA_CONNECTIONS == current
                ? current - EXTRA_CONNECTIONS
                : current;
    }

    private static Matcher gateOf(Map<String, String> settings) {
        return InitConnect.CONNECTION_LIMIT.findIn(settings.getOrDefault("init", ""));
    }

    private static Map<String, String> settings(ServerSession open) throws ServerError, IOException {
        return open.run(
                        "select @@global.max_connections as max, @@global.init_connect as init, unix_timestamp() as clock",
                        TIMEOUT)
                .get(0);
    }
}
