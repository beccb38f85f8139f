package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph completion}. */
@Command(
        name = "completion",
        description = {"Print a shell completion script.", "Load it with: source <(heliograph completion bash)"},
        footer = "heliograph completion bash")
final class CompletionCommand extends CliCommand {

    enum Shell {
        bash,
        zsh
    }

    @Parameters(paramLabel = "SHELL", description = "bash or zsh")
    Shell shell = Shell.bash;

    @Override
    public Integer call() {
        CommandLine all = Main.commandLine(console(), CommandRegistry.NAMES);
        String script = AutoComplete.bash(all.getCommandName(), all);
        if (!printedAsJson(ApiClient.object().put("script", script))) {
            out().print(script);
            out().flush();
        }
        return ExitCodes.DONE;
    }
}
