package io.heliograph.daemon.cli;

import static io.heliograph.testing.ReferencePage.markdown;
import static io.heliograph.testing.ReferencePage.table;

import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.Console;
import io.heliograph.testing.ReferencePage;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Generates {@code docs/reference/cli.md} from the help texts. */
class CliReferenceTest {

    private final PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    private final CommandLine root = Main.commandLine(
            new Console(nowhere, nowhere, new CliEnvironment(Map.of(), false, false, false)), CommandRegistry.NAMES);

    @Test
    void when_the_page_is_generated_then_it_equals_the_committed_one() throws IOException {
        ReferencePage.check(
                "cli.md", Map.of("commands", commands(), "settings", settings(), "exit-codes", exitCodes()));
    }

    private String commands() {
        return CommandRegistry.TASKS.stream()
                .map(task -> "### " + task.heading() + "\n\n"
                        + table(
                                List.of("command", "task"),
                                task.commands().stream()
                                        .map(root.getSubcommands()::get)
                                        .flatMap(this::rows)))
                .collect(Collectors.joining("\n"));
    }

    /** The command, unless it only groups others, and its subcommands. */
    private Stream<List<String>> rows(CommandLine command) {
        Stream<List<String>> below = command.getSubcommands().values().stream().flatMap(this::rows);
        if (!(command.getCommand() instanceof CliCommand)) {
            return below;
        }
        String usage = HelpPage.render(command.getHelp()).lines().findFirst().orElseThrow();
        String synopsis = usage.replaceAll("^Usage: heliograph | \\[COMMAND]| \\[OPTION...]$", "");
        String task = command.getCommandSpec().usageMessage().description()[0];
        return Stream.concat(Stream.of(List.of(code(synopsis), markdown(task))), below);
    }

    private String settings() {
        CommandLine configure =
                root.getSubcommands().get("cluster").getSubcommands().get("configure");
        return table(
                List.of("option", "effect"),
                configure.getCommandSpec().options().stream()
                        .filter(option -> option.userObject() instanceof Field field
                                && field.getDeclaringClass() == ClusterConfigureCommand.class)
                        .map(option -> List.of(synopsis(option), markdown(String.join(" ", option.description())))));
    }

    private static String synopsis(OptionSpec option) {
        String name = option.negatable() ? option.longestName().replace("--", "--[no-]") : option.longestName();
        return code(option.arity().max() == 0 ? name : name + " " + option.paramLabel());
    }

    private String exitCodes() {
        return table(
                List.of("exit code", "meaning"),
                root.getCommandSpec().usageMessage().exitCodeList().entrySet().stream()
                        .map(each -> List.of(each.getKey(), each.getValue())));
    }

    /** A bar would end the table's cell. */
    private static String code(String text) {
        return "`" + text.replace("|", "` or `") + "`";
    }
}
