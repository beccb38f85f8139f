package io.heliograph.daemon.cli.terminal;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.text.SafeText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.List;

/**
 * Standard output and standard error of a command. An error is printed as {@code heliograph: …}, or, in JSON mode, as
 * one object on standard error: the server's error response if there was one, with {@code detail} and {@code exitCode}.
 */
public final class Console {

    private final PrintWriter out;
    private final PrintWriter err;
    private final CliEnvironment environment;
    private final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset()));
    private boolean isJson;
    private boolean isCheck;

    public Console(PrintWriter out, PrintWriter err, CliEnvironment environment) {
        this.out = out;
        this.err = err;
        this.environment = environment;
    }

    public PrintWriter out() {
        return out;
    }

    public PrintWriter err() {
        return err;
    }

    public CliEnvironment environment() {
        return environment;
    }

    /** Switches errors between JSON and text. */
    public void json(boolean enabled) {
        isJson = enabled;
    }

    /** Makes {@link #fail} report errors as a monitoring plugin does, for which 1 and 2 describe the service. */
    public void check(boolean enabled) {
        isCheck = enabled;
    }

    /** Prints the output of a monitoring plugin, in which {@code |} would start the performance data. */
    public void printCheck(String line) {
        printLine(line.replace('|', '/'));
    }

    public boolean usesColours() {
        return environment.outIsTerminal() && environment.allowsColours();
    }

    /** Prints a line that may contain unsafe text, for example from a server. */
    public void printLine(String line) {
        out.println(SafeText.line(line));
    }

    /** Prints a line to standard error that is not an error. */
    public void printNote(String line) {
        err.println("heliograph: " + SafeText.line(line));
    }

    /** Prompts on standard output and reads a line of standard input. End of input, or a read error, means no. */
    public boolean confirm(String question) {
        out.print(SafeText.line(question) + " [y/N] ");
        out.flush();
        try {
            String answer = in.readLine();
            return answer != null && answer.strip().matches("(?i)y|yes");
        } catch (IOException e) {
            return false;
        }
    }

    /** Prints the reason why a command failed, and returns the exit code of the process. */
    public int fail(CliException failure) {
        int exitCode = isCheck ? ExitCodes.CHECK_UNKNOWN : failure.exitCode();
        if (isCheck && !isJson) {
            printCheck("UNKNOWN: " + failure.message().replace("\n", "; "));
        } else {
            printError(failure, exitCode);
        }
        return exitCode;
    }

    private void printError(CliException failure, int exitCode) {
        List<String> lines = failure.message().lines().toList();
        if (isJson) {
            ObjectNode problem = failure.response() == null
                    ? JsonNodeFactory.instance.objectNode()
                    : failure.response().deepCopy();
            if (!problem.has("detail")) {
                problem.put("detail", String.join("; ", lines));
            }
            problem.put("exitCode", exitCode);
            if (lines.size() > 1 && failure.response() == null) {
                ArrayNode problems = problem.putArray("problems");
                lines.forEach(problems::add);
            }
            err.println(SafeText.json(StreamingJson.text(problem)));
            return;
        }
        boolean isRed = environment.errIsTerminal() && environment.allowsColours();
        String name = isRed ? "\u001b[31mheliograph:\u001b[0m " : "heliograph: ";
        lines.forEach(line -> err.println((line.startsWith(CliException.ITEM) ? "" : name) + SafeText.line(line)));
    }
}
