package io.heliograph.failover.db.client;

import io.netty.buffer.ByteBuf;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;

/**
 * A new file for saved transactions, usually on the volume of the Raft log. All files of its directory together leave
 * at least as much space free as they take, and at least {@value #MIN_FREE_MIB} MiB. The directory is measured for each
 * MiB that is written, so the limit also holds for several processes.
 *
 * <p>Threads: one at a time; every method blocks.
 */
public final class SavedFile implements AutoCloseable {

    private static final int MIB = 1 << 20;
    private static final int MIN_FREE_MIB = 64;

    /** A file that is being written begins with the id of its process. */
    private static final Pattern UNFINISHED = Pattern.compile("(\\d{1,18})-\\d+\\.partial");

    private final Path directory;
    private final Path partial;
    private final FileChannel channel;

    /** The file may grow to this length in bytes before the next measurement. */
    private long allowed;

    /**
     * Creates the directory and a file with mode 0600, and deletes the unfinished files of killed processes.
     *
     * @throws IOException if the directory is not writable
     */
    public SavedFile(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory).toRealPath();
        for (Path file : files()) {
            Matcher name = UNFINISHED.matcher(file.getFileName().toString());
            if (name.matches()
                    && ProcessHandle.of(Long.parseLong(name.group(1))).isEmpty()) {
                Files.deleteIfExists(file);
            }
        }
        this.partial =
                Files.createTempFile(this.directory, ProcessHandle.current().pid() + "-", ".partial");
        this.channel = FileChannel.open(partial, StandardOpenOption.WRITE);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }

    /** In bytes. */
    long length() throws IOException {
        return channel.position();
    }

    void append(ByteBuf bytes) throws IOException {
        for (ByteBuf rest = bytes.duplicate(); rest.isReadable(); ) {
            if (length() >= allowed) {
                requireSpace();
                allowed = length() + MIB;
            }
            rest.readBytes(channel, (int) Math.min(rest.readableBytes(), allowed - length()));
        }
    }

    private void requireSpace() throws IOException {
        // File.length is 0 for a file that another process has just deleted
        long taken = files().stream().map(Path::toFile).mapToLong(File::length).sum() / MIB;
        long free = directory.toFile().getUsableSpace() / MIB;
        if (free <= Math.max(taken, MIN_FREE_MIB)) {
            throw new IOException("too little disk space: saved files take " + taken + " MiB, and only " + free
                    + " MiB are left; delete old ones, or enlarge the volume of " + directory);
        }
    }

    void truncate(long length) throws IOException {
        channel.truncate(length);
    }

    /**
     * Makes the file durable.
     *
     * @param label the beginning of its name; unusual characters are replaced, and a long label is shortened
     * @return its absolute path, which no other file had
     * @throws IOException if the file may not survive a crash
     */
    public Path keep(String label) throws IOException {
        channel.force(true);
        String prefix = StringUtils.left(label, 200).replaceAll("[^A-Za-z0-9._-]", "_");
        Path file = Files.createTempFile(directory, prefix + "-", ".binlog");
        Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        for (Path each : List.of(directory, directory.resolve(".."))) { // the directory can be new, too
            try (FileChannel entries = FileChannel.open(each)) {
                entries.force(true);
            }
        }
        return file;
    }

    /** Deletes the file, unless it was kept. */
    @Override
    public void close() throws IOException {
        try (channel) {
            Files.deleteIfExists(partial);
        }
    }
}
