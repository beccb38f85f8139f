package io.heliograph.daemon.reparent;

import io.heliograph.command.KnownServer;
import io.heliograph.daemon.reparent.ReparentExecutor.Login;
import io.heliograph.daemon.topology.Candidates;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.daemon.topology.Prober;
import io.heliograph.daemon.topology.ServerNames;
import io.heliograph.db.DatabaseProbe;
import io.heliograph.db.GtidSet;
import io.heliograph.db.ServerError;
import io.heliograph.db.ServerStatus;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Admin connections to the servers of one cluster, for a reparent or its preflight checks. */
final class MySqlAdmins implements AutoCloseable {

    /** How long one round of probes may take during a reparent. */
    private static final Duration ROUND_TIMEOUT = Duration.ofSeconds(1);
    /** A restarted server with more unknown transactions than this may be a different server. */
    private static final int MAX_UNKNOWN_TRANSACTIONS = 10_000;
    /** Longer for the preflight checks, whose new connections need several round trips to log in. */
    private static final Duration PREFLIGHT_TIMEOUT = Duration.ofSeconds(5);

    /**
     * Why a probe failed.
     *
     * @param isUp true if the server responded with an error, false if it is unreachable
     */
    record Failure(boolean isUp, String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    private final Map<HostPort, MySqlAdmin> servers = new HashMap<>();
    private final DatabaseProbe probe;
    private final Prober prober;
    private final ExecutorService threads;
    private final boolean isLocking;
    private final Supplier<@Nullable Login> replication;
    /** Servers whose identity has changed, each with a message. No statement is run on them. */
    private volatile Map<HostPort, String> changedIdentities = Map.of();

    /**
     * @param prober maps other host names to the monitored servers
     * @param isLocking whether to take each server's lock; false for the preflight checks
     * @param replication supplies the replication user, or null if this node has none
     */
    MySqlAdmins(
            DatabaseProbe probe,
            Prober prober,
            ExecutorService threads,
            boolean isLocking,
            Supplier<@Nullable Login> replication) {
        this.probe = probe;
        this.prober = prober;
        this.threads = threads;
        this.isLocking = isLocking;
        this.replication = replication;
    }

    /**
     * @param unreachable servers that are known to be unreachable; the first round does not wait for them
     */
    MySqlAdmins add(List<HostPort> addresses, Set<HostPort> unreachable) {
        addresses.forEach(server -> servers.computeIfAbsent(
                server,
                unused -> new MySqlAdmin(server, probe, isLocking, replication, !unreachable.contains(server))));
        return this;
    }

    Set<HostPort> addresses() {
        return servers.keySet();
    }

    MySqlAdmin get(HostPort address) {
        return Objects.requireNonNull(servers.get(address));
    }

    /**
     * Probes all servers in parallel, and returns the statuses that arrive in time.
     *
     * @param awaited the round waits only for these servers, and only if their last probe succeeded
     * @param failures receives the reason for each server that is missing from the result
     */
    Map<HostPort, ServerStatus> probeAll(Set<HostPort> awaited, Map<HostPort, Failure> failures) {
        Map<HostPort, ServerStatus> statuses = new ConcurrentHashMap<>();
        Map<HostPort, Failure> failed = new ConcurrentHashMap<>();
        List<CompletableFuture<Void>> pending = new ArrayList<>();
        servers.forEach((address, server) -> {
            if (!server.tryBeginProbe()) {
                return;
            }
            boolean isAwaited = awaited.contains(address) && server.isResponsive();
            CompletableFuture<Void> task = CompletableFuture.runAsync(
                    () -> {
                        try {
                            statuses.put(address, server.status());
                        } catch (ServerError e) {
                            failed.put(address, new Failure(true, String.valueOf(e.getMessage())));
                        } catch (IOException e) {
                            failed.put(address, new Failure(false, String.valueOf(e.getMessage())));
                        } catch (RuntimeException e) {
                            failed.put(address, new Failure(true, "invalid response: " + e.getMessage()));
                        } finally {
                            server.endProbe();
                        }
                    },
                    threads);
            if (isAwaited) {
                pending.add(task);
            }
        });
        CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(
                        null, (isLocking ? ROUND_TIMEOUT : PREFLIGHT_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS)
                .join();
        servers.keySet()
                .forEach(server ->
                        failures.put(server, failed.getOrDefault(server, new Failure(false, "no response in time"))));
        return new LinkedHashMap<>(statuses);
    }

    /** Converts statuses to probe results with their errant transactions. Omits servers whose identity has changed. */
    Map<HostPort, ProbeResult> view(RegisteredCluster cluster, Map<HostPort, ServerStatus> statuses) {
        ServerNames names = prober.names(cluster, statuses);
        Map<HostPort, ProbeResult> view = new HashMap<>();
        Map<HostPort, String> changed = new HashMap<>();
        ServerStatus master = statuses.getOrDefault(cluster.master().address(), ServerStatus.UNKNOWN);
        statuses.forEach((address, status) -> {
            KnownServer known = cluster.monitoring().orElseThrow().known().stream()
                    .filter(each -> each.server().equals(address))
                    .findFirst()
                    .orElse(null);
            if (hasChangedIdentity(status, known, master)) {
                changed.put(
                        address,
                        "has other data than before: to accept it, run heliograph acknowledge " + cluster.alias()
                                + " --server " + address);
            } else {
                view.put(address, names.observe(address, status));
            }
        });
        changedIdentities = changed;
        return Candidates.withErrantTransactions(cluster, view);
    }

    Map<HostPort, String> changedIdentities() {
        return changedIdentities;
    }

    /**
     * Whether a different server responds at an address, or the same one has lost its data. MariaDB's {@code server_id} cannot tell,
     * because many unrelated masters use the same one.
     */
    private static boolean hasChangedIdentity(ServerStatus now, @Nullable KnownServer known, ServerStatus master) {
        GtidSet knownGtids = known == null ? GtidSet.NONE : GtidSet.parse(known.position());
        if (known != null && known.run().equals(now.run())) {
            return false;
        }
        GtidSet unknown = now.executed().subtract(knownGtids).subtract(master.executed());
        return (!knownGtids.isEmpty()
                        && unknown.size() > MAX_UNKNOWN_TRANSACTIONS
                        && 2 * unknown.size() > now.executed().size())
                || now.executed().isUnrelatedTo(master.executed())
                || now.executed().isUnrelatedTo(knownGtids)
                || (known != null && known.starts() > 0 && now.starts() > 0 && now.starts() <= known.starts())
                // a crash loses the last transactions at most
                || 2 * knownGtids.subtract(now.executed()).size() > knownGtids.size();
    }

    /** Closes the connections in the background, so that a hung server does not block the caller. */
    @Override
    public void close() {
        servers.values().forEach(server -> threads.execute(server::close));
    }
}
