package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.Console;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Result of a command.
 *
 * @param exitCode exit code of the process
 * @param out standard output
 * @param err standard error
 */
public record Run(int exitCode, String out, String err) {

    /** Runs a command without a terminal and environment variables. */
    public static Run of(String... arguments) {
        return in(new CliEnvironment(Map.of(), false, false, false), arguments);
    }

    static Run in(CliEnvironment environment, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Console console = new Console(new PrintWriter(out, true), new PrintWriter(err, true), environment);
        int code = Main.run(arguments, console);
        return new Run(code, out.toString(), err.toString());
    }

    /** Runs a command that reads {@code input} from standard input, which is a terminal or a pipe. */
    static Run typing(String input, boolean isTerminal, String... arguments) {
        InputStream original = System.in;
        System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        try {
            return in(new CliEnvironment(Map.of(), isTerminal, false, isTerminal), arguments);
        } finally {
            System.setIn(original);
        }
    }

    /** The same with environment variables. */
    public static Run with(Map<String, String> environment, String... arguments) {
        return in(new CliEnvironment(environment, false, false, false), arguments);
    }

    /** The same with the endpoint of a server. */
    public static Run at(FakeServer server, String... arguments) {
        return atUrl(server.url(), arguments);
    }

    public static Run atUrl(String url, String... arguments) {
        List<String> all = new ArrayList<>(Arrays.asList(arguments));
        all.add("--endpoint");
        all.add(url);
        return of(all.toArray(String[]::new));
    }

    public void expectDone(String... lines) {
        assertThat(err).isEmpty();
        assertThat(out.lines()).containsExactly(lines);
        assertThat(exitCode).isZero();
    }

    public void expectFailure(int code, String... words) {
        assertThat(err).startsWith("heliograph: ");
        for (String word : words) {
            assertThat(err).contains(word);
        }
        assertThat(err.lines()).hasSize(1);
        assertThat(exitCode).isEqualTo(code);
    }
}
