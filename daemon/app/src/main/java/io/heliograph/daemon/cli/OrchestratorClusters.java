package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import io.heliograph.daemon.orchestrator.OrchestratorImport;
import io.heliograph.failover.db.Flavor;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Converts the clusters of a running orchestrator to a {@link ClustersFile}, with the fields of {@code ClusterInfo} and
 * {@code Instance} in orchestrator's package {@code inst}. Automatic failover stays off, because two tools must never
 * fail over the same cluster.
 */
final class OrchestratorClusters {

    /** The subject of a note that is about no single cluster. */
    private static final String ALL = "all clusters";

    private static final List<String> HOOKS = List.of(
            "OnFailureDetectionProcesses",
            "PreFailoverProcesses",
            "PreGracefulTakeoverProcesses",
            "PostMasterFailoverProcesses",
            "PostIntermediateMasterFailoverProcesses",
            "PostFailoverProcesses",
            "PostUnsuccessfulFailoverProcesses",
            "PostGracefulTakeoverProcesses");

    /** Settings that keep orchestrator from failing over, and that the file of clusters cannot express. */
    private static final List<String> RESTRICTIONS =
            List.of("PreventCrossRegionMasterFailover", "RecoveryIgnoreHostnameFilters");

    private final ApiClient api;
    private final JsonNode configuration;
    private final List<Pattern> neverPromoted;

    /** The clusters that each note is about. */
    private final Map<String, Set<String>> notes = new LinkedHashMap<>();

