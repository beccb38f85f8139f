package io.heliograph.raft.net;

import com.google.common.base.Throwables;
import io.heliograph.kv.Pem;
import io.heliograph.net.HostPort;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsFilesException.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Certificate, private key and trusted CAs of a node, read from PEM files and checked against each other. */
public final class TlsMaterial {

    private interface PemLoader<T> {
        T read() throws IOException;
    }

    final List<X509Certificate> chain;
    final PrivateKey key;
    final List<X509Certificate> caCertificates;

    private TlsMaterial(List<X509Certificate> chain, PrivateKey key, List<X509Certificate> caCertificates) {
        this.chain = chain;
        this.key = key;
        this.caCertificates = caCertificates;
    }

    /**
     * Reads and checks all files.
     *
     * @param now certificates must be valid at this time
     * @throws TlsFilesException if a file is missing or not usable, or the files do not match
     */
    public static TlsMaterial read(TlsFiles files, Instant now) throws TlsFilesException {
        return read(files, now, true);
    }

    /** Reads certificate and key only: their CA may be known only to the peers that verify them. */
    static TlsMaterial withoutCa(TlsFiles files, Instant now) throws TlsFilesException {
        return read(files, now, false);
    }

    /** Reads the CA certificates of a file that are valid now; at least one. */
    static List<X509Certificate> caCertificates(Path file, Instant now) throws TlsFilesException {
        Map<Part, String> problems = new EnumMap<>(Part.class);
        List<X509Certificate> valid = attempt(problems, Part.CA, () -> validCaCertificates(file, now));
        if (valid == null) {
            throw new TlsFilesException(problems);
        }
        return valid;
    }

    private static TlsMaterial read(TlsFiles files, Instant now, boolean withCa) throws TlsFilesException {
        Map<Part, String> problems = new EnumMap<>(Part.class);
        List<X509Certificate> chain = attempt(problems, Part.CERTIFICATE, () -> validChain(files.certificate(), now));
        PrivateKey key = attempt(problems, Part.KEY, () -> Pem.privateKey(files.key()));
        List<X509Certificate> caCertificates =
                withCa ? attempt(problems, Part.CA, () -> validCaCertificates(files.ca(), now)) : List.of();
        if (chain != null && key != null && !isPair(key, chain.get(0).getPublicKey())) {
            problems.put(Part.KEY, files.key() + " is not the key of the certificate " + files.certificate());
        }
        if (withCa && chain != null && caCertificates != null) {
            attempt(problems, Part.CERTIFICATE, () -> checkTrust(files, chain, caCertificates));
        }
        if (chain == null || key == null || caCertificates == null || !problems.isEmpty()) {
            throw new TlsFilesException(problems);
        }
        return new TlsMaterial(chain, key, caCertificates);
    }

    private static <T> @Nullable T attempt(Map<Part, String> problems, Part part, PemLoader<T> loader) {
        try {
            return loader.read();
        } catch (IOException e) {
            problems.put(part, PeerErrors.sanitize(String.valueOf(e.getMessage())));
            return null;
        }
    }

    /** Returns when the first certificate of a file expires. */
    public static Instant expiry(Path certificate) throws IOException {
        return Pem.certificates(certificate).get(0).getNotAfter().toInstant();
    }

    private static List<X509Certificate> validChain(Path file, Instant now) throws IOException {
        List<X509Certificate> chain = Pem.certificates(file);
        X509Certificate own = chain.get(0);
        if (now.isAfter(own.getNotAfter().toInstant())) {
            throw new IOException(file + " has expired on " + own.getNotAfter().toInstant() + "; renew it");
        }
        if (now.isBefore(own.getNotBefore().toInstant())) {
            throw new IOException(file + " is not valid before "
                    + own.getNotBefore().toInstant() + "; is this machine's clock right?");
        }
        return chain;
    }

    /** Ignores expired CAs, so that an old one can stay in the file beside its successor. */
    private static List<X509Certificate> validCaCertificates(Path file, Instant now) throws IOException {
        List<X509Certificate> all = Pem.certificates(file);
        List<X509Certificate> valid = all.stream()
                .filter(ca -> !now.isAfter(ca.getNotAfter().toInstant())
                        && !now.isBefore(ca.getNotBefore().toInstant()))
                .toList();
        if (valid.isEmpty()) {
            throw new IOException(file + " holds no certificate that is valid now: the first one is valid from "
                    + all.get(0).getNotBefore().toInstant() + " to "
                    + all.get(0).getNotAfter().toInstant());
        }
        return valid;
    }

    /** Verifies the certificate as peers do: signed by a CA, and valid for both servers and clients. */
    private static List<X509Certificate> checkTrust(
            TlsFiles files, List<X509Certificate> chain, List<X509Certificate> caCertificates) throws IOException {
        X509Certificate[] path = chain.toArray(new X509Certificate[0]);
        try {
            X509TrustManager trust = trustManager(caCertificates);
            trust.checkServerTrusted(path, "UNKNOWN");
            trust.checkClientTrusted(path, "UNKNOWN");
            return chain;
        } catch (GeneralSecurityException e) {
            if (Throwables.getCausalChain(e).stream().anyMatch(PeerErrors::isUntrusted)) {
                throw new IOException(
                        files.certificate() + " is not signed by a CA in " + files.ca()
                                + "; add missing intermediate certificates to " + files.certificate(),
                        e);
            }
            throw new IOException(
                    files.certificate() + " would be rejected by other nodes: " + PeerErrors.message(e)
                            + "; it must be valid for both servers and clients",
                    e);
        }
    }

    /** Whether the private key matches the public key: verifies a signature. */
    private static boolean isPair(PrivateKey key, PublicKey certified) {
        byte[] text = {1, 2, 3, 4};
        String algorithm = switch (key.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> key.getAlgorithm();
        };
        try {
            Signature signature = Signature.getInstance(algorithm);
            signature.initSign(key);
            signature.update(text);
            byte[] signed = signature.sign();
            signature.initVerify(certified);
            signature.update(text);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    static X509TrustManager trustManager(List<X509Certificate> caCertificates) throws GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        try {
            trusted.load(null, null);
        } catch (IOException e) {
            throw new GeneralSecurityException(e);
        }
        for (int i = 0; i < caCertificates.size(); i++) {
            trusted.setCertificateEntry("ca-" + i, caCertificates.get(i));
        }
        return trustManagerOf(trusted);
    }

    /** Trusts the CAs of the Java runtime. */
    static X509TrustManager defaultTrustManager() throws GeneralSecurityException {
        return trustManagerOf(null);
    }

    private static X509TrustManager trustManagerOf(@Nullable KeyStore trusted) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trusted);
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509TrustManager trust) {
                return trust;
            }
        }
        throw new GeneralSecurityException("the Java runtime has no trust manager for X.509");
    }

    /**
     * Whether the certificate is valid for this host.
     *
     * @param address {@code host:port} that other nodes connect to
     */
    public boolean names(String address) {
        return new CertificateNames(chain.get(0))
                .matchesHost(HostPort.parse(address).host());
    }

    /** Returns the names in the certificate, for messages. */
    public String names() {
        return new CertificateNames(chain.get(0)).toString();
    }

    /** Does not show the private key. */
    @Override
    public String toString() {
        return "TlsMaterial[" + names() + "]";
    }
}
