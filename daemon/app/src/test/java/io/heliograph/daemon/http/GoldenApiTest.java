package io.heliograph.daemon.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Problem;
import io.heliograph.core.config.Version;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.server.RouteAccessTest;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Sends every request of {@code golden/orchestrator-api.txt}, in its order, and compares the responses. */
class GoldenApiTest {

    private static Trio trio;
    /** Requires authentication. */
    private static TestNode guarded;
    /** With {@code http.state-changing-gets: false}. */
    private static TestNode quiet;

    @BeforeAll
    static void start() throws IOException {
        trio = new Trio();
        trio.setMaster("lab1", "db1:3311");
        trio.setMaster("lab1", "db2:3311");
        trio.setMaster("lab2", "db3:3306");
        trio.dc3.log.loseLeader();
        trio.dc3.reload = () -> {
            throw new ConfigurationException(List.of(
                    new Problem("h.yaml:1", "clustr", "is not a known key"),
                    new Problem("h.yaml:2", "node.id", "is missing")));
        };
        Tokens tokens = RouteAccessTest.tokens();
        guarded = alone(Authenticator.requiring(() -> tokens, InstantSource.system()), true);
        quiet = alone(Authenticator.open(), false);
    }

    private static TestNode alone(Authenticator authenticator, boolean stateChangingGets) throws IOException {
        return new TestNode("dc1", Map.of("dc1", FreePorts.next()), authenticator, null, stateChangingGets);
    }

    @AfterAll
    static void stop() {
        trio.close();
        guarded.close();
        quiet.close();
    }

    private static List<TestNode> nodes(String name) {
        return Map.of(
                        "LEADER", List.of(trio.dc1),
                        "FOLLOWER", List.of(trio.dc2),
                        "ALONE", List.of(trio.dc3),
                        "ANY", List.of(trio.dc1, trio.dc2, trio.dc3),
                        "QUIET", List.of(quiet))
                .getOrDefault(name, List.of(guarded));
    }

    /** Basic authentication, as orchestrator's clients use it. */
    private static Map<String, String> credentials(String name) {
        String pair = switch (name) {
            case "READER" -> "reader:secret";
            case "WRITER" -> "writer:secret";
            case "ADMIN" -> "boss:secret";
            case "LIAR" -> "boss:sesame";
            default -> "";
        };
        return pair.isEmpty()
                ? Map.of()
                : Map.of(
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8)));
    }

    @TestFactory
    Stream<DynamicTest> when_a_request_of_the_golden_file_is_sent_then_the_response_is_the_same() throws IOException {
        try (InputStream in = GoldenApiTest.class.getResourceAsStream("/golden/orchestrator-api.txt")) {
            List<String> lines = new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#") && !line.isBlank())
                    .toList();
            assertThat(lines).hasSizeGreaterThan(130);
            return lines.stream().map(GoldenApiTest::test);
        }
    }

    private static DynamicTest test(String line) {
        String[] parts = line.split(" +", 4);
        String body = parts[3].replace("$LEADER", "http://127.0.0.1:" + trio.dc1.port())
                .replace("$VERSION", Version.TEXT);
        return DynamicTest.dynamicTest(parts[0] + " " + parts[1] + " " + parts[2], () -> {
            for (TestNode node : nodes(parts[0])) {
                Reply reply = node.client.call("GET", "/api/" + parts[1], "", credentials(parts[0]));
                assertThat(reply.status()).isEqualTo(Integer.parseInt(parts[2]));
                if (body.matches("[a-z-]+")) {
                    expectProblem(reply, body);
                } else {
                    assertThat(reply.body()).isEqualTo(body);
                    assertThat(reply.type()).isEqualTo("application/json; charset=UTF-8");
                }
            }
        });
    }

    /** A problem also has the three fields of orchestrator's errors. */
    private static void expectProblem(Reply reply, String kind) {
        assertThat(reply.type()).isEqualTo("application/problem+json");
        assertThat(reply.json().fieldNames())
                .toIterable()
                .containsExactly("type", "title", "status", "detail", "next", "Code", "Message", "Details");
        assertThat(reply.json().path("type").asText()).isEqualTo("urn:heliograph:problem:" + kind);
        assertThat(reply.json().path("status").asInt()).isEqualTo(reply.status());
        assertThat(reply.json().path("Code").asText()).isEqualTo("ERROR");
        assertThat(reply.json().path("Message").asText()).isNotEmpty().isEqualTo(reply.detail());
        assertThat(reply.json().path("Details").isNull()).isTrue();
    }

    /** Load balancers send HEAD, and some scripts a trailing slash. */
    @TestFactory
    Stream<DynamicTest> when_a_check_is_sent_as_head_or_with_a_trailing_slash_then_the_status_is_the_same() {
        return Stream.of("leader-check", "leader-check/503", "lb-check", "_ping", "raft-health", "health", "status")
                .map(path -> DynamicTest.dynamicTest(path, () -> {
                    for (TestNode node : nodes("ANY")) {
                        int status = node.client.get("/api/" + path).status();
                        assertThat(node.client.get("/api/" + path + "/").status())
                                .isEqualTo(status);
                        Reply head = node.client.call("HEAD", "/api/" + path, "");
                        assertThat(head.status()).isEqualTo(status);
                        assertThat(head.body()).isEmpty();
                    }
                }));
    }
}
