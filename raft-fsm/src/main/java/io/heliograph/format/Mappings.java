package io.heliograph.format;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.heliograph.format.MessageMapping.Part;
import io.heliograph.format.MessageMapping.Shape;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Matches Java types with their messages, by the table in {@link RecordCodec}. */
final class Mappings {

    private static final String NULLABLE_SUFFIX = "OrNull";

    /** Shared by all codecs, which have many types in common. Guarded by the lock of this class. */
    private static final Map<List<Object>, MessageMapping> KNOWN = new HashMap<>();

    /** Also has the mappings that are not complete yet. */
    private final Map<List<Object>, MessageMapping> known = new HashMap<>(KNOWN);

    private final boolean isExact;

    private Mappings(boolean isExact) {
        this.isExact = isExact;
    }

    /** @throws IllegalStateException if the type and the message do not match */
    static synchronized MessageMapping of(Type type, Descriptor message, boolean isExact) {
        try {
            Mappings mappings = new Mappings(isExact);
            MessageMapping mapping = mappings.ofMessage(type, message);
            KNOWN.putAll(mappings.known);
            return mapping;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot access " + type, e);
        }
    }

    // ---- messages

    private MessageMapping ofMessage(Type type, Descriptor message) throws ReflectiveOperationException {
        MessageMapping existing = known.get(List.of(type, message, isExact));
        if (existing != null) {
            return existing;
        } else if (classOf(type).isRecord()) {
            return ofRecord(type, message);
        } else if (!message.getRealOneofs().isEmpty()) {
            return ofSealed(classOf(type), message);
        }
        require(message.getFields().size() == 1, type, message.getFullName(), "only a record can have several fields");
        MessageMapping wrapper = new MessageMapping(1, parts -> Objects.requireNonNull(parts[0]), isExact);
        wrapper.add(part(type, message.getFields().get(0), 0, value -> value));
        return wrapper;
    }

