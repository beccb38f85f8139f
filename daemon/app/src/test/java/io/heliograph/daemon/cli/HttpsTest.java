package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsContext;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Server verification and client certificates. */
@Tag("ci")
class HttpsTest {

    private static final Path FILES = Path.of("../core/src/test/resources/tls");
    private static final String CA = FILES.resolve("ca.pem").toString();
    private static final String CERTIFICATE = FILES.resolve("node.pem").toString();
    private static final String KEY = FILES.resolve("node.key").toString();

    private static FakeServer server;
    private static FakeServer strict;

    @BeforeAll
    static void start() throws Exception {
        TlsFiles own = new TlsFiles(Path.of(CERTIFICATE), Path.of(KEY), Path.of(CA));
        SSLContext context =
                TlsContext.client(own.ca(), Optional.of(own), Instant.now()).context();
        server = FakeServer.secured(new HttpsConfigurator(context)).respond(200, "{\"snapshotIndex\":1}");
        strict = FakeServer.secured(new HttpsConfigurator(context) {
                    @Override
                    public void configure(HttpsParameters parameters) {
                        SSLParameters wanted = context.getDefaultSSLParameters();
                        wanted.setNeedClientAuth(true);
                        parameters.setSSLParameters(wanted);
                    }
                })
                .respond(200, "{\"snapshotIndex\":2}");
    }

    @AfterAll
    static void stop() {
        server.close();
        strict.close();
    }

    @Test
    void when_the_ca_is_trusted_then_the_request_succeeds() {
        Run.at(server, "snapshot", "take", "--ca", CA).expectDone("snapshot at index 1");
        Run.at(strict, "snapshot", "take", "--ca", CA, "--certificate", CERTIFICATE, "--key", KEY)
                .expectDone("snapshot at index 2");
    }

    @Test
    void when_the_server_cannot_be_verified_then_nothing_is_sent() {
        int before = server.requests.size();
        Run.at(server, "submit").expectFailure(3, server.url() + " cannot be reached: TLS failed");
        Run.atUrl(server.url().replace("127.0.0.1", "localhost"), "submit", "--ca", CA)
                .expectFailure(3, "TLS failed", "localhost");
        assertThat(server.requests).hasSize(before);
    }

    @Test
    void when_the_server_requires_a_certificate_then_the_error_says_so() {
        Run.at(strict, "cluster", "list", "--ca", CA).expectFailure(3, strict.url(), "certificate");
        assertThat(strict.requests).noneMatch(request -> request.contains("clusters"));
    }

    @Test
    void when_a_certificate_file_is_missing_or_invalid_then_the_error_names_it() {
        Run.at(server, "status", "--ca", "nosuch.pem").expectFailure(2, "there is no file nosuch.pem");
        Run.at(server, "status", "--ca", KEY).expectFailure(2, KEY + " holds no CERTIFICATE");
        Run.at(server, "status", "--ca", CA, "--certificate", CERTIFICATE)
                .expectFailure(2, "--certificate and --key belong together");
        Run.at(server, "status", "--certificate", CERTIFICATE, "--key", CERTIFICATE)
                .expectFailure(2, CERTIFICATE + " holds no PRIVATE KEY");
    }
}
