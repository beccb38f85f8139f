package io.heliograph.daemon.ha.runtime;

import io.heliograph.daemon.db.Outcome;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.db.client.MySqlInspector;
import io.heliograph.daemon.db.client.ServerRequest;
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

/** Connections to the servers of one cluster for the preflight checks, and the status of each when the checks began. They take no lock. */
final class PreflightServers implements AutoCloseable {

    /** A new connection needs several round trips to log in. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Map<HostPort, MySqlInspector> connections = new HashMap<>();
    private final Map<HostPort, Outcome<ServerStatus>> outcomes = new LinkedHashMap<>();

    /**
     * Probes the servers in parallel, and waits for them.
     *
     * @param readsBinlogFilters see {@link MySqlInspector#statusWithBinlogFilters}
     */
    PreflightServers(
            List<HostPort> servers,
            Function<HostPort, MySqlInspector> connect,
            boolean readsBinlogFilters,
            Executor threads) {
        Map<HostPort, CompletableFuture<Outcome<ServerStatus>>> probes = new LinkedHashMap<>();
        for (HostPort server : servers) {
            MySqlInspector admin = connect.apply(server);
            connections.put(server, admin);
            probes.put(
                    server,
                    CompletableFuture.supplyAsync(
                                    () -> ServerRequest.outcomeOf(
                                            readsBinlogFilters ? admin::statusWithBinlogFilters : admin::status),
                                    threads)
                            .completeOnTimeout(
                                    Outcome.failed(Outcome.State.UNREACHABLE, "no response in time"),
                                    TIMEOUT.toMillis(),
                                    TimeUnit.MILLISECONDS));
        }
        probes.forEach((server, probe) -> outcomes.put(server, probe.join()));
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
