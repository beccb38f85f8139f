package io.heliograph.daemon.admin;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings that one request changes. Whatever the request does not name keeps its value, so applying a patch twice
 * has the effect of applying it once.
 *
 * @param monitor false stops monitoring
 * @param acceptUnboundedLoss whether a maximum data loss may be set without a fence hook; not stored
 * @param force whether to override the ignorable blockers of automatic failover
 */
@RequestSchema("configureCluster")
public record SettingsPatch(
        @Nullable List<HostPort> addServers,
        @Nullable List<HostPort> removeServers,
        @JsonUnwrapped ClusterOptions options,
        @Nullable Boolean monitor,
        boolean acceptUnboundedLoss,
        boolean force) {

    /** @throws IllegalArgumentException if it stops monitoring, and has other settings */
    public SettingsPatch {
        if (Boolean.FALSE.equals(monitor)
                && (addServers != null || removeServers != null || !options.equals(ClusterOptions.NONE))) {
            throw new InvalidField("monitor", "stops monitoring, and cannot be combined with other settings");
        }
    }

    /** The patch that only adds servers. */
    public static SettingsPatch adding(
            List<HostPort> servers,
            @Nullable String kind,
            @Nullable Map<HostPort, @Nullable String> dataCentres,
            boolean force) {
        return new SettingsPatch(servers, null, ClusterOptions.ofServers(kind, dataCentres), true, false, force);
    }

    static SettingsPatch stopMonitoring() {
        return new SettingsPatch(null, null, ClusterOptions.NONE, false, false, false);
    }

    boolean stopsMonitoring() {
        return Boolean.FALSE.equals(monitor);
    }

    /** Whether it only adds and removes servers that lie in these ranges, in the data centres of those. */
    public boolean staysWithin(Placement ranges) {
        Map<HostPort, @Nullable String> declared =
                requireNonNullElse(options.dataCentres(), Map.<HostPort, @Nullable String>of());
        return !stopsMonitoring()
                && options.equals(ClusterOptions.ofServers(null, options.dataCentres()))
                && Stream.concat(added().stream(), removed().stream())
                        .allMatch(server -> ranges.rangeOf(server).isPresent())
                && declared.entrySet().stream()
                        .allMatch(each -> added().contains(each.getKey())
                                && ranges.rangeOf(each.getKey())
                                        .orElseThrow()
                                        .dataCentre()
                                        .equals(each.getValue()));
    }

    List<HostPort> removed() {
        return requireNonNullElse(removeServers, List.of());
    }

    public List<HostPort> added() {
        return requireNonNullElse(addServers, List.of());
    }

    /**
     * Returns the new settings of a cluster that is to be monitored. If automatic failover stays on, they keep the
     * semi-sync settings that were verified before.
     *
     * @param current null for an unmonitored cluster
     * @return a refusal if a value is invalid, or if the resulting settings contradict each other
     */
    Decision<ClusterSettings> applyTo(@Nullable ClusterSettings current, HostPort master) {
        try {
            return merge(current, master);
        } catch (IllegalArgumentException e) {
            return new Decision.Rejected<>(
                    new WriteOutcome.Invalid(String.valueOf(e.getMessage()), InvalidField.nameIn(e)));
        }
    }

    private Decision<ClusterSettings> merge(@Nullable ClusterSettings current, HostPort master) {
        if (current == null && added().isEmpty()) {
            return Decision.conflict(
                    "the cluster is not monitored; name its servers, the master included, with --server");
        }
        return options.applyTo(current, servers(current == null ? List.of() : current.servers(), master));
    }

    private List<HostPort> servers(List<HostPort> current, HostPort master) {
        List<HostPort> removed = removed();
        if (removed.contains(master)) {
            throw new InvalidField("removeServers", "names the master, " + master + "; switch over first");
        }
        removed.stream().filter(added()::contains).findFirst().ifPresent(server -> {
            throw new InvalidField("removeServers", "names " + server + ", which is also added");
        });
        // The master is not added implicitly: the role write can publish any host, and the nodes would send it their
        // password.
        if (current.isEmpty() && !added().contains(master)) {
            throw new IllegalArgumentException("the servers do not include the master; add --server " + master);
        }
        return Stream.concat(current.stream(), added().stream())
                .filter(server -> !removed.contains(server))
                .distinct()
                .toList();
    }
}
