package io.heliograph.raft.atomix.snapshot;

import com.google.common.hash.Hashing;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.membership.MemberHistory.MemberList;
import io.heliograph.raft.atomix.membership.MembersCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot with its position in the log and the members at that point (Raft paper, section 7). File {@code snapshot},
 * big-endian: the letters {@code HGRS}, int version, int CRC32C of all that follows, long index, long term, long index
 * of the member list, int length and bytes of the member list, then the bytes of the state machine.
 *
 * @param position last entry that the state contains
 * @param members member list at that position
 * @param application bytes of the state machine
 */
public record SnapshotEnvelope(LogPosition position, MemberList members, Bytes application) {

    /** A byte array that is not copied and must not be modified. */
    @SuppressWarnings("ArrayRecordComponent")
    public record Bytes(byte[] array) {}

    static final String FILE = "snapshot";

    private static final int VERSION = 3;

    private static final int MAGIC = 0x48475253;
    private static final int HEADER_BYTES = 3 * Integer.BYTES;
    private static final int HEAP_PARTS = 6;

    public byte[] encode() {
        byte[] list = MembersCodec.encode(members.members());
        ByteBuffer bytes = ByteBuffer.allocate(
                HEADER_BYTES + 3 * Long.BYTES + Integer.BYTES + list.length + application.array.length);
        bytes.putInt(MAGIC).putInt(VERSION).putInt(0);
        bytes.putLong(position.index()).putLong(position.term()).putLong(members.index());
        bytes.putInt(list.length).put(list).put(application.array);
        bytes.putInt(2 * Integer.BYTES, crc(bytes.array()));
        return bytes.array();
    }

    /** @throws IOException if the bytes are damaged or of another version */
    public static SnapshotEnvelope decode(byte[] bytes) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES || in.getInt() != MAGIC) {
            throw new IOException("this is not a snapshot: it does not start with HGRS");
        }
        int version = in.getInt();
        if (version != VERSION) {
            throw new IOException("the snapshot has version " + version + ", supported is " + VERSION + ": it is from "
                    + (version < VERSION ? "an early development build" : "a newer version")
                    + "; use the version of heliograph that wrote it");
        }
        if (in.getInt() != crc(bytes)) {
            throw new IOException("the snapshot is damaged: its checksum does not match");
        }
        try {
            LogPosition position = new LogPosition(in.getLong(), in.getLong());
            long membersIndex = in.getLong();
            byte[] list = new byte[in.getInt()];
            in.get(list);
            byte[] application = new byte[in.remaining()];
            in.get(application);
            return new SnapshotEnvelope(
                    position, new MemberList(membersIndex, MembersCodec.decode(list)), new Bytes(application));
        } catch (BufferUnderflowException | NegativeArraySizeException e) {
            throw new IOException("the snapshot is damaged: it ends early", e);
        }
    }

    private static int crc(byte[] bytes) {
        return Hashing.crc32c()
                .hashBytes(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES)
                .asInt();
    }

    /** Reads the snapshot of a stopped node, null if there is none. */
    public static @Nullable SnapshotEnvelope read(DurableFiles files) throws IOException, CorruptLogException {
        byte[] bytes = files.read(FILE);
        if (bytes == null) {
            return null;
        }
        try {
            return decode(bytes);
        } catch (IOException e) {
            String remedy = DurableLog.startsAtFirstEntry(files)
                    ? "; the log still has everything: move this one file away, and restart"
                    : DurableFiles.REJOIN;
            throw new CorruptLogException(files.path(FILE) + ": " + e.getMessage() + remedy, e);
        }
    }

    /**
     * Reads a saved snapshot for {@link #decode}. Of another kind of file, it returns only the first bytes.
     *
     * @throws IOException if the file cannot be read, or is too large for the heap, which must hold several copies
     */
    public static byte[] readSaved(Path file) throws IOException {
        long limit = Math.min(Runtime.getRuntime().maxMemory() / HEAP_PARTS, Integer.MAX_VALUE / 2);
        try (InputStream in = Files.newInputStream(file)) {
            byte[] header = in.readNBytes(HEADER_BYTES);
            if (header.length < HEADER_BYTES || ByteBuffer.wrap(header).getInt() != MAGIC) {
                return header;
            }
            byte[] rest = in.readNBytes((int) limit);
            if (in.read() >= 0) {
                throw new IOException("the file is larger than " + (limit >> 20) + " MiB, a sixth of the Java heap; if"
                        + " it really is a snapshot, raise -Xmx in HELIOGRAPH_JAVA_OPTS");
            }
            return ByteBuffer.allocate(header.length + rest.length)
                    .put(header)
                    .put(rest)
                    .array();
        }
    }

    /** Whether a node has a snapshot. */
    public static boolean exists(DurableFiles files) throws IOException {
        return files.read(FILE) != null;
    }

    /** Replaces the snapshot of a node; durable on return. */
    public void write(DurableFiles files) throws IOException {
        files.replace(FILE, encode());
    }
}
