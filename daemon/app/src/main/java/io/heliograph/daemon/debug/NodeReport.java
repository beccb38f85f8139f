package io.heliograph.daemon.debug;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.ServerState.SemiSyncRole;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationSecrets;
import io.heliograph.core.config.Version;
import io.heliograph.core.log.RecentLog;
import io.heliograph.core.text.Redactor;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.fsm.MasterChange;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Writes one node's part of the archive of {@code heliograph debug}. It uses only what the node knows, so it needs no
 * leader, and queries no server. Of the replicated state, it takes only clusters and their history: tokens and plain
 * entries are secret.
 *
 * <p>Threads: any.
 *
 * @param started the configuration that the node has started with
 * @param reloaded returns the configuration as of the last reload
 */
public record NodeReport(
        Configuration started,
        Supplier<Configuration> reloaded,
        Supplier<ReplicatedState> state,
        LiveController controller) {

    /** Limits the clusters, and also the history, so that a report fits into one message between the nodes. */
    private static final int MAX_LIST_CHARACTERS = 1 << 20;

    /** Other properties, and the arguments of the process, can hold passwords. */
    private static final List<String> PROPERTIES =
            List.of("java.version", "java.vendor", "os.name", "os.version", "os.arch");

    private static final JsonMapper JSON = JsonMapper.builder()
            .visibility(PropertyAccessor.IS_GETTER, Visibility.NONE)
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .addModule(new SimpleModule()
                    .addSerializer(HostPort.class, ToStringSerializer.instance)
                    .addSerializer(GtidSet.class, ToStringSerializer.instance)
                    .addSerializer(SemiSyncRole.class, ToStringSerializer.instance)
                    .addSerializer(Verdict.class, ToStringSerializer.instance)
                    .addSerializer(NoLossProof.class, ToStringSerializer.instance))
            .build();

    /**
     * @param recorded what the Raft log holds, with the timelines of the last reparent and of rebuilds
     * @param servers this node's last probes
     */
    private record ClusterPart(RegisteredCluster recorded, List<ServerPart> servers) {}

    private record ServerPart(
            HostPort server, ProbeResult.State state, long ageMillis, String note, ServerStatus status) {}

    /** Returns a JSON document without secrets, for people to read. Its fields can change in any version. Blocks. */
    public String create() {
        ObjectNode report = JSON.createObjectNode()
                .put("version", Version.TEXT)
                .put("time", Instant.now().toString());
        ObjectNode runtime = report.putObject("runtime")
                .put("processors", Runtime.getRuntime().availableProcessors())
                .put("maxHeapBytes", Runtime.getRuntime().maxMemory());
        PROPERTIES.forEach(name -> runtime.put(name, System.getProperty(name)));

        Configuration latest = reloaded.get();
        List<String> secrets = new ArrayList<>(ConfigurationSecrets.of(latest));
        report.set("configuration", JSON.valueToTree(ConfigurationSecrets.shareable(latest)));
        if (!latest.equals(started)) {
            secrets.addAll(ConfigurationSecrets.of(started));
            report.set("configurationAtStart", JSON.valueToTree(ConfigurationSecrets.shareable(started)));
        }

        List<MasterChange> history = new ArrayList<>(state.get().history().all());
        Collections.reverse(history);
        addList(report, "clusters", clustersByRelevance(), this::describe);
        addList(report, "history", history, change -> change);
        report.set("log", JSON.valueToTree(RecentLog.ofProcess().lines()));
        return new Redactor(secrets).forSharing(report).toString();
    }

    /** Clusters with a condition come first, then those that were published last. */
    private List<RegisteredCluster> clustersByRelevance() {
        Set<String> unhealthy = controller.statuses().entrySet().stream()
                .filter(each -> !each.getValue().conditions().isEmpty())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        return state.get().clusters().all().stream()
                .sorted(Comparator.comparing((RegisteredCluster cluster) -> unhealthy.contains(cluster.alias()))
                        .thenComparingLong(cluster -> cluster.revision().value())
                        .reversed())
                .toList();
    }

    private ClusterPart describe(RegisteredCluster cluster) {
        List<ServerPart> servers = new ArrayList<>();
        if (cluster.monitoring().isPresent()) {
            controller
                    .report(cluster.alias())
                    .forEach((server, probe) -> servers.add(
                            new ServerPart(server, probe.state(), probe.ageMillis(), probe.note(), probe.server())));
        }
        return new ClusterPart(cluster, servers);
    }

    /** An operator can type any password into a reason. The step that starts a timeline repeats the reason. */
    private static void removeReasons(JsonNode json) {
        if (json instanceof ObjectNode object) {
            boolean isStart =
                    object.path("type").asText().equals(Step.Type.STARTED.name()) && !object.hasNonNull("event");
            String field = isStart ? "detail" : "reason";
            if (!object.path(field).asText().isEmpty()) {
                object.put(field, Redactor.MARK);
            }
        }
        json.forEach(NodeReport::removeReasons);
    }

    /** Adds as many items as fit, and the number of the others. */
    private static <T> void addList(ObjectNode report, String name, List<T> items, Function<T, Object> describe) {
        ArrayNode list = report.putArray(name);
        int characters = 0;
        for (T item : items) {
            JsonNode json = JSON.valueToTree(describe.apply(item));
            removeReasons(json);
            characters += json.toString().length();
            if (characters > MAX_LIST_CHARACTERS) {
                break;
            }
            list.add(json);
        }
        report.put(name + "Omitted", items.size() - list.size());
    }
}
