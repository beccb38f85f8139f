package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;

/** {@code heliograph completion}. */
@Command(
        name = "completion",
        description = {"Print a shell completion script.", "Load it with: source <(heliograph completion bash)"},
        footer = "heliograph completion bash")
final class CompletionCommand extends CliCommand {

    /**
     * Picocli completes only words that are known beforehand, so this function runs first, and asks the nodes for the
     * aliases. It never passes them to {@code compgen}, which would execute a command substitution in one.
     */
    private static final String ALIASES = """

            _complete_heliograph_with_aliases() {
              local word="${COMP_WORDS[COMP_CWORD]}" name rest
              case "${COMP_WORDS[*]:1:$((COMP_CWORD - 1))}" in
                %s)
                  if [[ "$word" != -* ]]; then
                    COMPREPLY=()
                    while read -r name rest; do
                      [[ "$name" != "$word"* ]] || COMPREPLY+=("$(printf %%q "$name")")
                    done < <("${COMP_WORDS[0]}" cluster list --output text --timeout 2s 2>/dev/null | tail -n +2)
                    return
                  fi
                  ;;
              esac
              _complete_heliograph "$@"
            }
            complete -F _complete_heliograph_with_aliases -o default heliograph
            """;

    enum Shell {
        bash,
        zsh
    }

    @Parameters(paramLabel = "SHELL", description = "Your shell, bash or zsh.")
    Shell shell = Shell.bash;

    @Override
    public Integer call() {
        CommandLine all = Main.commandLine(console(), CommandRegistry.NAMES);
        String script = AutoComplete.bash(all.getCommandName(), all)
                + ALIASES.formatted(commandsWithAlias(all.getCommandSpec())
                        .map(command -> "'" + command + "'")
                        .sorted()
                        .collect(Collectors.joining(" | ")));
        if (!printedAsJson(ApiClient.object().put("script", script))) {
            out().print(script);
            out().flush();
        }
        return ExitCodes.DONE;
    }

    /** The commands at and below this one whose first parameter is an alias, such as {@code cluster show}. */
    private static Stream<String> commandsWithAlias(CommandSpec command) {
        Stream<String> own = command.positionalParameters().stream()
                .limit(1)
                .filter(parameter -> parameter.paramLabel().equals("ALIAS"))
                .map(parameter -> command.qualifiedName().split(" ", 2)[1]);
        return Stream.concat(
                own, command.subcommands().values().stream().flatMap(each -> commandsWithAlias(each.getCommandSpec())));
    }
}
