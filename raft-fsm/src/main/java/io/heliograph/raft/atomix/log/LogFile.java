package io.heliograph.raft.atomix.log;

import io.heliograph.raft.CorruptLogException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File {@code log}. Records are only appended. Big-endian:
 *
 * <ul>
 *   <li>Header, 64 bytes: the letters {@code HGLG}, int version, long index and long term of the entry before the first
 *       one, int CRC32C of these; at offset 32, long length that was fsynced and int CRC32C of it; the rest is 0.
 *   <li>Records: int length and int CRC32C of what follows, long index, {@link LogEntry}. A record with an index that
 *       exists already replaces that entry and removes all later ones: a truncation is atomic.
 * </ul>
 *
 * <p><b>Crash or damage.</b> A power loss can leave arbitrary bytes after the last fsync; they were never acknowledged,
 * so they are ignored. The fsynced length is written after each fsync and before the acknowledgement, but not fsynced
 * itself: it can be too low after a power loss, never too high. A record below it that cannot be read was acknowledged
 * and is damaged: the node must not start.
 *
 * <p><b>Failed fsync.</b> The page cache then holds data that is not on disk, and Linux does not write it again. So the
 * node stops, and each start writes the whole log to a new file.
 */
final class LogFile {

    static final String NAME = "log";

    private static final Logger LOG = LoggerFactory.getLogger(LogFile.class);

    private static final int MAGIC = 0x48474c47;
    private static final int VERSION = 1;
    private static final int HEADER_BYTES = 64;
    private static final int CHECKED_HEADER_BYTES = 2 * Integer.BYTES + 2 * Long.BYTES;
    static final int LENGTH_OFFSET = 32;

    /**
     * Content of the file.
     *
     * @param before position of the entry before the first one
     */
    record Content(LogPosition before, List<LogEntry> entries) {}

    private final DurableFiles files;
    private DurableFiles.@Nullable OpenFile open;
    private long length;

    LogFile(DurableFiles files) {
        this.files = files;
    }

    /**
     * Reads the log of a stopped node.
     *
     * @throws CorruptLogException if an acknowledged entry is damaged or missing
     */
    static Content read(DurableFiles files) throws IOException, CorruptLogException {
        byte[] content = files.read(NAME);
        if (content == null) {
            throw corrupt(files, "the file is missing");
        }
        ByteBuffer bytes = ByteBuffer.wrap(content);
        if (content.length < HEADER_BYTES
                || bytes.getInt() != MAGIC
                || ChecksummedFile.crc(part(content, 0, CHECKED_HEADER_BYTES)) != bytes.getInt(CHECKED_HEADER_BYTES)
                || ChecksummedFile.crc(part(content, LENGTH_OFFSET, Long.BYTES))
                        != bytes.getInt(LENGTH_OFFSET + Long.BYTES)) {
            throw corrupt(files, "the header is damaged");
        }
        int version = bytes.getInt();
        if (version != VERSION) {
            throw corrupt(files, "format version " + version + " is not supported, only " + VERSION);
        }
        LogPosition before = new LogPosition(bytes.getLong(), bytes.getLong());
        long durable = bytes.getLong(LENGTH_OFFSET);
        List<LogEntry> entries = new ArrayList<>();
        bytes.position(HEADER_BYTES);
        try {
            while (readRecord(bytes, before.index(), entries)) {
                // reads until the first invalid record
            }
        } catch (IllegalArgumentException e) {
            throw corrupt(files, e.getMessage() + ": a later version of this program wrote it");
        }
        int end = bytes.position();
        if (end < durable) {
            throw corrupt(
                    files,
                    "entry " + (before.index() + entries.size() + 1) + " at offset " + end
                            + " is damaged, and this node acknowledged it");
        }
        if (bytes.remaining() >= Integer.BYTES && bytes.getInt(end) != 0) {
            LOG.warn("Ignored an incomplete write at offset {} of {}: it was not acknowledged", end, files.path(NAME));
        }
        return new Content(before, entries);
    }

    /** Reads one record; leaves the position unchanged and returns false if there is none. */
    private static boolean readRecord(ByteBuffer bytes, long before, List<LogEntry> entries) {
        int start = bytes.position();
        if (bytes.remaining() < 2 * Integer.BYTES) {
            return false;
        }
        int length = bytes.getInt();
        int expected = bytes.getInt();
        if (length > 0 && length <= bytes.remaining()) {
            byte[] record = new byte[length];
            bytes.get(record);
            if (ChecksummedFile.crc(record) == expected) {
                ByteBuffer body = ByteBuffer.wrap(record);
                long kept = body.getLong() - before - 1;
                if (kept >= 0 && kept <= entries.size()) {
                    entries.subList((int) kept, entries.size()).clear();
                    entries.add(LogEntry.read(body));
                    return true;
                }
            }
        }
        bytes.position(start);
        return false;
    }

    private static byte[] part(byte[] bytes, int from, int length) {
        byte[] part = new byte[length];
        System.arraycopy(bytes, from, part, 0, length);
        return part;
    }

    private static CorruptLogException corrupt(DurableFiles files, String problem) {
        return new CorruptLogException(
                "the log is damaged: " + files.path(NAME) + ": " + problem + DurableFiles.REJOIN,
                new IOException(problem));
    }

    static byte[] encode(long index, LogEntry entry) {
        int length = Long.BYTES + entry.size();
        ByteBuffer record = ByteBuffer.allocate(length);
        record.putLong(index);
        entry.write(record);
        return ByteBuffer.allocate(2 * Integer.BYTES + length)
                .putInt(length)
                .putInt(ChecksummedFile.crc(record.array()))
                .put(record.array())
                .array();
    }

    static byte[] encode(Content content) {
        ByteArrayOutputStream records = new ByteArrayOutputStream();
        long index = content.before().index();
        for (LogEntry entry : content.entries()) {
            records.writeBytes(encode(++index, entry));
        }
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + records.size());
        bytes.putInt(MAGIC).putInt(VERSION);
        bytes.putLong(content.before().index()).putLong(content.before().term());
        bytes.putInt(ChecksummedFile.crc(part(bytes.array(), 0, CHECKED_HEADER_BYTES)));
        bytes.position(LENGTH_OFFSET).put(encodeLength(bytes.capacity()));
        return bytes.position(HEADER_BYTES).put(records.toByteArray()).array();
    }

    private static byte[] encodeLength(long length) {
        byte[] number = ByteBuffer.allocate(Long.BYTES).putLong(length).array();
        return ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .put(number)
                .putInt(ChecksummedFile.crc(number))
                .array();
    }

    /** Replaces the whole file; durable on return. */
    void replace(byte[] content) throws IOException {
        close();
        files.replace(NAME, content);
        length = content.length;
        open = files.open(NAME);
    }

    /** Appends records; durable on return. */
    void append(byte[] records) throws IOException {
        DurableFiles.OpenFile file = open;
        if (file == null) {
            throw new IOException("the log is closed");
        }
        file.write(length, records);
        file.force();
        length += records.length;
        file.write(LENGTH_OFFSET, encodeLength(length));
    }

    void close() throws IOException {
        if (open != null) {
            open.close();
            open = null;
        }
    }
}
