package io.heliograph.daemon.cli.terminal;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Environment of the command line.
 *
 * @param variables environment variables
 * @param outIsTerminal whether standard output is a terminal
 * @param errIsTerminal whether standard error is a terminal
 * @param inIsTerminal whether standard input is a terminal
 */
public record CliEnvironment(
        Map<String, String> variables, boolean outIsTerminal, boolean errIsTerminal, boolean inIsTerminal) {

    /** System property set by the start script: lists {@code in}, {@code out} and {@code err} if they are terminals. */
    static final String TERMINALS = "heliograph.terminals";

    /** The environment of this process. */
    public static CliEnvironment ofProcess() {
        String terminals = System.getProperty(TERMINALS, "");
        return new CliEnvironment(
                System.getenv(), terminals.contains("out"), terminals.contains("err"), terminals.contains("in"));
    }

    /** Whether the operator can see a prompt and answer it. */
    public boolean isInteractive() {
        return inIsTerminal && outIsTerminal;
    }

    /** The value of a variable; empty when it is unset or blank. */
    public Optional<String> variable(String name) {
        return Optional.ofNullable(variables.get(name)).filter(value -> !value.isBlank());
    }

    /** Whether colours are allowed; see no-color.org. */
    boolean allowsColours() {
        return variable("NO_COLOR").isEmpty()
                && !variables.getOrDefault("TERM", "").equals("dumb");
    }

    /** The user's home directory; empty when {@code HOME} is not set. */
    public Optional<Path> home() {
        return variable("HOME").map(Path::of);
    }

    /** Path of the user's settings file, which need not exist; empty when the user has no home directory. */
    public Optional<Path> settingsFile() {
        return variable("XDG_CONFIG_HOME")
                .map(Path::of)
                .filter(Path::isAbsolute)
                .or(() -> home().map(home -> home.resolve(".config")))
                .map(directory -> directory.resolve("heliograph").resolve("cli.yaml"));
    }
}
