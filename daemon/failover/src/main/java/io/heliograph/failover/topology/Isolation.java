package io.heliograph.failover.topology;

import io.heliograph.failover.model.MasterEvidence;
import io.heliograph.failover.model.NodeContact;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.Report;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the majority knows about whether an unreachable master is dead or only isolated.
 *
 * @param hasLocalNode whether a node with a login ran in the master's declared data centre at its last sign of life
 * @param hasNodeVanished whether a node that may be beside the master has vanished together with it
 * @param isRefusing whether the master's port refuses connections, which proves that it accepts no writes
 * @param hasLocalReport whether a node in the master's declared data centre has reported in the last round
 */
public record Isolation(boolean hasLocalNode, boolean hasNodeVanished, boolean isRefusing, boolean hasLocalReport) {

    /**
     * @param evidence of at least one node
     * @param contact the last round that asked about this cluster; null if there is no recent one
     */
    public static Isolation of(
            RegisteredCluster cluster, List<MasterEvidence> evidence, @Nullable NodeContact contact) {
        Set<String> localNodes = evidence.stream()
                .min(Comparator.comparingLong(MasterEvidence::aliveMillis))
                .orElseThrow()
                .localNodes();
        boolean hasLocalNode = dataCentreOfMaster(cluster) != null && !localNodes.isEmpty();
        if (contact == null) {
            return new Isolation(hasLocalNode, false, false, false);
        }
        String dataCentre = dataCentreOfMaster(cluster);
        return new Isolation(
                hasLocalNode,
                !contact.nodes().containsAll(localNodes),
                isRefusing(cluster, contact),
                dataCentre != null && !contact.nodesIn(dataCentre).isEmpty());
    }

    /**
     * Whether the master's port refuses every node, or one beside it: a firewall between two data centres can reject
     * connections, too.
     */
    public static boolean isRefusing(RegisteredCluster cluster, NodeContact contact) {
        List<Report> refused = contact.round().value().stream()
                .filter(report -> isRefusing(cluster, report))
                .toList();
        return refused.size() == contact.voters()
                || refused.stream().anyMatch(report -> report.dataCentre().equals(dataCentreOfMaster(cluster)));
    }

    /**
     * Whether the master has most likely crashed. Weaker than {@link #isRefusing}: the refusal of a majority is enough.
     */
    public static boolean isPortClosed(RegisteredCluster cluster, NodeContact contact) {
        long refused = contact.round().value().stream()
                .filter(report -> isRefusing(cluster, report))
                .count();
        return 2 * refused > contact.voters() || isRefusing(cluster, contact);
    }

    private static boolean isRefusing(RegisteredCluster cluster, Report report) {
        Map<HostPort, ProbeResult> results = report.clusters().getOrDefault(cluster.alias(), Map.of());
        return results.getOrDefault(cluster.master().address(), ProbeResult.NOT_PROBED)
                        .state()
                == ProbeResult.State.REFUSING;
    }

    /** Null if it is not declared. */
    public static @Nullable String dataCentreOfMaster(RegisteredCluster cluster) {
        return cluster.monitoring()
                .orElseThrow()
                .placement()
                .dataCentres()
                .get(cluster.master().address());
    }
}
