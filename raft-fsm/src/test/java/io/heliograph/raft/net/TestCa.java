package io.heliograph.raft.net;

import io.heliograph.kv.Pem;
import io.heliograph.raft.TlsFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A CA that signs certificates for tests. */
final class TestCa {

    /** Contents of a certificate. */
    static final class CertificateSpec {
        final String commonName;
        final List<GeneralName> names = new ArrayList<>();
        Instant from = Instant.now().minus(1, ChronoUnit.DAYS);
        Instant until = Instant.now().plus(30, ChronoUnit.DAYS);
        boolean isCa;
        boolean isServerOnly;

        CertificateSpec(String commonName) {
            this.commonName = commonName;
        }

        CertificateSpec host(String name) {
            names.add(new GeneralName(GeneralName.dNSName, name));
            return this;
        }

        CertificateSpec address(String address) {
            names.add(new GeneralName(GeneralName.iPAddress, address));
            return this;
        }

        CertificateSpec loopback() {
            return address("127.0.0.1");
        }

        CertificateSpec valid(Instant from, Instant until) {
            this.from = from;
            this.until = until;
            return this;
        }

        /** Valid for servers only, not for clients. */
        CertificateSpec serverOnly() {
            isServerOnly = true;
            return this;
        }

        CertificateSpec ca() {
            isCa = true;
            return this;
        }
    }

    private final String name;
    private final KeyPair keys;
    final byte[] certificate;

    TestCa(String name) throws GeneralSecurityException {
        this(new CertificateSpec(name).ca(), null);
    }

    private TestCa(CertificateSpec spec, TestCa parent) throws GeneralSecurityException {
        this.name = spec.commonName;
        this.keys = newKeys();
        this.certificate = parent == null ? sign(spec, keys, name, keys.getPrivate()) : parent.certificate(spec, keys);
    }

    static TestCa expired(String name) throws GeneralSecurityException {
        Instant now = Instant.now();
        return new TestCa(
                new CertificateSpec(name).ca().valid(now.minus(9, ChronoUnit.DAYS), now.minus(2, ChronoUnit.DAYS)),
                null);
    }

    /** Creates a CA whose certificate is signed by this one. */
    TestCa intermediate(String commonName) throws GeneralSecurityException {
        return new TestCa(new CertificateSpec(commonName).ca(), this);
    }

    static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    byte[] certificate(CertificateSpec spec, KeyPair subject) throws GeneralSecurityException {
        return sign(spec, subject, name, keys.getPrivate());
    }

    /** Writes a new key, its certificate and the CA certificate into a directory. */
    TlsFiles issue(Path directory, CertificateSpec spec) throws GeneralSecurityException, IOException {
        KeyPair subject = newKeys();
        return write(directory, certificate(spec, subject), subject.getPrivate().getEncoded(), certificate);
    }

    static TlsFiles write(Path directory, byte[] certificate, byte[] key, byte[] caCertificate) throws IOException {
        Files.createDirectories(directory);
        TlsFiles files =
                new TlsFiles(directory.resolve("node.pem"), directory.resolve("node.key"), directory.resolve("ca.pem"));
        Files.writeString(files.certificate(), Pem.encode("CERTIFICATE", certificate));
        Files.writeString(files.key(), Pem.encode("PRIVATE KEY", key));
        Files.writeString(files.ca(), Pem.encode("CERTIFICATE", caCertificate));
        return files;
    }

    private static byte[] sign(CertificateSpec spec, KeyPair subject, String issuer, PrivateKey signer)
            throws GeneralSecurityException {
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + issuer),
                new BigInteger(63, new SecureRandom()),
                Date.from(spec.from),
                Date.from(spec.until),
                new X500Name("CN=" + spec.commonName),
                subject.getPublic());
        try {
            if (spec.isCa) {
                builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
            }
            if (!spec.names.isEmpty()) {
                builder.addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(spec.names.toArray(GeneralName[]::new)));
            }
            if (spec.isServerOnly) {
                builder.addExtension(
                        Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
            }
            return builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer))
                    .getEncoded();
        } catch (IOException | OperatorCreationException e) {
            throw new GeneralSecurityException(e);
        }
    }
}
