package io.heliograph.daemon.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph acknowledge}. */
@Command(
        name = "acknowledge",
        description = "End the cooldown that follows an automatic failover.",
        footer = {"heliograph acknowledge orders", "heliograph acknowledge orders --server db1:3306"})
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

    @Override
    public Integer call() {
        return write(
                "POST",
                ClusterCommand.path(alias) + "/acknowledge",
                new RequestBody().put("server", server).text());
    }
}
