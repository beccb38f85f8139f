package io.heliograph.raft.atomix.log;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A small file that detects damage. Big-endian: the letters {@code HGRF}, int CRC32C of the body, the body. */
public final class ChecksummedFile {

    private static final int MAGIC = 0x48475246;

    private ChecksummedFile() {}

    /** Replaces the file; durable on return. */
    public static void write(DurableFiles files, String name, byte[] body) throws IOException {
        files.replace(
                name,
                ByteBuffer.allocate(2 * Integer.BYTES + body.length)
                        .putInt(MAGIC)
                        .putInt(crc(body))
                        .put(body)
                        .array());
    }

    /**
     * Returns the body, null if the file does not exist.
     *
     * @throws IOException if the file is damaged; the message contains its path
     */
    public static byte @Nullable [] read(DurableFiles files, String name) throws IOException {
        byte[] content = files.read(name);
        if (content == null) {
            return null;
        }
        ByteBuffer bytes = ByteBuffer.wrap(content);
        if (bytes.remaining() < 2 * Integer.BYTES || bytes.getInt() != MAGIC) {
            throw new IOException(files.path(name) + " is damaged: it does not start with HGRF");
        }
        int expected = bytes.getInt();
        byte[] body = new byte[bytes.remaining()];
        bytes.get(body);
        if (crc(body) != expected) {
            throw new IOException(files.path(name) + " is damaged: its checksum does not match");
        }
        return body;
    }

    static int crc(byte[] bytes) {
        return Hashing.crc32c().hashBytes(bytes).asInt();
    }
}
