package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.FileNames;
import io.heliograph.core.config.Suggestion;
import io.heliograph.core.config.Version;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.client.ClientCredentials;
import io.heliograph.daemon.cli.client.Endpoint;
import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.Console;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.StandardOutput;
import io.heliograph.daemon.node.StartupException;
import io.heliograph.kv.ErrorMessages;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/** Entry point of the command line, and the root command. */
@Command(
        name = "heliograph",
        description = {
            "Publish the master of each database cluster to every data centre.",
            "Heliograph's nodes agree on each master through Raft, and write its address to the"
                    + " stores that your proxies and applications read: Consul, ZooKeeper, etcd, Kubernetes or"
                    + " a SQL table.",
            "For MySQL and MariaDB, Heliograph can also perform switchovers and failovers."
                    + " Publishing is stable. Automatic failover and rebuild are beta."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "heliograph cluster add orders db1:3306",
            "heliograph publish orders db2:3306",
            "heliograph switchover --help"
        },
        usageHelpWidth = 100,
        mixinStandardHelpOptions = true,
        scope = CommandLine.ScopeType.INHERIT,
        versionProvider = Main.VersionText.class,
        synopsisSubcommandLabel = "COMMAND",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:The command succeeded.",
            "1:The command was refused, or failed.",
            "2:The command line or the configuration is invalid.",
            "3:No node was reachable, or there was no quorum. Nothing was changed.",
            "4:The change may have been made (outcome unknown). Check before you repeat it.",
            "5:The command failed halfway. Its output says what it has changed.",
            "6:The change is committed, but not delivered everywhere yet. Delivery continues.",
            "10:The node's data is corrupted, or its disk is full or read-only.",
            "11:The node's state machine failed, or its state differs from that of the majority.",
            "12:The node has no data, and its configuration lists no other member to join.",
            "13:An incompatible version of Heliograph wrote the node's data directory."
        })
public final class Main extends ClientCommand {

    /** Java's replacement for bytes that it cannot decode. */
    private static final char REPLACEMENT = '\uFFFD';

    static {
        // otherwise, picocli opens every jar in its search for Groovy, and loads converters that no option uses
        System.setProperty("picocli.disable.closures", "true");
        System.setProperty("picocli.converters.excludes", "java\\.(sql|time)\\..*");
    }

    @Option(
            names = {"-c", "-command", "--command"},
            paramLabel = "COMMAND",
            description = {"Run a command of orchestrator-client: " + OrchestratorCommands.KNOWN})
    @Nullable
    String command;

    @Option(
            names = {"-a", "-alias", "--alias"},
            paramLabel = "ALIAS",
            description = "The alias of the cluster that the command applies to.")
    @Nullable
    String alias;

    @Option(
            names = {"-i", "-instance", "--instance"},
            paramLabel = "HOST:PORT",
            description = "Select the cluster by one of its servers, or by its name.")
    @Nullable
    String instance;

    @Option(
            names = {"-H", "-hostname", "--hostname"},
            paramLabel = "HINT",
            description = "For raft-elect-leader, a part of the new leader's id or address.")
    @Nullable
    String hostname;

    @Option(
            names = {"-P", "-path", "--path"},
            paramLabel = "PATH",
            description = "For the command api, the path to request below /api/.")
    @Nullable
    String path;

    @Option(
            names = {"-U", "-api", "--api"},
            paramLabel = "URL",
            description = "The URLs of the nodes, separated by spaces. By default, the usual endpoints apply, or"
                    + " $ORCHESTRATOR_API if none are set.")
    @Nullable
    String api;

    @Option(
            names = {"-b", "-auth", "--auth"},
            paramLabel = "USER:PASSWORD",
            description = "This option is not supported, because other users can read command lines. Set"
                    + " ORCHESTRATOR_AUTH_USER and ORCHESTRATOR_AUTH_PASSWORD instead.")
    @Nullable
    String auth;

    private final Console console;

    Main(Console console) {
        this.console = console;
    }

