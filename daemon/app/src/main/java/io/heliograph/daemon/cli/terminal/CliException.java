package io.heliograph.daemon.cli.terminal;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.text.SafeText;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Ends a command with an error message of one or more lines, and an exit code. */
public final class CliException extends RuntimeException {

    /** Prefix of a list item in a message. */
    static final String ITEM = "  - ";

    private final int exitCode;
    private final transient @Nullable ObjectNode response;

    public CliException(int exitCode, String message) {
        this(exitCode, message, null);
    }

    /**
     * @param response the server's error response, printed with {@code --output json}; null when there was none
     */
    public CliException(int exitCode, String message, @Nullable ObjectNode response) {
        super(message, null, false, false);
        this.exitCode = exitCode;
        this.response = response;
    }

    /** With the exit code {@link ExitCodes#USAGE}. */
    public static CliException usage(String message) {
        return new CliException(ExitCodes.USAGE, message);
    }

    /** With the exit code {@link ExitCodes#REFUSED}. */
    public static CliException refused(String message) {
        return new CliException(ExitCodes.REFUSED, message);
    }

    /**
     * This failure as the end of a command that has already changed something. The exit code becomes
     * {@link ExitCodes#PARTIAL}, unless the outcome of the failed step is unknown. The server's response is dropped,
     * because it may say that nothing was changed.
     *
     * @param changes one clause for each change, such as "store consul was adopted"; if empty, returns this failure
     */
    public CliException after(List<String> changes) {
        return changes.isEmpty()
                ? this
                : new CliException(
                        exitCode == ExitCodes.UNKNOWN ? exitCode : ExitCodes.PARTIAL,
                        String.join(", ", changes) + ", but the next step failed: " + message());
    }

    /** A message with a heading, and one line per item below it. */
    public static String list(String heading, List<String> items) {
        return items.stream()
                .map(item -> "\n" + ITEM + SafeText.line(item))
                .collect(Collectors.joining("", heading + ":", ""));
    }

    /** The message with its {@link #list} in the same line. */
    public String oneLine() {
        return message().replaceFirst("\n" + ITEM, " ").replace("\n" + ITEM, "; ");
    }

    public int exitCode() {
        return exitCode;
    }

    public String message() {
        return String.valueOf(getMessage());
    }

    /** The server's error response; null when there was none. */
    @Nullable
    public ObjectNode response() {
        return response;
    }
}