    /**
     * @param configuration content of {@code orchestrator.conf.json}, for the failover settings that the API does not
     *     show
     */
    OrchestratorClusters(ApiClient api, String configuration) {
        this.api = api;
        try {
            this.configuration = StreamingJson.parse(configuration);
            this.neverPromoted = setting("PromotionIgnoreHostnameFilters")
                    .valueStream()
                    .map(filter -> Pattern.compile(filter.asText()))
                    .toList();
        } catch (IOException | PatternSyntaxException e) {
            throw CliException.usage("orchestrator's configuration is invalid: "
                    + String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    /** Go's JSON decoder ignores the case of keys. */
    private JsonNode setting(String key) {
        return configuration
                .propertyStream()
                .filter(each -> each.getKey().equalsIgnoreCase(key))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    /** @throws CliException if a request fails: with {@code --prune}, an incomplete file would remove clusters */
    OrchestratorImport.Result convert() {
        Map<String, ObjectNode> clusters = new TreeMap<>();
        for (JsonNode info : list("/api/clusters-info")) {
            String name = info.path("ClusterName").asText();
            String given = info.path("ClusterAlias").asText();
            String alias = given.isEmpty() ? name : given;
            try {
                Command.checkAlias(alias);
                boolean hasAlias = !alias.equals(name);
                JsonNode instances =
                        list((hasAlias ? "/api/cluster/alias/" : "/api/cluster/") + ApiClient.encoded(alias));
                ObjectNode declaration = declaration(instances, text -> note(alias, text));
                masterOf(instances, name)
                        .ifPresentOrElse(
                                master -> declaration.put("initialMaster", master.toString()),
                                () -> note(alias, "orchestrator knows no master"));
                clusters.put(alias, declaration);
                if (!hasAlias) {
                    note(alias, "has no alias; give it one with heliograph cluster rename");
                }
                if (info.path("HasAutomatedMasterRecovery").asBoolean()) {
                    note(alias, "add auto-failover: true after removing it from RecoverMasterClusterFilters");
                }
            } catch (IllegalArgumentException e) {
                note(alias, "skipped: " + e.getMessage());
            }
        }
        noteGlobalState();
        noteIfSet(HOOKS, "not carried over; set up hooks and notifications for these before the first switchover: ");
        noteIfSet(RESTRICTIONS, "not carried over, so these no longer restrict a failover: ");
        return new OrchestratorImport.Result(
                ClustersFile.yaml(ClustersFile.document(clusters)), mergedNotes(), Map.of(), null);
    }

    /** Of two co-masters, the writable one. */
    private static Optional<HostPort> masterOf(JsonNode instances, String clusterName) {
        return instances
                .valueStream()
                .filter(instance ->
                        !isReplica(instance) || instance.path("IsCoMaster").asBoolean())
                .min(Comparator.<JsonNode, Boolean>comparing(
                                instance -> instance.path("ReadOnly").asBoolean())
                        .thenComparing(instance -> !address(instance).toString().equals(clusterName)))
                .map(OrchestratorClusters::address);
    }

    private static boolean isReplica(JsonNode instance) {
        return !instance.at("/MasterKey/Hostname").asText().matches("|_");
    }

    private void noteIfSet(List<String> keys, String text) {
        List<String> set = keys.stream()
                .filter(key -> setting(key).asBoolean() || !setting(key).isEmpty())
                .toList();
        if (!set.isEmpty()) {
            note(ALL, text + String.join(", ", set));
        }
    }

    private void noteGlobalState() {
        String recoveries;
        try {
            recoveries = api.get("/api/check-global-recoveries").path("Details").asText();
        } catch (CliException e) {
            recoveries = "";
        }
        if (!recoveries.equals("enabled")) {
            note(
                    ALL,
                    (recoveries.equals("disabled") ? "recoveries are disabled" : "recoveries may be disabled")
                            + " in orchestrator, which is not carried over; its counterpart is heliograph pause --for TIME");
        }
        note(
                ALL,
                "not carried over: tags, maintenance locks, running anti-flapping blocks, and the history of recoveries");
        note(ALL, "the nodes need their database accounts before apply; run heliograph doctor -f on this file");
    }

    /** Names what orchestrator knows of a server, and the file cannot hold; and what would block a switchover. */
    private static void noteState(JsonNode instance, Consumer<String> note) {
        HostPort server = address(instance);
        if (instance.path("IsDowntimed").asBoolean()) {
            note.accept("the downtime of " + server + " until "
                    + instance.path("DowntimeEndTimestamp").asText()
                    + ClusterText.suffix(", because of ", instance.path("DowntimeReason"))
                    + ", is not carried over; after apply, run heliograph maintenance " + server + " --for TIME");
        }
        if (!instance.path("IsLastCheckValid").asBoolean(true)) {
            note.accept(
                    "has a server that orchestrator cannot reach; until all respond, apply only publishes the master");
        }
        if (instance.path("PromotionRule").asText().equals("must")) {
            note.accept("the rule must of " + server + " has become prefer, so another server can be promoted");
        }
        if (instance.path("IsCoMaster").asBoolean()) {
            note.accept(server + " is a co-master; switchover and failover do not support circular replication");
        }
        if (isReplica(instance)
                && !instance.path("UsingOracleGTID").asBoolean(true)
                && !instance.path("UsingMariaDBGTID").asBoolean(true)) {
            note.accept(server + " replicates without GTIDs, which switchover and failover need");
        }
    }

    private JsonNode list(String path) {
        JsonNode response;
        try {
            response = api.get(path);
        } catch (CliException e) {
            throw new CliException(e.exitCode(), "cannot read " + path + ": " + e.message());
        }
        // Go encodes an empty list as null
        if (!response.isArray() && !response.isNull()) {
            throw CliException.refused(
                    "the response to " + path + " is not a list; is --orchestrator the URL of orchestrator?");
        }
        return response;
    }

    private ObjectNode declaration(JsonNode instances, Consumer<String> note) {
        instances.forEach(instance -> noteState(instance, note));
        if (instances.size() < 2) {
            note.accept("has no replica, so its master is only published");
            return ApiClient.object();
        } else if (instances
                .valueStream()
                .map(instance -> instance.path("Version").asText())
                .anyMatch(version -> !version.isEmpty() && !Flavor.of(version).isSupported())) {
            note.accept("has a version that Heliograph cannot monitor, so its master is only published");
            return ApiClient.object();
        }
        ObjectNode declaration = ClustersFile.canonical(new RequestBody()
                .list(
                        "servers",
                        instances
                                .valueStream()
                                .map(instance -> address(instance).toString())
                                .toList())
                .json());
        for (JsonNode instance : instances) {
            HostPort address = address(instance);
            String server = address.toString();
            String dataCentre = instance.path("DataCenter").asText("");
            if (!dataCentre.isEmpty()) {
                ObjectNode more = declaration.deepCopy().retain("dataCentres");
                more.withObjectProperty("dataCentres").put(server, dataCentre);
                ClustersFile.merge(declaration, more, note);
            }
            boolean isIgnored = neverPromoted.stream()
                    .anyMatch(filter -> filter.matcher(address.host()).find());
            switch (isIgnored ? "must_not" : instance.path("PromotionRule").asText()) {
                case "must_not" -> declaration.withArrayProperty("noPromote").add(server);
                case "must", "prefer" -> declaration.withArrayProperty("prefer").add(server);
                case "prefer_not" ->
                    note.accept("the rule prefer_not of " + server + " has no counterpart; prefer the other servers");
                default -> {}
            }
        }
        JsonNode cooldown = setting("RecoveryPeriodBlockSeconds");
        if (cooldown.isNumber()) {
            ClustersFile.merge(
                    declaration,
                    ApiClient.object().put("cooldown", cooldown.asLong() + "s"),
                    reason -> note.accept("cooldown " + reason));
        }
        if (setting("PreventCrossDataCenterMasterFailover").asBoolean()) {
            ClustersFile.merge(
                    declaration,
                    ApiClient.object().put("sameDcOnly", true),
                    reason -> note.accept("same-dc-only " + reason));
        }
        return ClustersFile.canonical(declaration);
    }

    private static HostPort address(JsonNode instance) {
        return new HostPort(
                instance.at("/Key/Hostname").asText(), instance.at("/Key/Port").asInt());
    }

    private void note(String cluster, String text) {
        notes.computeIfAbsent(text, unused -> new LinkedHashSet<>()).add(cluster);
    }

    /** A note becomes a YAML comment, so it must be one line. */
    private List<String> mergedNotes() {
        return notes.entrySet().stream()
                .map(note -> SafeText.line(String.join(", ", note.getValue()) + ": " + note.getKey()))
                .toList();
    }
}
