package io.heliograph.daemon.config;

import io.heliograph.kv.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/** A private CA for one group. Java's {@code keytool} creates the keys and signs the certificates. */
final class CertificateAuthority {

    /** The file's mode protects the key: a password beside it would add nothing, but the format requires one. */
    private static final String PASSWORD = "heliograph";

    private static final int CA_DAYS = 3650;
    private static final int NODE_DAYS = 825;
    private static final Pattern IPV4 = Pattern.compile("[0-9.]+");

    private final Path file;

    private CertificateAuthority(Path file) {
        this.file = file;
    }

    /** Opens the CA in this PKCS #12 file, and creates it if there is no such file. */
    static CertificateAuthority open(Path file) throws IOException {
        CertificateAuthority ca = new CertificateAuthority(file);
        if (!Files.exists(file)) {
            ca.inTemporaryDirectory(created -> {
                generate(created, "ca", CA_DAYS, "CN=Heliograph CA", "bc:critical=ca:true", "ku:critical=keyCertSign");
                Files.setPosixFilePermissions(created, PosixFilePermissions.fromString("rw-------"));
                Files.move(created, file, StandardCopyOption.ATOMIC_MOVE);
            });
        }
        return ca;
    }

    /**
     * Creates {@code node.key}, {@code ca.pem} and, last, {@code node.pem}.
     *
     * @param host host name or IP address of the node
     */
    void issue(String id, String host, Path directory) throws IOException {
        inTemporaryDirectory(copy -> {
            Files.copy(file, copy);
            generate(
                    copy,
                    "node",
                    NODE_DAYS,
                    "CN=" + id,
                    "bc:critical=ca:false",
                    "ku:critical=digitalSignature",
                    "eku=serverAuth,clientAuth",
                    "san="
                            + (isAddress(host)
                                    ? "ip:" + InetAddress.getByName(host).getHostAddress()
                                    : "dns:" + host));
            KeyStore store = read(copy);
            Key key = Objects.requireNonNull(store.getKey("node", PASSWORD.toCharArray()));
            SecretFileWriter.write(directory.resolve("node.key"), Pem.encode("PRIVATE KEY", key.getEncoded()));
            Files.writeString(directory.resolve("ca.pem"), certificate());
            Files.writeString(directory.resolve("node.pem"), pem(store.getCertificate("node")));
        });
    }

    static boolean isAddress(String host) {
        return IPV4.matcher(host).matches() || host.indexOf(':') >= 0;
    }

    private interface KeyStoreAction {
        void run(Path file) throws IOException, GeneralSecurityException;
    }

    /** Uses a file in a new directory beside the CA. If the process is killed, no key of the CA remains in a node's directory. */
    private void inTemporaryDirectory(KeyStoreAction action) throws IOException {
        Path directory = Files.createTempDirectory(file.toAbsolutePath().getParent(), ".keytool");
        Path store = directory.resolve("store.p12");
        try {
            action.run(store);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot read the new certificate: " + e.getMessage(), e);
        } finally {
            Files.deleteIfExists(store);
            Files.delete(directory);
        }
    }

    /** The certificate of the CA as PEM text. */
    String certificate() throws IOException {
        try {
            return pem(read(file).getCertificate("ca"));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    private static KeyStore read(Path file) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            store.load(in, PASSWORD.toCharArray());
        }
        return store;
    }

    private static String pem(Certificate certificate) throws CertificateEncodingException {
        return Pem.encode("CERTIFICATE", certificate.getEncoded());
    }

    /** Adds a key with a certificate to the file, signed by the entry {@code ca}, or by itself if it is that entry. */
    private static void generate(Path store, String alias, int days, String subject, String... extensions)
            throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        // it runs for a second: an optimizing compiler would only double its CPU time
        command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1"));
        // clocks differ; see MemberListUpdate.CLOCK_TOLERANCE
        command.addAll(List.of("-startdate", "-5M", "-validity", Integer.toString(days)));
        command.addAll(List.of("-alias", alias, "-dname", subject));
        command.addAll(List.of("-keystore", store.toString(), "-storetype", "PKCS12", "-storepass", PASSWORD));
        if (!alias.equals("ca")) {
            command.addAll(List.of("-signer", "ca"));
        }
        for (String extension : extensions) {
            command.addAll(List.of("-ext", extension));
        }
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        try {
            if (process.waitFor() != 0) {
                throw new IOException("keytool cannot create a certificate for " + subject + ": "
                        + output.lines().findFirst().orElse("no output"));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