    private MessageMapping ofRecord(Type type, Descriptor message) throws ReflectiveOperationException {
        Class<?> recordClass = classOf(type);
        RecordComponent[] components = recordClass.getRecordComponents();
        Constructor<?> constructor = recordClass.getDeclaredConstructor(
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
        constructor.setAccessible(true);
        MessageMapping mapping =
                new MessageMapping(components.length, parts -> call(() -> constructor.newInstance(parts)), isExact);
        known.put(List.of(type, message, isExact), mapping);

        Map<String, Integer> positions = new HashMap<>();
        for (int i = 0; i < components.length; i++) {
            if (!components[i].isAnnotationPresent(LocalOnly.class)) {
                positions.put(components[i].getName().replace(NULLABLE_SUFFIX, ""), i);
            }
        }
        Map<FieldDescriptor, Integer> matched =
                match(type, positions, message.getFullName(), message.getFields(), FieldDescriptor::getJsonName);
        for (Map.Entry<FieldDescriptor, Integer> each : matched.entrySet()) {
            FieldDescriptor field = each.getKey();
            RecordComponent component = components[each.getValue()];
            boolean isNullable = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
            require(isNullable == isOptional(field), type, field.getFullName(), "@Nullable and optional go together");
            Field storage = recordClass.getDeclaredField(component.getName());
            storage.setAccessible(true);
            int variable = List.<Type>of(recordClass.getTypeParameters()).indexOf(component.getGenericType());
            mapping.add(part(
                    variable < 0 ? component.getGenericType() : argument(type, variable),
                    field,
                    each.getValue(),
                    value -> read(storage, value)));
        }
        return mapping;
    }

    private MessageMapping ofSealed(Class<?> type, Descriptor message) throws ReflectiveOperationException {
        require(type.isSealed(), type, message.getFullName(), "a oneof needs a sealed interface");
        MessageMapping mapping =
                new MessageMapping(message.getFields().size(), parts -> chosen(parts, message), isExact);
        known.put(List.of(type, message, isExact), mapping);

        Map<String, Class<?>> subtypes = new HashMap<>();
        for (Class<?> subtype : type.getPermittedSubclasses()) {
            subtypes.put(subtype.getSimpleName(), subtype);
        }
        Map<FieldDescriptor, Class<?>> matched = match(
                type,
                subtypes,
                message.getFullName(),
                message.getFields(),
                field -> field.getMessageType().getName());
        for (Map.Entry<FieldDescriptor, Class<?>> each : matched.entrySet()) {
            Class<?> subtype = each.getValue();
            mapping.add(part(
                    subtype,
                    each.getKey(),
                    each.getKey().getIndex(),
                    value -> subtype.isInstance(value) ? value : null));
        }
        return mapping;
    }

    private static Object chosen(@Nullable Object[] alternatives, Descriptor message) {
        for (Object alternative : alternatives) {
            if (alternative != null) {
                return alternative;
            }
        }
        throw FormatException.unknown("kind of " + message.getName());
    }

    private MessageMapping ofMapEntry(Type map, Descriptor entry) throws ReflectiveOperationException {
        require(entry.getFields().size() == 2, map, entry.getFullName(), "a map entry has only a key and a value");
        MessageMapping mapping = new MessageMapping(2, parts -> Map.entry(parts[0], parts[1]), isExact);
        mapping.add(part(argument(map, 0), entry.findFieldByNumber(1), 0, value -> ((Map.Entry<?, ?>) value).getKey()));
        mapping.add(
                part(argument(map, 1), entry.findFieldByNumber(2), 1, value -> ((Map.Entry<?, ?>) value).getValue()));
        return mapping;
    }

    // ---- fields

    private Part part(Type type, FieldDescriptor field, int position, Function<Object, @Nullable Object> getter)
            throws ReflectiveOperationException {
        Class<?> container = classOf(type);
        if (!field.isRepeated()) {
            return new Part(
                    field, position, getter, isOptional(field) ? Shape.OPTIONAL : Shape.REQUIRED, ofValue(type, field));
        } else if (container == Map.class) {
            return new Part(field, position, getter, Shape.MAP, ofMapEntry(type, field.getMessageType()));
        }
        require(container == List.class || container == Set.class, type, field.getFullName(), "the field is repeated");
        return new Part(
                field,
                position,
                getter,
                container == Set.class ? Shape.SET : Shape.LIST,
                ofValue(argument(type, 0), field));
    }

    /** The library represents {@code optional} as a oneof with one field. */
    static boolean isOptional(FieldDescriptor field) {
        return field.getContainingOneof() != null;
    }

    private Mapping ofValue(Type type, FieldDescriptor field) throws ReflectiveOperationException {
        return switch (field.getType()) {
            case MESSAGE -> ofMessage(type, field.getMessageType());
            case ENUM -> ofEnum(classOf(type), field.getEnumType());
            case STRING -> type.equals(String.class) ? Mapping.Scalar.UNCHANGED : ofParsed(classOf(type), field);
            case INT32 -> ofPrimitive(type, field, int.class, Integer.class);
            case INT64 -> ofPrimitive(type, field, long.class, Long.class);
            case DOUBLE -> ofPrimitive(type, field, double.class, Double.class);
            case BOOL -> ofPrimitive(type, field, boolean.class, Boolean.class);
            default -> throw mismatch(type, field.getFullName(), field.getType() + " is not supported");
        };
    }

    private static Mapping ofPrimitive(Type type, FieldDescriptor field, Class<?> primitive, Class<?> boxed) {
        require(type.equals(primitive) || type.equals(boxed), type, field.getFullName(), "the types differ");
        return Mapping.Scalar.UNCHANGED;
    }

    private static Mapping ofParsed(Class<?> type, FieldDescriptor field) {
        Method parse = Arrays.stream(type.getMethods())
                .filter(method -> method.getName().equals("parse") && method.getParameterCount() == 1)
                .findFirst()
                .orElseThrow(() -> mismatch(type, field.getFullName(), "the class has no method parse"));
        return new Mapping.Scalar(Object::toString, text -> call(() -> parse.invoke(null, text)));
    }

    private static Mapping ofEnum(Class<?> type, EnumDescriptor schema) {
        require(type.isEnum(), type, schema.getFullName(), "the class is no enum");
        List<EnumValueDescriptor> values = schema.getValues();
        String prefix = values.get(0).getName().replace("UNSPECIFIED", "");
        Map<String, Object> named = new HashMap<>();
        for (Object constant : type.getEnumConstants()) {
            named.put(prefix + ((Enum<?>) constant).name(), constant);
        }
        Map<EnumValueDescriptor, Object> constants = match(
                type, named, schema.getFullName(), values.subList(1, values.size()), EnumValueDescriptor::getName);
        Map<Object, Object> inverse = new HashMap<>();
        constants.forEach((value, constant) -> inverse.put(constant, value));
        return new Mapping.Scalar(constant -> Objects.requireNonNull(inverse.get(constant)), value -> {
            Object constant = constants.get(value);
            if (constant == null) {
                throw FormatException.unknown(
                        "value " + ((EnumValueDescriptor) value).getNumber() + " of " + schema.getName());
            }
            return constant;
        });
    }

    // ---- checks and reflection

    /** Pairs each member of a message or enum with the Java member of the same name. None may be left over. */
    private static <P, J> Map<P, J> match(
            Type type, Map<String, J> inJava, String schema, List<P> inProto, Function<P, String> nameOf) {
        Map<P, J> pairs = new HashMap<>();
        Set<String> unmatched = new TreeSet<>(inJava.keySet());
        for (P member : inProto) {
            String name = nameOf.apply(member);
            if (unmatched.remove(name)) {
                pairs.put(member, inJava.get(name));
            } else {
                unmatched.add(name);
            }
        }
        require(unmatched.isEmpty(), type, schema, "only one side has " + String.join(", ", unmatched));
        return pairs;
    }

    private static void require(boolean holds, Type type, String schema, String cause) {
        if (!holds) {
            throw mismatch(type, schema, cause);
        }
    }

    private static IllegalStateException mismatch(Type type, String schema, String cause) {
        return new IllegalStateException(type.getTypeName() + " does not match " + schema + ": " + cause
                + "; see docs/design/development.md#change-a-format");
    }

    private static Class<?> classOf(Type type) {
        return (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    }

    private static Type argument(Type type, int index) {
        return ((ParameterizedType) type).getActualTypeArguments()[index];
    }

    private static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot access " + field, e);
        }
    }

    private interface Creation {
        Object run() throws ReflectiveOperationException;
    }

    /** Calls a constructor or a parser, which may reject the decoded values. */
    private static Object call(Creation creation) {
        try {
            return creation.run();
        } catch (InvocationTargetException e) {
            if (e.getTargetException() instanceof Error error) {
                throw error;
            }
            throw FormatException.invalid(e.getTargetException());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
