package io.heliograph.failover.control.diagnose;

import com.google.common.collect.Sets;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.control.step.Effect;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.event.Level;

/**
 * Hands the leadership to a node that can do more of the leader's work: it has a login that the leader lacks, or it
 * reaches more servers. It must also reach every server and node that the leader does, so the leadership cannot go
 * round in a circle.
 */
final class Leadership {

    /** A probe's timeout. A server that has just failed or returned cannot look different to two nodes for longer. */
    private static final long MIN_OVERLAP_MILLIS = 2_000;

    /** Longer than a replica's probe interval and timeout, so that the nodes' last results are comparable. */
    private static final Duration SHOWN_AFTER = Duration.ofSeconds(12);

    /** Between two transfers in one term. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

    private final Context context;
    private final String self;

    /** When each node was last offered the leadership in this term. */
    private final Map<String, Moment> offeredAt = new HashMap<>();

    /** Since when each server has been reached only by other nodes. */
    private final Map<HostPort, Moment> missedSince = new HashMap<>();

    private Map<String, List<HostPort>> shown = Map.of();

    Leadership(Context context, String self) {
        this.context = context;
        this.self = self;
    }

    /** Returns the servers whose probe results the next round must fetch, because they may justify a transfer. */
    Set<HostPort> onRound(List<Report> reports) {
        Report own = reports.stream()
                .filter(each -> each.node().equals(self))
                .findFirst()
                .orElse(null);
        Report.Reach reach = own == null ? null : own.reach();
        if (!context.isLeader()) {
            offeredAt.clear();
            missedSince.clear();
            show(Map.of());
        }
        if (own == null || reach == null || !context.isLeader()) {
            return Set.of();
        }
        // a node that did not take over, as with a disk that hangs, comes last
        List<Report> peers = reports.stream()
                .filter(peer -> !peer.node().equals(self) && peer.kinds().containsAll(own.kinds()))
                .sorted(Comparator.comparing(
                        peer -> offeredAt.get(peer.node()), Comparator.nullsFirst(Comparator.naturalOrder())))
                .toList();
        if (!own.kinds().contains(Monitoring.Kind.MYSQL)
                && !context.state().clusters().toReconcile().isEmpty()) {
            reports.stream()
                    .filter(peer -> peer.kinds().contains(Monitoring.Kind.MYSQL))
                    .findFirst()
                    .ifPresent(peer -> offer(peer, "this node has no login for MySQL (topology.mysql)"));
            return Set.of();
        }
        show(missingRoutes(reach, peers));
        Set<HostPort> unproven = new HashSet<>();
        for (Report peer : peers) {
            Set<HostPort> gain = gain(reach, peer);
            unproven.addAll(gain);
            provenAmong(gain, own, peer).ifPresent(server -> offer(peer, "this node cannot reach " + server));
        }
        return unproven;
    }

    /** The servers that only the peer reaches; empty if it lacks anything that this node has. */
    private static Set<HostPort> gain(Report.Reach own, Report peer) {
        Report.Reach theirs = peer.reach();
        return theirs != null
                        && !peer.isOverloaded()
                        && own.unreached().containsAll(theirs.unreached())
                        && theirs.nodes().containsAll(own.nodes())
                ? Sets.difference(own.unreached(), theirs.unreached())
                : Set.of();
    }

    /** A server whose probes have failed on this node while they succeeded on the peer. */
    private static Optional<HostPort> provenAmong(Set<HostPort> servers, Report own, Report peer) {
        return servers.isEmpty()
                ? Optional.empty()
                : own.clusters().entrySet().stream()
                        .flatMap(cluster -> cluster.getValue().entrySet().stream()
                                .filter(probe -> servers.contains(probe.getKey())
                                        && contradict(
                                                probe.getValue(),
                                                peer.clusters()
                                                        .getOrDefault(cluster.getKey(), Map.of())
                                                        .getOrDefault(probe.getKey(), ProbeResult.NOT_PROBED))))
                        .map(Map.Entry::getKey)
                        .findFirst();
    }

    private static boolean contradict(ProbeResult own, ProbeResult theirs) {
        long overlap =
                Math.min(own.sinceMillis(), theirs.sinceMillis()) - Math.max(own.ageMillis(), theirs.ageMillis());
        return !own.isReachable() && theirs.isReachable() && overlap >= MIN_OVERLAP_MILLIS;
    }

    private void offer(Report peer, String cause) {
        if (offeredAt.values().stream().noneMatch(at -> context.isWithin(RETRY_INTERVAL, at))) {
            offeredAt.put(peer.node(), context.moment());
            context.log(Level.WARN, "Transferring leadership to " + peer.node() + ": " + cause);
            context.emit(new Effect.TransferLeadership(peer.node()));
        }
    }

    /** See {@link Effect.ShowRoutes}. */
    private Map<String, List<HostPort>> missingRoutes(Report.Reach own, List<Report> peers) {
        Map<String, Set<HostPort>> unreached = new HashMap<>(Map.of(self, own.unreached()));
        peers.forEach(peer ->
                Optional.ofNullable(peer.reach()).ifPresent(reach -> unreached.put(peer.node(), reach.unreached())));
        Set<HostPort> dead = new HashSet<>(own.unreached());
        unreached.values().forEach(dead::retainAll);
        Set<HostPort> missed = Sets.difference(own.unreached(), dead);
        missedSince.keySet().retainAll(missed);
        missed.forEach(server -> missedSince.putIfAbsent(server, context.moment()));

        Map<String, List<HostPort>> missing = new TreeMap<>();
        if (missedSince.values().stream().anyMatch(since -> !context.isWithin(SHOWN_AFTER, since))) {
            unreached.forEach((node, servers) -> missing.put(
                    node,
                    Sets.difference(servers, dead).stream()
                            .sorted(Comparator.comparing(HostPort::toString))
                            .toList()));
            missing.values().removeIf(List::isEmpty);
        }
        return missing;
    }

    private void show(Map<String, List<HostPort>> missing) {
        if (!missing.equals(shown)) {
            shown = missing;
            context.emit(new Effect.ShowRoutes(missing));
        }
    }
}
