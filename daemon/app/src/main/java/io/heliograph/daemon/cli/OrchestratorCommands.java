package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.client.Endpoint;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import io.heliograph.daemon.json.OrchestratorErrors;
import io.heliograph.daemon.orchestrator.OrchestratorReplacements;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The commands of orchestrator-client that concern masters and leadership, {@code -c COMMAND}, with the same output.
 * Reads use {@code /api}. Writes use {@code /v1}, because orchestrator's state-changing GETs are disabled by default,
 * and their responses are converted to those of {@code /api}. Only {@code -c api} sends every path as a GET.
 */
record OrchestratorCommands(Main options) {

    static final String KNOWN = "submit-masters-to-kv-stores, raft-leader, raft-leader-hostname, raft-health,"
            + " raft-elect-leader, clusters, clusters-alias, all-clusters-masters, which-cluster, which-cluster-alias,"
            + " which-cluster-master, which-cluster-instances, which-cluster-osc-replicas, forget-cluster, set-cluster-alias, which-api, api";

    private static final String API = "/api/";
    private static final String SUBMIT = "submit-masters-to-kv-stores";
    private static final Duration LEADER_CHECK_TIMEOUT = Duration.ofSeconds(2);

    /** First segments of read-only paths; all other requests count as writes. */
    private static final Set<String> READS = Set.of(
            "leader-check",
            "routed-leader-check",
            "raft-leader",
            "raft-state",
            "raft-health",
            "raft-status",
            "raft-peers",
            "health",
            "status",
            "lb-check",
            "_ping",
            "clusters",
            "clusters-info",
            "cluster-info",
            "cluster",
            "cluster-osc-replicas",
            "masters",
            "master",
            "audit-recovery");

    /**
     * Runs a command.
     *
     * @return the response of the API
     * @throws CliException when the command failed or is unknown
     */
    JsonNode run(String command) {
        return switch (command) {
            case SUBMIT -> submit();
            case "raft-leader" ->
                readLeader("raft-leader", leader -> !leader.asText().isEmpty());
            case "raft-leader-hostname" ->
                readLeader("health", health -> !leaderHostname(health).isEmpty());
            case "raft-health" -> read("raft-health");
            case "raft-elect-leader" -> electLeader(required(options.hostname, command, "--hostname"));
            case "clusters", "clusters-alias" -> read("clusters-info");
            case "all-clusters-masters" -> read("masters");
            case "which-cluster", "which-cluster-alias" -> read("cluster-info/" + ApiClient.encoded(hint(command)));
            case "which-cluster-master" -> read("master/" + ApiClient.encoded(hint(command)));
            case "which-cluster-instances" -> read("cluster/" + ApiClient.encoded(hint(command)));
            case "which-cluster-osc-replicas" -> read("cluster-osc-replicas/" + ApiClient.encoded(hint(command)));
            case "forget-cluster" -> forget(hint(command));
            case "set-cluster-alias" ->
                setAlias(required(options.instance, command, "-i"), required(options.alias, command, "-alias"));
            case "which-api" -> TextNode.valueOf(leadersEndpoint() + "/api");
            case "api" -> any(required(options.path, command, "--path"));
            default ->
                throw CliException.usage("-c supports " + KNOWN + ", not '" + command + "'; "
                        + OrchestratorReplacements.adviceFor(command));
        };
    }

    /** The output of orchestrator-client for a response. */
    List<String> lines(String command, JsonNode response) {
        return switch (command) {
            case SUBMIT ->
                response.path("Details")
                        .valueStream()
                        .map(entry -> entry.path("Key").asText() + ":"
                                + entry.path("Value").asText())
                        .toList();
            case "raft-leader", "raft-health", "which-api" -> List.of(response.asText());
            case "raft-leader-hostname" -> List.of(leaderHostname(response));
            case "raft-elect-leader" -> List.of(response.path("Details").asText());
            case "clusters" ->
                response.valueStream()
                        .map(cluster -> cluster.path("ClusterName").asText())
                        .toList();
            case "clusters-alias" ->
                response.valueStream()
                        .map(cluster -> cluster.path("ClusterName").asText() + ","
                                + cluster.path("ClusterAlias").asText())
                        .toList();
            case "all-clusters-masters", "which-cluster-instances", "which-cluster-osc-replicas" ->
                response.valueStream().map(OrchestratorCommands::key).toList();
            case "which-cluster" -> List.of(response.path("ClusterName").asText());
            case "which-cluster-alias" -> List.of(response.path("ClusterAlias").asText());
            case "which-cluster-master" -> List.of(key(response));
            case "set-cluster-alias" -> List.of(response.path("Message").asText());
            case "api" -> List.of(onOneLine(response));
            default -> List.of();
        };
    }

