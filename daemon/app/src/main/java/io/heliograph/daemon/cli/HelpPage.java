package io.heliograph.daemon.cli;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Renders {@code --help}, and the topics of {@code heliograph help}, which explain what all commands share. The
 * examples are the {@code footer} of the command, which the manual pages also show.
 */
final class HelpPage {

    private static final Set<String> CONNECTION =
            Set.of("--endpoint", "--timeout", "--token-file", "--ca", "--certificate", "--key", "--verbose");

    /** Listed after a command's other options. */
    private static final Set<String> GENERAL = Set.of("--wait", "--output", "--help", "--version");

    private HelpPage() {}

    static String render(Help help) {
        CommandSpec command = help.commandSpec();
        boolean isRoot = command.parent() == null;
        boolean isClient = command.userObject() instanceof ClientCommand;
        List<OptionSpec> own = options(command, name -> !(isClient && CONNECTION.contains(name))).stream()
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .sorted(Comparator.comparing(option -> GENERAL.contains(option.longestName())))
                .toList();
        StringBuilder page = new StringBuilder("Usage: " + synopsis(command) + "\n" + help.description());
        if (isRoot) {
            CommandRegistry.TASKS.forEach(task -> section(page, task.heading(), commands(command, task.commands())));
            section(page, "Options", arguments(help, List.of(), options(command, GENERAL::contains)));
        } else {
            section(page, "Commands", commands(command, command.subcommands().keySet()));
            section(page, "Arguments and options", arguments(help, command.positionalParameters(), own));
        }
        section(
                page,
                "Examples",
                String.join("\n", command.usageMessage().footer()).indent(2));
        return page + "\nSee also: " + (isClient ? "heliograph help connection, " : "")
                + "heliograph help exit-codes\n";
    }

    /**
     * Renders a topic; empty if there is none of this name.
     *
     * @param root the help of the root command
     */
    static Optional<String> topic(Help root, String name) {
        CommandSpec command = root.commandSpec();
        return switch (name) {
            case "connection" ->
                Optional.of("Options of every command that sends requests to a node:\n"
                        + arguments(root, List.of(), options(command, CONNECTION::contains))
                        + "\nSet their defaults in ~/.config/heliograph/cli.yaml, with the keys endpoints, token-file, ca,\n"
                        + "certificate and key.\n");
            case "exit-codes" ->
                Optional.of(
                        "Exit codes:\n" + root.exitCodeList()
                                + "\nstatus --check has the exit codes of a monitoring plugin instead; see heliograph status --help.\n");
            case "orchestrator-client" ->
                Optional.of("Usage: heliograph -c COMMAND [OPTION...]\n"
                        + arguments(
                                root,
                                List.of(),
                                options(command, each -> !CONNECTION.contains(each) && !GENERAL.contains(each))));
            default -> Optional.empty();
        };
    }

    private static List<OptionSpec> options(CommandSpec command, Predicate<String> isWanted) {
        return command.options().stream()
                .filter(option -> isWanted.test(option.longestName()))
                .toList();
    }

    private static void section(StringBuilder page, String heading, String body) {
        if (!body.isBlank()) {
            page.append('\n').append(heading).append(":\n").append(body);
        }
    }

    private static String synopsis(CommandSpec command) {
        StringBuilder line = new StringBuilder(command.qualifiedName());
        if (!command.subcommands().isEmpty()) {
            line.append(
                    command.parent() != null && command.userObject() instanceof CliCommand ? " [COMMAND]" : " COMMAND");
        }
        for (PositionalParamSpec parameter : command.positionalParameters()) {
            String label = parameter.paramLabel() + (parameter.isMultiValue() ? "..." : "");
            line.append(parameter.arity().min() == 0 ? " [" + label + "]" : " " + label);
        }
        command.options().stream()
                .filter(option -> option.required() && option.group() == null)
                .forEach(option -> line.append(' ')
                        .append(option.longestName())
                        .append(option.arity().max() == 0 ? "" : " " + option.paramLabel()));
        return line.append(" [OPTION...]").toString();
    }

    /** Each of these subcommands with the first line of its description. */
    private static String commands(CommandSpec parent, Collection<String> names) {
        int width = Math.max(14, names.stream().mapToInt(String::length).max().orElse(0) + 1);
        return names.stream()
                .flatMap(name -> Stream.ofNullable(parent.subcommands().get(name)))
                .map(command -> String.format(
                        "  %-" + width + "s %s%n",
                        command.getCommandName(),
                        command.getCommandSpec().usageMessage().description()[0]))
                .collect(Collectors.joining());
    }

    private static String arguments(Help help, List<PositionalParamSpec> parameters, List<OptionSpec> options) {
        Help.Layout layout = help.createDefaultLayout(options, parameters, help.colorScheme());
        layout.addAllPositionalParameters(parameters, help.parameterLabelRenderer());
        layout.addAllOptions(options, help.parameterLabelRenderer());
        return layout.toString();
    }
}
