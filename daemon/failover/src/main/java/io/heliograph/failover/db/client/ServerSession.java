package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.kv.ErrorMessages;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * A session on a MySQL or MariaDB server. The first I/O error or timeout closes it.
 *
 * <p>Threads: one at a time; every query blocks. Any thread may close it.
 */
final class ServerSession implements AutoCloseable {

    private static final String UNKNOWN_THREAD_ERROR = "1094";

    static final String KILL_DENIED_ERROR = "1095";

    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(3);

    /** A killed thread needs only a turn on the processor to leave its socket. */
    private static final Duration SOCKET_RELEASE_TIME = Duration.ofSeconds(2);

    private final SqlConnection connection;

    ServerSession(SqlConnection connection) {
        this.connection = connection;
    }

    /**
     * Runs a statement.
     *
     * @return the rows, each a map from column name to value that omits SQL NULLs
     * @throws ServerError if the server rejects the statement
     * @throws IOException after a timeout or I/O error; the statement may have been executed
     */
    List<Map<String, String>> run(String sql, Duration timeout) throws ServerError, IOException {
        return await(send(sql), timeout);
    }

    /**
     * Starts a statement without waiting; pass the result to {@link #await}. The next one can follow at once, and runs
     * even if this one fails.
     */
    CompletableFuture<List<Map<String, String>>> send(String sql) {
        return connection.query(sql);
    }

    /** Sends a statement whose outcome does not matter. It costs no round trip. */
    void post(String sql) {
        var unused = send(sql);
    }

    /** Queries the server's status. Throws like {@link #run}. */
    ServerStatus status(Duration timeout) throws ServerError, IOException {
        return status(timeout, runId -> Map.of());
    }

    /** @param inspected see {@link StatusQueries#mysql} */
    ServerStatus status(Duration timeout, Function<String, Map<String, String>> inspected)
            throws ServerError, IOException {
        return await(StatusQueries.mysql(connection, Duration.ZERO, inspected), timeout);
    }

    <T> T await(CompletableFuture<T> response, Duration timeout) throws ServerError, IOException {
        try {
            return get(response, timeout);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ServerError error) {
                throw error;
            }
            close();
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(
                    cause instanceof TimeoutException
                            ? "no response within " + timeout.toSeconds() + " s"
                            : Objects.requireNonNullElse(cause.getMessage(), ErrorMessages.kindOf(cause)),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            close();
            throw new IOException("this node is shutting down", e);
        }
    }

    /** Most responses come so soon that they need no timer. */
    private <T> T get(CompletableFuture<T> response, Duration timeout) throws ExecutionException, InterruptedException {
        try {
            return response.get(ServerTimeout.STEP.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            ServerTimeout.limit(response, timeout.minus(ServerTimeout.STEP), connection.loop());
            return response.get();
        }
    }

    /** For requests that are not plain queries. */
    MySqlConnection protocol() {
        return (MySqlConnection) connection;
    }

    boolean isOpen() {
        return !connection.lost.isDone() && connection.isOpen();
    }

    String user() {
        return connection.login.user();
    }

    /** By the version that the server has sent in its handshake. */
    Flavor flavor() {
        return Flavor.of(connection.version);
    }

    static ServerSession awaitLogin(CompletableFuture<ServerSession> login) throws ServerError, IOException {
        try {
            return login.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ServerError error) {
                throw error;
            }
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            if (DatabaseProbe.isRefusal(cause)) {
                throw new ConnectException(Outcome.refused().message());
            }
            String message = cause instanceof TimeoutException
                    ? "no response in time"
                    : Objects.requireNonNullElse(cause.getMessage(), ErrorMessages.kindOf(cause));
            throw cause instanceof CancellationException ? new NotSent(message) : new IOException(message, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new NotSent("this node is shutting down");
        }
    }

    /**
     * Kills connections in the given order, normally in one round trip. Waits for their threads to leave their sockets,
     * but does not fail if they stay, because a fence must continue.
     *
     * @throws ServerError if one cannot be killed, after the others have been
     */
    void kill(List<String> ids) throws ServerError, IOException {
        if (ids.isEmpty()) {
            return;
        }
        ServerError failure = null;
        var responses = ids.stream().map(id -> send("kill " + id)).toList();
        awaitReleasedSockets("id in (" + String.join(", ", ids) + ")");
        for (var response : responses) {
            try {
                await(response, KILL_TIMEOUT);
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

    /**
     * Call before {@code SET PERSIST}, whose file the server needs to start. It covers everyone's kills.
     *
     * @throws NotSent if a killed thread could write into that file; see {@link Flavor#closesSocketsInUse}
     */
    void requireReleasedSockets() throws ServerError, IOException {
        if (!awaitReleasedSockets("true")) {
            throw new NotSent("a killed connection still uses its socket");
        }
    }

    /**
     * A killed thread that commits or rolls back will not touch its socket again.
     *
     * @param threads a condition on the process list
     * @return false if the time ran out first
     */
    private boolean awaitReleasedSockets(String threads) throws ServerError, IOException {
        if (!flavor().closesSocketsInUse()) {
            return true;
        }
        String users = "select id from information_schema.processlist where " + threads + " and command = 'Killed'"
                + " and state in ('login', 'Sending to client', 'Receiving from client', '') limit 1";
        long end = System.nanoTime() + SOCKET_RELEASE_TIME.toNanos();
        do {
            post("do sleep(0.002)"); // most threads end meanwhile, which saves a round trip
            if (run(users, KILL_TIMEOUT).isEmpty()) {
                return true;
            }
        } while (System.nanoTime() < end);
        return false;
    }

    static List<String> ids(List<Map<String, String>> processes) {
        return processes.stream()
                .map(row -> row.getOrDefault("id", row.getOrDefault("ID", "0")))
                .toList();
    }

    static boolean completesWithin(CompletableFuture<?> response, Duration time) {
        return response.handle((rows, failure) -> true)
                .completeOnTimeout(false, time.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    static String quoted(String text) {
        return text.replace("\\", "\\\\").replace("'", "''");
    }

    @Override
    public void close() {
        connection.close();
    }
}
