package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.command.failover.FailoverPolicy.Timing;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.core.config.Durations;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.failover.explain.RebuildText;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Formats the settings, readiness and timeline in the API's {@code Cluster} and {@code Topology} objects. */
final class ClusterText {

    private static final DateTimeFormatter STEP_TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss.SSSX").withZone(ZoneOffset.UTC);

    private ClusterText() {}

    /** One {@code name: value} line per setting, then the readiness. Settings with their default value have no line. */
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
                + (monitoring.path("strict").asBoolean() ? ", strict" : "")
                + (isUnprotected(monitoring) ? ", unprotected" : "")
                + pauses(monitoring)
                + until(", in cooldown", monitoring.path("cooldownUntil")));
        if (isAutomatic || monitoring.hasNonNull("maxDataLoss")) {
            lines.add("maximum data loss: " + monitoring.path("maxDataLoss").asText("none"));
        }
        if (monitoring.path("autoRebuild").asBoolean()) {
            lines.add("automatic rebuild: on");
        }
        addTime(lines, "failover delay: ", monitoring.path("failoverDelay"), Timing.DEFAULT.delayMillis());
        addTime(
                lines,
                stallTimeoutLabel(monitoring),
                monitoring.path("stallTimeout"),
                Timing.DEFAULT.stallTimeoutMillis());
        if (!monitoring.path("cooldown").asText("default").equals("default")) {
            lines.add("cooldown: " + monitoring.path("cooldown").asText());
        }
        if (monitoring.hasNonNull("acksFrom")) {
            lines.add("ACKs from: " + monitoring.path("acksFrom").asText());
        }
        addList(lines, "admitted ranges: ", monitoring.path("admit"));
        addList(lines, "binary log clients: ", monitoring.path("binlogClients"));
        addList(lines, "keys of former aliases: ", cluster.path("formerKeys"));
        addList(lines, "semi-sync set: ", monitoring.path("semiSyncSet"));
        addList(lines, "waiting to rejoin: ", monitoring.path("rejoining"));
        addList(lines, "preferred candidates: ", monitoring.path("prefer"));
        addList(lines, "never promoted: ", monitoring.path("noPromote"));
        if (monitoring.path("sameDcOnly").asBoolean()) {
            lines.add("same data centre only: on");
        }
        if (monitoring.path("publishReplicas").asBoolean()) {
            lines.add("replica list: published, maximum lag "
                    + monitoring.path("maxReplicaLag").asText());
        }
        for (JsonNode maintenance : monitoring.path("maintenance")) {
            String reason = maintenance.path("reason").asText("");
            lines.add(until("maintenance: " + maintenance.path("server").asText(), maintenance.path("until"))
                    + (reason.isEmpty() ? "" : " (" + reason + ")"));
        }
        lines.addAll(readiness(cluster));
        return lines;
    }

    /**
     * What would happen if the master died now: a heading, then each warning or blocker. Empty if the node has not
     * assessed it.
     */
    static List<String> readiness(JsonNode parent) {
        JsonNode readiness = parent.path("readiness");
        if (!readiness.isObject()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        JsonNode loss = readiness.path("worstCaseLossMillis");
        lines.add((readiness.path("automatic").asBoolean()
                        ? "failover readiness: "
                        : "failover readiness, if it were automatic: ")
                + (readiness.path("ready").asBoolean()
                        ? "ready; would promote " + readiness.path("candidate").asText()
                                + suffix(", ", readiness.path("reason")) + "; worst-case data loss: "
                                + (loss.isNull() ? "unbounded" : loss.asLong() == 0 ? "none" : seconds(loss))
                        : "blocked"));
        readiness.path("warnings").forEach(warning -> lines.add("  - warning: " + warning.asText()));
        blockers(readiness).forEach(blocker -> lines.add("  - " + blocker));
        if (readiness.hasNonNull("note")) {
            lines.add("  - note: " + readiness.path("note").asText());
        }
        return lines;
    }

    /** One item for each blocker, with its name and its remedy. */
    static List<String> blockers(JsonNode parent) {
        return parent.path("blockers")
                .valueStream()
                .map(blocker -> blocker.path("name").asText() + ": "
                        + blocker.path("message").asText() + ProblemText.inOneLine(blocker.path("remedy")))
                .toList();
    }

    /**
     * One line per step of a switchover, failover or rebuild, the earliest first: the time of day in UTC, the type and
     * the text.
     */
    static List<String> timeline(JsonNode operation) {
        return operation
                .path("timeline")
                .valueStream()
                .sorted(Comparator.comparing(
                        step -> Instant.parse(step.path("time").asText())))
                .map(step -> String.format(
                        "  %s  %-16s  %s",
                        STEP_TIME.format(Instant.parse(step.path("time").asText())),
                        step.path("type").asText(),
                        step.path("text").asText()))
                .toList();
    }

    /** The donor and the method of a rebuild, or of its plan. */
    static String copy(JsonNode rebuild) {
        return "donor " + rebuild.path("donor").asText() + ", method "
                + rebuild.path("method").asText();
    }

    /** What the timeline of a running rebuild does not show: how far its copy is, and what it waits for now. */
    static List<String> progress(JsonNode rebuild) {
        List<String> lines = new ArrayList<>();
        Rebuild.Progress progress = new Rebuild.Progress(
                rebuild.path("bytes").asLong(), rebuild.path("totalBytes").asLong());
        if (rebuild.path("phase").asText().equals("copying") && progress.bytes() > 0) {
            lines.add("  progress: " + RebuildText.progress(progress));
        }
        if (rebuild.hasNonNull("waitingFor")) {
            lines.add("  waiting: " + rebuild.path("waitingFor").asText());
        }
        return lines;
    }

    /** The state in which a failed or aborted rebuild has left its server. */
    static String aftermath(String alias, JsonNode rebuild) {
        return rebuild.path("incomplete").asBoolean()
                ? "the server is incomplete until you run heliograph rebuild " + alias + " "
                        + rebuild.path("server").asText()
                : "nothing was erased";
    }

    /** The sentence that says whether a change of master has lost writes; empty without a change. */
    static Optional<String> loss(JsonNode parent) {
        return Optional.ofNullable(parent.at("/loss/text").textValue());
    }

    /** How long writes stopped, and what the new master lacks; a line each, if known. */
    static List<String> cost(JsonNode operation) {
        List<String> lines = new ArrayList<>();
        if (operation.hasNonNull("outageMillis")) {
            lines.add("writes stopped for "
                    + (operation.path("outageIsLowerBound").asBoolean() ? "at least " : "")
                    + seconds(operation.path("outageMillis")));
        }
        if (operation.hasNonNull("dataLoss")) {
            lines.add("data loss: " + operation.path("dataLoss").asText());
        }
        if (operation.hasNonNull("unconfirmedCommits")) {
            lines.add(operation.path("unconfirmedCommits").asText());
        }
        return lines;
    }

    private static String seconds(JsonNode millis) {
        return String.format(Locale.ROOT, "%.1f s", millis.asLong() / 1000.0);
    }

    /** The separator and the text; empty if the text is missing, null or empty. */
    static String suffix(String separator, JsonNode text) {
        return text.asText("").isEmpty() ? "" : separator + text.asText();
    }

    static String until(String state, JsonNode time) {
        // the pause of a restored group does not expire
        return time.asText().startsWith("9999")
                ? state + " since the group was restored"
                : time.isTextual() ? state + " until " + time.asText() : "";
    }

    private static String stallTimeoutLabel(JsonNode monitoring) {
        Duration delay =
                Durations.parse(monitoring.path("failoverDelay").asText()).orElse(Duration.ZERO);
        Duration timeout =
                Durations.parse(monitoring.path("stallTimeout").asText()).orElse(delay);
        return timeout.compareTo(delay) < 0 ? "stall timeout (overridden by the failover delay): " : "stall timeout: ";
    }

    private static void addTime(List<String> lines, String label, JsonNode time, long defaultMillis) {
        if (time.isTextual() && !time.asText().equals(Durations.shortText(defaultMillis))) {
            lines.add(label + time.asText());
        }
    }

    private static void addList(List<String> lines, String label, JsonNode servers) {
        if (!servers.isEmpty()) {
            lines.add(label + String.join(", ", ApiClient.strings(servers)));
        }
    }

    /** The field is null for a cluster that does not rely on semi-sync. */
    private static boolean isUnprotected(JsonNode monitoring) {
        return monitoring.path("protected").isBoolean()
                && !monitoring.path("protected").asBoolean();
    }

    private static String pauses(JsonNode monitoring) {
        JsonNode own = monitoring.path("ownPausedUntil");
        JsonNode later = monitoring.path("pausedUntil");
        return own.isTextual() && !own.equals(later)
                ? until(", paused", own) + until(", and with all clusters", later)
                : until(", paused", later);
    }

    /** The state of automatic failover in one word. */
    static String autoFailover(JsonNode monitoring) {
        if (!monitoring.path("autoFailover").asBoolean()) {
            return "off";
        } else if (isUnprotected(monitoring)) {
            return "unprotected";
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
