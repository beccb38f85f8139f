package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph rejoin}. */
@Command(
        name = "rejoin",
        description = {
            "Make a server a replica of the master, for example after restoring its backup.",
            "The server must be a monitored server of the cluster, and must be read-only. It must"
                    + " not be replicating, or have transactions that the master lacks."
        },
        footer = "heliograph rejoin orders db1:3306")
final class RejoinCommand extends ClientCommand {

    @Parameters(index = "0", paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Parameters(index = "1", paramLabel = "SERVER", description = "The server, as HOST:PORT.")
    String server = "";

    @Override
    public Integer call() {
        JsonNode response;
        try (Progress progress = progress("attaching " + server)) {
            response = api(timeoutOr(ReparentCommand.TIMEOUT))
                    .call(
                            "POST",
                            ClusterCommand.path(alias) + "/rejoin",
                            new RequestBody().put("server", server).text());
        }
        if (!printedAsJson(response)) {
            String state = switch (response.path("outcome").asText()) {
                case "unchanged" -> " already replicates from ";
                case "pending" -> " will be attached, when its maintenance or the pause has ended, to ";
                default -> " replicates from ";
            };
            printLine(response.path("server").asText()
                    + state
                    + response.path("master").asText());
        }
        return ExitCodes.DONE;
    }
}
