package io.heliograph.daemon.node;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.atomix.OfflineRaftDirectory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The data directory of one node, locked while it is open: it cannot be used by two processes or by another node. */
public final class DataDirectory implements AutoCloseable {

    /** A directory with any other number is rejected, and left unchanged. */
    private static final int FORMAT = 4;

    private final Path directory;
    private final FileChannel channel;

    private DataDirectory(Path directory, FileChannel channel) {
        this.directory = directory;
        this.channel = channel;
    }

    /**
     * Creates the directory if it is missing, locks it, and checks that it belongs to this node.
     *
     * @throws StartupException if another process uses it, it belongs to another node, a restore was interrupted, or
     *     {@code node.json} cannot be read; with {@link FailStop#UNSUPPORTED_FORMAT}, before anything is created or
     *     changed, if it has the format of another version
     */
    public static DataDirectory open(Path directory, String groupName, String node) throws StartupException {
        Path identity = directory.resolve("node.json");
        // before the lock, which creates a file
        if (Files.exists(identity)) {
            checkFormat(identity);
        } else {
            rejectLogWithoutIdentity(directory);
        }
        FileChannel channel = lock(directory);
        try {
            DiskFailure.probe(directory, DiskFailure.START_BYTES);
            if (Files.exists(identity)) {
                checkOwner(identity, groupName, node);
            } else {
                write(identity, groupName, node);
            }
            DataDirectory opened = new DataDirectory(directory, channel);
            // between the two renames of a restore, the node would look empty
            if (Files.exists(opened.restoredRaft())) {
                throw new StartupException(
                        FailStop.CORRUPTED_DATA,
                        opened.restoredRaft() + " is left from an interrupted 'heliograph snapshot restore'; "
                                + opened.remainingRestoreStep());
            }
            DraftDirectory.resume(opened.raft());
            return opened;
        } catch (IOException e) {
            closeQuietly(channel);
            throw unusable(directory, e);
        } catch (StartupException e) {
            closeQuietly(channel);
            throw e;
        }
    }

    /**
     * Returns the Raft directory for reading, without the lock; empty if no node has used the data directory.
     *
     * @throws StartupException if the data directory belongs to another node, group or version
     */
    static Optional<Path> findRaft(Path directory, String groupName, String node) throws StartupException {
        Path identity = directory.resolve("node.json");
        if (!Files.exists(identity)) {
            return Optional.empty();
        }
        checkFormat(identity);
        checkOwner(identity, groupName, node);
        return Optional.of(directory.resolve("raft"));
    }

    /**
     * Checks the owner as {@link #open} does, but without the lock. Passes if this user cannot read the directory.
     *
     * @throws StartupException if the data directory belongs to another node or group
     */
    public static void checkOwnerIfReadable(Path directory, String groupName, String node) throws StartupException {
        Path identity = directory.resolve("node.json");
        if (Files.isReadable(identity)) {
            checkOwner(identity, groupName, node);
        }
    }

    private static FileChannel lock(Path directory) throws StartupException {
        try {
            // owner only: it holds data that the API shows only to administrators
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            FileChannel channel =
                    FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (tryLock(channel) == null) {
                closeQuietly(channel);
                throw new StartupException(
                        1,
                        "data directory " + directory
                                + " is in use by another process; stop it, or change node.data-dir");
            }
            return channel;
        } catch (IOException e) {
            throw unusable(directory, e);
        }
    }

    private static StartupException unusable(Path directory, IOException cause) {
        return cause instanceof AccessDeniedException
                ? StartupException.of(cause, directory, "")
                : new StartupException(1, "data directory " + directory + " cannot be used: " + cause, cause);
    }

