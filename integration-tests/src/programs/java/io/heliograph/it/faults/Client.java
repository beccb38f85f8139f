package io.heliograph.it.faults;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Sends HTTP requests to nodes, each with a timeout. Threads: any; calls do not block. */
final class Client implements AutoCloseable {
    /** Longer than a node may need: five seconds for a write, and two more if it forwards the write. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SLACK = Duration.ofSeconds(2);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final long RETRY_MILLIS = 50;
    private static final ObjectMapper JSON = new ObjectMapper();

    /** How a request ended. */
    enum End {
        RESPONDED,
        /** No connection was established, so the request had no effect. */
        NEVER_SENT,
        TIMED_OUT,
        /** The connection broke. */
        BROKEN
    }

    /** A response. If there was none, the status is 0 and {@code detail} has the reason. */
    record Response(End end, int status, JsonNode body, String detail) {}

    private final ExecutorService threads = Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "client");
        thread.setDaemon(true);
        return thread;
    });
    private final HttpClient http;
    private final String token;

    Client(SSLContext tls, String token) {
        this.token = token;
        http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(CONNECT_TIMEOUT)
                .followRedirects(HttpClient.Redirect.NEVER)
                .executor(threads)
                .sslContext(tls)
                .build();
    }

    /** Sends a GET request with a short timeout, to observe a node. It is not part of the history. */
    CompletableFuture<Response> get(FaultNode node, String path) {
        return send(node.url(), "GET", path, null, PROBE_TIMEOUT);
    }

    /**
     * Sends a request; never completes exceptionally.
     *
     * @param body JSON text, null for none
     */
    CompletableFuture<Response> send(String url, String method, String path, @Nullable String body, Duration timeout) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + path))
                .timeout(timeout)
                .header("Authorization", "Bearer " + token)
                .method(method, body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
        if (body != null) {
            request.header("Content-Type", "application/json");
        }
        return http.sendAsync(request.build(), BodyHandlers.ofString())
                .orTimeout(timeout.plus(SLACK).toMillis(), TimeUnit.MILLISECONDS)
                .thenApply(Client::responded)
                .exceptionally(Client::failed);
    }

    private static Response responded(HttpResponse<String> response) {
        try {
            return new Response(
                    End.RESPONDED, response.statusCode(), JSON.readTree(response.body()), "" + response.statusCode());
        } catch (JsonProcessingException e) {
            return new Response(End.RESPONDED, response.statusCode(), MissingNode.getInstance(), response.body());
        }
    }

    private static Response failed(Throwable thrown) {
        Throwable cause =
                thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        End end = End.BROKEN;
        if (cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException) {
            end = End.NEVER_SENT;
        } else if (cause instanceof HttpTimeoutException || cause instanceof TimeoutException) {
            end = End.TIMED_OUT;
        }
        return new Response(end, 0, MissingNode.getInstance(), end + ": " + cause);
    }

    /** Runs the task after {@value #RETRY_MILLIS} ms. */
    void retryLater(Runnable task) {
        Executor delayed = CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, threads);
        delayed.execute(task);
    }

    static String json(Object value) {
        try {
            return JSON.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("cannot write as JSON: " + value, e);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
