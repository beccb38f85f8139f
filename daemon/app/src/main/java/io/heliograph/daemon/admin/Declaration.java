package io.heliograph.daemon.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.RoleState;
import io.heliograph.core.masters.Decision;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.Tenure;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All settings of a cluster. Unlike in a {@link SettingsPatch}, a null field has its default. An unmonitored cluster
 * has no fields. The command line and the nodes both validate a declaration here, by the rules of
 * {@code cluster configure}.
 */
@JsonInclude(Include.NON_NULL)
public record Declaration(
        @Nullable List<HostPort> servers, @JsonUnwrapped ClusterOptions options) {

    private static final Declaration UNMONITORED = new Declaration(null, ClusterOptions.NONE);

    /**
     * Returns the form in which equal settings are equal: sorted servers, and no field that has its default.
     *
     * @param settings null for an unmonitored cluster
     */
    public static Declaration of(@Nullable ClusterSettings settings) {
        return settings == null
                ? UNMONITORED
                : new Declaration(settings.servers(), ClusterOptions.withoutDefaults(settings));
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
            return new Decision.Rejected<>(new WriteOutcome.Invalid(
                    InvalidField.subject("servers") + " is missing; only a monitored cluster has settings", "servers"));
        }
        return new SettingsPatch(servers, null, options, true, false, false)
                .applyTo(null, servers.get(0))
                .map(Optional::of);
    }

    /**
     * Returns the declared settings with the servers that the cluster has in the declared ranges, instead of those that
     * are declared there. Discovery and automation change them.
     *
     * @param current null for an unmonitored cluster
     * @throws IllegalArgumentException if too few or too many servers result
     */
    public static ClusterSettings withAdmitted(ClusterSettings declared, @Nullable ClusterSettings current) {
        Placement wanted = declared.placement();
        if (current == null || wanted.admitted().isEmpty()) {
            return declared;
        }
        List<HostPort> servers = Stream.concat(
                        declared.servers().stream()
                                .filter(server -> wanted.rangeOf(server).isEmpty()),
                        current.servers().stream()
                                .filter(server -> wanted.rangeOf(server).isPresent()))
                .toList();
        return ClusterOptions.NONE
                .applyTo(declared, servers)
                .orElseThrow(refusal -> new IllegalArgumentException(refusal.message()));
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
                        RoleState.NONE,
                        declared.maxReplicaLagMillis()),
                new FailoverPolicy(
                        FailoverPolicy.Mode.MANUAL,
                        FailoverPolicy.AckWait.NONE,
                        wanted.acksFrom(),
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
            @Nullable ClusterSettings current, @Nullable ClusterSettings declared, Declarations.Overrides overrides) {
        if (declared == null) {
            return SettingsPatch.stopMonitoring();
        }
        List<HostPort> before = current == null ? List.of() : current.servers();
        return new SettingsPatch(
                declared.servers(),
                before.stream()
                        .filter(server -> !declared.servers().contains(server))
                        .toList(),
                ClusterOptions.of(declared),
                true,
                overrides.acceptsUnboundedLoss(),
                overrides.isForced());
    }
}