    private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock();
        } catch (OverlappingFileLockException e) {
            return null;
        }
    }

    private static void checkFormat(Path identity) throws StartupException {
        JsonNode found = read(identity);
        int format = found.path("format").asInt(-1);
        if (format < 1
                || found.path("cluster").asText().isEmpty()
                || found.path("id").asText().isEmpty()) {
            throw corrupted(identity, "cluster, id or format is missing");
        }
        if (format != FORMAT) {
            throw new StartupException(
                    FailStop.UNSUPPORTED_FORMAT,
                    identity + ": format " + format + " is not supported, only " + FORMAT + ": it is from "
                            + (format < FORMAT ? "an early development build" : "a newer version")
                            + "; use the version of heliograph that wrote it");
        }
    }

    private static void checkOwner(Path identity, String groupName, String node) throws StartupException {
        JsonNode found = read(identity);
        String foundGroup = found.path("cluster").asText();
        String foundNode = found.path("id").asText();
        if (!foundGroup.equals(groupName) || !foundNode.equals(node)) {
            throw new StartupException(
                    1,
                    String.format(
                            Locale.ROOT,
                            "data directory %s belongs to node '%s' of group '%s', not to node '%s' of group '%s'",
                            identity.getParent(),
                            foundNode,
                            foundGroup,
                            node,
                            groupName));
        }
    }

    private static JsonNode read(Path identity) throws StartupException {
        try {
            return new ObjectMapper().readTree(Files.readString(identity));
        } catch (JsonProcessingException e) {
            throw corrupted(identity, "it is not JSON");
        } catch (IOException e) {
            throw e instanceof AccessDeniedException
                    ? unusable(identity.resolveSibling(""), e)
                    : corrupted(identity, ErrorMessages.oneLine(e));
        }
    }

    private static StartupException corrupted(Path identity, String cause) {
        return new StartupException(10, identity + " cannot be read: " + cause + "; restore it from a backup");
    }

    /** Rejects a log without {@code node.json}: it may belong to another node. */
    private static void rejectLogWithoutIdentity(Path directory) throws StartupException {
        Path raft = directory.resolve("raft");
        if (!Files.isDirectory(raft)) {
            return;
        }
        try (Stream<Path> files = Files.list(raft)) {
            if (files.findAny().isPresent()) {
                throw new StartupException(
                        10,
                        directory
                                + " has a log in raft/ but no node.json, so the log may belong to another node; restore node.json");
            }
        } catch (IOException e) {
            throw unusable(directory, e);
        }
    }

    private static void write(Path identity, String groupName, String node) throws StartupException {
        String text = new ObjectMapper()
                .createObjectNode()
                .put("cluster", groupName)
                .put("id", node)
                .put("format", FORMAT)
                .toPrettyString();
        Path temporary = identity.resolveSibling("node.json.new");
        try {
            try (FileChannel out = FileChannel.open(
                    temporary,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.TRUNCATE_EXISTING)) {
                out.write(java.nio.ByteBuffer.wrap((text + "\n").getBytes(StandardCharsets.UTF_8)));
                out.force(true);
            }
            Files.move(temporary, identity, StandardCopyOption.ATOMIC_MOVE);
            try (FileChannel parent = FileChannel.open(identity.resolveSibling("."), StandardOpenOption.READ)) {
                parent.force(true);
            }
        } catch (IOException e) {
            throw new StartupException(1, identity + " cannot be written: " + e, e);
        }
    }

    public Path raft() {
        return directory.resolve("raft");
    }

    /** Where a restore writes the new log, before it renames the directory to {@link #raft}. */
    Path restoredRaft() {
        return directory.resolve("raft.new");
    }

    /** What the operator must do with a {@link #restoredRaft} that a restore has left. */
    String remainingRestoreStep() throws StartupException {
        try {
            // the identity, which makes the node a member, is written last
            return !Files.exists(raft()) && OfflineRaftDirectory.isMember(restoredRaft())
                    ? "it is complete: rename it to " + raft() + " and start the server"
                    : "nothing was restored, so delete it and try again";
        } catch (IOException | CorruptLogException e) {
            throw StartupException.of(e, directory, "cannot read the data directory: ");
        }
    }

    public Path internalStore() {
        return directory.resolve("heliograph.db");
    }

    /**
     * An empty directory for files of this process; the next start deletes what a killed process left.
     *
     * @throws StartupException if it cannot be emptied or created
     */
    public Path temporary() throws StartupException {
        Path temporary = directory.resolve("tmp");
        try {
            Files.createDirectories(temporary);
            try (Stream<Path> leftovers = Files.list(temporary)) {
                for (Path leftover : leftovers.toList()) {
                    Files.delete(leftover);
                }
            }
            return temporary;
        } catch (IOException e) {
            throw new StartupException(1, "directory " + temporary + " cannot be used: " + e, e);
        }
    }

    @Override
    public void close() {
        closeQuietly(channel);
    }

    private static void closeQuietly(FileChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // the process ends, which releases the lock
        }
    }
}