    private static String key(JsonNode instance) {
        JsonNode key = instance.path("Key");
        return key.path("Hostname").asText() + ":" + key.path("Port").asText();
    }

    private JsonNode read(String path) {
        return api().get(API + path);
    }

    private JsonNode submit() {
        String hint = hintOrNull() == null ? null : hint(SUBMIT);
        ApiClient api = apiWithoutNotes();
        JsonNode written = write(api, "POST", (hint == null ? "/v1" : clusterPath(api, hint)) + "/submit", "");
        ArrayNode entries = ApiClient.texts(List.of());
        written.path("entries")
                .forEach(entry -> entries.addObject()
                        .put("Key", entry.path("key").asText())
                        .put("Value", entry.path("value").asText()));
        return ok("Submitted " + entries.size() + " masters", entries);
    }

    private JsonNode forget(String hint) {
        ApiClient api = apiWithoutNotes();
        JsonNode cluster = clusterInfo(api, hint);
        String alias = cluster.path("ClusterAlias").asText();
        // After a failover, scripts call forget-cluster with the old master, which orchestrator lists as a separate
        // cluster. Here, that call would remove the live cluster.
        if (Stream.of(alias, cluster.path("ClusterName").asText()).noneMatch(List.of(hint, hint + ":3306")::contains)) {
            throw CliException.refused(
                    hint + " is not the master of " + alias + "; " + OrchestratorReplacements.adviceFor("forget"));
        }
        write(api, "DELETE", ClusterCommand.path(alias), "");
        return ok("Cluster forgotten: " + hint, TextNode.valueOf(hint));
    }

    private JsonNode setAlias(String hint, String alias) {
        ApiClient api = apiWithoutNotes();
        options.printWarnings(write(
                api,
                "POST",
                clusterPath(api, hint) + "/rename",
                new RequestBody().put("alias", alias).text()));
        return ok("Cluster " + hint + " now has alias '" + alias + "'", TextNode.valueOf(hint));
    }

    /** Transfers leadership to the first voter whose id or address contains the hint. */
    private JsonNode electLeader(String hint) {
        ApiClient api = apiWithoutNotes();
        String id = api.get("/v1/members")
                .valueStream()
                .filter(member -> member.path("voting").asBoolean()
                        && Stream.of("id", "raft", "http")
                                .anyMatch(field -> member.path(field).asText().contains(hint)))
                .map(member -> member.path("id").asText())
                .findFirst()
                .orElseThrow(() -> CliException.refused("Cannot yield: no member with a vote is known as " + hint));
        try {
            api.call("POST", "/v1/leader", ApiClient.object().put("to", id));
        } catch (CliException e) {
            throw isUnavailable(e)
                    ? new CliException(ExitCodes.REFUSED, "Cannot yield: the node cannot reach a leader", e.response())
                    : e;
        }
        return ok("Asynchronously yielded by hint " + hint, TextNode.valueOf(hint));
    }

    /** For a command that needs a leader. Without one it fails, and prints one line, as orchestrator-client does. */
    private ApiClient apiWithoutNotes() {
        return api().noting(line -> {});
    }

    /** The {@code /v1} path of the cluster that has this alias, name or server. */
    private static String clusterPath(ApiClient api, String hint) {
        return ClusterCommand.path(clusterInfo(api, hint).path("ClusterAlias").asText());
    }

    private static JsonNode clusterInfo(ApiClient api, String hint) {
        return api.get(API + "cluster-info/" + ApiClient.encoded(hint));
    }

