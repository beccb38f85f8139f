package io.heliograph.it.servers;

import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** A child process, with its output in a file; see {@link ProcessLogs}. */
public final class ProcessHost implements ServerHost {
    /** Stopped, zombie, or dead; a child stays a zombie while its parent is stopped. */
    private static final Set<String> NOT_RUNNING = Set.of("T", "Z", "X");

    private static final Duration EXIT_TIMEOUT = Patience.seconds(60);

    private final TestDirectory directory;
    private volatile List<String> command;
    private final Path output;
    private volatile @Nullable Process process;

    /**
     * Prepares a process without starting it.
     *
     * @param directory working directory, deleted by {@link #close}
     */
    public ProcessHost(TestDirectory directory, List<String> command) {
        this.directory = directory;
        this.command = List.copyOf(command);
        this.output = ProcessLogs.fileFor(directory);
    }

    /** Changes the words of the command line for the next start. */
    public void replaceInCommand(Map<String, String> replacements) {
        command = command.stream()
                .map(word -> replacements.getOrDefault(word, word))
                .toList();
    }

    @Override
    public void start() {
        ProcessBuilder builder = new ProcessBuilder(Commands.withDefaultHangUp(command));
        Commands.cleanEnvironment(builder);
        try {
            Process started = builder.directory(directory.path().toFile())
                    .redirectInput(Path.of("/dev/null").toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
                    .start();
            ChildProcesses.killAtExit(started.toHandle());
            process = started;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + command.get(0), e);
        }
    }

    @Override
    public void kill() {
        List<ProcessHandle> all = tree();
        all.forEach(ProcessHandle::destroyForcibly);
        Awaitility.await("end of " + command.get(0))
                .atMost(EXIT_TIMEOUT)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> !isAlive() && all.stream().noneMatch(ProcessHandle::isAlive));
    }

    /** The id of the process, which must be running. */
    long pid() {
        return tree().get(0).pid();
    }

    /** Sends SIGHUP to the process, not to its children. */
    public void hangUp() {
        signal("HUP");
    }

    /** Sends a signal, for example USR2, to the process, not to its children. */
    public void signal(String name) {
        Commands.signal(name, tree().subList(0, 1));
    }

    /** Sends SIGTERM, waits for the process to exit and returns the exit code. */
    public int terminate() {
        signal("TERM");
        return awaitExit();
    }

    /** Waits until the process exits by itself; returns the exit code. */
    public int awaitExit() {
        Process running = process;
        if (running == null) {
            throw new IllegalStateException(command.get(0) + " was never started");
        }
        Awaitility.await("end of " + command.get(0))
                .atMost(EXIT_TIMEOUT)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> !running.isAlive());
        return running.exitValue();
    }

    /** All output since the first start. */
    public String output() {
        return Commands.text(output);
    }

    @Override
    public Instant pause() {
        // finding the process and starting a shell take up to 50 ms, so the shell reads the clock
        String micros = Commands.run(List.of("bash", "-c", "echo ${EPOCHREALTIME/[.,]/}; kill -STOP " + pid()));
        List<ProcessHandle> all = tree();
        Commands.signal("STOP", all);
        Awaitility.await("stop of " + command.get(0))
                .atMost(EXIT_TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> all.stream().noneMatch(ProcessHost::hasRunningThreads));
        return Instant.EPOCH.plus(Long.parseLong(micros.strip()), ChronoUnit.MICROS);
    }

    @Override
    public void resume() {
        Commands.signal("CONT", tree());
    }

    @Override
    public boolean isAlive() {
        Process running = process;
        return running != null && running.isAlive();
    }

    @Override
    public String lastLines() {
        return Commands.lastLines(output);
    }

    @Override
    public void close() {
        kill();
        directory.close();
    }

    /** The process, then its descendants: PostgreSQL starts one process per connection. */
    private List<ProcessHandle> tree() {
        List<ProcessHandle> all = new ArrayList<>();
        Process running = process;
        if (running != null && running.isAlive()) {
            all.add(running.toHandle());
            try (Stream<ProcessHandle> children = running.descendants()) {
                children.forEach(all::add);
            }
        }
        return all;
    }

    /** Whether the kernel has not stopped all threads yet, which takes time after the signal. False without /proc. */
    private static boolean hasRunningThreads(ProcessHandle process) {
        Path tasks = Path.of("/proc", Long.toString(process.pid()), "task");
        try (Stream<Path> threads = Files.list(tasks)) {
            return threads.map(thread -> Commands.text(thread.resolve("stat")))
                    .map(stat -> stat.substring(stat.lastIndexOf(')') + 1).strip())
                    .anyMatch(state -> !state.isEmpty() && !NOT_RUNNING.contains(state.substring(0, 1)));
        } catch (IOException | UncheckedIOException e) {
            return false;
        }
    }
}
