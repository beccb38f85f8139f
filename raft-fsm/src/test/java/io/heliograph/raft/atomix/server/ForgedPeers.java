package io.heliograph.raft.atomix.server;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.RaftRequest;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.atomix.AtomixReplicatedLog;
import io.heliograph.raft.atomix.Group;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.JoinProcedure;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.membership.MembersCodec;
import io.heliograph.raft.atomix.membership.NodeIdentity;
import io.heliograph.raft.atomix.server.MessageCodec.Response;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import io.heliograph.raft.net.MemberNetwork;
import io.heliograph.testing.Patience;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/** One real node, "a", whose peers "b" and "c" are played by the test, message by message. */
final class ForgedPeers implements AutoCloseable {

    private static final Duration TIMEOUT = Patience.seconds(10);

    private final Group group;
    private final MemberNetwork peer;
    private final MemberNetwork other;
    /** Index of the last entry that "b" has accepted. */
    private volatile long lastIndex;

    ForgedPeers(Path directory) throws Exception {
        group = new Group(directory, "a", "b", "c");
        group.electionTimeout = Duration.ofSeconds(60);
        group.bootstrap("a");
        group.start("a");
        peer = MemberNetwork.open("test", "b", group.addresses.get("b"), group.addresses, null);
        other = MemberNetwork.open("test", "c", group.addresses.get("c"), group.addresses, null);
    }

    void restart() throws Exception {
        group.stop("a");
        startAgain();
    }

    /** Also forgets the connection to the node: "b" may not have noticed yet that it is closed. */
    private void startAgain() throws Exception {
        group.start("a");
        peer.setMembers(Map.of());
        peer.setMembers(group.addresses);
    }

    /** Replaces the node's disk, and admits it to the group again. */
    void readmit(LogPosition committed) throws Exception {
        group.stop("a");
        group.wipe("a");
        group.bootstrap("a", committed);
        startAgain();
    }

    void restart(Duration electionTimeout) throws Exception {
        group.electionTimeout = electionTimeout;
        restart();
    }

    AtomixReplicatedLog node() {
        return group.logs.get("a");
    }

    List<String> applied() {
        return group.recorders.get("a").commands;
    }

    List<String> stops() {
        return group.stops.stops;
    }

    boolean vote(long term, String candidate, long lastIndex, long lastTerm) {
        return send(MessageCodec.encode(VoteRequest.builder()
                        .withTerm(term)
                        .withCandidate(MemberId.from(candidate))
                        .withLastLogIndex(lastIndex)
                        .withLastLogTerm(lastTerm)
                        .build()))
                .isOk();
    }

    boolean preVote(long term, String candidate, long lastIndex, long lastTerm) {
        return send(MessageCodec.encode(PollRequest.builder()
                        .withTerm(term)
                        .withCandidate(MemberId.from(candidate))
                        .withLastLogIndex(lastIndex)
                        .withLastLogTerm(lastTerm)
                        .build()))
                .isOk();
    }

    Response append(
            long term, String leader, long prevIndex, long prevTerm, long commitIndex, List<RaftLogEntry> entries) {
        return send(MessageCodec.encode(AppendRequest.builder()
                .withTerm(term)
                .withLeader(MemberId.from(leader))
                .withPrevLogIndex(prevIndex)
                .withPrevLogTerm(prevTerm)
                .withCommitIndex(commitIndex)
                .withEntries(new ArrayList<>(entries))
                .build()));
    }

    /** Sends one part of a snapshot. */
    Response install(long term, String leader, long index, int part, boolean isLast, byte[] bytes) {
        return send(MessageCodec.encode(InstallRequest.builder()
                .withTerm(term)
                .withLeader(MemberId.from(leader))
                .withIndex(index)
                .withTimestamp(0)
                .withVersion(1)
                .withOffset(part)
                .withData(bytes)
                .withComplete(isLast)
                .build()));
    }

    Response install(long term, String leader, long index, byte[] bytes) {
        return install(term, leader, index, 0, true, bytes);
    }

    /** Asks the node to start an election. */
    void transferLeadership(long term) {
        send(MessageCodec.encodeTransfer(term, MemberId.from("a")));
    }

    /** Makes "b" accept everything from now on. It has a log up to this index. Returns what "b" receives. */
    List<RaftRequest> follow(long last) {
        lastIndex = last;
        return receive(peer, request -> {
            if (request.message() instanceof AppendRequest append) {
                lastIndex = Math.max(
                        lastIndex, append.prevLogIndex() + append.entries().size());
            }
            return CompletableFuture.completedFuture(new Response(request.term(), true, lastIndex).encode());
        });
    }

    /** Makes "c" accept everything. It sends no response before the future is complete. */
    void followOnOther(CompletableFuture<?> mayRespond) {
        receive(other, request -> {
            long last = request.message() instanceof AppendRequest append
                    ? append.prevLogIndex() + append.entries().size()
                    : 0;
            return mayRespond.thenApply(done -> new Response(request.term(), true, last).encode());
        });
    }

