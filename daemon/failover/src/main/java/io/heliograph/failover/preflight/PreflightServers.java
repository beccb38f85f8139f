package io.heliograph.failover.preflight;

import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.client.MySqlInspector;
import io.heliograph.failover.db.client.ServerRequest;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Connections to the servers of one cluster for the preflight checks, and the status of each when the checks began.
 * They take no lock.
 */
final class PreflightServers implements AutoCloseable {

    /** A new connection needs several round trips to log in. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Outcome<ServerStatus> TIMED_OUT =
            Outcome.failed(Outcome.State.UNREACHABLE, "no response in time");

    private final Map<HostPort, MySqlInspector> connections = new HashMap<>();
    private final Map<HostPort, Outcome<ServerStatus>> outcomes = new LinkedHashMap<>();
    private final Executor threads;

    /**
     * Probes the servers in parallel, and waits for them.
     *
     * @param readsPrerequisites see {@link MySqlInspector#statusWithPrerequisites}
     */
    PreflightServers(
            List<HostPort> servers,
            Function<HostPort, MySqlInspector> connect,
            boolean readsPrerequisites,
            Executor threads) {
        this.threads = threads;
        servers.forEach(server -> connections.put(server, connect.apply(server)));
        read(servers, readsPrerequisites);
    }

    /** Replaces the statuses with new ones, over the same connections. */
    void readAgain() {
        read(List.copyOf(outcomes.keySet()), false);
    }

    private void read(List<HostPort> servers, boolean readsPrerequisites) {
        Map<HostPort, CompletableFuture<Outcome<ServerStatus>>> probes = new LinkedHashMap<>();
        for (HostPort server : servers) {
            MySqlInspector admin = get(server);
            probes.put(
                    server,
                    CompletableFuture.supplyAsync(
                                    () -> ServerRequest.outcomeOf(
                                            readsPrerequisites ? admin::statusWithPrerequisites : admin::status),
                                    threads)
                            .completeOnTimeout(TIMED_OUT, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        }
        probes.forEach((server, probe) -> {
            Outcome<ServerStatus> outcome = probe.join();
            // a server that has sent its status is reachable, however long its prerequisites take
            ServerStatus status =
                    Objects.requireNonNull(connections.get(server)).last();
            outcomes.put(
                    server,
                    readsPrerequisites && outcome.equals(TIMED_OUT) && !status.equals(ServerStatus.UNKNOWN)
                            ? Outcome.ok(status)
                            : outcome);
        });
    }

    MySqlInspector get(HostPort server) {
        return Objects.requireNonNull(connections.get(server));
    }

    Outcome<ServerStatus> outcome(HostPort server) {
        return Objects.requireNonNull(outcomes.get(server));
    }

    /** In the order of the cluster. */
    Map<HostPort, Outcome<ServerStatus>> outcomes() {
        return outcomes;
    }

    /** The servers that responded, in the order of the cluster. */
    Map<HostPort, ServerStatus> statuses() {
        return Outcome.successes(outcomes);
    }

    @Override
    public void close() {
        connections.values().forEach(MySqlInspector::close);
    }
}
