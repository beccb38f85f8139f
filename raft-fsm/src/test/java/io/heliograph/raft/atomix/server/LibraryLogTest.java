package io.heliograph.raft.atomix.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.utils.serializer.Namespace;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.log.RaftDirectory;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LibraryLogTest {

    @TempDir
    Path directory;

    @Test
    void when_a_member_needs_an_entry_that_is_gone_then_its_reader_requires_the_snapshot() throws Exception {
        RaftDirectory files = RaftDirectory.open(directory.resolve("raft"));
        DurableLog.create(files, LogPosition.START);
        DurableLog log = DurableLog.open(files, LogPosition.START, (code, message, cause) -> {});
        for (int i = 0; i < 3; i++) {
            log.append(new LogEntry(LogEntry.Type.COMMAND, 1, new byte[1]));
        }
        log.compact(3, 1);
        LibraryLog adapter = new LibraryLog(
                SegmentedJournal.<RaftLogEntry>builder()
                        .withDirectory(directory.resolve("unused").toFile())
                        .withNamespace(Namespace.builder().build())
                        .withMaxSegmentSize(1024)
                        .build(),
                log);

        RaftLogReader behind = adapter.openReader(2);
        RaftLogReader next = adapter.openReader(3);

        assertThat(behind.getCurrentIndex()).isEqualTo(1);
        assertThat(behind.hasNext()).isFalse();
        assertThat(next.getCurrentIndex()).isGreaterThan(3);
        assertThat(next.getCurrentEntry().index()).isEqualTo(2);
        assertThat(next.next().index()).isEqualTo(3);
        next.reset(99);
        assertThat(next.getNextIndex()).as("beyond the end").isEqualTo(4);
    }
}
