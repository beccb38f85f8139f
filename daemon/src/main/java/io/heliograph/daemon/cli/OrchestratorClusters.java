package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Command;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import io.heliograph.daemon.config.OrchestratorImport;
import io.heliograph.daemon.http.v1.Declaration;
import io.heliograph.daemon.text.SafeText;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Converts the clusters of a running orchestrator to a {@link ClustersFile}, with the fields of {@code ClusterInfo} and {@code Instance} in
 * orchestrator's package {@code inst}. Automatic failover stays off, because two tools must never fail over the same cluster.
 */
final class OrchestratorClusters {

    private final ApiClient api;
    private final JsonNode configuration;
    private final List<Pattern> neverPromoted;
    private final List<String> notes = new ArrayList<>();

    /** @param configuration content of {@code orchestrator.conf.json}, for the failover settings that the API does not show */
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
            String alias = info.path("ClusterAlias").asText();
            if (alias.isEmpty() || alias.equals(name)) {
                note(name, "skipped: it has no alias; set DetectClusterAliasQuery");
                continue;
            }
            try {
                Command.checkAlias(alias);
                clusters.put(
                        alias,
                        declaration(list("/api/cluster/alias/" + ApiClient.encoded(alias)), text -> note(alias, text)));
                if (info.path("HasAutomatedMasterRecovery").asBoolean()) {
                    note(alias, "add auto-failover: true after removing it from RecoverMasterClusterFilters");
                }
            } catch (IllegalArgumentException e) {
                note(alias, "skipped: " + e.getMessage());
            }
        }
        return new OrchestratorImport.Result(ClustersFile.yaml(ClustersFile.document(clusters)), notes, Map.of(), null);
    }

    private JsonNode list(String path) {
        JsonNode response;
        try {
            response = api.get(path);
        } catch (CliException e) {
            // the client's advice is about Heliograph's own options
            throw new CliException(
                    e.exitCode(),
                    "cannot read " + path + ": "
                            + e.message()
                                    .replace(
                                            "a valid token (--token-file or HELIOGRAPH_TOKEN_FILE)",
                                            "ORCHESTRATOR_AUTH_USER and ORCHESTRATOR_AUTH_PASSWORD")
                                    .replace("--endpoint or HELIOGRAPH_ENDPOINTS", "--api"));
        }
        // Go encodes an empty list as null
        if (!response.isArray() && !response.isNull()) {
            throw CliException.refused("the response to " + path + " is not a list; is --api the URL of orchestrator?");
        }
        return response;
    }

    private ObjectNode declaration(JsonNode instances, Consumer<String> note) {
        if (instances.size() < 2) {
            note.accept("has no replica, so it is unmonitored, and waits for heliograph publish");
            return ApiClient.object();
        }
        ObjectNode declaration = Declaration.canonical(new RequestBody()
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
                case "prefer_not" -> note.accept(
                        "the rule prefer_not of " + server + " has no counterpart; prefer the other servers");
                default -> {}
            }
            if (!instance.path("IsLastCheckValid").asBoolean(true)) {
                note.accept("orchestrator cannot reach " + server
                        + "; apply adds a cluster only if all its servers respond");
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
        return Declaration.canonical(declaration);
    }

    private static HostPort address(JsonNode instance) {
        return new HostPort(
                instance.at("/Key/Hostname").asText(), instance.at("/Key/Port").asInt());
    }

    /** A note becomes a YAML comment, so it must be one line. */
    private void note(String cluster, String text) {
        notes.add(SafeText.line(cluster + ": " + text));
    }
}
