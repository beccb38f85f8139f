package io.heliograph.failover.model;

import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ProbeResult.State;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of every server of one cluster at one time: the input of all rules. A server about which there is no
 * evidence is {@link State#NOT_PROBED}; no state is implied by a missing entry.
 *
 * @param basis whose evidence it is
 * @param servers by address, the monitored ones first and in the cluster's order; without the {@code secondAddresses}
 * @param reachedByMajority servers that a majority of the nodes has probed successfully; empty unless the basis is
 *     {@link Basis#MAJORITY}
 * @param secondAddresses the addresses that lead to another of the servers, each with that server
 * @param withheld what the servers in the states {@link State#OTHER_IDENTITY} and {@link State#OUT_OF_SERVICE} have
 *     really responded
 */
public record ClusterView(
        Basis basis,
        Map<HostPort, ProbeResult> servers,
        Set<HostPort> reachedByMajority,
        Map<HostPort, HostPort> secondAddresses,
        Map<HostPort, ProbeResult> withheld) {

    /** Where the results come from. */
    public enum Basis {
        /** This node's periodic probes. They can be seconds old, and differ in age. */
        OWN_PROBES,
        /**
         * The periodic probes of a majority of the nodes. Only this node's own have variables and relay log file
         * positions.
         */
        MAJORITY,
        /** Direct reads, each on the connection that holds the server's lock. Only these justify a statement. */
        LOCKED_READS,
        /** Direct reads for one request, without a lock. */
        PREFLIGHT
    }

    /** Decisions ignore older probe results. Replicas of stable clusters are probed every eight seconds. */
    public static final Duration FRESH = Duration.ofSeconds(10);

    /**
     * The view of a single node.
     *
     * @param monitored all servers of the cluster; one without a result is {@link State#NOT_PROBED}
     * @param results may include those of {@link ProbeResult#secondAddress}
     */
    public static ClusterView of(Basis basis, Collection<HostPort> monitored, Map<HostPort, ProbeResult> results) {
        ClusterView view = new ClusterView(basis, new LinkedHashMap<>(), Set.of(), new HashMap<>(), Map.of());
        monitored.forEach(server -> view.servers.put(server, ProbeResult.NOT_PROBED));
        results.forEach((server, result) -> {
            if (result.isSecondAddress()) {
                view.servers.remove(server);
                view.secondAddresses.put(server, Objects.requireNonNull(result.source()));
            } else {
                view.servers.put(server, result);
            }
        });
        return view;
    }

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
        Set<HostPort> addresses = new LinkedHashSet<>(monitored);
        reports.forEach(report -> addresses.addAll(report.keySet()));
        ClusterView view =
                new ClusterView(Basis.MAJORITY, new LinkedHashMap<>(), new HashSet<>(), new HashMap<>(), Map.of());
        for (HostPort server : addresses) {
            List<ServerHistory> histories = new ArrayList<>(reports.size());
            List<ProbeResult> fresh = new ArrayList<>(reports.size());
            List<ProbeResult> awareOfStall = new ArrayList<>();
            for (Map<HostPort, ProbeResult> report : reports) {
                ProbeResult probe = report.get(server);
                if (probe != null) {
                    histories.add(probe.history());
                    if (probe.ageMillis() <= freshMillis) {
                        fresh.add(probe);
                        if (knowsOfStall(report, probe.source(), reports, freshMillis)) {
                            awareOfStall.add(probe);
                        }
                    }
                }
            }
            List<ProbeResult> probed = new ArrayList<>(fresh);
            probed.removeIf(each -> each.state() == State.NOT_PROBED);
            HostPort canonical = canonicalAddress(fresh, voters);
            if (canonical != null) {
                view.secondAddresses.put(server, canonical);
            } else if (monitored.contains(server) || !probed.isEmpty()) {
                ProbeResult merged = newestResponse(awareOfStall)
                        .or(() -> newestResponse(probed))
                        .map(newest -> withBlockedWrites(newest, probed))
                        .orElseGet(() -> mergeFailures(probed, voters));
                view.servers.put(
                        server,
                        merged.withHistory(
                                ServerHistory.merge(histories, merged.isReachable() ? merged.history() : null)));
                if (2 * probed.stream().filter(ProbeResult::isReachable).count() > voters) {
                    view.reachedByMajority.add(server);
                }
            }
        }
        return Optional.of(view);
    }

    /**
     * Whether a node has seen the disk of a source stall, and none has found it working since. A node without a route
     * to that source takes the heartbeats that its replicas still get for signs of life.
     */
    private static boolean knowsOfStall(
            Map<HostPort, ProbeResult> report,
            @Nullable HostPort source,
            Collection<Map<HostPort, ProbeResult>> reports,
            long freshMillis) {
        return source != null
                && report.getOrDefault(source, ProbeResult.NOT_PROBED).isDownWithStalledDisk()
                && reports.stream()
                        .map(each -> each.getOrDefault(source, ProbeResult.NOT_PROBED))
                        .noneMatch(each -> each.isReachable() && each.ageMillis() <= freshMillis);
    }

    private static Optional<ProbeResult> newestResponse(List<ProbeResult> probes) {
        return probes.stream().filter(ProbeResult::isReachable).min(Comparator.comparingLong(ProbeResult::ageMillis));
    }

    /** A node needs several probes to find blocked writes, so the newest probe may lack what another node has found. */
    private static ProbeResult withBlockedWrites(ProbeResult newest, List<ProbeResult> probes) {
        return probes.stream()
                .map(ProbeResult::server)
                .filter(status -> newest.writable() && status.isSameRun(newest.server()))
                .flatMap(status -> Stream.ofNullable(status.blockedWrites()))
                .max(Comparator.comparingInt(ServerStatus.BlockedWrites::seconds))
                .map(blocked -> newest.withStatus(newest.server().with(blocked)))
                .orElse(newest);
    }

    /** The server of which a majority sees this address as a second address; null for none. */
    private static @Nullable HostPort canonicalAddress(List<ProbeResult> probes, int voters) {
        Map<HostPort, Integer> votes = new HashMap<>();
        for (ProbeResult probe : probes) {
            if (probe.isSecondAddress() && 2 * votes.merge(probe.source(), 1, Integer::sum) > voters) {
                return probe.source();
            }
        }
        return null;
    }

    private static ProbeResult mergeFailures(List<ProbeResult> probes, int voters) {
        if (probes.isEmpty()) {
            return ProbeResult.NOT_PROBED;
        }
        Optional<ProbeResult> response =
                probes.stream().filter(each -> each.state() == State.FAILED).findFirst();
        State down =
                probes.stream().allMatch(each -> each.state() == State.REFUSING) ? State.REFUSING : State.UNREACHABLE;
        State state = response.isPresent() ? State.FAILED : 2 * probes.size() > voters ? down : State.NOT_PROBED;
        ProbeResult one = response.or(() -> probes.stream()
                        .filter(ProbeResult::isDownWithStalledDisk)
                        .findFirst())
                .orElse(probes.get(0));
        return ProbeResult.without(state, one.note())
                .withStatus(ServerStatus.UNKNOWN.with(one.server().blockedWrites()))
                .withAge(one.ageMillis());
    }

    /** Returns a copy in which each server has the result of {@code change}. */
    public ClusterView map(BiFunction<HostPort, ProbeResult, ProbeResult> change) {
        Map<HostPort, ProbeResult> changed = new LinkedHashMap<>(servers);
        changed.replaceAll(change);
        return new ClusterView(basis, changed, reachedByMajority, secondAddresses, withheld);
    }

    /** Returns a copy in which a server has only this state, and only {@link #actual} has its response. */
    public ClusterView withholding(HostPort server, State state, String note) {
        Map<HostPort, ProbeResult> shown = new LinkedHashMap<>(servers);
        shown.put(server, ProbeResult.without(state, note));
        Map<HostPort, ProbeResult> responses = new HashMap<>(withheld);
        responses.put(server, actual(server));
        Map<HostPort, HostPort> otherAddresses = new HashMap<>(secondAddresses);
        otherAddresses.remove(server);
        return new ClusterView(basis, shown, reachedByMajority, otherAddresses, responses);
    }

    /** As {@link #get}, even for a server whose response is withheld. */
    public ProbeResult actual(HostPort server) {
        return withheld.getOrDefault(server, get(server));
    }

    /** Returns a copy that also knows these secondAddresses, each with the server that it leads to. */
    public ClusterView withSecondAddresses(Map<HostPort, HostPort> more) {
        ClusterView view = new ClusterView(
                basis, new LinkedHashMap<>(servers), reachedByMajority, new HashMap<>(secondAddresses), withheld);
        view.servers.keySet().removeAll(more.keySet());
        view.secondAddresses.putAll(more);
        return view;
    }

    /** {@link ProbeResult#NOT_PROBED} for null, a second address, and a server outside the cluster. */
    public ProbeResult get(@Nullable HostPort server) {
        return server == null ? ProbeResult.NOT_PROBED : servers.getOrDefault(server, ProbeResult.NOT_PROBED);
    }

    public Stream<ProbeResult> results() {
        return servers.values().stream();
    }

    /** The servers whose status is known, in the cluster's order. */
    public List<HostPort> reachable() {
        return servers.keySet().stream().filter(this::isReachable).toList();
    }

    public boolean isReachable(@Nullable HostPort server) {
        return get(server).isReachable();
    }

    /**
     * Whether a server counts as down. In a probe, an error is a sign of life. A locked read is made only to act on
     * what the probes have shown, so that there any failure counts.
     */
    public boolean isDown(HostPort server) {
        return basis == Basis.LOCKED_READS ? !isReachable(server) : get(server).isDown();
    }

    public boolean isSecondAddress(HostPort address) {
        return secondAddresses.containsKey(address);
    }

    /**
     * The top of the running replication chain above a server; in circular replication, the writable server of the
     * ring.
     */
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

    /** Whether any replica {@link ProbeResult#hearsSource hears} this server, even if its applier has stopped. */
    public boolean isHeardByReplica(HostPort server) {
        return servers.values().stream()
                .anyMatch(each -> each.isReachable() && each.hearsSource() && server.equals(each.source()));
    }

    /** Whether any replica is replicating from this server. */
    public boolean hasRunningReplica(HostPort server) {
        return servers.values().stream()
                .anyMatch(each -> each.isReachable() && each.receiving() && server.equals(each.source()));
    }
}
