package io.heliograph.raft.atomix.server;

import io.atomix.cluster.ClusterMembershipEvent;
import io.atomix.cluster.ClusterMembershipEventListener;
import io.atomix.cluster.ClusterMembershipService;
import io.atomix.cluster.Member;
import io.atomix.cluster.MemberId;
import io.atomix.cluster.messaging.ClusterCommunicationService;
import io.atomix.cluster.messaging.MessagingConfig;
import io.atomix.cluster.messaging.MessagingService;
import io.atomix.cluster.messaging.UnicastService;
import io.atomix.cluster.messaging.impl.DefaultClusterCommunicationService;
import io.atomix.cluster.messaging.impl.NettyMessagingService;
import io.atomix.primitive.impl.DefaultPrimitiveTypeRegistry;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.partition.impl.RaftServerCommunicator;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.RaftLogWriter;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.utils.concurrent.NullThreadContext;
import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.SingleThreadContext;
import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.event.AbstractListenerManager;
import io.atomix.utils.net.Address;
import io.atomix.utils.serializer.Namespace;
import io.atomix.utils.serializer.Serializer;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.snapshot.SnapshotFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Adapter: the library's Raft server with our log, snapshots, messages and thread. The library's own implementations
 * are created because its constructor requires them, but are never used.
 *
 * <p>Threads: the Raft thread.
 */
abstract class LibraryContext extends RaftContext {

    private static final int SEGMENT_BYTES = 1024;
    static final Serializer SERIALIZER = Serializer.using(Namespace.DEFAULT);

    private final RaftThread thread;
    private final LibraryLog log;
    private final LibrarySnapshots snapshots;
    private final RaftServiceManager noServices;
    private RaftServerProtocol messages = protocol;
    private int progressResets;

    LibraryContext(RaftSettings settings, DurableLog log, SnapshotFile snapshot) {
        super(
                "heliograph",
                MemberId.from(settings.self()),
                new NoMembership(),
                new RaftServerCommunicator(SERIALIZER, noConnections()),
                emptyStorage(settings.directory().resolve("library")),
                new DefaultPrimitiveTypeRegistry(List.of()),
                NullThreadContext::new,
                false);
        this.thread = new RaftThread();
        threadContext.close();
        this.log = new LibraryLog(emptyJournal(storage), log);
        this.snapshots = new LibrarySnapshots(storage, snapshot);
        this.noServices = new NoServices(stateThread());
        setElectionTimeout(settings.electionTimeout());
        setHeartbeatInterval(settings.heartbeatInterval());
    }

    /** The library's own connections. They are never opened. */
    static ClusterCommunicationService noConnections() {
        NoMembership noMembership = new NoMembership();
        MessagingService closed = new NettyMessagingService("", new Address("", 0), new MessagingConfig());
        return new DefaultClusterCommunicationService(noMembership, closed, noMembership);
    }

    /** The library's own storage: a few small files, recreated at each start. */
    private static RaftStorage emptyStorage(Path directory) {
        RaftStorage storage = RaftStorage.builder()
                .withPrefix("unused")
                .withDirectory(directory.toFile())
                .withMaxSegmentSize(SEGMENT_BYTES)
                .withMaxEntrySize(SEGMENT_BYTES / 4)
                .withNamespace(Namespace.DEFAULT)
                .build();
        storage.unlock();
        storage.deleteLog();
        storage.deleteMetaStore();
        return storage;
    }

    private static SegmentedJournal<RaftLogEntry> emptyJournal(RaftStorage storage) {
        return SegmentedJournal.<RaftLogEntry>builder()
                .withName("unused-log")
                .withDirectory(storage.directory())
                .withMaxSegmentSize(SEGMENT_BYTES)
                .withMaxEntrySize(SEGMENT_BYTES / 4)
                .withNamespace(Namespace.DEFAULT)
                .build();
    }

    // ---- the superclass constructor also calls these, before the fields are initialized

    @Override
    public ThreadContext getThreadContext() {
        return thread == null ? super.getThreadContext() : thread;
    }

