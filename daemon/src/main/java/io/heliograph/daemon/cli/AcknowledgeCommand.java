package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.terminal.CliException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code heliograph acknowledge}. */
@Command(
        name = "acknowledge",
        description = {
            "End a cooldown, accept a changed or stopped server, or release waiting failovers.",
            "If nothing else blocks it, the automatic failover of a dead master then starts at once."
        },
        footer = {
            "heliograph acknowledge orders",
            "heliograph acknowledge orders --server db1:3306",
            "heliograph acknowledge orders --stopped db3:3306",
            "heliograph acknowledge --failover-limit"
        })
final class AcknowledgeCommand extends WriteCommand {

    @Parameters(paramLabel = "ALIAS", arity = "0..1", description = ALIAS)
    String alias = "";

    @Option(
            names = "--failover-limit",
            description = "Without an alias: start all failovers that wait for the group's limit.")
    boolean failoverLimit;

    @Option(
            names = "--server",
            paramLabel = "SERVER",
            description =
                    "Instead, accept the data that is now at this address, for example after a restore. Clears"
                            + " identity-changed, missing-transactions, missing-schemas and a past divergence, and puts a server that a rebuild has left incomplete back into service, without a check. Needs the role admin.")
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
        if (failoverLimit ? !alias.isEmpty() || server != null || stopped != null : alias.isEmpty()) {
            throw CliException.usage("give either an alias, or only --failover-limit");
        }
        if (failoverLimit) {
            return write("POST", "/v1/failover-limit/release", "{}");
        }
        return write(
                "POST",
                ClusterCommand.path(alias) + "/acknowledge",
                new RequestBody().put("server", server).put("stopped", stopped).text());
    }
}
