package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Placement;
import io.heliograph.command.Rebuild;
import io.heliograph.command.Reparent;
import io.heliograph.command.ServerState;
import io.heliograph.command.Step;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.ha.model.ActiveCondition;
import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.daemon.ha.model.ClusterStatus;
import io.heliograph.daemon.ha.model.Condition;
import io.heliograph.daemon.ha.model.Readiness;
import io.heliograph.daemon.ha.runtime.LiveController;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Renders a cluster from this node's state: the schemas {@code Cluster} and {@code Monitoring} of {@code openapi.yaml}.
 */
public record ClusterJson(LocalNode node, LiveController controller) {

    ObjectNode of(RegisteredCluster cluster) {
        ObjectNode json = Json.object()
                .put("alias", cluster.alias())
                .put("name", cluster.name().toString());
        json.put("master", cluster.master().address().toString());
        json.put("revision", cluster.revision().value());
        addState(cluster, json);
        node.addAge(json);
        ArrayNode entries = json.putArray("entries");
        node.state().desired().get(cluster.head()).ifPresent(set -> set.entries()
                .forEach(entry -> entries.add(WriteHandler.entry(entry))));
        ObjectNode stores = json.putObject("delivered").putObject(node.id());
        node.delivery().delivered(Map.of(cluster.head(), cluster.revision())).forEach(stores::put);
        return json;
    }

    /**
     * Adds {@code blank} and, for a monitored cluster, its conditions, a summary of the worst one, and its settings.
     */
    void addState(RegisteredCluster cluster, ObjectNode json) {
        addState(cluster, controller.status(cluster.alias()), json);
    }

    /** For a response that shows more of the same status. */
    void addState(RegisteredCluster cluster, Optional<ClusterStatus> shown, ObjectNode json) {
        boolean isBlank = node.state().isBlank(cluster);
        json.put("blank", isBlank);
        shown.ifPresent(status -> {
            json.put("condition", status.condition().text());
            json.put("severity", status.worst().severity().text());
            json.put("since", status.worst().since().toString());
            json.put("message", status.message());
            json.put("command", status.command());
            json.putArray("conditions")
                    .addAll(status.conditions().stream()
                            .map(ClusterJson::condition)
                            .toList());
            json.put("proposal", Objects.toString(status.proposal(), null));
            json.set("readiness", readiness(cluster, status.readiness()));
        });
        if (isBlank) {
            json.put("severity", Condition.Severity.CRITICAL.text());
        }
        cluster.settings().ifPresent(settings -> {
            json.set("monitoring", monitoring(cluster, settings));
            ArrayNode rebuilds = json.putArray("rebuilds");
            settings.servers().forEach(server -> rebuild(cluster, server).ifPresent(rebuilds::add));
        });
    }

    /** The running or last rebuild of a server, in the schema {@code Rebuild}. */
    static Optional<ObjectNode> rebuild(RegisteredCluster cluster, HostPort server) {
        Rebuild rebuild = cluster.roles().of(server).rebuild();
        if (rebuild == null) {
            return Optional.empty();
        }
        Reparent.Wait wait = rebuild.waitingFor();
        return Optional.of(Json.object()
                .put("id", rebuild.id())
                .put("server", server.toString())
                .put("phase", rebuild.phase().text())
                .put("running", rebuild.isRunning())
                .put("donor", rebuild.plan().donor().toString())
                .put("method", rebuild.plan().method().text())
                .put("automatic", rebuild.plan().isAutomatic())
                .put("incomplete", cluster.roles().of(server).isIncomplete())
                .put("bytes", rebuild.progress().bytes())
                .put("totalBytes", rebuild.progress().totalBytes())
                .put("percent", rebuild.progress().percent())
                .put("waitingFor", wait == null ? null : Blocker.of(wait).text())
                .set("timeline", timeline(rebuild.timeline())));
    }

    private static ObjectNode condition(ActiveCondition condition) {
        return Json.object()
                .put("name", condition.kind().text())
                .put("server", Objects.toString(condition.server(), null))
                .put("severity", condition.severity().text())
                .put("since", condition.since().toString())
                .put("message", condition.message())
                .put("command", condition.command());
    }

    /** The fields of the schema {@code Monitoring} that an operator configures. */
    static ObjectNode settings(ClusterSettings settings) {
        FailoverPolicy policy = settings.policy();
        Placement placement = settings.placement();
        ObjectNode json = Json.object().put("kind", settings.kind().name().toLowerCase(Locale.ROOT));
        json.set("servers", addresses(settings.servers()));
        ObjectNode dataCentres = json.putObject("dataCentres");
        settings.servers().stream()
                .filter(placement.dataCentres()::containsKey)
                .forEach(server -> dataCentres.put(
                        server.toString(), placement.dataCentres().get(server)));
        json.put("autoFailover", policy.isAutomatic())
                .put("autoRebuild", policy.isAutoRebuild())
                .put("strict", policy.isStrict());
        long maxDataLoss = policy.maxDataLossMillis();
        json.put("maxDataLoss", maxDataLoss == 0 ? null : Durations.text(Duration.ofMillis(maxDataLoss)));
        json.put("failoverDelay", Durations.shortText(policy.timing().delayMillis()));
        json.put("stallTimeout", Durations.shortText(policy.timing().stallTimeoutMillis()));
        json.put("cooldown", Durations.shortText(policy.timing().cooldownMillis()));
        json.set("noPromote", addresses(policy.noPromote()));
        json.set("prefer", addresses(placement.preferred()));
        return json.put("sameDcOnly", placement.isSameDcOnly());
    }

