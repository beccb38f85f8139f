package io.heliograph.failover.db.client;

import io.heliograph.failover.db.GtidSet;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads just enough of a binary log event to find where transactions begin and end. The formats are in MySQL Internals,
 * "Binlog Event", and in MariaDB's "Replication Protocol". The accessors throw {@link IndexOutOfBoundsException} if the
 * event is too short.
 *
 * @param bytes the event from index 0; of a larger one, the first 16 MiB
 */
record BinlogEvent(ByteBuf bytes) {

    /** A file begins with these four bytes. */
    static final int MAGIC = 0xFE62696E;

    static final int FIRST_POSITION = Integer.BYTES;

    private static final int TYPE = 4;
    private static final int SERVER_ID = 5;
    private static final int LENGTH = 9;
    private static final int BODY = 19;
    private static final int CHECKSUM_BYTES = 4;
    private static final int UUID_BYTES = 16;

    private static final int QUERY = 2;
    private static final int STOP = 3;
    private static final int ROTATE = 4;
    private static final int FORMAT_DESCRIPTION = 15;
    private static final int XID = 16;
    private static final int GTID = 33;
    private static final int XA_PREPARE = 38;
    private static final int TRANSACTION_PAYLOAD = 40;
    private static final int TAGGED_GTID = 42;
    private static final int MARIADB_CHECKPOINT = 161;
    private static final int MARIADB_GTID = 162;
    private static final int MARIADB_COMPRESSED_QUERY = 165;

    /** The flag of a MariaDB GTID whose transaction is one statement without a commit. */
    private static final int STANDALONE = 1;

    private static final Pattern TAG = Pattern.compile("[a-z_][a-z0-9_]{0,31}");

    /** How far a transaction has got. */
    enum Progress {
        /** The next statement is the whole transaction, unless it opens one. */
        ANNOUNCED,
        /** Statements follow until a commit. */
        OPEN,
        COMPLETE
    }

    private int type() {
        return bytes.getUnsignedByte(TYPE);
    }

    /** The length in bytes that the header states. */
    long length() {
        return bytes.getUnsignedIntLE(LENGTH);
    }

    /** Whether this is the first event of a log, without which the others cannot be decoded. */
    boolean isFormatDescription() {
        return type() == FORMAT_DESCRIPTION;
    }

    /** Of a format description: whether the events of its log end with a checksum. */
    boolean announcesChecksums() {
        return bytes.getByte(bytes.writerIndex() - CHECKSUM_BYTES - 1) != 0;
    }

    boolean isBetweenTransactions() {
        return type() == STOP || type() == ROTATE || type() == MARIADB_CHECKPOINT;
    }

    /** The GTID of the transaction that this event begins; null for any other event. */
    @Nullable
    Gtid gtid() throws ServerError {
        return switch (type()) {
            case GTID ->
                new Gtid(uuid(bytes.slice(BODY + 1, UUID_BYTES)), bytes.getLongLE(BODY + 1 + UUID_BYTES), false);
            case TAGGED_GTID -> taggedGtid(bytes.duplicate().skipBytes(BODY));
            case MARIADB_GTID ->
                new Gtid(
                        bytes.getUnsignedIntLE(BODY + Long.BYTES) + "-" + bytes.getUnsignedIntLE(SERVER_ID),
                        bytes.getLongLE(BODY),
                        true);
            default -> null;
        };
    }

    /** @param skipsNumbers true on MariaDB, where the origins of a domain share its numbers */
    record Gtid(String origin, long number, boolean skipsNumbers) {
        boolean isIn(GtidSet set) {
            return !GtidSet.parse(origin + ":" + number).intersection(set).isEmpty();
        }

        /** This number, and on MariaDB all lower numbers of its origin. None of them should follow in the log. */
        GtidSet usedNumbers() {
            return GtidSet.parse(origin + (skipsNumbers ? ":1-" : ":") + number);
        }
    }

    /** MySQL's serialization library writes a header of three integers, and then each field after its index. */
    private static Gtid taggedGtid(ByteBuf body) throws ServerError {
        for (int i = 0; i < 3; i++) {
            readInteger(body);
        }
        readInteger(field(body, 0)); // flags
        field(body, 1);
        ByteBuf uuid = Unpooled.buffer(UUID_BYTES);
        for (int i = 0; i < UUID_BYTES; i++) {
            uuid.writeByte((int) readInteger(body));
        }
        long number = readInteger(field(body, 2)) >>> 1; // the lowest bit is the sign
        String tag = SqlConnection.readText(body, (int) readInteger(field(body, 3)));
        if (!TAG.matcher(tag).matches()) {
            throw new ServerError("a GTID has an invalid tag");
        }
        return new Gtid(uuid(uuid) + ":" + tag, number, false);
    }

    private static ByteBuf field(ByteBuf body, int index) throws ServerError {
        if (readInteger(body) != index) {
            throw new ServerError("a tagged GTID has an unknown format");
        }
        return body;
    }

    /** The first byte ends with a set bit for each byte that follows. */
    private static long readInteger(ByteBuf body) {
        long value = body.readUnsignedByte();
        int following = Long.numberOfTrailingZeros(~value);
        if (following == Long.BYTES) {
            return body.readLongLE();
        }
        for (int i = 1; i <= following; i++) {
            value |= (long) body.readUnsignedByte() << (Byte.SIZE * i);
        }
        return value >>> (following + 1);
    }

    private static String uuid(ByteBuf bytes) {
        return new UUID(bytes.getLong(0), bytes.getLong(Long.BYTES)).toString();
    }

    /** The progress of this event's transaction after this event. */
    Progress advance(Progress before, boolean hasChecksum) {
        return switch (type()) {
            case GTID, TAGGED_GTID -> Progress.ANNOUNCED;
            case MARIADB_GTID ->
                (bytes.getByte(BODY + Long.BYTES + Integer.BYTES) & STANDALONE) == 0
                        ? Progress.OPEN
                        : Progress.ANNOUNCED;
            case XID, XA_PREPARE, TRANSACTION_PAYLOAD -> Progress.COMPLETE;
            case QUERY -> afterStatement(before, statement(hasChecksum));
            case MARIADB_COMPRESSED_QUERY -> afterStatement(before, ""); // a commit is too short to be compressed
            default -> before;
        };
    }

    private static Progress afterStatement(Progress before, String sql) {
        boolean isOpen = before == Progress.OPEN
                ? !sql.equals("COMMIT") && !sql.equals("ROLLBACK")
                : sql.equals("BEGIN")
                        || sql.startsWith("XA START")
                        || (sql.startsWith("CREATE TABLE") && sql.endsWith(" START TRANSACTION"));
        return isOpen ? Progress.OPEN : Progress.COMPLETE;
    }

    private String statement(boolean hasChecksum) {
        ByteBuf body = bytes.duplicate().skipBytes(BODY + 2 * Integer.BYTES); // thread id, duration
        int schemaBytes = body.readUnsignedByte() + 1;
        int statusBytes = body.skipBytes(Short.BYTES).readUnsignedShortLE(); // after the error code
        body.skipBytes(statusBytes + schemaBytes);
        return SqlConnection.readText(body, body.readableBytes() - (hasChecksum ? CHECKSUM_BYTES : 0));
    }
}
