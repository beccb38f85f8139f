package io.heliograph.daemon.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph acknowledge}. */
@Command(
        name = "acknowledge",
        description = "End the cooldown that follows an automatic failover.",
        footer = {
            "heliograph acknowledge orders",
            "heliograph acknowledge orders --server db1:3306",
            "heliograph acknowledge orders --stopped db3:3306"
        })
final class AcknowledgeCommand extends WriteCommand {

    @Parameters(paramLabel = "ALIAS", description = ALIAS)
    String alias = "";

    @Option(
            names = "--server",
            paramLabel = "SERVER",
            description = "Instead, accept the data that is now at this address, for example after a rebuild. Clears"
                    + " identity-changed and missing-transactions.")
    @Nullable
    String server;

    @Option(
            names = "--stopped",
            paramLabel = "SERVER",
            description =
                    "Instead, declare that this unreachable replica is stopped, so that it leaves the semi-sync set. If it is only"
                            + " cut off from the nodes, a failover can lose writes.")
    @Nullable
    String stopped;

    @Override
    public Integer call() {
        return write(
                "POST",
                ClusterCommand.path(alias) + "/acknowledge",
                new RequestBody().put("server", server).put("stopped", stopped).text());
    }
}
