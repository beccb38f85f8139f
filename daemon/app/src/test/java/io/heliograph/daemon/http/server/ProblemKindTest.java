package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Defaults;
import io.heliograph.core.config.Problem;
import io.heliograph.daemon.http.Client;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.failover.db.client.FakeDatabase;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Triggers each kind of problem on a real server. A new kind does not compile until it is triggered here. */
class ProblemKindTest {

    private static final String MASTER = "{\"master\":\"db1:3306\"}";
    private static final int STREAMS = 201;

    /**
     * A response.
     *
     * @param header value of the header that belongs to the kind; empty for kinds without one
     */
    private record Response(int status, String type, String body, String header) {

        private static Response of(Client.Reply reply) {
            return of(reply, "");
        }

        private static Response of(Client.Reply reply, String header) {
            String value =
                    header.isEmpty() ? "" : reply.headers().firstValue(header).orElse("");
            return new Response(reply.status(), reply.type(), reply.body(), value);
        }
    }

    private TestNode node;

    @ParameterizedTest
    @EnumSource
    void when_a_problem_occurs_then_the_response_has_its_kind_and_the_next_step(ProblemKind kind) throws Exception {
        Response response;
        node = TestNode.alone();
        try {
            response = trigger(kind);
        } finally {
            node.close();
        }
        assertThat(response.status()).as(response.body()).isEqualTo(statusOf(kind));
        assertThat(response.type()).isEqualTo("application/problem+json");
        JsonNode body = new ObjectMapper().readTree(response.body());
        assertThat(body.path("type").asText())
                .isEqualTo("urn:heliograph:problem:"
                        + kind.name().toLowerCase(java.util.Locale.ROOT).replace('_', '-'));
        assertThat(body.path("status").asInt()).isEqualTo(response.status());
        assertThat(body.path("title").asText()).isNotBlank();
        assertThat(body.path("detail").asText()).isNotBlank().doesNotContain("\n", "Exception");
        assertThat(body.path("next").asText()).endsWith(".").doesNotContain("\n");
        assertThat(response.header())
                .matches(
                        switch (kind) {
                            case METHOD_NOT_ALLOWED ->
                                "DELETE, GET, OPTIONS, PUT|DELETE, GET, HEAD, OPTIONS, PATCH, PUT";
                            case TOO_MANY_FAILURES -> "[1-9][0-9]*";
                            case NOT_AUTHENTICATED -> "Bearer realm=\"heliograph\"";
                            default -> "";
                        });
        assertThat(body.path("outcome").asText())
                .isEqualTo(
                        switch (kind) {
                            case CONFLICT, NOT_AVAILABLE, UNKNOWN_TOKEN -> "refused";
                            case PARTLY_APPLIED -> "partial";
                            case OUTCOME_UNKNOWN -> "unknown";
                            default -> "";
                        });
    }

    private static int statusOf(ProblemKind kind) {
        return switch (kind) {
            case BAD_REQUEST, BAD_CONFIGURATION -> 400;
            case NOT_AUTHENTICATED -> 401;
            case NOT_ALLOWED, SWITCHED_OFF, KEY_NOT_ALLOWED, OTHER_SITE -> 403;
            case NOT_FOUND, UNKNOWN_CLUSTER, UNKNOWN_KEY, UNKNOWN_STORE, UNKNOWN_MEMBER, UNKNOWN_TOKEN -> 404;
            case METHOD_NOT_ALLOWED -> 405;
            case REQUEST_TIMEOUT -> 408;
            case CONFLICT, PARTLY_APPLIED, AMBIGUOUS_ADDRESS, NOT_PUBLISHED -> 409;
            case TOO_LARGE -> 413;
            case NOT_JSON -> 415;
            case NOT_HTTP -> 414;
            case TOO_MANY_FAILURES -> 429;
            case FAULT, RELOAD_FAILED, SNAPSHOT_FAILED -> 500;
            case NOT_AVAILABLE, CATCHING_UP, STARTING, STOPPING, BUSY, STORE_NOT_AVAILABLE -> 503;
            case OUTCOME_UNKNOWN -> 504;
            case FULL -> 507;
        };
    }

