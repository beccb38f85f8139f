package io.heliograph.daemon.topology;

import io.heliograph.command.Placement;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Ranks the candidates of a cluster that are equally up to date: the preferred ones first, then those in the master's data centre.
 *
 * @param preferred servers that the operator prefers, the best first
 * @param sameDc servers that are declared to be in the data centre of the master
 * @param excluded servers that an automatic failover must not promote, each with the reason, worded to follow its address
 */
public record Preference(List<HostPort> preferred, Set<HostPort> sameDc, Map<HostPort, String> excluded) {

    /** Ranks all servers equally. */
    public static final Preference NONE = new Preference(List.of(), Set.of(), Map.of());

    /** Returns the ranking of a monitored cluster, with the maintenance that is in effect now. */
    public static Preference of(RegisteredCluster cluster) {
        HostPort master = cluster.master().address();
        Placement placement = cluster.monitoring().orElseThrow().placement();
        Set<HostPort> sameDc = new HashSet<>();
        Map<HostPort, String> excluded = new HashMap<>();
        for (HostPort server : cluster.monitoring().orElseThrow().servers()) {
            if (placement.isSameDataCentre(master, server)) {
                sameDc.add(server);
            } else if (placement.isSameDcOnly()) {
                excluded.put(server, "is not in the data centre of the master (--same-dc-only)");
            }
            String maintenance = maintenance(cluster, server);
            if (!maintenance.isEmpty()) {
                excluded.put(server, maintenance);
            }
        }
        return new Preference(placement.preferred(), sameDc, excluded);
    }

    /** Returns "is in maintenance until …"; empty if the server is not. */
    static String maintenance(RegisteredCluster cluster, HostPort server) {
        long until = cluster.restrictions().pausedUntil(server);
        return until > System.currentTimeMillis() ? "is in maintenance until " + text(until) : "";
    }

    /** Formats milliseconds since 1970 as RFC 3339, in whole seconds. */
    public static String text(long millis) {
        return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** The lower, the better. */
    public int rank(HostPort server) {
        return preferred.contains(server)
                ? preferred.indexOf(server)
                : sameDc.contains(server) ? preferred.size() : preferred.size() + 1;
    }

    /** Returns the best of these candidates that is not excluded; null if there is none. */
    public @Nullable HostPort best(List<HostPort> candidates) {
        return candidates.stream()
                .filter(server -> !excluded.containsKey(server))
                .min(Comparator.comparingInt(this::rank))
                .orElse(null);
    }

    /** Why a server is chosen before others; empty if nothing distinguishes it. */
    public String reason(HostPort server) {
        return preferred.contains(server)
                ? "preferred"
                : sameDc.contains(server) ? "in the data centre of the master" : "";
    }
}