    @Override
    public RaftLog getLog() {
        return log == null ? super.getLog() : log;
    }

    // ---- replacements for the library's own components

    @Override
    public void checkThread() {
        thread.checkThread();
    }

    @Override
    public RaftLogWriter getLogWriter() {
        return log.writer();
    }

    @Override
    public RaftLogReader getLogReader() {
        return log.openComparingReader();
    }

    @Override
    public SnapshotStore getSnapshotStore() {
        return snapshots;
    }

    @Override
    public RaftServiceManager getServiceManager() {
        return noServices;
    }

    @Override
    public RaftServerProtocol getProtocol() {
        return messages;
    }

    /** Sets the sender of all later requests. */
    void sendWith(OutgoingMessages outgoing) {
        messages = outgoing;
    }

    /** 0 makes the library's follower ready at once. */
    @Override
    public long getFirstCommitIndex() {
        return 0;
    }

    /** The thread on which the state machine runs. */
    ThreadContext stateThread() {
        return super.getServiceManager().executor();
    }

    // ---- replication progress

    @Override
    public void transition(RaftServer.Role role) {
        progressResets++;
        super.transition(role);
    }

    /** Resets the leader's replication progress for all members. Their next responses restore it. */
    void resetProgress() {
        progressResets++;
        for (RaftMemberContext member : getCluster().getRemoteMemberStates()) {
            member.resetState(log);
        }
    }

    /** Incremented whenever the library discards its pending requests, whose responses must then be dropped. */
    int progressResets() {
        return progressResets;
    }

    /** Sends new entries and the commit index to all members that are not busy. For the leader. */
    void replicate() {
        thread.sendToMembers.run();
    }

    /** Completes a future that the library awaits on the Raft thread, and runs its continuation immediately. */
    <T> void complete(CompletableFuture<T> future, @Nullable T response, @Nullable Throwable error) {
        thread.runsNext = true;
        if (error == null) {
            future.complete(response);
        } else {
            future.completeExceptionally(error);
        }
        thread.runsNext = false;
    }

    @Override
    public void close() {
        super.close();
        log.close();
        thread.close();
    }

    /** Replaces the library's thread. Captures the task with which the leader sends heartbeats and new entries. */
    private static final class RaftThread extends SingleThreadContext {

        private Runnable sendToMembers = () -> {};
        private boolean runsNext;

        RaftThread() {
            super("raft");
        }

        @Override
        public void execute(Runnable task) {
            if (runsNext && isCurrentContext()) {
                runsNext = false;
                task.run();
            } else {
                super.execute(task);
            }
        }

        @Override
        public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
            sendToMembers = task;
            return super.schedule(delay, interval, task);
        }
    }

    /** Stub for the library's membership service. It stays empty, because membership is replicated in the log. */
    private static final class NoMembership
            extends AbstractListenerManager<ClusterMembershipEvent, ClusterMembershipEventListener>
            implements ClusterMembershipService, UnicastService {

        @Override
        public @Nullable Member getLocalMember() {
            return null;
        }

        @Override
        public Set<Member> getMembers() {
            return Set.of();
        }

        @Override
        public @Nullable Member getMember(MemberId id) {
            return null;
        }

        @Override
        public void unicast(Address to, String subject, byte[] message) {}

        @Override
        public void addListener(String subject, BiConsumer<Address, byte[]> listener, Executor executor) {}

        @Override
        public void removeListener(String subject, BiConsumer<Address, byte[]> listener) {}
    }

    /** {@link StateMachineDriver} applies entries instead. */
    private final class NoServices extends RaftServiceManager {

        NoServices(ThreadContext thread) {
            super(LibraryContext.this, thread, NullThreadContext::new);
        }

        @Override
        public void applyAll(long index) {
            // see GuardedRaftContext.setCommitIndex
        }

        @Override
        public <T> CompletableFuture<T> apply(long index) {
            return new CompletableFuture<>();
        }
    }
}
