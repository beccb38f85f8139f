package io.heliograph.core.config;

import io.heliograph.kv.Limits;
import io.heliograph.net.HostPort;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates records from the blocks of a configuration file, whose keys {@link Key} describes. Reports all problems, with
 * file, line and key. Libraries that map YAML to records stop at the first problem or lose its line.
 */
final class Binder {

    private final Map<Class<?>, BiFunction<Object, Section, @Nullable Object>> checks = new HashMap<>();
    private final Map<Class<?>, Consumer<Section>> preparations = new HashMap<>();
    private final Map<Class<?>, RecordComponent[]> components = new HashMap<>();

    /** Calls {@code check} with each record of this type and its block. The result takes the place of the record. */
    <R extends Record> Binder check(Class<R> type, BiFunction<R, Section, @Nullable Object> check) {
        checks.put(type, (read, block) -> check.apply(type.cast(read), block));
        return this;
    }

    /** Calls {@code preparation} with each block of this type, before its keys are read. */
    Binder prepare(Class<? extends Record> type, Consumer<Section> preparation) {
        preparations.put(type, preparation);
        return this;
    }

    /** Returns null if a required value is missing; the checks of that block are then skipped. */
    @Nullable
    Object read(Section block, Class<?> type) {
        preparations.getOrDefault(type, unused -> {}).accept(block);
        Object read = readInline(block, type);
        block.done();
        return read;
    }

    private @Nullable Object readInline(Section block, Class<?> type) {
        RecordComponent[] components = this.components.computeIfAbsent(type, Class::getRecordComponents);
        Object[] values = new Object[components.length];
        boolean isComplete = true;
        for (int i = 0; i < components.length; i++) {
            if (components[i].isAnnotationPresent(Key.class)) {
                values[i] = value(block, components[i]);
                isComplete &= values[i] != null || !isRequired(components[i]);
            } else if (components[i].getType() == boolean.class) {
                values[i] = false;
            }
        }
        if (!isComplete) {
            return null;
        }
        try {
            Class<?>[] types =
                    Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
            Object read = type.getDeclaredConstructor(types).newInstance(values);
            return checks.getOrDefault(type, (checked, at) -> checked).apply(read, block);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot create " + type, e);
        }
    }

    private @Nullable Object value(Section block, RecordComponent component) {
        Key key = component.getAnnotation(Key.class);
        String name = nameOf(component);
        Class<?> type = typeOf(component);
        if (key.inline()) {
            return readInline(block, type);
        }
        if (type.isRecord()) {
            return isAbsent(block, component, name) ? null : read(block.section(name), type);
        }
        if (type == Map.class) {
            return isOptional(component) && !block.isWritten(name) ? null : map(block.section(name), component, key);
        }
        if (type == List.class && itemOf(component).isSealed()) {
            Map<String, Class<?>> types = namesOf(itemOf(component));
            return block.list(name).stream()
                    .map(item -> oneOf(item, types))
                    .filter(Objects::nonNull)
                    .toList();
        }
        if (type == List.class || type == Set.class) {
            List<String> texts = block.texts(name, key.fallback());
            if (key.required()) {
                block.require(name);
            }
            return type == Set.class ? Set.copyOf(texts) : texts;
        }
        Object value = value(block, name, key, type);
        if (value == null && isRequired(component)) {
            block.require(name);
        }
        return value == null && type == String.class && !isOptional(component) ? "" : value;
    }

    /** Whether the block is not in the file, and no environment variable sets any of its keys. */
    private static boolean isAbsent(Section parent, RecordComponent component, String name) {
        if (component.getAnnotation(Key.class).none() && parent.isValue(name)) {
            return true;
        }
        return isOptional(component)
                && !parent.isWritten(name)
                && Stream.of(typeOf(component).getRecordComponents())
                        .noneMatch(below -> parent.has(name + "." + nameOf(below)));
    }

    private Map<String, @Nullable Object> map(Section block, RecordComponent component, Key key) {
        Class<?> type = itemOf(component);
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        for (String name : block.keys()) {
            if (!block.acceptsProblems()) {
                break; // a hostile file can have a hundred thousand keys
            } else if (type.isRecord()) {
                map.put(name, read(block.section(name), type));
            } else {
                map.put(name, type == String.class ? block.template(name) : value(block, name, key, type));
            }
        }
        return map;
    }

    /** A record of the type that the block names; null without a valid one. */
    private @Nullable Object oneOf(Section block, Map<String, Class<?>> types) {
        Optional<String> name = block.choice("type", types.keySet());
        block.require("type");
        return name.isEmpty() ? null : read(block, Objects.requireNonNull(types.get(name.get())));
    }

    private static @Nullable Object value(Section block, String name, Key key, Class<?> type) {
        if (type == boolean.class) {
            return block.flag(name).orElse(Boolean.parseBoolean(key.fallback()));
        }
        Optional<String> text = type.isEnum() ? block.choice(name, wordsOf(type)) : block.text(name);
        try {
            if (text.isPresent()) {
                return convert(block, name, key, type, text.get());
            }
        } catch (IllegalArgumentException e) {
            block.problem(name, String.valueOf(e.getMessage()));
        }
        if (!key.fallback().isEmpty()) {
            return convert(block, name, key, type, key.fallback());
        }
        return type == Duration.class ? Duration.ZERO : null;
    }

