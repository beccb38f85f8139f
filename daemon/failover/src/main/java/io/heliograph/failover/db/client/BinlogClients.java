package io.heliograph.failover.db.client;

import io.heliograph.failover.db.ServerStatus;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lists who reads the binary log or the WAL of each probed server, on the connections of the probes.
 *
 * <p>Threads: any.
 */
public final class BinlogClients {

    /** A younger connection may be a test of Heliograph's, or a replica that is about to be added. */
    public static final int SETTLED_SECONDS = 30;

    private static final Duration MASTER_INTERVAL = Duration.ofSeconds(30);
    private static final Duration REPLICA_INTERVAL = Duration.ofSeconds(40);

    /** While a connection has not settled. */
    private static final Duration SHORT_INTERVAL = Duration.ofSeconds(5);

    private static final String MYSQL = """
            select user as name, left(host, char_length(host) - locate(':', reverse(host))) as client, time as seconds
              from {schema}.processlist where command like 'Binlog Dump%' limit 100""";

    private static final String POSTGRES = "select usename as name, coalesce(host(client_addr), 'localhost') as client,"
            + " extract(epoch from now() - backend_start)::int as seconds from " + StatusQueries.POSTGRES_STANDBYS
            + " limit 100";

    /**
     * @param host an IP address or a host name, as the server claims
     * @param seconds for how long it had been connected when it was listed
     */
    public record Client(String user, String host, int seconds) {
        @Override
        public String toString() {
            return user + "@" + host;
        }
    }

    /** @param count {@link ServerStatus#replicas} at that time */
    private record Listing(List<Client> clients, int count, long nanos) {}

    private final String query;
    private final Map<HostPort, Listing> listings = new ConcurrentHashMap<>();

    BinlogClients(boolean isMySql) {
        this.query = isMySql ? MYSQL : POSTGRES;
    }

    /** As last listed; empty if the monitoring user may not see them. */
    public List<Client> of(HostPort server) {
        Listing last = listings.get(server);
        return last == null ? List.of() : last.clients();
    }

    /** Call after each successful probe. A query that fails leaves the last result. */
    void refresh(HostPort server, SqlConnection connection, ServerStatus status) {
        Listing last = listings.get(server);
        if (status.replicas() == 0) {
            forget(server);
        } else if (last == null
                || last.count() != status.replicas()
                || System.nanoTime() - last.nanos() >= interval(last, status).toNanos()) {
            Listing asked = new Listing(of(server), status.replicas(), System.nanoTime());
            listings.put(server, asked);
            var unused = read(connection, status)
                    .thenAccept(
                            found -> listings.replace(server, asked, new Listing(found, asked.count(), asked.nanos())));
        }
    }

    private static Duration interval(Listing last, ServerStatus status) {
        if (last.clients().stream().anyMatch(client -> client.seconds() < SETTLED_SECONDS)) {
            return SHORT_INTERVAL;
        }
        return status.isWritable() ? MASTER_INTERVAL : REPLICA_INTERVAL;
    }

    CompletableFuture<List<Client>> read(SqlConnection connection, ServerStatus status) {
        return connection
                .query(BlockedWriteQueries.withSchema(query, status))
                .thenApply(rows -> rows.stream()
                        .limit(100)
                        .map(row -> new Client(
                                ServerText.name(row.getOrDefault("name", "")),
                                ServerText.name(row.getOrDefault("client", "")),
                                StatusQueries.number(row, "seconds", 0)))
                        .toList());
    }

    void forget(HostPort server) {
        listings.remove(server);
    }
}
