package io.heliograph.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Records what one state machine of a test applies, for {@code RecordedLogsTest}. It does nothing unless {@code
 * -Dheliograph.record-logs=FILE} is given. Then all logs are written to that file when the tests have ended.
 *
 * <p>A blank line separates the logs. Each other line is {@code apply}, {@code restore} or {@code snapshot}, the digest
 * afterwards, and the bytes in Base64. The first line names the group, and the last one has the final snapshot.
 */
public final class LogRecorder {

    private static final String FILE = System.getProperty("heliograph.record-logs", "");

    /** Keeps the files small. The tests with longer logs mostly fill a bounded list; the property admits those. */
    private static final int MAX_CHARACTERS = Integer.getInteger("heliograph.record-characters", 40_000);

    private static final List<LogRecorder> ALL = new CopyOnWriteArrayList<>();

    static {
        if (!FILE.isEmpty()) {
            Runtime.getRuntime().addShutdownHook(new Thread(LogRecorder::writeAll));
        }
    }

    private final List<String> lines = new ArrayList<>();
    private final Supplier<String> digest;
    private final Supplier<byte[]> snapshot;
    private int characters;

    public LogRecorder(String group, Supplier<String> digest, Supplier<byte[]> snapshot) {
        this.digest = digest;
        this.snapshot = snapshot;
        lines.add("group " + group);
        if (!FILE.isEmpty()) {
            ALL.add(this);
        }
    }

    public void applied(byte[] command) {
        add("apply", () -> command);
    }

    public void restored() {
        add("restore", snapshot);
    }

    private void add(String action, Supplier<byte[]> bytes) {
        if (!FILE.isEmpty() && characters < MAX_CHARACTERS) {
            String line =
                    action + " " + digest.get() + " " + Base64.getEncoder().encodeToString(bytes.get());
            lines.add(line);
            characters += line.length();
        }
    }

    /** Leaves out each log that is the beginning of another one. */
    private static void writeAll() {
        TreeMap<String, LogRecorder> distinct = new TreeMap<>();
        ALL.stream()
                .filter(log -> log.characters < MAX_CHARACTERS)
                .forEach(log -> distinct.put(String.join("\n", log.lines), log));
        List<String> logs = new ArrayList<>();
        distinct.forEach((text, log) -> {
            String next = distinct.higherKey(text);
            if (next == null || !next.startsWith(text)) {
                log.add("snapshot", log.snapshot);
                logs.add(String.join("\n", log.lines) + "\n");
            }
        });
        try {
            Files.writeString(Path.of(FILE), String.join("\n", logs));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
