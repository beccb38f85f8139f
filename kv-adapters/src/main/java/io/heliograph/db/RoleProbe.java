package io.heliograph.db;

import io.heliograph.net.HostPort;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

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

    /** Whether the server has closed the persistent connection since the last probe, an early sign of a crash. */
    boolean wasDisconnected(String host, int port);

    /** Whether a server and a host name resolve to the same IP address. Uses cached addresses, and refreshes them in the background. */
    boolean isSameHost(HostPort server, String name);

    /** Closes the connection to a server that is no longer monitored. */
    void forget(String host, int port);

    @Override
    void close();
}
