package io.heliograph.fsm;

import com.google.common.hash.Hashing;
import io.heliograph.command.FormatLevel;
import io.heliograph.format.DraftFormat;
import io.heliograph.format.FormatException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Frames a {@link Snapshot}: the letters {@code HGSP}, the {@link FormatLevel} of the group, the message, and the
 * CRC32C of all this. The level and the checksum are big-endian ints.
 */
final class SnapshotCodec {

    private static final int MAGIC = 0x48475350;
    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int CHECKSUM_BYTES = Integer.BYTES;

    private final String groupName;
    private final int highestLevel;

    /** @param highestLevel snapshots of a higher {@link FormatLevel} are rejected */
    SnapshotCodec(String groupName, int highestLevel) {
        this.groupName = groupName;
        this.highestLevel = highestLevel;
    }

    byte[] encode(ReplicatedState state) {
        byte[] message = Snapshot.CODEC.encode(Snapshot.of(groupName, state));
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + message.length + CHECKSUM_BYTES)
                .putInt(MAGIC)
                .putInt(state.level())
                .put(message);
        return out.putInt(crc(out.array(), out.position())).array();
    }

    /** @throws SnapshotException if the snapshot is damaged, of an unknown version or of another group */
    ReplicatedState decode(byte[] bytes) {
        return decode(bytes, DraftFormat.TO_LEVEL_1);
    }

    /** @param conversion for a snapshot in the draft format */
    ReplicatedState decode(byte[] bytes, DraftFormat conversion) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES + CHECKSUM_BYTES || in.getInt() != MAGIC) {
            throw new SnapshotException("not a snapshot: " + bytes.length + " bytes, without HGSP at the start");
        }
        int level = in.getInt();
        if (level > highestLevel) {
            throw new SnapshotException("the snapshot has format level " + level + ", this version knows up to "
                    + highestLevel + "; run a newer version of heliograph");
        }
        int end = bytes.length - CHECKSUM_BYTES;
        if (in.getInt(end) != crc(bytes, end)) {
            throw new SnapshotException("damaged snapshot: wrong checksum over " + end + " bytes");
        }
        try {
            byte[] message = messageOf(bytes);
            boolean isDraft = level == FormatLevel.FIRST && DraftFormat.isDraftSnapshot(message);
            Snapshot snapshot = Snapshot.CODEC.decode(isDraft ? conversion.convertSnapshot(message) : message);
            if (!snapshot.group().name().equals(groupName)) {
                throw new SnapshotException(
                        "the snapshot belongs to group '" + snapshot.group().name() + "', not '" + groupName + "'");
            }
            ReplicatedState state = snapshot.toState(level);
            return isDraft ? DraftMigration.begin(state) : state;
        } catch (FormatException | IllegalArgumentException e) {
            throw new SnapshotException(
                    e instanceof FormatException format && format.isUnknown()
                            ? "the snapshot has an " + e.getMessage() + "; run a newer version of heliograph"
                            : "the snapshot is intact, but in a format that this version cannot read: " + e.getMessage()
                                    + "; use the version of heliograph that wrote it",
                    e);
        }
    }

    /** Whether the frame names a level above the first, without any other check. */
    static boolean isAboveFirstLevel(byte[] bytes) {
        return bytes.length >= HEADER_BYTES && ByteBuffer.wrap(bytes).getInt(Integer.BYTES) > FormatLevel.FIRST;
    }

    /** Returns the message in the frame, without any check. */
    static byte[] messageOf(byte[] bytes) {
        int end = bytes.length - CHECKSUM_BYTES;
        return end < HEADER_BYTES ? new byte[0] : Arrays.copyOfRange(bytes, HEADER_BYTES, end);
    }

    private static int crc(byte[] bytes, int length) {
        return Hashing.crc32c().hashBytes(bytes, 0, length).asInt();
    }
}
