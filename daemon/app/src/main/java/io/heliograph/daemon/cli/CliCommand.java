package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.client.CliSettings;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.cli.terminal.Console;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.cli.terminal.Progress;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import io.heliograph.daemon.cli.terminal.Table;
import io.heliograph.daemon.json.InvalidField;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Base class of commands that print text or JSON. */
abstract class CliCommand implements Callable<Integer> {

    /** Options whose name is not that of their request field in kebab case. */
    private static final Map<String, String> OPTION_OF_FIELD = Map.of(
            "servers", "server",
            "addServers", "server",
            "dataCentres", "server",
            "removeServers", "remove-server",
            "monitor", "no-monitor",
            "clusters", "cluster",
            "to", "node");

    enum Output {
        text,
        json
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description = "The output format, text or json. Default: text.")
    @Nullable
    Output output;

    @Spec
    @Nullable
    CommandSpec spec;

    private @Nullable CliSettings settings;

    final CommandSpec spec() {
        if (spec == null) {
            throw new IllegalStateException("command was not created by picocli");
        }
        return spec;
    }

    Console console() {
        return ((Main) spec().root().userObject()).console();
    }

    PrintWriter out() {
        return console().out();
    }

    /** The nearest command above that has the same options: users may place an option before the subcommand. */
    @Nullable
    CliCommand parentCommand() {
        for (CommandSpec above = spec().parent(); above != null; above = above.parent()) {
            if (above.userObject() instanceof CliCommand command) {
                return command;
            }
        }
        return null;
    }

    /** The user's settings, read once. */
    CliSettings settings() {
        CliSettings read = settings;
        if (read == null) {
            read = CliSettings.read(console().environment());
            settings = read;
        }
        return read;
    }

    private @Nullable Output givenOutput() {
        CliCommand parent = parentCommand();
        return output != null || parent == null ? output : parent.givenOutput();
    }

    /** Whether to print JSON. Also sets the format of errors printed from now on. */
    boolean isJson() {
        Output given = givenOutput();
        boolean json = given == null ? settings().json() : given == Output.json;
        console().json(json);
        return json;
    }

    /** Sets the format of an error that occurred before the command called {@link #isJson}. */
    void applyOutputFormat() {
        try {
            isJson();
        } catch (CliException e) {
            console().json(false); // the user's settings are invalid
        }
    }

    /** Prints the value if the output format is JSON; otherwise returns false. */
    boolean printedAsJson(JsonNode value) {
        if (!isJson()) {
            return false;
        }
        out().println(SafeText.json(StreamingJson.pretty(value)));
        return true;
    }

    /** Prints the value as JSON, or else runs {@code asText}. Returns {@link ExitCodes#DONE}. */
    int print(JsonNode value, Runnable asText) {
        if (!printedAsJson(value)) {
            asText.run();
        }
        return ExitCodes.DONE;
    }

    /** As {@link #print(JsonNode, Runnable)}, for one line of text. */
    int print(JsonNode value, String line) {
        return print(value, () -> printLine(line));
    }

    /** As {@link #print(JsonNode, Runnable)}, for the response of a dry run that lists {@code effects}. */
    int printEffects(JsonNode response) {
        return print(
                response,
                () -> response.path("effects").findValuesAsText("text").forEach(this::printLine));
    }

    /** Shows progress on a terminal until it is closed. */
    Progress progress(String task) {
        return new Progress(console().err(), console().environment().errIsTerminal(), task);
    }

    /** Prints a line that may contain unsafe text, for example from a server. */
    void printLine(String line) {
        console().printLine(line);
    }

    /** Prints the {@code warnings} of a response to standard error. */
    void printWarnings(JsonNode response) {
        response.path("warnings").forEach(warning -> console().printNote("warning: " + warning.asText()));
    }

    /** The message of a failure, with this command's option or parameter instead of the invalid field. */
    String withOptionName(CliException failure) {
        JsonNode response = failure.response();
        String field = response == null ? "" : response.path("field").asText();
        String name = OPTION_OF_FIELD.getOrDefault(field, ClustersFile.key(field));
        String label = name.toUpperCase(Locale.ROOT);
        boolean isOption = spec().findOption("--" + name) != null;
        return isOption
                        || spec().positionalParameters().stream()
                                .anyMatch(each -> each.paramLabel().equals(label))
                ? failure.message().replace(InvalidField.subject(field), isOption ? "--" + name : label)
                : failure.message();
    }

    void print(Table table) {
        table.lines(console().usesColours()).forEach(out()::println);
    }
}
