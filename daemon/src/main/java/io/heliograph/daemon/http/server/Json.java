package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/** Builds and parses JSON for all HTTP handlers. Duplicate fields and text after the value are errors. */
public final class Json {

    /**
     * Limit for an array in memory. Adding more elements throws {@link IllegalStateException}; a longer one must be a
     * {@link #list}.
     */
    public static final int MAX_ELEMENTS = 1_000;

    static final JsonMapper MAPPER = JsonMapper.builder(JsonFactory.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private static final JsonNodeFactory NODES = new JsonNodeFactory() {
        private static final long serialVersionUID = 1L;

        @Override
        public ArrayNode arrayNode() {
            return new ArrayNode(this, new BoundedElements());
        }
    };

    /** All methods of {@link AbstractList} that add call {@link #add(int, JsonNode)}. */
    private static final class BoundedElements extends AbstractList<JsonNode> {
        private final List<JsonNode> elements = new ArrayList<>();

        @Override
        public void add(int index, JsonNode element) {
            if (size() == MAX_ELEMENTS) {
                throw new IllegalStateException("an array of more than " + MAX_ELEMENTS + " elements needs Json.list");
            }
            elements.add(index, element);
        }

        @Override
        public JsonNode get(int index) {
            return elements.get(index);
        }

        @Override
        public int size() {
            return elements.size();
        }
    }

    private Json() {}

    public static ObjectNode object() {
        return NODES.objectNode();
    }

    public static ArrayNode array() {
        return NODES.arrayNode();
    }

    public static ArrayNode array(Iterable<String> values) {
        ArrayNode array = array();
        values.forEach(array::add);
        return array;
    }

    /**
     * An array of any length for the body of one {@link ApiResponse}, at any depth, but not within another list. Its
     * elements are created while the response is sent, and cannot be read back. If one fails after the first part, the
     * connection is closed.
     *
     * @param elements from a view of the state; must not block for long
     */
    public static JsonNode list(Stream<? extends JsonNode> elements) {
        return new POJONode(new BodyParts.LazyList(elements.iterator(), 0));
    }

    /**
     * As {@link #list(Stream)}, for a collection that was made for this response. It counts towards the memory of
     * unsent responses.
     */
    public static <T> JsonNode list(Collection<T> copy, Function<T, JsonNode> format) {
        return new POJONode(new BodyParts.LazyList(copy.stream().map(format).iterator(), copy.size()));
    }

    /**
     * @throws JsonProcessingException when the text is not one JSON value
     */
    public static JsonNode parse(String text) throws JsonProcessingException {
        JsonNode node = MAPPER.readTree(text);
        return node == null ? JsonNodeFactory.instance.missingNode() : node;
    }

    /**
     * Parses the body of a request, which must be an object without unknown fields.
     *
     * @param fields the known fields
     * @throws HttpProblem 400 with the error and its line
     */
    public static ObjectNode body(String text, List<String> fields) {
        JsonNode node;
        try {
            node = parse(text);
        } catch (JsonProcessingException e) {
            throw HttpProblem.badRequest("the body is not JSON: " + withoutSource(e.getOriginalMessage()) + " at line "
                    + Optional.ofNullable(e.getLocation())
                            .map(at -> at.getLineNr())
                            .orElse(0));
        }
        if (!(node instanceof ObjectNode object)) {
            throw HttpProblem.badRequest("the body should be a JSON object with " + fields);
        }
        TreeSet<String> unknown = new TreeSet<>();
        object.fieldNames().forEachRemaining(unknown::add);
        fields.forEach(unknown::remove);
        if (!unknown.isEmpty()) {
            throw HttpProblem.badRequest("the body has an unknown field " + unknown.first() + "; known are " + fields);
        }
        return object;
    }

    /** Removes Jackson's class and feature names from its message; keeps line and column. */
    private static String withoutSource(String message) {
        return message.replaceAll("\\[Source: .*?; (line: [0-9]+, column: [0-9]+)]", "$1")
                .replaceAll(" \\(bound as `.*|: enable `.*", "");
    }

    /**
     * An optional text field.
     *
     * @return empty when the field is absent or null
     * @throws HttpProblem 400 when it is not text
     */
    public static Optional<String> text(ObjectNode body, String field) {
        JsonNode value = body.path(field);
        if (value.isMissingNode() || value.isNull()) {
            return Optional.empty();
        }
        if (!value.isTextual()) {
            throw HttpProblem.badRequest("the field " + field + " should be text");
        }
        return Optional.of(value.textValue());
    }

    /**
     * An optional list of strings; empty when it is absent.
     *
     * @throws HttpProblem 400 when it is not a list, or is empty: an empty list is probably a client's mistake
     */
    public static List<String> texts(ObjectNode body, String field) {
        JsonNode value = body.path(field);
        List<String> texts = new ArrayList<>();
        value.forEach(each -> texts.add(each.asText()));
        if (!value.isMissingNode() && (!value.isArray() || texts.isEmpty())) {
            throw HttpProblem.badRequest("the field " + field + " should be a list with values");
        }
        return texts;
    }

    /**
     * An optional boolean field; false when it is absent.
     *
     * @throws HttpProblem 400 when it is not a boolean
     */
    public static boolean flag(ObjectNode body, String field) {
        JsonNode value = body.path(field);
        if (!value.isMissingNode() && !value.isBoolean()) {
            throw HttpProblem.badRequest("the field " + field + " should be true or false");
        }
        return value.asBoolean();
    }

    /**
     * @throws HttpProblem 400 when the field is absent or not text
     */
    public static String requiredText(ObjectNode body, String field) {
        return text(body, field).orElseThrow(() -> HttpProblem.badRequest("the field " + field + " is missing"));
    }
}
