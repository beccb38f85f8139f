package io.heliograph.daemon.admin;

import static java.util.Objects.requireNonNullElse;

import io.heliograph.command.ClusterSettings;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverPolicy.Timing;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Placement;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.masters.Decision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings that one request changes. Whatever the request does not name keeps its value, so applying a patch twice
 * has the effect of applying it once.
 *
 * @param dataCentres by server; a null value deletes a declaration
 * @param monitor false stops monitoring
 * @param force whether to override the ignorable blockers of automatic failover
 */
@RequestSchema("configureCluster")
public record SettingsPatch(
        @Nullable String kind,
        @Nullable List<HostPort> addServers,
        @Nullable List<HostPort> removeServers,
        @Nullable Map<HostPort, @Nullable String> dataCentres,
        @Nullable Boolean monitor,
        @Nullable Boolean autoFailover,
        @Nullable Boolean autoRebuild,
        @Nullable Boolean strict,
        @Nullable String maxDataLoss,
        @Nullable String failoverDelay,
        @Nullable String stallTimeout,
        @Nullable String cooldown,
        @Nullable List<HostPort> noPromote,
        @Nullable List<HostPort> prefer,
        @Nullable Boolean sameDcOnly,
        boolean force) {

    /** The nodes probe about once a second, and need a few probes to declare a master dead. */
    private static final Duration MIN_DATA_LOSS = Duration.ofSeconds(3);

    /** The nodes keep the master's GTID positions for one minute. */
    private static final Duration MAX_DATA_LOSS = Duration.ofSeconds(50);

    private static final Duration MAX_FAILOVER_DELAY = Duration.ofMinutes(10);
    private static final Duration MAX_COOLDOWN = Duration.ofDays(30);

    private static final Pattern DATA_CENTRE = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    /** @throws IllegalArgumentException if it stops monitoring, and has other settings */
    public SettingsPatch {
        if (Boolean.FALSE.equals(monitor)
                && Stream.<@Nullable Object>of(
                                kind,
                                addServers,
                                removeServers,
                                dataCentres,
                                autoFailover,
                                autoRebuild,
                                strict,
                                maxDataLoss,
                                failoverDelay,
                                stallTimeout,
                                cooldown,
                                noPromote,
                                prefer,
                                sameDcOnly)
                        .anyMatch(Objects::nonNull)) {
            throw invalid("monitor", "stops monitoring, and cannot be combined with other settings");
        }
    }

    /** The patch that only adds servers. */
    public static SettingsPatch adding(
            List<HostPort> servers,
            @Nullable String kind,
            @Nullable Map<HostPort, @Nullable String> dataCentres,
            boolean force) {
        return ofMonitoring(true, kind, servers, dataCentres, force);
    }

    static SettingsPatch stopMonitoring() {
        return ofMonitoring(false, null, null, null, false);
    }

    private static SettingsPatch ofMonitoring(
            boolean monitor,
            @Nullable String kind,
            @Nullable List<HostPort> addServers,
            @Nullable Map<HostPort, @Nullable String> dataCentres,
            boolean force) {
        return new SettingsPatch(
                kind,
                addServers,
                null,
                dataCentres,
                monitor,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                force);
    }

    boolean stopsMonitoring() {
        return Boolean.FALSE.equals(monitor);
    }

    /**
     * Parses the field {@code kind}, in upper or lower case.
     *
     * @param text null for the default, MySQL
     * @throws IllegalArgumentException for an unknown kind
     */
    public static Monitoring.Kind parseKind(@Nullable String text) {
        return switch (requireNonNullElse(text, "mysql").toLowerCase(Locale.ROOT)) {
            case "mysql", "mariadb" -> Monitoring.Kind.MYSQL;
            case "postgresql" -> Monitoring.Kind.POSTGRESQL;
            default -> throw invalid("kind", "should be mysql, mariadb or postgresql, not '" + text + "'");
        };
    }

    private List<HostPort> added() {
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
            return Decision.invalid(String.valueOf(e.getMessage()));
        }
    }

    private Decision<ClusterSettings> merge(@Nullable ClusterSettings current, HostPort master) {
        if (current == null && added().isEmpty()) {
            return Decision.conflict(
                    "the cluster is not monitored; name its servers, the master included, with --server");
        }
        List<HostPort> servers = servers(current == null ? List.of() : current.servers(), master);
        Monitoring.Kind nextKind = kind == null && current != null ? current.kind() : parseKind(kind);
        FailoverPolicy policy = policy(current == null ? FailoverPolicy.NONE : current.policy(), servers);
        if (policy.isAutomatic() && nextKind != Monitoring.Kind.MYSQL) {
            return Decision.conflict("automatic failover supports only MySQL and MariaDB");
        }
        if (policy.isStrict() && policy.maxDataLossMillis() > 0) {
            return Decision.invalid(
                    "--strict needs semi-synchronous replication, and cannot be combined with a maximum data loss; add --no-strict or --max-data-loss none");
        }
        if (policy.isAutoRebuild() && !policy.isAutomatic()) {
            return Decision.invalid(
                    "--auto-rebuild needs automatic failover; add --auto-failover or --no-auto-rebuild");
        }
        if (policy.isAutoRebuild() && policy.maxDataLossMillis() > 0) {
            return Decision.invalid(
                    "--auto-rebuild cannot be combined with a maximum data loss, because it would erase acknowledged writes; add --no-auto-rebuild or --max-data-loss none");
        }
        Placement placement = placement(current == null ? Placement.NONE : current.placement(), servers);
        return Decision.of(new ClusterSettings(nextKind, servers, policy, placement));
    }

    private List<HostPort> servers(List<HostPort> current, HostPort master) {
        List<HostPort> removed = requireNonNullElse(removeServers, List.of());
        if (removed.contains(master)) {
            throw invalid("removeServers", "names the master, " + master + "; switch over first");
        }
        removed.stream().filter(added()::contains).findFirst().ifPresent(server -> {
            throw invalid("removeServers", "names " + server + ", which is also added");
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

    private FailoverPolicy policy(FailoverPolicy current, List<HostPort> servers) {
        FailoverPolicy.Mode mode = Optional.ofNullable(autoFailover)
                .map(isOn -> isOn ? FailoverPolicy.Mode.AUTOMATIC : FailoverPolicy.Mode.MANUAL)
                .orElse(current.mode());
        return new FailoverPolicy(
                mode,
                mode == FailoverPolicy.Mode.AUTOMATIC ? current.semiSync() : SemiSync.NONE,
                requireNonNullElse(strict, current.isStrict()),
                Optional.ofNullable(maxDataLoss)
                        .map(SettingsPatch::maxDataLossMillis)
                        .orElse(current.maxDataLossMillis()),
                serverList("noPromote", noPromote, current.noPromote(), servers),
                timing(current.timing()),
                // turning automatic failover off, perhaps in an emergency, must not need a second option
                requireNonNullElse(autoRebuild, current.isAutoRebuild() && mode == FailoverPolicy.Mode.AUTOMATIC));
    }

    private Timing timing(Timing current) {
        long delay = Timing.DEFAULT.delayMillis();
        long stall = Timing.DEFAULT.stallTimeoutMillis();
        return new Timing(
                millis("failoverDelay", failoverDelay, delay, delay, MAX_FAILOVER_DELAY)
                        .orElse(current.delayMillis()),
                millis("stallTimeout", stallTimeout, stall, stall, MAX_FAILOVER_DELAY)
                        .orElse(current.stallTimeoutMillis()),
                millis("cooldown", cooldown, Timing.DEFAULT.cooldownMillis(), 0, MAX_COOLDOWN)
                        .orElse(current.cooldownMillis()));
    }

    /** The time in a field, which may also be {@code default}; empty if the field is absent. */
    private static Optional<Long> millis(String field, @Nullable String given, long byDefault, long min, Duration max) {
        return Optional.ofNullable(given)
                .map(text -> text.equals("default")
                        ? byDefault
                        : Durations.parse(text)
                                .map(Duration::toMillis)
                                .filter(millis -> millis >= min && millis <= max.toMillis())
                                .orElseThrow(() -> invalid(
                                        field,
                                        "should be a time from " + Durations.shortText(min) + " to "
                                                + Durations.shortText(max.toMillis())
                                                + ", such as 30s, or default, not '" + text + "'")));
    }

    private static long maxDataLossMillis(String text) {
        return Durations.parse(text.equals("none") ? "0s" : text)
                .filter(loss ->
                        loss.isZero() || (loss.compareTo(MIN_DATA_LOSS) >= 0 && loss.compareTo(MAX_DATA_LOSS) <= 0))
                .orElseThrow(() -> invalid(
                        "maxDataLoss",
                        "should be a time from " + Durations.text(MIN_DATA_LOSS) + " to "
                                + Durations.text(MAX_DATA_LOSS) + ", such as 5s, or none, not '" + text + "'"))
                .toMillis();
    }

    /** The list in the field, or else the current list without the removed servers. */
    private static List<HostPort> serverList(
            String field, @Nullable List<HostPort> given, List<HostPort> current, List<HostPort> servers) {
        if (given != null) {
            given.forEach(server -> checkMonitored(field, server, servers));
        }
        return requireNonNullElse(given, current).stream()
                .filter(servers::contains)
                .toList();
    }

    private static void checkMonitored(String field, HostPort server, List<HostPort> servers) {
        if (!servers.contains(server)) {
            throw invalid(field, "names " + server + ", which is not a monitored server of the cluster");
        }
    }

    private Placement placement(Placement current, List<HostPort> servers) {
        Map<HostPort, String> merged = mergeDataCentres(current.dataCentres(), servers);
        boolean isSameDcOnly = requireNonNullElse(sameDcOnly, current.isSameDcOnly());
        List<String> undeclared = servers.stream()
                .filter(server -> !merged.containsKey(server))
                .map(HostPort::toString)
                .toList();
        if (isSameDcOnly && !undeclared.isEmpty()) {
            throw new IllegalArgumentException(
                    "--same-dc-only needs the data centre of every server, but none is declared for "
                            + String.join(", ", undeclared) + "; add, for example, --server " + undeclared.get(0)
                            + "@dc1");
        }
        return new Placement(merged, serverList("prefer", prefer, current.preferred(), servers), isSameDcOnly);
    }

    /** Merges as RFC 7396 does: null deletes a declaration. */
    private Map<HostPort, String> mergeDataCentres(Map<HostPort, String> current, List<HostPort> servers) {
        Map<HostPort, String> merged = new HashMap<>(current);
        merged.keySet().retainAll(servers);
        if (dataCentres == null) {
            return merged;
        }
        dataCentres.forEach((server, name) -> {
            checkMonitored("dataCentres", server, servers);
            if (name == null) {
                merged.remove(server);
            } else if (DATA_CENTRE.matcher(name).matches()) {
                merged.put(server, name);
            } else {
                throw new IllegalArgumentException("the data centre of " + server
                        + " should be 1 to 63 letters, digits, dots, underscores or hyphens, not \""
                        + name.replaceAll("\\p{Cntrl}", "?") + "\"");
            }
        });
        return merged;
    }

    /** The command line replaces "the field NAME" by the option that the user typed. */
    private static IllegalArgumentException invalid(String field, String problem) {
        return new IllegalArgumentException("the field " + field + " " + problem);
    }
}
