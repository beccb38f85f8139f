package io.heliograph.it.daemon;

import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Tokens and certificates of a group with authentication, created by the command line and {@code certificates.sh}. */
public final class TestCredentials implements AutoCloseable {
    private static final int PASSWORD_ROUNDS = 1_000;

    private final TestDirectory directory = TestDirectory.create("access");
    private final Certificates certificates = new Certificates();
    private final String bearer;

    /** Creates a token with the role admin for the requests of the test. */
    public TestCredentials() {
        this.bearer = create("test", "admin").strip();
    }

    /** Creates a token and returns it as printed. */
    public String create(String name, String role, String... more) {
        String[] command = {"token", "create", name, "--role", role, "--tokens-file", file().toString()};
        return cli(Stream.concat(Arrays.stream(command), Arrays.stream(more)).toList());
    }

    /**
     * Creates a token with a password. Its hash has few rounds: on a busy machine, checking a usual one takes longer
     * than clients wait.
     */
    public void createWithPassword(String name, String role, String password) {
        create(name, role);
        byte[] salt = "salt of the tests".getBytes(StandardCharsets.US_ASCII);
        try {
            byte[] key = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(password.toCharArray(), salt, PASSWORD_ROUNDS, 256))
                    .getEncoded();
            Base64.Encoder encoder = Base64.getUrlEncoder().withoutPadding();
            String hash = String.join(
                    "$",
                    "pbkdf2-sha256",
                    Integer.toString(PASSWORD_ROUNDS),
                    encoder.encodeToString(salt),
                    encoder.encodeToString(key));
            Files.writeString(
                    file(),
                    Files.readString(file())
                            .replaceFirst(
                                    "(\"" + name + "\": .*hash: \")[^\"]*", "$1" + Matcher.quoteReplacement(hash)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Removes a token from the file. */
    public void revoke(String name) {
        cli(List.of("token", "revoke", name, "--tokens-file", file().toString()));
    }

    private static String cli(List<String> arguments) {
        CliResult result = Distribution.cli(arguments);
        if (result.exitCode() != 0) {
            throw new IllegalStateException(arguments + " failed: " + result.stderr());
        }
        return result.stdout();
    }

    Path file() {
        return directory.path().resolve("tokens.yaml");
    }

    /** The CA, which also issues the certificates of the nodes. */
    public Certificates certificates() {
        return certificates;
    }

    /** File with the CA certificate. */
    public Path ca() {
        return certificates.issue("client", "127.0.0.1").resolve("ca.pem");
    }

    /** The token that the test sends. */
    public String bearer() {
        return bearer;
    }

    /** Section {@code http} of the configuration of a node. */
    Map<String, Object> http(String id, String listen, boolean withoutTls) {
        Map<String, Object> auth = Map.of("tokens-file", file().toString());
        if (withoutTls) {
            return Map.of("listen", listen, "auth", auth);
        }
        Path issued = certificates.issue(id, "127.0.0.1");
        return Map.of(
                "listen", listen,
                "auth", auth,
                "tls",
                        Map.of(
                                "certificate", issued.resolve("node.pem").toString(),
                                "key", issued.resolve("node.key").toString()));
    }

    /** Trusts only certificates of this CA. */
    public SSLContext trust() {
        return trust(ca());
    }

    /** Trusts only certificates of the CAs in this file. */
    public static SSLContext trust(Path ca) {
        try (InputStream in = Files.newInputStream(ca)) {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("ca" + store.size(), each);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, factory.getTrustManagers(), null);
            return context;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        certificates.close();
        directory.close();
    }
}
