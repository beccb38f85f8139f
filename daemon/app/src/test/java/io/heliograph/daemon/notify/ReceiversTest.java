package io.heliograph.daemon.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Configuration.NotificationForm;
import io.heliograph.core.config.Configuration.Notifications;
import io.heliograph.core.config.Defaults;
import io.heliograph.core.fakes.DeadSocksProxy;
import io.heliograph.daemon.notify.Receiver.Outcome;
import io.heliograph.daemon.notify.Receiver.Result;
import io.heliograph.testing.Patience;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import okhttp3.HttpUrl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated
@Tag("ci")
class ReceiversTest {

    private static final Duration LONG = Duration.ofMinutes(1);
    private static final ObjectNode EVENT =
            JsonNodeFactory.instance.objectNode().put("cluster", "$(touch never) a");
    /** For {@code ann:p@ss}. */
    private static final String CREDENTIALS = "Proxy-Authorization: Basic YW5uOnBAc3M=";

    @TempDir
    private Path directory;

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private ServerSocket server;
    private String address;
    /** From a request to the status and headers of its response. */
    private volatile UnaryOperator<String> responses = request -> "204 No Content";

    private volatile String responseBody = "";

    /** A socket, so that it can also act as a proxy. */
    @BeforeEach
    void listen() throws IOException {
        server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        address = "127.0.0.1:" + server.getLocalPort();
        Thread thread = new Thread(() -> {
            while (!server.isClosed()) {
                try (Socket client = server.accept()) {
                    serve(client);
                } catch (IOException e) {
                    // the client or the test has closed the socket
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private void serve(Socket client) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8));
        StringBuilder request = new StringBuilder();
        int length = 0;
        for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
            request.append(line).append('\n');
            length = line.startsWith("Content-Length: ") ? Integer.parseInt(line.substring(16)) : length;
        }
        while (length-- > 0) {
            request.append((char) in.read());
        }
        requests.add(request.toString());
        String response = "HTTP/1.1 " + responses.apply(request.toString())
                + "\r\nConnection: close\r\nContent-Length: " + responseBody.length() + "\r\n\r\n" + responseBody;
        client.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
    }

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    private static Result post(String url, String proxy, Map<String, String> environment) {
        try (Receiver webhook = new Webhook(
                url,
                new Notifications(null, url, NotificationForm.EVENT, null, proxy, LONG),
                () -> "group",
                environment)) {
            return webhook.send(EVENT).join();
        }
    }

    private Result post() {
        return post("http://" + address + "/s3cret", null, Map.of());
    }

    private Notifications program(String script, Duration timeout) throws IOException {
        Path file =
                Files.writeString(directory.resolve("on-event"), "#!/bin/sh\ncd " + directory + "\n" + script + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
        return new Notifications(file, null, NotificationForm.EVENT, null, null, timeout);
    }

    @Test
    void when_nothing_is_configured_then_there_is_no_receiver() {
        assertThat(Receivers.of(Defaults.NOTIFICATIONS, () -> "group")).isEmpty();
    }

    /** uvicorn drops the body of a request that offers HTTP/2. */
    @Test
    void when_an_event_is_posted_then_the_request_offers_no_upgrade() {
        assertThat(post()).isEqualTo(Result.ACCEPTED);
        assertThat(requests)
                .singleElement()
                .asString()
                .startsWith("POST /s3cret HTTP/1.1\n")
                .endsWith(EVENT.toString())
                .doesNotContain("Upgrade");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            400 | ''                            | REJECTED    | 0
            302 | ''                            | FAILED      | 0
            403 | ''                            | FAILED      | 0
            500 | ''                            | FAILED      | 0
            429 | soon                          | UNAVAILABLE | 0
            429 | 7                             | UNAVAILABLE | 7
            429 | 99999999999999999999          | UNAVAILABLE | 300
            503 | Mon, 21 Dec 2026 10:00:42 GMT | UNAVAILABLE | 42
            429 | Mon, 21 Dec 2026 09:00:00 GMT | UNAVAILABLE | 0
            """)
    void when_a_response_is_an_error_then_its_status_and_retry_after_decide_on_the_retry(
            int status, String retryAfter, Outcome outcome, int seconds) {
        responses = request ->
                status + " No\r\nLocation: /\r\nDate: Mon, 21 Dec 2026 10:00:00 GMT\r\nRetry-After: " + retryAfter;
        responseBody = "Cannot POST /s3cret";

        Result result = post();

        assertThat(result.outcome()).isEqualTo(outcome);
        assertThat(result.retryAfter()).hasSeconds(seconds);
        assertThat(result.error())
                .startsWith("127.0.0.1 responded with status " + status)
                .doesNotContain("s3cret");
    }

    @Test
    void when_a_test_fails_then_the_error_has_the_cause_and_the_next_step_but_not_the_url() throws IOException {
        Notifications settings =
                new Notifications(null, "http://" + address + "/s3cret", NotificationForm.SLACK, null, "none", LONG);
        responses = request -> "404 Not Found";
        responseBody = "no_service";
        assertThat(Receivers.test(settings))
                .containsEntry("url", "127.0.0.1 responded with status 404 (no_service); check notifications.url");

        Result refused = post("http://127.0.0.1:1/s3cret", null, Map.of());
        assertThat(refused.outcome()).isEqualTo(Outcome.UNAVAILABLE);
        assertThat(refused.error())
                .contains("Connection refused", "notifications.proxy")
                .doesNotContain("s3cret");
    }

    @Test
    void when_a_proxy_demands_credentials_then_they_are_sent_for_http_and_for_a_tunnel() {
        responses = request -> !request.contains(CREDENTIALS)
                ? "407 Who\r\nProxy-Authenticate: Basic realm=\"x\""
                : request.startsWith("CONNECT") ? "502 Bad Gateway" : "204 No Content";
        String proxy = "http://ann:p%40ss@" + address;

        assertThat(post("http://chat.invalid/a", null, Map.of("http_proxy", proxy)))
                .isEqualTo(Result.ACCEPTED);
        assertThat(requests).last().asString().startsWith("POST http://chat.invalid/a HTTP/1.1");

        assertThat(post("https://chat.invalid/a", proxy, Map.of("no_proxy", "*"))
                        .error())
                .contains("through the proxy " + address, "502")
                .doesNotContain("ann:");
        assertThat(requests)
                .last()
                .asString()
                .startsWith("CONNECT chat.invalid:443")
                .contains(CREDENTIALS);

        assertThat(post("http://chat.invalid/a", "http://ann:wrong@" + address, Map.of())
                        .error())
                .endsWith("status 407; check the user and password of the proxy");
    }

    @Test
    void when_the_proxy_is_none_then_a_socks_proxy_of_the_jvm_is_not_used() throws Exception {
        assertThat(DeadSocksProxy.during(() -> post("http://" + address, "none", Map.of())))
                .isEqualTo(Result.ACCEPTED);
    }

    @Test
    void when_the_proxy_variable_is_invalid_then_sending_fails_unless_the_setting_is_none() {
        Map<String, String> environment = Map.of("HTTP_PROXY", "socks5://ann:s3cret@proxy");
        assertThat(post("http://" + address, null, environment).error())
                .contains("http_proxy")
                .doesNotContain("s3cret");
        assertThat(post("http://" + address, "none", environment)).isEqualTo(Result.ACCEPTED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            https://chat.example.com | ''                   | secure
            http://chat.example.com  | ample.com,10.0.0.0/8 | plain
            https://chat.example.com | a, .Example.com      | none
            https://example.com      | example.com:443      | none
            https://example.com      | example.com:8443     | secure
            http://10.1.2.3          | ::1,10.0.0.0/8       | none
            http://11.1.2.3          | 10.0.0.0/8           | plain
            http://[::1]             | ::1                  | none
            http://chat              | *                    | none
            """)
    void when_variables_name_proxies_then_the_scheme_and_no_proxy_choose(String url, String exempt, String expected) {
        Map<String, String> environment = Map.of("http_proxy", "plain", "HTTPS_PROXY", "secure", "no_proxy", exempt);
        assertThat(ProxyVariables.proxyFor(HttpUrl.get(url), environment)).isEqualTo(expected);
    }

    @Test
    void when_a_program_runs_then_it_gets_the_event_but_not_the_environment_of_the_node() throws IOException {
        try (Receiver program = Receivers.of(
                        program("cat > in; env > variables; echo no route; exit 3", LONG), () -> "group")
                .get(0)) {
            assertThat(program.send(EVENT).join()).isEqualTo(new Result(Outcome.FAILED, "exit code 3: no route"));
        }
        assertThat(directory.resolve("in")).hasContent(EVENT.toString());
        assertThat(Files.readAllLines(directory.resolve("variables")))
                .filteredOn(line -> !line.matches("(PATH|PWD|OLDPWD|SHLVL|_)=.*"))
                .containsExactly("HELIOGRAPH_EVENT_CLUSTER=$(touch never) a");
    }

    @Test
    void when_a_program_or_a_url_hangs_then_the_error_names_the_timeout() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Duration timeout = Duration.ofSeconds(1);
            Path command = program("sleep 60", timeout).command();
            String url = "http://127.0.0.1:" + silent.getLocalPort();

            assertThat(Receivers.test(new Notifications(command, url, NotificationForm.EVENT, null, "none", timeout))
                            .values())
                    .hasSize(2)
                    .allMatch(error -> error.endsWith(" 1 s (notifications.timeout)"));
        }
    }

