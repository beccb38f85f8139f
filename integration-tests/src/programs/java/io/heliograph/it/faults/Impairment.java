package io.heliograph.it.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * Makes the disk of a node or a server slow or full, or shifts its clock, through a library that its process loads
 * ({@code faults.c}).
 */
public final class Impairment {
    private static final String LIBRARY = System.getProperty("heliograph.faults.library", "");
    private static final int FIELDS = 4;

    private final Path file;

    public Impairment(Path directory) {
        file = directory.resolve("faults");
        end();
    }

    /** Whether the library could be compiled. */
    static boolean isPossible() {
        return !LIBRARY.isEmpty();
    }

    /** Variables for the process of the node. */
    public static Map<String, String> environment(Path directory) {
        return isPossible() ? environment(directory, Path.of(LIBRARY)) : Map.of();
    }

    /** As {@link #environment(Path)}, for a test that has compiled the library itself. */
    public static Map<String, String> environment(Path directory, Path library) {
        return Map.of(
                "LD_PRELOAD",
                library.toString(),
                "NODE_FAULTS",
                directory.resolve("faults").toString());
    }

    public void slowDisk(Duration fsync) {
        set(fsync.toMillis(), 0, 0);
    }

    /** As on a busy host: a thread loses the processor just before it sends a large TLS record, and fsync is slow. */
    public void holdUpSenders(Duration send, Duration fsync) {
        set(fsync.toMillis(), 0, 0, send.toMillis());
    }

    void fullDisk() {
        set(0, 1, 0);
    }

    public void shiftClock(Duration ahead) {
        set(0, 0, ahead.toSeconds());
    }

    public void end() {
        set(0, 0, 0);
    }

    /** Writes in place, because the process has mapped the file. */
    private void set(long... values) {
        ByteBuffer bytes = ByteBuffer.allocate(FIELDS * Long.BYTES).order(ByteOrder.nativeOrder());
        bytes.asLongBuffer().put(values);
        try {
            if (Files.exists(file)) {
                try (var open = Files.newByteChannel(file, java.nio.file.StandardOpenOption.WRITE)) {
                    open.write(bytes);
                }
            } else {
                Files.write(file, bytes.array());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }
}
