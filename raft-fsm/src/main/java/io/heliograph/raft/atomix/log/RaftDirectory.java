package io.heliograph.raft.atomix.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** {@link DurableFiles} on a real disk. */
public final class RaftDirectory implements DurableFiles {

    /** A file grows by this many bytes at once. An fsync is faster if it does not have to store a new length. */
    private static final int GROWTH_BYTES = 1024 * 1024;

    private interface DiskCall {
        void run() throws IOException;
    }

    private final Path directory;

    /** When each thread that waits for the disk began its call, as {@link System#nanoTime}. */
    private final Map<Thread, Long> waitingSince = new ConcurrentHashMap<>();

    private RaftDirectory(Path directory) {
        this.directory = directory;
    }

    /** Creates the directory if necessary. */
    public static RaftDirectory open(Path directory) throws IOException {
        Files.createDirectories(directory);
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            forceDirectory(parent);
        }
        return new RaftDirectory(directory);
    }

    @Override
    public byte @Nullable [] read(String name) throws IOException {
        try {
            return Files.readAllBytes(path(name));
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    @Override
    public void replace(String name, byte[] content) throws IOException {
        Path created = path(name + ".new");
        try (FileChannel channel = FileChannel.open(
                created, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            writeFully(channel, 0, ByteBuffer.wrap(content));
            timed(() -> channel.force(true));
        }
        timed(() ->
                Files.move(created, path(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
        timed(() -> forceDirectory(directory));
    }

    @Override
    public OpenFile open(String name) throws IOException {
        FileChannel channel = FileChannel.open(path(name), StandardOpenOption.WRITE);
        return new OpenFile() {
            private long length = channel.size();

            @Override
            public void write(long position, byte[] bytes) throws IOException {
                if (position + bytes.length > length) {
                    long longer = position + bytes.length + GROWTH_BYTES;
                    writeFully(channel, length, ByteBuffer.allocate((int) (longer - length)));
                    length = longer;
                }
                writeFully(channel, position, ByteBuffer.wrap(bytes));
            }

            @Override
            public void force() throws IOException {
                timed(() -> channel.force(false));
            }

            @Override
            public void close() throws IOException {
                channel.close();
            }
        };
    }

    @Override
    public Path path(String name) {
        return directory.resolve(name);
    }

    @Override
    public Duration longestWait() {
        long now = System.nanoTime();
        return Duration.ofNanos(
                waitingSince.values().stream().mapToLong(since -> now - since).reduce(0, Math::max));
    }

    private void timed(DiskCall call) throws IOException {
        waitingSince.put(Thread.currentThread(), System.nanoTime());
        try {
            call.run();
        } finally {
            waitingSince.remove(Thread.currentThread());
        }
    }

    private void writeFully(FileChannel channel, long position, ByteBuffer bytes) throws IOException {
        timed(() -> {
            long offset = position;
            while (bytes.hasRemaining()) {
                offset += channel.write(bytes, offset);
            }
        });
    }

    /** Fsyncs a directory. New and renamed files survive a power loss only after that. */
    private static void forceDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        } catch (IOException e) {
            throw new IOException(
                    "cannot fsync the directory " + directory + ": " + e.getMessage()
                            + "; free or repair the disk, then start again",
                    e);
        }
    }
}
