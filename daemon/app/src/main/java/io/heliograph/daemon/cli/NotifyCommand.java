package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code heliograph notify}. */
@Command(
        name = "notify",
        description = "Send a test notification to a node's webhook or notification command.",
        footer = "heliograph notify --test")
final class NotifyCommand extends ClientCommand {

    /** The node responds after two events, each of which can take the longest {@code notifications.timeout}. */
    private static final Duration TIMEOUT = Duration.ofMinutes(21);

    @Option(names = "--test", required = true, description = "Send a test event.")
    boolean test;

    @Override
    public Integer call() {
        JsonNode results = api(timeoutOr(TIMEOUT)).aboutOneNode().call("POST", "/v1/notify", ApiClient.object());
        if (!printedAsJson(results)) {
            results.properties()
                    .forEach(each -> printLine(each.getKey() + ": "
                            + (each.getValue().asText().isEmpty()
                                    ? "accepted"
                                    : "not accepted: " + each.getValue().asText())));
            if (results.isEmpty()) {
                printLine("no receivers: see notifications in the configuration");
            }
        }
        boolean allAccepted = !results.isEmpty()
                && results.properties().stream()
                        .allMatch(each -> each.getValue().asText().isEmpty());
        return allAccepted ? ExitCodes.DONE : ExitCodes.REFUSED;
    }
}
