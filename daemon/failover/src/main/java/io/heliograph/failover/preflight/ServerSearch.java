package io.heliograph.failover.preflight;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.ServerStatus.Source;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.DatabaseProbe.Replicas;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.topology.ServerNames;
import io.heliograph.net.HostLocal;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Discovers the servers of a cluster by following replication from seed servers up to the master, and from there down
 * to all replicas. Probes only servers that an administrator has named, and returns the addresses of the others.
 *
 * <p>Threads: callbacks run on the threads of the {@link DatabaseProbe}.
 */
public final class ServerSearch {

    /** Bounds the result, because a server can report any number of replicas. */
    private static final int MAX_NOT_PROBED = 2 * Monitoring.MAX_SERVERS;

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /**
     * The servers of a cluster.
     *
     * @param servers one probe result for each server, under the first of its addresses
     * @param notProbed sources and replicas that these servers report, but that this node may not log in to
     * @param warnings one line for each server that may have undiscovered replicas
     */
    public record Result(Map<HostPort, ProbeResult> servers, List<HostPort> notProbed, List<String> warnings) {}

    private final Function<HostPort, CompletableFuture<ServerStatus>> queryStatus;
    private final Function<HostPort, CompletableFuture<Replicas>> queryReplicas;
    private final Set<HostPort> allowlist = new HashSet<>();
    private final Set<HostPort> notProbed = ConcurrentHashMap.newKeySet();
    private final Map<HostPort, CompletableFuture<ProbeResult>> probes = new ConcurrentHashMap<>();
    /** Servers of the cluster, some by several names. */
    private final Map<HostPort, ProbeResult> found = Collections.synchronizedMap(new LinkedHashMap<>());
    /** Number of replicas of each server, by its identity; -1 until it is known. */
    private final Map<String, Integer> replicas = new ConcurrentHashMap<>();

    /** Whether the administrator has named a host-local address. */
    private volatile boolean isOnOneMachine;

    ServerSearch(
            Function<HostPort, CompletableFuture<ServerStatus>> queryStatus,
            Function<HostPort, CompletableFuture<Replicas>> queryReplicas) {
        this.queryStatus = queryStatus;
        this.queryReplicas = queryReplicas;
    }

    /**
     * @param from the seeds, whose sources and replicas are followed
     * @param monitored are listed, but not followed, because they may belong to another cluster by now
     * @param allowed are probed if a discovered server reports them
     */
    CompletableFuture<Result> run(List<HostPort> from, List<HostPort> monitored, List<HostPort> allowed) {
        allowlist.addAll(allowed);
        allowlist.addAll(from);
        allowlist.addAll(monitored);
        isOnOneMachine = allowlist.stream().anyMatch(server -> HostLocal.matches(server.host()));
        // monitored servers keep their names
        List<HostPort> known = Stream.of(from.stream().limit(1), monitored.stream(), from.stream())
                .flatMap(Function.identity())
                .distinct()
                .toList();
        return all(known, this::list)
                .thenCompose(done -> all(from, each -> follow(each, true)))
                .thenApply(done -> result());
    }

    private static <T> CompletableFuture<Void> all(Collection<T> each, Function<T, CompletableFuture<?>> action) {
        return CompletableFuture.allOf(each.stream().map(action).toArray(CompletableFuture<?>[]::new));
    }

    /** Probes each address at most once. */
    private CompletableFuture<ProbeResult> probeOnce(HostPort address) {
        if (!allowlist.contains(address)) {
            // a server's "127.0.0.1" is its own machine; as a monitored server, it would be published to all others
            if (notProbed.size() < MAX_NOT_PROBED && (isOnOneMachine || !HostLocal.matches(address.host()))) {
                notProbed.add(address);
            }
            return CompletableFuture.completedFuture(ProbeResult.NOT_PROBED);
        }
        return probes.computeIfAbsent(
                address,
                unused -> queryStatus
                        .apply(address)
                        .handle((status, failure) -> failure == null
                                ? resultOf(status)
                                : ProbeResult.failed(DatabaseProbe.outcomeOf(failure))));
    }

    private static ProbeResult resultOf(ServerStatus status) {
        Source source = status.sources().stream().findFirst().orElse(null);
        HostPort address = source == null ? null : ServerNames.addressOf(source);
        return ProbeResult.reachable(status.isWritable(), address, source != null && source.isReceiving())
                .withStatus(status);
    }

    private CompletableFuture<Void> list(HostPort address) {
        found.putIfAbsent(address, ProbeResult.NOT_PROBED);
        return probeOnce(address).thenAccept(probeResult -> found.put(address, probeResult));
    }

