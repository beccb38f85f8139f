package io.heliograph.daemon.cli;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Renders {@code --help}: commands and the command's own options first, then its examples, then the options that all
 * commands share. The examples are the {@code footer} of the command, which the manual pages also show.
 */
final class HelpPage {

    private static final Set<String> COMMON = Set.of(
            "--endpoint",
            "--timeout",
            "--token-file",
            "--ca",
            "--certificate",
            "--key",
            "--verbose",
            "--output",
            "--help",
            "--version");

    private HelpPage() {}

    static String render(Help help) {
        CommandSpec command = help.commandSpec();
        boolean isRoot = command.parent() == null;
        Map<Boolean, List<OptionSpec>> isCommon = command.options().stream()
                .sorted(Comparator.comparing(option -> option.longestName().equals("--wait")))
                .collect(Collectors.partitioningBy(option -> COMMON.contains(option.longestName())));
        List<OptionSpec> own = isCommon.getOrDefault(false, List.of());
        StringBuilder page = new StringBuilder("Usage: " + synopsis(command) + "\n" + help.description());
        if (isRoot) {
            CommandRegistry.TASKS.forEach(task -> section(page, task.heading(), commands(command, task.commands())));
        } else {
            section(page, "Commands", commands(command, command.subcommands().keySet()));
            section(page, "Arguments and options", arguments(help, command.positionalParameters(), own));
        }
        section(
                page,
                "Examples",
                String.join("\n", command.usageMessage().footer()).indent(2));
        section(
                page,
                "Connection and output options",
                arguments(help, List.of(), isCommon.getOrDefault(true, List.of())));
        if (isRoot) {
            section(page, "Options for compatibility with orchestrator-client", arguments(help, List.of(), own));
        }
        section(page, "Exit codes", help.exitCodeList());
        return page.toString();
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
        return names.stream()
                .flatMap(name -> Stream.ofNullable(parent.subcommands().get(name)))
                .map(command -> String.format(
                        "  %-14s %s%n",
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
