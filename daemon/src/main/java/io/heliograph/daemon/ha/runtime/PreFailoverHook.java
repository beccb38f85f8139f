package io.heliograph.daemon.ha.runtime;

import io.heliograph.daemon.text.SafeText;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@code hooks.pre-failover} before an automatic failover, for example to power off the old master. The arguments are the alias and
 * the master's host and port. A non-zero exit code or a timeout blocks the failover.
 */
final class PreFailoverHook {

    private static final Logger LOG = LoggerFactory.getLogger(PreFailoverHook.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_OUTPUT = 1 << 16;
    private static final int MAX_LINE = 200;

    private final @Nullable Path path;

    /**
     * @param path null for none
     */
    PreFailoverHook(@Nullable Path path) {
        this.path = path;
    }

    /**
     * Runs the hook, if there is one. Blocks.
     *
     * @return why the failover must not begin; empty if it may
     */
    String run(String alias, HostPort master) {
        return path == null ? "" : execute(path, alias, master);
    }

    /** The last line of the hook's output, sanitised and truncated. */
    private static String lastLine(Path output) throws IOException {
        try (InputStream in = Files.newInputStream(output)) {
            String text = new String(in.readNBytes(MAX_OUTPUT), StandardCharsets.UTF_8).strip();
            String line = text.substring(text.lastIndexOf('\n') + 1);
            return SafeText.line(line.substring(0, Math.min(line.length(), MAX_LINE)));
        }
    }

    private static String execute(Path file, String alias, HostPort master) {
        Path output = null;
        try {
            output = Files.createTempFile("pre-failover", ".txt");
            Process process = new ProcessBuilder(
                            List.of(file.toString(), alias, master.host(), Integer.toString(master.port())))
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            process.getOutputStream().close();
            boolean hasExited = process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (!hasExited) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
            String last = lastLine(output);
            String result =
                    hasExited ? "exit code " + process.exitValue() : "timed out after " + TIMEOUT.toSeconds() + " s";
            LOG.info("Pre-failover hook {} ran for {} ({}): {} {}", file, alias, master, result, last);
            return hasExited && process.exitValue() == 0
                    ? ""
                    : file.getFileName() + " blocks the failover: " + (last.isEmpty() ? result : last);
        } catch (IOException e) {
            return "cannot run " + file.getFileName() + ": " + e.getMessage();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "this node is shutting down";
        } finally {
            if (output != null) {
                output.toFile().delete();
            }
        }
    }
}
