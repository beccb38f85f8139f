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
            "Attach a server to the master, for example after a restore from a backup.",
            "The server must be one of the cluster's, read-only, not replicating, and without errant transactions."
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
            String state =
                    switch (response.path("outcome").asText()) {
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
