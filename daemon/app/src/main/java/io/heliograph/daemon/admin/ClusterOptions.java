package io.heliograph.daemon.admin;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.AddressRange;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverPolicy.Timing;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.config.Durations;
import io.heliograph.core.masters.Decision;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.ArrayList;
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
 * The settings of a monitored cluster as an operator writes them, without the list of its servers. This is their only
 * list in the API. A null option keeps its value in a {@link SettingsPatch}, and has its default in a
 * {@link Declaration}. A time is a text such as {@code 30s}.
 *
 * @param dataCentres by server; a null value deletes a declaration
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ClusterOptions(
        @Nullable String kind,
        @Nullable Map<HostPort, @Nullable String> dataCentres,
        @Nullable Boolean autoFailover,
        @Nullable Boolean autoRebuild,
        @Nullable Boolean strict,
        @Nullable String acksFrom,
        @Nullable String maxDataLoss,
        @Nullable String failoverDelay,
        @Nullable String stallTimeout,
        @Nullable String cooldown,
        @Nullable List<HostPort> noPromote,
        @Nullable List<HostPort> prefer,
        @Nullable Boolean sameDcOnly,
        @Nullable Boolean publishReplicas,
        @Nullable String maxReplicaLag,
        @Nullable List<String> admit,
        @Nullable List<String> binlogClients) {

    static final ClusterOptions NONE = ofServers(null, null);

    private static final String DEFAULT = "default";

    /** The nodes probe about once a second, and need a few probes to declare a master dead. */
    private static final Duration MIN_DATA_LOSS = Duration.ofSeconds(3);

    /** The nodes keep the master's GTID positions for one minute. */
    private static final Duration MAX_DATA_LOSS = Duration.ofSeconds(50);

    private static final Duration MAX_FAILOVER_DELAY = Duration.ofMinutes(10);
    private static final Duration MAX_COOLDOWN = Duration.ofDays(30);

    private static final long DEFAULT_REPLICA_LAG_MILLIS = 10_000;
    private static final long MIN_REPLICA_LAG_MILLIS = 1_000;
    private static final Duration MAX_REPLICA_LAG = Duration.ofDays(1);
    private static final Pattern DATA_CENTRE = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    private static final Pattern BINLOG_CLIENT =
            Pattern.compile("(?!%@%$)(%|[^\\p{Cntrl}%]{1,128})@(%|[A-Za-z0-9.:_-]{1,255})");

    /** Only the options that describe the servers. */
    static ClusterOptions ofServers(@Nullable String kind, @Nullable Map<HostPort, @Nullable String> dataCentres) {
        return new ClusterOptions(
                kind,
                dataCentres,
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
                null,
                null,
                null,
                null,
                null);
    }

    /** Every option, also those that have their default. */
    static ClusterOptions of(ClusterSettings settings) {
        Map<HostPort, @Nullable String> dataCentres = new HashMap<>();
        settings.servers()
                .forEach(server -> dataCentres.put(
                        server, settings.placement().dataCentres().get(server)));
        FailoverPolicy policy = settings.policy();
        return new ClusterOptions(
                settings.kind().name().toLowerCase(Locale.ROOT),
                dataCentres,
                policy.isAutomatic(),
                policy.isAutoRebuild(),
                policy.isStrict(),
                policy.acksFrom() == null ? DEFAULT : policy.acksFrom().text(),
                Durations.text(Duration.ofMillis(policy.maxDataLossMillis())),
                Durations.shortText(policy.timing().delayMillis()),
                Durations.shortText(policy.timing().stallTimeoutMillis()),
                cooldownText(policy.timing()),
                policy.noPromote(),
                settings.placement().preferred(),
                settings.placement().isSameDcOnly(),
                settings.publishesReplicas(),
                Durations.shortText(
                        settings.publishesReplicas() ? settings.maxReplicaLagMillis() : DEFAULT_REPLICA_LAG_MILLIS),
                settings.placement().admitted().stream()
                        .map(AddressRange::toString)
                        .toList(),
                settings.placement().binlogClients());
    }

    static ClusterOptions withoutDefaults(ClusterSettings settings) {
        ClusterOptions all = of(settings);
        ClusterOptions defaults = of(new ClusterSettings(Monitoring.Kind.MYSQL, settings.servers()));
        return new ClusterOptions(
                unlessEqual(all.kind(), defaults.kind()),
                unlessEqual(Declaration.dataCentresOf(settings), Map.of()),
                unlessEqual(all.autoFailover(), defaults.autoFailover()),
                unlessEqual(all.autoRebuild(), defaults.autoRebuild()),
                unlessEqual(all.strict(), defaults.strict()),
                unlessEqual(all.acksFrom(), defaults.acksFrom()),
                unlessEqual(all.maxDataLoss(), defaults.maxDataLoss()),
                unlessEqual(all.failoverDelay(), defaults.failoverDelay()),
                unlessEqual(all.stallTimeout(), defaults.stallTimeout()),
                unlessEqual(all.cooldown(), defaults.cooldown()),
                unlessEqual(all.noPromote(), defaults.noPromote()),
                unlessEqual(all.prefer(), defaults.prefer()),
                unlessEqual(all.sameDcOnly(), defaults.sameDcOnly()),
                unlessEqual(all.publishReplicas(), defaults.publishReplicas()),
                unlessEqual(all.maxReplicaLag(), defaults.maxReplicaLag()),
                unlessEqual(all.admit(), defaults.admit()),
                unlessEqual(all.binlogClients(), defaults.binlogClients()));
    }

    private static <T> @Nullable T unlessEqual(@Nullable T value, @Nullable T byDefault) {
        return Objects.equals(value, byDefault) ? null : value;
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
            default -> throw new InvalidField("kind", "should be mysql, mariadb or postgresql, not '" + text + "'");
        };
    }

    /**
     * @param current null for an unmonitored cluster
     * @return a refusal if the kind of database has no automatic failover
     * @throws IllegalArgumentException if a value is invalid, or contradicts another one
     */
    Decision<ClusterSettings> applyTo(@Nullable ClusterSettings current, List<HostPort> servers) {
        Monitoring.Kind nextKind = kind == null && current != null ? current.kind() : parseKind(kind);
        FailoverPolicy policy = policy(current == null ? FailoverPolicy.NONE : current.policy(), servers);
        if (policy.isAutomatic() && nextKind != Monitoring.Kind.MYSQL) {
            return Decision.conflict("automatic failover supports only MySQL and MariaDB");
        }
        if (policy.isStrict() && policy.maxDataLossMillis() > 0) {
            throw new InvalidField(
                    "strict",
                    "needs semi-synchronous replication, and cannot be combined with a maximum data loss; add --no-strict or --max-data-loss none");
        }
        if (policy.isAutoRebuild() && !policy.isAutomatic()) {
            throw new InvalidField("autoRebuild", "needs automatic failover; add --auto-failover or --no-auto-rebuild");
        }
        if (policy.isAutoRebuild() && policy.maxDataLossMillis() > 0) {
            throw new InvalidField(
                    "autoRebuild",
                    "cannot be combined with a maximum data loss, because it would erase acknowledged writes; add --no-auto-rebuild or --max-data-loss none");
        }
        Placement placement = placement(current == null ? Placement.NONE : current.placement(), servers, policy);
        return Decision.of(new ClusterSettings(
                nextKind,
                servers,
                policy,
                placement,
                maxReplicaLagMillis(current == null ? 0 : current.maxReplicaLagMillis())));
    }

    /** See {@link Monitoring#maxReplicaLagMillis}. */
    private long maxReplicaLagMillis(long current) {
        Optional<Long> given = millis(
                "maxReplicaLag", maxReplicaLag, DEFAULT_REPLICA_LAG_MILLIS, MIN_REPLICA_LAG_MILLIS, MAX_REPLICA_LAG);
        if (requireNonNullElse(publishReplicas, current > 0)) {
            return given.orElse(current > 0 ? current : DEFAULT_REPLICA_LAG_MILLIS);
        }
        if (given.isPresent() && publishReplicas == null) {
            throw new InvalidField("maxReplicaLag", "applies only to a published list; add --publish-replicas");
        }
        return 0;
    }

    private FailoverPolicy policy(FailoverPolicy current, List<HostPort> servers) {
        FailoverPolicy.Mode mode = Optional.ofNullable(autoFailover)
                .map(isOn -> isOn ? FailoverPolicy.Mode.AUTOMATIC : FailoverPolicy.Mode.MANUAL)
                .orElse(current.mode());
        return new FailoverPolicy(
                mode,
                mode == FailoverPolicy.Mode.AUTOMATIC ? current.ackWait() : FailoverPolicy.AckWait.NONE,
                acksFrom == null ? current.acksFrom() : parseAcksFrom(acksFrom),
                requireNonNullElse(strict, current.isStrict()),
                Optional.ofNullable(maxDataLoss)
                        .map(ClusterOptions::maxDataLossMillis)
                        .orElse(current.maxDataLossMillis()),
                serverList("noPromote", noPromote, current.noPromote(), servers),
                timing(current.timing()),
                // turning automatic failover off, perhaps in an emergency, must not need a second option
                requireNonNullElse(autoRebuild, current.isAutoRebuild() && mode == FailoverPolicy.Mode.AUTOMATIC));
    }

    private static @Nullable AcksFrom parseAcksFrom(String text) {
        return text.equals(DEFAULT)
                ? null
                : Stream.of(AcksFrom.values())
                        .filter(each -> each.text().equals(text))
                        .findFirst()
                        .orElseThrow(() ->
                                new InvalidField("acksFrom", "should be other-data-centre or any, not '" + text + "'"));
    }

    /** A time such as {@code 10m}, or {@code default}. */
    public static String cooldownText(Timing timing) {
        return timing.cooldownMillis() == null ? DEFAULT : Durations.shortText(timing.cooldownMillis());
    }

    private Timing timing(Timing current) {
        long delay = Timing.DEFAULT.delayMillis();
        long stall = Timing.DEFAULT.stallTimeoutMillis();
        return new Timing(
                millis("failoverDelay", failoverDelay, delay, delay, MAX_FAILOVER_DELAY)
                        .orElse(current.delayMillis()),
                millis("stallTimeout", stallTimeout, stall, stall, MAX_FAILOVER_DELAY)
                        .orElse(current.stallTimeoutMillis()),
                DEFAULT.equals(cooldown)
                        ? null
                        : millis("cooldown", cooldown, 0, 0, MAX_COOLDOWN).orElse(current.cooldownMillis()));
    }

    /** The time in a field, which may also be {@code default}; empty if the field is absent. */
    private static Optional<Long> millis(String field, @Nullable String given, long byDefault, long min, Duration max) {
        return Optional.ofNullable(given)
                .map(text -> text.equals(DEFAULT)
                        ? byDefault
                        : Durations.parse(text)
                                .map(Duration::toMillis)
                                .filter(millis -> millis >= min && millis <= max.toMillis())
                                .orElseThrow(() -> new InvalidField(
                                        field,
                                        "should be a time from " + Durations.shortText(min) + " to "
                                                + Durations.shortText(max.toMillis())
                                                + ", such as 30s, or default, not '" + text + "'")));
    }

    private static long maxDataLossMillis(String text) {
        return Durations.parse(text.equals("none") ? "0s" : text)
                .filter(loss ->
                        loss.isZero() || (loss.compareTo(MIN_DATA_LOSS) >= 0 && loss.compareTo(MAX_DATA_LOSS) <= 0))
                .orElseThrow(() -> new InvalidField(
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
            throw new InvalidField(field, "names " + server + ", which is not a monitored server of the cluster");
        }
    }

    private Placement placement(Placement current, List<HostPort> servers, FailoverPolicy policy) {
        Map<HostPort, String> merged = mergeDataCentres(current.dataCentres(), servers);
        List<AddressRange> ranges = admit == null ? current.admitted() : parseRanges(admit);
        for (AddressRange range : ranges) {
            servers.stream().filter(range::contains).forEach(server -> merged.putIfAbsent(server, range.dataCentre()));
        }
        boolean isSameDcOnly = requireNonNullElse(sameDcOnly, current.isSameDcOnly());
        List<String> undeclared = servers.stream()
                .filter(server -> !merged.containsKey(server))
                .map(HostPort::toString)
                .toList();
        if ((isSameDcOnly || policy.acksFrom() == AcksFrom.OTHER_DATA_CENTRE) && !undeclared.isEmpty()) {
            throw new InvalidField(
                    isSameDcOnly ? "sameDcOnly" : "acksFrom",
                    "needs the data centre of every server" + (isSameDcOnly ? "" : " for other-data-centre")
                            + ", but none is declared for " + String.join(", ", undeclared) + "; add "
                            + undeclared.get(0)
                            + "@DC to the servers (--server), where DC is that server's data centre");
        }
        return new Placement(
                merged,
                serverList("prefer", prefer, current.preferred(), servers),
                isSameDcOnly,
                ranges,
                binlogClients == null ? current.binlogClients() : checkClients(binlogClients));
    }

    private static List<AddressRange> parseRanges(List<String> texts) {
        List<AddressRange> ranges = new ArrayList<>();
        for (String text : limited("admit", texts)) {
            AddressRange range;
            try {
                range = AddressRange.parse(text);
            } catch (IllegalArgumentException e) {
                throw new InvalidField("admit", String.valueOf(e.getMessage()));
            }
            if (!isDataCentre(range.dataCentre())) {
                throw new InvalidField("admit", "has no valid data centre in '" + text + "'");
            } else if (ranges.stream().anyMatch(range::overlaps)) {
                throw new InvalidField("admit", "has ranges that overlap, such as " + range);
            }
            ranges.add(range);
        }
        return ranges;
    }

    private static List<String> checkClients(List<String> given) {
        for (String client : given) {
            if (!BINLOG_CLIENT.matcher(client).matches()) {
                throw new InvalidField(
                        "binlogClients", "should be USER@HOST, with % for at most one of them, not '" + client + "'");
            }
        }
        return limited("binlogClients", given);
    }

    private static List<String> limited(String field, List<String> items) {
        if (items.size() > Monitoring.MAX_SERVERS) {
            throw new InvalidField(field, "has more than " + Monitoring.MAX_SERVERS + " items");
        }
        return items.stream().distinct().sorted().toList();
    }

    /** Whether this can be the name of a data centre. */
    public static boolean isDataCentre(String name) {
        return DATA_CENTRE.matcher(name).matches();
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
}
