package io.heliograph.raft.atomix;

import static org.awaitility.Awaitility.await;

import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.CommitOutcome.Committed;
import io.heliograph.raft.FailStop;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus.State;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.RaftStateMachine;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.log.RaftDirectory;
import io.heliograph.raft.atomix.log.VoteRecord;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A Raft group in this process, over loopback. */
public final class Group implements AutoCloseable {

    public static final NodeIdentity.Group GROUP = new NodeIdentity.Group(1, 7);
    public static final byte[] BARRIER = new byte[0];
    public static final Duration PATIENCE = Patience.seconds(20);
    private static final Duration ELECTION_TIMEOUT = Patience.of(Duration.ofMillis(500));

    /** Keeps every command in order. */
    public static final class Recorder implements RaftStateMachine {
        public final List<String> commands = new CopyOnWriteArrayList<>();
        volatile int restores;
        volatile boolean failApply;
        volatile boolean failSnapshot;
        volatile int resultBytes;
        private volatile @Nullable CountDownLatch applying;

        /** Lets the next {@link #apply} hang. The latch opens when it is called. */
        CountDownLatch block() {
            CountDownLatch latch = new CountDownLatch(1);
            applying = latch;
            return latch;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            if (failApply) {
                throw new IllegalStateException("apply fails on purpose");
            }
            CountDownLatch latch = applying;
            if (latch != null) {
                latch.countDown();
                await().forever().until(() -> false);
            }
            if (command.length > 0) {
                commands.add(new String(command, StandardCharsets.UTF_8));
            }
            return resultBytes > 0
                    ? new byte[resultBytes]
                    : Long.toString(index).getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public byte[] snapshot() {
            if (failSnapshot) {
                throw new IllegalStateException("snapshot fails on purpose");
            }
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (DataOutputStream out = new DataOutputStream(bytes)) {
                out.writeInt(commands.size());
                for (String command : commands) {
                    byte[] text = command.getBytes(StandardCharsets.UTF_8);
                    out.writeInt(text.length);
                    out.write(text);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return bytes.toByteArray();
        }

        @Override
        public String digest() {
            return commands.size() + ":" + commands.hashCode();
        }

        @Override
        public void restore(byte[] snapshot) {
            List<String> restored = new ArrayList<>();
            try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(snapshot))) {
                int size = in.readInt();
                for (int i = 0; i < size; i++) {
                    byte[] text = new byte[in.readInt()];
                    in.readFully(text);
                    restored.add(new String(text, StandardCharsets.UTF_8));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            restores++;
            commands.clear();
            commands.addAll(restored);
        }
    }

    /** Keeps the messages with which the process would have ended. */
    public static final class RecordedStop implements FailStop {
        public final List<String> stops = new CopyOnWriteArrayList<>();

        @Override
        public void stop(int exitCode, String message, Throwable cause) {
            stops.add(exitCode + " " + message);
        }
    }

    public final Map<String, String> addresses = new LinkedHashMap<>();
    public final Map<String, AtomixReplicatedLog> logs = new LinkedHashMap<>();
    public final Map<String, Recorder> recorders = new LinkedHashMap<>();
    public final RecordedStop stops = new RecordedStop();
    private final Path directory;
    public Duration electionTimeout = ELECTION_TIMEOUT;
    /** The newest entries in the stores of the next node that is started. */
    Map<Long, Long> written = Map.of();

    public Group(Path directory, String... ids) throws Exception {
        this.directory = directory;
        for (String id : ids) {
            addAddress(id);
        }
    }

    /** The same group, reached at the same addresses, with other directories. */
    Group elsewhere(Path otherDirectory) throws Exception {
        Group group = new Group(otherDirectory);
        group.addresses.putAll(addresses);
        group.electionTimeout = electionTimeout;
        return group;
    }

    /** Starts a new group in which every member votes from the beginning. */
    public Group startAll() throws Exception {
        for (String id : addresses.keySet()) {
            bootstrap(id);
            start(id);
        }
        return this;
    }

    public AtomixReplicatedLog start(String id) throws Exception {
        return start(id, members());
    }

    /** Starts a node with these members in its configuration. */
    AtomixReplicatedLog start(String id, Map<String, GroupMember> configured) throws Exception {
        return start(id, configured, new Recorder());
    }

    AtomixReplicatedLog start(String id, Map<String, GroupMember> configured, Recorder recorder) throws Exception {
        RaftSettings settings =
                new RaftSettings("test", id, configured, addresses.get(id), directoryOf(id), electionTimeout, null);
        AtomixReplicatedLog log = AtomixReplicatedLog.open(settings, recorder, stops, BARRIER, written);
        logs.put(id, log);
        recorders.put(id, recorder);
        return log;
    }

    public Map<String, GroupMember> members() {
        Map<String, GroupMember> members = new LinkedHashMap<>();
        addresses.forEach((id, address) -> members.put(id, new GroupMember(id, address, "http://" + id, true)));
        return members;
    }

    /** Makes an empty node a member of a group in which every member votes. */
    public void bootstrap(String id) throws Exception {
        bootstrap(id, LogPosition.START);
    }

    /** @param committed what the group had committed when it admitted the node */
    public void bootstrap(String id, LogPosition committed) throws Exception {
        RaftDirectory files = RaftDirectory.open(directoryOf(id));
        if (NodeIdentity.read(files) == null) {
            TreeMap<String, GroupMember> members = new TreeMap<>();
            addresses.keySet().forEach(member -> members.put(member, GroupMember.asConfigured(member, true)));
            VoteRecord.create(files, 0);
            DurableLog.create(files, LogPosition.START);
            new NodeIdentity(State.MEMBER, GROUP, committed, new MemberList(0, members)).write(files);
        }
    }

    public Path directoryOf(String id) {
        return directory.resolve(id);
    }

    public void stop(String id) {
        AtomixReplicatedLog log = logs.remove(id);
        if (log != null) {
            log.close();
        }
    }

    /** Deletes the files of a stopped node, as if its disk was replaced. */
    public void wipe(String id) throws IOException {
        try (Stream<Path> files = Files.walk(directoryOf(id))) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Gives another node an address. That does not make it a member. */
    public void addAddress(String id) throws IOException {
        addresses.put(id, FreePorts.nextAddress());
    }

    public Optional<String> currentLeader() {
        return logs.entrySet().stream()
                .filter(node -> node.getValue().status().isLeader())
                .filter(node -> node.getValue().status().hasQuorum())
                .map(Map.Entry::getKey)
                .findFirst();
    }

    public String awaitLeader() {
        return currentLeader()
                .or(() -> await().atMost(PATIENCE).until(this::currentLeader, Optional::isPresent))
                .orElseThrow();
    }

    /**
     * Returns the leader when all running nodes follow it, and have applied what it has committed. A leader needs only
     * a majority.
     */
    public String awaitSettled() {
        return await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(PATIENCE)
                .until(() -> currentLeader().filter(this::isFollowedByAll), Optional::isPresent)
                .orElseThrow();
    }

    private boolean isFollowedByAll(String id) {
        AtomixReplicatedLog leader = logs.get(id);
        long committed = leader.status().commitIndex();
        return logs.values().stream()
                .map(AtomixReplicatedLog::status)
                .allMatch(status -> id.equals(status.leaderOrNull())
                        && status.lastApplied() >= committed
                        && leader.node().hasRecentResponse(status.self()));
    }

    public String awaitFollower() {
        String leader = awaitSettled();
        return logs.keySet().stream()
                .filter(id -> !id.equals(leader))
                .findFirst()
                .orElseThrow();
    }

    /** Appends on the leader, and retries until the command is committed. */
    public long append(String command) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        CommitOutcome outcome;
        do {
            outcome = tryAppend(command);
            if (outcome instanceof Committed committed) {
                return committed.index();
            }
        } while (System.nanoTime() < deadline);
        throw new AssertionError("not committed: " + outcome);
    }

    private CommitOutcome tryAppend(String command) {
        AtomixReplicatedLog leader = logs.get(awaitLeader());
        return leader.append(command.getBytes(StandardCharsets.UTF_8), Duration.ofSeconds(5))
                .join();
    }

    @Override
    public void close() {
        List.copyOf(logs.keySet()).forEach(this::stop);
    }
}