    /**
     * Makes "b" accept everything, and respond to a request for its vote after this delay. Returns what "b" receives.
     */
    List<RaftRequest> voteAfter(Duration delay) {
        return receive(
                peer,
                request -> new CompletableFuture<byte[]>()
                        .completeOnTimeout(
                                new Response(request.term(), true, 0).encode(),
                                request.message() instanceof VoteRequest ? delay.toMillis() : 0,
                                TimeUnit.MILLISECONDS));
    }

    /** Makes "b" accept heartbeats only. */
    void rejectEntries() {
        receive(peer, request -> {
            boolean isOk = !(request.message() instanceof AppendRequest append)
                    || append.entries().isEmpty();
            return CompletableFuture.completedFuture(new Response(request.term(), isOk, lastIndex).encode());
        });
    }

    /**
     * Makes "c" accept parts of snapshots, and nothing else.
     *
     * @param afterFirst runs before the response to the first part
     * @return the parts that it receives
     */
    List<InstallRequest> installOnOther(Supplier<CompletableFuture<?>> afterFirst) {
        List<InstallRequest> parts = new CopyOnWriteArrayList<>();
        receive(other, request -> {
            byte[] response = new Response(request.term(), !(request.message() instanceof AppendRequest), 0).encode();
            if (request.message() instanceof InstallRequest part) {
                parts.add(part);
                return parts.size() == 1
                        ? afterFirst.get().thenApply(done -> response)
                        : CompletableFuture.completedFuture(response);
            }
            return CompletableFuture.completedFuture(response);
        });
        return parts;
    }

    /** Makes "b" respond with this identity. Returns how often it was asked. */
    AtomicInteger identify(NodeIdentity identity) {
        AtomicInteger requests = new AtomicInteger();
        peer.serveAnyone(JoinProcedure.IDENTITY, request -> {
            requests.incrementAndGet();
            return CompletableFuture.completedFuture(identity.encode());
        });
        return requests;
    }

    /** Makes "b" reject entries, as if it was empty, and accept everything else. Returns what "b" receives. */
    List<RaftRequest> followWithoutEntries() {
        return receive(
                peer,
                request -> CompletableFuture.completedFuture(
                        new Response(request.term(), !(request.message() instanceof AppendRequest), 0).encode()));
    }

    /**
     * Makes "b" grant the first pre-vote when the future is complete, and reject all else. Returns what "b" receives.
     */
    List<RaftRequest> grantOnePreVote(CompletableFuture<?> mayRespond) {
        AtomicInteger polls = new AtomicInteger();
        return receive(peer, request -> {
            boolean isOk = request.message() instanceof PollRequest && polls.incrementAndGet() == 1;
            return mayRespond.thenApply(done -> new Response(request.term(), isOk, 0).encode());
        });
    }

    /** Makes "b" send no responses. Returns what it receives. */
    List<RaftRequest> ignoreMessages() {
        return receive(peer, request -> new CompletableFuture<>());
    }

    private static List<RaftRequest> receive(
            MemberNetwork network, Function<MessageCodec.Request, CompletableFuture<byte[]>> handler) {
        List<RaftRequest> received = new CopyOnWriteArrayList<>();
        network.serve(Group.GROUP.subject(), bytes -> {
            MessageCodec.Request request = MessageCodec.decode(bytes);
            received.add(request.message());
            return handler.apply(request);
        });
        return received;
    }

    /** Encodes a snapshot of {@link Group.Recorder} with these commands. */
    static byte[] snapshot(long index, long term, String... commands) {
        Group.Recorder recorder = new Group.Recorder();
        recorder.commands.addAll(List.of(commands));
        TreeMap<String, GroupMember> members = new TreeMap<>();
        for (String id : List.of("a", "b", "c")) {
            members.put(id, GroupMember.asConfigured(id, true));
        }
        return new SnapshotEnvelope(
                        new LogPosition(index, term),
                        new MemberList(0, members),
                        new SnapshotEnvelope.Bytes(recorder.snapshot()))
                .encode();
    }

    /** Commands of one term, numbered from {@code from}. */
    static List<RaftLogEntry> commands(long term, int from, int count) {
        List<RaftLogEntry> entries = new ArrayList<>();
        for (int i = from; i < from + count; i++) {
            entries.add(
                    new LogEntry(LogEntry.Type.COMMAND, term, ("t" + term + "n" + i).getBytes(StandardCharsets.UTF_8)));
        }
        return entries;
    }

    /** A member list in which all vote except one. */
    static RaftLogEntry members(long term, String nonVoter, String... ids) {
        TreeMap<String, GroupMember> members = new TreeMap<>();
        for (String id : ids) {
            members.put(id, new GroupMember(id, "127.0.0.1:1", "http://" + id, !id.equals(nonVoter)));
        }
        return new LogEntry(LogEntry.Type.MEMBERS, term, MembersCodec.encode(members));
    }

    private Response send(byte[] request) {
        return Response.decode(
                peer.send("a", Group.GROUP.subject(), request, TIMEOUT).join());
    }

    @Override
    public void close() {
        peer.close();
        other.close();
        group.close();
    }
}
