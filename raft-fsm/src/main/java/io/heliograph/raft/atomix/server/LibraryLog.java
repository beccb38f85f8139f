package io.heliograph.raft.atomix.server;

import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.RaftLogWriter;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalReader;
import io.atomix.storage.journal.SegmentedJournal;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogEntry;
import org.jspecify.annotations.Nullable;

/** Adapter: the library reads and writes a {@link DurableLog}. It calls only the overridden methods. */
final class LibraryLog extends RaftLog {

    private final DurableLog log;
    private final RaftLogWriter writer = new Writer();

    /** @param unused a journal that the library's constructor needs */
    LibraryLog(SegmentedJournal<RaftLogEntry> unused, DurableLog log) {
        super(unused, false);
        this.log = log;
    }

    @Override
    public RaftLogWriter writer() {
        return writer;
    }

    /** A reader for replication to a member. It has no entries where the log is compacted and a snapshot is needed. */
    @Override
    public RaftLogReader openReader(long index, JournalReader.Mode mode) {
        return new Reader(index, 1);
    }

    /** A reader that also returns the entry before the first one, to compare its term. */
    RaftLogReader openComparingReader() {
        return new Reader(1, 0);
    }

    private Indexed<RaftLogEntry> entry(long index) {
        LogEntry entry = index == log.before().index()
                ? new LogEntry(LogEntry.Type.TERM_START, log.before().term(), new byte[0])
                : log.entry(index);
        return new Indexed<>(index, entry, entry.size());
    }

    private final class Writer extends RaftLogWriter {

        @SuppressWarnings("NullAway")
        Writer() {
            super(null, null);
        }

        @Override
        public long getLastIndex() {
            return log.last().index();
        }

        @Override
        public long getNextIndex() {
            return log.last().index() + 1;
        }

        @Override
        public @Nullable Indexed<RaftLogEntry> getLastEntry() {
            long last = log.last().index();
            return last == 0 ? null : entry(last);
        }

        /** The library's own entries only mark the start of a term. */
        @Override
        public <T extends RaftLogEntry> Indexed<T> append(T entry) {
            LogEntry stored = entry instanceof LogEntry own
                    ? own
                    : new LogEntry(LogEntry.Type.TERM_START, entry.term(), new byte[0]);
            return new Indexed<>(log.append(stored), entry, stored.size());
        }

        @Override
        public void truncate(long index) {
            log.truncate(index);
        }

        /** The library calls this before it appends entry 1, even if that entry exists already. */
        @Override
        public void reset(long index) {
            // conflicting entries are truncated
        }
    }

    private final class Reader extends RaftLogReader {

        private final int first;
        private long next;

        /** @param first 1 to start with the first entry, 0 with the one before */
        @SuppressWarnings("NullAway")
        Reader(long index, int first) {
            super(null, null, null);
            this.first = first;
            this.next = index;
        }

        @Override
        public long getFirstIndex() {
            return log.before().index() + 1;
        }

        /** The library sends a snapshot to a member if the snapshot's index is not below this. */
        @Override
        public long getCurrentIndex() {
            return next > log.before().index() ? Long.MAX_VALUE : next - 1;
        }

        @Override
        public @Nullable Indexed<RaftLogEntry> getCurrentEntry() {
            long current = Math.max(next - 1, log.before().index());
            return current == 0 ? null : entry(current);
        }

        @Override
        public long getNextIndex() {
            return next;
        }

        @Override
        public boolean hasNext() {
            return next >= log.before().index() + first && next <= log.last().index();
        }

        @Override
        public Indexed<RaftLogEntry> next() {
            return entry(next++);
        }

        @Override
        public void reset(long index) {
            next = Math.min(index, log.last().index() + 1);
        }
    }
}
