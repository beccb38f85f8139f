package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph leader}. */
@Command(
        name = "leader",
        description = "Show which node is the Raft leader, or transfer leadership.",
        footer = "heliograph leader",
        subcommands = {LeaderCommand.Transfer.class})
final class LeaderCommand extends ClientCommand {

    @Override
    public Integer call() {
        JsonNode node = api().get("/v1/node", LeaderCommand::hasLeader);
        JsonNode leader = node.path("leader");
        if (!hasLeader(node)) {
            throw new CliException(
                    ExitCodes.NOT_REACHABLE,
                    node.path("id").asText("the node") + " cannot reach a leader; see heliograph status");
        }
        return print(
                leader, leader.path("id").asText() + " " + leader.path("http").asText());
    }

    private static boolean hasLeader(JsonNode node) {
        return !node.path("leader").isNull() && node.path("hasQuorum").asBoolean();
    }

    /** {@code heliograph leader transfer}. */
    @Command(
            name = "transfer",
            description = "Transfer leadership to another node.",
            footer = "heliograph leader transfer dc2")
    static final class Transfer extends ClientCommand {

        @Parameters(paramLabel = "NODE", description = "The id of the node that should become the leader.")
        String to = "";

        @Override
        public Integer call() {
            JsonNode response =
                    api().call("POST", "/v1/leader", ApiClient.object().put("to", to));
            String leader = response.path("leader").asText();
            return print(
                    response,
                    response.path("changed").asBoolean(true)
                            ? leader + " is the leader"
                            : "unchanged: " + leader + " is the leader already");
        }
    }
}
