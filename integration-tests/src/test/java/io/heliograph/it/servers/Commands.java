package io.heliograph.it.servers;

import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs short system commands, each with a timeout. */
public final class Commands {
    private static final long TIMEOUT_SECONDS = Patience.seconds(60).toSeconds();
    private static final int LAST_LINES = 30;
    private static final List<String> RESET_HANG_UP = List.of("env", "--default-signal=HUP");
    private static final boolean RESETS_SIGNALS = canResetSignals();

    private Commands() {}

    /**
     * Sends a signal ("STOP", "CONT", "KILL", "TERM") to processes by their ids.
     *
     * @param processes the first must exist; the others may exit meanwhile
     */
    public static void signal(String signal, List<ProcessHandle> processes) {
        if (processes.isEmpty()) {
            throw new IllegalStateException("cannot send SIG" + signal + ": the process does not run");
        }
        for (ProcessHandle process : processes) {
            try {
                // the shell's own kill: a minimal system lacks the program
                run(List.of("sh", "-c", "kill -" + signal + " " + process.pid()));
            } catch (IllegalStateException e) {
                if (process.equals(processes.get(0)) || process.isAlive()) {
                    throw e;
                }
            }
        }
    }

    /**
     * Runs a command to its end, and returns its output. If it fails, the exception contains the last lines of that.
     */
    public static String run(List<String> command) {
        try {
            Path output = Files.createTempFile("heliograph-command", ".log");
            try {
                Process process = new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
                ChildProcesses.killAtExit(process.toHandle());
                boolean ended = process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                if (!ended) {
                    process.destroyForcibly();
                }
                if (!ended || process.exitValue() != 0) {
                    String how = ended ? "exit " + process.exitValue() : "timed out after " + TIMEOUT_SECONDS + " s";
                    throw new IllegalStateException("%s: %s%n%s".formatted(command, how, lastLines(output)));
                }
                return text(output);
            } finally {
                Files.deleteIfExists(output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + command.get(0), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted in " + command.get(0), e);
        }
    }

    /**
     * Adds a prefix that resets SIGHUP to its default: a process inherits an ignored signal, and {@code nohup} ignores
     * this one. Returns the command unchanged where {@code env} cannot do it (coreutils before 8.31).
     */
    static List<String> withDefaultHangUp(List<String> command) {
        return RESETS_SIGNALS
                ? Stream.concat(RESET_HANG_UP.stream(), command.stream()).toList()
                : command;
    }

    private static boolean canResetSignals() {
        try {
            run(Stream.concat(RESET_HANG_UP.stream(), Stream.of("true")).toList());
            return true;
        } catch (IllegalStateException | UncheckedIOException e) {
            return false;
        }
    }

    /** Removes settings of the daemon and of the command line from the environment of a new process. */
    public static void cleanEnvironment(ProcessBuilder builder) {
        builder.environment().keySet().removeIf(name -> name.startsWith("HELIOGRAPH_"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("XDG_CONFIG_HOME", "/nonexistent"); // ignores cli.yaml of the developer
    }

    /** Last lines of an output file, for error messages. */
    public static String lastLines(Path file) {
        List<String> lines = text(file).lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - LAST_LINES), lines.size()));
    }

    /** Content of an output file; invalid UTF-8 is replaced. Empty if there is no file. */
    public static String text(Path file) {
        try {
            return Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
