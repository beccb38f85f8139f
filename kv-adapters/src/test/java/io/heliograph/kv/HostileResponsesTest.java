package io.heliograph.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.consul.ConsulStoreAdapter;
import io.heliograph.kv.kubernetes.KubernetesSettings;
import io.heliograph.kv.kubernetes.KubernetesStoreAdapter;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Very large responses, and responses without an end, for the stores that speak HTTP. */
@Tag("stores")
class HostileResponsesTest {
    private static final Owner OWNER = new Owner("orders");
    private static final Duration TIMEOUT = Patience.seconds(30);
    private static final String EMPTY_LIST = "{\"metadata\":{\"resourceVersion\":\"1\"},\"items\":[]}";

    private final ExecutorService threads = Executors.newCachedThreadPool();

    @TempDir
    private Path directory;

    private HttpServer server;

    @AfterEach
    void stop() {
        server.stop(0);
        threads.shutdownNow();
    }

    private String serve(HttpHandler handler) throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/", handler);
        server.start();
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private StoreAdapter kubernetes(HttpHandler handler) throws IOException {
        Path file = Files.writeString(directory.resolve("kubeconfig"), """
    apiVersion: v1
    kind: Config
    current-context: c
    clusters: [{ name: c, cluster: { server: "%s" } }]
    contexts: [{ name: c, context: { cluster: c } }]
    """.formatted(serve(handler)));
        return KubernetesStoreAdapter.open(new KubernetesSettings(
                "test", OWNER, new KubernetesSettings.Kubeconfig(file, null), "databases", 3306, false, TIMEOUT));
    }

    /** Writes until the client closes the connection. */
    private static void repeat(OutputStream body, String text) throws IOException {
        byte[] bytes = text.repeat(10_000).getBytes(StandardCharsets.UTF_8);
        while (true) {
            body.write(bytes);
        }
    }

    private static OutputStream begin(HttpExchange exchange, int status) throws IOException {
        exchange.sendResponseHeaders(status, 0);
        return exchange.getResponseBody();
    }

    private static void respond(HttpExchange exchange, String json) throws IOException {
        try (OutputStream body = begin(exchange, 200)) {
            body.write(json.getBytes(StandardCharsets.UTF_8));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 500})
    void when_a_response_of_kubernetes_never_ends_then_the_read_fails(int status) throws IOException {
        try (StoreAdapter store = kubernetes(exchange -> repeat(begin(exchange, status), "{},"))) {
            assertThatThrownBy(() -> store.read("")).hasMessageContaining("read limit");
        }
    }

    @Test
    void when_the_pages_of_kubernetes_never_end_then_their_sum_exceeds_the_limit() throws IOException {
        String page = "{\"metadata\":{\"continue\":\"more\"},\"items\":[],\"padding\":\"" + ",".repeat(500_000) + "\"}";
        try (StoreAdapter store = kubernetes(exchange -> respond(exchange, page))) {
            assertThatThrownBy(() -> store.read("")).isInstanceOf(ReadLimitExceededException.class);
        }
    }

    /** With the smallest heap, the EndpointSlices of 10,000 clusters have more JSON than one response may have. */
    @Test
    void when_the_pages_of_kubernetes_sum_to_a_little_more_than_one_response_may_have_then_all_are_read()
            throws Exception {
        // a comma counts as 16 bytes, so each page takes a quarter of the limit
        String page = "{\"metadata\":{\"continue\":\"more\"},\"items\":[],\"padding\":\""
                + ",".repeat((int) (StoreAdapter.MAX_READ_BYTES / 64)) + "\"}";
        AtomicInteger requests = new AtomicInteger();
        try (StoreAdapter store = kubernetes(
                exchange -> respond(exchange, requests.incrementAndGet() <= 6 ? page : listOfSliceWithKeys(5)))) {
            assertThat(store.read("")).hasSize(5);
        }
    }

    @Test
    void when_an_annotation_has_hundreds_of_tiny_keys_then_only_a_few_stay_in_memory() throws Exception {
        try (StoreAdapter store = kubernetes(exchange -> respond(exchange, listOfSliceWithKeys(400)))) {
            assertThat(store.read("")).hasSizeBetween(1, 10);
        }
    }

    private static String listOfSliceWithKeys(int count) {
        String keys = IntStream.range(0, count)
                .mapToObj(key -> "\\\"" + key + "\\\":0")
                .collect(Collectors.joining(","));
        return """
    {"metadata": {}, "items": [{"metadata": {"name": "a", "annotations": {"heliograph.io/keys": "{%s}"}}}]}
    """.formatted(keys);
    }

    @Test
    void when_the_events_of_kubernetes_never_end_then_the_watch_has_a_problem() throws IOException {
        HttpHandler handler = exchange -> {
            if (exchange.getRequestURI().getQuery().contains("watch=true")) {
                repeat(begin(exchange, 200), "x");
            } else {
                respond(exchange, EMPTY_LIST);
            }
        };
        try (StoreAdapter store = kubernetes(handler)) {
            store.watch(List.of("mysql"), key -> {});
            await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> {
                store.ping();
                return store.watchProblem().equals("an event exceeds the read limit");
            });
        }
    }

    @Test
    void when_consul_compresses_a_response_of_tiny_values_then_their_number_exceeds_the_limit() throws IOException {
        String url = serve(exchange -> {
            exchange.getResponseHeaders().add("Content-Encoding", "gzip");
            byte[] values = "[],".repeat(1_000).getBytes(StandardCharsets.UTF_8);
            try (OutputStream body = new GZIPOutputStream(begin(exchange, 200))) {
                for (long sent = 0; sent < StoreAdapter.MAX_READ_BYTES / 2; sent += values.length) {
                    body.write(values);
                }
            }
        });

        assertThatThrownBy(() -> ConsulStoreAdapter.datacenters(new ConsulSettings("test", OWNER, url, null, TIMEOUT)))
                .hasMessageContaining("the response exceeds");
    }
}