    private Response trigger(ProblemKind kind) throws Exception {
        return switch (kind) {
            case BAD_REQUEST -> put("{}");
            case NOT_FOUND -> get("/v2/clusters");
            case UNKNOWN_CLUSTER -> get("/v1/clusters/nosuch");
            case UNKNOWN_KEY -> get("/v1/kv/nosuch");
            case UNKNOWN_STORE -> post("/v1/stores/nosuch/adopt", "");
            case UNKNOWN_MEMBER -> post("/v1/leader", "{\"to\":\"nosuch\"}");
            case UNKNOWN_TOKEN -> Response.of(node.client.call("DELETE", "/v1/tokens/nosuch", ""));
            case METHOD_NOT_ALLOWED -> Response.of(node.client.call("POST", "/v1/clusters/orders", ""), "Allow");
            case NOT_JSON ->
                Response.of(
                        node.client.call("PUT", "/v1/clusters/orders", MASTER, Map.of("Content-Type", "text/plain")));
            case TOO_LARGE -> put("x".repeat(2_000_000));
            case OTHER_SITE ->
                Response.of(
                        node.client.call("PUT", "/v1/clusters/orders", MASTER, Map.of("Sec-Fetch-Site", "cross-site")));
            case NOT_HTTP -> raw(node.port(), "GET /" + "x".repeat(20_000) + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
            case CONFLICT -> conflict();
            case PARTLY_APPLIED -> partlyApplied();
            case AMBIGUOUS_ADDRESS -> {
                node.state.setMaster("a", "db1:1");
                node.state.setMaster("b", "db1:1");
                yield Response.of(node.client.call("PUT", "/v1/clusters/db1:1/master", "{\"master\":\"db2:1\"}"));
            }
            case KEY_NOT_ALLOWED -> Response.of(node.client.call("PUT", "/v1/kv/vault/password", "{\"value\":\"1\"}"));
            case NOT_AUTHENTICATED, NOT_ALLOWED, TOO_MANY_FAILURES, SWITCHED_OFF -> atNodeWithAuthentication(kind);
            case STARTING, FAULT, REQUEST_TIMEOUT, NOT_PUBLISHED -> atServerWithOneRoute(kind);
            case STOPPING -> stopping();
            case BUSY -> busy();
            case FULL -> full();
            default -> atBrokenNode(kind);
        };
    }

    private Response get(String path) {
        return Response.of(node.client.get(path));
    }

    private Response post(String path, String body) {
        return Response.of(node.client.call("POST", path, body));
    }

    private Response put(String body) {
        return Response.of(node.client.call("PUT", "/v1/clusters/orders", body));
    }

    private Response full() {
        assertThat(put(MASTER).status()).isEqualTo(200);
        String large = "x".repeat(400_000);
        for (long there = 0; there < Runtime.getRuntime().maxMemory() / 20; there += large.length()) {
            node.state.put("large/" + there, large);
        }
        Response rejected = Response.of(node.client.call("PUT", "/v1/kv/k", "{\"value\":\"1\"}"));
        assertThat(put(MASTER).status()).as("the master of a known cluster").isEqualTo(200);
        assertThat(node.client.call("PUT", "/v1/clusters/new", MASTER).status()).isEqualTo(507);
        return rejected;
    }

    /** Registers a cluster whose replica is not ready for the requested automatic failover. */
    private static Response partlyApplied() throws IOException {
        try (FakeDatabase master = new FakeDatabase(1, true);
                FakeDatabase replica = new FakeDatabase(2, true);
                TestNode monitor = TestNode.monitoring()) {
            replica.follow(master);
            master.write();
            replica.variables.put("log_bin", "OFF");
            String declaration = "{\"servers\":[\"%s\",\"%s\"],\"autoFailover\":true}"
                    .formatted(master.address(), replica.address());
            return Response.of(monitor.client.call("PUT", "/v1/clusters/orders/declaration", declaration));
        }
    }

    private Response conflict() {
        assertThat(put(MASTER).status()).isEqualTo(200);
        return Response.of(node.client.call(
                "PUT", "/v1/clusters/orders/master", "{\"master\":\"db2:3306\",\"expected\":\"db3:3306\"}"));
    }

    /** Breaks the node's log, store or configuration file. */
    private Response atBrokenNode(ProblemKind kind) {
        switch (kind) {
            case NOT_AVAILABLE -> node.log.loseLeader();
            case OUTCOME_UNKNOWN -> {
                node.state.beginGroup();
                node.log.respondWith(new CommitOutcome.Unknown("no answer in time"));
            }
            case SNAPSHOT_FAILED -> node.log.failWith(new IllegalStateException("disk full"));
            case CATCHING_UP -> node.caughtUp = false;
            case STORE_NOT_AVAILABLE -> node.store.close();
            case RELOAD_FAILED ->
                node.reload = () -> {
                    throw new IOException("cannot read heliograph.yaml");
                };
            case BAD_CONFIGURATION ->
                node.reload = () -> {
                    throw new ConfigurationException(List.of(new Problem("h.yaml:1", "clustr", "is not a known key")));
                };
            default -> throw new AssertionError(kind);
        }
        return switch (kind) {
            case SNAPSHOT_FAILED -> post("/v1/snapshots", "");
            case CATCHING_UP -> get("/v1/clusters");
            case STORE_NOT_AVAILABLE -> get("/v1/kv?store=internal");
            case RELOAD_FAILED, BAD_CONFIGURATION -> post("/v1/reload", "");
            default -> put(MASTER);
        };
    }

    private static Response atNodeWithAuthentication(ProblemKind kind) throws Exception {
        try (TestNode node = new TestNode(
                "dc1",
                Map.of("dc1", FreePorts.next()),
                Authenticator.requiring(RouteAccessTest::tokens, InstantSource.system()),
                null,
                false)) {
            Map<String, String> wrong = Map.of("Authorization", "Bearer reader.wrong");
            Map<String, String> reader = Map.of("Authorization", "Bearer reader.secret");
            if (kind == ProblemKind.TOO_MANY_FAILURES) {
                for (int i = 0; i < 10; i++) {
                    assertThat(node.client.call("GET", "/v1/node", "", wrong).status())
                            .isEqualTo(401);
                }
                return Response.of(node.client.call("GET", "/v1/node", "", wrong), "Retry-After");
            }
            return switch (kind) {
                case NOT_AUTHENTICATED -> Response.of(node.client.get("/v1/node"), "WWW-Authenticate");
                case NOT_ALLOWED -> Response.of(node.client.call("POST", "/v1/submit", "", reader));
                default -> Response.of(node.client.call("GET", "/api/submit-masters-to-kv-stores", "", reader));
            };
        }
    }

    private static Response atServerWithOneRoute(ProblemKind kind) throws Exception {
        int port = FreePorts.next();
        Configuration.Http settings = Defaults.http("127.0.0.1:" + port, TestNode.REQUEST_TIMEOUT);
        try (ApiServer server = ApiServer.open(
                settings,
                Authenticator.open(),
                new ApiServer.Timeouts(Duration.ofSeconds(5), Duration.ofMillis(300), Duration.ofSeconds(5)))) {
            if (kind != ProblemKind.STARTING) {
                server.serve(new Router().add("PUT", "/x", request -> {
                    if (kind == ProblemKind.NOT_PUBLISHED) {
                        throw new HttpProblem(kind, "db2:3306 is read-only");
                    }
                    throw new IllegalStateException("secret");
                }));
            }
            return raw(
                    port,
                    "PUT /x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{"
                            + (kind == ProblemKind.REQUEST_TIMEOUT ? "" : "}"));
        }
    }

    /** Sends a write on a connection that was opened before the node began to stop. */
    private Response stopping() throws IOException {
        try (Socket socket = new Socket("127.0.0.1", node.port())) {
            // Connections are accepted in order, so this response proves that the first one is open. A request on the
            // first one would not do: Jetty closes a connection whose response completes after the shutdown has begun.
            raw(node.port(), "GET /v1/clusters HTTP/1.1\r\nHost: localhost\r\n\r\n");
            node.drain();
            Response response = raw(
                    socket,
                    "PUT /v1/clusters/late HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: "
                            + MASTER.length() + "\r\n\r\n" + MASTER);
            assertThat(socket.getInputStream().read())
                    .as("end of the connection")
                    .isEqualTo(-1);
            assertThat(node.state.machine().state().clusters().get("late")).isEmpty();
            return response;
        }
    }

    /** Opens one event stream more than allowed. */
    private Response busy() throws Exception {
        List<Socket> streams = new ArrayList<>();
        try {
            for (int i = 1; i < STREAMS; i++) {
                Socket socket = new Socket("127.0.0.1", node.port());
                streams.add(socket);
                socket.setSoTimeout((int) Patience.seconds(20).toMillis());
                socket.getOutputStream().write(bytes("GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n"));
                assertThat(socket.getInputStream().readNBytes(12)).isEqualTo(bytes("HTTP/1.1 200"));
            }
            return get("/v1/events");
        } finally {
            for (Socket socket : streams) {
                socket.close();
            }
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Sends raw bytes and reads one response. */
    private static Response raw(int port, String request) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return raw(socket, request);
        }
    }

    private static Response raw(Socket socket, String request) throws IOException {
        socket.setSoTimeout((int) Patience.seconds(20).toMillis());
        socket.getOutputStream().write(bytes(request));
        InputStream in = socket.getInputStream();
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            assertThat(next).as("the byte after '%s'", head).isNotNegative();
            head.append((char) next);
        }
        int length = Integer.parseInt(field(head, "Content-Length"));
        String body = new String(in.readNBytes(length), StandardCharsets.UTF_8);
        return new Response(Integer.parseInt(head.substring(9, 12)), field(head, "Content-Type"), body, "");
    }

    private static String field(CharSequence head, String name) {
        return head.toString()
                .lines()
                .filter(line -> line.regionMatches(true, 0, name + ":", 0, name.length() + 1))
                .map(line -> line.substring(name.length() + 1).strip())
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + name + " in " + head));
    }
}
