package io.heliograph.raft.atomix.server;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.RaftRequest;
import io.atomix.protocols.raft.protocol.TransferRequest;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.heliograph.raft.atomix.log.LogEntry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Encodes the Raft messages. Big-endian. A request is a byte for its type, the term, the id of the sender (short
 * length, UTF-8), and fields in the order of the methods below. Length fields are checked against the message size
 * before memory is allocated.
 */
final class MessageCodec {

    private static final byte APPEND = 1;
    private static final byte INSTALL = 2;
    private static final byte POLL = 3;
    private static final byte VOTE = 4;
    private static final byte TRANSFER = 5;

    /**
     * The response to each request.
     *
     * @param term current term of the responding node
     * @param isOk whether the request was accepted
     * @param lastIndex for an append: last entry that the node has in common with the leader, or a hint for the
     *     leader's next attempt
     */
    record Response(long term, boolean isOk, long lastIndex) {

        byte[] encode() {
            return ByteBuffer.allocate(2 * Long.BYTES + 1)
                    .putLong(term)
                    .put((byte) (isOk ? 1 : 0))
                    .putLong(lastIndex)
                    .array();
        }

        static Response decode(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            return new Response(in.getLong(), in.get() == 1, in.getLong());
        }
    }

    private MessageCodec() {}

    static byte[] encode(AppendRequest request) {
        int size = 0;
        for (RaftLogEntry entry : request.entries()) {
            size += ((LogEntry) entry).size();
        }
        return encode(APPEND, request.term(), request.leader(), 3 * Long.BYTES + Integer.BYTES + size, out -> {
            out.putLong(request.prevLogIndex()).putLong(request.prevLogTerm()).putLong(request.commitIndex());
            out.putInt(request.entries().size());
            request.entries().forEach(entry -> ((LogEntry) entry).write(out));
        });
    }

    static byte[] encode(InstallRequest request) {
        int size = Long.BYTES + Integer.BYTES + 1 + request.data().length;
        return encode(
                INSTALL,
                request.term(),
                request.leader(),
                size,
                out -> out.putLong(request.snapshotIndex())
                        .putInt(request.chunkOffset())
                        .put((byte) (request.complete() ? 1 : 0))
                        .put(request.data()));
    }

    static byte[] encode(PollRequest request) {
        return encode(
                POLL,
                request.term(),
                request.candidate(),
                2 * Long.BYTES,
                out -> out.putLong(request.lastLogIndex()).putLong(request.lastLogTerm()));
    }

    static byte[] encode(VoteRequest request) {
        return encode(
                VOTE,
                request.term(),
                request.candidate(),
                2 * Long.BYTES,
                out -> out.putLong(request.lastLogIndex()).putLong(request.lastLogTerm()));
    }

    /** Encodes TimeoutNow (Ongaro's dissertation, section 3.10): the receiver starts an election immediately. */
    static byte[] encodeTransfer(long term, MemberId receiver) {
        return encode(TRANSFER, term, receiver, 0, out -> {});
    }

    private static byte[] encode(byte type, long term, MemberId sender, int size, Consumer<ByteBuffer> fields) {
        byte[] id = sender.id().getBytes(StandardCharsets.UTF_8);
        byte[] bytes = new byte[1 + Long.BYTES + Short.BYTES + id.length + size];
        ByteBuffer out = ByteBuffer.wrap(bytes);
        out.put(type).putLong(term).putShort((short) id.length).put(id);
        fields.accept(out);
        return bytes;
    }

    /**
     * A decoded request.
     *
     * @param term term of the sender
     */
    record Request(long term, RaftRequest message) {}

    /** @throws RuntimeException if the bytes are not a request */
    static Request decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        byte type = in.get();
        long term = in.getLong();
        MemberId sender = MemberId.from(new String(take(in, in.getShort()), StandardCharsets.UTF_8));
        return new Request(
                term,
                switch (type) {
                    case APPEND -> append(in, term, sender);
                    case INSTALL ->
                        InstallRequest.builder()
                                .withTerm(term)
                                .withLeader(sender)
                                .withIndex(in.getLong())
                                .withTimestamp(0)
                                .withVersion(1)
                                .withOffset(in.getInt())
                                .withComplete(in.get() == 1)
                                .withData(take(in, in.remaining()))
                                .build();
                    case POLL ->
                        PollRequest.builder()
                                .withTerm(term)
                                .withCandidate(sender)
                                .withLastLogIndex(in.getLong())
                                .withLastLogTerm(in.getLong())
                                .build();
                    case VOTE ->
                        VoteRequest.builder()
                                .withTerm(term)
                                .withCandidate(sender)
                                .withLastLogIndex(in.getLong())
                                .withLastLogTerm(in.getLong())
                                .build();
                    case TRANSFER ->
                        TransferRequest.builder().withMember(sender).build();
                    default -> throw new IllegalArgumentException("unknown type of Raft message: " + type);
                });
    }

    private static AppendRequest append(ByteBuffer in, long term, MemberId leader) {
        AppendRequest.Builder request = AppendRequest.builder()
                .withTerm(term)
                .withLeader(leader)
                .withPrevLogIndex(in.getLong())
                .withPrevLogTerm(in.getLong())
                .withCommitIndex(in.getLong());
        int count = in.getInt();
        List<RaftLogEntry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(LogEntry.read(in));
        }
        return request.withEntries(entries).build();
    }

    private static byte[] take(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException("a field of " + length + " bytes in " + in.remaining());
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
