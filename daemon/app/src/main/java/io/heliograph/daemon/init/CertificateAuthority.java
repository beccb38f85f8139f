package io.heliograph.daemon.init;

import io.heliograph.core.config.SecretFileWriter;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.Pem;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** A private CA for one group. All keys use the curve P-256. */
final class CertificateAuthority {

    private static final int MAX_FILE_BYTES = 1 << 20;

    /** The file's mode protects the key: a password beside it would add nothing, but the format requires one. */
    private static final char[] PASSWORD = "heliograph".toCharArray();

    private static final String ALIAS = "ca";
    private static final X500Principal NAME = new X500Principal("CN=Heliograph CA");
    private static final Duration CA_VALIDITY = Duration.ofDays(3650);
    private static final Duration NODE_VALIDITY = Duration.ofDays(825);
    /** Certificates are backdated by this; see {@code MemberListUpdate.CLOCK_TOLERANCE}. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

    private static final Pattern IPV4 = Pattern.compile("[0-9.]+");
    /** RFC 1123, section 2.1. */
    private static final Pattern HOST_NAME = Pattern.compile("(?i)[a-z0-9][a-z0-9-]*(\\.[a-z0-9][a-z0-9-]*)*");

    private final PrivateKey key;
    private final X509Certificate certificate;
    private final String pem;

    private CertificateAuthority(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        this.key = key;
        this.certificate = certificate;
        this.pem = Pem.encode("CERTIFICATE", certificate.getEncoded());
    }

    /** Opens the CA in this PKCS #12 file, and creates it if there is no such file. */
    static CertificateAuthority open(Path file) throws IOException {
        if (!Files.exists(file)) {
            create(file);
        }
        try (InputStream in = Files.newInputStream(file)) {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(new ByteArrayInputStream(in.readNBytes(MAX_FILE_BYTES)), PASSWORD);
            if (store.getKey(ALIAS, PASSWORD) instanceof PrivateKey key
                    && store.getCertificate(ALIAS) instanceof X509Certificate certificate) {
                return new CertificateAuthority(key, certificate);
            }
        } catch (IOException | GeneralSecurityException e) {
            throw new IOException("cannot read " + file + ": " + ErrorMessages.oneLine(e), e);
        }
        throw new IOException(file + " has no key named '" + ALIAS + "'");
    }

    private static void create(Path file) throws IOException {
        try {
            KeyPair keys = newKeys();
            X509v3CertificateBuilder builder = builder(NAME, NAME, keys.getPublic(), CA_VALIDITY)
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setKeyEntry(ALIAS, keys.getPrivate(), PASSWORD, new Certificate[] {sign(builder, keys.getPrivate())});
            ByteArrayOutputStream content = new ByteArrayOutputStream();
            store.store(content, PASSWORD);
            SecretFileWriter.write(file, content.toByteArray());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot create the CA: " + e.getMessage(), e);
        }
    }

    /**
     * Creates {@code node.key}, {@code ca.pem} and, last, {@code node.pem}.
     *
     * @param host host name or IP address of the node; must pass {@link #checkHost}
     */
    void issue(String id, String host, Path directory) throws IOException {
        GeneralName name = new GeneralName(isAddress(host) ? GeneralName.iPAddress : GeneralName.dNSName, host);
        KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        X500Principal subject = new X500Principal("CN=" + id);
        try {
            KeyPair keys = newKeys();
            var issuerKey = new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(certificate.getPublicKey());
            X509v3CertificateBuilder builder =
                    builder(certificate.getSubjectX500Principal(), subject, keys.getPublic(), NODE_VALIDITY);
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
                    .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(name))
                    .addExtension(Extension.authorityKeyIdentifier, false, issuerKey);
            String issued = Pem.encode("CERTIFICATE", sign(builder, key).getEncoded());
            String nodeKey = Pem.encode("PRIVATE KEY", keys.getPrivate().getEncoded());
            SecretFileWriter.write(directory.resolve("node.key"), nodeKey);
            Files.writeString(directory.resolve("ca.pem"), pem);
            Files.writeString(directory.resolve("node.pem"), issued);
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot create a certificate for " + id + ": " + e.getMessage(), e);
        }
    }

    /** The certificate of the CA as PEM text. */
    String certificate() {
        return pem;
    }

    static boolean isAddress(String host) {
        return IPV4.matcher(host).matches() || host.indexOf(':') >= 0;
    }

    /** Throws {@link IllegalArgumentException} if the host is not valid as a subject alternative name. */
    static void checkHost(String host) {
        if (!(isAddress(host)
                ? IPAddress.isValid(host)
                : HOST_NAME.matcher(host).matches())) {
            throw new IllegalArgumentException("'" + host + "' cannot be used in a certificate; use an IP address, or a"
                    + " host name of letters, digits and hyphens");
        }
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static X509v3CertificateBuilder builder(
            X500Principal issuer, X500Principal subject, PublicKey key, Duration validity)
            throws GeneralSecurityException, IOException {
        Instant start = Instant.now().minus(CLOCK_SKEW);
        BigInteger serial = new BigInteger(127, new SecureRandom());
        var identifier = new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key);
        return new JcaX509v3CertificateBuilder(
                        issuer, serial, Date.from(start), Date.from(start.plus(validity)), subject, key)
                .addExtension(Extension.subjectKeyIdentifier, false, identifier);
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey signer)
            throws GeneralSecurityException, OperatorCreationException {
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer)));
    }
}
