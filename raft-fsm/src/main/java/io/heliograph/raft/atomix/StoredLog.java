package io.heliograph.raft.atomix;

import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.log.RaftDirectory;
import io.heliograph.raft.atomix.server.StateComparison;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The snapshot of a stopped member and its entries after that snapshot, for a conversion of their content. */
public final class StoredLog {

    private final Path directory;
    private final @Nullable SnapshotEnvelope snapshot;
    private final LogPosition start;
    private final List<LogEntry> entries;

    private StoredLog(Path directory, DurableFiles files) throws IOException, CorruptLogException {
        this.directory = directory;
        this.snapshot = SnapshotEnvelope.read(files);
        this.start = snapshot == null ? LogPosition.START : snapshot.position();
        this.entries = DurableLog.entriesAfter(files, start);
    }

    /**
     * Returns empty for a node that will not use its log: it is no member, or has stopped after a state mismatch.
     *
     * @throws CorruptLogException if a file is damaged
     */
    public static Optional<StoredLog> read(Path directory) throws IOException, CorruptLogException {
        if (!OfflineRaftDirectory.isMember(directory)) {
            return Optional.empty();
        }
        DurableFiles files = RaftDirectory.open(directory);
        return StateComparison.earlierStop(files).isPresent()
                ? Optional.empty()
                : Optional.of(new StoredLog(directory, files));
    }

    /** The state machine's part of the snapshot; null without one. */
    public byte @Nullable [] state() {
        return snapshot == null ? null : snapshot.application().array();
    }

    public List<byte[]> commands() {
        return entries.stream()
                .filter(entry -> entry.type() == LogEntry.Type.COMMAND)
                .map(LogEntry::content)
                .toList();
    }

    /**
     * Writes a copy of the directory, which is durable on return. Identity, vote, members, indexes and terms stay.
     *
     * @param target files that exist there are replaced
     * @param state converts the {@link #state}; called first
     * @param command converts each command with its index, in log order
     */
    public void copyTo(Path target, UnaryOperator<byte[]> state, BiFunction<Long, byte[], byte[]> command)
            throws IOException {
        DurableFiles copy = RaftDirectory.open(target);
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                copy.replace(String.valueOf(file.getFileName()), Files.readAllBytes(file));
            }
        }
        if (snapshot != null) {
            byte[] converted = state.apply(snapshot.application().array());
            new SnapshotEnvelope(start, snapshot.members(), new SnapshotEnvelope.Bytes(converted)).write(copy);
        }
        List<LogEntry> log = new ArrayList<>();
        for (LogEntry entry : entries) {
            long index = start.index() + log.size() + 1;
            log.add(
                    entry.type() == LogEntry.Type.COMMAND
                            ? new LogEntry(entry.type(), entry.term(), command.apply(index, entry.content()))
                            : entry);
        }
        DurableLog.create(copy, start, log);
    }
}
