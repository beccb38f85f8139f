package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.config.Defaults;
import io.heliograph.daemon.http.Client;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("interfaces")
class ApiServerTest {

    @Test
    void when_there_are_no_routes_yet_then_it_is_503() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            Reply reply = new Client(port).get("/health/live");
            assertThat(reply.status()).isEqualTo(503);
            assertThat(reply.detail()).isEqualTo("this node is starting");
            server.serve(new Router().add("GET", "/x", request -> ApiResponse.text(200, "here")));
            assertThat(new Client(port).get("/x").body()).isEqualTo("here");
        }
    }

    @Test
    void when_the_address_is_in_use_then_the_error_names_it_in_one_line() throws Exception {
        String listen = "127.0.0.1:" + FreePorts.next();
        try (ApiServer server = TestNode.openServer(listen)) {
            assertThat(server).isNotNull();
            assertThatIOException()
                    .isThrownBy(() -> TestNode.openServer(listen).close())
                    .withMessageStartingWith("cannot listen on http.listen " + listen + ": ")
                    .satisfies(e -> assertThat(e.getMessage()).doesNotContain("\n"));
        }
    }

    @Test
    void when_a_handler_fails_then_it_is_500_without_the_cause() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router().add("GET", "/x", request -> {
                throw new IllegalStateException("secret");
            }));
            Reply reply = new Client(port).get("/x");
            assertThat(reply.status()).isEqualTo(500);
            assertThat(reply.type()).isEqualTo("application/problem+json");
            assertThat(reply.body()).doesNotContain("secret").doesNotContain("IllegalState");
        }
    }

    @Test
    void when_the_body_was_not_read_then_the_response_closes_the_connection() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port);
                Socket socket = new Socket("127.0.0.1", port)) {
            server.serve(new Router());
            socket.setSoTimeout((int) Patience.seconds(20).toMillis());
            socket.getOutputStream()
                    .write("POST /x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            assertThat(response).startsWith("HTTP/1.1 404").containsIgnoringCase("\r\nConnection: close\r\n");
        }
    }

    @Test
    void when_path_and_query_are_encoded_then_the_request_decodes_them() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router()
                    .add(
                            "GET",
                            "/{a}/{b*}",
                            request -> ApiResponse.text(
                                    200,
                                    request.path("a") + "|" + request.path("b") + "|"
                                            + request.query("q").orElse("none"))));
            assertThat(new Client(port).get("/x%20y/%C3%BC/z?q=%26%20+").body()).isEqualTo("x y|ü/z|&  ");
        }
    }

    @Test
    void when_two_hundred_clients_do_not_finish_their_bodies_then_other_requests_succeed() throws Exception {
        int port = FreePorts.next();
        List<Socket> slow = new ArrayList<>();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router()
                    .add("POST", "/x", request -> ApiResponse.text(200, request.body()))
                    .add("GET", "/x", request -> ApiResponse.text(200, "here")));
            for (int i = 0; i < 200; i++) {
                slow.add(new Socket("127.0.0.1", port));
                write(
                        slow.get(i),
                        "POST /x HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 5\r\n\r\nha");
            }
            assertThat(new Client(port).get("/x").body()).isEqualTo("here");
            for (Socket each : slow) {
                each.setSoTimeout((int) Patience.seconds(20).toMillis());
                write(each, "llo");
                assertThat(new String(each.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                        .startsWith("HTTP/1.1 200")
                        .endsWith("hallo");
            }
        } finally {
            for (Socket each : slow) {
                each.close();
            }
        }
    }

    /** A database server that hangs must not keep other clusters from getting a new master. */
    @Test
    void when_requests_wait_for_database_servers_then_others_change_masters() throws Exception {
        int port = FreePorts.next();
        CountDownLatch answered = new CountDownLatch(1);
        AtomicInteger waiting = new AtomicInteger();
        List<Socket> slow = new ArrayList<>();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router()
                    .add("POST", "/x", request -> ApiResponse.text(200, "here"))
                    .addSlow("POST", "/ask/{alias}", RouteAccess.WRITE, request -> {
                        waiting.incrementAndGet();
                        await().atMost(Patience.seconds(10)).until(() -> answered.getCount() == 0);
                        return CompletableFuture.completedFuture(ApiResponse.text(200, "asked"));
                    }));
            for (int i = 0; i < 100; i++) {
                slow.add(new Socket("127.0.0.1", port));
                write(slow.get(i), "POST /ask/c" + i + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
            }
            await().atMost(Patience.seconds(10)).until(() -> waiting.get() == slow.size());
            assertThat(new Client(port).call("POST", "/x", "").body()).isEqualTo("here");
            assertThat(new Client(port).call("POST", "/ask/c7", "").detail())
                    .contains("another of your requests is still querying the servers");
            answered.countDown();
            for (Socket each : slow) {
                each.setSoTimeout((int) Patience.seconds(20).toMillis());
                assertThat(new String(each.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                        .endsWith("asked");
            }
        } finally {
            for (Socket each : slow) {
                each.close();
            }
        }
    }

    /** Open paths need no credentials. */
    @Test
    void when_open_paths_get_large_bodies_that_never_end_then_other_requests_have_memory() throws Exception {
        int port = FreePorts.next();
        List<Socket> slow = new ArrayList<>();
        int length = 1024 * 1024;
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router()
                    .add("POST", "/x", request -> ApiResponse.text(200, request.body()))
                    .add("GET", "/open", RouteAccess.OPEN, request -> ApiResponse.text(200, "here")));
            for (int i = 0; i < 70; i++) {
                slow.add(new Socket("127.0.0.1", port));
                write(
                        slow.get(i),
                        "GET /open HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + length + "\r\n\r\n"
                                + "x".repeat(length - 1));
            }
            assertThat(new Client(port).call("POST", "/x", "hallo").body()).isEqualTo("hallo");
        } finally {
            for (Socket each : slow) {
                each.close();
            }
        }
    }

    private static ApiServer withShortTimeouts(int port) throws IOException {
        return ApiServer.open(
                Defaults.http("127.0.0.1:" + port, TestNode.REQUEST_TIMEOUT),
                Authenticator.open(),
                new ApiServer.Timeouts(Duration.ofSeconds(2), Duration.ofSeconds(20), Duration.ofSeconds(5)));
    }

    /** Sends one byte every 100 ms until the server closes the connection. Returns the time that took. */
    private static Duration sendSlowly(Socket socket, String text) throws IOException, InterruptedException {
        long started = System.nanoTime();
        socket.setSoTimeout(100);
        for (int i = 0; i < 200; i++) {
            try {
                write(socket, text.substring(i, i + 1));
                if (socket.getInputStream().read() < 0) {
                    break;
                }
            } catch (SocketTimeoutException e) {
                // the connection is still open
            } catch (SocketException e) {
                break;
            }
        }
        return Duration.ofNanos(System.nanoTime() - started);
    }

    @Test
    void when_a_head_arrives_too_slowly_then_its_connection_is_closed_and_idle_ones_stay_open() throws Exception {
        int port = FreePorts.next();
        String good = "GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n";
        try (ApiServer server = withShortTimeouts(port);
                Socket first = new Socket("127.0.0.1", port);
                Socket later = new Socket("127.0.0.1", port);
                Socket quiet = new Socket("127.0.0.1", port)) {
            server.serve(new Router().add("GET", "/x", request -> ApiResponse.text(200, "here")));
            for (Socket each : List.of(later, quiet)) {
                write(each, good);
                assertThat(response(each)).endsWith("here");
            }
            String head = "GET /x HTTP/1.1\r\nX: " + "x".repeat(300);

            assertThat(sendSlowly(first, head)).isBetween(Duration.ofSeconds(1), Duration.ofSeconds(10));
            assertThat(sendSlowly(later, head)).isBetween(Duration.ofSeconds(1), Duration.ofSeconds(10));
            write(quiet, good);
            assertThat(response(quiet)).endsWith("here");
        }
    }

    /** Reads a response that ends with "here". */
    private static String response(Socket socket) throws IOException {
        StringBuilder response = new StringBuilder();
        socket.setSoTimeout((int) Patience.seconds(10).toMillis());
        while (!response.toString().endsWith("here")) {
            response.append((char) socket.getInputStream().read());
        }
        return response.toString();
    }

    @Test
    void when_clients_do_not_read_large_responses_then_other_large_ones_are_503_and_short_ones_succeed()
            throws Exception {
        int port = FreePorts.next();
        String list = "x".repeat(Math.toIntExact(Runtime.getRuntime().maxMemory() / 8 * 3 / 5));
        List<Socket> silent = new ArrayList<>();
        try (ApiServer server = withShortTimeouts(port)) {
            server.serve(new Router()
                    .add("GET", "/list", request -> ApiResponse.large("text/plain", () -> list))
                    .add("GET", "/x", request -> ApiResponse.text(200, "here")));
            Client client = new Client(port);
            await().atMost(Patience.seconds(10)).until(() -> {
                // the server closes it soon, on a slow machine before the next request
                Socket socket = new Socket("127.0.0.1", port);
                silent.add(socket);
                write(socket, "GET /list HTTP/1.1\r\nHost: localhost\r\n\r\n");
                // the first byte shows that memory is reserved for its response
                return socket.getInputStream().read() >= 0
                        && client.get("/list").status() == 503;
            });
            assertThat(client.get("/x").body()).isEqualTo("here");

            for (Socket each : silent) {
                each.close();
            }
            await().atMost(Patience.seconds(10)).until(() -> client.get("/list").status() == 200);
        }
    }

    @ParameterizedTest
    @CsvSource({"'br, gzip', true", "gzip;q=0, false", "identity, false"})
    void when_a_client_accepts_gzip_then_a_long_list_is_compressed(String accepted, boolean isCompressed)
            throws Exception {
        int port = FreePorts.next();
        List<String> items =
                IntStream.range(0, 20_000).mapToObj(i -> "cl\u00fcster" + i).toList();
        try (ApiServer server = withShortTimeouts(port);
                HttpClient client = HttpClient.newHttpClient()) {
            server.serve(new Router().add("GET", "/list", _ -> ApiResponse.ok(Json.list(items, TextNode::valueOf))));

            HttpResponse<InputStream> response = client.send(
                    HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/list"))
                            .header("Accept-Encoding", accepted)
                            .build(),
                    HttpResponse.BodyHandlers.ofInputStream());

            assertThat(response.headers().firstValue("Content-Encoding").isPresent())
                    .isEqualTo(isCompressed);
            InputStream body = isCompressed ? new GZIPInputStream(response.body()) : response.body();
            assertThat(new ObjectMapper().readValue(body, String[].class)).containsExactlyElementsOf(items);
        }
    }

    @Test
    void when_clients_do_not_read_streamed_lists_then_they_are_disconnected_and_others_get_their_turn()
            throws Exception {
        int port = FreePorts.next();
        // counts as more than all the memory for responses
        List<String> endless = Collections.nCopies(Integer.MAX_VALUE, "x".repeat(1_000));
        List<String> several = endless.subList(0, 200);
        try (ApiServer server = withShortTimeouts(port);
                Socket silent = new Socket()) {
            server.serve(new Router()
                    .add("GET", "/endless", request -> ApiResponse.ok(Json.list(endless, TextNode::valueOf)))
                    .add("GET", "/several", request -> ApiResponse.ok(Json.list(several, TextNode::valueOf)))
                    .add("GET", "/x", request -> ApiResponse.ok(Json.list(Stream.of(Json.object())))));
            Client client = new Client(port);
            // a client's first request is slow, and could outlast the silent connection
            assertThat(client.get("/x").status()).isEqualTo(200);
            silent.connect(new InetSocketAddress("127.0.0.1", port));
            write(silent, "GET /endless HTTP/1.1\r\nHost: localhost\r\n\r\n");
            assertThat(silent.getInputStream().read()).isPositive();

            assertThat(client.get("/several").status()).isEqualTo(503);
            assertThat(client.get("/x").body()).isEqualTo("[{}]");
            await().atMost(Patience.seconds(10))
                    .until(() -> client.get("/several").json().size() == several.size());
        }
    }

    @Test
    void when_the_next_part_of_a_list_is_slow_to_create_then_the_client_is_not_disconnected() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = withShortTimeouts(port)) {
            // the first element fills a part, for which a client has four seconds; each of the others takes two
            Stream<TextNode> elements = Stream.of(0, 1, 2, 3)
                    .map(i -> TextNode.valueOf(i == 0 ? "x".repeat(33_000) : awaitHeadTimeout(port)));
            server.serve(new Router().add("GET", "/slow", request -> ApiResponse.ok(Json.list(elements))));

            assertThat(new Client(port).get("/slow").json()).hasSize(4);
        }
    }

    /** Waits until the server closes a connection that sends nothing. Returns what it has sent. */
    private static String awaitHeadTimeout(int port) {
        try (Socket silent = new Socket("127.0.0.1", port)) {
            return new String(silent.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void when_an_element_of_a_list_fails_then_the_client_does_not_get_a_shorter_list() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router()
                    .add(
                            "GET",
                            "/{last}",
                            request -> ApiResponse.ok(
                                    Json.list(Stream.iterate(Integer.parseInt(request.path("last")), left -> left - 1)
                                            .map(left -> IntNode.valueOf(1 / left))))));

            assertThat(new Client(port).get("/10").status()).isEqualTo(500);
            assertThatThrownBy(() -> new Client(port).get("/100000")).hasCauseInstanceOf(IOException.class);
        }
    }

    @Test
    void when_no_more_writes_arrive_then_their_thread_ends() throws Exception {
        int port = FreePorts.next();
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router().add("POST", "/x", request -> {
                writer.complete(Thread.currentThread());
                return ApiResponse.text(200, "");
            }));
            new Client(port).call("POST", "/x", "");

            await().atMost(Patience.seconds(15)).until(() -> !writer.join().isAlive());
        }
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void when_a_client_expects_100_continue_for_a_body_that_is_too_large_then_it_is_413_at_once() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port);
                Socket socket = new Socket("127.0.0.1", port)) {
            server.serve(new Router()
                    .add(
                            "POST",
                            "/x",
                            new RouteAccess(null, true, 3, false),
                            request -> ApiResponse.text(200, request.body())));
            socket.setSoTimeout((int) Patience.seconds(10).toMillis());
            write(socket, "POST /x HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n");
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                    .startsWith("HTTP/1.1 413")
                    .contains("the body is larger than 3 bytes");
        }
    }

    @Test
    void when_a_body_of_ten_megabytes_has_no_content_length_then_it_is_413() throws Exception {
        int port = FreePorts.next();
        try (ApiServer server = TestNode.openServer("127.0.0.1:" + port)) {
            server.serve(new Router().add("POST", "/x", request -> ApiResponse.text(200, request.body())));
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/x"))
                    .POST(BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(new byte[10 * 1024 * 1024])))
                    .build();
            HttpResponse<String> response = HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
            assertThat(response.statusCode()).isEqualTo(413);
        }
    }
}
