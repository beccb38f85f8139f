package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Event streams end when their token changes. */
class EventsAccessTest {

    private static final Duration SOON = Patience.seconds(10);
    private static final Token ALICE = new Token(Role.ADMIN, SecretHash.ofGenerated("secret"));
    private static final Token BOB = new Token(Role.READ, SecretHash.ofGenerated("secret"));

    private volatile Tokens tokens = new Tokens(Map.of("alice", ALICE, "bob", BOB), Map.of());
    private TestNode node;

    /** A change of alice's token. */
    private enum Change {
        REVOKED(Map.of("bob", BOB)),
        LOWER_ROLE(Map.of("bob", BOB, "alice", new Token(Role.READ, ALICE.hash()))),
        ANOTHER_SECRET(Map.of("bob", BOB, "alice", new Token(Role.ADMIN, SecretHash.ofGenerated("other"))));

        private final Map<String, Token> after;

        Change(Map<String, Token> after) {
            this.after = after;
        }
    }

    private final class EventClient {
        private final List<String> lines = new CopyOnWriteArrayList<>();
        private volatile boolean ended;

        EventClient(String name) throws Exception {
            HttpResponse<java.io.InputStream> response = HttpClient.newHttpClient()
                    .send(
                            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.port() + "/v1/events"))
                                    .header("Authorization", "Bearer " + name + ".secret")
                                    .build(),
                            HttpResponse.BodyHandlers.ofInputStream());
            assertThat(response.statusCode()).isEqualTo(200);
            Thread thread = new Thread(() -> {
                try (BufferedReader reader =
                        new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
                    reader.lines().forEach(lines::add);
                    ended = true;
                } catch (IOException | UncheckedIOException e) {
                    lines.add("(broken)");
                }
            });
            thread.setDaemon(true);
            thread.start();
        }

        boolean received(String text) {
            return lines.stream().anyMatch(line -> line.contains(text));
        }
    }

    @BeforeEach
    void start() throws Exception {
        node = new TestNode(
                "dc1",
                Map.of("dc1", FreePorts.next()),
                Authenticator.requiring(() -> tokens, InstantSource.system()),
                null,
                true);
        node.delivery.open();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @ParameterizedTest
    @EnumSource
    void when_a_token_changes_then_its_streams_end_normally_and_others_continue(Change change) throws Exception {
        EventClient alice = new EventClient("alice");
        EventClient bob = new EventClient("bob");
        await().atMost(SOON).until(() -> alice.received("event: hello") && bob.received("event: hello"));
        tokens = new Tokens(change.after, Map.of());
        await().atMost(SOON).until(() -> alice.ended);
        node.state.setMaster("orders", "db7:3306");
        await().atMost(SOON).until(() -> bob.received("db7:3306"));
        assertThat(alice.received("db7:3306")).isFalse();
        assertThat(bob.ended).isFalse();
    }

    @Test
    void when_other_tokens_change_then_a_stream_continues() throws Exception {
        EventClient alice = new EventClient("alice");
        await().atMost(SOON).until(() -> alice.received("event: hello"));
        tokens = new Tokens(Map.of("alice", ALICE, "carol", BOB), Map.of());
        for (int i = 1; i <= 3; i++) {
            String master = "db" + i + ":3306";
            node.state.setMaster("orders", master);
            await().atMost(SOON).until(() -> alice.received(master));
        }
        assertThat(alice.ended).isFalse();
    }
}
