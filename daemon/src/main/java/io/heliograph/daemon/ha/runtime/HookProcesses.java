package io.heliograph.daemon.ha.runtime;

import io.heliograph.daemon.ha.control.Call;
import io.heliograph.daemon.ha.model.Hook;
import io.heliograph.daemon.text.SafeText;
import io.heliograph.net.HostPort;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs hooks as child processes; {@code docs/how-to/hooks.md} has their contract.
 *
 * <p>Threads: any; only {@link #close} blocks. A running hook holds no thread but the JDK's reaper of its process, so that any number of
 * hanging hooks delays no other. Its output goes to a file, because a pipe would need a reader.
 */
final class HookProcesses implements AutoCloseable {

    private static final String PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private static final int MAX_OUTPUT_MIB = 16;
    private static final int OUTPUT_CHECK_MILLIS = 100;
    private static final int MAX_LINE = 200;
    private static final int TAIL_BYTES = 4096;

    private final Map<Hook, Path> programs;
    private final Duration timeout;
    private final ExecutorService starts = LiveEnvironment.pool("hook-start", 4);
    /** Apart from the starts, because finding the descendants of a process reads the whole process table. */
    private final ExecutorService kills = LiveEnvironment.pool("hook-kill", 2);
    /** By alias. Completed with the reason to kill the hook; empty if it has exited. */
    private final Map<String, CompletableFuture<String>> ends = new ConcurrentHashMap<>();

    HookProcesses(Map<Hook, Path> programs, Duration timeout) {
        this.programs = programs;
        this.timeout = timeout;
    }

    /** See {@link Call.RunHook}. At most one may run for each cluster. */
    CompletableFuture<String> run(Call.RunHook call) {
        Path program = programs.get(call.hook());
        if (program == null) {
            return CompletableFuture.completedFuture(
                    "hooks." + call.hook().text() + " is set on another node, but not on the leader");
        }
        CompletableFuture<String> end = new CompletableFuture<>();
        ends.put(call.alias(), end);
        return CompletableFuture.completedFuture(call)
                .thenComposeAsync(unused -> end.isDone() ? end : start(program, call, end), starts)
                .whenComplete((failure, thrown) -> ends.remove(call.alias(), end));
    }

    /** Kills the cluster's hook and its descendants, if it is running. */
    void kill(String alias) {
        CompletableFuture<String> end = ends.get(alias);
        if (end != null) {
            end.complete("killed, because the leader no longer waits for it");
        }
    }

    private CompletableFuture<String> start(Path program, Call.RunHook call, CompletableFuture<String> end) {
        File output = null;
        try {
            output = Files.createTempFile("heliograph-hook", ".txt").toFile();
            return supervise(command(program, call).redirectOutput(output).start(), output, end);
        } catch (IOException e) {
            if (output != null) {
                output.delete();
            }
            return CompletableFuture.completedFuture(SafeText.line(String.valueOf(e.getMessage())));
        }
    }

    private static ProcessBuilder command(Path program, Call.RunHook call) {
        HostPort old = call.oldMaster();
        ProcessBuilder command = new ProcessBuilder(
                        program.toString(), call.alias(), old.host(), Integer.toString(old.port()))
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true);
        Map<String, String> environment = command.environment();
        environment.clear(); // the node's own can hold secrets
        environment.put("PATH", PATH);
        environment.put("HELIOGRAPH_HOOK", call.hook().text());
        environment.put("HELIOGRAPH_ATTEMPT", Long.toString(call.reparentId()));
        environment.put("HELIOGRAPH_CLUSTER", call.alias());
        environment.put(
                "HELIOGRAPH_KIND",
                call.kind().isFailover()
                        ? call.kind().name().toLowerCase(Locale.ROOT).replace('_', '-')
                        : "switchover");
        putServer(environment, "HELIOGRAPH_OLD_MASTER", old);
        putServer(environment, "HELIOGRAPH_NEW_MASTER", call.newMaster());
        return command;
    }

    private static void putServer(Map<String, String> environment, String name, @Nullable HostPort server) {
        environment.put(name + "_HOST", server == null ? "" : server.host());
        environment.put(name + "_PORT", server == null ? "" : Integer.toString(server.port()));
    }

    private CompletableFuture<String> supervise(Process process, File output, CompletableFuture<String> end) {
        process.onExit().thenRun(() -> end.complete(""));
        end.completeOnTimeout(
                "timed out after " + timeout.toSeconds() + " s (hooks.timeout)",
                timeout.toMillis(),
                TimeUnit.MILLISECONDS);
        limitOutput(output, end);
        return end.thenCompose(reason -> reason.isEmpty()
                        ? CompletableFuture.completedFuture(
                                process.exitValue() == 0 ? "" : "exit code " + process.exitValue())
                        : CompletableFuture.runAsync(() -> destroy(process), kills)
                                .thenApply(done -> reason))
                .thenApply(failure -> failure.isEmpty() ? "" : failure + lastLine(output))
                .whenComplete((failure, thrown) -> output.delete());
    }

    private static void limitOutput(File output, CompletableFuture<String> end) {
        if (output.length() > MAX_OUTPUT_MIB << 20) {
            end.complete("killed after more than " + MAX_OUTPUT_MIB + " MiB of output");
        } else if (!end.isDone()) {
            CompletableFuture.delayedExecutor(OUTPUT_CHECK_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> limitOutput(output, end));
        }
    }

    /** The parent goes first: a shell would run its next line when a child dies. */
    private static void destroy(Process process) {
        List<ProcessHandle> descendants = process.descendants().toList();
        process.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    /** A colon and the last line of the output, sanitised and truncated; empty if there is none. */
    private static String lastLine(File output) {
        try (RandomAccessFile file = new RandomAccessFile(output, "r")) {
            byte[] tail = new byte[TAIL_BYTES];
            file.seek(Math.max(0, file.length() - TAIL_BYTES));
            String text = new String(tail, 0, Math.max(0, file.read(tail)), StandardCharsets.UTF_8).strip();
            String line = text.substring(text.lastIndexOf('\n') + 1);
            return line.isEmpty() ? "" : ": " + SafeText.line(line.substring(0, Math.min(line.length(), MAX_LINE)));
        } catch (IOException e) {
            return "; its output is unreadable: " + e.getMessage();
        }
    }

    /** Kills the running hooks, because the next leader runs them again. Waits up to a second for that. */
    @Override
    public void close() {
        starts.shutdownNow();
        ends.keySet().forEach(this::kill);
        kills.shutdown();
        try {
            kills.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
