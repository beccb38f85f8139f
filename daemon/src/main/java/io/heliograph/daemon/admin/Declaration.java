package io.heliograph.daemon.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.command.RoleState;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.masters.Decision;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * All settings of a cluster. Unlike in a {@link SettingsPatch}, a null field has its default. An unmonitored cluster
 * has no fields. The command line and the nodes both validate a declaration here, by the rules of
 * {@code cluster configure}.
 */
@JsonInclude(Include.NON_NULL)
public record Declaration(
        @Nullable String kind,
        @Nullable List<HostPort> servers,
        @Nullable Map<HostPort, @Nullable String> dataCentres,
        @Nullable Boolean autoFailover,
        @Nullable Boolean autoRebuild,
        @Nullable Boolean strict,
        @Nullable String maxDataLoss,
        @Nullable String failoverDelay,
        @Nullable String stallTimeout,
        @Nullable String cooldown,
        @Nullable List<HostPort> noPromote,
        @Nullable List<HostPort> prefer,
        @Nullable Boolean sameDcOnly) {

    private static final Declaration UNMONITORED =
            new Declaration(null, null, null, null, null, null, null, null, null, null, null, null, null);

    /**
     * Returns the form in which equal settings are equal: sorted servers, and no field that has its default.
     *
     * @param settings null for an unmonitored cluster
     */
    public static Declaration of(@Nullable ClusterSettings settings) {
        if (settings == null) {
            return UNMONITORED;
        }
        SettingsPatch all = patch(null, settings, false);
        SettingsPatch defaults = patch(null, new ClusterSettings(Monitoring.Kind.MYSQL, settings.servers()), false);
        return new Declaration(
                unlessEqual(all.kind(), defaults.kind()),
                settings.servers(),
                unlessEqual(dataCentresOf(settings), Map.of()),
                unlessEqual(all.autoFailover(), defaults.autoFailover()),
                unlessEqual(all.autoRebuild(), defaults.autoRebuild()),
                unlessEqual(all.strict(), defaults.strict()),
                unlessEqual(all.maxDataLoss(), defaults.maxDataLoss()),
                unlessEqual(all.failoverDelay(), defaults.failoverDelay()),
                unlessEqual(all.stallTimeout(), defaults.stallTimeout()),
                unlessEqual(all.cooldown(), defaults.cooldown()),
                unlessEqual(all.noPromote(), defaults.noPromote()),
                unlessEqual(all.prefer(), defaults.prefer()),
                unlessEqual(all.sameDcOnly(), defaults.sameDcOnly()));
    }

    private static <T> @Nullable T unlessEqual(@Nullable T value, @Nullable T byDefault) {
        return Objects.equals(value, byDefault) ? null : value;
    }

    /** Returns the declared data centres, in the order of the servers. */
    public static Map<HostPort, String> dataCentresOf(ClusterSettings settings) {
        Map<HostPort, String> ordered = new LinkedHashMap<>();
        for (HostPort server : settings.servers()) {
            ordered.computeIfAbsent(server, settings.placement().dataCentres()::get);
        }
        return ordered;
    }

    /** Returns the declared settings, which are empty for an unmonitored cluster, or the first invalid field. */
    public Decision<Optional<ClusterSettings>> settings() {
        if (equals(UNMONITORED)) {
            return Decision.of(Optional.empty());
        } else if (servers == null || servers.isEmpty()) {
            return Decision.invalid("the field servers is missing; only a monitored cluster has settings");
        }
        return new SettingsPatch(
                        kind,
                        servers,
                        null,
                        dataCentres,
                        true,
                        autoFailover,
                        autoRebuild,
                        strict,
                        maxDataLoss,
                        failoverDelay,
                        stallTimeout,
                        cooldown,
                        noPromote,
                        prefer,
                        sameDcOnly,
                        false)
                .applyTo(null, servers.get(0))
                .map(Optional::of);
    }

    /**
     * The cluster as it would be registered, before its automatic failover is enabled. For checks only: it has no keys
     * and no revision.
     */
    static RegisteredCluster cluster(String alias, HostPort master, ClusterSettings declared) {
        FailoverPolicy wanted = declared.policy();
        return new RegisteredCluster(
                alias,
                master,
                "",
                new Master(master, "", ""),
                Revision.NONE,
                0,
                new Monitoring(
                        declared.kind(),
                        declared.servers(),
                        declared.placement(),
                        List.of(),
                        List.of(),
                        RoleState.NONE),
                new FailoverPolicy(
                        FailoverPolicy.Mode.MANUAL,
                        SemiSync.NONE,
                        wanted.isStrict(),
                        wanted.maxDataLossMillis(),
                        wanted.noPromote(),
                        wanted.timing(),
                        false),
                null,
                FailoverRestrictions.NONE,
                false,
                Tenure.NONE);
    }

    /**
     * Returns the patch that changes the current settings to the declared ones.
     *
     * @param current null for an unmonitored cluster
     * @param declared null stops monitoring
     */
    static SettingsPatch patch(
            @Nullable ClusterSettings current, @Nullable ClusterSettings declared, boolean isForced) {
        if (declared == null) {
            return SettingsPatch.stopMonitoring();
        }
        Map<HostPort, @Nullable String> dataCentres = new HashMap<>();
        declared.servers()
                .forEach(server -> dataCentres.put(
                        server, declared.placement().dataCentres().get(server)));
        List<HostPort> before = current == null ? List.of() : current.servers();
        FailoverPolicy policy = declared.policy();
        return new SettingsPatch(
                declared.kind().name().toLowerCase(Locale.ROOT),
                declared.servers(),
                before.stream()
                        .filter(server -> !declared.servers().contains(server))
                        .toList(),
                dataCentres,
                true,
                policy.isAutomatic(),
                policy.isAutoRebuild(),
                policy.isStrict(),
                Durations.text(Duration.ofMillis(policy.maxDataLossMillis())),
                Durations.shortText(policy.timing().delayMillis()),
                Durations.shortText(policy.timing().stallTimeoutMillis()),
                Durations.shortText(policy.timing().cooldownMillis()),
                policy.noPromote(),
                declared.placement().preferred(),
                declared.placement().isSameDcOnly(),
                isForced);
    }
}
