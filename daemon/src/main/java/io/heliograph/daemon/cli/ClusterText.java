package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Formats the settings in the API's {@code Cluster} and {@code Topology} objects. */
final class ClusterText {

    private ClusterText() {}

    /** One {@code name: value} line per setting. Restrictions that are not set have no line. */
    static List<String> settings(JsonNode cluster) {
        JsonNode monitoring = cluster.path("monitoring");
        if (!monitoring.isObject()) {
            return List.of("monitoring: off", "automatic failover: off");
        }
        List<String> lines = new ArrayList<>();
        JsonNode dataCentres = monitoring.path("dataCentres");
        lines.add("monitoring: "
                + ApiClient.strings(monitoring.path("servers")).stream()
                        .map(server -> dataCentres.hasNonNull(server)
                                ? server + "@" + dataCentres.path(server).asText()
                                : server)
                        .collect(Collectors.joining(", "))
                + " (" + monitoring.path("kind").asText() + ")");
        boolean isAutomatic = monitoring.path("autoFailover").asBoolean();
        lines.add("automatic failover: " + (isAutomatic ? "on" : "off")
                + (monitoring.path("suspended").asBoolean() ? ", suspended" : "")
                + until(", paused", monitoring.path("pausedUntil"))
                + until(", in cooldown", monitoring.path("cooldownUntil")));
        if (isAutomatic || monitoring.hasNonNull("maxDataLoss")) {
            lines.add("maximum data loss: " + monitoring.path("maxDataLoss").asText("none"));
        }
        addList(lines, "preferred candidates: ", monitoring.path("prefer"));
        addList(lines, "never promoted: ", monitoring.path("noPromote"));
        if (monitoring.path("sameDcOnly").asBoolean()) {
            lines.add("same data centre only: on");
        }
        for (JsonNode maintenance : monitoring.path("maintenance")) {
            String reason = maintenance.path("reason").asText("");
            lines.add(until("maintenance: " + maintenance.path("server").asText(), maintenance.path("until"))
                    + (reason.isEmpty() ? "" : " (" + reason + ")"));
        }
        return lines;
    }

    private static String until(String state, JsonNode time) {
        return time.isTextual() ? state + " until " + time.asText() : "";
    }

    private static void addList(List<String> lines, String label, JsonNode servers) {
        if (!servers.isEmpty()) {
            lines.add(label + String.join(", ", ApiClient.strings(servers)));
        }
    }

    /** The state of automatic failover in one word. */
    static String autoFailover(JsonNode monitoring) {
        if (!monitoring.path("autoFailover").asBoolean()) {
            return monitoring.path("suspended").asBoolean() ? "suspended" : "off";
        } else if (monitoring.hasNonNull("pausedUntil")) {
            return "paused";
        }
        return monitoring.hasNonNull("cooldownUntil") ? "cooldown" : "on";
    }

    /** {@code writable} or {@code read-only}; the state of the probe if it did not succeed. */
    static String role(JsonNode probe) {
        if (!probe.path("state").asText().equals("reachable")) {
            return probe.path("state").asText().replace('_', ' ');
        }
        return probe.path("writable").asBoolean() ? "writable" : "read-only";
    }
}
