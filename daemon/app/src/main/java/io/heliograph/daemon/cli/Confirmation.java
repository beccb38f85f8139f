package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.terminal.CliException;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** The option {@code --yes}, and the prompt of a command that can lose data. */
final class Confirmation {

    @Option(
            names = "--yes",
            description = "Do not prompt for confirmation. You need this option when there is no terminal, as in"
                    + " a script.")
    boolean yes;

    /**
     * Returns only if the operator has given {@code --yes}, or has answered the question with yes.
     *
     * @param risk what the command can lose, as a clause for the error message
     * @param question prints what would happen, and returns the question; called only on a terminal
     * @throws CliException if the operator declines, or cannot be asked
     */
    void require(CliCommand command, String risk, Supplier<String> question) {
        if (yes) {
            return;
        }
        if (!command.console().environment().isInteractive() || command.isJson()) {
            throw CliException.usage(risk + "; without a terminal, or with JSON output, confirm it with --yes");
        }
        if (!command.console().confirm(question.get())) {
            throw CliException.refused("not confirmed; nothing changed");
        }
    }
}
