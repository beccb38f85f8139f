package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.daemon.json.JsonField;
import io.heliograph.daemon.json.NotEmpty;
import io.heliograph.daemon.json.Range;
import io.heliograph.net.HostPort;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares the body of a request with its record before Jackson binds it. Jackson does not see {@link Nullable}, and
 * its errors name Java types. Each method throws {@link HttpProblem} 400 for the first mismatch.
 */
final class BodyCheck {

    private BodyCheck() {}

    /** @param subject begins the error message, such as "the body" */
    static void checkObject(String subject, JsonNode json, Class<?> type) {
        List<JsonField> fields = JsonField.of(type);
        List<String> names = fields.stream().map(JsonField::name).toList();
        if (!json.isObject()) {
            throw HttpProblem.badRequest(subject + " should be a JSON object with " + names);
        }
        json.fieldNames().forEachRemaining(name -> {
            if (!names.contains(name)) {
                throw HttpProblem.badRequest(subject + " has an unknown field " + name + "; known are " + names);
            }
        });
        for (JsonField field : fields) {
            try {
                checkField(field, json.path(field.name()));
            } catch (HttpProblem e) {
                throw e.about(field.name());
            }
        }
    }

    private static void checkField(JsonField field, JsonNode value) {
        String subject = InvalidField.subject(field.name());
        if (!value.isMissingNode() && field.component().isAnnotationPresent(NotEmpty.class)) {
            expect(value.isArray() && !value.isEmpty(), subject, "a list with values");
        }
        if (value.isMissingNode() ? !field.isRequiredInRequest() : value.isNull() && field.isNullable()) {
            return;
        }
        Range range = field.component().getAnnotation(Range.class);
        if (range != null) {
            boolean isLong = value.canConvertToExactIntegral() && value.canConvertToLong();
            expect(
                    isLong && value.longValue() >= range.min() && value.longValue() <= range.max(),
                    subject,
                    "a whole number from " + range.min() + " to " + range.max());
        } else if (field.isRequiredInRequest() && (value.isMissingNode() || value.isNull())) {
            throw HttpProblem.badRequest(subject + " is missing");
        } else if (field.component().getAnnotatedType() instanceof AnnotatedParameterizedType container) {
            checkContainer(subject, value, field.component().getType(), container.getAnnotatedActualTypeArguments());
        } else {
            checkValue(subject, subject, value, field.component().getType());
        }
    }

    private static void checkContainer(String subject, JsonNode value, Class<?> type, AnnotatedType[] arguments) {
        if (type == Map.class) {
            expect(value.isObject(), subject, "an object");
            value.fieldNames()
                    .forEachRemaining(key ->
                            checkValue(subject, subject, TextNode.valueOf(key), (Class<?>) arguments[0].getType()));
        } else {
            expect(value.isArray(), subject, "a list");
        }
        AnnotatedType element = arguments[arguments.length - 1];
        for (JsonNode each : value) {
            if (!each.isNull() || !element.isAnnotationPresent(Nullable.class)) {
                checkValue(subject, "each value of " + subject, each, (Class<?>) element.getType());
            }
        }
    }

    /**
     * @param field begins a message that quotes the value
     * @param subject begins any other message
     */
    private static void checkValue(String field, String subject, JsonNode value, Class<?> type) {
        if (type == boolean.class || type == Boolean.class) {
            expect(value.isBoolean(), subject, "true or false");
        } else if (type == String.class) {
            expect(value.isTextual(), subject, "text");
        } else if (type == HostPort.class) {
            expect(value.isTextual(), subject, "text");
            HttpProblem.valid(field + ": ", () -> HostPort.parse(value.asText()));
        } else if (type.isEnum()) {
            expect(value.isTextual(), subject, "text");
            List<String> words = Arrays.stream(type.getEnumConstants())
                    .map(each -> Json.tree(each).asText())
                    .toList();
            int last = words.size() - 1;
            expect(
                    words.contains(value.asText()),
                    field,
                    String.join(", ", words.subList(0, last)) + " or " + words.get(last) + ", not '" + value.asText()
                            + "'");
        } else if (type.isRecord()) {
            checkObject(subject, value, type);
        } else {
            throw new IllegalStateException("a request cannot have a " + type + "; a number needs @Range");
        }
    }

    private static void expect(boolean isMet, String subject, String expectation) {
        if (!isMet) {
            throw HttpProblem.badRequest(subject + " should be " + expectation);
        }
    }
}
