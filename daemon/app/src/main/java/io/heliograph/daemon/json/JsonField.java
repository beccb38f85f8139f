package io.heliograph.daemon.json;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A field of the JSON object that a record stands for.
 *
 * @param isInOptionalGroup whether it belongs to a {@link JsonUnwrapped} record that may be null
 */
public record JsonField(String name, RecordComponent component, boolean isNullable, boolean isInOptionalGroup) {

    private static final ClassValue<List<JsonField>> BY_RECORD = new ClassValue<>() {
        @Override
        protected List<JsonField> computeValue(Class<?> type) {
            return of(type, false).toList();
        }
    };

    /** Returns the fields of a record class, in order. Any thread may call it. */
    public static List<JsonField> of(Class<?> type) {
        return BY_RECORD.get(type);
    }

    private static Stream<JsonField> of(Class<?> type, boolean isOptional) {
        return Arrays.stream(type.getRecordComponents()).flatMap(component -> {
            boolean isNullable = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
            if (component.getAccessor().isAnnotationPresent(JsonUnwrapped.class)) {
                return of(component.getType(), isOptional || isNullable);
            }
            JsonProperty renamed = component.getAccessor().getAnnotation(JsonProperty.class);
            return Stream.of(new JsonField(
                    renamed == null ? component.getName() : renamed.value(), component, isNullable, isOptional));
        });
    }

    /** Whether a request must have this field. An absent {@code boolean} is false. */
    public boolean isRequiredInRequest() {
        return !isNullable && component.getType() != boolean.class;
    }
}
