package io.heliograph.format;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Converts a value that consists of parts, each of which is one field of a message. */
final class MessageMapping implements Mapping {

    /** How many values a part has, and what holds them. */
    enum Shape {
        REQUIRED,
        OPTIONAL,
        LIST,
        SET,
        MAP
    }

    /**
     * @param position the index of the part among the arguments of the factory
     * @param item converts one value of the field; for a map, one {@link Map.Entry}
     */
    record Part(
            FieldDescriptor field,
            int position,
            Function<Object, @Nullable Object> getter,
            Shape shape,
            Mapping item) {}

    /** Builds a value from its parts. */
    interface Factory {
        Object create(@Nullable Object[] parts);
    }

    /** Sorted by field number. They are added after construction, because a command can contain commands. */
    private final List<Part> parts = new ArrayList<>();

    private final int arity;
    private final Factory factory;
    private final boolean isExact;

    MessageMapping(int arity, Factory factory, boolean isExact) {
        this.arity = arity;
        this.factory = factory;
        this.isExact = isExact;
    }

    void add(Part part) {
        parts.add(part);
        parts.sort(Comparator.comparingInt(each -> each.field.getNumber()));
    }

    // ---- encoding

    @Override
    public void write(Object value, FieldDescriptor field, WireWriter out) {
        int start = out.beginMessage(field.getNumber());
        writeFields(value, out);
        out.endMessage(start);
    }

    void writeFields(Object value, WireWriter out) {
        for (Part part : parts) {
            Object content = part.getter.apply(value);
            if (content == null) {
                if (part.shape != Shape.OPTIONAL) {
                    throw new IllegalArgumentException(part.field.getFullName() + " is null");
                }
            } else if (part.shape == Shape.REQUIRED || part.shape == Shape.OPTIONAL) {
                part.item.write(content, part.field, out);
            } else {
                for (Object item : itemsOf(part, content)) {
                    part.item.write(item, part.field, out);
                }
            }
        }
    }

    private Collection<?> itemsOf(Part part, Object content) {
        Collection<?> items = part.shape == Shape.MAP ? ((Map<?, ?>) content).entrySet() : (Collection<?>) content;
        if (!isExact || part.shape == Shape.LIST || items.size() < 2) {
            return items;
        }
        Part key = part.shape == Shape.MAP ? ((MessageMapping) part.item).parts.get(0) : part;
        Map<byte[], Object> sorted = new TreeMap<>(Arrays::compareUnsigned);
        for (Object item : items) {
            WireWriter encodedKey = new WireWriter();
            key.item.write(item instanceof Map.Entry<?, ?> entry ? entry.getKey() : item, key.field, encodedKey);
            sorted.put(encodedKey.toByteArray(), item);
        }
        return sorted.values();
    }

    // ---- decoding

    @Override
    public Object fromProto(Object parsed) {
        Message message = (Message) parsed;
        if (isExact && message.getUnknownFields().getSerializedSize() > 0) {
            throw FormatException.unknown("field "
                    + message.getUnknownFields().asMap().keySet().iterator().next() + " of "
                    + message.getDescriptorForType().getName());
        }
        @Nullable Object[] arguments = new Object[arity];
        for (Part part : parts) {
            arguments[part.position] = read(part, message);
        }
        return factory.create(arguments);
    }

    private @Nullable Object read(Part part, Message message) {
        return switch (part.shape) {
            case OPTIONAL -> message.hasField(part.field) ? readIfKnown(part, message.getField(part.field)) : null;
            case REQUIRED -> {
                if (part.item instanceof MessageMapping && !message.hasField(part.field)) {
                    throw FormatException.missing(part.field.getFullName());
                }
                yield part.item.fromProto(message.getField(part.field));
            }
            case LIST -> readItems(part, message);
            case SET -> new LinkedHashSet<>(readItems(part, message));
            case MAP -> {
                Map<Object, Object> map = new LinkedHashMap<>();
                for (Object item : readItems(part, message)) {
                    Map.Entry<?, ?> entry = (Map.Entry<?, ?>) item;
                    map.put(entry.getKey(), entry.getValue());
                }
                yield map;
            }
        };
    }

    private List<Object> readItems(Part part, Message message) {
        List<Object> items = new ArrayList<>();
        for (Object item : (List<?>) message.getField(part.field)) {
            Object known = readIfKnown(part, item);
            if (known != null) {
                items.add(known);
            }
        }
        return items;
    }

    /** Returns null for a value that a lenient codec drops. */
    private @Nullable Object readIfKnown(Part part, Object parsed) {
        try {
            return part.item.fromProto(parsed);
        } catch (FormatException e) {
            if (isExact || !e.isUnknown()) {
                throw e;
            }
            return null;
        }
    }
}