    private ObjectNode monitoring(RegisteredCluster cluster, ClusterSettings settings) {
        FailoverRestrictions restrictions = cluster.restrictions();
        ObjectNode json = settings(settings);
        json.put("protected", cluster.policy().isLossless() ? cluster.roles().isProtected() : null);
        json.set("semiSyncSet", addresses(cluster.roles().semiSyncSet()));
        json.set("rejoining", addresses(cluster.roles().all(ServerState::mustRejoin)));
        json.put("cooldownUntil", deadline(restrictions.cooldownUntil()));
        json.put("pausedUntil", deadline(node.state().pausedUntil(cluster)));
        ArrayNode maintenance = json.putArray("maintenance");
        for (FailoverRestrictions.Pause pause : restrictions.pauses()) {
            String until = deadline(pause.until());
            if (pause.server() != null && until != null) {
                maintenance
                        .addObject()
                        .put("server", pause.server().toString())
                        .put("until", until)
                        .put("reason", pause.reason());
            }
        }
        return json;
    }

    /** Assesses the cluster now, because its status may not reflect a write yet. */
    @Nullable
    ObjectNode assess(RegisteredCluster cluster) {
        return readiness(cluster, controller.assess(cluster.alias()).orElse(null));
    }

    static @Nullable ObjectNode readiness(RegisteredCluster cluster, @Nullable Readiness readiness) {
        if (readiness == null) {
            return null;
        }
        ObjectNode json = Json.object()
                .put("automatic", cluster.policy().isAutomatic())
                .put("ready", readiness instanceof Readiness.Ready);
        return readiness instanceof Readiness.Ready ready
                ? json.put("candidate", ready.candidate().toString())
                        .put("reason", ready.reason())
                        .put("worstCaseLossMillis", ready.worstCaseLossMillis())
                        .<ObjectNode>set("candidates", addresses(ready.candidates()))
                        .set("warnings", Json.array(ready.warnings()))
                : json.set("blockers", blockers(((Readiness.Blocked) readiness).blockers()));
    }

    /** Adds {@code lastOperation}: the running or last switchover or failover, if there is one. */
    static ObjectNode addOperation(RegisteredCluster cluster, ObjectNode json) {
        Reparent reparent = cluster.reparentOrNull();
        if (reparent != null) {
            addTimeline(
                    reparent.timeline(),
                    json.putObject("lastOperation")
                            .put("id", reparent.id())
                            .put("kind", kind(reparent))
                            .put("from", reparent.from().toString())
                            .put("to", reparent.to().toString())
                            .put("phase", reparent.phase().name().toLowerCase(Locale.ROOT))
                            .put("reason", reparent.reason())
                            .set("errantServers", addresses(cluster.roles().all(ServerState::isDiverged))));
        }
        return json;
    }

    static String kind(Reparent reparent) {
        return reparent.isFailover() ? "failover" : "switchover";
    }

    /**
     * Adds {@code timeline}, and its summary: {@code outageMillis}, {@code outageIsLowerBound} and {@code dataLoss}.
     */
    static ObjectNode addTimeline(List<Step> steps, ObjectNode json) {
        json.put("outageMillis", Step.outageMillis(steps).orElse(null))
                .put("outageIsLowerBound", Step.isOutageLowerBound(steps))
                .putNull("dataLoss");
        steps.stream()
                .filter(step -> step.type() == Step.Type.DATA_LOSS)
                .forEach(step -> json.put("dataLoss", step.text()));
        return json.set("timeline", timeline(steps));
    }

    private static ArrayNode timeline(List<Step> steps) {
        ArrayNode json = Json.array();
        steps.forEach(step -> json.addObject()
                .put("time", Instant.ofEpochMilli(step.time()).toString())
                .put("type", step.type().text())
                .put("text", step.text()));
        return json;
    }

    static ArrayNode blockers(List<Blocker> blockers) {
        ArrayNode json = Json.array();
        blockers.forEach(blocker -> json.addObject()
                .put("name", blocker.kind().text())
                .put("server", Objects.toString(blocker.server(), null))
                .put("message", blocker.message())
                .put("command", blocker.command())
                .put("ignorable", blocker.kind().isIgnorable()));
        return json;
    }

    /** Adds the field {@code cluster}, the state after the write, to the response of a successful write. */
    ApiResponse withCluster(ApiResponse written, String alias) {
        return node.state()
                .clusters()
                .get(alias)
                .map(cluster -> written.withField(
                        "cluster",
                        cluster.monitoring().isEmpty()
                                ? of(cluster)
                                : of(cluster).set("readiness", assess(cluster))))
                .orElse(written);
    }

    /** Formats milliseconds since 1970 as RFC 3339; null if that time has passed. */
    static @Nullable String deadline(long millis) {
        return millis > System.currentTimeMillis()
                ? Instant.ofEpochSecond(millis / 1000).toString()
                : null;
    }

    static ArrayNode addresses(Collection<HostPort> servers) {
        return Json.array(servers.stream().map(HostPort::toString).toList());
    }
}
