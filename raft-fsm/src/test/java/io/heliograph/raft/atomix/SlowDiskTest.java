package io.heliograph.raft.atomix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.RaftDirectory;
import io.heliograph.raft.net.MemberNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowDiskTest {

    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(20);

    /** A directory in which an fsync of the log waits for the lock. */
    private record SlowFiles(DurableFiles real, Lock disk) implements DurableFiles {
        @Override
        public byte[] read(String name) throws IOException {
            return real.read(name);
        }

        @Override
        public void replace(String name, byte[] content) throws IOException {
            real.replace(name, content);
        }

        @Override
        public Path path(String name) {
            return real.path(name);
        }

        @Override
        public OpenFile open(String name) throws IOException {
            OpenFile file = real.open(name);
            return new OpenFile() {
                @Override
                public void write(long position, byte[] bytes) throws IOException {
                    file.write(position, bytes);
                }

                @Override
                public void force() throws IOException {
                    disk.lock();
                    try {
                        file.force();
                    } finally {
                        disk.unlock();
                    }
                }

                @Override
                public void close() throws IOException {
                    file.close();
                }
            };
        }
    }

    @Test
    void when_the_disk_of_the_only_voter_stalls_then_it_stays_the_leader_and_commits_the_write(@TempDir Path directory)
            throws Exception {
        try (Group group = new Group(directory, "a")) {
            group.bootstrap("a");
            String address = group.addresses.get("a");
            RaftSettings settings = new RaftSettings(
                    "test", "a", group.members(), address, group.directoryOf("a"), ELECTION_TIMEOUT, null);
            SlowFiles files = new SlowFiles(RaftDirectory.open(settings.directory()), new ReentrantLock());
            AtomixReplicatedLog log = AtomixReplicatedLog.open(
                    settings,
                    files,
                    AtomixReplicatedLog.identity(settings, files),
                    MemberNetwork.open("test", "a", address, group.addresses, null),
                    new Group.Recorder(),
                    group.stops,
                    Group.BARRIER,
                    Map.of());
            group.logs.put("a", log);
            group.append("first");
            long term = log.status().term();

            CompletableFuture<CommitOutcome> write;
            files.disk().lock();
            try {
                write = log.append(new byte[] {1}, Group.PATIENCE);
                await().during(ELECTION_TIMEOUT.multipliedBy(30))
                        .atMost(Group.PATIENCE)
                        .until(() -> log.status().term() == term && !write.isDone());
            } finally {
                files.disk().unlock();
            }

            assertThat(write.join()).isInstanceOf(CommitOutcome.Committed.class);
        }
    }
}
