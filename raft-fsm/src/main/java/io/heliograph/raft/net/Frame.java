package io.heliograph.raft.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageCodec;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * One message on the wire. Big-endian: int length of the rest, byte kind, long id, short length and bytes of the
 * subject in UTF-8, then the payload.
 */
final class Frame {

    /** Kinds of frame, with their numbers on the wire. */
    enum Kind {
        /** First frame in each direction: id is the protocol version, subject the group name, payload the node id. */
        HELLO(1),
        /** Subject selects the handler. */
        REQUEST(2),
        /** Response to the request with the same id. */
        REPLY(3),
        /** The request with the same id failed; the payload is the error message in UTF-8. */
        FAILURE(4);

        final int wireId;

        Kind(int wireId) {
            this.wireId = wireId;
        }
    }

    /** Maximum length after the handshake: the largest log entry, plus overhead. */
    static final int MAX_BYTES = 8 * 1024 * 1024;

    /** Maximum length before the handshake. */
    static final int MAX_HELLO_BYTES = 2048;

    private static final int MAX_SUBJECT = 1024;

    /** Prefix of the error response to a request with an unknown subject. */
    static final String NO_HANDLER = "no handler for ";

    final Kind kind;
    final long id;
    final String subject;
    final byte[] payload;

    Frame(Kind kind, long id, String subject, byte[] payload) {
        this.kind = kind;
        this.id = id;
        this.subject = subject;
        this.payload = payload;
    }

    static Frame failure(long id, String message) {
        return new Frame(Kind.FAILURE, id, "", message.getBytes(StandardCharsets.UTF_8));
    }

    /** Whether the receiver would close the connection after this payload, because the frame is too long. */
    static boolean isTooLarge(String subject, byte[] payload) {
        return 1 + Long.BYTES + Short.BYTES + subject.length() + payload.length > MAX_BYTES;
    }

    static String tooLarge(byte[] payload) {
        return "a message of " + payload.length + " bytes is too large";
    }

    String payloadText() {
        return new String(payload, StandardCharsets.UTF_8);
    }

    private void writeTo(ByteBuf out) {
        byte[] name = subject.getBytes(StandardCharsets.UTF_8);
        out.writeInt(1 + Long.BYTES + Short.BYTES + name.length + payload.length);
        out.writeByte(kind.wireId);
        out.writeLong(id);
        out.writeShort(name.length);
        out.writeBytes(name);
        out.writeBytes(payload);
    }

    /**
     * @param in one frame without its length
     */
    private static Frame readFrom(ByteBuf in) {
        if (in.readableBytes() < 1 + Long.BYTES + Short.BYTES) {
            throw new CorruptedFrameException("a frame of " + in.readableBytes() + " bytes");
        }
        Kind kind = kind(in.readByte());
        long id = in.readLong();
        int length = in.readUnsignedShort();
        if (length > MAX_SUBJECT || length > in.readableBytes()) {
            throw new CorruptedFrameException("a subject of " + length + " bytes");
        }
        String subject = in.readCharSequence(length, StandardCharsets.UTF_8).toString();
        return new Frame(kind, id, subject, ByteBufUtil.getBytes(in));
    }

    private static Kind kind(int wireId) {
        for (Kind kind : Kind.values()) {
            if (kind.wireId == wireId) {
                return kind;
            }
        }
        throw new CorruptedFrameException("a frame of kind " + wireId);
    }

    /**
     * Converts frames to bytes and back. Before the handshake only short frames are accepted, so that an unknown peer
     * can occupy little memory. Ignores everything after the first invalid frame.
     */
    static final class Codec extends ByteToMessageCodec<Frame> {

        /** The first two bytes of a TLS connection, as an int: alert or handshake, and the major version. */
        private static final int TLS_ALERT = 0x1503;

        private static final int TLS_HANDSHAKE = 0x1603;

        private int limit = MAX_HELLO_BYTES;
        private boolean broken;

        /** Accepts frames up to {@link #MAX_BYTES}. Call on the channel's thread. */
        void handshakeCompleted() {
            limit = MAX_BYTES;
        }

        @Override
        protected void encode(ChannelHandlerContext context, Frame frame, ByteBuf out) {
            frame.writeTo(out);
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            if (broken) {
                in.skipBytes(in.readableBytes());
                return;
            }
            if (in.readableBytes() < Integer.BYTES) {
                return;
            }
            int length = in.getInt(in.readerIndex());
            if (length <= 0 || length > limit) {
                broken = true;
                in.skipBytes(in.readableBytes());
                int start = length >>> Short.SIZE;
                throw start == TLS_ALERT || start == TLS_HANDSHAKE
                        ? new CorruptedFrameException(
                                "it speaks TLS and this node does not; set raft.tls on every node")
                        : new TooLongFrameException(
                                "it sent an invalid message: length " + length + " where the limit is " + limit);
            }
            if (in.readableBytes() < Integer.BYTES + length) {
                return;
            }
            in.skipBytes(Integer.BYTES);
            try {
                out.add(readFrom(in.readSlice(length)));
            } catch (CorruptedFrameException e) {
                broken = true;
                throw new CorruptedFrameException("it sent an invalid message: " + e.getMessage(), e);
            }
        }
    }
}
