package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import org.apache.zookeeper.HeliographClientLimits;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ClientX509Util;
import org.jspecify.annotations.Nullable;

/**
 * Configures TLS for one ZooKeeper client, without system properties that would affect others. The client needs
 * certificate and key in the same file: a temporary copy, which only this user can read, exists until {@link #close}.
 */
final class ClientTlsConfigurer implements AutoCloseable {

    private static final String PEM = "PEM";

    private final ZooKeeperTlsSettings files;
    private @Nullable Path identity;

    ClientTlsConfigurer(ZooKeeperTlsSettings files) {
        this.files = files;
    }

    /** Adds the TLS settings to the configuration of a client. */
    void configure(ZKClientConfig config) throws EnsembleUnavailableException {
        config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
        config.setProperty(
                ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, HeliographClientLimits.NettySocket.class.getName());
        try (ClientX509Util names = new ClientX509Util()) {
            config.setProperty(names.getSslHostnameVerificationEnabledProperty(), "true");
            config.setProperty(names.getSslTruststoreTypeProperty(), PEM);
            config.setProperty(
                    names.getSslTruststoreLocationProperty(), files.ca().toString());
            if (files.certificate() != null && files.key() != null) {
                identity = joined(files.certificate(), files.key());
                config.setProperty(names.getSslKeystoreTypeProperty(), PEM);
                config.setProperty(names.getSslKeystoreLocationProperty(), identity.toString());
            }
        }
    }

    private static Path joined(Path certificate, Path key) throws EnsembleUnavailableException {
        try {
            // the client reads keys in this format only
            StringBuilder text = new StringBuilder(
                    Pem.encode("PRIVATE KEY", Pem.privateKey(key).getEncoded()));
            for (X509Certificate each : Pem.certificates(certificate)) {
                text.append(Pem.encode("CERTIFICATE", each.getEncoded()));
            }
            // createTempFile creates the file without permissions for others
            Path joined = Files.createTempFile("heliograph-zookeeper-", ".pem");
            joined.toFile().deleteOnExit();
            return Files.writeString(joined, text);
        } catch (IOException | CertificateEncodingException e) {
            throw new EnsembleUnavailableException(
                    "cannot use certificate " + certificate + " and its key: " + e.getMessage());
        }
    }

    @Override
    public void close() {
        if (identity != null) {
            try {
                Files.deleteIfExists(identity);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot delete " + identity, e);
            }
        }
    }
}
