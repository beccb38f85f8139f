package io.heliograph.format;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.WireFormat;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Writes fields in the wire format, exactly in the order of the calls. Source: "Encoding" in the Protocol Buffers
 * documentation. Unlike {@link CodedOutputStream}, it does not need the size of a message in advance.
 */
final class WireWriter {

    private static final int MAX_VARINT_BYTES = 10;
    private static final int WIRE_TYPE_BITS = 3;

    private byte[] bytes = new byte[64];
    private int size;

    /** @param value as {@link com.google.protobuf.Message#getField} would return it */
    void writeScalar(int field, Object value) {
        if (value instanceof String text) {
            byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
            writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            writeVarint(utf8.length);
            reserve(utf8.length);
            System.arraycopy(utf8, 0, bytes, size, utf8.length);
            size += utf8.length;
        } else if (value instanceof Double real) {
            writeTag(field, WireFormat.WIRETYPE_FIXED64);
            reserve(Double.BYTES);
            ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putDouble(size, real);
            size += Double.BYTES;
        } else {
            writeTag(field, WireFormat.WIRETYPE_VARINT);
            writeVarint(numberOf(value));
        }
    }

    private static long numberOf(Object value) {
        if (value instanceof Boolean flag) {
            return flag ? 1 : 0;
        }
        return value instanceof EnumValueDescriptor constant ? constant.getNumber() : ((Number) value).longValue();
    }

    /** Begins a nested message, and returns the position for {@link #endMessage}. */
    int beginMessage(int field) {
        writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return size;
    }

    /** Inserts the length before the fields of the message. */
    void endMessage(int start) {
        int length = size - start;
        reserve(MAX_VARINT_BYTES);
        System.arraycopy(bytes, start, bytes, start + CodedOutputStream.computeUInt32SizeNoTag(length), length);
        size = start;
        writeVarint(length);
        size += length;
    }

    byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    private void writeTag(int field, int wireType) {
        writeVarint(((long) field << WIRE_TYPE_BITS) | wireType);
    }

    private void writeVarint(long number) {
        reserve(MAX_VARINT_BYTES);
        long rest = number;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            bytes[size++] = (byte) (rest | 0x80);
        }
        bytes[size++] = (byte) rest;
    }

    private void reserve(int more) {
        if (size + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * (size + more));
        }
    }
}