    /** Sends a write, and reports a missing quorum in orchestrator's words. */
    private static JsonNode write(ApiClient api, String method, String path, String body) {
        try {
            return api.call(method, path, body);
        } catch (CliException e) {
            throw isUnavailable(e) ? new CliException(e.exitCode(), OrchestratorErrors.NOT_LEADER, e.response()) : e;
        }
    }

    private static boolean isUnavailable(CliException failure) {
        return failure.exitCode() == ExitCodes.NOT_REACHABLE && failure.response() != null;
    }

    private static JsonNode ok(String message, JsonNode details) {
        return ApiClient.object().put("Code", "OK").put("Message", message).set("Details", details);
    }

    /**
     * Like orchestrator-client, uses the leader if several endpoints are given: another node could hang, and a write
     * without a response must not be sent to the next one. If none of them leads, tries all.
     */
    private ApiClient api() {
        List<Endpoint> all = options.chosenEndpoints();
        return all.size() == 1
                ? options.api()
                : passing("leader-check", all)
                        .map(each -> options.api(List.of(each)))
                        .orElseGet(options::api);
    }

    private JsonNode any(String path) {
        String below = path.replaceFirst("^/*(api/)?", "");
        return READS.contains(below.split("[/?]", 2)[0]) ? read(below) : api().write(API + below);
    }

    private JsonNode readLeader(String path, Predicate<JsonNode> hasLeader) {
        JsonNode response = apiWithoutNotes().get(API + path, hasLeader);
        if (!hasLeader.test(response)) {
            throw new CliException(ExitCodes.NOT_REACHABLE, "the node cannot reach a leader; see heliograph status");
        }
        return response;
    }

    private static String leaderHostname(JsonNode response) {
        JsonNode details = response.path("Details");
        JsonNode node = details.path("IsRaftLeader").asBoolean() ? details : details.path("ActiveNode");
        return node.path("Hostname").asText();
    }

    /** The only endpoint; of several, the leader, or else a node that knows it. */
    private Endpoint leadersEndpoint() {
        List<Endpoint> all = options.chosenEndpoints();
        return all.size() == 1
                ? all.get(0)
                : passing("leader-check", all)
                        .or(() -> passing("routed-leader-check", all))
                        .orElseThrow(() -> new CliException(
                                ExitCodes.NOT_REACHABLE, "none of " + all + " is the leader or knows it"));
    }

    /** The first endpoint that passes this check of the orchestrator-compatible API. */
    private Optional<Endpoint> passing(String check, List<Endpoint> all) {
        for (Endpoint endpoint : all) {
            try {
                options.api(List.of(endpoint), LEADER_CHECK_TIMEOUT)
                        .aboutOneNode()
                        .get(API + check);
                return Optional.of(endpoint);
            } catch (CliException e) {
                if (e.exitCode() == ExitCodes.USAGE) {
                    throw e;
                }
            }
        }
        return Optional.empty();
    }

    private @Nullable String hintOrNull() {
        return options.alias == null ? options.instance : options.alias;
    }

    private String hint(String command) {
        return required(hintOrNull(), command, "-alias or -i");
    }

    private static String required(@Nullable String value, String command, String option) {
        if (value == null || value.isEmpty()) {
            throw CliException.usage("-c " + command + " needs " + option);
        }
        return value;
    }

    /** JSON with the same spaces as orchestrator-client prints. */
    private static String onOneLine(JsonNode response) {
        List<String> parts = new ArrayList<>();
        if (response.isArray()) {
            response.forEach(item -> parts.add(onOneLine(item)));
            return parts.isEmpty() ? "[]" : "[ " + String.join(", ", parts) + " ]";
        }
        if (response.isObject()) {
            response.properties()
                    .forEach(field -> parts.add(
                            StreamingJson.text(TextNode.valueOf(field.getKey())) + ": " + onOneLine(field.getValue())));
            return parts.isEmpty() ? "{}" : "{ " + String.join(", ", parts) + " }";
        }
        return StreamingJson.text(response);
    }
}
