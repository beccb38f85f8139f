package io.heliograph.format;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.lang.reflect.Type;

/**
 * Encodes a Java type as a Protocol Buffers message. The two are matched by name when the codec is created, and only
 * field numbers reach the wire. So a name can change on both sides at once, but never on one side unnoticed.
 *
 * <table>
 *   <caption>How the types correspond</caption>
 *   <tr><th>Java<th>Protocol Buffers
 *   <tr><td>record<td>message; the component {@code runId} or {@code runIdOrNull} is the field {@code run_id}
 *   <tr><td>sealed interface<td>message with one {@code oneof}, whose types have the names of the subtypes
 *   <tr><td>enum<td>enum whose value 0 is {@code PREFIX_UNSPECIFIED}; the constant {@code X} is {@code PREFIX_X}
 *   <tr><td>{@code @Nullable}<td>{@code optional}
 *   <tr><td>{@code List}, {@code Set}<td>{@code repeated}
 *   <tr><td>{@code Map}<td>{@code map}, or a repeated message with the fields {@code key} and {@code value}
 *   <tr><td>class with {@code parse} and {@code toString}<td>{@code string}
 *   <tr><td>any other type, where a message is needed<td>message with one field
 * </table>
 *
 * <p>Threads: any.
 */
public final class RecordCodec<T> {

    private final Message prototype;
    private final MessageMapping mapping;

    private RecordCodec(Type type, Message prototype, boolean isExact) {
        this.prototype = prototype;
        this.mapping = Mappings.of(type, prototype.getDescriptorForType(), isExact);
    }

    /**
     * A codec for the log and its snapshots. It rejects anything unknown.
     *
     * <p>Its bytes are canonical, so they may be hashed. The fields are in the order of their numbers, and none is
     * packed. Sets and maps are sorted by their encoded keys. An unused field is left out, so adding one changes no
     * bytes. The library makes no such promise: see "Proto Serialization Is Not Canonical" in its documentation.
     *
     * @param prototype the default instance of the generated class
     * @throws IllegalStateException if the type and the message do not match
     */
    public static <T> RecordCodec<T> exact(Class<T> type, Message prototype) {
        return new RecordCodec<>(type, prototype, true);
    }

    /**
     * A codec for queries and results, which keeps the order of sets and maps. It ignores unknown fields. For an
     * unknown enum value, it drops the innermost optional field, list item or map entry that contains the value. If
     * there is none, decoding fails.
     *
     * @param type must be {@code T}, with its generic arguments
     * @throws IllegalStateException if the type and the message do not match
     */
    public static <T> RecordCodec<T> lenient(Type type, Message prototype) {
        return new RecordCodec<>(type, prototype, false);
    }

    public byte[] encode(T value) {
        WireWriter out = new WireWriter();
        mapping.writeFields(value, out);
        return out.toByteArray();
    }

    /** Returns the value as an instance of the generated class. */
    public Message toMessage(T value) {
        return parse(encode(value));
    }

    /** @throws FormatException if the bytes are damaged, have something unknown, or a constructor rejects a value */
    @SuppressWarnings("unchecked") // the mapping was made for T
    public T decode(byte[] bytes) {
        return (T) mapping.fromProto(parse(bytes));
    }

    private Message parse(byte[] bytes) {
        try {
            return prototype.getParserForType().parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw FormatException.invalid(e);
        }
    }
}
