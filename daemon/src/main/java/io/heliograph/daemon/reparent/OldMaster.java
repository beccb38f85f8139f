package io.heliograph.daemon.reparent;

import io.heliograph.command.Reparent;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.topology.ProbeResult;
import io.heliograph.daemon.topology.Prober;
import io.heliograph.db.DatabaseProbe;
import io.heliograph.db.ServerError;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fences a master that the leader cannot reach, but that applications may still reach. With asynchronous replication, nothing else stops
 * them from writing there. Each node fences its own data centre: it reports whether its stores have blanked the master's keys, and makes
 * the master read-only if it can reach it.
 */
final class OldMaster {

    private static final Logger LOG = LoggerFactory.getLogger(OldMaster.class);
    /** An older probe does not show that the master is still reachable. */
    private static final Duration MAX_PROBE_AGE = Duration.ofSeconds(1);

    private static final Duration TIMEOUT = Duration.ofMillis(500);

    /**
     * The leader's request to each node.
     *
     * @param reparent log index of the command that began the failover
     */
    private record FenceRequest(String alias, long reparent) {}

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Prober prober;
    private final @Nullable DatabaseProbe probe;
    private final Function<RegisteredCluster, List<String>> undelivered;
    private final ExecutorService threads;
    private final GroupQuery<FenceRequest, String> query;
    /** Failovers whose old master this node has begun to make read-only. */
    private final Set<Long> fencing = ConcurrentHashMap.newKeySet();

    OldMaster(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            Prober prober,
            @Nullable DatabaseProbe probe,
            Function<RegisteredCluster, List<String>> undelivered,
            ExecutorService threads) {
        this.log = log;
        this.state = state;
        this.prober = prober;
        this.probe = probe;
        this.undelivered = undelivered;
        this.threads = threads;
        this.query = new GroupQuery<>(
                log,
                "fence",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                request -> CompletableFuture.completedFuture(fenceLocally(request)));
    }

    /** Requests fencing from all responsive nodes. Returns one step that is still pending; empty if fencing is complete. */
    String fence(String alias, Reparent reparent) {
        return query.broadcastToResponsive(new FenceRequest(alias, reparent.id()), TIMEOUT).join().values().stream()
                .flatMap(Optional::stream)
                .filter(pending -> !pending.isEmpty())
                .findFirst()
                .orElse("");
    }

    private Optional<RegisteredCluster> demoting(FenceRequest request) {
        return state.get()
                .clusters()
                .get(request.alias())
                .filter(cluster -> cluster.isDemoting()
                        && Objects.requireNonNull(cluster.reparentOrNull()).id() == request.reparent());
    }

    private String fenceLocally(FenceRequest request) {
        String self = log.status().self();
        RegisteredCluster cluster = demoting(request).orElse(null);
        if (cluster == null) {
            return self + " does not know of the failover yet";
        }
        HostPort master = cluster.master().address();
        ProbeResult seen = prober.report(cluster.alias()).get(master);
        if (seen != null && seen.isReachable() && seen.writable() && seen.ageMillis() < MAX_PROBE_AGE.toMillis()) {
            if (fencing.add(request.reparent())) {
                threads.execute(() -> makeReadOnly(request, cluster, master));
            }
            return self + " is making " + master + " read-only";
        }
        List<String> stores = undelivered.apply(cluster);
        return stores.isEmpty()
                ? ""
                : stores.stream().collect(Collectors.joining(", ", "the store ", " of " + self + " still names "))
                        + master;
    }

    private void makeReadOnly(FenceRequest request, RegisteredCluster cluster, HostPort master) {
        DatabaseProbe open = probe;
        if (open == null) {
            return;
        }
        try (MySqlAdmins servers =
                new MySqlAdmins(open, prober, threads, true, () -> null).add(List.of(master), Set.of())) {
            Map<HostPort, ProbeResult> view = servers.view(cluster, servers.probeAll(Set.of(master), new HashMap<>()));
            if (view.containsKey(master) && view.get(master).writable()) {
                MySqlAdmin server = servers.get(master);
                server.changeWhile(() -> demoting(request).isPresent());
                server.fence();
                LOG.warn("Fenced {}, which the leader cannot reach: it is read-only now", master);
            }
        } catch (ServerError | IOException e) {
            LOG.warn("Cannot make {} read-only: {}", master, e.getMessage());
            fencing.remove(request.reparent());
        }
    }
}
