package io.heliograph.raft.atomix.log;

import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.FailStop;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The Raft log. All entries since the last snapshot are in memory; {@link LogFile} makes them durable.
 *
 * <p>The list starts with the entry before the first one, of which only index and term are known. So every entry has a
 * predecessor to compare (Raft paper, figure 2: {@code prevLogTerm}), also after a snapshot.
 *
 * <p>Threads: the Raft thread. Files are written on the disk thread, one write at a time; entries that are appended
 * meanwhile share the next fsync.
 */
public final class DurableLog {

    /** Largest size of a command. Bounds messages and the memory for them. */
    public static final int MAX_COMMAND_BYTES = 1024 * 1024;

    private final LogFile file;
    private final DurableFiles files;
    private final FailStop failStop;
    private Executor raftThread = Runnable::run;
    private Executor disk = Runnable::run;
    private LogListener listener = new LogListener() {};
    private Runnable onDurable = () -> {};

    private List<LogEntry> entries;
    private LogPosition before;
    private long bytes;

    private ByteArrayOutputStream unwritten = new ByteArrayOutputStream();
    private boolean replacesFile;
    private boolean isWriting;
    private long writeBeganNanos;
    /** Sequence number of the last change to the log; {@link #written} is that of the last durable change. */
    private long changes;

    private long written;
    private long durableIndex;
    private long truncations;
    private final Deque<Waiter> waiters = new ArrayDeque<>();

    private record Waiter(long change, CompletableFuture<@Nullable Void> future) {}

    private DurableLog(DurableFiles files, LogFile.Content content, FailStop failStop) {
        this.files = files;
        this.file = new LogFile(files);
        this.entries = content.entries();
        this.before = content.before();
        this.bytes = entries.stream().mapToLong(LogEntry::size).sum();
        this.failStop = failStop;
    }

    /** Creates the log of a new node. */
    public static void create(DurableFiles files, LogPosition before) throws IOException {
        create(files, before, List.of());
    }

    /** Replaces the log of a stopped node. */
    public static void create(DurableFiles files, LogPosition before, List<LogEntry> entries) throws IOException {
        files.replace(LogFile.NAME, LogFile.encode(new LogFile.Content(before, entries)));
    }

    /**
     * Opens the log, and writes it to a new file.
     *
     * @param snapshot position of the newest snapshot
     * @throws CorruptLogException if an acknowledged entry is damaged or missing, or the new file cannot be written
     */
    public static DurableLog open(DurableFiles files, LogPosition snapshot, FailStop failStop)
            throws IOException, CorruptLogException {
        DurableLog log = new DurableLog(files, read(files, snapshot), failStop);
        if (!log.has(snapshot)) {
            log.entries.clear();
            log.bytes = 0;
            log.before = snapshot;
        }
        try {
            log.file.replace(LogFile.encode(new LogFile.Content(log.before, log.entries)));
        } catch (IOException e) {
            throw new CorruptLogException(log.cannotWrite(e), e);
        }
        log.durableIndex = log.last().index();
        return log;
    }

    /** Reads a stopped node's log entries after its newest snapshot. */
    public static List<LogEntry> entriesAfter(DurableFiles files, LogPosition snapshot)
            throws IOException, CorruptLogException {
        LogFile.Content content = read(files, snapshot);
        int known = (int) (snapshot.index() - content.before().index());
        boolean follows = known == 0
                ? snapshot.equals(content.before())
                : known > 0
                        && known <= content.entries().size()
                        && content.entries().get(known - 1).term() == snapshot.term();
        // if the log does not contain the snapshot's last entry, its later entries were never committed
        return follows ? content.entries().subList(known, content.entries().size()) : List.of();
    }

    private static LogFile.Content read(DurableFiles files, LogPosition snapshot)
            throws IOException, CorruptLogException {
        LogFile.Content content = LogFile.read(files);
        if (content.before().index() > snapshot.index()) {
            throw new CorruptLogException(
                    files.path(LogFile.NAME) + " starts after entry "
                            + content.before().index() + ", the snapshot ends at entry " + snapshot.index()
                            + DurableFiles.REJOIN,
                    new IOException("missing entries"));
        }
        return content;
    }

    /** Whether a stopped node's log is uncompacted, so that its state can be rebuilt without a snapshot. */
    public static boolean startsAtFirstEntry(DurableFiles files) throws IOException, CorruptLogException {
        return LogFile.read(files).before().index() == 0;
    }

    /** Whether the log of a stopped node has no entries, or does not exist. */
    public static boolean isEmpty(DurableFiles files) throws IOException, CorruptLogException {
        return files.read(LogFile.NAME) == null || LogFile.read(files).entries().isEmpty();
    }

    /**
     * Switches to asynchronous writes on the disk thread. Until this call, each change blocks until it is written.
     *
     * @param changes is notified of every change
     * @param durable is called on the Raft thread when the durable index advances
     */
    public void start(Executor raft, Executor diskThread, LogListener changes, Runnable durable) {
        raftThread = raft;
        disk = diskThread;
        listener = changes;
        onDurable = durable;
    }

