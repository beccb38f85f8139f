package io.heliograph.failover.model;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The probe results of one node. Nodes exchange it.
 *
 * @param kinds types of database that it has a login for
 * @param differences clusters that it does not see as published
 * @param changed clusters in which a probe result has just changed
 * @param named promotions that hooks have reported to it, by alias. Only a node of format level 1 has any: it leaves
 *     them to the leader, which may be newer during a rolling upgrade
 * @param clusters probe results by alias, for the requested clusters
 * @param deadMasters evidence by alias, for the requested clusters whose master it cannot reach
 * @param hooks those that are configured on it
 * @param node its id
 * @param dataCentre its {@code node.data-centre}
 * @param isOverloaded whether it cannot keep up with its probes
 * @param semiSyncOff by alias, also for clusters that were not requested
 * @param reach null from a node of format level 1
 */
public record Report(
        Set<Monitoring.Kind> kinds,
        Set<String> differences,
        Set<String> changed,
        Map<String, HostPort> named,
        Map<String, Map<HostPort, ProbeResult>> clusters,
        Map<String, MasterEvidence> deadMasters,
        Set<Hook> hooks,
        String node,
        String dataCentre,
        boolean isOverloaded,
        Map<String, SemiSyncOff> semiSyncOff,
        @Nullable Reach reach) {

    /**
     * What a node could work with as the leader.
     *
     * @param unreached the servers of all clusters whose last probe did not succeed
     * @param nodes the voters that responded to its last round
     */
    public record Reach(Set<HostPort> unreached, Set<String> nodes) {}

    /** Adds the time that the request has taken to every age. That of {@link #semiSyncOff} must not be too high. */
    public Report olderBy(long millis) {
        Map<String, Map<HostPort, ProbeResult>> older = new HashMap<>();
        clusters.forEach((alias, servers) -> {
            Map<HostPort, ProbeResult> aged = new HashMap<>(servers);
            aged.replaceAll((server, each) -> each.olderBy(millis));
            older.put(alias, aged);
        });
        Map<String, MasterEvidence> evidence = new HashMap<>(deadMasters);
        evidence.replaceAll((alias, each) -> each.olderBy(millis));
        return new Report(
                kinds,
                differences,
                changed,
                named,
                older,
                evidence,
                hooks,
                node,
                dataCentre,
                isOverloaded,
                semiSyncOff,
                reach);
    }

    /** Leaves out what concerns other clusters, and the lists that schedule the rounds and choose the leader. */
    public Report about(String alias) {
        return new Report(
                kinds,
                Set.of(),
                Set.of(),
                Map.of(),
                only(alias, clusters),
                only(alias, deadMasters),
                hooks,
                node,
                dataCentre,
                isOverloaded,
                only(alias, semiSyncOff),
                null);
    }

    private static <V> Map<String, V> only(String alias, Map<String, V> byAlias) {
        V value = byAlias.get(alias);
        return value == null ? Map.of() : Map.of(alias, value);
    }
}
