package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import io.heliograph.daemon.cli.terminal.Table;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph abort}. */
@Command(
        name = "abort",
        description = {
            "End a running switchover or failover, and show the state of each server.",
            "A switchover that has not published its candidate rolls back. Otherwise the servers stay as they are."
        },
        footer = "heliograph abort orders")
final class AbortCommand extends ClientCommand {

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Override
    public Integer call() {
        JsonNode response;
        try (Progress progress = progress("aborting")) {
            response = api(timeoutOr(ReparentCommand.TIMEOUT)).call("POST", ClusterCommand.path(alias) + "/abort", "");
        }
        if (printedAsJson(response)) {
            return ExitCodes.DONE;
        }
        printLine(
                response.path("aborted").asBoolean()
                        ? response.at("/lastOperation/kind").asText("operation") + " of " + alias + " aborted"
                        : "no switchover or failover of " + alias + " is running");
        printLine("master " + response.path("master").asText()
                + (response.path("blank").asBoolean() ? "; the keys are empty" : " is published"));
        if (response.hasNonNull("cooldownUntil")) {
            printLine("automatic failover is " + (response.path("cooldownBegan").asBoolean() ? "now" : "still")
                    + " in cooldown until " + response.path("cooldownUntil").asText()
                    + "; end it with heliograph acknowledge " + alias);
        }
        Table table = new Table(List.of("SERVER", "ROLE", "SOURCE", "REPLICATION", "NOTE"), "ROLE");
        response.path("servers")
                .forEach(server -> table.row(
                        server.path("server").asText(),
                        ClusterText.role(server),
                        server.path("source").asText(""),
                        server.hasNonNull("source") ? replication(server) : "",
                        server.path("note").asText()));
        print(table);
        printLine("next: " + response.path("nextStep").asText());
        return ExitCodes.DONE;
    }

    private static String replication(JsonNode server) {
        if (server.path("receiving").asBoolean()) {
            return server.path("applying").asBoolean() ? "running" : "receiver only";
        }
        return server.path("applying").asBoolean() ? "applier only" : "stopped";
    }
}