    /** Position of the entry before the first one. */
    public LogPosition before() {
        return before;
    }

    /** Position of the last entry. */
    public LogPosition last() {
        return entries.isEmpty()
                ? before
                : new LogPosition(
                        before.index() + entries.size(),
                        entries.get(entries.size() - 1).term());
    }

    /** Whether the log has this entry, or starts after it. */
    public boolean has(LogPosition position) {
        return position.equals(before)
                || (isPresent(position.index()) && entry(position.index()).term() == position.term());
    }

    private boolean isPresent(long index) {
        return index > before.index() && index <= before.index() + entries.size();
    }

    /** Returns an entry that is in the log. */
    public LogEntry entry(long index) {
        return entries.get((int) (index - before.index() - 1));
    }

    /** Returns the term of an entry in the log, or of the one before the first. */
    public long termOf(long index) {
        return index == before.index() ? before.term() : entry(index).term();
    }

    /** Size of all entries in bytes. */
    public long bytes() {
        return bytes;
    }

    /** All entries up to this index are fsynced. */
    public long durableIndex() {
        return durableIndex;
    }

    /** Appends an entry and starts to write it. Returns its index. */
    public long append(LogEntry entry) {
        entries.add(entry);
        bytes += entry.size();
        long index = before.index() + entries.size();
        unwritten.writeBytes(LogFile.encode(index, entry));
        changes++;
        write();
        listener.appended(index, entry);
        return index;
    }

    /** Removes the entries after {@code lastIndex}. The caller appends another one next, which makes this durable. */
    public void truncate(long lastIndex) {
        List<LogEntry> removed = entries.subList((int) (lastIndex - before.index()), entries.size());
        bytes -= removed.stream().mapToLong(LogEntry::size).sum();
        removed.clear();
        durableIndex = Math.min(durableIndex, lastIndex);
        truncations++;
        listener.truncated(lastIndex);
    }

    /** Replaces the log by an empty one that starts after a snapshot, unless it has the snapshot's last entry. */
    public void startAfter(LogPosition snapshot) {
        if (!has(snapshot)) {
            truncate(before.index());
            before = snapshot;
            durableIndex = snapshot.index();
            replaceFile();
        }
    }

    /** Removes old entries that a snapshot contains, but keeps {@code keptBytes} of them for lagging members. */
    public void compact(long snapshotIndex, long keptBytes) {
        long index = Math.min(snapshotIndex, durableIndex);
        long kept = 0;
        while (index > before.index() && kept < keptBytes) {
            kept += entry(index--).size();
        }
        if (index > before.index()) {
            List<LogEntry> removed = entries.subList(0, (int) (index - before.index()));
            bytes -= removed.stream().mapToLong(LogEntry::size).sum();
            before = new LogPosition(index, removed.get(removed.size() - 1).term());
            entries = new ArrayList<>(entries.subList(removed.size(), entries.size()));
            replaceFile();
        }
    }

    private void replaceFile() {
        replacesFile = true;
        changes++;
        write();
    }

    /** Whether a disk write has been in progress for longer than {@code time}. */
    public boolean isStalled(Duration time) {
        return isWriting && System.nanoTime() - writeBeganNanos > time.toNanos();
    }

    /** Completes on the Raft thread when all changes up to now are durable. */
    public CompletableFuture<@Nullable Void> forced() {
        if (written == changes) {
            return CompletableFuture.completedFuture(null);
        }
        Waiter waiter = new Waiter(changes, new CompletableFuture<>());
        waiters.add(waiter);
        return waiter.future;
    }

    private void write() {
        if (isWriting || written == changes) {
            return;
        }
        isWriting = true;
        writeBeganNanos = System.nanoTime();
        boolean whole = replacesFile;
        byte[] content = whole ? LogFile.encode(new LogFile.Content(before, entries)) : unwritten.toByteArray();
        replacesFile = false;
        unwritten = new ByteArrayOutputStream();
        long change = changes;
        long lastIndex = before.index() + entries.size();
        long truncationsBefore = truncations;
        disk.execute(() -> {
            try {
                if (whole) {
                    file.replace(content);
                } else {
                    file.append(content);
                }
            } catch (IOException | RuntimeException e) {
                stop(e);
                return;
            }
            raftThread.execute(() -> written(change, lastIndex, truncationsBefore));
        });
    }

    private void stop(Exception e) {
        failStop.stop(FailStop.CORRUPTED_DATA, cannotWrite(e), e);
    }

    private String cannotWrite(Exception e) {
        return "cannot write " + files.path(LogFile.NAME) + ": " + e.getMessage()
                + "; free or repair the disk, then restart";
    }

    private void written(long change, long lastIndex, long truncationsBefore) {
        isWriting = false;
        written = change;
        if (truncations == truncationsBefore) {
            durableIndex = lastIndex;
        }
        write();
        while (!waiters.isEmpty() && waiters.peek().change <= change) {
            waiters.remove().future.complete(null);
        }
        onDurable.run();
    }

    /** Closes the file. Entries that are not written yet are lost. */
    public void closeFile() {
        try {
            file.close();
        } catch (IOException e) {
            stop(e);
        }
    }
}
