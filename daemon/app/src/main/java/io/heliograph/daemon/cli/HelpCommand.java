package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code heliograph help}. */
@Command(
        name = "help",
        description = "Explain a command, or a topic: " + HelpCommand.TOPICS + ".",
        footer = {"heliograph help connection", "heliograph help cluster add"})
final class HelpCommand extends CliCommand {

    static final String TOPICS = "connection, exit-codes or orchestrator-client";

    @Parameters(
            paramLabel = "TOPIC",
            arity = "0..*",
            description = "The command or topic to explain. If you omit it, all commands are listed.")
    List<String> words = List.of();

    @Override
    public Integer call() {
        CommandLine root = Main.commandLine(console(), CommandRegistry.NAMES);
        String text = HelpPage.topic(root.getHelp(), String.join(" ", words))
                .orElseGet(() -> HelpPage.render(command(root).getHelp()));
        // ignores cli.yaml, so that help works while that file is invalid
        if (output == Output.json) {
            printedAsJson(ApiClient.object().put("help", text));
        } else {
            out().print(text);
            out().flush();
        }
        return ExitCodes.DONE;
    }

    private CommandLine command(CommandLine root) {
        CommandLine command = root;
        for (String word : words) {
            CommandLine below = command.getSubcommands().get(word);
            if (below == null) {
                throw CliException.usage(
                        "there is no help for '" + String.join(" ", words) + "'; name a command, or " + TOPICS);
            }
            command = below;
        }
        return command;
    }
}
