package io.heliograph.core.process;

import io.heliograph.core.text.SafeText;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * Runs programs as child processes. A program inherits nothing from the node's environment, which can hold secrets.
 *
 * <p>Threads: any; only {@link #close} and {@link #recentOutput} block. A running program holds no thread but the JDK's
 * reaper of its process, so that any number of hanging programs delays no other. Its input and output are files,
 * because pipes would need a writer and a reader.
 */
public final class ProgramRunner implements AutoCloseable {

    private static final String PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private static final int MAX_OUTPUT_MIB = 16;
    private static final int OUTPUT_CHECK_MILLIS = 100;
    private static final int MAX_LINE = 200;
    private static final int TAIL_BYTES = 4096;

    private static final int RESULT_BYTES = 1 << 20;

    /**
     * How a program has ended.
     *
     * @param code its exit code, {@link #NOT_STARTED} or {@link #KILLED}
     * @param failure empty if it has exited with 0; otherwise one line with the reason and the last line of its output
     * @param output after a success, the lines that begin in its last MiB, not sanitised; otherwise empty
     */
    public record Exit(int code, String failure, String output) {
        public static final int NOT_STARTED = -1;
        public static final int KILLED = -2;
    }

    private final @Nullable Duration timeout;
    private final String timeoutKey;
    private final ExecutorService starts = pool("program-start", 4);
    /** Apart from the starts, because finding the descendants of a process reads the whole process table. */
    private final ExecutorService kills = pool("program-kill", 2);
    /** By id. Completed with the reason to kill the program; empty if it has exited. */
    private final Map<String, CompletableFuture<String>> ends = new ConcurrentHashMap<>();

    private final Map<String, File> outputs = new ConcurrentHashMap<>();

    /** Without a timeout. */
    public ProgramRunner() {
        this.timeout = null;
        this.timeoutKey = "";
    }

    /**
     * @param timeout a program that runs longer is killed with its descendants
     * @param timeoutKey the configuration key of the timeout, for messages
     */
    public ProgramRunner(Duration timeout, String timeoutKey) {
        this.timeout = timeout;
        this.timeoutKey = timeoutKey;
    }

    private static ExecutorService pool(String name, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory(name, true));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /**
     * Starts a program.
     *
     * @param id for {@link #kill}; unique among the running programs
     * @param command the program and its arguments
     * @param variables its environment, in addition to a standard {@code PATH}
     * @param input its standard input
     * @return empty if it exits with 0; otherwise one line with the reason and the last line of its output
     */
    public CompletableFuture<String> run(String id, List<String> command, Map<String, String> variables, String input) {
        return execute(id, command, variables, input).thenApply(Exit::failure);
    }

    /** As {@link #run}, with the exit code and the output. */
    public CompletableFuture<Exit> execute(
            String id, List<String> command, Map<String, String> variables, String input) {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().put("PATH", PATH);
        builder.environment().putAll(variables);
        CompletableFuture<String> end = new CompletableFuture<>();
        ends.put(id, end);
        return CompletableFuture.completedFuture(id)
                .thenComposeAsync(
                        unused -> end.isDone()
                                ? end.thenApply(ProgramRunner::notStarted)
                                : start(id, builder, input, end),
                        starts)
                .whenComplete((failure, thrown) -> ends.remove(id, end));
    }

    /** Kills the program and its descendants, if it is running. */
    public void kill(String id) {
        CompletableFuture<String> end = ends.get(id);
        if (end != null) {
            end.complete("killed, because the leader no longer waits for it");
        }
    }

    /**
     * The finished lines in the last 4 KiB of a running program's output, not sanitised; empty if it is not running.
     */
    public String recentOutput(String id) {
        File output = outputs.get(id);
        try {
            String text = output == null ? "" : lastLines(output, TAIL_BYTES);
            return text.substring(0, text.lastIndexOf('\n') + 1);
        } catch (IOException e) {
            return ""; // it has just ended
        }
    }

    private static Exit notStarted(String reason) {
        return new Exit(Exit.NOT_STARTED, reason, "");
    }

    private CompletableFuture<Exit> start(
            String id, ProcessBuilder builder, String input, CompletableFuture<String> end) {
        File output = null;
        try {
            output = Files.createTempFile("heliograph-output", ".txt").toFile();
            Path file = Files.createTempFile("heliograph-input", ".txt");
            try {
                builder.redirectInput(Files.write(file, input.getBytes(StandardCharsets.UTF_8))
                        .toFile());
                return supervise(id, builder.redirectOutput(output).start(), output, end);
            } finally {
                file.toFile().delete(); // the process has it open
            }
        } catch (IOException e) {
            if (output != null) {
                output.delete();
            }
            return CompletableFuture.completedFuture(notStarted(SafeText.line(String.valueOf(e.getMessage()))));
        }
    }

    private CompletableFuture<Exit> supervise(String id, Process process, File output, CompletableFuture<String> end) {
        process.onExit().thenRun(() -> end.complete(""));
        outputs.put(id, output);
        if (timeout != null) {
            end.completeOnTimeout(
                    "timed out after " + timeout.toSeconds() + " s (" + timeoutKey + ")",
                    timeout.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
        limitOutput(output, end);
        return end.thenCompose(reason -> reason.isEmpty()
                        ? CompletableFuture.completedFuture(exited(process.exitValue(), output))
                        : CompletableFuture.runAsync(() -> destroy(process), kills)
                                .thenApply(done -> new Exit(Exit.KILLED, reason + lastLine(output), "")))
                .whenComplete((exit, thrown) -> {
                    outputs.remove(id, output);
                    output.delete();
                });
    }

    private static Exit exited(int code, File output) {
        try {
            return code == 0
                    ? new Exit(0, "", lastLines(output, RESULT_BYTES))
                    : new Exit(code, "exit code " + code + lastLine(output), "");
        } catch (IOException e) {
            return new Exit(0, "", ""); // a cleaner of temporary files must not turn a success into a failure
        }
    }

    /** Omits a line whose beginning is cut off. */
    private static String lastLines(File output, int maxBytes) throws IOException {
        byte[] tail = tail(output, maxBytes + 1);
        String text = new String(tail, StandardCharsets.UTF_8);
        return tail.length > maxBytes ? text.replaceFirst("[^\n]*\n?", "") : text;
    }

    private static byte[] tail(File output, int maxBytes) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(output, "r")) {
            long length = file.length();
            byte[] tail = new byte[(int) Math.min(length, maxBytes)];
            file.seek(length - tail.length);
            file.readFully(tail);
            return tail;
        }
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

    /**
     * A colon and the last line of the output, sanitised and truncated; empty if there is none. {@code Redactor} finds
     * this line by the reason that precedes it.
     */
    private static String lastLine(File output) {
        try {
            String text = new String(tail(output, TAIL_BYTES), StandardCharsets.UTF_8).strip();
            String line = text.substring(text.lastIndexOf('\n') + 1);
            return line.isEmpty() ? "" : ": " + SafeText.line(StringUtils.left(line, MAX_LINE));
        } catch (IOException e) {
            return "; its output is unreadable: " + e.getMessage();
        }
    }

    /** Kills the running programs, because the next leader runs them again. Waits up to two seconds for that. */
    @Override
    public void close() {
        starts.shutdown();
        ends.keySet().forEach(this::kill);
        try {
            starts.awaitTermination(1, TimeUnit.SECONDS); // a program that is starting must still be killed
            kills.shutdown();
            kills.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
