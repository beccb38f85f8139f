package io.heliograph.daemon.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.sun.net.httpserver.HttpServer;
import io.heliograph.core.config.HttpsFiles;
import io.heliograph.core.fakes.DeadSocksProxy;
import io.heliograph.daemon.cli.client.HttpTransport.NotSentException;
import io.heliograph.daemon.cli.client.HttpTransport.RawResponse;
import io.heliograph.daemon.cli.client.HttpTransport.ResponseTimeoutException;
import io.heliograph.testing.Patience;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import okhttp3.HttpUrl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends requests to a socket that records them. In responses, {@code ~} stands for a line end. */
@Isolated
class HttpTransportTest {

    private interface Responder {
        void respond(OutputStream out) throws IOException;
    }

    private static final List<String> METHODS = List.of("GET", "POST", "PUT", "DELETE");

    private final HttpTransport transport = new HttpTransport(new ClientCredentials(
            Optional.empty(), new HttpsFiles(Optional.empty(), Optional.empty(), Optional.empty())));
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private ServerSocket server;
    private volatile Responder responder;

    @BeforeEach
    void listen() throws IOException {
        server = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"));
        new Thread(this::serve, "http-server").start();
    }

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    /** Closes each connection after one response, without announcing that. */
    private void serve() {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
                        .lines()
                        .takeWhile(line -> !line.isEmpty())
                        .filter(line -> line.endsWith(" HTTP/1.1"))
                        .forEach(requests::add);
                responder.respond(socket.getOutputStream());
            } catch (IOException e) {
                // the client has disconnected, or the test has ended
            }
        }
    }

    private static byte[] bytes(String response) {
        return response.replace("~", "\r\n").getBytes(StandardCharsets.UTF_8);
    }

    private void respondWith(String response) {
        responder = out -> out.write(bytes(response));
    }

    private void respondForEver(String start, String repeated) {
        responder = out -> {
            out.write(bytes(start));
            byte[] more = bytes(repeated);
            while (!server.isClosed()) {
                out.write(more);
            }
        };
    }

    private RawResponse send(String method) throws IOException {
        return send(method, Patience.seconds(20));
    }

    private RawResponse send(String method, Duration timeout) throws IOException {
        return transport.send(
                Endpoint.parse("http://127.0.0.1:" + server.getLocalPort()).at("/a"), method, "", timeout);
    }

    private static Stream<Arguments> withEachMethod(Object... values) {
        return METHODS.stream().flatMap(method -> Stream.of(values).map(value -> Arguments.of(method, value)));
    }

    static Stream<Arguments> statusesThatInviteARetry() {
        return withEachMethod(301, 302, 303, 307, 308, 401, 408, 421, 503);
    }

    @ParameterizedTest
    @MethodSource("statusesThatInviteARetry")
    void when_the_response_invites_a_retry_then_the_request_is_sent_once(String method, int status) throws Exception {
        respondWith(
                "HTTP/1.1 " + status + " x~Retry-After: 0~Location: /b~WWW-Authenticate: Basic~Content-Length: 3~~ß!");

        assertThat(send(method))
                .extracting(RawResponse::status, RawResponse::body)
                .containsExactly(status, "ß!");
        assertThat(requests).containsExactly(method + " /a HTTP/1.1");
    }

    static Stream<Arguments> brokenResponses() {
        return withEachMethod(
                "",
                "HTTP/1.1 200 OK~Content-Le",
                "HTTP/1.1 200 OK~Content-Length: 4~~ß!",
                "HTTP/1.1 200 OK~Transfer-Encoding: chunked~~2~ß~",
                "HTTP/1.1 200 OK~Transfer-Encoding: chunked~~zz~",
                "SSH-2.0-OpenSSH_9.2~");
    }

    @ParameterizedTest
    @MethodSource("brokenResponses")
    void when_the_response_is_missing_or_broken_then_the_outcome_is_unknown_and_the_request_is_sent_once(
            String method, String response) {
        respondWith(response);

        assertThatThrownBy(() -> send(method))
                .isExactlyInstanceOf(IOException.class)
                .message()
                .doesNotStartWith("null");
        assertThat(requests).containsExactly(method + " /a HTTP/1.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "POST"})
    void when_the_server_has_closed_the_previous_connection_then_the_next_request_succeeds(String method)
            throws Exception {
        respondWith("HTTP/1.1 204 No Content~~");

        assertThat(List.of(send(method), send(method)))
                .extracting(RawResponse::status, RawResponse::body)
                .containsOnly(tuple(204, ""));
        assertThat(requests).hasSize(2);
    }

    @Test
    void when_the_connection_is_refused_then_the_request_is_not_sent() throws Exception {
        try (Socket notListening = new Socket()) {
            notListening.bind(new InetSocketAddress("127.0.0.1", 0));
            Endpoint endpoint = Endpoint.parse("http://127.0.0.1:" + notListening.getLocalPort());

            assertThatThrownBy(() -> transport.send(endpoint.at("/a"), "POST", "", Patience.seconds(20)))
                    .isInstanceOf(NotSentException.class)
                    .hasMessage("Connection refused");
        }
    }

    @Test
    void when_the_response_never_ends_then_the_timeout_applies_although_bytes_arrive() {
        respondForEver("HTTP/1.1 200 OK~Transfer-Encoding: chunked~~", "1;" + "x".repeat(1000) + "~a~");

        assertThatThrownBy(() -> send("POST", Duration.ofSeconds(1))).isInstanceOf(ResponseTimeoutException.class);
    }

    @Test
    void when_the_response_is_too_large_then_reading_stops() {
        respondForEver("HTTP/1.1 200 OK~~", "x".repeat(65_536));

        assertThatThrownBy(() -> send("GET")).hasMessage("the response is larger than 67108864 bytes");
    }

    @Test
    void when_java_has_a_socks_proxy_then_it_is_not_used() throws Exception {
        respondWith("HTTP/1.1 204 No Content~~");

        DeadSocksProxy.during(() -> send("POST"));

        assertThat(requests).containsExactly("POST /a HTTP/1.1");
    }

    @Test
    void when_java_has_a_proxy_then_it_is_not_used() throws Exception {
        respondWith("HTTP/1.1 204 No Content~~");
        ProxySelector before = ProxySelector.getDefault();
        ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress()));
        try {
            send("POST");
        } finally {
            ProxySelector.setDefault(before);
        }

        // a proxy would get the whole URL
        assertThat(requests).containsExactly("POST /a HTTP/1.1");
    }

    @Test
    void when_connections_are_reused_then_successive_requests_share_one() throws IOException {
        Set<Integer> clientPorts = ConcurrentHashMap.newKeySet();
        HttpServer keeping = HttpServer.create(new InetSocketAddress(server.getInetAddress(), 0), 0);
        keeping.createContext("/", exchange -> {
            clientPorts.add(exchange.getRemoteAddress().getPort());
            exchange.getRequestBody().close();
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        keeping.start();
        try {
            transport.reuseConnections();
            for (int i = 0; i < 10; i++) {
                transport.send(
                        HttpUrl.get("http://127.0.0.1:" + keeping.getAddress().getPort()),
                        "PUT",
                        "{}",
                        Patience.seconds(10));
            }
            // a pause of the test's JVM can let an idle connection expire
            assertThat(clientPorts).hasSizeLessThan(10);
        } finally {
            keeping.stop(0);
        }
    }
}
