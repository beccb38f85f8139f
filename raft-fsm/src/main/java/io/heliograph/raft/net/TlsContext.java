package io.heliograph.raft.net;

import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsFilesException.Part;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS contexts from PEM files, for HTTP and for stores. Connections between nodes use {@link PeerTls}.
 *
 * @param context creates sockets
 * @param trust verifies the server's certificate
 */
public record TlsContext(SSLContext context, X509TrustManager trust) {

    private static final char[] NO_PASSWORD = {};

    /** Creates a context; may fail in the ways that {@link #create} reports. */
    private interface Source<T> {
        T create() throws GeneralSecurityException, IOException;
    }

    /**
     * Creates the context of a client that trusts the CAs of a file.
     *
     * @param ca CA certificates
     * @param own certificate and key of the client, empty to use none
     * @param now certificates must be valid at this time
     * @throws TlsFilesException if a file is missing or not usable, or certificate and key do not match
     */
    public static TlsContext client(Path ca, Optional<TlsFiles> own, Instant now) throws TlsFilesException {
        List<X509Certificate> caCertificates = TlsMaterial.caCertificates(ca, now);
        return create(Part.CA, ca, () -> trusting(TlsMaterial.trustManager(caCertificates), own, now));
    }

    /** As {@link #client}, with the CAs of all files in a directory. Skips files without a valid certificate. */
    public static TlsContext clientWithCaDirectory(Path directory, Optional<TlsFiles> own, Instant now)
            throws TlsFilesException {
        return create(Part.CA, directory, () -> {
            List<X509Certificate> caCertificates = new ArrayList<>();
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, Files::isRegularFile)) {
                for (Path file : files) {
                    try {
                        caCertificates.addAll(TlsMaterial.caCertificates(file, now));
                    } catch (TlsFilesException e) {
                        // a key, or an expired CA
                    }
                }
            }
            if (caCertificates.isEmpty()) {
                throw new IOException("none of its files has a valid certificate");
            }
            return trusting(TlsMaterial.trustManager(caCertificates), own, now);
        });
    }

    /** As {@link #clientWithDefaultCas}, but accepts any certificate of a server. */
    public static TlsContext clientWithoutVerification(Optional<TlsFiles> own, Instant now) throws TlsFilesException {
        X509TrustManager any = new X509TrustManager() {
            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType) {}

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType) {
                throw new UnsupportedOperationException();
            }

            @Override
            public X509Certificate[] getAcceptedIssuers() {
                return new X509Certificate[0];
            }
        };
        return create(
                Part.CERTIFICATE, own.map(TlsFiles::certificate).orElse(Path.of("")), () -> trusting(any, own, now));
    }

    /**
     * Creates the context of a client that trusts the CAs of the Java runtime.
     *
     * @param own certificate and key of the client, empty to use none; its CA file is not read
     * @param now the certificate must be valid at this time
     * @throws TlsFilesException if a file is missing or not usable, or certificate and key do not match
     */
    public static TlsContext clientWithDefaultCas(Optional<TlsFiles> own, Instant now) throws TlsFilesException {
        Path blamed = own.map(TlsFiles::certificate).orElse(Path.of("cacerts"));
        return create(Part.CERTIFICATE, blamed, () -> trusting(TlsMaterial.defaultTrustManager(), own, now));
    }

    private static TlsContext trusting(X509TrustManager trust, Optional<TlsFiles> own, Instant now)
            throws GeneralSecurityException, IOException {
        return new TlsContext(context(own.isEmpty() ? null : keys(own.get(), now), trust), trust);
    }

    /**
     * Creates the context of a server.
     *
     * @param certificate certificate of the server, then intermediate certificates
     * @param key its private key, not encrypted
     * @param clientCa CA certificates for client certificates; empty to accept none
     * @param now certificates must be valid at this time
     * @throws TlsFilesException if a file is missing or not usable, or certificate and key do not match; problems with
     *     {@code clientCa} have the part {@link Part#CA}
     */
    public static SSLContext server(Path certificate, Path key, Optional<Path> clientCa, Instant now)
            throws TlsFilesException {
        return create(Part.CERTIFICATE, certificate, () -> {
            List<X509Certificate> caCertificates =
                    clientCa.isPresent() ? TlsMaterial.caCertificates(clientCa.get(), now) : List.of();
            return context(keys(certificate, key, now), TlsMaterial.trustManager(caCertificates));
        });
    }

    private static <T> T create(Part part, Path file, Source<T> source) throws TlsFilesException {
        try {
            return source.create();
        } catch (TlsFilesException e) {
            throw e;
        } catch (GeneralSecurityException | IOException e) {
            throw new TlsFilesException(Map.of(part, file + " is not usable: " + e.getMessage()));
        }
    }

    private static SSLContext context(KeyManager @Nullable [] keys, X509TrustManager trust)
            throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys, new TrustManager[] {trust}, null);
        return context;
    }

    private static KeyManager[] keys(Path certificate, Path key, Instant now)
            throws GeneralSecurityException, IOException {
        return keys(new TlsFiles(certificate, key, certificate), now);
    }

    private static KeyManager[] keys(TlsFiles files, Instant now) throws GeneralSecurityException, IOException {
        TlsMaterial material = TlsMaterial.withoutCa(files, now);
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("own", material.key, NO_PASSWORD, material.chain.toArray(new X509Certificate[0]));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, NO_PASSWORD);
        return factory.getKeyManagers();
    }
}
