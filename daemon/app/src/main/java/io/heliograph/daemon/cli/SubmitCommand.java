package io.heliograph.daemon.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph submit}. */
@Command(
        name = "submit",
        description = "Write the current master of one cluster, or of all, to every store again.",
        footer = {"heliograph submit", "heliograph submit orders --wait all"})
final class SubmitCommand extends WriteCommand {

    @Parameters(paramLabel = "ALIAS", arity = "0..1", description = "The name of one cluster. Default: all clusters.")
    @Nullable
    String alias;

    @Override
    public Integer call() {
        return write("POST", (alias == null ? "/v1" : ClusterCommand.path(alias)) + "/submit", "");
    }
}