    private static Object convert(Section block, String name, Key key, Class<?> type, String text) {
        if (type == Duration.class) {
            return duration(text, key.range().split(" to "));
        } else if (type == int.class) {
            return number(text, key.range().split(" to "));
        } else if (type.isEnum()) {
            return type.getEnumConstants()[wordsOf(type).indexOf(text)];
        } else if (type == Path.class) {
            return block.resolve(text);
        }
        switch (key.type()) {
            case Key.NAME -> Limits.checkName(name, text);
            case Key.ADDRESS -> HostPort.parse(text);
            default -> {}
        }
        return text;
    }

    private static Duration duration(String text, String[] range) {
        Duration duration = Durations.parse(text)
                .orElseThrow(() -> new IllegalArgumentException("'" + text + "' " + Durations.HINT));
        if (duration.compareTo(Durations.parse(range[0]).orElseThrow()) < 0
                || duration.compareTo(Durations.parse(range[1]).orElseThrow()) > 0) {
            throw new IllegalArgumentException(text + " is not between " + range[0] + " and " + range[1]);
        }
        return duration;
    }

    /** The keys with different values that need a restart. Blocks below {@code block} are compared as a whole. */
    static Stream<String> changed(String block, Class<?> type, Object old, Object next) {
        return Stream.of(type.getRecordComponents())
                .filter(each -> each.isAnnotationPresent(Key.class)
                        && !each.getAnnotation(Key.class).reload())
                .filter(each -> !Objects.equals(valueOf(each, old), valueOf(each, next)))
                .flatMap(each -> block.isEmpty() && each.getType().isRecord()
                        ? changed(nameOf(each) + ".", each.getType(), valueOf(each, old), valueOf(each, next))
                        : Stream.of(block + nameOf(each)));
    }

    /** The files that a value and its blocks name, in the keys that {@code isWanted} accepts. */
    static Stream<Path> files(String key, @Nullable Object value, Predicate<String> isWanted) {
        return switch (value) {
            case Path file -> isWanted.test(key) ? Stream.of(file) : Stream.of();
            case Map<?, ?> map -> files(key, map.values(), isWanted);
            case Collection<?> items -> items.stream().flatMap(item -> files(key, item, isWanted));
            case Record block ->
                Stream.of(block.getClass().getRecordComponents())
                        .flatMap(each -> files(nameOf(each), valueOf(each, block), isWanted));
            case null, default -> Stream.of();
        };
    }

    static Object valueOf(RecordComponent component, Object read) {
        try {
            return component.getAccessor().invoke(read);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + component, e);
        }
    }

    static String nameOf(RecordComponent component) {
        Key key = component.getAnnotation(Key.class);
        return key == null || key.value().isEmpty()
                ? component.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT)
                : key.value();
    }

    /** The record that describes a block, or the type of a value. */
    static Class<?> typeOf(RecordComponent component) {
        Class<?> block = component.getAnnotation(Key.class).block();
        return block == void.class ? component.getType() : block;
    }

    /** The type of the values in a list or map. */
    static Class<?> itemOf(RecordComponent component) {
        Type[] arguments = ((ParameterizedType) component.getGenericType()).getActualTypeArguments();
        return (Class<?>) arguments[arguments.length - 1];
    }

    static boolean isOptional(RecordComponent component) {
        return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
    }

    static boolean isRequired(RecordComponent component) {
        return component.getAnnotation(Key.class).fallback().isEmpty()
                && !isOptional(component)
                && !Set.of(Duration.class, List.class, Set.class, Map.class).contains(component.getType());
    }

    /** The values of an enum, as written in the file. */
    static List<String> wordsOf(Class<?> type) {
        return Stream.of(type.getEnumConstants())
                .map(constant -> constant.toString().toLowerCase(Locale.ROOT))
                .toList();
    }

    /** Types by their names in the file: {@code consul} for {@code ConsulStore}, which is a {@code Store}. */
    static Map<String, Class<?>> namesOf(Class<?> sealed) {
        Map<String, Class<?>> names = new LinkedHashMap<>();
        for (Class<?> type : sealed.getPermittedSubclasses()) {
            names.put(nameOf(type, sealed), type);
        }
        return names;
    }

    static String nameOf(Class<?> type, Class<?> sealed) {
        return type.getSimpleName().replace(sealed.getSimpleName(), "").toLowerCase(Locale.ROOT);
    }

    private static int number(String text, String[] range) {
        if (!text.matches("\\d{1,9}")
                || Integer.parseInt(text) < Integer.parseInt(range[0])
                || Integer.parseInt(text) > Integer.parseInt(range[1])) {
            throw new IllegalArgumentException(
                    "should be a number from " + range[0] + " to " + range[1] + ", not '" + text + "'");
        }
        return Integer.parseInt(text);
    }
}