    /**
     * @param includeSources whether to follow its sources as well as its replicas
     */
    private CompletableFuture<Void> follow(HostPort address, boolean includeSources) {
        return list(address).thenCompose(done -> {
            ProbeResult probeResult = probeOnce(address).join();
            ServerStatus server = probeResult.server();
            return probeResult.isReachable() && replicas.putIfAbsent(identity(server), -1) == null
                    ? CompletableFuture.allOf(
                            includeSources ? followSources(server) : DONE, followReplicas(address, server))
                    : DONE;
        });
    }

    private static String identity(ServerStatus server) {
        return server.id() + " " + server.runId();
    }

    private static boolean isSame(ServerStatus one, ServerStatus other) {
        return identity(one).equals(identity(other));
    }

    private CompletableFuture<Void> followSources(ServerStatus server) {
        // a master can replicate from another cluster, and a replica can have a source there, too
        List<HostPort> sources = server.isWritable() ? List.of() : addresses(server);
        return all(sources, this::probeOnce).thenCompose(done -> {
            List<HostPort> known = sources.stream().filter(this::isFound).toList();
            return all(known.isEmpty() ? sources : known, each -> follow(each, true));
        });
    }

    /** Whether a server was found, perhaps by another name. */
    private boolean isFound(HostPort address) {
        ProbeResult result = probeOnce(address).join();
        return found.containsKey(address)
                || (result.isReachable()
                        && List.copyOf(found.values()).stream()
                                .anyMatch(each -> each.isReachable() && isSame(each.server(), result.server())));
    }

    private static List<HostPort> addresses(ServerStatus replica) {
        return sources(replica)
                .map(ServerNames::addressOf)
                .filter(source -> !source.equals(ProbeResult.UNKNOWN))
                .toList();
    }

    private static Stream<Source> sources(ServerStatus replica) {
        return replica.sources().stream().limit(Monitoring.MAX_SERVERS);
    }

    private CompletableFuture<Void> followReplicas(HostPort address, ServerStatus server) {
        return queryReplicas.apply(address).thenCompose(connected -> {
            replicas.put(identity(server), Math.max(server.replicas(), connected.count()));
            List<HostPort> candidates = candidates(connected);
            return all(candidates, this::probeWithSources).thenCompose(done -> {
                // keeps their order, because the first name counts
                List<HostPort> confirmed = candidates.stream()
                        .filter(each -> isReplica(
                                probeOnce(each).join().server(),
                                server,
                                server.flavor().hasUniqueId()))
                        .toList();
                return all(confirmed, each -> follow(each, false));
            });
        });
    }

    private CompletableFuture<Void> probeWithSources(HostPort address) {
        return probeOnce(address).thenCompose(result -> all(addresses(result.server()), this::probeOnce));
    }

    private static List<HostPort> candidates(Replicas connected) {
        List<HostPort> candidates = new ArrayList<>();
        for (String address : connected.addresses()) {
            try {
                candidates.add(HostPort.parse(address));
            } catch (IllegalArgumentException e) {
                // a replica can report anything
            }
        }
        return candidates;
    }

    /**
     * Whether {@code replica} replicates from {@code server}. The addresses of its sources must have been probed.
     *
     * @param isUnique whether an identifier is sufficient if the nodes do not reach the address that the replica uses
     */
    private boolean isReplica(ServerStatus replica, ServerStatus server, boolean isUnique) {
        return sources(replica).anyMatch(source -> {
            CompletableFuture<ProbeResult> result = probes.get(ServerNames.addressOf(source));
            if (result != null && result.join().isReachable()) {
                return isSame(result.join().server(), server);
            }
            // a PostgreSQL standby does not report the ID of its source, but all servers of a cluster have the same
            // identifier
            String id = source.id().isEmpty() ? replica.id() : source.id();
            return isUnique && !id.isEmpty() && id.equals(server.id());
        });
    }

    private Result result() {
        Map<HostPort, ProbeResult> servers = new LinkedHashMap<>();
        Set<String> identities = new HashSet<>();
        found.forEach((address, probeResult) -> {
            // only an administrator can add a server
            if (allowlist.contains(address)
                    && (!probeResult.isReachable() || identities.add(identity(probeResult.server())))) {
                servers.put(address, probeResult);
            }
        });
        List<String> warnings = new ArrayList<>();
        servers.forEach((address, probeResult) -> {
            ServerStatus server = probeResult.server();
            Integer count = replicas.get(identity(server));
            long listed = servers.values().stream()
                    .filter(each -> isReplica(each.server(), server, true))
                    .count();
            if (count != null && count > listed) {
                warnings.add(address + " has " + count + (count == 1 ? " replica" : " replicas") + ", but only "
                        + listed + " were found: name one of the others with --server");
            } else if (count != null && count == 0 && server.replicas() < 0 && server.isWritable()) {
                warnings.add(address + " does not show its replicas: name one of each branch with --server");
            }
        });
        return new Result(
                servers,
                notProbed.stream()
                        .sorted(Comparator.comparing(HostPort::toString))
                        .toList(),
                warnings);
    }
}