    /** Runs a command and ends the process. */
    public static void main(String[] arguments) {
        StandardOutput output = new StandardOutput();
        PrintWriter out = new PrintWriter(output, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        Console console = new Console(out, err, CliEnvironment.ofProcess());
        int exitCode = run(arguments, console);
        if (out.checkError() && output.isIncomplete() && exitCode == ExitCodes.DONE) {
            exitCode = console.fail(CliException.refused("the command succeeded, but the output could not be written"));
        }
        System.exit(exitCode);
    }

    static int run(String[] arguments, Console console) {
        console.json(asksForJson(arguments));
        console.check(asksForCheck(arguments));
        for (String argument : arguments) {
            if (argument.indexOf(REPLACEMENT) >= 0) {
                return console.fail(
                        CliException.usage("cannot decode '" + argument + "' in this locale; set LC_ALL=C.UTF-8"));
            }
        }
        return commandLine(console, CommandRegistry.among(arguments)).execute(arguments);
    }

    /**
     * Creates the command line.
     *
     * @param commands names of the subcommands to include
     */
    static CommandLine commandLine(Console console, List<String> commands) {
        CommandLine line = new CommandLine(new Main(console));
        commands.forEach(name -> line.addSubcommand(name, CommandRegistry.create(name)));
        return line.setOut(console.out())
                .setErr(console.err())
                .setColorScheme(Help.defaultColorScheme(console.usesColours() ? Ansi.ON : Ansi.OFF))
                .setHelpSectionMap(Map.of("page", HelpPage::render))
                .setHelpSectionKeys(List.of("page"))
                .setCaseInsensitiveEnumValuesAllowed(false)
                .registerConverter(Long.class, Main::parseNumber)
                .registerConverter(Path.class, Main::parsePath)
                // a value can start with @: do not replace it with the content of a file
                .setExpandAtFiles(false)
                .setExecutionExceptionHandler((failure, used, parsed) -> failed(failure, used.getCommand(), console))
                .setParameterExceptionHandler((failure, given) -> invalidUsage(failure, console));
    }

    private static Long parseNumber(String text) {
        try {
            return Long.valueOf(text);
        } catch (NumberFormatException e) {
            throw new TypeConversionException("'" + text + "' is not a whole number, or too large");
        }
    }

    private static Path parsePath(String text) {
        try {
            return FileNames.resolve(Path.of(""), text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /** Whether to print errors as JSON before the options are parsed. */
    private static boolean asksForJson(String[] arguments) {
        List<String> words = Arrays.asList(arguments);
        int option = Math.max(words.lastIndexOf("-o"), words.lastIndexOf("--output"));
        return words.contains("--output=json")
                || words.contains("-ojson")
                || words.contains("-o=json")
                || (option >= 0
                        && option + 1 < words.size()
                        && words.get(option + 1).equals("json"));
    }

    /** Whether this is {@code status --check}, even if the other arguments cannot be parsed. */
    private static boolean asksForCheck(String[] arguments) {
        List<String> words = Arrays.asList(arguments);
        return words.contains("--check")
                && words.stream()
                        .filter(CommandRegistry.NAMES::contains)
                        .limit(1)
                        .allMatch("status"::equals);
    }

    private static int failed(Exception failure, Object command, Console console) {
        CliException known = explain(failure);
        if (command instanceof CliCommand cli) {
            cli.applyOutputFormat();
            known = new CliException(known.exitCode(), cli.withOptionName(known), known.response());
        }
        return console.fail(known);
    }

    private static CliException explain(Exception failure) {
        return switch (failure) {
            case CliException known -> known;
            case ConfigurationException _ -> CliException.usage(String.valueOf(failure.getMessage()));
            case StartupException startup -> new CliException(startup.exitCode(), String.valueOf(startup.getMessage()));
            default -> CliException.refused("unexpected error: " + ErrorMessages.oneLine(failure));
        };
    }

    private static int invalidUsage(ParameterException failure, Console console) {
        CommandLine command = failure.getCommandLine();
        String name = command.getCommandSpec().qualifiedName();
        // picocli reports a missing required option first, although a mistyped one is often the cause
        String message = command.getUnmatchedArguments().stream()
                .findFirst()
                .flatMap(word -> suggestion(command.getCommandSpec(), word.split("=", 2)[0]))
                .orElse(String.valueOf(failure.getMessage()));
        return console.fail(CliException.usage(
                SafeText.line(message) + (message.endsWith("?") ? " See " : "; see ") + name + " --help"));
    }

    /** The error message for an argument that {@code command} does not know; empty if there is nothing to suggest. */
    private static Optional<String> suggestion(CommandSpec command, String word) {
        if (word.startsWith("-")) {
            List<String> options = Stream.concat(
                            command.optionsMap().keySet().stream(), command.negatedOptionsMap().keySet().stream())
                    .filter(option -> option.startsWith("--"))
                    .toList();
            return Suggestion.nearest(options, word)
                    .map(option -> "unknown option '" + word + "'; did you mean '" + option + "'?");
        }
        if (command.name().equals("failover")) {
            return Optional.of(
                    "failover promotes a replica and takes no MASTER; to publish a master, use 'heliograph publish ALIAS"
                            + " MASTER'; to choose the replica, use --candidate");
        }
        if (command.name().equals("switchover") && word.contains(":")) {
            return Optional.of("unexpected argument '" + word + "'; did you mean '--candidate " + word + "'?");
        }
        return similarCommand(command, word)
                .map(similar -> "unknown command '" + word + "'; did you mean '" + similar + "'?");
    }

    /**
     * Finds {@code cluster list} for {@code cluster lsit} and for {@code list}, and {@code failover} for
     * {@code cluster failover}.
     */
    private static Optional<String> similarCommand(CommandSpec command, String word) {
        boolean isRoot = command.parent() == null;
        if (!isRoot && command.subcommands().isEmpty()) {
            return Optional.empty();
        }
        if (CommandRegistry.NAMES.contains(word)) {
            return Optional.of(command.root().name() + " " + word);
        }
        return command.subcommands().values().stream()
                .flatMap(child -> Stream.ofNullable(child.getSubcommands().get(word)))
                .map(grandchild -> grandchild.getCommandSpec().qualifiedName())
                .findFirst()
                .or(() -> Suggestion.nearest(
                                isRoot
                                        ? CommandRegistry.NAMES
                                        : command.subcommands().keySet(),
                                word)
                        .map(nearest -> command.qualifiedName() + " " + nearest));
    }

    @Override
    Console console() {
        return console;
    }

    /** Runs a command of orchestrator-client. */
    @Override
    public Integer call() {
        if (command == null) {
            throw CliException.usage("missing command; see heliograph --help");
        }
        if (auth != null) {
            throw CliException.usage(
                    "-b is not supported, because other users could read the password; set ORCHESTRATOR_AUTH_USER and"
                            + " ORCHESTRATOR_AUTH_PASSWORD, or use --token-file");
        }
        OrchestratorCommands commands = new OrchestratorCommands(this);
        JsonNode response = commands.run(command);
        if (!printedAsJson(response)) {
            commands.lines(command, response).forEach(this::printLine);
        }
        return ExitCodes.DONE;
    }

    @Override
    List<Endpoint> chosenEndpoints() {
        return api == null ? super.chosenEndpoints() : separated(api);
    }

    @Override
    List<Endpoint> fallbackEndpoints() {
        Optional<String> urls = console.environment().variable("ORCHESTRATOR_API");
        return command == null || urls.isEmpty() ? super.fallbackEndpoints() : separated(urls.get());
    }

    private static List<Endpoint> separated(String urls) {
        return Arrays.stream(urls.strip().split("[ ,]+")).map(Endpoint::parse).toList();
    }

    @Override
    Optional<String> fallbackAuthorization() {
        return command == null ? Optional.empty() : ClientCredentials.ofOrchestrator(console.environment());
    }

    /** Output of {@code --version}. */
    static final class VersionText implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"heliograph " + Version.TEXT};
        }
    }
}
