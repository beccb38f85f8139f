package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.heliograph.core.auth.Authenticator;
import io.heliograph.core.auth.Caller;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.Configuration.Http;
import io.heliograph.core.config.Configuration.HttpTls;
import io.heliograph.core.fakes.LogLines;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsContext;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The HTTP server with TLS. Its certificate is for 127.0.0.1, and signed by a test CA. */
@Isolated("captures the log of the whole JVM")
@Tag("ci")
class HttpsConnectorTest {

    private static final Duration SOON = Patience.seconds(10);
    private static final Path FILES = Path.of("../core/src/test/resources/tls");
    private static final Path CERTIFICATE = FILES.resolve("node.pem");
    private static final Path KEY = FILES.resolve("node.key");
    private static final Path CA = FILES.resolve("ca.pem");
    private static final Tokens KNOWN =
            new Tokens(Map.of(), Map.of("CN=dc1", new Caller("deploy", Role.READ, "certificate")));

    private final int port = FreePorts.next();

    private ApiServer open() throws IOException {
        ApiServer server = ApiServer.open(
                new Http(
                        "127.0.0.1:" + port,
                        Duration.ofSeconds(1),
                        null,
                        new HttpTls(CERTIFICATE, KEY, CA),
                        false,
                        Set.of(),
                        false),
                Authenticator.requiring(() -> KNOWN, InstantSource.system()));
        server.serve(new Router()
                .add("GET", "/x", request -> ApiResponse.text(200, described(request.caller())))
                .add("GET", "/open", RouteAccess.OPEN, request -> ApiResponse.text(200, "here")));
        return server;
    }

    private static String described(Caller caller) {
        return caller.name() + " " + caller.role().word() + " " + caller.method();
    }

    private static SSLContext context(boolean withCertificate) throws IOException {
        Optional<TlsFiles> own = withCertificate ? Optional.of(new TlsFiles(CERTIFICATE, KEY, CA)) : Optional.empty();
        return TlsContext.client(CA, own, Instant.now()).context();
    }

    private HttpResponse<String> get(String host, String path, SSLContext context) throws Exception {
        return HttpClient.newBuilder()
                .sslContext(context)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create("https://" + host + ":" + port + path))
                                .build(),
                        BodyHandlers.ofString());
    }

    @Test
    void when_the_client_trusts_the_ca_then_the_request_succeeds() throws Exception {
        try (ApiServer server = open()) {
            assertThat(server).isNotNull();
            assertThat(get("127.0.0.1", "/open", context(false)).body()).isEqualTo("here");
            assertThat(get("127.0.0.1", "/x", context(false)).statusCode()).isEqualTo(401);
        }
    }

    @Test
    void when_the_client_has_a_known_certificate_then_it_is_authenticated() throws Exception {
        try (ApiServer server = open()) {
            assertThat(server).isNotNull();
            assertThat(get("127.0.0.1", "/x", context(true)).body()).isEqualTo("deploy read certificate");
        }
    }

    @Test
    void when_the_client_trusts_another_ca_or_uses_another_name_then_the_handshake_fails() throws Exception {
        try (ApiServer server = open()) {
            assertThat(server).isNotNull();
            assertThatIOException()
                    .isThrownBy(() -> get("127.0.0.1", "/open", SSLContext.getDefault()))
                    .isInstanceOf(SSLHandshakeException.class);
            assertThatIOException()
                    .isThrownBy(() -> get("localhost", "/open", context(false)))
                    .isInstanceOf(SSLHandshakeException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void when_the_client_supports_one_tls_version_then_it_is_used(String version) throws Exception {
        try (ApiServer server = open();
                SSLSocket socket = (SSLSocket) context(false).getSocketFactory().createSocket("127.0.0.1", port)) {
            assertThat(server).isNotNull();
            socket.setEnabledProtocols(new String[] {version});
            socket.startHandshake();
            assertThat(socket.getSession().getProtocol()).isEqualTo(version);
        }
    }

    /** The second of two steps does not change the file's modification time. */
    @Test
    void when_a_renewal_is_half_done_then_the_old_certificate_stays_until_it_is_complete(@TempDir Path directory)
            throws Exception {
        Path certificate = Files.copy(CERTIFICATE, directory.resolve("node.pem"));
        Path key = Files.copy(KEY, directory.resolve("node.key"));
        HttpTls files = new HttpTls(certificate, key, null);
        try (LogLines lines = LogLines.of(HttpsConnector.class.getName());
                ApiServer server = ApiServer.open(
                        new Http("127.0.0.1:" + port, Duration.ofSeconds(1), null, files, false, Set.of(), false),
                        Authenticator.open())) {
            server.serve(new Router().add("GET", "/open", RouteAccess.OPEN, request -> ApiResponse.text(200, "here")));
            FileTime time = FileTime.from(Instant.parse("2030-01-01T00:00:00Z"));
            replace(key, "half", time);
            await().atMost(SOON).until(() -> !lines.messages().isEmpty());
            assertThat(get("127.0.0.1", "/open", context(false)).body()).isEqualTo("here");
            replace(key, Files.readString(KEY), time);
            await().atMost(SOON).until(() -> lines.messages().contains("HTTP certificate reloaded: " + certificate));
            assertThat(lines.messages())
                    .filteredOn(line -> line.startsWith("HTTP certificate not reloaded"))
                    .hasSize(1);
            assertThat(get("127.0.0.1", "/open", context(false)).body()).isEqualTo("here");
        }
    }

    /** In one step: the server would report each state in between. */
    private static void replace(Path file, String text, FileTime time) throws IOException {
        Path next = Files.writeString(file.resolveSibling("next"), text);
        Files.move(Files.setLastModifiedTime(next, time), file, StandardCopyOption.ATOMIC_MOVE);
    }

    @Test
    void when_the_certificate_cannot_be_used_then_the_server_does_not_start() {
        assertThatIOException()
                .isThrownBy(() -> ApiServer.open(
                                new Http(
                                        "127.0.0.1:" + port,
                                        Duration.ofSeconds(1),
                                        null,
                                        new HttpTls(KEY, KEY, null),
                                        false,
                                        Set.of(),
                                        false),
                                Authenticator.open())
                        .close())
                .withMessageStartingWith("http.tls: ");
    }
}
