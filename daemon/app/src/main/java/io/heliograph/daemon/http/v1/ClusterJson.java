package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.AddressRange;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.ServerState;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.core.config.Durations;
import io.heliograph.daemon.admin.ClusterOptions;
import io.heliograph.daemon.admin.Declaration;
import io.heliograph.daemon.health.ClusterReport;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.explain.LossSummary;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Entry;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Renders a cluster from this node's state. */
public record ClusterJson(LocalNode node, LiveController controller, HealthCollector collector) {

    @ResponseSchema("Cluster")
    record Cluster(
            String alias,
            @JsonInclude(Include.NON_EMPTY) List<String> formerKeys,
            HostPort name,
            HostPort master,
            @Nullable LossSummary loss,
            long revision,
            @JsonInclude(Include.NON_NULL) @Nullable Long generation,
            boolean withdrawn,
            boolean blank,
            @JsonInclude(Include.NON_NULL) @Nullable Severity severity,
            List<ProblemJson> problems,
            @JsonUnwrapped @Nullable Monitored monitored,
            @JsonUnwrapped LocalNode.Age age,
            List<Entry> entries,
            Map<String, Map<String, Boolean>> delivered,
            @JsonInclude(Include.NON_NULL) @Nullable OperationJson lastOperation) {}

    /** What only a monitored cluster has. The first three fields describe its worst condition. */
    record Monitored(
            String condition,
            Instant since,
            String message,
            List<ConditionJson> conditions,
            @Nullable HostPort proposal,
            @Nullable ReadinessJson readiness,
            MonitoringJson monitoring,
            List<RebuildJson> rebuilds) {}

    record ConditionJson(String name, @Nullable HostPort server, Severity severity, Instant since, String message) {

        static ConditionJson of(ActiveCondition active) {
            return new ConditionJson(
                    active.kind().text(), active.server(), active.severity(), active.since(), active.message());
        }
    }

    record MonitoringJson(
            Monitoring.Kind kind,
            List<HostPort> servers,
            Map<HostPort, String> dataCentres,
            boolean autoFailover,
            boolean autoRebuild,
            boolean strict,
            @Nullable String acksFrom,
            @Nullable String maxDataLoss,
            String failoverDelay,
            String stallTimeout,
            String cooldown,
            List<HostPort> noPromote,
            List<HostPort> prefer,
            boolean sameDcOnly,
            boolean publishReplicas,
            @Nullable String maxReplicaLag,
            @JsonInclude(Include.NON_EMPTY) List<String> admit,
            @JsonInclude(Include.NON_EMPTY) List<String> binlogClients,
            @JsonProperty("protected") @Nullable Boolean isProtected,
            List<HostPort> semiSyncSet,
            List<HostPort> rejoining,
            @Nullable Instant cooldownUntil,
            @Nullable Instant pausedUntil,
            @Nullable Instant ownPausedUntil,
            List<Maintenance> maintenance) {}

    record Maintenance(HostPort server, Instant until, String reason) {}

    @ResponseSchema(value = "Written", isPart = true)
    record AfterWrite(Cluster cluster) {}

    Cluster of(RegisteredCluster cluster, @Nullable OperationJson lastOperation) {
        return of(cluster, lastOperation, false, node.age());
    }

    /** As an item of a list, all of whose items have the same age. */
    Cluster listed(RegisteredCluster cluster, LocalNode.Age age) {
        return of(cluster, null, false, age);
    }

