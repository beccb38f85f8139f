package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import io.heliograph.daemon.json.Json;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.RecordComponent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Binds request bodies to records. A body is checked against the record's components first, because Jackson converts between
 * scalar types, and its messages name Java classes.
 *
 * <p>A component is a flag, a positive {@code long}, text (which includes {@link HostPort}), or a list of texts. Its field is
 * required, unless it is a {@code boolean} or {@link Nullable}. Null counts as absent, but is rejected for a {@code boolean} or a list.
 */
public final class RequestBodies {

    /** Upper limit of a number, or of the characters of a text. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    public @interface Max {
        long value();
    }

    private static final ObjectReader STRICT = Json.MAPPER
            .reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

    private RequestBodies() {}

    static <T extends Record> T bind(String text, Class<T> type) {
        JsonNode body = parse(text);
        Map<String, RecordComponent> fields = new LinkedHashMap<>();
        for (RecordComponent component : type.getRecordComponents()) {
            JsonProperty renamed = component.getAccessor().getAnnotation(JsonProperty.class);
            fields.put(renamed == null ? component.getName() : renamed.value(), component);
        }
        if (!body.isObject()) {
            throw new HttpProblem(ProblemKind.BAD_REQUEST, "the body should be a JSON object with " + fields.keySet());
        }
        body.fieldNames().forEachRemaining(name -> {
            if (!fields.containsKey(name)) {
                throw new HttpProblem(
                        ProblemKind.BAD_REQUEST,
                        "the body has an unknown field " + name + "; known are " + fields.keySet());
            }
        });
        fields.forEach((name, component) -> check(name, component, body.path(name)));
        try {
            return Json.MAPPER.treeToValue(body, type);
        } catch (JsonProcessingException e) {
            if (e instanceof JsonMappingException at && e.getCause() instanceof IllegalArgumentException invalid) {
                throw new HttpProblem(
                        ProblemKind.BAD_REQUEST,
                        "the field " + at.getPath().get(0).getFieldName() + ": " + invalid.getMessage());
            }
            throw new IllegalStateException("cannot bind a checked body to " + type.getSimpleName(), e);
        }
    }

    private static JsonNode parse(String text) {
        try {
            return STRICT.readTree(text);
        } catch (JsonProcessingException e) {
            String cause = e instanceof MismatchedInputException
                    ? "more follows the first value"
                    // without the hidden source, and without advice on the parser's settings
                    : e.getOriginalMessage()
                            .replaceAll("\\[Source: .*?; (line: [0-9]+, column: [0-9]+)]", "$1")
                            .replaceAll(": enable `.*|, from `[^`]*`| \\(not recognized as one .*", "");
            int line = e.getLocation() == null ? 0 : e.getLocation().getLineNr();
            throw new HttpProblem(ProblemKind.BAD_REQUEST, "the body is not JSON: " + cause + " at line " + line);
        }
    }

    private static void check(String name, RecordComponent component, JsonNode value) {
        Class<?> type = component.getType();
        boolean isOptional =
                type == boolean.class || component.getAnnotatedType().isAnnotationPresent(Nullable.class);
        boolean isAbsent = value.isMissingNode() || (value.isNull() && type != boolean.class && type != List.class);
        long max = component.isAnnotationPresent(Max.class)
                ? component.getAnnotation(Max.class).value()
                : Long.MAX_VALUE;
        if (isAbsent && isOptional) {
            return;
        }
        if (type == long.class || type == Long.class) {
            boolean isWhole = value.canConvertToExactIntegral() && value.canConvertToLong();
            require(
                    isWhole && value.longValue() >= 1 && value.longValue() <= max,
                    name,
                    "should be a whole number from 1 to " + max);
        } else if (type == boolean.class || type == Boolean.class) {
            require(value.isBoolean(), name, "should be true or false");
        } else if (type == List.class) {
            require(!isAbsent, name, "is missing");
            require(
                    value.isArray() && value.valueStream().allMatch(JsonNode::isTextual),
                    name,
                    "should be a list of texts");
        } else {
            require(!isAbsent, name, "is missing");
            require(value.isTextual(), name, "should be text");
            require(value.textValue().length() <= max, name, "has more than " + max + " characters");
        }
    }

    private static void require(boolean isValid, String field, String problem) {
        if (!isValid) {
            throw new HttpProblem(ProblemKind.BAD_REQUEST, "the field " + field + " " + problem);
        }
    }
}
