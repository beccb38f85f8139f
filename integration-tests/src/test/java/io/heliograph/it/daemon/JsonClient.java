package io.heliograph.it.daemon;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** HTTP client of one daemon. Every request has a timeout. */
final class JsonClient {
    static final Duration TIMEOUT = Patience.seconds(20);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final URI base;
    private final @Nullable TestCredentials credentials;
    private final HttpClient client;

    /**
     * @param credentials null for a daemon without authentication
     */
    JsonClient(URI base, @Nullable TestCredentials credentials) {
        this.base = base;
        this.credentials = credentials;
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(Patience.seconds(3));
        this.client = (credentials == null ? builder : builder.sslContext(credentials.trust())).build();
    }

    /**
     * Sends a request and returns the response.
     *
     * @param body null for none; otherwise any object that Jackson can write
     * @throws NoResponseException without a response
     */
    JsonResponse send(String method, String path, @Nullable Object body, Duration timeout) {
        HttpRequest.Builder request = HttpRequest.newBuilder(base.resolve(path))
                .timeout(timeout)
                .method(method, body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(text(body)));
        if (credentials != null) {
            request.header("Authorization", "Bearer " + credentials.bearer());
        }
        if (body != null) {
            request.header("Content-Type", "application/json");
        }
        try {
            HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
            return new JsonResponse(response.statusCode(), parse(response.body()));
        } catch (IOException e) {
            String message = "%s %s%s: %s".formatted(method, base, path, e);
            throw new NoResponseException(message, e instanceof ConnectException, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private static String text(Object body) {
        try {
            return JSON.writeValueAsString(body);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("cannot write as JSON: " + body, e);
        }
    }

    private static JsonNode parse(String body) {
        try {
            JsonNode parsed = JSON.readTree(body);
            return parsed.isMissingNode() ? TextNode.valueOf("") : parsed;
        } catch (JsonProcessingException e) {
            return TextNode.valueOf(body);
        }
    }
}
