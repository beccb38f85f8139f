package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.core.config.Durations;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import io.heliograph.daemon.cli.terminal.Table;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** Base class of commands that write, and can wait for delivery to the stores. */
abstract class WriteCommand extends ClientCommand {

    private static final Duration DEFAULT_DELIVERY_TIMEOUT = Duration.ofSeconds(5);

    enum Wait {
        committed,
        local,
        quorum,
        all
    }

    @Option(
            names = "--wait",
            paramLabel = "LEVEL",
            description = "Which stores to wait for. With committed (the default), the command waits for no store."
                    + " With local, quorum or all, it waits until the change is in the stores of this node, of a"
                    + " majority of the nodes, or of all nodes. If that takes longer than --timeout (here 5s by"
                    + " default), the command exits with 6. The change stays committed, and delivery continues.")
    Wait wait = Wait.committed;

    /** How long the commit may take, unless {@code --timeout} is given. */
    Duration requestTimeout() {
        return DEFAULT_TIMEOUT;
    }

    /** Sends a write and prints the response, with the state of delivery if {@code --wait} requests it. */
    int write(String method, String path, String body) {
        return write(method, path, Map.of(), body);
    }

    /**
     * @param query further query parameters; values need no encoding
     */
    int write(String method, String path, Map<String, String> query, String body) {
        String task = wait == Wait.committed
                ? "waiting for a quorum"
                : "waiting for delivery (" + wait + "), at most " + Durations.text(deliveryTimeout());
        ApiClient.Response response;
        try (Progress progress = progress(task)) {
            response = send(method, path, query, body);
        }
        print(response.body());
        return reportDelivery(response);
    }

    private Duration deliveryTimeout() {
        return timeoutOr(DEFAULT_DELIVERY_TIMEOUT);
    }

    /** Sends a write with the query parameters for {@code --wait}. */
    final ApiClient.Response send(String method, String path, Map<String, String> query, String body) {
        if (wait == Wait.committed) {
            return api(timeoutOr(requestTimeout())).send(method, path + text(query), body);
        }
        Map<String, String> all = new LinkedHashMap<>(query);
        all.put("wait", wait.name());
        all.put("timeout", Durations.text(deliveryTimeout()));
        return api(deliveryTimeout().plus(requestTimeout())).send(method, path + text(all), body);
    }

    /**
     * Prints the state of delivery if {@code --wait} requests it, and returns {@link ExitCodes#DONE}.
     *
     * @throws CliException with {@link ExitCodes#NOT_DELIVERED} if the wait has ended before the delivery
     */
    final int reportDelivery(ApiClient.Response response) {
        if (wait != Wait.committed && !isJson()) {
            printDelivered(response.body());
        }
        if (response.status() == 202) {
            throw new CliException(
                    ExitCodes.NOT_DELIVERED,
                    "committed, but not delivered (" + wait + ") within " + Durations.text(deliveryTimeout())
                            + "; delivery continues, see heliograph status");
        }
        return ExitCodes.DONE;
    }

    private static String text(Map<String, String> query) {
        return query.entrySet().stream()
                .map(each -> each.getKey() + "=" + each.getValue())
                .collect(Collectors.collectingAndThen(
                        Collectors.joining("&"), text -> text.isEmpty() ? "" : "?" + text));
    }

    private void print(JsonNode response) {
        if (!printedAsJson(response)) {
            printWrite(response);
            printWarnings(response);
        }
    }

    /** The line that says whether the write has changed anything. */
    String summary(JsonNode response) {
        boolean changed = response.path("changed").asBoolean();
        // a change of settings writes no keys, and so has no revision of its own
        boolean isSetting = response.has("cluster") && response.path("entries").isEmpty();
        String revision = (changed ? " at revision " : " since revision ")
                + response.path("revision").asLong();
        return (changed ? "committed" : "unchanged") + (isSetting ? "" : revision);
    }

    /** A summary that names the effect of the write, or the reason why it had none. */
    static String summary(JsonNode response, String effect, String whyUnchanged) {
        return response.path("changed").asBoolean() ? "committed: " + effect : "unchanged: " + whyUnchanged;
    }

    /** Prints the revision, the keys, and the resulting state of the cluster if the response has it. */
    void printWrite(JsonNode response) {
        ClusterText.loss(response).ifPresent(this::printLine);
        ApiClient.strings(response.path("serverChanges")).forEach(this::printLine);
        printLine(summary(response));
        response.path("entries")
                .forEach(entry -> printLine("  " + entry.path("key").asText() + " = "
                        + entry.path("value").asText()));
        response.path("deleted").forEach(key -> printLine("  " + key.asText() + " deleted"));
        JsonNode cluster = response.path("cluster");
        if (cluster.isObject()) {
            printLine("master of " + cluster.path("alias").asText() + ": "
                    + cluster.path("master").asText());
            ClusterText.settings(cluster).forEach(this::printLine);
        }
    }

    private void printDelivered(JsonNode response) {
        List<String> unreachable = ApiClient.strings(response.path("unreachable"));
        Table table = new Table(List.of("NODE", "STORE", "DELIVERED"), "DELIVERED");
        response.path("delivered").properties().forEach(node -> {
            String id = node.getKey();
            if (node.getValue().isEmpty()) {
                table.row(id, "", unreachable.contains(id) ? "no response" : "not checked");
            }
            node.getValue()
                    .properties()
                    .forEach(store ->
                            table.row(id, store.getKey(), store.getValue().asBoolean() ? "yes" : "not yet"));
        });
        print(table);
    }
}
