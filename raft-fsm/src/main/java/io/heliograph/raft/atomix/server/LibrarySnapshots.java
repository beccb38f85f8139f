package io.heliograph.raft.atomix.server;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotDescriptor;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.storage.buffer.HeapBuffer;
import io.heliograph.raft.atomix.snapshot.SnapshotFile;
import org.jspecify.annotations.Nullable;

/** Adapter: tells the library's leader that there is a snapshot. {@link OutgoingMessages} send its content. */
final class LibrarySnapshots extends SnapshotStore {

    private final SnapshotFile file;
    private @Nullable Newest newest;

    LibrarySnapshots(RaftStorage unused, SnapshotFile file) {
        super(unused);
        this.file = file;
    }

    @Override
    public @Nullable Snapshot getCurrentSnapshot() {
        long index = file.position().index();
        if (index > 0 && (newest == null || newest.index() != index)) {
            newest = new Newest(index);
        }
        return newest;
    }

    private final class Newest extends Snapshot {

        Newest(long index) {
            super(SnapshotDescriptor.builder().withIndex(index).withTimestamp(0).build(), LibrarySnapshots.this);
        }

        /** Presents the snapshot as a single part. */
        @Override
        public SnapshotReader openReader() {
            return new SnapshotReader(HeapBuffer.wrap(new byte[1]), this);
        }

        @Override
        public SnapshotWriter openWriter() {
            throw new IllegalStateException("IncomingMessages receives snapshots");
        }

        @Override
        public boolean isPersisted() {
            return true;
        }
    }
}
