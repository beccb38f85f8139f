package io.heliograph.daemon.db.client;

import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.net.HostPort;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/**
 * Probes database servers of one type for their role and replication status.
 *
 * <p>Threads: any; no method blocks. Futures can complete on an I/O thread, which callbacks must not block.
 */
public interface RoleProbe extends AutoCloseable {

    /**
     * Probes a server over a persistent connection, which serves one probe at a time.
     *
     * @param maxAge reconnects if the connection is older, because a server that accepts no new connections can still respond on an old
     *     one. A master's replication status is queried at most ten times in this period
     * @return fails with {@link ServerError} if the server responds with an error; with {@link UnknownHostException} or {@link
     *     CancellationException} if this node could not probe it; with any other exception if it is unreachable
     */
    CompletableFuture<ServerStatus> probe(String host, int port, Duration maxAge);

    /** Like {@link #probe}, over a temporary connection, so that it can run concurrently with other probes. */
    CompletableFuture<ServerStatus> probeOnce(String host, int port);

    /**
     * The replicas that are connected to a server, as far as the user's privileges show them.
     *
     * @param count 0 if there are none, or if the privileges are missing
     * @param addresses unvalidated guesses of the form {@code host:port}: a replica can report a wrong host or none, and its connection
     *     does not reveal its listening port
     */
    record Replicas(int count, List<String> addresses) {}

    /** Lists a server's replicas. Never fails: an error gives an empty result. */
    CompletableFuture<Replicas> replicas(String host, int port);

    /** Classifies the exception of a failed probe. */
    static Outcome<ServerStatus> outcomeOf(Throwable thrown) {
        Throwable cause = thrown.getCause();
        Throwable failure = thrown instanceof CompletionException && cause != null ? cause : thrown;
        boolean isNotSent = failure instanceof UnknownHostException || failure instanceof CancellationException;
        // a malformed response still shows that the server is reachable
        boolean hasResponded =
                failure instanceof ServerError error ? !error.isNotServing() : failure instanceof RuntimeException;
        return Outcome.failed(
                isNotSent ? Outcome.State.NOT_SENT : hasResponded ? Outcome.State.ERROR : Outcome.State.UNREACHABLE,
                failure instanceof TimeoutException ? "no response in time" : String.valueOf(failure.getMessage()));
    }

    /** Whether a server and a host name resolve to the same IP address. Uses cached addresses, and refreshes them in the background. */
    boolean isSameHost(HostPort server, String name);

    /** Closes the connection to a server that is no longer monitored. */
    void forget(String host, int port);

    @Override
    void close();
}
