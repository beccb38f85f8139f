package io.heliograph.failover.status;

import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.Moment;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Sample;
import io.heliograph.failover.topology.Replicas;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the servers of one cluster that are changing. Their probes show intermediate states, and differ in
 * age, so {@link Conditions} does not take them for faults. No decision depends on this class.
 *
 * <p>A transition begins when the Raft log announces a change. For all servers, that is the publication of a reparent's
 * master. For one replica, it is the restart of its receiver. The transition ends when the log shows that the change is
 * complete, every node has probed the server since, and its receiver has connected. It ends earlier if the server
 * fails, or after {@link #MAX_DURATION}. A completed change outlasts that limit while the server's newest probe
 * predates the completion.
 *
 * <p>The log cannot announce a crash of the master. So a replica that has lost its connection is in transition, too,
 * until a later probe shows whether the master is still alive.
 */
public final class Transitions {

    private static final Duration MAX_DURATION = Duration.ofSeconds(10);

    /** A probe is dated by its start, but reaches a distant server up to this much later. */
    private static final Duration MAX_PROBE_DELAY = Duration.ofMillis(250);

    /** @param completed null while the log lists the change as pending */
    private record Change(Moment announced, @Nullable Moment completed) {}

    private final Map<HostPort, Change> changes = new HashMap<>();

    /** Call whenever the log has changed the cluster. */
    public void update(RegisteredCluster before, RegisteredCluster after, Moment now) {
        changes.keySet().retainAll(after.servers());
        for (HostPort server : after.servers()) {
            if (isPending(after, server) && !isPending(before, server)) {
                changes.put(server, new Change(now, null));
            } else if (isPending(before, server) && !isPending(after, server)) {
                changes.computeIfPresent(server, (unused, change) -> new Change(change.announced(), now));
            }
        }
    }

    /** A demotion does not count, because the cluster is not diagnosed during it. */
    private static boolean isPending(RegisteredCluster cluster, HostPort server) {
        return !cluster.isDemoting()
                && (cluster.isReparenting() || cluster.roles().of(server).startsReceiver());
    }

    /**
     * Adds to a diagnosis what the ages of its probes show.
     *
     * @param round the merged reports
     * @param reports the probe results of each node
     */
    public Diagnosis addTo(Diagnosis diagnosis, Sample<ClusterView> round, List<Map<HostPort, ProbeResult>> reports) {
        HostPort master = Objects.requireNonNull(diagnosis.master());
        boolean isMasterCutOffFromNode = probesOf(master, reports)
                .anyMatch(probe ->
                        probe.isDown() && hasRespondedSince(round.value().get(master), probe));
        return new Diagnosis(
                diagnosis.detection(),
                master,
                diagnosis.ofMaster(),
                diagnosis.ofReplicas(),
                Set.copyOf(servers(master, round, reports)),
                isMasterCutOffFromNode,
                diagnosis.isReadOnlyMasterLossless());
    }

    /**
     * Returns the servers that are in transition. The master is among them only because of a reparent, and then for as
     * long as any other server of that reparent.
     */
    private Set<HostPort> servers(
            HostPort master, Sample<ClusterView> round, List<Map<HostPort, ProbeResult>> reports) {
        changes.entrySet().removeIf(each -> hasExpired(each.getKey(), each.getValue(), round));
        Set<HostPort> changing = new HashSet<>();
        changes.forEach((server, change) -> {
            ProbeResult probe = round.value().get(server);
            Moment completed = change.completed();
            boolean isUnfinished = completed == null
                    || isConnecting(probe)
                    || hasOlderProbe(reports, server, round.sent().since(completed));
            if (isUnfinished && !hasFailed(probe, master)) {
                changing.add(server);
            }
        });
        if (changing.isEmpty()) {
            changes.values().removeIf(change -> change.completed() != null);
        } else if (changes.containsKey(master)) {
            changing.add(master);
        }
        ClusterView view = round.value();
        view.reachable().stream()
                .filter(server -> !server.equals(master) && isConnecting(view.get(server)))
                .filter(server -> view.isReachable(master) && !hasRespondedSince(view.get(master), view.get(server)))
                .forEach(changing::add);
        return changing;
    }

    private static boolean hasExpired(HostPort server, Change change, Sample<ClusterView> round) {
        Moment completed = change.completed();
        return round.received().isAfter(change.announced().plus(MAX_DURATION))
                && (completed == null
                        || !isOlderResponse(
                                round.value().get(server), round.sent().since(completed)));
    }

    /** Whether the master has responded to a probe that began after the other result last changed. */
    private static boolean hasRespondedSince(ProbeResult master, ProbeResult changed) {
        return master.isReachable() && master.ageMillis() + MAX_PROBE_DELAY.toMillis() <= changed.sinceMillis();
    }

    /** Includes MariaDB's state "Preparing", which lasts for several round trips after the login. */
    private static boolean isConnecting(ProbeResult replica) {
        return Replicas.isReceiverStarted(replica) && !replica.receiving();
    }

    private static boolean hasOlderProbe(List<Map<HostPort, ProbeResult>> reports, HostPort server, Duration age) {
        return probesOf(server, reports).anyMatch(probe -> isOlderResponse(probe, age));
    }

    private static boolean isOlderResponse(ProbeResult probe, Duration age) {
        return probe.isReachable() && probe.ageMillis() > age.toMillis();
    }

    private static Stream<ProbeResult> probesOf(HostPort server, List<Map<HostPort, ProbeResult>> reports) {
        return reports.stream().flatMap(report -> Stream.ofNullable(report.get(server)));
    }

    /**
     * An error of the connection to an earlier master does not count, because repointing ends it. MySQL shows it beside
     * the new source until the receiver starts.
     */
    private static boolean hasFailed(ProbeResult probe, HostPort master) {
        return probe.isDown()
                || (master.equals(probe.source())
                        && probe.server().sources().stream()
                                .anyMatch(source -> !source.error().isEmpty() && !source.hasOutdatedError()));
    }
}
