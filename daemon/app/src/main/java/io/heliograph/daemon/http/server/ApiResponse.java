package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * An HTTP response. A handler cannot hold a body of unlimited size: a long list must be a {@link LazyList}, and a long
 * text must be {@link #large}. The dispatcher creates both within the limits of {@link LargeResponseLimiter}.
 *
 * @param contentType media type
 * @param content sent as UTF-8
 * @param headers in addition to the content type
 */
public record ApiResponse(int status, String contentType, Body content, Map<String, String> headers) {

    public static final String JSON = "application/json; charset=UTF-8";
    public static final String PROBLEM = "application/problem+json";

    private static final int MAX_TEXT = 1024 * 1024;

    sealed interface Body {}

    record Text(String text) implements Body {}

    record Tree(JsonNode json) implements Body {}

    record Deferred(Supplier<String> text) implements Body {}

    /** @throws IllegalArgumentException if the text has more than {@value #MAX_TEXT} characters */
    public ApiResponse(int status, String contentType, String text, Map<String, String> headers) {
        this(status, contentType, new Text(text), headers);
        if (text.length() > MAX_TEXT) {
            throw new IllegalArgumentException("a text of " + text.length() + " characters needs ApiResponse.large");
        }
    }

    /**
     * A response with the status 200 whose text grows with the replicated state, and cannot be created part by part.
     *
     * @param text called by the dispatcher, for few requests at a time; may block, and throw {@link HttpProblem}
     */
    public static ApiResponse large(String contentType, Supplier<String> text) {
        return new ApiResponse(200, contentType, new Deferred(text), Map.of());
    }

    /** A JSON response with the status 200. */
    public static ApiResponse ok(JsonNode body) {
        return json(200, body);
    }

    /** A response with the status 200. {@link Json} describes how the record is written. */
    public static ApiResponse ok(Record body) {
        return json(200, body);
    }

    /** An array of at most {@value Json#MAX_ELEMENTS} elements, with the status 200. */
    public static ApiResponse list(List<? extends Record> elements) {
        return ok(Json.tree(elements));
    }

    /** An array of any length, with the status 200; see {@link Json#list(Stream)}. */
    public static ApiResponse list(Stream<? extends Record> elements) {
        return ok(Json.tree(elements));
    }

    /** An object whose field names are not fixed, with the status 200. */
    public static ApiResponse map(Map<String, String> fields) {
        return ok(Json.tree(fields));
    }

    public static ApiResponse json(int status, Record body) {
        return json(status, Json.tree(body));
    }

    public static ApiResponse json(int status, JsonNode body) {
        return new ApiResponse(status, JSON, new Tree(body), Map.of());
    }

    public static ApiResponse text(int status, String body) {
        return new ApiResponse(status, "text/plain; charset=UTF-8", body, Map.of());
    }

    /** The text of a response that is not {@link #large}, and has no {@link LazyList}. */
    public String body() {
        return content instanceof Tree tree ? tree.json.toString() : ((Text) content).text;
    }

    public ApiResponse withHeader(String name, String value) {
        Map<String, String> all = new LinkedHashMap<>(headers);
        all.put(name, value);
        return new ApiResponse(status, contentType, content, all);
    }

    /**
     * Adds the fields of a record to the JSON object of a successful response; returns any other response unchanged.
     */
    public ApiResponse withFields(Record more) {
        return contentType.equals(JSON) && content instanceof Tree tree && tree.json instanceof ObjectNode object
                ? with(new Tree(Json.object().<ObjectNode>setAll(object).setAll((ObjectNode) Json.tree(more))))
                : this;
    }

    ApiResponse with(Body other) {
        return new ApiResponse(status, contentType, other, headers);
    }
}
