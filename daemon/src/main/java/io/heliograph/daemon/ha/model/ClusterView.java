package io.heliograph.daemon.ha.model;

import io.heliograph.daemon.ha.model.ProbeResult.State;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers of one cluster, as a majority of the nodes sees them.
 *
 * @param servers by address
 * @param reachedByMajority servers that a majority of the nodes has probed successfully
 * @param aliases other addresses of these servers, as a majority sees it
 */
public record ClusterView(
        Map<HostPort, ProbeResult> servers, Set<HostPort> reachedByMajority, Map<HostPort, HostPort> aliases) {

    /** Decisions ignore older probe results. Replicas of stable clusters are probed every eight seconds. */
    public static final Duration FRESH = Duration.ofSeconds(10);

    /**
     * Merges the reports of several nodes. A server is reachable if any node reaches it, and unreachable only if a
     * majority gets no response.
     *
     * @param monitored all servers of the cluster
     * @param reports one for each node that responded
     * @param freshMillis maximum age of a probe result
     * @param voters number of nodes with a vote
     * @return empty if the reports are not those of a majority
     */
    public static Optional<ClusterView> merge(
            Collection<HostPort> monitored,
            Collection<Map<HostPort, ProbeResult>> reports,
            long freshMillis,
            int voters) {
        if (2 * reports.size() <= voters) {
            return Optional.empty();
        }
        Set<HostPort> addresses = new HashSet<>(monitored);
        reports.forEach(report -> addresses.addAll(report.keySet()));
        ClusterView view = new ClusterView(new HashMap<>(), new HashSet<>(), new HashMap<>());
        for (HostPort server : addresses) {
            List<ProbeResult> all = reports.stream()
                    .flatMap(report -> Stream.ofNullable(report.get(server)))
                    .toList();
            List<ProbeResult> fresh =
                    all.stream().filter(each -> each.ageMillis() <= freshMillis).toList();
            List<ProbeResult> probed = fresh.stream()
                    .filter(each -> each.state() != State.NOT_PROBED)
                    .toList();
            HostPort canonical = canonicalAddress(fresh, voters);
            if (canonical != null) {
                view.aliases.put(server, canonical);
            } else if (monitored.contains(server) || !probed.isEmpty()) {
                ProbeResult merged = probed.stream()
                        .filter(ProbeResult::isReachable)
                        .min(Comparator.comparingLong(ProbeResult::ageMillis))
                        .orElseGet(() -> mergeFailures(probed, voters));
                List<ServerHistory> histories =
                        all.stream().map(ProbeResult::history).toList();
                view.servers.put(
                        server,
                        merged.with(ServerHistory.merge(histories, merged.isReachable() ? merged.history() : null)));
                if (2 * probed.stream().filter(ProbeResult::isReachable).count() > voters) {
                    view.reachedByMajority.add(server);
                }
            }
        }
        return Optional.of(view);
    }

    /** The server of which a majority sees this address as an alias; null for none. */
    private static @Nullable HostPort canonicalAddress(List<ProbeResult> probes, int voters) {
        List<HostPort> votes = probes.stream()
                .filter(ProbeResult::isAlias)
                .map(ProbeResult::source)
                .toList();
        return votes.stream()
                .filter(each -> 2 * Collections.frequency(votes, each) > voters)
                .findFirst()
                .orElse(null);
    }

    private static ProbeResult mergeFailures(List<ProbeResult> probes, int voters) {
        if (probes.isEmpty()) {
            return ProbeResult.NOT_PROBED;
        }
        Optional<ProbeResult> response =
                probes.stream().filter(each -> each.state() == State.FAILED).findFirst();
        State state =
                response.isPresent() ? State.FAILED : 2 * probes.size() > voters ? State.UNREACHABLE : State.NOT_PROBED;
        ProbeResult one = response.orElse(probes.get(0));
        return ProbeResult.without(state, one.note()).withAge(one.ageMillis());
    }

    /** The servers, plus an entry for each alias. */
    public Map<HostPort, ProbeResult> withAliases() {
        Map<HostPort, ProbeResult> all = new HashMap<>(servers);
        aliases.forEach((server, same) -> all.put(server, ProbeResult.alias(same, false)));
        return all;
    }

    public ProbeResult get(@Nullable HostPort server) {
        return server == null ? ProbeResult.NOT_PROBED : servers.getOrDefault(server, ProbeResult.NOT_PROBED);
    }

    /** The top of the running replication chain above a server; in circular replication, the writable member of the ring. */
    public HostPort rootOf(HostPort server) {
        return rootOf(server, null);
    }

    /**
     * @param end a server at which to stop; null for none
     */
    public HostPort rootOf(HostPort server, @Nullable HostPort end) {
        Set<HostPort> path = new LinkedHashSet<>();
        HostPort at = server;
        while (path.add(at)) {
            ProbeResult here = get(at);
            HostPort source = here.source();
            if (at.equals(end) || !here.receiving() || source == null || !servers.containsKey(source)) {
                return at;
            }
            at = source;
        }
        List<HostPort> ring = new ArrayList<>(path);
        return ring.subList(ring.indexOf(at), ring.size()).stream()
                .min(Comparator.comparing((HostPort each) -> !get(each).writable())
                        .thenComparing(HostPort::toString))
                .orElseThrow();
    }

    /** Whether the server and, if it has running replicas, one of them were probed within this time. */
    public boolean isNewerThan(long millis, HostPort server) {
        return get(server).ageMillis() < millis
                && (!hasRunningReplica(server)
                        || servers.values().stream()
                                .anyMatch(each ->
                                        each.receiving() && server.equals(each.source()) && each.ageMillis() < millis));
    }

    /** Whether any replica's receiver thread is connected to this server, even if its applier has stopped. */
    public boolean hasConnectedReplica(HostPort server) {
        return servers.values().stream()
                .anyMatch(each -> each.isReachable() && each.isConnected() && server.equals(each.source()));
    }

    /** Whether any replica is replicating from this server. */
    public boolean hasRunningReplica(HostPort server) {
        return servers.values().stream()
                .anyMatch(each -> each.isReachable() && each.receiving() && server.equals(each.source()));
    }
}
