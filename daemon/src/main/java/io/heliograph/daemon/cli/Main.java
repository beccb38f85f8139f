package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.daemon.cli.client.ClientCredentials;
import io.heliograph.daemon.cli.client.Endpoint;
import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.Console;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.StandardOutput;
import io.heliograph.daemon.config.Version;
import io.heliograph.daemon.text.SafeText;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Entry point of the command line, and the root command. */
@Command(
        name = "heliograph",
        description = "Publishes the master of each database cluster to every data centre.",
        mixinStandardHelpOptions = true,
        scope = CommandLine.ScopeType.INHERIT,
        versionProvider = Main.VersionText.class,
        synopsisSubcommandLabel = "COMMAND",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:done",
            "1:refused or failed",
            "2:invalid usage or configuration",
            "3:not reachable, or no quorum",
            "4:outcome unknown",
            "10:server: corrupted data",
            "11:server: state machine failed, or state differs from a majority",
            "12:server: empty node that knows no other member"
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
            description = "With -c: alias of the cluster.")
    @Nullable
    String alias;

    @Option(
            names = {"-i", "-instance", "--instance"},
            paramLabel = "HOST:PORT",
            description = "With -c: an instance of the cluster, or its name.")
    @Nullable
    String instance;

    @Option(
            names = {"-H", "-hostname", "--hostname"},
            paramLabel = "HINT",
            description = "With -c raft-elect-leader: part of the node's id or address.")
    @Nullable
    String hostname;

    @Option(
            names = {"-P", "-path", "--path"},
            paramLabel = "PATH",
            description = "With -c api: the path below /api/.")
    @Nullable
    String path;

    @Option(
            names = {"-U", "-api", "--api"},
            paramLabel = "URL",
            description = "With -c: like --endpoint, but separated by spaces. Default: that of --endpoint, then"
                    + " $ORCHESTRATOR_API.")
    @Nullable
    String api;

    @Option(
            names = {"-b", "-auth", "--auth"},
            paramLabel = "USER:PASSWORD",
            description = "Not supported: other users can read command lines. Set ORCHESTRATOR_AUTH_PASSWORD.")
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
            console.printError(
                    new CliException(ExitCodes.REFUSED, "the command succeeded, but the output could not be written"));
            exitCode = ExitCodes.REFUSED;
        }
        System.exit(exitCode);
    }

    static int run(String[] arguments, Console console) {
        console.json(asksForJson(arguments));
        for (String argument : arguments) {
            if (argument.indexOf(REPLACEMENT) >= 0) {
                console.printError(new CliException(
                        ExitCodes.USAGE, "cannot decode '" + argument + "' in this locale; set LC_ALL=C.UTF-8"));
                return ExitCodes.USAGE;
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
                .setCaseInsensitiveEnumValuesAllowed(false)
                .registerConverter(Long.class, Main::parseNumber)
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

    private static int failed(Exception failure, Object command, Console console) {
        if (command instanceof CliCommand cli) {
            cli.applyOutputFormat();
        }
        CliException known = failure instanceof CliException expected
                ? expected
                : new CliException(ExitCodes.REFUSED, "unexpected error: " + failure);
        console.printError(known);
        return known.exitCode();
    }

    private static int invalidUsage(ParameterException failure, Console console) {
        CommandLine command = failure.getCommandLine();
        String name = command.getCommandSpec().qualifiedName();
        String message = failure instanceof UnmatchedArgumentException unmatched
                ? unknownCommand(unmatched, command, name).orElseGet(failure::getMessage)
                : String.valueOf(failure.getMessage());
        console.printError(new CliException(ExitCodes.USAGE, SafeText.line(message) + "; see " + name + " --help"));
        return ExitCodes.USAGE;
    }

    /** Suggests {@code cluster set} for {@code set}. */
    private static Optional<String> unknownCommand(
            UnmatchedArgumentException failure, CommandLine command, String name) {
        String word = failure.getUnmatched().get(0);
        return command.getSubcommands().entrySet().stream()
                .filter(each -> each.getValue().getSubcommands().containsKey(word))
                .findFirst()
                .map(each -> "unknown command '" + word + "'; did you mean '" + name + " " + each.getKey() + " " + word
                        + "'?");
    }

    @Override
    Console console() {
        return console;
    }

    /** Runs a command of orchestrator-client. */
    @Override
    public Integer call() {
        if (command == null) {
            throw new CliException(ExitCodes.USAGE, "missing command; see heliograph --help");
        }
        if (auth != null) {
            throw new CliException(
                    ExitCodes.USAGE,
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
        CliEnvironment environment = console.environment();
        return command == null
                ? Optional.empty()
                : environment
                        .variable("ORCHESTRATOR_AUTH_USER")
                        .map(user -> ClientCredentials.basic(
                                user,
                                environment
                                        .variable("ORCHESTRATOR_AUTH_PASSWORD")
                                        .orElse("")));
    }

    /** Output of {@code --version}. */
    static final class VersionText implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"heliograph " + Version.TEXT};
        }
    }
}
