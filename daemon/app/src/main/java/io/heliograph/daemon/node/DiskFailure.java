package io.heliograph.daemon.node;

import io.heliograph.raft.FailStop;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Turns a full or read-only file system into one error, whichever write meets it first. */
public final class DiskFailure {

    /** The first writes of a node: SQLite's native library and database, and the space that the log reserves. */
    static final int START_BYTES = 4 << 20;

    /** What {@code strerror} returns for ENOSPC, EDQUOT and EROFS. */
    private static final String FULL = "No space left on device";

    private static final String QUOTA = "Disk quota exceeded";
    private static final String READ_ONLY = "Read-only file system";
    private static final int MAX_CAUSES = 20;

    private DiskFailure() {}

    /**
     * Writes a temporary file, so that a command fails before it has written half of its files, or in a library that
     * hides the cause.
     *
     * @param directory need not exist yet
     * @throws StartupException if its file system is read-only, or has less than {@code bytes} free; other errors are
     *     left to the real writes
     */
    public static void probe(Path directory, int bytes) throws StartupException {
        Path file = existing(directory).resolve(".probe-" + UUID.randomUUID());
        try (OutputStream out =
                Files.newOutputStream(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.DELETE_ON_CLOSE)) {
            try {
                out.write(new byte[bytes]);
            } catch (IOException e) {
                // before the file is deleted, while the file system is still full
                throwIfCause(directory, e);
            }
        } catch (IOException e) {
            throwIfCause(directory, e);
        }
    }

    /** @throws StartupException with exit code 10, if the failure is an I/O error on a full or read-only file system */
    public static void throwIfCause(Path directory, Exception failure) throws StartupException {
        Optional<String> cause = Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .filter(IOException.class::isInstance)
                .flatMap(each -> Stream.of(FULL, QUOTA, READ_ONLY)
                        .filter(text ->
                                String.valueOf(each.getMessage()).contains(text) || text.equals(stateOf(directory))))
                .findFirst();
        if (cause.isPresent()) {
            throw new StartupException(
                    FailStop.CORRUPTED_DATA,
                    "cannot write to " + directory + ": " + cause.get() + "; "
                            + (cause.get().equals(READ_ONLY)
                                    ? "check the disk and mount it read-write (under systemd, see ReadWritePaths)"
                                    : "free some space on its file system, but delete nothing in this directory")
                            + ", then try again",
                    failure);
        }
    }

    /** Needed in locales that translate the messages of the operating system. */
    private static String stateOf(Path directory) {
        try {
            FileStore store = Files.getFileStore(existing(directory));
            if (store.isReadOnly()) {
                return READ_ONLY;
            }
            return store.getTotalSpace() > 0 && store.getUsableSpace() == 0 ? FULL : "";
        } catch (IOException e) {
            return "";
        }
    }

    private static Path existing(Path directory) {
        Path path = directory.toAbsolutePath();
        Path parent = path.getParent();
        return parent == null || Files.exists(path) ? path : existing(parent);
    }
}