    @Test
    void when_the_receiver_is_closed_while_programs_start_then_each_is_killed() throws IOException {
        List<CompletableFuture<Result>> attempts;
        try (Receiver program =
                Receivers.of(program("exec sleep 60", LONG), () -> "group").get(0)) {
            attempts = Stream.generate(() -> program.send(EVENT)).limit(20).toList();
        }

        assertThat(attempts)
                .allSatisfy(attempt -> assertThat(
                                attempt.get(Patience.seconds(10).toMillis(), TimeUnit.MILLISECONDS)
                                        .error())
                        .startsWith("killed"));
    }

    @Test
    void when_an_attempt_is_cancelled_then_the_children_of_the_program_are_killed() throws IOException {
        try (Receiver program = Receivers.of(
                        program("sleep 60 & echo $! > pid.new; mv pid.new pid; wait", LONG), () -> "group")
                .get(0)) {
            CompletableFuture<Result> attempt = program.send(EVENT);
            await().atMost(Patience.seconds(10)).until(() -> Files.exists(directory.resolve("pid")));
            long child =
                    Long.parseLong(Files.readString(directory.resolve("pid")).strip());

            attempt.cancel(true);

            // a zombie has no command
            await().atMost(Patience.seconds(10))
                    .until(() -> ProcessHandle.of(child)
                            .flatMap(each -> each.info().command())
                            .isEmpty());
        }
    }
}