    private Cluster of(
            RegisteredCluster cluster,
            @Nullable OperationJson lastOperation,
            boolean assessesAgain,
            LocalNode.Age age) {
        ClusterReport report = collector.report(cluster);
        ClusterStatus status = Objects.requireNonNullElse(report.status(), ClusterStatus.INITIAL);
        Monitored monitored = cluster.monitoring().isEmpty()
                ? null
                : monitored(
                        cluster,
                        status,
                        assessesAgain ? assess(cluster) : ReadinessJson.of(cluster, status.readiness()));
        return new Cluster(
                cluster.alias(),
                node.state().clusters().formerAliases().headsOf(cluster.alias()),
                cluster.name(),
                cluster.master().address(),
                LossSummary.ofLast(cluster, node.state().history()),
                cluster.revision().value(),
                cluster.generation() == 0 ? null : cluster.generation(),
                cluster.isWithdrawn(),
                node.state().isBlank(cluster),
                monitored != null || report.severity() != Severity.OK ? report.severity() : null,
                ProblemJson.listOf(report),
                monitored,
                age,
                node.state()
                        .desired()
                        .get(cluster.head())
                        .map(WriteSet::entries)
                        .orElse(List.of()),
                Map.of(node.id(), node.delivery().delivered(Map.of(cluster.head(), cluster.revision()))),
                lastOperation);
    }

    Monitored monitored(RegisteredCluster cluster, ClusterStatus status, @Nullable ReadinessJson readiness) {
        return new Monitored(
                status.condition().text(),
                status.worst().since(),
                status.message(),
                status.conditions().stream().map(ConditionJson::of).toList(),
                status.proposal(),
                readiness,
                monitoring(cluster),
                cluster.servers().stream()
                        .flatMap(server -> Stream.ofNullable(RebuildJson.lastOf(cluster, server)))
                        .toList());
    }

    private MonitoringJson monitoring(RegisteredCluster cluster) {
        ClusterSettings settings = cluster.settings().orElseThrow();
        FailoverPolicy policy = settings.policy();
        List<Maintenance> maintenance = new ArrayList<>();
        for (FailoverRestrictions.Pause pause : cluster.restrictions().pauses()) {
            Instant until = deadline(pause.until());
            if (pause.server() != null && until != null) {
                maintenance.add(new Maintenance(pause.server(), until, pause.reason()));
            }
        }
        return new MonitoringJson(
                settings.kind(),
                settings.servers(),
                Declaration.dataCentresOf(settings),
                policy.isAutomatic(),
                policy.isAutoRebuild(),
                policy.isStrict(),
                policy.acksFrom() == null ? null : policy.acksFrom().text(),
                policy.maxDataLossMillis() == 0 ? null : Durations.text(Duration.ofMillis(policy.maxDataLossMillis())),
                Durations.shortText(policy.timing().delayMillis()),
                Durations.shortText(policy.timing().stallTimeoutMillis()),
                ClusterOptions.cooldownText(policy.timing()),
                policy.noPromote(),
                settings.placement().preferred(),
                settings.placement().isSameDcOnly(),
                settings.publishesReplicas(),
                settings.publishesReplicas() ? Durations.shortText(settings.maxReplicaLagMillis()) : null,
                settings.placement().admitted().stream()
                        .map(AddressRange::toString)
                        .toList(),
                settings.placement().binlogClients(),
                policy.isLossless() ? cluster.roles().isProtected() : null,
                cluster.roles().semiSyncSet(),
                cluster.roles().all(ServerState::mustRejoin),
                deadline(cluster.restrictions().cooldownUntil()),
                deadline(node.state().pausedUntil(cluster)),
                deadline(cluster.restrictions().pausedUntil(null)),
                maintenance);
    }

    /** Assesses the cluster now, because its status may not reflect a write yet. */
    @Nullable
    ReadinessJson assess(RegisteredCluster cluster) {
        return ReadinessJson.of(cluster, controller.assess(cluster.alias()).orElse(null));
    }

    /** Adds the field {@code cluster}, the state after the write, to the response of a successful write. */
    ApiResponse withCluster(ApiResponse written, String alias) {
        return node.state()
                .clusters()
                .get(alias)
                .map(cluster -> written.withFields(new AfterWrite(of(cluster, null, true, node.age()))))
                .orElse(written);
    }

    /** Converts milliseconds since 1970 to a time in whole seconds; null if that time has passed. */
    static @Nullable Instant deadline(long millis) {
        return millis > System.currentTimeMillis() ? Instant.ofEpochSecond(millis / 1000) : null;
    }
}
