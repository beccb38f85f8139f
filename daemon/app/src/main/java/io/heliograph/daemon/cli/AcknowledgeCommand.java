package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph acknowledge}. */
@Command(
        name = "acknowledge",
        description = {
            "End the cooldown that follows an automatic failover, and the problems of a rejected publish, lost writes and a failed rebuild.",
            "During the cooldown, which lasts up to an hour by default, the cluster does not fail over"
                    + " automatically again. If the master is dead and nothing else blocks its failover, this"
                    + " command starts that failover at once."
        },
        footer = "heliograph acknowledge orders")
final class AcknowledgeCommand extends WriteCommand {

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Override
    public Integer call() {
        return write("POST", ClusterCommand.path(alias) + "/acknowledge", "{}");
    }

    @Override
    String summary(JsonNode response) {
        return summary(
                response,
                alias + " is acknowledged; heliograph status shows any problem that remains",
                alias + " is not in cooldown");
    }
}
