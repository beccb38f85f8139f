package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.EnumNamingStrategies;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.daemon.json.JsonField;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the JSON of all HTTP handlers. Those of {@code /v1} use records; the orchestrator-compatible API
 * builds trees.
 *
 * <p>A {@link HostPort} and an {@link Instant} are strings. An enum is its {@code @JsonValue}, or else its name in
 * kebab case. A {@link Stream} or a {@link LazyList} in a response is an array as described at {@link #list(Stream)}.
 *
 * <p>Threads: any.
 */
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
            .enumNamingStrategy(EnumNamingStrategies.KEBAB_CASE)
            .visibility(PropertyAccessor.IS_GETTER, Visibility.NONE)
            .addMixIn(HostPort.class, HostPortText.class)
            .addModule(new SimpleModule()
                    .addSerializer(Instant.class, ToStringSerializer.instance)
                    .addSerializer(Stream.class, new KeepLazy())
                    .addSerializer(LazyList.class, new KeepLazy()))
            .build();

    /** Jackson mix-in that encodes an address as a JSON string. */
    interface HostPortText {

        @Override
        @JsonValue
        String toString();

        @JsonCreator
        static @Nullable HostPort parse(String unused) {
            return null; // Jackson calls the method of HostPort
        }
    }

    private static final JsonNodeFactory NODES = new JsonNodeFactory() {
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

    /** Passes a list on to {@link BodyParts} without creating its elements. */
    private static final class KeepLazy extends JsonSerializer<Object> {
        @Override
        public void serialize(Object list, JsonGenerator generator, SerializerProvider provider) throws IOException {
            generator.writeEmbeddedObject(
                    list instanceof Stream<?> stream ? new LazyList<>(stream.iterator(), 0) : list);
        }
    }

    private Json() {}

    /**
     * Converts a record, or a collection of records.
     *
     * @throws IllegalStateException if a collection has more than {@value #MAX_ELEMENTS} elements
     */
    public static JsonNode tree(Object value) {
        try (TokenBuffer tokens = new TokenBuffer(MAPPER, false)) {
            MAPPER.writeValue(tokens, value);
            return MAPPER.reader(NODES).readTree(tokens.asParser());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns one line of JSON for a value without lazy lists. */
    public static String text(Object value) {
        try {
            return MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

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
        return new POJONode(new LazyList<>(elements.iterator(), 0));
    }

    /**
     * As {@link #list(Stream)}, for a collection that was made for this response. It counts towards the memory of
     * unsent responses.
     */
    public static <T> JsonNode list(Collection<T> copy, Function<T, JsonNode> format) {
        return new POJONode(LazyList.of(copy, format));
    }

    /**
     * @throws JsonProcessingException when the text is not one JSON value
     */
    private static JsonNode parse(String text) throws JsonProcessingException {
        JsonNode node = MAPPER.readTree(text);
        return node == null ? JsonNodeFactory.instance.missingNode() : node;
    }

    /**
     * Parses the body of a request. A {@code @Nullable} component may be absent or null. A {@code boolean} may be
     * absent, and is then false. All other components are required. No value is converted to another type.
     *
     * @param type its constructor may throw an {@link IllegalArgumentException} with a message for the client
     * @throws HttpProblem 400 with one line about the first error, such as an unknown or duplicate field
     */
    public static <T extends Record> T body(String text, Class<T> type) {
        JsonNode node;
        try {
            node = parse(text);
        } catch (JsonProcessingException e) {
            throw HttpProblem.badRequest("the body is not JSON: " + withoutSource(e.getOriginalMessage()) + " at line "
                    + Optional.ofNullable(e.getLocation())
                            .map(at -> at.getLineNr())
                            .orElse(0));
        }
        return bind(node, type);
    }

    /** As {@link #body}, for a tree. */
    public static <T extends Record> T bind(JsonNode json, Class<T> type) {
        BodyCheck.checkObject("the body", json, type);
        try {
            return MAPPER.treeToValue(json, type);
        } catch (JsonProcessingException e) {
            if (e.getCause() instanceof IllegalArgumentException invalid) {
                throw HttpProblem.badRequest(String.valueOf(invalid.getMessage()))
                        .about(InvalidField.nameIn(invalid));
            }
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Inspects the records of a request and of its response now. Their first use would otherwise take tens of
     * milliseconds.
     */
    public static void prepare(Class<? extends Record> request, Class<? extends Record> response) {
        JsonField.of(request);
        MAPPER.readerFor(request);
        MAPPER.writerFor(response);
    }

    /** Whether the text is a JSON object with this field; false if it is not JSON. */
    public static boolean hasField(String text, String field) {
        try {
            return parse(text).has(field);
        } catch (JsonProcessingException e) {
            return false;
        }
    }

    /** Removes Jackson's class and feature names from its message; keeps line and column. */
    private static String withoutSource(String message) {
        return message.replaceAll("\\[Source: .*?; (line: [0-9]+, column: [0-9]+)]", "$1")
                .replaceAll(" \\(bound as `.*|: enable `.*", "");
    }
}
