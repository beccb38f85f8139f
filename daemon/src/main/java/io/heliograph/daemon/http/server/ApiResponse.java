package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response.
 *
 * @param contentType media type
 * @param body sent as UTF-8
 * @param headers in addition to the content type
 * @param more the rest of the body, which is created while it is sent; null if there is none
 */
public record ApiResponse(
        int status, String contentType, String body, Map<String, String> headers, @Nullable Iterator<String> more) {

    public static final String JSON = "application/json; charset=UTF-8";
    public static final String PROBLEM = "application/problem+json";

    /** Size in characters of one chunk of a streamed list. */
    private static final int CHUNK = 64 * 1024;

    public ApiResponse(int status, String contentType, String body, Map<String, String> headers) {
        this(status, contentType, body, headers, null);
    }

    public ApiResponse(int status, String contentType, String body) {
        this(status, contentType, body, Map.of());
    }

    /**
     * Streams a list of any length; only one chunk is in memory at a time.
     *
     * @param format must not block
     */
    public static <T> ApiResponse list(Collection<T> all, Function<T, JsonNode> format) {
        Iterator<T> elements = all.iterator();
        Iterator<String> parts = new Iterator<>() {
            private String separator = "[";
            private boolean isEnded;

            @Override
            public boolean hasNext() {
                return !isEnded;
            }

            @Override
            public String next() {
                StringBuilder part = new StringBuilder();
                while (part.length() < CHUNK && elements.hasNext()) {
                    part.append(separator).append(format.apply(elements.next()));
                    separator = ",";
                }
                isEnded = !elements.hasNext();
                return isEnded ? part + (separator.equals("[") ? "[]" : "]") : part.toString();
            }
        };
        return new ApiResponse(200, JSON, "", Map.of(), parts);
    }

    /** A JSON response with the status 200. */
    public static ApiResponse ok(JsonNode body) {
        return json(200, body);
    }

    public static ApiResponse json(int status, JsonNode body) {
        return new ApiResponse(status, JSON, body.toString());
    }

    public static ApiResponse text(int status, String body) {
        return new ApiResponse(status, "text/plain; charset=UTF-8", body);
    }

    public ApiResponse withHeader(String name, String value) {
        Map<String, String> all = new LinkedHashMap<>(headers);
        all.put(name, value);
        return new ApiResponse(status, contentType, body, all, more);
    }
}
