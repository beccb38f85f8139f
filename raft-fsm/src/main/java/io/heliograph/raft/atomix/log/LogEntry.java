package io.heliograph.raft.atomix.log;

import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.nio.ByteBuffer;

/** An entry of the Raft log, on disk and in messages: byte type, long term, int length, content. */
public final class LogEntry extends RaftLogEntry {

    /** Entry types. Their numbers are part of the file format. */
    public enum Type {
        /** First entry of a leader (Raft paper, section 8). No content. */
        TERM_START(1),
        COMMAND(2),
        /** A member list ({@code MembersCodec}). */
        MEMBERS(3);

        private final byte number;

        Type(int number) {
            this.number = (byte) number;
        }

        private static Type of(byte number) {
            for (Type type : values()) {
                if (type.number == number) {
                    return type;
                }
            }
            throw new IllegalArgumentException("unknown type of log entry: " + number);
        }
    }

    private static final int HEADER_BYTES = 1 + Long.BYTES + Integer.BYTES;

    private final Type type;
    private final byte[] content;

    /** @param content not copied; the caller must not modify it afterwards */
    public LogEntry(Type type, long term, byte[] content) {
        super(term);
        this.type = type;
        this.content = content;
    }

    public Type type() {
        return type;
    }

    public byte[] content() {
        return content;
    }

    /** Returns the encoded size in bytes. */
    public int size() {
        return HEADER_BYTES + content.length;
    }

    public void write(ByteBuffer to) {
        to.put(type.number).putLong(term).putInt(content.length).put(content);
    }

    /** @throws RuntimeException if the bytes are not an entry */
    public static LogEntry read(ByteBuffer from) {
        Type type = Type.of(from.get());
        long term = from.getLong();
        int length = from.getInt();
        if (length < 0 || length > from.remaining()) {
            throw new IllegalArgumentException("a log entry of " + length + " bytes in " + from.remaining());
        }
        byte[] content = new byte[length];
        from.get(content);
        return new LogEntry(type, term, content);
    }
}
